//! What the first start of a node prints leads to an administrator.

use std::path::Path;
use std::process::Stdio;

use anyhow::{Context, Result};
use plenary_tests::{DEADLINE, Rest, plenary};
use serde_json::json;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::{Child, Command};
use tokio::time::timeout;

/// Runs a command line that ends in a data folder, and returns its output up to the line that starts with `last`.
async fn start(arguments: &str, folder: &Path, last: &str) -> Result<(Child, String)> {
    let mut command = Command::new(plenary()?);
    command.args(arguments.split(' ')).arg(folder).stdout(Stdio::piped()).kill_on_drop(true);
    for port in ["HTTP", "CONTROL", "MEDIA_LINK", "MEDIA"] {
        command.env(format!("PLENARY__{port}__LISTEN"), "127.0.0.1:0");
    }
    let mut node = command.spawn()?;
    let mut lines = BufReader::new(node.stdout.take().context("stdout")?).lines();
    let mut output = String::new();
    while !output.lines().any(|line| line.starts_with(last)) {
        output += &timeout(DEADLINE, lines.next_line()).await??.with_context(|| format!("the node ended: {output}"))?;
        output.push('\n');
    }
    Ok((node, output))
}

fn client(output: &str, token: &str) -> Result<Rest> {
    let address = output.split_whitespace().find_map(|word| word.strip_prefix("http=")).context("an HTTP address")?;
    Ok(Rest::new(address.parse()?)?.with_token(token))
}

#[tokio::test(flavor = "multi_thread")]
async fn the_host_link_administers_a_development_node_and_no_other() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let develop = async || start("dev --port 0 --data", folder.path(), "http://").await;
    let (mut node, output) = develop().await?;
    let links: Vec<&str> = output.split_whitespace().filter(|word| word.starts_with("http://")).collect();
    let (link, token) = links[1].split_once("#token=").context("the second link is for the host")?;
    assert_eq!((links[0], output.lines().last()), (link, Some(link)), "scripts read the first link or the last line");
    let (_, meeting) = link.split_once("/m/").context("a meeting")?;
    let host = client(&output, token)?;
    host.post(&format!("/api/meeting/{meeting}/pause"), json!({})).await?.success()?;
    host.get("/api/webhooks").await?.success()?;
    node.kill().await?;

    let (mut node, output) = start("node --data-dir", folder.path(), "ready").await?;
    assert_eq!(client(&output, token)?.get("/api/me").await?.code(), "INVALID_TOKEN");
    node.kill().await?;

    let (mut node, output) = develop().await?;
    client(&output, token)?.get("/api/webhooks").await?.success()?;
    Ok(node.kill().await?)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_cluster_without_a_domain_prints_the_command_for_its_first_administrator() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let data = folder.path().join("Ada's data");
    let (mut node, output) = start("node --init --data-dir", &data, "to create the first administrator").await?;
    let (_, arguments) = output.split_once("run: plenary ").context("a command")?;
    let invited = Command::new("sh").arg("-c").arg(format!("\"$0\" {arguments}")).arg(plenary()?).output().await?;
    assert!(invited.status.success() && String::from_utf8_lossy(&invited.stdout).contains("/invite"), "{invited:?}");
    Ok(node.kill().await?)
}
