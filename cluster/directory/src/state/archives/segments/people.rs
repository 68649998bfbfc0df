//! Whom a segment names, so that an erasure restores only the segments that it changes.
//!
//! A person is stored as a hash of 32 bits, so these functions must never change. A collision only restores a segment in vain.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::Segment;
use crate::model::{MeetingId, ObjectId, ParticipantId, UserId};
use crate::state::archives::content::Content;
use crate::state::content::archiving::all_segments;
use crate::state::content::declarations;
use crate::state::{ArchiveCommand, ArchiveObject, State};

/// The maximum number of people in the list of a segment, which must fit into its row. One with more has no list.
const PEOPLE_MAX: usize = 5_000;

/// How content names a person.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Named<'a> {
    Participant(ParticipantId),
    User(&'a UserId),
}

impl Named<'_> {
    fn hash(self) -> u32 {
        match self {
            Self::Participant(id) => crc32fast::hash(id.uuid().as_bytes()),
            Self::User(user) => crc32fast::hash(user.as_str().as_bytes()),
        }
    }
}

impl Segment {
    pub(super) fn may_name(&self, person: Named<'_>) -> bool {
        self.people.as_ref().is_none_or(|people| people.binary_search(&person.hash()).is_ok())
    }
}

/// The sorted list of the people in the rows of a segment.
pub(super) fn people_in(rows: &State) -> Option<Box<[u32]>> {
    let mut people = BTreeSet::new();
    let mut add = |person: Named<'_>| _ = people.insert(person.hash());
    for kind in declarations() {
        (kind.tables.references)(rows, &mut |(_, who, _)| add(Named::Participant(who)));
    }
    all_segments().flat_map(|segments| (segments.names)(rows)).for_each(add);
    (people.len() <= PEOPLE_MAX).then(|| people.into_iter().collect())
}

impl Content {
    /// Drops the rows of captions, edits of notes and drawings in which none of these participants has a part. Chat stays,
    /// because replies, reactions and files are read with other people's messages.
    #[must_use]
    pub fn narrowed_to(self, people: &BTreeSet<ParticipantId>) -> Self {
        let Self(mut rows) = self;
        let is_theirs = |who: Option<ParticipantId>| who.is_some_and(|who| people.contains(&who));
        let captions =
            rows.captions.iter().filter(|(_, all)| all.iter().any(|one| is_theirs(one.participant.or(one.writer))));
        rows.captions = captions.map(|(key, all)| (*key, Arc::clone(all))).collect();
        let edits = rows.notes_edits.iter().filter(|(_, all)| all.iter().any(|edit| is_theirs(edit.author)));
        rows.notes_edits = edits.map(|(key, all)| (*key, Arc::clone(all))).collect();
        let elements = rows.whiteboard_elements.iter().filter(|(_, one)| people.iter().any(|who| one.is_by(*who)));
        rows.whiteboard_elements = elements.map(|(key, one)| (key.clone(), one.clone())).collect();
        Self(rows.with_rebuilt_index())
    }
}

impl ArchiveCommand {
    /// The command that gives a segment its list of people. `None` if it names too many.
    #[must_use]
    pub fn list_people(segment: &ArchiveObject, Content(rows): &Content) -> Option<Self> {
        let (meeting, sealed, source) = (segment.meeting, segment.sealed, segment.object.id);
        Some(Self::ListPeople { meeting, sealed, source, people: people_in(rows)?.into() })
    }
}

impl State {
    /// Whether an archive is a segment that has no list of people, and could get one.
    #[must_use]
    pub fn lacks_people(&self, archive: &ArchiveObject) -> bool {
        let segment = self.segments.get(&(archive.meeting, archive.sealed));
        self.bounds_segments() && segment.is_some_and(|segment| segment.people.is_none())
    }

    pub(crate) fn list_people(&mut self, key: (MeetingId, u64), source: ObjectId, people: &[u32]) {
        if let Some(segment) = self.segment_with(key, source).cloned() {
            self.segments.insert(key, Segment { people: Some(people.into()), ..segment });
            self.finish_segment_erasures(key.0);
        }
    }
}
