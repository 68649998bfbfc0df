//! Keeps a client informed about its room and the participants in it.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use livekit_protocol::participant_info::State as Status;
use livekit_protocol::signal_response::Message as Response;
use livekit_protocol::{
    ConnectionQuality, ConnectionQualityInfo, ConnectionQualityUpdate, DisconnectReason, ParticipantInfo,
    ParticipantPermission, ParticipantUpdate, Room, RoomUpdate, SpeakerInfo, SpeakersChanged, SubscriptionPermission,
};
use plenary_directory::model::{Participant, ParticipantId, RoomId, Source};
use plenary_directory::state::State;
use plenary_protocol::{Push, RosterChange};
use prost::Message;

use super::{Client, End};
use crate::transports::livekit::token::{self, Claims, Grants};
use crate::transports::livekit::view;

/// The number of departures that are repeated to a client that resumes.
const MAX_DEPARTED: usize = 100;

/// What the client has been told.
#[derive(Debug, Default)]
pub(super) struct Roster {
    room: Room,
    /// The client's breakout room.
    pub(super) breakout: Option<RoomId>,
    pub(super) own: ParticipantInfo,
    pub(super) peers: BTreeMap<ParticipantId, Peer>,
    /// The participants who have left last.
    departed: VecDeque<ParticipantInfo>,
    speakers: Vec<ParticipantId>,
    weak: BTreeSet<ParticipantId>,
    /// The number of updates so far. Clients ignore an update whose version is lower than that of the last one.
    version: u32,
}

/// Another participant whom the client sees.
#[derive(Debug, PartialEq)]
pub(super) struct Peer {
    pub(super) info: ParticipantInfo,
    /// The source of each of their tracks, and whether they let this client subscribe to it.
    pub(super) sources: Vec<(Source, bool)>,
    pub(super) is_livekit: bool,
}

impl Roster {
    pub(super) fn permissions(&self) -> ParticipantPermission {
        self.own.permission.clone().unwrap_or_default()
    }

    fn peer(&self, participant: &Participant) -> Option<Peer> {
        if participant.room != self.breakout || !view::is_listed(participant) {
            return None;
        }
        let subscribers = participant.livekit().and_then(|client| client.subscribers.as_deref());
        let subscribers = subscribers.and_then(|bytes| SubscriptionPermission::decode(bytes).ok());
        let is_allowed = |track: &String| {
            let Some(subscribers) = &subscribers else { return true };
            subscribers.track_permissions.iter().any(|one| {
                (one.participant_identity == self.own.identity || one.participant_sid == self.own.sid)
                    && (one.all_tracks || one.track_sids.contains(track))
            })
        };
        let sources = view::tracks(participant).map(|(source, track)| (source, is_allowed(&track.sid))).collect();
        Some(Peer { info: view::participant(participant), sources, is_livekit: participant.livekit().is_some() })
    }

    /// Reads some participants again. Returns the updates for the client.
    fn read(
        &mut self,
        now: impl IntoIterator<Item = (ParticipantId, Option<Peer>)>,
        why_gone: impl Fn(ParticipantId, &str) -> DisconnectReason,
    ) -> Vec<ParticipantInfo> {
        let mut updates = Vec::new();
        for (id, peer) in now {
            let before = self.peers.remove(&id).map(|before| before.info);
            let is_same = |before: &ParticipantInfo| peer.as_ref().is_some_and(|peer| peer.info.sid == before.sid);
            if let Some(gone) = before.clone().filter(|before| !is_same(before)) {
                let (sid, identity, state) = (gone.sid.clone(), gone.identity.clone(), Status::Disconnected.into());
                let disconnect_reason = why_gone(id, &sid).into();
                self.departed.truncate(MAX_DEPARTED - 1);
                self.departed.push_front(ParticipantInfo {
                    sid,
                    identity,
                    state,
                    disconnect_reason,
                    ..ParticipantInfo::default()
                });
                updates.push(ParticipantInfo { state, disconnect_reason, tracks: Vec::new(), ..gone });
            }
            if let Some(peer) = peer {
                updates.extend((before.as_ref() != Some(&peer.info)).then(|| peer.info.clone()));
                self.peers.insert(id, peer);
            }
        }
        updates
    }

    fn sid_of(&self, id: ParticipantId, own: ParticipantId) -> Option<String> {
        if id == own { Some(self.own.sid.clone()) } else { self.peers.get(&id).map(|peer| peer.info.sid.clone()) }
    }
}

impl Client {
    /// The client's record, as long as this session is its current one.
    pub(super) fn record<'s>(&self, state: &'s State) -> Option<&'s Participant> {
        let is_current = |record: &&Participant| record.session.as_ref().is_some_and(|open| open.id == self.session);
        state.participant(self.entry.meeting, self.entry.participant).filter(is_current)
    }

    /// The room, the client's own participant and the others, for the join response.
    pub(super) fn read_roster(&mut self) -> Result<(Room, ParticipantInfo, Vec<ParticipantInfo>), End> {
        let state = self.app.directory().read_local();
        let gone = End::reconnect(DisconnectReason::JoinFailure);
        let (meeting, record) = state.meeting(self.entry.meeting).zip(self.record(&state)).ok_or(gone)?;
        self.roster.room = view::room(&state, meeting);
        (self.roster.own, self.roster.breakout) = (view::participant(record), record.room);
        let others = self.read_peers(&state, state.roster(meeting.id).map(|entry| entry.participant).collect());
        Ok((self.roster.room.clone(), self.roster.own.clone(), others))
    }

    fn read_peers(&mut self, state: &State, mut ids: BTreeSet<ParticipantId>) -> Vec<ParticipantInfo> {
        ids.remove(&self.entry.participant);
        let is_shown = |other: &&Participant| state.shows(Some(self.entry.participant), other);
        let record = |id| state.participant(self.entry.meeting, id).filter(is_shown);
        let peer = |id| (id, record(id).and_then(|record| self.roster.peer(record)));
        let peers: Vec<_> = ids.into_iter().map(peer).collect();
        self.subscriptions.is_stale = true;
        self.roster.read(peers, |id, sid| view::why_gone(state.participant(self.entry.meeting, id), sid))
    }

    /// Reads the client's own participant and some others again, and tells the client what has changed. `None` stands
    /// for all others.
    pub(super) async fn refresh(&mut self, ids: Option<BTreeSet<ParticipantId>>) {
        self.follow_directory().await;
        let state = self.app.directory().read_local();
        // If the session is over, a notification follows that says why.
        let Some((meeting, record)) = state.meeting(self.entry.meeting).zip(self.record(&state)) else { return };
        let has_moved = std::mem::replace(&mut self.roster.breakout, record.room) != record.room;
        let ids = ids.filter(|_| !has_moved).unwrap_or_else(|| {
            state.roster(meeting.id).map(|entry| entry.participant).chain(self.roster.peers.keys().copied()).collect()
        });
        let new: Vec<ParticipantId> = ids.iter().copied().filter(|id| !self.roster.peers.contains_key(id)).collect();
        let mut participants = self.read_peers(&state, ids);
        let before = std::mem::replace(&mut self.roster.own, view::participant(record));
        participants.extend((before != self.roster.own).then(|| self.roster.own.clone()));
        if !participants.is_empty() {
            self.roster.version += 1;
            participants.iter_mut().for_each(|info| info.version = self.roster.version);
            self.outbox.push(Response::Update(ParticipantUpdate { participants }));
            self.tell_quality(new.into_iter().filter(|id| *id != record.id).collect());
        }
        let kept = |info: &ParticipantInfo| ParticipantInfo { tracks: Vec::new(), is_publisher: false, ..info.clone() };
        if kept(&before) != kept(&self.roster.own) {
            self.renew_token();
        }
        let room = view::room(&state, meeting);
        if room != self.roster.room {
            self.roster.room = room.clone();
            self.outbox.push(Response::RoomUpdate(RoomUpdate { room: Some(room) }));
        }
    }

    /// Sends everything that the client has been told about the room again.
    pub(super) fn repeat_roster(&mut self) {
        let Roster { room, own, peers, departed, version, .. } = &mut self.roster;
        // Clients remove a participant by identity, whatever the sid.
        departed.retain(|gone| peers.values().all(|peer| peer.info.identity != gone.identity));
        *version += 1;
        let all = departed.iter().chain(peers.values().map(|peer| &peer.info)).chain([&*own]);
        let participants = all.map(|info| ParticipantInfo { version: *version, ..info.clone() }).collect();
        self.outbox.push(Response::Update(ParticipantUpdate { participants }));
        self.outbox.push(Response::RoomUpdate(RoomUpdate { room: Some(room.clone()) }));
    }

    /// Sends a token with the client's current name, metadata and permissions, with which it reconnects.
    pub(super) fn renew_token(&mut self) {
        let (own, access) = (&self.roster.own, &self.entry.access);
        let claims = Claims {
            name: own.name.clone(),
            kind: if self.entry.client.is_agent { "agent".to_owned() } else { access.claims.kind.clone() },
            metadata: own.metadata.clone(),
            attributes: own.attributes.clone().into_iter().collect(),
            video: Grants::to_join(&access.claims.video.room, &self.roster.permissions()),
            ..access.claims.clone()
        };
        self.outbox.push(Response::RefreshToken(token::sign(claims, &access.key, self.app.services.clock.now())));
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "LiveKit's protocol has no polls, whiteboards and the like")]
    pub(super) async fn handle_push(&mut self, push: Push) -> Result<(), End> {
        match push {
            Push::Roster { reset, changes, .. } => {
                let ids = changes.iter().filter_map(|change| match change {
                    RosterChange::Set { member } => member.id.parse().ok(),
                    RosterChange::Left { id } => id.parse().ok(),
                });
                self.refresh((!reset).then(|| ids.collect())).await;
            }
            Push::Meeting { .. } | Push::Recordings(_) | Push::Stream(_) => self.refresh(Some(BTreeSet::new())).await,
            Push::Message(message) => self.tell_chat_message(&message)?,
            Push::ConnectionQuality { changes } => {
                let mut ids = Vec::new();
                for change in changes {
                    let Ok(id) = change.participant.parse() else { continue };
                    if change.weakness == Default::default() {
                        self.roster.weak.remove(&id);
                    } else {
                        self.roster.weak.insert(id);
                    }
                    ids.push(id);
                }
                self.tell_quality(ids);
            }
            Push::Token { .. } if self.entry.access.is_revoked(&self.app.directory().read_local()) => {
                return Err(End::disconnect(DisconnectReason::ParticipantRemoved));
            }
            Push::Token { .. } => self.renew_token(),
            Push::Move { .. } => return Err(End::reconnect(DisconnectReason::Migration)),
            Push::Closed(close) => return Err(End::of_close(&close)),
            _ => {}
        }
        Ok(())
    }

    pub(super) fn tell_quality_of_all(&mut self) {
        self.tell_quality(self.roster.peers.keys().copied().chain([self.entry.participant]).collect());
    }

    fn tell_quality(&mut self, ids: Vec<ParticipantId>) {
        let updates = ids.into_iter().filter_map(|id| {
            // The score is LiveKit's scale of 1 to 5.
            let (quality, score) = match self.roster.weak.contains(&id) {
                true => (ConnectionQuality::Poor, 2.0),
                false => (ConnectionQuality::Excellent, 4.5),
            };
            let participant_sid = self.roster.sid_of(id, self.entry.participant)?;
            Some(ConnectionQualityInfo { participant_sid, quality: quality.into(), score })
        });
        let updates: Vec<_> = updates.collect();
        self.outbox
            .extend((!updates.is_empty()).then_some(Response::ConnectionQuality(ConnectionQualityUpdate { updates })));
    }

    /// Tells the client who is speaking, loudest first.
    pub(super) fn tell_speakers(&mut self, speakers: Vec<ParticipantId>) {
        let before = std::mem::replace(&mut self.roster.speakers, speakers);
        let silent = before.iter().filter(|id| !self.roster.speakers.contains(id)).map(|id| (*id, 0.0));
        // Workers report only the order, and clients sort by level.
        let active = self.roster.speakers.iter().zip(1_u16..).map(|(id, rank)| (*id, 0.5 / f32::from(rank)));
        let speakers = silent.chain(active).filter_map(|(id, level)| {
            Some(SpeakerInfo { sid: self.roster.sid_of(id, self.entry.participant)?, level, active: level > 0.0 })
        });
        let speakers: Vec<_> = speakers.collect();
        self.outbox.extend((!speakers.is_empty()).then_some(Response::SpeakersChanged(SpeakersChanged { speakers })));
    }
}
