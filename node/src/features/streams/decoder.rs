//! An ffmpeg that decodes one track, scales it and draws its name.
//!
//! Raw pictures have no timestamps. So each frame is sent only when it is due, and the caller waits for its picture.
//! That keeps it in sync with the sound, and only compressed frames are ever queued.

use std::collections::VecDeque;
use std::io;

use bytes::Bytes;
use plenary_recording::{Codec, Frame, live};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

use super::CANVAS;
use super::scene::View;
use super::workspace::{MATROSKA_INPUT, Process, Workspace, widen};
use crate::ffmpeg::layout::{Area, BACKGROUND, Canvas, FRAME_RATE, TILE, fit};
use crate::ffmpeg::texts::{Text, subtitles_within};

/// A decoder that is this many frames behind is replaced, which skips them.
const BACKLOG_MAX: usize = 150;

pub(super) struct Decoder {
    /// `None` if it only draws the name.
    pub(super) codec: Option<Codec>,
    /// The frames that are not due yet, with their times.
    waiting: VecDeque<(u64, Vec<u8>)>,
    frames: mpsc::Sender<Vec<u8>>,
    /// The number of pictures so far, and the latest one.
    pictures: watch::Receiver<(u64, Option<Bytes>)>,
    /// The number of pictures once all sent frames are decoded.
    expected: u64,
    _tasks: JoinSet<()>,
}

impl Decoder {
    pub(super) fn for_video(workspace: &Workspace, view: &View, keyframe: &Frame) -> io::Result<Self> {
        let area = Area { x: 0, y: 0, ..view.area };
        // The filters adapt to a new resolution, so ffmpeg need not reload the fonts.
        let input = format!(
            "-flags low_delay -reinit_filter 0 {MATROSKA_INPUT} -sws_flags bilinear -vf {}",
            fit(area, area, BACKGROUND)
        );
        Self::start(workspace, view, &input, Some(keyframe))
    }

    pub(super) fn for_name(workspace: &Workspace, view: &View) -> io::Result<Self> {
        let Area { width, height, .. } = view.area;
        let colour = if height == CANVAS.height { BACKGROUND } else { TILE };
        let input = format!("-f lavfi -i color=c={colour}:s={width}x{height} -frames:v 1 -vf format=yuv420p");
        Self::start(workspace, view, &input, None)
    }

    fn start(workspace: &Workspace, view: &View, input: &str, keyframe: Option<&Frame>) -> io::Result<Self> {
        let Area { width, height, .. } = view.area;
        let (workspace, scratch) = workspace.nested()?;
        let size = Canvas { width, height };
        let name = Text::of(size.whole(), view.name.clone(), keyframe.is_some());
        std::fs::write(workspace.folder.join("name.ass"), subtitles_within(size, CANVAS, &[name]))?;
        let Process { ffmpeg, mut input, mut output } = workspace.start(&format!(
            "{input},ass=name.ass -fps_mode passthrough -enc_time_base 1:1000 -threads 1 -avioflags direct -f rawvideo pipe:1"
        ))?;
        widen(&output);
        let ((frames, mut queued), (decoded, pictures)) = (mpsc::channel(BACKLOG_MAX), watch::channel((0, None)));
        let (mut tasks, mut next) = (JoinSet::new(), keyframe.map(live::coded_header));
        tasks.spawn(async move {
            while let Some(bytes) = next
                && input.write_all(&bytes).await.is_ok()
            {
                next = queued.recv().await;
            }
        });
        tasks.spawn(async move {
            for count in 1.. {
                let mut picture = vec![0; (width * height * 3 / 2) as usize];
                if output.read_exact(&mut picture).await.is_err() {
                    break;
                }
                decoded.send_replace((count, Some(picture.into())));
            }
            // This logs the cause of a failure, and the tile starts another decoder.
            let _ = ffmpeg.finish().await;
            drop(scratch);
        });
        let codec = keyframe.map(|frame| frame.codec);
        Ok(Self { codec, waiting: VecDeque::new(), frames, pictures, expected: codec.is_none().into(), _tasks: tasks })
    }

    pub(super) fn push(&mut self, frame: &Frame) {
        self.waiting.push_back((frame.time_ms, live::coded_frame(frame)));
    }

    /// Sends the frames up to the one nearest to this time. Returns whether the decoder still works.
    pub(super) fn advance(&mut self, time_ms: u64) -> bool {
        self.expected = self.expected.max(self.pictures.borrow().0);
        while let Some((_, frame)) = self.waiting.pop_front_if(|(at_ms, _)| *at_ms <= time_ms + 500 / FRAME_RATE) {
            if self.frames.try_send(frame).is_err() {
                return false;
            }
            self.expected += 1;
        }
        self.pictures.has_changed().is_ok()
    }

    /// Waits for the pictures of the sent frames. A damaged frame has none, so each is awaited only once.
    pub(super) async fn catch_up(&mut self, deadline: Instant) {
        let _ = timeout_at(deadline, self.pictures.wait_for(|(count, _)| *count >= self.expected)).await;
        self.expected = self.pictures.borrow().0;
    }

    pub(super) fn picture(&self) -> Option<Bytes> {
        self.pictures.borrow().1.clone()
    }
}
