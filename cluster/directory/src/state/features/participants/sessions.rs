//! Commands that open, change and close the sessions of participants.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::model::{
    Features, LiveKitClient, LostSession, Meeting, MeetingId, NodeId, Participant, ParticipantId, ParticipantStatus,
    PublishedTrack, Role, Session, SessionId, Source, SourceType,
};
use crate::state::index::is_live;
use crate::state::records::participants::is_visible;
use crate::state::{Applied, Command, Rejection, State, WebhookEvent};

impl State {
    pub(crate) fn open_session(
        &mut self,
        meeting: MeetingId,
        id: ParticipantId,
        session: SessionId,
        node: NodeId,
        node_epoch: u64,
        worker: u16,
    ) -> Result<Applied, Rejection> {
        let record = self.unless_ended(meeting)?;
        if !is_live(record) {
            return Err(Rejection::MeetingNotLive);
        }
        let participant = self.participants.get(&(meeting, id)).ok_or(Rejection::ParticipantNotFound)?;
        self.place_of(participant).check_connection()?;
        self.check_live_for(record, participant)?;
        if !self.is_current(node, node_epoch) {
            return Err(Rejection::NodeNotCurrent);
        }
        match &participant.session {
            Some(open) if open.id == session => {
                let same = (open.node, open.node_epoch, open.worker) == (node, node_epoch, worker);
                return if same { Ok(Applied::Done) } else { Err(Rejection::AlreadyExists) };
            }
            Some(_) => {}
            None if self.has_seat(record, Some(participant)) || planted!(CapOutsideApply) => {}
            None => return Err(Rejection::MeetingFull),
        }
        let participant = Participant::clone(participant);
        let (tracks, opened_at) = (Vec::new(), self.now);
        let session = Session { id: session, node, node_epoch, worker, tracks, opened_at, livekit: None };
        self.connect(participant, session, None);
        Ok(Applied::Done)
    }

    /// The id of a session that resumes `continues`. It also succeeds any attempt whose reply the client has missed.
    #[must_use]
    pub fn successor_of(
        &self,
        meeting: MeetingId,
        id: ParticipantId,
        continues: SessionId,
        fresh: uuid::Uuid,
    ) -> SessionId {
        let last = self.participant(meeting, id).and_then(last_session);
        last.filter(|last| last.succeeds(continues)).unwrap_or(continues).successor(fresh)
    }

    pub(crate) fn resume_session(
        &mut self,
        meeting: MeetingId,
        id: ParticipantId,
        continues: SessionId,
        mut session: Session,
    ) -> Result<Applied, Rejection> {
        let record = self.unless_ended(meeting)?;
        if !is_live(record) {
            return Err(Rejection::MeetingNotLive);
        }
        let features = record.features;
        let participant = self.participants.get(&(meeting, id)).ok_or(Rejection::ParticipantNotFound)?;
        let admission = self.place_of(participant).check_connection().map_err(|rejection| {
            if rejection == Rejection::ParticipantRemoved { rejection } else { Rejection::NotConnected }
        });
        // A participant who has left first learns whether another client of theirs has taken over.
        if participant.status != ParticipantStatus::Left {
            admission?;
        }
        let open = participant.session.as_ref().map(|open| open.id);
        if open == Some(session.id) {
            return Ok(Applied::Done);
        }
        match last_session(participant) {
            Some(last) if last == continues => {}
            // Replace an earlier resume attempt that was committed but then abandoned. Newer sessions have larger ids.
            Some(last) if participant.predecessor == Some(continues) && session.id > last => {}
            // The resumes in between may never have been committed.
            Some(last)
                if session.id.succeeds(last) && self.cluster_version() >= 5 && !planted!(ResumeWithoutLineage) => {}
            Some(_) => return Err(Rejection::SessionNotCurrent),
            None => return Err(Rejection::NotConnected),
        }
        admission?;
        self.check_live_for(record, participant)?;
        if !self.is_current(session.node, session.node_epoch) {
            return Err(Rejection::NodeNotCurrent);
        }
        // The meeting may have filled up while the participant was away.
        if open.is_none() && !self.has_seat(record, Some(participant)) {
            return Err(Rejection::MeetingFull);
        }
        session.tracks = by_source(&session.tracks);
        session.tracks.retain(|track| allows(features, track.source));
        self.connect(Participant::clone(participant), session, Some(continues));
        Ok(Applied::Done)
    }

    /// Gives a participant a new session in place of the current or lost one.
    fn connect(&mut self, mut participant: Participant, session: Session, predecessor: Option<SessionId>) {
        let (meeting, id) = (participant.meeting, participant.id);
        let arrives = !is_visible(&participant);
        if arrives {
            self.note_audience(&participant);
            self.record_return(&mut participant);
            self.record_absence(&participant);
            self.use_reservation(meeting, session.node);
        }
        self.record_arrival(&participant, session.node, predecessor.is_some());
        participant.session = Some(session);
        participant.status = ParticipantStatus::Connected;
        participant.wait = None;
        (participant.lost, participant.ended, participant.predecessor) = (None, None, predecessor);
        (participant.left_at, participant.departure) = (None, None);
        (participant.was_removed, participant.stays_hidden) = (false, false);
        (participant.sent_to_wait_in, participant.lapsed_at) = (None, None);
        participant.joined_at.get_or_insert(self.now);
        if arrives {
            self.place_arrival(&mut participant);
        }
        let (host, is_second) = (participant.role == Role::Host, participant.device.is_second());
        // Apply pending mutes only to a resumed session. A new session has no tracks until its client publishes them.
        let muted = if predecessor.is_some() { self.mute_returned(&mut participant) } else { BTreeSet::new() };
        self.put_and_notify_muted(participant, muted);
        if arrives && is_second {
            self.update_device_link(meeting, id);
        }
        if arrives {
            self.notify_of_participant(WebhookEvent::ParticipantJoined, meeting, id);
        }
        if host {
            self.end_succession(meeting);
        }
        if arrives
            && self.note_arrival(meeting)
            && self.participant(meeting, id).is_some_and(|one| self.can_take_over(one))
        {
            self.ensure_host(meeting);
        }
        self.raise_peak(meeting);
    }

    /// Ends the preparation when somebody arrives who is neither a host nor backstage.
    fn note_audience(&mut self, one: &Participant) {
        let is_audience = |meeting: &Meeting| {
            meeting.is_preparation
                && !one.assigned_role().can_moderate()
                && !self.is_hosts_device(meeting, one)
                && !self.is_backstage(meeting.id)
        };
        if self.meeting(one.meeting).is_some_and(is_audience) {
            self.end_preparation(one.meeting);
        }
    }

    pub(crate) fn close_session(
        &mut self,
        meeting: MeetingId,
        id: ParticipantId,
        session: SessionId,
        left: bool,
    ) -> Result<Applied, Rejection> {
        if !self.meetings.contains_key(&meeting) {
            return Err(Rejection::MeetingNotFound);
        }
        let participant = self.participants.get(&(meeting, id)).ok_or(Rejection::ParticipantNotFound)?;
        let open = participant.session.as_ref().is_some_and(|open| open.id == session);
        let waits = participant.wait.is_some_and(|wait| wait.id == session);
        if !owns(participant, session) {
            return Err(Rejection::SessionNotCurrent);
        }
        let mut participant = Participant::clone(participant);
        if left {
            // Cluster version 1 does not record which sources a host has muted.
            participant.ended = (self.cluster_version() >= 2 && !waits).then_some(session);
            self.leave(participant);
        } else if waits {
            self.put_participant(Participant { wait: None, ..participant });
        } else if open {
            self.lose_session(participant);
        }
        Ok(Applied::Done)
    }

    pub(crate) fn publish_tracks(
        &mut self,
        meeting: MeetingId,
        id: ParticipantId,
        session: SessionId,
        tracks: &[PublishedTrack],
    ) -> Result<Applied, Rejection> {
        self.publish_described_tracks(meeting, id, session, tracks, None)
    }

    /// If the tracks change, `client` is stored in the same step, so that no track has another one's description.
    pub(crate) fn publish_described_tracks(
        &mut self,
        meeting: MeetingId,
        id: ParticipantId,
        session: SessionId,
        tracks: &[PublishedTrack],
        client: Option<Arc<LiveKitClient>>,
    ) -> Result<Applied, Rejection> {
        let record = self.meetings.get(&meeting).ok_or(Rejection::MeetingNotFound)?;
        let mut participant = self.participant(meeting, id).cloned().ok_or(Rejection::ParticipantNotFound)?;
        let open =
            participant.session.as_mut().filter(|open| open.id == session).ok_or(Rejection::SessionNotCurrent)?;
        if !self.is_current(open.node, open.node_epoch) {
            return Err(Rejection::NodeNotCurrent);
        }
        if tracks.iter().any(|track| !allows(record.features, track.source)) {
            return Err(Rejection::SourceNotAllowed);
        }
        let before = std::mem::replace(&mut open.tracks, by_source(tracks));
        if client.is_some() && open.tracks != before {
            open.livekit = client;
        }
        let knows_all = participant.muted.is_empty();
        // On the first publish, apply the mutes that hosts issued while the client was away and may not know about.
        let mut muted = if before.is_empty() { self.mute_returned(&mut participant) } else { BTreeSet::new() };
        muted.extend(self.mute_on_entry(record, &mut participant, &before));
        participant.muted.clear();
        if participant.session.as_ref().is_none_or(|open| open.tracks != before) {
            self.put_and_notify_muted(participant, muted);
        } else if !knows_all {
            self.put_participant(participant);
        }
        self.end_annotation(meeting, id);
        Ok(Applied::Done)
    }

    pub(crate) fn mute_track(
        &mut self,
        meeting: MeetingId,
        id: ParticipantId,
        session: SessionId,
        source: Source,
        muted: bool,
    ) -> Result<Applied, Rejection> {
        let mut participant = self.participant(meeting, id).cloned().ok_or(Rejection::ParticipantNotFound)?;
        let open =
            participant.session.as_mut().filter(|open| open.id == session).ok_or(Rejection::SessionNotCurrent)?;
        if !self.is_current(open.node, open.node_epoch) {
            return Err(Rejection::NodeNotCurrent);
        }
        if let Some(track) = open.tracks.iter_mut().find(|track| track.source == source && track.muted != muted) {
            track.muted = muted;
            self.put_and_notify(participant);
            self.end_annotation(meeting, id);
        }
        Ok(Applied::Done)
    }

    /// Reduces a command of a session to what it would change in this state; `None` if that is nothing.
    ///
    /// The state must include all earlier commands of the session, which only the session's own node can know.
    #[must_use]
    pub fn reduce(&self, command: Command) -> Option<Command> {
        if let Command::CloseSession { meeting, participant, session, .. } = command {
            return self.participant(meeting, participant).is_some_and(|one| owns(one, session)).then_some(command);
        }
        let Command::PublishTracks { meeting, participant, session, ref tracks } = command else {
            return Some(command);
        };
        match self.toggled_tracks(meeting, participant, session, tracks).as_deref() {
            Some([]) => None,
            Some(&[PublishedTrack { source, muted }]) if self.cluster_version() >= 4 => {
                Some(Command::MuteTrack { meeting, participant, session, source, muted })
            }
            Some(_) | None => Some(command),
        }
    }

    /// The tracks that publishing this list would mute or unmute; `None` if it might do more than that, or be rejected.
    fn toggled_tracks(
        &self,
        meeting: MeetingId,
        id: ParticipantId,
        session: SessionId,
        tracks: &[PublishedTrack],
    ) -> Option<Vec<PublishedTrack>> {
        // A list also acknowledges the mutes of hosts, and ends the annotation of an earlier session's screen.
        let open = self.participant(meeting, id).filter(|one| one.muted.is_empty())?.session.as_ref()?;
        let ends_annotation =
            !open.sends(Source::Screen) && self.whiteboards(meeting).any(|one| one.annotates == Some(id));
        let is_current = open.id == session && self.is_current(open.node, open.node_epoch);
        let mut tracks = by_source(tracks);
        let has_same_sources = tracks.iter().map(|track| track.source).eq(open.tracks.iter().map(|track| track.source));
        tracks.retain(|track| !open.tracks.contains(track));
        (is_current && has_same_sources && !ends_annotation).then_some(tracks)
    }

    /// Unpublishes tracks that the meeting's features no longer allow.
    pub(crate) fn unpublish_disallowed(&mut self, meeting: MeetingId) {
        let Some(features) = self.meetings.get(&meeting).map(|record| record.features) else { return };
        let connected: Vec<Participant> = self.connected(meeting).cloned().collect();
        for mut participant in connected {
            let Some(session) = &mut participant.session else { continue };
            let before = session.tracks.len();
            session.tracks.retain(|track| allows(features, track.source));
            if session.tracks.len() != before {
                self.put_and_notify(participant);
            }
        }
    }

    /// The open sessions and the waiting clients on a node.
    pub(crate) fn connections_on(&self, node: NodeId) -> impl Iterator<Item = (MeetingId, ParticipantId, SessionId)> {
        let keys = self.index.sessions.prefixed(&node).chain(self.index.waiting_clients.prefixed(&node));
        keys.filter_map(move |&(_, meeting, id)| {
            let one = self.participant(meeting, id)?;
            let open = one.session.as_ref().map(|open| open.id);
            Some((meeting, id, open.or_else(|| Some(one.wait?.id))?))
        })
    }

    /// Marks all sessions on a node as lost, and removes its waiting clients and viewers.
    pub(crate) fn lose_sessions_on(&mut self, node: NodeId) {
        self.clear_audiences_on(node);
        self.explain_moves_from(node);
        let first = (node, MeetingId::from_uuid(uuid::Uuid::nil()), ParticipantId::from_uuid(uuid::Uuid::nil()));
        let last = (node, MeetingId::from_uuid(uuid::Uuid::max()), ParticipantId::from_uuid(uuid::Uuid::max()));
        let served: Vec<(MeetingId, ParticipantId)> =
            self.index.sessions.range(first..=last).map(|(_, meeting, id)| (*meeting, *id)).collect();
        for key in served {
            if let Some(participant) = self.participant(key.0, key.1).cloned() {
                self.lose_session(participant);
            }
        }
        let waiting: Vec<(MeetingId, ParticipantId)> =
            self.index.waiting_clients.range(first..=last).map(|(_, meeting, id)| (*meeting, *id)).collect();
        for key in waiting {
            if let Some(participant) = self.participant(key.0, key.1).cloned() {
                self.put_participant(Participant { wait: None, ..participant });
            }
        }
    }

    fn lose_session(&mut self, mut participant: Participant) {
        self.record_move(&participant, None);
        if let Some(session) = participant.session.take() {
            participant.lost = Some(LostSession { id: session.id, at: self.now });
        }
        participant.status = ParticipantStatus::Reconnecting;
        self.put_and_notify(participant);
    }
}

fn last_session(participant: &Participant) -> Option<SessionId> {
    let open = participant.session.as_ref().map(|open| open.id);
    open.or_else(|| participant.lost.map(|lost| lost.id)).or(participant.ended)
}

/// Whether this is a participant's open session, their lost session or their waiting client.
fn owns(participant: &Participant, id: SessionId) -> bool {
    participant.session.as_ref().is_some_and(|open| open.id == id)
        || participant.lost.is_some_and(|lost| lost.id == id)
        || participant.wait.is_some_and(|wait| wait.id == id)
}

/// Whether a meeting's features allow publishing this source.
pub(crate) fn allows(features: Features, source: Source) -> bool {
    match source.source_type() {
        SourceType::Microphone => features.audio_enabled,
        SourceType::Camera => features.video_enabled,
        SourceType::Screen | SourceType::ScreenAudio => features.screen_sharing_enabled,
    }
}

/// Sorts tracks by source. If a source occurs more than once, the last track counts.
fn by_source(tracks: &[PublishedTrack]) -> Vec<PublishedTrack> {
    let mut sorted: Vec<PublishedTrack> = tracks.iter().rev().copied().collect();
    sorted.sort_by_key(|track| track.source);
    sorted.dedup_by_key(|track| track.source);
    sorted
}
