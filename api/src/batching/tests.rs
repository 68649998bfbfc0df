//! Counts the log entries that concurrent commands become.

use std::net::SocketAddr;

use futures_util::future::join_all;
use plenary_directory::clock::Clock;
use plenary_directory::local::Local;
use plenary_directory::model::{
    Device, NodeAddresses, NodeId, ParticipantId, PublishedTrack, Role, RoomId, SessionId, Source, Timestamp,
};
use plenary_directory::state::{NewMeeting, Rejection};
use uuid::Uuid;

use super::*;

const MEETING: MeetingId = MeetingId::from_uuid(Uuid::nil());
const NODE: NodeId = NodeId::new(1);

/// Like a real cluster, it takes time to decide, and it refuses large entries and those that a full disk can't take.
struct Cluster {
    local: Local,
    /// Decisions wait while this is locked.
    gate: tokio::sync::Mutex<()>,
    is_full: CancellationToken,
    /// Once this is cancelled, `apply` panics on every entry with a join.
    has_bug: CancellationToken,
}

impl Directory for Cluster {
    fn propose_for(
        &self,
        author: Option<Arc<Author>>,
        meeting: Option<MeetingId>,
        command: Command,
    ) -> BoxFuture<'_, Result<Written, ProposeError>> {
        Box::pin(async move {
            drop(self.gate.lock().await);
            if measure(&command).0 > VALUE_MAX {
                return Err(ProposeError::Rejected(Rejection::TooLarge));
            }
            if self.is_full.is_cancelled() && !command.properties().frees_space {
                return Err(ProposeError::StorageFull { node: NODE });
            }
            if self.has_bug.is_cancelled() && command.has_kind("JoinMeeting") {
                return Err(ProposeError::Rejected(Rejection::Panicked));
            }
            self.local.propose_for(author, meeting, command).await
        })
    }

    fn read_local(&self) -> Arc<State> {
        self.local.read_local()
    }

    fn read_at_least(&self, revision: u64) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        self.local.read_at_least(revision)
    }

    fn read_linearizable(&self) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        self.local.read_linearizable()
    }

    fn revisions(&self) -> watch::Receiver<u64> {
        self.local.revisions()
    }

    fn changes(&self) -> &Changes {
        self.local.changes()
    }

    fn status(&self) -> RaftStatus {
        self.local.status()
    }
}

impl Cluster {
    /// A cluster with a live meeting for 90 people.
    async fn new(nodes: u16) -> Arc<Self> {
        let local = Local::single(Clock::system(), 1);
        for port in 1..nodes {
            let (control, expires) = (SocketAddr::from(([127, 0, 0, 1], port)), Timestamp::from_millis(i64::MAX));
            let admitted = local.propose(None, Command::AdmitNode { token: port.into(), expires, control }).await;
            let (node, zone, version) = (NodeId::new(admitted.unwrap().revision), String::new(), String::new());
            let addresses = NodeAddresses { http: control, control, media_link: control };
            local.propose(None, Command::RegisterNode { node, addresses, workers: 1, zone, version }).await.unwrap();
        }
        let room = RoomId::from_uuid(Uuid::nil());
        let new = NewMeeting::new(MEETING, room, "campus".parse().unwrap(), "ada".parse().unwrap(), "Planning");
        local
            .propose(None, Command::CreateMeeting(Arc::new(NewMeeting { max_participants: 90, ..new })))
            .await
            .unwrap();
        local.propose(None, Command::StartMeeting { meeting: MEETING }).await.unwrap();
        let (is_full, has_bug) = (CancellationToken::new(), CancellationToken::new());
        Arc::new(Self { local, gate: tokio::sync::Mutex::default(), is_full, has_bug })
    }

    /// Proposes all commands before the first is decided, and before any timer can fire. Returns the number of entries.
    async fn burst(
        self: &Arc<Self>,
        commands: impl IntoIterator<Item = Command>,
    ) -> (u64, Vec<Result<Applied, ProposeError>>) {
        let (batching, before) = (Batching::new(Arc::<Self>::clone(self)), self.read_local().revision());
        let mut calls: Vec<_> = commands.into_iter().map(|command| batching.propose(None, command)).collect();
        let gate = self.gate.lock().await;
        assert!(calls.iter_mut().all(|call| call.now_or_never().is_none()));
        drop(gate);
        let results = join_all(calls).await.into_iter().map(|result| result.map(|written| written.applied));
        (self.read_local().revision() - before, results.collect())
    }

    fn open(&self, n: u128) -> Command {
        let ((participant, session), node_epoch) = (ids(n), self.local.epoch());
        Command::OpenSession { meeting: MEETING, participant, session, node: NODE, node_epoch, worker: 0 }
    }

    fn resume(&self, n: u128) -> Command {
        Command::ResumeSession {
            meeting: MEETING,
            participant: ids(n).0,
            continues: ids(n).1,
            session: ids(n + 1000).1,
            node: NODE,
            node_epoch: self.local.epoch(),
            worker: 0,
            tracks: vec![PublishedTrack { source: Source::Microphone, muted: false }],
        }
    }
}

const fn ids(n: u128) -> (ParticipantId, SessionId) {
    (ParticipantId::from_uuid(Uuid::from_u128(n)), SessionId::from_uuid(Uuid::from_u128(n)))
}

fn join(n: u128, name: &str) -> Command {
    let (participant, name, role, device) = (ids(n).0, name.to_owned(), Role::Attendee, Device::default());
    Command::JoinMeeting { meeting: MEETING, participant, user: None, email: None, name, role, device, waits: false }
}

/// Mutes the session that [`Cluster::resume`] has opened.
const fn mute(n: u128) -> Command {
    let (participant, session) = (ids(n).0, ids(n + 1000).1);
    Command::MuteTrack { meeting: MEETING, participant, session, source: Source::Microphone, muted: true }
}

#[tokio::test]
async fn a_hundred_people_take_three_entries_for_each_step_and_get_their_own_results() {
    let cluster = Cluster::new(1).await;
    let joined = (0..100).map(|n| Ok(Applied::Joined { participant: ids(n).0, role: Role::Attendee }));
    assert_eq!(cluster.burst((0..100).map(|n| join(n, "Bob"))).await, (3, joined.collect()));
    let done = vec![Ok(Applied::Done); 90];
    let opened = [done.clone(), vec![Err(ProposeError::Rejected(Rejection::MeetingFull)); 10]].concat();
    assert_eq!(cluster.burst((0..100).map(|n| cluster.open(n))).await, (3, opened));
    assert_eq!(cluster.burst((0..90).map(|n| cluster.resume(n))).await, (3, done.clone()));
    assert_eq!(cluster.burst((0..90).map(mute)).await, (3, done));
}

#[tokio::test]
async fn in_a_large_cluster_mutes_wait_for_each_other_but_joins_do_not() {
    let cluster = Cluster::new(10).await;
    cluster.burst((0..20).flat_map(|n| [join(n, "Bob"), cluster.open(n), cluster.resume(n)])).await;
    assert_eq!(cluster.burst((0..19).map(mute)).await, (1, vec![Ok(Applied::Done); 19]));

    let batching = Batching::new(cluster);
    let mut muted = batching.propose(None, mute(19));
    assert!((0..3).all(|_| (&mut muted).now_or_never().is_none()));
    let joined = batching.propose(None, join(20, "Cyd")).now_or_never().expect("no timer is needed");
    assert_eq!(joined.unwrap().revision, muted.await.unwrap().revision);
}

#[tokio::test]
async fn large_commands_are_split_over_entries_and_an_oversized_one_fails_alone() {
    let cluster = Cluster::new(1).await;
    let joins = (0..19).map(|n| join(n, &"x".repeat(if n == 10 { VALUE_MAX } else { 3000 })));
    let (entries, mut results) = cluster.burst(joins).await;
    assert_eq!((entries, results.remove(10)), (3, Err(ProposeError::Rejected(Rejection::TooLarge))));
    assert!(results.iter().all(Result::is_ok));
}

#[tokio::test]
async fn a_full_disk_refuses_only_the_commands_that_need_space() {
    let cluster = Cluster::new(1).await;
    cluster.burst([join(1, "Bob"), cluster.open(1)]).await;
    cluster.is_full.cancel();
    let leave = Command::CloseSession { meeting: MEETING, participant: ids(1).0, session: ids(1).1, left: true };
    let (_, results) = cluster.burst([join(2, "Cyd"), leave]).await;
    assert_eq!(results, [Err(ProposeError::StorageFull { node: NODE }), Ok(Applied::Done)]);
}

#[tokio::test]
async fn after_a_panic_the_other_commands_of_a_batch_are_applied_one_by_one() {
    let cluster = Cluster::new(1).await;
    cluster.burst([join(1, "Bob"), join(2, "Cyd")]).await;
    cluster.has_bug.cancel();
    let results = vec![Ok(Applied::Done), Err(ProposeError::Rejected(Rejection::Panicked)), Ok(Applied::Done)];
    assert_eq!(cluster.burst([cluster.open(1), join(3, "Dan"), cluster.open(2)]).await, (2, results));
}

#[tokio::test]
async fn a_batch_outlives_the_caller_that_opened_it() {
    let cluster = Cluster::new(1).await;
    let (batching, gate) = (Batching::new(Arc::<Cluster>::clone(&cluster)), cluster.gate.lock().await);
    let [mut first, mut second] = [1, 2].map(|n| batching.propose(None, join(n, "Bob")));
    assert!((&mut first).now_or_never().is_none() && (&mut second).now_or_never().is_none());
    drop((first, gate));
    assert!(second.await.is_ok());
}
