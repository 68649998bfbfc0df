//! The sound of a call. Each direction is decoded and encoded once, at the rate of the trunk's codec: Opus can work at
//! 8 and 16 kHz, so nothing is resampled.

pub(crate) mod codec;
mod concealment;
pub(crate) mod decoding;
pub(crate) mod microphone;
pub(crate) mod mixer;
pub(crate) mod reordering;
#[cfg(test)]
pub(crate) mod testing;

use std::time::Duration;

/// The length of the packets that a call sends.
pub const FRAME: Duration = Duration::from_millis(20);

/// The samples of a [`FRAME`] at this rate.
pub(crate) const fn frame_length(rate: usize) -> usize {
    rate / 50
}

/// The key of a telephone event (RFC 4733 §3.2).
pub(crate) fn key(event: u8) -> Option<char> {
    b"0123456789*#".get(usize::from(event)).map(|key| char::from(*key))
}

/// Samples are floats from -1 to 1.
pub(crate) fn from_pcm(sample: i16) -> f32 {
    f32::from(sample) / 32_768.0
}

#[expect(clippy::cast_possible_truncation, reason = "the cast saturates, which clips the sample")]
fn to_pcm(sample: f32) -> i16 {
    (sample * 32_768.0) as i16
}

fn power(samples: &[f32]) -> f32 {
    samples.iter().map(|sample| sample * sample).sum::<f32>() / samples.len().max(1) as f32
}

pub(crate) fn opus_decoder(rate: usize) -> opus_pure::OpusDecoder {
    opus_pure::OpusDecoder::new(i32::try_from(rate).expect("a rate of Opus"), 1).expect("a rate of Opus")
}

/// An invalid packet gives no samples.
pub(crate) fn decode_opus(decoder: &mut opus_pure::OpusDecoder, rate: usize, payload: &[u8]) -> Vec<f32> {
    // RFC 6716 §3.2: a packet has at most 120 ms.
    let longest = 6 * frame_length(rate);
    let mut samples = vec![0.0; longest];
    let length = decoder.decode(payload, longest, &mut samples).unwrap_or(0);
    samples.truncate(length);
    samples
}
