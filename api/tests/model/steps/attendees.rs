//! Attendees' tracks, the exceptions that hosts make, and the stage.

use serde_json::{Value, json};
use tokio_tungstenite::tungstenite::Message;

use crate::model::Outcome;
use crate::model::facts::{Limit, Person, Policy, Via};
use crate::model::school::School;
use crate::support::campus::RIGHTS;

impl School {
    pub(super) async fn lock_permission(&mut self, limit: Limit) -> Outcome {
        let policy = Policy { roles: [].into(), other_roles: RIGHTS.into(), locked: [limit.setting().into()].into() };
        let set_to = |is_granted| json!({"attendee_permissions": {limit.permission().unwrap(): is_granted}});
        self.save_policy(policy, set_to(false)).await?;
        match self.by_host("PATCH", "", set_to(true)).await {
            Err(refusal) if refusal.contains("POLICY_DENIED") => Ok(()),
            other => Err(format!("lifting a locked permission gives {other:?}")),
        }
    }

    /// Sends a request from the person's page, and returns the reply. `turn` numbers the requests of one step.
    pub(super) async fn signal(&self, who: Person, turn: usize, mut request: Value) -> Outcome<String> {
        let page = self.clients.iter().rfind(|one| one.who == who && one.via == Via::Page && one.is_current).unwrap();
        // No id may begin with the 1 of `join`, whose reply `resume` searches for.
        let id = 9_000 + 2 * self.facts.now + turn;
        (request["v"], request["id"]) = (json!(1), json!(id));
        page.socket.send(Message::text(request.to_string())).await;
        let reply = page.socket.find(&[&format!(r#""re":{id}"#)]).await?;
        reply.ok_or_else(|| format!("{who:?} is disconnected for {request}"))
    }

    async fn send_tracks(&self, who: Person, turn: usize, sources: &[&str], muted: bool) -> Outcome {
        let tracks: Vec<Value> = sources.iter().map(|source| json!({"source": source, "muted": muted})).collect();
        self.signal(who, turn, json!({"type": "publish", "tracks": tracks})).await.map(drop)
    }

    /// `expected` says whether the track must be on; `None` allows both.
    fn expect_track(&mut self, who: Person, source: &str, expected: Option<bool>) -> Outcome {
        let is_on = self.sends(self.participant_id(who), source);
        self.facts.meeting_mut().revealed.extend((expected != Some(false)).then_some(who));
        if expected == Some(!is_on) {
            return Err(format!("the {source} of {who:?} is {}", if is_on { "on" } else { "off" }));
        }
        Ok(())
    }

    pub(super) async fn speak(&mut self, who: Person) -> Outcome {
        // Muting on entry concerns only the first microphone and camera.
        self.send_tracks(who, 0, &["microphone", "camera"], true).await?;
        self.send_tracks(who, 1, &Limit::SOURCES.map(|(source, _)| source), false).await?;
        for (source, limit) in Limit::SOURCES {
            self.expect_track(who, source, self.facts.is_free_of(who, self.facts.meeting(), limit))?;
        }
        Ok(())
    }

    pub(super) async fn arrive(&mut self, who: Person) -> Outcome {
        self.attend(who, Via::Page).await?;
        self.check_sessions().await?;
        self.send_tracks(who, 0, &["microphone"], false).await?;
        let is_free = |limit| self.facts.is_free_of(who, self.facts.meeting(), limit);
        let expected = is_free(Limit::NoMicrophone).zip(is_free(Limit::MutedOnEntry)).map(|(one, other)| one && other);
        self.expect_track(who, "microphone", expected)
    }

    pub(super) async fn ask_to_unmute(&mut self, who: Person, limit: Limit) -> Outcome {
        self.facts.meeting_mut().call.asked.insert((who, limit));
        let (source, _) = Limit::SOURCES.into_iter().find(|(_, one)| *one == limit).unwrap();
        let body = json!({"participant_ids": [self.participant_id(who)], "source": source});
        self.by_host("POST", "/participants/ask-to-unmute", body).await.map(drop)
    }

    pub(super) async fn invite_to_stage(&mut self, who: Person) -> Outcome {
        self.facts.meeting_mut().call.stage.insert(who, false);
        let path = format!("/participants/{}/stage-invitation", self.participant_id(who));
        self.by_host("PUT", &path, Value::Null).await.map(drop)
    }

    pub(super) async fn accept_stage(&mut self, who: Person) -> Outcome {
        let meeting = self.facts.meeting_mut();
        meeting.call.stage.insert(who, true);
        meeting.revealed.insert(who);
        let id = self.participant_id(who);
        self.by(who, "PUT", &format!("/participants/{id}/stage"), Value::Null).await?;
        self.expect_in_main_room(id).await
    }

    pub(super) async fn end_stage(&mut self, who: Person, by: Person) -> Outcome {
        self.by(by, "DELETE", &format!("/participants/{}/stage", self.participant_id(who)), Value::Null).await?;
        let call = &mut self.facts.meeting_mut().call;
        if call.stage.remove(&who) != Some(true) {
            return Ok(());
        }
        call.silence(who);
        Limit::SOURCES.into_iter().try_for_each(|(source, _)| self.expect_track(who, source, Some(false)))
    }
}
