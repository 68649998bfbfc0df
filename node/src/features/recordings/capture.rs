//! Captures a room: writes the packets of all participants who have consented, starting a new part every few seconds.

use std::collections::BTreeMap;
use std::pin::pin;
use std::time::{Duration, Instant};

use futures_util::StreamExt;
use plenary_directory::model::{MediaKind, NodeId, Recording, RecordingStatus, RoomId, Source, Timestamp};
use plenary_directory::state::{RecordingCommand, State};
use plenary_recorder::Depacketizer;
use plenary_recording::{PartWriter, SpeakerChanges, TrackInfo, WhiteboardWriter};
use tokio::time::{MissedTickBehavior, interval, timeout};
use tokio_util::sync::CancellationToken;

use super::assign::successor;
use super::gate::{Gate, HOLD_MS, Moment};
use super::insets::Insets;
use super::parts::PartSender;
use super::{Recorder, Settings, TICK, Task};
use crate::workers::tap::{Tap, TapPacket, TapTrack, Taps};

/// The duration of a part. If the recording node fails, at most one part's worth of media is lost.
const PART_MS: u64 = 6_000;

/// A part ends early when it reaches this size in bytes. 100 cameras produce that much data in two seconds.
const LARGEST_PART: usize = 32 << 20;

/// How often keyframes are requested: players can only seek to keyframes, and publishers send them only on request.
const KEYFRAMES_AFTER_MS: u64 = 15_000;

/// How long a handover waits until the spooled parts are listed. Nothing is recorded meanwhile.
const LISTING_TIMEOUT: Duration = Duration::from_secs(1);

/// A room that is being recorded.
struct Capture {
    tap: Tap,
    /// The tracks that the tap delivers.
    selected: Vec<TapTrack>,
    /// The start of the recording on the clock of this process.
    start: Instant,
    tracks: BTreeMap<TrackInfo, Depacketizer>,
    whiteboards: WhiteboardWriter,
    gate: Gate,
    part: PartWriter,
    part_start_ms: u64,
    keyframes_at_ms: u64,
    speakers: SpeakerChanges,
    insets: Insets,
    /// The number of screens and whiteboards that are shown.
    stages: usize,
    is_paused: bool,
}

/// Why a capture has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum End {
    /// The recording is over.
    Over,
    /// The recording was reassigned to another node.
    Replaced,
    /// This node is about to stop.
    Leaving,
}

impl Recorder {
    /// Records until the recording ends or is reassigned.
    pub(super) async fn capture(&self, task: Task, cancelled: &CancellationToken) {
        let state = self.directory.read_local();
        let Some(recording) = task.find(&state) else { return };
        let Some(meeting) = state.meeting(task.meeting) else { return };
        // Start after the parts that are already stored, even if the cluster's clock was set back.
        let age_ms = self.clock.now().millis_since(recording.started_at).max(recording.duration_ms);
        let mut capture =
            Capture::new(&self.taps, recording.room.unwrap_or(meeting.room), now(), Duration::from_millis(age_ms));
        capture.is_paused = recording.status == RecordingStatus::Paused;
        let (sender, parts) = self.queue_parts(task);
        tracing::info!(recording = %task.recording, meeting = %task.meeting, "this node records a meeting");
        let recorded = async move {
            let end = self.follow(task, &mut capture, &sender, cancelled).await;
            let state = self.directory.read_local();
            if let Some(recording) = state.recording(task.meeting, task.recording) {
                capture.finish(&state, recording, self.clock.now(), &sender);
            }
            end
        };
        let (end, ()) = tokio::join!(recorded, self.store_parts(task, parts));
        if end == End::Leaving {
            // The next node must not finish the recording without the last parts.
            drop(timeout(LISTING_TIMEOUT, self.list_spooled_parts()).await);
            self.hand_over(task).await;
        }
    }

    /// Records until the capture has to end, and returns the reason.
    async fn follow(
        &self,
        task: Task,
        capture: &mut Capture,
        parts: &PartSender,
        cancelled: &CancellationToken,
    ) -> End {
        let mut ticks = interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let start = capture.start;
        let mut drawn =
            pin!(self.follow_whiteboards(task, move || milliseconds(now().saturating_duration_since(start))));
        let end = loop {
            tokio::select! {
                biased;
                () = cancelled.cancelled() => break End::Leaving,
                _ = ticks.tick() => {
                    let state = self.directory.read_local();
                    match capture.follow(&state, task, self.node, &self.settings) {
                        Ok(recording) => {
                            // A pause ends the part, so nothing may stay behind.
                            let hold_ms = if recording.status == RecordingStatus::Paused { 0 } else { HOLD_MS };
                            capture.release(&state, recording, self.clock.now(), hold_ms);
                            capture.end_part_if_due(recording, parts);
                        }
                        Err(end) => break end,
                    }
                }
                Some(changes) = drawn.next() => changes.write(&mut capture.whiteboards),
                packet = capture.tap.next() => match packet {
                    Some(packet) => capture.take(&packet),
                    // The media worker has stopped, which also stops the node.
                    None => break End::Leaving,
                },
                Some(packet) = capture.insets.tap.next() => {
                    let now_ms = capture.now_ms();
                    capture.insets.take(&packet, start, |track, frame| capture.gate.push(now_ms, track, frame));
                }
            }
        };
        let dropped = capture.tap.dropped();
        if dropped > 0 {
            tracing::warn!(dropped, recording = %task.recording, "this node was too busy to record all packets");
        }
        end
    }

    /// Hands the recording to another node immediately, before this one stops.
    async fn hand_over(&self, task: Task) {
        let state = self.directory.read_local();
        let Some(recording) = task.find(&state).filter(|one| one.status.is_running()) else { return };
        let Some(node) = successor(&state, recording, self.node) else { return };
        let (meeting, recording, expected) = (task.meeting, task.recording, Some(task.epoch));
        // If this fails, the leader reassigns the recording once this node is down.
        let _ = self.propose(task, RecordingCommand::Assign { meeting, recording, expected, node }).await;
    }
}

impl Capture {
    /// Creates the capture. `age` is the time since the recording started.
    fn new(taps: &Taps, room: RoomId, now: Instant, age: Duration) -> Self {
        let start = now.checked_sub(age).unwrap_or(now);
        let part_start_ms = milliseconds(now.saturating_duration_since(start));
        Self {
            tap: taps.open(room),
            selected: Vec::new(),
            start,
            tracks: BTreeMap::new(),
            whiteboards: WhiteboardWriter::default(),
            gate: Gate::default(),
            part: PartWriter::after_gap(part_start_ms),
            part_start_ms,
            keyframes_at_ms: part_start_ms + KEYFRAMES_AFTER_MS,
            speakers: SpeakerChanges::default(),
            insets: Insets::new(taps.open(room)),
            stages: 0,
            is_paused: false,
        }
    }

    /// Updates the selected tracks from the directory. Returns the recording, or why this node must stop capturing.
    fn follow<'s>(
        &mut self,
        state: &'s State,
        task: Task,
        node: NodeId,
        settings: &Settings,
    ) -> Result<&'s Recording, End> {
        let recording = task.find(state).ok_or(End::Replaced)?;
        if !recording.status.is_running() {
            return Err(End::Over);
        }
        let is_leaving = state.node(node).is_none_or(|node| !node.is_in_service());
        if is_leaving && successor(state, recording, node).is_some() {
            return Err(End::Leaving);
        }
        let tracks = selection(state, recording, settings.height).into_iter();
        self.select(tracks.map(|track| TapTrack { accepts_av1: settings.accepts_av1, ..track }).collect());
        let stages = screens(state, recording) + usize::from(self.whiteboards.is_shown());
        // What a stage has covered or made small is shown in full again, and can be played only from a keyframe.
        if stages < std::mem::replace(&mut self.stages, stages) {
            self.keyframes_at_ms = 0;
        }
        // Older nodes would list an inset as a track.
        let (has_stage, now_ms) = (stages > 0 && state.cluster_version() >= 6, self.now_ms());
        self.insets.select(&self.selected, has_stage, now_ms);
        Ok(recording)
    }

    fn select(&mut self, selected: Vec<TapTrack>) {
        if selected == self.selected {
            return;
        }
        // Frames that wait for a lost packet would otherwise be written into the last part, however much later that is.
        if selected.is_empty() {
            self.flush();
        }
        self.tap.select(selected.clone());
        self.selected = selected;
    }

    fn flush(&mut self) {
        let now_ms = self.now_ms();
        for (track, depacketizer) in &mut self.tracks {
            for frame in depacketizer.finish() {
                self.gate.push(now_ms, *track, frame);
            }
        }
    }

    fn take(&mut self, packet: &TapPacket) {
        let TapPacket { participant, source, packet, .. } = packet;
        let (track, now_ms) = (TrackInfo { participant: *participant, source: *source }, self.now_ms());
        let depacketizer = self.tracks.entry(track).or_insert_with(|| Depacketizer::new(self.start));
        for frame in depacketizer.push(packet) {
            self.speakers.push(track, &frame);
            self.gate.push(now_ms, track, frame);
        }
    }

    /// Moves the frames that have waited for `hold_ms` into the part, if they may be recorded.
    fn release(&mut self, state: &State, recording: &Recording, time: Timestamp, hold_ms: u64) {
        let now = Moment { time, ms: self.now_ms() };
        if self.gate.release(state, recording, now, hold_ms, &mut self.part) {
            self.keyframes_at_ms = 0;
        }
    }

    fn now_ms(&self) -> u64 {
        milliseconds(now().saturating_duration_since(self.start))
    }

    fn end_part_if_due(&mut self, recording: &Recording, parts: &PartSender) {
        let now_ms = self.now_ms();
        let is_paused = recording.status == RecordingStatus::Paused;
        let was_paused = std::mem::replace(&mut self.is_paused, is_paused);
        if was_paused && is_paused {
            return;
        }
        if was_paused {
            // Start a new part after a pause, so that no part includes paused time.
            (self.part, self.part_start_ms) = (PartWriter::after_gap(now_ms), now_ms);
        }
        let is_long = now_ms.saturating_sub(self.part_start_ms) >= PART_MS;
        // An empty part is extended until there is media to write. The last part is stored even if it is empty, to
        // show that nothing was lost.
        let has_content = self.part.size() > 0 || !self.whiteboards.is_empty();
        if is_paused || is_long && has_content || self.part.size() >= LARGEST_PART {
            self.end_part(now_ms, parts);
        }
        if now_ms >= self.keyframes_at_ms {
            self.keyframes_at_ms = now_ms + KEYFRAMES_AFTER_MS;
            self.tap.request_keyframes();
            self.insets.tap.request_keyframes();
        }
        if let Some(speaker) = self.speakers.poll(now_ms) {
            self.tap.request_camera_keyframes(speaker);
            self.insets.tap.request_camera_keyframes(speaker);
        }
    }

    fn end_part(&mut self, end_ms: u64, parts: &PartSender) {
        let mut part = std::mem::replace(&mut self.part, PartWriter::new(end_ms));
        part.take_whiteboards(&mut self.whiteboards, end_ms);
        parts.push(part, self.part_start_ms, end_ms);
        self.part_start_ms = end_ms;
    }

    fn finish(&mut self, state: &State, recording: &Recording, time: Timestamp, parts: &PartSender) {
        self.flush();
        self.release(state, recording, time, 0);
        if !self.is_paused {
            self.end_part(self.now_ms(), parts);
        }
    }
}

/// The tracks to record now: the sources that the host has selected, from participants in the room who have consented.
fn selection(state: &State, recording: &Recording, height: u16) -> Vec<TapTrack> {
    if recording.status == RecordingStatus::Paused {
        return Vec::new();
    }
    let is_wanted = |source: &Source| match source.kind() {
        MediaKind::Audio => recording.audio,
        MediaKind::Video => recording.video,
    };
    let is_recorded = |participant| state.may_record(recording.meeting, participant);
    let people = state.connected(recording.meeting).filter(|one| one.room == recording.room && is_recorded(one.id));
    let tracks = people.flat_map(|one| {
        // The first sources are selected even before they are published, so that their first frames are recorded.
        let first = [Source::Microphone, Source::ScreenAudio, Source::Camera, Source::Screen];
        let published = one.session.iter().flat_map(|session| &session.tracks).map(|track| track.source);
        let sources = first.into_iter().chain(published.filter(|source| !source.is_first())).filter(is_wanted);
        // Don't limit the height of screen shares, so that their text stays readable.
        let max_height = |source: Source| if source.first() == Source::Screen { u16::MAX } else { height };
        sources.map(move |source| TapTrack::new(one.id, source, max_height(source)))
    });
    tracks.collect()
}

/// The number of screens that are being recorded.
fn screens(state: &State, recording: &Recording) -> usize {
    let here = state.connected(recording.meeting).filter(|one| one.room == recording.room);
    let sessions =
        here.filter(|one| state.may_record(recording.meeting, one.id)).filter_map(|one| one.session.as_ref());
    sessions
        .flat_map(|session| &session.tracks)
        .filter(|track| track.source.first() == Source::Screen && !track.muted)
        .count()
}

fn milliseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// Reads the clock that is used for packet timestamps. Recorders read it only here.
fn now() -> Instant {
    tokio::time::Instant::now().into_std()
}

#[cfg(test)]
mod tests {
    use plenary_directory::directory::Directory as _;
    use plenary_directory::model::{PublishedTrack, SessionId, TrackId};
    use plenary_directory::state::Command;
    use uuid::Uuid;

    use super::super::testing::{World, participant, speech};
    use super::*;
    use crate::workers::driver::Mailbox;

    #[tokio::test]
    async fn frames_after_a_lost_packet_are_written_when_the_last_person_leaves() {
        let (taps, room) = (Taps::new(&[Mailbox::stopped()]), RoomId::from_uuid(Uuid::from_u128(1)));
        let mut capture = Capture::new(&taps, room, now(), Duration::ZERO);
        let (participant, source) = (participant(1), Source::Microphone);
        let track = TrackId { session: SessionId::from_uuid(Uuid::from_u128(1)), source };
        capture.select(vec![TapTrack::new(participant, source, 0)]);
        for number in [0, 2] {
            capture.take(&TapPacket { participant, source, track, layer: 0, packet: speech(number, capture.start) });
        }
        let (world, _) = World::recording(&["Ada"]).await;
        let (state, recording) = (world.directory.read_local(), world.recorded());
        let written = |capture: &mut Capture| {
            capture.release(&state, &recording, recording.started_at.after(Duration::from_mins(1)), 0);
            capture.part.size()
        };
        let one_frame = written(&mut capture);
        capture.select(Vec::new());
        assert_eq!([one_frame, written(&mut capture)], [3, 6]);
    }

    #[tokio::test]
    async fn further_tracks_are_recorded_and_further_screens_keep_their_size() {
        let (world, _) = World::recording(&["Ada"]).await;
        world.enter(1).await;
        let further = [Source::Camera, Source::Screen].map(|source| source.with_index(1).expect("within the limit"));
        let (recording, session) = (world.recorded(), SessionId::from_uuid(Uuid::from_u128(1)));
        let tracks = further.map(|source| PublishedTrack { source, muted: false }).to_vec();
        world
            .run(Command::PublishTracks { meeting: recording.meeting, participant: participant(1), session, tracks })
            .await;
        let selected = selection(&world.directory.read_local(), &Recording { video: true, ..recording }, 720);
        let heights = selected.iter().filter(|one| !one.source.is_first()).map(|one| (one.source, one.max_height));
        assert_eq!(heights.collect::<Vec<_>>(), [(further[0], 720), (further[1], u16::MAX)]);
    }
}
