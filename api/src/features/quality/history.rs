//! Reads the histories of a meeting's participants, and relates them to each other.

use std::collections::BTreeMap;

use plenary_calendar::zone::Zone;
use plenary_directory::model::{BadLink, Meeting, NodeMove, Participant, ParticipantId, QualityPeriod, Timestamp};
use plenary_directory::state::{State, Stay, append_period};

use super::findings::{self, Finding, LinkFinding, Rating, Symptom, has_lossy_uplink};
use super::view::{FindingView, MoveView, PeriodView, QualityHistory, QualitySummary, Totals};
use super::words::{Wording, advice};

/// The quality of all participants of a meeting.
#[derive(Debug)]
pub struct MeetingQuality<'s> {
    people: BTreeMap<ParticipantId, Person<'s>>,
    /// The participants with a lossy uplink or findings that affect others, and the rooms that they were in.
    senders: Vec<(ParticipantId, Vec<Stay>)>,
    links: Vec<LinkFinding>,
    state: &'s State,
    wording: Wording,
    /// Whether the reader may know who the other participants in a finding are.
    names_senders: bool,
}

#[derive(Debug)]
struct Person<'s> {
    record: &'s Participant,
    /// Whether they are connected, and the selection reaches up to now.
    is_present: bool,
    periods: Vec<QualityPeriod>,
    moves: Vec<NodeMove>,
    own_findings: Vec<Finding>,
}

/// The part of the history that a reader wants.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Selection {
    /// Defaults to the start of the latest occurrence.
    pub(super) since: Option<Timestamp>,
    /// Defaults to now.
    pub(super) until: Option<Timestamp>,
    /// Defaults to the time zone of the series, or else UTC.
    pub(super) zone: Option<Zone>,
}

impl<'s> MeetingQuality<'s> {
    /// The quality in the latest occurrence. `unreported` are periods that nodes have measured but not yet stored.
    #[must_use]
    pub fn with_unreported(
        state: &'s State,
        meeting: &Meeting,
        now: Timestamp,
        unreported: BTreeMap<ParticipantId, Vec<QualityPeriod>>,
    ) -> Self {
        Self::read(state, meeting, now, Selection::default(), unreported)
    }

    pub(super) fn stored(state: &'s State, meeting: &Meeting, now: Timestamp, selection: Selection) -> Self {
        Self::read(state, meeting, now, selection, BTreeMap::new())
    }

    fn read(
        state: &'s State,
        meeting: &Meeting,
        now: Timestamp,
        Selection { since, until, zone }: Selection,
        mut unreported: BTreeMap<ParticipantId, Vec<QualityPeriod>>,
    ) -> Self {
        let since = since.or(meeting.started_at).unwrap_or_default();
        let is_in_time = |time: Timestamp| until.is_none_or(|until| time <= until);
        let mut people = BTreeMap::new();
        for record in state.participants(meeting.id).filter(|one| !one.is_erased) {
            let mut periods = state.quality_of(meeting.id, record.id).to_vec();
            unreported.remove(&record.id).into_iter().flatten().for_each(|one| append_period(&mut periods, one));
            periods.retain(|one| one.to > since && is_in_time(one.from));
            let moves = state
                .moves_of(meeting.id, record.id)
                .iter()
                .filter(|one| one.at >= since && is_in_time(one.at))
                .copied()
                .collect();
            let is_present = record.session.is_some() && is_in_time(now);
            let may_continue = is_present && findings::is_current(&periods, now);
            let own_findings = findings::own_findings(&periods, may_continue);
            people.insert(record.id, Person { record, is_present, periods, moves, own_findings });
        }
        let senders = people.values().filter(|one| {
            one.own_findings.iter().any(Finding::affects_others) || one.periods.iter().any(has_lossy_uplink)
        });
        let senders = senders.map(|one| (one.record.id, state.stays_of(one.record))).collect();
        let zone = zone.or_else(|| Zone::named(&meeting.recurrence.as_ref()?.timezone)).unwrap_or(Zone::UTC);
        let links = findings::link_findings(people.values().flat_map(|one| &one.periods));
        Self { people, senders, links, state, wording: Wording { zone, now }, names_senders: true }
    }

    /// Hides who the senders in findings are.
    pub(super) fn without_senders(self) -> Self {
        Self { names_senders: false, ..self }
    }

    /// The summaries of those who are connected or have a history, in the order of their ids.
    pub fn summaries(&self, after: Option<ParticipantId>) -> impl Iterator<Item = QualitySummary> {
        let later = self.people.values().filter(move |one| Some(one.record.id) > after);
        let listed = later.filter(|one| one.is_present || !one.periods.is_empty() || !one.moves.is_empty());
        listed.map(|one| self.summary(one, &self.findings(one)))
    }

    /// The links that were bad while they carried the meeting, each with a time such as "from 10:31 to 10:45 UTC".
    pub fn bad_links(&self) -> impl Iterator<Item = (BadLink, String)> {
        self.links.iter().map(|one| (one.link, self.wording.range(one.from, one.to)))
    }

    pub(super) fn history(&self, id: ParticipantId) -> Option<QualityHistory> {
        let one = self.people.get(&id)?;
        let findings = self.findings(one);
        let view = |finding: &Finding| {
            let sender = self.sender(finding);
            let text = self.wording.finding(finding, sender.map(|sender| sender.name.as_str()));
            FindingView::new(finding, sender.map(|sender| sender.id), text)
        };
        Some(QualityHistory {
            summary: self.summary(one, &findings),
            findings: findings.iter().map(view).collect(),
            periods: one.periods.iter().map(PeriodView::new).collect(),
            moves: one.moves.iter().map(MoveView::new).collect(),
        })
    }

    /// All findings of a participant, the most important first.
    fn findings(&self, one: &Person<'_>) -> Vec<Finding> {
        let stays = self.state.stays_of(one.record);
        let misses_speech = one.own_findings.iter().any(|finding| finding.symptom == Symptom::RelayLoss);
        let (mut senders, mut lossy) = (Vec::new(), Vec::new());
        for (id, theirs) in self.senders.iter().filter(|(id, _)| *id != one.record.id) {
            let affects = |finding: &&Finding| finding.affects_others() && shared_room(&stays, theirs, &finding.period);
            senders.extend(self.people[id].own_findings.iter().filter(affects).map(|finding| (*id, finding)));
            if misses_speech {
                let periods = self.people[id].periods.iter();
                lossy.extend(periods.filter(|period| has_lossy_uplink(period) && shared_room(&stays, theirs, period)));
            }
        }
        let mut all = one.own_findings.clone();
        all.extend(findings::received_findings(&one.periods, one.is_present, &senders));
        findings::attribute_to_links(&mut all, &self.links, &lossy);
        findings::sort(&mut all);
        all
    }

    fn sender(&self, finding: &Finding) -> Option<&Participant> {
        finding.sender.filter(|_| self.names_senders).map(|id| self.people[&id].record)
    }

    fn summary(&self, one: &Person<'_>, findings: &[Finding]) -> QualitySummary {
        let rating = findings::rating(&one.periods, findings, &one.moves);
        let named: Vec<_> = findings.iter().map(|one| (one, self.sender(one).map(|who| who.name.as_str()))).collect();
        let conclusion = if rating == Rating::Unknown && one.moves.is_empty() {
            "Nothing has been measured.".to_owned()
        } else {
            self.wording.conclusion(&named, &one.moves)
        };
        let (session, last) = (one.record.session.as_ref(), one.periods.last());
        QualitySummary {
            participant_id: one.record.id,
            name: one.record.name.clone(),
            unverified: one.record.is_unverified(),
            connected: session.is_some(),
            node_id: session.map(|open| open.node).or_else(|| Some(last?.node)).map(|node| node.number()),
            worker: session.map(|open| open.worker).or_else(|| Some(last?.worker)),
            transport: last.map(|last| last.transport),
            rating,
            cause: findings.first().map(|first| first.cause),
            ongoing: findings.first().is_some_and(|first| first.is_ongoing),
            conclusion,
            advice: findings.first().map(|first| advice(first).to_owned()),
            totals: Totals::of(&one.periods),
            total_moves: one.moves.len(),
        }
    }
}

/// Whether two participants were in the same room during a part of a period.
fn shared_room(ours: &[Stay], theirs: &[Stay], period: &QualityPeriod) -> bool {
    theirs.iter().any(|stay| {
        let (from, to) = (stay.from.max(period.from), stay.to.map_or(period.to, |to| to.min(period.to)));
        from < to && ours.iter().any(|our| our.overlaps(stay.room, from, Some(to)))
    })
}
