//! What an LTI 1.3 launch proves, and the tokens in which the browser's tab keeps it.
//!
//! It follows LTI Core 1.3 and the 1EdTech Security Framework 1.0.

mod keys;
mod roles;

use std::time::Duration;

use aws_lc_rs::digest::{SHA256, digest};
use plenary_directory::model::{KeyId, LtiRegistration, Timestamp};
use plenary_input::text;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use url::Url;

use super::SignInFlow;
use super::claims::{self, Claims, fault};
use super::credential::Kind;
use super::issuer::check_times;
use super::token::{TokenError, Tokens, expiry};
pub(crate) use keys::PlatformKeys;

pub(crate) const CLAIM_PREFIX: &str = "https://purl.imsglobal.org/spec/lti/claim/";

/// The claim with the platform's side of a selection (LTI Deep Linking 2.0 §4.4.1).
const SELECTION_SETTINGS: &str = "https://purl.imsglobal.org/spec/lti-dl/claim/deep_linking_settings";

/// The custom parameter of links that share a room within their course.
pub(crate) const ROOM_PARAMETER: &str = "plenary_room";

/// The number of roles that a page shows.
const SHOWN_ROLES: usize = 8;

/// A launch lasts for a working day, like a single sign-on.
const LAUNCH_LIFETIME: Duration = Duration::from_hours(12);

/// Names and titles are cut to this many characters.
const LABEL_MAX: usize = 100;

/// A `sub` with more bytes is replaced by its hash, so that it fits into a user id.
const SUBJECT_MAX: usize = 100;

/// Canvas puts a token of its own into the URL for a selection.
const URL_MAX: usize = 4_000;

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
    #[error("the launch is signed with {0}: ask your administrator to choose RS256 in the platform")]
    Algorithm(String),
    #[error(
        "the platform has sent an `{0}`, but only links and their selection are supported: ask your administrator to \
         turn off the tool's other placements"
    )]
    Message(String),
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
    /// The roles that the platform has sent for somebody who does not host.
    #[serde(default)]
    pub(crate) roles: Vec<String>,
    /// The platform's page that leads back to the course.
    pub(crate) return_url: Option<String>,
}

/// A verified request to choose what a new link in a course leads to.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Selection {
    pub(crate) key: KeyId,
    pub(crate) deployment: String,
    pub(crate) return_url: String,
    /// The platform expects this back unchanged.
    pub(crate) data: Option<Value>,
    pub(crate) title: Option<String>,
}

impl LtiToken {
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
        one_of(claims, &lti("version"), &["1.3.0"])?;
        let deployment = required(claims, &lti("deployment_id"))?;
        if !registration.has_deployment(&deployment) {
            one_of(claims, &lti("deployment_id"), &registration.deployment_ids)?;
        }
        match &*required(claims, &lti("message_type"))? {
            "LtiResourceLinkRequest" => Ok(Self::Launch(Launch::read(claims, login.key, registration, &deployment)?)),
            "LtiDeepLinkingRequest" => {
                let name = format!("{SELECTION_SETTINGS}.deep_link_return_url");
                let return_url = web_url(claims, &name).ok_or_else(|| fault("deep_link_return_url", "is missing"))?;
                let data = claims.get(SELECTION_SETTINGS).and_then(|settings| settings.get("data")).cloned();
                let title = label(claims, &[&format!("{SELECTION_SETTINGS}.title")]);
                Ok(Self::Selection(Selection { key: login.key, deployment, return_url, data, title }))
            }
            other => Err(LaunchError::Message(other.chars().take(LABEL_MAX).collect())),
        }
    }
}

impl Launch {
    fn read(claims: &Claims, key: KeyId, registration: &LtiRegistration, deployment: &str) -> Result<Self, TokenError> {
        let (link, subject) = (required(claims, &lti("resource_link.id"))?, required(claims, "sub")?);
        let subject = if subject.len() > SUBJECT_MAX { hash(&[&subject], 16) } else { subject };
        // Several platforms can be registered under one application, and each numbers its users and links itself.
        let issuer = registration.issuer.trim_end_matches('/');
        let context = claims::id(claims, &lti("context.id")).ok().flatten();
        let room = match claims::label(claims, &lti(&format!("custom.{ROOM_PARAMETER}"))).zip(context.as_ref()) {
            Some((name, context)) => hash(&[issuer, deployment, context, &name], 16),
            None => hash(&[issuer, deployment, &link], 16),
        };
        let sent = claims::list(claims, &lti("roles"))?;
        let is_instructor = roles::is_host(&sent, registration);
        Ok(Self {
            key,
            room: format!("lti-{room}"),
            context: context.map(|id| hash(&[&id], 16)),
            title: label(claims, &[&lti("resource_link.title")]).or_else(|| label(claims, &[&lti("context.title")])),
            user: format!("{}:{subject}", hash(&[issuer], 6)),
            name: label(claims, &["name"]).or_else(|| label(claims, &["given_name", "family_name"])),
            is_instructor,
            revision: None,
            roles: sent
                .iter()
                .filter(|_| !is_instructor)
                .take(SHOWN_ROLES)
                .map(|role| roles::short_name(role))
                .collect(),
            return_url: web_url(claims, &lti("launch_presentation.return_url")),
        })
    }
}

fn lti(name: &str) -> String {
    format!("{CLAIM_PREFIX}{name}")
}

/// A URL that a page can lead to without running a script, and that fits into a token.
fn web_url(claims: &Claims, name: &str) -> Option<String> {
    let url = Url::parse(&claims::label(claims, name)?).ok().filter(|url| matches!(url.scheme(), "http" | "https"))?;
    Some(String::from(url)).filter(|url| url.len() <= URL_MAX)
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

/// These tokens have the audience of a [`SignInFlow`]. The names of their claims keep them apart.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum LtiToken {
    Login(Login),
    Launch(Launch),
    Selection(Selection),
}

#[derive(Clone, Serialize, Deserialize)]
struct LtiClaims {
    lti: LtiToken,
}

impl Tokens {
    pub(crate) fn issue_lti(&self, lti: LtiToken, now: Timestamp) -> Result<String, TokenError> {
        let (kind, lifetime) = match lti {
            LtiToken::Login(_) | LtiToken::Selection(_) => (Kind::LtiLogin, SignInFlow::LIFETIME),
            LtiToken::Launch(_) => (Kind::LtiPage, LAUNCH_LIFETIME),
        };
        self.sign(kind, &LtiClaims { lti }, Some(expiry(now, lifetime)))
    }

    pub(crate) fn verify_lti(&self, token: &str) -> Option<LtiToken> {
        self.open::<LtiClaims>(Kind::LtiPage, token).ok().map(|claims| claims.lti)
    }
}
