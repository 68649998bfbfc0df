//! Backups of real clusters, and their restoration after all nodes are lost.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::{Context, Result, ensure};
use parking_lot::Mutex;
use plenary_participant::{Options, Participant};
use plenary_tests::{Cluster, Meeting, Rest, Signalling, clip, files_with, plenary, say, until};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::process::Command;

/// The result of a command.
#[derive(Debug)]
struct Outcome {
    code: Option<i32>,
    out: String,
    error: String,
}

impl Outcome {
    fn json(self) -> Result<Value> {
        ensure!(self.code == Some(0), "{self:?}");
        Ok(serde_json::from_str(&self.out)?)
    }

    /// Checks the exit code, and that the error output has this text.
    fn expect(self, code: i32, text: &str) -> Result<()> {
        ensure!(self.code == Some(code) && self.error.contains(text), "expected {code} and `{text}`: {self:?}");
        Ok(())
    }
}

async fn run(arguments: &[&str]) -> Result<Outcome> {
    let output = Command::new(plenary()?).args(arguments).stdin(Stdio::null()).kill_on_drop(true).output().await?;
    let (out, error) = (String::from_utf8(output.stdout)?, String::from_utf8(output.stderr)?);
    Ok(Outcome { code: output.status.code(), out, error })
}

fn text(path: &Path) -> String {
    path.display().to_string()
}

fn config_of(cluster: &Cluster, number: usize) -> String {
    text(&cluster.node(number).folder().join("node.toml"))
}

fn lose_all_nodes(cluster: &mut Cluster) -> Result<()> {
    for number in 1..=cluster.nodes().len() {
        cluster.kill(number);
        fs::remove_dir_all(cluster.node(number).data_dir())?;
    }
    Ok(())
}

/// The files below `objects` in a data folder or a backup, without checksums and unfinished files.
fn objects_in(folder: &Path) -> Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for group in fs::read_dir(folder.join("objects"))? {
        let group = group?.path();
        if group.is_dir() {
            for file in fs::read_dir(group)? {
                found.push(file?.path());
            }
        }
    }
    found.retain(|path| path.file_name().is_some_and(|name| name.len() == 32));
    Ok(found)
}

async fn has_metric(node: &Rest, line: &str) -> Result<bool> {
    Ok(node.text("/metrics").await?.lines().any(|found| found == line))
}

/// A chat message with a file.
#[derive(Debug, Clone)]
struct Post {
    /// The paths of the message and the file in the REST API.
    message: String,
    file: String,
    text: String,
    repeats: usize,
}

impl Post {
    /// Sends `text` as a message, with a file that repeats it.
    async fn send(host: &Rest, meeting: &Meeting, text: String, repeats: usize) -> Result<Self> {
        let path = format!("/api/meeting/{}", meeting.id);
        let upload = host.request(Method::POST, &format!("{path}/files?name=notes.txt")).body(text.repeat(repeats));
        let stored: Value = upload.send().await?.json().await?;
        let file = stored["data"]["files"][0]["id"].as_str().with_context(|| format!("a file: {stored}"))?;
        let sent = host.post(&format!("{path}/chat"), json!({"message": text, "files": [file]})).await?.success()?;
        let message = format!("{path}/chat/{}", sent["data"]["id"].as_str().context("a message")?);
        Ok(Self { message, file: format!("{path}/files/{file}"), text, repeats })
    }

    async fn check(&self, host: &Rest) -> Result<()> {
        let message = host.get(&self.message).await?.success()?;
        ensure!(message["data"]["message"] == self.text, "{message} instead of {}", self.text);
        ensure!(host.text(&self.file).await? == self.text.repeat(self.repeats), "the file of {} differs", self.text);
        Ok(())
    }
}

/// A node checks only an image's signature.
const SLIDE: &str = "RIFF0000WEBPVP8 a page";

/// Adds a deck with one page, and returns the page's path.
async fn add_slide(host: &Rest, meeting: &Meeting) -> Result<String> {
    let path = format!("/api/meeting/{}/whiteboards", meeting.id);
    let deck = host.post(&path, json!({"name": "Talk", "slides": true})).await?.success()?;
    let page = format!("{path}/{}/slides/1", deck["data"]["id"].as_str().context("a deck")?);
    let parts = ["small", "large"]
        .map(|size| format!("--part\r\nContent-Disposition: form-data; name=\"{size}\"\r\n\r\n{SLIDE} {size}\r\n"));
    let upload = host.request(Method::PUT, &format!("{page}?pages=1&width=1600&height=900"));
    let upload = upload.header("content-type", "multipart/form-data; boundary=part");
    upload.body(format!("{}--part--\r\n", parts.concat())).send().await?.error_for_status()?;
    Ok(page)
}

/// Connects the host, who can then write to the chat.
async fn enter(cluster: &Cluster, number: usize, meeting: &Meeting) -> Result<Signalling> {
    let joined =
        cluster.host(number)?.post(&format!("/api/meeting/{}/join", meeting.id), json!({})).await?.success()?;
    let token = joined["data"]["access_token"].as_str().context("a room token")?;
    Signalling::join(cluster.node(number).ports().http, &meeting.id, token).await
}

/// Starts to record a participant on node 1.
async fn record(cluster: &Cluster, meeting: &Meeting) -> Result<Participant> {
    let clips = Path::new(env!("CARGO_MANIFEST_DIR")).join("browser/clips");
    let clip = Some(Arc::new(clip(&clips.join("red.ivf"), &clips.join("tone.opus"))?));
    let (host, token) = (cluster.host(1)?, cluster.user_token("ada").await?);
    let options = Options { clip, user_token: Some(token.clone()), ..cluster.participant_options(1, meeting, "Ada") };
    let participant = Participant::join(options).await?;
    let path = format!("/api/meeting/{}/recordings", meeting.id);
    host.with_token(token).post(&format!("{path}/consent"), json!({"consent": true})).await?.success()?;
    host.post(&format!("{path}/start"), json!({})).await?.success()?;
    Ok(participant)
}

/// Waits until the meeting's recording is ready, and downloads its first track.
async fn first_track(host: &Rest, meeting: &Meeting) -> Result<Vec<u8>> {
    let path = format!("/api/meeting/{}/recordings", meeting.id);
    let list = host.get(&path).await?.success()?;
    let path = format!("{path}/{}", list["data"]["recordings"][0]["id"].as_str().context("a recording")?);
    let ready = async || Ok(Some(host.get(&path).await?.success()?).filter(|one| one["data"]["status"] == "ready"));
    let recording = until("the recording can be played", ready).await?;
    let url = recording["data"]["tracks"][0]["url"].as_str().with_context(|| format!("a track: {recording}"))?;
    let download = host.request(Method::GET, url.find("/api/").map_or(url, |at| &url[at..])).send().await?;
    Ok(download.error_for_status()?.bytes().await?.to_vec())
}

#[tokio::test(flavor = "multi_thread")]
async fn everything_acknowledged_before_a_backup_survives_the_loss_of_all_nodes() -> Result<()> {
    let mut cluster = Cluster::start_with(3, 1, "[recording]\ncompose = false\n").await?;
    let folder = tempfile::tempdir()?;
    let (place, trail) = (text(&folder.path().join("backup")), text(&folder.path().join("trail.jsonl")));
    let ended = cluster.create_live_meeting().await?;
    let _present = enter(&cluster, 1, &ended).await?;
    let archived = Post::send(&cluster.host(1)?, &ended, "in an archive".to_owned(), 1).await?;
    cluster.host(1)?.post(&format!("/api/meeting/{}/end", ended.id), json!({})).await?.success()?;
    let meeting = cluster.create_live_meeting().await?;
    let ada = record(&cluster, &meeting).await?;
    let _host = enter(&cluster, 1, &meeting).await?;
    let admin = cluster.node(1).rest()?.with_token(cluster.token_with_claims("default", "root", "Root", "admin")?);
    let key = admin.post("/api/keys", json!({"name": "An application"})).await?.success()?;
    let policy = json!({"roles": [{"role": "student", "rights": []}], "engagement_scores": false}).to_string();
    let policy = admin.send(Method::PUT, "/api/policy", Some(policy)).await?.success()?;
    let invited: Value = serde_json::from_str(&cluster.node(1).command(&["init", "--json"]).await?)?;
    cluster.node(1).command(&["audit", "export", &trail]).await?;
    until("a file, an archive and a recorded part have two copies each", async || {
        let stored = cluster.nodes().iter().map(|node| Ok(objects_in(&node.data_dir())?.len()));
        let is_archived = has_metric(&admin, "plenary_meetings_archived 1").await?;
        Ok((is_archived && stored.sum::<Result<usize>>()? >= 6).then_some(()))
    })
    .await?;
    let slide = add_slide(&cluster.host(1)?, &meeting).await?;

    // Two writers add files, and a third one deletes each of its files immediately.
    let (acknowledged, count) = (Mutex::new(vec![archived]), AtomicUsize::new(0));
    let write = async |number: usize| -> Result<()> {
        let host = cluster.host(number)?;
        loop {
            let n = count.fetch_add(1, Ordering::Relaxed);
            // On a busy machine, the cluster can be without a quorum for a moment.
            let send =
                async || Post::send(&host, &meeting, format!("message {n};"), 1 + n % 4 * 10_000).await.map(Some);
            let post = until("a post is acknowledged", send).await?;
            if number == 3 {
                host.send(Method::DELETE, &post.message, None).await?;
            } else {
                acknowledged.lock().push(post);
            }
        }
    };
    let back_up = async {
        until("there is load", async || Ok((acknowledged.lock().len() >= 12).then_some(()))).await?;
        let before = acknowledged.lock().clone();
        let created = run(&["backup", &place, "--config", &config_of(&cluster, 3), "--json"]).await?.json()?;
        say(format!("{} posts before the backup, {} after it: {created}", before.len(), acknowledged.lock().len()));
        anyhow::Ok(before)
    };
    let posts = tokio::select! {
        posts = back_up => posts?,
        failed = async { tokio::try_join!(write(1), write(2), write(3)) } => return failed.map(drop),
    };
    let later = cluster.live_meeting_on(1).await?;
    drop(ada);
    lose_all_nodes(&mut cluster)?;

    run(&["backup", "verify", &place, "--json"]).await?.json()?;
    run(&["restore", &place, "--config", &config_of(&cluster, 1)]).await?.expect(0, "erasures made since")?;
    cluster.restart(1).await?;
    ensure!(cluster.node(1).command(&["cluster", "take-over"]).await?.contains("has taken over"));
    let (host, anybody) = (cluster.host(1)?, cluster.node(1).rest()?);
    for post in &posts {
        post.check(&host).await?;
    }
    for size in ["small", "large"] {
        let image = host.text(&format!("{slide}?size={size}")).await?;
        ensure!(image == format!("{SLIDE} {size}"), "the {size} image of the slide differs");
    }
    ensure!(host.get(&format!("/api/meeting/{}", later.id)).await?.status == 404, "a later meeting is there");
    let track = first_track(&host, &meeting).await?;
    let people = host.get(&format!("/api/meeting/{}/participants", meeting.id)).await?.success()?.to_string();
    ensure!(people.contains("Ada") && !people.contains("\"reconnecting\""), "{people}");
    anybody.with_token(key["data"]["key"].as_str().context("a key")?).get("/api/me").await?.success()?;
    let restored = admin.get("/api/policy").await?.success()?;
    ensure!(restored["data"]["policy"] == policy["data"]["policy"], "the policy has changed: {restored}");
    let student = anybody.with_token(cluster.token_with_claims("default", "sam", "Sam", "student")?);
    let refused = student.post("/api/meeting", json!({"meeting_name": "Mine"})).await?;
    ensure!(refused.code() == "POLICY_DENIED", "the restored policy is not enforced");
    let account =
        json!({"invitation": invited["link"], "name": "Bo", "email": "bo@example.org", "password": "correct horse"});
    anybody.post("/api/auth/accept", account).await?.success()?;
    cluster.node(1).command(&["audit", "verify"]).await?;
    cluster.node(1).command(&["audit", "verify", &trail]).await?;
    let entries = admin.get("/api/audit?action=key.create").await?.success()?;
    ensure!(entries.to_string().contains("Root"), "the audit trail can't be decrypted: {entries}");

    // Two more nodes join. When the copies have spread, the restored node is no longer needed.
    for number in [2, 3] {
        cluster.rejoin(number, 1, &[]).await?;
    }
    until("there are three voters, and every object has two copies", async || {
        let voters = cluster.node(3).status().await?["raft"]["voters"].as_array().map(Vec::len);
        let is_spread = has_metric(&anybody, "plenary_storage_lacking_copies 0").await?;
        let [first, second, third] = [1, 2, 3].map(|n| objects_in(&cluster.node(n).data_dir()).map(|all| all.len()));
        Ok((voters == Some(3) && is_spread && second? + third? >= first?).then_some(()))
    })
    .await?;
    cluster.kill(1);
    let host = cluster.host(3)?;
    for post in &posts {
        post.check(&host).await?;
    }
    ensure!(first_track(&host, &meeting).await? == track, "the recording has changed");
    until("the meeting can be joined again", async || enter(&cluster, 3, &meeting).await.map(Some)).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn encrypted_backups_are_incremental_and_their_faults_are_named() -> Result<()> {
    let mut cluster = Cluster::start(1).await?;
    let folder = tempfile::tempdir()?;
    let [place, right, wrong] = ["backup", "right", "wrong"].map(|name| folder.path().join(name));
    fs::write(&right, "correct horse\n")?;
    fs::write(&wrong, "battery staple\n")?;
    let config = config_of(&cluster, 1);
    let with_passphrase = async |command: &[&str], rest: &[&str]| {
        run(&[command, &[&text(&place), "--passphrase-file", &text(&right), "--json"], rest].concat()).await
    };
    let back_up = async || with_passphrase(&["backup"], &["--config", &config]).await;
    let verify = async || with_passphrase(&["backup", "verify"], &["--all"]).await;
    let restore = async |rest: &[&str]| with_passphrase(&["restore"], &[&["--config", &config], rest].concat()).await;

    let meeting = cluster.create_live_meeting().await?;
    let (host, _present) = (cluster.host(1)?, enter(&cluster, 1, &meeting).await?);
    let deleted = Post::send(&host, &meeting, "a secret that is deleted".to_owned(), 1).await?;
    ensure!(back_up().await?.json()?["copied"]["objects"] == 1);
    host.send(Method::DELETE, &deleted.message, None).await?.success()?;
    // This file is larger than one part of an upload.
    let large = Post::send(&host, &meeting, "a secret that is large".to_owned(), 300_000).await?;
    ensure!(back_up().await?.json()?["copied"]["objects"] == 1);
    let small = Post::send(&host, &meeting, "a secret that is small".to_owned(), 1).await?;
    let third = back_up().await?.json()?;
    ensure!(third["copied"]["objects"] == 1 && third["total"]["objects"] == 2, "{third}");

    let secret = fs::read(cluster.node(1).data_dir().join("identity/cluster.secret"))?;
    ensure!(files_with(&place, b"a secret")?.is_empty() && files_with(&place, &secret)?.is_empty());
    run(&["backup", "list", &text(&place)]).await?.expect(1, "add --passphrase-file")?;
    run(&["backup", "list", &text(&place), "--passphrase-file", &text(&wrong)])
        .await?
        .expect(1, "passphrase is wrong")?;
    ensure!(with_passphrase(&["backup", "list"], &[]).await?.json()?[2]["name"] == third["name"]);
    let pruned = with_passphrase(&["backup", "prune"], &["--keep-last", "1"]).await?.json()?;
    ensure!(pruned["kept"] == json!([third["name"]]) && objects_in(&place)?.len() == 2, "{pruned}");

    // A damaged object is named. After it is deleted, the next backup repairs all backups.
    let is_small = |path: &PathBuf| fs::metadata(path).is_ok_and(|file| file.len() < 1_000);
    let stored = objects_in(&place)?.into_iter().find(is_small).context("the small file")?;
    let mut content = fs::read(&stored)?;
    content[40] ^= 1;
    fs::write(&stored, content)?;
    verify().await?.expect(1, &format!("{} is damaged", text(&stored)))?;
    fs::remove_file(&stored)?;
    back_up().await?.json()?;
    verify().await?.json()?;

    // Now the node loses that file too.
    fs::remove_file(&stored)?;
    fs::remove_file(cluster.node(1).data_dir().join(stored.strip_prefix(&place)?))?;
    back_up().await?.expect(3, small.file.rsplit('/').next().context("an id")?)?;
    restore(&[]).await?.expect(1, "a restore overwrites nothing")?;
    lose_all_nodes(&mut cluster)?;
    back_up().await?.expect(1, "no node runs on")?;
    restore(&[]).await?.expect(1, &format!("{} is missing", text(&stored)))?;
    ensure!(!cluster.node(1).data_dir().join("identity").exists(), "a rejected backup has left a node");
    restore(&["--allow-missing"]).await?.expect(0, "were not restored")?;
    cluster.restart(1).await?;
    large.check(&cluster.host(1)?).await
}

#[tokio::test(flavor = "multi_thread")]
async fn lost_archives_are_named_and_can_be_fetched_or_given_up() -> Result<()> {
    let mut cluster = Cluster::start_with(3, 1, "[storage]\narchive_seconds = 1\n").await?;
    let (folder, host) = (tempfile::tempdir()?, cluster.host(1)?);
    let (place, meeting) = (text(folder.path()), cluster.create_live_meeting().await?);
    let (id, path) = (meeting.id.as_str(), format!("/api/meeting/{}", meeting.id));
    let (chat, _present) = (format!("{path}/chat"), enter(&cluster, 1, &meeting).await?);
    host.post(&chat, json!({"message": "minutes"})).await?.success()?;
    host.post(&format!("{path}/end"), json!({})).await?.success()?;
    until("it is archived", async || Ok(has_metric(&host, "plenary_meetings_archived 1").await?.then_some(()))).await?;
    let (configs, folders) = ([1, 2, 3].map(|n| config_of(&cluster, n)), [1, 2, 3].map(|n| cluster.node(n).data_dir()));
    let on =
        async |number: usize, command: &[&str]| run(&[command, &["--config", &configs[number - 1]]].concat()).await;
    let (holders, others): (Vec<usize>, Vec<usize>) =
        (1..=3).partition(|n| objects_in(&folders[n - 1]).is_ok_and(|all| !all.is_empty()));
    let (holder, survivor) = (holders[0], others[0]);
    let names_loss = |said: &str| said.contains("1 file or archive is lost") && said.contains(id);
    on(1, &["backup", &place]).await?.expect(0, "")?;
    on(1, &["storage", "give-up", id]).await?.expect(1, "is known to be lost")?;

    for folder in &folders {
        objects_in(folder)?.into_iter().try_for_each(fs::remove_file)?;
    }
    for command in [&["doctor"][..], &["cluster", "status"]] {
        let said = on(survivor, command).await?;
        ensure!(names_loss(&said.out), "{said:?}");
    }
    on(1, &["storage", "check"]).await?.expect(1, "can't be read")?;
    let fetched = on(holder, &["storage", "fetch", &place, "--meeting", id, "--json"]).await?.json()?;
    ensure!(fetched["fetched"].as_array().map(Vec::len) == Some(1), "{fetched}");
    let is_whole =
        async || Ok((on(survivor, &["storage", "check", "--json"]).await?.json()? == json!({})).then_some(()));
    until("both copies are recorded", is_whole).await?;
    ensure!(cluster.host(survivor)?.text(&chat).await?.contains("minutes"));

    let node = cluster.node(holder).ports().node.to_string();
    let preview = on(survivor, &["cluster", "remove", &node, "--dry-run", "--json"]).await?.json()?;
    ensure!(preview["files"]["one_copy"]["files"][0]["meeting"] == id, "{preview}");
    // The removal itself is refused, because the node is up.
    on(survivor, &["cluster", "remove", &node]).await?.expect(1, "at risk, with one copy")?;
    (1..=3).for_each(|number| cluster.kill(number));
    let said = on(survivor, &["cluster", "recover", "--yes"]).await?;
    ensure!(names_loss(&said.out), "{said:?}");
    cluster.restart(survivor).await?;
    let host = cluster.host(survivor)?;
    ensure!(host.get(&chat).await?.status == 503);
    on(survivor, &["storage", "give-up", id]).await?.expect(0, "")?;
    on(survivor, &["storage", "check"]).await?.expect(0, "")?;
    ensure!(!host.get(&chat).await?.success()?.to_string().contains("minutes"));
    let admin = host.with_token(cluster.token_with_claims("default", "root", "Root", "admin")?);
    ensure!(admin.text("/api/audit").await?.contains("meeting.give_up_archive"));
    Ok(())
}
