//! Encrypted assertions.

use std::sync::Arc;

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, Nonce, UnboundKey};
use aws_lc_rs::rsa::{OAEP_SHA256_MGF1SHA256, OaepPublicEncryptingKey, PublicEncryptingKey};
use axum::http::StatusCode;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use plenary_directory::directory::Directory;
use plenary_directory::model::versions::FORMAT;
use plenary_directory::model::{Node, NodeId};
use plenary_directory::state::{Command, State};
use saml_rs::crypto::encrypt_assertion;
use saml_rs::crypto::keys::load_certificate;
use serde_json::{Value, json};

use super::super::cause;
use super::provider::{Asked, Key, between, costly, element, with_groups};
use super::{ada, finish, other_node, scene, sign_in, visit};
use crate::ALLOCATOR;
use crate::support::World;

const XMLENC: &str = "http://www.w3.org/2001/04/xmlenc#";
const XMLENC11: &str = "http://www.w3.org/2009/xmlenc11#";
const METADATA: &str = "/video/saml/encryption/metadata";

async fn certificate(world: &World) -> String {
    let metadata = world.ask("GET", METADATA, None, None).await.text;
    assert!(metadata.contains("use=\"encryption\""), "{metadata}");
    between(&metadata, "X509Certificate>", "<").to_owned()
}

/// Encrypts with the library. `cipher` is like `aes128-gcm`.
fn encrypt(xml: &str, certificate: &str, cipher: &str) -> String {
    let cipher = format!("{}{cipher}", if cipher.ends_with("cbc") { XMLENC } else { XMLENC11 });
    encrypt_assertion(xml, certificate, &cipher, &format!("{XMLENC}rsa-oaep-mgf1p"), "s").unwrap()
}

/// Encrypts whatever is between the status and the end of the response, with AES-256-GCM and OAEP with SHA-256.
fn encrypt_content(xml: &str, certificate: &str) -> String {
    let (plain, key, nonce) = (between(xml, "</p:Status>", "</p:Response>"), [7; 32], [9; 12]);
    let mut data = plain.as_bytes().to_vec();
    let cipher = LessSafeKey::new(UnboundKey::new(&AES_256_GCM, &key).unwrap());
    cipher.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::empty(), &mut data).unwrap();
    let public = PublicEncryptingKey::from_der(&load_certificate(certificate).unwrap().to_spki_der().unwrap()).unwrap();
    let public = OaepPublicEncryptingKey::new(public).unwrap();
    let mut wrapped = vec![0; public.ciphertext_size()];
    public.encrypt(&OAEP_SHA256_MGF1SHA256, &key, &mut wrapped, None).unwrap();
    let [wrapped, data] = [wrapped, [&nonce[..], &data].concat()].map(|bytes| {
        format!("<xenc:CipherData><xenc:CipherValue>{}</xenc:CipherValue></xenc:CipherData>", STANDARD.encode(bytes))
    });
    let encrypted = format!(
        "<s:EncryptedAssertion ><xenc:EncryptedData xmlns:xenc='{XMLENC}' Type='{XMLENC}Element'>\
         <xenc:EncryptionMethod Algorithm='{XMLENC11}aes256-gcm'/><KeyInfo xmlns='http://www.w3.org/2000/09/xmldsig#'>\
         <xenc:EncryptedKey ><xenc:EncryptionMethod Algorithm='{XMLENC11}rsa-oaep'><DigestMethod Algorithm='{XMLENC}sha256'/>\
         <MGF xmlns='{XMLENC11}' Algorithm='{XMLENC11}mgf1sha256'/></xenc:EncryptionMethod>{wrapped}</xenc:EncryptedKey>\
         </KeyInfo>{data}</xenc:EncryptedData></s:EncryptedAssertion>"
    );
    xml.replace(plain, &encrypted)
}

/// Flips the last bit of a `CipherValue`: 0 is the key, and 1 is the assertion.
fn damaged(xml: &str, index: usize) -> String {
    let value = xml.split("<xenc:CipherValue>").nth(index + 1).unwrap().split('<').next().unwrap();
    let mut bytes = STANDARD.decode(value.split_whitespace().collect::<String>()).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    xml.replace(value, &STANDARD.encode(bytes))
}

/// The cause and the message of each response's refusal.
async fn refusals<const N: usize>(world: &World, respond: impl FnOnce(&Asked) -> [String; N]) -> Vec<Value> {
    let ((mut browser, asked), mut errors) = (visit(world).await, Vec::new());
    for xml in respond(&asked) {
        errors.push(finish(world, &mut browser, &asked, &xml).await.json()["errors"][0].clone());
    }
    errors
}

#[tokio::test]
async fn authenticated_ciphertext_is_accepted_and_so_are_plain_assertions() {
    let (world, provider) = scene();
    let (key, own) = (&provider.key, &certificate(&world).await);
    for declaration in ["", "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"] {
        for cipher in ["aes128-gcm", "aes192-gcm", "aes256-gcm", "aes128-cbc", "aes192-cbc", "aes256-cbc"] {
            let signed = |xml: &str| format!("{declaration}{}", key.sign_response(&encrypt(xml, own, cipher)));
            assert_eq!(sign_in(&world, |asked| signed(&asked.response())).await, ada(), "{cipher}");
            assert_eq!(
                sign_in(&world, |asked| signed(&key.sign_assertion(&asked.response()))).await,
                ada(),
                "{cipher}"
            );
        }
        let inside = |asked: &Asked| encrypt(&key.sign_assertion(&asked.response()), own, "aes128-gcm");
        assert_eq!(sign_in(&world, |asked| format!("{declaration}{}", inside(asked))).await, ada());
    }
    let large = |asked: &Asked| encrypt_content(&key.sign_assertion(&with_groups(&asked.response(), 850)), own);
    assert_eq!(sign_in(&world, large).await, ada());
    let without_name_id = |asked: &Asked| {
        let xml = asked.response_with(0, &[("eduPersonTargetedID", "ada")]);
        encrypt_content(&key.sign_assertion(&xml.replace(&element(&xml, "s:NameID"), "")), own)
    };
    assert_eq!(sign_in(&world, without_name_id).await[0], "ada");
    assert_eq!(sign_in(&world, |asked| key.sign_assertion(&asked.response())).await, ada());
}

#[tokio::test]
async fn all_nodes_have_one_key_which_the_usual_metadata_omits() {
    let (world, provider) = scene();
    let other = other_node(&world, &provider).await;
    let (own, second) = tokio::join!(certificate(&world), certificate(&other));
    assert_eq!(own, second);
    for node in [&world, &other] {
        let respond = |asked: &Asked| encrypt_content(&provider.key.sign_assertion(&asked.response()), &own);
        assert_eq!(sign_in(node, respond).await, ada());
    }
    let revision = world.directory.read_local().revision();
    let pem = world.ask("GET", "/video/saml/encryption/certificate.cer", None, None).await.text;
    assert_eq!(between(&pem, "BEGIN CERTIFICATE-----", "-----END").replace('\n', ""), own);
    assert_eq!(world.directory.read_local().revision(), revision);
    let stored = world.directory.read_local().saml_key().unwrap().sealed_key.clone();
    assert!(!String::from_utf8_lossy(&stored).contains("PRIVATE KEY"));

    let [usual, with_key] = ["/video/saml/metadata", METADATA].map(|path| world.ask("GET", path, None, None));
    let with_key = with_key.await.text;
    assert_eq!(usual.await.text, with_key.replace(&element(&with_key, "KeyDescriptor"), ""));
    assert_eq!(World::new().ask("GET", "/saml/encryption/metadata", None, None).await.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn the_key_waits_for_cluster_version_5() {
    let (world, _provider) = scene();
    // A cluster version never falls, so begin with an empty state.
    world.directory.restore(Arc::new(State::default()));
    world.register_node(NodeId::new(1), "127.0.0.1:4500", Node::version_of("test", FORMAT)).await;
    world.directory.propose(None, Command::SetClusterVersion { version: 4 }).await.unwrap();
    assert_eq!(world.ask("GET", METADATA, None, None).await.code(), "NOT_SUPPORTED_YET");
    world.directory.propose(None, Command::SetClusterVersion { version: 5 }).await.unwrap();
    assert_eq!(world.ask("GET", METADATA, None, None).await.status, StatusCode::OK);
}

#[tokio::test]
async fn cbc_in_an_unsigned_response_is_not_decrypted() {
    let (world, provider) = scene();
    let own = certificate(&world).await;
    for cipher in ["aes128-cbc", "aes192-cbc", "aes256-cbc"] {
        let errors = refusals(&world, |asked| {
            let xml = encrypt(&provider.key.sign_assertion(&asked.response()), &own, cipher);
            let disguised = xml.replacen("Algorithm=", &format!("xenc:Algorithm='{XMLENC11}aes128-gcm' Algorithm="), 1);
            [damaged(&xml, 0), damaged(&xml, 1), disguised, xml]
        })
        .await;
        assert!(errors.iter().all(|error| *error == errors[0] && error["code"] == "unsigned"), "{errors:?}");
        assert!(errors[0]["message"].as_str().unwrap().contains("sign the response as well"), "{errors:?}");
    }
}

#[tokio::test]
async fn all_failures_to_decrypt_look_alike() {
    let (world, provider) = scene();
    let for_another = |asked: &Asked| encrypt_content(&asked.response(), &provider.key.certificate);
    let mut errors = refusals(&world, |asked| [for_another(asked)]).await;
    let own = certificate(&world).await;
    let altered = |asked: &Asked| {
        let xml = encrypt_content(&provider.key.sign_assertion(&asked.response()), &own);
        [for_another(asked), damaged(&xml, 0), damaged(&xml, 1)]
    };
    errors.extend(refusals(&world, altered).await);
    assert!(errors.iter().all(|error| *error == errors[0] && error["code"] == "encrypted"), "{errors:?}");
    assert!(errors[0]["message"].as_str().unwrap().contains("/saml/encryption/metadata"), "{errors:?}");
}

#[tokio::test]
async fn encryption_hides_nothing_from_the_checks() {
    let ((world, provider), stranger) = (scene(), Key::new());
    let (key, own) = (&provider.key, &certificate(&world).await);
    let ((mut browser, asked), (_, other)) = (visit(&world).await, visit(&world).await);
    let (plain, seal) = (asked.response(), |xml: &str| encrypt_content(xml, own));
    let signed = key.sign_assertion(&plain);
    let (genuine, cbc) = (seal(&signed), encrypt(&plain, own, "aes128-cbc"));
    let forged = element(&plain, "s:Assertion").replace("ada-7", "bob").replace("_assertion", "_forged");
    let append = |xml: &str, content: &str| xml.replace("</p:Response>", &format!("{content}</p:Response>"));
    let (encrypted_key, encrypted) =
        (element(&genuine, "xenc:EncryptedKey"), element(&genuine, "s:EncryptedAssertion"));
    let key_beside = genuine.replace(&encrypted_key, "").replace("</s:Enc", &format!("{encrypted_key}</s:Enc"));
    let by_reference = genuine.replace("<xenc:CipherData>", "<xenc:CipherData><xenc:CipherReference URI=''/>");
    let encrypted_id = plain.replace(&element(&plain, "s:NameID"), "<s:EncryptedID/>");
    let foreign_audience = plain.replace("/saml/metadata", "/other");
    for (case, expected, xml) in [
        ("no signature", "unsigned", seal(&plain)),
        ("another user", "invalid_signature", seal(&signed.replace("ada-7", "bob"))),
        ("a stranger's assertion", "wrong_certificate", seal(&stranger.sign_assertion(&plain))),
        ("a stranger's response", "wrong_certificate", stranger.sign_response(&cbc)),
        ("altered after signing", "invalid_signature", damaged(&key.sign_response(&cbc), 1)),
        (
            "another browser's",
            "wrong_request",
            seal(&key.sign_assertion(&other.response().replacen(&other.id, &asked.id, 1))),
        ),
        ("another audience", "wrong_audience", key.sign_response(&seal(&foreign_audience))),
        ("expired", "expired", key.sign_response(&seal(&asked.response_with(-9, &[])))),
        ("RSA 1.5", "weak_algorithm", genuine.replace(&format!("{XMLENC11}rsa-oaep"), &format!("{XMLENC}rsa-1_5"))),
        ("3DES", "weak_algorithm", cbc.replace("aes128-cbc", "tripledes-cbc")),
        (
            "XSLT inside",
            "weak_algorithm",
            seal(&signed.replace("2000/09/xmldsig#enveloped-signature", "TR/1999/REC-xslt-19991116")),
        ),
        ("two keys", "encrypted", genuine.replace(&encrypted_key, &encrypted_key.repeat(2))),
        ("the key beside the data", "encrypted", key_beside),
        ("a reference", "encrypted", by_reference),
        ("an encrypted NameID", "encrypted", seal(&key.sign_assertion(&encrypted_id))),
        ("encrypted twice", "encrypted", seal(&genuine)),
        ("a plain assertion beside it", "wrapped", append(&genuine, &forged)),
        ("two encrypted assertions", "wrapped", append(&genuine, &encrypted)),
        ("two assertions inside", "wrapped", seal(&append(&signed, &forged))),
        ("a prefix inside", "wrapped", seal(&signed.replace("Name=\"mail\"", "xmlns:Name=\"uid\" Name=\"mail\""))),
    ] {
        let answer = finish(&world, &mut browser, &asked, &xml).await;
        assert_eq!(cause(&answer), expected, "{case}: {}", answer.text);
    }
    assert_eq!(finish(&world, &mut browser, &asked, &genuine).await.status, StatusCode::OK);
}

#[tokio::test]
async fn plaintext_that_would_expand_is_refused_before_it_does() {
    let (world, provider) = scene();
    let (own, (mut browser, asked)) = (certificate(&world).await, visit(&world).await);
    let mut cases = costly(&provider.key.sign_assertion(&asked.response()));
    // The others exceed the length of a response once they are encrypted.
    cases.retain(|(_, _, xml)| xml.len() < 160_000);
    assert_eq!(cases.len(), 6);
    for (name, expected, xml) in cases {
        let (xml, before) = (encrypt_content(&xml, &own), ALLOCATOR.total_allocated());
        let answer = finish(&world, &mut browser, &asked, &xml).await;
        let mebibytes = (ALLOCATOR.total_allocated() - before) >> 20;
        assert_eq!(json!(cause(&answer)), expected, "{name}: {}", answer.text);
        assert!(mebibytes < if expected == "too_large" { 5 } else { 64 }, "{name}: {mebibytes} MiB");
    }
}
