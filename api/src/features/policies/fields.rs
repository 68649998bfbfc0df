//! Reads a policy from a request.

use std::collections::BTreeSet;

use plenary_directory::model::{
    ADMIN, DeniedRights, GUEST_ROLE, LockableSetting, MeetingDefaults, Policy, Preset, RetentionDays, Right, RoleRights,
};

use super::view::RetentionLimits;
use crate::features::meetings::draft::{
    GUESTS_ALLOWED, WAITING_ROOM, read_chat_history, read_limit, read_permissions, read_private_chat,
    read_recording_access, read_switch,
};
use crate::http::fields::{Fields, Protective};
use crate::input::{address, text};

/// The maximum numbers of roles and domains, and the maximum length of their names in characters.
const ROLES_MAX: usize = 50;
const DOMAINS_MAX: usize = 20;
const NAME_MAX: usize = 100;

// A character takes up to four bytes. The rest of a stored value's 32 KiB is for the rights and the command's author.
const _: () = assert!((ROLES_MAX + DOMAINS_MAX) * 4 * NAME_MAX <= 28 * 1024);

/// The longest retention period, as in the preview.
const DAYS_MAX: u64 = 36_500;

const DENIED_RIGHTS: Protective = Protective::always("denied_rights").hints("denied");

pub(super) const NO_POLICY: &str = "the body is not a policy, and would allow everything: send the fields of `policy`, or of \
    one of the `presets`, from GET /api/policy";

/// Returns the policy, and whether the caller accepts that it deletes data.
pub(super) fn read_policy(fields: &mut Fields<'_>, limits: RetentionLimits) -> (Policy, bool) {
    fields.about("roles", "The rights of each role, which is a `user_type` in any letter case.");
    fields.about("other_roles", "The rights of users whose role is absent or not listed.");
    fields.about("guests", "The rights of people without an account.");
    fields.about("domains", "The email domains of the organisation. Their addresses are not outsiders.");
    fields.about("meeting_defaults", "The settings that new meetings begin with.");
    fields.about("locked", "The defaults that hosts can't loosen, also in existing meetings.");
    fields.about("retention", "How many days data is kept, within the operator's limits.");
    fields.about("engagement_scores", "Whether attendance and analytics have engagement scores.");
    fields.about("idle_minutes", "The time without activity after which a sign-in expires. Default: never.");
    fields.about("denied_rights", "What other roles and guests lack, of the rights that everyone has by default.");
    check_shape(fields);
    fields.about("confirm_deletion", "Required if a shorter retention period makes data due for deletion.");
    let open = Preset::Open.policy();
    let roles = fields.protective(Protective::always("roles"), |fields, name| {
        fields.list(name, ROLES_MAX, |fields, path, item| fields.nested(path, item, read_role).flatten())
    });
    let (mut roles, with_denials): (Vec<RoleRights>, Vec<bool>) = roles.into_iter().flatten().unzip();
    roles.sort_by(|one, other| one.role.cmp(&other.role));
    if let Some([twice, _]) = roles.windows(2).find(|pair| pair[0].role == pair[1].role) {
        let message = format!("`roles` has {:?} twice: list each role once, in any letter case", twice.role);
        fields.add_error("roles", "duplicate", message);
    }
    let settings = LockableSetting::ALL.map(|setting| (setting.name(), setting));
    let locked = fields.protective(Protective::always("locked"), |fields, name| fields.choices(name, &settings));
    let retention = fields.protective(Protective::always("retention").hints("retention"), |fields, name| {
        fields.object(name, |fields| read_retention(fields, limits))
    });
    // Clients report activity once a minute, so less would sign out people who are active.
    let idle_minutes =
        fields.protective(Protective::always("idle_minutes"), |fields, name| fields.integer(name, 5..=1440));
    let [other_roles, guests] =
        ["other_roles", "guests"].map(|name| fields.protective(Protective::always(name), read_rights));
    let denied_rights = fields.protective(DENIED_RIGHTS, |fields, name| {
        fields.object(name, |fields| {
            fields.about("other_roles", "The rights that users lack whose role is absent or not listed.");
            fields.about("guests", "The rights that people without an account lack.");
            if fields.has_only_unknown() {
                let message =
                    "`denied_rights` has only `other_roles` and `guests`: put a role's into its entry in `roles`";
                fields.add_error("other_roles", "required", message);
            }
            let mut read = |name, listed: &Option<_>| {
                fields.protective(Protective::always(name), |fields, name| read_denied(fields, name, listed.as_ref())).0
            };
            DeniedRights { other_roles: read("other_roles", &other_roles), guests: read("guests", &guests) }
        })
    });
    let mut given = roles.iter().map(|one| &one.rights).chain(&other_roles).chain(&guests).flatten();
    let names_account_right = given.any(|right| Right::OF_ACCOUNTS.contains(right));
    fields.about(
        "lists_account_rights",
        "Whether a list of rights denies `search_users`, `erase_self` and `rename_self` by leaving them out. Beside \
         `denied_rights`, only a list that has one of them does. Default: true if a list has one of them and neither \
         the policy nor a role has `denied_rights`.",
    );
    let has_denials = denied_rights.is_some();
    let denies_by_name = has_denials || with_denials.contains(&true);
    let lists_account_rights = fields.boolean("lists_account_rights").unwrap_or(names_account_right && !denies_by_name);
    // The response omits a false flag. Without these empty denials, sending it back could turn the flag on.
    let denied_rights = denied_rights.or_else(|| (names_account_right && !lists_account_rights).then(Default::default));
    // An omitted list has only the rights that need to be listed, so that it overrides no denial.
    let is_listed = |right: &Right| {
        Right::OPT_IN.contains(right) || lists_account_rights && !has_denials && Right::OF_ACCOUNTS.contains(right)
    };
    let or_open =
        |given: Option<_>, open: BTreeSet<_>| given.unwrap_or_else(|| open.into_iter().filter(is_listed).collect());
    let are_sent = [other_roles.is_some(), guests.is_some()];
    let policy = Policy {
        lists_account_rights,
        denied_rights,
        roles,
        other_roles: or_open(other_roles, open.other_roles),
        guests: or_open(guests, open.guests),
        domains: read_domains(fields),
        meeting_defaults: fields
            .protective(Protective::always("meeting_defaults").hints("defaults"), |fields, name| {
                fields.object(name, read_defaults)
            })
            .unwrap_or_else(MeetingDefaults::usual),
        locked: locked.into_iter().flatten().collect(),
        retention: retention.unwrap_or_default(),
        engagement_scores: read_switch(fields, "engagement_scores").unwrap_or(open.engagement_scores),
        idle_minutes: idle_minutes.and_then(|minutes| u32::try_from(minutes).ok()),
    };
    warn_of_silent_lists(fields, &policy, are_sent);
    (policy, fields.boolean("confirm_deletion").unwrap_or(false))
}

/// Warns of the lists that keep all account rights only because the policy has `denied_rights`.
fn warn_of_silent_lists(fields: &mut Fields<'_>, policy: &Policy, are_sent: [bool; 2]) {
    let Some(denied) = policy.denied_rights.as_ref().filter(|_| policy.lists_account_rights) else { return };
    let roles = policy.roles.iter().map(|one| (one.role.as_str(), &one.rights, &one.denied_rights));
    let others =
        [("other_roles", &policy.other_roles, &denied.other_roles), ("guests", &policy.guests, &denied.guests)];
    let sent = others.into_iter().zip(are_sent).filter_map(|(list, is_sent)| is_sent.then_some(list));
    for (name, rights, denied) in roles.chain(sent) {
        if denied.is_empty() && !Right::OF_ACCOUNTS.iter().any(|right| rights.contains(right)) {
            let message = format!(
                "{name:?} keeps `search_users`, `erase_self` and `rename_self`: name them in `denied_rights` to deny them"
            );
            fields.add_warning("lists_account_rights", message);
        }
    }
}

/// Refuses a request that has its rules elsewhere, since all omitted fields are open.
fn check_shape(fields: &mut Fields<'_>) {
    if fields.has_only_unknown() || !fields.present("roles") && (fields.present("policy") || fields.present("preset")) {
        fields.add_error("body", "required", NO_POLICY);
    }
    for name in LockableSetting::ALL.into_iter().map(LockableSetting::name).chain(["attendee_permissions"]) {
        if fields.present(name) {
            fields.add_error(
                name,
                "unknown_field",
                format!("`{name}` would protect nothing here: move it into `meeting_defaults`"),
            );
        }
    }
}

/// Also returns whether the role was sent with denials, even if its rights override them all.
fn read_role(fields: &mut Fields<'_>) -> Option<(RoleRights, bool)> {
    fields.about("role", "A user type. `application` stands for LiveKit keys, and for API keys without a user type.");
    fields.about("rights", "What the role may do.");
    fields.about("denied_rights", "What the role lacks, of the rights that everyone has by default.");
    let role = fields.text("role", 1..=NAME_MAX).map(|role| text::symbol(&role).to_lowercase());
    let rights = read_rights(fields, "rights");
    let (denied_rights, has_denials) =
        fields.protective(DENIED_RIGHTS, |fields, name| read_denied(fields, name, rights.as_ref()));
    let (role, rights) = (fields.require("role", role), fields.require("rights", rights));
    match role.as_deref() {
        Some(ADMIN) => {
            fields.add_error("role", "reserved", "administrators always have every right: leave `admin` out")
        }
        Some(GUEST_ROLE) => fields.add_error("role", "reserved", "send the rights of guests as `guests`"),
        Some(_) | None => {}
    }
    Some((RoleRights { role: role?, rights: rights?, denied_rights }, has_denials))
}

/// A right that is also `listed` is granted: a program that doesn't know denials sends them back unchanged. Also
/// returns whether any denial was sent.
fn read_denied(fields: &mut Fields<'_>, name: &str, listed: Option<&BTreeSet<Right>>) -> (BTreeSet<Right>, bool) {
    let deniable = Right::ALL.into_iter().filter(|right| !Right::OPT_IN.contains(right));
    let names: Vec<_> = deniable.map(|right| (right.name(), right)).collect();
    let mut denied: BTreeSet<Right> = fields.choices(name, &names).into_iter().flatten().collect();
    let is_sent = !denied.is_empty();
    for right in listed.into_iter().flatten().filter(|right| denied.remove(right)) {
        let message = format!("`{}` is also granted, so it is not denied: remove it from the rights", right.name());
        fields.add_warning(name, message);
    }
    (denied, is_sent)
}

fn read_rights(fields: &mut Fields<'_>, name: &str) -> Option<BTreeSet<Right>> {
    let names = Right::ALL.map(|right| (right.name(), right));
    let rights: BTreeSet<Right> = fields.choices(name, &names)?.into_iter().collect();
    let needs_host = [Right::CreateMeetings, Right::PersonalRoom].into_iter().find(|right| rights.contains(right));
    if let Some(right) = needs_host.filter(|_| !rights.contains(&Right::Host)) {
        let message = format!("`{}` is of no use without `host`: add `host`, or remove it", right.name());
        fields.add_error(name, "needs_host", message);
    }
    Some(rights)
}

/// Reads each domain as part of an address, so that it gets the form in which invited addresses are stored.
fn read_domains(fields: &mut Fields<'_>) -> BTreeSet<String> {
    let mut domains = BTreeSet::new();
    for given in fields.texts("domains", DOMAINS_MAX, 1..=NAME_MAX).unwrap_or_default() {
        let mailbox = address::read_one(&format!("a@{}", given.trim_start_matches('@')));
        let address = mailbox.map(|mailbox| address::canonical(&mailbox.address).to_lowercase());
        if let Some(domain) = address.as_deref().and_then(|address| address.strip_prefix("a@")) {
            domains.insert(domain.to_owned());
        } else {
            let message = format!("`domains` contains {given:?}: send a domain such as `school.example`");
            fields.add_error("domains", "malformed", message);
        }
    }
    domains
}

fn read_defaults(fields: &mut Fields<'_>) -> MeetingDefaults {
    fields.about("waiting_room_enabled", "People who are not invited wait until a host admits them.");
    fields.about("guests_allowed", "Guests can join meetings that a password or a waiting room protects.");
    fields.about("private_chat", "Who can exchange private messages.");
    fields.about("chat_history", "Whether newcomers get the earlier chat.");
    fields.about("recording_access", "What attendees may do with a recording that a host has not shared.");
    fields.about("recording_enabled", "Meetings can be recorded.");
    fields.about("attendee_permissions", "The permissions of attendees. Omitted ones are granted.");
    fields.about("max_participants", "The limit of participants. Locked, it is the highest that hosts can choose.");
    fields.about(
        "telephone_enabled",
        "People can join new meetings by telephone, if those admit guests. Default: false.",
    );
    let open = MeetingDefaults::usual();
    MeetingDefaults {
        waiting_room_enabled: fields.protective(WAITING_ROOM, Fields::boolean).unwrap_or(open.waiting_room_enabled),
        guests_allowed: fields.protective(GUESTS_ALLOWED, Fields::boolean).unwrap_or(open.guests_allowed),
        private_chat: read_private_chat(fields).unwrap_or(open.private_chat),
        chat_history: read_chat_history(fields).unwrap_or(open.chat_history),
        recording_access: read_recording_access(fields).unwrap_or(open.recording_access),
        recording_enabled: read_switch(fields, "recording_enabled").unwrap_or(open.recording_enabled),
        attendee_permissions: open.attendee_permissions.changed(&read_permissions(fields)),
        max_participants: fields.protective(Protective::always("max_participants"), read_limit),
        telephone_enabled: fields.boolean("telephone_enabled").unwrap_or(open.telephone_enabled),
    }
}

fn read_retention(fields: &mut Fields<'_>, limits: RetentionLimits) -> RetentionDays {
    fields.about("meeting_days", "From the end of a meeting until it is deleted.");
    fields.about("occurrence_days", "From the end of an occurrence of a series until its content is deleted.");
    fields.about("recording_days", "From the end of a recording until it is deleted, unless it is on hold.");
    let mut days = |name: &'static str, limit: Option<u64>| {
        let days = fields.protective(Protective::always(name), |fields, name| fields.integer(name, 1..=DAYS_MAX))?;
        if let Some(limit) = limit.filter(|limit| days > *limit) {
            let message = format!("the operator's `retention.{name}` is {limit}: send at most that, or `null`");
            fields.add_error(name, "out_of_range", message);
        }
        u32::try_from(days).ok()
    };
    let retention = RetentionDays {
        meeting_days: days("meeting_days", limits.meeting_days),
        occurrence_days: days("occurrence_days", limits.occurrence_days),
        recording_days: days("recording_days", None),
    };
    // A longer period would show a deletion date that the recording never reaches.
    let own = [retention.meeting_days, retention.occurrence_days].map(|days| days.map(u64::from));
    let shortest = own.into_iter().chain([limits.meeting_days, limits.occurrence_days]).flatten().min();
    if let Some(limit) = shortest.filter(|limit| retention.recording_days.is_some_and(|days| u64::from(days) > *limit))
    {
        let message = format!("recordings are deleted with their meeting or occurrence: send at most {limit} days");
        fields.add_error("recording_days", "out_of_range", message);
    }
    retention
}
