//! Each person's colour and tone, and how they are found again in a file.

use std::collections::BTreeSet;
use std::f32::consts::TAU;
use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use memchr::memmem;
use plenary_participant::Clip;
use plenary_tests::ffmpeg::{ffmpeg, run};
use plenary_tests::{Ivf, opus_packets};
use tempfile::NamedTempFile;

/// The amplitude of a tone, and the share of it from which it counts as heard. A single packet of 20 ms exceeds that.
const AMPLITUDE: f32 = 0.1414;
const HEARD: f32 = 0.1;

/// Sound is examined at this sample rate, in windows of 100 ms that overlap by half.
const RATE: usize = 8_000;
const WINDOW: usize = RATE / 10;

/// Frames are examined at this size, at which the composite's small picture still has several pixels.
const WIDTH: usize = 32;
const HEIGHT: usize = 18;

/// The colour of a clip in `tests/browser/clips`. Each also stands for a tone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Colour {
    Red,
    Green,
    Blue,
    Yellow,
    Magenta,
    Cyan,
}

impl Colour {
    const ALL: [Self; 6] = [Self::Red, Self::Green, Self::Blue, Self::Yellow, Self::Magenta, Self::Cyan];

    /// No tone is a harmonic of another, and each has whole periods in a packet.
    fn hertz(self) -> u16 {
        [700, 1_100, 1_700, 2_500, 2_900, 3_300][self as usize]
    }

    fn film(self) -> String {
        format!("{}/browser/clips/{}.ivf", env!("CARGO_MANIFEST_DIR"), format!("{self:?}").to_lowercase())
    }

    pub(super) fn image(self) -> Result<Vec<u8>> {
        convert(ffmpeg().args(["-i", &self.film()]), "-frames:v 1 -f mjpeg")
    }

    fn of_pixel(pixel: &[u8; 3]) -> Option<Self> {
        match (pixel[0], pixel[1], pixel[2]) {
            (150.., ..100, ..100) => Some(Self::Red),
            (..100, 150.., ..100) => Some(Self::Green),
            (..100, ..100, 150..) => Some(Self::Blue),
            (150.., 150.., ..100) => Some(Self::Yellow),
            (150.., ..100, 150..) => Some(Self::Magenta),
            (..100, 150.., 150..) => Some(Self::Cyan),
            _ => None,
        }
    }

    /// One bin of a Fourier transform with a Hann window.
    fn is_heard(self, window: &[f32]) -> bool {
        let (mut real, mut imaginary) = (0.0, 0.0);
        for (at, sample) in (0_u16..).map(f32::from).zip(window) {
            let weighted = sample * (1.0 - (TAU * at / WINDOW as f32).cos());
            let (sine, cosine) = (TAU * at * f32::from(self.hertz()) / RATE as f32).sin_cos();
            (real, imaginary) = (real + weighted * cosine, imaginary + weighted * sine);
        }
        2.0 * f32::hypot(real, imaginary) / WINDOW as f32 > AMPLITUDE * HEARD
    }
}

/// The frames and packets that a person sends.
pub(super) struct Signal {
    film: Ivf,
    tone: Vec<Vec<u8>>,
}

impl Signal {
    pub(super) fn new(colour: Colour) -> Result<Self> {
        let tone = format!("aevalsrc={AMPLITUDE}*sin(2*PI*{}*t):s=48000:d=1", colour.hertz());
        let encoder = "-c:a libopus -application lowdelay -vbr off -b:a 24k -f ogg";
        let packets = opus_packets(convert(ffmpeg().args(["-f", "lavfi", "-i", &tone]), encoder)?)?;
        // The packets in the middle can be repeated.
        Ok(Self { film: Ivf::read(&fs::read(colour.film())?)?, tone: packets[25..45].to_vec() })
    }

    pub(super) fn clip(&self) -> Result<Clip> {
        Ok(Clip::new(self.film.frame_rate, self.film.frames.clone(), self.tone.clone())?)
    }

    /// Whether the keyframe or a packet of the tone is anywhere in these bytes, even where no player would look.
    pub(super) fn is_in(&self, bytes: &[u8]) -> bool {
        self.tone.iter().chain(self.film.frames.first()).any(|packet| memmem::find(bytes, packet).is_some())
    }

    /// How many frames are anywhere in these bytes.
    pub(super) fn frames_in(&self, bytes: &[u8]) -> usize {
        BTreeSet::from_iter(self.film.frames.iter().flat_map(|frame| memmem::find_iter(bytes, frame))).len()
    }
}

/// What a file shows and plays, at times in milliseconds.
#[derive(Debug, Default)]
pub(super) struct Decoded {
    pub(super) frames: Vec<(u64, BTreeSet<Colour>)>,
    pub(super) sounds: Vec<(u64, BTreeSet<Colour>)>,
    pub(super) sound_ms: u64,
}

impl Decoded {
    /// Decodes every packet, also those that an MP4's edit list would skip.
    pub(super) fn new(bytes: &[u8]) -> Result<Self> {
        let file = NamedTempFile::new()?;
        fs::write(&file, bytes)?;
        let options: &[&str] = if bytes.get(4..8) == Some(b"ftyp") { &["-ignore_editlist", "1"] } else { &[] };
        let packets = packets(file.path(), options)?;
        let streams = BTreeSet::from_iter(packets.iter().map(|(kind, stream, _)| (kind, stream)));
        let count = |wanted: &str| streams.iter().filter(|(kind, _)| *kind == wanted).count();
        ensure!(count("video") <= 1 && count("audio") <= 1, "it has the streams {streams:?}");
        let decode = |output: &str| convert(ffmpeg().args(options).arg("-i").arg(file.path()), output);

        let mut decoded = Self::default();
        if count("video") > 0 {
            let scale = format!("scale={WIDTH}:{HEIGHT}:flags=neighbor+full_chroma_int");
            let pixels = decode(&format!("-fps_mode passthrough -vf {scale} -pix_fmt rgb24 -f rawvideo"))?;
            let times = Vec::from_iter(packets.iter().filter(|(kind, ..)| kind == "video").map(|(.., time)| *time));
            ensure!(pixels.len() == times.len() * WIDTH * HEIGHT * 3, "not each of {} packets is a frame", times.len());
            let colours = |frame: &[[u8; 3]]| frame.iter().filter_map(Colour::of_pixel).collect();
            decoded.frames = times.into_iter().zip(pixels.as_chunks().0.chunks(WIDTH * HEIGHT).map(colours)).collect();
        }
        if count("audio") > 0 {
            let samples = decode(&format!("-ac 1 -rematrix_maxval 1 -ar {RATE} -f f32le"))?;
            let samples = Vec::from_iter(samples.as_chunks().0.iter().map(|bytes| f32::from_le_bytes(*bytes)));
            let tones = |window: &[f32]| Colour::ALL.into_iter().filter(|one| one.is_heard(window)).collect();
            decoded.sounds = (50..).step_by(50).zip(samples.windows(WINDOW).step_by(WINDOW / 2).map(tones)).collect();
            decoded.sound_ms = (samples.len() * 1_000 / RATE) as u64;
        }
        Ok(decoded)
    }

    pub(super) fn seen(&self) -> BTreeSet<Colour> {
        self.frames.iter().flat_map(|(_, seen)| seen).copied().collect()
    }

    /// A frame is shown until the next one.
    pub(super) fn seen_at(&self, at_ms: u64) -> BTreeSet<Colour> {
        self.frames.iter().rfind(|(time, _)| *time <= at_ms).map(|(_, seen)| seen.clone()).unwrap_or_default()
    }

    /// The first frame of each run with the same colours.
    pub(super) fn changes(&self) -> Vec<&(u64, BTreeSet<Colour>)> {
        self.frames.chunk_by(|one, next| one.1 == next.1).map(|run| &run[0]).collect()
    }

    pub(super) fn heard(&self) -> BTreeSet<Colour> {
        self.sounds.iter().flat_map(|(_, heard)| heard).copied().collect()
    }
}

/// The kind, the stream and the time of each packet.
fn packets(file: &Path, options: &[&str]) -> Result<Vec<(String, u64, u64)>> {
    let entries = ["-v", "error", "-of", "json", "-show_entries", "packet=codec_type,stream_index,pts_time"];
    let found: serde_json::Value =
        serde_json::from_str(&run(Command::new("ffprobe").args(entries).args(options).arg(file))?)?;
    let packet = |packet: &serde_json::Value| {
        let (seconds, micros) = packet["pts_time"].as_str().unwrap_or("0.0").split_once('.')?;
        let ms = seconds.parse::<u64>().unwrap_or(0) * 1_000 + micros.parse::<u64>().ok()? / 1_000;
        Some((packet["codec_type"].as_str()?.to_owned(), packet["stream_index"].as_u64()?, ms))
    };
    found["packets"].as_array().and_then(|all| all.iter().map(packet).collect()).context("the output of ffprobe")
}

/// The file that ffmpeg writes with these output options.
fn convert(ffmpeg: &mut Command, output: &str) -> Result<Vec<u8>> {
    let file = NamedTempFile::new()?;
    run(ffmpeg.args(output.split(' ')).arg(file.path()))?;
    Ok(fs::read(file)?)
}
