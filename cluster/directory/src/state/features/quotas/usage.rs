//! Queries for the usage of meetings, users, tenants and the cluster.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::Quota;
use crate::model::{MeetingId, TenantId, UserId};
use crate::state::State;

/// What a set of meetings stores.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Usage {
    pub meetings: u64,
    /// The size of the meetings' records, including archived ones. Byte quotas limit this number.
    pub bytes: u64,
    /// The part of `bytes` that every node holds in memory.
    pub memory_bytes: u64,
    /// The size of files and recordings, which are stored outside the state.
    pub file_bytes: u64,
}

impl Usage {
    /// The total after the part `old` was replaced with `new`.
    pub(super) const fn replace(self, old: Self, new: Self) -> Self {
        Self {
            meetings: self.meetings + new.meetings - old.meetings,
            bytes: self.bytes + new.bytes - old.bytes,
            memory_bytes: self.memory_bytes + new.memory_bytes - old.memory_bytes,
            file_bytes: self.file_bytes + new.file_bytes - old.file_bytes,
        }
    }
}

impl State {
    #[must_use]
    pub const fn total_usage(&self) -> Usage {
        self.ledger.total
    }

    #[must_use]
    pub fn tenant_usage(&self, tenant: &TenantId) -> Usage {
        self.ledger.tenants.get(tenant).copied().unwrap_or_default()
    }

    /// The usage of the meetings that a user has created.
    #[must_use]
    pub fn user_usage(&self, tenant: &TenantId, user: &UserId) -> Usage {
        self.ledger.users.get(&(tenant.clone(), user.clone())).copied().unwrap_or_default()
    }

    #[must_use]
    pub fn meeting_usage(&self, meeting: MeetingId) -> Usage {
        self.ledger.charge_for(meeting).map(|charge| charge.usage).unwrap_or_default()
    }

    /// The tenant and the user whose quotas a meeting counts towards.
    pub(super) fn payer_of(&self, meeting: MeetingId) -> Option<(&TenantId, &UserId)> {
        self.ledger.charge_for(meeting).map(|charge| (charge.tenant, charge.user))
    }

    /// The highest value that any meeting, user or tenant has for a quota's counter. It reads all of them.
    #[must_use]
    pub fn highest_usage(&self, quota: Quota) -> u64 {
        let counter = |usage: &Usage| quota.counter(*usage);
        let highest = match quota {
            Quota::MeetingBytes => self.ledger.charges().map(|(_, charge)| charge.usage.bytes).max(),
            Quota::UserBytes | Quota::UserMeetings => self.ledger.users.values().map(counter).max(),
            Quota::TenantBytes | Quota::TenantMeetings => self.ledger.tenants.values().map(counter).max(),
            Quota::ClusterBytes | Quota::ClusterMeetings => Some(counter(&self.ledger.total)),
        };
        highest.unwrap_or(0)
    }

    /// A page of tenants, by descending [`Usage::bytes`] and then by id. `after` has the bytes and the id of the
    /// previous page's last item. Each call reads all tenants.
    #[must_use]
    pub fn largest_tenants(&self, after: Option<(u64, TenantId)>, limit: usize) -> Vec<(TenantId, Usage)> {
        largest(self.ledger.tenants.iter().map(|(tenant, usage)| (tenant.clone(), *usage)), after, limit)
    }

    /// A page of a tenant's users, as in [`State::largest_tenants`].
    #[must_use]
    pub fn largest_users(&self, tenant: &TenantId, after: Option<(u64, UserId)>, limit: usize) -> Vec<(UserId, Usage)> {
        let users = self.ledger.users.prefixed(tenant, None);
        largest(users.map(|((_, user), usage)| (user.clone(), *usage)), after, limit)
    }

    /// A page of a tenant's meetings, optionally of one creator, as in [`State::largest_tenants`]. Each call reads all
    /// meetings, because an index would take memory for every archived one.
    #[must_use]
    pub fn largest_meetings(
        &self,
        tenant: &TenantId,
        creator: Option<&UserId>,
        after: Option<(u64, MeetingId)>,
        limit: usize,
    ) -> Vec<(MeetingId, Usage)> {
        let all = self.ledger.charges();
        let wanted = all.filter(|(_, one)| one.tenant == tenant && creator.is_none_or(|user| one.user == user));
        largest(wanted.map(|(meeting, charge)| (meeting, charge.usage)), after, limit)
    }
}

fn largest<K: Ord>(all: impl Iterator<Item = (K, Usage)>, after: Option<(u64, K)>, limit: usize) -> Vec<(K, Usage)> {
    let after = after.map(|(bytes, id)| (Reverse(bytes), id));
    let mut page = BTreeMap::new();
    for (id, usage) in all {
        let rank = (Reverse(usage.bytes), id);
        if after.as_ref().is_none_or(|after| rank > *after) {
            page.insert(rank, usage);
        }
        if page.len() > limit {
            page.pop_last();
        }
    }
    page.into_iter().map(|((_, id), usage)| (id, usage)).collect()
}
