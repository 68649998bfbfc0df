//! An archived class leaves two objects, however many slides and files it had.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use plenary_tests::{Cluster, Signalling, until_within};
use reqwest::Method;
use serde_json::{Value, json};

const PAGES: usize = 40;

/// The default delay before archiving, with time for a busy machine.
const DEADLINE: Duration = Duration::from_secs(90);

/// The contents of the objects on all disks, by their names.
fn objects(cluster: &Cluster) -> BTreeMap<OsString, Vec<u8>> {
    let folders = cluster.nodes().iter().flat_map(|node| fs::read_dir(node.data_dir().join("objects"))).flatten();
    let files = folders.flatten().flat_map(|folder| fs::read_dir(folder.path())).flatten().flatten();
    files.filter_map(|file| Some((file.file_name(), fs::read(file.path()).ok()?))).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_archived_class_keeps_one_object_for_its_slides_and_files() -> Result<()> {
    let cluster = Cluster::start(3).await?;
    let host = cluster.host(1)?;
    let new = json!({"meeting_name": "Algebra", "meeting_type": "instant", "features": {"whiteboard_enabled": true}});
    let meeting = host.post("/api/meeting", new).await?.success()?;
    let id = meeting["data"]["id"].as_str().context("an id")?;
    let path = format!("/api/meeting/{id}");
    let joined = host.post(&format!("{path}/join"), json!({})).await?.success()?;
    let token = joined["data"]["access_token"].as_str().context("a room token")?;
    let _present = Signalling::join(cluster.node(1).ports().http, id, token).await?;
    let deck = host.post(&format!("{path}/whiteboards"), json!({"name": "Deck", "slides": true})).await?.success()?;
    let slides = format!("{path}/whiteboards/{}/slides", deck["data"]["id"].as_str().context("an id")?);
    for page in 1..=PAGES {
        let field = |size: &str| {
            format!(
                "--edge\r\nContent-Disposition: form-data; name=\"{size}\"\r\n\r\nRIFF0000WEBPVP8 {size} {page}\r\n"
            )
        };
        let upload = host.request(Method::PUT, &format!("{slides}/{page}?pages={PAGES}&width=1600&height=900"));
        let upload = upload.header("content-type", "multipart/form-data; boundary=edge");
        upload.body(format!("{}{}--edge--\r\n", field("small"), field("large"))).send().await?.error_for_status()?;
    }
    let upload = host.request(Method::POST, &format!("{path}/files?name=grades.txt")).body("Secret grades");
    let stored: Value = upload.send().await?.error_for_status()?.json().await?;
    let file = stored["data"]["files"][0]["id"].as_str().context("an id")?;
    host.post(&format!("{path}/chat"), json!({"files": [file]})).await?.success()?;
    host.post(&format!("{path}/end"), json!({})).await?.success()?;

    let is_archived = async || {
        let archived = cluster.node(1).metric("plenary_meetings_archived").await?;
        Ok((archived == 1 && objects(&cluster).len() == 2).then_some(()))
    };
    until_within(DEADLINE, "only the archive and the pack are left", &is_archived).await?;
    let memory = cluster.node(1).metric("plenary_usage_memory_bytes").await?;
    ensure!(memory < 1_000, "the class takes {memory} bytes");
    let read = async |node: usize, path: &str| {
        let request = cluster.host(node)?.request(Method::GET, path).header("plenary-consistency", "linearizable");
        anyhow::Ok(request.send().await?.error_for_status()?.text().await?)
    };
    let file = format!("{path}/files/{file}");
    for node in 1..=3 {
        ensure!(read(node, &format!("{slides}/17?size=large")).await? == "RIFF0000WEBPVP8 large 17");
        ensure!(read(node, &file).await? == "Secret grades");
    }

    host.send(Method::DELETE, &file, None).await?.success()?;
    let has_secret = |content: &Vec<u8>| String::from_utf8_lossy(content).contains("Secret");
    let is_gone = async || Ok((!objects(&cluster).values().any(has_secret)).then_some(()));
    until_within(DEADLINE, "no disk has the deleted file", is_gone).await?;
    until_within(DEADLINE, "the class is archived again", &is_archived).await?;
    ensure!(read(2, &format!("{slides}/{PAGES}")).await? == format!("RIFF0000WEBPVP8 small {PAGES}"));
    Ok(())
}
