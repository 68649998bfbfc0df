//! Follows the highest usage of each quota by examining only the counters that have changed. All counters are read only
//! when the largest one has shrunk below another.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::ledger::{Charge, Payer};
use super::{Quota, Usage};
use crate::model::{MeetingId, TenantId};
use crate::state::tables::{SortKey, Table};
use crate::state::{Archive, State};

/// Computes [`State::highest_usage`] incrementally.
#[derive(Debug, Default)]
pub struct UsagePeaks {
    charges: Table<MeetingId, Charge>,
    archives: Table<MeetingId, Arc<Archive>>,
    meetings: Peak<MeetingId>,
    users: BTreeMap<&'static str, Counters<Payer>>,
    tenants: BTreeMap<&'static str, Counters<TenantId>>,
}

/// The counters at the last call for a quota, and their peak.
type Counters<K> = (Table<K, Usage>, Peak<K>);

#[derive(Debug)]
struct Peak<K> {
    holder: Option<K>,
    value: u64,
    /// An upper bound of all other values.
    others: u64,
}

impl UsagePeaks {
    /// The highest value that any meeting, user or tenant has for a quota's counter.
    pub fn highest(&mut self, state: &State, quota: Quota) -> u64 {
        match quota {
            Quota::MeetingBytes => self.largest_meeting(state),
            Quota::UserBytes | Quota::UserMeetings => {
                highest_in(self.users.entry(quota.key()).or_default(), &state.ledger.users, quota)
            }
            Quota::TenantBytes | Quota::TenantMeetings => {
                highest_in(self.tenants.entry(quota.key()).or_default(), &state.ledger.tenants, quota)
            }
            Quota::ClusterBytes | Quota::ClusterMeetings => state.highest_usage(quota),
        }
    }

    fn largest_meeting(&mut self, state: &State) -> u64 {
        let charges = std::mem::replace(&mut self.charges, state.ledger.charges.clone());
        let archives = std::mem::replace(&mut self.archives, state.archives.clone());
        let resized = self.charges.changes(&charges).map(|(id, ..)| id);
        let changed = resized.chain(self.archives.changes(&archives).map(|(id, ..)| id));
        let all = state.meetings.keys().chain(state.archives.keys());
        self.meetings.update(changed, all, |id| state.meeting_usage(*id).bytes)
    }
}

fn highest_in<K>((seen, peak): &mut Counters<K>, now: &Table<K, Usage>, quota: Quota) -> u64
where
    K: SortKey + Clone + PartialEq + Send + Sync + 'static,
{
    let old = std::mem::replace(seen, now.clone());
    let value = |key: &K| now.get(key).map_or(0, |usage| quota.counter(*usage));
    peak.update(now.changes(&old).map(|(key, ..)| key), now.keys(), value)
}

impl<K> Default for Peak<K> {
    fn default() -> Self {
        Self { holder: None, value: 0, others: 0 }
    }
}

impl<K: Clone + PartialEq + 'static> Peak<K> {
    fn update<'k>(
        &mut self,
        changed: impl Iterator<Item = &'k K>,
        all: impl Iterator<Item = &'k K>,
        value: impl Fn(&K) -> u64,
    ) -> u64 {
        changed.for_each(|key| self.set(key, value(key)));
        if self.value < self.others {
            *self = Self::default();
            all.for_each(|key| self.set(key, value(key)));
        }
        self.value
    }

    fn set(&mut self, key: &K, value: u64) {
        if self.holder.as_ref() == Some(key) {
            self.value = value;
            return;
        }
        self.others = self.others.max(value.min(self.value));
        if value > self.value {
            (self.holder, self.value) = (Some(key.clone()), value);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::tests::*;

    #[test]
    fn peaks_follow_growth_and_deletions() {
        let create = |(n, creator, bytes)| {
            let (creator, description) = (user(creator), "x".repeat(bytes));
            Command::CreateMeeting(Arc::new(NewMeeting { creator, description, ..new_meeting(n) }))
        };
        let created = [(1, "ada", 100), (2, "bob", 3_000), (3, "ada", 500), (4, "cyd", 0)].map(create);
        let deleted = [3, 2, 1, 4].map(|n| Command::DeleteMeeting { meeting: meeting(n) });
        let (mut log, mut peaks) = (Log::with_node(), UsagePeaks::default());
        for command in created.into_iter().chain(deleted) {
            assert_eq!(log.run(command), Applied::Done);
            for quota in Quota::ALL {
                assert_eq!(peaks.highest(&log.state, quota), log.state.highest_usage(quota), "{quota:?}");
            }
        }
    }
}
