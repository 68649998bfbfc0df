//! Single sign-on at a SAML 2.0 identity provider: the Web Browser SSO Profile (SAML Profiles §4.1). The request travels
//! in a redirect, or in a form if the provider takes no other. The response travels in a form, and may be encrypted.
//!
//! `saml-rs` verifies signatures and conditions. A node keeps nothing between the two halves of a sign-in, so any node
//! can finish it.
//!
//! **Invariant:** a response is accepted only for a request whose id the browser holds in a signed token.

mod attributes;
mod encryption;
mod error;
mod metadata;
mod size;
mod structure;

use std::sync::{Arc, OnceLock};

use aws_lc_rs::digest::{SHA256, digest};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use parking_lot::Mutex;
use plenary_directory::clock::Clock;
use plenary_directory::model::Timestamp;
use saml_rs::metadata::generate_sp_metadata;
use saml_rs::raw::{Binding, HttpRequest};
use saml_rs::xml::dom::Node;
use saml_rs::{
    AcsEndpoint, AudienceValidationPolicy, EntityId, NameIdCreationPolicy, NameIdFormat, RelayStateParam, Saml,
    SamlError, Sp, SpConfig, SpMetadataConfig, SpValidationPolicy, StartSso, XmlSignatureProfile,
};
use tokio::task::spawn_blocking;
use url::Url;
use uuid::Uuid;

use super::mapping::Mapped;
use super::provider::Challenge;
use super::report::{Report, WarningLog};
use crate::client_address::ClientAddress;
use crate::limits::fair_queue::FairQueue;
use crate::ports::web::WebClient;
pub use attributes::{NameIdPolicy, SamlAttributes, SamlUsers};
use encryption::NewKey;
pub use error::SamlFailure;
pub use metadata::SamlMetadata;
use metadata::Source;

/// The path of this cluster's metadata. Its URL is also the entity id.
pub(crate) const METADATA_PATH: &str = "/saml/metadata";

/// The path of the same metadata with a certificate for encryption. Some providers re-read [`METADATA_PATH`], and would
/// begin to encrypt if the certificate appeared there, perhaps in a way that is refused.
pub(crate) const ENCRYPTION_METADATA_PATH: &str = "/saml/encryption/metadata";

/// The path of the page that posts a request to a provider.
pub(crate) const REQUEST_PATH: &str = "/saml/request";

/// The path of the assertion consumer service, to which the browser posts the provider's response.
pub(crate) const CONSUMER_PATH: &str = "/saml/acs";

/// The maximum length of a response in Base64. It leaves room for more than a thousand groups.
pub(crate) const RESPONSE_MAX: usize = 300_000;

/// With its other elements, the library would ask for email addresses as NameIDs, which change.
const METADATA_ELEMENTS: [&str; 2] = ["KeyDescriptor", "AssertionConsumerService"];

/// The tolerated difference between the clocks of a provider and this cluster, as in Shibboleth's service provider.
const CLOCK_TOLERANCE_MS: i64 = 180_000;

/// How many of a provider's responses are verified simultaneously. The other CPU cores must stay free for media.
const CHECKS_AT_ONCE: usize = 2;

/// How long a node relies on its finding that a provider can or can't be asked for persistent ids.
const VERDICT_LIFETIME_MS: u64 = 10_000;

/// The operator's settings for a provider.
#[derive(Debug, Clone)]
pub struct SamlRegistration {
    /// The URL or the file of the provider's metadata.
    pub metadata: String,
    /// The provider's name on the sign-in page. Default: the host name of `metadata`.
    pub label: Option<String>,
    pub users: SamlUsers,
}

/// A SAML identity provider at which users can sign in.
pub struct SamlProvider {
    /// The same on all nodes, whatever the order of their configuration.
    pub(crate) id: String,
    pub(crate) label: String,
    source: Source,
    service: Arc<Service>,
    users: SamlUsers,
    warnings: WarningLog,
    /// The time, the cluster version and the result of [`Self::recent_verdict`].
    verdict: Mutex<Option<(Timestamp, u8, bool)>>,
    /// It refuses nobody, because the budget for request bodies already limits the memory of those who wait.
    checks: Arc<FairQueue>,
}

impl SamlProvider {
    /// Creates a provider for the cluster whose public URL is `site`. The audience and the recipient of assertions follow
    /// from that URL, so it must not come from a request.
    ///
    /// # Errors
    /// If a setting is invalid.
    pub fn new(registration: SamlRegistration, site: &str, web: Arc<dyn WebClient>) -> Result<Self, String> {
        let SamlRegistration { metadata, label, users } = registration;
        let name = digest(&SHA256, format!("saml {metadata}").as_bytes());
        let id = URL_SAFE_NO_PAD.encode(&name.as_ref()[..9]);
        let source = Source::new(metadata, web)?;
        let label = label.or_else(|| source.host().map(str::to_owned));
        let label = label.ok_or("with a file as `metadata`, set `label`, the provider's name on the sign-in page")?;
        let service = Service::new(site.trim_end_matches('/'))
            .map_err(|_| "SAML needs this cluster's public URL: set `http.url` or `tls.domain`")?;
        let checks = FairQueue::new(CHECKS_AT_ONCE, usize::MAX);
        Ok(Self {
            id,
            label,
            source,
            service: Arc::new(service),
            users,
            warnings: WarningLog::default(),
            verdict: Mutex::new(None),
            checks,
        })
    }

    /// The name under which the provider owns its users' ids. Its entity id would be unknown whenever it is down.
    #[must_use]
    pub fn issuer(&self) -> &str {
        self.source.location()
    }

    /// Returns the provider's current metadata, or its last good copy during an outage.
    ///
    /// # Errors
    /// If it can't be read or used.
    pub async fn metadata(&self, now: Timestamp) -> Result<Arc<SamlMetadata>, SamlFailure> {
        self.source.read(now).await
    }

    /// Renews the copy of the metadata that stands in during an outage.
    pub async fn refresh(&self, now: Timestamp) {
        self.source.refresh(now).await;
    }

    /// This cluster's metadata, which is the same for all providers. `certificate` is for encryption, as DER in Base64.
    pub(crate) fn own_metadata(&self, certificate: Option<String>) -> String {
        let Service { site, consumer, .. } = &*self.service;
        generate_sp_metadata(&saml_rs::metadata::SpMetadataConfig {
            entity_id: format!("{site}{METADATA_PATH}"),
            // Some providers stop signing assertions if the metadata says that they need not.
            want_assertions_signed: true,
            encrypt_certs: certificate.into_iter().collect(),
            assertion_consumer_service: vec![consumer.to_raw()],
            elements_order: Some(METADATA_ELEMENTS.map(str::to_owned).into()),
            ..Default::default()
        })
    }

    /// A key pair that the cluster can store. It is generated once, however often storing it fails.
    pub(crate) async fn new_key(&self, now: Timestamp) -> Option<NewKey> {
        let service = Arc::clone(&self.service);
        let generate = move || {
            let site = Url::parse(&service.site).ok()?;
            service.new_key.get_or_init(|| NewKey::generate(site.host_str()?, now)).clone()
        };
        spawn_blocking(generate).await.ok()?
    }

    /// Whether a sign-in needs a persistent NameID. `keeps_ids` says that no user would get another id because of that.
    pub(crate) async fn needs_persistent_id(
        &self,
        now: Timestamp,
        cluster_version: u8,
        keeps_ids: impl FnOnce() -> bool,
    ) -> Result<bool, SamlFailure> {
        Ok(match self.users.name_id {
            NameIdPolicy::Automatic => {
                // Nodes of version 6 ask only Keycloak, and all nodes must give a user the same id.
                let is_asked = cluster_version >= 7 || self.metadata(now).await?.is_keycloak;
                is_asked && self.users.may_use_name_id() && self.recent_verdict(now, cluster_version, keeps_ids)
            }
            NameIdPolicy::Persistent => true,
            NameIdPolicy::Any => false,
        })
    }

    /// `keeps_ids` visits all users, and anybody can start a sign-in, so its result is reused.
    fn recent_verdict(&self, now: Timestamp, cluster_version: u8, keeps_ids: impl FnOnce() -> bool) -> bool {
        let mut last = self.verdict.lock();
        if let Some((at, version, verdict)) = *last
            && version == cluster_version
            && now.millis_since(at) < VERDICT_LIFETIME_MS
        {
            return verdict;
        }
        let verdict = keeps_ids();
        *last = Some((now, cluster_version, verdict));
        verdict
    }

    /// Returns the URL to which the browser must go, and the values that [`Self::finish`] needs. The `RelayState`
    /// begins with `state_prefix`.
    pub(crate) async fn start(
        &self,
        state_prefix: &str,
        needs_persistent_id: bool,
        now: Timestamp,
    ) -> Result<(Url, Challenge), SamlFailure> {
        let metadata = self.metadata(now).await?;
        let saml = if needs_persistent_id { &self.service.persistent } else { &self.service.saml };
        let state = format!("{state_prefix}{}", Uuid::new_v4().simple());
        let options = if metadata.form_action.is_some() { StartSso::post() } else { StartSso::redirect() };
        let options = options
            .relay_state(RelayStateParam::try_from_option(Some(state.as_str()))?)
            .apply_web_browser_sso_generation_rules();
        let request = saml.start_sso(&metadata.descriptor, options)?.outbound;
        let parse = |url: &str| Url::parse(url).map_err(SamlFailure::malformed);
        let consumer = parse(self.service.consumer.location().as_str())?;
        let url = if metadata.form_action.is_some() {
            let mut page = parse(&format!("{}{REQUEST_PATH}", self.service.site))?;
            let fields = request.post_form()?.fields().iter().map(|field| (field.name(), field.value()));
            page.query_pairs_mut().append_pair("provider", &self.id).extend_pairs(fields);
            page
        } else {
            parse(request.redirect_url()?)?
        };
        Ok((url, Challenge::of_saml(state, request.id().as_str().to_owned(), consumer, needs_persistent_id)))
    }

    /// Verifies a `SAMLResponse`, and returns its user. The caller must refuse a second response to the same challenge.
    pub(crate) async fn finish(
        &self,
        challenge: &Challenge,
        response: &str,
        private_key: Option<String>,
        client: ClientAddress,
        now: Timestamp,
        report: &mut Report,
    ) -> Result<Mapped, SamlFailure> {
        let (service, metadata) = (Arc::clone(&self.service), self.metadata(now).await?);
        let interrupted = || SamlFailure::malformed("it could not be processed");
        let turn = self.checks.take(&client.to_string()).await.map_err(|_| interrupted())?;
        let (request, response) = (challenge.nonce.clone(), response.to_owned());
        // A large response takes too long for a thread that also serves calls.
        let verified = spawn_blocking(move || {
            // Held until the work is done, even if the client has gone.
            let _turn = turn;
            service.verify(&metadata, &request, &response, private_key, now)
        });
        let assertion = verified.await.map_err(|_| interrupted())??;
        self.users.user(&assertion, challenge.needs_persistent_id, report)
    }

    /// Logs the warnings of a sign-in, unless they were logged recently.
    pub(crate) fn log_warnings(&self, report: &Report, now: Timestamp) {
        self.warnings.write(self.issuer(), report, now);
    }
}

/// Whether a response claims to answer a request. Nothing is verified.
pub(crate) fn names_a_request(response: &str) -> bool {
    decode(response).is_ok_and(|xml| xml.contains("InResponseTo"))
}

/// This cluster as a service provider.
struct Service {
    saml: Saml<Sp>,
    /// The same, but its requests ask for a persistent NameID.
    persistent: Saml<Sp>,
    consumer: AcsEndpoint,
    /// The cluster's public URL.
    site: String,
    new_key: OnceLock<Option<NewKey>>,
}

impl Service {
    fn new(site: &str) -> Result<Self, SamlError> {
        let consumer = AcsEndpoint::post(format!("{site}{CONSUMER_PATH}"))?;
        let entity = EntityId::try_new(format!("{site}{METADATA_PATH}"))?;
        let mut config = SpConfig::new(entity, SpMetadataConfig::new(vec![consumer.clone()]));
        config.metadata.elements_order = Some(METADATA_ELEMENTS.map(str::to_owned).into());
        // This requires a signature on the assertion or on the response around it (Profiles §4.1.3.5).
        config.validation = SpValidationPolicy {
            xml_signatures: XmlSignatureProfile::StrictRsaSha2,
            audience: AudienceValidationPolicy::Validate,
            name_id_creation: NameIdCreationPolicy::AllowCreate,
            ..SpValidationPolicy::recommended()
        };
        let saml = Saml::sp(config.clone())?;
        config.metadata.name_id_format = vec![NameIdFormat::Persistent];
        Ok(Self { saml, persistent: Saml::sp(config)?, consumer, site: site.to_owned(), new_key: OnceLock::new() })
    }

    /// Returns the assertion of a valid response to the request with the id `request`.
    fn verify(
        &self,
        metadata: &SamlMetadata,
        request: &str,
        response: &str,
        private_key: Option<String>,
        now: Timestamp,
    ) -> Result<Node, SamlFailure> {
        let xml = decode(response)?;
        let root = structure::response(&xml)?;
        // The library's typed call would demand a NameID. This one makes the same checks, with the same policy.
        let mut service = self.saml.raw_service_provider().clone();
        let (xml, assertion, plain) = if select(&root, &["EncryptedAssertion"]).is_empty() {
            (&xml[..], structure::only_assertion(&root)?, None)
        } else {
            // The library drops what is around a signed root, such as the XML declaration.
            let xml = xml.get(root.start..root.end).ok_or_else(|| SamlFailure::malformed("it is not XML"))?;
            let plain = encryption::decrypt(xml, &root, metadata, private_key.as_deref())?;
            // With these settings, the library refuses an assertion that is not encrypted.
            (service.setting.is_assertion_encrypted, service.setting.enc_private_key) = (true, private_key);
            (xml, structure::only_assertion(&structure::response(&plain)?)?, Some(plain))
        };
        // The library reads this machine's clock, so the tolerance is shifted to the cluster's.
        let ahead = Clock::system().now().millis() - now.millis();
        service.setting.clock_drifts = (ahead - CLOCK_TOLERANCE_MS, ahead + CLOCK_TOLERANCE_MS);
        // Encoding it again ensures that the library reads the bytes that were checked.
        let form = HttpRequest::post(vec![("SAMLResponse".to_owned(), STANDARD.encode(xml))]);
        let verified =
            service.parse_login_response_with_request_id(&metadata.provider, Binding::Post, &form, request)?;
        // The library has decrypted the assertion again.
        if plain.is_some_and(|plain| plain != verified.saml_content) {
            return Err(SamlFailure::wrapped("the assertion that was verified is not the one that was read"));
        }
        Ok(assertion)
    }
}

fn decode(response: &str) -> Result<String, SamlFailure> {
    let bytes =
        STANDARD.decode(response).or_else(|_| STANDARD.decode(response.split_whitespace().collect::<String>())).ok();
    bytes
        .and_then(|bytes| String::from_utf8(bytes).ok())
        .ok_or_else(|| SamlFailure::malformed("it is not Base64-encoded XML"))
}

/// The elements at a path of local names below `node`.
fn select<'n>(node: &'n Node, path: &[&str]) -> Vec<&'n Node> {
    path.iter().fold(vec![node], |parents, name| {
        parents.into_iter().flat_map(|parent| &parent.children).filter(|child| child.local_name == *name).collect()
    })
}

/// An element and all elements in it.
fn subtree(node: &Node) -> Vec<&Node> {
    [node].into_iter().chain(node.children.iter().flat_map(subtree)).collect()
}
