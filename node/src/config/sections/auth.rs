//! The section `[auth]`.

use plenary_api::auth::{ADMIN, ClaimNames};
use serde::{Deserialize, Serialize};

use super::Secret;
use super::ldap::Ldap;
use super::roles::Role;
use super::saml::Saml;

/// User tokens.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Auth {
    /// Serve `POST /api/auth/guest`, which issues a user token to anyone.
    pub guest_users: bool,
    /// Accept the token of the host link. Only `plenary dev` sets this; it is not a configuration key.
    #[serde(skip)]
    pub development_tokens: bool,
    /// Accept LiveKit's development key. Only `plenary dev --livekit` sets this; it is not a configuration key.
    #[serde(skip)]
    pub livekit_development_key: bool,
    /// Other issuers whose user tokens are accepted.
    pub issuers: Vec<Issuer>,
    /// The SAML identity providers.
    pub saml: Vec<Saml>,
    /// The LDAP servers whose users sign in with their password.
    pub ldap: Ldap,
}

/// An identity provider, or an application that signs tokens itself.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Issuer {
    /// The only signature algorithm that is accepted, such as `HS256`, `RS256`, `ES256` or `EdDSA`.
    pub algorithm: String,
    /// For HS256, HS384 and HS512: the secret shared with the issuer.
    pub secret: Secret,
    /// For the other algorithms: the file or URL of the issuer's JSON Web Key Set (RFC 7517).
    pub jwks: String,
    /// The required `iss` claim; empty: any with `secret`, and none with `jwks`.
    pub issuer: String,
    /// The required `aud` claim; empty: `client_id`, or else as for `issuer`.
    pub audience: String,
    /// The only tenant whose users this issuer may authenticate. Empty: any tenant, as named in the token.
    pub tenant: String,
    /// The names of the claims that hold the user's id, tenant, name, email address and type.
    pub claims: Claims,
    /// The user types, roles or groups that make a user an administrator.
    pub admins: Vec<String>,
    /// The user types that roles or groups give. The first match counts.
    // These two keys are left out when they are unset, so that nodes of earlier releases can inherit the others.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub roles: Vec<Role>,
    /// Whether users without a user type are refused.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub require_role: bool,
    /// Whether email addresses are trusted without `email_verified`. Default: only if the issuer has a `secret`.
    pub trust_emails: Option<bool>,
    /// Whether the issuer's tokens may name users of other issuers.
    // Left out when it is false, so that nodes of earlier releases can inherit the other keys.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub shares_users: bool,
    /// For single sign-on: this cluster's client id at the provider whose URL is `issuer`.
    // These four keys are left out when they are empty, so that nodes of earlier releases can inherit the others.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub client_id: String,
    /// The secret of that client; empty for a public client.
    #[serde(skip_serializing_if = "is_unset")]
    pub client_secret: Secret,
    /// The provider's name on the sign-in page; empty: its host name.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub label: String,
    /// Scopes to request in addition to `openid`, `profile` and `email`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub scopes: Vec<String>,
}

impl Issuer {
    /// Whether applications can send this issuer's tokens. An issuer without keys is only used for single sign-on.
    pub(crate) fn has_keys(&self) -> bool {
        !self.secret.0.is_empty() || !self.jwks.is_empty()
    }

    /// The `aud` claim that tokens need, if any.
    pub(crate) fn required_audience(&self) -> Option<&str> {
        [self.audience.as_str(), self.client_id.trim()].into_iter().find(|text| !text.is_empty())
    }

    /// Why all tokens of this issuer are refused, as `cause: fix`. A node still starts, so that an upgrade ends no call.
    pub(crate) fn refusal(&self) -> Option<String> {
        let issuer = self.issuer.is_empty().then_some("`issuer` to the `iss` claim of your own users' tokens");
        let audience = self
            .required_audience()
            .is_none()
            .then_some("`audience` to the `aud` claim of the tokens for this cluster");
        let missing: Vec<&str> = issuer.into_iter().chain(audience).collect();
        (!self.jwks.is_empty() && !missing.is_empty()).then(|| {
            format!(
                "all tokens that are signed with the keys at {} are refused, because they could be meant for others: \
                 in `auth.issuers`, set {}",
                self.jwks,
                missing.join(", and ")
            )
        })
    }
}

fn is_unset(secret: &Secret) -> bool {
    secret.0.is_empty()
}

impl Default for Issuer {
    fn default() -> Self {
        let algorithm = "HS256".to_owned();
        let [jwks, issuer, audience, tenant, client_id, label] = [const { String::new() }; 6];
        Self {
            algorithm,
            secret: Secret::default(),
            jwks,
            issuer,
            audience,
            tenant,
            claims: Claims::default(),
            admins: vec![ADMIN.to_owned()],
            roles: Vec::new(),
            require_role: false,
            trust_emails: None,
            shares_users: false,
            client_id,
            client_secret: Secret::default(),
            label,
            scopes: Vec::new(),
        }
    }
}

/// Names of claims.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Claims {
    pub user: String,
    pub tenant: String,
    pub name: String,
    pub email: String,
    pub user_type: String,
}

impl Default for Claims {
    fn default() -> Self {
        let ClaimNames { user, tenant, name, email, user_type } = ClaimNames::default();
        Self { user, tenant, name, email, user_type }
    }
}
