//! The TLS settings: those that the program supplies, or else the system's certificate authorities.

use std::sync::{Arc, OnceLock};

use rustls::ClientConfig;
use rustls::crypto::aws_lc_rs;
use rustls_platform_verifier::Verifier;

/// The settings of this process. Reading the certificates of all authorities takes a while.
static SHARED: OnceLock<Arc<ClientConfig>> = OnceLock::new();

/// Why certificates can't be checked.
#[derive(Debug, thiserror::Error)]
pub enum TrustError {
    /// The certificates can't be used.
    #[error(transparent)]
    Unusable(#[from] rustls::Error),
    /// A connection was already opened, so the settings can no longer change.
    #[error("the TLS settings must be made before the first connection")]
    TooLate,
}

/// Makes all connections of this process use `settings`.
///
/// # Errors
/// [`TrustError::TooLate`] after the first connection.
pub fn use_tls_settings(settings: Arc<ClientConfig>) -> Result<(), TrustError> {
    SHARED.set(settings).map_err(|_| TrustError::TooLate)
}

/// The TLS settings for REST and signalling.
pub(crate) fn shared() -> Result<Arc<ClientConfig>, TrustError> {
    if let Some(shared) = SHARED.get() {
        return Ok(Arc::clone(shared));
    }
    let settings = system_settings()?;
    Ok(Arc::clone(SHARED.get_or_init(|| settings)))
}

fn system_settings() -> Result<Arc<ClientConfig>, rustls::Error> {
    let provider = Arc::new(aws_lc_rs::default_provider());
    let verifier = Verifier::new(Arc::clone(&provider))?;
    let settings = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions()?;
    // Despite `dangerous`, this is the standard verifier. rustls has no other way to use the system's certificates.
    let settings = settings.dangerous().with_custom_certificate_verifier(Arc::new(verifier));
    Ok(Arc::new(settings.with_no_client_auth()))
}
