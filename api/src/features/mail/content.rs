//! The content of emails. It is rendered from the current state of the meeting or webhook whenever an email is sent or
//! displayed.

use plenary_calendar::ical::{Joining, Method, Scheduling, calendar};
use plenary_calendar::occurrences::next_start;
use plenary_calendar::zone::Zone;
use plenary_directory::model::{Mail, MailKind, Meeting, MeetingId, RESET_MAIL_LIFETIME, TenantId, Timestamp, UserId};
use plenary_directory::state::State;

use super::changes::changes;
use super::language::{Language, fill_plain};
use super::page::{Page, one_line};
use super::recurrence::describe;
use crate::auth::User;
use crate::auth::address_link::AddressLink;
use crate::auth::confirmation_link::ConfirmationLink;
use crate::auth::{CodeKey, MeetingCode, ResetLink, Tokens};
use crate::features::telephone::view::DialIn;
use crate::settings::TelephoneNumber;

/// The content of an email.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RenderedEmail {
    /// The recipient's address.
    pub to: String,
    /// The address for replies, if it is known.
    pub reply_to: Option<String>,
    /// The subject, in one line.
    pub subject: String,
    /// The plain text version.
    pub text: String,
    /// The HTML version.
    pub html: String,
    /// The iCalendar attachment, if the meeting has a start time.
    pub calendar: Option<(Method, String)>,
}

/// The URL of a meeting in the web client at `address`.
pub(crate) fn link(address: &str, meeting: MeetingId) -> String {
    format!("{}/m/{meeting}", address.trim_end_matches('/'))
}

/// Creates the content of emails.
#[derive(Debug, Clone, Copy)]
pub struct Writer<'a> {
    /// The URL of the web client.
    pub address: &'a str,
    /// The sender's address.
    pub sender: &'a str,
    /// Issues the tokens for personal links.
    pub tokens: &'a Tokens,
    pub codes: &'a CodeKey,
    pub telephone_numbers: &'a [TelephoneNumber],
}

/// Who reads an email.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Reader {
    Recipient,
    /// Gets nothing with which they could enter a meeting or act as the recipient.
    Administrator,
}

impl Writer<'_> {
    /// Creates the content of an email. `None` if what it is about no longer exists.
    #[must_use]
    pub fn letter_to_send(&self, state: &State, mail: &Mail) -> Option<RenderedEmail> {
        self.letter(state, mail, Reader::Recipient)
    }

    /// Like [`Self::letter_to_send`], but without what only the recipient may see.
    pub(super) fn letter_for_outbox(&self, state: &State, mail: &Mail) -> Option<RenderedEmail> {
        self.letter(state, mail, Reader::Administrator)
    }

    /// The link with which the recipient proves that they have got an email that is about no invitation to a meeting.
    fn secret_link(&self, state: &State, mail: &Mail) -> Option<String> {
        let path = match &mail.kind {
            MailKind::AccountInvitation { invitation } => self.tokens.invitation_path(*invitation),
            MailKind::Confirmation { name } => {
                let claims =
                    ConfirmationLink { meeting: mail.meeting, email: mail.address.clone(), name: name.clone() };
                let token = self.tokens.issue_confirmation(&claims, mail.written_at)?;
                format!("{}#confirm={token}", link("", mail.meeting))
            }
            MailKind::PasswordReset { user, password_revision } => {
                let link =
                    ResetLink { replaces: *password_revision, ..ResetLink::new(state.account(&mail.tenant, user)?) };
                self.tokens.issue_reset_link(link, mail.written_at, RESET_MAIL_LIFETIME).ok()?.0
            }
            MailKind::AddressConfirmation { user } => {
                let link = AddressLink { tenant: mail.tenant.clone(), user: user.clone(), email: mail.address.clone() };
                self.tokens.issue_address_link(&link, mail.written_at)?
            }
            MailKind::Invitation { .. }
            | MailKind::Reminder { .. }
            | MailKind::Change { .. }
            | MailKind::Cancellation { .. }
            | MailKind::Webhook { .. } => return None,
        };
        Some(format!("{}{path}", self.address.trim_end_matches('/')))
    }

    fn letter(&self, state: &State, mail: &Mail, reader: Reader) -> Option<RenderedEmail> {
        let language = Language::of(state, mail);
        let about = |meeting| AboutMeeting::new(self, language, state, mail, meeting, reader);
        let secret = if reader == Reader::Recipient { self.secret_link(state, mail) } else { None };
        let secret = secret.as_deref();
        Some(match &mail.kind {
            MailKind::Invitation { from, message } => {
                let about = about(state.meeting(mail.meeting)?);
                about.letter(self, about.invitation(from, message), Some(from), Some(Method::Request))
            }
            MailKind::AccountInvitation { invitation } => letter(
                state,
                mail,
                super::account_invitation::page(language, state, state.invitation(*invitation)?, secret),
            ),
            MailKind::Confirmation { .. } => {
                letter(state, mail, confirmation(language, state.meeting(mail.meeting)?, secret))
            }
            MailKind::Reminder { start } => {
                let about = about(state.meeting(mail.meeting)?);
                about.letter(self, about.reminder(*start), None, None)
            }
            MailKind::Change { before } => {
                let about = about(state.meeting(mail.meeting)?);
                about.letter(self, about.change(before), None, Some(Method::Request))
            }
            MailKind::Cancellation { meeting } => {
                let about = about(meeting);
                about.letter(self, about.cancellation(), None, Some(Method::Cancel))
            }
            MailKind::PasswordReset { user, .. } => {
                letter(state, mail, super::password_reset::page(language, state.account(&mail.tenant, user)?, secret))
            }
            MailKind::AddressConfirmation { .. } => letter(state, mail, address_confirmation(language, mail, secret)),
            MailKind::Webhook { webhook, problem } => {
                let webhook = state.webhook(&mail.tenant, *webhook)?;
                let link = format!("{}/webhooks#{}", self.address.trim_end_matches('/'), webhook.id);
                letter(state, mail, super::webhooks::page(language, state, webhook, *problem, &link))
            }
        })
    }

    /// The link to the meeting, and whether it is personal. A personal link contains a token that admits a recipient
    /// who can't sign in.
    fn link(&self, state: &State, mail: &Mail, meeting: &Meeting, reader: Reader) -> (String, bool) {
        let plain = link(self.address, meeting.id);
        let by_mail = User::needs_mail_link(state, meeting, &mail.address);
        match self.tokens.issue_invited(meeting.id, &mail.address).filter(|_| by_mail) {
            Some(token) if reader == Reader::Recipient => (format!("{plain}#invitation={token}"), true),
            token => (plain, token.is_some()),
        }
    }
}

/// The name that a tenant has given itself in its branding.
pub(super) fn site_of<'s>(state: &'s State, tenant: &TenantId) -> Option<&'s str> {
    state.branding(tenant)?.name.as_deref()
}

fn letter(state: &State, mail: &Mail, page: Page) -> RenderedEmail {
    let page = page.signed(site_of(state, &mail.tenant));
    RenderedEmail {
        to: mail.address.clone(),
        reply_to: None,
        subject: page.subject(),
        text: page.text(),
        html: page.html(),
        calendar: None,
    }
}

/// The email that confirms a registration. Anybody can cause it, so it has only our words and the meeting's title.
/// Without a `link`, it is the copy that administrators see in the outbox.
fn confirmation(language: &'static Language, meeting: &Meeting, link: Option<&str>) -> Page {
    let texts = &language.texts;
    let page =
        Page::new(language, &texts.confirmation_subject, "meeting", &meeting.name).line(&texts.confirmation).title();
    page.secret_link(&texts.confirmation_link, link).line(&texts.confirmation_unwanted)
}

/// The email that confirms an address from an identity provider. Its user may have entered anybody's, so it has only our
/// words.
fn address_confirmation(language: &'static Language, mail: &Mail, link: Option<&str>) -> Page {
    let texts = &language.texts;
    let page = Page::new(language, &texts.address_subject, "email", &mail.address).line(&texts.address);
    page.secret_link(&texts.address_link, link).line(&texts.address_unwanted)
}

/// The data for an email about a meeting.
struct AboutMeeting<'a> {
    reader: Reader,
    language: &'static Language,
    state: &'a State,
    mail: &'a Mail,
    meeting: &'a Meeting,
    link: String,
    /// Whether the recipient's link contains a token that identifies them.
    is_personal: bool,
    code: MeetingCode,
    dial_in: Option<DialIn>,
}

impl<'a> AboutMeeting<'a> {
    fn new(
        writer: &Writer<'_>,
        language: &'static Language,
        state: &'a State,
        mail: &'a Mail,
        meeting: &'a Meeting,
        reader: Reader,
    ) -> Self {
        let (link, is_personal) = writer.link(state, mail, meeting, reader);
        let dial_in = DialIn::new(writer.telephone_numbers, writer.codes, state, meeting)
            .filter(|_| state.address_sees_telephone_code(meeting, &mail.address));
        Self {
            reader,
            language,
            state,
            mail,
            meeting,
            link,
            is_personal,
            code: writer.codes.of_meeting(meeting.id),
            dial_in,
        }
    }

    fn letter(&self, writer: &Writer<'_>, page: Page, host: Option<&UserId>, method: Option<Method>) -> RenderedEmail {
        let Self { state, mail, meeting, .. } = self;
        let address_of = |user| state.person(&meeting.tenant, user).and_then(|person| person.email.as_deref());
        let creator = address_of(&meeting.creator);
        let calendar = method.and_then(|method| {
            let organizer = creator.unwrap_or(writer.sender);
            let scheduling = Scheduling { method, organizer, attendee: &mail.address, written_at: mail.written_at };
            let telephone = self
                .dial_in
                .as_ref()
                .filter(|_| method == Method::Request && self.reader == Reader::Recipient)
                .map(DialIn::for_calendar);
            calendar(meeting, &Joining { link: self.link.clone(), telephone }, Some(scheduling))
                .map(|text| (method, text))
        });
        RenderedEmail {
            reply_to: host.map_or(creator, address_of).map(str::to_owned),
            calendar,
            ..letter(state, mail, page)
        }
    }

    fn page(&self, subject: &str) -> Page {
        Page::new(self.language, subject, "meeting", &self.meeting.name)
    }

    fn invitation(&self, from: &UserId, message: &str) -> Page {
        let (language, texts) = (self.language, &self.language.texts);
        let host = inviter_name(self.state, self.meeting, from).unwrap_or_else(|| texts.unknown_host.clone());
        let is_guarded = self.meeting.password_hash.is_some() && !self.is_personal;
        let opening = match site_of(self.state, &self.meeting.tenant) {
            Some(site) => language.fill(&texts.invitation_on_site, &[("host", &host), ("site", site)]),
            None => language.fill(&texts.invitation, &[("host", &host)]),
        };
        let page = if message.is_empty() && self.state.registrant(self.meeting.id, &self.mail.address).is_some() {
            self.page(&texts.registered_subject).line(&texts.registered)
        } else {
            self.page(&texts.invitation_subject).line(opening)
        };
        let page = page.title().lines(self.next());
        let page = self
            .with_link(page.lines(self.recurrence()).quote(message))
            // The code does not replace a personal link, which is the recipient's only credential.
            .lines((!self.is_personal).then(|| fill_plain(&texts.code, &[("code", &self.code.to_string())])))
            .lines(is_guarded.then_some(&texts.needs_password))
            .lines(self.warning());
        self.with_dial_in(page)
    }

    fn reminder(&self, start: Timestamp) -> Page {
        let texts = &self.language.texts;
        let page = self.page(&texts.reminder_subject).line(&texts.reminder).title();
        self.with_dial_in(self.with_link(page.line(when(self.language, self.meeting, start))).lines(self.warning()))
    }

    fn change(&self, before: &Meeting) -> Page {
        let texts = &self.language.texts;
        let page = self.page(&texts.change_subject).line(&texts.change).title().lines(self.next());
        let changes = changes(self.language, before, self.meeting, self.mail.written_at);
        // The stored copy has all that decides about callers.
        let code = |one: &Meeting| self.state.check_callers(one).is_ok().then_some(one.replaced_telephone_codes);
        let telephone = (code(before) != code(self.meeting)).then_some(&texts.telephone_changed);
        self.with_dial_in(
            self.with_link(page.lines(self.recurrence()).lines(changes).lines(telephone)).lines(self.warning()),
        )
    }

    fn cancellation(&self) -> Page {
        let texts = &self.language.texts;
        self.page(&texts.cancellation_subject).line(&texts.cancellation).title().lines(self.next())
    }

    /// Adds the link. Nodes don't know the secret of an encrypted meeting, so its link is not enough to join.
    fn with_link(&self, page: Page) -> Page {
        let texts = &self.language.texts;
        let is_shown = self.reader == Reader::Recipient || !self.is_personal;
        page.secret_link(&texts.join, is_shown.then_some(self.link.as_str()))
            .lines(self.meeting.e2ee.then_some(&texts.encrypted))
    }

    fn with_dial_in(&self, page: Page) -> Page {
        let (language, Some(DialIn { code, numbers })) = (self.language, &self.dial_in) else { return page };
        let line = |code: &str| language.fill(&language.texts.telephone, &[("code", code)]);
        if self.reader == Reader::Administrator {
            return page.line(line("•••• •••• ••••"));
        }
        let page = page.line(line(&code.grouped()));
        // Filling isolates a number, whose groups a right-to-left email would otherwise reverse.
        let shown = |number: &str| language.fill("{number}", &[("number", number)]);
        numbers.iter().fold(page, |page, one| page.link(&shown(&one.with_label()), &one.url))
    }

    /// The time of the next occurrence, as text.
    fn next(&self) -> Option<String> {
        let next = next_start(self.meeting, self.mail.written_at).or(self.meeting.start_time);
        next.map(|start| when(self.language, self.meeting, start))
    }

    fn recurrence(&self) -> Vec<String> {
        let recurrence = self.meeting.recurrence.as_ref();
        recurrence.map(|one| describe(self.language, one, self.meeting.start_time)).unwrap_or_default()
    }

    fn warning(&self) -> Option<&'static str> {
        self.is_personal.then_some(&self.language.texts.personal_link)
    }
}

/// The display name of the person who sent the invitation.
fn inviter_name(state: &State, meeting: &Meeting, user: &UserId) -> Option<String> {
    let known = state.person(&meeting.tenant, user).map(|person| &person.name);
    let here = || state.participant_of(meeting.id, user).map(|participant| &participant.name);
    let name = known.filter(|name| !name.is_empty()).or_else(here).filter(|name| !name.is_empty());
    name.map(|name| one_line(name))
}

/// The time zone of a series, or else `timezone` in the metadata, where the web client stores that of a single meeting.
fn time_zone(meeting: &Meeting) -> Option<Zone> {
    if let Some(recurrence) = &meeting.recurrence {
        return Zone::named(&recurrence.timezone);
    }
    Zone::named(serde_json::from_str::<serde_json::Value>(&meeting.meta_data).ok()?["timezone"].as_str()?)
}

/// Start and end as text, in the meeting's time zone or in UTC.
pub(super) fn when(language: &Language, meeting: &Meeting, start: Timestamp) -> String {
    let lasts = meeting.start_time.zip(meeting.end_time).map(|(start, end)| end.millis() - start.millis());
    let end = lasts.map(|lasts| Timestamp::from_millis(start.millis() + lasts));
    language.period(start, end, time_zone(meeting).unwrap_or(Zone::UTC))
}
