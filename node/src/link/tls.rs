//! TLS configurations of the links. Only TLS 1.3 is allowed, both sides present a certificate from the cluster's CA,
//! and the client checks that it reached the node it meant.

use std::sync::Arc;

use quinn::crypto::rustls::{QuicClientConfig, QuicServerConfig};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::crypto::{CryptoProvider, aws_lc_rs, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::{ClientCertVerifierBuilder, ParsedCertificate, WebPkiClientVerifier};
use rustls::{CertificateError, DigitallySignedStruct, RootCertStore, SignatureScheme};

use super::identity::Identity;
use super::pki::{Fingerprint, PkiError};

/// The protocol of a connection, negotiated in the handshake (RFC 7301).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Alpn {
    /// Requests between nodes.
    Control,
    /// Relayed media between nodes.
    Media,
    /// Join requests.
    Join,
    /// Requests of clients that one node forwards to another.
    Streams,
    /// Stored objects that nodes copy.
    Objects,
    /// Datagrams of TURN clients for the workers of another node.
    Turn,
    /// Requests to the encoders of live streams.
    Live,
}

impl Alpn {
    const ALL: [Self; 7] =
        [Self::Control, Self::Media, Self::Join, Self::Streams, Self::Objects, Self::Turn, Self::Live];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Control => "plenary-control/1",
            Self::Media => "plenary-media/1",
            Self::Join => "plenary-join/1",
            Self::Streams => "plenary-streams/1",
            Self::Objects => "plenary-objects/1",
            Self::Turn => "plenary-turn/1",
            Self::Live => "plenary-live/1",
        }
    }

    fn wire(self) -> Vec<u8> {
        self.name().as_bytes().to_vec()
    }

    /// The protocol that the handshake negotiated.
    pub(crate) fn of(connection: &quinn::Connection) -> Option<Self> {
        let data = connection.handshake_data()?.downcast::<quinn::crypto::rustls::HandshakeData>().ok()?;
        let protocol = data.protocol?;
        Self::ALL.into_iter().find(|alpn| alpn.name().as_bytes() == protocol)
    }
}

/// Server configuration of the control endpoint. Joining nodes, which have no certificate yet, use `plenary-join/1`. A peer without a certificate that asks for `plenary-control/1` is refused
/// after the handshake.
pub(crate) fn control_server(identity: &Identity) -> Result<QuicServerConfig, PkiError> {
    server(
        identity,
        verifier(identity)?.allow_unauthenticated(),
        &[Alpn::Control, Alpn::Join, Alpn::Streams, Alpn::Objects, Alpn::Turn, Alpn::Live],
    )
}

/// Server configuration of the media endpoint, for nodes only.
pub(crate) fn media_server(identity: &Identity) -> Result<QuicServerConfig, PkiError> {
    server(identity, verifier(identity)?, &[Alpn::Media])
}

/// Client configuration for connections between nodes.
pub(crate) fn client(identity: &Identity, alpn: Alpn) -> Result<QuicClientConfig, PkiError> {
    let own = identity.credentials();
    let mut config = rustls::ClientConfig::builder_with_provider(provider())
        .with_protocol_versions(&[&rustls::version::TLS13])?
        .with_root_certificates(roots(identity)?)
        .with_client_auth_cert(identity.chain(&own), own.key().to_der())?;
    config.time_provider = identity.time_provider();
    config.alpn_protocols = vec![alpn.wire()];
    quic_client(config)
}

/// Client configuration that accepts any node of the cluster.
pub(crate) fn client_of_any(identity: &Identity) -> Result<QuicClientConfig, PkiError> {
    let (own, provider) = (identity.credentials(), provider());
    let pinned = identity.keys().authorities().map(Fingerprint::of).collect();
    let mut config = rustls::ClientConfig::builder_with_provider(Arc::clone(&provider))
        .with_protocol_versions(&[&rustls::version::TLS13])?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(PinnedAuthority { pinned, provider }))
        .with_client_auth_cert(identity.chain(&own), own.key().to_der())?;
    config.alpn_protocols = vec![Alpn::Control.wire()];
    quic_client(config)
}

/// Client configuration of a joining node. It accepts any node whose CA has the fingerprint in the join token.
pub(crate) fn newcomer(pinned: Fingerprint) -> Result<QuicClientConfig, PkiError> {
    let provider = provider();
    let mut config = rustls::ClientConfig::builder_with_provider(Arc::clone(&provider))
        .with_protocol_versions(&[&rustls::version::TLS13])?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(PinnedAuthority { pinned: vec![pinned], provider }))
        .with_no_client_auth();
    config.alpn_protocols = vec![Alpn::Join.wire()];
    quic_client(config)
}

/// Client configuration for a bootstrap query, which authenticates the server after the handshake.
pub(crate) fn any_server() -> Result<QuicClientConfig, PkiError> {
    let provider = provider();
    let mut config = rustls::ClientConfig::builder_with_provider(Arc::clone(&provider))
        .with_protocol_versions(&[&rustls::version::TLS13])?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(AnyCertificate(PinnedAuthority { pinned: Vec::new(), provider })))
        .with_no_client_auth();
    config.alpn_protocols = vec![Alpn::Join.wire()];
    quic_client(config)
}

/// For tests: trusts the CA of `trusted` and presents the certificate of `shown`.
#[cfg(test)]
pub(crate) fn client_with_parts(
    trusted: &Identity,
    shown: &Identity,
    alpn: Alpn,
) -> Result<QuicClientConfig, PkiError> {
    let own = shown.credentials();
    let mut config = rustls::ClientConfig::builder_with_provider(provider())
        .with_protocol_versions(&[&rustls::version::TLS13])?
        .with_root_certificates(roots(trusted)?)
        .with_client_auth_cert(shown.chain(&own), own.key().to_der())?;
    config.alpn_protocols = vec![alpn.wire()];
    quic_client(config)
}

/// For tests: a client without a certificate.
#[cfg(test)]
pub(crate) fn client_without_certificate(trusted: &Identity, alpn: Alpn) -> Result<QuicClientConfig, PkiError> {
    let mut config = rustls::ClientConfig::builder_with_provider(provider())
        .with_protocol_versions(&[&rustls::version::TLS13])?
        .with_root_certificates(roots(trusted)?)
        .with_no_client_auth();
    config.alpn_protocols = vec![alpn.wire()];
    quic_client(config)
}

fn verifier(identity: &Identity) -> Result<ClientCertVerifierBuilder, PkiError> {
    Ok(WebPkiClientVerifier::builder_with_provider(Arc::new(roots(identity)?), provider()))
}

fn server(
    identity: &Identity,
    verifier: ClientCertVerifierBuilder,
    alpns: &[Alpn],
) -> Result<QuicServerConfig, PkiError> {
    let own = identity.credentials();
    let verifier = verifier.build().map_err(|error| rustls::Error::General(error.to_string()))?;
    let mut config = rustls::ServerConfig::builder_with_provider(provider())
        .with_protocol_versions(&[&rustls::version::TLS13])?
        .with_client_cert_verifier(verifier)
        .with_single_cert(identity.chain(&own), own.key().to_der())?;
    config.time_provider = identity.time_provider();
    config.alpn_protocols = alpns.iter().map(|alpn| alpn.wire()).collect();
    // Disable session resumption, since a resumed session could outlive its certificate.
    config.send_tls13_tickets = 0;
    QuicServerConfig::try_from(config).map_err(|error| rustls::Error::General(error.to_string()).into())
}

fn quic_client(mut config: rustls::ClientConfig) -> Result<QuicClientConfig, PkiError> {
    config.resumption = rustls::client::Resumption::disabled();
    QuicClientConfig::try_from(config).map_err(|error| rustls::Error::General(error.to_string()).into())
}

fn provider() -> Arc<CryptoProvider> {
    Arc::new(aws_lc_rs::default_provider())
}

fn roots(identity: &Identity) -> Result<RootCertStore, PkiError> {
    let mut roots = RootCertStore::empty();
    for authority in identity.keys().authorities() {
        roots.add(authority.clone())?;
    }
    Ok(roots)
}

/// Whether a handshake would accept this node certificate now.
pub(crate) fn accepts(identity: &Identity, certificate: &CertificateDer<'_>) -> bool {
    let now = identity.time_provider().current_time();
    let (Ok(roots), Ok(parsed), Some(now)) = (roots(identity), ParsedCertificate::try_from(certificate), now) else {
        return false;
    };
    let algorithms = provider().signature_verification_algorithms.all;
    verify_server_cert_signed_by_trust_anchor(&parsed, &roots, &[], now, algorithms).is_ok()
}

/// Accepts a server whose certificate chain ends in a CA with a pinned fingerprint. The server name does not
/// matter, because any node may admit a new one.
#[derive(Debug)]
struct PinnedAuthority {
    pinned: Vec<Fingerprint>,
    provider: Arc<CryptoProvider>,
}

impl ServerCertVerifier for PinnedAuthority {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let authority = intermediates
            .iter()
            .find(|certificate| self.pinned.contains(&Fingerprint::of(certificate)))
            .ok_or(CertificateError::UnknownIssuer)?;
        let mut roots = RootCertStore::empty();
        roots.add(authority.clone().into_owned())?;
        let algorithms = self.provider.signature_verification_algorithms.all;
        let end_entity = ParsedCertificate::try_from(end_entity)?;
        verify_server_cert_signed_by_trust_anchor(&end_entity, &roots, &[], now, algorithms)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _message: &[u8],
        _cert: &CertificateDer<'_>,
        _dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Err(rustls::PeerIncompatible::Tls12NotOffered.into())
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(message, cert, dss, &self.provider.signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}

/// Accepts every certificate. The inner verifier checks only the signature of the handshake.
#[derive(Debug)]
struct AnyCertificate(PinnedAuthority);

impl ServerCertVerifier for AnyCertificate {
    fn verify_server_cert(
        &self,
        _end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.0.verify_tls12_signature(message, cert, dss)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.0.verify_tls13_signature(message, cert, dss)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_verify_schemes()
    }
}
