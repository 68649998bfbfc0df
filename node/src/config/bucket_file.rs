//! Reads a file that describes only a bucket, such as the bucket for backups.

use std::path::Path;

use super::{Bucket, ConfigError, read, source};

impl Bucket {
    /// Reads a file with the keys of `[storage.bucket]` at its top level. The environment is ignored, because its
    /// variables describe the node's bucket.
    ///
    /// # Errors
    /// When the file is missing, a key is unknown or a value is invalid.
    pub(crate) fn load(file: &Path) -> anyhow::Result<Self> {
        anyhow::ensure!(file.exists(), "{}: there is no such file", file.display());
        let (written, _) = source::gather(Some(file), []).map_err(ConfigError::Parse)?;
        let (bucket, _): (Self, _) = read::read(&written).map_err(ConfigError::Parse)?;
        let checked = bucket.check().map_err(|error| error.to_string().replace("storage.bucket.", ""));
        checked.map_err(|problem| anyhow::anyhow!("{}: {problem}", file.display()))?;
        Ok(bucket)
    }
}
