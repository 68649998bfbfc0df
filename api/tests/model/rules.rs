//! Who may read, enter and do what, according to the documentation. This uses none of the product's rules.

mod attendees;
mod consequences;
mod policies;
mod reading;

use super::facts::{Credential, Facts, Kind, Limit, Meeting, Person, Playback, Secret, Status, Via};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Entry {
    Enters,
    Waits,
    Refused,
}

impl Facts {
    pub(crate) fn is_out(&self, who: Person) -> bool {
        self.disabled.contains(&who) || self.gone.contains(&who)
    }

    pub(crate) fn is_admin(&self, who: Person) -> bool {
        self.user_type(who) == "admin"
    }

    /// Whether a person is the creator or an assigned co-host.
    pub(crate) fn is_host(&self, who: Person, meeting: &Meeting) -> bool {
        who == self.creator() || meeting.co_hosts.contains(&who)
    }

    pub(crate) fn is_expected(&self, who: Person, meeting: &Meeting) -> bool {
        self.is_host(who, meeting) || meeting.invited.contains(&who)
    }

    pub(crate) fn may_moderate(&self, who: Person, meeting: &Meeting) -> bool {
        self.is_host(who, meeting) || meeting.call.successors.contains(&who) || meeting.call.promoted.contains(&who)
    }

    pub(crate) fn may_share(&self, who: Person, meeting: &Meeting) -> bool {
        (self.is_host(who, meeting) || self.is_admin(who)) && self.has_right(who, "share_publicly")
    }

    pub(crate) fn may_stream(&self, who: Person, meeting: &Meeting) -> bool {
        who.is_user() && !self.is_out(who) && self.is_host(who, meeting) && self.has_right(who, "stream")
    }

    pub(crate) fn is_valid(&self, &Credential { secret, owner, issued_at, is_revoked, .. }: &Credential) -> bool {
        let still_applies = match secret {
            Secret::MailLink(meeting) => self.meetings[meeting].invited.contains(&owner),
            Secret::ViewerToken(meeting) => self.may_watch(owner, &self.meetings[meeting], issued_at),
            Secret::PasswordLink(meeting) => self.meetings[meeting].password_set_at < issued_at,
            Secret::FileLink(meeting, item) => {
                self.may_see(owner, &self.meetings[meeting], &self.meetings[meeting].items[item])
            }
            Secret::ShareLink(meeting, item) | Secret::PlaybackLink(meeting, item, Playback::Permanent) => {
                self.is_published(meeting, item) && !self.meetings[meeting].is_protected
            }
            Secret::PlaybackLink(meeting, item, Playback::Temporary) => self.is_published(meeting, item),
            Secret::WatchLink(meeting) => self.meetings[meeting].status != Status::Deleted,
            Secret::ApiKey
            | Secret::LiveKitKey
            | Secret::ResetLink
            | Secret::AccountInvitation
            | Secret::Webhook { .. } => self.is_admin(owner),
            Secret::None
            | Secret::UserToken
            | Secret::OtherTenantsToken
            | Secret::GuestToken
            | Secret::RoomToken(_)
            | Secret::DeviceToken(_)
            | Secret::RejoinToken(_)
            | Secret::JoinLink(_)
            | Secret::LtiPage
            | Secret::PlaybackLink(_, _, Playback::Instructor)
            | Secret::TrackLink
            | Secret::PlatformKey
            | Secret::CalendarFeed
            | Secret::RoomCode
            | Secret::MailedResetLink => true,
        };
        still_applies && !is_revoked && !self.is_out(owner)
    }

    fn is_published(&self, meeting: usize, recording: usize) -> bool {
        let meeting = &self.meetings[meeting];
        meeting.status != Status::Deleted && !self.is_unpublished(meeting, &meeting.items[recording])
    }

    /// Whether anyone but a person themselves says who they are. An LTI platform has no name for the other learner.
    pub(crate) fn is_vouched_for(&self, who: Person) -> bool {
        let is_named = who.is_linked() && (self.kind, who) != (Kind::Lti, Person::OtherLearner);
        who.is_user() || who == Person::AppUser || is_named
    }

    /// No host admits viewers, so the meeting's rules apply for as long as they watch. Only the lock, and approval for
    /// invited people, spare those who watch already.
    fn may_watch(&self, who: Person, meeting: &Meeting, joined_at: usize) -> bool {
        let has_password = !meeting.has(Limit::Password) || meeting.password_set_at < joined_at;
        let mut as_watched = meeting.clone();
        let is_invited = meeting.invited.contains(&who);
        as_watched.limits.retain(|limit| *limit != Limit::Locked && !(*limit == Limit::Approval && is_invited));
        self.entry(who, &as_watched, Via::Viewer) == Entry::Enters
            && meeting.started_at < joined_at
            && (has_password || self.is_expected(who, meeting) || self.may_moderate(who, meeting))
    }

    /// What happens to a person's new client.
    pub(crate) fn entry(&self, who: Person, meeting: &Meeting, via: Via) -> Entry {
        let opens_room =
            self.kind == Kind::PersonalRoom && who == self.creator() && meeting.status == Status::Scheduled;
        if meeting.status == Status::Live || opens_room { self.admission(who, meeting, via) } else { Entry::Refused }
    }

    /// What happens to somebody who calls a live meeting with its code. They have no invitation and no password.
    pub(crate) fn entry_of_caller(&self, meeting: &Meeting) -> Entry {
        if meeting.has(Limit::Locked) || meeting.has(Limit::NoGuests) && !self.kind.is_application() {
            Entry::Refused
        } else if [Limit::Password, Limit::Approval, Limit::WaitingRoom].into_iter().any(|limit| meeting.has(limit)) {
            Entry::Waits
        } else {
            Entry::Enters
        }
    }

    /// The same, once the meeting is live.
    pub(crate) fn admission(&self, who: Person, meeting: &Meeting, via: Via) -> Entry {
        if meeting.blocked.contains(&who) {
            return Entry::Refused;
        }
        if self.may_moderate(who, meeting) || via.is_direct() && meeting.call.admitted.contains(&who) {
            return Entry::Enters;
        }
        let is_invited = meeting.invited.contains(&who) || who.is_linked();
        let needs_link = self.kind.is_application() && !is_invited && !self.is_admin(who);
        let sends_password = who.knows_password() && !matches!(via, Via::Whip | Via::Whep);
        if meeting.has(Limit::Locked)
            || meeting.has(Limit::NoGuests) && (who.is_anonymous() || needs_link)
            || meeting.has(Limit::Password) && !is_invited && !sends_password
        {
            return Entry::Refused;
        }
        let skips_waiting_room = is_invited && !meeting.dismissed.contains(&who);
        let waits = meeting.call.held.contains(&who)
            || meeting.has(Limit::Approval)
            || meeting.has(Limit::WaitingRoom) && !skips_waiting_room;
        match (waits, via.is_direct()) {
            (false, _) => Entry::Enters,
            (true, true) => Entry::Waits,
            (true, false) => Entry::Refused,
        }
    }
}
