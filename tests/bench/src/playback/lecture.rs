//! The media of a lecture: a camera, a voice, and a new slide each minute.

use std::fs;

use anyhow::Result;
use plenary_tests::ffmpeg::{ffmpeg, run};
use plenary_tests::{Ivf, opus_packets};
use tempfile::NamedTempFile;

pub(super) const SLIDE_MS: u64 = 60_000;

/// A portrait that sways, with a camera's noise. It lasts longer than the time between two keyframes of a recording.
const PORTRAIT: &str = "-loop 1 -framerate 30 -i tests/browser/clips/astronaut.jpg -frames:v 480 -vf \
    scale=1400:-2,format=yuv420p,crop=1280:720:60+40*sin(t):60+20*sin(1.7*t),noise=alls=4:allf=t \
    -c:v libvpx -deadline realtime -cpu-used 8 -g 9999 -f ivf";

/// The size and the bit rate of a camera's largest and smallest simulcast layer.
const LAYERS: [(&str, &str); 2] = [("1280x720", "1200k"), ("320x180", "150k")];

const TINY_CAMERA: &str = "-i tests/browser/clips/red.ivf -c copy -f ivf";
const VOICE: &str = "-i node/speech/tests/speech.opus -ac 1 -c:a libopus -application voip -b:a 24k -f ogg";
const SLIDE: &str = "-i docs/images/whiteboard.webp -vf scale=1600:900 -f webp";

pub(super) struct Lecture {
    /// VP8 at 30 frames per second. Only the first frame is a keyframe.
    pub(super) camera: Vec<Vec<u8>>,
    /// The same in the small layer.
    pub(super) inset: Vec<Vec<u8>>,
    pub(super) voice: Vec<Vec<u8>>,
    pub(super) slide: Vec<u8>,
}

impl Lecture {
    pub(super) fn new(is_tiny: bool) -> Result<Self> {
        let [camera, inset] = LAYERS.map(|(size, rate)| {
            let portrait = format!("{PORTRAIT} -s {size} -b:v {rate} -minrate {rate} -maxrate {rate}");
            anyhow::Ok(Ivf::read(&make(if is_tiny { TINY_CAMERA } else { &portrait })?)?.frames)
        });
        Ok(Self { camera: camera?, inset: inset?, voice: opus_packets(make(VOICE)?)?, slide: make(SLIDE)? })
    }
}

/// Whether a student speaks as well, which happens for half a minute in ten.
pub(super) const fn has_question(at_ms: u64) -> bool {
    at_ms % 600_000 / 30_000 == 18
}

fn make(arguments: &str) -> Result<Vec<u8>> {
    let file = NamedTempFile::new()?;
    run(ffmpeg()
        .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."))
        .args(arguments.split(' '))
        .arg(file.path()))?;
    Ok(fs::read(file)?)
}
