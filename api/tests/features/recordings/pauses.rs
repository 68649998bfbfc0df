//! No text from a pause, or from a time without consent, is in a recording or goes to a language model.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use plenary_api::features::summaries::lines_to_summarise;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory as _;
use plenary_directory::local::Local;
use plenary_directory::model::{Caption, CaptionSource, NodeId, Timestamp};
use plenary_directory::state::{CaptionCommand, CaptionWriter, Command};
use plenary_recording::{Codec, Frame, PartWriter, RecordingIndex, Setup, TrackInfo};
use serde_json::{Value, json};

use super::{Scene, id_in};
use crate::support::World;
use crate::support::recorder::Recorder;
use crate::support::socket::{Client, LiveServer};
use crate::support::text_jobs::TextJobs;

/// A class with live captions and a running recording, on a clock that the test sets. Bob speaks.
struct Class {
    scene: Scene,
    millis: Arc<AtomicI64>,
    start: Timestamp,
    id: String,
    bob: Client,
    bobs: String,
    /// The assignment of the speech recognition.
    epoch: u64,
}

impl Class {
    async fn new() -> Self {
        let start = Clock::system().now();
        let millis = Arc::new(AtomicI64::new(start.millis() - 10_000));
        let (time, mut world) = (Arc::clone(&millis), World::new());
        world.services.clock = Clock::from_fn(move || Timestamp::from_millis(time.load(Ordering::Relaxed)));
        world.directory = Arc::new(Local::single(world.services.clock.clone(), 1));
        world.services.directory = Arc::clone(&world.directory) as _;
        let scene = Scene::on(LiveServer::with(world).await, json!({"recording_config": {"record_chat": true}})).await;
        let (bob, bobs) = scene.join("bob").await;
        let mut class = Self { scene, millis, start, id: String::new(), bob, bobs, epoch: 0 };
        let meeting = class.scene.meeting.parse().expect("an id");
        class.propose(CaptionCommand::SetLive { meeting, enabled: true, language: None }).await;
        class.epoch =
            class.propose(CaptionCommand::AssignRecognizer { meeting, expected: None, node: NodeId::new(1) }).await;
        class.answer(-10, true).await;
        class.set(0);
        class.id = class.scene.start().await;
        class
    }

    async fn propose(&self, command: CaptionCommand) -> u64 {
        self.scene.open.world.directory.propose(None, Command::Caption(command)).await.expect("possible").revision
    }

    fn at(&self, second: i64) -> Timestamp {
        Timestamp::from_millis(self.start.millis() + second * 1_000)
    }

    fn set(&self, second: i64) {
        self.millis.store(self.at(second).millis(), Ordering::Relaxed);
    }

    async fn post(&self, second: i64, path: &str, body: Value) {
        self.set(second);
        self.scene.get("host", "POST", path, body).await;
    }

    async fn answer(&self, second: i64, agrees: bool) {
        self.set(second);
        let answer = json!({"consent": agrees, "external_processing": "text"});
        self.scene.get("bob", "POST", "recordings/consent", answer).await;
    }

    /// Has Bob's words recognised, and written by a captioner.
    async fn say(&self, from: i64, to: i64, text: &str) {
        let (start, end) = (self.at(from), self.at(to));
        let line = json!({"text": text, "participant_id": self.bobs, "start": start, "end": end});
        self.post(to, "captions", json!({"captions": [line]})).await;
        let captions = vec![Caption {
            participant: self.bobs.parse().ok(),
            name: String::new(),
            text: text.to_owned(),
            start,
            end,
            language: None,
            source: CaptionSource::Speech,
            room: None,
            number: 0,
            writer: None,
            is_untimed: false,
        }];
        let (meeting, writer) =
            (self.scene.meeting.parse().expect("an id"), CaptionWriter::Recognizer { epoch: self.epoch });
        self.propose(CaptionCommand::Add { meeting, writer, captions }).await;
    }

    async fn type_text(&mut self, second: i64, text: &str, finished: bool) {
        self.set(second);
        let typed = json!({"type": "real_time_text", "line": 1, "text": text, "finished": finished});
        assert_eq!(self.bob.ask(typed).await["type"], "ok");
    }

    /// Ends the recording after 18 seconds. Returns the texts for the language model.
    async fn finish(&self) -> Vec<String> {
        self.set(18);
        let (Scene { open, meeting, .. }, bobs) = (&self.scene, self.bobs.as_str());
        Recorder::assigned(&open.world, meeting, &self.id).await.finish_with(&[bobs; 3]).await;
        // Only the span of Bob's track matters.
        let mut part = PartWriter::new(0);
        let track = TrackInfo {
            participant: bobs.parse().expect("an id"),
            source: plenary_directory::model::Source::Microphone,
        };
        for time_ms in [0, 18_000] {
            let (data, setup) = (vec![0xf8], Setup { bytes: vec![1], ..Setup::default() });
            part.push(
                track,
                &Frame { time_ms, audio_samples: 960, codec: Codec::Opus, keyframe: true, speech: true, data, setup },
            );
        }
        let ((bytes, index), state) = (part.finish(18_020), open.world.directory.read_local());
        let recording =
            state.recording(meeting.parse().expect("an id"), self.id.parse().expect("an id")).expect("it exists");
        let index = RecordingIndex::join(vec![(0, bytes.len() as u64, index)]);
        lines_to_summarise(&state, recording, &index).into_iter().map(|line| line.text).collect()
    }

    /// All texts that a user gets from the recording: its details, its files, and a search.
    async fn everything(&self, user: &str) -> String {
        let path = format!("recordings/{}", self.id);
        let details = self.scene.get(user, "GET", &path, Value::Null).await;
        let files = details["files"].as_array().expect("files").iter();
        let files = files.map(|file| format!("{path}/files/{}", id_in(&file["name"])));
        let others = [
            format!("{path}/transcript"),
            format!("{path}/subtitles"),
            format!("{path}/summary"),
            "recordings/search?q=e".to_owned(),
        ];
        let mut all = details.to_string();
        for path in files.chain(others) {
            let answer = self.scene.ask(user, "GET", &path, Value::Null).await;
            assert!(answer.status.is_success(), "{path}: {}", answer.text);
            all += &answer.text;
        }
        all
    }

    async fn assert_has_only(&self, public: &[&str]) {
        for user in ["host", "bob"] {
            let all = self.everything(user).await;
            assert!(!all.contains("Secret") && public.iter().all(|text| all.contains(text)), "{user}: {all}");
        }
    }
}

#[tokio::test]
async fn live_captions_and_other_texts_across_a_pause_stay_out_of_the_recording() {
    let mut class = Class::new().await;
    class.say(-2, 1, "Secret across the start").await;
    class.say(2, 3, "Welcome").await;
    class.post(3, "whiteboards", json!({"name": "Agenda"})).await;
    class.post(6, "recordings/pause", json!({})).await;
    class.say(5, 7, "Secret into the pause").await;
    class.say(7, 8, "Secret in the pause").await;
    for (path, body) in [
        ("captions", json!({"captions": ["Secret without a speaker"]})),
        ("chat", json!({"message": "Secret message"})),
        ("polls", json!({"question": "Secret poll", "options": ["a", "b"]})),
        ("questions", json!({"text": "Secret question"})),
        ("whiteboards", json!({"name": "Secret whiteboard"})),
    ] {
        class.post(9, path, body).await;
    }
    class.type_text(10, "Secret typed in the pause", true).await;
    class.type_text(11, "Secret begun", false).await;
    class.post(12, "recordings/resume", json!({})).await;
    class.say(11, 13, "Secret out of the pause").await;
    class.type_text(13, "Secret begun in the pause", true).await;
    class.say(4, 14, "Secret around the pause").await;
    class.say(14, 15, "Farewell").await;
    class.type_text(16, "Thanks", true).await;
    class.post(16, "chat", json!({"message": "Goodbye"})).await;

    assert_eq!(class.finish().await, ["Welcome", "Welcome", "Farewell", "Farewell", "Thanks"]);
    let Scene { open, meeting, .. } = &class.scene;
    let jobs = TextJobs { world: &open.world, meeting, recording: &class.id, speaker: &class.bobs };
    jobs.summarise(&[("Greetings", 2_000), ("Secret point of an earlier release", 7_000)]).await;
    class.scene.get("host", "PATCH", &format!("recordings/{}/summary", class.id), json!({"released": true})).await;
    class.assert_has_only(&["Welcome", "Agenda", "Farewell", "Thanks", "Goodbye", "Greetings"]).await;
    assert!(
        class.scene.captions("bob").await.contains("Secret in the pause"),
        "he was there, and the captions were on"
    );
}

#[tokio::test]
async fn captions_of_a_time_without_consent_stay_out_of_the_recording() {
    let mut class = Class::new().await;
    class.say(1, 2, "Welcome").await;
    class.answer(6, false).await;
    class.say(5, 7, "Secret into the refusal").await;
    class.say(8, 9, "Secret while refusing").await;
    class.type_text(10, "Secret begun", false).await;
    class.answer(12, true).await;
    class.say(11, 13, "Secret across the consent").await;
    class.type_text(13, "Secret begun before the consent", true).await;
    class.say(14, 15, "Farewell").await;
    assert_eq!(class.finish().await, ["Welcome", "Welcome", "Farewell", "Farewell"]);
    class.assert_has_only(&["Welcome", "Farewell"]).await;
}
