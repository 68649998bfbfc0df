//! Adds up occurrences and recordings by period and by organiser.

use std::collections::HashMap;

use plenary_directory::model::{Recording, RecordingStatus, TenantId, UserId};
use plenary_directory::state::{HeldOccurrence, State};

use super::periods::Periods;
use crate::auth::User;
use crate::http::access::meetings_of;

/// Sums over occurrences and recordings. Times are in milliseconds.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Sums {
    pub(super) meetings: u64,
    pub(super) participants: u64,
    pub(super) held_ms: u64,
    pub(super) attended_ms: u64,
    pub(super) recordings: u64,
    pub(super) recorded_ms: u64,
}

impl Sums {
    fn add(&mut self, other: &Self) {
        self.meetings += other.meetings;
        self.participants += other.participants;
        self.held_ms += other.held_ms;
        self.attended_ms += other.attended_ms;
        self.recordings += other.recordings;
        self.recorded_ms += other.recorded_ms;
    }
}

/// The sums of a range of dates.
#[derive(Debug)]
pub(super) struct Count<'p> {
    periods: &'p Periods,
    pub(super) total: Sums,
    pub(super) by_period: Vec<Sums>,
    /// By the creator of the meeting.
    pub(super) by_organiser: HashMap<UserId, Sums>,
}

impl<'p> Count<'p> {
    fn new(periods: &'p Periods) -> Self {
        let by_period = vec![Sums::default(); periods.dates().len()];
        Self { periods, total: Sums::default(), by_period, by_organiser: HashMap::new() }
    }

    /// Counts the meetings in which a user is a host or co-host.
    pub(super) fn of_user(state: &State, user: &User, periods: &'p Periods) -> Self {
        let mut count = Self::new(periods);
        for meeting in meetings_of(state, user, None) {
            let standing = user.standing(state, &meeting);
            let part = state.participation(&meeting, &user.id, standing.email(), standing.is_invited());
            if part.is_host {
                count.add(meeting.creator.clone(), &part.occurrences, &part.recordings);
            }
        }
        count
    }

    pub(super) fn of_tenant(state: &State, tenant: &TenantId, periods: &'p Periods) -> Self {
        let mut count = Self::new(periods);
        for (creator, occurrences) in state.held_in(tenant, &periods.range) {
            count.add(creator, &occurrences, &[]);
        }
        for recording in state.all_recordings().filter(|one| periods.range.contains(&one.started_at)) {
            if let Some(creator) = state.creator_in(tenant, recording.meeting) {
                count.add(creator, &[], &[recording]);
            }
        }
        count
    }

    /// Counts those occurrences and recordings of a meeting that began in one of the periods.
    fn add(&mut self, creator: UserId, occurrences: &[HeldOccurrence], recordings: &[&Recording]) {
        let held = occurrences.iter().map(|one| {
            let (participants, held_ms) = (one.people.into(), one.ended_at.millis_since(one.started_at));
            (
                one.started_at,
                Sums { meetings: 1, participants, held_ms, attended_ms: one.attended_ms, ..Sums::default() },
            )
        });
        let playable = recordings.iter().filter(|one| one.status == RecordingStatus::Ready);
        let recorded = playable
            .map(|one| (one.started_at, Sums { recordings: 1, recorded_ms: one.duration_ms, ..Sums::default() }));
        let mut of_meeting = Sums::default();
        for (time, sums) in held.chain(recorded) {
            if let Some(period) = self.periods.find(time) {
                self.by_period[period].add(&sums);
                of_meeting.add(&sums);
            }
        }
        if of_meeting.meetings + of_meeting.recordings > 0 {
            self.total.add(&of_meeting);
            self.by_organiser.entry(creator).or_default().add(&of_meeting);
        }
    }
}
