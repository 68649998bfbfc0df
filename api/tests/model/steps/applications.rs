//! The three ways in which an application opens a meeting and lets its users in.

use aws_lc_rs::digest::SHA256;
use serde_json::{Value, json};

use crate::bigbluebutton::platform::signed;
use crate::lti::platform::{INSTRUCTOR, LEARNER, claims};
use crate::model::Outcome;
use crate::model::facts::{Kind, Limit, Meeting, Person, Secret, Status};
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
        Ok(())
    }

    /// Those who are in the meeting reload their page, and so get a new link.
    pub(super) async fn replace_application_key(&mut self) -> Outcome {
        self.by_operator("DELETE", &format!("keys/{}", text(&self.application_key["id"])), Value::Null).await?;
        self.create_application_key().await?;
        for who in Person::ALL.into_iter().filter(|who| who.is_linked()) {
            self.facts.revoke(who, |secret| matches!(secret, Secret::JoinLink(_)));
            let call = &self.facts.meeting().call;
            if who == Person::Teacher || [&call.present, &call.waiting, &call.held].iter().any(|all| all.contains(&who))
            {
                self.follow_link(who).await?;
            }
        }
        Ok(())
    }

    /// A platform's meeting is live from the beginning. The other application holds a series.
    pub(super) async fn create_application_meeting(&mut self) -> Outcome {
        let mut meeting = Meeting { limits: [Limit::NoGuests].into(), ..Meeting::default() };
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
            self.call_bigbluebutton("create", "name=Class&record=true").await;
        }
        self.facts.meetings.push(meeting);
        self.follow_link(Person::Teacher).await
    }

    async fn call_bigbluebutton(&self, call: &str, query: &str) -> Answer {
        let path = signed(&SHA256, text(&self.application_key["key"]), call, &format!("meetingID=course&{query}"));
        self.node.fetch("GET", &path, "", Value::Null).await
    }

    async fn link_for(&self, who: Person) -> Outcome<String> {
        let (id, name, role) = (who.name(), who.alias(), usize::from(who == Person::Teacher));
        if self.facts.kind == Kind::BigBlueButton {
            let query = format!("userID={id}&fullName={name}&role={}", ["VIEWER", "MODERATOR"][role]);
            let answer = self.call_bigbluebutton("join", &query).await;
            return Ok(answer.headers.get("location").ok_or(answer.text)?.to_str().unwrap().to_owned());
        }
        let answer = if self.facts.kind == Kind::Lti {
            let mut claims = claims(&id, [LEARNER, INSTRUCTOR][role], "course");
            claims["name"] = json!(name);
            self.lti.enter(self.node.world(), &claims).await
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
        let (state, participant) = (self.node.state(), text(&session["participant_id"]).parse().unwrap());
        let user = state.participant(meeting.parse().unwrap(), participant).unwrap().user.as_ref().unwrap();
        self.facts.user_ids.insert(who, user.to_string());
        self.facts.issue(who, Secret::JoinLink(self.facts.current()), text(&session["token"]));
        Ok(())
    }
}
