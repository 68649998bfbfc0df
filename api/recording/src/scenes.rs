//! Divides a recording into scenes, and decides what the player and the composite show in each.

use std::collections::BTreeSet;
use std::iter::successors;

use plenary_model::{ParticipantId, Source};

use crate::chapters::Share;
use crate::index::Span;
use crate::recording::RecordingIndex;
use crate::turns::Chapter;

/// Scenes shorter than this are not shown, since they would only flicker.
const SHORTEST_MS: u64 = 1_000;

/// Scenes longer than this are split, so that progress can be reported and little work is lost if a node stops.
const LONGEST_MS: u64 = 120_000;

/// A time span with a fixed layout of participants.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Scene {
    pub span: Span,
    pub speaker: Option<Shown>,
    pub stage: Option<Stage>,
}

/// Content that is drawn larger than the speaker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stage {
    Screen(Shown),
    /// The number of the whiteboard in [`RecordingIndex::whiteboards`].
    Whiteboard(usize),
}

/// A participant who is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Shown {
    pub participant: ParticipantId,
    /// The number of the track in [`RecordingIndex::tracks`]; `None` for people whose camera is off.
    pub track: Option<usize>,
}

/// A time span in which a track has video, or a whiteboard is shown.
struct Picture {
    span: Span,
    content: Content,
}

#[derive(Clone, Copy)]
enum Content {
    Camera(Shown, Source),
    /// With the time at which it took the stage.
    Stage(Stage, u64),
}

/// The scenes of a recording, in order. No scene covers a time in which nothing was recorded.
#[must_use]
pub fn scenes(index: &RecordingIndex) -> Vec<Scene> {
    let (speakers, pictures) = (index.speakers(), pictures(index));
    let spoken = speakers.iter().map(|speaker| speaker.span);
    let changes =
        pictures.iter().map(|picture| picture.span).chain(spoken).flat_map(|span| [span.start_ms, span.end_ms]);
    let changes: BTreeSet<u64> = changes.collect();

    let (mut coming, mut present) = (pictures.iter().peekable(), Vec::new());
    let mut scenes: Vec<Scene> = Vec::new();
    for part in index.recorded() {
        let mut start_ms = part.start_ms;
        let within = changes.range(start_ms + 1..part.end_ms.max(start_ms + 1)).copied();
        for end_ms in within.chain([part.end_ms]) {
            while let Some(picture) = coming.next_if(|picture| picture.span.start_ms <= start_ms) {
                present.push(picture);
            }
            present.retain(|picture| picture.span.end_ms > start_ms);
            let (speaker, stage) = visible(&speakers, &present, start_ms);
            scenes.push(Scene { span: Span { start_ms, end_ms }, speaker, stage });
            start_ms = end_ms;
        }
    }
    divided(joined(anticipated(joined(scenes, 0)), SHORTEST_MS))
}

/// The time in the composite that best stands for it: the middle of the longest scene with a screen or a whiteboard, or
/// else with a camera.
#[must_use]
pub fn typical_ms(scenes: &[Scene]) -> u64 {
    let middles = scenes.iter().scan(0, |start_ms: &mut u64, scene| {
        let middle_ms = *start_ms + scene.span.duration_ms() / 2;
        *start_ms += scene.span.duration_ms();
        Some((scene, middle_ms))
    });
    let has_camera = |scene: &Scene| scene.speaker.is_some_and(|shown| shown.track.is_some());
    let best = middles.max_by_key(|(scene, _)| {
        (scene.stage.is_some(), scene.stage.is_some() || has_camera(scene), scene.span.duration_ms())
    });
    best.map_or(0, |(_, middle_ms)| middle_ms)
}

/// The spans in which cameras and screens have video and whiteboards are shown, sorted by start time.
fn pictures(index: &RecordingIndex) -> Vec<Picture> {
    let tracks = index.tracks().iter().enumerate();
    let cameras = tracks.filter(|(_, track)| {
        !track.codec().is_audio() && !index.is_inset(track) && track.info.source.first() != Source::Screen
    });
    let cameras = cameras.flat_map(|(number, track)| {
        let content =
            Content::Camera(Shown { participant: track.info.participant, track: Some(number) }, track.info.source);
        track.active().into_iter().map(move |span| Picture { span, content })
    });
    let screens = index.shares().into_iter().flat_map(|Share { chapter, sections }| {
        sections.into_iter().map(move |(number, span)| {
            let screen = Stage::Screen(Shown { participant: chapter.participant, track: Some(number) });
            Picture { span, content: Content::Stage(screen, chapter.span.start_ms) }
        })
    });
    let whiteboards = index.whiteboards().iter().enumerate().flat_map(|(number, whiteboard)| {
        let stage = Stage::Whiteboard(number);
        whiteboard.shown.iter().map(move |span| Picture { span: *span, content: Content::Stage(stage, span.start_ms) })
    });
    let mut pictures: Vec<Picture> = cameras.chain(screens).chain(whiteboards).collect();
    pictures.sort_by_key(|picture| picture.span.start_ms);
    pictures
}

/// The active speaker and the stage at a given time. Of several screens and whiteboards, the latest takes the stage.
fn visible(speakers: &[Chapter], present: &[&Picture], at_ms: u64) -> (Option<Shown>, Option<Stage>) {
    let latest = || present.iter().rev().map(|picture| picture.content);
    let cameras = || {
        latest().filter_map(|one| if let Content::Camera(shown, source) = one { Some((shown, source)) } else { None })
    };
    // Of a participant's cameras, show the one that Plenary's clients have shown in the call.
    let camera_of = |participant: ParticipantId| {
        let own = cameras().filter(|(shown, _)| shown.participant == participant);
        own.min_by_key(|(_, source)| *source).map_or(Shown { participant, track: None }, |(shown, _)| shown)
    };
    let begun = speakers.partition_point(|speaker| speaker.span.start_ms <= at_ms);
    let speaker = match begun.checked_sub(1).and_then(|last| speakers.get(last)) {
        Some(speaker) => Some(speaker.participant),
        // Before the first speech, show a participant with a camera, or else the first speaker.
        None => {
            cameras().next_back().map(|(shown, _)| shown.participant).or_else(|| Some(speakers.first()?.participant))
        }
    };
    let stages = present
        .iter()
        .filter_map(|one| if let Content::Stage(stage, since) = one.content { Some((stage, since)) } else { None });
    (speaker.map(camera_of), stages.max_by_key(|(_, since)| *since).map(|(stage, _)| stage))
}

/// Merges consecutive scenes with the same layout. A scene shorter than `shortest` is absorbed by the scene before it.
fn joined(scenes: Vec<Scene>, shortest: u64) -> Vec<Scene> {
    let mut joined: Vec<Scene> = Vec::new();
    for scene in scenes {
        match joined.last_mut().filter(|last| last.span.end_ms == scene.span.start_ms) {
            Some(last)
                if (last.speaker, last.stage) == (scene.speaker, scene.stage)
                    || scene.span.duration_ms() < shortest =>
            {
                last.span.end_ms = scene.span.end_ms;
            }
            Some(_) | None => joined.push(scene),
        }
    }
    joined
}

/// Gives the time of each short scene to the next one. Video that begins in it is thus shown from its first keyframe.
fn anticipated(mut scenes: Vec<Scene>) -> Vec<Scene> {
    scenes.dedup_by(|next, short| {
        let yields = short.span.end_ms == next.span.start_ms && short.span.duration_ms() < SHORTEST_MS;
        if yields {
            *short = Scene { span: Span { end_ms: next.span.end_ms, ..short.span }, ..*next };
        }
        yields
    });
    scenes
}

fn divided(scenes: Vec<Scene>) -> Vec<Scene> {
    let parts = |scene: Scene| {
        let Span { start_ms, end_ms } = scene.span;
        let starts = successors(Some(start_ms), |start_ms| Some(start_ms + LONGEST_MS));
        let starts = starts.take_while(move |start_ms| *start_ms < end_ms);
        starts
            .map(move |start_ms| Scene { span: Span { start_ms, end_ms: end_ms.min(start_ms + LONGEST_MS) }, ..scene })
    };
    scenes.into_iter().flat_map(parts).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec::Codec;
    use crate::frame::Frame;
    use crate::testing::{Recorded, picture, track};

    /// Builds a recording from its parts and the media that participants sent. Times are in seconds.
    fn recording(parts: &[(u64, u64)], sent: &[(u128, Source, u64, u64)]) -> RecordingIndex {
        let parts = Vec::from_iter(parts.iter().map(|(from, to)| from * 1_000..to * 1_000));
        let sent = Vec::from_iter(sent.iter().map(|(who, source, from, to)| (*who, *source, from * 1_000..to * 1_000)));
        Recorded::of(&parts, &sent).index
    }

    /// Each scene's start and end in seconds, speaker and screen sharer. A negative number means no video.
    fn shown(index: &RecordingIndex) -> Vec<(u64, u64, i128, i128)> {
        let number = |shown: Option<Shown>| {
            let shown = shown?;
            let number = i128::try_from(shown.participant.uuid().as_u128()).ok()?;
            Some(if shown.track.is_some() { number } else { -number })
        };
        let scene = |scene: Scene| {
            let [start, end] = [scene.span.start_ms, scene.span.end_ms].map(|ms| (ms + 500) / 1_000);
            let screen = if let Some(Stage::Screen(screen)) = scene.stage { Some(screen) } else { None };
            (start, end, number(scene.speaker).unwrap_or(0), number(screen).unwrap_or(0))
        };
        scenes(index).into_iter().map(scene).collect()
    }

    #[test]
    fn the_speaker_and_the_latest_screen_are_shown() {
        let sent = [
            (1, Source::Microphone, 2, 10),
            (1, Source::Camera, 0, 30),
            (2, Source::Microphone, 10, 30),
            (3, Source::Screen, 15, 25),
            (1, Source::Screen, 20, 22),
        ];
        let index = recording(&[(0, 30)], &sent);
        let expected =
            [(0, 10, 1, 0), (10, 15, -2, 0), (15, 20, -2, 3), (20, 22, -2, 1), (22, 25, -2, 3), (25, 30, -2, 0)];
        assert_eq!(shown(&index), expected);
    }

    #[test]
    fn a_screen_that_changes_its_codec_stays_one_share() {
        // VP9 stands for AV1, whose track would need a real sequence header.
        let (vp8, vp9) = (Codec::Vp8, Codec::Vp9);
        let sent = [(1, vp8, 0..2), (1, vp9, 2..10), (1, vp8, 10..20), (1, vp9, 20..30), (2, vp8, 16..24)];
        let frames = sent.into_iter().flat_map(|(who, codec, seconds)| {
            let times = (seconds.start * 1_000..seconds.end * 1_000).step_by(100);
            times.map(move |ms: u64| {
                (track(who, Source::Screen), Frame { codec, ..picture(ms, ms.is_multiple_of(2_000)) })
            })
        });
        let index = Recorded::from_frames(&[0..15_000, 15_000..30_000], &Vec::from_iter(frames)).index;
        let screen = |scene: Scene| {
            let Some(Stage::Screen(Shown { participant, track: Some(number) })) = scene.stage else {
                panic!("{scene:?}")
            };
            ((scene.span.start_ms + 500) / 1_000, participant.uuid().as_u128(), index.tracks()[number].codec())
        };
        let screens = Vec::from_iter(scenes(&index).into_iter().map(screen));
        assert_eq!(screens, [(0, 1, vp8), (2, 1, vp9), (10, 1, vp8), (16, 2, vp8), (24, 1, vp9)]);
        assert_eq!(Vec::from_iter(index.screens().iter().map(|chapter| chapter.span.start_ms)), [0, 16_000]);
    }

    #[test]
    fn a_second_camera_is_shown_only_while_the_first_is_off() {
        let second = Source::Camera.with_index(1).expect("within the limit");
        let sent = [(1, Source::Microphone, 0, 30), (1, Source::Camera, 0, 20), (1, second, 10, 30)];
        let index = recording(&[(0, 30)], &sent);
        let camera = |scene: Scene| Some(index.tracks()[scene.speaker?.track?].info.source);
        assert_eq!(scenes(&index).into_iter().map(camera).collect::<Vec<_>>(), [Some(Source::Camera), Some(second)]);
        assert_eq!(shown(&index), [(0, 20, 1, 0), (20, 30, 1, 0)], "neither takes the stage");
        assert!(index.tracks().iter().any(|track| track.file_name().ends_with("-camera_2-vp8.webm")));
    }

    #[test]
    fn very_short_scenes_are_not_shown() {
        let camera = |from, to| (1, Source::Camera, from, to);
        let index = recording(&[(0, 30)], &[(1, Source::Microphone, 0, 30), camera(0, 10), camera(14, 30)]);
        assert_eq!(shown(&index), [(0, 10, 1, 0), (10, 14, -1, 0), (14, 30, 1, 0)]);
        let steady = [(1, Source::Microphone, 0..30_000), (1, Source::Camera, 0..30_000)];
        for flicker in [0..900, 15_000..15_900, 29_100..30_000] {
            let sent = [steady.as_slice(), &[(2, Source::Screen, flicker)]].concat();
            assert_eq!(shown(&Recorded::of(&[0..15_500, 15_500..30_000], &sent).index), [(0, 30, 1, 0)]);
        }
    }

    #[test]
    fn a_screen_is_shown_from_its_first_frame_even_if_the_speaker_changes_just_after() {
        let sent = [
            (1, Source::Microphone, 0..10_400),
            (2, Source::Microphone, 10_400..20_000),
            (2, Source::Screen, 10_000..20_000),
        ];
        let starts = scenes(&Recorded::of(&[0..6_000, 6_000..20_000], &sent).index);
        let starts = Vec::from_iter(starts.iter().map(|scene| (scene.span.start_ms, scene.stage.is_some())));
        assert_eq!(starts, [(0, false), (10_000, true)]);
    }

    #[test]
    fn gaps_are_between_scenes_and_long_scenes_are_divided() {
        let index = recording(&[(0, 10), (20, 290)], &[(1, Source::Microphone, 0, 290)]);
        assert_eq!(shown(&index), [(0, 10, -1, 0), (20, 140, -1, 0), (140, 260, -1, 0), (260, 290, -1, 0)]);
        assert_eq!(index.recorded().iter().map(|span| span.duration_ms()).collect::<Vec<_>>(), [10_000, 270_000]);
        assert_eq!(scenes(&RecordingIndex::default()), []);
    }
}
