//! The numbers and the code with which people join a meeting by telephone. Callers enter through
//! [`crate::transports::telephone`].

mod errors;
pub(crate) mod routes;
pub(crate) mod view;

use plenary_directory::model::{Meeting, RegistrationMode, Right, UserId};
use plenary_directory::state::State;

use self::view::TelephoneAvailability;
use crate::app::App;
use crate::http::problem::{Code, Problem};

/// What decides whether callers could get into a meeting, apart from `telephone_enabled`.
#[derive(Debug, Clone, Copy)]
pub(crate) struct EntryRules {
    pub(crate) is_encrypted: bool,
    pub(crate) registration: RegistrationMode,
    pub(crate) admits_guests: bool,
    pub(crate) policy_admits_guests: bool,
}

impl EntryRules {
    pub(crate) fn of(state: &State, meeting: &Meeting) -> Self {
        Self {
            is_encrypted: meeting.e2ee,
            registration: meeting.webinar.registration,
            admits_guests: state.counts_callers_as_guests(meeting),
            policy_admits_guests: state.policy_admits_guests(&meeting.tenant, &meeting.creator),
        }
    }

    fn availability(self, app: &App) -> TelephoneAvailability {
        if app.settings.telephone_numbers.is_empty() {
            TelephoneAvailability::NoNumber
        } else if !self.policy_admits_guests {
            TelephoneAvailability::Policy
        } else if self.is_encrypted {
            TelephoneAvailability::Encryption
        } else if self.registration != RegistrationMode::Off {
            TelephoneAvailability::Registration
        } else if self.admits_guests {
            TelephoneAvailability::Available
        } else {
            TelephoneAvailability::Guests
        }
    }

    /// Refuses to open a meeting to callers who could not get in. `apply` checks the right `admit_callers`.
    pub(crate) fn check_enabling(self, app: &App) -> Result<(), Problem> {
        let message = match self.availability(app) {
            TelephoneAvailability::Available => return Ok(()),
            TelephoneAvailability::NoNumber => {
                "this server has no telephone number: ask your administrator to set up dial-in"
            }
            TelephoneAvailability::Policy => {
                "people who call join as guests, whom your organisation's policy rules out: ask your administrator"
            }
            TelephoneAvailability::Encryption => {
                "a telephone can't encrypt end to end: turn off `e2ee` or `telephone_enabled`"
            }
            TelephoneAvailability::Registration => {
                "people who call can't register: turn off `webinar.registration` or `telephone_enabled`"
            }
            TelephoneAvailability::Guests => "people who call join as guests: set `guests_allowed`",
        };
        Err(Problem::of_field(Code::ValidationFailed, "telephone_enabled", "not_allowed", message))
    }
}

/// Whether a host could open a meeting to callers.
fn availability(app: &App, state: &State, meeting: &Meeting, host: Option<&UserId>) -> TelephoneAvailability {
    let Meeting { tenant, creator, .. } = meeting;
    if app.settings.telephone_numbers.is_empty() || state.cluster_version() < 6 {
        TelephoneAvailability::NoNumber
    } else if state.creator_has_right(tenant, creator, Right::AdmitCallers)
        && state.has_right(tenant, host, Right::AdmitCallers)
    {
        EntryRules::of(state, meeting).availability(app)
    } else {
        TelephoneAvailability::Policy
    }
}
