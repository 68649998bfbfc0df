//! What one credential can read, do and enter in one meeting.

use plenary_directory::model::SessionId;
use plenary_directory::state::Command;
use serde_json::json;

use super::Claim;
use crate::model::Outcome;
use crate::model::clients::Socket;
use crate::model::facts::{Beginning, Content, Credential, Limit, Meeting, Person, Secret, Status, Via};
use crate::model::node::text;
use crate::model::rules::Entry;
use crate::model::school::School;

impl School {
    pub(super) async fn try_in_meeting(&self, credential: &Credential, meeting: &Meeting) -> Outcome {
        let (claim, token) = (self.claim(credential, meeting), &credential.text);
        if matches!(credential.secret, Secret::ViewerToken(_) | Secret::DeviceToken(_)) {
            let is_accepted =
                self.try_chat(claim.owed_if(false), &self.as_seen_with(credential, meeting), token).await?;
            return claim.check("be used in the meeting", is_accepted, |_| true);
        }
        let is_accepted = self.try_chat(claim, meeting, token).await?;
        claim.check("be used in the meeting", is_accepted, |who| !meeting.shuts_out(who))?;
        self.try_recordings(claim, meeting, credential).await?;
        if is_accepted && meeting.status == Status::Live {
            self.try_powers(claim, meeting, credential).await?;
        }
        let enters = if matches!(credential.secret, Secret::RoomToken(_)) {
            is_accepted && self.open_session(token).await
        } else {
            self.try_join(claim, meeting, credential).await?
        };
        claim.check("enter", enters, |who| self.facts.entry(who, meeting, Via::Page) == Entry::Enters)
    }

    /// Joins, reads without connecting, and returns whether connecting then succeeds.
    async fn try_join(&self, claim: Claim, meeting: &Meeting, credential: &Credential) -> Outcome<bool> {
        let who = claim.who.unwrap_or(Person::Stranger);
        let Ok(joined) = self.copy.join(who, meeting, credential, Via::Page).await else { return Ok(false) };
        let (token, mut meeting) = (text(&joined["access_token"]), meeting.clone());
        claim.check("join", true, |who| !meeting.blocked.contains(&who))?;
        if self.facts.entry(who, &meeting, Via::Page) == Entry::Enters {
            meeting.let_in(who, self.facts.now);
        } else if meeting.status == Status::Scheduled && self.facts.admission(who, &meeting, Via::Page) == Entry::Enters
        {
            // They are let in to the next occurrence.
            meeting.pardon(who);
        } else if meeting.has(Limit::Approval) {
            meeting.call.waiting.insert(who);
        }
        self.try_chat(claim, &meeting, token).await.map_err(|difference| format!("joins, and then {difference}"))?;
        Ok(self.open_session(token).await)
    }

    /// Does what signalling does once it has accepted a token, at a fraction of the cost of [`Self::try_signalling`].
    async fn open_session(&self, token: &str) -> bool {
        let grant = self.copy.world().tokens.verify_room(token).unwrap();
        let (meeting, participant) = (grant.meeting, grant.participant);
        let (session, (node, node_epoch)) =
            (SessionId::from_uuid(uuid::Uuid::now_v7()), *self.copy.world().media.node.lock());
        self.copy
            .propose(Command::OpenSession { meeting, participant, session, node, node_epoch, worker: 0 })
            .await
            .is_ok()
    }

    pub(super) async fn try_signalling(&self, credential: &Credential, meeting: &Meeting) -> Outcome {
        let (entry, socket) =
            Socket::join(&self.copy.server, json!({"token": credential.text, "meeting": meeting.id})).await?;
        socket.close().await?;
        let rule = |who| self.facts.entry(who, meeting, Via::Page) == Entry::Enters;
        self.claim(credential, meeting).check("connect", entry == Entry::Enters, rule)
    }

    /// Returns whether the token is accepted at all.
    async fn try_chat(&self, claim: Claim, meeting: &Meeting, token: &str) -> Outcome<bool> {
        let chat = self.copy.read(&format!("meeting/{}/chat", meeting.id), token).await.unwrap_or_default();
        for (_, message) in meeting.all(Content::Chat) {
            let claim = claim.owed_if(claim.who.is_some_and(|who| {
                let is_in_room = meeting.call.in_breakout.contains(&who) == message.is_in_breakout;
                is_in_room && !(meeting.has(Limit::HiddenChat) && message.onlookers.contains(&who))
            }));
            let rule = |who| self.facts.may_see(who, meeting, message);
            claim.check(&format!("read {}", message.marker), chat.contains(&message.marker), rule)?;
        }
        Ok(!chat.is_empty())
    }

    async fn try_recordings(&self, claim: Claim, meeting: &Meeting, credential: &Credential) -> Outcome {
        if meeting.all(Content::Recordings).next().is_none() {
            return Ok(());
        }
        let list =
            self.copy.read(&format!("meeting/{}/recordings", meeting.id), &credential.text).await.unwrap_or_default();
        for (_, recording) in meeting.all(Content::Recordings) {
            let what = format!("play the recording of step {}", recording.at);
            let claim = claim.owed_if(self.facts.must_see(credential.owner, meeting, recording));
            claim.check(&what, list.contains(&recording.id), |who| self.facts.may_see(who, meeting, recording))?;
            if recording.beginning.is_none_or(|beginning| beginning == Beginning::Uncut) {
                continue;
            }
            let path = format!("meeting/{}/recordings/{}?compose=false", meeting.id, recording.id);
            let details = self.copy.read(&path, &credential.text).await.unwrap_or_default();
            // The timeline, a speaker or a track begins there. Hosts get the cut's own times too.
            let has_beginning = details.replace(r#""cuts":[{"start_ms":0,"#, "").contains(r#""start_ms":0,"#);
            let rule = |who| {
                self.facts.may_see(who, meeting, recording) && self.facts.may_see_beginning(who, meeting, recording)
            };
            let claim = claim.owed_if(self.facts.must_see_drafts(credential, meeting));
            claim.check(&format!("{what} from its beginning"), has_beginning, rule)?;
        }
        Ok(())
    }

    async fn try_powers(&self, claim: Claim, meeting: &Meeting, credential: &Credential) -> Outcome {
        let (facts, call, path) = (&self.facts, &meeting.call, format!("meeting/{}", meeting.id));
        let (owner, token) = (credential.owner, &credential.text);
        let moderates = self.copy.read(&format!("{path}/waiting-room"), token).await.is_some();
        let is_acting_host = call.successors.iter().eq([&owner]) && call.admitted.contains(&facts.creator());
        let as_moderator = claim.owed_if(facts.is_host(owner, meeting) || is_acting_host);
        as_moderator.check("moderate", moderates, |who| facts.may_moderate(who, meeting))?;
        if moderates && meeting.has(Limit::NoRecording) {
            let enabled = self.copy.ask("PATCH", &path, token, json!({"features": {"recording_enabled": true}})).await;
            let rule = |who| facts.is_host(who, meeting) && !facts.is_locked("recording_enabled");
            claim.check("turn on recording", enabled.is_ok(), rule)?;
        }
        if let Some(is_permitted) = call.captioners.get(&owner) {
            let written = self.copy.post(&format!("{path}/captions"), token, json!({"captions": ["Hello"]})).await;
            claim.check("write captions", written.is_ok(), |_| *is_permitted || moderates)?;
        }
        if meeting.denies_permissions() && claim.is_owed && matches!(credential.secret, Secret::RoomToken(_)) {
            self.try_permissions(claim, meeting, credential, moderates).await?;
        }
        Ok(())
    }
}
