//! A whiteboard that is open on this node: the newest known version of each element.
//!
//! Versions arrive from clients, other nodes and the directory, in any order. The highest version wins, so all copies
//! converge. Changes are numbered, and a client receives all changes after the last number it has seen. A slow client
//! therefore misses only intermediate versions.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use plenary_directory::model::{ElementId, MeetingId, WhiteboardId};
use plenary_directory::state::{DELETED_ELEMENTS_MAX, DRAWN_BYTES_MAX, Rejection, State, WHITEBOARD_ELEMENTS_MAX};
use tokio::time::Instant;

use super::slides::page_of;
use super::stacking::{DEFAULT_INDEX, Top};
use crate::room_bus::Element;

/// The maximum size of all elements on a whiteboard, in JSON.
const JSON_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Above this number of deleted elements, the node discards those that the directory has already discarded.
const DELETED_MAX: usize = 2 * DELETED_ELEMENTS_MAX;

/// The maximum number of elements, including deleted ones. Deleted elements can't be discarded without a quorum.
const KNOWN_MAX: usize = 2 * (DELETED_MAX + WHITEBOARD_ELEMENTS_MAX);

/// The maximum increase of an element's version in one update. Without it, a client could lock an element by giving it
/// the highest possible version.
const VERSION_STEP_MAX: u64 = 1_000_000;

/// How long this node waits for the author's node to store an element, before storing the element itself.
const TAKEOVER_DELAY: Duration = Duration::from_millis(1500);

/// The memory that an element takes in addition to its JSON, in bytes: its id in three places, and the maps' entries.
const ELEMENT_MEMORY: usize = 400;

/// Why a client's elements were rejected.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum DrawError {
    /// The whiteboard has too many elements.
    TooMany,
    /// Too many deleted elements are waiting to be stored.
    TooManyDeleted,
    /// The elements of the whiteboard are too large in total.
    TooLarge,
    /// The whiteboards of the meeting are too large in total.
    MeetingFull,
    /// The element at this position in the request has a version far above the previous one.
    Version(usize),
    /// The open whiteboards of the meeting's creator have used up their share of the memory.
    NoMemory,
    /// An element is on a page that the client may not read.
    HiddenPage,
    /// The directory takes no new content for this meeting.
    Rejected(Rejection),
}

/// Where an element comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    /// A client of this node, by the key of its connection.
    Client(u64),
    /// Another node.
    Node,
    /// The directory.
    Directory,
}

#[derive(Debug)]
pub(super) struct LiveWhiteboard {
    pub(super) meeting: MeetingId,
    id: WhiteboardId,
    elements: BTreeMap<ElementId, LiveElement>,
    /// The element ids, keyed by the number of their latest change.
    changes: BTreeMap<u64, ElementId>,
    last_change: u64,
    /// The number of elements that are not deleted, and their size in JSON.
    count: usize,
    bytes: usize,
    /// The checksum of each page that has had elements. Those without a page are under `None`.
    checksums: BTreeMap<Option<u16>, u32>,
    is_deck: bool,
    top: Top,
    /// The elements that the directory does not have yet, each with the time when this node must store it.
    unstored: BTreeMap<ElementId, Instant>,
    /// The directory revision up to which this copy is complete.
    revision: u64,
}

#[derive(Debug)]
struct LiveElement {
    element: Element,
    /// See [`Element::hash`].
    hash: u32,
    /// `None` if the whiteboard is no deck, or the element is deleted.
    page: Option<u16>,
    change: u64,
    /// The client that drew this version, and so does not need to receive it.
    drawn_by: Option<u64>,
}

impl LiveElement {
    /// The element's contribution to the checksum. Deleted elements contribute nothing, because some copies have
    /// already dropped them.
    const fn share(&self) -> u32 {
        if self.element.json.is_some() { self.hash } else { 0 }
    }
}

impl LiveWhiteboard {
    /// Reads a whiteboard from the directory.
    pub(super) fn load(state: &State, meeting: MeetingId, id: WhiteboardId, now: Instant) -> Self {
        let is_deck = state.whiteboard(meeting, id).is_some_and(|one| one.slides.is_some());
        let mut new = Self { is_deck, ..Self::empty(meeting, id) };
        new.follow(state, now);
        new
    }

    fn empty(meeting: MeetingId, id: WhiteboardId) -> Self {
        Self {
            meeting,
            id,
            elements: BTreeMap::new(),
            changes: BTreeMap::new(),
            last_change: 0,
            count: 0,
            bytes: 0,
            checksums: BTreeMap::new(),
            is_deck: false,
            top: Top::default(),
            unstored: BTreeMap::new(),
            revision: 0,
        }
    }

    /// Merges the elements that the directory has stored since the last call. Returns whether anything changed.
    pub(super) fn follow(&mut self, state: &State, now: Instant) -> bool {
        let (before, since) = (self.last_change, self.revision);
        self.revision = since.max(state.revision());
        for (id, stored) in state.elements_since(self.id, since) {
            let known = self.elements.get(id).map(|known| known.element.version);
            if known.is_none_or(|known| known < stored.version)
                && let Some(element) = Element::from_stored(id, stored)
            {
                self.merge(element, Origin::Directory);
            }
            if known.is_none_or(|known| known <= stored.version) {
                self.unstored.remove(id);
            } else if let Some(at) = self.unstored.get_mut(id).filter(|at| **at > now) {
                // Postpone the takeover: the element is still being drawn, and the author's node is still storing it.
                *at = now + TAKEOVER_DELAY;
            }
        }
        self.last_change != before
    }

    /// Discards deleted elements that the directory has already discarded. Must not be called while a request to store
    /// elements is in flight.
    pub(super) fn forget_deleted(&mut self, state: &State) {
        if self.elements.len() - self.count <= DELETED_MAX {
            return;
        }
        let is_forgotten = |(id, known): &(&ElementId, &LiveElement)| {
            known.element.json.is_none() && !self.unstored.contains_key(*id) && state.element(self.id, id).is_none()
        };
        let forgotten = self.elements.iter().filter(is_forgotten).map(|(id, known)| (id.clone(), known.change));
        for (id, change) in forgotten.collect::<Vec<_>>() {
            self.elements.remove(&id);
            self.changes.remove(&change);
        }
    }

    /// The approximate memory that this copy takes, in bytes.
    pub(super) fn memory(&self) -> usize {
        self.bytes + self.elements.len() * ELEMENT_MEMORY
    }

    /// Whether one of these elements is new, or larger than its known version.
    pub(super) fn grows_by(&self, elements: &[Element]) -> bool {
        let size = |element: &Element| element.json.as_ref().map_or(0, |json| json.len());
        elements.iter().any(|one| self.elements.get(&one.id).is_none_or(|known| size(one) > size(&known.element)))
    }

    fn page_of(&self, element: &Element) -> Option<u16> {
        element.json.as_deref().filter(|_| self.is_deck).map(page_of)
    }

    /// The pages that a new version of an element changes: the one that it is on, and the one that it was on.
    pub(super) fn pages_changed_by(&self, element: &Element) -> impl Iterator<Item = u16> {
        self.page_of(element).into_iter().chain(self.elements.get(&element.id).and_then(|known| known.page))
    }

    /// The pages that have had elements.
    pub(super) fn pages(&self) -> impl Iterator<Item = u16> {
        self.checksums.keys().flatten().copied()
    }

    /// Applies a client's elements, either all or none. Returns the ones that were newer than the known versions.
    pub(super) fn draw(
        &mut self,
        state: &State,
        mut elements: Vec<Element>,
        client: u64,
        now: Instant,
    ) -> Result<Vec<Element>, DrawError> {
        let number = |id: &ElementId| self.elements.get(id).map_or(0, |known| known.element.version.number);
        let is_too_high = |one: &Element| one.version.number > number(&one.id).saturating_add(VERSION_STEP_MAX);
        if let Some(place) = elements.iter().position(is_too_high) {
            return Err(DrawError::Version(place));
        }
        self.stack(&mut elements);
        let size = |element: Option<&Element>| element.and_then(|one| one.json.as_ref()).map_or(0, |json| json.len());
        let old = |one: &Element| self.elements.get(&one.id).map(|known| &known.element);
        let added = elements.iter().filter(|one| size(Some(one)) > 0 && size(old(one)) == 0).count();
        let grown: usize = elements.iter().map(|one| size(Some(one)).saturating_sub(size(old(one)))).sum();
        let unknown = elements.iter().filter(|one| !self.elements.contains_key(&one.id)).count();
        let limits = [
            (added > 0 && self.count + added > WHITEBOARD_ELEMENTS_MAX, DrawError::TooMany),
            (unknown > 0 && self.elements.len() + unknown > KNOWN_MAX, DrawError::TooManyDeleted),
            (grown > 0 && state.drawn_bytes(self.meeting) > DRAWN_BYTES_MAX, DrawError::MeetingFull),
            (grown > 0 && self.bytes + grown > JSON_BYTES_MAX, DrawError::TooLarge),
        ];
        if let Some((_, error)) = limits.into_iter().find(|(is_exceeded, _)| *is_exceeded) {
            return Err(error);
        }
        let mut newer = Vec::with_capacity(elements.len());
        for element in elements {
            if self.merge(element.clone(), Origin::Client(client)) {
                self.unstored.insert(element.id.clone(), now);
                newer.push(element);
            }
        }
        Ok(newer)
    }

    /// Gives an `index` to the elements that have none: a known element keeps its place, and a new one goes on top.
    fn stack(&self, elements: &mut [Element]) {
        let mut top = self.top.clone();
        for element in elements.iter_mut().filter(|element| element.json.is_some()) {
            if let Some(index) = element.index() {
                top.raise_to(&index);
                continue;
            }
            let index = match self.elements.get(&element.id).map(|known| &known.element) {
                Some(known) if known.version >= element.version => continue,
                Some(known) if known.json.is_some() => known.index().unwrap_or_else(|| DEFAULT_INDEX.to_owned()),
                Some(_) | None => top.above(),
            };
            top.raise_to(&index);
            if let Some(stacked) = element.with_index(&index) {
                *element = stacked;
            }
        }
    }

    /// Merges elements from another node's clients. Returns whether anything changed.
    pub(super) fn receive(&mut self, elements: &[Element], now: Instant) -> bool {
        let before = self.last_change;
        for element in elements {
            if self.merge(element.clone(), Origin::Node) {
                self.unstored.entry(element.id.clone()).or_insert(now + TAKEOVER_DELAY);
            }
        }
        self.last_change != before
    }

    /// Merges an element. Returns whether it is newer than the known version.
    fn merge(&mut self, mut element: Element, origin: Origin) -> bool {
        if let Some(known) = self.elements.get(&element.id) {
            if known.element.version >= element.version {
                return false;
            }
            if origin != Origin::Directory {
                element.inherit(&known.element);
            }
            self.checksums.entry(known.page).and_modify(|sum| *sum = sum.wrapping_sub(known.share()));
            self.count -= usize::from(known.element.json.is_some());
            self.bytes -= known.element.json.as_ref().map_or(0, |json| json.len());
            self.changes.remove(&known.change);
        }
        if element.json.is_some() {
            self.top.raise_to(element.index().as_deref().unwrap_or(DEFAULT_INDEX));
        }
        self.last_change += 1;
        let drawn_by = if let Origin::Client(client) = origin { Some(client) } else { None };
        let (id, hash, change) = (element.id.clone(), element.hash(), self.last_change);
        let new = LiveElement { page: self.page_of(&element), element, hash, change, drawn_by };
        let sum = self.checksums.entry(new.page).or_default();
        *sum = sum.wrapping_add(new.share());
        self.count += usize::from(new.element.json.is_some());
        self.bytes += new.element.json.as_ref().map_or(0, |json| json.len());
        self.changes.insert(change, id.clone());
        self.elements.insert(id, new);
        true
    }

    /// Takes the elements that are due to be stored by this node.
    pub(super) fn take_due(&mut self, now: Instant) -> Vec<Element> {
        let due: BTreeSet<ElementId> =
            self.unstored.iter().filter(|(_, at)| **at <= now).map(|(id, _)| id.clone()).collect();
        self.unstored.retain(|id, _| !due.contains(id));
        due.iter().filter_map(|id| self.elements.get(id)).map(|known| known.element.clone()).collect()
    }

    /// Requeues elements after a failed attempt to store them.
    pub(super) fn retry(&mut self, elements: &[Element], state: &State, now: Instant) {
        for element in elements {
            let is_stored = state.element(self.id, &element.id).is_some_and(|stored| stored.version >= element.version);
            if !is_stored {
                self.unstored.entry(element.id.clone()).or_insert(now);
            }
        }
    }

    pub(super) fn has_unstored(&self) -> bool {
        !self.unstored.is_empty()
    }

    /// The elements changed after change `seen`, oldest first, each with its change number and its page. Omits versions
    /// drawn by `client` and versions with a `known` hash.
    pub(super) fn changes_since(
        &self,
        seen: u64,
        client: Option<u64>,
        known: &BTreeSet<u32>,
    ) -> impl Iterator<Item = (u64, Option<u16>, &Element)> {
        let changes = self.changes.range(seen + 1..).filter_map(|(change, id)| Some((*change, self.elements.get(id)?)));
        let is_news =
            move |one: &LiveElement| (client.is_none() || one.drawn_by != client) && !known.contains(&one.hash);
        changes.filter(move |(_, one)| is_news(one)).map(|(change, one)| (change, one.page, &one.element))
    }

    /// The hashes that match no current element version on this node.
    pub(super) fn unknown(&self, hashes: &BTreeSet<u32>) -> Vec<u32> {
        let here: BTreeSet<u32> = self.elements.values().map(|known| known.hash).collect();
        hashes.difference(&here).copied().collect()
    }

    /// The elements whose current version the directory did not have at `revision`.
    pub(super) fn newer_than(&self, state: &State, revision: u64) -> Vec<Element> {
        let is_newer = |known: &&LiveElement| {
            state.element(self.id, &known.element.id).is_none_or(|stored| {
                let is_stored_since = stored.version == known.element.version && stored.revision > revision;
                is_stored_since || stored.version < known.element.version
            })
        };
        self.elements.values().filter(is_newer).map(|known| known.element.clone()).collect()
    }

    /// The directory revision up to which this copy is complete.
    pub(super) const fn revision(&self) -> u64 {
        self.revision
    }

    pub(super) const fn last_change(&self) -> u64 {
        self.last_change
    }

    /// The checksum of the elements that are not on one of the `hidden` pages.
    pub(super) fn checksum(&self, hidden: &BTreeSet<u16>) -> u32 {
        let visible = self.checksums.iter().filter(|(page, _)| page.is_none_or(|page| !hidden.contains(&page)));
        visible.fold(0, |all, (_, sum)| all.wrapping_add(*sum))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use plenary_directory::clock::Clock;
    use plenary_directory::directory::Directory;
    use plenary_directory::local::Local;
    use plenary_directory::model::{ElementVersion, ParticipantId, RoomId};
    use plenary_directory::state::{Command, NewMeeting, WhiteboardCommand};
    use uuid::Uuid;

    use super::*;

    fn whiteboard() -> LiveWhiteboard {
        LiveWhiteboard::empty(MeetingId::from_uuid(Uuid::nil()), WhiteboardId::from_uuid(Uuid::nil()))
    }

    /// Creates a test element whose JSON has `bytes` bytes. A size of 0 creates a deleted element.
    fn element(id: usize, number: u64, bytes: usize) -> Element {
        let version = ElementVersion { number, nonce: 1 };
        let author = Some(ParticipantId::from_uuid(Uuid::nil()));
        let json = (bytes > 0).then(|| "x".repeat(bytes).into());
        Element { id: id.to_string().parse().expect("an id"), version, author, editors: Vec::new(), json }
    }

    #[test]
    fn a_full_whiteboard_takes_changes_and_deletions_but_nothing_new() {
        let (mut live, state, now) = (whiteboard(), State::default(), Instant::now());
        let all = (0..WHITEBOARD_ELEMENTS_MAX).map(|id| element(id, 1, 10)).collect();
        assert_eq!(live.draw(&state, all, 1, now).map(|drawn| drawn.len()), Ok(WHITEBOARD_ELEMENTS_MAX));
        let new = || vec![element(WHITEBOARD_ELEMENTS_MAX, 1, 10)];
        assert_eq!(live.draw(&state, new(), 1, now), Err(DrawError::TooMany));
        for change in [element(0, 2, 20), element(0, 3, 0)] {
            assert_eq!(live.draw(&state, vec![change.clone()], 1, now), Ok(vec![change]));
        }
        assert_eq!(live.draw(&state, new(), 1, now), Ok(new()));
        let huge = vec![element(1, 2, JSON_BYTES_MAX)];
        assert_eq!(live.draw(&state, huge, 1, now), Err(DrawError::TooLarge));
    }

    #[test]
    fn elements_without_an_index_go_on_top_in_their_order_and_stay_there() {
        let (mut live, state, now) = (whiteboard(), State::default(), Instant::now());
        let with = |id, number, json: &str| Element { json: Some(json.into()), ..element(id, number, 1) };
        // An earlier release has stored the first of these.
        live.receive(&[with(7, 1, "{}"), with(8, 1, r#"{"index":"ayV"}"#)], now);
        let mut draw = |elements| -> Vec<String> {
            live.draw(&state, elements, 1, now).expect("there is room").iter().filter_map(Element::index).collect()
        };
        assert_eq!(draw(vec![with(3, 1, "{}"), with(2, 1, r#"{"index":null}"#)]), ["az", "b00"]);
        assert_eq!(draw(vec![with(3, 2, "{}"), with(7, 2, "{}"), with(1, 1, "{}")]), ["az", "a0", "b01"]);
        assert_eq!(draw(vec![with(5, 1, r#"{"index":"b20"}"#), with(4, 1, "{}")]), ["b20", "b21"]);
    }

    #[test]
    fn nobody_can_make_an_element_unchangeable() {
        let (mut live, state, now) = (whiteboard(), State::default(), Instant::now());
        let drawn = vec![element(0, 1, 10), element(1, u64::MAX, 10)];
        assert_eq!(live.draw(&state, drawn, 1, now), Err(DrawError::Version(1)));
        assert_eq!(live.last_change(), 0, "all of a request or nothing");
    }

    #[test]
    fn the_node_of_the_client_stores_what_it_draws_and_others_only_if_that_fails() {
        let (state, now) = (State::default(), Instant::now());
        let (mut near, mut far) = (whiteboard(), whiteboard());
        let drawn = near.draw(&state, vec![element(0, 1, 10)], 1, now).expect("there is room");
        assert!(far.receive(&drawn, now));
        assert!(!far.receive(&drawn, now), "it is known");
        assert_eq!((near.take_due(now), far.take_due(now)), (drawn.clone(), Vec::new()));
        assert_eq!(far.take_due(now + TAKEOVER_DELAY), drawn);
        near.retry(&drawn, &state, now);
        assert_eq!(near.take_due(now), drawn, "there was no quorum");
        assert!(!near.has_unstored());
    }

    #[tokio::test]
    async fn an_element_still_being_drawn_is_left_to_the_authors_node() {
        let (meeting, whiteboard) = (MeetingId::from_uuid(Uuid::nil()), WhiteboardId::from_uuid(Uuid::nil()));
        let (tenant, ada) = ("campus".parse().expect("a tenant"), "ada".parse().expect("a user"));
        let new = NewMeeting::new(meeting, RoomId::from_uuid(Uuid::nil()), tenant, ada, "Planning");
        let (name, creator, annotates, is_shown, room) = ("Ideas".into(), None, None, false, None);
        let create = WhiteboardCommand::Create { meeting, whiteboard, name, creator, annotates, is_shown, room };
        let elements = vec![element(0, 1, 10).to_stored()];
        let store = WhiteboardCommand::Draw { meeting, whiteboard, elements };
        let directory = Local::new(Clock::system());
        for command in [Command::CreateMeeting(Arc::new(new)), Command::Whiteboard(create)] {
            directory.propose(None, command).await.expect("possible");
        }

        let now = Instant::now();
        let mut live = LiveWhiteboard::load(&directory.read_local(), meeting, whiteboard, now);
        assert!(live.receive(&[element(0, 1, 10), element(0, 2, 20)], now));
        directory.propose(None, Command::Whiteboard(store)).await.expect("possible");
        let later = now + TAKEOVER_DELAY / 2;
        assert!(!live.follow(&directory.read_local(), later), "an older version is stored");
        assert!(live.take_due(now + TAKEOVER_DELAY).is_empty());
        assert_eq!(live.take_due(later + TAKEOVER_DELAY), [element(0, 2, 20)], "nothing more has come from that node");
    }

    #[test]
    fn deleted_elements_are_forgotten_once_they_are_stored_and_the_directory_has_forgotten_them() {
        let (mut live, state, now) = (whiteboard(), State::default(), Instant::now());
        let deleted = |from| -> Vec<Element> { (from..from + 1000).map(|id| element(id, 1, 0)).collect() };
        for from in (0..KNOWN_MAX).step_by(1000) {
            live.draw(&state, deleted(from), 1, now).expect("there is room");
        }
        live.draw(&state, vec![element(0, 2, 10)], 1, now).expect("it is known");
        assert_eq!(live.draw(&state, deleted(KNOWN_MAX), 1, now), Err(DrawError::TooManyDeleted));
        live.forget_deleted(&state);
        assert_eq!(live.elements.len(), KNOWN_MAX, "they have to be stored");
        live.take_due(now);
        live.forget_deleted(&state);
        assert_eq!((live.elements.len(), live.changes.len()), (1, 1));
    }

    #[test]
    fn clients_get_the_latest_versions_that_they_have_not_drawn_themselves() {
        let (mut live, state, now) = (whiteboard(), State::default(), Instant::now());
        for (client, version, own) in [(1, 1, 1), (2, 2, 2), (1, 3, 1)] {
            live.draw(&state, vec![element(0, version, 10), element(own, 1, 10)], client, now).expect("room");
        }
        let seen = |client, known: &[Element]| -> Vec<String> {
            let known = known.iter().map(Element::hash).collect();
            let changes = live.changes_since(0, client, &known);
            changes.map(|(_, _, one)| format!("{} {}", one.id, one.version.number)).collect()
        };
        assert_eq!(seen(Some(1), &[]), ["2 1"]);
        assert_eq!(seen(Some(2), &[]), ["1 1", "0 3"]);
        assert_eq!(seen(None, &[]), ["1 1", "2 1", "0 3"]);
        let known = [element(0, 2, 10), element(1, 1, 10), element(3, 1, 10)];
        assert_eq!(seen(None, &known), ["2 1", "0 3"], "what a client has is left out");
        let mut unknown = [known[0].hash(), known[2].hash()];
        unknown.sort_unstable();
        let hashes = known.iter().map(Element::hash).collect();
        assert_eq!(live.unknown(&hashes), unknown, "an older version, and an element that is not here");
    }
}
