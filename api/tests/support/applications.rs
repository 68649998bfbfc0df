//! Applications that sign user tokens themselves. Unlike the cluster's own tokens, theirs can demote an administrator.

use jsonwebtoken::{EncodingKey, Header, encode, get_current_timestamp};
use plenary_api::auth::{ClaimNames, Issuer, Keys};
use serde_json::{Value, json};

use super::World;

pub(crate) const PORTAL: &str = "https://portal.example.org";
pub(crate) const OTHER: &str = "https://other.example.org";

const SECRET: &[u8] = b"a secret that the applications share with the cluster";

/// The same world, which also accepts the tokens of both applications.
pub(crate) fn with_applications(mut world: World) -> World {
    let issuer = |name| Issuer::new("HS256", Keys::Shared(SECRET.to_vec()), Some(name), None, ClaimNames::default());
    world.settings.issuers = [PORTAL, OTHER].map(|name| issuer(name).expect("an issuer")).into();
    World { router: world.server().router(), ..world }
}

/// A token for a user of `campus_123`, like that of [`World::token_with`].
pub(crate) fn application_token(issuer: &str, user: &str, role: &str) -> String {
    signed(issuer, json!({"sub": user, "name": user, "email": format!("{user}@example.org"), "user_type": role}))
}

pub(crate) fn signed(issuer: &str, mut claims: Value) -> String {
    claims["iss"] = issuer.into();
    claims["campus_id"] = "campus_123".into();
    claims["exp"] = (get_current_timestamp() + 100 * 3_600).into();
    encode(&Header::default(), &claims, &EncodingKey::from_secret(SECRET).expect("a secret")).expect("a token")
}
