//! External token issuers: identity providers, or applications that sign tokens for their users.

use std::sync::{Arc, Once};

use jsonwebtoken::dangerous::insecure_decode_claims;
use jsonwebtoken::{Algorithm, DecodingKey, Validation, decode, decode_header};
use plenary_directory::clock::Clock;
use plenary_directory::model::{KeyId, TenantId, Timestamp, UserId, UserKind};

use super::claims::{self, Claims, fault};
use super::published_keys::PublishedKeys;
use super::token::{DEFAULT_TENANT, TokenError};
use super::user::{ADMIN, User};

/// The tolerated difference between the clocks of an issuer and this node, in seconds.
const LEEWAY_SECONDS: i128 = 60;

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

/// The names of an issuer's claims.
#[derive(Debug, Clone)]
pub struct ClaimNames {
    /// The user id.
    pub user: String,
    /// The tenant.
    pub tenant: String,
    /// The display name.
    pub name: String,
    /// The email address.
    pub email: String,
    /// The user type.
    pub user_type: String,
}

impl Default for ClaimNames {
    fn default() -> Self {
        let [user, tenant, name, email, user_type] =
            ["sub", "campus_id", "name", "email", "user_type"].map(str::to_owned);
        Self { user, tenant, name, email, user_type }
    }
}

/// Which email addresses of an issuer are trusted. An address gives access to invitations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TrustedEmails {
    /// Addresses that the issuer has verified (OpenID Connect Core 1.0 §5.1).
    Verified,
    /// All addresses, except those that the issuer explicitly marks as unverified.
    NotDenied,
    /// All addresses, verified or not.
    All,
}

/// A trusted token issuer.
#[derive(Clone)]
pub struct Issuer {
    keys: Keys,
    /// Checks only the algorithm and signature. This module checks the claims itself, since their format varies.
    signature: Validation,
    /// The required issuer (`iss`) and audience (`aud`).
    parties: [(&'static str, Option<String>); 2],
    claims: ClaimNames,
    /// If set, all users of this issuer belong to this tenant.
    tenant: Option<TenantId>,
    emails: TrustedEmails,
    /// The user types of administrators.
    admins: Vec<String>,
    /// Whether user ids like those of this cluster's accounts, guests and API keys are refused.
    refuses_own_ids: bool,
    /// Whether the operator has declared that this issuer's ids name the same people as those of other issuers.
    shares_users: bool,
    clock: Clock,
    /// Ensures that the warning about ignored email addresses is logged only once.
    warning: Arc<Once>,
}

impl std::fmt::Debug for Issuer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Issuer").field("claims", &self.claims).finish_non_exhaustive()
    }
}

impl Issuer {
    /// Accepts tokens that are signed with `algorithm` (RFC 7518 §3.1) and have the given `iss` and `aud`, if any.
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
        Ok(Self {
            // An issuer with a shared secret is one of the operator's own applications. These usually don't say
            // whether an address is verified.
            emails: if is_shared { TrustedEmails::NotDenied } else { TrustedEmails::Verified },
            keys,
            signature,
            parties: [("iss", issuer), ("aud", audience)].map(|(name, party)| (name, party.map(str::to_owned))),
            claims,
            tenant: None,
            admins: vec![ADMIN.to_owned()],
            refuses_own_ids: false,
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
        Self { tenant: Some(tenant), ..self }
    }

    /// Sets whether email addresses are trusted without `email_verified`.
    #[must_use]
    pub fn trusting_emails(self, trusted: bool) -> Self {
        Self { emails: if trusted { TrustedEmails::All } else { TrustedEmails::Verified }, ..self }
    }

    /// Sets the user types, roles or groups that make a user an administrator.
    #[must_use]
    pub fn with_admins(self, admins: Vec<String>) -> Self {
        Self { admins, ..self }
    }

    /// Refuses user ids like those that this cluster creates, so that the issuer's users can't act as its accounts.
    #[must_use]
    pub fn refusing_own_ids(self) -> Self {
        Self { refuses_own_ids: true, ..self }
    }

    /// Sets whether the issuer's tokens may name users of other issuers.
    #[must_use]
    pub fn sharing_users(self, shares_users: bool) -> Self {
        Self { shares_users, ..self }
    }

    /// Whether this is an identity provider with users of its own. The operator's applications can act as any user.
    const fn is_provider(&self) -> bool {
        !self.shares_users && (self.refuses_own_ids || matches!(self.keys, Keys::Published(_)))
    }

    /// The configured issuer URL, if this is an identity provider.
    pub(crate) fn provider(&self) -> Option<&str> {
        let [(_, issuer), _] = &self.parties;
        issuer.as_deref().filter(|_| self.is_provider()).map(|url| url.trim_end_matches('/'))
    }

    /// The issuer URL in a verified token, if this is an identity provider. Empty if the token names none.
    pub(super) fn provider_in(&self, claims: &Claims) -> Option<String> {
        let claimed = || claims::label(claims, "iss").unwrap_or_default().trim_end_matches('/').to_owned();
        self.is_provider().then(|| self.provider().map_or_else(claimed, str::to_owned))
    }

    /// The same rules for the ID tokens of a single sign-on. `None` unless the algorithm uses public keys.
    pub(super) fn of_id_tokens(&self, algorithm: &str, keys: PublishedKeys, iss: &str, aud: &str) -> Option<Self> {
        let Self { keys, signature, parties, .. } =
            Self::new(algorithm, Keys::Published(keys), Some(iss), Some(aud), ClaimNames::default()).ok()?;
        Some(Self { keys, signature, parties, ..self.clone() }.refusing_own_ids())
    }

    /// Fills in what a user lacks from the claims of the provider's userinfo endpoint.
    pub(super) fn completed(&self, user: User, info: &Claims) -> User {
        let type_by_address = || self.is_address(&self.claims.user_type).then(|| self.user_type(info).ok()?)?;
        User {
            user_type: user.user_type.or_else(type_by_address),
            name: user.name.or_else(|| claims::label(info, &self.claims.name)),
            email: user.email.or_else(|| self.email(info).ok().flatten()),
            picture: user.picture.or_else(|| claims::label(info, "picture")),
            ..user
        }
    }

    fn verify(&self, token: &str) -> Result<User, TokenError> {
        self.verify_with_claims(token).map(|(user, _)| user)
    }

    pub(super) fn verify_with_claims(&self, token: &str) -> Result<(User, Claims), TokenError> {
        if token.len() > MAX_TOKEN_BYTES {
            return Err(TokenError::Invalid);
        }
        let read = |key: &DecodingKey| Some(decode::<Claims>(token, key, &self.signature).ok()?.claims);
        let claims = match &self.keys {
            Keys::Shared(secret) => read(&DecodingKey::from_secret(secret)).ok_or(TokenError::Invalid)?,
            Keys::Published(keys) => match keys.find(token, read) {
                Err(TokenError::KeysUnavailable) if !self.may_have_signed(token) => return Err(TokenError::Invalid),
                found => found?,
            },
        };
        self.check_parties(&claims)?;
        check_times(&claims, self.clock.now())?;
        Ok((self.user(&claims)?, claims))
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

    fn user(&self, claims: &Claims) -> Result<User, TokenError> {
        let names = &self.claims;
        let (name, id) = match claims::id(claims, &names.user)? {
            None if names.user == "sub" => ("user_id", claims::id(claims, "user_id")?),
            id => (&*names.user, id),
        };
        let id = id.ok_or_else(|| fault(&names.user, "is missing: it must identify the user"))?;
        let is_allowed = UserId::from_untrusted(id.trim()).is_some();
        if self.is_untrusted_address(claims, name) {
            let problem = "is an unverified email address, which can't identify a user: verify it at the provider, or \
                set `trust_emails = true` in `auth.issuers` if users can't choose their address";
            return Err(fault(name, problem));
        }
        if id.trim().parse().is_ok_and(|id| is_reserved(&id, self.refuses_own_ids)) {
            return Err(fault(name, "has the form of this cluster's own ids, which are reserved"));
        }
        let id_fault = match id.parse::<UserId>() {
            Ok(_) if !id.trim().is_empty() => "must not begin with `mailto:`",
            Ok(_) | Err(_) => "must have 1 to 261 printable characters",
        };
        let id = id.parse::<UserId>().ok().filter(|_| is_allowed);
        let tenant = match &self.tenant {
            Some(tenant) => tenant.clone(),
            None => {
                let tenant = claims::id(claims, &names.tenant)?;
                tenant.as_deref().unwrap_or(DEFAULT_TENANT).parse::<TenantId>().map_err(|_| {
                    fault(
                        &names.tenant,
                        "must have at most 128 characters, without line breaks and other control characters",
                    )
                })?
            }
        };
        let synonym = || claims::label(claims, "userName").filter(|_| names.name == "name");
        Ok(User {
            id: id.ok_or_else(|| fault(name, id_fault))?,
            tenant,
            name: claims::label(claims, &names.name).or_else(synonym),
            email: self.email(claims)?,
            user_type: self.user_type(claims)?,
            picture: claims::label(claims, "picture"),
        })
    }

    /// Whether the email address in these claims is trusted.
    fn trusts_address(&self, claims: &Claims) -> bool {
        let verified = claims::answer(claims, "email_verified");
        match self.emails {
            TrustedEmails::All => true,
            TrustedEmails::NotDenied => verified != Some(false),
            // Microsoft Entra has a separate claim for addresses in a verified domain.
            TrustedEmails::Verified => verified.or_else(|| claims::answer(claims, "xms_edov")) == Some(true),
        }
    }

    /// Whether a claim holds an email address that users may have chosen. They never choose `sub`.
    fn is_address(&self, name: &str) -> bool {
        name == "email" || name == self.claims.email && name != "sub"
    }

    /// Whether a claim must not give an id or a role, because anybody could have entered its value.
    fn is_untrusted_address(&self, claims: &Claims, name: &str) -> bool {
        self.is_address(name) && !self.trusts_address(claims)
    }

    /// Returns the user's email address if it is trusted.
    fn email(&self, claims: &Claims) -> Result<Option<String>, TokenError> {
        let email = claims::list(claims, &self.claims.email)?.into_iter().next();
        let counts = self.trusts_address(claims);
        if email.is_some() && !counts && claims::answer(claims, "email_verified").is_none() {
            self.warning.call_once(|| {
                let [(_, issuer), _] = &self.parties;
                tracing::warn!(
                    issuer,
                    "the email addresses from an issuer are ignored, because its tokens have no `email_verified`: add \
                     that claim, or set `trust_emails = true` in `auth.issuers` if its users can't choose their address"
                );
            });
        }
        Ok(email.filter(|_| counts))
    }

    /// Returns the user type. If there are several roles or groups, an administrator role takes precedence.
    fn user_type(&self, claims: &Claims) -> Result<Option<String>, TokenError> {
        if self.is_untrusted_address(claims, &self.claims.user_type) {
            return Ok(None);
        }
        let mut types = claims::list(claims, &self.claims.user_type)?;
        if types.iter().any(|one| self.admins.contains(one)) {
            return Ok(Some(ADMIN.to_owned()));
        }
        types.retain(|one| one != ADMIN && !is_role_of_everyone(one));
        Ok(types.into_iter().next())
    }
}

/// Whether an issuer must not use this id. `own_ids` includes those that this cluster gives to its users and keys.
fn is_reserved(id: &UserId, own_ids: bool) -> bool {
    match id.kind() {
        UserKind::ApplicationUser(_) | UserKind::Application => true,
        UserKind::Account | UserKind::Guest => own_ids,
        UserKind::Address(_) | UserKind::External => {
            own_ids && id.as_str().parse::<KeyId>().is_ok_and(|key| key.to_string() == id.as_str())
        }
    }
}

/// Whether this is one of the roles that Keycloak gives to every user.
fn is_role_of_everyone(role: &str) -> bool {
    matches!(role, "offline_access" | "uma_authorization") || role.starts_with("default-roles-")
}

/// Checks `exp` and `nbf` (RFC 7519 §4.1).
fn check_times(claims: &Claims, now: Timestamp) -> Result<(), TokenError> {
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
    use serde_json::{Value, json};

    use super::*;

    const SECRET: &[u8] = b"a secret that is shared with a school";

    fn signed(claims: &Value) -> String {
        encode(&Header::new(Algorithm::HS256), claims, &EncodingKey::from_secret(SECRET)).unwrap()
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
            .with_admins(vec!["head@example.org".to_owned()]);
        let by_id = with_claims(ClaimNames { user: "email".to_owned(), ..ClaimNames::default() });
        let without_address = by_role.verify(&signed(&json!({"sub": "7", "exp": soon()}))).unwrap();
        for verified in [Some(true), Some(false), None] {
            let claims = json!({"sub": "7", "email": "head@example.org", "email_verified": verified, "exp": soon()});
            let (token, counts) = (signed(&claims), verified == Some(true));
            assert_eq!(by_role.verify(&token).unwrap().is_admin(), counts);
            assert_eq!(by_role.completed(without_address.clone(), claims.as_object().unwrap()).is_admin(), counts);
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
        let issuer = Issuer::new("EdDSA", Keys::Published(keys.clone()), None, None, ClaimNames::default()).unwrap();
        let header = Header { kid: Some("one".to_owned()), ..Header::new(Algorithm::EdDSA) };
        let claims = json!({"sub": "ada", "exp": soon()});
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
