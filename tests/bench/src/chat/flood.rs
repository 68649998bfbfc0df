//! A client floods a node, first over its WebSocket and then over HTTP, while others exchange messages. Silent phases
//! in between show the normal variation of the results. The nodes have their default limits.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Context, Result};
use hyper::{HeaderMap, Method};
use plenary_participant::{Histogram, Ticket};
use plenary_tests::bot::{crowd, large_meeting};
use plenary_tests::{Cluster, Signalling};
use serde::Serialize;
use serde_json::{Value, json};
use tokio::task::JoinSet;

use super::delivery::{Recorder, talk};
use super::{percentiles, verdict};
use crate::http::Http;
use crate::report::print_progress;

/// The number of non-flooding people, and their total messages per second (a third of a node's limit).
const PEOPLE: usize = 30;
const RATE: u32 = 10;

/// How long each phase lasts.
const SECONDS: u32 = 15;

/// The number of requests in flight. It exceeds what a node handles concurrently, so the node is never idle.
const WINDOW: u64 = 500;

/// The requests that the client cycles through: messages, typing notices, and an action forbidden to attendees.
const REQUESTS: [(&str, &str, &str); 3] =
    [("message", "chat", r#"{"message":"spam"}"#), ("typing", "", ""), ("muting everybody", "participants/mute", "{}")];

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Flood {
    None,
    WebSocket,
    Http,
}

const PHASES: [Flood; 5] = [Flood::None, Flood::WebSocket, Flood::None, Flood::Http, Flood::None];

/// How many times the flooding client got each kind of response.
type ResponseCounts = Arc<Mutex<BTreeMap<String, u64>>>;

#[derive(Debug, Serialize)]
pub(super) struct Outcome {
    phases: Vec<Phase>,
}

#[derive(Debug, Serialize)]
struct Phase {
    flood: Flood,
    /// p50 and p99 in milliseconds for people on the same node as the client.
    beside: [f64; 2],
    /// p50 and p99 in milliseconds for people on other nodes.
    elsewhere: [f64; 2],
    told: BTreeMap<String, u64>,
}

pub(super) async fn measure(cluster: &Cluster) -> Result<Outcome> {
    let meeting = large_meeting(cluster).await?;
    let recorder = Recorder::new(cluster.nodes().len());
    let people = crowd(cluster, &meeting, "Person", PEOPLE, |node| recorder.listener(node)).await?;
    let access = Ticket::request(&cluster.participant_options(1, &meeting, "Flood")).await?;
    let client = Client { node: cluster.node(1).ports().http, meeting: meeting.id, token: access.token };
    let mut phases = Vec::new();
    for flood in PHASES {
        print_progress(format!("{PEOPLE} people write for {SECONDS} s; flood: {flood:?}"));
        let (told, mut tasks) = (ResponseCounts::default(), JoinSet::new());
        match flood {
            Flood::None => {}
            Flood::WebSocket => {
                tasks.spawn(client.clone().flood_socket(Arc::clone(&told)));
            }
            Flood::Http => {
                tasks.spawn(client.clone().flood_http(Arc::clone(&told)));
            }
        }
        talk(&people, &recorder, RATE, SECONDS).await?;
        tasks.shutdown().await;
        let times = recorder.take();
        let (first, others) = times.split_first().context("there are no nodes")?;
        let mut elsewhere = Histogram::default();
        others.iter().for_each(|times| elsewhere.merge(times));
        let told = std::mem::take(&mut *told.lock().unwrap_or_else(PoisonError::into_inner));
        phases.push(Phase { flood, beside: percentiles(first), elsewhere: percentiles(&elsewhere), told });
    }
    Ok(Outcome { phases })
}

/// The client that floods.
#[derive(Debug, Clone)]
struct Client {
    node: SocketAddr,
    meeting: String,
    token: String,
}

impl Client {
    async fn flood_socket(self, told: ResponseCounts) {
        note_end(&told, self.send_without_end(&told).await);
    }

    async fn send_without_end(&self, told: &ResponseCounts) -> Result<()> {
        let mut socket = Signalling::join(self.node, &self.meeting, &self.token).await?;
        // Start at 1, because the join was the first request.
        let (mut last, mut answered) = (1, 1);
        loop {
            while last - answered < WINDOW {
                last += 1;
                socket.send(&request(last).to_string()).await?;
            }
            let Some(text) = socket.receive().await else { return Ok(()) };
            let reply: Value = serde_json::from_str(&text)?;
            if let Some(number) = reply["re"].as_u64() {
                answered += 1;
                let (what, ..) = kind(number);
                // The code of an error, or the status of a response.
                let code =
                    [&reply["body"]["code"], &reply["code"], &reply["status"]].into_iter().find(|code| !code.is_null());
                note(told, format!("{what}: {}", code.unwrap_or_else(|| &reply["type"])));
            }
        }
    }

    async fn flood_http(self, told: ResponseCounts) {
        let (reading, sending) = (self.keep_open(), self.post_without_end(&told));
        let end = tokio::select! {
            end = reading => end,
            end = sending => end,
        };
        note_end(&told, end);
    }

    /// Keeps the client's WebSocket open, since only people with an open connection can write.
    async fn keep_open(&self) -> Result<()> {
        let mut socket = Signalling::join(self.node, &self.meeting, &self.token).await?;
        while socket.receive().await.is_some() {}
        Ok(())
    }

    async fn post_without_end(&self, told: &ResponseCounts) -> Result<()> {
        let mut http = Http::connect(self.node, HeaderMap::new()).await?;
        http.set_header("authorization", &format!("Bearer {}", self.token))?;
        for (what, path, body) in REQUESTS.into_iter().cycle().filter(|(_, path, _)| !path.is_empty()) {
            let path = format!("/api/meeting/{}/{path}", self.meeting);
            let (status, _) = http.send(Method::POST, &path, body.into()).await?;
            note(told, format!("{what}: {}", status.as_u16()));
        }
        Ok(())
    }
}

/// The kind of the request with this number.
fn kind(number: u64) -> (&'static str, &'static str, &'static str) {
    let [first, second, third] = REQUESTS;
    match number % 3 {
        0 => first,
        1 => second,
        _ => third,
    }
}

fn request(number: u64) -> Value {
    let (_, path, body) = kind(number);
    if path.is_empty() {
        return json!({"v": 1, "id": number, "type": "typing"});
    }
    json!({"v": 1, "id": number, "type": "rest", "method": "POST", "path": path, "body": body})
}

/// Records that the connection ended, either because the node closed it or because of an error.
fn note_end(told: &ResponseCounts, end: Result<()>) {
    note(told, end.map_or_else(|error| format!("disconnected: {error:#}"), |()| "disconnected".to_owned()));
}

fn note(told: &ResponseCounts, what: String) {
    *told.lock().unwrap_or_else(PoisonError::into_inner).entry(what).or_default() += 1;
}

impl Outcome {
    pub(super) fn table(&self) -> Result<String> {
        let mut out = format!(
            "\n{PEOPLE} people exchange {RATE} messages a second, while a client floods; p50 / p99 in ms\n\n\
             | flood | people on its node | people on other nodes |\n|---|---:|---:|\n"
        );
        for Phase { flood, beside, elsewhere, .. } in &self.phases {
            let words = |[p50, p99]: &[f64; 2]| format!("{p50:.1} / {p99:.1}");
            writeln!(out, "| {flood:?} | {} | {} |", words(beside), words(elsewhere))?;
        }
        for Phase { flood, told, .. } in self.phases.iter().filter(|phase| phase.flood != Flood::None) {
            writeln!(out, "\nthe client was told ({flood:?}):")?;
            told.iter().try_for_each(|(what, count)| writeln!(out, "  {count} × {what}"))?;
        }
        write!(out, "\ngoal: as soon as without a flood, {}", verdict(self.makes_no_difference()))?;
        Ok(out)
    }

    /// Whether flooding raises the p99 by no more than it varies between the phases without flooding.
    fn makes_no_difference(&self) -> bool {
        let slowest = |phase: &Phase| phase.beside[1].max(phase.elsewhere[1]);
        let (quiet, floods): (Vec<&Phase>, Vec<&Phase>) =
            self.phases.iter().partition(|phase| phase.flood == Flood::None);
        let high = quiet.iter().map(|phase| slowest(phase)).fold(0.0, f64::max);
        let low = quiet.iter().map(|phase| slowest(phase)).fold(f64::INFINITY, f64::min);
        floods.iter().all(|phase| slowest(phase) <= high + (high - low))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_difference_within_the_noise_is_none() {
        let phase = |flood, p99| Phase { flood, beside: [1.0, p99], elsewhere: [1.0, 1.0], told: BTreeMap::new() };
        let with = |p99| Outcome {
            phases: vec![phase(Flood::None, 5.0), phase(Flood::WebSocket, p99), phase(Flood::None, 7.0)],
        };
        assert!(with(4.0).makes_no_difference());
        assert!(with(8.9).makes_no_difference());
        assert!(!with(9.1).makes_no_difference());
    }
}
