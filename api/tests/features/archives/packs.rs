//! The slides and files of archived classes, which share one object.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::sync::Arc;
use std::sync::atomic::Ordering;

use axum::http::{HeaderValue, StatusCode};
use futures_util::TryStreamExt;
use plenary_api::Archives;
use plenary_api::ports::storage::Storage as _;
use plenary_directory::directory::Directory as _;
use plenary_directory::model::MeetingId;
use plenary_directory::state::Command;
use serde_json::{Value, json};

use super::{begin, get, post};
use crate::support::campus::text;
use crate::support::{Answer, World, request};

struct Class {
    world: World,
    id: String,
    /// The path of the deck.
    deck: String,
    /// The ids of bob's files.
    files: Vec<String>,
}

fn notes(name: &str) -> String {
    format!("Notes on {name}. ").repeat(200)
}

fn kinds() -> [Value; 2] {
    [Value::Null, json!({"rrule": "FREQ=DAILY", "timezone": "UTC"})]
}

impl Class {
    /// An ended class, in which the host has added three slides, and bob has sent three files.
    async fn held(world: World, recurrence: Value) -> Self {
        let (host, bob) = (world.token("host"), world.token("bob"));
        let new = json!({
            "meeting_name": "Algebra", "meeting_start_time": "2030-01-01T09:00:00Z", "recurrence": recurrence,
            "features": {"whiteboard_enabled": true},
        });
        let id = world.meeting(&host, &new).await;
        begin(&world, &id, "Hello").await;
        let deck = post(&world, "host", &id, "whiteboards", json!({"name": "Deck", "slides": true})).await;
        let deck = format!("/api/meeting/{id}/whiteboards/{}", text(&deck["id"]));
        for page in 1..=3 {
            let field = |size: &str| {
                format!(
                    "--edge\r\nContent-Disposition: form-data; name=\"{size}\"\r\n\r\nRIFF0000WEBPVP8 {size} {page}\r\n"
                )
            };
            let form = format!("{}{}--edge--\r\n", field("small"), field("large"));
            let path = format!("{deck}/slides/{page}?pages=3&width=1600&height=900");
            let added = world.ask_as("PUT", &path, Some(&host), "multipart/form-data; boundary=edge", form).await;
            assert_eq!(added.status, StatusCode::OK, "{}", added.text);
        }
        let mut files = Vec::new();
        for name in ["groups", "rings", "fields"] {
            let path = format!("/api/meeting/{id}/files?name={name}.txt");
            let stored = world.ask_as("POST", &path, Some(&bob), "text/plain", notes(name)).await;
            files.push(text(&stored.json()["data"]["files"][0]["id"]));
        }
        post(&world, "bob", &id, "chat", json!({"files": files})).await;
        post(&world, "host", &id, "end", json!({})).await;
        Self { world, id, deck, files }
    }

    fn meeting(&self) -> MeetingId {
        self.id.parse().unwrap()
    }

    fn file(&self, number: usize) -> String {
        format!("/api/meeting/{}/files/{}", self.id, self.files[number])
    }

    async fn ask(&self, method: &str, path: &str) -> Answer {
        self.world.ask(method, path, Some(&self.world.token("host")), None).await
    }

    /// What the routes return of the slides and files, with the headers that identify the content.
    async fn responses(&self) -> Vec<String> {
        let of_deck = ["slides/2", "slides/3?size=large", "export?page=2", "export?format=svg&page=3"];
        let mut all = Vec::new();
        for path in of_deck.map(|rest| format!("{}/{rest}", self.deck)).into_iter().chain([self.file(0), self.file(2)])
        {
            let Answer { status, headers, text } = self.ask("GET", &path).await;
            assert_eq!(status, StatusCode::OK, "{path}: {text}");
            all.push(format!("{:?} {text}", ["etag", "repr-digest"].map(|name| headers.get(name))));
        }
        for path in [format!("{}/slides", self.deck), format!("/api/meeting/{}/files", self.id)] {
            all.push(get(&self.world, "host", &path).await.to_string());
        }
        all
    }

    /// The contents of the objects that are no archives.
    async fn stored(&self) -> Vec<String> {
        let (state, mut all) = (self.world.directory.read_local(), Vec::new());
        let files: Vec<_> = state.objects().filter(|(meeting, file, _)| !state.is_archive(*meeting, *file)).collect();
        for (.., object) in files {
            let content = self.world.storage.read(object.clone(), 0..object.size).await.unwrap();
            all.push(String::from_utf8(content.try_collect::<Vec<_>>().await.unwrap().concat()).unwrap());
        }
        all
    }

    fn archives(&self) -> Archives {
        Archives::new(Arc::clone(&self.world.directory) as _, Arc::clone(&self.world.storage) as _)
    }

    /// Does the leader's work, and deletes the objects without a record, as the nodes do. Returns whether it is done.
    async fn archive(&self) -> bool {
        let (archives, state) = (self.archives(), self.world.directory.read_local());
        if state.archives_to_restore(state.now()).next().is_some() {
            archives.restore(&state.archives_due(self.meeting(), state.now())).await.unwrap();
        }
        let is_done = archives.archive(self.meeting(), state.now()).await.is_ok();
        let state = self.world.directory.read_local();
        self.world.storage.retain(|id| state.objects().any(|(.., object)| object.id == id));
        is_done
    }

    fn resident_files(&self) -> usize {
        self.world.directory.read_local().files(self.meeting()).count()
    }
}

#[tokio::test]
async fn slides_and_files_read_the_same_from_their_pack() {
    for recurrence in kinds() {
        let class = Class::held(World::new(), recurrence).await;
        let (expected, link) = (class.responses().await, get(&class.world, "bob", &(class.file(1) + "/link")).await);
        assert!(class.archive().await);
        assert_eq!((class.stored().await.len(), class.resident_files()), (1, 0));
        assert_eq!(class.responses().await, expected);

        let url = text(&link["url"]);
        let mut part = request("GET", &url[url.find("/api/").unwrap()..], None, None);
        part.headers_mut().insert("range", HeaderValue::from_static("bytes=9-13"));
        let part = class.world.send(part).await;
        assert_eq!((part.status, part.text.as_str()), (StatusCode::PARTIAL_CONTENT, "rings"));
        assert_eq!(get(&class.world, "bob", "/api/me/export").await["files"].as_array().unwrap().len(), 3);
    }
}

#[tokio::test]
async fn a_download_continues_while_its_file_moves_into_a_pack() {
    for recurrence in kinds() {
        let class = Class::held(World::new(), recurrence).await;
        let download = request("GET", &class.file(1), Some(&class.world.token("host")), None);
        let mut body = class.world.respond(download).await.into_body().into_data_stream();
        let first = body.try_next().await.unwrap().unwrap();
        assert!(first.len() < notes("rings").len());
        assert!(class.archive().await);
        let rest = body.try_collect::<Vec<_>>().await.unwrap().concat();
        assert_eq!([first.to_vec(), rest].concat(), notes("rings").into_bytes());
    }
}

#[tokio::test]
async fn a_deletion_and_an_erasure_take_their_bytes_out_of_the_storage() {
    for recurrence in kinds() {
        let class = Class::held(World::new(), recurrence).await;
        assert!(class.archive().await);
        assert_eq!(class.ask("DELETE", &class.file(1)).await.status, StatusCode::OK);
        assert_eq!(class.ask("GET", &class.file(1)).await.status, StatusCode::NOT_FOUND);
        assert!(class.archive().await);
        let stored = class.stored().await;
        assert!(stored.len() == 1 && !stored[0].contains("rings"));
        assert_eq!(class.ask("GET", &class.file(2)).await.text, notes("fields"));

        let erased = class.world.ask("DELETE", "/api/me", Some(&class.world.token("bob")), None).await;
        assert_eq!(erased.status, StatusCode::OK);
        assert!(class.archive().await);
        let stored = class.stored().await;
        assert!(stored.len() == 1 && !stored[0].contains("Notes"));
        assert_eq!(class.ask("GET", &format!("{}/slides/3", class.deck)).await.text, "RIFF0000WEBPVP8 small 3");
    }
}

#[tokio::test]
async fn a_lost_pack_is_no_outage_that_would_pause_the_erasures_in_other_meetings() {
    let class = Class::held(World::new(), Value::Null).await;
    assert!(class.archive().await);
    assert_eq!(class.ask("DELETE", &class.file(1)).await.status, StatusCode::OK);
    class.world.storage.lose_all();
    let (archives, now) = (class.archives(), class.world.directory.read_local().now());
    assert!(!archives.archive(class.meeting(), now).await.unwrap_err().is_outage());
    class.world.storage.is_full.store(true, Ordering::Relaxed);
    assert!(archives.archive(class.meeting(), now).await.unwrap_err().is_outage());
}

#[tokio::test]
async fn a_lost_file_keeps_its_record_and_the_others_are_packed() {
    let class = Class::held(World::new(), Value::Null).await;
    let lost = class.world.directory.read_local().object(class.meeting(), class.files[1].parse().unwrap()).unwrap().id;
    class.world.storage.retain(|id| id != lost);
    assert!(class.archive().await);
    let state = class.world.directory.read_local();
    assert_eq!(state.objects().count(), 3, "the archive, the pack and the lost file");
    assert!(state.objects().any(|(.., object)| object.id == lost));
    assert_eq!(class.ask("GET", &class.file(2)).await.text, notes("fields"));
}

#[tokio::test]
async fn earlier_archives_are_packed_after_the_upgrade_and_stay_out_of_memory_while_the_storage_is_full() {
    for recurrence in kinds() {
        let class = Class::held(World::at_cluster_version(5).await, recurrence).await;
        assert!(class.archive().await);
        let (expected, resident) = (class.responses().await, class.resident_files());
        assert_eq!(class.stored().await.len(), 9);
        class.world.directory.propose(None, Command::SetClusterVersion { version: 6 }).await.unwrap();

        class.world.storage.is_full.store(true, Ordering::Relaxed);
        assert!(!class.archive().await);
        assert_eq!(class.resident_files(), resident);
        class.world.storage.is_full.store(false, Ordering::Relaxed);
        assert!(class.archive().await);
        assert_eq!((class.stored().await.len(), class.resident_files()), (1, 0));
        assert_eq!(class.world.directory.read_local().meetings_to_pack().count(), 0);
        assert_eq!(class.responses().await, expected);
    }
}

#[tokio::test]
async fn a_series_shows_an_old_deck_again_and_prepares_a_new_one_without_its_archives() {
    let [_, series] = kinds();
    let class = Class::held(World::new(), series).await;
    assert!(class.archive().await);
    let (world, reads) = (&class.world, class.world.storage.reads.load(Ordering::Relaxed));
    begin(world, &class.id, "Again").await;
    let new = post(world, "host", &class.id, "whiteboards", json!({"name": "New", "slides": true})).await;
    get(world, "host", &format!("/api/meeting/{}/whiteboards/{}/slides", class.id, text(&new["id"]))).await;
    assert_eq!(world.storage.reads.load(Ordering::Relaxed), reads);

    let show = json!({"shown": true, "page": 2});
    let shown = world.ask("PATCH", &class.deck, Some(&world.token("host")), Some(&show)).await;
    assert_eq!(shown.json()["data"]["slides"]["current"]["page"], 2, "{}", shown.text);
    let image = world.ask("GET", &format!("{}/slides/2", class.deck), Some(&world.token("bob")), None).await;
    assert_eq!(image.text, "RIFF0000WEBPVP8 small 2");
}
