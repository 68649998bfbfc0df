//! A SIP provider or PBX that sends calls, and the ways to reach it.

use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::str::FromStr;

use ipnet::IpNet;
use serde::{Deserialize, Serialize};
use sipx_sip::{Host, Uri, UriTransport};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Transport {
    Udp,
    Tcp,
    Tls,
}

impl Transport {
    /// The name in a URI.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Udp => "udp",
            Self::Tcp => "tcp",
            Self::Tls => "tls",
        }
    }

    /// RFC 3261 §19.1.2.
    pub(crate) const fn default_port(self) -> u16 {
        match self {
            Self::Udp | Self::Tcp => 5060,
            Self::Tls => 5061,
        }
    }

    pub(crate) fn of(uri: &Uri) -> Option<Self> {
        let selected = uri.selected_transport().ok()?;
        [(UriTransport::Udp, Self::Udp), (UriTransport::Tcp, Self::Tcp), (UriTransport::Tls, Self::Tls)]
            .into_iter()
            .find_map(|(theirs, ours)| (theirs == selected).then_some(ours))
    }
}

/// A connection, or the exchange of datagrams with one address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Flow {
    pub transport: Transport,
    pub peer: SocketAddr,
}

/// A trunk's SIP server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Server {
    /// A name, or an IP address without brackets.
    pub host: String,
    pub port: u16,
    pub transport: Transport,
}

impl FromStr for Server {
    type Err = String;

    /// Reads a SIP URI, whose scheme may be left out.
    fn from_str(written: &str) -> Result<Self, String> {
        let has_scheme = ["sip:", "sips:"].iter().any(|scheme| written.to_lowercase().starts_with(scheme));
        let text = if has_scheme { written.replacen("://", ":", 1) } else { format!("sip:{written}") };
        let read = || {
            let uri = Uri::parse(text.into()).ok().filter(|uri| uri.user().is_none())?;
            let transport = Transport::of(&uri)?;
            let port = uri.port().unwrap_or_else(|| transport.default_port());
            Some(Self { host: host_text(uri.host()?), port, transport })
        };
        read().ok_or_else(|| {
            "must be like \"sip.example.org\" or \"sip.example.org:5061;transport=tls\", without a user".to_owned()
        })
    }
}

pub(crate) fn host_text(host: &Host) -> String {
    match host {
        Host::Ip(ip) => ip.to_string(),
        Host::Name(_) => host.to_string(),
    }
}

/// The account that the cluster registers at a trunk's server.
#[derive(Clone, PartialEq, Eq)]
pub struct Account {
    pub username: String,
    /// The name for authentication, which some providers issue separately.
    pub login: String,
    pub password: String,
    /// The domain of the account's SIP address.
    pub domain: String,
}

impl fmt::Debug for Account {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Account").field("username", &self.username).finish_non_exhaustive()
    }
}

/// A telephone number that leads to a trunk.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Number {
    pub number: String,
    /// The language of the prompts.
    pub language: String,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Trunk {
    pub name: String,
    pub networks: Vec<IpNet>,
    /// Further networks, for RTP only.
    pub media_networks: Vec<IpNet>,
    pub server: Option<Server>,
    /// The addresses that the server's name leads to.
    pub server_addresses: Vec<IpAddr>,
    /// Those that it has led to before. They may still have calls, but get no registration.
    pub earlier_addresses: Vec<IpAddr>,
    pub account: Option<Account>,
    pub requires_srtp: bool,
    pub numbers: Vec<Number>,
}

impl Trunk {
    /// Whether SIP may be exchanged with this address.
    #[must_use]
    pub fn has(&self, ip: IpAddr) -> bool {
        self.server_addresses.contains(&ip)
            || self.earlier_addresses.contains(&ip)
            || self.networks.iter().any(|network| network.contains(&ip))
    }

    /// A trunk whose server has TLS needs nothing else, and UDP can be forged.
    pub(crate) fn accepts(&self, source: Flow) -> bool {
        let needs_tls = self.server.as_ref().is_some_and(|server| server.transport == Transport::Tls);
        self.has(source.peer.ip()) && (!needs_tls || source.transport == Transport::Tls)
    }

    pub(crate) fn has_media_at(&self, ip: IpAddr) -> bool {
        self.has(ip) || self.media_networks.iter().any(|network| network.contains(&ip))
    }

    /// The number that was dialled. Trunks report it with or without a country code or a national prefix.
    pub(crate) fn number(&self, dialled: &str) -> Option<&Number> {
        let dialled = digits(dialled);
        let dialled = dialled.trim_start_matches('0');
        self.numbers.iter().find(|one| !dialled.is_empty() && digits(&one.number).ends_with(dialled))
    }
}

pub(crate) fn digits(text: &str) -> String {
    text.chars().filter(char::is_ascii_digit).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_is_read_as_providers_write_it() {
        for (text, host, port, transport) in [
            ("sip.example.org", "sip.example.org", 5060, Transport::Udp),
            ("sip://sip.example.org:5070", "sip.example.org", 5070, Transport::Udp),
            ("SIP:192.0.2.1;transport=TCP", "192.0.2.1", 5060, Transport::Tcp),
            ("sips:[2001:db8::1]", "2001:db8::1", 5061, Transport::Tls),
            ("sip.example.org;transport=tls", "sip.example.org", 5061, Transport::Tls),
        ] {
            assert_eq!(text.parse(), Ok(Server { host: host.to_owned(), port, transport }), "{text}");
        }
        for text in ["", "https://example.org", "ada@example.org", "example.org;transport=ws"] {
            assert!(text.parse::<Server>().is_err(), "{text}");
        }
    }

    #[test]
    fn the_dialled_number_is_found_in_national_and_international_form() {
        let number = |number: &str, language: &str| Number { number: number.to_owned(), language: language.to_owned() };
        let trunk =
            Trunk { numbers: vec![number("+1 555 0100", "en"), number("+49 30 23125", "de")], ..Trunk::default() };
        let language = |dialled| trunk.number(dialled).map(|one| one.language.as_str());
        assert_eq!(["+493023125", "00493023125", "03023125"].map(language), [Some("de"); 3]);
        assert_eq!(["5550100", "plenary", "5550101"].map(language), [Some("en"), None, None]);
    }
}
