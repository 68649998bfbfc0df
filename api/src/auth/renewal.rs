//! The renewal and revocation of room tokens.

use std::time::Duration;

use plenary_directory::model::{MeetingStatus, Participant, ParticipantStatus, Timestamp, UserKind};
use plenary_directory::state::State;
use serde::{Deserialize, Serialize};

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
}

impl Grant {
    /// Restarts the grant's renewal period at `now`. Used when the participant joins or is taking part.
    pub(crate) fn extended(self, state: &State, now: Timestamp) -> Self {
        let until = expiry(now, RENEWAL_PERIOD);
        let first = || Renewal {
            until,
            password_revision: self.credential_revision(state),
            removals: self.record(state).map_or(0, |record| record.removals),
        };
        let renewal = self.renewal.map_or_else(first, |renewal| Renewal { until, ..renewal });
        Self { renewal: Some(renewal), ..self }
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

    /// Whether the token is revoked although its participant still belongs to the meeting: it was issued before a
    /// removal, the account was deleted or disabled, or the password changed. A password change does not revoke the
    /// token of a participant who is still in the call.
    pub(crate) fn is_revoked(&self, state: &State) -> bool {
        if self.audience {
            return self.owner.as_ref().is_some_and(|owner| owner.has_new_password(state));
        }
        let Some(record) = state.participant(self.meeting, self.participant) else { return false };
        let was_removed_since = self.predates_removal_of(record);
        match record.status {
            // Tokens of these participants are rejected elsewhere, with a more specific error.
            ParticipantStatus::Removed | ParticipantStatus::Invited => false,
            ParticipantStatus::Left if record.was_removed => false,
            ParticipantStatus::Connected | ParticipantStatus::Reconnecting => was_removed_since,
            ParticipantStatus::Joining | ParticipantStatus::Waiting | ParticipantStatus::Left => {
                was_removed_since || state.has_participant_lost_access(record) || self.has_lost_account(state, record)
            }
        }
    }

    /// The message for a token that [is revoked](Self::is_revoked).
    pub(crate) fn revocation(&self, state: &State) -> &'static str {
        if state.participant(self.meeting, self.participant).is_some_and(|record| self.predates_removal_of(record)) {
            "this room token was revoked when a host removed you: join again for a new one"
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

    fn has_lost_account(&self, state: &State, record: &Participant) -> bool {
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
