//! Content: what people leave in a meeting. Each kind has one [`Declaration`] next to its tables, and is listed in
//! [`kinds`]. Expiry, holds, archives, quotas, eviction and erasure iterate over that list, and name no kind.
//!
//! `cluster/adr/0022-kinds-of-content.md` gives the reasons.

pub(crate) mod archiving;
pub(crate) mod audience;
mod capacity;
pub(crate) mod expiry;
pub(crate) mod holds;
pub(crate) mod kinds;
pub(crate) mod tables;

#[cfg(test)]
mod tests;

pub(crate) use archiving::{Archiving, Details, Segments, Split};
pub(crate) use audience::{Audience, Readable, Viewer};
pub(crate) use expiry::Expiry;
pub(crate) use holds::{Coverage, HELD_FACTOR, Hold, Recorded};
pub(crate) use kinds::{ContentKind, SegmentKind};
pub(crate) use tables::tables;

use super::eviction::Evictable;
use super::index::Index;
use super::{Action, Delivery, PersonIdentity, Rejection, State};
use crate::model::{MeetingId, Participant, ParticipantId, Permission};

/// The name that replaces an erased person's name.
pub(crate) const ANONYMOUS: &str = "Somebody";

/// The life cycle of a kind of content. Each field must be given, so that no kind leaves a question open. Its export is
/// declared in the API, which has the JSON types.
pub(crate) struct Declaration {
    /// Its tables, and whom their rows name. The rows that are deleted with their meeting count towards its quotas.
    pub(crate) tables: tables::Tables,
    pub(crate) audience: Audience,
    /// The permission without which an attendee can't add it; see [`State::check_may_add`].
    pub(crate) permission: Option<Permission>,
    /// What happens to it when its occurrence ends.
    pub(crate) close: Option<fn(&mut State, MeetingId)>,
    pub(crate) expiry: Expiry,
    pub(crate) limit: Limit,
    pub(crate) hold: Hold,
    pub(crate) archiving: Archiving,
    pub(crate) erasure: Erasure,
    /// Adds its rows to an index that is being rebuilt.
    pub(crate) index: fn(&State, &mut Index),
    /// Checks its invariants, other than that its rows belong to a meeting.
    pub(crate) check: fn(&State) -> Result<(), String>,
}

/// What keeps one meeting's content of a kind bounded.
#[derive(Clone, Copy)]
pub(crate) enum Limit {
    /// Its commands refuse or cut what is beyond the limit.
    OnWrite,
    /// Its commands refuse what is beyond its [capacity]. Before cluster version 7, new entries displace old ones.
    Evicts {
        /// The entries that [fair eviction](super::eviction) chooses from.
        entries: fn(&State, &Index, MeetingId) -> Vec<Evictable>,
        /// Evicts entries until the meeting is within the limit.
        trim: fn(&mut State, MeetingId),
    },
}

/// The steps that erase a person from a kind of content, also in a meeting that was archived.
pub(crate) struct Erasure {
    /// Deletes what a participant has left. What a hold covers is anonymised instead.
    pub(crate) participant: fn(&mut State, &Participant),
    /// Follows `participant` if an anonymous record remains, and removes the references to it.
    pub(crate) unlink: fn(&mut State, &Participant),
    /// Erases what a meeting stores under a person's user id, whether or not they have joined it.
    pub(crate) author: fn(&mut State, MeetingId, &PersonIdentity),
    /// Deletes the rows that can't outlast a participant record, when that is deleted for any reason.
    pub(crate) record: fn(&mut State, &Participant),
    /// Whether a hold has kept an entry of a participant who never joined. Their anonymous record then remains too.
    pub(crate) is_kept: fn(&State, &Participant) -> bool,
    /// Whether the entry in a webhook delivery may be an erased person's. The receiver's response is then deleted.
    pub(crate) is_reported: fn(&State, MeetingId, &Delivery) -> bool,
}

impl Erasure {
    pub(crate) const NOTHING: Self = Self {
        participant: |_, _| (),
        unlink: |_, _| (),
        author: |_, _, _| (),
        record: |_, _| (),
        is_kept: |_, _| false,
        is_reported: |_, _, _| true,
    };
}

/// The declarations of all kinds, in the order in which rules apply them.
pub(crate) fn declarations() -> impl DoubleEndedIterator<Item = &'static Declaration> {
    kinds::DECLARATIONS.iter()
}

impl ContentKind {
    /// What a reader's standing must allow. [`Viewer::sees`] then decides about each entry.
    #[must_use]
    pub const fn readers(self) -> Action {
        self.declaration().audience.0
    }

    /// The permission without which an attendee can't add this kind.
    #[must_use]
    pub const fn permission(self) -> Option<Permission> {
        self.declaration().permission
    }

    pub(crate) const fn declaration(self) -> &'static Declaration {
        &kinds::DECLARATIONS[self as usize]
    }
}

impl State {
    /// Checks that a participant has the permission that limits a kind of content.
    pub(crate) fn check_may_add(
        &self,
        kind: ContentKind,
        meeting: MeetingId,
        who: ParticipantId,
    ) -> Result<(), Rejection> {
        kind.permission().map_or(Ok(()), |permission| self.check_permission(meeting, Some(who), permission))
    }

    /// Whether a participant is erased, or has no record any more.
    pub(crate) fn is_erased(&self, meeting: MeetingId, id: ParticipantId) -> bool {
        self.participant(meeting, id).is_none_or(|one| one.is_erased)
    }
}
