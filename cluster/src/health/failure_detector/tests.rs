use std::collections::BTreeSet;

use super::*;

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

fn up(numbers: std::ops::RangeInclusive<u64>) -> Epochs {
    numbers.map(|number| (NodeId::new(number), 10 + number)).collect()
}

fn observers(node: NodeId, up: &Epochs) -> BTreeSet<NodeId> {
    up.keys().copied().filter(|other| observes(*other, node, up)).collect()
}

/// Begins a tick of an observer whose nodes are nearby.
fn tick(observer: &mut Observer, now: Duration, up: &Epochs) -> Option<Duration> {
    observer.choose_nodes(now, up, None);
    let late = observer.handle_tick(now);
    up.keys().for_each(|node| observer.set_round_trip(*node, Duration::ZERO));
    late
}

/// Simulates nodes `1 ..= count` with their observers and one shared set of reports. The nodes in `dead` never
/// respond. Returns the time at which each failure was detected.
fn detected(count: u64, dead: &[u64], until: Duration) -> BTreeMap<NodeId, Duration> {
    let up = up(1..=count);
    let alive: Vec<NodeId> = up.keys().filter(|node| !dead.contains(&node.number())).copied().collect();
    let mut observers: Vec<Observer> = alive.iter().map(|node| Observer::new(*node)).collect();
    let mut reports = ObserverReports::default();
    let mut found = BTreeMap::new();
    let mut now = Duration::ZERO;
    while now < until {
        for observer in &mut observers {
            assert_eq!(tick(observer, now, &up), None);
            let answering: Vec<NodeId> = observer.observed().filter(|node| alive.contains(node)).collect();
            answering.into_iter().for_each(|node| observer.handle_response(now, node));
            reports.handle_report(now, observer.me, observer.suspects(now));
        }
        for node in reports.failed_nodes(now, &up).keys() {
            found.entry(*node).or_insert(now);
        }
        now += PROBE_INTERVAL;
    }
    found
}

#[test]
fn observers_hardly_change_when_a_node_joins() {
    for node in (1..=9).map(NodeId::new) {
        let before = observers(node, &up(1..=9));
        assert_eq!(before.len(), 4);
        assert!(!before.contains(&node));
        assert!(observers(node, &up(1..=10)).difference(&before).count() <= 1);
    }
    assert_eq!(observers(NodeId::new(1), &up(1..=2)).len(), 1);
}

#[test]
fn one_failed_node_is_detected_within_a_second() {
    for count in 2..=9 {
        let found = detected(count, &[2], ms(8000));
        assert_eq!(found.keys().copied().collect::<Vec<_>>(), [NodeId::new(2)], "of {count}");
        assert!(found[&NodeId::new(2)] <= ms(900), "{found:?}");
    }
}

#[test]
fn mass_failures_are_declared_only_after_a_delay() {
    let found = detected(5, &[1, 4], ms(2000));
    assert_eq!(found.len(), 2);
    assert!(found.values().all(|at| *at <= ms(900)), "{found:?}");
    assert!(detected(7, &[1, 2, 3, 4], ms(5000)).is_empty());
    let late = detected(7, &[1, 2, 3, 4], ms(8000));
    assert!(!late.is_empty() && late.values().all(|at| *at >= ms(5600)), "{late:?}");
}

#[test]
fn two_observers_have_to_agree() {
    let (up, two) = (up(1..=3), NodeId::new(2));
    let mut reports = ObserverReports::default();
    let suspects = Epochs::from([(two, 12)]);
    for now in [0, 100, 200, 300] {
        reports.handle_report(ms(now), NodeId::new(1), suspects.clone());
        reports.handle_report(ms(now), NodeId::new(3), Epochs::new());
        assert_eq!(reports.failed_nodes(ms(now), &up), Epochs::new());
    }
    assert!(reports.is_reported_alive(ms(300), two, &up), "node 3 gets responses");
    assert!(!reports.is_reported_alive(ms(3000), two, &up), "there are no recent reports");
    let pair = Epochs::from([(NodeId::new(1), 11), (two, 12)]);
    for now in [400, 500] {
        reports.handle_report(ms(now), NodeId::new(1), suspects.clone());
        assert!(reports.failed_nodes(ms(now), &pair).len() == usize::from(now == 500), "there is only one observer");
    }
}

#[test]
fn old_reports_and_earlier_epochs_are_ignored() {
    let (up, two) = (up(1..=3), NodeId::new(2));
    let mut reports = ObserverReports::default();
    for from in [1, 3] {
        reports.handle_report(ms(0), NodeId::new(from), Epochs::from([(two, 11)]));
    }
    reports.failed_nodes(ms(0), &up);
    assert_eq!(reports.failed_nodes(ms(200), &up), Epochs::new(), "it has registered again since");
    for from in [1, 3] {
        reports.handle_report(ms(300), NodeId::new(from), Epochs::from([(two, 12)]));
    }
    reports.failed_nodes(ms(300), &up);
    assert_eq!(reports.failed_nodes(ms(400), &up).len(), 1);
    assert_eq!(reports.failed_nodes(ms(900), &up), Epochs::new(), "the reports are old");
}

#[test]
fn suspended_observer_withdraws_its_suspicions() {
    let (up, mut observer) = (up(1..=3), Observer::new(NodeId::new(1)));
    for now in (0..=700).step_by(50) {
        tick(&mut observer, ms(now), &up);
        observer.handle_response(ms(now), NodeId::new(3));
    }
    assert_eq!(observer.suspects(ms(700)), Epochs::from([(NodeId::new(2), 12)]));
    assert_eq!(tick(&mut observer, ms(1200), &up), Some(ms(500)));
    assert_eq!(observer.suspects(ms(1700)), Epochs::new());
    assert_eq!(observer.suspects(ms(1900)).len(), 2, "it suspects them again later");
}

#[test]
fn silence_does_not_count_while_the_observer_is_suspended() {
    let (up, leader) = (up(1..=3), NodeId::new(2));
    let mut observer = Observer::new(NodeId::new(1));
    // Ticks are 200 ms apart, so the observer did not run for 150 ms of each interval.
    for now in (0..=1000).step_by(200) {
        assert_eq!(tick(&mut observer, ms(now), &up), None);
    }
    assert!(!observer.suspects_leader(ms(1000), leader), "it ran for 250 ms");
    tick(&mut observer, ms(1050), &up);
    assert!(observer.suspects_leader(ms(1050), leader));
    assert_eq!(observer.suspects(ms(1050)), Epochs::new());
}

#[test]
fn slow_leader_gets_a_longer_timeout() {
    let (up, leader) = (up(1..=3), NodeId::new(2));
    let silent_after = |gap: u64, but_once: u64| {
        let mut observer = Observer::new(NodeId::new(1));
        let mut now = 0;
        for turn in 0..200 {
            now = turn * 50;
            tick(&mut observer, ms(now), &up);
            if now % gap == 0 && !(2000..2000 + but_once).contains(&now) {
                observer.handle_response(ms(now), leader);
            }
        }
        let last_response = now - now % gap;
        let turns = (now..).step_by(50).skip(1);
        let missed = turns.take_while(|now| {
            tick(&mut observer, ms(*now), &up);
            !observer.suspects_leader(ms(*now), leader)
        });
        missed.last().unwrap_or(now) + 50 - last_response
    };
    assert_eq!(silent_after(50, 0), 300);
    assert_eq!(silent_after(200, 0), 450);
    assert_eq!(silent_after(400, 0), 650, "the timeout of any other node");
    assert_eq!(silent_after(50, 500), 300, "one interruption has no lasting effect");
}

#[test]
fn any_voter_can_observe_the_leader() {
    let (up, node) = (up(1..=9), NodeId::new(2));
    let stranger = up.keys().find(|me| **me != node && !observers(node, &up).contains(me));
    let mut observer = Observer::new(*stranger.expect("five do not observe it"));
    tick(&mut observer, ms(0), &up);
    assert!(observer.observed().all(|other| other != node));
    observer.choose_nodes(ms(50), &up, Some(node));
    assert!(observer.observed().any(|other| other == node));
}

#[test]
fn restarted_node_gets_a_full_timeout() {
    let (mut up, mut observer) = (up(1..=3), Observer::new(NodeId::new(1)));
    for now in (0..1000).step_by(50) {
        tick(&mut observer, ms(now), &up);
    }
    up.insert(NodeId::new(2), 40);
    tick(&mut observer, ms(1000), &up);
    assert_eq!(observer.suspects(ms(1000)), Epochs::from([(NodeId::new(3), 13)]));
}

#[test]
fn timeouts_grow_by_the_round_trip() {
    let (up, far, unconnected) = (up(1..=3), NodeId::new(2), NodeId::new(3));
    let mut observer = Observer::new(NodeId::new(1));
    for now in (0..=500).step_by(50) {
        observer.choose_nodes(ms(now), &up, None);
        observer.handle_tick(ms(now));
        observer.set_round_trip(far, ms(300));
    }
    assert_eq!([550, 551].map(|now| observer.suspects_leader(ms(now), far)), [false, true]);
    let suspects = |now| observer.suspects(ms(now)).into_keys().collect::<Vec<_>>();
    assert_eq!([900, 901, 1601].map(suspects), [vec![], vec![far], vec![far, unconnected]]);
}

#[test]
fn an_observer_rests_only_after_all_nodes_have_responded() {
    let (up, mut observer) = (up(1..=3), Observer::new(NodeId::new(1)));
    tick(&mut observer, ms(0), &up);
    observer.handle_response(ms(1), NodeId::new(2));
    assert!(!observer.may_rest(ms(1)));
    observer.handle_response(ms(2), NodeId::new(3));
    assert!(observer.may_rest(ms(2)));

    observer.end_rest(ms(500), ms(500));
    assert_eq!(tick(&mut observer, ms(500), &up), None, "a rest is no suspension");
    observer.handle_response(ms(501), NodeId::new(2));
    assert!(!observer.may_rest(ms(501)));
    assert_eq!([1100, 1101].map(|now| observer.suspects(ms(now)).contains_key(&NodeId::new(3))), [false, true]);

    observer.end_rest(ms(3000), ms(1000));
    assert_eq!(tick(&mut observer, ms(3000), &up), Some(ms(2050)), "it overslept");
}
