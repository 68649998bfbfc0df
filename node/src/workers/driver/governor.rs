//! Decides how much video a worker can afford. It has no clock: the worker reports its turns.
//!
//! Speech waits for at most two turns, so the video of each turn is rationed. If the rest keeps waiting, subscribers
//! get less video. Utilisation can't decide that: a worker without idle time sends larger batches, and so carries twice
//! as much. A CPU limit stops a worker for a part of each period. That is an overload if work is carried over from one
//! period to the next, or if a receive buffer can't hold what arrives meanwhile.

use std::time::{Duration, Instant};

use plenary_media::io::Input;

/// A turn should take at most this long.
const TURN: Duration = Duration::from_millis(20);

/// The least and the most video packets that one turn sends.
const RATION: (usize, usize) = (64, 4_000);

/// A turn is late if it leaves input that has waited this long.
const LATE: Duration = Duration::from_millis(150);

/// Whenever turns have been late for this long without catching up, video is cut to this percentage.
const CUT: (Duration, u32) = (Duration::from_millis(150), 60);

/// A single long turn can be a stalled machine, so it counts for only the first duration. If the next one follows within
/// `LATE`, the worker is being throttled, and a turn counts for up to the second: the usual period of a CPU limit.
const LONG_TURN: (Duration, Duration) = (Duration::from_millis(40), Duration::from_millis(100));

/// How often the worker reports [`Drops`].
pub(super) const DROP_INTERVAL: Duration = Duration::from_millis(200);

/// Video is cut after this many reports in a row in which speech, or more than this percentage of all datagrams, was dropped.
/// Retransmissions repair less than that, and what a single pause or burst has cost.
const OVERFLOW: (u32, u64) = (3, 2);

/// A worker is catching up if the sockets held at least this many bytes, and the next report has at most this percentage.
const CATCHING_UP: (u64, u64) = (64 * 1024, 95);

/// After this many cuts in a row, or periods above the bandwidth, speakers and shared screens are paused too.
const URGENT_CUTS: u32 = 10;

/// The interval at which video grows. It gives keyframes time to arrive.
const PERIOD: Duration = Duration::from_secs(1);

/// Video grows in proportion to the worker's idle time, to at least and at most this percentage.
const GROWTH: (u32, u32) = (110, 300);

/// After growth has caused a cut, video holds still for this many periods, unless the load falls by a third.
const HOLD: u32 = 30;

/// Once full video has kept up for this many periods, growth is not the cause of the next cut.
const PROOF: u32 = 5;

/// Video grows up to the first percentage of a shared limit, and shrinks above the second percentage of the bandwidth.
const SHARED: (u32, u32) = (85, 92);

/// Utilisations in percent. Those of the limits that all workers share are up to two periods old.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Utilisation {
    pub(super) own: u32,
    /// Of the process's CPU quota. Joins count too, so it only keeps video from growing.
    pub(super) cpu: u32,
    /// Of `media.bandwidth_mbps`.
    pub(super) bandwidth: u32,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Turn {
    pub(super) end: Instant,
    /// The time spent on media.
    pub(super) busy: Duration,
    /// Whether input was left unread.
    pub(super) is_behind: bool,
    /// The age of the oldest video that still waits.
    pub(super) video_delay: Option<Duration>,
}

/// The datagrams that the kernel has dropped since the previous report, and those that the worker has received.
#[derive(Debug, Clone, Copy)]
pub(super) struct Drops {
    pub(super) speech: u64,
    pub(super) other: u64,
    pub(super) received: u64,
    /// What waits in the sockets now.
    pub(super) unread_bytes: u64,
}

#[derive(Debug, Default)]
pub(super) struct Governor {
    /// By how much the ration is below the largest.
    saved: usize,
    /// The duration of the turns since the worker last read all input.
    behind: Duration,
    /// For how long turns have been late, and the lag at the first of them.
    late: Option<(Duration, Duration)>,
    /// When the latest long turn ended.
    long_turn_end: Option<Instant>,
    /// The number of reports in a row with too many drops.
    overflows: u32,
    /// What waited in the sockets at the latest report.
    unread_bytes: u64,
    cuts_in_a_row: u32,
    /// When the period began, and its longest lag.
    period: Option<(Instant, Duration)>,
    /// The number of periods since video last changed, and until it may grow.
    calm: u32,
    hold: u32,
    has_grown: bool,
    /// The highest utilisation since the last cut has taken effect.
    held_at: u32,
}

impl Governor {
    /// How many video packets the next turn may send.
    pub(super) const fn ration(&self) -> usize {
        RATION.1 - self.saved
    }

    /// How many batches of datagrams other than speech the next turn may read from a socket. Reading video takes time too,
    /// and a throttled worker must get back to speech before it is stopped again.
    pub(super) const fn batches(&self) -> usize {
        self.ration() / RATION.0
    }

    /// `sheds` says whether any video is held back.
    pub(super) fn handle_turn(
        &mut self,
        turn: Turn,
        sheds: bool,
        used: impl FnOnce() -> Utilisation,
    ) -> Option<Input<'static>> {
        if turn.busy > TURN {
            let divisor = usize::try_from(turn.busy.as_micros().div_ceil(TURN.as_micros())).unwrap_or(usize::MAX);
            self.saved = RATION.1 - (self.ration() / divisor).max(RATION.0);
        } else if turn.video_delay.is_some() || turn.is_behind {
            self.saved = self.saved.saturating_sub(self.ration() / 8);
        }
        let busy = self.counted(turn);
        self.behind = if turn.is_behind { self.behind + busy } else { Duration::ZERO };
        let lag = self.behind.max(turn.video_delay.unwrap_or_default());
        self.late = (lag >= LATE).then(|| self.late.map_or((busy, lag), |(time, first)| (time + busy, first)));
        if self.late.take_if(|(time, _)| *time >= CUT.0).is_some_and(|(_, first)| lag >= first) {
            return Some(self.cut_for_overload());
        }
        let (since, peak) = self.period.get_or_insert((turn.end, lag));
        *peak = lag.max(*peak);
        let is_over = turn.end.duration_since(*since) >= PERIOD;
        let (_, peak) = self.period.take_if(|_| is_over)?;
        self.saved = self.saved.saturating_sub(self.ration() / 4);
        self.end_period(peak, sheds, used())
    }

    /// Speech has its own buffer, so there is time to see whether the drops go on.
    pub(super) fn handle_drops(&mut self, drops: Drops) -> Option<Input<'static>> {
        // A large buffer takes seconds to drain. Cutting all that time would give up far more video than is necessary.
        let before = std::mem::replace(&mut self.unread_bytes, drops.unread_bytes);
        if before >= CATCHING_UP.0 && 100 * drops.unread_bytes <= CATCHING_UP.1 * before {
            self.behind = Duration::ZERO;
        }
        let has_overflowed = drops.speech > 0 || 100 * drops.other > OVERFLOW.1 * drops.received;
        self.overflows = if has_overflowed { self.overflows + 1 } else { 0 };
        (self.overflows >= OVERFLOW.0).then(|| self.cut_for_overload())
    }

    fn counted(&mut self, turn: Turn) -> Duration {
        if turn.busy <= LONG_TURN.0 {
            return turn.busy;
        }
        let is_throttled = self.long_turn_end.replace(turn.end).is_some_and(|end| turn.end < end + turn.busy + LATE);
        turn.busy.min(if is_throttled { LONG_TURN.1 } else { LONG_TURN.0 })
    }

    fn cut_for_overload(&mut self) -> Input<'static> {
        (self.period, self.overflows, self.cuts_in_a_row) = (None, 0, self.cuts_in_a_row + 1);
        self.cut(CUT.1)
    }

    fn end_period(&mut self, lag: Duration, sheds: bool, used: Utilisation) -> Option<Input<'static>> {
        (self.calm, self.hold) = (self.calm.saturating_add(1), self.hold.saturating_sub(1));
        if used.bandwidth > SHARED.1 {
            self.cuts_in_a_row += 1;
            return (self.calm > 2).then(|| self.cut(100 * SHARED.0 / used.bandwidth));
        }
        let trial = if sheds || lag >= LATE / 4 { HOLD } else { PROOF };
        (self.cuts_in_a_row, self.has_grown) = (0, self.has_grown && self.calm < trial);
        let [own, shared] = [used.own, used.cpu.max(used.bandwidth)].map(|used| 100 * SHARED.0 / used.max(1));
        let highest = used.own.max(used.cpu).max(used.bandwidth);
        self.held_at = if self.calm > 1 { self.held_at.max(highest) } else { self.held_at };
        if 3 * highest < 2 * self.held_at {
            self.hold = 0;
        }
        let is_settled = self.calm > 1 || shared >= 200;
        // Keyframes make video wait even on a worker with idle time.
        let keeps_up = (lag < LATE / 4 || own >= 150) && self.overflows == 0;
        if sheds && self.hold == 0 && keeps_up && shared > 100 && is_settled {
            (self.calm, self.has_grown) = (0, true);
            return Some(Input::ScaleVideo { percent: own.clamp(GROWTH.0, GROWTH.1).min(shared), is_urgent: false });
        }
        // The meeting that overloaded this worker may have ended, while other workers use up a shared limit.
        (sheds && own >= GROWTH.1).then_some(Input::ScaleVideo { percent: 100, is_urgent: false })
    }

    fn cut(&mut self, percent: u32) -> Input<'static> {
        if std::mem::take(&mut self.has_grown) {
            self.hold = HOLD;
        }
        // What should be left of a saturated worker's load.
        (self.calm, self.held_at) = (0, CUT.1);
        Input::ScaleVideo { percent, is_urgent: self.cuts_in_a_row > URGENT_CUTS }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workers::driver::worker::clock;

    /// Runs a worker whose full video needs these shares of its time, one per second. Returns the share of the video
    /// that it sends after each.
    fn course(needs: &[(f64, usize)]) -> Vec<f64> {
        let (mut governor, mut end, mut sent, mut delay) = (Governor::default(), clock(), 1.0_f64, Duration::ZERO);
        let second = |need: f64| {
            for _ in 0..50 {
                let work = TURN.mul_f64(need * sent);
                (end, delay) = (end + TURN, (delay + work).saturating_sub(TURN));
                let turn = Turn { end, busy: TURN.min(work + delay), is_behind: false, video_delay: Some(delay) };
                let own = u32::try_from(100 * turn.busy.as_micros() / TURN.as_micros()).unwrap();
                let input = governor.handle_turn(turn, sent < 1.0, || Utilisation { own, ..Utilisation::default() });
                if let Some(Input::ScaleVideo { percent, is_urgent }) = input {
                    assert!(!is_urgent);
                    sent = (sent * f64::from(percent) / 100.0).min(1.0);
                }
            }
            sent
        };
        needs.iter().flat_map(|(need, seconds)| std::iter::repeat_n(*need, *seconds)).map(second).collect()
    }

    #[test]
    fn video_shrinks_at_once_rarely_again_and_returns_with_the_capacity() {
        for (overload, seconds) in [(1.3, 5), (2.0, 20), (2.0, 90), (4.0, 45), (10.0, 60)] {
            let sent = course(&[(overload, seconds), (0.5, 10)]);
            assert!(sent[1..seconds].iter().all(|share| (0.3..1.2).contains(&(share * overload))), "{sent:.2?}");
            assert!(sent[1..].windows(2).filter(|pair| pair[1] < pair[0]).count() <= 1 + seconds / 30, "{sent:.2?}");
            assert!(sent[seconds + 9] >= 1.0, "{sent:.2?}");
        }
    }

    /// The number of cuts after turns of these durations in milliseconds, each of which leaves input unread or not.
    fn cuts(turns: &[(u64, bool)], times: usize) -> usize {
        let (mut governor, mut end) = (Governor::default(), clock());
        let mut cuts = |(millis, is_behind): (u64, bool)| {
            let busy = Duration::from_millis(millis);
            end += busy;
            governor
                .handle_turn(Turn { end, busy, is_behind, video_delay: None }, false, Utilisation::default)
                .is_some()
        };
        turns.repeat(times).into_iter().filter(|turn| cuts(*turn)).count()
    }

    #[test]
    fn throttling_costs_video_only_if_the_worker_does_not_catch_up() {
        assert_eq!(cuts(&[(100, true)], 4), 1);
        assert_eq!(cuts(&[(90, true), (5, true), (5, false)], 100), 0, "in every period");
        assert_eq!(cuts(&[(95, true), (5, true), (95, true), (5, false)], 50), 0, "in every other period");
        assert_eq!(cuts(&[(450, true), (10, true), (10, true), (10, false)], 1), 0, "a stalled machine");
    }

    #[test]
    fn a_backlog_that_shrinks_costs_no_further_video() {
        let cuts = |percent: u64| {
            let (mut governor, mut end, mut unread_bytes, mut cuts) = (Governor::default(), clock(), 4_000_000, 0);
            for _ in 0..10 {
                governor.handle_drops(Drops { speech: 0, other: 0, received: 1_000, unread_bytes });
                unread_bytes = unread_bytes * percent / 100;
                for _ in 0..10 {
                    end += TURN;
                    let turn = Turn { end, busy: TURN, is_behind: true, video_delay: None };
                    cuts += usize::from(governor.handle_turn(turn, false, Utilisation::default).is_some());
                }
            }
            cuts
        };
        assert_eq!(cuts(80), 0);
        assert!(cuts(100) > 10);
    }

    #[test]
    fn only_drops_that_go_on_cost_video() {
        let cuts = |reports: &[(u64, u64)]| {
            let mut governor = Governor::default();
            let drops = reports.repeat(6).into_iter().map(|(speech, other)| Drops {
                speech,
                other,
                received: 1_000,
                unread_bytes: 0,
            });
            drops.filter_map(|drops| governor.handle_drops(drops)).count()
        };
        assert_eq!([cuts(&[(0, 50)]), cuts(&[(1, 0)])], [2, 2]);
        assert_eq!([cuts(&[(0, 10)]), cuts(&[(50, 500), (50, 500), (0, 0)])], [0, 0]);
    }

    #[test]
    fn a_burst_leaves_no_trace_on_a_worker_that_is_nearly_full() {
        let sent = course(&[(0.95, 5), (1.5, 1), (0.95, 10)]);
        assert!(sent[4] >= 1.0 && sent[5] < 1.0 && sent[15] >= 1.0, "{sent:.2?}");
        let sent = course(&[(0.95, 5), (1.5, 1), (0.95, 15), (1.5, 1), (0.95, 10)]);
        assert!(sent[21] < 1.0 && sent[31] >= 1.0, "{sent:.2?}");
    }
}
