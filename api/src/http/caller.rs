//! Extractors for the caller of a request, who is identified by the `Authorization` header, and for the ids in the
//! path.

use std::convert::Infallible;
use std::ops::Deref;
use std::str::FromStr;
use std::sync::Arc;

use axum::extract::{FromRequestParts, Path};
use axum::http::header::AUTHORIZATION;
use axum::http::request::Parts;
use axum::http::{HeaderMap, Method, StatusCode};
use plenary_directory::model::{IdempotencyKey, KeyId, MeetingId, ParticipantId, TenantId, UserId};
use plenary_directory::state::{Rejection, State};
use uuid::Uuid;

use super::endpoint::LimitedAction;
use super::envelope::{CountedAction, IDEMPOTENCY_KEY, RequestContext, short_hash};
use super::link_token::LinkedCaller;
use super::origin::cookie_token;
use super::problem::{Code, Problem};
use super::provider_ids;
use crate::app::App;
use crate::auth::audit::{Actor, AuditContext};
use crate::auth::credential::Credential;
use crate::auth::join_link::is_link_token;
use crate::auth::request_key::RequestKey;
use crate::auth::{DEFAULT_TENANT, TokenError, User, VerifiedToken, parse_key, verify_key};
use crate::client_address::ClientAddress;
use crate::input::{self, address};
use crate::limits::rate::Quota;

/// The person or application on whose behalf a request is carried out.
#[derive(Debug)]
pub(crate) struct Requester {
    tenant: TenantId,
    /// The data for the audit trail.
    actor: Actor,
    request: Option<RepeatableRequest>,
    /// Whether the requester may learn names from the user directory, which guests and room tokens may not.
    pub(crate) reads_directory: bool,
}

/// A request with an `Idempotency-Key`.
#[derive(Debug)]
struct RepeatableRequest {
    /// The hash of the `Idempotency-Key` and its sender.
    name: u128,
    /// Holds the hash of the request's content.
    context: RequestContext,
    /// The key that protects both hashes; `None` if the cluster stores plain hashes.
    key: Option<RequestKey>,
}

impl Requester {
    /// Creates the requester. Idempotency keys are scoped to the tenant and to the caller's `id`.
    pub(crate) fn new(app: &App, tenant: TenantId, actor: Actor, id: &str, parts: &Parts) -> Result<Self, Problem> {
        let request = hash_idempotency_key(&parts.headers, tenant.as_str(), id)?
            .zip(parts.extensions.get::<RequestContext>().cloned());
        let request = request.map(|(name, context)| {
            let key = app.request_key.for_request(&app.directory().read_local(), name);
            RepeatableRequest { name, context, key }
        });
        Ok(Self { tenant, actor, request, reads_directory: false })
    }

    /// The data that the audit trail stores about the request.
    pub(crate) fn audit_context(&self) -> AuditContext<'_> {
        AuditContext { tenant: &self.tenant, actor: &self.actor, request: self.request() }
    }

    /// Like [`Self::audit_context`], for requests that propose several commands. Each `part` gets its own idempotency
    /// key; otherwise all commands after the first would be skipped as retries.
    pub(crate) fn audit_context_of_part(&self, part: u128) -> AuditContext<'_> {
        let request = self.request().map(|key| IdempotencyKey { name: key.name.wrapping_add(part), ..key });
        AuditContext { request, ..self.audit_context() }
    }

    /// Whether this request, or at least its first command, was carried out before with the same `Idempotency-Key`.
    pub(crate) fn is_repeated(&self, state: &State) -> bool {
        self.request().is_some_and(|key| state.knows_request(key.name))
    }

    /// The id of the record that this request created, if it was carried out before with the same `Idempotency-Key`.
    pub(crate) fn created_id(&self, state: &State) -> Option<Uuid> {
        state.created_by(&self.request()?)
    }

    /// Like [`Self::created_id`], for one of several commands.
    pub(crate) fn id_created_by_part(&self, state: &State, part: u128) -> Option<Uuid> {
        state.created_by(&self.audit_context_of_part(part).request?)
    }

    fn request(&self) -> Option<IdempotencyKey> {
        let RepeatableRequest { name, context, key } = self.request.as_ref()?;
        let plain = IdempotencyKey { name: *name, content: context.content_hash() };
        Some(key.as_ref().map_or(plain, |key| key.protect(plain)))
    }
}

/// Extracts the `Idempotency-Key` of a caller who may have no user token.
#[derive(Debug)]
pub(crate) struct GuestKey(Option<(u128, RequestContext)>);

impl GuestKey {
    /// The hashes of the request, once its body has been read. Guests are anonymous and may use the same key, so a
    /// request counts as a retry only if its content matches, too.
    pub(crate) fn request(&self, app: &App) -> Option<IdempotencyKey> {
        let (name, context) = self.0.as_ref()?;
        let content = context.content_hash();
        let plain = IdempotencyKey { name: short_hash(&[&name.to_be_bytes(), &content.to_be_bytes()]), content };
        let key = app.request_key.for_request(&app.directory().read_local(), plain.name);
        Some(key.map_or(plain, |key| key.protect(plain)))
    }
}

impl FromRequestParts<App> for GuestKey {
    type Rejection = Infallible;

    /// Ignores an invalid `Idempotency-Key`, since the header is optional for joining.
    async fn from_request_parts(parts: &mut Parts, _: &App) -> Result<Self, Infallible> {
        let name = hash_idempotency_key(&parts.headers, "", "guest").unwrap_or_default();
        Ok(Self(name.zip(parts.extensions.get::<RequestContext>().cloned())))
    }
}

/// A user with a valid token or API key.
#[derive(Debug)]
pub(crate) struct SignedInUser {
    user: User,
    pub(crate) requester: Requester,
}

impl Deref for SignedInUser {
    type Target = User;

    fn deref(&self) -> &User {
        &self.user
    }
}

impl SignedInUser {
    pub(super) async fn new(app: &App, user: User, key: Option<KeyId>, parts: &mut Parts) -> Result<Self, Problem> {
        let Ok(address) = ClientAddress::from_request_parts(parts, app).await;
        let actor = Actor { key, ..Actor::user(&user, address) };
        let requester = Requester::new(app, user.tenant.clone(), actor, user.id.as_str(), parts)?;
        Ok(Self { requester: Requester { reads_directory: user.is_member(), ..requester }, user })
    }

    /// Signs in a host who is in a meeting and sent their room token instead of a user token.
    pub(crate) async fn by_room_token(app: &App, user: User, parts: &mut Parts) -> Result<Self, Problem> {
        count_request(app, &quota_key(&user), parts)?;
        Self::new(app, user, None, parts).await
    }

    /// See [`Requester::audit_context`].
    pub(crate) fn audit_context(&self) -> AuditContext<'_> {
        self.requester.audit_context()
    }

    /// See [`Requester::created_id`].
    pub(crate) fn created_id(&self, state: &State) -> Option<Uuid> {
        self.requester.created_id(state)
    }

    pub(crate) fn into_parts(self) -> (User, Requester) {
        (self.user, self.requester)
    }
}

/// Extracts the user. A token is required.
#[derive(Debug)]
pub(crate) struct Caller(pub(crate) SignedInUser);

/// Extracts the user, who must be an administrator.
#[derive(Debug)]
pub(crate) struct Admin(pub(crate) SignedInUser);

/// Extracts the user, who must be a cluster administrator: an administrator of the default tenant. Their actions affect
/// all tenants.
#[derive(Debug)]
pub(crate) struct ClusterAdmin(pub(crate) SignedInUser);

/// Extracts the user if there is a token. An invalid token is an error.
#[derive(Debug)]
pub(crate) struct MaybeCaller(pub(crate) Option<User>);

/// Extracts the meeting id from the path. A malformed id counts as an unknown meeting.
#[derive(Debug, Clone, Copy)]
pub(crate) struct MeetingPath(pub(crate) MeetingId);

/// Extracts the meeting id and the participant id from the path. Malformed ids count as unknown.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ParticipantPath(pub(crate) MeetingId, pub(crate) ParticipantId);

/// Extracts the id that follows the meeting id in the path, such as a poll id. `None` if it is malformed.
#[derive(Debug, Clone, Copy)]
pub(crate) struct IdInMeeting<T>(pub(crate) Option<T>);

/// The error for a token that is not a valid user token. Room tokens are often sent by mistake, so they get their own
/// message.
fn token_fault(app: &App, token: &str, error: TokenError) -> Problem {
    if app.tokens.verify_room(token).is_err() {
        return error.into();
    }
    let message = "a room token, which signalling and Socket.IO use, does not allow this request: send the request \
        over HTTP, with a user token or an API key";
    Problem::of_field(Code::InvalidToken, "Authorization", "invalid", message)
}

/// Returns the user of a token or API key that has not ended.
async fn identify(app: &App, text: &str, method: &Method, address: ClientAddress) -> Result<User, Problem> {
    if let Some((id, secret)) = parse_key(text) {
        return user_of_key(app, id, secret, address).await;
    }
    let user = user_of_token(app, text, address).await?;
    if !method.is_safe() {
        super::policy::record_role(app, text, &user).await;
    }
    Ok(user)
}

pub(super) async fn user_of_token(app: &App, text: &str, address: ClientAddress) -> Result<User, Problem> {
    let now = app.services.clock.now();
    let user = match app.tokens.authenticate(text).await.map_err(|error| token_fault(app, text, error))? {
        VerifiedToken::User(mut mapped) => {
            let state = app.directory().read_local();
            mapped.user = normalised(&state, mapped.user);
            mapped.settle(&state)
        }
        VerifiedToken::Provider(mut mapped, provider) => {
            let state = app.directory().read_local();
            mapped.user = provider_ids::escaped(app, &state, &provider, normalised(&state, mapped.user))
                .ok_or(TokenError::Invalid)?;
            let user = mapped.settle(&state);
            provider_ids::check_token(app, &provider, &user, address).await.map(|()| user)?
        }
        VerifiedToken::Session(user, token, session) => {
            let state = state_at(app, token.revision, address).await?;
            Credential::ProviderSession(&user, &token, session).check(&state, now)?;
            return Ok(user);
        }
        VerifiedToken::Account(token, session) => {
            let state = state_at(app, token.password_revision, address).await?;
            Credential::AccountSession(&token, session).check(&state, now)?;
            return Ok(state.account(&token.tenant, &token.id).ok_or(TokenError::Invalid)?.into());
        }
    };
    Credential::UserToken(&user).check(&app.directory().read_local(), now)?;
    Ok(user)
}

async fn user_of_key(app: &App, id: KeyId, secret: &str, address: ClientAddress) -> Result<User, Problem> {
    let mut state = app.directory().read_local();
    // An unknown key may just have been created on another node.
    if state.key(id).is_none() {
        count_anonymous(app, address)?;
        state = app.directory().read_linearizable().await?;
    }
    let key = state.key(id).ok_or(TokenError::Invalid)?;
    let user = verify_key(key, secret)?;
    Credential::ApiKey(key).check(&state, app.services.clock.now())?;
    Ok(user)
}

/// Brings the email address and the ids from an issuer's token into the form in which the cluster stores them.
pub(crate) fn normalised(state: &State, user: User) -> User {
    let email = user.email.as_deref().map(address::canonical).filter(|email| !email.is_empty());
    without_padding(state, User { email, ..user })
}

/// Returns a state that includes the revision at which a token was issued, since this node may lag behind. If the
/// cluster has not reached that revision either, it was restored from an earlier backup, and the token is invalid.
pub(super) async fn state_at(app: &App, revision: u64, address: ClientAddress) -> Result<Arc<State>, Problem> {
    let mut state = app.directory().read_local();
    if state.revision() < revision {
        count_anonymous(app, address)?;
        state = app.directory().read_linearizable().await?;
    }
    if state.revision() < revision { Err(TokenError::Invalid.into()) } else { Ok(state) }
}

/// Trims the tenant and user ids from a token, since fixed-width database columns pad them with spaces. A padded id
/// that this cluster already knows is left unchanged.
fn without_padding(state: &State, user: User) -> User {
    let User { id, tenant, .. } = &user;
    let tenant = Some(tenant.as_str().trim()).filter(|short| *short != tenant.as_str() && !state.has_people(tenant));
    let tenant = tenant.and_then(|short| short.parse().ok()).unwrap_or_else(|| user.tenant.clone());
    let id = Some(id.as_str().trim()).filter(|short| *short != id.as_str() && state.person(&tenant, id).is_none());
    let id = id.and_then(UserId::from_untrusted).unwrap_or_else(|| user.id.clone());
    User { id, tenant, ..user }
}

/// Returns the user of the web client's cookie. Browsers send the cookie automatically, so an invalid one is ignored.
async fn user_of_cookie(app: &App, parts: &Parts, address: ClientAddress) -> Result<Option<User>, Problem> {
    let Some(token) = cookie_token(parts) else { return Ok(None) };
    match identify(app, token, &parts.method, address).await {
        Ok(user) => count_request(app, &quota_key(&user), parts).map(|()| Some(user)),
        Err(problem) if problem.code.status() == StatusCode::UNAUTHORIZED => Ok(None),
        Err(problem) => Err(problem),
    }
}

/// The error for requests without a token.
pub(crate) fn token_required() -> Problem {
    let message = "authentication is required: send a user token as `Authorization: Bearer <token>`";
    Problem::of_field(Code::AuthenticationRequired, "Authorization", "required", message)
}

/// Returns the token in the `Authorization` header. Some clients send whatever the user typed into a header field, so a
/// missing or repeated `Bearer` prefix is accepted. An empty value counts as no token.
pub(crate) fn bearer_token(parts: &Parts) -> Result<Option<&str>, Problem> {
    let Some(value) = parts.headers.get(AUTHORIZATION) else { return Ok(None) };
    let is_scheme = |word: &&str| word.eq_ignore_ascii_case("bearer");
    // Tokens are long, and searching for one character is much quicker than testing each for white space.
    let words = value.to_str().unwrap_or("?").split(' ').flat_map(|word| word.split('\t'));
    let mut words = words.filter(|word| !word.is_empty()).skip_while(is_scheme);
    match (words.next(), words.next()) {
        (Some(token), None) if token.starts_with(['"', '\'']) => {
            let message = "the token is in quotation marks: send `Authorization: Bearer <token>` without them";
            Err(Problem::of_field(Code::InvalidToken, "Authorization", "malformed", message))
        }
        (Some(token), None) if token != "?" => Ok(Some(token)),
        (None, _) => Ok(None),
        (Some(_), _) => {
            let message = "the `Authorization` header is malformed: send `Authorization: Bearer <token>`";
            Err(Problem::of_field(Code::InvalidToken, "Authorization", "malformed", message))
        }
    }
}

/// The user of a request, and the API key with which it was made.
async fn authenticate(app: &App, parts: &mut Parts) -> Result<(Option<User>, Option<KeyId>), Problem> {
    let Ok(address) = ClientAddress::from_request_parts(parts, app).await;
    let key_in = |token: &str| parse_key(token).map(|(id, _)| id);
    let Some(token) = bearer_token(parts)? else {
        let user = user_of_cookie(app, parts, address).await?;
        if user.is_none() {
            count_anonymous(app, address)?;
        }
        return Ok((user, cookie_token(parts).and_then(key_in)));
    };
    if is_link_token(token) {
        return Box::pin(LinkedCaller::from_request_parts(parts, app)).await.map(|caller| (Some(caller.1), None));
    }
    let (user, key) = (identify(app, token, &parts.method, address).await?, key_in(token));
    // Requests with API keys are not rate-limited, because one application can act for many people.
    if key.is_none() {
        count_request(app, &quota_key(&user), parts)?;
    }
    Ok((Some(user), key))
}

impl FromRequestParts<App> for MaybeCaller {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        authenticate(app, parts).await.map(|(user, _)| Self(user))
    }
}

/// Hashes the `Idempotency-Key` header (draft-ietf-httpapi-idempotency-key-header-07 §2).
fn hash_idempotency_key(headers: &HeaderMap, tenant: &str, id: &str) -> Result<Option<u128>, Problem> {
    let Some(value) = headers.get(IDEMPOTENCY_KEY) else { return Ok(None) };
    let name = value.to_str().ok().filter(|name| (1..=255).contains(&name.len())).ok_or_else(|| {
        let message = "`Idempotency-Key` must have 1 to 255 printable characters, such as a new UUID";
        Problem::of_field(Code::ValidationFailed, IDEMPOTENCY_KEY.as_str(), "malformed", message)
    })?;
    Ok(Some(short_hash(&[tenant, id, name].map(str::as_bytes))))
}

/// The key for a user's rate limits.
pub(super) fn quota_key(user: &User) -> String {
    format!("{} {}", user.tenant, user.id)
}

/// Charges an unauthenticated request to the rate limit, since it can trigger a linearizable read.
pub(crate) fn count_anonymous(app: &App, address: ClientAddress) -> Result<(), Problem> {
    let taken = app.quotas.anonymous_requests.take(app.services.clock.now(), &address.to_string());
    taken.transpose().map(drop).map_err(Problem::rate_limited)
}

/// Charges a request to its caller's rate limits.
pub(crate) fn count_request(app: &App, who: &str, parts: &Parts) -> Result<(), Problem> {
    let quotas = &app.quotas;
    let (now, context) = (app.services.clock.now(), parts.extensions.get::<RequestContext>());
    let take = |quota: &Quota| {
        let Some(taken) = quota.take(now, who) else { return Ok(()) };
        let (Ok(status) | Err(status)) = taken;
        if let Some(context) = context {
            context.set_quota(status);
        }
        taken.map(drop).map_err(Problem::rate_limited)
    };
    let action = parts.extensions.get::<LimitedAction>();
    if action == Some(&LimitedAction::Slide) {
        // Failures are not refunded, because no other limit counts them.
        return take(&quotas.slides);
    }
    take(&quotas.requests)?;
    if let Some(action) = action {
        take(action.quota(quotas))?;
        if let Some(context) = context {
            context.set_counted(CountedAction { action: *action, at: now, who: who.to_owned() });
        }
    }
    Ok(())
}

impl FromRequestParts<App> for Caller {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let (user, key) = authenticate(app, parts).await?;
        SignedInUser::new(app, user.ok_or_else(token_required)?, key, parts).await.map(Self)
    }
}

impl FromRequestParts<App> for Admin {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let Caller(user) = Caller::from_request_parts(parts, app).await?;
        if user.is_admin() {
            return Ok(Self(user));
        }
        let message = "only administrators can do this: use a token whose `user_type` is `admin`";
        Err(Problem::new(Code::AccessDenied, message))
    }
}

impl FromRequestParts<App> for ClusterAdmin {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let Admin(user) = Admin::from_request_parts(parts, app).await?;
        if user.tenant.as_str() == DEFAULT_TENANT {
            return Ok(Self(user));
        }
        let message = format!(
            "this affects all tenants: sign in as an administrator of the tenant `{DEFAULT_TENANT}`, or run the \
             `plenary` command on a node's machine"
        );
        Err(Problem::new(Code::AccessDenied, message))
    }
}

impl FromRequestParts<App> for MeetingPath {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        // The path can have more parameters after the meeting id.
        let texts = Path::<Vec<(String, String)>>::from_request_parts(parts, app).await;
        let Path(texts) = texts.map_err(|_| Problem::meeting_not_found())?;
        let (_, text) = texts.first().ok_or_else(Problem::meeting_not_found)?;
        let id = input::id(text).ok_or_else(Problem::meeting_not_found)?;
        Ok(Self(super::share_id::resolve(app, parts, id).await))
    }
}

impl<T: FromStr + Send> FromRequestParts<App> for IdInMeeting<T> {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Infallible> {
        let texts = Path::<Vec<(String, String)>>::from_request_parts(parts, app).await;
        Ok(Self(texts.ok().and_then(|Path(texts)| input::id(&texts.get(1)?.1))))
    }
}

impl FromRequestParts<App> for ParticipantPath {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let texts = Path::<(String, String)>::from_request_parts(parts, app).await;
        let Path((meeting, participant)) = texts.map_err(|_| Problem::meeting_not_found())?;
        let meeting = input::id(&meeting).ok_or_else(Problem::meeting_not_found)?;
        input::id(&participant).map(|id| Self(meeting, id)).ok_or_else(|| Rejection::ParticipantNotFound.into())
    }
}
