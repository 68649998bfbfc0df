//! What the test has done so far. Nothing here is read from the directory.

use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Single,
    Series,
    PersonalRoom,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Person {
    /// Creates all meetings.
    Host,
    Admin,
    Member,
    /// This administrator and the next user have no account, but a token of an identity provider.
    ExternalAdmin,
    External,
    /// Has only an email address.
    Addressee,
    Guest,
    OtherGuest,
    /// Knows the id of every meeting, and never attends.
    Stranger,
}

impl Person {
    pub(super) const USERS: [Self; 5] = [Self::Host, Self::Admin, Self::Member, Self::ExternalAdmin, Self::External];

    pub(super) fn is_user(self) -> bool {
        Self::USERS.contains(&self)
    }

    pub(super) const fn has_account(self) -> bool {
        matches!(self, Self::Host | Self::Admin | Self::Member)
    }

    pub(super) const fn is_admin(self) -> bool {
        matches!(self, Self::Admin | Self::ExternalAdmin)
    }

    pub(super) fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }

    pub(super) fn address(self) -> String {
        format!("{}@example.org", self.name())
    }
}

/// The kind of a credential. The numbers are positions in [`Facts::meetings`] and [`Meeting::recordings`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Secret {
    None,
    UserToken,
    RoomToken(usize),
    RejoinToken(usize),
    MailLink(usize),
    ShareLink(usize, usize),
    ApiKey,
    ResetLink,
    AccountInvitation,
}

#[derive(Debug, Clone)]
pub(super) struct Credential {
    pub(super) secret: Secret,
    pub(super) text: String,
    /// Who received or made it, even if through a key.
    pub(super) owner: Person,
    pub(super) issued_at: usize,
}

/// A chat message or a recording.
#[derive(Debug, Clone)]
pub(super) struct Item {
    pub(super) id: String,
    pub(super) author: Person,
    pub(super) at: usize,
    pub(super) occurrence: usize,
    pub(super) witnesses: BTreeSet<Person>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Status {
    #[default]
    Scheduled,
    Live,
    Ended,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Meeting {
    pub(super) id: String,
    pub(super) status: Status,
    /// How often it has started.
    pub(super) occurrence: usize,
    pub(super) invited: BTreeSet<Person>,
    pub(super) co_hosts: BTreeSet<Person>,
    pub(super) blocked: BTreeSet<Person>,
    /// Who is connected, with their participant id.
    pub(super) present: BTreeMap<Person, String>,
    /// The last step after which a person was present in an occurrence.
    pub(super) last_seen: BTreeMap<(Person, usize), usize>,
    pub(super) messages: Vec<Item>,
    pub(super) recordings: Vec<Item>,
}

impl Meeting {
    pub(super) fn has_seen(&self, who: Person) -> bool {
        self.last_seen.keys().any(|(one, _)| *one == who)
    }

    /// Treats a person as if they had never been invited or present. A block stays.
    pub(super) fn forget(&mut self, who: Person) {
        self.invited.remove(&who);
        self.co_hosts.remove(&who);
        self.last_seen.retain(|(one, _), _| *one != who);
        for item in self.messages.iter_mut().chain(&mut self.recordings) {
            item.witnesses.remove(&who);
        }
    }
}

#[derive(Debug)]
pub(super) struct Facts {
    pub(super) kind: Kind,
    pub(super) has_waiting_room: bool,
    /// The number of the current step. All times are such numbers.
    pub(super) now: usize,
    /// A personal room has one for each visit. Steps happen in the last one.
    pub(super) meetings: Vec<Meeting>,
    pub(super) credentials: Vec<Credential>,
    pub(super) disabled: BTreeSet<Person>,
    /// Whose account was removed or erased.
    pub(super) gone: BTreeSet<Person>,
    /// When a person was last disabled, removed or erased.
    pub(super) ousted_at: BTreeMap<Person, usize>,
    pub(super) erased_at: BTreeMap<Person, usize>,
}

impl Facts {
    pub(super) const fn new(kind: Kind, has_waiting_room: bool) -> Self {
        Self {
            kind,
            has_waiting_room,
            now: 0,
            meetings: Vec::new(),
            credentials: Vec::new(),
            disabled: BTreeSet::new(),
            gone: BTreeSet::new(),
            ousted_at: BTreeMap::new(),
            erased_at: BTreeMap::new(),
        }
    }

    pub(super) const fn current(&self) -> usize {
        self.meetings.len() - 1
    }

    pub(super) fn meeting(&self) -> &Meeting {
        self.meetings.last().unwrap()
    }

    pub(super) fn meeting_mut(&mut self) -> &mut Meeting {
        self.meetings.last_mut().unwrap()
    }

    pub(super) fn issue(&mut self, owner: Person, secret: Secret, text: &str) {
        if !self.credentials.iter().any(|one| one.text == text) {
            self.credentials.push(Credential { secret, text: text.to_owned(), owner, issued_at: self.now });
        }
    }

    /// A person's newest credential of a kind.
    pub(super) fn newest(&self, owner: Person, secret: Secret) -> Option<&Credential> {
        self.credentials.iter().rfind(|one| one.owner == owner && one.secret == secret)
    }

    /// Something that is made now, in front of everyone who is present.
    pub(super) fn item(&self, author: Person, id: &str) -> Item {
        let Meeting { occurrence, present, .. } = self.meeting();
        let witnesses = present.keys().copied().collect();
        Item { id: id.to_owned(), author, at: self.now, occurrence: *occurrence, witnesses }
    }
}
