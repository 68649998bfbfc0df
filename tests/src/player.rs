//! Opens files with ffprobe and ffmpeg.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tempfile::NamedTempFile;

use crate::ffmpeg::{ffmpeg, run};

pub struct Player {
    file: NamedTempFile,
}

impl Player {
    pub fn new(bytes: &[u8]) -> Result<Self> {
        let file = NamedTempFile::new()?;
        std::fs::write(&file, bytes)?;
        Ok(Self { file })
    }

    /// The duration in the header.
    pub fn duration_ms(&self) -> Result<u64> {
        let duration = self.probe("format=duration")?;
        milliseconds(duration.trim())
    }

    /// The times of all frames.
    pub fn times_ms(&self) -> Result<Vec<u64>> {
        self.probe("packet=pts_time")?.lines().filter(|line| !line.is_empty()).map(milliseconds).collect()
    }

    /// Decodes some seconds, and returns the time and the hash of each video or audio frame.
    pub fn decode(&self, from: u32, seconds: u32) -> Result<Vec<(u64, String)>> {
        let (from, seconds) = (from.to_string(), seconds.to_string());
        let mut ffmpeg = ffmpeg();
        ffmpeg.args(["-threads", "1", "-copyts", "-ss", &from, "-t", &seconds, "-i"]).arg(self.file.path());
        // Output every frame exactly once, without scaling, and with its original timestamp.
        ffmpeg.args(["-fps_mode", "passthrough", "-noautoscale", "-enc_time_base", "1:1000"]);
        ffmpeg.args(["-f", "framehash", "-hash", "md5", "-"]);
        let output = run(&mut ffmpeg)?;
        let frame = |line: &str| {
            // The fields: stream, DTS, PTS, duration, size, hash.
            let fields: Vec<&str> = line.split(',').map(str::trim).collect();
            let [_, _, time, _, _, hash] = fields[..] else { anyhow::bail!("{line:?}: expected six fields") };
            Ok((time.parse()?, hash.to_owned()))
        };
        output.lines().filter(|line| !line.starts_with('#')).map(frame).collect()
    }

    fn probe(&self, entries: &str) -> Result<String> {
        let mut ffprobe = Command::new("ffprobe");
        ffprobe.args(["-v", "error", "-of", "csv=p=0", "-show_entries", entries]).arg(self.file.path());
        let output = ffprobe.output().context("ffprobe can't be run; scripts/test installs it")?;
        let errors = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success() && errors.is_empty(), "ffprobe: {errors}");
        Ok(String::from_utf8(output.stdout)?)
    }
}

/// Parses decimal seconds into milliseconds.
fn milliseconds(seconds: &str) -> Result<u64> {
    let seconds = seconds.trim_end_matches(',');
    let seconds: f64 = seconds.parse().with_context(|| format!("{seconds:?}: expected a time"))?;
    Ok(Duration::try_from_secs_f64(seconds.max(0.0))?.as_millis().try_into()?)
}
