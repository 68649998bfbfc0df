//! Gives meetings to another user. The records are rewritten once, so access checks know nothing of handovers.
//!
//! No quota refuses a handover, since it adds nothing: the usage just moves to the new owner.

mod link;
pub(crate) mod rejection;

#[cfg(test)]
mod tests;

use uuid::Uuid;

use self::rejection::HandoverRejection;
use crate::format::enum_layout;
use crate::model::{
    Author, GUEST_ROLE, Meeting, MeetingId, Participant, ParticipantId, ParticipantStatus, PersonalRoom, Right, Role,
    TenantId, UserId, UserKind,
};
use crate::state::archives::deferred::{Deferred, Work};
use crate::state::features::moderation::hosts::leads;
use crate::state::features::participants::new_participant;
use crate::state::records::participants::{is_present, is_visible};
use crate::state::{Applied, FeatureCommand, Hooks, PersonIdentity, PolicyRejection, Properties, Rejection, State};

/// The first cluster version in which a handover reaches the users' encoders, players and second devices.
const DEVICES_FOLLOW_SINCE_VERSION: u8 = 6;

/// An administrator's command that changes who owns meetings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum HandoverCommand {
    /// Makes a user the creator and a host of a meeting. The former creator becomes an attendee.
    Transfer { tenant: TenantId, meeting: MeetingId, to: UserId },
    /// Transfers all meetings of a user. Archived ones follow when they are restored.
    TransferAll { tenant: TenantId, from: UserId, to: UserId },
    /// For one person with two ids: also moves invitations, participant records, public links and the personal room.
    /// From then on, the export and the erasure of `to` cover `from`.
    Link { tenant: TenantId, from: UserId, to: UserId },
}

enum_layout!(HandoverCommand {
    0 since 5: Transfer { tenant, meeting, to },
    1 since 5: TransferAll { tenant, from, to },
    2 since 5: Link { tenant, from, to },
});

impl FeatureCommand for HandoverCommand {
    fn meeting(&self) -> Option<MeetingId> {
        if let Self::Transfer { meeting, .. } = self { Some(*meeting) } else { None }
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::Transfer { meeting, .. } => Properties::audited_in("meeting.transfer", *meeting),
            Self::TransferAll { .. } => Properties::audited("user.transfer"),
            Self::Link { .. } => Properties::audited("user.link"),
        }
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::Transfer { tenant, meeting, to } => {
                let from = state.creator_in(tenant, *meeting).ok_or(Rejection::MeetingNotFound)?;
                state.check_handover(tenant, &from, to)?;
                state.check_may_own(tenant, to)?;
                state.transfer_meeting(*meeting, &from, to);
            }
            Self::TransferAll { tenant, from, to } => {
                state.check_handover_of_all(tenant, from, to)?;
                state.check_may_own(tenant, to)?;
                let own: Vec<MeetingId> = state.meetings_created_by(tenant, from).collect();
                own.iter().for_each(|id| state.transfer_meeting(*id, from, to));
                if own.iter().any(|id| state.archive(*id).is_some()) {
                    let identity = PersonIdentity::of_user(tenant, from);
                    state.defer(Deferred { identity, work: Work::Transfer { to: to.clone() } });
                }
            }
            Self::Link { tenant, from, to } => {
                state.check_handover_of_all(tenant, from, to)?;
                // The meetings would lose their co-host, guests and public links for good.
                if state.has_right(tenant, Some(from), Right::Host) {
                    state.check_may_own(tenant, to)?;
                }
                if state.stores_links() {
                    state.store_link(tenant, from, to)?;
                }
                state.link_users(tenant, from, to);
            }
        }
        Ok(Applied::Done)
    }
}

/// A pending handover would write the id of an erased recipient into meetings again.
pub(crate) const HOOKS: Hooks = Hooks {
    erase_user: |state, tenant, user| {
        for key in state.pending_handovers_to(tenant, user) {
            state.deferred.remove(&key);
        }
    },
    ..Hooks::NONE
};

impl State {
    /// The meetings that a user owns, resident or archived.
    pub fn meetings_created_by(&self, tenant: &TenantId, user: &UserId) -> impl Iterator<Item = MeetingId> {
        self.meetings_of(tenant, &[user.as_str()], None).filter(move |one| one.creator == *user).map(|one| one.id)
    }

    fn check_handover(&self, tenant: &TenantId, from: &UserId, to: &UserId) -> Result<(), HandoverRejection> {
        if matches!(from.kind(), UserKind::Application | UserKind::Integration) {
            return Err(HandoverRejection::OwnedByApplication);
        }
        // Unknown users count as guests.
        let is_user = to.kind() != UserKind::Application
            && to.integration_name().is_none()
            && self.role_of(tenant, Some(to)) != Some(GUEST_ROLE);
        if is_user && !self.has_lost_access(tenant, to) { Ok(()) } else { Err(HandoverRejection::UnfitRecipient) }
    }

    fn check_may_own(&self, tenant: &TenantId, user: &UserId) -> Result<(), PolicyRejection> {
        self.has_right(tenant, Some(user), Right::Host).then_some(()).ok_or(PolicyRejection::CannotHost)
    }

    fn check_handover_of_all(&self, tenant: &TenantId, from: &UserId, to: &UserId) -> Result<(), Rejection> {
        // The alias of an erased user exists only in their meetings.
        if self.meetings_created_by(tenant, from).next().is_none() {
            self.check_known(tenant, from)?;
        }
        if from == to {
            return Err(HandoverRejection::SameUser.into());
        }
        // These archives don't name the user yet, so they would be left behind.
        if !self.pending_handovers_to(tenant, from).is_empty() {
            return Err(HandoverRejection::Pending.into());
        }
        Ok(self.check_handover(tenant, from, to)?)
    }

    fn pending_handovers_to(&self, tenant: &TenantId, user: &UserId) -> Vec<(u64, u64)> {
        let own = self.deferred.iter().filter(|(_, one)| one.identity.tenant() == tenant);
        let theirs =
            own.filter(|(_, one)| matches!(&one.work, Work::Transfer { to } | Work::Link { to } if to == user));
        theirs.map(|(key, _)| *key).collect()
    }

    /// Has no effect unless the meeting is resident and belongs to `from`.
    pub(crate) fn transfer_meeting(&mut self, id: MeetingId, from: &UserId, to: &UserId) {
        let Some(old) = self.meeting(id).filter(|one| one.creator == *from && from != to).cloned() else { return };
        let (tenant, is_personal) = (old.tenant.clone(), self.is_personal(&old));
        // The code of the former owner's room must not lead to somebody else's meeting.
        if let Some(room) = self.personal_room(&tenant, from).filter(|room| room.meeting == Some(id)).copied() {
            self.personal_rooms.insert((tenant.clone(), from.clone()), PersonalRoom { meeting: None, ..room });
        }
        self.put_meeting(Meeting { creator: to.clone(), is_personal, ..old });
        // A creator without a record is a host anyway.
        if let Some(record) = self.record_of_user(&tenant, id, to) {
            self.make_owner(Participant { user: Some(to.clone()), ..record });
        }
        if let Some(former) = self.participant_of(id, from).cloned() {
            let was_leading = leads(&former) && is_visible(&former);
            self.assign_role(former, Role::Attendee);
            if was_leading {
                self.ensure_host(id);
            }
        }
        self.adapt_devices(id, [from, to]);
        self.revoke_secrets_in(id, |_, _, maker| maker == from);
        self.conform_meeting(id);
    }

    /// A user's participant record, or else the one for their address, unless a guest is using that.
    fn record_of_user(&self, tenant: &TenantId, meeting: MeetingId, user: &UserId) -> Option<Participant> {
        let addresses = self.stored_addresses(tenant, user).into_iter();
        let mut invited = addresses.filter_map(|address| self.participant_at(meeting, address));
        let invited = invited.find(|one| one.account().is_none() && !is_present(one));
        self.participant_of(meeting, user).or(invited).cloned()
    }

    /// Lifts whatever keeps the new owner out, since there may be no other host who could.
    fn make_owner(&mut self, record: Participant) {
        let (meeting, is_here) = (record.meeting, is_visible(&record));
        let status = match record.status {
            ParticipantStatus::Removed if record.joined_at.is_some() => ParticipantStatus::Left,
            ParticipantStatus::Removed | ParticipantStatus::Invited => ParticipantStatus::Invited,
            ParticipantStatus::Waiting | ParticipantStatus::Joining => ParticipantStatus::Joining,
            ParticipantStatus::Connected | ParticipantStatus::Reconnecting | ParticipantStatus::Left => record.status,
        };
        self.assign_role(Participant { status, was_removed: false, sent_to_wait_in: None, ..record }, Role::Host);
        if is_here {
            self.end_succession(meeting);
        }
    }

    /// Gives the devices of two users the roles that follow from their own. An encoder's user need not have a record.
    fn adapt_devices(&mut self, id: MeetingId, users: [&UserId; 2]) {
        let meeting = self.meetings.get(&id).filter(|_| self.cluster_version() >= DEVICES_FOLLOW_SINCE_VERSION);
        let Some(meeting) = meeting.cloned() else { return };
        for user in users {
            let role = if *user == meeting.creator { Role::Host } else { Role::Attendee };
            let absent = || new_participant(id, ParticipantId::from_uuid(Uuid::nil()), Some(user), role, self.now);
            let own = self.participant_of(id, user).cloned().unwrap_or_else(absent);
            self.update_device_roles(&meeting, &own);
        }
    }

    fn assign_role(&mut self, record: Participant, role: Role) {
        self.put_and_notify(Participant { role, succession: None, reverts_to: None, ..record });
    }
}
