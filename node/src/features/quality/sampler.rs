//! Keeps the periods of this node's sessions until they are due, and hands them out in batches. It does no I/O.
//!
//! A participant's periods are due after their first sample, when a problem or a bad link begins, soon after one ends,
//! once a minute, and when the session has ended. Viewers are sampled, but have no history.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use plenary_directory::model::{
    BadLink, MeetingId, NodeId, ParticipantId, QualityPeriod, QualityProblem, SessionId, Timestamp, Traffic,
};
use plenary_directory::state::{QUALITY_BATCH_MAX, QualityReport, append_period};
use plenary_media::stats::QualityStats;

use super::problems::{Circumstances, sample};

/// The seconds between two samples. That is 250 audio packets, enough to measure a loss of a few percent.
pub(super) const SAMPLE_SECONDS: u32 = 5;

/// How often unchanged quality is reported, in milliseconds. The loss of a node loses this much history. It is a minute
/// less half a sample, so that jitter does not delay a report until the next sample.
const STEADY_MS: u64 = 57_500;

/// The minimum time between a report and the one about the end of a problem, in milliseconds. It limits the reports
/// about quality that changes all the time.
const RECOVERY_MS: u64 = 15_000;

/// The sessions of one worker at one moment.
#[derive(Debug)]
pub(super) struct Reading {
    pub(super) worker: u16,
    pub(super) load_percent: u8,
    /// Whether the cluster version can store relay loss.
    pub(super) stores_relays: bool,
    pub(super) sessions: Vec<SessionReading>,
}

#[derive(Debug)]
pub(super) struct SessionReading {
    pub(super) meeting: MeetingId,
    /// When the session began, if that is known.
    pub(super) opened_at: Option<Timestamp>,
    /// The bad links on which this node sends the meeting's media.
    pub(super) bad_links: Vec<BadLink>,
    pub(super) stats: QualityStats,
}

#[derive(Debug, Default)]
pub(super) struct Sampler {
    sessions: BTreeMap<SessionId, Sampled>,
    /// The last reports of sessions that have ended.
    ended: Vec<QualityReport>,
    /// The workers that have not responded since their last reading.
    stalled: BTreeSet<u16>,
    /// The meetings whose relay loss a bad link confirms.
    confirmed: BTreeSet<MeetingId>,
}

/// An open session.
#[derive(Debug)]
pub(super) struct Sampled {
    pub(super) meeting: MeetingId,
    pub(super) stats: QualityStats,
    /// The latest sample.
    pub(super) latest: QualityPeriod,
    /// The periods since the last report.
    unreported: Vec<QualityPeriod>,
    /// The last sample that was reported.
    reported: Option<QualityPeriod>,
}

impl Sampled {
    fn is_due(&self) -> bool {
        let Some(reported) = &self.reported else { return !self.unreported.is_empty() };
        let waited = self.latest.to.millis_since(reported.to);
        self.unreported.iter().any(|one| {
            waited >= STEADY_MS || !reported.has_faults_of(one) || waited >= RECOVERY_MS && !one.has_faults_of(reported)
        })
    }

    fn take_report(&mut self, was_shed: bool) -> QualityReport {
        self.reported = Some(self.latest.clone());
        let periods = std::mem::take(&mut self.unreported);
        QualityReport { meeting: self.meeting, participant: self.stats.participant, periods, was_shed }
    }
}

impl Sampler {
    /// Notes that a worker did not respond. Its next reading covers this time too, and counts as overloaded.
    pub(super) fn handle_stall(&mut self, worker: u16) {
        self.stalled.insert(worker);
    }

    /// Samples the sessions of one worker. Those that are missing have ended, and `is_shedding` says whether the node is
    /// sending clients away because of its load.
    pub(super) fn handle_reading(&mut self, now: Timestamp, node: NodeId, reading: Reading, is_shedding: bool) {
        let Reading { worker, load_percent, stores_relays, sessions } = reading;
        let load_percent = if self.stalled.remove(&worker) { 100 } else { load_percent };
        let open: BTreeSet<SessionId> = sessions.iter().map(|one| one.stats.session).collect();
        self.end_sessions(is_shedding, |one| one.latest.worker == worker && !open.contains(&one.stats.session));
        for SessionReading { meeting, opened_at, bad_links, stats } in sessions {
            let known = self.sessions.remove(&stats.session);
            let from = known.as_ref().map(|known| known.latest.to).or(opened_at).unwrap_or(now).min(now);
            let at = Circumstances { from, to: now, node, worker, load_percent };
            let problems = known.as_ref().map(|known| known.latest.problems.clone()).unwrap_or_default();
            let before = known.as_ref().map(|known| &known.stats);
            let mut latest = QualityPeriod { bad_links, ..sample(at, before, &stats, &problems) };
            if !stores_relays {
                latest.relayed_audio = Traffic::default();
                latest.problems.remove(&QualityProblem::RelayLoss);
            }
            let (mut unreported, reported) = known.map(|known| (known.unreported, known.reported)).unwrap_or_default();
            if !stats.view_only {
                match unreported.last_mut().filter(|last| last.is_continued_by(&latest)) {
                    Some(last) => last.absorb(&latest),
                    None => append_period(&mut unreported, latest.clone()),
                }
            }
            self.sessions.insert(stats.session, Sampled { meeting, stats, latest, unreported, reported });
        }
    }

    /// Decides in which meetings relay loss counts. Without a bad link, the speech was lost on a speaker's uplink.
    pub(super) fn confirm_relay_loss(&mut self, has_bad_link: impl Fn(MeetingId) -> bool) {
        let lossy = self.sessions().filter(|one| one.latest.problems.contains(&QualityProblem::RelayLoss));
        let meetings: BTreeSet<MeetingId> = lossy.map(|one| one.meeting).collect();
        self.confirmed = meetings.into_iter().filter(|meeting| has_bad_link(*meeting)).collect();
    }

    /// The problems for which a session counts as poor now.
    pub(super) fn problems(&self, one: &Sampled) -> impl Iterator<Item = QualityProblem> {
        let is_confirmed = self.confirmed.contains(&one.meeting);
        one.latest.problems.iter().copied().filter(move |problem| is_confirmed || *problem != QualityProblem::RelayLoss)
    }

    /// Ends the selected sessions, which makes their periods due.
    pub(super) fn end_sessions(&mut self, was_shed: bool, has_ended: impl Fn(&Sampled) -> bool) {
        self.sessions.retain(|_, one| {
            if !has_ended(one) {
                return true;
            }
            if !one.stats.view_only && (was_shed || !one.unreported.is_empty()) {
                self.ended.push(one.take_report(was_shed));
            }
            false
        });
    }

    /// Drops the periods of ended sessions, for a cluster that can't store them.
    pub(super) fn forget_ended(&mut self) {
        self.ended.clear();
    }

    /// Whether a report can't wait for the next sample, because its session has ended or it covers a minute.
    pub(super) fn has_overdue(&self) -> bool {
        let is_overdue = |one: &Sampled| {
            one.unreported.first().is_some_and(|first| one.latest.to.millis_since(first.from) >= STEADY_MS)
        };
        !self.ended.is_empty() || self.sessions().any(is_overdue)
    }

    /// Takes as many due reports as fit into one command: those of ended sessions, then those that have waited longest.
    pub(super) fn take_batch(&mut self) -> Vec<QualityReport> {
        let (mut batch, mut room) = (Vec::new(), QUALITY_BATCH_MAX);
        let mut fits = |periods: &[QualityPeriod]| {
            let size = periods.len() + periods.iter().filter(|one| !one.bad_links.is_empty()).count();
            room.checked_sub(size.max(1)).map(|left| room = left).is_some()
        };
        while let Some(report) = self.ended.pop_if(|report| fits(&report.periods)) {
            batch.push(report);
        }
        let mut due: Vec<&mut Sampled> = self.sessions.values_mut().filter(|one| one.is_due()).collect();
        due.sort_by_key(|one| one.reported.as_ref().map(|reported| reported.to));
        batch.extend(due.into_iter().take_while(|one| fits(&one.unreported)).map(|one| one.take_report(false)));
        batch
    }

    pub(super) fn sessions(&self) -> impl Iterator<Item = &Sampled> {
        self.sessions.values()
    }

    /// The periods of a meeting's participants that have not been handed out.
    pub(super) fn unreported(&self, meeting: MeetingId) -> impl Iterator<Item = (ParticipantId, &[QualityPeriod])> {
        let ended = self.ended.iter().filter(move |one| one.meeting == meeting);
        let open = self.sessions().filter(move |one| one.meeting == meeting && !one.unreported.is_empty());
        let open = open.map(|one| (one.stats.participant, one.unreported.as_slice()));
        ended.map(|one| (one.participant, one.periods.as_slice())).chain(open)
    }
}
