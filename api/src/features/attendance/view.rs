//! The JSON representation of held occurrences and of their attendance.

use plenary_directory::model::{MeetingId, Participant, ParticipantId, Timestamp, UserId};
use plenary_directory::state::{Attendee, HeldOccurrence, State};
use schemars::JsonSchema;
use serde::Serialize;

use crate::features::participants::view::RoleName;

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct HeldOccurrenceList {
    pub(crate) meeting_name: String,
    /// Whether an occurrence is in progress. It is listed once it has ended.
    pub(crate) is_live: bool,
    /// Oldest first.
    pub(crate) occurrences: Vec<HeldOccurrenceView>,
}

/// An occurrence that has ended.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "HeldOccurrence")]
pub(crate) struct HeldOccurrenceView {
    started_at: Timestamp,
    ended_at: Timestamp,
    /// Present, and `true`, if only hosts or a backstage were there, and nothing was recorded or streamed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_preparation: bool,
    /// How long the caller attended; `null` if they did not, or if the attendance has expired.
    own_seconds: Option<u64>,
    /// The number of people who attended; `null` unless the caller is a host or co-host.
    people: Option<u32>,
    /// The sum of the times that they attended; `null` unless the caller is a host or co-host.
    attended_seconds: Option<u64>,
}

impl HeldOccurrenceView {
    pub(super) fn new(held: &HeldOccurrence, own: Option<&Attendee>, shows_totals: bool) -> Self {
        Self {
            started_at: held.started_at,
            ended_at: held.ended_at,
            is_preparation: held.is_preparation,
            own_seconds: own.map(|own| seconds(own.attended_ms())),
            people: shows_totals.then_some(held.people),
            attended_seconds: shows_totals.then_some(seconds(held.attended_ms)),
        }
    }
}

/// The attendance of one occurrence.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct AttendanceList {
    pub(crate) started_at: Timestamp,
    pub(crate) ended_at: Timestamp,
    /// The number of people who attended, including those who are no longer listed.
    pub(crate) total_attended: u32,
    /// The number of attendees whose data was erased or has expired.
    pub(crate) total_unlisted: usize,
    /// The number of invitees who did not attend.
    pub(crate) total_absent: usize,
    /// The attendees by name, and then the absent invitees by name.
    pub(crate) people: Vec<PersonAttendance>,
}

/// An attendee of an occurrence, or an invitee who missed it.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct PersonAttendance {
    /// `null` for an invitee without a participant record.
    pub(super) participant_id: Option<ParticipantId>,
    /// `null` for people without an account.
    pub(super) user_id: Option<UserId>,
    /// The name, or else the email address or the user id.
    pub(super) name: String,
    /// Present, and `true`, for a guest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) unverified: bool,
    pub(super) email: Option<String>,
    /// The role that is assigned to them today.
    pub(super) role: RoleName,
    #[serde(flatten)]
    pub(super) attendance: AttendanceView,
    /// The engagement score from 0 to 100; `null` if they were absent, their activity is not known, or the
    /// policy turns scores off.
    pub(super) engagement: Option<u64>,
}

/// One person's times and activity in an occurrence.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub(crate) struct AttendanceView {
    /// Each join and leave, oldest first; empty if they were absent.
    pub(super) visits: Vec<VisitView>,
    pub(super) attended_seconds: u64,
    /// The time with the camera on; `null` if it is not known.
    pub(super) camera_seconds: Option<u64>,
    /// The time with the microphone on; `null` if it is not known.
    pub(super) microphone_seconds: Option<u64>,
    /// The number of public chat messages; `null` if it is not known.
    pub(super) messages: Option<u32>,
}

#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Visit")]
pub(crate) struct VisitView {
    pub(super) joined_at: Timestamp,
    pub(super) left_at: Timestamp,
}

impl AttendanceView {
    pub(super) fn new(one: &Attendee) -> Self {
        Self {
            visits: one.visits.iter().map(|visit| VisitView { joined_at: visit.from, left_at: visit.to }).collect(),
            attended_seconds: seconds(one.attended_ms()),
            camera_seconds: one.activity.map(|activity| seconds(activity.camera)),
            microphone_seconds: one.activity.map(|activity| seconds(activity.microphone)),
            messages: one.activity.map(|activity| activity.messages),
        }
    }
}

/// The person's attendance of one occurrence.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ExportedAttendance {
    meeting_id: MeetingId,
    /// The start of the occurrence.
    started_at: Timestamp,
    #[serde(flatten)]
    attendance: AttendanceView,
}

impl ExportedAttendance {
    pub(crate) fn all(state: &State, who: &Participant) -> Vec<Self> {
        let export =
            |(started_at, one)| Self { meeting_id: who.meeting, started_at, attendance: AttendanceView::new(&one) };
        state.attendance_of(who).into_iter().map(export).collect()
    }
}

const fn seconds(millis: u64) -> u64 {
    millis.saturating_add(500) / 1000
}
