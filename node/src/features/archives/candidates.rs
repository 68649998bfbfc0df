//! Finds the meetings that have something to archive, without examining all resident ones.

use std::collections::BTreeSet;

use plenary_directory::model::{Meeting, MeetingId, MeetingStatus, Timestamp};
use plenary_directory::state::{MeetingCursor, State};
use uuid::Uuid;

/// How many unchanged meetings a search examines in turn. This finds those that never started, and late changes to a series.
const SWEEP_STEP: usize = if cfg!(test) { 2 } else { 100 };

/// How many meetings a search finds for packing, so that an upgrade does not enter all old archives into the queue.
const PACKED_AT_ONCE: usize = 1_000;

#[derive(Debug, Default)]
pub(super) struct Candidates {
    cursor: MeetingCursor,
    /// The rules depend on the cluster version.
    version: u8,
    /// The meetings that had work at the last search, or that are ended or dormant and wait for something.
    watched: BTreeSet<MeetingId>,
    /// Where the sweep continues.
    next: Option<MeetingId>,
}

impl Candidates {
    /// Returns the meetings that have something to archive at `now`.
    pub(super) fn search(&mut self, state: &State, now: Timestamp) -> Vec<MeetingId> {
        if self.version != state.cluster_version() {
            *self = Self { version: state.cluster_version(), ..Self::default() };
        }
        self.watched.extend(self.cursor.advance(state));
        let first = self.next.unwrap_or_else(|| MeetingId::from_uuid(Uuid::nil()));
        let mut sweep = state.meetings_from(first).map(|meeting| meeting.id);
        self.watched.extend(sweep.by_ref().take(SWEEP_STEP));
        self.next = sweep.next();
        let mut found = Vec::new();
        self.watched.retain(|id| {
            let Some(meeting) = state.meeting(*id) else { return false };
            let has_work = has_work(state, meeting, now);
            found.extend(has_work.then_some(*id));
            has_work
                || (meeting.status == MeetingStatus::Ended || meeting.is_dormant()) && !state.uses_segments(meeting)
        });
        found.extend(state.meetings_to_pack().take(PACKED_AT_ONCE));
        found
    }
}

fn has_work(state: &State, meeting: &Meeting, now: Timestamp) -> bool {
    state.can_archive(meeting, now)
        || !state.kinds_to_seal(meeting, now).is_empty()
        || state.has_leftover_segments(meeting)
        || state.has_past_files_to_pack(meeting)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use plenary_directory::clock::Clock;
    use plenary_directory::directory::Directory;
    use plenary_directory::local::Local;
    use plenary_directory::model::RoomId;
    use plenary_directory::state::{Command, NewMeeting};

    use super::*;

    #[tokio::test]
    async fn an_ended_meeting_is_found_immediately_and_unstarted_ones_in_turn() {
        let directory = Local::single(Clock::system(), 1);
        for id in (1..=8).map(Uuid::from_u128) {
            let (tenant, creator) = ("campus".parse().unwrap(), "ada".parse().unwrap());
            let new = NewMeeting::new(MeetingId::from_uuid(id), RoomId::from_uuid(id), tenant, creator, "Standup");
            directory.propose(None, Command::CreateMeeting(Arc::new(new))).await.unwrap();
        }
        let (mut candidates, now) = (Candidates::default(), directory.read_local().now());
        assert_eq!(candidates.search(&directory.read_local(), now), []);
        let meeting = MeetingId::from_uuid(Uuid::from_u128(8));
        for command in [Command::StartMeeting { meeting }, Command::EndMeeting { meeting }] {
            directory.propose(None, command).await.unwrap();
        }
        assert_eq!(candidates.search(&directory.read_local(), now), [meeting]);
        let later = Timestamp::from_millis(now.millis() + 48 * 3_600_000);
        assert_eq!([(); 4].map(|()| candidates.search(&directory.read_local(), later).len()), [3, 4, 6, 8]);
    }
}
