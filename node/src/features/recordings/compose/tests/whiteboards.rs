//! Records what people draw on a whiteboard, and inspects the timeline and the composite.

use std::cell::Cell;
use std::pin::Pin;

use futures_util::Stream;
use plenary_api::features::whiteboards::timeline::Changes;
use plenary_directory::model::{ConsentAnswer, ConsentSource, FileInfo, SlideSize, WhiteboardId, slide_file};
use plenary_directory::state::{Command, ConsentCommand, FileCommand, WhiteboardCommand};
use plenary_recording::{PartIndex, Piece, WhiteboardWriter};
use resvg::tiny_skia::{Color, Pixmap};
use serde_json::{Value, json};

use super::*;
use crate::features::recordings::TICK;
use crate::features::whiteboards::testing::{add_deck, drawn, show_slide};

const BOARD: WhiteboardId = WhiteboardId::from_uuid(Uuid::from_u128(1));

/// Ada and Cyd agree to be recorded, and Bob declines.
const ADA: u128 = 1;
const BOB: u128 = 2;
const CYD: u128 = 3;

const fn task(epoch: u64) -> Task {
    Task { recording: RECORDING, meeting: MEETING, epoch }
}

/// A node that follows the whiteboard, on a clock that the test sets.
struct Watch<'w> {
    changes: Pin<Box<dyn Stream<Item = Changes> + 'w>>,
    now_ms: &'w Cell<u64>,
    writer: WhiteboardWriter,
}

impl<'w> Watch<'w> {
    fn new(recorder: &'w Recorder, epoch: u64, now_ms: &'w Cell<u64>) -> Self {
        let changes = Box::pin(recorder.follow_whiteboards(task(epoch), || now_ms.get()));
        Self { changes, now_ms, writer: WhiteboardWriter::default() }
    }

    async fn look(&mut self, at_ms: u64) {
        self.now_ms.set(at_ms);
        self.changes.next().await.expect("it goes on").write(&mut self.writer);
    }

    /// Looks at the whiteboard, and describes the new lines other than views.
    async fn news(&mut self) -> Vec<String> {
        let start_ms = self.now_ms.get();
        self.look(start_ms + 100).await;
        let mut part = PartWriter::new(start_ms);
        part.take_whiteboards(&mut self.writer, start_ms + 200);
        let (part, index) = part.finish(start_ms + 200);
        let index = RecordingIndex::join(vec![(0, part.len() as u64, index)]);
        let pieces = index.whiteboards().iter().flat_map(|one| one.file().read(0..u64::MAX));
        let lines = pieces.flat_map(|piece| {
            let Piece::Part { range, .. } = piece else { panic!("{piece:?}") };
            let [start, end] = [range.start, range.end].map(|at| usize::try_from(at).expect("small"));
            serde_json::Deserializer::from_slice(&part[start..end]).into_iter::<Value>()
        });
        let describe = |line: Value| match line["type"].as_str().expect("a type") {
            "view" => None,
            "draw" if line["element"]["customData"].is_object() => {
                Some(line["element"]["customData"]["text"].as_str()?.to_owned())
            }
            "draw" => Some(format!("{} {}", line["element"]["id"].as_str()?, line["element"]["version"])),
            "remove" => Some(format!("no {}", line["id"].as_str()?)),
            other => Some(other.to_owned()),
        };
        lines.filter_map(|line| describe(line.expect("JSON"))).collect()
    }
}

impl World {
    /// A recorded meeting with a whiteboard that is not shown yet.
    async fn with_whiteboard() -> (Self, u64) {
        let (world, epoch) = Self::recording(&["Ada", "Bob", "Cyd"]).await;
        for person in [ADA, BOB, CYD] {
            world.enter(person).await;
        }
        world.answer(BOB, ConsentAnswer::Declined).await;
        let (meeting, whiteboard, name) = (MEETING, BOARD, "Ideas".into());
        let (creator, annotates, is_shown, room) = (None, None, false, None);
        let create = WhiteboardCommand::Create { meeting, whiteboard, name, creator, annotates, is_shown, room };
        world.run(Command::Whiteboard(create)).await;
        (world, epoch)
    }

    /// A recorded meeting with a red, a green and a blue slide, which Ada and Cyd may present.
    async fn with_slides() -> (Self, u64) {
        let (world, epoch) = Self::recording(&["Ada", "Bob", "Cyd"]).await;
        for person in [ADA, BOB, CYD] {
            world.enter(person).await;
        }
        let presenters = [ADA, CYD].map(participant);
        add_deck(&world.directory, &*world.storage, MEETING, BOARD, &presenters).await;
        (world, epoch)
    }

    async fn turn(&self, person: u128, page: u16) {
        self.run(show_slide(MEETING, BOARD, participant(person), page)).await;
    }

    async fn answer(&self, person: u128, answer: ConsentAnswer) {
        let (meeting, participant, given_by) = (MEETING, participant(person), ConsentSource::Person);
        self.run(Command::Consent(ConsentCommand::Answer { meeting, participant, answer, given_by, external: None }))
            .await;
    }

    async fn show(&self) {
        let (meeting, whiteboard, is_shown) = (MEETING, BOARD, Some(true));
        let update = WhiteboardCommand::Update { meeting, whiteboard, name: None, is_shown, room: None };
        self.run(Command::Whiteboard(update)).await;
    }

    /// Stores a version of an element. `people` are its author and its editors, and `null` deletes it.
    async fn draw(&self, people: &[u128], id: &str, number: u64, element: Value) {
        let elements = vec![drawn(&Vec::from_iter(people.iter().copied().map(participant)), id, number, element)];
        self.run(Command::Whiteboard(WhiteboardCommand::Draw { meeting: MEETING, whiteboard: BOARD, elements })).await;
    }

    /// Uploads a green image, and returns an element that shows it.
    async fn image(&self, person: u128, whiteboard: Option<WhiteboardId>) -> Value {
        let mut pixmap = Pixmap::new(4, 4).expect("a size");
        pixmap.fill(Color::from_rgba8(0, 255, 0, 255));
        let content = Bytes::from(pixmap.encode_png().expect("encoded"));
        let object = self.recorder(self.settings()).store(content).await.expect("stored");
        let id = FileId::from_uuid(Uuid::now_v7());
        let file = Arc::new(FileInfo { id, name: "a.png".into(), media_type: "image/png".into(), size: object.size });
        let (meeting, participant, quota) = (MEETING, participant(person), StorageQuota::default());
        self.run(Command::File(FileCommand::Add { meeting, participant, file, object, quota, whiteboard })).await;
        json!({"type": "image", "fileId": id, "x": 300, "y": 0, "width": 100, "height": 100})
    }

    /// Stores 4.5 seconds of Ada's camera with what the node has seen, and stops the recording.
    async fn finish(&self, epoch: u64, node: &mut Watch<'_>) {
        let camera = Sent { participant: ADA, source: Source::Camera, film: film("green"), times: 0..4_500 };
        let mut part = writers(std::slice::from_ref(&(0..4_500)), &[camera]).remove(0).1;
        part.take_whiteboards(&mut node.writer, 4_500);
        let recorder = self.recorder(self.settings());
        let (sender, parts) = recorder.queue_parts(task(epoch));
        sender.push(part, 0, 4_500);
        drop(sender);
        recorder.store_parts(task(epoch), parts).await;
        self.stop().await;
    }

    /// Composes the recording, and returns the path of the video.
    async fn video(&self) -> PathBuf {
        let composition = self.compose("ffmpeg").await;
        let Composition::Ready(file) = composition else { panic!("{composition:?}") };
        let object = self.directory.read_local().object(MEETING, file).expect("it is stored").id;
        let video = self.folder.path().join("video.mp4");
        fs::write(&video, self.storage.content(object)).expect("written");
        video
    }
}

fn stroke(colour: &str, y: u32) -> Value {
    let points = [[0, 0], [100, 10], [200, 0]];
    json!({"type": "freedraw", "x": 0, "y": y, "points": points, "strokeColor": colour, "strokeWidth": 6})
}

/// The colours that the upper part of the stage has at a time.
async fn colours(video: &Path, seconds: &str) -> Vec<&'static str> {
    let arguments = format!("-ss {seconds} -i VIDEO -frames:v 1 -vf crop=1024:640:0:0 -f rawvideo -pix_fmt rgb24 -");
    let frame = examine("ffmpeg", video, &arguments).await;
    let known =
        [("white", [255; 3]), ("red", [255, 0, 0]), ("green", [0, 255, 0]), ("blue", [0, 0, 255]), ("black", [0; 3])];
    let is_there = |(_, colour): &(&str, [u8; 3])| {
        let is_close = |pixel: &&[u8; 3]| pixel.iter().zip(colour).all(|(one, other)| one.abs_diff(*other) < 25);
        frame.as_chunks::<3>().0.iter().filter(is_close).nth(100).is_some()
    };
    known.into_iter().filter(is_there).map(|(name, _)| name).collect()
}

#[tokio::test]
async fn a_timeline_has_only_what_is_shown_of_people_who_agree() {
    let (world, epoch) = World::with_whiteboard().await;
    let (recorder, now_ms) = (world.recorder(world.settings()), Cell::new(0));
    let mut node = Watch::new(&recorder, epoch, &now_ms);
    let line = || stroke("#000000", 0);
    world.draw(&[ADA], "ada", 1, line()).await;
    world.draw(&[BOB], "bob", 1, line()).await;
    world.draw(&[CYD], "cyd", 1, line()).await;
    assert!(node.news().await.is_empty(), "it is not shown");
    world.show().await;
    assert_eq!(node.news().await, ["clear", "ada 1", "cyd 1"]);

    world.draw(&[ADA, BOB], "ada", 2, line()).await;
    world.draw(&[BOB, ADA], "bob", 2, line()).await;
    world.draw(&[ADA], "bobs image", 1, world.image(BOB, Some(BOARD)).await).await;
    world.draw(&[ADA], "chat image", 1, world.image(CYD, None).await).await;
    assert_eq!(node.news().await, ["bobs image 1", "chat image 1"], "without Bob's edit, and without their content");

    world.change(RecordingCommand::Pause { meeting: MEETING, recording: RECORDING }).await;
    world.draw(&[ADA], "aside", 1, line()).await;
    assert!(timeout(TICK * 2, node.changes.next()).await.is_err(), "it is paused");
    world.draw(&[ADA], "aside", 2, Value::Null).await;
    world.draw(&[ADA], "chat image", 2, Value::Null).await;
    world.change(RecordingCommand::Resume { meeting: MEETING, recording: RECORDING }).await;
    world.answer(CYD, ConsentAnswer::Declined).await;
    assert_eq!(node.news().await, ["no chat image", "no cyd"]);

    world.answer(BOB, ConsentAnswer::Agreed).await;
    assert_eq!(node.news().await, ["ada 2", "bob 2", "image"]);
    let mut successor = Watch::new(&recorder, epoch, &now_ms);
    assert_eq!(successor.news().await, ["clear", "ada 2", "bob 2", "bobs image 1", "image"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_composite_shows_the_whiteboard_as_it_develops_until_somebody_is_erased() {
    let (world, epoch) = World::with_whiteboard().await;
    let (recorder, now_ms) = (world.recorder(world.settings()), Cell::new(0));
    let mut node = Watch::new(&recorder, epoch, &now_ms);
    world.show().await;
    world.draw(&[ADA], "ada", 1, stroke("#ff0000", 0)).await;
    world.draw(&[BOB], "bob", 1, stroke("#0000ff", 50)).await;
    node.look(1_000).await;
    world.draw(&[CYD], "image", 1, world.image(CYD, Some(BOARD)).await).await;
    let text = json!({"type": "text", "text": "Hello", "fontSize": 80, "y": 100, "strokeColor": "#000000"});
    world.draw(&[CYD], "text", 1, text).await;
    node.look(3_000).await;

    // Nobody speaks. Ada's camera has the whole picture at first, and is beside the whiteboard later.
    world.finish(epoch, &mut node).await;
    world.run(Command::Whiteboard(WhiteboardCommand::Delete { meeting: MEETING, whiteboard: BOARD })).await;

    let video = world.video().await;
    assert!(!colours(&video, "0.5").await.contains(&"red"));
    assert_eq!(colours(&video, "2").await, ["white", "red"]);
    assert_eq!(colours(&video, "4.3").await, ["white", "red", "green", "black"]);
    let speaker = colour(&video, "4.3", "240:90:1032:8").await;
    assert!(speaker[1] > 100 && speaker[1] > speaker[0], "{speaker:?}");

    world.change(RecordingCommand::Erase { meeting: MEETING, participant: participant(CYD) }).await;
    assert_eq!(colours(&world.video().await, "4.3").await, ["white", "red"]);
    let [part] = &world.stored_parts()[..] else { panic!("one part") };
    assert_eq!(PartIndex::decode(part).and_then(|index| index.check(part)), Ok(()));
    let has = |text: &str| part.windows(text.len()).any(|bytes| bytes == text.as_bytes());
    assert_eq!(["#ff0000", "#0000ff", "Hello", "image/png"].map(has), [true, false, false, false]);
}

/// The time in milliseconds of each frame, and which of red, green and blue dominates the middle of the stage.
async fn stages(video: &Path) -> Vec<(u32, char)> {
    let times = examine("ffprobe", video, "-select_streams v -show_entries packet=pts -of csv=p=0 VIDEO").await;
    let times = String::from_utf8(times).expect("text");
    let times = times.lines().filter_map(|line| Some(line.trim_end_matches(',').parse::<u32>().ok()? / 30));
    let pixels = "-i VIDEO -fps_mode passthrough -vf crop=64:64:480:328,scale=1:1 -f rawvideo -pix_fmt rgb24 -";
    let pixels = examine("ffmpeg", video, pixels).await;
    let colour = |pixel: &[u8; 3]| pixel.iter().zip(['r', 'g', 'b']).max().expect("three").1;
    times.zip(pixels.as_chunks().0.iter().map(colour)).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn slides_get_fewer_frames_and_a_cut_leaves_the_composite_and_then_the_storage() {
    let (world, epoch) = World::with_slides().await;
    let (recorder, now_ms) = (world.recorder(world.settings()), Cell::new(0));
    let mut node = Watch::new(&recorder, epoch, &now_ms);
    world.turn(ADA, 3).await;
    node.look(1_000).await;
    world.turn(ADA, 1).await;
    world.draw(&[BOB], "bob", 1, stroke("#123456", 300)).await;
    node.look(2_000).await;
    world.turn(ADA, 3).await;
    node.look(3_000).await;
    world.finish(epoch, &mut node).await;

    // Ada's green camera has the whole picture for a second. The red slide is shown in the third.
    let camera = || (0..30).map(|frame| (frame * 1_000 / 30, 'g'));
    let slides = |times: Range<u32>, colour| times.step_by(100).map(move |time| (time, colour));
    let whole =
        camera().chain(slides(1_000..2_000, 'b')).chain(slides(2_000..3_000, 'r')).chain(slides(3_000..4_500, 'b'));
    let video = world.video().await;
    assert_eq!(stages(&video).await, Vec::from_iter(whole));
    let file = fs::read(&video).expect("a video");
    let has_chapter = |title: &str| file.windows(title.len()).any(|bytes| bytes == title.as_bytes());
    assert_eq!(["Slides", "Whiteboard"].map(has_chapter), [true, false]);
    let cut = Vec::from_iter(camera().chain(slides(1_000..3_500, 'b')));
    world.cut(2_000, 3_000).await;
    assert_eq!(stages(&world.video().await).await, cut);

    let stored = || {
        let (part, state) = (world.stored_parts().concat(), world.directory.read_local());
        assert_eq!(state.parts_beside_erased_media(&world.recorded()).count(), 0);
        let count = |text: &str| part.windows(text.len()).filter(|bytes| *bytes == text.as_bytes()).count();
        (["Page 3", "Page 1", "#123456", "image/png"].map(count), part.len())
    };
    let (before, size) = stored();
    world.purge().await;
    assert_eq!(stages(&world.video().await).await, cut);
    assert_eq!((before, stored().0), ([2, 1, 1, 2], [2, 0, 0, 1]));
    assert!(stored().1 < size && !world.recorded().is_purge_due());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_last_picture_of_a_screen_does_not_outlast_its_cut() {
    let screen = |name, times| Sent { participant: ADA, source: Source::Screen, film: film(name), times };
    let sent = [screen("red", 0..1_000), screen("green", 3_000..4_000)];
    let world = World::with_recording(&["Ada"], &[0..2_000, 2_000..4_000], &sent).await;
    let has_red = async || stages(&world.video().await).await.iter().any(|(_, colour)| *colour == 'r');
    assert!(has_red().await);
    world.cut(0, 1_500).await;
    let stages = stages(&world.video().await).await;
    assert!(stages.iter().all(|(_, colour)| *colour == 'g'), "{stages:?}");
    assert!(stages.last().is_some_and(|(time, _)| (2_400..2_500).contains(time)), "{stages:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_small_picture_is_made_from_the_inset_if_that_has_the_whole_scene() {
    let sent = |source, name, times| Sent { participant: ADA, source, film: film(name), times };
    let inset = TrackInfo::inset_of(participant(ADA)).source;
    // The first inset ends too early. The second scene begins with the end of the first, half a second before its inset.
    let all = [
        sent(Source::Camera, "red", 0..8_000),
        sent(Source::Screen, "white", 0..5_500),
        Sent { participant: CYD, ..sent(Source::Screen, "white", 6_000..8_000) },
        sent(inset, "blue", 0..1_000),
        sent(inset, "green", 6_000..8_000),
    ];
    let world = World::with_recording(&["Ada"], &[0..4_000, 4_000..8_000], &all).await;
    let (video, tile) = (world.video().await, "240:90:1032:8");
    let [full, small] = [colour(&video, "0.5", tile).await, colour(&video, "5.7", tile).await];
    assert!(full[0] > 150 && small[1] > 150, "{full:?} {small:?}");
}

#[tokio::test]
async fn a_timeline_has_only_the_slides_that_a_presenter_shows_while_they_agree() {
    let (world, epoch) = World::with_slides().await;
    let (recorder, now_ms) = (world.recorder(world.settings()), Cell::new(0));
    let mut node = Watch::new(&recorder, epoch, &now_ms);
    world.answer(CYD, ConsentAnswer::Declined).await;
    world.turn(CYD, 1).await;
    assert!(node.news().await.is_empty(), "the presenter has declined");
    world.turn(ADA, 1).await;
    assert_eq!(node.news().await, ["clear", "Page 1", "image"]);

    let unshown = json!({"type": "image", "fileId": slide_file(BOARD, 2, SlideSize::Small), "width": 9, "height": 9});
    world.draw(&[BOB], "peek", 1, unshown).await;
    assert_eq!(node.news().await, ["peek 1"], "without the second page");
    world.turn(ADA, 3).await;
    assert_eq!(node.news().await, ["Page 3", "image"]);
    world.turn(ADA, 1).await;
    assert_eq!(node.news().await, ["Page 1"], "its image is recorded already");

    world.turn(CYD, 3).await;
    assert!(node.news().await.is_empty());
    world.answer(CYD, ConsentAnswer::Agreed).await;
    assert_eq!(node.news().await, ["Page 3", "image"], "Ada's copy would be erased with her");
    let mut successor = Watch::new(&recorder, epoch, &now_ms);
    assert_eq!(successor.news().await, ["clear", "Page 3", "image"], "without the drawing on the first page");
    world.turn(ADA, 1).await;
    assert_eq!(successor.news().await, ["peek 1", "Page 1", "image"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_composite_shows_the_current_slide_with_its_drawings_until_its_presenter_is_erased() {
    let (world, epoch) = World::with_slides().await;
    let (recorder, now_ms) = (world.recorder(world.settings()), Cell::new(0));
    let mut node = Watch::new(&recorder, epoch, &now_ms);
    world.turn(ADA, 1).await;
    world.draw(&[BOB], "bob", 1, stroke("#000000", 300)).await;
    node.look(1_000).await;
    world.turn(CYD, 3).await;
    node.look(3_000).await;
    world.finish(epoch, &mut node).await;

    let video = world.video().await;
    assert_eq!(colours(&video, "2").await, ["white", "red", "black"]);
    assert_eq!(colours(&video, "4.3").await, ["white", "blue"]);
    world.change(RecordingCommand::Erase { meeting: MEETING, participant: participant(CYD) }).await;
    assert_eq!(colours(&world.video().await, "4.3").await, ["white"]);
}
