//! The trusted certificate authorities: the system's, and any that the user adds.

use std::sync::{Arc, OnceLock};

use rustls::ClientConfig;
use rustls::crypto::aws_lc_rs;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use rustls_platform_verifier::Verifier;

/// The settings of this process. Reading the certificates of all authorities takes a while.
static SHARED: OnceLock<Arc<ClientConfig>> = OnceLock::new();

/// Why certificates can't be checked.
#[derive(Debug, thiserror::Error)]
pub enum TrustError {
    /// The text has no certificate, or a damaged one.
    #[error("not a certificate in PEM format, which begins with -----BEGIN CERTIFICATE-----")]
    NoCertificate,
    /// The certificates can't be used.
    #[error(transparent)]
    Unusable(#[from] rustls::Error),
    /// A connection was already opened, so the settings can no longer change.
    #[error("authorities must be named before the first connection")]
    TooLate,
}

/// Trusts the authorities in `pem`, too. Must be called before the first connection.
///
/// # Errors
/// [`TrustError`] when there is no usable certificate.
pub fn trust_authorities(pem: &[u8]) -> Result<(), TrustError> {
    let authorities: Result<Vec<CertificateDer<'static>>, _> = CertificateDer::pem_slice_iter(pem).collect();
    let authorities = authorities.ok().filter(|all| !all.is_empty()).ok_or(TrustError::NoCertificate)?;
    SHARED.set(settings(authorities)?).map_err(|_| TrustError::TooLate)
}

/// The TLS settings for REST and signalling.
pub(crate) fn shared() -> Result<Arc<ClientConfig>, TrustError> {
    if let Some(shared) = SHARED.get() {
        return Ok(Arc::clone(shared));
    }
    let settings = settings(Vec::new())?;
    Ok(Arc::clone(SHARED.get_or_init(|| settings)))
}

fn settings(authorities: Vec<CertificateDer<'static>>) -> Result<Arc<ClientConfig>, rustls::Error> {
    let provider = Arc::new(aws_lc_rs::default_provider());
    let verifier = Verifier::new_with_extra_roots(authorities, Arc::clone(&provider))?;
    let settings = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions()?;
    // Despite `dangerous`, this is the standard verifier. rustls has no other way to use the system's certificates.
    let settings = settings.dangerous().with_custom_certificate_verifier(Arc::new(verifier));
    Ok(Arc::new(settings.with_no_client_auth()))
}
