//! The binary layouts of this feature's records.

use std::collections::BTreeSet;

use super::{PolicyCommand, StoredPolicy};
use crate::format::examples::Examples;
use crate::format::{Decoder, Encoder, FormatError, Layout, enum_layout, struct_layout};
use crate::model::{
    AttendeePermissions, DeniedRights, LockableSetting, MeetingDefaults, Permission, Policy, RetentionDays, Right,
    RoleRights,
};

/// Laid out like the denied permissions of a meeting.
impl Layout for AttendeePermissions {
    fn encode(&self, to: &mut Encoder) {
        self.denied().collect::<BTreeSet<Permission>>().encode(to);
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        BTreeSet::<Permission>::decode(from).map(Self::denying)
    }

    fn example(_: &mut Examples) -> Self {
        Self::denying([Permission::Chat, Permission::SeeAttendees])
    }
}

enum_layout!(Right {
    0 since 4: Host,
    1 since 4: CreateMeetings,
    2 since 4: PersonalRoom,
    3 since 4: InviteOutsiders,
    4 since 4: AdmitGuests,
    5 since 4: Record,
    6 since 4: SharePublicly,
    7 since 4: Encrypt,
    8 since 4: Stream,
    9 since 5: SearchUsers,
    10 since 5: EraseSelf,
    11 since 5: RenameSelf,
    12 since 6: AdmitCallers,
});
enum_layout!(LockableSetting {
    0 since 4: WaitingRoomEnabled,
    1 since 4: GuestsAllowed,
    2 since 4: PrivateChat,
    3 since 4: ChatHistory,
    4 since 4: RecordingAccess,
    5 since 4: RecordingEnabled,
    6 since 5: MaxParticipants,
    7 since 5: Attendees(permission),
});
struct_layout!(RoleRights { role, rights } since 6 { denied_rights });
struct_layout!(DeniedRights { other_roles, guests });
struct_layout!(MeetingDefaults {
    waiting_room_enabled,
    guests_allowed,
    private_chat,
    chat_history,
    recording_access,
    recording_enabled,
} since 5 { attendee_permissions, max_participants } since 6 { telephone_enabled });
struct_layout!(RetentionDays { meeting_days, occurrence_days, recording_days });
struct_layout!(Policy {
    roles,
    other_roles,
    guests,
    domains,
    meeting_defaults,
    locked,
    retention,
    engagement_scores,
    idle_minutes,
} since 5 { lists_account_rights } since 6 { denied_rights });
struct_layout!(StoredPolicy { policy, revision, idle_since } since 6 { is_as_sent } since 7 { has_lost_tracks });
enum_layout!(PolicyCommand { 0 since 4: Set { tenant, policy, expected } });
