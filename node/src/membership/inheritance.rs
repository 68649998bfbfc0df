//! The shared settings that a node takes from its cluster. It receives them when it joins, keeps them in a file, and
//! from then on follows the oldest member. Following one member means that a mistake on a new node doesn't spread.
//!
//! Nodes without the file inherit nothing: the first node, and nodes that joined with an earlier release.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context;
use bytes::Bytes;
use tokio_util::sync::CancellationToken;

use super::names;
use crate::config::{Check, Config, Values};
use crate::link::{PkiError, request_tag, write_identity_file};
use crate::ticks;
use crate::workers::stats::OtherNodes;

/// The name of the file in the identity folder.
const FILE: &str = "inherited.json";

/// How often the node looks for a restart of the oldest member, and how long that member may take to respond.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The first cluster version whose nodes send their settings.
const ANSWERS_SINCE: u8 = 3;

/// The settings that this node has inherited, and those that it passes on.
pub(crate) struct Inheritance {
    folder: PathBuf,
    /// The content of the file, if there is one.
    stored: Option<Values>,
    configured: Values,
    /// The configured and the inherited values.
    effective: Values,
}

impl Inheritance {
    /// Completes `config` with the settings that are stored in the identity folder.
    pub(crate) fn apply(config: &mut Config, folder: PathBuf, check_features: Check) -> anyhow::Result<Self> {
        names::recall(&folder, &mut config.tls)?;
        let (path, configured) = (folder.join(FILE), config.inheritable_values());
        let shown = path.display();
        let stored: Option<Values> = match std::fs::read(&path) {
            Ok(bytes) => Some(serde_json::from_slice(&bytes).with_context(|| format!("{shown} is not valid JSON"))?),
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            Err(error) => return Err(error).with_context(|| shown.to_string()),
        };
        if let Some(values) = &stored {
            config.inherit(values, &format!("inherited from the cluster ({shown})"), check_features)?;
        }
        let inheritance = Self { folder, stored, configured, effective: config.inheritable_values() };
        for (key, file) in [("tls.certificate", &config.tls.certificate), ("tls.key", &config.tls.key)] {
            anyhow::ensure!(
                !inheritance.keys().contains(&key) || file.exists(),
                "`{key}` is inherited from the cluster, but this machine has no file {}: copy it here, set the key to \
                 another file, or delete the key from {shown}",
                file.display()
            );
        }
        Ok(inheritance)
    }

    /// The keys whose values come from the cluster.
    pub(crate) fn keys(&self) -> Vec<&str> {
        self.effective.keys().filter(|key| !self.configured.contains_key(*key)).map(String::as_str).collect()
    }

    /// The settings for other nodes, as JSON.
    pub(crate) fn export(&self) -> String {
        serde_json::to_string_pretty(&self.effective).expect("JSON values can be serialised")
    }

    /// Stores the settings of the oldest member for this node's next start, until cancelled.
    pub(crate) async fn follow(&self, others: OtherNodes, cancelled: CancellationToken) {
        let Some(mut stored) = self.stored.clone() else { return cancelled.cancelled().await };
        // Settings change only when a node restarts, which gives it a new epoch.
        let mut followed = None;
        let follow_for_ever = async {
            loop {
                let oldest = others.directory.read_local().nodes().next().cloned();
                let oldest = oldest.filter(|node| node.id != others.node && node.supported_version() >= ANSWERS_SINCE);
                if let Some(node) = oldest.filter(|node| followed != Some(node.epoch)) {
                    let request = Bytes::from_static(&[request_tag::SETTINGS]);
                    if let Ok(json) = others.rpc.call(node.id, node.addresses.control, request, CHECK_INTERVAL).await {
                        followed = Some(node.epoch);
                        if let Err(error) = self.update(&mut stored, &json) {
                            tracing::warn!(node = %node.id, %error, "could not store the settings of the oldest member");
                        }
                    }
                }
                ticks::next(CHECK_INTERVAL).await;
            }
        };
        cancelled.run_until_cancelled(follow_for_ever).await;
    }

    fn update(&self, stored: &mut Values, json: &[u8]) -> anyhow::Result<()> {
        let mut values: Values = serde_json::from_slice(json)?;
        // Don't store keys that are configured here. If the operator removes such a key from all nodes, the old value
        // would otherwise come back.
        values.retain(|key, _| !self.configured.contains_key(key));
        if values == *stored {
            return Ok(());
        }
        store(&self.folder, &serde_json::to_string_pretty(&values)?)?;
        let mut keys: Vec<&String> = values.keys().chain(stored.keys()).collect();
        keys.retain(|key| !self.configured.contains_key(*key) && values.get(*key) != self.effective.get(*key));
        keys.sort();
        keys.dedup();
        if !keys.is_empty() {
            tracing::warn!(?keys, "the cluster's shared settings have changed; restart this node to apply them");
        }
        *stored = values;
        Ok(())
    }
}

/// Replaces the file in an identity folder.
pub(super) fn store(folder: &Path, json: &str) -> Result<(), PkiError> {
    write_identity_file(folder, FILE, json)
}
