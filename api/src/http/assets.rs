//! Serves the web client, which is embedded in the binary, with its security headers, and the client library.

use std::borrow::Cow;

use aws_lc_rs::digest::{SHA256, digest};
use axum::Router;
use axum::http::header::{
    ACCESS_CONTROL_ALLOW_ORIGIN, CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_ENCODING, CONTENT_SECURITY_POLICY,
    CONTENT_TYPE, ETAG, IF_NONE_MATCH, LOCATION, REFERRER_POLICY, VARY, X_CONTENT_TYPE_OPTIONS, X_FRAME_OPTIONS,
};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use plenary_directory::model::{Right, TenantId};
use rust_embed::EmbeddedFile;

use super::compression;
use super::entity_tag::Condition;
use super::framing;
use super::manifest::manifest;
use super::origin::{is_forwarded_from_https, node_origins};
use super::path::Path;
use super::problem::{Code, Problem};
use super::starting;
use crate::app::App;
use crate::auth::DEFAULT_TENANT;
use crate::client_address::ClientAddress;
use crate::input::path::page_for;
use crate::web_client::files;

/// The content security policy of the web client: resources from this origin only, no inline code, no framing.
/// [`client_policy`] adds the nodes. `'self'` includes the WebSocket of the same origin (CSP 3 §6.7.2.8).
/// `'wasm-unsafe-eval'` allows WebAssembly, which backgrounds and noise suppression need, but not `eval`.
const POLICY: &str = "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'; connect-src 'self'; \
    img-src 'self' data: blob:; media-src 'self' blob:; worker-src 'self' blob:; object-src 'none'; base-uri 'none'; \
    form-action 'none'; frame-ancestors 'none'";

/// A worker follows the policy that comes with its script, not the page's. Browsers ignore it on other scripts.
const WORKER_POLICY: &str = "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'";

/// The API documentation page needs inline styles, because its component sets `style` attributes.
const DOCS_POLICY: &str = "default-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; object-src 'none'; \
    base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

/// hls.js plays from a `blob:` URL, and starts its worker from one. Any site may frame the watch page.
const WATCH_POLICY: &str = "default-src 'self'; img-src 'self' data:; media-src 'self' blob:; worker-src 'self' blob:; \
    object-src 'none'; base-uri 'none'; form-action 'none'";

/// Only this origin can use the camera, the microphone and screen capture. The wake lock, picture-in-picture and the
/// choice of the speaker are allowed by default.
const PERMISSIONS: &str = "camera=(self), microphone=(self), display-capture=(self), geolocation=(), usb=()";

/// File names under `/assets` contain a hash of the content, so they can be cached forever.
const FOREVER: &str = "public, max-age=31536000, immutable";

/// Browsers revalidate pages on each visit, so that a new version appears immediately.
const REVALIDATE: &str = "no-cache";

/// The file name of the library's npm package, as `npm pack` writes it.
const PACKAGE: &str = concat!("plenary-client-", env!("CARGO_PKG_VERSION"), ".tgz");

/// The routes of the pages and files.
#[expect(clippy::disallowed_methods, reason = "public: the pages contain no data")]
pub(crate) fn routes() -> Router<App> {
    let docs = get(async |app: App, headers: HeaderMap| page(&app, &headers, "docs.html", DOCS_POLICY));
    Router::new()
        .route("/", get(client))
        .route("/m/{meeting_id}", get(call))
        .route("/m/{meeting_id}/recordings", get(client))
        .route("/m/{meeting_id}/recordings/{recording_id}", get(client))
        .route("/m/{meeting_id}/details", get(client))
        .route("/m/{meeting_id}/edit", get(client))
        .route("/m/{meeting_id}/recap", get(client))
        .route("/past", get(client))
        .route("/recordings", get(client))
        .route("/schedule", get(client))
        .route("/account", get(client))
        .route("/admin", get(client))
        .route("/admin/{section}", get(client))
        .route("/login", get(client))
        .route("/reset", get(client))
        .route("/lti", get(lti))
        .route("/lti/login", get(lti))
        .route("/webhooks", get(client))
        .route("/invite/", get(client))
        // Links created by version 0.1 have the secret in the path.
        .route("/invite/{secret}", get(client))
        .route("/docs", docs)
        .route("/favicon.svg", get(async |headers: HeaderMap| file(&headers, "favicon.svg", REVALIDATE)))
        .route("/manifest.webmanifest", get(manifest))
        .route(
            "/assets/{*path}",
            get(async |headers: HeaderMap, Path(path): Path<String>| {
                // A watch page in a sandboxed frame has no origin, so it loads its scripts with CORS.
                file(&headers, &format!("assets/{path}"), FOREVER)
                    .map(|file| ([(ACCESS_CONTROL_ALLOW_ORIGIN, "*")], file))
            }),
        )
        .route("/client/{file}", get(async |headers: HeaderMap, Path(name): Path<String>| library(&headers, &name)))
}

/// Serves the web client's page, or redirects a malformed URL to the intended one.
async fn client(app: App, address: ClientAddress, uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    if let Some(redirect) = redirect(&uri) {
        return Ok(redirect);
    }
    // Serve an error page if this node can't serve meetings right now. A reload may reach another node.
    match starting::lasting_problem(&app).await {
        Some(problem) => Ok(starting::page(&problem)),
        None => page(&app, &headers, "index.html", &client_policy(&app, address, &headers)),
    }
}

/// Like [`client`], for the page of a call, which the tenant's allowed origins may frame.
async fn call(app: App, address: ClientAddress, uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    let ancestors = match uri.path().rsplit('/').next().and_then(|id| id.parse().ok()) {
        Some(meeting) => framing::ancestors(&app, meeting, address).await.unwrap_or_default(),
        None => Vec::new(),
    };
    framing::allow(client(app, address, uri, headers).await?, &ancestors.join(" "))
}

/// Any platform may frame the pages of an LTI launch, because in a frame they only offer a new window or choose a link.
/// The launch is posted to the window, and the choice to the platform.
async fn lti(app: App, address: ClientAddress, uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    let mut page = framing::allow(client(app, address, uri, headers).await?, "*")?;
    if let Some(policy) = page.headers_mut().get_mut(CONTENT_SECURITY_POLICY) {
        let changed = policy.to_str().unwrap_or_default().replacen("form-action 'none'", "form-action *", 1);
        *policy = changed.parse().map_err(|_| Problem::internal())?;
    }
    Ok(page)
}

/// A content security policy that lets the web client connect to all nodes, since a call can fail over to any of them.
fn client_policy(app: &App, address: ClientAddress, headers: &HeaderMap) -> String {
    let is_secure = is_forwarded_from_https(headers);
    // Pages loaded over HTTPS can't connect to plain HTTP URLs.
    let usable = node_origins(app, address).into_iter().filter(|origin| !is_secure || origin.starts_with("https:"));
    let nodes: String = usable.map(|origin| format!(" {origin} {}", origin.replacen("http", "ws", 1))).collect();
    POLICY.replacen("connect-src 'self'", &format!("connect-src 'self'{nodes}"), 1)
}

/// Redirects a page URL that has an extra slash or was pasted with surrounding characters.
pub(crate) fn redirect(uri: &Uri) -> Option<Response> {
    let location = HeaderValue::from_str(&page_for(uri)?).ok()?;
    Some((StatusCode::PERMANENT_REDIRECT, [(LOCATION, location)]).into_response())
}

/// A search-and-replace pair that adds `data-warm-standby` to the web client's root element.
const WITH_WARM_STANDBY: (&str, &str) = ("id=\"app\"", "id=\"app\" data-warm-standby");

/// Likewise adds `data-guests` to the body, which says that people without an account can start meetings.
const WITH_GUESTS: (&str, &str) = ("<body", "<body data-guests");

/// Likewise adds `data-no-encryption`, which says that their meetings can't be end-to-end encrypted.
const WITHOUT_ENCRYPTION: (&str, &str) = ("<body", "<body data-no-encryption");

/// Whether the policy gives a right to the users of `POST /api/auth/guest`, who belong to the default tenant.
fn guests_have(app: &App, right: Right) -> bool {
    DEFAULT_TENANT.parse::<TenantId>().is_ok_and(|tenant| app.directory().read_local().has_right(&tenant, None, right))
}

/// Returns a page, with the site's path prefixed to the URLs of its links, scripts and styles.
fn page(app: &App, headers: &HeaderMap, name: &str, policy: &str) -> Result<Response, Problem> {
    let EmbeddedFile { data, metadata } = find(name)?;
    let root = format!("=\"{}/", app.path_prefix.replace('&', "&amp;"));
    let mut html = String::from_utf8_lossy(&data).replace("=\"/", &root);
    if app.settings.guest_tokens && guests_have(app, Right::CreateMeetings) {
        html = html.replace(WITH_GUESTS.0, WITH_GUESTS.1);
        if !guests_have(app, Right::Encrypt) {
            html = html.replace(WITHOUT_ENCRYPTION.0, WITHOUT_ENCRYPTION.1);
        }
    }
    if app.settings.warm_standby {
        html = html.replace(WITH_WARM_STANDBY.0, WITH_WARM_STANDBY.1);
    }
    let hash = digest(&SHA256, html.as_bytes());
    let mut response = respond(headers, hash.as_ref(), html.into_response(), metadata.mimetype(), REVALIDATE);
    let headers = response.headers_mut();
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_str(policy).map_err(|_| Problem::internal())?);
    headers.insert(HeaderName::from_static("permissions-policy"), HeaderValue::from_static(PERMISSIONS));
    Ok(response)
}

/// The page at `/live/SECRET`. Its URLs are relative, because a CDN may serve it under any path.
pub(crate) fn watch_page(headers: &HeaderMap) -> Result<Response, Problem> {
    let EmbeddedFile { data, metadata } = find("watch.html")?;
    let html = String::from_utf8_lossy(&data).replace("=\"/", "=\"../").into_response();
    let mut response = respond(headers, &metadata.sha256_hash(), html, metadata.mimetype(), "public, max-age=60");
    response.headers_mut().insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(WATCH_POLICY));
    Ok(response)
}

/// A file of the client library. Pages of other origins can import it, too.
///
/// Files that the web client has as well, such as models, are embedded only under `assets` (`client/build.sh`).
fn library(headers: &HeaderMap, name: &str) -> Result<Response, Problem> {
    let mut response = match name.rsplit_once('.') {
        Some((_, "tgz")) => package(headers, name)?,
        _ => file(headers, &format!("assets/{name}"), FOREVER)
            .or_else(|_| file(headers, &format!("client/{name}"), REVALIDATE))?,
    };
    response.headers_mut().insert(ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
    Ok(response)
}

/// The library's npm package, under the name with its version and as `package.tgz`.
fn package(headers: &HeaderMap, name: &str) -> Result<Response, Problem> {
    if ![PACKAGE, "package.tgz"].contains(&name) {
        let message = format!("this node has only {PACKAGE}: install that, and keep a copy of it in your project");
        return Err(Problem::new(Code::NotFound, message));
    }
    // The builds between two releases have the same version, so even that name can't be cached forever.
    let mut response = file(headers, "client/package.tgz", REVALIDATE)?;
    let disposition = HeaderValue::from_str(&format!("attachment; filename=\"{PACKAGE}\""));
    response.headers_mut().insert(CONTENT_DISPOSITION, disposition.map_err(|_| Problem::internal())?);
    Ok(response)
}

/// Returns a file, or a compressed copy that the build has made (`precompress.plugin.ts`). Each copy has its own `ETag`.
fn file(headers: &HeaderMap, path: &str, caching: &'static str) -> Result<Response, Problem> {
    let plain = find(path)?;
    let (coding, compressed) = compression::accepted(headers)
        .find_map(|(coding, ending)| Some((coding, files().get(&format!("{path}.{ending}"))?)))
        .unzip();
    let EmbeddedFile { data, metadata } = compressed.as_ref().unwrap_or(&plain);
    let mut full = data.clone().into_response();
    full.headers_mut().extend(coding.map(|coding| (CONTENT_ENCODING, HeaderValue::from_static(coding))));
    let mut response = respond(headers, &metadata.sha256_hash(), full, plain.metadata.mimetype(), caching);
    response.headers_mut().insert(VARY, HeaderValue::from_static("accept-encoding"));
    if plain.metadata.mimetype() == "text/javascript" {
        response.headers_mut().insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(WORKER_POLICY));
    }
    Ok(response)
}

/// The files (WOFF 2) of an embedded font, each with a subset of its glyphs.
pub(crate) fn font_files(name: &str) -> Vec<Cow<'static, [u8]>> {
    let start = format!("assets/{name}-");
    contents(|path| path.starts_with(&start) && path.ends_with(".woff2")).collect()
}

/// The translations of the emails, as JSON (`languages.plugin.ts`).
pub(crate) fn mail_translations() -> impl Iterator<Item = Cow<'static, [u8]>> {
    contents(|path| path.starts_with("mail/"))
}

fn contents(is_wanted: impl Fn(&str) -> bool) -> impl Iterator<Item = Cow<'static, [u8]>> {
    let paths = files().names().into_iter().filter(move |path| is_wanted(path));
    paths.filter_map(|path| files().get(&path)).map(|file| file.data)
}

fn find(path: &str) -> Result<EmbeddedFile, Problem> {
    files().get(path).ok_or_else(|| {
        let message = format!("the web client has no file {path}: reload the page to get the current version");
        Problem::new(Code::NotFound, message)
    })
}

/// Returns a file with its headers, or only the headers if the client's cached copy is current (RFC 9110 §13.1.2).
fn respond(headers: &HeaderMap, hash: &[u8], full: Response, kind: &str, caching: &'static str) -> Response {
    let tag: String = hash.iter().take(8).map(|byte| format!("{byte:02x}")).collect();
    let is_known = Condition::read(headers, &IF_NONE_MATCH).is_some_and(|known| known.includes(&tag));
    let mut response = if is_known { StatusCode::NOT_MODIFIED.into_response() } else { full };
    let (headers, tag) = (response.headers_mut(), format!("\"{tag}\""));
    for (name, value) in [(CONTENT_TYPE, kind), (CACHE_CONTROL, caching), (ETAG, &*tag)] {
        if let Ok(value) = HeaderValue::from_str(value) {
            headers.insert(name, value);
        }
    }
    response
}

/// Sets the security headers that every response has.
pub(crate) fn set_security_headers(headers: &mut HeaderMap) {
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(X_FRAME_OPTIONS, HeaderValue::from_static("DENY"));
    headers.insert(REFERRER_POLICY, HeaderValue::from_static("no-referrer"));
}
