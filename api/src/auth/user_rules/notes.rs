//! Explains why a user lacks a name, an address or a role.

use super::{ClaimNames, Sources, UserRules};
use crate::auth::claims;
use crate::auth::report::Report;
use crate::auth::token::DEFAULT_TENANT;
use crate::auth::user::{ADMIN, User};

/// Claims in which providers commonly send an address or roles.
const ADDRESS_CLAIMS: [&str; 5] = ["email", "emails", "mail", "upn", "preferred_username"];
const ROLE_CLAIMS: [&str; 6] =
    ["roles", "role", "groups", "group", "realm_access.roles", "urn:zitadel:iam:org:project:roles"];

impl UserRules {
    pub(super) fn explain(&self, sources: Sources<'_>, user: &User, report: &mut Report) {
        if user.name.is_none() {
            let message = format!(
                "the provider sent neither `{}` nor `given_name` and `family_name`, so the user has no name: \
                 add the claim at the provider, or set `claims.name`",
                self.names.name
            );
            report.warn("name_missing", message);
        }
        if user.email.is_none() {
            self.explain_email(sources, report);
        }
        if !user.is_admin() {
            self.explain_roles(sources, report);
        }
        self.explain_tenant(sources, report);
    }

    /// Why the address in these claims is not trusted. `None` if it is, or if there is none.
    pub(in crate::auth) fn distrust(&self, sources: Sources<'_>) -> Option<String> {
        let name = &self.names.email;
        let claims = self.source_of(name, sources);
        if !claims::has(claims, name) || self.trusts_address(claims) {
            return None;
        }
        let denial = ["email_verified", "xms_edov"].into_iter().find(|mark| claims::answer(claims, mark).is_some());
        let cause =
            denial.map_or_else(|| "`email_verified` is missing".to_owned(), |mark| format!("`{mark}` is false"));
        Some(format!(
            "`{name}` is ignored, because {cause}, so invitations to the address don't reach the user: mark it as \
             verified at the provider, or set `trust_emails = true` in `auth.issuers` if users can't choose their address"
        ))
    }

    fn explain_email(&self, sources: Sources<'_>, report: &mut Report) {
        if let Some(message) = self.distrust(sources) {
            return report.warn("email_unverified", message);
        }
        let other = ADDRESS_CLAIMS.into_iter().find(|name| sources.label(name).is_some_and(|text| text.contains('@')));
        let message = format!(
            "the provider sent no address in `{}`, so invitations don't reach the user: {}",
            self.names.email,
            fix("email", other)
        );
        report.warn("email_missing", message);
    }

    pub(super) fn explain_roles(&self, sources: Sources<'_>, report: &mut Report) {
        let name = &self.names.user_type;
        let roles = self.roles(sources).unwrap_or_default();
        if !roles.is_empty() {
            let admins = self.mapping.admins.join("`, `");
            let message = format!(
                "no value of `{name}` is in `admins` (`{admins}`), so the user is no administrator. If they should be \
                 one, add their value to `admins`"
            );
            return report.inform("not_admin", message);
        }
        // Microsoft Entra sends a link in place of more than 200 groups (OpenID Connect Core 1.0 §5.6.2).
        if claims::has(sources.main, &format!("_claim_names.{name}")) {
            let message = format!(
                "the provider sent only a link in place of `{name}`, as it does for users in very many groups: let it \
                 send only the groups that are assigned to this application, or use roles"
            );
            return report.warn("roles_too_many", message);
        }
        if sources.extra.is_some_and(|extra| claims::roles(extra, name).is_err()) {
            return report.warn("roles_unreadable", format!("`{name}` is ignored: it must be one or more strings"));
        }
        // The note about the address has the cause.
        if self.is_address(name) {
            return;
        }
        let other = ROLE_CLAIMS.into_iter().find(|other| sources.all().any(|claims| claims::has(claims, other)));
        let message = format!(
            "the provider sent no role in `{name}`, so the user has no user type. If they should have one, {}",
            fix("user_type", other)
        );
        let expects_roles = *name != ClaimNames::default().user_type
            || self.mapping.admins != [ADMIN]
            || !self.mapping.roles.is_empty()
            || self.mapping.requires_role;
        if expects_roles {
            report.warn("roles_missing", message);
        } else {
            report.inform("roles_missing", message);
        }
    }

    fn explain_tenant(&self, Sources { main, extra }: Sources<'_>, report: &mut Report) {
        let name = &self.names.tenant;
        match (&self.tenant, claims::has(main, name)) {
            (Some(tenant), true) => {
                report.inform("tenant_fixed", format!("`{name}` is ignored, because `tenant` is set to `{tenant}`"));
            }
            (None, false) => {
                let is_expected =
                    *name != ClaimNames::default().tenant || extra.is_some_and(|extra| claims::has(extra, name));
                if is_expected {
                    let message = format!(
                        "the token itself has no `{name}`, so the user belongs to the tenant `{DEFAULT_TENANT}`: add \
                         the claim to the token at the provider, or set `tenant`"
                    );
                    report.warn("tenant_missing", message);
                }
            }
            (Some(_), false) | (None, true) => {}
        }
    }
}

/// The fix for a missing claim. `other` is a claim that seems to have the value.
fn fix(key: &str, other: Option<&str>) -> String {
    match other {
        Some(other) => format!("set `claims.{key} = \"{other}\"` in `auth.issuers` to use that claim"),
        None => "add the claim at the provider, and its scope to `scopes` in `auth.issuers`".to_owned(),
    }
}
