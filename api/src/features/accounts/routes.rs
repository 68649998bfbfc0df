//! `/api/accounts`: the accounts of the cluster.

use plenary_directory::model::{KeyId, UserId};

use super::view::AccountView;
use super::{guest, import, invitations, keys, people, platform_trust, sign_in, users};
use crate::app::App;
use crate::auth::Action;
use crate::http::caller::Admin;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::page::Page;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Paged};
use crate::http::revision::Consistency;

const SEARCH_DESCRIPTION: &str = "Searches the known users of the caller's tenant: those with an account on this \
    cluster, and those who have created or joined a meeting with a user token. People who have been invited to create \
    an account are found too, with the `id` `mailto:` followed by their address. Each word of `query` must be a prefix \
    of a word in the user's name or email address. Users of an identity provider who have never joined a meeting are \
    not found, but can be added by `user_id` or email address. Guests are never found and can't search.";

const PAGINATION_DESCRIPTION: &str =
    "Returns all items, or at most `limit`; pass `next_cursor` as `cursor` to get the next page.";

/// The account endpoints. Guest sign-in is available only if `guest_tokens` is set.
pub(crate) fn endpoints(guest_tokens: bool) -> Vec<Endpoint> {
    const KEYS: &str = "/api/keys";
    const INVITATIONS: &str = "/api/auth/invitations";
    let mut all = vec![
        Endpoint::post(
            "/api/meeting/{meeting_id}/search-users",
            "Search for users to add",
            Access::Member(Action::InvitePeople),
            people::search,
        )
        .body(people::read_body)
        .description(SEARCH_DESCRIPTION),
        Endpoint::get("/api/people", "Search for users", Access::User, people::list)
            .query(people::read_query)
            .description("Like `POST …/search-users`, but without a meeting."),
        Endpoint::post(KEYS, "Create an API key", Access::Admin, keys::create)
            .body(keys::read_body)
            .description("Send the key like a token: `Authorization: Bearer …`. Only this response contains it."),
        Endpoint::get(KEYS, "List API keys", Access::Admin, keys::list)
            .query(Page::<KeyId>::read_or_all)
            .description(PAGINATION_DESCRIPTION),
        Endpoint::patch("/api/keys/{key_id}", "Change whom a platform trusts", Access::Admin, platform_trust::update)
            .body(platform_trust::read_body)
            .description("For the key of a learning platform. It applies to later joins and launches."),
        Endpoint::delete("/api/keys/{key_id}", "Revoke an API key", Access::Admin, keys::revoke),
        Endpoint::post("/api/auth/password", "Change my password", Access::User, sign_in::change_password)
            .body(sign_in::read_passwords)
            .description("Revokes all tokens of the account and returns a new one."),
        Endpoint::post("/api/auth/accept", "Accept an invitation", Access::Anyone, invitations::accept)
            .body(invitations::read_acceptance)
            .description(
                "Creates an account and signs in. `invitation` is the part after `#` in the invitation link, or the \
                 whole link. `email` can be omitted if the invitation has an address.",
            ),
        Endpoint::post(INVITATIONS, "Invite a person to create an account", Access::Admin, invitations::create)
            .body(invitations::read_body)
            .description(
                "The response has the link. It works once, and expires after a week unless `expires_at` is set.",
            ),
        import::endpoint(),
        Endpoint::post("/api/auth/invitation", "Read an invitation", Access::Anyone, invitations::preview)
            .body(invitations::read_secret)
            .description("Returns the name and the address of the invited person. The invitation stays valid."),
        Endpoint::get(INVITATIONS, "List open invitations", Access::Admin, invitations::list),
        Endpoint::delete(
            "/api/auth/invitations/{invitation_id}",
            "Revoke an invitation",
            Access::Admin,
            invitations::revoke,
        ),
        Endpoint::get("/api/accounts", "List accounts", Access::Admin, list).query(read_page),
        Endpoint::get("/api/users", "List or search users", Access::Admin, users::list)
            .query(users::read_query)
            .description(
                "Lists the accounts, and the people who have signed in through an identity provider, by name. A \
                 search also finds guests and the users of applications, while data about them is stored.",
            ),
        Endpoint::patch("/api/accounts/{user_id}", "Change the type of a user", Access::Admin, users::update)
            .body(users::read_change)
            .description(
                "Applies immediately, also to existing tokens. The last account of an administrator can't be changed. \
                 Users of an identity provider get their type from its claims.",
            ),
    ];
    if guest_tokens {
        let sign_in = Endpoint::post(guest::PATH, "Get a user token as a guest", Access::Anyone, guest::sign_in);
        all.push(sign_in.body(guest::read_name));
    }
    all
}

/// `GET`: lists the accounts of the caller's tenant, ordered by id.
async fn list(
    app: App,
    Admin(user): Admin,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<Vec<AccountView>>, Problem> {
    let page = parameters(query, |fields| Some(read_page(fields)))?;
    let state = consistency.state(&app).await?;
    let accounts = state.accounts_after(&user.tenant, page.after());
    let (accounts, next) = page.take_from(accounts, |one| one.id.clone());
    let data: Vec<_> = accounts.into_iter().map(AccountView::new).collect();
    Ok(ApiResponse::new(state.revision(), data).with_next_cursor(next))
}

fn read_page(fields: &mut Fields<'_>) -> Page<UserId> {
    Page::read(fields, 50)
}
