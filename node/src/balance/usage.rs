//! Measures what this node uses besides its media workers.

use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::time::Instant;

use super::cpu::CpuUsage;
use super::load::LoadExchange;
use crate::ticks::busy_time;
use crate::workers::media_adapter::Usage;

#[derive(Debug, Default)]
pub(super) struct UsageMeter {
    cpu: CpuUsage,
    /// The time of the last measurement, with the totals of busy time and relayed bytes.
    last: Option<(Instant, Duration, u64)>,
}

impl UsageMeter {
    /// The usage since the last call. Call it in the runtime that serves clients.
    pub(super) fn measure(&mut self, node: &LoadExchange) -> Usage {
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
        Usage {
            cpu: self.cpu.used_percent(now).saturating_sub(of_requests),
            signalling,
            bandwidth: u32::try_from(bandwidth).unwrap_or(u32::MAX),
            has_rush: node.joins.is_paced(),
        }
    }
}
