//! A SAML identity provider in memory, with keys that it creates. The tests with real nodes use it too.

use std::collections::BTreeMap;
use std::io::{self, Read};
use std::sync::Arc;

use axum::http::{Request, Response};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use chrono::{DateTime, SecondsFormat};
use flate2::read::DeflateDecoder;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use plenary_api::auth::{SamlProvider, SamlRegistration, SamlUsers};
use plenary_api::ports::web::WebClient;
use plenary_directory::clock::Clock;
use rcgen::{CertificateParams, KeyPair, PKCS_RSA_SHA256};
use saml_rs::constants::signature_algorithm::RSA_SHA256;
use saml_rs::crypto::construct_saml_signature;
use saml_rs::crypto::keys::load_private_key;
use serde_json::Value;
use url::Url;

pub(super) const ENTITY: &str = "urn:example:school";
pub(super) const SITE: &str = "https://example.org/video";
pub(super) const PERSISTENT: &str = "urn:oasis:names:tc:SAML:2.0:nameid-format:persistent";

pub(super) struct Key {
    private: String,
    pub(super) certificate: String,
}

impl Key {
    pub(super) fn new() -> Self {
        let pair = KeyPair::generate_for(&PKCS_RSA_SHA256).unwrap();
        let certificate = STANDARD.encode(CertificateParams::default().self_signed(&pair).unwrap().der());
        Self { private: pair.serialize_pem(), certificate }
    }

    pub(super) fn sign_assertion(&self, xml: &str) -> String {
        self.sign(xml, false)
    }

    pub(super) fn sign_response(&self, xml: &str) -> String {
        self.sign(xml, true)
    }

    fn sign(&self, xml: &str, whole: bool) -> String {
        let key = load_private_key(&self.private, None).unwrap();
        construct_saml_signature(xml, whole, &key, &self.certificate, RSA_SHA256, &[], None).unwrap()
    }
}

pub(super) struct MockSaml {
    pub(super) key: Key,
    /// `None` while the provider is down.
    pub(super) metadata: Mutex<Option<String>>,
}

impl MockSaml {
    pub(super) fn new() -> Arc<Self> {
        let key = Key::new();
        Arc::new(Self { metadata: Mutex::new(Some(metadata(&[("", &key)]))), key })
    }

    pub(super) fn registered(self: &Arc<Self>, users: SamlUsers) -> Arc<SamlProvider> {
        let registration =
            SamlRegistration { metadata: "https://id.example.org/metadata".to_owned(), label: None, users };
        Arc::new(SamlProvider::new(registration, SITE, Arc::clone(self) as _).unwrap())
    }
}

impl WebClient for MockSaml {
    fn send(&self, _: Request<Vec<u8>>) -> BoxFuture<'static, io::Result<Response<Vec<u8>>>> {
        let response = self.metadata.lock().clone().map(|xml| Response::new(xml.into_bytes()));
        Box::pin(async move { response.ok_or_else(|| io::Error::other("connection refused")) })
    }
}

/// Metadata with these keys, each with the attributes of its `KeyDescriptor`. Like that of Microsoft Entra ID it has a
/// byte order mark, and like that of Keycloak it asks for signed requests.
pub(super) fn metadata(keys: &[(&str, &Key)]) -> String {
    let keys = keys.iter().map(|(usage, Key { certificate, .. })| {
        format!(
            "<KeyDescriptor {usage}><KeyInfo xmlns='http://www.w3.org/2000/09/xmldsig#'><X509Data>\
             <X509Certificate>\n{certificate}\n</X509Certificate></X509Data></KeyInfo></KeyDescriptor>"
        )
    });
    format!(
        "\u{feff}<?xml version='1.0'?><EntityDescriptor xmlns='urn:oasis:names:tc:SAML:2.0:metadata' entityID='{ENTITY}'>\
         <IDPSSODescriptor WantAuthnRequestsSigned='true'>{}<SingleSignOnService Location='https://id.example.org/sso?a=1' \
         Binding='urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Redirect'/></IDPSSODescriptor></EntityDescriptor>",
        keys.collect::<String>()
    )
}

/// A request that has reached the provider.
pub(super) struct Asked {
    pub(super) xml: String,
    pub(super) id: String,
    pub(super) state: String,
}

impl Asked {
    pub(super) fn at(url: &Value) -> Self {
        let url = Url::parse(url.as_str().unwrap()).unwrap();
        let (query, mut xml) = (BTreeMap::from_iter(url.query_pairs().into_owned()), String::new());
        let compressed = STANDARD.decode(&query["SAMLRequest"]).unwrap();
        DeflateDecoder::new(&compressed[..]).read_to_string(&mut xml).unwrap();
        let id = between(&xml, " ID=\"", "\"").to_owned();
        Self { xml, id, state: query["RelayState"].clone() }
    }

    /// An unsigned response for Ada.
    pub(super) fn response(&self) -> String {
        self.response_with(0, &[("displayName", "Ada"), ("mail", "ada@example.org")])
    }

    /// An unsigned response that was issued this many minutes from now, and is valid for five minutes.
    pub(super) fn response_with(&self, minutes: i64, attributes: &[(&str, &str)]) -> String {
        let [from, until] = [minutes, minutes + 5].map(|minutes| {
            let time = DateTime::from_timestamp_millis(Clock::system().now().millis() + minutes * 60_000).unwrap();
            time.to_rfc3339_opts(SecondsFormat::Millis, true)
        });
        let attributes = attributes.iter().map(|(name, value)| {
            format!(r#"<s:Attribute Name="{name}"><s:AttributeValue>{value}</s:AttributeValue></s:Attribute>"#)
        });
        let (request, attributes) = (&self.id, attributes.collect::<String>());
        format!(
            r#"<p:Response xmlns:p="urn:oasis:names:tc:SAML:2.0:protocol" xmlns:s="urn:oasis:names:tc:SAML:2.0:assertion"
 ID="_response" Version="2.0" IssueInstant="{from}" Destination="{SITE}/saml/acs" InResponseTo="{request}">
<s:Issuer>{ENTITY}</s:Issuer>
<p:Status><p:StatusCode Value="urn:oasis:names:tc:SAML:2.0:status:Success"/></p:Status>
<s:Assertion ID="_assertion" Version="2.0" IssueInstant="{from}"><s:Issuer>{ENTITY}</s:Issuer>
<s:Subject><s:NameID Format="{PERSISTENT}">ada-7</s:NameID>
<s:SubjectConfirmation Method="urn:oasis:names:tc:SAML:2.0:cm:bearer">
<s:SubjectConfirmationData InResponseTo="{request}" NotOnOrAfter="{until}" Recipient="{SITE}/saml/acs"/>
</s:SubjectConfirmation></s:Subject>
<s:Conditions NotBefore="{from}" NotOnOrAfter="{until}">
<s:AudienceRestriction><s:Audience>{SITE}/saml/metadata</s:Audience></s:AudienceRestriction></s:Conditions>
<s:AuthnStatement AuthnInstant="{from}"/>
<s:AttributeStatement>{attributes}</s:AttributeStatement></s:Assertion></p:Response>"#
        )
    }
}

/// The text between the first `start` and the next `end`.
pub(super) fn between<'t>(text: &'t str, start: &str, end: &str) -> &'t str {
    text.split_once(start).and_then(|(_, rest)| rest.split_once(end)).unwrap().0
}

/// The first element with this name.
pub(super) fn element(xml: &str, name: &str) -> String {
    let (start, end) = (format!("<{name} "), format!("</{name}>"));
    format!("{start}{}{end}", between(xml, &start, &end))
}

/// Adds this many groups to a response, each with its namespaces, as Okta and Keycloak write them.
pub(super) fn with_groups(xml: &str, count: usize) -> String {
    let group = "<s:AttributeValue xmlns:xs=\"http://www.w3.org/2001/XMLSchema\" \
        xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\" xsi:type=\"xs:string\">Year 7 Mathematics</s:AttributeValue>";
    padded(xml, "", &format!("<s:Attribute Name=\"classes\">{}</s:Attribute>", group.repeat(count)))
}

fn padded(xml: &str, attributes: &str, content: &str) -> String {
    let tag = format!("s:AttributeStatement {attributes}");
    xml.replace("<s:AttributeStatement>", &format!("<{}>{content}", tag.trim_end()))
}

/// The costliest alterations of a signed response, beyond the limits and just within them, each with the cause of its
/// refusal.
pub(super) fn costly(signed: &str) -> Vec<(&'static str, &'static str, String)> {
    let namespace = |letter: &str, length| format!("xmlns:n='{}'", letter.repeat(length));
    let (elements, attributes) = ("<n:a/>".repeat(4_800), "<a n:a='' n:b='' n:c='' n:d='' n:e='' n:f='' n:g=''/>");
    let many: String = (0..60).map(|number| format!("xmlns:n{number}='n' ")).collect();
    let list = format!("<InclusiveNamespaces PrefixList='{}'/>", "a&#9;".repeat(3_000));
    [
        ("a long namespace on elements", "too_large", namespace("x", 16_000), elements.clone()),
        ("a long namespace on attributes", "too_large", namespace("x", 16_000), attributes.repeat(100)),
        ("a namespace that needs escaping", "too_large", namespace("\"", 200), elements.clone()),
        ("many namespaces", "too_large", many, "<a/>".repeat(4_800)),
        ("many inclusive prefixes", "too_large", namespace("x", 1), list + &elements),
        ("too many attributes", "too_large", namespace("x", 1), attributes.repeat(4_000)),
        ("too many instructions", "too_large", String::new(), "<?a?>".repeat(40_000)),
        ("the most elements", "invalid_signature", namespace("x", 200), elements + &"x".repeat(185_000)),
        ("the most attributes", "invalid_signature", namespace("x", 190), attributes.repeat(950)),
    ]
    .map(|(name, cause, attributes, content)| (name, cause, padded(signed, &attributes, &content)))
    .into()
}
