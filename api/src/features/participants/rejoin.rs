//! Rejoining a meeting as the same participant: issuing and accepting rejoin tokens.

use std::time::Duration;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use plenary_directory::model::{KeyId, Meeting, MeetingId, Participant, Timestamp};
use plenary_directory::state::{Place, Standing, State};

use crate::app::App;
use crate::auth::credential::{Credential, End};
use crate::auth::join_link::is_link_token;
use crate::auth::{Rejoin, User, parse_key};
use crate::http::caller::{MaybeCaller, bearer_token, count_request};
use crate::http::origin::cookie_token;
use crate::http::problem::Problem;
use crate::http::rejoin_token;

/// The lifetime of a rejoin token for people without an account, who have no other way to access their recordings.
const GUEST_LIFETIME: Duration = Duration::from_hours(30 * 24);

/// The lifetime of a rejoin token for signed-in users. It is short because they can sign in again, and their identity
/// provider may have disabled them.
const USER_LIFETIME: Duration = Duration::from_hours(24);

/// The first cluster version with rejoin tokens. Older nodes would reject them, and do not count removals.
const SINCE_CLUSTER_VERSION: u8 = 3;

/// Extracts the credentials of a join.
#[derive(Debug)]
pub(crate) enum Joiner {
    /// No token.
    Guest,
    /// A user token.
    User(User),
    /// An API key, a join link or a cookie. These callers get no rejoin token, because it would stay valid after the
    /// key is revoked or the user signs out. Their room token names the key.
    Revocable(User, Option<KeyId>),
    /// A rejoin token, which has not yet passed [`rejoin_token::check`].
    Returning(Rejoin),
}

impl FromRequestParts<App> for Joiner {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        if let Some(rejoin) = rejoin_token::token_in(app, parts)? {
            count_request(app, &format!("rejoin {}", rejoin.participant), parts)?;
            return Ok(Self::Returning(rejoin));
        }
        let MaybeCaller(user) = MaybeCaller::from_request_parts(parts, app).await?;
        let Some(user) = user else { return Ok(Self::Guest) };
        Ok(match bearer_token(parts)? {
            Some(link) if is_link_token(link) => Self::Revocable(user, Some(app.tokens.verify_join_link(link)?.key)),
            Some(token) => match parse_key(token) {
                Some((key, _)) => Self::Revocable(user, Some(key)),
                None => Self::User(user),
            },
            None => Self::Revocable(user, cookie_token(parts).and_then(parse_key).map(|(key, _)| key)),
        })
    }
}

impl Joiner {
    pub(crate) const fn user(&self) -> Option<&User> {
        match self {
            Self::Guest => None,
            Self::User(user) | Self::Revocable(user, _) => Some(user),
            Self::Returning(rejoin) => rejoin.user.as_ref(),
        }
    }

    pub(crate) const fn rejoin(&self) -> Option<&Rejoin> {
        match self {
            Self::Returning(rejoin) => Some(rejoin),
            Self::Guest | Self::User(_) | Self::Revocable(..) => None,
        }
    }

    pub(crate) const fn key(&self) -> Option<KeyId> {
        if let Self::Revocable(_, key) = self { *key } else { None }
    }

    /// Whether the credentials count as a user token.
    pub(crate) const fn is_signed_in(&self) -> bool {
        matches!(self, Self::User(_) | Self::Revocable(..))
    }

    /// The rejoin token for the participant `record`. Using a token does not extend its lifetime.
    pub(crate) fn rejoin_token(&self, app: &App, state: &State, record: &Participant) -> Option<String> {
        // Issue no token after a removal: a join repeated with its `Idempotency-Key` succeeds even then.
        let is_removed = matches!(state.place_of(record), Place::Blocked | Place::Dismissed);
        // The token of a second device would lead to its user's own record.
        if is_removed || record.device.is_second() || state.cluster_version() < SINCE_CLUSTER_VERSION {
            return None;
        }
        let user = match record.user.as_ref().and_then(|user| user.address()) {
            Some(address) => Some(User::invited_at(state, state.meeting(record.meeting)?, address)?),
            None => self.user().cloned(),
        };
        let has_account = record.account().is_some() && !user.as_ref().is_some_and(User::is_cluster_guest);
        let lifetime = i64::try_from(if has_account { USER_LIFETIME } else { GUEST_LIFETIME }.as_millis()).ok()?;
        let expires_at = match self {
            Self::Guest | Self::User(_) => Timestamp::from_millis(app.services.clock.now().millis() + lifetime),
            Self::Returning(rejoin) => rejoin.expires_at(),
            Self::Revocable(..) => return None,
        };
        app.tokens.issue_rejoin(&Rejoin::new(state, record, user.as_ref(), expires_at)).ok()
    }
}

/// The standing of a user, of a guest with a rejoin token, or of a new guest.
pub(crate) fn standing_of_joiner<'s>(
    app: &App,
    state: &'s State,
    meeting: &'s Meeting,
    user: Option<&'s User>,
    rejoin: Option<&Rejoin>,
) -> Standing<'s> {
    if let Some(user) = user {
        return user.standing(state, meeting).with_pseudonyms(|| app.pseudonyms.of_person(user));
    }
    let record = rejoin.and_then(|rejoin| state.participant(meeting.id, rejoin.participant));
    record.map_or_else(|| state.anonymous_standing(meeting), |record| state.standing_of(meeting, record))
}

/// Whether a rejoin token is that of somebody who is blocked. Unlike the holders of other ended tokens, they must not be
/// told to join without it.
pub(super) fn is_blocked(app: &App, state: &State, id: MeetingId, rejoin: &Rejoin) -> bool {
    let record = state.participant(id, rejoin.participant).filter(|one| rejoin.meeting == id && state.is_blocked(one));
    // The records of a removed account look like a block, and a new invitation lifts one.
    let end = || Credential::RejoinToken(rejoin, record).check(state, app.services.clock.now());
    let standing = |meeting| standing_of_joiner(app, state, meeting, rejoin.user.as_ref(), Some(rejoin));
    record.is_some()
        && end() != Err(End::PasswordChange)
        && state.meeting(id).is_some_and(|meeting| standing(meeting).is_blocked())
}

/// Whether a join continues an admission, and so needs neither an account nor the password. A user whose page reloads
/// has no rejoin token, but is still inside, or was moved to the waiting room.
pub(super) fn is_back(standing: &Standing<'_>, rejoin: Option<&Rejoin>) -> bool {
    match standing.place() {
        Place::Inside => standing.was_admitted() || standing.was_moved(),
        Place::Waiting | Place::Held => standing.was_moved() && standing.needs_admission(),
        Place::Away => rejoin.is_some(),
        Place::Outside | Place::Dismissed | Place::Blocked => false,
    }
}
