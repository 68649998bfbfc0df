//! Redundant audio (RFC 2198) as Chromium uses it: it sends one copy, and plays each frame that it has not had yet.

use std::collections::BTreeSet;

use plenary_codec::red;
use str0m::media::Pt;
use str0m::rtp::RtpPacket;

/// str0m's payload type for RED with Opus.
const RED: u8 = 63;

#[derive(Debug, Default)]
pub(super) struct Red {
    previous: Vec<u8>,
    /// The SSRC and the timestamp of each received frame.
    received: BTreeSet<(u32, u64)>,
}

impl Red {
    /// Returns the payload type and the payload for the next frame.
    pub(super) fn pack(&mut self, opus: Pt, frame: Vec<u8>) -> (Pt, Vec<u8>) {
        let packed = red::write(*opus, &frame, std::iter::once((960, &*self.previous)));
        self.previous.clone_from(&frame);
        packed.map_or((opus, frame), |packed| (RED.into(), packed.to_vec()))
    }

    /// Returns the new frames in an audio packet, with their timestamps.
    pub(super) fn unpack<'a>(&mut self, packet: &'a RtpPacket) -> Vec<(u64, &'a [u8])> {
        let mut frames = vec![(0, &*packet.payload)];
        if *packet.header.payload_type == RED {
            let payload = red::read(&packet.payload).unwrap();
            frames = payload.earlier().chain([(0, payload.own)]).collect();
        }
        let timed = frames.into_iter().map(|(ticks, frame)| (packet.time.numer() - u64::from(ticks), frame));
        timed.filter(|(time, _)| self.received.insert((*packet.header.ssrc, *time))).collect()
    }
}
