//! TLS-ALPN-01 challenges (RFC 8737). They are in the directory, because the authority may connect to any node.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use plenary_cluster::raft::Rpc;
use plenary_directory::directory::Directory;
use plenary_directory::model::NodeStatus;
use rcgen::{CertificateParams, CustomExtension, KeyPair};
use rustls::crypto::aws_lc_rs::sign::any_ecdsa_type;
use rustls::pki_types::PrivateKeyDer;
use rustls::sign::CertifiedKey;

use crate::link::request_tag;

/// How long an order waits for a node. A node that takes longer is probably down.
const NODE_TIMEOUT: Duration = Duration::from_secs(10);

/// The self-signed certificate that proves control of `domain`.
pub(super) fn certificate(domain: &str, digest: &[u8; 32]) -> Option<Arc<CertifiedKey>> {
    let mut params = CertificateParams::new([domain.to_owned()]).ok()?;
    params.custom_extensions.push(CustomExtension::new_acme_identifier(digest));
    let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).ok()?;
    let certificate = params.self_signed(&key).ok()?;
    let key = any_ecdsa_type(&PrivateKeyDer::Pkcs8(key.serialize_der().into())).ok()?;
    Some(Arc::new(CertifiedKey::new(vec![certificate.der().clone()], key)))
}

/// Waits until the other live nodes have applied the log up to `revision`, or have failed to respond.
pub(super) async fn until_applied(directory: &dyn Directory, rpc: &dyn Rpc, revision: u64) {
    let (state, own) = (directory.read_local(), directory.status().node);
    let request = Bytes::from([&[request_tag::CHALLENGE][..], &revision.to_be_bytes()].concat());
    let others: Vec<_> = state.nodes().filter(|node| node.id != own && node.status == NodeStatus::Up).collect();
    let mut calls = Vec::new();
    for node in &others {
        calls.push(rpc.call(node.id, node.addresses.control, request.clone(), NODE_TIMEOUT));
    }
    let responses = join_all(calls).await;
    for (node, response) in others.iter().zip(responses) {
        if let Err(error) = response {
            tracing::info!(node = %node.id, %error, "a node did not confirm a step of a certificate order");
        }
    }
}

/// Handles the request of [`until_applied`].
pub(crate) async fn answer(directory: &dyn Directory, request: Bytes) -> Result<Bytes, String> {
    let revision = request[1..].try_into().map(u64::from_be_bytes).map_err(|_| "the request is malformed")?;
    directory.read_at_least(revision).await.map(|_| Bytes::new()).map_err(|error| error.to_string())
}
