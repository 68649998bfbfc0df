//! Keys, rooms and clients of LiveKit's protocol.
//!
//! A room lasts only while its meeting runs, and a client's data only as long as its session. So neither reaches an
//! archive. Only queued webhook events keep a copy, from which erasure removes it.

mod announcements;
mod clients;
mod dispatches;
pub(crate) mod rejection;
mod rooms;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::Arc;

use uuid::Uuid;

use crate::format::{enum_layout, struct_layout};
use crate::model::{
    AgentJob, Author, Dispatch, KeyId, LiveKitClient, LiveKitKey, LiveKitRoom, MeetingId, ParticipantId,
    PublishedTrack, SessionId, TenantId, UserId,
};
use crate::state::{
    Applied, FeatureCommand, Growth, Hooks, LiveKitRejection, NewMeeting, Properties, Rejection, Secret, State,
};

/// The maximum size of the metadata and attributes of a client, and of the metadata of a room and its dispatches, in
/// bytes. With the rest of its record, each has to fit into one value of the store (32 KiB).
pub const LIVEKIT_METADATA_BYTES_MAX: usize = 16 * 1024;

/// The maximum number of keys of a tenant.
pub const LIVEKIT_KEYS_MAX: usize = 100;

pub(crate) const HOOKS: Hooks = Hooks { due: announcements::overdue_tracks, ..Hooks::NONE };

/// A command for LiveKit's protocol.
#[derive(Debug, Clone, PartialEq)]
pub enum LiveKitCommand {
    CreateKey(LiveKitKey),
    RevokeKey {
        tenant: TenantId,
        key: KeyId,
    },
    /// Replaces the secret of a key with its encrypted form.
    SealSecret {
        key: KeyId,
        sealed: Vec<u8>,
    },
    /// Creates and starts the meeting of a room, unless the tenant has a room of that name.
    OpenRoom {
        room: Arc<LiveKitRoom>,
        meeting: Arc<NewMeeting>,
    },
    SetRoomMetadata {
        meeting: MeetingId,
        metadata: String,
    },
    /// Ends a meeting, if it has been empty for its room's timeout.
    EndIdleRoom {
        meeting: MeetingId,
    },
    ChangeClient {
        meeting: MeetingId,
        participant: ParticipantId,
        session: SessionId,
        change: ClientChange,
    },
    ChangeDispatch {
        meeting: MeetingId,
        dispatch: Uuid,
        change: DispatchChange,
    },
    /// `None` keeps a value.
    SetRoomTimeouts {
        meeting: MeetingId,
        empty: Option<u32>,
        departure: Option<u32>,
    },
    /// Tells the webhooks about the tracks that a participant has not published again in time after reconnecting.
    ExpireTracks {
        meeting: MeetingId,
        participant: ParticipantId,
    },
}

/// A change to a [`LiveKitClient`].
#[derive(Debug, Clone, PartialEq)]
pub enum ClientChange {
    /// Adds the record to a new session, which makes it visible to the other LiveKit clients.
    Introduce(Arc<LiveKitClient>),
    /// `None` keeps a value, and an empty attribute is removed.
    Update {
        metadata: Option<String>,
        attributes: BTreeMap<String, String>,
        permissions: Option<Arc<[u8]>>,
    },
    /// Replaces the published tracks, each with its description.
    Publish {
        tracks: Vec<(PublishedTrack, Arc<[u8]>)>,
        is_encrypted: bool,
    },
    SetSubscribers(Option<Arc<[u8]>>),
    /// The client leaves, because it has been sent to another room.
    MoveOut,
}

/// A change to a [`Dispatch`].
#[derive(Debug, Clone, PartialEq)]
pub enum DispatchChange {
    Create {
        agent_name: String,
        metadata: String,
    },
    Delete,
    /// Reserves the dispatch for a job, so that only one worker is asked at a time.
    Claim {
        job: Uuid,
    },
    /// Keeps the claim for good, or gives it up.
    Settle {
        job: Uuid,
        is_accepted: bool,
    },
}

enum_layout!(LiveKitCommand {
    0 since 3: CreateKey(key),
    1 since 3: RevokeKey { tenant, key },
    2 since 3: OpenRoom { room, meeting },
    3 since 3: SetRoomMetadata { meeting, metadata },
    4 since 3: EndIdleRoom { meeting },
    5 since 3: ChangeClient { meeting, participant, session, change },
    6 since 3: ChangeDispatch { meeting, dispatch, change },
    7 since 4: SealSecret { key, sealed },
    8 since 4: SetRoomTimeouts { meeting, empty, departure },
    9 since 4: ExpireTracks { meeting, participant },
});
enum_layout!(ClientChange {
    0 since 3: Introduce(client),
    1 since 3: Update { metadata, attributes, permissions },
    2 since 3: Publish { tracks, is_encrypted },
    3 since 3: SetSubscribers(subscribers),
    4 since 4: MoveOut,
});
enum_layout!(DispatchChange {
    0 since 3: Create { agent_name, metadata },
    1 since 3: Delete,
    2 since 3: Claim { job },
    3 since 3: Settle { job, is_accepted },
});
struct_layout!(LiveKitKey { id, tenant, name, plain_secret, created_at, created_by } since 4 { sealed_secret, restricts_creation });
struct_layout!(LiveKitRoom { name, key, empty_timeout, departure_timeout, metadata, dispatches });
struct_layout!(Dispatch { id, agent_name, metadata, job });
struct_layout!(AgentJob { id, claimed_at, is_accepted });
struct_layout!(LiveKitClient { is_agent, metadata, attributes, permissions, tracks, subscribers, is_encrypted }
    since 4 { protocol });

impl FeatureCommand for LiveKitCommand {
    fn meeting(&self) -> Option<MeetingId> {
        None
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::CreateKey(key) => Properties::audited("livekit_key.create").creates(key.id.uuid()),
            Self::RevokeKey { .. } => Properties::audited("livekit_key.revoke").frees_space(),
            Self::OpenRoom { meeting, .. } => Properties::audited_in("meeting.create", meeting.id),
            Self::SealSecret { .. }
            | Self::EndIdleRoom { .. }
            | Self::ExpireTracks { .. }
            | Self::ChangeClient { change: ClientChange::MoveOut, .. } => Properties::default().frees_space(),
            Self::ChangeDispatch { meeting, change: DispatchChange::Create { .. }, .. } => {
                Properties::audited_in("agent.dispatch", *meeting)
            }
            Self::SetRoomMetadata { .. }
            | Self::SetRoomTimeouts { .. }
            | Self::ChangeClient { .. }
            | Self::ChangeDispatch { .. } => Properties::default(),
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the others add no content")]
    fn growth(&self) -> Option<Growth<'_>> {
        match self {
            Self::OpenRoom { meeting, .. } => Some(Growth::Meeting(meeting)),
            Self::SetRoomMetadata { meeting, metadata } if !metadata.is_empty() => Some(Growth::Content(*meeting)),
            Self::ChangeDispatch { meeting, change: DispatchChange::Create { .. }, .. } => {
                Some(Growth::Content(*meeting))
            }
            Self::ChangeClient { meeting, change: ClientChange::Update { metadata, attributes, .. }, .. }
                if metadata.is_some() || attributes.values().any(|value| !value.is_empty()) =>
            {
                Some(Growth::Content(*meeting))
            }
            _ => None,
        }
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::CreateKey(key) => {
                if state.livekit_keys().filter(|other| other.tenant == key.tenant).count() >= LIVEKIT_KEYS_MAX {
                    return Err(LiveKitRejection::TooManyKeys.into());
                }
                state.livekit_keys.insert(key.id, LiveKitKey { created_at: state.now, ..key.clone() });
            }
            Self::RevokeKey { tenant, key } => {
                state.livekit_key(*key).filter(|key| key.tenant == *tenant).ok_or(Rejection::KeyNotFound)?;
                state.remove_livekit_key(tenant, *key);
                state.remove_maker(Secret::LiveKitKey(*key));
            }
            Self::SealSecret { key, sealed } => {
                let plain = state.livekit_key(*key).ok_or(Rejection::KeyNotFound)?.clone();
                let sealed = LiveKitKey { plain_secret: String::new(), sealed_secret: Some(sealed.clone()), ..plain };
                state.livekit_keys.insert(*key, sealed);
                // Purges the earlier log entries and rows, which have the secret.
                state.forgot_at = state.revision;
            }
            Self::OpenRoom { room, meeting } => state.open_livekit_room(room, meeting)?,
            Self::SetRoomMetadata { meeting, metadata } => state.set_room_metadata(*meeting, metadata)?,
            Self::EndIdleRoom { meeting } => state.end_idle_room(*meeting)?,
            Self::ChangeClient { meeting, participant, session, change } => {
                state.change_client(*meeting, *participant, *session, change)?;
            }
            Self::ChangeDispatch { meeting, dispatch, change } => {
                state.change_dispatch(*meeting, *dispatch, change)?;
            }
            Self::SetRoomTimeouts { meeting, empty, departure } => {
                state.set_room_timeouts(*meeting, *empty, *departure)?;
            }
            Self::ExpireTracks { meeting, participant } => {
                if let Some(unchanged) = state.participants.get(&(*meeting, *participant)).cloned() {
                    state.announce(&unchanged);
                }
            }
        }
        Ok(Applied::Done)
    }
}

impl State {
    #[must_use]
    pub fn livekit_key(&self, id: KeyId) -> Option<&LiveKitKey> {
        self.livekit_keys.get(&id)
    }

    /// The keys of all tenants, oldest first.
    pub fn livekit_keys(&self) -> impl Iterator<Item = &LiveKitKey> {
        self.livekit_keys.values()
    }

    /// Also ends the streams and the watch links of its egresses.
    pub(crate) fn remove_livekit_key(&mut self, tenant: &TenantId, id: KeyId) {
        self.livekit_keys.remove(&id);
        self.stop_streams_of_key(id);
        for secret in self.recorded_secrets(tenant, &UserId::of_application(id)).collect::<Vec<_>>() {
            if let Secret::WatchLink(meeting) = secret {
                self.revoke_watch_link(meeting);
            }
        }
    }
}
