//! The responses that must sign nobody in, and the cause that each leaves in the log.

use tracing::Level;

use super::super::cause;
use super::super::single_sign_on::Browser;
use super::provider::{Asked, ENTITY, Key, SITE, element};
use super::{finish, scene, visit};
use crate::support::log::Log;
use crate::support::{Answer, World};

#[track_caller]
fn assert_refused(log: &Log, answer: &Answer, expected: &str, case: &str) {
    assert!(!answer.status.is_success() && !answer.headers.contains_key("set-cookie"), "{case}: {answer:?}");
    assert_eq!(cause(answer), expected, "{case}: {}", answer.text);
    let logged = log.take();
    let has_cause =
        |line: &str| line.contains("a single sign-on failed") && line.contains(&format!("cause=\"{expected}\""));
    assert!(logged.lines().any(has_cause), "{case}: {logged}");
}

/// Sends each case, with its name and its cause, and then the genuine response, which must still work.
async fn check(world: &World, (mut browser, asked): (Browser, Asked), genuine: &str, cases: &[(&str, &str, String)]) {
    let (log, _guard) = Log::capture(Level::INFO);
    for (case, expected, xml) in cases {
        assert_refused(&log, &finish(world, &mut browser, &asked, xml).await, expected, case);
    }
    let finished = finish(world, &mut browser, &asked, genuine).await;
    assert!(finished.status.is_success(), "{}", finished.text);
}

#[tokio::test]
async fn unsigned_and_altered_assertions_and_other_keys_are_refused() {
    let ((world, provider), stranger) = (scene(), Key::new());
    let (browser, asked) = visit(&world).await;
    let plain = asked.response();
    let (signed, foreign) = (provider.key.sign_assertion(&plain), stranger.sign_assertion(&plain));
    let encrypted = plain.replace(&element(&plain, "s:Assertion"), "<s:EncryptedAssertion/>");
    let cases = [
        ("no signature", "unsigned", plain.clone()),
        ("another user", "invalid_signature", signed.replace("ada-7", "bob")),
        (
            "another user in a signed response",
            "invalid_signature",
            provider.key.sign_response(&plain).replace("ada-7", "bob"),
        ),
        ("another certificate", "wrong_certificate", foreign.clone()),
        ("another key", "invalid_signature", foreign.replace(&stranger.certificate, &provider.key.certificate)),
        ("SHA-1", "weak_algorithm", signed.replace("2001/04/xmldsig-more#rsa-sha256", "2000/09/xmldsig#rsa-sha1")),
        ("HMAC", "weak_algorithm", signed.replace("#rsa-sha256", "#hmac-sha256")),
        ("XSLT", "weak_algorithm", signed.replace("2000/09/xmldsig#enveloped-signature", "TR/1999/REC-xslt-19991116")),
        ("entities", "invalid_response", format!("<!DOCTYPE r [<!ENTITY a 'b'>]>{signed}")),
        ("deep nesting", "invalid_response", "<a>".repeat(1_000)),
        ("encryption", "encrypted", encrypted),
        ("a denial", "refused", plain.replace("status:Success", "status:Responder")),
    ];
    check(&world, (browser, asked), &signed, &cases).await;
}

#[tokio::test]
async fn wrapped_assertions_are_refused() {
    let (world, provider) = scene();
    let (browser, asked) = visit(&world).await;
    let plain = asked.response();
    let (signed, whole) = (provider.key.sign_assertion(&plain), provider.key.sign_response(&plain));
    let (bare, genuine) = (element(&plain, "s:Assertion"), element(&signed, "s:Assertion"));
    let (signature, outer) = (element(&signed, "ds:Signature"), element(&whole, "ds:Signature"));
    let same_id = bare.replace("ada-7", "bob");
    let forged = same_id.replace("_assertion", "_forged");
    let with = |content: String| plain.replace(&bare, &content);
    let before = |xml: &str, tag: &str, content: &str| xml.replacen(tag, &format!("{content}{tag}"), 1);
    let holding =
        |signature: &str, xml: &str| before(signature, "</ds:Signature>", &format!("<ds:Object>{xml}</ds:Object>"));
    let extension = |xml: &str| format!("<p:Extensions>{xml}</p:Extensions>");
    let forged_response = with(forged.clone()).replace("_response", "_other");
    let without_assertion = provider.key.sign_response(&with(String::new()));
    let cases = [
        ("before the signed one", with(format!("{forged}{genuine}"))),
        ("after the signed one", with(format!("{genuine}{forged}"))),
        ("with the same id", with(format!("{same_id}{genuine}"))),
        ("around the signed one", with(before(&forged, "</s:Assertion>", &genuine))),
        ("with the signed one as an extension", with(format!("{}{same_id}", extension(&genuine)))),
        ("with the signed one in its subject", with(before(&forged, "</s:SubjectConfirmation>", &genuine))),
        ("with the signed one in the signature", with(before(&forged, "<s:Subject>", &holding(&signature, &bare)))),
        ("with the signature of another", with(before(&forged, "<s:Subject>", &signature))),
        ("with the signature elsewhere", with(format!("{}{bare}", extension(&signature)))),
        ("with the signed response in the signature", before(&forged_response, "<p:Status>", &holding(&outer, &plain))),
        ("beside a signed response", before(&forged_response, "<p:Status>", &extension(&whole))),
        ("in the signature of an empty response", before(&without_assertion, "</ds:Signature>", &forged)),
        // These declarations leave the signature valid.
        (
            "an attribute renamed by a prefix",
            signed.replace("Name=\"displayName\"", "xmlns:Name=\"uid\" Name=\"displayName\""),
        ),
        ("an id changed by a prefix", signed.replace("<s:Assertion ", "<s:Assertion xmlns:ID=\"_assertion\" ")),
    ];
    check(&world, (browser, asked), &signed, &cases.map(|(case, xml)| (case, "wrapped", xml))).await;
}

#[tokio::test]
async fn expired_and_foreign_assertions_are_refused() {
    let (world, provider) = scene();
    let ((browser, asked), (_, other)) = (visit(&world).await, visit(&world).await);
    let plain = asked.response();
    let restriction =
        format!("<s:AudienceRestriction><s:Audience>{SITE}/saml/metadata</s:Audience></s:AudienceRestriction>");
    let cases = [
        ("expired", "expired", asked.response_with(-9, &[])),
        ("not valid yet", "expired", asked.response_with(4, &[])),
        ("another issuer", "wrong_issuer", plain.replace(ENTITY, "urn:example:other")),
        ("another audience", "wrong_audience", plain.replace("/saml/metadata", "/other")),
        ("no audience", "wrong_audience", plain.replace(&restriction, "")),
        ("another recipient", "wrong_recipient", plain.replace("Recipient=\"https://", "Recipient=\"https://other.")),
        (
            "another destination",
            "wrong_recipient",
            plain.replace("Destination=\"https://", "Destination=\"https://other."),
        ),
        ("another browser's", "wrong_request", other.response()),
        ("another browser's in a new response", "wrong_request", other.response().replacen(&other.id, &asked.id, 1)),
        ("unsolicited", "wrong_request", plain.replace(&format!("InResponseTo=\"{}\"", asked.id), "")),
    ];
    let cases = cases.map(|(case, cause, xml)| (case, cause, provider.key.sign_assertion(&xml)));
    check(&world, (browser, asked), &provider.key.sign_assertion(&plain), &cases).await;
}

#[tokio::test]
async fn a_response_works_once_in_the_whole_cluster() {
    let (world, provider) = scene();
    let (other, (mut browser, asked)) = (world.second_node().await, visit(&world).await);
    let (response, copy) = (provider.key.sign_assertion(&asked.response()), browser.clone());
    let (log, _guard) = Log::capture(Level::INFO);
    let (mut first, mut second) = (copy.clone(), copy.clone());
    let (one, two) =
        tokio::join!(finish(&world, &mut first, &asked, &response), finish(&other, &mut second, &asked, &response));
    assert_ne!(one.status.is_success(), two.status.is_success(), "{} {}", one.text, two.text);
    assert_refused(&log, if one.status.is_success() { &two } else { &one }, "replayed", "at the same time");
    assert_refused(&log, &finish(&other, &mut browser, &asked, &response).await, "replayed", "with the cookie");
    let mut thief = Browser::default();
    assert_refused(&log, &finish(&other, &mut thief, &asked, &response).await, "not_started", "without a cookie");
    let (mut thief, own) = visit(&world).await;
    assert_refused(&log, &finish(&other, &mut thief, &asked, &response).await, "wrong_state", "with another cookie");
    assert_refused(&log, &finish(&other, &mut thief, &own, &response).await, "wrong_request", "with its own state");
}
