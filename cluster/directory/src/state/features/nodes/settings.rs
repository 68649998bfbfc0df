//! Compares the settings that must be the same on every node.
//!
//! Each node reports digests of its settings after it has registered. A node that has never reported, such as one of an
//! older release, disagrees with nobody. The report of a node that is down counts until the node is removed.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::format::struct_layout;
use crate::model::{Node, NodeId, NodeStatus, SharedSettings};
use crate::state::{Applied, Rejection, State};

/// The configuration key for the retention period of recordings.
pub const RECORDING_RETENTION_KEY: &str = "recording.keep_days";

/// Configuration keys, each with the nodes whose value differs.
pub type SettingDifferences<'s> = BTreeMap<&'s str, Vec<NodeId>>;

struct_layout!(SharedSettings { epoch, secret_id, digests });

/// Whether a configuration key says when data is deleted.
#[must_use]
pub fn is_retention_key(key: &str) -> bool {
    key.starts_with("retention.") || key == RECORDING_RETENTION_KEY
}

impl State {
    /// The latest report of a node.
    #[must_use]
    pub fn shared_settings(&self, node: NodeId) -> Option<&SharedSettings> {
        self.shared_settings.get(&node).map(|settings| &**settings)
    }

    /// The settings of `node` that have another value on at least one other node.
    #[must_use]
    pub fn setting_differences(&self, node: NodeId) -> SettingDifferences<'_> {
        let mut differences = SettingDifferences::new();
        let Some(own) = self.shared_settings(node) else { return differences };
        for (other, theirs) in self.comparable_settings(own) {
            for (key, digest) in &own.digests {
                // A key that only one of two releases knows is not a difference.
                if theirs.digests.get(key).is_some_and(|theirs| theirs != digest) {
                    differences.entry(key).or_default().push(other);
                }
            }
        }
        differences
    }

    /// The part of [`State::setting_differences`] in which `node` is not in the majority, and so is probably wrong.
    #[must_use]
    pub fn minority_settings(&self, node: NodeId) -> SettingDifferences<'_> {
        let reports = self.shared_settings(node).map_or(0, |own| self.comparable_settings(own).count());
        let mut differences = self.setting_differences(node);
        differences.retain(|_, others| 2 * others.len() >= reports);
        differences
    }

    /// Whether retention may delete data. It may not while the nodes' retention settings differ, or while a running
    /// node has yet to renew its report, after a restart or after the cluster's secret was replaced.
    #[must_use]
    pub fn agrees_on_retention(&self) -> bool {
        let report = |node: &Node| Some((node.epoch, self.shared_settings(node.id)?));
        let running: Vec<_> = self.nodes().filter(|node| node.status == NodeStatus::Up).filter_map(report).collect();
        let is_current =
            running.iter().all(|(epoch, own)| own.epoch == *epoch && own.secret_id == running[0].1.secret_id);
        let mut first_seen = BTreeMap::new();
        is_current
            && self.shared_settings.values().all(|report| {
                let mut digests = report.digests.iter().filter(|(key, _)| is_retention_key(key));
                digests.all(|(key, digest)| *first_seen.entry((report.secret_id, key)).or_insert(digest) == digest)
            })
    }

    fn comparable_settings(&self, own: &SharedSettings) -> impl Iterator<Item = (NodeId, &SharedSettings)> {
        let secret_id = own.secret_id;
        let all = self.shared_settings.iter().map(|(node, settings)| (*node, &**settings));
        all.filter(move |(_, settings)| settings.secret_id == secret_id)
    }

    pub(crate) fn report_settings(&mut self, id: NodeId, settings: &Arc<SharedSettings>) -> Result<Applied, Rejection> {
        if !self.is_current(id, settings.epoch) {
            return Err(Rejection::NodeNotCurrent);
        }
        self.shared_settings.insert(id, Arc::clone(settings));
        Ok(Applied::Done)
    }
}
