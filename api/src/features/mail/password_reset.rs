//! The email with a password reset link.

use plenary_directory::model::Account;

use super::language::Language;
use super::page::{Page, one_line};
use crate::auth::DEFAULT_TENANT;

/// Builds the email. Without a `link`, it is the copy that administrators see in the outbox.
pub(super) fn page(language: &'static Language, account: &Account, link: Option<&str>) -> Page {
    let texts = &language.texts;
    // One address can have an account in several tenants, and each gets its own email.
    let tenant = Some(account.tenant.as_str()).filter(|tenant| *tenant != DEFAULT_TENANT);
    let page = Page::new(language, &texts.reset_subject, "email", &account.email)
        .line(language.fill(&texts.greeting, &[("name", &one_line(&account.name))]))
        .line(&texts.reset)
        .lines(tenant.map(|tenant| language.fill(&texts.reset_organisation, &[("organisation", tenant)])));
    page.secret_link(&texts.reset_link, link).line(&texts.reset_expiry).line(&texts.reset_unwanted)
}
