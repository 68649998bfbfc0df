//! Pushes: unsolicited notifications from a node.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::breakouts::BreakoutRooms;
use crate::captions::CaptionInfo;
use crate::chat::{ChatMessage, MessageReaction};
use crate::meetings::{MeetingSettings, MeetingState};
use crate::moderation::{Waiting, WaitingFor, WaitingPerson, WaitingRoomMessage};
use crate::nodes::{MoveReason, Resumption, StandbyNode};
use crate::notes::{NotesInfo, NotesUpdate};
use crate::participants::{RosterChange, SourceName};
use crate::polls::PollList;
use crate::quality::ConnectionChange;
use crate::questions::QuestionList;
use crate::reactions::ReactionCount;
use crate::real_time_text::RealTimeTextInfo;
use crate::recordings::{ConsentList, RecordingList};
use crate::reply::{IceServer, PoolSize};
use crate::streams::StreamNotice;
use crate::whiteboards::{Drawing, WhiteboardInfo};

/// The frame of a push.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct PushFrame {
    /// Protocol version.
    pub v: u16,
    /// The number of this push on the connection: 1, 2, 3 and so on.
    pub seq: u64,
    /// The notification.
    #[serde(flatten)]
    pub push: Push,
}

/// A notification from a node.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Push {
    /// Participants joined, changed or left.
    Roster {
        /// The revision of the directory after the changes.
        revision: u64,
        /// If true, `changes` is the complete roster and replaces the old one.
        #[serde(default)]
        reset: bool,
        /// The changes, in order.
        changes: Vec<RosterChange>,
        /// The number of participants in the client's room, if `limit_roster` leaves out anyone in the meeting.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        total: Option<u32>,
    },
    /// The node is busy, and the `join` waits in its queue. Repeated every two seconds, if `join` had `queue`.
    Queued {
        /// At most this many people of the meeting are ahead.
        ahead: u32,
    },
    /// Whether the node is overloaded, and therefore sends the client smaller video or pauses some. Audio continues.
    Busy {
        /// While true, `paused` does not mean that the client's connection is weak.
        busy: bool,
    },
    /// The listed slots now show a different track. All other slots are unchanged.
    Slots {
        /// The changed slots.
        slots: Vec<SlotAnnouncement>,
    },
    /// The listed slots, and no others, are about to switch to another track. The node waits for a keyframe of the new
    /// track and then sends `slots`, unless a later message cancels the switch. To avoid showing video under the wrong
    /// name in the meantime, display only frames that are known to belong to the old track.
    Switching {
        /// The mids of the slots.
        mids: Vec<String>,
    },
    /// The node needs only the listed simulcast layers of a source. Stop sending the other layers, and do not exceed
    /// the listed bitrates: no subscriber has bandwidth for more. Until the first such message, a client sends all
    /// layers at bitrates of its choice.
    Layers {
        /// The source.
        source: SourceName,
        /// The RIDs of the layers from the client's offer (RFC 8852). Empty if the source is sent as a single stream.
        rids: Vec<String>,
        /// If the source has two m-lines, the mids of those to send. Each counts as a layer.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        mids: Vec<String>,
        /// The maximum useful bitrate of each layer, or of the single stream, in bits per second. 0 means no limit.
        #[serde(default)]
        bitrates: Vec<u32>,
    },
    /// The listed video tracks are paused, because the client has too little bandwidth for both them and audio, or the
    /// node is `busy`. They resume automatically. The list is complete: any other track is not paused.
    Paused {
        /// The paused tracks.
        pictures: Vec<PausedPicture>,
    },
    /// The client is subscribed to the listed tracks, but its offer does not include their codecs. To receive the
    /// tracks, send a new offer with those codecs. The list is complete: all other tracks are supported.
    Unsupported {
        /// The unsupported tracks.
        tracks: Vec<UnsupportedTrack>,
    },
    /// The client needs more slots. Send a new offer with the given number of slots.
    Pool(Pool),
    /// The participants who are speaking, loudest first.
    Speakers {
        /// Participant ids.
        speakers: Vec<String>,
    },
    /// The media connection of the client is established: ICE and DTLS are complete on the node.
    MediaConnected,
    /// The node receives no packets from the client any more, perhaps because the client's address has changed. Send
    /// an offer with an ICE restart (RFC 8445 §9) within a few seconds to continue the session on another network
    /// path.
    MediaSilent,
    /// Connections of participants in the client's room, including its own, have become weak or have recovered. After
    /// `joined`, assume that all connections are good: the node then lists the weak ones. A participant who leaves the
    /// room is listed as recovered.
    ConnectionQuality {
        /// The connections that have changed.
        changes: Vec<ConnectionChange>,
    },
    /// The number of viewers, who watch the meeting without taking part and are not in the roster. Assume 0 until this
    /// message first arrives.
    Audience {
        /// The number of viewers on all nodes.
        size: u32,
    },
    /// The client has to wait until a host admits it or the meeting starts. The reply to `join` follows after that.
    /// This message is repeated every 15 s, and when a host has written to the waiting room.
    Waiting(Waiting),
    /// The people in the waiting room. Only hosts and co-hosts receive this. To admit people, use `POST
    /// /api/meeting/:id/waiting-room/admit`.
    WaitingRoom {
        /// Everyone in the waiting room, longest waiting first; at most 100 people.
        people: Vec<WaitingPerson>,
        /// The number of people who are not included in `people`.
        #[serde(default, skip_serializing_if = "is_zero")]
        more: u32,
        /// The hosts' message to the waiting room.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        message: Option<WaitingRoomMessage>,
    },
    /// The people whom a host has removed and blocked. Only hosts and co-hosts receive this. To unblock one, use
    /// `DELETE /api/meeting/:id/blocked/:participant_id`.
    Blocked {
        /// The blocked people; at most 100.
        people: Vec<WaitingPerson>,
    },
    /// Someone could not join, because the meeting has reached its participant limit. Only hosts and co-hosts receive
    /// this, at most a few times a minute.
    MeetingFull {
        /// The limit.
        max_participants: u32,
    },
    /// The meeting settings that affect all participants. Sent after `joined`, and whenever they change.
    Settings(MeetingSettings),
    /// A host muted one of the client's sources, or asks the participant to unmute it. Participants can unmute
    /// themselves unless `settings` forbids it. The node also sends `muted: true` if a `publish` includes a track that
    /// the participant may not send. In that case, the node has muted the track or dropped the screen share.
    Mute {
        /// The source.
        source: SourceName,
        /// `true` if the source was muted, `false` if the participant is asked to unmute it.
        muted: bool,
    },
    /// A host muted everyone. A source that is on also gets `mute`. This push is for one that is muted only for the moment,
    /// as during a telephone call: it must not come back on.
    MuteAll {
        /// The source.
        source: SourceName,
    },
    /// A new room token, sent because tokens expire after ten minutes. A client that loses its connection can join
    /// again with it as the same participant.
    Token {
        /// The room token.
        access_token: String,
    },
    /// New data for resuming this session on another node, which replaces the `resume` field of `joined`. Sent when the
    /// nodes have changed, and before the ticket expires.
    Standbys(Resumption),
    /// Continue the session on another node: open a connection there, or use the standby connection, and send `join`
    /// with `resume`. Keep the current session until the new one has media.
    Move {
        /// The reason for the move.
        reason: MoveReason,
        /// The node to go to. If absent, choose the first standby that answers.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        to: Option<StandbyNode>,
    },
    /// New credentials for the TURN servers, sent before the old ones expire. Pass them to the PeerConnection with
    /// `setConfiguration`; it uses them from its next ICE restart on. Not sent if the cluster has no TURN servers.
    IceServers {
        /// All servers, as in `joined`.
        ice_servers: Vec<IceServer>,
    },
    /// People were invited to the meeting.
    Invited {
        /// The names of the invited people.
        names: Vec<String>,
    },
    /// A new chat message. Earlier messages are at `GET /api/meeting/:id/chat`.
    Message(ChatMessage),
    /// A chat message was edited or deleted. Replace the message that has the same id.
    MessageChanged(ChatMessage),
    /// The reactions to a chat message have changed.
    MessageReactions {
        /// The id of the message.
        id: String,
        /// The revision of the directory after the change.
        revision: u64,
        /// All reactions to the message.
        reactions: Vec<MessageReaction>,
    },
    /// A participant has started or stopped typing a chat message. Clear the indicator after 6 s, or when the message
    /// arrives.
    Typing {
        /// The participant id.
        participant: String,
        /// Whether the participant is currently typing.
        active: bool,
        /// If true, the participant is typing a private message to this client.
        #[serde(default)]
        private: bool,
    },
    /// Polls were created or changed, or received votes. Votes are batched into a few updates a second. To vote, use
    /// `PUT /api/meeting/:id/polls/:poll_id/vote`.
    Polls(PollList),
    /// Questions to the hosts were asked, changed or upvoted. To ask a question, use `POST /api/meeting/:id/questions`.
    Questions(QuestionList),
    /// The breakout rooms or their settings have changed. Participants in a breakout room see, hear and chat with only
    /// that room. To enter a room, use `POST /api/meeting/:id/breakout-rooms/enter`.
    BreakoutRooms(BreakoutRooms),
    /// Application data that another participant sent with a `data` request.
    Data(DataMessage),
    /// A key message that another participant in the same room sent with an `e2ee` request.
    E2ee {
        /// The sender's participant id.
        from: String,
        /// The content.
        data: String,
    },
    /// The whiteboards that the client may see. Sent after `joined` if there are any, and whenever one of them changes. The list
    /// is complete. To see what is on a whiteboard, use `open_whiteboard`.
    Whiteboards {
        /// The whiteboards, oldest first.
        whiteboards: Vec<WhiteboardInfo>,
    },
    /// New and changed elements of a whiteboard that the client has opened. Intermediate versions are skipped when
    /// people draw quickly.
    Drawing(Drawing),
    /// The shared notes of the participant's room. Sent after `joined` if there are any, and whenever they start, end,
    /// or are shown or hidden. To see their text, use `open_notes`.
    Notes {
        /// Absent if the room has none.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        notes: Option<NotesInfo>,
    },
    /// The content and the changes of the notes that the client has opened.
    NotesUpdate(NotesUpdate),
    /// Recordings have started, changed or ended, or the participant's recording consent has changed. Also sent after
    /// `joined` unless it would be empty. The list is complete.
    Recordings(RecordingList),
    /// The recording consent of the participants. Only hosts and co-hosts receive this. The lists are complete.
    Consents(ConsentList),
    /// The live stream has started, changed or stopped, or a consent to it has changed. Also sent after `joined` if a
    /// stream is running.
    Stream(StreamNotice),
    /// New captions from the client's room. Earlier lines are at `GET /api/meeting/:id/captions`.
    Captions {
        /// The new lines, in order.
        captions: Vec<CaptionInfo>,
    },
    /// Earlier captions were deleted. The remaining ones are at `GET /api/meeting/:id/captions`.
    CaptionsChanged,
    /// Another participant in the room types instead of speaking. Show the text as it changes, and announce only
    /// finished lines to screen readers.
    RealTimeText(RealTimeTextInfo),
    /// People in the same room reacted. Show each reaction for a few seconds.
    Reactions {
        /// The reactions collected over about half a second.
        reactions: Vec<ReactionCount>,
    },
    /// The state of the meeting has changed.
    Meeting {
        /// The new state.
        state: MeetingState,
    },
    /// The node is about to close the connection.
    Closed(Close),
}

/// The track that a slot shows.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct SlotAnnouncement {
    /// The mid of the slot.
    pub mid: String,
    /// A counter that increases with every announcement for this slot.
    pub generation: u32,
    /// The publisher's participant id. Absent if the slot is empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub participant: Option<String>,
    /// The source of the track. Absent if the slot is empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<SourceName>,
    /// The RTP timestamp of the first packet of this track in the slot. Change the name on the video when a frame with
    /// this or a later timestamp (modulo 2^32) is displayed. Absent if the slot is empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rtp_timestamp: Option<u32>,
}

/// A video track that is paused.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PausedPicture {
    /// The publisher's participant id.
    pub participant: String,
    /// The source of the track.
    pub source: SourceName,
}

/// A track that the client can't decode.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct UnsupportedTrack {
    /// The publisher's participant id.
    pub participant: String,
    /// The source of the track.
    pub source: SourceName,
    /// The SDP name of the track's codec, such as `H265`.
    pub codec: String,
}

/// A message between applications.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct DataMessage {
    /// The sender's participant id.
    pub participant: String,
    /// The topic, chosen by the application.
    pub topic: String,
    /// The content.
    #[serde(default)]
    pub payload: Value,
    /// The sequence number of the sender's broadcasts, starting at 1 after each `join`. A gap means that messages were
    /// dropped. Absent in private messages.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<u32>,
}

const fn is_zero(number: &u32) -> bool {
    *number == 0
}

impl From<WaitingFor> for Waiting {
    fn from(what: WaitingFor) -> Self {
        Self { what, hosts: Vec::new(), message: None, standbys: Vec::new() }
    }
}

/// The number of slots that the client needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Pool {
    /// The number of slots needed, which is never less than in the last offer.
    pub size: PoolSize,
}

/// Why the node closes a connection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Close {
    /// The reason: `left`, `meeting_ended`, `session_replaced`, `session_continued`, `removed`, `media_failed`,
    /// `too_slow`, `shutting_down` or an error code.
    pub code: String,
    /// A human-readable explanation.
    pub message: String,
    /// Whether the client can try to join again.
    pub rejoin: bool,
}
