//! Simulates common identity providers, each with the settings in `docs/operators/single-sign-on.md`.
//!
//! The profiles follow the providers' documentation and their users' reports. None was recorded from a real server.

use axum::http::StatusCode;
use plenary_api::auth::ClaimNames;
use plenary_api::settings::Settings;
use serde_json::{Value, json};

use super::mock_provider::{MockProvider, SecretPlace, merged, query_of};
use super::single_sign_on::{Browser, settings};
use super::test_sign_in::{codes, run_test};
use crate::support::World;

const NAME: &str = "Ada Lovelace";
const EMAIL: &str = "ada@example.org";

/// How a provider differs from the mock, how it is configured, and the result. The role `head` is in `admins`.
struct Profile {
    provider: &'static str,
    issuer: &'static str,
    discovery: Value,
    discovery_redirect: Option<&'static str>,
    secret_place: SecretPlace,
    tokens: Value,
    id_token: Value,
    user_info: Value,
    /// The claims of the user id, the address and the roles.
    claims: [&'static str; 3],
    trust_emails: bool,
    /// The id, name, address and type.
    user: Value,
    notes: &'static [&'static str],
}

fn usual() -> Profile {
    Profile {
        provider: "",
        issuer: "https://id.example.org",
        discovery: json!({}),
        discovery_redirect: None,
        secret_place: SecretPlace::Basic,
        tokens: json!({"expires_in": 3600}),
        id_token: json!({}),
        user_info: json!({"sub": "ada"}),
        claims: ["sub", "email", "groups"],
        trust_emails: false,
        user: json!(["ada", NAME, EMAIL, "admin"]),
        notes: &[],
    }
}

fn microsoft() -> Vec<Profile> {
    let entra = || Profile {
        provider: "Entra",
        issuer: "https://login.microsoftonline.com/7c9e6679-7425-40de-944b-e07fc1f90ae7/v2.0",
        tokens: json!({"expires_in": 3599, "ext_expires_in": 3599}),
        id_token: json!({"sub": "pairwise", "oid": "ada", "name": NAME, "email": EMAIL, "xms_edov": true, "roles": ["head"]}),
        user_info: json!({"sub": "pairwise", "name": NAME, "email": EMAIL,
                          "picture": "https://graph.microsoft.com/v1.0/me/photo/$value"}),
        claims: ["oid", "email", "roles"],
        ..usual()
    };
    let adfs = || Profile {
        provider: "AD FS",
        issuer: "https://fs.example.org/adfs",
        tokens: json!({"token_type": "bearer", "resource": "urn:microsoft:userinfo"}),
        id_token: json!({"sub": "GZls+nJ/mtb=", "upn": EMAIL, "unique_name": "SCHOOL\\ada", "given_name": "Ada",
                         "family_name": "Lovelace", "role": "head"}),
        user_info: json!({"sub": "GZls+nJ/mtb="}),
        claims: ["sub", "upn", "role"],
        trust_emails: true,
        user: json!(["GZls+nJ/mtb=", NAME, EMAIL, "admin"]),
        ..usual()
    };
    vec![
        entra(),
        Profile {
            provider: "Entra with its older endpoint, and without `xms_edov`",
            tokens: json!({"expires_in": "3599", "ext_expires_in": "3599", "expires_on": "1790000000"}),
            id_token: merged(entra().id_token, &json!({"xms_edov": null})),
            user: json!(["ada", NAME, null, "admin"]),
            notes: &["email_unverified"],
            ..entra()
        },
        Profile {
            provider: "Entra for a user in more than 200 groups",
            id_token: merged(entra().id_token, &json!({"_claim_names": {"groups": "src1"}})),
            claims: ["oid", "email", "groups"],
            user: json!(["ada", NAME, EMAIL, null]),
            notes: &["roles_too_many"],
            ..entra()
        },
        Profile {
            provider: "Azure AD B2C",
            issuer: "https://school.b2clogin.com/tfp/7c9e6679-7425-40de-944b-e07fc1f90ae7/b2c_1_sign_in/v2.0",
            discovery: json!({"userinfo_endpoint": null}),
            tokens: json!({"access_token": null, "expires_in": null, "not_before": "1790000000", "id_token_expires_in": 3600}),
            id_token: json!({"given_name": "Ada", "family_name": "Lovelace", "emails": [EMAIL], "extension_Role": "head"}),
            claims: ["sub", "emails", "extension_Role"],
            trust_emails: true,
            ..usual()
        },
        adfs(),
        Profile {
            provider: "AD FS without claim rules",
            id_token: merged(adfs().id_token, &json!({"given_name": null, "family_name": null, "role": null})),
            user_info: Value::Null,
            user: json!(["GZls+nJ/mtb=", EMAIL, EMAIL, null]),
            notes: &["userinfo_failed", "name_missing", "roles_missing"],
            ..adfs()
        },
    ]
}

fn others() -> Vec<Profile> {
    let ada = json!({"sub": "ada", "name": NAME, "email": EMAIL, "email_verified": true});
    let with = |more: Value| merged(ada.clone(), &more);
    let authentik = || Profile {
        provider: "Authentik",
        issuer: "https://id.example.org/application/o/plenary",
        discovery: json!({"issuer": "https://id.example.org/application/o/plenary/"}),
        secret_place: SecretPlace::UndecodedBasicOrBody,
        id_token: with(json!({"iss": "https://id.example.org/application/o/plenary/", "email_verified": false,
                              "given_name": NAME, "groups": ["authentik Users", "head"]})),
        trust_emails: true,
        ..usual()
    };
    vec![
        Profile {
            provider: "Google",
            issuer: "https://accounts.google.com",
            discovery: json!({"end_session_endpoint": null}),
            id_token: with(json!({"sub": "107691503500061507151", "azp": "plenary", "hd": "example.org"})),
            claims: ["sub", "email", "email"],
            user: json!(["107691503500061507151", NAME, EMAIL, EMAIL]),
            notes: &["not_admin"],
            ..usual()
        },
        Profile {
            provider: "Okta",
            id_token: with(json!({"email_verified": null, "preferred_username": EMAIL})),
            user_info: with(json!({"groups": ["Everyone", "head"]})),
            ..usual()
        },
        Profile {
            provider: "Keycloak",
            issuer: "https://id.example.org/realms/school",
            discovery: json!({"authorization_response_iss_parameter_supported": true}),
            tokens: json!({"refresh_expires_in": 1800, "not-before-policy": 0, "session_state": "one"}),
            id_token: with(json!({"azp": "plenary", "sid": "one",
                                  "realm_access": {"roles": ["default-roles-school", "offline_access", "head"]}})),
            claims: ["sub", "email", "realm_access.roles"],
            ..usual()
        },
        authentik(),
        Profile {
            provider: "Authentik without `trust_emails`",
            trust_emails: false,
            user: json!(["ada", NAME, null, "admin"]),
            notes: &["email_unverified"],
            ..authentik()
        },
        Profile {
            provider: "Authelia",
            discovery: json!({"end_session_endpoint": null, "authorization_response_iss_parameter_supported": true}),
            tokens: json!({"token_type": "bearer"}),
            id_token: json!({"aud": ["plenary"], "azp": "plenary", "amr": ["pwd"]}),
            user_info: with(json!({"preferred_username": "al", "groups": ["staff", "head"]})),
            ..usual()
        },
        Profile {
            provider: "Authelia with login names as ids",
            user_info: with(json!({"preferred_username": "al", "groups": ["staff"]})),
            claims: ["preferred_username", "email", "groups"],
            user: json!(["al", NAME, EMAIL, "staff"]),
            notes: &["not_admin"],
            ..usual()
        },
        Profile {
            provider: "Zitadel",
            id_token: json!({"aud": ["69234237810729019", "plenary"], "azp": "plenary", "preferred_username": "al@north",
                             "urn:zitadel:iam:org:project:roles": {"head": {"2001": "north.example.org"}}}),
            user_info: ada.clone(),
            claims: ["sub", "email", "urn:zitadel:iam:org:project:roles"],
            ..usual()
        },
        Profile {
            provider: "Nextcloud",
            discovery: json!({"token_endpoint_auth_methods_supported": ["client_secret_post"]}),
            discovery_redirect: Some("/index.php/apps/oidc/openid-configuration"),
            secret_place: SecretPlace::Body,
            id_token: with(json!({"azp": "plenary", "groups": ["admin", "head"]})),
            ..usual()
        },
    ]
}

#[tokio::test]
async fn each_provider_signs_its_users_in_and_out() {
    for profile in microsoft().into_iter().chain(others()) {
        let (name, provider) = (profile.provider, MockProvider::new(profile.issuer));
        {
            let mut behaviour = provider.behaviour();
            let common = json!({
                "token_endpoint_auth_methods_supported": ["client_secret_basic", "client_secret_post"],
                "authorization_response_iss_parameter_supported": null,
            });
            behaviour.discovery = merged(merged(behaviour.discovery.clone(), &common), &profile.discovery);
            (behaviour.discovery_redirect, behaviour.secret_place) = (profile.discovery_redirect, profile.secret_place);
            (behaviour.tokens, behaviour.claims) = (profile.tokens, profile.id_token);
            behaviour.user_info = profile.user_info;
        }
        let [user, email, user_type] = profile.claims.map(str::to_owned);
        let claims = ClaimNames { user, email, user_type, ..ClaimNames::default() };
        let providers = vec![provider.registered_with(claims, profile.trust_emails)];
        let (world, mut browser) = (World::with(Settings { providers, ..settings(&[]) }), Browser::default());
        let shown = |user: &Value| json!([user["user_id"], user["name"], user["email"], user["user_type"]]);

        let test = run_test(&world, &provider).await;
        assert_eq!(
            (shown(&test["user"]), codes(&test)),
            (profile.user.clone(), profile.notes.to_vec()),
            "{name}: {test}"
        );
        assert_eq!(browser.sign_in(&world, &provider).await.status, StatusCode::OK, "{name}");
        let me = browser.me(&world).await;
        assert_eq!((shown(&me), &me["profile_image"]), (profile.user, &Value::Null), "{name}");

        let out = browser.ask(&world, "POST", "/api/auth/logout", json!({})).await.json();
        let url = &out["data"]["provider_url"];
        let has_page = provider.behaviour().discovery["end_session_endpoint"].is_string();
        assert_eq!(url.is_string() && query_of(url).contains_key("id_token_hint"), has_page, "{name}");
    }
}
