//! The calls of this node, and whether it has room for more.

use std::collections::HashMap;
use std::net::UdpSocket;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use metrics::{counter, gauge};
use plenary_telephone::{CallKey, Ports};
use tokio::runtime::RuntimeMetrics;
use tokio::time::Instant;

use super::RtpPorts;

const CALLS_PER_CORE: usize = 200;
/// New callers are refused while the threads for calls are busy for this part of their time.
const MAX_LOAD: f64 = 0.7;
pub(super) const LOAD_INTERVAL: Duration = Duration::from_millis(500);

pub(super) struct Capacity {
    ports: RtpPorts,
    max_calls: usize,
    threads: RuntimeMetrics,
    /// When the load was last measured, and how long the threads had been busy by then.
    measured: (Instant, Duration),
    pub(super) is_overloaded: Arc<AtomicBool>,
    /// The ports of the calls that await their ACK. They don't count, so that forged INVITEs can't make the node busy.
    pub(super) answered: HashMap<CallKey, UdpSocket>,
    running: usize,
}

impl Capacity {
    /// Half of the ports are kept for the calls of a node that fails.
    pub(super) fn new(ports: RtpPorts, max_calls: u32, threads: RuntimeMetrics) -> Self {
        let wanted = if max_calls == 0 { CALLS_PER_CORE * threads.num_workers() } else { max_calls as usize };
        let max_calls = wanted.min(ports.count().div_ceil(2));
        gauge!("plenary_telephone_max_calls").set(max_calls as f64);
        let (measured, is_overloaded) = ((Instant::now(), Duration::ZERO), Arc::default());
        Self { ports, max_calls, threads, measured, is_overloaded, answered: HashMap::new(), running: 0 }
    }

    pub(super) fn set_running(&mut self, count: usize) {
        self.running = count;
        gauge!("plenary_telephone_calls").set(count as f64);
    }

    /// Opens a port whatever the load, since a running call comes first.
    pub(super) fn open_port(&mut self) -> Option<(UdpSocket, u16)> {
        (self.running + self.answered.len() < self.ports.count()).then(|| self.ports.open())?
    }

    pub(super) fn measure_load(&mut self) {
        let (now, workers) = (Instant::now(), self.threads.num_workers());
        let busy: Duration = (0..workers).map(|worker| self.threads.worker_total_busy_duration(worker)).sum();
        let (since, before) = std::mem::replace(&mut self.measured, (now, busy));
        let load = busy.saturating_sub(before).div_duration_f64(now - since) / workers as f64;
        self.is_overloaded.store(load > MAX_LOAD, Ordering::Relaxed);
    }
}

impl Ports for Capacity {
    fn open(&mut self, call: CallKey) -> Option<u16> {
        let has_room = self.running < self.max_calls && !self.is_overloaded.load(Ordering::Relaxed);
        let Some((socket, port)) = has_room.then(|| self.open_port()).flatten() else {
            counter!("plenary_telephone_refused_total", "reason" => "full").increment(1);
            return None;
        };
        self.answered.insert(call, socket);
        Some(port)
    }
}
