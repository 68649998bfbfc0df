//! The audit trail keeps every entry of more people than release 0.5.0 had room for.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use plenary_directory::state::AUDIT_TRAIL;
use plenary_tests::{Cluster, DEFAULTS, Rest, say, until};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::time::{MissedTickBehavior, interval};

const CLASS_SIZE: usize = 40;

/// Just over 20,000 students.
const CLASSES: usize = 502;

/// These students never connect, so each takes one of the node's 2,000 places for ten seconds. At this rate, they fit.
const CLASS_INTERVAL: Duration = Duration::from_millis(300);

fn user(cluster: &Cluster, rest: &Rest, name: &str, user_type: &str) -> Result<Rest> {
    Ok(rest.with_token(cluster.token_with_claims("default", name, name, user_type)?))
}

/// Each student joins once. In the last class, they also leave, which made their joins the first to be evicted.
async fn hold_class(cluster: &Cluster, rest: &Rest, class: usize) -> Result<()> {
    let host = user(cluster, rest, &format!("teacher-{class}"), "teacher")?;
    let new = json!({"meeting_name": "Algebra", "meeting_type": "instant"});
    let created = host.post("/api/meeting", new).await?.success()?;
    let path = &format!("/api/meeting/{}", created["data"]["id"].as_str().context("an id")?);
    host.post(&format!("{path}/start"), json!({})).await?.success()?;
    let attend = async |seat: usize| -> Result<()> {
        let student = user(cluster, rest, &format!("student-{class}-{seat}"), "student")?;
        student.post(&format!("{path}/join"), json!({})).await?.success()?;
        if class == CLASSES - 1 {
            student.post(&format!("{path}/leave"), json!({})).await?.success()?;
        }
        Ok(())
    };
    try_join_all((0..CLASS_SIZE).map(attend)).await?;
    host.post(&format!("{path}/end"), json!({})).await?.success().map(drop)
}

/// The number of listed joins. A refusal is an error.
async fn count_joins(admin: &Rest) -> Result<usize> {
    let (mut count, mut cursor) = (0, String::new());
    loop {
        let page = admin.get(&format!("/api/audit?action=meeting.join&limit=1000{cursor}")).await?.success()?;
        count += page["data"].as_array().context("a list")?.len();
        let Some(next) = page["next_cursor"].as_str() else { return Ok(count) };
        cursor = format!("&cursor={next}");
    }
}

/// The full archives of the trail, oldest first. Those of meetings are far smaller.
fn archives(cluster: &Cluster) -> Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for group in fs::read_dir(cluster.node(1).data_dir().join("objects"))? {
        for file in fs::read_dir(group?.path()).into_iter().flatten() {
            let file = file?;
            found.extend(file.metadata().is_ok_and(|file| file.len() > 500_000).then(|| file.path()));
        }
    }
    found.sort_by(|one, other| one.file_name().cmp(&other.file_name()));
    Ok(found)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_joins_of_20000_people_stay_verifiable_and_erasable() -> Result<()> {
    let mut cluster = Cluster::start_with(1, 1, DEFAULTS).await?;
    let rest = cluster.node(1).rest()?;
    let mut starts = interval(CLASS_INTERVAL);
    starts.set_missed_tick_behavior(MissedTickBehavior::Delay);
    for class in 0..CLASSES {
        starts.tick().await;
        hold_class(&cluster, &rest, class).await?;
    }
    until("the old entries are archived", async || {
        let (resident, archives) = ("plenary_audit_resident_entries", "plenary_audit_archives");
        let node = cluster.node(1);
        Ok((node.metric(resident).await? <= 10_000 && node.metric(archives).await? >= 3).then_some(()))
    })
    .await?;
    let admin = user(&cluster, &rest, "root", "admin")?;
    ensure!(count_joins(&admin).await? == CLASSES * CLASS_SIZE);

    let export = admin.get("/api/people/student-0-0/export").await?.success()?;
    let join = &export["data"]["actions"][0];
    ensure!(join["action"] == "meeting.join" && join["name"] == "student-0-0", "{export}");
    let listed = format!("/api/audit?limit=1&cursor={}", join["sequence"].as_u64().context("a number")? + 1);
    admin.send(Method::DELETE, "/api/people/student-0-0", None).await?.success()?;
    until("the archived entry names nobody", async || {
        let entry: Value = admin.get(&listed).await?.success()?["data"][0].take();
        Ok((entry["forgotten"] == true && entry["name"].is_null()).then_some(()))
    })
    .await?;

    let folder = tempfile::tempdir()?;
    let [file, backup] = ["trail.jsonl", "backup"].map(|name| folder.path().join(name).display().to_string());
    let exported = cluster.node(1).command(&["audit", "export", &file]).await?;
    say(&exported);
    ensure!(fs::read_to_string(&file)?.matches(r#""action":"meeting.join""#).count() == CLASSES * CLASS_SIZE);
    ensure!(cluster.node(1).command(&["audit", "verify", &file]).await? == exported);
    cluster.node(1).command(&["backup", &backup]).await?;
    cluster.kill(1);
    fs::remove_dir_all(cluster.node(1).data_dir())?;
    let config = cluster.node(1).folder().join("node.toml").display().to_string();
    cluster.node(1).command(&["restore", &backup, "--config", &config]).await?;
    cluster.restart(1).await?;
    ensure!(cluster.node(1).command(&["audit", "verify"]).await? == exported);

    let (node, archives) = (cluster.node(1), archives(&cluster)?);
    say(format!("a full archive has {} bytes", fs::metadata(&archives[1])?.len()));
    fs::remove_file(&archives[1])?;
    let refused = node.command(&["audit", "verify"]).await.err().context("a missing archive was not noticed")?;
    ensure!(refused.to_string().contains("of the audit trail can't be read"), "{refused}");
    let admin = user(&cluster, &node.rest()?, "root", "admin")?;
    ensure!(count_joins(&admin).await.is_err_and(|error| error.to_string().contains("STORAGE_UNAVAILABLE")));
    node.command(&["storage", "give-up", &AUDIT_TRAIL.to_string()]).await?;
    let exported = node.command(&["audit", "export", &file]).await?;
    ensure!(exported.contains("are missing: the operator has given up"), "{exported}");
    node.command(&["audit", "verify", &file]).await?;
    ensure!(admin.text("/api/audit?limit=1").await?.contains("cluster.give_up_audit"));
    Ok(())
}
