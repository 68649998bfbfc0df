//! Sends messages at a fixed rate, and measures their delivery latency. Latency counts from when a message was due, so
//! that it includes delays in a busy client or node.

use std::fmt::Write;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use futures_util::future::try_join_all;
use plenary_participant::Histogram;
use plenary_tests::bot::{Bot, Listener, crowd, large_meeting};
use plenary_tests::{Cluster, until};
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::time::{sleep, sleep_until};

use super::{percentiles, verdict};
use crate::clock::now;
use crate::host::{Load, Watch, cpu_nanos};
use crate::report::print_progress;

/// How long the idle nodes are measured before the first message.
const REST: Duration = Duration::from_secs(5);

/// The delay before the first message is due.
const HEAD_START: Duration = Duration::from_millis(100);

/// The goal for the 99th percentile, in milliseconds.
const GOAL_MS: f64 = 200.0;

/// The text after the timestamp in each message, which gives it a typical length.
const WORDS: &str = "I'd say we look at that again next week.";

/// Records the delivery latencies for the people on each node.
pub(super) struct Recorder {
    epoch: Instant,
    nodes: Vec<Mutex<Histogram>>,
}

/// The only field that is parsed from a chat notification.
#[derive(Deserialize)]
struct MessageNotification<'t> {
    message: &'t str,
}

impl Recorder {
    pub(super) fn new(nodes: usize) -> Arc<Self> {
        Arc::new(Self { epoch: now(), nodes: (0..nodes).map(|_| Mutex::default()).collect() })
    }

    /// Creates the listener for a bot on `node`, counted from 1.
    pub(super) fn listener(self: &Arc<Self>, node: usize) -> Listener {
        let recorder = Arc::clone(self);
        Arc::new(move |kind: &str, text: &str| {
            if let Some(due) = due(kind, text) {
                let time = now().saturating_duration_since(recorder.epoch + due);
                lock(&recorder.nodes[node - 1]).record(time);
            }
        })
    }

    /// The latencies on each node since the last call.
    pub(super) fn take(&self) -> Vec<Histogram> {
        self.nodes.iter().map(|times| std::mem::take(&mut *lock(times))).collect()
    }

    fn total(&self) -> u64 {
        self.nodes.iter().map(|times| lock(times).total()).sum()
    }

    fn text(&self, due: Instant) -> String {
        format!("due {}: {WORDS}", due.saturating_duration_since(self.epoch).as_micros())
    }
}

/// Parses a message's scheduled send time, relative to the recorder's epoch. `None` if it has none.
fn due(kind: &str, text: &str) -> Option<Duration> {
    if kind != "message" {
        return None;
    }
    let MessageNotification { message } = serde_json::from_str(text).ok()?;
    let (micros, _) = message.strip_prefix("due ")?.split_once(':')?;
    micros.parse().ok().map(Duration::from_micros)
}

fn lock(times: &Mutex<Histogram>) -> MutexGuard<'_, Histogram> {
    times.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Sends `rate` messages per second in total, from each bot in turn, and waits until all are delivered. Returns the
/// number of messages.
pub(super) async fn talk(bots: &[Bot], recorder: &Recorder, rate: u32, seconds: u32) -> Result<u32> {
    let (first, count) = (now() + HEAD_START, rate * seconds);
    let writing = (0..count).zip(bots.iter().cycle()).map(async |(number, bot)| {
        let due = first + Duration::from_secs(1) * number / rate;
        sleep_until(due.into()).await;
        let body = json!({"message": recorder.text(due)});
        let reply = bot.ask(json!({"type": "rest", "method": "POST", "path": "chat", "body": body})).await?;
        ensure!(reply["status"] == 201, "{bot} can't write: {reply}");
        anyhow::Ok(())
    });
    try_join_all(writing).await?;
    let expected = u64::from(count) * bots.len() as u64;
    until("everybody has all messages", async || Ok((recorder.total() >= expected).then_some(()))).await?;
    Ok(count)
}

/// The result for the large room.
#[derive(Debug, Serialize)]
pub(super) struct Outcome {
    people: usize,
    rate: u32,
    messages: u32,
    nodes: Vec<Row>,
    /// The median latency across all nodes, in milliseconds.
    p50_ms: f64,
    p99_ms: f64,
    /// The CPU load of other processes during the measurement.
    load: Load,
}

#[derive(Debug, Serialize)]
struct Row {
    /// The messages that people on this node received.
    delivered: u64,
    p50_ms: f64,
    p99_ms: f64,
    /// The CPU time per delivered message in µs, minus the node's idle load.
    micros: f64,
    /// The node's idle load, in percent of a core.
    idle: f64,
}

pub(super) async fn measure(cluster: &Cluster, people: usize, rate: u32, seconds: u32) -> Result<Outcome> {
    let meeting = large_meeting(cluster).await?;
    let recorder = Recorder::new(cluster.nodes().len());
    let bots = crowd(cluster, &meeting, "Person", people, |node| recorder.listener(node)).await?;
    print_progress(format!("{people} people are in the room; they write for {seconds} s"));
    let used = || cluster.nodes().iter().map(|node| cpu_nanos(node.pid()?)).collect::<Result<Vec<u64>>>();
    let before = used()?;
    sleep(REST).await;
    let (idle, began) = (used()?, now());
    let pids = cluster.nodes().iter().map(plenary_tests::Node::pid).collect::<Result<Vec<u32>>>()?;
    let watch = Watch::begin(pids)?;
    let messages = talk(&bots, &recorder, rate, seconds).await?;
    let (busy, took, load) = (used()?, began.elapsed().as_secs_f64(), watch.end()?);
    let mut all = Histogram::default();
    let mut nodes = Vec::new();
    for (index, times) in recorder.take().iter().enumerate() {
        all.merge(times);
        let [p50_ms, p99_ms] = percentiles(times);
        let idle_rate = idle[index].saturating_sub(before[index]) as f64 / REST.as_secs_f64();
        let for_messages = busy[index].saturating_sub(idle[index]) as f64 - idle_rate * took;
        let micros = for_messages / 1000.0 / times.total() as f64;
        nodes.push(Row { delivered: times.total(), p50_ms, p99_ms, micros, idle: idle_rate / 1e7 });
    }
    let [p50_ms, p99_ms] = percentiles(&all);
    Ok(Outcome { people, rate, messages, nodes, p50_ms, p99_ms, load })
}

impl Outcome {
    pub(super) fn table(&self) -> Result<String> {
        let Self { people, rate, messages, nodes, p50_ms, p99_ms, load } = self;
        let mut out = format!("\n{people} people in a room, {rate} messages a second, {messages} together\n\n");
        out += "| node | delivered | p50, ms | p99, ms | CPU time for each, µs | idle load |\n";
        out += "|---:|---:|---:|---:|---:|---:|\n";
        for (number, Row { delivered, p50_ms, p99_ms, micros, idle }) in (1..).zip(nodes) {
            writeln!(
                out,
                "| {number} | {delivered} | {p50_ms:.1} | {p99_ms:.1} | {micros:.1} | {idle:.1} % of a core |"
            )?;
        }
        writeln!(out, "\nall nodes: p50 {p50_ms:.1} ms, p99 {p99_ms:.1} ms")?;
        writeln!(out, "goal: p99 at most {GOAL_MS} ms, {}", verdict(*p99_ms <= GOAL_MS))?;
        write!(out, "other processes used {:.0} % of the CPUs", load.foreign * 100.0)?;
        Ok(out)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_out_when_a_message_was_due() {
        let recorder = Recorder::new(1);
        let text = |message: String| json!({"v": 1, "seq": 4, "type": "message", "message": message}).to_string();
        let sent = text(recorder.text(recorder.epoch + Duration::from_millis(70)));
        assert_eq!(due("message", &sent), Some(Duration::from_millis(70)));
        assert_eq!(due("message_changed", &sent), None);
        assert_eq!(due("message", &text("a \"quoted\" one".to_owned())), None);
    }
}
