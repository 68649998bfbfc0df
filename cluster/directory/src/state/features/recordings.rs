//! Recordings of meetings.
//!
//! Hosts start and stop recordings. Each recording is assigned to a node ([`Assignment`](crate::model::Assignment)),
//! and reassigned if that node fails. The node stores the media in parts, and processes them for playback when the
//! recording ends ([`parts`]). Parts that can't be stored yet wait on its disk ([`spool`]), and parts on offline nodes
//! are added later ([`missing`]). Finally the parts are copied into one object ([`joining`]).
//!
//! A recording is deleted with its meeting, when it expires, or at a host's request, but never while it is held.
//! Individual participants can be erased from it ([`erasure`]), and hosts can cut it ([`edits`]). It can get a
//! transcript and a summary afterwards ([`transcription`]).

mod command;
mod consent_proofs;
pub(crate) mod consents;
pub(crate) mod content;
pub(crate) mod deleted_lines;
mod edits;
mod erasure;
mod index;
mod invariant;
pub(crate) mod jobs;
mod joining;
mod layouts;
mod missing;
mod parts;
pub(crate) mod rejection;
pub(crate) mod shares;
mod spool;
pub(crate) mod summaries;
pub(crate) mod transcription;
mod unrecorded;

#[cfg(test)]
pub(crate) mod tests;

use std::sync::Arc;

pub use command::{RecordingCommand, RecordingPatch};
pub use edits::CUTS_MAX;
pub use joining::JoinedParts;
use parts::Processed;
pub use unrecorded::ONGOING;

use crate::model::{
    Author, Completeness, Composition, MeetingId, MeetingStatus, NodeId, ParticipantId, Pause, Recording, RecordingId,
    RecordingStatus, RoomId, Timestamp,
};
use crate::state::content::Coverage;
use crate::state::index::is_live;
use crate::state::{Applied, BreakoutRejection, Command, EventKind, Need, Queue, RecordingRejection, Rejection, State};

/// The maximum number of recordings of a meeting.
pub const RECORDINGS_MAX: usize = if cfg!(test) { 8 } else { 1_000 };

/// The maximum number of pauses in a recording, so that the record fits into one stored value (32 KiB). Pausing again
/// after that stops the recording.
const PAUSES_MAX: usize = if cfg!(test) { 3 } else { 1_000 };

/// The maximum size of a recording's error message in bytes. Longer messages are truncated.
const PROBLEM_MAX: usize = 1_000;

/// The maximum number of expired recordings that one command deletes.
const DELETE_BATCH: usize = 10;

const DAY_MS: i64 = 24 * 3_600_000;

impl State {
    #[must_use]
    pub fn recording(&self, meeting: MeetingId, id: RecordingId) -> Option<&Recording> {
        self.recordings.get(&(meeting, id)).map(|recording| &**recording)
    }

    /// The recordings of all meetings, resident or archived.
    pub fn all_recordings(&self) -> impl Iterator<Item = &Recording> {
        self.recordings.values().map(|recording| &**recording)
    }

    /// The recordings of a meeting, oldest first.
    pub fn recordings(&self, meeting: MeetingId) -> impl DoubleEndedIterator<Item = &Recording> {
        self.recordings.prefixed(&meeting, None).map(|(_, recording)| &**recording)
    }

    /// The recordings of a meeting that have not ended. There is at most one for each room.
    pub fn running_recordings_of(&self, meeting: MeetingId) -> impl Iterator<Item = &Recording> {
        self.index.running_recordings.prefixed(&meeting).filter_map(|(meeting, id)| self.recording(*meeting, *id))
    }

    /// The recordings of all meetings that have not ended.
    pub fn running_recordings(&self) -> impl Iterator<Item = &Recording> {
        self.index.running_recordings.iter().filter_map(|(meeting, id)| self.recording(*meeting, *id))
    }

    /// The ended recordings that need processing for playback, oldest first.
    pub fn recordings_to_process(&self) -> impl Iterator<Item = &Recording> {
        self.index.recordings_to_process.iter().filter_map(|(id, meeting)| self.recording(*meeting, *id))
    }

    /// The playable recordings that need a composite, oldest first.
    pub fn recordings_to_compose(&self) -> impl Iterator<Item = &Recording> {
        self.index.recordings_to_compose.iter().filter_map(|(id, meeting)| self.recording(*meeting, *id))
    }

    /// The recordings that have expired at `time`, in order of expiry. [`RecordingCommand::DeleteExpired`] deletes
    /// them.
    pub fn recordings_expired_at(&self, time: Timestamp) -> impl Iterator<Item = &Recording> {
        let expired = self.index.expiring_recordings.iter().take_while(move |(at, _, _)| *at <= time);
        expired.filter_map(|(_, meeting, id)| self.recording(*meeting, *id))
    }

    /// Whether a recording keeps its meeting from being deleted at the end of the retention period. This is the case if
    /// the recording is held or expires later.
    #[must_use]
    pub fn keeps_meeting(&self, meeting: MeetingId, now: Timestamp) -> bool {
        self.recordings(meeting).any(|one| one.is_held || one.delete_at.is_some_and(|at| at > now))
    }

    /// The nodes that subscribe to a meeting's media for recording, streaming or speech recognition, each paired with
    /// the room that it subscribes to.
    pub fn listeners(&self, meeting: MeetingId) -> impl Iterator<Item = (RoomId, NodeId)> {
        let main = self.meeting(meeting).map(|record| record.room);
        let recorded = self.running_recordings_of(meeting);
        let recorders = recorded.filter_map(move |one| Some((one.room.or(main)?, one.recorder?.node)));
        let encoder = main.zip(self.stream(meeting).map(|stream| stream.encoder.node));
        recorders.chain(self.recognized_rooms(meeting)).chain(encoder)
    }

    pub(crate) fn execute_recording_command(&mut self, command: &RecordingCommand) -> Result<Applied, Rejection> {
        match command {
            RecordingCommand::Start { meeting, recording, room, participant } => {
                self.start_recording(*meeting, *recording, *room, *participant)
            }
            RecordingCommand::Pause { meeting, recording } => {
                let running = self.running_recording(*meeting, *recording)?;
                self.pause_recording(running, false);
                Ok(Applied::Done)
            }
            RecordingCommand::Resume { meeting, recording } => {
                let running = self.running_recording(*meeting, *recording)?;
                if self.meeting(*meeting).is_some_and(|record| !record.features.recording_enabled) {
                    return Err(RecordingRejection::Disabled.into());
                }
                self.resume_recording(running);
                Ok(Applied::Done)
            }
            RecordingCommand::Stop { meeting, recording } => {
                let recording = self.existing_recording(*meeting, *recording)?;
                // A platform expects one recording for each meeting, so the next start has to continue this one.
                if recording.status.is_running() && recording.room.is_none() && self.room_settings(*meeting).is_some() {
                    self.pause_recording(recording, false);
                } else {
                    self.stop_recording(recording);
                }
                Ok(Applied::Done)
            }
            RecordingCommand::Assign { meeting, recording, expected, node } => {
                let recording = self.existing_recording(*meeting, *recording)?;
                let recorder = Some(self.assign(recording.recorder, *expected, *node)?);
                self.note_handover(&recording);
                self.put_recording(Recording { recorder, ..recording });
                Ok(Applied::Done)
            }
            RecordingCommand::AddPart { meeting, recording, epoch, part, object, quota } => {
                let recording = match self.recording(*meeting, *recording) {
                    Some(one) if self.is_spooled(one, &(part.start_ms..part.end_ms)) => one.clone(),
                    _ => self.assigned_recording(*meeting, *recording, *epoch)?,
                };
                self.add_recorded_part(recording, *part, object, *quota)
            }
            RecordingCommand::SpoolPart { meeting, recording, epoch, start_ms, end_ms, node } => {
                let recording = self.existing_recording(*meeting, *recording)?;
                self.spool_part(recording, *epoch, &(*start_ms..*end_ms), *node)
            }
            RecordingCommand::LosePart { meeting, recording, epoch, start_ms, end_ms } => {
                let recording = self.existing_recording(*meeting, *recording)?;
                self.lose_part(recording, *epoch, &(*start_ms..*end_ms))
            }
            RecordingCommand::Report { meeting, recording, epoch, problem } => {
                let recording = self.assigned_recording(*meeting, *recording, *epoch)?;
                let problem = problem.as_deref().map(shortened);
                if recording.problem != problem {
                    self.put_recording(Recording { problem, ..recording });
                }
                Ok(Applied::Done)
            }
            RecordingCommand::ReplacePart { meeting, recording, epoch, number, part } => {
                let recording = self.processed_recording(*meeting, *recording, *epoch)?;
                self.replace_recorded_part(recording, *number, part.as_ref())
            }
            RecordingCommand::Finish {
                meeting,
                recording,
                epoch,
                index,
                object,
                duration_ms,
                erased,
                composes,
                kept_days,
                missing,
                on_demand,
                transcribes,
                summarises,
            } => {
                let recording = self.processed_recording(*meeting, *recording, *epoch)?;
                let recording = Recording { duration_ms: *duration_ms, ..recording };
                let composition = match (composes, on_demand) {
                    (false, _) => Composition::None,
                    (true, false) => Composition::Waiting,
                    (true, true) => Composition::OnDemand,
                };
                let (index, kept_days) = (*index, *kept_days);
                let (before, is_first) = (recording.clone(), recording.index.is_none());
                self.finish_recording(recording, Processed { index, object, erased, missing, composition, kept_days })?;
                // Parts that were missing may have more speech.
                if *transcribes && before.audio && (is_first || before.completeness == Completeness::Completing) {
                    self.queue_text_job(Queue::Transcripts, &before);
                }
                if *summarises && is_first {
                    self.queue_text_job(Queue::Summaries, &before);
                }
                Ok(Applied::Done)
            }
            RecordingCommand::Complete { meeting, recording } => {
                let recording = self.existing_recording(*meeting, *recording)?;
                self.complete_recording(recording)
            }
            RecordingCommand::JoinParts { meeting, recording, joined } => {
                self.join_parts(*meeting, *recording, joined.as_ref());
                Ok(Applied::Done)
            }
            RecordingCommand::Fail { meeting, recording, epoch, problem, kept_days } => {
                let recording = self.processed_recording(*meeting, *recording, *epoch)?;
                self.fail_recording(recording, problem, *kept_days);
                Ok(Applied::Done)
            }
            RecordingCommand::SetComposition { meeting, recording, epoch, composition, object, quota } => {
                let recording = self.assigned_recording(*meeting, *recording, *epoch)?;
                self.set_composition(recording, composition, object.as_ref(), *quota)
            }
            RecordingCommand::Update { meeting, recording, patch } => {
                let recording = self.existing_recording(*meeting, *recording)?;
                self.update_recording(&recording, patch)
            }
            RecordingCommand::Purge { meeting, recording, cuts } => {
                let recording = self.existing_recording(*meeting, *recording)?;
                self.purge_cuts(recording, cuts)
            }
            RecordingCommand::RequestComposites { recordings } => {
                recordings.iter().for_each(|(meeting, recording)| self.request_composite(*meeting, *recording));
                Ok(Applied::Done)
            }
            RecordingCommand::RequestTranscript { meeting, recording } => {
                let recording = self.existing_recording(*meeting, *recording)?;
                self.request_text_job(Queue::Transcripts, &recording)
            }
            RecordingCommand::AddLines { meeting, recording, epoch, lines } => {
                let recording = self.existing_recording(*meeting, *recording)?;
                self.add_transcribed(&recording, *epoch, lines)
            }
            RecordingCommand::Erase { meeting, participant } => {
                let who = self.participant(*meeting, *participant).ok_or(Rejection::ParticipantNotFound)?.clone();
                self.erase_from_recordings(&who);
                self.delete_captions_of(&who);
                self.discard_summaries_of(&who);
                Ok(Applied::Done)
            }
            RecordingCommand::Delete { meeting, recording } => {
                let recording = self.existing_recording(*meeting, *recording)?;
                if recording.is_held {
                    return Err(RecordingRejection::Held.into());
                }
                self.delete_recording(&recording);
                Ok(Applied::Done)
            }
            RecordingCommand::DeleteExpired => {
                // The leader restores archived meetings for this, because their parts and captions are deleted too.
                let expired = self.recordings_expired_at(self.now).filter(|one| self.is_recording_resident(one));
                let expired = expired.take(DELETE_BATCH);
                for recording in expired.cloned().collect::<Vec<Recording>>() {
                    self.audit_expiry(&recording);
                    self.delete_recording(&recording);
                }
                Ok(Applied::Done)
            }
        }
    }

    fn existing_recording(&self, meeting: MeetingId, id: RecordingId) -> Result<Recording, Rejection> {
        self.recording(meeting, id).cloned().ok_or_else(|| RecordingRejection::NotFound.into())
    }

    fn running_recording(&self, meeting: MeetingId, id: RecordingId) -> Result<Recording, Rejection> {
        self.existing_recording(meeting, id)
            .and_then(|one| if one.status.is_running() { Ok(one) } else { Err(RecordingRejection::Ended.into()) })
    }

    /// Returns the recording if its current assignment has this `epoch`.
    fn assigned_recording(&self, meeting: MeetingId, id: RecordingId, epoch: u64) -> Result<Recording, Rejection> {
        let recording = self.existing_recording(meeting, id)?;
        let is_current = recording.recorder.is_some_and(|recorder| recorder.epoch == epoch);
        if is_current { Ok(recording) } else { Err(Rejection::AssignmentNotCurrent) }
    }

    /// Returns the recording if it is being processed, none of its parts waits, and its assignment has this `epoch`.
    fn processed_recording(&self, meeting: MeetingId, id: RecordingId, epoch: u64) -> Result<Recording, Rejection> {
        let recording = self.assigned_recording(meeting, id, epoch)?;
        let is_due = recording.needs_processing() && self.spooled_parts(&recording).next().is_none();
        if is_due { Ok(recording) } else { Err(Rejection::RecordChanged) }
    }

    fn start_recording(
        &mut self,
        meeting: MeetingId,
        id: RecordingId,
        room: Option<RoomId>,
        participant: Option<ParticipantId>,
    ) -> Result<Applied, Rejection> {
        let record = self.unless_ended(meeting)?;
        if !is_live(record) {
            return Err(Rejection::MeetingNotLive);
        }
        self.check_not_backstage(meeting)?;
        self.check_not_encrypted(meeting)?;
        if !record.features.recording_enabled {
            return Err(RecordingRejection::Disabled.into());
        }
        let (config, is_paused) = (record.recording.clone(), record.status == MeetingStatus::Paused);
        let room_name = match room {
            Some(room) => {
                let open = self.breakouts(meeting).filter(|breakouts| breakouts.are_open());
                let open = open.ok_or(BreakoutRejection::Closed)?;
                open.room(room).ok_or(BreakoutRejection::NotFound)?.name.clone()
            }
            None => String::new(),
        };
        let running = self.running_recordings_of(meeting).find(|one| one.room == room).cloned();
        if let Some(running) = running {
            let recording = running.id;
            self.resume_recording(running);
            return Ok(Applied::Recording { recording });
        }
        if self.recording(meeting, id).is_some() {
            return Err(Rejection::AlreadyExists);
        }
        if self.recordings(meeting).count() >= RECORDINGS_MAX {
            return Err(RecordingRejection::TooMany.into());
        }
        let recording = Recording {
            id,
            meeting,
            room,
            room_name,
            started_by: participant,
            started_at: self.public_time(meeting),
            ended_at: None,
            status: RecordingStatus::Active,
            pauses: Vec::new(),
            video: config.record_video,
            audio: config.record_audio,
            chat: config.record_chat,
            recorder: None,
            problem: None,
            duration_ms: 0,
            size: 0,
            index: None,
            composition: Composition::None,
            delete_at: None,
            is_held: false,
            revision: self.revision,
            completeness: Completeness::Complete,
            former: None,
            has_proofs: self.cluster_version() >= 3 && !self.has_consent_without_notice(meeting),
            is_joined: false,
            access: None,
            marks_guests: self.cluster_version() >= 4,
            edits: None,
            is_requested: false,
        };
        self.note_if_empty(meeting);
        self.copy_consents(&recording);
        self.totals.recordings += 1;
        self.end_preparation(meeting);
        if is_paused {
            self.pause_recording(recording, true);
        } else {
            self.put_recording(recording);
        }
        Ok(Applied::Recording { recording: id })
    }

    /// Starts recording a meeting that has just started, if automatic recording is on. The meeting starts even if this
    /// fails.
    pub(crate) fn start_automatic_recording(&mut self, meeting: MeetingId) {
        // Version 1 has no recordings.
        let is_wanted =
            self.cluster_version() >= 2 && self.meeting(meeting).is_some_and(|one| one.recording.auto_record);
        if is_wanted {
            let id = RecordingId::from_uuid(self.derived_id(meeting.uuid().as_bytes()));
            let _ = self.start_recording(meeting, id, None, None);
        }
    }

    /// Pauses a recording. If it is already paused, this only updates whether it will resume when the meeting does.
    fn pause_recording(&mut self, mut recording: Recording, ends_with_meeting: bool) {
        let is_full = recording.pauses.len() >= PAUSES_MAX;
        match recording.pauses.last_mut().filter(|pause| pause.to.is_none()) {
            Some(pause) if pause.ends_with_meeting == ends_with_meeting => return,
            Some(pause) => pause.ends_with_meeting = ends_with_meeting,
            None if is_full => return self.abort_recordings(recording.meeting, |room| room == recording.room),
            None => recording.pauses.push(Pause { from: self.now, to: None, ends_with_meeting }),
        }
        self.put_recording(Recording { status: RecordingStatus::Paused, ..recording });
    }

    fn resume_recording(&mut self, mut recording: Recording) {
        if recording.status != RecordingStatus::Paused {
            return;
        }
        if self.meeting(recording.meeting).is_some_and(|record| record.status == MeetingStatus::Paused) {
            return self.pause_recording(recording, true);
        }
        self.end_pause(&mut recording);
        self.put_recording(Recording { status: RecordingStatus::Active, ..recording });
    }

    fn end_pause(&self, recording: &mut Recording) {
        if let Some(pause) = recording.pauses.last_mut() {
            pause.to.get_or_insert(self.now);
        }
    }

    /// Stops a recording if it is still running.
    fn stop_recording(&mut self, mut recording: Recording) {
        if recording.status.is_running() {
            self.end_pause(&mut recording);
            let (status, ended_at) = (RecordingStatus::Processing, Some(self.now));
            self.put_recording(Recording { status, ended_at, ..recording });
        }
    }

    /// Like [`Self::stop_recordings`], for recordings that may not continue. No command records these stops.
    pub(crate) fn abort_recordings(&mut self, meeting: MeetingId, is_selected: impl Fn(Option<RoomId>) -> bool) {
        let running = self.running_recordings_of(meeting).filter(|one| is_selected(one.room));
        for recording in running.map(|one| one.id).collect::<Vec<RecordingId>>() {
            self.audit_automatic(&Command::Recording(RecordingCommand::Stop { meeting, recording }));
        }
        self.stop_recordings(meeting, is_selected);
    }

    /// Follows the switch that allows recording. As with a stop, a platform's recording only pauses.
    pub(crate) fn turn_off_recordings(&mut self, meeting: MeetingId) {
        let continues = self.cluster_version() >= 7 && self.room_settings(meeting).is_some();
        self.abort_recordings(meeting, |room| room.is_some() || !continues);
        for recording in self.running_recordings_of(meeting).cloned().collect::<Vec<Recording>>() {
            self.pause_recording(recording, false);
        }
    }

    /// The messages stay with the meeting. A hold keeps them in its recording.
    pub(crate) fn remove_chat_from_recordings(&mut self, meeting: MeetingId) {
        for recording in self.recordings(meeting).filter(|one| one.chat && !one.is_held).cloned().collect::<Vec<_>>() {
            self.put_recording(Recording { chat: false, ..recording });
        }
    }

    /// Stops the recordings of the selected rooms; `None` is the main room.
    pub(crate) fn stop_recordings(&mut self, meeting: MeetingId, is_selected: impl Fn(Option<RoomId>) -> bool) {
        let running = self.running_recordings_of(meeting).filter(|one| is_selected(one.room));
        for recording in running.cloned().collect::<Vec<Recording>>() {
            self.stop_recording(recording);
        }
    }

    /// Pauses or resumes a meeting's recordings together with the meeting. Recordings that a host has paused stay
    /// paused.
    pub(crate) fn pause_recordings(&mut self, meeting: MeetingId, is_paused: bool) {
        let is_selected = |one: &&Recording| match one.pauses.last().filter(|pause| pause.to.is_none()) {
            Some(pause) => !is_paused && pause.ends_with_meeting,
            None => is_paused,
        };
        for recording in self.running_recordings_of(meeting).filter(is_selected).cloned().collect::<Vec<Recording>>() {
            if is_paused {
                self.pause_recording(recording, true);
            } else {
                self.resume_recording(recording);
            }
        }
    }

    fn update_recording(&mut self, before: &Recording, patch: &RecordingPatch) -> Result<Applied, Rejection> {
        let mut recording = Recording {
            is_held: patch.is_held.unwrap_or(before.is_held),
            delete_at: patch.delete_at.unwrap_or(before.delete_at),
            ..before.clone()
        };
        if recording.is_held && patch.composes == Some(false) {
            return Err(RecordingRejection::Held.into());
        }
        if let Some(title) = &patch.title {
            edits::set_title(&mut recording, title)?;
        }
        if let Some(cuts) = &patch.cuts {
            self.set_cuts(&mut recording, cuts)?;
        }
        // Pages that come without cuts are outdated once a host has changed the cuts.
        if let Some(pages) = patch.cut_slides.as_ref().filter(|_| patch.cuts.is_some() || before.has_uncut_slides()) {
            self.cut_slides(&mut recording, pages);
        }
        recording.is_requested |= patch.composes == Some(true) && self.takes_composite_requests();
        match (patch.composes, &recording.composition) {
            (Some(true), Composition::None | Composition::OnDemand | Composition::Failed(_)) => {
                recording.composition = Composition::Waiting;
            }
            (Some(false), _) => self.remove_composition(&mut recording),
            (Some(true), Composition::Waiting | Composition::Composing { .. } | Composition::Ready(_)) | (None, _) => {}
        }
        let is_released = before.is_held && !recording.is_held;
        if is_released {
            self.erase_if_due(&mut recording);
            edits::purge_if_due(&mut recording);
            self.delete_erased_captions(&recording);
        }
        if recording != *before {
            self.put_recording(recording);
        }
        if is_released {
            self.erase_released(before.meeting);
        }
        Ok(Applied::Done)
    }

    /// Stores a new or changed recording, and emits an event.
    fn put_recording(&mut self, recording: Recording) {
        let meeting = recording.meeting;
        self.store_recording(recording);
        self.emit_once(EventKind::RecordingsChanged { meeting });
    }

    /// Stores a recording without emitting an event.
    fn store_recording(&mut self, recording: Recording) {
        let recording = Arc::new(Recording { revision: self.revision, ..recording });
        let old = self.recordings.insert((recording.meeting, recording.id), Arc::clone(&recording));
        self.index.change_recording(old.as_deref(), Some(&recording));
        self.review_recording_jobs(old.as_deref(), Some(&recording));
        self.notify_of_recording(old.as_deref(), Some(&recording));
        if old.as_ref().is_none_or(|old| old.status != recording.status) {
            self.review_platform_recording(recording.meeting);
        }
        if old.as_deref().and_then(Coverage::of_hold) != Coverage::of_hold(&recording) {
            self.index_holds(recording.meeting);
        }
    }

    /// Deletes a recording with everything that belongs to it.
    pub(crate) fn delete_recording(&mut self, recording: &Recording) {
        let (meeting, id) = (recording.meeting, recording.id);
        self.remove_recorded_media(recording);
        self.remove_unstored_parts(recording);
        self.remove_erasures(recording, |_| true);
        self.remove_proofs(recording);
        self.remove_deleted_lines(recording, |_| true);
        self.recording_shares.remove(&(meeting, id));
        self.summaries.remove(&(meeting, id));
        self.remove_maker(crate::state::Secret::Share { meeting, recording: id });
        self.delete_captions_in(recording);
        let old = self.recordings.remove(&(meeting, id));
        self.index.change_recording(old.as_deref(), None);
        self.review_recording_jobs(old.as_deref(), None);
        self.notify_of_recording(old.as_deref(), None);
        self.review_platform_recording(meeting);
        self.emit_once(EventKind::RecordingsChanged { meeting });
    }

    pub(crate) fn delete_recordings(&mut self, meeting: MeetingId) {
        // Delete captions first. The event order is part of the replicated state, so it must match older versions.
        self.delete_captions(meeting);
        for recording in self.recordings(meeting).cloned().collect::<Vec<Recording>>() {
            self.delete_recording(&recording);
        }
    }

    /// Changes the names of the rooms in the recordings of a meeting.
    pub(crate) fn rewrite_recorded_rooms(&mut self, meeting: MeetingId, change: impl Fn(&str) -> String) {
        for recording in self.recordings(meeting).cloned().collect::<Vec<Recording>>() {
            let room_name = change(&recording.room_name);
            if room_name != recording.room_name {
                self.put_recording(Recording { room_name, ..recording });
            }
        }
    }

    /// Clamps the times of recordings to `to`, and preserves their retention period.
    pub(crate) fn correct_recordings(&mut self, to: Timestamp) {
        let latest = |one: &Recording| {
            let pauses = one.pauses.iter().flat_map(|pause| [Some(pause.from), pause.to]);
            pauses.chain([Some(one.started_at), one.ended_at]).flatten().max()
        };
        let late = self.recordings.values().filter(|one| latest(one) > Some(to));
        for recording in late.map(|one| Recording::clone(one)).collect::<Vec<_>>() {
            let limit = |at: Option<Timestamp>| at.map(|at| at.min(to));
            let pauses = recording.pauses.iter();
            let pauses =
                pauses.map(|pause| Pause { from: pause.from.min(to), to: limit(pause.to), ..*pause }).collect();
            let ended_at = limit(recording.ended_at);
            let shift = recording.ended_at.zip(ended_at).map_or(0, |(old, new)| old.millis() - new.millis());
            let earlier = |at: Timestamp| Timestamp::from_millis(at.millis().saturating_sub(shift));
            let delete_at = recording.delete_at.map(earlier);
            let started_at = recording.started_at.min(to);
            self.put_recording(Recording { started_at, ended_at, pauses, delete_at, ..recording });
        }
    }

    pub(crate) fn has_expired_recording(&self, meeting: MeetingId, now: Timestamp) -> bool {
        self.recordings(meeting).any(|one| !one.is_held && one.delete_at.is_some_and(|at| at <= now))
    }

    /// Whether the parts, captions and summary of a recording are resident, so that it can be deleted.
    #[must_use]
    pub fn is_recording_resident(&self, recording: &Recording) -> bool {
        self.archives_for(recording.meeting, Need::texts(recording.id)).is_empty()
    }

    /// One command deletes the expired recordings of many tenants, so each needs an entry of its own.
    pub(crate) fn audit_expiry(&mut self, recording: &Recording) {
        if let Some(author) = self.retention_author(recording.meeting) {
            let deletion = RecordingCommand::Delete { meeting: recording.meeting, recording: recording.id };
            self.append_audit_entry(&author, &Command::Recording(deletion), &Applied::Done);
        }
    }

    /// The author for a deletion by retention in a meeting; `None` while some nodes would not audit it.
    #[must_use]
    pub fn retention_author(&self, meeting: MeetingId) -> Option<Author> {
        let record = self.listed_meeting(meeting).filter(|_| self.cluster_version() >= 4)?;
        Some(Author::retention(record.tenant.clone()))
    }
}

/// Truncates a text to fit into the record.
fn shortened(text: &str) -> String {
    text.chars()
        .scan(0, |size, letter| {
            *size += letter.len_utf8();
            (*size <= PROBLEM_MAX).then_some(letter)
        })
        .collect()
}

/// The time `days` days after the end of a recording.
fn days_after(end: Timestamp, days: u32) -> Timestamp {
    Timestamp::from_millis(end.millis().saturating_add(i64::from(days) * DAY_MS))
}
