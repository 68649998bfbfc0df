//! Keeps this node's certificates current, and reports their problems. It needs no quorum to serve what the node has.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use plenary_directory::changes::Topic;
use plenary_directory::directory::Directory;
use plenary_directory::model::IssuedCertificate;
use plenary_directory::state::{CertificateCommand, Command, State};
use tokio_util::sync::CancellationToken;

use super::certificate::Certificate;
use super::{CertificateStatus, Certificates, Served, failure, sealing};
use crate::link::Identity;
use crate::ticks;

/// How often the files and the directory are checked for changes.
pub(super) const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// The first cluster version that stores certificates.
const SINCE_CLUSTER_VERSION: u8 = 3;

/// The certificates in the directory, by name, each with its decrypted form.
type Loaded = BTreeMap<String, (Arc<IssuedCertificate>, Arc<Certificate>)>;

/// The task that every node runs.
pub(crate) struct Upkeep {
    /// `None` without TLS. Such a node only withdraws the names that it needed before.
    pub(crate) certificates: Option<Arc<Certificates>>,
    pub(crate) directory: Arc<dyn Directory>,
    pub(crate) identity: Arc<Identity>,
}

impl Upkeep {
    /// Runs until cancelled.
    pub(crate) async fn run(self, cancelled: CancellationToken) {
        // The loops are separate, because a report waits for a quorum.
        cancelled.run_until_cancelled(async { tokio::join!(self.report_names(), self.serve()) }).await;
    }

    async fn report_names(&self) {
        let (node, domains) = (self.identity.node(), self.certificates.as_ref().map(|own| own.acme_domains()));
        let domains = domains.unwrap_or_default();
        let mut changes = self.directory.changes().watch(Topic::Certificates);
        loop {
            let state = self.directory.read_local();
            // A restore leaves names behind that no node has reported. A report deletes them, so they are kept
            // while TLS is off: the operator may only have forgotten `--domain`.
            let has_leftovers = self.certificates.is_some()
                && state.domains().next().is_some()
                && state.nodes().all(|one| state.domains_of(one.id).is_empty());
            if state.node(node).is_some()
                && is_supported(&state)
                && (state.domains_of(node) != domains || has_leftovers)
            {
                let command = CertificateCommand::SetDomains { node, domains: domains.to_vec() };
                if let Err(error) = self.directory.propose(None, Command::Certificate(command)).await {
                    tracing::debug!(%error, "could not report this node's DNS names yet");
                    changes.mark_changed();
                }
            }
            drop(state);
            // The directory outlives this task.
            let _ = changes.changed().await;
            ticks::next(CHECK_INTERVAL).await;
        }
    }

    async fn serve(&self) {
        let Some(certificates) = &self.certificates else { return };
        certificates.directory.get_or_init(|| Arc::clone(&self.directory));
        let (mut loaded, mut reported) = (Loaded::new(), Vec::new());
        let (mut changes, mut is_complete) = (self.directory.changes().watch(Topic::Certificates), false);
        loop {
            if certificates.files.is_some() {
                let certificates = Arc::clone(certificates);
                // An error means that the runtime is stopping.
                let _ = tokio::task::spawn_blocking(move || certificates.reload_files()).await;
            } else if changes.borrow_and_update().has_changed() || !is_complete {
                certificates.served.send_replace(self.load(&certificates.domains, &mut loaded));
                // A certificate may be sealed with a key that has yet to reach this node.
                let state = self.directory.read_local();
                let issued = state.domains().filter_map(|(_, domain)| domain.certificate.as_ref());
                is_complete = issued.eq(loaded.values().map(|(issued, _)| issued));
            }
            let statuses = certificates.status();
            statuses.iter().filter(|status| !reported.contains(*status)).for_each(report);
            reported = statuses;
            ticks::next(CHECK_INTERVAL).await;
        }
    }

    /// What the directory has for all names. Only certificates that are not yet in `loaded` are decrypted.
    fn load(&self, own: &[String], loaded: &mut Loaded) -> BTreeMap<String, Served> {
        let (state, mut served) = (self.directory.read_local(), BTreeMap::new());
        if state.node(self.identity.node()).is_some() && !is_supported(&state) {
            let failure = format!(
                "certificates by ACME need cluster version {SINCE_CLUSTER_VERSION}: upgrade all nodes and unset \
                 `max_cluster_version`, or use `tls.certificate`"
            );
            let waiting = Served { certificate: None, failure: Some(failure) };
            return own.iter().map(|name| (name.clone(), waiting.clone())).collect();
        }
        loaded.retain(|name, _| state.domain(name).is_some());
        for (name, domain) in state.domains() {
            if let Some(issued) = &domain.certificate
                && loaded.get(name).is_none_or(|(known, _)| known != issued)
                && let Some(key) = sealing::open(&self.identity.keys(), name, &issued.sealed_key)
                && let Ok(certificate) = Certificate::from_pem(issued.chain.as_bytes(), &key)
            {
                loaded.insert(name.clone(), (Arc::clone(issued), Arc::new(certificate)));
            }
            let certificate = loaded.get(name).map(|(_, certificate)| Arc::clone(certificate));
            served.insert(name.clone(), Served { certificate, failure: failure::describe(name, &domain.orders) });
        }
        served
    }
}

/// Whether the cluster can store certificates. If the leader has not raised the version yet, proposing raises it.
fn is_supported(state: &State) -> bool {
    state.cluster_version().max(state.supported_version()) >= SINCE_CLUSTER_VERSION
}

fn report(CertificateStatus { domain, expires, problem, .. }: &CertificateStatus) {
    let seconds = expires.map_or(0, |time| time.millis() / 1000);
    metrics::gauge!("plenary_certificate_expiry_timestamp_seconds", "domain" => domain.clone()).set(seconds as f64);
    match (problem, expires) {
        (Some(problem), _) => tracing::warn!(domain, problem, "there is a problem with a certificate"),
        (None, Some(expires)) => tracing::info!(domain, %expires, "serving a certificate"),
        (None, None) => {}
    }
}
