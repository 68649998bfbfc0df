//! What a holder keeps in memory: the playlist and the recent segments of each stream.
//!
//! Viewers are served from the holders, so a playlist outlives its encoder. Everything is kept under the digest of the
//! watch link, so a revocation ends all access to it.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use plenary_directory::model::{MeetingId, NodeId, NodeStatus};
use plenary_directory::placement;
use plenary_directory::state::{State, Stream, StreamId};
use tokio::time::Instant;

use super::SIZES;
use super::playlist::{LISTED, Playlist};

/// The cluster version from which all nodes can be holders.
pub(super) const SINCE_VERSION: u8 = 5;

/// Even if the encoder's node is one of them, two others remain.
const HOLDERS: usize = 3;

/// RFC 8216 §6.2.2: a segment stays for its own duration and that of the playlist after it was last listed.
const KEPT_FILES: usize = (2 * LISTED + 1) * SIZES.len();

/// How long a holder waits for the encoder of a stopped stream, before it ends the playlist itself.
const END_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a stopped stream stays available.
pub(super) const LIFETIME: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(crate) struct Store(Mutex<Streams>);

type Streams = BTreeMap<(u128, StreamId), Held>;

struct Held {
    playlist: Playlist,
    files: VecDeque<(String, Bytes)>,
    /// Since when the stream has been neither running nor updated.
    idle_since: Option<Instant>,
    updated_at: Instant,
}

/// The nodes that keep a meeting's streams.
pub(super) fn holders(state: &State, meeting: MeetingId) -> Vec<NodeId> {
    let up = state.nodes().filter(|node| node.status == NodeStatus::Up);
    placement::for_meeting(meeting, "", up).into_iter().take(HOLDERS).map(|node| node.id).collect()
}

fn running(state: &State, link: u128, stream: StreamId) -> Option<&Stream> {
    state.stream(state.watched_meeting(link)?).filter(|one| one.id == stream)
}

impl Store {
    /// Takes a playlist with the files of its last segment, in any order and repeatedly. Returns whether it was accepted.
    pub(super) fn add(&self, state: &State, link: u128, playlist: Playlist, files: Vec<Bytes>) -> bool {
        let is_replaced = running(state, link, playlist.stream).is_some_and(|one| one.encoder.epoch > playlist.epoch());
        if is_replaced || state.watched_meeting(link).is_none() {
            return false;
        }
        let (mut streams, now) = (self.current(state), Instant::now());
        let new = || Held { playlist: playlist.clone(), files: VecDeque::new(), idle_since: None, updated_at: now };
        let held = streams.entry((link, playlist.stream)).or_insert_with(new);
        let is_newer = playlist.version() > held.playlist.version();
        if playlist.epoch() < held.playlist.epoch() || (is_newer && held.playlist.is_ended) {
            return false;
        }
        for (name, file) in playlist.last_files().zip(files) {
            held.files.retain(|(other, _)| *other != name);
            held.files.push_back((name, file));
        }
        held.files.drain(..held.files.len().saturating_sub(KEPT_FILES));
        if is_newer {
            (held.playlist, held.idle_since, held.updated_at) = (playlist, None, now);
        }
        true
    }

    /// The playlist of `stream`, or else of the link's latest stream.
    pub(super) fn playlist(&self, state: &State, link: u128, stream: Option<StreamId>) -> Option<Playlist> {
        let streams = self.current(state);
        let (_, held) = streams.iter().rfind(|((of, id), _)| *of == link && stream.is_none_or(|one| one == *id))?;
        Some(held.playlist.clone())
    }

    pub(super) fn segment(&self, state: &State, link: u128, name: &str) -> Option<Bytes> {
        let streams = self.current(state);
        let mut files = streams.iter().filter(|((of, _), _)| *of == link).flat_map(|(_, held)| &held.files);
        files.find(|(other, _)| other == name).map(|(_, file)| file.clone())
    }

    /// Frees what has expired, and notices stops, even if nobody watches.
    pub(super) fn expire(&self, state: &State) {
        drop(self.current(state));
    }

    /// Forgets the streams whose encoder is silent. Without a quorum, this node would miss their stop or revocation.
    pub(super) fn expire_silent(&self) {
        self.0.lock().retain(|_, held| held.updated_at.elapsed() < END_TIMEOUT);
    }

    fn current(&self, state: &State) -> MutexGuard<'_, Streams> {
        let (mut streams, now) = (self.0.lock(), Instant::now());
        streams.retain(|(link, stream), held| {
            held.idle_since = running(state, *link, *stream).is_none().then(|| held.idle_since.unwrap_or(now));
            let idle = held.idle_since.map_or(Duration::ZERO, |since| now - since);
            held.playlist.is_ended |= idle >= END_TIMEOUT;
            idle < LIFETIME && state.watched_meeting(*link).is_some()
        });
        streams
    }
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use super::super::tests::cluster::{Cluster, LINK, NODES};
    use super::super::tests::playlist;
    use super::*;

    fn add(store: &Store, cluster: &Cluster, epoch: u64, numbers: Range<u64>) -> bool {
        store.add(&cluster.state(), LINK, playlist(epoch, numbers), vec![Bytes::new(); SIZES.len()])
    }

    /// Whether the playlist has ended after a further wait; `None` if it is gone.
    fn has_ended_after(store: &Store, cluster: &Cluster, wait: Duration) -> Option<bool> {
        store.expire(&cluster.state());
        store.0.lock().values_mut().filter_map(|held| held.idle_since.as_mut()).for_each(|since| *since -= wait);
        store.playlist(&cluster.state(), LINK, None).map(|playlist| playlist.is_ended)
    }

    #[tokio::test]
    async fn an_interrupted_stream_is_kept_and_an_abandoned_one_ends_and_expires() {
        let ((cluster, _folders), store) = (Cluster::of_three(5).await, Store::default());
        let epoch = cluster.stream().encoder.epoch;
        assert!(add(&store, &cluster, epoch, 1..2));
        assert_eq!(has_ended_after(&store, &cluster, LIFETIME), Some(false));
        cluster.stop().await;
        assert_eq!(has_ended_after(&store, &cluster, Duration::ZERO), Some(false));
        assert_eq!(has_ended_after(&store, &cluster, END_TIMEOUT), Some(true));
        assert!(!add(&store, &cluster, epoch, 1..3), "nothing follows the end");
        assert_eq!(has_ended_after(&store, &cluster, LIFETIME), None);
    }

    #[tokio::test]
    async fn without_a_quorum_only_a_stream_that_is_updated_is_kept() {
        let ((cluster, _folders), store) = (Cluster::of_three(5).await, Store::default());
        assert!(add(&store, &cluster, cluster.stream().encoder.epoch, 1..2));
        for (silence, is_kept) in [(Duration::ZERO, true), (END_TIMEOUT, false)] {
            store.0.lock().values_mut().for_each(|held| held.updated_at -= silence);
            store.expire_silent();
            assert_eq!(store.playlist(&cluster.state(), LINK, None).is_some(), is_kept);
        }
    }

    #[tokio::test]
    async fn a_replaced_encoder_is_refused_even_after_the_stop() {
        let ((cluster, _folders), store) = (Cluster::of_three(5).await, Store::default());
        let old = cluster.stream().encoder.epoch;
        cluster.assign(NODES[1]).await;
        assert!(add(&store, &cluster, cluster.stream().encoder.epoch, 9..10));
        cluster.stop().await;
        assert!(!add(&store, &cluster, old, 1..20));
    }

    #[tokio::test]
    async fn segments_outlast_their_playlist_and_may_arrive_late() {
        let ((cluster, _folders), store) = (Cluster::of_three(5).await, Store::default());
        let (state, epoch) = (cluster.state(), cluster.stream().encoder.epoch);
        assert!((1..29).chain([30, 29, 29]).all(|last| add(&store, &cluster, epoch, 1..last + 1)));
        assert_eq!(store.playlist(&state, LINK, None).unwrap().version(), playlist(epoch, 1..31).version());
        let is_kept = |last: &u64| {
            playlist(epoch, 1..last + 1).last_files().all(|name| store.segment(&state, LINK, &name).is_some())
        };
        assert!((1..31).filter(is_kept).eq(6..31));
    }

    #[tokio::test]
    async fn neither_a_revoked_link_nor_the_next_one_reaches_what_was_held() {
        let ((cluster, _folders), store) = (Cluster::of_three(5).await, Store::default());
        let epoch = cluster.stream().encoder.epoch;
        let name = playlist(epoch, 1..2).last_files().next().unwrap();
        assert!(add(&store, &cluster, epoch, 1..2) && store.segment(&cluster.state(), LINK, &name).is_some());
        cluster.replace_link(1).await;
        assert!(!add(&store, &cluster, epoch, 1..3));
        for link in [LINK, 1] {
            assert!(store.playlist(&cluster.state(), link, None).is_none());
            assert!(store.segment(&cluster.state(), link, &name).is_none());
        }
    }
}
