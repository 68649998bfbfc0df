//! The requests that a platform expects after a meeting. Only their URLs are queued: the content is read when a request
//! is sent, so the queue holds no personal data.

use crate::format::{enum_layout, struct_layout};
use crate::model::{MeetingId, RecordingStatus, TenantId, Timestamp};
use crate::state::jobs::{Declaration, shortened_cause};
use crate::state::{Backlog, State};

pub(crate) const QUEUE: Declaration = Declaration { count: Some(count), retry, ..Declaration::RECORDED };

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
    /// When it first became due. Cluster version 5 does not store this.
    pub queued_at: Option<Timestamp>,
    /// Why the last attempt failed. Cluster version 5 does not store this.
    pub problem: Option<String>,
}

enum_layout!(CallbackKind { 0 since 5: Ended, 1 since 5: Analytics, 2 since 5: RecordingReady });
struct_layout!(Callback { kind, url, attempts, due_at } since 6 { queued_at, problem });

impl State {
    #[must_use]
    pub fn callback(&self, meeting: MeetingId, kind: CallbackKind) -> Option<&Callback> {
        self.callbacks.get(&(meeting, kind as u32))
    }

    /// The pending callbacks of all meetings.
    pub fn callbacks(&self) -> impl Iterator<Item = (MeetingId, &Callback)> {
        self.callbacks.iter().map(|((meeting, _), callback)| (*meeting, callback))
    }

    /// The callbacks to send at `now`. There are none while a restored cluster awaits the takeover.
    pub fn due_callbacks(&self, now: Timestamp) -> impl Iterator<Item = (MeetingId, &Callback)> {
        let is_held = self.awaits_takeover();
        self.callbacks().filter(move |(_, one)| !is_held && one.due_at.is_some_and(|at| at <= now))
    }

    pub(super) fn queue_callbacks(&mut self, meeting: MeetingId, wanted: &[(CallbackKind, String)]) {
        for (kind, url) in wanted.iter().cloned() {
            let (due_at, queued_at) = (Some(self.now), self.records_jobs().then_some(self.now));
            let callback = Callback { kind, url, attempts: 0, due_at, queued_at, problem: None };
            self.callbacks.insert((meeting, kind as u32), callback);
        }
    }

    /// Holds the recording's callback back until it can be played, and deletes the callback if it never can.
    pub(super) fn review_recording_callback(&mut self, meeting: MeetingId) {
        let key = (meeting, CallbackKind::RecordingReady as u32);
        let Some(callback) = self.callbacks.get(&key).cloned() else { return };
        match self.platform_recording(meeting).map(|recording| recording.status) {
            None => self.callbacks.remove(&key),
            Some(status) => {
                // Greenlight stores the links that it finds when it is called.
                let has_all = self.cluster_version() < 7
                    || self.platform_recordings(meeting).all(|one| one.status == RecordingStatus::Ready);
                let due_at = (status == RecordingStatus::Ready && has_all).then_some(self.now);
                let queued_at = due_at.filter(|_| self.records_jobs());
                self.callbacks.insert(key, Callback { due_at, queued_at, ..callback })
            }
        };
    }

    pub(super) fn record_callback(
        &mut self,
        meeting: MeetingId,
        kind: CallbackKind,
        retry_at: Option<Timestamp>,
        problem: Option<&str>,
    ) {
        let key = (meeting, kind as u32);
        if let Some(old) = self.callbacks.remove(&key).filter(|_| retry_at.is_some()) {
            let (attempts, due_at) = (old.attempts + 1, old.due_at.and(retry_at));
            self.callbacks.insert(key, Callback { attempts, due_at, problem: problem.map(shortened_cause), ..old });
        }
    }

    /// Makes the callbacks due that a wrong clock has put into the future.
    pub(crate) fn correct_callbacks(&mut self, to: Timestamp) {
        self.hasten_callbacks(to, None);
    }

    /// Makes a tenant's callbacks due at `to` at the latest.
    fn hasten_callbacks(&mut self, to: Timestamp, tenant: Option<&TenantId>) {
        let late = self.callbacks.iter().filter(|(key, one)| one.due_at > Some(to) && self.is_in_tenant(key.0, tenant));
        for (key, callback) in late.map(|(key, one)| (*key, one.clone())).collect::<Vec<_>>() {
            let queued_at = callback.queued_at.map(|at| at.min(to));
            self.callbacks.insert(key, Callback { due_at: Some(to), queued_at, ..callback });
        }
    }
}

fn count(state: &State, tenant: Option<&TenantId>, backlog: &mut Backlog) {
    for (_, one) in state.callbacks().filter(|(id, one)| one.due_at.is_some() && state.is_in_tenant(*id, tenant)) {
        let problem = (one.attempts > 0).then(|| one.problem.as_deref().unwrap_or_default());
        backlog.add(one.queued_at.or(one.due_at), problem);
    }
}

fn retry(state: &mut State, tenant: Option<&TenantId>) {
    state.hasten_callbacks(state.now, tenant);
}
