//! What the tenant's policy allows.

use crate::model::facts::{Facts, Limit, Person};
use crate::support::campus::Attempt;

impl Facts {
    fn grants(&self, role: &str, right: &str) -> bool {
        let Some(policy) = self.policy.as_ref().filter(|_| role != "admin") else { return true };
        policy.roles.get(&*role.to_lowercase()).unwrap_or(&policy.other_roles).contains(right)
    }

    pub(crate) fn has_right(&self, who: Person, right: &str) -> bool {
        self.grants(self.user_type(who), right)
    }

    pub(crate) fn is_locked(&self, setting: &str) -> bool {
        self.policy.as_ref().is_some_and(|policy| policy.locked.contains(setting))
    }

    /// These effects outlast the policy or the role that caused them.
    pub(super) fn apply_policy(&mut self) {
        self.has_lost_campus_class |= !self.has_right(Person::Member, "host");
        self.is_campus_stream_closed |= !self.has_right(Person::Member, "admit_guests")
            || self.is_locked("guests_allowed")
            || self.is_locked("waiting_room_enabled");
        let mut meeting = self.meeting().clone();
        meeting.limits.extend(Limit::ALL.into_iter().filter(|limit| self.is_locked(limit.setting())));
        meeting.co_hosts.retain(|who| self.has_right(*who, "host"));
        *self.meeting_mut() = meeting;
    }

    /// Whether an attempt on the campus succeeds, where [`Person::Member`] owns all meetings.
    pub(crate) fn allows(&self, attempt: Attempt) -> bool {
        let (may, is_free) = (|right| self.has_right(Person::Member, right), |setting| !self.is_locked(setting));
        let hosts = !self.has_lost_campus_class;
        match attempt {
            Attempt::TurnOffWaitingRoom => hosts && is_free("waiting_room_enabled"),
            Attempt::AllowGuests => hosts && may("admit_guests") && is_free("guests_allowed"),
            Attempt::OpenPrivateChat => hosts && is_free("private_chat"),
            Attempt::ShowChatHistory => hosts && is_free("chat_history"),
            Attempt::OfferTracks => hosts && is_free("recording_access"),
            Attempt::EnableRecording => hosts && is_free("recording_enabled"),
            Attempt::InviteMember => hosts,
            Attempt::InviteOutsider => hosts && may("invite_outsiders"),
            Attempt::AdmitGuest => hosts && may("admit_guests"),
            Attempt::Promote => hosts && self.grants("student", "host"),
            Attempt::Record => hosts && may("record") && is_free("recording_enabled"),
            Attempt::CreateWatchLink => hosts && may("stream"),
            Attempt::SharePublicly => hosts && may("share_publicly"),
            Attempt::Create => may("create_meetings"),
            Attempt::CreateEncrypted => may("create_meetings") && may("encrypt"),
            Attempt::CreateWithOutsider => may("create_meetings") && may("invite_outsiders"),
            Attempt::CreateWithAutoRecord => may("create_meetings") && may("record"),
            Attempt::OpenPersonalRoom => may("personal_room"),
            Attempt::StartByWhip => may("host"),
            Attempt::GuestByWhip | Attempt::GuestByWhep => !self.is_campus_stream_closed,
            Attempt::CreateLiveKitRoom => self.grants("application", "create_meetings"),
            Attempt::ResizeLiveKitRoom => self.grants("application", "host"),
            Attempt::JoinLiveKitRoom => self.grants("application", "admit_guests"),
        }
    }
}
