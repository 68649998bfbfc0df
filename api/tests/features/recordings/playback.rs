//! What people who may only play a recording get of it, and what they find in it.

use std::collections::BTreeMap;
use std::ops::Range;

use axum::http::StatusCode;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use futures_util::{StreamExt, TryStreamExt};
use plenary_directory::model::{Source, WhiteboardId};
use plenary_recording::{Codec, Frame, PartWriter, Setup, TrackInfo, WhiteboardWriter};
use serde_json::{Value, json};
use uuid::Uuid;

use super::{Scene, id_in};
use crate::support::recorder::{Recorder, join_parts};
use crate::support::request;
use crate::support::socket::Client;

/// Who sends what, and when. Each frame names its sender, its source and its time.
const SENT: [(&str, Source, Range<u64>); 7] = [
    ("host", Source::Camera, 0..30_000),
    ("bob", Source::Camera, 0..30_000),
    ("cy", Source::Camera, 0..30_000),
    ("host", Source::Microphone, 0..9_100),
    ("bob", Source::Microphone, 8_000..14_500),
    ("host", Source::Microphone, 14_500..30_000),
    ("cy", Source::Screen, 26_000..29_000),
];

const DECK_SHOWN: Range<u64> = 16_000..30_000;

/// A recording without a composite video, which bob may only play.
struct Lecture {
    scene: Scene,
    path: String,
    people: BTreeMap<&'static str, String>,
    _clients: [Client; 2],
}

fn frame(who: &str, source: Source, time_ms: u64) -> Frame {
    let (mark, is_audio) = (format!("<{who} {source} {time_ms}>"), source == Source::Microphone);
    let keyframe = is_audio || time_ms.is_multiple_of(2_000);
    let setup = if is_audio { Setup { bytes: vec![1], ..Setup::default() } } else { Setup::default() };
    let (codec, audio_samples) = if is_audio { (Codec::Opus, 960) } else { (Codec::Vp8, 0) };
    // For Opus, the first byte stands for 20 ms.
    Frame {
        time_ms,
        audio_samples,
        codec,
        keyframe,
        speech: is_audio,
        data: [&[0xf8], mark.as_bytes()].concat(),
        setup,
    }
}

/// The timeline of a deck: three pages and the first again, with drawings.
fn timeline() -> Vec<Value> {
    let turn = |at_ms: u64, page: u64, text: &str| {
        let (y, id, data) = ((page - 1) * 4_000, format!("file{page}"), json!({"page": page, "text": text}));
        let slide = json!({
            "id": "slide/a/a", "type": "image", "x": 0, "y": y, "width": 1600, "height": 900, "fileId": id, "customData": data,
        });
        let image = BASE64_STANDARD.encode(format!("<picture {page}>"));
        [
            json!({"at_ms": at_ms, "type": "draw", "element": slide}),
            json!({"at_ms": at_ms, "type": "view", "x": 0, "y": y, "width": 1600, "height": 900}),
            json!({"at_ms": at_ms, "type": "image", "id": id, "media_type": "image/webp", "data": image}),
        ]
    };
    let draw = |at_ms: u64, id: &str, y: u64| {
        let element = json!({"id": id, "type": "rectangle", "x": 5, "y": y, "width": 9, "customData": {"by": "<cy>"}});
        json!({"at_ms": at_ms, "type": "draw", "element": element})
    };
    let first = "Vectors\nA basis spans the space\nExamples";
    let mut lines = [turn(16_000, 1, first), turn(19_000, 2, "Matrices\nEigenvalues"), turn(23_000, 1, first)].concat();
    lines.extend([
        draw(17_000, "<on page 1>", 10),
        draw(17_000, "<beside page 1>", 2_000),
        draw(20_000, "<on page 2>", 4_010),
    ]);
    // The screen covers the deck meanwhile.
    lines.extend(turn(27_000, 3, "Exam answers").into_iter().chain([draw(27_500, "<on page 3>", 8_010)]));
    lines.extend(turn(28_000, 1, first));
    lines.sort_by_key(|line| line["at_ms"].as_u64());
    lines
}

impl Lecture {
    async fn new() -> Self {
        let scene = Scene::with(json!({"recording_access": "play"})).await;
        let ((bob, bobs), (cy, cys)) = (scene.join("bob").await, scene.join("cy").await);
        let people = BTreeMap::from([("host", scene.hosts.clone()), ("bob", bobs), ("cy", cys)]);
        let mut lecture = Self { scene, path: String::new(), people, _clients: [bob, cy] };
        lecture.path = lecture.record("Welcome to the eigenvalues").await;
        lecture
    }

    /// Returns the path of a new recording, which begins with this caption.
    async fn record(&self, caption: &str) -> String {
        let (scene, deck) = (&self.scene, WhiteboardId::from_uuid(Uuid::from_u128(1)));
        scene.pass_a_moment().await;
        let recording = scene.start().await;
        for user in self.people.keys() {
            scene.get(user, "POST", "recordings/consent", json!({"consent": true})).await;
        }
        scene.say(caption).await;
        let mut whiteboards = WhiteboardWriter::default();
        let part = |start_ms: u64| {
            let (mut writer, time) = (PartWriter::new(start_ms), start_ms..start_ms + 6_000);
            for (who, source, sent) in SENT {
                let track = TrackInfo { participant: self.people[who].parse().expect("an id"), source };
                let times = sent.step_by(if source == Source::Microphone { 20 } else { 100 });
                times.filter(|at| time.contains(at)).for_each(|at| writer.push(track, &frame(who, source, at)));
            }
            if time.contains(&DECK_SHOWN.start) {
                whiteboards.show(Some(deck), DECK_SHOWN.start);
            }
            for line in timeline().iter().filter(|line| time.contains(&line["at_ms"].as_u64().expect("a time"))) {
                whiteboards.push(deck, &[scene.hosts.parse().expect("an id")], format!("{line}\n").as_bytes());
            }
            writer.take_whiteboards(&mut whiteboards, time.end);
            writer
        };
        let parts = (0..DECK_SHOWN.end).step_by(6_000).map(part).collect();
        Recorder::assigned(&scene.open.world, &scene.meeting, &recording).await.finish_parts(parts).await;
        format!("recordings/{recording}")
    }

    async fn playback(&self, user: &str) -> Value {
        self.scene.get(user, "GET", &format!("{}/playback", self.path), Value::Null).await
    }

    async fn file(&self, playback: &Value, name: &str, range: Option<&str>) -> (StatusCode, String, Vec<u8>) {
        self.scene.follow(&json!(id_in(&playback["file_url"]).replace("{name}", name)), range).await
    }

    /// The marks in all files that the links of a playback give, whether it lists them or not. Frames are merged into
    /// intervals, from the first to the last.
    async fn everything(&self, playback: &Value) -> Vec<String> {
        let numbered =
            ["clip", "slide", "drawings"].into_iter().flat_map(|kind| (0..9).map(move |at| format!("{kind}-{at}")));
        let mut found: Vec<(String, Option<(u64, u64)>)> = Vec::new();
        for name in numbered.chain(["sound.webm".to_owned()]) {
            let (status, _, content) = self.file(playback, &name, None).await;
            assert!([StatusCode::OK, StatusCode::NOT_FOUND].contains(&status), "{name}: {status}");
            let content = String::from_utf8_lossy(&content);
            let is_mark = |mark: &&str| mark.contains(['a', 'c', 'e']) && mark.len() > 1;
            let marks = content.split('<').skip(1).filter_map(|rest| Some(rest.split_once('>')?.0)).filter(is_mark);
            for mark in marks.filter(|mark| mark.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b' ')) {
                let timed = mark
                    .rsplit_once(' ')
                    .filter(|_| mark.contains("camera") || mark.contains("scr") || mark.contains("mic"));
                let (what, time) = timed.map_or((mark, None), |(what, time)| (what, time.parse::<u64>().ok()));
                match (found.last_mut(), time) {
                    (Some((last, Some((_, end)))), Some(time)) if last == what && time <= *end + 100 => *end = time,
                    (_, time) => found.push((what.to_owned(), time.map(|time| (time, time)))),
                }
            }
        }
        let text = |(what, time): (String, Option<(u64, u64)>)| {
            time.map_or_else(|| what.clone(), |(from, to)| format!("{what} {from}-{to}"))
        };
        found.into_iter().map(text).collect()
    }

    /// The matches of a search, each with the position of its recording in the results.
    async fn search(&self, user: &str, query: &str) -> Vec<String> {
        let found = self.scene.get(user, "GET", &format!("recordings/search?{query}"), Value::Null).await;
        let mut texts = Vec::new();
        for (at, recording) in found["recordings"].as_array().expect("a list").iter().enumerate() {
            let matches = recording["matches"].as_array().expect("a list");
            texts.extend(matches.iter().map(|one| format!("{at} {}: {}", id_in(&one["type"]), id_in(&one["text"]))));
        }
        texts
    }
}

#[tokio::test]
async fn a_viewer_gets_what_the_composite_would_show_and_no_more() {
    let lecture = Lecture::new().await;
    let playback = lecture.playback("bob").await;
    let expected = [
        "host camera 0-9000",
        "bob camera 10000-14400",
        "host camera 16000-29900",
        "cy screen 26000-28900",
        "picture 1",
        "picture 2",
        "on page 1",
        "on page 1",
        "on page 2",
        "on page 2",
        "on page 1",
        // Both speak in the two blocks between, which are mixed.
        "host microphone 0-5980",
        "host microphone 18000-29980",
    ];
    assert_eq!(lecture.everything(&playback).await, expected);
    let slide = |one: &Value| json!([one["start_ms"], one["end_ms"], one["title"], one["picture"]]);
    let slides = Vec::from_iter(playback["slides"].as_array().expect("a list").iter().map(slide));
    let vectors = |from: u64, to: u64| json!([from, to, "Vectors", "slide-0"]);
    assert_eq!(
        slides,
        [
            vectors(16_000, 19_000),
            json!([19_000, 23_000, "Matrices", "slide-1"]),
            vectors(23_000, 26_000),
            vectors(29_000, 30_000)
        ]
    );
    assert_eq!(playback["scenes"][1]["speaker"]["participant_id"], lecture.people["bob"]);
    let thumbnail = lecture.scene.ask("bob", "GET", &format!("{}/thumbnail", lecture.path), Value::Null).await;
    assert_eq!(thumbnail.text, "<picture 1>");

    let tracks = lecture.scene.get("host", "GET", &lecture.path, Value::Null).await["tracks"].clone();
    let key = id_in(&playback["file_url"]).replace("playback/{name}", &format!("files/{}", id_in(&tracks[0]["name"])));
    assert_eq!(lecture.scene.follow(&json!(key), None).await.0, StatusCode::UNAUTHORIZED);
    for path in ["playback/sound.webm", "playback?uncut=true"] {
        let answer = lecture.scene.ask("bob", "GET", &format!("{}/{path}", lecture.path), Value::Null).await;
        assert_eq!(answer.status, StatusCode::FORBIDDEN, "{path}");
    }
}

#[tokio::test]
async fn the_sound_can_be_read_in_any_ranges_also_from_an_archive() {
    let lecture = Lecture::new().await;
    let (playback, world) = (lecture.playback("bob").await, &lecture.scene.open.world);
    lecture.scene.get("host", "POST", "end", Value::Null).await;
    join_parts(world).await;
    assert_eq!(world.archive().await, 1);
    let (_, kind, whole) = lecture.file(&playback, "sound.webm", None).await;
    assert_eq!((kind.as_str(), whole.len() / 1_000), ("audio/webm", 300));
    for range in [0..1, 7..70_000, 100_000..100_001, 59_000..whole.len()] {
        let header = format!("bytes={}-{}", range.start, range.end - 1);
        assert!(lecture.file(&playback, "sound.webm", Some(&header)).await.2 == whole[range], "{header}");
    }
}

#[tokio::test]
async fn a_cut_applies_at_once_and_only_hosts_can_play_it() {
    let lecture = Lecture::new().await;
    let (scene, before) = (&lecture.scene, lecture.playback("bob").await);
    let mut downloads = Vec::new();
    for name in ["sound.webm", "clip-2"] {
        let url = id_in(&before["file_url"]).replace("{name}", name);
        let response =
            scene.open.world.respond(request("GET", &url[url.find("/api/").expect("a path")..], None, None)).await;
        let mut body = response.into_body().into_data_stream();
        body.next().await.expect("a header").expect("a header");
        downloads.push(body);
    }
    let cuts = json!([{"start_ms": 7_000, "end_ms": 15_000}, {"start_ms": 18_500, "end_ms": 23_500}]);
    scene.get("host", "PATCH", &lecture.path, json!({"cuts": cuts})).await;
    for download in downloads {
        assert!(download.try_collect::<Vec<_>>().await.is_err(), "a download that has begun goes on");
    }
    assert_eq!(lecture.everything(&before).await, [""; 0]);
    let expected = [
        "host camera 0-6900",
        "host camera 16000-18400",
        "host camera 24000-29900",
        "cy screen 26000-28900",
        "picture 1",
        "on page 1",
        "host microphone 0-6980",
        "host microphone 15000-18480",
        "host microphone 23500-29980",
    ];
    assert_eq!(lecture.everything(&lecture.playback("bob").await).await, expected);
    assert_eq!(lecture.search("bob", "q=matrices").await, [""; 0]);
    let uncut = scene.get("host", "GET", &format!("{}/playback?uncut=true", lecture.path), Value::Null).await;
    assert_eq!(uncut["clips"], before["clips"]);
    assert!(lecture.everything(&uncut).await.contains(&"picture 2".to_owned()));
}

#[tokio::test]
async fn nothing_is_played_while_somebody_is_being_erased() {
    let lecture = Lecture::new().await;
    let playbacks = [lecture.playback("bob").await, lecture.playback("host").await];
    assert!(!lecture.everything(&playbacks[1]).await.is_empty());
    let path = format!("participants/{}/recordings", lecture.people["cy"]);
    lecture.scene.get("cy", "DELETE", &path, Value::Null).await;
    for playback in &playbacks {
        assert_eq!(lecture.everything(playback).await, [""; 0]);
    }
    assert_eq!(lecture.search("host", "q=vectors").await, [""; 0]);
}

#[tokio::test]
async fn one_search_covers_the_slides_and_transcripts_of_the_recordings_that_a_viewer_may_play() {
    let lecture = Lecture::new().await;
    let (scene, second) = (&lecture.scene, lecture.record("More on EIGENVÄLUES").await);
    let first = ["0 transcript: Welcome to the eigenvalues", "0 slide: Eigenvalues"];
    let both = [first, ["1 transcript: More on EIGENVÄLUES", "1 slide: Eigenvalues"]].concat();
    assert_eq!(lecture.search("bob", "q=eigenval").await, both);
    assert_eq!(lecture.search("bob", "q=%22Eigenvalues%3F%22").await, both);
    assert_eq!(lecture.search("bob", "q=eigenval&limit=1").await, first);
    assert_eq!(lecture.search("bob", "q=exam+answers").await, [""; 0]);
    let only = format!("q=space+vectors&recording_id={}", second.trim_start_matches("recordings/"));
    assert_eq!(lecture.search("bob", &only).await, ["0 slide: Vectors … A basis spans the space"]);
    let found = scene.get("bob", "GET", &format!("recordings/search?{only}"), Value::Null).await;
    assert!(id_in(&found["recordings"][0]["matches"][0]["url"]).ends_with(&format!("{second}?t=16.000")));
    scene.get("host", "PUT", &format!("{second}/access"), json!({"access": "hosts"})).await;
    scene.get("host", "POST", "end", Value::Null).await;
    join_parts(&scene.open.world).await;
    assert_eq!(scene.open.world.archive().await, 1);
    assert_eq!(lecture.search("bob", "q=eigenval").await, first);
    assert_eq!(lecture.search("host", "q=eigenval").await, both);
}
