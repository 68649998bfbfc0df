//! Lets a person continue under another user id, as after a move to an identity provider.

use std::collections::BTreeSet;

use super::DEVICES_FOLLOW_SINCE_VERSION;
use crate::model::{AuditEntry, Meeting, MeetingId, Participant, ParticipantStatus, Role, SubjectId, TenantId, UserId};
use crate::state::archives::deferred::{Deferred, Work};
use crate::state::records::participants::is_present;
use crate::state::{PersonIdentity, Secret, State};

impl State {
    /// Stores the links that were made before they could be stored, as far as the audit trail still names both users.
    pub(crate) fn recover_links(&mut self) {
        let user = |subject: &str| self.owner(SubjectId::new(subject.parse().ok()?)).cloned();
        let link = |entry: &AuditEntry| {
            let (from, to) = entry.about.as_ref()?.split_once('>')?;
            Some((entry.tenant.clone(), user(from)?, user(to)?))
        };
        let links: Vec<_> = self.audit(0).filter(|entry| entry.action == "user.link").filter_map(link).collect();
        for (tenant, from, to) in links {
            // An id beyond the limit stays a person of its own.
            let _ = self.store_link(&tenant, &from, &to);
        }
    }

    /// Finds the [`Self::contested_links`]: former ids that own a meeting again, or have acted since their latest link.
    pub(crate) fn find_contested_links(&mut self) {
        let closed = |tenant: &TenantId, subject: SubjectId| {
            let user = self.owner(subject).filter(|user| self.is_closed(tenant, user))?;
            Some((tenant.clone(), user.clone()))
        };
        let linked = |entry: &AuditEntry| {
            let (from, _) = entry.about.as_ref().filter(|_| entry.action == "user.link")?.split_once('>')?;
            closed(&entry.tenant, SubjectId::new(from.parse().ok()?))
        };
        let mut used = BTreeSet::new();
        for entry in self.audit(0) {
            used.extend(closed(&entry.tenant, entry.subject));
            if let Some(former) = linked(entry) {
                used.remove(&former);
            }
        }
        let is_moving = |tenant: &TenantId, user: &UserId| {
            let mut links = self.deferred.values().filter(|one| matches!(one.work, Work::Link { .. }));
            links.any(|one| one.identity.tenant() == tenant && one.identity.user() == user)
        };
        let owners = self.linked_ids.keys().filter(|(tenant, user)| {
            self.is_closed(tenant, user)
                && self.meetings_created_by(tenant, user).next().is_some()
                && !is_moving(tenant, user)
        });
        used.extend(owners.cloned());
        for former in used {
            self.contested_links.insert(former, ());
        }
    }

    pub(super) fn link_users(&mut self, tenant: &TenantId, from: &UserId, to: &UserId) {
        let links = self
            .recorded_secrets(tenant, from)
            .filter(|one| matches!(one, Secret::Share { .. } | Secret::WatchLink(_)));
        for link in links.collect::<Vec<Secret>>() {
            self.set_maker(link, tenant, to);
        }
        // People know the older room's link.
        if let Some(room) = self.personal_rooms.remove(&(tenant.clone(), from.clone())) {
            self.personal_rooms.insert((tenant.clone(), to.clone()), room);
        }
        let identity = self.identity_of(tenant, from).without_names();
        let mut meetings = self.meetings_naming_person(&identity);
        meetings.extend(self.participants_of(&identity).map(|one| one.meeting));
        for id in meetings {
            self.link_in_meeting(id, &identity, to);
        }
        self.review_secrets_of(tenant, to);
        self.confirm_addresses_of(tenant, from, to);
        self.defer(Deferred { identity, work: Work::Link { to: to.clone() } });
    }

    pub(crate) fn link_in_meeting(&mut self, id: MeetingId, former: &PersonIdentity, to: &UserId) {
        if self.meeting(id).is_none_or(|one| one.tenant != *former.tenant()) {
            return;
        }
        let records = |state: &Self| -> Vec<Participant> {
            state.participants(id).filter(|one| one.device.owner.is_none() && former.owns(one)).cloned().collect()
        };
        // Their sessions belong to the former id.
        records(self).into_iter().filter(is_present).for_each(|record| self.leave(record));
        self.disconnect_devices(id, former);
        records(self).into_iter().for_each(|record| self.move_record(record, former, to));
        self.move_invitation(id, former, to);
        self.transfer_meeting(id, former.user(), to);
        self.adapt_devices(id, [former.user(), to]);
        self.conform_meeting(id);
    }

    fn disconnect_devices(&mut self, id: MeetingId, former: &PersonIdentity) {
        if self.cluster_version() < DEVICES_FOLLOW_SINCE_VERSION {
            return;
        }
        let devices = self.participants(id).filter(|one| one.device.owner.is_some() && former.owns(one));
        for device in devices.cloned().collect::<Vec<Participant>>() {
            // This revokes its room tokens.
            let device = Participant { removals: device.removals.saturating_add(1), ..device };
            self.put_participant(device.clone());
            if is_present(&device) {
                self.leave(device);
            }
        }
    }

    /// If both users have a record, each keeps its messages and attendance, and only the higher role moves.
    fn move_record(&mut self, record: Participant, former: &PersonIdentity, to: &UserId) {
        let is_removed = record.status == ParticipantStatus::Removed;
        match self.participant_of(record.meeting, to).cloned() {
            // The removal of an account leaves such records too, and is no host's block.
            None if is_removed && self.is_account_removed(former.tenant(), former.user()) => {}
            None => {
                self.remove_stream_targets_of(&record);
                // This revokes the room tokens of the former id.
                let removals = record.removals.saturating_add(1);
                self.put_participant(Participant { user: Some(to.clone()), removals, ..record });
            }
            Some(_) if is_removed => {}
            Some(own) => {
                let role = record.assigned_role();
                if role < own.assigned_role() && own.status != ParticipantStatus::Removed {
                    self.assign_role(own, role);
                }
                if record.joined_at.is_some() {
                    self.assign_role(record, Role::Attendee);
                } else {
                    self.remove_participant(record.meeting, record.id);
                }
            }
        }
    }

    fn move_invitation(&mut self, id: MeetingId, former: &PersonIdentity, to: &UserId) {
        let Some(old) = self.meeting(id).cloned() else { return };
        let Some(name) = old.invited.iter().find(|one| former.invites(id, one)) else { return };
        let since = self.later_invitations.get(&(id, name.clone())).copied();
        let others = old.invited.iter().filter(|one| !former.invites(id, one) && *one != to.as_str());
        let invited = others.cloned().chain([to.to_string()]).collect();
        // A full list can't take a longer id.
        let Ok(meeting) = self.with_checked_size(Meeting { invited, ..old }) else { return };
        self.put_meeting(meeting);
        // Absences count from the original invitation.
        match since {
            Some(since) => self.later_invitations.insert((id, to.to_string()), since),
            None => self.later_invitations.remove(&(id, to.to_string())),
        };
    }
}
