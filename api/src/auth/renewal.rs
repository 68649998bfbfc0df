//! The renewal and revocation of room tokens.

use std::time::Duration;

use plenary_directory::model::{KeyId, MeetingStatus, Participant, ParticipantStatus, Timestamp, UserKind};
use plenary_directory::state::State;
use serde::{Deserialize, Serialize};

use super::credential::{Credential, End};
use super::key::is_usable;
use super::token::{Grant, expiry};

/// How long a room token stays renewable after its holder last took part. Long enough to play any recording.
const RENEWAL_PERIOD: Duration = Duration::from_hours(12);

/// The claims that stay the same when a room token is renewed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Renewal {
    /// The time after which the token can no longer be renewed, in seconds since 1970.
    pub until: i64,
    /// [`State::credential_revision`] when the participant joined.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password_revision: Option<u64>,
    /// [`Participant::removals`] when the participant joined.
    #[serde(default)]
    pub removals: u32,
    /// The API key with which the participant joined, or which made their join link.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<KeyId>,
}

impl Grant {
    /// The ends after which a viewer can simply join again. [`Self::check_person`] reports the others.
    pub(super) const VIEWER_REVOCATIONS: [End; 2] = [End::PasswordChange, End::KeyRevocation];

    /// Starts the renewal period of a participant who has just joined.
    pub(crate) fn joined(self, state: &State, now: Timestamp, key: Option<KeyId>) -> Self {
        let (until, password_revision) = (expiry(now, RENEWAL_PERIOD), self.credential_revision(state));
        let removals = self.record(state).map_or(0, |record| record.removals);
        Self { renewal: Some(Renewal { until, password_revision, removals, key }), ..self }
    }

    /// Restarts the grant's renewal period at `now`. Used while the participant is taking part.
    pub(crate) fn extended(self, state: &State, now: Timestamp) -> Self {
        let Some(renewal) = self.renewal else { return self.joined(state, now, None) };
        Self { renewal: Some(Renewal { until: expiry(now, RENEWAL_PERIOD), ..renewal }), ..self }
    }

    /// The grant for the next token of a caller who presents only the previous token. `None` once the renewal period
    /// has ended.
    pub(crate) fn renewed(&self, state: &State, now: Timestamp) -> Option<Self> {
        match self.renewal {
            Some(renewal) => {
                // A token that was forged with keys that are being replaced could name any end.
                let until = renewal.until.min(expiry(now, RENEWAL_PERIOD));
                let renewal = Some(Renewal { until, ..renewal });
                (now.millis() / 1000 < until).then(|| Self { renewal, ..self.clone() })
            }
            None => Some(self.clone().extended(state, now)),
        }
    }

    /// Whether the token has ended although its holder may still belong to the meeting, and can join again.
    pub(crate) fn is_revoked(&self, state: &State) -> bool {
        if self.audience {
            let Some(meeting) = state.meeting(self.meeting) else { return false };
            let token = Credential::ViewerToken(self, self.owner.as_deref(), meeting);
            return Self::VIEWER_REVOCATIONS.into_iter().any(|end| token.has_ended(end, state, state.now()));
        }
        let Some(record) = state.participant(self.meeting, self.participant) else { return false };
        // Tokens of these participants are rejected elsewhere, with a more specific error.
        let is_out = matches!(record.status, ParticipantStatus::Removed | ParticipantStatus::Invited)
            || record.status == ParticipantStatus::Left && record.was_removed;
        !is_out && Credential::RoomToken(self, record).check(state, state.now()).is_err()
    }

    /// The message for a token that [is revoked](Self::is_revoked).
    pub(crate) fn revocation(&self, state: &State) -> &'static str {
        if state.participant(self.meeting, self.participant).is_some_and(|record| self.predates_removal_of(record)) {
            "this room token was revoked when a host removed you: join again for a new one"
        } else if self.has_lost_key(state, state.now()) {
            "this room token was revoked together with the application's key: get a new link or key, and join again"
        } else {
            "this room token was revoked together with your sign-in: sign in and join again for a new one"
        }
    }

    /// The record of the participant or, for a viewer, of their user.
    fn record<'s>(&'s self, state: &'s State) -> Option<&'s Participant> {
        if self.audience {
            return self.standing(state, state.meeting(self.meeting)?).record();
        }
        state.participant(self.meeting, self.participant)
    }

    pub(super) fn predates_removal_of(&self, record: &Participant) -> bool {
        self.renewal.is_some_and(|renewal| renewal.removals < record.removals)
    }

    pub(super) fn has_lost_key(&self, state: &State, now: Timestamp) -> bool {
        self.renewal.and_then(|renewal| renewal.key).is_some_and(|key| !is_usable(state, key, now))
    }

    pub(super) fn has_lost_account(&self, state: &State, record: &Participant) -> bool {
        let current = self.credential_revision(state);
        match self.renewal {
            // Compare revisions only once this node has caught up with the password that the token refers to.
            Some(Renewal { password_revision, .. }) => {
                current != password_revision && password_revision.is_none_or(|then| state.revision() >= then)
            }
            // Earlier versions left deleted accounts in ended meetings, and their tokens do not name the account.
            None => {
                let has_ended = state.meeting(self.meeting).is_some_and(|one| one.status == MeetingStatus::Ended);
                has_ended && current.is_none() && record.account().is_some_and(|user| user.kind() == UserKind::Account)
            }
        }
    }

    fn credential_revision(&self, state: &State) -> Option<u64> {
        let user = state.participant(self.meeting, self.participant)?.account()?;
        state.credential_revision(&state.meeting(self.meeting)?.tenant, user)
    }
}
