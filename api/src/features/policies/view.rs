//! The JSON representation of a policy for administrators, and for participants.

use std::collections::BTreeMap;

use plenary_directory::model::{ADMIN, GUEST_ROLE, MeetingId, ParticipantId, Policy, Preset, Right, TenantId};
use plenary_directory::state::State;
use plenary_protocol::PolicyInfo;
use schemars::JsonSchema;
use serde::Serialize;

use crate::features::privacy::retention::in_days;
use crate::settings::Settings;

/// The maximum number of known roles in a response. An identity provider may send a different group for each class.
const KNOWN_ROLES_MAX: usize = 100;

/// The policy of a tenant, and what an administrator needs to change it.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct PolicyDetails {
    /// Whether an administrator has saved a policy. Until then, `policy` is the preset `open`.
    chosen: bool,
    policy: Policy,
    /// The preset that the policy equals, apart from `domains` and `retention`.
    preset: Option<Preset>,
    presets: Presets,
    retention_limits: RetentionLimits,
    /// The 100 most frequent roles of the tenant's users and imported users, without `admin` and `guest`.
    known_roles: Vec<KnownRole>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct Presets {
    open: Policy,
    school: Policy,
    confidential: Policy,
}

/// The operator's retention periods, which a policy can't exceed. `null` for no limit.
#[derive(Debug, Clone, Copy, Default, Serialize, JsonSchema)]
pub(crate) struct RetentionLimits {
    pub(super) meeting_days: Option<u64>,
    pub(super) occurrence_days: Option<u64>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct KnownRole {
    /// In lower case.
    role: String,
    users: usize,
}

/// The response to a report of activity.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct SessionActivity {
    /// The time without activity after which a sign-in expires; `null` if there is no idle sign-out.
    pub(super) idle_minutes: Option<u32>,
    /// Replaces the request's bearer token, if that is subject to the idle sign-out.
    pub(super) token: Option<String>,
}

impl RetentionLimits {
    pub(super) fn of(settings: &Settings) -> Self {
        Self {
            meeting_days: settings.meetings_kept.map(in_days),
            occurrence_days: settings.occurrences_kept.map(in_days),
        }
    }
}

impl PolicyDetails {
    pub(super) fn new(state: &State, tenant: &TenantId, retention_limits: RetentionLimits) -> Self {
        // Cluster version 4 could not store all rules of the presets.
        let offered = if state.cluster_version() >= 5 { Preset::policy } else { Preset::policy_of_version_4 };
        let [open, school, confidential] =
            [Preset::Open, Preset::School, Preset::Confidential].map(|one| offered(one).with_denials());
        let policy = state.policy_to_edit(tenant).unwrap_or_else(|| open.clone());
        Self {
            chosen: state.policy(tenant).is_some(),
            preset: Preset::of(&policy),
            policy,
            presets: Presets { open, school, confidential },
            retention_limits,
            known_roles: known_roles(state, tenant),
        }
    }
}

/// What the policy means for a participant. Viewers have no record, and count as guests.
pub(crate) fn policy_of(state: &State, meeting: MeetingId, me: ParticipantId) -> Option<PolicyInfo> {
    let tenant = &state.meeting(meeting)?.tenant;
    let policy = state.policy(tenant)?;
    let own = policy.for_role(state.role_of(tenant, state.participant(meeting, me).and_then(|one| one.user.as_ref())));
    Some(PolicyInfo {
        rights: own
            .rights
            .iter()
            .filter(|right| !Right::OF_ACCOUNTS.contains(right) && **right != Right::AdmitCallers)
            .map(|right| right.name().to_owned())
            .collect(),
        locked: own.locked.iter().map(|setting| setting.name().to_owned()).collect(),
        max_participants: policy.limits().max_participants,
        guests_cannot_host: !policy.allows(Some(GUEST_ROLE), Right::Host),
    })
}

fn known_roles(state: &State, tenant: &TenantId) -> Vec<KnownRole> {
    let accounts = state.accounts(tenant).map(|one| &one.user_type);
    let others = state.people(tenant).filter(|one| state.account(tenant, &one.id).is_none()).map(|one| &one.user_type);
    let invited = state.invitations(tenant).filter(|one| one.expires_at > state.now()).map(|one| &one.user_type);
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for role in accounts.chain(others).chain(invited).flatten() {
        *counts.entry(role.trim().to_lowercase()).or_default() += 1;
    }
    counts.retain(|role, _| role != ADMIN && role != GUEST_ROLE);
    let mut roles: Vec<KnownRole> = counts.into_iter().map(|(role, users)| KnownRole { role, users }).collect();
    roles.sort_by_key(|one| std::cmp::Reverse(one.users));
    roles.truncate(KNOWN_ROLES_MAX);
    roles
}
