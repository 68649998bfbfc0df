//! The roles of a user's encoders, players and second device.
//!
//! An encoder joins as an attendee, so a lecture would silence its host's own. It is therefore made a presenter, but only
//! in meetings that use a permission of cluster version 5: all others keep their released behaviour, except that
//! a demotion reaches the owner's devices in any meeting.

use crate::model::{Meeting, Participant, Permission, Role};
use crate::state::State;
use crate::state::features::participants::second_device::role_beside;
use crate::state::records::participants::is_present;

fn gives_devices_roles(meeting: &Meeting) -> bool {
    Permission::SINCE_5.iter().any(|permission| meeting.denied.contains(permission))
}

impl State {
    /// Whether a record is a device of a host or co-host. Acting hosts don't count, since their role ends unannounced.
    pub(crate) fn is_hosts_device(&self, meeting: &Meeting, one: &Participant) -> bool {
        let owner = one.device.owner.as_ref().filter(|_| one.user.is_none());
        owner.and_then(|owner| self.standing_of_user(meeting, owner).assigned_role()).is_some_and(Role::can_moderate)
    }

    pub(crate) fn needs_presenter_role(&self, meeting: &Meeting, one: &Participant) -> bool {
        one.role == Role::Attendee && gives_devices_roles(meeting) && self.is_hosts_device(meeting, one)
    }

    /// Promotes the hosts' devices, if a change of the permissions since `before` calls for it.
    pub(super) fn promote_devices(&mut self, meeting: &Meeting, before: &Meeting) {
        if gives_devices_roles(before) || !gives_devices_roles(meeting) {
            return;
        }
        let present = self.participants(meeting.id).filter(|one| is_present(one));
        for device in present.filter(|one| self.needs_presenter_role(meeting, one)).cloned().collect::<Vec<_>>() {
            self.put_and_notify(Participant { role: Role::Presenter, stage: None, ..device });
        }
    }

    /// Adapts a user's devices to their new role, so that none keeps a right that they have lost.
    pub(crate) fn update_device_roles(&mut self, meeting: &Meeting, own: &Participant) {
        let role = role_beside(own);
        // A meeting that is no lecture now may have been one when the device got its role, and may become one again.
        let is_demoted = role == Role::Attendee && self.cluster_version() >= 5;
        let follows = |one: &&Participant| {
            one.device.is_second()
                || is_demoted && one.role == Role::Presenter
                || is_present(one) && self.needs_presenter_role(meeting, one)
        };
        let owned = own.user.iter().flat_map(|user| self.devices_of(meeting, user));
        // The own record of a second device can be that of an email link, and so have another user id.
        let linked = self.linked_device(own).filter(|one| one.device.owner != own.user);
        let devices = owned.chain(linked).filter(|one| one.user.is_none() && one.role != role).filter(follows);
        for device in devices.cloned().collect::<Vec<_>>() {
            // Muted tracks stay muted: a promotion must not put someone on air.
            self.put_and_notify(Participant { role, stage: None, reverts_to: None, ..device });
        }
    }
}
