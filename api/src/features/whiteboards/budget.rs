//! Limits the memory of the whiteboards that are open on this node.
//!
//! Quotas count the compressed elements in the directory, but an open whiteboard holds them as JSON, which can be a
//! hundred times as large. The whiteboards in one user's meetings may take as much of the budget as they leave free, so
//! one user takes at most half of it, and there is always room for a user who has little.

use std::collections::BTreeMap;

use plenary_directory::model::{TenantId, UserId};

/// The creator of a whiteboard's meeting.
pub(super) type Owner = (TenantId, UserId);

/// All sizes are in bytes.
#[derive(Debug)]
pub(super) struct Budget {
    pub(super) limit: usize,
    total: usize,
    owners: BTreeMap<Owner, usize>,
}

impl Default for Budget {
    fn default() -> Self {
        Self { limit: usize::MAX, total: 0, owners: BTreeMap::new() }
    }
}

impl Budget {
    /// Whether the whiteboards of `owner` may take more memory.
    pub(super) fn has_room(&self, owner: &Owner) -> bool {
        self.used_by(owner) < self.limit.saturating_sub(self.total)
    }

    pub(super) fn is_exceeded(&self) -> bool {
        self.total > self.limit
    }

    pub(super) const fn total(&self) -> usize {
        self.total
    }

    pub(super) fn used_by(&self, owner: &Owner) -> usize {
        self.owners.get(owner).copied().unwrap_or(0)
    }

    pub(super) fn add(&mut self, owner: &Owner, bytes: usize) {
        self.total += bytes;
        *self.owners.entry(owner.clone()).or_default() += bytes;
    }

    /// Counts again from the sizes of all open whiteboards. Between two counts, only local growth is added.
    pub(super) fn recount<'o>(&mut self, sizes: impl Iterator<Item = (&'o Owner, usize)>) {
        *self = Self { limit: self.limit, ..Self::default() };
        sizes.for_each(|(owner, bytes)| self.add(owner, bytes));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_user_leaves_as_much_free_as_they_take() {
        let mut budget = Budget { limit: 800, ..Budget::default() };
        let taken = ["ada", "bob", "cleo"].map(|user| {
            let owner = ("campus".parse().expect("a tenant"), user.parse().expect("a user"));
            while budget.has_room(&owner) {
                budget.add(&owner, 1);
            }
            budget.used_by(&owner)
        });
        assert_eq!(taken, [400, 200, 100]);
    }
}
