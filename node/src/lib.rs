//! The `plenary` node: configuration, command line, media workers, QUIC links between nodes, and the tasks that keep
//! them in line with the replicated state. Decisions are made in the state machines of the other crates.

pub mod admin;
mod backup;
mod balance;
pub mod certificates;
pub mod cli;
mod clock;
pub mod config;
mod data_folder;
mod doctor;
pub mod features;
mod ffmpeg;
pub mod gateway;
mod health;
pub mod link;
pub mod membership;
mod memory;
pub mod runtime;
mod service_manager;
mod socket_drops;
mod storage;
pub mod telemetry;
mod ticks;
mod time_zones;
mod tls_client;
mod turn;
pub mod workers;

/// The number of open files that a node may need. Each client has one or two connections.
const OPEN_FILES: u64 = 30_000;

/// Prepares the process for a node. Call this before any thread starts and before anything uses cryptography.
pub fn prepare_process() {
    disable_huge_pages();
    install_crypto();
    time_zones::install();
    raise_open_file_limit(OPEN_FILES);
}

/// Turns transparent huge pages off. With them a node used twice as much memory when idle and sometimes waited for the
/// kernel to clear pages (`docs/contributors/benchmarks/directory.md`).
fn disable_huge_pages() {
    #[cfg(target_os = "linux")]
    if let Err(error) = rustix::thread::disable_transparent_huge_pages(true) {
        tracing::debug!(%error, "could not turn transparent huge pages off");
    }
}

/// Installs the cryptography provider for TLS and DTLS. Call this before anything uses cryptography.
pub fn install_crypto() {
    // An error means that a provider is installed already.
    let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
    str0m::crypto::from_feature_flags().install_process_default();
}

/// Raises the soft limit of open files by `more`, up to the hard limit.
pub fn raise_open_file_limit(more: u64) {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
    let limit = getrlimit(Resource::Nofile);
    let (Some(current), maximum) = (limit.current, limit.maximum) else { return };
    let wanted = current + more;
    let raised = maximum.map_or(wanted, |maximum| wanted.min(maximum));
    if let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: Some(raised), maximum }) {
        tracing::debug!(%error, "could not raise the limit of open files");
    }
}
