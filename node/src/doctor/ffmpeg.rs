//! Checks that ffmpeg can create composites and live streams: it draws a name, and encodes H.264 and AAC.

use std::io;
use std::process::Output;

use super::finding::Finding;
use crate::config::Config;
use crate::ffmpeg::trial;

pub(super) const CHECK: &str = "ffmpeg";

pub(super) async fn check(config: &Config) -> Vec<Finding> {
    let streams = config.streaming.node_streams > 0;
    if !config.recording.compose && !streams {
        return Vec::new();
    }
    vec![judge(trial::run(streams).await)]
}

fn judge(output: io::Result<Output>) -> Finding {
    let affected = "recordings that this node finishes get no combined video, and it encodes no live streams";
    let fix = "install ffmpeg 5.1 or later with libx264 and libass (`apt install ffmpeg`), or set \
               `recording.compose = false` and `streaming.node_streams = 0`";
    match output {
        Err(error) => Finding::warning(CHECK, format!("ffmpeg can't be started: {error}"), affected, fix),
        Ok(output) if !output.status.success() => {
            let log = String::from_utf8_lossy(&output.stderr);
            let cause = log.lines().next().map_or_else(|| output.status.to_string(), str::to_owned);
            Finding::warning(CHECK, format!("ffmpeg fails: {cause}"), affected, fix)
        }
        Ok(output) if output.stdout.iter().all(|brightness| *brightness < 128) => Finding::warning(
            CHECK,
            "ffmpeg finds no font",
            "live streams and the combined videos of recordings show no names",
            "install a font (`apt install fonts-dejavu-core`)",
        ),
        Ok(_) => Finding::ok(CHECK, "it encodes H.264 and AAC, and draws text"),
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt;
    use std::process::ExitStatus;

    use super::super::finding::assert_faults;
    use super::*;

    #[test]
    fn a_missing_program_encoder_or_font_is_named() {
        let ran = |code: i32, frame: &[u8], log: &str| {
            [judge(Ok(Output { status: ExitStatus::from_raw(code << 8), stdout: frame.to_vec(), stderr: log.into() }))]
        };
        assert_faults(&[judge(Err(io::ErrorKind::NotFound.into()))], &["can't be started…apt install ffmpeg"]);
        assert_faults(&ran(1, &[], "Unknown encoder 'libx264'\nmore"), &["Unknown encoder 'libx264' -> install"]);
        assert_faults(&ran(0, &[0, 16], ""), &["no font"]);
        assert_faults(&ran(0, &[0, 255], ""), &[]);
    }
}
