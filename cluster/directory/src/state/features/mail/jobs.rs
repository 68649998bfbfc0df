//! The outbox as a queue of background jobs.

use std::collections::BTreeMap;
use std::time::Duration;

use super::is_waiting;
use crate::model::{Mail, MailId, MailStatus, TenantId};
use crate::state::jobs::Declaration;
use crate::state::{Backlog, State};

/// A mail server may defer a single email for hours.
pub(crate) const QUEUE: Declaration =
    Declaration { count: Some(count), retry, patience: Duration::from_hours(6), ..Declaration::RECORDED };

/// The waiting emails, and those that failed after being deferred. An email that the server refused outright is no
/// backlog, since sending it again would only harm the sender's reputation.
fn unfinished<'s>(state: &'s State, tenant: Option<&'s TenantId>) -> impl Iterator<Item = &'s Mail> {
    let own = state.mails.values().map(|mail| &**mail).filter(move |mail| tenant.is_none_or(|own| mail.tenant == *own));
    own.filter(|mail| is_waiting(mail) || mail.status == MailStatus::Failed && mail.refused_since.is_some())
}

fn count(state: &State, tenant: Option<&TenantId>, backlog: &mut Backlog) {
    // The server's reply about an email is left to the outbox, because it can name the recipient.
    const DEFERRED: &str = "the mail server has deferred an email";
    let paused = state.mail_pause().map(|_| "the mail server accepts no email");
    for mail in unfinished(state, tenant) {
        if is_waiting(mail) {
            backlog.add(Some(mail.written_at), paused.or_else(|| mail.fault.as_ref().map(|_| DEFERRED)));
        } else {
            backlog.add_failed(DEFERRED);
        }
    }
}

fn retry(state: &mut State, tenant: Option<&TenantId>) {
    let mut selected: BTreeMap<TenantId, Vec<MailId>> = BTreeMap::new();
    unfinished(state, tenant).for_each(|mail| selected.entry(mail.tenant.clone()).or_default().push(mail.id));
    for (tenant, mails) in selected {
        state.retry_mails(&tenant, Some(&mails));
    }
}
