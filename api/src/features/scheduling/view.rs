//! The JSON representation of invitees and of pasted addresses.

use plenary_directory::model::ParticipantId;
use schemars::JsonSchema;
use serde::Serialize;

use crate::features::participants::view::RoleName;

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct InviteeList {
    /// The caller's role in the meeting.
    pub(super) role: RoleName,
    /// The user who created the meeting.
    pub(super) organizer: InviteeView,
    /// The invited people, followed by hosts and co-hosts without an invitation. The organizer is not among them.
    pub(super) invitees: Vec<InviteeView>,
}

#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Invitee")]
pub(crate) struct InviteeView {
    /// The user id or email address that names this person in `participants` and `co_hosts`.
    pub(super) id: String,
    /// Empty if the name is unknown.
    pub(super) name: String,
    pub(super) email: Option<String>,
    pub(super) role: RoleName,
    /// Absent while they have no participant record.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) participant_id: Option<ParticipantId>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct AddressList {
    /// Each address once, in the order of the text.
    pub(super) people: Vec<NamedAddress>,
    /// The parts of the text that are not addresses.
    pub(super) invalid: Vec<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct NamedAddress {
    /// The name in the user directory, or else in the text. Empty if there is none.
    pub(super) name: String,
    pub(super) email: String,
}
