//! JSON Web Tokens.
//!
//! This cluster signs those of the kinds that declare an audience, and accepts no kind in place of one with another
//! audience. User tokens can also come from a configured [`Issuer`], which has its own key and exactly one algorithm.

mod activity;
mod development;
mod keys;
mod room;

use std::borrow::Cow;
use std::time::Duration;

use futures_util::future::join_all;
use jsonwebtoken::errors::ErrorKind;
use jsonwebtoken::{Algorithm, Header, Validation, decode, encode, get_current_timestamp};
use plenary_directory::clock::Clock;
use plenary_directory::model::{MeetingId, Pseudonym, TenantId, Timestamp, UserId};
use plenary_directory::state::UserSession;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use uuid::Uuid;

use super::credential::{Form, Kind};
use super::issuer::Issuer;
use super::mapping::Mapped;
use super::user::User;
pub use keys::TokenKeys;
pub use room::{Grant, Owner};

/// The lifetime of a room token and of a ticket.
pub(super) const ROOM_LIFETIME: Duration = Duration::from_mins(10);

/// The tolerated clock difference between nodes, in seconds.
const LEEWAY_SECONDS: u64 = 5;

/// The tenant of tokens that do not name one.
pub const DEFAULT_TENANT: &str = "default";

/// The maximum token size. Longer tokens are rejected unparsed. This cluster's own tokens are under 2 KiB.
const MAX_TOKEN_BYTES: usize = 8 * 1024;

/// Why a token was rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    /// The token has the wrong type or signature.
    #[error("token is not valid for this cluster")]
    Invalid,
    /// The token has expired.
    #[error("token has expired")]
    Expired,
    /// The token is not valid yet, possibly because of clock skew.
    #[error("token is not valid until {seconds} s from now")]
    NotYetValid {
        /// The number of seconds until the token becomes valid.
        seconds: i128,
    },
    /// The signature is valid, but a claim can't be used.
    #[error("`{name}` in the token {problem}")]
    Claim {
        /// The name of the claim.
        name: String,
        /// The problem and the expected value.
        problem: String,
    },
    /// The issuer's keys could not be read yet.
    #[error("the keys of the token's issuer are not available")]
    KeysUnavailable,
}

impl TokenError {
    /// How specific the error is. If several issuers reject a token, the most specific error is reported.
    fn certainty(&self) -> u8 {
        match self {
            Self::Invalid => 0,
            // The issuer or audience does not match. The token may belong to another issuer with the same keys.
            Self::Claim { name, .. } if matches!(&**name, "iss" | "aud") => 1,
            Self::KeysUnavailable => 2,
            Self::Claim { .. } | Self::Expired | Self::NotYetValid { .. } => 3,
        }
    }
}

/// The content of a valid user token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum VerifiedToken {
    /// The user data from the token.
    User(Mapped),
    /// The user data from a token of the identity provider with this issuer URL. The id may belong to somebody else.
    Provider(Mapped, String),
    /// A reference to an account on this cluster. The user data is in the account.
    Account(AccountToken, Session),
    /// The user data from a single sign-on. Erasure and a sign-out at the provider invalidate the token.
    Session(User, SessionToken, Session),
}

/// What the tokens of all sign-ins have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Session {
    /// Identifies it for a sign-out.
    pub(crate) key: UserSession,
    /// When the token was issued, or last renewed for activity.
    pub(crate) active_at: Timestamp,
}

/// What ties the token of a single sign-on to the directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SessionToken {
    /// The log index of the sign-in's record.
    pub(crate) revision: u64,
    /// The provider's issuer URL, which tokens of version 0.3 lack.
    pub(crate) provider: Option<String>,
    /// The labels by which the provider can end the session.
    pub(crate) labels: Vec<Pseudonym>,
}

/// The content of a token for an account. It is valid only until the password of the account changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct AccountToken {
    /// The tenant of the account.
    pub(crate) tenant: TenantId,
    /// The user id.
    pub(crate) id: UserId,
    /// [`plenary_directory::model::Account::password_revision`].
    pub(crate) password_revision: u64,
}

/// Issues and verifies tokens.
pub struct Tokens {
    pub(super) keys: watch::Receiver<TokenKeys>,
    /// The rules of each kind in [`Kind::ALL`]; `None` unless this cluster signs it.
    validations: Vec<Option<Validation>>,
    clock: Clock,
    issuers: Vec<Issuer>,
}

impl std::fmt::Debug for Tokens {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Tokens").field("issuers", &self.issuers.len()).finish_non_exhaustive()
    }
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct UserClaims {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    sub: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    user_id: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    campus_id: Option<TenantId>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    #[serde(default, rename = "userName", skip_serializing_if = "Option::is_none")]
    user_name: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    email: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    other_emails: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    user_type: Option<String>,
    /// The standard claim for a profile picture (OpenID Connect Core 1.0 §5.1).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    picture: Option<String>,
    /// The account's password revision. Present only in tokens for accounts on this cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    password_revision: Option<u64>,
    /// The log index of the record of a single sign-on. Present only in the tokens of such sessions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    sign_in_revision: Option<u64>,
    /// The issuer URL of the provider of a single sign-on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    provider: Option<String>,
    /// [`SessionToken::labels`]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    labels: Vec<Pseudonym>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    iat: Option<i64>,
    /// [`UserSession::id`]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    session: Option<u64>,
    exp: i64,
}

#[derive(Clone, Serialize, Deserialize)]
struct InvitedClaims {
    meeting: MeetingId,
    email: String,
}

#[derive(Serialize)]
struct Envelope<'a, C> {
    #[serde(flatten)]
    claims: &'a C,
    aud: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    exp: Option<i64>,
}

impl Tokens {
    /// Creates the token issuer and verifiers from the cluster's secret.
    #[must_use]
    pub fn new(secret: &[u8]) -> Self {
        Self::with_keys(&TokenKeys::fixed(secret))
    }

    /// Creates the token issuer and verifiers from keys that can be replaced at any time.
    #[must_use]
    pub fn with_keys(keys: &watch::Receiver<TokenKeys>) -> Self {
        let validations = Kind::ALL.iter().copied().map(validation_of).collect();
        Self { keys: keys.clone(), validations, clock: Clock::system(), issuers: Vec::new() }
    }

    /// Notifies of changes to the keys from now on.
    pub(crate) fn key_changes(&self) -> watch::Receiver<TokenKeys> {
        let mut changes = self.keys.clone();
        changes.mark_unchanged();
        changes
    }

    /// Also accepts user tokens of these issuers.
    #[must_use]
    pub fn with_issuers(self, issuers: Vec<Issuer>) -> Self {
        Self { issuers, ..self }
    }

    /// Checks expiry against this clock instead of the system clock.
    #[must_use]
    pub fn with_clock(mut self, clock: &Clock) -> Self {
        self.clock = clock.clone();
        self.issuers = self.issuers.into_iter().map(|issuer| issuer.with_clock(clock.clone())).collect();
        self
    }

    /// Issues a token for a user that expires `lifetime` after `now`.
    ///
    /// # Errors
    /// [`TokenError::Invalid`] if signing fails, which only happens if the crypto library is broken.
    pub fn issue_user(&self, user: &User, now: Timestamp, lifetime: Duration) -> Result<String, TokenError> {
        let kind = if user.is_cluster_guest() { Kind::GuestToken } else { Kind::UserToken };
        self.sign(kind, &UserClaims::of(user, expiry(now, lifetime)), None)
    }

    /// Issues the token of a single sign-on.
    pub(crate) fn issue_session(
        &self,
        user: &User,
        SessionToken { revision, provider, labels }: SessionToken,
        now: Timestamp,
        lifetime: Duration,
    ) -> Result<String, TokenError> {
        let (sign_in_revision, iat) = (Some(revision), Some(now.millis() / 1000));
        let claims = UserClaims {
            sign_in_revision,
            provider,
            labels,
            iat,
            session: Some(new_session_id()),
            ..UserClaims::of(user, expiry(now, lifetime))
        };
        self.sign(Kind::ProviderSession, &claims, None)
    }

    /// Issues a token for an account. It expires `lifetime` after `now`, or when the password changes or the account
    /// is deleted.
    pub(crate) fn issue_account(
        &self,
        account: &AccountToken,
        now: Timestamp,
        lifetime: Duration,
    ) -> Result<String, TokenError> {
        let claims = UserClaims {
            sub: Some(account.id.to_string()),
            campus_id: Some(account.tenant.clone()),
            password_revision: Some(account.password_revision),
            iat: Some(now.millis() / 1000),
            session: Some(new_session_id()),
            exp: expiry(now, lifetime),
            ..UserClaims::default()
        };
        self.sign(Kind::AccountSession, &claims, None)
    }

    /// Returns the user of a token. Tokens for accounts and single sign-ons are rejected, because only the directory
    /// knows whether they are still valid.
    ///
    /// # Errors
    /// [`TokenError`] if no issuer accepts the token, or it has expired.
    pub fn verify_user(&self, token: &str) -> Result<User, TokenError> {
        match self.verify(token)? {
            VerifiedToken::User(mapped) | VerifiedToken::Provider(mapped, _) => Ok(mapped.user),
            VerifiedToken::Account(..) | VerifiedToken::Session(..) => Err(TokenError::Invalid),
        }
    }

    /// Verifies a user token of this cluster or of one of the issuers.
    pub(crate) fn verify(&self, token: &str) -> Result<VerifiedToken, TokenError> {
        let mut fault = match self.open::<UserClaims>(Kind::UserToken, token) {
            Ok(claims) => return claims.into_verified(),
            Err(fault) => fault,
        };
        for issuer in &self.issuers {
            match issuer.mapped_user(token) {
                Ok(user) => {
                    return Ok(match issuer.provider() {
                        Some(provider) => VerifiedToken::Provider(user, provider.to_owned()),
                        None => VerifiedToken::User(user),
                    });
                }
                Err(other) if other.certainty() > fault.certainty() => fault = other,
                Err(_) => {}
            }
        }
        Err(fault)
    }

    /// Like [`Self::verify`], but waits for the issuer's keys to be refetched if the token may use a new key.
    pub(crate) async fn authenticate(&self, token: &str) -> Result<VerifiedToken, TokenError> {
        let verified = self.verify(token);
        if verified != Err(TokenError::KeysUnavailable) {
            return verified;
        }
        join_all(self.issuers.iter().map(|issuer| issuer.reload_keys(token))).await;
        self.verify(token)
    }

    /// Returns the user of a token like [`Self::verify_user`], but waits for new keys of its issuer if necessary.
    ///
    /// # Errors
    /// [`TokenError`] if no issuer accepts the token, or its keys can't be read.
    pub async fn authenticate_user(&self, token: &str) -> Result<User, TokenError> {
        self.authenticate(token).await?;
        self.verify_user(token)
    }

    /// Issues the token for an invitation link. Holding it proves access to the invited mailbox.
    #[must_use]
    pub fn issue_invited(&self, meeting: MeetingId, email: &str) -> Option<String> {
        self.sign(Kind::MailLink, &InvitedClaims { meeting, email: email.to_owned() }, None).ok()
    }

    /// Returns the invited email address if the token is valid for this meeting.
    pub(crate) fn verify_invited(&self, token: &str, meeting: MeetingId) -> Option<String> {
        let claims: InvitedClaims = self.open(Kind::MailLink, token).ok()?;
        (claims.meeting == meeting).then_some(claims.email)
    }

    /// Signs a token. `exp` is its expiry time in seconds since 1970: `None` if `claims` have it, or there is none.
    pub(super) fn sign(&self, kind: Kind, claims: &impl Serialize, exp: Option<i64>) -> Result<String, TokenError> {
        let claims = Envelope { claims, aud: audience_of(kind).ok_or(TokenError::Invalid)?, exp };
        encode(&Header::new(Algorithm::HS256), &claims, &self.keys.borrow().signing).map_err(|_| TokenError::Invalid)
    }

    /// Verifies a token's signature, audience and expiry time. Its other ends need the directory.
    pub(super) fn open<C: DeserializeOwned + Clone>(&self, kind: Kind, token: &str) -> Result<C, TokenError> {
        if token.len() > MAX_TOKEN_BYTES {
            return Err(TokenError::Invalid);
        }
        let validation = self.validation_now(self.validations[kind as usize].as_ref().ok_or(TokenError::Invalid)?);
        for key in &self.keys.borrow().accepted {
            match decode::<C>(token, key, &validation) {
                Ok(data) => return Ok(data.claims),
                Err(error) if matches!(error.kind(), ErrorKind::ExpiredSignature) => return Err(TokenError::Expired),
                Err(_) => {}
            }
        }
        Err(TokenError::Invalid)
    }

    /// The validation rules, adjusted to the configured clock. `jsonwebtoken` always reads the system clock, so the
    /// offset between the two clocks is added.
    fn validation_now<'v>(&self, validation: &'v Validation) -> Cow<'v, Validation> {
        let (system, now) = (get_current_timestamp(), u64::try_from(self.clock.now().millis() / 1000).unwrap_or(0));
        if system.abs_diff(now) <= LEEWAY_SECONDS {
            return Cow::Borrowed(validation);
        }
        let mut validation = validation.clone();
        validation.leeway = (validation.leeway + system.saturating_sub(now)).min(system);
        validation.reject_tokens_expiring_in_less_than = now.saturating_sub(system);
        Cow::Owned(validation)
    }
}

impl UserClaims {
    fn of(user: &User, exp: i64) -> Self {
        let User { id, tenant, name, email, other_emails, user_type, picture } = user.clone();
        let (sub, campus_id) = (Some(id.to_string()), Some(tenant));
        Self { sub, campus_id, name, email, other_emails, user_type, picture, exp, ..Self::default() }
    }

    fn into_verified(self) -> Result<VerifiedToken, TokenError> {
        let revisions = (self.password_revision, self.sign_in_revision);
        let (provider, labels) = (self.provider.clone(), self.labels.clone());
        // Sign-ins of earlier versions have no id, but rarely the same expiry time.
        let id = self.session.unwrap_or_else(|| self.exp.cast_unsigned());
        let time = |seconds: i64| Timestamp::from_millis(seconds.saturating_mul(1000));
        // Single sign-ons of earlier versions have no `iat`.
        let session =
            Session { key: UserSession { id, expires_at: time(self.exp) }, active_at: time(self.iat.unwrap_or(0)) };
        let user = self.into_user()?;
        Ok(match revisions {
            (Some(password_revision), _) => {
                VerifiedToken::Account(AccountToken { tenant: user.tenant, id: user.id, password_revision }, session)
            }
            (None, Some(revision)) => {
                VerifiedToken::Session(user, SessionToken { revision, provider, labels }, session)
            }
            (None, None) => VerifiedToken::User(user.into()),
        })
    }

    fn into_user(self) -> Result<User, TokenError> {
        let id = self.sub.or(self.user_id).ok_or(TokenError::Invalid)?;
        let tenant = self.campus_id.map_or_else(|| DEFAULT_TENANT.parse(), Ok);
        Ok(User {
            id: UserId::from_untrusted(&id).ok_or(TokenError::Invalid)?,
            tenant: tenant.map_err(|_| TokenError::Invalid)?,
            name: self.name.or(self.user_name),
            email: self.email,
            other_emails: self.other_emails,
            user_type: self.user_type,
            picture: self.picture,
        })
    }
}

fn new_session_id() -> u64 {
    Uuid::new_v4().as_u64_pair().0
}

const fn audience_of(kind: Kind) -> Option<&'static str> {
    match kind.declaration().form {
        Form::Signed(audience) | Form::Lasting(audience) => Some(audience),
        Form::Derived(_) | Form::Stored | Form::Foreign => None,
    }
}

/// Accepts only HS256 and the kind's audience.
fn validation_of(kind: Kind) -> Option<Validation> {
    let mut validation = Validation::new(Algorithm::HS256);
    validation.set_audience(&[audience_of(kind)?]);
    let is_lasting = matches!(kind.declaration().form, Form::Lasting(_));
    validation.set_required_spec_claims(if is_lasting { &["aud"][..] } else { &["exp", "aud"] });
    validation.leeway = LEEWAY_SECONDS;
    validation.validate_nbf = true;
    Some(validation)
}

pub(crate) fn expiry(now: Timestamp, lifetime: Duration) -> i64 {
    (now.millis() / 1000).saturating_add(i64::try_from(lifetime.as_secs()).unwrap_or(i64::MAX))
}

#[cfg(test)]
mod tests {
    use jsonwebtoken::EncodingKey;
    use plenary_directory::model::{ParticipantId, Role, RoomId};

    use super::*;

    const SECRET: &[u8] = b"0123456789abcdef0123456789abcdef";

    fn user() -> User {
        User {
            id: "ada".parse().unwrap(),
            tenant: "campus".parse().unwrap(),
            name: Some("Ada".to_owned()),
            email: Some("ada@example.org".to_owned()),
            other_emails: vec!["lovelace@example.org".to_owned()],
            user_type: None,
            picture: None,
        }
    }

    fn grant() -> Grant {
        Grant {
            meeting: MeetingId::from_uuid(Uuid::from_u128(1)),
            room: RoomId::from_uuid(Uuid::from_u128(2)),
            participant: ParticipantId::from_uuid(Uuid::from_u128(3)),
            role: Role::CoHost,
            name: "Ada".to_owned(),
            audience: true,
            guest: true,
            inside: false,
            owner: Some(Box::new(Owner {
                user: user(),
                account: Some(7),
                pseudonym: None,
                disabled_at: Some(3),
                listed_at: Some(7),
            })),
            occurrence: Some(5),
            password: None,
            renewal: Some(crate::auth::Renewal { until: 9, password_revision: Some(7), removals: 1, key: None }),
        }
    }

    fn signed(algorithm: Algorithm, secret: &[u8], claims: &serde_json::Value) -> String {
        encode(&Header::new(algorithm), claims, &EncodingKey::from_secret(secret).unwrap()).unwrap()
    }

    #[test]
    fn tokens_round_trip() {
        let tokens = Tokens::new(SECRET);
        let token = tokens.issue_user(&user(), Clock::system().now(), Duration::from_mins(1)).unwrap();
        assert_eq!(tokens.verify_user(&token), Ok(user()));
        let token = tokens.issue_room(&grant(), Clock::system().now()).unwrap();
        assert_eq!(tokens.verify_room(&token), Ok(grant()));
    }

    #[test]
    fn user_and_room_tokens_are_not_interchangeable() {
        let tokens = Tokens::new(SECRET);
        let user = tokens.issue_user(&user(), Clock::system().now(), Duration::from_mins(1)).unwrap();
        let room = tokens.issue_room(&grant(), Clock::system().now()).unwrap();
        assert_eq!(tokens.verify_room(&user), Err(TokenError::Invalid));
        assert_eq!(tokens.verify_user(&room), Err(TokenError::Invalid));
    }

    #[test]
    fn tokens_expire_by_the_clock_of_the_cluster() {
        const YEAR: i64 = 365 * 24 * 3_600_000;
        let now = Clock::system().now().millis();
        for error in [YEAR, -YEAR] {
            let at = |minutes: i64| Clock::from_fn(move || Timestamp::from_millis(now + error + minutes * 60_000));
            let token = Tokens::new(SECRET).issue_user(&user(), at(0).now(), Duration::from_mins(10)).unwrap();
            let verify = |clock: Clock| Tokens::new(SECRET).with_clock(&clock).verify_user(&token);
            assert_eq!((verify(at(0)), verify(at(9))), (Ok(user()), Ok(user())));
            assert_eq!(verify(at(11)), Err(TokenError::Expired));
        }
    }

    #[test]
    fn expired_and_invalid_tokens_have_different_errors() {
        let tokens = Tokens::new(SECRET);
        let past = Timestamp::from_millis(1_000_000);
        let token = tokens.issue_user(&user(), past, Duration::from_mins(1)).unwrap();
        assert_eq!(tokens.verify_user(&token), Err(TokenError::Expired));
        let token = tokens.issue_room(&grant(), past).unwrap();
        assert_eq!(tokens.verify_room(&token), Err(TokenError::Expired));
        assert_eq!(tokens.verify_room("nonsense"), Err(TokenError::Invalid));
        assert_eq!(tokens.verify_user(&"x".repeat(MAX_TOKEN_BYTES + 1)), Err(TokenError::Invalid));
    }

    #[test]
    fn a_wrong_secret_algorithm_or_missing_claim_is_rejected() {
        let tokens = Tokens::new(SECRET);
        let exp = Clock::system().now().millis() / 1000 + 60;
        let good = serde_json::json!({"sub": "ada", "aud": "plenary-user", "exp": exp});
        assert!(tokens.verify_user(&signed(Algorithm::HS256, SECRET, &good)).is_ok());
        assert_eq!(tokens.verify_user(&signed(Algorithm::HS256, b"another", &good)), Err(TokenError::Invalid));
        assert_eq!(tokens.verify_user(&signed(Algorithm::HS384, SECRET, &good)), Err(TokenError::Invalid));
        for missing in ["sub", "aud", "exp"] {
            let mut claims = good.clone();
            claims.as_object_mut().unwrap().remove(missing);
            let token = signed(Algorithm::HS256, SECRET, &claims);
            assert_eq!(tokens.verify_user(&token), Err(TokenError::Invalid), "without {missing}");
        }
    }

    #[test]
    fn an_unsigned_token_is_rejected() {
        // {"alg":"none"} . {"sub":"ada","aud":"plenary-user","exp":99999999999} . (no signature)
        let token = "eyJhbGciOiJub25lIn0.eyJzdWIiOiJhZGEiLCJhdWQiOiJwbGVuYXJ5LXVzZXIiLCJleHAiOjk5OTk5OTk5OTk5fQ.";
        assert_eq!(Tokens::new(SECRET).verify_user(token), Err(TokenError::Invalid));
    }

    #[test]
    fn claims_have_the_documented_synonyms_and_defaults() {
        let exp = Clock::system().now().millis() / 1000 + 60;
        let claims = serde_json::json!({"user_id": "u1", "userName": "Ada", "aud": "plenary-user", "exp": exp});
        let user = Tokens::new(SECRET).verify_user(&signed(Algorithm::HS256, SECRET, &claims)).unwrap();
        assert_eq!((user.id.as_str(), user.tenant.as_str(), user.name.as_deref()), ("u1", "default", Some("Ada")));
    }
}
