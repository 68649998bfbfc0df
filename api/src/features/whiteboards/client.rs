//! Sends the changes on open whiteboards to one client.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use plenary_directory::model::{MeetingId, ParticipantId, WhiteboardId};
use plenary_directory::state::State;
use tokio::sync::Notify;
use tokio::time::Instant;

use super::view::is_visible_in_call;
use super::{DrawError, Whiteboards, now};
use crate::room_bus::Element;

/// The number of whiteboards that a client can have open.
pub(crate) const OPEN_MAX: usize = 4;

/// Once a message reaches this size, no more elements are added to it.
const MESSAGE_BYTES: usize = 64 * 1024;

/// The minimum interval between messages to a client. An element that changes several times in between is sent only in
/// its latest version.
const INTERVAL: Duration = Duration::from_millis(40);

/// Limits a client to 256 KiB per second on average, which leaves bandwidth for media. After an idle period it can
/// receive 30 seconds' worth in a burst, so that missed changes or a whole whiteboard arrive immediately.
const TIME_PER_BYTE: Duration = Duration::from_nanos(1_000_000_000 / (256 * 1024));
const BURST: Duration = Duration::from_secs(30);

/// The whiteboards that a client has open. They are closed when this is dropped.
#[derive(Debug)]
pub(crate) struct OpenWhiteboards {
    whiteboards: Whiteboards,
    key: u64,
    wake: Arc<Notify>,
    open: Vec<Seen>,
    /// The earliest time for the next message.
    next_at: Instant,
    /// Rate limit state: the time when all messages so far would have finished sending at the average rate.
    paid_at: Instant,
}

/// Tracks which of a whiteboard's changes a client has received.
#[derive(Debug)]
struct Seen {
    id: WhiteboardId,
    /// The last change sent to the client.
    change: u64,
    /// Nothing has been sent to the client yet.
    is_new: bool,
    /// The number of the latest change at the time the client opened the whiteboard. All elements up to that change are
    /// sent, including those that the client drew itself.
    complete_at: u64,
    /// The hashes of the element versions that the client already had, which are not sent again.
    known: BTreeSet<u32>,
    /// The hashes in `known` that this node does not have. `None` if `known` was empty.
    unknown: Option<Vec<u32>>,
    /// The pages of a deck that have elements, and that the client may not read.
    hidden: BTreeSet<u16>,
    /// The changes up to this one are sent a second time, but only for these pages, which were hidden the first time.
    withheld: (u64, BTreeSet<u16>),
}

impl Seen {
    fn new(id: WhiteboardId, complete_at: u64, known: BTreeSet<u32>, unknown: Option<Vec<u32>>) -> Self {
        let (hidden, withheld) = (BTreeSet::new(), (0, BTreeSet::new()));
        Self { id, change: 0, is_new: true, complete_at, known, unknown, hidden, withheld }
    }

    /// Sets the hidden pages. If a page is no longer among them, the client gets its elements next.
    fn hide(&mut self, pages: BTreeSet<u16>) {
        let before = std::mem::replace(&mut self.hidden, pages);
        if !before.is_subset(&self.hidden) {
            self.withheld = (std::mem::take(&mut self.change), before);
        }
    }
}

impl OpenWhiteboards {
    pub(super) fn new(whiteboards: Whiteboards, key: u64) -> Self {
        Self { whiteboards, key, wake: Arc::default(), open: Vec::new(), next_at: now(), paid_at: now() }
    }

    /// Whether opening this whiteboard would exceed [`OPEN_MAX`].
    pub(crate) fn is_full(&self, id: WhiteboardId) -> bool {
        self.open.len() >= OPEN_MAX && self.open.iter().all(|seen| seen.id != id)
    }

    /// Opens or reopens a whiteboard that the node [holds](Whiteboards::hold). `known` has the hashes of the element
    /// versions that the client already has.
    pub(crate) fn open(&mut self, id: WhiteboardId, known: BTreeSet<u32>) {
        self.close(id);
        let mut open = self.whiteboards.0.open.lock();
        // If the whiteboard is not open any more, it has just been deleted, so there is nothing to draw on.
        let Some(open) = open.get_mut(&id) else { return };
        open.clients.insert(self.key, Arc::clone(&self.wake));
        let unknown = (!known.is_empty()).then(|| open.live.unknown(&known));
        self.open.push(Seen::new(id, open.live.last_change(), known, unknown));
        self.wake.notify_one();
    }

    /// Closes a whiteboard, if it is open.
    pub(crate) fn close(&mut self, id: WhiteboardId) {
        self.open.retain(|seen| seen.id != id);
        if let Some(open) = self.whiteboards.0.open.lock().get_mut(&id) {
            open.clients.remove(&self.key);
        }
    }

    /// Draws elements on a whiteboard that the node [holds](Whiteboards::hold). The client need not have it open.
    pub(crate) fn draw(
        &self,
        state: &State,
        meeting: MeetingId,
        from: ParticipantId,
        whiteboard: WhiteboardId,
        elements: Vec<Element>,
    ) -> Result<(), DrawError> {
        self.whiteboards.draw(state, meeting, from, whiteboard, elements, self.key)
    }

    /// Looks for pages that the client may read now, after a turn or a change of its room or role.
    pub(crate) fn review_pages(&self) {
        if self.open.iter().any(|seen| !seen.hidden.is_empty()) {
            self.wake.notify_one();
        }
    }

    /// Waits until there are changes and the rate limit allows sending them.
    pub(crate) async fn changed(&self) {
        tokio::time::sleep_until(self.next_at).await;
        self.wake.notified().await;
    }

    /// The next pushes, as JSON without their frames. Closes whiteboards that the client may no longer see.
    pub(crate) fn take_news(&mut self, state: &State, meeting: MeetingId, me: ParticipantId) -> Vec<Arc<str>> {
        let may_see = |id| state.whiteboard(meeting, id).is_some_and(|one| is_visible_in_call(state, one, me));
        let hidden: Vec<WhiteboardId> = self.open.iter().map(|seen| seen.id).filter(|id| !may_see(*id)).collect();
        hidden.into_iter().for_each(|id| self.close(id));
        let mut news = Vec::new();
        let (whiteboards, mut is_complete) = (self.whiteboards.0.open.lock(), true);
        self.open.retain_mut(|seen| {
            // Clients learn about deletions from the list of whiteboards.
            let Some((open, deck)) = whiteboards.get(&seen.id).zip(state.whiteboard(meeting, seen.id)) else {
                return false;
            };
            seen.hide(
                open.live.pages().filter(|page| !state.is_page_visible_to(deck, *page, Some(me), false)).collect(),
            );
            let is_due = |(change, page, _): &(u64, Option<u16>, &Element)| {
                let is_among = |pages: &BTreeSet<u16>| page.is_some_and(|page| pages.contains(&page));
                !is_among(&seen.hidden) && (*change > seen.withheld.0 || is_among(&seen.withheld.1))
            };
            let everything = seen.is_new || seen.change < seen.complete_at;
            let mut elements = String::new();
            let client = (!everything).then_some(self.key);
            let mut changes = open.live.changes_since(seen.change, client, &seen.known).filter(is_due).peekable();
            while elements.len() < MESSAGE_BYTES
                && let Some((change, _, element)) = changes.next()
            {
                if !elements.is_empty() {
                    elements.push(',');
                }
                element.write(&mut elements);
                seen.change = change;
            }
            let has_more = changes.peek().is_some();
            drop(changes);
            is_complete &= !has_more;
            if !has_more {
                seen.change = open.live.last_change();
                seen.known = BTreeSet::new();
            }
            if !elements.is_empty() || seen.is_new {
                let checksum = (!has_more).then(|| open.live.checksum(&seen.hidden));
                news.push(message(seen, &elements, checksum));
                (seen.is_new, seen.unknown) = (false, None);
            }
            true
        });
        drop(whiteboards);
        if !is_complete {
            self.wake.notify_one();
        }
        let bytes: usize = news.iter().map(|message| message.len()).sum();
        self.schedule(bytes, is_complete, now());
        news
    }

    /// Schedules the next message, given that `bytes` bytes were just sent. If the update is incomplete, its remainder
    /// is sent without waiting for [`INTERVAL`].
    fn schedule(&mut self, bytes: usize, is_complete: bool, now: Instant) {
        self.paid_at = self.paid_at.max(now) + TIME_PER_BYTE * u32::try_from(bytes).unwrap_or(u32::MAX);
        let soonest = if is_complete { now + INTERVAL } else { now };
        self.next_at = self.paid_at.checked_sub(BURST).map_or(soonest, |at| at.max(soonest));
    }
}

impl Drop for OpenWhiteboards {
    fn drop(&mut self) {
        let open: Vec<WhiteboardId> = self.open.iter().map(|seen| seen.id).collect();
        open.into_iter().for_each(|id| self.close(id));
    }
}

/// A [`plenary_protocol::Drawing`] push as JSON. Only the last message of an update has a `checksum`.
fn message(seen: &Seen, elements: &str, checksum: Option<u32>) -> Arc<str> {
    let start = match &seen.unknown {
        Some(unknown) if seen.is_new => format!(r#","unknown":{}"#, serde_json::json!(unknown)),
        None if seen.is_new => r#","reset":true"#.to_owned(),
        Some(_) | None => String::new(),
    };
    let end = checksum.map_or_else(|| r#","more":true"#.to_owned(), |sum| format!(r#","checksum":{sum}"#));
    format!(r#"{{"type":"drawing","whiteboard":"{}"{start},"elements":[{elements}]{end}}}"#, seen.id).into()
}

#[cfg(test)]
mod tests {
    use plenary_protocol::{Drawing, Push};
    use uuid::Uuid;

    use super::*;
    use crate::room_bus::RoomBus;

    #[test]
    fn notifications_are_as_documented() {
        let id = WhiteboardId::from_uuid(Uuid::nil());
        let mut seen = Seen::new(id, 0, BTreeSet::new(), None);
        let mut drawing = Drawing {
            whiteboard: id.to_string(),
            reset: true,
            unknown: None,
            elements: Vec::new(),
            more: true,
            checksum: None,
        };
        let read = |message: &str| serde_json::from_str::<Push>(message).expect("a notification");
        assert_eq!(read(&message(&seen, "", None)), Push::Drawing(drawing.clone()));
        seen.unknown = Some(vec![3, 5]);
        (drawing.reset, drawing.unknown) = (false, Some(vec![3, 5]));
        assert_eq!(read(&message(&seen, "", None)), Push::Drawing(drawing.clone()));
        (seen.is_new, seen.unknown) = (false, None);
        (drawing.unknown, drawing.more, drawing.checksum) = (None, false, Some(7));
        drawing.elements = vec![serde_json::Map::from_iter([("id".to_owned(), "a".into())])];
        assert_eq!(read(&message(&seen, r#"{"id":"a"}"#, Some(7))), Push::Drawing(drawing));
    }

    #[test]
    fn a_returning_client_gets_a_burst_and_is_then_rate_limited() {
        let (mut client, start) = (Whiteboards::new(RoomBus::default()).client(), now());
        let mut wait = |bytes, is_complete, at| {
            client.schedule(bytes, is_complete, at);
            client.next_at - at
        };
        assert_eq!(wait(1_000, true, start), INTERVAL);
        for _ in 0..100 {
            assert_eq!(wait(MESSAGE_BYTES, false, start), Duration::ZERO, "the rest of 6 MiB follows without a pause");
        }
        let later = start + Duration::from_mins(1);
        let most = usize::try_from(BURST.as_secs()).expect("small") * 256 * 1024;
        assert!(wait(most, true, later) <= INTERVAL);
        let second = wait(256 * 1024, true, later);
        assert!(second > Duration::from_millis(900) && second < Duration::from_millis(1_100), "{second:?}");
    }
}
