//! Keeps the addresses of the trunks' servers current.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use plenary_telephone::Trunk;

use super::status::Status;

/// How often the names are looked up, and how soon after a failure.
const INTERVALS: (Duration, Duration) = (Duration::from_mins(1), Duration::from_secs(5));
/// A provider's name can lead to another server each time, so the earlier addresses still count.
const MAX_ADDRESSES: usize = 64;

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

/// The trunks with these further addresses, which come first.
pub(super) fn with_addresses(trunks: &Trunks, found: impl IntoIterator<Item = Vec<IpAddr>>) -> Trunks {
    let update = |(trunk, mut addresses): (&Arc<Trunk>, Vec<IpAddr>)| {
        addresses.extend(Vec::from_iter(trunk.server_addresses.iter().filter(|ip| !addresses.contains(ip))));
        addresses.truncate(MAX_ADDRESSES);
        Arc::new(Trunk { server_addresses: addresses, ..Trunk::clone(trunk) })
    };
    trunks.iter().zip(found).map(update).collect()
}
