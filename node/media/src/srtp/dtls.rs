//! The DTLS provider for sessions. It wraps the implementation that str0m uses by default, and adds two things: it
//! records the SRTP keys ([`keys`]), and as a DTLS 1.2 server, the role for almost all clients, it accepts RSA
//! certificates ([`request`]).
//!
//! str0m authenticates the certificate: it compares the fingerprint with the one in the session description.

use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;

use dimpl::{Config, Dtls};
use str0m::crypto::CryptoError;
use str0m::crypto::dtls::{
    DtlsCert, DtlsImplError, DtlsInstance, DtlsOutput, DtlsProvider, DtlsVersion, ProtocolVersion,
};

use super::keys;

mod request;
#[cfg(test)]
mod tests;
mod transcript;

/// The maximum length of a client certificate in bytes. `dimpl` panics when a certificate is longer than its output
/// buffer, and str0m's buffer has only 2,000 bytes, too few for a certificate with a large RSA key.
const MAX_CERTIFICATE: usize = 1 << 14;

/// Caches the configurations, which all sessions share. Building a configuration self-tests all cryptographic
/// algorithms, with a key exchange on every curve. Doing that per session would be a third of the cost of a join.
#[derive(Debug)]
pub(super) struct Provider(Mutex<Option<Shared>>);

#[derive(Debug, Clone)]
struct Shared {
    /// The datagram size that the configurations are for.
    mtu: Option<usize>,
    /// The configuration for a DTLS 1.2 server, whose certificate request is replaced.
    server: Arc<Config>,
    /// The configuration for all other roles and versions.
    plain: Arc<Config>,
}

impl Shared {
    fn new(mtu: Option<usize>) -> Result<Self, DtlsImplError> {
        // ICE has already verified the client's address, so a cookie exchange would add nothing.
        let builder = |mtu| {
            let builder = Config::builder().use_server_cookie(false);
            if let Some(mtu) = mtu { builder.mtu(mtu) } else { builder }
        };
        let server = builder(mtu.map(|mtu| mtu.saturating_sub(request::GROWTH)));
        let server = Arc::new(server.with_crypto_provider(transcript::provider()).build()?);
        Ok(Self { mtu, server, plain: Arc::new(builder(mtu).build()?) })
    }
}

impl Provider {
    pub(super) const fn new() -> Self {
        Self(Mutex::new(None))
    }

    fn shared(&self, mtu: Option<usize>) -> Result<Shared, CryptoError> {
        let mut shared = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(shared) = shared.as_ref().filter(|shared| shared.mtu == mtu) {
            return Ok(shared.clone());
        }
        let made = Shared::new(mtu).map_err(|error| CryptoError::Other(error.to_string()))?;
        Ok(shared.insert(made).clone())
    }
}

impl DtlsProvider for Provider {
    fn generate_certificate(&self) -> Option<DtlsCert> {
        dimpl::certificate::generate_self_signed_certificate().ok()
    }

    fn new_dtls(
        &self,
        certificate: &DtlsCert,
        now: Instant,
        version: DtlsVersion,
        mtu: Option<usize>,
    ) -> Result<Box<dyn DtlsInstance>, CryptoError> {
        let (Shared { server, plain, .. }, certificate) = (self.shared(mtu)?, certificate.clone());
        Ok(Box::new(match version {
            DtlsVersion::Dtls12 => Instance {
                dtls: Dtls::new_12(server, certificate.clone(), now),
                may_request: true,
                client: Some((plain, certificate, now)),
            },
            DtlsVersion::Dtls13 => Instance::plain(Dtls::new_13(plain, certificate, now)),
            DtlsVersion::Auto | _ => Instance::plain(Dtls::new_auto(plain, certificate, now)),
        }))
    }
}

struct Instance {
    dtls: Dtls,
    /// Whether the next datagram may contain a certificate request to replace.
    may_request: bool,
    /// The parameters for becoming a DTLS client, kept until the role is known.
    client: Option<(Arc<Config>, DtlsCert, Instant)>,
}

impl Instance {
    const fn plain(dtls: Dtls) -> Self {
        Self { dtls, may_request: false, client: None }
    }
}

impl fmt::Debug for Instance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Instance").field("may_request", &self.may_request).finish_non_exhaustive()
    }
}

impl DtlsInstance for Instance {
    fn set_active(&mut self, active: bool) {
        let client = self.client.take();
        if let Some((config, certificate, now)) = client.filter(|_| active) {
            *self = Self::plain(Dtls::new_12(config, certificate, now));
        }
        self.dtls.set_active(active);
    }

    fn handle_packet(&mut self, packet: &[u8]) -> Result<(), DtlsImplError> {
        self.dtls.handle_packet(packet)
    }

    fn poll_output<'a>(&mut self, buffer: &'a mut [u8]) -> DtlsOutput<'a> {
        let output = if self.may_request {
            let mut polled = vec![0; MAX_CERTIFICATE];
            replace(self.dtls.poll_output(&mut polled), buffer)
        } else {
            self.dtls.poll_output(buffer)
        };
        if let DtlsOutput::KeyingMaterial(material, profile) = &output {
            keys::record(material, *profile, self.dtls.is_active());
            // Without keys, str0m can't reuse a nonce and allocates no ciphers. They follow `Connected`, whose
            // repetition it ignores.
            return DtlsOutput::Connected;
        }
        self.may_request &= !matches!(output, DtlsOutput::Connected);
        output
    }

    fn handle_timeout(&mut self, now: Instant) -> Result<(), DtlsImplError> {
        self.dtls.handle_timeout(now)
    }

    fn send_application_data(&mut self, data: &[u8]) -> Result<usize, DtlsImplError> {
        self.dtls.send_application_data(data)
    }

    fn is_active(&self) -> bool {
        self.dtls.is_active()
    }

    fn protocol_version(&self) -> Option<ProtocolVersion> {
        self.dtls.protocol_version()
    }

    fn is_closing(&self) -> bool {
        self.dtls.is_closing()
    }

    fn is_closed(&self) -> bool {
        self.dtls.is_closed()
    }

    fn close(&mut self) -> Result<(), DtlsImplError> {
        self.dtls.close()
    }
}

/// Copies an output into `buffer`, and replaces the certificate request in a datagram.
fn replace<'a>(output: DtlsOutput<'_>, buffer: &'a mut [u8]) -> DtlsOutput<'a> {
    match output {
        DtlsOutput::Packet(datagram) => fill(buffer, &request::replace_in_datagram(datagram), DtlsOutput::Packet),
        DtlsOutput::PeerCert(certificate) => fill(buffer, certificate, DtlsOutput::PeerCert),
        DtlsOutput::ApplicationData(data) => fill(buffer, data, DtlsOutput::ApplicationData),
        DtlsOutput::BufferTooSmall { needed } => DtlsOutput::BufferTooSmall { needed },
        DtlsOutput::Timeout(at) => DtlsOutput::Timeout(at),
        DtlsOutput::Connected => DtlsOutput::Connected,
        DtlsOutput::KeyingMaterial(material, profile) => DtlsOutput::KeyingMaterial(material, profile),
        DtlsOutput::CloseNotify => DtlsOutput::CloseNotify,
        other => unreachable!("str0m does not use {other:?} either"),
    }
}

fn fill<'a>(buffer: &'a mut [u8], bytes: &[u8], output: fn(&'a [u8]) -> DtlsOutput<'a>) -> DtlsOutput<'a> {
    let Some(filled) = buffer.get_mut(..bytes.len()) else {
        return DtlsOutput::BufferTooSmall { needed: bytes.len() };
    };
    filled.copy_from_slice(bytes);
    output(filled)
}
