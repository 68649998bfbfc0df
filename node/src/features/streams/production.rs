//! Connects the parts of a running stream, and paces it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use futures_util::FutureExt;
use parking_lot::Mutex;
use plenary_api::features::streams::CaptionFeed;
use plenary_directory::state::{EncoderStatus, Stream, TargetStatus};
use tokio::sync::watch;
use tokio::task::coop::unconstrained;
use tokio::time::{Instant, sleep, sleep_until, timeout, timeout_at};
use tokio_util::task::AbortOnDropHandle;

use super::cast::Cast;
use super::encoder::{self, Encoder, Flv};
use super::files::CAPTIONS;
use super::slides::SlidePicture;
use super::store::SINCE_VERSION;
use super::studio::Studio;
use super::supervise::Progress;
use super::target::Target;
use super::workspace::Workspace;
use super::{Streamer, Task};
use crate::ffmpeg::ScratchFolder;
use crate::ffmpeg::layout::FRAME_RATE;
use crate::workers::tap::Tap;

/// The stream runs this far behind the call, which leaves time for retransmissions and for starting a decoder.
pub(super) const DELAY: Duration = Duration::from_millis(500);

/// How long a successor's start waits for the remaining holders, once one has sent the playlist.
const HOLDER_PATIENCE: Duration = Duration::from_millis(100);

/// How often consents, tracks, targets and captions are read from the directory.
const FOLLOW_FRAMES: u64 = 3;
pub(super) const FOLLOW_INTERVAL: Duration = Duration::from_millis(100);

/// How long after its time a frame still waits for its decoders, and how long it waits in any case.
const DECODING_MAX: Duration = Duration::from_millis(400);
const DECODING_MIN: Duration = Duration::from_millis(20);

/// A node that is this far behind, although it skips pictures, gives the stream up.
const LATENESS_MAX: Duration = Duration::from_secs(8);

impl Streamer {
    /// Returns when the stream was reassigned, or has stopped and its last segment is in the folder.
    pub(super) async fn produce(
        self: Arc<Self>,
        task: Task,
        progress: Arc<Mutex<Progress>>,
    ) -> anyhow::Result<ScratchFolder> {
        let (state, prefix) = (self.directory.read_local(), task.prefix());
        let scratch = ScratchFolder::new(&self.settings.folder.join(&prefix))?;
        let Some((stream, meeting)) = task.find(&state).zip(state.meeting(task.meeting)) else { return Ok(scratch) };
        let (started_at, tap) = (stream.started_at, self.taps.open(meeting.room));
        drop(state);
        let age_ms = self.earliest_age_ms(task).await.unwrap_or(0).max(self.clock.now().millis_since(started_at));
        let workspace = Workspace { folder: scratch.0.clone(), memory_bytes: self.settings.memory_bytes };
        let flv = Arc::new(Flv::default());
        let (encoder, output) = Encoder::start(&workspace, &prefix, age_ms).await.context("ffmpeg can't be started")?;
        let forward = async {
            // If the output ends, the next write fails and finds the cause.
            let _ = flv.forward(output).await;
            std::future::pending().await
        };
        let (drawn, slide) = watch::channel(None);
        tokio::select! {
            result = self.pace(task, tap, slide, &workspace, encoder) => result?,
            result = self.draw_slides(task, drawn) => result?,
            result = self.publish(task, &workspace, &flv, &progress) => result?,
            never = forward => never,
        }
        Ok(scratch)
    }

    /// Where a successor can continue the holders' playlist. The previous encoder's clock may be ahead of this node's.
    pub(super) async fn earliest_age_ms(&self, task: Task) -> Option<u64> {
        let link = {
            let state = self.directory.read_local();
            task.find(&state).filter(|stream| stream.is_reassigned && state.cluster_version() >= SINCE_VERSION)?;
            state.watch_link(task.meeting)?.secret.digest
        };
        let playlist = self.newest_playlist(link, task.meeting, Some(task.stream), HOLDER_PATIENCE);
        Some(encoder::age_ms_of(timeout(HOLDER_PATIENCE * 5, playlist).await.ok()??.successors_number()))
    }

    async fn pace(
        &self,
        task: Task,
        mut tap: Tap,
        slide: watch::Receiver<Option<SlidePicture>>,
        workspace: &Workspace,
        mut encoder: Encoder,
    ) -> anyhow::Result<()> {
        let start = Instant::now();
        let (mut studio, mut selected) = (Studio::new(workspace.clone(), start.into_std()), Vec::new());
        let mut cast = Cast::default();
        for frame in 0.. {
            let time_ms = frame * 1_000 / FRAME_RATE;
            let due = start + DELAY + Duration::from_millis(time_ms);
            if frame.is_multiple_of(FOLLOW_FRAMES) {
                let now_ms = u64::try_from(start.elapsed().as_millis())?;
                let until_ms = (frame + FOLLOW_FRAMES) * 1_000 / FRAME_RATE;
                studio.set_slide(slide.borrow().clone());
                let tracks = studio.follow(cast.update(&self.directory.read_local(), task, now_ms, until_ms), time_ms);
                if tracks != selected {
                    tap.select(tracks.clone());
                    selected = tracks;
                }
                if studio.poll_keyframe_request(time_ms) {
                    tap.request_keyframes();
                }
            }
            // Blank frames fill the last segment.
            if cast.is_over() && frame > 0 && frame.is_multiple_of(FRAME_RATE) {
                break;
            }
            sleep_until(due).await;
            while let Some(packet) = unconstrained(tap.next()).now_or_never().flatten() {
                studio.handle_packet(packet, time_ms)?;
            }
            let sound = studio.advance(time_ms)?;
            let picture = if has_picture(frame, due.elapsed()) {
                Some(studio.picture((due + DECODING_MAX).max(Instant::now() + DECODING_MIN)).await)
            } else {
                metrics::counter!("plenary_stream_skipped_frames_total").increment(1);
                None
            };
            let written = timeout_at(due + LATENESS_MAX, encoder.write(time_ms, picture.as_deref(), &sound)).await;
            if let Err(error) = written.context("its node is too busy to encode it")? {
                encoder.finish().await?;
                return Err(error.into());
            }
        }
        Ok(timeout(LATENESS_MAX, encoder.finish()).await.context("its node is too busy to encode it")??)
    }

    /// Keeps the captions and the targets current, and notices when the stream can be played. Returns after a
    /// reassignment.
    async fn publish(
        &self,
        task: Task,
        workspace: &Workspace,
        flv: &Arc<Flv>,
        progress: &Arc<Mutex<Progress>>,
    ) -> anyhow::Result<()> {
        let mut captions = CaptionFeed::new(&self.room_bus, &self.directory.read_local(), task.meeting);
        let (mut targets, mut is_live) = (BTreeMap::new(), false);
        loop {
            let state = self.directory.read_local();
            if task.has_stopped(&state) {
                // The targets get the last frames too.
                return std::future::pending().await;
            }
            let Some(stream) = task.find(&state) else { return Ok(()) };
            self.follow_targets(stream, &mut targets, workspace, flv, progress);
            // The playlists have the time of this machine, and not that of the cluster.
            if let Some(json) = captions.poll(&state, crate::clock::now()) {
                let draft = workspace.folder.join("captions.tmp");
                tokio::fs::write(&draft, json).await?;
                tokio::fs::rename(draft, workspace.folder.join(CAPTIONS)).await?;
            }
            if !is_live && encoder::is_playable(workspace).await {
                is_live = true;
                progress.lock().encoder.get_or_insert(EncoderStatus::Live);
            }
            sleep(FOLLOW_INTERVAL).await;
        }
    }

    fn follow_targets(
        &self,
        stream: &Stream,
        running: &mut BTreeMap<u32, AbortOnDropHandle<()>>,
        workspace: &Workspace,
        flv: &Arc<Flv>,
        progress: &Arc<Mutex<Progress>>,
    ) {
        let is_wanted = |id: &u32| stream.targets.iter().any(|target| target.id == *id);
        running.retain(|id, _| is_wanted(id));
        progress.lock().targets.retain(|id, _| is_wanted(id));
        for record in &stream.targets {
            running.entry(record.id).or_insert_with(|| {
                let (id, progress) = (record.id, Arc::clone(progress));
                let report = move |status| drop(progress.lock().targets.insert(id, status));
                let target = self.secrets.of_target(stream.id, record).map(|address| Target {
                    address,
                    rules: self.settings.rules.clone(),
                    workspace: workspace.clone(),
                    flv: Arc::clone(flv),
                });
                AbortOnDropHandle::new(tokio::runtime::Handle::current().spawn(async move {
                    match target {
                        Some(target) => target.run(report).await,
                        None => report(TargetStatus::Failed("its key can't be decrypted: add it again".to_owned())),
                    }
                }))
            });
        }
    }
}

/// An encoder that falls behind gets fewer pictures, so that the sound continues. Each segment still begins with one.
const fn has_picture(frame: u64, lateness: Duration) -> bool {
    frame.is_multiple_of(match lateness.as_millis() {
        0..500 => 1,
        500..1_000 => 3,
        _ => FRAME_RATE / 2,
    })
}
