//! Encrypts private keys with the cluster's secret, which is neither in the log nor in snapshots.

use plenary_api::auth::sealing;

use crate::link::{ClusterKeys, ClusterSecret};

/// Encrypts `plain` with the current secret. `label` says what it is for, and is needed to open it.
pub(super) fn seal(keys: &ClusterKeys, label: &str, plain: &[u8]) -> Vec<u8> {
    sealing::seal(keys.secret().as_bytes(), &full_label(label), plain)
}

/// Decrypts with any secret that this node knows, so that a certificate stays in use while the keys are replaced.
pub(super) fn open(keys: &ClusterKeys, label: &str, sealed: &[u8]) -> Option<Vec<u8>> {
    let mut secrets = std::iter::once(keys.secret()).chain(keys.accepted_secrets()).chain(keys.replaced_secrets());
    secrets.find_map(|secret| open_with(secret, label, sealed))
}

/// Whether the cluster's keys were replaced since this was sealed, so that a thief may know the plain text.
pub(super) fn is_exposed(keys: &ClusterKeys, label: &str, sealed: &[u8]) -> bool {
    !keys.is_being_replaced() && open_with(keys.secret(), label, sealed).is_none()
}

fn open_with(secret: &ClusterSecret, label: &str, sealed: &[u8]) -> Option<Vec<u8>> {
    sealing::open(secret.as_bytes(), &full_label(label), sealed)
}

fn full_label(label: &str) -> String {
    format!("plenary certificate\0{label}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::link::Step;
    use crate::link::testing::{Cluster, now};

    #[test]
    fn only_the_same_cluster_opens_a_key_and_only_under_its_label() {
        let (keys, other) = (Cluster::new().node(1).keys(), Cluster::new().node(1).keys());
        let sealed = seal(&keys, "a.test", b"private");
        assert_eq!(open(&keys, "a.test", &sealed).as_deref(), Some(&b"private"[..]));
        assert_eq!((open(&keys, "b.test", &sealed), open(&other, "a.test", &sealed)), (None, None));
        assert_eq!(open(&keys, "a.test", &sealed[..31]), None);
    }

    #[test]
    fn keys_stay_readable_during_a_replacement_and_count_as_exposed_after_it() {
        let old = Cluster::new().node(1).keys();
        let new = old.successor(now()).unwrap();
        let accepting = old.after(Step::Accept, &new).unwrap();
        let using = accepting.after(Step::Use, &new).unwrap();
        let done = using.after(Step::Revoke, &new).unwrap();
        let (before, after) = (seal(&old, "a", b"old"), seal(&using, "a", b"new"));
        for keys in [&accepting, &using, &done] {
            assert!(open(keys, "a", &before).is_some() && open(keys, "a", &after).is_some());
            assert!(!is_exposed(keys, "a", &after));
        }
        assert_eq!(
            [&*old, &accepting, &using, &done].map(|keys| is_exposed(keys, "a", &before)),
            [false, false, false, true]
        );
        assert_eq!(open(&old, "a", &after), None);
    }
}
