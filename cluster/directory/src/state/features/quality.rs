//! The quality history of participants. Nodes measure their sessions, and report periods in batches
//! (`api/adr/0005-quality-history.md`). Viewers have no participant record, and therefore no history.
//!
//! Periods are content of their meeting, and are skipped while its quota is used up or memory is low. Moves are few, and
//! are always recorded.

pub(crate) mod content;
mod moves;
mod periods;

#[cfg(test)]
pub(crate) mod tests;

use std::sync::Arc;

pub use periods::append_period;

use crate::format::{enum_layout, struct_layout};
use crate::model::{
    BadLink, LayerSeconds, MediaTransport, MeetingId, MoveCause, NodeId, NodeMove, ParticipantId, QualityPeriod,
    QualityProblem, Timestamp, Traffic,
};
use crate::state::invariant::ensure;
use crate::state::{Applied, State};

/// The maximum number of reports, and of periods, in one command. This many always fit into a log entry, if a
/// period with bad links counts as two.
pub const QUALITY_BATCH_MAX: usize = 150;

/// With more sessions in the cluster than this, histories are compact. Every node holds all of them in memory, and
/// rewrites each once a minute.
const DETAILED_SESSIONS_MAX: usize = if cfg!(test) { 20 } else { 50_000 };

/// What a node has measured for one participant since its last report.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QualityReport {
    pub meeting: MeetingId,
    pub participant: ParticipantId,
    pub periods: Vec<QualityPeriod>,
    /// Whether the session ended while the node was asking clients to move because of its load.
    pub was_shed: bool,
}

struct_layout!(QualityReport { meeting, participant, periods, was_shed });
struct_layout!(QualityPeriod {
    from,
    to,
    node,
    worker,
    transport,
    uplink,
    downlink,
    round_trip_ms,
    available_kbps,
    load_percent,
    problems,
} since 7 { relayed_audio, bad_links });
struct_layout!(BadLink { from, to, loss_permille, full_at_kbps });
struct_layout!(Traffic { packets, lost, kilobits, freezes, layers });
struct_layout!(LayerSeconds { small, medium, large });
struct_layout!(NodeMove { at, from, to, cause });
enum_layout!(MediaTransport { 0 since 3: Udp, 1 since 3: Tcp, 2 since 3: Turn });
enum_layout!(MoveCause { 0 since 3: Draining, 1 since 3: NodeDown, 2 since 3: Overloaded, 3 since 3: ConnectionLost });
enum_layout!(QualityProblem {
    0 since 3: Overload,
    1 since 3: UplinkLoss,
    2 since 3: UplinkFreezes,
    3 since 3: DownlinkLoss,
    4 since 3: LowBandwidth,
    5 since 3: HighDelay,
    6 since 7: RelayLoss,
});

impl State {
    /// A participant's periods, oldest first.
    #[must_use]
    pub fn quality_of(&self, meeting: MeetingId, participant: ParticipantId) -> &[QualityPeriod] {
        self.quality.get(&(meeting, participant)).map(|periods| &**periods).unwrap_or_default()
    }

    /// Stores the reports of a node. Skips those about meetings that are archived or deleted, and about erased people.
    pub(crate) fn record_quality(&mut self, node: NodeId, reports: &[QualityReport]) -> Applied {
        let is_compact = self.cluster_version() >= 4 && self.sessions() > DETAILED_SESSIONS_MAX;
        let append = if is_compact { periods::append_compactly } else { append_period };
        for QualityReport { meeting, participant, periods, was_shed } in reports {
            let key = (*meeting, *participant);
            if self.participant(key.0, key.1).is_none_or(|one| one.is_erased) {
                continue;
            }
            if *was_shed {
                self.explain_move(key, node, MoveCause::Overloaded);
            }
            if !periods.is_empty() && self.check_new_content(*meeting).is_ok() {
                let mut all = self.quality_of(key.0, key.1).to_vec();
                periods.iter().for_each(|period| append(&mut all, period.clone()));
                self.quality.insert(key, all.into());
            }
        }
        Applied::Done
    }

    /// The time of the oldest entry in a participant's history.
    pub(crate) fn oldest_quality(&self, meeting: MeetingId, participant: ParticipantId) -> Option<Timestamp> {
        let periods = self.quality_of(meeting, participant).iter().map(|period| period.from);
        periods.chain(self.moves_of(meeting, participant).iter().map(|one| one.at)).min()
    }

    /// Keeps only the entries of a participant's history whose time is selected.
    pub(crate) fn trim_quality(&mut self, meeting: MeetingId, id: ParticipantId, is_kept: impl Fn(Timestamp) -> bool) {
        let periods: Arc<[_]> = self.quality_of(meeting, id).iter().filter(|one| is_kept(one.from)).cloned().collect();
        let moves: Arc<[_]> = self.moves_of(meeting, id).iter().filter(|one| is_kept(one.at)).copied().collect();
        self.remove_quality(meeting, id);
        if !periods.is_empty() {
            self.quality.insert((meeting, id), periods);
        }
        if !moves.is_empty() {
            self.node_moves.insert((meeting, id), moves);
        }
    }

    pub(crate) fn remove_quality(&mut self, meeting: MeetingId, participant: ParticipantId) {
        self.quality.remove(&(meeting, participant));
        self.node_moves.remove(&(meeting, participant));
    }

    /// Deletes the entries after `to`, since their times are wrong.
    pub(crate) fn correct_quality(&mut self, to: Timestamp) {
        let periods = self.quality.iter().filter(|(_, all)| all.iter().any(|one| one.from > to));
        let moves = self.node_moves.iter().filter(|(_, all)| all.iter().any(|one| one.at > to));
        let late: Vec<_> = periods.map(|(key, _)| *key).chain(moves.map(|(key, _)| *key)).collect();
        for (meeting, id) in late {
            self.trim_quality(meeting, id, |at| at <= to);
        }
    }

    pub(crate) fn check_quality(&self) -> Result<(), String> {
        let periods = self.quality.iter().map(|(key, all)| (key, all.len(), periods::PERIODS_MAX));
        let moves = self.node_moves.iter().map(|(key, all)| (key, all.len(), moves::MOVES_MAX));
        periods.chain(moves).try_for_each(|((meeting, id), count, most)| {
            let is_known = self.participant(*meeting, *id).is_some_and(|one| !one.is_erased);
            ensure(is_known && (1..=most).contains(&count), || {
                format!("the quality history of {id} is bounded, and belongs to a participant who is not erased")
            })
        })
    }
}
