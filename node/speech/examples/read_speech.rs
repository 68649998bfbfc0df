//! Transcribes recordings of read speech, and compares the result with the reference text.
//!
//! `cargo run --release -p plenary-speech --example read_speech -- --model openai/whisper-base FILE.wav …`
//!
//! Each recording needs a `.txt` file of the same name with its text; `tests/speech/make` generates examples. The audio
//! is encoded with Opus, as in a meeting.
//!
//! Two latencies are measured: from the end of a line to its final text, and from each moment of speech to its first
//! draft. Both assume a single speaker and a dedicated core for each thread. A draft counts only if it shows new text.

use std::io::{Cursor, Write, stdout};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, fs};

use anyhow::{Context as _, Result, ensure};
use clap::Parser;
use opus_pure::OggOpusReader;
use plenary_codec::opus;
use plenary_codec::packet::{Codec, Lag, Packet};
use plenary_codec::temporal::Temporal;
use plenary_speech::{Conversation, Hub, Job, Recognized, Recognizer};
use rustix::time::{ClockId, clock_gettime};

#[derive(Parser)]
struct Options {
    /// The name of a model on Hugging Face, or a folder with its files.
    #[arg(long)]
    model: String,
    /// The folder for downloaded models.
    #[arg(long, default_value = ".run/models")]
    cache: PathBuf,
    /// The number of threads.
    #[arg(long, default_value_t = 1)]
    threads: u32,
    /// The spoken language. By default it is detected.
    #[arg(long)]
    language: Option<String>,
    /// Also print the transcript.
    #[arg(long)]
    lines: bool,
    /// Recordings in any format that ffmpeg reads.
    #[arg(required = true)]
    recordings: Vec<PathBuf>,
}

/// The polling interval after the last packet.
const TICK: Duration = Duration::from_millis(20);

/// How long to keep polling after the last packet.
const END: Duration = Duration::from_secs(10);

/// The interval at which the draft latency is sampled.
const MOMENT: Duration = Duration::from_millis(100);

/// The results.
#[derive(Default)]
struct Figures {
    words: usize,
    /// Deleted, inserted or substituted words.
    wrong: usize,
    delays: Vec<Duration>,
    /// The latencies from speech to its first draft.
    first: Vec<Duration>,
    /// The words of all drafts, and those that the final text of their phrase changed.
    drafted: usize,
    revised: usize,
    length: Duration,
    computed: Duration,
    /// The part of `computed` that produced final texts.
    computed_final: Duration,
}

fn main() -> Result<()> {
    let options = Options::parse();
    #[expect(clippy::disallowed_methods, reason = "this program has no other configuration")]
    let hub = Hub::new(|name| env::var(name).ok());
    let recognizer =
        Recognizer::load(&hub.folder(&options.model, &options.cache, |_| {})?, options.threads.try_into()?, || {})?;
    let mut out = stdout().lock();
    let mut all = Figures::default();
    for recording in &options.recordings {
        let figures = recognize(&recognizer, recording, &options, &mut out)?;
        figures.print(&recording.display().to_string(), &mut out)?;
        all.words += figures.words;
        all.wrong += figures.wrong;
        all.delays.extend(figures.delays);
        all.first.extend(figures.first);
        all.drafted += figures.drafted;
        all.revised += figures.revised;
        all.computed_final += figures.computed_final;
        all.length += figures.length;
        all.computed += figures.computed;
    }
    all.print(&format!("all with {}", options.model), &mut out)
}

impl Figures {
    fn print(&self, name: &str, out: &mut impl Write) -> Result<()> {
        let [first, complete] = [&self.first, &self.delays].map(|delays| {
            let mut delays: Vec<f64> = delays.iter().map(Duration::as_secs_f64).collect();
            delays.sort_by(f64::total_cmp);
            let [median, most] =
                [delays.len() / 2, delays.len() * 95 / 100].map(|at| delays.get(at).copied().unwrap_or(0.0));
            format!("{median:.1} s (median), {most:.1} s (p95)")
        });
        let per_minute = |time: Duration| 60.0 * time.as_secs_f64() / self.length.as_secs_f64();
        writeln!(
            out,
            "{name}: {:.1} % of {} words wrong; first text after {first}, complete after {complete}; {:.1} % of the words \
             in drafts revised; {:.1} s of CPU time per minute, {:.1} s of it for final texts",
            100.0 * self.wrong as f64 / self.words as f64,
            self.words,
            100.0 * self.revised as f64 / self.drafted.max(1) as f64,
            per_minute(self.computed),
            per_minute(self.computed_final),
        )?;
        Ok(())
    }

    /// Compares each draft of a phrase with the most similar beginning of the final text.
    fn count_revisions(&mut self, drafts: &[Vec<String>], text: &[String]) {
        for draft in drafts {
            self.drafted += draft.len();
            self.revised += (0..=text.len()).map(|end| distance(draft, &text[..end])).min().unwrap_or(0);
        }
    }
}

fn recognize(recognizer: &Recognizer, recording: &Path, options: &Options, out: &mut impl Write) -> Result<Figures> {
    let text = recording.with_extension("txt");
    let read = words(&fs::read_to_string(&text).with_context(|| format!("reading {}", text.display()))?);
    let packets = packets(recording)?;
    let (first, last) = packets.first().zip(packets.last()).context("the recording is empty")?;
    let length = last.capture - first.capture;
    let mut conversation = Conversation::default();
    conversation.set_language(options.language.as_deref());
    let mut figures = Figures { words: read.len(), length, ..Figures::default() };
    let (mut heard, mut covered) = (Vec::new(), first.capture);
    // The drafts of the current phrase, and the CPU time of the latest recognition.
    let (mut drafts, mut computed) = (Vec::new(), Duration::ZERO);
    // The recogniser's current job, and when it will finish.
    let mut busy: Option<(Instant, Job<()>, Recognized)> = None;
    let rest = (1..).map(|tick| last.capture + TICK * tick).take_while(|now| *now < last.capture + END);
    for (now, packet) in packets.iter().map(|packet| (packet.capture, Some(packet))).chain(rest.map(|now| (now, None)))
    {
        if let Some(packet) = packet {
            conversation.handle_packet((), packet);
        }
        conversation.handle_timeout(now);
        if let Some((done, job, recognized)) = busy.take_if(|(done, ..)| *done <= now) {
            let text: Vec<String> = recognized.lines.iter().flat_map(|line| words(&line.text)).collect();
            if job.is_complete || (!text.is_empty() && drafts.last() != Some(&text)) {
                let start = covered.max(job.phrase.start());
                let moments = (0..).map(|moment| start + MOMENT * moment);
                let moments = moments.take_while(|moment| *moment < job.phrase.end());
                figures.first.extend(moments.map(|moment| done - moment));
                covered = covered.max(job.phrase.end());
            }
            if job.is_complete {
                figures.count_revisions(&std::mem::take(&mut drafts), &text);
                figures.computed_final += computed;
            } else if !text.is_empty() {
                drafts.push(text);
            }
            for line in &recognized.lines {
                if options.lines {
                    let [start, end, done] = [line.start, line.end, done].map(|at| (at - first.capture).as_secs_f64());
                    let kind = if job.is_complete { "" } else { " …" };
                    writeln!(out, "{done:6.2}: {start:6.2} {end:6.2} {} {}{kind}", line.language, line.text)?;
                }
                if job.is_complete {
                    figures.delays.push(done - line.end);
                    heard.extend(words(&line.text));
                }
            }
            conversation.handle_result(&job, Some(recognized), now);
        }
        if busy.is_none()
            && let Some(mut job) = conversation.poll_job(now)
        {
            let recognized = match job.known.take() {
                Some(known) => known,
                None => {
                    let (before, mut context) = (processor_time(), job.context.clone());
                    let lines = recognizer.recognize(&job.phrase, &mut context)?;
                    computed = processor_time() - before;
                    figures.computed += computed;
                    Recognized { lines, context, took: computed / options.threads }
                }
            };
            busy = Some((now + recognized.took, job, recognized));
        }
    }
    figures.wrong = distance(&read, &heard);
    Ok(figures)
}

/// Encodes a recording into 20 ms packets, like those that browsers send.
fn packets(recording: &Path) -> Result<Vec<Packet>> {
    let ffmpeg = Command::new("ffmpeg")
        .args(["-v", "error", "-i"])
        .arg(recording)
        .args(["-ac", "1", "-ar", "48000", "-c:a", "libopus", "-application", "voip", "-b:a", "32k", "-f", "ogg", "-"])
        .stderr(Stdio::inherit())
        .output()
        .context("running ffmpeg")?;
    ensure!(ffmpeg.status.success(), "ffmpeg can't read {}", recording.display());
    #[expect(clippy::disallowed_methods, reason = "an instant can only be had from the clock")]
    let start = Instant::now();
    let mut rtp_time = 0;
    let mut packets = Vec::new();
    for (sequence, packet) in (0..).zip(OggOpusReader::new(Cursor::new(ffmpeg.stdout))?.packets()) {
        let payload = packet?.data;
        let duration = opus::duration(&payload);
        packets.push(Packet {
            sequence,
            rtp_time,
            capture: start + Duration::from_millis(rtp_time / 48),
            origin_capture: 0,
            lag: Lag::NONE,
            marker: false,
            codec: Codec::Opus,
            keyframe: true,
            temporal: Temporal::default(),
            down_switch: false,
            audio_level: None,
            voice: None,
            payload: payload.into(),
        });
        rtp_time += duration;
    }
    Ok(packets)
}

/// The words of a text, without punctuation and capital letters.
fn words(text: &str) -> Vec<String> {
    let plain = text.replace('’', "'").to_lowercase();
    let words = plain.split(|character: char| !character.is_alphanumeric() && character != '\'');
    words.filter(|word| !word.is_empty()).map(str::to_owned).collect()
}

/// The edit distance in words.
fn distance(from: &[String], to: &[String]) -> usize {
    let mut row: Vec<usize> = (0..=to.len()).collect();
    for (count, word) in from.iter().enumerate() {
        let mut diagonal = std::mem::replace(&mut row[0], count + 1);
        for at in 0..to.len() {
            let replaced = diagonal + usize::from(*word != to[at]);
            diagonal = row[at + 1];
            row[at + 1] = replaced.min(row[at] + 1).min(diagonal + 1);
        }
    }
    row[to.len()]
}

fn processor_time() -> Duration {
    clock_gettime(ClockId::ProcessCPUTime).try_into().unwrap_or_default()
}
