//! Keeps the frames that were captured in a pause, or without consent, out of the parts.
//!
//! A tap delivers nothing from before its selection. But the selection ends only when this node has learnt of a pause or
//! a refusal, so each frame waits here for a moment, and is then judged by its capture time.

use std::collections::{BTreeMap, VecDeque};

use plenary_directory::model::{Cut, ParticipantId, Recording, Timestamp};
use plenary_directory::state::{ONGOING, State};
use plenary_recording::{Frame, PartWriter, TrackInfo};

/// How long a frame waits, in milliseconds. A write reaches all nodes much sooner, unless they are overloaded.
pub(super) const HOLD_MS: u64 = 500;

/// Opus counts time in samples at 48 kHz.
const SAMPLES_PER_MS: u64 = 48;

/// A moment on the cluster's clock, and in milliseconds on the recording's timeline.
#[derive(Debug, Clone, Copy)]
pub(super) struct Moment {
    pub(super) time: Timestamp,
    pub(super) ms: u64,
}

#[derive(Debug, Default)]
pub(super) struct Gate {
    /// Each frame with the time of its arrival, in that order.
    held: VecDeque<(u64, TrackInfo, Frame)>,
    /// Where the times of the directory are on the timeline. Each is placed once, when it is new, since the cluster's clock
    /// can be set.
    places: BTreeMap<Timestamp, u64>,
    /// The video tracks that can continue only with a keyframe, and whether it has been requested.
    broken: BTreeMap<TrackInfo, bool>,
}

impl Gate {
    pub(super) fn push(&mut self, now_ms: u64, track: TrackInfo, frame: Frame) {
        self.held.push_back((now_ms, track, frame));
    }

    /// Writes the frames that have waited for `hold_ms`, or drops them. Returns whether a track needs a keyframe.
    pub(super) fn release(
        &mut self,
        state: &State,
        recording: &Recording,
        now: Moment,
        hold_ms: u64,
        part: &mut PartWriter,
    ) -> bool {
        // Place a new pause now, even if no frame is due.
        self.unrecorded(state, recording, None, now);
        let (mut times, mut needs_keyframe) = (BTreeMap::new(), false);
        while let Some((_, track, frame)) = self.held.pop_front_if(|(at_ms, ..)| *at_ms + hold_ms <= now.ms) {
            let who = track.participant;
            let times = times.entry(who).or_insert_with(|| self.unrecorded(state, recording, Some(who), now));
            let end_ms = frame.time_ms + frame.audio_samples / SAMPLES_PER_MS;
            if times.iter().any(|time| time.overlaps(frame.time_ms, end_ms)) {
                self.broken.insert(track, false);
            } else if let Some(is_requested) = self.broken.get_mut(&track).filter(|_| !frame.keyframe) {
                needs_keyframe |= !std::mem::replace(is_requested, true);
            } else {
                self.broken.remove(&track);
                part.push(track, &frame);
            }
        }
        needs_keyframe
    }

    fn unrecorded(
        &mut self,
        state: &State,
        recording: &Recording,
        who: Option<ParticipantId>,
        now: Moment,
    ) -> Vec<Cut> {
        let mut place = |at: Timestamp| {
            let first_sight = if at == ONGOING { u64::MAX } else { now.ms.saturating_sub(now.time.millis_since(at)) };
            *self.places.entry(at).or_insert(first_sight)
        };
        let times = state.unrecorded_times(recording, who);
        Cut::merged(times.map(|time| Cut { start_ms: place(time.start), end_ms: place(time.end) }))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU64, Ordering};
    use std::time::Duration;

    use plenary_directory::clock::Clock;
    use plenary_directory::directory::Directory as _;
    use plenary_directory::model::{ConsentAnswer, ConsentSource, Source};
    use plenary_directory::state::{Command, ConsentCommand, RecordingCommand};
    use plenary_recording::{Codec, Setup};

    use super::super::testing::{MEETING, RECORDING, World, participant};
    use super::*;

    /// A recording of Ada and Bob, on a clock that the test sets.
    struct Class {
        world: World,
        clock: Clock,
        ms: Arc<AtomicU64>,
        gate: Gate,
    }

    impl Class {
        async fn new() -> Self {
            let (start, ms) = (Clock::system().now(), Arc::new(AtomicU64::new(0)));
            let read = Arc::clone(&ms);
            let clock = Clock::from_fn(move || start.after(Duration::from_millis(read.load(Ordering::Relaxed))));
            let world = World::before_recording(&["Ada", "Bob"], clock.clone()).await;
            world.start(RECORDING).await;
            Self { world, clock, ms, gate: Gate::default() }
        }

        async fn at(&self, ms: u64, command: Command) {
            self.ms.store(ms, Ordering::Relaxed);
            self.world.run(command).await;
        }

        /// Lets a frame arrive, which names its sender and its capture time.
        fn send(&mut self, now_ms: u64, who: u128, source: Source, time_ms: u64, keyframe: bool) {
            let (codec, audio_samples) = if source == Source::Camera { (Codec::Vp8, 0) } else { (Codec::Opus, 960) };
            let data = [&[0xf8], format!("<{who}@{time_ms}>").as_bytes()].concat();
            let setup = Setup { bytes: vec![1], ..Setup::default() };
            let frame = Frame { time_ms, audio_samples, codec, keyframe, speech: false, data, setup };
            self.gate.push(now_ms, TrackInfo { participant: participant(who), source }, frame);
        }

        /// The names of the frames that are written now, and whether a keyframe is needed.
        fn release(&mut self, ms: u64) -> (Vec<String>, bool) {
            self.ms.store(ms, Ordering::Relaxed);
            let (state, now, mut part) =
                (self.world.directory.read_local(), Moment { time: self.clock.now(), ms }, PartWriter::new(0));
            let needs_keyframe = self.gate.release(&state, &self.world.recorded(), now, HOLD_MS, &mut part);
            let stored = String::from_utf8_lossy(&part.finish(ms).0).into_owned();
            let names = stored.split('<').filter_map(|rest| Some(rest.split_once('>')?.0.to_owned()));
            (names.filter(|name| name.starts_with("1@") || name.starts_with("2@")).collect(), needs_keyframe)
        }
    }

    fn bob(answer: ConsentAnswer) -> Command {
        let (participant, given_by) = (participant(2), ConsentSource::Person);
        Command::Consent(ConsentCommand::Answer { meeting: MEETING, participant, answer, given_by, external: None })
    }

    #[tokio::test]
    async fn nothing_of_a_pause_is_written_whether_it_arrives_early_or_late() {
        let mut class = Class::new().await;
        for time_ms in [960, 990, 1_020, 1_150] {
            class.send(time_ms, 1, Source::Microphone, time_ms, true);
        }
        assert_eq!(class.release(1_200).0, [""; 0], "the node has not learnt of the pause yet");
        class.at(1_200, Command::Recording(RecordingCommand::Pause { meeting: MEETING, recording: RECORDING })).await;
        class.send(1_300, 1, Source::Microphone, 1_190, true);
        class.send(1_300, 1, Source::Microphone, 1_280, true);
        assert_eq!(class.release(1_800).0, ["1@960", "1@990", "1@1020", "1@1150"]);
        class.at(9_000, Command::Recording(RecordingCommand::Resume { meeting: MEETING, recording: RECORDING })).await;
        for time_ms in [5_000, 8_990, 9_000] {
            class.send(12_000, 1, Source::Microphone, time_ms, true);
        }
        assert_eq!(class.release(12_500).0, ["1@9000"]);
    }

    #[tokio::test]
    async fn frames_from_before_a_consent_are_dropped_and_video_resumes_with_a_keyframe() {
        let mut class = Class::new().await;
        class.at(1_000, bob(ConsentAnswer::Declined)).await;
        class.at(5_000, bob(ConsentAnswer::Agreed)).await;
        for (who, time_ms) in [(1, 4_000), (2, 900), (2, 1_100), (2, 4_900), (2, 5_100)] {
            class.send(8_000, who, Source::Microphone, time_ms, true);
        }
        assert_eq!(class.release(8_500), (["1@4000", "2@900", "2@5100"].map(str::to_owned).to_vec(), false));
        for (time_ms, keyframe) in [(4_990, true), (5_020, false), (5_050, false)] {
            class.send(9_000, 2, Source::Camera, time_ms, keyframe);
        }
        assert_eq!(class.release(9_500), (Vec::new(), true));
        for (time_ms, keyframe) in [(5_080, false), (6_000, true), (6_030, false)] {
            class.send(10_000, 2, Source::Camera, time_ms, keyframe);
        }
        assert_eq!(class.release(10_500), (["2@6000", "2@6030"].map(str::to_owned).to_vec(), false));
    }
}
