//! Invalid tokens, each for a different reason.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::{Algorithm, EncodingKey, Header, encode};
use serde_json::{Value, json};

use super::SECRET;

fn signed(algorithm: Algorithm, secret: &[u8], claims: &Value) -> String {
    encode(&Header::new(algorithm), claims, &EncodingKey::from_secret(secret).expect("a secret")).expect("a token")
}

/// A valid token with these claims.
pub(crate) fn good(claims: &Value) -> String {
    signed(Algorithm::HS256, SECRET, claims)
}

/// Returns every known way to forge a token with these claims, and a description of each. `who` is the claim that
/// identifies the user.
pub(crate) fn forged(claims: &Value, who: &str) -> Vec<(String, String)> {
    let good = good(claims);
    let [header, payload, signature] = good.split('.').collect::<Vec<_>>()[..] else { panic!("three parts") };
    let mut all: Vec<(String, String)> = Vec::new();
    let mut add = |why: &str, token: String| all.push((why.to_owned(), token));
    for (why, token) in [
        ("nothing", String::new()),
        ("dots", "..".to_owned()),
        ("no token", "a.b.c".to_owned()),
        ("one part", payload.to_owned()),
        ("no signature", format!("{header}.{payload}")),
        ("an empty signature", format!("{header}.{payload}.")),
        ("an empty header", format!(".{payload}.{signature}")),
        ("an empty payload", format!("{header}..{signature}")),
        ("four parts", format!("{good}.{signature}")),
        ("parts in another order", format!("{payload}.{header}.{signature}")),
        ("a signature cut short", good[..good.len() - 1].to_owned()),
        ("a longer signature", format!("{good}AA")),
        ("a signature of zeros", format!("{header}.{payload}.{}", URL_SAFE_NO_PAD.encode([0; 32]))),
        ("a padded signature", format!("{good}=")),
        ("a padded payload", format!("{header}.{payload}=.{signature}")),
        ("eight kilobytes", format!("{header}.{}.{signature}", "A".repeat(9_000))),
        ("twice itself", format!("{good}{good}")),
        ("in quotes", format!("\"{good}\"")),
        ("a key that does not exist", format!("key_{:032x}.{signature}", 7)),
        ("a key without a secret", format!("key_{:032x}.", 7)),
    ] {
        add(why, token);
    }
    // The payload is changed, but the signature is not.
    for (claim, value) in [(who, json!("mallory")), ("exp", json!(99_999_999_999_i64)), ("more", json!(true))] {
        let mut other = claims.clone();
        other[claim] = value;
        add(&format!("another {claim}"), format!("{header}.{}.{signature}", URL_SAFE_NO_PAD.encode(other.to_string())));
    }
    for algorithm in ["none", "None", "NONE", "HS384", "HS512", "RS256", "ES256", "EdDSA", ""] {
        let header = URL_SAFE_NO_PAD.encode(json!({"alg": algorithm, "typ": "JWT"}).to_string());
        add(&format!("said to be {algorithm:?}"), format!("{header}.{payload}.{signature}"));
        add(&format!("said to be {algorithm:?}, unsigned"), format!("{header}.{payload}."));
    }
    let key = json!({"kty": "oct", "k": URL_SAFE_NO_PAD.encode("mallory")});
    let own = URL_SAFE_NO_PAD.encode(json!({"alg": "HS256", "jwk": key}).to_string());
    add("a key of its own in the header", format!("{own}.{payload}.{signature}"));
    // The library refuses an empty secret. HMAC pads its key with zeros, so one zero byte gives the same signature.
    for secret in [&b"\0"[..], b"secret", b"plenary", &SECRET[1..], &[SECRET, SECRET].concat()] {
        add(&format!("signed with {} other bytes", secret.len()), signed(Algorithm::HS256, secret, claims));
    }
    for algorithm in [Algorithm::HS384, Algorithm::HS512] {
        add(&format!("signed with {algorithm:?}"), signed(algorithm, SECRET, claims));
    }
    // The signature is valid, but the claims are not.
    for (claim, value) in [
        ("aud", json!("another")),
        ("aud", json!("")),
        ("aud", json!(["another"])),
        ("aud", json!(7)),
        ("exp", json!(1)),
        ("exp", json!(-1)),
        ("exp", json!("tomorrow")),
        ("exp", Value::Null),
        ("nbf", json!(99_999_999_999_i64)),
        (who, json!("")),
        (who, json!(7)),
        (who, json!({"id": "ada"})),
        (who, json!("a\u{0}b")),
        (who, json!("x".repeat(500))),
    ] {
        let mut other = claims.clone();
        let why = format!("with {claim} {}", value.to_string().chars().take(20).collect::<String>());
        other[claim] = value;
        add(&why, signed(Algorithm::HS256, SECRET, &other));
    }
    for claim in ["aud", "exp", who] {
        let mut other = claims.clone();
        other.as_object_mut().expect("claims").remove(claim);
        add(&format!("without {claim}"), signed(Algorithm::HS256, SECRET, &other));
    }
    all
}
