//! Who may read and enter what. This uses none of the product's code.

use super::facts::{Credential, Facts, Item, Kind, Meeting, Person, Secret, Status};

impl Facts {
    pub(super) fn is_out(&self, who: Person) -> bool {
        self.disabled.contains(&who) || self.gone.contains(&who)
    }

    /// Everything that a person received or made ends for good when they are disabled, removed or erased.
    pub(super) fn is_valid(&self, &Credential { secret, owner, issued_at, .. }: &Credential) -> bool {
        if let Secret::MailLink(meeting) = secret {
            return !self.is_out(owner) && self.meetings[meeting].invited.contains(&owner);
        }
        let is_from_provider = secret == Secret::UserToken && !owner.has_account();
        !self.is_out(owner) && (is_from_provider || self.ousted_at.get(&owner).is_none_or(|at| *at < issued_at))
    }

    /// Whether a person gets into the call without being admitted.
    pub(super) fn may_enter(&self, who: Person, meeting: &Meeting) -> bool {
        let was_admitted = match self.kind {
            Kind::PersonalRoom => meeting.present.contains_key(&who),
            Kind::Single | Kind::Series => meeting.last_seen.contains_key(&(who, meeting.occurrence)),
        };
        let opens_room = self.kind == Kind::PersonalRoom && who == Person::Host && meeting.status == Status::Scheduled;
        (meeting.status == Status::Live || opens_room)
            && !meeting.blocked.contains(&who)
            && (who == Person::Host || meeting.invited.contains(&who) || was_admitted || !self.has_waiting_room)
    }

    pub(super) fn may_read(&self, who: Person, meeting: &Meeting, message: &Item) -> bool {
        let last_seen = meeting.last_seen.get(&(who, message.occurrence));
        let was_there = match self.kind {
            Kind::PersonalRoom => message.witnesses.contains(&who),
            Kind::Single | Kind::Series => last_seen.is_some_and(|at| who.is_user() || message.at <= *at),
        };
        self.erased_at.get(&message.author).is_none_or(|at| *at < message.at)
            && !meeting.blocked.contains(&who)
            && (who == Person::Host || meeting.invited.contains(&who) || was_there)
    }

    pub(super) fn may_play(&self, who: Person, meeting: usize, recording: usize) -> bool {
        let Meeting { invited, co_hosts, blocked, recordings, .. } = &self.meetings[meeting];
        let as_member = co_hosts.contains(&who)
            || recordings[recording].witnesses.contains(&who)
            || invited.contains(&who) && self.is_shared(meeting, recording);
        who == Person::Host || who.is_admin() || as_member && !blocked.contains(&who)
    }

    pub(super) fn is_shared(&self, meeting: usize, recording: usize) -> bool {
        self.credentials.iter().any(|one| one.secret == Secret::ShareLink(meeting, recording) && self.is_valid(one))
    }

    /// A user can be the acting host, except in a personal room.
    pub(super) fn may_moderate(&self, who: Person, meeting: &Meeting) -> bool {
        let can_act = self.kind != Kind::PersonalRoom && who.is_user() && meeting.present.contains_key(&who);
        who == Person::Host || (meeting.co_hosts.contains(&who) || can_act) && !meeting.blocked.contains(&who)
    }
}
