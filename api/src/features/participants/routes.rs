//! `/api/meeting/:meeting_id/participants`: the participants of a meeting and their roles.

use std::sync::Arc;

use plenary_directory::model::{
    MailQuota, Meeting, MeetingId, NodeId, Participant, ParticipantId, ParticipantStatus, Role, UserId, is_same_address,
};
use plenary_directory::state::{Applied, Command, ContentKind, Invitee, Proposal, ProposalId, Rejection, State};
use uuid::Uuid;

use super::join::{self, MAX_NAME_LENGTH};
use super::view::{ParticipantAddition, ParticipantList, ParticipantRemoval, ParticipantView, RoleUpdate};
use super::{attributes, preview, webrtc};
use crate::app::App;
use crate::auth::Action;
use crate::features::accounts::people;
use crate::http::access::{Member, check, is_beyond_occurrence};
use crate::http::body::JsonObject;
use crate::http::caller::{MeetingPath, ParticipantPath};
use crate::http::endpoint::{Access, Endpoint, LimitedAction};
use crate::http::fields::Fields;
use crate::http::page::Page;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Paged};
use crate::http::revision::Consistency;
use crate::input::address::{self, Mailbox};
use crate::input::id as parse_id;

/// The maximum number of people in one request.
pub(crate) const MAX_PEOPLE: usize = 1000;

/// The maximum number of people in one log entry, and the approximate maximum size of that entry.
const PART_PEOPLE: usize = 100;
const PART_BYTES: usize = 16_000;

/// The role names. The last two entries are aliases.
pub(crate) const ROLES: [(&str, Role); 6] = [
    ("host", Role::Host),
    ("co_host", Role::CoHost),
    ("presenter", Role::Presenter),
    ("attendee", Role::Attendee),
    ("participant", Role::Attendee),
    ("moderator", Role::CoHost),
];

const JOIN_DESCRIPTION: &str = "Returns a room token (`access_token`) for the meeting. A user token is required \
    unless the meeting allows guests. To open a session, connect to the WebSocket `/ws` and send \
    `{\"v\":1,\"id\":1,\"type\":\"join\",\"meeting\":\"MEETING_ID\",\"token\":\"ACCESS_TOKEN\"}`. Endpoints that are \
    open to every participant also accept the room token as a bearer token. If `status` is `waiting`, the reply to \
    the WebSocket request arrives when a host admits the participant or the meeting starts. Hosts see a person in the \
    waiting room only after that request.\n\n\
    The response also has a `rejoin_token`. Send it as the bearer token of a later join to return as the same \
    participant, with the same role, votes and messages. A participant who was already admitted to this occurrence \
    bypasses the password, the lock and the waiting room. The only other endpoints that accept this token are those \
    under `…/recordings`, even after the meeting has ended. It expires after 30 days, or after 24 hours for users \
    with an account. It is revoked (401) when the participant is removed or erased.";

const PARTICIPANTS_DESCRIPTION: &str = "Returns all participants, or at most `limit`; pass `next_cursor` as `cursor` \
    to get the next page. With a room token, the list has only people who have joined, without their email addresses \
    and user ids.";

const INVITE_DESCRIPTION: &str = "With `send_invitation`, people who have not joined the meeting before get an email \
    if their address is known. You can also send people the link `/m/MEETING_ID`.";

const REMOVE_DESCRIPTION: &str = "Connected people are disconnected, and the others see that they left. By default, \
    removed people are blocked: they can't join until `DELETE …/blocked/PARTICIPANT_ID` or a new invitation unblocks \
    them. With `block` set to false, they can join again, and keep their invitation.";

pub(crate) fn endpoints() -> Vec<Endpoint> {
    const PEOPLE: &str = "/api/meeting/{meeting_id}/participants";
    let mut all = vec![
        Endpoint::post("/api/meeting/{meeting_id}/join", "Join a meeting", Access::Anyone, join::join)
            .body(|fields| join::JoinRequest::read(fields, None))
            .description(JOIN_DESCRIPTION),
        Endpoint::get(
            "/api/meeting/{meeting_id}/preview",
            "Check a meeting before joining",
            Access::Anyone,
            preview::read,
        )
        .description(preview::DESCRIPTION),
        Endpoint::get(PEOPLE, "List participants", Access::Member(Action::ViewParticipants), list)
            .query(Page::<ParticipantId>::read_or_all)
            .description(PARTICIPANTS_DESCRIPTION),
        Endpoint::post(PEOPLE, "Add participants", Access::Member(Action::InvitePeople), add)
            .body(read_added)
            .limited_as(LimitedAction::People)
            .description(INVITE_DESCRIPTION),
        Endpoint::delete(PEOPLE, "Remove participants", Access::Member(Action::ManagePeople), remove)
            .body(read_removed)
            .limited_as(LimitedAction::People)
            .description(REMOVE_DESCRIPTION),
        Endpoint::patch(
            "/api/meeting/{meeting_id}/participants/{participant_id}/role",
            "Change a participant's role",
            Access::Member(Action::ChangeRoles),
            set_role,
        )
        .body(read_role)
        .limited_as(LimitedAction::People),
        Endpoint::get(
            "/api/meeting/{meeting_id}/webrtc-config",
            "Get the WebRTC configuration",
            Access::Member(Action::TakePart),
            webrtc::read,
        ),
    ];
    all.extend(attributes::endpoints());
    all
}

/// `GET`: lists all participants, including those who have left.
async fn list(
    request: ParticipantRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<ParticipantList>, Problem> {
    let page = parameters(query, |fields| Some(Page::read_or_all(fields)))?;
    let state = request.check_read(consistency, Action::ViewParticipants).await?;
    let (background, id) = (request.app.background.clone(), request.id);
    background
        .run_for(id.to_string(), move || find_page(&state, &request, &page))
        .await?
        .ok_or_else(Problem::meeting_not_found)
}

/// One page of participants as the caller may see it. `None` if the meeting doesn't exist.
fn find_page(
    state: &State,
    request: &ParticipantRequest,
    page: &Page<ParticipantId>,
) -> Option<Paged<ParticipantList>> {
    let (id, sees_addresses) = (request.id, request.sees_addresses(state));
    let meeting = state.meeting(id)?;
    let sees_registrations = request.may(state, ContentKind::Registrations.readers());
    let shown = |one: &Participant| match one.status {
        ParticipantStatus::Removed => false,
        // Invited people may have only an email address, which must stay private.
        ParticipantStatus::Invited | ParticipantStatus::Waiting => {
            sees_addresses && (one.registered_at.is_none() || sees_registrations || request.owns(one))
        }
        ParticipantStatus::Joining
        | ParticipantStatus::Connected
        | ParticipantStatus::Reconnecting
        | ParticipantStatus::Left => true,
    };
    let viewer = request.viewer(state);
    let members =
        |after| state.participants_after(id, after).filter(|one| shown(one) && viewer.sees_person(state, one));
    let (participants, next) = page.take_from(members(page.after().copied()), |one| one.id);
    let participants = participants.into_iter().map(|one| ParticipantView::for_caller(request, state, one)).collect();
    let data = ParticipantList {
        total_count: members(None).count(),
        connected_count: state.connected_count(id),
        audience_count: state.audience(id),
        max_participants: meeting.max_participants,
        participants,
    };
    Some(ApiResponse::new(state.revision(), data).with_next_cursor(next))
}

/// `POST`: invites people. Existing participants keep their roles.
async fn add(
    app: App,
    MeetingPath(id): MeetingPath,
    Member(user): Member,
    body: JsonObject,
) -> Result<ApiResponse<ParticipantAddition>, Problem> {
    let NewParticipants { people, notify, message } = body.read(read_added)?;
    if message.is_some() && !user.is_member() {
        let message = "guests can't send email invitations: sign in with an account, or omit `send_invitation`";
        return Err(Problem::of_field(Code::AccessDenied, "send_invitation", "not_allowed", message));
    }
    let action =
        if people.iter().any(|one| one.role.can_moderate()) { Action::AssignRoles } else { Action::InvitePeople };
    let state = check(&app, id, &user, action).await?;
    let here = state.connected_count(id);
    let known = |mut invitee: Invitee| {
        let named = invitee.user.as_ref().filter(|_| user.requester.reads_directory);
        let person = named.and_then(|id| state.person(&user.tenant, id));
        if let (Some(person), true) = (person, invitee.name.is_empty()) {
            invitee.name.clone_from(&person.name);
        }
        invitee
    };
    // Apply the mail quota only if all nodes support it and a mail server is configured. Without a mail server, no
    // quota is needed, because the outbox keeps only the latest emails.
    let is_limited = state.cluster_version() >= 2 && app.settings.sends_mails;
    let quota = if is_limited { app.settings.mail_quota } else { MailQuota::default() };
    let (named, message) = (people.len(), message.map(Arc::<str>::from));
    let commands: Vec<Command> = in_parts(people, message.as_ref().map_or(0, |message| message.len()))
        .into_iter()
        .map(|part| {
            let (people, from) = (part.into_iter().map(known).collect(), user.id.clone());
            match message.clone() {
                Some(message) => Command::InviteByMail { meeting: id, people, notify, from, message, quota },
                None => Command::AddParticipants { meeting: id, people, notify },
            }
        })
        .collect();
    // Skip the dry run for a retried request, or the parts already applied would count towards the limits twice.
    if commands.len() > 1 && !user.requester.is_repeated(&state) {
        let (node, state, commands) = (app.directory().status().node, Arc::clone(&state), commands.clone());
        let refused = app.background.run(move || find_rejection(node, &state, commands)).await?;
        refused.map_or(Ok(()), |reason| Err(Problem::from(reason).with_meeting_limit()))?;
    }
    let (mut added, mut mails, mut revision) = (Vec::new(), 0, state.revision());
    for (part, command) in (0..).zip(commands) {
        let written = app.propose(user.requester.audit_context_of_part(part), Some(id), command).await;
        let written = written.map_err(|error| Problem::from(error).with_meeting_limit())?;
        revision = written.revision;
        if let Applied::Mailed { participants, written, dropped } = written.applied {
            metrics::counter!("plenary_mails_dropped_total").increment(dropped.into());
            added.extend(participants);
            mails += written;
        } else if let Applied::Participants(participants) = written.applied {
            added.extend(participants);
        } else {
            return Err(Problem::internal());
        }
    }
    let state = app.directory().read_local();
    let sees_addresses = state.meeting(id).is_some_and(|meeting| user.standing(&state, meeting).sees_addresses());
    let records = added.iter().filter_map(|one| state.participant(id, *one)).map(ParticipantView::new);
    let records = records.map(|one| if sees_addresses { one } else { one.without_addresses() }).collect();
    let data = ParticipantAddition {
        added_participants: records,
        invitations_sent: mails,
        notifications_sent: if notify && !added.is_empty() { here } else { 0 },
    };
    Ok(ApiResponse::new(revision, data).with_message(added_message(added.len(), named)))
}

/// The response message, which explains why fewer people were added than requested.
fn added_message(added: usize, named: usize) -> String {
    match named.saturating_sub(added) {
        0 => format!("{added} participants added successfully"),
        rest if added == 0 => format!("0 participants added: all {rest} belong to the meeting already"),
        rest => format!("{added} participants added successfully, {rest} belonged to the meeting already"),
    }
}

/// Splits a list of people so that each part fits into one log entry, together with a message of `extra` bytes. Leaves
/// room for names that are filled in later from the user directory.
fn in_parts(people: Vec<Invitee>, extra: usize) -> Vec<Vec<Invitee>> {
    let size = |one: &Invitee| {
        let texts = [one.user.as_ref().map(UserId::as_str), one.email.as_deref(), Some(&one.name)];
        32 + texts.into_iter().flatten().map(str::len).sum::<usize>()
    };
    let mut parts: Vec<Vec<Invitee>> = Vec::new();
    let mut room = 0;
    for one in people {
        let size = size(&one);
        match parts.last_mut() {
            Some(part) if part.len() < PART_PEOPLE && size <= room => part.push(one),
            _ => {
                parts.push(vec![one]);
                room = PART_BYTES.saturating_sub(extra);
            }
        }
        room = room.saturating_sub(size);
    }
    parts
}

/// Applies the commands to a copy of the state, so that an invalid list is rejected before any part of it is added.
fn find_rejection(node: NodeId, state: &State, commands: Vec<Command>) -> Option<Rejection> {
    let mut tried = State::clone(state);
    let (id, time) = (ProposalId { proposer: node, epoch: 0, sequence: 0 }, state.now());
    commands.into_iter().find_map(|command| {
        let applied = tried.apply(tried.revision() + 1, &Proposal { id, time, command, author: None });
        if let Applied::Rejected(reason) = applied { Some(reason) } else { None }
    })
}

/// `DELETE`: removes participants and revokes invitations. The ids are in the body or in the query parameter
/// `participant_ids`.
async fn remove(
    request: ParticipantRequest,
    query: Parameters,
    body: JsonObject,
) -> Result<ApiResponse<ParticipantRemoval>, Problem> {
    let in_query = query.all("participant_ids")?;
    let Removal { named, reason, blocks } = body.read(|fields| {
        let removal = read_removed(fields);
        let in_query = || (!in_query.is_empty()).then(|| in_query.into_iter().take(MAX_PEOPLE).collect());
        let named = removal.named.or_else(in_query);
        fields.require("participant_ids", named).map(|named| Removal { named: Some(named), ..removal })
    })?;
    let named = named.unwrap_or_default();
    let (id, state) = (request.id, request.check(Action::ManagePeople).await?);
    let meeting = state.meeting(id).ok_or_else(Problem::meeting_not_found)?;
    let (participants, invited) = find_people(&state, meeting, &named);
    if participants.is_empty() && invited.is_empty() {
        let message = "none of `participant_ids` belongs to this meeting: take the ids from GET …/participants";
        return Err(Problem::of_field(Code::ParticipantNotFound, "participant_ids", "not_found", message));
    }
    let records = || participants.iter().filter_map(|one| state.participant(id, *one));
    if records().any(|one| one.role == Role::Host) {
        request.check(Action::ChangeRoles).await?;
    }
    if records().any(|one| one.assigned_role() == Role::Host) {
        request.check(Action::AssignRoles).await?;
    }
    if !invited.is_empty() || records().any(|one| is_beyond_occurrence(&state, one)) {
        request.check(Action::InvitePeople).await?;
    }
    let withdrawn = invited.clone();
    let command = Command::RemoveParticipants { meeting: id, participants, invited, reason, may_return: !blocks };
    let ParticipantRequest { app, requester, .. } = request;
    let written = app.propose(requester.audit_context(), Some(id), command).await?;
    let Applied::Participants(removed) = written.applied else { return Err(Problem::internal()) };
    let state = app.directory().read_local();
    let remaining = state.participants(id).filter(|one| one.status != ParticipantStatus::Removed).count();
    let removed: Vec<String> = removed.iter().map(ToString::to_string).chain(withdrawn).collect();
    let message = format!("{} participants removed successfully", removed.len());
    let data = ParticipantRemoval { removed_participants: removed, remaining_count: remaining };
    Ok(ApiResponse::new(written.revision, data).with_message(message))
}

/// `PATCH …/:participant_id/role`: changes the role of a participant.
async fn set_role(
    ParticipantPath(id, participant): ParticipantPath,
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<ApiResponse<RoleUpdate>, Problem> {
    let role = body.read(read_role)?;
    let is_moderator =
        |state: &State| state.participant(id, participant).is_some_and(|one| one.assigned_role().can_moderate());
    request.check_within_occurrence(Action::ChangeRoles, Action::AssignRoles, is_moderator).await?;
    let command = Command::SetRole { meeting: id, participant, role };
    let (state, written) = request.write(Action::ChangeRoles, command).await?;
    let Applied::RoleSet { before } = written.applied else { return Err(Problem::internal()) };
    let data = RoleUpdate {
        participant_id: participant,
        old_role: before.into(),
        new_role: role.into(),
        updated_at: state.now(),
    };
    let message = "Participant role updated successfully";
    Ok(ApiResponse::new(written.revision, data).with_message(message))
}

/// Reads an invited person from an object.
fn invitee(fields: &mut Fields<'_>) -> Option<Invitee> {
    fields.about("email", "An email address.");
    fields.about("name", "The display name.");
    fields.about("role", "The role in the meeting.");
    let (user, address) = people::user_or_address(fields);
    let mailbox = fields.mailbox("email").or(address);
    let name = fields.text("name", 0..=MAX_NAME_LENGTH).filter(|name| !name.is_empty());
    let role = fields.choice("role", &ROLES).unwrap_or(Role::Attendee);
    if user.is_none() && mailbox.is_none() {
        if !fields.has_error("email") && !fields.has_error("user_id") {
            fields.add_error("user_id", "required", "`user_id` or `email` is required");
        }
        return None;
    }
    let (in_address, email) = mailbox.map_or_else(Default::default, |mailbox| (mailbox.name, Some(mailbox.address)));
    Some(Invitee { participant: new_id(), user, email, name: name.unwrap_or_else(|| shortened(&in_address)), role })
}

/// Creates an invited person from a user id or an email address.
fn invitee_from(Mailbox { name, address }: Mailbox) -> Invitee {
    let has_address = !address.is_empty();
    let user = if has_address { None } else { UserId::from_untrusted(&name) };
    let name = if has_address { shortened(&name) } else { String::new() };
    let email = has_address.then_some(address);
    Invitee { participant: new_id(), user, email, name, role: Role::Attendee }
}

/// Truncates the display name from an email address.
fn shortened(name: &str) -> String {
    name.chars().take(MAX_NAME_LENGTH).collect()
}

fn new_id() -> ParticipantId {
    ParticipantId::from_uuid(Uuid::now_v7())
}

/// Finds people by participant id, user id or email address. Returns the participants, and the invitations of people
/// without a participant record.
fn find_people(state: &State, meeting: &Meeting, named: &[String]) -> (Vec<ParticipantId>, Vec<String>) {
    let (mut participants, mut invited) = (Vec::new(), Vec::new());
    for name in named {
        // Try the name as given before its normalised forms, because a user id can look like an email address.
        let forms: Vec<String> = std::iter::once(name.clone()).chain(address::forms(name)).collect();
        let mut entries = meeting.invited.iter().filter(|one| forms.iter().any(|form| is_same_address(one, form)));
        match forms.iter().find_map(|form| find_participant(state, meeting.id, form)) {
            Some(participant) => participants.push(participant),
            None => invited.extend(entries.next().cloned()),
        }
    }
    (participants, invited)
}

fn find_participant(state: &State, meeting: MeetingId, name: &str) -> Option<ParticipantId> {
    let by_id = parse_id(name).and_then(|id| state.participant(meeting, id));
    let by_user = || name.parse().ok().and_then(|user| state.participant_of(meeting, &user));
    let found = by_id.or_else(by_user).or_else(|| state.participant_at(meeting, name))?;
    (found.status != ParticipantStatus::Removed).then_some(found.id)
}

/// The request body for adding participants.
pub(crate) struct NewParticipants {
    people: Vec<Invitee>,
    /// Whether to notify the connected participants.
    notify: bool,
    /// The personal message, if invitation emails are requested.
    message: Option<String>,
}

fn read_added(fields: &mut Fields<'_>) -> Option<NewParticipants> {
    fields.about("participants", "The people to add: user ids, or objects with `user_id` or `email`.");
    fields.about("notify_existing_participants", "Notify connected participants of the new invitations.");
    fields.about("send_invitation", "Email a personal link to people who have not joined the meeting yet.");
    fields.about("invitation_message", "A personal message in the invitation email.");
    let people = fields.list("participants", MAX_PEOPLE, |fields, path, item| {
        if item.is_object() || item.is_null() {
            return fields.nested(path, item, invitee).flatten().map(|invitee| vec![invitee]);
        }
        Some(fields.people_in(path, item)?.into_iter().map(invitee_from).collect())
    });
    let people: Option<Vec<Invitee>> = people.map(|people| people.into_iter().flatten().collect());
    if people.as_ref().is_some_and(|people| people.len() > MAX_PEOPLE) {
        fields.add_error(
            "participants",
            "out_of_range",
            format!("`participants` may have at most {MAX_PEOPLE} people: send the others in further requests"),
        );
    }
    let notify = fields.boolean("notify_existing_participants").unwrap_or(false);
    let by_mail = fields.boolean("send_invitation").unwrap_or(false);
    let message = fields.paragraphs("invitation_message", 0..=2000).unwrap_or_default();
    let message = by_mail.then_some(message);
    fields.require("participants", people).map(|people| NewParticipants { people, notify, message })
}

fn read_role(fields: &mut Fields<'_>) -> Option<Role> {
    fields.about("new_role", "The new role of the participant.");
    fields.about("notify_participant", "Has no effect: the participant is always notified.");
    fields.about("notify_others", "Has no effect: connected participants are always notified.");
    let role = fields.choice("new_role", &ROLES);
    fields.boolean("notify_participant");
    fields.boolean("notify_others");
    fields.require("new_role", role)
}

/// The request body for removing participants.
pub(crate) struct Removal {
    /// Participant ids, user ids and email addresses.
    named: Option<Vec<String>>,
    reason: String,
    /// Whether the removed people are blocked from joining again.
    blocks: bool,
}

/// Reads the ids of people to remove, and the reason.
fn read_removed(fields: &mut Fields<'_>) -> Removal {
    fields.about("participant_ids", "Required: participant ids, user ids or email addresses.");
    fields.about("notify_removed_participants", "Has no effect: removed participants are always notified.");
    fields.about("notify_existing_participants", "Has no effect: connected participants are always notified.");
    fields.about("reason", "The reason, which is shown to the removed participants.");
    fields.about("block", "Prevent the removed people from joining again. Default: true.");
    let named = fields.people("participant_ids", MAX_PEOPLE);
    fields.boolean("notify_removed_participants");
    fields.boolean("notify_existing_participants");
    let reason = fields.paragraphs("reason", 0..=500).unwrap_or_default();
    Removal { named, reason, blocks: fields.boolean("block").unwrap_or(true) }
}
