//! Decrypted RTCP from clients, and the headers of their RTP.

use std::time::Duration;

use plenary_media::bandwidth::{Estimator, MAX_BITRATE, MIN_BITRATE};
use plenary_media::fuzzing::{handle_rtcp, read_rtp};

use crate::clock::START;
use crate::pieces::pieces;

/// The number of RTP packets that are sent before each RTCP message.
const PACKETS: usize = 40;
const INTERVAL: Duration = Duration::from_micros(700);
/// The maximum number of packets that four bytes of a NACK can name.
const MAX_NAMED: usize = 17;

/// Checks that no RTCP packet refers to more RTP packets than its size allows, and that the bandwidth estimate stays
/// within its limits. Each piece is a compound packet whose first byte is its delay in milliseconds.
pub fn rtcp(data: &[u8]) {
    let mut now = *START;
    let mut estimator = Estimator::new(now);
    for (wait, compound) in pieces(data) {
        for number in 0..PACKETS {
            estimator.handle_sent(now, 100 + 30 * number);
            now += INTERVAL;
        }
        now += Duration::from_millis(wait.into());
        let signalled = handle_rtcp(now, &mut estimator, compound);
        assert!(signalled <= MAX_NAMED * compound.len() / 4, "{signalled} in {} bytes", compound.len());
        assert!(read_rtp(compound) <= compound.len());
        let (estimate, lost) = (estimator.estimate(), estimator.lost());
        assert!((MIN_BITRATE..=MAX_BITRATE).contains(&estimate), "{estimate} bit/s");
        assert!((0.0..=1.0).contains(&lost), "{lost} of the packets are lost");
    }
}
