//! The binary layouts of this feature's records.

use super::{PolicyCommand, StoredPolicy};
use crate::format::{enum_layout, struct_layout};
use crate::model::{LockableSetting, MeetingDefaults, Policy, RetentionDays, Right, RoleRights};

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
});
enum_layout!(LockableSetting {
    0 since 4: WaitingRoomEnabled,
    1 since 4: GuestsAllowed,
    2 since 4: PrivateChat,
    3 since 4: ChatHistory,
    4 since 4: RecordingAccess,
    5 since 4: RecordingEnabled,
});
struct_layout!(RoleRights { role, rights });
struct_layout!(MeetingDefaults {
    waiting_room_enabled,
    guests_allowed,
    private_chat,
    chat_history,
    recording_access,
    recording_enabled,
});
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
} since 5 { lists_account_rights });
struct_layout!(StoredPolicy { policy, revision, idle_since });
enum_layout!(PolicyCommand { 0 since 4: Set { tenant, policy, expected } });
