//! One breakout room, which has its own chat.

use serde_json::{Value, json};

use crate::model::Outcome;
use crate::model::facts::Person;
use crate::model::node::text;
use crate::model::school::School;

impl School {
    pub(super) async fn open_breakout(&mut self, who: Person) -> Outcome {
        let room = self.by_host("POST", "/breakout-rooms", json!({"count": 1})).await?["rooms"][0]["id"].take();
        let assignment = json!({"participant_ids": [self.participant_id(who)], "room_id": room});
        self.by_host("POST", "/breakout-rooms/assign", assignment).await?;
        self.facts.meeting_mut().breakout_room = Some(text(&room).to_owned());
        self.note_in_breakout(who);
        self.by_host("PATCH", "/breakout-rooms", json!({"open": true, "participants_may_return": true})).await.map(drop)
    }

    fn note_in_breakout(&mut self, who: Person) {
        let meeting = self.facts.meeting_mut();
        meeting.call.in_breakout.insert(who);
        meeting.breakout_visitors.insert(who);
    }

    pub(super) async fn distribute(&mut self) -> Outcome {
        for who in self.facts.meeting().call.present.clone() {
            if !self.facts.is_host(who, self.facts.meeting()) {
                self.note_in_breakout(who);
            }
        }
        self.by_host("POST", "/breakout-rooms/distribute", json!({})).await.map(drop)
    }

    pub(super) async fn enter_breakout(&mut self, who: Person) -> Outcome {
        self.note_in_breakout(who);
        self.by(who, "POST", "/breakout-rooms/enter", json!({"room_id": self.facts.meeting().breakout_room}))
            .await
            .map(drop)
    }

    pub(super) async fn leave_breakout(&mut self, who: Person) -> Outcome {
        self.facts.meeting_mut().call.in_breakout.remove(&who);
        self.by(who, "POST", "/breakout-rooms/enter", json!({"room_id": null})).await.map(drop)
    }

    pub(super) async fn time_out_breakout(&mut self) -> Outcome {
        self.by_host("PATCH", "/breakout-rooms", json!({"closes_in_seconds": 60})).await?;
        self.facts.meeting_mut().call.in_breakout.clear();
        self.wait(16).await
    }

    pub(super) async fn delete_breakout(&mut self) -> Outcome {
        let meeting = self.facts.meeting_mut();
        meeting.call.in_breakout.clear();
        let path = format!("/breakout-rooms/{}", meeting.breakout_room.take().unwrap());
        self.by_host("DELETE", &path, Value::Null).await.map(drop)
    }
}
