//! Live streams of a meeting's main room.
//!
//! Only running streams are stored; the audit trail and webhooks have their history. Each is assigned to a node, which
//! encodes it and reports its status. Only participants who agree are in it ([`consents`]). People watch it through the
//! meeting's link ([`links`]), or at its RTMP targets.

pub(crate) mod command;
pub(crate) mod consents;
pub(crate) mod links;
pub(crate) mod records;
pub(crate) mod rejection;

#[cfg(test)]
mod tests;

use std::sync::Arc;

use records::{Destination, EncoderStatus, NewStream, Stream, StreamId, StreamTarget, TargetStatus};
use rejection::StreamRejection;

use crate::model::{
    Author, ConsentSource, KeyId, Meeting, MeetingId, NodeId, NodeStatus, Participant, ParticipantId, Right, Timestamp,
    UserId,
};
use crate::state::index::is_live;
use crate::state::invariant::ensure;
use crate::state::records::participants::is_present;
use crate::state::{Command, EventContent, EventKind, Rejection, State, StreamCommand, WebhookEvent};

/// The maximum number of RTMP targets of a stream.
pub const STREAM_TARGETS_MAX: usize = 3;

impl State {
    /// The running streams of all meetings.
    pub fn streams(&self) -> impl Iterator<Item = &Stream> {
        self.streams.values().map(|stream| &**stream)
    }

    #[must_use]
    pub fn stream(&self, meeting: MeetingId) -> Option<&Stream> {
        // Every join asks, and this saves it the encoding of the key.
        if self.streams.is_empty() {
            return None;
        }
        self.streams.get(&meeting).map(|stream| &**stream)
    }

    /// Whether the encoder has failed, or its successor is not live yet.
    #[must_use]
    pub fn is_interrupted(&self, stream: &Stream) -> bool {
        let has_stalled = match stream.status {
            EncoderStatus::Starting => stream.is_reassigned,
            EncoderStatus::Live => false,
            EncoderStatus::Failed(_) => true,
        };
        has_stalled || self.node(stream.encoder.node).is_none_or(|node| node.status != NodeStatus::Up)
    }

    /// Returns the meeting, if it can start a stream. `quota` is the number of streams that its tenant may run.
    ///
    /// # Errors
    /// Why it can't.
    pub fn streamable(&self, meeting: MeetingId, quota: u32) -> Result<&Meeting, Rejection> {
        if self.cluster_version() < 4 {
            return Err(Rejection::NotSupportedYet);
        }
        let record = self.unless_ended(meeting)?;
        if !is_live(record) {
            return Err(Rejection::MeetingNotLive);
        }
        self.check_not_backstage(meeting)?;
        if record.e2ee {
            return Err(StreamRejection::Encrypted.into());
        }
        if self.stream(meeting).is_some() {
            return Err(StreamRejection::Running.into());
        }
        if self.streams().filter(|one| one.tenant == record.tenant).count() >= quota as usize {
            return Err(StreamRejection::TooMany { limit: quota }.into());
        }
        Ok(record)
    }

    fn start_stream(&mut self, new: &NewStream, author: Option<&Author>) -> Result<(), Rejection> {
        let meeting = new.meeting;
        let mut stream = Stream {
            id: new.id,
            meeting,
            tenant: self.streamable(meeting, new.quota)?.tenant.clone(),
            started_at: self.now,
            starter: author.and_then(|author| author.user.clone()),
            starter_key: author.and_then(|author| author.key),
            encoder: self.assign(None, None, new.node)?,
            is_reassigned: false,
            status: EncoderStatus::Starting,
            targets: Vec::new(),
            last_target: 0,
        };
        new.targets.iter().try_for_each(|destination| stream.add_target(destination, author, new.participant))?;
        if let Some(link) = &new.link {
            self.create_watch_link(meeting, link)?;
        }
        if let Some(starter) = new.participant.filter(|id| self.participant(meeting, *id).is_some_and(is_present)) {
            self.put_stream_consent(meeting, starter, true, ConsentSource::Person);
        }
        self.end_preparation(meeting);
        self.put_stream(stream);
        self.note_if_empty(meeting);
        self.notify(WebhookEvent::StreamStarted, meeting, &EventContent::Stream { stream: new.id, failure: None });
        Ok(())
    }

    fn running_stream(&self, meeting: MeetingId, id: StreamId) -> Result<Stream, Rejection> {
        self.unless_ended(meeting)?;
        Ok(self.stream(meeting).filter(|one| one.id == id).ok_or(StreamRejection::NotRunning)?.clone())
    }

    /// Returns the stream if its current assignment has this `epoch`.
    fn assigned_stream(&self, meeting: MeetingId, id: StreamId, epoch: u64) -> Result<Stream, Rejection> {
        let stream = self.running_stream(meeting, id)?;
        if stream.encoder.epoch == epoch { Ok(stream) } else { Err(Rejection::AssignmentNotCurrent) }
    }

    fn reassign_stream(&mut self, mut stream: Stream, expected: u64, node: NodeId) -> Result<(), Rejection> {
        let encoder = self.assign(Some(stream.encoder), Some(expected), node)?;
        stream.targets.iter_mut().for_each(|target| target.status = TargetStatus::Connecting);
        self.put_stream(Stream { encoder, is_reassigned: true, status: EncoderStatus::Starting, ..stream });
        Ok(())
    }

    fn report_target(&mut self, mut stream: Stream, id: u32, status: &TargetStatus) -> Result<(), Rejection> {
        let target = stream.targets.iter_mut().find(|one| one.id == id).ok_or(StreamRejection::TargetNotFound)?;
        target.status = status.clone();
        // The encoder keeps retrying, and webhooks get only the first failure in a row.
        match status {
            TargetStatus::Failed(problem) if !target.has_failed => {
                target.has_failed = true;
                let (server, problem) = (target.destination.server.clone(), problem.clone());
                let failure = Some(Arc::new(records::TargetFailure { id, server, problem }));
                let content = EventContent::Stream { stream: stream.id, failure };
                self.notify(WebhookEvent::StreamTargetFailed, stream.meeting, &content);
            }
            TargetStatus::Live => target.has_failed = false,
            TargetStatus::Connecting | TargetStatus::Failed(_) => {}
        }
        self.put_stream(stream);
        Ok(())
    }

    fn put_stream(&mut self, stream: Stream) {
        let meeting = stream.meeting;
        if self.stream(meeting) != Some(&stream) {
            self.streams.insert(meeting, Arc::new(stream));
            self.emit_once(EventKind::StreamChanged { meeting });
        }
    }

    /// Stops the selected streams. The quota keeps their number small enough for a scan.
    pub(crate) fn stop_streams(&mut self, is_selected: impl Fn(&Stream) -> bool) {
        let selected: Vec<_> = self.streams().filter(|one| is_selected(one)).map(|one| (one.meeting, one.id)).collect();
        for (meeting, stream) in selected {
            self.streams.remove(&meeting);
            self.remove_stream_consents(meeting, |consent| consent.given_by == ConsentSource::Person);
            self.record_stream_end(meeting);
            self.emit_once(EventKind::StreamChanged { meeting });
            self.notify(WebhookEvent::StreamStopped, meeting, &EventContent::Stream { stream, failure: None });
        }
    }

    /// Like [`Self::stop_streams`], for streams that are no longer allowed. No command records these stops.
    pub(crate) fn abort_streams(&mut self, is_selected: impl Fn(&Stream) -> bool) {
        for one in self.streams.clone().values().filter(|one| is_selected(one)) {
            self.audit_automatic(&Command::Stream(StreamCommand::Stop { meeting: one.meeting, stream: one.id }));
        }
        self.stop_streams(is_selected);
    }

    /// Stops the streams that an API key or a LiveKit key has started, and removes its targets.
    pub(crate) fn stop_streams_of_key(&mut self, key: KeyId) {
        self.abort_streams(|one| one.starter_key == Some(key) || one.starter == Some(UserId::of_application(key)));
        self.remove_stream_targets(|_, target| target.maker_key == Some(key));
    }

    /// Removes the targets of someone who is removed from the meeting. They may have added some before they joined.
    pub(crate) fn remove_stream_targets_of(&mut self, removed: &Participant) {
        self.remove_stream_targets(|of, target| {
            let is_their_user = removed.user.is_some() && target.maker == removed.user;
            of.meeting == removed.meeting && (is_their_user || target.participant == Some(removed.id))
        });
    }

    pub(crate) fn remove_stream_targets(&mut self, is_selected: impl Fn(&Stream, &StreamTarget) -> bool) {
        for stream in self.streams.clone().values() {
            let (removed, targets): (Vec<_>, _) =
                stream.targets.iter().cloned().partition(|target| is_selected(stream, target));
            for target in removed {
                let (meeting, stream, target) = (stream.meeting, stream.id, target.id);
                self.audit_automatic(&Command::Stream(StreamCommand::RemoveTarget { meeting, stream, target }));
            }
            self.put_stream(Stream { targets, ..Stream::clone(stream) });
        }
    }

    /// Stops a meeting's stream, or removes targets, if the policy would not let their makers add them now.
    pub(crate) fn conform_stream(&mut self, meeting: MeetingId) {
        let Some(stream) = self.stream(meeting) else { return };
        let may_stream = |user: Option<UserId>, key: Option<KeyId>| {
            let maker = Author { user, key, ..Author::automatic(stream.tenant.clone()) };
            [Right::Host, Right::Stream].into_iter().all(|right| self.author_has_right(&maker, right))
        };
        if !may_stream(stream.starter.clone(), stream.starter_key) {
            self.abort_streams(|one| one.meeting == meeting);
        } else if self.cluster_version() >= 5 {
            let forbidden = stream.targets.iter().filter(|one| !may_stream(one.maker.clone(), one.maker_key));
            let forbidden: Vec<u32> = forbidden.map(|one| one.id).collect();
            self.remove_stream_targets(|of, target| of.meeting == meeting && forbidden.contains(&target.id));
        }
    }

    /// Deletes everything about streams that ends with an occurrence.
    pub(crate) fn end_streaming(&mut self, meeting: MeetingId) {
        self.stop_streams(|one| one.meeting == meeting);
        self.remove_stream_consents(meeting, |_| true);
    }

    /// Tells clients that the streams on a lost node are interrupted, even if no other node can take over.
    pub(crate) fn announce_streams_on(&mut self, node: NodeId) {
        let meetings: Vec<_> = self.streams().filter(|one| one.encoder.node == node).map(|one| one.meeting).collect();
        for meeting in meetings {
            self.emit(EventKind::StreamChanged { meeting });
        }
    }

    /// Clamps the times of streams to `to`.
    pub(crate) fn correct_streams(&mut self, to: Timestamp) {
        for stream in self.streams().filter(|one| one.started_at > to).cloned().collect::<Vec<Stream>>() {
            self.put_stream(Stream { started_at: to, ..stream });
        }
        self.correct_watch_links(to);
    }

    pub(crate) fn check_streams(&self) -> Result<(), String> {
        let is_possible = |one: &Stream| self.meeting(one.meeting).is_some_and(|of| is_live(of) && !of.e2ee);
        ensure(self.streams().all(is_possible), || "streamed meetings are live and not encrypted".to_owned())?;
        let is_found = self.watched_meetings.values().all(|meeting| self.has_meeting(*meeting));
        ensure(is_found && self.watched_meetings.len() == self.watch_links.len(), || {
            "each watch link leads to a meeting".to_owned()
        })
    }
}

impl Stream {
    fn add_target(
        &mut self,
        destination: &Destination,
        author: Option<&Author>,
        participant: Option<ParticipantId>,
    ) -> Result<(), StreamRejection> {
        if self.targets.len() >= STREAM_TARGETS_MAX {
            return Err(StreamRejection::TooManyTargets);
        }
        self.last_target += 1;
        let (id, destination) = (self.last_target, destination.clone());
        let (maker, maker_key) = author.map_or((None, None), |author| (author.user.clone(), author.key));
        self.targets.push(StreamTarget {
            id,
            destination,
            maker,
            maker_key,
            participant,
            status: TargetStatus::Connecting,
            has_failed: false,
        });
        Ok(())
    }
}
