//! The recordings of a learning platform.

use serde_json::{Value, json};

use crate::model::Outcome;
use crate::model::facts::{Content, Kind, Person, Playback, Secret};
use crate::model::node::text;
use crate::model::school::{SITE, School};

impl School {
    /// Gets the link to the latest recording. Only an LTI instructor's link is personal.
    pub(super) async fn list_recordings(&mut self, who: Person) -> Outcome {
        let ((place, _), current) = (self.latest_recording(), self.facts.current());
        let (url, playback) = if self.facts.kind == Kind::Lti {
            let page = self.launch(who).await?;
            self.facts.issue(who, Secret::LtiPage, &page);
            let room = self.node.ask("GET", "/lti/room", &page, Value::Null).await?;
            let playback = if who == Person::Teacher { Playback::Instructor } else { Playback::Temporary };
            (text(&room["recordings"][0]["url"]).to_owned(), playback)
        } else {
            let list = self.call_bigbluebutton("getRecordings", "").await.text;
            let url = list.split(['<', '>']).find(|part| part.contains("#share=")).ok_or(&list)?;
            (url.to_owned(), if self.facts.meeting().is_protected { Playback::Temporary } else { Playback::Permanent })
        };
        let owner = if playback == Playback::Instructor { who } else { Person::Stranger };
        let link = self.facts.issue(owner, Secret::PlaybackLink(current, place, playback), &url).clone();
        if playback == Playback::Instructor {
            let recording = self.node.play(&link).await?;
            self.facts.issue(who, Secret::TrackLink, &text(&recording["tracks"][0]["url"]).replace(SITE, ""));
        }
        Ok(())
    }

    /// Takes a meeting with one recording.
    pub(super) async fn set_published(&mut self, publishes: bool) -> Outcome {
        let (place, recording) = self.facts.meeting().all(Content::Recordings).next().unwrap();
        if self.facts.kind == Kind::Lti {
            let body = json!({"recording_id": recording.id, "published": publishes});
            self.node.post("/lti/publish", &self.launch(Person::Teacher).await?, body).await?;
        } else {
            self.change_recording("publishRecordings", &format!("publish={publishes}")).await?;
        }
        self.facts.meeting_mut().items[place].is_for_hosts = !publishes;
        Ok(())
    }

    pub(super) async fn protect(&mut self) -> Outcome {
        self.facts.meeting_mut().is_protected = true;
        self.change_recording("updateRecordings", "protect=true").await
    }

    async fn change_recording(&self, call: &str, query: &str) -> Outcome {
        let list = self.call_bigbluebutton("getRecordings", "").await.text;
        let id = list.split("recordID>").nth(1).ok_or(&list)?.trim_end_matches("</");
        let answer = self.call_bigbluebutton(call, &format!("recordID={id}&{query}")).await.text;
        if answer.contains("SUCCESS") { Ok(()) } else { Err(answer) }
    }
}
