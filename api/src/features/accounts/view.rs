//! The JSON representation of accounts, API keys, invitations and users.

use std::time::Duration;

use plenary_directory::model::{
    Account, ApiKey, Invitation, InvitationId, KeyId, LtiRegistration, OwnPolicy, Person, Platform, TenantId,
    Timestamp, UserId,
};
use schemars::JsonSchema;
use serde::Serialize;

use super::application::PlatformName;
/// An account on this cluster.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Account")]
pub(crate) struct AccountView {
    user_id: UserId,
    email: String,
    name: String,
    /// `admin`, or a type that the tenant defines.
    user_type: Option<String>,
    created_at: Timestamp,
}

impl AccountView {
    pub(crate) fn new(account: &Account) -> Self {
        let Account { id, email, name, user_type, created_at, .. } = account.clone();
        Self { user_id: id, email, name, user_type, created_at }
    }
}

/// An API key, without its secret.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "ApiKey")]
pub(crate) struct ApiKeyView {
    id: KeyId,
    name: String,
    /// The user that the key acts as.
    user_id: UserId,
    user_type: Option<String>,
    created_at: Timestamp,
    expires_at: Option<Timestamp>,
    created_by: Option<UserId>,
    /// Present if the key can let an application's users in.
    #[serde(skip_serializing_if = "Option::is_none")]
    application: Option<String>,
    /// Present for the key of a learning platform.
    #[serde(skip_serializing_if = "Option::is_none")]
    platform: Option<PlatformName>,
    #[serde(skip_serializing_if = "Option::is_none")]
    lti: Option<LtiRegistration>,
    /// Present for a `bigbluebutton` platform: whether a `userID` lets its user skip the waiting room.
    #[serde(skip_serializing_if = "Option::is_none")]
    trust_user_ids: Option<bool>,
    /// Present, and true, if this platform's links to recordings don't expire.
    #[serde(skip_serializing_if = "Option::is_none")]
    lasting_links: Option<bool>,
    /// Present, and true, for a platform's key from before cluster version 7 until an administrator sets `trust_user_ids` or
    /// `lti.host_roles`. Meanwhile user ids are not trusted, and the role `institution_instructor` does not host.
    #[serde(skip_serializing_if = "Option::is_none")]
    needs_decision: Option<bool>,
}

impl ApiKeyView {
    pub(crate) fn new(key: &ApiKey) -> Self {
        let ApiKey { id, name, user, user_type, created_at, expires_at, created_by, .. } = key.clone();
        let (application, platform) =
            (user.integration_name().map(str::to_owned), key.platform.as_ref().map(Into::into));
        let trust_user_ids = key.platform.as_ref().filter(|_| key.lti().is_none()).map(Platform::trusts_user_ids);
        Self {
            id,
            name,
            user_id: user,
            user_type,
            created_at,
            expires_at,
            created_by,
            application,
            platform,
            lti: key.lti().cloned(),
            trust_user_ids,
            lasting_links: key.platform.as_ref().is_some_and(Platform::has_lasting_links).then_some(true),
            needs_decision: key.platform.as_ref().is_some_and(Platform::needs_decision).then_some(true),
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct CreatedApiKey {
    #[serde(flatten)]
    pub(crate) details: ApiKeyView,
    /// The secret to send as a bearer token, or BigBlueButton's shared secret; empty for LTI. It is shown only once.
    pub(crate) key: String,
}

/// An invitation to create an account, without its secret.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Invitation")]
pub(crate) struct InvitationView {
    id: InvitationId,
    email: Option<String>,
    name: Option<String>,
    user_type: Option<String>,
    created_at: Timestamp,
    expires_at: Timestamp,
    created_by: Option<UserId>,
}

impl InvitationView {
    pub(crate) fn new(invitation: &Invitation) -> Self {
        let Invitation { id, email, name, user_type, created_at, expires_at, created_by, .. } = invitation.clone();
        Self { id, email, name, user_type, created_at, expires_at, created_by }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct CreatedInvitation {
    #[serde(flatten)]
    pub(crate) details: InvitationView,
    /// The URL to send to the invited person. It is shown only once.
    pub(crate) link: String,
    /// An email with the link has been queued.
    pub(crate) is_mailed: bool,
}

/// What an invitation says about the invited person.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct InvitationPreview {
    pub(crate) email: Option<String>,
    pub(crate) name: Option<String>,
    /// Present, and `true`, if the account gets `name`, because its role lacks the right `rename_self`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) keeps_name: bool,
    pub(crate) expires_at: Timestamp,
}

/// A user in the tenant's user directory. Unknown values are empty strings.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "User")]
pub(crate) struct UserView {
    id: UserId,
    name: String,
    email: String,
    /// The user type, such as `admin`.
    role: String,
    /// The URL of a picture.
    profile_image: String,
}

impl UserView {
    pub(crate) fn new(person: &Person) -> Self {
        let Person { id, name, email, user_type, image, .. } = person.clone();
        let [email, role, profile_image] = [email, user_type, image].map(Option::unwrap_or_default);
        Self { id, name, email, role, profile_image }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct UserSearchResult {
    pub(crate) users: Vec<UserView>,
    /// The total number of matches, regardless of `limit`.
    pub(crate) total_found: usize,
    pub(crate) search_query: String,
}

/// The user that the request's token identifies.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct CurrentUser {
    pub(crate) user_id: UserId,
    /// The tenant.
    pub(crate) campus_id: TenantId,
    pub(crate) name: Option<String>,
    pub(crate) email: Option<String>,
    /// The addresses from SAML or LDAP that open no invitation until they are confirmed. Absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) unconfirmed_emails: Vec<String>,
    pub(crate) user_type: Option<String>,
    /// The URL of a picture.
    pub(crate) profile_image: Option<String>,
    /// The language of the web client; `null` follows the browser.
    pub(crate) language: Option<String>,
    /// The language that the web client last reported. Emails use it while `language` is `null`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) browser_language: Option<String>,
    /// The IANA time zone in which times are shown; `null` follows the browser.
    pub(crate) timezone: Option<String>,
    /// Whether the user has an account on this cluster, and can change its name and password.
    pub(crate) has_password: bool,
    /// Whether the cluster has a mail server, so that invitations are sent.
    pub(crate) sends_mail: bool,
    /// Present, and `true`, if the cluster has a telephone number, so that meetings can have `telephone_enabled`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) has_telephone: bool,
    /// The version of the cluster's data. Features that need a later one are refused with `NOT_SUPPORTED_YET`.
    pub(crate) cluster_version: u8,
    /// Present if the tenant has a policy.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) policy: Option<OwnPolicy>,
}

/// A new user token.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct UserToken {
    token: String,
    #[schemars(extend("enum" = ["Bearer"]))]
    token_type: &'static str,
    /// The token's lifetime in seconds.
    expires_in: u64,
    user_id: UserId,
    name: String,
}

impl UserToken {
    pub(crate) const fn new(token: String, lifetime: Duration, user_id: UserId, name: String) -> Self {
        Self { token, token_type: "Bearer", expires_in: lifetime.as_secs(), user_id, name }
    }
}
