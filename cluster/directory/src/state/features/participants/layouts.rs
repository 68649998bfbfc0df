//! The binary layouts of this feature's records.

use crate::format::{enum_layout, struct_layout};
use crate::model::{
    Absence, Activity, Device, LostSession, Participant, ParticipantStatus, PublishedTrack, Role, Session, Source,
    Succession, WaitingClient,
};

enum_layout!(Role { 0: Host, 1: CoHost, 2: Presenter, 3: Attendee });
enum_layout!(ParticipantStatus {
    0: Invited,
    1: Joining,
    2: Connected,
    3: Reconnecting,
    4: Left,
    5: Removed,
    6: Waiting,
});
enum_layout!(Source { 0: Microphone, 1: Camera, 2: Screen, 3: ScreenAudio });
struct_layout!(PublishedTrack { source, muted });
struct_layout!(Device { platform, browser } since 3 { owner, network });
struct_layout!(Session { id, node, node_epoch, worker, tracks, opened_at } since 3 { livekit });
struct_layout!(LostSession { id, at });
struct_layout!(Absence { from, to });
struct_layout!(WaitingClient { id, node });
struct_layout!(Succession { since, previous_role });
struct_layout!(Activity { connected, camera, microphone, messages, counted } since 2 { contributions });
struct_layout!(Participant {
    id,
    meeting,
    user,
    email,
    name,
    role,
    status,
    device,
    added_at,
    joined_at,
    left_at,
    session,
    wait,
    lost,
    activity,
    revision,
} since 2 {
    hand_raised_at,
    attributes,
    awaited_since,
    succession,
    ended,
    predecessor,
    spotlighted_at,
    may_unmute,
    may_caption,
    muted,
    was_removed,
    revoked,
    room,
    assigned_room,
    asked_for_help_at,
} since 3 {
    removals,
    reverts_to,
    is_erased,
    blocked_as,
} since 4 { sent_to_wait_in });
