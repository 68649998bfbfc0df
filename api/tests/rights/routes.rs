//! The results of all HTTP requests.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex};

use axum::body::Bytes;
use futures_util::future::BoxFuture;
use futures_util::stream::{self, BoxStream, StreamExt, TryStreamExt};
use plenary_api::ports::converter::{ConversionError, Converted, Converter};
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory as _;
use plenary_directory::model::Timestamp;
use plenary_directory::state::State;
use serde_json::{Value, json};

use super::CALLERS;
use super::scene::{OCCURRENCE, Phases, SLIDE_FORM, SLIDE_QUERY, Scene, Setting, http_token};
use super::table::{Cells, Table, declared_body};
use crate::support::text_jobs::TextJobs;
use crate::support::{Answer, World, offer};

/// Finds the paths of the pages and probes by scanning the source code in `folder` for routes.
fn pages(folder: &Path) -> Vec<String> {
    let mut actual = Vec::new();
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            actual.extend(pages(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let source = std::fs::read_to_string(&path).unwrap();
            let paths = source.split(".route(").skip(1).filter_map(|rest| rest.trim_start().strip_prefix('"'));
            actual.extend(paths.map(|rest| rest.split('"').next().unwrap().to_owned()));
        }
    }
    // Exclude `/ws`, because signalling has its own part of the table. Paths below `/node/ID` only lead to other rows.
    actual.retain(|path| path != "/ws" && !path.starts_with("/node/"));
    // LiveKit's paths take only its tokens, and `livekit/grants.rs` has their table.
    actual.retain(|path| !["/rtc", "/agent", "/twirp/"].iter().any(|start| path.starts_with(start)));
    // BigBlueButton's paths take no token but a checksum, which `bigbluebutton/keys.rs` covers.
    actual.retain(|path| !path.starts_with("/bigbluebutton/"));
    actual.sort();
    actual
}

/// A server whose clock shows `stopped_at` while that is set.
fn with_stoppable_clock(stopped_at: Arc<Mutex<Option<Timestamp>>>) -> World {
    let (mut world, system) = (World::new(), Clock::system());
    world.services.clock = Clock::from_fn(move || stopped_at.lock().unwrap().unwrap_or_else(|| system.now()));
    world.settings.converter = Some(Arc::new(Unchanged));
    world.router = world.server().router();
    world
}

/// Takes any file, and returns it as it is.
struct Unchanged;

impl Converter for Unchanged {
    fn is_available(&self) -> bool {
        true
    }

    fn convert(
        &self,
        file: BoxStream<'static, io::Result<Bytes>>,
    ) -> BoxFuture<'_, Result<Converted, ConversionError>> {
        Box::pin(async move {
            let parts: Vec<Bytes> = file.try_collect().await?;
            let size = parts.iter().map(|part| part.len() as u64).sum();
            Ok(Converted { pdf: stream::iter(parts).map(Ok).boxed(), size, replaced_fonts: Vec::new() })
        })
    }
}

pub(crate) async fn actual() -> Table {
    // Responses contain credentials that expire, so the clock stands still between the two requests that are compared.
    let stopped_at = Arc::new(Mutex::new(None));
    let world = with_stoppable_clock(Arc::clone(&stopped_at));
    let described = world.ask("GET", "/openapi.json", None, None).await.json();
    let paths = described["paths"].as_object().unwrap().iter();
    let operations = paths.flat_map(|(path, methods)| methods.as_object().unwrap().keys().map(move |one| (one, path)));
    let mut routes: Vec<(String, String)> = operations.map(|(method, path)| (method.clone(), path.clone())).collect();
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    routes.extend(pages(&source).into_iter().map(|path| ("get".to_owned(), path)));
    let (mut stages, mut actual) = (Stages::new(&world).await, Table::new());
    let (mut archived, mut differences) = (Archived::default(), BTreeMap::new());
    for (method, path) in routes {
        let mut row = vec![Cells::new(), Cells::new()];
        for (phase, cells) in row.iter_mut().enumerate() {
            for (who, setting) in CALLERS {
                let (scene, target) = stages.enter(&world, &method, &path, setting, phase).await;
                let resident = world.directory.read_local();
                *stopped_at.lock().unwrap() = Some(Clock::system().now());
                let answer = send(&world, scene, &target, &method, &path, who).await;
                cells.push(outcome(&answer));
                // Pages and probes don't read meetings.
                if phase == 1 && described["paths"][&path].is_object() {
                    archived.enter(&world, resident).await;
                    let again = send(&world, scene, &target, &method, &path, who).await;
                    let is_same =
                        outcome(&again) == outcome(&answer) && (method != "get" || data(&again) == data(&answer));
                    if !is_same {
                        differences
                            .insert(format!("{method} {path}"), format!("{who}: {}\n{}", answer.text, again.text));
                    }
                }
                if phase == 0 && method == "get" && ["host", "attendee"].contains(&who) && reads_content(&path) {
                    // The meeting is still a series here, so its content moves into segments.
                    send(&world, scene, &target, "post", "/api/meeting/{meeting_id}/end", "host").await;
                    crate::support::recorder::join_parts(&world).await;
                    let answer = send(&world, scene, &target, &method, &path, who).await;
                    assert_eq!(world.archive().await, 1);
                    let again = send(&world, scene, &target, &method, &path, who).await;
                    if data(&again) != data(&answer) {
                        differences
                            .insert(format!("series: {path}"), format!("{who}: {}\n{}", answer.text, again.text));
                    }
                }
                *stopped_at.lock().unwrap() = None;
            }
        }
        stages.with_target.clear();
        actual.insert((method, path), row);
    }
    assert!(differences.is_empty(), "archiving the meeting changes these responses: {differences:#?}");
    // This validates a successful response of every operation. No caller here has a password or operates the cluster, so
    // the tests in `accounts` and `nodes` cover those operations.
    let never_succeed = actual.iter().filter(|(_, row)| row.iter().flatten().all(|cell| cell != "+"));
    let paths = never_succeed.map(|((_, path), _)| path).filter(|path| described["paths"][path].is_object());
    // Single sign-on needs a provider and a reset email needs a mail server, so the tests in `profiles` cover those.
    let paths = paths.filter(|path| !path.starts_with("/api/auth/sso/") && *path != "/api/auth/reset/request");
    let paths = paths.filter(|path| *path != "/api/auth/ldap/test");
    let paths = paths.filter(|path| !path.starts_with("/api/me/emails/") && *path != "/api/users/{user_id}/confirm");
    // Only a platform's meeting has documents, so the tests in `bigbluebutton` cover those.
    let paths = paths.filter(|path| !path.contains("/{document_id}"));
    // No caller here is an application or its user, so the tests in `join_links` cover those.
    let paths = paths.filter(|path| !path.ends_with("/join-links") && !path.ends_with("/link-session"));
    // This meeting takes no registrations and has no prepared groups, so `registrations` and `courses` cover those.
    let paths = paths.filter(|path| !path.contains("/registrations") && !path.ends_with("/planned-groups/use"));
    assert_eq!(Vec::from_iter(paths.filter(|path| !path.starts_with("/api/nodes"))), ["/api/auth/password"]);
    actual
}

/// The states in which requests are sent. Each is built once, and restored before each request, since requests can
/// change it.
struct Stages {
    /// For each setting: its scene, the state in which targets are created, and the phases without a target.
    plain: BTreeMap<Setting, (Scene, Arc<State>, Phases)>,
    /// For each setting: the target of the current route, and the phases after its creation.
    with_target: BTreeMap<Setting, (Target, Phases)>,
}

impl Stages {
    async fn new(world: &World) -> Self {
        let (usual, mut plain) = (Scene::new(world).await, BTreeMap::new());
        let start = world.directory.read_local();
        for setting in BTreeSet::from(CALLERS.map(|(_, setting)| setting)) {
            world.directory.restore(Arc::clone(&start));
            let scene = usual.clone().with_people_of(world, setting).await;
            let (ready, phases) = (world.directory.read_local(), scene.play(world, setting).await);
            plain.insert(setting, (scene, ready, phases));
        }
        Self { plain, with_target: BTreeMap::new() }
    }

    /// Restores the state for a request.
    async fn enter(
        &mut self,
        world: &World,
        method: &str,
        path: &str,
        setting: Setting,
        phase: usize,
    ) -> (&Scene, Target) {
        let (scene, ready, without_target) = &self.plain[&setting];
        // WHIP and WHEP sessions also exist outside the state, so they must be recreated each time.
        if !self.with_target.contains_key(&setting) || path.ends_with("/{session}") {
            world.directory.restore(Arc::clone(ready));
            let target = Target::new(world, scene, method, path).await;
            let is_unchanged = Arc::ptr_eq(ready, &world.directory.read_local());
            let phases = if is_unchanged { without_target.clone() } else { scene.play(world, setting).await };
            self.with_target.insert(setting, (target, phases));
        }
        let (target, phases) = &self.with_target[&setting];
        world.directory.restore(Arc::clone(&phases[phase]));
        (scene, target.clone())
    }
}

/// The fields that change with the time, the revision or the archiving itself.
const VOLATILE: [&str; 6] = ["memory_bytes", "next_since", "request_id", "revision", "system_uptime", "timestamp"];

/// The state with the meeting archived, for each state after its end.
#[derive(Default)]
struct Archived(Vec<[Arc<State>; 2]>);

impl Archived {
    async fn enter(&mut self, world: &World, resident: Arc<State>) {
        if let Some([_, archived]) = self.0.iter().find(|[known, _]| Arc::ptr_eq(known, &resident)) {
            return world.directory.restore(Arc::clone(archived));
        }
        world.directory.restore(Arc::clone(&resident));
        assert_eq!(world.archive().await, 1);
        self.0.push([resident, world.directory.read_local()]);
    }
}

fn reads_content(path: &str) -> bool {
    ["/api/me", "/api/recordings", "/api/share", "/api/analytics"].iter().any(|start| path.starts_with(start))
}

/// A response without its [`VOLATILE`] fields.
fn data(answer: &Answer) -> Value {
    fn strip(json: Value) -> Value {
        match json {
            Value::Object(fields) => {
                let kept = fields.into_iter().filter(|(name, _)| !VOLATILE.iter().any(|one| name.starts_with(one)));
                kept.map(|(name, value)| (name, strip(value))).collect()
            }
            Value::Array(items) => items.into_iter().map(strip).collect(),
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => json,
        }
    }
    serde_json::from_str(&answer.text).map_or_else(|_| answer.text.as_str().into(), strip)
}

fn outcome(answer: &Answer) -> String {
    if answer.status.is_success() { "+".to_owned() } else { answer.status.as_u16().to_string() }
}

async fn send(world: &World, scene: &Scene, target: &Target, method: &str, path: &str, who: &str) -> Answer {
    let (kind, body) = body(scene, target, method, path);
    let path = path.replace("/{participant}/{session}", "/{session}").replace("{meeting_id}", &scene.meeting);
    let whom = if path.contains("/blocked/") { "blocked" } else { "attendee" };
    let path = path.replace("{participant_id}", scene.participant(whom)).replace("{occurrence_id}", OCCURRENCE);
    let path = path.replace("playback/{file_name}", "playback/sound.webm").replace("ings/search", "ings/search?q=a");
    let path = path.replace("{reaction}", "%F0%9F%91%8D").replace("{file_name}", "chat.txt");
    let path = path.replace("{secret}/{file}", "{secret}/status.json");
    let path = path.replace("{delivery_id}", &target.item).replace("{line_id}", &target.item);
    let path = path.replace("{page}", &format!("2{}", if method == "put" { SLIDE_QUERY } else { "" }));
    let path = match (path.find('{'), path.find('}')) {
        (Some(start), Some(end)) => format!("{}{}{}", &path[..start], target.id, &path[end + 1..]),
        _ => path,
    };
    let path = match path.as_str() {
        "/api/people" => format!("{path}?q=ada"),
        "/api/calendar.ics" => format!("{path}?token={}", target.secret),
        _ => path,
    };
    let method = method.to_uppercase();
    let answer = world.ask_as(&method, &path, http_token(world, scene, who).as_deref(), kind, body).await;
    assert!(!answer.status.is_server_error(), "{method} {path}: {}", answer.text);
    answer
}

const PASSWORD: &str = "correct horse";

/// The record that a request is about, in addition to the meeting.
#[derive(Clone, Default)]
struct Target {
    /// The record's id, as used in the path.
    id: String,
    /// The secret of an invitation or a calendar feed.
    secret: String,
    /// The id of an event for a webhook, or of a line of a transcript.
    item: String,
}

impl Target {
    /// Creates the record as an administrator.
    async fn new(world: &World, scene: &Scene, method: &str, path: &str) -> Self {
        let admin = world.token_with("root", "campus_123", Some("admin"));
        let post = async |path: &str, body: Value| {
            let answer = world.ask("POST", path, Some(&admin), Some(&body)).await;
            assert!(answer.status.is_success(), "{path}: {}", answer.text);
            answer
        };
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        let mut target = Self::default();
        match (method, path) {
            ("get", "/api/calendar.ics") => {
                let url = text(&post("/api/me/calendar", json!({})).await.json()["data"]["url"]);
                url.rsplit('=').next().unwrap().clone_into(&mut target.secret);
            }
            ("delete", "/api/livekit/keys/{key_id}") => {
                target.id = text(&post("/api/livekit/keys", json!({"name": "Tutor"})).await.json()["data"]["id"]);
            }
            ("patch", "/api/keys/{key_id}") => {
                let key = json!({"name": "Rooms", "application": "rooms", "platform": "bigbluebutton"});
                target.id = text(&post("/api/keys", key).await.json()["data"]["id"]);
            }
            ("delete", "/api/keys/{key_id}") => {
                let key = post("/api/keys", json!({"name": "Timetable", "user_id": "timetable"})).await.json();
                target.id = text(&key["data"]["id"]);
            }
            (_, path) if path.contains("/{webhook_id}") => {
                let webhook = post("/api/webhooks", json!({"url": "https://app.example/"})).await.json();
                target.id = text(&webhook["data"]["id"]);
                let test = post(&format!("/api/webhooks/{}/test", target.id), json!({})).await.json();
                target.item = text(&test["data"]["id"]);
            }
            ("delete", "/api/auth/invitations/{invitation_id}" | "/api/accounts/{user_id}")
            | ("patch", "/api/accounts/{user_id}")
            | ("post", "/api/auth/accept" | "/api/auth/invitation" | "/api/auth/login")
            | ("get", "/invite/{secret}") => {
                let made = post("/api/auth/invitations", json!({"email": address(scene)})).await.json();
                target.id = text(&made["data"]["id"]);
                text(&made["data"]["link"]).rsplit(['/', '#']).next().unwrap().clone_into(&mut target.secret);
                if path == "/invite/{secret}" {
                    target.id.clone_from(&target.secret);
                } else if matches!(path, "/api/accounts/{user_id}" | "/api/auth/login") {
                    let account = post("/api/auth/accept", account(scene, &target)).await.json();
                    target.id = text(&account["data"]["user_id"]);
                }
            }
            ("post", "/api/accounts/{user_id}/reset-link" | "/api/auth/reset" | "/api/auth/reset/check") => {
                let made = post("/api/auth/invitations", json!({"email": address(scene)})).await.json();
                target.secret = text(&made["data"]["link"]);
                target.id = text(&post("/api/auth/accept", account(scene, &target)).await.json()["data"]["user_id"]);
                let made = post(&format!("/api/accounts/{}/reset-link", target.id), json!({})).await.json();
                target.secret = text(&made["data"]["link"]);
            }
            (_, path) if path.starts_with("/api/users/{user_id}/") => {
                world.meeting(&world.token("leaver"), &json!({"meeting_name": "Their own"})).await;
                "leaver".clone_into(&mut target.id);
            }
            (_, "/api/agenda/hidden/{meeting}") => target.id.clone_from(&scene.meeting),
            (_, path) if path.contains("/{document_id}") => target.id = scene.share_file(world).await,
            (_, "/admin/{section}") => "users".clone_into(&mut target.id),
            (_, path) if path.starts_with("/api/people/{user_id}") => "attendee".clone_into(&mut target.id),
            ("delete" | "patch", path) if path.starts_with("/wh") => {
                let session = format!("{}{}", &path[..6], scene.meeting);
                let answer =
                    world.ask_as("POST", &session, Some(&world.token("host")), "application/sdp", offer(path)).await;
                let location = answer.headers["location"].to_str().unwrap();
                location.rsplit_once(&format!("{}/", scene.meeting)).unwrap().1.clone_into(&mut target.id);
            }
            (_, path) if path.contains("/{recording_id}") => {
                if path.ends_with("/{line_id}") {
                    scene.ask(world, "host", "POST", "recordings/consent", json!({"consent": true})).await;
                }
                target.id = scene.record(world).await;
                let jobs = TextJobs {
                    world,
                    meeting: &scene.meeting,
                    recording: &target.id,
                    speaker: scene.participant("host"),
                };
                if path.ends_with("/{line_id}") {
                    target.item = jobs.transcribe("Hello", 0).await;
                } else if path.ends_with("/summary") {
                    jobs.summarise(&[("A greeting", 0)]).await;
                }
            }
            (_, path) if path.ends_with("/stage") => {
                let invitation = format!("participants/{}/stage-invitation", scene.participant("attendee"));
                scene.ask(world, "host", "PUT", &invitation, json!({})).await;
            }
            (_, path) if path.contains("/slides") => target.id = scene.present_slides(world).await,
            (_, path) if path.contains("/{whiteboard_id}") => {
                target.id = scene.create(world, "attendee", "whiteboards", json!({"name": "Ideas"})).await;
            }
            (_, path) if path.contains("/{notes_id}") => target.id = scene.write_notes(world).await,
            (_, path) if path.contains("/{file_id}") => {
                target.id = scene.share_file(world).await;
            }
            (_, path) if path.contains("/{question_id}") => {
                target.id = scene.create(world, "attendee", "questions", json!({"text": "Why?"})).await;
            }
            (method, path) if path.ends_with("/help") || (path.contains("/breakout-rooms") && method != "get") => {
                target.id = scene.open_breakout_room(world, "attendee").await;
            }
            (_, path) if path.starts_with("/live/") || path.contains("/stream") && !path.ends_with("/start") => {
                let start = format!("/api/meeting/{}/stream/start", scene.meeting);
                let body = json!({"targets": [{"url": "rtmp://live.example/app/key"}]});
                let started = world.ask("POST", &start, Some(&world.token("host")), Some(&body)).await.json();
                let link = text(&started["data"]["link"]["watch_url"]);
                let id = if path.starts_with("/live/") { link.rsplit('/').next().unwrap() } else { "1" };
                id.clone_into(&mut target.id);
            }
            (_, "/api/codes/{code}") => {
                let meeting = format!("/api/meeting/{}", scene.meeting);
                target.id =
                    text(&world.ask("GET", &meeting, Some(&world.token("host")), None).await.json()["data"]["code"]);
            }
            (_, "/api/branding/logo") => {
                let admin = world.token_with("root", "default", Some("admin"));
                world.ask("PATCH", "/api/branding", Some(&admin), Some(&json!({"logo": "PHN2Zy8+"}))).await;
            }
            (_, "/api/nodes/{node_id}/drain") => "1".clone_into(&mut target.id),
            ("get", "/assets/{*path}") => {
                let page = world.ask("GET", "/", None, None).await.text;
                page.rsplit("\"/assets/").next().unwrap().split('"').next().unwrap().clone_into(&mut target.id);
            }
            ("get", "/client/{file}") => "plenary.js".clone_into(&mut target.id),
            ("delete", "/api/me") => {
                // Users become known to the directory only after they have done something.
                for who in ["other_tenant", "stranger", "admin"] {
                    world.meeting(&http_token(world, scene, who).unwrap(), &json!({"meeting_name": "Their own"})).await;
                }
            }
            (_, path) if path.contains("{message_id}") => {
                target.id = scene.create(world, "attendee", "chat", json!({"message": "hello"})).await;
            }
            _ => {
                let list = path.rsplit_once("/{").map_or("", |(list, _)| list);
                if let Some(body) = declared_body("post", list) {
                    target.id = match list.strip_prefix("/api/meeting/{meeting_id}/") {
                        Some(list) => scene.create(world, "host", list, body).await,
                        None => {
                            let owner = http_token(world, scene, "admin");
                            text(&world.ask("POST", list, owner.as_deref(), Some(&body)).await.json()["data"]["id"])
                        }
                    };
                }
            }
        }
        target
    }
}

/// An email address that no other account has.
fn address(scene: &Scene) -> String {
    format!("{}@example.org", scene.meeting)
}

fn account(scene: &Scene, target: &Target) -> Value {
    json!({"invitation": target.secret, "name": "Ada", "email": address(scene), "password": PASSWORD})
}

/// A valid request body and its content type.
fn body(scene: &Scene, target: &Target, method: &str, path: &str) -> (&'static str, String) {
    if let Some(json) = declared_body(method, path) {
        return ("application/json", json.to_string());
    }
    let last = path.rsplit('/').next().unwrap_or_default();
    let json = match (method, last) {
        ("post", _) if path.starts_with("/wh") => return ("application/sdp", offer(path)),
        ("post", "files") => return ("text/plain", "hello".to_owned()),
        ("put", "{page}") => return (SLIDE_FORM.0, SLIDE_FORM.1.to_owned()),
        (_, "{session}") => return ("application/trickle-ice-sdpfrag", String::new()),
        ("post", "meeting") => json!({"meeting_name": "Another"}),
        ("put", "{meeting_id}") => json!({"meeting_name": "Another"}),
        ("patch", "{meeting_id}") => json!({"locked": true}),
        ("post", "participants") => json!({"participants": ["somebody"]}),
        (_, "join") => json!({"participant_name": "Somebody"}),
        ("delete", "participants") => json!({"participant_ids": [scene.participant("attendee")]}),
        (_, "role") => json!({"new_role": "presenter"}),
        (_, "search-users") => json!({"query": "ada"}),
        ("post", "addresses") => json!({"text": "ada@example.org"}),
        ("post", "chat") | ("patch", "{message_id}") => json!({"message": "hello"}),
        ("post", "whiteboards") => json!({"name": "Ideas"}),
        ("patch", "{whiteboard_id}") => json!({"shown": true}),
        ("post", "consent") => json!({"consent": true}),
        ("patch", "{recording_id}") => json!({"retention_days": 7}),
        ("put", "share") => json!({"audience": "invitees"}),
        ("post", "captions") => json!({"captions": ["Good morning"]}),
        ("put", "live") => json!({"enabled": true}),
        ("post", "questions") => json!({"text": "Why?"}),
        ("patch", "{question_id}") => json!({"answer": "Because."}),
        ("patch", "attributes") => json!({"attributes": {"seat": 12}}),
        ("post", "reactions") => json!({"reaction": "👏"}),
        ("post", "breakout-rooms") => json!({"rooms": ["Risks"]}),
        ("patch", "breakout-rooms") => json!({"participants_choose": true}),
        ("patch", "{room_id}") => json!({"name": "Risks"}),
        ("post", "assign") => json!({"participant_ids": [scene.participant("attendee")], "room_id": target.id}),
        ("post", "enter") => json!({"room_id": null}),
        ("put", "message") => json!({"message": "Two more minutes"}),
        ("post", "move") => json!({"participant_ids": [scene.participant("attendee")]}),
        ("post", "admit" | "deny") => json!({"participant_ids": [scene.participant("lobby")]}),
        ("patch", "{occurrence_id}") => json!({"start_time": "2030-01-01T10:00:00Z"}),
        ("patch", "{participant_id}") => json!({"name": "Somebody else"}),
        ("post", "webhooks") => json!({"url": "https://app.example/"}),
        ("patch", "{webhook_id}") => json!({"description": "Timetable"}),
        ("patch", "{key_id}") => json!({"trust_user_ids": true}),
        ("post", "keys" | "guest") => json!({"name": "somebody"}),
        ("post", "login") => json!({"email": address(scene), "password": PASSWORD}),
        ("post", "password") => json!({"old_password": PASSWORD, "new_password": "another one"}),
        ("post", "accept") => account(scene, target),
        ("post", "invitation") => json!({"invitation": target.secret}),
        ("post", "import") => return ("text/csv", address(scene)),
        ("patch", "{user_id}") => json!({"user_type": "teacher"}),
        ("post", "reset" | "check") if path.starts_with("/api/auth/") => {
            json!({"token": target.secret, "new_password": PASSWORD})
        }
        ("post", "request") if path.starts_with("/api/auth/") => json!({"email": address(scene)}),
        ("post", "start") if path.starts_with("/api/auth/") => json!({"provider": "school"}),
        ("patch", "me") => json!({"timezone": "Europe/Berlin"}),
        ("post", "invitations") => json!({"email": address(scene)}),
        _ => return ("application/json", String::new()),
    };
    ("application/json", json.to_string())
}
