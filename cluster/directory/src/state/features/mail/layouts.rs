//! The binary layouts of this feature's records.

use crate::format::{enum_layout, struct_layout};
use crate::model::{Mail, MailCount, MailKind, MailPause, MailQuota, MailStatus, WebhookProblem};

enum_layout!(MailKind {
    0: Invitation { from, message },
    1: Reminder { start },
    2: Cancellation { meeting },
    3 since 2: Change { before },
    4 since 2: Webhook { webhook, problem },
    5 since 3: PasswordReset { user, password_revision },
    10 since 3: AccountInvitation { invitation },
    11 since 6: Confirmation { name },
    12 since 7: AddressConfirmation { user },
});
enum_layout!(WebhookProblem { 0 since 2: Failing { since }, 1 since 2: ReceiverGone, 2 since 2: CreatorRemoved });
enum_layout!(MailStatus { 0: Waiting { until }, 1: Sent, 2: Failed });
struct_layout!(Mail { id, tenant, meeting, address, kind, written_at, status, tries, tried_at, fault } since 2 {
    refused_since,
});
struct_layout!(MailPause { since, until, fault });
struct_layout!(MailQuota { per_user, per_tenant });
struct_layout!(MailCount { since, count });
