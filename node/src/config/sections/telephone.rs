//! The section `[telephone]`.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

use ipnet::IpNet;
use serde::de::value::MapAccessDeserializer;
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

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
    #[serde(deserialize_with = "numbers")]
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
#[serde(deny_unknown_fields, default)]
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

/// A number that needs no other key can be written as a text.
#[derive(Default)]
struct WrittenNumber(Number);

fn numbers<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Number>, D::Error> {
    Ok(Vec::<WrittenNumber>::deserialize(deserializer)?.into_iter().map(|written| written.0).collect())
}

impl<'de> Deserialize<'de> for WrittenNumber {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Self::default())
    }
}

impl<'de> Visitor<'de> for WrittenNumber {
    type Value = Self;

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("a number in quotation marks, or a table like { number = \"+1 555 0100\", language = \"en\" }")
    }

    fn visit_str<E>(self, number: &str) -> Result<Self, E> {
        Ok(Self(Number { number: number.to_owned(), ..self.0 }))
    }

    fn visit_map<A: MapAccess<'de>>(self, keys: A) -> Result<Self, A::Error> {
        Number::deserialize(MapAccessDeserializer::new(keys)).map(Self)
    }
}
