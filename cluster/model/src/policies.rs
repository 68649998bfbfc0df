//! A tenant's policy: the rights of each role, the defaults of meetings, and retention.

mod defaults;
mod presets;

use std::collections::BTreeSet;

pub use defaults::{LockableSetting, MeetingDefaults};
pub use presets::Preset;
use schemars::JsonSchema;
use serde::Serialize;

use super::ADMIN;

/// The role of people without an account.
pub const GUEST_ROLE: &str = "guest";

/// The role of LiveKit keys, and of API keys that have no role of their own.
pub const APPLICATION_ROLE: &str = "application";

/// Something that a policy allows or forbids to each role.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Right {
    /// Be host, co-host or acting host.
    Host,
    /// Create meetings and LiveKit rooms.
    CreateMeetings,
    /// Have a personal room.
    PersonalRoom,
    /// Invite addresses outside the organisation.
    InviteOutsiders,
    /// Allow guests in a meeting, and admit them from the waiting room.
    AdmitGuests,
    /// Start and resume recordings.
    Record,
    /// Share a recording with anyone who has its link.
    SharePublicly,
    /// Use end-to-end encryption.
    Encrypt,
    /// Stream meetings live.
    Stream,
    /// Search the names and addresses of the tenant's users. Guests never can.
    SearchUsers,
    /// Erase one's own account and data.
    EraseSelf,
    /// Change the name of one's own account.
    RenameSelf,
    /// Let people join a meeting by telephone.
    AdmitCallers,
}

impl Right {
    pub const ALL: [Self; 13] = [
        Self::Host,
        Self::CreateMeetings,
        Self::PersonalRoom,
        Self::InviteOutsiders,
        Self::AdmitGuests,
        Self::Record,
        Self::SharePublicly,
        Self::Encrypt,
        Self::Stream,
        Self::SearchUsers,
        Self::EraseSelf,
        Self::RenameSelf,
        Self::AdmitCallers,
    ];

    /// The rights that the server writes into a policy's lists. Newer ones appear only where they are denied, so that
    /// a cluster of version 5 can store every other policy.
    pub const LISTED: [Self; 12] = [
        Self::Host,
        Self::CreateMeetings,
        Self::PersonalRoom,
        Self::InviteOutsiders,
        Self::AdmitGuests,
        Self::Record,
        Self::SharePublicly,
        Self::Encrypt,
        Self::Stream,
        Self::SearchUsers,
        Self::EraseSelf,
        Self::RenameSelf,
    ];

    /// The rights that a role has only if it is given them. No right may be added here: a program that doesn't know a
    /// right must not take it away by leaving it out, so every other right is denied by name.
    pub const OPT_IN: [Self; 9] = [
        Self::Host,
        Self::CreateMeetings,
        Self::PersonalRoom,
        Self::InviteOutsiders,
        Self::AdmitGuests,
        Self::Record,
        Self::SharePublicly,
        Self::Encrypt,
        Self::Stream,
    ];

    /// The rights that a policy can also deny by [leaving them out](Policy::lists_account_rights).
    pub const OF_ACCOUNTS: [Self; 3] = [Self::SearchUsers, Self::EraseSelf, Self::RenameSelf];

    /// The name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Host => "host",
            Self::CreateMeetings => "create_meetings",
            Self::PersonalRoom => "personal_room",
            Self::InviteOutsiders => "invite_outsiders",
            Self::AdmitGuests => "admit_guests",
            Self::Record => "record",
            Self::SharePublicly => "share_publicly",
            Self::Encrypt => "encrypt",
            Self::Stream => "stream",
            Self::SearchUsers => "search_users",
            Self::EraseSelf => "erase_self",
            Self::RenameSelf => "rename_self",
            Self::AdmitCallers => "admit_callers",
        }
    }
}

/// The rights of one role.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct RoleRights {
    /// A user type, in lower case.
    pub role: String,
    pub rights: BTreeSet<Right>,
    /// The rights that the role lacks, of those that everyone has by default.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub denied_rights: BTreeSet<Right>,
}

/// The rights that are denied to those without a listed role, of those that everyone has by default.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, JsonSchema)]
pub struct DeniedRights {
    pub other_roles: BTreeSet<Right>,
    pub guests: BTreeSet<Right>,
}

/// How many days a tenant keeps its data. `null` leaves it to the operator's settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, JsonSchema)]
pub struct RetentionDays {
    /// From the end of a meeting.
    pub meeting_days: Option<u32>,
    /// From the end of an occurrence of a series.
    pub occurrence_days: Option<u32>,
    /// From the end of a recording. Only a hold keeps it longer.
    pub recording_days: Option<u32>,
}

/// The rules of a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Policy {
    /// Sorted by role. Administrators have every right.
    pub roles: Vec<RoleRights>,
    /// The rights of users whose role is absent or not listed.
    pub other_roles: BTreeSet<Right>,
    /// The rights of people without an account.
    pub guests: BTreeSet<Right>,
    /// The email domains of the organisation, in lower case.
    pub domains: BTreeSet<String>,
    pub meeting_defaults: MeetingDefaults,
    /// The defaults that hosts can't loosen.
    pub locked: BTreeSet<LockableSetting>,
    pub retention: RetentionDays,
    /// Whether attendance and analytics have engagement scores.
    pub engagement_scores: bool,
    /// The time without activity after which a sign-in expires.
    pub idle_minutes: Option<u32>,
    /// Whether a list of rights denies `search_users`, `erase_self` and `rename_self` by leaving them out. Beside
    /// `denied_rights`, only a list that has one of them does.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub lists_account_rights: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub denied_rights: Option<DeniedRights>,
}

/// What a policy means for one person.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct OwnPolicy {
    pub rights: BTreeSet<Right>,
    /// The settings that their new meetings begin with.
    pub meeting_defaults: MeetingDefaults,
    /// The defaults that they can't loosen. Locks that rule out no value are left out.
    pub locked: BTreeSet<LockableSetting>,
    /// Whether attendance and analytics have engagement scores.
    pub engagement_scores: bool,
    /// The time without `POST /api/auth/activity` after which a sign-in expires.
    pub idle_minutes: Option<u32>,
}

impl Policy {
    /// Whether a role has a right. Only the exact user type `admin` is an administrator, as everywhere else.
    #[must_use]
    pub fn allows(&self, role: Option<&str>, right: Right) -> bool {
        match role.map(str::trim) {
            _ if role == Some(ADMIN) => true,
            Some(role) if is_same_role(role, GUEST_ROLE) => self.allows_guests(right),
            role => match role.and_then(|role| self.roles.iter().find(|one| is_same_role(role, &one.role))) {
                Some(listed) => self.grants(&listed.rights, Some(&listed.denied_rights), right),
                None => self.allows_others(right),
            },
        }
    }

    fn allows_guests(&self, right: Right) -> bool {
        self.grants(&self.guests, self.denied_rights.as_ref().map(|denied| &denied.guests), right)
    }

    fn allows_others(&self, right: Right) -> bool {
        self.grants(&self.other_roles, self.denied_rights.as_ref().map(|denied| &denied.other_roles), right)
    }

    fn grants(&self, listed: &BTreeSet<Right>, denied: Option<&BTreeSet<Right>>, right: Right) -> bool {
        // A program that sends back `denied_rights` has got the flag from the server, and may not know these rights.
        let is_complete = || {
            self.lists_account_rights
                && (self.denied_rights.is_none() || Right::OF_ACCOUNTS.iter().any(|one| listed.contains(one)))
        };
        let is_denied = || {
            Right::OPT_IN.contains(&right)
                || denied.is_some_and(|denied| denied.contains(&right))
                || Right::OF_ACCOUNTS.contains(&right) && is_complete()
        };
        listed.contains(&right) || !is_denied()
    }

    /// How many rights a role has, if the policy lists it.
    #[must_use]
    pub fn rights_of_listed(&self, role: &str) -> Option<usize> {
        let is_listed = self.roles.iter().any(|one| is_same_role(role, &one.role));
        is_listed.then(|| Right::ALL.into_iter().filter(|right| self.allows(Some(role), *right)).count())
    }

    /// The same rules, with all [listed](Right::LISTED) rights in the lists. It has denials only if it needs them.
    #[must_use]
    pub fn explicit(&self) -> Self {
        let is_for_all = |right: Right| {
            self.allows_others(right)
                && self.allows_guests(right)
                && self.roles.iter().all(|one| self.grants(&one.rights, Some(&one.denied_rights), right))
        };
        let mut unlisted = Right::ALL.into_iter().filter(|right| !Right::LISTED.contains(right));
        if unlisted.all(is_for_all) { self.with_lists() } else { self.with_denials() }
    }

    /// What the lists alone can say of these rules.
    fn with_lists(&self) -> Self {
        let select =
            |is_granted: &dyn Fn(Right) -> bool| Right::LISTED.into_iter().filter(|one| is_granted(*one)).collect();
        let role = |one: &RoleRights| RoleRights {
            role: one.role.clone(),
            rights: select(&|right| self.grants(&one.rights, Some(&one.denied_rights), right)),
            denied_rights: BTreeSet::new(),
        };
        Self {
            roles: self.roles.iter().map(role).collect(),
            other_roles: select(&|right| self.allows_others(right)),
            guests: select(&|right| self.allows_guests(right)),
            lists_account_rights: true,
            denied_rights: None,
            ..self.clone()
        }
    }

    /// The same rules, with all rights in the lists and each denial by name. Programs of every release can edit this.
    #[must_use]
    pub fn with_denials(&self) -> Self {
        let missing = |is_granted: &dyn Fn(Right) -> bool| {
            Right::ALL.into_iter().filter(|right| !Right::OPT_IN.contains(right) && !is_granted(*right)).collect()
        };
        let mut policy = self.with_lists();
        for (role, own) in policy.roles.iter_mut().zip(&self.roles) {
            role.denied_rights = missing(&|right| self.grants(&own.rights, Some(&own.denied_rights), right));
        }
        let denied = DeniedRights {
            other_roles: missing(&|right| self.allows_others(right)),
            guests: missing(&|right| self.allows_guests(right)),
        };
        Self { denied_rights: Some(denied), ..policy }
    }

    /// The same rules, in the format of the lowest cluster version that can express them.
    #[must_use]
    pub fn compact(&self) -> Self {
        let mut policy = self.explicit();
        if policy.lists().all(|rights| Right::OF_ACCOUNTS.iter().all(|right| rights.contains(right))) {
            policy.lists().for_each(|rights| rights.retain(|right| !Right::OF_ACCOUNTS.contains(right)));
            policy.lists_account_rights = false;
        }
        policy
    }

    fn lists(&mut self) -> impl Iterator<Item = &mut BTreeSet<Right>> {
        self.roles.iter_mut().map(|one| &mut one.rights).chain([&mut self.other_roles, &mut self.guests])
    }

    /// The loosest settings that the locks allow.
    #[must_use]
    pub fn limits(&self) -> MeetingDefaults {
        self.meeting_defaults.only(&self.locked)
    }

    #[must_use]
    pub fn for_role(&self, role: Option<&str>) -> OwnPolicy {
        let guests_allowed = self.meeting_defaults.guests_allowed && self.allows(role, Right::AdmitGuests);
        let telephone_enabled = self.meeting_defaults.telephone_enabled
            && [Right::AdmitGuests, Right::AdmitCallers].into_iter().all(|right| self.allows(role, right));
        OwnPolicy {
            rights: Right::ALL.into_iter().filter(|right| self.allows(role, *right)).collect(),
            meeting_defaults: MeetingDefaults { guests_allowed, telephone_enabled, ..self.meeting_defaults },
            locked: MeetingDefaults::default().looser_than(self.limits()).collect(),
            engagement_scores: self.engagement_scores,
            idle_minutes: self.idle_minutes,
        }
    }

    /// Whether an email address is in one of the organisation's domains.
    #[must_use]
    pub fn owns_address(&self, address: &str) -> bool {
        address.rsplit_once('@').is_some_and(|(_, domain)| self.domains.contains(&domain.to_lowercase()))
    }
}

/// Compares roles in any case, without allocating.
fn is_same_role(one: &str, other: &str) -> bool {
    // Stored roles come from `str::to_lowercase`, which gives a sigma at the end of a word another form.
    let fold = |letter: char| letter.to_lowercase().map(|lower| if lower == 'ς' { 'σ' } else { lower });
    one.chars().flat_map(fold).eq(other.chars().flat_map(fold))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn roles_match_in_any_case_but_only_the_exact_admin_has_every_right() {
        let school = Preset::School.policy();
        for (role, hosts) in [("teacher", true), (" Teacher", true), ("STUDENT", false), ("janitor", false)] {
            assert_eq!(school.allows(Some(role), Right::Host), hosts, "{role}");
        }
        assert!(!school.allows(None, Right::Host) && !school.allows(Some("Admin"), Right::Host));
        assert!(Right::ALL.into_iter().all(|right| school.allows(Some(ADMIN), right)));
    }

    #[test]
    fn roles_in_other_scripts_match_their_stored_form() {
        for role in ["Élève", "ΜΑΘΗΤΗΣ", "İdareci"] {
            assert!(is_same_role(role, &role.to_lowercase()) && !is_same_role(role, "student"), "{role}");
        }
    }

    #[test]
    fn the_school_preset_is_recognised_as_version_4_stored_it() {
        let stored = Preset::School.policy_of_version_4().compact();
        assert!(!stored.lists_account_rights && stored.meeting_defaults.attendee_permissions.is_open());
        assert_eq!([&stored, &Preset::School.policy()].map(Preset::of), [Some(Preset::School); 2]);
        assert!(stored.allows(Some("student"), Right::RenameSelf));
        assert!(!Preset::School.policy().allows(Some("student"), Right::RenameSelf));
    }

    #[test]
    fn every_form_of_a_policy_has_the_same_rules() {
        let [mut open, mut school] = [Preset::Open, Preset::School].map(|one| one.policy().with_denials());
        open.denied_rights.iter_mut().for_each(|denied| denied.guests = [Right::AdmitCallers].into());
        school.roles.iter_mut().for_each(|role| role.denied_rights.extend([Right::AdmitCallers]));
        assert_eq!([&open, &school].map(Preset::of), [None; 2]);
        let presets = [Preset::Open, Preset::School, Preset::Confidential].map(Preset::policy);
        for policy in presets.into_iter().chain([open, school]) {
            for form in [policy.explicit(), policy.with_denials(), policy.compact()] {
                for role in [None, Some("student"), Some("teacher"), Some("janitor"), Some(GUEST_ROLE)] {
                    assert_eq!(form.for_role(role), policy.for_role(role), "{role:?} in {form:?}");
                }
            }
        }
    }

    #[test]
    fn a_lock_on_the_loosest_value_is_not_reported() {
        let policy = Policy {
            locked: LockableSetting::ALL.into(),
            meeting_defaults: MeetingDefaults::default(),
            ..Preset::Open.policy()
        };
        assert_eq!(policy.for_role(None).locked, BTreeSet::new());
    }
}
