//! Builds an [`Explanation`] from the state and the responses of the nodes. These are pure functions.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use plenary_api::features::quality::{MeetingQuality, QualitySummary};
use plenary_api::ports::relays::RelayCondition;
use plenary_directory::model::{
    BadLink, Meeting, MeetingId, MeetingStatus, NodeId, ParticipantId, QualityPeriod, Timestamp,
};
use plenary_directory::state::State;

use super::Surveys;
use super::topology::{self, count};
use super::view::{Explanation, MeetingExplanation, MeetingSummary, Trouble, TroubleKind};
use crate::features::quality::links::{self, LinkQuality};
use crate::features::quality::problems::OVERLOAD_PERCENT;
use crate::features::quality::survey::{Share, Survey};

/// The maximum number of names or meetings in one message.
const LISTED_MAX: usize = 5;

/// The links that are down, lossy or full, by their sending and receiving nodes. The idle ones are down only if a
/// meeting uses them.
type BadRelays<'s> = BTreeMap<(NodeId, NodeId), &'s LinkQuality>;

pub(super) fn explanation(
    state: &State,
    quorum: bool,
    surveys: &Surveys,
    now: Timestamp,
    id: Option<MeetingId>,
) -> Explanation {
    let mut poor: BTreeMap<MeetingId, u32> = BTreeMap::new();
    for share in responses(surveys).flat_map(|(_, survey)| &survey.shares) {
        *poor.entry(share.meeting).or_default() += share.participants.poor + share.viewers.poor;
    }
    let bad = bad_relays(surveys);
    let summarise = |one: &Meeting| summary(state, one, surveys, poor.get(&one.id).copied().unwrap_or(0), &bad);
    let record = id.and_then(|id| state.meeting(id));
    let (meeting, past) = record.map(|record| meeting(state, record, summarise(record), surveys, now)).unzip();
    let is_live = |one: &&Meeting| matches!(one.status, MeetingStatus::Live | MeetingStatus::Paused);
    let mut live_meetings: Vec<_> =
        state.meetings().filter(|one| record.is_none() && is_live(one)).map(summarise).collect();
    live_meetings
        .sort_by_key(|one| Reverse((one.poor + one.unknown, one.bad_relays.len(), one.participants + one.viewers)));

    let mut problems: Vec<Trouble> = (!quorum).then(no_quorum).into_iter().collect();
    for (node, survey) in surveys {
        match survey {
            Ok(survey) => problems.extend(overloads(state, id, *node, survey)),
            Err(reason) => problems.push(no_response(state, id, *node, reason)),
        }
    }
    for (ends, link) in bad {
        if meeting.as_ref().is_none_or(|one| one.summary.bad_relays.contains(&ends)) {
            let carried = live_meetings.iter().filter(|one| one.bad_relays.contains(&ends));
            let carried: Vec<String> = carried.map(|one| one.id.to_string()).collect();
            if !link.is_idle() || meeting.is_some() || !carried.is_empty() {
                problems.push(bad_relay(state, ends, link, carried));
            }
        }
    }
    problems.extend(past.into_iter().flatten());
    Explanation { quorum, problems, meeting, live_meetings }
}

fn bad_relays(surveys: &Surveys) -> BadRelays<'_> {
    let all =
        responses(surveys).flat_map(|(from, survey)| survey.links.iter().map(move |link| ((from, link.peer), link)));
    all.filter(|(_, link)| link.condition() != RelayCondition::Up).collect()
}

fn responses(surveys: &Surveys) -> impl Iterator<Item = (NodeId, &Survey)> {
    surveys.iter().filter_map(|(node, survey)| Some((*node, survey.as_ref().ok()?)))
}

fn summary(state: &State, meeting: &Meeting, surveys: &Surveys, poor: u32, bad: &BadRelays<'_>) -> MeetingSummary {
    let routes = if bad.is_empty() { BTreeMap::new() } else { topology::routes(state, meeting) };
    let sessions = state.connected(meeting.id).filter_map(|one| one.session.as_ref());
    let unknown = sessions.filter(|open| surveys.get(&open.node).is_some_and(Result::is_err)).count();
    let status = match meeting.status {
        MeetingStatus::Scheduled => "scheduled",
        MeetingStatus::Live => "live",
        MeetingStatus::Paused => "paused",
        MeetingStatus::Ended => "ended",
    };
    MeetingSummary {
        id: meeting.id,
        name: meeting.name.clone(),
        status: status.to_owned(),
        started_at: meeting.started_at,
        ended_at: meeting.ended_at,
        participants: state.connected_count(meeting.id),
        viewers: state.audience(meeting.id),
        poor,
        unknown: u32::try_from(unknown).unwrap_or(u32::MAX),
        bad_relays: routes.into_keys().filter(|ends| bad.contains_key(ends)).collect(),
    }
}

/// Explains a meeting, and lists the links that were bad during it but are not now.
fn meeting(
    state: &State,
    record: &Meeting,
    summary: MeetingSummary,
    surveys: &Surveys,
    now: Timestamp,
) -> (MeetingExplanation, Vec<Trouble>) {
    let mut unreported: BTreeMap<ParticipantId, Vec<QualityPeriod>> = BTreeMap::new();
    for (id, periods) in responses(surveys).flat_map(|(_, survey)| &survey.unreported) {
        unreported.entry(*id).or_default().extend_from_slice(periods);
    }
    let history = MeetingQuality::with_unreported(state, record, now, unreported);
    let past = history.bad_links().filter(|(link, _)| !summary.bad_relays.contains(&link.ends()));
    let past = past.map(|(link, time)| past_bad_relay(state, &link, &time)).collect();
    let mut quality: Vec<QualitySummary> = history.summaries(None).collect();
    quality.sort_by_key(|one| (one.rating, !one.ongoing));
    let mut former = BTreeMap::new();
    for node in quality.iter().filter(|one| !one.connected).filter_map(|one| one.node_id) {
        *former.entry(NodeId::new(node)).or_default() += 1;
    }
    let (nodes, relays) =
        (topology::nodes(state, record.id, surveys, &former), topology::relays(state, record, surveys));
    (MeetingExplanation { summary, nodes, relays, quality }, past)
}

fn no_quorum() -> Trouble {
    Trouble {
        kind: TroubleKind::NoQuorum,
        node: None,
        worker: None,
        message: "The cluster has no quorum. Calls continue, but nobody can join, and this node may not know who has left."
            .to_owned(),
        advice: "Start the nodes that are down, or repair the network between the nodes. `plenary cluster status` lists them."
            .to_owned(),
    }
}

fn no_response(state: &State, id: Option<MeetingId>, node: NodeId, reason: &str) -> Trouble {
    let people = id.map_or_else(
        || format!("Connected to it: {}", state.people_on(node)),
        |id| {
            format!("Connected to it: {}", names(state, id, node, None).unwrap_or_else(|| "no participant".to_owned()))
        },
    );
    Trouble {
        kind: TroubleKind::NoResponse,
        node: Some(node),
        worker: None,
        message: format!("Node {node} {reason}, so its measurements are missing or old. {people}."),
        advice: format!("Check that node {node} is running and up to date, and run `plenary doctor` on it."),
    }
}

/// The overloaded workers of a node. With `id`, only those that serve this meeting.
fn overloads(state: &State, id: Option<MeetingId>, node: NodeId, survey: &Survey) -> Vec<Trouble> {
    let mut problems = Vec::new();
    for (worker, load) in (0..).zip(&survey.workers).filter(|(_, load)| load.is_overloaded) {
        let mut shares: Vec<&Share> = survey.shares.iter().filter(|share| share.worker == worker).collect();
        let people = id.and_then(|id| names(state, id, node, Some(worker)));
        if people.is_none() && id.is_some_and(|id| shares.iter().all(|share| share.meeting != id)) {
            continue;
        }
        let sessions = |share: &Share| share.participants.all + share.viewers.all;
        shares.sort_by_key(|share| Reverse(sessions(share)));
        let meetings = shares.iter().map(|share| format!("{} of {}", count(sessions(share), "session"), share.meeting));
        let what =
            if load.load_percent >= OVERLOAD_PERCENT { "is overloaded" } else { "has reached `media.hard_limit`" };
        let mut message = format!("Worker {worker} of node {node} {what}, at {} % load.", load.load_percent);
        message.extend(people.map(|people| format!(" On it: {people}.")));
        message.extend(list(meetings.collect()).map(|meetings| format!(" It serves {meetings}.")));
        let has_spare_worker = survey.workers.iter().any(|other| other.load_percent < load.load_percent / 2);
        let advice = if has_spare_worker {
            "Other workers of the node have capacity. Sessions move to them, unless their clients can't move or \
             `media.hard_limit` is 0. In those cases, lower `media.sessions_per_shard`."
        } else {
            "Add a node, or give this one more CPU cores and stop other programs on it."
        };
        let advice =
            format!("{advice} If other nodes have capacity, `plenary node drain --node {node}` moves everyone now.");
        problems.push(Trouble {
            kind: TroubleKind::OverloadedWorker,
            node: Some(node),
            worker: Some(worker),
            message,
            advice,
        });
    }
    problems
}

/// A link that is down, lossy or full now. `meetings` are those that use it.
fn bad_relay(state: &State, (from, to): (NodeId, NodeId), link: &LinkQuality, meetings: Vec<String>) -> Trouble {
    let bad = link.bad.filter(|_| link.condition() != RelayCondition::Down).unwrap_or_else(|| links::down(from, to));
    let (fault, advice) = (links::present_fault(&bad), links::advice(state, &bad));
    let carries = list(meetings).map(|meetings| format!(" It carries {meetings}.")).unwrap_or_default();
    let message = format!("The {fault}. This affects everyone on node {to} who receives media over it.{carries}");
    Trouble { kind: TroubleKind::BadRelay, node: Some(from), worker: None, message, advice: sentence(&advice) }
}

fn past_bad_relay(state: &State, link: &BadLink, time: &str) -> Trouble {
    Trouble {
        kind: TroubleKind::PastBadRelay,
        node: Some(link.from),
        worker: None,
        message: format!("The {} {time}, while this meeting used it.", links::past_fault(link)),
        advice: sentence(&links::advice(state, link)),
    }
}

/// Adds a capital letter and a full stop.
fn sentence(text: &str) -> String {
    let mut sentence = format!("{text}.");
    sentence.get_mut(..1).into_iter().for_each(str::make_ascii_uppercase);
    sentence
}

/// The names of a meeting's participants on a node, or on one of its workers. `None` if there are none.
fn names(state: &State, id: MeetingId, node: NodeId, worker: Option<u16>) -> Option<String> {
    let there = state.connected(id).filter(|one| {
        one.session.as_ref().is_some_and(|open| open.node == node && worker.is_none_or(|worker| open.worker == worker))
    });
    list(there.map(|one| one.name.clone()).collect())
}

/// The first few items, and the number of the others. `None` if there are no items.
fn list(items: Vec<String>) -> Option<String> {
    let (first, others) = items.split_at(items.len().min(LISTED_MAX));
    let more = if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
    (!first.is_empty()).then(|| first.join(", ") + &more)
}
