//! Content with markers, and the sharing of recordings.

use plenary_directory::model::{MediaTransport, NodeId, NotesId, QualityPeriod, QualityProblem, Timestamp, Traffic};
use plenary_directory::state::{Command, NotesCommand, QualityReport, StoredEdit};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::model::Outcome;
use crate::model::content::{Source, describe};
use crate::model::facts::{Beginning, Content, Item, Limit, Person, Secret, Status, Summary};
use crate::model::node::text;
use crate::model::school::{SITE, School};
use crate::support::notes::insertion;
use crate::support::recorder::Recorder;
use crate::support::text_jobs::TextJobs;

/// Absences of up to a minute count as presence, so this many seconds pass before each item.
const LONG_ABSENCE: i64 = 61;

/// No caption or recording lasts longer than this many seconds.
const ITEM_LENGTH: i64 = 10;

/// The time of the transcribed line and of the gist, in milliseconds.
const LATER_MS: u64 = 3_000;

fn first_second() -> Value {
    json!({"cuts": [{"start_ms": 0, "end_ms": 1_000}]})
}

impl School {
    async fn create(
        &mut self,
        who: Person,
        content: Content,
        path: &str,
        body: impl Fn(String) -> Value,
    ) -> Outcome<String> {
        let made = self.by(who, "POST", path, body(self.facts.marker(content))).await?;
        // Captions have no id.
        let id = made["id"].as_str().map_or_else(|| self.facts.marker(content), str::to_owned);
        self.facts.add(who, content, &id);
        Ok(id)
    }

    pub(super) async fn write(&mut self, who: Person) -> Outcome {
        self.skip(LONG_ABSENCE);
        self.create(who, Content::Chat, "/chat", |marker| json!({"message": marker})).await.map(drop)
    }

    pub(super) async fn whisper(&mut self, from: Person, to: Person) -> Outcome {
        let (facts, meeting) = (&self.facts, self.facts.meeting());
        let is_allowed =
            !meeting.has(Limit::NoPrivateChat) || [from, to].iter().any(|who| facts.may_moderate(*who, meeting));
        let recipient = self.participant_id(to).to_owned();
        let sent =
            self.create(from, Content::Chat, "/chat", |marker| json!({"message": marker, "to": recipient})).await;
        if sent.is_ok() != is_allowed {
            return Err(format!("a private message gets {sent:?}"));
        }
        if let Some(item) = self.facts.meeting_mut().items.last_mut().filter(|_| is_allowed) {
            (item.is_private, item.witnesses, item.onlookers) = (true, [from, to].into(), [].into());
        }
        Ok(())
    }

    pub(super) async fn publish(&mut self) -> Outcome {
        self.skip(LONG_ABSENCE);
        let host = self.facts.creator();
        for &kind in Content::ALL.iter().filter(|kind| **kind != Content::Chat) {
            let Source::Posted(post) = describe(kind).source else { continue };
            let id = self.create(host, kind, post.path, |marker| (post.body)(&marker)).await?;
            if let Some(closing) = post.closing {
                self.by_host("PATCH", &format!("{}/{id}", post.path), closing()).await?;
            }
        }
        let file =
            self.node.upload(&self.facts.meeting().id, self.token(host), &self.facts.marker(Content::Files)).await?;
        self.facts.add(host, Content::Files, &file);
        // Clients wait for the message, so it comes last.
        self.create(host, Content::Chat, "/chat", |marker| json!({"message": marker, "files": [file]})).await?;
        self.advance(ITEM_LENGTH);
        Ok(())
    }

    /// Stores an edit, as the node of a person's session does.
    pub(super) async fn write_notes(&mut self, who: Person) -> Outcome {
        self.skip(LONG_ABSENCE);
        let (meeting, author) = (self.facts.meeting().id.parse().unwrap(), self.participant_id(who).parse().unwrap());
        let (notes, room) =
            (NotesId::from_uuid(Uuid::now_v7()), self.node.state().participant(meeting, author).unwrap().room);
        let update = insertion((1, 0), None, &self.facts.marker(Content::Notes)).into();
        let edits = vec![StoredEdit { author: Some(author), update, erased: [].into() }];
        self.node.propose(Command::Notes(NotesCommand::Start { meeting, notes, room })).await?;
        self.node.propose(Command::Notes(NotesCommand::Store { meeting, notes, edits })).await?;
        self.facts.add(who, Content::Notes, &notes.to_string());
        Ok(())
    }

    pub(super) async fn download(&mut self, who: Person) -> Outcome {
        let (place, file) = self.facts.meeting().all(Content::Files).next_back().unwrap();
        let link = self.by(who, "GET", &format!("/files/{}/link", file.id), Value::Null).await?;
        self.facts.issue(who, Secret::FileLink(self.facts.current(), place), &text(&link["url"]).replace(SITE, ""));
        Ok(())
    }

    /// Reports the last second, as the node of a person's session does.
    pub(super) async fn measure_quality(&self, who: Person) -> Outcome {
        let (to, node) = (self.node.world().services.clock.now(), NodeId::new(1));
        let period = QualityPeriod {
            from: Timestamp::from_millis(to.millis() - 1_000),
            to,
            node,
            worker: 0,
            transport: MediaTransport::Turn,
            uplink: Traffic::default(),
            downlink: Traffic::default(),
            round_trip_ms: None,
            available_kbps: None,
            load_percent: 0,
            problems: std::iter::empty::<QualityProblem>().collect(),
            relayed_audio: Traffic::default(),
            bad_links: Vec::new(),
        };
        let (meeting, participant) =
            (self.facts.meeting().id.parse().unwrap(), self.participant_id(who).parse().unwrap());
        let reports = [QualityReport { meeting, participant, periods: vec![period], was_shed: false }].into();
        self.node.propose(Command::RecordQuality { node, reports }).await
    }

    pub(super) async fn record(&mut self) -> Outcome {
        self.skip(LONG_ABSENCE);
        let host = self.facts.creator();
        let id = self.create(host, Content::Recordings, "/recordings/start", |_| json!({})).await?;
        let recorder = Recorder::assigned(self.node.world(), &self.facts.meeting().id, &id).await;
        self.by_host("POST", "/recordings/consent", json!({"consent": true})).await?;
        let recording = self.facts.meeting_mut().items.last_mut().unwrap();
        if !recording.is_in_breakout {
            recording.beginning = Some(Beginning::Uncut);
            let captions = json!({"captions": [recording.aside()]});
            self.by_host("POST", "/captions", captions).await?;
        }
        self.advance(ITEM_LENGTH / 2);
        // A platform's recording lasts until its meeting ends.
        if self.facts.kind.is_platform() {
            self.by_host("POST", "/end", json!({})).await?;
            self.facts.meeting_mut().end(Status::Ended);
        }
        recorder.finish(self.participant_id(host)).await;
        let (place, meeting) = (self.latest_recording().0, self.facts.meeting());
        let (item, world, speaker) = (&meeting.items[place], self.node.world(), self.participant_id(host));
        if item.beginning.is_some() {
            let jobs = TextJobs { world, meeting: &meeting.id, recording: &item.id, speaker };
            jobs.transcribe(&item.spoken(), LATER_MS).await;
            jobs.summarise(&[(&item.aside(), 0), (&item.gist(), LATER_MS)]).await;
            self.facts.meeting_mut().items[place].summary =
                Some(Summary { is_kept: false, is_edited: false, is_released: false });
        }
        self.advance(ITEM_LENGTH);
        Ok(())
    }

    /// Its position and its path.
    pub(super) fn latest_recording(&self) -> (usize, String) {
        let (place, recording) = self.facts.meeting().all(Content::Recordings).next_back().unwrap();
        (place, format!("/recordings/{}", recording.id))
    }

    pub(super) async fn share(&mut self, who: Person) -> Outcome {
        let (place, path) = self.latest_recording();
        let share = self.by(who, "PUT", &format!("{path}/share"), json!({"audience": "anyone"})).await?;
        self.facts.issue(who, Secret::ShareLink(self.facts.current(), place), text(&share["url"]));
        Ok(())
    }

    pub(super) async fn unshare(&mut self) -> Outcome {
        let ((place, path), current) = (self.latest_recording(), self.facts.current());
        for who in Person::ALL {
            self.facts.revoke(who, |secret| secret == Secret::ShareLink(current, place));
        }
        self.by_host("DELETE", &format!("{path}/share"), Value::Null).await.map(drop)
    }

    pub(super) async fn set_cut(&mut self, cuts: bool) -> Outcome {
        let (place, path) = self.latest_recording();
        let Item { beginning, summary, .. } = &mut self.facts.meeting_mut().items[place];
        if cuts && *beginning == Some(Beginning::Uncut) {
            *summary = summary.filter(|one| one.is_kept).map(|one| Summary { is_released: false, ..one });
        }
        if *beginning != Some(Beginning::Deleted) {
            *beginning = Some(if cuts { Beginning::Cut } else { Beginning::Uncut });
        }
        self.by_host("PATCH", &path, if cuts { first_second() } else { json!({"cuts": []}) }).await.map(drop)
    }

    pub(super) async fn release_summary(&mut self, is_released: bool) -> Outcome {
        let (place, path) = self.latest_recording();
        let summary = self.facts.meeting_mut().items[place].summary.as_mut().unwrap();
        // Only a release that the host has not taken back counts.
        summary.is_kept = summary.is_edited || is_released || summary.is_kept && !summary.is_released;
        summary.is_released = is_released;
        self.by_host("PATCH", &format!("{path}/summary"), json!({"released": is_released})).await.map(drop)
    }

    pub(super) async fn edit_summary(&mut self) -> Outcome {
        let (place, path) = self.latest_recording();
        let item = &mut self.facts.meeting_mut().items[place];
        item.summary = Some(Summary { is_kept: true, is_edited: true, is_released: true });
        let aside = (item.beginning != Some(Beginning::Deleted)).then(|| json!({"text": item.aside(), "start_ms": 0}));
        let points = json!([aside, {"type": "task", "text": item.gist(), "start_ms": LATER_MS}]);
        self.by_host("PATCH", &format!("{path}/summary"), json!({"points": points})).await.map(drop)
    }

    pub(super) async fn purge(&mut self) -> Outcome {
        let (place, path) = self.latest_recording();
        self.facts.meeting_mut().items[place].beginning = Some(Beginning::Deleted);
        self.by_host("POST", &format!("{path}/purge"), first_second()).await?;
        let meeting = self.facts.meeting();
        Recorder::assigned(self.node.world(), &meeting.id, &meeting.items[place].id).await.finish_again().await;
        Ok(())
    }

    pub(super) async fn withhold(&mut self) -> Outcome {
        let (place, path) = self.latest_recording();
        self.facts.meeting_mut().items[place].is_for_hosts = true;
        self.by_host("PUT", &format!("{path}/access"), json!({"access": "hosts"})).await.map(drop)
    }
}
