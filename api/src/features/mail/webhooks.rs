//! Tells administrators that a webhook has stopped working, and why.

use plenary_calendar::zone::Zone;
use plenary_directory::model::WebhookProblem;
use plenary_directory::state::{Delivery, State, Webhook};
use url::Url;

use super::language::Language;
use super::page::{Page, one_line};

pub(super) fn page(
    language: &'static Language,
    state: &State,
    webhook: &Webhook,
    problem: WebhookProblem,
    link: &str,
) -> Page {
    let texts = &language.texts;
    let host = host(&webhook.url);
    let description = one_line(&webhook.description);
    let page = |subject: &str, what: &str| {
        Page::new(language, subject, "host", &host)
            .line(what)
            .title()
            .lines((!description.is_empty()).then_some(description))
    };
    let page = match problem {
        WebhookProblem::Failing { since } => {
            let what = language.fill(&texts.webhook_failing, &[("time", &language.period(since, None, Zone::UTC))]);
            last_result(state, webhook)
                .into_iter()
                .fold(page(&texts.webhook_failing_subject, &what), |page, result| {
                    page.line(&texts.webhook_last_attempt).quote(&result)
                })
                .line(&texts.webhook_queued)
        }
        WebhookProblem::ReceiverGone => {
            page(&texts.webhook_disabled_subject, &texts.webhook_gone).line(&texts.webhook_gone_advice)
        }
        WebhookProblem::CreatorRemoved => page(&texts.webhook_disabled_subject, &texts.webhook_creator_removed)
            .line(&texts.webhook_creator_removed_advice),
    };
    page.link(&texts.webhook_link, link)
}

/// The host name of the receiver. The rest of the URL can contain a secret.
fn host(url: &str) -> String {
    let host = url.parse::<Url>().ok().and_then(|url| url.host_str().map(str::to_owned));
    host.unwrap_or_else(|| "webhook".to_owned())
}

/// The receiver's last response, or the error of the last attempt.
fn last_result(state: &State, webhook: &Webhook) -> Option<String> {
    let tried = state.next_deliveries(webhook.id).map(|(_, delivery)| delivery);
    let last: &Delivery = tried.filter(|one| one.attempted_at.is_some()).max_by_key(|one| one.attempted_at)?;
    let status = last.response_status.map(|status| format!("HTTP {status}"));
    let text = Some(one_line(&last.response_text)).filter(|text| !text.is_empty());
    let parts: Vec<String> = status.into_iter().chain(text).collect();
    Some(parts.join(": "))
}
