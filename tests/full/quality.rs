//! REST and `plenary explain` name a participant's lossy uplink, a lossy link between nodes, and an overloaded worker.

use std::process::Command;

use anyhow::{Context, Result, ensure};
use plenary_participant::{Options, Participant, Video};
use plenary_protocol::SourceName;
use plenary_tests::chaos::on_client_host;
use plenary_tests::faults::Cut;
use plenary_tests::{Cluster, Lan, say, until};
use serde_json::{Value, json};

/// The number of a host that does not exist. Its address is added to the clients' host, for one participant's media.
const LOSSY_HOST: usize = 4;

/// The summaries that mention loss on the participant's own connection, by name.
fn lossy(summaries: &Value) -> Vec<&str> {
    let has_loss = |one: &&Value| {
        let own = one["conclusion"].as_str().unwrap_or_default().split("The media of").next().unwrap_or_default();
        own.contains("link loss")
    };
    summaries.as_array().into_iter().flatten().filter(has_loss).filter_map(|one| one["name"].as_str()).collect()
}

/// Whether the summaries blame Bob's uplink.
fn blames_bob(summaries: &Value) -> bool {
    let is_blamed = |one: &Value| one["name"] == "Bob" && one["cause"] == "uplink" && one["rating"] == "poor";
    summaries.as_array().is_some_and(|all| all.iter().any(is_blamed))
}

/// Joins as soon as the node has a quorum and room, which can take a moment on a busy machine.
async fn join(options: Options) -> Result<Participant> {
    until("the node accepts a join", async || Ok(Participant::join(options.clone()).await.ok())).await
}

async fn explain_json(cluster: &Cluster, number: usize, meeting: &str) -> Result<Value> {
    Ok(serde_json::from_str(&cluster.node(number).command(&["explain", meeting, "--json"]).await?)?)
}

#[test]
fn a_lossy_uplink_is_named_and_its_history_survives_its_node() -> Result<()> {
    on_client_host("quality", 3, async |lan: &Lan| {
        let address = format!("{}/24", lan.address(LOSSY_HOST));
        ensure!(Command::new("ip").args(["addr", "add", &address, "dev", "lan0"]).status()?.success());
        let mut cluster = Cluster::start_on(lan, 3, |_| Vec::new()).await?;
        let meeting = cluster.create_live_meeting().await?;
        let options = |node, name| {
            let video = Video { bitrate: 200_000, ..Video::default() };
            Options { video, ..cluster.participant_options(node, &meeting, name) }
        };
        let bob = join(Options { local_ip: Some(lan.address(LOSSY_HOST).into()), ..options(3, "Bob") }).await?;
        let _others = [join(options(3, "Ada")).await?, join(options(2, "Cyd")).await?];
        lan.cut(&[Cut { from: LOSSY_HOST, to: 3, share: 0.15 }])?;

        let (host, path) = (cluster.host(1)?, format!("/api/meeting/{}", meeting.id));
        let list = until("all are measured, and Bob's uplink is blamed", async || {
            let list = host.get(&format!("{path}/quality")).await?.success()?["data"].take();
            let are_measured = list.as_array().context("a list")?.iter().all(|one| one["rating"] != "unknown");
            ensure!(are_measured && blames_bob(&list) && !lossy(&list).is_empty(), "{list:#}");
            Ok(Some(list))
        })
        .await?;
        ensure!(lossy(&list) == ["Bob"], "{list:#}");

        let link = format!("{}/m/{}", cluster.base_url(1), meeting.id);
        let text = cluster.node(1).command(&["explain", &link]).await?;
        say(&text);
        ensure!(text.contains("poor: Bob") && text.contains("% uplink loss from"), "{text}");
        let explained = explain_json(&cluster, 2, &meeting.id).await?;
        let summaries = &explained["meeting"]["quality"];
        ensure!(blames_bob(summaries) && lossy(summaries) == ["Bob"], "{explained:#}");
        ensure!(explained["meeting"]["relays"].as_array().is_some_and(|relays| relays.len() == 2), "{explained:#}");
        let unknown = cluster.node(1).command(&["explain", "Algebra"]).await;
        ensure!(unknown.is_err_and(|error| error.to_string().contains("contains no meeting id")));
        ensure!(cluster.node(1).command(&["explain"]).await?.contains(&meeting.id));

        cluster.kill(3);
        let history = until("Bob's node is known to be down", async || {
            let history =
                host.get(&format!("{path}/participants/{}/quality", bob.id())).await?.success()?["data"].take();
            ensure!(history["moves"][0]["reason"] == "node_down", "{:#}", history["moves"]);
            Ok(Some(history))
        })
        .await?;
        ensure!(lossy(&json!([history])) == ["Bob"], "{history:#}");

        cluster.kill(2);
        let text = until("explain says that there is no quorum", async || {
            let text = cluster.node(1).command(&["explain", &meeting.id]).await?;
            Ok(text.contains("no quorum").then_some(text))
        })
        .await?;
        say(&text);
        ensure!(text.contains("does not respond") && text.contains("% uplink loss"), "{text}");
        Ok(())
    })
}

/// The faults of links that node `number` shows in its metrics, and for the whole cluster in `doctor` and REST.
async fn bad_links(cluster: &Cluster, number: usize) -> Result<[Vec<String>; 3]> {
    let node = cluster.node(number);
    let metrics = node.rest()?.text("/metrics").await?;
    let is_fault = |line: &&str| {
        ["plenary_media_link_lossy{", "plenary_media_link_full{"].iter().any(|name| line.starts_with(name))
            && line.ends_with(" 1")
    };
    let doctor = node.admin_request(&"doctor".into()).await?;
    let findings = doctor["findings"].as_array().context("findings")?.iter();
    let findings = findings.filter(|one| one["check"] == "relays" && one["level"] != "ok");
    let operator = node.rest()?.with_token(cluster.token_with_claims("default", "root", "Root", "admin")?);
    let relays = operator.get("/api/nodes/relays").await?.success()?["data"]["relays"].take();
    let relays = relays.as_array().context("relays")?.iter().filter(|one| one["condition"] != "up");
    Ok([
        metrics.lines().filter(is_fault).map(str::to_owned).collect(),
        findings.filter_map(|one| one["summary"].as_str()).map(str::to_owned).collect(),
        relays.map(|one| format!("{} {} {}", one["from_node_id"], one["to_node_id"], one["condition"])).collect(),
    ])
}

/// Waits until no node shows a bad link.
async fn until_links_are_good(cluster: &Cluster) -> Result<()> {
    until("no link is shown as bad", async || {
        for number in 1..=3 {
            let shown = bad_links(cluster, number).await?;
            ensure!(shown.iter().all(Vec::is_empty), "node {number}: {shown:?}");
        }
        Ok(Some(()))
    })
    .await
}

#[test]
fn a_lossy_link_is_named_by_the_metrics_by_doctor_and_after_the_meeting() -> Result<()> {
    on_client_host("lossy-link", 3, async |lan: &Lan| {
        let cluster = Cluster::start_on(lan, 3, |_| Vec::new()).await?;
        let meeting = cluster.create_live_meeting().await?;
        let mut people = Vec::new();
        for (node, name) in [(1, "Ada"), (2, "Bob"), (3, "Cyd")] {
            let video = Video { bitrate: 300_000, ..Video::default() };
            people.push(join(Options { video, ..cluster.participant_options(node, &meeting, name) }).await?);
        }
        until("all six relays are measured", async || {
            let explained = explain_json(&cluster, 1, &meeting.id).await?;
            let relays = explained["meeting"]["relays"].as_array().context("relays")?;
            ensure!(relays.len() == 6 && relays.iter().all(|one| one["condition"] == "up"), "{explained:#}");
            Ok(Some(()))
        })
        .await?;
        until_links_are_good(&cluster).await?;

        lan.cut(&[Cut { from: 2, to: 3, share: 0.1 }])?;
        let [from, to] = [2, 3].map(|number| cluster.node(number).ports().node);
        let link = format!("link from node {from} to node {to}");
        for number in 1..=3 {
            until("only the lossy link is named", async || {
                let [metrics, doctor, rest] = bad_links(&cluster, number).await?;
                let series = (number == 2).then(|| format!("plenary_media_link_lossy{{peer=\"{to}\"}} 1"));
                ensure!(metrics == series.as_slice(), "node {number}: {metrics:?}");
                ensure!(matches!(&doctor[..], [one] if one.contains(&format!("{link} loses"))), "{doctor:?}");
                ensure!(rest == [format!("{from} {to} \"lossy\"")], "{rest:?}");
                Ok(Some(()))
            })
            .await?;
        }
        until("the list flags the meeting", async || {
            let list = cluster.node(1).command(&["explain"]).await?;
            ensure!(list.contains(&format!("BAD LINK: node {from} -> node {to}")), "{list}");
            Ok(Some(()))
        })
        .await?;

        cluster.host(1)?.post(&format!("/api/meeting/{}/end", meeting.id), json!({})).await?.success()?;
        lan.cut(&[])?;
        until_links_are_good(&cluster).await?;
        let text = cluster.node(1).command(&["explain", &meeting.id]).await?;
        say(&text);
        ensure!(text.contains("  ended  ") && text.contains(&format!("PROBLEM: The {link} lost")), "{text}");
        ensure!(!text.contains(&format!("link from node {to} to node {from} lost")), "{text}");
        drop(people);
        Ok(())
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn an_overloaded_worker_is_named_with_who_is_on_it() -> Result<()> {
    // With this limit, one camera is too much for a worker, and the test does not overload the machine.
    let cluster = Cluster::start_with(1, 2, "hard_limit = 1\n[storage]\narchive_seconds = 1\n").await?;
    let meeting = cluster.create_live_meeting().await?;
    // Only one person joins, because even their idle session can fill the node for good.
    // The load counts in whole percent, and a fast core needs this bitrate to stay above one.
    let video = Video { bitrate: 24_000_000, frame_rate: 60, ..Video::default() };
    let ada = join(Options { video, ..cluster.participant_options(1, &meeting, "Ada") }).await?;
    ada.publish([SourceName::Microphone, SourceName::Camera]).await;
    let (host, path) = (cluster.host(1)?, format!("/api/meeting/{}", meeting.id));
    let problem = until("the worker is named, and Ada's quality is stored", async || {
        let list = host.get(&format!("{path}/quality")).await?.success()?;
        let is_stored = list["data"][0]["totals"].is_object();
        let problem = explain_json(&cluster, 1, &meeting.id).await?["problems"][0].clone();
        Ok((is_stored && problem["kind"] == "overloaded_worker").then_some(problem))
    })
    .await?;
    say(cluster.node(1).command(&["explain", &meeting.id]).await?);
    let message = problem["message"].as_str().context("a message")?;
    ensure!(message.contains("On it: Ada."), "{message}");

    host.post(&format!("{path}/end"), json!({})).await?.success()?;
    let metrics = cluster.node(1).rest()?;
    until("the meeting is archived", async || {
        Ok(metrics.text("/metrics").await?.contains("plenary_meetings_archived 1").then_some(()))
    })
    .await?;
    let ended = explain_json(&cluster, 1, &meeting.id).await?;
    ensure!(ended["meeting"]["status"] == "ended" && ended["meeting"]["quality"][0]["totals"].is_object(), "{ended:#}");
    Ok(())
}
