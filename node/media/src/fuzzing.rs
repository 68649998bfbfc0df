//! Gives the fuzzers (`tests/fuzz`) access to the RTP, RTCP and SRTP parsers, whose input normally has to be authentic.

use std::time::{Duration, Instant, SystemTime};

use str0m::crypto::dtls::SrtpProfile;

use crate::bandwidth::Estimator;
use crate::rtcp::wallclock::WallClock;
use crate::rtcp::{self, Feedback};
use crate::rtp::Header;
use crate::srtp::keys::SrtpKeys;
use crate::srtp::{Opened, Opener, Sealer};

/// The assumed round-trip time, since there are no reports to measure it.
const ROUND_TRIP: Duration = Duration::from_millis(100);

/// Handles a compound RTCP packet like a session does after decryption. Returns the number of packets and streams that
/// it refers to, not counting transport-wide feedback.
pub fn handle_rtcp(now: Instant, estimator: &mut Estimator, compound: &[u8]) -> usize {
    let wallclock = WallClock::new(now, SystemTime::UNIX_EPOCH);
    let mut named = 0;
    rtcp::read(compound, |feedback| match feedback {
        Feedback::Report(block) => {
            wallclock.round_trip(now, block.last_report, block.since_last_report);
            named += 1;
        }
        Feedback::Nack { first, others, .. } => named += rtcp::nacked(first, others).count(),
        Feedback::Keyframe { .. } | Feedback::Reference { .. } => named += 1,
        Feedback::Transport(feedback) => estimator.handle_feedback(now, ROUND_TRIP, feedback.arrivals()),
    });
    named + rtcp::receiver::sender_reports(compound).filter(|info| info.time() >= SystemTime::UNIX_EPOCH).count()
}

/// Parses an RTP header, and returns the length of its extensions' data.
#[must_use]
pub fn read_rtp(packet: &[u8]) -> usize {
    Header::read(packet).iter().flat_map(Header::extensions).map(|(_, data)| data.len()).sum()
}

/// A client that encrypts, and the session that decrypts its packets.
#[derive(Debug)]
pub struct SrtpPair(Sealer, Opener);

impl SrtpPair {
    /// A pair for each protection profile.
    #[must_use]
    pub fn all() -> [Self; 3] {
        [SrtpProfile::AES128_CM_SHA1_80, SrtpProfile::AEAD_AES_128_GCM, SrtpProfile::AEAD_AES_256_GCM].map(|profile| {
            let material: Vec<u8> = (0..).take(profile.keying_material_len()).collect();
            let keys = |client| SrtpKeys::new(&material, profile, client).expect("the profile is supported");
            Self(Sealer::new(&keys(true)), Opener::new(&keys(false)))
        })
    }

    /// Encrypts an RTP packet, unless its header is invalid. Empties it if its index was used before.
    pub fn seal_rtp(&mut self, packet: &mut Vec<u8>, rollovers: u8) {
        if let Some(Header { length, ssrc, sequence, .. }) = Header::read(packet) {
            self.0.seal_rtp(packet, 0, length, ssrc, u64::from(rollovers) << 16 | u64::from(sequence));
        }
    }

    /// Encrypts a compound RTCP packet, unless it is too short.
    pub fn seal_rtcp(&mut self, packet: &mut Vec<u8>) {
        self.0.seal_rtcp(packet);
    }

    /// The plain packet, if the datagram is authentic and new.
    pub fn open_rtp(&mut self, now: Instant, datagram: &[u8]) -> Option<Vec<u8>> {
        let header = Header::read(datagram)?;
        let Opened::New(_, payload) = self.1.open_rtp(now, &header, datagram) else { return None };
        Some([&datagram[..header.length], &payload[..]].concat())
    }

    /// The plain packet, if the datagram is authentic and new.
    pub fn open_rtcp(&mut self, datagram: &[u8]) -> Option<Vec<u8>> {
        self.1.open_rtcp(datagram).map(<[u8]>::to_vec)
    }
}
