//! A host's decisions about people.

use serde_json::{Value, json};

use super::is_from_join;
use crate::model::Outcome;
use crate::model::facts::{Person, device_id};
use crate::model::school::School;

impl School {
    pub(super) fn participant_id(&self, who: Person) -> &str {
        &self.facts.meeting().participant_ids[&who]
    }

    pub(super) async fn admit(&mut self, who: Person) -> Outcome {
        let now = self.facts.now;
        self.facts.meeting_mut().let_in(who, now);
        self.by_host("POST", "/waiting-room/admit", json!({"participant_ids": [self.participant_id(who)]}))
            .await
            .map(drop)
    }

    /// Notes that all of a person's clients lose the call, and returns the participant id of one of them.
    fn send_away(&mut self, who: Person) -> String {
        let (now, meeting) = (self.facts.now, self.facts.meeting_mut());
        let device = meeting.call.device_of(who).map(|url| device_id(url));
        let id = device.unwrap_or_else(|| meeting.participant_ids[&who].clone());
        // Someone who has never come in person has now attended through their device.
        if !meeting.has_seen(who) {
            meeting.participant_ids.insert(who, id.clone());
            meeting.last_seen.insert((who, meeting.occurrence), now);
        }
        meeting.call.disconnect(who);
        meeting.call.admitted.remove(&who);
        id
    }

    pub(super) async fn move_to_waiting_room(&mut self, who: Person) -> Outcome {
        let (id, now, meeting) = (self.send_away(who), self.facts.now, self.facts.meeting_mut());
        meeting.call.held.insert(who);
        meeting.moved_at.insert(who, now);
        self.by_host("POST", "/waiting-room/move", json!({"participant_ids": [id]})).await.map(drop)
    }

    pub(super) async fn remove(&mut self, who: Person, blocks: bool) -> Outcome {
        let (id, current, meeting) = (self.send_away(who), self.facts.current(), self.facts.meeting_mut());
        meeting.dismissed.insert(who);
        meeting.blocked.extend(blocks.then_some(who));
        meeting.co_hosts.remove(&who);
        meeting.call.promoted.remove(&who);
        self.facts.revoke(who, |secret| is_from_join(secret, current));
        self.by_host("DELETE", "/participants", json!({"participant_ids": [id], "block": blocks})).await.map(drop)
    }

    pub(super) async fn unblock(&mut self, who: Person) -> Outcome {
        self.facts.meeting_mut().blocked.remove(&who);
        self.by_host("DELETE", &format!("/blocked/{}", self.participant_id(who)), Value::Null).await.map(drop)
    }

    pub(super) async fn set_role(&mut self, who: Person, role: &str) -> Outcome {
        self.facts.meeting_mut().call.stage.remove(&who);
        let co_hosts = &mut self.facts.meeting_mut().co_hosts;
        co_hosts.remove(&who);
        co_hosts.extend((role == "co_host").then_some(who));
        let path = format!("/participants/{}/role", self.participant_id(who));
        self.by_host("PATCH", &path, json!({"new_role": role})).await.map(drop)
    }

    pub(super) async fn permit_captions(&mut self, who: Person, permits: bool) -> Outcome {
        self.facts.meeting_mut().call.captioners.insert(who, permits);
        let path = format!("/participants/{}/captions", self.participant_id(who));
        self.by_host(if permits { "PUT" } else { "DELETE" }, &path, Value::Null).await.map(drop)
    }
}
