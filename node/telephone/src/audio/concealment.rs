//! Fills the gap of a lost packet by repeating the last pitch period, as G.711 Appendix I describes.

/// The milliseconds that are kept: the longest period, and the window that is compared.
const HISTORY_MS: usize = 35;
/// The periods of voices from 200 down to 66 Hz. A multiple of the period does for higher ones.
const PERIOD_MS: std::ops::Range<usize> = 5..15;
/// A repeated sound fades out over this time, because it soon sounds artificial.
pub(super) const LONGEST_MS: usize = 60;
/// The sound after a gap is blended in over this time.
const BLEND_MS: usize = 4;

/// Below this power, -60 dBov, there is nothing to repeat.
const SILENCE: f32 = 1e-6;

pub(super) struct Concealment {
    per_ms: usize,
    history: Vec<f32>,
    /// The made-up sound that would follow the latest gap.
    continuation: Vec<f32>,
}

impl Concealment {
    pub(super) fn new(rate: usize) -> Self {
        Self { per_ms: rate / 1_000, history: vec![0.0; HISTORY_MS * rate / 1_000], continuation: Vec::new() }
    }

    /// Remembers received sound, and smooths its beginning if it follows a gap.
    pub(super) fn pass(&mut self, samples: &mut [f32]) {
        let blend = self.continuation.len() as f32;
        for (at, (sample, made_up)) in samples.iter_mut().zip(self.continuation.drain(..)).enumerate() {
            *sample = made_up + (*sample - made_up) * at as f32 / blend;
        }
        self.history.extend_from_slice(samples);
        self.history.drain(..samples.len());
    }

    /// Several calls in a row continue one gap, each time from the faded sound before.
    pub(super) fn conceal(&mut self, length: usize) -> Vec<f32> {
        if super::power(&self.history) < SILENCE {
            self.continuation.clear();
            return vec![0.0; length];
        }
        let end = self.history.len();
        let window = (HISTORY_MS - PERIOD_MS.end) * self.per_ms;
        let similarity = |period: usize| {
            let (latest, earlier) = (&self.history[end - window..], &self.history[end - window - period..end - period]);
            latest.iter().zip(earlier).map(|(one, other)| one * other).sum::<f32>()
                / (super::power(earlier) + 1e-9).sqrt()
        };
        let periods =
            (PERIOD_MS.start * self.per_ms..PERIOD_MS.end * self.per_ms).map(|period| (period, similarity(period)));
        let (period, _) = periods.max_by(|one, other| one.1.total_cmp(&other.1)).expect("the range is not empty");
        let fade = |at: usize| (1.0 - at as f32 / (LONGEST_MS * self.per_ms) as f32).max(0.0);
        let repeated = self.history[end - period..].iter().cycle().enumerate().map(|(at, sample)| sample * fade(at));
        let mut samples: Vec<f32> = repeated.take(length + BLEND_MS * self.per_ms).collect();
        self.continuation = samples.split_off(length);
        self.history.extend_from_slice(&samples);
        self.history.drain(..length);
        samples
    }
}
