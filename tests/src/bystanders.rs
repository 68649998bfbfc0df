//! A voice call on every node, which must not notice what happens to other meetings.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::{join_all, try_join_all};
use plenary_participant::{Histogram, Options, Participant, Report, SlotKind};
use plenary_protocol::SourceName;
use serde_json::json;
use uuid::Uuid;

use crate::{Cluster, DEADLINE, Meeting, until};

/// Starts a meeting for any number of guests. Each has another host, because a user may create only a few per minute.
pub async fn open_meeting(cluster: &Cluster, node: usize) -> Result<(Meeting, String)> {
    let token = cluster.token_with_claims("default", &Uuid::now_v7().to_string(), "Host", "teacher")?;
    let host = cluster.node(node).rest()?.with_token(&token);
    let body =
        json!({"meeting_name": "Class", "meeting_type": "instant", "guests_allowed": true, "max_participants": 10_000});
    let id = host.post("/api/meeting", body).await?.success()?["data"]["id"].as_str().context("data.id")?.to_owned();
    host.post(&format!("/api/meeting/{id}/start"), json!({})).await?.success()?;
    Ok((Meeting { id }, token))
}

/// The options of a person who only talks and listens.
#[must_use]
pub fn voice(cluster: &Cluster, node: usize, meeting: &Meeting) -> Options {
    let (microphone, options) = (vec![SourceName::Microphone], cluster.participant_options(node, meeting, "Voice"));
    Options { sources: microphone.clone(), publish: microphone, ..options.resuming() }
}

/// The id of the node that serves a person.
pub async fn node_of(person: &Participant) -> Result<u64> {
    Ok(person.report().await.joined.context("has joined")?.node)
}

/// Waits until a person has received this many more audio packets.
pub async fn hear(person: &Participant, packets: u64) -> Result<Report> {
    let count = |report: &Report| report.slots_of(SlotKind::Audio).map(|slot| slot.stats.packets).sum::<u64>();
    let before = count(&person.report().await);
    Ok(person.wait_for(|report| count(report) >= before + packets, DEADLINE).await?)
}

/// How well people have heard each other.
#[derive(Debug, Clone, Copy)]
pub struct Speech {
    /// The share of lost packets.
    pub loss: f64,
    /// The 99th percentile of the delay.
    pub delay: Duration,
    pub longest_gap: Duration,
}

impl Speech {
    /// Delays and gaps count from [`Participant::measure`].
    pub async fn of<'p>(people: impl IntoIterator<Item = &'p Participant>) -> Self {
        let reports = join_all(people.into_iter().map(Participant::report)).await;
        let (mut delays, mut missing, mut longest_gap) = (Histogram::default(), 0, Duration::ZERO);
        for slot in reports.iter().flat_map(|report| report.slots_of(SlotKind::Audio)) {
            delays.merge(&slot.stats.delays);
            (missing, longest_gap) = (missing + slot.stats.missing_packets, longest_gap.max(slot.stats.longest_gap));
        }
        Self { loss: missing as f64 / (missing + delays.total()) as f64, delay: delays.per_mille(990), longest_gap }
    }
}

/// Two people on each node, with their meeting, by the node's id.
#[derive(Debug)]
pub struct Bystanders(pub BTreeMap<u64, (Meeting, [Participant; 2])>);

impl Bystanders {
    /// Starts calls until placement has given each node one.
    pub async fn start(cluster: &Cluster) -> Result<Self> {
        let mut calls = BTreeMap::new();
        until("each node has a call", async || {
            let lacks_call = |node: &usize| !calls.contains_key(&cluster.node(*node).ports().node);
            let Some(node) = (1..=cluster.nodes().len()).find(lacks_call) else { return Ok(Some(())) };
            let (meeting, _) = open_meeting(cluster, node).await?;
            let join = || Participant::join(voice(cluster, node, &meeting));
            let people = [join().await?, join().await?];
            calls.insert(node_of(&people[0]).await?, (meeting, people));
            Ok(None)
        })
        .await?;
        let all = Self(calls);
        try_join_all(all.people().map(|person| hear(person, 10))).await?;
        join_all(all.people().map(Participant::measure)).await;
        Ok(all)
    }

    /// Everyone.
    pub fn people(&self) -> impl Iterator<Item = &Participant> {
        self.0.values().flat_map(|(_, people)| people)
    }

    /// Checks that all still hear each other. Except on a node that has failed, they must not have moved or lost speech.
    pub async fn check(&self, failed: Option<u64>) -> Result<Speech> {
        try_join_all(self.people().map(|person| hear(person, 25))).await?;
        let spared = || self.0.iter().filter(|(node, _)| Some(**node) != failed).flat_map(|(_, (_, people))| people);
        for report in join_all(spared().map(Participant::report)).await {
            ensure!(report.moves.is_empty() && report.ended.is_none(), "a bystander was hit: {:?}", report.moves);
        }
        let speech = Speech::of(spared()).await;
        ensure!(speech.loss < 0.01, "bystanders have lost speech: {speech:?}");
        Ok(speech)
    }
}
