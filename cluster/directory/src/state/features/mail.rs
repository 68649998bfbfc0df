//! The queue of emails about meetings and webhooks. An email is created by the same log entry as the change that it
//! announces, and is retained for some time after it was sent.

mod changes;
mod eviction;
pub(crate) mod jobs;
mod layouts;
mod queries;
mod quota;
pub(crate) mod rejection;
mod webhook_alerts;

#[cfg(test)]
pub(crate) mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::model::{
    Mail, MailCount, MailId, MailKind, MailPause, MailQuota, MailStatus, Meeting, MeetingId, MeetingStatus,
    Participant, ParticipantStatus, TenantId, Timestamp, UserId,
};
use crate::state::invariant::ensure;
use crate::state::{Applied, Invitee, MailRejection, Rejection, State};

/// In cluster version 1, the maximum number of stored emails, queued or not. Later versions use it as the batch size
/// for eviction. The oldest emails are deleted first.
pub const MAILS_CAP: usize = 5_000;

/// The maximum number of sent and failed emails that are kept, from cluster version 2 on. These records determine who
/// is notified when a meeting changes.
pub(crate) const SETTLED_MAILS_CAP: usize = 50_000;

/// The maximum number of queued emails, enough for a large school whose mail server is down for a weekend. Each takes
/// about half a kilobyte.
pub(crate) const UNSENT_MAILS_CAP: usize = 50_000;

/// The maximum number of emails that one command creates. Further recipients are omitted.
const MAILS_PER_COMMAND_MAX: usize = 10_000;

/// The maximum number of emails per command in cluster version 1, which stores at most [`MAILS_CAP`] emails.
const MAILS_PER_COMMAND_MAX_V1: usize = 1_000;

/// The maximum size of the personal message in an invitation, in bytes: 2,000 characters in any script.
pub(crate) const MESSAGE_MAX: usize = 8_000;

/// The maximum size of an email address (RFC 5321 §4.5.3.1.3, without the brackets).
pub(crate) const ADDRESS_MAX: usize = 254;

/// How many characters of a mail server's error message are stored.
const FAULT_MAX: usize = 300;

impl State {
    #[must_use]
    pub fn mail(&self, id: MailId) -> Option<&Mail> {
        self.mails.get(&id).map(|mail| &**mail)
    }

    /// The next email to send, and the earliest time to try. Reminders and password resets have priority, because they
    /// are time-critical and must not wait behind thousands of invitations.
    #[must_use]
    pub fn next_mail(&self) -> Option<(Timestamp, &Mail)> {
        let next = self.index.mails.get_min()?;
        let reminder = self.index.reminders.get_min().filter(|(until, _)| *until <= self.now);
        let (until, id) = reminder.unwrap_or(next);
        self.mail(*id).map(|mail| (*until, mail))
    }

    /// The current pause in sending, if the mail server rejects all email. No attempt is made until the pause ends.
    #[must_use]
    pub const fn mail_pause(&self) -> Option<&MailPause> {
        self.mail_pause.as_ref()
    }

    /// Whether reminders were created for this start time of a meeting.
    #[must_use]
    pub fn is_reminded(&self, meeting: MeetingId, start: Timestamp) -> bool {
        self.reminded.get(&meeting) == Some(&start)
    }

    /// Checks the limits before anything changes, so that an invitation is never sent to only some of its recipients.
    pub(crate) fn check_mail_limits(
        &self,
        id: MeetingId,
        people: &[Invitee],
        from: &UserId,
        quota: MailQuota,
    ) -> Result<(), Rejection> {
        let meeting = self.meetings.get(&id).ok_or(Rejection::MeetingNotFound)?;
        let has_address = |invitee: &&Invitee| {
            let known = || self.address_of_user(&meeting.tenant, invitee.user.as_ref()?);
            invitee.email.is_some() || known().is_some()
        };
        let new = people.iter().filter(has_address).count();
        // If the queue is full, reject only requests from tenants that occupy a large share of it.
        let own = || self.queued_mails(&meeting.tenant).count();
        let is_full = self.index.mails.len() + new > UNSENT_MAILS_CAP;
        if quota != MailQuota::default() && is_full && own() + new > UNSENT_MAILS_CAP / 10 {
            let limit = u32::try_from(UNSENT_MAILS_CAP).unwrap_or(u32::MAX);
            return Err(MailRejection::TooManyUnsent { limit }.into());
        }
        self.check_mail_quota(&meeting.tenant, from, new, quota)
    }

    pub(crate) fn send_reminders(&mut self, id: MeetingId, start: Timestamp) -> Result<Applied, Rejection> {
        let meeting = Arc::clone(self.meetings.get(&id).ok_or(Rejection::MeetingNotFound)?);
        let is_to_come = meeting.status == MeetingStatus::Scheduled || self.is_backstage(id);
        if !is_to_come || self.is_reminded(id, start) {
            return Ok(Applied::Done);
        }
        self.reminded.insert(id, start);
        let addresses = self.addresses(&meeting);
        let (written, dropped) = self.queue_mails(&meeting, addresses, &MailKind::Reminder { start });
        Ok(Applied::Mailed { participants: Vec::new(), written, dropped })
    }

    /// Records a delivery attempt. Does nothing if another node has already sent the email, or if it was deleted.
    pub(crate) fn record_mail_attempt(
        &mut self,
        id: MailId,
        status: MailStatus,
        refused_since: Option<Timestamp>,
        fault: Option<&str>,
        pause: Option<&MailPause>,
    ) -> Result<Applied, Rejection> {
        let shortened = |fault: &str| fault.chars().take(FAULT_MAX).collect();
        self.mail_pause = pause.map(|pause| MailPause { fault: shortened(&pause.fault), ..pause.clone() });
        let waiting = self.mail(id).filter(|mail| is_waiting(mail)).cloned();
        if let Some(mail) = waiting {
            let tries = mail.tries.saturating_add(1);
            let fault = fault.map(shortened);
            self.put_mail(Mail { status, tries, tried_at: Some(self.now), fault, refused_since, ..mail });
            self.trim_mails();
        }
        Ok(Applied::Done)
    }

    /// Queues emails for an immediate attempt, as if they were new.
    pub(crate) fn retry_mails(&mut self, tenant: &TenantId, ids: Option<&[MailId]>) -> Applied {
        let selected: Box<dyn Iterator<Item = &Mail>> = match ids {
            Some(ids) => {
                let ids: BTreeSet<MailId> = ids.iter().copied().collect();
                let is_selected = |mail: &&Mail| mail.tenant == *tenant && mail.status != MailStatus::Sent;
                Box::new(ids.into_iter().filter_map(|id| self.mail(id)).filter(is_selected))
            }
            None => Box::new(self.queued_mails(tenant)),
        };
        let is_due = |mail: &Mail| {
            matches!(mail.status, MailStatus::Waiting { until } if until <= self.now) && mail.refused_since.is_none()
        };
        let mut written = 0_u32;
        let postponed: Vec<Mail> = selected.inspect(|_| written += 1).filter(|mail| !is_due(mail)).cloned().collect();
        for mail in postponed {
            let status = MailStatus::Waiting { until: self.now };
            self.put_mail(Mail { status, refused_since: None, ..mail });
        }
        if written > 0 {
            self.mail_pause = None;
        }
        Applied::Mailed { participants: Vec::new(), written, dropped: self.trim_mails() }
    }

    /// Deletes a meeting's emails to the matching addresses. Recipients whose invitation was already sent get a
    /// cancellation, unless the meeting is over.
    pub(crate) fn cancel_mails(&mut self, meeting: &Meeting, matches: impl Fn(&str) -> bool) {
        let about = self.mails_about(meeting.id).filter(|mail| !is_cancellation(mail) && matches(&mail.address));
        let about = about.map(|mail| mail.id).collect();
        let gone = self.delete_mails(about);
        if !self.is_upcoming(meeting) {
            return;
        }
        let was_invited = |mail: &Arc<Mail>| changes::is_invitation(mail) && mail.status == MailStatus::Sent;
        let invited: Vec<String> =
            gone.iter().filter(|mail| was_invited(mail)).map(|mail| mail.address.clone()).collect();
        let kept = Meeting {
            description: String::new(),
            invited: Vec::new(),
            meta_data: "{}".to_owned(),
            password_hash: None,
            revision: self.revision,
            ..meeting.clone()
        };
        // The cancellations can't exceed the queue's limit, because at least as many emails were just deleted.
        self.queue_mails(meeting, invited, &MailKind::Cancellation { meeting: Arc::new(kept) });
    }

    pub(crate) fn cancel_all_mails(&mut self, meeting: MeetingId) {
        if let Some(record) = self.meetings.get(&meeting).cloned() {
            self.cancel_mails(&record, |_| true);
        }
    }

    fn is_upcoming(&self, meeting: &Meeting) -> bool {
        let last = meeting.end_time.or(meeting.start_time);
        let comes = meeting.recurrence.is_some() || last.is_none_or(|last| last > self.now);
        comes && meeting.status != MeetingStatus::Ended
    }

    /// The known email address of a participant.
    pub(crate) fn address_of(&self, tenant: &TenantId, participant: &Participant) -> Option<String> {
        participant.email.clone().or_else(|| self.address_of_user(tenant, participant.user.as_ref()?))
    }

    /// The email addresses of a participant's account, without shared secondary ones. Ignores the address that a
    /// host entered for them.
    pub(crate) fn addresses_of_account(&self, meeting: &Meeting, participant: &Participant) -> Vec<&str> {
        let person = participant.account().and_then(|user| self.person(&meeting.tenant, user));
        person.into_iter().flat_map(|person| self.own_addresses(person)).collect()
    }

    fn address_of_user(&self, tenant: &TenantId, user: &UserId) -> Option<String> {
        self.person(tenant, user)?.email.clone()
    }

    /// The addresses of a meeting's creator, hosts and co-hosts, and invited people. Participants who joined without an
    /// invitation are left out.
    fn addresses(&self, meeting: &Meeting) -> Vec<String> {
        let without_record = |user: &UserId| {
            let free = self.participant_of(meeting.id, user).is_none();
            if free { self.address_of_user(&meeting.tenant, user) } else { None }
        };
        let invited = meeting.invited.iter().filter_map(|name| match name.contains('@') {
            true => self.participant_at(meeting.id, name).is_none().then(|| name.clone()),
            false => without_record(&name.parse().ok()?),
        });
        let belongs = |one: &&Participant| {
            let invited = one.registered_at.is_some() || meeting.invites(one.user.as_ref(), one.email.as_deref());
            let stays = one.role.can_moderate() || invited || one.status == ParticipantStatus::Invited;
            stays && one.status != ParticipantStatus::Removed
        };
        let members = self.participants(meeting.id).filter(belongs);
        let members = members.filter_map(|one| self.address_of(&meeting.tenant, one));
        without_record(&meeting.creator).into_iter().chain(members).chain(invited).collect()
    }

    /// Queues an email to each address, replacing queued emails of the same kind about the same meeting. Returns how
    /// many emails were created and how many were dropped.
    pub(crate) fn queue_mails(&mut self, meeting: &Meeting, addresses: Vec<String>, kind: &MailKind) -> (u32, u32) {
        let addresses = addresses.into_iter().filter(|address| address.len() <= ADDRESS_MAX);
        let mut addresses: BTreeMap<String, String> = addresses.map(|one| (one.to_lowercase(), one)).collect();
        let most = if self.cluster_version() >= 2 { MAILS_PER_COMMAND_MAX } else { MAILS_PER_COMMAND_MAX_V1 };
        let left_out = addresses.keys().nth(most).cloned().map_or(0, |first| addresses.split_off(&first).len());
        let same = |other: &MailKind| std::mem::discriminant(other) == std::mem::discriminant(kind);
        let replaced = self.mails_about(meeting.id).filter(|mail| {
            is_waiting(mail) && same(&mail.kind) && addresses.contains_key(&mail.address.to_lowercase())
        });
        let replaced = replaced.map(|mail| mail.id).collect();
        self.delete_mails(replaced);
        let written = u32::try_from(addresses.len()).unwrap_or(u32::MAX);
        for (place, (folded, address)) in (0_u32..).zip(addresses) {
            // Cluster version 1 derives the id from the email address, which lets the address be guessed from the id.
            let of_place = [&meeting.id.uuid().as_bytes()[..], &place.to_be_bytes()].concat();
            let seed = if self.cluster_version() < 2 { folded.as_bytes() } else { &of_place };
            self.queue_mail(meeting, seed, address, kind.clone());
        }
        let sender = if let MailKind::Invitation { from, .. } = kind { from } else { &meeting.creator };
        self.count_mails(&meeting.tenant, sender, written);
        (written, u32::try_from(left_out).unwrap_or(u32::MAX).saturating_add(self.trim_mails()))
    }

    /// Queues one email, whose id is derived from `seed`. The caller counts it, and then trims the queue.
    pub(crate) fn queue_mail(&mut self, meeting: &Meeting, seed: &[u8], address: String, kind: MailKind) {
        self.put_mail(Mail {
            id: MailId::from_uuid(self.derived_id(seed)),
            tenant: meeting.tenant.clone(),
            meeting: meeting.id,
            address,
            kind,
            written_at: self.now,
            status: MailStatus::Waiting { until: self.now },
            tries: 0,
            tried_at: None,
            fault: None,
            refused_since: None,
        });
    }

    /// Evicts the emails above the limits. Returns how many of them had not been sent.
    pub(crate) fn trim_mails(&mut self) -> u32 {
        let unsent = self.index.mails.len();
        let settled = self.mails.len() - unsent;
        let (settled, unsent) = if self.cluster_version() >= 2 {
            // Evict in large batches, because this scans all emails.
            let surplus = if settled > SETTLED_MAILS_CAP { settled - SETTLED_MAILS_CAP + MAILS_CAP } else { 0 };
            (surplus, unsent.saturating_sub(UNSENT_MAILS_CAP))
        } else {
            let excess = self.mails.len().saturating_sub(MAILS_CAP);
            (excess.min(settled), excess.saturating_sub(settled))
        };
        if settled + unsent == 0 {
            return 0;
        }
        let of = |waits: bool| self.mails.values().filter(move |mail| is_waiting(mail) == waits).map(|mail| mail.id);
        // Evict invitations to upcoming meetings last.
        let is_needed = |id: &MailId| {
            let sent = self.mail(*id).filter(|mail| changes::is_invitation(mail) && mail.status == MailStatus::Sent);
            let meeting = sent.and_then(|mail| self.listed_meeting(mail.meeting));
            self.cluster_version() >= 2 && meeting.is_some_and(|meeting| self.is_upcoming(&meeting))
        };
        let (needed, other): (Vec<MailId>, Vec<MailId>) = of(false).partition(is_needed);
        let mut gone = self.mails_to_evict(other, settled);
        gone.extend(self.mails_to_evict(needed, settled - gone.len()));
        gone.extend(self.mails_to_evict(of(true).collect(), unsent));
        for id in gone {
            self.delete_mail(id);
        }
        u32::try_from(unsent).unwrap_or(u32::MAX)
    }

    pub(crate) fn put_mail(&mut self, mail: Mail) {
        self.index.change_mail(self.mails.get(&mail.id).map(|old| &**old), Some(&mail));
        self.mails.insert(mail.id, Arc::new(mail));
    }

    fn delete_mail(&mut self, id: MailId) -> Option<Arc<Mail>> {
        let mail = self.mails.remove(&id)?;
        self.index.change_mail(Some(&mail), None);
        Some(mail)
    }

    pub(crate) fn delete_mails(&mut self, ids: Vec<MailId>) -> Vec<Arc<Mail>> {
        ids.into_iter().filter_map(|id| self.delete_mail(id)).collect()
    }

    pub(crate) fn check_mails(&self) -> Result<(), String> {
        let unsent = self.index.mails.len();
        ensure(unsent <= UNSENT_MAILS_CAP && self.mails.len() - unsent <= SETTLED_MAILS_CAP, || {
            "the number of mails is within its limit".to_owned()
        })?;
        let is_gone = |mail: &Mail| mail.about_meeting().is_some_and(|meeting| !self.has_meeting(meeting));
        ensure(!self.mails.values().any(|mail| !is_cancellation(mail) && is_gone(mail)), || {
            "all mails about meetings except cancellations belong to an existing one".to_owned()
        })?;
        let reminded = self.reminded.keys().all(|id| self.has_meeting(*id));
        ensure(reminded, || "reminders belong to existing meetings".to_owned())
    }

    /// After a clock correction, makes queued emails due now, since their retry time may be far in the future.
    pub(crate) fn correct_mails(&mut self, to: Timestamp) {
        let until = |mail: &Mail| match mail.status {
            MailStatus::Waiting { until } => Some(until),
            MailStatus::Sent | MailStatus::Failed => None,
        };
        let is_late = |mail: &&Arc<Mail>| {
            [until(mail), Some(mail.written_at), mail.tried_at, mail.refused_since].into_iter().max().flatten()
                > Some(to)
        };
        let late: Vec<Mail> = self.mails.values().filter(is_late).map(|mail| Mail::clone(mail)).collect();
        for mail in late {
            self.put_mail(Mail {
                status: until(&mail).map_or(mail.status, |until| MailStatus::Waiting { until: until.min(to) }),
                written_at: mail.written_at.min(to),
                tried_at: mail.tried_at.map(|at| at.min(to)),
                refused_since: mail.refused_since.map(|at| at.min(to)),
                ..mail
            });
        }
        if let Some(MailPause { since, until, .. }) = &mut self.mail_pause {
            (*since, *until) = ((*since).min(to), (*until).min(to));
        }
        let late = self.mail_counts.iter().filter(|(_, day)| day.since > to);
        let late: Vec<((TenantId, UserId), MailCount)> = late.map(|(key, day)| (key.clone(), *day)).collect();
        for (key, day) in late {
            self.mail_counts.insert(key, MailCount { since: to, ..day });
        }
    }
}

const fn is_waiting(mail: &Mail) -> bool {
    matches!(mail.status, MailStatus::Waiting { .. })
}

/// Whether an email is a cancellation, which may remain after its meeting was deleted.
pub(crate) const fn is_cancellation(mail: &Mail) -> bool {
    matches!(mail.kind, MailKind::Cancellation { .. })
}
