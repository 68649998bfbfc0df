//! Transcribes the speech in one room.

use std::collections::BTreeMap;
use std::pin::pin;
use std::time::{Duration, Instant};

use futures_util::FutureExt;
use futures_util::future::{Fuse, FusedFuture};
use plenary_api::features::captions::interim_notice;
use plenary_codec::packet::{Lag, Packet};
use plenary_directory::model::{Caption, CaptionSource, ParticipantId, RoomId, Session, Source, Timestamp};
use plenary_directory::state::{CaptionCommand, CaptionWriter, Command, State};
use plenary_protocol::{CaptionInfo, CaptionSourceName};
use plenary_speech::{Conversation, Job, Line, Phrase, Recognized};
use tokio::time::{MissedTickBehavior, interval};

use super::{Captioner, Task};
use crate::workers::tap::{Tap, TapTrack};

/// How often to check for phrases ended by silence, and for changes to the room.
const TICK: Duration = Duration::from_millis(200);

/// How long a delay stands for the shorter ones after it, while a queue drains.
const DELAY_KEPT: Duration = Duration::from_secs(2);

/// A participant and one of their microphones. Each microphone numbers its packets on its own.
type Speaker = (ParticipantId, Source);

/// How much earlier than their capture times each speaker's latest packets may have been spoken, and when that was seen.
/// A line that begins too early only stays out of a recording, but one that begins too late would take a pause into it.
#[derive(Default)]
struct Delays(BTreeMap<Speaker, (Duration, Instant)>);

impl Delays {
    fn handle_packet(&mut self, now: Instant, speaker: Speaker, packet: &Packet) {
        let delay = packet.capture.saturating_duration_since(packet.earliest_capture(now));
        let is_longest = self.0.get(&speaker).is_none_or(|(longest, at)| delay >= *longest || now > *at + DELAY_KEPT);
        if delay >= Lag::STEP && is_longest {
            self.0.insert(speaker, (delay, now));
        }
    }

    /// The delay of a phrase that began at this time.
    fn since(&self, speaker: Speaker, start: Instant) -> Duration {
        self.0.get(&speaker).filter(|(_, at)| *at + DELAY_KEPT >= start).map_or(Duration::ZERO, |(delay, _)| *delay)
    }
}

impl Captioner {
    /// Transcribes a room for as long as it is assigned to this node.
    pub(super) async fn listen(&self, task: Task) {
        tokio::join!(self.model.load(), self.hear(task));
    }

    async fn hear(&self, task: Task) {
        let mut tap = self.taps.open(task.room);
        let (mut selected, mut conversation) = (Vec::new(), Conversation::default());
        let (mut delays, mut ticks) = (Delays::default(), interval(TICK));
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut writing = pin!(Fuse::terminated());
        loop {
            tokio::select! {
                biased;
                _ = ticks.tick() => {
                    let state = self.directory.read_local();
                    if !task.is_current(&state) {
                        return;
                    }
                    select(&mut tap, &mut selected, microphones(&state, task));
                    let live = state.live_captions(task.meeting);
                    conversation.set_language(live.and_then(|live| live.language.as_deref()));
                    conversation.handle_timeout(now());
                }
                (job, recognized) = &mut writing => conversation.handle_result(&job, recognized, now()),
                packet = tap.next() => {
                    // The media worker has stopped, which also stops the node.
                    let Some(packet) = packet else { return };
                    let speaker = (packet.participant, packet.source);
                    delays.handle_packet(now(), speaker, &packet.packet);
                    conversation.handle_packet(speaker, &packet.packet);
                }
            }
            if writing.is_terminated()
                && let Some(job) = conversation.poll_job(now())
            {
                let delay = delays.since(job.speaker, job.phrase.start());
                writing.set(self.write(task, job, delay).fuse());
            }
            skip(conversation.take_skipped());
        }
    }

    /// Recognises one phrase and publishes its text.
    async fn write(&self, task: Task, mut job: Job<Speaker>, delay: Duration) -> (Job<Speaker>, Option<Recognized>) {
        let recognized = match job.known.take() {
            Some(known) => Some(known),
            None => self.model.recognize(&job).await,
        };
        match &recognized {
            Some(Recognized { lines, .. }) => {
                let earlier =
                    |line: &Line| Line { start: line.start.checked_sub(delay).unwrap_or(line.start), ..line.clone() };
                self.publish(task, &job, lines.iter().map(earlier).collect()).await;
            }
            None if job.is_complete => {
                skip(1);
                // Publish no lines, which clears the phrase's draft.
                self.publish(task, &job, Vec::new()).await;
            }
            None => {}
        }
        (job, recognized)
    }

    /// Stores finished lines. Drafts, and lines of speakers who have not consented to recording, are shown but not
    /// stored. The same applies while the cluster refuses new content.
    async fn publish(&self, task: Task, job: &Job<Speaker>, lines: Vec<Line>) {
        let state = self.directory.read_local();
        let main = state.meeting(task.meeting).map(|meeting| meeting.room);
        let room = Some(task.room).filter(|room| Some(*room) != main);
        let may_store = state.may_record(task.meeting, job.speaker.0)
            && state.check_new_content(task.meeting).is_ok()
            && state.check_room_for_captions(task.meeting, Some(job.speaker.0)).is_ok();
        if job.is_complete {
            metrics::counter!("plenary_captions_total").increment(lines.len() as u64);
        }
        if job.is_complete && may_store && !lines.is_empty() {
            let captions =
                lines.into_iter().map(|line| self.caption(&state, task, job.speaker.0, room, line)).collect();
            let (meeting, writer) = (task.meeting, CaptionWriter::Recognizer { epoch: task.epoch });
            let command = Command::Caption(CaptionCommand::Add { meeting, writer, captions });
            if let Err(error) = self.directory.propose(Some(meeting), command).await {
                tracing::debug!(%error, %meeting, "captions were not stored");
            }
        } else if !lines.is_empty() || job.has_draft {
            // An unstored line replaces the previous line on screen, so prepend that line to keep it visible.
            let before = if may_store { &[] } else { job.before.as_slice() };
            let line = joined([before, &lines].concat(), &job.phrase);
            let caption = self.caption(&state, task, job.speaker.0, room, line);
            let notice = interim_notice(task.meeting, room, job.speaker.0, info(&state, task, caption));
            self.room_bus.send(notice, tokio::time::Instant::now());
        }
    }

    fn caption(&self, state: &State, task: Task, speaker: ParticipantId, room: Option<RoomId>, line: Line) -> Caption {
        let (now, clock) = (now(), self.clock.now());
        let time = |at: Instant| {
            let ago = i64::try_from(now.saturating_duration_since(at).as_millis()).unwrap_or(i64::MAX);
            Timestamp::from_millis(clock.millis().saturating_sub(ago))
        };
        Caption {
            participant: Some(speaker),
            name: state.participant(task.meeting, speaker).map(|one| one.name.clone()).unwrap_or_default(),
            start: time(line.start),
            end: time(line.end),
            text: line.text,
            language: Some(line.language).filter(|language| !language.is_empty()),
            source: CaptionSource::Speech,
            room,
            number: 0,
            writer: None,
            is_untimed: false,
        }
    }
}

impl Task {
    fn is_current(self, state: &State) -> bool {
        let recognizer = state.live_captions(self.meeting).and_then(|live| live.recognizer);
        recognizer.is_some_and(|recognizer| recognizer.epoch == self.epoch)
            && state.recognized_rooms(self.meeting).any(|(room, _)| room == self.room)
    }
}

/// The microphone of each participant in a room.
fn microphones(state: &State, task: Task) -> Vec<TapTrack> {
    let main = state.meeting(task.meeting).map(|meeting| meeting.room);
    let is_here = |room: Option<RoomId>| room.or(main) == Some(task.room);
    let people = state.connected(task.meeting).filter(|one| is_here(one.room));
    people.map(|one| TapTrack::new(one.id, microphone(one.session.as_ref()), 0)).collect()
}

/// A participant's first unmuted microphone. Further ones may pick up the same speech, which would appear twice.
fn microphone(session: Option<&Session>) -> Source {
    let tracks = session.into_iter().flat_map(|session| &session.tracks);
    let mut unmuted = tracks.filter(|track| !track.muted).map(|track| track.source);
    unmuted.find(|source| source.first() == Source::Microphone).unwrap_or(Source::Microphone)
}

fn select(tap: &mut Tap, selected: &mut Vec<TapTrack>, wanted: Vec<TapTrack>) {
    if *selected != wanted {
        tap.select(wanted.clone());
        *selected = wanted;
    }
}

/// Converts a caption that is shown but not stored.
fn info(state: &State, task: Task, caption: Caption) -> CaptionInfo {
    CaptionInfo {
        id: None,
        participant: caption.participant.map(|speaker| speaker.to_string()),
        name: caption.name,
        unverified: caption.participant.is_some_and(|speaker| state.is_unverified(task.meeting, speaker)),
        text: caption.text,
        start: caption.start.to_string(),
        end: caption.end.to_string(),
        language: caption.language,
        source: CaptionSourceName::Speech,
        interim: true,
        real_time_text: false,
    }
}

/// Joins several lines into one. With no lines, the result is empty, which clears the phrase's draft.
fn joined(lines: Vec<Line>, phrase: &Phrase) -> Line {
    let ends = lines.first().zip(lines.last());
    let (start, end) = ends.map_or_else(|| (phrase.start(), phrase.end()), |(first, last)| (first.start, last.end));
    let language = lines.last().map(|line| line.language.clone()).unwrap_or_default();
    let texts: Vec<String> = lines.into_iter().map(|line| line.text).collect();
    Line { text: texts.join(" "), start, end, language }
}

fn skip(phrases: usize) {
    if phrases > 0 {
        metrics::counter!("plenary_captions_skipped_total").increment(phrases as u64);
        tracing::debug!(phrases, "this node is too busy to recognise all speech, or has no model yet");
    }
}

/// Reads the clock that is used for packet timestamps.
fn now() -> Instant {
    tokio::time::Instant::now().into_std()
}

#[cfg(test)]
mod tests {
    use plenary_directory::model::{NodeId, PublishedTrack, SessionId};

    use super::*;
    use crate::features::recordings::testing::{participant, speech};

    #[test]
    fn a_phrase_counts_as_earlier_while_its_packets_are_late() {
        let (speaker, start, second) = ((participant(1), Source::Microphone), now(), Duration::from_secs(1));
        let (mut delays, start) = (Delays::default(), start + 10 * second);
        for (number, lag) in [(0, 3 * second), (1, second), (2, Duration::ZERO)] {
            let packet = Packet { lag: Lag::of(lag), ..speech(number, start) };
            delays.handle_packet(packet.capture, speaker, &packet);
        }
        assert_eq!([start, start + 5 * second].map(|at| delays.since(speaker, at)), [3 * second, Duration::ZERO]);
    }

    #[test]
    fn a_second_microphone_is_transcribed_only_while_the_first_is_muted() {
        let second = Source::Microphone.with_index(1).expect("within the limit");
        for (muted, expected) in [(false, Source::Microphone), (true, second)] {
            let tracks = [(Source::Microphone, muted), (Source::ScreenAudio, false), (second, false)];
            let session = Session {
                id: SessionId::from_uuid(uuid::Uuid::nil()),
                node: NodeId::new(1),
                node_epoch: 1,
                worker: 0,
                tracks: tracks.map(|(source, muted)| PublishedTrack { source, muted }).to_vec(),
                opened_at: Timestamp::default(),
                livekit: None,
            };
            assert_eq!(microphone(Some(&session)), expected);
        }
    }
}
