//! `plenary init` creates the link for the first administrator, and an account is valid on every node.

use std::process::Command;

use anyhow::{Context, Result};
use plenary_tests::{Cluster, plenary, until};
use reqwest::Method;
use serde_json::{Value, json};

#[tokio::test(flavor = "multi_thread")]
async fn an_account_is_valid_on_all_nodes_until_removed() -> Result<()> {
    let cluster = Cluster::start(3).await?;
    let invited: Value = serde_json::from_str(&cluster.node(1).command(&["init", "--json"]).await?)?;
    assert_eq!(invited["administrators"], 0);
    let link = invited["link"].as_str().context("a link")?;
    let secret = link.strip_prefix(&format!("{}/invite/#", cluster.base_url(1))).with_context(|| link.to_owned())?;

    let new = json!({"invitation": secret, "name": "Ada", "email": "ada@example.org", "password": "correct horse"});
    let account = cluster.node(2).rest()?.post("/api/auth/accept", new).await?.success()?["data"].clone();
    let token = account["token"].as_str().context("a token")?;
    let client_of = |number: usize| anyhow::Ok(cluster.node(number).rest()?.with_token(token));
    // Ask without waiting: a node that does not know the account yet delays its response until it does.
    let me = client_of(3)?.get("/api/me").await?.success()?["data"].clone();
    assert_eq!((&me["name"], &me["user_type"]), (&json!("Ada"), &json!("admin")));

    let again: Value = serde_json::from_str(&cluster.node(3).command(&["init", "--json"]).await?)?;
    assert_eq!(again["administrators"], 1);

    let path = format!("/api/accounts/{}", account["user_id"].as_str().context("an id")?);
    assert_eq!(client_of(1)?.send(Method::DELETE, &path, None).await?.code(), "CONFLICT", "the last administrator");
    let new = json!({"invitation": again["link"], "name": "Bob", "email": "bob@example.org", "password": "forgotten"});
    cluster.node(2).rest()?.post("/api/auth/accept", new).await?.success()?;
    let reset: Value =
        serde_json::from_str(&cluster.node(3).command(&["reset-link", "Bob@example.org", "--json"]).await?)?;
    let reset = json!({"token": reset["link"], "new_password": "battery staple"});
    cluster.node(1).rest()?.post("/api/auth/reset", reset).await?.success()?;

    client_of(1)?.send(Method::DELETE, &path, None).await?.success()?;
    for number in 1..=3 {
        until("the token is invalid", async || {
            Ok((client_of(number)?.get("/api/me").await?.code() == "INVALID_TOKEN").then_some(()))
        })
        .await?;
    }
    Ok(())
}

#[test]
fn init_without_a_running_node_explains_what_to_do() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let output = Command::new(plenary()?).arg("init").arg("--data-dir").arg(folder.path()).output()?;
    let words = String::from_utf8(output.stderr)?;
    assert!(!output.status.success() && output.stdout.is_empty());
    assert!(words.contains("no node runs on") && words.contains("start it with `plenary node`"), "{words}");
    Ok(())
}
