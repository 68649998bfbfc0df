//! Measures the bitrate of a published layer, and decides whether the publisher has to send it.

use std::time::{Duration, Instant};

use plenary_codec::size::Size;
use plenary_codec::temporal::MAX_TEMPORAL;

use crate::layer::LayerShape;

/// The smoothing of the moving average: each new measurement has a weight of 1/`WEIGHT`.
const WEIGHT: u64 = 4;
/// A layer is taken to have stopped after this many measurements without packets. A layer that was just enabled has
/// more time.
const SILENT_READS: u32 = 2;
const ACTIVATION_READS: u32 = 8;
/// The bitrate of a layer that was never sent is estimated as this many times that of the layer below.
pub(super) const LAYER_BITRATE_FACTOR: u32 = 3;
/// The number of measurements for which a layer counts as new, because its keyframe inflates the bitrate.
const NEW_READS: u32 = 4;
/// How long a layer must be without subscribers to become dormant. The delay keeps it active for a user who reopens a
/// tile soon.
const DORMANT_AFTER: Duration = Duration::from_secs(3);
/// How long a layer stays dormant after it was enabled but did not arrive, because its publisher lacks bandwidth or CPU
/// time, or has a small camera. The time doubles with each failure, up to the second value. Retrying is necessary,
/// since browsers only detect more bandwidth by trying to use it.
const RETRY_AFTER: (Duration, Duration) = (Duration::from_secs(4), Duration::from_secs(30));

#[derive(Debug, Default)]
pub(super) struct LayerMeter {
    /// The start of the current measurement; `None` until the first packet.
    since: Option<Instant>,
    bytes: [u64; MAX_TEMPORAL],
    /// The moving average of the bytes per measurement, by temporal layer.
    recent: [u64; MAX_TEMPORAL],
    bitrate: u64,
    /// How many more measurements without packets it takes until the layer counts as stopped.
    silent_reads_left: u32,
    /// When the layer lost its last subscriber.
    unused_since: Option<Instant>,
    dormant: bool,
    /// Whether the layer was enabled but has not arrived yet.
    activating: bool,
    /// For how many more measurements the layer counts as new.
    new: u32,
    /// When the layer was last enabled without success, and how long it is left dormant after that.
    failed: Option<(Instant, Duration)>,
    /// The size of the layer below at the last measurement.
    size_below: Option<Size>,
    /// Whether the layer was last sent before the layer below changed its size, so that its own size is unknown again.
    is_size_outdated: bool,
}

impl LayerMeter {
    /// Creates the meter for a layer that its publisher offers but does not send.
    pub(super) fn dormant() -> Self {
        Self { dormant: true, ..Self::default() }
    }

    /// Whether the layer is dormant, which means that the publisher need not send it.
    pub(super) const fn is_dormant(&self) -> bool {
        self.dormant
    }

    /// Whether the layer is enabled, and has arrived since.
    pub(super) const fn is_active(&self) -> bool {
        !self.dormant && !self.activating
    }

    /// Whether the layer's usual bitrate is still unknown.
    pub(super) const fn is_new(&self) -> bool {
        self.dormant || self.activating || self.new > 0
    }

    /// Records the first subscriber of a layer that was already being sent.
    pub(super) const fn begin_use(&mut self) {
        self.new = NEW_READS;
    }

    /// Counts a packet of a temporal layer.
    pub(super) fn handle_packet(&mut self, now: Instant, temporal: u8, bytes: usize) {
        if self.since.is_none() {
            (self.since, self.dormant) = (Some(now), false);
        }
        if let Some(sum) = self.bytes.get_mut(usize::from(temporal)) {
            *sum += bytes as u64;
        }
    }

    /// Gives a publisher that resumes after a pause a grace period to send the layer.
    pub(super) fn expect_packets(&mut self) {
        self.silent_reads_left = ACTIVATION_READS;
    }

    /// Sets whether the layer has subscribers. Returns whether this changes what the publisher has to send.
    pub(super) fn set_wanted(&mut self, now: Instant, wanted: bool) -> bool {
        if wanted {
            self.unused_since = None;
            if self.dormant {
                (self.silent_reads_left, self.activating) = (ACTIVATION_READS, true);
            }
            return std::mem::take(&mut self.dormant);
        }
        let since = *self.unused_since.get_or_insert(now);
        let over = now.saturating_duration_since(since) >= DORMANT_AFTER;
        over && !std::mem::replace(&mut self.dormant, true)
    }

    /// Ends a measurement, returns its result, and begins the next one. A dormant layer keeps its last bitrate. A layer
    /// that was never sent is estimated as twice as wide and high as the layer below, with three times its bitrate.
    pub(super) fn read(&mut self, now: Instant, size: Size, below: Option<LayerShape>) -> LayerShape {
        let bytes = std::mem::take(&mut self.bytes);
        let size_below = below.map(|below| below.size);
        if std::mem::replace(&mut self.size_below, size_below) != size_below {
            // The publisher may have changed to a camera that is large enough for this layer.
            self.failed = None;
            if self.dormant && bytes == [0; MAX_TEMPORAL] {
                // With its old size and bitrate, the layer could rank below a smaller one, and never be enabled again.
                (self.bitrate, self.is_size_outdated) = (0, true);
            }
        }
        self.is_size_outdated &= bytes == [0; MAX_TEMPORAL];
        if self.dormant {
            self.estimate_bitrate(now, below);
        } else {
            self.count(now, bytes.iter().sum());
            for (recent, came) in self.recent.iter_mut().zip(bytes) {
                *recent = *recent * (WEIGHT - 1) / WEIGHT + came;
            }
        }
        self.since = self.since.map(|_| now);
        let doubled = below.map(|LayerShape { size: Size { width, height }, .. }| Size {
            width: width.saturating_mul(2),
            height: height.saturating_mul(2),
        });
        let size = if size == Size::default() || self.is_size_outdated { doubled.unwrap_or_default() } else { size };
        LayerShape {
            size,
            bitrate: u32::try_from(self.bitrate).unwrap_or(u32::MAX),
            temporal_savings: self.temporal_savings(),
            active: self.is_active(),
            is_withheld: false,
            alternative: None,
        }
    }

    /// See [`LayerShape::temporal_savings`].
    fn temporal_savings(&self) -> [u8; MAX_TEMPORAL - 1] {
        let [lowest, middle, highest] = self.recent;
        let all = (lowest + middle + highest).max(1);
        [middle + highest, highest].map(|temporal_savings| u8::try_from(temporal_savings * 100 / all).unwrap_or(100))
    }

    fn count(&mut self, now: Instant, bytes: u64) {
        let elapsed = self.since.map_or(0, |since| now.saturating_duration_since(since).as_millis());
        let came = bytes * 8_000 / u64::try_from(elapsed.max(1)).unwrap_or(u64::MAX);
        if came == 0 && self.silent_reads_left == 1 && self.activating {
            let again = self.failed.map_or(RETRY_AFTER.0, |(_, before)| (before * 2).min(RETRY_AFTER.1));
            self.failed = Some((now, again));
        }
        if came > 0 {
            self.failed = None;
        }
        self.new = if self.activating { NEW_READS } else { self.new.saturating_sub(1) };
        if came > 0 && std::mem::take(&mut self.activating) {
            // Reset the bitrate, since the publisher may now use a different one.
            self.bitrate = 0;
        }
        self.silent_reads_left = if came == 0 { self.silent_reads_left.saturating_sub(1) } else { SILENT_READS };
        self.bitrate = match self.bitrate {
            _ if self.silent_reads_left == 0 => 0,
            before if came == 0 => before,
            0 => came,
            before => (before * (WEIGHT - 1) + came) / WEIGHT,
        };
    }

    fn estimate_bitrate(&mut self, now: Instant, below: Option<LayerShape>) {
        let failed = self.failed.is_some_and(|(at, again)| now.saturating_duration_since(at) < again);
        let Some(below) = below.filter(|below| self.bitrate == 0 && below.bitrate > 0 && !failed) else { return };
        self.bitrate = u64::from(below.bitrate) * u64::from(LAYER_BITRATE_FACTOR);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::start;

    const LOOK: Duration = Duration::from_millis(250);
    const BELOW: LayerShape = LayerShape {
        size: Size { width: 640, height: 360 },
        bitrate: 500_000,
        temporal_savings: [0, 0],
        active: true,
        is_withheld: false,
        alternative: None,
    };

    fn read(meter: &mut LayerMeter, now: Instant) -> LayerShape {
        meter.read(now, Size::default(), Some(BELOW))
    }

    /// Takes one measurement every 250 ms. In each interval, one packet of the size given in `bytes` arrives.
    fn look(meter: &mut LayerMeter, now: &mut Instant, bytes: &[usize]) -> Vec<u32> {
        let reads = bytes.iter().map(|bytes| {
            if *bytes > 0 {
                meter.handle_packet(*now, 0, *bytes);
            }
            *now += LOOK;
            read(meter, *now).bitrate
        });
        reads.collect()
    }

    #[test]
    fn bitrate_is_zero_after_two_silent_reads() {
        let (mut meter, mut now) = (LayerMeter::default(), start());
        assert_eq!(look(&mut meter, &mut now, &[0, 1_000, 1_000, 0, 0, 0]), [0, 32_000, 32_000, 32_000, 0, 0]);
    }

    #[test]
    fn a_dormant_layer_keeps_its_bitrate_and_has_time_to_activate() {
        let (mut meter, mut now) = (LayerMeter::default(), start());
        look(&mut meter, &mut now, &[1_000]);
        assert!(
            !meter.set_wanted(now, false)
                && meter.set_wanted(now + DORMANT_AFTER, false)
                && !meter.set_wanted(now + DORMANT_AFTER, false)
        );
        assert_eq!(look(&mut meter, &mut now, &[0; 9]), [32_000; 9]);
        assert!(meter.set_wanted(now, true) && !meter.set_wanted(now, true));
        assert_eq!(look(&mut meter, &mut now, &[0; 9]), [32_000, 32_000, 32_000, 32_000, 32_000, 32_000, 32_000, 0, 0]);
    }

    #[test]
    fn an_unseen_layer_is_estimated_and_retried_with_backoff() {
        let (mut meter, mut now) = (LayerMeter::dormant(), start());
        let shape = read(&mut meter, now);
        assert_eq!(
            shape,
            LayerShape {
                size: Size { width: 1_280, height: 720 },
                bitrate: 1_500_000,
                temporal_savings: [0, 0],
                active: false,
                is_withheld: false,
                alternative: None,
            }
        );
        for left_alone in [4, 8, 16, 30, 30] {
            assert!(meter.set_wanted(now, true));
            assert_eq!(look(&mut meter, &mut now, &[0; 8])[7], 0);
            let failed = now;
            meter.set_wanted(now, false);
            now += DORMANT_AFTER;
            assert!(meter.set_wanted(now, false));
            now = failed + Duration::from_secs(left_alone);
            assert_eq!(read(&mut meter, now - LOOK).bitrate, 0);
            assert_eq!(read(&mut meter, now).bitrate, 1_500_000);
        }
    }

    #[test]
    fn a_failed_layer_is_retried_when_the_camera_changes_its_size() {
        let (mut meter, mut now) = (LayerMeter::dormant(), start());
        meter.set_wanted(now, true);
        look(&mut meter, &mut now, &[0; 8]);
        meter.set_wanted(now, false);
        now += DORMANT_AFTER;
        meter.set_wanted(now, false);
        assert_eq!(read(&mut meter, now).bitrate, 0);
        let resized = LayerShape { size: Size { width: 480, height: 270 }, ..BELOW };
        assert_eq!(meter.read(now, Size::default(), Some(resized)).bitrate, 1_500_000);
    }

    #[test]
    fn a_dormant_layer_is_estimated_anew_when_the_camera_changes_its_size() {
        let (mut meter, mut now) = (LayerMeter::default(), start());
        look(&mut meter, &mut now, &[50_000]);
        meter.set_wanted(now, false);
        meter.set_wanted(now + DORMANT_AFTER, false);
        let (hd, ultra_hd) = (Size { width: 1_280, height: 720 }, Size { width: 3_840, height: 2_160 });
        let below = Some(LayerShape { size: hd, bitrate: 2_000_000, ..BELOW });
        let estimated = meter.read(now, hd, below);
        assert_eq!((estimated.size.height, estimated.bitrate), (1_440, 6_000_000));
        meter.set_wanted(now, true);
        meter.handle_packet(now, 0, 1_000);
        assert_eq!(meter.read(now + LOOK, ultra_hd, below).size, ultra_hd);
    }

    #[test]
    fn a_layer_that_stopped_by_itself_is_activated_at_once() {
        let (mut meter, mut now) = (LayerMeter::default(), start());
        look(&mut meter, &mut now, &[1_000, 0, 0]);
        meter.set_wanted(now, false);
        assert!(meter.set_wanted(now + DORMANT_AFTER, false));
        assert_eq!(read(&mut meter, now + DORMANT_AFTER).bitrate, 1_500_000);
    }

    #[test]
    fn temporal_layers_are_measured_separately() {
        let (mut meter, now) = (LayerMeter::default(), start());
        for (temporal, bytes) in [(0, 4_000), (2, 1_000), (1, 2_000), (2, 1_000)] {
            meter.handle_packet(now, temporal, bytes);
        }
        let shape = read(&mut meter, now + LOOK);
        assert_eq!(shape.temporal_savings, [50, 25]);
        assert_eq!([0, 1, 2].map(|max_temporal| shape.rate(max_temporal)), [128_000.0, 192_000.0, 256_000.0]);
    }

    #[test]
    fn a_layer_that_is_received_is_not_dormant() {
        let (mut meter, mut now) = (LayerMeter::dormant(), start());
        assert_eq!(look(&mut meter, &mut now, &[1_000]), [32_000]);
        assert!(!meter.is_dormant());
    }
}
