//! Periodic work for the metrics: it bounds the recorder's memory, and takes the measurements that read files.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use metrics::gauge;
use metrics_exporter_prometheus::PrometheusHandle;
use rustix::process::{Resource, getrlimit};
use tokio_util::sync::CancellationToken;

use crate::backup::last_success;
use crate::ticks;

const INTERVAL: Duration = Duration::from_secs(5);

/// Runs until cancelled.
pub(crate) async fn maintain_metrics(metrics: PrometheusHandle, data_dir: PathBuf, cancelled: CancellationToken) {
    loop {
        let data_dir = data_dir.clone();
        let measured = tokio::task::spawn_blocking(move || measure(&data_dir));
        if cancelled.run_until_cancelled(async { tokio::join!(measured, ticks::next(INTERVAL)) }).await.is_none() {
            return;
        }
        // Histograms keep each value until they are summarised here or by a scrape.
        metrics.run_upkeep();
        gauge!("plenary_tasks").set(tokio::runtime::Handle::current().metrics().num_alive_tasks() as f64);
    }
}

fn measure(data_dir: &Path) {
    if let Ok(files) = fs::read_dir("/proc/self/fd") {
        gauge!("process_open_fds").set(files.count() as f64);
    }
    if let Some(limit) = getrlimit(Resource::Nofile).current {
        gauge!("process_max_fds").set(limit as f64);
    }
    if let Ok(disk) = rustix::fs::statvfs(data_dir) {
        gauge!("plenary_disk_size_bytes").set((disk.f_blocks * disk.f_frsize) as f64);
    }
    let seconds = last_success::read(data_dir).map_or(0, |time| time.millis() / 1000);
    gauge!("plenary_backup_last_success_timestamp_seconds").set(seconds as f64);
}
