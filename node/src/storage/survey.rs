//! Says which objects are lost or at risk, and whose they are. Every command that reports on stored data uses this.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use plenary_directory::model::{FileId, MeetingId, NodeId, NodeStatus, ObjectId, ObjectPlace, StoredObject};
use plenary_directory::state::{AUDIT_TRAIL, State};
use serde::{Deserialize, Serialize};

use super::copies;

/// The maximum number of objects that are listed for each condition.
const LISTED_MAX: usize = 10_000;

/// The maximum number of meetings that a summary names.
const NAMED_MAX: usize = 10;

/// What is wrong with an object, worst first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Condition {
    /// Neither a member nor the bucket has an intact copy.
    Lost,
    /// Only nodes that are down have a copy.
    Unavailable,
    /// One copy can be read, and there should be more.
    OneCopy,
    /// Two copies can be read, and there should be three.
    TwoCopies,
}

impl Condition {
    pub(crate) const fn is_readable(self) -> bool {
        matches!(self, Self::OneCopy | Self::TwoCopies)
    }

    pub(crate) const fn fix(self) -> &'static str {
        match self {
            Self::Lost => {
                "run `plenary storage fetch BACKUP`, or join a former node that has a copy with --replace-data; \
                 otherwise run `plenary storage give-up MEETING` for an archive, and delete a file or recording"
            }
            Self::Unavailable => {
                "start these nodes, since removing them loses the files; if they are gone for good, run \
                 `plenary storage fetch BACKUP`"
            }
            Self::OneCopy | Self::TwoCopies => {
                "stop or remove no other node until the copies are made; if the number does not fall, start the nodes \
                 that are down and free disk space"
            }
        }
    }
}

impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Lost => "lost",
            Self::Unavailable => "only on nodes that are down",
            Self::OneCopy => "at risk, with one copy",
            Self::TwoCopies => "at risk, with two copies",
        })
    }
}

/// What the records don't say.
#[derive(Debug, Default)]
pub(super) struct Observed {
    /// The objects that each node has found missing or damaged.
    pub(super) unreadable: BTreeMap<NodeId, BTreeSet<ObjectId>>,
    /// Nodes that count as down.
    pub(super) silent: Vec<NodeId>,
    /// Nodes that count as removed.
    pub(super) without: Vec<NodeId>,
}

impl Observed {
    fn condition(&self, state: &State, object: &StoredObject, wanted: usize) -> Option<Condition> {
        let lists_it = |objects: &BTreeSet<ObjectId>| objects.contains(&object.id);
        let ObjectPlace::Nodes(nodes) = &object.place else {
            return self.unreadable.values().any(lists_it).then_some(Condition::Lost);
        };
        let has_it = |node: &&NodeId| !self.without.contains(node) && !self.unreadable.get(node).is_some_and(lists_it);
        let holders = || nodes.iter().filter(has_it).filter_map(|node| state.node(*node));
        match holders().filter(|node| node.status == NodeStatus::Up && !self.silent.contains(&node.id)).count() {
            0 if holders().next().is_none() => Some(Condition::Lost),
            0 => Some(Condition::Unavailable),
            readable if readable >= wanted => None,
            1 => Some(Condition::OneCopy),
            _ => Some(Condition::TwoCopies),
        }
    }
}

/// An object that is lost or at risk.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Affected {
    pub(crate) meeting: MeetingId,
    pub(crate) meeting_name: String,
    pub(crate) file: FileId,
    pub(crate) is_archive: bool,
}

/// The objects in one condition.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Group {
    pub(crate) count: usize,
    /// The first of them, ordered by meeting.
    pub(crate) files: Vec<Affected>,
}

/// The objects that are lost or at risk. No group is empty.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Survey(pub(crate) BTreeMap<Condition, Group>);

impl Survey {
    /// A survey of the records alone, as if the nodes in `without` were removed. It is for a node without storage.
    pub(crate) fn of_records(state: &State, without: Vec<NodeId>, max_copies: usize) -> Self {
        Self::new(state, None, &Observed { without, ..Observed::default() }, max_copies)
    }

    pub(super) fn new(state: &State, only: Option<MeetingId>, observed: &Observed, max_copies: usize) -> Self {
        let staying = state.nodes().filter(|node| !observed.without.contains(&node.id)).count();
        let (wanted, mut survey) = (copies::wanted_on(staying, state, max_copies), Self::default());
        for (meeting, file, object) in state.objects().filter(|(meeting, ..)| only.is_none_or(|only| only == *meeting))
        {
            let Some(condition) = observed.condition(state, object, wanted) else { continue };
            let group = survey.0.entry(condition).or_default();
            group.count += 1;
            if group.files.len() < LISTED_MAX {
                let name = state.listed_meeting(meeting).map(|record| record.name.clone()).unwrap_or_default();
                let meeting_name = if meeting == AUDIT_TRAIL { "Audit trail".to_owned() } else { name };
                group.files.push(Affected { meeting, meeting_name, file, is_archive: state.is_archive(meeting, file) });
            }
        }
        survey
    }

    /// The listed objects that can't be read.
    pub(crate) fn unreadable(&self) -> impl Iterator<Item = &Affected> {
        self.0.iter().filter(|(condition, _)| !condition.is_readable()).flat_map(|(_, group)| &group.files)
    }

    /// One sentence for each condition, which names the meetings.
    pub(crate) fn summaries(&self) -> impl Iterator<Item = (Condition, String)> {
        self.0.iter().map(|(condition, Group { count, files })| {
            let mut meetings = files.chunk_by(|one, next| one.meeting == next.meeting).map(|files| &files[0]);
            // Users choose the names, so control characters are escaped.
            let name = |one: &Affected| format!("{:?} ({})", one.meeting_name, one.meeting);
            let named = meetings.by_ref().take(NAMED_MAX).map(name).collect::<Vec<_>>().join(", ");
            let has_more = meetings.next().is_some() || files.len() < *count;
            let more = if has_more { " and more, which `plenary storage check` lists" } else { "" };
            let subject = if *count == 1 { "file or archive is" } else { "files or archives are" };
            (*condition, format!("{count} {subject} {condition}, in {named}{more}"))
        })
    }

    /// The summaries, each with its fix.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = String> {
        self.summaries().map(|(condition, summary)| format!("{summary}: {}", condition.fix()))
    }
}
