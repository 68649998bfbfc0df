//! The commands that move entries out of memory, and out of the trail.

use std::sync::Arc;

use super::archives::AuditArchive;
use crate::format::enum_layout;
use crate::model::{Author, FileId, MeetingId, StoredObject, Timestamp};
use crate::state::{Applied, FeatureCommand, Properties, Rejection, State};

/// A command about the audit trail itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AuditCommand {
    /// Replaces the oldest entries with their archive. If they have changed since it was written, it is deleted.
    Seal { archive: Arc<AuditArchive>, object: Arc<StoredObject> },
    /// Deletes some of the entries whose day (UTC) has ended before a time, oldest first.
    Expire { before: Timestamp },
    /// Accepts that the archive with this file id is lost.
    GiveUp { file: FileId },
}

enum_layout!(AuditCommand {
    0 since 6: Seal { archive, object },
    1 since 6: Expire { before },
    2 since 6: GiveUp { file },
});

impl FeatureCommand for AuditCommand {
    fn meeting(&self) -> Option<MeetingId> {
        None
    }

    fn properties(&self) -> Properties<'_> {
        let properties = match self {
            Self::Seal { .. } => Properties::default(),
            Self::Expire { .. } => Properties::audited("cluster.expire_audit"),
            Self::GiveUp { .. } => Properties::audited("cluster.give_up_audit"),
        };
        properties.frees_space()
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::Seal { archive, object } => state.seal_audit_archive(archive, object),
            Self::Expire { before } => state.expire_audit_entries(*before)?,
            Self::GiveUp { file } => state.remove_audit_object(*file)?,
        }
        Ok(Applied::Done)
    }
}
