//! `POST /api/meeting`.

use std::sync::Arc;

use plenary_directory::model::{
    Features, MeetingDefaults, MeetingId, MeetingType, Permission, RegistrationMode, Role, RoomId, UserKind,
};
use plenary_directory::state::{Command, ENCRYPTED_PARTICIPANTS_MAX, NewMeeting};
use uuid::Uuid;

use super::draft::{CurrentValues, Draft};
use super::occurrences::planned;
use super::view::MeetingView;
use crate::app::App;
use crate::auth::User;
use crate::client_address::ClientAddress;
use crate::features::accounts::people;
use crate::features::scheduling::co_hosts;
use crate::features::telephone::EntryRules;
use crate::features::telephone::view::DialIn;
use crate::http::body::JsonObject;
use crate::http::caller::Caller;
use crate::http::fields::Fields;
use crate::http::origin::Site;
use crate::http::problem::{Code, Problem};
use crate::http::response::{ApiResponse, Created};
use crate::http::revision::write;

/// Creates a meeting. The caller becomes its host.
pub(crate) async fn create(
    app: App,
    Caller(user): Caller,
    address: ClientAddress,
    site: Site,
    body: JsonObject,
) -> Result<Created<ApiResponse<MeetingView>>, Problem> {
    let usual = app.directory().read_local().meeting_defaults(&user.tenant, &user.id);
    let features = Features { recording_enabled: usual.recording_enabled, ..Features::default() };
    let (name, mut draft) = body.read(|fields| read_with(fields, features))?;
    draft.features.get_or_insert(features);
    let password_hash = match draft.password.clone().flatten() {
        Some(password) => Some(app.passwords.hash(&address.to_string(), password).await?),
        None => None,
    };
    if let (Some(recurrence), Some(start)) = (draft.recurrence.take().flatten(), draft.start_time.flatten()) {
        draft.recurrence = Some(Some(planned(&app.directory().read_local(), None, recurrence, start).await?));
    }
    // The web client always sends these, and must be able to create meetings during an upgrade.
    draft.breakout_permissions.take_if(|_| app.directory().read_local().cluster_version() < 6);
    people::remember(&app, &user).await;
    let (named, presenters) = (draft.co_hosts.take().unwrap_or_default(), draft.presenters.take().unwrap_or_default());
    let asks_for_telephone = draft.telephone_enabled == Some(true);
    let new = new_meeting(MeetingId::from_uuid(app.codes.unused_id()), &user, name, draft, password_hash, usual);
    check_registration(&app, new.webinar.registration, new.guests_allowed, new.password_hash.is_some())?;
    let (id, kind) = (new.id, type_name(new.meeting_type));
    let before = app.directory().read_local();
    if asks_for_telephone {
        let rules = EntryRules {
            is_encrypted: new.e2ee,
            registration: new.webinar.registration,
            admits_guests: new.guests_allowed || new.creator.kind() == UserKind::Integration,
            policy_admits_guests: before.policy_admits_guests(&new.tenant, &new.creator),
        };
        rules.check_enabling(&app)?;
    }
    // Co-hosts are appointed afterwards, and their rejection must not leave a meeting behind.
    before.check_co_hosts(&user.tenant, Some(&user.id), &named, &[])?;
    before.check_invitees(&user.tenant, Some(&user.id), &presenters, &[])?;
    let command = Command::CreateMeeting(Arc::new(new));
    let written = write(&app, &user.requester, &before, id, command).await;
    let (state, written) = written.map_err(Problem::with_meeting_limit)?;
    let id = user.created_id(&state).map_or(id, MeetingId::from_uuid);
    let state = co_hosts::appoint(&app, &user.requester, state, id, &named, Role::CoHost).await?;
    let state = co_hosts::appoint(&app, &user.requester, state, id, &presenters, Role::Presenter).await?;
    let revision = if named.is_empty() && presenters.is_empty() { written.revision } else { state.revision() };
    let meeting = state.listed_meeting(id).ok_or_else(Problem::meeting_not_found)?;
    let message = format!("{kind} meeting created successfully");
    let mut view = MeetingView::new(&meeting).with_code(&app.codes);
    view.telephone = DialIn::of(&app, &state, &meeting);
    view.join_url = Some(site.link(&app, &format!("/m/{id}")));
    Ok(Created(ApiResponse::new(revision, view).with_message(message)))
}

/// Refuses to turn on a registration that nobody could complete.
pub(super) fn check_registration(
    app: &App,
    mode: RegistrationMode,
    guests_allowed: bool,
    has_password: bool,
) -> Result<(), Problem> {
    let message = if mode == RegistrationMode::Off {
        return Ok(());
    } else if !app.settings.sends_mails {
        "registration needs a mail server to confirm addresses: ask your administrator to set `mail.smtp`"
    } else if !guests_allowed {
        "people who register join as guests: set `guests_allowed`"
    } else if has_password {
        "a registration replaces the password: remove `meeting_password`"
    } else {
        return Ok(());
    };
    Err(Problem::of_field(Code::ValidationFailed, "webinar.registration", "not_allowed", message))
}

fn new_meeting(
    id: MeetingId,
    user: &User,
    name: String,
    draft: Draft,
    password_hash: Option<String>,
    usual: MeetingDefaults,
) -> NewMeeting {
    let (start_time, recurrence) = (draft.start_time.flatten(), draft.recurrence.flatten());
    let default_type = match (&recurrence, start_time) {
        (Some(_), _) => MeetingType::Recurring,
        (None, Some(_)) => MeetingType::Scheduled,
        (None, None) => MeetingType::Instant,
    };
    let waiting_room = draft.waiting_room_enabled.unwrap_or(usual.waiting_room_enabled);
    // By default, guests can join only if a password, a waiting room or a registration protects the meeting, and no application
    // lets its own users in.
    let has_registration = draft.webinar.is_some_and(|webinar| webinar.registration != RegistrationMode::Off);
    let has_access_control =
        (password_hash.is_some() || waiting_room || has_registration) && user.id.integration_name().is_none();
    let guests_allowed = draft.guests_allowed.unwrap_or(has_access_control && usual.guests_allowed);
    let e2ee = draft.e2ee.unwrap_or(false);
    // Defaults give way to encryption, which needs the whole roster and few people. A lock still rejects the meeting.
    let (usual_permissions, usual_limit) = if e2ee {
        let limit = usual.max_participants.map(|limit| limit.min(ENCRYPTED_PARTICIPANTS_MAX));
        (usual.attendee_permissions.with(Permission::SeeAttendees, true), limit)
    } else {
        (usual.attendee_permissions, usual.max_participants)
    };
    let room = RoomId::from_uuid(Uuid::now_v7());
    let defaults = NewMeeting::new(id, room, user.tenant.clone(), user.id.clone(), name);
    NewMeeting {
        description: draft.description.unwrap_or_default(),
        start_time,
        end_time: draft.end_time.flatten(),
        location: draft.location.unwrap_or_default(),
        invited: draft.invited.unwrap_or_default(),
        meta_data: draft.meta_data.unwrap_or(defaults.meta_data),
        meeting_type: draft.meeting_type.unwrap_or(default_type),
        max_participants: draft.max_participants.or(usual_limit).unwrap_or(defaults.max_participants),
        password_hash,
        waiting_room_enabled: waiting_room,
        require_host_approval: draft.require_host_approval.unwrap_or(false),
        guests_allowed,
        e2ee,
        features: draft.features.unwrap_or_default(),
        denied: usual_permissions.changed(&draft.permissions).denied().collect(),
        private_chat: draft.private_chat.unwrap_or(usual.private_chat),
        chat_history: draft.chat_history.unwrap_or(usual.chat_history),
        recording: draft.recording.unwrap_or_default(),
        recording_access: draft.recording_access.unwrap_or(usual.recording_access),
        recurrence,
        webinar: draft.webinar.unwrap_or_default(),
        breakout_permissions: draft.breakout_permissions.unwrap_or_default(),
        telephone_enabled: draft.telephone_enabled.unwrap_or(usual.telephone_enabled && guests_allowed && !e2ee),
        ..defaults
    }
    .measured()
}

const fn type_name(meeting_type: MeetingType) -> &'static str {
    match meeting_type {
        MeetingType::Instant => "Instant",
        MeetingType::Scheduled => "Scheduled",
        MeetingType::Recurring => "Recurring",
    }
}

/// Reads the name and the other fields of a new meeting.
pub(crate) fn read_body(fields: &mut Fields<'_>) -> Option<(String, Draft)> {
    read_with(fields, Features::default())
}

/// `features` has the values of the features that the request omits.
fn read_with(fields: &mut Fields<'_>, features: Features) -> Option<(String, Draft)> {
    let mut draft = Draft::read(fields, &CurrentValues { features, ..CurrentValues::default() });
    let name = draft.name.take();
    if draft.locked == Some(true) {
        fields.add_error(
            "locked",
            "unknown_value",
            "a new meeting can't be locked: set `locked` with PATCH after the meeting has started",
        );
    }
    let is_recurrence_absent = !fields.present("recurrence") || draft.recurrence == Some(None);
    match (draft.meeting_type, draft.recurrence.as_ref().and_then(Option::as_ref)) {
        (Some(MeetingType::Recurring), None) if is_recurrence_absent => {
            fields.add_error(
                "recurrence",
                "required",
                "a recurring meeting requires `recurrence`: send its `rrule` and `timezone`",
            );
        }
        (Some(MeetingType::Instant | MeetingType::Scheduled), Some(_)) => {
            fields.add_error(
                "meeting_type",
                "unknown_value",
                "a meeting with `recurrence` must have the `meeting_type` `recurring`",
            );
        }
        (Some(_) | None, _) => {}
    }
    fields.require("meeting_name", name).map(|name| (name, draft))
}
