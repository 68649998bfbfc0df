//! The audience of a lecture or a webinar (`tests/browser/lib/hall.mjs`): people named "Student 0" and so on. The last
//! ones receive media. The others only signal, from many addresses, and download the slides.
//!
//! The program reads one command per line, and prints one line of JSON for each:
//!
//! ```text
//!   report              who is present and who waits, and what the receivers have received
//!   observed            what those who only signal have received
//!   send {"from":0,"to":30,"spread_ms":0,"requests":[…]}
//!                       each of these people sends one of the signalling requests, which are dealt out in turn.
//!                       Prints the outcomes once all are answered: {"ok":30}
//! ```
//!
//! At the end of its input, all disconnect without leaving.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use futures_util::future::try_join_all;
use plenary_participant::{JoinError, Options, Participant, Report, RestError, SlotKind};
use plenary_protocol::{ErrorCode, Interest, PoolSize, Request, VideoInterest};
use plenary_tests::bot::address;
use plenary_tests::student::{Part, Students, student_name};
use plenary_tests::{RETRY_AFTER, say};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, BufReader, stdin};
use tokio::task::JoinSet;
use tokio::time::sleep;

/// How long a receiver may take to join, including its time in the waiting room.
const JOIN_DEADLINE: Duration = Duration::from_secs(600);

#[derive(Debug, clap::Args)]
pub(crate) struct HallArguments {
    /// Be an audience of this many people, who enter through the given URLs in turn.
    #[arg(long, conflicts_with = "clips")]
    pub(crate) hall: Option<u16>,
    /// How many of the audience receive media.
    #[arg(long, default_value_t = 0, requires = "hall")]
    receivers: u16,
    /// How the audience takes part.
    #[arg(long, value_enum, default_value_t = Part::Student, requires = "hall")]
    part: Part,
    /// The time over which the audience arrives.
    #[arg(long, default_value_t = 0, requires = "hall")]
    arrival_seconds: u64,
}

/// The argument of the command `send`.
#[derive(Deserialize)]
struct Sending {
    from: u16,
    to: u16,
    spread_ms: u64,
    requests: Vec<Value>,
}

/// The outcome of a receiver's join, once it is known.
type Receiver = Arc<OnceLock<Result<Participant, JoinError>>>;

struct Hall {
    students: Students,
    /// The number of the first receiver.
    signalling: u16,
    receivers: Vec<Receiver>,
    _joins: JoinSet<()>,
}

pub(crate) async fn run(arguments: &HallArguments, size: u16, meeting: &str, urls: &[String]) -> Result<()> {
    raise_file_limit(size)?;
    let hall = Hall::open(arguments, size, meeting, urls)?;
    let mut lines = BufReader::new(stdin()).lines();
    while let Some(line) = lines.next_line().await? {
        match line.split_once(' ').unwrap_or((&line, "")) {
            ("report", "") => say(hall.report().await),
            ("observed", "") => say(serde_json::to_string(&hall.students.observed())?),
            ("send", sending) => say(hall.send(&serde_json::from_str(sending)?).await?),
            _ => bail!("{line:?}: expected 'report', 'observed' or 'send {{…}}'"),
        }
    }
    Ok(())
}

/// Each person has a session, a standby connection and a download.
fn raise_file_limit(size: u16) -> Result<()> {
    let (needed, maximum) = (3 * u64::from(size) + 500, getrlimit(Resource::Nofile).maximum);
    ensure!(
        maximum.is_none_or(|maximum| maximum >= needed),
        "{size} people need {needed} open files: see `ulimit -Hn`"
    );
    Ok(setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum })?)
}

impl Hall {
    fn open(arguments: &HallArguments, size: u16, meeting: &str, urls: &[String]) -> Result<Self> {
        let signalling = size.checked_sub(arguments.receivers).context("there are more receivers than people")?;
        let entries = urls.iter().map(|url| address(url).with_context(|| format!("{url}: expected http://IP:PORT")));
        let mut students = Students::at(entries.collect::<Result<_>>()?)?;
        let arrival = Duration::from_secs(arguments.arrival_seconds);
        for number in 0..signalling {
            students.send_scripted(meeting, arrival * u32::from(number) / u32::from(signalling), arguments.part);
        }
        let (mut receivers, mut joins) = (Vec::new(), JoinSet::new());
        for (number, url) in (signalling..size).zip(urls.iter().cycle()) {
            let options = receiving(Options::new(url, meeting, student_name(number.into())), arguments.part);
            let receiver = Receiver::default();
            receivers.push(Arc::clone(&receiver));
            joins.spawn(async move { drop(receiver.set(join(options).await)) });
        }
        Ok(Self { students, signalling, receivers, _joins: joins })
    }

    async fn report(&self) -> Value {
        let mut tally = self.students.tally();
        let mut receivers = Vec::new();
        for outcome in self.receivers.iter().filter_map(|receiver| receiver.get()) {
            match outcome {
                Ok(participant) => {
                    let report = participant.report().await;
                    tally.ended.extend(report.ended.iter().map(|ended| format!("a receiver: {ended:?}")));
                    tally.nodes.push(report.joined.as_ref().filter(|_| report.connected).map(|joined| joined.node));
                    receivers.push(received(&report));
                }
                Err(error) => tally.ended.push(format!("a receiver: {error:?}")),
            }
        }
        let mut nodes = BTreeMap::<u64, usize>::new();
        tally.nodes.iter().flatten().for_each(|node| *nodes.entry(*node).or_default() += 1);
        json!({
            "present": tally.present(),
            "waiting": tally.waiting.len(),
            "nodes": nodes,
            "failovers": tally.failovers,
            "refused": tally.refused,
            "ended": tally.ended,
            "receivers": receivers,
        })
    }

    async fn send(&self, Sending { from, to, spread_ms, requests }: &Sending) -> Result<Value> {
        let spread = Duration::from_millis(*spread_ms);
        let asking = (*from..*to).zip(requests.iter().cycle()).map(|(number, request)| async move {
            sleep(spread * u32::from(number - from) / u32::from(to - from)).await;
            self.ask(number, request.clone()).await
        });
        let mut outcomes = BTreeMap::<String, usize>::new();
        try_join_all(asking).await?.into_iter().for_each(|outcome| *outcomes.entry(outcome).or_default() += 1);
        Ok(json!(outcomes))
    }

    /// Receivers don't read replies, so their outcome is `sent`.
    async fn ask(&self, number: u16, request: Value) -> Result<String> {
        let Some(index) = number.checked_sub(self.signalling) else {
            return self.students.ask(number.into(), request).await;
        };
        let receiver = self.receivers.get(usize::from(index)).and_then(|receiver| receiver.get()?.as_ref().ok());
        let receiver = receiver.with_context(|| format!("number {number} is not in the meeting"))?;
        receiver.request(serde_json::from_value(request)?).await;
        Ok("sent".to_owned())
    }
}

/// Subscribes to the audio and to the video of the speaker, and publishes nothing.
fn receiving(options: Options, part: Part) -> Options {
    let options = if part == Part::Viewer { options.in_audience() } else { options.watching() };
    Options {
        pool: PoolSize { audio: 3, video: 1 },
        interest: Some(Interest { video: VideoInterest::Speakers { max: 1 }, audio: true }),
        deadline: JOIN_DEADLINE,
        ..options.resuming()
    }
}

/// Joins, and tries again while the nodes are busy. Like the web client, it follows only a part of a large roster.
async fn join(options: Options) -> Result<Participant, JoinError> {
    loop {
        match Participant::join(options.clone()).await {
            Ok(participant) => {
                participant.request(Request::LimitRoster { limit: Some(100), search: None }).await;
                return Ok(participant);
            }
            Err(JoinError::Rest(RestError::Refused { code, .. })) if code == "NODE_FULL" || code == "NO_QUORUM" => {}
            Err(JoinError::Rejected(error)) if matches!(error.code, ErrorCode::NodeFull | ErrorCode::NoQuorum) => {}
            Err(error) => return Err(error),
        }
        sleep(RETRY_AFTER).await;
    }
}

/// A receiver's roster, and the packets of its slots by the id of the participant whom they carry now. A browser's
/// media has no marker by which frames could be attributed.
fn received(report: &Report) -> Value {
    let packets = |kind| -> BTreeMap<&str, u64> {
        let slots = report.slots_of(kind);
        slots.filter_map(|slot| Some((slot.shows()?.participant.as_deref()?, slot.stats.packets))).collect()
    };
    let roster: Vec<_> = report.roster.values().map(|member| &member.name).collect();
    json!({ "roster": roster, "audio": packets(SlotKind::Audio), "video": packets(SlotKind::Video) })
}
