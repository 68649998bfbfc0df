//! Closes the connections that only revoked keys have authenticated. TLS checks a certificate once, in the handshake.

use quinn::VarInt;

use super::accept::{peer_certificate, peer_key};
use super::pki::Fingerprint;
use super::{ControlLink, Identity, MediaLink, tls};

/// QUIC application error code: the peer's certificate is from a CA that was replaced.
const REVOKED: VarInt = VarInt::from_u32(0x4b);

/// Closes each connection whose peer has neither one of the `confirmed` keys nor a certificate that is accepted now.
/// Connections with a confirmed key stay open, so that relayed media is not interrupted.
pub(crate) fn close_revoked(identity: &Identity, control: &ControlLink, media: &MediaLink, confirmed: &[Fingerprint]) {
    for connection in control.connections().into_iter().chain(media.connections()) {
        let is_kept = connection.close_reason().is_some()
            || peer_key(&connection).is_some_and(|key| confirmed.contains(&key))
            || peer_certificate(&connection).is_some_and(|certificate| tls::accepts(identity, &certificate));
        if !is_kept {
            tracing::info!(remote = %connection.remote_address(), "closing a connection that used the old keys");
            connection.close(REVOKED, b"the cluster's keys were replaced");
        }
    }
}
