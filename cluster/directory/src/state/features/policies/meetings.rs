//! Applies a policy to meetings: its defaults to new ones, and its locks and rights to those that exist.
//!
//! Meetings are changed when the policy changes and again when they are reopened or start, so their records show the
//! settings that are in force, and readers need not know about policies.

use crate::model::{
    AttendeePermissions, BreakoutPermissions, Features, Meeting, MeetingDefaults, MeetingId, MeetingStatus,
    MeetingType, Participant, Permission, Policy, Recording, RecordingAccess, RecordingConfig, RecordingShare, Right,
    Role, TenantId, UserId, UserKind,
};
use crate::state::features::HOOKS;
use crate::state::features::moderation::hosts::leads;
use crate::state::index::is_live;
use crate::state::records::participants::is_visible;
use crate::state::{EventKind, MeetingPatch, NewMeeting, PolicyRejection, State};

impl NewMeeting {
    pub(super) fn lockable_settings(&self) -> MeetingDefaults {
        MeetingDefaults {
            waiting_room_enabled: self.waiting_room_enabled,
            guests_allowed: self.guests_allowed,
            private_chat: self.private_chat,
            chat_history: self.chat_history,
            recording_access: self.recording_access,
            recording_enabled: self.features.recording_enabled,
            attendee_permissions: AttendeePermissions::denying(self.denied.iter().copied()),
            max_participants: Some(self.max_participants),
            telephone_enabled: self.telephone_enabled,
        }
    }
}

impl State {
    /// The settings that a user's new meetings begin with.
    #[must_use]
    pub fn meeting_defaults(&self, tenant: &TenantId, creator: &UserId) -> MeetingDefaults {
        let defaults = self.policy(tenant).map(|policy| policy.meeting_defaults);
        // Cluster version 3 can't store any but the loosest values.
        let usual = if self.cluster_version() >= 4 { MeetingDefaults::usual() } else { MeetingDefaults::default() };
        self.fitted(tenant, creator, defaults.unwrap_or(usual))
    }

    /// Applies the defaults to a meeting whose settings no host has chosen, where they are stricter. Only a lock
    /// lowers the participant limit, since an application's rooms have none unless it sets one. The default for callers
    /// applies although it is looser, because nothing else could open such a meeting to them before it starts.
    #[must_use]
    pub fn with_meeting_defaults(&self, new: NewMeeting) -> NewMeeting {
        let max_participants = self.policy(&new.tenant).and_then(|policy| policy.limits().max_participants);
        let defaults = MeetingDefaults { max_participants, ..self.meeting_defaults(&new.tenant, &new.creator) };
        let values = new.lockable_settings().within(compatible(defaults, new.e2ee));
        NewMeeting {
            denied: values.attendee_permissions.denied().collect(),
            max_participants: values.max_participants.unwrap_or(new.max_participants),
            waiting_room_enabled: values.waiting_room_enabled,
            guests_allowed: values.guests_allowed,
            private_chat: values.private_chat,
            chat_history: values.chat_history,
            recording_access: values.recording_access,
            features: Features { recording_enabled: values.recording_enabled, ..new.features },
            telephone_enabled: defaults.telephone_enabled && !new.e2ee,
            ..new
        }
    }

    /// Whether the policy lets guests who are not invited into a user's meetings.
    #[must_use]
    pub fn policy_admits_guests(&self, tenant: &TenantId, creator: &UserId) -> bool {
        self.creator_has_right(tenant, creator, Right::AdmitGuests)
            && self.policy(tenant).is_none_or(|policy| policy.limits().guests_allowed)
    }

    /// The permissions of breakout rooms without those that the policy locks.
    pub(crate) fn unlocked(&self, tenant: &TenantId, wanted: BreakoutPermissions) -> BreakoutPermissions {
        self.policy(tenant).map_or(wanted, |policy| wanted.within(policy.limits().attendee_permissions))
    }

    /// What those who attended may do with a recording. The lock is applied here too, because a change of the policy does
    /// not rewrite the meetings that have ended, most of which are archived.
    #[must_use]
    pub fn attendee_access(&self, recording: &Recording, meeting: &Meeting) -> RecordingAccess {
        let limit = self.policy(&meeting.tenant).map(|policy| policy.limits().recording_access);
        let usual = if self.withholds_tracks() { meeting.chosen_recording_access() } else { meeting.recording_access };
        let chosen = recording.access.unwrap_or_else(|| usual.min(limit.unwrap_or_default()));
        chosen.min(self.release_limit(&meeting.tenant))
    }

    /// What the audience of a share may do. The share may be older than the policy.
    #[must_use]
    pub fn share_access(&self, share: &RecordingShare) -> RecordingAccess {
        share.access.min(self.release_limit(&share.tenant))
    }

    /// The most that a host can give others of a single recording. A lock leaves it to the host when they get the
    /// recording, but keeps each person's separate tracks from them.
    pub(super) fn release_limit(&self, tenant: &TenantId) -> RecordingAccess {
        let limit = self.policy(tenant).map(|policy| policy.limits().recording_access);
        limit.unwrap_or_default().max(RecordingAccess::Download)
    }

    /// Whether those who attended get nothing of a recording, unless it is shared with them.
    #[must_use]
    pub fn is_withheld(&self, recording: &Recording, meeting: &Meeting) -> bool {
        self.attendee_access(recording, meeting) == RecordingAccess::Hosts
    }

    /// Adapts a policy's values to a meeting's creator. An application's room has no host who could admit anyone, and its
    /// tokens decide what each person may do.
    pub(super) fn fitted(&self, tenant: &TenantId, creator: &UserId, values: MeetingDefaults) -> MeetingDefaults {
        let has_host = creator.kind() != UserKind::Application;
        MeetingDefaults {
            waiting_room_enabled: values.waiting_room_enabled && has_host,
            attendee_permissions: if has_host { values.attendee_permissions } else { AttendeePermissions::default() },
            guests_allowed: values.guests_allowed && self.creator_has_right(tenant, creator, Right::AdmitGuests),
            telephone_enabled: values.telephone_enabled
                && has_host
                && self.creator_has_right(tenant, creator, Right::AdmitCallers)
                && self.policy_admits_guests(tenant, creator),
            ..values
        }
    }

    /// Applies a tenant's new policy to what exists.
    pub(super) fn enforce_policy(&mut self, tenant: &TenantId) {
        let own: Vec<MeetingId> = self.meetings().filter(|one| one.tenant == *tenant).map(|one| one.id).collect();
        for id in own {
            self.conform_meeting(id);
            self.announce_rights(id);
        }
        HOOKS.iter().for_each(|hooks| (hooks.policy_changed)(self, tenant));
    }

    /// Applies the policy to the meetings of a user whose role has changed or become known.
    pub(crate) fn enforce_role(&mut self, tenant: &TenantId, user: &UserId) {
        if self.policy(tenant).is_none() {
            return;
        }
        let identity = self.identity_of(tenant, user);
        let mut meetings = self.meetings_naming_person(&identity);
        meetings.extend(self.participants_of(&identity).map(|one| one.meeting));
        for id in meetings {
            self.conform_meeting(id);
            self.announce_rights(id);
        }
    }

    /// Makes sessions send their participants' rights again.
    fn announce_rights(&mut self, id: MeetingId) {
        if let Some(live) = self.meeting(id).filter(|one| is_live(one)) {
            let (tenant, status) = (live.tenant.clone(), Some(live.status));
            self.emit_once(EventKind::MeetingChanged { meeting: id, tenant, status });
        }
    }

    /// Brings the settings, roles and recordings of a meeting that has not ended into line with the policy.
    pub(crate) fn conform_meeting(&mut self, id: MeetingId) {
        let is_governed = |one: &&Meeting| one.status != MeetingStatus::Ended && self.policy(&one.tenant).is_some();
        let Some(meeting) = self.meeting(id).filter(is_governed).cloned() else { return };
        self.conform_settings(&meeting);
        // An application's meeting admits callers without `guests_allowed`, so no change of its settings stops them.
        if meeting.telephone_enabled && !self.policy_admits_guests(&meeting.tenant, &meeting.creator) {
            self.apply_admission_rules_to(id, |one| one.device.is_telephone);
        }
        self.conform_roles(&meeting);
        self.conform_stream(id);
        let forbidden = self.running_recordings_of(id).filter(|recording| {
            match recording.started_by.and_then(|by| self.participant(id, by)) {
                Some(starter) => !self.has_right(&meeting.tenant, starter.user.as_ref(), Right::Record),
                None => !self.creator_has_right(&meeting.tenant, &meeting.creator, Right::Record),
            }
        });
        let rooms: Vec<_> = forbidden.map(|recording| recording.room).collect();
        self.abort_recordings(id, |room| rooms.contains(&room));
    }

    fn conform_settings(&mut self, meeting: &Meeting) {
        let Meeting { tenant, creator, .. } = meeting;
        let limits = self.policy(tenant).map(Policy::limits).unwrap_or_default();
        let current = MeetingDefaults::of(meeting);
        let values = current.within(compatible(self.fitted(tenant, creator, limits), meeting.e2ee));
        let auto_record = meeting.recording.auto_record && self.creator_has_right(tenant, creator, Right::Record);
        let keeps_groups = self.unlocked(tenant, meeting.breakout_permissions) == meeting.breakout_permissions;
        let loses_callers = meeting.telephone_enabled && !self.creator_has_right(tenant, creator, Right::AdmitCallers);
        if values == current && auto_record == meeting.recording.auto_record && keeps_groups && !loses_callers {
            return;
        }
        let patch = MeetingPatch {
            waiting_room_enabled: Some(values.waiting_room_enabled),
            guests_allowed: Some(values.guests_allowed),
            private_chat: Some(values.private_chat),
            chat_history: Some(values.chat_history),
            recording_access: Some(values.recording_access).filter(|access| *access != meeting.recording_access),
            features: Some(Features { recording_enabled: values.recording_enabled, ..meeting.features }),
            recording: Some(RecordingConfig { auto_record, ..meeting.recording.clone() }),
            permissions: values.attendee_permissions.denied().map(|permission| (permission, false)).collect(),
            max_participants: values.max_participants,
            telephone_enabled: loses_callers.then_some(false),
            ..MeetingPatch::default()
        };
        // This can't be rejected: it changes no text, and nothing that encryption rules out.
        let _ = self.update_meeting(meeting.id, &patch, None);
    }

    fn conform_roles(&mut self, meeting: &Meeting) {
        let unfit = self.participants(meeting.id).filter(|one| {
            (one.role.can_moderate() || one.assigned_role().can_moderate()) && !self.may_host(&meeting.tenant, one)
        });
        let mut needs_successor = false;
        for before in unfit.cloned().collect::<Vec<Participant>>() {
            if let Some(after) = demoted(meeting, &before).filter(|after| *after != before) {
                needs_successor |= leads(&before) && is_visible(&before);
                self.put_and_notify(after.clone());
                self.update_device_roles(meeting, &after);
            }
        }
        if needs_successor {
            self.ensure_host(meeting.id);
        }
    }

    /// The record with which a participant may join. Their role in the tenant may have been unknown until now.
    pub(crate) fn with_allowed_role(
        &self,
        meeting: &Meeting,
        one: Participant,
    ) -> Result<Participant, PolicyRejection> {
        if !one.role.can_moderate() {
            return Ok(one);
        }
        if !self.has_right(&meeting.tenant, one.user.as_ref(), Right::Host) {
            return demoted(meeting, &one).ok_or(PolicyRejection::AuthorLacks { right: Right::Host });
        }
        if meeting.meeting_type == MeetingType::Instant {
            self.check_start(meeting)?;
        }
        Ok(one)
    }
}

/// A policy's values without the one that an encrypted meeting can't take: it can't be a webinar.
const fn compatible(mut values: MeetingDefaults, is_encrypted: bool) -> MeetingDefaults {
    if is_encrypted {
        values.attendee_permissions = values.attendee_permissions.with(Permission::SeeAttendees, true);
    }
    values
}

/// The record of a participant who may not host. The creator must stay able to delete the meeting, so they lose their
/// role only until the occurrence ends. `None` for the creator of a meeting that is not live.
fn demoted(meeting: &Meeting, one: &Participant) -> Option<Participant> {
    let assigned = one.assigned_role();
    let is_owner = assigned.can_moderate() && one.user.as_ref() == Some(&meeting.creator);
    let role = if assigned.can_moderate() { Role::Attendee } else { assigned };
    let reverts_to = is_owner.then_some(assigned);
    (is_live(meeting) || !is_owner).then(|| Participant { role, succession: None, reverts_to, ..one.clone() })
}
