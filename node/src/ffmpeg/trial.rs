//! A short run that needs everything that Plenary uses of ffmpeg.

use std::io;
use std::process::{Output, Stdio};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use tokio::process::Command;

const SUBTITLE: &str = "1\n00:00:00,000 --> 00:00:01,000\nAda\n";

/// The arguments before and after the filter. The first frame goes to standard output, one byte per pixel.
const INPUTS: &str =
    "-hide_banner -loglevel error -nostdin -f lavfi -i color=black:s=320x240:d=0.1 -f lavfi -i anullsrc";
const OUTPUTS: &str = "-map [drawn] -frames:v 1 -pix_fmt gray -f rawvideo pipe:1 \
                       -map [encoded] -map 1 -t 0.1 -c:v libx264 -threads 1 -c:a aac -f null -";

/// Draws a name, and encodes H.264 and AAC.
pub(crate) async fn run(for_streams: bool) -> io::Result<Output> {
    // The subtitle is in the argument, so that the check needs no disk space.
    let filter = format!("[0]subtitles='data\\:text/plain;base64,{}',split[drawn][encoded]", STANDARD.encode(SUBTITLE));
    let mut command = Command::new("ffmpeg");
    command.args(INPUTS.split(' ')).args(["-filter_complex", &filter]);
    if for_streams {
        // Streams need this option, which came with ffmpeg 5.1.
        command.args(["-fps_mode", "passthrough"]);
    }
    command.args(OUTPUTS.split(' '));
    command.stdin(Stdio::null()).kill_on_drop(true).output().await
}
