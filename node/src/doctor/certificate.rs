//! Checks the certificates of the TLS port: what the node knows about them, and whether a client accepts them.

use std::io;

use futures_util::future::join_all;
use plenary_directory::model::Timestamp;
use rustls::CertificateError;

use super::Doctor;
use super::finding::{Finding, Level};
use crate::certificates::{CertificateStatus, Certificates};
use crate::clock::now;
use crate::config::Config;
use crate::tls_client;

pub(super) const CHECK: &str = "certificate";

const REFUSED: &str = "browsers refuse this node, so nobody can open a meeting on it";

/// How a client's handshake with the TLS port ended.
#[derive(Debug)]
enum Handshake {
    /// No node runs.
    NotTried,
    Accepted,
    /// The chain does not lead to an authority that this machine trusts.
    Untrusted,
    Failed(String),
}

impl Handshake {
    fn failed(error: &io::Error) -> Self {
        match error.get_ref().and_then(|error| error.downcast_ref()) {
            Some(rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer)) => Self::Untrusted,
            Some(_) | None => Self::Failed(error.to_string()),
        }
    }
}

impl Doctor {
    pub(super) async fn check_certificates(&self) -> Vec<Finding> {
        let Some(certificates) = &self.certificates else { return Vec::new() };
        let check = async |status: CertificateStatus| {
            let connected = tls_client::connect(tls_client::own_port(&self.config), &status.domain).await;
            judge(&status, &connected.map_or_else(|error| Handshake::failed(&error), |_| Handshake::Accepted), now())
        };
        join_all(certificates.status().into_iter().map(check)).await
    }
}

/// Checks the certificate files while no node runs. Certificates from ACME are in the cluster's state.
pub(super) fn check_files(config: &Config) -> Vec<Finding> {
    if config.tls.certificate.as_os_str().is_empty() {
        return Vec::new();
    }
    match Certificates::open(config) {
        Ok(opened) => opened.status().iter().map(|status| judge(status, &Handshake::NotTried, now())).collect(),
        Err(error) => {
            let fix = "correct the files in `tls.certificate` and `tls.key`";
            vec![Finding::problem(CHECK, format!("{error:#}"), "the node can't start", fix)]
        }
    }
}

fn judge(status: &CertificateStatus, handshake: &Handshake, now: Timestamp) -> Finding {
    let CertificateStatus { domain, expires, problem, .. } = status;
    let valid_until = expires.filter(|expires| *expires >= now);
    match (problem, valid_until, handshake) {
        (Some(problem), None, _) | (Some(problem), _, Handshake::Failed(_)) => {
            Finding::from_message(CHECK, problem, REFUSED)
        }
        (Some(problem), Some(until), _) => {
            let affected = format!("browsers will refuse this node after {until}");
            Finding::from_message(CHECK, problem, &affected).at(Level::Warning)
        }
        (None, None, _) => {
            let fix = "wait a minute for the certificate authority; if this stays, read the log of the leader";
            Finding::problem(CHECK, format!("{domain} has no certificate yet"), REFUSED, fix)
        }
        (None, Some(_), Handshake::Failed(error)) => {
            let fix = "check the certificate chain and the clock of this machine, and read the node's log";
            Finding::problem(CHECK, format!("the TLS handshake for {domain} fails: {error}"), REFUSED, fix)
        }
        (None, Some(_), Handshake::Untrusted) => Finding::warning(
            CHECK,
            format!("this machine does not trust the certificate chain of {domain}"),
            "browsers that lack the authority refuse this node, and so does their TURN client",
            "add the intermediate certificates to `tls.certificate`; for a private authority, install its certificate \
             on this machine and on the clients",
        ),
        (None, Some(until), Handshake::Accepted | Handshake::NotTried) => {
            Finding::ok(CHECK, format!("{domain} is valid until {}", until.to_string().split('T').next().unwrap_or("")))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::finding::assert_faults;
    use super::*;
    use crate::certificates::Source;

    #[test]
    fn only_a_certificate_that_browsers_refuse_now_is_a_problem() {
        let found = |expires: i64, problem: Option<&str>, handshake| {
            let (expires, problem) = (Some(Timestamp::from_millis(expires)), problem.map(str::to_owned));
            let status =
                CertificateStatus { domain: "a.example.org".to_owned(), source: Source::Files, expires, problem };
            [judge(&status, &handshake, Timestamp::from_millis(10))]
        };
        let refused = || Handshake::Failed("wrong name".to_owned());
        assert_faults(&found(20, None, Handshake::Accepted), &[]);
        assert_faults(&found(5, Some("expired: replace it"), Handshake::NotTried), &["Problem…expired -> replace it"]);
        assert_faults(&found(20, Some("expires soon: replace it"), Handshake::Accepted), &["Warning…expires soon"]);
        assert_faults(&found(20, Some("for another name: replace it"), refused()), &["Problem…for another name"]);
        assert_faults(&found(20, None, Handshake::Untrusted), &["Warning…chain…intermediate certificates"]);
    }
}
