//! The binary layouts of this feature's records.

use crate::format::{enum_layout, struct_layout};
use crate::model::{
    ChatHistory, Features, Idle, Meeting, MeetingStatus, MeetingType, MovedOccurrence, Permission, PrivateChat,
    RecordingAccess, RecordingConfig, Recurrence, Room,
};

struct_layout!(Room { id, meeting, home, home_epoch });
enum_layout!(MeetingType { 0: Instant, 1: Scheduled, 2: Recurring });
enum_layout!(MeetingStatus { 0: Scheduled, 1: Live, 2: Ended, 3: Paused });
struct_layout!(Idle { since, is_dormant });
struct_layout!(MovedOccurrence { from, to });
struct_layout!(Recurrence { rule, timezone, except, also } since 2 { moved });
struct_layout!(Features {
    video_enabled,
    audio_enabled,
    screen_sharing_enabled,
    chat_enabled,
    recording_enabled,
    breakout_rooms_enabled,
    whiteboard_enabled,
    hand_raise_enabled,
} since 2 { questions_disabled });
enum_layout!(Permission {
    0: ShareScreen,
    1: Chat,
    2: Unmute,
    3: Rename,
    4: React,
    5: ShareFiles,
    6: Draw,
    7 since 2: Caption,
    8 since 5: Camera,
    9 since 5: JoinUnmuted,
    10 since 5: SeeAttendees,
    11 since 6: Ask,
    12 since 6: AskAnonymously,
    13 since 6: EditNotes,
});
struct_layout!(RecordingConfig {
    auto_record,
    record_video,
    record_audio,
    record_chat,
    storage_location,
    retention_days,
});
enum_layout!(PrivateChat { 0 since 4: Everyone, 1 since 4: Hosts });
enum_layout!(ChatHistory { 0 since 4: Visible, 1 since 4: Hidden });
enum_layout!(RecordingAccess { 0 since 4: Hosts, 1 since 4: Play, 2 since 4: Download, 3 since 4: Tracks });
struct_layout!(Meeting {
    id,
    tenant,
    creator,
    name,
    description,
    start_time,
    end_time,
    location,
    invited,
    meta_data,
    meeting_type,
    max_participants,
    password_hash,
    waiting_room_enabled,
    require_host_approval,
    guests_allowed,
    locked,
    features,
    recording,
    recurrence,
    status,
    room,
    created_at,
    updated_at,
    started_at,
    ended_at,
    peak_participants,
    revision,
} since 2 { long, occurrence, denied } since 3 { e2ee, last_removal_at } since 4 {
    is_personal,
    private_chat,
    chat_history,
    recording_access,
    revoked_links,
} since 6 { idle, webinar, breakout_permissions, is_preparation, telephone_enabled, replaced_telephone_codes } since 7 {
    offers_tracks,
});
