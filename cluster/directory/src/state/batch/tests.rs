//! A batch has the same effect as its commands in separate entries.

use proptest::prelude::*;

use crate::model::Participant;
use crate::record::{decode, encode};
use crate::state::tests::random::{proposal, step};
use crate::state::tests::*;

fn batch(commands: impl IntoIterator<Item = Command>) -> Command {
    Command::Batch(commands.into_iter().map(|command| (command, None)).collect())
}

fn log_with_capacity(max_participants: u32) -> Log {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 4 });
    log.run(Command::CreateMeeting(Arc::new(NewMeeting { max_participants, ..new_meeting(1) })));
    log.run(Command::StartMeeting { meeting: meeting(1) });
    log
}

#[test]
fn limits_hold_inside_a_batch_and_a_retry_gets_the_same_results() {
    let mut log = log_with_capacity(2);
    log.run(batch((1..=4).map(|n| join(1, n, None, Role::Attendee))));
    let (meeting, node, node_epoch) = (meeting(1), NodeId::new(1), log.epoch(1));
    let open =
        |n| Command::OpenSession { meeting, participant: person(n), session: session(n), node, node_epoch, worker: 0 };
    let leave = Command::CloseSession { meeting, participant: person(1), session: session(1), left: true };
    let commands = batch([open(1), open(2), open(3), leave, open(4)]);
    let results = [Applied::Done, Applied::Done, refused(Rejection::MeetingFull), Applied::Done, Applied::Done];
    let id = ProposalId { proposer: node, epoch: node_epoch, sequence: 1 };
    for _ in 0..2 {
        assert_eq!(log.run_as(id, commands.clone()), Applied::Batch(results.iter().cloned().collect()));
        assert_eq!(log.state.connected(meeting).map(|one| one.id).collect::<Vec<_>>(), [person(2), person(4)]);
    }
}

#[test]
fn nested_batches_are_not_decoded() {
    let commands = batch([join(1, 1, None, Role::Attendee)]);
    assert_eq!(decode::<Command, _>(&encode(&commands)).as_ref(), Ok(&commands));
    assert!(decode::<Command, _>(&encode(&batch([commands]))).is_err());
    let nest = |applied| Applied::Batch(std::iter::once(applied).collect());
    assert!(decode::<Applied, _>(&encode(&nest(nest(Applied::Done)))).is_err());
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 50, ..ProptestConfig::default() })]

    #[test]
    fn a_batch_equals_separate_entries(steps in prop::collection::vec(step(), 300)) {
        let mut log = log_with_capacity(3);
        (1..=2).for_each(|n| log.add_guest(n, Device::default()));
        let commands: Vec<_> =
            steps.iter().map(|step| proposal(step, &log.state).command).filter(Command::is_batchable).collect();
        let apply = |state: &mut State, command| {
            let id = ProposalId { proposer: NodeId::new(1), epoch: 0, sequence: 0 };
            state.apply(state.revision() + 1, &Proposal { id, time: state.now(), command, author: None })
        };
        let (mut separate, mut batched) = (log.state.clone(), log.state.clone());
        let results = commands.iter().map(|command| apply(&mut separate, command.clone())).collect();
        prop_assert_eq!(apply(&mut batched, batch(commands)), Applied::Batch(results));
        prop_assert_eq!(batched.check(), Ok(()));
        let people = |state: &State| -> Vec<_> {
            state.participants(meeting(1)).map(|one| Participant { revision: 0, ..one.clone() }).collect()
        };
        prop_assert_eq!(people(&batched), people(&separate));
    }
}
