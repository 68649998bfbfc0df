//! A secret works only while its maker has the right to make it.
//!
//! Keys and invitations are checked when they are used ([`State::is_suspended`]), so they work again if a demotion was a
//! mistake. Webhooks, stream targets and public links hand out content continuously, and end when the right does.

use super::appointments::{Appointment, RoleSource};
use super::makers::{CHAIN_MAX, key_named};
use crate::model::{
    ADMIN, Author, KeyId, MeetingId, Participant, ParticipantStatus, RecordingId, Right, ShareAudience, TenantId,
    UserId, UserKind, is_same_address,
};
use crate::state::features::people::secrets::Secret;
use crate::state::{Hooks, State};

/// An API key or a LiveKit key that is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SuspendedKey<'s> {
    pub tenant: &'s TenantId,
    pub id: KeyId,
    pub name: &'s str,
    /// The former administrator who made it, directly or through other keys.
    pub maker: &'s UserId,
    pub cause: Demotion<'s>,
}

/// How a user lost the role `admin`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Demotion<'s> {
    /// An administrator edited their account.
    OfAccount,
    By(&'s RoleSource),
    /// In cluster version 5, by any token or sign-in with another role.
    Unrecorded,
}

pub(crate) const HOOKS: Hooks = Hooks {
    policy_changed: |state, tenant| {
        state.withdraw_public_shares(tenant);
        state.review_watch_links(tenant);
    },
    ..Hooks::NONE
};

impl State {
    /// Whether a user has lost the role `admin`. The stored role can't tell, since not every token is recorded.
    #[must_use]
    pub fn is_former_administrator(&self, tenant: &TenantId, user: &UserId) -> bool {
        self.former_administrators.contains_key(&(tenant.clone(), user.clone()))
    }

    /// Whether a secret that only administrators can make comes from someone who no longer is one, directly or through
    /// a chain of keys.
    #[must_use]
    pub fn is_suspended(&self, tenant: &TenantId, secret: Secret) -> bool {
        self.demoted_maker(tenant, secret).is_some()
    }

    fn demoted_maker(&self, tenant: &TenantId, mut secret: Secret) -> Option<&UserId> {
        // Every request with a key asks.
        if self.former_administrators.is_empty() {
            return None;
        }
        let is_demoted = |user: &&UserId| self.is_former_administrator(tenant, user);
        for _ in 0..CHAIN_MAX {
            let maker = self.maker_of(tenant, secret)?;
            let Some(key) = key_named(maker) else { return Some(maker).filter(is_demoted) };
            let lowered = self.key(key).filter(|key| key.user_type.as_deref() != Some(ADMIN));
            if let Some(user) = lowered.map(|key| &key.user).filter(is_demoted) {
                return Some(user);
            }
            secret = Secret::ApiKey(key);
        }
        None
    }

    /// The suspended keys of all tenants, without those that have expired.
    #[must_use]
    pub fn suspended_keys(&self) -> Vec<SuspendedKey<'_>> {
        let api = self.keys.values().filter(|key| key.expires_at.is_none_or(|end| end > self.now));
        let api = api.map(|key| (&key.tenant, key.id, &key.name, Secret::ApiKey(key.id)));
        let livekit = self.livekit_keys().map(|key| (&key.tenant, key.id, &key.name, Secret::LiveKitKey(key.id)));
        let suspended = api.chain(livekit).filter_map(|(tenant, id, name, secret)| {
            let maker = self.demoted_maker(tenant, secret)?;
            let cause = match self.appointment(tenant, maker) {
                Some(Appointment::WithdrawnBy(source)) => Demotion::By(source),
                _ if self.account(tenant, maker).is_some() => Demotion::OfAccount,
                Some(Appointment::Unrecorded | Appointment::By(_)) | None => Demotion::Unrecorded,
            };
            Some(SuspendedKey { tenant, id, name, maker, cause })
        });
        suspended.collect()
    }

    /// Whether an API key exists, and has an administrator's rights now.
    #[must_use]
    pub fn is_administrator_key(&self, id: KeyId) -> bool {
        let key = self.key(id).filter(|key| key.user_type.as_deref() == Some(ADMIN));
        key.is_some_and(|key| !self.is_suspended(&key.tenant, Secret::ApiKey(id)))
    }

    /// Ends what a user has made and could not make with their new role in the tenant.
    pub(crate) fn review_secrets_of(&mut self, tenant: &TenantId, user: &UserId) {
        let was_administrator = self.is_former_administrator(tenant, user);
        for secret in self.issued_by(tenant, user, &[]) {
            let is_suspended = self.is_suspended(tenant, secret);
            match secret {
                Secret::ApiKey(id) | Secret::LiveKitKey(id) if is_suspended => self.stop_streams_of_key(id),
                Secret::Webhook(id) if is_suspended => {
                    self.disable_webhooks_of(tenant, user, |one| one == id);
                    self.remove_maker(secret);
                }
                Secret::Share { meeting, .. } | Secret::WatchLink(meeting) => {
                    let is_unfit = |maker: Author| {
                        !self.may_publish(&maker, secret) || was_administrator && !self.manages(&maker, meeting, secret)
                    };
                    if self.author_of(tenant, secret).is_some_and(is_unfit) {
                        self.revoke_secret(tenant, secret);
                    }
                }
                Secret::ApiKey(_)
                | Secret::LiveKitKey(_)
                | Secret::Webhook(_)
                | Secret::Invitation(_)
                | Secret::CalendarFeed(_) => {}
            }
        }
    }

    /// Revokes the watch links that a tenant's new policy forbids to their makers.
    fn review_watch_links(&mut self, tenant: &TenantId) {
        let own = self.watch_links.keys().filter(|id| self.tenant_of_meeting(**id).as_ref() == Some(tenant));
        for link in own.map(|id| Secret::WatchLink(*id)).collect::<Vec<Secret>>() {
            if self.cluster_version() >= 5
                && self.author_of(tenant, link).is_some_and(|maker| !self.may_publish(&maker, link))
            {
                self.revoke_secret(tenant, link);
            }
        }
    }

    /// Ends the stream targets and public links of someone who was a host or co-host in the record `old`, unless they
    /// still are one.
    pub(crate) fn review_secrets_of_host(&mut self, old: &Participant) {
        let (id, user) = (old.meeting, old.user.as_ref());
        let Some(meeting) = self.meeting(id).filter(|_| self.cluster_version() >= 5) else { return };
        // The creator needs no record.
        if self.participant(id, old.id).map_or_else(|| user == Some(&meeting.creator), is_assigned_host) {
            return;
        }
        self.remove_stream_targets_of(old);
        self.revoke_secrets_in(id, |state, tenant, maker| {
            let is_theirs = |email| state.stored_addresses(tenant, maker).iter().any(|own| is_same_address(own, email));
            user == Some(maker) || old.account().is_none() && old.email.as_deref().is_some_and(is_theirs)
        });
    }

    /// Ends the stream targets and public links of a meeting that come from the selected former hosts.
    pub(crate) fn revoke_secrets_in(
        &mut self,
        meeting: MeetingId,
        is_selected: impl Fn(&Self, &TenantId, &UserId) -> bool,
    ) {
        let Some(tenant) = self.tenant_of_meeting(meeting) else { return };
        let is_theirs = |maker: Option<&UserId>| maker.is_some_and(|maker| is_selected(self, &tenant, maker));
        let targets = self.stream(meeting).into_iter().flat_map(|stream| &stream.targets);
        let targets: Vec<u32> = targets.filter(|one| is_theirs(one.maker.as_ref())).map(|one| one.id).collect();
        let shares = self.recordings(meeting).map(|one| Secret::Share { meeting, recording: one.id });
        let has_ended = |link: &Secret| {
            let maker = self.author_of(&tenant, *link);
            maker.is_some_and(|maker| is_theirs(maker.user.as_ref()) && !self.manages(&maker, meeting, *link))
        };
        for link in shares.chain([Secret::WatchLink(meeting)]).filter(has_ended).collect::<Vec<Secret>>() {
            self.revoke_secret(&tenant, link);
        }
        self.remove_stream_targets(|of, target| of.meeting == meeting && targets.contains(&target.id));
    }

    /// The user and the key that made a secret.
    fn author_of(&self, tenant: &TenantId, secret: Secret) -> Option<Author> {
        let maker = self.maker_of(tenant, secret)?;
        let key = key_named(maker).and_then(|id| self.key(id));
        let user = Some(key.map_or(maker, |key| &key.user).clone());
        Some(Author { user, key: key.map(|key| key.id), ..Author::automatic(tenant.clone()) })
    }

    /// Whether the tenant allows this kind of public link to its maker.
    fn may_publish(&self, maker: &Author, link: Secret) -> bool {
        let right = if matches!(link, Secret::WatchLink(_)) { Right::Stream } else { Right::SharePublicly };
        [Right::Host, right].into_iter().all(|right| self.author_has_right(maker, right))
            && maker.key.is_none_or(|key| !self.is_suspended(&maker.tenant, Secret::ApiKey(key)))
    }

    /// Whether the meeting, which may be archived, allows a public link to its maker. Administrators manage all
    /// recordings.
    fn manages(&self, maker: &Author, meeting: MeetingId, link: Secret) -> bool {
        let Some((meeting, user)) = self.listed_meeting(meeting).zip(maker.user.as_ref()) else { return false };
        let has_role = self.role_of(&maker.tenant, Some(user)) == Some(ADMIN);
        matches!(link, Secret::Share { .. }) && maker.key.map_or(has_role, |key| self.is_administrator_key(key))
            || user.kind() == UserKind::Application
            || self.participation(&meeting, user, self.stored_address_in(&meeting, user), false).is_host
    }

    /// Ends the public links whose makers may not create them any more.
    fn withdraw_public_shares(&mut self, tenant: &TenantId) {
        let is_forbidden = |&(meeting, recording): &(MeetingId, RecordingId)| {
            let maker = self.person_behind(tenant, Secret::Share { meeting, recording }).cloned();
            let maker = maker.or_else(|| Some(self.listed_meeting(meeting)?.creator.clone()));
            !self.has_right(tenant, maker.as_ref(), Right::SharePublicly)
        };
        let shares = self.recording_shares.iter();
        let public = shares.filter(|(_, share)| share.tenant == *tenant && share.audience == ShareAudience::Anyone);
        let forbidden: Vec<(MeetingId, RecordingId)> = public.map(|(key, _)| *key).filter(is_forbidden).collect();
        for (meeting, recording) in forbidden {
            self.recording_shares.remove(&(meeting, recording));
            self.remove_maker(Secret::Share { meeting, recording });
        }
    }
}

pub(crate) fn is_assigned_host(one: &Participant) -> bool {
    one.assigned_role().can_moderate() && one.status != ParticipantStatus::Removed
}
