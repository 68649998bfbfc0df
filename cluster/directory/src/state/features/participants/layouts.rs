//! The binary layouts of this feature's records.

use crate::format::examples::Examples;
use crate::format::{Decoder, Encoder, FormatError, Layout, enum_layout, struct_layout};
use crate::model::{
    Absence, Activity, Departure, Device, LostSession, Participant, ParticipantStatus, PublishedTrack, Role, Session,
    Source, Succession, WaitingClient,
};

/// Laid out like an enum, in which the sources after the first of each type are variants of version 4.
impl Layout for Source {
    fn encode(&self, to: &mut Encoder) {
        to.variant(u8::from(*self).into(), if self.is_first() { 1 } else { 4 });
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        from.variant().and_then(source_of)
    }

    fn example(examples: &mut Examples) -> Self {
        source_of(examples.variant::<Self, _>()).expect("it is one of the numbers")
    }

    /// The last source stands for all those of version 4.
    fn variants() -> Vec<(u32, u8)> {
        vec![(0, 1), (1, 1), (2, 1), (3, 1), (u8::from(Self::LAST).into(), 4)]
    }
}

fn source_of(number: u32) -> Result<Source, FormatError> {
    u8::try_from(number).ok().and_then(|number| number.try_into().ok()).ok_or(FormatError::Variant(number))
}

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
struct_layout!(PublishedTrack { source, muted });
struct_layout!(Device { platform, browser } since 3 { owner, network } since 4 { has_guest_user } since 6 { has_typed_name, is_telephone } since 7 { number });
struct_layout!(Session { id, node, node_epoch, worker, tracks, opened_at } since 3 { livekit });
enum_layout!(Departure {
    0 since 4: Left,
    1 since 4: TimedOut,
    2 since 4: Removed,
    3 since 4: MeetingEnded,
    4 since 4: Moved,
});
struct_layout!(LostSession { id, at });
struct_layout!(Absence { from, to });
struct_layout!(WaitingClient { id, node });
struct_layout!(Succession { since, previous_role });
struct_layout!(Activity { connected, camera, microphone, messages, counted } since 2 { contributions } since 6 { hands, reactions });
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
} since 4 { sent_to_wait_in, departure } since 5 { lapsed_at, may_use_camera, stage, link } since 6 { registered_at }
since 7 { is_blocked_before_entry, stays_hidden });
