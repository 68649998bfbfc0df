//! The room bus carries transient notices within a meeting: typing indicators, real-time text, data messages, key
//! messages, whiteboard drawings and edits of notes.
//!
//! A node passes a notice to its own sessions and to the other nodes that serve the meeting. Notices are never stored
//! or retried, and are dropped if they can't be delivered immediately. Data that must arrive belongs in the directory.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use plenary_directory::model::{
    ElementId, ElementVersion, MeetingId, NodeId, NotesId, ParticipantId, RoomId, WhiteboardId,
};
use serde::{Deserialize, Serialize};
use tokio::sync::{Notify, mpsc};
use tokio::time::Instant;

/// The number of notices by which a session can fall behind. After a join or leave in an encrypted meeting, a session
/// gets one from every other participant at once.
const QUEUE_CAPACITY: usize = 256;

/// The maximum number of notices in a [`Queue`].
const QUEUED_MAX: usize = 256;

/// The rate limiter charges each notice this much time per KiB, plus `COST_PER_LISTENER` for each receiving session. A
/// room with 1,000 people on this node thus gets ten notices a second, and a room with twenty gets hundreds.
const COST: Duration = Duration::from_millis(1);
const COST_PER_LISTENER: Duration = Duration::from_micros(100);

/// A room's burst allowance, expressed as a duration of traffic at the sustained rate.
const BURST: Duration = Duration::from_millis(500);

/// A notice to the people in a meeting.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoomNotice {
    /// The meeting.
    pub meeting: MeetingId,
    /// The sender, who does not receive it.
    pub from: ParticipantId,
    /// The only recipient. `None` if it is for everyone.
    pub to: Option<ParticipantId>,
    /// The sender's breakout room. A notice for everyone reaches only that room.
    #[serde(default)]
    pub room: Option<RoomId>,
    /// The content.
    pub content: NoticeContent,
}

/// The content of a notice. Nodes ignore unknown kinds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NoticeContent {
    /// The sender has started or stopped typing a chat message.
    Typing {
        /// Whether they are typing.
        active: bool,
    },
    /// A notification that is forwarded to clients unchanged: a data message, an interim caption or real-time text.
    Data {
        /// The notification for clients in JSON, without its frame.
        push: Arc<str>,
    },
    /// Like `Data`, for a line of real-time text that has just been finished.
    TypedLine {
        /// The notification for clients in JSON, without its frame.
        push: Arc<str>,
    },
    /// Key messages for end-to-end encryption. They travel as one notice for the sender's room, and each session picks
    /// its own.
    Keys {
        /// The messages, in the sender's order.
        messages: Arc<[KeyMessage]>,
    },
    /// A participant has drawn on a whiteboard. The node merges the elements into its copy, which notifies the
    /// sessions.
    Drawn {
        /// The whiteboard.
        whiteboard: WhiteboardId,
        /// The new versions of elements.
        elements: Vec<Element>,
    },
    /// A participant has edited shared notes. The node adds the edit to its copy, which notifies the sessions.
    NotesEdited {
        /// The notes.
        notes: NotesId,
        /// A Yjs update, as base64.
        update: String,
    },
    /// A notice that only LiveKit clients get.
    LiveKit(LiveKitNotice),
}

/// A notice for a LiveKit client.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LiveKitNotice {
    /// Another client has subscribed to the track with this sid.
    Subscribed { track: String },
    /// The server API changes the client's subscriptions to the tracks with these sids.
    Subscribe { tracks: Vec<String>, is_subscribed: bool },
    /// The server API sends a data packet.
    Packet { is_reliable: bool, bytes: Arc<[u8]> },
    /// The server API moves the client to this room, with this access token.
    Move { token: String, room: Arc<[u8]> },
    /// The server API sends an RPC request, and `caller` waits on `node` for the replies.
    Call { caller: ParticipantId, node: NodeId, timeout_ms: u32, bytes: Arc<[u8]> },
    /// The client's response to such a call; `None` for its acknowledgement.
    Reply { node: NodeId, response: Option<Arc<[u8]>> },
}

/// A key message, as sent between nodes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyMessage {
    /// The only recipient. `None` if it is for everyone in the room.
    pub to: Option<ParticipantId>,
    /// The content, which nodes don't interpret.
    pub data: String,
}

impl RoomNotice {
    /// The node of a recipient who is not in the meeting, and whom the directory therefore does not know.
    #[must_use]
    pub const fn node(&self) -> Option<NodeId> {
        if let NoticeContent::LiveKit(LiveKitNotice::Reply { node, .. }) = &self.content { Some(*node) } else { None }
    }

    /// The approximate size in a message to another node, in bytes.
    #[must_use]
    pub fn size(&self) -> usize {
        const ENVELOPE: usize = 300;
        const KEY_ENVELOPE: usize = 70;
        ENVELOPE
            + match &self.content {
                NoticeContent::Typing { .. } | NoticeContent::LiveKit(LiveKitNotice::Subscribed { .. }) => 0,
                NoticeContent::LiveKit(LiveKitNotice::Subscribe { tracks, .. }) => tracks.iter().map(String::len).sum(),
                // JSON takes up to four characters for a byte.
                NoticeContent::LiveKit(LiveKitNotice::Packet { bytes, .. } | LiveKitNotice::Call { bytes, .. }) => {
                    4 * bytes.len()
                }
                NoticeContent::LiveKit(LiveKitNotice::Move { token, room }) => token.len() + 4 * room.len(),
                NoticeContent::LiveKit(LiveKitNotice::Reply { response, .. }) => {
                    response.as_ref().map_or(0, |bytes| 4 * bytes.len())
                }
                NoticeContent::Data { push } | NoticeContent::TypedLine { push } => push.len(),
                NoticeContent::NotesEdited { update, .. } => update.len(),
                NoticeContent::Keys { messages } => messages.iter().map(|one| KEY_ENVELOPE + one.data.len()).sum(),
                NoticeContent::Drawn { elements, .. } => {
                    elements.iter().map(|one| ENVELOPE + one.json.as_ref().map_or(0, |json| json.len())).sum()
                }
            }
    }
}

/// This node's end of the room bus.
#[derive(Debug, Clone, Default)]
pub struct RoomBus(Arc<Inner>);

#[derive(Debug, Default)]
struct Inner {
    meetings: Mutex<BTreeMap<MeetingId, Meeting>>,
    outgoing: Queue,
    /// The edits of notes that other nodes have sent.
    edits: Queue,
}

/// Notices for one task, which takes all of them at once.
#[derive(Debug, Default)]
struct Queue {
    notices: Mutex<Vec<RoomNotice>>,
    pushed: Notify,
}

impl Queue {
    fn push(&self, notice: RoomNotice) {
        let mut notices = self.notices.lock();
        if notices.len() < QUEUED_MAX {
            notices.push(notice);
            self.pushed.notify_one();
        } else {
            count_dropped();
        }
    }

    async fn take(&self) -> Vec<RoomNotice> {
        loop {
            let notices = std::mem::take(&mut *self.notices.lock());
            if !notices.is_empty() {
                return notices;
            }
            self.pushed.notified().await;
        }
    }
}

/// The sessions on this node that belong to a meeting.
#[derive(Debug, Default)]
struct Meeting {
    sessions: BTreeMap<u64, ListeningSession>,
    next: u64,
    /// The rate limiter state of each room: the time when the cost of its notices so far is paid off. Entries in the
    /// past are removed.
    paid_at: BTreeMap<Option<RoomId>, Instant>,
}

#[derive(Debug)]
struct ListeningSession {
    participant: ParticipantId,
    /// The participant's breakout room, if any.
    room: Option<RoomId>,
    /// A channel allocates room for 32 items in advance, so they are kept small.
    queue: mpsc::Sender<Arc<RoomNotice>>,
}

/// Receives the notices for a participant until it is dropped.
#[derive(Debug)]
pub(crate) struct Listener {
    bus: RoomBus,
    meeting: MeetingId,
    room: Option<RoomId>,
    key: u64,
    pub(crate) notices: mpsc::Receiver<Arc<RoomNotice>>,
}

impl RoomBus {
    /// Sends a notice of a participant on this node.
    pub fn send(&self, notice: RoomNotice, now: Instant) {
        self.deliver(&notice, now);
        self.forward(notice);
    }

    /// Sends a notice only to the other nodes.
    pub(crate) fn forward(&self, notice: RoomNotice) {
        self.0.outgoing.push(notice);
    }

    /// Passes a notice to the sessions on this node. Drawings are skipped: sessions get them from the whiteboards.
    pub fn deliver(&self, notice: &RoomNotice, now: Instant) {
        if matches!(notice.content, NoticeContent::Drawn { .. }) {
            return;
        }
        if matches!(notice.content, NoticeContent::NotesEdited { .. }) {
            return self.0.edits.push(notice.clone());
        }
        let mut meetings = self.0.meetings.lock();
        let Some(meeting) = meetings.get_mut(&notice.meeting) else { return };
        let is_for = |one: &&ListeningSession| {
            one.participant != notice.from && notice.to.map_or(one.room == notice.room, |to| to == one.participant)
        };
        let listeners = meeting.sessions.values().filter(is_for);
        // These are limited per sender instead, so that other traffic in the room can't make them disappear.
        if !matches!(
            notice.content,
            NoticeContent::Keys { .. } | NoticeContent::TypedLine { .. } | NoticeContent::LiveKit(_)
        ) {
            let count = u32::try_from(listeners.clone().count()).unwrap_or(u32::MAX);
            let kibibytes = u32::try_from(notice.size().div_ceil(1024)).unwrap_or(u32::MAX);
            let cost = (COST + COST_PER_LISTENER.saturating_mul(count)).saturating_mul(kibibytes);
            let paid_at = meeting.paid_at.get(&notice.room).map_or(now, |paid_at| now.max(*paid_at));
            if paid_at > now + BURST {
                return count_dropped();
            }
            meeting.paid_at.retain(|_, paid_at| *paid_at > now);
            meeting.paid_at.insert(notice.room, paid_at + cost);
        }
        let shared = Arc::new(notice.clone());
        for ListeningSession { queue, .. } in listeners {
            if queue.try_send(Arc::clone(&shared)).is_err() {
                count_dropped();
            }
        }
    }

    /// Waits for notices from participants on this node that must be forwarded to the other nodes.
    pub async fn outgoing(&self) -> Vec<RoomNotice> {
        self.0.outgoing.take().await
    }

    /// Waits for edits of notes from other nodes.
    pub(crate) async fn edited_notes(&self) -> Vec<RoomNotice> {
        self.0.edits.take().await
    }

    /// Subscribes to the notices for a participant. `room` is their current breakout room, if any.
    pub(crate) fn listen(&self, meeting: MeetingId, participant: ParticipantId, room: Option<RoomId>) -> Listener {
        let (queue, notices) = mpsc::channel(QUEUE_CAPACITY);
        let mut meetings = self.0.meetings.lock();
        let Meeting { sessions, next, .. } = meetings.entry(meeting).or_default();
        let key = *next;
        *next += 1;
        sessions.insert(key, ListeningSession { participant, room, queue });
        Listener { bus: self.clone(), meeting, room, key, notices }
    }
}

impl Listener {
    /// Moves the listener to a breakout room.
    pub(crate) fn enter(&mut self, room: Option<RoomId>) {
        if std::mem::replace(&mut self.room, room) == room {
            return;
        }
        let mut meetings = self.bus.0.meetings.lock();
        if let Some(session) = meetings.get_mut(&self.meeting).and_then(|meeting| meeting.sessions.get_mut(&self.key)) {
            session.room = room;
        }
    }
}

fn count_dropped() {
    metrics::counter!("plenary_room_notices_dropped_total").increment(1);
}

impl Drop for Listener {
    fn drop(&mut self) {
        let mut meetings = self.bus.0.meetings.lock();
        if let Some(meeting) = meetings.get_mut(&self.meeting) {
            meeting.sessions.remove(&self.key);
            if meeting.sessions.is_empty() {
                meetings.remove(&self.meeting);
            }
        }
    }
}

/// A version of a whiteboard element, as sent between nodes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Element {
    /// Its id, which clients choose.
    pub id: ElementId,
    /// Decides which version wins a merge.
    pub version: ElementVersion,
    /// Its original author, as far as this node knows.
    pub author: Option<ParticipantId>,
    /// The other participants who have edited its content, as far as this node knows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub editors: Vec<ParticipantId>,
    /// The whole element in JSON. `None` if it was deleted.
    pub json: Option<Arc<str>>,
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    fn person(number: u128) -> ParticipantId {
        ParticipantId::from_uuid(Uuid::from_u128(number))
    }

    fn notice(to: Option<u128>) -> RoomNotice {
        let meeting = MeetingId::from_uuid(Uuid::from_u128(1));
        let content = NoticeContent::Typing { active: true };
        RoomNotice { meeting, from: person(1), to: to.map(person), room: None, content }
    }

    fn listen(bus: &RoomBus, who: u128) -> Listener {
        bus.listen(notice(None).meeting, person(who), None)
    }

    fn received(listener: &mut Listener) -> usize {
        std::iter::from_fn(|| listener.notices.try_recv().ok()).count()
    }

    #[tokio::test]
    async fn notices_reach_everyone_else_or_one_person() {
        let (bus, now) = (RoomBus::default(), Instant::now());
        let mut listeners = [1, 2, 3].map(|number| listen(&bus, number));
        bus.send(notice(None), now);
        bus.send(notice(Some(3)), now);
        assert_eq!(listeners.each_mut().map(received), [0, 1, 2]);
        assert_eq!(bus.outgoing().await, [notice(None), notice(Some(3))]);
        drop(listeners);
        assert!(bus.0.meetings.lock().is_empty());
    }

    #[test]
    fn breakout_rooms_hear_nothing_of_each_other_and_each_has_its_own_limit() {
        let (bus, now) = (RoomBus::default(), Instant::now());
        let mut listeners: Vec<Listener> = (2..1002).map(|who| listen(&bus, who)).collect();
        let room = Some(RoomId::from_uuid(Uuid::from_u128(7)));
        listeners[0].enter(room);
        (0..100).for_each(|_| bus.deliver(&notice(None), now));
        (0..10).for_each(|_| bus.deliver(&RoomNotice { room, ..notice(None) }, now));
        bus.deliver(&notice(Some(2)), now + Duration::from_secs(1));
        assert_eq!([received(&mut listeners[0]), received(&mut listeners[1])], [11, 5]);
        listeners[0].enter(None);
        bus.deliver(&notice(None), now + Duration::from_secs(2));
        assert_eq!(received(&mut listeners[0]), 1);
    }

    #[test]
    fn large_rooms_get_fewer_notices() {
        let (bus, now) = (RoomBus::default(), Instant::now());
        let mut listeners: Vec<Listener> = (2..1002).map(|who| listen(&bus, who)).collect();
        (0..100).for_each(|_| bus.deliver(&notice(None), now));
        assert_eq!(received(&mut listeners[0]), 5);
        (0..100).for_each(|_| bus.deliver(&notice(None), now + Duration::from_secs(1)));
        assert_eq!(received(&mut listeners[0]), 5, "a second later");
    }

    #[test]
    fn key_messages_of_a_full_meeting_arrive_while_the_room_is_at_its_limit() {
        let (bus, now) = (RoomBus::default(), Instant::now());
        let mut listeners: Vec<Listener> = (2..201).map(|who| listen(&bus, who)).collect();
        (0..100).for_each(|_| bus.deliver(&notice(None), now));
        assert!(received(&mut listeners[0]) < 100);
        let messages = (2..201).map(|who| KeyMessage { to: Some(person(who)), data: "k".repeat(1024) }).collect();
        let keys = RoomNotice { content: NoticeContent::Keys { messages }, ..notice(None) };
        (0..199).for_each(|_| bus.deliver(&keys, now));
        assert_eq!(received(&mut listeners[0]), 199);
    }

    #[test]
    fn a_finished_line_arrives_while_the_room_is_at_its_limit() {
        let (bus, now) = (RoomBus::default(), Instant::now());
        let mut listeners: Vec<Listener> = (2..1002).map(|who| listen(&bus, who)).collect();
        (0..100).for_each(|_| bus.deliver(&notice(None), now));
        received(&mut listeners[0]);
        bus.deliver(&RoomNotice { content: NoticeContent::TypedLine { push: "{}".into() }, ..notice(None) }, now);
        assert_eq!(received(&mut listeners[0]), 1);
    }

    #[test]
    fn slow_sessions_miss_notices() {
        let (bus, now) = (RoomBus::default(), Instant::now());
        let mut listener = listen(&bus, 2);
        (0..300).for_each(|_| bus.deliver(&notice(None), now));
        assert_eq!(received(&mut listener), QUEUE_CAPACITY);
    }
}
