//! The calls of this node, and whether it has room for more.

use std::cell::Cell;
use std::collections::HashMap;
use std::net::UdpSocket;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use metrics::{counter, gauge};
use plenary_api::ports::media::WorkerStatus;
use plenary_telephone::{CallKey, Ports};
use rustix::time::{ClockId, clock_gettime};
use tokio::time::Instant;

use super::RtpPorts;
use crate::config::Config;

const CALLS_PER_CORE: usize = 200;
pub(super) const LOAD_INTERVAL: Duration = Duration::from_millis(500);

thread_local! {
    /// The CPU time of this thread that has been counted.
    static COUNTED: Cell<Duration> = const { Cell::new(Duration::ZERO) };
}

/// The CPU time of calls. That of the whole process would include background jobs, which yield to them.
#[derive(Debug, Default)]
pub(super) struct Load {
    /// Since the last measurement.
    micros: AtomicU64,
    is_too_high: AtomicBool,
}

impl Load {
    /// Counts what the current thread has used since it last called this.
    pub(super) fn count_thread(&self) {
        let used = Duration::try_from(clock_gettime(ClockId::ThreadCPUTime)).unwrap_or_default();
        let micros = used.as_micros().saturating_sub(COUNTED.replace(used).as_micros());
        self.micros.fetch_add(u64::try_from(micros).unwrap_or_default(), Ordering::Relaxed);
    }

    pub(super) fn is_too_high(&self) -> bool {
        self.is_too_high.load(Ordering::Relaxed)
    }
}

pub(super) struct Capacity {
    ports: RtpPorts,
    max_calls: usize,
    /// In cores: the limit for the calls alone, and together with the media workers.
    max_loads: [f64; 2],
    measured_at: Instant,
    pub(super) load: Arc<Load>,
    /// The ports of the calls that await their ACK. They don't count, so that forged INVITEs can't make the node busy.
    pub(super) answered: HashMap<CallKey, UdpSocket>,
    running: usize,
}

impl Capacity {
    /// Half of the ports are kept for the calls of a node that fails.
    pub(super) fn new(ports: RtpPorts, config: &Config, cores: usize) -> Self {
        let configured = config.telephone.max_calls as usize;
        let max_calls =
            ports.count().div_ceil(2).min(if configured == 0 { CALLS_PER_CORE * cores } else { configured });
        gauge!("plenary_telephone_max_calls").set(max_calls as f64);
        let in_cores = |percent| if percent == 0 { f64::INFINITY } else { cores as f64 * f64::from(percent) / 100.0 };
        let (max_loads, measured_at) =
            ([config.media.soft_limit, config.media.hard_limit].map(in_cores), Instant::now());
        Self { ports, max_calls, max_loads, measured_at, load: Arc::default(), answered: HashMap::new(), running: 0 }
    }

    pub(super) fn set_running(&mut self, count: usize) {
        self.running = count;
        gauge!("plenary_telephone_calls").set(count as f64);
    }

    /// Opens a port whatever the load, since a running call comes first.
    pub(super) fn open_port(&mut self) -> Option<(UdpSocket, u16)> {
        (self.running + self.answered.len() < self.ports.count()).then(|| self.ports.open())?
    }

    /// Calls and media workers share the cores.
    pub(super) fn measure_load(&mut self, workers: &[WorkerStatus]) {
        let elapsed = std::mem::replace(&mut self.measured_at, Instant::now()).elapsed().max(LOAD_INTERVAL);
        let calls = Duration::from_micros(self.load.micros.swap(0, Ordering::Relaxed)).div_duration_f64(elapsed);
        let workers: f64 = workers.iter().map(|worker| f64::from(worker.load_percent) / 100.0).sum();
        gauge!("plenary_telephone_cpu_cores").set(calls);
        self.load
            .is_too_high
            .store(calls > self.max_loads[0] || calls + workers > self.max_loads[1], Ordering::Relaxed);
    }
}

impl Ports for Capacity {
    fn open(&mut self, call: CallKey) -> Option<u16> {
        let has_room = self.running < self.max_calls && !self.load.is_too_high();
        let Some((socket, port)) = has_room.then(|| self.open_port()).flatten() else {
            let reason = if self.load.is_too_high() { "load" } else { "full" };
            counter!("plenary_telephone_refused_total", "reason" => reason).increment(1);
            return None;
        };
        self.answered.insert(call, socket);
        Some(port)
    }
}
