//! The causes of a failed single sign-on. The sign-in page shows the messages, so each says who can fix what.

use std::io;

use oauth2::RequestTokenError;
use oauth2::basic::{BasicErrorResponse, BasicErrorResponseType};

use crate::auth::{SamlFailure, TokenError, User};
use crate::ports::ldap::{LdapCause, LdapError};

/// Why a single sign-on failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum SignInError {
    #[error(
        "this browser has no sign-in in progress, because it was already finished, took too long, or cookies are \
         blocked: sign in again"
    )]
    NotStarted,
    #[error(
        "the provider's response belongs to another sign-in (wrong `state`), perhaps one in another tab: sign in again"
    )]
    State,
    #[error("the provider's ID token belongs to another sign-in (wrong `nonce`): sign in again")]
    Nonce,
    #[error("the provider's response was already used: sign in again")]
    Replayed,
    #[error(transparent)]
    Saml(SamlFailure),
    #[error(
        "the response names {} as its issuer instead of `{expected}`: ask your administrator to check `issuer` in \
         `auth.issuers`",
        found.as_ref().map_or_else(|| "nobody".to_owned(), |found| format!("`{found}`"))
    )]
    Issuer { found: Option<String>, expected: String },
    #[error("the provider rejected the sign-in code, because it was already used or has expired: sign in again")]
    Code,
    #[error(
        "the provider does not accept this server's credentials ({0}): ask your administrator to check `client_id` \
         and `client_secret` in `auth.issuers`"
    )]
    Client(String),
    #[error(
        "the provider refused the sign-in ({0}): try again, or ask your administrator whether you have access to this \
         application"
    )]
    Refused(String),
    #[error(
        "the provider can't be reached: try again in a few minutes. If this continues, ask your administrator to check \
         the provider and `issuer` in `auth.issuers` ({0})"
    )]
    Unreachable(String),
    /// The server is up, but responds with an error.
    #[error("{}", Self::Unreachable(.0.clone()))]
    Status(String),
    #[error("the provider's response can't be used ({0}): try again, or ask your administrator to check the provider")]
    Unusable(String),
    #[error(
        "{from} redirects to another origin, {to}: ask your administrator to correct the redirect at the provider or \
         its proxy"
    )]
    Redirect { from: String, to: String },
    #[error(
        "the provider encrypts its tokens, which this server can't read: ask your administrator to remove this \
         application's encryption key at the provider"
    )]
    Encrypted,
    #[error(
        "the provider signs its tokens with {0}: ask your administrator to choose a signing key or a public-key \
         algorithm that the provider announces, such as RS256"
    )]
    Algorithm(String),
    #[error("the provider's ID token was rejected: {}", token_problem(.0))]
    Token(TokenError),
    #[error(
        "your user id at the provider is reserved for somebody else on this server: ask your administrator to choose \
         another `claims.user` or `tenant` in `auth.issuers`"
    )]
    ReservedId,
    #[error(
        "you have no role or group that gives access to this server: ask your administrator to give you one, or to \
         check `roles` and `require_role` in `auth.issuers`"
    )]
    NoRole,
    #[error("this user is disabled: ask an administrator to enable them")]
    Disabled,
    #[error(
        "your user id at the provider is closed on this server, because it was linked to another: sign in as the user \
         who continues, or ask your administrator for another id at the provider"
    )]
    ClosedId,
    #[error(
        "your user id at the provider belonged to somebody with another name and address: ask your administrator to \
         confirm your name under Admin › Users, or to erase the former user. Confirming works once all nodes are \
         upgraded"
    )]
    Held(Box<User>),
    #[error("{0}")]
    Ldap(LdapError),
}

impl SignInError {
    /// The stable code in `errors` of the response.
    pub(crate) fn cause(&self) -> &'static str {
        match self {
            Self::NotStarted => "not_started",
            Self::State => "wrong_state",
            Self::Nonce => "wrong_nonce",
            Self::Replayed => "replayed",
            Self::Saml(failure) => failure.cause,
            Self::Issuer { .. } => "wrong_issuer",
            Self::Token(TokenError::Claim { name, .. }) if name == "iss" => "wrong_issuer",
            Self::Token(TokenError::Claim { name, .. }) if name == "aud" || name == "azp" => "wrong_audience",
            Self::Token(_) | Self::Algorithm(_) | Self::Encrypted => "invalid_id_token",
            Self::Code => "invalid_code",
            Self::Client(_) => "invalid_client",
            Self::Refused(_) => "refused",
            Self::Unreachable(_) | Self::Status(_) => "unreachable",
            Self::Unusable(_) | Self::Redirect { .. } => "invalid_response",
            Self::ReservedId => "reserved_id",
            Self::NoRole => "no_role",
            Self::Disabled => "disabled",
            Self::ClosedId => "closed_id",
            Self::Held(_) => "held",
            Self::Ldap(error) => error.cause.code(),
        }
    }

    /// Whether the provider could not be reached, so that a later attempt may succeed.
    pub(crate) const fn is_unreachable(&self) -> bool {
        matches!(
            self,
            Self::Unreachable(_)
                | Self::Status(_)
                | Self::Saml(SamlFailure { is_unreachable: true, .. })
                | Self::Ldap(LdapError { cause: LdapCause::Unreachable, .. })
        )
    }

    /// The cause without the advice for the person who is signing in.
    pub(crate) fn detail(&self) -> String {
        if let Self::Unreachable(detail) | Self::Status(detail) | Self::Unusable(detail) = self {
            return detail.clone();
        }
        if let Self::Token(error) = self { error.to_string() } else { self.to_string() }
    }

    /// The error for an error response of the provider (RFC 6749 §4.1.2.1 and §5.2).
    pub(crate) fn refused(error: &str, description: Option<&str>) -> Self {
        Self::Refused(quote(error, description))
    }
}

fn quote(error: &str, description: Option<&str>) -> String {
    let said = description.map_or_else(|| format!("`{error}`"), |description| format!("`{error}`, {description}"));
    said.chars().take(300).collect()
}

fn token_problem(error: &TokenError) -> String {
    match error {
        TokenError::Claim { name, problem } => {
            format!("its claim `{name}` {problem}. Ask your administrator to check the provider and `auth.issuers`")
        }
        TokenError::Expired => "it has expired. Ask your administrator to check the clocks of both servers".to_owned(),
        TokenError::NotYetValid { seconds } => {
            format!(
                "it is not valid until {seconds} s from now. Ask your administrator to check the clocks of both servers"
            )
        }
        TokenError::Invalid | TokenError::KeysUnavailable => {
            "its signature matches none of the provider's keys. Try again, or ask your administrator".to_owned()
        }
    }
}

impl From<RequestTokenError<io::Error, BasicErrorResponse>> for SignInError {
    fn from(error: RequestTokenError<io::Error, BasicErrorResponse>) -> Self {
        match error {
            RequestTokenError::ServerResponse(response) => {
                let said = quote(response.error().as_ref(), response.error_description().map(String::as_str));
                match response.error() {
                    BasicErrorResponseType::InvalidGrant => Self::Code,
                    BasicErrorResponseType::InvalidClient | BasicErrorResponseType::UnauthorizedClient => {
                        Self::Client(said)
                    }
                    BasicErrorResponseType::InvalidRequest
                    | BasicErrorResponseType::InvalidScope
                    | BasicErrorResponseType::UnsupportedGrantType
                    | BasicErrorResponseType::Extension(_) => Self::Refused(said),
                }
            }
            RequestTokenError::Request(error) => Self::Unreachable(error.to_string()),
            // The parser's message is left out, because it can quote a token.
            RequestTokenError::Parse(..) => Self::Unusable("its token endpoint sent no OAuth response".to_owned()),
            RequestTokenError::Other(problem) => Self::Unusable(problem),
        }
    }
}
