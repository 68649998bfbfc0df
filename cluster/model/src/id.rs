//! Ids: opaque, prefixed, and sortable by creation time (UUIDv7).
//!
//! The text form is `<prefix>_<32 hex digits>`, for example `meeting_0193…`; binary encodings contain the 16 bytes. The
//! proposer of a record chooses the timestamp and the random part, never `apply`.

mod text;

use std::borrow::Cow;
use std::fmt;
use std::hash::Hash;
use std::marker::PhantomData;
use std::str::FromStr;

use schemars::{JsonSchema, Schema, SchemaGenerator};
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

/// A kind of record that has an [`Id`].
pub trait IdKind: Copy + Ord + Hash + Send + Sync + 'static {
    /// The start of the id's text form.
    const PREFIX: &'static str;
}

/// The id of a record of kind `K`. Declare a kind with [`crate::uuid_id!`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Id<K>(Uuid, PhantomData<K>);

impl<K: IdKind> Id<K> {
    pub const PREFIX: &'static str = K::PREFIX;

    #[must_use]
    pub const fn from_uuid(uuid: Uuid) -> Self {
        Self(uuid, PhantomData)
    }

    #[must_use]
    pub const fn uuid(&self) -> Uuid {
        self.0
    }
}

impl<K: IdKind> fmt::Display for Id<K> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}_{}", K::PREFIX, self.0.as_simple())
    }
}

impl<K: IdKind> fmt::Debug for Id<K> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl<K: IdKind> FromStr for Id<K> {
    type Err = IdError;

    fn from_str(text: &str) -> Result<Self, IdError> {
        let digits = text.strip_prefix(K::PREFIX).and_then(|rest| rest.strip_prefix('_'));
        let digits = digits.ok_or(IdError::Prefix(K::PREFIX))?;
        let uuid = Uuid::try_parse(digits).ok().filter(|_| digits.len() == 32);
        uuid.map(Self::from_uuid).ok_or(IdError::Digits(K::PREFIX))
    }
}

impl<K: IdKind> Serialize for Id<K> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            serializer.collect_str(self)
        } else {
            self.0.as_u128().serialize(serializer)
        }
    }
}

impl<'de, K: IdKind> Deserialize<'de> for Id<K> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if deserializer.is_human_readable() {
            String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
        } else {
            u128::deserialize(deserializer).map(|bits| Self::from_uuid(Uuid::from_u128(bits)))
        }
    }
}

impl<K: IdKind> JsonSchema for Id<K> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        String::schema_name()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        String::json_schema(generator)
    }
}

/// Declares an id type and its kind: `uuid_id!(PollId, PollIdKind, "poll")`.
#[macro_export]
macro_rules! uuid_id {
    ($(#[$doc:meta])* $name:ident, $kind:ident, $prefix:literal) => {
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum $kind {}

        impl $crate::IdKind for $kind {
            const PREFIX: &'static str = $prefix;
        }

        $(#[$doc])*
        pub type $name = $crate::Id<$kind>;
    };
}

uuid_id!(MeetingId, MeetingIdKind, "meeting");
uuid_id!(RoomId, RoomIdKind, "room");
uuid_id!(ParticipantId, ParticipantIdKind, "participant");
uuid_id!(
    /// Identifies one PeerConnection of a participant. A new PeerConnection is a new session.
    SessionId,
    SessionIdKind,
    "session"
);
uuid_id!(MessageId, MessageIdKind, "msg");
uuid_id!(PollId, PollIdKind, "poll");
uuid_id!(QuestionId, QuestionIdKind, "question");
uuid_id!(WhiteboardId, WhiteboardIdKind, "whiteboard");
uuid_id!(NotesId, NotesIdKind, "notes");
uuid_id!(RecordingId, RecordingIdKind, "recording");
uuid_id!(
    /// Identifies an API key.
    KeyId,
    KeyIdKind,
    "key"
);
uuid_id!(
    /// Identifies an invitation to create an account.
    InvitationId,
    InvitationIdKind,
    "invitation"
);
uuid_id!(MailId, MailIdKind, "mail");
uuid_id!(FileId, FileIdKind, "file");
uuid_id!(ObjectId, ObjectIdKind, "object");
uuid_id!(WebhookId, WebhookIdKind, "webhook");
uuid_id!(
    /// Identifies the delivery of an event to a webhook. Retries keep the id. A webhook's ids sort in event order.
    DeliveryId,
    DeliveryIdKind,
    "delivery"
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
