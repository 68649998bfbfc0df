//! The life of a meeting: its settings, invitations, start and end.

use std::time::Duration;

use plenary_api::features::meetings::deserted::Desertions;
use plenary_directory::model::Timestamp;
use plenary_directory::state::{DesertedMeetings, DueCommands};
use serde_json::{Value, json};

use crate::model::Outcome;
use crate::model::facts::{Kind, Limit, Meeting, Person, Secret, Status, Via};
use crate::model::node::{PASSWORD, text};
use crate::model::school::School;
use crate::support::campus::livekit_token;

impl School {
    pub(crate) async fn create_meeting(&mut self) -> Outcome {
        if self.facts.kind.is_application() {
            return self.create_application_meeting(false).await;
        }
        let (host, mut meeting) = (self.token(self.facts.creator()).to_owned(), Meeting::default());
        let id = if self.facts.kind == Kind::PersonalRoom {
            let room = self.node.post("me/room", &host, json!({})).await?;
            self.facts.issue(Person::Host, Secret::RoomCode, &format!("codes/{}", text(&room["code"])));
            meeting.limits.insert(Limit::WaitingRoom);
            self.node.post("me/room/open", &host, json!({})).await?["meeting_id"].take()
        } else {
            self.node.post("meeting", &host, self.plan()).await?["id"].take()
        };
        self.facts.meetings.push(Meeting { id: text(&id).to_owned(), ..meeting });
        Ok(())
    }

    pub(super) fn plan(&self) -> Value {
        let recurrence = json!({"rrule": "FREQ=DAILY", "timezone": "UTC"});
        json!({
            "meeting_name": "Class",
            "meeting_start_time": Timestamp::from_millis(self.node.world().services.clock.now().millis() + 86_400_000),
            "recurrence": self.facts.kind.is_series().then_some(recurrence),
            "guests_allowed": true,
            "features": {"breakout_rooms_enabled": true, "whiteboard_enabled": true},
        })
    }

    pub(super) async fn invite(&mut self, who: Person, role: &str, sends_mail: bool) -> Outcome {
        let meeting = self.facts.meeting_mut();
        meeting.invited.insert(who);
        meeting.co_hosts.extend((role == "co_host").then_some(who));
        let body = json!({"participants": [{"email": who.address(), "role": role}], "send_invitation": sends_mail});
        self.by_host("POST", "/participants", body).await.map(drop)
    }

    pub(super) async fn rename(&self) -> Outcome {
        self.by_host("PATCH", "", json!({"meeting_name": format!("Class {}", self.facts.now)})).await.map(drop)
    }

    pub(super) async fn change(&mut self, limit: Limit, applies: bool) -> Outcome {
        let (now, meeting) = (self.facts.now, self.facts.meeting_mut());
        meeting.limits.remove(&limit);
        meeting.limits.extend(applies.then_some(limit));
        if let Some(permission) = limit.permission() {
            meeting.call.asked.retain(|(_, one)| *one != limit);
            if limit == Limit::NoMicrophone && applies {
                let speakers = meeting
                    .revealed
                    .iter()
                    .filter(|who| meeting.call.present.contains(who) || meeting.call.device_of(**who).is_some());
                meeting.call.may_keep_speaking = speakers.copied().collect();
            }
            return self.by_host("PATCH", "", json!({"attendee_permissions": {permission: !applies}})).await.map(drop);
        }
        let value = match limit {
            Limit::WaitingRoom | Limit::Locked | Limit::Approval => json!(applies),
            Limit::NoPrivateChat => json!(if applies { "hosts" } else { "everyone" }),
            Limit::NoGuests | Limit::NoRecording => json!(!applies),
            Limit::HiddenChat => json!(if applies { "hidden" } else { "visible" }),
            Limit::RecordingsForHosts => json!(if applies { "hosts" } else { "tracks" }),
            Limit::Password => {
                meeting.password_set_at = now;
                json!(applies.then_some(PASSWORD))
            }
            Limit::NoMicrophone
            | Limit::MutedOnEntry
            | Limit::NoCamera
            | Limit::NoScreen
            | Limit::NoDrawing
            | Limit::NoChat
            | Limit::NoAnonymity
            | Limit::NoRenaming
            | Limit::HiddenAttendees => unreachable!("a permission"),
        };
        let field = json!({limit.setting(): value});
        self.by_host("PATCH", "", if limit == Limit::NoRecording { json!({"features": field}) } else { field })
            .await
            .map(drop)
    }

    pub(super) async fn start(&mut self, is_rehearsal: bool) -> Outcome {
        if matches!(self.facts.meeting().status, Status::Ended | Status::Deleted) {
            self.create_meeting().await?;
        }
        self.by_host("POST", &format!("/start?keep_scheduled={is_rehearsal}"), json!({})).await?;
        let (now, meeting) = (self.facts.now, self.facts.meeting_mut());
        (meeting.status, meeting.started_at, meeting.call.is_rehearsal) = (Status::Live, now, is_rehearsal);
        meeting.occurrence += 1;
        self.knock(self.facts.creator(), Via::Page).await
    }

    pub(super) async fn end(&mut self, method: &str, path: &str, status: Status) -> Outcome {
        self.facts.meeting_mut().end(status);
        self.by_host(method, path, json!({})).await.map(drop)
    }

    pub(super) async fn abandon(&mut self) -> Outcome {
        for who in Person::ALL.into_iter().rev() {
            self.leave(who).await?;
        }
        self.check_sessions().await?;
        self.wait(3).await
    }

    pub(super) async fn wait(&mut self, minutes: i64) -> Outcome {
        self.skip(minutes * 60);
        self.facts.pass(minutes);
        let (node, now) = (&self.node, self.node.world().services.clock.now());
        // Earlier steps have taken time too, so a short wait must not reach the long deadlines.
        let due = if minutes < 15 {
            DesertedMeetings::default().due(&node.state(), now)
        } else {
            DueCommands::default().groups(&node.state(), now, Duration::MAX).concat()
        };
        for command in due {
            node.propose(command).await?;
        }
        // A platform's meeting ends in the leader's next round, once the joins that never connected are undone.
        if self.facts.kind.is_platform() {
            for command in DesertedMeetings::default().due(&node.state(), now) {
                node.propose(command).await?;
            }
        }
        for command in Desertions::default().due(&node.state(), now).into_iter().filter(|_| minutes >= 15) {
            node.propose(command).await?;
        }
        Ok(())
    }

    pub(super) async fn delete_room(&mut self) -> Outcome {
        self.facts.revoke(Person::Host, |secret| secret == Secret::RoomCode);
        self.node.ask("DELETE", "me/room", self.token(Person::Host), Value::Null).await.map(drop)
    }

    pub(super) async fn open_livekit_room(&mut self) -> Outcome {
        let token = livekit_token(&self.livekit_key, "server", &json!({"roomCreate": true}));
        let room =
            self.node.fetch("POST", "/twirp/livekit.RoomService/CreateRoom", &token, json!({"name": "own"})).await;
        self.facts.livekit_room = Some((text(&room.json()["sid"]).replace("RM_", ""), true));
        Ok(())
    }

    /// `source` is the path of the meeting or of its creator.
    pub(super) async fn transfer(&mut self, source: String, to: Person) -> Outcome {
        self.facts.recipient = Some(to);
        self.by_operator("POST", &format!("{source}/transfer"), json!({"user_id": self.facts.user_ids[&to]}))
            .await
            .map(drop)
    }
}
