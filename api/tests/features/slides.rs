//! Slides: adding pages, presenting them, and who may read which.

mod audience;
mod cuts;

use std::sync::atomic::Ordering;

use axum::http::{HeaderValue, StatusCode};
use futures_util::future::join_all;
use plenary_api::settings::{Limits, Settings};
use plenary_directory::directory::Directory as _;
use plenary_directory::model::{ElementId, SlideSize, slide_file};
use serde_json::{Value, json};

use crate::support::campus::text;
use crate::support::lesson::Lesson;
use crate::support::socket::{Client, LiveServer};
use crate::support::{Answer, World, request};

const FORM: &str = "multipart/form-data; boundary=edge";

/// Nodes look only at an image's signature, so the rest can say which image it is.
fn image(size: &str, page: u16) -> String {
    format!("RIFF0000WEBPVP8 {size} {page}")
}

fn form(fields: &[(&str, &str)]) -> String {
    let field = |(name, value): &(&str, &str)| {
        format!("--edge\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n{value}\r\n")
    };
    format!("{}--edge--\r\n", fields.iter().map(field).collect::<String>())
}

fn outcome(answer: &Answer) -> (u16, String) {
    (answer.status.as_u16(), answer.code())
}

async fn meeting(world: &World) -> String {
    let new = json!({"meeting_name": "Lecture", "meeting_type": "instant", "features": {"whiteboard_enabled": true, "breakout_rooms_enabled": true}});
    world.meeting(&world.token("host"), &new).await
}

struct Deck<'w> {
    world: &'w World,
    meeting: String,
    id: String,
    pages: u16,
}

impl<'w> Deck<'w> {
    /// Creates a deck without adding its pages.
    async fn empty(world: &'w World, meeting: &str, user: &str, pages: u16) -> Self {
        let (path, new) = (format!("/api/meeting/{meeting}/whiteboards"), json!({"name": "Algebra", "slides": true}));
        let created = world.ask("POST", &path, Some(&world.token(user)), Some(&new)).await;
        assert_eq!(created.status, StatusCode::CREATED, "{}", created.text);
        Self { world, meeting: meeting.to_owned(), id: text(&created.json()["data"]["id"]), pages }
    }

    async fn new(world: &'w World, meeting: &str, user: &str, pages: u16) -> Self {
        let deck = Self::empty(world, meeting, user, pages).await;
        for page in 1..=pages {
            let added = deck.add(user, page).await;
            assert_eq!(added.json()["data"]["slides"], json!({"pages": pages, "ready": page}), "{}", added.text);
        }
        deck
    }

    fn path(&self, rest: &str) -> String {
        format!("/api/meeting/{}/whiteboards/{}{rest}", self.meeting, self.id)
    }

    async fn put(&self, user: &str, page: u16, body: String) -> Answer {
        let path = self.path(&format!("/slides/{page}?pages={}&width=1600&height=900", self.pages));
        self.world.ask_as("PUT", &path, Some(&self.world.token(user)), FORM, body).await
    }

    async fn add(&self, user: &str, page: u16) -> Answer {
        let (small, large, text) = (image("small", page), image("large", page), format!("Page {page}"));
        self.put(user, page, form(&[("small", &small), ("large", &large), ("text", &text)])).await
    }

    async fn get(&self, user: &str, rest: &str) -> Answer {
        self.world.ask("GET", &self.path(rest), Some(&self.world.token(user)), None).await
    }

    async fn patch(&self, user: &str, body: Value) -> Answer {
        self.world.ask("PATCH", &self.path(""), Some(&self.world.token(user)), Some(&body)).await
    }

    async fn show(&self, user: &str, page: u16) {
        let shown = self.patch(user, json!({"shown": true, "page": page})).await;
        assert_eq!(shown.json()["data"]["slides"]["current"]["page"], page, "{}", shown.text);
    }

    async fn turn(&self, client: &mut Client, page: u16) -> Value {
        client.ask(json!({"type": "turn_slide", "whiteboard": self.id, "page": page})).await
    }

    /// The pages that a token gets. Checks that all routes agree, and that none has a page as an ordinary file.
    async fn readable(&self, token: &str) -> Vec<u16> {
        let get = async |path: String| self.world.ask("GET", &path, Some(token), None).await;
        let (listed, mut readable) = (get(self.path("/slides")).await, Vec::new());
        for page in 1..=self.pages {
            let is_listed = listed.text.contains(&format!("Page {page}"));
            let expected = if is_listed { StatusCode::OK } else { StatusCode::NOT_FOUND };
            for rest in ["/slides/N", "/slides/N?size=large", "/export?page=N", "/export?format=svg&page=N"] {
                let answer = get(self.path(&rest.replace('N', &page.to_string()))).await;
                assert_eq!(answer.status, expected, "page {page}, {rest}: {}", answer.text);
            }
            let file = slide_file(self.id.parse().expect("an id"), page, SlideSize::Small);
            for rest in ["", "/link"] {
                let answer = get(format!("/api/meeting/{}/files/{file}{rest}", self.meeting)).await;
                assert_eq!(answer.status, StatusCode::NOT_FOUND, "page {page} as a file");
            }
            readable.extend(is_listed.then_some(page));
        }
        readable
    }
}

#[tokio::test]
async fn attendees_and_viewers_get_only_the_pages_that_were_shown() {
    let open = LiveServer::new().await;
    let (world, meeting) = (&open.world, meeting(&open.world).await);
    let deck = Deck::new(world, &meeting, "host", 3).await;
    assert_eq!(deck.readable(&world.token("host")).await, [1, 2, 3], "the host has never joined");
    let (mut host, _) = open.joined(&meeting, "host").await;
    let (_ada, _) = open.joined(&meeting, "ada").await;
    let (join, audience) = (format!("/api/meeting/{meeting}/join"), json!({"audience": true}));
    let viewer = world.ask("POST", &join, Some(&world.token("viewer")), Some(&audience)).await.json();
    let tokens = [world.token("ada"), text(&viewer["data"]["access_token"])];
    let all_get = async |pages: &[u16]| {
        for token in &tokens {
            assert_eq!(deck.readable(token).await, pages);
        }
    };
    all_get(&[]).await;
    assert_eq!(deck.get("ada", "").await.code(), "WHITEBOARD_NOT_FOUND");
    deck.show("host", 1).await;
    all_get(&[1]).await;
    assert_eq!(deck.turn(&mut host, 3).await["type"], "ok");
    all_get(&[1, 3]).await;
    let (unshown, missing) = (deck.get("ada", "/slides/2").await, deck.get("ada", "/slides/4").await);
    assert_eq!((outcome(&unshown), &unshown.json()["message"]), (outcome(&missing), &missing.json()["message"]));
    world.ask("POST", &format!("/api/meeting/{meeting}/end"), Some(&world.token("host")), None).await;
    assert_eq!(deck.readable(&tokens[0]).await, [1, 3], "after the meeting");
}

#[tokio::test]
async fn a_turn_reaches_those_present_and_those_who_come_later() {
    let open = LiveServer::new().await;
    let meeting = meeting(&open.world).await;
    let (mut host, me) = open.joined(&meeting, "host").await;
    let (mut ada, _) = open.joined(&meeting, "ada").await;
    let deck = Deck::new(&open.world, &meeting, "host", 2).await;
    deck.show("host", 1).await;
    deck.turn(&mut host, 2).await;
    let current = json!({"page": 2, "width": 1600, "height": 900, "text": "Page 2"});
    let slides = json!({"pages": 2, "ready": 2, "current": current, "presenter": me["participant"]});
    let has_page = |frame: &Value| {
        let mut sent = frame["whiteboards"][0]["slides"].clone();
        sent.as_object_mut().and_then(|fields| fields.remove("key")).is_some() && sent == slides
    };
    ada.until("the second page", has_page).await;
    let (mut late, _) = open.joined(&meeting, "late").await;
    late.until("the second page", has_page).await;
}

#[tokio::test]
async fn only_presenters_add_show_turn_and_hide_slides() {
    let open = LiveServer::new().await;
    let meeting = meeting(&open.world).await;
    let (mut host, _) = open.joined(&meeting, "host").await;
    let (mut ada, _) = open.joined(&meeting, "ada").await;
    let (mut bob, _) = open.joined(&meeting, "bob").await;
    let deck = Deck::new(&open.world, &meeting, "ada", 3).await;
    assert_eq!(deck.turn(&mut ada, 1).await["code"], "ACCESS_DENIED", "a turn does not open the slides");
    deck.show("ada", 1).await;
    for change in [json!({"shown": true}), json!({"shown": false}), json!({"page": 2}), json!({"name": "Mine"})] {
        assert_eq!(outcome(&deck.patch("bob", change.clone()).await), (403, "ACCESS_DENIED".into()), "{change}");
    }
    assert_eq!(outcome(&deck.add("bob", 3).await), (403, "ACCESS_DENIED".into()));
    assert_eq!(deck.turn(&mut bob, 2).await["code"], "ACCESS_DENIED");
    assert_eq!(deck.readable(&open.world.token("bob")).await, [1]);

    assert_eq!(deck.turn(&mut host, 2).await["type"], "ok");
    assert_eq!(deck.turn(&mut host, 4).await["code"], "INVALID_FIELD");
    let changed = deck.patch("ada", json!({"name": "Geometry", "page": 3})).await.json()["data"].take();
    assert_eq!((&changed["name"], &changed["slides"]["current"]["page"]), (&json!("Geometry"), &json!(3)));
    let hidden = deck.patch("host", json!({"shown": false})).await.json()["data"].take();
    assert_eq!((&hidden["id"], hidden.get("shown"), hidden["slides"].get("current")), (&json!(deck.id), None, None));
    let again = deck.patch("ada", json!({"shown": true})).await.json()["data"].take();
    assert_eq!(again["slides"]["current"]["page"], 3, "they continue where they were left");
}

#[tokio::test]
async fn an_acting_host_can_hide_slides_but_not_leaf_through_them() {
    let mut lesson = Lesson::new(json!({"features": {"whiteboard_enabled": true}})).await;
    lesson.enter("host").await;
    let sam = lesson.enter("sam").await;
    let id = {
        let deck = Deck::new(&lesson.server.world, &lesson.id, "host", 2).await;
        deck.show("host", 1).await;
        deck.id
    };
    lesson.leave("host").await;
    lesson.wait(2).await;
    assert!(lesson.record(&sam).is_stand_in());
    let deck = Deck { world: &lesson.server.world, meeting: lesson.id.clone(), id, pages: 2 };
    assert_eq!(deck.patch("sam", json!({"page": 2})).await.status, StatusCode::FORBIDDEN);
    assert_eq!(deck.readable(&deck.world.token("sam")).await, [1]);
    let hidden = deck.patch("sam", json!({"shown": false})).await;
    assert_eq!((hidden.status, hidden.json()["data"].get("shown")), (StatusCode::OK, None));
}

#[tokio::test]
async fn pages_come_in_order_and_never_change() {
    let world = World::new();
    let deck = Deck::empty(&world, &meeting(&world).await, "host", 3).await;
    assert_eq!(deck.patch("host", json!({"shown": true})).await.status, StatusCode::NOT_FOUND);
    assert_eq!(outcome(&deck.add("host", 2).await), (409, "CONFLICT".into()));
    assert_eq!(deck.add("host", 1).await.status, StatusCode::OK);
    let other = image("other", 1);
    assert_eq!(deck.put("host", 1, form(&[("small", &other), ("large", &other)])).await.status, StatusCode::OK);
    assert_eq!(deck.get("host", "/slides/1").await.text, image("small", 1));
    for page in [0, 4] {
        assert_eq!(deck.add("host", page).await.paths(), ["page"]);
    }
    let deck = Deck { pages: 4, ..deck };
    assert_eq!(outcome(&deck.add("host", 2).await), (409, "CONFLICT".into()));
    assert_eq!(Deck { pages: 201, ..deck }.add("host", 2).await.paths(), ["pages"]);
}

#[tokio::test]
async fn documents_scripts_and_oversized_pages_are_refused() {
    let world = World::new();
    let deck = Deck::empty(&world, &meeting(&world).await, "host", 1).await;
    let (good, svg) = (image("good", 1), r#"<svg xmlns="http://www.w3.org/2000/svg"/>"#);
    let of_size = |bytes: usize| format!("{good}{}", " ".repeat(bytes - good.len()));
    for (small, large, text, status, path) in [
        ("%PDF-1.7", &*good, "", 400, "small"),
        (svg, svg, "", 400, "small"),
        ("GIF89a", "GIF89a", "", 400, "small"),
        (&*good, svg, "", 400, "large"),
        (&*good, "", "", 400, "large"),
        (&*of_size(240_001), &*good, "", 413, "body"),
        (&*good, &*of_size(2_000_001), "", 413, "body"),
        (&*good, &*good, &*of_size(4_001), 413, "body"),
    ] {
        let answer = deck.put("host", 1, form(&[("small", small), ("large", large), ("text", text)])).await;
        assert_eq!((answer.status.as_u16(), answer.paths()), (status, vec![path.to_owned()]), "{}", answer.text);
    }
    let (path, token) = (deck.path("/slides/1?pages=1&width=1&height=1"), world.token("host"));
    let document = world.ask_as("PUT", &path, Some(&token), "application/pdf", "%PDF-1.7".to_owned()).await;
    assert_eq!(document.paths(), ["Content-Type"]);
    let largest = form(&[("small", &of_size(240_000)), ("large", &of_size(2_000_000)), ("text", &of_size(4_000))]);
    assert_eq!(deck.put("host", 1, largest[..100_000].to_owned()).await.paths(), ["body"]);
    assert_eq!(deck.put("host", 1, largest).await.json()["data"]["slides"]["ready"], 1);
}

#[tokio::test]
async fn slides_need_files_and_a_whiteboard_of_their_own() {
    let world = World::with(Settings { largest_file: 0, ..World::new().settings });
    let (meeting, token) = (meeting(&world).await, world.token("host"));
    let deck = Deck::empty(&world, &meeting, "host", 1).await;
    assert_eq!(outcome(&deck.add("host", 1).await), (403, "ACCESS_DENIED".into()));
    assert_eq!(deck.patch("host", json!({"shown": false, "page": 1})).await.paths(), ["page"]);
    let path = format!("/api/meeting/{meeting}/whiteboards");
    let create = async |new: Value| world.ask("POST", &path, Some(&token), Some(&new)).await;
    assert_eq!(create(json!({"slides": true, "shown": true})).await.paths(), ["slides"]);
    let plain = Deck { id: text(&create(json!({})).await.json()["data"]["id"]), ..deck };
    for answer in
        [plain.add("host", 1).await, plain.get("host", "/slides").await, plain.patch("host", json!({"page": 1})).await]
    {
        assert_eq!(outcome(&answer), (409, "CONFLICT".into()));
    }
}

#[tokio::test]
async fn the_largest_deck_can_be_added_and_read_within_the_default_rate_limits() {
    let open = LiveServer::with(World::with(Settings { limits: Limits::default(), ..World::new().settings })).await;
    let (world, meeting) = (&open.world, meeting(&open.world).await);
    let (_host, _) = open.joined(&meeting, "host").await;
    let deck = Deck::new(world, &meeting, "host", 200).await;
    for page in 1..=200 {
        assert_eq!(deck.get("host", &format!("/slides/{page}")).await.text, image("small", page));
    }
    let (chat, message) = (format!("/api/meeting/{meeting}/chat"), json!({"message": "Ready"}));
    let sent = world.ask("POST", &chat, Some(&world.token("host")), Some(&message)).await;
    assert!(sent.status.is_success(), "{}", sent.text);
}

#[tokio::test]
async fn many_readers_cause_one_read_and_a_deleted_page_is_not_served_from_the_cache() {
    let world = World::new();
    let (deck, token) = (Deck::new(&world, &meeting(&world).await, "host", 1).await, world.token("host"));
    let answers = join_all((0..50).map(|_| deck.get("host", "/slides/1?size=large"))).await;
    assert!(answers.iter().all(|answer| answer.text == image("large", 1)));
    let headers = &answers[0].headers;
    assert_eq!([&headers["content-type"], &headers["cache-control"]], ["image/webp", "private, no-cache"]);
    let with = async |name: &'static str, value: HeaderValue| {
        let mut request = request("GET", &deck.path("/slides/1?size=large"), Some(&token), None);
        request.headers_mut().insert(name, value);
        world.send(request).await
    };
    assert_eq!(with("if-none-match", headers["etag"].clone()).await.status, StatusCode::NOT_MODIFIED);
    assert_eq!(with("range", HeaderValue::from_static("bytes=8-11")).await.text, "WEBP");
    assert_eq!(world.storage.reads.load(Ordering::Relaxed), 1);
    world.ask("DELETE", &deck.path(""), Some(&token), None).await;
    assert_eq!(deck.get("host", "/slides/1?size=large").await.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn an_export_has_one_page_with_the_drawings_on_it() {
    let open = LiveServer::new().await;
    let meeting = meeting(&open.world).await;
    let (_host, _) = open.joined(&meeting, "host").await;
    let (mut ada, _) = open.joined(&meeting, "ada").await;
    let deck = Deck::new(&open.world, &meeting, "host", 3).await;
    deck.show("host", 1).await;
    deck.show("host", 2).await;
    let file = |page| slide_file(deck.id.parse().expect("an id"), page, SlideSize::Small).to_string();
    let at = |id: &str, y: u32| json!({"id": id, "version": 1, "versionNonce": 1, "type": "image", "y": y, "height": 9, "fileId": file(3)});
    let draw = json!({"type": "draw", "whiteboard": deck.id, "elements": [at("first", 100), at("second", 4_100)]});
    assert_eq!(ada.ask(draw).await["type"], "ok");
    let last: ElementId = "second".parse().expect("an id");
    open.until(|state| state.element(deck.id.parse().expect("an id"), &last).is_some()).await;
    for (query, page, drawn) in [("", 2, "second"), ("?page=1", 1, "first")] {
        let export = deck.get("ada", &format!("/export{query}")).await.json();
        let [slide, drawing] = &export["elements"].as_array().expect("a list")[..] else { panic!("{export}") };
        assert_eq!((&slide["fileId"], &drawing["id"]), (&json!(file(page)), &json!(drawn)));
        let files = Vec::from_iter(export["files"].as_object().expect("an object").keys().cloned());
        assert_eq!(files, [file(page)], "without the third page, although the drawing names it");
    }
    let picture = deck.get("ada", "/export?format=svg").await.text;
    assert!(picture.contains(r#"viewBox="0 4000 1600 900""#) && picture.contains("data:image/webp"), "{picture}");
}

#[tokio::test]
async fn a_visitor_gets_no_page_that_was_shown_in_an_occurrence_that_they_missed() {
    let recurrence = json!({"rrule": "FREQ=DAILY", "timezone": "UTC"});
    let (start, features) = ("2030-01-01T09:00:00Z", json!({"whiteboard_enabled": true}));
    let settings = json!({"meeting_start_time": start, "recurrence": recurrence, "features": features});
    let lesson = Lesson::new(settings).await;
    lesson.enter("host").await;
    lesson.enter("ada").await;
    let deck = Deck::new(&lesson.server.world, &lesson.id, "host", 2).await;
    deck.show("host", 1).await;
    lesson.host("POST", "/end", json!({})).await;
    assert_eq!(deck.readable(&deck.world.token("ada")).await, [1]);
    lesson.host("POST", "/start", json!({})).await;
    deck.show("host", 2).await;
    assert_eq!(outcome(&deck.get("ada", "/slides/2").await), (403, "ACCESS_DENIED".into()));
    lesson.host("POST", "/end", json!({})).await;
    lesson.host("POST", "/start", json!({})).await;
    lesson.enter("ada").await;
    assert_eq!(outcome(&deck.get("ada", "/slides/2").await), (404, "NOT_FOUND".into()), "she is back");
    assert_eq!(deck.readable(&deck.world.token("ada")).await, [1]);
    assert_eq!(deck.get("host", "/slides/2").await.status, StatusCode::OK);
}

#[tokio::test]
async fn the_slides_of_a_host_who_never_joined_are_exported_and_erased_with_them() {
    let world = World::new();
    let deck = Deck::new(&world, &meeting(&world).await, "host", 1).await;
    let exported = async |user: &str| {
        let export = world.ask("GET", "/api/me/export", Some(&world.token(user)), None).await.json();
        export["data"]["files"].as_array().expect("a list").len()
    };
    let path = format!("/api/meeting/{}/participants", deck.meeting);
    let invitation = json!({"participants": [{"user_id": "ada", "name": "Ada", "email": "ada@example.org"}]});
    let invited = world.ask("POST", &path, Some(&world.token("host")), Some(&invitation)).await;
    assert!(invited.status.is_success(), "{}", invited.text);
    assert_eq!((exported("host").await, exported("ada").await), (2, 0), "a page has two images");

    let erased = world.ask("DELETE", "/api/me", Some(&world.token("host")), None).await;
    assert!(erased.status.is_success(), "{}", erased.text);
    assert_eq!(world.directory.read_local().files(deck.meeting.parse().expect("an id")).count(), 0);
}
