//! The `plenary` binary.

use clap::Parser;
use plenary::cli::Cli;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

// Defines `WebClient`. `build.rs` generates this file with the path of the client's folder.
include!(concat!(env!("OUT_DIR"), "/web_client.rs"));

fn main() -> std::process::ExitCode {
    // A node uses no huge pages, so return freed memory in small pages too, and after one second instead of four.
    mimalloc::option_set(mimalloc::sys::mi_option_allow_thp, 1);
    mimalloc::option_set(mimalloc::sys::mi_option_arena_purge_mult, 1);
    plenary_api::web_client::install(WebClient);
    plenary::cli::run(Cli::parse())
}
