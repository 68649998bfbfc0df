//! Which nodes disagree about their settings, and when retention may delete.

use crate::model::SharedSettings;
use crate::state::tests::*;

const DAYS: &str = "retention.meeting_days";

/// A cluster of three nodes, with their ids.
fn three_nodes() -> (Log, [u64; 3]) {
    let mut log = Log::with_node();
    let mut add = |token| {
        let admit = Command::AdmitNode { token, expires: Timestamp::from_millis(i64::MAX), control: address(9) };
        let Applied::Admitted { node } = log.run(admit) else { panic!("not admitted") };
        log.run(register(node.number()));
        node.number()
    };
    let nodes = [1, add(1), add(2)];
    (log, nodes)
}

fn settings(node: u64, epoch: u64, secret: u8, values: &[(&str, u8)]) -> Command {
    let digests = values.iter().map(|(key, value)| ((*key).to_owned(), [*value; 16])).collect();
    let settings = Arc::new(SharedSettings { epoch, secret_id: [secret; 16], digests });
    Command::ReportSettings { node: NodeId::new(node), settings }
}

fn report(log: &mut Log, node: u64, secret: u8, values: &[(&str, u8)]) {
    let command = settings(node, log.epoch(node), secret, values);
    assert_eq!(log.run(command), Applied::Done);
}

fn minority(log: &Log, node: u64) -> Vec<&str> {
    log.state.minority_settings(NodeId::new(node)).into_keys().collect()
}

#[test]
fn the_node_that_differs_from_the_majority_is_found() {
    let (mut log, [a, b, c]) = three_nodes();
    report(&mut log, a, 0, &[("http.url", 1), (DAYS, 1)]);
    report(&mut log, b, 0, &[("http.url", 2), (DAYS, 1), ("of.a_later_release", 1)]);
    assert_eq!([minority(&log, a), minority(&log, b)], [["http.url"]; 2], "there is no majority");
    assert!(minority(&log, c).is_empty(), "it has reported nothing");

    report(&mut log, c, 0, &[("http.url", 1), (DAYS, 1)]);
    assert_eq!([a, b, c].map(|node| minority(&log, node).len()), [0, 1, 0]);
    let differences = |node| log.state.setting_differences(NodeId::new(node));
    assert_eq!(differences(a), [("http.url", vec![NodeId::new(b)])].into());
    assert_eq!(differences(b), [("http.url", vec![NodeId::new(a), NodeId::new(c)])].into());
    assert!(log.state.agrees_on_retention(), "the URL has nothing to do with retention");
}

#[test]
fn a_node_with_another_retention_period_counts_until_it_is_removed() {
    for key in [DAYS, "recording.keep_days"] {
        let (mut log, [a, b, _]) = three_nodes();
        report(&mut log, a, 0, &[(key, 1)]);
        assert!(log.state.agrees_on_retention(), "nodes without a report don't disagree");
        report(&mut log, b, 0, &[(key, 2)]);
        assert!(!log.state.agrees_on_retention());
        let (node, epoch) = (NodeId::new(b), log.epoch(b));
        log.run(Command::NodeDown { node, epoch });
        assert!(!log.state.agrees_on_retention());
        log.run(Command::RemoveNode { node, while_up: false });
        assert!(log.state.agrees_on_retention() && log.state.shared_settings(node).is_none());
    }
}

#[test]
fn retention_waits_for_the_report_of_a_restarted_node() {
    let (mut log, [a, b, _]) = three_nodes();
    report(&mut log, a, 0, &[(DAYS, 1)]);
    report(&mut log, b, 0, &[(DAYS, 1)]);
    let late = settings(b, log.epoch(b), 0, &[(DAYS, 1)]);
    log.run(register(b));
    assert_eq!(log.run(late), refused(Rejection::NodeNotCurrent));
    assert!(!log.state.agrees_on_retention());
    report(&mut log, b, 0, &[(DAYS, 1)]);
    assert!(log.state.agrees_on_retention());
}

#[test]
fn a_new_secret_is_no_difference_but_retention_waits_until_all_use_it() {
    let (mut log, [a, b, _]) = three_nodes();
    report(&mut log, a, 0, &[(DAYS, 1)]);
    report(&mut log, b, 1, &[(DAYS, 7)]);
    assert!(minority(&log, a).is_empty() && !log.state.agrees_on_retention());
    report(&mut log, a, 1, &[(DAYS, 7)]);
    assert!(log.state.agrees_on_retention());
}
