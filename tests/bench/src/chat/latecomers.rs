//! Measures the requests of the web client for a participant who joins a meeting of 100 people after half an hour.

use std::fmt::Write;

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use futures_util::future::try_join_all;
use hyper::{HeaderMap, Method};
use plenary_tests::bot::{Bot, crowd, ignore_notifications, join_as_host, large_meeting};
use plenary_tests::{Cluster, Meeting, Signalling};
use serde::Serialize;
use serde_json::{Value, json};
use tokio::try_join;

use super::verdict;
use crate::clock::now;
use crate::failover::{Spread, millis};
use crate::http::Http;
use crate::report::print_progress;

/// The amount of activity in half an hour of a meeting.
const PEOPLE: usize = 100;
const MESSAGES: usize = 1000;
const POLLS: usize = 5;
const QUESTIONS: usize = 50;
const HANDS: usize = 10;

/// How many of the newest messages the web client loads initially.
const PAGE: usize = 50;

/// A message of typical length.
const WORDS: &str = "We agreed on this last time, but some of the figures have changed since then.";

/// The goals for loading time in milliseconds, and for loaded bytes.
const GOAL: (f64, usize) = (300.0, 200_000);

#[derive(Debug, Serialize)]
pub(super) struct Outcome {
    /// The measurements of the latecomers, grouped by node.
    nodes: Vec<Vec<Arrival>>,
}

/// The measurements of one latecomer.
#[derive(Debug, Serialize)]
struct Arrival {
    /// The time from the first request until everything was loaded.
    ms: f64,
    /// The received bytes, without headers.
    bytes: usize,
}

pub(super) async fn measure(cluster: &Cluster, joins: usize) -> Result<Outcome> {
    let meeting = large_meeting(cluster).await?;
    let host = join_as_host(cluster, &meeting).await?;
    let people = crowd(cluster, &meeting, "Person", PEOPLE, |_| ignore_notifications()).await?;
    fill(&host, &people).await.context("before anybody came late")?;
    print_progress(format!("{PEOPLE} people have left {MESSAGES} messages, {POLLS} polls and {QUESTIONS} questions"));
    let mut nodes = Vec::new();
    for number in 1..=cluster.nodes().len() {
        let mut arrivals = Vec::new();
        for index in 0..joins {
            let name = format!("Latecomer {number}.{index}");
            arrivals.push(arrive(cluster, &meeting, number, &name).await.with_context(|| name.clone())?);
        }
        nodes.push(arrivals);
    }
    Ok(Outcome { nodes })
}

/// Generates the activity of half an hour.
async fn fill(host: &Bot, people: &[Bot]) -> Result<()> {
    let id_of = |created: Value| created["id"].as_str().map(str::to_owned).context("there is no id");
    let writing = people.iter().map(async |person| {
        let tracks = json!([{"source": "microphone", "muted": true}, {"source": "camera"}]);
        let published = person.ask(json!({"type": "publish", "tracks": tracks})).await?;
        ensure!(published["type"] == "ok", "{person} can't publish: {published}");
        for number in 0..MESSAGES / PEOPLE {
            let said = json!({"message": format!("{number}. {WORDS}")});
            let message = id_of(person.change("POST", "chat", said).await?)?;
            if number % 2 == 0 {
                person.change("PUT", &format!("chat/{message}/reactions/👍"), Value::Null).await?;
            }
        }
        anyhow::Ok(())
    });
    try_join_all(writing).await?;
    for number in 0..POLLS {
        let options = ["Yes, at once", "Yes, but later", "No", "I don't know yet"];
        let content = json!({"question": format!("{number}. {WORDS} Do we change the plan?"), "options": options});
        let path = format!("polls/{}", id_of(host.change("POST", "polls", content).await?)?);
        let vote = format!("{path}/vote");
        let voting = people.iter().enumerate().map(async |(index, person)| {
            person.change("PUT", &vote, json!({"choices": [index % options.len()]})).await
        });
        try_join_all(voting).await?;
        // The first poll stays open.
        if number > 0 {
            host.change("PATCH", &path, json!({"status": "closed", "results_for": "everyone"})).await?;
        }
    }
    let asking = people[..QUESTIONS].iter().enumerate().map(async |(index, person)| {
        let question = json!({"text": format!("{index}. Why? {WORDS}")});
        let path = format!("questions/{}", id_of(person.change("POST", "questions", question).await?)?);
        for fan in &people[..index % 20] {
            fan.change("PUT", &format!("{path}/vote"), Value::Null).await?;
        }
        if index % 5 == 0 {
            host.change("PATCH", &path, json!({"answer": WORDS})).await?;
        }
        anyhow::Ok(())
    });
    try_join_all(asking).await?;
    for person in &people[..HANDS] {
        person.change("PUT", &format!("participants/{}/hand", person.id), Value::Null).await?;
        let reacted = person.ask(json!({"type": "react", "reaction": "👏"})).await?;
        ensure!(reacted["type"] == "ok", "{person} can't react: {reacted}");
    }
    Ok(())
}

/// Joins as the web client's meeting page does, and loads everything that the page shows.
async fn arrive(cluster: &Cluster, meeting: &Meeting, number: usize, name: &str) -> Result<Arrival> {
    let (address, path) = (cluster.node(number).ports().http, format!("/api/meeting/{}", meeting.id));
    // A browser already has a connection from loading the page.
    let mut http = Http::connect(address, HeaderMap::new()).await?;
    let began = now();
    let asking = async {
        let wish = json!({"participant_name": name}).to_string();
        let (status, access) = http.send(Method::POST, &format!("{path}/join"), wish.into()).await?;
        ensure!(status.is_success(), "join: {status}");
        anyhow::Ok(access)
    };
    let (access, mut socket) = try_join!(asking, Signalling::open(address))?;
    let token = serde_json::from_slice::<Value>(&access)?["data"]["access_token"].take();
    let joined = socket.request(json!({"type": "join", "meeting": meeting.id, "token": token})).await?;
    ensure!(joined["type"] == "joined", "join: {joined}");

    http.set_header("authorization", &format!("Bearer {}", token.as_str().unwrap_or_default()))?;
    http.set_header("plenary-at-least", &joined["revision"].to_string())?;
    let loading = async {
        let (status, chat) = http.send(Method::GET, &format!("{path}/chat?limit={PAGE}"), Bytes::new()).await?;
        ensure!(status.is_success(), "chat: {status}");
        anyhow::Ok(chat)
    };
    let (chat, pushed) = try_join!(loading, lists(&mut socket))?;
    let ms = millis(began.elapsed());

    let shown: Value = serde_json::from_slice(&chat)?;
    let count = |list: &Value| list.as_array().map_or(0, Vec::len);
    let list = |kind: &str| pushed.iter().find(|push| push["type"] == kind).map_or(0, |push| count(&push[kind]));
    let seen = [count(&shown["data"]["messages"]), list("polls"), list("questions")];
    ensure!(seen == [PAGE, POLLS, QUESTIONS], "incomplete: {seen:?} messages, polls and questions");
    ensure!(count(&joined["roster"]) > PEOPLE, "incomplete: only {} people", count(&joined["roster"]));
    let signalled: usize = pushed.iter().chain([&joined]).map(|message| message.to_string().len()).sum();
    socket.request(json!({"type": "leave"})).await?;
    Ok(Arrival { ms, bytes: access.len() + chat.len() + signalled })
}

/// Collects notifications until all polls and questions have arrived.
async fn lists(socket: &mut Signalling) -> Result<Vec<Value>> {
    let mut pushed: Vec<Value> = Vec::new();
    let is_there =
        |pushed: &[Value], kind: &str| pushed.iter().any(|push| push["type"] == kind && push["reset"] == true);
    while !(is_there(&pushed, "polls") && is_there(&pushed, "questions")) {
        pushed.push(socket.next().await?.context("the node closed the connection")?);
    }
    Ok(pushed)
}

impl Outcome {
    pub(super) fn table(&self) -> Result<String> {
        let mut out = format!(
            "\njoining {PEOPLE} people with {MESSAGES} messages, {POLLS} polls and {QUESTIONS} questions\n\n\
             | node | joins | complete after ms, p50 / p95 / maximum | received, kB |\n|---:|---:|---:|---:|\n"
        );
        for (number, arrivals) in (1..).zip(&self.nodes) {
            let times = Spread::of(&arrivals.iter().map(|arrival| arrival.ms).collect::<Vec<_>>());
            let largest = arrivals.iter().map(|arrival| arrival.bytes).max().unwrap_or_default();
            writeln!(out, "| {number} | {} | {times} | {:.0} |", arrivals.len(), largest as f64 / 1000.0)?;
        }
        let (time, size) = GOAL;
        let is_met = self.nodes.iter().flatten().all(|arrival| arrival.ms <= time && arrival.bytes <= size);
        write!(out, "\ngoal: {time} ms and {} kB for everybody, {}", size / 1000, verdict(is_met))?;
        Ok(out)
    }
}
