//! Nodes reject peers that are not members, and log the reason.

use anyhow::{Context, Result, ensure};
use plenary_tests::{
    CertificateAuthority, Cluster, Credentials, Signalling, Validity, connect, rejection_with, say, until,
};
use serde_json::json;

const CONTROL: &str = "plenary-control/1";
const MEDIA: &str = "plenary-media/1";
const JOIN: &str = "plenary-join/1";

/// The first bytes of a forwarded proposal: schema and kind.
const PROPOSE: [u8; 2] = [2, 6];

/// The number of lines in node 1's log that contain all of `words`.
fn lines(cluster: &Cluster, words: &[&str]) -> usize {
    cluster.node(1).log().lines().filter(|line| words.iter().all(|word| line.contains(word))).count()
}

/// Waits until node 1's log has more such lines than `before`.
async fn until_logged(cluster: &Cluster, case: &str, before: usize, words: &[&str]) -> Result<()> {
    until(&format!("{case}: the log says {words:?}"), async || Ok((lines(cluster, words) > before).then_some(()))).await
}

#[tokio::test(flavor = "multi_thread")]
async fn unauthorized_peers_are_rejected_with_a_logged_reason() -> Result<()> {
    let mut cluster = Cluster::start(2).await?;
    let used = cluster.node(1).command(&["cluster", "token"]).await?;
    cluster.add_with(1, &used).await?;
    let removed = cluster.node(3).ports().node;
    cluster.node(1).command(&["cluster", "remove", &removed.to_string(), "--force"]).await?;
    cluster.until_ended(3).await?;
    let data = cluster.node(1).data_dir();
    let authority = CertificateAuthority::of_cluster(&data)?;
    let other_authority = CertificateAuthority::with_new_key(&data)?;
    let other_cluster = CertificateAuthority::of_cluster(&data)?.for_cluster(&"7".repeat(32));
    let member = cluster.node(2).ports().node;
    let unknown = (2..).find(|id| *id != member && *id != removed).context("no unused id")?;

    let removed_node = || Credentials::of_node(&cluster.node(3).data_dir());
    let table = [
        ("no certificate", CONTROL, Credentials::none(), "no_certificate", "sent no certificate"),
        ("no certificate, media", MEDIA, Credentials::none(), "no_certificate", ""),
        ("self-signed certificate", CONTROL, Credentials::self_signed()?, "unknown_authority", ""),
        (
            "other authority",
            CONTROL,
            other_authority.credentials("node", member, Validity::Now)?,
            "unknown_authority",
            "",
        ),
        (
            "other authority, media",
            MEDIA,
            other_authority.credentials("node", member, Validity::Now)?,
            "unknown_authority",
            "",
        ),
        (
            "expired",
            CONTROL,
            authority.credentials("node", member, Validity::UntilYesterday)?,
            "bad_certificate",
            "expired",
        ),
        (
            "not yet valid",
            CONTROL,
            authority.credentials("node", member, Validity::FromTomorrow)?,
            "bad_certificate",
            "not valid yet",
        ),
        (
            "other cluster",
            CONTROL,
            other_cluster.credentials("node", member, Validity::Now)?,
            "bad_certificate",
            "another cluster",
        ),
        (
            "unknown role",
            CONTROL,
            authority.credentials("guest", member, Validity::Now)?,
            "bad_certificate",
            "names no node",
        ),
        (
            "joiner on a Raft request",
            CONTROL,
            authority.credentials("joiner", member, Validity::Now)?,
            "role",
            "joiner",
        ),
        ("admin on a Raft request", CONTROL, authority.credentials("admin", member, Validity::Now)?, "role", "admin"),
        ("joiner on media", MEDIA, authority.credentials("joiner", member, Validity::Now)?, "role", "joiner"),
        ("removed node", CONTROL, removed_node()?, "not_a_member", "was removed"),
        ("removed node, media", MEDIA, removed_node()?, "not_a_member", "was removed"),
        ("unused id", CONTROL, authority.credentials("node", unknown, Validity::Now)?, "not_a_member", "never joined"),
        (
            "unknown protocol",
            "plenary-control/0",
            authority.credentials("node", member, Validity::Now)?,
            "protocol",
            "",
        ),
        (
            "member that joins",
            JOIN,
            authority.credentials("node", member, Validity::Now)?,
            "protocol",
            "can't join again",
        ),
    ];
    let mut rejected = 0;
    for (case, protocol, credentials, reason, detail) in table {
        let address =
            if protocol == MEDIA { cluster.node(1).ports().media_link } else { cluster.node(1).ports().control };
        // Match only the quoted value, since the field name before it may contain colour codes.
        let reason = format!("\"{reason}\"");
        let words = ["node link refused", &reason, detail];
        let before = lines(&cluster, &words);
        let closed = rejection_with(address, protocol, credentials).await.with_context(|| case.to_owned())?;
        until_logged(&cluster, case, before, &words).await?;
        say(format!("unauthorized: {case}: {closed}"));
        rejected += 1;
    }

    rejected += bad_requests(&cluster, &authority).await?;
    rejected += bad_tokens(&cluster, used).await?;
    say(format!("rogues: {rejected} of {rejected} rejected with a reason in the log"));
    ensure!(cluster.is_running(1), "the node has ended");
    Ok(())
}

/// Sends invalid requests with valid credentials.
async fn bad_requests(cluster: &Cluster, authority: &CertificateAuthority) -> Result<usize> {
    let ports = cluster.node(1).ports();
    let member = cluster.node(2).ports().node;
    let client = connect(ports.control, CONTROL, authority.credentials("node", member, Validity::Now)?).await?;

    let words = ["request refused", "exceeds the limit"];
    let before = lines(cluster, &words);
    ensure!(client.request(u32::MAX, &PROPOSE).await.is_err(), "an oversized frame got a response");
    until_logged(cluster, "oversized frame", before, &words).await?;

    // Encodes proposal 1 by node 1 in epoch 1 at time 0: "node 1 is down in epoch 1", on behalf of nobody.
    let body = [&PROPOSE[..], &[1, 1, 1, 1, 0, 2, 1, 1, 0]].concat();
    let words = ["a member's request was refused", "sent a proposal of node 1"];
    let before = lines(cluster, &words);
    let (status, response) = client.request(u32::try_from(body.len())?, &body).await?;
    ensure!(status == 1, "a proposal in the name of another node was accepted: {response:?}");
    until_logged(cluster, "name of another node", before, &words).await?;

    let words = ["a member's request was refused", "unknown kind"];
    let before = lines(cluster, &words);
    let (status, _) = client.request(2, &[2, 99]).await?;
    ensure!(status == 1, "a request of unknown kind was accepted");
    until_logged(cluster, "unknown kind", before, &words).await?;
    Ok(3)
}

/// Tries to join the cluster with invalid tokens.
async fn bad_tokens(cluster: &Cluster, used: String) -> Result<usize> {
    let token = || async { cluster.node(1).command(&["cluster", "token"]).await };
    let expired = cluster.node(1).command(&["cluster", "token", "--minutes", "0"]).await?;
    let mut changed = token().await?;
    changed.truncate(changed.len() - 2);
    changed.push_str("AA");
    let other = Cluster::start(1).await?;
    let foreign = other.node(1).command(&["cluster", "token"]).await?;
    // Each case has the error that the joining node prints, and the words in the member's log. With a token from
    // another cluster, the joining node closes the connection itself before it sends a request.
    let table = [
        ("reused token", used, "already used", ["join request refused", "already used"]),
        ("expired token", expired, "expired at", ["join request refused", "expired"]),
        (
            "changed token",
            changed,
            "not created by this cluster",
            ["join request refused", "not created by this cluster"],
        ),
        ("another cluster's token", foreign, "the token is for another cluster", ["node link refused", "\"by_peer\""]),
    ];
    let count = table.len();
    for (number, (case, token, expected, words)) in table.into_iter().enumerate() {
        let before = lines(cluster, &words);
        let output = cluster.rejected_join(1, &format!("unauthorized-{number}"), &token).await?;
        ensure!(output.contains(expected), "{case}: {output}");
        until_logged(cluster, case, before, &words).await?;
        say(format!("unauthorized: {case}: {expected}"));
    }
    Ok(count)
}

#[tokio::test(flavor = "multi_thread")]
async fn join_tokens_of_nodes_are_invalid_for_users() -> Result<()> {
    let cluster = Cluster::start(1).await?;
    let token = cluster.node(1).command(&["token"]).await?;
    let response = cluster.node(1).rest()?.with_token(&token).get("/api/meeting").await?;
    assert_eq!((response.status.as_u16(), response.code()), (401, "INVALID_TOKEN"));
    let meeting = cluster.create_live_meeting().await?;
    let mut client = Signalling::open(cluster.node(1).ports().http).await?;
    let rejected = client.request(json!({"type": "join", "token": token, "meeting": meeting.id})).await?;
    assert_eq!(rejected["code"], "INVALID_TOKEN", "{rejected}");
    Ok(())
}
