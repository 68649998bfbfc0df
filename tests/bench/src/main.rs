//! `plenary-bench`: compares Plenary with similar servers. Run it with `scripts/bench`.
//!
//! ```text
//! media ─► plenary, plain, janus ◄─ participants; floor ─► journal ─► report
//! directory ─► plenary: three processes of this binary as `node` ───┐
//!           └► etcd: three processes of etcd                        ├─► load (closed, open) ─► journal ─► summary
//!                                  clients of an interface ─────────┘
//! ```
//!
//! Each measurement records how much CPU time other processes used, and is void if that was too much.

mod campus;
mod chat;
mod clock;
mod directory;
mod failover;
mod history;
mod host;
mod http;
mod idle;
mod journal;
mod media;
mod million;
mod playback;
mod profile;
mod recording;
mod report;
mod scale;
mod term;
mod turn;

use anyhow::Result;
use clap::{Parser, Subcommand};
use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Benchmarks of Plenary.
#[derive(Debug, Parser)]
#[command(name = "plenary-bench", bin_name = "scripts/bench", version)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Writes, reads and growth of the directory, compared with etcd.
    Directory(directory::Directory),
    /// CPU time per delivered packet, compared with other servers and a lower bound.
    Media(media::Media),
    /// Participants per core at the limit of good quality, compared with Janus.
    Capacity(media::Capacity),
    /// Gaps in audio and video when a node fails.
    Failover(failover::Failover),
    /// CPU time and wake-ups of nodes without clients.
    Idle(idle::Idle),
    /// Traffic and CPU time per node and per write in clusters of several sizes.
    Scale(scale::Scale),
    /// CPU time and capacity of rooms that arrive at three nodes.
    Placement(media::Placement),
    /// A rush into one lecture, and a change of classes during which a node dies.
    Campus(campus::Campus),
    /// What a term of classes with weekly faults leaves in memory and storage, and whether any of it is missing.
    Term(term::Term),
    /// Memory, join time and catch-up time of a node whose cluster has up to a million participants.
    Million(million::Million),
    /// Message delivery in a large room, the data that latecomers load, and a flooding client.
    Chat(chat::Chat),
    /// Memory, start-up time and read time of a node with many ended meetings.
    History(history::History),
    /// Response times of the home page, search and analytics for a user with many meetings.
    Agenda(history::agenda::Agenda),
    /// The cost of recording for participants and node, and the data lost when a node fails.
    Recording(recording::Recording),
    /// The time until recordings play, what a viewer downloads, and the cost of the MP4.
    Playback(playback::Playback),
    /// CPU time per packet over the built-in TURN server, compared with UDP.
    Turn(turn::Turn),
    /// Time to join a meeting.
    Join(media::Join),
    /// Memory per participant.
    Memory(media::Memory),
    /// CPU time for relaying media between nodes.
    Relay(media::Relay),
    /// CPU time per delivered packet by stage, and a flame graph.
    Profile(media::Profile),
    /// Prints the tables of earlier runs of `media`, compares two, draws plots.
    Report(media::Report),
    /// Runs a plain forwarder over QUIC.
    #[command(hide = true)]
    Forwarder(media::Forwarder),
    /// Runs a plain SFU.
    #[command(hide = true)]
    Plain(media::Plain),
    /// Encrypts and sends packets, as a lower bound.
    #[command(hide = true)]
    Floor(media::Floor),
    /// Runs a node that generates load on itself on request.
    #[command(name = "node", hide = true)]
    Member(directory::member::Member),
    /// Holds the meetings for `history` and `agenda`.
    #[command(hide = true)]
    FillHistory(history::fill::Fill),
    /// Stores the lectures for `playback`.
    #[command(hide = true)]
    FillLectures(playback::fill::Fill),
    /// Runs the `plenary` binary.
    #[command(hide = true)]
    Plenary(::plenary::cli::Cli),
}

fn main() -> ExitCode {
    let outcome = match Cli::parse().command {
        Command::Directory(directory) => block_on(directory.run()),
        Command::Media(media) => media.run(),
        Command::Capacity(capacity) => capacity.run(),
        Command::Failover(failover) => failover.run(),
        Command::Idle(idle) => block_on(idle.run()),
        Command::Scale(scale) => scale.run(),
        Command::Placement(placement) => placement.run(),
        Command::Campus(campus) => block_on(campus.run()),
        Command::Term(term) => block_on(term.run()),
        Command::Million(million) => million.run(),
        Command::Chat(chat) => block_on(chat.run()),
        Command::History(history) => block_on(history.run()),
        Command::Agenda(agenda) => block_on(agenda.run()),
        Command::FillHistory(fill) => block_on(fill.run()),
        Command::Recording(recording) => recording.run(),
        Command::Playback(playback) => block_on(playback.run()),
        Command::FillLectures(fill) => block_on(fill.run()),
        Command::Turn(turn) => turn.run(),
        Command::Join(join) => join.run(),
        Command::Memory(memory) => memory.run(),
        Command::Relay(relay) => relay.run(),
        Command::Profile(profile) => profile.run(),
        Command::Report(report) => report.run(),
        Command::Forwarder(forwarder) => forwarder.run(),
        Command::Plain(plain) => plain.run(),
        Command::Floor(floor) => floor.run(),
        Command::Member(member) => member.run(),
        Command::Plenary(cli) => return ::plenary::cli::run(cli),
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            report::print_progress(format!("plenary-bench: {error:#}"));
            ExitCode::FAILURE
        }
    }
}

fn block_on(work: impl Future<Output = Result<()>>) -> Result<()> {
    tokio::runtime::Builder::new_multi_thread().enable_all().build()?.block_on(work)
}
