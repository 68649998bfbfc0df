//! `/api/agenda/hidden`: the meetings that the caller has removed from their agenda and calendar feed.

use plenary_directory::state::{AgendaCommand, Command, HIDDEN_MEETINGS_MAX, State};

use super::listing::part_in;
use super::view::AgendaMeeting;
use crate::app::App;
use crate::features::accounts::people;
use crate::http::access::find_state;
use crate::http::caller::{Caller, MeetingPath};
use crate::http::problem::{Code, Problem};
use crate::http::response::{ApiResponse, MessageResponse};
use crate::http::revision::Consistency;

pub(super) async fn list(
    app: App,
    Caller(user): Caller,
    consistency: Consistency,
) -> Result<ApiResponse<Vec<AgendaMeeting>>, Problem> {
    let (state, (user, _)) = (consistency.state(&app).await?, user.into_parts());
    let list = move || {
        let hidden = state.hidden_meetings(&user.tenant, &user.id).into_iter().rev();
        let known = hidden.filter_map(|id| state.listed_meeting(id)).filter(|one| user.standing(&state, one).belongs());
        let views = known.map(|one| AgendaMeeting::new(&state, &one, part_in(&state, &one, &user).is_host));
        ApiResponse::new(state.revision(), views.collect::<Vec<_>>())
    };
    Ok(app.background.run(list).await?)
}

pub(super) async fn hide(
    app: App,
    Caller(user): Caller,
    MeetingPath(meeting): MeetingPath,
) -> Result<MessageResponse, Problem> {
    if user.is_guest() {
        return Err(Problem::new(Code::AccessDenied, "guests can't change their agenda: sign in with an account"));
    }
    let is_listed = |state: &State| {
        let listed = state.listed_meeting(meeting).filter(|one| user.standing(state, one).belongs());
        listed.map(drop).ok_or_else(Problem::meeting_not_found)
    };
    let hidden = find_state(&app, Consistency::Local, is_listed).await?.hidden_meetings(&user.tenant, &user.id);
    if hidden.len() >= HIDDEN_MEETINGS_MAX && !hidden.contains(&meeting) {
        let message = format!("you can hide at most {HIDDEN_MEETINGS_MAX} meetings: restore some that are over");
        return Err(Problem::new(Code::Conflict, message));
    }
    people::remember(&app, &user).await;
    let command = AgendaCommand::Hide { tenant: user.tenant.clone(), user: user.id.clone(), meeting };
    let written = app.propose(user.audit_context(), None, Command::Agenda(command)).await?;
    Ok(MessageResponse::new(written.revision, "Meeting removed from your agenda"))
}

pub(super) async fn show(
    app: App,
    Caller(user): Caller,
    MeetingPath(meeting): MeetingPath,
) -> Result<MessageResponse, Problem> {
    let command = AgendaCommand::Show { tenant: user.tenant.clone(), user: user.id.clone(), meeting };
    let written = app.propose(user.audit_context(), None, Command::Agenda(command)).await?;
    Ok(MessageResponse::new(written.revision, "Meeting restored to your agenda"))
}
