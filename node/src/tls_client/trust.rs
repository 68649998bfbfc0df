//! Decides which server certificates are accepted: those that a trusted authority has issued, and those that are trusted
//! themselves.
//!
//! The usual tools make self-signed certificates that the rules for chains refuse: `openssl req -x509` marks them as
//! authorities and adds no alternative name, and `openssl x509 -req` writes version 1.
//!
//! **Invariant:** every server proves that it has the certificate's key, and the name and the dates are always checked.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{self, WebPkiSupportedAlgorithms, aws_lc_rs};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, SubjectPublicKeyInfoDer, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use x509_parser::certificate::X509Certificate;
use x509_parser::parse_x509_certificate;

/// The certificates that this machine trusts. It reads files, and obeys `SSL_CERT_FILE` and `SSL_CERT_DIR`.
pub(crate) fn installed() -> Vec<CertificateDer<'static>> {
    rustls_native_certs::load_native_certs().certs
}

/// The certificates in the content of a file.
///
/// # Errors
/// If there is none: a message to append to the name of the file.
pub(crate) fn in_file(bytes: &[u8]) -> Result<Vec<CertificateDer<'static>>, &'static str> {
    let pem = plenary_input::file::pem(bytes);
    let all = CertificateDer::pem_slice_iter(pem.as_bytes()).flatten();
    let all: Vec<_> = all.filter(|certificate| parse(certificate).is_ok()).collect();
    if all.is_empty() {
        return Err("has no certificate in PEM or DER format; convert a .p7b file with `openssl pkcs7 -inform DER \
            -print_certs`, and a .pfx file with `openssl pkcs12 -nokeys`");
    }
    Ok(all)
}

/// The settings of a client that trusts these authorities and servers, and no others.
pub(crate) fn settings(trusted: Vec<CertificateDer<'static>>) -> ClientConfig {
    let provider = Arc::new(aws_lc_rs::default_provider());
    let mut authorities = RootCertStore::empty();
    authorities.add_parsable_certificates(trusted.iter().filter(|one| !is_only_a_server(one)).cloned());
    let verifier = Verifier { authorities, trusted, algorithms: provider.signature_verification_algorithms };
    let builder = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let builder = builder.expect("the default provider supports the default versions");
    builder.dangerous().with_custom_certificate_verifier(Arc::new(verifier)).with_no_client_auth()
}

/// The check of a chain ignores that a root denies being an authority.
fn is_only_a_server(certificate: &[u8]) -> bool {
    parse(certificate)
        .is_ok_and(|parsed| parsed.basic_constraints().is_ok_and(|one| one.is_some_and(|one| !one.value.ca)))
}

#[derive(Debug)]
struct Verifier {
    authorities: RootCertStore,
    trusted: Vec<CertificateDer<'static>>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl Verifier {
    fn is_trusted(&self, certificate: &[u8]) -> bool {
        self.trusted.iter().any(|one| one.as_ref() == certificate)
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if self.is_trusted(certificate) {
            check_dates(certificate, now)?;
            check_name(certificate, name)?;
        } else if parse(certificate).is_ok_and(|parsed| parsed.is_ca()) {
            // The check of the chain refuses it too, but its error doesn't say that trusting it would help.
            return Err(CertificateError::UnknownIssuer.into());
        } else {
            let (parsed, algorithms) = (ParsedCertificate::try_from(certificate)?, self.algorithms.all);
            verify_server_cert_signed_by_trust_anchor(&parsed, &self.authorities, intermediates, now, algorithms)?;
            verify_server_name(&parsed, name)?;
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if !self.is_trusted(certificate) {
            return crypto::verify_tls13_signature(message, certificate, signature, &self.algorithms);
        }
        // rustls can't parse a certificate of version 1, and takes a bare key only for TLS 1.3.
        let key = SubjectPublicKeyInfoDer::from(parse(certificate)?.public_key().raw.to_vec());
        crypto::verify_tls13_signature_with_raw_key(message, &key, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

fn parse(certificate: &[u8]) -> Result<X509Certificate<'_>, CertificateError> {
    parse_x509_certificate(certificate).map(|(_, parsed)| parsed).map_err(|_| CertificateError::BadEncoding)
}

fn check_dates(certificate: &[u8], now: UnixTime) -> Result<(), CertificateError> {
    let (parsed, now) = (parse(certificate)?, i64::try_from(now.as_secs()).unwrap_or(i64::MAX));
    if now < parsed.validity().not_before.timestamp() {
        Err(CertificateError::NotValidYet)
    } else if now > parsed.validity().not_after.timestamp() {
        Err(CertificateError::Expired)
    } else {
        Ok(())
    }
}

/// RFC 6125 §6.4.4: the common name counts only in a certificate without alternative names.
fn check_name(certificate: &CertificateDer<'_>, name: &ServerName<'_>) -> Result<(), Error> {
    let parsed = parse(certificate)?;
    if !matches!(parsed.subject_alternative_name(), Ok(None)) {
        return verify_server_name(&ParsedCertificate::try_from(certificate)?, name);
    }
    let mut common_names = parsed.subject().iter_common_name().filter_map(|one| one.as_str().ok());
    if common_names.any(|one| one.eq_ignore_ascii_case(&name.to_str())) {
        return Ok(());
    }
    Err(CertificateError::NotValidForName.into())
}

#[cfg(test)]
mod tests;
