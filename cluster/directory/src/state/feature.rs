//! What a feature declares in its own module, so that the rest of the state machine doesn't have to know it.

use super::{Applied, Command, Need, NewMeeting, Properties, Rejection, State};
use crate::model::{Author, MeetingId, TenantId, Timestamp, UserId};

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

    /// The content that must be resident for the command, in addition to its meeting.
    fn need(&self) -> Need {
        Need::Nothing
    }

    /// The cluster version from which the command may [share a log entry](super::batch).
    fn batchable_since(&self) -> Option<u8> {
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

/// How a feature reacts to what a lower layer does. Content has a [declaration](super::content::Declaration) instead.
/// Begin with [`Hooks::NONE`].
#[derive(Debug, Clone, Copy)]
pub(crate) struct Hooks {
    /// Deletes a user's own rows, when the user is erased or their account is removed.
    pub(crate) erase_user: fn(&mut State, &TenantId, &UserId),
    /// Applies a tenant's new policy to the feature's rows.
    pub(crate) policy_changed: fn(&mut State, &TenantId),
    /// Follows the end of an occurrence, when the meeting has its new status, and the start of its dormancy.
    pub(crate) ended: fn(&mut State, MeetingId),
    /// The commands that are due at a time. The leader asks several times a second, so this has to use an index.
    pub(crate) due: fn(&State, Timestamp) -> Vec<Command>,
}

impl Hooks {
    pub(crate) const NONE: Self =
        Self { erase_user: |_, _, _| (), policy_changed: |_, _| (), ended: |_, _| (), due: |_, _| Vec::new() };
}
