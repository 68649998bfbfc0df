//! `plenary api` sends any request that the API description of a node contains.

use std::process::{Output, Stdio};

use anyhow::{Context, Result};
use plenary_tests::{Cluster, plenary};
use serde_json::Value;
use tokio::process::Command;

async fn run(cluster: &Cluster, arguments: &[&str]) -> Result<Output> {
    let mut command = Command::new(plenary()?);
    command.arg("api").arg("--data-dir").arg(cluster.node(1).data_dir()).args(arguments);
    command.env_remove("PLENARY_URL").stdin(Stdio::null()).kill_on_drop(true);
    Ok(command.output().await?)
}

/// The output of a successful command.
async fn output_of(cluster: &Cluster, arguments: &[&str]) -> Result<String> {
    let output = run(cluster, arguments).await?;
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?)
}

#[tokio::test(flavor = "multi_thread")]
async fn sends_described_requests_from_a_shell() -> Result<()> {
    let cluster = Cluster::start(1).await?;
    let list = output_of(&cluster, &[]).await?;
    assert!(list.contains("post meeting/{meeting_id}/start") && list.contains("Start a meeting"), "{list}");

    let name = "Ada's \"quiz\" for $HOME; `ls` \\ 5 %";
    let create = ["post", "meeting", "--meeting-name", name, "--guests-allowed"];
    let created: Value = serde_json::from_str(&output_of(&cluster, &create).await?)?;
    assert_eq!((&created["data"]["meeting_name"], &created["data"]["guests_allowed"]), (&name.into(), &true.into()));
    let id = created["data"]["id"].as_str().context("an id")?;
    let list: Value = serde_json::from_str(&output_of(&cluster, &["get", "meeting", "--q", "quiz"]).await?)?;
    assert_eq!((&list["data"][0]["id"], list["data"].as_array().map(Vec::len)), (&id.into(), Some(1)));

    // `--curl` prints a command that the shell parses into the typed values, and sends nothing.
    let line = output_of(&cluster, &[&["--curl"], &create[..]].concat()).await?;
    let output_lines = Command::new("sh").arg("-c").arg(format!("printf '%s\\n' {line}")).output().await?;
    let output_lines = String::from_utf8(output_lines.stdout)?;
    let body: Value = serde_json::from_str(output_lines.lines().find(|word| word.starts_with('{')).context("a body")?)?;
    assert_eq!((output_lines.lines().next(), &body["meeting_name"]), (Some("curl"), &name.into()), "{output_lines}");
    let list: Value = serde_json::from_str(&output_of(&cluster, &["get", "meeting"]).await?)?;
    assert_eq!(list["data"].as_array().map(Vec::len), Some(1));

    let refused = run(&cluster, &["post", &format!("meeting/{id}/chat"), "--message", "hello"]).await?;
    let error = String::from_utf8(refused.stderr)?;
    assert!(refused.status.code() == Some(1) && refused.stdout.is_empty(), "{error}");
    assert!(error.starts_with("plenary: you are not connected to this meeting"), "{error}");

    let mut anonymous = Command::new(plenary()?);
    anonymous.args(["api", "--url", &cluster.base_url(1), "get", "meeting"]).env_remove("PLENARY_TOKEN");
    let error = String::from_utf8(anonymous.output().await?.stderr)?;
    assert!(error.trim_end().ends_with("set a token with --token or PLENARY_TOKEN, or use --data-dir"), "{error}");
    Ok(())
}
