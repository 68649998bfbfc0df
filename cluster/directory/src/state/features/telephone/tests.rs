//! Running calls, and callers in meetings.

use super::*;
use crate::model::{DeniedRights, ParticipantStatus, Policy, Preset, Right};
use crate::state::tests::*;
use crate::state::{MeetingPatch, PolicyCommand, Topic};

fn call(n: u128) -> CallId {
    CallId::from_uuid(Uuid::from_u128(n))
}

fn class() -> Log {
    let mut log = Log::with_users();
    log.run(Command::SetClusterVersion { version: 6 });
    assert_eq!(log.update(MeetingPatch { telephone_enabled: Some(true), ..MeetingPatch::default() }), Applied::Done);
    log
}

impl Log {
    fn start_call(&mut self, n: u128, node: u64, sealed: Vec<u8>) -> Applied {
        let (node, node_epoch) = (NodeId::new(node), self.epoch(node));
        self.run(Command::TelephoneCall(CallCommand::Start { call: call(n), node, node_epoch, sealed }))
    }

    /// The status of a new caller.
    fn dial(&mut self, n: u128) -> Result<ParticipantStatus, Rejection> {
        let mut command = join(1, n, None, Role::Attendee);
        if let Command::JoinMeeting { device, .. } = &mut command {
            device.is_telephone = true;
        }
        if let Applied::Rejected(rejection) = self.run(command) { Err(rejection) } else { Ok(self.member(n).status) }
    }
}

#[test]
fn only_the_node_of_the_current_generation_changes_a_call() {
    let mut log = class();
    log.run(Command::AdmitNode { token: 2, expires: Timestamp::from_millis(1 << 40), control: address(2) });
    let other = log.index;
    log.run(register(other));
    assert_eq!([log.start_call(1, 1, vec![1]), log.start_call(1, 1, vec![2])], [Applied::Done, Applied::Done]);
    assert_eq!(log.start_call(1, other, vec![3]), refused(Rejection::AlreadyExists));
    let (before, call, node, node_epoch) = (log.state.clone(), call(1), NodeId::new(other), log.epoch(other));
    let stale = || refused(TelephoneRejection::WrongGeneration.into());
    for (command, result) in [
        (CallCommand::TakeOver { call, generation: 0, node, node_epoch: 0 }, refused(Rejection::NodeNotCurrent)),
        (CallCommand::TakeOver { call, generation: 0, node, node_epoch }, Applied::Done),
        (CallCommand::TakeOver { call, generation: 0, node, node_epoch }, stale()),
        (CallCommand::Update { call, generation: 0, sealed: vec![4] }, stale()),
        (CallCommand::End { call, generation: 0 }, stale()),
        (CallCommand::Update { call, generation: 1, sealed: vec![5] }, Applied::Done),
    ] {
        assert!(command.properties().frees_space && command.properties().audit.is_none());
        assert_eq!(log.run(Command::TelephoneCall(command.clone())), result, "{command:?}");
    }
    let old = before.telephone_call(call).expect("it has started");
    let new = TelephoneCall { node, node_epoch, generation: 1, sealed: vec![5], ..*old };
    assert_eq!(old.sealed, [1]);
    assert_eq!(log.state.telephone_calls_changed_since(&before).collect::<Vec<_>>(), [(&call, Some(old), Some(&new))]);
    assert!(!Topic::TelephoneCalls.is_unchanged(&before, &log.state));

    assert_eq!([log.run(new.end()), log.run(new.end())], [Applied::Done, Applied::Done]);
    assert!(log.state.telephone_calls.is_empty() && log.state.telephone_call_starts.is_empty());
    let update = Command::TelephoneCall(CallCommand::Update { call, generation: 1, sealed: Vec::new() });
    assert_eq!(log.run(update), refused(TelephoneRejection::CallNotFound.into()));
}

#[test]
fn calls_are_limited_in_size_and_number() {
    let mut log = class();
    assert_eq!(log.start_call(0, 1, vec![0; SEALED_CALL_BYTES_MAX + 1]), refused(Rejection::TooLarge));
    for n in (0..).take(CALLS_MAX) {
        assert_eq!(log.start_call(n, 1, vec![0; SEALED_CALL_BYTES_MAX]), Applied::Done);
    }
    assert_eq!(log.start_call(99, 1, Vec::new()), refused(TelephoneRejection::TooManyCalls.into()));
    let update = CallCommand::Update { call: call(0), generation: 0, sealed: vec![0; SEALED_CALL_BYTES_MAX + 1] };
    assert_eq!(log.run(Command::TelephoneCall(update)), refused(Rejection::TooLarge));
}

#[test]
fn a_call_expires_also_after_the_clock_was_set_back() {
    let mut log = class();
    let earlier = log.state.now();
    log.start_call(1, 1, Vec::new());
    log.run(Command::SetTimeBack { to: earlier });
    let end = log.state.telephone_call(call(1)).expect("it runs").end();
    // A cluster that is in use has no gap in its time.
    log.state.now = earlier.after(LIFETIME - Duration::from_secs(1));
    assert_eq!(expired_calls(&log.state, log.state.now), []);
    assert_eq!(expired_calls(&log.state, earlier.after(LIFETIME)), [end]);
}

#[test]
fn a_restore_drops_the_calls_and_keeps_what_the_code_is_derived_from() {
    let mut log = class();
    log.start_call(1, 1, Vec::new());
    log.update(MeetingPatch { replaces_telephone_code: true, ..MeetingPatch::default() });
    log.state.restore(address(9), 6, Timestamp::from_millis(1 << 40)).expect("restored");
    assert!(log.state.telephone_calls.is_empty() && log.state.telephone_call_starts.is_empty());
    let restored = log.state.meeting(meeting(1)).expect("it exists");
    assert_eq!((restored.telephone_enabled, restored.replaced_telephone_codes), (true, 1));
}

#[test]
fn a_password_keeps_a_caller_waiting_until_a_host_admits_them() {
    let mut log = class();
    assert_eq!(log.dial(10), Ok(ParticipantStatus::Joining));
    let password_hash = Some(Some("hash".to_owned()));
    log.update(MeetingPatch { password_hash, waiting_room_enabled: Some(true), ..MeetingPatch::default() });
    assert_eq!(log.dial(11), Ok(ParticipantStatus::Waiting));
    log.update(MeetingPatch { waiting_room_enabled: Some(false), ..MeetingPatch::default() });
    assert_eq!(log.dial(12), Ok(ParticipantStatus::Waiting));
    assert_eq!([10, 11, 12].map(|n| log.open(n, n)), [(); 3].map(|()| refused(Rejection::NotAdmitted)));
    for n in [10, 11, 12] {
        let (participant, wait, node, node_epoch) = (person(n), session(100 + n), NodeId::new(1), log.epoch(1));
        log.run(Command::StartWaiting { meeting: meeting(1), participant, wait, node, node_epoch });
    }
    log.run(Command::AdmitParticipants { meeting: meeting(1), participants: None, admitted: true });
    assert_eq!([10, 11, 12].map(|n| log.open(n, n)), [(); 3].map(|()| Applied::Done));
}

#[test]
fn a_policy_that_denies_callers_closes_meetings_but_drops_nobody() {
    let mut log = class();
    log.add_guest(10, Device { is_telephone: true, ..Device::default() });
    // The creator is not in the user directory, and so counts as a guest.
    let denied = DeniedRights { guests: [Right::AdmitCallers].into(), ..DeniedRights::default() };
    let policy = Arc::new(Policy { denied_rights: Some(denied), ..Preset::Open.policy() });
    log.run(Command::Policy(PolicyCommand::Set { tenant: campus(), policy, expected: None }));
    assert!(!log.state.meeting(meeting(1)).expect("it exists").telephone_enabled);
    assert_eq!(log.dial(11), Err(TelephoneRejection::NotOpen.into()));
    assert_eq!(log.member(10).status, ParticipantStatus::Connected);
    assert_ne!(log.update(MeetingPatch { telephone_enabled: Some(true), ..MeetingPatch::default() }), Applied::Done);
}

#[test]
fn a_guest_who_was_blocked_before_cluster_version_7_is_listed_from_then_on() {
    let mut log = class();
    log.add_guest(10, Device { is_telephone: true, ..Device::default() });
    let (participants, invited, reason) = (vec![person(10)], Vec::new(), String::new());
    log.run(Command::RemoveParticipants { meeting: meeting(1), participants, invited, reason, may_return: false });
    assert_eq!((log.state.blocked(meeting(1)).count(), log.dial(11)), (0, Ok(ParticipantStatus::Joining)));
    log.run(Command::SetClusterVersion { version: 7 });
    assert_eq!((log.state.blocked(meeting(1)).count(), log.dial(12)), (1, Ok(ParticipantStatus::Waiting)));
}
