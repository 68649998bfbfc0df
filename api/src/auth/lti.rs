//! What an LTI 1.3 launch proves, and the two tokens in which the browser's tab keeps it.
//!
//! It follows LTI Core 1.3 and the 1EdTech Security Framework 1.0.

mod keys;

use std::time::Duration;

use aws_lc_rs::digest::{SHA256, digest};
use plenary_directory::model::{KeyId, LtiRegistration, Timestamp};
use plenary_input::text;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::SignInFlow;
use super::claims::{self, Claims, fault};
use super::credential::Kind;
use super::issuer::check_times;
use super::token::{TokenError, Tokens, expiry};
pub(crate) use keys::PlatformKeys;

const CLAIM_PREFIX: &str = "https://purl.imsglobal.org/spec/lti/claim/";

/// The role in the course (Core §A.2.3). An instructor of the institution may be a learner here, and Open edX gives the
/// sub-role `TeachingAssistant` to learners who moderate its forum.
const INSTRUCTOR: &str = "http://purl.imsglobal.org/vocab/lis/v2/membership#Instructor";

/// A launch lasts for a working day, like a single sign-on.
const LAUNCH_LIFETIME: Duration = Duration::from_hours(12);

/// Names and titles are cut to this many characters.
const LABEL_MAX: usize = 100;

/// A `sub` with more bytes is replaced by its hash, so that it fits into a user id.
const SUBJECT_MAX: usize = 100;

/// Why a launch is refused. The page shows the messages, so each says who can fix what.
#[derive(Debug, Clone, thiserror::Error)]
pub(crate) enum LaunchError {
    #[error(
        "the platform's keys can't be read ({0}): try again, or ask your administrator to check the registration's key \
         set URL and `webhooks.private_networks`"
    )]
    Keys(String),
    #[error(
        "the launch is not signed with a key that the platform publishes: ask your administrator to check the \
         registration's key set URL"
    )]
    Signature,
    #[error(
        "the platform's {0}: open the activity again, or ask your administrator to check the clocks of both servers"
    )]
    Time(TokenError),
    #[error("{0}: ask your administrator to compare the tool's settings in the platform with its registration here")]
    Claim(TokenError),
    #[error("the launch was started in another browser or tab, or took too long: open the activity again")]
    OtherBrowser,
    #[error("the launch was already used: open the activity again")]
    Replayed,
}

impl From<TokenError> for LaunchError {
    fn from(error: TokenError) -> Self {
        match error {
            TokenError::Invalid | TokenError::KeysUnavailable => Self::Signature,
            TokenError::Expired | TokenError::NotYetValid { .. } => Self::Time(error),
            TokenError::Claim { .. } => Self::Claim(error),
        }
    }
}

/// A launch in progress. The platform never sees its token, so a copy of the platform's response is useless elsewhere.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Login {
    pub(crate) key: KeyId,
    pub(crate) state: String,
    pub(crate) nonce: String,
}

/// A verified launch: one user of a platform in one room.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Launch {
    pub(crate) key: KeyId,
    pub(crate) room: String,
    /// The hash of the course's id. Absent if the platform sent none, and in tokens of version 0.5.
    pub(crate) context: Option<String>,
    pub(crate) title: Option<String>,
    /// The user's id within the key's application.
    pub(crate) user: String,
    pub(crate) name: Option<String>,
    pub(crate) is_instructor: bool,
    /// The log index at which it was accepted. Absent in tokens of version 0.5.
    pub(crate) revision: Option<u64>,
}

impl Launch {
    /// Reads the claims that [`PlatformKeys::signed_claims`] has returned (Security Framework §5.1.3). The caller must
    /// refuse a replay.
    pub(crate) fn read(
        claims: &Claims,
        login: &Login,
        registration: &LtiRegistration,
        now: Timestamp,
    ) -> Result<Self, LaunchError> {
        check_times(claims, now)?;
        if claims::label(claims, "nonce").as_ref() != Some(&login.nonce) {
            return Err(LaunchError::OtherBrowser);
        }
        if claims::has(claims, "azp") || claims::list(claims, "aud")?.len() > 1 {
            one_of(claims, "azp", &[&registration.client_id])?;
        }
        let lti = |name: &str| format!("{CLAIM_PREFIX}{name}");
        one_of(claims, &lti("version"), &["1.3.0"])?;
        one_of(claims, &lti("message_type"), &["LtiResourceLinkRequest"])?;
        let deployment = one_of(claims, &lti("deployment_id"), &registration.deployment_ids)?;
        let (link, subject) = (required(claims, &lti("resource_link.id"))?, required(claims, "sub")?);
        let subject = if subject.len() > SUBJECT_MAX { hash(&[&subject], 16) } else { subject };
        // Several platforms can be registered under one application, and each numbers its users and links itself.
        let issuer = registration.issuer.trim_end_matches('/');
        Ok(Self {
            key: login.key,
            room: format!("lti-{}", hash(&[issuer, &deployment, &link], 16)),
            context: claims::id(claims, &lti("context.id")).ok().flatten().map(|id| hash(&[&id], 16)),
            title: label(claims, &[&lti("resource_link.title")]).or_else(|| label(claims, &[&lti("context.title")])),
            user: format!("{}:{subject}", hash(&[issuer], 6)),
            name: label(claims, &["name"]).or_else(|| label(claims, &["given_name", "family_name"])),
            is_instructor: claims::list(claims, &lti("roles"))?.iter().any(|role| role == INSTRUCTOR),
            revision: None,
        })
    }
}

fn required(claims: &Claims, name: &str) -> Result<String, TokenError> {
    claims::id(claims, name)?.ok_or_else(|| fault(name.trim_start_matches(CLAIM_PREFIX), "is missing"))
}

fn one_of(claims: &Claims, name: &str, accepted: &[impl AsRef<str>]) -> Result<String, TokenError> {
    let (found, accepted) = (required(claims, name)?, accepted.iter().map(AsRef::as_ref).collect::<Vec<_>>());
    if accepted.contains(&&*found) {
        return Ok(found);
    }
    Err(fault(name.trim_start_matches(CLAIM_PREFIX), format!("is `{found}` instead of `{}`", accepted.join("` or `"))))
}

/// Joins the claims that are present into one line.
fn label(claims: &Claims, names: &[&str]) -> Option<String> {
    let parts: Vec<String> = names.iter().filter_map(|name| claims::label(claims, name)).collect();
    let line: String = text::line(&parts.join(" ")).chars().take(LABEL_MAX).collect();
    (!text::is_blank(&line)).then_some(line)
}

/// Stored user ids and room names contain this hash, so it must never change.
fn hash(parts: &[&str], bytes: usize) -> String {
    let hash = digest(&SHA256, json!(parts).to_string().as_bytes());
    hash.as_ref().iter().take(bytes).map(|byte| format!("{byte:02x}")).collect()
}

/// These tokens have the audience of a [`SignInFlow`]. The names of their claims keep the three apart.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum LtiToken {
    Login(Login),
    Launch(Launch),
}

#[derive(Clone, Serialize, Deserialize)]
struct LtiClaims {
    lti: LtiToken,
}

impl Tokens {
    pub(crate) fn issue_lti(&self, lti: LtiToken, now: Timestamp) -> Result<String, TokenError> {
        let (kind, lifetime) = match lti {
            LtiToken::Login(_) => (Kind::LtiLogin, SignInFlow::LIFETIME),
            LtiToken::Launch(_) => (Kind::LtiPage, LAUNCH_LIFETIME),
        };
        self.sign(kind, &LtiClaims { lti }, Some(expiry(now, lifetime)))
    }

    pub(crate) fn verify_lti(&self, token: &str) -> Option<LtiToken> {
        self.open::<LtiClaims>(Kind::LtiPage, token).ok().map(|claims| claims.lti)
    }
}
