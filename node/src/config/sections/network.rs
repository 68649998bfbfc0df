//! The sections `[http]`, `[control]` and `[media_link]`, and the default ports.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use ipnet::IpNet;
use reqwest::header::HeaderValue;
use serde::Deserialize;

use crate::config::host_address::HostAddress;
use crate::config::tree::normal;

/// The default HTTP port.
pub const DEFAULT_HTTP_PORT: u16 = 4500;

/// The default port of `http.socket_io_listen`.
pub(crate) const SOCKET_IO_PORT: u16 = 4501;

/// The default port of `http.metrics_listen`.
pub(crate) const METRICS_PORT: u16 = 4502;

/// The default port for joining nodes and Raft.
pub const CONTROL_PORT: u16 = 4510;

pub(crate) const MEDIA_LINK_PORT: u16 = 4511;

pub(crate) const MEDIA_PORT: u16 = 4520;

pub(super) const ANY: IpAddr = IpAddr::V4(Ipv4Addr::UNSPECIFIED);

/// The HTTP listener.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Http {
    /// Address to bind; port 0 picks a free one.
    pub listen: SocketAddr,
    /// Another address to bind, on which only Socket.IO is available.
    pub socket_io_listen: Option<SocketAddr>,
    /// Another address to bind, on which only the metrics and health checks are available.
    pub metrics_listen: Option<SocketAddr>,
    /// The address or host name announced to other nodes and to clients, when it differs from the bound address.
    pub advertise: Option<HostAddress>,
    /// The public URL of the web client, such as `https://meet.example.org`. Links in emails and calendar entries begin
    /// with it.
    pub url: String,
    /// The public URL of this particular node, such as `https://node3.meet.example.org`. Defaults to `http://` plus the
    /// announced address. Clients fail over to it when their own node fails.
    pub node_url: String,
    /// The origins, besides the node's own, whose web pages may call the API (CORS).
    pub origins: Vec<String>,
    /// Reverse proxies whose `X-Forwarded-For` header is trusted: addresses, and ranges such as `10.0.0.0/8`.
    #[serde(deserialize_with = "networks")]
    pub proxies: Vec<IpNet>,
    /// Load balancers whose PROXY protocol header is trusted, on all TCP ports.
    #[serde(deserialize_with = "networks")]
    pub proxy_protocol: Vec<IpNet>,
    /// Seconds after which a connection without a request is closed.
    pub idle_timeout: u32,
    /// Whether the web client keeps a standby media connection to another node, so that it recovers faster when its own
    /// node fails.
    pub warm_standby: bool,
    /// Whether the operator has set `listen`, even to its default.
    #[serde(skip)]
    pub is_listen_set: bool,
}

impl Default for Http {
    fn default() -> Self {
        Self {
            listen: SocketAddr::new(ANY, DEFAULT_HTTP_PORT),
            socket_io_listen: None,
            metrics_listen: None,
            advertise: None,
            url: String::new(),
            node_url: String::new(),
            origins: Vec::new(),
            proxies: Vec::new(),
            proxy_protocol: Vec::new(),
            idle_timeout: 75,
            warm_standby: true,
            is_listen_set: false,
        }
    }
}

impl Http {
    /// The public URL of the web client, if configured.
    pub(crate) fn address(&self) -> Option<String> {
        reqwest::Url::parse(&self.url).ok().map(String::from)
    }
}

/// The QUIC endpoint for Raft, forwarded proposals and joining nodes.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Control {
    /// Address to bind; port 0 picks a free one.
    pub listen: SocketAddr,
    /// The address or host name announced to other nodes, when it differs from the bound address.
    pub advertise: Option<HostAddress>,
    /// Fallback addresses for finding other nodes when their known addresses no longer work.
    pub peers: Vec<HostAddress>,
}

impl Default for Control {
    fn default() -> Self {
        Self { listen: SocketAddr::new(ANY, CONTROL_PORT), advertise: None, peers: Vec::new() }
    }
}

/// The QUIC endpoint for media relayed between nodes.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Link {
    /// Address to bind; port 0 picks a free one.
    pub listen: SocketAddr,
    /// The address or host name announced to other nodes, when it differs from the bound address.
    pub advertise: Option<HostAddress>,
    /// The most Mbit/s that this node's whole zone sends to other zones, by their names.
    pub zone_limits_mbps: BTreeMap<String, u32>,
}

impl Default for Link {
    fn default() -> Self {
        Self { listen: SocketAddr::new(ANY, MEDIA_LINK_PORT), advertise: None, zone_limits_mbps: BTreeMap::new() }
    }
}

impl Link {
    /// The limit towards a zone in bit/s. Names are compared like keys, since a variable's name can't hold `us-east`.
    pub(crate) fn zone_limit(&self, zone: &str) -> Option<u64> {
        let limits = self.zone_limits_mbps.iter().filter(|(name, _)| normal(name) == normal(zone));
        limits.map(|(_, mbps)| u64::from(*mbps) * 1_000_000).min()
    }

    /// The names that have a limit, but match none of `zones`.
    pub(crate) fn unknown_zones(&self, zones: &[&str]) -> Vec<&str> {
        let names = self.zone_limits_mbps.keys().map(String::as_str);
        names.filter(|name| zones.iter().all(|zone| normal(zone) != normal(name))).collect()
    }
}

/// An origin as browsers send it (RFC 6454 §6.1).
///
/// # Errors
/// When the text is not an origin.
pub fn origin(text: &str) -> anyhow::Result<HeaderValue> {
    let url = reqwest::Url::parse(text).ok().filter(|url| url.origin().is_tuple());
    let is_origin = |url: &reqwest::Url| url.path() == "/" && url.query().is_none() && url.fragment().is_none();
    let sent = url.as_ref().map(|url| url.origin().ascii_serialization());
    let value = sent.as_ref().filter(|_| url.as_ref().is_some_and(is_origin));
    value.and_then(|sent| HeaderValue::from_str(sent).ok()).ok_or_else(|| {
        let example = sent.unwrap_or_else(|| "https://app.example.org".to_owned());
        anyhow::anyhow!("\"{text}\" is not an origin; write it like {example}")
    })
}

pub(super) fn networks<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Vec<IpNet>, D::Error> {
    let texts = Vec::<String>::deserialize(deserializer)?;
    let range = |text: &String| {
        plenary_api::settings::parse_proxy(text).ok_or_else(|| {
            let problem = format!("\"{text}\" is not an address or a range; write it like 192.0.2.5 or 10.0.0.0/8");
            serde::de::Error::custom(problem)
        })
    };
    texts.iter().map(range).collect()
}
