//! The checker finds each kind of violation, and none in valid histories.

use std::time::Duration;

use super::{
    Consistency, Content, History, Listing, MeetingKey, MeetingState, Operation, Outcome, Request, Status,
    ViolationKind,
};

const MEETING: MeetingKey = MeetingKey(1);
const CAPACITY: u32 = 3;

/// Builds a history request by request. Each begins after the previous one has ended, except after `slow`.
#[derive(Debug, Default)]
struct HistoryBuilder {
    history: History,
    clock: u64,
}

impl HistoryBuilder {
    fn request(mut self, request: Request, outcome: Outcome) -> Self {
        self.clock += 10;
        let (begin, end) = (Duration::from_millis(self.clock), Duration::from_millis(self.clock + 5));
        self.history.operations.push(Operation { client: 0, node: 1, begin, end, request, outcome });
        self
    }

    /// Makes the last request begin before all others.
    fn slow(mut self) -> Self {
        if let Some(last) = self.history.operations.last_mut() {
            last.begin = Duration::ZERO;
        }
        self
    }

    fn create(self, content: u64, revision: u64) -> Self {
        self.request(
            Request::Create { meeting: MEETING, content: Content(content), capacity: CAPACITY },
            Outcome::Written { revision },
        )
    }

    fn created() -> Self {
        Self::default().create(1, 10)
    }

    fn update(self, content: u64, outcome: Outcome) -> Self {
        self.request(Request::Update { meeting: MEETING, content: Content(content) }, outcome)
    }

    fn written(self, content: u64, revision: u64) -> Self {
        self.update(content, Outcome::Written { revision })
    }

    fn observation(self, consistency: Consistency, revision: u64, state: MeetingState) -> Self {
        self.request(Request::Read { meeting: MEETING, consistency }, Outcome::Value { revision, state })
    }

    fn local(self, revision: u64, content: u64) -> Self {
        self.observation(Consistency::Local, revision, state(content))
    }

    fn linearizable(self, revision: u64, content: u64) -> Self {
        self.observation(Consistency::Linearizable, revision, state(content))
    }

    fn listed(mut self, revision: u64, meetings: &[(MeetingKey, MeetingState)]) -> Self {
        self.clock += 10;
        let (begin, end) = (Duration::from_millis(self.clock), Duration::from_millis(self.clock + 5));
        self.history.listings.push(Listing { revision, begin, end, meetings: meetings.to_vec() });
        self
    }

    #[track_caller]
    fn assert_valid(self) {
        let result = self.history.check();
        assert_eq!(result.violations, []);
    }

    #[track_caller]
    fn assert_violation(self, kind: ViolationKind, message: &str) {
        let result = self.history.check();
        let found =
            result.violations.iter().any(|violation| violation.kind == kind && violation.what.contains(message));
        assert!(found, "{kind:?} {message:?} in {:#?}", result.violations);
    }
}

const fn state(content: u64) -> MeetingState {
    MeetingState { content: Content(content), status: Status::Scheduled, participants: None }
}

const fn at(status: Status) -> MeetingState {
    MeetingState { content: Content(1), status, participants: None }
}

const ACKNOWLEDGED: fn(u64) -> Outcome = |revision| Outcome::Written { revision };

#[test]
fn a_valid_history_has_no_violations() {
    let all = HistoryBuilder::created().written(2, 12).local(11, 1).linearizable(12, 2).local(15, 2);
    all.request(Request::Start(MEETING), ACKNOWLEDGED(16))
        .observation(
            Consistency::AtLeast(16),
            17,
            MeetingState { status: Status::Live, participants: Some((2, 3)), ..state(2) },
        )
        .request(Request::Join(MEETING), ACKNOWLEDGED(18))
        .request(Request::End(MEETING), ACKNOWLEDGED(20))
        .listed(21, &[(MEETING, MeetingState { status: Status::Ended, ..state(2) })])
        .request(Request::Delete(MEETING), ACKNOWLEDGED(22))
        .request(Request::Read { meeting: MEETING, consistency: Consistency::Linearizable }, Outcome::Absent)
        .listed(23, &[])
        .assert_valid();
}

#[test]
fn only_local_reads_may_return_old_revisions() {
    HistoryBuilder::created().written(2, 12).local(11, 1).assert_valid();
    HistoryBuilder::created()
        .written(2, 12)
        .linearizable(11, 1)
        .assert_violation(ViolationKind::Order, "linearizable read begun after 12");
    HistoryBuilder::created()
        .written(2, 12)
        .observation(Consistency::AtLeast(12), 11, state(1))
        .assert_violation(ViolationKind::Order, "asked for at least 12");
    // A linearizable read must also reflect revisions that another client has read.
    HistoryBuilder::created().local(13, 1).linearizable(12, 1).assert_violation(ViolationKind::Order, "begun after 13");
    HistoryBuilder::created().written(2, 12).linearizable(11, 1).slow().assert_valid();
}

#[test]
fn a_read_returns_the_value_at_its_revision() {
    HistoryBuilder::created().local(12, 7).assert_violation(ViolationKind::Order, "no client wrote");
    HistoryBuilder::created().written(2, 12).local(11, 2).assert_violation(ViolationKind::Order, "later revision");
    HistoryBuilder::created().written(2, 12).local(13, 1).assert_violation(ViolationKind::Lost, "is missing");
    HistoryBuilder::created()
        .update(2, Outcome::Refused)
        .local(13, 2)
        .assert_violation(ViolationKind::Order, "refused");
    HistoryBuilder::created()
        .local(12, 1)
        .update(2, Outcome::Unknown)
        .local(11, 2)
        .assert_violation(ViolationKind::Order, "before its write began");
    let fork = HistoryBuilder::created().update(2, Outcome::Unknown).local(12, 1).slow().local(12, 2);
    fork.assert_violation(ViolationKind::Order, "the same revision");
}

#[test]
fn detects_lost_writes() {
    HistoryBuilder::created().listed(12, &[]).assert_violation(ViolationKind::Lost, "creation was acknowledged");
    let read = Request::Read { meeting: MEETING, consistency: Consistency::Local };
    HistoryBuilder::created()
        .request(read, Outcome::Absent)
        .assert_violation(ViolationKind::Lost, "no client deleted it");
    HistoryBuilder::created()
        .written(2, 12)
        .listed(13, &[(MEETING, state(1))])
        .assert_violation(ViolationKind::Lost, "is missing");
    HistoryBuilder::created()
        .request(Request::Start(MEETING), ACKNOWLEDGED(11))
        .local(12, 1)
        .assert_violation(ViolationKind::Lost, "start or end");
    let deleted = HistoryBuilder::created().request(Request::Delete(MEETING), ACKNOWLEDGED(11));
    deleted.listed(12, &[(MEETING, state(1))]).assert_violation(ViolationKind::Lost, "after its acknowledged deletion");
}

#[test]
fn writes_with_unknown_outcome_are_applied_at_most_once() {
    let unanswered = || HistoryBuilder::created().update(2, Outcome::Unknown);
    unanswered().linearizable(15, 1).assert_valid();
    unanswered().linearizable(15, 2).assert_valid();
    unanswered().local(12, 1).linearizable(15, 2).written(3, 16).linearizable(17, 3).assert_valid();
    // The unanswered write may also take effect late, after another write.
    unanswered().written(3, 13).local(14, 3).linearizable(16, 2).assert_valid();
    unanswered()
        .local(12, 2)
        .written(3, 13)
        .linearizable(14, 3)
        .linearizable(16, 2)
        .assert_violation(ViolationKind::Duplicate, "twice");
    unanswered().local(12, 2).local(14, 1).assert_violation(ViolationKind::Duplicate, "came back");
    unanswered().local(12, 2).local(11, 1).assert_valid();
}

#[test]
fn detects_acknowledged_writes_that_are_applied_twice() {
    let two = HistoryBuilder::created().written(2, 12).written(3, 14).local(14, 3);
    two.linearizable(16, 2).assert_violation(ViolationKind::Duplicate, "came back");
}

#[test]
fn detects_meetings_that_were_created_twice() {
    let create = Request::Create { meeting: MEETING, content: Content(1), capacity: CAPACITY };
    HistoryBuilder::default().request(create, Outcome::Unknown).listed(12, &[(MEETING, state(1))]).assert_valid();
    HistoryBuilder::default().request(create, Outcome::Unknown).listed(12, &[]).assert_valid();
    let twice = [(MEETING, state(1)), (MEETING, state(1))];
    HistoryBuilder::created().listed(12, &twice).assert_violation(ViolationKind::Duplicate, "exists twice");
    HistoryBuilder::created()
        .listed(12, &[(MeetingKey(9), state(1)), (MEETING, state(1))])
        .assert_violation(ViolationKind::Order, "no client created");
}

#[test]
fn only_concurrent_joins_on_one_node_share_a_revision() {
    let join = |history: HistoryBuilder| history.request(Request::Join(MEETING), ACKNOWLEDGED(12));
    let joins = || join(join(HistoryBuilder::created()));
    joins().slow().assert_valid();
    joins().assert_violation(ViolationKind::Order, "at least revision 13");
    let mut apart = joins().slow();
    apart.history.operations[2].node = 2;
    apart.assert_violation(ViolationKind::Order, "two writes");
}

#[test]
fn revisions_are_unique_and_follow_real_time() {
    HistoryBuilder::created()
        .written(2, 12)
        .request(Request::Start(MEETING), ACKNOWLEDGED(12))
        .assert_violation(ViolationKind::Order, "two writes");
    HistoryBuilder::created()
        .written(2, 12)
        .written(3, 11)
        .assert_violation(ViolationKind::Order, "at least revision 13");
    HistoryBuilder::created().written(2, 12).written(3, 11).slow().assert_valid();
    HistoryBuilder::created()
        .local(15, 1)
        .written(2, 14)
        .assert_violation(ViolationKind::Order, "at least revision 16");
}

#[test]
fn status_only_advances_and_only_on_request() {
    let live = || {
        HistoryBuilder::created().request(Request::Start(MEETING), Outcome::Unknown).observation(
            Consistency::Local,
            14,
            at(Status::Live),
        )
    };
    live().assert_valid();
    live()
        .observation(Consistency::Local, 16, at(Status::Scheduled))
        .assert_violation(ViolationKind::Order, "status went back");
    live().observation(Consistency::Local, 12, at(Status::Scheduled)).assert_valid();
    live()
        .observation(Consistency::Local, 16, at(Status::Ended))
        .assert_violation(ViolationKind::Order, "no client requested");
    let early = HistoryBuilder::created().request(Request::Start(MEETING), ACKNOWLEDGED(14)).observation(
        Consistency::Local,
        13,
        at(Status::Live),
    );
    early.assert_violation(ViolationKind::Order, "no client requested");
}

#[test]
fn deleted_meetings_do_not_reappear() {
    let read = |consistency| Request::Read { meeting: MEETING, consistency };
    let gone = || HistoryBuilder::created().local(11, 1).request(Request::Delete(MEETING), Outcome::Unknown);
    gone().listed(13, &[]).assert_valid();
    gone().listed(13, &[(MEETING, state(1))]).listed(15, &[]).assert_valid();
    gone()
        .listed(13, &[])
        .listed(15, &[(MEETING, state(1))])
        .assert_violation(ViolationKind::Duplicate, "after it was gone");
    let since_absent = || gone().request(read(Consistency::Local), Outcome::Absent);
    since_absent().local(12, 1).assert_valid();
    since_absent().linearizable(16, 1).assert_violation(ViolationKind::Order, "earlier response");
    since_absent().written(2, 16).assert_violation(ViolationKind::Order, "accepted a write afterwards");
    let deleted = HistoryBuilder::created().request(Request::Delete(MEETING), ACKNOWLEDGED(11)).slow();
    deleted.written(2, 12).assert_violation(ViolationKind::Order, "was deleted at 11");
}

#[test]
fn detects_exceeded_capacity() {
    let with = |participants| {
        HistoryBuilder::created().observation(
            Consistency::Local,
            12,
            MeetingState { participants: Some(participants), ..state(1) },
        )
    };
    with((3, 3)).assert_valid();
    with((4, 4)).assert_violation(ViolationKind::OverCapacity, "capacity 3");
    with((1, 4)).assert_violation(ViolationKind::OverCapacity, "capacity 3");
}

#[test]
fn counts_requests_by_outcome() {
    let read = Request::Read { meeting: MEETING, consistency: Consistency::Linearizable };
    let history = HistoryBuilder::created()
        .local(11, 1)
        .linearizable(12, 1)
        .update(2, Outcome::Unknown)
        .request(read, Outcome::Refused);
    let result = history.listed(13, &[(MEETING, state(1))]).history.check();
    let counts = (result.operations, result.acknowledged, result.unknown, result.refused, result.listings);
    assert_eq!((counts, result.reads), ((5, 1, 1, 1, 1), [1, 0, 1]));
}
