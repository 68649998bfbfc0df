//! Detects a growing queue from the trend of the one-way delay (draft-ietf-rmcat-gcc-02 §5). Instead of the draft's
//! Kalman filter, a line is fitted through the last packet groups, as libwebrtc's `trendline_estimator.cc` does. The
//! constants are from that file and from `inter_arrival_delta.cc`.

use std::collections::VecDeque;

use super::Queue;

/// Packets that are sent within this many milliseconds form a group.
const GROUP_MS: f64 = 5.0;
/// Packets that were delayed together arrive in a burst and form one group, of at most this many milliseconds.
const LONGEST_GROUP_MS: f64 = 100.0;
/// Packets that arrive this many times faster than they were sent are such a burst, even across several frames.
const CATCH_UP: f64 = 3.0;
/// The number of groups that the line is fitted through.
const POINTS: usize = 20;
/// The weight of the previous average when a new delay is added.
const SMOOTHING: f64 = 0.9;
/// Scales the slope, which is small, so that it can be compared with the threshold in milliseconds.
const GAIN: f64 = 4.0;
/// The number of groups after which a slope has its full weight.
const FULL_WEIGHT: f64 = 60.0;
/// The initial threshold in milliseconds, and its bounds.
const THRESHOLD: f64 = 12.5;
const THRESHOLDS: (f64, f64) = (6.0, 600.0);
/// How fast the threshold adapts to the trend, upwards and downwards, per millisecond.
const THRESHOLD_GAINS: (f64, f64) = (0.0087, 0.039);
/// A trend this far above the threshold is treated as a route change, and does not adjust the threshold.
const JUMP: f64 = 15.0;
/// How many milliseconds a queue has to grow before it counts as overuse.
const SUSTAINED_MS: f64 = 10.0;
/// The queueing delay tolerated for a burst: a keyframe is sent all at once, and the resulting queue soon drains.
const BURST_MS: f64 = 30.0;
/// The minimum delay over two periods of this length is taken as the base delay, without queueing.
const BASE_DELAY_WINDOW_MS: f64 = 5_000.0;
/// A queue that lasts this many milliseconds is not draining at the current bitrate. For comparison, a full queue of
/// 300 ms drains within a second when sending at half the capacity.
const STUCK_MS: f64 = 2_500.0;
/// Sending more than the capacity ends in this much loss, or in a queue of this many milliseconds. A competing download
/// keeps the queue full with less loss, and pausing the video would not drain it.
pub(super) const OVERLOAD_LOSS: f64 = 0.1;
const OVERLOAD_MS: f64 = 600.0;
/// A download causes such loss only for moments.
const LASTING_OVERLOAD_MS: f64 = 1_500.0;
/// The time that a publisher needs to apply a lower bitrate limit.
const LIMIT_APPLIED_MS: f64 = 1_000.0;
/// The minimum delay of a persistent queue. A smaller delay may come from a busy client that reads packets late.
const STANDING_MS: f64 = 100.0;
/// After this time, the higher delay is attributed to a longer route instead of a queue.
const LONGEST_STANDING_MS: f64 = 30_000.0;

/// The trend of the queue on the path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Usage {
    /// The queue is stable.
    Normal,
    /// The queue grows: the sent bitrate exceeds the capacity.
    Over,
    /// The queue shrinks.
    Under,
}

/// Packets that were sent together.
#[derive(Debug, Clone, Copy)]
struct Group {
    first_sent: f64,
    last_sent: f64,
    first_arrival: f64,
    last_arrival: f64,
    /// The lowest one-way delay of a packet. The others have waited for the rest of their frame, or for the end of a
    /// stall of a wireless link, neither of which indicates a queue.
    delay: f64,
}

/// Tracks the one-way delay.
#[derive(Debug)]
pub(super) struct Delay {
    /// The departure and the arrival of the first packet, in microseconds of our clock and of the client's clock.
    epoch: Option<(i64, i64)>,
    before: Option<Group>,
    current: Option<Group>,
    accumulated: f64,
    smoothed: f64,
    /// The arrival time and the smoothed delay of the last groups, in milliseconds.
    points: VecDeque<(f64, f64)>,
    groups: f64,
    threshold: f64,
    trend: f64,
    over_for: f64,
    checked: f64,
    /// The minimum delay of the previous and the current period of [`BASE_DELAY_WINDOW_MS`], and the start of the current one.
    least: (f64, f64),
    stretch: f64,
    /// The current queueing delay.
    queue: f64,
    /// How long the queueing delay has been above [`STANDING_MS`] without interruption.
    queued_for: f64,
    /// The same for [`OVERLOAD_LOSS`] or [`OVERLOAD_MS`].
    overloaded_for: f64,
}

impl Default for Delay {
    fn default() -> Self {
        Self {
            epoch: None,
            before: None,
            current: None,
            accumulated: 0.0,
            smoothed: 0.0,
            points: VecDeque::new(),
            groups: 0.0,
            threshold: THRESHOLD,
            trend: 0.0,
            over_for: 0.0,
            checked: 0.0,
            least: (0.0, 0.0),
            stretch: 0.0,
            queue: 0.0,
            queued_for: 0.0,
            overloaded_for: 0.0,
        }
    }
}

impl Delay {
    /// Handles an arrival; both times are in microseconds. Returns the state of the queue when a group is complete.
    pub(super) fn handle_arrival(&mut self, sent: i64, arrival: i64) -> Option<Usage> {
        let (began, first) = *self.epoch.get_or_insert((sent, arrival));
        let sent = super::to_f64(sent - began) / 1_000.0;
        let arrival = super::to_f64(arrival.saturating_sub(first)) / 1_000.0;
        let Some(group) = &mut self.current else {
            self.current = Some(Group::of(sent, arrival));
            return None;
        };
        if sent < group.first_sent {
            return None;
        }
        if group.includes(sent, arrival) {
            group.last_sent = group.last_sent.max(sent);
            group.last_arrival = group.last_arrival.max(arrival);
            group.delay = group.delay.min(arrival - sent);
            return None;
        }
        let complete = std::mem::replace(group, Group::of(sent, arrival));
        let before = self.before.replace(complete)?;
        let apart_sent = complete.first_sent - before.first_sent;
        let later = complete.delay - before.delay;
        // If the client's clock has jumped, restart the measurement.
        if !(-1_000.0..3_000.0).contains(&later) {
            *self = Self::default();
            return None;
        }
        Some(self.update(complete.first_arrival, apart_sent, later))
    }

    fn update(&mut self, arrival: f64, apart: f64, later: f64) -> Usage {
        self.groups = (self.groups + 1.0).min(FULL_WEIGHT);
        self.accumulated += later;
        self.smoothed = SMOOTHING * self.smoothed + (1.0 - SMOOTHING) * self.accumulated;
        if self.points.len() == POINTS {
            self.points.pop_front();
        }
        self.points.push_back((arrival, self.smoothed));
        let before = self.trend;
        if self.points.len() == POINTS {
            self.trend = slope(&self.points).unwrap_or(self.trend);
        }
        let weighted = self.groups * self.trend * GAIN;
        self.measure_queue(arrival);
        self.queued_for = if self.queue > STANDING_MS { self.queued_for + apart } else { 0.0 };
        self.overloaded_for += apart;
        let usage = if weighted > self.threshold && self.queue > BURST_MS {
            self.over_for += apart;
            if self.over_for > SUSTAINED_MS && self.trend >= before { Usage::Over } else { Usage::Normal }
        } else {
            self.over_for = 0.0;
            if weighted < -self.threshold { Usage::Under } else { Usage::Normal }
        };
        self.follow(arrival, weighted.abs());
        usage
    }

    /// Takes in the recent packet loss, after each feedback message.
    pub(super) fn handle_loss(&mut self, lost: f64) {
        if lost <= OVERLOAD_LOSS && self.queue <= OVERLOAD_MS {
            self.overloaded_for = 0.0;
        }
    }

    /// The queueing delay.
    pub(super) fn queue(&self) -> Queue {
        match self.queued_for {
            time if time > STUCK_MS && self.overloaded_for > LASTING_OVERLOAD_MS => Queue::Stuck,
            time if time > LIMIT_APPLIED_MS => Queue::Standing,
            _ if self.queue > BURST_MS => Queue::Short,
            _ => Queue::Empty,
        }
    }

    pub(super) const fn queue_ms(&self) -> f64 {
        self.queue
    }

    /// Records that the bitrate was reduced, which gives the queue a chance to drain.
    pub(super) const fn handle_reduction(&mut self) {
        self.queued_for = 0.0;
    }

    fn measure_queue(&mut self, arrival: f64) {
        let standing = self.queue > STANDING_MS && arrival - self.stretch < LONGEST_STANDING_MS;
        if arrival - self.stretch > BASE_DELAY_WINDOW_MS && !standing {
            self.least = (self.least.1, self.accumulated);
            self.stretch = arrival;
        }
        self.least.1 = self.least.1.min(self.accumulated);
        self.queue = self.accumulated - self.least.0.min(self.least.1);
    }

    /// Adapts the threshold to the trend, so that competing flows on the same path do not starve ours.
    fn follow(&mut self, arrival: f64, weighted: f64) {
        let elapsed = (arrival - self.checked).clamp(0.0, 100.0);
        self.checked = arrival;
        if weighted > self.threshold + JUMP {
            return;
        }
        let pace = if weighted > self.threshold { THRESHOLD_GAINS.0 } else { THRESHOLD_GAINS.1 };
        let (least, most) = THRESHOLDS;
        self.threshold = (self.threshold + pace * (weighted - self.threshold) * elapsed).clamp(least, most);
    }
}

impl Group {
    const fn of(sent: f64, arrival: f64) -> Self {
        Self { first_sent: sent, last_sent: sent, first_arrival: arrival, last_arrival: arrival, delay: arrival - sent }
    }

    fn includes(&self, sent: f64, arrival: f64) -> bool {
        let (apart_sent, apart_arrived) = (sent - self.last_sent, arrival - self.last_arrival);
        let catches_up = sent - self.first_sent > CATCH_UP * (arrival - self.first_arrival);
        let together = apart_arrived <= GROUP_MS && (apart_arrived < apart_sent || catches_up);
        sent - self.first_sent <= GROUP_MS || together && arrival - self.first_arrival < LONGEST_GROUP_MS
    }
}

/// The slope of the least-squares line.
fn slope(points: &VecDeque<(f64, f64)>) -> Option<f64> {
    let count = f64::from(u32::try_from(points.len()).ok()?);
    let (x, y) = points.iter().fold((0.0, 0.0), |(x, y), point| (x + point.0, y + point.1));
    let (x, y) = (x / count, y / count);
    let (above, below) = points.iter().fold((0.0, 0.0), |(above, below), point| {
        (above + (point.0 - x) * (point.1 - y), below + (point.0 - x) * (point.0 - x))
    });
    (below > 0.0).then(|| above / below)
}
