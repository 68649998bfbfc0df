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
    let steps = [19, 20, 10, 9, 19].map(|permille| (permille * 10, 10_000));
    assert_eq!(conditions(&steps, lose), [Up, Lossy, Lossy, Up, Up]);
    assert_eq!(conditions(&[(3, 5), (9, 20), (0, 0)], lose), [Up; 3], "it is almost idle");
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
        conditions(&[(50_000, 100_000), (200_000, 9_000_000), (200_000, 2_000_000)], drop_stale),
        [Up, Up, Full]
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
fn the_links_of_the_previous_release_can_be_read() {
    let closed: LinkQuality = serde_json::from_str(r#"{"peer":2,"round_trip_ms":null,"loss_percent":null}"#).unwrap();
    assert!(closed.is_idle());
}

#[test]
fn a_link_with_both_faults_names_both() {
    let both = |stats: &mut LinkStats, ()| {
        lose(stats, (102, 1_000));
        (stats.estimate, stats.reduced_tracks) = (Some(4_000_000), 1);
    };
    let link = sampled(&[(); 2], both)[1].unwrap().bad.unwrap();
    assert_eq!(past_fault(&link), "link from node 1 to node 2 lost 10.2 % of its packets and was full at 4000 kbit/s");
}
