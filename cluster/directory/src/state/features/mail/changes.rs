//! Emails that notify invitees when a meeting has changed.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use super::{State, is_waiting};
use crate::model::{Mail, MailId, MailKind, MailStatus, Meeting, MeetingId, Timestamp};

/// How long a change notification is delayed, so that one email can cover several changes.
const DELAY: Duration = Duration::from_mins(1);

impl State {
    /// The meeting start time for which reminders were last created.
    #[must_use]
    pub fn last_reminded(&self, meeting: MeetingId) -> Option<Timestamp> {
        self.reminded.get(&meeting).copied()
    }

    /// Queues notifications if the meeting has changed in a way that matters to invitees. Skips recipients who already
    /// have a notification in the queue, because its content is rendered when it is sent.
    pub(crate) fn announce_change(&mut self, before: &Meeting) {
        let Some(meeting) = self.meetings.get(&before.id).map(Arc::clone) else { return };
        let code = |one: &Meeting| self.check_callers(one).is_ok().then_some(one.replaced_telephone_codes);
        let is_news = matters(before, &meeting) || code(before) != code(&meeting);
        if self.cluster_version() < 2 || !is_news || !self.is_upcoming(&meeting) {
            return;
        }
        let about: Vec<&Mail> = self.mails_about(meeting.id).collect();
        let is_announced = |mail: &&&Mail| matches!(mail.kind, MailKind::Change { .. }) && is_waiting(mail);
        let announced: BTreeSet<String> =
            about.iter().filter(is_announced).map(|mail| mail.address.to_lowercase()).collect();
        let invited = about.iter().filter(|mail| is_invitation(mail) && mail.status != MailStatus::Failed);
        let addresses: Vec<String> = invited
            .filter(|mail| !announced.contains(&mail.address.to_lowercase()))
            .map(|mail| mail.address.clone())
            .collect();
        if addresses.is_empty() {
            return;
        }
        let kept = Meeting {
            description: String::new(),
            invited: Vec::new(),
            meta_data: "{}".to_owned(),
            password_hash: None,
            ..before.clone()
        };
        self.queue_mails(&meeting, addresses, &MailKind::Change { before: Arc::new(kept) });
        let until = Timestamp::from_millis(self.now.millis() + i64::try_from(DELAY.as_millis()).unwrap_or(0));
        let is_new = |mail: &&Mail| {
            let is_change = matches!(mail.kind, MailKind::Change { .. });
            is_change && mail.status == MailStatus::Waiting { until: self.now }
        };
        let new: Vec<MailId> = self.mails_about(meeting.id).filter(is_new).map(|mail| mail.id).collect();
        for id in new {
            if let Some(mail) = self.mail(id).cloned() {
                self.put_mail(Mail { status: MailStatus::Waiting { until }, ..mail });
            }
        }
    }
}

/// Whether this email puts the meeting into the recipient's calendar.
pub(super) const fn is_invitation(mail: &Mail) -> bool {
    matches!(mail.kind, MailKind::Invitation { .. } | MailKind::Change { .. })
}

/// Whether the change affects the time, the location or the title.
fn matters(before: &Meeting, after: &Meeting) -> bool {
    let shown = |meeting: &Meeting| (meeting.start_time, meeting.end_time);
    shown(before) != shown(after)
        || before.recurrence != after.recurrence
        || (&before.name, &before.location) != (&after.name, &after.location)
}
