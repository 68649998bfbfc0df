//! Writes shared notes as a Yjs client does.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};

use super::campus::text;
use super::socket::Client;

/// A Yjs client id and a clock.
pub(crate) type Id = (u64, u64);

fn number(number: u64) -> Vec<u8> {
    let groups = u64::from(number.max(1).ilog2() / 7);
    (0..=groups).map(|group| (number >> (7 * group)).to_le_bytes()[0] & 0x7f | u8::from(group < groups) << 7).collect()
}

/// An update that inserts a text after a character, or into an empty document.
pub(crate) fn insertion((client, clock): Id, after: Option<Id>, text: &str) -> Vec<u8> {
    let place = after.map_or_else(
        || b"\x04\x01\x05notes".to_vec(),
        |(client, clock)| [vec![0x84], number(client), number(clock)].concat(),
    );
    [vec![1, 1], number(client), number(clock), place, number(text.len() as u64), text.into(), vec![0]].concat()
}

/// An update that inserts a text before a character, as an undo does before the deleted original.
pub(crate) fn insertion_before((client, clock): Id, before: Id, text: &str) -> Vec<u8> {
    let place = [vec![0x44], number(before.0), number(before.1)].concat();
    [vec![1, 1], number(client), number(clock), place, number(text.len() as u64), text.into(), vec![0]].concat()
}

pub(crate) fn deletion((client, clock): Id, count: u64) -> Vec<u8> {
    [vec![0, 1], number(client), vec![1], number(clock), number(count)].concat()
}

/// The update in a notification, in which its texts can be found.
pub(crate) fn update_of(frame: &Value) -> String {
    String::from_utf8_lossy(&BASE64_STANDARD.decode(frame["update"].as_str().unwrap_or_default()).expect("base64"))
        .into()
}

/// A client that has its room's notes open.
pub(crate) struct Editor {
    pub(crate) client: Client,
    pub(crate) notes: String,
    pub(crate) id: u64,
    /// What it got on opening them.
    pub(crate) first: String,
    sequence: u32,
}

impl Editor {
    pub(crate) async fn open(mut client: Client) -> Self {
        let reply = client.ask(json!({"type": "open_notes"})).await;
        assert_eq!(reply["type"], "ok", "{reply}");
        let frame = client.until("the notes", |frame| frame["synced"].is_object()).await;
        let id = frame["synced"]["first_client_id"].as_u64().expect("a number");
        Self { client, notes: text(&frame["notes"]), id, first: update_of(&frame), sequence: 0 }
    }

    pub(crate) async fn edit(&mut self, update: &[u8], fill_gaps: bool) -> Value {
        self.sequence += 1;
        let (notes, update) = (&self.notes, BASE64_STANDARD.encode(update));
        let edit = json!({"type": "edit_notes", "notes": notes, "sequence": self.sequence, "update": update, "fill_gaps": fill_gaps});
        self.client.ask(edit).await
    }

    pub(crate) async fn saved(&mut self) {
        let sequence = self.sequence;
        self.client.until("the edit to be saved", |frame| frame["saved"] == sequence).await;
    }

    /// Makes an edit, and waits until it is saved.
    pub(crate) async fn save(&mut self, update: &[u8]) {
        let reply = self.edit(update, false).await;
        assert_eq!(reply["type"], "ok", "{reply}");
        self.saved().await;
    }

    /// Makes this client's first insertion.
    pub(crate) async fn write(&mut self, after: Option<Id>, text: &str) {
        self.save(&insertion((self.id, 0), after, text)).await;
    }

    pub(crate) async fn sees(&mut self, text: &str) {
        self.client.until(text, |frame| update_of(frame).contains(text)).await;
    }
}
