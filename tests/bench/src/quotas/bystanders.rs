//! The meeting of another tenant: one person talks, one reads the chat, and visitors join, listen, write and leave.

use std::fmt::{self, Display};
use std::time::Duration;

use anyhow::{Context, Result};
use plenary_participant::{Options, Participant, SlotKind, Ticket};
use plenary_protocol::SourceName;
use plenary_tests::{Cluster, Meeting, Signalling};
use serde::Serialize;
use serde_json::json;
use tokio::time::{Instant, MissedTickBehavior, interval};

use super::NODES;
use crate::report::median;

const VISIT_INTERVAL: Duration = Duration::from_secs(2);

/// A visitor who hears nothing for this long gives up.
const AUDIO_DEADLINE: Duration = Duration::from_secs(20);

pub(super) struct Bystanders {
    meeting: Meeting,
    speaker: Participant,
    reader: Signalling,
    visitors: usize,
}

/// The times of the visits in milliseconds, and the reasons of those that failed.
#[derive(Debug, Default, Serialize)]
pub(super) struct Visits {
    until_audio: Vec<f64>,
    chat: Vec<f64>,
    pub(super) failures: Vec<String>,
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

    pub(super) async fn visit_until(&mut self, cluster: &Cluster, end: Instant) -> Visits {
        let (mut visits, mut ticks) = (Visits::default(), interval(VISIT_INTERVAL));
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        while ticks.tick().await < end {
            if let Err(error) = self.visit(cluster, &mut visits).await {
                visits.failures.push(format!("{error:#}"));
            }
        }
        visits
    }

    async fn visit(&mut self, cluster: &Cluster, visits: &mut Visits) -> Result<()> {
        self.visitors += 1;
        let (node, name, start) = (1 + self.visitors % NODES, format!("visitor{}", self.visitors), Instant::now());
        let visitor =
            Participant::join(options(cluster, node, &self.meeting, &name)?.watching()).await.context("join")?;
        let speaker = self.speaker.publisher();
        visitor
            .wait_for(|report| report.frames_from(speaker, SlotKind::Audio) > 0, AUDIO_DEADLINE)
            .await
            .context("audio")?;
        let (heard, text) = (Instant::now(), format!("Hello from {name}!"));
        let rest = cluster.node(node).rest()?.with_token(token(cluster, &name)?);
        let path = format!("/api/meeting/{}/chat", self.meeting.id);
        rest.post(&path, json!({"message": text})).await?.success().context("chat")?;
        self.reader.until(|frame| frame.to_string().contains(&text)).await.context("reading the chat")?;
        visits.until_audio.push((heard - start).as_secs_f64() * 1000.0);
        visits.chat.push(heard.elapsed().as_secs_f64() * 1000.0);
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

/// The cells of a table row.
impl Display for Visits {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [audio, chat] = [&self.until_audio, &self.chat].map(|times| {
            let longest = times.iter().copied().fold(0.0, f64::max);
            format!("{:.0}, {longest:.0}", median(times.clone()).unwrap_or(0.0))
        });
        write!(f, "{} | {} | {audio} | {chat}", self.chat.len() + self.failures.len(), self.failures.len())
    }
}
