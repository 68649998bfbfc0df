//! Commands that need no cluster. This test also makes `cargo test` build the binary for the package `tests`.

use std::path::Path;
use std::process::Stdio;

use anyhow::{Context, Result, bail};
use plenary_directory::model::Preset;
use regex::Regex;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::{Child, Command};

#[tokio::test]
async fn config_check_names_the_line_of_a_mistake_and_creates_nothing() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let check = async |text: &str| {
        std::fs::write(folder.path().join("plenary.toml"), text)?;
        let mut command = Command::new(env!("CARGO_BIN_EXE_plenary"));
        let output = command.args(["config", "check", "plenary.toml"]).current_dir(&folder).output().await?;
        anyhow::Ok((output.status.code(), String::from_utf8([output.stdout, output.stderr].concat())?))
    };
    assert_eq!(check("[media]\nworkers = 2\n").await?, (Some(0), "plenary.toml is valid\n".to_owned()));
    let (code, text) = check("[media]\nworkers = 200\n").await?;
    assert!(code == Some(1) && text.contains("plenary.toml, line 2: `media.workers`"), "{text}");
    let (code, text) = check("log.filter = 'plenary=loud'").await?;
    assert!(code == Some(1) && text.contains("`log.filter`"), "{text}");
    let (code, text) =
        check("[[auth.issuers]]\nissuer = 'school'\nalgorithm = 'RS256'\njwks = 'https://id.example.org/keys'").await?;
    assert!(code == Some(1) && text.contains("set `audience`"), "{text}");
    assert_eq!(std::fs::read_dir(&folder)?.count(), 1);
    Ok(())
}

/// Starts `plenary dev`, and returns it with its origin, its meeting and the host's token.
async fn start_dev(data: &Path) -> Result<(Child, [String; 3])> {
    let mut command = Command::new(env!("CARGO_BIN_EXE_plenary"));
    command.args(["dev", "--port", "0", "--data"]).arg(data).stdout(Stdio::piped()).kill_on_drop(true);
    let mut node = command.spawn()?;
    let link = Regex::new(r"(http://\S+)/m/(\w+)#token=(\S+)")?;
    let mut lines = BufReader::new(node.stdout.as_mut().context("the output is piped")?).lines();
    while let Some(line) = lines.next_line().await? {
        if let Some(found) = link.captures(&line) {
            return Ok((node, found.extract().1.map(str::to_owned)));
        }
    }
    bail!("the node stopped without printing the host's link")
}

#[tokio::test]
async fn dev_starts_again_with_a_meeting_that_follows_the_policy() -> Result<()> {
    plenary::install_crypto();
    let client = reqwest::Client::builder().no_proxy().build()?;
    for preset in [Preset::School, Preset::Confidential] {
        let folder = tempfile::tempdir()?;
        let (mut node, [origin, _, token]) = start_dev(folder.path()).await?;
        let request = client.put(format!("{origin}/api/policy")).bearer_auth(token).json(&preset.policy());
        request.send().await?.error_for_status()?;
        node.kill().await?;

        let (_node, [origin, id, token]) = start_dev(folder.path()).await?;
        let response = client.get(format!("{origin}/api/meeting/{id}")).bearer_auth(token).send().await?;
        let meeting = &response.error_for_status()?.json::<Value>().await?["data"];
        let settings = ["guests_allowed", "waiting_room_enabled", "recording_access"].map(|name| &meeting[name]);
        assert_eq!(json!(settings), json!([true, true, "hosts"]), "{preset:?}: {meeting}");
    }
    Ok(())
}
