//! Checks that the host names in the configuration resolve, with the resolver of this machine.

use std::net::IpAddr;
use std::time::Duration;

use futures_util::future::join_all;
use reqwest::Url;

use super::finding::{Finding, listed};
use crate::config::Config;
use crate::config::host_address::HostAddress;
use crate::link::reach::is_public;

const CHECK: &str = "dns";

/// The probes of the media ports wait for the names, so this is much shorter than the timeout of a check.
const TIMEOUT: Duration = Duration::from_secs(2);

const NODE_DOMAIN: &str = "tls.node_domain";

/// A host name in the configuration, and its addresses.
#[derive(Debug)]
pub(super) struct Name {
    pub(super) key: &'static str,
    pub(super) host: String,
    pub(super) found: Result<Vec<IpAddr>, String>,
}

impl Name {
    fn is_for_clients(&self) -> bool {
        self.key.starts_with("tls.") || self.key.starts_with("http.")
    }

    /// The addresses to which clients connect.
    fn client_addresses(&self) -> impl Iterator<Item = IpAddr> {
        self.found.iter().flatten().copied().filter(|_| self.is_for_clients())
    }

    pub(super) fn public_address(&self) -> Option<IpAddr> {
        self.client_addresses().find(|ip| is_public(*ip))
    }

    pub(super) fn leads_clients_to(&self, ip: IpAddr) -> bool {
        self.client_addresses().any(|one| one == ip)
    }
}

/// The configured names, each with the first key that has it.
fn configured(config: &Config) -> Vec<(&'static str, String)> {
    let of_url = |url: &str| Some(Url::parse(url).ok()?.domain()?.to_owned());
    let of_address = |address: &Option<HostAddress>| match address.as_ref()? {
        HostAddress::Name { name, .. } => Some(name.clone()),
        HostAddress::Ip(_) => None,
    };
    let mut names: Vec<(&'static str, String)> = Vec::new();
    for (key, host) in [
        ("tls.domain", Some(config.tls.domain.clone())),
        (NODE_DOMAIN, Some(config.tls.node_domain.clone())),
        ("http.url", of_url(&config.http.url)),
        ("http.node_url", of_url(&config.http.node_url)),
        ("http.advertise", of_address(&config.http.advertise)),
        ("control.advertise", of_address(&config.control.advertise)),
        ("media_link.advertise", of_address(&config.media_link.advertise)),
    ] {
        let host = host.filter(|host| !host.is_empty() && names.iter().all(|(_, known)| known != host));
        names.extend(host.map(|host| (key, host)));
    }
    names
}

pub(super) async fn resolve(config: &Config) -> Vec<Name> {
    let resolve = async |(key, host): (&'static str, String)| {
        let found = match tokio::time::timeout(TIMEOUT, tokio::net::lookup_host((host.as_str(), 0))).await {
            Ok(Ok(addresses)) => Ok(addresses.map(|address| address.ip()).collect()),
            Ok(Err(error)) => Err(error.to_string()),
            Err(_) => Err(format!("no answer within {} s", TIMEOUT.as_secs())),
        };
        Name { key, host, found }
    };
    join_all(configured(config).into_iter().map(resolve)).await
}

/// `advertised` has the media addresses of this node, as far as they are known.
pub(super) fn judge(names: &[Name], advertised: &[IpAddr]) -> Vec<Finding> {
    // Many systems map their own name to loopback in /etc/hosts.
    let leads_here = |ip: &IpAddr| advertised.is_empty() || advertised.contains(ip) || ip.is_loopback();
    let judge = |name: &Name| {
        let Name { key, host, found } = name;
        match found {
            Err(error) => Finding::problem(
                CHECK,
                format!("{host} does not resolve: {error}"),
                if name.is_for_clients() { "everyone who uses this name" } else { "other nodes may not find this one" },
                format!("create an A or AAAA record for the name, correct `{key}`, or repair this machine's resolver"),
            ),
            Ok(found) if *key == NODE_DOMAIN && !found.iter().any(leads_here) => Finding::warning(
                CHECK,
                format!("{host} has the address {}, but this node advertises {}", listed(found), advertised[0]),
                "clients that move to this node may reach another machine",
                format!("point the name in `{key}` to this node, or correct `media.advertise`"),
            ),
            Ok(_) => Finding::ok(CHECK, "the configured names resolve"),
        }
    };
    names.iter().map(judge).collect()
}

#[cfg(test)]
mod tests {
    use super::super::finding::assert_faults;
    use super::*;

    #[test]
    fn only_configured_names_are_looked_up_and_each_once() {
        let mut config = Config::default();
        assert_eq!(configured(&config), []);
        config.tls.domain = "meet.example.org".to_owned();
        config.http.url = "https://meet.example.org/".to_owned();
        config.http.node_url = "http://192.0.2.1:4500".to_owned();
        config.control.advertise = "node1.internal".parse().ok();
        let names = [("tls.domain", "meet.example.org"), ("control.advertise", "node1.internal")];
        assert_eq!(configured(&config), names.map(|(key, host)| (key, host.to_owned())));
    }

    #[test]
    fn only_the_name_of_a_node_must_lead_to_it() {
        let (own, other) = (IpAddr::from([192, 0, 2, 1]), IpAddr::from([192, 0, 2, 9]));
        let found = |key, found| judge(&[Name { key, host: "a.example.org".to_owned(), found }], &[own]);
        assert_faults(&found("tls.domain", Ok(vec![other])), &[]);
        assert_faults(&found(NODE_DOMAIN, Ok(vec![other, own])), &[]);
        assert_faults(&found(NODE_DOMAIN, Ok(vec![other])), &["Warning dns…192.0.2.9, but…192.0.2.1"]);
        assert_faults(&found("http.url", Err("unknown".to_owned())), &["Problem dns…does not resolve…`http.url`"]);
    }
}
