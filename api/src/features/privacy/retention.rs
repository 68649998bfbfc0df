//! `GET /api/retention/preview`: lists the meetings and recordings that are due for deletion.

use std::collections::BTreeSet;
use std::time::Duration;

use plenary_directory::model::{Recording, TenantId, Timestamp};
use plenary_directory::state::State;

use super::occurrences::ExpiredOccurrences;
use super::view::{ExpiredMeeting, ExpiringRecording, RetentionPreview};
use crate::app::App;
use crate::http::caller::Admin;
use crate::http::fields::Fields;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;

const DAY: Duration = Duration::from_hours(24);

/// How long before its deletion a recording appears in the preview.
const ANNOUNCED: Duration = Duration::from_hours(30 * 24);

/// The maximum number of meetings, and of recordings, in a response.
pub(super) const MAX_LISTED: usize = 200;

/// Lists the meetings of the caller's tenant that have exceeded their retention time, oldest first, and the recordings that will be
/// deleted soon.
pub(crate) async fn preview(
    app: App,
    Admin(user): Admin,
    consistency: Consistency,
    query: Parameters,
) -> Result<ApiResponse<RetentionPreview>, Problem> {
    let [requested, for_occurrences, for_recordings] = parameters(query, |fields| Some(read_days(fields)))?;
    let (state, now, tenant) = (consistency.state(&app).await?, app.services.clock.now(), user.tenant.clone());
    let configured = state.retention_of(&tenant, |days| days.meeting_days, app.settings.meetings_kept);
    let of_series = state.retention_of(&tenant, |days| days.occurrence_days, app.settings.occurrences_kept);
    let recordings_kept = for_recordings.or_else(|| state.retention_of(&tenant, |days| days.recording_days, None));
    let (kept, occurrences_kept) = (requested.or(configured), for_occurrences.or(of_series));
    let find = move || {
        let (mut meetings, mut participants, mut messages) = (Vec::new(), 0, 0);
        // A recording that the limit on their age deletes no longer keeps its meeting.
        let is_too_old =
            |one: &Recording| recordings_kept.zip(one.ended_at).is_some_and(|(kept, end)| end.after(kept) <= now);
        let keeps_meeting = |one: &Recording| one.is_held || one.delete_at > Some(now) && !is_too_old(one);
        for meeting in kept.into_iter().flat_map(|kept| state.over_before(now.before(kept))) {
            if meeting.tenant == tenant && !state.recordings(meeting.id).any(keeps_meeting) {
                let (chat, archive) = (state.chat_size(meeting.id), state.archive(meeting.id));
                participants +=
                    state.participants(meeting.id).count() + archive.map_or(0, |one| one.participants as usize);
                messages += chat.count - chat.private + archive.map_or(0, |one| one.messages as usize);
                meetings.push(meeting.id);
            }
        }
        let (total_recordings, recordings) = expiring_recordings(&state, &tenant, recordings_kept, now);
        meetings.sort_unstable();
        let listed = meetings.iter().take(MAX_LISTED).filter_map(|id| state.listed_meeting(*id)).map(|one| {
            ExpiredMeeting { id: one.id, meeting_name: one.name.clone(), over_since: state.over_since(&one) }
        });
        let data = RetentionPreview {
            configured_days: configured.map(in_days),
            days: kept.map(in_days),
            total_meetings: meetings.len(),
            total_participants: participants,
            total_messages: messages,
            meetings: listed.collect(),
            total_recordings: recordings_kept.map(|_| total_recordings),
            recordings,
            occurrences: occurrences_kept.map(|kept| ExpiredOccurrences::find(&state, &tenant, now, kept, of_series)),
        };
        ApiResponse::new(state.revision(), data)
    };
    Ok(app.background.run(find).await?)
}

/// The number of recordings that are due at `now`, and the first of those that will be deleted soon.
fn expiring_recordings(
    state: &State,
    tenant: &TenantId,
    kept: Option<Duration>,
    now: Timestamp,
) -> (usize, Vec<ExpiringRecording>) {
    let soon = now.after(ANNOUNCED);
    let by_date = state.recordings_expired_at(soon).filter_map(|one| Some((one.delete_at?, one)));
    let by_age = kept.into_iter().flat_map(|kept| state.recordings_older_than(kept, soon));
    let is_own = |one: &Recording| state.tenant_of_meeting(one.meeting).as_ref() == Some(tenant);
    let mut due: Vec<(Timestamp, &Recording)> = by_date.chain(by_age).filter(|(_, one)| is_own(one)).collect();
    due.sort_by_key(|(at, _)| *at);
    let mut seen = BTreeSet::new();
    due.retain(|(_, one)| seen.insert(one.id));
    let listed = due.iter().take(MAX_LISTED).filter_map(|(at, one)| {
        let meeting_name = state.listed_meeting(one.meeting)?.name.clone();
        Some(ExpiringRecording { id: one.id, meeting_id: one.meeting, meeting_name, delete_at: Some(*at) })
    });
    (due.iter().filter(|(at, _)| *at <= now).count(), listed.collect())
}

pub(crate) const fn in_days(time: Duration) -> u64 {
    time.as_secs() / DAY.as_secs()
}

/// Reads the retention periods that override the configured ones: for meetings, occurrences and recordings.
pub(crate) fn read_days(fields: &mut Fields<'_>) -> [Option<Duration>; 3] {
    fields.about("days", "Use this retention period, in days, instead of the configured one.");
    fields.about("occurrence_days", "Like `days`, for the occurrences of recurring meetings.");
    fields.about("recording_days", "Like `days`, for the policy's limit on the age of recordings.");
    let days = |name| fields.integer(name, 0..=36_500).and_then(|days| u32::try_from(days).ok()).map(|days| DAY * days);
    ["days", "occurrence_days", "recording_days"].map(days)
}
