//! Checks dial-in: the registrations, the ports, and how the latest calls of each trunk have begun.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use plenary_telephone::{Reception, RegistrationStatus};
use tokio::net::UdpSocket;
use tokio::time::timeout;

use super::Doctor;
use super::finding::Finding;
use super::probes::Probe;
use crate::features::telephone::status::{Outcome, TrunkStatus};
use crate::features::telephone::{RtpPorts, settings};
use crate::workers::driver::reachability::SMALLEST_PROBE;

pub(super) const CHECK: &str = "telephone";

/// How long a probe may take to arrive after it was sent.
const ARRIVAL_TIME: Duration = Duration::from_secs(1);

/// For this long, a call that has worked shows that the ports are open.
const PROOF_LASTS: Duration = Duration::from_mins(10);

const NOBODY_CALLS: &str = "nobody can call through this trunk";

impl Doctor {
    pub(super) async fn check_telephone(&self) -> Vec<Finding> {
        let Some(&(address, tls_port)) = self.telephone.address.get() else { return Vec::new() };
        let config = &self.config.telephone;
        let trunks: Vec<_> = config.trunks.iter().map(|trunk| (&trunk.name, self.telephone.of(&trunk.name))).collect();
        let mut findings: Vec<Finding> =
            trunks.iter().flat_map(|(name, status)| judge(name, status, address, &config.media_ports)).collect();
        // A call proves more than a probe, which a firewall may stop because it does not come from the trunk.
        let works = |status: &TrunkStatus| {
            status.calls.front() == Some(&Outcome::Sound(Reception::Works))
                && status.called_at.is_some_and(|at| at.elapsed() < PROOF_LASTS)
        };
        if !trunks.iter().any(|(_, status)| works(status)) {
            let blocked = self.blocked_telephone_ports(address, tls_port).await;
            findings.extend((!blocked.is_empty()).then(|| {
                let summary = format!("{} at {}: probes are blocked", blocked.join(", "), address.ip());
                let fix = "open these ports for the trunks' addresses, or correct `telephone.advertise`";
                Finding::warning(CHECK, summary, "callers, unless the firewall lets only the trunks through", fix)
            }));
        }
        // Strangers are most likely scanners once a trunk has called, and while another node gets all calls.
        let is_new = trunks.iter().all(|(_, status)| status.called_at.is_none())
            && trunks.iter().any(|(_, status)| status.registration != Some(RegistrationStatus::Elsewhere));
        findings.extend(self.telephone.stranger.lock().map(|ip| {
            let summary =
                format!("a call or connection from {ip} was ignored, because that address belongs to no trunk");
            let fix = "if that is your provider or PBX, add it to the trunk's `addresses`";
            if is_new { Finding::warning(CHECK, summary, "its callers", fix) } else { Finding::ok(CHECK, summary) }
        }));
        if findings.is_empty() { vec![Finding::ok(CHECK, "calls can reach this node")] } else { findings }
    }

    async fn blocked_telephone_ports(&self, sip: SocketAddr, tls_port: Option<u16>) -> Vec<String> {
        let config = &self.config.telephone;
        let rtp = settings::media_ports(config).ok().and_then(|range| RtpPorts::new(config.listen.ip(), range).open());
        let rtp = rtp.and_then(|(socket, port)| Some((UdpSocket::from_std(socket).ok()?, port)));
        let (expected, _probing) = (self.reachability.expect_probe(), Arc::clone(&self.telephone.probing));
        let targets = [
            (Some(sip.port()), false),
            (Some(sip.port()), true),
            (tls_port, true),
            (rtp.as_ref().map(|one| one.1), false),
        ];
        let probes = targets.into_iter().filter_map(|(port, is_tcp)| {
            Some(Probe { id: expected.id, address: SocketAddr::new(sip.ip(), port?), is_tcp, size: SMALLEST_PROBE })
        });
        let accepted = || self.telephone.accepted.each_ref().map(|count| count.load(Ordering::Relaxed));
        let before = accepted();
        self.have_sent(&Vec::from_iter(probes), 0).await;
        let receives_rtp = async {
            let Some((socket, _)) = &rtp else { return true };
            timeout(ARRIVAL_TIME, socket.recv(&mut [0; 64])).await.is_ok()
        };
        let (udp, rtp) = tokio::join!(expected.arrives_within(ARRIVAL_TIME), receives_rtp);
        let ports = [
            (udp, format!("UDP port {}", sip.port())),
            (accepted()[0] > before[0], format!("TCP port {}", sip.port())),
            (tls_port.is_none() || accepted()[1] > before[1], format!("TCP port {}", tls_port.unwrap_or_default())),
            (rtp, format!("UDP port range {}", config.media_ports)),
        ];
        ports.into_iter().filter(|(is_open, _)| !is_open).map(|(_, port)| port).collect()
    }
}

fn judge(trunk: &str, status: &TrunkStatus, address: SocketAddr, media_ports: &str) -> Vec<Finding> {
    let failed = |cause: String, fix: &str| {
        Finding::problem(CHECK, format!("the registration at trunk \"{trunk}\" has failed: {cause}"), NOBODY_CALLS, fix)
    };
    let reach = "check the trunk's `server`, with TLS also its `ca_file`, and that this machine may connect to it";
    let registration = match (&status.registration, &status.network_error) {
        (Some(RegistrationStatus::Registered), _) => {
            Some(Finding::ok(CHECK, format!("trunk \"{trunk}\" has this node's registration")))
        }
        (Some(RegistrationStatus::Refused(code @ (401 | 403 | 404 | 407))), _) => Some(failed(
            format!("the server refuses the account ({code})"),
            "correct its `username`, `password`, `login` or `domain`",
        )),
        (Some(RegistrationStatus::Refused(code)), _) => {
            Some(failed(format!("the server answers {code}"), "ask the provider"))
        }
        (Some(RegistrationStatus::Unreachable | RegistrationStatus::Pending), Some(error)) => {
            Some(failed(error.clone(), reach))
        }
        (Some(RegistrationStatus::Unreachable), None) => Some(failed("the server does not respond".to_owned(), reach)),
        (Some(RegistrationStatus::Pending), None) => {
            let summary = format!("the registration at trunk \"{trunk}\" has no response yet");
            Some(Finding::warning(CHECK, summary, NOBODY_CALLS, reach))
        }
        (None, Some(error)) if status.calls.is_empty() => {
            Some(Finding::warning(CHECK, format!("trunk \"{trunk}\": {error}"), NOBODY_CALLS, reach))
        }
        (Some(RegistrationStatus::Elsewhere) | None, _) => None,
    };
    let mut findings = Vec::from_iter(registration);
    for (at, outcome) in status.calls.iter().enumerate() {
        let Some((summary, affected, fix)) = fault_of(*outcome, address, media_ports) else { continue };
        if status.calls.iter().position(|one| one == outcome) == Some(at) {
            let (count, all) = (status.calls.iter().filter(|one| *one == outcome).count(), status.calls.len());
            let summary = format!("{count} of the last {all} calls of trunk \"{trunk}\" {summary}");
            let level = if at == 0 { Finding::problem } else { Finding::warning };
            findings.push(level(CHECK, summary, affected, fix));
        }
    }
    findings
}

/// What has happened to the calls, who notices it, and the fix.
fn fault_of(outcome: Outcome, address: SocketAddr, media_ports: &str) -> Option<(String, &'static str, String)> {
    let unheard = "callers can't enter a code, and nobody hears them";
    Some(match outcome {
        Outcome::Sound(Reception::Works | Reception::Unknown) => return None,
        Outcome::Sound(Reception::Nothing) => (
            "had one-way audio: no RTP has arrived".to_owned(),
            unheard,
            format!("open UDP ports {media_ports} at {} for the trunk, or correct `telephone.advertise`", address.ip()),
        ),
        Outcome::Sound(Reception::Foreign(ip)) => (
            format!("had no or one-way audio: its media address {ip} is not among the trunk's"),
            unheard,
            "add the provider's media addresses to the trunk's `media_addresses`".to_owned(),
        ),
        Outcome::Unconfirmed => (
            "were answered, but never acknowledged".to_owned(),
            "callers hear nothing, and their calls end after 30 seconds",
            format!(
                "let the trunk reach {address}, correct `telephone.advertise`, or add the sender to the trunk's `addresses`"
            ),
        ),
        Outcome::Unusable(reason) => (
            format!("could not be answered: {reason}"),
            "these calls are refused",
            "change the provider's or PBX's settings; if it has no SRTP, set the trunk's `srtp` to \"optional\""
                .to_owned(),
        ),
        Outcome::TakeoverFailed => (
            "ended because the trunk did not let this node take them over".to_owned(),
            "callers must dial again when their node stops",
            "let the trunk accept re-INVITEs from the addresses of all nodes".to_owned(),
        ),
    })
}

#[cfg(test)]
mod tests {
    use super::super::finding::assert_faults;
    use super::*;

    #[test]
    fn the_registration_and_each_kind_of_failed_call_are_named_once() {
        let judged = |status| judge("campus", &status, "192.0.2.1:5060".parse().unwrap(), "20000-20999");
        let refused = TrunkStatus { registration: Some(RegistrationStatus::Refused(403)), ..TrunkStatus::default() };
        assert_faults(&judged(refused), &["Problem telephone…registration…403…`password`"]);
        let [works, nothing] = [Reception::Works, Reception::Nothing].map(Outcome::Sound);
        let calls =
            TrunkStatus { calls: [nothing, works, Outcome::Unconfirmed, nothing].into(), ..TrunkStatus::default() };
        assert_faults(
            &judged(calls),
            &["Problem telephone…2 of the last 4…one-way audio…20000-20999", "Warning telephone…never acknowledged"],
        );
    }
}
