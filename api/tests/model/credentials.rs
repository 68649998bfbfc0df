//! Which of the model's secrets stands for each kind of token, link and key in the product's list.

use jsonwebtoken::dangerous;
use plenary_api::auth::credential::{Form, Kind};
use serde_json::Value;

use super::facts::{Credential, Secret};

/// Whether a credential is of this kind. `None` if the model keeps no such credentials.
pub(crate) fn is_of(kind: Kind, &Credential { secret, owner, .. }: &Credential) -> Option<bool> {
    Some(match kind {
        Kind::UserToken => secret == Secret::OtherTenantsToken,
        Kind::GuestToken => secret == Secret::GuestToken,
        Kind::AccountSession => secret == Secret::UserToken && owner.has_account(),
        Kind::ProviderSession => secret == Secret::UserToken && owner.has_provider(),
        Kind::IssuerToken => secret == Secret::UserToken && owner.has_issuer(),
        Kind::RoomToken => matches!(secret, Secret::RoomToken(_)),
        Kind::DeviceToken => matches!(secret, Secret::DeviceToken(_)),
        Kind::ViewerToken => matches!(secret, Secret::ViewerToken(_)),
        Kind::RejoinToken => matches!(secret, Secret::RejoinToken(_)),
        Kind::MailLink => matches!(secret, Secret::MailLink(_)),
        Kind::PasswordLink => matches!(secret, Secret::PasswordLink(_)),
        Kind::JoinLink => matches!(secret, Secret::JoinLink(_)),
        Kind::LtiPage => secret == Secret::LtiPage,
        Kind::FileLink => matches!(secret, Secret::FileLink(..)),
        Kind::RecordingLink => secret == Secret::TrackLink,
        Kind::PlaybackLink => matches!(secret, Secret::PlaybackLink(..)),
        Kind::Share => matches!(secret, Secret::ShareLink(..)),
        Kind::WatchLink => matches!(secret, Secret::WatchLink(_)),
        Kind::CalendarFeed => secret == Secret::CalendarFeed,
        Kind::ResetLink => matches!(secret, Secret::ResetLink | Secret::MailedResetLink),
        Kind::AccountInvitation => secret == Secret::AccountInvitation,
        Kind::ApiKey => secret == Secret::ApiKey,
        Kind::PlatformKey => secret == Secret::PlatformKey,
        Kind::LiveKitKey => secret == Secret::LiveKitKey,
        // Only `plenary dev` accepts it: `first_start::the_host_link_administers_a_development_node_and_no_other`.
        Kind::DevelopmentToken
        // A probe would take over its session. `Step::Resume` uses it, and `tests/resume.rs` tests its ends.
        | Kind::Ticket
        // It admits nobody by itself. `Step::Register` uses it, and checks its end.
        | Kind::ConfirmationLink
        // It gives nothing without its user's session: `features::profiles::saml::addresses`.
        | Kind::AddressLink
        // The launch uses it up: `lti::revoking_a_registration_ends_its_logins_and_pages`.
        | Kind::LtiLogin
        // The sign-in uses it up: `features::profiles::single_sign_on::a_wrong_state_is_refused`.
        | Kind::SignInFlow
        // No route takes it: the unit tests in `src/auth/turn.rs` cover its expiry and its key.
        | Kind::TurnPassword => return None,
    })
}

/// Whether a credential has the audience that its kind declares, if that declares one.
pub(crate) fn has_form_of(kind: Kind, Credential { text, .. }: &Credential) -> bool {
    match kind.declaration().form {
        Form::Signed(audience) | Form::Lasting(audience) => {
            let token = text.find("eyJ").and_then(|start| text[start..].split('&').next());
            let token = token.and_then(|token| dangerous::insecure_decode::<Value>(token).ok());
            token.is_some_and(|token| token.claims["aud"] == audience)
        }
        Form::Derived(_) | Form::Stored | Form::Foreign => true,
    }
}
