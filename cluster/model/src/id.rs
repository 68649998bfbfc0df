//! Ids: opaque, prefixed, and sortable by creation time (UUIDv7).
//!
//! The text form is `<prefix>_<32 hex digits>`, for example `meeting_0193…`; binary encodings contain the 16 bytes. The
//! proposer of a record chooses the timestamp and the random part, never `apply`.

mod text;

use std::fmt;
use std::str::FromStr;

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use uuid::Uuid;

/// Why a text is not a valid id.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum IdError {
    /// The text does not start with the prefix of this kind of id.
    #[error("expected an id that starts with `{0}_`")]
    Prefix(&'static str),
    /// The prefix is not followed by 32 hexadecimal digits.
    #[error("expected 32 hexadecimal digits after `{0}_`")]
    Digits(&'static str),
    /// A free-text id is empty, too long or contains control characters.
    #[error("expected 1 to {0} printable characters")]
    Text(usize),
}

macro_rules! uuid_id {
    ($(#[$doc:meta])* $name:ident, $prefix:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, JsonSchema)]
        #[schemars(inline, with = "String", description = "")]
        pub struct $name(Uuid);

        impl $name {
            pub const PREFIX: &'static str = $prefix;

            #[must_use]
            pub const fn from_uuid(uuid: Uuid) -> Self {
                Self(uuid)
            }

            #[must_use]
            pub const fn uuid(&self) -> Uuid {
                self.0
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{}_{}", $prefix, self.0.as_simple())
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(self, f)
            }
        }

        impl FromStr for $name {
            type Err = IdError;

            fn from_str(text: &str) -> Result<Self, IdError> {
                let digits = text
                    .strip_prefix(concat!($prefix, "_"))
                    .ok_or(IdError::Prefix($prefix))?;
                if digits.len() != 32 {
                    return Err(IdError::Digits($prefix));
                }
                Uuid::try_parse(digits).map(Self).map_err(|_| IdError::Digits($prefix))
            }
        }

        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                if serializer.is_human_readable() {
                    serializer.collect_str(self)
                } else {
                    self.0.as_u128().serialize(serializer)
                }
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                if deserializer.is_human_readable() {
                    let text = String::deserialize(deserializer)?;
                    text.parse().map_err(serde::de::Error::custom)
                } else {
                    u128::deserialize(deserializer).map(|bits| Self(Uuid::from_u128(bits)))
                }
            }
        }
    };
}

uuid_id!(
    /// Identifies a meeting.
    MeetingId, "meeting"
);
uuid_id!(
    /// Identifies a room.
    RoomId, "room"
);
uuid_id!(
    /// Identifies a participant of a meeting.
    ParticipantId, "participant"
);
uuid_id!(
    /// Identifies one PeerConnection of a participant. A new PeerConnection is a new session.
    SessionId, "session"
);

uuid_id!(
    /// Identifies a chat message.
    MessageId, "msg"
);

uuid_id!(
    /// Identifies a poll.
    PollId, "poll"
);

uuid_id!(
    /// Identifies a question to the hosts.
    QuestionId, "question"
);

uuid_id!(
    /// Identifies a whiteboard.
    WhiteboardId, "whiteboard"
);

uuid_id!(
    /// Identifies a recording.
    RecordingId, "recording"
);

uuid_id!(
    /// Identifies an API key.
    KeyId, "key"
);

uuid_id!(
    /// Identifies an invitation to create an account.
    InvitationId, "invitation"
);

uuid_id!(
    /// Identifies an email about a meeting.
    MailId, "mail"
);

uuid_id!(
    /// Identifies a file in the chat.
    FileId, "file"
);

uuid_id!(
    /// Identifies a stored object.
    ObjectId, "object"
);

uuid_id!(
    /// Identifies a webhook.
    WebhookId, "webhook"
);

uuid_id!(
    /// Identifies the delivery of an event to a webhook. Retries keep the id. A webhook's ids sort in event order.
    DeliveryId, "delivery"
);

/// Declares an id that is a text. Short ones are stored inline, because these ids are part of many keys and records.
macro_rules! text_id {
    ($(#[$doc:meta])* $name:ident, $longest:literal, inline $inline:literal) => {
        $(#[$doc])*
        #[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, JsonSchema)]
        #[serde(transparent)]
        #[schemars(inline, description = "")]
        pub struct $name(#[schemars(with = "String")] text::Text<$inline>);

        impl $name {
            #[must_use]
            pub fn as_str(&self) -> &str {
                &self.0
            }

            /// Faster than [`Self::as_str`], which has to validate an inline id.
            #[must_use]
            #[inline]
            pub fn as_bytes(&self) -> &[u8] {
                self.0.as_bytes()
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.0)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.0)
            }
        }

        impl FromStr for $name {
            type Err = IdError;

            fn from_str(text: &str) -> Result<Self, IdError> {
                let printable = !text.chars().any(char::is_control);
                if text.is_empty() || text.chars().count() > $longest || !printable {
                    return Err(IdError::Text($longest));
                }
                Ok(Self(text.into()))
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                let text = String::deserialize(deserializer)?;
                text.parse().map_err(serde::de::Error::custom)
            }
        }
    };
}

text_id!(
    /// A user id, as issued by the identity provider. The length limit leaves room for `mailto:` plus the longest email
    /// address (RFC 5321 §4.5.3.1.3).
    UserId, 261, inline 38
);

impl UserId {
    /// Parses a user id from an untrusted source. Returns `None` if it is invalid or a `mailto:` URI, because only an
    /// invitation link proves ownership of an address.
    #[must_use]
    pub fn from_untrusted(id: &str) -> Option<Self> {
        id.parse().ok().filter(|id: &Self| id.address().is_none())
    }

    /// The id of a person without an account who was invited by email: the `mailto:` URI of the address (RFC 6068).
    /// `None` if it is too long.
    #[must_use]
    pub fn of_address(address: &str) -> Option<Self> {
        format!("mailto:{}", address.to_lowercase()).parse().ok()
    }

    /// The email address, if this is the id of a person without an account.
    #[must_use]
    pub fn address(&self) -> Option<&str> {
        self.0.strip_prefix("mailto:")
    }
}

text_id!(
    /// The tenant of a token (its `campus_id`).
    TenantId, 128, inline 22
);

text_id!(
    /// Identifies an element of a whiteboard. The id is chosen by the client.
    ElementId, 64, inline 22
);

/// A cluster node. The id is the log index of the node's admission and is never reused.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "")]
pub struct NodeId(u64);

impl NodeId {
    #[must_use]
    pub const fn new(number: u64) -> Self {
        Self(number)
    }

    #[must_use]
    pub const fn number(self) -> u64 {
        self.0
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Debug for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl From<u64> for NodeId {
    fn from(number: u64) -> Self {
        Self(number)
    }
}

impl FromStr for NodeId {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        text.parse().map(Self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_round_trip_as_text_and_binary() {
        let id = MeetingId::from_uuid(Uuid::from_u128(0x0193_0000_0000_7000_8000_0000_0000_0001));
        assert_eq!(id.to_string().parse::<MeetingId>(), Ok(id));
        let json = serde_json::to_string(&id).expect("ids serialise");
        assert_eq!(serde_json::from_str::<MeetingId>(&json).expect("ids parse"), id);
        let bytes = bincode::serde::encode_to_vec(id, bincode::config::standard()).expect("ids encode");
        let (back, _): (MeetingId, usize) =
            bincode::serde::decode_from_slice(&bytes, bincode::config::standard()).expect("ids decode");
        assert_eq!(back, id);
    }

    #[test]
    fn invalid_ids_return_the_reason() {
        assert_eq!("room_1".parse::<MeetingId>(), Err(IdError::Prefix("meeting")));
        assert_eq!("meeting_1".parse::<MeetingId>(), Err(IdError::Digits("meeting")));
        assert_eq!("".parse::<UserId>(), Err(IdError::Text(261)));
    }
}
