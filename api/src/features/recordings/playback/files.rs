//! `GET …/playback/:file_name`: the sound, clips, slides and drawings of a playback.

use std::future::ready;
use std::ops::Range;
use std::sync::Arc;
use std::{fmt, io};

use axum::body::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_directory::model::{MeetingId, RecordingId, Source as TrackSource};
use plenary_directory::state::Need;
use plenary_recording::{Clip, SoundBlock, TrackFile};

use super::plan::{Plan, version};
use super::{Playbacks, Source, check_ready};
use crate::app::App;
use crate::features::recordings::content::finish;
use crate::features::recordings::file_request::FileRequest;
use crate::features::recordings::track::{memory_of_download, read_file, while_current};
use crate::features::whiteboards::timeline::{self, slide_image, visible_drawings};
use crate::http::content::ContentRequest;
use crate::http::problem::{Code, Problem};
use crate::http::response::StoredFile;
use crate::http::revision::Consistency;
use crate::ports::storage::{Content, StorageError};

const SOUND_TYPE: &str = "audio/webm";

/// The memory for a block of sound and the fragments that it is made from, in bytes.
const SOUND_MEMORY: u64 = 128 << 10;

/// What the key of a playback's files is for, before the version.
const SIGNED_PREFIX: &str = "playback/";

/// A file of a playback. Numbers are positions in the lists of its plan.
#[derive(Debug, Clone, Copy)]
pub(super) enum Name {
    Sound,
    Clip(usize),
    Drawings(usize),
    Picture(usize),
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Sound => f.write_str("sound.webm"),
            Self::Clip(number) => write!(f, "clip-{number}"),
            Self::Drawings(number) => write!(f, "drawings-{number}"),
            Self::Picture(number) => write!(f, "slide-{number}"),
        }
    }
}

impl Name {
    fn parse(text: &str) -> Option<Self> {
        let number = text.rsplit('-').next()?.parse().unwrap_or(0);
        let all = [Self::Sound, Self::Clip(number), Self::Drawings(number), Self::Picture(number)];
        all.into_iter().find(|name| name.to_string() == text)
    }
}

pub(super) fn signed_name(version: &str) -> String {
    format!("{SIGNED_PREFIX}{version}")
}

pub(super) async fn read(
    request: FileRequest,
    consistency: Consistency,
    wanted: ContentRequest,
) -> Result<StoredFile, Problem> {
    let signed = request.signed.as_deref().and_then(|signed| signed.strip_prefix(SIGNED_PREFIX));
    let (state, recording, watcher) = request.find(&signed_name(signed.unwrap_or_default()), consistency).await?;
    request.check_download(true, watcher, &state, &recording)?;
    check_ready(&recording)?;
    let is_signed = |is_uncut| signed.is_none() || signed == version(&recording, is_uncut).as_deref();
    let is_uncut = !is_signed(false);
    if is_uncut && !(watcher.sees_all(&state, recording.meeting) && is_signed(true)) {
        return Err(changed());
    }
    let source = Source::new(&request.reader.app, state, recording);
    let (plan, name) = (source.plan(is_uncut).await?, Name::parse(&request.file).ok_or_else(no_such_file)?);
    let tag = format!("{}-{name}", plan.version);
    let download = Download::new(&source, &plan, is_uncut);
    let (response, media_type) = match name {
        Name::Sound => {
            let read = |range| ready(Ok(download.sound(range)));
            (wanted.with_memory(SOUND_MEMORY).respond(&tag, plan.sound.size(), read).await?, SOUND_TYPE)
        }
        Name::Clip(number) => {
            let clip = plan.clips.get(number).ok_or_else(no_such_file)?;
            let (file, parts) = (source.clip(&plan, name, clip).await?, source.parts());
            let read = |range| {
                let content = read_file(parts.storage, parts.directory, parts.state, parts.recording, &file, range);
                ready(content.map(|content| download.while_current(content)))
            };
            let response = wanted.with_memory(memory_of_download(&file)).respond(&tag, file.len(), read).await?;
            (response, plan.index.tracks()[clip.track].media_type())
        }
        Name::Drawings(number) => return respond(wanted, &tag, name, source.drawings(&plan, number).await?).await,
        Name::Picture(number) => return respond(wanted, &tag, name, source.slide(&plan, number).await?).await,
    };
    Ok(finish(response, &request.file, media_type))
}

async fn respond(
    wanted: ContentRequest,
    tag: &str,
    name: impl fmt::Display,
    (bytes, media_type): (Bytes, &'static str),
) -> Result<StoredFile, Problem> {
    let size = bytes.len() as u64;
    let read = |range| ready(Ok(stream::iter([Ok(slice(&bytes, range))]).boxed()));
    Ok(finish(wanted.with_memory(size).respond(tag, size, read).await?, &name.to_string(), media_type))
}

/// A picture that stands for a recording: its first slide, or else a frame of its longest screen share or camera clip.
pub(crate) async fn picture(source: &Source, wanted: ContentRequest) -> Result<Option<StoredFile>, Problem> {
    if check_ready(&source.recording).is_err() {
        return Ok(None);
    }
    let plan = source.plan(false).await?;
    let stills = plan.clips.iter().filter_map(|clip| Some((clip, clip.fragment_for_still(&plan.index)?)));
    let is_screen = |clip: &Clip| plan.index.tracks()[clip.track].info.source.first() == TrackSource::Screen;
    let still = stills.max_by_key(|(clip, _)| (is_screen(clip), clip.span.duration_ms()));
    let picture = match (plan.slides.iter().find_map(|slide| slide.picture), still) {
        (Some(number), _) => source.slide(&plan, number).await?,
        (None, Some((_, fragment))) => {
            let make =
                async { Ok((Clip::still(&source.parts().read(fragment).await?).ok_or_else(damaged)?, "image/webp")) };
            source.playbacks().made(&plan, "still", make).await?
        }
        (None, None) => return Ok(None),
    };
    respond(wanted, &plan.version, "thumbnail", picture).await.map(Some)
}

impl Playbacks {
    async fn made(
        &self,
        plan: &Plan,
        name: impl fmt::Display,
        make: impl Future<Output = Result<(Vec<u8>, &'static str), Problem>>,
    ) -> Result<(Bytes, &'static str), Problem> {
        let key = (plan.version.clone(), name.to_string());
        let load = async {
            let (bytes, media_type) = make.await?;
            let size = bytes.capacity();
            Ok(((bytes.into(), media_type), size))
        };
        self.made.get(key, Box::pin(load)).await
    }
}

impl Source {
    async fn clip(&self, plan: &Plan, name: Name, clip: &Clip) -> Result<Arc<TrackFile>, Problem> {
        let load = async {
            let last = match clip.fragment_to_shorten(&plan.index) {
                Some(fragment) => self.parts().read(fragment).await?,
                None => Vec::new(),
            };
            let file = clip.file(&plan.index, &last).ok_or_else(damaged)?;
            let size = usize::try_from(memory_of_download(&file)).unwrap_or(usize::MAX);
            Ok((Arc::new(file), size))
        };
        self.playbacks().clips.get((plan.version.clone(), name.to_string()), Box::pin(load)).await
    }

    async fn slide(&self, plan: &Plan, number: usize) -> Result<(Bytes, &'static str), Problem> {
        let (whiteboard, line) = plan.pictures.get(number).cloned().ok_or_else(no_such_file)?;
        let make = async {
            let pieces = plan.index.whiteboards()[whiteboard].file().read(line);
            slide_image(&self.parts().read_each(pieces).try_concat().await?).ok_or_else(damaged)
        };
        self.playbacks().made(plan, Name::Picture(number), make).await
    }

    async fn drawings(&self, plan: &Plan, number: usize) -> Result<(Bytes, &'static str), Problem> {
        let outline = plan.outline(number).ok_or_else(no_such_file)?;
        let make = async {
            let _turn = self.playbacks().timelines.acquire().await;
            let (file, shown) = (plan.index.whiteboards()[number].file(), plan.on_stage(number));
            let pieces = outline.without_images().flat_map(|range| file.read(range)).collect();
            let lines = self.parts().read_each(pieces).try_concat().await?;
            Ok((self.app.background.run(move || visible_drawings(&lines, &shown)).await?, timeline::MEDIA_TYPE))
        };
        self.playbacks().made(plan, Name::Drawings(number), make).await
    }

    async fn block(&self, block: SoundBlock) -> Result<(Vec<u8>, &'static str), Problem> {
        let fragments: Vec<Vec<u8>> = self.parts().read_each(block.pieces().collect()).try_collect().await?;
        let bytes = match block.copy(&fragments) {
            Some(copied) => Some(copied),
            None => self.playbacks().mixing.run(move || block.mix(&fragments)).await?,
        };
        Ok((bytes.ok_or_else(damaged)?, SOUND_TYPE))
    }
}

/// A response that may take as long as the recording. It holds neither a state nor a plan, and ends when that changes.
struct Download {
    app: App,
    meeting: MeetingId,
    recording: RecordingId,
    version: String,
    is_uncut: bool,
}

impl Download {
    fn new(Source { app, recording, .. }: &Source, plan: &Plan, is_uncut: bool) -> Self {
        Self {
            app: app.clone(),
            meeting: recording.meeting,
            recording: recording.id,
            version: plan.version.clone(),
            is_uncut,
        }
    }

    fn while_current(self, content: Content) -> Content {
        let Self { app, meeting, recording, version: served, is_uncut } = self;
        while_current(&app, (meeting, recording), content, move |one| version(one, is_uncut).as_ref() == Some(&served))
    }

    fn sound(self, range: Range<u64>) -> Content {
        let pieces = stream::try_unfold((self, range), |(download, left)| async move {
            if left.is_empty() {
                return Ok(None);
            }
            let piece = download.sound_from(left.clone()).await.map_err(|problem| io::Error::other(problem.message))?;
            let left = left.start + piece.len() as u64..left.end;
            Ok(Some((piece, (download, left))))
        });
        pieces.boxed()
    }

    /// The beginning of a range of the sound, up to the end of a block.
    async fn sound_from(&self, range: Range<u64>) -> Result<Bytes, Problem> {
        let directory = self.app.directory();
        let state = directory.with_meeting(directory.read_local(), self.meeting, Need::Nothing).await?;
        let recording = state.recording(self.meeting, self.recording);
        let recording = recording.filter(|one| version(one, self.is_uncut).as_ref() == Some(&self.version));
        let source = Source::new(&self.app, Arc::clone(&state), recording.cloned().ok_or_else(changed)?);
        let plan = source.plan(self.is_uncut).await?;
        let Some((start, block)) = plan.sound.block_at(&plan.index, range.start) else {
            return Ok(slice(&Bytes::copy_from_slice(plan.sound.header()), range));
        };
        let (bytes, _) = source.playbacks().made(&plan, start, source.block(block)).await?;
        Ok(slice(&bytes, range.start - start..range.end - start))
    }
}

/// The range is truncated at the end of the bytes.
fn slice(bytes: &Bytes, range: Range<u64>) -> Bytes {
    let [start, end] = [range.start, range.end].map(|at| usize::try_from(at).unwrap_or(usize::MAX).min(bytes.len()));
    bytes.slice(start..end)
}

fn no_such_file() -> Problem {
    Problem::new(Code::FileNotFound, "the playback has no file with this name: GET …/playback lists them")
}

fn changed() -> Problem {
    Problem::new(Code::FileNotFound, "the recording has changed: get new links with GET …/playback")
}

fn damaged() -> Problem {
    StorageError::Unavailable("a part of the recording is damaged".to_owned()).into()
}
