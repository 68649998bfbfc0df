//! What the viewers of a recording get, and where it is stored.

use std::ops::Range;
use std::sync::Arc;

use aws_lc_rs::digest::{Context, SHA256};
use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use plenary_directory::model::{Recording, RecordingStatus};
use plenary_recording::scenes::{Scene, Stage, scenes};
use plenary_recording::{Clip, RecordingIndex, Sound, Span};

use super::Source;
use crate::features::recordings::cuts::cuts_of;
use crate::features::recordings::media::{Outlines, StoredIndex, read_outlines, stored_index};
use crate::features::whiteboards::timeline::Outline;
use crate::http::problem::Problem;

/// The bytes of a digest that a version has.
const VERSION_BYTES: usize = 12;

#[derive(Debug)]
pub(crate) struct Plan {
    pub(super) version: String,
    /// The recording without its cuts.
    pub(crate) index: Arc<RecordingIndex>,
    /// Whether an older release has made it playable, whose recorder requested no keyframes when the speaker changed.
    pub(super) is_older: bool,
    pub(super) scenes: Vec<Scene>,
    pub(super) clips: Vec<Clip>,
    pub(super) sound: Sound,
    pub(crate) slides: Vec<ShownSlide>,
    /// The whiteboard of each picture of `slides`, and the picture's line in its timeline.
    pub(super) pictures: Vec<(usize, Range<u64>)>,
    outlines: Arc<Outlines>,
}

/// An uninterrupted time in which a slide is shown.
#[derive(Debug)]
pub(crate) struct ShownSlide {
    pub(crate) span: Span,
    pub(crate) whiteboard: usize,
    pub(crate) page: u16,
    pub(crate) text: Arc<str>,
    pub(super) picture: Option<usize>,
}

/// Names the content of a playback, and tells nothing about the cuts. `None` while the recording can't be played.
pub(super) fn version(recording: &Recording, is_uncut: bool) -> Option<String> {
    let mut digest = Context::new(&SHA256);
    digest.update(recording.index.filter(|_| recording.status == RecordingStatus::Ready)?.uuid().as_bytes());
    let cuts = cuts_of(recording, !is_uncut).into_iter().flat_map(|cut| [cut.start_ms, cut.end_ms]);
    cuts.for_each(|ms| digest.update(&ms.to_be_bytes()));
    Some(BASE64_URL_SAFE_NO_PAD.encode(&digest.finish().as_ref()[..VERSION_BYTES]))
}

impl Source {
    /// The plan of a recording that is ready. If it `is_uncut`, it includes the cuts that can be undone.
    pub(crate) async fn plan(&self, is_uncut: bool) -> Result<Arc<Plan>, Problem> {
        let Self { app, state, recording, .. } = self;
        let version = version(recording, is_uncut).unwrap_or_default();
        let load = async {
            let StoredIndex { index, outlines, size } = stored_index(app, state, recording, recording.index).await?;
            let is_older = outlines.is_none();
            let outlines = match outlines {
                Some(outlines) => outlines,
                None => Arc::new(read_outlines(self.parts(), &index).await?),
            };
            let (cuts, version) = (cuts_of(recording, !is_uncut), version.clone());
            let make = move || {
                let index = if cuts.is_empty() { index } else { Arc::new(index.cut(&cuts)) };
                Plan::new(version, index, outlines, is_older)
            };
            Ok((Arc::new(app.background.run(make).await?), 2 * size))
        };
        self.playbacks().plans.get(version.clone(), Box::pin(load)).await
    }
}

impl Plan {
    fn new(version: String, index: Arc<RecordingIndex>, outlines: Arc<Outlines>, is_older: bool) -> Self {
        let mut scenes = scenes(&index);
        // Long scenes are divided only for the composite.
        scenes.dedup_by(|next, last| {
            let goes_on =
                last.span.end_ms == next.span.start_ms && (last.speaker, last.stage) == (next.speaker, next.stage);
            last.span.end_ms = if goes_on { next.span.end_ms } else { last.span.end_ms };
            goes_on
        });
        let (clips, sound) = (Clip::all(&index, &scenes), Sound::new(&index));
        let (slides, pictures) = (Vec::new(), Vec::new());
        let mut plan = Self { version, index, is_older, scenes, clips, sound, slides, pictures, outlines };
        (0..plan.index.whiteboards().len()).for_each(|whiteboard| plan.add_slides(whiteboard));
        plan.slides.sort_by_key(|slide| slide.span.start_ms);
        plan
    }

    fn add_slides(&mut self, whiteboard: usize) {
        let (shown, outlines) = (self.on_stage(whiteboard), Arc::clone(&self.outlines));
        let Some(outline) = outlines.get(&self.index.whiteboards()[whiteboard].id) else { return };
        for (span, page) in shown.into_iter().flat_map(|span| outline.pages_during(span)) {
            let picture = outline.image_of(page).map(|line| {
                let picture = (whiteboard, line);
                self.pictures.iter().position(|known| *known == picture).unwrap_or_else(|| {
                    self.pictures.push(picture);
                    self.pictures.len() - 1
                })
            });
            self.slides.push(ShownSlide {
                span,
                whiteboard,
                page: page.number,
                text: page.text.as_str().into(),
                picture,
            });
        }
    }

    /// The intervals in which a whiteboard is on the stage.
    pub(super) fn on_stage(&self, whiteboard: usize) -> Vec<Span> {
        let shown = self.scenes.iter().filter(|scene| scene.stage == Some(Stage::Whiteboard(whiteboard)));
        let shown: Vec<Span> = shown.map(|scene| scene.span).collect();
        let runs = shown.chunk_by(|one, next| one.end_ms == next.start_ms);
        runs.filter_map(|run| Some(Span { end_ms: run.last()?.end_ms, ..*run.first()? })).collect()
    }

    pub(super) fn outline(&self, whiteboard: usize) -> Option<&Outline> {
        self.outlines.get(&self.index.whiteboards().get(whiteboard)?.id)
    }
}
