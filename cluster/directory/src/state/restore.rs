//! Turns the state in a backup into the state of a cluster with one new node.
//!
//! These changes are made while no node runs. They never appear in a log, because the restored cluster starts from a
//! snapshot of the result.

use std::net::SocketAddr;

use super::{
    Applied, Command, ObjectCommand, Proposal, ProposalId, RecordingCommand, Rejection, State, StreamCommand,
    TelephoneCall,
};
use crate::model::{Node, NodeAddresses, NodeId, ObjectPlace, StoredObject, Timestamp};

impl State {
    /// Replaces all nodes with one new node, and returns its id. The node registers its real details when it starts.
    /// `version` is the newest cluster version that the node accepts, and `at` is the time of the restore.
    ///
    /// Live meetings stay live, so that people can join again. Their participants leave and their recordings stop at
    /// the time of the backup, so that the time until the restore counts neither as attendance nor as recorded time.
    /// Streams and telephone calls stop too.
    ///
    /// # Errors
    /// The rejection of one of these changes, which is a bug.
    pub fn restore(&mut self, control: SocketAddr, version: u8, at: Timestamp) -> Result<NodeId, Rejection> {
        let mut old: Vec<NodeId> = self.nodes.keys().chain(self.admitted.keys()).copied().collect();
        old.sort_unstable();
        old.dedup();
        let later = Timestamp::from_millis(self.now.millis().saturating_add(1));
        // No join token was issued for this node. The revision is a token id that no earlier restore has used.
        self.apply_offline(Command::AdmitNode { token: self.revision.into(), expires: later, control })?;
        let node = NodeId::new(self.revision);
        let addresses = NodeAddresses { http: control, control, media_link: control };
        let version = Node::version_of("restored", version);
        self.apply_offline(Command::RegisterNode { node, addresses, workers: 1, zone: String::new(), version })?;
        for node in old {
            self.apply_offline(Command::RemoveNode { node, while_up: true })?;
        }
        let tracked_idle_meetings = self.tracks_idle_meetings();
        // The leader would raise the version anyway, but the mark must be there before the node first sweeps its bucket.
        self.apply_offline(Command::SetClusterVersion { version: self.supported_version() })?;
        if !tracked_idle_meetings && self.tracks_idle_meetings() {
            // The upgrade takes place now, not at the time of the backup.
            self.start_idle_times(at);
        }
        if self.cluster_version() >= 3 {
            self.apply_offline(Command::Object(ObjectCommand::MarkRestored { at }))?;
        }
        let stops =
            self.running_recordings().map(|one| RecordingCommand::Stop { meeting: one.meeting, recording: one.id });
        let leaves = self.disconnected_before(later).filter_map(|one| {
            Some(Command::CloseSession { meeting: one.meeting, participant: one.id, session: one.lost?.id, left: true })
        });
        let streams = self.streams().map(|one| StreamCommand::Stop { meeting: one.meeting, stream: one.id });
        let calls = self.telephone_calls().map(TelephoneCall::end);
        let commands: Vec<Command> =
            stops.map(Command::Recording).chain(streams.map(Command::Stream)).chain(leaves).chain(calls).collect();
        for command in commands {
            // A rejection is harmless: it means that an earlier command has already had this effect.
            let _ = self.apply_offline(command);
        }
        self.postpone_desertions(at);
        Ok(node)
    }

    /// Records where the restore has put each object.
    pub fn relocate_objects(&mut self, place_of: impl Fn(&StoredObject) -> ObjectPlace) {
        let before = self.clone();
        for (meeting, file, object) in before.objects() {
            self.set_place(meeting, file, place_of(object));
        }
    }

    /// Applies a command as the next entry, at the time of the backup.
    fn apply_offline(&mut self, command: Command) -> Result<(), Rejection> {
        let index = self.revision + 1;
        let id = ProposalId { proposer: NodeId::new(index), epoch: 0, sequence: index };
        let applied = self.apply(index, &Proposal { id, time: self.now, command, author: None });
        if let Applied::Rejected(rejection) = applied { Err(rejection) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use crate::model::{MeetingStatus, ParticipantStatus, RecordingId};
    use crate::state::RecordingCommand;
    use crate::state::tests::*;

    #[test]
    fn a_restored_state_has_one_new_node_and_no_calls() {
        let mut log = Log::with_users();
        let recording = RecordingId::from_uuid(Uuid::from_u128(1));
        log.run(Command::Recording(RecordingCommand::Start {
            meeting: meeting(1),
            recording,
            room: None,
            participant: None,
        }));
        let (mut state, time, at) = (log.state.clone(), log.state.now(), Timestamp::from_millis(1 << 40));
        assert_eq!(state.running_recordings().count(), 1);

        // The second round is the restore of a backup of a restored cluster.
        for _ in 0..2 {
            let node = state.restore(address(9), 3, at).expect("restored");
            assert_eq!(state.check(), Ok(()));
            assert_eq!(state.nodes().map(|node| node.id).collect::<Vec<_>>(), [node]);
            assert!(state.is_removed(NodeId::new(1)));
            assert_eq!((state.now(), state.restored_at()), (time, Some(at)));
            assert_eq!(state.running_recordings().count(), 0);
            assert_eq!(state.meeting(meeting(1)).map(|meeting| meeting.status), Some(MeetingStatus::Live));
            let status = |n| state.participant(meeting(1), person(n)).map(|participant| participant.status);
            assert_eq!([1, 2, 3].map(status), [Some(ParticipantStatus::Left); 3]);
        }
    }

    #[test]
    fn a_restore_raises_the_cluster_version_only_as_far_as_the_node_allows() {
        for version in [2, 3] {
            let mut state = Log::with_node().state;
            state.restore(address(9), version, Timestamp::from_millis(1)).expect("restored");
            assert_eq!((state.cluster_version(), state.restored_at().is_some()), (version, version == 3));
        }
    }
}
