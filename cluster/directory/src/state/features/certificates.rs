//! Stores the certificates for the TLS port, and the orders for them. The nodes decide when to order.
//!
//! Each node reports the names that it needs, and a name that no node needs is deleted. No API exposes these records.
//!
//! The key pair for which SAML providers encrypt assertions is also stored here. It is never replaced or deleted.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::format::{enum_layout, struct_layout};
use crate::model::{AcmeAccount, Author, CertificateOrders, Domain, IssuedCertificate, MeetingId, NodeId, Timestamp};
use crate::state::{Applied, FeatureCommand, Properties, Rejection, State};

/// The key of the only row in the table of accounts.
const ACCOUNT: u32 = 0;

/// The key of the only row in the table of SAML keys.
const SAML_KEY: u32 = 0;

/// The key pair for which SAML providers encrypt assertions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SamlKey {
    /// Self-signed, as DER in Base64.
    pub certificate: String,
    /// The private key as PEM, encrypted with the cluster's secret.
    pub sealed_key: Vec<u8>,
}

/// A command about certificates.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CertificateCommand {
    /// Replaces the list of names for which a node needs certificates by ACME.
    SetDomains { node: NodeId, domains: Vec<String> },
    /// Records the progress of an order. Rejected unless the name is still at `revision`, so that only one node orders.
    SetOrders { domain: String, revision: u64, orders: Arc<CertificateOrders> },
    /// Stores a new certificate, and ends the back-off.
    Store { domain: String, certificate: Arc<IssuedCertificate> },
    /// Replaces the account.
    SetAccount(Arc<AcmeAccount>),
    /// Stores the SAML key unless there is one, which providers may already have imported.
    AddSamlKey(Arc<SamlKey>),
}

enum_layout!(CertificateCommand {
    0 since 3: SetDomains { node, domains },
    1 since 3: SetOrders { domain, revision, orders },
    2 since 3: Store { domain, certificate },
    3 since 3: SetAccount(account),
    4 since 5: AddSamlKey(key),
});
struct_layout!(Domain { revision, certificate, orders });
struct_layout!(IssuedCertificate { directory, chain, sealed_key, not_before, not_after, received_at });
struct_layout!(CertificateOrders {
    directory,
    attempts,
    began_at,
    refilled_at,
    retry_after,
    epochs,
    addresses,
    challenge,
    problem
});
struct_layout!(AcmeAccount { directory, sealed_credentials });
struct_layout!(SamlKey { certificate, sealed_key });

impl FeatureCommand for CertificateCommand {
    fn meeting(&self) -> Option<MeetingId> {
        None
    }

    fn properties(&self) -> Properties<'_> {
        Properties::default().frees_space()
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::SetDomains { node, domains } => state.set_domains(*node, domains)?,
            Self::SetOrders { domain, revision, orders } => {
                let old =
                    state.domain(domain).filter(|old| old.revision == *revision).ok_or(Rejection::RecordChanged)?;
                let (certificate, orders) = (old.certificate.clone(), (**orders).clone());
                state.domains.insert(domain.clone(), Domain { revision: state.revision, certificate, orders });
            }
            Self::Store { domain, certificate } => {
                state.domain(domain).ok_or(Rejection::RecordChanged)?;
                let (certificate, orders) = (Some(Arc::clone(certificate)), CertificateOrders::default());
                state.domains.insert(domain.clone(), Domain { revision: state.revision, certificate, orders });
            }
            Self::SetAccount(account) => {
                state.acme_account.insert(ACCOUNT, Arc::clone(account));
            }
            Self::AddSamlKey(key) => {
                if state.saml_key().is_none() {
                    state.saml_keys.insert(SAML_KEY, Arc::clone(key));
                }
            }
        }
        Ok(Applied::Done)
    }
}

impl State {
    /// The names for which a node needs certificates by ACME.
    #[must_use]
    pub fn domains_of(&self, node: NodeId) -> &[String] {
        self.node_domains.get(&node).map_or(&[], Vec::as_slice)
    }

    #[must_use]
    pub fn domain(&self, name: &str) -> Option<&Domain> {
        self.domains.get(&name.to_owned())
    }

    pub fn domains(&self) -> impl Iterator<Item = (&String, &Domain)> {
        self.domains.iter()
    }

    #[must_use]
    pub fn acme_account(&self) -> Option<&AcmeAccount> {
        self.acme_account.get(&ACCOUNT).map(|account| &**account)
    }

    #[must_use]
    pub fn saml_key(&self) -> Option<&SamlKey> {
        self.saml_keys.get(&SAML_KEY).map(|key| &**key)
    }

    fn set_domains(&mut self, node: NodeId, domains: &[String]) -> Result<(), Rejection> {
        self.node(node).ok_or(Rejection::NodeNotFound)?;
        if domains.is_empty() {
            self.node_domains.remove(&node);
        } else {
            self.node_domains.insert(node, domains.to_vec());
        }
        for name in domains {
            if !self.domains.contains_key(name) {
                self.domains.insert(name.clone(), Domain::default());
            }
        }
        self.delete_unused_domains();
        Ok(())
    }

    /// Deletes the names of a removed node. Those of the last node with names stay until the next report, because a
    /// restore removes all nodes, and the new node should not have to order the same certificate again.
    pub(crate) fn remove_domains_of(&mut self, node: NodeId) {
        if self.node_domains.remove(&node).is_some() && !self.node_domains.is_empty() {
            self.delete_unused_domains();
        }
    }

    fn delete_unused_domains(&mut self) {
        let used: BTreeSet<&String> = self.node_domains.values().flatten().collect();
        let unused: Vec<String> = self.domains.keys().filter(|name| !used.contains(name)).cloned().collect();
        for name in unused {
            self.domains.remove(&name);
        }
        if self.domains.is_empty() {
            self.acme_account.remove(&ACCOUNT);
        }
    }

    /// Clamps the times from which waits are counted, so that no renewal waits for a wrong time.
    pub(crate) fn correct_certificates(&mut self, to: Timestamp) {
        for name in self.domains.keys().cloned().collect::<Vec<_>>() {
            self.domains.change(name, |Domain { certificate, orders, .. }| {
                if orders.began_at > to {
                    (orders.began_at, orders.refilled_at, orders.retry_after) = (to, to, to);
                }
                if let Some(certificate) = certificate.as_mut().filter(|one| one.received_at > to) {
                    Arc::make_mut(certificate).received_at = to;
                }
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::CertificateCommand::{AddSamlKey, SetAccount, SetDomains, SetOrders, Store};
    use super::SamlKey;
    use crate::model::{AcmeAccount, CertificateOrders, IssuedCertificate};
    use crate::state::tests::*;

    fn report(log: &mut Log, node: NodeId, domains: &[&str]) {
        let domains = domains.iter().map(|name| (*name).to_owned()).collect();
        assert_eq!(log.run(Command::Certificate(SetDomains { node, domains })), Applied::Done);
    }

    fn names(state: &State) -> Vec<&str> {
        state.domains().map(|(name, _)| name.as_str()).collect()
    }

    fn store(domain: &str, at: Timestamp) -> Command {
        let (directory, chain, sealed_key) = (String::new(), "chain".to_owned(), vec![1]);
        let issued = IssuedCertificate { directory, chain, sealed_key, not_before: at, not_after: at, received_at: at };
        Command::Certificate(Store { domain: domain.to_owned(), certificate: Arc::new(issued) })
    }

    fn attempt(revision: u64, at: Timestamp) -> Command {
        let orders = CertificateOrders { attempts: 1, began_at: at, retry_after: at, ..CertificateOrders::default() };
        Command::Certificate(SetOrders { domain: "all.test".to_owned(), revision, orders: Arc::new(orders) })
    }

    /// Two nodes with a shared name and a name each. Returns the id of the second.
    fn two_nodes() -> (Log, NodeId) {
        let mut log = Log::with_node();
        log.run(Command::AdmitNode { token: 1, expires: Timestamp::from_millis(1 << 40), control: address(2) });
        let second = NodeId::new(log.index);
        log.run(register(second.number()));
        report(&mut log, NodeId::new(1), &["all.test", "one.test"]);
        report(&mut log, second, &["all.test", "two.test"]);
        (log, second)
    }

    #[test]
    fn names_that_no_node_needs_are_deleted() {
        let (mut log, second) = two_nodes();
        let account = AcmeAccount { directory: String::new(), sealed_credentials: vec![1] };
        log.run(Command::Certificate(SetAccount(Arc::new(account))));
        log.run(Command::RemoveNode { node: second, while_up: true });
        assert_eq!(names(&log.state), ["all.test", "one.test"]);
        assert_eq!(log.run(store("two.test", Timestamp::default())), refused(Rejection::RecordChanged));
        report(&mut log, NodeId::new(1), &["all.test"]);
        assert_eq!((names(&log.state), log.state.acme_account().is_some()), (vec!["all.test"], true));
        report(&mut log, NodeId::new(1), &[]);
        assert_eq!((names(&log.state), log.state.acme_account()), (vec![], None));
    }

    #[test]
    fn a_restore_keeps_the_certificate_of_the_shared_name() {
        let (mut log, _) = two_nodes();
        log.run(store("all.test", Timestamp::default()));
        let node = log.state.restore(address(9), 3, Timestamp::default()).expect("restored");
        log.index = log.state.revision();
        report(&mut log, node, &["all.test"]);
        assert_eq!(names(&log.state), ["all.test"]);
        assert!(log.state.domain("all.test").is_some_and(|domain| domain.certificate.is_some()));
    }

    #[test]
    fn the_first_saml_key_stays_also_through_a_restore() {
        let (mut log, _) = two_nodes();
        for certificate in ["first", "second"] {
            let key = SamlKey { certificate: certificate.to_owned(), sealed_key: vec![1] };
            assert_eq!(log.run(Command::Certificate(AddSamlKey(Arc::new(key)))), Applied::Done);
        }
        log.state.restore(address(9), 5, Timestamp::default()).expect("restored");
        assert_eq!(log.state.saml_key().map(|key| key.certificate.as_str()), Some("first"));
    }

    #[test]
    fn only_one_of_two_nodes_begins_an_order_and_a_certificate_ends_it() {
        let ((mut log, _), at) = (two_nodes(), Timestamp::default());
        assert_eq!(log.run(attempt(0, at)), Applied::Done);
        let begun = log.index;
        assert_eq!(log.run(attempt(0, at)), refused(Rejection::RecordChanged));
        log.run(store("all.test", at));
        assert_eq!(log.run(attempt(begun, at)), refused(Rejection::RecordChanged));
        assert_eq!(log.state.domain("all.test").map(|domain| domain.orders.attempts), Some(0));
    }

    #[test]
    fn no_order_waits_for_a_time_that_was_corrected() {
        let ((mut log, _), ahead, to) = (two_nodes(), Timestamp::from_millis(1 << 40), Timestamp::from_millis(1));
        log.run(store("all.test", ahead));
        log.run(attempt(log.index, ahead));
        log.run(Command::SetTimeBack { to });
        let domain = log.state.domain("all.test").expect("it is needed");
        let received_at = domain.certificate.as_ref().expect("it was stored").received_at;
        assert_eq!([domain.orders.began_at, domain.orders.retry_after, received_at], [to; 3]);
    }
}
