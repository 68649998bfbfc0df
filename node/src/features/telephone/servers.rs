//! Keeps the addresses of the trunks' servers current.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use plenary_telephone::Trunk;
use tokio::time::Instant;

use super::status::Status;

/// How often the names are looked up, and how soon after a failure.
const INTERVALS: (Duration, Duration) = (Duration::from_mins(1), Duration::from_secs(5));
/// A provider's name can lead to another server each time, so an address counts for longer than any call lasts.
const KEPT: Duration = Duration::from_hours(25);

pub(super) type Trunks = Arc<[Arc<Trunk>]>;

/// The addresses of each trunk's server, and the delay until the next lookup.
pub(super) async fn look_up(trunks: Trunks, status: Arc<Status>) -> (Vec<Vec<IpAddr>>, Duration) {
    let is_ipv4 = status.address.get().is_some_and(|(own, _)| own.is_ipv4());
    let mut lookups = Vec::new();
    for trunk in trunks.iter() {
        let status = &status;
        lookups.push(async move {
            let Some(server) = &trunk.server else { return Some(Vec::new()) };
            let found = tokio::net::lookup_host((server.host.as_str(), server.port)).await;
            if found.is_err() || trunk.server_addresses.is_empty() {
                status.note_network(&trunk.name, found.as_ref().err().map(|error| format!("{}: {error}", server.host)));
            }
            Some(found.ok()?.map(|one| one.ip()).filter(|ip| ip.is_ipv4() == is_ipv4).collect())
        });
    }
    let found = join_all(lookups).await;
    let delay = if found.contains(&None) { INTERVALS.1 } else { INTERVALS.0 };
    (found.into_iter().map(Option::unwrap_or_default).collect(), delay)
}

/// When each address was last known to be a trunk's server, by the trunk's index.
#[derive(Default)]
pub(super) struct Servers(BTreeMap<(usize, IpAddr), Instant>);

impl Servers {
    /// The trunks after a lookup. One whose lookup has found nothing keeps its addresses until they expire.
    pub(super) fn update(&mut self, trunks: &Trunks, found: Vec<Vec<IpAddr>>) -> Trunks {
        let now = Instant::now();
        self.0.retain(|_, at| now < *at + KEPT);
        let update = |(index, (trunk, mut found)): (usize, (&Arc<Trunk>, Vec<IpAddr>))| {
            self.0.extend(found.iter().map(|ip| ((index, *ip), now)));
            // Name servers rotate their answers, and the registration must not follow that.
            found.sort_unstable();
            let mut server_addresses = if found.is_empty() { trunk.server_addresses.clone() } else { found };
            server_addresses.retain(|ip| self.0.contains_key(&(index, *ip)));
            let known = self.0.keys().filter(|(of, _)| *of == index).map(|(_, ip)| *ip);
            let earlier_addresses = known.filter(|ip| !server_addresses.contains(ip)).collect();
            Arc::new(Trunk { server_addresses, earlier_addresses, ..Trunk::clone(trunk) })
        };
        trunks.iter().zip(found).enumerate().map(update).collect()
    }

    /// Adds an address that the name of a trunk's server has led to on another node.
    pub(super) fn add_earlier(&mut self, trunks: &Trunks, index: usize, ip: IpAddr) -> Trunks {
        self.0.insert((index, ip), Instant::now());
        self.update(trunks, vec![Vec::new(); trunks.len()])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_that_the_name_has_left_keeps_its_calls_but_not_the_registration() {
        let [old, new, foreign] = [1, 2, 3].map(|last| IpAddr::from([192, 0, 2, last]));
        let (mut servers, mut trunks) = (Servers::default(), Trunks::from([Arc::default()]));
        for found in [vec![old], vec![new], vec![]] {
            trunks = servers.update(&trunks, vec![found]);
        }
        let trunk = &servers.add_earlier(&trunks, 0, foreign)[0];
        assert_eq!(trunk.server_addresses, [new]);
        assert!([old, new, foreign].into_iter().all(|ip| trunk.has(ip)));
    }
}
