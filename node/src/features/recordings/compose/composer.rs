//! Composes one recording in a scratch folder.

use std::collections::BTreeMap;
use std::fs;
use std::future::ready;
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::{try_join, try_join_all};
use plenary_api::features::recordings::read_file;
use plenary_api::ports::storage::{Content, StorageError};
use plenary_directory::model::{Composition, Recording, Timestamp};
use plenary_recording::scenes::{Scene, Shown, Stage, scenes, typical_ms};
use plenary_recording::{RecordingIndex, Span, Track, TrackFile, thumbnail};
use rustix::fs::{CWD, Mode, mkfifoat};
use rustix::io::Errno;
use tokio::fs::File;
use tokio::io::{AsyncWriteExt, copy};
use tokio::net::unix::pipe::{OpenOptions, Sender};
use tokio::process::ChildStdin;
use tokio::time::{Instant, sleep};

use super::ComposeError;
use super::picture::{Drawing, TEXTS, draw};
use super::sound::{self, Mix};
use super::whiteboard::{PICTURES, Pictures};
use crate::features::recordings::{Recorder, Task};
use crate::ffmpeg::layout::{Canvas, FRAME_RATE};
use crate::ffmpeg::texts::{Text, chapters, subtitles};
use crate::ffmpeg::{Ffmpeg, Pace, ScratchFolder, with_lowest_priority};
use crate::storage::check_room;

const SOUND: &str = "sound.m4a";
pub(super) const CHAPTERS: &str = "chapters.txt";
pub(super) const VIDEO: &str = "recording.mp4";
const THUMBNAIL: &str = "thumbnail.jpg";

/// The arguments for encoding audio. They include a limiter, because the mix of several speakers can be too loud. The
/// default coder takes several times as long, and is better only at low bit rates.
pub(super) const ENCODE_SOUND: &[&str] =
    &["-i", "pipe:0", "-af", "alimiter=limit=0.9:level=0", "-c:a", "aac", "-aac_coder", "fast", "-b:a", "128k", SOUND];

/// The arguments for writing the MP4. The index comes first, so that playback can start before the download is
/// complete. Chapters go only into a QuickTime track. The Nero chapter list (`chpl`) is omitted because it holds at
/// most 255, so the 255th chapter would extend to the end.
#[rustfmt::skip]
pub(super) const WRITE_VIDEO: &[&str] = &[
    "-f", "mpegts", "-i", "pipe:0", "-i", SOUND, "-f", "ffmetadata", "-i", CHAPTERS,
    "-map", "0:v", "-map", "1:a", "-map_metadata", "2", "-map_chapters", "2", "-c", "copy",
    "-video_track_timescale", "30000",
    "-movflags", "+faststart+disable_chpl", VIDEO,
];

/// The arguments for taking the thumbnail, after its time. It also serves as the player's poster, and has 10 to 40 kB.
pub(super) const TAKE_THUMBNAIL: &[&str] =
    &["-i", VIDEO, "-frames:v", "1", "-vf", "scale=640:-2", "-q:v", "6", "-f", "mjpeg", THUMBNAIL];

/// The minimum interval between two progress reports to the directory.
const REPORT: Duration = Duration::from_secs(5);

/// How often to check whether ffmpeg has opened a track's pipe.
const PIPE_POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The audio's share of the total work, in percent.
const SOUND_PERCENT: u64 = 10;

/// Gaps shorter than this, such as those from a handover between nodes, get no caption.
const MIN_CAPTIONED_GAP_MS: u64 = 1_500;

/// A block of silent audio, written repeatedly.
static SILENCE: [u8; 64 * 1_024] = [0; 64 * 1_024];

/// Composes one recording.
pub(super) struct Composer<'r> {
    recorder: &'r Recorder,
    task: Task,
    recording: Recording,
    index: RecordingIndex,
    folder: &'r Path,
    pace: &'r Pace,
    reported_at: Instant,
}

impl<'r> Composer<'r> {
    pub(super) fn new(
        recorder: &'r Recorder,
        task: Task,
        recording: Recording,
        index: RecordingIndex,
        scratch: &'r ScratchFolder,
        pace: &'r Pace,
    ) -> Self {
        Self { recorder, task, recording, index, folder: &scratch.0, pace, reported_at: Instant::now() }
    }

    /// Returns the file with the video.
    pub(super) async fn compose(mut self) -> Result<File, ComposeError> {
        self.encode_sound().await?;
        self.write_video().await?;
        // The video is too much work to give up for its thumbnail.
        match self.take_thumbnail().await {
            Ok(added) => fs::File::options().append(true).open(self.folder.join(VIDEO))?.write_all(&added)?,
            Err(error) => {
                tracing::warn!(%error, recording = %self.task.recording, "could not create the thumbnail of a recording")
            }
        }
        Ok(File::open(self.folder.join(VIDEO)).await?)
    }

    /// Returns what must be appended to the video.
    async fn take_thumbnail(&self) -> Result<Vec<u8>, ComposeError> {
        let time = format!("{}ms", typical_ms(&scenes(&self.index)));
        let arguments = ["-ss", time.as_str()].into_iter().chain(TAKE_THUMBNAIL.iter().copied());
        self.start("thumbnail.log", Stdio::null(), arguments)?.finish().await?;
        Ok(thumbnail::in_box(&fs::read(self.folder.join(THUMBNAIL))?).unwrap_or_default())
    }

    /// Writes the mixed audio to a file.
    async fn encode_sound(&mut self) -> Result<(), ComposeError> {
        let arguments = sound::FORMAT.iter().chain(ENCODE_SOUND).copied();
        let mut encoder = self.start("sound.log", Stdio::piped(), arguments)?;
        let parts: Vec<Span> = self.index.recorded().into_iter().flat_map(sound::parts).collect();
        let (whole, mut done) = (length(parts.iter()), 0);
        for span in parts {
            let Mix { arguments, tracks } = sound::mix(&self.index, span);
            let mixed = if tracks.is_empty() {
                write_silence(span.duration_ms(), encoder.input()).await
            } else {
                self.run(&arguments, &tracks, ready(Ok(())), encoder.input()).await
            };
            if let Err(error) = mixed {
                return Err(error.explained_by(encoder).await);
            }
            done += span.duration_ms();
            self.report(done * SOUND_PERCENT / whole).await;
        }
        Ok(encoder.finish().await?)
    }

    /// Writes the video, with the mixed audio, to a file.
    async fn write_video(&mut self) -> Result<(), ComposeError> {
        let scenes = scenes(&self.index);
        fs::write(self.folder.join(CHAPTERS), self.chapters(&scenes))?;
        let mut writer = self.start("video.log", Stdio::piped(), WRITE_VIDEO.iter().copied())?;
        let canvas = Canvas::fitting(&self.index);
        let mut whiteboards = BTreeMap::new();
        let (whole, mut done, mut before) = (length(scenes.iter().map(|scene| &scene.span)), 0, None);
        for scene in &scenes {
            let begun = done;
            done += scene.span.duration_ms();
            // Rounding the running total keeps the video from drifting away from the audio.
            let [first_frame, next_frame] = [begun, done].map(|ms| ms * FRAME_RATE / 1_000);
            let lost = before.replace(scene.span.end_ms).and_then(|end| self.lost_between(end, scene.span.start_ms));
            if first_frame == next_frame {
                continue;
            }
            let mut drawing =
                draw(canvas, &self.index, scene, first_frame, |shown| self.name(shown), |stage| self.title(stage));
            drawing.texts.extend(lost.map(|ms| Text::Notice(canvas.whole(), missing(ms))));
            fs::write(self.folder.join(TEXTS), subtitles(canvas, &drawing.texts))?;
            if let Err(error) = self.encode(canvas, scene, &drawing, &mut whiteboards, writer.input()).await {
                return Err(error.explained_by(writer).await);
            }
            self.report(SOUND_PERCENT + done * (99 - SOUND_PERCENT) / whole).await;
        }
        Ok(writer.finish().await?)
    }

    /// Encodes a scene. `whiteboards` keeps each whiteboard as the earlier scenes have left it.
    async fn encode(
        &self,
        canvas: Canvas,
        scene: &Scene,
        drawing: &Drawing,
        whiteboards: &mut BTreeMap<usize, Pictures>,
        output: &mut ChildStdin,
    ) -> Result<(), ComposeError> {
        let Some(Stage::Whiteboard(number)) = scene.stage else {
            return self.run(&drawing.arguments, &drawing.tracks, ready(Ok(())), output).await;
        };
        let pictures = match whiteboards.remove(&number) {
            Some(pictures) => pictures,
            None => Pictures::new(&self.download(number).await?, canvas.beside().0)?,
        };
        let pipe = self.pipe(PICTURES)?;
        let sent = async { Ok(pictures.send(scene.span, open(&pipe).await?).await?) };
        self.run(&drawing.arguments, &drawing.tracks, sent, output).await?;
        if self.index.whiteboards()[number].shown.iter().any(|span| span.end_ms > scene.span.end_ms) {
            whiteboards.insert(number, pictures);
        }
        Ok(())
    }

    /// Copies the timeline of a whiteboard into the scratch folder, since its scenes can be hours apart.
    async fn download(&self, number: usize) -> Result<PathBuf, ComposeError> {
        let whiteboard = &self.index.whiteboards()[number];
        let (path, mut content) = (self.folder.join(whiteboard.file_name()), self.read(&whiteboard.file())?);
        let mut file = File::create(&path).await?;
        while let Some(bytes) = content.next().await {
            file.write_all(&bytes.map_err(StorageError::Interrupted)?).await?;
        }
        file.flush().await?;
        Ok(path)
    }

    fn start<'a>(
        &self,
        log: &str,
        input: Stdio,
        arguments: impl IntoIterator<Item = &'a str>,
    ) -> Result<Ffmpeg, ComposeError> {
        if let Err(fault) = check_room(self.folder, 0) {
            tracing::warn!(%fault, "there is no disk space for the composite video of a recording");
            return Err(ComposeError::Full(self.recorder.node));
        }
        let arguments: Vec<&str> = arguments.into_iter().collect();
        let start = || Ffmpeg::start_watched(self.recorder.settings.ffmpeg, self.folder, log, input, arguments);
        // Tests use normal priority, since a busy machine would starve the process.
        let started = if cfg!(test) { start() } else { with_lowest_priority(start) };
        let ffmpeg = started.map_err(|error| {
            if error.kind() == ErrorKind::NotFound { ComposeError::NoFfmpeg(self.recorder.node) } else { error.into() }
        })?;
        if let Some(free_bytes) = crate::memory::free_bytes() {
            ffmpeg.limit_memory(free_bytes / self.pace.runs().max(1));
        }
        Ok(ffmpeg)
    }

    /// Runs ffmpeg on tracks, and copies its output to `output`. `other` sends any input that is not a track.
    async fn run(
        &self,
        arguments: &[String],
        tracks: &[Track],
        other: impl Future<Output = Result<(), ComposeError>>,
        output: &mut ChildStdin,
    ) -> Result<(), ComposeError> {
        let served = tracks.iter().enumerate().map(|(number, track)| {
            let pipe = self.pipe(&format!("in{number}"))?;
            Ok(self.serve(pipe, track))
        });
        let served = try_join(try_join_all(served.collect::<io::Result<Vec<_>>>()?), other);
        let mut ffmpeg = self.start("part.log", Stdio::null(), arguments.iter().map(String::as_str))?;
        let mut written = ffmpeg.process.stdout.take().expect("it is piped");
        let process = ffmpeg.process.id();
        let finished = async {
            copy(&mut written, output).await?;
            ffmpeg.finish().await.map_err(ComposeError::from)
        };
        let failed = async {
            match served.await {
                Ok(_) => std::future::pending().await,
                Err(error) => error,
            }
        };
        tokio::select! {
            // Check first whether ffmpeg has exited, since `throttle` must not signal a stale process id.
            biased;
            finished = finished => finished,
            error = failed => Err(error),
            () = self.pace.throttle(process) => Ok(()),
        }
    }

    /// Creates the named pipe for an input. A socket won't do, since ffmpeg would try to seek in it.
    fn pipe(&self, name: &str) -> io::Result<PathBuf> {
        let path = self.folder.join(name);
        match mkfifoat(CWD, &path, Mode::RUSR | Mode::WUSR) {
            // The pipe may remain from the previous scene.
            Ok(()) | Err(Errno::EXIST) => Ok(path),
            Err(error) => Err(error.into()),
        }
    }

    /// Sends a track to ffmpeg.
    async fn serve(&self, pipe: PathBuf, track: &Track) -> Result<(), ComposeError> {
        let mut pipe = open(&pipe).await?;
        let mut content = self.read(&track.file())?;
        while let Some(bytes) = content.next().await {
            if pipe.write_all(&bytes.map_err(StorageError::Interrupted)?).await.is_err() {
                // ffmpeg has closed the pipe because it has read all that it needs.
                break;
            }
        }
        Ok(())
    }

    fn read(&self, file: &TrackFile) -> Result<Content, StorageError> {
        // Read the state again, since objects may have moved to other nodes during composing.
        let (storage, directory) = (&self.recorder.storage, &self.recorder.directory);
        read_file(storage, directory, &directory.read_local(), &self.recording, file, 0..u64::MAX)
    }

    /// Reports progress to the directory, unless that was done recently.
    async fn report(&mut self, percent: u64) {
        if self.reported_at.elapsed() >= REPORT {
            let composition = Composition::Composing { percent: u8::try_from(percent).unwrap_or(99) };
            // Ignore a rejection; `until_unwanted` handles that case.
            let _ = self.recorder.set_composition(self.task, composition, None).await;
            self.reported_at = Instant::now();
        }
    }

    fn name(&self, shown: &Shown) -> String {
        let state = self.recorder.directory.read_local();
        let name = state.participant(self.task.meeting, shown.participant).map_or("", |one| one.name.as_str());
        state
            .duplicate_names(self.recording.meeting, self.index.participants())
            .marking_guests_if(self.recording.marks_guests)
            .display_name(Some(shown.participant), name)
    }

    /// The label and the chapter title of what is on the stage. A whiteboard's name is left out, because it may come
    /// from somebody who has not agreed to be recorded.
    fn title(&self, stage: &Stage) -> String {
        match stage {
            Stage::Screen(screen) => format!("Screen: {}", self.name(screen)),
            Stage::Whiteboard(number) => {
                let (state, recorded) = (self.recorder.directory.read_local(), self.index.whiteboards().get(*number));
                let stored = recorded.and_then(|one| state.whiteboard(self.task.meeting, one.id));
                if stored.is_some_and(|one| one.slides.is_some()) { "Slides" } else { "Whiteboard" }.to_owned()
            }
        }
    }

    /// The duration of the gap between two scenes; `None` if the gap was a pause, was cut or is too short for a caption.
    fn lost_between(&self, end_ms: u64, start_ms: u64) -> Option<u64> {
        let since_start = |at: Timestamp| at.millis_since(self.recording.started_at);
        let is_pause =
            self.recording.pauses.iter().any(|pause| {
                since_start(pause.from) <= start_ms && pause.to.is_none_or(|to| since_start(to) >= end_ms)
            });
        let gap = Span { start_ms: end_ms, end_ms: start_ms };
        Some(gap.outside(self.index.cuts()).map(Span::duration_ms).sum())
            .filter(|ms| *ms >= MIN_CAPTIONED_GAP_MS && !is_pause)
    }

    /// The chapters file, which lists speakers, screen shares and whiteboards.
    fn chapters(&self, scenes: &[Scene]) -> String {
        let mut start_ms = 0;
        let named = scenes.iter().map(|scene| {
            let span = Span { start_ms, end_ms: start_ms + scene.span.duration_ms() };
            start_ms = span.end_ms;
            let name = match (&scene.stage, &scene.speaker) {
                (Some(stage), _) => self.title(stage),
                (None, Some(speaker)) => self.name(speaker),
                (None, None) => String::new(),
            };
            (span, name)
        });
        let state = self.recorder.directory.read_local();
        chapters(state.meeting(self.task.meeting).map_or("", |meeting| &meeting.name), named)
    }
}

/// Opens a named pipe when ffmpeg reads from it.
async fn open(pipe: &Path) -> io::Result<Sender> {
    loop {
        match OpenOptions::new().open_sender(pipe) {
            // ffmpeg opens its inputs one at a time, and has not reached this one yet.
            Err(error) if error.raw_os_error() == Some(Errno::NXIO.raw_os_error()) => sleep(PIPE_POLL_INTERVAL).await,
            opened => return opened,
        }
    }
}

/// The total duration of these spans.
fn length<'a>(spans: impl Iterator<Item = &'a Span>) -> u64 {
    spans.map(|span| span.duration_ms()).sum::<u64>().max(1)
}

async fn write_silence(ms: u64, output: &mut ChildStdin) -> Result<(), ComposeError> {
    let mut left = usize::try_from(ms * sound::BYTES_PER_MS).unwrap_or(usize::MAX);
    while left > 0 {
        let part = left.min(SILENCE.len());
        output.write_all(&SILENCE[..part]).await?;
        left -= part;
    }
    Ok(())
}

/// The caption for a gap.
fn missing(ms: u64) -> String {
    let seconds = ms.div_ceil(1_000);
    let (minutes, seconds) = (seconds / 60, seconds % 60);
    if minutes == 0 {
        format!("{seconds} s are missing here")
    } else {
        format!("{minutes} min {seconds} s are missing here")
    }
}
