//! Checks the order of all requests, then the history of each meeting.

use std::collections::BTreeMap;
use std::time::Duration;

use super::register::Register;
use super::{CheckResult, Consistency, History, MeetingKey, MeetingState, Operation, Outcome, Request, ViolationKind};

/// The revisions that were known to be committed at any time, because they were acknowledged or read.
#[derive(Debug)]
pub(super) struct KnownRevisions {
    /// For each successful request, its end time and the highest revision known by then. Neither value ever decreases.
    steps: Vec<(Duration, u64)>,
}

impl KnownRevisions {
    fn of(history: &History) -> Self {
        let mut ends: Vec<(Duration, u64)> =
            history.operations.iter().filter_map(|operation| Some((operation.end, operation.revision()?))).collect();
        ends.extend(history.listings.iter().map(|listing| (listing.end, listing.revision)));
        ends.sort_unstable();
        let mut highest = 0;
        for (_, revision) in &mut ends {
            highest = highest.max(*revision);
            *revision = highest;
        }
        Self { steps: ends }
    }

    /// The highest revision that any client knew before `moment`.
    pub(super) fn before(&self, moment: Duration) -> u64 {
        let known = self.steps.partition_point(|(end, _)| *end < moment);
        known.checked_sub(1).map_or(0, |last| self.steps[last].1)
    }
}

/// A meeting as a read or a list returned it.
#[derive(Debug, Clone, Copy)]
pub(super) struct Observation {
    pub(super) revision: u64,
    pub(super) end: Duration,
    /// `None` if a list did not contain the meeting.
    pub(super) state: Option<MeetingState>,
    /// The node that was read; `None` if all nodes were read.
    pub(super) node: Option<usize>,
    /// When the read began, if it was linearizable; otherwise `None`.
    pub(super) since: Option<Duration>,
}

pub(super) fn check(history: &History) -> CheckResult {
    let mut result = CheckResult::of(history);
    let known_revisions = KnownRevisions::of(history);
    check_unique_revisions(history, &mut result);
    check_real_time_order(history, &known_revisions, &mut result);
    check_duplicates(history, &mut result);

    let mut meetings: BTreeMap<MeetingKey, (Vec<&Operation>, Vec<Observation>)> = BTreeMap::new();
    for operation in &history.operations {
        let (operations, observations) = meetings.entry(operation.request.meeting()).or_default();
        operations.push(operation);
        if let Outcome::Value { revision, state } = operation.outcome {
            let linearizable =
                matches!(operation.request, Request::Read { consistency: Consistency::Linearizable, .. });
            let since = linearizable.then_some(operation.begin);
            observations.push(Observation {
                revision,
                end: operation.end,
                state: Some(state),
                node: Some(operation.node),
                since,
            });
        }
    }
    for listing in &history.listings {
        let listed: BTreeMap<MeetingKey, MeetingState> = listing.meetings.iter().copied().collect();
        let (revision, end, since) = (listing.revision, listing.end, Some(listing.begin));
        let observation = |state| Observation { revision, end, state, node: None, since };
        for (key, (_, observations)) in &mut meetings {
            observations.push(observation(listed.get(key).copied()));
        }
        for key in listed.keys().filter(|key| !meetings.contains_key(key)) {
            result.report(ViolationKind::Order, format!("meeting {} exists, but no client created it", key.0));
        }
    }
    for (key, (operations, observations)) in meetings {
        Register::new(key, &operations, observations).check(&known_revisions, &mut result);
    }
    result
}

fn check_unique_revisions(history: &History, result: &mut CheckResult) {
    let mut written: Vec<(u64, &Operation)> =
        history.operations.iter().filter_map(|operation| Some((operation.written()?, operation))).collect();
    written.sort_unstable_by_key(|(revision, _)| *revision);
    for pair in written.windows(2).filter(|pair| pair[0].0 == pair[1].0) {
        let [(revision, one), (_, other)] = pair else { continue };
        // A node batches concurrent joins. The check of real time finds those that were not concurrent.
        if one.node == other.node && matches!((one.request, other.request), (Request::Join(_), Request::Join(_))) {
            continue;
        }
        result.report(
            ViolationKind::Order,
            format!("revision {revision} was assigned to two writes: {:?} and {:?}", one.request, other.request),
        );
    }
}

/// Checks that no request has a lower revision than was already known when it began.
fn check_real_time_order(history: &History, known_revisions: &KnownRevisions, result: &mut CheckResult) {
    for operation in &history.operations {
        let Some(revision) = operation.revision() else { continue };
        let known = known_revisions.before(operation.begin);
        let (least, message) = match operation.request {
            Request::Read { consistency: Consistency::Local, .. } => continue,
            Request::Read { consistency: Consistency::AtLeast(asked), .. } => (asked, "a read that asked for at least"),
            Request::Read { consistency: Consistency::Linearizable, .. } => (known, "a linearizable read begun after"),
            Request::Create { .. }
            | Request::Update { .. }
            | Request::Start(_)
            | Request::End(_)
            | Request::Delete(_)
            | Request::Join(_) => (known + 1, "a write that had to get at least revision"),
        };
        if revision < least {
            let Operation { node, request, .. } = operation;
            result.report(
                ViolationKind::Order,
                format!("{message} {least} has revision {revision}: node {node}, {request:?}"),
            );
        }
    }
}

fn check_duplicates(history: &History, result: &mut CheckResult) {
    for listing in &history.listings {
        let mut keys: Vec<MeetingKey> = listing.meetings.iter().map(|(key, _)| *key).collect();
        keys.sort_unstable();
        for pair in keys.windows(2).filter(|pair| pair[0] == pair[1]) {
            let what = format!("meeting {} exists twice at revision {}", pair[0].0, listing.revision);
            result.report(ViolationKind::Duplicate, what);
        }
    }
}
