//! What the test has done so far. Nothing here is read from the directory, except ids.

mod meetings;
mod people;

use std::collections::{BTreeMap, BTreeSet};

pub(crate) use self::meetings::{Beginning, Deck, Item, Limit, Meeting, Status, Summary, Via, device_id};
pub(crate) use self::people::{Credential, Person, Playback, Secret};
pub(crate) use super::content::Content;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum Kind {
    #[default]
    Single,
    Series,
    PersonalRoom,
    /// A series of an application that uses the REST API.
    JoinLinks,
    BigBlueButton,
    Lti,
}

impl Kind {
    pub(crate) const fn is_series(self) -> bool {
        matches!(self, Self::Series | Self::JoinLinks)
    }

    pub(crate) const fn is_platform(self) -> bool {
        matches!(self, Self::BigBlueButton | Self::Lti)
    }

    pub(crate) fn is_application(self) -> bool {
        self == Self::JoinLinks || self.is_platform()
    }
}

pub(crate) type Rights = BTreeSet<&'static str>;

#[derive(Debug)]
pub(crate) struct Policy {
    pub(crate) roles: BTreeMap<&'static str, Rights>,
    pub(crate) other_roles: Rights,
    pub(crate) locked: BTreeSet<String>,
}

#[derive(Debug, Default)]
pub(crate) struct Facts {
    pub(crate) kind: Kind,
    /// The number of the current step. All times are such numbers.
    pub(crate) now: usize,
    /// A personal room has one for each visit. Steps happen in the last one.
    pub(crate) meetings: Vec<Meeting>,
    /// To whom an administrator has handed them over.
    pub(crate) recipient: Option<Person>,
    pub(crate) credentials: Vec<Credential>,
    pub(crate) user_ids: BTreeMap<Person, String>,
    pub(crate) user_types: BTreeMap<Person, &'static str>,
    pub(crate) disabled: BTreeSet<Person>,
    /// Whose account was removed or erased.
    pub(crate) gone: BTreeSet<Person>,
    pub(crate) erased_at: BTreeMap<Person, usize>,
    /// As whom each linked person continues.
    pub(crate) heirs: BTreeMap<Person, Person>,
    pub(crate) policy: Option<Policy>,
    pub(crate) has_lost_campus_class: bool,
    pub(crate) is_campus_stream_closed: bool,
    /// The meeting id of a LiveKit application's own room, and whether it is open.
    pub(crate) livekit_room: Option<(String, bool)>,
}

impl Facts {
    pub(crate) const fn current(&self) -> usize {
        self.meetings.len() - 1
    }

    pub(crate) fn meeting(&self) -> &Meeting {
        self.meetings.last().unwrap()
    }

    pub(crate) fn meeting_mut(&mut self) -> &mut Meeting {
        self.meetings.last_mut().unwrap()
    }

    /// An application never attends, so its teacher plays this part.
    pub(crate) fn creator(&self) -> Person {
        let first = if self.kind.is_application() { Person::Teacher } else { Person::Host };
        self.recipient.unwrap_or(first)
    }

    pub(crate) fn user_type(&self, who: Person) -> &'static str {
        self.user_types.get(&who).copied().unwrap_or_else(|| if who.is_user() { "student" } else { "guest" })
    }

    /// A person, and those who continue as them.
    pub(crate) fn ids_of(&self, who: Person) -> impl Iterator<Item = Person> {
        self.heirs.iter().filter(move |(_, heir)| **heir == who).map(|(former, _)| *former).chain([who])
    }

    pub(crate) fn issue(&mut self, owner: Person, secret: Secret, text: &str) -> &mut Credential {
        if !self.credentials.iter().any(|one| one.text == text) {
            let (text, issued_at) = (text.to_owned(), self.now);
            self.credentials.push(Credential { secret, text, owner, issued_at, is_revoked: false, resource: None });
        }
        self.credentials.iter_mut().rfind(|one| one.text == text).unwrap()
    }

    pub(crate) fn revoke(&mut self, owner: Person, is_affected: impl Fn(Secret) -> bool) {
        for one in &mut self.credentials {
            one.is_revoked |= one.owner == owner && is_affected(one.secret);
        }
    }

    /// A person's newest credential of a kind, unless it is revoked.
    pub(crate) fn newest(&self, owner: Person, secret: Secret) -> Option<&Credential> {
        self.credentials.iter().rfind(|one| one.owner == owner && one.secret == secret).filter(|one| !one.is_revoked)
    }

    pub(crate) fn marker(&self, content: Content) -> String {
        format!("marker{:03}{content:?}", self.now)
    }

    /// Notes something that was made now, in front of everyone in its author's room.
    pub(crate) fn add(&mut self, author: Person, content: Content, id: &str) {
        let Meeting { occurrence, call, .. } = self.meeting();
        let is_in_breakout = call.in_breakout.contains(&author);
        let onlookers = call.viewers.iter().chain(call.devices.keys().map(|(owner, _)| owner));
        let webhooks = self.credentials.iter().filter(|one| matches!(one.secret, Secret::Webhook { .. }));
        let item = Item {
            content,
            id: id.to_owned(),
            marker: if content == Content::Recordings { id.to_owned() } else { self.marker(content) },
            author,
            at: self.now,
            occurrence: *occurrence,
            is_in_breakout,
            is_for_hosts: false,
            beginning: None,
            summary: None,
            is_private: false,
            webhooks: webhooks.filter(|one| self.is_valid(one)).map(|one| one.text.clone()).collect(),
            witnesses: call
                .present
                .iter()
                .copied()
                .filter(|who| call.in_breakout.contains(who) == is_in_breakout)
                .collect(),
            onlookers: onlookers.copied().filter(|_| !is_in_breakout).collect(),
        };
        self.meeting_mut().items.push(item);
    }
}
