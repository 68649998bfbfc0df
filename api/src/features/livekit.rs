//! `/api/livekit/keys`: administrators manage the keys with which applications sign LiveKit's access tokens.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use plenary_directory::model::{KeyId, LiveKitKey, Timestamp};
use plenary_directory::state::{Command, LIVEKIT_KEYS_MAX, LiveKitCommand, LiveKitRejection};
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use crate::app::App;
use crate::features::accounts::people;
use crate::http::body::JsonObject;
use crate::http::caller::Admin;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::{Fields, Protective};
use crate::http::path::Path;
use crate::http::problem::{Code, Problem};
use crate::http::response::{ApiResponse, Created, MessageResponse};
use crate::http::revision::Consistency;
use crate::input;

/// The number of random bytes in a secret.
const SECRET_BYTES: usize = 32;

/// A key for LiveKit's SDKs.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "LiveKitKey")]
pub(crate) struct KeyView {
    /// What LiveKit calls the API key.
    id: KeyId,
    name: String,
    created_at: Timestamp,
    /// Present, and `false`, if joins don't create rooms.
    #[serde(skip_serializing_if = "Option::is_none")]
    auto_create: Option<bool>,
}

/// A new key for LiveKit's SDKs.
#[derive(Debug, Serialize, JsonSchema)]
struct CreatedLiveKitKey {
    #[serde(flatten)]
    key: KeyView,
    /// What LiveKit calls the API secret. It is shown only once.
    secret: String,
}

impl KeyView {
    pub(crate) fn new(key: &LiveKitKey) -> Self {
        let auto_create = key.restricts_creation.then_some(false);
        Self { id: key.id, name: key.name.clone(), created_at: key.created_at, auto_create }
    }
}

pub(crate) fn endpoints() -> Vec<Endpoint> {
    const KEYS: &str = "/api/livekit/keys";
    vec![
        Endpoint::post(KEYS, "Create a key for LiveKit's SDKs", Access::Admin, create)
            .body(read_key)
            .description("Tokens signed with it can join and administer every meeting of the tenant."),
        Endpoint::get(KEYS, "List the keys for LiveKit's SDKs", Access::Admin, list),
        Endpoint::delete("/api/livekit/keys/{key_id}", "Revoke a key for LiveKit's SDKs", Access::Admin, revoke)
            .description("Its tokens stop working immediately, and its clients are disconnected within five minutes."),
    ]
}

async fn create(
    app: App,
    Admin(user): Admin,
    body: JsonObject,
) -> Result<Created<ApiResponse<CreatedLiveKitKey>>, Problem> {
    let (name, restricts_creation) = body.read(read_key)?;
    let mut bytes = [0; SECRET_BYTES];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|_| Problem::internal())?;
    let (id, secret) = (KeyId::from_uuid(Uuid::now_v7()), URL_SAFE_NO_PAD.encode(bytes));
    let (created_at, created_by) = (app.services.clock.now(), Some(user.id.clone()));
    let (tenant, plain_secret) = (user.tenant.clone(), secret.clone());
    let key =
        LiveKitKey { id, tenant, name, plain_secret, sealed_secret: None, created_at, created_by, restricts_creation };
    let key = app.signing_secrets.protect_key(&app.directory().read_local(), key);
    let command = Command::LiveKit(LiveKitCommand::CreateKey(key.clone()));
    people::remember_maker(&app, &user).await;
    let written = app.propose(user.audit_context(), None, command).await?;
    let state = app.directory().read_local();
    if user.created_id(&state).is_some_and(|made| made != id.uuid()) {
        return Err(Problem::shown_once("the secret"));
    }
    let data = CreatedLiveKitKey { key: KeyView::new(state.livekit_key(id).unwrap_or(&key)), secret };
    let message = "Key created. Save its secret now: it can't be shown again";
    Ok(Created(ApiResponse::new(written.revision, data).with_message(message)))
}

async fn list(app: App, Admin(user): Admin, consistency: Consistency) -> Result<ApiResponse<Vec<KeyView>>, Problem> {
    let state = consistency.state(&app).await?;
    let keys = state.livekit_keys().filter(|key| key.tenant == user.tenant).map(KeyView::new);
    Ok(ApiResponse::new(state.revision(), keys.collect()))
}

async fn revoke(app: App, Admin(user): Admin, Path(id): Path<String>) -> Result<MessageResponse, Problem> {
    let missing = || Problem::new(Code::NotFound, "there is no such key: take the `id` from GET /api/livekit/keys");
    let command = LiveKitCommand::RevokeKey { tenant: user.tenant.clone(), key: input::id(&id).ok_or_else(missing)? };
    let written = app.propose(user.audit_context(), None, Command::LiveKit(command)).await.map_err(Problem::from);
    let written = written.map_err(|problem| if problem.code == Code::NotFound { missing() } else { problem })?;
    Ok(MessageResponse::new(written.revision, "Key revoked successfully"))
}

/// Reads the name, and whether the key restricts the creation of rooms.
fn read_key(fields: &mut Fields<'_>) -> Option<(String, bool)> {
    fields.about("name", "The name of the application.");
    fields.about("auto_create", "Whether a join creates its room. If not, that needs `roomCreate`. Default: `true`.");
    let name = fields.text("name", 1..=100);
    let restricts_creation = fields.protective(Protective::when("auto_create", false), Fields::boolean) == Some(false);
    Some((fields.require("name", name)?, restricts_creation))
}

impl From<LiveKitRejection> for Problem {
    fn from(rejection: LiveKitRejection) -> Self {
        match rejection {
            LiveKitRejection::TooManyKeys => Self::of_limit(
                "livekit_keys",
                LIVEKIT_KEYS_MAX,
                format!("your organisation can have at most {LIVEKIT_KEYS_MAX} LiveKit keys: revoke some of them"),
            ),
        }
    }
}
