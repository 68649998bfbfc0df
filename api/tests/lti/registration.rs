//! Dynamic registration, and deep linking with the cluster's own key.

use jsonwebtoken::jwk::JwkSet;
use jsonwebtoken::{Algorithm, DecodingKey, Validation, decode, decode_header};
use serde_json::{Value, json};

use super::platform::{claims, lti, merged, text};
use super::{Campus, TENANT, ada, assert_refused};
use crate::support::Answer;

const SELECTION: &str = "https://purl.imsglobal.org/spec/lti-dl/claim/";

impl Campus {
    /// The path of a new registration link.
    async fn link(&self, application: &str) -> String {
        let key = json!({"name": "Courses", "application": application, "platform": "lti", "lti": {"dynamic": true}});
        let admin = self.world.token_with("root", TENANT, Some("admin"));
        let url = text(&self.world.ask("POST", "/api/keys", Some(&admin), Some(&key)).await, "key");
        url.strip_prefix("https://example.org/video").unwrap().to_owned()
    }

    async fn open(&self, link: &str) -> Answer {
        let path = format!("{link}&openid_configuration=https://lms.example.org/configuration&registration_token=once");
        self.world.ask("GET", &path, None, None).await
    }
}

#[tokio::test]
async fn a_link_registers_one_platform_and_gives_nothing_else() {
    let campus = Campus::new().await;
    campus.administer("DELETE", &format!("/api/keys/{}", campus.key)).await;
    let link = campus.link("moodle").await;
    assert_eq!(campus.world.ask("GET", "/api/me", link.split('=').nth(1), None).await.status, 401);
    assert_refused(
        &campus.lms.start(&campus.world, &json!({"iss": "/", "client_id": null})).await,
        400,
        "not registered",
    );
    assert_refused(&campus.world.ask("GET", &link, None, None).await, 400, "this link is for the platform");
    assert_refused(&campus.open(&link[..link.len() - 1]).await, 403, "is incomplete");
    campus.lms.behaviour.lock().is_down = true;
    assert_refused(&campus.open(&link).await, 400, "502 Bad Gateway");
    campus.lms.behaviour.lock().is_down = false;

    assert_refused(&campus.open(&link).await, 200, "org.imsglobal.lti.close");
    let (authorisation, tool) = campus.lms.behaviour.lock().registered.pop().unwrap();
    assert_eq!((&*authorisation, &tool["jwks_uri"]), ("Bearer once", &json!("https://example.org/video/lti/keys")));
    let in_any_deployment =
        merged(claims("ada", "membership/Instructor#Lecturer", "a"), &json!({lti("deployment_id"): "77"}));
    assert_eq!(campus.lms.enter(&campus.world, &in_any_deployment).await.status, 200);
    assert_refused(&campus.open(&link).await, 403, "was used");
    assert_refused(&campus.open(&campus.link("other").await).await, 409, "another application");
}

#[tokio::test]
async fn a_link_expires_and_leads_to_no_private_address() {
    let campus = Campus::new().await;
    let link = campus.link("moodle").await;
    let private = campus.world.ask("GET", &format!("{link}&openid_configuration=https://127.0.0.1/"), None, None).await;
    assert_refused(&private, 400, "webhooks.private_networks");
    campus.pass_minutes(24 * 60 + 1);
    assert_refused(&campus.open(&link).await, 403, "older than a day");
    assert_eq!(campus.lms.behaviour.lock().fetches, 0);
}

#[tokio::test]
async fn a_selection_is_signed_with_the_key_that_every_node_publishes() {
    let campus = Campus::new().await;
    let settings = json!({"deep_link_return_url": "https://lms.example.org/back", "data": "theirs", "title": "Week 1"});
    let request =
        json!({lti("message_type"): "LtiDeepLinkingRequest", format!("{SELECTION}deep_linking_settings"): settings});
    let launched = campus.lms.launch(&campus.world, &merged(ada(), &request)).await;
    assert_eq!(launched.json()["data"]["selection"]["title"], "Week 1");
    let (token, choice) = (text(&launched, "token"), json!({"title": "Seminar", "shared": true}));
    assert_refused(&campus.read(&token).await, 401, "no launch");
    let select = async |token: &str| campus.world.ask("POST", "/lti/select", Some(token), Some(&choice)).await;
    assert_refused(&select(&campus.page(&ada()).await).await, 401, "selection");

    let response = select(&token).await;
    assert_eq!(text(&response, "url"), "https://lms.example.org/back");
    let keys = campus.world.second_node().await.ask("GET", "/lti/keys", None, None).await;
    let (keys, jwt): (JwkSet, _) = (serde_json::from_str(&keys.text).unwrap(), text(&response, "jwt"));
    let key = DecodingKey::from_jwk(keys.find(&decode_header(&jwt).unwrap().kid.unwrap()).unwrap()).unwrap();
    let mut validation = Validation::new(Algorithm::RS256);
    validation.set_audience(&["https://lms.example.org"]);
    let signed = decode::<Value>(&jwt, &key, &validation).unwrap().claims;
    let link = json!({
        "type": "ltiResourceLink", "title": "Seminar", "url": "https://example.org/video/lti/launch",
        "custom": {"plenary_room": "course"},
    });
    assert_eq!(signed[format!("{SELECTION}content_items")], json!([link]));
    assert_eq!(
        [&signed["iss"], &signed[format!("{SELECTION}data")], &signed[lti("deployment_id")]],
        ["plenary", "theirs", "1"]
    );
}
