//! The cluster's key pair for the messages that it sends to platforms. It is created when it is first needed.

use std::sync::OnceLock;

use axum::Json;
use jsonwebtoken::jwk::{Jwk, JwkSet, PublicKeyUse, ThumbprintHash};
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use plenary_directory::state::{Command, IntegrationCommand};
use rcgen::{KeyPair, PKCS_RSA_SHA256, RsaKeySize};
use serde_json::Value;
use tokio::task::spawn_blocking;

use crate::app::App;
use crate::client_address::ClientAddress;
use crate::http::caller::count_anonymous;
use crate::http::problem::Problem;

const LABEL: &str = "plenary LTI key";

/// `GET /lti/keys`.
pub(super) async fn key_set(app: App, client: ClientAddress) -> Result<Json<JwkSet>, Problem> {
    count_anonymous(&app, client)?;
    let key = public_key(&private_key(&app).await?).ok_or_else(Problem::internal)?;
    Ok(Json(JwkSet { keys: vec![key] }))
}

pub(super) async fn sign(app: &App, claims: &Value) -> Result<String, Problem> {
    let key = private_key(app).await?;
    let kid = public_key(&key).and_then(|public| public.common.key_id);
    jsonwebtoken::encode(&Header { kid, ..Header::new(Algorithm::RS256) }, claims, &key)
        .map_err(|_| Problem::internal())
}

fn public_key(key: &EncodingKey) -> Option<Jwk> {
    let mut public = Jwk::from_encoding_key(key, Algorithm::RS256).ok()?;
    public.common.key_id = Some(public.thumbprint(ThumbprintHash::SHA256).ok()?);
    public.common.public_key_use = Some(PublicKeyUse::Signature);
    Some(public)
}

async fn private_key(app: &App) -> Result<EncodingKey, Problem> {
    let mut state = app.directory().read_local();
    if state.lti_key().is_none() {
        // Generating one is slow, and anyone can ask for it while the cluster can't store it.
        static NEW: OnceLock<Option<String>> = OnceLock::new();
        let generate = || Some(KeyPair::generate_rsa_for(&PKCS_RSA_SHA256, RsaKeySize::_2048).ok()?.serialize_pem());
        let new = spawn_blocking(move || NEW.get_or_init(generate).as_deref()).await.ok().flatten();
        let sealed_key = app.signing_secrets.seal(LABEL, new.ok_or_else(Problem::internal)?.as_bytes());
        let command = Command::Integration(IntegrationCommand::AddLtiKey { sealed_key });
        // Another node's key may have come first.
        state = app.directory().read_at_least(app.directory().propose(None, command).await?.revision).await?;
    }
    let pem = state.lti_key().and_then(|sealed| app.signing_secrets.open(LABEL, sealed));
    pem.and_then(|pem| EncodingKey::from_rsa_pem(&pem).ok()).ok_or_else(Problem::internal)
}
