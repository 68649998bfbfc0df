//! The timestamps on both sides of a takeover.

use std::ops::Range;

use super::super::CANVAS;
use super::super::encoder::{Encoder, Flv, age_ms_of};
use super::super::playlist::{Playlist, parse_segments};
use super::{STREAM, ffmpeg, workspace};

/// Encodes `frames` from this age of the stream. Returns the time that its audio and video cover, in MPEG-TS's 90 kHz,
/// and its playlist.
async fn encoded_span(age_ms: u64, frames: u64) -> (Range<u64>, Playlist) {
    let (workspace, folder) = workspace();
    let ((mut encoder, output), flv) = (Encoder::start(&workspace, "a", age_ms).await.unwrap(), Flv::default());
    let (picture, sound) = (vec![128; (CANVAS.width * CANVAS.height * 3 / 2) as usize], vec![0.0; 2 * 1_600]);
    let encode = async {
        for frame in 0..frames {
            encoder.write(frame * 100 / 3, Some(&picture), &sound).await.unwrap();
        }
        encoder.finish().await.unwrap();
    };
    let (_, ()) = tokio::join!(flv.forward(output), encode);
    let (mut times, mut playlist) = (Vec::<u64>::new(), Playlist::new(STREAM, 0));
    for segment in parse_segments(&std::fs::read_to_string(folder.path().join("720p.m3u8")).unwrap(), 1) {
        let list =
            ffmpeg(folder.path(), &format!("-copyts -i a-720p-{}.ts -c copy -f framecrc pipe:1", segment.number));
        for line in String::from_utf8(list).unwrap().lines().filter(|line| !line.starts_with('#')) {
            let [dts, duration] = [1, 3].map(|at| line.split(',').nth(at).unwrap().trim().parse::<u64>().unwrap());
            times.extend([dts, dts + duration]);
        }
        playlist.push(segment);
    }
    (*times.iter().min().unwrap()..*times.iter().max().unwrap(), playlist)
}

#[tokio::test]
async fn the_earliest_successor_begins_after_the_last_whole_or_partial_segment() {
    for (age_ms, frames) in [(60_000, 30), (60_000, 44), (60_999, 30)] {
        let (previous, playlist) = encoded_span(age_ms, frames).await;
        let (next, _) = encoded_span(age_ms_of(playlist.successors_number()), 30).await;
        assert!(previous.end <= next.start, "after {frames} frames, {previous:?} overlaps {next:?}");
    }
}
