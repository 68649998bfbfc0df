//! Checks that ffmpeg can create composites and live streams: it draws a name, encodes H.264 and AAC, and passes the
//! [`trials`]. No version is refused by its number.

mod trials;

use std::io;
use std::process::Output;
use std::time::Duration;

use tokio::time::{Instant, timeout_at};

use self::trials::Results;
use super::finding::{Finding, Level};
use super::{CHECK_TIMEOUT, within_timeout};
use crate::config::Config;
use crate::ffmpeg::trial;

const CHECK: &str = "ffmpeg";

/// How long a node waits for the trials. They continue afterwards, so the next check has their results.
pub(super) const SHORT_WAIT: Duration = CHECK_TIMEOUT.saturating_sub(Duration::from_secs(1));

/// How long the command waits if no node runs, since the trials would end with its process.
pub(super) const FULL_WAIT: Duration = trials::TIMEOUT.saturating_add(CHECK_TIMEOUT);

pub(super) async fn check(config: &Config, wait: Duration) -> Vec<Finding> {
    let streams = config.streaming.node_streams > 0;
    if !config.recording.compose && !streams {
        return Vec::new();
    }
    let deadline = Instant::now() + wait;
    let mut findings = within_timeout(CHECK, async { vec![judge(trial::run(streams).await)] }).await;
    if findings.iter().all(|finding| finding.level == Level::Ok) {
        findings.extend(match timeout_at(deadline, trials::results(config)).await {
            Ok(Ok(results)) => judge_results(&results),
            Ok(Err(error)) => vec![Finding::skipped(CHECK, format!("its results can't be tried: {error}"))],
            Err(_) => {
                vec![Finding::skipped(CHECK, "the trial of its results is still running: run `plenary doctor` again")]
            }
        });
    }
    findings
}

fn judge_results(Results { version, composite, stream }: &Results) -> Vec<Finding> {
    let trials = [
        (composite, "a combined video", "viewers of the recordings that this node composes"),
        (stream, "a live stream", "viewers of the live streams that this node encodes"),
    ];
    let fix = "install ffmpeg 5.1 to 9; with such a version, check that memory and temporary disk space are free";
    let findings = trials.into_iter().filter_map(|(result, product, affected)| {
        Some(match result.as_ref()? {
            Ok(()) => Finding::ok(CHECK, format!("{product} is right with version {version}")),
            Err(problem) => {
                let summary = format!("with ffmpeg {version}, {product} is wrong: {problem}");
                Finding::warning(CHECK, summary, affected, fix)
            }
        })
    });
    findings.collect()
}

fn judge(output: io::Result<Output>) -> Finding {
    let affected = "this node creates no combined videos of recordings, and encodes no live streams";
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

    #[test]
    fn wrong_results_are_named_with_the_version() {
        let judged = |composite, stream| judge_results(&Results { version: "10.0".to_owned(), composite, stream });
        let wrong = || Some(Err("it is late".to_owned()));
        let expected = "Warning…with ffmpeg 10.0, a combined video is wrong: it is late -> install ffmpeg 5.1 to 9";
        assert_faults(&judged(wrong(), Some(Ok(()))), &[expected]);
        assert_faults(&judged(Some(Ok(())), wrong()), &["a live stream is wrong"]);
        assert_eq!(judged(None, Some(Ok(()))), [Finding::ok(CHECK, "a live stream is right with version 10.0")]);
    }
}
