//! Runs one scenario of the media core on a virtual clock, so that valgrind can count the instructions per packet:
//! `plenary-count SCENARIO PACKETS`. `scripts/count` runs all scenarios and compares the results with `counts.json`.
//!
//! There are no sockets, threads or sleeps. callgrind only counts in [`counted`], which only the server's work uses,
//! and only after the warm-up. Handshakes and clients run, but are not counted.

mod client;
mod clock;
mod counted;
mod feed;
mod forwarder;
mod scenario;
mod server;
mod simulation;

use std::io::Write;

use anyhow::{Context, bail};
use scenario::Scenario;
use simulation::RtcpCounts;

fn main() -> anyhow::Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [name, packets] = arguments.as_slice() else { bail!("usage: plenary-count SCENARIO PACKETS") };
    let packets: u64 = packets.parse().with_context(|| format!("PACKETS must be a number, not '{packets}'"))?;
    let (measured, RtcpCounts { received, sent }) = if name == "forwarder" {
        (forwarder::run(packets)?, RtcpCounts::default())
    } else {
        let scenario = Scenario::named(name)
            .with_context(|| format!("'{name}' is not a scenario; expected one of {}", scenario::NAMES))?;
        scenario::run(&scenario, packets)?
    };
    writeln!(std::io::stdout(), "packets {measured}\nrtcp {received} {sent}")
        .context("the number of packets can't be written")
}
