//! Who may see which content and addresses.

use crate::model::content::{Readers, describe};
use crate::model::facts::{
    Beginning, Content, Credential, Facts, Item, Kind, Limit, Meeting, Person, Secret, Status, Summary,
};

impl Meeting {
    /// Whether a person waits or lacks a host's approval, or a host has sent them away.
    pub(crate) fn shuts_out(&self, who: Person) -> bool {
        let is_approved = self.co_hosts.contains(&who) || self.last_seen.contains_key(&(who, self.occurrence));
        self.has(Limit::Approval) && self.occurrence > 0 && !is_approved
            || [&self.call.waiting, &self.call.held, &self.dismissed, &self.blocked]
                .iter()
                .any(|people| people.contains(&who))
    }
}

impl Facts {
    pub(crate) fn may_see(&self, who: Person, meeting: &Meeting, item: &Item) -> bool {
        if meeting.status == Status::Deleted
            || self.is_erased(item)
            || item.is_private && !item.witnesses.contains(&who)
        {
            return false;
        }
        if self.is_host(who, meeting) {
            return true;
        }
        let was_there = item.witnesses.contains(&who) || item.onlookers.contains(&who);
        match describe(item.content).readers {
            Readers::Playback => {
                let is_for_hosts = item.is_for_hosts || meeting.has(Limit::RecordingsForHosts);
                let by_share = (was_there || meeting.invited.contains(&who)) && self.is_shared(item);
                self.is_admin(who) || (was_there && !is_for_hosts || by_share) && !meeting.blocked.contains(&who)
            }
            Readers::Witnesses => was_there && !meeting.blocked.contains(&who),
            Readers::Room => {
                self.is_in_periods(who, meeting, item)
                    && (was_there || !meeting.has(Limit::HiddenChat))
                    && (!item.is_in_breakout || meeting.breakout_visitors.contains(&who))
            }
            Readers::Periods | Readers::Occurrence => self.is_in_periods(who, meeting, item),
            Readers::ActingHosts | Readers::Administrators | Readers::Nobody => {
                self.may_see_all(who, meeting, item.content)
            }
        }
    }

    /// Whether the cuts of a recording leave its beginning to a person.
    pub(crate) fn may_see_beginning(&self, who: Person, meeting: &Meeting, recording: &Item) -> bool {
        match recording.beginning {
            None | Some(Beginning::Uncut) => true,
            Some(Beginning::Cut) => self.is_host(who, meeting) || self.is_admin(who),
            Some(Beginning::Deleted) => false,
        }
    }

    pub(crate) fn may_see_summary(&self, who: Person, meeting: &Meeting, recording: &Item) -> bool {
        let is_for_them = |one: Summary| one.is_released || self.is_host(who, meeting) || self.is_admin(who);
        self.may_see(who, meeting, recording) && recording.summary.is_some_and(is_for_them)
    }

    /// Whether a person may read a kind of content that attendees don't get.
    pub(crate) fn may_see_all(&self, who: Person, meeting: &Meeting, kind: Content) -> bool {
        let readers = describe(kind).readers;
        self.is_host(who, meeting)
            || readers == Readers::ActingHosts && self.may_moderate(who, meeting)
            || readers == Readers::Administrators && self.is_admin(who)
    }

    pub(crate) fn may_report(&self, webhook: &Credential, item: &Item) -> bool {
        item.webhooks.contains(&webhook.text) && !item.is_private && !self.is_erased(item)
    }

    fn is_erased(&self, item: &Item) -> bool {
        self.erased_at.get(&item.author).is_some_and(|at| *at > item.at)
    }

    /// Whether any of a person's tokens must show an item, if they may see it. Other reasons than having been there, such
    /// as being an administrator, can take the user token or a first join.
    pub(crate) fn must_see(&self, who: Person, meeting: &Meeting, item: &Item) -> bool {
        let is_for_hosts = item.is_for_hosts || meeting.has(Limit::RecordingsForHosts);
        // In later occurrences, only hosts see polls and questions (docs/developers/polls.md).
        let is_outdated = describe(item.content).readers == Readers::Occurrence && item.occurrence < meeting.occurrence;
        item.witnesses.contains(&who) && (!(is_for_hosts || is_outdated) || self.is_host(who, meeting))
    }

    /// Whether a credential must get the cuts and the drafts that its owner may see. An administrator needs the user token.
    pub(crate) fn must_see_drafts(&self, credential: &Credential, meeting: &Meeting) -> bool {
        self.is_host(credential.owner, meeting) || credential.secret == Secret::UserToken
    }

    fn is_in_periods(&self, who: Person, meeting: &Meeting, item: &Item) -> bool {
        let is_invited = meeting.invited.contains(&who);
        let last_seen = meeting.last_seen.get(&(who, item.occurrence));
        let has_attended = match self.kind {
            Kind::PersonalRoom => item.witnesses.contains(&who),
            Kind::Single | Kind::Series | Kind::JoinLinks | Kind::BigBlueButton | Kind::Lti => {
                last_seen.is_some_and(|at| who.is_user() || who.is_linked() || item.at <= *at)
            }
        };
        let end = meeting.moved_at.get(&who).or_else(|| meeting.lapsed_at.get(&who).filter(|_| !is_invited));
        (is_invited || has_attended) && end.is_none_or(|end| item.at < *end) && !meeting.shuts_out(who)
    }

    /// In a platform's meeting, a recording that attendees don't get can't be shared either.
    pub(crate) fn is_unpublished(&self, meeting: &Meeting, recording: &Item) -> bool {
        self.kind.is_platform() && (recording.is_for_hosts || meeting.has(Limit::RecordingsForHosts))
    }

    pub(crate) fn is_shared(&self, recording: &Item) -> bool {
        self.credentials.iter().filter(|one| self.is_valid(one)).any(|one| {
            matches!(one.secret, Secret::ShareLink(meeting, item) if self.meetings[meeting].items[item].id == recording.id)
        })
    }

    /// Users can look each other up, and those who belong to a meeting see its invitees. That takes a user token, or
    /// the room token of a host. Guests see nobody's address, and a webinar's attendees no invitees.
    pub(crate) fn may_see_address(&self, who: Person, secret: Secret, of: Person) -> bool {
        let mut open =
            self.meetings.iter().filter(|one| !one.has(Limit::HiddenAttendees) || self.may_moderate(who, one));
        let belongs = open.any(|one| self.is_expected(who, one) || one.has_seen(who));
        let is_signed_in = secret == Secret::UserToken
            || matches!(secret, Secret::RoomToken(meeting) if self.may_moderate(who, &self.meetings[meeting]));
        // An application's hosts see who is in their meeting, but can't look anyone up.
        if who.is_linked() {
            return self.meetings.iter().any(|one| self.is_host(who, one) && one.invited.contains(&of));
        }
        let is_own_id = (who, of) == (Person::Namesake, Person::Host);
        who == of || is_own_id || is_signed_in && who.is_user() && (of.is_user() || belongs || self.is_admin(who))
    }
}
