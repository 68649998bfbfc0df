//! A user's second device: a separate participant that follows their own record. Two attributes link the records, so
//! that the clients can agree which of them has the sound. `api/adr/0029-second-device.md` gives the reasons.

use crate::model::{Meeting, MeetingId, Participant, ParticipantId, ParticipantStatus, Permission, Role, UserId};
use crate::state::records::participants::is_visible;
use crate::state::{Place, Rejection, State};

/// On a second device: the id of the user's own record.
pub(super) const FIRST_DEVICE: &str = "plenary.first_device";

/// On the user's own record: the id of the second device, while that is in the meeting.
pub(super) const SECOND_DEVICE: &str = "plenary.second_device";

/// The role of a second device. A lecturer's phone may speak in a lecture, but can't moderate.
pub(crate) fn role_beside(first: &Participant) -> Role {
    first.assigned_role().max(Role::Presenter)
}

impl State {
    /// The record that a user's second device uses, unless it has none yet or a host has removed it.
    #[must_use]
    pub fn second_device_of(&self, meeting: &Meeting, user: &UserId) -> Option<&Participant> {
        self.devices_of(meeting, user)
            .filter(|one| one.user.is_none())
            .find(|one| one.device.is_second() && !one.was_removed && one.status != ParticipantStatus::Removed)
    }

    /// The second device that is in the meeting with a user's own record.
    pub(crate) fn linked_device(&self, first: &Participant) -> Option<&Participant> {
        let id = first.attributes.get(SECOND_DEVICE)?.parse().ok()?;
        // Applications could set any attribute before cluster version 5.
        let is_theirs = |one: &&Participant| self.first_device_of(one).is_some_and(|own| own.id == first.id);
        self.participant(first.meeting, id).filter(|one| is_visible(one)).filter(is_theirs)
    }

    /// The record with which a second device joins. A user has only one, so a third device replaces the second.
    pub(super) fn joining_second_device(&self, meeting: &Meeting, new: Participant) -> Result<Participant, Rejection> {
        let first = self.first_device_of(&new).ok_or(Rejection::NotConnected)?;
        let earlier = new.device.owner.as_ref().and_then(|owner| self.second_device_of(meeting, owner));
        let is_inside = |one: &Participant| self.place_of(one) == Place::Inside;
        let is_reload = earlier.is_some_and(is_inside);
        if !is_reload && !is_inside(first) {
            return Err(Rejection::NotConnected);
        }
        let role = role_beside(first);
        // The two devices would not see each other, so neither would know which has the sound.
        if !meeting.permits(role, Permission::SeeAttendees) {
            return Err(Rejection::PermissionDenied { permission: Permission::SeeAttendees });
        }
        let device = new.device.clone();
        let mut second = Participant { device, name: first.name.clone(), role, ..earlier.cloned().unwrap_or(new) };
        if !is_reload {
            second.attributes.clear();
        }
        second.attributes.insert(FIRST_DEVICE.to_owned(), first.id.to_string());
        Ok(second)
    }

    /// Notes in the user's own record whether their second device is in the meeting.
    pub(super) fn update_device_link(&mut self, meeting: MeetingId, second: ParticipantId) {
        let Some(second) = self.participant(meeting, second) else { return };
        let Some(mut first) = self.first_device_of(second).cloned() else { return };
        let id = second.id.to_string();
        if is_visible(second) {
            first.attributes.insert(SECOND_DEVICE.to_owned(), id);
        } else if first.attributes.get(SECOND_DEVICE) == Some(&id) {
            first.attributes.remove(SECOND_DEVICE);
        } else {
            return;
        }
        self.put_and_notify(first);
    }

    /// Drops a link that is out of date, because the record was copied before its second device left.
    pub(super) fn drop_stale_link(&self, first: &mut Participant) {
        if !first.attributes.is_empty() && self.cluster_version() >= 5 && self.linked_device(first).is_none() {
            first.attributes.remove(SECOND_DEVICE);
        }
    }
}
