//! Requests of a client.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::encryption::KeyMessage;
use crate::notes::NotesEdit;
use crate::participants::{SourceName, TrackInfo};
use crate::real_time_text::RealTimeTextUpdate;

/// The frame of a request.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RequestFrame {
    /// Protocol version, [`crate::VERSION`].
    pub v: u16,
    /// A number that increases with each request. The reply repeats it.
    pub id: u64,
    /// The request.
    #[serde(flatten)]
    pub request: Request,
}

/// A request of a client.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    /// Opens the session. Only `prepare` or `stand_by` may precede it. The reply is `joined`.
    Join {
        /// The room token from `POST /api/meeting/:id/join`.
        #[serde(default)]
        token: String,
        /// The id of the meeting that the token was issued for.
        #[serde(default)]
        meeting: String,
        /// Information about the client software, for troubleshooting.
        #[serde(default)]
        client: ClientInfo,
        /// Continues a current or previous session of the client, on this or another node. With the session's ticket as
        /// `token`, the node replies immediately, even without a quorum.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        resume: Option<ResumedSession>,
        /// The client can follow a redirect: a `NODE_FULL` error with a node in `to`. If set, a busy node redirects the
        /// client even before the node is full. Omit this field when following a redirect.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        redirect: bool,
        /// The client encrypts its media end to end. An encrypted meeting refuses other clients with `E2EE_REQUIRED`.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        e2ee: bool,
        /// The client waits for as long as it gets `queued`. Other clients get `NODE_FULL` after five seconds in a busy
        /// node's queue.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        queue: bool,
        /// The client joins again when its page is reloaded. Closing the page then counts as a lost connection, and the
        /// participant keeps their place for 30 seconds.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        rejoins: bool,
        /// As `limit` of the request `limit_roster`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        roster_limit: Option<u32>,
    },
    /// Asks for only a part of the roster once the meeting has more than 100 participants. The part has the client
    /// itself and the first `limit` participants of its room in this order: hosts, co-hosts, presenters, shared screens
    /// and spotlights; open microphones; raised hands; cameras; all others, oldest first. It also has the first `limit`
    /// raised hands, and as many hosts of any room. A participant who drops out of it is reported as `left`.
    LimitRoster {
        /// Omit it to get the whole roster, which is the default.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        limit: Option<u32>,
        /// Adds the first `limit` participants of any room whose names contain this text, ignoring case and accents.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        search: Option<String>,
    },
    /// Announces a join, so that the client can connect its media in advance with one `offer`. It needs no token: the
    /// client is not in the meeting, and no media flows before `join`, which must follow within ten minutes. The reply
    /// is `prepared`.
    Prepare {
        /// The id of a running meeting.
        meeting: String,
    },
    /// Makes this connection a standby for the session of another connection. The node replies `standing_by`, and sends
    /// `move` when that session's node is down. `join` can follow at any time; until then, send each new ticket in
    /// another `stand_by`. An `offer` establishes the media connection in advance, but no media flows before `join`.
    StandBy {
        /// The session's ticket, from `joined` or the latest `standbys`.
        ticket: String,
    },
    /// Negotiates the media connection. Can be sent without waiting for the reply to `join`, and after `prepare`
    /// or `stand_by`. The reply is `answer`.
    Offer {
        /// The session description (RFC 8866). A source can have up to three simulcast layers (RFC 8853), smallest
        /// first.
        sdp: String,
        /// The source that each sending m-line carries. If `joined` has `alternatives`, `screen` can be named a second
        /// time, for an m-line with the same picture in a more efficient codec. Neither may then have simulcast.
        tracks: Vec<OfferedTrack>,
        /// The mids of all slots, in the order in which they were added.
        slots: Vec<String>,
        /// A shared screen may change to any other codec that all video slots have, and back.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        alternatives: bool,
        /// While the participant may not unmute, Opus packets may have two frames, and media may be 30 ms later.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        bundled_audio: bool,
    },
    /// Adds a trickled ICE candidate (RFC 8838). The reply is `ok`.
    Candidate {
        /// The value of the candidate attribute. Empty or absent after the last candidate.
        #[serde(default)]
        candidate: String,
    },
    /// Sets the list of tracks that the client publishes, replacing the previous list. The reply `ok` follows when the
    /// cluster has stored the list.
    Publish {
        /// All published tracks.
        tracks: Vec<TrackInfo>,
    },
    /// Sets the tracks that the client subscribes to, replacing the previous setting. The reply is `ok`.
    Interest(Interest),
    /// Requests a keyframe for the track in a slot. The reply is `ok`.
    Keyframe {
        /// The mid of the slot.
        mid: String,
    },
    /// Raises or lowers the participant's hand. The reply `ok` follows when the cluster has stored the change.
    Hand {
        /// `true` to raise the hand, `false` to lower it.
        raised: bool,
    },
    /// Sets attributes of the participant: short named strings for applications to use. `null` removes an attribute,
    /// and omitted attributes are unchanged. The reply `ok` follows when the cluster has stored them.
    Attributes {
        /// The new values by name. All of the participant's attributes together can have at most 1024 bytes.
        attributes: BTreeMap<String, Option<String>>,
    },
    /// Sends a reaction to everyone in the meeting. The reply is `ok`.
    React {
        /// An emoji, such as 👍.
        reaction: String,
    },
    /// Sends a REST API request about this meeting as the participant. The reply is `response`. Writes are carried out
    /// sequentially, in the order of arrival.
    Rest {
        /// The HTTP method. Default: `GET`.
        #[serde(default = "get", skip_serializing_if = "is_get")]
        method: String,
        /// The path below `/api/meeting/MEETING_ID/`, such as `chat?limit=20` or `participants/PARTICIPANT_ID/role`.
        #[serde(default)]
        path: String,
        /// The body, if the request needs one.
        #[serde(default, skip_serializing_if = "Value::is_null")]
        body: Value,
        /// The value of the `Idempotency-Key` header, which makes retries safe.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        idempotency_key: Option<String>,
    },
    /// Tells others that the participant has started or stopped typing a chat message. Repeat it every few seconds
    /// while typing, because clients clear the indicator after 6 s and such notices can be lost. The reply is `ok`.
    Typing {
        /// Whether the participant is typing.
        #[serde(default = "yes")]
        active: bool,
        /// The recipient's participant id, if the message is private. Only that participant is notified.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        to: Option<String>,
    },
    /// Types instead of speaking, which needs the permission to unmute: see *Real-time text*. The others in the room
    /// receive a `real_time_text` notification. The reply is `ok`.
    RealTimeText(RealTimeTextUpdate),
    /// Sends application data, such as a pointer position, to all other participants or to one of them. They receive a
    /// `data` notification. The message is not stored and can be lost: see *Data messages*. The reply `ok` means that
    /// the node has forwarded it.
    Data {
        /// A topic of up to 64 characters, chosen by the application, such as `pointer`.
        topic: String,
        /// The content: any JSON value of up to 4,000 bytes.
        #[serde(default, skip_serializing_if = "Value::is_null")]
        payload: Value,
        /// The participant id of the only recipient.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        to: Option<String>,
    },
    /// Sends key messages for end-to-end encryption to participants in the same room, who receive each as an `e2ee`
    /// notification. They are not stored and can be lost. The reply `ok` means that the node has forwarded them.
    E2ee {
        /// At most 200 messages, of which at most 8 have no `to`.
        messages: Vec<KeyMessage>,
    },
    /// Opens a whiteboard. The reply is `ok`. `drawing` notifications then deliver its elements and all later changes.
    /// A client can have up to 4 whiteboards open. Opening one again resends all elements except those in `known`.
    OpenWhiteboard {
        /// The id of the whiteboard, from the `whiteboards` notification.
        whiteboard: String,
        /// For reopening after an interruption: the hashes of all elements that the client has, including deleted ones,
        /// computed as for the `checksum` of a `drawing`. The node does not resend these element versions, and lists
        /// the hashes that it does not recognise in `unknown`. The limit is 20,000 hashes; omit the field if there are
        /// more.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        known: Vec<u32>,
    },
    /// Ends the `drawing` notifications about a whiteboard. The reply is `ok`.
    CloseWhiteboard {
        /// The id of the whiteboard.
        whiteboard: String,
    },
    /// Draws on a whiteboard: adds, changes and deletes elements. The reply is `ok`. A newer version of an element from
    /// another participant takes precedence. Nodes store drawings about once a second. If any element is invalid,
    /// nothing is drawn and the reply names that element in `errors`; resend the other elements.
    Draw {
        /// The id of the whiteboard.
        whiteboard: String,
        /// The new versions of elements, in Excalidraw's format. The node reads `id`, `version`, `versionNonce` and
        /// `isDeleted`, and forwards all other fields. A change has a higher `version` and a random `versionNonce`.
        /// Between equal versions, the lower `versionNonce` wins.
        elements: Vec<Map<String, Value>>,
    },
    /// Opens the shared notes of the participant's room, and starts them if it has none. The reply is `ok`.
    /// `notes_update` notifications then deliver the whole document and all later changes, until `notes` names others.
    OpenNotes,
    /// Ends the `notes_update` notifications. The reply is `ok`.
    CloseNotes,
    /// Edits the open notes. The reply `ok` means that others see the edit, and `saved` in `notes_update` that it is
    /// stored. A refused edit changes nothing. Send at most 20 a second.
    EditNotes(NotesEdit),
    /// Turns to a page of the slides that are shown in the participant's room. The reply `ok` follows when the cluster
    /// has stored the change. Everyone then gets the page in `whiteboards`.
    TurnSlide {
        /// The id of the whiteboard that has the slides.
        whiteboard: String,
        /// The page, counted from 1.
        page: u16,
    },
    /// Leaves the meeting. The node replies `ok` and closes the connection.
    Leave,
    /// Keeps the connection open. The reply is `ok`.
    Ping,
}

fn get() -> String {
    "GET".to_owned()
}

fn is_get(method: &str) -> bool {
    method == "GET"
}

/// The session that a client continues.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ResumedSession {
    /// The id of the session, from its `joined`.
    pub session: String,
    /// The tracks that the client publishes. They replace those of the old session.
    #[serde(default)]
    pub tracks: Vec<TrackInfo>,
}

/// Information about the client software.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
pub struct ClientInfo {
    /// The name of the software, such as `plenary-web`.
    #[serde(default)]
    pub name: String,
    /// The version of the software.
    #[serde(default)]
    pub version: String,
}

/// The source that a sending m-line carries.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OfferedTrack {
    /// The mid of the m-line.
    pub mid: String,
    /// The source.
    pub source: SourceName,
}

/// The tracks that a client subscribes to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Interest {
    /// The video tracks.
    pub video: VideoInterest,
    /// Whether to receive audio. The node selects the loudest speakers.
    #[serde(default = "yes")]
    pub audio: bool,
}

impl Default for Interest {
    fn default() -> Self {
        Self { video: VideoInterest::default(), audio: true }
    }
}

const fn yes() -> bool {
    true
}

/// How the video tracks are selected.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "mode", rename_all = "snake_case")]
pub enum VideoInterest {
    /// The node selects them: first shared screens, then the most recent speakers, then everyone else.
    Speakers {
        /// The maximum number of video tracks.
        max: u16,
    },
    /// The client selects them: exactly these tracks, highest priority first.
    Tracks {
        /// The selected tracks; at most 64.
        tracks: Vec<WantedTrack>,
    },
}

impl Default for VideoInterest {
    fn default() -> Self {
        Self::Speakers { max: 25 }
    }
}

/// A video track that the client subscribes to, and its size on the client's screen.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WantedTrack {
    /// The publisher's participant id.
    pub participant: String,
    /// `camera` or `screen`.
    pub source: SourceName,
    /// The displayed width in device pixels, or 0 if unknown.
    #[serde(default)]
    pub width: u16,
    /// The displayed height in device pixels, or 0 if unknown.
    #[serde(default)]
    pub height: u16,
}
