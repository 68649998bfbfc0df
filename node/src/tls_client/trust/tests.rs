//! Handshakes in memory. `tests/providers/ldap.py` has the certificates that OpenSSL makes.

use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, date_time_ymd};
use rustls::pki_types::PrivateKeyDer;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::version::{TLS12, TLS13};
use rustls::{ServerConfig, SupportedProtocolVersion};
use tokio_rustls::{TlsAcceptor, TlsConnector};

use super::*;

const HOST: &str = "dc1.school.example";

/// Like `openssl req -x509`, it marks the certificate as an authority.
fn authority(common_name: &str, alternative_names: &[&str]) -> CertificateParams {
    let names: Vec<String> = alternative_names.iter().map(|name| (*name).to_owned()).collect();
    let mut params = CertificateParams::new(names).unwrap();
    params.distinguished_name.push(DnType::CommonName, common_name);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params
}

fn self_signed(params: &CertificateParams, key: &KeyPair) -> CertificateDer<'static> {
    params.self_signed(key).unwrap().der().clone()
}

async fn handshake(
    version: &'static SupportedProtocolVersion,
    trusted: &[&CertificateDer<'static>],
    presented: &CertificateDer<'static>,
    key: &KeyPair,
) -> Result<(), String> {
    let key = aws_lc_rs::sign::any_supported_type(&PrivateKeyDer::try_from(key.serialize_der()).unwrap()).unwrap();
    let resolver = SingleCertAndKey::from(CertifiedKey::new(vec![presented.clone()], key));
    let server = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()));
    let server = server.with_protocol_versions(&[version]).unwrap().with_no_client_auth();
    let server = TlsAcceptor::from(Arc::new(server.with_cert_resolver(Arc::new(resolver))));
    let client = TlsConnector::from(Arc::new(settings(trusted.iter().map(|one| (*one).clone()).collect())));
    let (near, far) = tokio::io::duplex(16_384);
    let (connected, _accepted) = tokio::join!(client.connect(HOST.try_into().unwrap(), near), server.accept(far));
    connected.map(drop).map_err(|error| format!("{error:?}"))
}

/// Asserts the outcome for both versions of TLS. `refusal` is part of the error.
async fn expect(
    refusal: Option<&str>,
    trusted: &[&CertificateDer<'static>],
    presented: &CertificateDer<'static>,
    key: &KeyPair,
) {
    for version in [&TLS12, &TLS13] {
        match (handshake(version, trusted, presented, key).await, refusal) {
            (Ok(()), None) => {}
            (Err(error), Some(refusal)) if error.contains(refusal) => {}
            (outcome, _) => panic!("{version:?}: expected {refusal:?}, got {outcome:?}"),
        }
    }
}

#[tokio::test]
async fn a_trusted_certificate_needs_only_the_right_name_and_dates() {
    let (mut expired, mut early) = (authority(HOST, &[]), authority(HOST, &[]));
    expired.not_after = date_time_ymd(2020, 1, 1);
    early.not_before = date_time_ymd(4000, 1, 1);
    let table = [
        (authority("Server", &[HOST]), None),
        (authority("Server", &["*.school.example"]), None),
        (authority("DC1.School.example", &[]), None),
        (authority("other.example", &[]), Some("NotValidForName")),
        (authority(HOST, &["other.example"]), Some("NotValidForName")),
        (expired, Some("Expired")),
        (early, Some("NotValidYet")),
    ];
    let key = KeyPair::generate().unwrap();
    for (params, refusal) in table {
        let own = self_signed(&params, &key);
        expect(refusal, &[&own], &own, &key).await;
    }
}

#[tokio::test]
async fn neither_a_similar_certificate_nor_a_copy_without_the_key_is_accepted() {
    let (key, other_key) = (KeyPair::generate().unwrap(), KeyPair::generate().unwrap());
    let params = authority(HOST, &[HOST]);
    let (own, similar) = (self_signed(&params, &key), self_signed(&params, &other_key));
    expect(Some("UnknownIssuer"), &[&own], &similar, &other_key).await;
    expect(Some("UnknownIssuer"), &[], &own, &key).await;
    expect(Some("BadSignature"), &[&own], &own, &other_key).await;
}

#[tokio::test]
async fn an_authority_vouches_only_for_alternative_names() {
    let (params, root_key, key) = (authority("Root", &[]), KeyPair::generate().unwrap(), KeyPair::generate().unwrap());
    let (root, issuer) = (self_signed(&params, &root_key), Issuer::new(params, root_key));
    let issue = |names: &[&str]| {
        let mut params = authority(HOST, names);
        params.is_ca = IsCa::ExplicitNoCa;
        params.signed_by(&key, &issuer).unwrap().der().clone()
    };
    let (named, unnamed) = (issue(&[HOST]), issue(&[]));
    expect(None, &[&root], &named, &key).await;
    expect(Some("BadSignature"), &[&root], &named, &KeyPair::generate().unwrap()).await;
    expect(Some("UnknownIssuer"), &[], &named, &key).await;
    expect(Some("NotValidForName"), &[&root], &unnamed, &key).await;
    expect(None, &[&unnamed], &unnamed, &key).await;
}

#[tokio::test]
async fn a_trusted_server_vouches_for_no_other() {
    let (own_key, other_key) = (KeyPair::generate().unwrap(), KeyPair::generate().unwrap());
    let mut server = authority("dc2.school.example", &[]);
    server.is_ca = IsCa::ExplicitNoCa;
    let trusted = self_signed(&server, &own_key);
    let other = CertificateParams::new([HOST.to_owned()]).unwrap();
    let other = other.signed_by(&other_key, &Issuer::new(server, own_key)).unwrap();
    expect(Some("UnknownIssuer"), &[&trusted], other.der(), &other_key).await;
}

#[test]
fn a_file_is_pem_or_der() {
    let made = authority(HOST, &[]).self_signed(&KeyPair::generate().unwrap()).unwrap();
    for bytes in [made.pem().as_bytes(), made.der().as_ref()] {
        assert_eq!(in_file(bytes).unwrap(), [made.der().clone()]);
    }
    for bytes in [&made.der()[..100], b"-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n".as_slice()] {
        assert!(in_file(bytes).unwrap_err().contains("openssl"));
    }
}
