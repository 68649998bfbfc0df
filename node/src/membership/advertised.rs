//! The addresses and host names that this node announces. They can change while it runs, through DHCP or a new DNS
//! record.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use futures_util::join;
use plenary_directory::model::{NodeAddresses, NodeNames};
use tokio::sync::watch;

use crate::config::host_address::HostAddress;
use crate::link::{Resolver, reach};
use crate::workers::driver::{primary_address, primary_address_v6};

/// A listener's bound address and its `advertise` setting.
#[derive(Debug, Clone)]
pub(crate) struct Listener {
    pub(crate) bound: SocketAddr,
    pub(crate) advertise: Option<HostAddress>,
}

impl Listener {
    /// The configured host name with its port; empty if there is none.
    fn name(&self) -> String {
        match &self.advertise {
            Some(name @ HostAddress::Name { .. }) => name.clone().or_port(self.bound.port()).to_string(),
            Some(HostAddress::Ip(_)) | None => String::new(),
        }
    }

    /// The name that other nodes dial besides `address`. By default, a private address gets the machine's public host.
    fn link_name(&self, address: SocketAddr, public_host: Option<&str>) -> String {
        let public_host = public_host.filter(|_| self.advertise.is_none() && reach::is_private(address.ip()));
        public_host.map_or_else(|| self.name(), |host| format!("{host}:{}", address.port()))
    }

    /// The address to announce: the configured address, the address of the configured name, or else the bound one.
    /// `before` is the previously announced address.
    pub(crate) async fn address(&self, resolver: &Resolver, before: Option<SocketAddr>) -> SocketAddr {
        match &self.advertise {
            Some(HostAddress::Ip(address)) if address.port() == 0 => SocketAddr::new(address.ip(), self.bound.port()),
            Some(HostAddress::Ip(address)) => *address,
            Some(HostAddress::Name { .. }) => {
                choose(&resolver.refresh(&self.name()).await, self.own_address(before), before)
            }
            None => self.own_address(before),
        }
    }

    /// The bound address. A wildcard is replaced by this machine's source address for outgoing traffic.
    fn own_address(&self, before: Option<SocketAddr>) -> SocketAddr {
        if !self.bound.ip().is_unspecified() {
            return self.bound;
        }
        let route = primary_address().or_else(|| self.bound.is_ipv6().then(primary_address_v6).flatten());
        match (route, before) {
            (Some(ip), _) => SocketAddr::new(ip, self.bound.port()),
            // Keep the previous address, since the network may only be down for a moment.
            (None, Some(before)) => before,
            (None, None) => SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), self.bound.port()),
        }
    }
}

/// Chooses one of the addresses that this node's host name resolves to. Skips loopback unless `own` is loopback.
/// Prefers `own`, then `before`, since name servers may vary the order of their answers.
fn choose(found: &[SocketAddr], own: SocketAddr, before: Option<SocketAddr>) -> SocketAddr {
    let mut usable = found.iter().copied().filter(|found| !found.ip().is_loopback() || own.ip().is_loopback());
    let preferred = [Some(own), before].into_iter().flatten().find(|address| usable.clone().any(|one| one == *address));
    preferred.or_else(|| usable.next()).unwrap_or(own)
}

/// The addresses that this node currently announces.
#[derive(Debug)]
pub(crate) struct Advertised {
    http: Listener,
    control: Listener,
    media_link: Listener,
    current: watch::Sender<(NodeAddresses, NodeNames)>,
}

impl Advertised {
    /// Resolves names for the first time. A name without an address is tried again later.
    pub(crate) async fn new(
        http: Listener,
        control: Listener,
        media_link: Listener,
        public_host: Option<String>,
        resolver: &Resolver,
    ) -> Self {
        let (http_address, control_address, media_address) =
            join!(http.address(resolver, None), control.address(resolver, None), media_link.address(resolver, None));
        let names = NodeNames {
            http: http.name(),
            control: control.link_name(control_address, public_host.as_deref()),
            media_link: media_link.link_name(media_address, public_host.as_deref()),
        };
        let addresses = NodeAddresses { http: http_address, control: control_address, media_link: media_address };
        Self { http, control, media_link, current: watch::Sender::new((addresses, names)) }
    }

    pub(crate) fn current(&self) -> (NodeAddresses, NodeNames) {
        self.current.borrow().clone()
    }

    /// Subscribes to changes of the addresses and host names.
    pub(crate) fn changes(&self) -> watch::Receiver<(NodeAddresses, NodeNames)> {
        self.current.subscribe()
    }

    /// Checks the machine's addresses and resolves the names again.
    pub(crate) async fn refresh(&self, resolver: &Resolver) {
        let (before, _) = self.current();
        let (http, control, media_link) = join!(
            self.http.address(resolver, Some(before.http)),
            self.control.address(resolver, Some(before.control)),
            self.media_link.address(resolver, Some(before.media_link)),
        );
        let now = NodeAddresses { http, control, media_link };
        if now != before {
            tracing::info!(control = %now.control, before = %before.control, "this node has other addresses now");
            self.current.send_modify(|(addresses, _)| *addresses = now);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> SocketAddr {
        text.parse().expect("an address")
    }

    #[test]
    fn a_link_gets_the_public_host_only_for_a_private_address_that_nobody_has_configured() {
        let name = |bound, advertise: &str| {
            let listener = Listener { bound: address(bound), advertise: advertise.parse().ok() };
            listener.link_name(listener.bound, Some("a.example.org"))
        };
        assert_eq!(name("10.0.0.2:4511", ""), "a.example.org:4511");
        assert_eq!(name("10.0.0.2:4511", "a.internal"), "a.internal:4511");
        assert_eq!([name("10.0.0.2:4511", "10.0.0.2"), name("192.0.2.2:4511", "")], ["", ""]);
    }

    #[test]
    fn a_name_leads_others_to_this_machine_whatever_the_name_server_says() {
        let (own, public) = (address("10.0.0.2:4510"), address("192.0.2.2:4510"));
        let (other, loopback) = (address("192.0.2.3:4510"), address("127.0.1.1:4510"));
        assert_eq!(choose(&[public, own], own, None), own);
        assert_eq!(choose(&[public], own, None), public, "it is behind NAT");
        assert_eq!(choose(&[loopback], own, None), own, "others would reach themselves");
        assert_eq!(choose(&[], own, None), own, "the name server does not know it yet");
        assert_eq!(choose(&[other, public], own, Some(public)), public, "the order of answers means nothing");
        let local = address("127.0.0.1:4510");
        assert_eq!(choose(&[loopback], local, None), loopback);
    }
}
