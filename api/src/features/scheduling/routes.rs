//! `POST /api/addresses` and `GET /api/meeting/:meeting_id/invitees`.

use std::collections::BTreeSet;

use super::invitees;
use super::view::{AddressList, InviteeList, NamedAddress};
use crate::app::App;
use crate::auth::Action;
use crate::features::participants::join::MAX_NAME_LENGTH;
use crate::http::access::{Member, check_read};
use crate::http::body::JsonObject;
use crate::http::caller::{Caller, MeetingPath};
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::problem::Problem;
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;
use crate::input::address::Mailbox;
use crate::input::address_list;

/// The maximum length of a pasted text in characters: enough for a spreadsheet with 1,000 people.
const MAX_TEXT_LENGTH: usize = 150_000;

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::post("/api/addresses", "Read pasted email addresses", Access::User, read_addresses)
            .body(read_text)
            .description(
                "Finds the addresses in text from a mail program or a spreadsheet, and lists the rest. Changes \
                 nothing.",
            ),
        Endpoint::get(
            "/api/meeting/{meeting_id}/invitees",
            "List the invitees of a meeting",
            Access::Member(Action::ViewMeeting),
            list_invitees,
        )
        .description("The meeting's `participants` with their names and roles, and the caller's own role."),
    ]
}

async fn read_addresses(app: App, Caller(user): Caller, body: JsonObject) -> Result<ApiResponse<AddressList>, Problem> {
    let (text, state) = (body.read(read_text)?, app.directory().read_local());
    let (user, _) = user.into_parts();
    let read = move || {
        let (found, invalid) = address_list::read(&text);
        let mut seen = BTreeSet::new();
        let named = |Mailbox { name, address }: Mailbox| {
            let known = invitees::person_named(&state, &user.tenant, &address).map(|person| &person.name);
            let known = known.or_else(|| state.invited_name(&user.tenant, &address));
            let name = known.filter(|known| user.is_member() && !known.is_empty()).unwrap_or(&name);
            NamedAddress { name: name.chars().take(MAX_NAME_LENGTH).collect(), email: address }
        };
        let people = found.into_iter().filter(|one| seen.insert(one.address.to_lowercase())).map(named).collect();
        ApiResponse::new(state.revision(), AddressList { people, invalid })
    };
    Ok(app.background.run(read).await?)
}

fn read_text(fields: &mut Fields<'_>) -> Option<String> {
    fields.about("text", "Addresses, with or without names, separated by commas, semicolons, tabs or lines.");
    let text = fields.paragraphs("text", 1..=MAX_TEXT_LENGTH);
    fields.require("text", text)
}

async fn list_invitees(
    app: App,
    MeetingPath(id): MeetingPath,
    Member(user): Member,
    consistency: Consistency,
) -> Result<ApiResponse<InviteeList>, Problem> {
    let state = check_read(&app, consistency, id, &user, Action::ViewMeeting).await?;
    let (user, _) = user.into_parts();
    let list = move || {
        let meeting = state.meeting(id)?;
        let standing = user.standing(&state, meeting);
        let data = InviteeList {
            // An acting host can't change the meeting, so the assigned role is the one that matters here.
            role: standing.assigned_role()?.into(),
            organizer: invitees::view(&state, meeting, meeting.creator.as_str(), &user),
            invitees: if standing.sees_addresses() { invitees::list(&state, meeting, &user) } else { Vec::new() },
        };
        Some(ApiResponse::new(state.revision(), data))
    };
    app.background.run(list).await?.ok_or_else(Problem::meeting_not_found)
}
