//! Reads the arguments of an event in the various forms that client libraries send. Unreadable arguments are rejected
//! rather than ignored, since many events affect everyone unless a field names a participant.

use std::convert::Infallible;
use std::sync::Arc;

use plenary_directory::model::{MeetingId, ParticipantId};
use plenary_input::json;
use plenary_input::spelling::snake_case;
use serde_json::{Map, Value};
use socketioxide::adapter::LocalAdapter;
use socketioxide::handler::{self, FromMessageParts};
use socketioxide::socket::Socket;

use super::events::refusal;
use crate::input::{self, misnamed};

pub(super) type Fields = Map<String, Value>;

/// The events that affect everyone unless a field names a participant, a room or a recording.
const ADDRESSED: [&str; 7] =
    ["send-message", "typing", "data", "rest", "participant:mute", "recording:start", "recording:stop"];

/// The arguments that follow an event's name, or the error acknowledgement to send.
pub(super) struct Arguments(pub(super) Result<Vec<Value>, Value>);

impl FromMessageParts<LocalAdapter> for Arguments {
    type Error = Infallible;

    /// A custom extractor is needed, because those of `socketioxide` return only as many arguments as their type has.
    fn from_message_parts(_: &Arc<Socket>, packet: &mut handler::Value, _: &Option<i64>) -> Result<Self, Infallible> {
        Ok(Self(match packet {
            handler::Value::Str(text, None) => parse(text.as_str()),
            handler::Value::Str(_, Some(_)) | handler::Value::Bytes(_) => {
                let message = "binary data is not supported: send JSON values, and upload files with POST …/files";
                Err(refusal("VALIDATION_FAILED", message))
            }
        }))
    }
}

/// The arguments in the JSON of a packet.
pub(super) fn parse(packet: &str) -> Result<Vec<Value>, Value> {
    let document = json::parse(packet).map_err(|fault| refusal("MALFORMED_JSON", &format!("the event {fault}")))?;
    Ok(if let Value::Array(values) = document.value { values.into_iter().skip(1).collect() } else { Vec::new() })
}

/// Collects the fields of an event from all its arguments. A non-object first argument becomes the field `plain`.
///
/// # Errors
/// An error acknowledgement, if part of the arguments would be lost and the event would therefore affect everyone.
pub(super) fn fields_of(event: &str, arguments: Vec<Value>, plain: &str) -> Result<Fields, Value> {
    let mut all = Fields::new();
    for (index, argument) in arguments.into_iter().enumerate() {
        let argument = if plain == "message" { message_of(argument)? } else { decoded(argument) };
        if index == 0 || argument.is_object() {
            merge(&mut all, fields(argument, plain));
        } else if could_be_recipient(&argument) && ADDRESSED.contains(&event) {
            let number = index + 1;
            let message = format!("argument {number} of `{event}` has no field name: send one object with all fields");
            return Err(refusal("VALIDATION_FAILED", &message));
        }
    }
    Ok(all)
}

/// Many clients add the meeting's id to each event. Any other value could narrow down whom the event affects.
fn could_be_recipient(argument: &Value) -> bool {
    !argument.is_null() && argument.as_str().and_then(input::id::<MeetingId>).is_none()
}

/// Unwraps an encoded object; other values are unchanged. Java and C# clients send an object as a JSON string, and
/// Swift and Dart clients wrap it in an array.
pub(super) fn decoded(value: Value) -> Value {
    if let Some([object @ Value::Object(_)]) = value.as_array().map(Vec::as_slice) {
        return object.clone();
    }
    let text = value.as_str().filter(|text| text.trim_start().starts_with('{'));
    text.and_then(|text| json::parse(text).ok()).map_or(value, |document| document.value)
}

/// Like [`decoded`], for a value that may be the text of a chat message. A user may have typed JSON into the chat, so a
/// string is decoded only if it contains the fields of a message.
fn message_of(value: Value) -> Result<Value, Value> {
    let Some(text) = value.as_str() else { return Ok(decoded(value)) };
    if let object @ Value::Object(_) = decoded(value.clone()) {
        let is_of_message = |(name, value): (&String, &Value)| {
            let has_participant = misnamed::ids_in::<ParticipantId>(value).next().is_some();
            matches!(&**name, "message" | "files") || misnamed::is_recipient(name) || has_participant
        };
        let fields = fields(object, "");
        return Ok(if fields.iter().any(is_of_message) { fields.into() } else { value });
    }
    if is_printed_message(text) {
        let message = "this string looks like an object with a recipient, but is not a JSON object, so everyone would read it: \
            send an object, or put the string into its field `message`";
        return Err(refusal("VALIDATION_FAILED", message));
    }
    Ok(value)
}

/// Whether a text is a private message that a client stringified by mistake, such as `{message=Hello,
/// to=participant_…}`.
fn is_printed_message(text: &str) -> bool {
    let Some((_, inside)) = text.split_once(['{', '(']) else { return false };
    let is_in_name = |letter: char| letter.is_ascii_alphanumeric() || letter == '_';
    let before_values = inside.split_inclusive([':', '=']).filter_map(|part| part.strip_suffix([':', '=']));
    let mut names = before_values
        .filter_map(|part| part.trim_end_matches(['"', '\'', '\\', ' ']).rsplit(|letter| !is_in_name(letter)).next());
    names.clone().any(|name| name.eq_ignore_ascii_case("message")) && names.any(misnamed::is_recipient)
}

/// Converts one value to fields. A non-object value becomes the field named by `plain`. Names are converted to snake
/// case: `participantId` and `ParticipantID` become `participant_id`.
pub(super) fn fields(value: Value, plain: &str) -> Fields {
    match value {
        Value::Object(written) => {
            let (mut fields, others): (Fields, Fields) =
                written.into_iter().partition(|(name, _)| snake_case(name) == *name);
            merge(&mut fields, others.into_iter().map(|(name, value)| (snake_case(&name), value)));
            fields
        }
        Value::Null => Fields::new(),
        value @ (Value::Bool(_) | Value::Number(_) | Value::String(_) | Value::Array(_)) => {
            [(plain.to_owned(), value)].into_iter().collect()
        }
    }
}

/// Adds the fields that have no value yet.
fn merge(fields: &mut Fields, more: impl IntoIterator<Item = (String, Value)>) {
    for (name, value) in more {
        let field = fields.entry(name).or_insert(Value::Null);
        if field.is_null() {
            *field = value;
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn message(arguments: &Value) -> Result<Value, Value> {
        fields_of("send-message", arguments.as_array().expect("an array").clone(), "message").map(Value::Object)
    }

    #[test]
    fn a_recipient_is_never_lost() {
        let private = json!({"message": "psst", "to": "participant_2"});
        for arguments in [
            json!([private]),
            json!([private.to_string()]),
            json!([format!("\n{private:#}")]),
            json!([[private]]),
            json!([private, null]),
            json!(["psst", {"to": "participant_2"}]),
            json!([{"Message": "psst", "TO": "participant_2", "to": null}]),
        ] {
            assert_eq!(message(&arguments), Ok(private.clone()), "{arguments}");
        }
        for arguments in [
            json!(["psst", "participant_2"]),
            json!([{"message": "psst"}, "participant_2"]),
            json!(["{message=psst, to=participant_2}"]),
            json!(["Chat(message=psst, recipientId=participant_2)"]),
            json!(["{'message': 'psst', 'to': 'participant_2'}"]),
            json!([r#"{"message": "say "psst"", "to": "participant_2"}"#]),
            json!([json!(private.to_string()).to_string()]),
            json!([json!([private]).to_string()]),
        ] {
            assert!(message(&arguments).is_err(), "{arguments}");
        }
    }

    #[test]
    fn the_id_of_the_meeting_may_follow_any_event() {
        let meeting = format!("meeting_{:032x}", 1);
        for event in ADDRESSED {
            let fields = fields_of(event, vec![json!(true), json!(meeting)], "value");
            assert_eq!(fields.map(Value::Object), Ok(json!({"value": true})), "{event}");
        }
        assert_eq!(message(&json!(["hello", meeting])), Ok(json!({"message": "hello"})));
        for other in [json!("Ada"), json!("meeting_room"), json!(7), json!([meeting, "Ada"])] {
            assert!(message(&json!(["psst", meeting, other])).is_err(), "{other}");
        }
    }

    #[test]
    fn user_input_stays_plain_text() {
        for text in
            [r#"{"port": 4500}"#, "{}", "{ oh", "[1, 2]", "\"hi\"", "null", "123", "true", "Lunch (to: be confirmed)"]
        {
            assert_eq!(message(&json!([text])), Ok(json!({"message": text})));
        }
        let quoted = json!({"message": r#"{"message": "psst", "to": "participant_2"}"#});
        assert_eq!(message(&json!([quoted])), Ok(quoted));
    }

    #[test]
    fn further_arguments_are_ignored_where_that_does_no_harm() {
        let fields = fields_of("join-meeting", vec![json!("meeting_1"), json!("Ada")], "meeting");
        assert_eq!(fields.map(Value::Object), Ok(json!({"meeting": "meeting_1"})));
    }
}
