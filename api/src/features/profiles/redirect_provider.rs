//! The identity providers to which the browser is sent, whatever their protocol.

use plenary_directory::model::Pseudonym;
use plenary_directory::state::State;
use url::Url;

use super::provider_users::{Admitted, admit};
use super::saml_key;
use crate::app::App;
use crate::auth::saml::RESPONSE_MAX;
use crate::auth::{Challenge, Mapped, Provider, Report, SamlFailure, SamlProvider, SignInError, SignedIn};
use crate::client_address::ClientAddress;
use crate::http::fields::Fields;
use crate::http::problem::{Code, Problem};
use crate::http::provider_ids::can_use_persistent_ids;

#[derive(Clone, Copy)]
pub(super) enum RedirectProvider<'a> {
    OpenId(&'a Provider),
    Saml(&'a SamlProvider),
}

impl<'a> RedirectProvider<'a> {
    pub(super) fn all(app: &'a App) -> impl Iterator<Item = Self> {
        let open_id = app.settings.providers.iter().map(|provider| Self::OpenId(provider));
        open_id.chain(app.settings.saml.iter().map(|provider| Self::Saml(provider)))
    }

    pub(super) fn find(app: &'a App, id: &str) -> Result<Self, Problem> {
        let message = "there is no such identity provider: reload the sign-in page, or check GET /api/auth/methods";
        let unknown = || Problem::of_field(Code::NotFound, "provider", "not_found", message);
        Self::all(app).find(|provider| provider.id() == id).ok_or_else(unknown)
    }

    pub(super) fn id(self) -> &'a str {
        match self {
            Self::OpenId(provider) => &provider.id,
            Self::Saml(provider) => &provider.id,
        }
    }

    pub(super) fn label(self) -> &'a str {
        match self {
            Self::OpenId(provider) => &provider.label,
            Self::Saml(provider) => &provider.label,
        }
    }

    pub(super) fn issuer(self) -> &'a str {
        match self {
            Self::OpenId(provider) => provider.issuer(),
            Self::Saml(provider) => provider.issuer(),
        }
    }

    /// Returns the URL to which the browser must go, and the values that [`Self::finish`] needs.
    pub(super) async fn start(
        self,
        app: &App,
        return_page: Url,
        state_prefix: &str,
    ) -> Result<(Url, Challenge), SignInError> {
        match self {
            Self::OpenId(provider) => provider.start(return_page, state_prefix).await,
            Self::Saml(provider) => {
                let now = app.services.clock.now();
                let state = app.directory().read_local();
                let keeps_ids = || can_use_persistent_ids(app, &state, provider.issuer());
                let needs_persistent_id = provider
                    .needs_persistent_id(now, state.cluster_version(), keeps_ids)
                    .await
                    .map_err(SignInError::Saml)?;
                provider.start(state_prefix, needs_persistent_id, now).await.map_err(SignInError::Saml)
            }
        }
    }

    /// What proves the sign-in: the authorization code, or the SAML response.
    pub(super) fn proof_in(self, response: &ProviderResponse) -> Result<&str, SignInError> {
        match self {
            Self::OpenId(_) => response.code.as_deref().map_err(Clone::clone),
            Self::Saml(_) => {
                response.saml.as_deref().ok_or_else(|| SignInError::Unusable("it has no `saml_response`".to_owned()))
            }
        }
    }

    pub(super) async fn finish(
        self,
        app: &App,
        challenge: &Challenge,
        proof: &str,
        client: ClientAddress,
        iss: Option<&str>,
        report: &mut Report,
    ) -> Result<SignedIn, SignInError> {
        match self {
            Self::OpenId(provider) => provider.finish(challenge, proof, iss, report).await,
            Self::Saml(provider) => {
                let (key, now) = (saml_key::private_key(app), app.services.clock.now());
                let user = provider.finish(challenge, proof, key, client, now, report).await;
                user.map(SignedIn::without_sign_out).map_err(SignInError::Saml)
            }
        }
    }

    /// The label that this cluster must record, so that a sign-in finishes only once. An OpenID provider ensures that
    /// itself, because it accepts each code once.
    pub(super) fn single_use_label(self, app: &App, challenge: &Challenge) -> Option<Pseudonym> {
        let label = || app.pseudonyms.of_session_label(self.id(), &format!("request {}", challenge.state));
        matches!(self, Self::Saml(_)).then(label)
    }

    /// [`admit`], with a fix that names this protocol's settings.
    pub(super) fn admit(
        self,
        app: &App,
        state: &State,
        user: Mapped,
        report: &mut Report,
    ) -> Result<Admitted, SignInError> {
        match (self, admit(app, state, self.issuer(), user, report)) {
            (Self::Saml(_), Err(SignInError::ReservedId)) => Err(SignInError::Saml(SamlFailure::reserved_id())),
            (_, outcome) => outcome,
        }
    }

    pub(super) fn log_warnings(self, app: &App, report: &Report) {
        match self {
            Self::OpenId(provider) => provider.log_warnings(report),
            Self::Saml(provider) => provider.log_warnings(report, app.services.clock.now()),
        }
    }
}

/// What the browser brings back: the parameters of a redirect (RFC 6749 §4.1.2, RFC 9207), or those of a form (SAML
/// Bindings §3.5).
pub(super) struct ProviderResponse {
    pub(super) state: Option<String>,
    pub(super) iss: Option<String>,
    code: Result<String, SignInError>,
    saml: Option<String>,
}

impl ProviderResponse {
    pub(super) const fn is_saml(&self) -> bool {
        self.saml.is_some()
    }
}

pub(super) fn read_response(fields: &mut Fields<'_>) -> ProviderResponse {
    fields.about("code", "The authorization code. Required unless there is an `error` or a `saml_response`.");
    fields.about("state", "The `state` or the `RelayState` of the provider's response.");
    fields.about("iss", "The issuer, if the response names it.");
    fields.about("error", "The provider's error code.");
    fields.about("error_description", "The provider's error message.");
    fields.about("saml_response", "The `SAMLResponse` of a SAML provider.");
    let [code, state, iss, error, description] =
        ["code", "state", "iss", "error", "error_description"].map(|name| fields.text(name, 0..=8_000));
    let code = match error {
        Some(error) => Err(SignInError::refused(&error, description.as_deref())),
        None => code.ok_or_else(|| SignInError::Unusable("it has no code".to_owned())),
    };
    ProviderResponse { state, iss, code, saml: fields.paragraphs("saml_response", 0..=RESPONSE_MAX) }
}
