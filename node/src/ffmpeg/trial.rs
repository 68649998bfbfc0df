//! A short run that needs everything that Plenary uses of ffmpeg.

use std::io;
use std::process::{Output, Stdio};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use tokio::process::Command;

use super::protocols::restricted;

const SUBTITLE: &str = "1\n00:00:00,000 --> 00:00:01,000\nAda\n";

/// The arguments before and after the filter. The first frame goes to standard output, one byte per pixel.
const INPUTS: &str =
    "-hide_banner -loglevel error -nostdin -f lavfi -i color=black:s=320x240:d=0.1 -f lavfi -i anullsrc";
const DRAWN: &str = "-map [drawn] -frames:v 1 -pix_fmt gray -f rawvideo pipe:1";
const ENCODED: &str = "-map [encoded] -map 1 -t 0.1 -c:v libx264 -threads 1 -c:a aac -f null -";

/// Draws a name, and encodes H.264 and AAC.
pub(crate) async fn run(for_streams: bool) -> io::Result<Output> {
    // The subtitle is in the argument, so that the check needs no disk space.
    let filter = format!("[0]subtitles='data\\:text/plain;base64,{}',split[drawn][encoded]", STANDARD.encode(SUBTITLE));
    let mut first: Vec<&str> = INPUTS.split(' ').chain(["-filter_complex", &filter]).collect();
    if for_streams {
        // Streams need this option, which came with ffmpeg 5.1.
        first.extend(["-fps_mode", "passthrough"]);
    }
    first.extend(DRAWN.split(' '));
    let mut command = Command::new("ffmpeg");
    command.args(restricted(first)).args(restricted(ENCODED.split(' ')));
    command.stdin(Stdio::null()).kill_on_drop(true).output().await
}
