//! The keys that all nodes of a cluster share, and the steps that replace them. This module does no I/O.
//!
//! ```text
//!                  signs with    accepts
//! before           old           old
//! Step::Accept     old           old, new
//! Step::Use        new           old, new
//! Step::Revoke     new           new
//! ```
//!
//! Nodes that are at most one step apart accept each other's certificates and tokens.
//!
//! **Invariant:** only a sender who knows a node's current secret can change that node's keys.

use std::fmt;
use std::sync::Arc;

use aws_lc_rs::{constant_time, hmac};
use plenary_api::auth::TokenKeys;
use plenary_directory::model::Timestamp;
use rustls::pki_types::CertificateDer;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::pki::{ClusterCa, Fingerprint, PkiError, certificate_from_pem, certificate_to_pem, from_hex};

/// The maximum number of replaced keys that a cluster remembers. They must fit into the response to a join request.
const MAX_REPLACED: usize = 64;

/// A secret shared by all nodes of the cluster. It signs tokens and exports of the audit trail.
#[derive(Clone, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct ClusterSecret([u8; 32]);

impl ClusterSecret {
    /// Generates a new secret.
    ///
    /// # Errors
    /// When the system provides no random numbers.
    pub fn generate() -> Result<Self, PkiError> {
        let mut bytes = [0; 32];
        aws_lc_rs::rand::fill(&mut bytes).map_err(|_| rcgen::Error::RingUnspecified)?;
        Ok(Self(bytes))
    }

    pub(crate) const fn from_bytes(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    pub(crate) const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }

    pub(crate) fn hmac_key(&self) -> hmac::Key {
        hmac::Key::new(hmac::HMAC_SHA256, &self.0)
    }

    pub(super) fn to_hex(&self) -> String {
        self.0.iter().map(|byte| format!("{byte:02x}")).collect()
    }

    pub(super) fn from_hex(text: &str) -> Option<Self> {
        from_hex(text).map(Self)
    }
}

impl PartialEq for ClusterSecret {
    fn eq(&self, other: &Self) -> bool {
        constant_time::verify_slices_are_equal(&self.0, &other.0).is_ok()
    }
}

impl Eq for ClusterSecret {}

impl From<ClusterSecret> for String {
    fn from(secret: ClusterSecret) -> Self {
        secret.to_hex()
    }
}

impl TryFrom<String> for ClusterSecret {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        Self::from_hex(&text).ok_or("expected 64 hexadecimal digits")
    }
}

impl fmt::Debug for ClusterSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ClusterSecret(..)")
    }
}

/// The certificate of a CA, serialised as PEM.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
struct CaCertificate(CertificateDer<'static>);

impl From<CaCertificate> for String {
    fn from(certificate: CaCertificate) -> Self {
        certificate_to_pem(&certificate.0)
    }
}

impl TryFrom<String> for CaCertificate {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        certificate_from_pem(&text).map(Self).ok_or("expected a PEM certificate")
    }
}

/// What a cluster remembers of keys that it has replaced. They authenticate nothing, but stored data depends on them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ReplacedKeys {
    ca: Fingerprint,
    secret: ClusterSecret,
}

/// Keys whose certificates and tokens a node accepts during a replacement, but with which it does not sign.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct AcceptedKeys {
    ca_certificate: CaCertificate,
    secret: ClusterSecret,
}

impl AcceptedKeys {
    fn replaced(&self) -> ReplacedKeys {
        ReplacedKeys { ca: Fingerprint::of(&self.ca_certificate.0), secret: self.secret.clone() }
    }
}

/// One generation of a cluster's keys, as it is stored and sent.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeySet {
    ca_certificate: CaCertificate,
    ca_key: String,
    secret: ClusterSecret,
    /// The cluster's earlier key sets, oldest first.
    replaced: Vec<ReplacedKeys>,
}

impl KeySet {
    fn new(ca: &ClusterCa, secret: ClusterSecret, replaced: Vec<ReplacedKeys>) -> Self {
        Self { ca_certificate: CaCertificate(ca.certificate().clone()), ca_key: ca.key_pem(), secret, replaced }
    }

    fn accepted(&self) -> AcceptedKeys {
        AcceptedKeys { ca_certificate: self.ca_certificate.clone(), secret: self.secret.clone() }
    }

    fn ca(&self, cluster: Uuid) -> Result<Arc<ClusterCa>, PkiError> {
        ClusterCa::from_parts(cluster, self.ca_certificate.0.clone(), &self.ca_key).map(Arc::new)
    }
}

impl fmt::Debug for KeySet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("KeySet(..)")
    }
}

/// A step of a replacement. Every node must have taken one step before any node takes the next.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Step {
    /// Accept the new keys as well.
    Accept,
    /// Sign with the new keys.
    Use,
    /// Refuse all other keys.
    Revoke,
}

/// The content of the file of a cluster that has begun to replace its keys.
#[derive(Serialize, Deserialize)]
struct KeysFile {
    current: KeySet,
    accepted: Vec<AcceptedKeys>,
}

/// The cluster's keys as one node holds them.
#[derive(Debug, Clone)]
pub struct ClusterKeys {
    current: KeySet,
    /// The parsed CA of `current`.
    ca: Arc<ClusterCa>,
    /// Empty except during a replacement. Each interrupted replacement can leave one more.
    accepted: Vec<AcceptedKeys>,
}

impl ClusterKeys {
    pub(crate) fn new(ca: ClusterCa, secret: ClusterSecret, replaced: Vec<ReplacedKeys>) -> Self {
        Self { current: KeySet::new(&ca, secret, replaced), ca: Arc::new(ca), accepted: Vec::new() }
    }

    pub(crate) fn from_json(cluster: Uuid, text: &str) -> Option<Self> {
        let KeysFile { current, accepted } = serde_json::from_str(text).ok()?;
        Some(Self { ca: current.ca(cluster).ok()?, current, accepted })
    }

    pub(crate) fn to_json(&self) -> String {
        let file = KeysFile { current: self.current.clone(), accepted: self.accepted.clone() };
        serde_json::to_string_pretty(&file).expect("keys are plain data")
    }

    pub(crate) const fn ca(&self) -> &Arc<ClusterCa> {
        &self.ca
    }

    pub(crate) const fn secret(&self) -> &ClusterSecret {
        &self.current.secret
    }

    pub(crate) fn replaced(&self) -> &[ReplacedKeys] {
        &self.current.replaced
    }

    /// The secrets that the cluster had before, oldest first.
    pub(crate) fn replaced_secrets(&self) -> impl Iterator<Item = &ClusterSecret> {
        self.replaced().iter().map(|keys| &keys.secret)
    }

    /// The secrets that other nodes may be using during a replacement.
    pub(crate) fn accepted_secrets(&self) -> impl Iterator<Item = &ClusterSecret> {
        self.accepted.iter().map(|keys| &keys.secret)
    }

    /// The secret with which the cluster was created. Stored hashes, such as pseudonyms, depend on it.
    pub(crate) fn first_secret(&self) -> &ClusterSecret {
        self.replaced_secrets().next().unwrap_or(&self.current.secret)
    }

    /// Whether this is the cluster's CA, or was before a replacement.
    pub(crate) fn has_had(&self, ca: Fingerprint) -> bool {
        self.ca.fingerprint() == ca || self.replaced().iter().any(|keys| keys.ca == ca)
    }

    /// Whether a replacement has begun on this node and has not finished.
    pub(crate) const fn is_being_replaced(&self) -> bool {
        !self.accepted.is_empty()
    }

    /// The certificates of all CAs whose node certificates are accepted.
    pub(crate) fn authorities(&self) -> impl Iterator<Item = &CertificateDer<'static>> {
        std::iter::once(self.ca.certificate()).chain(self.accepted.iter().map(|keys| &keys.ca_certificate.0))
    }

    /// The keys for the tokens of clients.
    pub(crate) fn token_keys(&self) -> TokenKeys {
        let accepted = self.accepted.iter().map(|keys| keys.secret.as_bytes().as_slice());
        TokenKeys::new(self.secret().as_bytes(), accepted)
    }

    /// Generates keys that replace all keys that this node knows. An interrupted replacement is never continued with
    /// its own keys, because a holder of the old keys may have started it.
    pub(crate) fn successor(&self, now: Timestamp) -> Result<KeySet, PkiError> {
        let mut replaced = self.replaced().to_vec();
        for keys in std::iter::once(&self.current.accepted()).chain(&self.accepted).map(AcceptedKeys::replaced) {
            if !replaced.contains(&keys) {
                replaced.push(keys);
            }
        }
        while replaced.len() > MAX_REPLACED {
            // The first entry stays, since it has the first secret.
            replaced.remove(1);
        }
        Ok(KeySet::new(&ClusterCa::generate(self.ca.cluster(), now)?, ClusterSecret::generate()?, replaced))
    }

    /// The keys after one step towards `new`. Repeating a step changes nothing.
    ///
    /// # Errors
    /// [`PkiError::OtherKeys`] when `new` does not contain this node's current secret, or `step` would revoke it.
    pub(crate) fn after(&self, step: Step, new: &KeySet) -> Result<Self, PkiError> {
        let mut next = self.clone();
        if new.secret == *self.secret() {
            if step == Step::Revoke {
                next.accepted.clear();
            }
            return Ok(next);
        }
        if !new.replaced.iter().any(|keys| keys.secret == *self.secret()) {
            return Err(PkiError::OtherKeys);
        }
        let ca = new.ca(self.ca.cluster())?;
        next.accepted.retain(|keys| keys.secret != new.secret);
        match step {
            Step::Accept => next.accepted.push(new.accepted()),
            Step::Use => {
                next.accepted.push(self.current.accepted());
                (next.current, next.ca) = (new.clone(), ca);
            }
            Step::Revoke => return Err(PkiError::OtherKeys),
        }
        Ok(next)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp::from_millis(1_790_000_000_000);
    const CLUSTER: Uuid = Uuid::from_u128(9);
    const STEPS: [Step; 3] = [Step::Accept, Step::Use, Step::Revoke];

    fn first() -> ClusterKeys {
        ClusterKeys::new(ClusterCa::generate(CLUSTER, NOW).unwrap(), ClusterSecret::generate().unwrap(), Vec::new())
    }

    fn after(keys: &ClusterKeys, steps: &[Step], new: &KeySet) -> ClusterKeys {
        steps.iter().fold(keys.clone(), |keys, step| keys.after(*step, new).unwrap())
    }

    fn accepts(node: &ClusterKeys, other: &ClusterKeys) -> bool {
        node.authorities().any(|ca| ca == other.ca().certificate())
    }

    #[test]
    fn nodes_accept_each_other_however_a_replacement_is_interrupted_and_repeated() {
        let old = first();
        let interrupted = old.successor(NOW).unwrap();
        for taken in 0..STEPS.len() {
            for operator in 0..2 {
                let mut nodes = [taken, taken + 1].map(|steps| after(&old, &STEPS[..steps], &interrupted));
                let new = nodes[operator].successor(NOW).unwrap();
                for step in STEPS {
                    for node in [1 - operator, operator] {
                        nodes[node] = after(&nodes[node], &[step, step], &new);
                        assert!(accepts(&nodes[0], &nodes[1]) && accepts(&nodes[1], &nodes[0]), "{taken} {step:?}");
                    }
                }
                for node in nodes {
                    assert_eq!(node.authorities().collect::<Vec<_>>(), [&new.ca_certificate.0]);
                    assert_eq!((node.secret(), node.first_secret()), (&new.secret, old.secret()));
                    assert!(node.has_had(old.ca().fingerprint()));
                }
            }
        }
    }

    #[test]
    fn the_old_keys_cannot_change_a_node_that_uses_the_new_ones() {
        let old = first();
        let (new, stolen) = (old.successor(NOW).unwrap(), old.successor(NOW).unwrap());
        let planted = after(&old, &[Step::Accept], &stolen);
        let node = after(&planted, &[Step::Accept, Step::Use], &new);
        // The certificate of the new CA is public.
        let disguised = KeySet { ca_certificate: new.ca_certificate.clone(), ..stolen.clone() };
        for step in STEPS {
            for keys in [&stolen, &disguised, &old.current] {
                assert!(matches!(node.after(step, keys), Err(PkiError::OtherKeys)), "{step:?}");
            }
        }
        assert_eq!(after(&node, &[Step::Revoke], &new).authorities().count(), 1);
    }

    #[test]
    fn the_first_secret_outlasts_any_number_of_replacements() {
        let old = first();
        let replace = |keys: ClusterKeys, _| after(&keys, &STEPS, &keys.successor(NOW).unwrap());
        let keys = (0..=MAX_REPLACED).fold(old.clone(), replace);
        assert_eq!((keys.first_secret(), keys.replaced().len()), (old.secret(), MAX_REPLACED));
    }
}
