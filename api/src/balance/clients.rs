//! The clients connected to this node. When the node is drained or overloaded, they are asked to move to other nodes in
//! small batches. Clients whose connections it only forwards to other nodes have to move only when it stops.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use plenary_directory::model::{MeetingId, NodeId, ParticipantId, SessionId};
use plenary_protocol::MoveReason;
use tokio::sync::watch;
use uuid::Uuid;

/// How long to wait for a client to move before asking it to try a different node.
pub(super) const MOVE_TIMEOUT: Duration = Duration::from_secs(10);

/// Up to this many clients of a meeting always move to the same node, and simultaneously.
pub(super) const SMALL_ROOM: usize = 25;

/// All clients that have a session on this node or are waiting for one.
#[derive(Debug, Clone, Default)]
pub struct Clients(Arc<Inner>);

#[derive(Debug, Default)]
struct Inner {
    connected: Mutex<Connected>,
    /// The number of clients.
    count: watch::Sender<usize>,
    is_draining: AtomicBool,
    is_closed: AtomicBool,
    is_stopping: AtomicBool,
}

#[derive(Debug, Default)]
struct Connected {
    last: u64,
    clients: BTreeMap<u64, Client>,
    /// The clients that this node forwards to other nodes. They are moved to `clients` when it begins to stop.
    passing: BTreeMap<u64, Client>,
    /// The clients that other nodes forward to this one, by the id of the forwarded connection.
    forwarded: BTreeMap<Uuid, u64>,
    /// The clients that move together. Empty if people stay where they arrive.
    rooms: BTreeMap<MeetingId, BTreeSet<u64>>,
    /// When clients were last asked to move because of this node's load.
    shed_at: Option<Instant>,
}

#[derive(Debug)]
struct Client {
    orders: watch::Sender<Order>,
    /// Whether the client can be asked to move.
    is_movable: bool,
    asked_at: Option<Instant>,
    /// Set if the client is in `rooms`.
    member: Option<(MeetingId, ParticipantId)>,
    /// Set if the session can move to another media worker.
    session: Option<SessionId>,
}

impl Client {
    const fn new(orders: watch::Sender<Order>, is_movable: bool) -> Self {
        Self { orders, is_movable, asked_at: None, member: None, session: None }
    }

    /// Whether the client can be asked to move now.
    fn is_due(&self, now: Instant) -> bool {
        self.is_movable && self.asked_at.is_none_or(|at| now.saturating_duration_since(at) >= MOVE_TIMEOUT)
    }

    fn ask(&mut self, now: Instant, reason: MoveReason) {
        self.asked_at = Some(now);
        self.orders.send_modify(|order| {
            let attempt = match *order {
                Order::Move { reason: before, attempt } if before == reason => attempt + 1,
                Order::Stay
                | Order::Move { .. }
                | Order::Shed(_)
                | Order::Gather(_)
                | Order::Reconnect
                | Order::Close => 0,
            };
            *order = Order::Move { reason, attempt };
        });
    }
}

/// One of the clients of a meeting.
#[derive(Debug, Clone, Copy)]
pub(super) struct Member {
    id: u64,
    pub(super) participant: ParticipantId,
    pub(super) is_movable: bool,
    pub(super) asked_at: Option<Instant>,
}

/// An instruction for a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum Order {
    #[default]
    Stay,
    /// Continue on another node.
    Move {
        reason: MoveReason,
        /// How many times the client has already been asked to move, without effect.
        attempt: usize,
    },
    /// Continue on the given node with the rest of the meeting, because this one is overloaded.
    Shed(NodeId),
    /// Continue on the given node, which serves other people of the meeting. It can be this one.
    Gather(NodeId),
    /// Continue on a new connection, because the node that forwards this one stops.
    Reconnect,
    /// Close the session, because the deadline for moving has passed.
    Close,
}

/// A connected client. It is included in the client count until this value is dropped.
#[derive(Debug)]
pub(crate) struct Presence {
    clients: Clients,
    id: u64,
    forwarded: Option<Uuid>,
    orders: watch::Receiver<Order>,
}

impl Clients {
    /// The number of clients.
    #[must_use]
    pub fn count(&self) -> usize {
        *self.0.count.borrow()
    }

    /// Watches the number of clients.
    #[must_use]
    pub fn counts(&self) -> watch::Receiver<usize> {
        self.0.count.subscribe()
    }

    /// Tells load balancers that the node is about to stop. Existing sessions continue, and new ones are accepted.
    pub fn begin_drain(&self) {
        self.0.is_draining.store(true, Ordering::Release);
    }

    /// Counts the clients that this node forwards to other nodes from now on, because they lose their connections when
    /// the process ends.
    pub fn begin_stop(&self) {
        let connected = &mut *self.0.connected.lock();
        self.0.is_stopping.store(true, Ordering::Release);
        connected.clients.append(&mut connected.passing);
        self.0.count.send_replace(connected.clients.len());
    }

    /// Asks `most` clients to move to other nodes, oldest connections first. A drain takes one meeting after the other,
    /// and asks more clients rather than split a small one. Returns how many were asked.
    pub fn ask_to_move(&self, now: Instant, most: usize, reason: MoveReason) -> usize {
        let connected = &mut *self.0.connected.lock();
        let rooms = (reason == MoveReason::Draining).then_some(&connected.rooms);
        let oldest_in_room = |client: &Client| rooms?.get(&client.member?.0)?.first().copied();
        let due = connected.clients.iter_mut().filter(|(_, client)| client.is_due(now));
        let mut due: Vec<_> = due.map(|(id, client)| (oldest_in_room(client).unwrap_or(*id), client)).collect();
        // Clients that were never asked go first, so that those who ignore the request can't block the others.
        due.sort_by_key(|(room, client)| (client.asked_at, *room));
        let mut asked = 0;
        for room in due.chunk_by_mut(|(one, _), (other, _)| one == other) {
            if asked >= most {
                break;
            }
            let count = if room.len() <= SMALL_ROOM { room.len() } else { room.len().min(most - asked) };
            room[..count].iter_mut().for_each(|(_, client)| client.ask(now, reason));
            asked += count;
        }
        if asked > 0 && reason == MoveReason::Overloaded {
            connected.shed_at = Some(now);
        }
        asked
    }

    /// Asks `most` clients with one of these sessions to continue on this node, which gives them another media worker.
    /// The newest go first, so that a lecturer usually stays. Returns how many were asked.
    pub fn ask_to_change_worker(
        &self,
        now: Instant,
        this: NodeId,
        sessions: &BTreeSet<SessionId>,
        most: usize,
    ) -> usize {
        let mut connected = self.0.connected.lock();
        let is_chosen =
            |client: &&mut Client| client.is_due(now) && client.session.is_some_and(|id| sessions.contains(&id));
        let mut chosen: Vec<_> = connected.clients.values_mut().rev().filter(is_chosen).collect();
        chosen.sort_by_key(|client| client.asked_at);
        chosen.truncate(if self.is_draining() { 0 } else { most });
        for client in &mut chosen {
            client.asked_at = Some(now);
            client.orders.send_replace(Order::Gather(this));
        }
        chosen.len()
    }

    /// The meetings whose clients move together, oldest first.
    pub(super) fn meetings(&self) -> Vec<MeetingId> {
        self.0.connected.lock().rooms.keys().copied().collect()
    }

    /// The number of a meeting's clients.
    pub(super) fn count_of(&self, meeting: MeetingId) -> usize {
        self.0.connected.lock().rooms.get(&meeting).map_or(0, BTreeSet::len)
    }

    pub(super) fn members_of(&self, meeting: MeetingId) -> Vec<Member> {
        let connected = self.0.connected.lock();
        let member = |id: &u64| {
            let Client { is_movable, asked_at, member, .. } = *connected.clients.get(id)?;
            Some(Member { id: *id, participant: member?.1, is_movable, asked_at })
        };
        connected.rooms.get(&meeting).into_iter().flatten().filter_map(member).collect()
    }

    /// Asks one client to move, unless it has left.
    pub(super) fn send(&self, now: Instant, member: &Member, order: Order) {
        let mut connected = self.0.connected.lock();
        let Some(client) = connected.clients.get_mut(&member.id) else { return };
        client.asked_at = Some(now);
        client.orders.send_replace(order);
        if matches!(order, Order::Shed(_)) {
            connected.shed_at = Some(now);
        }
    }

    /// Whether clients may still be moving away because of this node's load.
    #[must_use]
    pub fn is_shedding(&self, now: Instant) -> bool {
        self.0.connected.lock().shed_at.is_some_and(|at| now.saturating_duration_since(at) < 2 * MOVE_TIMEOUT)
    }

    /// Closes the sessions of all clients that are still here. From now on, nobody can join through this node.
    pub fn close(&self) {
        self.0.is_closed.store(true, Ordering::Release);
        self.order(Order::Close);
    }

    /// Cancels the drain. Clients that have not been asked to move can stay.
    pub fn end_drain(&self) {
        self.0.is_draining.store(false, Ordering::Release);
        self.0.is_closed.store(false, Ordering::Release);
        self.order(Order::Stay);
    }

    /// Whether the node is about to be stopped.
    pub(crate) fn is_draining(&self) -> bool {
        self.0.is_draining.load(Ordering::Acquire)
    }

    /// Whether this node has stopped accepting joins.
    pub(crate) fn is_closed(&self) -> bool {
        self.0.is_closed.load(Ordering::Acquire)
    }

    /// Whether the process has been told to stop.
    pub(crate) fn is_stopping(&self) -> bool {
        self.0.is_stopping.load(Ordering::Acquire)
    }

    /// Asks the client of a connection that another node forwards to reconnect. Returns `false` if there is none.
    pub(crate) fn ask_to_reconnect(&self, forwarded: Uuid) -> bool {
        let connected = self.0.connected.lock();
        let client = connected.forwarded.get(&forwarded).and_then(|id| connected.clients.get(id));
        client.map(|client| client.orders.send_replace(Order::Reconnect)).is_some()
    }

    /// Adds a client that this node forwards to another node.
    pub(crate) fn add_passing(&self) -> Presence {
        let (sender, orders) = watch::channel(Order::Stay);
        let connected = &mut *self.0.connected.lock();
        connected.last += 1;
        let clients = if self.is_stopping() { &mut connected.clients } else { &mut connected.passing };
        clients.insert(connected.last, Client::new(sender, true));
        self.0.count.send_replace(connected.clients.len());
        Presence { clients: self.clone(), id: connected.last, forwarded: None, orders }
    }

    /// Adds a client. `forwarded` is the id of its connection, if another node forwards it.
    pub(crate) fn add(&self, is_movable: bool, forwarded: Option<Uuid>) -> Presence {
        let (sender, orders) = watch::channel(Order::Stay);
        let mut connected = self.0.connected.lock();
        if self.is_closed() {
            // This client was still joining when the others were closed, so close it too.
            sender.send_replace(Order::Close);
        }
        connected.last += 1;
        let id = connected.last;
        connected.clients.insert(id, Client::new(sender, is_movable));
        connected.forwarded.extend(forwarded.map(|forwarded| (forwarded, id)));
        self.0.count.send_replace(connected.clients.len());
        Presence { clients: self.clone(), id, forwarded, orders }
    }

    fn order(&self, order: Order) {
        for client in self.0.connected.lock().clients.values_mut() {
            client.asked_at = None;
            client.orders.send_replace(order);
        }
    }
}

impl Presence {
    /// Lets the client move together with the others of its meeting.
    pub(crate) fn enter(&self, meeting: MeetingId, participant: ParticipantId) {
        let connected = &mut *self.clients.0.connected.lock();
        if let Some(client) = connected.clients.get_mut(&self.id) {
            client.member = Some((meeting, participant));
            connected.rooms.entry(meeting).or_default().insert(self.id);
        }
    }

    pub(crate) fn set_session(&self, session: SessionId) {
        if let Some(client) = self.clients.0.connected.lock().clients.get_mut(&self.id) {
            client.session = Some(session);
        }
    }

    /// Whether the client was last asked to move to the other people of its meeting.
    pub(crate) fn is_gathered(&self) -> bool {
        matches!(*self.orders.borrow(), Order::Gather(_))
    }

    /// Whether the client may stay on this node.
    pub(crate) fn stays(&self) -> bool {
        *self.orders.borrow() == Order::Stay
    }

    /// Returns the next order.
    pub(crate) async fn ordered(&mut self) -> Order {
        if self.orders.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
        *self.orders.borrow_and_update()
    }
}

impl Drop for Presence {
    fn drop(&mut self) {
        let mut connected = self.clients.0.connected.lock();
        if let Some((meeting, _)) = connected.clients.remove(&self.id).and_then(|client| client.member)
            && let Some(room) = connected.rooms.get_mut(&meeting)
        {
            room.remove(&self.id);
            if room.is_empty() {
                connected.rooms.remove(&meeting);
            }
        }
        connected.passing.remove(&self.id);
        if let Some(forwarded) = &self.forwarded {
            connected.forwarded.remove(forwarded);
        }
        self.clients.0.count.send_replace(connected.clients.len());
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    const DRAINING: MoveReason = MoveReason::Draining;

    #[tokio::test]
    async fn an_earlier_overload_does_not_count_as_an_attempt_to_drain() {
        let clients = Clients::default();
        let mut client = clients.add(true, None);
        let start = tokio::time::Instant::now().into_std();
        assert_eq!(clients.ask_to_move(start, 1, MoveReason::Overloaded), 1);
        assert_eq!(clients.ask_to_move(start + MOVE_TIMEOUT, 1, DRAINING), 1);
        assert_eq!(client.ordered().await, Order::Move { reason: DRAINING, attempt: 0 });
    }

    #[tokio::test]
    async fn clients_are_asked_to_move_a_few_at_a_time_and_again_if_they_stay() {
        let clients = Clients::default();
        let mut connected = [true, true, false].map(|is_movable| clients.add(is_movable, None));
        let start = tokio::time::Instant::now().into_std();
        assert_eq!([1, 5, 5].map(|most| clients.ask_to_move(start, most, DRAINING)), [1, 1, 0]);
        assert_eq!(connected[0].ordered().await, Order::Move { reason: DRAINING, attempt: 0 });
        assert_eq!(clients.ask_to_move(start + MOVE_TIMEOUT, 1, DRAINING), 1);
        assert_eq!(connected[0].ordered().await, Order::Move { reason: DRAINING, attempt: 1 });
        assert_eq!(connected[2].ordered().now_or_never(), None, "a client that can't move");

        clients.end_drain();
        assert_eq!(connected[1].ordered().await, Order::Stay);
        clients.close();
        assert_eq!(connected[2].ordered().await, Order::Close);
        assert_eq!(clients.count(), 3);
        drop(connected);
        assert_eq!(clients.count(), 0);
    }

    #[test]
    fn a_drain_asks_small_meetings_as_a_whole_and_large_ones_at_its_pace() {
        let clients = Clients::default();
        let enter = |meeting| {
            let client = clients.add(true, None);
            client.enter(MeetingId::from_uuid(Uuid::from_u128(meeting)), ParticipantId::from_uuid(Uuid::nil()));
            client
        };
        let (small, large) = ([2, 1, 2, 1, 2].map(enter), [3; SMALL_ROOM + 2].map(enter));
        let ask = |most| clients.ask_to_move(tokio::time::Instant::now().into_std(), most, DRAINING);
        assert_eq!([0, 1].map(ask), [0, 3]);
        assert_eq!(small.each_ref().map(Presence::stays), [false, true, false, true, false]);
        assert_eq!([3, 1, 1].map(ask), [3, 1, SMALL_ROOM]);
        drop((small, large));
        assert_eq!(clients.meetings(), []);
    }

    #[test]
    fn clients_that_stay_do_not_keep_others_from_being_asked() {
        let clients = Clients::default();
        let mut connected = [true, true].map(|is_movable| clients.add(is_movable, None));
        let start = tokio::time::Instant::now().into_std();
        assert_eq!([start, start + MOVE_TIMEOUT].map(|now| clients.ask_to_move(now, 1, DRAINING)), [1, 1]);
        for client in &mut connected {
            assert_eq!(client.ordered().now_or_never(), Some(Order::Move { reason: DRAINING, attempt: 0 }));
        }
    }

    #[test]
    fn a_client_whose_join_ends_after_all_were_closed_is_closed_too() {
        let clients = Clients::default();
        clients.close();
        let mut late = clients.add(true, None);
        assert_eq!(late.ordered().now_or_never(), Some(Order::Close));
    }
}
