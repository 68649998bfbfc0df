//! `/api/usage`: the usage of the caller's tenant, of its users and of its meetings.

use std::fmt::{self, Display};
use std::str::FromStr;

use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use plenary_directory::model::{MeetingId, UserId};
use plenary_directory::state::Usage;

use super::view::{MeetingUsage, TenantUsage, UserUsage};
use crate::app::App;
use crate::http::caller::Admin;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::page::Page;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Paged};
use crate::http::revision::Consistency;

/// The default number of users or meetings on a page.
const DEFAULT_LIMIT: usize = 50;

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/usage", "Get the usage and the quotas of my tenant", Access::Admin, tenant),
        Endpoint::get("/api/usage/users", "List usage by user", Access::Admin, users).query(read_users).description(
            "Largest `bytes` first. A meeting counts towards the user who created it. A user whose usage changes \
            between two requests can be on both pages, or on neither.",
        ),
        Endpoint::get("/api/usage/meetings", "List usage by meeting", Access::Admin, meetings)
            .query(read_meetings)
            .description("Largest `bytes` first. Administrators can end and delete these meetings, but not read them."),
    ]
}

async fn tenant(app: App, Admin(admin): Admin, consistency: Consistency) -> Result<ApiResponse<TenantUsage>, Problem> {
    let state = consistency.state(&app).await?;
    Ok(ApiResponse::new(state.revision(), TenantUsage::new(&state, &admin.tenant)))
}

async fn users(
    app: App,
    Admin(admin): Admin,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<Vec<UserUsage>>, Problem> {
    let page = parameters(query, |fields| Some(read_users(fields)))?;
    let (state, tenant) = (consistency.state(&app).await?, admin.tenant.clone());
    let list = move || {
        let (found, next) = take(&page, |after, limit| state.largest_users(&tenant, after, limit));
        let data: Vec<_> =
            found.into_iter().map(|(user, usage)| UserUsage::new(&state, &tenant, user, usage)).collect();
        ApiResponse::new(state.revision(), data).with_next_cursor(next)
    };
    Ok(app.background.run(list).await?)
}

async fn meetings(
    app: App,
    Admin(admin): Admin,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<Vec<MeetingUsage>>, Problem> {
    let (creator, page) = parameters(query, |fields| Some(read_meetings(fields)))?;
    let (state, tenant) = (consistency.state(&app).await?, admin.tenant.clone());
    let list = move || {
        let (found, next) = take(&page, |after, limit| state.largest_meetings(&tenant, creator.as_ref(), after, limit));
        let view = |(id, usage)| Some(MeetingUsage::new(&state, &*state.listed_meeting(id)?, usage));
        let data: Vec<_> = found.into_iter().filter_map(view).collect();
        ApiResponse::new(state.revision(), data).with_next_cursor(next)
    };
    Ok(app.background.run(list).await?)
}

fn read_users(fields: &mut Fields<'_>) -> Page<Cursor<UserId>> {
    Page::read(fields, DEFAULT_LIMIT)
}

fn read_meetings(fields: &mut Fields<'_>) -> (Option<UserId>, Page<Cursor<MeetingId>>) {
    fields.about("user_id", "Only meetings that this user created.");
    let creator = fields.text("user_id", 1..=261).map(|name| name.parse().ok());
    if creator == Some(None) {
        fields.add_error("user_id", "unknown_value", "`user_id` must be a `user_id` from GET /api/usage/users");
    }
    (creator.flatten(), Page::read(fields, DEFAULT_LIMIT))
}

/// Takes a page from `largest`, which returns a limited number of items after a position. Also returns the next cursor.
fn take<Id: Clone + FromStr>(
    page: &Page<Cursor<Id>>,
    largest: impl FnOnce(Option<(u64, Id)>, usize) -> Vec<(Id, Usage)>,
) -> (Vec<(Id, Usage)>, Option<Cursor<Id>>) {
    // One more item shows whether there is another page.
    let found = largest(page.after().map(|after| (after.bytes, after.id.clone())), page.limit() + 1);
    page.take_from(found.into_iter(), |(id, usage)| Cursor { bytes: usage.bytes, id: id.clone() })
}

/// The position of an item in a list by size. The id is encoded, because a user id can have any character.
#[derive(Debug)]
struct Cursor<Id> {
    bytes: u64,
    id: Id,
}

impl<Id: Display> Display for Cursor<Id> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.bytes, BASE64_URL_SAFE_NO_PAD.encode(self.id.to_string()))
    }
}

impl<Id: FromStr> FromStr for Cursor<Id> {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (bytes, id) = text.split_once('.').ok_or(())?;
        let id = String::from_utf8(BASE64_URL_SAFE_NO_PAD.decode(id).map_err(drop)?).map_err(drop)?;
        Ok(Self { bytes: bytes.parse().map_err(drop)?, id: id.parse().map_err(drop)? })
    }
}
