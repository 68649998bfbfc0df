//! Turns an issuer's claims into a user. The caller has verified where the claims come from.

mod notes;

use std::collections::BTreeSet;

use plenary_directory::model::{KeyId, TenantId, UserId, UserKind};

use super::claims::{self, Claims, fault};
use super::mapping::{Attributes, Mapped, Mapping, NoRole};
use super::provider::SignInError;
use super::report::Report;
use super::token::{DEFAULT_TENANT, TokenError};
use super::user::{ADMIN, User};

/// The claims with a login name, which a user without a display name is called by. AD FS sends only the last two.
const LOGIN_NAMES: [&str; 3] = ["preferred_username", "upn", "unique_name"];

/// The names of an issuer's claims.
#[derive(Debug, Clone)]
pub struct ClaimNames {
    /// The user id.
    pub user: String,
    /// The tenant.
    pub tenant: String,
    /// The display name.
    pub name: String,
    /// The email address.
    pub email: String,
    /// The user type.
    pub user_type: String,
}

impl Default for ClaimNames {
    fn default() -> Self {
        let [user, tenant, name, email, user_type] =
            ["sub", "campus_id", "name", "email", "user_type"].map(str::to_owned);
        Self { user, tenant, name, email, user_type }
    }
}

/// Which email addresses of an issuer are trusted. An address gives access to invitations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum TrustedEmails {
    /// Addresses that the issuer has verified (OpenID Connect Core 1.0 §5.1).
    Verified,
    /// All addresses, except those that the issuer explicitly marks as unverified.
    NotDenied,
    /// All addresses, verified or not.
    All,
}

/// What an issuer has said about one user.
#[derive(Debug, Clone, Copy)]
pub(super) struct Sources<'c> {
    /// The claims of the token.
    pub(super) main: &'c Claims,
    /// Claims that fill the gaps in `main`, such as those of the userinfo endpoint. They never decide the tenant, since
    /// the user would be in another one whenever they can't be fetched.
    pub(super) extra: Option<&'c Claims>,
}

impl<'c> Sources<'c> {
    pub(super) const fn only(main: &'c Claims) -> Self {
        Self { main, extra: None }
    }

    fn all(self) -> impl Iterator<Item = &'c Claims> {
        [self.main].into_iter().chain(self.extra)
    }

    fn label(self, name: &str) -> Option<String> {
        self.all().find_map(|claims| claims::label(claims, name))
    }
}

/// The operator's settings for the users of one issuer.
#[derive(Debug, Clone)]
pub(super) struct UserRules {
    pub(super) names: ClaimNames,
    /// If set, all users of this issuer belong to this tenant.
    pub(super) tenant: Option<TenantId>,
    pub(super) emails: TrustedEmails,
    pub(super) mapping: Mapping,
    /// Whether user ids like those of this cluster's accounts, guests and API keys are refused.
    pub(super) refuses_own_ids: bool,
    /// Whether the operator has declared that users can choose their address.
    pub(super) distrusts_emails: bool,
}

impl UserRules {
    pub(super) fn new(names: ClaimNames, emails: TrustedEmails) -> Self {
        Self {
            names,
            tenant: None,
            emails,
            mapping: Mapping { admins: vec![ADMIN.to_owned()], ..Mapping::default() },
            refuses_own_ids: false,
            distrusts_emails: false,
        }
    }

    /// Whether an id may be an address that its user has chosen. An id from the email claim is always verified.
    pub(super) fn has_untrusted_ids(&self) -> bool {
        self.distrusts_emails && !self.is_address(&self.names.user)
    }

    pub(super) fn user(&self, sources: Sources<'_>) -> Result<Mapped, TokenError> {
        let (user, sent) = self.read(sources)?;
        let problem = "has no role that gives access: see `require_role` in `auth.issuers`";
        self.mapping.apply(user, sent).map_err(|NoRole| fault(&self.names.user_type, problem))
    }

    /// The user of a sign-in, who needs some name. Explains in `report` what is missing or ignored.
    pub(super) fn signed_in_user(&self, sources: Sources<'_>, report: &mut Report) -> Result<Mapped, SignInError> {
        let (user, sent) = self.read(sources).map_err(SignInError::Token)?;
        let Ok(mut mapped) = self.mapping.apply(user, sent) else {
            self.explain_roles(sources, report);
            return Err(SignInError::NoRole);
        };
        let user = &mut mapped.user;
        self.explain(sources, user, report);
        let login = || LOGIN_NAMES.iter().find_map(|name| sources.label(name));
        user.name = user.name.take().or_else(login).or_else(|| user.email.clone());
        Ok(mapped)
    }

    /// Whether these claims leave nothing that another source could add.
    pub(super) fn is_complete(&self, claims: &Claims) -> bool {
        let is_described = |Mapped { user, .. }| user.name.is_some() && user.email.is_some();
        claims::has(claims, &self.names.user_type) && self.user(Sources::only(claims)).is_ok_and(is_described)
    }

    /// The user without type and addresses, and the values that decide about those.
    pub(super) fn read(&self, sources: Sources<'_>) -> Result<(User, Attributes), TokenError> {
        // Microsoft Entra links to a picture that can't be loaded without an access token.
        let picture = sources.label("picture").filter(|url| !url.starts_with("https://graph.microsoft.com/"));
        let user =
            User { name: self.name(sources), picture, ..User::new(self.id(sources)?, self.tenant(sources.main)?) };
        let (addresses, roles) = (self.addresses(sources)?, self.roles(sources)?.into_iter().collect());
        Ok((user, Attributes { roles, addresses, ..Attributes::default() }))
    }

    /// The source to read a claim from. An address and the mark that it is verified always come from the same one.
    fn source_of<'c>(&self, name: &str, Sources { main, extra }: Sources<'c>) -> &'c Claims {
        let is_better = |extra: &&Claims| {
            let is_needed = !claims::has(main, name)
                || self.is_untrusted_address(main, name) && !self.is_untrusted_address(extra, name);
            is_needed && claims::roles(extra, name).is_ok_and(|values| !values.is_empty())
        };
        extra.filter(is_better).unwrap_or(main)
    }

    pub(super) fn id(&self, sources: Sources<'_>) -> Result<UserId, TokenError> {
        let wanted = &*self.names.user;
        let claims = self.source_of(wanted, sources);
        let (name, id) = match claims::id(claims, wanted)? {
            None if wanted == "sub" => ("user_id", claims::id(claims, "user_id")?),
            id => (wanted, id),
        };
        let id = id.ok_or_else(|| fault(wanted, "is missing: it must identify the user"))?;
        if self.is_untrusted_address(claims, name) {
            let problem = "is an unverified email address, which can't identify a user: verify it at the provider, or \
                set `trust_emails = true` in `auth.issuers` if users can't choose their address";
            return Err(fault(name, problem));
        }
        if id.trim().parse().is_ok_and(|id| is_reserved(&id, self.refuses_own_ids)) {
            return Err(fault(name, "has the form of this cluster's own ids, which are reserved"));
        }
        let parsed = id.parse().ok().filter(|_| !id.trim().is_empty());
        let parsed = parsed.ok_or_else(|| fault(name, "must have 1 to 261 printable characters"))?;
        UserId::from_untrusted(id.trim()).map(|_| parsed).ok_or_else(|| fault(name, "must not begin with `mailto:`"))
    }

    pub(super) fn tenant(&self, claims: &Claims) -> Result<TenantId, TokenError> {
        if let Some(tenant) = &self.tenant {
            return Ok(tenant.clone());
        }
        let problem = "must have at most 128 characters, without line breaks and other control characters";
        let tenant = claims::id(claims, &self.names.tenant)?;
        tenant.as_deref().unwrap_or(DEFAULT_TENANT).parse().map_err(|_| fault(&self.names.tenant, problem))
    }

    fn name(&self, sources: Sources<'_>) -> Option<String> {
        let synonym = || sources.label("userName").filter(|_| self.names.name == "name");
        let of_parts = || {
            let parts: Vec<String> =
                ["given_name", "family_name"].iter().filter_map(|one| sources.label(one)).collect();
            Some(parts.join(" ")).filter(|name| !name.is_empty())
        };
        sources.label(&self.names.name).or_else(synonym).or_else(of_parts)
    }

    /// Whether the email address in these claims is trusted.
    fn trusts_address(&self, claims: &Claims) -> bool {
        let verified = claims::answer(claims, "email_verified");
        match self.emails {
            TrustedEmails::All => true,
            TrustedEmails::NotDenied => verified != Some(false),
            // Microsoft Entra has a separate claim for addresses in a verified domain.
            TrustedEmails::Verified => verified.or_else(|| claims::answer(claims, "xms_edov")) == Some(true),
        }
    }

    /// Whether a claim holds an email address that users may have chosen. They never choose `sub`.
    fn is_address(&self, name: &str) -> bool {
        name == "email" || name == self.names.email && name != "sub"
    }

    /// Whether a claim must not give an id or a role, because anybody could have entered its value.
    fn is_untrusted_address(&self, claims: &Claims, name: &str) -> bool {
        self.is_address(name) && !self.trusts_address(claims)
    }

    /// The user's email addresses, if they are trusted.
    fn addresses(&self, sources: Sources<'_>) -> Result<BTreeSet<String>, TokenError> {
        let claims = self.source_of(&self.names.email, sources);
        Ok(claims::list(claims, &self.names.email)?.into_iter().filter(|_| self.trusts_address(claims)).collect())
    }

    /// The user's roles or groups.
    fn roles(&self, sources: Sources<'_>) -> Result<Vec<String>, TokenError> {
        let name = &self.names.user_type;
        let claims = self.source_of(name, sources);
        if self.is_untrusted_address(claims, name) { Ok(Vec::new()) } else { claims::roles(claims, name) }
    }
}

/// Whether an issuer must not use this id. `own_ids` includes those that this cluster gives to its users and keys.
fn is_reserved(id: &UserId, own_ids: bool) -> bool {
    match id.kind() {
        UserKind::ApplicationUser(_) | UserKind::Application | UserKind::Integration | UserKind::IntegrationUser => {
            true
        }
        UserKind::Account | UserKind::Guest => own_ids,
        UserKind::Address(_) | UserKind::External => {
            own_ids && id.as_str().parse::<KeyId>().is_ok_and(|key| key.to_string() == id.as_str())
        }
    }
}
