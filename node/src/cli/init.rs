//! `plenary init`: creates an invitation link for the first administrator, through the node on this machine.

use clap::Args;
use plenary_directory::model::TenantId;

use super::folder::Folder;
use super::say;
use crate::admin::{self, Invited, Request};

/// Create an invitation link for the first administrator. For a forgotten password, use `plenary reset-link`.
#[derive(Debug, Args)]
pub(super) struct Init {
    #[command(flatten)]
    folder: Folder,
    /// The tenant that the administrator manages.
    #[arg(long, default_value = "default")]
    tenant: TenantId,
    /// Print the response as JSON.
    #[arg(long)]
    json: bool,
}

impl Init {
    pub(super) fn run(self) -> anyhow::Result<()> {
        let invited: Invited = admin::ask(&self.folder.path()?, &Request::Invite { tenant: self.tenant })?;
        if self.json {
            return say(&serde_json::to_string_pretty(&invited)?);
        }
        match invited.administrators {
            0 => {}
            1 => say("there is already an administrator; this link creates another one")?,
            number => say(&format!("there are already {number} administrators; this link creates another one"))?,
        }
        if invited.administrators > 0 {
            say("for a forgotten password, run `plenary reset-link EMAIL` instead")?;
        }
        say(&format!("open this link to create your account; it works once, until {}:", invited.expires))?;
        say(&invited.link)
    }
}
