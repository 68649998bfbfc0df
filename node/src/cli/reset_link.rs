//! `plenary reset-link`: creates a password reset link, through the node on this machine.

use clap::Args;
use plenary_directory::model::TenantId;

use super::folder::Folder;
use super::say;
use crate::admin::{self, Request, ResetLink};

/// Print a link that sets a new password for an account, for example that of the only administrator.
#[derive(Debug, Args)]
pub(super) struct CreateResetLink {
    /// The email address of the account.
    email: String,
    #[command(flatten)]
    folder: Folder,
    /// The tenant of the account. Needed only if several tenants have an account with this address.
    #[arg(long)]
    tenant: Option<TenantId>,
    /// Print the response as JSON.
    #[arg(long)]
    json: bool,
}

impl CreateResetLink {
    pub(super) fn run(self) -> anyhow::Result<()> {
        let reset: ResetLink =
            admin::ask(&self.folder.path()?, &Request::ResetLink { email: self.email, tenant: self.tenant })?;
        if self.json {
            return say(&serde_json::to_string_pretty(&reset)?);
        }
        say(&format!("open this link to set a new password; it works once, until {}:", reset.expires))?;
        say(&reset.link)
    }
}
