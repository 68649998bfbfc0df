//! Composes a recording in this process, with the system's ffmpeg, and inspects the result.

mod whiteboards;

use std::fs;
use std::io::Cursor;
use std::ops::Range;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use futures_util::stream;
use ogg::PacketReader;
use plenary_api::ports::storage::Storage;
use plenary_codec::packet::{Codec, Lag, Packet};
use plenary_codec::temporal::Temporal;
use plenary_directory::model::{Cut, RecordedPart, Source, StorageQuota};
use plenary_directory::state::{JobCommand, RecordingPatch};
use plenary_recorder::Depacketizer;
use plenary_recording::{PartWriter, TrackInfo, thumbnail};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::*;
use crate::features::recordings::Settings;
use crate::features::recordings::testing::{MEETING, RECORDING, World, participant};

/// The test deadline, far longer than composing a short recording takes.
const DEADLINE: Duration = Duration::from_mins(2);

/// The parts of a recording, in milliseconds. The two seconds between them count as lost, since no pause was recorded.
const WITH_GAP: [Range<u64>; 2] = [0..5_000, 7_000..14_000];

/// The media that a participant sends during a span: the frames of a clip, or a tone.
struct Sent {
    participant: u128,
    source: Source,
    film: Vec<Vec<u8>>,
    times: Range<u64>,
}

fn clips() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/browser/clips")
}

/// The frames of a clip in `tests/browser/clips`. Each frame depends only on the first frame.
fn film(name: &str) -> Vec<Vec<u8>> {
    frames(&fs::read(clips().join(format!("{name}.ivf"))).expect("a film"))
}

/// The frames of an IVF file.
fn frames(file: &[u8]) -> Vec<Vec<u8>> {
    let (mut rest, mut frames) = (&file[32..], Vec::new());
    while let Some((header, after)) = rest.split_first_chunk::<12>() {
        let length = u32::from_le_bytes([header[0], header[1], header[2], header[3]]) as usize;
        frames.push(after[..length].to_vec());
        rest = &after[length..];
    }
    frames
}

/// The Opus packets of a tone, which can be repeated.
fn tone() -> Vec<Vec<u8>> {
    let mut reader = PacketReader::new(Cursor::new(fs::read(clips().join("tone.opus")).expect("a tone")));
    let mut packets = Vec::new();
    while let Some(packet) = reader.read_packet().expect("an Ogg file") {
        packets.push(packet.data);
    }
    packets.split_off(2)
}

/// Records the given media into parts.
fn record(parts: &[Range<u64>], all: &[Sent]) -> Vec<Vec<u8>> {
    writers(parts, all).into_iter().map(|(part, writer)| writer.finish(part.end).0).collect()
}

/// Like `record`, but does not end the parts.
fn writers(parts: &[Range<u64>], all: &[Sent]) -> Vec<(Range<u64>, PartWriter)> {
    let start = tokio::time::Instant::now().into_std();
    let mut writers: Vec<_> = parts.iter().map(|part| (part.clone(), PartWriter::new(part.start))).collect();
    let tone = tone();
    for Sent { participant: number, source, film, times } in all {
        let is_audio = film.is_empty();
        let media = if is_audio { &tone } else { film };
        let (rate, clock_rate) = if is_audio { (50, 48_000) } else { (30, 90_000) };
        let mut depacketizer = Depacketizer::new(start);
        for frame in times.start * rate / 1_000..times.end * rate / 1_000 {
            // There is a keyframe every three seconds.
            let place = usize::try_from(frame).expect("small") % if is_audio { media.len() } else { 90 };
            let mut payload = if is_audio { Vec::new() } else { vec![0x10] };
            payload.extend_from_slice(
                &media[if is_audio || place == 0 { place } else { 1 + (place - 1) % (media.len() - 1) }],
            );
            let packet = Packet {
                sequence: frame,
                rtp_time: frame * clock_rate / rate,
                capture: start + Duration::from_micros(frame * 1_000_000 / rate),
                origin_capture: 0,
                lag: Lag::NONE,
                marker: true,
                codec: if is_audio { Codec::Opus } else { Codec::Vp8 },
                keyframe: is_audio || place == 0,
                temporal: Temporal::default(),
                down_switch: false,
                audio_level: is_audio.then_some(20),
                voice: None,
                payload: payload.into(),
            };
            let track = TrackInfo { participant: participant(*number), source: *source };
            for frame in depacketizer.push(&packet) {
                let part = writers.iter_mut().find(|(times, _)| times.contains(&frame.time_ms));
                part.into_iter().for_each(|(_, writer)| writer.push(track, &frame));
            }
        }
    }
    writers
}

impl World {
    /// A recording with these parts that has just ended.
    async fn with_recording(names: &[&str], parts: &[Range<u64>], sent: &[Sent]) -> Self {
        let (world, epoch) = Self::recording(names).await;
        let (meeting, recording) = (MEETING, RECORDING);
        for (times, content) in parts.iter().zip(record(parts, sent)) {
            let (file, size) = (FileId::from_uuid(Uuid::now_v7()), content.len() as u64);
            let part = RecordedPart { file, start_ms: times.start, end_ms: times.end, size, offset: None };
            let content = stream::once(async { Ok(Bytes::from(content)) }).boxed();
            let object = Arc::new(world.storage.write(content, None).await.expect("stored"));
            let quota = StorageQuota::default();
            world.change(RecordingCommand::AddPart { meeting, recording, epoch, part, object, quota }).await;
        }
        world.change(RecordingCommand::Stop { meeting, recording }).await;
        world
    }

    async fn compose(&self, ffmpeg: &'static str) -> Composition {
        self.compose_within(ffmpeg, DEADLINE).await
    }

    /// Runs the recorder of a node until there is a result.
    async fn compose_within(&self, ffmpeg: &'static str, deadline: Duration) -> Composition {
        let recorder = self.recorder(Settings { ffmpeg, ..self.settings() });
        let cancelled = CancellationToken::new();
        let composed = async {
            let mut revisions = self.directory.revisions();
            loop {
                let recording = self.recorded();
                // A recording has its old composite until the node begins to erase somebody.
                let has_result = matches!(recording.composition, Composition::Ready(_) | Composition::Failed(_));
                if has_result && !recording.needs_processing() {
                    break recording.composition;
                }
                revisions.changed().await.expect("the directory exists");
            }
        };
        let composed = async {
            let composed = timeout(deadline, composed).await;
            cancelled.cancel();
            composed.expect("it takes some seconds")
        };
        let (composed, ()) = tokio::join!(composed, recorder.run(cancelled.clone()));
        assert!(!self.folder.path().join("compositions").exists(), "nothing is left");
        composed
    }
}

/// Runs a program on the video, and returns its output.
async fn examine(program: &str, video: &Path, arguments: &str) -> Vec<u8> {
    let mut command = tokio::process::Command::new(program);
    let arguments =
        arguments.split(' ').map(|argument| if argument == "VIDEO" { video.as_os_str() } else { argument.as_ref() });
    let output = command.args(["-v", "error"]).args(arguments).output().await.expect("it runs");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && errors.is_empty(), "{errors}");
    output.stdout
}

/// The average colour of an area at a time.
async fn colour(video: &Path, seconds: &str, area: &str) -> [u8; 3] {
    let arguments =
        format!("-ss {seconds} -i VIDEO -frames:v 1 -vf crop={area},scale=1:1 -f rawvideo -pix_fmt rgb24 -");
    examine("ffmpeg", video, &arguments).await.try_into().expect("one pixel")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_recording_becomes_one_video() {
    let sent = |participant, source, name: &str, times| {
        let film = if name.is_empty() { Vec::new() } else { film(name) };
        Sent { participant, source, film, times }
    };
    let world = World::with_recording(
        &["Ada {\\b1} 'x', [y]; = 👩‍💻", "בוב\\"],
        &WITH_GAP,
        &[
            sent(1, Source::Camera, "red", 0..14_000),
            sent(1, Source::Microphone, "", 0..9_000),
            sent(2, Source::Microphone, "", 9_000..14_000),
            sent(2, Source::Screen, "green", 11_000..14_000),
        ],
    )
    .await;
    let composition = world.compose("ffmpeg").await;
    let Composition::Ready(file) = composition else { panic!("{composition:?}") };
    let state = world.directory.read_local();
    let object = state.object(MEETING, file).expect("it is stored");
    let video = world.folder.path().join("video.mp4");
    fs::write(&video, world.storage.content(object.id)).expect("written");

    let found = examine("ffprobe", &video, "-show_streams -show_format -show_chapters -of json VIDEO").await;
    let found: serde_json::Value = serde_json::from_slice(&found).expect("JSON");
    let (streams, chapters) = (&found["streams"], found["chapters"].as_array().expect("chapters"));
    assert_eq!((&streams[0]["codec_name"], &streams[1]["codec_name"]), (&"h264".into(), &"aac".into()), "{found}");
    for duration in [&streams[0], &streams[1], &found["format"]].map(|part| part["duration"].as_str()) {
        let duration: f64 = duration.and_then(|text| text.parse().ok()).expect("a duration");
        assert!((duration - 12.0).abs() < 0.05, "the gap is cut out of {duration} s");
    }
    assert_eq!(found["format"]["tags"]["title"], "Plan = #1");
    let titles: Vec<&str> = chapters.iter().filter_map(|chapter| chapter["tags"]["title"].as_str()).collect();
    assert_eq!(titles, ["(Guest) Ada {\\b1} 'x', [y]; = 👩‍💻", "(Guest) בוב\\ ", "Screen: (Guest) בוב\\ "]);

    // Ada speaks for the first 9 s of the recording, then Bob speaks. The gap lasts from 5 s to 7 s.
    let (all, beside) = ("in_w:in_h:0:0", "240:134:1032:8");
    let [red, name, screen, speaker] = [
        colour(&video, "2", "in_w:in_h/2:0:0").await,
        colour(&video, "8", all).await,
        colour(&video, "11", "900:500:60:110").await,
        colour(&video, "11", beside).await,
    ];
    assert!(red[0] > 150 && red[1] < 80, "{red:?}");
    assert!(name.iter().all(|part| *part < 70), "he has no camera: {name:?}");
    assert!(screen[1] > screen[0] && screen[1] > 100, "{screen:?}");
    assert!(speaker.iter().all(|part| (40..110).contains(part)), "{speaker:?}");
    let notice = colour(&video, "5.5", "300:30:490:14").await;
    assert!(notice[0] < red[0] - 50, "a text says that something is missing: {notice:?}");

    let (content, picture) = (fs::read(&video).expect("written"), world.folder.path().join("thumbnail.jpg"));
    let part = |range: Range<u64>| [range.start, range.end].map(|at| usize::try_from(at).expect("small"));
    let [from, to] = part(thumbnail::trailer_of(object.size));
    let [from, to] = part(thumbnail::locate(object.size, &content[from..to]).expect("a thumbnail"));
    fs::write(&picture, &content[from..to]).expect("written");
    let shown =
        examine("ffmpeg", &picture, "-i VIDEO -vf crop=450:250:30:55,scale=1:1 -f rawvideo -pix_fmt rgb24 -").await;
    assert!(shown[1] > shown[0] && shown[1] > 100, "the thumbnail shows the screen: {shown:?}");

    let sound = examine("ffmpeg", &video, "-i VIDEO -f f32le -ac 1 -ar 1000 -").await;
    let samples: Vec<f32> = sound.as_chunks().0.iter().map(|bytes| f32::from_le_bytes(*bytes)).collect();
    for second in samples.as_chunks::<1_000>().0 {
        assert!(second.iter().any(|sample| sample.abs() > 0.05), "somebody always speaks");
    }
    world.change(RecordingCommand::Delete { meeting: MEETING, recording: RECORDING }).await;
}

impl World {
    /// A short recording of speech that has just ended.
    async fn with_speech() -> Self {
        let sent = Sent { participant: 1, source: Source::Microphone, film: Vec::new(), times: 0..1_000 };
        Self::with_recording(&["Ada"], &[0..500, 500..1_000], &[sent]).await
    }

    /// Waits until the composite has returned to its queue. Returns the cause, and whether the node is barred.
    async fn until_postponed(&self) -> (String, bool) {
        let job = Job::of_recording(Queue::Composites, &self.recorded());
        let has_failed = |_: &Recording| self.directory.read_local().job(job).is_some_and(|one| one.failures > 0);
        self.until("an attempt has failed", has_failed).await;
        let (state, recording) = (self.directory.read_local(), self.recorded());
        assert_eq!((recording.composition, recording.recorder), (Composition::Waiting, None));
        let cause = state.job_problem(job, state.now()).expect("a cause").to_owned();
        (cause, state.bars(Queue::Composites, state.now()).count() == 1)
    }

    async fn cut(&self, start_ms: u64, end_ms: u64) {
        let patch = RecordingPatch { cuts: Some(vec![Cut { start_ms, end_ms }]), ..RecordingPatch::default() };
        self.change(RecordingCommand::Update { meeting: MEETING, recording: RECORDING, patch }).await;
    }

    async fn purge(&self) {
        let cuts = self.recorded().all_cuts();
        self.change(RecordingCommand::Purge { meeting: MEETING, recording: RECORDING, cuts }).await;
    }

    async fn retry_all(&self) {
        self.run(Command::Job(JobCommand::Retry { queue: None, tenant: None })).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn hosts_read_that_ffmpeg_is_missing_and_get_the_video_once_it_is_installed() {
    let world = World::with_speech().await;
    let test = async {
        let (cause, is_barred) = world.until_postponed().await;
        assert!(cause.contains("apt-get install ffmpeg") && is_barred, "{cause}");
    };
    world.run_during(Settings { ffmpeg: "no-such-program", ..world.settings() }, test).await;
    world.retry_all().await;
    let composed = world.compose("ffmpeg").await;
    assert!(matches!(composed, Composition::Ready(_)), "{composed:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_outage_of_the_storage_only_delays_the_composite() {
    let world = World::with_speech().await;
    let settings = Settings { composes: false, ..world.settings() };
    world.run_during(settings, world.until("it is joined", |one| one.is_joined)).await;
    world.storage.set_offline(world.directory.read_local().objects().map(|(_, _, object)| object.id));
    let patch = RecordingPatch { composes: Some(true), ..RecordingPatch::default() };
    world.change(RecordingCommand::Update { meeting: MEETING, recording: RECORDING, patch }).await;
    let test = async {
        assert_eq!(world.until_postponed().await, ("no node that has it responds".to_owned(), false));
    };
    world.run_during(world.settings(), test).await;
    world.storage.set_offline([]);
    let composed = world.compose("ffmpeg").await;
    assert!(matches!(composed, Composition::Ready(_)), "{composed:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failure_on_a_healthy_node_is_final_until_it_is_retried_in_the_archive() {
    let world = World::with_speech().await;
    let failed = world.compose("false").await;
    assert!(matches!(&failed, Composition::Failed(cause) if cause.contains("ffmpeg has failed")), "{failed:?}");
    world.run_during(world.settings(), world.until("it is joined", |one| one.is_joined)).await;
    world.run(Command::EndMeeting { meeting: MEETING }).await;
    let archives = Archives::new(Arc::clone(&world.directory) as _, Arc::clone(&world.storage) as _);
    archives.archive(MEETING, crate::clock::now()).await.expect("it is stored");
    assert!(world.directory.read_local().archive(MEETING).is_some());
    world.retry_all().await;
    let composed = world.compose("ffmpeg").await;
    assert!(matches!(composed, Composition::Ready(_)), "{composed:?}");
}

/// The total CPU time of this process's finished children, in seconds (proc_pid_stat(5)).
fn cpu_seconds() -> u64 {
    let stat = fs::read_to_string("/proc/self/stat").expect("Linux");
    let (_, fields) = stat.rsplit_once(')').expect("the name of the program");
    let ticks = fields.split_whitespace().skip(13).take(2).map(|field| field.parse::<u64>().expect("a number"));
    ticks.sum::<u64>() / 100
}

/// Two people take turns. With `COMPOSED_MINUTES` set, this is a benchmark: they send 720p video and switch every ten
/// seconds, and the time to compose is printed.
#[tokio::test(flavor = "multi_thread")]
#[expect(clippy::print_stdout, reason = "the figures are the result")]
async fn people_who_take_turns_are_composed() {
    let minutes = std::env::var_os("COMPOSED_MINUTES").and_then(|minutes| minutes.to_str()?.parse::<u64>().ok());
    let length = minutes.map_or(12_000, |minutes| minutes * 60_000);
    let turn_length = 10_000_u64.min(length / 2);
    let size = if minutes.is_some() { "1280x720" } else { "320x180" };
    let camera = format!(
        "-f lavfi -i testsrc2=s={size}:r=30 -frames:v 90 -c:v libvpx -deadline realtime -cpu-used 8 -g 90 -b:v 1200k -f ivf -"
    );
    let camera = frames(&examine("ffmpeg", Path::new(""), &camera).await);
    let parts: Vec<Range<u64>> = (0..length / 6_000).map(|part| part * 6_000..(part + 1) * 6_000).collect();
    let speech = (0..length / turn_length).map(|turn| Sent {
        participant: 1 + u128::from(turn % 2),
        source: Source::Microphone,
        film: Vec::new(),
        times: turn * turn_length..(turn + 1) * turn_length,
    });
    let cameras =
        [1, 2].map(|participant| Sent { participant, source: Source::Camera, film: camera.clone(), times: 0..length });
    let world = World::with_recording(&["Ada", "Bob"], &parts, &speech.chain(cameras).collect::<Vec<_>>()).await;
    let (begun, used) = (tokio::time::Instant::now(), cpu_seconds());
    let composition = world.compose_within("ffmpeg", DEADLINE + Duration::from_millis(2 * length)).await;
    assert!(matches!(composition, Composition::Ready(_)), "{composition:?}");
    let (taken, used) = (begun.elapsed().as_secs(), cpu_seconds() - used);
    println!("a recording of {} s was composed in {taken} s, with {used} s of CPU time", length / 1_000);
}
