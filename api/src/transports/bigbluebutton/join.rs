//! `join`: redirects a browser to a join link.

use axum::http::StatusCode;
use axum::http::header::LOCATION;
use axum::response::{IntoResponse, Response};
use plenary_directory::model::{NameSource, Platform, Role, UserId};
use plenary_directory::state::{GuestPolicy, RoomSettings};
use uuid::Uuid;

use super::call::Call;
use super::failure::Failure;
use super::meetings::Running;
use super::xml::Xml;
use crate::client_address::ClientAddress;
use crate::features::integrations::LinkRequest;
use crate::http::problem::Problem;

/// Begins the random ids of people for whom the platform has sent none.
pub(super) const ANONYMOUS: &str = UserId::ANONYMOUS_IDENTITY;

pub(super) async fn join(call: &Call, address: ClientAddress) -> Result<Response, Failure> {
    let (app, Running { meeting, settings, .. }) = (&call.app, Running::find(&call.app, &call.state, call.meeting()?)?);
    // Nothing else makes a `join` URL expire.
    if call.text("createTime").is_some_and(|time| time.parse() != Ok(meeting.created_at.millis())) {
        let message = "this link is for an earlier meeting: open the meeting again from your course or room";
        return Err(Failure::new("mismatchCreateTimeParam", message));
    }
    let (request, redirects) = (link_request(call, settings)?, call.flag("redirect")? != Some(false));
    // Each use of a URL is a write, and without `userID` also a new participant.
    let now = app.services.clock.now();
    let taken = app.quotas.people.take(now, &call.checksum).transpose();
    let taken = taken.and_then(|_| app.quotas.joins.take(now, &format!("{} {address}", meeting.id)).transpose());
    taken.map_err(Problem::rate_limited)?;
    let mut link = call.integration.link(app, &call.site, meeting.id, request).await?;
    if let Some(language) = language(call) {
        link.url = link.url.replacen('#', &format!("?language={language}#"), 1);
    }
    if redirects {
        return Ok((StatusCode::FOUND, [(LOCATION, link.url)]).into_response());
    }
    let xml = Xml::success().message("successfullyJoined", "Open the URL in a browser.");
    Ok(xml.text("meeting_id", meeting.id).text("user_id", link.participant_id).text("url", link.url).into_response())
}

/// The user's language in the platform, as a BCP 47 tag. Moodle has names such as `pt_br` and `de_du_kids`.
fn language(call: &Call) -> Option<String> {
    let name = call.text("userdata-bbb_override_default_locale")?;
    let subtags = name.split(['_', '-']).take(2);
    let is_valid =
        |subtag: &&str| (2..=4).contains(&subtag.len()) && subtag.bytes().all(|one| one.is_ascii_alphabetic());
    Some(subtags.take_while(is_valid).collect::<Vec<_>>().join("-")).filter(|tag| !tag.is_empty())
}

fn link_request(call: &Call, settings: &RoomSettings) -> Result<LinkRequest, Failure> {
    let name = call.required("fullName", "missingParamFullName")?.to_owned();
    let (role, guest, user) = (role(call, settings)?, call.flag("guest")?, call.text("userID"));
    // As in BigBlueButton, an absent `guest` exempts nobody. Canvas's and Greenlight's waiting rooms rely on that.
    let is_exempt = role.can_moderate() || guest == Some(false);
    let is_trusted = call.integration.key.platform.as_ref().is_some_and(Platform::trusts_user_ids);
    let is_known = is_trusted && user.is_some_and(|id| !id.starts_with(UserId::GREENLIGHT_VISITOR));
    let skips_waiting_room = match settings.guest_policy {
        _ if is_exempt => true,
        // This matters only if the tenant's policy or a host has turned on the waiting room.
        GuestPolicy::Accept => is_known && guest.is_none(),
        GuestPolicy::Ask => false,
        GuestPolicy::Deny => return Err(Failure::new("guestDeny", "this meeting admits no guests: ask its host")),
    };
    let id = user.map_or_else(|| format!("{ANONYMOUS}{}", Uuid::new_v4().simple()), str::to_owned);
    let return_url = call.return_url().or_else(|| settings.return_url.clone());
    let source = match guest {
        _ if role.can_moderate() => NameSource::Application,
        Some(true) => NameSource::Guest,
        Some(false) if user.is_some() => NameSource::Application,
        None if is_known => NameSource::Application,
        Some(false) | None => NameSource::Typed,
    };
    Ok(LinkRequest { skips_waiting_room, return_url, ..LinkRequest::new(id, name, source, role) })
}

/// Canvas sends only `password`, and Greenlight only `role`.
fn role(call: &Call, settings: &RoomSettings) -> Result<Role, Failure> {
    match (call.text("role").map(str::to_ascii_uppercase).as_deref(), call.text("password")) {
        (Some("MODERATOR"), _) => Ok(Role::Host),
        (Some("VIEWER"), _) => Ok(Role::Attendee),
        (None, Some(password)) if password == settings.moderator_password => Ok(Role::Host),
        (None, Some(password)) if password == settings.attendee_password => Ok(Role::Attendee),
        _ => {
            let message = "this link has no valid role or password: open the meeting again from your course or room";
            Err(Failure::new("invalidPassword", message))
        }
    }
}
