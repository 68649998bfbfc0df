//! The JSON representation of registrations.

use plenary_directory::model::{MeetingId, Participant, Timestamp};
use plenary_directory::state::{RegistrationRequest, State};
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum RegistrationStatus {
    Pending,
    Approved,
    Declined,
}

/// A registration whose address is confirmed.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Registration {
    pub(super) email: String,
    /// The name that the person has typed.
    pub(super) name: String,
    pub(super) status: RegistrationStatus,
    pub(super) registered_at: Timestamp,
    /// When they first came; `null` if they have not.
    pub(super) joined_at: Option<Timestamp>,
}

impl Registration {
    fn of_record(one: &Participant) -> Option<Self> {
        let (email, name, status) = (one.email.clone()?, one.name.clone(), RegistrationStatus::Approved);
        Some(Self { email, name, status, registered_at: one.registered_at?, joined_at: one.joined_at })
    }

    fn of_request(one: &RegistrationRequest) -> Self {
        let status = if one.is_declined { RegistrationStatus::Declined } else { RegistrationStatus::Pending };
        Self {
            email: one.address.clone(),
            name: one.name.clone(),
            status,
            registered_at: one.registered_at,
            joined_at: None,
        }
    }

    pub(super) fn find(state: &State, meeting: MeetingId, address: &str) -> Option<Self> {
        let approved = state.registrant(meeting, address).and_then(Self::of_record);
        approved.or_else(|| state.registration_request(meeting, address).map(Self::of_request))
    }

    /// Oldest first.
    pub(super) fn all(state: &State, meeting: MeetingId) -> Vec<Self> {
        let approved = state.participants(meeting).filter_map(Self::of_record);
        let mut all: Vec<Self> = approved.chain(state.registration_requests(meeting).map(Self::of_request)).collect();
        all.sort_unstable_by(|one, other| (one.registered_at, &one.email).cmp(&(other.registered_at, &other.email)));
        all
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RegistrationList {
    /// Oldest first.
    pub(super) registrations: Vec<Registration>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ConfirmedRegistration {
    #[serde(flatten)]
    pub(super) registration: Registration,
    /// The `invitation` for `POST …/join`. `null` unless the registration is approved, and for those who can sign in.
    pub(super) invitation: Option<String>,
}

/// A registration in the export of a person's data.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ExportedRegistration {
    meeting_id: MeetingId,
    #[serde(flatten)]
    registration: Registration,
}

impl ExportedRegistration {
    pub(crate) fn of_record(one: &Participant) -> Option<Self> {
        Some(Self { meeting_id: one.meeting, registration: Registration::of_record(one)? })
    }

    pub(crate) fn of_request((meeting_id, one): (MeetingId, &RegistrationRequest)) -> Self {
        Self { meeting_id, registration: Registration::of_request(one) }
    }
}
