//! `GET /api/retention/preview`: lists the meetings and recordings that are due for deletion.

use std::time::Duration;

use plenary_directory::model::Timestamp;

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
    let configured = app.settings.meetings_kept;
    let (requested, for_occurrences) = parameters(query, |fields| Some(read_days(fields)))?;
    let of_series = app.settings.occurrences_kept;
    let occurrences_kept = for_occurrences.map(|days| DAY * days).or(of_series);
    let kept = requested.map(|days| DAY * days).or(configured);
    let (state, now, tenant) = (consistency.state(&app).await?, app.services.clock.now(), user.tenant.clone());
    let find = move || {
        let (mut meetings, mut participants, mut messages) = (Vec::new(), 0, 0);
        for meeting in kept.into_iter().flat_map(|kept| state.expired_meetings(now, kept)) {
            if meeting.tenant == tenant {
                let (chat, archive) = (state.chat_size(meeting.id), state.archive(meeting.id));
                participants +=
                    state.participants(meeting.id).count() + archive.map_or(0, |one| one.participants as usize);
                messages += chat.count - chat.private + archive.map_or(0, |one| one.messages as usize);
                meetings.push(meeting.id);
            }
        }
        let soon = now.millis().saturating_add(i64::try_from(ANNOUNCED.as_millis()).unwrap_or(i64::MAX));
        let recordings = state.recordings_expired_at(Timestamp::from_millis(soon)).filter_map(|recording| {
            let meeting = state.listed_meeting(recording.meeting).filter(|meeting| meeting.tenant == tenant)?;
            Some(ExpiringRecording {
                id: recording.id,
                meeting_id: meeting.id,
                meeting_name: meeting.name.clone(),
                delete_at: recording.delete_at,
            })
        });
        let recordings = recordings.take(MAX_LISTED).collect();
        meetings.sort_unstable();
        let listed = meetings
            .iter()
            .take(MAX_LISTED)
            .filter_map(|id| state.listed_meeting(*id))
            .map(|one| ExpiredMeeting { id: one.id, meeting_name: one.name.clone(), over_since: one.over_since() });
        let data = RetentionPreview {
            configured_days: configured.map(in_days),
            days: kept.map(in_days),
            total_meetings: meetings.len(),
            total_participants: participants,
            total_messages: messages,
            meetings: listed.collect(),
            recordings,
            occurrences: occurrences_kept.map(|kept| ExpiredOccurrences::find(&state, &tenant, now, kept, of_series)),
        };
        ApiResponse::new(state.revision(), data)
    };
    Ok(app.background.run(find).await?)
}

pub(super) const fn in_days(time: Duration) -> u64 {
    time.as_secs() / DAY.as_secs()
}

/// Reads the retention periods that override the configured ones: for meetings, and for occurrences.
pub(crate) fn read_days(fields: &mut Fields<'_>) -> (Option<u32>, Option<u32>) {
    fields.about("days", "Use this retention period, in days, instead of the configured one.");
    fields.about("occurrence_days", "Like `days`, for the occurrences of recurring meetings.");
    let mut days = |name| fields.integer(name, 0..=36_500).and_then(|days| u32::try_from(days).ok());
    (days("days"), days("occurrence_days"))
}
