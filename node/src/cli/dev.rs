//! `plenary dev`: runs a single node without a configuration file, and creates a meeting to try.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use ipnet::IpNet;
use plenary_api::auth::{ADMIN, Tokens, User};
use plenary_api::settings::Limits;

use super::{runtime, say};
use crate::config::{Auth, Config, Control, DEFAULT_HTTP_PORT, Http, Link, Log, Media, Streaming, Webhooks};
use crate::membership::identity;
use crate::runtime::{Node, Origin};
use crate::telemetry;
use crate::workers::driver::primary_address;

/// How long the host's link and the API key are valid.
const HOST_LIFETIME: Duration = Duration::from_hours(7 * 24);

/// Start a single node for development, and print the URL of a meeting and a link for its host.
#[derive(Debug, Args)]
pub(super) struct Dev {
    /// HTTP port; 0 picks a free one.
    #[arg(long, default_value_t = DEFAULT_HTTP_PORT)]
    port: u16,
    /// IP address for HTTP. Browsers allow camera and microphone only on localhost or over HTTPS.
    #[arg(long, default_value_t = IpAddr::V4(Ipv4Addr::LOCALHOST))]
    bind: IpAddr,
    /// Keep the data in this folder. Default: a temporary folder, deleted when the node stops.
    #[arg(long)]
    data: Option<PathBuf>,
    /// Log filter, such as `info` or `warn,plenary=debug`.
    #[arg(long, default_value = "warn,openraft=error")]
    log: String,
    /// Accept LiveKit's development key (`devkey`, `secret`) from clients on this machine.
    #[arg(long)]
    livekit: bool,
}

impl Dev {
    pub(super) fn run(self) -> anyhow::Result<()> {
        crate::prepare_process();
        let temporary = TemporaryFolder::new(self.data.is_none())?;
        let data_dir = self.data.clone().unwrap_or_else(|| temporary.folder.clone());
        let config = self.config(data_dir.clone());
        telemetry::start_logging(&config.log)?;
        runtime()?.block_on(async {
            let node = Node::start(config, Origin::InitOrResume).await?;
            let host = host()?;
            node.record_role(&host).await?;
            let meeting = node.create_live_meeting("Development meeting", host.id.clone()).await?;
            let (url, token) = (node.meeting_url(meeting), token_of(&host, &data_dir)?);
            let key = node.replace_development_key(HOST_LIFETIME).await?;
            say(&node.ready_line())?;
            // Scripts read the first URL or the last line of this output, so the host's link must go in between.
            // Otherwise all of a script's clients would join as the same user.
            say(&format!("open {url} in two browser windows"))?;
            say(&format!("to host the meeting, open {url}#token={token} in one of them"))?;
            say(
                "that link also signs you in as an administrator; click the logo before joining to reach the home page",
            )?;
            say(&format!("API key: {key}"))?;
            if self.livekit {
                let site = url.split("/m/").next().unwrap_or_default().replacen("http", "ws", 1);
                say(&format!(
                    "LiveKit's SDKs: URL {site}, key devkey, secret secret, and room {meeting} for this meeting"
                ))?;
            }
            say("guests may join; press Ctrl-C to stop")?;
            say(&url)?;
            node.run_until_signalled().await
        })
    }

    fn config(&self, data_dir: PathBuf) -> Config {
        let loopback = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 0);
        let mut media = vec![loopback];
        // Browsers on this machine may send from the address of a network card instead of loopback.
        media.extend(primary_address().map(|address| SocketAddr::new(address, 0)));
        Config {
            data_dir,
            http: Http { listen: SocketAddr::new(self.bind, self.port), ..Http::default() },
            control: Control { listen: loopback, ..Control::default() },
            media_link: Link { listen: loopback, ..Link::default() },
            media: Media { listen: media, soft_limit: 0, hard_limit: 0, ..Media::default() },
            limits: Limits::NONE,
            // Allow local webhooks, since the application under development also runs on this machine.
            webhooks: Webhooks {
                private_networks: vec![IpNet::new_assert(Ipv4Addr::LOCALHOST.into(), 8)],
                allow_http: true,
                ..Webhooks::default()
            },
            auth: Auth {
                guest_users: true,
                development_tokens: true,
                livekit_development_key: self.livekit,
                ..Auth::default()
            },
            // The browsers run on this machine too, and may leave no CPU time idle.
            streaming: Streaming { spare_cpu_percent: 0, ..Streaming::default() },
            log: Log { filter: self.log.clone(), ..Log::default() },
            ..Config::default()
        }
    }
}

/// Creates the user who hosts the meeting and administers the node.
fn host() -> anyhow::Result<User> {
    let (id, tenant, name) = ("plenary-dev".parse()?, "default".parse()?, Some("Host".to_owned()));
    Ok(User { name, user_type: Some(ADMIN.to_owned()), ..User::new(id, tenant) })
}

/// Issues the host's token with the secret in a data folder.
fn token_of(user: &User, data_dir: &Path) -> anyhow::Result<String> {
    let tokens = Tokens::new(identity::load(data_dir)?.secret().as_bytes());
    Ok(tokens.issue_development(user, crate::clock::now(), HOST_LIFETIME)?)
}

/// A temporary data folder, deleted when the process ends.
struct TemporaryFolder {
    folder: PathBuf,
    used: bool,
}

impl TemporaryFolder {
    fn new(used: bool) -> std::io::Result<Self> {
        let folder = std::env::temp_dir().join(format!("plenary-dev-{}", std::process::id()));
        if used {
            // An earlier process with the same id may have left its folder behind.
            let _ = std::fs::remove_dir_all(&folder);
            std::fs::create_dir_all(&folder)?;
        }
        Ok(Self { folder, used })
    }
}

impl Drop for TemporaryFolder {
    fn drop(&mut self) {
        if self.used {
            let _ = std::fs::remove_dir_all(&self.folder);
        }
    }
}
