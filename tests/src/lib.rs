//! The test harness: starts real `plenary` processes and networks between them, and provides clients.
//!
//! ```text
//! Cluster ── Node (process, data folder, log) ── Rest (client of its HTTP server)
//! Network ── tun_switch.py (namespaces, delay, jitter, loss, reordering, duplication)
//! Lan     ── bridge and virtual links (namespaces, partitions, loss)
//! chaos   ── faults, clients, and a check of their history
//! ```
//!
//! A test waits for conditions with a deadline ([`until`]), never for a fixed time. A line at ERROR in the log of a
//! node fails the test. All processes that a test starts end with it. The logs remain in `$TEST_RESULTS/rust/TEST/`.

mod binary;
pub mod bot;
mod bucket;
pub mod bystanders;
pub mod cgroup;
pub mod chaos;
mod clip;
mod clock;
mod cluster;
mod disturb;
pub mod faults;
pub mod ffmpeg;
pub mod history;
mod ivf;
mod lan;
mod log;
pub mod namespace;
mod network;
mod node;
mod player;
mod ports;
mod quic_client;
mod report;
mod rest;
mod results;
mod search;
mod signalling;
pub mod student;
mod turn;
mod wait;

pub use binary::plenary;
pub use bucket::Bucket;
pub use clip::{clip, opus_packets};
pub use clock::now;
pub use cluster::{Cluster, Meeting};
pub use disturb::{FaultControl, PreloadLibrary, Volume};
pub use ivf::Ivf;
pub use lan::Lan;
pub use log::error_lines;
pub use network::{Conditions, Network};
pub use node::{DEFAULTS, HostOptions, Node, Ports};
pub use player::Player;
pub use quic_client::{CertificateAuthority, Credentials, QuicClient, Validity, connect, rejection, rejection_with};
pub use report::{report_duration, say, setting, test_size};
pub use rest::{Response, Rest};
pub use search::files_with;
pub use signalling::Signalling;
pub use turn::TurnCluster;
pub use wait::{DEADLINE, LEAVE_DEADLINE, RETRY_AFTER, until, until_within};
