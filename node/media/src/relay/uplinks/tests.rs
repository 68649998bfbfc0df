use super::*;
use crate::testing::start;

const MS: Duration = Duration::from_millis(1);
const PARENT: NodeId = NodeId::new(2);
const ORIGIN: NodeId = NodeId::new(1);
const HERE: NodeId = NodeId::new(9);
const PLAN: Plan = Plan { parent: PARENT, origin: ORIGIN, has_link_to_origin: true };

/// One track's uplinks on a virtual clock.
struct Pulled {
    now: Instant,
    plan: Plan,
    uplinks: Uplinks,
}

impl Pulled {
    fn new(plan: Plan) -> Self {
        let mut pulled = Self { now: start(), plan, uplinks: Uplinks::new(Source::Microphone) };
        pulled.choose();
        pulled
    }

    fn choose(&mut self) {
        self.uplinks.choose(self.now, &self.plan, || (3..8).map(NodeId::new).collect());
    }

    fn numbers(&self) -> Vec<u64> {
        self.uplinks.nodes().map(NodeId::number).collect()
    }

    /// Lets these nodes send a packet every 20 ms for some time.
    fn run(&mut self, time: Duration, sending: &[NodeId]) -> Vec<u64> {
        for step in 1..=time.as_millis() {
            self.now += MS;
            let mut due = self.uplinks.poll_timeout(self.now - MS, &self.plan).is_some_and(|at| at <= self.now);
            if step % 20 == 0 {
                for node in sending {
                    due |= self.uplinks.handle_packet(self.now, *node);
                }
            }
            if due {
                self.choose();
            }
        }
        self.numbers()
    }
}

#[test]
fn a_silent_parent_is_replaced_by_the_origin_until_it_delivers_again() {
    let mut pulled = Pulled::new(PLAN);
    assert_eq!(pulled.run(1_000 * MS, &[PARENT, ORIGIN]), [2]);
    assert_eq!(pulled.run(480 * MS, &[ORIGIN]), [2]);
    assert_eq!(pulled.run(40 * MS, &[ORIGIN]), [2, 1]);
    assert_eq!(pulled.uplinks.main(pulled.now), Some(ORIGIN));
    assert_eq!(pulled.run(300 * MS, &[ORIGIN]), [1]);
    // The pull from the parent is retried, and the origin keeps delivering in the meantime.
    assert_eq!(pulled.run(2_000 * MS, &[ORIGIN]), [2, 1]);
    assert_eq!(pulled.run(280 * MS, &[PARENT, ORIGIN]), [2]);
}

#[test]
fn a_new_parent_takes_over_while_the_previous_one_still_delivers() {
    let mut pulled = Pulled::new(PLAN);
    pulled.run(1_000 * MS, &[PARENT]);
    let next = NodeId::new(3);
    pulled.plan.parent = next;
    pulled.choose();
    assert_eq!(pulled.numbers(), [3, 2]);
    assert_eq!(pulled.uplinks.main(pulled.now), Some(PARENT));
    assert_eq!(pulled.run(200 * MS, &[PARENT, next]), [3, 2]);
    assert_eq!(pulled.uplinks.main(pulled.now), Some(next));
    assert_eq!(pulled.run(100 * MS, &[PARENT, next]), [3]);
}

#[test]
fn a_silent_publisher_is_not_a_fault_of_the_parent() {
    let mut pulled = Pulled::new(PLAN);
    pulled.run(1_000 * MS, &[PARENT]);
    assert_eq!(pulled.run(5_000 * MS, &[]), [2, 1]);
    assert_eq!(pulled.uplinks.poll_timeout(pulled.now, &pulled.plan), None);
    assert_eq!(pulled.run(20 * MS, &[ORIGIN, PARENT]), [2, 1]);
    assert_eq!(pulled.run(280 * MS, &[ORIGIN, PARENT]), [2]);
}

#[test]
fn a_parent_that_delivers_a_single_packet_does_not_replace_the_origin() {
    let mut pulled = Pulled::new(PLAN);
    pulled.run(1_000 * MS, &[PARENT]);
    assert_eq!(pulled.run(520 * MS, &[ORIGIN]), [2, 1]);
    assert_eq!(pulled.run(20 * MS, &[PARENT, ORIGIN]), [2, 1]);
    assert_eq!(pulled.run(1_000 * MS, &[ORIGIN]), [1]);
}

#[test]
fn a_node_that_gets_the_track_through_this_one_is_avoided() {
    let mut pulled = Pulled::new(PLAN);
    pulled.uplinks.handle_via(pulled.now, HERE, PARENT, vec![ORIGIN, HERE, PARENT]);
    pulled.choose();
    assert_eq!(pulled.numbers(), [1]);
    pulled.uplinks.handle_via(pulled.now, HERE, ORIGIN, vec![ORIGIN]);
    assert_eq!(pulled.uplinks.via(pulled.now), [ORIGIN]);
    assert_eq!(pulled.run(2_100 * MS, &[ORIGIN]), [2, 1]);
}

#[test]
fn without_a_link_to_the_origin_tracks_come_through_another_node() {
    let mut pulled = Pulled::new(Plan { parent: ORIGIN, has_link_to_origin: false, ..PLAN });
    assert_eq!(pulled.run(520 * MS, &[]), [1, 3]);
    assert_eq!(pulled.run(500 * MS, &[]), [1, 3, 4]);
    assert_eq!(pulled.run(500 * MS, &[NodeId::new(4)]), [4]);
    pulled.plan.has_link_to_origin = true;
    pulled.uplinks.handle_up(pulled.now, ORIGIN);
    pulled.choose();
    assert_eq!(pulled.run(300 * MS, &[ORIGIN, NodeId::new(4)]), [1]);
    assert_eq!(pulled.uplinks.poll_timeout(pulled.now, &pulled.plan), None);
}

#[test]
fn without_a_link_to_the_origin_all_other_nodes_are_asked_in_turn() {
    let mut pulled = Pulled::new(Plan { parent: ORIGIN, has_link_to_origin: false, ..PLAN });
    let last = NodeId::new(7);
    assert_eq!(pulled.run(1_520 * MS, &[last]), [1, 4, 5]);
    assert_eq!(pulled.run(1_500 * MS, &[last]), [7]);
}

#[test]
fn a_lost_link_needs_no_patience() {
    let mut pulled = Pulled::new(PLAN);
    pulled.run(1_000 * MS, &[PARENT]);
    pulled.uplinks.handle_down(pulled.now, PARENT);
    pulled.choose();
    assert_eq!(pulled.numbers(), [2, 1]);
}

#[test]
fn a_parent_that_has_paused_the_track_is_not_bypassed() {
    let mut pulled = Pulled::new(PLAN);
    for (is_paused, nodes) in [(true, vec![2]), (false, vec![2, 1])] {
        assert!(pulled.uplinks.handle_pause(pulled.now, PARENT, is_paused));
        assert_eq!(pulled.uplinks.poll_timeout(pulled.now, &PLAN), (!is_paused).then(|| pulled.now + SILENCE_TIMEOUT));
        pulled.now += 10 * SILENCE_TIMEOUT;
        pulled.choose();
        assert_eq!(pulled.numbers(), nodes);
    }
}
