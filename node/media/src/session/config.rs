//! The configuration of the `Rtc` of each session.

use std::sync::Arc;
use std::time::Instant;

use plenary_codec::av1::dependency;
use str0m::config::DtlsCert;
use str0m::net::TcpType;
use str0m::rtp::{Extension, ExtensionMap};
use str0m::{Candidate, Rtc, RtcConfig};

use super::channels;
use super::sdp::formats;
use crate::io::HostCandidate;
use crate::message::Lane;
use crate::srtp::keys::provider;

/// The maximum size of a data channel message in bytes.
#[expect(clippy::cast_possible_truncation, reason = "it is a few thousand")]
const MAX_MESSAGE_SIZE: u32 = Lane::Reliable.longest() as u32;

/// The configuration that all sessions of a worker share.
#[derive(Debug, Clone)]
pub(crate) struct RtcTemplate {
    config: RtcConfig,
    host_candidates: Vec<HostCandidate>,
}

impl RtcTemplate {
    /// All sessions share one certificate, because generating a key costs more than the rest of a handshake.
    pub(crate) fn new(certificate: DtlsCert, host_candidates: Vec<HostCandidate>) -> Self {
        let mut extensions = ExtensionMap::empty();
        extensions.set(1, Extension::AudioLevel);
        extensions.set(3, Extension::TransportSequenceNumber);
        extensions.set(4, Extension::RtpMid);
        extensions.set(5, Extension::with_serializer(dependency::URI, dependency::Serializer));
        extensions.set(10, Extension::RtpStreamId);
        extensions.set(11, Extension::RepairedRtpStreamId);
        let mut config = RtcConfig::new()
            .set_crypto_provider(Arc::new(provider()))
            .set_dtls_cert(certificate)
            .set_ice_lite(true)
            .set_rtp_mode(true)
            .set_extension_map(extensions)
            .set_sctp_max_buffered_amount(channels::MAX_BUFFERED)
            // RFC 8841 §6: browsers do not send longer messages than this.
            .set_sctp_max_message_size(MAX_MESSAGE_SIZE);
        formats::enable(config.codec_config());
        Self { config, host_candidates }
    }

    /// The same configuration with another maximum size of data channel messages, in bytes.
    pub(crate) fn with_message_size(&self, bytes: usize) -> Self {
        let config = self.config.clone().set_sctp_max_message_size(u32::try_from(bytes).unwrap_or(u32::MAX));
        Self { config, host_candidates: self.host_candidates.clone() }
    }

    /// Creates an `Rtc` with our host candidates.
    pub(crate) fn build(&self, now: Instant) -> Rtc {
        let mut rtc = self.config.clone().build(now);
        for host_candidate in &self.host_candidates {
            let candidate = match *host_candidate {
                HostCandidate::Udp(address) => Candidate::host(address, "udp"),
                HostCandidate::Tcp(address) => {
                    Candidate::builder().tcp().host(address).tcptype(TcpType::Passive).build()
                }
            };
            match candidate {
                Ok(candidate) => {
                    rtc.add_local_candidate(candidate);
                }
                Err(error) => tracing::warn!(%error, "an address can't be used as an ICE candidate; bind another one"),
            }
        }
        rtc
    }
}

/// Generates the certificate that all sessions of a process share.
///
/// # Panics
///
/// If the cryptographic library can't generate a key, which does not happen in practice.
#[must_use]
pub fn generate_certificate() -> DtlsCert {
    provider().dtls_provider.generate_certificate().expect("aws-lc makes ECDSA certificates")
}
