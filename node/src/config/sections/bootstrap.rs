//! The section `[bootstrap]`.

use std::collections::BTreeSet;

use serde::Deserialize;

use super::Secret;
use crate::config::host_address::HostAddress;
use crate::config::{ConfigError, Control, invalid};

/// The minimum length of the secret in bytes: 128 bits in hexadecimal.
const MIN_SECRET_BYTES: usize = 32;

/// The minimum number of different bytes in the secret. Fewer than one in ten million random secrets has less.
const MIN_DIFFERENT_BYTES: usize = 8;

/// Automatic bootstrap and join, for nodes that all start with the same command.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Bootstrap {
    /// Admits any number of nodes. Empty: nodes need `--init` or `--join`.
    pub secret: Secret,
    /// The `control.advertise` of each initial node. The first one bootstraps the cluster when all of them are empty.
    pub nodes: Vec<HostAddress>,
}

impl Bootstrap {
    /// Whether nodes find their cluster with the secret.
    #[must_use]
    pub const fn is_on(&self) -> bool {
        !self.secret.0.is_empty()
    }

    pub(crate) fn check(&self, control: &Control) -> Result<(), ConfigError> {
        if !self.is_on() && self.nodes.is_empty() {
            return Ok(());
        }
        let secret = self.secret.0.as_bytes();
        if secret.len() < MIN_SECRET_BYTES {
            let problem = "must be at least 32 random characters, because it gives access to the whole cluster; create \
                           one with `openssl rand -hex 32`";
            return Err(invalid("bootstrap.secret", problem));
        }
        if secret.iter().collect::<BTreeSet<_>>().len() < MIN_DIFFERENT_BYTES {
            let problem = "has too few different characters to be random; create one with `openssl rand -hex 32`";
            return Err(invalid("bootstrap.secret", problem));
        }
        if control.advertise.is_none() {
            let problem = "must be set when `bootstrap.secret` is set, because it identifies this node; use a host name \
                           or an address that no other node will ever have";
            return Err(invalid("control.advertise", problem));
        }
        if self.nodes.is_empty() && control.peers.is_empty() {
            return Err(invalid("bootstrap.nodes", "list the initial nodes, or name a member in `control.peers`"));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::config::tests::load;

    #[test]
    fn a_weak_secret_or_a_node_without_a_name_is_refused() {
        let problem = |secret: &str, control: &str| {
            let text = format!("[bootstrap]\nsecret = \"{secret}\"\nnodes = [\"node1\"]\n[control]\n{control}\n");
            load(&text).err().unwrap_or_default()
        };
        let (strong, named) = ("5f0c9a7e31d84b26a0c3e8f1927d6b45", "advertise = \"node1\"");
        assert_eq!(problem(strong, named), "");
        for weak in ["", &strong[1..]] {
            assert!(problem(weak, named).contains("`bootstrap.secret`: must be at least 32"), "{weak}");
        }
        assert!(problem(&"secret".repeat(10), named).contains("`bootstrap.secret`: has too few different"));
        assert!(problem(strong, "").contains("`control.advertise`"));
    }
}
