//! A certificate chain with its private key, parsed from PEM.

use std::sync::Arc;

use plenary_directory::model::Timestamp;
use plenary_input::file;
use rustls::client::verify_server_name;
use rustls::crypto::aws_lc_rs::sign::any_supported_type;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::ParsedCertificate;
use rustls::sign::{CertifiedKey, SigningKey};
use x509_parser::certificate::X509Certificate;
use x509_parser::parse_x509_certificate;
use x509_parser::time::ASN1Time;

use super::Source;

/// Why PEM text is not a certificate with its key. Each text completes a sentence that begins with the file's name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(super) enum PemError {
    #[error(
        "has no certificate in PEM or DER format; convert it with `openssl pkcs7` (.p7b) or `openssl pkcs12` (.pfx)"
    )]
    NoCertificate,
    #[error("is incomplete or damaged: copy it again")]
    DamagedCertificate,
    #[error("has no private key in PEM format: set `tls.key` to the file with the key")]
    NoKey,
    #[error("is incomplete or damaged: copy it again")]
    DamagedKey,
    #[error("has an encrypted key: decrypt it with `openssl pkey -in FILE -out NEW_FILE`")]
    EncryptedKey,
    #[error("has an unsupported key: use ECDSA with P-256 or P-384, or RSA with at least 2048 bits")]
    UnsupportedKey,
    #[error("has a key that does not belong to the certificate: use the key for which the certificate was issued")]
    Mismatch,
}

/// A certificate that is ready for handshakes.
pub(super) struct Certificate {
    pub(super) key: Arc<CertifiedKey>,
    pub(super) not_before: Timestamp,
    pub(super) not_after: Timestamp,
}

impl Certificate {
    /// Parses a chain in any order, and its key. Both may be the same text.
    pub(super) fn from_pem(chain: &[u8], key: &[u8]) -> Result<Self, PemError> {
        let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(file::pem(chain).as_bytes()).collect();
        let chain = chain.map_err(|_| PemError::DamagedCertificate);
        // The headers of an encrypted key also break the parsing of a chain in the same file, so report the key first.
        let key = parse_key(&file::pem(key));
        if matches!(key, Err(PemError::EncryptedKey)) {
            return Err(PemError::EncryptedKey);
        }
        let chain = chain?;
        if chain.is_empty() {
            return Err(PemError::NoCertificate);
        }
        let key = key?;
        let parsed: Result<Vec<_>, _> =
            chain.iter().map(|der| parse_x509_certificate(der).map(|(_, parsed)| (der, parsed))).collect();
        let mut rest = parsed.map_err(|_| PemError::DamagedCertificate)?;
        let public_key = key.public_key().ok_or(PemError::UnsupportedKey)?;
        let leaf = rest.iter().position(|(_, parsed)| parsed.public_key().raw == public_key.as_ref());
        let mut ordered = vec![rest.remove(leaf.ok_or(PemError::Mismatch)?)];
        while let Some(issuer) = rest.iter().position(|(_, next)| has_issued(next, &ordered[ordered.len() - 1].1)) {
            ordered.push(rest.remove(issuer));
        }
        let validity = ordered[0].1.validity();
        let (not_before, not_after) = (timestamp(validity.not_before), timestamp(validity.not_after));
        let chain = ordered.iter().chain(&rest).map(|(der, _)| (*der).clone()).collect();
        Ok(Self { key: Arc::new(CertifiedKey::new(chain, Arc::clone(&key))), not_before, not_after })
    }

    fn leaf(&self) -> &CertificateDer<'static> {
        &self.key.cert[0]
    }

    /// Why browsers refuse this certificate for `domain`, or will soon.
    pub(super) fn defect(&self, domain: &str, source: Source, now: Timestamp) -> Option<String> {
        let Self { not_before, not_after, .. } = *self;
        let fix = match source {
            Source::Files => "replace the files in `tls.certificate` and `tls.key`",
            Source::Acme => "the cluster renews it once it has a quorum and the authority accepts the order",
        };
        if !self.covers(domain) {
            Some(format!("the certificate is not valid for {domain}: {fix}"))
        } else if now > not_after {
            Some(format!("the certificate for {domain} expired at {not_after}: {fix}"))
        } else if now < not_before && source == Source::Files {
            Some(format!("the certificate for {domain} is not valid until {not_before}: check this machine's clock"))
        } else if not_after.millis_since(now) < not_after.millis_since(not_before) / 10 {
            Some(format!("the certificate for {domain} expires at {not_after}: {fix}"))
        } else {
            None
        }
    }

    fn covers(&self, domain: &str) -> bool {
        let parsed = ParsedCertificate::try_from(self.leaf()).ok().zip(ServerName::try_from(domain).ok());
        parsed.is_some_and(|(leaf, name)| verify_server_name(&leaf, &name).is_ok())
    }
}

fn parse_key(pem: &str) -> Result<Arc<dyn SigningKey>, PemError> {
    if pem.contains("BEGIN ENCRYPTED PRIVATE KEY") || pem.contains("Proc-Type: 4,ENCRYPTED") {
        return Err(PemError::EncryptedKey);
    }
    match PrivateKeyDer::from_pem_slice(pem.as_bytes()) {
        Ok(der) => any_supported_type(&der).map_err(|_| PemError::UnsupportedKey),
        Err(pem::Error::NoItemsFound) => Err(PemError::NoKey),
        Err(_) => Err(PemError::DamagedKey),
    }
}

fn has_issued(issuer: &X509Certificate<'_>, certificate: &X509Certificate<'_>) -> bool {
    issuer.subject().as_raw() == certificate.issuer().as_raw()
}

fn timestamp(time: ASN1Time) -> Timestamp {
    Timestamp::from_millis(time.timestamp().saturating_mul(1000))
}
