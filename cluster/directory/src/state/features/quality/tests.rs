//! The bounds of the quality history, the causes of moves, and what happens to both when data is archived or deleted.

use super::moves::MOVES_MAX;
use super::periods::{COMPACT_PERIODS_MAX, PERIODS_MAX, RECENT_PERIODS};
use super::{DETAILED_SESSIONS_MAX, QUALITY_BATCH_MAX, QualityReport, append_period};
use crate::model::{BadLink, LayerSeconds, MediaTransport, MoveCause, QualityPeriod, QualityProblem, Traffic};
use crate::record::{VALUE_MAX, measure};
use crate::state::archives::tests::Objects;
use crate::state::tests::*;
use crate::state::{Quota, QuotaCommand, QuotaSetting};

const LOSS: &[QualityProblem] = &[QualityProblem::UplinkLoss];

/// A period on node 1 between two times in seconds, with 100 packets per second from the participant.
fn period(from: u32, to: u32, problems: &[QualityProblem]) -> QualityPeriod {
    let packets = (to - from) * 100;
    QualityPeriod {
        from: Timestamp::from_millis(i64::from(from) * 1000),
        to: Timestamp::from_millis(i64::from(to) * 1000),
        node: NodeId::new(1),
        worker: 0,
        transport: MediaTransport::Udp,
        uplink: Traffic { packets, lost: if problems == LOSS { packets / 10 } else { 0 }, ..Traffic::default() },
        downlink: Traffic::default(),
        round_trip_ms: Some(40),
        available_kbps: None,
        load_percent: 10,
        problems: problems.iter().copied().collect(),
        relayed_audio: Traffic::default(),
        bad_links: Vec::new(),
    }
}

fn record(p: u128, periods: Vec<QualityPeriod>, was_shed: bool) -> Command {
    let report = QualityReport { meeting: meeting(1), participant: person(p), periods, was_shed };
    Command::RecordQuality { node: NodeId::new(1), reports: [report].into() }
}

/// A report about participant `p` for the second that begins at `from`.
pub(crate) fn report_at(p: u128, from: Timestamp) -> Command {
    let to = Timestamp::from_millis(from.millis() + 1000);
    record(p, vec![QualityPeriod { from, to, ..period(0, 1, LOSS) }], false)
}

impl Log {
    fn periods(&self, p: u128) -> usize {
        self.state.quality_of(meeting(1), person(p)).len()
    }

    fn moves(&self, p: u128) -> Vec<(u64, Option<u64>, MoveCause)> {
        let moves = self.state.moves_of(meeting(1), person(p)).iter();
        moves.map(|one| (one.from.number(), one.to.map(NodeId::number), one.cause)).collect()
    }

    /// Continues the latest session of participant `p` on a node.
    fn move_to(&mut self, p: u128, node: u64) {
        let one = self.state.participant(meeting(1), person(p)).expect("known");
        let continues = one.session.as_ref().map(|open| open.id).or_else(|| Some(one.lost?.id)).expect("had a session");
        let resume = Command::ResumeSession {
            meeting: meeting(1),
            participant: person(p),
            continues,
            session: session(u128::from(self.index) + 100),
            node: NodeId::new(node),
            node_epoch: self.epoch(node),
            worker: 0,
            tracks: Vec::new(),
        };
        assert_eq!(self.run(resume), Applied::Done);
    }
}

#[test]
fn three_steady_hours_take_few_periods_and_show_when_the_trouble_began() {
    let mut all = Vec::new();
    for minute in 0..180 {
        append_period(&mut all, period(minute * 60, minute * 60 + 60, if minute < 31 { &[] } else { LOSS }));
    }
    assert_eq!(all[..2], [period(0, 31 * 60, &[]), period(31 * 60, 170 * 60, LOSS)]);
    assert_eq!(all[2..].iter().map(QualityPeriod::millis).collect::<Vec<_>>(), [60_000; RECENT_PERIODS]);
}

#[test]
fn quality_that_changes_all_the_time_keeps_its_start_and_its_totals() {
    let mut all = vec![period(0, 1_860, &[])];
    for step in 0..1_800 {
        append_period(&mut all, period(1_860 + step * 5, 1_865 + step * 5, if step % 2 == 0 { LOSS } else { &[] }));
        assert!(all.len() <= PERIODS_MAX);
    }
    assert_eq!(all[0], period(0, 1_860, &[]));
    assert_eq!(all.iter().map(|one| one.uplink.lost).sum::<u32>(), 900 * 50);
    assert!(all.windows(2).all(|pair| pair[0].to == pair[1].from));
}

#[test]
fn a_large_cluster_keeps_compact_histories_with_the_same_totals() {
    let mut log = Log::with_users();
    (4..).take(DETAILED_SESSIONS_MAX).for_each(|n| log.add_guest(n, Device::default()));
    let report = |log: &mut Log, minute: u32| {
        let of = |problems| vec![period(minute * 60, minute * 60 + 60, problems)];
        log.run(record(1, of(&[]), false));
        log.run(record(2, of(if minute % 2 == 1 { LOSS } else { &[] }), false));
    };
    (0..29).for_each(|minute| report(&mut log, minute));
    assert_eq!((log.periods(1), log.periods(2)), (RECENT_PERIODS + 1, 29), "older nodes merge in only one way");

    log.run(Command::SetClusterVersion { version: 4 });
    report(&mut log, 29);
    assert_eq!(log.state.quality_of(meeting(1), person(1)), [period(0, 1_740, &[]), period(1_740, 1_800, &[])]);
    let changing = log.state.quality_of(meeting(1), person(2));
    assert_eq!((changing.len(), &changing[0]), (COMPACT_PERIODS_MAX, &period(0, 60, &[])));
    assert_eq!(changing.iter().map(|one| one.uplink.lost).sum::<u32>(), 15 * 600);
}

#[test]
fn earlier_occurrences_make_room_for_the_latest() {
    let mut all = Vec::new();
    for (day, step) in (0..2).flat_map(|day| (0..60).map(move |step| (day, step))) {
        let from = day * 86_400 + step * 5;
        append_period(&mut all, period(from, from + 5, if step % 2 == 0 { LOSS } else { &[] }));
    }
    assert!(all.iter().filter(|one| one.from.millis() >= 86_400_000).count() >= PERIODS_MAX - RECENT_PERIODS);
}

#[test]
fn repeated_reports_are_ignored_and_late_ones_are_sorted() {
    let mut all = Vec::new();
    [(10, 20), (0, 10), (10, 20)].into_iter().for_each(|(from, to)| append_period(&mut all, period(from, to, &[])));
    assert_eq!(all, [period(0, 10, &[]), period(10, 20, &[])]);
}

#[test]
fn the_largest_batch_fits_into_a_log_entry() {
    let (most, late) = (u32::MAX, Timestamp::from_millis(i64::MAX));
    let layers = LayerSeconds { small: most, medium: most, large: most };
    let traffic = Traffic { packets: most, lost: most, kilobits: u64::MAX, freezes: most, layers };
    let largest = QualityPeriod {
        from: late,
        to: late,
        node: NodeId::new(u64::MAX),
        uplink: traffic,
        downlink: traffic,
        relayed_audio: traffic,
        round_trip_ms: Some(most),
        available_kbps: Some(most),
        ..period(0, 1, &QualityProblem::ALL)
    };
    let link = BadLink { from: largest.node, to: largest.node, loss_permille: Some(most), full_at_kbps: Some(most) };
    let with_links = QualityPeriod { bad_links: vec![link; QualityPeriod::BAD_LINKS_MAX], ..largest.clone() };
    for (one, count) in [(largest, QUALITY_BATCH_MAX), (with_links, QUALITY_BATCH_MAX / 2)] {
        let report = QualityReport { meeting: meeting(1), participant: person(1), periods: vec![one], was_shed: true };
        assert!(measure(&vec![report; count]).0 < VALUE_MAX - 1024);
    }
}

#[test]
fn a_bad_link_has_periods_of_its_own_and_merged_periods_keep_few_links() {
    let lossy = |from, to, peer, loss| {
        let link =
            BadLink { from: NodeId::new(1), to: NodeId::new(peer), loss_permille: Some(loss), full_at_kbps: None };
        QualityPeriod { bad_links: vec![link], ..period(from, to, &[]) }
    };
    let mut first = lossy(0, 30, 2, 100);
    assert!(first.is_continued_by(&lossy(30, 40, 2, 20)));
    assert!(!first.is_continued_by(&lossy(30, 40, 3, 100)) && !first.is_continued_by(&period(30, 40, &[])));
    first.absorb(&lossy(30, 40, 2, 20));
    assert_eq!(first, lossy(0, 40, 2, 80));
    (3..20).for_each(|peer| first.absorb(&lossy(40, 50, peer, 20)));
    assert_eq!(first.bad_links.len(), QualityPeriod::BAD_LINKS_MAX);
}

#[test]
fn moves_are_recorded_with_their_cause() {
    let mut log = Log::with_users();
    log.run(Command::AdmitNode { token: 1, expires: Timestamp::from_millis(i64::MAX), control: address(9) });
    let other = log.index;
    log.run(register(other));
    log.move_to(1, other);
    assert_eq!(log.moves(1), [(1, Some(other), MoveCause::ConnectionLost)]);
    log.run(record(1, Vec::new(), true));
    assert_eq!(log.moves(1), [(1, Some(other), MoveCause::Overloaded)]);

    // Bob notices the failure before the cluster does, and Cyd afterwards.
    log.move_to(2, other);
    log.run(Command::NodeDown { node: NodeId::new(1), epoch: log.epoch(1) });
    assert_eq!(log.moves(3), [(1, None, MoveCause::NodeDown)]);
    log.move_to(3, other);
    assert_eq!([log.moves(2), log.moves(3)], [[(1, Some(other), MoveCause::NodeDown)]; 2]);

    log.run(register(1));
    log.run(Command::DrainNode { node: NodeId::new(other), time_ms: 60_000, rate: 0 });
    log.move_to(1, 1);
    assert_eq!(log.moves(1), [(1, Some(other), MoveCause::Overloaded), (other, Some(1), MoveCause::Draining)]);
    (0..MOVES_MAX).for_each(|_| log.move_to(1, 1));
    assert_eq!(log.moves(1), [(1, Some(1), MoveCause::ConnectionLost); MOVES_MAX]);
}

#[test]
fn leaving_is_no_move_and_older_clusters_record_none() {
    let mut log = Log::with_users();
    log.close(1, true);
    let mut old = Log::with_node();
    old.live(1);
    old.close(1, false);
    assert_eq!((log.moves(1), old.moves(1)), (vec![], vec![]));
}

#[test]
fn erasure_deletes_the_history_and_late_reports_do_not_restore_it() {
    let mut log = Log::with_users();
    log.move_to(2, 1);
    for p in [2, 3] {
        log.run(report_at(p, log.state.now));
    }
    log.run(Command::ForgetPerson { tenant: campus(), user: user("bob"), alias: user("erased"), pseudonyms: vec![] });
    log.run(report_at(2, log.state.now));
    assert_eq!((log.periods(2), log.moves(2), log.periods(3)), (0, vec![], 1));
}

#[test]
fn the_history_moves_into_the_archive_and_is_deleted_with_its_meeting() {
    let (mut log, mut objects) = (Log::with_users(), Objects::default());
    log.move_to(1, 1);
    log.run(Command::EndMeeting { meeting: meeting(1) });
    log.run(report_at(1, log.state.now));
    log.seal(&mut objects, 1);
    assert_eq!(log.run(report_at(1, log.state.now)), Applied::Done, "a late report does not restore the meeting");
    assert!(log.state.quality.is_empty() && log.state.node_moves.is_empty());
    log.restore(&objects, 1);
    assert_eq!((log.periods(1), log.moves(1).len()), (1, 1));
    log.run(Command::DeleteMeeting { meeting: meeting(1) });
    assert!(log.state.quality.is_empty() && log.state.node_moves.is_empty());
}

#[test]
fn the_history_counts_towards_quotas_and_stops_at_their_limit() {
    let mut log = Log::with_users();
    let before = log.state.meeting_usage(meeting(1)).bytes;
    log.run(report_at(1, log.state.now));
    let limit = log.state.meeting_usage(meeting(1)).bytes;
    assert!(limit > before);
    let setting = QuotaSetting { limit, is_default: false };
    log.run(Command::Quota(QuotaCommand::SetQuotas(vec![(Quota::MeetingBytes, setting)])));
    log.run(report_at(1, log.state.now));
    assert_eq!(log.periods(1), 1);
}

#[test]
fn setting_the_time_back_deletes_later_periods() {
    let mut log = Log::with_users();
    let to = log.state.now;
    for _ in 0..3 {
        log.run(report_at(1, log.state.now));
    }
    log.run(Command::SetTimeBack { to });
    assert_eq!(log.periods(1), 1);
}
