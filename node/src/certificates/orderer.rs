//! Orders and renews the certificates of all nodes, one at a time, while this node is the leader.
//!
//! An order begins with a conditional write that counts the attempt. Two nodes that both believe that they lead
//! therefore can't order the same certificate, and an order whose node dies counts as a failure.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use instant_acme::{Account, AccountCredentials};
use plenary_cluster::raft::Rpc;
use plenary_directory::clock::Clock;
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::model::{
    AcmeAccount, CertificateOrders, Domain, IssuedCertificate, Node, NodeId, NodeStatus, Timestamp,
};
use plenary_directory::state::{CertificateCommand, Command, State};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::authority::{self, Authority};
use super::certificate::Certificate;
use super::failure::Failure;
use super::upkeep::CHECK_INTERVAL;
use super::{Certificates, challenge, schedule, sealing};
use crate::config::Acme;
use crate::link::Identity;
use crate::ticks;

/// How often a name is resolved after a failed validation, to notice that the operator has corrected it. This is also
/// the timeout of a lookup.
const LOOKUP_INTERVAL: Duration = Duration::from_secs(3);

/// The label under which the account is sealed. It is not a DNS name.
const ACCOUNT: &str = "the account";

/// This node's part in ordering.
pub(crate) struct Orderer {
    pub(crate) certificates: Arc<Certificates>,
    pub(crate) config: Acme,
    pub(crate) directory: Arc<dyn Directory>,
    pub(crate) rpc: Arc<dyn Rpc>,
    pub(crate) identity: Arc<Identity>,
    pub(crate) clock: Clock,
}

/// What only this node knows about a name. A new leader finds it out again.
#[derive(Default)]
struct Notes {
    advice: Option<Advice>,
    looked_up: Option<Instant>,
}

/// The authority's advice on when to renew a certificate.
struct Advice {
    certificate: Arc<IssuedCertificate>,
    window: Option<Range<Timestamp>>,
    ask_again_at: Timestamp,
}

/// An order in progress.
struct Attempt<'a> {
    name: &'a str,
    /// The name's record, as this node last wrote it or will write it next.
    domain: Domain,
    stage: Stage,
}

/// How far an order has come.
#[derive(Clone, Copy)]
enum Stage {
    Account,
    Order,
    Validation,
}

impl Orderer {
    /// Runs until cancelled.
    pub(crate) async fn run(self, cancelled: CancellationToken) {
        let mut notes: BTreeMap<String, Notes> = BTreeMap::new();
        let order_for_ever = async {
            loop {
                ticks::next(CHECK_INTERVAL).await;
                let names = if self.is_in_charge() { self.names() } else { continue };
                notes.retain(|name, _| names.contains(name));
                for name in names {
                    // An order takes a while, so this node may no longer be the one that orders.
                    if self.is_in_charge() {
                        self.check(&name, notes.entry(name.clone()).or_default()).await;
                    }
                }
            }
        };
        cancelled.run_until_cancelled(order_for_ever).await;
    }

    /// The names of the nodes that are up, beginning with the shared one. The validation of other names would fail.
    fn names(&self) -> Vec<String> {
        let (state, mut seen) = (self.directory.read_local(), BTreeSet::new());
        let names = live_nodes(&state).flat_map(|node| state.domains_of(node.id));
        names.filter(|name| seen.insert(*name)).cloned().collect()
    }

    /// Whether this node orders. If the leader does not use ACME, the first node that does takes its place.
    fn is_in_charge(&self) -> bool {
        let (raft, state) = (self.directory.status(), self.directory.read_local());
        let up = state.up_nodes();
        let uses = |node: &NodeId| up.contains_key(node) && !state.domains_of(*node).is_empty();
        let chosen = raft.leader.and_then(|leader| Some(leader).filter(uses).or_else(|| up.keys().copied().find(uses)));
        chosen == Some(raft.node) && state.domains_of(raft.node) == self.certificates.acme_domains()
    }

    /// Orders a certificate for the name if it needs one and the limits allow it.
    async fn check(&self, name: &str, notes: &mut Notes) {
        let state = self.directory.read_local();
        let Some(mut domain) = state.domain(name).cloned() else { return };
        if !self.needs_certificate(&state, name, &domain, notes).await {
            if domain.orders.attempts > 0 {
                // The operator has gone back to the previous authority. After an error, the next check tries again.
                domain.orders = CertificateOrders::default();
                let _ = self.record(&mut Attempt { name, domain, stage: Stage::Account }).await;
            }
            return;
        }
        let orders = &mut domain.orders;
        if orders.directory != self.config.directory {
            *orders = CertificateOrders { directory: self.config.directory.clone(), ..CertificateOrders::default() };
        }
        let now = self.clock.now();
        if now < schedule::earliest_attempt(orders) {
            return;
        }
        if orders.attempts > 0 {
            orders.problem.get_or_insert_with(|| "an order was interrupted: check why its node stopped".to_owned());
        }
        let epochs = live_nodes(&state).map(|node| node.epoch).sum();
        if now < schedule::next_attempt(orders) {
            if epochs == orders.epochs && !has_moved(name, orders, notes).await {
                return;
            }
            orders.attempts = 0;
        }
        schedule::count_attempt(orders, now);
        (orders.epochs, orders.addresses) = (epochs, None);
        let mut attempt = Attempt { name, domain, stage: Stage::Account };
        match self.record(&mut attempt).await {
            Ok(()) => self.attempt(attempt).await,
            Err(error) => tracing::debug!(domain = name, %error, "could not begin a certificate order"),
        }
    }

    async fn needs_certificate(&self, state: &State, name: &str, domain: &Domain, notes: &mut Notes) -> bool {
        let Some(certificate) = &domain.certificate else { return true };
        // While the nodes name different authorities, each new leader would order everything again.
        let is_agreed = || !state.setting_differences(self.identity.node()).contains_key("tls.acme.directory");
        let has_begun = domain.orders.attempts > 0 && domain.orders.directory == self.config.directory;
        if has_begun
            || schedule::is_from_backup(certificate, state.restored_at(), self.clock.now())
            || self.is_exposed(name, &certificate.sealed_key)
            || self.account_in(state).is_some_and(|account| self.is_exposed(ACCOUNT, &account.sealed_credentials))
            || (certificate.directory != self.config.directory && is_agreed())
        {
            return true;
        }
        let mut advice = notes.advice.take().filter(|advice| advice.certificate == *certificate);
        if advice.as_ref().is_none_or(|advice| advice.ask_again_at <= self.clock.now()) {
            advice = Some(self.ask_for_advice(state, certificate, advice.and_then(|advice| advice.window)).await);
        }
        notes.advice = advice;
        let window = notes.advice.as_ref().and_then(|advice| advice.window.as_ref());
        schedule::renewal_time(certificate, window) <= self.clock.now()
    }

    /// Asks the authority when to renew. If it does not say, the `previous` window still holds.
    async fn ask_for_advice(
        &self,
        state: &State,
        certificate: &Arc<IssuedCertificate>,
        previous: Option<Range<Timestamp>>,
    ) -> Advice {
        let ask = async {
            let credentials = self.credentials_in(state).ok_or_else(|| Failure::Other("no account".to_owned()))?;
            let account = Authority::new(&self.config)?.open_account(credentials).await?;
            authority::advice(&account, &certificate.chain).await
        };
        let advised = ask.await.inspect_err(|failure| tracing::debug!(%failure, "got no advice on when to renew"));
        let (window, wait) = advised.ok().unzip();
        let ask_again_at = schedule::next_advice(certificate, self.clock.now(), wait);
        Advice { certificate: Arc::clone(certificate), window: window.or(previous), ask_again_at }
    }

    /// Carries out an order that has been counted, and records its failure.
    async fn attempt(&self, mut attempt: Attempt<'_>) {
        tracing::info!(domain = attempt.name, authority = self.config.directory, "ordering a certificate");
        let addresses = look_up(attempt.name).await;
        let (result, retry_after) = match Authority::new(&self.config) {
            Ok(authority) => (self.order(&authority, &mut attempt).await, authority.retry_after()),
            Err(failure) => (Err(failure), None),
        };
        let Err(failure) = result else { return };
        metrics::counter!("plenary_certificate_failures_total").increment(1);
        let orders = &mut attempt.domain.orders;
        match attempt.stage {
            Stage::Account => schedule::refund_attempt(orders),
            Stage::Order => {}
            Stage::Validation => orders.addresses = Some(addresses),
        }
        if let Some(wait) = retry_after {
            schedule::postpone(orders, self.clock.now(), wait);
        }
        let problem = failure.explain(&self.config.directory, orders.addresses.as_deref());
        (orders.problem, orders.challenge) = (Some(problem.clone()), None);
        // The nodes that need the name log the recorded problem.
        if self.record(&mut attempt).await.is_err() {
            tracing::warn!(domain = attempt.name, problem, "a certificate order failed");
        }
    }

    async fn order(&self, authority: &Authority<'_>, attempt: &mut Attempt<'_>) -> Result<(), Failure> {
        let name = attempt.name;
        let previous = attempt.domain.certificate.clone().filter(|old| old.directory == self.config.directory);
        let mut account = self.account(authority).await?;
        attempt.stage = Stage::Order;
        // The account's key may have been replaced since the backup. Authorities call such a request malformed.
        let restored_at = self.directory.read_local().restored_at();
        let is_restored =
            previous.as_ref().is_some_and(|old| schedule::is_from_backup(old, restored_at, self.clock.now()));
        let mut order = match authority::new_order(&account, name, previous.as_ref().map(|old| &*old.chain)).await {
            Err(failure) if failure.is_about_account() || (is_restored && failure.is_refusal()) => {
                account = self.create_account(authority).await?;
                authority::new_order(&account, name, None).await?
            }
            begun => begun?,
        };
        attempt.domain.orders.challenge = authority::challenge(&mut order).await?;
        if attempt.domain.orders.challenge.is_some() {
            self.record(attempt).await?;
            challenge::until_applied(&*self.directory, &*self.rpc, attempt.domain.revision).await;
            attempt.stage = Stage::Validation;
            authority::validate(&mut order).await?;
            attempt.stage = Stage::Order;
        }
        let (chain, key) = authority::finish(&mut order).await?;
        let revision = self.store(name, chain, &key).await?;
        if let Some(old) = previous.filter(|old| self.is_exposed(name, &old.sealed_key)) {
            challenge::until_applied(&*self.directory, &*self.rpc, revision).await;
            match authority::revoke(&account, &old.chain).await {
                Ok(()) => tracing::info!(domain = name, "revoked the certificate from before the key replacement"),
                Err(failure) => tracing::warn!(
                    domain = name, %failure, expires = %old.not_after,
                    "could not revoke the certificate from before the key replacement: ask the authority to revoke it"
                ),
            }
        }
        Ok(())
    }

    /// Returns the revision that has the new certificate.
    async fn store(&self, name: &str, chain: String, key: &str) -> Result<u64, Failure> {
        let Certificate { not_before, not_after, .. } = Certificate::from_pem(chain.as_bytes(), key.as_bytes())
            .map_err(|_| Failure::Other("the authority sent an unusable certificate: ask its operator".to_owned()))?;
        let sealed_key = sealing::seal(&self.identity.keys(), name, key.as_bytes());
        let (directory, received_at) = (self.config.directory.clone(), self.clock.now());
        let certificate =
            Arc::new(IssuedCertificate { directory, chain, sealed_key, not_before, not_after, received_at });
        Ok(self.insist(CertificateCommand::Store { domain: name.to_owned(), certificate }).await?)
    }

    /// The cluster's account. It is created if there is none, and gets a new key if a thief may know the old one.
    async fn account(&self, authority: &Authority<'_>) -> Result<Account, Failure> {
        let state = self.directory.read_local();
        let Some(credentials) = self.credentials_in(&state) else { return self.create_account(authority).await };
        let mut account = authority.open_account(credentials).await?;
        if self.account_in(&state).is_some_and(|stored| self.is_exposed(ACCOUNT, &stored.sealed_credentials)) {
            // A new account would not do: the old one could get certificates as long as its validations last.
            match account.update_key().await.map_err(Failure::from) {
                Ok(credentials) => self.store_account(&credentials).await?,
                Err(failure) if failure.is_refusal() => {
                    tracing::warn!(%failure, "the authority did not replace the account's key; creating a new account");
                    return self.create_account(authority).await;
                }
                Err(failure) => return Err(failure),
            }
        }
        Ok(account)
    }

    async fn create_account(&self, authority: &Authority<'_>) -> Result<Account, Failure> {
        let (account, credentials) = authority.create_account().await?;
        self.store_account(&credentials).await?;
        tracing::info!(account = account.id(), "created an account with the authority, which accepts its terms");
        Ok(account)
    }

    async fn store_account(&self, credentials: &AccountCredentials) -> Result<(), Failure> {
        let plain = serde_json::to_vec(credentials).expect("credentials are plain data");
        let sealed_credentials = sealing::seal(&self.identity.keys(), ACCOUNT, &plain);
        let account = AcmeAccount { directory: self.config.directory.clone(), sealed_credentials };
        self.insist(CertificateCommand::SetAccount(Arc::new(account))).await?;
        Ok(())
    }

    fn account_in<'s>(&self, state: &'s State) -> Option<&'s AcmeAccount> {
        state.acme_account().filter(|account| account.directory == self.config.directory)
    }

    fn credentials_in(&self, state: &State) -> Option<AccountCredentials> {
        let plain = sealing::open(&self.identity.keys(), ACCOUNT, &self.account_in(state)?.sealed_credentials)?;
        serde_json::from_slice(&plain).ok()
    }

    fn is_exposed(&self, label: &str, sealed: &[u8]) -> bool {
        sealing::is_exposed(&self.identity.keys(), label, sealed)
    }

    /// Writes the progress of an order, unless another node has taken the name over.
    async fn record(&self, Attempt { name, domain, .. }: &mut Attempt<'_>) -> Result<(), ProposeError> {
        let orders = Arc::new(domain.orders.clone());
        let command = CertificateCommand::SetOrders { domain: (*name).to_owned(), revision: domain.revision, orders };
        domain.revision = self.directory.propose(None, Command::Certificate(command)).await?.revision;
        Ok(())
    }

    /// Proposes until the cluster decides. What the authority has issued must not be lost, since it counts against a limit.
    async fn insist(&self, command: CertificateCommand) -> Result<u64, ProposeError> {
        loop {
            match self.directory.propose(None, Command::Certificate(command.clone())).await {
                Ok(written) => return Ok(written.revision),
                Err(rejected @ ProposeError::Rejected(_)) => return Err(rejected),
                Err(ProposeError::Unavailable { .. } | ProposeError::StorageFull { .. }) => {
                    tokio::time::sleep(CHECK_INTERVAL).await;
                }
            }
        }
    }
}

fn live_nodes(state: &State) -> impl Iterator<Item = &Node> {
    state.nodes().filter(|node| node.status == NodeStatus::Up)
}

/// Whether the name resolves to other addresses than when its validation failed.
async fn has_moved(name: &str, orders: &CertificateOrders, notes: &mut Notes) -> bool {
    let Some(before) = &orders.addresses else { return false };
    if notes.looked_up.is_some_and(|time| time.elapsed() < LOOKUP_INTERVAL) {
        return false;
    }
    let addresses = look_up(name).await;
    notes.looked_up = Some(Instant::now());
    !addresses.is_empty() && addresses != *before
}

/// The addresses of a name, in order and separated by commas; empty if it does not resolve.
async fn look_up(name: &str) -> String {
    let found = tokio::time::timeout(LOOKUP_INTERVAL, tokio::net::lookup_host((name, 0))).await;
    let found = found.ok().and_then(Result::ok).into_iter().flatten();
    Vec::from_iter(found.map(|address| address.ip().to_string()).collect::<BTreeSet<_>>()).join(", ")
}
