//! The meeting of another tenant: one person talks, one reads the chat, and visitors join, listen, write and leave.

use std::time::Duration;

use anyhow::{Context, Result};
use plenary_participant::{Options, Participant, SlotKind, Ticket};
use plenary_protocol::SourceName;
use plenary_tests::{Cluster, Meeting, Signalling};
use serde_json::json;

use super::NODES;

/// A visitor who hears nothing for this long gives up.
const AUDIO_DEADLINE: Duration = Duration::from_secs(20);

pub(super) struct Bystanders {
    meeting: Meeting,
    speaker: Participant,
    reader: Signalling,
    visitors: usize,
}

impl Bystanders {
    pub(super) async fn meet(cluster: &Cluster) -> Result<Self> {
        let host = cluster.node(1).rest()?.with_token(token(cluster, "speaker")?);
        let new = json!({"meeting_name": "Lecture", "meeting_type": "instant", "guests_allowed": true});
        let created = host.post("/api/meeting", new).await?.success()?;
        let meeting = Meeting { id: created["data"]["id"].as_str().context("an id")?.to_owned() };
        let mut speaking = options(cluster, 1, &meeting, "speaker")?;
        (speaking.sources, speaking.publish) = (vec![SourceName::Microphone], vec![SourceName::Microphone]);
        let speaker = Participant::join(speaking).await?;
        let ticket = Ticket::request(&options(cluster, 2, &meeting, "reader")?).await?;
        let reader = Signalling::join(cluster.node(2).ports().http, &meeting.id, &ticket.token).await?;
        Ok(Self { meeting, speaker, reader, visitors: 0 })
    }

    pub(super) async fn visit(&mut self, cluster: &Cluster) -> Result<()> {
        self.visitors += 1;
        let (node, name) = (1 + self.visitors % NODES, format!("visitor{}", self.visitors));
        let visitor =
            Participant::join(options(cluster, node, &self.meeting, &name)?.watching()).await.context("join")?;
        let speaker = self.speaker.publisher();
        visitor
            .wait_for(|report| report.frames_from(speaker, SlotKind::Audio) > 0, AUDIO_DEADLINE)
            .await
            .context("audio")?;
        let text = format!("Hello from {name}!");
        let rest = cluster.node(node).rest()?.with_token(token(cluster, &name)?);
        let path = format!("/api/meeting/{}/chat", self.meeting.id);
        rest.post(&path, json!({"message": text})).await?.success().context("chat")?;
        self.reader.until(|frame| frame.to_string().contains(&text)).await.context("reading the chat")?;
        visitor.leave().await;
        Ok(())
    }
}

fn token(cluster: &Cluster, user: &str) -> Result<String> {
    cluster.token_with_claims("other", user, user, "teacher")
}

fn options(cluster: &Cluster, node: usize, meeting: &Meeting, user: &str) -> Result<Options> {
    let mut options = cluster.participant_options(node, meeting, user);
    options.user_token = Some(token(cluster, user)?);
    Ok(options)
}
