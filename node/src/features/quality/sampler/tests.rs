//! Which problems samples have, and how rarely they are reported.

use std::time::Duration;

use plenary_media::stats::{DirectionStats, PathStats};
use uuid::Uuid;

use super::*;

/// Feeds a sampler with the readings of one worker, five seconds apart.
struct Bench {
    sampler: Sampler,
    seconds: i64,
    load_percent: u8,
    stores_relays: bool,
    bad_links: Vec<BadLink>,
    sessions: Vec<QualityStats>,
}

impl Bench {
    fn new(sessions: u128) -> Self {
        let path =
            PathStats { round_trip: Some(Duration::from_millis(40)), lost: None, estimate: None, transport: None };
        let session = |n| QualityStats {
            session: SessionId::from_uuid(Uuid::from_u128(n)),
            participant: ParticipantId::from_uuid(Uuid::from_u128(n)),
            view_only: false,
            path,
            uplink: DirectionStats::default(),
            downlink: DirectionStats::default(),
            relayed_audio: DirectionStats::default(),
            lacks_bandwidth: false,
        };
        Self {
            sampler: Sampler::default(),
            seconds: 0,
            load_percent: 10,
            stores_relays: true,
            bad_links: Vec::new(),
            sessions: (0..sessions).map(session).collect(),
        }
    }

    /// Takes a sample in which each session has lost this percentage of 500 packets.
    fn sample(&mut self, loss: u64) {
        self.seconds += 5;
        let (meeting, opened_at) = (MeetingId::from_uuid(Uuid::nil()), Some(Timestamp::default()));
        let read = |stats: &mut QualityStats| {
            stats.uplink.packets += 500;
            stats.uplink.lost += loss * 5;
            SessionReading { meeting, opened_at, bad_links: self.bad_links.clone(), stats: *stats }
        };
        let sessions = self.sessions.iter_mut().map(read).collect();
        let reading =
            Reading { worker: 0, load_percent: self.load_percent, stores_relays: self.stores_relays, sessions };
        self.sampler.handle_reading(Timestamp::from_millis(self.seconds * 1000), NodeId::new(1), reading, false);
    }

    /// Takes a sample for each loss, and returns the seconds at which something was reported.
    fn report_times(&mut self, losses: impl IntoIterator<Item = u64>) -> Vec<i64> {
        let reports = losses.into_iter().filter_map(|loss| {
            self.sample(loss);
            (!self.sampler.take_batch().is_empty()).then_some(self.seconds)
        });
        reports.collect()
    }

    fn problems(&self) -> Vec<QualityProblem> {
        self.sampler.sessions().flat_map(|one| one.latest.problems.iter().copied()).collect()
    }
}

#[test]
fn steady_quality_is_reported_once_a_minute_and_at_departure() {
    let mut bench = Bench::new(1);
    assert_eq!(bench.report_times([0; 28]), [5, 65, 125]);
    bench.sessions.clear();
    bench.sample(0);
    let [QualityReport { periods, .. }] = &bench.sampler.take_batch()[..] else { panic!("one report") };
    let spans: Vec<_> = periods.iter().map(|one| (one.from.millis(), one.millis(), one.uplink.packets)).collect();
    assert_eq!(spans, [(125_000, 15_000, 1_500)]);
}

#[test]
fn a_new_problem_is_reported_immediately_and_flapping_is_limited() {
    let mut bench = Bench::new(1);
    assert_eq!(bench.report_times([0, 0, 15, 15, 0, 0, 0]), [5, 15, 30]);
    assert!(bench.report_times([15, 0].repeat(60)).len() <= 60, "at most one report for two samples");
}

#[test]
fn a_problem_ends_at_a_lower_threshold_than_it_begins() {
    let mut bench = Bench::new(1);
    let is_lossy = [4, 5, 4, 2, 4].map(|loss| {
        bench.sample(loss);
        bench.problems() == [QualityProblem::UplinkLoss]
    });
    assert_eq!(is_lossy, [false, true, true, false, false]);
}

#[test]
fn paused_video_is_a_problem_only_if_it_lasts() {
    let mut bench = Bench::new(1);
    (bench.sessions[0].lacks_bandwidth, bench.sessions[0].path.round_trip) = (true, Some(Duration::from_millis(500)));
    bench.sample(0);
    assert_eq!(bench.problems(), [QualityProblem::HighDelay]);
    bench.sample(0);
    assert_eq!(bench.problems(), [QualityProblem::LowBandwidth, QualityProblem::HighDelay]);
}

#[test]
fn batches_are_bounded_and_everyone_gets_a_turn() {
    let mut bench = Bench::new(400);
    let mut reported = BTreeSet::new();
    for _ in 0..3 {
        bench.sample(0);
        let batch = bench.sampler.take_batch();
        assert!(batch.iter().map(|one| one.periods.len()).sum::<usize>() <= QUALITY_BATCH_MAX);
        reported.extend(batch.iter().map(|one| one.participant));
    }
    assert_eq!(reported.len(), 400);
}

#[test]
fn writing_only_overdue_reports_loses_less_than_a_minute() {
    let mut bench = Bench::new(400);
    for loss in [15, 0].repeat(15) {
        bench.sample(loss);
        while bench.sampler.has_overdue() {
            assert!(bench.seconds % 60 == 0 && !bench.sampler.take_batch().is_empty());
        }
        let mut unreported = bench.sampler.unreported(MeetingId::from_uuid(Uuid::nil()));
        assert!(unreported.all(|(_, periods)| periods.iter().map(QualityPeriod::millis).sum::<u64>() < 60_000));
    }
}

#[test]
fn hours_without_a_quorum_leave_a_history_that_fits_into_a_batch() {
    let mut bench = Bench::new(1);
    [15, 0].repeat(1_000).into_iter().for_each(|loss| bench.sample(loss));
    let [QualityReport { periods, .. }] = &bench.sampler.take_batch()[..] else { panic!("one report") };
    assert_eq!(periods.iter().map(QualityPeriod::millis).sum::<u64>(), 10_000_000);
}

#[test]
fn viewers_are_sampled_but_never_reported() {
    let mut bench = Bench::new(1);
    bench.sessions[0].view_only = true;
    assert_eq!(bench.report_times([15; 20]), [0_i64; 0]);
    assert_eq!(bench.problems(), [QualityProblem::UplinkLoss]);
    bench.sampler.end_sessions(true, |_| true);
    assert_eq!(bench.sampler.take_batch(), []);
}

#[test]
fn only_a_saturated_worker_is_a_problem() {
    let mut bench = Bench::new(1);
    let is_overloaded = [55, 89, 90].map(|load| {
        bench.load_percent = load;
        bench.sample(0);
        bench.problems() == [QualityProblem::Overload]
    });
    assert_eq!(is_overloaded, [false, false, true]);
}

#[test]
fn the_sample_after_a_stall_is_overloaded() {
    let mut bench = Bench::new(1);
    bench.sampler.handle_stall(0);
    bench.sample(15);
    assert_eq!(bench.problems(), [QualityProblem::Overload, QualityProblem::UplinkLoss]);
    assert!(bench.sampler.sessions().all(|one| one.latest.load_percent == 100));
    bench.sampler.handle_stall(1);
    bench.sample(0);
    assert!(bench.problems().is_empty(), "another worker has stalled");
}

#[test]
fn speech_that_a_relay_loses_is_a_problem_of_the_listener() {
    let mut bench = Bench::new(1);
    let has_problem = [7, 8, 5, 2].map(|lost| {
        bench.sessions[0].relayed_audio.packets += 250;
        bench.sessions[0].relayed_audio.lost += lost;
        bench.sample(0);
        bench.problems() == [QualityProblem::RelayLoss]
    });
    assert_eq!(has_problem, [false, true, true, false]);
}

#[test]
fn relay_loss_makes_a_session_poor_only_behind_a_bad_link() {
    let mut bench = Bench::new(1);
    (bench.sessions[0].relayed_audio.packets, bench.sessions[0].relayed_audio.lost) = (250, 10);
    bench.sample(0);
    let problems = [false, true, false].map(|has_bad_link| {
        bench.sampler.confirm_relay_loss(|_| has_bad_link);
        bench.sampler.sessions().flat_map(|one| bench.sampler.problems(one)).count()
    });
    assert_eq!(problems, [0, 1, 0]);
}

#[test]
fn relay_loss_from_before_the_cluster_could_store_it_is_in_no_period() {
    let mut bench = Bench::new(1);
    let samples = [(false, 100), (false, 100), (true, 0)].map(|(stores_relays, lost)| {
        bench.stores_relays = stores_relays;
        bench.sessions[0].relayed_audio.packets += 250;
        bench.sessions[0].relayed_audio.lost += lost;
        bench.sample(0);
        (bench.sampler.sessions().next().unwrap().latest.relayed_audio.packets, bench.problems().len())
    });
    assert_eq!(samples, [(0, 0), (0, 0), (250, 0)]);
}

#[test]
fn a_bad_link_is_reported_immediately_in_smaller_batches_and_is_nobodys_problem() {
    let mut bench = Bench::new(QUALITY_BATCH_MAX as u128);
    assert_eq!(bench.report_times([0; 2]), [5]);
    let link = BadLink { from: NodeId::new(1), to: NodeId::new(2), loss_permille: Some(100), full_at_kbps: None };
    bench.bad_links = vec![link];
    bench.sample(0);
    let batch = bench.sampler.take_batch();
    assert_eq!(batch.len(), QUALITY_BATCH_MAX / 3, "each report has a period without the link, and one with it");
    assert_eq!((&batch[0].periods[1].bad_links[..], bench.problems()), (&[link][..], Vec::new()));
}
