//! The JSON representation of profiles, sign-in methods and reset links.

use plenary_directory::model::{Profile, TenantId, Timestamp, UserId};
use schemars::JsonSchema;
use serde::Serialize;

use crate::auth::{Note, Received, Report, SignInError, User};

/// A user's preferences, and where they sign in.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Profile")]
pub(crate) struct ProfileView {
    language: Option<String>,
    /// The language that the web client last reported.
    #[serde(skip_serializing_if = "Option::is_none")]
    browser_language: Option<String>,
    timezone: Option<String>,
    /// The identity provider of the latest single sign-on.
    issuer: Option<String>,
    /// The addresses from that provider that are not confirmed. Absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unconfirmed_emails: Vec<String>,
}

impl ProfileView {
    pub(crate) fn new(profile: &Profile) -> Self {
        let Profile { language, browser_language, timezone, issuer, unconfirmed_emails, .. } = profile.clone();
        Self { language, browser_language, timezone, issuer, unconfirmed_emails }
    }
}

/// What the sign-in page can offer besides the password form.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct SignInMethods {
    pub(super) providers: Vec<SignInProvider>,
    /// Whether a password can be reset by email.
    pub(super) password_reset: bool,
    /// The name of the LDAP server whose users can sign in with the password form. Absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) ldap: Option<String>,
}

/// An identity provider for single sign-on.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct SignInProvider {
    pub(super) id: String,
    /// The name to show.
    pub(super) label: String,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct StartedSignIn {
    /// The provider's sign-in page.
    pub(super) url: String,
    /// The page to which the provider sends the browser back.
    pub(super) redirect_uri: String,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct FinishedSignIn {
    /// The `next` of the request that started the sign-in.
    pub(super) next: String,
    pub(super) name: Option<String>,
    /// The session's lifetime in seconds.
    pub(super) expires_in: u64,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct StartedSignInTest {
    /// The provider's sign-in page.
    pub(super) url: String,
    /// The page to which the provider sends the browser back.
    pub(super) redirect_uri: String,
    /// The token that finishes the test within 30 minutes.
    pub(super) test: String,
}

/// The result of a test sign-in. It has either `user` or `failure`.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct SignInTest {
    /// The provider's name.
    provider: String,
    /// The user who would be signed in.
    user: Option<TestedUser>,
    failure: Option<SignInFailure>,
    /// What the provider sent. It is empty unless that could be verified.
    received: Vec<Received>,
    /// What is missing or was ignored, and why.
    notes: Vec<Note>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct TestedUser {
    user_id: UserId,
    campus_id: TenantId,
    name: Option<String>,
    email: Option<String>,
    user_type: Option<String>,
    profile_image: Option<String>,
}

/// Why a sign-in fails.
#[derive(Debug, Serialize, JsonSchema)]
struct SignInFailure {
    /// A stable code, such as `invalid_client`.
    code: &'static str,
    /// The cause and the fix, in English.
    message: String,
}

impl SignInTest {
    pub(super) fn new(
        provider: String,
        outcome: Result<User, SignInError>,
        Report { received, notes }: Report,
    ) -> Self {
        let failure =
            outcome.as_ref().err().map(|error| SignInFailure { code: error.cause(), message: error.to_string() });
        let user = outcome.ok().map(|User { id, tenant, name, email, user_type, picture, .. }| TestedUser {
            user_id: id,
            campus_id: tenant,
            name,
            email,
            user_type,
            profile_image: picture,
        });
        Self { provider, user, failure, received, notes }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct SignedOut {
    /// After a single sign-on: the page that signs the user out at the provider too, if it has one.
    pub(super) provider_url: Option<String>,
    /// Present if the token comes from no sign-in, or if the cluster could not store the end of the session.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) token_stays_valid: bool,
}

/// A link with which a user can set a new password.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "ResetLink")]
pub(super) struct ResetLinkView {
    /// The URL to give to the user. It is shown only once.
    pub(super) link: String,
    pub(super) expires_at: Timestamp,
}

/// The account whose password a link resets.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct ResetAccount {
    pub(super) email: String,
}
