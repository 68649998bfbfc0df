//! Turns a verified assertion into a user.

use std::collections::{BTreeMap, BTreeSet};

use plenary_directory::model::TenantId;
use saml_rs::constants::name_id_format;
use saml_rs::xml::dom::Node;
use serde_json::Value;

use super::{SamlFailure, SamlProvider, select};
use crate::auth::claims::Claims;
use crate::auth::mapping::{Attributes, EmailTrust, Mapped, Mapping, NoRole, can_be_user_type};
use crate::auth::report::{Received, Report};
use crate::auth::token::TokenError;
use crate::auth::user::ADMIN;
use crate::auth::user_rules::{ClaimNames, Sources, TrustedEmails, UserRules};

/// The name under which the subject's `NameID` appears among the attributes.
const NAME_ID: &str = "NameID";

// The usual names, best first. URLs are those of Microsoft Entra ID and AD FS, OIDs those of Shibboleth, and plain names
// those of Okta, Keycloak and SimpleSAMLphp.

/// Changing this order would give existing users other ids.
const IDS: &[&str] = &[
    "urn:oasis:names:tc:SAML:attribute:subject-id",
    "urn:oasis:names:tc:SAML:attribute:pairwise-id",
    "http://schemas.microsoft.com/identity/claims/objectidentifier",
    NAME_ID,
    "urn:oid:1.3.6.1.4.1.5923.1.1.1.10",
    "eduPersonTargetedID",
    "urn:oid:1.3.6.1.4.1.5923.1.1.1.6",
    "eduPersonPrincipalName",
    "urn:oid:0.9.2342.19200300.100.1.1",
    "uid",
];
/// Login names, which many organisations give to another person once their user has left.
const LOGIN_NAMES: &[&str] = &[
    "urn:oid:1.3.6.1.4.1.5923.1.1.1.6",
    "eduPersonPrincipalName",
    "urn:oid:0.9.2342.19200300.100.1.1",
    "uid",
    "username",
    "sAMAccountName",
    "userPrincipalName",
    "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/upn",
];
const NAMES: &[&str] = &[
    "http://schemas.microsoft.com/identity/claims/displayname",
    "urn:oid:2.16.840.1.113730.3.1.241",
    "displayName",
    "name",
];
const GIVEN_NAMES: &[&str] =
    &["http://schemas.xmlsoap.org/ws/2005/05/identity/claims/givenname", "urn:oid:2.5.4.42", "givenName", "firstName"];
const FAMILY_NAMES: &[&str] =
    &["http://schemas.xmlsoap.org/ws/2005/05/identity/claims/surname", "urn:oid:2.5.4.4", "sn", "lastName"];
/// These are often login names.
const OTHER_NAMES: &[&str] = &["urn:oid:2.5.4.3", "cn", "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/name"];
const EMAILS: &[&str] = &[
    "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/emailaddress",
    "urn:oid:0.9.2342.19200300.100.1.3",
    "mail",
    "email",
    // Keycloak's mapper "X500 email".
    "urn:oid:1.2.840.113549.1.9.1",
];
const ROLES: &[&str] = &[
    "http://schemas.microsoft.com/ws/2008/06/identity/claims/role",
    "role",
    "roles",
    "urn:oid:1.3.6.1.4.1.5923.1.1.1.5",
    "eduPersonPrimaryAffiliation",
    "urn:oid:1.3.6.1.4.1.5923.1.1.1.1",
    "eduPersonAffiliation",
    "Role",
];
/// These count only for `admins` and `roles`, since a user's group is rarely their role.
const GROUPS: &[&str] = &[
    "http://schemas.microsoft.com/ws/2008/06/identity/claims/groups",
    "http://schemas.xmlsoap.org/claims/Group",
    "groups",
    "memberOf",
    "urn:oid:1.3.6.1.4.1.5923.1.5.1.1",
    "isMemberOf",
    "urn:oid:1.3.6.1.4.1.5923.1.1.1.7",
    "eduPersonEntitlement",
    "urn:oid:1.3.6.1.4.1.5923.1.1.1.9",
    "eduPersonScopedAffiliation",
    // Keycloak's mapper "Group list".
    "member",
];

/// Microsoft Entra ID sends this link in place of too many groups.
const GROUPS_LINK: &str = "http://schemas.microsoft.com/claims/groups.link";

/// The affiliation that students and staff have in common.
const MEMBER: &str = "member";

/// The names of a provider's attributes. `None` stands for the usual names.
#[derive(Debug, Clone, Default)]
pub struct SamlAttributes {
    pub user: Option<String>,
    pub name: Option<String>,
    pub email: Option<String>,
    /// The roles or groups.
    pub user_type: Option<String>,
}

/// Which kind of NameID a provider is asked for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum NameIdPolicy {
    /// A persistent one, unless a user gets another id because of that.
    #[default]
    Automatic,
    Persistent,
    /// The provider chooses.
    Any,
}

/// The operator's settings for the users of one provider.
#[derive(Debug, Clone, Default)]
pub struct SamlUsers {
    pub attributes: SamlAttributes,
    pub name_id: NameIdPolicy,
    /// `None` for the default tenant.
    pub tenant: Option<TenantId>,
    pub mapping: Mapping,
    pub email_trust: EmailTrust,
}

impl SamlProvider {
    pub(crate) const fn email_trust(&self) -> EmailTrust {
        self.users.email_trust
    }
}

impl SamlUsers {
    pub(super) fn may_use_name_id(&self) -> bool {
        self.attributes.user.as_deref().is_none_or(|name| name == NAME_ID)
    }

    /// Explains in `report` what is missing or ignored.
    pub(super) fn user(
        &self,
        assertion: &Node,
        needs_persistent_id: bool,
        report: &mut Report,
    ) -> Result<Mapped, SamlFailure> {
        let sent = Sent::read(assertion);
        report.received.push(Received::of_attributes("assertion", &sent.values));
        let (source, id) = self.id(&sent)?;
        let is_reusable = is_reusable(source, &sent);
        if is_reusable && needs_persistent_id && self.may_use_name_id() {
            let problem =
                "the provider was asked for a persistent NameID, but sent an id that could pass to another person";
            let fix = "let it send a persistent NameID (in Keycloak, turn off Force name ID format), or to set \
                `attributes.user` in `auth.saml` to an attribute that is never reused";
            return Err(SamlFailure::new("reusable_id", problem, fix));
        }
        if is_reusable {
            warn_of_reuse(source, &sent, report);
        } else if self.attributes.user.is_none() {
            let message = format!(
                "the user id comes from `{source}`. Set `attributes.user` in `auth.saml` to that name, so that ids stay \
                 the same when the provider sends other attributes"
            );
            report.inform("id_source", message);
        }
        // These rules refuse the ids that no provider may use.
        let mut rules = UserRules::new(ClaimNames::default(), TrustedEmails::All);
        (rules.tenant, rules.refuses_own_ids) = (self.tenant.clone(), true);
        let claims = Claims::from_iter([("sub".to_owned(), Value::from(id))]);
        let (user, _) = rules.read(Sources::only(&claims)).map_err(|error| {
            let problem =
                if let TokenError::Claim { problem, .. } = &error { problem.as_str() } else { "can't be used" };
            no_user_id(format!("the user id in `{source}` {problem}"))
        })?;
        let name = self.name(&sent, report);
        let mut mapped = self.mapping.apply(user, self.attributes(&sent, report)).map_err(|NoRole| {
            let fix = "give you one, or to check `roles` and `require_role` in `auth.saml`";
            SamlFailure::new("no_role", "you have no role or group that gives access to this server".to_owned(), fix)
        })?;
        mapped.user.name = name.or_else(|| mapped.user.email.clone()).or_else(|| Some(id.to_owned()));
        mapped.has_reusable_id = is_reusable;
        Ok(mapped)
    }

    /// The name of the attribute that identifies the user, and its value.
    fn id<'a>(&'a self, sent: &Sent<'a>) -> Result<(&'a str, &'a str), SamlFailure> {
        let is_transient = sent.format == name_id_format::TRANSIENT;
        let mut candidates = names(self.attributes.user.as_deref(), IDS);
        candidates.retain(|name| !(is_transient && *name == NAME_ID));
        let Some((source, values)) = candidates.into_iter().find_map(|name| Some((name, sent.values.get(name)?)))
        else {
            return Err(match self.attributes.user.as_deref() {
                None | Some(NAME_ID) if is_transient => {
                    let problem =
                        "the provider identifies you only by a transient NameID, which changes at each sign-in";
                    SamlFailure { cause: "transient_id", ..no_user_id(problem.to_owned()) }
                }
                None => no_user_id(format!("the provider sent no `{NAME_ID}` and none of the usual id attributes")),
                Some(name) => no_user_id(format!("the provider sent no `{name}`")),
            });
        };
        let [id] = values[..] else { return Err(no_user_id(format!("`{source}` has several values"))) };
        Ok((source, id))
    }

    fn name(&self, sent: &Sent<'_>, report: &mut Report) -> Option<String> {
        let of_parts = || {
            let parts: Vec<&str> = [GIVEN_NAMES, FAMILY_NAMES].iter().filter_map(|names| sent.first(names)).collect();
            Some(parts.join(" ")).filter(|name| !name.is_empty())
        };
        let whole = sent.first(&names(self.attributes.name.as_deref(), NAMES)).map(str::to_owned);
        let name = whole.or_else(of_parts).or_else(|| sent.first(OTHER_NAMES).map(str::to_owned));
        if name.is_none() {
            report.warn("name_missing", missing("name, so the user is called by their address or id", "name"));
        }
        name
    }

    fn addresses(&self, sent: &Sent<'_>, report: &mut Report) -> BTreeSet<String> {
        if self.email_trust == EmailTrust::None {
            report.inform("email_ignored", "email addresses are ignored, because `trust_emails` is false");
            return BTreeSet::new();
        }
        let mut candidates = names(self.attributes.email.as_deref(), EMAILS);
        if self.attributes.email.is_none() && sent.format == name_id_format::EMAIL_ADDRESS {
            candidates.push(NAME_ID);
        }
        let addresses = sent.best(&candidates, |text| text.contains('@'));
        if addresses.is_empty() {
            // A scoped affiliation has an `@` too.
            let unread = sent.unread(&[&candidates, GROUPS].concat(), |_, value| value.contains('@'));
            let message = missing("email address, so invitations don't reach the user", "email");
            report.warn("email_missing", unread.map_or(message, |name| not_read(name, "an email address", "email")));
        }
        addresses
    }

    fn attributes(&self, sent: &Sent<'_>, report: &mut Report) -> Attributes {
        let addresses = self.addresses(sent, report);
        let [roles, groups] = [ROLES, GROUPS].map(|usual| names(self.attributes.user_type.as_deref(), usual));
        let read = [&roles[..], &groups].concat();
        let groups: BTreeSet<String> = sent.all(&read).into_iter().map(str::to_owned).collect();
        if self.mapping.listed_type(|value| groups.contains(value)) != Some(ADMIN) {
            self.explain_roles(sent, &read, &groups, report);
        }
        Attributes { roles: sent.best(&roles, |role| role != MEMBER && can_be_user_type(role)), groups, addresses }
    }

    fn explain_roles(&self, sent: &Sent<'_>, read: &[&str], values: &BTreeSet<String>, report: &mut Report) {
        let is_listed = |value: &str| self.mapping.listed_type(|listed| listed == value).is_some();
        let is_named_so = |name: &str| ["group", "role"].iter().any(|word| name.to_lowercase().contains(word));
        let looks_so = |name: &str, value: &str| is_listed(value) || is_named_so(name) || value.starts_with('/');
        if let Some(name) = sent.unread(&[read, &[GROUPS_LINK]].concat(), looks_so) {
            let message = not_read(name, "a role or group", "user_type");
            if sent.all(&[name]).into_iter().any(is_listed) {
                report.warn("roles_unread", message);
            } else {
                report.inform("roles_unread", message);
            }
        }
        if sent.values.contains_key(GROUPS_LINK) {
            let message = "the provider sent only a link in place of the groups, as it does for users in very many \
                groups: let it send only the groups that are assigned to this application, or use roles";
            report.warn("roles_too_many", message);
        } else if values.is_empty() {
            let message = missing("role or group, so the user has no user type", "user_type");
            if self.attributes.user_type.is_none() && self.mapping == Mapping::default() {
                report.inform("roles_missing", message);
            } else {
                report.warn("roles_missing", message);
            }
        } else {
            let message = "none of the user's roles and groups is in `admins`, so the user is no administrator. If they \
                should be one, add their value to `admins` in `auth.saml`";
            report.inform("not_admin", message);
        }
    }
}

/// What an assertion says about its subject.
struct Sent<'a> {
    /// The values of each attribute and of [`NAME_ID`]. Neither a list nor a value is empty.
    values: BTreeMap<&'a str, Vec<&'a str>>,
    /// The format of the `NameID`.
    format: &'a str,
}

impl<'a> Sent<'a> {
    fn read(assertion: &'a Node) -> Self {
        let subject = select(assertion, &["Subject", "NameID"]).first().copied();
        let mut pairs: Vec<(&str, &Node)> = subject.map(|node| (NAME_ID, node)).into_iter().collect();
        for attribute in select(assertion, &["AttributeStatement", "Attribute"]) {
            let Some(name) = attribute.attr("Name").filter(|name| *name != NAME_ID) else { continue };
            // The value of `eduPersonTargetedID` is an element.
            let values = select(attribute, &["AttributeValue"]).into_iter();
            pairs.extend(values.map(|value| (name, select(value, &["NameID"]).first().copied().unwrap_or(value))));
        }
        let mut values = BTreeMap::<&str, Vec<&str>>::new();
        for (name, node) in pairs.into_iter().filter(|(_, node)| !node.text.trim().is_empty()) {
            values.entry(name).or_default().push(node.text.trim());
        }
        Self { values, format: subject.and_then(|node| node.attr("Format")).unwrap_or_default() }
    }

    fn all(&self, names: &[&str]) -> Vec<&'a str> {
        names.iter().filter_map(|name| self.values.get(*name)).flatten().copied().collect()
    }

    /// The usable values of the first of these attributes that has any.
    fn best(&self, names: &[&str], is_usable: impl Fn(&str) -> bool) -> BTreeSet<String> {
        let usable =
            |name: &&str| self.all(&[name]).into_iter().filter(|value| is_usable(value)).map(str::to_owned).collect();
        names.iter().map(usable).find(|values: &BTreeSet<String>| !values.is_empty()).unwrap_or_default()
    }

    /// The name of an attribute that is not among those `read`, but looks like one by its name and a value.
    fn unread(&self, read: &[&str], looks_so: impl Fn(&str, &str) -> bool) -> Option<&'a str> {
        let mut others = self.values.iter().filter(|(name, _)| !IDS.contains(name) && !read.contains(name));
        others.find(|(name, values)| values.iter().any(|value| looks_so(name, value))).map(|(name, _)| *name)
    }

    fn first(&self, names: &[&str]) -> Option<&'a str> {
        self.all(names).first().copied()
    }
}

/// Whether the id in this attribute may be a login name or an address.
fn is_reusable(source: &str, sent: &Sent<'_>) -> bool {
    if source == NAME_ID {
        return sent.format != name_id_format::PERSISTENT;
    }
    [LOGIN_NAMES, OTHER_NAMES, EMAILS].concat().iter().any(|name| name.eq_ignore_ascii_case(source))
}

fn warn_of_reuse(source: &str, sent: &Sent<'_>, report: &mut Report) {
    let is_address = source == NAME_ID && sent.format == name_id_format::EMAIL_ADDRESS || EMAILS.contains(&source);
    let (code, what) =
        if is_address { ("id_is_address", "is an email address") } else { ("id_is_reusable", "may be a username") };
    let message = format!(
        "the user id in `{source}` {what}, so a user who changes it loses their meetings, and its next owner is told \
         apart only by their name and address: set `name_id = \"persistent\"` in `auth.saml`, or `attributes.user` to an attribute that is never \
         reused. That changes the ids of existing users, so link each to their new user"
    );
    report.warn(code, message);
}

fn names<'n>(configured: Option<&'n str>, usual: &[&'n str]) -> Vec<&'n str> {
    configured.map_or_else(|| usual.to_vec(), |name| vec![name])
}

fn missing(what: &str, key: &str) -> String {
    format!("the provider sent no {what}: release the attribute there, or set `attributes.{key}` in `auth.saml`")
}

fn not_read(name: &str, what: &str, key: &str) -> String {
    format!("`{name}` looks like {what}, but is not read: set `attributes.{key}` in `auth.saml` to that name")
}

fn no_user_id(problem: String) -> SamlFailure {
    let fix = "let the provider send a persistent NameID, or set `attributes.user` in `auth.saml` to an attribute that \
        never changes";
    SamlFailure::new("no_user_id", problem, fix)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(attributes: &[(&'static str, &'static str)]) -> (Attributes, Vec<String>) {
        let values = attributes.iter().map(|(name, value)| (*name, vec![*value])).collect();
        let mapping = Mapping { admins: vec!["/it".to_owned()], ..Mapping::default() };
        let (users, mut report) = (SamlUsers { mapping, ..SamlUsers::default() }, Report::default());
        let found = users.attributes(&Sent { values, format: "" }, &mut report);
        (found, report.notes.into_iter().map(|note| note.message).filter(|text| text.contains("not read")).collect())
    }

    #[test]
    fn keycloaks_own_mappers_are_read() {
        let (found, unread) = read(&[("urn:oid:1.2.840.113549.1.9.1", "ada@example.org"), ("member", "/it")]);
        assert!(found.addresses.contains("ada@example.org") && found.groups.contains("/it") && unread.is_empty());
    }

    #[test]
    fn an_unread_address_or_group_is_named() {
        let scoped =
            [("eduPersonPrincipalName", "ada@example.org"), ("eduPersonScopedAffiliation", "staff@example.org")];
        assert_eq!(read(&scoped).1, Vec::<String>::new());
        let (_, unread) = read(&[("contact", "ada@example.org"), ("teams", "/it")]);
        assert!(
            unread[0].starts_with("`contact` looks like an email address") && unread[0].contains("attributes.email")
        );
        assert!(unread[1].starts_with("`teams` looks like a role or group"), "{unread:?}");
    }
}
