//! A repository: the backups of one cluster at one place.
//!
//! ```text
//! repository.json        the format, the cluster's id, and the parameters of the encryption; never encrypted
//! longest-pause          milliseconds between two backups that a prune has seen; optional, never encrypted
//! backups/<name>         | length: u64 LE | record: manifest | the state, as a snapshot |
//! objects/<xx>/<id>      the content of an object; all backups share these files
//! locks/                 see `lock`
//! ```
//!
//! Records have checksums, and the manifest has the hash of each object, so damage is detected without encryption too.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};

use anyhow::{Context, anyhow, bail, ensure};
use futures_util::StreamExt;
use plenary_api::ports::storage::Content;
use plenary_cluster::raft::read_state;
use plenary_directory::model::ObjectId;
use plenary_directory::record::{RecordError, decode, encode};
use plenary_directory::state::State;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncReadExt};
use tokio_util::io::StreamReader;
use uuid::Uuid;

use super::encryption::{Key, Parameters, encrypted_size};
use super::lock::{self, Mode};
use super::manifest::{Entry, Manifest, Name};
use super::passphrase::Passphrase;
use super::place::{Place, WriteError, content_of, read_all};

/// The version of the layout above.
const LAYOUT: u32 = 1;

const DESCRIPTION: &str = "repository.json";
const LONGEST_PAUSE: &str = "longest-pause";
const BACKUPS: &str = "backups";
const OBJECTS: &str = "objects";

/// The content of `repository.json`.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Description {
    layout: u32,
    cluster: Uuid,
    encryption: Option<Parameters>,
}

/// An opened repository.
pub(crate) struct Repository {
    pub(crate) place: Place,
    cluster: Uuid,
    key: Option<Key>,
}

impl Repository {
    /// Opens an existing repository.
    pub(crate) async fn open(place: Place, passphrase: Option<&Passphrase>) -> anyhow::Result<Self> {
        let Some(Description { cluster, encryption, .. }) = read_description(&place).await? else {
            ensure!(
                place.list(BACKUPS).await?.is_empty(),
                "{place}/{DESCRIPTION} is missing: copy it from the original"
            );
            bail!("there is no backup in {place}: name the folder or prefix that has {DESCRIPTION}");
        };
        let key = match (encryption, passphrase) {
            (Some(parameters), Some(passphrase)) => {
                Some(Key::open(passphrase, &parameters).with_context(|| format!("{place}/{DESCRIPTION}"))?)
            }
            (Some(_), None) => bail!("the backups in {place} are encrypted: add --passphrase-file"),
            (None, Some(_)) => bail!(
                "the backups in {place} are not encrypted: omit --passphrase-file, or start encrypted backups in an \
                 empty folder or prefix"
            ),
            (None, None) => None,
        };
        Ok(Self { place, cluster, key })
    }

    /// Opens the repository of a cluster, and creates it if the place is empty.
    pub(super) async fn open_or_create(
        place: Place,
        passphrase: Option<&Passphrase>,
        cluster: Uuid,
    ) -> anyhow::Result<Self> {
        if read_description(&place).await?.is_none() {
            create(&place, passphrase, cluster).await?;
        }
        let repository = Self::open(place, passphrase).await?;
        ensure!(
            repository.cluster == cluster,
            "{} has the backups of another cluster: use an empty folder or prefix for this one",
            repository.place
        );
        Ok(repository)
    }

    /// The names of all backups, oldest first.
    pub(crate) async fn names(&self) -> anyhow::Result<Vec<Name>> {
        let files = self.place.list(BACKUPS).await?;
        let mut names: Vec<Name> = files.iter().filter_map(|file| file.location.filename()?.parse().ok()).collect();
        names.sort_unstable();
        Ok(names)
    }

    /// The backup `wanted`, or else the newest one.
    pub(crate) async fn select(&self, wanted: Option<Name>) -> anyhow::Result<Name> {
        let newest = async || self.names().await.map(|names| names.last().copied());
        let name = if wanted.is_some() { wanted } else { newest().await? };
        name.with_context(|| format!("{}/{BACKUPS} is empty or missing: no backup has finished here", self.place))
    }

    /// Writes the file of a backup, which makes the backup visible.
    pub(super) async fn write_backup(&self, manifest: &Manifest, state: Content) -> anyhow::Result<Name> {
        let (name, record) = (Name(manifest.time), encode(manifest));
        let length = content_of((record.len() as u64).to_le_bytes().to_vec());
        self.write(&backup_file(name), length.chain(content_of(record)).chain(state).boxed(), 0).await?;
        Ok(name)
    }

    /// Reads the manifest of a backup, without the state that follows it.
    pub(crate) async fn read_manifest(&self, name: Name) -> anyhow::Result<Manifest> {
        let file = backup_file(name);
        let read = async { manifest_from(&mut StreamReader::new(self.read(&file).await?)).await };
        read.await.map_err(|error| anyhow!(self.fault(&file, &error)))
    }

    pub(super) async fn read_backup(&self, name: Name) -> anyhow::Result<(Manifest, State)> {
        let file = backup_file(name);
        let read = async {
            let bytes = read_all(self.read(&file).await?).await?;
            let mut rest = bytes.as_slice();
            let manifest = manifest_from(&mut rest).await?;
            let state = read_state(rest).map_err(|error| io::Error::new(ErrorKind::InvalidData, error))?;
            Ok((manifest, state))
        };
        let (manifest, state): (Manifest, State) = read.await.map_err(|error| anyhow!(self.fault(&file, &error)))?;
        ensure!(
            manifest.cluster == self.cluster.as_u128(),
            "{}/{DESCRIPTION} is damaged, or {file} belongs to another cluster",
            self.place
        );
        Ok((manifest, state))
    }

    pub(super) async fn delete_backup(&self, name: Name) -> anyhow::Result<()> {
        self.place.delete(&backup_file(name)).await
    }

    /// The longest pause between backups that a prune has recorded, in milliseconds. A damaged record counts as none,
    /// which only makes the next prune more careful.
    pub(super) async fn longest_pause(&self) -> anyhow::Result<i64> {
        let text = match async { read_all(self.place.read(LONGEST_PAUSE).await?).await }.await {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(0),
            read => read.with_context(|| format!("{}/{LONGEST_PAUSE} can't be read", self.place))?,
        };
        Ok(serde_json::from_slice(&text).unwrap_or(0))
    }

    pub(super) async fn record_longest_pause(&self, millis: i64) -> anyhow::Result<()> {
        Ok(self.place.write(LONGEST_PAUSE, content_of(format!("{millis}\n").into_bytes()), 0).await?)
    }

    /// All objects, each with the size of its file.
    pub(super) async fn objects(&self) -> anyhow::Result<BTreeMap<ObjectId, u64>> {
        let files = self.place.list(OBJECTS).await?;
        let objects = files.iter().filter_map(|file| {
            let id = ObjectId::from_uuid(Uuid::try_parse(file.location.filename()?).ok()?);
            (file.location.as_ref() == object_file(id)).then_some((id, file.size))
        });
        Ok(objects.collect())
    }

    /// The size of an object's file.
    pub(super) const fn file_size(&self, entry: &Entry) -> u64 {
        if self.key.is_some() { encrypted_size(entry.object.size) } else { entry.object.size }
    }

    /// Stores an object, unless `content` differs from its hash.
    pub(super) async fn write_object(&self, entry: &Entry, content: Content) -> Result<(), WriteError> {
        self.write(&object_file(entry.object.id), entry.checked(content), entry.object.size).await
    }

    /// Reads an object. If the file is damaged, the content ends with an error.
    pub(super) async fn read_object(&self, entry: &Entry) -> io::Result<Content> {
        Ok(entry.checked(self.read(&object_file(entry.object.id)).await?))
    }

    pub(super) async fn delete_object(&self, id: ObjectId) -> anyhow::Result<()> {
        self.place.delete(&object_file(id)).await
    }

    /// Deletes the unfinished files of killed backups. The caller must hold an exclusive lock.
    pub(super) fn remove_unfinished(&self) -> anyhow::Result<()> {
        [BACKUPS, OBJECTS].into_iter().try_for_each(|folder| self.place.remove_unfinished(folder))
    }

    /// Says what is wrong with an object that can't be read.
    pub(super) fn object_fault(&self, entry: &Entry, error: &io::Error) -> String {
        format!("{} (it holds {entry})", self.fault(&object_file(entry.object.id), error))
    }

    fn fault(&self, file: &str, error: &io::Error) -> String {
        let (place, kind) = (&self.place, error.kind());
        if kind == ErrorKind::NotFound {
            format!("{place}/{file} is missing")
        } else if matches!(kind, ErrorKind::InvalidData | ErrorKind::UnexpectedEof) {
            format!("{place}/{file} is damaged: {error}")
        } else {
            format!("{place}/{file} can't be read: {error}")
        }
    }

    async fn write(&self, file: &str, content: Content, size: u64) -> Result<(), WriteError> {
        let content = match &self.key {
            Some(key) => key.encrypt(file, content).map_err(|error| WriteError::Place(error.into()))?,
            None => content,
        };
        self.place.write(file, content, size).await
    }

    async fn read(&self, file: &str) -> io::Result<Content> {
        let content = self.place.read(file).await?;
        match &self.key {
            Some(key) => key.decrypt(file, content).await,
            None => Ok(content),
        }
    }
}

/// Creates a repository. The place must be empty, because a prune could delete other files, such as a node's objects.
async fn create(place: &Place, passphrase: Option<&Passphrase>, cluster: Uuid) -> anyhow::Result<()> {
    let is_harmless = |name: &&String| name.starts_with('.') || ["lost+found", lock::FOLDER].contains(&name.as_str());
    if let Some(other) = place.top_level().await?.iter().find(|name| !is_harmless(name)) {
        bail!("{place} contains {other}, but no {DESCRIPTION}: use an empty folder or prefix for backups");
    }
    let encryption = passphrase.map(Key::create).transpose()?.map(|(_, parameters)| parameters);
    let text = serde_json::to_vec(&Description { layout: LAYOUT, cluster, encryption })?;
    // Without the lock, two first backups could choose different salts.
    let write = async {
        if read_description(place).await?.is_none() {
            place.write(DESCRIPTION, content_of(text), 0).await?;
        }
        Ok(())
    };
    lock::hold(place, Mode::Exclusive, write).await
}

async fn read_description(place: &Place) -> anyhow::Result<Option<Description>> {
    let text = match async { read_all(place.read(DESCRIPTION).await?).await }.await {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        read => read.with_context(|| format!("{place}/{DESCRIPTION} can't be read"))?,
    };
    let layout = serde_json::from_slice::<serde_json::Value>(&text).ok().and_then(|fields| fields["layout"].as_u64());
    ensure!(layout <= Some(LAYOUT.into()), "{place} was written by a newer version of Plenary: use that version");
    let damaged = || format!("{place}/{DESCRIPTION} is damaged");
    let description: Description = serde_json::from_slice(&text).with_context(damaged)?;
    ensure!(description.layout == LAYOUT, damaged());
    Ok(Some(description))
}

async fn manifest_from(from: &mut (impl AsyncRead + Unpin)) -> io::Result<Manifest> {
    let (length, mut record) = (from.read_u64_le().await?, Vec::new());
    from.take(length).read_to_end(&mut record).await?;
    decode(&record).map_err(|error| {
        let hint =
            if matches!(error, RecordError::Version(_)) { "; a newer version of Plenary may read it" } else { "" };
        io::Error::new(ErrorKind::InvalidData, format!("{error}{hint}"))
    })
}

fn backup_file(name: Name) -> String {
    format!("{BACKUPS}/{name}")
}

/// The end of an id is random, which spreads the objects evenly over the folders.
fn object_file(id: ObjectId) -> String {
    let name = id.uuid().as_simple().to_string();
    format!("{OBJECTS}/{}/{name}", &name[name.len() - 2..])
}
