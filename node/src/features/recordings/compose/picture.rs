//! Builds the ffmpeg arguments that draw a scene: a large picture, a small one beside it, and texts.

use plenary_recording::{RecordingIndex, Span, Track};

use super::scenes::{Scene, Shown, Stage};
use super::whiteboard::{PICTURES, PICTURES_PER_SECOND};
use crate::ffmpeg::layout::{Area, BACKGROUND, Canvas, FRAME_RATE, TILE, fit};
use crate::ffmpeg::texts::Text;

/// The encoder settings. Without B-frames, the scenes can be concatenated into one file. Every browser and phone can
/// play 4:2:0 in the `high` profile.
///
/// In ffmpeg 7, `setpts` drops the frame rate. Without `-r`, it would then encode 25 frames for each second.
const ENCODER: &[&str] = &[
    "-r",
    "30",
    "-c:v",
    "libx264",
    "-preset",
    "veryfast",
    "-crf",
    "23",
    "-bf",
    "0",
    "-g",
    "150",
    "-profile:v",
    "high",
    "-pix_fmt",
    "yuv420p",
    // Limit the threads, since more would compete with the media workers for the CPU caches.
    "-threads",
    "2",
    "-f",
    "h264",
    "pipe:1",
];

const _: () = assert!(FRAME_RATE == 30, "these arguments say so");

/// The file with the texts of a scene, in ffmpeg's working folder.
pub(super) const TEXTS: &str = "texts.ass";

/// The label and the chapter title of every whiteboard. Its name is left out, because the name may come from somebody
/// who has not agreed to be recorded.
const WHITEBOARD: &str = "Whiteboard";

/// The ffmpeg arguments, inputs and texts of a scene.
pub(super) struct Drawing {
    pub(super) arguments: Vec<String>,
    /// The tracks that feed the pipes `in0`, `in1` and so on.
    pub(super) tracks: Vec<Track>,
    pub(super) texts: Vec<Text>,
    /// The number of inputs.
    inputs: usize,
}

/// Draws a scene with the given number of frames. `name` returns a participant's display name.
pub(super) fn draw(
    canvas: Canvas,
    index: &RecordingIndex,
    scene: &Scene,
    frames: u64,
    name: impl Fn(&Shown) -> String,
) -> Drawing {
    let mut drawing = Drawing { arguments: Vec::new(), tracks: Vec::new(), texts: Vec::new(), inputs: 0 };
    let (beside, small) = canvas.beside();
    let (picture, area) = match &scene.stage {
        Some(Stage::Screen(screen)) => (drawing.add(index, scene.span, screen), beside),
        Some(Stage::Whiteboard(_)) => (Some(drawing.add_whiteboard(beside)), beside),
        None => (scene.speaker.and_then(|speaker| drawing.add(index, scene.span, &speaker)), canvas.whole()),
    };
    let has_picture = picture.is_some();
    let mut filter = match picture {
        Some(picture) => format!("{picture},{}", fit(area, canvas.whole(), BACKGROUND)),
        None => format!("color=c={BACKGROUND}:s={}x{}:r={FRAME_RATE}", canvas.width, canvas.height),
    };
    match (&scene.stage, &scene.speaker) {
        (Some(stage), speaker) => {
            drawing.texts.push(Text::Label(beside, title(stage, &name)));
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
    let rest = ["-filter_complex", &filter, "-map", "[picture]", "-frames:v", &frames.to_string()].map(str::to_owned);
    drawing.arguments.extend(rest.into_iter().chain(ENCODER.iter().map(|argument| (*argument).to_owned())));
    drawing
}

/// The label and the chapter title of what is on the stage.
pub(super) fn title(stage: &Stage, name: impl Fn(&Shown) -> String) -> String {
    match stage {
        Stage::Screen(screen) => format!("Screen: {}", name(screen)),
        Stage::Whiteboard(_) => WHITEBOARD.to_owned(),
    }
}

impl Drawing {
    /// Adds the pictures of a whiteboard as an input, and returns the first filters for them.
    fn add_whiteboard(&mut self, Area { width, height, .. }: Area) -> String {
        let input =
            format!("-f rawvideo -pix_fmt rgba -s {width}x{height} -framerate {PICTURES_PER_SECOND} -i {PICTURES}");
        self.arguments.extend(input.split(' ').map(str::to_owned));
        let number = self.next_input();
        // Convert the colours first, so that ffmpeg does it once for each picture and not for each frame.
        format!("[{number}:v]format=yuv420p,fps={FRAME_RATE},tpad=stop=-1:stop_mode=clone")
    }

    const fn next_input(&mut self) -> usize {
        self.inputs += 1;
        self.inputs - 1
    }

    /// The filters that overlay a participant's small picture, or an empty tile, on the large picture.
    fn draw_small(&mut self, index: &RecordingIndex, scene: Span, shown: &Shown, area: Area) -> String {
        let Area { x, y, width, height } = area;
        let tile = Area { x: 0, y: 0, ..area };
        match self.add(index, scene, shown) {
            Some(picture) => {
                let fit = fit(tile, tile, TILE);
                format!("[large];{picture},{fit}[small];[large][small]overlay=x={x}:y={y}")
            }
            None => format!(",drawbox=x={x}:y={y}:w={width}:h={height}:color={TILE}:t=fill"),
        }
    }

    /// Adds a participant's video as an input, and returns the first filters for it. They produce a constant frame rate
    /// from the start of the scene, and repeat the last frame when the track ends.
    fn add(&mut self, index: &RecordingIndex, scene: Span, shown: &Shown) -> Option<String> {
        let track = index.tracks().get(shown.track?)?.during(scene)?;
        let (number, begin) = (self.next_input(), seconds(scene.start_ms, track.span.start_ms));
        // The publisher may change the resolution at any time. The filters below can handle that, so stop ffmpeg from
        // reinitialising them.
        self.arguments.extend(["-threads", "1", "-reinit_filter", "0"].map(str::to_owned));
        self.arguments.extend(input(self.tracks.len(), &track));
        self.tracks.push(track);
        // `tpad` must precede `setpts`: in ffmpeg 7, `setpts` drops the frame rate, without which `tpad` never ends.
        Some(format!(
            "[{number}:v]fps={FRAME_RATE}:start_time={begin},tpad=stop=-1:stop_mode=clone,setpts=PTS-STARTPTS"
        ))
    }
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
        let drawing = draw(canvas, &RecordingIndex::default(), &scene, 30, |_| "Ada'; [x]".to_owned());
        assert_eq!(drawing.texts.len(), 2);
        assert!(!drawing.arguments.iter().any(|argument| argument.contains("Ada")), "{:?}", drawing.arguments);
    }

    #[test]
    fn times_can_be_before_the_start() {
        assert_eq!([seconds(61_020, 1_000), seconds(1_000, 1_250)], ["60.020", "-0.250"]);
    }
}
