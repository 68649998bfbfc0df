//! Transcribes finished recordings, from each person's own microphone.
//!
//! ```text
//! track ─► phrases ─► the speech server, or this node's model ─► captions, into the directory
//! ```
//!
//! A phrase that has a caption is left out, and so is one whose caption was deleted. So live captions are kept, and a job
//! that has lost its node continues where it was. The server gets only the speech of those who have agreed to that, and nothing that is cut.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use anyhow::Result;
use futures_util::future::{BoxFuture, ready};
use plenary_api::features::recordings::StoredParts;
use plenary_directory::model::{
    Caption, CaptionSource, Cut, ExternalProcessing, ParticipantId, Recording, Source, Timestamp,
};
use plenary_directory::state::{
    CAPTION_TEXT_MAX, CAPTIONS_AT_ONCE, Command, Job, Need, Queue, Recorded, RecordingCommand, Rejection, State,
};
use plenary_input::text;
use plenary_recording::Track;
use plenary_speech::{Context, Phrase, RecordedPhrases};
use serde::Deserialize;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use super::captions::Model;
use super::jobs::{Failure, Work};
use super::model_server::{ModelServer, Refusal};
use super::text_jobs::{ModelFault, POLL_INTERVAL, TextJobs};

/// Live captions and recorded speech are timed separately, and phrases have margins. A caption must reach this far
/// into a phrase to count as its text, in milliseconds.
const OVERLAP_MS_MIN: u64 = 300;

/// How many phrases in a row a server may refuse before the attempt fails.
const REFUSALS_MAX: u8 = 2;

pub(crate) struct Transcriber {
    pub(crate) jobs: TextJobs,
    pub(crate) server: Option<ModelServer>,
    pub(crate) model: Option<Model>,
    /// The spoken language, such as `en`; `None` to detect it.
    pub(crate) language: Option<String>,
}

/// The work on one microphone.
struct Speaker {
    id: ParticipantId,
    job: Job,
    epoch: u64,
    /// The times of their captions so far, also of deleted ones, in milliseconds since the start of the recording.
    captioned: Vec<Range<u64>>,
    /// The pauses, and the times without their consent. Plenary 0.6 has recorded a little of these.
    unrecorded: Vec<Cut>,
    context: Context,
    /// How many of their latest phrases the server has refused.
    refused: u8,
    /// The lines that are not stored yet.
    lines: Vec<Caption>,
}

/// A recognised line with its times in the recording, and its language.
type Line = (Range<u64>, String, Option<String>);

impl Work for Transcriber {
    const QUEUE: Queue = Queue::Transcripts;

    fn next(&self, state: &State, is_wanted: &dyn Fn(Job) -> bool) -> Option<Job> {
        self.jobs.next(Self::QUEUE, state, is_wanted)
    }

    fn admits(&self, job: Job, running: usize) -> BoxFuture<'_, Result<bool, String>> {
        // Only an attempt gives a claimed job back.
        let is_claimed = self.jobs.directory.read_local().running_claim(job).is_some();
        Box::pin(ready(if !is_claimed && self.model.as_ref().is_some_and(|model| !model.is_ready()) {
            Err(format!("the speech model of node {} is not ready", self.jobs.node))
        } else {
            Ok(running == 0 && (self.server.is_some() || !self.has_live_captions()))
        }))
    }

    fn run(&self, job: Job) -> BoxFuture<'_, Result<(), Failure>> {
        Box::pin(self.jobs.attempt(job, move |epoch| self.transcribe(job, epoch)))
    }
}

impl Transcriber {
    /// Runs until cancelled.
    pub(crate) async fn run_until(self, cancelled: CancellationToken) {
        cancelled.run_until_cancelled(self.jobs.work(&self)).await;
    }

    fn has_live_captions(&self) -> bool {
        let state = self.jobs.directory.read_local();
        state.recognized_meetings().any(|(_, live)| live.recognizer.is_some_and(|one| one.node == self.jobs.node))
    }

    async fn transcribe(&self, job: Job, epoch: u64) -> Result<()> {
        let (state, recording) = self.jobs.read(job, |one| Need::transcript(one.id)).await?;
        let (index, captioned) = (self.jobs.index(&state, &recording).await?, captioned_times(&state, &recording));
        let mut speakers = Vec::new();
        for track in index.tracks().iter().filter(|track| track.info.source == Source::Microphone) {
            let (id, context) = (track.info.participant, Context::new(self.language.as_deref()));
            let deleted = state.deleted_lines_of(&recording, id).map(|time| time.start_ms..time.end_ms);
            let captioned = captioned.get(&id).into_iter().flatten().cloned().chain(deleted).collect();
            let (unrecorded, lines) = (unrecorded_times(&state, &recording, id), Vec::new());
            speakers.push((track, Speaker { id, job, epoch, captioned, unrecorded, context, refused: 0, lines }));
        }
        drop(state);
        for (track, mut speaker) in speakers {
            let result = self.transcribe_track(track, &mut speaker).await;
            // Keep what has been recognised, also if a phrase has failed.
            self.store(&mut speaker).await?;
            result?;
        }
        Ok(())
    }

    async fn transcribe_track(&self, track: &Track, speaker: &mut Speaker) -> Result<()> {
        let (mut phrases, fragments) = (RecordedPhrases::new(Instant::now().into_std()), track.spoken_fragments());
        for (number, fragment) in fragments.iter().copied().enumerate() {
            let (state, recording) = self.jobs.read(speaker.job, |_| Need::Nothing).await?;
            let TextJobs { storage, directory, .. } = &self.jobs;
            let bytes =
                StoredParts { storage, directory, state: &state, recording: &recording }.read(fragment.piece()).await?;
            drop(state);
            // Measuring the levels decodes the audio.
            let unrecorded = speaker.unrecorded.clone();
            phrases = spawn_blocking(move || {
                let is_recorded = |time_ms: u64| !unrecorded.iter().any(|time| time.overlaps(time_ms, time_ms));
                for (time_ms, packet) in fragment.packets(&bytes).filter(|(time_ms, _)| is_recorded(*time_ms)) {
                    phrases.handle_packet(time_ms, packet);
                }
                phrases
            })
            .await?;
            if number + 1 == fragments.len() {
                phrases.handle_end();
            }
            while let Some(phrase) = phrases.poll_phrase() {
                let lines = self.recognize(&phrase, &phrases, speaker).await?;
                // The lines of a phrase are stored together, since one of them marks the phrase as done.
                if speaker.lines.len() + lines.len() > CAPTIONS_AT_ONCE {
                    self.store(speaker).await?;
                }
                let lines: Vec<Caption> = lines.into_iter().map(|line| caption(&recording, speaker, line)).collect();
                speaker.lines.extend(lines);
            }
        }
        Ok(())
    }

    async fn recognize(&self, phrase: &Phrase, phrases: &RecordedPhrases, speaker: &mut Speaker) -> Result<Vec<Line>> {
        let time = phrases.times_ms(phrase.start(), phrase.end());
        let covers = |line: &Range<u64>| {
            let shared = line.end.min(time.end).checked_sub(line.start.max(time.start));
            shared.is_some_and(|shared| shared >= OVERLAP_MS_MIN.min(line.end - line.start))
        };
        if speaker.captioned.iter().any(covers) {
            return Ok(Vec::new());
        }
        if let Some(server) = &self.server
            && self.may_send(speaker, &time).await?
        {
            let text = match self.ask(server, phrase).await {
                // Some servers refuse a phrase that they find too short or silent. A wrong setting has them refuse all.
                Err(error)
                    if speaker.refused < REFUSALS_MAX && error.downcast_ref().is_some_and(Refusal::is_of_input) =>
                {
                    speaker.refused += 1;
                    return Ok(Vec::new());
                }
                answer => answer?,
            };
            speaker.refused = 0;
            return Ok(phrase.may_be(&text).then(|| (time, text, self.language.clone())).into_iter().collect());
        }
        let Some(model) = &self.model else { return Ok(Vec::new()) };
        // The model takes one phrase at a time, and late captions are useless.
        while self.has_live_captions() {
            sleep(POLL_INTERVAL).await;
        }
        let recognized = model.transcribe(phrase, &speaker.context).await.ok_or(ModelFault(self.jobs.node))?;
        speaker.context = recognized.context;
        let lines = recognized.lines.into_iter();
        Ok(lines.map(|line| (phrases.times_ms(line.start, line.end), line.text, Some(line.language))).collect())
    }

    async fn may_send(&self, speaker: &Speaker, time: &Range<u64>) -> Result<bool> {
        let (state, recording) = self.jobs.read(speaker.job, |_| Need::Nothing).await?;
        let (start, end) = (time_in(&recording, time.start), time_in(&recording, time.end));
        let proof = state.proof_of_consent(&recording, speaker.id);
        Ok(proof.is_some_and(|proof| proof.allows(ExternalProcessing::Speech, start))
            && !recording.is_cut(&recording.all_cuts(), start, end))
    }

    /// Sends a phrase as a form (RFC 7578), and returns its text.
    async fn ask(&self, server: &ModelServer, phrase: &Phrase) -> Result<String> {
        #[derive(Deserialize)]
        struct Transcription {
            text: String,
        }
        let (boundary, phrase) = (Uuid::new_v4().simple(), phrase.clone());
        let part = |name: &str| format!("--{boundary}\r\nContent-Disposition: form-data; name=\"{name}\"");
        // Only this format works with all servers and models.
        let fields = [
            ("model", Some(server.model.as_str())),
            ("response_format", Some("json")),
            ("language", self.language.as_deref()),
        ];
        let fields =
            fields.into_iter().filter_map(|(name, value)| Some(format!("{}\r\n\r\n{}\r\n", part(name), value?)));
        let head =
            fields.collect::<String>() + &part("file") + "; filename=\"speech.wav\"\r\nContent-Type: audio/wav\r\n\r\n";
        let wav = spawn_blocking(move || phrase.to_wav()).await?;
        let body = [head.into_bytes(), wav, format!("\r\n--{boundary}--\r\n").into_bytes()].concat();
        let content_type = format!("multipart/form-data; boundary={boundary}");
        let answer: Transcription = server.post("audio/transcriptions", &content_type, body).await?;
        Ok(text::line(&answer.text))
    }

    async fn store(&self, speaker: &mut Speaker) -> Result<()> {
        let recording = self.jobs.directory.read_local().recording_of(speaker.job).ok_or(Rejection::RecordChanged)?.id;
        for lines in std::mem::take(&mut speaker.lines).chunks(CAPTIONS_AT_ONCE) {
            let command = RecordingCommand::AddLines {
                meeting: speaker.job.meeting,
                recording,
                epoch: speaker.epoch,
                lines: lines.to_vec(),
            };
            self.jobs.propose(speaker.job, Command::Recording(command)).await?;
        }
        Ok(())
    }
}

fn unrecorded_times(state: &State, recording: &Recording, speaker: ParticipantId) -> Vec<Cut> {
    let since = |at: Timestamp| at.millis_since(recording.started_at);
    let times = state.unrecorded_times(recording, Some(speaker));
    Cut::merged(times.map(|time| Cut { start_ms: since(time.start), end_ms: since(time.end) }))
}

/// The times of each speaker's captions in a recording. One that reaches into a pause is not in it, so the recorded part of
/// its speech still needs a line.
fn captioned_times(state: &State, recording: &Recording) -> BTreeMap<ParticipantId, Vec<Range<u64>>> {
    let mut times: BTreeMap<ParticipantId, Vec<Range<u64>>> = BTreeMap::new();
    let is_recorded = |line: &Caption| {
        line.belongs_to(recording) && state.is_recorded_throughout(recording, line.participant, line.start, line.end)
    };
    for (_, line) in state.captions(recording.meeting).filter(|(_, line)| is_recorded(line)) {
        // Someone who types may speak at the same time.
        if let Some(speaker) = line.participant.filter(|_| line.source != CaptionSource::RealTimeText) {
            let [start, end] = [line.start, line.end].map(|at| at.millis_since(recording.started_at));
            times.entry(speaker).or_default().push(start..end.max(start));
        }
    }
    times
}

fn time_in(recording: &Recording, time_ms: u64) -> Timestamp {
    recording.started_at.after(Duration::from_millis(time_ms))
}

fn caption(recording: &Recording, speaker: &Speaker, (time, mut text, language): Line) -> Caption {
    // The line has only recorded speech, but its margins can reach into a pause, which would hide it.
    let whole = Cut { start_ms: time.start, end_ms: time.end };
    let time = whole.without(&speaker.unrecorded).max_by_key(|piece| piece.duration_ms()).unwrap_or(whole);
    text.truncate(text.floor_char_boundary(CAPTION_TEXT_MAX));
    Caption {
        participant: Some(speaker.id),
        name: String::new(),
        text,
        start: time_in(recording, time.start_ms),
        end: time_in(recording, time.end_ms),
        language,
        source: CaptionSource::Speech,
        room: recording.room,
        number: 0,
        writer: None,
        is_untimed: false,
    }
}
