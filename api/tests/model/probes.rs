//! Tries every credential. None may get more than the rules allow.
//!
//! A server that refuses everything must fail too. So hosts, invitees and people in the call must get all that the rules
//! allow, with their user token or their current room token. Others may have to join again first.

use plenary_directory::directory::Directory as _;
use serde_json::{Value, json};

use super::Outcome;
use super::facts::{Credential, Meeting, Person, Secret, Status};
use super::school::{School, text};

/// What is expected of a credential in one meeting.
#[derive(Clone, Copy)]
struct Claim {
    /// For whom it speaks; `None` if it is no longer valid.
    who: Option<Person>,
    /// Whether a refusal of something that the rules allow is an error.
    is_owed: bool,
}

impl Claim {
    fn check(self, what: &str, succeeds: bool, rule: impl Fn(Person) -> bool) -> Outcome {
        let is_allowed = self.who.is_some_and(rule);
        if succeeds || self.is_owed { compare(what, succeeds, is_allowed) } else { Ok(()) }
    }
}

fn compare(what: &str, succeeds: bool, is_allowed: bool) -> Outcome {
    match (succeeds, is_allowed) {
        (true, false) => Err(format!("can {what}, but must not")),
        (false, true) => Err(format!("can't {what}, but should")),
        (true, true) | (false, false) => Ok(()),
    }
}

fn content(response: Outcome<Value>) -> String {
    response.map(|data| data.to_string()).unwrap_or_default()
}

impl School {
    pub(super) async fn probe(&self) -> Outcome {
        for credential in &self.facts.credentials {
            let Credential { secret, owner, issued_at, .. } = credential;
            let before = self.world.directory.read_local();
            let outcome = self.try_credential(credential).await;
            outcome.map_err(|difference| format!("{secret:?} of {owner:?} from step {issued_at} {difference}"))?;
            // Undo the joins and sessions.
            self.world.directory.restore(before);
        }
        Ok(())
    }

    async fn try_credential(&self, credential: &Credential) -> Outcome {
        let token = &credential.text;
        let response = match credential.secret {
            Secret::RoomToken(meeting) | Secret::RejoinToken(meeting) | Secret::MailLink(meeting) => {
                return self.try_in_meeting(credential, meeting).await;
            }
            Secret::None | Secret::UserToken => {
                for meeting in 0..self.facts.meetings.len() {
                    self.try_in_meeting(credential, meeting).await?;
                }
                self.get(if token.is_empty() { "auth/methods" } else { "me" }, token).await
            }
            Secret::ShareLink(meeting, recording) => return self.try_share(credential, meeting, recording).await,
            Secret::ApiKey => self.get("accounts", token).await,
            Secret::ResetLink => self.post("auth/reset/check", "", json!({"token": token})).await,
            Secret::AccountInvitation => self.post("auth/invitation", "", json!({"invitation": token})).await,
        };
        compare("be used", response.is_ok(), self.facts.is_valid(credential))
    }

    fn claim(&self, credential: &Credential, meeting: &Meeting) -> Claim {
        let &Credential { secret, owner, issued_at, .. } = credential;
        let is_newest = self.facts.newest(owner, secret).is_some_and(|one| one.issued_at == issued_at);
        let is_present = meeting.present.contains_key(&owner);
        let belongs = owner == Person::Host || meeting.invited.contains(&owner) || is_present;
        let is_in_use = matches!(secret, Secret::RoomToken(_)) && is_newest && is_present;
        // A link that was withdrawn still names its meeting.
        let otherwise = matches!(secret, Secret::MailLink(_)).then_some(Person::Stranger);
        Claim {
            who: self.facts.is_valid(credential).then_some(owner).or(otherwise),
            is_owed: secret == Secret::UserToken && belongs || is_in_use,
        }
    }

    async fn try_in_meeting(&self, credential: &Credential, number: usize) -> Outcome {
        let (facts, meeting, token) = (&self.facts, &self.facts.meetings[number], &credential.text);
        let claim = self.claim(credential, meeting);
        let is_accepted = self.try_chat(claim, meeting, token).await?;
        claim.check("be used in the meeting", is_accepted, |who| !meeting.blocked.contains(&who))?;
        self.try_recordings(claim, number, credential).await?;
        if is_accepted && meeting.status == Status::Live {
            let moderates = self.get(&format!("meeting/{}/waiting-room", meeting.id), token).await.is_ok();
            let claim = Claim { is_owed: claim.is_owed && credential.owner == Person::Host, ..claim };
            claim.check("moderate", moderates, |who| facts.may_moderate(who, meeting))?;
        }
        let enters = if matches!(credential.secret, Secret::RoomToken(_)) {
            is_accepted && self.connect(token).await.is_ok()
        } else {
            self.try_join(claim, meeting, credential).await?
        };
        claim.check("enter", enters, |who| facts.may_enter(who, meeting))
    }

    /// Joins, reads without connecting, and returns whether connecting then succeeds.
    async fn try_join(&self, claim: Claim, meeting: &Meeting, credential: &Credential) -> Outcome<bool> {
        let Ok(joined) = self.join(meeting, credential).await else { return Ok(false) };
        let (token, mut meeting) = (text(&joined["access_token"]), meeting.clone());
        claim.check("join", true, |who| !meeting.blocked.contains(&who))?;
        if let Some(who) = claim.who.filter(|who| self.facts.may_enter(*who, &meeting)) {
            meeting.last_seen.insert((who, meeting.occurrence), self.facts.now);
        }
        self.try_chat(claim, &meeting, token).await.map_err(|difference| format!("joins, and then {difference}"))?;
        Ok(self.connect(token).await.is_ok())
    }

    /// Returns whether the token is accepted at all.
    async fn try_chat(&self, claim: Claim, meeting: &Meeting, token: &str) -> Outcome<bool> {
        let chat = content(self.get(&format!("meeting/{}/chat", meeting.id), token).await);
        for message in &meeting.messages {
            let rule = |who| self.facts.may_read(who, meeting, message);
            claim.check(&format!("read {}", message.id), chat.contains(&message.id), rule)?;
        }
        Ok(!chat.is_empty())
    }

    async fn try_recordings(&self, claim: Claim, number: usize, credential: &Credential) -> Outcome {
        let meeting = &self.facts.meetings[number];
        if meeting.recordings.is_empty() {
            return Ok(());
        }
        let list = content(self.get(&format!("meeting/{}/recordings", meeting.id), &credential.text).await);
        for (place, recording) in meeting.recordings.iter().enumerate() {
            // Being an administrator or a co-host may take the user token, and a first join.
            let claim = Claim { is_owed: claim.is_owed && recording.witnesses.contains(&credential.owner), ..claim };
            let what = format!("play the recording of step {}", recording.at);
            claim.check(&what, list.contains(&recording.id), |who| self.facts.may_play(who, number, place))?;
        }
        Ok(())
    }

    /// A share's link plays its recording, and gives nothing else: not even the meeting's id.
    async fn try_share(&self, link: &Credential, meeting: usize, shared: usize) -> Outcome {
        let (meeting, (page, token)) = (&self.facts.meetings[meeting], link.text.split_once("#share=").unwrap());
        let id = page.rsplit('/').nth(2).unwrap();
        let list = content(self.get(&format!("meeting/{id}/recordings"), token).await);
        for (place, recording) in meeting.recordings.iter().enumerate() {
            let what = format!("play the recording of step {}", recording.at);
            compare(&what, list.contains(&recording.id), place == shared && self.facts.is_valid(link))?;
        }
        compare("reveal the meeting's id", page.contains(&meeting.id) || list.contains(&meeting.id), false)?;
        compare("read the chat", self.get(&format!("meeting/{id}/chat"), token).await.is_ok(), false)?;
        let joined = self.post(&format!("meeting/{id}/join"), "", json!({"participant_name": "Someone"})).await;
        compare("join", joined.is_ok(), false)
    }
}
