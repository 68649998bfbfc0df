//! Host succession, and the protection of the meeting's creator.

use crate::model::{Author, ParticipantStatus, SubjectId};
use crate::state::MeetingPatch;
use crate::state::tests::*;

const MINUTE: i64 = 60_000;

impl Log {
    /// Applies a command some minutes later.
    fn run_after(&mut self, minutes: i64, author: Option<Author>, command: Command) -> Applied {
        self.index += 1;
        let id = ProposalId { proposer: NodeId::new(1), epoch: 0, sequence: self.index };
        let time = Timestamp::from_millis(self.state.now().millis() + minutes * MINUTE);
        let applied = self.state.apply(self.index, &Proposal { id, time, command, author: author.map(Arc::new) });
        assert_eq!(self.state.check(), Ok(()));
        applied
    }

    /// Runs a command on behalf of a user.
    fn run_by(&mut self, who: &str, command: Command) -> Applied {
        let (subject, sealed) = (SubjectId::new(who.bytes().map(u64::from).sum()), String::new());
        let author = Author {
            tenant: campus(),
            user: Some(user(who)),
            subject,
            sealed,
            request: None,
            network: None,
            key: None,
        };
        self.run_after(0, Some(author), command)
    }

    /// A meeting with three connected participants, including its creator, Ada.
    fn with_host() -> Self {
        let mut log = Self::with_node();
        log.run(Command::SetClusterVersion { version: 2 });
        log.live(0);
        for (p, who) in [(1, "ada"), (2, "bob"), (3, "cyd")] {
            log.run(join(1, p, Some(who), Role::Attendee));
            assert_eq!(log.open(p, p), Applied::Done);
        }
        log
    }

    fn roles(&self) -> [Role; 3] {
        [1, 2, 3].map(|p| self.state.participant(meeting(1), person(p)).expect("known").role)
    }

    fn assigned_roles(&self) -> [Role; 3] {
        [1, 2, 3].map(|p| self.state.participant(meeting(1), person(p)).expect("known").assigned_role())
    }

    /// A meeting that Ada has left, and in which Bob has been acting host long enough to be promoted.
    fn with_promoted_stand_in() -> Self {
        let mut log = Self::with_host();
        log.run(Command::SetClusterVersion { version: 3 });
        log.close(1, true);
        assert_eq!(log.assigned_roles(), [Role::Host, Role::Attendee, Role::Attendee]);
        log.run_after(10, None, promote(2));
        log
    }

    /// The acting hosts according to the roster.
    fn acting(&self) -> Vec<ParticipantId> {
        self.state.roster(meeting(1)).filter(|entry| entry.is_acting_host).map(|entry| entry.participant).collect()
    }
}

fn promote(p: u128) -> Command {
    Command::PromoteSuccessor { meeting: meeting(1), participant: person(p) }
}

fn set(p: u128, role: Role) -> Command {
    Command::SetRole { meeting: meeting(1), participant: person(p), role }
}

fn remove(p: u128) -> Command {
    let participants = vec![person(p)];
    Command::RemoveParticipants {
        meeting: meeting(1),
        participants,
        invited: Vec::new(),
        reason: String::new(),
        may_return: false,
    }
}

#[test]
fn host_who_lost_the_connection_is_host_again_on_return() {
    let mut log = Log::with_host();
    log.close(1, true);
    assert_eq!(log.roles(), [Role::Host, Role::CoHost, Role::Attendee], "Bob stands in for Ada");
    assert_eq!(log.acting(), [person(2)]);
    assert_eq!(log.run_after(9, None, promote(2)), Applied::Done);
    assert_eq!(log.state.due_successors(log.state.now()).count(), 0);
    assert_eq!(log.roles()[1], Role::CoHost, "it is too early");
    log.run(join(1, 4, Some("ada"), Role::Attendee));
    assert_eq!(log.open(1, 11), Applied::Done);
    assert_eq!(log.roles(), [Role::Host, Role::Attendee, Role::Attendee]);
    assert_eq!(log.acting(), []);
}

#[test]
fn successor_becomes_host_after_ten_minutes() {
    let mut log = Log::with_host();
    log.run(set(3, Role::CoHost));
    log.close(1, true);
    assert_eq!((log.acting(), log.roles()[2]), (vec![person(3)], Role::CoHost), "co-hosts are appointed first");
    log.close(3, true);
    assert_eq!((log.acting(), log.roles()[2]), (vec![person(2)], Role::CoHost), "the next one stands in");
    log.run_after(10, None, Command::StartMeeting { meeting: meeting(1) });
    let due: Vec<ParticipantId> = log.state.due_successors(log.state.now()).map(|one| one.id).collect();
    assert_eq!(due, [person(2)]);
    log.run(promote(2));
    assert_eq!(log.roles(), [Role::Host, Role::Host, Role::CoHost]);
    log.open(1, 11);
    assert_eq!(log.roles(), [Role::Host, Role::Host, Role::CoHost], "both are hosts now");
    assert_eq!(log.acting(), []);
}

#[test]
fn a_promotion_and_the_roles_given_with_it_end_with_the_occurrence() {
    let mut log = Log::with_promoted_stand_in();
    log.run_by("bob", set(2, Role::Host));
    log.run_by("bob", set(3, Role::Host));
    log.close(2, true);
    assert_eq!(log.roles(), [Role::Host; 3], "Bob may only reload his page");
    assert_eq!(log.assigned_roles(), [Role::Host, Role::Attendee, Role::Attendee]);
    assert_eq!(log.run_by("ada", set(1, Role::Attendee)), refused(Rejection::LastHost));
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert_eq!(log.roles(), [Role::Host, Role::Attendee, Role::Attendee]);
    assert_eq!(log.run_by("bob", set(2, Role::Host)), refused(Rejection::RecordChanged), "sent before the end");
}

#[test]
fn a_host_can_assign_the_role_that_a_stand_in_has() {
    let mut log = Log::with_promoted_stand_in();
    log.run_by("ada", set(2, Role::Host));
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert_eq!(log.roles(), [Role::Host, Role::Host, Role::Attendee]);
}

#[test]
fn successor_of_a_removed_host_is_only_a_temporary_host() {
    let mut log = Log::with_host();
    log.run(Command::SetClusterVersion { version: 3 });
    log.run(Command::ForgetPerson {
        tenant: campus(),
        user: user("ada"),
        alias: user("somebody"),
        pseudonyms: Vec::new(),
    });
    assert_eq!((log.roles()[1], log.assigned_roles()[1]), (Role::Host, Role::Attendee));
}

#[test]
fn nobody_removes_the_creator_or_takes_their_role() {
    let mut log = Log::with_host();
    log.run_by("ada", set(2, Role::Host));
    assert_eq!(log.run_by("bob", set(1, Role::Attendee)), refused(Rejection::MeetingCreator));
    assert_eq!(log.run_by("bob", remove(1)), refused(Rejection::MeetingCreator));
    assert_eq!(log.run_by("bob", set(2, Role::Attendee)), Applied::RoleSet { before: Role::Host });
    log.run_by("ada", set(2, Role::Host));
    assert_eq!(log.run_by("ada", set(1, Role::Attendee)), Applied::RoleSet { before: Role::Host }, "she may step down");
    assert_eq!(log.run_by("bob", remove(1)), refused(Rejection::MeetingCreator));
    log.close(1, true);
    log.run(join(1, 4, Some("ada"), Role::Attendee));
    let patch = Arc::new(MeetingPatch { require_host_approval: Some(true), ..MeetingPatch::default() });
    log.run(Command::UpdateMeeting { meeting: meeting(1), patch, expected: None });
    assert_eq!(log.open(1, 11), Applied::Done, "nobody has to admit her");
    assert_eq!(log.run_by("ada", remove(1)), Applied::Participants(vec![person(1)]));
    let status = log.state.participant(meeting(1), person(1)).map(|one| one.status);
    assert_eq!(status, Some(ParticipantStatus::Removed));
}

#[test]
fn guests_can_be_co_host_but_not_host() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    log.live(0);
    let joined = |p, role| Applied::Joined { participant: person(p), role };
    let by_mail = || join(1, 9, Some("mailto:bob@example.org"), Role::Attendee);
    log.run(invitations::add(1, 5, None, "bob", Role::Host));
    assert_eq!(log.run(by_mail()), joined(5, Role::CoHost), "he came by the link in the mail");
    log.open(5, 5);
    log.close(5, true);
    assert_eq!(log.run(by_mail()), joined(5, Role::CoHost), "he has reloaded the page");
    log.run(join(1, 6, None, Role::Attendee));
    for p in [5, 6] {
        assert_eq!(log.run(set(p, Role::Host)), refused(Rejection::HostNeedsAccount));
        assert!(matches!(log.run(set(p, Role::CoHost)), Applied::RoleSet { .. }));
    }
    assert_eq!(log.run(join(1, 7, Some("bob"), Role::Attendee)), joined(5, Role::CoHost), "now he has signed in");
    assert_eq!(log.run(set(5, Role::Host)), Applied::RoleSet { before: Role::CoHost });
}
