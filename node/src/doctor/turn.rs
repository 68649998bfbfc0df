//! Checks the TURN servers: allocates a relay with credentials like those of a participant, and releases it.

mod client;

use futures_util::future::join_all;
use plenary_api::settings::Turn;
use plenary_directory::model::Timestamp;
use plenary_protocol::IceServer;
use reqwest::Url;
use tokio::net::{TcpStream, lookup_host};

use self::client::{Connection, Failure};
use super::finding::Finding;
use super::probes::connect_udp;
use super::{CHECK_TIMEOUT, Doctor};
use crate::config;
use crate::tls_client;

pub(super) const CHECK: &str = "turn";

const AFFECTED: &str = "participants behind strict firewalls get no audio or video";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Transport {
    Udp,
    Tcp,
    Tls,
}

impl Doctor {
    /// Checks this node's built-in server. The check of the media ports tests the way to its port.
    pub(super) async fn check_own_turn(&self, is_started: bool) -> Vec<Finding> {
        let Some(server) = crate::turn::built_in(&self.config) else { return Vec::new() };
        if !is_started {
            return vec![Finding::skipped(CHECK, "the built-in server starts when the node has reached a quorum")];
        }
        let credentials = server.server(&self.identity.token_keys().borrow(), &"doctor", self.directory.time());
        let Ok(stream) = tls_client::connect(tls_client::own_port(&self.config), &self.config.tls.domain).await else {
            return vec![Finding::skipped(CHECK, "the built-in server needs a certificate that this machine accepts")];
        };
        vec![match Connection::Stream(Box::new(stream)).allocate(&credentials).await {
            Ok(()) => Finding::ok(CHECK, "the built-in server allocates a relay"),
            Err(failure) => {
                let fix = "read the node's log, and see `plenary_turn_refused_total` for a limit that was reached";
                Finding::problem(CHECK, format!("the built-in server does not work: {failure}"), AFFECTED, fix)
            }
        }]
    }
}

/// Checks the servers in `turn.urls`.
pub(super) async fn check_servers(config: &config::Turn, now: Timestamp) -> Vec<Finding> {
    let credentials = Turn { urls: Vec::new(), secret: config.secret.0.clone() }.server(&"doctor", now);
    let check = async |url: &String| {
        let (host, port, transport) = parse(url)?;
        let allocated = tokio::time::timeout(CHECK_TIMEOUT, allocate(&host, port, transport, &credentials)).await;
        Some(judge(url, allocated.unwrap_or(Err(Failure::Silent))))
    };
    join_all(config.urls.iter().map(check)).await.into_iter().flatten().collect()
}

/// The host, port and transport of a TURN URL (RFC 7065 §3.1). `None` for other URLs, such as those for STUN.
fn parse(url: &str) -> Option<(String, u16, Transport)> {
    let (scheme, rest) = url.split_once(':')?;
    let url = Url::parse(&format!("turn://{rest}")).ok()?;
    let is_tcp = url.query().is_some_and(|query| query.eq_ignore_ascii_case("transport=tcp"));
    let (transport, usual_port) = match scheme.to_ascii_lowercase().as_str() {
        "turns" => (Transport::Tls, 5349),
        "turn" if is_tcp => (Transport::Tcp, 3478),
        "turn" => (Transport::Udp, 3478),
        _ => return None,
    };
    Some((url.host_str()?.trim_matches(['[', ']']).to_owned(), url.port().unwrap_or(usual_port), transport))
}

async fn allocate(host: &str, port: u16, transport: Transport, credentials: &IceServer) -> Result<(), Failure> {
    let connection = match transport {
        Transport::Udp => {
            // Prefer IPv4, since this machine may have no route for IPv6.
            let address = lookup_host((host, port)).await?.min_by_key(|address| address.is_ipv6());
            Connection::Datagrams(connect_udp(address.ok_or(Failure::Silent)?).await?)
        }
        Transport::Tcp => Connection::Stream(Box::new(TcpStream::connect((host, port)).await?)),
        Transport::Tls => Connection::Stream(Box::new(tls_client::connect((host, port), host).await?)),
    };
    connection.allocate(credentials).await
}

fn judge(url: &str, allocated: Result<(), Failure>) -> Finding {
    let Err(failure) = allocated else { return Finding::ok(CHECK, format!("{url} allocates a relay")) };
    let fix = match failure {
        Failure::Credentials => "set `turn.secret` to the server's `static-auth-secret`, and check the server's clock",
        Failure::Refused { .. } | Failure::Malformed => "read the log of the TURN server, or correct `turn.urls`",
        Failure::Silent | Failure::Connection(_) => {
            "start the TURN server, open its port and check its certificate, or correct `turn.urls`"
        }
    };
    Finding::problem(CHECK, format!("{url} does not work: {failure}"), AFFECTED, fix)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_have_default_ports_and_transports() {
        for (url, expected) in [
            ("turn:a.example.org", Some(("a.example.org", 3478, Transport::Udp))),
            ("turn:[2001:db8::1]:80?transport=tcp", Some(("2001:db8::1", 80, Transport::Tcp))),
            ("turns:192.0.2.1?transport=tcp", Some(("192.0.2.1", 5349, Transport::Tls))),
            ("stun:a.example.org", None),
        ] {
            assert_eq!(parse(url), expected.map(|(host, port, transport)| (host.to_owned(), port, transport)), "{url}");
        }
    }
}
