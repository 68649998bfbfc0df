//! The user directory, and searches in it. Users are added to the directory when they create or join a meeting.

use std::collections::BTreeSet;
use std::sync::Arc;

use plenary_directory::model::{MeetingId, Person, Right, TenantId, Timestamp, UserId};
use plenary_directory::search::PeopleFilter;
use plenary_directory::state::{Command, State};

use super::view::{UserSearchResult, UserView};
use crate::app::App;
use crate::auth::{ADMIN, Action, User};
use crate::http::access::{Member, check_read};
use crate::http::body::JsonObject;
use crate::http::caller::{Caller, MeetingPath, SignedInUser};
use crate::http::fields::Fields;
use crate::http::policy::check_right;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;
use crate::input::address::{self, Mailbox};
use crate::input::text;

/// Finds users of the caller's tenant. Each word of the query must be a prefix of a word in the user's name or email
/// address.
pub(crate) async fn search(
    app: App,
    MeetingPath(id): MeetingPath,
    Member(user): Member,
    consistency: Consistency,
    body: JsonObject,
) -> Result<ApiResponse<UserSearchResult>, Problem> {
    let (query, exclude_members, limit, types) = body.read(read_body)?;
    check_may_search(&app, &user)?;
    let state = check_read(&app, consistency, id, &user, Action::InvitePeople).await?;
    find(&app, state, &user, query, exclude_members.then_some(id), types, limit).await
}

/// `GET /api/people`: like [`search`], for a meeting that does not exist yet.
pub(crate) async fn list(
    app: App,
    Caller(user): Caller,
    consistency: Consistency,
    query: Parameters,
) -> Result<ApiResponse<UserSearchResult>, Problem> {
    let (query, limit) = parameters(query, read_query)?;
    check_may_search(&app, &user)?;
    find(&app, consistency.state(&app).await?, &user, query, None, Vec::new(), limit).await
}

pub(crate) fn read_query(fields: &mut Fields<'_>) -> Option<(String, u64)> {
    fields.about("q", "Words or word prefixes of the name or email address. Case and accents are ignored.");
    fields.about("limit", "The maximum number of users.");
    let (query, limit) = (fields.text("q", 2..=500), fields.integer("limit", 1..=50).unwrap_or(10));
    fields.require("q", query).map(|query| (query, limit))
}

fn check_may_search(app: &App, user: &User) -> Result<(), Problem> {
    let message = "guests can't search for users: sign in with an account";
    if !user.is_member() {
        return Err(Problem::new(Code::AccessDenied, message));
    }
    Ok(check_right(app, user, Right::SearchUsers)?)
}

/// Searches the directory of the user's tenant, omitting the members of the meeting `except`.
async fn find(
    app: &App,
    state: Arc<State>,
    user: &User,
    query: String,
    except: Option<MeetingId>,
    types: Vec<String>,
    limit: u64,
) -> Result<ApiResponse<UserSearchResult>, Problem> {
    let tenant = user.tenant.clone();
    // The query can be a pasted list of addresses. Ignore its display names, which may differ from the stored names.
    let texts = address::read(&query).ok().filter(|addresses| !addresses.is_empty()).map_or_else(
        || vec![query.clone()],
        |addresses| addresses.into_iter().flat_map(|mailbox| address::forms(&mailbox.address)).collect(),
    );
    let limit = usize::try_from(limit).unwrap_or(usize::MAX);
    let (search, now) = (Arc::clone(&app.search), app.services.clock.now());
    let find = move || {
        let filter = PeopleFilter { texts: &texts, except, types: &types, limit, now };
        let found = search.people(&state, &tenant, &filter);
        let users = found.people.iter().map(|person| UserView::new(person)).collect();
        let data = UserSearchResult { users, total_found: found.total, search_query: query };
        ApiResponse::new(state.revision(), data)
    };
    Ok(app.background.run(find).await?)
}

pub(crate) fn user_id(fields: &mut Fields<'_>) -> Option<UserId> {
    fields.about("user_id", "The id of a user, as in their tokens.");
    let id = fields.foreign_id("user_id", 1..=128)?;
    checked_user_id(fields, &id)
}

/// Reads `user_id` as a search returns it. For a person who has not created their account yet, it names an address.
pub(crate) fn user_or_address(fields: &mut Fields<'_>) -> (Option<UserId>, Option<Mailbox>) {
    fields.about("user_id", "The id of a user, as in their tokens or in the results of a search.");
    let Some(id) = fields.foreign_id("user_id", 1..=128) else { return (None, None) };
    match id.strip_prefix("mailto:").and_then(address::read_one) {
        Some(mailbox) => (None, Some(mailbox)),
        None => (checked_user_id(fields, &id), None),
    }
}

fn checked_user_id(fields: &mut Fields<'_>, id: &str) -> Option<UserId> {
    let user = UserId::from_untrusted(id);
    if user.is_none() {
        fields.add_error(
            "user_id",
            "unknown_value",
            "`user_id` must be the id of a user: send an email address as `email`",
        );
    }
    user
}

/// Reads `user_type`. Tenants define their own types; only `admin` is predefined.
pub(crate) fn user_type(fields: &mut Fields<'_>) -> Option<String> {
    fields.about(
        "user_type",
        "The type of user. An `admin` can manage the API keys, accounts, emails, events and audit trail of the \
         tenant, list all its meetings, export and delete personal data, and read the cluster's statistics.",
    );
    let user_type = text::symbol(&fields.text("user_type", 1..=100)?);
    let is_admin = user_type.trim_matches(|letter: char| !letter.is_alphanumeric()).eq_ignore_ascii_case(ADMIN);
    Some(if is_admin { ADMIN.to_owned() } else { user_type })
}

/// What a text stands for that may be a user id or an email address.
#[derive(Debug)]
pub(crate) enum Named {
    User(UserId),
    Address(Mailbox),
}

impl Named {
    /// An existing id names exactly that user, even if it looks like an address. `mailto:` always names an address.
    pub(crate) fn resolve(state: &State, tenant: &TenantId, text: &str) -> Option<Self> {
        let user = UserId::from_untrusted(text);
        // An application's users have no row of their own, and their ids may end in an address.
        let is_of_application =
            |user: &UserId| user.integration_identity().or_else(|| user.application_identity()).is_some();
        let is_known = |user: &UserId| state.knows_user(tenant, user) || !state.linked_ids(tenant, user).is_empty();
        let exists = user.as_ref().is_some_and(|user| is_of_application(user) || is_known(user));
        address::read_one(text).filter(|_| !exists).map(Self::Address).or_else(|| user.map(Self::User))
    }
}

/// The argument of [`State::whole_identity_of`] for a user id or an email address. Any of a person's ids names all of them.
pub(crate) fn data_subject(state: &State, tenant: &TenantId, text: &str) -> Option<UserId> {
    match Named::resolve(state, tenant, text)? {
        Named::Address(mailbox) => UserId::of_address(&mailbox.address),
        Named::User(user) => {
            // If the id is an address that nobody else has, the emails and invitations to it are the user's too.
            let owners: BTreeSet<&UserId> = state.users_at(tenant, text).collect();
            let by_address = UserId::of_address(text).filter(|_| owners == BTreeSet::from([&user]));
            by_address.or_else(|| Some(state.current_id(tenant, &user).clone()))
        }
    }
}

/// Fills in the user's name from the user directory if the token has none.
pub(crate) fn with_known_name(state: &State, user: User) -> User {
    let known = || state.person(&user.tenant, &user.id).map(|person| person.name.clone());
    let name = user.name.clone().or_else(known).filter(|name| !name.is_empty());
    User { name, ..user }
}

/// Adds the user to the directory, so that others can find them. A failure does not affect the request.
pub(crate) async fn remember(app: &App, user: &User) {
    // Keep the stored entry if the caller has no email address, as with an API key that acts as a user.
    let is_new = || app.directory().read_local().person(&user.tenant, &user.id).is_none();
    if user.is_member() && (user.email.is_some() || is_new()) {
        store(app, user).await;
    }
}

/// Like [`remember`], but also for a guest, and a user without an address loses the stored ones.
pub(crate) async fn store(app: &App, user: &User) {
    let state = app.directory().read_local();
    let known = state.person(&user.tenant, &user.id);
    // A role with consequences changes when a token is authenticated, where an outdated session can be told apart.
    let has_consequences = |known: &&Person| {
        known.user_type != user.user_type
            && (user.is_admin() || known.user_type.as_deref() == Some(ADMIN) || state.policy(&user.tenant).is_some())
    };
    let person = Person {
        tenant: user.tenant.clone(),
        id: user.id.clone(),
        name: with_known_name(&state, user.clone()).name.unwrap_or_default(),
        email: user.email.clone(),
        other_emails: user.stored_other_emails(&state),
        user_type: known.filter(has_consequences).map_or(&user.user_type, |known| &known.user_type).clone(),
        image: user.picture.clone(),
        seen_at: Timestamp::default(),
    };
    if known.is_some_and(|known| Person { seen_at: person.seen_at, ..known.clone() } == person) {
        return;
    }
    if let Err(error) = app.directory().propose(None, Command::UpdatePerson(Arc::new(person))).await {
        tracing::debug!(%error, "the user could not be added to the directory");
    }
}

/// Stores the role of an administrator who makes a secret, so that a later token with another role counts as a demotion.
pub(crate) async fn remember_maker(app: &App, maker: &SignedInUser) {
    if maker.audit_context().actor.key.is_none() {
        remember(app, maker).await;
    }
}

/// Reads the query, whether to exclude members, the maximum number of results, and the user types.
pub(crate) fn read_body(fields: &mut Fields<'_>) -> Option<(String, bool, u64, Vec<String>)> {
    fields.about(
        "query",
        "Words or word prefixes of the name or email address. Case, accents, vowel marks and the kind of apostrophe \
         are ignored.",
    );
    fields.about("exclude_current_participants", "Omit people who already belong to the meeting.");
    fields.about("limit", "The maximum number of users.");
    fields.about("user_types", "Only users of these types.");
    let query = fields.text("query", 2..=500);
    let exclude_members = fields.boolean("exclude_current_participants").unwrap_or(true);
    let limit = fields.integer("limit", 1..=50).unwrap_or(10);
    let types = fields.texts("user_types", 50, 1..=100).unwrap_or_default();
    fields.require("query", query).map(|query| (query, exclude_members, limit, types))
}
