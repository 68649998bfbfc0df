//! Reads playlists, segments and captions. They are only on the disk of the encoder's node.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use plenary_directory::model::NodeId;
use plenary_directory::state::StreamId;
use tokio::sync::OnceCell;
use tokio::time::Instant;

use super::Streamer;
use super::peers::Request;

pub(super) const CAPTIONS: &str = "captions.json";

/// Nearly all viewers request a segment within this time.
const SEGMENT_LIFETIME: Duration = Duration::from_secs(5);

/// How long the files that change are reused. It adds to the viewers' delay.
const PLAYLIST_LIFETIME: Duration = Duration::from_millis(100);

/// Recently read files with their expiry. Without a CDN, it keeps the viewers of all nodes away from the encoder's node.
#[derive(Default)]
pub(crate) struct FileCache(Mutex<BTreeMap<String, (Instant, CachedFile)>>);

type CachedFile = Arc<OnceCell<Option<Bytes>>>;

impl FileCache {
    pub(super) fn expire(&self) {
        let now = Instant::now();
        self.0.lock().retain(|_, (expiry, _)| *expiry > now);
    }
}

/// Names the folder of an assignment, and begins the names of its segments, so that no URL is ever reused.
pub(super) fn prefix(stream: StreamId, epoch: u64) -> String {
    format!("{}-{epoch}", stream.uuid().simple())
}

impl Streamer {
    pub(super) async fn read_file(&self, node: NodeId, link: u128, path: String) -> Option<Bytes> {
        let expiry = Instant::now() + if path.ends_with(".ts") { SEGMENT_LIFETIME } else { PLAYLIST_LIFETIME };
        self.cache.expire();
        let file = Arc::clone(&self.cache.0.lock().entry(path.clone()).or_insert_with(|| (expiry, Arc::default())).1);
        let content = file.get_or_init(|| self.ask(node, Request::File { link, path: path.clone() })).await.clone();
        if content.is_none() {
            self.cache.0.lock().remove(&path);
        }
        content
    }

    pub(super) async fn read_here(&self, link: u128, path: &str) -> Option<Vec<u8>> {
        self.directory.read_local().watched_meeting(link)?;
        if is_public(path) { tokio::fs::read(self.settings.folder.join(path)).await.ok() } else { None }
    }
}

/// The folder also holds logs, and stream keys for a moment.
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
