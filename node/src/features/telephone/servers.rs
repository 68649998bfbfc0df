//! Keeps the addresses of the trunks' servers current.

use std::cmp::Reverse;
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
    /// The trunks with these further addresses, which come first.
    pub(super) fn add(&mut self, trunks: &Trunks, found: impl IntoIterator<Item = Vec<IpAddr>>) -> Trunks {
        let now = Instant::now();
        self.0.retain(|_, at| now < *at + KEPT);
        let update = |(index, (trunk, found)): (usize, (&Arc<Trunk>, Vec<IpAddr>))| {
            self.0.extend(found.into_iter().map(|ip| ((index, ip), now)));
            let mut known = Vec::from_iter(self.0.iter().filter(|((of, _), _)| *of == index));
            known.sort_by_key(|(_, at)| Reverse(**at));
            let server_addresses = known.into_iter().map(|((_, ip), _)| *ip).collect();
            Arc::new(Trunk { server_addresses, ..Trunk::clone(trunk) })
        };
        trunks.iter().zip(found).enumerate().map(update).collect()
    }
}
