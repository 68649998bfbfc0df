//! The participants whose connection is weak at the moment, as the nodes that serve them report it.
//!
//! Each node repeats its complete report while it has weak connections, and a report expires if it is not repeated. So
//! a lost message or a failed node needs no repair. Nothing here is stored or passes through the log.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use plenary_directory::model::{MeetingId, NodeId, ParticipantId, RoomId};
use plenary_directory::state::State;
use plenary_protocol::Weakness;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio::time::Instant;

/// How long a report is valid. It outlasts the loss of a few repetitions.
pub const REPORT_LIFETIME: Duration = Duration::from_secs(10);

/// An entry of a node's report.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct WeakConnection {
    /// The meeting.
    pub meeting: MeetingId,
    /// The participant, whom the reporting node serves.
    pub participant: ParticipantId,
    /// What is wrong.
    pub weakness: Weakness,
}

/// The weak connections of one meeting, each with the participant's breakout room.
pub(crate) type WeakInMeeting = BTreeMap<ParticipantId, (Option<RoomId>, Weakness)>;

/// The reports that this node has. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct WeakConnections(Arc<Mutex<Inner>>);

#[derive(Debug, Default)]
struct Inner {
    reports: BTreeMap<NodeId, (Instant, Vec<WeakConnection>)>,
    /// The meetings with a signalling session on this node.
    meetings: BTreeMap<MeetingId, watch::Sender<WeakInMeeting>>,
}

impl WeakConnections {
    /// Replaces a node's report. Sessions learn of it at the next [`Self::publish`].
    pub fn report(&self, node: NodeId, connections: Vec<WeakConnection>, now: Instant) {
        self.0.lock().reports.insert(node, (now, connections));
    }

    /// Wakes the sessions of the meetings in which something has changed. The interval between calls limits the pushes
    /// to each client, however many nodes and participants a meeting has.
    pub fn publish(&self, state: &State, now: Instant) {
        let Inner { reports, meetings } = &mut *self.0.lock();
        reports.retain(|_, (at, _)| now.saturating_duration_since(*at) < REPORT_LIFETIME);
        meetings.retain(|_, sessions| !sessions.is_closed());
        let mut current: BTreeMap<MeetingId, WeakInMeeting> = BTreeMap::new();
        for (node, (_, connections)) in &*reports {
            for WeakConnection { meeting, participant, weakness } in connections {
                let Some(record) = state.participant(*meeting, *participant) else { continue };
                // The report is outdated if the participant has left or has moved to another node.
                if record.session.as_ref().is_some_and(|session| session.node == *node) {
                    current.entry(*meeting).or_default().insert(*participant, (record.room, *weakness));
                }
            }
        }
        for (meeting, sessions) in meetings {
            let weak = current.remove(meeting).unwrap_or_default();
            if *sessions.borrow() != weak {
                sessions.send_replace(weak);
            }
        }
    }

    /// Follows a meeting. The receiver reports the present state as its first change.
    pub(crate) fn watch(&self, meeting: MeetingId) -> watch::Receiver<WeakInMeeting> {
        let mut receiver = self.0.lock().meetings.entry(meeting).or_default().subscribe();
        receiver.mark_changed();
        receiver
    }
}
