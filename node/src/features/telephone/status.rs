//! What this node has seen of its trunks, for `plenary doctor` and the metrics.

use std::collections::{BTreeMap, VecDeque};
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock};

use metrics::{counter, gauge};
use parking_lot::Mutex;
use plenary_telephone::{Reception, RegistrationStatus};
use tokio::time::Instant;

/// The calls of each trunk that are remembered.
const RECENT: usize = 10;

/// How a call has begun.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outcome {
    Sound(Reception),
    /// The trunk has not acknowledged the answer.
    Unconfirmed,
    /// Its offer can't be used, for this reason.
    Unusable(&'static str),
    TakeoverFailed,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct TrunkStatus {
    /// `None` without an account.
    pub(crate) registration: Option<RegistrationStatus>,
    /// Why the server's name has no address, or the last connection to the trunk has failed.
    pub(crate) network_error: Option<String>,
    /// The latest first.
    pub(crate) calls: VecDeque<Outcome>,
    pub(crate) called_at: Option<Instant>,
}

#[derive(Debug, Default)]
pub(crate) struct Status {
    /// The announced SIP address, and the port for TLS. Empty until dial-in has started.
    pub(crate) address: OnceLock<(SocketAddr, Option<u16>)>,
    /// The connections that the TCP and the TLS port have accepted from anybody.
    pub(crate) accepted: [AtomicU64; 2],
    /// The last address outside the trunks that has sent an INVITE or has connected.
    pub(crate) stranger: Mutex<Option<IpAddr>>,
    /// `doctor` holds a clone while its probes connect, so that they are not taken for strangers.
    pub(crate) probing: Arc<()>,
    trunks: Mutex<BTreeMap<String, TrunkStatus>>,
}

impl Status {
    pub(crate) fn of(&self, trunk: &str) -> TrunkStatus {
        self.trunks.lock().get(trunk).cloned().unwrap_or_default()
    }

    pub(super) fn note_foreign_connection(&self, ip: IpAddr) {
        if Arc::strong_count(&self.probing) == 1 {
            *self.stranger.lock() = Some(ip);
        }
    }

    pub(super) fn note_call(&self, trunk: &str, outcome: Outcome) {
        if matches!(outcome, Outcome::Sound(Reception::Nothing | Reception::Foreign(_))) {
            counter!("plenary_telephone_one_way_calls_total").increment(1);
        }
        self.change(trunk, |status| {
            status.calls.truncate(RECENT - 1);
            status.calls.push_front(outcome);
            status.called_at = Some(Instant::now());
        });
    }

    pub(super) fn note_network(&self, trunk: &str, error: Option<String>) {
        self.change(trunk, |status| status.network_error = error);
    }

    pub(super) fn note_registration(&self, trunk: &str, registration: RegistrationStatus) {
        let is_registered = registration == RegistrationStatus::Registered;
        gauge!("plenary_telephone_registered", "trunk" => trunk.to_owned()).set(u8::from(is_registered));
        if self.change(trunk, |status| status.registration.replace(registration.clone())).as_ref()
            == Some(&registration)
        {
            return;
        }
        match registration {
            RegistrationStatus::Registered => tracing::info!(trunk, "registered at a telephone trunk"),
            RegistrationStatus::Refused(_) | RegistrationStatus::Unreachable => {
                tracing::warn!(trunk, ?registration, "can't register at a telephone trunk; run `plenary doctor`");
            }
            RegistrationStatus::Elsewhere | RegistrationStatus::Pending => {}
        }
    }

    fn change<T>(&self, trunk: &str, change: impl FnOnce(&mut TrunkStatus) -> T) -> T {
        change(self.trunks.lock().entry(trunk.to_owned()).or_default())
    }
}
