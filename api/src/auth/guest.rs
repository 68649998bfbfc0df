//! Recognises the users that `POST /api/auth/guest` creates, and keeps a guest a guest in a room token.

use plenary_directory::model::{Meeting, Participant, RoomId, TenantId, UserId, UserKind};
use plenary_directory::state::State;

use super::token::Grant;
use super::user::GUEST;

/// Whether a guest created the meeting. Guests are unverified, so they can't trigger emails.
#[must_use]
pub fn is_by_guest(state: &State, meeting: &Meeting) -> bool {
    is_guest_in(state, &meeting.tenant, &meeting.creator)
}

fn is_guest_in(state: &State, tenant: &TenantId, user: &UserId) -> bool {
    // An identity provider's user ids may look like guest ids, but only those users are in the user directory.
    user.kind() == UserKind::Guest && state.person(tenant, user).is_none()
}

impl Grant {
    /// The grant of a guest who has proved in another way that this is their record.
    pub(crate) fn of_guest(room: RoomId, record: &Participant) -> Self {
        Self {
            meeting: record.meeting,
            room,
            participant: record.id,
            role: record.role,
            name: record.name.clone(),
            audience: false,
            guest: true,
            inside: false,
            owner: None,
            occurrence: None,
            password: None,
            renewal: None,
        }
    }

    /// The type that `user` has when this room token stands in for their user token. It keeps the restrictions of a
    /// guest, but not the rights of an administrator. In tokens of earlier versions, only the id shows a guest.
    pub(crate) fn user_type(&self, state: &State, tenant: &TenantId, user: &UserId) -> Option<String> {
        (self.guest || is_guest_in(state, tenant, user)).then(|| GUEST.to_owned())
    }
}
