//! The requests that a platform expects after a meeting. Only their URLs are queued: the content is read when a request
//! is sent, so the queue holds no personal data.

use crate::format::{enum_layout, struct_layout};
use crate::model::{MeetingId, RecordingStatus, Timestamp};
use crate::state::State;

/// What a callback reports. The numbers are stored as keys, and order the callbacks of a meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallbackKind {
    Ended = 0,
    Analytics = 1,
    RecordingReady = 2,
}

/// A callback that the platform has not accepted yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Callback {
    pub kind: CallbackKind,
    pub url: String,
    /// The number of failed attempts.
    pub attempts: u32,
    /// `None` while the recording is being processed.
    pub due_at: Option<Timestamp>,
}

enum_layout!(CallbackKind { 0 since 5: Ended, 1 since 5: Analytics, 2 since 5: RecordingReady });
struct_layout!(Callback { kind, url, attempts, due_at });

impl State {
    #[must_use]
    pub fn callback(&self, meeting: MeetingId, kind: CallbackKind) -> Option<&Callback> {
        self.callbacks.get(&(meeting, kind as u32))
    }

    /// The pending callbacks of all meetings.
    pub fn callbacks(&self) -> impl Iterator<Item = (MeetingId, &Callback)> {
        self.callbacks.iter().map(|((meeting, _), callback)| (*meeting, callback))
    }

    pub(super) fn queue_callbacks(&mut self, meeting: MeetingId, wanted: &[(CallbackKind, String)]) {
        for (kind, url) in wanted.iter().cloned() {
            self.callbacks.insert((meeting, kind as u32), Callback { kind, url, attempts: 0, due_at: Some(self.now) });
        }
    }

    /// Holds the recording's callback back until it can be played, and deletes the callback if it never can.
    pub(super) fn review_recording_callback(&mut self, meeting: MeetingId) {
        let key = (meeting, CallbackKind::RecordingReady as u32);
        let Some(callback) = self.callbacks.get(&key).cloned() else { return };
        match self.platform_recording(meeting).map(|recording| recording.status) {
            None => self.callbacks.remove(&key),
            Some(status) => {
                let due_at = (status == RecordingStatus::Ready).then_some(self.now);
                self.callbacks.insert(key, Callback { due_at, ..callback })
            }
        };
    }

    pub(super) fn record_callback(&mut self, meeting: MeetingId, kind: CallbackKind, retry_at: Option<Timestamp>) {
        let key = (meeting, kind as u32);
        if let Some(old) = self.callbacks.remove(&key).filter(|_| retry_at.is_some()) {
            self.callbacks
                .insert(key, Callback { attempts: old.attempts + 1, due_at: old.due_at.and(retry_at), ..old });
        }
    }

    /// Makes the callbacks due that a wrong clock has put into the future.
    pub(crate) fn correct_callbacks(&mut self, to: Timestamp) {
        let late = self.callbacks.iter().filter(|(_, one)| one.due_at > Some(to));
        for (key, callback) in late.map(|(key, one)| (*key, one.clone())).collect::<Vec<_>>() {
            self.callbacks.insert(key, Callback { due_at: Some(to), ..callback });
        }
    }
}
