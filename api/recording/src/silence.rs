//! Fills short gaps in audio, where the Opus encoder sent nothing or a packet was lost.
//!
//! During silence, encoders send one packet every 400 ms (DTX). Browsers play the packets of a file back to back and
//! ignore their timestamps, so after a minute of silence the audio would be a minute early.

use crate::container::Sample;

/// 20 ms of silence (RFC 6716 §3.1): configuration 31 (CELT, 20 ms), mono, one frame with the silence flag set.
pub(crate) const PACKET: [u8; 3] = [0xf8, 0xff, 0xfe];

const PACKET_MS: u32 = 20;

/// Returns the silent packets that fill the interval, and their data.
pub(crate) fn between(start_ms: u64, end_ms: u64) -> (Vec<Sample>, Vec<u8>) {
    let packet_ms = u64::from(PACKET_MS);
    let count = end_ms.saturating_sub(start_ms) / packet_ms;
    let sample = |time_ms| Sample { time_ms, duration_ms: PACKET_MS, length: 3, keyframe: true };
    let samples: Vec<Sample> = (0..count).map(|number| sample(start_ms + number * packet_ms)).collect();
    let data = PACKET.repeat(samples.len());
    (samples, data)
}
