//! Builds the ffmpeg arguments that draw a scene: a large picture, a small one beside it, and texts.

use plenary_directory::model::Source;
use plenary_recording::scenes::{Scene, Shown, Stage};
use plenary_recording::{RecordingIndex, Span, Track};

use super::whiteboard::{PICTURES, PICTURES_PER_SECOND};
use crate::ffmpeg::layout::{Area, BACKGROUND, Canvas, FRAME_RATE, TILE, fit};
use crate::ffmpeg::texts::Text;

/// The encoder settings. Without B-frames, the scenes can be concatenated into one file. Every browser and phone can
/// play 4:2:0 in the `high` profile.
///
/// All scenes have the same time base, whatever their frame rate, because the MP4 has one set of parameters for all.
/// MPEG-TS carries the timestamps, and its streams can be concatenated.
#[rustfmt::skip]
const ENCODER: &[&str] = &[
    "-fps_mode", "passthrough", "-enc_time_base", "1:30",
    "-c:v", "libx264", "-preset", "veryfast", "-crf", "23", "-bf", "0", "-profile:v", "high", "-pix_fmt", "yuv420p",
    // Limit the threads, since more would compete with the media workers for the CPU caches.
    "-threads", "2",
    "-mpegts_flags", "initial_discontinuity", "-f", "mpegts", "pipe:1",
];

/// The frame rate of a scene in which only the small picture moves. Lips still match the sound within 50 ms.
const STILL_FRAME_RATE: u64 = 10;

/// An inset begins a moment after its stage. The small picture may stand still for this long.
const INSET_DELAY_MS: u64 = 1_000;

/// Players can seek to a keyframe at least this often.
const KEYFRAME_SECONDS: u64 = 5;

const _: () = assert!(FRAME_RATE.is_multiple_of(STILL_FRAME_RATE), "each frame has a time in the time base");
const _: () = assert!(FRAME_RATE == 30, "these arguments say so");

/// The file with the texts of a scene, in ffmpeg's working folder.
pub(super) const TEXTS: &str = "texts.ass";

/// The ffmpeg arguments, inputs and texts of a scene.
pub(super) struct Drawing {
    pub(super) arguments: Vec<String>,
    /// The tracks that feed the pipes `in0`, `in1` and so on.
    pub(super) tracks: Vec<Track>,
    pub(super) texts: Vec<Text>,
    /// The number of inputs.
    inputs: usize,
    frame_rate: u64,
}

/// Draws a scene that begins `first_frame` periods of [`FRAME_RATE`] after the start of the video. `name` returns a
/// participant's display name, and `title` the label of what is on the stage.
pub(super) fn draw(
    canvas: Canvas,
    index: &RecordingIndex,
    scene: &Scene,
    first_frame: u64,
    name: impl Fn(&Shown) -> String,
    title: impl Fn(&Stage) -> String,
) -> Drawing {
    let frame_rate = frame_rate(index, scene);
    let mut drawing = Drawing { arguments: Vec::new(), tracks: Vec::new(), texts: Vec::new(), inputs: 0, frame_rate };
    let (beside, small) = canvas.beside();
    let area = if scene.stage.is_some() { beside } else { canvas.whole() };
    let fit = fit(area, canvas.whole(), BACKGROUND);
    let picture = match scene.stage {
        Some(Stage::Whiteboard(_)) => Some(drawing.add_whiteboard(area, &fit)),
        Some(Stage::Screen(_)) | None => {
            let picture =
                large_video(scene).and_then(|shown| drawing.add(index, scene.span, index.tracks().get(shown.track?)?));
            picture.map(|picture| format!("{picture},{fit}"))
        }
    };
    let has_picture = picture.is_some();
    let mut filter =
        picture.unwrap_or_else(|| format!("color=c={BACKGROUND}:s={}x{}:r={frame_rate}", canvas.width, canvas.height));
    match (&scene.stage, &scene.speaker) {
        (Some(stage), speaker) => {
            drawing.texts.push(Text::Label(beside, title(stage)));
            if let Some(speaker) = speaker {
                filter += &drawing.draw_small(index, scene.span, speaker, small);
                let has_picture = drawing.inputs > usize::from(has_picture);
                drawing.texts.push(Text::of(small, name(speaker), has_picture));
            }
        }
        (None, Some(speaker)) => drawing.texts.push(Text::of(area, name(speaker), has_picture)),
        (None, None) => {}
    }
    filter += &format!(",ass={TEXTS}[picture]");
    // Round down, so that the last frame shows nothing from after the scene, which may be cut.
    let frames = (scene.span.duration_ms() * frame_rate / 1_000).max(1);
    let (keyframes, offset_us) = (KEYFRAME_SECONDS * frame_rate, first_frame * 1_000_000 / FRAME_RATE);
    let timing = format!("-frames:v {frames} -g {keyframes} -output_ts_offset {offset_us}us");
    let rest = ["-filter_complex", &filter, "-map", "[picture]"].into_iter().chain(timing.split(' '));
    drawing.arguments.extend(rest.chain(ENCODER.iter().copied()).map(str::to_owned));
    drawing
}

/// The screen or camera in the large picture.
const fn large_video(scene: &Scene) -> Option<Shown> {
    match scene.stage {
        Some(Stage::Screen(screen)) => Some(screen),
        Some(Stage::Whiteboard(_)) => None,
        None => scene.speaker,
    }
}

/// Slides, names, and screens that send few frames need no more than [`STILL_FRAME_RATE`].
fn frame_rate(index: &RecordingIndex, scene: &Scene) -> u64 {
    let track = large_video(scene).and_then(|shown| index.tracks().get(shown.track?)?.during(scene.span));
    let moves = track.is_some_and(|track| scene.stage.is_none() || track.frame_rate() > STILL_FRAME_RATE);
    if moves { FRAME_RATE } else { STILL_FRAME_RATE }
}

impl Drawing {
    /// Adds the pictures of a whiteboard as an input, and returns the filters that put them on the canvas.
    fn add_whiteboard(&mut self, Area { width, height, .. }: Area, fit: &str) -> String {
        let input =
            format!("-f rawvideo -pix_fmt rgba -s {width}x{height} -framerate {PICTURES_PER_SECOND} -i {PICTURES}");
        self.arguments.extend(input.split(' ').map(str::to_owned));
        let number = self.next_input();
        // Convert and pad first, so that ffmpeg does it once for each picture and not for each frame.
        format!("[{number}:v]format=yuv420p,{fit},fps={},tpad=stop=-1:stop_mode=clone", self.frame_rate)
    }

    const fn next_input(&mut self) -> usize {
        self.inputs += 1;
        self.inputs - 1
    }

    /// The filters that overlay a participant's small picture, or an empty tile, on the large picture.
    fn draw_small(&mut self, index: &RecordingIndex, scene: Span, shown: &Shown, area: Area) -> String {
        let Area { x, y, width, height } = area;
        let tile = Area { x: 0, y: 0, ..area };
        let camera = shown.track.and_then(|number| index.tracks().get(number));
        match camera.and_then(|camera| self.add(index, scene, inset(index, camera, scene).unwrap_or(camera))) {
            Some(picture) => {
                let fit = fit(tile, tile, TILE);
                format!("[large];{picture},{fit}[small];[large][small]overlay=x={x}:y={y}")
            }
            None => format!(",drawbox=x={x}:y={y}:w={width}:h={height}:color={TILE}:t=fill"),
        }
    }

    /// Adds a participant's video as an input, and returns the first filters for it. They produce a constant frame rate
    /// from the start of the scene, and repeat the last frame when the track ends.
    fn add(&mut self, index: &RecordingIndex, scene: Span, track: &Track) -> Option<String> {
        let usable = usable(index, track, scene)?;
        let track = track.during(scene).filter(|track| track.span.end_ms > usable.start_ms)?;
        let [start, end] = [usable.start_ms, usable.end_ms]
            .map(|ms| seconds(ms.clamp(track.span.start_ms, track.span.end_ms + 1), track.span.start_ms));
        let (number, begin) = (self.next_input(), seconds(scene.start_ms, track.span.start_ms));
        // The publisher may change the resolution at any time. The filters below can handle that, so stop ffmpeg from
        // reinitialising them.
        self.arguments.extend(["-threads", "1", "-reinit_filter", "0"].map(str::to_owned));
        self.arguments.extend(input(self.tracks.len(), &track));
        self.tracks.push(track);
        // `tpad` must precede `setpts`: in ffmpeg 7, `setpts` drops the frame rate, without which `tpad` never ends.
        Some(format!(
            "[{number}:v]trim=start={start}:end={end},fps={}:start_time={begin},\
             tpad=stop=-1:stop_mode=clone,setpts=PTS-STARTPTS",
            self.frame_rate
        ))
    }
}

/// The time around a scene whose frames of a track may be shown in it: nothing of a cut, and nothing from before the track
/// was last turned on. Such a picture would stay until the next frame, which can take seconds.
fn usable(index: &RecordingIndex, track: &Track, scene: Span) -> Option<Span> {
    let sent = track.active().into_iter().find(|sent| sent.end_ms > scene.start_ms)?;
    Span { end_ms: u64::MAX, ..sent }.outside(index.cuts()).find(|uncut| uncut.end_ms > scene.start_ms)
}

/// The inset of a camera, if it has the whole scene. Decoding the full camera would take as long as all the rest.
fn inset<'i>(index: &'i RecordingIndex, camera: &Track, scene: Span) -> Option<&'i Track> {
    let has_scene = |sent: &Span| {
        sent.start_ms <= scene.start_ms + INSET_DELAY_MS.min(scene.duration_ms() / 2)
            && sent.end_ms >= scene.end_ms.min(camera.span.end_ms).saturating_sub(INSET_DELAY_MS)
    };
    let inset =
        index.tracks().iter().find(|one| one.info.participant == camera.info.participant && index.is_inset(one))?;
    let sent = inset.active().into_iter().find(|sent| sent.end_ms > scene.start_ms);
    (camera.info.source == Source::Camera && sent.as_ref().is_some_and(has_scene)).then_some(inset)
}

/// The ffmpeg arguments that add a track as input `number`.
pub(super) fn input(number: usize, track: &Track) -> [String; 4] {
    let format = if track.media_type().ends_with("mp4") { "mp4" } else { "webm" };
    ["-f".to_owned(), format.to_owned(), "-i".to_owned(), format!("in{number}")]
}

/// The difference between two times in milliseconds, formatted as seconds.
pub(super) fn seconds(to_ms: u64, from_ms: u64) -> String {
    let (sign, ms) = if to_ms < from_ms { ("-", from_ms - to_ms) } else { ("", to_ms - from_ms) };
    format!("{sign}{}.{:03}", ms / 1_000, ms % 1_000)
}

#[cfg(test)]
mod tests {
    use plenary_directory::model::ParticipantId;
    use uuid::Uuid;

    use super::*;

    #[test]
    fn a_screen_is_larger_than_the_speaker_beside_it() {
        for canvas in [Canvas { width: 1_280, height: 720 }, Canvas { width: 1_920, height: 1_080 }] {
            let (screen, speaker) = canvas.beside();
            assert!(screen.width > 3 * speaker.width && speaker.x >= screen.width, "{screen:?} {speaker:?}");
            assert!(speaker.x + speaker.width <= canvas.width && speaker.width % 2 == 0 && speaker.height % 2 == 0);
        }
    }

    #[test]
    fn names_are_in_no_argument() {
        let shown = Shown { participant: ParticipantId::from_uuid(Uuid::from_u128(1)), track: None };
        let scene = Scene {
            span: Span { start_ms: 0, end_ms: 1_000 },
            speaker: Some(shown),
            stage: Some(Stage::Screen(shown)),
        };
        let canvas = Canvas { width: 1_280, height: 720 };
        let name = || "Ada'; [x]".to_owned();
        let drawing = draw(canvas, &RecordingIndex::default(), &scene, 0, |_| name(), |_| name());
        assert_eq!(drawing.texts.len(), 2);
        assert!(!drawing.arguments.iter().any(|argument| argument.contains("Ada")), "{:?}", drawing.arguments);
    }

    #[test]
    fn times_can_be_before_the_start() {
        assert_eq!([seconds(61_020, 1_000), seconds(1_000, 1_250)], ["60.020", "-0.250"]);
    }
}
