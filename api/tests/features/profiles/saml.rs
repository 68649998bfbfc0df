//! Single sign-on with SAML.

mod addresses;
mod encryption;
mod ids;
mod outages;
mod provider;
mod refusals;
mod sizes;

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use axum::http::StatusCode;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use plenary_api::auth::{EmailTrust, Mapping, NameIdPolicy, SamlAttributes, SamlUsers};
use plenary_api::settings::Settings;
use plenary_directory::directory::Directory;
use serde_json::{Value, json};
use url::form_urlencoded::Serializer;

use super::single_sign_on::Browser;
use super::{PASSWORD, account, cause, minutes_later};
use crate::support::{Answer, World};
use provider::{Asked, Key, MockSaml, PERSISTENT, SITE, between, element, metadata};

fn world_of(provider: &Arc<MockSaml>, users: SamlUsers) -> World {
    World::with(Settings {
        saml: vec![provider.registered(users)],
        url: Some(SITE.to_owned()),
        ..World::new().settings
    })
}

fn scene() -> (World, Arc<MockSaml>) {
    let provider = MockSaml::new();
    (world_of(&provider, SamlUsers::default()), provider)
}

/// Another node of the cluster, which shares nothing about the provider with the first.
async fn other_node(world: &World, provider: &Arc<MockSaml>) -> World {
    let mut other = world.second_node().await;
    other.settings.saml = vec![provider.registered(SamlUsers::default())];
    other.router = other.server().router();
    other
}

async fn provider_id(world: &World) -> Value {
    world.ask("GET", "/api/auth/methods", None, None).await.json()["data"]["providers"][0]["id"].clone()
}

async fn start(world: &World, browser: &mut Browser) -> Answer {
    let body = json!({"provider": provider_id(world).await, "next": "/past"});
    browser.ask(world, "POST", "/api/auth/sso/start", body).await
}

/// A new browser that has gone to the provider.
async fn visit(world: &World) -> (Browser, Asked) {
    let mut browser = Browser::default();
    let started = start(world, &mut browser).await;
    assert_eq!(started.status, StatusCode::OK, "{}", started.text);
    (browser, Asked::at(&started.json()["data"]["url"]))
}

async fn finish(world: &World, browser: &mut Browser, asked: &Asked, xml: &str) -> Answer {
    let body = json!({"state": asked.state, "saml_response": STANDARD.encode(xml)});
    browser.ask(world, "POST", "/api/auth/sso/finish", body).await
}

/// Signs in with the response that `respond` makes. Returns the user's id, name, address and type, or else the cause.
async fn sign_in(world: &World, respond: impl FnOnce(&Asked) -> String) -> Value {
    let (mut browser, asked) = visit(world).await;
    let finished = finish(world, &mut browser, &asked, &respond(&asked)).await;
    if !finished.status.is_success() {
        return json!(cause(&finished));
    }
    let me = browser.me(world).await;
    json!([me["user_id"], me["name"], me["email"], me["user_type"]])
}

fn ada() -> Value {
    json!(["ada-7", "Ada", "ada@example.org", null])
}

#[tokio::test]
async fn the_order_of_attribute_names_counts_but_not_that_of_their_values() {
    let (world, provider) = scene();
    let role_of = async |world: &World, attributes: &[(&str, &str)]| {
        let result = sign_in(world, |asked| provider.key.sign_assertion(&asked.response_with(0, attributes))).await;
        result.get(3).unwrap_or(&result).clone()
    };
    let affiliations = [("eduPersonAffiliation", "employee"), ("eduPersonPrimaryAffiliation", "student")];
    assert_eq!(role_of(&world, &affiliations).await, "student");
    let keycloak = [("Role", "view-profile"), ("Role", "default-roles-school"), ("Role", "teacher")];
    assert_eq!(role_of(&world, &keycloak).await, "teacher");
    assert_eq!(role_of(&world, &[("role", "maths"), ("role", "art")]).await, "art");
    assert_eq!(role_of(&world, &[("role", "art"), ("role", "maths")]).await, "art");

    let mapping = Mapping { requires_role: true, ..Mapping::default() };
    let strict = world_of(&provider, SamlUsers { mapping, ..SamlUsers::default() });
    assert_eq!(role_of(&strict, &keycloak[..2]).await, "no_role");
}

#[tokio::test]
async fn a_sign_in_starts_on_one_node_and_ends_on_another() {
    let (world, provider) = scene();
    let other = other_node(&world, &provider).await;
    let (mut browser, asked) = visit(&world).await;
    let own = world.ask("GET", "/video/saml/metadata", None, None).await.text;
    for url in [format!("{SITE}/saml/acs"), format!("{SITE}/saml/metadata")] {
        assert!(asked.xml.contains(&url) && own.contains(&url), "{url}: {} {own}", asked.xml);
    }
    assert!(
        asked.xml.contains(PERSISTENT) && !own.contains("Format"),
        "only a request asks for a NameID: {}",
        asked.xml
    );
    assert!(own.contains("WantAssertionsSigned=\"true\""), "{own}");
    let finished = finish(&other, &mut browser, &asked, &provider.key.sign_assertion(&asked.response())).await;
    let expected = json!({"next": "/past", "name": "Ada", "expires_in": 43_200});
    assert_eq!(finished.json()["data"], expected, "{}", finished.text);
    assert_eq!(browser.me(&world).await["user_id"], "ada-7");
    let out = browser.ask(&world, "POST", "/api/auth/logout", json!({})).await.json();
    assert_eq!([&out["data"]["provider_url"], &browser.me(&world).await], [&Value::Null; 2]);
}

#[tokio::test]
async fn either_signature_is_enough_and_clocks_may_differ_a_little() {
    let (world, provider) = scene();
    let key = &provider.key;
    assert_eq!(sign_in(&world, |asked| key.sign_response(&asked.response())).await, ada());
    assert_eq!(sign_in(&world, |asked| key.sign_response(&key.sign_assertion(&asked.response()))).await, ada());
    for minutes in [-7, 2] {
        assert_eq!(sign_in(&world, |asked| key.sign_assertion(&asked.response_with(minutes, &[]))).await[0], "ada-7");
    }
    // A comment is not signed, so it must not cut a value short.
    let commented = |asked: &Asked| key.sign_assertion(&asked.response()).replace("ada-7", "ada<!-- -->-7");
    assert_eq!(sign_in(&world, commented).await, ada());
}

#[tokio::test]
async fn the_form_of_the_provider_is_handed_to_the_sign_in_page_as_text() {
    let (world, _provider) = scene();
    let post = async |state: &str| {
        let form =
            Serializer::new(String::new()).extend_pairs([("SAMLResponse", "PHIvPg=="), ("RelayState", state)]).finish();
        world.ask_as("POST", "/video/saml/acs", None, "application/x-www-form-urlencoded", form).await
    };
    let page = post("\"><img src=x>").await;
    let data = r#"data-response="PHIvPg==" data-state="&quot;&gt;&lt;img src=x&gt;" data-page="/video/login""#;
    assert!(page.text.contains(data) && !page.headers.contains_key("set-cookie"), "{page:?}");
    assert_eq!(page.headers["cache-control"], "no-store");
    // The provider's portal sends a response that nobody has asked for.
    let again = format!("/video/login?provider={}", provider_id(&world).await.as_str().unwrap());
    assert_eq!(post("").await.headers["location"], again.as_str());
    assert_eq!(World::new().ask("GET", "/saml/metadata", None, None).await.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_request_is_posted_if_the_provider_takes_no_redirect() {
    let ((world, provider), minutes) = (scene(), Arc::<AtomicI64>::default());
    let (world, by_redirect) = (minutes_later(&world, &minutes), metadata(&[("", &provider.key)]));
    let by_post = by_redirect.replace("HTTP-Redirect", "HTTP-POST").replace("sso?a=1", "post?a=1&amp;b=2");
    *provider.metadata.lock() = Some(by_post.clone());
    let mut browser = Browser::default();
    let started = start(&world, &mut browser).await.json();
    let path = started["data"]["url"].as_str().unwrap().strip_prefix("https://example.org").unwrap();
    let page = world.ask("GET", &format!("{path}&action=https://other.example"), None, None).await;
    assert_eq!(between(&page.text, "action=\"", "\""), "https://id.example.org/post?a=1&amp;b=2");
    let policy = page.headers["content-security-policy"].to_str().unwrap();
    assert!(policy.starts_with("default-src 'none'; script-src 'sha256-") && !policy.contains("form-action"));
    let field = |name: &str| between(&page.text, &format!("name=\"{name}\" value=\""), "\"").to_owned();
    let xml = String::from_utf8(STANDARD.decode(field("SAMLRequest")).unwrap()).unwrap();
    let asked = Asked { id: between(&xml, " ID=\"", "\"").to_owned(), state: field("RelayState"), xml };
    finish(&world, &mut browser, &asked, &provider.key.sign_assertion(&asked.response())).await;
    assert_eq!(browser.me(&world).await["user_id"], "ada-7");

    let markup = world.ask("GET", &path.replace(&asked.state, "%22%3E%3Cimg%3E"), None, None).await;
    assert!(markup.text.contains("value=\"&quot;&gt;&lt;img&gt;\""), "{}", markup.text);
    let empty = world.ask("GET", "/video/saml/request", None, None).await;
    assert_eq!(empty.paths(), ["provider", "SAMLRequest", "RelayState"]);

    let service = format!("<SingleSignOnService{}/></IDP", between(&by_redirect, "<SingleSignOnService", "/>"));
    *provider.metadata.lock() = Some(by_post.replace("</IDP", &service));
    minutes.store(1, Ordering::Relaxed);
    let started = start(&world, &mut browser).await.json();
    assert!(started["data"]["url"].as_str().unwrap().starts_with("https://id.example.org/sso?a=1&"), "{started}");
    assert_eq!(world.ask("GET", path, None, None).await.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn an_assertion_needs_no_name_id_if_an_attribute_identifies_the_user() {
    let (world, provider) = scene();
    for (name_ids, attributes, expected) in [
        (0, vec![("eduPersonTargetedID", "x9")], json!(["x9", "x9", null, null])),
        (0, vec![("uid", "ada")], json!("reusable_id")),
        (0, vec![("mail", "ada@example.org")], json!("no_user_id")),
        (2, vec![("uid", "ada")], json!("no_user_id")),
    ] {
        let respond = |asked: &Asked| {
            let xml = asked.response_with(0, &attributes);
            let name_id = element(&xml, "s:NameID");
            provider.key.sign_assertion(&xml.replace(&name_id, &name_id.repeat(name_ids)))
        };
        assert_eq!(sign_in(&world, respond).await, expected, "{name_ids} {attributes:?}");
    }
}

#[tokio::test]
async fn assertions_expire_by_the_clock_of_the_cluster() {
    let (world, provider) = scene();
    let world = minutes_later(&world, &Arc::new(AtomicI64::new(60)));
    for (minutes, is_valid) in [(-60, false), (0, false), (51, false), (53, true), (62, true), (64, false)] {
        let found = sign_in(&world, |asked| provider.key.sign_assertion(&asked.response_with(minutes, &[]))).await;
        assert_eq!(found.get(0).unwrap_or(&found), if is_valid { "ada-7" } else { "expired" }, "{minutes}");
    }
}

#[tokio::test]
async fn keys_follow_the_metadata() {
    let ((world, provider), minutes, new) = (scene(), Arc::<AtomicI64>::default(), Key::new());
    let (world, old) = (minutes_later(&world, &minutes), &provider.key);
    let refused = json!("wrong_certificate");
    for (published, expected) in [
        (metadata(&[("use='signing'", old), ("use='encryption'", &new)]), [ada(), refused.clone()]),
        (metadata(&[("", old), ("", &new)]), [ada(), ada()]),
        (metadata(&[("use='signing'", &new)]), [refused, ada()]),
    ] {
        *provider.metadata.lock() = Some(published);
        minutes.fetch_add(1, Ordering::Relaxed);
        for (key, expected) in [old, &new].into_iter().zip(expected) {
            assert_eq!(sign_in(&world, |asked| key.sign_assertion(&asked.response())).await, expected);
        }
    }
}

#[tokio::test]
async fn under_a_policy_a_new_role_ends_the_sessions_with_the_old_one() {
    for lesser in ["student", "guest"] {
        let provider = MockSaml::new();
        let roles = ["teacher", lesser].map(|role| (role.to_owned(), role.to_owned()));
        let world = world_of(
            &provider,
            SamlUsers { mapping: Mapping { roles: roles.into(), ..Mapping::default() }, ..SamlUsers::default() },
        );
        let admin = world.token_with("root", "default", Some("admin"));
        let teacher = json!({"role": "teacher", "rights": ["host", "create_meetings"]});
        let policy = json!({"roles": [teacher], "other_roles": [], "guests": []});
        assert_eq!(world.ask("PUT", "/api/policy", Some(&admin), Some(&policy)).await.status, StatusCode::OK);
        let session = async |role: &str| {
            let (mut browser, asked) = visit(&world).await;
            let response = asked.response_with(0, &[("mail", "ada@example.org"), ("role", role)]);
            finish(&world, &mut browser, &asked, &provider.key.sign_assertion(&response)).await;
            browser
        };
        let create = async |browser: &mut Browser| {
            browser.ask(&world, "POST", "/api/meeting", json!({"meeting_name": "Class"})).await
        };

        let mut earlier = session("teacher").await;
        session("teacher").await;
        assert!(create(&mut earlier).await.status.is_success(), "the same role ends no session");
        let mut later = session(lesser).await;
        assert_eq!(create(&mut earlier).await.status, StatusCode::UNAUTHORIZED, "{lesser}");
        assert_eq!(create(&mut later).await.code(), "POLICY_DENIED", "{lesser}");
    }
}

#[tokio::test]
async fn an_idle_session_expires() {
    let ((world, provider), minutes) = (scene(), Arc::<AtomicI64>::default());
    let admin = world.token_with("root", "default", Some("admin"));
    let saved = world.ask("PUT", "/api/policy", Some(&admin), Some(&json!({"idle_minutes": 15}))).await;
    assert_eq!(saved.status, StatusCode::OK, "{}", saved.text);
    let world = minutes_later(&world, &minutes);
    let (mut browser, asked) = visit(&world).await;
    finish(&world, &mut browser, &asked, &provider.key.sign_assertion(&asked.response())).await;

    minutes.store(10, Ordering::Relaxed);
    assert_eq!(browser.ask(&world, "POST", "/api/auth/activity", json!({})).await.status, StatusCode::OK);
    for (minute, user) in [(20, json!("ada-7")), (26, Value::Null)] {
        minutes.store(minute, Ordering::Relaxed);
        assert_eq!(browser.me(&world).await["user_id"], user, "minute {minute}");
    }
}

#[tokio::test]
async fn an_administrator_signs_in_while_the_provider_is_down() {
    let (world, provider) = scene();
    *provider.metadata.lock() = None;
    account(&world, "head@example.org", "admin").await;
    let mut browser = Browser::default();
    let started = start(&world, &mut browser).await;
    assert_eq!([started.code(), cause(&started)], ["ISSUER_UNAVAILABLE", "unreachable"]);
    browser.ask(&world, "POST", "/api/auth/login", json!({"email": "head@example.org", "password": PASSWORD})).await;
    assert_eq!(browser.me(&world).await["user_type"], "admin");
}

#[tokio::test]
async fn the_usual_attributes_need_no_settings() {
    let provider = MockSaml::new();
    let transient = "urn:oasis:names:tc:SAML:2.0:nameid-format:transient";
    let address = "urn:oasis:names:tc:SAML:1.1:nameid-format:emailAddress";
    let entra = vec![
        ("http://schemas.microsoft.com/identity/claims/objectidentifier", "0c1f"),
        ("http://schemas.microsoft.com/identity/claims/displayname", "Ada L."),
        ("http://schemas.xmlsoap.org/ws/2005/05/identity/claims/name", "al@example.org"),
        ("http://schemas.xmlsoap.org/ws/2005/05/identity/claims/emailaddress", "Ada@example.org"),
        ("http://schemas.microsoft.com/ws/2008/06/identity/claims/role", "teacher"),
    ];
    let okta = vec![("firstName", "Ada"), ("lastName", "L."), ("email", "ada@example.org"), ("groups", "Everyone")];
    let shibboleth = vec![
        ("urn:oid:1.3.6.1.4.1.5923.1.1.1.10", "<s:NameID>x9</s:NameID>"),
        ("urn:oid:2.16.840.1.113730.3.1.241", "Ada &amp; L."),
        ("urn:oid:0.9.2342.19200300.100.1.3", "ada@example.org"),
        ("urn:oid:1.3.6.1.4.1.5923.1.1.1.1", "member"),
        ("urn:oid:1.3.6.1.4.1.5923.1.1.1.1", "student"),
    ];
    for (format, attributes, expected) in [
        (address, entra, json!(["0c1f", "Ada L.", "Ada@example.org", "teacher"])),
        (PERSISTENT, okta, json!(["ada-7", "Ada L.", "ada@example.org", null])),
        (transient, shibboleth, json!(["x9", "Ada & L.", "ada@example.org", "student"])),
        (transient, vec![("uid", "ada"), ("role", "admin")], json!(["ada", "ada", null, null])),
        (transient, vec![("mail", "ada@example.org"), ("NameID", "bob")], json!("transient_id")),
        (transient, vec![("uid", "ada"), ("uid", "bob")], json!("no_user_id")),
        (transient, vec![("uid", "mailto:bob@example.org")], json!("no_user_id")),
    ] {
        let name_id = if attributes[0].0 == "uid" { NameIdPolicy::Any } else { NameIdPolicy::Automatic };
        let world = world_of(&provider, SamlUsers { name_id, ..SamlUsers::default() });
        let respond = |asked: &Asked| asked.response_with(0, &attributes).replace(PERSISTENT, format);
        assert_eq!(sign_in(&world, |asked| provider.key.sign_assertion(&respond(asked))).await, expected);
    }
}

#[tokio::test]
async fn settings_choose_the_id_and_the_role() {
    let provider = MockSaml::new();
    let roles =
        [("faculty", "teacher"), ("pupils", "student")].map(|(value, role)| (value.to_owned(), role.to_owned()));
    let users = SamlUsers {
        attributes: SamlAttributes { user: Some("number".to_owned()), ..SamlAttributes::default() },
        mapping: Mapping { admins: vec!["it".to_owned()], roles: roles.into(), requires_role: false },
        email_trust: EmailTrust::None,
        tenant: Some("campus_123".parse().unwrap()),
        ..SamlUsers::default()
    };
    let world = world_of(&provider, users);
    let (taken, _) = account(&world, "head@example.org", "admin").await;
    let (number, mail) = (("number", "41"), ("mail", "ada@example.org"));
    for (attributes, expected) in [
        (vec![number, mail, ("groups", "pupils"), ("role", "faculty")], json!(["41", "41", null, "teacher"])),
        (vec![number, ("groups", "pupils"), ("groups", "it")], json!(["41", "41", null, "admin"])),
        (vec![number, ("role", "teacher")], json!(["41", "41", null, null])),
        (vec![("uid", "ada")], json!("no_user_id")),
        (vec![("number", taken.as_str())], json!("no_user_id")),
    ] {
        assert_eq!(
            sign_in(&world, |asked| provider.key.sign_assertion(&asked.response_with(0, &attributes))).await,
            expected
        );
    }
}

#[tokio::test]
async fn a_test_shows_the_attributes_and_the_fix_and_changes_nothing() {
    let (world, provider) = scene();
    let admin = world.token_with("root", "campus_123", Some("admin"));
    let ask = async |step: &str, body: Value| {
        world.ask("POST", &format!("/api/auth/sso/test/{step}"), Some(&admin), Some(&body)).await.json()["data"].clone()
    };
    let started = ask("start", json!({"provider": provider_id(&world).await})).await;
    let (asked, revision) = (Asked::at(&started["url"]), world.directory.read_local().revision());
    let test = async |xml: String| {
        let response = STANDARD.encode(provider.key.sign_assertion(&xml));
        ask("finish", json!({"test": started["test"], "state": asked.state, "saml_response": response})).await
    };
    let works = test(asked.response()).await;
    assert_eq!(works["user"]["user_id"], "ada-7", "{works}");
    let claims = json!({"NameID": "ada-7", "displayName": "Ada", "mail": "ada@example.org"});
    assert_eq!(works["received"], json!([{"source": "assertion", "claims": claims}]));
    let fails = test(asked.response().replace(":persistent", ":transient")).await;
    assert!(fails["failure"]["message"].as_str().unwrap().contains("`attributes.user`"), "{fails}");
    assert_eq!(fails["received"], works["received"]);
    assert_eq!(world.directory.read_local().revision(), revision);
}

#[tokio::test]
async fn an_untrusted_id_is_no_address_but_existing_users_keep_theirs() {
    let provider = MockSaml::new();
    let attributes = SamlAttributes { user: Some("login".to_owned()), ..SamlAttributes::default() };
    let users = SamlUsers { attributes, ..SamlUsers::default() };
    let mut world = world_of(&provider, users.clone());
    let id_of = async |world: &World, login: &str| {
        let result =
            sign_in(world, |asked| provider.key.sign_assertion(&asked.response_with(0, &[("login", login)]))).await;
        result.get(0).unwrap_or(&result).clone()
    };
    assert_eq!(id_of(&world, "ada@example.org").await, "ada@example.org");
    world.settings.saml =
        world_of(&provider, SamlUsers { email_trust: EmailTrust::None, ..users }).settings.saml.clone();
    world.router = world.server().router();
    assert_eq!(id_of(&world, "ada@example.org").await, "ada@example.org");
    assert_eq!(id_of(&world, "head@example.org").await, "head%40example.org");
    assert_eq!(id_of(&world, "head%40example.org").await, "reserved_id");
}

#[tokio::test]
async fn a_copy_of_the_cookie_ends_with_the_sign_out() {
    let (world, provider) = scene();
    let (mut browser, asked) = visit(&world).await;
    finish(&world, &mut browser, &asked, &provider.key.sign_assertion(&asked.response_with(0, &[("uid", "ada")])))
        .await;
    let mut copy = browser.clone();
    assert!(copy.me(&world).await.is_object());
    browser.ask(&world, "POST", "/api/auth/logout", json!({})).await;
    assert!(!copy.me(&world).await.is_object());
}
