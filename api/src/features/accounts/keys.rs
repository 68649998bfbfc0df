//! `/api/keys`: API keys for applications.

use std::sync::Arc;

use plenary_directory::model::{ApiKey, KeyId, LtiRegistration, Platform, Timestamp, UserId};
use plenary_directory::state::{Command, Rejection, State};
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use super::application::{Application, PlatformName};
use super::names::display_name;
use super::people;
use super::view::{ApiKeyView, CreatedApiKey};
use crate::app::App;
use crate::http::body::JsonObject;
use crate::http::caller::Admin;
use crate::http::fields::{Fields, Protective};
use crate::http::origin::Site;
use crate::http::page::Page;
use crate::http::path::Path;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Created, MessageResponse, Paged};
use crate::http::revision::Consistency;
use crate::{auth, input};

/// The request body of a new key.
pub(crate) struct NewKey {
    name: String,
    user: Option<UserId>,
    user_type: Option<String>,
    expires_at: Option<Timestamp>,
    application: Option<Application>,
}

/// An API key in a list, with the names of the users that it refers to.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ListedApiKey {
    #[serde(flatten)]
    key: ApiKeyView,
    user_name: Option<String>,
    creator_name: Option<String>,
}

impl ListedApiKey {
    fn new(state: &State, key: &ApiKey) -> Self {
        let name = |user: &UserId| display_name(state, &key.tenant, user);
        Self {
            key: ApiKeyView::new(key),
            user_name: name(&key.user),
            creator_name: key.created_by.as_ref().and_then(name),
        }
    }
}

/// `POST`: creates an API key. Its secret appears only in this response.
pub(crate) async fn create(
    app: App,
    Admin(user): Admin,
    site: Site,
    body: JsonObject,
) -> Result<Created<ApiResponse<CreatedApiKey>>, Problem> {
    let NewKey { name, user: mut who, user_type, expires_at, application } = body.read(read_body)?;
    let id = KeyId::from_uuid(Uuid::now_v7());
    let (mut text, digest) = auth::mint_key(id).ok_or_else(Problem::internal)?;
    let mut platform = None;
    if let Some(mut application) = application {
        // Older nodes would let an issuer's tokens name the application and its users.
        if app.directory().read_local().cluster_version() < 5 {
            return Err(Rejection::NotSupportedYet.into());
        }
        application.complete(&app, &user.tenant, user_type.as_deref()).await?;
        who = Some(application.user);
        (platform, text) = match application.platform {
            Some(PlatformName::BigBlueButton) => {
                let secret = shared_secret()?;
                let sealed_secret = app.signing_secrets.protect_platform(id, &secret);
                let Application { trusts_user_ids, has_lasting_links, .. } = application;
                let doubts_user_ids = !trusts_user_ids;
                let stored =
                    Platform::BigBlueButton { sealed_secret, doubts_user_ids, trusts_user_ids, has_lasting_links };
                (Some(stored), secret)
            }
            Some(PlatformName::Lti) => {
                let is_pending = application.lti.as_ref().is_some_and(LtiRegistration::is_pending);
                let url = is_pending.then(|| site.link(&app, &format!("/lti/register?link={text}")));
                (application.lti.map(Platform::Lti), url.unwrap_or_default())
            }
            None => (None, text),
        };
    }
    // An older cluster can't store these choices, so the key asks for them again after the upgrade.
    match platform.as_mut().filter(|_| app.directory().read_local().cluster_version() < 7) {
        Some(Platform::BigBlueButton { trusts_user_ids, .. }) => *trusts_user_ids = false,
        Some(Platform::Lti(registration)) => registration.has_confirmed_roles = false,
        None => {}
    }
    let who = who.map_or_else(|| id.to_string().parse(), Ok).map_err(|_| Problem::internal())?;
    let created_at = Timestamp::default();
    let key = ApiKey {
        id,
        tenant: user.tenant.clone(),
        name,
        user: who,
        user_type,
        digest,
        created_at,
        expires_at,
        created_by: None,
        platform,
    };
    people::remember_maker(&app, &user).await;
    let written = app.propose(user.audit_context(), None, Command::CreateKey(Arc::new(key.clone()))).await?;
    let state = app.directory().read_local();
    if user.created_id(&state).is_some_and(|made| made != id.uuid()) {
        return Err(Problem::shown_once("the API key"));
    }
    // Fall back to the key as it was proposed, because the stored key may already have been revoked.
    let key = state.key(id).cloned().unwrap_or_else(|| ApiKey { created_at: state.now(), ..key });
    let data = CreatedApiKey { details: ApiKeyView::new(&key), key: text };
    let is_over = expires_at.is_some_and(|end| end <= app.services.clock.now());
    let message = if is_over {
        "Key created, but it can't be used: its `expires_at` is in the past"
    } else if key.platform.as_ref().is_some_and(Platform::needs_decision) {
        "Key created. Save it now: it can't be shown again. Whom it trusts needs a decision at cluster version 7"
    } else {
        "Key created. Save it now: it can't be shown again"
    };
    Ok(Created(ApiResponse::new(written.revision, data).with_message(message)))
}

/// A secret for BigBlueButton's API. It is hexadecimal, so that no command line takes it for an option.
fn shared_secret() -> Result<String, Problem> {
    let mut bytes = [0; 32];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|_| Problem::internal())?;
    Ok(bytes.iter().map(|byte| format!("{byte:02x}")).collect())
}

/// `GET`: lists the keys of the caller's tenant.
pub(crate) async fn list(
    app: App,
    Admin(user): Admin,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<Vec<ListedApiKey>>, Problem> {
    let page = parameters(query, |fields| Some(Page::read_or_all(fields)))?;
    let state = consistency.state(&app).await?;
    let (keys, next) = page.take_from(state.keys_after(&user.tenant, page.after().copied()), |key| key.id);
    let keys: Vec<_> = keys.into_iter().map(|key| ListedApiKey::new(&state, key)).collect();
    Ok(ApiResponse::new(state.revision(), keys).with_next_cursor(next))
}

/// `DELETE`: revokes a key. Each node rejects the key as soon as it has applied the command.
pub(crate) async fn revoke(app: App, Admin(user): Admin, Path(id): Path<String>) -> Result<MessageResponse, Problem> {
    let key = input::id(&id).ok_or_else(|| Problem::from(Rejection::KeyNotFound))?;
    let written =
        app.propose(user.audit_context(), None, Command::RevokeKey { tenant: user.tenant.clone(), key }).await?;
    Ok(MessageResponse::new(written.revision, "Key revoked successfully"))
}

pub(crate) fn read_body(fields: &mut Fields<'_>) -> Option<NewKey> {
    fields.about("name", "The name of the application.");
    fields.about("user_id", "The user that the key acts as. Default: a new user for this key.");
    fields.about("expires_at", "When the key expires.");
    let name = fields.text("name", 1..=100);
    let user = people::user_id(fields);
    let user_type = people::user_type(fields);
    let expires_at = fields.protective(Protective::EXPIRES_AT, Fields::time);
    let application = Application::read(fields, user.as_ref(), user_type.as_deref());
    fields.require("name", name).map(|name| NewKey { name, user, user_type, expires_at, application })
}
