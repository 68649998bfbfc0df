//! Recognises the users that `POST /api/auth/guest` creates, and keeps a guest a guest in a room token.

use plenary_directory::model::{Meeting, TenantId, UserId};
use plenary_directory::state::State;
use uuid::Uuid;

use super::token::Grant;
use super::user::GUEST;

const PREFIX: &str = "guest_";

/// A new user id for a guest.
pub(crate) fn new_guest_id() -> Option<UserId> {
    format!("{PREFIX}{}", Uuid::new_v4().as_simple()).parse().ok()
}

/// Whether a user id has the format of a guest id.
pub(crate) fn is_guest_id(id: &UserId) -> bool {
    let id = id.as_str().strip_prefix(PREFIX);
    id.is_some_and(|id| id.len() == 32 && Uuid::try_parse(id).is_ok())
}

/// Whether a guest created the meeting. Guests are unverified, so they can't trigger emails.
#[must_use]
pub fn is_by_guest(state: &State, meeting: &Meeting) -> bool {
    is_guest_in(state, &meeting.tenant, &meeting.creator)
}

fn is_guest_in(state: &State, tenant: &TenantId, user: &UserId) -> bool {
    // An identity provider's user ids may look like guest ids, but only those users are in the user directory.
    is_guest_id(user) && state.person(tenant, user).is_none()
}

impl Grant {
    /// The type that `user` has when this room token stands in for their user token. It keeps the restrictions of a
    /// guest, but not the rights of an administrator. In tokens of earlier versions, only the id shows a guest.
    pub(crate) fn user_type(&self, state: &State, tenant: &TenantId, user: &UserId) -> Option<String> {
        (self.guest || is_guest_in(state, tenant, user)).then(|| GUEST.to_owned())
    }
}
