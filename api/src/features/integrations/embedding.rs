//! `/api/embedding`: the origins that may show a tenant's calls in a frame.

use std::collections::BTreeSet;

use axum::http::header::{ACCESS_CONTROL_ALLOW_ORIGIN, ORIGIN};
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use plenary_directory::state::{Command, IntegrationCommand};
use schemars::JsonSchema;
use serde::Serialize;
use url::Url;

use crate::app::App;
use crate::client_address::ClientAddress;
use crate::http::body::JsonObject;
use crate::http::caller::{Admin, MaybeCaller, MeetingPath};
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::framing;
use crate::http::problem::Problem;
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;

/// The origins go into a header of the call's page, and many proxies allow only 4 KiB for all headers.
const ORIGINS_MAX: usize = 20;
const ORIGIN_BYTES_MAX: usize = 128;

#[derive(Debug, Serialize, JsonSchema)]
struct Embedding {
    origins: Vec<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct EmbeddingCheck {
    allowed: bool,
}

pub(crate) fn endpoints() -> [Endpoint; 3] {
    [
        Endpoint::get("/api/embedding", "List the origins that may embed calls", Access::Admin, read),
        Endpoint::put("/api/embedding", "Set the origins that may embed calls", Access::Admin, update)
            .body(read_origins),
        Endpoint::get("/api/meeting/{meeting_id}/embedding", "Check whether I may embed a call", Access::Anyone, check)
            .description(
                "Answers for the request's `Origin`, since browsers don't tell a page why its frame is empty.",
            ),
    ]
}

async fn read(app: App, Admin(user): Admin, consistency: Consistency) -> Result<ApiResponse<Embedding>, Problem> {
    let state = consistency.state(&app).await?;
    Ok(ApiResponse::new(state.revision(), Embedding { origins: state.embedding_origins(&user.tenant).to_vec() }))
}

async fn update(app: App, Admin(user): Admin, body: JsonObject) -> Result<ApiResponse<Embedding>, Problem> {
    let origins = body.read(read_origins)?;
    let command = IntegrationCommand::SetOrigins { tenant: user.tenant.clone(), origins: origins.clone() };
    let written = app.propose(user.audit_context(), None, Command::Integration(command)).await?;
    Ok(ApiResponse::new(written.revision, Embedding { origins }).with_message("Origins saved"))
}

async fn check(
    app: App,
    MeetingPath(id): MeetingPath,
    _: MaybeCaller,
    address: ClientAddress,
    headers: HeaderMap,
) -> ([(HeaderName, HeaderValue); 1], Result<ApiResponse<EmbeddingCheck>, Problem>) {
    let origin = headers.get(ORIGIN).and_then(|origin| origin.to_str().ok()).unwrap_or_default();
    let data = framing::allows(&app, id, address, origin).await.map(|allowed| EmbeddingCheck { allowed });
    let for_all = [(ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"))];
    (for_all, data.map(|data| ApiResponse::new(app.directory().read_local().revision(), data)))
}

fn read_origins(fields: &mut Fields<'_>) -> Option<Vec<String>> {
    fields.about("origins", "The origins of the embedding pages, such as `https://app.example.org`.");
    let origins = fields.list("origins", ORIGINS_MAX, |fields, path, item| {
        let text = fields.text_at(path, item, &(1..=2_000))?;
        origin_in(&text).map_err(|fix| fields.add_error(path, "malformed", format!("`{text}` {fix}"))).ok()
    });
    fields.require("origins", origins).map(|all| BTreeSet::from_iter(all).into_iter().collect())
}

/// People also enter a host name, or paste the address of a page.
fn origin_in(text: &str) -> Result<String, &'static str> {
    let url = Url::parse(&if text.contains("://") { text.to_owned() } else { format!("https://{text}") });
    let origin = url.map(|url| url.origin().ascii_serialization()).unwrap_or_default();
    // URLs allow characters that have a meaning in a content security policy.
    let is_plain = origin.bytes().all(|byte| byte.is_ascii_alphanumeric() || b":/.-".contains(&byte));
    if !origin.starts_with("http") || !is_plain || origin.len() > ORIGIN_BYTES_MAX {
        return Err("is not an origin: list each site like https://app.example.org, without wildcards");
    }
    if origin.starts_with("http:") && !framing::is_loopback(&origin) {
        return Err("must begin with https://, because browsers give other pages no camera or microphone");
    }
    Ok(origin)
}
