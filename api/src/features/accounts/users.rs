//! The users of a tenant as administrators manage them: accounts, and people who sign in through an identity provider.
//! A search also finds [everybody else](super::unlisted).

use plenary_directory::model::{Account, Person, TenantId, UserId, UserKind, folded, words};
use plenary_directory::state::{AccountCommand, AccountRejection, Command, State};
use schemars::JsonSchema;
use serde::Serialize;

use super::people;
use super::unlisted::unlisted_people;
use super::view::AccountView;
use crate::app::App;
use crate::http::body::JsonObject;
use crate::http::caller::Admin;
use crate::http::fields::Fields;
use crate::http::page::Page;
use crate::http::path::Path;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Paged};
use crate::http::revision::Consistency;

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct TenantUsers {
    users: Vec<TenantUser>,
    /// The number of matching users on all pages.
    total: usize,
}

/// A user of the caller's tenant.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct TenantUser {
    user_id: UserId,
    name: String,
    email: Option<String>,
    user_type: Option<String>,
    sign_in: SignInMethod,
    /// Present if an administrator or the LDAP server has disabled the user.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_disabled: bool,
    /// Present if nobody is known to vouch for the name.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unverified: bool,
    /// The `application` of the API keys whose user this is.
    #[serde(skip_serializing_if = "Option::is_none")]
    application: Option<String>,
    /// The other ids of the same person, which are exported and erased with this one. Absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    linked_user_ids: Vec<UserId>,
    /// The addresses from SAML or LDAP that open no invitation until they are confirmed. Absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unconfirmed_emails: Vec<String>,
    /// The name in a sign-in that was refused, because the user's id may have passed to another person.
    #[serde(skip_serializing_if = "Option::is_none")]
    unconfirmed_name: Option<String>,
}

/// How a user signs in: with the `password` of an account, or with a token of an identity `provider` or an application.
/// `none` means that their account was removed, while their data remains. Only a search finds a `guest`, and the user of an
/// `application`, who comes with a join link or a LiveKit token.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum SignInMethod {
    Password,
    Provider,
    None,
    Application,
    Guest,
}

impl SignInMethod {
    pub(super) fn of(state: &State, tenant: &TenantId, user: &UserId) -> Self {
        match user.kind() {
            _ if state.account(tenant, user).is_some() => Self::Password,
            UserKind::Account => Self::None,
            _ if state.person(tenant, user).is_some() => Self::Provider,
            UserKind::ApplicationUser(_)
            | UserKind::Application
            | UserKind::Integration
            | UserKind::IntegrationUser => Self::Application,
            UserKind::Guest | UserKind::Address(_) | UserKind::External => Self::Guest,
        }
    }
}

impl TenantUser {
    fn new(state: &State, tenant: &TenantId, id: &UserId, name: &str) -> Self {
        Self {
            user_id: id.clone(),
            name: name.to_owned(),
            email: id.address().map(str::to_owned),
            user_type: None,
            sign_in: SignInMethod::of(state, tenant, id),
            is_disabled: state.is_disabled(tenant, id),
            unverified: false,
            application: id.integration_name().map(str::to_owned),
            linked_user_ids: state.linked_ids(tenant, id).iter().filter(|other| *other != id).cloned().collect(),
            unconfirmed_emails: state.withheld_addresses(tenant, id),
            unconfirmed_name: state.profile(tenant, id).and_then(|profile| profile.unconfirmed_name.clone()),
        }
    }

    /// `wanted` are the words of `text`. An id must be given in full, or as its application knows it.
    fn matches(&self, text: &str, wanted: &[String]) -> bool {
        let prefix = self.user_id.as_str().strip_suffix(text);
        let texts = [Some(&self.name), self.email.as_ref(), self.user_type.as_ref(), self.unconfirmed_name.as_ref()];
        let own: Vec<String> =
            texts.into_iter().flatten().chain(&self.unconfirmed_emails).flat_map(|text| words(text)).collect();
        prefix.is_some_and(|prefix| prefix.is_empty() || prefix.ends_with(':'))
            || wanted.iter().all(|wanted| own.iter().any(|word| word.starts_with(wanted)))
    }
}

/// `GET /api/users`.
pub(crate) async fn list(
    app: App,
    Admin(admin): Admin,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<TenantUsers>, Problem> {
    let (text, page) = parameters(query, |fields| Some(read_query(fields)))?;
    let (state, tenant, shared) = (consistency.state(&app).await?, admin.tenant.clone(), app.clone());
    let find = move || {
        let wanted = words(&text);
        let unlisted = (!wanted.is_empty()).then(|| unlisted_people(&shared, &state, &tenant, &text));
        let unlisted = unlisted.into_iter().flatten().map(|(id, one)| TenantUser {
            unverified: one.is_unverified,
            ..TenantUser::new(&state, &tenant, &id, &one.name)
        });
        let matching =
            users_of(&state, &tenant).chain(unlisted).filter(|one| wanted.is_empty() || one.matches(&text, &wanted));
        let mut users: Vec<TenantUser> = matching.collect();
        // The organisation's own users come first, so that a picker finds them on the first page.
        let is_outsider = |one: &TenantUser| matches!(one.sign_in, SignInMethod::Application | SignInMethod::Guest);
        users.sort_by_cached_key(|one| (is_outsider(one), folded(&one.name), one.user_id.clone()));
        // The cursor is the number of users on the previous pages.
        let (total, skipped) = (users.len(), page.after().copied().unwrap_or(0));
        let (users, next) = page.take_from((1..).zip(users).skip(skipped), |(place, _)| *place);
        let users = users.into_iter().map(|(_, user)| user).collect();
        ApiResponse::new(state.revision(), TenantUsers { users, total }).with_next_cursor(next)
    };
    Ok(app.background.run(find).await?)
}

fn users_of(state: &State, tenant: &TenantId) -> impl Iterator<Item = TenantUser> {
    let accounts = state.accounts(tenant).map(|Account { id, name, email, user_type, .. }| TenantUser {
        email: Some(email.clone()),
        user_type: user_type.clone(),
        ..TenantUser::new(state, tenant, id, name)
    });
    let others = state.people(tenant).filter(|person| state.account(tenant, &person.id).is_none());
    accounts.chain(others.map(|Person { id, name, email, user_type, .. }| TenantUser {
        email: email.clone(),
        user_type: user_type.clone(),
        ..TenantUser::new(state, tenant, id, name)
    }))
}

/// `PATCH /api/accounts/:user_id`.
pub(crate) async fn update(
    app: App,
    Admin(admin): Admin,
    Path(id): Path<String>,
    body: JsonObject,
) -> Result<ApiResponse<AccountView>, Problem> {
    let user: UserId = id.parse().map_err(|_| Problem::from(AccountRejection::NotFound))?;
    let UserChange { user_type } = body.read_update(read_change)?;
    let (before, tenant) = (app.directory().read_local(), &admin.tenant);
    if SignInMethod::of(&before, tenant, &user) == SignInMethod::Provider {
        let message = "this user has no account here, and gets their type from a claim of their token: change it at \
                       the identity provider";
        return Err(Problem::new(Code::AccountNotFound, message));
    }
    let command = AccountCommand::SetUserType { tenant: tenant.clone(), user: user.clone(), user_type };
    let written = app.propose(admin.audit_context(), None, Command::Account(command)).await?;
    let account = app.directory().read_local().account(tenant, &user).map(AccountView::new);
    Ok(ApiResponse::new(written.revision, account.ok_or(AccountRejection::NotFound)?).with_message("Account updated"))
}

pub(crate) fn read_query(fields: &mut Fields<'_>) -> (String, Page<usize>) {
    fields.about("q", "Words or word prefixes of the name, address or user type, ignoring case and accents. Or a user id, also as its application \
 knows it.");
    (fields.text("q", 0..=300).unwrap_or_default(), Page::read(fields, 50))
}

/// The request body of a change to an account.
pub(crate) struct UserChange {
    user_type: Option<String>,
}

pub(crate) fn read_change(fields: &mut Fields<'_>) -> Option<UserChange> {
    let user_type = fields.removable("user_type", people::user_type);
    if user_type.is_none() && !fields.has_error("user_type") {
        fields.add_error("user_type", "required", "`user_type` is required: send `null` for a user without a type");
    }
    user_type.map(|user_type| UserChange { user_type })
}
