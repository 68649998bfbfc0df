//! The JSON representation of erasure, retention and the export of personal data.

use std::collections::BTreeMap;

use plenary_directory::model::{MeetingId, Participant, RecordingId, TenantId, Timestamp, UserId};
use plenary_directory::state::{PersonIdentity, State};
use schemars::JsonSchema;
use serde::Serialize;

use super::content::ExportedContent;
use super::occurrences::ExpiredOccurrences;
use crate::app::App;
use crate::auth::MeetingCode;
use crate::features::accounts::view::{AccountView, ApiKeyView, InvitationView, UserView};
use crate::features::audit::view::AuditEntryView;
use crate::features::calendar_feeds::view::CalendarFeedView;
use crate::features::mail::view::EmailView;
use crate::features::meetings::view::MeetingView;
use crate::features::participants::view::ParticipantView;
use crate::features::profiles::view::ProfileView;
use crate::features::registrations::view::ExportedRegistration;
use crate::features::revocation::view::Revocations;

/// The result of erasing a person's data.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Erasure {
    #[serde(flatten)]
    pub(crate) revoked: Revocations,
    pub(crate) forgotten_at: Timestamp,
    pub(crate) revision: u64,
}

/// The data that retention would delete.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RetentionPreview {
    /// The period of the policy or the operator; `null` if meetings are kept indefinitely.
    pub(crate) configured_days: Option<u64>,
    /// The retention period that this preview uses.
    pub(crate) days: Option<u64>,
    pub(crate) total_meetings: usize,
    pub(crate) total_participants: usize,
    /// The number of public chat messages.
    pub(crate) total_messages: usize,
    /// The oldest 200 of the expired meetings.
    pub(crate) meetings: Vec<ExpiredMeeting>,
    /// The number of recordings that are due now. Present if a limit on their age is in the policy or requested.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) total_recordings: Option<usize>,
    /// Up to 200 recordings that will be deleted within 30 days.
    pub(crate) recordings: Vec<ExpiringRecording>,
    /// Present if a retention period for occurrences is configured or requested.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) occurrences: Option<ExpiredOccurrences>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ExpiredMeeting {
    pub(crate) id: MeetingId,
    pub(crate) meeting_name: String,
    /// The start of the retention period.
    pub(crate) over_since: Option<Timestamp>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ExpiringRecording {
    pub(crate) id: RecordingId,
    pub(crate) meeting_id: MeetingId,
    pub(crate) meeting_name: String,
    pub(crate) delete_at: Option<Timestamp>,
}

// This type only describes the response: `export.rs` streams the lists one by one.
/// All data about a person. An administrator's export excludes private messages.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct PersonalData {
    #[serde(flatten)]
    own: UserRecords,
    #[serde(flatten)]
    content: ExportedContent,
    /// The person's entries in the audit trail.
    actions: Vec<AuditEntryView>,
    /// The invitations to create an account that the person has not accepted.
    invitations: Vec<InvitationView>,
    keys: Vec<ApiKeyView>,
    mails: Vec<EmailView>,
    meetings_created: Vec<MeetingView>,
}

/// The records of each of a person's ids.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct UserRecords {
    #[serde(flatten)]
    current: UserData,
    /// The ids that were linked to this one. Absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    former_users: Vec<UserData>,
    /// The registrations that wait for approval or were declined. Absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    registration_requests: Vec<ExportedRegistration>,
    /// Present if nothing is stored under this id or address. The person may have another, which a search of users finds.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_unknown: bool,
}

impl UserRecords {
    /// `archived` are the person's registrations in archived meetings that are not approved.
    pub(super) fn new(
        app: &App,
        state: &State,
        identity: &PersonIdentity,
        archived: Vec<ExportedRegistration>,
    ) -> Self {
        let data = |id| UserData::new(app, state, identity.tenant(), id);
        let owns_something = |id| {
            state.meetings_created_by(identity.tenant(), id).next().is_some()
                || state.keys_of(identity.tenant(), id).next().is_some()
        };
        let is_unknown = !state.has_data_of(identity) && !identity.ids().any(owns_something);
        let registration_requests =
            state.registration_requests_of(identity).map(ExportedRegistration::of_request).chain(archived).collect();
        Self {
            registration_requests,
            current: data(identity.user()),
            former_users: identity.ids().skip(1).map(data).collect(),
            is_unknown,
        }
    }
}

/// The small records that belong to a user, and to no meeting.
#[derive(Debug, Serialize, JsonSchema)]
struct UserData {
    account: Option<AccountView>,
    calendar_feed: CalendarFeedView,
    /// The meetings that the person has removed from their agenda.
    hidden_meetings: Vec<MeetingId>,
    /// Absent if the person has never changed their name.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    former_names: Vec<String>,
    /// Secondary addresses from the identity provider. Absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    other_emails: Vec<String>,
    person: Option<UserView>,
    personal_room_code: Option<MeetingCode>,
    profile: Option<ProfileView>,
    user_id: UserId,
}

impl UserData {
    fn new(app: &App, state: &State, tenant: &TenantId, user: &UserId) -> Self {
        Self {
            account: state.account(tenant, user).map(AccountView::new),
            calendar_feed: CalendarFeedView::new(state, tenant, user),
            hidden_meetings: state.hidden_meetings(tenant, user),
            former_names: state.former_names(tenant, user).to_vec(),
            other_emails: state.person(tenant, user).map(|person| person.other_emails.clone()).unwrap_or_default(),
            person: state.person(tenant, user).map(UserView::new),
            personal_room_code: state.personal_room(tenant, user).map(|room| app.codes.of_room(room)),
            profile: state.profile(tenant, user).map(ProfileView::new),
            user_id: user.clone(),
        }
    }
}

/// The person's participant record in one meeting.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Participation {
    meeting_id: MeetingId,
    #[serde(flatten)]
    participant: ParticipantView,
    absences: Vec<Absence>,
    attributes: BTreeMap<String, String>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Absence {
    left_at: Timestamp,
    returned_at: Timestamp,
}

impl Participation {
    pub(super) fn new(state: &State, one: &Participant) -> Self {
        let absences = state.absences_of(one.meeting, one.id).iter();
        Self {
            meeting_id: one.meeting,
            participant: ParticipantView::new(one),
            absences: absences.map(|absence| Absence { left_at: absence.from, returned_at: absence.to }).collect(),
            attributes: one.attributes.clone(),
        }
    }
}
