//! Tries every credential. None may get more than the rules allow.
//!
//! A server that refuses everything must fail too. So hosts, invitees and people in the call must get all that the rules
//! allow, with their user token or their current room token. Others may have to join again first.

mod attendees;
mod calls;
mod content;
mod meetings;
mod people;
mod routes;

use serde_json::{Value, json};

use super::Outcome;
use super::facts::{Content, Credential, Meeting, Person, Playback, Secret, Status};
use super::school::School;
use super::steps::Step;

/// What is expected of a credential in one meeting.
#[derive(Clone, Copy)]
struct Claim {
    /// For whom it speaks; `None` if it is no longer valid.
    who: Option<Person>,
    /// Whether a refusal of something that the rules allow is an error.
    is_owed: bool,
}

impl Claim {
    const fn owed_if(self, condition: bool) -> Self {
        Self { is_owed: self.is_owed && condition, ..self }
    }

    fn check(self, what: &str, succeeds: bool, rule: impl Fn(Person) -> bool) -> Outcome {
        if succeeds || self.is_owed { compare(what, succeeds, self.who.is_some_and(rule)) } else { Ok(()) }
    }
}

pub(super) fn compare(what: &str, succeeds: bool, is_allowed: bool) -> Outcome {
    match (succeeds, is_allowed) {
        (true, false) => Err(format!("can {what}, but must not")),
        (false, true) => Err(format!("can't {what}, but should")),
        (true, true) | (false, false) => Ok(()),
    }
}

impl Credential {
    fn blame(&self, difference: &str) -> String {
        format!("{:?} of {:?} from step {} {difference}", self.secret, self.owner, self.issued_at)
    }
}

impl School {
    pub(crate) async fn probe(&mut self, step: Step) -> Outcome {
        if let Step::Search(who) = step {
            return self.search_routes(who).await;
        }
        if let Step::DenyEachKind(who) = step {
            return self.deny_each_kind(who).await.map_err(|difference| format!("{who:?} {difference}"));
        }
        if let Step::Join(who, _) = step {
            self.check_mark(who).await?;
        } else if let Step::Erase(who) = step {
            self.search_for_erased(who).await?;
        }
        self.check_stream().await?;
        self.check_livekit_room().await?;
        for credential in &self.facts.credentials {
            self.reset_copy().await;
            self.try_credential(credential).await.map_err(|difference| credential.blame(&difference))?;
        }
        if let (Some(campus), Step::SetPolicy(_) | Step::SetUserType(..)) = (&mut self.campus, step) {
            for (attempt, succeeds) in campus.attempt_all().await {
                let outcome = compare(&format!("{attempt:?}"), succeeds, self.facts.allows(attempt));
                outcome.map_err(|difference| format!("the campus {difference}, under {:?}", self.facts.policy))?;
            }
        }
        Ok(())
    }

    /// Undoes the joins and sessions of earlier probes.
    async fn reset_copy(&self) {
        // The clients must get a turn to answer pings.
        tokio::task::yield_now().await;
        let state = self.node.state();
        if !std::sync::Arc::ptr_eq(&state, &self.copy.state()) {
            self.copy.world().directory.restore(state);
        }
    }

    async fn try_credential(&self, credential: &Credential) -> Outcome {
        let (node, token) = (&self.copy, &credential.text);
        let is_accepted = match credential.secret {
            Secret::RoomToken(meeting)
            | Secret::DeviceToken(meeting)
            | Secret::ViewerToken(meeting)
            | Secret::RejoinToken(meeting)
            | Secret::MailLink(meeting) => {
                return self.try_in_meeting(credential, &self.facts.meetings[meeting]).await;
            }
            Secret::JoinLink(own) => {
                let others = self.facts.meetings.iter().enumerate().filter(|(place, _)| *place != own);
                for path in others.map(|(_, other)| format!("meeting/{}", other.id)).chain(["me".to_owned()]) {
                    compare(&format!("read {path}"), node.read(&path, token).await.is_some(), false)?;
                }
                return self.try_in_meeting(credential, &self.facts.meetings[own]).await;
            }
            Secret::None | Secret::UserToken | Secret::OtherTenantsToken | Secret::GuestToken => {
                for meeting in &self.facts.meetings {
                    self.try_in_meeting(credential, meeting).await?;
                }
                node.read(if token.is_empty() { "auth/methods" } else { "me" }, token).await.is_some()
            }
            Secret::ShareLink(meeting, recording) => return self.try_share(credential, meeting, recording).await,
            Secret::PlaybackLink(meeting, recording, playback) => {
                self.try_share(credential, meeting, recording).await?;
                let played = node.play(credential).await;
                if let Ok(played) = &played {
                    compare("get the tracks", played["tracks"] != json!([]), playback == Playback::Instructor)?;
                }
                played.is_ok()
            }
            Secret::PasswordLink(meeting) => {
                let body = json!({"participant_name": "Someone", "invitation": token});
                node.post(&format!("meeting/{}/join", self.facts.meetings[meeting].id), "", body).await.is_ok()
            }
            Secret::LtiPage => node.read("/lti/room", token).await.is_some(),
            Secret::PlatformKey => node.read(token, "").await.is_some_and(|answer| answer.contains("SUCCESS")),
            // Only a search reads its deliveries.
            Secret::Webhook { .. } => return Ok(()),
            Secret::WatchLink(_)
            | Secret::CalendarFeed
            | Secret::RoomCode
            | Secret::FileLink(..)
            | Secret::TrackLink => node.read(token, "").await.is_some(),
            Secret::ApiKey => node.read("accounts", token).await.is_some(),
            Secret::LiveKitKey => node.post("/twirp/livekit.RoomService/ListRooms", token, json!({})).await.is_ok(),
            Secret::ResetLink | Secret::MailedResetLink => {
                node.post("auth/reset/check", "", json!({"token": token})).await.is_ok()
            }
            Secret::AccountInvitation => node.post("auth/invitation", "", json!({"invitation": token})).await.is_ok(),
        };
        compare("be used", is_accepted, self.facts.is_valid(credential))
    }

    fn claim(&self, credential: &Credential, meeting: &Meeting) -> Claim {
        let &Credential { secret, owner, .. } = credential;
        let who = self.facts.is_valid(credential).then_some(owner);
        if matches!(secret, Secret::MailLink(_)) {
            // A link that was withdrawn, or that a user has replaced with their account, still names its meeting.
            let who = who.filter(|who| !(who.is_user() && meeting.shuts_out(*who)));
            return Claim { who: who.or(Some(Person::Stranger)), is_owed: false };
        }
        let is_newest = self.facts.newest(owner, secret).is_some_and(|one| one.text == credential.text);
        let is_present = meeting.call.present.contains(&owner);
        let is_welcome = self.facts.is_expected(owner, meeting) && !meeting.shuts_out(owner);
        let is_in_use = matches!(secret, Secret::RoomToken(_)) && is_present
            || matches!(secret, Secret::DeviceToken(_)) && meeting.call.second_devices.contains_key(&owner)
            || matches!(secret, Secret::ViewerToken(_)) && meeting.call.viewers.contains(&owner);
        let is_owed = matches!(secret, Secret::UserToken | Secret::JoinLink(_)) && (is_welcome || is_present)
            || is_in_use && is_newest;
        Claim { who, is_owed: is_owed && meeting.status != Status::Deleted }
    }

    /// The meeting as it is for the holder of a credential: a viewer reads like someone who was let in just now.
    fn as_seen_with(&self, credential: &Credential, meeting: &Meeting) -> Meeting {
        let mut meeting = meeting.clone();
        if matches!(credential.secret, Secret::ViewerToken(_)) {
            meeting.let_in(credential.owner, self.facts.now);
        }
        meeting
    }

    /// A share's link plays its recording, and gives nothing else: not even the meeting's id.
    async fn try_share(&self, link: &Credential, meeting: usize, shared: usize) -> Outcome {
        let (meeting, (id, _, token)) = (&self.facts.meetings[meeting], link.as_share());
        let list = self.copy.read(&format!("meeting/{id}/recordings"), token).await.unwrap_or_default();
        for (place, recording) in meeting.all(Content::Recordings) {
            let what = format!("play the recording of step {}", recording.at);
            compare(&what, list.contains(&recording.id), place == shared && self.facts.is_valid(link))?;
        }
        // A platform's own link has the id, which admits nobody there.
        let reveals = link.text.contains(&meeting.id) || list.contains(&meeting.id);
        compare("reveal the meeting's id", reveals, matches!(link.secret, Secret::PlaybackLink(..)))?;
        compare("read the chat", self.copy.read(&format!("meeting/{id}/chat"), token).await.is_some(), false)?;
        compare("join", self.join_by_id(id, "").await.is_ok() || self.join_by_id(id, token).await.is_ok(), false)
    }

    async fn join_by_id(&self, meeting: &str, token: &str) -> Outcome<Value> {
        self.copy.post(&format!("meeting/{meeting}/join"), token, json!({"participant_name": "Someone"})).await
    }
}
