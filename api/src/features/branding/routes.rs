//! `/api/branding`: administrators change the branding of their tenant, and everybody can read it.

use std::sync::Arc;

use axum::http::header::{CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::response::IntoResponse;
use plenary_directory::model::{Branding, MeetingId, TenantId};
use plenary_directory::state::Command;

use super::fields::{LOGO_TYPES, read_change};
use super::view::{BrandingView, version_of};
use crate::app::App;
use crate::auth::DEFAULT_TENANT;
use crate::client_address::ClientAddress;
use crate::http::body::JsonObject;
use crate::http::caller::{Admin, MaybeCaller, count_anonymous};
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::file::POLICY;
use crate::http::origin::Site;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, FileResponse};
use crate::http::revision::Consistency;
use crate::input;

pub(crate) fn endpoints() -> Vec<Endpoint> {
    const BRANDING: &str = "/api/branding";
    vec![
        Endpoint::get(BRANDING, "Get the branding of a tenant", Access::Anyone, read)
            .query(read_selection)
            .description("Without parameters, the tenant is the caller's, or the default one if there is no token."),
        Endpoint::patch(BRANDING, "Change the branding of my tenant", Access::Admin, update)
            .body(|fields| read_change(fields, Branding::default()))
            .description("Absent fields keep their values. `null` restores the product's name, colour or logo."),
        Endpoint::get("/api/branding/logo", "Get the logo of a tenant", Access::Anyone, logo)
            .query(read_logo_query)
            .media_types(LOGO_TYPES)
            .description("Use the `logo_url` of the branding, which browsers can cache."),
    ]
}

async fn read(
    app: App,
    MaybeCaller(user): MaybeCaller,
    site: Site,
    consistency: Consistency,
    query: Parameters,
) -> Result<ApiResponse<BrandingView>, Problem> {
    let (meeting, tenant) = parameters(query, |fields| Some(read_selection(fields)))?;
    let meeting = match meeting {
        Some(id) => Some(app.codes.behind_share(id).await),
        None => None,
    };
    let state = consistency.state(&app).await?;
    let of_meeting = meeting.and_then(|id| state.listed_meeting(id)).map(|meeting| meeting.tenant.clone());
    let tenant = of_meeting.or(tenant).or_else(|| user.map(|user| user.tenant)).unwrap_or_else(default_tenant);
    let branding = state.branding(&tenant).cloned().unwrap_or_default();
    Ok(ApiResponse::new(state.revision(), BrandingView::new(&app, &site, &tenant, branding)))
}

async fn update(
    app: App,
    Admin(admin): Admin,
    site: Site,
    body: JsonObject,
) -> Result<ApiResponse<BrandingView>, Problem> {
    let current = app.directory().read_linearizable().await?.branding(&admin.tenant).cloned().unwrap_or_default();
    let branding = body.read_update(|fields| Some(read_change(fields, current)))?;
    let command = Command::SetBranding { tenant: admin.tenant.clone(), branding: Arc::new(branding.clone()) };
    let written = app.propose(admin.audit_context(), None, command).await?;
    let data = BrandingView::new(&app, &site, &admin.tenant, branding);
    Ok(ApiResponse::new(written.revision, data).with_message("Branding updated"))
}

/// An SVG file can contain scripts. Browsers don't run them in an `img` element. If somebody opens the URL itself, the
/// file is downloaded, and the content security policy blocks scripts as well.
async fn logo(app: App, address: ClientAddress, query: Parameters) -> Result<FileResponse, Problem> {
    count_anonymous(&app, address)?;
    let (tenant, version) = parameters(query, |fields| Some(read_logo_query(fields)))?;
    let state = app.directory().read_local();
    let logo = state.branding(&tenant.unwrap_or_else(default_tenant)).and_then(|branding| branding.logo.as_ref());
    let missing = || Problem::new(Code::NotFound, "this tenant has no logo: use `logo_url` from GET /api/branding");
    let logo = logo.ok_or_else(missing)?;
    let is_current = version == Some(version_of(logo));
    Ok(FileResponse::new(logo_response(
        logo,
        if is_current { "public, max-age=31536000, immutable" } else { "no-store" },
    )))
}

pub(crate) fn logo_response(logo: &plenary_directory::model::Logo, caching: &str) -> axum::response::Response {
    let headers = [
        (CONTENT_TYPE, logo.media_type.as_str()),
        (CONTENT_DISPOSITION, "attachment"),
        (CONTENT_SECURITY_POLICY, POLICY),
        (CACHE_CONTROL, caching),
    ];
    (headers, logo.bytes.to_vec()).into_response()
}

fn default_tenant() -> TenantId {
    DEFAULT_TENANT.parse().expect("the default tenant has a printable name")
}

fn read_selection(fields: &mut Fields<'_>) -> (Option<MeetingId>, Option<TenantId>) {
    fields.about("meeting_id", "Selects the tenant of this meeting. An unknown meeting is ignored.");
    (fields.text("meeting_id", 1..=128).and_then(|id| input::id(&id)), read_tenant(fields))
}

fn read_logo_query(fields: &mut Fields<'_>) -> (Option<TenantId>, Option<String>) {
    fields.about("version", "The hash of the logo, as in `logo_url`.");
    (read_tenant(fields), fields.text("version", 1..=100))
}

fn read_tenant(fields: &mut Fields<'_>) -> Option<TenantId> {
    fields.about("campus_id", "Selects this tenant.");
    fields.text("campus_id", 1..=128)?.parse().ok()
}
