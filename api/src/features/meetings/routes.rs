//! `/api/meeting/:meeting_id`: one meeting.

use std::sync::Arc;
use std::time::Duration;

use axum::http::header::IF_NONE_MATCH;
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use plenary_directory::model::{ChatHistory, Meeting, MeetingId, MeetingType, Permission, PrivateChat, Role};
use plenary_directory::state::{Command, FeatureRejection, MeetingPatch, OptionalField, Rejection};

use super::draft::{CurrentValues, Draft};
use super::occurrences::{self, planned};
use super::view::{MeetingActivity, MeetingDetails, MeetingView, RatedMeetingActivity};
use super::{calendar, create, events, invitation_link, lifecycle, list};
use crate::app::App;
use crate::auth::Action;
use crate::client_address::ClientAddress;
use crate::features::quality::rating::Quality;
use crate::features::scheduling::co_hosts;
use crate::features::telephone::EntryRules;
use crate::features::telephone::view::DialIn;
use crate::http::access::{MeetingRequest, check_read};
use crate::http::body::JsonObject;
use crate::http::endpoint::{Access, Endpoint, LimitedAction};
use crate::http::entity_tag::Condition;
use crate::http::fields::Fields;
use crate::http::participation::ParticipantRequest;
use crate::http::password_attempts;
use crate::http::problem::{Code, Problem};
use crate::http::response::{ApiResponse, Conditional};
use crate::http::revision::{Consistency, IfMatch, tag, write};

/// A response with an `ETag` header.
type Tagged = ([(HeaderName, HeaderValue); 1], ApiResponse<MeetingDetails>);

const CREATE_DESCRIPTION: &str = "A recurring meeting has a `recurrence`: `rrule` is an RFC 5545 recurrence rule such \
    as `FREQ=WEEKLY;BYDAY=MO`, `timezone` is the IANA time zone of the rule, such as `Europe/Berlin`, and `except` \
    and `also` list occurrences to remove and to add. `meeting_start_time` is the earliest possible occurrence and \
    sets the time of day. When the start time or the rule changes, the exceptions are adapted, unless the request \
    contains new ones. Unknown fields are ignored and listed in `warnings`.";

const UPDATE_DESCRIPTION: &str = "An acting host can only lock and unlock the meeting, turn on its waiting room, limit \
    the chat, turn off features and attendee permissions, and turn on again what acting hosts have turned off.";

pub(crate) fn endpoints() -> Vec<Endpoint> {
    const MEETINGS: &str = "/api/meeting";
    const MEETING: &str = "/api/meeting/{meeting_id}";
    const OCCURRENCES: &str = "/api/meeting/{meeting_id}/occurrences";
    const OCCURRENCE: &str = "/api/meeting/{meeting_id}/occurrences/{occurrence_id}";
    const OCCURRENCE_ID: &str = "The `id` of the occurrence, which is its start time.";
    const LINK: &str = "/api/meeting/{meeting_id}/invitation-link";
    let draft = |fields: &mut Fields<'static>| Draft::read(fields, &CurrentValues::default());
    vec![
        Endpoint::post(MEETINGS, "Create a meeting", Access::User, create::create)
            .body(create::read_body)
            .description(CREATE_DESCRIPTION)
            .limited_as(LimitedAction::Meeting),
        Endpoint::get(MEETINGS, "List meetings", Access::User, list::list).query(list::Filter::read),
        Endpoint::get(MEETING, "Get a meeting", Access::Member(Action::ViewMeeting), read),
        Endpoint::put(MEETING, "Update a meeting", Access::Member(Action::ControlMeeting), update)
            .body(draft)
            .description(UPDATE_DESCRIPTION),
        Endpoint::patch(MEETING, "Update a meeting", Access::Member(Action::ControlMeeting), update)
            .body(draft)
            .description(UPDATE_DESCRIPTION),
        Endpoint::delete(MEETING, "Delete a meeting", Access::Custom(Action::DeleteMeeting), lifecycle::delete)
            .description(
                "Administrators can delete any meeting of their tenant, unless one of its recordings is on hold.",
            ),
        Endpoint::post(
            "/api/meeting/{meeting_id}/start",
            "Start a meeting",
            Access::Member(Action::StartMeeting),
            lifecycle::start,
        )
        .query(lifecycle::read_keep_scheduled)
        .description("A rehearsal (`keep_scheduled`) that is empty for two minutes becomes `scheduled` again."),
        Endpoint::post(
            "/api/meeting/{meeting_id}/go-live",
            "End the backstage",
            Access::Member(Action::StartMeeting),
            lifecycle::go_live,
        )
        .query(lifecycle::read_keep_drawings)
        .description(
            "Lets the attendees in, and starts an automatic recording. What was drawn on slides backstage moves to a \
            whiteboard that attendees don't get. Has no effect on a meeting that is live.",
        ),
        Endpoint::post(
            "/api/meeting/{meeting_id}/end",
            "End a meeting",
            Access::MemberOrAdmin(Action::EndMeeting),
            lifecycle::end,
        )
        .query(lifecycle::read_keep_scheduled)
        .description(
            "Administrators can end any meeting of their tenant. Unless they are its host or co-host, their \
            `final_stats` are empty: all numbers are 0, and there is no `recording_url`. With `keep_scheduled`, a \
            meeting that ends before its start time stays `scheduled`. An acting host can end it after ten minutes.",
        ),
        Endpoint::post(
            "/api/meeting/{meeting_id}/reopen",
            "Reopen an ended meeting",
            Access::Member(Action::UpdateMeeting),
            lifecycle::reopen,
        )
        .description("The meeting becomes `scheduled`, with the same link. A visit to a personal room stays ended."),
        Endpoint::post(
            "/api/meeting/{meeting_id}/pause",
            "Pause a meeting",
            Access::Member(Action::PauseMeeting),
            lifecycle::pause,
        )
        .description("No audio or video is forwarded until the meeting is resumed. The chat stays open."),
        Endpoint::post(
            "/api/meeting/{meeting_id}/resume",
            "Resume a meeting",
            Access::Member(Action::PauseMeeting),
            lifecycle::resume,
        ),
        Endpoint::post(
            "/api/meeting/{meeting_id}/leave",
            "Leave a meeting",
            Access::Member(Action::Leave),
            lifecycle::leave,
        ),
        Endpoint::get(LINK, "Get the invitation link", Access::Member(Action::InvitePeople), invitation_link::read)
            .description(
                "This link replaces the password. The waiting room, the lock and `guests_allowed` still apply.",
            ),
        Endpoint::delete(
            LINK,
            "Revoke the invitation link",
            Access::Member(Action::InvitePeople),
            invitation_link::revoke,
        )
        .description("Returns the link that replaces it. Changing the password revokes the link too."),
        Endpoint::get(
            OCCURRENCES,
            "List the occurrences of a meeting",
            Access::Member(Action::ViewMeeting),
            occurrences::list,
        )
        .query(occurrences::read_time_range)
        .description("Starts at the current time unless `from` is set."),
        Endpoint::patch(
            OCCURRENCE,
            "Reschedule one occurrence of a recurring meeting",
            Access::Member(Action::UpdateMeeting),
            occurrences::reschedule,
        )
        .path_parameter("occurrence_id", OCCURRENCE_ID)
        .body(occurrences::read_new_time)
        .description(
            "The other occurrences stay as they are. The `id` of the occurrence changes to its new start time.",
        ),
        Endpoint::delete(
            OCCURRENCE,
            "Cancel one occurrence of a recurring meeting",
            Access::Member(Action::UpdateMeeting),
            occurrences::cancel,
        )
        .path_parameter("occurrence_id", OCCURRENCE_ID),
        Endpoint::get(
            "/api/meeting/{meeting_id}/calendar",
            "Get a meeting as an iCalendar file",
            Access::Member(Action::ViewMeeting),
            calendar::read,
        )
        .media_types(&[plenary_calendar::ical::MEDIA_TYPE])
        .description("An iCalendar file (RFC 5545) for calendar subscriptions and email attachments."),
        Endpoint::get("/api/events", "List the events of all meetings", Access::Admin, events::list)
            .query(events::read_page)
            .description(
                "Returns events after the revision `since`; pass `next_since` as `since` to get the following ones. \
             Without `since`, the response has no events, only the revision to start from.",
            ),
    ]
}

/// `GET`: returns the meeting and its live statistics, or 304 if nothing has changed (RFC 9110 §13.1.2).
async fn read(
    MeetingRequest { app, id, user }: MeetingRequest,
    consistency: Consistency,
    headers: HeaderMap,
) -> Result<Conditional<Tagged>, Problem> {
    let state = check_read(&app, consistency, id, &user, Action::ViewMeeting).await?;
    if let (Some(known), Some(meeting)) = (Condition::read(&headers, &IF_NONE_MATCH), state.meeting(id)) {
        // The ETag does not cover the statistics, which change while anyone is in the meeting.
        let is_quiet = meeting.started_at.is_none() || meeting.ended_at.is_some();
        let is_empty = state.connected_count(id) == 0 && state.audience(id) == 0;
        if is_quiet && is_empty && known.includes(&meeting.revision.to_string()) {
            return Ok(Conditional::NotModified(tag(meeting.revision)));
        }
    }
    let meeting = state.meeting(id).ok_or_else(Problem::meeting_not_found)?;
    let sees_addresses = user.standing(&state, meeting).sees_addresses();
    let telephone = DialIn::for_user(&app, &state, meeting, &user);
    respond(&app, &state, state.revision(), id, sees_addresses, telephone).await.map(Conditional::Modified)
}

/// The maximum number of retries when an update conflicts with a concurrent one.
const MAX_CONFLICTS: u32 = 5;

/// `PUT` and `PATCH`: update the fields in the request. Other fields keep their values.
async fn update(
    request: ParticipantRequest,
    if_match: IfMatch,
    address: ClientAddress,
    body: JsonObject,
) -> Result<Tagged, Problem> {
    for _ in 0..MAX_CONFLICTS {
        match try_update(&request, &address, &if_match, &body).await {
            Err(problem) if problem.code == Code::PreconditionFailed && if_match.expected(0).is_none() => {}
            other => return other,
        }
    }
    try_update(&request, &address, &if_match, &body).await
}

async fn try_update(
    request: &ParticipantRequest,
    address: &ClientAddress,
    if_match: &IfMatch,
    body: &JsonObject,
) -> Result<Tagged, Problem> {
    let ParticipantRequest { app, id, requester, .. } = request;
    let (id, state) = (*id, request.check(Action::ControlMeeting).await?);
    let meeting = state.meeting(id).ok_or_else(Problem::meeting_not_found)?;
    let base = CurrentValues {
        start_time: meeting.start_time,
        end_time: meeting.end_time,
        features: meeting.features,
        recording: meeting.recording.clone(),
        recurrence: meeting.recurrence.clone(),
        webinar: meeting.webinar,
        breakout_permissions: meeting.breakout_permissions,
    };
    let becomes_series = |draft: &Draft| {
        let is_asked = draft.meeting_type == Some(MeetingType::Recurring) && matches!(draft.recurrence, Some(Some(_)));
        is_asked && meeting.can_become_series() && state.cluster_version() >= 3
    };
    let mut draft = body.read_update(|fields| {
        let draft = Draft::read(fields, &base);
        let becomes_single = base.recurrence.is_some() && draft.recurrence == Some(None);
        let kept = if becomes_single { MeetingType::Scheduled } else { meeting.meeting_type };
        if draft.meeting_type.is_some_and(|wanted| wanted != kept) && !becomes_series(&draft) {
            fields.add_warning("meeting_type", "`meeting_type` can't be changed and was ignored: create a new meeting");
        }
        Some(draft)
    })?;
    let is_series = meeting.meeting_type == MeetingType::Recurring || becomes_series(&draft);
    if matches!(draft.recurrence, Some(Some(_))) && !is_series {
        let message = if meeting.meeting_type != MeetingType::Scheduled {
            "only a scheduled meeting can become recurring: create a new meeting"
        } else if !meeting.can_become_series() {
            "a meeting that has ended can't become recurring: create a new meeting"
        } else if draft.meeting_type == Some(MeetingType::Recurring) {
            "a meeting can become recurring only from cluster version 3: upgrade all nodes, or create a new meeting"
        } else {
            "this meeting is not recurring: send the `meeting_type` `recurring` too"
        };
        return Err(Problem::of_field(Code::ValidationFailed, "recurrence", "unknown_value", message));
    }
    let mut expected = if_match.expected(meeting.revision);
    if let (true, Some(start), Some(recurrence)) = (
        draft.recurrence != Some(None) && (draft.recurrence.is_some() || draft.start_time.is_some()),
        draft.start_time.unwrap_or(meeting.start_time),
        draft.recurrence.clone().flatten().or_else(|| meeting.recurrence.clone()),
    ) {
        let recurrence = planned(&state, meeting.recurrence.clone().zip(meeting.start_time), recurrence, start).await?;
        draft.recurrence = Some(Some(recurrence));
        // Require the current revision, so that exceptions added by a concurrent request are not lost.
        expected = expected.or(Some(meeting.revision));
    }
    let password_hash = match draft.password.clone() {
        Some(Some(password)) if is_current_password(request, address, &state, &password).await? => {
            Some(meeting.password_hash.clone())
        }
        Some(Some(password)) => Some(Some(app.passwords.hash(&address.to_string(), password).await?)),
        Some(None) => Some(None),
        None => None,
    };
    let has_password = password_hash.as_ref().unwrap_or(&meeting.password_hash).is_some();
    let guests_allowed = draft.guests_allowed.unwrap_or(meeting.guests_allowed);
    let registration = draft.webinar.unwrap_or(meeting.webinar).registration;
    if (registration, guests_allowed, has_password)
        != (meeting.webinar.registration, meeting.guests_allowed, meeting.password_hash.is_some())
    {
        create::check_registration(app, registration, guests_allowed, has_password)?;
    }
    if draft.telephone_enabled == Some(true) && !meeting.telephone_enabled {
        let (e2ee, webinar) = (draft.e2ee.unwrap_or(meeting.e2ee), draft.webinar.unwrap_or(meeting.webinar));
        EntryRules::of(&state, &Meeting { guests_allowed, e2ee, webinar, ..meeting.clone() }).check_enabling(app)?;
    }
    let (named, presenters) = (draft.co_hosts.take(), draft.presenters.take());
    let mut patch = patch(draft, meeting, password_hash);
    if !is_moderation(&patch) || named.is_some() || presenters.is_some() {
        request.check(Action::UpdateMeeting).await?;
    } else if !request.may(&state, Action::UpdateMeeting) {
        // `apply` checks this too, but only from cluster version 5.
        state.check_change_by_acting_host(meeting, &patch)?;
        patch.is_by_acting_host = state.cluster_version() >= 5;
    }
    let changes = |named: &[String], role| co_hosts::would_change(&state, meeting, named, role);
    let named = named.filter(|named| changes(named, Role::CoHost));
    // A co-host can become a presenter in the same request.
    let presenters = presenters.filter(|presenters| named.is_some() || changes(presenters, Role::Presenter));
    if let Some(presenters) = &presenters {
        request.check(Action::AssignRoles).await?;
        state.check_invitees(&meeting.tenant, request.user().map(|user| &user.id), presenters, &meeting.invited)?;
    }
    let command = Command::UpdateMeeting { meeting: id, patch: Arc::new(patch), expected };
    if let Some(named) = &named {
        request.check(Action::AssignRoles).await?;
        // A request that the policy rejects must not change any role either.
        state.check_co_hosts(&meeting.tenant, request.user().map(|user| &user.id), named, &meeting.invited)?;
        if let Err(Rejection::Feature(FeatureRejection::Policy(rejection))) = state.preview(command.clone()) {
            return Err(rejection.into());
        }
        // An update with an outdated `If-Match` fails below, and must not change any role.
        if expected.is_none_or(|expected| expected == meeting.revision) {
            co_hosts::demote_others(app, requester, &state, meeting, named, Role::CoHost).await?;
        }
    }
    // Those whom the update drops from the invitations could not be found afterwards.
    if let Some(presenters) =
        presenters.as_ref().filter(|_| expected.is_none_or(|expected| expected == meeting.revision))
    {
        co_hosts::demote_others(app, requester, &state, meeting, presenters, Role::Presenter).await?;
    }
    let written = write(app, requester, &state, id, command).await;
    let (after, written) = written.map_err(|problem| {
        if problem.code == Code::PreconditionFailed {
            return Problem::of_field(problem.code, "If-Match", "outdated", problem.message);
        }
        problem.with_meeting_limit()
    })?;
    let after =
        co_hosts::appoint(app, requester, after, id, named.as_deref().unwrap_or_default(), Role::CoHost).await?;
    let after =
        co_hosts::appoint(app, requester, after, id, presenters.as_deref().unwrap_or_default(), Role::Presenter)
            .await?;
    let revision = if named.is_some() || presenters.is_some() { after.revision() } else { written.revision };
    let telephone = after.meeting(id).and_then(|meeting| DialIn::of(app, &after, meeting));
    let (tag, response) = respond(app, &after, revision, id, request.sees_addresses(&after), telephone).await?;
    Ok((tag, response.with_message("Meeting updated successfully")))
}

/// Applications send all fields with each update. A new hash of the same password would shut out those who gave it.
async fn is_current_password(
    request: &ParticipantRequest,
    address: &ClientAddress,
    state: &plenary_directory::state::State,
    password: &str,
) -> Result<bool, Problem> {
    let hash = state.meeting(request.id).and_then(|meeting| meeting.password_hash.as_ref());
    let Some(hash) = hash.filter(|_| state.cluster_version() >= 5 && request.may(state, Action::UpdateMeeting)) else {
        return Ok(false);
    };
    password_attempts::check_password(&request.app, *address, &[], password, hash).await
}

/// Responds with the meeting and its live statistics.
async fn respond(
    app: &App,
    state: &plenary_directory::state::State,
    revision: u64,
    id: MeetingId,
    sees_addresses: bool,
    telephone: Option<DialIn>,
) -> Result<Tagged, Problem> {
    let meeting = state.meeting(id).ok_or_else(Problem::meeting_not_found)?;
    let quality = match state.connected_count(id) {
        0 => 0.0,
        _ => Quality::of(&app.media().stats(Some(meeting.room), Duration::ZERO).await.sessions).score(),
    };
    let activity = MeetingActivity::new(state, meeting, app.services.clock.now());
    let mut view = MeetingView::new(meeting).with_code(&app.codes);
    view.telephone = telephone;
    let data = MeetingDetails {
        meeting: if sees_addresses { view } else { view.without_invitees() },
        live_stats: RatedMeetingActivity { activity, quality_score: quality },
    };
    Ok((tag(meeting.revision), ApiResponse::new(revision, data)))
}

/// Whether a patch contains only moderation settings for the live occurrence. Turning off the waiting room does not
/// qualify, because it would admit people to later occurrences. Nor does lifting a limit of the chat.
fn is_moderation(patch: &MeetingPatch) -> bool {
    let moderation = MeetingPatch {
        locked: patch.locked,
        waiting_room_enabled: patch.waiting_room_enabled.filter(|is_on| *is_on),
        features: patch.features,
        permissions: patch.permissions.clone(),
        private_chat: patch.private_chat.filter(|chat| *chat == PrivateChat::Hosts),
        chat_history: patch.chat_history.filter(|history| *history == ChatHistory::Hidden),
        ..MeetingPatch::default()
    };
    *patch == moderation
}

fn patch(draft: Draft, meeting: &Meeting, password_hash: Option<Option<String>>) -> MeetingPatch {
    let removed = [
        (draft.start_time == Some(None) && meeting.start_time.is_some(), OptionalField::StartTime),
        (draft.end_time == Some(None) && meeting.end_time.is_some(), OptionalField::EndTime),
        (draft.recurrence == Some(None) && meeting.recurrence.is_some(), OptionalField::Recurrence),
    ];
    // Setting a password revokes the link, which a new hash does automatically.
    let revokes_link = meeting.password_hash.is_some() && password_hash.as_ref() == Some(&meeting.password_hash);
    // Forms send all permissions, and older nodes can't read the newer ones.
    let is_needed = |(permission, is_granted): &(Permission, bool)| {
        !is_granted || !permission.is_recent() || meeting.denied.contains(permission)
    };
    MeetingPatch {
        name: draft.name,
        description: draft.description,
        start_time: draft.start_time.flatten(),
        end_time: draft.end_time.flatten(),
        location: draft.location,
        invited: draft.invited,
        meta_data: draft.meta_data,
        max_participants: draft.max_participants,
        password_hash,
        waiting_room_enabled: draft.waiting_room_enabled,
        require_host_approval: draft.require_host_approval,
        guests_allowed: draft.guests_allowed,
        locked: draft.locked,
        // Omit unchanged values, so that the update also works while older nodes are in the cluster.
        e2ee: draft.e2ee.filter(|e2ee| *e2ee != meeting.e2ee),
        private_chat: draft.private_chat.filter(|chat| *chat != meeting.private_chat),
        chat_history: draft.chat_history.filter(|history| *history != meeting.chat_history),
        recording_access: draft.recording_access.filter(|access| *access != meeting.chosen_recording_access()),
        webinar: draft.webinar.filter(|webinar| *webinar != meeting.webinar),
        breakout_permissions: draft.breakout_permissions.filter(|wanted| *wanted != meeting.breakout_permissions),
        telephone_enabled: draft.telephone_enabled.filter(|is_on| *is_on != meeting.telephone_enabled),
        features: draft.features,
        permissions: draft.permissions.into_iter().filter(is_needed).collect(),
        recording: draft.recording,
        recurrence: draft.recurrence.flatten(),
        removed: removed.into_iter().filter(|(is_removed, _)| *is_removed).map(|(_, field)| field).collect(),
        replaces_telephone_code: false,
        revokes_link,
        is_by_acting_host: false,
        long: false,
    }
    .measured()
}
