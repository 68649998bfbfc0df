//! Runs a node in this process, and stores the parts of running recordings as its recorder would in an hour.

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Result;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use clap::Args;
use futures_util::future::try_join_all;
use futures_util::{StreamExt, stream};
use plenary::config::Config;
use plenary::runtime::{Node, Origin};
use plenary_directory::model::{
    FileId, MeetingId, ParticipantId, RecordedPart, RecordingId, RoomId, Source, StorageQuota, WhiteboardId,
};
use plenary_directory::state::{Command, NewMeeting, RecordingCommand};
use plenary_recording::{Codec, Frame, PartWriter, Setup, TrackInfo, WhiteboardWriter};
use plenary_tests::until;
use serde_json::json;
use uuid::{Builder, Uuid};

use super::lecture::{Lecture, SLIDE_MS, has_question};

const PART_MS: u64 = 6_000;

/// The frames from one keyframe to the next.
const KEYFRAME_INTERVAL: usize = 15 * 30;

const TEACHER: ParticipantId = ParticipantId::from_uuid(Uuid::from_u128(1));
const STUDENT: ParticipantId = ParticipantId::from_uuid(Uuid::from_u128(2));
const DECK: WhiteboardId = WhiteboardId::from_uuid(Uuid::from_u128(3));

/// Records lectures on a stopped node, and exits without ending them.
#[derive(Debug, Args)]
pub(crate) struct Fill {
    config: PathBuf,
    lectures: u32,
    minutes: u64,
}

fn uuid(number: u32) -> Uuid {
    Builder::from_unix_timestamp_millis(1_700_000_000_000 + u64::from(number), &[1; 10]).into_uuid()
}

pub(super) fn meeting(number: u32) -> MeetingId {
    MeetingId::from_uuid(uuid(number))
}

pub(super) fn recording(number: u32) -> RecordingId {
    RecordingId::from_uuid(uuid(number))
}

pub(super) fn teacher(number: u32) -> String {
    format!("teacher-{number}")
}

impl Fill {
    pub(crate) async fn run(&self) -> Result<()> {
        plenary::prepare_process();
        let lecture = Lecture::new(self.lectures > 1)?;
        let node =
            Node::start(Config::load(Some(&self.config), plenary::features::check_config)?, Origin::Resume).await?;
        let epochs = try_join_all((0..self.lectures).map(|number| begin(&node, number))).await?;
        let mut whiteboards = WhiteboardWriter::default();
        whiteboards.show(Some(DECK), 0);
        for start_ms in (0..self.minutes * 60_000 / PART_MS).map(|part| part * PART_MS) {
            let content = Bytes::from(part(&lecture, &mut whiteboards, start_ms)?);
            let store = async |(number, &epoch): (u32, &u64)| {
                let (meeting, recording, size) = (meeting(number), recording(number), content.len() as u64);
                let object =
                    Arc::new(node.storage().write(stream::iter([Ok(content.clone())]).boxed(), Some(size)).await?);
                let (file, quota) = (FileId::from_uuid(Uuid::now_v7()), StorageQuota::default());
                let part = RecordedPart { file, start_ms, end_ms: start_ms + PART_MS, size, offset: None };
                let add = RecordingCommand::AddPart { meeting, recording, epoch, part, object, quota };
                anyhow::Ok(node.directory().propose(Some(meeting), Command::Recording(add)).await?)
            };
            try_join_all((0..).zip(&epochs).map(store)).await?;
        }
        Ok(())
    }
}

/// Starts a meeting and its recording. Returns the epoch in which the node records it.
async fn begin(node: &Node, number: u32) -> Result<u64> {
    let (directory, meeting, recording) = (node.directory(), meeting(number), recording(number));
    let new = NewMeeting::new(
        meeting,
        RoomId::from_uuid(uuid(number)),
        "default".parse()?,
        teacher(number).parse()?,
        "Lecture",
    );
    let start = RecordingCommand::Start { meeting, recording, room: None, participant: None };
    for command in [Command::CreateMeeting(Arc::new(new)), Command::StartMeeting { meeting }, Command::Recording(start)]
    {
        directory.propose(Some(meeting), command).await?;
    }
    let epoch =
        async || Ok(directory.read_local().recording(meeting, recording).and_then(|one| Some(one.recorder?.epoch)));
    until("the node records", epoch).await
}

fn part(lecture: &Lecture, whiteboards: &mut WhiteboardWriter, start_ms: u64) -> Result<Vec<u8>> {
    let (mut part, end_ms) = (PartWriter::new(start_ms), start_ms + PART_MS);
    for number in start_ms / 20..end_ms / 20 {
        let time_ms = number * 20;
        for (participant, lead) in
            [(TEACHER, 0), (STUDENT, 99)].into_iter().take(1 + usize::from(has_question(time_ms)))
        {
            let data = lecture.voice[(usize::try_from(number)? + lead) % lecture.voice.len()].clone();
            // The teacher pauses every ten seconds.
            let (speech, setup) = (time_ms % 10_000 < 8_500, Setup { bytes: vec![1], ..Setup::default() });
            let frame = Frame { time_ms, audio_samples: 960, codec: Codec::Opus, keyframe: true, speech, data, setup };
            part.push(TrackInfo { participant, source: Source::Microphone }, &frame);
        }
    }
    for number in start_ms * 30 / 1_000..end_ms * 30 / 1_000 {
        let (time_ms, place) = (number * 1_000 / 30, usize::try_from(number)? % KEYFRAME_INTERVAL);
        let camera = TrackInfo { participant: TEACHER, source: Source::Camera };
        for (track, frames, height) in
            [(camera, &lecture.camera, 720), (TrackInfo::inset_of(TEACHER), &lecture.inset, 180)]
        {
            let data = frames[place.checked_sub(1).map_or(0, |at| 1 + at % (frames.len() - 1))].clone();
            let (keyframe, setup) = (place == 0, Setup { width: height * 16 / 9, height, bytes: Vec::new() });
            part.push(
                track,
                &Frame { time_ms, audio_samples: 0, codec: Codec::Vp8, keyframe, speech: false, data, setup },
            );
        }
    }
    if start_ms.is_multiple_of(SLIDE_MS) {
        let (page, text) = (start_ms / SLIDE_MS + 1, "A point that the lecture makes.\n".repeat(8));
        let element = json!({
            "id": "slide/deck", "type": "image", "x": 0, "y": 0, "width": 1_600, "height": 900,
            "fileId": page.to_string(), "customData": {"page": page, "text": text},
        });
        for mut line in [
            json!({"type": "draw", "element": element}),
            json!({"type": "view", "x": 0, "y": 0, "width": 1_600, "height": 900}),
            json!({"type": "image", "id": page.to_string(), "media_type": "image/webp", "data": STANDARD.encode(&lecture.slide)}),
        ] {
            line["at_ms"] = start_ms.into();
            whiteboards.push(DECK, &[TEACHER], format!("{line}\n").as_bytes());
        }
    }
    part.take_whiteboards(whiteboards, end_ms);
    Ok(part.finish(end_ms).0)
}
