//! What a feature declares in its own module, so that the rest of the state machine doesn't have to know it.

use super::{Applied, Command, NewMeeting, PersonIdentity, Properties, Rejection, State};
use crate::model::{Author, MeetingId, Participant, TenantId, Timestamp, UserId};

/// The commands of one feature.
pub(crate) trait FeatureCommand {
    /// The meeting that the command reads or changes. If it is archived, it is restored first.
    fn meeting(&self) -> Option<MeetingId>;

    /// How the audit trail records the command, and whether it is accepted on a nearly full disk.
    fn properties(&self) -> Properties<'_>;

    /// What the command adds. Only such commands are refused because of a quota or of memory pressure.
    fn growth(&self) -> Option<Growth<'_>> {
        None
    }

    /// Changes the state, or returns a rejection and leaves it unchanged.
    fn execute(&self, state: &mut State, author: Option<&Author>) -> Result<Applied, Rejection>;
}

/// What a command adds to the usage that quotas limit.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Growth<'c> {
    Meeting(&'c NewMeeting),
    Content(MeetingId),
}

/// A feature's part in erasure and in the leader's maintenance. Begin with [`Hooks::NONE`].
#[derive(Debug, Clone, Copy)]
pub(crate) struct Hooks {
    /// Deletes a user's own rows, when the user is erased or their account is removed.
    pub(crate) erase_user: fn(&mut State, &TenantId, &UserId),
    /// Deletes what an erased person has left in one meeting, also if it was archived. Rows that a feature lets holds
    /// protect, or moves into segments, also need a step in [`State::erase_released`] and `archives::segments::erasure`.
    pub(crate) erase_participant: fn(&mut State, &Participant),
    /// Follows `erase_participant` if an anonymous participant record remains, and removes the references to it.
    pub(crate) unlink_participant: fn(&mut State, &Participant),
    /// Erases what a meeting stores under a person's user id, whether or not they have joined it.
    pub(crate) erase_author: fn(&mut State, MeetingId, &PersonIdentity),
    /// The commands that are due at a time. The leader asks several times a second, so this has to use an index.
    pub(crate) due: fn(&State, Timestamp) -> Vec<Command>,
}

impl Hooks {
    pub(crate) const NONE: Self = Self {
        erase_user: |_, _, _| (),
        erase_participant: |_, _| (),
        unlink_participant: |_, _| (),
        erase_author: |_, _, _| (),
        due: |_, _| Vec::new(),
    };
}
