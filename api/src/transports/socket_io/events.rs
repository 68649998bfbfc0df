//! Maps Socket.IO events to signalling and REST API requests. Events that are not listed keep their signalling name.

use plenary_directory::model::ParticipantId;
use plenary_input::spelling::nearest_name;
use plenary_input::text::shortened;
use serde_json::{Value, json};

use super::arguments::{Fields, fields_of};
use super::people::People;
use crate::input::misnamed;

/// The request that a client's event maps to.
#[derive(Clone, Copy)]
enum Command {
    /// The signalling request of this type, with the fields of the event.
    Signal(&'static str),
    /// A REST API request: its method, and its path relative to the meeting. `{participant_id}` is taken from the
    /// event, and defaults to the client's own id. The other fields form the body.
    Rest(&'static str, &'static str),
    /// A request that needs custom translation, not just renaming.
    Custom(fn(Fields, &People) -> Result<Value, Value>),
}

/// The client events: each event's name, the field that receives a plain (non-object) argument, and its command.
const COMMANDS: [(&str, &str, Command); 20] = [
    ("send-message", "message", Command::Rest("POST", "chat")),
    ("typing", "active", Command::Signal("typing")),
    ("hand:raise", "participant_id", Command::Rest("PUT", "participants/{participant_id}/hand")),
    ("hand:lower", "participant_id", Command::Rest("DELETE", "participants/{participant_id}/hand")),
    ("reaction:send", "reaction", Command::Signal("react")),
    ("screen:start", "", Command::Custom(|_, people| Ok(publish(people, true)))),
    ("screen:stop", "", Command::Custom(|_, people| Ok(publish(people, false)))),
    ("quality:change", "video", Command::Signal("interest")),
    ("layout:change", "video", Command::Signal("interest")),
    ("participant:pin", "participant_id", Command::Custom(pin)),
    ("participant:spotlight", "participant_id", Command::Custom(spotlight)),
    ("participant:mute", "participant_ids", Command::Custom(mute)),
    ("breakout:join", "room_id", Command::Rest("POST", "breakout-rooms/enter")),
    ("breakout:leave", "", Command::Custom(|_, people| leave_room(people))),
    ("breakout:help", "active", Command::Custom(ask_for_help)),
    ("recording:start", "room_id", Command::Rest("POST", "recordings/start")),
    ("recording:stop", "recording_id", Command::Rest("POST", "recordings/stop")),
    ("recording:consent", "consent", Command::Rest("POST", "recordings/consent")),
    ("stats:report", "", Command::Rest("GET", "live-stats")),
    ("leave-meeting", "", Command::Signal("leave")),
];

/// The notifications that have a different name in Socket.IO.
const NOTIFICATIONS: [(&str, &str); 3] =
    [("message", "new-message"), ("mute", "participant:mute"), ("reactions", "reaction:send")];

/// The requested video size for a pinned participant.
const PINNED_SIZE: (u16, u16) = (1280, 720);

/// Converts an event to a signalling request, without a request id.
///
/// # Errors
/// The error acknowledgement, if a value is not understood.
pub(super) fn request_of(event: &str, arguments: Vec<Value>, people: &People) -> Result<Value, Value> {
    let known = COMMANDS.iter().find(|(name, ..)| *name == event);
    let mut fields = fields_of(event, arguments, known.map_or("value", |(_, field, _)| *field))?;
    Ok(match known.map(|(.., command)| *command) {
        None => {
            fields.insert("type".to_owned(), event.into());
            fields.into()
        }
        Some(Command::Signal(kind)) => {
            fields.insert("type".to_owned(), kind.into());
            fields.into()
        }
        Some(Command::Rest(method, path)) => rest(method, path, fields, people)?,
        Some(Command::Custom(make)) => make(fields, people)?,
    })
}

fn rest(method: &str, path: &str, mut fields: Fields, people: &People) -> Result<Value, Value> {
    let mut path = path.to_owned();
    if path.contains("{participant_id}") {
        check_participant(&fields, people)?;
        let who = match fields.remove("participant_id") {
            None | Some(Value::Null) => people.me.clone(),
            Some(Value::String(who)) if !who.trim().is_empty() => who.trim().to_owned(),
            Some(_) => return Err(invalid("participant_id", "must be the id of a participant")),
        };
        path = path.replace("{participant_id}", &who);
    }
    let key = fields.remove("idempotency_key");
    let body = if fields.is_empty() { Value::Null } else { fields.into() };
    Ok(json!({"type": "rest", "method": method, "path": path, "body": body, "idempotency_key": key}))
}

/// Rejects an event that has no `participant_id` but names another participant in some other field. Such an event would
/// affect the wrong person.
fn check_participant(fields: &Fields, people: &People) -> Result<(), Value> {
    let is_other = |value: &Value| misnamed::ids_in::<ParticipantId>(value).any(|id| id.to_string() != people.me);
    match fields.iter().find(|(_, value)| is_other(value)) {
        Some((name, _)) if fields.get("participant_id").is_none_or(Value::is_null) => {
            Err(invalid(name, "is not a known field: send `participant_id` instead"))
        }
        Some(_) | None => Ok(()),
    }
}

/// Builds the error message for an event that matches neither a Socket.IO event nor a signalling request. `message` is
/// the signalling error, which may suggest a request type.
pub(super) fn unknown_event(event: &str, message: &str) -> String {
    let events = COMMANDS.iter().map(|(name, ..)| *name).chain(["join-meeting"]);
    let hint = match nearest_name(event, events) {
        Some(meant) => format!("did you mean `{meant}`?"),
        None => message.rsplit(": ").next().unwrap_or_default().to_owned(),
    };
    shortened(format!("{event:?} is not a known event: {hint}"))
}

fn invalid(field: &str, fault: &str) -> Value {
    refusal("VALIDATION_FAILED", &format!("`{field}` {fault}"))
}

/// Reads an on/off field in any notation. An absent field counts as on.
fn is_on(fields: &mut Fields, name: &str) -> Result<bool, Value> {
    let written = match fields.remove(name) {
        None | Some(Value::Null) => return Ok(true),
        Some(Value::String(text)) => text.trim().to_lowercase(),
        Some(other) => other.to_string(),
    };
    match written.as_str() {
        "true" | "1" | "on" | "yes" => Ok(true),
        "false" | "0" | "off" | "no" => Ok(false),
        _ => Err(invalid(name, "must be true or false")),
    }
}

fn spotlight(mut fields: Fields, people: &People) -> Result<Value, Value> {
    let method = if is_on(&mut fields, "active")? { "PUT" } else { "DELETE" };
    rest(method, "participants/{participant_id}/spotlight", fields, people)
}

/// Returns to the main room.
fn leave_room(people: &People) -> Result<Value, Value> {
    let room = ("room_id".to_owned(), Value::Null);
    rest("POST", "breakout-rooms/enter", [room].into_iter().collect(), people)
}

fn ask_for_help(mut fields: Fields, people: &People) -> Result<Value, Value> {
    let method = if is_on(&mut fields, "active")? { "PUT" } else { "DELETE" };
    rest(method, "participants/{participant_id}/help", fields, people)
}

fn mute(mut fields: Fields, people: &People) -> Result<Value, Value> {
    let one = fields.remove("participant_id").or_else(|| fields.remove("participant_ids"));
    let ids = one.map(|ids| if ids.is_array() { ids } else { json!([ids]) });
    fields.extend(ids.map(|ids| ("participant_ids".to_owned(), ids)));
    rest("POST", "participants/mute", fields, people)
}

/// Pins one participant's video, regardless of the active speaker.
fn pin(mut fields: Fields, people: &People) -> Result<Value, Value> {
    let is_on = is_on(&mut fields, "active")?;
    if is_on {
        check_participant(&fields, people)?;
    }
    let video = match fields.remove("participant_id").filter(|who| is_on && !who.is_null()) {
        Some(who) if misnamed::ids_in::<ParticipantId>(&who).next().is_none() => {
            return Err(refusal("INVALID_FIELD", "`participant_id` is not a participant id: take it from the roster"));
        }
        Some(who) => {
            let (width, height) = PINNED_SIZE;
            let track = json!({"participant": who, "source": "camera", "width": width, "height": height});
            json!({"mode": "tracks", "tracks": [track]})
        }
        None => json!({"mode": "speakers", "max": 25}),
    };
    Ok(json!({"type": "interest", "video": video}))
}

/// Adds a screen share to the client's published tracks, or removes it.
fn publish(people: &People, shares: bool) -> Value {
    let is_screen = |track: &Value| track["source"] == "screen" || track["source"] == "screen_audio";
    let mut tracks: Vec<Value> = people.tracks.iter().filter(|track| !is_screen(track)).cloned().collect();
    if shares {
        tracks.push(json!({"source": "screen", "muted": false}));
    }
    json!({"type": "publish", "tracks": tracks})
}

/// Converts a notification to Socket.IO events.
pub(super) fn events_of(mut push: Value, people: &mut People) -> Vec<(String, Value)> {
    let kind = push["type"].as_str().unwrap_or_default().to_owned();
    if kind == "roster" {
        return people.update(&push).into_iter().map(|(event, data)| (event.to_owned(), data)).collect();
    }
    let mut events = if kind == "recordings" { people.recordings_changed(&push) } else { Vec::new() };
    let name = NOTIFICATIONS.iter().find(|(signalled, _)| *signalled == kind).map(|(_, name)| (*name).to_owned());
    strip(&mut push);
    events.push((name.unwrap_or(kind), push));
    events
}

/// Converts a reply to an acknowledgement.
pub(super) fn acknowledgement_of(mut reply: Value) -> Value {
    let kind = reply["type"].as_str().unwrap_or_default().to_owned();
    if kind == "response" {
        return response(&reply);
    }
    strip(&mut reply);
    if kind == "error" {
        reply["success"] = false.into();
        return reply;
    }
    if kind == "joined" {
        reply["status"] = kind.into();
    }
    json!({"success": true, "data": reply})
}

/// Converts a REST API response to an acknowledgement, which has nearly the same format.
fn response(reply: &Value) -> Value {
    let mut answer = match &reply["body"] {
        body if body["success"].is_boolean() => body.clone(),
        body => json!({"success": true, "data": body}),
    };
    if answer["success"] == true && answer["data"].is_null() {
        answer["data"] = json!({});
    }
    if let Some(after) = reply.get("retry_after_ms") {
        answer["retry_after_ms"] = after.clone();
    }
    answer
}

/// The acknowledgement of a rejected event, in the format of signalling errors.
pub(super) fn refusal(code: &str, message: &str) -> Value {
    json!({"success": false, "code": code, "message": message})
}

/// Removes the frame fields from a message.
fn strip(message: &mut Value) {
    if let Some(fields) = message.as_object_mut() {
        for name in ["v", "re", "seq", "type"] {
            fields.remove(name);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn people() -> People {
        let tracks = json!([{"source": "microphone", "muted": true}]);
        let me = json!({"id": "participant_1", "tracks": tracks});
        People::new(&json!({"participant": "participant_1", "roster": [me]}))
    }

    #[test]
    fn events_become_requests() {
        let rest = |method: &str, path: &str, body: Value| json!({"type": "rest", "method": method, "path": path, "body": body, "idempotency_key": null});
        let microphone = json!({"source": "microphone", "muted": true});
        let speakers = json!({"type": "interest", "video": {"mode": "speakers", "max": 25}});
        let table = [
            ("send-message", json!("hello"), rest("POST", "chat", json!({"message": "hello"}))),
            ("hand:raise", Value::Null, rest("PUT", "participants/participant_1/hand", Value::Null)),
            ("hand:lower", json!("participant_2"), rest("DELETE", "participants/participant_2/hand", Value::Null)),
            ("typing", json!(false), json!({"type": "typing", "active": false})),
            ("reaction:send", json!("👏"), json!({"type": "react", "reaction": "👏"})),
            (
                "screen:start",
                json!({}),
                json!({"type": "publish", "tracks": [microphone, {"source": "screen", "muted": false}]}),
            ),
            ("screen:stop", json!({}), json!({"type": "publish", "tracks": [microphone]})),
            (
                "participant:mute",
                json!({"participant_id": "participant_2"}),
                rest("POST", "participants/mute", json!({"participant_ids": ["participant_2"]})),
            ),
            (
                "participant:mute",
                json!({"participantID": "participant_2"}),
                rest("POST", "participants/mute", json!({"participant_ids": ["participant_2"]})),
            ),
            (
                "participant:mute",
                json!({"participantId": "participant_2"}),
                rest("POST", "participants/mute", json!({"participant_ids": ["participant_2"]})),
            ),
            ("participant:mute", Value::Null, rest("POST", "participants/mute", Value::Null)),
            (
                "participant:spotlight",
                json!({"participant_id": "participant_2", "active": "false"}),
                rest("DELETE", "participants/participant_2/spotlight", Value::Null),
            ),
            ("participant:pin", json!({"participant_id": "participant_2", "active": false}), speakers),
            ("breakout:join", json!("room_1"), rest("POST", "breakout-rooms/enter", json!({"room_id": "room_1"}))),
            ("breakout:leave", Value::Null, rest("POST", "breakout-rooms/enter", json!({"room_id": null}))),
            ("breakout:help", Value::Null, rest("PUT", "participants/participant_1/help", Value::Null)),
            (
                "attributes",
                json!({"attributes": {"seat": 4}}),
                json!({"type": "attributes", "attributes": {"seat": 4}}),
            ),
        ];
        for (event, data, request) in table {
            if data.is_object() {
                let as_text = vec![data.to_string().into()];
                assert_eq!(request_of(event, as_text, &people()), Ok(request.clone()), "{event} as a string");
            }
            assert_eq!(request_of(event, vec![data], &people()), Ok(request), "{event}");
        }
        for (event, data, field) in [
            ("hand:lower", json!({"participant_id": ["participant_2"]}), "participant_id"),
            ("hand:lower", json!(""), "participant_id"),
            ("participant:spotlight", json!({"active": "perhaps"}), "active"),
            ("participant:pin", json!("Bob"), "participant_id"),
            ("participant:spotlight", json!({"id": ParticipantId::from_uuid(uuid::Uuid::nil())}), "participant_id"),
        ] {
            let refused = request_of(event, vec![data], &people()).expect_err(event);
            assert!(refused["message"].as_str().is_some_and(|message| message.contains(field)), "{refused}");
        }
    }

    #[test]
    fn notifications_become_events() {
        let message = json!({"v": 1, "seq": 4, "type": "message", "message": "hello"});
        assert_eq!(events_of(message, &mut people()), [("new-message".to_owned(), json!({"message": "hello"}))]);
        let other = json!({"v": 1, "seq": 5, "type": "audience", "size": 4});
        assert_eq!(events_of(other, &mut people()), [("audience".to_owned(), json!({"size": 4}))]);
    }

    #[test]
    fn recordings_start_and_stop_once() {
        let people = &mut people();
        let mut names = |statuses: &[(&str, &str)]| {
            let recordings: Vec<Value> =
                statuses.iter().map(|(id, status)| json!({"id": id, "status": status})).collect();
            let push = json!({"v": 1, "seq": 4, "type": "recordings", "recordings": recordings});
            let events = events_of(push, people);
            events.into_iter().map(|(name, data)| (name, data["id"].clone())).collect::<Vec<_>>()
        };
        let event = |name: &str, id: Value| (name.to_owned(), id);
        let all = event("recordings", Value::Null);
        assert_eq!(names(&[("a", "active")]), [event("recording:started", "a".into()), all.clone()]);
        assert_eq!(names(&[("a", "paused")]), std::slice::from_ref(&all));
        assert_eq!(names(&[("a", "processing")]), [event("recording:stopped", "a".into()), all.clone()]);
        assert_eq!(names(&[("a", "ready")]), std::slice::from_ref(&all));
        // The client has moved to another room, which has a recording that is new to it.
        assert_eq!(names(&[("b", "paused")]), [event("recording:started", "b".into()), all.clone()]);
        assert_eq!(names(&[]), [event("recording:stopped", "b".into()), all]);
    }

    #[test]
    fn every_acknowledgement_has_the_same_form() {
        let table = [
            (json!({"v": 1, "re": 2, "type": "ok"}), json!({"success": true, "data": {}})),
            (
                json!({"v": 1, "re": 2, "type": "answer", "sdp": "v=0"}),
                json!({"success": true, "data": {"sdp": "v=0"}}),
            ),
            (
                json!({"v": 1, "re": 2, "type": "error", "code": "NO_QUORUM", "message": "m", "retry_after_ms": 9}),
                json!({"success": false, "code": "NO_QUORUM", "message": "m", "retry_after_ms": 9}),
            ),
            (
                json!({"v": 1, "re": 2, "type": "response", "status": 200, "body": {"success": true, "message": "m"}}),
                json!({"success": true, "message": "m", "data": {}}),
            ),
            (
                json!({"v": 1, "re": 2, "type": "response", "status": 200, "body": "a,b"}),
                json!({"success": true, "data": "a,b"}),
            ),
        ];
        for (reply, answer) in table {
            assert_eq!(acknowledgement_of(reply), answer);
        }
    }
}
