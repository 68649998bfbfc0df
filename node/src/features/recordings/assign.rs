//! Assigns recordings to nodes.

use std::collections::BTreeMap;
use std::time::Duration;

use plenary_directory::changes::Topic;
use plenary_directory::directory::ProposeError;
use plenary_directory::model::{Node, NodeId, NodeStatus, Recording};
use plenary_directory::state::{Command, RecordingCommand, State};

use super::{Recorder, TICK};
use crate::ticks;

/// How often the leader checks for expired recordings and repeats failed assignments.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

impl Recorder {
    /// While this node is the leader, assigns recordings that have no node and deletes expired ones.
    pub(super) async fn lead(&self) {
        let mut revisions = self.directory.changes().watch(Topic::Recordings);
        let (mut nodes, mut is_settled) = (self.directory.changes().watch(Topic::Nodes), false);
        loop {
            let status = self.directory.status();
            let leads = status.leader == Some(status.node);
            is_settled = leads && (is_settled || self.assign(&self.directory.read_local()).await);
            if leads {
                self.delete_expired(&self.directory.read_local()).await;
            }
            tokio::select! {
                // A new leader must not wait for the next check to replace the recorder that has failed.
                Ok(()) = nodes.changed(), if !leads => {}
                Ok(()) = revisions.changed(), if leads => {
                    is_settled = false;
                    ticks::next(TICK).await;
                }
                () = ticks::next(CHECK_INTERVAL) => {}
            }
        }
    }

    /// Returns whether there was nothing to assign.
    async fn assign(&self, state: &State) -> bool {
        let commands = assignments(state);
        let is_settled = commands.is_empty();
        self.propose_once(commands).await;
        is_settled
    }

    async fn delete_expired(&self, state: &State) {
        let now = self.clock.now();
        let has_expired = state.recordings_expired_at(now).any(|one| state.is_recording_resident(one));
        if has_expired && state.agrees_on_retention() && state.trusts_time(now) {
            tracing::info!("retention deletes expired recordings; the audit trail names their meetings");
            self.propose_once(vec![RecordingCommand::DeleteExpired]).await;
        }
    }

    async fn propose_once(&self, commands: Vec<RecordingCommand>) {
        for command in commands {
            match self.directory.propose(None, Command::Recording(command)).await {
                // A rejection means that the state has changed in the meantime.
                Ok(_) | Err(ProposeError::Rejected(_)) => {}
                Err(error) => return tracing::debug!(%error, "could not assign or delete recordings yet"),
            }
        }
    }
}

/// Assigns the recordings that still need a node, each to the node with the fewest recordings. Ties go to a node that
/// serves the meeting, since that node already receives the media.
fn assignments(state: &State) -> Vec<RecordingCommand> {
    let unfinished = || state.running_recordings().chain(state.recordings_to_process());
    let mut busy: BTreeMap<NodeId, usize> = BTreeMap::new();
    unfinished().filter_map(|one| one.recorder).for_each(|one| *busy.entry(one.node).or_default() += 1);
    let needs_node = |one: &&Recording| one.recorder.is_none_or(|recorder| !is_up(state, recorder.node));
    let mut commands = Vec::new();
    for recording in unfinished().filter(needs_node) {
        let Some(node) = choose(state, recording, None, &busy) else { break };
        *busy.entry(node).or_default() += 1;
        commands.push(assign(recording, node));
    }
    commands
}

fn assign(recording: &Recording, node: NodeId) -> RecordingCommand {
    let (meeting, recording, expected) =
        (recording.meeting, recording.id, recording.recorder.map(|recorder| recorder.epoch));
    RecordingCommand::Assign { meeting, recording, expected, node }
}

/// The node that should take over from one that is about to stop, if there is one.
pub(super) fn successor(state: &State, recording: &Recording, leaving: NodeId) -> Option<NodeId> {
    let mut busy: BTreeMap<NodeId, usize> = BTreeMap::new();
    state.running_recordings().filter_map(|one| one.recorder).for_each(|one| *busy.entry(one.node).or_default() += 1);
    choose(state, recording, Some(leaving), &busy).filter(|node| state.node(*node).is_some_and(Node::is_available))
}

fn choose(
    state: &State,
    recording: &Recording,
    except: Option<NodeId>,
    busy: &BTreeMap<NodeId, usize>,
) -> Option<NodeId> {
    let serves = |node: NodeId| {
        let mut sessions = state.connected(recording.meeting).filter_map(|one| one.session.as_ref());
        sessions.any(|session| session.node == node)
    };
    let candidates = state.nodes().filter(|node| node.status == NodeStatus::Up && Some(node.id) != except);
    let preference =
        |node: &&Node| (!node.is_available(), busy.get(&node.id).copied().unwrap_or(0), !serves(node.id), node.id);
    candidates.min_by_key(preference).map(|node| node.id)
}

pub(super) fn is_up(state: &State, node: NodeId) -> bool {
    state.node(node).is_some_and(|node| node.status == NodeStatus::Up)
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, SocketAddr};
    use std::sync::Arc;

    use plenary_directory::clock::Clock;
    use plenary_directory::directory::Directory;
    use plenary_directory::local::Local;
    use plenary_directory::model::{MeetingId, NodeAddresses, RecordingId, RoomId, SharedSettings, Timestamp};
    use plenary_directory::state::{Applied, NewMeeting, RECORDING_RETENTION_KEY};
    use uuid::Uuid;

    use super::super::testing::{MEETING, RECORDING, World};
    use super::super::{Settings, Task};
    use super::*;

    async fn run(directory: &Local, command: Command) {
        directory.propose(None, command).await.expect("possible");
    }

    /// Starts the recording of a new meeting.
    async fn record(directory: &Local, number: u128) {
        let id = Uuid::from_u128(number);
        let (meeting, room, recording) = (MeetingId::from_uuid(id), RoomId::from_uuid(id), RecordingId::from_uuid(id));
        let (tenant, creator) = ("default".parse().expect("an id"), "ada".parse().expect("an id"));
        let new = NewMeeting::new(meeting, room, tenant, creator, "Test");
        run(directory, Command::CreateMeeting(Arc::new(new))).await;
        run(directory, Command::StartMeeting { meeting }).await;
        let start = RecordingCommand::Start { meeting, recording, room: None, participant: None };
        run(directory, Command::Recording(start)).await;
    }

    /// Adds a node to the cluster.
    async fn add_node(directory: &Local, token: u128) -> NodeId {
        let at = |port| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        let admission = Command::AdmitNode { token, expires: Timestamp::from_millis(i64::MAX), control: at(4600) };
        let admitted = directory.propose(None, admission).await.expect("possible").applied;
        let Applied::Admitted { node } = admitted else { panic!("{admitted:?}") };
        let addresses = NodeAddresses { http: at(4500), control: at(4600), media_link: at(4700) };
        let (zone, version) = (String::new(), "0.2.0+format.2".to_owned());
        run(directory, Command::RegisterNode { node, addresses, workers: 1, zone, version }).await;
        node
    }

    /// Carries out assignments. Returns the recordings with their new nodes.
    async fn carry_out(directory: &Local, commands: Vec<RecordingCommand>) -> Vec<(u128, NodeId)> {
        let mut assigned = Vec::new();
        for command in commands {
            if let RecordingCommand::Assign { recording, node, .. } = &command {
                assigned.push((recording.uuid().as_u128(), *node));
            }
            run(directory, Command::Recording(command)).await;
        }
        assigned
    }

    #[tokio::test]
    async fn recordings_do_not_expire_while_nodes_disagree_about_the_period() {
        let (world, epoch) = World::recording(&[]).await;
        let (first, second) = (NodeId::new(1), add_node(&world.directory, 2).await);
        let report = async |node, days| {
            let epoch = world.directory.read_local().node(node).expect("registered").epoch;
            let digests = [(RECORDING_RETENTION_KEY.to_owned(), [days; 16])].into();
            let settings = Arc::new(SharedSettings { epoch, secret_id: [0; 16], digests });
            run(&world.directory, Command::ReportSettings { node, settings }).await;
        };
        let (meeting, recording, problem) = (MEETING, RECORDING, "broken".to_owned());
        world.change(RecordingCommand::Stop { meeting, recording }).await;
        world.change(RecordingCommand::Fail { meeting, recording, epoch, problem, kept_days: Some(1) }).await;
        let mut recorder = world.recorder(Settings { kept_days: Some(1), ..world.settings() });
        let now = world.directory.read_local().now().millis();
        let after = |days: i64| Clock::from_fn(move || Timestamp::from_millis(now + days * 24 * 3_600_000));
        recorder.clock = after(2);
        let task = Task { recording, meeting, epoch };
        // The directory's own clock is not ahead, so it deletes nothing. Check for the proposal instead.
        let proposes = async || {
            let before = world.directory.read_local();
            recorder.delete_expired(&before).await;
            world.directory.read_local().revision() > before.revision()
        };

        report(first, 1).await;
        report(second, 30).await;
        assert_eq!((proposes().await, recorder.kept_days(task)), (false, None));
        report(second, 1).await;
        assert_eq!((proposes().await, recorder.kept_days(task)), (true, Some(1)));

        recorder.clock = after(400);
        let before = world.directory.read_local();
        recorder.delete_expired(&before).await;
        assert_eq!(world.directory.read_local().revision(), before.revision(), "nor after a jump of the clock");
    }

    #[tokio::test]
    async fn nodes_share_recordings() {
        let directory = Local::single(Clock::system(), 1);
        let (first, second) = (NodeId::new(1), add_node(&directory, 2).await);
        for number in 1..=4 {
            record(&directory, number).await;
        }
        let assigned = carry_out(&directory, assignments(&directory.read_local())).await;
        assert_eq!(assigned, [(1, first), (2, second), (3, first), (4, second)]);
        assert_eq!(assignments(&directory.read_local()), []);
    }
}
