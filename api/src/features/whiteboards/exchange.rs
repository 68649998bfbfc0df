//! Reconciles whiteboards between two nodes after a partition, by exchanging the elements in which their copies differ.
//!
//! ```text
//!  node A ── its unstored elements, and its directory revision R ──► node B
//!         ◄── B's elements that the directory did not have at R ───
//! ```
//!
//! Both nodes know the directory's content at revision R, so one request is enough for a whiteboard of any size.

use std::collections::BTreeMap;

use plenary_directory::model::{ElementId, ElementVersion, MeetingId, WhiteboardId};
use plenary_directory::state::State;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::Whiteboards;
use crate::room_bus::Element;

/// The changes to a whiteboard that another node may have missed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MissedDrawing {
    pub whiteboard: WhiteboardId,
    /// The sender has all elements that the directory had stored at this revision.
    pub revision: u64,
    /// The element versions that the directory does not have.
    pub elements: Vec<Element>,
}

impl Whiteboards {
    /// Whether whiteboards of these meetings are open on this node.
    #[must_use]
    pub fn any_open(&self, is_served: impl Fn(MeetingId) -> bool) -> bool {
        self.0.open.lock().values().any(|one| is_served(one.live.meeting))
    }

    /// The whiteboard changes that another node, which serves these meetings, may have missed.
    #[must_use]
    pub fn missed_drawings(&self, state: &State, is_served: impl Fn(MeetingId) -> bool) -> Vec<MissedDrawing> {
        let open = self.0.open.lock();
        let served = open.iter().filter(|(_, one)| is_served(one.live.meeting));
        let missed = served.map(|(id, one)| MissedDrawing {
            whiteboard: *id,
            revision: one.live.revision(),
            elements: one.live.newer_than(state, u64::MAX),
        });
        missed.collect()
    }

    /// Merges the changes that this node missed, and returns the changes that the other node missed. If the whiteboard
    /// is not open here, both nodes catch up through the directory.
    #[must_use]
    pub fn exchange_drawings(&self, state: &State, missed: &MissedDrawing, now: Instant) -> Vec<Element> {
        let mut open = self.0.open.lock();
        let Some(open) = open.get_mut(&missed.whiteboard) else { return Vec::new() };
        let theirs: BTreeMap<&ElementId, ElementVersion> =
            missed.elements.iter().map(|element| (&element.id, element.version)).collect();
        let mut newer = open.live.newer_than(state, missed.revision);
        newer.retain(|ours| theirs.get(&ours.id).is_none_or(|version| *version < ours.version));
        if open.live.receive(&missed.elements, now) {
            open.wake_clients();
        }
        newer
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use plenary_directory::clock::Clock;
    use plenary_directory::directory::Directory;
    use plenary_directory::local::Local;
    use plenary_directory::model::RoomId;
    use plenary_directory::state::{Command, NewMeeting, WhiteboardCommand};
    use uuid::Uuid;

    use super::super::live::LiveWhiteboard;
    use super::super::{Open, now};
    use super::*;
    use crate::room_bus::RoomBus;

    const MEETING: MeetingId = MeetingId::from_uuid(Uuid::nil());
    const WHITEBOARD: WhiteboardId = WhiteboardId::from_uuid(Uuid::nil());

    fn element(id: &str, number: u64) -> Element {
        let version = ElementVersion { number, nonce: 1 };
        Element {
            id: id.parse().expect("an id"),
            version,
            author: None,
            editors: Vec::new(),
            json: Some(format!("{id} {number}").into()),
        }
    }

    /// A node with one client that has the whiteboard open.
    fn node(state: &State) -> Whiteboards {
        let whiteboards = Whiteboards::new(RoomBus::default());
        let live = LiveWhiteboard::load(state, MEETING, WHITEBOARD, now());
        let open = Open::new(live, ("campus".parse().expect("a tenant"), "ada".parse().expect("a user")));
        whiteboards.0.open.lock().insert(WHITEBOARD, open);
        whiteboards
    }

    /// Draws on a node that can't reach the others.
    fn draw(node: &Whiteboards, state: &State, elements: Vec<Element>) {
        let mut open = node.0.open.lock();
        let open = open.get_mut(&WHITEBOARD).expect("it is open");
        open.live.draw(state, elements, 1, now()).expect("there is room");
    }

    fn checksum(node: &Whiteboards) -> u32 {
        node.0.open.lock()[&WHITEBOARD].live.checksum(&[].into())
    }

    #[tokio::test]
    async fn after_a_partition_one_request_makes_the_copies_equal() {
        let directory = Local::new(Clock::system());
        let (tenant, ada) = ("campus".parse().expect("a tenant"), "ada".parse().expect("a user"));
        let new = NewMeeting::new(MEETING, RoomId::from_uuid(Uuid::nil()), tenant, ada, "Planning");
        let (name, creator, annotates, is_shown, room) = ("Ideas".into(), None, None, false, None);
        let (meeting, whiteboard) = (MEETING, WHITEBOARD);
        let create = WhiteboardCommand::Create { meeting, whiteboard, name, creator, annotates, is_shown, room };
        let store = |elements: &[Element]| {
            let elements = elements.iter().map(Element::to_stored).collect();
            Command::Whiteboard(WhiteboardCommand::Draw { meeting, whiteboard, elements })
        };
        let before = [element("old", 1), element("moved", 1)];
        for command in [Command::CreateMeeting(Arc::new(new)), Command::Whiteboard(create), store(&before)] {
            directory.propose(None, command).await.expect("possible");
        }

        let minority = directory.read_local();
        let (near, far) = (node(&minority), node(&minority));
        draw(&near, &minority, vec![element("near", 1)]);
        let stored = [element("moved", 2), element("far", 1)];
        draw(&far, &minority, stored.to_vec());
        directory.propose(None, store(&stored)).await.expect("possible");
        let majority = directory.read_local();
        draw(&far, &majority, vec![element("last", 1)]);

        let missed = near.missed_drawings(&minority, |meeting| meeting == MEETING);
        assert_eq!(missed[0].elements, [element("near", 1)], "only what the directory does not have");
        let newer = far.exchange_drawings(&majority, &missed[0], now());
        assert_eq!(newer, [element("far", 1), element("last", 1), element("moved", 2)]);
        near.receive(WHITEBOARD, &newer, now());
        assert_eq!(checksum(&near), checksum(&far));

        let missed = near.missed_drawings(&minority, |_| true);
        assert!(far.exchange_drawings(&majority, &missed[0], now()).is_empty(), "nothing twice");
        assert!(near.missed_drawings(&minority, |_| false).is_empty() && !near.any_open(|_| false));
    }
}
