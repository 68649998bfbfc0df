//! The fields `co_hosts` and `presenters` of a meeting. Roles are stored with the participants, so a field becomes role
//! changes and invitations.

use std::sync::Arc;

use plenary_directory::model::{Meeting, MeetingId, Participant, ParticipantId, Role, UserId};
use plenary_directory::state::{Command, Invitee, State};
use uuid::Uuid;

use super::invitees::{is_organizer, moderators, name_of, person_named, record_named};
use crate::app::App;
use crate::features::accounts::people::Named;
use crate::features::participants::join::MAX_NAME_LENGTH;
use crate::http::caller::Requester;
use crate::http::fields::Fields;
use crate::http::problem::Problem;

/// The maximum number of people in one field. They are invited by one log entry.
const MAX_CO_HOSTS: usize = 50;

/// Reads user ids and email addresses.
pub(crate) fn read(fields: &mut Fields<'_>, name: &str) -> Option<Vec<String>> {
    let named = fields.people(name, MAX_CO_HOSTS)?;
    if let Some(other) = named.iter().find(|one| !one.contains('@') && UserId::from_untrusted(one).is_none()) {
        let message = format!("`{name}` contains {other:?}: send a user id or an email address");
        fields.add_error(name, "unknown_value", message);
    }
    Some(named)
}

/// Whether naming these people for a role would change anybody's.
pub(crate) fn would_change(state: &State, meeting: &Meeting, named: &[String], role: Role) -> bool {
    let (promoted, invited) = missing(state, meeting, named, role);
    !(promoted.is_empty() && invited.is_empty() && surplus(state, meeting, named, role).is_empty())
}

/// Makes those with the role who are not named attendees. Call this before the invitation list changes, because co-hosts
/// can't be dropped from it.
pub(crate) async fn demote_others(
    app: &App,
    requester: &Requester,
    state: &State,
    meeting: &Meeting,
    named: &[String],
    role: Role,
) -> Result<(), Problem> {
    for participant in surplus(state, meeting, named, role) {
        set_role(app, requester, meeting.id, participant, Role::Attendee).await?;
    }
    Ok(())
}

/// Gives the named people the role, and invites those who are new. Returns the state after the change.
pub(crate) async fn appoint(
    app: &App,
    requester: &Requester,
    state: Arc<State>,
    id: MeetingId,
    named: &[String],
    role: Role,
) -> Result<Arc<State>, Problem> {
    let (promoted, mut people) =
        state.meeting(id).map(|meeting| missing(&state, meeting, named, role)).unwrap_or_default();
    if promoted.is_empty() && people.is_empty() {
        return Ok(state);
    }
    if !requester.reads_directory {
        for one in &mut people {
            one.name.clear();
        }
    }
    for participant in promoted {
        set_role(app, requester, id, participant, role).await?;
    }
    if !people.is_empty() {
        let command = Command::AddParticipants { meeting: id, people: people.into(), notify: false };
        let written = app
            .propose(requester.audit_context_of_part(if role == Role::CoHost { 1 } else { 2 }), Some(id), command)
            .await;
        written.map_err(|error| Problem::from(error).with_meeting_limit())?;
    }
    Ok(app.directory().read_local())
}

async fn set_role(
    app: &App,
    requester: &Requester,
    meeting: MeetingId,
    participant: ParticipantId,
    role: Role,
) -> Result<(), Problem> {
    // The participant's id numbers the part, since a repeated request may have fewer roles left to change.
    let context = requester.audit_context_of_part(participant.uuid().as_u128() ^ u128::from(role == Role::Presenter));
    app.propose(context, Some(meeting), Command::SetRole { meeting, participant, role }).await?;
    Ok(())
}

/// Those with the role who are not named. A guest can't be named, and so keeps it. So does a presenter who is not
/// invited, since `GET …/invitees` does not list them.
fn surplus(state: &State, meeting: &Meeting, named: &[String], role: Role) -> Vec<ParticipantId> {
    let kept: Vec<_> = named.iter().filter_map(|name| Some(record_named(state, meeting, name)?.id)).collect();
    let holders: Vec<&Participant> = if role.can_moderate() {
        moderators(state, meeting).collect()
    } else {
        meeting.invited.iter().filter_map(|name| record_named(state, meeting, name)).collect()
    };
    let holders = holders.into_iter().filter(|one| one.assigned_role() == role);
    let others = holders.filter(|one| name_of(one).is_some_and(|name| !is_organizer(state, meeting, name)));
    others.map(|one| one.id).filter(|id| !kept.contains(id)).collect()
}

/// The named people with a lower role: those with a participant record, and those without.
fn missing(state: &State, meeting: &Meeting, named: &[String], role: Role) -> (Vec<ParticipantId>, Vec<Invitee>) {
    let (mut promoted, mut invited) = (Vec::new(), Vec::new());
    for name in named.iter().filter(|name| !is_organizer(state, meeting, name)) {
        match record_named(state, meeting, name) {
            Some(record) => promoted.extend((record.assigned_role() > role).then_some(record.id)),
            None => invited.push(invitee(state, meeting, name, role)),
        }
    }
    (promoted, invited)
}

fn invitee(state: &State, meeting: &Meeting, name: &str, role: Role) -> Invitee {
    let person = person_named(state, &meeting.tenant, name);
    let (user, email) = match Named::resolve(state, &meeting.tenant, name) {
        Some(Named::User(user)) => (Some(user), None),
        Some(Named::Address(_)) | None => (None, Some(name.to_owned())),
    };
    // A guest must not learn names from the user directory. All other creators are in the directory themselves.
    let person = person.filter(|_| state.person(&meeting.tenant, &meeting.creator).is_some());
    Invitee {
        participant: ParticipantId::from_uuid(Uuid::now_v7()),
        user,
        email,
        name: person.map(|person| person.name.chars().take(MAX_NAME_LENGTH).collect()).unwrap_or_default(),
        role,
    }
}
