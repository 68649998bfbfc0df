//! Finds the files that viewers request: playlists and segments on the holders, and captions on the encoder's node.

use std::collections::BTreeMap;
use std::future::ready;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use parking_lot::Mutex;
use plenary_directory::model::MeetingId;
use plenary_directory::state::StreamId;
use tokio::sync::OnceCell;
use tokio::time::{Instant, sleep, timeout};

use super::peers::Request;
use super::playlist::{self, Playlist};
use super::store::{self, holders};
use super::{Streamer, Task};

pub(super) const CAPTIONS: &str = "captions.json";

/// Nearly all viewers request a segment within this time.
const SEGMENT_LIFETIME: Duration = Duration::from_secs(5);

/// How long the files that change are reused. It adds to the viewers' delay.
const PLAYLIST_LIFETIME: Duration = Duration::from_millis(100);

/// How long a viewer waits for a silent holder, if another one can answer.
const PATIENCE: Duration = Duration::from_millis(250);

/// Recently read files with their expiry, by link and name. Without a CDN, it keeps the viewers away from other nodes.
#[derive(Default)]
pub(crate) struct FileCache(Mutex<BTreeMap<(u128, String), (Instant, CachedFile)>>);

type CachedFile = Arc<OnceCell<Option<Bytes>>>;

impl FileCache {
    pub(super) fn expire(&self) {
        let now = Instant::now();
        self.0.lock().retain(|_, (expiry, _)| *expiry > now);
    }
}

impl Streamer {
    pub(super) async fn read_file(&self, link: u128, meeting: MeetingId, name: String) -> Option<Bytes> {
        let expiry = Instant::now() + if name.ends_with(".ts") { SEGMENT_LIFETIME } else { PLAYLIST_LIFETIME };
        self.cache.expire();
        let key = (link, name);
        let file = Arc::clone(&self.cache.0.lock().entry(key.clone()).or_insert_with(|| (expiry, Arc::default())).1);
        let content = file.get_or_init(|| self.find_file(link, meeting, &key.1)).await.clone();
        if content.is_none() {
            self.cache.0.lock().remove(&key);
        }
        content
    }

    pub(super) async fn find_file(&self, link: u128, meeting: MeetingId, name: &str) -> Option<Bytes> {
        let state = self.directory.read_local();
        let running = state.stream(meeting);
        if name == CAPTIONS || state.cluster_version() < store::SINCE_VERSION {
            let path = format!("{}/{name}", Task::of(running?).prefix());
            return self.ask(running?.encoder.node, Request::File { link, path }, Vec::new()).await;
        }
        // Players that wait for the next stream cause no requests to other nodes.
        if running.is_none() && state.watch_link(meeting)?.ended_at? < self.clock.now().before(2 * store::LIFETIME) {
            return None;
        }
        let running = running.map(|stream| stream.id);
        if name.ends_with(".ts") {
            self.find_segment(link, meeting, name).await
        } else if name == "index.m3u8" {
            let stream = match running {
                Some(stream) => stream,
                None => self.newest_playlist(link, meeting, None, PATIENCE).await?.stream,
            };
            Some(playlist::index(Some(stream)).into())
        } else {
            let (stream, height) = playlist::parse_name(name)?;
            Some(self.newest_playlist(link, meeting, stream.or(running), PATIENCE).await?.render(height).into())
        }
    }

    /// Asks all holders, since any of them can have missed a segment. After the first playlist, the others get `patience`.
    pub(super) async fn newest_playlist(
        &self,
        link: u128,
        meeting: MeetingId,
        stream: Option<StreamId>,
        patience: Duration,
    ) -> Option<Playlist> {
        let holders = holders(&self.directory.read_local(), meeting);
        let answers = FuturesUnordered::from_iter(holders.into_iter().map(|node| self.playlist_of(node, link, stream)));
        let mut playlists = answers.filter_map(ready);
        let first = playlists.next().await?;
        let others: Vec<Playlist> = playlists.take_until(sleep(patience)).collect().await;
        others.into_iter().chain([first]).max_by_key(Playlist::version)
    }

    /// Asks one holder after the other, beginning with this node.
    async fn find_segment(&self, link: u128, meeting: MeetingId, name: &str) -> Option<Bytes> {
        let mut holders = holders(&self.directory.read_local(), meeting);
        holders.sort_by_key(|node| *node != self.node);
        let mut answers = FuturesUnordered::new();
        for node in holders {
            answers.push(self.ask(node, Request::Segment { link, name: name.to_owned() }, Vec::new()));
            if let Ok(Some(Some(segment))) = timeout(PATIENCE, answers.next()).await {
                return Some(segment);
            }
        }
        answers.filter_map(ready).next().await
    }

    pub(super) async fn read_here(&self, link: u128, path: &str) -> Option<Vec<u8>> {
        self.directory.read_local().watched_meeting(link)?;
        if is_public(path) { tokio::fs::read(self.settings.folder.join(path)).await.ok() } else { None }
    }
}

/// The folder also holds logs, which may repeat a stream key.
fn is_public(path: &str) -> bool {
    let is_plain =
        |name: &str| !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    let Some((folder, file)) = path.split_once('/') else { return false };
    let name = file.strip_suffix(".ts").or_else(|| file.strip_suffix(".m3u8"));
    is_plain(folder) && (file == CAPTIONS || name.is_some_and(is_plain))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_playlists_segments_and_captions_are_served() {
        for path in ["a-1/720p.m3u8", "a-1/a-1-360p-7.ts", "a-1/captions.json"] {
            assert!(is_public(path), "{path}");
        }
        for path in ["a-1/../b-1/720p.m3u8", "../x.ts", "/x.ts", "a-1/3/preset", "a-1/log", "a-1/7.ts.tmp", "x.ts"] {
            assert!(!is_public(path), "{path}");
        }
    }
}
