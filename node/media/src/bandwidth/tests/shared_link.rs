//! Calls that share a link with a TCP download, or with each other.

use std::ops::Range;

use super::*;

const DELAY: Duration = Duration::from_millis(20);
/// The bitrates of a camera's smallest layer and of its middle one.
const VIDEO: (f64, f64) = (100_000.0, 700_000.0);

/// A TCP sender with CUBIC's window in packets (RFC 9438 §4.2), which leaves slow start when a queue forms.
struct Download {
    window: f64,
    /// The start of congestion avoidance, the window at its plateau, and the seconds until that.
    epoch: Option<(Instant, f64, f64)>,
    /// When each packet was sent, when its fate is known, and whether it has arrived.
    in_flight: VecDeque<(Instant, Instant, bool)>,
}

impl Download {
    fn tick(&mut self, now: Instant, link: &mut Link) {
        while let Some((sent, _, arrived)) = self.in_flight.front().copied().filter(|(_, known, _)| *known <= now) {
            self.in_flight.pop_front();
            if !arrived && self.epoch.is_none_or(|(since, ..)| sent > since) {
                self.epoch = Some((now, self.window, (self.window * 0.3 / 0.4).cbrt()));
            } else if self.epoch.is_none() && now - sent > 5 * DELAY {
                self.epoch = Some((now, self.window, 0.0));
            }
            self.window = self.epoch.map_or(self.window + 1.0, |(since, plateau, seconds)| {
                (plateau + 0.4 * ((now - since).as_secs_f64() - seconds).powi(3)).clamp(2.0, self.window + 0.5)
            });
        }
        while self.in_flight.len() < whole(self.window) {
            let arrived = link.pass(now, 1_500).is_some();
            // With exact timing, each packet would take the place in the queue that has just become free.
            let jitter = MS * (link.random.next_u32() % 20);
            self.in_flight.push_back((now, link.busy_until + 2 * DELAY + jitter, arrived));
        }
    }
}

struct Call {
    estimator: Estimator,
    video: f64,
    reports: VecDeque<(Instant, Arrival)>,
}

impl Call {
    fn tick(&mut self, now: Instant, time: u32, link: &mut Link, batch: i64) {
        let Self { estimator, video, reports } = self;
        if time.is_multiple_of(50) {
            let due = reports.iter().take_while(|(known, _)| *known <= now).count();
            estimator.handle_feedback(now, 2 * DELAY, reports.drain(..due).map(|(_, arrival)| arrival));
            let most = if estimator.queue(now).allows_more() { VIDEO.1 } else { *video };
            *video = (0.9 * (estimator.estimate() - 80_000.0)).clamp(VIDEO.0, most);
        }
        let frame = whole(*video / 30.0 / 8.0);
        let packets = frame.div_ceil(PACKET);
        let frame = std::iter::repeat_n(frame / packets, if time.is_multiple_of(33) { packets } else { 0 });
        for bytes in frame.chain(time.is_multiple_of(20).then_some(120)) {
            let at = link.pass(now, bytes).map(|(_, at)| estimator.micros(at) / batch * batch);
            reports.push_back((link.busy_until + 2 * DELAY, Arrival { sequence: estimator.next_sequence(), at }));
            estimator.handle_sent(now, bytes);
        }
    }
}

/// Runs a download during the given seconds, over a link that delivers packets every `batch` microseconds. The results
/// have the mean queue, and the share of the link that the calls' video uses.
fn share(phases: &[(usize, f64)], calls: usize, downloading: Range<u32>, batch: i64) -> Vec<Second> {
    let begin = start();
    let mut link = Link { capacity: 0.0, busy_until: begin, policed: false, noise: 0.0, random: Random::seeded(1) };
    let mut download = Download { window: 10.0, epoch: None, in_flight: VecDeque::new() };
    let call = |_| Call { estimator: Estimator::new(begin), video: VIDEO.0, reports: VecDeque::new() };
    let mut calls: Vec<Call> = (0..calls).map(call).collect();
    let capacities = phases.iter().flat_map(|(length, capacity)| std::iter::repeat_n(*capacity, *length));
    let run = |(second, capacity): (u32, f64)| {
        link.capacity = capacity;
        let mut queue = 0.0;
        for time in second * 1_000..(second + 1) * 1_000 {
            let now = begin + MS * time;
            if downloading.contains(&second) {
                download.tick(now, &mut link);
            }
            (0..).zip(&mut calls).for_each(|(index, call)| call.tick(now, time + 7 * index, &mut link, batch));
            queue += link.busy_until.saturating_duration_since(now).as_secs_f64();
        }
        let used = calls.iter().map(|call| call.video).sum::<f64>() / capacity;
        Second { used, queue, estimate: calls[0].estimator.estimate(), lost: calls[0].estimator.lost() }
    };
    (0..).zip(capacities).map(run).collect()
}

#[test]
fn video_keeps_a_share_beside_a_download() {
    for (downloading, batch) in [(5..90, 250), (5..90, 10_000), (0..90, 250)] {
        let seconds = share(&[(90, 2_500_000.0)], 1, downloading, batch);
        let (used, lost) = (mean(&seconds[10..], |second| second.used), mean(&seconds[10..], |second| second.lost));
        assert!((0.18..0.34).contains(&used) && lost < 0.03, "{used} used, {lost} lost");
    }
}

#[test]
fn the_share_is_given_up_when_the_link_shrinks() {
    let seconds = share(&[(20, 2_500_000.0), (20, 250_000.0)], 1, 5..20, 250);
    assert!(seconds[24..].iter().all(|second| second.queue < 100.0), "{seconds:?}");
}

#[test]
fn a_link_that_delivers_in_batches_is_not_taken_for_a_shared_one() {
    let seconds = share(&[(6, 2_500_000.0), (30, 500_000.0)], 1, 0..0, 30_000);
    assert!(mean(&seconds[8..], |second| second.queue) < 40.0, "{seconds:?}");
}

#[test]
fn calls_keep_their_common_queue_short_even_after_a_download() {
    for (calls, capacity) in [(2, 1_200_000.0), (4, 2_500_000.0), (8, 4_000_000.0)] {
        for downloading in [0..0, 6..20] {
            let seconds = share(&[(6, 10_000_000.0), (44, capacity)], calls, downloading, 250);
            let queue = mean(&seconds[23..], |second| second.queue);
            assert!(queue < 100.0, "{calls} calls: {queue} ms");
        }
    }
}
