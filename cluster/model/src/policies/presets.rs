//! The policies that administrators start from. None has a retention period, so choosing one never deletes data.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::Serialize;

use super::{APPLICATION_ROLE, LockableSetting, MeetingDefaults, Policy, RetentionDays, Right, RoleRights};
use crate::{AttendeePermissions, ChatHistory, Permission, PrivateChat, RecordingAccess};

/// The rights of those who hold meetings, in every preset.
const ORGANISING: [Right; 5] =
    [Right::Host, Right::CreateMeetings, Right::PersonalRoom, Right::InviteOutsiders, Right::AdmitGuests];

/// A ready-made policy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Preset {
    /// As without a policy: no limits, except that guests can't stream.
    Open,
    /// Only staff hold meetings.
    School,
    /// No recordings, and a waiting room in every meeting.
    Confidential,
}

impl Preset {
    #[must_use]
    pub fn policy(self) -> Policy {
        match self {
            Self::Open => open(),
            Self::School => school(),
            Self::Confidential => confidential(),
        }
    }

    /// The preset without the rules that need cluster version 5.
    #[must_use]
    pub fn policy_of_version_4(self) -> Policy {
        let mut policy = Policy { lists_account_rights: false, ..self.policy() };
        policy.meeting_defaults.attendee_permissions = AttendeePermissions::default();
        policy.locked.retain(|setting| !matches!(setting, LockableSetting::Attendees(_)));
        policy.explicit()
    }

    /// The preset that a policy equals, apart from what no preset can know.
    #[must_use]
    pub fn of(policy: &Policy) -> Option<Self> {
        let general = Policy { domains: BTreeSet::new(), retention: RetentionDays::default(), ..policy.explicit() };
        // A policy that was saved in cluster version 4 is still the preset that it was.
        let is_same = |preset: &Self| preset.policy() == general || preset.policy_of_version_4() == general;
        [Self::Open, Self::School, Self::Confidential].into_iter().find(is_same)
    }
}

fn open() -> Policy {
    Policy {
        roles: Vec::new(),
        other_roles: Right::LISTED.into(),
        guests: Right::LISTED.into_iter().filter(|right| *right != Right::Stream).collect(),
        domains: BTreeSet::new(),
        meeting_defaults: MeetingDefaults::usual(),
        locked: BTreeSet::new(),
        retention: RetentionDays::default(),
        engagement_scores: true,
        idle_minutes: None,
        lists_account_rights: true,
        denied_rights: None,
    }
}

fn school() -> Policy {
    let role = |name: &str, rights| RoleRights { role: name.to_owned(), rights, denied_rights: BTreeSet::new() };
    let staff = |name: &str| {
        role(name, ORGANISING.into_iter().chain([Right::Record, Right::Stream]).chain(Right::OF_ACCOUNTS).collect())
    };
    Policy {
        roles: vec![staff(APPLICATION_ROLE), staff("staff"), role("student", BTreeSet::new()), staff("teacher")],
        other_roles: BTreeSet::new(),
        guests: BTreeSet::new(),
        meeting_defaults: MeetingDefaults {
            waiting_room_enabled: true,
            private_chat: PrivateChat::Hosts,
            chat_history: ChatHistory::Hidden,
            recording_access: RecordingAccess::Hosts,
            attendee_permissions: AttendeePermissions::denying([
                Permission::ShareScreen,
                Permission::Draw,
                Permission::Rename,
            ]),
            ..MeetingDefaults::default()
        },
        locked: [
            LockableSetting::PrivateChat,
            LockableSetting::RecordingAccess,
            LockableSetting::Attendees(Permission::Rename),
        ]
        .into(),
        engagement_scores: false,
        ..open()
    }
}

fn confidential() -> Policy {
    Policy {
        other_roles: ORGANISING.into_iter().chain([Right::Encrypt]).chain(Right::OF_ACCOUNTS).collect(),
        guests: Right::OF_ACCOUNTS.into(),
        meeting_defaults: MeetingDefaults {
            waiting_room_enabled: true,
            chat_history: ChatHistory::Hidden,
            recording_access: RecordingAccess::Hosts,
            recording_enabled: false,
            ..MeetingDefaults::default()
        },
        locked: [
            LockableSetting::WaitingRoomEnabled,
            LockableSetting::ChatHistory,
            LockableSetting::RecordingAccess,
            LockableSetting::RecordingEnabled,
        ]
        .into(),
        engagement_scores: false,
        idle_minutes: Some(15),
        ..open()
    }
}
