//! What a node prints after its `ready` line: how to get the first administrator and, if it has a domain, that it waits
//! for a certificate, and its URL.

use std::io::{self, IsTerminal};
use std::path::{self, Path};
use std::pin::pin;
use std::time::Duration;

use futures_util::FutureExt;

use super::{print_warning, say};
use crate::runtime::Site;

/// The link may end up in a log that others can read, so it expires much sooner than the link of `plenary init`.
const LINK_LIFETIME: Duration = Duration::from_hours(1);

/// A node without a domain doesn't know when its proxy is ready, so it prints the command instead of a link.
pub(super) fn print_init_command(data_dir: &Path) -> anyhow::Result<()> {
    let folder = path::absolute(data_dir)?.display().to_string();
    say(&format!("to create the first administrator, run: plenary init --data-dir {}", shlex::try_quote(&folder)?))
}

/// Prints the lines, if the node has a site, while the node is `running`. `is_new` says that the node has just
/// bootstrapped its cluster.
pub(super) async fn print_while<T>(site: Option<Site>, is_new: bool, running: impl Future<Output = T>) -> T {
    let Some(site) = site else { return running.await };
    let mut running = pin!(running);
    tokio::select! {
        // Poll the node first, so that it handles signals from the start.
        biased;
        outcome = &mut running => return outcome,
        printed = print(&site, is_new) => {
            if let Err(error) = printed {
                print_warning(&format!("no link for the first administrator: {error:#}; `plenary init` creates one"));
            }
        }
    }
    running.await
}

async fn print(site: &Site, is_new: bool) -> anyhow::Result<()> {
    if site.certificates.until_available().now_or_never().is_none() {
        let domain = &site.domain;
        say(&format!(
            "waiting for a certificate: {domain} must lead to this cluster, and TCP port 443 must be open to the \
             certificate authority; the log and `plenary doctor` name any problem"
        ))?;
        site.certificates.until_available().await;
    }
    say(&format!("serving {}", site.url))?;
    if (site.has_issuers && !is_new) || site.has_administrator().await? {
        return Ok(());
    }
    // A service would otherwise write a new secret into its log on every start.
    if !is_new && !io::stdout().is_terminal() {
        return say("there is no administrator yet; `plenary init` prints a link that creates one");
    }
    let link = site.invite_administrator(LINK_LIFETIME).await?;
    say("open this link within an hour to create the first administrator; `plenary init` prints a new one:")?;
    say(&link)
}
