//! A process can name its authorities only before its first connection, so this test has a program of its own.

use std::sync::Arc;

use plenary_participant::{Signalling, TrustError, use_tls_settings};
use rustls::crypto::aws_lc_rs;
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;
use tokio_tungstenite::accept_async;

#[tokio::test]
async fn a_node_behind_https_is_reached_if_its_authority_is_named() {
    let key = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let secret = rustls::pki_types::PrivateKeyDer::try_from(key.signing_key.serialize_der()).unwrap();
    let server = rustls::ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![key.cert.der().clone()], secret)
        .unwrap();
    let listener = TcpListener::bind(("127.0.0.1", 0)).await.unwrap();
    let url = format!("https://localhost:{}/", listener.local_addr().unwrap().port());
    let acceptor = TlsAcceptor::from(Arc::new(server));
    let node = async {
        let (stream, _) = listener.accept().await.unwrap();
        accept_async(acceptor.accept(stream).await.unwrap()).await.unwrap()
    };

    let mut roots = rustls::RootCertStore::empty();
    roots.add(key.cert.der().clone()).unwrap();
    let client = rustls::ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()));
    let client = client.with_safe_default_protocol_versions().unwrap().with_root_certificates(roots);
    let client = Arc::new(client.with_no_client_auth());
    use_tls_settings(Arc::clone(&client)).unwrap();
    let (connected, _node) = tokio::join!(Signalling::connect(&url), node);
    connected.unwrap();
    assert!(matches!(use_tls_settings(client), Err(TrustError::TooLate)));
}
