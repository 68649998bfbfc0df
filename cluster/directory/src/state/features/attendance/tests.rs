//! The attendance of each occurrence.

use super::{ATTENDEES_MAX, HeldOccurrence, OCCURRENCES_MAX, VISITS_MAX};
use crate::state::MeetingPatch;
use crate::state::archives::tests::Objects;
use crate::state::tests::*;

const USERS: [&str; 4] = ["ada", "bob", "cyd", "dan"];

/// A meeting in which each command takes one second.
struct Class(Log);

impl Class {
    fn new(version: u8, meeting_type: MeetingType) -> Self {
        let mut log = Log::with_node();
        log.run(Command::SetClusterVersion { version });
        log.run(Command::CreateMeeting(Arc::new(NewMeeting { meeting_type, max_participants: 9, ..new_meeting(1) })));
        Self(log)
    }

    /// Holds an occurrence in which `people` arrive first.
    fn hold(&mut self, people: &[u128], during: impl FnOnce(&mut Self)) {
        self.0.run(Command::StartMeeting { meeting: meeting(1) });
        people.iter().for_each(|n| self.arrive(*n));
        during(self);
        assert_eq!(self.0.run(Command::EndMeeting { meeting: meeting(1) }), Applied::Done);
    }

    fn arrive(&mut self, n: u128) {
        self.0.run(join(1, n, Some(USERS[usize::try_from(n).expect("small") - 1]), Role::Attendee));
        assert_eq!(self.0.open(n, u128::from(self.0.index) + 100), Applied::Done);
    }

    fn leave(&mut self, n: u128) {
        self.0.run(Command::LeaveMeeting { meeting: meeting(1), participant: person(n) });
    }

    fn held(&self) -> Vec<HeldOccurrence> {
        self.0.state.held_occurrences(meeting(1))
    }

    /// The number of people and the seconds that they attended, for each occurrence.
    fn totals(&self) -> Vec<(u32, u64)> {
        self.held().iter().map(|one| (one.people, one.attended_ms / 1000)).collect()
    }

    fn attendees(&self, place: usize) -> Vec<super::Attendee> {
        self.0.state.attendees(self.0.state.meeting(meeting(1)).expect("resident"), self.held()[place].started_at)
    }

    /// The visits of each attendee of an occurrence, in seconds since its start.
    fn visits(&self, place: usize) -> Vec<(u128, Vec<[u64; 2]>)> {
        let second = |at: Timestamp| at.millis_since(self.held()[place].started_at) / 1000;
        let visits =
            |one: &super::Attendee| one.visits.iter().map(|visit| [visit.from, visit.to].map(second)).collect();
        self.attendees(place).iter().map(|one| (one.participant.uuid().as_u128(), visits(one))).collect()
    }
}

fn leave_and_return(class: &mut Class) {
    class.leave(2);
    class.arrive(2);
}

#[test]
fn a_single_meeting_needs_no_rows_and_keeps_its_totals_in_the_archive() {
    let (mut class, mut objects) = (Class::new(3, MeetingType::Scheduled), Objects::default());
    class.hold(&[1, 2], |class| {
        leave_and_return(class);
        assert_eq!(class.held(), []);
    });
    assert_eq!(class.visits(0), [(1, vec![[2, 8]]), (2, vec![[4, 5], [7, 8]])]);
    assert!(class.0.state.occurrences.is_empty() && class.0.state.attendees.is_empty());
    class.0.seal(&mut objects, 1);
    assert_eq!(class.totals(), [(2, 8)]);
    class.0.run(Command::DeleteMeeting { meeting: meeting(1) });
    assert!(class.0.state.archived_occurrences.is_empty());
}

#[test]
fn later_occurrences_leave_earlier_ones_unchanged() {
    let (mut class, mut objects) = (Class::new(3, MeetingType::Recurring), Objects::default());
    class.hold(&[1, 2], |class| drop(class.0.run(chat::say(1, 2, None, "Hello"))));
    class.0.seal(&mut objects, 1);
    class.0.restore(&objects, 1);
    class.hold(&[2, 3], leave_and_return);
    assert_eq!(class.visits(0), [(1, vec![[2, 6]]), (2, vec![[4, 6]])]);
    assert_eq!(class.visits(1), [(2, vec![[2, 5], [7, 8]]), (3, vec![[4, 8]])]);
    let bob = class.0.state.attendance_of(class.0.state.participant(meeting(1), person(2)).expect("known"));
    let activity = bob.iter().filter_map(|(_, one)| one.activity).map(|one| (one.connected, one.messages));
    assert_eq!(activity.collect::<Vec<_>>(), [(2000, 1), (4000, 0)]);
    assert!(class.0.state.returns.is_empty());
    class.0.seal(&mut objects, 1);
    assert_eq!(class.totals(), [(2, 6), (2, 8)]);
}

#[test]
fn a_short_visit_counts_although_earlier_occurrences_have_used_up_the_absences() {
    let mut class = Class::new(3, MeetingType::Recurring);
    for _ in 0..5 {
        class.hold(&[2, 1], |_| {});
    }
    class.hold(&[2], leave_and_return);
    assert_eq!(class.visits(4), [(2, vec![[2, 3], [5, 6]])]);
}

#[test]
fn the_latest_occurrence_from_before_the_upgrade_is_kept() {
    let mut class = Class::new(2, MeetingType::Recurring);
    class.hold(&[1, 3], |_| {});
    class.hold(&[1, 2], leave_and_return);
    let before = (class.held(), class.attendees(0));
    assert_eq!(class.visits(0), [(1, vec![[2, 8]]), (2, vec![[4, 5], [7, 8]])]);
    assert_eq!(before.1.iter().map(|one| one.activity.is_some()).collect::<Vec<_>>(), [false, true]);
    class.0.run(Command::SetClusterVersion { version: 3 });
    class.hold(&[1], |_| {});
    assert_eq!((class.held()[..1].to_vec(), class.attendees(0)), before);
    assert_eq!(class.visits(1), [(1, vec![[2, 3]])]);
}

#[test]
fn attendees_and_visits_are_bounded_and_totals_stay() {
    let mut class = Class::new(3, MeetingType::Recurring);
    for _ in 0..ATTENDEES_MAX / 4 {
        class.hold(&[1, 2, 3, 4], |_| {});
    }
    class.hold(&[2], |class| (0..=VISITS_MAX).for_each(|_| leave_and_return(class)));
    assert_eq!([0, 1, 2].map(|place| class.attendees(place).len()), [0, 4, 1]);
    assert_eq!((class.totals()[0], class.attendees(2)[0].visits.len()), ((4, 16), VISITS_MAX));
}

#[test]
fn from_cluster_version_7_old_occurrences_keep_their_attendees() {
    let mut class = Class::new(7, MeetingType::Recurring);
    (0..=OCCURRENCES_MAX).for_each(|_| class.hold(&[1, 2, 3, 4], |_| {}));
    assert_eq!((class.held().len(), class.attendees(0).len()), (OCCURRENCES_MAX + 1, 4));
    assert!(class.0.state.has_too_many_occurrences_for_archive(meeting(1)));
}

#[test]
fn an_invitee_is_absent_only_from_the_occurrences_after_their_invitation() {
    let mut class = Class::new(3, MeetingType::Recurring);
    let invite = |class: &mut Class, names: &[&str]| {
        let invited = Some(names.iter().map(ToString::to_string).collect());
        let patch = Arc::new(MeetingPatch { invited, ..MeetingPatch::default() });
        class.0.run(Command::UpdateMeeting { meeting: meeting(1), patch, expected: None });
    };
    invite(&mut class, &["bob", "cyd"]);
    class.hold(&[2], |_| {});
    invite(&mut class, &["bob", "cyd", "dan"]);
    class.hold(&[3], |_| {});
    let absent = |place: usize| {
        let (state, held) = (&class.0.state, class.held()[place]);
        let absentees = state.absentees(state.meeting(meeting(1)).expect("resident"), &held, &class.attendees(place));
        absentees.iter().map(|one| one.invited_as).collect::<Vec<_>>()
    };
    assert_eq!([0, 1].map(absent), [vec!["cyd"], vec!["bob", "dan"]]);
    let (tenant, alias) = (campus(), user("somebody_1"));
    class.0.run(Command::ForgetPerson { tenant, user: user("dan"), alias, pseudonyms: Vec::new() });
    assert!(class.0.state.later_invitations.is_empty());
}

#[test]
fn erasure_and_expiry_delete_attendees_and_keep_totals() {
    let mut class = Class::new(3, MeetingType::Recurring);
    class.hold(&[1, 2], |_| {});
    class.hold(&[1, 2], |class| {
        let (tenant, alias) = (campus(), user("somebody_1"));
        class.0.run(Command::ForgetPerson { tenant, user: user("bob"), alias, pseudonyms: Vec::new() });
    });
    assert!(class.0.state.attendees.values().flat_map(|row| row.iter()).all(|one| one.participant == person(1)));
    let (totals, before) = (class.totals(), class.held()[1].started_at);
    class.0.run(Command::ExpireOccurrences { meeting: meeting(1), before });
    assert_eq!(([0, 1].map(|place| class.attendees(place).len()), class.totals()), ([0, 1], totals));
    class.0.run(Command::DeleteMeeting { meeting: meeting(1) });
    assert!(class.0.state.attendees.is_empty());
}
