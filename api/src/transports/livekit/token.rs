//! LiveKit's access tokens: JWTs that an application signs with the secret of its key.

use std::collections::BTreeMap;
use std::time::Duration;

use jsonwebtoken::{Algorithm, DecodingKey, EncodingKey, Header, Validation};
use livekit_protocol::{ParticipantPermission, RoomConfiguration, TrackSource};
use plenary_directory::model::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::json;
use super::key::Key;
use crate::http::problem::{Code, Problem};

/// The API key under which `plenary dev --livekit` accepts tokens. It stands for the key with the nil id.
pub(super) const DEVELOPMENT_KEY: &str = "devkey";

/// The lifetime of the tokens that nodes sign.
const LIFETIME: Duration = Duration::from_mins(10);

/// How far the clock of an application may be off, in seconds.
const LEEWAY: i64 = 60;

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Claims {
    /// The API key.
    pub(super) iss: String,
    /// The participant's identity.
    pub(super) sub: String,
    pub(super) exp: Option<f64>,
    pub(super) nbf: Option<f64>,
    pub(super) name: String,
    /// `agent` for agents.
    pub(super) kind: String,
    pub(super) metadata: String,
    pub(super) attributes: BTreeMap<String, String>,
    pub(super) video: Grants,
    /// The settings of the room, if this join creates it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) room_config: Option<RoomConfiguration>,
    /// The hash of a webhook's body.
    pub(super) sha256: String,
    /// Plenary's own claim: the client has limited its subscribers. After reconnecting, the SDKs publish before they
    /// repeat the list, so nobody may subscribe until then.
    pub(super) limits_subscribers: bool,
}

/// What the holder of a token may do.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Grants {
    pub(super) room: String,
    pub(super) room_join: bool,
    pub(super) room_create: bool,
    pub(super) room_list: bool,
    pub(super) room_admin: bool,
    /// May start, list and stop egresses.
    #[serde(skip_serializing)]
    pub(super) room_record: bool,
    /// The room to which participants may be moved.
    pub(super) destination_room: String,
    /// Joins as an agent. Without `room` and `room_join`, it may register as an agent worker.
    pub(super) agent: bool,
    pub(super) hidden: bool,
    pub(super) recorder: bool,
    can_publish: Option<bool>,
    can_subscribe: Option<bool>,
    can_publish_data: Option<bool>,
    can_publish_sources: Vec<String>,
    can_update_own_metadata: bool,
}

impl Grants {
    /// The grants for joining a room with these permissions.
    pub(super) fn to_join(room: &str, permissions: &ParticipantPermission) -> Self {
        let name = |source: &i32| TrackSource::try_from(*source).map_or("other", |known| known.as_str_name());
        let sources = permissions.can_publish_sources.iter().map(|source| name(source).to_lowercase());
        Self {
            room: room.to_owned(),
            room_join: true,
            hidden: permissions.hidden,
            can_publish: Some(permissions.can_publish),
            can_subscribe: Some(permissions.can_subscribe),
            can_publish_data: Some(permissions.can_publish_data),
            can_publish_sources: sources.collect(),
            can_update_own_metadata: permissions.can_update_metadata,
            ..Self::default()
        }
    }

    /// The permissions in the room, with LiveKit's defaults.
    pub(super) fn permissions(&self) -> ParticipantPermission {
        let source = |name: &String| TrackSource::from_str_name(&name.to_uppercase()).map(i32::from);
        let sources: Vec<i32> = self.can_publish_sources.iter().filter_map(source).collect();
        let can_publish = self.can_publish.unwrap_or(true);
        ParticipantPermission {
            // An empty list allows all sources, which a list of misspelt ones must not.
            can_publish: can_publish && sources.is_empty() == self.can_publish_sources.is_empty(),
            can_subscribe: self.can_subscribe.unwrap_or(true),
            can_publish_data: self.can_publish_data.unwrap_or(can_publish),
            can_publish_sources: sources,
            can_update_metadata: self.can_update_own_metadata,
            hidden: self.hidden,
            ..ParticipantPermission::default()
        }
    }
}

/// The API key that a token names. The signature is not checked.
pub(super) fn issuer(token: &str) -> Result<String, Problem> {
    let read = jsonwebtoken::dangerous::insecure_decode::<Value>(token).map_err(unreadable)?;
    Ok(read.claims["iss"].as_str().unwrap_or_default().to_owned())
}

fn unreadable(fault: impl std::fmt::Display) -> Problem {
    invalid(&format!("is not a LiveKit access token ({fault})"))
}

pub(super) fn verify(token: &str, key: &Key, now: Timestamp) -> Result<Claims, Problem> {
    let mut rules = Validation::new(Algorithm::HS256);
    // Times are checked below, with the cluster's clock.
    (rules.validate_exp, rules.validate_aud) = (false, false);
    rules.required_spec_claims.clear();
    let claims = DecodingKey::from_secret(key.secret())
        .and_then(|key| jsonwebtoken::decode::<Value>(token, &key, &rules))
        .map_err(|_| invalid("has a wrong signature: sign it with HS256 and the secret of its key"))?
        .claims;
    let claims: Claims = json::read(claims).map_err(unreadable)?;
    let now = now.millis().div_euclid(1_000);
    match claims.exp {
        None => Err(invalid("has no `exp`: give it a lifetime")),
        Some(end) if end <= (now - LEEWAY) as f64 => {
            Err(Problem::new(Code::TokenExpired, "the token has expired: get a new one from your application"))
        }
        Some(_) if claims.nbf.is_some_and(|start| start > (now + LEEWAY) as f64) => {
            Err(invalid("is not valid yet: check the clock of the server that signed it"))
        }
        Some(_) => Ok(claims),
    }
}

/// Signs a token that is valid for ten minutes from `now`.
pub(super) fn sign(claims: Claims, key: &Key, now: Timestamp) -> String {
    let iss = if key.id.uuid().is_nil() { DEVELOPMENT_KEY.to_owned() } else { key.id.to_string() };
    let mut claims = serde_json::json!(Claims { iss, ..claims });
    // Some libraries only accept integers as times.
    let now = now.millis().div_euclid(1_000);
    claims["nbf"] = (now - LEEWAY).into();
    claims["exp"] = now.saturating_add_unsigned(LIFETIME.as_secs()).into();
    EncodingKey::from_secret(key.secret())
        .and_then(|key| jsonwebtoken::encode(&Header::default(), &claims, &key))
        .expect("HS256 signs with any secret that is not empty")
}

pub(super) fn invalid(fault: &str) -> Problem {
    Problem::new(Code::InvalidToken, format!("the token {fault}"))
}
