//! SRTP and SRTCP from a client that has the keys, and from someone who does not.

use std::collections::BTreeSet;

use plenary_media::fuzzing::SrtpPair;

use crate::clock::START;
use crate::pieces::pieces;

/// Checks that only authentic packets are accepted, unchanged and once. From the lowest bit, a piece's kind says whether
/// it is RTCP, is encrypted, and is damaged afterwards. The other bits are the roll-over counter.
pub fn srtp(data: &[u8]) {
    for mut pair in SrtpPair::all() {
        let mut accepted = BTreeSet::new();
        for (kind, plain) in pieces(data) {
            let [is_rtcp, is_sealed, is_damaged] = [1, 2, 4].map(|bit| kind & bit != 0);
            let mut packet = plain.to_vec();
            match (is_sealed, is_rtcp) {
                (true, true) => pair.seal_rtcp(&mut packet),
                (true, false) => pair.seal_rtp(&mut packet, kind >> 3),
                (false, _) => {}
            }
            if is_sealed && packet.is_empty() {
                continue;
            }
            if let Some(last) = plain.last().filter(|_| is_damaged) {
                let at = usize::from(*last) % packet.len();
                packet[at] ^= 1;
            }
            for _ in 0..2 {
                let opened = if is_rtcp { pair.open_rtcp(&packet) } else { pair.open_rtp(*START, &packet) };
                if let Some(opened) = opened {
                    assert!(is_sealed && !is_damaged && opened == plain, "a forgery was accepted");
                    assert!(accepted.insert(packet.clone()), "a replay was accepted");
                }
            }
        }
    }
}
