//! Which readings make a link lossy, full, down or idle.

use RelayCondition::{Down, Full, Lossy, Up};

use super::*;

/// Takes a reading of a needed link to node 2 after each step.
fn sampled<T: Copy>(steps: &[T], step: impl Fn(&mut LinkStats, T)) -> Vec<Option<LinkQuality>> {
    let mut stats = LinkStats { up: true, rtt_micros: Some(1_500), ..idle() };
    let mut sampler = LinkSampler::default();
    let sample = |one: &T| {
        step(&mut stats, *one);
        sampler.handle_reading(NodeId::new(1), [(stats.clone(), true)]).pop()
    };
    steps.iter().map(sample).collect()
}

fn conditions<T: Copy>(steps: &[T], step: impl Fn(&mut LinkStats, T)) -> Vec<RelayCondition> {
    sampled(steps, step).into_iter().flatten().map(|link| link.condition()).collect()
}

fn idle() -> LinkStats {
    let stats = serde_json::json!({
        "peer": 2, "up": false, "dialled_by_us": false, "ups": 1, "datagrams_sent": 0, "datagram_bytes_sent": 0,
        "datagrams_on_streams": 0, "datagrams_received": 0, "datagram_bytes_received": 0, "reliable_sent": 0,
        "reliable_bytes_sent": 0, "reliable_received": 0, "reliable_bytes_received": 0, "dropped": 0, "displacing": 0,
    });
    serde_json::from_value(stats).unwrap()
}

const fn lose(stats: &mut LinkStats, (lost, sent): (u64, u64)) {
    stats.packets_lost += lost;
    stats.packets_sent += sent;
}

#[test]
fn a_link_is_lossy_from_two_percent_until_below_one() {
    let steps = [19, 20, 20, 10, 9, 19, 19].map(|permille| (permille * 10, 10_000));
    assert_eq!(conditions(&steps, lose), [Up, Up, Lossy, Lossy, Up, Up, Up]);
    assert_eq!(conditions(&[(3, 5), (9, 20), (0, 0)], lose), [Up; 3], "it is almost idle");
}

#[test]
fn a_single_sample_with_loss_is_no_fault() {
    assert_eq!(conditions(&[(10, 500), (0, 500), (200, 500), (0, 500)], lose), [Up; 4]);
}

#[test]
fn a_link_that_keeps_dropping_before_quic_is_full_at_the_rate_that_it_sends() {
    let overflow = |stats: &mut LinkStats, (dropped, displacing, reconnects): (u64, u64, u64)| {
        stats.datagrams_sent += 1_000;
        stats.datagram_bytes_sent += 1_000_000;
        stats.dropped += dropped;
        stats.displacing += displacing;
        stats.ups += reconnects;
    };
    let steps = [(0, 0, 0), (100, 0, 0), (0, 100, 0), (15, 0, 0)];
    assert_eq!(conditions(&steps, overflow), [Up, Up, Full, Up]);
    assert_eq!(conditions(&[(100, 0, 1); 3], overflow), [Up; 3], "it was down in between");

    let below_limit = |stats: &mut LinkStats, step| {
        (stats.estimate, stats.is_capped) = (Some(50_000_000), true);
        overflow(stats, step);
    };
    for link in [sampled(&steps, overflow)[2], sampled(&steps, below_limit)[2]] {
        assert_eq!(link.unwrap().bad.unwrap().full_at_kbps, Some(1_600));
    }
}

#[test]
fn a_link_is_full_while_it_keeps_shedding_video_below_the_limit_of_the_operator() {
    let shed = |stats: &mut LinkStats, (paused_tracks, is_capped)| {
        (stats.estimate, stats.paused_tracks, stats.is_capped) = (Some(4_000_000), paused_tracks, is_capped);
    };
    let steps = [(1, false), (0, false), (1, false), (2, false), (2, true)];
    assert_eq!(conditions(&steps, shed), [Up, Up, Up, Full, Up]);
    assert!(sampled(&steps, shed)[4].unwrap().is_at_limit);

    let drop_stale = |stats: &mut LinkStats, (stale, sent)| {
        stats.estimate = Some(4_000_000);
        stats.stale_bytes += stale;
        stats.datagram_bytes_sent += sent;
    };
    assert_eq!(
        conditions(&[(50_000, 100_000), (200_000, 9_000_000), (200_000, 2_000_000), (200_000, 2_000_000)], drop_stale),
        [Up, Up, Up, Full]
    );
}

#[test]
fn a_closed_link_is_listed_only_once_it_has_been_needed_for_a_whole_sample() {
    let mut sampler = LinkSampler::default();
    let listed = [false, true, true, false].map(|is_needed| {
        sampler.handle_reading(NodeId::new(1), [(idle(), is_needed)]).pop().map(|one| one.condition())
    });
    assert_eq!(listed, [None, None, Some(Down), None]);
}

#[test]
fn a_link_is_stored_as_down_once_it_has_been_needed_and_closed_for_a_whole_sample() {
    let (mut sampler, from) = (LinkSampler::default(), NodeId::new(1));
    let steps = [(false, true), (false, true), (true, true), (false, true), (false, false)];
    let stored = steps.map(|(up, is_needed)| {
        let stats = LinkStats { up, rtt_micros: up.then_some(1_500), ..idle() };
        sampler.handle_reading(from, [(stats, is_needed)]).pop().and_then(|link| link.stored(from))
    });
    let link = down(from, NodeId::new(2));
    assert_eq!(stored, [None, Some(link), None, None, None]);
    assert_eq!(past_fault(&link), "link from node 1 to node 2 was down");
    assert!(advice(&State::default(), &link).starts_with("check that both nodes run"));
}

#[test]
fn a_sample_without_a_fault_separates_an_outage_from_loss() {
    let step = |stats: &mut LinkStats, up: bool| {
        lose(stats, (100, 1_000));
        (stats.up, stats.rtt_micros) = (up, up.then_some(1_500));
    };
    let links = sampled(&[true, true, false, false, true, true], step);
    let stored = Vec::from_iter(links.into_iter().map(|link| link?.stored(NodeId::new(1))?.loss_permille));
    assert_eq!(stored, [None, Some(100), None, Some(1000), None, Some(100)]);
}

#[test]
fn the_asking_node_judges_only_the_links_of_the_previous_release() {
    let read = |fields: &str| {
        let mut link: LinkQuality = serde_json::from_str(&format!(r#"{{"peer":2,{fields}}}"#)).unwrap();
        link.complete(NodeId::new(1));
        link
    };
    assert!(read(r#""round_trip_ms":null,"loss_percent":null"#).is_idle());
    assert_eq!(read(r#""round_trip_ms":1.5,"loss_percent":45"#).bad.unwrap().loss_permille, Some(450));
    assert_eq!(read(r#""round_trip_ms":1.5,"loss_percent":1.9"#).condition(), Up);
    assert_eq!(read(r#""round_trip_ms":1.5,"loss_percent":45,"is_needed":true"#).condition(), Up);
}

#[test]
fn a_link_with_both_faults_names_both() {
    let both = |stats: &mut LinkStats, ()| {
        lose(stats, (102, 1_000));
        (stats.estimate, stats.reduced_tracks) = (Some(4_000_000), 1);
    };
    let link = sampled(&[(); 2], both)[1].unwrap().bad.unwrap();
    assert_eq!(past_fault(&link), "link from node 1 to node 2 lost 10.2 % of its packets and was full at 4000 kbit/s");
    let advice = advice(&State::default(), &link);
    assert!(advice.contains("`mtr`") && advice.contains("more bandwidth"), "{advice}");
}
