//! The section `[telephone]`.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

use ipnet::IpNet;
use serde::{Deserialize, Serialize, Serializer};

use super::Secret;
use super::network::ANY;

pub(crate) const SIP_PORT: u16 = 5060;
pub(crate) const SIP_TLS_PORT: u16 = 5061;

/// Dial-in. It is off without a trunk.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Telephone {
    /// SIP over UDP and TCP. RTP uses the same IP address.
    pub listen: SocketAddr,
    pub tls_listen: Option<SocketAddr>,
    /// The address that trunks are told; `None`: the one that is announced for media.
    pub advertise: Option<IpAddr>,
    /// A range such as `20000-29999`.
    pub media_ports: String,
    /// 0: 200 for each CPU core.
    pub max_calls: u32,
    /// For each trunk on this node.
    pub wrong_codes_per_minute: u32,
    /// A folder with `LANGUAGE/NAME.wav`; empty: only the built-in prompts.
    pub prompts: PathBuf,
    pub trunks: Vec<Trunk>,
}

impl Default for Telephone {
    fn default() -> Self {
        Self {
            listen: SocketAddr::new(ANY, SIP_PORT),
            tls_listen: None,
            advertise: None,
            media_ports: "20000-29999".to_owned(),
            max_calls: 0,
            wrong_codes_per_minute: 60,
            prompts: PathBuf::new(),
            trunks: Vec::new(),
        }
    }
}

/// A SIP provider or PBX.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Trunk {
    pub name: String,
    /// Besides those of `server`.
    #[serde(deserialize_with = "super::network::networks", serialize_with = "as_texts")]
    pub addresses: Vec<IpNet>,
    #[serde(deserialize_with = "super::network::networks", serialize_with = "as_texts")]
    pub media_addresses: Vec<IpNet>,
    pub server: String,
    /// Empty: nothing is registered.
    pub username: String,
    /// Empty: `username`.
    pub login: String,
    pub password: Secret,
    /// Empty: the host of `server`.
    pub domain: String,
    pub srtp: Srtp,
    /// The trusted certificate authorities, as PEM; empty: those of the machine.
    pub ca: Secret,
    pub numbers: Vec<Number>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Srtp {
    #[default]
    Optional,
    Required,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default, expecting = "a table like { number = \"+1 555 0100\" }")]
pub struct Number {
    pub number: String,
    /// Shown beside the number, such as a country.
    pub label: String,
    /// Empty: English.
    pub language: String,
}

fn as_texts<S: Serializer>(ranges: &[IpNet], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(ranges.iter().map(ToString::to_string))
}
