//! A learning platform in memory, and the requests that a browser makes in a launch.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, LazyLock};

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::rsa::KeySize;
use aws_lc_rs::signature::{KeyPair, RSA_PKCS1_SHA256, RSA_PKCS1_SHA384, RSA_PKCS1_SHA512, RsaKeyPair};
use axum::http::{Request, Response};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use plenary_api::ports::web::WebClient;
use serde_json::{Value, json};
use url::Url;

use crate::support::{Answer, World};

pub(crate) const INSTRUCTOR: &str = "membership#Instructor";
pub(crate) const LEARNER: &str = "membership#Learner";

/// Generating a key is slow, so all platforms choose from these.
static KEYS: [LazyLock<RsaKeyPair>; 2] =
    [const { LazyLock::new(|| RsaKeyPair::generate(KeySize::Rsa2048).unwrap()) }; 2];

pub(crate) struct MockPlatform {
    issuer: &'static str,
    pub(super) behaviour: Mutex<Behaviour>,
}

#[derive(Default)]
pub(super) struct Behaviour {
    /// Indexes into [`KEYS`].
    pub(super) signing_key: usize,
    pub(super) published_key: usize,
    pub(super) is_down: bool,
    pub(super) fetches: usize,
    pub(super) algorithm: Option<&'static str>,
    /// The authorisation and the body of each dynamic registration.
    pub(super) registered: Vec<(String, Value)>,
}

/// A browser's tab that has arrived at the platform's authorization URL.
pub(super) struct Tab {
    pub(super) token: String,
    pub(super) query: BTreeMap<String, String>,
}

impl Tab {
    pub(super) fn of(started: &Answer) -> Self {
        let url = Url::parse(&text(started, "url")).unwrap();
        Self { token: text(started, "token"), query: url.query_pairs().into_owned().collect() }
    }

    pub(super) async fn finish(&self, world: &World, id_token: &str) -> Answer {
        let response = json!({"state": self.query["state"], "id_token": id_token});
        world.ask("POST", "/lti/finish", Some(&self.token), Some(&response)).await
    }
}

/// A field in the data of a response.
pub(super) fn text(answer: &Answer, name: &str) -> String {
    answer.json()["data"][name].as_str().unwrap_or_else(|| panic!("no `{name}` in {}", answer.text)).to_owned()
}

/// The full name of one of LTI's claims.
pub(super) fn lti(name: &str) -> String {
    format!("https://purl.imsglobal.org/spec/lti/claim/{name}")
}

pub(super) fn merged(mut object: Value, changes: &Value) -> Value {
    object.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
    object
}

/// The claims of a user who opens a link.
pub(crate) fn claims(user: &str, role: &str, link: &str) -> Value {
    json!({
        "sub": user,
        "name": user,
        lti("roles"): [format!("http://purl.imsglobal.org/vocab/lis/v2/{role}")],
        lti("resource_link"): {"id": link, "title": "Algebra"},
        lti("deployment_id"): "1",
    })
}

impl MockPlatform {
    pub(crate) fn new(issuer: &'static str) -> Arc<Self> {
        Arc::new(Self { issuer, behaviour: Mutex::default() })
    }

    /// The body for `POST /api/keys`.
    pub(crate) fn registration(&self, application: &str) -> Value {
        let lti = json!({
            "issuer": self.issuer,
            "client_id": "plenary",
            "deployment_ids": ["1", "2"],
            "authorization_url": format!("{}/authorize?site=main", self.issuer),
            "jwks_url": format!("{}/keys", self.issuer),
        });
        json!({"name": "Courses", "application": application, "platform": "lti", "lti": lti})
    }

    pub(super) async fn start(&self, world: &World, changes: &Value) -> Answer {
        let login = json!({"iss": self.issuer, "client_id": "plenary", "login_hint": "hint"});
        world.ask("POST", "/lti/start", None, Some(&merged(login, changes))).await
    }

    pub(super) fn id_token(&self, world: &World, tab: &Tab, claims: &Value) -> String {
        let (now, key) = (world.services.clock.now().millis() / 1000, self.behaviour.lock().signing_key);
        let common = json!({
            "iss": self.issuer, "aud": tab.query["client_id"], "nonce": tab.query["nonce"], "iat": now, "exp": now + 300,
            lti("version"): "1.3.0", lti("message_type"): "LtiResourceLinkRequest",
        });
        let algorithm = self.behaviour.lock().algorithm.unwrap_or("RS256");
        let padding = match algorithm {
            "RS384" => &RSA_PKCS1_SHA384,
            "RS512" => &RSA_PKCS1_SHA512,
            _ => &RSA_PKCS1_SHA256,
        };
        let parts = [json!({"alg": algorithm, "kid": key.to_string()}), merged(common, claims)];
        let (signed, mut signature) = (parts.map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join("."), [0; 256]);
        KEYS[key].sign(padding, &SystemRandom::new(), signed.as_bytes(), &mut signature).unwrap();
        format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature))
    }

    /// Returns the first refusal, or the response with the room's `token`.
    pub(crate) async fn launch(&self, world: &World, claims: &Value) -> Answer {
        let started = self.start(world, &json!({"lti_deployment_id": claims[lti("deployment_id")]})).await;
        if !started.status.is_success() {
            return started;
        }
        let tab = Tab::of(&started);
        tab.finish(world, &self.id_token(world, &tab, claims)).await
    }

    /// Launches and presses Join. Returns the first refusal, or the response with the join link's `url`.
    pub(crate) async fn enter(&self, world: &World, claims: &Value) -> Answer {
        let launched = self.launch(world, claims).await;
        if !launched.status.is_success() {
            return launched;
        }
        world.ask("POST", "/lti/join", Some(&text(&launched, "token")), None).await
    }
}

/// Answers every request with one document that is its key set, its configuration and the result of a registration.
impl WebClient for MockPlatform {
    fn send(&self, request: Request<Vec<u8>>) -> BoxFuture<'static, io::Result<Response<Vec<u8>>>> {
        let mut behaviour = self.behaviour.lock();
        behaviour.fetches += 1;
        let modulus = KEYS[behaviour.published_key].public_key().modulus();
        let modulus = URL_SAFE_NO_PAD.encode(modulus.big_endian_without_leading_zero());
        let keys =
            json!({"keys": [{"kty": "RSA", "kid": behaviour.published_key.to_string(), "n": modulus, "e": "AQAB"}]});
        let issuer = self.issuer;
        let configuration = json!({
            "issuer": issuer, "authorization_endpoint": format!("{issuer}/authorize"), "jwks_uri": format!("{issuer}/keys"),
            "registration_endpoint": format!("{issuer}/register"), "client_id": "plenary",
        });
        let keys = merged(keys, &configuration);
        if let Ok(body) = serde_json::from_slice(request.body()) {
            behaviour.registered.push((request.headers()["authorization"].to_str().unwrap().to_owned(), body));
        }
        let response = Response::builder().status(if behaviour.is_down { 502 } else { 200 });
        Box::pin(std::future::ready(Ok(response.body(keys.to_string().into_bytes()).unwrap())))
    }
}
