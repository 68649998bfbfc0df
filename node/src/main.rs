//! The `plenary` binary.

use clap::Parser;
use plenary::cli::Cli;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

// Defines `WebClient`. `build.rs` generates this file with the path of the client's folder.
include!(concat!(env!("OUT_DIR"), "/web_client.rs"));

fn main() -> std::process::ExitCode {
    plenary_api::web_client::install(WebClient);
    plenary::cli::run(Cli::parse())
}
