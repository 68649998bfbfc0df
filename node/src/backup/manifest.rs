//! The manifest of a backup: its keys, and the objects that its state refers to.

use std::{fmt, io};

use aws_lc_rs::digest::{Context, SHA256};
use chrono::{DateTime, NaiveDateTime, Utc};
use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_api::ports::storage::Content;
use plenary_directory::format::struct_layout;
use plenary_directory::model::{FileId, MeetingId, ObjectId, StoredObject, Timestamp};
use plenary_directory::state::is_archive_file;

use crate::storage::Amount;

/// The format of a backup's name. It is a time in UTC, without colons because some file systems refuse them.
const NAME_FORMAT: &str = "%Y-%m-%dT%H-%M-%S%.3fZ";

/// Everything in a backup besides the state and the content of the objects.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Manifest {
    /// The cluster's id.
    pub(super) cluster: u128,
    /// The cluster's time when the state was read.
    pub(crate) time: Timestamp,
    /// The release of the node that was backed up.
    pub(crate) release: String,
    /// The cluster's secrets and certificate authority, as JSON.
    pub(super) keys: String,
    /// The keyring of the audit trail.
    pub(super) keyring: Vec<u8>,
    pub(super) objects: Vec<Entry>,
    /// The objects that no node could read.
    pub(crate) missing: Vec<ObjectId>,
}

/// An object, and the file that it belongs to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Entry {
    pub(super) meeting: MeetingId,
    pub(super) file: FileId,
    pub(super) object: StoredObject,
}

struct_layout!(Manifest { cluster, time, release, keys, keyring, objects, missing });
struct_layout!(Entry { meeting, file, object });

impl Manifest {
    /// The objects that the backup needs.
    pub(crate) fn amount(&self) -> Amount {
        amount(&self.objects)
    }
}

pub(super) fn amount<'e>(entries: impl IntoIterator<Item = &'e Entry>) -> Amount {
    Amount::of(entries.into_iter().map(|entry| entry.object.size))
}

impl Entry {
    /// Passes `content` on, and ends it with an error unless it has this object's size and hash.
    pub(super) fn checked(&self, content: Content) -> Content {
        let expected = (self.object.size, self.object.sha256);
        let parts =
            stream::try_unfold((content, Context::new(&SHA256), 0), move |(mut content, mut hash, size)| async move {
                match content.try_next().await? {
                    Some(part) => {
                        hash.update(&part);
                        let size = size + part.len() as u64;
                        Ok(Some((part, (content, hash, size))))
                    }
                    None if size != expected.0 => {
                        let fault = format!("it has {size} bytes instead of {}", expected.0);
                        Err(io::Error::new(io::ErrorKind::InvalidData, fault))
                    }
                    None if hash.finish().as_ref() == expected.1 => Ok(None),
                    None => Err(io::Error::new(io::ErrorKind::InvalidData, "its hash is wrong")),
                }
            });
        parts.boxed()
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if is_archive_file(self.file) {
            write!(f, "the archive of {}", self.meeting)
        } else {
            write!(f, "{} of {}", self.file, self.meeting)
        }
    }
}

/// The name of a backup, which is the time of its state.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Name(pub(crate) Timestamp);

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time = DateTime::<Utc>::from_timestamp_millis(self.0.millis()).unwrap_or_default();
        write!(f, "{}", time.format(NAME_FORMAT))
    }
}

impl std::str::FromStr for Name {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let time = NaiveDateTime::parse_from_str(text, NAME_FORMAT).ok();
        let name = time.map(|time| Self(Timestamp::from_millis(time.and_utc().timestamp_millis())));
        name.filter(|name| name.to_string() == text).ok_or("expected a name from `plenary backup list`")
    }
}

impl serde::Serialize for Name {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}
