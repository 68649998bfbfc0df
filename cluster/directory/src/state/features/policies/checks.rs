//! Rejects the commands that a policy forbids.
//!
//! An action needs the [rights](Command::rights) of the command's author. A setting also needs the right of the meeting's creator, because
//! it stays in force when the author has gone.

use crate::model::{
    APPLICATION_ROLE, Author, GUEST_ROLE, LockableSetting, Meeting, MeetingDefaults, Policy, RecordingAccess,
    RegistrationMode, Right, TenantId, UserId,
};
use crate::state::index::is_live;
use crate::state::{
    Command, Invitee, LiveKitCommand, MeetingPatch, NewMeeting, PersonalRoomCommand, PlatformCommand, PolicyRejection,
    Proposal, ScheduleCommand, ShareCommand, State,
};

type Checked = Result<(), PolicyRejection>;

/// The checks of one command about a meeting.
struct Checks<'c> {
    state: &'c State,
    policy: &'c Policy,
    tenant: &'c TenantId,
    creator: &'c UserId,
    /// `None` for the cluster's own commands.
    author: Option<&'c Author>,
}

impl State {
    #[expect(clippy::wildcard_enum_match_arm, reason = "few commands create a meeting or a room")]
    pub(crate) fn check_policy(&self, proposal: &Proposal) -> Checked {
        if self.policies.is_empty() {
            return Ok(());
        }
        let (author, rights) = (proposal.author.as_deref(), proposal.command.rights());
        let new = match &proposal.command {
            Command::CreateMeeting(new)
            | Command::LiveKit(LiveKitCommand::OpenRoom { meeting: new, .. })
            | Command::Platform(PlatformCommand::Open { meeting: new, .. })
            | Command::PersonalRoom(PersonalRoomCommand::Open { meeting: new, .. }) => new,
            Command::PersonalRoom(PersonalRoomCommand::Create { tenant, user, .. }) => {
                return Checks::new(self, tenant, user, author)
                    .map_or(Ok(()), |checks| rights.iter().try_for_each(|right| checks.both(*right)));
            }
            command => {
                let meeting = command.meeting().map(|id| self.meeting(id));
                // A command about an unknown meeting is rejected for that reason, in all cluster versions.
                if !matches!(meeting, Some(None)) || matches!(command, Command::LiveKit(_)) {
                    rights.iter().try_for_each(|right| self.check_author(author, *right))?;
                }
                let Some(Some(meeting)) = meeting else { return Ok(()) };
                let checks = Checks::new(self, &meeting.tenant, &meeting.creator, author);
                return checks.map_or(Ok(()), |checks| checks.command(meeting, command));
            }
        };
        Checks::new(self, &new.tenant, &new.creator, author).map_or(Ok(()), |checks| checks.new_meeting(new, rights))
    }

    fn check_author(&self, author: Option<&Author>, right: Right) -> Checked {
        let is_allowed = author.is_none_or(|author| self.author_has_right(author, right));
        is_allowed.then_some(()).ok_or(PolicyRejection::AuthorLacks { right })
    }

    /// Checks that a meeting may start, regardless of who starts it.
    pub(super) fn check_start(&self, meeting: &Meeting) -> Checked {
        Checks::new(self, &meeting.tenant, &meeting.creator, None).map_or(Ok(()), |checks| checks.start(meeting))
    }

    /// Checks a guest who enters without a new command: as a viewer, or from the waiting room.
    pub(crate) fn check_guest(
        &self,
        meeting: &Meeting,
        user: Option<&UserId>,
        email: Option<&str>,
    ) -> Result<(), PolicyRejection> {
        let checks = Checks::new(self, &meeting.tenant, &meeting.creator, None);
        checks.map_or(Ok(()), |checks| checks.join(meeting, user, email))
    }

    /// Checks the user ids and email addresses that are to become co-hosts, before a request that takes several commands.
    /// `invited` are the meeting's current invitations.
    ///
    /// # Errors
    /// Why the policy would reject their invitation.
    pub fn check_co_hosts(
        &self,
        tenant: &TenantId,
        by: Option<&UserId>,
        named: &[String],
        invited: &[String],
    ) -> Result<(), PolicyRejection> {
        if self.policy(tenant).is_none() {
            return Ok(());
        }
        self.check_invitees(tenant, by, named, invited)?;
        let may_host = |name: &String| self.invitee_may_host(tenant, name.parse().ok().as_ref(), Some(name));
        named.iter().all(may_host).then_some(()).ok_or(PolicyRejection::CannotHost)
    }

    /// Like [`Self::check_co_hosts`], for people who are not to host.
    ///
    /// # Errors
    /// Why the policy would reject their invitation.
    pub fn check_invitees(
        &self,
        tenant: &TenantId,
        by: Option<&UserId>,
        named: &[String],
        invited: &[String],
    ) -> Result<(), PolicyRejection> {
        let has_outsider = || named.iter().any(|name| !invited.contains(name) && self.is_outsider(tenant, name));
        let is_refused =
            self.policy(tenant).is_some() && has_outsider() && !self.has_right(tenant, by, Right::InviteOutsiders);
        if is_refused { Err(PolicyRejection::AuthorLacks { right: Right::InviteOutsiders }) } else { Ok(()) }
    }
}

impl<'c> Checks<'c> {
    /// `None` if the tenant has no policy.
    fn new(state: &'c State, tenant: &'c TenantId, creator: &'c UserId, author: Option<&'c Author>) -> Option<Self> {
        Some(Self { state, policy: state.policy(tenant)?, tenant, creator, author })
    }

    /// Checks the settings and people that a command names.
    #[expect(clippy::wildcard_enum_match_arm, reason = "every command declares its author's rights separately")]
    fn command(&self, meeting: &Meeting, command: &Command) -> Checked {
        match command {
            Command::UpdateMeeting { patch, .. } => self.update(meeting, patch),
            Command::StartMeeting { .. } | Command::Schedule(ScheduleCommand::Start { .. }) => self.start(meeting),
            Command::JoinMeeting { user, email, device, .. } => {
                self.join(meeting, user.as_ref().or(device.owner.as_ref()), email.as_deref())
            }
            Command::RejoinAsGuest { participant, device, .. } => {
                let is_back =
                    self.state.participant(meeting.id, *participant).is_some_and(|one| self.state.was_admitted(one));
                if is_back { Ok(()) } else { self.join(meeting, device.owner.as_ref(), None) }
            }
            Command::AddParticipants { people, .. } | Command::InviteByMail { people, .. } => {
                people.iter().try_for_each(|invitee| self.invitee(meeting, invitee))
            }
            Command::SetRole { participant, role, .. } => {
                let promoted = self.state.participant(meeting.id, *participant).filter(|_| role.can_moderate());
                let is_fit = promoted.is_none_or(|one| self.state.may_host(self.tenant, one));
                is_fit.then_some(()).ok_or(PolicyRejection::CannotHost)
            }
            Command::AdmitParticipants { participants, admitted, .. } => {
                let Err(lack) = self.of_author(Right::AdmitGuests) else { return Ok(()) };
                // Admitting everyone skips the guests instead: see `State::may_admit`.
                let mut named = participants.iter().flatten().filter_map(|id| self.state.participant(meeting.id, *id));
                let has_guest = named.any(|one| self.is_guest(one.user.as_ref()));
                if *admitted && has_guest { Err(lack) } else { Ok(()) }
            }
            Command::Share(
                ShareCommand::Share { access: Some(access), .. } | ShareCommand::SetAccess { access, .. },
            ) => self.release(*access),
            _ => Ok(()),
        }
    }

    fn new_meeting(&self, new: &NewMeeting, rights: &[Right]) -> Checked {
        rights.iter().try_for_each(|right| self.both(*right))?;
        self.turned_on([new.guests_allowed, new.e2ee, new.recording.auto_record, new.telephone_enabled])?;
        self.invited(&new.invited, &[])?;
        self.registration(RegistrationMode::Off, new.webinar.registration)?;
        self.locks(new.lockable_settings(), None)
    }

    /// Only changes are checked, since forms send all their fields.
    fn update(&self, meeting: &Meeting, patch: &MeetingPatch) -> Checked {
        self.turned_on([
            patch.guests_allowed == Some(true) && !meeting.guests_allowed,
            patch.e2ee == Some(true) && !meeting.e2ee,
            patch.recording.as_ref().is_some_and(|config| config.auto_record) && !meeting.recording.auto_record,
            patch.telephone_enabled == Some(true) && !meeting.telephone_enabled,
        ])?;
        self.invited(patch.invited.as_deref().unwrap_or_default(), &meeting.invited)?;
        self.registration(meeting.webinar.registration, patch.webinar.unwrap_or(meeting.webinar).registration)?;
        let current = MeetingDefaults::of(meeting);
        let wanted = MeetingDefaults {
            waiting_room_enabled: patch.waiting_room_enabled.unwrap_or(current.waiting_room_enabled),
            guests_allowed: patch.guests_allowed.unwrap_or(current.guests_allowed),
            private_chat: patch.private_chat.unwrap_or(current.private_chat),
            chat_history: patch.chat_history.unwrap_or(current.chat_history),
            recording_access: patch.recording_access.unwrap_or(current.recording_access),
            recording_enabled: patch.features.unwrap_or(meeting.features).recording_enabled,
            attendee_permissions: current.attendee_permissions.changed(&patch.permissions),
            max_participants: patch.max_participants.or(current.max_participants),
            telephone_enabled: patch.telephone_enabled.unwrap_or(current.telephone_enabled),
        };
        self.locks(wanted, Some(current))
    }

    /// Encryption is never turned off behind a host's back, so such a meeting can't start until a host does that.
    fn start(&self, meeting: &Meeting) -> Checked {
        if is_live(meeting) {
            return Ok(());
        }
        if self.state.is_personal(meeting) {
            self.of_creator(Right::PersonalRoom)?;
        }
        if meeting.e2ee { self.of_creator(Right::Encrypt) } else { Ok(()) }
    }

    fn join(&self, meeting: &Meeting, user: Option<&UserId>, email: Option<&str>) -> Checked {
        // An application admits its users by signing their tokens.
        if user.is_some_and(|user| user.application_identity().is_some()) {
            let is_allowed = self.policy.allows(Some(APPLICATION_ROLE), Right::AdmitGuests);
            return is_allowed.then_some(()).ok_or(PolicyRejection::AuthorLacks { right: Right::AdmitGuests });
        }
        // `guests_allowed` is not enough: it lets an issuer's guests in.
        let is_expected = || {
            user == Some(self.creator)
                || meeting.invites(user, email.or_else(|| user?.address()))
                || user
                    .and_then(|user| self.state.participant_of(meeting.id, user))
                    .is_some_and(|one| self.state.was_admitted(one))
        };
        if self.is_guest(user) && !is_expected() {
            self.of_creator(Right::AdmitGuests)?;
            return self.locks(MeetingDefaults { guests_allowed: true, ..self.policy.limits() }, None);
        }
        Ok(())
    }

    fn invitee(&self, meeting: &Meeting, invitee: &Invitee) -> Checked {
        let (user, email) = (invitee.user.as_ref(), invitee.email.as_deref());
        // Mail goes to the address, even if it comes with a member's id.
        let mut names = user.map(UserId::as_str).into_iter().chain(email);
        if !meeting.invites(None, email) && names.any(|name| self.state.is_outsider(self.tenant, name)) {
            self.of_author(Right::InviteOutsiders)?;
        }
        let is_fit = !invitee.role.can_moderate() || self.state.invitee_may_host(self.tenant, user, email);
        is_fit.then_some(()).ok_or(PolicyRejection::CannotHost)
    }

    fn invited(&self, names: &[String], before: &[String]) -> Checked {
        let is_new_outsider = |name: &String| !before.contains(name) && self.state.is_outsider(self.tenant, name);
        self.of_author(Right::InviteOutsiders)
            .or_else(|lack| if names.iter().any(is_new_outsider) { Err(lack) } else { Ok(()) })
    }

    /// A registration sends emails to any address.
    fn registration(&self, old: RegistrationMode, new: RegistrationMode) -> Checked {
        if old == RegistrationMode::Off && new != old { self.both(Right::InviteOutsiders) } else { Ok(()) }
    }

    /// Checks the settings that need a right: guests, encryption, automatic recording and callers.
    fn turned_on(&self, settings: [bool; 4]) -> Checked {
        let needed = settings.into_iter().zip([Right::AdmitGuests, Right::Encrypt, Right::Record, Right::AdmitCallers]);
        needed.filter(|(is_on, _)| *is_on).try_for_each(|(_, right)| self.both(right))
    }

    fn locks(&self, wanted: MeetingDefaults, current: Option<MeetingDefaults>) -> Checked {
        let mut broken = wanted.looser_than(self.state.fitted(self.tenant, self.creator, self.policy.limits()));
        let found = broken.find(|one| current.is_none_or(|current| wanted.looser_than(current).any(|it| it == *one)));
        found.map_or(Ok(()), |setting| Err(PolicyRejection::Locked { setting }))
    }

    /// Checks the access that a host gives to a single recording.
    fn release(&self, access: RecordingAccess) -> Checked {
        let is_allowed = access <= self.state.release_limit(self.tenant);
        is_allowed.then_some(()).ok_or(PolicyRejection::Locked { setting: LockableSetting::RecordingAccess })
    }

    fn is_guest(&self, user: Option<&UserId>) -> bool {
        self.state.role_of(self.tenant, user) == Some(GUEST_ROLE)
    }

    fn of_author(&self, right: Right) -> Checked {
        self.state.check_author(self.author, right)
    }

    fn of_creator(&self, right: Right) -> Checked {
        let is_allowed = self.state.creator_has_right(self.tenant, self.creator, right);
        is_allowed.then_some(()).ok_or(PolicyRejection::CreatorLacks { right })
    }

    fn both(&self, right: Right) -> Checked {
        self.of_author(right).and_then(|()| self.of_creator(right))
    }
}
