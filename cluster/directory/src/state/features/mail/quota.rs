//! Limits how many emails a user and a tenant can trigger per day. The limits come from the proposer's configuration,
//! so they are part of the command.

use std::time::Duration;

use crate::model::{MailCount, MailQuota, TenantId, Timestamp, UserId};
use crate::state::{MailRejection, Rejection, State};

/// The period that a quota applies to. It starts with a user's first email.
const DAY: Duration = Duration::from_hours(24);

impl State {
    /// Checks whether a user may trigger `new` more emails.
    pub(crate) fn check_mail_quota(
        &self,
        tenant: &TenantId,
        user: &UserId,
        new: usize,
        quota: MailQuota,
    ) -> Result<(), Rejection> {
        let new = u32::try_from(new).unwrap_or(u32::MAX);
        if new == 0 {
            return Ok(());
        }
        let own = self.current_mail_counts(tenant).filter(|(of, _)| *of == user);
        if let Some(until) = exceeded(quota.per_user, new, own) {
            let retry_after = self.seconds_until(until);
            return Err(MailRejection::UserQuotaReached { limit: quota.per_user, retry_after }.into());
        }
        if let Some(until) = exceeded(quota.per_tenant, new, self.current_mail_counts(tenant)) {
            let retry_after = self.seconds_until(until);
            return Err(MailRejection::TenantQuotaReached { limit: quota.per_tenant, retry_after }.into());
        }
        Ok(())
    }

    /// Counts emails that a user has triggered.
    pub(crate) fn count_mails(&mut self, tenant: &TenantId, user: &UserId, new: u32) {
        // Version 1 has no quota.
        if self.cluster_version() < 2 || new == 0 {
            return;
        }
        let over = self.mail_counts.iter().filter(|(_, day)| !self.is_current_day(day));
        let over: Vec<(TenantId, UserId)> = over.map(|(key, _)| key.clone()).collect();
        for key in over {
            self.mail_counts.remove(&key);
        }
        let key = (tenant.clone(), user.clone());
        let day = self.mail_counts.get(&key).copied().unwrap_or(MailCount { since: self.now, count: 0 });
        self.mail_counts.insert(key, MailCount { count: day.count.saturating_add(new), ..day });
    }

    /// Moves an erased user's count to their alias, so that it still counts for the tenant. Earlier versions drop it.
    pub(crate) fn anonymise_mail_count(&mut self, tenant: &TenantId, user: &UserId, alias: &UserId) {
        let own = self.mail_counts.remove(&(tenant.clone(), user.clone()));
        let Some(own) = own.filter(|day| self.cluster_version() >= 4 && self.is_current_day(day)) else { return };
        let key = (tenant.clone(), alias.clone());
        let count = self.mail_counts.get(&key).map_or(0, |day| day.count).saturating_add(own.count);
        self.mail_counts.insert(key, MailCount { count, ..own });
    }

    fn current_mail_counts<'s>(&'s self, tenant: &'s TenantId) -> impl Iterator<Item = (&'s UserId, &'s MailCount)> {
        let current = self.mail_counts.iter().filter(move |((of, _), day)| of == tenant && self.is_current_day(day));
        current.map(|((_, user), day)| (user, day))
    }

    fn is_current_day(&self, day: &MailCount) -> bool {
        end_of(day) > self.now
    }

    /// The number of seconds until `time`, rounded up and capped at one day.
    fn seconds_until(&self, time: Timestamp) -> u32 {
        let seconds = time.millis_since(self.now).div_ceil(1000).min(DAY.as_secs());
        u32::try_from(seconds).unwrap_or(u32::MAX)
    }
}

/// The time at which `new` more emails will fit within the limit; `None` if they fit now.
fn exceeded<'s>(limit: u32, new: u32, counts: impl Iterator<Item = (&'s UserId, &'s MailCount)>) -> Option<Timestamp> {
    if limit == 0 {
        return None;
    }
    let mut days: Vec<&MailCount> = counts.map(|(_, day)| day).collect();
    days.sort_by_key(|day| day.since);
    let mut total = days.iter().fold(new, |total, day| total.saturating_add(day.count));
    let mut until = None;
    for day in days {
        if total <= limit {
            break;
        }
        total = total.saturating_sub(day.count);
        until = Some(end_of(day));
    }
    // Waiting doesn't help if the request alone exceeds the daily limit.
    until.or_else(|| (total > limit).then_some(Timestamp::from_millis(i64::MAX)))
}

fn end_of(day: &MailCount) -> Timestamp {
    let length = i64::try_from(DAY.as_millis()).unwrap_or(i64::MAX);
    Timestamp::from_millis(day.since.millis().saturating_add(length))
}
