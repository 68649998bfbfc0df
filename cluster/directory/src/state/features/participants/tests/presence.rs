//! The periods that participants spent in each room.

use super::resume::resume;
use crate::model::Absence;
use crate::state::records::presence::ABSENCES_MAX;
use crate::state::tests::*;

impl Log {
    /// A live meeting with two people.
    fn call() -> Self {
        let mut log = Self::with_node();
        log.run(Command::SetClusterVersion { version: 2 });
        log.live(2);
        log
    }

    /// Like `call`, but the meeting is recurring.
    fn recurring_call() -> Self {
        let mut log = Self::with_node();
        log.run(Command::SetClusterVersion { version: 2 });
        let new = NewMeeting { meeting_type: MeetingType::Recurring, ..new_meeting(1) };
        log.run(Command::CreateMeeting(Arc::new(new)));
        log.begin();
        log
    }

    /// Starts the meeting and connects both participants.
    fn begin(&mut self) {
        assert_eq!(self.run(Command::StartMeeting { meeting: meeting(1) }), Applied::Done);
        for (n, name) in [(1, "bob"), (2, "cyd")] {
            assert!(matches!(self.run(join(1, n, Some(name), Role::Attendee)), Applied::Joined { .. }));
            self.come(n);
        }
    }

    fn come(&mut self, p: u128) {
        let session = 100 + u128::from(self.index);
        assert_eq!(self.open(p, session), Applied::Done);
    }

    fn leave(&mut self, p: u128) {
        assert_eq!(self.run(Command::LeaveMeeting { meeting: meeting(1), participant: person(p) }), Applied::Done);
    }

    /// Advances the time of a live meeting by a second, and returns the new time.
    fn pass(&mut self) -> Timestamp {
        assert_eq!(self.run(Command::StartMeeting { meeting: meeting(1) }), Applied::Done);
        self.state.now()
    }

    /// Makes a participant leave for `seconds` + 1 seconds. Returns a time during the absence.
    fn go_away(&mut self, p: u128, seconds: usize) -> Timestamp {
        self.leave(p);
        let missed = self.pass();
        for _ in 1..seconds {
            self.pass();
        }
        self.come(p);
        missed
    }

    fn absences(&self, p: u128) -> &[Absence] {
        self.state.absences_of(meeting(1), person(p))
    }

    /// Whether a participant was in a room at any time during a period.
    fn has_noticed(&self, p: u128, room: Option<RoomId>, from: Timestamp, to: Timestamp) -> bool {
        let who = self.state.participant(meeting(1), person(p)).expect("known");
        self.state.stays_of(who).iter().any(|stay| stay.overlaps(room, from, Some(to)))
    }

    /// Returns, for each of `times`, whether the participant was in the room at that time.
    fn was_in<const N: usize>(&self, p: u128, room: Option<RoomId>, times: [Timestamp; N]) -> [bool; N] {
        times.map(|at| self.has_noticed(p, room, at, at))
    }
}

#[test]
fn absences_are_recorded_only_for_participants_who_return() {
    let mut log = Log::call();
    let first = log.pass();
    let missed = log.go_away(2, 1);
    let heard = log.pass();
    log.leave(2);
    let after = log.pass();
    let times = [first, missed, heard, after];
    assert_eq!(log.was_in(2, None, times), [true, false, true, false]);
    assert_eq!(log.was_in(1, None, times), [true; 4]);
    assert_eq!([1, 2].map(|p| log.absences(p).len()), [0, 1]);
    assert!(log.has_noticed(2, None, missed, heard), "a part of it");
}

#[test]
fn only_a_long_interruption_is_an_absence() {
    let mut log = Log::call();
    for p in [1, 2] {
        assert_eq!(log.close(p, false), Applied::Done);
    }
    let first = log.pass();
    assert_eq!(resume(&mut log, 1, 1, 11), Applied::Done);
    assert_eq!(log.close(2, true), Applied::Done, "they did not return in time");
    let second = log.pass();
    assert_eq!(resume(&mut log, 2, 2, 12), Applied::Done);
    assert_eq!((log.was_in(1, None, [first, second]), log.absences(1).len()), ([true, true], 0));
    assert_eq!((log.was_in(2, None, [first, second]), log.absences(2).len()), ([true, false], 1));
}

#[test]
fn a_guest_is_co_host_for_one_occurrence() {
    let mut log = Log::recurring_call();
    log.run(Command::SetClusterVersion { version: 3 });
    log.run(join(1, 3, None, Role::Attendee));
    log.come(3);
    for p in [2, 3] {
        let set = Command::SetRole { meeting: meeting(1), participant: person(p), role: Role::CoHost };
        assert_eq!(log.run(set), Applied::RoleSet { before: Role::Attendee });
    }
    log.run(Command::EndMeeting { meeting: meeting(1) });
    let roles = [2, 3].map(|p| log.state.participant(meeting(1), person(p)).expect("known").role);
    assert_eq!(roles, [Role::CoHost, Role::Attendee]);
}

#[test]
fn nobody_is_in_two_rooms() {
    let mut log = Log::call();
    breakouts::visit_room(&mut log, 1, 2, "Poets");
    let first = log.pass();
    let missed = log.go_away(2, 1);
    let second = log.pass();
    log.run(breakouts::set_open(1, false));
    let times = [first, missed, second, log.pass()];
    assert_eq!(log.was_in(2, None, times), [false, false, false, true]);
    assert_eq!(log.was_in(2, Some(room(11)), times), [true, false, true, false]);
    assert!(!log.has_noticed(2, None, first, second), "they came back into their breakout room");
}

#[test]
fn evicted_visits_do_not_count_as_time_in_the_main_room() {
    let mut log = Log::call();
    breakouts::visit_room(&mut log, 1, 2, "Poets");
    let missed = log.pass();
    let mut heard = missed;
    for _ in 0..6 {
        log.run(breakouts::set_open(1, false));
        heard = log.pass();
        log.run(breakouts::set_open(1, true));
    }
    assert!(log.state.room_visits_of(meeting(1), person(2)).count() < 7, "the first one is not kept");
    assert_eq!(log.was_in(2, None, [missed, heard]), [false, true]);
}

#[test]
fn surplus_absences_are_merged_across_the_shortest_stay() {
    let mut log = Log::call();
    log.run(Command::SetClusterVersion { version: 3 });
    let (missed, heard): (Vec<Timestamp>, Vec<Timestamp>) = [3, 1, 2, 4, 5]
        .into_iter()
        .map(|seconds| (log.go_away(2, 1), (0..seconds).map(|_| log.pass()).max().expect("at least one")))
        .unzip();
    let were_there = |times: &[Timestamp]| times.iter().map(|at| log.was_in(2, None, [*at])[0]).collect::<Vec<_>>();
    assert_eq!(log.absences(2).len(), ABSENCES_MAX);
    assert_eq!(were_there(&missed), [false; 5]);
    assert_eq!(were_there(&heard), [true, false, true, true, true]);
}

#[test]
fn version_2_forgets_the_least_important_of_too_many_absences() {
    let mut log = Log::call();
    let missed = [4, 2, 1, 3, 5].map(|seconds| log.go_away(2, seconds));
    assert_eq!(log.absences(2).len(), ABSENCES_MAX);
    assert_eq!(log.was_in(2, None, missed), [false, false, true, false, false], "the shortest");

    let mut log = Log::recurring_call();
    let earlier = [3, 2].map(|seconds| log.go_away(2, seconds));
    log.run(Command::EndMeeting { meeting: meeting(1) });
    log.begin();
    let missed = [1, 1].map(|seconds| log.go_away(2, seconds));
    assert_eq!(log.was_in(2, None, earlier), [false, true], "the shortest of earlier occurrences");
    assert_eq!(log.was_in(2, None, missed), [false, false]);
}

#[test]
fn version_1_does_not_know_who_was_away() {
    let mut log = Log::with_node();
    log.live(2);
    let before = log.go_away(2, 1);
    log.run(Command::SetClusterVersion { version: 2 });
    let after = log.go_away(2, 1);
    assert_eq!((log.was_in(2, None, [before, after]), log.absences(2).len()), ([true, false], 1));
}
