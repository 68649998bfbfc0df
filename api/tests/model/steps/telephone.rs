//! Callers. Each is a new guest, who is gone when the step ends, so the step checks its own rules.

use serde_json::{Value, json};

use crate::model::Outcome;
use crate::model::facts::{Content, Limit, Person};
use crate::model::node::text;
use crate::model::rules::Entry;
use crate::model::school::School;
use crate::support::telephone::Caller;

impl School {
    pub(super) async fn replace_telephone_code(&mut self) -> Outcome {
        let replaced = self.by_host("POST", "/telephone/code", json!({})).await?;
        self.facts.meeting_mut().telephone_codes.push(text(&replaced["telephone"]["code"]).to_owned());
        Ok(())
    }

    pub(super) async fn dial(&mut self) -> Outcome {
        let expected = self.facts.entry_of_caller(self.facts.meeting());
        if self.facts.meeting().telephone_codes.is_empty() && expected != Entry::Refused {
            let opened = self.by_host("PATCH", "", json!({"telephone_enabled": true})).await?;
            self.facts.meeting_mut().telephone_codes.push(text(&opened["telephone"]["code"]).to_owned());
        }
        let Some((code, replaced)) = self.facts.meeting().telephone_codes.split_last() else { return Ok(()) };
        let callers = &self.node.server.callers;
        for old in replaced {
            if Caller::dial(callers, old).await.is_ok() {
                return Err("a replaced telephone code still works".to_owned());
            }
        }
        let mut caller = match Caller::dial(callers, code).await {
            Err(_) if expected == Entry::Refused => return Ok(()),
            Err(refusal) => return Err(format!("a caller gets {refusal:?}, but the rules say {expected:?}")),
            Ok(caller) => caller,
        };
        match (&*caller.outcome().await, expected) {
            ("joined", Entry::Enters) => {}
            ("host", Entry::Waits) => {
                if caller.frames.iter().any(|frame| !matches!(text(&frame["type"]), "waiting" | "token")) {
                    return Err(format!("a caller who waits gets {:?}", caller.frames));
                }
                self.by_host("POST", "/waiting-room/admit", json!({"participant_ids": [caller.id()]})).await?;
                caller.joined().await;
            }
            (outcome, _) => return Err(format!("a caller gets `{outcome}`, but the rules say {expected:?}")),
        }
        // The settings are the last notification of a join.
        caller.until(|frame| frame["type"] == "settings").await;
        let checked = self.check_callers_frames(&Value::from(caller.frames).to_string());
        caller.line.leave().await;
        checked
    }

    /// A caller learns nothing of private messages and breakout rooms, nor of a webinar's attendees.
    fn check_callers_frames(&self, frames: &str) -> Outcome {
        let meeting = self.facts.meeting();
        let items = meeting.all(Content::Chat).filter(|(_, one)| one.is_private || one.is_in_breakout);
        let is_hidden = |who: &Person| {
            meeting.has(Limit::HiddenAttendees)
                && !meeting.revealed.contains(who)
                && !self.facts.may_moderate(*who, meeting)
        };
        let people = meeting.call.present.iter().copied().filter(is_hidden).flat_map(|who| meeting.traces_of(who));
        let leak = items.map(|(_, one)| one.marker.clone()).chain(people).find(|secret| frames.contains(secret));
        leak.map_or(Ok(()), |secret| Err(format!("a caller gets {secret}: {frames}")))
    }
}
