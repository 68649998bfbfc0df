//! Decides whether a session's connection is weak right now, with the thresholds of the quality history. It does no I/O.
//!
//! Only evidence about the network between the client and this node counts. Freezes do not, and paused video only
//! prolongs a weak downlink, because a client that lacks CPU time causes both.

use plenary_directory::model::{ParticipantId, QualityProblem};
use plenary_media::stats::QualityStats;
use plenary_protocol::Weakness;

use super::problems::problems;

/// The number of consecutive good readings after which a weakness ends.
const READINGS_TO_RECOVER: u8 = 3;

/// The number of consecutive readings with a long round-trip time after which a delay is reported. A client that
/// stalls for a moment raises the time too.
const READINGS_OF_DELAY: u8 = 5;

/// The rating of one session.
#[derive(Debug)]
pub(super) struct Rating {
    /// The last two readings, the older one first. Loss is measured over two intervals, to have enough packets.
    readings: [QualityStats; 2],
    uplink: Debounced,
    downlink: Debounced,
    delay: Debounced,
}

/// A flag that changes only after several consecutive readings have contradicted it.
#[derive(Debug, Default)]
struct Debounced {
    is_set: bool,
    contradictions: u8,
}

impl Debounced {
    fn observe(&mut self, is_weak: bool, readings_to_begin: u8) {
        self.contradictions = if is_weak == self.is_set { 0 } else { self.contradictions + 1 };
        if self.contradictions >= if is_weak { readings_to_begin } else { READINGS_TO_RECOVER } {
            *self = Self { is_set: is_weak, contradictions: 0 };
        }
    }
}

impl Rating {
    pub(super) fn new(first: QualityStats) -> Self {
        let [uplink, downlink, delay] = Default::default();
        Self { readings: [first; 2], uplink, downlink, delay }
    }

    pub(super) const fn participant(&self) -> ParticipantId {
        self.readings[0].participant
    }

    pub(super) const fn weakness(&self) -> Weakness {
        Weakness { uplink: self.uplink.is_set, downlink: self.downlink.is_set, delay: self.delay.is_set }
    }

    /// Handles the next reading, and the load of the session's worker since the last one.
    pub(super) fn handle_reading(&mut self, now: QualityStats, load_percent: u8) {
        let ([first, middle], was) = (self.readings, self.weakness());
        let known = [
            (was.uplink, QualityProblem::UplinkLoss),
            (was.downlink, QualityProblem::DownlinkLoss),
            (was.delay, QualityProblem::HighDelay),
        ];
        let known = known.into_iter().filter_map(|(is_known, problem)| is_known.then_some(problem)).collect();
        let found = problems(Some(&first), &now, load_percent, &known);
        if found.contains(&QualityProblem::Overload) {
            // The worker drops and delays packets itself, so these readings say nothing about the client. Those just
            // before may be its fault too, since the load is measured afterwards.
            *self = Self::new(now);
            return;
        }
        self.readings = [middle, now];
        // A single burst of loss is over before anybody could act on it.
        let lasts = |lost: fn(&QualityStats) -> u64| lost(&first) < lost(&middle) && lost(&middle) < lost(&now);
        let uplink = found.contains(&QualityProblem::UplinkLoss) && (was.uplink || lasts(|one| one.uplink.lost));
        let downlink =
            found.contains(&QualityProblem::DownlinkLoss) && (was.downlink || lasts(|one| one.downlink.lost));
        self.uplink.observe(uplink, 1);
        self.downlink.observe(downlink || was.downlink && found.contains(&QualityProblem::LowBandwidth), 1);
        self.delay.observe(found.contains(&QualityProblem::HighDelay), READINGS_OF_DELAY);
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use plenary_directory::model::SessionId;
    use plenary_media::stats::{DirectionStats, PathStats};
    use uuid::Uuid;

    use super::*;

    /// Takes a reading after each step. Returns a letter for each: `u`plink, `d`ownlink, `l`atency, or `.` if good.
    fn rate<T: Copy>(steps: &[T], load_percent: u8, step: impl Fn(&mut QualityStats, T)) -> String {
        let mut stats = QualityStats {
            session: SessionId::from_uuid(Uuid::nil()),
            participant: ParticipantId::from_uuid(Uuid::nil()),
            view_only: false,
            path: PathStats { round_trip: None, lost: None, estimate: None, transport: None },
            uplink: DirectionStats::default(),
            downlink: DirectionStats::default(),
            relayed_audio: DirectionStats::default(),
            lacks_bandwidth: false,
        };
        let mut rating = Rating::new(stats);
        let letters = steps.iter().map(|one| {
            step(&mut stats, *one);
            rating.handle_reading(stats, load_percent);
            match rating.weakness() {
                Weakness { uplink: true, .. } => 'u',
                Weakness { downlink: true, .. } => 'd',
                Weakness { delay: true, .. } => 'l',
                Weakness { .. } => '.',
            }
        });
        letters.collect()
    }

    fn lose_sent(stats: &mut QualityStats, percent: u64) {
        stats.uplink.packets += 100;
        stats.uplink.lost += percent;
    }

    #[test]
    fn lasting_loss_is_reported_until_it_has_been_low_for_a_while() {
        assert_eq!(rate(&[0, 15, 15, 4, 4, 4, 0, 0, 0, 0], 10, lose_sent), "..uuuuuu..");
        assert_eq!(rate(&[4; 6], 10, lose_sent), "......");
    }

    #[test]
    fn a_burst_and_an_overloaded_worker_are_not_blamed_on_the_client() {
        assert_eq!(rate(&[0, 40, 0, 0], 10, lose_sent), "....");
        assert_eq!(rate(&[15; 4], 95, lose_sent), "....");
    }

    #[test]
    fn silence_freezes_and_paused_video_alone_are_no_weakness() {
        let silent = |stats: &mut QualityStats, ()| {
            stats.uplink.packets += 5;
            stats.uplink.lost += 1;
        };
        let busy = |stats: &mut QualityStats, ()| {
            stats.uplink.freezes += 1;
            stats.downlink.freezes += 1;
            stats.lacks_bandwidth = true;
        };
        assert_eq!([rate(&[(); 6], 10, silent), rate(&[(); 6], 10, busy)], ["......"; 2]);
    }

    #[test]
    fn a_lossy_downlink_stays_weak_while_its_video_is_paused() {
        let steps = [[(20, false); 2].as_slice(), &[(0, true); 5], &[(0, false); 3]].concat();
        let receive = |stats: &mut QualityStats, (lost, is_paused)| {
            stats.downlink.packets += 100;
            stats.downlink.lost += lost;
            stats.lacks_bandwidth = is_paused;
        };
        assert_eq!(rate(&steps, 10, receive), ".dddddddd.");
    }

    #[test]
    fn only_a_lasting_delay_is_reported() {
        let delay = |stats: &mut QualityStats, ms| stats.path.round_trip = Some(Duration::from_millis(ms));
        assert_eq!(rate(&[900, 900, 40, 500, 500, 500, 500, 500, 350, 40, 40, 40], 10, delay), ".......llll.");
    }
}
