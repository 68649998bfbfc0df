//! Gives the fuzzers (`tests/fuzz`) access to the RTP and RTCP parsers, whose input normally has to be authentic.

use std::time::{Duration, Instant, SystemTime};

use crate::bandwidth::Estimator;
use crate::rtcp::wallclock::WallClock;
use crate::rtcp::{self, Feedback};
use crate::rtp::Header;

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
