//! The languages of emails. A translation is part of the web client's file for that language, from which the client's
//! build extracts it (`api/web/languages.plugin.ts`).

use std::sync::LazyLock;

use chrono::{Datelike, NaiveDateTime, Weekday};
use plenary_calendar::zone::Zone;
use plenary_directory::model::{Mail, MailKind, TenantId, Timestamp, UserId};
use plenary_directory::state::State;
use serde::Deserialize;

use super::texts::Texts;
use crate::http::assets::mail_translations;

#[derive(Debug, Deserialize)]
pub(super) struct Language {
    /// The BCP 47 tag.
    pub(super) tag: String,
    pub(super) is_right_to_left: bool,
    pub(super) texts: Texts,
    dates: Dates,
}

/// How a language writes a date with its time.
#[derive(Debug, Deserialize)]
struct Dates {
    /// In the notation of `strftime`.
    pattern: String,
    /// The same without the time.
    day_pattern: String,
    /// From Monday to Sunday. Empty for English, whose names chrono knows.
    weekdays: Vec<String>,
    months: Vec<String>,
}

pub(super) static ENGLISH: LazyLock<Language> = LazyLock::new(|| Language {
    tag: "en".to_owned(),
    is_right_to_left: false,
    texts: serde_json::from_str(include_str!("../../../web/src/text/en-mail.json")).expect("the file has all texts"),
    dates: Dates {
        pattern: "%A, %-d %B %Y, %H:%M".to_owned(),
        day_pattern: "%A, %-d %B %Y".to_owned(),
        weekdays: Vec::new(),
        months: Vec::new(),
    },
});

/// An incomplete translation is left out, so that its readers get English.
static TRANSLATIONS: LazyLock<Vec<Language>> =
    LazyLock::new(|| mail_translations().filter_map(|file| serde_json::from_slice(&file).ok()).collect());

impl Language {
    /// The language that the recipient chose for their account, else the one that the person behind the email sees, else
    /// English. An email that nobody is behind follows the recipient's browser.
    pub(super) fn of(state: &State, mail: &Mail) -> &'static Self {
        let (tenant, recipient) = (&mail.tenant, recipient(state, mail));
        let chosen = recipient.and_then(|user| Self::find(state.profile(tenant, user)?.language.as_deref()?));
        let seen_by = |user: Option<&UserId>| Self::seen_by(state, tenant, user?);
        chosen.or_else(|| seen_by(author(state, mail).or(recipient))).unwrap_or(&ENGLISH)
    }

    /// The language of a user's pages, if it is known.
    fn seen_by(state: &State, tenant: &TenantId, user: &UserId) -> Option<&'static Self> {
        let profile = state.profile(tenant, user)?;
        Self::find(profile.language.as_deref().or(profile.browser_language.as_deref())?)
    }

    /// The language with this tag, or else with its first subtag: `de-CH` finds `de`.
    fn find(tag: &str) -> Option<&'static Self> {
        let all = || TRANSLATIONS.iter().chain([&*ENGLISH]);
        let with_tag = |tag: &str| all().find(|language| language.tag.eq_ignore_ascii_case(tag));
        with_tag(tag).or_else(|| with_tag(tag.split('-').next()?))
    }

    /// Replaces the placeholders of a text. Placeholders within the values stay as they are.
    pub(super) fn fill(&self, text: &str, values: &[(&str, &str)]) -> String {
        // Isolation keeps a value from reordering a right-to-left sentence around it (UAX #9 §2.4).
        let marks = if self.is_right_to_left { ["\u{2068}", "\u{2069}"] } else { ["", ""] };
        fill_between(text, values, marks)
    }

    pub(super) fn day(&self, time: NaiveDateTime) -> String {
        self.dates.format_as(&self.dates.day_pattern, time)
    }

    pub(super) fn weekday(&self, day: Weekday) -> &str {
        const NAMES: [&str; 7] = ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"];
        let place = day.num_days_from_monday() as usize;
        self.dates.weekdays.get(place).map_or(NAMES[place], String::as_str)
    }

    /// A start and an optional end, with the name of their time zone.
    pub(super) fn period(&self, start: Timestamp, end: Option<Timestamp>, zone: Zone) -> String {
        let (from, to) = (zone.local(start), end.map(|end| zone.local(end)));
        let end = to.map(|to| match to.date() == from.date() {
            true => to.format("%H:%M").to_string(),
            false => self.dates.format(to),
        });
        let text = if end.is_some() { &self.texts.time_range } else { &self.texts.time };
        self.fill(
            text,
            &[("start", &self.dates.format(from)), ("end", &end.unwrap_or_default()), ("zone", zone.name())],
        )
    }
}

/// The title of a visit to a personal room. Like every title, it is in the language of its owner.
pub(crate) fn personal_room_title(state: &State, tenant: &TenantId, owner: &UserId) -> &'static str {
    &Language::seen_by(state, tenant, owner).unwrap_or(&ENGLISH).texts.personal_room
}

impl Dates {
    fn format(&self, time: NaiveDateTime) -> String {
        self.format_as(&self.pattern, time)
    }

    fn format_as(&self, pattern: &str, time: NaiveDateTime) -> String {
        let weekday = self.weekdays.get(time.weekday().num_days_from_monday() as usize).map_or("%A", String::as_str);
        let month = self.months.get(time.month0() as usize).map_or("%B", String::as_str);
        time.format(&pattern.replace("%A", weekday).replace("%B", month)).to_string()
    }
}

/// Like [`Language::fill`], but without isolation marks, which email programs would take for a part of a link.
pub(super) fn fill_plain(text: &str, values: &[(&str, &str)]) -> String {
    fill_between(text, values, ["", ""])
}

fn fill_between(text: &str, values: &[(&str, &str)], [open, close]: [&str; 2]) -> String {
    let mut parts = text.split('{');
    let mut filled = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let found = part.split_once('}').and_then(|(name, rest)| {
            values.iter().find(|(known, _)| *known == name).map(|(_, value)| [open, value, close, rest])
        });
        filled.extend(found.unwrap_or(["{", part, "", ""]));
    }
    filled
}

/// The user at the email's address. Users of an identity provider have no account, but the meeting knows them.
fn recipient<'a>(state: &'a State, mail: &Mail) -> Option<&'a UserId> {
    if let Some(account) = state.account_at(&mail.address, &mail.tenant) {
        return Some(&account.id);
    }
    let meeting = state.meeting(mail.meeting)?;
    let members = state.participants(meeting.id).filter_map(|participant| participant.account());
    let address_of = |user: &UserId| state.person(&mail.tenant, user)?.email.as_deref();
    [&meeting.creator]
        .into_iter()
        .chain(members)
        .find(|user| address_of(user).is_some_and(|address| address.eq_ignore_ascii_case(&mail.address)))
}

/// The user who invited the recipient, or who created the meeting or the webhook.
fn author<'a>(state: &'a State, mail: &'a Mail) -> Option<&'a UserId> {
    match &mail.kind {
        MailKind::AddressConfirmation { .. }
        | MailKind::Invitation { .. }
        | MailKind::Change { .. }
        | MailKind::Cancellation { .. } => mail.sender(),
        MailKind::Reminder { .. } | MailKind::Confirmation { .. } => Some(&state.meeting(mail.meeting)?.creator),
        MailKind::AccountInvitation { invitation } => state.invitation(*invitation)?.created_by.as_ref(),
        MailKind::Webhook { webhook, .. } => state.webhook(&mail.tenant, *webhook)?.created_by.as_ref(),
        MailKind::PasswordReset { .. } => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_translation_of_the_web_client_has_all_texts() {
        for file in mail_translations() {
            serde_json::from_slice::<Language>(&file).unwrap();
        }
    }

    #[test]
    fn placeholders_in_values_stay_text() {
        let filled = ENGLISH.fill("{host} on {site} {other} {", &[("host", "{site}"), ("site", "{host}")]);
        assert_eq!(filled, "{site} on {host} {other} {");
    }
}
