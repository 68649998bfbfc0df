//! Mixes the audio of all participants.

use std::cmp::Reverse;

use plenary_directory::model::Source;
use plenary_recording::{RecordingIndex, Span, Track};

use super::picture::{input, seconds};

/// The duration mixed per run of ffmpeg. Each run's filters include only the tracks in that span.
const LONGEST_MS: u64 = 60_000;

/// The maximum number of tracks in one mix. The tracks with the least speech are left out.
const MAX_TRACKS: usize = 64;

/// How much earlier audio is decoded before a span, so that the Opus decoder can converge.
const LEAD_MS: u64 = 200;

/// Two channels at 48,000 samples per second, four bytes per sample.
pub(super) const BYTES_PER_MS: u64 = 48 * 2 * 4;

/// The format of the mixed audio, as ffmpeg input arguments.
pub(super) const FORMAT: &[&str] = &["-f", "f32le", "-ar", "48000", "-ac", "2"];

/// The ffmpeg arguments and inputs for a minute of audio.
pub(super) struct Mix {
    pub(super) arguments: Vec<String>,
    /// The tracks that feed the inputs `in0`, `in1` and so on; empty for silence.
    pub(super) tracks: Vec<Track>,
}

/// Splits a span into pieces that are short enough to mix.
pub(super) fn parts(Span { mut start_ms, end_ms }: Span) -> impl Iterator<Item = Span> {
    std::iter::from_fn(move || {
        let part = Span { start_ms, end_ms: end_ms.min(start_ms + LONGEST_MS) };
        start_ms = part.end_ms;
        (part.duration_ms() > 0).then_some(part)
    })
}

/// Plans the audio mix of a span.
pub(super) fn mix(index: &RecordingIndex, span: Span) -> Mix {
    let with_lead = Span { start_ms: span.start_ms.saturating_sub(LEAD_MS), ..span };
    let mut audible: Vec<&Track> = index.tracks().iter().filter(|track| track.codec().is_audio()).collect();
    audible.sort_by_key(|track| (track.info.source.first() == Source::Microphone, Reverse(spoken_ms(track, span))));
    let tracks = audible.into_iter().filter_map(|track| track.during(with_lead));
    let tracks: Vec<Track> = tracks.filter(|track| track.span.end_ms > span.start_ms).take(MAX_TRACKS).collect();
    if tracks.is_empty() {
        return Mix { arguments: Vec::new(), tracks };
    }
    let (mut arguments, mut filter, mut inputs) = (Vec::new(), String::new(), String::new());
    for (number, track) in tracks.iter().enumerate() {
        // Audio before time 0 is cut off, and gaps are filled with silence.
        arguments.extend(["-threads".to_owned(), "1".to_owned(), "-itsoffset".to_owned()]);
        arguments.push(seconds(track.span.start_ms, span.start_ms));
        arguments.extend(input(number, track));
        filter += &format!(
            "[{number}:a]aformat=sample_fmts=flt:channel_layouts=stereo,\
             aresample=48000:async=1:min_hard_comp=0.03:first_pts=0[a{number}];"
        );
        inputs += &format!("[a{number}]");
    }
    let (count, samples) = (tracks.len(), span.duration_ms() * 48);
    filter += &format!("{inputs}amix=inputs={count}:normalize=0,apad,atrim=end_sample={samples}[sound]");
    let rest = ["-filter_complex", &filter, "-map", "[sound]", "-f", "f32le", "pipe:1"];
    arguments.extend(rest.map(str::to_owned));
    Mix { arguments, tracks }
}

/// The duration of speech on a track within a span.
fn spoken_ms(track: &Track, span: Span) -> u64 {
    let during = |speech: &Span| speech.end_ms.min(span.end_ms).saturating_sub(speech.start_ms.max(span.start_ms));
    track.speech.iter().map(during).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_mixed_in_parts_without_gaps() {
        let lengths =
            |start_ms, end_ms| -> Vec<u64> { parts(Span { start_ms, end_ms }).map(Span::duration_ms).collect() };
        assert_eq!(lengths(500, 130_500), [60_000, 60_000, 10_000]);
        assert!(lengths(7, 7).is_empty());
    }
}
