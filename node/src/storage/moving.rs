//! Moves objects from the nodes' disks to the bucket, while they are in use.
//!
//! Each object is uploaded, read back and compared with its hash. Only then does its record change, after which the
//! nodes delete their copies. The records say what is left, so an interrupted move continues where it stopped.

use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_directory::directory::ProposeError;
use plenary_directory::model::{NodeId, NodeStatus, ObjectId, ObjectPlace, StoredObject};
use plenary_directory::state::{Command, ObjectCommand, Rejection};
use tokio::task::yield_now;
use uuid::Uuid;

use super::backend::{Backend, Fault};
use super::jobs::Amount;
use super::records::{self, Task};
use super::replicator::{MAX_CONCURRENT_COPIES, Replicator};
use super::transfer;
use super::verifier::Verifier;
use super::writing::{RewriteError, rewrite};

/// The cluster version that has [`ObjectCommand::MoveToBucket`].
const NEEDED_VERSION: u8 = 3;

fn is_on_disks(object: &StoredObject) -> bool {
    object.place != ObjectPlace::Bucket
}

fn bucket_failed(fault: Fault) -> String {
    format!("`storage.bucket` has failed: {fault}; run the command again to continue")
}

async fn delete(bucket: &Backend, object: ObjectId) {
    if let Err(fault) = bucket.delete(object).await {
        tracing::warn!(%object, %fault, "could not delete a stored object; the sweep tries again");
    }
}

impl Replicator {
    /// Skips the objects that can't be read, and stops if the bucket or the directory fails.
    pub(super) async fn move_to_bucket(&self, bucket: &Verifier) -> Result<(), String> {
        let state = self.storage.directory.read_linearizable().await.map_err(|error| error.to_string())?;
        if state.cluster_version() < NEEDED_VERSION {
            return Err("not every node supports this yet: upgrade all nodes, and unset `max_cluster_version`".into());
        }
        let nodes: Vec<NodeId> =
            state.nodes().filter(|node| node.status == NodeStatus::Up).map(|node| node.id).collect();
        let total = records::compute(move || {
            Amount::of(state.objects().filter(|(.., object)| is_on_disks(object)).map(|(.., object)| object.size))
        });
        let total = total.await;
        self.storage.jobs.update(|status| status.total = total);
        self.check_access(&bucket.backend, nodes).await?;
        let (mut after, mut skipped) = (None, 0);
        loop {
            let step = records::step(&self.storage.directory.read_local(), after, is_on_disks);
            let Some((tasks, last)) = step else { break };
            let moves = stream::iter(tasks).map(|task| self.move_object(bucket, task));
            let are_gone: Vec<bool> = moves.buffer_unordered(MAX_CONCURRENT_COPIES).try_collect().await?;
            skipped += are_gone.into_iter().filter(|is_gone| !is_gone).count();
            after = Some(last);
            yield_now().await;
        }
        if skipped == 0 {
            return Ok(());
        }
        Err(format!(
            "{skipped} of the files could not be read (the log of the node names them): start any nodes that are \
             down, and run the command again"
        ))
    }

    /// Checks that the nodes can read what this one writes to the bucket. A node that can't would lose access to the
    /// moved files.
    async fn check_access(&self, bucket: &Backend, nodes: Vec<NodeId>) -> Result<(), String> {
        let probe = ObjectId::from_uuid(Uuid::now_v7());
        bucket.write(probe, Some(0)).map_err(bucket_failed)?.finish().await.map_err(bucket_failed)?;
        let checked = async {
            for node in nodes.into_iter().filter(|node| *node != self.storage.node) {
                let stream = self.storage.peers.open(node).await;
                let stream = stream.map_err(|error| format!("node {node} does not respond: {error}"))?;
                transfer::find_in_bucket(stream, probe).await.map_err(|fault| {
                    format!("node {node} can't read this bucket ({fault}): give all nodes the same `storage.bucket`")
                })?;
            }
            Ok(())
        };
        let checked = checked.await;
        delete(bucket, probe).await;
        checked
    }

    /// Returns false if the object stays on the disks because it can't be read.
    async fn move_object(&self, bucket: &Verifier, Task { meeting, file, object }: Task) -> Result<bool, String> {
        let storage = &self.storage;
        let current = || {
            let state = storage.directory.read_local();
            state.object(meeting, file).filter(|now| now.id == object.id && is_on_disks(now)).cloned()
        };
        let Some(object) = current() else { return Ok(true) };
        let upload = async {
            let content = storage.read_object(object.clone(), 0..object.size).await?;
            rewrite(&bucket.backend, &object, content, &self.throttle).await
        };
        match upload.await {
            Ok(()) => {}
            Err(RewriteError::Write(fault)) => return Err(bucket_failed(fault)),
            Err(RewriteError::Read(_)) if current().is_none() => return Ok(true),
            Err(RewriteError::Read(error)) => {
                tracing::warn!(object = %object.id, %meeting, error, "could not move a file to the bucket");
                return Ok(false);
            }
        }
        match bucket.verify(object.id, (&object).into(), None).await {
            Ok(_) => {}
            // The nodes also delete from the bucket when a file on the disks is deleted.
            Err(_) if current().is_none() => return Ok(true),
            Err(Fault::Damaged { .. }) => {
                return Err(bucket_failed(Fault::failed(format!("it has changed the content of {}", object.id))));
            }
            Err(fault @ (Fault::Full { .. } | Fault::Missing | Fault::Failed(_))) => return Err(bucket_failed(fault)),
        }
        let command = Command::Object(ObjectCommand::MoveToBucket { meeting, file, object: object.id });
        match storage.directory.propose(None, command).await {
            Ok(_) => storage.jobs.update(|status| status.done.add(object.size)),
            Err(ProposeError::Rejected(Rejection::ObjectNotFound)) => delete(&bucket.backend, object.id).await,
            // Keep the upload, since the command may have been applied although its response was lost.
            Err(error) => return Err(format!("{error}; run the command again to continue")),
        }
        Ok(true)
    }
}
