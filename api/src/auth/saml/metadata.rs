//! Reads a provider's metadata (SAML Metadata §2.4.3).
//!
//! It is trusted because of where it comes from: a file, or a server that TLS authenticates. Its own signature and its
//! dates are not checked.

use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use plenary_directory::model::Timestamp;
use saml_rs::crypto::keys::load_certificate;
use saml_rs::metadata::{Endpoint, IdpMetadataConfig, generate_idp_metadata};
use saml_rs::raw::{Binding, EntitySetting, IdentityProvider};
use saml_rs::xml::dom::parse;
use saml_rs::{IdpDescriptor, MetadataTrustPolicy};
use url::{Host, Url};

use super::error::{SamlFailure, quote};
use super::{select, subtree};
use crate::auth::last_good::LastGood;
use crate::auth::provider::documents;
use crate::ports::web::WebClient;

/// How long the result of reading the metadata is used. Anyone can start a sign-in, so not each one may cost a request.
const MAX_AGE: Duration = Duration::from_secs(10);

const MEDIA_TYPES: &str = "application/samlmetadata+xml, application/xml;q=0.9, */*;q=0.8";

/// What a sign-in needs from a provider's metadata.
#[derive(Debug)]
pub struct SamlMetadata {
    /// The provider's name in its assertions.
    pub entity_id: String,
    /// The signing certificates, as DER in Base64. There are several during a key rollover.
    pub certificates: Vec<String>,
    /// The URL to which the browser must post requests, if the provider takes none by redirect.
    pub(crate) form_action: Option<String>,
    /// Whether it has the form of Keycloak's, which sends the username unless it is asked for a persistent NameID.
    pub(super) is_keycloak: bool,
    /// The provider as the library needs it for a request.
    pub(super) descriptor: IdpDescriptor,
    /// The provider as the library needs it for a response.
    pub(super) provider: IdentityProvider,
}

impl SamlMetadata {
    fn parse(bytes: &[u8]) -> Result<Self, String> {
        let xml = plenary_input::file::text(bytes).map_err(|fault| format!("it {fault}"))?;
        let root = parse(&xml).map_err(|error| error.to_string())?.root;
        let mut entities = subtree(&root);
        entities
            .retain(|node| node.local_name == "EntityDescriptor" && !select(node, &["IDPSSODescriptor"]).is_empty());
        let [entity] = entities[..] else {
            return Err(format!("it describes {} identity providers instead of one", entities.len()));
        };
        let entity_id = entity.attr("entityID").ok_or("it has no `entityID`")?.to_owned();
        let services = select(entity, &["IDPSSODescriptor", "SingleSignOnService"]);
        let offered = [Binding::Redirect, Binding::Post].into_iter().find_map(|binding| {
            let service = services.iter().find(|service| service.attr("Binding") == Some(binding.urn()))?;
            // The browser goes to this URL.
            Some((binding, service.attr("Location").filter(|url| web_url(url).is_some())?))
        });
        let (binding, location) =
            offered.ok_or("it has no `SingleSignOnService` with the HTTP-Redirect or the HTTP-POST binding")?;
        let keys = select(entity, &["IDPSSODescriptor", "KeyDescriptor"]).into_iter();
        let certificates: Vec<String> = keys
            .filter(|key| key.attr("use") != Some("encryption"))
            .flat_map(|key| select(key, &["KeyInfo", "X509Data", "X509Certificate"]))
            .map(|certificate| certificate.text.split_whitespace().collect::<String>())
            .filter(|certificate| load_certificate(certificate).is_ok())
            .collect();
        if certificates.is_empty() {
            return Err("it has no usable signing certificate".to_owned());
        }
        // The library gets only these parts. From the original, it would lose keys that have no `use`, and refuse to
        // start at providers such as Keycloak, which ask for signed requests but need not insist on them.
        let essentials = generate_idp_metadata(&IdpMetadataConfig {
            entity_id: entity_id.clone(),
            signing_certs: certificates.clone(),
            single_sign_on_service: vec![Endpoint::new(binding, location)],
            ..IdpMetadataConfig::default()
        });
        let descriptor = IdpDescriptor::from_metadata_xml(&essentials, MetadataTrustPolicy::UnsignedForCompatibility);
        let descriptor = descriptor.map_err(|error| error.to_string())?;
        let provider = IdentityProvider::from_metadata(&essentials, EntitySetting::default());
        let provider = provider.map_err(|error| error.to_string())?;
        let form_action = (binding == Binding::Post).then(|| location.to_owned());
        let is_keycloak = location.contains("/realms/") && location.ends_with("/protocol/saml");
        Ok(Self { entity_id, certificates, form_action, is_keycloak, descriptor, provider })
    }
}

/// The URL or the file of one provider's metadata.
pub(super) struct Source {
    location: String,
    /// `None` for a file.
    url: Option<Url>,
    web: Arc<dyn WebClient>,
    document: LastGood<SamlMetadata, SamlFailure>,
}

impl Source {
    pub(super) fn new(location: String, web: Arc<dyn WebClient>) -> Result<Self, String> {
        let url = web_url(&location);
        if location.is_empty() || url.is_none() && location.contains("://") {
            return Err("set `metadata` to the URL or the file of the provider's metadata".to_owned());
        }
        if url.as_ref().is_some_and(|url| url.scheme() == "http" && !is_loopback(url)) {
            let problem = "`metadata` has the keys that users are verified with, so it must not come over plain HTTP: \
                use https://, or save it as a file";
            return Err(problem.to_owned());
        }
        let document = LastGood::new(location.clone(), MAX_AGE);
        // A file has no outages. One who removes it wants the sign-ins to stop.
        let document = if url.is_some() { document } else { document.without_copy() };
        Ok(Self { location, url, web, document })
    }

    pub(super) fn location(&self) -> &str {
        &self.location
    }

    pub(super) fn host(&self) -> Option<&str> {
        self.url.as_ref()?.host_str()
    }

    pub(super) async fn read(&self, now: Timestamp) -> Result<Arc<SamlMetadata>, SamlFailure> {
        Ok(self.document.read(now, self.load()).await?.value)
    }

    pub(super) async fn refresh(&self, now: Timestamp) {
        if self.url.is_some() {
            let _ = self.document.refresh(now, self.load()).await;
        }
    }

    async fn load(&self) -> Result<SamlMetadata, SamlFailure> {
        let bytes = match &self.url {
            Some(url) => documents::read_as(&*self.web, url, MEDIA_TYPES, None).await.map_err(|error| error.detail()),
            None => tokio::fs::read(&self.location).await.map_err(|error| error.to_string()),
        };
        SamlMetadata::parse(&bytes.map_err(unreadable)?).map_err(|detail| {
            let problem = format!("the provider's metadata can't be used ({})", quote(detail));
            let fix = "set `metadata` in `auth.saml` to the SAML metadata of one identity provider";
            SamlFailure::new("invalid_metadata", problem, fix)
        })
    }
}

fn unreadable(detail: impl Display) -> SamlFailure {
    let problem = format!("the provider's metadata can't be read ({})", quote(detail));
    let failure = SamlFailure::new("unreachable", problem, "check the provider, and `metadata` in `auth.saml`");
    SamlFailure { is_unreachable: true, ..failure }
}

fn web_url(text: &str) -> Option<Url> {
    Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https"))
}

fn is_loopback(url: &Url) -> bool {
    url.host().is_some_and(|host| match host {
        Host::Domain(name) => name == "localhost",
        Host::Ipv4(address) => address.is_loopback(),
        Host::Ipv6(address) => address.is_loopback(),
    })
}
