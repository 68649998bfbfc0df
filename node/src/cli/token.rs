//! `plenary token`: creates join tokens and user tokens with the secrets in a node's data folder.

use std::path::Path;
use std::time::Duration;

use clap::{Args, Subcommand};
use plenary_api::auth::{ADMIN, Tokens, User};
use plenary_directory::model::Timestamp;

use super::folder::Folder;
use super::say;
use crate::link::JoinToken;
use crate::membership::identity;

/// How long an administrator token is valid: long enough to paste and run the output of `plenary api --curl`.
const ADMINISTRATOR_LIFETIME: Duration = Duration::from_mins(5);

/// Create a join token for a new node, or a user token.
#[derive(Debug, Args)]
pub(super) struct Token {
    #[command(subcommand)]
    kind: Option<Kind>,
    #[command(flatten)]
    folder: Folder,
    /// Minutes until the token expires.
    #[arg(long, global = true, default_value_t = 60)]
    minutes: u64,
}

#[derive(Debug, Subcommand)]
enum Kind {
    /// Create a join token. It admits one new node. This is the default.
    Join,
    /// Create a user token for the `Authorization: Bearer` header.
    User {
        /// Id of the user.
        #[arg(long)]
        user: String,
        /// Tenant of the user.
        #[arg(long, default_value = "default")]
        tenant: String,
        /// Name shown to other participants.
        #[arg(long)]
        name: Option<String>,
        /// Type of the user. Users of type `admin` are administrators.
        #[arg(long = "type")]
        user_type: Option<String>,
    },
}

impl Token {
    pub(super) fn run(self) -> anyhow::Result<()> {
        crate::install_crypto();
        let identity = identity::load(&self.folder.path()?)?;
        let lifetime = Duration::from_secs(self.minutes.saturating_mul(60));
        match self.kind.unwrap_or(Kind::Join) {
            Kind::Join => {
                let expires = Timestamp::from_millis(crate::clock::now().millis().saturating_add(millis(lifetime)));
                say(&JoinToken::mint(&identity, rand::random(), expires).to_string())
            }
            Kind::User { user, tenant, name, user_type } => {
                let user = User {
                    id: user.parse().map_err(|error| anyhow::anyhow!("--user: {error}"))?,
                    tenant: tenant.parse().map_err(|error| anyhow::anyhow!("--tenant: {error}"))?,
                    name,
                    email: None,
                    user_type,
                    other_emails: Vec::new(),
                    picture: None,
                };
                say(&Tokens::new(identity.secret().as_bytes()).issue_user(&user, crate::clock::now(), lifetime)?)
            }
        }
    }
}

/// A short-lived administrator token for the operator of this machine's node.
pub(super) fn administrator(data_dir: &Path) -> anyhow::Result<String> {
    let user = User {
        id: "plenary-operator".parse()?,
        tenant: "default".parse()?,
        name: Some("Operator".to_owned()),
        email: None,
        user_type: Some(ADMIN.to_owned()),
        other_emails: Vec::new(),
        picture: None,
    };
    let tokens = Tokens::new(identity::load(data_dir)?.secret().as_bytes());
    Ok(tokens.issue_user(&user, crate::clock::now(), ADMINISTRATOR_LIFETIME)?)
}

fn millis(lifetime: Duration) -> i64 {
    i64::try_from(lifetime.as_millis()).unwrap_or(i64::MAX)
}
