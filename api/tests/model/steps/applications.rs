//! The three ways in which an application opens a meeting and lets its users in.

use aws_lc_rs::digest::SHA256;
use serde_json::{Value, json};

use crate::bigbluebutton::platform::signed;
use crate::lti::platform::{INSTRUCTOR, LEARNER, claims};
use crate::model::Outcome;
use crate::model::facts::{Kind, Limit, Meeting, Person, Playback, Secret, Status};
use crate::model::node::text;
use crate::model::school::School;
use crate::support::Answer;

impl School {
    pub(crate) async fn create_application_key(&mut self) -> Outcome {
        let platform = (self.facts.kind == Kind::BigBlueButton).then_some("bigbluebutton");
        let body = match self.facts.kind == Kind::Lti {
            true => self.lti.registration("courses"),
            false => json!({"name": "Courses", "application": "courses", "platform": platform}),
        };
        self.application_key = self.by_operator("POST", "keys", body).await?;
        if platform.is_some() {
            // The rules vouch for the platform's learners, and let them skip the waiting room.
            let path = format!("keys/{}", text(&self.application_key["id"]));
            self.by_operator("PATCH", &path, json!({"trust_user_ids": true})).await?;
            let call = signed(&SHA256, text(&self.application_key["key"]), "getMeetings", "");
            self.facts.issue(Person::Stranger, Secret::PlatformKey, &call);
        }
        Ok(())
    }

    /// Those who are in the meeting reload their page, and so get a new link.
    pub(super) async fn replace_application_key(&mut self) -> Outcome {
        self.by_operator("DELETE", &format!("keys/{}", text(&self.application_key["id"])), Value::Null).await?;
        self.facts.revoke(Person::Stranger, |secret| secret == Secret::PlatformKey);
        self.create_application_key().await?;
        for who in Person::ALL.into_iter().filter(|who| who.is_linked()) {
            self.facts.revoke(who, |secret| {
                matches!(
                    secret,
                    Secret::JoinLink(_) | Secret::LtiPage | Secret::PlaybackLink(_, _, Playback::Instructor)
                )
            });
            let call = &self.facts.meeting().call;
            if who == Person::Teacher || [&call.present, &call.waiting, &call.held].iter().any(|all| all.contains(&who))
            {
                self.follow_link(who).await?;
            }
        }
        Ok(())
    }

    /// A platform's meeting is live from the beginning. The other application holds a series.
    pub(super) async fn create_application_meeting(&mut self, has_chat_lock: bool) -> Outcome {
        let mut meeting = Meeting { limits: [Limit::NoGuests].into(), has_chat_lock, ..Meeting::default() };
        if self.facts.kind.is_platform() {
            meeting.status = Status::Live;
            meeting.limits.insert(Limit::NoRenaming);
        } else {
            let mut plan = self.plan();
            plan["guests_allowed"].take();
            let created = self.node.post("meeting", text(&self.application_key["key"]), plan).await?;
            text(&created["id"]).clone_into(&mut meeting.id);
        }
        if self.facts.kind == Kind::BigBlueButton {
            meeting.limits.extend([Limit::NoScreen, Limit::NoDrawing]);
            meeting.limits.extend([Limit::NoChat, Limit::NoAnonymity].into_iter().filter(|_| has_chat_lock));
            // The lock must also win over a whiteboard for everyone.
            let locks =
                format!("lockSettingsDisablePublicChat={has_chat_lock}&multiUserWhiteboardEnabled={has_chat_lock}");
            self.call_bigbluebutton("create", &format!("name=Class&record=true&{locks}")).await;
        }
        self.facts.meetings.push(meeting);
        self.follow_link(Person::Teacher).await
    }

    pub(super) async fn call_bigbluebutton(&self, call: &str, query: &str) -> Answer {
        let path = signed(&SHA256, text(&self.application_key["key"]), call, &format!("meetingID=course&{query}"));
        self.node.fetch("GET", &path, "", Value::Null).await
    }

    /// Returns the token of the LTI room's page.
    pub(super) async fn launch(&self, who: Person) -> Outcome<String> {
        let mut claims = claims(&who.name(), if who == Person::Teacher { INSTRUCTOR } else { LEARNER }, "course");
        claims["name"] = json!((who != Person::OtherLearner).then(|| who.alias()));
        let answer = self.lti.launch(self.node.world(), &claims).await;
        answer.json()["data"]["token"].as_str().map(str::to_owned).ok_or(answer.text)
    }

    async fn link_for(&self, who: Person) -> Outcome<String> {
        let (id, name, role) = (who.name(), who.alias(), usize::from(who == Person::Teacher));
        if self.facts.kind == Kind::BigBlueButton {
            let query = format!("userID={id}&fullName={name}&role={}", ["VIEWER", "MODERATOR"][role]);
            let answer = self.call_bigbluebutton("join", &query).await;
            return Ok(answer.headers.get("location").ok_or(answer.text)?.to_str().unwrap().to_owned());
        }
        let answer = if self.facts.kind == Kind::Lti {
            self.node.fetch("POST", "/lti/join", &self.launch(who).await?, json!({"name": name})).await
        } else {
            let body = json!({"user_id": id, "name": name, "role": (["attendee", "host"][role])});
            self.node.fetch("POST", &self.path("/join-links"), text(&self.application_key["key"]), body).await
        };
        answer.json()["data"]["url"].as_str().map(str::to_owned).ok_or(answer.text)
    }

    /// Gets a join link from the application, and opens it as a page does.
    pub(super) async fn follow_link(&mut self, who: Person) -> Outcome {
        let url = self.link_for(who).await?;
        let (meeting, token) = url.split_once("/m/").unwrap().1.split_once("#link=").unwrap();
        meeting.clone_into(&mut self.facts.meeting_mut().id);
        let session = self.node.post(&self.path("/link-session"), token, Value::Null).await?;
        // An administrator who gets a request about a person knows only their name.
        let found = self.by_operator("GET", &format!("users?q={}", who.alias()), Value::Null).await?;
        let user = found["users"].as_array().unwrap().iter().find(|one| one["name"] == who.alias());
        let user = user.ok_or_else(|| format!("an administrator can't find {who:?} by name"))?;
        self.facts.user_ids.insert(who, text(&user["user_id"]).to_owned());
        self.facts.issue(who, Secret::JoinLink(self.facts.current()), text(&session["token"]));
        Ok(())
    }
}
