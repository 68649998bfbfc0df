//! The event log, also called the outbox: a bounded, ordered list of events.

use std::sync::Arc;

use super::{Ballot, Event, EventKind, Resync, State};
use crate::model::{MeetingId, ParticipantId};

/// The maximum number of stored events, which take about a megabyte. A reader of [`State::events_since`] that lags further
/// behind must read the whole state again. Calls get their events from [`crate::changes`] instead.
pub const OUTBOX_CAP: usize = 4096;

/// The bytes of message and caption text that the events keep when content is archived. Long texts would otherwise hold
/// up to 80 MB of that content in memory.
const TEXT_BYTES_KEPT: usize = if cfg!(test) { 100_000 } else { 4_000_000 };

/// How many of the most recent events are searched for an event that the new event replaces.
const REPLACEABLE: usize = 200;

/// The maximum number of voters in one vote event. The limit exists because every vote rewrites the event.
const VOTERS_MAX: usize = 100;

impl State {
    /// The events of entries after `revision`, oldest first.
    ///
    /// # Errors
    /// [`Resync`] if some of them were already trimmed.
    pub fn events_since(&self, revision: u64) -> Result<impl Iterator<Item = &Event>, Resync> {
        Ok(self.shared_events_since(revision)?.map(|event| &**event))
    }

    pub(crate) fn shared_events_since(&self, revision: u64) -> Result<impl Iterator<Item = &Arc<Event>>, Resync> {
        if revision < self.trimmed {
            return Err(Resync { revision: self.revision });
        }
        let first = (revision.saturating_add(1), 0);
        Ok(self.outbox.range(first..).map(|(_, event)| event))
    }

    /// An event as later entries have left it; `None` if they have superseded or erased it.
    pub(crate) fn current_event<'e>(&'e self, event: &'e Arc<Event>) -> Option<&'e Arc<Event>> {
        if event.revision <= self.trimmed { Some(event) } else { self.outbox.get(&(event.revision, event.ordinal)) }
    }

    /// Adds an event to the entry that is being applied.
    pub(crate) fn emit(&mut self, kind: EventKind) {
        let revision = self.revision;
        let ordinal = match self.outbox.get_max() {
            Some(((last, ordinal), _)) if *last == revision => ordinal.saturating_add(1),
            Some(_) | None => 0,
        };
        self.outbox.insert((revision, ordinal), Arc::new(Event { revision, ordinal, kind }));
    }

    /// Like `emit`, but skips the event if it equals the entry's last event.
    pub(crate) fn emit_once(&mut self, kind: EventKind) {
        let last = self.outbox.get_max().filter(|((revision, _), _)| *revision == self.revision);
        if last.is_none_or(|(_, event)| event.kind != kind) {
            self.emit(kind);
        }
    }

    /// Emits a vote by merging it into the event for the preceding votes. A thousand people can vote within seconds,
    /// and separate events would push everything else out of the outbox.
    pub(crate) fn emit_vote(&mut self, meeting: MeetingId, ballot: Ballot, voter: ParticipantId) {
        let has_room = |kind: &EventKind| {
            let EventKind::Voted { ballot: other, voters, .. } = kind else { return false };
            *other == ballot && voters.len() < VOTERS_MAX
        };
        let mut voters = Vec::new();
        if let Some(EventKind::Voted { voters: before, .. }) = self.take_recent_event(has_room) {
            voters = before;
        }
        voters.retain(|(_, other)| *other != voter);
        voters.push((self.revision, voter));
        self.emit(EventKind::Voted { meeting, ballot, voters });
    }

    /// Removes and returns a recent event that is about to be superseded by a new one.
    pub(crate) fn take_recent_event(&mut self, is_replaced: impl Fn(&EventKind) -> bool) -> Option<EventKind> {
        let (key, event) = self.outbox.iter().rev().take(REPLACEABLE).find(|(_, event)| is_replaced(&event.kind))?;
        let (key, kind) = (*key, event.kind.clone());
        self.outbox.remove(&key);
        Some(kind)
    }

    /// Removes the events of the oldest entries until the outbox is within its limit. All events of an entry are
    /// removed together.
    pub(crate) fn trim_outbox(&mut self) {
        self.trim_outbox_to(if planted!(OutboxTrimmedInSilence) { 12 } else { OUTBOX_CAP });
    }

    /// Removes the oldest events until their texts are within [`TEXT_BYTES_KEPT`].
    pub(crate) fn trim_outbox_texts(&mut self) {
        let mut bytes = 0;
        let fits = |event: &&Arc<Event>| {
            if let EventKind::MessageSent { message, .. } | EventKind::MessageChanged { message, .. } = &event.kind {
                bytes += message.text.len();
            } else if let EventKind::CaptionsAdded { captions, .. } = &event.kind {
                bytes += captions.iter().map(|one| one.text.len()).sum::<usize>();
            }
            bytes <= TEXT_BYTES_KEPT
        };
        // Cluster version 3 limits only the number of events.
        if self.cluster_version() >= 4 {
            self.trim_outbox_to(self.outbox.values().rev().take_while(fits).count());
        }
    }

    fn trim_outbox_to(&mut self, cap: usize) {
        while self.outbox.len() > cap {
            let Some(((oldest, _), _)) = self.outbox.get_min() else { return };
            let oldest = *oldest;
            if !planted!(OutboxTrimmedInSilence) {
                self.trimmed = oldest;
            }
            let gone: Vec<_> = self.outbox.range((oldest, 0)..=(oldest, u32::MAX)).map(|(key, _)| *key).collect();
            for key in gone {
                self.outbox.remove(&key);
            }
        }
    }
}
