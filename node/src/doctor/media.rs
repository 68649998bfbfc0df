//! Checks that the addresses which a node announces to clients lead to its media workers.
//!
//! Another node sends probes to each address. If only some ports of an IP address are silent, a firewall blocks them.
//! If all are silent and the address is not one of the machine's own, the address is probably wrong.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use futures_util::future::{join, join_all};
use plenary_directory::directory::Directory;
use plenary_directory::model::{Node, NodeId};
use tokio::time::Instant;

use super::dns::Name;
use super::finding::{Finding, Level, listed};
use super::peers::Request;
use super::probes::{self, Probe, SEND_TIMEOUT};
use super::{CHECK_TIMEOUT, Doctor};
use crate::link::reach::{self, is_public};
use crate::workers::driver::reachability::{RecentSessions, SMALLEST_PROBE};

pub(super) const CHECK: &str = "media";
const HTTPS: &str = "https";
const MTU: &str = "mtu";

/// The size in bytes of the large probe. It fits an MTU of 1280, and holds the largest packets of browsers.
const LARGE_PROBE: u16 = 1232;

/// How long a probe may take to arrive after it was sent.
const ARRIVAL_TIME: Duration = Duration::from_secs(1);

/// This many failed sessions in a row, without any that connected, are reported even if the probes arrive.
const SUSPICIOUS_FAILURES: u32 = 3;

const NOBODY_CONNECTS: &str = "participants on this node get no audio or video, except through TURN";

/// What a probe tests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Udp,
    LargeUdp,
    Tcp,
    /// The port for HTTPS, ICE-TCP and TURN.
    Https,
    /// A worker's UDP port at the machine's own address, which is not announced.
    Direct,
}

#[derive(Debug, Clone, Copy)]
struct Outcome {
    kind: Kind,
    address: SocketAddr,
    /// Whether the IP address belongs to a network interface of this machine, other than loopback.
    is_own: bool,
    arrived: bool,
}

#[derive(Debug)]
struct Observation<'n> {
    /// The node that sent the probes; `None` if this node had to send them itself.
    sender: Option<NodeId>,
    outcomes: Vec<Outcome>,
    /// The addresses to which the sender has no route.
    untested: BTreeSet<IpAddr>,
    sessions: RecentSessions,
    names: &'n [Name],
}

impl Doctor {
    pub(super) async fn check_media(&self, names: &[Name]) -> Vec<Finding> {
        let targets = self.targets();
        let expected: Vec<_> = targets.iter().map(|_| self.reachability.expect_probe()).collect();
        let probe = |(&(kind, address), id): (&(Kind, SocketAddr), u64)| {
            let size = if kind == Kind::LargeUdp { LARGE_PROBE } else { SMALLEST_PROBE };
            Probe { id, address, is_tcp: matches!(kind, Kind::Tcp | Kind::Https), size }
        };
        let probes: Vec<Probe> = targets.iter().zip(expected.iter().map(|one| one.id)).map(probe).collect();
        let (sender, unsent) = self.have_sent(&probes, 0).await;
        let untested: BTreeSet<IpAddr> =
            probes.iter().filter(|probe| unsent.contains(&probe.id)).map(|probe| probe.address.ip()).collect();
        let arrivals = join_all(expected.iter().map(|probe| probe.arrives_within(ARRIVAL_TIME))).await;
        let outcomes = targets.into_iter().zip(arrivals).filter(|((_, address), _)| !untested.contains(&address.ip()));
        let outcomes =
            outcomes.map(|((kind, address), arrived)| Outcome { kind, address, is_own: is_own(address), arrived });
        let sessions = self.reachability.recent_sessions(Instant::now().into_std());
        judge(&Observation { sender, outcomes: outcomes.collect(), untested, sessions, names })
    }

    /// Whether no probe reaches this node's media ports, although probes reach those of another node. If none arrive
    /// there either, the nodes are probably behind a NAT router without hairpinning.
    pub(crate) async fn is_media_blocked(&self) -> bool {
        if self.receives_probes().await {
            return false;
        }
        let Some(other) = self.others().into_iter().find(Node::is_available) else { return false };
        self.ask(&other, &Request::ReceivesProbes, CHECK_TIMEOUT).await.unwrap_or(false)
    }

    /// Whether a datagram from another node arrives at the port of each media worker. Two nodes send, because the fault
    /// may be one sender's. Probes that neither can send are no evidence of a fault.
    pub(super) async fn receives_probes(&self) -> bool {
        let expected: Vec<_> =
            self.udp_addresses.iter().map(|address| (*address, self.reachability.expect_probe())).collect();
        let probes = expected.iter().map(|(address, one)| Probe {
            id: one.id,
            address: *address,
            is_tcp: false,
            size: SMALLEST_PROBE,
        });
        let probes: Vec<Probe> = probes.collect();
        let ((_, unsent), (_, also_unsent)) = join(self.have_sent(&probes, 0), self.have_sent(&probes, 1)).await;
        if unsent.len().min(also_unsent.len()) == probes.len() {
            return true;
        }
        let arrivals = join_all(expected.iter().map(|(_, one)| one.arrives_within(ARRIVAL_TIME))).await;
        arrivals.chunks((arrivals.len() / self.media.gauges().len()).max(1)).all(|of_worker| of_worker.contains(&true))
    }

    fn targets(&self) -> Vec<(Kind, SocketAddr)> {
        let udp = self.udp_addresses.iter().flat_map(|address| [(Kind::Udp, *address), (Kind::LargeUdp, *address)]);
        let tls = &self.config.tls;
        let kind = |port| if tls.is_on() && port == tls.listen.port() { Kind::Https } else { Kind::Tcp };
        let tcp = self.tcp_addresses.iter().map(|address| (kind(address.port()), *address));
        let control = self.directory.read_local().node(self.id()).map(|node| node.addresses.control.ip());
        // The first worker's addresses come first, in the order of `media.listen`.
        let foreign = self.config.media.listen.iter().zip(&self.udp_addresses).filter(|(_, udp)| !is_own(**udp));
        let direct = foreign.filter_map(|(listen, advertised)| {
            let ip = if listen.ip().is_unspecified() { control? } else { listen.ip() };
            (ip != advertised.ip()).then_some((Kind::Direct, SocketAddr::new(ip, advertised.port())))
        });
        udp.chain(tcp).chain(direct).collect()
    }

    /// Has another node send the probes, or else sends them itself. Returns that node, and the ids of unsent probes.
    /// The first `skipped` candidates are asked last.
    pub(super) async fn have_sent(&self, probes: &[Probe], skipped: usize) -> (Option<NodeId>, Vec<u64>) {
        let silent = self.control.peers().into_iter().filter(|peer| peer.silence.is_some());
        let silent: Vec<NodeId> = silent.map(|peer| peer.node).collect();
        let mut others = self.others();
        others.retain(|node| !silent.contains(&node.id));
        // Each node asks its successor first, so that one node's firewall for outgoing packets can't taint all results.
        others.sort_by_key(|node| (node.id < self.id(), node.id));
        let request = Request::Send(probes.to_vec());
        for node in others.iter().cycle().skip(skipped).take(others.len()) {
            if let Ok(unsent) = self.ask(node, &request, 2 * SEND_TIMEOUT).await {
                return (Some(node.id), unsent);
            }
        }
        (None, probes::send(probes).await)
    }
}

fn is_own(address: SocketAddr) -> bool {
    !address.ip().is_loopback() && reach::is_local(address)
}

fn judge(seen: &Observation<'_>) -> Vec<Finding> {
    let announced = || seen.outcomes.iter().filter(|one| one.kind != Kind::Direct);
    let ips: BTreeSet<IpAddr> = announced().map(|one| one.address.ip()).collect();
    let private = private_behind_public_name(seen.names, &ips).filter(|_| seen.untested.is_empty());
    let level = if seen.sessions.some_connected { Level::Warning } else { Level::Problem };
    let mut findings = Vec::from_iter(private.map(|finding| finding.at(level)));
    for ip in &ips {
        let outcomes: Vec<&Outcome> = announced().filter(|one| one.address.ip() == *ip).collect();
        if outcomes.iter().all(|one| !one.arrived && !one.is_own) {
            findings.push(leads_elsewhere(seen, *ip));
        } else {
            findings.extend(blocked_ports(seen, *ip, &outcomes));
        }
    }
    let RecentSessions { some_connected, failures } = seen.sessions;
    if findings.is_empty() && !some_connected && failures >= SUSPICIOUS_FAILURES {
        let summary = format!("the last {failures} sessions never connected to {}", listed(&ips));
        let fix = "set `media.advertise` to an address that clients can reach, and open the media ports to them";
        findings.push(Finding::warning(CHECK, summary, NOBODY_CONNECTS, fix));
    }
    if !seen.untested.is_empty() {
        findings.push(Finding::skipped(
            CHECK,
            format!("no probes to {}: their sender has no IPv6", listed(&seen.untested)),
        ));
    }
    if seen.sender.is_none() {
        let summary = "no other node can test the firewall and the MTU: join a meeting from outside to test them";
        findings.push(Finding::skipped(CHECK, summary));
    } else if findings.is_empty() {
        findings.push(Finding::ok(CHECK, "UDP and TCP from another node arrive at the advertised addresses"));
        findings.push(Finding::ok(MTU, format!("datagrams of {LARGE_PROBE} bytes arrive unfragmented")));
        if seen.outcomes.iter().any(|one| one.kind == Kind::Https) {
            findings.push(Finding::ok(HTTPS, "the TLS port is reachable from another node"));
        }
    }
    findings
}

/// Probes can't find this mistake, because the other nodes share the private network.
pub(super) fn private_behind_public_name(names: &[Name], ips: &BTreeSet<IpAddr>) -> Option<Finding> {
    let (name, public) = names.iter().find_map(|name| Some((name, name.public_address()?)))?;
    if ips.iter().copied().any(is_public) {
        return None;
    }
    Some(Finding::problem(
        CHECK,
        format!("clients get the private address {}, but {} has the public address {public}", listed(ips), name.host),
        "participants outside this network get no audio or video from this node, except through TURN",
        "set `media.advertise` to this machine's public IP address, or --node-domain to a name for that address, and \
         restart the node",
    ))
}

/// Nothing arrives at an address that is not the machine's own.
fn leads_elsewhere(seen: &Observation<'_>, ip: IpAddr) -> Finding {
    let direct = seen.outcomes.iter().find(|one| one.kind == Kind::Direct && one.arrived);
    let although = direct.map(|one| format!(", although it receives those for {}", one.address.ip()));
    let summary = format!(
        "the advertised address {ip} does not lead to this node: it receives no packets for that address{}",
        although.unwrap_or_default()
    );
    let ports: BTreeSet<u16> = seen.outcomes.iter().map(|one| one.address.port()).collect();
    let fix = format!(
        "set `media.advertise` to this machine's public IP address, and restart the node; if {ip} is that address, \
         forward and open port {} for UDP and TCP",
        listed(ports)
    );
    // Some routers don't send packets for their public address back into their own network (RFC 4787 §6).
    if seen.sessions.some_connected || (seen.sender.is_none() && seen.sessions.failures == 0) {
        let affected = "participants on this node, unless the cause is a NAT router without hairpinning";
        return Finding::warning(CHECK, summary, affected, fix);
    }
    Finding::problem(CHECK, summary, NOBODY_CONNECTS, fix)
}

/// The IP address leads to this node, so whatever does not arrive there is blocked.
fn blocked_ports(seen: &Observation<'_>, ip: IpAddr, outcomes: &[&Outcome]) -> Vec<Finding> {
    let lost = |kind: Kind| {
        let lost = outcomes.iter().filter(|one| one.kind == kind && !one.arrived);
        Some(listed(lost.map(|one| one.address.port()))).filter(|ports| !ports.is_empty())
    };
    let from = seen.sender.map_or_else(|| "this node itself".to_owned(), |node| format!("node {node}"));
    let blocked = |check, protocol: &str, ports: &str, affected| {
        let summary = format!("{protocol} is blocked: nothing from {from} arrives at {ip} on port {ports}");
        let fix = format!("open {protocol} port {ports} in the firewall of the machine and of its provider or router");
        Finding::problem(check, summary, affected, fix)
    };
    let mut findings = Vec::new();
    if let Some(ports) = lost(Kind::Udp) {
        let has_tcp = outcomes.iter().any(|one| matches!(one.kind, Kind::Tcp | Kind::Https) && one.arrived);
        let over_tcp = "participants on this node fall back to TCP, with more delay and freezes";
        findings.push(blocked(CHECK, "UDP", &ports, if has_tcp { over_tcp } else { NOBODY_CONNECTS }));
    } else if lost(Kind::LargeUdp).is_some() {
        findings.push(Finding::problem(
            MTU,
            format!("small datagrams from {from} arrive at {ip}, but those of {LARGE_PROBE} bytes don't"),
            "participants on this node can't connect, or get audio without video",
            "raise the MTU of the interfaces and tunnels on the way to at least 1280",
        ));
    }
    if let Some(ports) = lost(Kind::Tcp) {
        findings.push(blocked(CHECK, "TCP", &ports, "participants whose network blocks UDP").at(Level::Warning));
    }
    if let Some(ports) = lost(Kind::Https) {
        // Behind a load balancer, the port may be closed to everyone else on purpose.
        findings.push(if seen.names.iter().any(|name| name.leads_clients_to(ip)) {
            blocked(HTTPS, "TCP", &ports, "nobody can open a meeting on this node")
        } else {
            blocked(HTTPS, "TCP", &ports, "clients that connect to this node directly").at(Level::Warning)
        });
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::super::finding::assert_faults;
    use super::*;

    const OWN: [u8; 4] = [10, 0, 0, 2];
    const PUBLIC: [u8; 4] = [192, 0, 2, 2];

    /// Node 1 has probed the address `ip`, and the probes of these kinds were lost.
    fn observation(ip: [u8; 4], lost: &[Kind]) -> Observation<'static> {
        let outcome = |(kind, ip, port): (Kind, [u8; 4], u16)| Outcome {
            kind,
            address: (ip, port).into(),
            is_own: ip == OWN,
            arrived: !lost.contains(&kind),
        };
        let announced =
            [(Kind::Udp, ip, 4520), (Kind::LargeUdp, ip, 4520), (Kind::Tcp, ip, 4520), (Kind::Https, ip, 443)];
        let outcomes = announced.into_iter().chain([(Kind::Direct, OWN, 4520)]).map(outcome).collect();
        let (sender, sessions) = (Some(NodeId::new(1)), RecentSessions::default());
        Observation { sender, outcomes, untested: BTreeSet::new(), sessions, names: &[] }
    }

    const ALL: &[Kind] = &[Kind::Udp, Kind::LargeUdp, Kind::Tcp, Kind::Https];

    #[test]
    fn a_wrong_address_is_told_from_a_firewall() {
        let found = |ip, lost| judge(&observation(ip, lost));
        assert_faults(&found(PUBLIC, &[]), &[]);
        assert_faults(
            &found(PUBLIC, ALL),
            &["Problem media…192.0.2.2 does not lead…10.0.0.2 -> set `media.advertise`"],
        );
        assert_faults(&found(PUBLIC, &ALL[..2]), &["Problem media…UDP is blocked…node 1…-> open UDP port 4520"]);
        assert_faults(&found(OWN, ALL), &["Problem media…UDP is blocked", "Warning media…TCP", "Warning https…443"]);
        assert_faults(&found(OWN, &ALL[1..2]), &["Problem mtu…1280"]);
    }

    #[test]
    fn a_single_node_behind_nat_needs_failed_sessions_as_evidence() {
        let alone = |lost, some_connected, failures| {
            let sessions = RecentSessions { some_connected, failures };
            judge(&Observation { sender: None, sessions, ..observation(PUBLIC, lost) })
        };
        assert_faults(&alone(ALL, false, 0), &["Warning media…does not lead"]);
        assert_faults(&alone(ALL, false, 1), &["Problem media…does not lead"]);
        assert_faults(&alone(&[], false, 3), &["Warning media…the last 3 sessions never connected"]);
        assert_eq!(alone(&[], true, 3).iter().map(|one| one.level).collect::<Vec<_>>(), [Level::Skipped]);
    }

    #[test]
    fn the_public_name_is_evidence() {
        let names = &[Name { key: "tls.domain", host: "meet.example.org".to_owned(), found: Ok(vec![PUBLIC.into()]) }];
        let found = |ip, lost| judge(&Observation { names, ..observation(ip, lost) });
        assert_faults(&found(OWN, &[]), &["Problem media…private address 10.0.0.2, but meet.example.org"]);
        assert_faults(&found(PUBLIC, &[]), &[]);
        assert_faults(&found(PUBLIC, &ALL[3..]), &["Problem https…-> open TCP port 443"]);
    }
}
