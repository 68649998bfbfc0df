//! Calendar feeds. A user has at most one, which is deleted with their account or their personal data, and when their
//! password is set.

use crate::format::{enum_layout, struct_layout};
use crate::model::{Author, CalendarFeed, MeetingId, TenantId, UserId};
use crate::state::{Applied, FeatureCommand, Hooks, Properties, Rejection, Secret, State};

/// A command about a user's calendar feed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CalendarFeedCommand {
    /// Creates the feed, or replaces its secret.
    Create { tenant: TenantId, user: UserId, digest: u128 },
    /// Deletes the feed, if there is one.
    Delete { tenant: TenantId, user: UserId },
}

enum_layout!(CalendarFeedCommand {
    0 since 3: Create { tenant, user, digest },
    1 since 3: Delete { tenant, user },
});
struct_layout!(CalendarFeed { digest, created_at });

impl FeatureCommand for CalendarFeedCommand {
    fn meeting(&self) -> Option<MeetingId> {
        None
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::Create { .. } => Properties::audited("calendar_feed.create").by_anyone(),
            Self::Delete { .. } => Properties::audited("calendar_feed.delete").by_anyone().frees_space(),
        }
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::Create { tenant, user, digest } => {
                // An erasure finds only known users, so nobody else may have a feed.
                if state.person(tenant, user).is_none() && state.account(tenant, user).is_none() {
                    return Err(Rejection::PersonNotFound);
                }
                if state.calendar_feed_owners.contains_key(digest) {
                    return Err(Rejection::AlreadyExists);
                }
                state.delete_calendar_feed(tenant, user);
                let owner = (tenant.clone(), user.clone());
                state.calendar_feeds.insert(owner.clone(), CalendarFeed { digest: *digest, created_at: state.now });
                state.calendar_feed_owners.insert(*digest, owner);
            }
            Self::Delete { tenant, user } => state.delete_calendar_feed(tenant, user),
        }
        Ok(Applied::Done)
    }
}

pub(crate) const HOOKS: Hooks = Hooks { erase_user: State::delete_calendar_feed, ..Hooks::NONE };

impl State {
    #[must_use]
    pub fn calendar_feed(&self, tenant: &TenantId, user: &UserId) -> Option<CalendarFeed> {
        self.calendar_feeds.get(&(tenant.clone(), user.clone())).copied()
    }

    /// The user whose feed has a secret with this digest.
    #[must_use]
    pub fn calendar_feed_owner(&self, digest: u128) -> Option<&(TenantId, UserId)> {
        self.calendar_feed_owners.get(&digest)
    }

    pub(crate) fn delete_calendar_feed(&mut self, tenant: &TenantId, user: &UserId) {
        if let Some(feed) = self.calendar_feeds.remove(&(tenant.clone(), user.clone())) {
            self.calendar_feed_owners.remove(&feed.digest);
            self.remove_maker(Secret::CalendarFeed(feed.digest));
        }
    }
}
