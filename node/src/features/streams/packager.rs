//! Takes the finished segments from ffmpeg's folder, and sends each with the new playlist to the holders.
//!
//! **Invariant:** viewers get a segment only after a node other than the encoder's has it, if another one is up. So a
//! successor finds every number that a player has seen.

use std::convert::Infallible;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::playlist::{Playlist, Segment, Version, parse_segments};
use super::store::{SINCE_VERSION, holders};
use super::{SIZES, Streamer, Task};

/// It adds to the viewers' delay.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Holders read a whole segment before they refuse it.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// How long a successor waits for the remaining holders, once one has sent the playlist.
const HANDOVER_PATIENCE: Duration = Duration::from_secs(1);

/// After this time, the end of the playlist is left to the holders.
const FINISH_TIMEOUT: Duration = Duration::from_secs(4);

/// Its methods can be cancelled at any point, since holders accept a playlist twice.
pub(super) struct Packager {
    streamer: Arc<Streamer>,
    task: Task,
    folder: PathBuf,
    is_successor: bool,
    /// The digest of the watch link, and the last playlist that was accepted for it.
    listed: Option<(u128, Playlist)>,
    /// Each returns what was accepted. Slow ones continue while the next segment is sent.
    sends: JoinSet<Option<(u128, Version)>>,
}

impl Packager {
    pub(super) fn new(streamer: Arc<Streamer>, task: Task) -> Self {
        let folder = streamer.settings.folder.join(task.prefix());
        let is_successor = task.find(&streamer.directory.read_local()).is_some_and(|stream| stream.is_reassigned);
        Self { streamer, task, folder, is_successor, listed: None, sends: JoinSet::new() }
    }

    pub(super) async fn run(&mut self) -> Infallible {
        loop {
            self.send_new_segments().await;
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Sends the last segments of a stopped stream, and ends its playlist.
    pub(super) async fn finish(mut self) {
        let finish = async {
            while self.send_new_segments().await.is_none() && self.listed.is_some() && self.has_link() {
                sleep(POLL_INTERVAL).await;
            }
            let (link, mut playlist) = self.listed.take()?;
            playlist.is_ended = true;
            self.send(link, playlist, Vec::new()).await;
            while self.sends.join_next().await.is_some() {}
            Some(())
        };
        let _ = timeout(FINISH_TIMEOUT, finish).await;
    }

    /// Returns `None` if something is left for the next attempt.
    pub(super) async fn send_new_segments(&mut self) -> Option<()> {
        let state = self.streamer.directory.read_local();
        let link =
            state.watch_link(self.task.meeting).filter(|_| state.cluster_version() >= SINCE_VERSION)?.secret.digest;
        self.listed.take_if(|(listed, _)| *listed != link);
        let text = tokio::fs::read_to_string(self.folder.join(format!("{}p.m3u8", SIZES[0].0))).await.ok()?;
        for segment in parse_segments(&text, self.task.epoch) {
            let mut playlist = match &self.listed {
                Some((_, listed)) if !listed.precedes(&segment) => continue,
                Some((_, listed)) => listed.clone(),
                None => self.first_playlist(link, &segment).await,
            };
            if playlist.precedes(&segment) {
                let files = self.read(&segment).await?;
                playlist.push(segment);
                if self.send(link, playlist.clone(), files).await.is_none() {
                    sleep(RETRY_INTERVAL).await;
                    return None;
                }
            }
            self.listed = Some((link, playlist));
        }
        Some(())
    }

    fn has_link(&self) -> bool {
        self.streamer.directory.read_local().watch_link(self.task.meeting).is_some()
    }

    /// The playlist of the previous encoder, if a holder has it.
    async fn first_playlist(&self, link: u128, first: &Segment) -> Playlist {
        let Task { meeting, stream, .. } = self.task;
        let previous = if self.is_successor {
            self.streamer.newest_playlist(link, meeting, Some(stream), HANDOVER_PATIENCE).await
        } else {
            None
        };
        previous.filter(|one| !one.is_ended).unwrap_or_else(|| Playlist::new(stream, first.number))
    }

    /// ffmpeg gives each file its name once it is complete.
    async fn read(&self, segment: &Segment) -> Option<Vec<Bytes>> {
        let mut files = Vec::new();
        for (height, _) in SIZES {
            files.push(tokio::fs::read(self.folder.join(segment.file(self.task.stream, height))).await.ok()?.into());
        }
        Some(files)
    }

    /// Waits only for the first acceptance, so that a dead holder delays nothing.
    async fn send(&mut self, link: u128, playlist: Playlist, files: Vec<Bytes>) -> Option<()> {
        let (state, sent) = (self.streamer.directory.read_local(), (link, playlist.version()));
        let (own, others): (Vec<_>, Vec<_>) =
            holders(&state, self.task.meeting).into_iter().partition(|node| *node == self.streamer.node);
        for node in others.iter().copied() {
            let (streamer, playlist, files) = (Arc::clone(&self.streamer), playlist.clone(), files.clone());
            self.sends.spawn(async move { streamer.store_on(node, link, playlist, files).await.then_some(sent) });
        }
        while !others.is_empty() && self.sends.join_next().await?.ok().flatten() != Some(sent) {}
        if !own.is_empty() {
            self.streamer.store.add(&state, link, playlist, files);
        }
        Some(())
    }
}
