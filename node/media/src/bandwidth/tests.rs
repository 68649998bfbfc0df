//! Runs the estimator on simulated links: those of RFC 8867 §5.1, and others.

mod shared_link;

use std::collections::VecDeque;

use super::*;
use crate::random::Random;
use crate::testing::start;

const MS: Duration = Duration::from_millis(1);
const ONE_WAY: Duration = Duration::from_millis(50);
const LONGEST_QUEUE: Duration = Duration::from_millis(300);
/// The burst that a traffic policer allows, expressed as transmission time at the policed rate.
const BURST: Duration = Duration::from_millis(100);
const PACKET: usize = 1_100;

/// The results of one second.
#[derive(Debug, Clone, Copy, Default)]
struct Second {
    /// The share of the link's capacity that was used.
    used: f64,
    estimate: f64,
    /// The 95th percentile of the queueing delay in milliseconds.
    queue: f64,
    lost: f64,
}

struct Link {
    capacity: f64,
    busy_until: Instant,
    /// Excess packets are dropped instead of queued.
    policed: bool,
    /// The share of packets lost at random, regardless of congestion.
    noise: f64,
    random: Random,
}

impl Link {
    /// Returns a packet's queueing delay and the time at which it leaves the link; `None` when it is lost.
    fn pass(&mut self, now: Instant, bytes: usize) -> Option<(Duration, Instant)> {
        let begins = self.busy_until.max(now);
        let noise = f64::from(self.random.next_u32()) < self.noise * f64::from(u32::MAX);
        if noise || begins - now > if self.policed { BURST } else { LONGEST_QUEUE } {
            return None;
        }
        self.busy_until =
            begins + Duration::from_secs_f64(f64::from(u32::try_from(bytes).unwrap()) * 8.0 / self.capacity);
        if self.policed { Some((Duration::ZERO, now)) } else { Some((begins - now, self.busy_until)) }
    }
}

/// Sends video at the estimated bitrate, up to `most`, and audio, over a link whose capacity changes.
fn play(phases: &[(u32, f64)], most: f64, noise: f64) -> Vec<Second> {
    over(phases, most, noise, false)
}

/// Like `play`, but over a link that drops excess packets instead of queueing them.
fn police(phases: &[(u32, f64)], most: f64, noise: f64) -> Vec<Second> {
    over(phases, most, noise, true)
}

fn over(phases: &[(u32, f64)], most: f64, noise: f64, policed: bool) -> Vec<Second> {
    let begin = start();
    let mut estimator = Estimator::new(begin);
    let mut link = Link { capacity: phases[0].1, busy_until: begin, policed, noise, random: Random::seeded(1) };
    let mut reports: VecDeque<(Instant, Arrival)> = VecDeque::new();
    let mut seconds = Vec::new();
    for (length, capacity) in phases {
        link.capacity = *capacity;
        for _ in 0..*length {
            let (mut bits, mut queues, mut sent, mut lost) = (0.0, Vec::new(), 0.0, 0.0);
            let from = begin + Duration::from_secs(seconds.len() as u64);
            for tick in 0..100_u32 {
                let now = from + 10 * MS * tick;
                let mut sizes = Vec::new();
                if tick % 2 == 0 {
                    sizes.push(120);
                }
                if tick % 10 % 3 == 0 && tick % 10 < 9 {
                    let frame = (estimator.estimate().min(most) - 48_000.0).max(8_000.0) / 30.0 / 8.0;
                    let packets = (frame / 1_100.0).ceil().max(1.0);
                    sizes.extend(std::iter::repeat_n(whole(frame / packets), whole(packets)));
                }
                for bytes in sizes {
                    let bytes = bytes.min(PACKET);
                    let sequence = estimator.next_sequence();
                    estimator.handle_sent(now, bytes);
                    sent += 1.0;
                    let passed = link.pass(now, bytes);
                    let at =
                        passed.map(|(_, at)| i64::try_from((at + ONE_WAY - begin).as_micros() / 250 * 250).unwrap());
                    let known = passed.map_or(now + LONGEST_QUEUE, |(_, at)| at) + 2 * ONE_WAY;
                    reports.push_back((known, Arrival { sequence, at }));
                    if let Some((waited, _)) = passed {
                        bits += f64::from(u32::try_from(bytes).unwrap()) * 8.0;
                        queues.push(waited.as_secs_f64() * 1_000.0);
                    } else {
                        lost += 1.0;
                    }
                }
                if tick % 5 == 0 {
                    let due = reports.iter().take_while(|(known, _)| *known <= now).count();
                    let due: Vec<Arrival> = reports.drain(..due).map(|(_, arrival)| arrival).collect();
                    estimator.handle_feedback(now, 2 * ONE_WAY, due.into_iter());
                }
            }
            queues.sort_by(f64::total_cmp);
            let queue = queues.get(queues.len() * 95 / 100).copied().unwrap_or(300.0);
            seconds.push(Second { used: bits / capacity, estimate: estimator.estimate(), queue, lost: lost / sent });
        }
    }
    if std::option_env!("SHOW").is_some() {
        for (second, at) in seconds.iter().zip(0..) {
            eprintln!(
                "{at:3} used {:.2} estimate {:8.0} queue {:3.0} lost {:.2}",
                second.used, second.estimate, second.queue, second.lost
            );
        }
    }
    seconds
}

#[expect(clippy::cast_possible_truncation, reason = "sizes of packets")]
#[expect(clippy::cast_sign_loss, reason = "sizes of packets")]
const fn whole(value: f64) -> usize {
    value as usize
}

fn mean(seconds: &[Second], of: impl Fn(&Second) -> f64) -> f64 {
    seconds.iter().map(of).sum::<f64>() / seconds.len() as f64
}

/// The scenario of RFC 8867 §5.1: the capacity is 1, 2.5, 0.6 and then 1 Mbit/s.
#[test]
fn the_estimate_follows_a_changing_link_without_a_long_queue() {
    let phases = [(40, 1_000_000.0), (20, 2_500_000.0), (20, 600_000.0), (20, 1_000_000.0)];
    let seconds = play(&phases, MAX_BITRATE, 0.0);
    let mut at = 0;
    for (length, capacity) in phases {
        let phase = &seconds[at..at + length as usize];
        at += length as usize;
        let used = mean(&phase[5..], |second| second.used);
        assert!(used >= 0.85, "{capacity} bit/s: {used:.2} used");
        let mut queues: Vec<f64> = phase[2..].iter().map(|second| second.queue).collect();
        queues.sort_by(f64::total_cmp);
        assert!(queues[queues.len() * 9 / 10] <= 100.0, "{capacity} bit/s: {queues:?}");
    }
    let reached = seconds[40..60].iter().position(|second| second.estimate >= 0.9 * 2_500_000.0 * 0.9);
    assert!(reached.is_some_and(|second| second < 5), "a step up is followed after {reached:?} s");
    assert!(seconds[61].estimate <= 600_000.0, "a step down is followed within a second or two: {:?}", seconds[61]);
}

/// When small video frames leave room for a larger layer, the estimator detects this before that layer is sent.
#[test]
fn unused_capacity_is_found_by_probes() {
    let seconds = play(&[(10, 5_000_000.0)], 600_000.0, 0.0);
    let estimate = seconds.last().unwrap().estimate;
    assert!(estimate > 1_500_000.0 && estimate < 5_000_000.0, "{estimate}");
}

#[test]
fn random_loss_is_not_taken_for_congestion() {
    let seconds = play(&[(20, 2_000_000.0)], MAX_BITRATE, 0.01);
    let used = mean(&seconds[8..], |second| second.used);
    assert!(used >= 0.75, "{used}");
}

#[test]
fn a_path_with_constant_high_loss_is_used() {
    for (noise, least) in [(0.05, 0.85), (0.15, 0.75), (0.3, 0.5)] {
        let seconds = play(&[(40, 2_000_000.0)], MAX_BITRATE, noise);
        let used = mean(&seconds[5..], |second| second.used);
        assert!(used >= least, "{noise} lost: {used} used");
    }
}

#[test]
fn packets_beyond_the_capacity_are_not_sent() {
    for noise in [0.0, 0.15] {
        let seconds = police(&[(10, 2_000_000.0), (30, 600_000.0)], MAX_BITRATE, noise);
        let (lost, used) = (mean(&seconds[15..], |second| second.lost), mean(&seconds[15..], |second| second.used));
        assert!(lost < noise + 0.1 && used >= 0.8, "{noise} lost anyhow: {lost} lost, {used} used");
    }
}

/// Sends audio, and video frames of `video` packets, for 30 s over a fast path that loses packets by their departure in
/// milliseconds. Checks that the estimate never falls, and returns the inherent loss.
fn keeps_its_estimate(video: usize, mut is_lost: impl FnMut(u32) -> bool) -> f64 {
    let begin = start();
    let (mut estimator, mut arrivals) = (Estimator::new(begin), Vec::new());
    for time in 0..30_000 {
        let now = begin + MS * time;
        let frame = std::iter::repeat_n(PACKET, if time % 33 == 0 { video } else { 0 });
        for bytes in frame.chain((time % 20 == 0).then_some(120)) {
            let at = (!is_lost(time)).then_some(i64::from(time) * 1_000);
            arrivals.push(Arrival { sequence: estimator.next_sequence(), at });
            estimator.handle_sent(now, bytes);
        }
        if time % 100 == 0 {
            let known = arrivals.iter().rposition(|arrival| arrival.at.is_some()).map_or(0, |last| last + 1);
            let before = estimator.estimate();
            estimator.handle_feedback(now, ONE_WAY, arrivals.drain(..known));
            assert!(estimator.estimate() >= before, "{} bit/s after {time} ms", estimator.estimate());
        }
    }
    estimator.inherent_loss()
}

#[test]
fn random_loss_is_measured_without_lowering_the_estimate() {
    for (video, percent) in [(3, 10), (3, 20), (3, 30), (0, 20)] {
        let mut random = Random::seeded(1);
        let inherent = keeps_its_estimate(video, |time| time > 5_000 && random.next_u32() % 100 < percent);
        assert!((inherent * 100.0 - f64::from(percent)).abs() < 6.0, "{inherent} instead of {percent} %");
    }
}

#[test]
fn bursts_and_outages_do_not_lower_the_estimate() {
    assert!(keeps_its_estimate(3, |time| time % 1_100 > 950) > 0.05);
    assert!(keeps_its_estimate(3, |time| (26_000..29_000).contains(&time)) < 0.001, "an outage is no inherent loss");
}

/// Wi-Fi holds packets back for a moment, and then delivers them all.
#[test]
fn stalls_do_not_lower_the_estimate() {
    let (begin, mut random) = (start(), Random::seeded(1));
    let (mut estimator, mut arrivals, mut last) = (Estimator::new(begin), Vec::new(), 0);
    for time in 0..60_000_u32 {
        let now = begin + MS * time;
        let frame = std::iter::repeat_n(PACKET, if time % 33 == 0 { 3 } else { 0 });
        for bytes in frame.chain((time % 20 == 0).then_some(120)) {
            let stall = (time / 1_010 % 10 * 20).saturating_sub(time % 1_010);
            last = (i64::from(time + stall + random.next_u32() % 30) * 1_000).max(last + 400);
            arrivals.push(Arrival { sequence: estimator.next_sequence(), at: Some(last) });
            estimator.handle_sent(now, bytes);
        }
        if time % 50 == 0 {
            let known = arrivals.partition_point(|arrival| arrival.at <= Some(i64::from(time) * 1_000));
            let before = estimator.estimate();
            estimator.handle_feedback(now, ONE_WAY, arrivals.drain(..known));
            assert!(estimator.estimate() >= before, "{} bit/s after {time} ms", estimator.estimate());
        }
    }
}

/// Five seconds in which every `loss_interval`th packet is lost, and a queue grows to `delay_ms`.
fn queued(delay_ms: u32, loss_interval: u32) -> (Estimator, Instant) {
    let begin = start();
    let mut estimator = Estimator::new(begin);
    for time in (0..5_000).step_by(100) {
        let now = begin + MS * time;
        let at = i64::from(time + time.min(delay_ms)) * 1_000;
        let arrivals = [(); 10].map(|()| {
            let sequence = estimator.next_sequence();
            estimator.handle_sent(now, PACKET);
            Arrival { sequence, at: (u32::from(sequence) % loss_interval > 0).then_some(at) }
        });
        estimator.handle_feedback(now, ONE_WAY, arrivals.into_iter());
    }
    (estimator, begin + MS * 5_000)
}

#[test]
fn a_standing_queue_is_stuck_only_if_it_overflows_or_is_very_long() {
    let queue = |delay_ms: u32, loss_interval: u32| {
        let (estimator, now) = queued(delay_ms, loss_interval);
        estimator.queue(now)
    };
    assert_eq!(queue(300, 50), Queue::Shared, "as behind a download");
    assert_eq!([queue(300, 5), queue(900, 50)], [Queue::Stuck; 2]);
}

#[test]
fn an_overload_needs_a_queue_heavy_loss_and_recent_feedback() {
    let (estimator, now) = queued(300, 5);
    assert!(estimator.overload_delay(now).is_some_and(|delay| delay > MS * 200));
    assert_eq!(estimator.overload_delay(now + OUTDATED), None);
    for (estimator, now) in [queued(0, 5), queued(300, 50)] {
        assert_eq!(estimator.overload_delay(now), None);
    }
}

#[test]
fn a_pause_after_a_lost_packet_is_no_burst() {
    let now = start();
    let mut estimator = Estimator::new(now);
    (0..2).for_each(|packet| estimator.handle_sent(now + 400 * MS * packet, 60));
    let arrivals = (0..).zip([None, Some(0)]).map(|(sequence, at)| Arrival { sequence, at });
    estimator.handle_feedback(now + 500 * MS, MS, arrivals);
    assert_eq!(estimator.burst(), 20 * MS);
}

#[test]
fn a_lost_packet_counts_once_and_a_reordered_one_not_at_all() {
    let now = start();
    let mut estimator = Estimator::new(now);
    (0..3).for_each(|_| estimator.handle_sent(now, PACKET));
    let mut report = |times: [Option<i64>; 3]| {
        estimator.handle_feedback(now, MS, (0..).zip(times).map(|(sequence, at)| Arrival { sequence, at }));
        estimator.totals()
    };
    assert_eq!(report([None, None, Some(0)]), (3, 2));
    assert_eq!(report([Some(1_000), None, Some(0)]), (3, 1));
    assert_eq!(report([Some(1_000), Some(80_000), Some(0)]), (3, 1), "this is a retransmission");
}

#[test]
fn the_estimate_stays_within_bounds_for_any_feedback() {
    let now = start();
    let mut estimator = Estimator::new(now);
    for round in 0..2_000_u32 {
        let at = now + MS * round * 7;
        estimator.handle_sent(at, 1_000);
        let wild = i64::from(round).wrapping_mul(0x5DEE_CE66_D123_4567);
        let arrivals = (0..5).map(|step| Arrival {
            sequence: u16::try_from(round & 0xffff).unwrap().wrapping_sub(step * 3),
            at: (wild >> step & 1 == 0).then_some(wild >> (step * 9)),
        });
        estimator.handle_feedback(at, MS, arrivals);
        assert!((MIN_BITRATE..=MAX_BITRATE).contains(&estimator.estimate()), "{}", estimator.estimate());
    }
}
