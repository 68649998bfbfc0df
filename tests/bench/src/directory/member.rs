//! A complete node like `plenary node` that can also generate load on its own directory.
//!
//! The benchmark connects to the Unix socket [`SOCKET`] next to the configuration file. It sends one [`Instruction`] per
//! line, and gets one [`Report`] per line, both in JSON.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context, Result};
use clap::Args;
use plenary::config::Config;
use plenary::link::JoinToken;
use plenary::runtime::{Node, Origin};
use plenary::telemetry;
use plenary_directory::directory::Directory;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::UnixListener;

use super::inside::Inside;
use super::load::{self, Outcome, Shape};
use super::work::Work;
use crate::report::say;

/// The file name of the socket for instructions.
pub(crate) const SOCKET: &str = "load.sock";

/// Runs a node that the benchmark controls.
#[derive(Debug, Args)]
pub(crate) struct Member {
    /// The node's configuration file.
    #[arg(long)]
    config: PathBuf,
    /// Create a new cluster.
    #[arg(long)]
    init: bool,
    /// Join the cluster of the node with this control endpoint.
    #[arg(long, requires = "token")]
    join: Option<SocketAddr>,
    /// The token for joining.
    #[arg(long)]
    token: Option<JoinToken>,
}

/// A request to generate load with clients in this process.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Instruction {
    pub(crate) work: Work,
    pub(crate) clients: usize,
    pub(crate) shape: Shape,
}

/// The response to an [`Instruction`].
pub(crate) type Report = Result<Outcome, String>;

impl Member {
    pub(crate) fn run(self) -> Result<()> {
        plenary::prepare_process();
        let config = Config::load(Some(&self.config), plenary::features::check_config)?;
        telemetry::start_logging(&config.log)?;
        let origin = match (self.init, self.join, self.token) {
            (true, ..) => Origin::Init,
            (false, Some(address), Some(token)) => Origin::Join { addresses: vec![address], token, replaces: false },
            (false, ..) => Origin::Resume,
        };
        tokio::runtime::Builder::new_multi_thread().enable_all().build()?.block_on(async {
            let socket = self.config.with_file_name(SOCKET);
            // A killed member leaves its socket behind.
            let _ = std::fs::remove_file(&socket);
            let listener = UnixListener::bind(socket)?;
            let node = Node::start(config, origin).await?;
            let directory = node.directory();
            say(node.ready_line());
            tokio::select! {
                ended = node.run_until_signalled() => ended,
                obeyed = run_instructions(listener, directory) => obeyed,
            }
        })
    }
}

/// Executes instructions until the connection closes, which means that the benchmark has ended.
async fn run_instructions(listener: UnixListener, directory: Arc<dyn Directory>) -> Result<()> {
    let mut lines = BufReader::new(listener.accept().await?.0).lines();
    while let Some(line) = lines.next_line().await? {
        let Instruction { work, clients, shape } =
            serde_json::from_str(&line).with_context(|| format!("invalid instruction: {line}"))?;
        let outcome = load::run(Inside::clients(&directory, work, clients), &shape).await;
        let report: Report = outcome.map_err(|error| format!("{error:#}"));
        lines.get_mut().write_all((serde_json::to_string(&report)? + "\n").as_bytes()).await?;
    }
    Ok(())
}
