//! Finds what has changed between two versions of the state. Versions share their unchanged parts, so the cost follows
//! the size of the change and not that of the state.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::State;
use super::archives::segments::Segment;
use super::tables::Table;
use crate::model::{Meeting, MeetingId, Recording, RecordingId};

/// A part of the state that background tasks wait for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Topic {
    /// The members, their records, and the cluster version.
    Nodes,
    /// The nodes and their shared settings.
    Settings,
    /// The nodes and their certificates.
    Certificates,
    /// The nodes and the stored objects.
    Objects,
    /// The nodes and the recordings.
    Recordings,
    /// The nodes and the running streams.
    Streams,
    Mail,
    Webhooks,
    /// The pending callbacks to platforms.
    Callbacks,
    Whiteboards,
    Notes,
    TelephoneCalls,
    /// See [`State::forgot_at`].
    Erasures,
}

impl Topic {
    pub(crate) const ALL: [Self; 13] = [
        Self::Nodes,
        Self::Settings,
        Self::Certificates,
        Self::Objects,
        Self::Recordings,
        Self::Streams,
        Self::Mail,
        Self::Webhooks,
        Self::Callbacks,
        Self::Whiteboards,
        Self::Notes,
        Self::TelephoneCalls,
        Self::Erasures,
    ];

    /// Whether nothing was written to this topic between two states. Takes constant time.
    #[must_use]
    pub fn is_unchanged(self, old: &State, new: &State) -> bool {
        macro_rules! same {
            ($($table:ident),+) => { $(new.$table.is_same(&old.$table))&&+ };
        }
        let same_nodes = || same!(nodes, admitted, removed) && new.cluster_version == old.cluster_version;
        match self {
            Self::Nodes => same_nodes(),
            Self::Settings => same_nodes() && same!(shared_settings),
            Self::Certificates => same_nodes() && same!(domains, node_domains),
            Self::Objects => same_nodes() && same!(objects, archives),
            Self::Recordings => same_nodes() && same!(recordings),
            Self::Streams => same_nodes() && same!(streams),
            Self::Mail => same!(mails) && new.mail_pause == old.mail_pause,
            Self::Webhooks => same!(webhooks, deliveries),
            Self::Callbacks => same!(callbacks),
            Self::Whiteboards => same!(whiteboards, whiteboard_elements),
            Self::Notes => same!(notes),
            Self::TelephoneCalls => same!(telephone_calls),
            Self::Erasures => new.forgot_at == old.forgot_at,
        }
    }
}

/// A cursor over changes to the resident meetings. Unlike an old state, it keeps none of their content in memory.
#[derive(Debug, Default)]
pub struct MeetingCursor {
    meetings: Table<MeetingId, Arc<Meeting>>,
    segments: Table<(MeetingId, u64), Segment>,
}

impl MeetingCursor {
    /// The meetings whose record or segments were written or removed since the last call; at first, all of them.
    pub fn advance(&mut self, state: &State) -> BTreeSet<MeetingId> {
        let old = std::mem::replace(self, Self { meetings: state.meetings.clone(), segments: state.segments.clone() });
        let series = state.segments.changes(&old.segments).map(|(key, ..)| key.0);
        state.meetings.changes(&old.meetings).map(|(id, ..)| *id).chain(series).collect()
    }
}

/// A cursor over changes to the recordings.
#[derive(Debug, Default)]
pub struct RecordingCursor(Table<(MeetingId, RecordingId), Arc<Recording>>);

impl RecordingCursor {
    /// The recordings that were written since the last call; at first, all of them.
    pub fn advance(&mut self, state: &State) -> Vec<Arc<Recording>> {
        let old = std::mem::replace(&mut self.0, state.recordings.clone());
        state.recordings.changes(&old).filter_map(|(_, _, now)| now.cloned()).collect()
    }
}

/// A cursor over changes to [`State::deserted_at`].
#[derive(Debug, Default)]
pub struct VacancyCursor(Table<MeetingId, super::features::meetings::vacancies::Vacancy>);

impl VacancyCursor {
    /// The meetings that may have become empty or occupied since the last call; at first, all empty ones.
    pub fn advance(&mut self, state: &State) -> Vec<MeetingId> {
        let old = std::mem::replace(&mut self.0, state.vacancies.clone());
        state.vacancies.changes(&old).map(|(id, ..)| *id).collect()
    }
}
