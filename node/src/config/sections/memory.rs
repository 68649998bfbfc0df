//! The section `[memory]`.

use serde::Deserialize;

/// The memory guard.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Memory {
    /// The memory that this node may use, in megabytes; 0: what its control groups and the machine leave to it.
    pub limit_mb: u32,
}

impl Memory {
    pub(crate) fn limit_bytes(&self) -> Option<u64> {
        (self.limit_mb > 0).then(|| u64::from(self.limit_mb) * 1_000_000)
    }
}
