//! `GET /api/meeting/:meeting_id/calendar`: a meeting as an iCalendar file (RFC 5545).

use axum::http::header::CONTENT_TYPE;
use axum::response::IntoResponse;
use plenary_calendar::ical::{Joining, MEDIA_TYPE, calendar};

use crate::app::App;
use crate::auth::Action;
use crate::features::mail::content;
use crate::features::telephone::view::DialIn;
use crate::http::access::{Member, check_read};
use crate::http::caller::MeetingPath;
use crate::http::origin::Site;
use crate::http::problem::{Code, Problem};
use crate::http::response::FileResponse;
use crate::http::revision::Consistency;
use crate::limits::background::evaluate_recurrence;

/// Returns the meeting with a link to the web client.
pub(crate) async fn read(
    app: App,
    MeetingPath(id): MeetingPath,
    Member(user): Member,
    consistency: Consistency,
    site: Site,
) -> Result<FileResponse, Problem> {
    let state = check_read(&app, consistency, id, &user, Action::ViewMeeting).await?;
    let meeting = state.meeting(id).cloned().ok_or_else(Problem::meeting_not_found)?;
    let telephone = DialIn::for_user(&app, &state, &meeting, &user).map(|dial_in| dial_in.for_calendar());
    let joining = Joining { link: content::link(&site.link(&app, ""), id), telephone };
    let calendar = evaluate_recurrence(move || calendar(&meeting, &joining, None)).await?.ok_or_else(|| {
        let message = "this meeting has no start time: set `meeting_start_time` first";
        Problem::of_field(Code::NotFound, "meeting_start_time", "required", message)
    })?;
    Ok(FileResponse::new(([(CONTENT_TYPE, format!("{MEDIA_TYPE}; charset=utf-8"))], calendar).into_response()))
}
