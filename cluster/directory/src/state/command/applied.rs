//! The results of commands.

use crate::format::enum_layout;
use crate::model::{NodeId, ParticipantId, RecordingId, Role};
use crate::state::{Batch, Rejection};

/// The result of an applied proposal. All nodes compute the same result.
#[derive(Debug, Clone, PartialEq)]
pub enum Applied {
    Done,
    /// The new node was admitted.
    Admitted {
        node: NodeId,
    },
    /// The node was registered.
    Registered {
        /// Its new epoch.
        epoch: u64,
    },
    Joined {
        /// The id of the new or existing participant record.
        participant: ParticipantId,
        role: Role,
    },
    Rejected(Rejection),
    /// The participants that the command changed. Participants who already had the requested status are omitted.
    Participants(Vec<ParticipantId>),
    RoleSet {
        /// The previous role.
        before: Role,
    },
    /// Emails were added to the queue.
    Mailed {
        /// The newly invited participants.
        participants: Vec<ParticipantId>,
        /// The number of added emails.
        written: u32,
        /// The number of unsent emails that were dropped because of limits.
        dropped: u32,
    },
    /// The room is being recorded.
    Recording {
        /// The new or existing recording.
        recording: RecordingId,
    },
    /// Webhook deliveries were queued again.
    Replayed {
        deliveries: u32,
    },
    /// The result of each command of a batch.
    Batch(Batch<Self>),
}

enum_layout!(Applied {
    0: Done,
    1: Admitted { node },
    2: Registered { epoch },
    3: Joined { participant, role },
    4: Rejected(rejection),
    5: Participants(participants),
    6: RoleSet { before },
    7: Mailed { participants, written, dropped },
    8 since 2: Recording { recording },
    10 since 2: Replayed { deliveries },
    270 since 4: Batch(results),
});
