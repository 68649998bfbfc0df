//! The errors for rejected commands about email.

use std::time::Duration;

use plenary_directory::state::MailRejection;

use crate::http::problem::{Code, Problem};

/// The retry delay for invitations while the mail server has a long backlog.
const MAILS_RETRY_AFTER: Duration = Duration::from_mins(30);

impl From<MailRejection> for Problem {
    fn from(rejection: MailRejection) -> Self {
        match rejection {
            MailRejection::UserQuotaReached { limit, retry_after } => {
                let limit = format!("one person can send at most {limit} emails a day");
                too_many_mails(&limit, "daily_per_user", Duration::from_secs(retry_after.into()))
            }
            MailRejection::TenantQuotaReached { limit, retry_after } => {
                let limit = format!("your organisation can send at most {limit} emails a day");
                too_many_mails(&limit, "daily_per_tenant", Duration::from_secs(retry_after.into()))
            }
            MailRejection::TooManyUnsent { limit } => {
                let limit = format!("{limit} emails are already queued for the mail server");
                too_many_mails(&limit, "smtp", MAILS_RETRY_AFTER)
            }
        }
    }
}

/// The error for invitations that would exceed an email limit. None of the emails is sent.
fn too_many_mails(limit: &str, key: &str, retry_after: Duration) -> Problem {
    let message = format!(
        "nobody was invited, because {limit} (`mail.{key}`): invite fewer people, or try again after the time in \
             `Retry-After`"
    );
    let problem = Problem::of_field(Code::RateLimitExceeded, "send_invitation", "limit_reached", message);
    Problem { retry_after: Some(retry_after), ..problem }
}
