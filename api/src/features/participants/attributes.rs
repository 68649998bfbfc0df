//! `/api/meeting/:meeting_id/participants/:participant_id/attributes`.

use std::collections::BTreeMap;

use plenary_directory::model::{MeetingId, ParticipantId};
use plenary_directory::state::{ATTRIBUTES_BYTES_MAX, Command, Rejection, State};
use serde_json::Value;

use super::attribute_rules;
use super::view::ParticipantAttributes;
use crate::auth::Action;
use crate::http::body::JsonObject;
use crate::http::caller::ParticipantPath;
use crate::http::endpoint::{Access, Endpoint, LimitedAction};
use crate::http::fields::Fields;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::Problem;
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;

pub(crate) fn endpoints() -> [Endpoint; 2] {
    const PATH: &str = "/api/meeting/{meeting_id}/participants/{participant_id}/attributes";
    let take_part = Access::Member(Action::TakePart);
    [
        Endpoint::get(PATH, "Read the attributes of a participant", take_part, read),
        Endpoint::patch(PATH, "Set attributes of a participant", take_part, set)
            .body(read_body)
            .limited_as(LimitedAction::Message)
            .description(
                "Attributes are short named strings for use by applications. Everyone in the meeting receives them \
                with the roster. `null` removes an attribute; attributes that are not in the request are unchanged. \
                Hosts and co-hosts can set any participant's attributes, other participants only their own.",
            ),
    ]
}

async fn read(
    path: ParticipantPath,
    request: ParticipantRequest,
    consistency: Consistency,
) -> Result<ApiResponse<ParticipantAttributes>, Problem> {
    let ParticipantPath(_, participant) = path;
    let state = request.check_read(consistency, Action::TakePart).await?;
    let is_known =
        state.participant(request.id, participant).is_some_and(|one| request.viewer(&state).sees_person(&state, one));
    let attributes =
        attributes_of(&state, request.id, participant).filter(|_| is_known).ok_or(Rejection::ParticipantNotFound)?;
    Ok(ApiResponse::new(state.revision(), attributes))
}

async fn set(
    path: ParticipantPath,
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<ApiResponse<ParticipantAttributes>, Problem> {
    let changes = body.read(read_body)?;
    let ParticipantPath(_, participant) = path;
    let state = request.check(Action::TakePart).await?;
    if request.participant(&state).is_none_or(|me| me.id != participant) {
        request.check(Action::ModeratePeople).await?;
    }
    let ParticipantRequest { app, id, requester, .. } = request;
    let command = Command::SetAttributes { meeting: id, participant, changes };
    let written = app.propose(requester.audit_context(), Some(id), command).await?;
    // The request succeeded, even if the meeting was deleted immediately afterwards.
    let attributes = attributes_of(&app.directory().read_local(), id, participant).unwrap_or_default();
    Ok(ApiResponse::new(written.revision, attributes).with_message("Attributes set"))
}

fn attributes_of(state: &State, meeting: MeetingId, participant: ParticipantId) -> Option<ParticipantAttributes> {
    Some(ParticipantAttributes { attributes: state.participant(meeting, participant)?.attributes.clone() })
}

/// Reads the new values by name. Numbers and booleans are converted to strings.
fn read_body(fields: &mut Fields<'_>) -> Option<BTreeMap<String, Option<String>>> {
    fields.about(
        "attributes",
        "New values by name: short strings, or `null` to remove an attribute. A participant's attributes can have \
         1024 bytes in total.",
    );
    // Allow six times the limit, because JSON escaping can turn one byte into six.
    let values = fields.free_object("attributes", 6 * ATTRIBUTES_BYTES_MAX);
    let mut changes = BTreeMap::new();
    for (name, value) in fields.require("attributes", values)? {
        let value = match value {
            Value::Null => None,
            Value::String(text) => Some(text),
            Value::Bool(_) | Value::Number(_) => Some(fields.written_text(&format!("attributes.{name}"), &value)),
            Value::Array(_) | Value::Object(_) => {
                let path = format!("attributes.{name}");
                fields.add_error(&path, "wrong_type", format!("`{path}` must be a string, or `null` to remove it"));
                return None;
            }
        };
        changes.insert(name, value);
    }
    if let Err(error) = attribute_rules::check(&changes) {
        fields.add_error(&error.path, &error.code, error.message);
        return None;
    }
    Some(changes)
}
