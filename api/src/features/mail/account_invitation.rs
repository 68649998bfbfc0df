//! Invites a person to create an account.

use plenary_calendar::zone::Zone;
use plenary_directory::model::Invitation;
use plenary_directory::state::State;

use super::language::Language;
use super::page::{Page, one_line};

/// Builds the email. Without a `link`, it is the copy that administrators see in the outbox.
pub(super) fn page(language: &'static Language, state: &State, invitation: &Invitation, link: Option<&str>) -> Page {
    let texts = &language.texts;
    let creator = invitation.created_by.as_ref().and_then(|user| state.person(&invitation.tenant, user));
    let creator = creator.map(|person| one_line(&person.name)).filter(|name| !name.is_empty());
    let creator = creator.as_deref().unwrap_or(&texts.account_unknown_inviter);
    let page = Page::new(language, &texts.account_subject, "", "")
        .lines(invitation.name.as_ref().map(|name| language.fill(&texts.greeting, &[("name", &one_line(name))])))
        .line(language.fill(&texts.account, &[("inviter", creator)]));
    let page = match link {
        Some(link) => page.link(&texts.account_link, link),
        None => page.line(&texts.hidden_link),
    };
    page.line(
        language.fill(&texts.account_expiry, &[("time", &language.period(invitation.expires_at, None, Zone::UTC))]),
    )
}
