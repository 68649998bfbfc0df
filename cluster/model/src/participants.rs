//! Participants of meetings, and their sessions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    LiveKitClient, MeetingId, NodeId, ParticipantId, Pseudonym, PublishedTrack, RoomId, SessionId, Source, Timestamp,
    UserId,
};

/// How far a webinar's attendee has come on the way to the stage.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StageStatus {
    /// A host has invited them. That alone reveals them to nobody.
    Invited,
    /// They have accepted, and may use their microphone and camera.
    Accepted,
}

/// A participant's role. `plenary-directory` defines the permissions of each.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// Has full control of the meeting.
    Host,
    /// Assists the host.
    CoHost,
    /// May present.
    Presenter,
    Attendee,
}

impl Role {
    /// Whether the role may moderate the meeting: hosts and co-hosts may.
    #[must_use]
    pub const fn can_moderate(self) -> bool {
        matches!(self, Self::Host | Self::CoHost)
    }
}

/// What a participant's latest join link gave them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LinkGrant {
    /// Hosts can change the participant's role. Their choice stays until a link has another role than this one.
    pub role: Role,
    /// The application has sent them as a guest.
    pub is_guest: bool,
    pub skips_waiting_room: bool,
}

/// The connection status of a participant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ParticipantStatus {
    /// Invited, and has not joined yet.
    Invited,
    /// Has received a room token and not opened a session yet.
    Joining,
    /// Has a session.
    Connected,
    /// Has lost the session and may resume it.
    Reconnecting,
    /// Has left.
    Left,
    /// Was removed and blocked by a host, and can't rejoin unless unblocked or invited again.
    Removed,
    /// Is in the waiting room.
    Waiting,
}

/// Why a participant is no longer in a meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Departure {
    /// They chose to leave.
    Left,
    /// They lost their session, and did not return in time.
    TimedOut,
    /// They were removed, or sent to the waiting room.
    Removed,
    MeetingEnded,
    /// They were moved to another meeting.
    Moved,
}

/// The device that a participant joined with. The client reports its platform and browser.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Device {
    /// The platform, such as `web`.
    pub platform: String,
    /// The browser, such as `chrome`.
    pub browser: String,
    /// For a WHIP or WHEP client or a second device, the user whose token it joined with. It is a separate participant.
    pub owner: Option<UserId>,
    /// The pseudonym of a guest's network address; different in each meeting. It groups the participant records that
    /// one guest creates by joining repeatedly.
    pub network: Option<Pseudonym>,
    /// Whether the token said that its user is a guest, although the user id does not show it.
    pub has_guest_user: bool,
    /// Whether the name is [typed](crate::NameSource::Typed).
    pub has_typed_name: bool,
    /// Whether the participant is a caller. No request can set this, unlike `platform`.
    pub is_telephone: bool,
    /// The pseudonym of a caller's number; different in each meeting. `None` if the number is withheld.
    pub number: Option<Pseudonym>,
}

impl Device {
    /// The platform of a second device. Only the API sets `owner`, so no client can claim to be one.
    pub const SECOND: &'static str = "second device";

    /// Whether it has joined in addition to its owner's own client.
    #[must_use]
    pub fn is_second(&self) -> bool {
        self.owner.is_some() && self.platform == Self::SECOND
    }
}

/// One PeerConnection of a participant on one node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Session {
    pub id: SessionId,
    /// The node that serves the session.
    pub node: NodeId,
    /// The node's epoch when the session opened. When the node gets a new epoch, the session is lost.
    pub node_epoch: u64,
    /// The media worker that serves the session.
    pub worker: u16,
    /// The published tracks, ordered by source.
    pub tracks: Vec<PublishedTrack>,
    pub opened_at: Timestamp,
    /// Set if the client speaks LiveKit's protocol.
    pub livekit: Option<Arc<LiveKitClient>>,
}

/// A session that was lost although the participant did not leave.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LostSession {
    pub id: SessionId,
    /// When the session was lost.
    pub at: Timestamp,
}

/// A period in which a participant was not in the main room: either away from the meeting, or in breakout rooms.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Absence {
    /// When they left.
    pub from: Timestamp,
    /// When they returned.
    pub to: Timestamp,
}

/// A connected client that waits to be admitted or for the meeting to start.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WaitingClient {
    pub id: SessionId,
    /// The node that the client is connected to.
    pub node: NodeId,
}

/// Activity statistics of a participant. Durations are in milliseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Activity {
    /// Time with a session.
    pub connected: u64,
    /// Time with an unmuted camera.
    pub camera: u64,
    /// Time with an unmuted microphone.
    pub microphone: u64,
    /// Number of sent chat messages, without private ones.
    pub messages: u32,
    /// Number of raised hands, reactions, votes and questions, excluding anonymous ones. Capped at
    /// [`Self::MAX_CONTRIBUTIONS`].
    pub contributions: u32,
    /// The numbers of raised hands and of reactions, each with the same cap. They are counted only for a learning
    /// platform that has asked for them.
    pub hands: u8,
    pub reactions: u8,
    /// When the durations were last updated.
    pub counted: Timestamp,
}

impl Activity {
    /// The cap on counted contributions; more would not affect any statistic. Without the cap, every reaction would
    /// rewrite the participant's record.
    pub const MAX_CONTRIBUTIONS: u32 = 5;

    /// Returns the statistics with one more contribution (raised hand, reaction, vote or question).
    #[must_use]
    pub fn with_contribution(self) -> Self {
        Self { contributions: (self.contributions + 1).min(Self::MAX_CONTRIBUTIONS), ..self }
    }

    /// The statistics at `now`, assuming that `session` has not changed since the last update.
    #[must_use]
    pub fn until(self, now: Timestamp, session: Option<&Session>) -> Self {
        let passed = if session.is_some() { now.millis_since(self.counted) } else { 0 };
        let with = |source| if session.is_some_and(|session| session.sends(source)) { passed } else { 0 };
        Self {
            connected: self.connected + passed,
            camera: self.camera + with(Source::Camera),
            microphone: self.microphone + with(Source::Microphone),
            counted: now,
            ..self
        }
    }
}

impl Session {
    /// Whether an unmuted track with the type of this source is published.
    #[must_use]
    pub fn sends(&self, source: Source) -> bool {
        self.tracks.iter().any(|track| track.source.first() == source.first() && !track.muted)
    }
}

/// Marks a participant as acting host, with the rights of a co-host, while the host is absent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Succession {
    /// When the participant was appointed.
    pub since: Timestamp,
    /// Their previous role, which is restored when a host returns.
    pub previous_role: Role,
}

/// A person's membership in one meeting. A signed-in user has one record per meeting; a guest gets a new one with each
/// join.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Participant {
    pub id: ParticipantId,
    pub meeting: MeetingId,
    /// The user id; `None` for guests. See also [`UserId::of_address`].
    pub user: Option<UserId>,
    /// The email address that the invitation was sent to, if any.
    pub email: Option<String>,
    /// The display name, 1 to 100 characters.
    pub name: String,
    pub role: Role,
    pub status: ParticipantStatus,
    pub device: Device,
    /// When the record was created, by an invitation or a join.
    pub added_at: Timestamp,
    /// When they first connected.
    pub joined_at: Option<Timestamp>,
    /// When they last left.
    pub left_at: Option<Timestamp>,
    /// Why they last left. Cleared when they connect again, and unknown before cluster version 4.
    pub departure: Option<Departure>,
    /// The current session, while connected.
    pub session: Option<Session>,
    /// The waiting client, if one is connected.
    pub wait: Option<WaitingClient>,
    /// The lost session, while reconnecting.
    pub lost: Option<LostSession>,
    /// The session that the participant last left. Its client can still resume it.
    pub ended: Option<SessionId>,
    /// The earlier session that the latest session resumed. Kept because the client may miss the response and retry.
    pub predecessor: Option<SessionId>,
    pub activity: Activity,
    /// When they raised their hand; `None` while it is lowered.
    pub hand_raised_at: Option<Timestamp>,
    /// When they were spotlighted; `None` if they are not.
    pub spotlighted_at: Option<Timestamp>,
    /// The attributes that applications have set, by name.
    pub attributes: BTreeMap<String, String>,
    /// When the participant joined, if they have not connected since. The join is undone if they don't connect in time.
    pub awaited_since: Option<Timestamp>,
    /// Set while the participant is acting host.
    pub succession: Option<Succession>,
    /// The role to restore when the occurrence ends. Set if the current role is temporary: the participant was promoted
    /// from acting host, or was given the role by a host who was promoted that way.
    pub reverts_to: Option<Role>,
    /// Whether a host has let this participant unmute while attendees may not. Cleared when a host mutes them.
    pub may_unmute: bool,
    /// The same for the camera.
    pub may_use_camera: bool,
    /// Set while an attendee is invited on stage, or has accepted.
    pub stage: Option<StageStatus>,
    /// Set for an application's user, who comes with a join link.
    pub link: Option<LinkGrant>,
    /// When they registered, if their registration is approved.
    pub registered_at: Option<Timestamp>,
    /// Whether a host has allowed this participant to write captions.
    pub may_caption: bool,
    /// The sources that hosts have muted since the client last published its tracks. A client that resumes its session
    /// may not know about these mutes yet.
    pub muted: BTreeSet<Source>,
    /// Whether a host removed the participant without blocking them. If so, any waiting room applies to them again.
    pub was_removed: bool,
    /// The occurrence to which only a host can admit them: they were moved to the waiting room, or were about to enter
    /// when the password changed. Cleared when they connect.
    pub sent_to_wait_in: Option<u32>,
    /// When their admission lapsed, because everybody had left. Cleared when they connect again.
    pub lapsed_at: Option<Timestamp>,
    /// How many times the participant was removed from the meeting. Each removal invalidates their rejoin tokens.
    pub removals: u32,
    /// The invitations (user ids or email addresses) that were revoked when they were blocked. Unblocking restores
    /// them.
    pub revoked: Vec<String>,
    /// Their current breakout room; `None` in the main room, and while they are not visible in the meeting.
    pub room: Option<RoomId>,
    /// Their assigned breakout room. They are moved there when the rooms open, and when they rejoin.
    pub assigned_room: Option<RoomId>,
    /// When they asked a host to come to their breakout room.
    pub asked_for_help_at: Option<Timestamp>,
    /// Whether the person's data was erased.
    pub is_erased: bool,
    /// If the person was blocked at the time of their erasure, the pseudonyms of their user id and email addresses.
    /// These keep the block in force until a host lifts it.
    pub blocked_as: Vec<Pseudonym>,
    /// Whether a host blocked them before they first connected, rather than only denying them entry.
    pub is_blocked_before_entry: bool,
    /// Whether they were absent when a webinar stopped hiding its attendees, and have not connected since.
    pub stays_hidden: bool,
    /// Log index of the last change to this record.
    pub revision: u64,
}

impl Participant {
    /// The user id, if it belongs to an account.
    #[must_use]
    pub fn account(&self) -> Option<&UserId> {
        self.user.as_ref().filter(|user| user.address().is_none())
    }

    /// The id under which this record is exported and erased. `None` for an anonymous guest.
    #[must_use]
    pub fn person(&self) -> Option<UserId> {
        let owner = self.device.owner.as_ref().filter(|owner| owner.address().is_none());
        self.account().or(owner).cloned().or_else(|| UserId::of_address(self.email.as_ref()?))
    }

    /// Their identity, if they have joined with a LiveKit access token.
    #[must_use]
    pub fn application_identity(&self) -> Option<&str> {
        self.user.as_ref()?.application_identity()
    }

    /// What their LiveKit client has added to the current session.
    #[must_use]
    pub fn livekit(&self) -> Option<&LiveKitClient> {
        self.session.as_ref()?.livekit.as_deref()
    }

    /// The role that a host or an invitation assigned. Access to stored data depends on it, not on [`Self::role`].
    #[must_use]
    pub fn assigned_role(&self) -> Role {
        self.reverts_to.or_else(|| self.succession.map(|succession| succession.previous_role)).unwrap_or(self.role)
    }

    /// Whether the participant can moderate the live occurrence only because of a temporary role.
    #[must_use]
    pub fn is_stand_in(&self) -> bool {
        self.role.can_moderate() && !self.assigned_role().can_moderate()
    }
}
