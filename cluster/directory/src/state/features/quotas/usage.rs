//! Queries for the usage of meetings, users, tenants and the cluster.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::{Add, Sub};

use super::Quota;
use crate::model::{MeetingId, MeetingStatus, TenantId, UserId};
use crate::state::State;
use crate::state::archives::lists::list_of_status;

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
    fn combine(self, other: Self, operation: fn(u64, u64) -> u64) -> Self {
        Self {
            meetings: operation(self.meetings, other.meetings),
            bytes: operation(self.bytes, other.bytes),
            memory_bytes: operation(self.memory_bytes, other.memory_bytes),
            file_bytes: operation(self.file_bytes, other.file_bytes),
        }
    }
}

impl Add for Usage {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        self.combine(other, u64::add)
    }
}

impl Sub for Usage {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        self.combine(other, u64::sub)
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
        self.ledger.usage(meeting)
    }

    /// The highest value that any meeting, user or tenant has for a quota's counter. It reads all of them.
    #[must_use]
    pub fn highest_usage(&self, quota: Quota) -> u64 {
        let counter = |usage: &Usage| quota.counter(*usage);
        let highest = match quota {
            Quota::MeetingBytes => {
                self.meetings.keys().chain(self.archives.keys()).map(|id| self.meeting_usage(*id).bytes).max()
            }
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
        largest(self.ledger.tenants.iter().map(|(tenant, usage)| (tenant.clone(), *usage)), after, limit, |_| true)
    }

    /// A page of a tenant's users, as in [`State::largest_tenants`].
    #[must_use]
    pub fn largest_users(&self, tenant: &TenantId, after: Option<(u64, UserId)>, limit: usize) -> Vec<(UserId, Usage)> {
        let users = self.ledger.users.prefixed(tenant, None);
        largest(users.map(|((_, user), usage)| (user.clone(), *usage)), after, limit, |_| true)
    }

    /// A page of a tenant's meetings, optionally of one creator, as in [`State::largest_tenants`]. Each call reads all
    /// meetings of the tenant, because an index would take memory for every archived one.
    #[must_use]
    pub fn largest_meetings(
        &self,
        tenant: &TenantId,
        creator: Option<&UserId>,
        after: Option<(u64, MeetingId)>,
        limit: usize,
    ) -> Vec<(MeetingId, Usage)> {
        let resident = self.meetings().filter(|one| one.tenant == *tenant).map(|one| one.id);
        let lists = [MeetingStatus::Scheduled, MeetingStatus::Ended].map(|status| list_of_status(tenant, status));
        let archived = lists.into_iter().flat_map(|list| self.index.archived.newest(list, None));
        let is_wanted = |id: &MeetingId| {
            let payer = self.ledger.payer(*id);
            payer.is_some_and(|(of, user)| of == *tenant && creator.is_none_or(|creator| user == *creator))
        };
        largest(resident.chain(archived).map(|id| (id, self.meeting_usage(id))), after, limit, is_wanted)
    }
}

/// Selects a page. `is_wanted` may be slow, so it is called only for items that are large enough.
fn largest<K: Ord>(
    all: impl Iterator<Item = (K, Usage)>,
    after: Option<(u64, K)>,
    limit: usize,
    is_wanted: impl Fn(&K) -> bool,
) -> Vec<(K, Usage)> {
    let after = after.map(|(bytes, id)| (Reverse(bytes), id));
    let mut page = BTreeMap::new();
    for (id, usage) in all {
        let rank = (Reverse(usage.bytes), id);
        let fits = page.len() < limit || page.last_key_value().is_some_and(|(last, _)| rank < *last);
        if fits && after.as_ref().is_none_or(|after| rank > *after) && is_wanted(&rank.1) {
            page.insert(rank, usage);
        }
        if page.len() > limit {
            page.pop_last();
        }
    }
    page.into_iter().map(|((_, id), usage)| (id, usage)).collect()
}
