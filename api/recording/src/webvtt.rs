//! Writes WebVTT, the format of subtitles in browsers.

use std::iter::once;

/// A subtitle.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Cue {
    /// When the subtitle appears.
    pub start_ms: u64,
    /// When the subtitle disappears.
    pub end_ms: u64,
    pub speaker: Option<String>,
    /// Plain text without markup.
    pub text: String,
}

/// Writes a file with these cues, one chunk per cue. They must be ordered by start time (WebVTT §4.1).
pub fn write(cues: impl IntoIterator<Item = Cue>) -> impl Iterator<Item = String> {
    let blocks = cues.into_iter().map(|cue| {
        let (start, end) = (timestamp(cue.start_ms), timestamp(cue.end_ms.max(cue.start_ms + 1)));
        let text = escape(&cue.text);
        match cue.speaker.as_deref().map(escape).filter(|speaker| !speaker.is_empty()) {
            // The speaker's name is a WebVTT annotation, which can't contain a line break.
            Some(speaker) => format!("\n{start} --> {end}\n<v {}>{text}\n", speaker.replace('\n', " ")),
            None => format!("\n{start} --> {end}\n{text}\n"),
        }
    });
    once("WEBVTT\n".to_owned()).chain(blocks)
}

/// Formats a time as `hours:minutes:seconds.milliseconds`.
fn timestamp(ms: u64) -> String {
    let seconds = ms / 1_000;
    format!("{:02}:{:02}:{:02}.{:03}", seconds / 3_600, seconds / 60 % 60, seconds % 60, ms % 1_000)
}

/// Escapes WebVTT markup, and removes empty lines, which would end the cue. `-->` can't occur, since `>` is escaped.
fn escape(text: &str) -> String {
    let lines = text.split(['\n', '\r']).map(str::trim).filter(|line| !line.is_empty());
    let text = lines.collect::<Vec<_>>().join("\n");
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cue(speaker: Option<&str>, text: &str) -> Cue {
        Cue { start_ms: 3_723_004, end_ms: 3_725_000, speaker: speaker.map(str::to_owned), text: text.to_owned() }
    }

    #[test]
    fn cues_name_their_speaker() {
        let file: String = write([cue(Some("Ada"), "Good morning."), cue(None, "Hello")]).collect();
        let expected =
            "WEBVTT\n\n01:02:03.004 --> 01:02:05.000\n<v Ada>Good morning.\n\n01:02:03.004 --> 01:02:05.000\nHello\n";
        assert_eq!(file, expected);
    }

    #[test]
    fn texts_and_names_stay_texts() {
        let file: String =
            write([cue(Some("A > B\n\n& co"), "if a < b && c\r\n\r\n00:00.000 --> 00:01.000\n <b>no</b> ")]).collect();
        let (_, content) = file.split_once("05.000\n").unwrap();
        let expected =
            "<v A &gt; B &amp; co>if a &lt; b &amp;&amp; c\n00:00.000 --&gt; 00:01.000\n&lt;b&gt;no&lt;/b&gt;\n";
        assert_eq!(content, expected);
    }

    #[test]
    fn a_cue_is_visible_for_a_moment_at_least() {
        let file: String = write([Cue { start_ms: 5, end_ms: 5, ..cue(None, "x") }]).collect();
        assert!(file.contains("00:00:00.005 --> 00:00:00.006"), "{file}");
    }
}
