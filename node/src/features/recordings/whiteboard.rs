//! Captures the whiteboard that is shown in a recorded room. Reading elements and images takes too long for the loop
//! that receives packets, so that loop only gets the finished lines.

use std::time::Duration;

use futures_util::{Stream, StreamExt, stream};
use plenary_api::features::whiteboards::timeline::{Changes, Follower};
use plenary_directory::model::RecordingStatus;
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

use super::{Recorder, TICK, Task};

/// How long reading an image may delay the strokes that follow it.
const IMAGE_TIMEOUT: Duration = Duration::from_secs(3);

impl Recorder {
    /// The changes of the shown whiteboard while the recording is active. `now_ms` tells the time since its start.
    pub(super) fn follow_whiteboards(
        &self,
        task: Task,
        now_ms: impl Fn() -> u64 + Copy,
    ) -> impl Stream<Item = Changes> {
        let changes = stream::unfold(Follower::default(), move |follower| self.look(task, follower, now_ms));
        // The stream ends only after a panic, and its reader goes on polling it.
        changes.fuse()
    }

    async fn look(&self, task: Task, mut follower: Follower, now_ms: impl Fn() -> u64) -> Option<(Changes, Follower)> {
        let (state, recording) = loop {
            sleep(TICK).await;
            let state = self.directory.read_local();
            if let Some(recording) = task.find(&state).filter(|one| one.status == RecordingStatus::Active).cloned() {
                break (state, recording);
            }
        };
        let at_ms = now_ms();
        if Follower::shown(&state, &recording).is_none() {
            return Some((Changes::without_whiteboard(at_ms), follower));
        }
        let look = move || (follower.look(&state, &recording, at_ms), follower);
        let ((mut changes, image), mut follower) = spawn_blocking(look).await.ok()?;
        let Some(image) = image else { return Some((changes, follower)) };
        let Ok(Ok(content)) = timeout(IMAGE_TIMEOUT, self.read(&image.content.object, image.content.range())).await
        else {
            tracing::info!(recording = %task.recording, "could not record an image on a whiteboard; trying again");
            return Some((changes, follower));
        };
        let add = move || {
            follower.add_image(&mut changes, image, &content);
            (changes, follower)
        };
        spawn_blocking(add).await.ok()
    }
}
