//! Measures what this node uses besides its media workers.

use std::sync::atomic::Ordering;
use std::time::Duration;

use plenary_directory::state::State;
use tokio::runtime::Handle;
use tokio::time::Instant;

use super::cpu::{CpuUsage, percent_of_limit};
use super::join_cost::{JoinCost, Second};
use super::load::LoadExchange;
use crate::ticks::busy_time;
use crate::workers::media_adapter::Usage;

#[derive(Debug, Default)]
pub(super) struct UsageMeter {
    cpu: CpuUsage,
    joins: JoinCost,
    /// The time of the last measurement, with the totals of busy time and relayed bytes.
    last: Option<(Instant, Duration, u64)>,
}

impl UsageMeter {
    /// The usage since the last call. Call it in the runtime that serves clients.
    pub(super) fn measure(&mut self, node: &LoadExchange, state: &State) -> Usage {
        let (now, runtime) = (Instant::now(), Handle::current());
        let busy = busy_time(&runtime);
        let links = if node.bandwidth_mbps > 0 { node.links.stats() } else { Vec::new() };
        let relayed = links.iter().map(|link| link.datagram_bytes_sent).sum();
        let (since, busy_before, relayed_before) =
            self.last.replace((now, busy, relayed)).unwrap_or((now, busy, relayed));
        let millis = (now - since).as_millis().max(1);
        let signalling = (busy - busy_before).as_millis() * 100 / millis / runtime.metrics().num_workers() as u128;
        let to_clients: u64 =
            node.media.gauges().iter().map(|one| one.sent_bytes_per_second.load(Ordering::Relaxed)).sum();
        let bits = 8 * (u128::from(to_clients) + u128::from(relayed.saturating_sub(relayed_before)) * 1000 / millis);
        let bandwidth = bits.checked_div(u128::from(node.bandwidth_mbps) * 10_000).unwrap_or(0);
        let signalling = u8::try_from(signalling.min(100)).unwrap_or(100);
        // Queued requests use whatever time these threads have left, which says nothing about the cost of calls.
        let of_requests = if node.requests.is_paced() { signalling } else { 0 };
        let [all, without_joins] = percent_of_limit(self.cores(now, node, state).unwrap_or_default());
        let cpu = all.saturating_sub(of_requests);
        Usage {
            cpu,
            // Queued joins use whatever CPU time is left, however long they go on.
            cpu_of_calls: if node.joins.is_paced() { 0 } else { cpu.min(without_joins) },
            signalling,
            bandwidth: u32::try_from(bandwidth).unwrap_or(u32::MAX),
        }
    }

    /// The cores that the process has used, with and without joins.
    fn cores(&mut self, now: Instant, node: &LoadExchange, state: &State) -> Option<[f64; 2]> {
        let all = self.cpu.cores(now)?;
        let micros: u32 = node.media.gauges().iter().map(|one| one.media_cpu_micros.load(Ordering::Relaxed)).sum();
        let other_cores = (all - f64::from(micros) / 1e6).max(0.0);
        let sessions = state.sessions() + node.media.open_sessions() as usize;
        Some([all, all - self.joins.record(Second { other_cores, sessions })])
    }
}
