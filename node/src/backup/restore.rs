//! Restores a backup into an empty data folder, as a cluster of one new node.
//!
//! The objects are restored first, and the node's own folders appear last. A failed or interrupted restore therefore
//! leaves no node that could be started, and the next attempt keeps the objects that are already in place.
//!
//! The original may still run, so the objects go to a new folder of the bucket, and the cluster awaits the takeover.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::Path;

use anyhow::{Context, anyhow, bail, ensure};
use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_api::ports::storage::Content;
use plenary_cluster::raft::create_store;
use plenary_directory::model::versions::FORMAT;
use plenary_directory::model::{NodeId, ObjectId, ObjectPlace, Timestamp};
use plenary_directory::state::State;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::manifest::{Entry, Manifest, Name};
use super::place::read_to_end;
use super::progress::Progress;
use super::repository::Repository;
use super::{CONCURRENT_OBJECTS, verify};
use crate::clock::now;
use crate::config::Config;
use crate::data_folder;
use crate::features::audit::keyring::KeyringFile;
use crate::link::{ClusterKeys, Identity};
use crate::membership::identity;
use crate::storage::{self, Amount, Backend};

/// The subfolder of the data folder in which the node's folders are prepared.
const STAGING: &str = "restoring";

/// The file in the data folder with the [`Destination`] of an unfinished restore.
const DESTINATION: &str = "restoring.json";

/// The first cluster version in which a restored cluster has its own folder, and can await the takeover.
const SEPARATE_SINCE: u8 = 7;

/// The node's folders, in the order in which they are moved into place.
const NODE_FOLDERS: [&str; 2] = ["raft", "identity"];

/// What to do if objects of the backup are missing or damaged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum OnMissing {
    Refuse,
    Continue,
}

/// Whether the operator has confirmed that the original is stopped for good.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Takeover {
    Awaited,
    Confirmed,
}

/// The result of a restore.
#[derive(Debug, Serialize)]
pub(crate) struct Restored {
    pub(crate) name: Name,
    /// The time of the restored state.
    pub(crate) time: Timestamp,
    /// The new node; `None` if the backup was refused because of its `faults`.
    pub(crate) node: Option<NodeId>,
    /// The objects that the backup needs.
    pub(crate) total: Amount,
    /// What is wrong with the objects that were not restored, one sentence each.
    pub(crate) faults: Vec<String>,
    /// The DNS names for which the backup has certificates.
    pub(crate) domains: Vec<String>,
    /// The folder with the objects, below `storage.bucket.prefix`; `None` without a bucket.
    pub(crate) bucket_folder: Option<String>,
    /// Whether the sweep would delete the objects in the bucket that are newer than the backup.
    pub(crate) sweeps_newer_objects: bool,
}

/// Where the objects go. The first attempt decides that for the later ones.
#[derive(Debug, Serialize, Deserialize)]
struct Destination {
    /// Follows the cluster's id in the name of the bucket's folder.
    suffix: u64,
    /// Whether the folder of objects on the disk was there before, and so may be the original's.
    shares_disk: bool,
}

impl Destination {
    fn obtain(config: &Config) -> anyhow::Result<Self> {
        let path = config.data_dir.join(DESTINATION);
        if let Some(earlier) = fs::read(&path).ok().and_then(|text| serde_json::from_slice(&text).ok()) {
            return Ok(earlier);
        }
        let new = Self { suffix: rand::random(), shares_disk: storage::folder(config.storage_parent()).exists() };
        fs::write(&path, serde_json::to_vec(&new)?).with_context(|| path.display().to_string())?;
        Ok(new)
    }
}

/// Restores a backup as the node that `config` describes.
pub(crate) async fn restore(
    repository: &Repository,
    name: Name,
    config: &Config,
    on_missing: OnMissing,
    takeover: Takeover,
    progress: &Progress,
) -> anyhow::Result<Restored> {
    check_folder(&config.data_dir)?;
    let (manifest, mut state) = repository.read_backup(name).await?;
    let keys = verify::keys(&manifest)?;
    let version = config.max_cluster_version.map_or(FORMAT, |held| held.clamp(1, FORMAT));
    let is_separate = version.max(state.cluster_version()) >= SEPARATE_SINCE;
    ensure!(
        is_separate || takeover == Takeover::Confirmed,
        "with `max_cluster_version` below {SEPARATE_SINCE}, the restored cluster uses the original's files and sends its \
         emails immediately: stop the original for good and add --take-over, or unset `max_cluster_version`"
    );
    let has_bucket = !config.storage.bucket.name.is_empty();
    let (cluster, destination) = (Uuid::from_u128(manifest.cluster), Destination::obtain(config)?);
    let original = storage::bucket_folder(&state, cluster);
    let folder = if is_separate { format!("{cluster}-{:016x}", destination.suffix) } else { original.clone() };
    let backend = backend(config, has_bucket, &folder)?;
    let spare = has_bucket.then(|| backend.sibling(&original));
    let faults = restore_objects(repository, &manifest, &backend, spare.as_ref(), progress).await?;
    let mut node = None;
    if faults.is_empty() || on_missing == OnMissing::Continue {
        let id = state.restore(config.control.listen, version, now()).map_err(|rejection| anyhow!("{rejection}"))?;
        if is_separate {
            state.separate(original, folder.clone(), destination.shares_disk.then_some(id));
        }
        if takeover == Takeover::Confirmed {
            state.take_over();
        }
        state.relocate_objects(|object| match (faults.contains_key(&object.id), has_bucket) {
            (true, _) => ObjectPlace::Nodes(Vec::new()),
            (false, true) => ObjectPlace::Bucket,
            (false, false) => ObjectPlace::Nodes(vec![id]),
        });
        let created = create_node(&config.data_dir, id, &state, &keys, &manifest.keyring).await;
        created.with_context(|| format!("the node can't be created in {}", config.data_dir.display()))?;
        node = Some(id);
    }
    let (time, total, faults) = (manifest.time, manifest.amount(), faults.into_values().collect());
    let domains = state.domains().map(|(name, _)| name.clone()).collect();
    let (bucket_folder, sweeps_newer_objects) =
        (has_bucket.then_some(folder), has_bucket && state.cluster_version() < 3);
    Ok(Restored { name, time, node, total, faults, domains, bucket_folder, sweeps_newer_objects })
}

fn check_folder(data_dir: &Path) -> anyhow::Result<()> {
    if let Some(found) = NODE_FOLDERS.into_iter().find(|name| data_dir.join(name).exists()) {
        bail!(
            "{} already has the folder `{found}` of a node, and a restore overwrites nothing: stop that node and move its \
             data away, or use another `data_dir`",
            data_dir.display()
        );
    }
    data_folder::prepare(data_dir)?;
    data_folder::check_user(data_dir)
}

/// The storage in which the restored node keeps new objects.
fn backend(config: &Config, has_bucket: bool, folder: &str) -> anyhow::Result<Backend> {
    if has_bucket {
        return Backend::in_bucket(&config.storage.bucket, folder).context("`storage.bucket`");
    }
    let parent = config.storage_parent();
    data_folder::make_writable(parent).map_err(|problem| anyhow!("`storage.folder`: {problem}"))?;
    Backend::on_disk(&storage::folder(parent)).context("`storage.folder`")
}

/// Copies the objects. Returns the faults of those that neither the backup nor the original's folder, `spare`, can provide.
async fn restore_objects(
    repository: &Repository,
    manifest: &Manifest,
    backend: &Backend,
    spare: Option<&Backend>,
    progress: &Progress,
) -> anyhow::Result<BTreeMap<ObjectId, String>> {
    progress.plan(manifest.amount());
    let results = stream::iter(&manifest.objects).map(|entry| async move {
        let read = restore_object(repository, entry, backend, spare, progress).await.with_context(|| {
            format!("{entry} can't be stored; when this is fixed, the same command continues the restore")
        })?;
        progress.finish_object();
        anyhow::Ok(read.err().map(|error| (entry.object.id, repository.object_fault(entry, &error))))
    });
    let results = results.buffer_unordered(CONCURRENT_OBJECTS);
    results.try_filter_map(|fault| std::future::ready(Ok(fault))).try_collect().await
}

/// Copies an object unless it is already there. The inner error is about the backup, the outer one about the storage.
async fn restore_object(
    repository: &Repository,
    entry: &Entry,
    backend: &Backend,
    spare: Option<&Backend>,
    progress: &Progress,
) -> anyhow::Result<io::Result<()>> {
    let (id, size) = (entry.object.id, entry.object.size);
    if let Ok(present) = backend.read(id, 0..size).await
        && read_to_end(entry.checked(present)).await.is_ok()
    {
        progress.add_bytes(size);
        return Ok(Ok(()));
    }
    let copied = match repository.read_object(entry).await {
        Ok(content) => store(entry, progress.count(content), backend).await?,
        Err(error) => Err(error),
    };
    if copied.is_err()
        && let Some(spare) = spare
        && let Ok(content) = spare.read(id, 0..size).await
    {
        return Ok(store(entry, entry.checked(content), backend).await?.or(copied));
    }
    Ok(copied)
}

async fn store(entry: &Entry, mut content: Content, backend: &Backend) -> anyhow::Result<io::Result<()>> {
    let mut writer = backend.write(entry.object.id, Some(entry.object.size))?;
    while let Some(part) = content.next().await {
        match part {
            Ok(part) => writer.write(&part).await?,
            Err(error) => return Ok(Err(error)),
        }
    }
    writer.finish().await?;
    Ok(Ok(()))
}

async fn create_node(
    data_dir: &Path,
    id: NodeId,
    state: &State,
    keys: &ClusterKeys,
    keyring: &[u8],
) -> anyhow::Result<()> {
    let staging = data_dir.join(STAGING);
    if staging.exists() {
        fs::remove_dir_all(&staging)?;
    }
    create_store(&staging.join("raft"), id, state).await?;
    // The restored cluster reuses the node ids that were assigned after the backup. With a new certificate authority,
    // surviving machines of the old cluster can't pass for these nodes, and the two clusters can't disturb each other.
    Identity::for_restored(keys, id, now())?.store(&identity::folder(&staging))?;
    KeyringFile::new(&staging).write(keyring)?;
    identity::mark_store_created(&staging)?;
    for name in NODE_FOLDERS {
        fs::rename(staging.join(name), data_dir.join(name))?;
    }
    fs::remove_dir(&staging)?;
    fs::remove_file(data_dir.join(DESTINATION))?;
    Ok(File::open(data_dir)?.sync_all()?)
}
