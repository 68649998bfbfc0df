//! Content with markers, and the sharing of recordings.

use serde_json::{Value, json};

use crate::model::Outcome;
use crate::model::facts::{Content, Person, Secret};
use crate::model::node::text;
use crate::model::school::School;
use crate::support::recorder::Recorder;

/// Absences of up to a minute count as presence, so this many seconds pass before each item.
const LONG_ABSENCE: i64 = 61;

/// No caption or recording lasts longer than this many seconds.
const ITEM_LENGTH: i64 = 10;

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
        self.create(who, Content::Message, "/chat", |marker| json!({"message": marker})).await.map(drop)
    }

    pub(super) async fn publish(&mut self) -> Outcome {
        self.skip(LONG_ABSENCE);
        let host = self.facts.creator();
        let poll = self
            .create(host, Content::Poll, "/polls", |marker| json!({"question": marker, "options": ["a", "b"]}))
            .await?;
        self.by_host("PATCH", &format!("/polls/{poll}"), json!({"status": "closed"})).await?;
        self.create(host, Content::Question, "/questions", |marker| json!({"text": marker})).await?;
        let board = self.create(host, Content::Whiteboard, "/whiteboards", |marker| json!({"name": marker})).await?;
        self.by_host("PATCH", &format!("/whiteboards/{board}"), json!({"shown": false})).await?;
        self.create(host, Content::Caption, "/captions", |marker| json!({"captions": [marker]})).await?;
        let marker = self.facts.marker(Content::File);
        let path = format!("/api/{}?name={marker}.txt", self.path("/files"));
        let stored = self.node.world().ask_as("POST", &path, Some(self.token(host)), "text/plain", marker).await.json();
        let file = text(&stored["data"]["files"][0]["id"]);
        self.facts.add(host, Content::File, file);
        // Clients wait for the message, so it comes last.
        self.create(host, Content::Message, "/chat", |marker| json!({"message": marker, "files": [file]})).await?;
        self.advance(ITEM_LENGTH);
        Ok(())
    }

    pub(super) async fn record(&mut self) -> Outcome {
        self.skip(LONG_ABSENCE);
        let host = self.facts.creator();
        let id = self.create(host, Content::Recording, "/recordings/start", |_| json!({})).await?;
        Recorder::assigned(self.node.world(), &self.facts.meeting().id, &id)
            .await
            .finish(self.participant_id(host))
            .await;
        self.advance(ITEM_LENGTH);
        Ok(())
    }

    /// Its position and its path.
    fn latest_recording(&self) -> (usize, String) {
        let (place, recording) = self.facts.meeting().all(Content::Recording).next_back().unwrap();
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

    pub(super) async fn withhold(&mut self) -> Outcome {
        let (place, path) = self.latest_recording();
        self.facts.meeting_mut().items[place].is_for_hosts = true;
        self.by_host("PUT", &format!("{path}/access"), json!({"access": "hosts"})).await.map(drop)
    }
}
