//! Drives the sessions: passes datagrams in, handles the sessions' outputs, then reconciles shards and flushes
//! sessions.

use std::panic::{AssertUnwindSafe, catch_unwind};

use plenary_model::{RoomId, SessionId, TrackId};

use super::Sfu;
use super::binding;
use super::video_queue::Arrival;
use crate::io::{CloseReason, Output, Path, SessionEvent, Train};
use crate::layer::LayerId;
use crate::session::{Session, SessionKey, SessionOutput};
use crate::shard::Shard;
use crate::srtp::keys;

/// The maximum rounds of reconciling and flushing per turn. A further round is needed only when a session closes or a
/// slot switches. Any work left after the last round waits for the next input.
const MAX_ROUNDS: usize = 16;

/// The progress of [`Sfu::process_changes`].
#[derive(Debug, Default)]
pub(super) struct Round {
    number: usize,
    /// The sessions to flush before shards are reconciled again.
    sessions: usize,
}

impl Sfu {
    pub(super) fn handle_datagram(&mut self, path: Path, contents: &[u8]) {
        let with_priority = self.add_missing_priority(contents);
        let contents = with_priority.as_deref().unwrap_or(contents);
        let Some(key) = self.target(path, contents) else {
            self.effects.stats.unknown_datagrams += u64::from(!self.demux.is_response(path, contents));
            return;
        };
        let now = self.now;
        let accepted = self.run_isolated(key, |session, session_outputs| {
            session.handle_datagram(now, path, contents, session_outputs)
        });
        match accepted {
            Some(true) => {
                self.effects.stats.datagrams_received += 1;
                self.effects.stats.bytes_received += contents.len() as u64;
            }
            Some(false) => self.effects.stats.unknown_datagrams += 1,
            None => {}
        }
        self.handle_session_outputs(key);
        self.update_timer(key);
    }

    pub(super) fn update_timer(&mut self, key: SessionKey) {
        if let Some(session) = self.sessions.get_mut(key) {
            let due = session.poll_timeout();
            self.timers.advance(key, session, due);
        }
    }

    /// Adds the PRIORITY attribute to a connectivity check that lacks it.
    fn add_missing_priority(&mut self, contents: &[u8]) -> Option<Vec<u8>> {
        let key = self.demux.named(binding::ufrag_without_priority(contents)?)?;
        binding::add_priority(contents, &self.sessions.get_mut(key)?.password())
    }

    /// Runs `run` on a session. If it panics, only that session is closed.
    pub(super) fn run_isolated<T>(
        &mut self,
        key: SessionKey,
        run: impl FnOnce(&mut Session, &mut Vec<SessionOutput>) -> T,
    ) -> Option<T> {
        let session = self.sessions.get_mut(key)?;
        let session_outputs = &mut self.session_outputs;
        // The session is dropped after a panic, and the outputs are plain values, so no inconsistent state is used
        // again.
        if !session.broken
            && let Ok(done) = catch_unwind(AssertUnwindSafe(|| run(session, session_outputs)))
        {
            return Some(done);
        }
        self.effects.stats.faults += 1;
        self.session_outputs.clear();
        // Discard any keys that this session has just negotiated, so that the next session does not get them.
        drop(keys::take());
        tracing::warn!(session = %session.id, "the session was closed because of a bug; please report the panic above");
        self.drop_session(key, CloseReason::Fault);
        None
    }

    /// Handles the outputs of a session.
    fn handle_session_outputs(&mut self, key: SessionKey) {
        let mut session_outputs = std::mem::take(&mut self.session_outputs);
        for output in session_outputs.drain(..) {
            let Some((id, room)) = self.sessions.get(key).map(|session| (session.id, session.room)) else { break };
            self.handle_session_output(key, id, room, output);
        }
        session_outputs.clear();
        self.session_outputs = session_outputs;
    }

    fn handle_session_output(&mut self, key: SessionKey, id: SessionId, room: RoomId, output: SessionOutput) {
        match output {
            SessionOutput::Transmit { path, train } => self.transmit(path, train),
            SessionOutput::Connected => {
                self.effects.notify(id, SessionEvent::Connected);
                if let Some(session) = self.sessions.get_mut(key) {
                    self.effects.mark_dirty(key, session);
                }
                self.session_changed(key);
                self.with_shard(room, |shard, context| shard.greet(context, key));
            }
            SessionOutput::Silent => self.effects.notify(id, SessionEvent::Silent),
            SessionOutput::Packet(source, layer, packet) => {
                let (now, bytes) = (self.now, packet.payload.len());
                if !self.sessions.get_mut(key).is_some_and(|session| session.publishing.admits(now, bytes)) {
                    self.effects.stats.excess_packets += 1;
                    return;
                }
                self.effects.stats.packets_received += 1;
                self.effects.stats.payload_received += bytes as u64;
                let layer = LayerId { track: TrackId { session: id, source }, layer };
                self.handle_arrival(Arrival { room, layer, relay: None, packet });
            }
            SessionOutput::Channel(event) => {
                self.with_shard(room, |shard, context| shard.handle_channel(context, key, event))
            }
            SessionOutput::BandwidthDropped => self.with_shard(room, |shard, _| shard.handle_bandwidth_drop(key)),
            SessionOutput::KeyframeRequested(index) => {
                self.with_shard(room, |shard, context| {
                    shard.handle_slot_keyframe(context, key, index);
                });
            }
            SessionOutput::Excess(count) => self.effects.stats.excess_feedback += count,
            SessionOutput::SealRefused(count) => self.effects.stats.seals_refused += count,
            SessionOutput::Closed(reason) => self.drop_session(key, reason),
        }
    }

    fn transmit(&mut self, path: Path, train: Train) {
        self.effects.stats.datagrams_sent += train.datagrams().len() as u64;
        self.effects.stats.bytes_sent += train.contents.len() as u64;
        self.effects.outputs.push_back(Output::Transmit { path, train });
    }

    /// Reconciles changed shards, then flushes sessions that have unsent data. Stops as soon as there are outputs.
    pub(super) fn process_changes(&mut self) {
        while self.effects.outputs.is_empty() {
            if self.round.sessions > 0 {
                self.round.sessions -= 1;
                if let Some(key) = self.effects.dirty.pop_front() {
                    self.flush(key);
                }
            } else if self.round.number == MAX_ROUNDS || self.stale.is_empty() && self.effects.dirty.is_empty() {
                (self.round, self.effects.backlog) = Default::default();
                self.effects.held.drop_obsolete(&self.sessions);
                return;
            } else {
                for room in std::mem::take(&mut self.stale) {
                    self.with_shard(room, Shard::reconcile);
                }
                self.round = Round { number: self.round.number + 1, sessions: self.effects.dirty.len() };
            }
        }
    }

    fn flush(&mut self, key: SessionKey) {
        let now = self.now;
        let flushed = self.run_isolated(key, |session, session_outputs| {
            let due = session.flush(now, session_outputs);
            let changes = session.take_changes();
            let switching = session.take_switching(&changes);
            (session.id, switching, changes, due)
        });
        let Some((id, switching, changes, due)) = flushed else { return };
        if !changes.is_empty() {
            self.effects.notify(id, SessionEvent::Slots(changes));
        }
        if let Some(mids) = switching {
            self.effects.notify(id, SessionEvent::Switching(mids));
        }
        if let Some(session) = self.sessions.get_mut(key) {
            self.timers.advance(key, session, due);
        }
        self.handle_session_outputs(key);
    }

    /// Sends a close_notify before a session is closed.
    pub(super) fn close_gracefully(&mut self, key: SessionKey) {
        let now = self.now;
        if self.run_isolated(key, |session, session_outputs| session.close(now, session_outputs)).is_none() {
            return;
        }
        let session_outputs = std::mem::take(&mut self.session_outputs);
        for output in session_outputs {
            match output {
                SessionOutput::Transmit { path, train } => self.transmit(path, train),
                SessionOutput::Connected
                | SessionOutput::Silent
                | SessionOutput::Packet(..)
                | SessionOutput::Channel(_)
                | SessionOutput::BandwidthDropped
                | SessionOutput::KeyframeRequested(_)
                | SessionOutput::Excess(_)
                | SessionOutput::SealRefused(_)
                | SessionOutput::Closed(_) => {}
            }
        }
    }
}
