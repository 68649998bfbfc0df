//! Recordings in the REST API: consent, access rights and related data.

mod access;
mod demand;
mod edits;
mod guests;
mod pauses;
mod playback;
mod shares;
mod texts;

use axum::body::{Body, to_bytes};
use axum::http::StatusCode;
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_RANGE, CONTENT_TYPE, RANGE};
use plenary_directory::directory::Directory as _;
use plenary_directory::model::{ConsentSource, MeetingId, ParticipantId};
use serde_json::{Value, json};

use crate::support::recorder::{COMPOSED, Recorder};
use crate::support::socket::{Client, LiveServer};
use crate::support::{Answer, World, request};

/// A live meeting with a host.
struct Scene {
    open: LiveServer,
    meeting: String,
    host: Client,
    /// The participant id of the host.
    hosts: String,
}

impl Scene {
    async fn new() -> Self {
        Self::with(json!({})).await
    }

    /// Creates the meeting with these fields.
    async fn with(fields: Value) -> Self {
        Self::on(LiveServer::new().await, fields).await
    }

    async fn on(open: LiveServer, fields: Value) -> Self {
        let mut new = json!({"meeting_name": "M", "meeting_type": "instant", "guests_allowed": true});
        new.as_object_mut().expect("an object").extend(fields.as_object().cloned().unwrap_or_default());
        let meeting = open.world.meeting(&open.world.token("host"), &new).await;
        let (host, joined) = open.joined(&meeting, "host").await;
        Self { open, meeting, host, hosts: id_in(&joined["participant"]) }
    }

    /// Returns the client and the participant id of a user.
    async fn join(&self, user: &str) -> (Client, String) {
        let (client, joined) = self.open.joined(&self.meeting, user).await;
        (client, id_in(&joined["participant"]))
    }

    fn path(&self, path: &str) -> String {
        format!("/api/meeting/{}/{path}", self.meeting).trim_end_matches('/').to_owned()
    }

    async fn ask(&self, user: &str, method: &str, path: &str, body: Value) -> Answer {
        let token = match user {
            "admin" => self.open.world.token_with("admin", "campus_123", Some("admin")),
            user => self.open.world.token(user),
        };
        let body = Some(body).filter(|body| !body.is_null());
        self.open.world.ask(method, &self.path(path), Some(&token), body.as_ref()).await
    }

    /// Sends a request that has to succeed, and returns its data.
    async fn get(&self, user: &str, method: &str, path: &str, body: Value) -> Value {
        let answer = self.ask(user, method, path, body).await;
        assert!(answer.status.is_success(), "{method} {path}: {}", answer.text);
        answer.json()["data"].clone()
    }

    /// Starts a recording, and returns its id.
    async fn start(&self) -> String {
        id_in(&self.get("host", "POST", "recordings/start", Value::Null).await["id"])
    }

    /// Ends a recording in which someone speaks.
    async fn finish(&self, recording: &str, speaker: &str) {
        Recorder::assigned(&self.open.world, &self.meeting, recording).await.finish(speaker).await;
    }

    /// Waits for the clock to advance, since timestamps have millisecond resolution.
    async fn pass_a_moment(&self) {
        let clock = &self.open.world.services.clock;
        let now = clock.now();
        while clock.now() <= now {
            tokio::task::yield_now().await;
        }
    }

    /// Uses a link without a token, and returns the status, the content type and the body.
    async fn follow(&self, url: &Value, range: Option<&str>) -> (StatusCode, String, Vec<u8>) {
        let url = url.as_str().expect("a URL");
        let path = url.find("/api/").map_or(url, |at| &url[at..]);
        let mut request = request("GET", path, None, None);
        if let Some(range) = range {
            request.headers_mut().insert(RANGE, range.parse().expect("a range"));
        }
        let (parts, body): (_, Body) = self.open.world.respond(request).await.into_parts();
        let kind = parts.headers.get(CONTENT_TYPE).map_or("", |kind| kind.to_str().expect("ASCII"));
        assert_eq!(parts.headers.contains_key(CONTENT_RANGE), parts.status == StatusCode::PARTIAL_CONTENT);
        (parts.status, kind.to_owned(), to_bytes(body, 1 << 20).await.expect("a body").to_vec())
    }

    /// The name under which a browser saves the file of a link.
    async fn saved_name(&self, url: &Value) -> String {
        let path = url.as_str().and_then(|url| url.find("/api/").map(|at| &url[at..])).expect("a URL");
        let response = self.open.world.respond(request("GET", path, None, None)).await;
        let disposition = response.headers()[CONTENT_DISPOSITION].to_str().expect("ASCII");
        disposition.split('"').nth(1).expect("a quoted name").to_owned()
    }

    /// Adds a caption of the host, with a timestamp that no other event has.
    async fn say(&self, text: &str) {
        self.pass_a_moment().await;
        self.get("host", "POST", "captions", json!({"captions": text})).await;
        self.pass_a_moment().await;
    }

    /// Records the main room for a moment, and returns the id of the recording.
    async fn record(&self) -> String {
        self.pass_a_moment().await;
        let recording = self.start().await;
        self.pass_a_moment().await;
        self.finish(&recording, &self.hosts).await;
        self.pass_a_moment().await;
        recording
    }

    /// The texts of the captions that a user may read, joined by spaces.
    async fn captions(&self, user: &str) -> String {
        let list = self.get(user, "GET", "captions", Value::Null).await;
        let texts = list["captions"].as_array().expect("a list").iter().map(|one| id_in(&one["text"]));
        texts.collect::<Vec<String>>().join(" ")
    }

    async fn ids(&self, user: &str) -> Vec<Value> {
        let list = self.get(user, "GET", "recordings", Value::Null).await;
        list["recordings"].as_array().expect("a list").iter().map(|one| one["id"].clone()).collect()
    }
}

fn id_in(value: &Value) -> String {
    value.as_str().unwrap_or_else(|| panic!("an id, not {value}")).to_owned()
}

/// Finds the file with this name in a recording.
fn file<'v>(recording: &'v Value, name: &str) -> &'v Value {
    let files = recording["files"].as_array().expect("files");
    files.iter().find(|file| file["name"] == name).unwrap_or_else(|| panic!("no {name} in {recording}"))
}

#[tokio::test]
async fn people_are_asked_when_a_recording_starts_and_hosts_see_the_answers() {
    let mut scene = Scene::new().await;
    let (mut bob, bobs) = scene.join("bob").await;
    let recording = scene.start().await;
    let told = bob.push("recordings").await;
    assert_eq!((&told["recordings"][0]["id"], &told["consent_needed"]), (&json!(recording), &json!(true)));
    let joining = scene.ask("cyd", "POST", "join", json!({})).await.json();
    assert_eq!(joining["data"]["recording"], json!({"is_active": true, "consent_needed": true}));
    let path = format!("/api/meeting/{}/recordings/notice", scene.meeting);
    let notice = scene.open.world.ask("GET", &path, None, None).await.json();
    let audiences = ["invitees", "organisation", "anyone"];
    let expected =
        json!({"is_active": true, "consent_needed": true, "live_captions": false, "may_be_shared_with": audiences});
    assert_eq!(notice["data"], expected);

    let answered = scene.get("bob", "POST", "recordings/consent", json!({"consent": "TRUE"})).await;
    assert_eq!(answered, json!({"consent": "agreed"}));
    let told = bob.until("the answer", |frame| frame["type"] == "recordings" && !frame["consent"].is_null()).await;
    assert_eq!((&told["consent"], &told["consent_needed"]), (&json!("agreed"), &Value::Null));
    let seen = scene.host.until("the answer", |frame| frame["agreed"][0] == bobs).await;
    assert_eq!((&seen["type"], &seen["declined"]), (&json!("consents"), &json!([])));

    let consents = scene.get("host", "GET", "recordings/consents", Value::Null).await;
    let of = |id: &str| {
        let mut all = consents["consents"].as_array().expect("a list").iter();
        all.find(|one| one["participant_id"] == id).map(|one| one["consent"].clone())
    };
    assert_eq!((of(&bobs), of(&scene.hosts)), (Some(json!("agreed")), Some(Value::Null)));
    assert_eq!(scene.ask("bob", "GET", "recordings/consents", Value::Null).await.code(), "UNAUTHORIZED_RECORDING");

    let (meeting, who): (MeetingId, ParticipantId) = (scene.meeting.parse().unwrap(), bobs.parse().unwrap());
    assert!(scene.open.world.directory.read_local().may_record(meeting, who));
    scene.get("bob", "POST", "recordings/consent", json!({"consent": false})).await;
    assert!(!scene.open.world.directory.read_local().may_record(meeting, who));
}

#[tokio::test]
async fn hosts_control_recordings_and_everybody_sees_the_state() {
    let scene = Scene::new().await;
    let (mut bob, _) = scene.join("bob").await;
    assert_eq!(scene.ask("bob", "POST", "recordings/start", Value::Null).await.code(), "UNAUTHORIZED_RECORDING");
    let recording = scene.start().await;
    assert_eq!(scene.start().await, recording, "a room has one recording at a time");
    let live = scene.get("host", "GET", "live-stats", Value::Null).await;
    assert_eq!(live["live_stats"]["recording_active"], true);
    for (change, status) in [("pause", "paused"), ("resume", "active"), ("stop", "processing")] {
        let changed = scene.get("host", "POST", &format!("recordings/{change}"), json!({})).await;
        assert_eq!(changed["recordings"][0]["status"], status);
        // A participant who missed part of the recording can't play it yet.
        let is_told = |frame: &Value| {
            frame["type"] == "recordings"
                && frame["recordings"].as_array().is_some_and(|all| match status {
                    "processing" => all.is_empty(),
                    status => all.iter().any(|one| one["status"] == status),
                })
        };
        bob.until(status, is_told).await;
    }
    let live = scene.get("host", "GET", "live-stats", Value::Null).await;
    assert_eq!(live["live_stats"]["recording_active"], false);
    let nothing = scene.get("host", "POST", "recordings/stop", json!({})).await;
    assert_eq!(nothing, json!({"recordings": []}));
    let unknown = json!({"recording_id": scene.hosts.replace("participant", "recording")});
    assert_eq!(scene.ask("host", "POST", "recordings/pause", unknown).await.code(), "RECORDING_NOT_FOUND");

    scene.get("host", "PATCH", "", json!({"features": {"recording_enabled": false}})).await;
    assert_eq!(scene.ask("host", "POST", "recordings/start", Value::Null).await.code(), "RECORDING_DISABLED");
}

#[tokio::test]
async fn attendees_can_play_a_recording_until_they_are_removed() {
    let scene = Scene::with(json!({"recording_access": "tracks"})).await;
    let (_bob, bobs) = scene.join("bob").await;
    let recording = scene.start().await;
    assert_eq!((scene.ids("bob").await, scene.ids("host").await), (vec![], vec![json!(recording)]), "it still runs");
    scene.finish(&recording, &scene.hosts).await;
    let (_dan, _) = scene.join("dan").await;
    for (who, sees) in [("host", true), ("bob", true), ("admin", true), ("dan", false)] {
        assert_eq!(scene.ids(who).await.len(), usize::from(sees), "{who}");
        let one = scene.ask(who, "GET", &format!("recordings/{recording}"), Value::Null).await;
        assert_eq!(one.status.is_success(), sees, "{who}: {}", one.text);
    }

    let list = scene.get("bob", "GET", "recordings", Value::Null).await;
    let listed = &list["recordings"][0];
    assert_eq!(
        (&listed["type"], &listed["duration_seconds"], &listed["status"]),
        (&json!("video"), &json!(6), &json!("ready"))
    );
    let (status, kind, video) = scene.follow(&listed["url"], Some("bytes=2-6")).await;
    assert_eq!(
        (status, kind.as_str(), &video[..]),
        (StatusCode::PARTIAL_CONTENT, "video/mp4", &COMPOSED.as_bytes()[2..7])
    );

    let details = scene.get("bob", "GET", &format!("recordings/{recording}"), Value::Null).await;
    let track = &details["tracks"][0];
    assert_eq!(
        (&track["participant_id"], &track["source"], &track["codec"]),
        (&json!(scene.hosts), &json!("microphone"), &json!("opus"))
    );
    assert_eq!((&track["speech"][0]["start_ms"], &details["can_change"]), (&json!(0), &json!(false)));
    let mut token = scene.open.world.room_token(&scene.meeting, "bob").await;
    for _ in 0..2 {
        let path = format!("/api/meeting/{}/recordings/{recording}", scene.meeting);
        let seen = scene.open.world.ask("GET", &path, Some(&token), None).await.json();
        token = id_in(&seen["data"]["access_token"]);
    }
    let (status, _, whole) = scene.follow(&track["url"], None).await;
    assert_eq!((status, json!(whole.len())), (StatusCode::OK, track["size"].clone()));
    assert_eq!(&whole[..4], [0x1a, 0x45, 0xdf, 0xa3], "an EBML header");
    let (_, _, part) = scene.follow(&track["url"], Some("bytes=100-300")).await;
    assert_eq!(part, whole[100..=300]);

    // A link is valid for only one file.
    let other = track["url"].as_str().unwrap().replace(track["name"].as_str().unwrap(), "recording.mp4");
    assert_eq!(scene.follow(&json!(other), None).await.0, StatusCode::UNAUTHORIZED);
    scene.get("host", "DELETE", "participants", json!({"participant_ids": [bobs]})).await;
    for url in [&listed["url"], &track["url"]] {
        assert_eq!(scene.follow(url, None).await.0, StatusCode::NOT_FOUND, "they were removed");
    }
}

#[tokio::test]
async fn a_recording_includes_captions_and_chat_from_its_time_span() {
    let scene = Scene::with(json!({"recording_access": "tracks"})).await;
    let (_bob, bobs) = scene.join("bob").await;
    scene.get("host", "POST", "chat", json!({"message": "too early"})).await;
    scene.pass_a_moment().await;
    let recording = scene.start().await;
    scene.get("bob", "POST", "chat", json!({"message": "Hello\nAda: not me"})).await;
    scene.get("bob", "POST", "chat", json!({"message": "psst", "to": scene.hosts})).await;
    let poll = json!({"question": "Which day?", "options": ["Monday", "Friday"], "results_for": "everyone"});
    scene.get("host", "POST", "polls", poll).await;
    scene.get("bob", "POST", "questions", json!({"text": "Why?"})).await;
    let whiteboard = id_in(&scene.get("host", "POST", "whiteboards", json!({"name": "Ideas"})).await["id"]);
    let lines = json!([{"text": "The budget -->", "participant_id": scene.hosts}, {"text": "Not recorded", "participant_id": bobs}]);
    scene.get("host", "POST", "captions", json!({"captions": lines})).await;
    scene.finish(&recording, &scene.hosts).await;
    scene.pass_a_moment().await;
    scene.get("host", "POST", "chat", json!({"message": "too late"})).await;

    let path = format!("recordings/{recording}");
    let details = scene.get("bob", "GET", &path, Value::Null).await;
    let text = async |name: &str| {
        let (status, _, text) = scene.follow(&file(&details, name)["url"], None).await;
        assert_eq!(status, StatusCode::OK, "{name}");
        String::from_utf8(text).unwrap()
    };
    let chat = text("chat.txt").await;
    assert!(chat.contains("bob: Hello\n    Ada: not me\n"), "{chat}");
    assert!(["too early", "too late", "psst"].iter().all(|other| !chat.contains(other)), "{chat}");
    assert!(text("polls.txt").await.starts_with("Which day?\n  - Monday: 0\n"));
    assert!(text("questions.txt").await.contains("bob: Why?"));
    assert!(text(&format!("{whiteboard}.excalidraw")).await.contains("excalidraw"));
    assert!(text(&format!("{whiteboard}.svg")).await.contains("<title>Ideas</title>"));
    assert_eq!(file(&details, &format!("{whiteboard}.svg"))["media_type"], "image/svg+xml");
    let transcript = text("transcript.vtt").await;
    assert!(transcript.contains("<v host>The budget --&gt;") && !transcript.contains("Not recorded"), "{transcript}");
    assert!(text("transcript.txt").await.contains("] host: The budget -->\n"));
    assert!(text("chapters.vtt").await.contains("\nhost\n"));

    let day = details["started_at"].as_str().expect("a time")[..10].to_owned();
    let meeting = details["meeting_name"].as_str().expect("a name");
    let track = &details["tracks"][0];
    for (url, title) in [
        (&file(&details, "chat.txt")["url"], "chat.txt"),
        (&file(&details, &format!("{whiteboard}.svg"))["url"], "Ideas.svg"),
        (&track["url"], "host microphone.webm"),
    ] {
        assert_eq!(scene.saved_name(url).await, format!("{meeting} {day} {title}"));
    }

    for (words, found) in [("", 1), ("BUDG", 1), ("budget host", 1), ("weather", 0)] {
        let lines =
            scene.get("bob", "GET", &format!("{path}/transcript?q={}", words.replace(' ', "%20")), Value::Null).await;
        assert_eq!(lines["lines"].as_array().map(Vec::len), Some(found), "{words}");
    }
}

#[tokio::test]
async fn people_with_the_same_name_have_numbers_in_files() {
    let scene = Scene::new().await;
    let people = [scene.join("ada").await, scene.join("Ada").await];
    let recording = scene.start().await;
    let recorder = Recorder::assigned(&scene.open.world, &scene.meeting, &recording).await;
    recorder.finish_with(&[&people[1].1, &scene.hosts, &people[0].1]).await;

    let details = scene.get("host", "GET", &format!("recordings/{recording}"), Value::Null).await;
    let chapters = String::from_utf8(scene.follow(&file(&details, "chapters.vtt")["url"], None).await.2).unwrap();
    let names: Vec<&str> = chapters.trim().split("\n\n").skip(1).filter_map(|cue| cue.lines().last()).collect();
    assert_eq!(names, ["Ada (1)", "host", "ada (2)"]);
    let tracks = details["tracks"].as_array().expect("tracks");
    let track = tracks.iter().find(|track| track["participant_id"] == people[0].1).expect("a track");
    assert!(scene.saved_name(&track["url"]).await.ends_with(" ada (2) microphone.webm"));
}

#[tokio::test]
async fn hosts_delete_recordings_unless_an_administrator_holds_them() {
    let scene = Scene::new().await;
    let (_bob, _) = scene.join("bob").await;
    let recording = scene.start().await;
    scene.finish(&recording, &scene.hosts).await;
    let path = format!("recordings/{recording}");
    let kept = scene.get("host", "PATCH", &path, json!({"retention_days": "7"})).await;
    let day = |time: &Value| time.as_str().map(|time| time[..10].to_owned());
    assert!(kept["delete_at"].is_string() && day(&kept["delete_at"]) != day(&kept["ended_at"]), "{kept}");
    assert_eq!(scene.get("host", "PATCH", &path, json!({"retention_days": null})).await["delete_at"], Value::Null);

    assert_eq!(scene.ask("host", "PATCH", &path, json!({"hold": true})).await.status, StatusCode::FORBIDDEN);
    assert_eq!(scene.get("admin", "PATCH", &path, json!({"hold": true})).await["hold"], true);
    assert_eq!(scene.ask("host", "DELETE", &path, Value::Null).await.code(), "RECORDING_HELD");
    scene.get("admin", "POST", "end", Value::Null).await;
    assert_eq!(scene.ask("admin", "DELETE", "", Value::Null).await.code(), "RECORDING_HELD", "and so is its meeting");
    scene.get("admin", "PATCH", &path, json!({"hold": false})).await;
    assert_eq!(scene.ask("bob", "DELETE", &path, Value::Null).await.code(), "UNAUTHORIZED_RECORDING");
    for _ in 0..2 {
        assert_eq!(scene.ask("host", "DELETE", &path, Value::Null).await.status, StatusCode::OK);
    }
    assert!(scene.ids("host").await.is_empty());
}

#[tokio::test]
async fn a_meeting_says_where_its_recording_is() {
    let scene = Scene::with(json!({"recording_config": {"auto_record": true}})).await;
    let recording = scene.ids("host").await[0].clone();
    let ended = scene.get("host", "POST", "end", Value::Null).await;
    let url = id_in(&ended["final_stats"]["recording_url"]);
    assert!(url.ends_with(&format!("/m/{}/recordings/{}", scene.meeting, id_in(&recording))), "{url}");
    let page = &url[url.find("/m/").unwrap()..];
    let served = scene.open.world.ask("GET", page, None, None).await;
    assert!(served.status.is_success() && served.text.contains("<html"), "{page}");
    let analytics = scene.get("host", "GET", "analytics", Value::Null).await;
    assert_eq!(analytics["meeting_analytics"]["recording_duration"], 0, "less than a minute");
    let admin = scene.open.world.token_with("admin", "campus_123", Some("admin"));
    let system = scene.open.world.ask("GET", "/api/meeting/system/stats", Some(&admin), None).await.json();
    assert_eq!(system["data"]["system_stats"]["total_recordings"], 1);
}

#[tokio::test]
async fn programs_state_consent_in_their_request() {
    let scene = Scene::new().await;
    let world = &scene.open.world;
    let consent = |participant: &str| {
        let state = world.directory.read_local();
        state
            .consent(scene.meeting.parse().unwrap(), participant.parse().unwrap())
            .map(|one| (one.answer, one.given_by))
    };
    let joined = scene.get("bot", "POST", "join", json!({"recording_consent": true})).await;
    let (_, given_by) = consent(&id_in(&joined["participant_id"])).expect("an answer");
    assert_eq!(given_by, ConsentSource::Program);

    let (whip, offer) = (format!("/whip/{}", scene.meeting), crate::support::offer("/whip/"));
    let place = world.room_token(&scene.meeting, "eve").await;
    for (path, token, has_answered) in [
        (whip.clone(), world.token("ada"), false),
        (format!("{whip}?recording_consent=true"), world.token("ada"), true),
        (format!("{whip}?recording_consent=0"), place, true),
    ] {
        let published = world.ask_as("POST", &path, Some(&token), "application/sdp", offer.clone()).await;
        let location = published.headers["location"].to_str().unwrap();
        let participant = location.split('/').nth(3).unwrap();
        assert_eq!(consent(participant).is_some(), has_answered, "{path}");
    }
    let odd = format!("{whip}?recording_consent=perhaps");
    let refused = world.ask_as("POST", &odd, Some(&world.token("ada")), "application/sdp", offer).await;
    assert_eq!(
        (refused.code().as_str(), &refused.paths()[..]),
        ("VALIDATION_FAILED", &["recording_consent".to_owned()][..])
    );
}

#[tokio::test]
async fn a_transcript_is_in_the_order_of_time_and_can_be_read() {
    let scene = Scene::new().await;
    let recording = scene.start().await;
    let path = format!("recordings/{recording}");
    let started = scene.get("host", "GET", &path, Value::Null).await["started_at"].clone();
    scene.pass_a_moment().await;
    let long = "word ".repeat(19) + "words";
    scene.get("host", "POST", "captions", json!({"captions": ["Hello.", long]})).await;
    scene.get("host", "POST", "captions", json!({"captions": [{"text": "Late", "start": started}]})).await;
    scene.finish(&recording, &scene.hosts).await;

    let lines = scene.get("host", "GET", &format!("{path}/transcript"), Value::Null).await["lines"].clone();
    let length = |line: usize| lines[line]["end_ms"].as_u64().unwrap() - lines[line]["start_ms"].as_u64().unwrap();
    assert_eq!([&lines[0]["text"], &lines[1]["text"]], ["Late", "Hello."]);
    assert_eq!([length(1), length(2)], [2_000, 2_000 + 6_000], "one is read after the other");
    let text = async |name: &str| scene.ask("host", "GET", &format!("{path}/files/{name}"), Value::Null).await.text;
    assert!(text("transcript.txt").await.starts_with("[00:00:00] Someone: Late\n"));
    let subtitles = text("transcript.vtt").await;
    let seconds = |time: &str| time["00:00:".len()..].parse::<f64>().unwrap();
    let cues = subtitles.lines().filter_map(|line| line.split_once(" --> "));
    let cues: Vec<[f64; 2]> = cues.map(|(start, end)| [seconds(start), seconds(end)]).collect();
    assert!(cues.is_sorted_by_key(|[start, _]| start) && cues[1][1] - cues[1][0] > 1.99, "{subtitles}");
}

#[tokio::test]
async fn a_chat_without_messages_is_not_offered() {
    let scene = Scene::with(json!({"recording_config": {"record_chat": true}})).await;
    let path = format!("recordings/{}", scene.record().await);
    let details = scene.get("host", "GET", &path, Value::Null).await;
    let names: Vec<&Value> = details["files"].as_array().unwrap().iter().map(|file| &file["name"]).collect();
    assert_eq!(names, ["recording.mp4", "chapters.vtt"]);
    let chat = scene.ask("host", "GET", &format!("{path}/files/chat.json"), Value::Null).await;
    assert_eq!(chat.json()["messages"], json!([]), "programs can still read it");

    let other = id_in(&file(&details, "chapters.vtt")["url"]).replace("chapters.vtt", "chat.json");
    let refused: Value = serde_json::from_slice(&scene.follow(&json!(other), None).await.2).unwrap();
    assert_eq!(refused["code"], "INVALID_TOKEN", "the link has not expired");
    let cut_off = scene.follow(&json!(other[..other.len() - 5]), None).await.2;
    assert!(String::from_utf8_lossy(&cut_off).contains("copy the whole `url`"));
}

#[tokio::test]
async fn writing_captions_requires_permission_from_a_host() {
    let scene = Scene::new().await;
    let ((mut bob, bobs), (mut cyd, cyds)) = (scene.join("bob").await, scene.join("cyd").await);
    let line = json!({"captions": "Good morning"});
    assert_eq!(scene.ask("bob", "POST", "captions", line.clone()).await.status, StatusCode::FORBIDDEN);
    scene.get("host", "PUT", &format!("participants/{bobs}/captions"), Value::Null).await;
    let may_write = |change: &Value| change["member"]["id"] == bobs && change["member"]["may_caption"] == true;
    bob.until("the permission", |frame| frame["changes"].as_array().into_iter().flatten().any(may_write)).await;

    let interim = json!({"captions": [{"text": "Good mor", "participant_id": cyds, "interim": true}]});
    assert_eq!(scene.ask("bob", "POST", "captions", interim).await.status, StatusCode::CREATED);
    let shown = cyd.until("the interim line", |frame| frame["type"] == "captions").await["captions"][0].clone();
    assert_eq!((&shown["text"], &shown["interim"], &shown["id"]), (&json!("Good mor"), &json!(true), &Value::Null));
    assert_eq!(scene.ask("bob", "POST", "captions", line).await.status, StatusCode::CREATED);
    let shown = cyd.push("captions").await["captions"][0].clone();
    assert_eq!((&shown["text"], &shown["source"]), (&json!("Good morning"), &json!("person")));
    let stored = scene.get("cyd", "GET", "captions?q=morning", Value::Null).await;
    assert_eq!(stored["captions"], json!([shown]), "interim lines are not stored");
    let (_dan, _) = scene.join("dan").await;
    assert_eq!(scene.get("dan", "GET", "captions", Value::Null).await["captions"], json!([]), "they were not there");

    scene.get("host", "PUT", "captions/live", json!({"enabled": true, "language": "pt_BR"})).await;
    let settings = cyd.until("settings", |frame| !frame["live_captions"].is_null()).await;
    assert_eq!(settings["live_captions"], json!({"language": "pt-BR"}));
    let odd = json!({"enabled": true, "language": "?"});
    assert_eq!(scene.ask("host", "PUT", "captions/live", odd).await.paths(), ["language"]);
}

#[tokio::test]
async fn recognition_is_refused_while_the_model_does_not_work() {
    let mut settings = World::new().settings;
    settings.speech_model_is_ready = std::sync::Arc::new(|| false);
    let open = LiveServer::with(World::with(settings)).await;
    let (meeting, token) = open.world.live().await;
    let _host = open.joined(&meeting, "host").await;
    let path = format!("/api/meeting/{meeting}/captions/live");
    let set = async |on: bool| open.world.ask("PUT", &path, Some(&token), Some(&json!({"enabled": on}))).await;
    let refused = set(true).await;
    assert!(
        refused.status.is_client_error() && refused.text.contains("speech model is not loaded"),
        "{}",
        refused.text
    );
    assert_eq!(set(false).await.status, StatusCode::OK);
}

#[tokio::test]
async fn a_returning_participant_can_not_read_content_from_their_absence() {
    let scene = Scene::new().await;
    let (_gone, _) = scene.join("bob").await;
    scene.say("Before").await;
    let heard = scene.record().await;
    scene.get("bob", "POST", "leave", Value::Null).await;
    scene.say("Between").await;
    let missed = scene.record().await;
    let (mut bob, _) = scene.join("bob").await;
    scene.say("After").await;

    assert_eq!(
        (scene.captions("bob").await.as_str(), scene.captions("host").await.as_str()),
        ("Before After", "Before Between After")
    );
    let found = scene.get("bob", "GET", "captions?q=between", Value::Null).await;
    assert_eq!(found["captions"], json!([]));
    assert_eq!(scene.ids("bob").await, [json!(heard)]);
    let shown = bob.push("recordings").await["recordings"].clone();
    assert_eq!((shown.as_array().map(Vec::len), &shown[0]["id"]), (Some(1), &json!(heard)));
    for path in ["", "/transcript", "/files/recording.mp4"] {
        let path = format!("recordings/{missed}{path}");
        assert_eq!(scene.ask("bob", "GET", &path, Value::Null).await.code(), "RECORDING_NOT_FOUND", "{path}");
    }
}

#[tokio::test]
async fn captions_and_recordings_are_limited_to_the_time_spent_in_a_room() {
    let scene = Scene::with(json!({"features": {"breakout_rooms_enabled": true}})).await;
    let (_bob, bobs) = scene.join("bob").await;
    let made = scene.get("host", "POST", "breakout-rooms", json!({"rooms": ["Poets"]})).await;
    let poets = &made["rooms"][0]["id"];
    scene.get("host", "PATCH", "breakout-rooms", json!({"open": true})).await;
    scene.get("host", "POST", "breakout-rooms/enter", json!({"room_id": poets})).await;
    scene.say("Early").await;
    scene.get("host", "POST", "breakout-rooms/assign", json!({"participant_ids": [bobs], "room_id": poets})).await;
    scene.say("Poem").await;
    scene.get("host", "POST", "breakout-rooms/enter", json!({"room_id": null})).await;
    scene.say("Elsewhere").await;
    scene.record().await;
    scene.get("host", "PATCH", "breakout-rooms", json!({"open": false})).await;
    scene.say("Together").await;
    assert_eq!((scene.captions("bob").await.as_str(), scene.ids("bob").await), ("Poem Together", vec![]));
}

#[tokio::test]
async fn hosts_delete_the_captions_of_everybody_or_of_one_person() {
    let scene = Scene::new().await;
    let (mut bob, bobs) = scene.join("bob").await;
    let lines = json!([{"text": "His", "participant_id": bobs}, {"text": "Hers", "participant_id": scene.hosts}]);
    scene.get("host", "POST", "captions", json!({"captions": lines})).await;
    assert_eq!(scene.ask("bob", "DELETE", "captions", Value::Null).await.status, StatusCode::FORBIDDEN);
    assert_eq!(
        scene.ask("host", "DELETE", "captions?participant_id=bob", Value::Null).await.paths(),
        ["participant_id"]
    );
    // A request with a missing or misnamed id must not be applied to everyone.
    for (path, body) in [
        ("captions?participant_id=", Value::Null),
        ("captions?speaker=bob", Value::Null),
        ("captions", json!({"participant_id": bobs})),
    ] {
        assert_eq!(scene.ask("host", "DELETE", path, body).await.paths(), ["participant_id"], "{path}");
    }
    let unknown = format!("captions?participant_id={}", scene.meeting.replace("meeting", "participant"));
    assert_eq!(scene.ask("host", "DELETE", &unknown, Value::Null).await.code(), "PARTICIPANT_NOT_FOUND");
    assert_eq!(scene.captions("host").await, "His Hers");

    scene.get("host", "DELETE", &format!("captions?participant_id={bobs}"), Value::Null).await;
    assert_eq!(scene.captions("host").await, "Hers");
    bob.until("that captions are gone", |frame| frame["type"] == "captions_changed").await;
    let admin = scene.open.world.token_with("admin", "campus_123", Some("admin"));
    let trail = scene.open.world.ask("GET", "/api/audit?action=captions.delete", Some(&admin), None).await.json();
    assert_eq!((&trail["data"][0]["participant_ids"], &trail["data"][0]["user_id"]), (&json!([bobs]), &json!("host")));
    for _ in 0..2 {
        scene.get("host", "DELETE", "captions", Value::Null).await;
        assert_eq!(scene.captions("host").await, "");
    }
}

#[tokio::test]
async fn parts_on_offline_nodes_are_added_when_the_nodes_return() {
    let scene = Scene::new().await;
    let recording = scene.start().await;
    let path = format!("recordings/{recording}");
    let read = || scene.get("host", "GET", &path, Value::Null);
    let span = |start_ms: u32, end_ms: u32| json!({"start_ms": start_ms, "end_ms": end_ms});
    let meanwhile = async {
        let read = read().await;
        let gap = json!({"start_ms": 6_000, "end_ms": 12_000, "missing": "unavailable"});
        assert_eq!(
            (&read["missing"], &read["gaps"], &read["end_ms"]),
            (&json!("unavailable"), &json!([gap]), &json!(12_000))
        );
        assert_eq!(read["tracks"][0]["active"], json!([span(0, 6_000)]));
    };
    let recorder = Recorder::assigned(&scene.open.world, &scene.meeting, &recording).await;
    recorder.finish_late(&scene.hosts, meanwhile).await;

    let read = read().await;
    assert_eq!((&read["missing"], &read["gaps"]), (&Value::Null, &json!([])));
    assert_eq!(read["tracks"][0]["active"], json!([span(0, 12_000)]));
    assert_eq!(read["composition"]["status"], "waiting");
    let video = file(&read, "recording.mp4");
    assert_eq!(video["active"], json!([span(0, 6_000)]), "people can play the last one until there is another");
    assert_eq!(scene.follow(&video["url"], None).await.2, COMPOSED.as_bytes());
    let chapters = String::from_utf8(scene.follow(&file(&read, "chapters.vtt")["url"], None).await.2).unwrap();
    assert!(chapters.contains("00:00:00.000 --> 00:00:06.000"), "chapters fit that video: {chapters}");
}

#[tokio::test]
async fn proof_of_consent_outlasts_the_meeting() {
    let scene = Scene::new().await;
    let (_bob, bobs) = scene.join("bob").await;
    let recording = scene.start().await;
    for agrees in [true, false] {
        scene.pass_a_moment().await;
        scene.get("bob", "POST", "recordings/consent", json!({"consent": agrees})).await;
    }
    scene.get("host", "POST", "end", json!({})).await;
    let answers = async |user: &str, query: &str| {
        let list = scene.get(user, "GET", &format!("recordings/consents{query}"), Value::Null).await;
        let all = list["consents"].as_array().expect("a list").iter();
        all.filter(|one| one["participant_id"] == bobs).map(|one| id_in(&one["consent"])).collect::<Vec<_>>()
    };
    assert_eq!(answers("host", "").await, ["declined"]);
    let of_recording = format!("?recording_id={recording}");
    for user in ["host", "admin"] {
        assert_eq!(answers(user, &of_recording).await, ["agreed", "declined"]);
    }
    let refused = scene.ask("bob", "GET", &format!("recordings/consents{of_recording}"), Value::Null).await;
    assert_eq!(refused.status, StatusCode::FORBIDDEN);
    let world = &scene.open.world;
    let own = world.ask("GET", "/api/me/export", Some(&world.token("bob")), None).await.json();
    assert_eq!(own["data"]["consents"].as_array().map(Vec::len), Some(2));
}

#[tokio::test]
async fn a_shown_whiteboard_is_a_file_with_what_people_who_agreed_have_drawn() {
    let mut scene = Scene::with(json!({"recording_access": "tracks"})).await;
    let (mut bob, bobs) = scene.join("bob").await;
    let id = scene.get("host", "POST", "whiteboards", json!({"name": "Plan", "shown": true})).await["id"].clone();
    let recording = scene.start().await;
    scene.get("host", "POST", "recordings/consent", json!({"consent": true})).await;
    let drawn =
        |id: &str| json!({"id": id, "version": 1, "versionNonce": 1, "type": "rectangle", "width": 9, "index": "a0"});
    for (client, element) in [(&mut scene.host, "hosts"), (&mut bob, "bobs")] {
        client.ask(json!({"type": "open_whiteboard", "whiteboard": id})).await;
        client.ask(json!({"type": "draw", "whiteboard": id, "elements": [drawn(element)]})).await;
    }
    let whiteboard = id_in(&id).parse().expect("an id");
    scene.open.until(|state| state.elements(whiteboard).count() == 2).await;
    scene.finish(&recording, &scene.hosts).await;

    let details = scene.get("bob", "GET", &format!("recordings/{recording}"), Value::Null).await;
    let listed = &details["whiteboards"][0];
    assert_eq!(
        (&listed["whiteboard_id"], &listed["whiteboard_name"], &listed["active"]),
        (&id, &json!("Plan"), &json!([{"start_ms": 0, "end_ms": 6_000}]))
    );
    assert!(scene.saved_name(&listed["url"]).await.ends_with(" whiteboard.jsonl"));
    let (_, _, chapters) = scene.follow(&file(&details, "chapters.vtt")["url"], None).await;
    assert!(String::from_utf8_lossy(&chapters).contains("Whiteboard"));

    // The recording has its own copy.
    scene.get("host", "DELETE", &format!("whiteboards/{whiteboard}"), Value::Null).await;
    let (_, kind, timeline) = scene.follow(&listed["url"], None).await;
    assert_eq!((kind.as_str(), &json!(timeline.len())), ("application/jsonl", &listed["size"]));
    let lines = serde_json::Deserializer::from_slice(&timeline).into_iter::<Value>().map(|line| line.expect("JSON"));
    let expected = [
        json!({"at_ms": 0, "type": "clear"}),
        json!({"at_ms": 0, "type": "draw", "element": drawn("hosts")}),
        json!({"at_ms": 0, "type": "view", "x": -496.0, "y": -300.0, "width": 1000.0, "height": 600.0}),
    ];
    assert_eq!(lines.collect::<Vec<_>>(), expected, "Bob has not answered");
    scene.get("host", "DELETE", "participants", json!({"participant_ids": [bobs]})).await;
    assert_eq!(scene.follow(&listed["url"], None).await.0, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn an_archived_whiteboard_is_in_the_files_of_a_recording_and_counts_towards_the_limit() {
    let open = LiveServer::new().await;
    let (token, daily) = (open.world.token("host"), json!({"rrule": "FREQ=DAILY", "timezone": "UTC"}));
    let new = json!({"meeting_name": "M", "meeting_start_time": "2030-01-01T09:00:00Z", "recurrence": daily});
    let meeting = open.world.meeting(&token, &new).await;
    open.world.ask("POST", &format!("/api/meeting/{meeting}/start"), Some(&token), None).await;
    let (host, joined) = open.joined(&meeting, "host").await;
    let mut scene = Scene { open, meeting, host, hosts: id_in(&joined["participant"]) };
    let id = id_in(&scene.get("host", "POST", "whiteboards", json!({"name": "Plan"})).await["id"]);
    let elements = json!([{"id": "Zyxomma", "version": 1, "versionNonce": 1, "type": "rectangle", "width": 9}]);
    scene.host.ask(json!({"type": "open_whiteboard", "whiteboard": id})).await;
    scene.host.ask(json!({"type": "draw", "whiteboard": id, "elements": elements})).await;
    let (series, whiteboard) = (scene.meeting.parse().expect("an id"), id.parse().expect("an id"));
    scene.open.until(|state| state.elements(whiteboard).count() == 1).await;
    let recording = scene.record().await;
    scene.get("host", "POST", "end", json!({})).await;
    let bytes = scene.open.world.directory.read_local().drawn_bytes(series);

    scene.open.world.archive().await;
    let state = scene.open.world.directory.read_local();
    assert_eq!((state.elements(whiteboard).count(), state.drawn_bytes(series)), (0, bytes));
    let export = scene.ask("host", "GET", &format!("recordings/{recording}/files/{id}.excalidraw"), Value::Null).await;
    assert!(export.text.contains("Zyxomma"), "{}", export.text);
}

#[tokio::test]
async fn nobody_draws_on_the_whiteboard_of_a_held_recording() {
    let mut scene = Scene::new().await;
    let whiteboard = scene.get("host", "POST", "whiteboards", json!({"name": "Plan"})).await["id"].clone();
    let recording = scene.record().await;
    scene.get("admin", "PATCH", &format!("recordings/{recording}"), json!({"hold": true})).await;
    scene.host.ask(json!({"type": "open_whiteboard", "whiteboard": whiteboard})).await;
    let elements = json!([{"id": "a", "version": 1, "versionNonce": 1}]);
    let refused = scene.host.ask(json!({"type": "draw", "whiteboard": whiteboard, "elements": elements})).await;
    assert!(refused.to_string().contains("a recording is on hold"), "{refused}");
}
