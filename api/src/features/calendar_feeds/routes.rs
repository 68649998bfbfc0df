//! `/api/me/calendar` manages the caller's feed, and `/api/calendar.ics` serves it.

use axum::http::header::CONTENT_TYPE;
use axum::response::IntoResponse;
use plenary_calendar::ical::MEDIA_TYPE;
use plenary_directory::state::{CalendarFeedCommand, Command};

use super::content;
use super::view::{CalendarFeedView, CreatedCalendarFeed};
use crate::app::App;
use crate::auth::calendar_feed::{digest, new_secret};
use crate::auth::credential::Credential;
use crate::client_address::ClientAddress;
use crate::features::accounts::people;
use crate::features::agenda::budget::evaluate_for;
use crate::http::caller::{Caller, count_anonymous};
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::origin::Site;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Created, FileResponse, MessageResponse};
use crate::http::revision::Consistency;

const FEED: &str = "/api/calendar.ics";

pub(crate) fn endpoints() -> Vec<Endpoint> {
    const OWN: &str = "/api/me/calendar";
    vec![
        Endpoint::get(OWN, "Check whether I have a calendar feed", Access::User, status),
        Endpoint::post(OWN, "Create or renew my calendar feed", Access::User, create).description(
            "Returns a secret URL to subscribe to in a calendar application. Only this response contains it. The \
             previous URL stops working.",
        ),
        Endpoint::delete(OWN, "Turn off my calendar feed", Access::User, delete),
        Endpoint::get(FEED, "Get a calendar feed", Access::Anyone, read)
            .query(read_token)
            .media_types(&[MEDIA_TYPE])
            .description(
                "An iCalendar file (RFC 5545) with the scheduled meetings that the feed's owner has created, is \
                 invited to or has attended: up to 2,000 meetings or series that start in the future or have started \
                 within 90 days. It contains no passwords and no personal links.",
            ),
    ]
}

async fn status(
    app: App,
    Caller(user): Caller,
    consistency: Consistency,
) -> Result<ApiResponse<CalendarFeedView>, Problem> {
    let state = consistency.state(&app).await?;
    Ok(ApiResponse::new(state.revision(), CalendarFeedView::new(&state, &user.tenant, &user.id)))
}

async fn create(
    app: App,
    Caller(user): Caller,
    site: Site,
) -> Result<Created<ApiResponse<CreatedCalendarFeed>>, Problem> {
    if user.is_guest() {
        return Err(Problem::new(Code::AccessDenied, "guests can't have a calendar feed: sign in with an account"));
    }
    people::remember(&app, &user).await;
    let secret = new_secret().ok_or_else(Problem::internal)?;
    let digest = digest(&secret);
    let command = CalendarFeedCommand::Create { tenant: user.tenant.clone(), user: user.id.clone(), digest };
    let written = app.propose(user.audit_context(), None, Command::CalendarFeed(command)).await?;
    // A request that is repeated with its `Idempotency-Key` leaves the first secret in place.
    let feed = app.directory().read_local().calendar_feed(&user.tenant, &user.id).filter(|feed| feed.digest == digest);
    let created_at = feed.ok_or_else(|| Problem::shown_once("the URL of the calendar feed"))?.created_at;
    let data = CreatedCalendarFeed { url: site.link(&app, &format!("{FEED}?token={secret}")), created_at };
    let message = "Calendar feed created. Save its URL now: it can't be shown again";
    Ok(Created(ApiResponse::new(written.revision, data).with_message(message)))
}

async fn delete(app: App, Caller(user): Caller) -> Result<MessageResponse, Problem> {
    let command = CalendarFeedCommand::Delete { tenant: user.tenant.clone(), user: user.id.clone() };
    let written = app.propose(user.audit_context(), None, Command::CalendarFeed(command)).await?;
    Ok(MessageResponse::new(written.revision, "Calendar feed turned off"))
}

async fn read(app: App, address: ClientAddress, query: Parameters, site: Site) -> Result<FileResponse, Problem> {
    let digest = digest(&parameters(query, read_token)?);
    let (mut state, now) = (app.directory().read_local(), app.services.clock.now());
    let feed = Credential::CalendarFeed(digest);
    if feed.check(&state, now).is_err() {
        // The feed may just have been created on another node.
        count_anonymous(&app, address)?;
        state = app.directory().read_linearizable().await?;
    }
    let (tenant, id) =
        feed.check(&state, now).ok().and_then(|()| state.calendar_feed_owner(digest)).ok_or_else(|| {
            let message = "no calendar feed has this URL: create a new URL on your account page";
            Problem::of_field(Code::NotFound, "token", "not_found", message)
        })?;
    // The limit is per feed, because a calendar service fetches the feeds of many users from one address.
    app.quotas.requests.take(now, &format!("calendar {tenant} {id}")).transpose().map_err(Problem::rate_limited)?;
    let (user, site) = (content::owner(&state, tenant, id), site.link(&app, ""));
    let calendar = evaluate_for(user, move |user| content::calendar(&app, &state, user, &site, now)).await?;
    Ok(FileResponse::new(([(CONTENT_TYPE, format!("{MEDIA_TYPE}; charset=utf-8"))], calendar).into_response()))
}

fn read_token(fields: &mut Fields<'_>) -> Option<String> {
    fields.about("token", "The secret from the URL that `POST /api/me/calendar` returns.");
    let token = fields.text("token", 1..=200);
    fields.require("token", token)
}
