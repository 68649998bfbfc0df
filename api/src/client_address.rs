//! Determines the IP address of a client, including clients behind reverse proxies.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::sync::atomic::{AtomicBool, Ordering};

use axum::extract::FromRequestParts;
use axum::http::header::FORWARDED;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName};
use ipnet::IpNet;
use parking_lot::Mutex;

const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");

/// The IP address of the client, if it is known.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct ClientAddress(pub(crate) Option<IpAddr>);

impl ClientAddress {
    /// Whether this peer is on a private network, and has sent a request of its own.
    pub(crate) fn is_private_peer(self, headers: &HeaderMap) -> bool {
        !self.0.is_some_and(is_public) && !is_forwarded(headers)
    }

    /// The client for which this peer has sent a request.
    pub(crate) fn behind(self, proxies: &impl AsRef<Proxies>, headers: &HeaderMap) -> Self {
        Self(self.0.map(|peer| client(peer.to_canonical(), headers, &proxies.as_ref().trusted)))
    }
}

impl std::fmt::Display for ClientAddress {
    /// All addresses of an IPv6 /64 prefix count as one client (RFC 6177 §2).
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.0.map(|address| address.to_canonical()) {
            Some(IpAddr::V6(address)) => write!(f, "{:x?}", &address.segments()[..4]),
            Some(IpAddr::V4(address)) => address.fmt(f),
            None => f.write_str("?"),
        }
    }
}

impl<S: AsRef<Proxies> + Sync> FromRequestParts<S> for ClientAddress {
    type Rejection = Infallible;

    /// Forwarding headers are used only if the request comes from a trusted proxy.
    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Infallible> {
        let Self(peer) = parts.extensions.get::<Self>().copied().unwrap_or_default();
        let Some(peer) = peer.map(|peer| peer.to_canonical()) else { return Ok(Self(None)) };
        let Proxies { trusted, unknown } = state.as_ref();
        if !is_trusted(trusted, peer) && parts.headers.contains_key(FORWARDED_FOR) {
            unknown.log(peer, &parts.headers);
        }
        Ok(Self(Some(client(peer, &parts.headers, trusted))))
    }
}

/// The reverse proxies in front of this node.
#[derive(Debug)]
pub(crate) struct Proxies {
    trusted: Vec<IpNet>,
    unknown: UnknownProxies,
}

impl Proxies {
    pub(crate) fn new(trusted: Vec<IpNet>) -> Self {
        Self { trusted, unknown: UnknownProxies::default() }
    }
}

/// Reads a trusted proxy from the configuration: an address, or a range such as `10.0.0.0/8`. `None` if it is neither.
#[must_use]
pub fn parse_proxy(text: &str) -> Option<IpNet> {
    let text = text.trim();
    text.parse().ok().or_else(|| parse_address(text).map(IpNet::from))
}

/// Whether clients on the internet may be able to reach an address.
#[must_use]
pub fn is_public(ip: IpAddr) -> bool {
    match ip.to_canonical() {
        IpAddr::V4(ip) => {
            // RFC 6598: 100.64.0.0/10 is for carrier-grade NAT, and VPNs use it too.
            let is_shared = matches!(ip.octets(), [100, 64..128, ..]);
            !(ip.is_private() || ip.is_loopback() || ip.is_link_local() || is_shared)
        }
        IpAddr::V6(ip) => !(ip.is_unique_local() || ip.is_loopback() || ip.is_unicast_link_local()),
    }
}

/// Whether a request has a header that proxies and tunnels add.
pub(crate) fn is_forwarded(headers: &HeaderMap) -> bool {
    let is_forwarding =
        |name: &str| matches!(name, "forwarded" | "via" | "x-real-ip") || name.starts_with("x-forwarded-");
    headers.keys().any(|name| is_forwarding(name.as_str()))
}

/// The maximum number of senders that [`UnknownProxies`] tracks.
const SENDERS_MAX: usize = 1_000;

/// Detects senders of `X-Forwarded-For` that are not trusted proxies. All clients behind such a proxy share the limits
/// of one address, so a warning is logged once.
#[derive(Debug, Default)]
struct UnknownProxies {
    is_logged: AtomicBool,
    /// For each sender with a public IP address, the first client address that it forwarded.
    senders: Mutex<BTreeMap<IpAddr, Option<IpAddr>>>,
}

impl UnknownProxies {
    fn log(&self, sender: IpAddr, headers: &HeaderMap) {
        if self.is_logged.load(Ordering::Relaxed) || !self.is_proxy(sender, headers) {
            return;
        }
        if !self.is_logged.swap(true, Ordering::Relaxed) {
            tracing::warn!(
                proxy = %sender,
                "requests have `X-Forwarded-For`, but do not come from a trusted proxy, so the header is ignored: if this is \
                 your proxy and it sets the header, add its address to `http.proxies`. Until then, everybody behind it counts as \
                 one client"
            );
        }
    }

    /// Guesses whether `sender` is a proxy. Private addresses always count. A public one counts only if it forwards for
    /// several clients, because any client can send the header, and client addresses must not be logged.
    fn is_proxy(&self, sender: IpAddr, headers: &HeaderMap) -> bool {
        if !is_public(sender) {
            return true;
        }
        let client = forwarded_for(headers).last().copied().flatten();
        let mut senders = self.senders.lock();
        if senders.len() >= SENDERS_MAX {
            senders.clear();
        }
        *senders.entry(sender).or_insert(client) != client
    }
}

/// Whether an address belongs to a trusted proxy.
pub(crate) fn is_trusted(proxies: &[IpNet], address: IpAddr) -> bool {
    proxies.iter().any(|proxy| proxy.contains(&address))
}

/// Follows the chain of proxies from this node towards the client, up to the first address that is not a trusted proxy.
/// Earlier entries in the headers could be forged.
fn client(peer: IpAddr, headers: &HeaderMap, proxies: &[IpNet]) -> IpAddr {
    let mut client = peer;
    for address in forwarded_for(headers).into_iter().rev() {
        match address {
            Some(address) if is_trusted(proxies, client) => client = address,
            Some(_) | None => break,
        }
    }
    client
}

/// The addresses in `X-Forwarded-For`, or else in `Forwarded` (RFC 7239 §4), client first. Entries that are not IP
/// addresses, such as `unknown`, yield `None`.
fn forwarded_for(headers: &HeaderMap) -> Vec<Option<IpAddr>> {
    let elements = |name: HeaderName| {
        let lines = headers.get_all(name).iter().map(|line| line.to_str().unwrap_or("?"));
        lines.flat_map(|line| line.split(',')).map(str::trim).filter(|element| !element.is_empty())
    };
    if headers.contains_key(FORWARDED_FOR) {
        return elements(FORWARDED_FOR).map(parse_address).collect();
    }
    let node = |element: &str| {
        let mut pairs = element.split(';').filter_map(|pair| pair.split_once('='));
        let (_, node) = pairs.find(|(name, _)| name.trim().eq_ignore_ascii_case("for"))?;
        parse_address(node)
    };
    elements(FORWARDED).map(node).collect()
}

/// Reads an address with or without a port, brackets, quotes and zone.
fn parse_address(text: &str) -> Option<IpAddr> {
    let text = text.trim().trim_matches('"');
    let in_brackets = || text.strip_prefix('[')?.split_once(']').map(|(address, _)| address);
    let without_port = || text.parse::<SocketAddr>().ok().map(|address| address.ip());
    let without_zone = |text: &str| text.split('%').next()?.parse::<Ipv6Addr>().ok().map(IpAddr::from);
    let address =
        text.parse::<IpAddr>().ok().or_else(without_port).or_else(|| without_zone(in_brackets().unwrap_or(text)))?;
    Some(address.to_canonical())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_addresses_that_the_internet_cannot_have_are_private_peers() {
        let is_private = |peer: &str| ClientAddress(peer.parse().ok()).is_private_peer(&HeaderMap::new());
        for peer in ["127.0.0.1", "::1", "10.1.2.3", "::ffff:192.168.0.9", "100.64.0.1", "fd00::7", "fe80::7"] {
            assert!(is_private(peer), "{peer}");
        }
        for peer in ["203.0.113.9", "::ffff:203.0.113.9", "100.128.0.1", "2001:db8::7"] {
            assert!(!is_private(peer), "{peer}");
        }
    }

    #[test]
    fn the_client_is_the_last_address_that_is_not_a_trusted_proxy() {
        let trusted: Vec<IpNet> =
            ["127.0.0.1", "10.0.0.0/8", "2001:db8:1::/48"].into_iter().filter_map(parse_proxy).collect();
        type Headers = [(&'static str, &'static str)];
        let table: [(&str, &Headers, &str); 18] = [
            ("127.0.0.1", &[], "127.0.0.1"),
            ("127.0.0.1", &[("x-forwarded-for", "203.0.113.9")], "203.0.113.9"),
            ("127.0.0.1", &[("x-forwarded-for", "203.0.113.9:51234")], "203.0.113.9"),
            ("127.0.0.1", &[("x-forwarded-for", "[2001:db8::7]:51234")], "2001:db8::7"),
            ("127.0.0.1", &[("x-forwarded-for", "[2001:db8::7]")], "2001:db8::7"),
            ("127.0.0.1", &[("x-forwarded-for", "fe80::7%eth0")], "fe80::7"),
            ("127.0.0.1", &[("x-forwarded-for", "::ffff:203.0.113.9")], "203.0.113.9"),
            ("::ffff:127.0.0.1", &[("x-forwarded-for", "203.0.113.9")], "203.0.113.9"),
            ("127.0.0.1", &[("x-forwarded-for", "198.51.100.1, 203.0.113.9, 10.0.0.5")], "203.0.113.9"),
            ("127.0.0.1", &[("x-forwarded-for", "203.0.113.9"), ("x-forwarded-for", "10.0.0.5")], "203.0.113.9"),
            ("127.0.0.1", &[("x-forwarded-for", "10.1.1.1, 10.0.0.5")], "10.1.1.1"),
            ("127.0.0.1", &[("x-forwarded-for", "203.0.113.9, unknown, 10.0.0.5")], "10.0.0.5"),
            ("127.0.0.1", &[("x-forwarded-for", "203.0.113.9,")], "203.0.113.9"),
            ("2001:db8:1::5", &[("x-forwarded-for", "203.0.113.9")], "203.0.113.9"),
            ("192.0.2.1", &[("x-forwarded-for", "203.0.113.9")], "192.0.2.1"),
            ("127.0.0.1", &[("forwarded", "For=\"[2001:db8::7]:4711\";proto=https, for=10.0.0.5")], "2001:db8::7"),
            ("127.0.0.1", &[("forwarded", "proto=https;for=203.0.113.9")], "203.0.113.9"),
            ("127.0.0.1", &[("forwarded", "for=198.51.100.1"), ("x-forwarded-for", "203.0.113.9")], "203.0.113.9"),
        ];
        for (peer, sent, expected) in table {
            let mut headers = HeaderMap::new();
            for (name, value) in sent {
                headers.append(name.parse::<HeaderName>().unwrap(), value.parse().unwrap());
            }
            let peer = peer.parse::<IpAddr>().unwrap().to_canonical();
            assert_eq!(client(peer, &headers, &trusted).to_string(), expected, "{peer} {sent:?}");
        }
    }

    #[test]
    fn an_unknown_proxy_is_told_from_a_client_that_sends_its_header() {
        let proxies = UnknownProxies::default();
        let is_proxy = |sender: &str, client: &str| {
            let headers = HeaderMap::from_iter([(FORWARDED_FOR, client.parse().unwrap())]);
            proxies.is_proxy(sender.parse().unwrap(), &headers)
        };
        assert!(is_proxy("10.0.0.5", "192.0.2.1") && is_proxy("::1", "192.0.2.1"), "no person has such an address");
        assert!(!is_proxy("203.0.113.9", "192.0.2.1") && !is_proxy("203.0.113.9", "192.0.2.1"));
        assert!(!is_proxy("203.0.113.8", "192.0.2.2"), "another sender");
        assert!(is_proxy("203.0.113.9", "192.0.2.2"), "two clients behind one address");
    }

    #[test]
    fn proxies_are_addresses_or_ranges() {
        for (text, range) in [(" 10.0.0.5 ", "10.0.0.5/32"), ("10.0.0.0/8", "10.0.0.0/8"), ("[::1]", "::1/128")] {
            assert_eq!(parse_proxy(text).map(|range| range.to_string()).as_deref(), Some(range), "{text}");
        }
        assert_eq!(parse_proxy("proxy.example.org"), None);
    }
}
