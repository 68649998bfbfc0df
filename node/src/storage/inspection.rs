//! Finds out which of the recorded copies really exist, quickly enough for an operator who waits. What does not fit into
//! that time is left to the sweep, and the content is left to reads and the scrub.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::TryStreamExt;
use futures_util::future::join_all;
use plenary_directory::model::{MeetingId, NodeId, NodeStatus, ObjectId, ObjectPlace};
use plenary_directory::state::State;
use tokio::join;
use tokio::time::{Instant, timeout};

use super::backend::Fault;
use super::findings::BATCH_MAX;
use super::records::compute;
use super::survey::{Observed, Survey};
use super::{ObjectStorage, transfer};

/// How long a node looks for its files on its disk.
const DISK_TIME: Duration = Duration::from_secs(1);

/// How long the other nodes and the bucket have to respond.
const ASK_TIMEOUT: Duration = Duration::from_secs(2);

impl ObjectStorage {
    /// Surveys all objects, or those of one meeting, as if the nodes in `without` were removed. This needs no quorum.
    pub(crate) async fn survey(&self, meeting: Option<MeetingId>, without: Vec<NodeId>) -> Survey {
        let state = self.directory.read_local();
        let up = state.nodes().filter(|node| node.status == NodeStatus::Up && node.id != self.node);
        let others: Vec<NodeId> = up.map(|node| node.id).collect();
        let answers = join_all(others.iter().map(|node| self.inspect_other(*node)));
        let (mut own, answers, absent) =
            join!(self.inspect(), answers, timeout(ASK_TIMEOUT, self.absent_from_bucket()));
        own.extend(absent.ok().flatten().unwrap_or_default());
        let mut observed = Observed { unreadable: BTreeMap::from([(self.node, own)]), silent: Vec::new(), without };
        for (node, answer) in others.into_iter().zip(answers) {
            if let Some(objects) = answer {
                observed.unreadable.insert(node, objects);
            } else if !self.directory.status().quorum {
                // Without a quorum, nobody declares a node down.
                observed.silent.push(node);
            }
        }
        // Use a newer state, which lacks the copies that were deleted on purpose meanwhile.
        let (state, max_copies) = (self.directory.read_local(), self.max_copies);
        compute(move || Survey::new(&state, meeting, &observed, max_copies)).await
    }

    /// The objects that this node knows to be missing or damaged, on its disk or in the bucket.
    pub(super) async fn inspect(&self) -> BTreeSet<ObjectId> {
        let (state, node, disk) = (self.directory.read_local(), self.node, self.disk.backend.clone());
        let until = Instant::now() + DISK_TIME;
        let missing: Vec<ObjectId> = compute(move || {
            let held = state.objects().map(|(.., object)| object).filter(|object| object.place.nodes().contains(&node));
            let checked = held.take_while(|_| Instant::now() < until);
            checked.filter(|object| disk.lacks(object.id, object.size)).map(|object| object.id).collect()
        })
        .await;
        missing.iter().for_each(|object| self.findings.report(*object, &Fault::Missing));
        self.findings.unreadable().into_iter().chain(missing).take(BATCH_MAX).collect()
    }

    async fn inspect_other(&self, node: NodeId) -> Option<BTreeSet<ObjectId>> {
        let asked = async { transfer::inspect(self.peers.open(node).await.ok()?).await.ok() };
        timeout(ASK_TIMEOUT, asked).await.ok()?
    }

    /// `None` if the bucket can't be listed.
    async fn absent_from_bucket(&self) -> Option<BTreeSet<ObjectId>> {
        let bucket = &self.bucket.as_ref()?.backend;
        let mut absent = in_bucket(self.directory.read_local()).await;
        let mut all = bucket.list();
        while !absent.is_empty() {
            let Some(found) = all.try_next().await.ok()? else { break };
            if !found.is_checksums {
                absent.remove(&found.id);
            }
        }
        Some(absent)
    }
}

/// The objects that the bucket should have.
pub(super) async fn in_bucket(state: Arc<State>) -> BTreeSet<ObjectId> {
    compute(move || {
        state.objects().filter(|(.., one)| one.place == ObjectPlace::Bucket).map(|(.., one)| one.id).collect()
    })
    .await
}
