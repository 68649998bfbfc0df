//! An OpenID Connect provider in memory. It checks the client's secret, PKCE and the redirect URI, and accepts each code
//! once.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use aws_lc_rs::digest::{SHA256, digest};
use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};
use axum::http::{Request, Response};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use futures_util::future::BoxFuture;
use jsonwebtoken::{Algorithm, EncodingKey, Header, encode, get_current_timestamp};
use parking_lot::{Mutex, MutexGuard};
use plenary_api::auth::{ClaimNames, Issuer, Keys, Mapping, Provider, PublishedKeys, Registration};
use plenary_api::ports::web::WebClient;
use plenary_directory::clock::Clock;
use plenary_directory::model::Timestamp;
use serde_json::{Value, json};
use url::{Url, form_urlencoded};

pub(super) type Parameters = BTreeMap<String, String>;

pub(crate) struct MockProvider {
    pub(crate) issuer: &'static str,
    behaviour: Mutex<Behaviour>,
}

/// What a test can change.
pub(crate) struct Behaviour {
    pub(super) is_down: bool,
    /// The status of a maintenance page that replaces the discovery document and the keys.
    pub(super) maintenance: Option<u16>,
    /// How many minutes the clock of the nodes is ahead.
    pub(super) minutes_ahead: i64,
    pub(super) secret: &'static str,
    pub(super) discovery: Value,
    /// Added to each ID token.
    pub(crate) claims: Value,
    /// A string is sent as it is. `null` makes the endpoint refuse.
    pub(crate) user_info: Value,
    /// Added to each response of the token endpoint. `null` removes a field.
    pub(super) tokens: Value,
    pub(super) secret_place: SecretPlace,
    /// The number of requests with a wrong secret.
    pub(super) refusals: usize,
    /// The discovery document's URL redirects here.
    pub(super) discovery_redirect: Option<&'static str>,
    pub(super) signing: (Algorithm, EncodingKey),
    pub(super) keys: Value,
    /// The authorization request of each unused code.
    codes: BTreeMap<String, Parameters>,
}

/// Where the token endpoint looks for the client secret.
#[derive(Clone, Copy)]
pub(super) enum SecretPlace {
    Basic,
    Body,
    /// In both places, but without percent-decoding HTTP Basic.
    UndecodedBasicOrBody,
}

/// The client secret, in the form that `openssl rand -base64` gives it.
const SECRET: &str = "made+up/secret==";

/// Adds fields to an object, and removes those that are `null`.
pub(super) fn merged(mut object: Value, changes: &Value) -> Value {
    let fields = object.as_object_mut().unwrap();
    fields.extend(changes.as_object().unwrap().clone());
    fields.retain(|_, value| !value.is_null());
    object
}

/// A new private key, and its public key as a JWK.
pub(super) fn new_key() -> (EncodingKey, Value) {
    let pair = Ed25519KeyPair::generate().unwrap();
    let public = json!({"kty": "OKP", "crv": "Ed25519", "x": URL_SAFE_NO_PAD.encode(pair.public_key())});
    (EncodingKey::from_ed_der(pair.to_pkcs8v1().unwrap().as_ref()), public)
}

pub(super) fn query_of(url: &Value) -> Parameters {
    Url::parse(url.as_str().unwrap()).unwrap().query_pairs().into_owned().collect()
}

impl MockProvider {
    pub(crate) fn new(issuer: &'static str) -> Arc<Self> {
        let (private, public) = new_key();
        let behaviour = Behaviour {
            is_down: false,
            maintenance: None,
            minutes_ahead: 0,
            secret: SECRET,
            discovery: json!({
                "issuer": issuer,
                "authorization_endpoint": format!("{issuer}/authorize"),
                "token_endpoint": format!("{issuer}/token"),
                "jwks_uri": format!("{issuer}/keys"),
                "userinfo_endpoint": format!("{issuer}/userinfo"),
                "end_session_endpoint": format!("{issuer}/logout"),
                "id_token_signing_alg_values_supported": ["RS256", "EdDSA", "HS256"],
                "authorization_response_iss_parameter_supported": true,
            }),
            claims: json!({"name": "Ada", "email": "ada@example.org", "email_verified": true}),
            user_info: json!({"sub": "ada"}),
            tokens: json!({}),
            secret_place: SecretPlace::Basic,
            refusals: 0,
            discovery_redirect: None,
            signing: (Algorithm::EdDSA, private),
            keys: json!({"keys": [public]}),
            codes: BTreeMap::new(),
        };
        Arc::new(Self { issuer, behaviour: Mutex::new(behaviour) })
    }

    pub(crate) fn behaviour(&self) -> MutexGuard<'_, Behaviour> {
        self.behaviour.lock()
    }

    /// The provider as a node is configured with it.
    pub(crate) fn registered(self: &Arc<Self>) -> Arc<Provider> {
        let claims = ClaimNames { user_type: "roles".to_owned(), ..ClaimNames::default() };
        self.registered_with(claims, false)
    }

    /// Like [`Self::registered`], with these values of `claims` and `trust_emails`.
    pub(super) fn registered_with(self: &Arc<Self>, claims: ClaimNames, trusts_emails: bool) -> Arc<Provider> {
        let rules = Issuer::new("RS256", Keys::Published(PublishedKeys::default()), None, None, claims).unwrap();
        let registration = Registration {
            issuer: format!("{}/", self.issuer),
            client_id: "plenary".to_owned(),
            client_secret: Some(SECRET.to_owned()),
            label: None,
            scopes: vec!["email".to_owned(), "groups".to_owned()],
        };
        let rules = rules
            .with_mapping(Mapping { admins: vec!["head".to_owned()], ..Mapping::default() })
            .trusting_emails(trusts_emails);
        let mock = Arc::clone(self);
        let now = move || Clock::system().now().millis() + mock.behaviour().minutes_ahead * 60_000;
        let rules = rules.with_clock(Clock::from_fn(move || Timestamp::from_millis(now())));
        Arc::new(Provider::new(registration, rules, Arc::clone(self) as _).unwrap())
    }

    /// The provider as an issuer of bearer tokens.
    pub(super) fn with_keys(&self) -> Issuer {
        let keys = PublishedKeys::default();
        keys.replace(self.behaviour().keys.to_string().as_bytes()).unwrap();
        Issuer::new("EdDSA", Keys::Published(keys), Some(self.issuer), Some("plenary"), ClaimNames::default()).unwrap()
    }

    /// A bearer token for a user.
    pub(super) fn token(&self, sub: &str, tenant: &str) -> String {
        let claims = json!({"iss": self.issuer, "aud": "plenary", "sub": sub, "campus_id": tenant, "exp": get_current_timestamp() + 600});
        self.sign(&claims)
    }

    pub(crate) fn sign(&self, claims: &Value) -> String {
        let (algorithm, key) = &self.behaviour().signing;
        encode(&Header::new(*algorithm), claims, key).unwrap()
    }

    /// Signs in at an authorization URL, and returns the parameters of the redirect.
    pub(crate) fn authorize(&self, url: &Value) -> Value {
        let (request, code) = (query_of(url), uuid::Uuid::new_v4().to_string());
        let response = json!({"code": code, "state": request["state"], "iss": self.behaviour().discovery["issuer"]});
        self.behaviour().codes.insert(code, request);
        response
    }

    fn exchange(&self, request: &Request<Vec<u8>>) -> (u16, Value) {
        let mut behaviour = self.behaviour();
        let form: Parameters = form_urlencoded::parse(request.body()).into_owned().collect();
        let is_in_basic = |secret: &str| {
            let basic = format!("Basic {}", STANDARD.encode(format!("plenary:{secret}")));
            request.headers().get("authorization").is_some_and(|sent| *sent == basic)
        };
        let is_in_body = form.get("client_secret").is_some_and(|sent| sent == behaviour.secret);
        let is_client = match behaviour.secret_place {
            SecretPlace::Basic => {
                is_in_basic(&form_urlencoded::byte_serialize(behaviour.secret.as_bytes()).collect::<String>())
            }
            SecretPlace::Body => is_in_body,
            SecretPlace::UndecodedBasicOrBody => is_in_body || is_in_basic(behaviour.secret),
        };
        if !is_client {
            behaviour.refusals += 1;
            return (401, json!({"error": "invalid_client"}));
        }
        let challenge = URL_SAFE_NO_PAD.encode(digest(&SHA256, form["code_verifier"].as_bytes()));
        let matches =
            |asked: &Parameters| asked["code_challenge"] == challenge && asked["redirect_uri"] == form["redirect_uri"];
        let Some(asked) = behaviour.codes.remove(&form["code"]).filter(matches) else {
            return (400, json!({"error": "invalid_grant"}));
        };
        let expiry = get_current_timestamp().saturating_add_signed(600 + behaviour.minutes_ahead * 60);
        let mut claims =
            json!({"iss": self.issuer, "aud": "plenary", "sub": "ada", "exp": expiry, "nonce": asked["nonce"]});
        claims.as_object_mut().unwrap().extend(behaviour.claims.as_object().unwrap().clone());
        let id_token = encode(&Header::new(behaviour.signing.0), &claims, &behaviour.signing.1).unwrap();
        let tokens = json!({"access_token": "access", "token_type": "Bearer", "id_token": id_token});
        (200, merged(tokens, &behaviour.tokens))
    }

    fn respond(&self, request: &Request<Vec<u8>>) -> io::Result<Response<Vec<u8>>> {
        if self.behaviour().is_down {
            return Err(io::ErrorKind::ConnectionRefused.into());
        }
        let redirect = self.behaviour().discovery_redirect;
        let maintenance = self.behaviour().maintenance;
        let (status, body) = match request.uri().to_string().strip_prefix(self.issuer).unwrap() {
            "/.well-known/openid-configuration" | "/keys" if maintenance.is_some() => {
                (maintenance.unwrap(), json!("<h1>Maintenance</h1>"))
            }
            "/.well-known/openid-configuration" if redirect.is_some() => {
                let moved = Response::builder().status(301).header("location", redirect.unwrap());
                return Ok(moved.body(Vec::new()).unwrap());
            }
            "/.well-known/openid-configuration" | "/index.php/apps/oidc/openid-configuration" => {
                (200, self.behaviour().discovery.clone())
            }
            "/keys" => (200, self.behaviour().keys.clone()),
            "/token" => self.exchange(request),
            "/userinfo" if request.headers()["authorization"] == "Bearer access" => {
                let info = self.behaviour().user_info.clone();
                (if info.is_null() { 401 } else { 200 }, info)
            }
            _ => (404, Value::Null),
        };
        let body = body.as_str().map_or_else(|| body.to_string(), str::to_owned);
        Ok(Response::builder().status(status).body(body.into_bytes()).unwrap())
    }
}

impl WebClient for MockProvider {
    fn send(&self, request: Request<Vec<u8>>) -> BoxFuture<'static, io::Result<Response<Vec<u8>>>> {
        Box::pin(std::future::ready(self.respond(&request)))
    }
}
