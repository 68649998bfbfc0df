//! Which cause each kind of history is attributed to.

use plenary_directory::model::MediaTransport;
use plenary_directory::model::QualityProblem::{
    DownlinkLoss, HighDelay, Overload, RelayLoss, UplinkFreezes, UplinkLoss,
};
use uuid::Uuid;

use super::*;

/// A time on 1 July 2026, in seconds after 08:00 UTC.
pub(crate) fn at(seconds: u32) -> Timestamp {
    Timestamp::from_millis(1_782_892_800_000 + i64::from(seconds) * 1000)
}

/// A period on node 1. Loss is 15 %, an overloaded worker is saturated, and a lossy direction has the small layer.
pub(crate) fn period(from: u32, to: u32, problems: &[QualityProblem]) -> QualityPeriod {
    let (seconds, has) = (to - from, |problem| problems.contains(&problem));
    let traffic = |is_lossy: bool, freezes: bool| {
        let (small, large) = if is_lossy { (seconds, 0) } else { (0, seconds) };
        Traffic {
            packets: seconds * 100,
            lost: if is_lossy { seconds * 15 } else { 0 },
            kilobits: u64::from(seconds) * 800,
            freezes: freezes.into(),
            layers: LayerSeconds { small, medium: 0, large },
        }
    };
    QualityPeriod {
        from: at(from),
        to: at(to),
        node: NodeId::new(1),
        worker: 2,
        transport: MediaTransport::Udp,
        uplink: traffic(has(UplinkLoss), has(UplinkFreezes)),
        downlink: traffic(has(DownlinkLoss), false),
        round_trip_ms: Some(if has(HighDelay) { 650 } else { 40 }),
        available_kbps: Some(150),
        load_percent: if has(Overload) { 97 } else { 20 },
        problems: problems.iter().copied().collect(),
        relayed_audio: traffic(has(RelayLoss), false),
        bad_links: Vec::new(),
    }
}

fn with_freezes(mut period: QualityPeriod, freezes: u32) -> QualityPeriod {
    period.downlink.freezes = freezes;
    period
}

fn kinds(findings: &[Finding]) -> Vec<(Symptom, Cause)> {
    findings.iter().map(|one| (one.symptom, one.cause)).collect()
}

/// The findings of a receiver, given the periods of one sender.
fn received(receiver: &[QualityPeriod], sender: &[QualityPeriod]) -> Vec<Finding> {
    let (id, findings) = (ParticipantId::from_uuid(Uuid::nil()), own_findings(sender, true));
    received_findings(receiver, true, &findings.iter().map(|one| (id, one)).collect::<Vec<_>>())
}

#[test]
fn uplink_downlink_and_delay_are_told_apart() {
    let periods = [period(0, 60, &[UplinkLoss, UplinkFreezes]), period(60, 120, &[DownlinkLoss, HighDelay])];
    let findings = own_findings(&periods, true);
    assert_eq!(
        kinds(&findings),
        [
            (Symptom::UplinkLoss, Cause::Uplink),
            (Symptom::DownlinkLoss, Cause::Downlink),
            (Symptom::HighDelay, Cause::Network)
        ]
    );
    assert_eq!(findings.iter().map(|one| one.is_ongoing).collect::<Vec<_>>(), [false, true, true]);
    assert!(own_findings(&periods, false).iter().all(|one| !one.is_ongoing), "nothing continues after leaving");
}

#[test]
fn a_saturated_worker_is_blamed_for_the_loss_of_its_participants() {
    let saturated = period(0, 60, &[Overload, UplinkLoss]);
    let only_busy = QualityPeriod { load_percent: 60, ..saturated.clone() };
    let overload = (Symptom::Overload, Cause::Node);
    assert_eq!(kinds(&own_findings(&[saturated], true)), [overload, (Symptom::UplinkLoss, Cause::Node)]);
    assert_eq!(kinds(&own_findings(&[only_busy], true)), [overload, (Symptom::UplinkLoss, Cause::Uplink)]);
}

#[test]
fn short_pauses_and_moves_do_not_end_a_finding_about_the_participant() {
    let moved = QualityPeriod { node: NodeId::new(2), ..period(80, 90, &[UplinkLoss]) };
    let periods = [period(10, 60, &[UplinkLoss]), period(60, 80, &[]), moved, period(200, 210, &[UplinkLoss])];
    let spans = |one: &Finding| (one.period.from, one.period.to, one.millis, one.period.uplink.loss_permille());
    assert_eq!(
        own_findings(&periods, false).iter().map(spans).collect::<Vec<_>>(),
        [(at(10), at(90), 60_000, Some(150)), (at(200), at(210), 10_000, Some(150))]
    );
}

#[test]
fn the_fault_of_a_sender_is_named_and_does_not_count_against_the_receiver() {
    let (receiver, sender) = ([with_freezes(period(0, 120, &[]), 5)], [period(30, 120, &[UplinkLoss, UplinkFreezes])]);
    let findings = received(&receiver, &sender);
    assert_eq!(kinds(&findings), [(Symptom::UplinkLoss, Cause::Sender)]);
    assert_eq!(rating(&receiver, &findings, &[]), Rating::Good);
    assert_eq!(received(&[period(120, 180, &[])], &sender), [], "they came later");
    assert_eq!(
        received(&[period(0, 120, &[])], &[period(30, 35, &[UplinkFreezes])]),
        [],
        "they did not see the camera"
    );
}

#[test]
fn freezes_that_no_sender_explains_point_to_the_relays() {
    let receiver = [with_freezes(period(0, 60, &[]), 4)];
    assert_eq!(kinds(&received(&receiver, &[period(0, 60, &[])])), [(Symptom::RelayFreezes, Cause::Relay)]);
    assert_eq!(
        kinds(&received(&receiver, &[period(5, 10, &[UplinkFreezes])])),
        [(Symptom::UplinkFreezes, Cause::Sender)]
    );
    assert_eq!(received(&[with_freezes(period(0, 60, &[Overload]), 4)], &[]), []);
}

/// A period on node 2, whose link to node 1 has this loss.
pub(crate) fn sending(from: u32, to: u32, loss_permille: u32) -> QualityPeriod {
    let node = NodeId::new(2);
    let link = BadLink { from: node, to: NodeId::new(1), loss_permille: Some(loss_permille), full_at_kbps: None };
    QualityPeriod { node, bad_links: vec![link], ..period(from, to, &[]) }
}

#[test]
fn lost_speech_counts_against_the_listener_unless_only_a_sender_explains_it() {
    let listener = [period(0, 60, &[RelayLoss]), period(60, 90, &[])];
    let speaker = |node, seconds, lost_percent: u32| {
        let mut period = QualityPeriod { node: NodeId::new(node), ..period(0, seconds, &[]) };
        period.uplink.lost = seconds * lost_percent;
        period
    };
    let judge = |others: &[QualityPeriod]| {
        let mut findings = own_findings(&listener, false);
        let lossy: Vec<_> = others.iter().filter(|period| has_lossy_uplink(period)).collect();
        attribute_to_links(&mut findings, &link_findings(others.iter()), &lossy);
        (rating(&listener, &findings, &[]), findings.first().and_then(|one| one.link).map(|link| link.from.number()))
    };
    assert_eq!(judge(&[]), (Rating::Poor, None));
    assert_eq!(judge(&[speaker(2, 60, 15)]), (Rating::Good, None));
    assert_eq!(judge(&[speaker(2, 60, 1)]), (Rating::Good, None), "too little to be a problem of the speaker");
    assert_eq!(judge(&[speaker(2, 60, 0), speaker(1, 60, 15)]), (Rating::Poor, None), "the lossy one is not relayed");
    assert_eq!(judge(&[speaker(2, 5, 15), sending(200, 260, 450)]), (Rating::Poor, None));
    assert_eq!(judge(&[speaker(2, 60, 15), sending(0, 60, 450)]), (Rating::Poor, Some(2)));
}

#[test]
fn a_bad_link_is_found_once_and_does_not_count_against_those_who_stored_it() {
    let periods = [sending(10, 40, 100), sending(10, 40, 100), sending(70, 90, 20)];
    let [found] = link_findings(periods.iter())[..] else { panic!("one link") };
    assert_eq!((found.from, found.to, found.link.loss_permille), (at(10), at(90), Some(80)));
    assert_eq!(rating(&periods, &own_findings(&periods, true), &[]), Rating::Good);
}

#[test]
fn an_outage_is_not_averaged_with_the_loss_before_or_after_it() {
    let found = |periods: [QualityPeriod; 2]| {
        Vec::from_iter(link_findings(periods.iter()).iter().map(|one| one.link.loss_permille))
    };
    assert_eq!(found([sending(0, 16, 100), sending(27, 47, 1000)]), [Some(100), Some(1000)]);
    assert_eq!(found([sending(0, 16, 1000), sending(27, 47, 100)]), [Some(1000), Some(100)]);
}

#[test]
fn a_link_is_not_blamed_for_the_time_between_two_faults() {
    let links = link_findings([sending(3_000, 3_010, 50), sending(0, 10, 100)].iter());
    assert_eq!(Vec::from_iter(links.iter().map(|one| (one.from, one.to))), [(at(0), at(10)), (at(3_000), at(3_010))]);
    let mut findings = own_findings(&[period(1_000, 1_060, &[RelayLoss])], false);
    attribute_to_links(&mut findings, &links, &[]);
    assert_eq!(findings[0].link, None);
}

#[test]
fn the_rating_depends_on_how_long_problems_last() {
    let rate = |periods: &[QualityPeriod]| rating(periods, &own_findings(periods, true), &[]);
    assert_eq!([rate(&[]), rate(&[period(0, 60, &[])])], [Rating::Unknown, Rating::Good]);
    assert_eq!(rate(&[period(0, 10, &[UplinkLoss]), period(10, 600, &[])]), Rating::Fair);
    assert_eq!(rate(&[period(0, 60, &[UplinkLoss]), period(60, 9_000, &[])]), Rating::Poor);
    assert_eq!(rate(&[period(0, 600, &[]), period(600, 605, &[UplinkLoss])]), Rating::Poor);
}

#[test]
fn lost_connections_lower_the_rating_and_planned_moves_do_not() {
    let [lost, drained] = [MoveCause::ConnectionLost, MoveCause::Draining].map(|cause| NodeMove {
        at: at(30),
        from: NodeId::new(1),
        to: None,
        cause,
    });
    let rate = |periods: &[QualityPeriod], moves: &[NodeMove]| rating(periods, &own_findings(periods, true), moves);
    let good = [period(0, 60, &[])];
    assert_eq!(rate(&good, &[drained, drained]), Rating::Good);
    assert_eq!([rate(&good, &[lost, drained]), rate(&[], &[lost])], [Rating::Fair; 2]);
    assert_eq!([rate(&good, &[lost, lost]), rate(&[period(0, 60, &[UplinkLoss])], &[lost])], [Rating::Poor; 2]);
}

#[test]
fn a_period_describes_the_present_for_two_minutes() {
    let periods = [period(0, 60, &[UplinkLoss])];
    assert_eq!([55, 180, 181].map(|now| is_current(&periods, at(now))), [true, true, false]);
}
