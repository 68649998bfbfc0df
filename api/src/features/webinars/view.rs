//! The JSON representation of the stage.

use plenary_directory::model::StageStatus;
use plenary_protocol::StageName;

pub(crate) const fn stage_name(status: StageStatus) -> StageName {
    match status {
        StageStatus::Invited => StageName::Invited,
        StageStatus::Accepted => StageName::Accepted,
    }
}
