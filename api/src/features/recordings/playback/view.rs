//! The JSON representation of a playback.

use plenary_directory::model::{ParticipantId, Recording};
use plenary_protocol::SourceName;
use plenary_recording::Clip;
use plenary_recording::scenes::{Scene, Shown, Stage};
use schemars::JsonSchema;
use serde::Serialize;

use super::files::{Name, signed_name};
use super::plan::{Plan, ShownSlide};
use crate::features::recordings::view::{RecordedSpan, RecordedTrackCodec, ViewBuilder};
use crate::ports::media::source_name;

/// The maximum length of a slide's title, in characters.
const TITLE_MAX: usize = 120;

/// How to play a recording. Times are in milliseconds since its start, and all lists are in the order of time.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RecordingPlayback {
    /// Changes with the content, for example by a cut or an erasure. Links of an earlier version then return 404.
    version: String,
    /// The link to a file, once `{name}` is replaced. It needs no token, and expires after five minutes.
    file_url: String,
    /// An older release has made the recording, so `clips` can begin up to 15 seconds after their speaker.
    prefers_composite: bool,
    sound: PlaybackSound,
    scenes: Vec<PlaybackScene>,
    clips: Vec<PlaybackClip>,
    whiteboards: Vec<PlaybackWhiteboard>,
    slides: Vec<PlaybackSlide>,
}

/// Everyone's mixed sound, as Opus in WebM.
#[derive(Debug, Serialize, JsonSchema)]
struct PlaybackSound {
    name: String,
    /// The time ranges that the file contains, played consecutively.
    active: Vec<RecordedSpan>,
}

/// A time range with one layout. A screen or a whiteboard is shown larger than the speaker.
#[derive(Debug, Serialize, JsonSchema)]
struct PlaybackScene {
    #[serde(flatten)]
    span: RecordedSpan,
    speaker: Option<PlaybackPerson>,
    /// Whose screen is shown.
    screen: Option<PlaybackPerson>,
    /// A position in `whiteboards`, counted from 0.
    whiteboard: Option<usize>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct PlaybackPerson {
    participant_id: ParticipantId,
    participant_name: Option<String>,
    /// Present, and `true`, for a guest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unverified: bool,
}

/// The video of a camera or screen while it is shown. It begins at a keyframe, and time 0 in its file is `start_ms`.
#[derive(Debug, Serialize, JsonSchema)]
struct PlaybackClip {
    name: String,
    #[serde(flatten)]
    span: RecordedSpan,
    source: SourceName,
    participant_id: ParticipantId,
    codec: RecordedTrackCodec,
    media_type: &'static str,
}

#[derive(Debug, Serialize, JsonSchema)]
struct PlaybackWhiteboard {
    /// A timeline of the drawings that are in view, without the slides under them; `null` if nothing was drawn.
    name: Option<String>,
}

/// A time range in which a slide is shown.
#[derive(Debug, Serialize, JsonSchema)]
struct PlaybackSlide {
    #[serde(flatten)]
    span: RecordedSpan,
    /// A position in `whiteboards`, counted from 0.
    whiteboard: usize,
    page: u16,
    /// The first line of `text`.
    title: String,
    text: String,
    /// The name of its image; `null` if that was not recorded.
    picture: Option<String>,
}

impl RecordingPlayback {
    pub(super) fn new(views: &ViewBuilder<'_>, recording: &Recording, plan: &Plan) -> Self {
        let person = |Shown { participant, .. }| PlaybackPerson {
            participant_id: participant,
            participant_name: views.state.participant_name(recording.meeting, participant),
            unverified: views.state.is_unverified(recording.meeting, participant),
        };
        let scene = |&Scene { span, speaker, stage }: &Scene| {
            let (screen, whiteboard) = match stage {
                Some(Stage::Screen(shown)) => (Some(person(shown)), None),
                Some(Stage::Whiteboard(number)) => (None, Some(number)),
                None => (None, None),
            };
            PlaybackScene { span: span.into(), speaker: speaker.map(person), screen, whiteboard }
        };
        let clip = |(number, clip): (usize, &Clip)| {
            let track = &plan.index.tracks()[clip.track];
            PlaybackClip {
                name: Name::Clip(number).to_string(),
                span: clip.span.into(),
                source: source_name(track.info.source.first()),
                participant_id: track.info.participant,
                codec: track.codec().into(),
                media_type: track.media_type(),
            }
        };
        let whiteboard = |number| PlaybackWhiteboard {
            name: plan.outline(number).filter(|one| one.has_drawings).map(|_| Name::Drawings(number).to_string()),
        };
        let active = plan.sound.spans().iter().map(|span| (*span).into()).collect();
        Self {
            version: plan.version.clone(),
            file_url: views.signed_link(recording, "playback/{name}", &signed_name(&plan.version)).unwrap_or_default(),
            prefers_composite: plan.is_older,
            sound: PlaybackSound { name: Name::Sound.to_string(), active },
            scenes: plan.scenes.iter().map(scene).collect(),
            clips: plan.clips.iter().enumerate().map(clip).collect(),
            whiteboards: (0..plan.index.whiteboards().len()).map(whiteboard).collect(),
            slides: plan.slides.iter().map(PlaybackSlide::new).collect(),
        }
    }
}

impl PlaybackSlide {
    fn new(ShownSlide { span, whiteboard, page, text, picture }: &ShownSlide) -> Self {
        Self {
            span: (*span).into(),
            whiteboard: *whiteboard,
            page: *page,
            title: text.trim_start().lines().next().unwrap_or_default().trim_end().chars().take(TITLE_MAX).collect(),
            text: text.to_string(),
            picture: picture.map(|number| Name::Picture(number).to_string()),
        }
    }
}
