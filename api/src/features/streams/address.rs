//! The address of an RTMP target. Everything after its origin may be secret, so no message quotes it.

use std::fmt;
use std::net::IpAddr;

use plenary_directory::state::{Destination, StreamId, StreamTarget};
use url::{Host, Url};

use crate::auth::SigningSecrets;
use crate::settings::ReceiverRules;

/// The maximum size of an application's name, and of a stream key.
const PART_BYTES_MAX: usize = 900;

/// The maximum length of a DNS name (RFC 1035 §2.3.4).
const HOST_BYTES_MAX: usize = 255;

/// Where a stream is published. No part contains whitespace or control characters.
#[derive(Clone, PartialEq, Eq)]
pub struct RtmpAddress {
    /// Whether the connection uses TLS.
    pub is_secure: bool,
    /// A name or an IP address, without brackets.
    pub host: String,
    /// The TCP port.
    pub port: u16,
    /// The application on the server, with its query if it has one.
    pub app: String,
    /// The stream key.
    pub key: String,
}

impl fmt::Debug for RtmpAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.origin())
    }
}

impl RtmpAddress {
    /// Reads a server's URL and a key. If `key` is empty, it is the last segment of the URL.
    pub(crate) fn parse(url: &str, key: &str, rules: &ReceiverRules) -> Result<Self, &'static str> {
        let (url, key) = (url.trim(), key.trim());
        let (scheme, rest) = url.split_once("://").unwrap_or_default();
        let (is_secure, usual_port) = match scheme.to_ascii_lowercase().as_str() {
            "rtmp" => (false, 1935),
            "rtmps" => (true, 443),
            _ => return Err("the URL must begin with rtmp:// or rtmps://"),
        };
        if url.chars().chain(key.chars()).any(|one| one.is_whitespace() || one.is_control()) {
            return Err("the URL and the stream key can't contain spaces or control characters");
        }
        let (authority, path) = rest.split_once('/').unwrap_or((rest, ""));
        if authority.contains('@') {
            return Err("a user name and password in the URL are not supported: use a stream key");
        }
        let (host, port) = host_and_port(authority).ok_or("the URL has no valid host and port")?;
        // The encoder checks the addresses of a name each time it connects.
        if host.parse::<IpAddr>().is_ok_and(|address| !rules.allow(address)) {
            return Err(
                "the server is not in a public network: the operator can allow it (`webhooks.private_networks`)",
            );
        }
        let (app, key) = app_and_key(path.trim_matches('/'), key)?;
        Ok(Self { is_secure, host, port: port.unwrap_or(usual_port), app: app.to_owned(), key: key.to_owned() })
    }

    /// The scheme, the host and the port, which are not secret.
    #[must_use]
    pub fn origin(&self) -> String {
        let (scheme, host, port) = (if self.is_secure { "rtmps" } else { "rtmp" }, &self.host, self.port);
        if host.contains(':') { format!("{scheme}://[{host}]:{port}") } else { format!("{scheme}://{host}:{port}") }
    }
}

fn host_and_port(authority: &str) -> Option<(String, Option<u16>)> {
    let url = Url::parse(&format!("rtmp://{authority}")).ok()?;
    // `Url` leaves the host of an unknown scheme as it is, even an IPv4 address in a rare notation.
    let host = Host::parse(url.host_str()?).ok()?.to_string().trim_matches(['[', ']']).to_owned();
    (host.len() <= HOST_BYTES_MAX && url.port() != Some(0)).then(|| (host, url.port()))
}

fn app_and_key<'a>(path: &'a str, key: &'a str) -> Result<(&'a str, &'a str), &'static str> {
    if path.is_empty() {
        return Err("the URL needs a path, as in rtmp://example.org/live");
    }
    let (app, key) = if key.is_empty() {
        // The query of a key may contain slashes, and the application may have a query too.
        let slash = path.split('?').next().and_then(|start| start.rfind('/')).or_else(|| path.rfind('/'));
        let slash = slash.ok_or("the stream key is missing: send it as `key`, or as the last segment of the URL")?;
        (&path[..slash], &path[slash + 1..])
    } else {
        (path.strip_suffix(key).and_then(|start| start.strip_suffix('/')).unwrap_or(path), key)
    };
    if app.len().max(key.len()) > PART_BYTES_MAX {
        return Err("the path of the URL and the stream key can have at most 900 bytes each");
    }
    Ok((app.trim_end_matches('/'), key))
}

impl SigningSecrets {
    pub(super) fn protect_target(&self, stream: StreamId, address: &RtmpAddress) -> Destination {
        let RtmpAddress { is_secure, host, port, app, key } = address;
        let plain = serde_json::to_vec(&(is_secure, host, port, app, key)).expect("an address is plain data");
        Destination { server: address.origin(), sealed: self.seal(&label(stream), &plain).into() }
    }

    /// The address of a stream's target. `None` if another cluster has encrypted it.
    #[must_use]
    pub fn of_target(&self, stream: StreamId, target: &StreamTarget) -> Option<RtmpAddress> {
        let plain = self.open(&label(stream), &target.destination.sealed)?;
        let (is_secure, host, port, app, key) = serde_json::from_slice(&plain).ok()?;
        Some(RtmpAddress { is_secure, host, port, app, key })
    }
}

fn label(stream: StreamId) -> String {
    format!("plenary stream target\0{stream}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pasted_addresses_are_understood() {
        for (url, key, expected) in [
            (" RTMP://A.example/live/ ", " k\n", "rtmp://a.example:1935 live k"),
            ("rtmps://a.example/live/k", "", "rtmps://a.example:443 live k"),
            ("rtmp://a.example:80/live/k", "k", "rtmp://a.example:80 live k"),
            ("rtmp://a.example/a/b/k?sign=x/y", "", "rtmp://a.example:1935 a/b k?sign=x/y"),
            ("rtmp://a.example/live?backup=1/k", "", "rtmp://a.example:1935 live?backup=1 k"),
            ("rtmp://[::1]/live", "k", "rtmp://[::1]:1935 live k"),
        ] {
            let rules = ReceiverRules { allow_http: false, private_networks: vec!["::1/128".parse().unwrap()] };
            let address = RtmpAddress::parse(url, key, &rules).unwrap();
            assert_eq!(format!("{address:?} {} {}", address.app, address.key), expected);
        }
    }

    #[test]
    fn each_refusal_names_its_cause() {
        for (url, cause) in [
            ("https://a.example/live/k", "begin with"),
            ("rtmp://a.example/live", "key is missing"),
            ("rtmp://a.example", "needs a path"),
            ("rtmp://a.example/live/k k", "spaces"),
            ("rtmp://ada:pw@a.example/live/k", "password"),
            ("rtmp://a.example:99999/live/k", "port"),
            ("rtmp://127.1/live/k", "public network"),
        ] {
            assert!(RtmpAddress::parse(url, "", &ReceiverRules::default()).unwrap_err().contains(cause), "{url}");
        }
    }
}
