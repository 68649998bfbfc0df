//! Sends a stream to one RTMP server.
//!
//! ffmpeg speaks RTMP, but only to a loopback port of this node. The node resolves and checks the server's address,
//! verifies its certificate, and copies the bytes. ffmpeg gets no part of the address, only [`placeholders`].

mod chunks;
pub(super) mod listener;
mod loopback;
mod placeholders;

use std::convert::Infallible;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, anyhow, bail};
use bytes::Bytes;
use futures_util::future::select_ok;
use plenary_api::features::streams::RtmpAddress;
use plenary_api::ports::peers::ByteStream;
use plenary_api::settings::ReceiverRules;
use plenary_directory::state::TargetStatus;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, copy, split};
use tokio::net::{TcpListener, TcpStream, lookup_host};
use tokio::process::{ChildStdin, ChildStdout};
use tokio::sync::broadcast;
use tokio::time::{Instant, sleep, timeout};

use self::placeholders::Placeholders;
use super::encoder::Flv;
use super::shortened;
use super::workspace::{Process, Workspace};
use crate::tls_client;

/// How long a connection may take to open, or to accept more data.
const TIMEOUT: Duration = Duration::from_secs(10);

/// RFC 8305 §5: the head start of each of a name's addresses over the next.
const ATTEMPT_DELAY: Duration = Duration::from_millis(250);

/// The delay before another attempt doubles between these bounds.
const FIRST_RETRY: Duration = Duration::from_secs(1);
const LAST_RETRY: Duration = Duration::from_secs(30);

/// Some servers refuse a key by just closing the connection, so a target is live only after this many of ffmpeg's
/// progress reports, which are half a second apart.
const REPORTS_UNTIL_LIVE: u32 = 3;

/// How long ffmpeg gets to log the server's last message.
const EXIT_TIMEOUT: Duration = Duration::from_secs(1);

/// Shorter parts of a key are not hidden, since they would match ordinary words.
const SHORTEST_SECRET: usize = 4;

const CLOSED: &str = "the server closed the connection: check the URL and the stream key";
const STALLED: &str = "the server does not respond, or the connection to it is too slow";

pub(super) struct Target {
    pub(super) address: RtmpAddress,
    pub(super) rules: ReceiverRules,
    pub(super) workspace: Workspace,
    pub(super) flv: Arc<Flv>,
}

impl Target {
    /// Connects again after each failure, until it is dropped.
    pub(super) async fn run(self, report: impl Fn(TargetStatus)) {
        let mut delay = FIRST_RETRY;
        loop {
            let began = Instant::now();
            let Err(error) = self.send(|| report(TargetStatus::Live)).await;
            let problem = shortened(&format!("{error:#}"));
            tracing::info!(server = ?self.address, problem, "an RTMP target has failed");
            metrics::counter!("plenary_stream_target_failures_total").increment(1);
            report(TargetStatus::Failed(problem));
            if began.elapsed() > LAST_RETRY {
                delay = FIRST_RETRY;
            }
            sleep(delay).await;
            delay = LAST_RETRY.min(2 * delay);
        }
    }

    /// One attempt.
    pub(super) async fn send(&self, on_live: impl Fn()) -> anyhow::Result<Infallible> {
        let server = timeout(TIMEOUT, connect(&self.address, &self.rules)).await.ok().context(STALLED)??;
        let (first, tags) = self.flv.subscribe().await;
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let (workspace, _scratch) = self.workspace.nested()?;
        let placeholders = Placeholders::new(&self.address);
        let Process { mut ffmpeg, input, output } = workspace.start(&format!(
            "-progress pipe:1 -analyzeduration 200000 -fpsprobesize 0 -threads 1 -f flv -i pipe:0 -c copy {} \
             -flvflags no_duration_filesize -f flv rtmp://{}",
            placeholders.options(),
            listener.local_addr()?
        ))?;
        let relay = async {
            let client = loopback::accept_own(listener).await.context("ffmpeg can't connect to its node")?;
            let ((mut from_client, mut to_client), (mut from_server, mut to_server)) = (split(client), split(server));
            tokio::select! {
                _ = placeholders.copy(&mut from_client, &mut to_server) => {}
                _ = copy(&mut from_server, &mut to_client) => {}
            }
            anyhow::Ok(CLOSED)
        };
        let problem = tokio::select! {
            problem = relay => problem?,
            problem = feed(input, first, tags) => problem,
            () = watch_progress(output, on_live) => CLOSED,
        };
        // It is killed if it takes longer.
        let _ = timeout(EXIT_TIMEOUT, ffmpeg.process.wait()).await;
        match ffmpeg.log().await.lines().find_map(|line| line.split_once("Server error: ")) {
            Some((_, reason)) => bail!("the server refused the stream: {}", redacted(reason, &self.address)),
            None => bail!(problem),
        }
    }
}

async fn connect(address: &RtmpAddress, rules: &ReceiverRules) -> anyhow::Result<Box<dyn ByteStream>> {
    let found =
        lookup_host((address.host.as_str(), address.port)).await.ok().context("the server's name was not found")?;
    let allowed: Vec<SocketAddr> = found.filter(|one| rules.allow(one.ip())).collect();
    if allowed.is_empty() {
        bail!("the server is in a network that is not public, and `webhooks.private_networks` does not allow it");
    }
    let attempts = allowed.into_iter().zip(0_u32..).map(|(one, number)| {
        Box::pin(async move {
            sleep(number * ATTEMPT_DELAY).await;
            TcpStream::connect(one).await
        })
    });
    let (stream, _) = select_ok(attempts).await.map_err(explained)?;
    Ok(if address.is_secure {
        Box::new(tls_client::secure(stream, &address.host).await.map_err(explained)?)
    } else {
        Box::new(stream)
    })
}

fn explained(error: io::Error) -> anyhow::Error {
    match error.get_ref().and_then(|cause| cause.downcast_ref()) {
        Some(rustls::Error::InvalidCertificate(_)) => {
            anyhow!("the server's certificate is not trusted, has expired, or is for another name")
        }
        Some(_) => anyhow!("the TLS handshake failed: check that the server offers rtmps:// on this port"),
        None => anyhow!("the server can't be reached: {}", error.kind()),
    }
}

/// Returns the problem that has ended the feed.
async fn feed(mut input: ChildStdin, mut bytes: Bytes, mut tags: broadcast::Receiver<Bytes>) -> &'static str {
    loop {
        match timeout(TIMEOUT, input.write_all(&bytes)).await {
            Ok(Ok(())) => {}
            Ok(Err(_)) => return CLOSED,
            Err(_) => return STALLED,
        }
        let Ok(tag) = tags.recv().await else { return STALLED };
        bytes = tag;
    }
}

async fn watch_progress(output: ChildStdout, on_live: impl Fn()) {
    let (mut lines, mut reports) = (BufReader::new(output).lines(), 0);
    while let Ok(Some(line)) = lines.next_line().await {
        if line == "progress=continue" {
            reports += 1;
            if reports == REPORTS_UNTIL_LIVE {
                on_live();
            }
        }
    }
}

/// A server's message without the key and the path, which it may repeat in whole or in part. ffmpeg may also have cut
/// the message within a key, so words are looked up in the secrets, and not the other way round.
fn redacted(message: &str, address: &RtmpAddress) -> String {
    let is_separator = |letter: char| !letter.is_alphanumeric();
    let is_secret =
        |word: &str| word.len() >= SHORTEST_SECRET && (address.key.contains(word) || address.app.contains(word));
    let message = message.replace(&address.key, "…");
    let words = message.split(' ').map(|word| if word.split(is_separator).any(is_secret) { "…" } else { word });
    words.collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::listener::Listener;
    use super::*;

    fn address(port: u16) -> RtmpAddress {
        let (host, app, key) = ("localhost".to_owned(), "in/t0ken".to_owned(), "ab12-cd34?sign=f00dfeed".to_owned());
        RtmpAddress { is_secure: false, host, port, app, key }
    }

    #[test]
    fn a_server_cannot_reveal_the_key_in_its_message() {
        let message = "ab12-cd34?sign=f00dfeed is unknown in /in/t0ken, as are 'ab12-cd34' and f00df";
        assert_eq!(redacted(message, &address(1)), "… is unknown in … as are … and …");
    }

    /// Also shows that this version of ffmpeg logs a server's message as expected.
    #[tokio::test]
    async fn a_refusal_that_repeats_the_key_is_shown_without_it() {
        let folder = tempfile::tempdir().unwrap();
        let workspace = Workspace { folder: folder.path().to_owned(), memory_bytes: 400_000_000 };
        let source = "-re -f lavfi -i color=s=64x64:r=30 -re -f lavfi -i anullsrc -c:v libx264 -tune zerolatency -g 10 \
                      -threads 1 -c:a aac -flush_packets 1 -flvflags no_duration_filesize -f flv pipe:1";
        let (Process { ffmpeg: _encoder, output, .. }, flv) = (workspace.start(source).unwrap(), Arc::<Flv>::default());
        let listener = Listener::bind().await.unwrap();
        let target = listener.target(workspace, Arc::clone(&flv));
        let refuse = async {
            let mut publisher = listener.accept().await.unwrap();
            let description = format!("the key {} is unknown", target.address.key);
            publisher.send_status(&[("level", "error"), ("description", &description)]).await.unwrap();
            publisher
        };
        let refused = async { tokio::join!(target.send(|| panic!("it was refused")), refuse) };
        tokio::select! {
            (Err(error), _) = refused => {
                assert_eq!(error.to_string(), "the server refused the stream: the key … is unknown");
            }
            ended = flv.forward(output) => panic!("the encoder has ended: {ended:?}"),
        }
    }

    #[tokio::test]
    async fn a_name_in_a_private_network_needs_permission() {
        let server = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let address = address(server.local_addr().unwrap().port());
        let refused = connect(&address, &ReceiverRules::default()).await.err().unwrap();
        assert!(refused.to_string().contains("`webhooks.private_networks`"), "{refused}");
        let rules = ReceiverRules { private_networks: vec!["127.0.0.1/32".parse().unwrap()], allow_http: false };
        assert!(connect(&address, &rules).await.is_ok());
    }
}
