//! What people need to join a meeting by telephone, for responses, emails and calendars.

use plenary_directory::model::{Meeting, MeetingStatus};
use plenary_directory::state::State;
use schemars::JsonSchema;
use serde::Serialize;

use crate::app::App;
use crate::auth::{CodeKey, TelephoneCode, User};
use crate::settings::TelephoneNumber;

/// How to join a meeting by telephone.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct DialIn {
    /// Twelve digits, which the caller enters before `#`. They are the same for a whole series.
    pub(crate) code: TelephoneCode,
    /// Never empty.
    pub(crate) numbers: Vec<DialInNumber>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct DialInNumber {
    pub(crate) number: String,
    /// Tells it from the other numbers, such as `Berlin`. May be empty.
    label: String,
    /// A `tel:` URL that calls the number and enters the code.
    pub(crate) url: String,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct MeetingTelephone {
    /// `null` unless the meeting's settings let people join by telephone.
    pub(super) telephone: Option<DialIn>,
    /// Only for those who may set `telephone_enabled`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) availability: Option<TelephoneAvailability>,
}

/// Whether a meeting can be opened to callers, or else what prevents it.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum TelephoneAvailability {
    Available,
    NoNumber,
    Policy,
    Encryption,
    Registration,
    Guests,
}

impl DialIn {
    /// `None` if callers would not get in, so that nobody is given a code that can't work.
    pub(crate) fn new(numbers: &[TelephoneNumber], key: &CodeKey, state: &State, meeting: &Meeting) -> Option<Self> {
        if numbers.is_empty() || meeting.status == MeetingStatus::Ended || state.check_callers(meeting).is_err() {
            return None;
        }
        let code = key.for_callers(meeting);
        Some(Self { code, numbers: numbers.iter().map(|number| DialInNumber::new(number, code)).collect() })
    }

    pub(crate) fn of(app: &App, state: &State, meeting: &Meeting) -> Option<Self> {
        Self::new(&app.settings.telephone_numbers, &app.codes, state, meeting)
    }

    /// Like [`Self::of`], but `None` for a user who may see the meeting without its code.
    pub(crate) fn for_user(app: &App, state: &State, meeting: &Meeting, user: &User) -> Option<Self> {
        let dial_in = Self::of(app, state, meeting)?;
        let standing = user.standing(state, meeting);
        (standing.belongs() && standing.sees_telephone_code()).then_some(dial_in)
    }

    /// A paragraph for the description of a calendar entry.
    pub(crate) fn for_calendar(&self) -> String {
        let opening = format!("Join by telephone: call, and enter the code {} followed by #.", self.code.grouped());
        self.numbers.iter().fold(opening, |text, one| format!("{text}\n{}: {}", one.with_label(), one.url))
    }
}

impl DialInNumber {
    fn new(TelephoneNumber { number, label }: &TelephoneNumber, code: TelephoneCode) -> Self {
        let digits: String = number.chars().filter(|one| one.is_ascii_digit() || *one == '+').collect();
        // Telephones pause at each comma, which leaves time for the call to be answered.
        Self { number: number.clone(), label: label.clone(), url: format!("tel:{digits},,{code}%23") }
    }

    pub(crate) fn with_label(&self) -> String {
        if self.label.is_empty() { self.number.clone() } else { format!("{} ({})", self.number, self.label) }
    }
}
