//! Decrypts assertions (SAML Core §2.3.4, XML Encryption 1.1), and generates the key pair for that.
//!
//! ```text
//! Response ─┬─ Signature?
//!           └─ EncryptedAssertion ── EncryptedData ── KeyInfo ── EncryptedKey
//! ```
//!
//! Anyone can encrypt for this cluster, so the plaintext is trusted no more than a response without encryption.
//!
//! **Invariant:** only authenticated ciphertext is decrypted: it is in a response whose signature was verified, or it has
//! the tag of AES-GCM. Otherwise, altered copies of an assertion would reveal it, since even the time that a refusal takes
//! tells bad padding from bad XML.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use chrono::{DateTime, Datelike};
use plenary_directory::model::Timestamp;
use rcgen::{CertificateParams, DnType, KeyPair, PKCS_RSA_SHA256, RsaKeySize, date_time_ymd};
use saml_rs::crypto::keys::load_private_key;
use saml_rs::crypto::{AssertionDecryptionOptions, decrypt_assertion_with_limits, verify_signature_with_limits};
use saml_rs::xml::dom::Node;

use super::error::{SamlFailure, quote};
use super::structure::{check_signature, count, limits};
use super::{ENCRYPTION_METADATA_PATH, SamlMetadata, select, subtree};

const CBC: [&str; 3] = [
    "http://www.w3.org/2001/04/xmlenc#aes128-cbc",
    "http://www.w3.org/2001/04/xmlenc#aes192-cbc",
    "http://www.w3.org/2001/04/xmlenc#aes256-cbc",
];

/// AES-GCM, and RSA-OAEP with its hashes. OAEP needs no collision resistance, so SHA-1 is safe here.
const OTHER_ALGORITHMS: [&str; 13] = [
    "http://www.w3.org/2009/xmlenc11#aes128-gcm",
    "http://www.w3.org/2009/xmlenc11#aes192-gcm",
    "http://www.w3.org/2009/xmlenc11#aes256-gcm",
    "http://www.w3.org/2001/04/xmlenc#rsa-oaep-mgf1p",
    "http://www.w3.org/2009/xmlenc11#rsa-oaep",
    "http://www.w3.org/2000/09/xmldsig#sha1",
    "http://www.w3.org/2001/04/xmlenc#sha256",
    "http://www.w3.org/2001/04/xmldsig-more#sha384",
    "http://www.w3.org/2001/04/xmlenc#sha512",
    "http://www.w3.org/2009/xmlenc11#mgf1sha1",
    "http://www.w3.org/2009/xmlenc11#mgf1sha256",
    "http://www.w3.org/2009/xmlenc11#mgf1sha384",
    "http://www.w3.org/2009/xmlenc11#mgf1sha512",
];

const CERTIFICATE_YEARS: i32 = 20;

/// A key pair that the cluster has not stored yet.
#[derive(Clone)]
pub(crate) struct NewKey {
    /// Self-signed, as DER in Base64.
    pub(crate) certificate: String,
    /// As PEM.
    pub(crate) private_key: String,
}

impl NewKey {
    /// Takes up to a few seconds.
    pub(super) fn generate(host: &str, now: Timestamp) -> Option<Self> {
        let pair = KeyPair::generate_rsa_for(&PKCS_RSA_SHA256, RsaKeySize::_3072).ok()?;
        // It must already be valid for a provider whose clock is behind.
        let year = DateTime::from_timestamp_millis(now.millis())?.year() - 1;
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, host);
        params.not_before = date_time_ymd(year, 1, 1);
        params.not_after = date_time_ymd(year + CERTIFICATE_YEARS, 1, 1);
        let certificate = STANDARD.encode(params.self_signed(&pair).ok()?.der());
        Some(Self { certificate, private_key: pair.serialize_pem() })
    }
}

/// Returns `xml`, of which `response` is the root, with the plaintext in place of its encrypted assertion. The plaintext
/// is not parsed yet.
pub(super) fn decrypt(
    xml: &str,
    response: &Node,
    metadata: &SamlMetadata,
    private_key: Option<&str>,
) -> Result<String, SamlFailure> {
    let encrypted = only_encrypted_assertion(response)?;
    // The parser drops the prefixes of attributes, so an element can have several of this name.
    let attributes = subtree(encrypted).into_iter().flat_map(|node| &node.attrs);
    let algorithms: Vec<&str> =
        attributes.filter(|(name, _)| name == "Algorithm").map(|(_, value)| value.as_str()).collect();
    if let Some(other) = algorithms.iter().find(|one| !CBC.contains(one) && !OTHER_ALGORITHMS.contains(one)) {
        let problem = format!("the assertion is encrypted with {}, which is not accepted", quote(other));
        return Err(SamlFailure::new("weak_algorithm", problem, "choose AES and RSA-OAEP at the provider"));
    }
    // The library has a rule like this, but applies it after the decryption below, and not to AES-192.
    if !is_signed(xml, response, metadata)? && algorithms.iter().any(|one| CBC.contains(one)) {
        let problem = "the assertion is encrypted with AES-CBC, which is safe only in a signed response";
        let fix = "let the provider sign the response as well, or choose AES-GCM";
        return Err(SamlFailure::new("unsigned", problem, fix));
    }
    let key = private_key.and_then(|key| load_private_key(key, None).ok()).ok_or_else(undecryptable)?;
    let decrypted = decrypt_assertion_with_limits(xml, &key, AssertionDecryptionOptions::default(), limits());
    decrypted.map(|(plain, _)| plain).map_err(|_| undecryptable())
}

fn only_encrypted_assertion(response: &Node) -> Result<&Node, SamlFailure> {
    let others = ["EncryptedAssertion", "Response", "Assertion"].map(|name| count(response, name));
    let (&[encrypted], [1, 1, 0]) = (&select(response, &["EncryptedAssertion"])[..], others) else {
        return Err(SamlFailure::wrapped("it has a second or a nested assertion or response"));
    };
    // Each key costs an RSA operation, and a `CipherReference` runs transforms.
    let parts = ["EncryptedData", "EncryptedKey", "CipherReference"].map(|name| count(response, name));
    if parts != [1, 1, 0] || select(encrypted, &["EncryptedData", "KeyInfo", "EncryptedKey"]).len() != 1 {
        let problem = "the encrypted assertion does not have exactly one `EncryptedKey`, inside its `EncryptedData`";
        return Err(SamlFailure::new(
            "encrypted",
            problem,
            "let the provider put the key there, or turn off encryption",
        ));
    }
    Ok(encrypted)
}

/// Whether the response has a signature. An invalid one is an error.
fn is_signed(xml: &str, response: &Node, metadata: &SamlMetadata) -> Result<bool, SamlFailure> {
    match (&select(response, &["Signature"])[..], count(response, "Signature")) {
        (_, 0) => return Ok(false),
        (&[signature], 1) => check_signature(signature, response)?,
        _ => return Err(SamlFailure::wrapped("it has a signature in an unusual place")),
    }
    match verify_signature_with_limits(xml, &metadata.certificates, limits())? {
        (true, Some(_)) => Ok(true),
        _ => Err(SamlFailure::invalid_signature()),
    }
}

/// It is the same for every reason, also in the log: one who can tell the reasons apart can attack RSA-OAEP.
fn undecryptable() -> SamlFailure {
    let fix = format!("let the provider import this server's metadata from `{ENCRYPTION_METADATA_PATH}`");
    SamlFailure::new("encrypted", "the assertion can't be decrypted with this server's key", fix)
}
