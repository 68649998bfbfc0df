//! After a person was erased, no node has any of their data on disk, and the audit trail is still valid.

use std::fs;

use anyhow::{Context, Result, ensure};
use plenary_api::auth::Keyring;
use plenary_directory::model::SubjectId;
use plenary_participant::{Options, Participant};
use plenary_tests::{Cluster, Rest, files_with, say, until};
use reqwest::Method;
use serde_json::{Value, json};

/// A marker that only occurs in this person's name and messages.
const MARKER: &str = "zyxomma-7f3a9c";

/// Reads the keyring of a node when it is not being written.
async fn keyring(cluster: &Cluster, number: usize) -> Result<Vec<u8>> {
    let path = cluster.node(number).data_dir().join("identity/subjects.keys");
    until("the keyring file is complete", async || {
        let bytes = fs::read(&path)?;
        Ok(Keyring::from_bytes(&bytes).is_ok().then_some(bytes))
    })
    .await
}

/// The seeds of the persons' keys in a keyring file: 8 bytes of header, then 9 bytes before each seed.
fn seeds(keyring: &[u8]) -> impl Iterator<Item = &[u8]> {
    keyring[8..].chunks(9 + 32).map(|entry| &entry[9..])
}

/// The person and the encrypted details of the last audit entry with this action.
async fn last_encrypted_details(cluster: &Cluster, action: &str) -> Result<(SubjectId, String)> {
    let trail = cluster.node(2).admin_request(&json!({"audit": {"from": 0, "most": 1000}})).await?;
    let entry = trail.as_array().context("not a list")?.iter().rfind(|entry| entry["action"] == action);
    let entry = entry.with_context(|| format!("no audit entry with {action}"))?;
    let subject = SubjectId::new(entry["subject"].as_u64().context("no subject")?);
    Ok((subject, entry["sealed"].as_str().context("no encrypted details")?.to_owned()))
}

/// A user creates a meeting, joins it, and sends a message with a file. Returns the user and the meeting's id.
async fn use_service(cluster: &Cluster, name: &str) -> Result<(Rest, String)> {
    let token = cluster.token_with_claims("default", name, &format!("{name} Smith"), "teacher")?;
    let user = cluster.node(2).rest()?.with_token(&token);
    let new = json!({"meeting_name": "Hers", "participants": ["bob"]});
    let id = user.post("/api/meeting", new).await?.success()?["data"]["id"].as_str().context("an id")?.to_owned();
    user.post(&format!("/api/meeting/{id}/start"), json!({})).await?.success()?;
    let mut options = Options::new(cluster.base_url(2), &id, name).watching();
    options.user_token = Some(token);
    let participant = Participant::join(options).await?;
    let files = format!("/api/meeting/{id}/files?name={name}.json");
    let stored = user.post(&files, json!({"written by": name})).await?.success()?;
    let message = json!({"message": format!("{name} was here"), "files": [stored["data"]["files"][0]["id"]]});
    user.post(&format!("/api/meeting/{id}/chat"), message).await?.success()?;
    participant.leave().await;
    Ok((user, id))
}

#[tokio::test(flavor = "multi_thread")]
async fn no_disk_has_data_of_an_erased_person() -> Result<()> {
    let cluster = Cluster::start_with(3, 1, "[storage]\narchive_seconds = 0\n").await?;
    let (other, _) = use_service(&cluster, "somebody-else").await?;
    // The person has one live and one archived meeting.
    use_service(&cluster, MARKER).await?;
    let (user, ended) = use_service(&cluster, MARKER).await?;
    user.post(&format!("/api/meeting/{ended}/end"), json!({})).await?.success()?;
    until("the meeting is archived", async || {
        Ok(user.text("/metrics").await?.contains("\nplenary_meetings_archived 1\n").then_some(()))
    })
    .await?;
    let admin = cluster.node(1).command(&["token", "user", "--user", "root", "--type", "admin"]).await?;
    let admin = cluster.node(3).rest()?.with_token(admin);

    let known: Value = user.get("/api/me/export").await?.success()?["data"].clone();
    ensure!(known["messages"].as_array().is_some_and(|messages| messages.len() == 2), "{known}");
    let trail = admin.get(&format!("/api/audit?user_id={MARKER}")).await?.success()?;
    ensure!(trail["data"].as_array().is_some_and(|trail| trail.len() >= 3), "{trail}");
    let (subject, last_encrypted_details) = last_encrypted_details(&cluster, "meeting.start").await?;
    let keyring_before = keyring(&cluster, 1).await?;
    let text = Keyring::from_bytes(&keyring_before)?
        .open(subject, &last_encrypted_details)
        .context("the details can't be decrypted")?;
    ensure!(text.contains(MARKER), "{text}");
    // The first erasure makes every node take a snapshot, which still contains the other people's data.
    other.send(Method::DELETE, "/api/me", None).await?.success()?;
    for number in 1..=3 {
        let folder = cluster.node(number).folder();
        until("the marker is on every disk", async || {
            let marked = files_with(folder, MARKER.as_bytes())?;
            let in_snapshot = marked.iter().any(|path| path.extension().is_some_and(|extension| extension == "snap"));
            Ok((in_snapshot && keyring(&cluster, number).await? != keyring_before).then_some(()))
        })
        .await?;
    }
    let before = keyring(&cluster, 1).await?;

    user.send(Method::DELETE, "/api/me", None).await?.success()?;
    for number in 1..=3 {
        let folder = cluster.node(number).folder();
        let mut remaining = Vec::new();
        let erased = until("no data of the person is left", async || {
            let now = keyring(&cluster, number).await?;
            let Some(key) = seeds(&before).find(|seed| seeds(&now).all(|other| other != *seed)) else {
                return Ok(None);
            };
            remaining = [files_with(folder, MARKER.as_bytes())?, files_with(folder, key)?].concat();
            Ok(remaining.is_empty().then_some(()))
        });
        let erased = erased.await;
        erased.with_context(|| format!("node {number} still has {remaining:?}"))?;
        ensure!(
            Keyring::from_bytes(&keyring(&cluster, number).await?)?.open(subject, &last_encrypted_details).is_none(),
            "the key still exists"
        );
    }

    say(cluster.node(2).command(&["audit", "verify"]).await?);
    let trail = admin.get("/api/audit?action=person.forget").await?.success()?["data"].clone();
    ensure!(trail[0]["forgotten"] == true && trail[0]["user_id"].is_null(), "{trail}");
    for node in cluster.nodes() {
        let remaining = files_with(node.folder(), MARKER.as_bytes())?;
        ensure!(remaining.is_empty(), "the data came back: {remaining:?}");
    }
    let answer = user.get("/api/me/export").await?.success()?;
    ensure!(answer["data"]["participations"] == json!([]), "{answer}");
    Ok(())
}
