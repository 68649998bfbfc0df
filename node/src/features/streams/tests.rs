//! Tests with the real ffmpeg. They drive the stream's timeline themselves, so the machine's speed doesn't matter.

mod assignments;
pub(super) mod cluster;
mod holders;
mod slides;
mod takeover;

use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use plenary_codec::packet::{self, Lag, Packet};
use plenary_codec::temporal::Temporal;
use plenary_directory::model::{ParticipantId, SessionId, Source, TrackId};
use plenary_directory::state::StreamId;
use plenary_recording::{Codec, Frame, Setup, nal};
use tempfile::TempDir;
use tokio::time::Instant;
use uuid::Uuid;

use super::CANVAS;
use super::decoder::Decoder;
use super::encoder::{Encoder, Flv, is_playable};
use super::playlist::{Playlist, parse_segments};
use super::scene::{Person, View};
use super::studio::Studio;
use super::tile::Tile;
use super::workspace::Workspace;
use crate::workers::tap::TapPacket;

const DEADLINE: Duration = Duration::from_secs(60);
const VP8: &str = "libvpx -deadline realtime";

pub(super) const STREAM: StreamId = StreamId::from_uuid(Uuid::from_u128(1));

/// What ffmpeg writes for the segments with these numbers.
pub(super) fn ffmpegs_playlist(numbers: Range<u64>) -> String {
    numbers.fold("#EXTM3U\n#EXT-X-TARGETDURATION:1\n".to_owned(), |text, number| {
        let date = format!("2027-01-02T10:00:{number:02}.000+0000");
        format!("{text}#EXTINF:1.000000,\n#EXT-X-PROGRAM-DATE-TIME:{date}\na-720p-{number}.ts\n")
    })
}

pub(super) fn playlist(epoch: u64, numbers: Range<u64>) -> Playlist {
    let mut playlist = Playlist::new(STREAM, numbers.start);
    parse_segments(&ffmpegs_playlist(numbers), epoch).into_iter().for_each(|segment| playlist.push(segment));
    playlist
}

pub(super) fn person(number: u128, name: &str, sources: &[Source]) -> Person {
    let id = ParticipantId::from_uuid(Uuid::from_u128(number));
    Person { id, name: name.to_owned(), sources: sources.to_vec(), is_attendee: true, is_spotlighted: false }
}

fn workspace() -> (Workspace, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    (Workspace { folder: folder.path().to_owned(), memory_bytes: 400_000_000 }, folder)
}

fn ffmpeg(folder: &Path, arguments: &str) -> Vec<u8> {
    let mut command = std::process::Command::new("ffmpeg");
    let output = command.args(["-v", "error", "-y"]).args(arguments.split(' ')).current_dir(folder).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    output.stdout
}

/// The frames of a generated source.
fn encoded(folder: &Path, source: &str, codec: &str) -> Vec<Vec<u8>> {
    let list =
        ffmpeg(folder, &format!("-f lavfi -i {source} -map 0 -c {codec} -f tee [f=data]data|[f=framecrc]pipe:1"));
    let (list, mut data) = (String::from_utf8(list).unwrap(), std::fs::read(folder.join("data")).unwrap());
    let sizes = list.lines().filter(|line| !line.starts_with('#')).map(|line| line.split(',').nth(4).unwrap());
    sizes.map(|size| data.drain(..size.trim().parse::<usize>().unwrap()).collect()).collect()
}

/// A packet for each frame of a track.
fn packets(start: Instant, source: Source, frames: &[Vec<u8>]) -> Vec<Packet> {
    let is_audio = source == Source::Microphone;
    let (codec, rate) = if is_audio { (packet::Codec::Opus, 50) } else { (packet::Codec::Vp8, 30) };
    let packet = |(sequence, frame): (u64, &Vec<u8>)| Packet {
        sequence,
        rtp_time: sequence * u64::from(codec.clock_rate()) / rate,
        capture: start.into_std() + Duration::from_micros(sequence * 1_000_000 / rate),
        origin_capture: 0,
        lag: Lag::NONE,
        marker: true,
        codec,
        keyframe: is_audio || sequence == 0,
        temporal: Temporal::default(),
        down_switch: false,
        audio_level: None,
        voice: None,
        payload: if is_audio { frame.clone() } else { [&[0x10], &frame[..]].concat() }.into(),
    };
    (0..).zip(frames).map(packet).collect()
}

/// Passes a whole track to the studio.
fn send(studio: &mut Studio, start: Instant, from: &Person, source: Source, frames: &[Vec<u8>]) {
    for packet in packets(start, source, frames) {
        let track = TrackId { session: SessionId::from_uuid(from.id.uuid()), source };
        studio.handle_packet(TapPacket { participant: from.id, source, track, layer: 0, packet }, 0).unwrap();
    }
}

fn is_white(picture: &[u8], x: u32, y: u32) -> bool {
    picture[(y * CANVAS.width + x) as usize] > 200
}

#[tokio::test]
async fn each_frame_of_each_codec_gives_its_picture_also_after_a_change_of_size() {
    let (workspace, _folder) = workspace();
    let Person { id, name, .. } = person(1, "Ada", &[]);
    let view = View { participant: id, source: Some(Source::Camera), name, area: CANVAS.whole() };
    for (codec, encoder) in [
        (Codec::Vp8, VP8),
        (Codec::Vp9, "libvpx-vp9 -deadline realtime"),
        (Codec::Av1, "libaom-av1 -usage realtime -cpu-used 8 -lag-in-frames 0"),
        (Codec::H264, "libx264 -tune zerolatency -profile:v baseline"),
        (Codec::H265, "libx265 -tune zerolatency"),
    ] {
        let clip = |size| format!("color=white:s={size}:r=30:d=0.1,negate=enable='eq(n,1)',format=yuv420p");
        let clips = ["160x90", "180x320"].map(|size| encoded(&workspace.folder, &clip(size), encoder)).concat();
        let mut decoder = None;
        for (number, mut data) in (0..).zip(clips) {
            if matches!(codec, Codec::H264 | Codec::H265) {
                nal::write(&std::mem::take(&mut data)[4..], &mut data);
            }
            let (time_ms, keyframe) = (number * 33, number % 3 == 0);
            let setup = Setup { width: 160, height: 90, bytes: Vec::new() };
            let frame = Frame { time_ms, audio_samples: 0, codec, keyframe, speech: false, data, setup };
            let decoder = decoder.get_or_insert_with(|| Decoder::for_video(&workspace, &view, &frame).unwrap());
            decoder.push(&frame);
            assert!(decoder.advance(time_ms));
            decoder.catch_up(Instant::now() + DEADLINE).await;
            let (picture, white) = (decoder.picture().unwrap(), number % 3 != 1);
            let seen = [640, 100].map(|x| is_white(&picture, x, 360));
            assert_eq!(seen, [white, white && number < 3], "{codec:?}, frame {number}: the portrait picture has bars");
        }
    }
}

#[tokio::test]
async fn a_withdrawal_removes_a_person_from_the_next_picture() {
    let ((workspace, _folder), start) = (workspace(), Instant::now());
    let white = encoded(&workspace.folder, "color=white:s=160x90:r=30:d=0.2", VP8);
    let people = [person(1, "Ada", &[Source::Camera, Source::Screen]), person(2, "Bob", &[Source::Camera])];
    let mut studio = Studio::new(workspace, start.into_std());
    studio.follow(&people, 0);
    for source in [Source::Camera, Source::Screen] {
        send(&mut studio, start, &people[0], source, &white);
    }
    let mut step = async |people: &[Person], time_ms| {
        let tracks = studio.follow(people, time_ms);
        studio.advance(time_ms).unwrap();
        (Vec::from_iter(tracks.iter().map(|track| track.participant)), studio.picture(start + DEADLINE).await)
    };
    let (_, picture) = step(&people, 0).await;
    assert_eq!([(500, 360), (1_150, 50), (1_150, 360)].map(|(x, y)| is_white(&picture, x, y)), [true, true, false]);
    let (tapped, picture) = step(&people[1..], 33).await;
    assert_eq!(tapped, [people[1].id]);
    assert!(picture.iter().all(|value| *value < 200));
    let (_, picture) = step(&people[1..], 3_000).await;
    assert!((600..680).any(|x| is_white(&picture, x, 360)), "a camera that sends nothing gives way to the name");
}

#[tokio::test]
async fn keyframes_are_requested_after_a_loss_but_not_for_a_silent_camera_or_a_slow_frame() {
    let ((workspace, folder), start) = (workspace(), Instant::now());
    let Person { id, name, .. } = person(1, "Ada", &[]);
    let view = View { participant: id, source: Some(Source::Camera), name, area: CANVAS.whole() };
    let mut tile = Tile::new(view, workspace, start.into_std(), 0);
    assert_eq!([0, 1_000].map(|time_ms| tile.poll_keyframe_request(time_ms)), [true, false]);
    let sent = packets(start, Source::Camera, &encoded(folder.path(), "color=white:s=160x90:r=30:d=0.2", VP8));
    let mut causes_request = |packet: Packet, second: u64| {
        tile.handle_packet(&packet, second * 1_000).unwrap();
        tile.poll_keyframe_request(second * 1_000 + 900)
    };
    assert!(!causes_request(Packet { marker: false, ..sent[0].clone() }, 1));
    let rest = Packet { sequence: 1, keyframe: false, payload: [0, 0].into(), ..sent[0].clone() };
    assert!(!causes_request(rest, 2));
    assert!(!causes_request(sent[3].clone(), 3));
    assert!(causes_request(sent[4].clone(), 4), "packet 2 was lost");
}

#[tokio::test]
async fn sound_and_picture_stay_together_when_pictures_are_skipped() {
    let ((workspace, folder), start) = (workspace(), Instant::now());
    let ada = person(1, "Ada", &[Source::Microphone, Source::Camera]);
    let mut studio = Studio::new(workspace.clone(), start.into_std());
    studio.follow(std::slice::from_ref(&ada), 0);
    let flash = encoded(folder.path(), "color=black:s=160x90:r=30:d=3,negate=enable='gte(t,2.5)'", VP8);
    let beep = encoded(folder.path(), "aevalsrc='gte(t,2.5)*sin(3000*t)/2':s=48000:d=3", "libopus");
    send(&mut studio, start, &ada, Source::Camera, &flash);
    send(&mut studio, start, &ada, Source::Microphone, &beep);
    let ((mut encoder, output), flv) = (Encoder::start(&workspace, "a", 60_750).await.unwrap(), Flv::default());
    let encode = async {
        for frame in 0..90 {
            let time_ms = frame * 100 / 3;
            let (sound, picture) = (studio.advance(time_ms).unwrap(), studio.picture(start + DEADLINE).await);
            let picture = (frame >= 60 || frame % 15 == 0).then_some(&picture[..]);
            encoder.write(time_ms, picture, &sound).await.unwrap();
        }
        encoder.finish().await.unwrap();
    };
    let ((first, mut tags), _, ()) = tokio::join!(flv.subscribe(), flv.forward(output), encode);
    let tags: Vec<_> = [first].into_iter().chain(std::iter::from_fn(|| tags.try_recv().ok())).collect();
    std::fs::write(folder.path().join("sent.flv"), tags.concat()).unwrap();
    assert!(is_playable(&workspace).await);
    let listed = parse_segments(&std::fs::read_to_string(folder.path().join("720p.m3u8")).unwrap(), 1);
    assert_eq!(Vec::from_iter(listed.iter().map(|segment| segment.number)), [61, 62, 63]);

    for (file, expected_ms) in [("sent.flv", 2_500), ("a-720p-63.ts", 500), ("a-360p-63.ts", 500)] {
        let decoded = |options| ffmpeg(folder.path(), &format!("-i {file} {options} pipe:1 -f null -"));
        let pixels = decoded("-vf scale=1:1,format=gray,fps=1000:start_time=0 -f rawvideo");
        let samples = decoded("-af aresample=8000:async=1:first_pts=0 -ac 1 -f u8");
        let flash_ms = pixels.iter().position(|pixel| *pixel > 128).unwrap();
        let beep_ms = samples.iter().position(|sample| *sample > 150).unwrap() / 8;
        assert!(
            flash_ms.abs_diff(beep_ms) <= 25 && flash_ms.abs_diff(expected_ms) <= 50,
            "{file}: {flash_ms} {beep_ms}"
        );
    }
}
