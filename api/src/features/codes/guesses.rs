//! Rate limiting of wrong codes.
//!
//! A caller who has reached a limit must not learn whether a code is right, so right codes are refused too. Three rules
//! keep that from locking out other people:
//!
//! - An address can always look up a code that it has found recently, as a class behind one address does.
//! - Signed-in users have limits of their own.
//! - Reaching the total limit does not stop all lookups. It leaves a few wrong codes to each network.

use std::collections::BTreeMap;
use std::net::IpAddr;

use ipnet::IpNet;
use parking_lot::Mutex;
use plenary_directory::model::Timestamp;

use crate::auth::{MeetingCode, User};
use crate::client_address::ClientAddress;
use crate::limits::rate::{Limits, PEOPLE_PER_ADDRESS, Quota, QuotaStatus};

/// The total limit is this many times the limit per address.
const TOTAL_FACTOR: u32 = 10;

/// The wrong codes per minute that each network has left once the total limit is reached.
const NETWORK_LIMIT: u32 = 3;

/// The prefix lengths of a network. One attacker can easily have all addresses in it.
const IPV4_NETWORK_BITS: u8 = 24;
const IPV6_NETWORK_BITS: u8 = 40;

/// How long a caller is known to have found a code, in milliseconds.
const FOUND_KEPT_MS: u64 = 3_600_000;

/// The maximum number of found codes that are remembered.
const FOUND_MAX: usize = 10_000;

/// The keys under which a caller's guesses are counted.
#[derive(Debug)]
pub(super) struct Guesser {
    /// The user, or else the address.
    who: String,
    /// `None` for signed-in users, to whom the total limit does not apply.
    network: Option<String>,
}

impl Guesser {
    pub(super) fn new(user: Option<&User>, address: ClientAddress) -> Self {
        // Anybody can get any number of guest tokens.
        if let Some(user) = user.filter(|user| !user.is_guest()) {
            return Self { who: format!("user {} {}", user.tenant, user.id), network: None };
        }
        let bits = |ip: IpAddr| if ip.is_ipv4() { IPV4_NETWORK_BITS } else { IPV6_NETWORK_BITS };
        let network = address.0.map(|ip| ip.to_canonical()).and_then(|ip| IpNet::new(ip, bits(ip)).ok());
        Self { who: address.to_string(), network: Some(network.unwrap_or_default().trunc().to_string()) }
    }
}

/// The wrong codes that this node has seen recently.
#[derive(Debug)]
pub(crate) struct Guesses {
    callers: Quota,
    total: Quota,
    networks: Quota,
    /// When each caller last looked up a right code.
    found: Mutex<BTreeMap<(String, MeetingCode), Timestamp>>,
}

impl Guesses {
    /// `limit` is the number of wrong codes per caller and minute; 0 means no limit.
    pub(crate) fn new(limit: u32) -> Self {
        let quota = |factor: u32| {
            Quota::new("wrong codes", limit.saturating_mul(factor))
                .with_burst(PEOPLE_PER_ADDRESS * factor, Limits::default().codes * factor)
        };
        Self {
            callers: quota(1),
            total: quota(TOTAL_FACTOR),
            networks: Quota::new("wrong codes", NETWORK_LIMIT),
            found: Mutex::default(),
        }
    }

    /// Checks that the caller may look up a code.
    pub(super) fn check(&self, now: Timestamp, guesser: &Guesser, code: MeetingCode) -> Result<(), QuotaStatus> {
        let found_at = self.found.lock().get(&(guesser.who.clone(), code)).copied();
        if found_at.is_some_and(|at| now.millis_since(at) < FOUND_KEPT_MS) {
            return Ok(());
        }
        self.callers.peek(now, &guesser.who).transpose()?;
        match (&guesser.network, self.total.peek(now, "")) {
            (Some(network), Some(Err(_))) => self.networks.peek(now, network).transpose().map(drop),
            (None | Some(_), _) => Ok(()),
        }
    }

    pub(super) fn count_wrong(&self, now: Timestamp, guesser: &Guesser) {
        self.callers.take(now, &guesser.who);
        if let Some(network) = &guesser.network
            && matches!(self.total.take(now, ""), Some(Err(_)))
        {
            self.networks.take(now, network);
        }
    }

    pub(super) fn remember_right(&self, now: Timestamp, guesser: Guesser, code: MeetingCode) {
        let mut found = self.found.lock();
        if found.len() >= FOUND_MAX {
            // The entries that are in use come back with the next lookup.
            found.clear();
        }
        found.insert((guesser.who, code), now);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp::from_millis(0);

    fn from(address: &str) -> Guesser {
        Guesser::new(None, ClientAddress(address.parse().ok()))
    }

    fn code(text: &str) -> MeetingCode {
        MeetingCode::parse(text).expect("ten letters")
    }

    #[test]
    fn an_address_at_its_limit_can_look_up_only_what_it_has_found_before() {
        let (guesses, class, other) = (Guesses::new(1), code("kfm-trqa-wdx"), code("aaa-aaaa-aaa"));
        guesses.remember_right(NOW, from("2001:db8::1"), class);
        guesses.remember_right(NOW, from("192.0.2.1"), other);
        guesses.count_wrong(NOW, &from("2001:db8::2"));
        assert!(guesses.check(NOW, &from("2001:db8::3"), class).is_ok());
        assert!(guesses.check(NOW, &from("2001:db8::3"), other).is_err());
        assert!(guesses.check(NOW, &from("2001:db8:0:1::3"), other).is_ok());
        assert!(guesses.check(Timestamp::from_millis(60_000), &from("2001:db8::3"), other).is_ok());
    }

    #[test]
    fn everybody_in_several_schools_can_mistype_a_code() {
        let guesses = Guesses::new(Limits::default().codes);
        for school in ["192.0.2.1", "192.0.2.2", "192.0.2.3"].map(from) {
            (0..PEOPLE_PER_ADDRESS).for_each(|_| guesses.count_wrong(NOW, &school));
            assert!(guesses.check(NOW, &school, code("kfm-trqa-wdx")).is_ok());
        }
    }

    #[test]
    fn the_total_limit_stops_the_networks_that_guess_and_no_others() {
        let (guesses, code) = (Guesses::new(1), code("kfm-trqa-wdx"));
        let attacker = |number: u32| from(&format!("2001:db8:{number:x}::1"));
        for number in 0..TOTAL_FACTOR + NETWORK_LIMIT {
            assert!(guesses.check(NOW, &attacker(number), code).is_ok());
            guesses.count_wrong(NOW, &attacker(number));
        }
        assert!(guesses.check(NOW, &attacker(0xff), code).is_err());
        assert!(guesses.check(NOW, &from("192.0.2.1"), code).is_ok());
    }
}
