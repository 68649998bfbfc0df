//! Runs ffmpeg.

use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};

pub fn ffmpeg() -> Command {
    let mut ffmpeg = Command::new("ffmpeg");
    ffmpeg.args(["-hide_banner", "-loglevel", "error", "-nostdin", "-y"]).stdin(Stdio::null());
    ffmpeg
}

/// The output of ffmpeg. Errors about frames are ignored, because the hashes show them.
pub fn run(ffmpeg: &mut Command) -> Result<String> {
    let output = ffmpeg.output().context("ffmpeg can't be run; scripts/test installs it")?;
    ensure!(output.status.success(), "ffmpeg: {}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?)
}
