//! Tones, and a network that loses and delays them.

use std::f32::consts::TAU;
use std::sync::Arc;
use std::time::{Duration, Instant};

use opus_pure::{Application, OpusEncoder};

use crate::random::Random;

#[expect(clippy::disallowed_methods, reason = "a virtual clock needs a first instant")]
pub(crate) fn start() -> Instant {
    Instant::now()
}

pub(crate) fn tone(hertz: f32, rate: usize, length: usize) -> Vec<f32> {
    (0..length).map(|at| 0.3 * ((at % rate) as f32 * TAU * hertz / rate as f32).sin()).collect()
}

/// Packets of 20 ms, as a browser would send them.
pub(crate) fn opus_tone(hertz: f32, packets: usize) -> Vec<Arc<[u8]>> {
    let mut encoder = OpusEncoder::new(48_000, 1, Application::Voip).unwrap();
    (encoder.bitrate_bps, encoder.complexity) = (32_000, 1);
    let encode = |samples: &[f32]| {
        let mut payload = [0; 1_275];
        let length = encoder.encode(samples, 960, &mut payload).unwrap();
        payload[..length].into()
    };
    tone(hertz, 48_000, 960 * packets).chunks(960).map(encode).collect()
}

/// The part of the power that is at this frequency, in windows of 50 ms.
pub(crate) fn share_of(hertz: f32, rate: usize, samples: &[f32]) -> f32 {
    let in_window = |window: &[f32]| {
        let along = |wave: fn(f32) -> f32| {
            window
                .iter()
                .enumerate()
                .map(|(at, sample)| sample * wave(at as f32 * TAU * hertz / rate as f32))
                .sum::<f32>()
        };
        2.0 * (along(f32::sin).powi(2) + along(f32::cos).powi(2)) / window.len() as f32
    };
    samples.chunks(rate / 20).map(in_window).sum::<f32>()
        / samples.iter().map(|sample| sample * sample).sum::<f32>().max(1e-9)
}

/// The packets that arrive, in order of their time of arrival. Each has a random delay of up to `jitter_ms`.
pub(crate) fn through_network<P>(
    packets: impl Iterator<Item = P>,
    interval: Duration,
    loss_percent: u32,
    jitter_ms: u32,
) -> Vec<(Duration, P)> {
    let mut random = Random::new([1; 32]);
    let send = |(packet, number)| {
        let delay = Duration::from_millis((random.number() % (jitter_ms + 1)).into());
        (random.number() % 100 >= loss_percent).then_some((interval * number + delay, packet))
    };
    let mut arrivals: Vec<_> = packets.zip(0..).filter_map(send).collect();
    arrivals.sort_by_key(|(after, _)| *after);
    arrivals
}
