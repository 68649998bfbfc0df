//! The cluster's certificate authority (CA) and the node certificates.
//!
//! A node certificate has two subject alternative names. The DNS name (`node-<id>.<cluster>.plenary`) is the TLS server
//! name, so connecting to the wrong node fails in the handshake. The URI `plenary://<cluster>/<role>/<id>` is what
//! [`PeerIdentity`] reads.

use std::fmt;
use std::str::FromStr;

use aws_lc_rs::digest;
use chrono::{DateTime, Datelike, Utc};
use plenary_directory::model::{NodeId, Timestamp};
use rcgen::{
    BasicConstraints, CertificateParams, CertificateSigningRequestParams, DistinguishedName, DnType,
    ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose, SanType,
};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, CertificateSigningRequestDer, PrivateKeyDer, PrivatePkcs8KeyDer};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

/// Validity of the CA certificate. The CA is not renewed automatically, so it has to outlive the cluster's hardware.
const AUTHORITY_DAYS: i64 = 3650;
/// Validity of a node certificate. It is short, so that a stolen certificate soon expires. Nodes renew early.
const NODE_DAYS: i64 = 30;
/// Certificates are backdated by this much, so that nodes with slow clocks accept them.
const BACKDATED_DAYS: i64 = 1;
const DAY_MILLIS: i64 = 24 * 60 * 60 * 1000;

/// Why a key or certificate can't be created, read or written.
#[derive(Debug, thiserror::Error)]
pub enum PkiError {
    /// A file of the identity can't be read or written.
    #[error("can't access {path}")]
    File {
        path: std::path::PathBuf,
        #[source]
        source: std::io::Error,
    },
    /// A file of the identity is damaged.
    #[error(
        "{path} is damaged ({what}): restore it from a backup, or join the cluster again with an empty data folder"
    )]
    Damaged {
        path: std::path::PathBuf,
        /// The expected content.
        what: &'static str,
    },
    /// A certificate is not for a node of a cluster.
    #[error("not a valid node certificate: {0}")]
    NotANode(&'static str),
    /// A step of a replacement does not fit the keys that the node uses.
    #[error("it uses other keys, so another replacement has reached it")]
    OtherKeys,
    /// A certificate or key could not be created or parsed.
    #[error("certificate operation failed")]
    Certificate(#[from] rcgen::Error),
    /// Certificate and key do not result in a valid TLS configuration.
    #[error("TLS rejects the node's certificate or key")]
    Tls(#[from] rustls::Error),
}

/// The permissions of a certificate's owner.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum NodeRole {
    /// Act as a node: Raft, relayed media, admitting other nodes.
    Node,
    /// Join the cluster, and nothing else.
    Joiner,
    /// Act as an operator. Operators use the admin socket of a node, so no endpoint between nodes accepts this role.
    Admin,
}

impl NodeRole {
    const ALL: [Self; 3] = [Self::Node, Self::Joiner, Self::Admin];

    /// The role's name in a certificate.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Node => "node",
            Self::Joiner => "joiner",
            Self::Admin => "admin",
        }
    }

    fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|role| role.as_str() == text)
    }
}

/// SHA-256 of a certificate or a public key in DER form.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Fingerprint([u8; 32]);

impl Fingerprint {
    /// Computes the fingerprint of a certificate.
    #[must_use]
    pub fn of(certificate: &CertificateDer<'_>) -> Self {
        Self::of_der(certificate)
    }

    /// Computes the fingerprint of the public key in a certificate; `None` if the certificate does not parse.
    pub(crate) fn of_key_in(certificate: &CertificateDer<'_>) -> Option<Self> {
        Some(Self::of_der(&webpki::EndEntityCert::try_from(certificate).ok()?.subject_public_key_info()))
    }

    fn of_der(der: &[u8]) -> Self {
        let mut bytes = [0; 32];
        bytes.copy_from_slice(digest::digest(&digest::SHA256, der).as_ref());
        Self(bytes)
    }

    pub(crate) const fn from_bytes(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    pub(crate) const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }
}

impl fmt::Display for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

impl FromStr for Fingerprint {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        from_hex(text.trim()).map(Self).ok_or("expected the 64 hexadecimal digits of `plenary cluster fingerprint`")
    }
}

impl TryFrom<String> for Fingerprint {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}

impl From<Fingerprint> for String {
    fn from(fingerprint: Fingerprint) -> Self {
        fingerprint.to_string()
    }
}

/// Parses 64 hexadecimal digits.
pub(super) fn from_hex(text: &str) -> Option<[u8; 32]> {
    if text.len() != 64 || !text.is_ascii() {
        return None;
    }
    let mut bytes = [0; 32];
    bytes[..16].copy_from_slice(&u128::from_str_radix(&text[..32], 16).ok()?.to_be_bytes());
    bytes[16..].copy_from_slice(&u128::from_str_radix(&text[32..], 16).ok()?.to_be_bytes());
    Some(bytes)
}

impl fmt::Debug for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The identity of a peer, from its verified certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct PeerIdentity {
    pub cluster: Uuid,
    pub node: NodeId,
    pub role: NodeRole,
}

impl PeerIdentity {
    /// The TLS server name of this node.
    #[must_use]
    pub fn server_name(&self) -> String {
        format!("node-{}.{}.plenary", self.node, self.cluster.as_simple())
    }

    fn uri(&self) -> String {
        format!("plenary://{}/{}/{}", self.cluster.as_simple(), self.role.as_str(), self.node)
    }

    /// Reads the identity from a certificate. TLS has verified the certificate before.
    ///
    /// # Errors
    /// [`PkiError::NotANode`] when the certificate does not name exactly one node.
    pub fn from_certificate(certificate: &CertificateDer<'_>) -> Result<Self, PkiError> {
        let parsed =
            webpki::EndEntityCert::try_from(certificate).map_err(|_| PkiError::NotANode("it can't be parsed"))?;
        let mut uris = parsed.valid_uri_names().filter_map(|uri| uri.strip_prefix("plenary://"));
        let (Some(path), None) = (uris.next(), uris.next()) else {
            return Err(PkiError::NotANode("expected one name of the form plenary://cluster/role/node"));
        };
        Self::parse(path).ok_or(PkiError::NotANode("its name is malformed or its role is unknown"))
    }

    fn parse(path: &str) -> Option<Self> {
        let mut parts = path.split('/');
        let cluster = Uuid::try_parse(parts.next()?).ok()?;
        let role = NodeRole::parse(parts.next()?)?;
        let node = parts.next()?.parse().ok()?;
        parts.next().is_none().then_some(Self { cluster, node, role })
    }
}

/// The private key of a node.
pub struct NodeKey(KeyPair);

impl NodeKey {
    /// Generates a new key (ECDSA P-256).
    ///
    /// # Errors
    /// When the system provides no random numbers.
    pub fn generate() -> Result<Self, PkiError> {
        Ok(Self(KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?))
    }

    /// Creates a certificate signing request (DER). It proves possession of the key and contains no other information.
    ///
    /// # Errors
    /// When signing fails.
    pub fn request(&self) -> Result<Vec<u8>, PkiError> {
        Ok(CertificateParams::default().serialize_request(&self.0)?.der().to_vec())
    }

    /// Reads the first key in a PEM text and ignores the rest.
    pub(crate) fn from_pem(pem: &str) -> Result<Self, PkiError> {
        let key = PrivatePkcs8KeyDer::from_pem_slice(pem.as_bytes());
        let key = key.map_err(|_| rcgen::Error::CouldNotParseKeyPair)?;
        Ok(Self(KeyPair::try_from(&key)?))
    }

    pub(crate) fn to_pem(&self) -> String {
        self.0.serialize_pem()
    }

    pub(crate) fn to_der(&self) -> PrivateKeyDer<'static> {
        PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(self.0.serialize_der()))
    }
}

impl fmt::Debug for NodeKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("NodeKey(..)")
    }
}

/// The certificate authority of a cluster. Every node has its key, so any node can admit another.
pub struct ClusterCa {
    cluster: Uuid,
    certificate: CertificateDer<'static>,
    issuer: Issuer<'static, KeyPair>,
}

impl ClusterCa {
    /// Creates the CA of a new cluster.
    ///
    /// # Errors
    /// When the system provides no random numbers.
    pub fn generate(cluster: Uuid, now: Timestamp) -> Result<Self, PkiError> {
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
        let mut params = validity(now, AUTHORITY_DAYS);
        params.distinguished_name = common_name(&format!("plenary cluster {}", cluster.as_simple()));
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        let certificate = params.self_signed(&key)?.der().clone();
        Ok(Self { cluster, certificate, issuer: Issuer::new(params, key) })
    }

    /// Loads the CA from its certificate and key.
    ///
    /// # Errors
    /// When the certificate or key does not parse.
    pub fn from_parts(cluster: Uuid, certificate: CertificateDer<'static>, key_pem: &str) -> Result<Self, PkiError> {
        let issuer = Issuer::from_ca_cert_der(&certificate, KeyPair::from_pem(key_pem)?)?;
        Ok(Self { cluster, certificate, issuer })
    }

    /// Issues the certificate of `node` for the key that signed `request` (DER). Other data in the request is ignored.
    ///
    /// # Errors
    /// When the request is malformed or its signature is wrong.
    pub fn issue(&self, node: NodeId, request: &[u8], now: Timestamp) -> Result<CertificateDer<'static>, PkiError> {
        let request = CertificateSigningRequestParams::from_der(&CertificateSigningRequestDer::from(request))?;
        let identity = PeerIdentity { cluster: self.cluster, node, role: NodeRole::Node };
        let mut params = validity(now, NODE_DAYS);
        params.distinguished_name = common_name(&format!("plenary node {node}"));
        params.subject_alt_names =
            vec![SanType::DnsName(identity.server_name().try_into()?), SanType::URI(identity.uri().try_into()?)];
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        params.use_authority_key_identifier_extension = true;
        Ok(params.signed_by(&request.public_key, &self.issuer)?.der().clone())
    }

    /// The id of the CA's cluster.
    #[must_use]
    pub const fn cluster(&self) -> Uuid {
        self.cluster
    }

    /// The CA's self-signed certificate.
    #[must_use]
    pub const fn certificate(&self) -> &CertificateDer<'static> {
        &self.certificate
    }

    /// The fingerprint that join tokens contain.
    #[must_use]
    pub fn fingerprint(&self) -> Fingerprint {
        Fingerprint::of(&self.certificate)
    }

    pub(crate) fn key_pem(&self) -> String {
        self.issuer.key().serialize_pem()
    }
}

impl fmt::Debug for ClusterCa {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClusterCa").field("cluster", &self.cluster).finish_non_exhaustive()
    }
}

/// Verifies that a certificate signing request (DER) parses and is signed by its own key.
pub(crate) fn check_request(request: &[u8]) -> Result<(), PkiError> {
    CertificateSigningRequestParams::from_der(&CertificateSigningRequestDer::from(request))?;
    Ok(())
}

/// Converts a certificate to PEM.
pub(crate) fn certificate_to_pem(certificate: &CertificateDer<'_>) -> String {
    use base64::Engine as _;
    let text = base64::engine::general_purpose::STANDARD.encode(certificate);
    let mut pem = String::from("-----BEGIN CERTIFICATE-----\n");
    for line in text.as_bytes().chunks(64) {
        pem.push_str(&String::from_utf8_lossy(line));
        pem.push('\n');
    }
    pem.push_str("-----END CERTIFICATE-----\n");
    pem
}

/// Reads the certificate in a PEM text.
pub(crate) fn certificate_from_pem(pem: &str) -> Option<CertificateDer<'static>> {
    CertificateDer::from_pem_slice(pem.as_bytes()).ok()
}

fn common_name(name: &str) -> DistinguishedName {
    let mut names = DistinguishedName::new();
    names.push(DnType::CommonName, name);
    names
}

fn validity(now: Timestamp, days: i64) -> CertificateParams {
    let mut params = CertificateParams::default();
    if let Some((year, month, day)) = date(now.millis() - BACKDATED_DAYS * DAY_MILLIS) {
        params.not_before = rcgen::date_time_ymd(year, month, day);
    }
    if let Some((year, month, day)) = date(now.millis() + days * DAY_MILLIS) {
        params.not_after = rcgen::date_time_ymd(year, month, day);
    }
    params
}

/// When to renew a node certificate issued at `issued`: once only a third of its validity is left.
pub(crate) fn renewal_time(issued: Timestamp) -> Timestamp {
    Timestamp::from_millis(issued.millis().saturating_add(NODE_DAYS * DAY_MILLIS / 3 * 2))
}

/// The UTC date of a time; `None` if the calendar can't represent it.
fn date(millis: i64) -> Option<(i32, u8, u8)> {
    let date = DateTime::<Utc>::from_timestamp_millis(millis)?.date_naive();
    Some((date.year(), u8::try_from(date.month()).ok()?, u8::try_from(date.day()).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp::from_millis(1_790_000_000_000);

    #[test]
    fn a_node_key_uses_p256_whatever_the_default_of_rcgen() {
        assert_eq!(NodeKey::generate().unwrap().0.algorithm(), &rcgen::PKCS_ECDSA_P256_SHA256);
    }

    #[test]
    fn a_certificate_names_its_node() {
        let cluster = Uuid::from_u128(7);
        let ca = ClusterCa::generate(cluster, NOW).unwrap();
        let request = NodeKey::generate().unwrap().request().unwrap();
        let certificate = ca.issue(NodeId::new(42), &request, NOW).unwrap();
        let identity = PeerIdentity::from_certificate(&certificate).unwrap();
        assert_eq!(identity, PeerIdentity { cluster, node: NodeId::new(42), role: NodeRole::Node });
        assert_eq!(identity.server_name(), "node-42.00000000000000000000000000000007.plenary");
    }

    #[test]
    fn a_certificate_without_a_node_name_is_no_identity() {
        let ca = ClusterCa::generate(Uuid::from_u128(7), NOW).unwrap();
        assert!(matches!(PeerIdentity::from_certificate(ca.certificate()), Err(PkiError::NotANode(_))));
    }

    #[test]
    fn malformed_names_are_refused() {
        let cluster = Uuid::from_u128(7).as_simple().to_string();
        for path in ["", "x/node/1", &cluster, &format!("{cluster}/guest/1"), &format!("{cluster}/node/1/2")] {
            assert_eq!(PeerIdentity::parse(path), None, "{path}");
        }
    }

    #[test]
    fn a_request_with_a_broken_signature_is_refused() {
        let ca = ClusterCa::generate(Uuid::from_u128(7), NOW).unwrap();
        let mut request = NodeKey::generate().unwrap().request().unwrap();
        let last = request.len() - 1;
        request[last] ^= 1;
        assert!(ca.issue(NodeId::new(1), &request, NOW).is_err());
    }

    #[test]
    fn a_certificate_survives_pem() {
        let ca = ClusterCa::generate(Uuid::from_u128(7), NOW).unwrap();
        let pem = certificate_to_pem(ca.certificate());
        assert_eq!(certificate_from_pem(&pem).as_ref(), Some(ca.certificate()));
    }
}
