//! `plenary node`: runs a node of a cluster.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::{Args, Subcommand};

use super::drain::{Drain, Leave, Undrain};
use super::{print_warning, runtime, say, welcome};
use crate::config::host_address::HostAddress;
use crate::config::{CONTROL_PORT, Config, SAMPLE, dns_name};
use crate::link::JoinToken;
use crate::membership::names;
use crate::membership::{bootstrap, identity};
use crate::runtime::{Node as Running, Origin};
use crate::telemetry;

/// Start a node of a cluster, or drain one before it is stopped.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(super) struct Node {
    #[command(subcommand)]
    action: Option<Action>,
    /// Configuration file (TOML).
    #[arg(long)]
    config: Option<PathBuf>,
    /// Bootstrap a new cluster with this node as its first member.
    #[arg(long, conflicts_with = "join")]
    init: bool,
    /// Like --init, but start the node in the data folder if there is one. For containers and services.
    #[arg(long, conflicts_with_all = ["init", "join"])]
    init_or_resume: bool,
    /// Join a cluster through the control address of any member, such as 192.0.2.10:4510 or node1.example.org. A node
    /// that has already joined uses this address to find its cluster if the members' addresses have changed.
    #[arg(long)]
    join: Option<String>,
    /// Serve HTTPS on port 443 under this DNS name, such as meet.example.org, and get a certificate for it. Nodes that
    /// join get the name from the cluster. Overrides `tls.domain`, and is remembered for later starts.
    #[arg(long, value_name = "NAME", value_parser = dns_name)]
    domain: Option<String>,
    /// A DNS name that leads to this node only, such as node2.meet.example.org. Overrides `tls.node_domain`, and
    /// is remembered for later starts.
    #[arg(long, value_name = "NAME", value_parser = dns_name)]
    node_domain: Option<String>,
    /// Join token from `plenary token` on a member. Only needed to join for the first time.
    #[arg(long, env = "PLENARY_JOIN_TOKEN", hide_env_values = true)]
    token: Option<String>,
    /// With --join: join even if the data folder already holds a node, such as one that was removed from the cluster.
    /// The old data is moved to a subfolder.
    #[arg(long, requires = "join")]
    replace_data: bool,
    /// Data folder. Overrides `data_dir` of the configuration.
    #[arg(long)]
    data_dir: Option<PathBuf>,
    /// Print a configuration file with all keys, their defaults and comments, and exit.
    #[arg(long, exclusive = true)]
    print_config: bool,
}

/// Subcommands for a running node.
#[derive(Debug, Subcommand)]
enum Action {
    Drain(Drain),
    Undrain(Undrain),
    Leave(Leave),
}

impl Node {
    pub(super) fn run(self) -> anyhow::Result<()> {
        match self.action {
            Some(Action::Drain(drain)) => return drain.run(),
            Some(Action::Undrain(undrain)) => return undrain.run(),
            Some(Action::Leave(leave)) => return leave.run(),
            None => {}
        }
        if self.print_config {
            return say(SAMPLE.trim_end());
        }
        crate::prepare_process();
        // A node's files contain meetings and keys, so other users must not be able to read any of them.
        rustix::process::umask(rustix::fs::Mode::from_raw_mode(0o077));
        let flags = [("tls.domain", self.domain.as_deref()), ("tls.node_domain", self.node_domain.as_deref())];
        let mut config = Config::load_with(self.config.as_deref(), &flags, crate::features::check_config)?;
        for warning in &config.warnings {
            print_warning(warning);
        }
        if let Some(folder) = &self.data_dir {
            config.data_dir.clone_from(folder);
        }
        telemetry::start_logging(&config.log)?;
        let token = match &self.join {
            Some(member) if identity::exists(&config.data_dir) && !self.replaces(&config.data_dir)? => {
                check_cluster(&config.data_dir, self.token.as_deref())?;
                config.control.peers.push(member.parse().map_err(|error| anyhow::anyhow!("--join: {error}"))?);
                None
            }
            Some(_) => Some(join_token(self.token.as_deref())?),
            None => None,
        };
        crate::service_manager::exit_on_signal_until_ready()?;
        // With a bootstrap secret, only the search may decide that there is no cluster yet.
        let may_init = self.init_or_resume && !config.bootstrap.is_on();
        let init = self.init || (may_init && !identity::exists(&config.data_dir));
        let is_automatic = config.bootstrap.is_on() && !init && token.is_none();
        // The search has a runtime of its own, because the end of that runtime closes the control port.
        let found = if is_automatic { runtime()?.block_on(bootstrap::origin(&config))? } else { Origin::Resume };
        runtime()?.block_on(async {
            let origin = match (init, self.join.zip(token)) {
                (true, _) => Origin::Init,
                (false, Some((member, token))) => {
                    let addresses = member_addresses(&member).await?;
                    Origin::Join { addresses, token, replaces: self.replace_data }
                }
                (false, None) => found,
            };
            let identity_folder = identity::folder(&config.data_dir);
            let data_dir = config.data_dir.clone();
            let has_files = !config.tls.certificate.as_os_str().is_empty();
            let node = Running::start(config, origin).await?;
            if self.domain.is_some() {
                names::remember_source(&identity_folder, has_files)?;
            }
            names::remember(&identity_folder, self.domain.as_deref(), self.node_domain.as_deref())?;
            say(&node.ready_line())?;
            if init && node.site().is_none() {
                welcome::print_init_command(&data_dir)?;
            }
            welcome::print_while(node.site(), init, node.run_until_signalled()).await
        })
    }

    /// Whether to join as a new node although the data folder already holds one. A node that joined with the same token
    /// is kept, because a service restarts with the same options every time.
    fn replaces(&self, data_dir: &Path) -> anyhow::Result<bool> {
        Ok(self.replace_data && !identity::has_joined_with(data_dir, &join_token(self.token.as_deref())?))
    }
}

/// Checks that a token, if there is one, is for the cluster of the node in the data folder.
fn check_cluster(data_dir: &Path, token: Option<&str>) -> anyhow::Result<()> {
    // Ignore an empty token: operators often blank the variable once it is no longer needed.
    let Some(token) = token.filter(|token| !token.trim().is_empty()) else { return Ok(()) };
    let (identity, token) = (identity::load(data_dir)?, join_token(Some(token))?);
    anyhow::ensure!(
        identity.keys().has_had(token.fingerprint()),
        "{} already holds node {} of another cluster, not the token's cluster; start it without --join, or use another \
         `data_dir`; to leave the old cluster, add --replace-data",
        data_dir.display(),
        identity.node()
    );
    Ok(())
}

/// Resolves a member's control address or host name. The port is optional.
async fn member_addresses(written: &str) -> anyhow::Result<Vec<SocketAddr>> {
    let advice = || format!("--join: no address for \"{written}\"; write it like 192.0.2.10:{CONTROL_PORT}");
    let member = written.parse::<HostAddress>().map_err(anyhow::Error::msg).with_context(advice)?;
    let found = tokio::net::lookup_host(member.or_port(CONTROL_PORT).to_string()).await.with_context(advice)?;
    let mut found: Vec<SocketAddr> = found.collect();
    // Try IPv4 addresses first, since members listen only on IPv4 by default.
    found.sort_by_key(SocketAddr::is_ipv6);
    found.dedup();
    anyhow::ensure!(!found.is_empty(), advice());
    Ok(found)
}

fn join_token(given: Option<&str>) -> anyhow::Result<JoinToken> {
    let token =
        given.context("--join needs --token or PLENARY_JOIN_TOKEN; create a token with `plenary token` on a member")?;
    token.trim().parse().context("--token (or PLENARY_JOIN_TOKEN)")
}
