//! A page and all that is on it have one audience.

use serde_json::{Value, json};

use super::{Deck, meeting};
use crate::support::campus::{succeed, text};
use crate::support::recorder::Recorder;
use crate::support::socket::{Client, LiveServer};

impl Deck<'_> {
    /// Puts a version of an element on a page, and returns the reply.
    async fn draw(&self, client: &mut Client, id: &str, version: u32, page: u32) -> Value {
        let y = (page - 1) * 4_000 + 100;
        let element = json!({"id": id, "version": version, "versionNonce": 1, "type": "rectangle", "y": y, "width": 9, "height": 9});
        client.ask(json!({"type": "draw", "whiteboard": self.id, "elements": [element]})).await
    }

    /// Draws on each page an element that is named after it, and waits until they are stored.
    async fn fill(&self, open: &LiveServer, client: &mut Client) {
        for page in 1..=self.pages {
            assert_eq!(self.draw(client, &format!("on-{page}"), 1, page.into()).await["type"], "ok");
        }
        open.until(|state| state.elements(self.id.parse().expect("an id")).count() == usize::from(self.pages)).await;
    }

    async fn open(&self, client: &mut Client) -> Value {
        client.send(json!({"type": "open_whiteboard", "whiteboard": self.id})).await;
        client.push("drawing").await
    }

    async fn by_host(&self, method: &str, path: &str, body: Value) -> Value {
        succeed(self.world, method, &format!("meeting/{}/{path}", self.meeting), Some(&self.world.token("host")), body)
            .await
    }
}

fn ids(drawing: &Value) -> Vec<String> {
    drawing["elements"].as_array().expect("a list").iter().map(|element| text(&element["id"])).collect()
}

/// The documented checksum of the first versions of these elements.
fn checksum(ids: &[&str]) -> u32 {
    let step = |hash: u32, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193);
    ids.iter().map(|id| format!("{id} 1 1").bytes().fold(0x811c_9dc5, step)).fold(0, u32::wrapping_add)
}

#[tokio::test]
async fn drawings_arrive_when_their_page_is_shown() {
    let open = LiveServer::new().await;
    let meeting = meeting(&open.world).await;
    let (mut host, _) = open.joined(&meeting, "host").await;
    let (mut ada, _) = open.joined(&meeting, "ada").await;
    let deck = Deck::new(&open.world, &meeting, "host", 3).await;
    deck.fill(&open, &mut host).await;
    deck.show("host", 1).await;
    assert_eq!(ids(&deck.open(&mut host).await), ["on-1", "on-2", "on-3"]);
    let first = deck.open(&mut ada).await;
    assert_eq!((ids(&first), &first["checksum"]), (vec!["on-1".to_owned()], &json!(checksum(&["on-1"]))));

    deck.draw(&mut host, "later", 1, 2).await;
    deck.turn(&mut host, 3).await;
    let next = ada.push("drawing").await;
    assert_eq!((ids(&next), &next["checksum"]), (vec!["on-3".to_owned()], &json!(checksum(&["on-1", "on-3"]))));

    for (id, page) in [("new", 2), ("on-1", 2), ("on-2", 1)] {
        assert_eq!(deck.draw(&mut ada, id, 2, page).await["code"], "ACCESS_DENIED", "{id} to page {page}");
    }
    assert_eq!(deck.draw(&mut ada, "on-1", 2, 3).await["type"], "ok");
}

#[tokio::test]
async fn the_list_names_the_readable_pages_that_have_drawings() {
    let open = LiveServer::new().await;
    let meeting = meeting(&open.world).await;
    let (mut host, _) = open.joined(&meeting, "host").await;
    let (_ada, _) = open.joined(&meeting, "ada").await;
    let deck = Deck::new(&open.world, &meeting, "host", 3).await;
    deck.show("host", 1).await;
    deck.show("host", 2).await;
    for (id, page) in [("shown", 2), ("unshown", 3)] {
        assert_eq!(deck.draw(&mut host, id, 1, page).await["type"], "ok");
    }
    open.until(|state| state.elements(deck.id.parse().expect("an id")).count() == 2).await;
    for (user, pages) in [("host", json!([2, 3])), ("ada", json!([2]))] {
        assert_eq!(deck.get(user, "/slides").await.json()["data"]["pages_with_drawings"], pages);
    }
}

#[tokio::test]
async fn a_page_of_one_breakout_room_reaches_no_other() {
    let open = LiveServer::new().await;
    let meeting = meeting(&open.world).await;
    let (mut host, hosts) = open.joined(&meeting, "host").await;
    let (_ada, adas) = open.joined(&meeting, "ada").await;
    let (mut bob, bobs) = open.joined(&meeting, "bob").await;
    let deck = Deck::new(&open.world, &meeting, "host", 2).await;
    deck.fill(&open, &mut host).await;
    deck.show("host", 1).await;
    let rooms = deck.by_host("POST", "breakout-rooms", json!({"count": 2})).await["rooms"].take();
    let assign = async |joined: &Value, room: usize| {
        let assignment = json!({"participant_ids": [joined["participant"]], "room_id": rooms[room]["id"]});
        deck.by_host("POST", "breakout-rooms/assign", assignment).await;
    };
    for (joined, room) in [(&hosts, 0), (&adas, 0), (&bobs, 1)] {
        assign(joined, room).await;
    }
    deck.by_host("PATCH", "breakout-rooms", json!({"open": true})).await;
    deck.show("host", 2).await;

    let list = bob.until("the turn", |frame| frame["whiteboards"][0]["room"] == rooms[0]["id"]).await;
    assert_eq!(list["whiteboards"][0]["slides"].get("current"), None);
    assert_eq!(deck.readable(&open.world.token("ada")).await, [1, 2]);
    assert_eq!(deck.readable(&open.world.token("bob")).await, [1]);
    assert_eq!(ids(&deck.open(&mut bob).await), ["on-1"]);
    for path in [deck.path(""), deck.path("/export"), format!("/api/meeting/{meeting}/whiteboards")] {
        let answer = open.world.ask("GET", &path, Some(&open.world.token("bob")), None).await;
        let reveals = answer.text.contains("Page 2") || answer.text.contains("on-2");
        assert!(answer.status.is_success() && !reveals, "{path}: {}", answer.text);
    }

    assign(&bobs, 0).await;
    assert_eq!(ids(&bob.push("drawing").await), ["on-2"]);
}

#[tokio::test]
async fn a_recording_has_only_the_drawings_on_its_pages() {
    let open = LiveServer::new().await;
    let meeting = meeting(&open.world).await;
    let (mut host, hosts) = open.joined(&meeting, "host").await;
    let deck = Deck::new(&open.world, &meeting, "host", 3).await;
    deck.fill(&open, &mut host).await;
    deck.show("host", 1).await;
    deck.show("host", 2).await;
    let recording = text(&deck.by_host("POST", "recordings/start", json!({})).await["id"]);
    deck.by_host("POST", "recordings/consent", json!({"consent": true})).await;
    Recorder::assigned(&open.world, &meeting, &recording).await.finish(&text(&hosts["participant"])).await;
    let details = deck.by_host("GET", &format!("recordings/{recording}"), Value::Null).await;
    let url = text(&details["whiteboards"][0]["url"]);
    let timeline = open.world.ask("GET", &url[url.find("/api/").expect("a link")..], None, None).await.text;
    assert_eq!(["on-1", "on-2", "on-3"].map(|id| timeline.contains(id)), [false, true, false], "{timeline}");
}
