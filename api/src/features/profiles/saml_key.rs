//! The cluster's key pair for encrypted SAML assertions. It is created when its certificate is first asked for.

use std::sync::Arc;

use plenary_directory::state::{CertificateCommand, Command, Rejection, SamlKey, State};

use crate::app::App;
use crate::auth::SamlProvider;
use crate::client_address::ClientAddress;
use crate::http::caller::count_anonymous;
use crate::http::problem::Problem;

const LABEL: &str = "plenary SAML key";

/// Older nodes can't store the key.
const SINCE_CLUSTER_VERSION: u8 = 5;

/// The private key as PEM, if there is one.
pub(super) fn private_key(app: &App) -> Option<String> {
    let opened = app.signing_secrets.open(LABEL, &app.directory().read_local().saml_key()?.sealed_key)?;
    String::from_utf8(opened).ok()
}

/// The certificate, as DER in Base64.
pub(super) async fn certificate(app: &App, provider: &SamlProvider, client: ClientAddress) -> Result<String, Problem> {
    let stored = |state: &State| state.saml_key().map(|key| key.certificate.clone());
    if let Some(certificate) = stored(&app.directory().read_local()) {
        return Ok(certificate);
    }
    count_anonymous(app, client)?;
    let state = app.directory().read_linearizable().await?;
    if let Some(certificate) = stored(&state) {
        return Ok(certificate);
    }
    if state.cluster_version() < SINCE_CLUSTER_VERSION {
        return Err(Rejection::NotSupportedYet.into());
    }
    let new = provider.new_key(app.services.clock.now()).await.ok_or_else(Problem::internal)?;
    let sealed_key = app.signing_secrets.seal(LABEL, new.private_key.as_bytes());
    let key = Arc::new(SamlKey { certificate: new.certificate, sealed_key });
    app.directory().propose(None, Command::Certificate(CertificateCommand::AddSamlKey(key))).await?;
    // Another node's key may have come first.
    let state = app.directory().read_linearizable().await?;
    stored(&state).ok_or_else(Problem::internal)
}
