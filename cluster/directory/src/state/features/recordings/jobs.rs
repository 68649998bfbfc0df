//! The queues of recordings that are being stored, of composites, and of joining.

use std::collections::BTreeMap;
use std::time::Duration;

use uuid::Uuid;

use crate::model::{
    Composition, MeetingId, Node, NodeId, Recording, RecordingId, RecordingStatus, TenantId, Timestamp,
};
use crate::state::jobs::Declaration;
use crate::state::{Backlog, Job, Queue, State};

/// The classes of a busy hour can take several hours.
const PATIENCE: Duration = Duration::from_hours(6);

/// How long the node on which a composite has failed leaves it to the others, which may have more memory or space.
const HEAD_START: Duration = Duration::from_secs(5);

/// The maximum number of failed composites that one command queues again.
const RETRIES_MAX: usize = 10_000;

/// Nodes retry these within seconds, and never give one up.
pub(crate) const RECORDINGS: Declaration = Declaration { count: Some(count_unstored), ..Declaration::RECORDED };

pub(crate) const COMPOSITES: Declaration =
    Declaration { count: Some(count_composites), retry, release, patience: PATIENCE, ..Declaration::RECORDED };

pub(crate) const JOINING: Declaration = Declaration {
    count: Some(|state, tenant, backlog| count(state, Queue::Joining, state.recordings_to_join(), tenant, backlog)),
    release: |state, job, _| state.recording_of(job).is_some_and(Recording::needs_joining),
    patience: PATIENCE,
    ..Declaration::RECORDED
};

impl Job {
    #[must_use]
    pub fn of_recording(queue: Queue, recording: &Recording) -> Self {
        Self { queue, meeting: recording.meeting, item: recording.id.uuid().as_u128() }
    }
}

impl State {
    /// The recording of a job from [`Job::of_recording`].
    #[must_use]
    pub fn recording_of(&self, job: Job) -> Option<&Recording> {
        self.recording(job.meeting, RecordingId::from_uuid(Uuid::from_u128(job.item)))
    }

    /// The composite that a node should create next, among those for which `is_wanted` holds: one that is assigned to
    /// it already, or else the oldest that is due and has no node in service, requested ones first. The node claims
    /// it with [`super::RecordingCommand::Assign`].
    pub fn next_composite(&self, node: NodeId, now: Timestamp, is_wanted: impl Fn(Job) -> bool) -> Option<Job> {
        let job_of = |one: &Recording| Job::of_recording(Queue::Composites, one);
        let assigned = self.index.assigned_composites.iter().filter_map(|(id, meeting)| self.recording(*meeting, *id));
        let own = assigned.filter(|one| one.recorder.is_some_and(|recorder| recorder.node == node));
        let own = own.map(job_of).find(|job| is_wanted(*job));
        if own.is_some() || !self.takes_jobs(Queue::Composites, node, now) {
            return own;
        }
        let is_taken = |one: &Recording| {
            one.recorder.and_then(|recorder| self.node(recorder.node)).is_some_and(Node::is_in_service)
        };
        let is_due = |job: Job| {
            let has_failed_here = self.job(job).is_some_and(|record| record.faulty_node == Some(node));
            self.is_job_due(job, if has_failed_here { now.before(HEAD_START) } else { now })
        };
        let requested =
            self.index.requested_composites.iter().filter_map(|(id, meeting)| self.recording(*meeting, *id));
        requested
            .chain(self.recordings_to_compose())
            .filter(|one| !is_taken(one))
            .map(job_of)
            .find(|job| is_due(*job) && is_wanted(*job))
    }

    /// Whether the cluster accepts [`super::RecordingCommand::RequestComposites`], and composites on demand.
    #[must_use]
    pub fn takes_composite_requests(&self) -> bool {
        self.cluster_version() >= 6
    }

    pub(super) fn request_composite(&mut self, meeting: MeetingId, id: RecordingId) {
        let Some(mut recording) = self.recording(meeting, id).filter(|one| one.composition.is_pending()).cloned()
        else {
            return;
        };
        if recording.composition == Composition::OnDemand {
            recording.composition = Composition::Waiting;
        }
        // Emit no event: the status stays the same for clients.
        self.store_recording(Recording { is_requested: true, ..recording });
    }

    /// Whether a composite keeps its meeting in memory. One that waits does not, since that can take days: the node that
    /// claims it restores the meeting.
    pub(super) fn is_resident_for_composite(&self, recording: &Recording) -> bool {
        recording.needs_composition() && (recording.recorder.is_some() || !self.records_jobs())
    }

    /// Adds and removes the jobs of a recording that has changed.
    pub(super) fn review_recording_jobs(&mut self, old: Option<&Recording>, new: Option<&Recording>) {
        let Some(recording) = new.or(old) else { return };
        if new.is_none_or(|one| one.status == RecordingStatus::Failed) {
            self.remove_text_jobs(recording);
        }
        let changes = [
            (Queue::Composites, [old, new].map(|one| one.is_some_and(Recording::needs_composition))),
            (Queue::Joining, [old, new].map(|one| one.is_some_and(Recording::needs_joining))),
        ];
        for (queue, is_queued) in changes {
            match is_queued {
                [false, true] => self.add_job(Job::of_recording(queue, recording)),
                [true, false] => self.remove_job(Job::of_recording(queue, recording)),
                [false, false] | [true, true] => {}
            }
        }
    }
}

fn count<'s>(
    state: &State,
    queue: Queue,
    waiting: impl Iterator<Item = &'s Recording>,
    tenant: Option<&TenantId>,
    backlog: &mut Backlog,
) {
    for recording in waiting.filter(|one| state.is_in_tenant(one.meeting, tenant)) {
        match state.job(Job::of_recording(queue, recording)) {
            Some(record) => backlog.add_recorded(record),
            None => backlog.add(recording.ended_at, None),
        }
    }
}

/// Counts the recordings that have parts in a spool, or are not playable yet.
fn count_unstored(state: &State, tenant: Option<&TenantId>, backlog: &mut Backlog) {
    // It is not known since when a finished recording is being processed again.
    let ended = state.recordings_to_process().map(|one| (one, one.ended_at.filter(|_| one.index.is_none())));
    let mut waiting: BTreeMap<RecordingId, _> = ended.map(|(one, since)| (one.id, (one, since))).collect();
    for (one, time, _) in state.all_spooled_parts() {
        let spooled = one.started_at.after(Duration::from_millis(time.end));
        let (_, since) = waiting.entry(one.id).or_insert((one, None));
        *since = Some(since.map_or(spooled, |since| since.min(spooled)));
    }
    for (one, since) in waiting.into_values().filter(|(one, _)| state.is_in_tenant(one.meeting, tenant)) {
        backlog.add(since, one.problem.as_deref());
    }
}

fn count_composites(state: &State, tenant: Option<&TenantId>, backlog: &mut Backlog) {
    count(state, Queue::Composites, state.recordings_to_compose(), tenant, backlog);
    for recording in failed(state, tenant) {
        if let Composition::Failed(cause) = &recording.composition {
            backlog.add_failed(cause);
        }
    }
}

/// The recordings whose composite has failed, newest first.
fn failed<'s>(state: &'s State, tenant: Option<&'s TenantId>) -> impl Iterator<Item = &'s Recording> {
    let all = state.index.failed_composites.iter().rev();
    let own = all.filter(move |(_, meeting)| state.is_in_tenant(*meeting, tenant));
    own.filter_map(|(id, meeting)| state.recording(*meeting, *id))
}

fn retry(state: &mut State, tenant: Option<&TenantId>) {
    for recording in failed(state, tenant).take(RETRIES_MAX).cloned().collect::<Vec<Recording>>() {
        // Emit no event: most of these meetings are archived, and thousands of events would displace those of calls.
        state.store_recording(Recording { composition: Composition::Waiting, recorder: None, ..recording });
    }
}

fn release(state: &mut State, job: Job, epoch: Option<u64>) -> bool {
    let is_current = |one: &&Recording| one.needs_composition() && one.recorder.map(|one| one.epoch) == epoch;
    let Some(recording) = state.recording_of(job).filter(is_current).cloned() else { return false };
    if epoch.is_some() {
        state.put_recording(Recording { composition: Composition::Waiting, recorder: None, ..recording });
    }
    true
}
