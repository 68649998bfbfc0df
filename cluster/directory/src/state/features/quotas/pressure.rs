//! Memory pressure. Every node holds the whole state, so the node with the highest pressure decides for the cluster.

use super::Usage;
use crate::format::enum_layout;
use crate::model::{MeetingId, NodeId};
use crate::state::{Applied, ArchiveObject, Need, Rejection, State};

/// A user whose meetings take fewer bytes of memory than this is never a heavy user. It is enough for a meeting of a
/// hundred people with two thousand messages.
pub(super) const HEAVY_BYTES_MIN: u64 = if cfg!(test) { 10_000 } else { 1_000_000 };

/// A heavy user takes at least the memory of the largest user divided by this number. Refusing only the largest user
/// would let two accounts take turns.
const HEAVY_DIVISOR: u64 = 10;

/// How close a node is to its memory limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub enum MemoryPressure {
    #[default]
    Normal,
    /// New content and new meetings are refused for the users whose meetings take the most memory.
    High,
    /// New content and new meetings are refused for everyone.
    Critical,
}

enum_layout!(MemoryPressure { 0 since 3: Normal, 1 since 3: High, 2 since 3: Critical });

impl State {
    /// The highest memory pressure of any node that is up.
    #[must_use]
    pub fn memory_pressure(&self) -> MemoryPressure {
        self.memory_pressures.keys().map(|node| self.memory_pressure_of(*node)).max().unwrap_or_default()
    }

    /// The memory pressure that a node has reported in its current epoch. It is normal while the node is down.
    #[must_use]
    pub fn memory_pressure_of(&self, node: NodeId) -> MemoryPressure {
        let report = self.memory_pressures.get(&node).filter(|(epoch, _)| self.is_current(node, *epoch));
        report.map(|(_, level)| *level).unwrap_or_default()
    }

    pub(super) fn set_memory_pressure(
        &mut self,
        node: NodeId,
        epoch: u64,
        level: MemoryPressure,
    ) -> Result<Applied, Rejection> {
        if !self.is_current(node, epoch) {
            return Err(Rejection::NodeNotCurrent);
        }
        self.memory_pressures.insert(node, (epoch, level));
        let reporters = self.memory_pressures.keys().copied();
        let idle: Vec<NodeId> = reporters.filter(|id| self.memory_pressure_of(*id) == MemoryPressure::Normal).collect();
        for id in idle {
            self.memory_pressures.remove(&id);
        }
        Ok(Applied::Done)
    }

    /// Checks that the cluster has memory for new content of a user with this usage.
    pub(super) fn check_memory(&self, of_user: Usage) -> Result<(), Rejection> {
        let level = self.memory_pressure();
        let is_refused = match level {
            MemoryPressure::Normal => false,
            MemoryPressure::High => self.is_heavy(of_user),
            MemoryPressure::Critical => true,
        };
        if is_refused { Err(Rejection::MemoryLow { level }) } else { Ok(()) }
    }

    /// Checks that a client's request may bring archived content back into memory. Without this check, one user
    /// could fill the memory by touching many large meetings.
    ///
    /// # Errors
    /// [`Rejection::MemoryLow`] under pressure, if the content is large and the creator is already a heavy user.
    pub fn check_restore(&self, meeting: MeetingId, need: Need) -> Result<(), Rejection> {
        let bytes_of = |one: &ArchiveObject| match self.archive(meeting) {
            Some(whole) => Some(whole.bytes),
            None => self.segments.get(&(meeting, one.sealed)).map(|segment| segment.bytes),
        };
        let is_refused = self.memory_pressure() != MemoryPressure::Normal
            && self.archives_for(meeting, need).iter().filter_map(bytes_of).sum::<u64>() >= HEAVY_BYTES_MIN
            && self.ledger.payer(meeting).is_some_and(|(tenant, user)| self.is_heavy(self.user_usage(&tenant, &user)));
        if is_refused { Err(Rejection::MemoryLow { level: MemoryPressure::High }) } else { Ok(()) }
    }

    fn is_heavy(&self, of_user: Usage) -> bool {
        of_user.memory_bytes >= HEAVY_BYTES_MIN.max(self.ledger.largest_user_memory() / HEAVY_DIVISOR)
    }
}
