//! External token issuers: identity providers, or applications that sign tokens for their users.

use std::sync::{Arc, Once};

use jsonwebtoken::dangerous::insecure_decode_claims;
use jsonwebtoken::{Algorithm, DecodingKey, Validation, decode, decode_header};
use plenary_directory::clock::Clock;
use plenary_directory::model::{TenantId, Timestamp};

use super::claims::{self, Claims, fault};
use super::mapping::{Mapped, Mapping};
use super::published_keys::PublishedKeys;
use super::token::TokenError;
use super::user::User;
use super::user_rules::{ClaimNames, Sources, TrustedEmails, UserRules};

/// The tolerated difference between the clocks of an issuer and this node, in seconds.
pub(super) const LEEWAY_SECONDS: i128 = 60;

/// The maximum token size. It leaves room for a provider's token that lists 200 groups of 40 bytes each.
const MAX_TOKEN_BYTES: usize = 64 * 1024;

/// How the signatures of an issuer are verified.
#[derive(Clone)]
pub enum Keys {
    /// With a shared secret (HMAC).
    Shared(Vec<u8>),
    /// With the public keys that the issuer publishes (JWKS).
    Published(PublishedKeys),
}

/// A trusted token issuer.
#[derive(Clone)]
pub struct Issuer {
    keys: Keys,
    /// Checks only the algorithm and signature. This module checks the claims itself, since their format varies.
    signature: Validation,
    /// The required issuer (`iss`) and audience (`aud`).
    parties: [(&'static str, Option<String>); 2],
    pub(super) users: UserRules,
    /// Whether the operator has declared that this issuer's ids name the same people as those of other issuers.
    shares_users: bool,
    clock: Clock,
    /// Ensures that the warning about ignored email addresses is logged only once.
    warning: Arc<Once>,
}

impl std::fmt::Debug for Issuer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Issuer").field("claims", &self.users.names).finish_non_exhaustive()
    }
}

impl Issuer {
    /// Accepts tokens that are signed with `algorithm` (RFC 7518 §3.1) and have the given `iss` and `aud`. With
    /// published keys, no user token is accepted unless both are given: a provider signs other applications' and other
    /// customers' tokens with the same keys (RFC 8725 §3.8 and §3.9).
    ///
    /// # Errors
    /// If the algorithm is unknown or does not match the type of `keys`.
    pub fn new(
        algorithm: &str,
        keys: Keys,
        issuer: Option<&str>,
        audience: Option<&str>,
        claims: ClaimNames,
    ) -> Result<Self, String> {
        let known: Algorithm = algorithm.parse().map_err(|_| {
            format!("`{algorithm}` is not a supported JWT algorithm: use one such as HS256, RS256, ES256 or EdDSA")
        })?;
        // HMAC algorithms must not be combined with published keys: a token could then be signed with the public key
        // as the secret.
        let is_shared = matches!(known, Algorithm::HS256 | Algorithm::HS384 | Algorithm::HS512);
        if is_shared != matches!(keys, Keys::Shared(_)) {
            return Err(format!("`{algorithm}` requires {}", if is_shared { "`secret`" } else { "`jwks`" }));
        }
        let mut signature = Validation::new(known);
        signature.required_spec_claims.clear();
        (signature.validate_exp, signature.validate_aud) = (false, false);
        // An issuer with a shared secret is one of the operator's own applications. These usually don't say whether an
        // address is verified.
        let emails = if is_shared { TrustedEmails::NotDenied } else { TrustedEmails::Verified };
        Ok(Self {
            keys,
            signature,
            parties: [("iss", issuer), ("aud", audience)].map(|(name, party)| (name, party.map(str::to_owned))),
            users: UserRules::new(claims, emails),
            shares_users: false,
            clock: Clock::system(),
            warning: Arc::new(Once::new()),
        })
    }

    /// Checks expiry against this clock instead of the system clock.
    #[must_use]
    pub fn with_clock(self, clock: Clock) -> Self {
        Self { clock, ..self }
    }

    /// Assigns all users of the issuer to one tenant, regardless of the tenant claim in their tokens.
    #[must_use]
    pub fn of_tenant(self, tenant: TenantId) -> Self {
        Self { users: UserRules { tenant: Some(tenant), ..self.users }, ..self }
    }

    /// Sets whether email addresses are trusted without `email_verified`.
    #[must_use]
    pub fn trusting_emails(self, trusted: bool) -> Self {
        let emails = if trusted { TrustedEmails::All } else { TrustedEmails::Verified };
        Self { users: UserRules { emails, distrusts_emails: !trusted, ..self.users }, ..self }
    }

    /// Sets the user types that roles or groups give.
    #[must_use]
    pub fn with_mapping(self, mapping: Mapping) -> Self {
        Self { users: UserRules { mapping, ..self.users }, ..self }
    }

    /// Refuses user ids like those that this cluster creates, so that the issuer's users can't act as its accounts.
    #[must_use]
    pub fn refusing_own_ids(self) -> Self {
        Self { users: UserRules { refuses_own_ids: true, ..self.users }, ..self }
    }

    /// Sets whether the issuer's tokens may name users of other issuers.
    #[must_use]
    pub fn sharing_users(self, shares_users: bool) -> Self {
        Self { shares_users, ..self }
    }

    /// Whether this is an identity provider with users of its own. The operator's applications can act as any user.
    const fn is_provider(&self) -> bool {
        !self.shares_users && (self.users.refuses_own_ids || matches!(self.keys, Keys::Published(_)))
    }

    /// Whether an id may be an address that its user has chosen.
    pub(crate) fn has_untrusted_ids(&self) -> bool {
        self.users.has_untrusted_ids()
    }

    /// The configured issuer URL, if this is an identity provider.
    pub(crate) fn provider(&self) -> Option<&str> {
        let [(_, issuer), _] = &self.parties;
        issuer.as_deref().filter(|_| self.is_provider()).map(|url| url.trim_end_matches('/'))
    }

    /// The configured `iss`, or else an empty text, if this issuer accepts a token.
    pub(crate) fn name_for(&self, token: &str) -> Option<String> {
        let [(_, issuer), _] = &self.parties;
        self.verify(token).ok().map(|_| issuer.as_deref().unwrap_or_default().trim_end_matches('/').to_owned())
    }

    /// The time by the clock against which expiry is checked.
    pub(super) fn now(&self) -> Timestamp {
        self.clock.now()
    }

    fn verify(&self, token: &str) -> Result<User, TokenError> {
        self.mapped_user(token).map(|mapped| mapped.user)
    }

    pub(super) fn mapped_user(&self, token: &str) -> Result<Mapped, TokenError> {
        let claims = self.signed_claims(token)?;
        if matches!(self.keys, Keys::Published(_))
            && let Some((name, _)) = self.parties.iter().find(|(_, required)| required.is_none())
        {
            let problem = "can't be checked: ask the operator to set both `issuer` and `audience` in `auth.issuers`";
            return Err(fault(name, problem));
        }
        check_times(&claims, self.now())?;
        // It has the same signature, issuer, audience and subject as a user's token.
        if is_logout(&claims) {
            return Err(fault("events", "makes it a logout token, which gives no access"));
        }
        let mapped = self.users.user(Sources::only(&claims))?;
        if mapped.user.email.is_none()
            && !self.warning.is_completed()
            && let Some(detail) = self.users.distrust(Sources::only(&claims))
        {
            let [(_, issuer), _] = &self.parties;
            self.warning.call_once(|| tracing::warn!(issuer, detail, "the email address in a token is ignored"));
        }
        Ok(mapped)
    }

    /// The claims of a token whose signature, issuer and audience are right. Its times are not checked.
    pub(super) fn signed_claims(&self, token: &str) -> Result<Claims, TokenError> {
        if token.len() > MAX_TOKEN_BYTES {
            return Err(TokenError::Invalid);
        }
        let read = |key: &DecodingKey| Some(decode::<Claims>(token, key, &self.signature).ok()?.claims);
        let claims = match &self.keys {
            Keys::Shared(secret) => {
                DecodingKey::from_secret(secret).ok().and_then(|key| read(&key)).ok_or(TokenError::Invalid)?
            }
            Keys::Published(keys) => match keys.find(token, read) {
                Err(TokenError::KeysUnavailable) if !self.may_have_signed(token) => return Err(TokenError::Invalid),
                found => found?,
            },
        };
        self.check_parties(&claims)?;
        Ok(claims)
    }

    /// Waits for the issuer's keys to be refetched if the token may be signed with a new key.
    pub(super) async fn reload_keys(&self, token: &str) {
        let is_known = || self.verify(token) != Err(TokenError::KeysUnavailable);
        if let Keys::Published(keys) = &self.keys
            && !is_known()
        {
            keys.reload_for(token, is_known).await;
        }
    }

    /// Whether a token claims to come from this issuer. The signature is not verified.
    fn may_have_signed(&self, token: &str) -> bool {
        decode_header(token).is_ok_and(|header| self.signature.algorithms.contains(&header.alg))
            && insecure_decode_claims::<Claims>(token).is_ok_and(|claims| self.check_parties(&claims).is_ok())
    }

    fn check_parties(&self, claims: &Claims) -> Result<(), TokenError> {
        for (name, required) in &self.parties {
            let Some(required) = required else { continue };
            let found = claims::list(claims, name)?;
            // Some providers are inconsistent about the trailing slash of their URL.
            let plain = |party: &str| party.trim_end_matches('/').to_owned();
            if !found.iter().any(|party| plain(party) == plain(required)) {
                let found = if found.is_empty() { "missing".to_owned() } else { format!("`{}`", found.join("`, `")) };
                return Err(fault(name, format!("is {found}, but this cluster accepts only `{required}`")));
            }
        }
        Ok(())
    }
}

/// Whether these are the claims of a logout token (OpenID Connect Back-Channel Logout 1.0 §2.4).
pub(super) fn is_logout(claims: &Claims) -> bool {
    claims.get("events").is_some_and(|events| events["http://schemas.openid.net/event/backchannel-logout"].is_object())
}

/// Checks `exp` and `nbf` (RFC 7519 §4.1).
pub(super) fn check_times(claims: &Claims, now: Timestamp) -> Result<(), TokenError> {
    let now = i128::from(now.millis() / 1000);
    let expiry = claims::seconds(claims, "exp")?.ok_or_else(|| fault("exp", "is missing: a token must expire"))?;
    if expiry + LEEWAY_SECONDS < now {
        return Err(TokenError::Expired);
    }
    match claims::seconds(claims, "nbf")? {
        Some(start) if start > now + LEEWAY_SECONDS => Err(TokenError::NotYetValid { seconds: start - now }),
        Some(_) | None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use jsonwebtoken::{EncodingKey, Header, encode, get_current_timestamp};
    use plenary_directory::model::{KeyId, UserId};
    use serde_json::{Value, json};

    use super::*;

    const SECRET: &[u8] = b"a secret that is shared with a school";

    fn signed(claims: &Value) -> String {
        encode(&Header::new(Algorithm::HS256), claims, &EncodingKey::from_secret(SECRET).unwrap()).unwrap()
    }

    fn soon() -> u64 {
        get_current_timestamp() + 60
    }

    #[test]
    fn an_issuer_verifies_tokens_with_its_own_claim_names() {
        let claims = ClaimNames { user: "uid".to_owned(), tenant: "school".to_owned(), ..ClaimNames::default() };
        let shared = Keys::Shared(SECRET.to_vec());
        let issuer = Issuer::new("HS256", shared, Some("school"), Some("plenary"), claims).unwrap();
        let good = json!({"uid": "ada", "school": "north", "iss": "school", "aud": "plenary", "exp": soon()});
        let user = issuer.verify(&signed(&good)).unwrap();
        assert_eq!((user.id.as_str(), user.tenant.as_str()), ("ada", "north"));
        let bound = issuer.clone().of_tenant("south".parse().unwrap());
        assert_eq!(bound.verify(&signed(&good)).unwrap().tenant.as_str(), "south", "the tenant claim is ignored");
        for (claim, other) in
            [("iss", json!("another")), ("aud", json!("another")), ("uid", Value::Null), ("exp", json!(1))]
        {
            let mut bad = good.clone();
            bad[claim] = other;
            assert!(issuer.verify(&signed(&bad)).is_err(), "{claim}");
            bad.as_object_mut().unwrap().remove(claim);
            assert!(issuer.verify(&signed(&bad)).is_err(), "without {claim}");
        }
    }

    fn with_claims(names: ClaimNames) -> Issuer {
        Issuer::new("HS256", Keys::Shared(SECRET.to_vec()), None, None, names).unwrap().trusting_emails(false)
    }

    #[test]
    fn an_address_gives_a_role_or_an_id_only_if_it_is_trusted() {
        let by_role = with_claims(ClaimNames { user_type: "email".to_owned(), ..ClaimNames::default() })
            .with_mapping(Mapping { admins: vec!["head@example.org".to_owned()], ..Mapping::default() });
        let by_id = with_claims(ClaimNames { user: "email".to_owned(), ..ClaimNames::default() });
        let without_address = json!({"sub": "7", "email_verified": true});
        for verified in [Some(true), Some(false), None] {
            let claims = json!({"sub": "7", "email": "head@example.org", "email_verified": verified, "exp": soon()});
            let (token, counts) = (signed(&claims), verified == Some(true));
            assert_eq!(by_role.verify(&token).unwrap().is_admin(), counts);
            let sources = Sources { main: without_address.as_object().unwrap(), extra: claims.as_object() };
            assert_eq!(by_role.users.user(sources).unwrap().user.is_admin(), counts);
            assert_eq!(by_id.users.user(sources).is_ok(), counts);
            assert_eq!(by_id.verify(&token).is_ok(), counts);
            assert!(by_role.clone().trusting_emails(true).verify(&token).unwrap().is_admin());
        }
    }

    #[test]
    fn no_issuer_can_name_a_livekit_participant_or_key() {
        let key = UserId::of_application(KeyId::from_uuid(uuid::Uuid::nil()));
        for id in ["livekit:ada", " livekit:ada", key.as_str()] {
            let refused = with_claims(ClaimNames::default()).verify(&signed(&json!({"sub": id, "exp": soon()})));
            assert!(refused.unwrap_err().to_string().contains("reserved"), "{id}");
        }
    }

    #[test]
    fn published_keys_verify_tokens_once_loaded() {
        // RFC 8037, appendix A.1 and A.2.
        let public = json!({"kty": "OKP", "crv": "Ed25519", "kid": "one", "alg": "EdDSA",
                            "x": "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"});
        let der = [
            &[0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20][..],
            &[0x9d, 0x61, 0xb1, 0x9d, 0xef, 0xfd, 0x5a, 0x60, 0xba, 0x84, 0x4a, 0xf4, 0x92, 0xec, 0x2c, 0xc4],
            &[0x44, 0x49, 0xc5, 0x69, 0x7b, 0x32, 0x69, 0x19, 0x70, 0x3b, 0xac, 0x03, 0x1c, 0xae, 0x7f, 0x60],
        ]
        .concat();
        let keys = PublishedKeys::default();
        let issuer =
            Issuer::new("EdDSA", Keys::Published(keys.clone()), Some("school"), Some("plenary"), ClaimNames::default())
                .unwrap();
        let header = Header { kid: Some("one".to_owned()), ..Header::new(Algorithm::EdDSA) };
        let claims = json!({"iss": "school", "aud": "plenary", "sub": "ada", "exp": soon()});
        let token = encode(&header, &claims, &EncodingKey::from_ed_der(&der)).unwrap();
        assert_eq!(issuer.verify(&token), Err(TokenError::KeysUnavailable), "the keys are not loaded yet");
        assert_eq!(keys.replace(json!({"keys": [public]}).to_string().as_bytes()).unwrap(), 1);
        assert_eq!(issuer.verify(&token).unwrap().id.as_str(), "ada");
        assert!(keys.replace(b"moved").is_err());
        assert!(issuer.verify(&token).is_ok(), "the previous keys remain in use");
    }

    #[test]
    fn published_keys_are_rejected_for_hmac_algorithms() {
        let refused =
            Issuer::new("HS256", Keys::Published(PublishedKeys::default()), None, None, ClaimNames::default());
        assert!(refused.unwrap_err().contains("secret"));
        assert!(Issuer::new("none", Keys::Shared(Vec::new()), None, None, ClaimNames::default()).is_err());
    }
}
