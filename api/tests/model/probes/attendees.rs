//! What attendee permissions keep people from sending and doing.

use serde_json::{Value, json};

use super::{Claim, compare};
use crate::model::Outcome;
use crate::model::facts::{Content, Credential, Limit, Meeting, Person, Via, device_id};
use crate::model::school::School;

impl School {
    /// Whether a participant has an unmuted track of this source.
    pub(crate) fn sends(&self, participant: &str, source: &str) -> bool {
        let state = self.node.state();
        let record = state.participant(self.facts.meeting().id.parse().unwrap(), participant.parse().unwrap());
        let mut tracks = record.into_iter().flat_map(|one| &one.session).flat_map(|session| &session.tracks);
        tracks.any(|track| !track.muted && format!("{:?}", track.source).eq_ignore_ascii_case(source))
    }

    /// Of the encoders, only an anonymous one is certain to be an attendee.
    pub(crate) fn check_tracks(&self) -> Outcome {
        let meeting = self.facts.meeting();
        let people = meeting.call.present.iter().map(|who| (*who, meeting.participant_ids[who].clone()));
        let encoder = meeting.call.devices.get(&(Person::Passerby, Via::Whip));
        for (who, id) in people.chain(encoder.map(|url| (Person::Passerby, device_id(url)))) {
            for (source, limit) in Limit::SOURCES {
                if self.facts.is_free_of(who, meeting, limit) == Some(false) && self.sends(&id, source) {
                    return Err(format!("the {source} of {who:?} is on in spite of {limit:?}"));
                }
            }
        }
        Ok(())
    }

    /// Takes the current room token of someone in the call, who can moderate or not.
    pub(super) async fn try_permissions(
        &self,
        claim: Claim,
        meeting: &Meeting,
        credential: &Credential,
        moderates: bool,
    ) -> Outcome {
        let Some(who) = claim.who else { return Ok(()) };
        let succeeds = async |method, path: &str, body| {
            self.copy.ask(method, &format!("meeting/{}/{path}", meeting.id), &credential.text, body).await.is_ok()
        };
        let own = format!("participants/{}", meeting.participant_ids[&who]);
        // A platform knows only the chat, so its lock covers whatever else an attendee could write.
        for kind in Content::ALL.iter().filter(|_| meeting.has_chat_lock && !moderates) {
            compare(
                &format!("add {kind:?} in spite of the chat's lock"),
                self.adds(*kind, &credential.text).await,
                false,
            )?;
        }
        for (limit, method, path, body) in [
            (Limit::NoAnonymity, "POST", "questions", json!({"text": "Why?", "anonymous": true})),
            (Limit::NoChat, "POST", "chat", json!({"message": "Hello"})),
            (Limit::NoRenaming, "PATCH", &own, json!({"name": "Someone"})),
            (Limit::NoDrawing, "POST", "whiteboards", json!({"name": "Sketch"})),
        ] {
            let is_free = self.facts.is_free_of(who, meeting, limit).unwrap_or(moderates);
            compare(&format!("{method} {path} with {body}"), succeeds(method, path, body).await, is_free)?;
        }
        let accepts = succeeds("PUT", &format!("{own}/stage"), Value::Null).await;
        compare("go on stage", accepts, meeting.call.stage.contains_key(&who))?;
        let invites = succeeds("PUT", &format!("{own}/stage-invitation"), Value::Null).await;
        compare("invite themselves on stage", invites, moderates)
    }
}
