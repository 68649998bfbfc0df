//! A participant's copy of a whiteboard, merged with a node's copy as in the client library. This module does no I/O.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use plenary_protocol::Drawing;
use serde_json::{Map, Value};

/// The maximum size of the elements in one request, in bytes of JSON. A single larger element is sent alone.
const REQUEST_BYTES: usize = 60_000;

/// A version of an element. The highest one wins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Version {
    number: u64,
    nonce: Reverse<u64>,
}

#[derive(Debug)]
struct Element {
    version: Version,
    content: Map<String, Value>,
    /// Whether the owner of this copy drew this version.
    is_own: bool,
    /// Whether this version has yet to be sent to the node.
    is_unsent: bool,
}

/// A copy of a whiteboard.
#[derive(Debug, Default)]
pub(super) struct Board {
    elements: BTreeMap<String, Element>,
    /// The sum of the hashes of all elements.
    checksum: u32,
    /// Whether the node has sent all its elements on the current connection.
    is_loaded: bool,
    /// Elements that the node has reported as missing or different.
    lacking: BTreeSet<String>,
}

impl Version {
    /// The version that an element contains.
    pub(super) fn of(element: &Map<String, Value>) -> Option<Self> {
        let number = |field: &str| element.get(field).and_then(Value::as_u64);
        Some(Self { number: number("version")?, nonce: Reverse(number("versionNonce")?) })
    }

    /// 32-bit FNV-1a of the text that the protocol describes.
    fn hash(self, id: &str) -> u32 {
        let text = format!("{id} {} {}", self.number, self.nonce.0);
        text.bytes().fold(0x811c_9dc5, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193))
    }
}

impl Board {
    /// Draws a new version of an element.
    pub(super) fn draw(&mut self, id: &str, mut content: Map<String, Value>, nonce: u32) {
        let number = self.elements.get(id).map_or(1, |known| known.version.number + 1);
        content.extend([
            ("id".to_owned(), id.into()),
            ("version".to_owned(), number.into()),
            ("versionNonce".to_owned(), nonce.into()),
        ]);
        let version = Version { number, nonce: Reverse(nonce.into()) };
        self.put(id.to_owned(), Element { version, content, is_own: true, is_unsent: true });
    }

    /// Changes an element of another person, if there is one.
    pub(super) fn change_other(&mut self, place: usize, nonce: u32) {
        let others: Vec<&String> = self.elements.iter().filter(|(_, one)| !one.is_own).map(|(id, _)| id).collect();
        let Some(id) = others.get(place % others.len().max(1)).copied().cloned() else { return };
        let mut content = self.elements[&id].content.clone();
        content.insert("x".to_owned(), nonce.into());
        self.draw(&id, content, nonce);
    }

    fn put(&mut self, id: String, element: Element) {
        let before = self.elements.get(&id).map_or(0, |known| known.version.hash(&id));
        self.checksum = self.checksum.wrapping_sub(before).wrapping_add(element.version.hash(&id));
        self.elements.insert(id, element);
    }

    /// Marks the board as not loaded, because the state of the node on a new connection is unknown.
    pub(super) const fn begin(&mut self) {
        self.is_loaded = false;
    }

    /// The hashes of all elements.
    pub(super) fn hashes(&self) -> Vec<u32> {
        self.elements.iter().map(|(id, element)| element.version.hash(id)).collect()
    }

    /// Merges elements from a node.
    pub(super) fn receive(&mut self, Drawing { reset, unknown, elements, more, .. }: Drawing) {
        if reset {
            self.lacking = self.elements.keys().cloned().collect();
        }
        if let Some(unknown) = unknown {
            let unknown: BTreeSet<u32> = unknown.into_iter().collect();
            let is_unknown = |(id, one): &(&String, &Element)| unknown.contains(&one.version.hash(id));
            self.lacking = self.elements.iter().filter(is_unknown).map(|(id, _)| id.clone()).collect();
        }
        for content in elements {
            let (Some(id), Some(version)) = (content.get("id").and_then(Value::as_str), Version::of(&content)) else {
                continue;
            };
            let (id, known) = (id.to_owned(), self.elements.get(id).map(|known| known.version));
            if known <= Some(version) {
                self.lacking.remove(&id);
            }
            if known < Some(version) {
                self.put(id, Element { version, content, is_own: false, is_unsent: false });
            }
        }
        if more {
            return;
        }
        self.is_loaded = true;
        for id in std::mem::take(&mut self.lacking) {
            self.elements.entry(id).and_modify(|element| element.is_unsent = true);
        }
    }

    /// The next elements to send, as many as fit into a request. Empty until the node has sent its state.
    pub(super) fn take_unsent(&mut self) -> Vec<Map<String, Value>> {
        let (mut taken, mut bytes) = (Vec::new(), 0);
        for element in self.elements.values_mut().filter(|element| self.is_loaded && element.is_unsent) {
            bytes += Value::Object(element.content.clone()).to_string().len();
            if bytes > REQUEST_BYTES && !taken.is_empty() {
                break;
            }
            element.is_unsent = false;
            taken.push(element.content.clone());
        }
        taken
    }

    /// Marks these elements as unsent again.
    pub(super) fn take_back(&mut self, elements: &[Map<String, Value>]) {
        for id in elements.iter().filter_map(|element| element.get("id").and_then(Value::as_str)) {
            self.elements.entry(id.to_owned()).and_modify(|element| element.is_unsent = true);
        }
    }

    pub(super) const fn is_loaded(&self) -> bool {
        self.is_loaded
    }

    /// A digest that is equal for equal copies, and almost never equal for different ones.
    pub(super) fn digest(&self) -> (usize, u32) {
        (self.elements.len(), self.checksum)
    }

    /// The versions of all elements.
    pub(super) fn versions(&self) -> BTreeMap<String, Version> {
        self.elements.iter().map(|(id, element)| (id.clone(), element.version)).collect()
    }

    /// The versions that others have drawn.
    pub(super) fn of_others(&self) -> impl Iterator<Item = (&String, Version)> {
        self.elements.iter().filter(|(_, element)| !element.is_own).map(|(id, element)| (id, element.version))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Simulates the response of a node that holds the board `node` to a client that has the hashes `known`.
    fn answer(node: &Board, known: &[u32]) -> Drawing {
        let here = |hash: &u32| node.elements.iter().any(|(id, one)| one.version.hash(id) == *hash);
        let news = node.elements.iter().filter(|(id, one)| !known.contains(&one.version.hash(id)));
        Drawing {
            whiteboard: String::new(),
            reset: known.is_empty(),
            unknown: (!known.is_empty()).then(|| known.iter().copied().filter(|hash| !here(hash)).collect()),
            elements: news.map(|(_, one)| one.content.clone()).collect(),
            more: false,
            checksum: None,
        }
    }

    #[test]
    fn both_sides_send_what_the_other_one_lacks() {
        let (mut ada, mut node) = (Board::default(), Board::default());
        ada.draw("a", Map::new(), 1);
        assert!(ada.take_unsent().is_empty(), "nothing is known of the node yet");
        for round in 0..3 {
            ada.begin();
            let known = ada.hashes();
            ada.receive(answer(&node, &known));
            let sent = ada.take_unsent();
            assert_eq!(sent.len(), if round == 0 { 1 } else { 2 }, "{sent:?}");
            node.receive(Drawing { elements: sent, unknown: None, reset: false, ..answer(&node, &[]) });
            assert_eq!((ada.digest(), ada.versions()), (node.digest(), node.versions()));
            // Both change the same element. The lower nonce wins.
            ada.draw("a", Map::new(), 1);
            node.draw("a", Map::new(), 2);
            ada.draw("mine", Map::new(), round);
            node.draw(&format!("yours {round}"), Map::new(), round);
            assert_ne!(ada.digest(), node.digest());
        }
        assert_eq!(ada.of_others().count(), 2);
    }
}
