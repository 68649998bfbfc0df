//! Certificates from files, as TLS clients see them. `tests/certificates` tests ACME with real nodes.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair, date_time_ymd};
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use tempfile::TempDir;
use tokio_rustls::{TlsAcceptor, TlsConnector};

use super::*;
use crate::config::Tls;

const NAME: &str = "meet.test";

/// A certificate under an intermediate authority, in PEM format.
struct Issued {
    root: String,
    intermediate: String,
    leaf: String,
    key: String,
}

impl Issued {
    fn new() -> Self {
        Self::until(2999)
    }

    fn until(year: i32) -> Self {
        let authority = |name: &str| {
            let mut params = CertificateParams::default();
            params.distinguished_name.push(DnType::CommonName, name);
            params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
            params
        };
        let root = CertifiedIssuer::self_signed(authority("root"), KeyPair::generate().unwrap()).unwrap();
        let middle = CertifiedIssuer::signed_by(authority("middle"), KeyPair::generate().unwrap(), &root).unwrap();
        let (mut params, key) = (CertificateParams::new([NAME.to_owned()]).unwrap(), KeyPair::generate().unwrap());
        params.not_after = date_time_ymd(year, 1, 1);
        let leaf = params.signed_by(&key, &middle).unwrap().pem();
        Self { root: root.pem(), intermediate: middle.pem(), leaf, key: key.serialize_pem() }
    }

    fn chain(&self) -> String {
        format!("{}{}", self.leaf, self.intermediate)
    }

    fn write(&self, folder: &Path) {
        fs::create_dir_all(folder).unwrap();
        fs::write(folder.join("chain.pem"), self.chain()).unwrap();
        fs::write(folder.join("key.pem"), &self.key).unwrap();
    }

    /// Whether a client that trusts only this root completes a handshake.
    async fn is_served(&self, certificates: &Arc<Certificates>, sends_name: bool) -> bool {
        crate::install_crypto();
        let mut roots = RootCertStore::empty();
        roots.add(CertificateDer::from_pem_slice(self.root.as_bytes()).unwrap()).unwrap();
        let mut client = ClientConfig::builder_with_provider(Arc::new(default_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots)
            .with_no_client_auth();
        client.enable_sni = sends_name;
        let server = ServerConfig::builder_with_provider(Arc::new(default_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_cert_resolver(Arc::clone(certificates) as _);
        let (near, far) = tokio::io::duplex(1 << 16);
        let connecting = TlsConnector::from(Arc::new(client)).connect(NAME.try_into().unwrap(), near);
        tokio::join!(connecting, TlsAcceptor::from(Arc::new(server)).accept(far)).0.is_ok()
    }
}

fn config(folder: &Path) -> Config {
    let (certificate, key) = (folder.join("chain.pem"), folder.join("key.pem"));
    Config { tls: Tls { domain: NAME.to_owned(), certificate, key, ..Tls::default() }, ..Config::default() }
}

/// Opens files with these contents. Without a key, `tls.key` is not set.
fn open(chain: &str, key: Option<&str>) -> anyhow::Result<Arc<Certificates>> {
    let folder = TempDir::new().unwrap();
    let mut config = config(folder.path());
    fs::write(&config.tls.certificate, chain).unwrap();
    match key {
        Some(key) => fs::write(&config.tls.key, key).unwrap(),
        None => config.tls.key.clear(),
    }
    Certificates::open(&config)
}

fn openssl(folder: &Path, arguments: &str) -> String {
    let output = Command::new("openssl").args(arguments.split(' ')).current_dir(folder).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

#[tokio::test]
async fn files_are_accepted_as_people_have_them() {
    let issued = Issued::new();
    let Issued { root, intermediate, leaf, key } = &issued;
    let windows = |text: &str| format!("\u{feff}{}", text.replace('\n', "\r\n"));
    for (chain, key) in [
        (issued.chain(), Some(key.clone())),
        (windows(leaf) + &windows(intermediate), Some(windows(key))),
        (format!("{root}{intermediate}{leaf}"), Some(key.clone())),
        (format!("Bag Attributes\n{key}{}{}", leaf.trim_end(), intermediate.replace('\n', "\n  ")), None),
    ] {
        let certificates = open(&chain, key.as_deref()).unwrap();
        certificates.until_available().await;
        assert!(issued.is_served(&certificates, true).await && issued.is_served(&certificates, false).await, "{chain}");
        assert_eq!(certificates.status()[0].problem, None);
    }
}

#[test]
fn keys_from_openssl_are_accepted_unless_they_are_encrypted() {
    let folder = TempDir::new().unwrap();
    let run = |arguments: &str| openssl(folder.path(), arguments);
    for (kind, label) in [("rsa:2048", "RSA"), ("ec -pkeyopt ec_paramgen_curve:P-384", "EC")] {
        let chain = run(&format!("req -x509 -newkey {kind} -nodes -keyout key.pem -subj /CN=a"));
        let traditional = run("pkey -in key.pem -traditional");
        assert!(traditional.contains(&format!("BEGIN {label} PRIVATE KEY")));
        for key in [traditional, run("pkey -in key.pem")] {
            open(&chain, Some(&key)).unwrap();
        }
        for format in ["", " -traditional"] {
            let encrypted = run(&format!("pkey -in key.pem -aes256 -passout pass:secret{format}"));
            let error = open(&(encrypted + &chain), None).unwrap_err().to_string();
            assert!(error.contains("decrypt it with"), "{error}");
        }
    }
}

#[test]
fn a_refusal_names_the_file_and_the_fix() {
    let (issued, other) = (Issued::new(), Issued::new());
    let chain = issued.chain();
    for (chain, key, setting, words) in [
        (&chain[..], Some(&other.key[..]), "`tls.key`", "does not belong to the certificate"),
        (&chain, Some(&issued.key[..100]), "`tls.key`", "incomplete"),
        (&chain, None, "`tls.certificate`", "set `tls.key`"),
        (&chain[..chain.len() - 100], Some(&issued.key), "`tls.certificate`", "incomplete"),
        (&issued.key, Some(&chain), "`tls.certificate`", "no certificate in PEM or DER format"),
    ] {
        let error = open(chain, key).unwrap_err().to_string();
        assert!(error.starts_with(setting) && error.contains(words), "{error}");
    }
    let missing = Certificates::open(&config(&TempDir::new().unwrap().path().join("missing"))).unwrap_err().to_string();
    assert!(missing.contains("missing/chain.pem can't be read"), "{missing}");
}

#[test]
fn an_expired_certificate_and_a_wrong_name_are_served_and_reported() {
    let folder = TempDir::new().unwrap();
    Issued::until(2020).write(folder.path());
    let mut config = config(folder.path());
    config.tls.node_domain = "node.test".to_owned();
    let certificates = Certificates::open(&config).unwrap();
    let warnings = warnings(&State::default(), NodeId::new(1), Some(&certificates));
    assert!(warnings[0].1.contains("meet.test expired at 2020-01-01T00:00:00Z: replace the files"), "{warnings:?}");
    assert!(warnings[1].1.contains("not valid for node.test"), "{warnings:?}");
}

#[tokio::test]
async fn changed_files_are_served_once_they_are_complete() {
    let (folder, [first, second, third]) = (TempDir::new().unwrap(), [(); 3].map(|()| Issued::new()));
    let path = |name: &str| folder.path().join(name);
    first.write(&path("1"));
    symlink("1", path("live")).unwrap();
    let certificates = Certificates::open(&config(&path("live"))).unwrap();

    for chain in [&second.chain()[..200], &second.chain()] {
        fs::write(path("live/chain.pem"), chain).unwrap();
        let before = certificates.status();
        certificates.reload_files();
        assert_eq!(certificates.status(), before, "a replacement may be in progress");
        certificates.reload_files();
        assert!(first.is_served(&certificates, true).await);
        assert!(certificates.status()[0].problem.as_ref().unwrap().contains("the previous certificate stays in use"));
    }
    fs::write(path("live/key.pem"), &second.key).unwrap();
    certificates.reload_files();
    assert!(second.is_served(&certificates, true).await);
    assert_eq!(certificates.status()[0].problem, None);

    // Kubernetes and certbot replace a symbolic link.
    third.write(&path("3"));
    symlink("3", path("next")).unwrap();
    fs::rename(path("next"), path("live")).unwrap();
    certificates.reload_files();
    assert!(third.is_served(&certificates, true).await);
}
