//! Logs and metrics of the process.
//!
//! Any crate can record a metric with the macros of `metrics`. Each metric needs an entry in
//! `telemetry/catalogue.toml`.

mod catalogue;
mod exporter;
mod samples;
mod upkeep;

use std::io::IsTerminal;

use metrics_exporter_prometheus::PrometheusHandle;
use tracing_subscriber::EnvFilter;

pub(crate) use exporter::Exporter;
pub(crate) use upkeep::maintain_metrics;

use crate::clock::now;
use crate::config::{Log, LogFormat};

/// Log targets of openraft that report harmless conditions as errors: a membership change that has passed to a new
/// leader, and calls that arrive while Raft stops. Plenary logs the relevant cases itself. The STUN parser warns of
/// every malformed message, with which strangers could fill the log. `raft-log` reports every sync as INFO.
const SILENCED_TARGETS: [&str; 4] = [
    "openraft::raft::api::management=off",
    "openraft::raft::raft_inner=off",
    "stun_types=off",
    "raft_log::raft_log::state_machine::payload_cache=off",
];

pub(crate) fn log_filter(config: &Log) -> anyhow::Result<EnvFilter> {
    EnvFilter::try_new(&config.filter).map_err(|error| {
        anyhow::anyhow!("configuration: `log.filter`: {error}; try \"info,openraft=error,plenary=debug\"")
    })
}

/// Starts logging to standard error.
///
/// # Errors
/// When `log.filter` is not a filter.
pub fn start_logging(config: &Log) -> anyhow::Result<()> {
    let filter = log_filter(config)?;
    let filter = SILENCED_TARGETS
        .into_iter()
        .fold(filter, |filter, directive| filter.add_directive(directive.parse().expect("a directive")));
    // Colours only for terminals: in a file, the escape codes would break a search for the level.
    let colours = std::io::stderr().is_terminal();
    let builder = tracing_subscriber::fmt().with_env_filter(filter).with_ansi(colours).with_writer(std::io::stderr);
    match config.format {
        LogFormat::Text => builder.init(),
        LogFormat::Json => builder.json().init(),
    }
    Ok(())
}

/// Installs the recorder for the `metrics` macros, with the metrics of the catalogue.
///
/// # Errors
/// When a recorder is installed already.
pub fn start_metrics() -> anyhow::Result<PrometheusHandle> {
    let metrics = catalogue::recorder_builder().install_recorder()?;
    catalogue::register();
    metrics::gauge!("process_start_time_seconds").set((now().millis() / 1000) as f64);
    Ok(metrics)
}
