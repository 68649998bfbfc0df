//! Ends a person's access. Disabling, removal and erasure all go through [`State::end_access`].

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::model::{
    Account, Author, KeyId, Meeting, MeetingId, MeetingStatus, Participant, ParticipantStatus, Profile, TenantId,
    UserId,
};
use crate::state::archives::deferred::{Deferred, Work};
use crate::state::features::people::accounts::Disabling;
use crate::state::records::digest_of;
use crate::state::records::participants::is_present;
use crate::state::{
    AccountCommand, AccountRejection, Applied, Command, PersonIdentity, Proposal, Rejection, Secret, State,
};

/// The reasons shown to participants whose access ends during a call.
const REMOVED_REASON: &str = "your account was removed";
const DISABLED_REASON: &str = "your account was disabled";

/// Why a person's access ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    /// Their roles and invitations stay, for when they are enabled again.
    Disabled,
    Removed,
    Erased,
}

impl State {
    /// Whether a user is disabled only because their identity provider has disabled them.
    #[must_use]
    pub fn is_disabled_by_provider(&self, tenant: &TenantId, user: &UserId) -> bool {
        self.disablings.get(&(tenant.clone(), user.clone())).is_some_and(|one| !one.is_lifted && one.is_by_provider)
    }

    /// The number that a user's room and rejoin tokens contain. A new password and disabling change it.
    #[must_use]
    pub fn credential_revision(&self, tenant: &TenantId, user: &UserId) -> Option<u64> {
        self.account(tenant, user).map(|account| account.password_revision).or_else(|| self.disabled_at(tenant, user))
    }

    /// [`Self::has_lost_access`] for the user of a participant record.
    #[must_use]
    pub fn has_participant_lost_access(&self, record: &Participant) -> bool {
        let user = record.user.as_ref().or(record.device.owner.as_ref());
        user.zip(self.meeting(record.meeting)).is_some_and(|(user, meeting)| match user.address() {
            Some(_) => self.has_lost_access(&meeting.tenant, user),
            // A removal shows in the record. An API key may still act as the user, and take over their meetings.
            None => self.is_disabled(&meeting.tenant, user),
        })
    }

    /// Executes a proposal unless its author has lost their access, and records them as the maker of its secrets.
    pub(crate) fn execute_for_author(&mut self, proposal: &Proposal) -> Result<Applied, Rejection> {
        let Some(author) = proposal.author.as_deref().filter(|_| self.cluster_version() >= 4) else {
            return self.execute(proposal);
        };
        let secrets = self.secrets_made_by(&proposal.command);
        let manages_accounts =
            matches!(&proposal.command, Command::Account(command) if !matches!(command, AccountCommand::Accept { .. }));
        // A request is authenticated before its body arrives, which its sender can delay until after their removal.
        match (author.key, &author.user) {
            (Some(key), _) if self.key(key).is_none() || self.is_suspended(&author.tenant, Secret::ApiKey(key)) => {
                return Err(Rejection::KeyNotFound);
            }
            (_, Some(user)) if self.is_disabled(&author.tenant, user) => return Err(AccountRejection::Disabled.into()),
            (key, Some(user))
                if self.cluster_version() >= 7
                    && self.is_closed(&author.tenant, user)
                    // An administrator has made such a key for the person, whoever gets their id.
                    && key.and_then(|key| self.key(key)).is_none_or(|key| key.user != *user) =>
            {
                return Err(AccountRejection::Disabled.into());
            }
            (None, Some(user))
                if (manages_accounts || !secrets.is_empty()) && self.is_account_removed(&author.tenant, user) =>
            {
                return Err(AccountRejection::NotFound.into());
            }
            _ => {}
        }
        self.check_administrator_remains(&proposal.command, author)?;
        let applied = self.execute(proposal)?;
        self.record_makers(&secrets, author);
        Ok(applied)
    }

    pub(super) fn disable_user(
        &mut self,
        tenant: &TenantId,
        user: &UserId,
        keep: &[KeyId],
        by: Option<&Author>,
    ) -> Result<Applied, Rejection> {
        self.check_known(tenant, user)?;
        if !self.is_disabled(tenant, user) {
            self.end_access(&self.identity_of(tenant, user), Cause::Disabled, keep, by);
        } else {
            self.change_disabling(tenant, user, |one| one.is_by_provider = false);
        }
        Ok(Applied::Done)
    }

    pub(super) fn disable_by_provider(&mut self, tenant: &TenantId, user: &UserId) -> Result<Applied, Rejection> {
        if !self.is_disabled(tenant, user) {
            self.disable_user(tenant, user, &[], None)?;
            self.change_disabling(tenant, user, |one| one.is_by_provider = true);
        }
        Ok(Applied::Done)
    }

    pub(super) fn enable_by_provider(&mut self, tenant: &TenantId, user: &UserId) -> Result<Applied, Rejection> {
        if self.is_disabled(tenant, user) && !self.is_disabled_by_provider(tenant, user) {
            return Err(AccountRejection::Disabled.into());
        }
        self.enable_user(tenant, user)
    }

    fn change_disabling(&mut self, tenant: &TenantId, user: &UserId, change: impl FnOnce(&mut Disabling)) {
        let key = (tenant.clone(), user.clone());
        if let Some(mut disabling) = self.disablings.get(&key).copied() {
            change(&mut disabling);
            self.disablings.insert(key, disabling);
        }
    }

    pub(super) fn enable_user(&mut self, tenant: &TenantId, user: &UserId) -> Result<Applied, Rejection> {
        self.check_known(tenant, user)?;
        self.change_disabling(tenant, user, |one| one.is_lifted = true);
        self.erased_disablings.remove(&digest_of(tenant, user));
        Ok(Applied::Done)
    }

    pub(crate) fn check_known(&self, tenant: &TenantId, user: &UserId) -> Result<(), Rejection> {
        if self.knows_user(tenant, user) { Ok(()) } else { Err(Rejection::PersonNotFound) }
    }

    /// Revokes a person's credentials and the secrets that they have made, and shuts them out of their meetings. The
    /// keys in `keep` pass to `by`.
    pub(crate) fn end_access(&mut self, identity: &PersonIdentity, cause: Cause, keep: &[KeyId], by: Option<&Author>) {
        let (tenant, user) = (identity.tenant(), identity.user());
        for maker in identity.users() {
            self.revoke_issued(tenant, &maker, keep, by);
            self.abort_streams(|one| one.tenant == *tenant && one.starter.as_ref() == Some(&maker));
            self.remove_stream_targets(|of, target| of.tenant == *tenant && target.maker.as_ref() == Some(&maker));
        }
        match cause {
            Cause::Disabled => self.suspend_credentials(tenant, user),
            Cause::Removed => {
                let addresses = self.account(tenant, user).map(|account| account.email.to_lowercase());
                self.delete_account_data(tenant, user, &addresses.into_iter().collect());
            }
            // The erasure deletes the account, and has deferred work of its own.
            Cause::Erased => self.keep_disabling(tenant, user),
        }
        let mut meetings: BTreeSet<MeetingId> = self.meetings_naming_person(identity);
        meetings.extend(self.participants_of(identity).map(|one| one.meeting));
        for meeting in meetings {
            self.end_access_to(meeting, identity, cause);
        }
        let work = match cause {
            Cause::Disabled => Work::Disable,
            Cause::Removed => Work::Remove,
            Cause::Erased => return,
        };
        self.defer(Deferred { identity: identity.without_names(), work });
    }

    /// Keeps an administrator's disabling beyond the user's erasure, if a token could bring their id back.
    fn keep_disabling(&mut self, tenant: &TenantId, user: &UserId) {
        let is_locked_out = self.is_disabled(tenant, user) && !self.is_disabled_by_provider(tenant, user);
        if is_locked_out && self.account(tenant, user).is_none() && self.cluster_version() >= 5 {
            self.erased_disablings.insert(digest_of(tenant, user), ());
        }
    }

    fn suspend_credentials(&mut self, tenant: &TenantId, user: &UserId) {
        let (key, revision) = ((tenant.clone(), user.clone()), self.revision);
        if let Some(account) = self.account(tenant, user).cloned() {
            self.accounts.insert(key.clone(), Arc::new(Account { password_revision: revision, ..account }));
        }
        self.end_provider_sessions(tenant, user);
        self.delete_calendar_feed(tenant, user);
        self.disablings.insert(key, Disabling { revision, is_lifted: false, is_by_provider: false });
    }

    pub(super) fn end_provider_sessions(&mut self, tenant: &TenantId, user: &UserId) {
        if let Some(profile) = self.profile(tenant, user).cloned() {
            let profile = Profile { created_revision: self.revision, ..profile };
            self.profiles.insert((tenant.clone(), user.clone()), Arc::new(profile));
        }
    }

    pub(crate) fn end_access_to(&mut self, id: MeetingId, identity: &PersonIdentity, cause: Cause) {
        let Some(mut meeting) = self.meeting(id).filter(|one| one.tenant == *identity.tenant()).cloned() else {
            return;
        };
        if self.cluster_version() < 4 {
            // Cluster versions 1 and 2 don't remove the user from meetings that have ended.
            if cause == Cause::Removed && (meeting.status != MeetingStatus::Ended || self.cluster_version() >= 3) {
                let own =
                    self.participant_of(id, identity.user()).filter(|one| one.status != ParticipantStatus::Invited);
                if let Some(own) = own.filter(|one| one.status != ParticipantStatus::Removed).cloned() {
                    self.end_participation(own, Some(REMOVED_REASON));
                    self.ensure_host(id);
                }
            }
            return;
        }
        if cause == Cause::Erased && !meeting.e2ee {
            return;
        }
        let is_theirs = |one: &&Participant| one.status != ParticipantStatus::Removed && identity.owns(one);
        let records: Vec<Participant> = self.participants(id).filter(is_theirs).cloned().collect();
        let knows_secret =
            meeting.e2ee && (meeting.creator == *identity.user() || records.iter().any(|one| one.joined_at.is_some()));
        match cause {
            Cause::Disabled => records.iter().for_each(|record| self.suspend_participant(record)),
            Cause::Removed => {
                self.uninvite(&mut meeting, identity, &records);
                records.iter().for_each(|record| self.expel_participant(record));
            }
            // The erasure anonymises their records and invitations.
            Cause::Erased => {}
        }
        if knows_secret {
            self.require_admission(&mut meeting);
        }
        if self.meeting(id) != Some(&meeting) {
            self.put_meeting(meeting);
        }
        if knows_secret {
            self.apply_admission_rules(id);
        }
        if records.iter().any(is_present) {
            self.ensure_host(id);
        }
    }

    /// Without this, the address would now count as that of a guest, and the next email would have a personal link.
    fn uninvite(&mut self, meeting: &mut Meeting, identity: &PersonIdentity, records: &[Participant]) {
        let (id, identity) = (meeting.id, self.with_entered_addresses(identity.clone(), records));
        meeting.invited.retain(|one| !identity.invites(id, one));
        self.cancel_mails(meeting, |address| identity.invites(id, address));
    }

    fn expel_participant(&mut self, record: &Participant) {
        if record.status == ParticipantStatus::Invited && record.joined_at.is_none() {
            self.remove_participant(record.meeting, record.id);
        } else {
            self.end_participation(record.clone(), Some(REMOVED_REASON));
        }
    }

    /// Disconnects a participant and revokes their tokens, without blocking them.
    fn suspend_participant(&mut self, record: &Participant) {
        if is_present(record) {
            self.end_participation(record.clone(), record.joined_at.map(|_| DISABLED_REASON));
        }
        let Some(gone) = self.participant(record.meeting, record.id).cloned() else { return };
        let status = if gone.status == ParticipantStatus::Removed { ParticipantStatus::Left } else { gone.status };
        self.put_participant(Participant { status, removals: record.removals.saturating_add(1), ..gone });
    }
}
