//! Reconciles this node's media workers and links with the replicated state: `desired = f(state)`.
//!
//! The loop follows the events of this node's meetings. For each one that changed, it computes which workers need a view of
//! the main room and the breakout rooms, which room each session belongs to, and which media links this node needs.
//! Undelivered updates are retried, so nothing depends on a single call.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use plenary_directory::changes::{Batch, Feed, Topic};
use plenary_directory::directory::Directory;
use plenary_directory::model::{Meeting, MeetingId, MeetingStatus, NodeId, NodeStatus, Participant, RoomId};
use plenary_directory::state::State;
use plenary_media::io::{Command, MemberView, RoomView};
use plenary_media::relay::ingress_worker;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use super::driver::{Mailbox, Message};
use super::media_adapter::MediaAdapter;
use crate::link::MediaLink;

mod cascade;
mod events;
pub(crate) mod hops;
pub(crate) mod zone_limits;

use cascade::{cascade, linked_nodes};
use events::{affects_view, listens, makes_listener};

/// How soon an update that could not be delivered is sent again.
const RETRY: Duration = Duration::from_millis(100);

/// How long a node still gets a room's media and messages after the directory has ended its last session there. A
/// client that moves keeps using its old session until the new one has media, for up to five seconds.
const FORMER_TIMEOUT: Duration = Duration::from_secs(6);

/// In a room with more people than this, workers don't learn of those who have muted everything. Unmuting then takes a
/// round trip between workers longer, but a change no longer costs each worker time for each listener.
const LARGE_ROOM: usize = 100;

/// After an update, a large meeting's next one waits this long per session, so that its changes share the cost.
const PAUSE_PER_SESSION: Duration = Duration::from_micros(30);

/// The reconcile loop of one node.
pub struct Reconciler {
    node: NodeId,
    directory: Arc<dyn Directory>,
    workers: Vec<Mailbox>,
    media: Arc<MediaAdapter>,
    links: Arc<MediaLink>,
    /// The view that each worker has of a room.
    sent: BTreeMap<(MeetingId, RoomId), SentViews>,
    /// Meetings whose workers may need an update.
    dirty: BTreeSet<MeetingId>,
    /// The media links that were requested last.
    peers: BTreeMap<NodeId, SocketAddr>,
    /// Whether the nodes of a room, or their records, have changed since then.
    has_stale_peers: bool,
    /// When the former nodes of meetings time out, or their pauses end.
    expiries: BTreeSet<(Instant, MeetingId)>,
    /// The large meetings that were just updated, and when their next update may follow.
    paused: BTreeMap<MeetingId, Instant>,
    feed: Arc<Feed>,
    /// The cluster version, which affects how cascades are computed.
    cluster_version: u8,
}

#[derive(Debug, Default)]
struct SentViews {
    workers: BTreeMap<u16, RoomView>,
    /// The room's other nodes, to which this node needs media links.
    nodes: BTreeSet<NodeId>,
    /// Nodes that recently left `nodes`, and when to forget them.
    former: BTreeMap<NodeId, Instant>,
}

/// A room that this node serves: its view, the workers that need the view, and the other nodes that it needs a link to.
#[derive(Debug, PartialEq, Eq)]
struct LocalRoom {
    view: RoomView,
    workers: BTreeSet<u16>,
    nodes: BTreeSet<NodeId>,
}

impl Reconciler {
    /// Creates the loop for this node's workers and links.
    #[must_use]
    pub fn new(
        node: NodeId,
        directory: Arc<dyn Directory>,
        workers: Vec<Mailbox>,
        media: Arc<MediaAdapter>,
        links: Arc<MediaLink>,
    ) -> Self {
        let feed = directory.changes().feed(move |state, event| makes_listener(state, event, node));
        let (sent, dirty, peers, has_stale_peers, expiries, cluster_version) = Default::default();
        Self {
            node,
            directory,
            workers,
            media,
            links,
            sent,
            dirty,
            peers,
            has_stale_peers,
            expiries,
            paused: BTreeMap::new(),
            feed,
            cluster_version,
        }
    }

    /// Runs until cancelled.
    pub async fn run(mut self, cancelled: CancellationToken) {
        let mut nodes = self.directory.changes().watch(Topic::Nodes);
        loop {
            self.mark_changed_meetings();
            self.mark_expired(now());
            self.reconcile();
            let expiry = self.expiries.first().map(|(at, _)| *at);
            tokio::select! {
                () = cancelled.cancelled() => return,
                () = self.feed.ready() => {}
                Ok(()) = nodes.changed() => self.has_stale_peers = true,
                meetings = self.media.changed_meetings() => self.dirty.extend(meetings),
                () = tokio::time::sleep(RETRY), if !self.dirty.is_empty() => {}
                () = tokio::time::sleep_until(expiry.unwrap_or_else(now)), if expiry.is_some() => {}
            }
        }
    }

    /// Marks the meetings whose former nodes have timed out.
    fn mark_expired(&mut self, now: Instant) {
        while self.expiries.first().is_some_and(|(at, _)| *at <= now) {
            self.dirty.extend(self.expiries.pop_first().map(|(_, meeting)| meeting));
        }
    }

    /// Marks the meetings that changed since the last call.
    fn mark_changed_meetings(&mut self) {
        let Batch { events, missed, has_gap } = self.feed.take();
        let changed = events.into_iter().filter(|(_, events)| events.iter().any(|event| affects_view(&event.kind)));
        self.dirty.extend(changed.map(|(meeting, _)| meeting).chain(missed));
        let state = self.directory.read_local();
        if std::mem::replace(&mut self.cluster_version, state.cluster_version()) != state.cluster_version() || has_gap {
            self.dirty.extend(self.sent.keys().map(|(meeting, _)| *meeting));
            self.dirty.extend(state.meetings_on(self.node));
            self.dirty.extend(state.running_recordings().map(|recording| recording.meeting));
            self.dirty.extend(state.recognized_meetings().map(|(meeting, _)| meeting));
        }
    }

    fn reconcile(&mut self) {
        self.dirty.iter().for_each(|meeting| self.feed.follow(*meeting));
        let state = self.directory.read_local();
        self.paused.retain(|_, until| *until > now());
        for meeting in std::mem::take(&mut self.dirty) {
            if let Some(until) = self.paused.get(&meeting) {
                self.expiries.insert((*until, meeting));
                continue;
            }
            let sessions = state.connected_count(meeting) + state.audience(meeting);
            if sessions as usize > LARGE_ROOM {
                self.paused.insert(meeting, now() + PAUSE_PER_SESSION * sessions);
            }
            if !self.update_meeting(&state, meeting) {
                self.dirty.insert(meeting);
            } else if !self.serves(&state, meeting) {
                self.feed.unfollow(meeting);
            }
        }
        if std::mem::take(&mut self.has_stale_peers) {
            let peers = peers(&state, self.sent.values().flat_map(SentViews::linked));
            if peers != self.peers {
                self.links.set_peers(&peers);
                self.peers = peers;
            }
        }
    }

    /// Whether later events of a meeting can concern this node. A session can open before a lagging node knows its room.
    fn serves(&self, state: &State, meeting: MeetingId) -> bool {
        self.sent_rooms(meeting).next().is_some()
            || self.media.has_sessions(meeting)
            || listens(state, meeting, self.node)
    }

    fn sent_rooms(&self, meeting: MeetingId) -> impl Iterator<Item = RoomId> {
        let [first, last] = [Uuid::nil(), Uuid::max()].map(|id| (meeting, RoomId::from_uuid(id)));
        self.sent.range(first..=last).map(|((_, room), _)| *room)
    }

    /// Sends the workers the current views of a meeting's rooms, and moves each session to its room. Returns false if a
    /// worker's queue was full.
    fn update_meeting(&mut self, state: &State, meeting: MeetingId) -> bool {
        let preview = self.media.preview(state, meeting);
        let state = preview.as_ref().unwrap_or(state);
        let mut rooms = people_by_room(state, meeting);
        for room in self.sent_rooms(meeting) {
            rooms.entry(room).or_default();
        }
        let mut all_delivered = true;
        for (room, people) in rooms {
            all_delivered &= self.update_workers(state, meeting, room, &people);
        }
        // Move sessions after sending the views, so that they get media as soon as they enter a room.
        all_delivered & self.media.assign_rooms(meeting, |participant| state.media_room(meeting, participant))
    }

    /// Sends the workers the current view of one room. Returns false if a worker's queue was full.
    fn update_workers(&mut self, state: &State, meeting: MeetingId, room: RoomId, people: &[&Participant]) -> bool {
        let key = (meeting, room);
        let count = u16::try_from(self.workers.len()).expect("a node has at most 128 workers");
        let local_workers = || self.media.workers_of(room);
        let record = state.meeting(meeting);
        let mut local_room =
            record.and_then(|record| local_room(state, record, room, people, self.node, count, local_workers));
        if local_room.is_none() && !self.sent.contains_key(&key) {
            return true;
        }
        let sent = self.sent.entry(key).or_default();
        let linked: Vec<NodeId> = sent.linked().copied().collect();
        sent.set_nodes(local_room.as_mut(), now());
        self.has_stale_peers |= !sent.linked().eq(&linked);
        self.expiries.extend(sent.former.values().map(|until| (*until, meeting)));
        let needed = local_room.map_or_else(BTreeMap::new, |LocalRoom { view, workers, .. }| {
            workers.into_iter().map(|worker| (worker, view.clone())).collect::<BTreeMap<_, _>>()
        });
        let mut all_delivered = true;
        let unneeded: Vec<u16> = sent.workers.keys().filter(|worker| !needed.contains_key(worker)).copied().collect();
        for worker in unneeded {
            let delivered = send(&self.workers, worker, Command::CloseRoom(room));
            if delivered {
                sent.workers.remove(&worker);
            }
            all_delivered &= delivered;
        }
        for (worker, view) in needed {
            if sent.workers.get(&worker) != Some(&view) {
                let delivered = send(&self.workers, worker, Command::Room(view.clone()));
                if delivered {
                    sent.workers.insert(worker, view);
                }
                all_delivered &= delivered;
            }
        }
        if sent.workers.is_empty() && sent.former.is_empty() && all_delivered {
            self.sent.remove(&key);
        }
        all_delivered
    }
}

impl SentViews {
    /// The nodes to which this room needs a media link.
    fn linked(&self) -> impl Iterator<Item = &NodeId> {
        self.nodes.iter().chain(self.former.keys())
    }

    /// Records the other nodes of the room, and adds recently departed ones to its view, since clients may still be
    /// moving from them. Links also stay open for a while after the room is closed here, because other nodes may still
    /// get media through this one.
    fn set_nodes(&mut self, room: Option<&mut LocalRoom>, now: Instant) {
        let none = BTreeSet::new();
        let nodes = room.as_ref().map_or(&none, |room| &room.nodes);
        for node in self.nodes.difference(nodes) {
            self.former.insert(*node, now + FORMER_TIMEOUT);
        }
        self.former.retain(|node, until| *until > now && !nodes.contains(node));
        self.nodes.clone_from(nodes);
        if let Some(LocalRoom { view, .. }) = room {
            view.locations.extend(self.former.keys().map(|node| (*node, 0)));
        }
    }
}

/// The only place where the loop reads the clock.
fn now() -> Instant {
    Instant::now()
}

fn send(workers: &[Mailbox], worker: u16, command: Command) -> bool {
    workers.get(usize::from(worker)).is_none_or(|mailbox| mailbox.control(Message::Command(command)).is_ok())
}

/// The participants with a session, by room. The result always contains the meeting's main room.
fn people_by_room(state: &State, meeting: MeetingId) -> BTreeMap<RoomId, Vec<&Participant>> {
    let Some(record) = state.meeting(meeting) else { return BTreeMap::new() };
    let mut rooms = BTreeMap::from([(record.room, Vec::new())]);
    for participant in state.connected(meeting) {
        rooms.entry(participant.room.unwrap_or(record.room)).or_default().push(participant);
    }
    rooms
}

/// This node's part of a room; `None` if the room has no session, recorder or speech recogniser here.
fn local_room(
    state: &State,
    record: &Meeting,
    room: RoomId,
    people: &[&Participant],
    node: NodeId,
    workers: u16,
    local_workers: impl FnOnce() -> BTreeSet<u16>,
) -> Option<LocalRoom> {
    let sessions = || people.iter().filter_map(|participant| participant.session.as_ref());
    let mut needed_by = local_workers();
    needed_by.extend(sessions().filter(|session| session.node == node).map(|session| session.worker));
    // Recorders and speech recognisers get media, but no messages.
    let listeners = || state.listeners(record.id).filter(|(of, _)| *of == room).map(|(_, node)| node);
    if needed_by.is_empty() && listeners().all(|listener| listener != node) {
        return None;
    }
    needed_by.insert(ingress_worker(room, workers));
    // Viewers stay in the main room. Other nodes don't know which workers serve them, so worker 0 represents all.
    let audience = state.audience_nodes(record.id).filter(|_| room == record.room).map(|node| (node, 0));
    let remote = sessions().map(|session| (session.node, session.worker)).chain(audience);
    let remote = remote.filter(|(other, _)| *other != node);
    let locations: BTreeSet<(NodeId, u16)> = remote.chain(needed_by.iter().map(|worker| (node, *worker))).collect();
    let others = locations.iter().map(|(other, _)| *other).chain(listeners());
    let others: BTreeSet<NodeId> = others.filter(|other| *other != node).collect();
    let with_participants = sessions().map(|session| session.node).collect();
    // While a meeting is paused nobody publishes.
    let publish = record.status != MeetingStatus::Paused;
    let sends = |one: &Participant| one.session.iter().flat_map(|session| &session.tracks).any(|track| !track.muted);
    let members: Vec<MemberView> = people
        .iter()
        .filter(|one| publish && (people.len() <= LARGE_ROOM || sends(one)))
        .filter_map(|one| member(one))
        .collect();
    let cascade = cascade(state, others.iter().copied().chain([node]));
    let nodes = linked_nodes(&cascade, node, &others, &with_participants, &members);
    Some(LocalRoom { view: RoomView { room, members, locations, cascade }, workers: needed_by, nodes })
}

/// The workers' view of a participant; `None` if the participant publishes nothing. Workers know their subscribers from
/// the sessions, so a joining viewer needs no update.
fn member(participant: &Participant) -> Option<MemberView> {
    let session = participant.session.as_ref().filter(|session| !session.tracks.is_empty())?;
    Some(MemberView {
        participant: participant.id,
        session: session.id,
        node: session.node,
        worker: session.worker,
        tracks: session.tracks.clone(),
        is_restricted: session.livekit.as_ref().is_some_and(|client| client.is_restricted()),
    })
}

/// The nodes that share a room with this one, and the addresses of their media links.
fn peers<'a>(state: &State, others: impl Iterator<Item = &'a NodeId>) -> BTreeMap<NodeId, SocketAddr> {
    let others: BTreeSet<NodeId> = others.copied().collect();
    let address = |other: NodeId| {
        let other = state.node(other).filter(|other| other.status == NodeStatus::Up)?;
        Some((other.id, other.addresses.media_link))
    };
    others.into_iter().filter_map(address).collect()
}

#[cfg(test)]
mod tests {
    use plenary_directory::model::{NodeAddresses, RecordingId, Timestamp};
    use plenary_directory::state::{Command as Change, EventKind, NewMeeting, Proposal, ProposalId, RecordingCommand};
    use plenary_media::relay::Cascade;

    use super::*;

    /// A meeting that node 1 records.
    fn recorded_meeting() -> (State, MeetingId) {
        let (id, node) = (Uuid::from_u128(1), NodeId::new(1));
        let (meeting, recording, room) = (MeetingId::from_uuid(id), RecordingId::from_uuid(id), RoomId::from_uuid(id));
        let address = SocketAddr::from(([192, 0, 2, 1], 1));
        let (tenant, creator) = ("default".parse().expect("a tenant"), "ada".parse().expect("a user"));
        let mut state = State::default();
        let changes = [
            Change::RegisterNode {
                node,
                addresses: NodeAddresses { http: address, control: address, media_link: address },
                workers: 2,
                zone: "north".to_owned(),
                version: String::new(),
            },
            Change::SetClusterVersion { version: 2 },
            Change::CreateMeeting(Arc::new(NewMeeting::new(meeting, room, tenant, creator, "Board"))),
            Change::StartMeeting { meeting },
            Change::Recording(RecordingCommand::Start { meeting, recording, room: None, participant: None }),
            Change::Recording(RecordingCommand::Assign { meeting, recording, expected: None, node }),
        ];
        for (index, command) in (1..).zip(changes) {
            let id = ProposalId { proposer: node, epoch: 0, sequence: index };
            state.apply(index, &Proposal { id, time: Timestamp::from_millis(1), command, author: None });
        }
        (state, meeting)
    }

    #[test]
    fn a_node_that_records_a_room_serves_it_without_participants() {
        let (state, meeting) = recorded_meeting();
        let record = state.meeting(meeting).expect("it exists");
        let serve = |node, room, workers: &[u16]| {
            let workers = workers.iter().copied().collect();
            local_room(&state, record, room, &[], NodeId::new(node), 2, || workers)
        };
        let is_woken = |node| makes_listener(&state, &EventKind::RecordingsChanged { meeting }, NodeId::new(node));
        assert_eq!([1, 2].map(is_woken), [true, false]);
        let recorder = serve(1, record.room, &[]).expect("it needs the media");
        assert_eq!(recorder.workers, BTreeSet::from([ingress_worker(record.room, 2)]));
        assert_eq!(serve(1, RoomId::from_uuid(Uuid::from_u128(2)), &[]), None, "that room is not recorded");
        assert_eq!(serve(2, record.room, &[]), None);
        let other = serve(2, record.room, &[0]).expect("it has viewers").view;
        let zones = BTreeMap::from([(NodeId::new(1), "north".to_owned())]);
        assert_eq!(other.cascade, Cascade::new(zones), "others may pull tracks from there");
        assert!(other.locations.iter().all(|(node, _)| *node == NodeId::new(2)), "it gets no messages");
    }

    #[test]
    fn a_node_gets_messages_for_a_while_after_its_last_client_has_moved() {
        let room = RoomId::from_uuid(Uuid::from_u128(1));
        let (mut sent, start) = (SentViews::default(), now());
        let mut places_at = |nodes: &[u64], now| {
            let nodes: BTreeSet<NodeId> = nodes.iter().copied().map(NodeId::new).collect();
            let locations = nodes.iter().map(|node| (*node, 0)).collect();
            let view = RoomView { room, members: Vec::new(), locations, cascade: Cascade::default() };
            let mut local = LocalRoom { view, workers: BTreeSet::new(), nodes };
            sent.set_nodes(Some(&mut local), now);
            local.view.locations.iter().map(|(node, _)| node.number()).collect::<Vec<u64>>()
        };
        assert_eq!(places_at(&[2, 3], start), [2, 3]);
        assert_eq!(places_at(&[3], start), [2, 3]);
        assert_eq!(places_at(&[3], start + FORMER_TIMEOUT / 2), [2, 3]);
        assert_eq!(places_at(&[3], start + FORMER_TIMEOUT), [3]);
    }
}
