//! Search indexes for meetings and users.
//!
//! The indexes are not part of the replicated state, so `apply` does not wait for them. The first search builds them.
//! After that, they catch up with the state before each search and whenever [`Search::refresh`] is called.

mod meetings;
mod people;
mod words;

#[cfg(test)]
mod tests;

use std::collections::HashMap;
use std::mem;
use std::sync::Arc;

use parking_lot::Mutex;

pub use meetings::{FoundMeetings, MeetingFilter};
use meetings::{Meetings, Texts};
use people::People;
pub use people::{FoundPeople, PeopleFilter};

use crate::model::{MeetingId, Person, TenantId};
use crate::state::State;

/// An index with at most this many outdated entries is never rebuilt.
const OUTDATED_MIN: usize = 10_000;

/// The indexes of all tenants.
#[derive(Debug)]
pub struct Search {
    /// The function that normalises meeting texts for comparison.
    folded: fn(&str) -> String,
    current: Mutex<Option<Indexes>>,
}

#[derive(Debug, Default)]
struct Indexes {
    /// The state that the indexes reflect.
    state: Arc<State>,
    tenants: HashMap<TenantId, Index>,
    /// The number of stale index entries, whose record was changed or deleted.
    outdated: usize,
}

#[derive(Debug, Default)]
struct Index {
    meetings: Meetings,
    people: People,
}

impl Search {
    /// Creates an empty index. `folded` normalises the texts of meetings for comparison.
    #[must_use]
    pub fn new(folded: fn(&str) -> String) -> Self {
        Self { folded, current: Mutex::default() }
    }

    /// Whether any search has been made. Does not block while a search is running.
    #[must_use]
    pub fn is_used(&self) -> bool {
        self.current.try_lock().is_none_or(|current| current.is_some())
    }

    /// Updates the indexes if they have been built. This frees the old records that they still keep in memory.
    pub fn refresh(&self, state: &Arc<State>) {
        if let Some(indexes) = &mut *self.current.lock() {
            indexes.follow(state, self.folded);
        }
    }

    /// The meetings of a tenant that may match, newest first. The result can contain false positives.
    pub fn meetings(&self, state: &Arc<State>, tenant: &TenantId, filter: &MeetingFilter<'_>) -> FoundMeetings {
        self.with(state, tenant, |index| index.meetings.find(filter)).unwrap_or_default()
    }

    /// The users of a tenant who match one of the texts. A text matches if each of its words is a prefix of one of the
    /// user's words.
    pub fn people(&self, state: &Arc<State>, tenant: &TenantId, filter: &PeopleFilter<'_>) -> FoundPeople {
        self.with(state, tenant, |index| index.people.find(state, filter)).unwrap_or_default()
    }

    fn with<T>(&self, state: &Arc<State>, tenant: &TenantId, find: impl FnOnce(&Index) -> T) -> Option<T> {
        let mut current = self.current.lock();
        let indexes = current.get_or_insert_default();
        indexes.follow(state, self.folded);
        indexes.tenants.get(tenant).map(find)
    }
}

impl Indexes {
    /// Updates the indexes to `state`, unless they already reflect a newer state.
    fn follow(&mut self, state: &Arc<State>, folded: fn(&str) -> String) {
        let state = state.whole();
        if state.revision() <= self.state.revision() {
            return;
        }
        if self.outdated > OUTDATED_MIN.max(state.records() / 2) {
            *self = Self::default();
        }
        let old = mem::replace(&mut self.state, Arc::clone(state));
        let mut created: HashMap<TenantId, Vec<MeetingId>> = HashMap::new();
        for id in state.meetings_changed_since(&old) {
            match (old.listed_meeting(id), state.listed_meeting(id)) {
                (None, Some(now)) => created.entry(now.tenant.clone()).or_default().push(id),
                (Some(before), Some(now)) if Texts::of(&before) == Texts::of(&now) => {}
                (Some(_), Some(now)) => {
                    self.outdated += 1;
                    self.tenants.entry(now.tenant.clone()).or_default().meetings.change(&now, folded);
                }
                (_, None) => self.outdated += 1,
            }
        }
        for (tenant, created) in created {
            let meetings = &mut self.tenants.entry(tenant).or_default().meetings;
            self.outdated += meetings.add(state, created, folded);
        }
        let invited = state.invited_people_since(&old);
        let invited = invited.iter().map(|[before, now]| (before.as_ref(), now.as_ref()));
        for (before, now) in state.people_since(&old).chain(invited) {
            let Some(Person { tenant, .. }) = before.or(now).map(|person| &**person) else { continue };
            let people = &mut self.tenants.entry(tenant.clone()).or_default().people;
            self.outdated += people.replace(before, now);
        }
    }
}
