//! `/api/meeting/:meeting_id/registrations`.

use plenary_directory::model::{MeetingId, Timestamp};
use plenary_directory::state::{Command, ContentKind, RegistrationCommand, RegistrationRejection, Rejection, State};
use serde_json::json;

use super::view::{ConfirmedRegistration, Registration, RegistrationList, RegistrationStatus};
use crate::app::App;
use crate::auth::credential::Credential;
use crate::auth::{self, Action, User};
use crate::client_address::ClientAddress;
use crate::features::participants::join::MAX_NAME_LENGTH;
use crate::features::participants::rejoin::standing_of_joiner;
use crate::http::access::{MeetingRequest, find_state};
use crate::http::body::JsonObject;
use crate::http::caller::MeetingPath;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::file::{FileFormat, MEDIA_TYPES, read_format};
use crate::http::page::Page;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, FileResponse, MessageResponse, Paged};
use crate::http::revision::{Consistency, write};
use crate::http::spreadsheet::{Dialect, optional};
use crate::http::streamed::{self, Parts, parts};

/// The default number of registrations on a page.
const DEFAULT_LIMIT: usize = 200;

/// The maximum number of addresses in one decision, which is one log entry.
const MAX_DECISIONS: usize = 100;

pub(crate) fn endpoints() -> [Endpoint; 5] {
    const ALL: &str = "/api/meeting/{meeting_id}/registrations";
    const CONFIRM: &str = "/api/meeting/{meeting_id}/registrations/confirm";
    let manage = Access::Member(Action::InvitePeople);
    [
        Endpoint::post(ALL, "Register for a meeting", Access::Anyone, request).body(read_request).description(
            "Sends an email with a link that confirms the address. The response is the same whether or not the address \
             is registered.",
        ),
        Endpoint::post(CONFIRM, "Confirm a registration", Access::Anyone, confirm)
            .body(read_token)
            .description("An approved registration also gets an email with its personal link and a calendar entry."),
        Endpoint::get(ALL, "List registrations", manage, list).query(read_page),
        Endpoint::patch(ALL, "Approve or decline registrations", manage, decide)
            .body(read_decision)
            .description("Declining an approved registration cancels its link and its calendar entry."),
        Endpoint::get(
            "/api/meeting/{meeting_id}/registrations/export",
            "Export registrations as a file",
            manage,
            export,
        )
        .query(read_format)
        .media_types(MEDIA_TYPES),
    ]
}

async fn request(
    app: App,
    MeetingPath(meeting): MeetingPath,
    client: ClientAddress,
    body: JsonObject,
) -> Result<MessageResponse, Problem> {
    let (address, name) = body.read(read_request)?;
    let taken = app.quotas.registrations.take(app.services.clock.now(), &client.to_string());
    taken.transpose().map_err(Problem::rate_limited)?;
    let is_open = |state: &State| match state.meeting(meeting) {
        Some(record) if record.is_open_for_registration() && app.settings.sends_mails => Ok(()),
        Some(_) => Err(RegistrationRejection::Closed.into()),
        None => Err(Problem::meeting_not_found()),
    };
    find_state(&app, Consistency::Local, is_open).await?;
    let command = RegistrationCommand::Request { meeting, address, name, quota: app.settings.mail_quota };
    app.directory().propose(Some(meeting), Command::Registration(command)).await?;
    // A revision would show a stranger how busy the cluster is.
    Ok(MessageResponse::without_revision("An email with a link that confirms this address is on its way"))
}

async fn confirm(
    app: App,
    MeetingPath(meeting): MeetingPath,
    body: JsonObject,
) -> Result<ApiResponse<ConfirmedRegistration>, Problem> {
    let message = "`token` is not valid for this meeting, or has expired: register again";
    let link = app.tokens.verify_confirmation(&body.read(read_token)?, meeting);
    let link = link.ok_or_else(|| Problem::of_field(Code::InvitationNotFound, "token", "not_found", message))?;
    let now = app.services.clock.now();
    find_state(&app, Consistency::Local, |state| check_link(&app, state, meeting, &link.email, now)).await?;
    let command = RegistrationCommand::Confirm { meeting, address: link.email.clone(), name: link.name };
    let written = app.directory().propose(Some(meeting), Command::Registration(command)).await?;
    let state = app.directory().read_local();
    let record = state.meeting(meeting).ok_or_else(Problem::meeting_not_found)?;
    let registration = Registration::find(&state, meeting, &link.email).ok_or(RegistrationRejection::NotFound)?;
    let has_link =
        registration.status == RegistrationStatus::Approved && User::needs_mail_link(&state, record, &link.email);
    let invitation = app.tokens.issue_invited(meeting, &link.email).filter(|_| has_link);
    Ok(ApiResponse::new(written.revision, ConfirmedRegistration { registration, invitation }))
}

fn check_link(app: &App, state: &State, id: MeetingId, address: &str, now: Timestamp) -> Result<(), Problem> {
    let meeting = state.meeting(id).ok_or_else(Problem::meeting_not_found)?;
    Credential::ConfirmationLink(meeting).check(state, now).map_err(|_| RegistrationRejection::Closed)?;
    let guest = User::guest_at(meeting, address).ok_or(RegistrationRejection::Closed)?;
    let is_blocked = standing_of_joiner(app, state, meeting, Some(&guest), None).is_blocked();
    if is_blocked { Err(Rejection::ParticipantRemoved.into()) } else { Ok(()) }
}

/// The revision and all registrations.
async fn all(request: &MeetingRequest, consistency: Consistency) -> Result<(u64, Vec<Registration>), Problem> {
    let (id, state) = (request.id, request.check_read(consistency, ContentKind::Registrations.readers()).await?);
    if !state.meeting(id).is_some_and(|meeting| request.user.standing(&state, meeting).sees_addresses()) {
        return Err(Problem::new(
            Code::AccessDenied,
            "guests can't see other people's addresses: ask the meeting's creator",
        ));
    }
    Ok(request.app.exports.run_for(id.to_string(), move || (state.revision(), Registration::all(&state, id))).await?)
}

async fn list(
    request: MeetingRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<RegistrationList>, Problem> {
    let page = parameters(query, |fields| Some(read_page(fields)))?;
    let (revision, all) = all(&request, consistency).await?;
    // New registrations come last, and a decision keeps the order.
    let (registrations, next) = page.take_by_position(all.into_iter());
    Ok(ApiResponse::new(revision, RegistrationList { registrations }).with_next_cursor(next))
}

async fn decide(request: MeetingRequest, body: JsonObject) -> Result<MessageResponse, Problem> {
    let (addresses, is_approved) = body.read(read_decision)?;
    let state = request.check_read(Consistency::Local, Action::InvitePeople).await?;
    let command = Command::Registration(RegistrationCommand::Decide { meeting: request.id, addresses, is_approved });
    let (_, written) = write(&request.app, &request.user.requester, &state, request.id, command).await?;
    Ok(MessageResponse::new(
        written.revision,
        if is_approved { "Registrations approved" } else { "Registrations declined" },
    ))
}

async fn export(
    request: MeetingRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<FileResponse<ApiResponse<RegistrationList>>, Problem> {
    let (format, dialect) = parameters(query, read_format)?;
    let (revision, all) = all(&request, consistency).await?;
    let write = move || match format {
        FileFormat::Csv => table(all, dialect),
        FileFormat::Json => streamed::json_list(|registrations| RegistrationList { registrations }, all.into_iter())
            .success()
            .into_parts(),
    };
    Ok(format.response("registrations", revision, streamed::export(&request.app, request.id, write).await?))
}

fn table(all: Vec<Registration>, dialect: Dialect) -> Parts {
    let row = move |one: Registration| {
        let (status, joined_at) = (optional(json!(one.status).as_str()), one.joined_at.map(|at| dialect.time(at)));
        [one.name, one.email, status, dialect.time(one.registered_at), optional(joined_at)]
    };
    parts(dialect.table(["name", "email", "status", "registered_at", "joined_at"], all.into_iter().map(row)))
}

fn read_request(fields: &mut Fields<'_>) -> Option<(String, String)> {
    fields.about("email", "The address that gets the personal link.");
    fields.about("name", "The name that the hosts see.");
    let (email, name) =
        (fields.mailbox("email").map(|mailbox| mailbox.address), fields.text("name", 1..=MAX_NAME_LENGTH));
    let email = fields.require("email", email);
    email.zip(fields.require("name", name))
}

fn read_token(fields: &mut Fields<'_>) -> Option<String> {
    fields.about("token", "The part after `#confirm=` in the link, or the whole link.");
    let token = fields.text("token", 1..=4096).map(|text| auth::invitation_token(&text).to_owned());
    fields.require("token", token)
}

fn read_page(fields: &mut Fields<'_>) -> Page<usize> {
    Page::read(fields, DEFAULT_LIMIT)
}

fn read_decision(fields: &mut Fields<'_>) -> Option<(Vec<String>, bool)> {
    fields.about("emails", "The addresses of the registrations.");
    fields.about("status", "`approved` or `declined`.");
    let emails = fields.people("emails", MAX_DECISIONS);
    let is_approved = fields.choice("status", &[("approved", true), ("declined", false)]);
    let emails = fields.require("emails", emails);
    emails.zip(fields.require("status", is_approved))
}
