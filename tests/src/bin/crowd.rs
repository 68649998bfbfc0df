//! Participants without a browser, who stay in a meeting until the input of this program ends.
//!
//! They continue on another node when theirs fails. For the browser tests (`tests/browser/lib/crowd.mjs`), they send
//! recorded media and receive nothing (`--clips`). Otherwise they send synthetic media and receive each other
//! (`scripts/local_cluster/call.py`).
//!
//! Once all participants are connected, this program prints their ids: `{"ids":{"red":"participant_…"}}`. Then it reads
//! one command per line:
//!
//! ```text
//!   talk red green      these talk, the others are silent
//!   stalls              prints {"stalls":[{"from":…,"to":…}]}: when this process sent video late, in
//!                       milliseconds since the Unix epoch
//!   report              prints {"people":{"red":{…}}}: the media that each has received so far
//!   measure             measures the gaps in `report` from now on
//! ```
//!
//! At the end of its input, all participants leave.
//!
//! With `--hall`, the program is the audience of a lecture instead, and has the commands of the module `hall`.

#[path = "crowd/hall.rs"]
mod hall;

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use clap::Parser;
use futures_util::future::{join_all, try_join_all};
use plenary_participant::{Options, Participant, Report, SlotKind, Speech, Stall, Video};
use plenary_protocol::{Interest, PoolSize, VideoInterest};
use plenary_tests::{DEADLINE, clip, say};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, BufReader, stdin};

/// The bitrate of synthetic video. It is low, because only its arrival matters.
const BITRATE: u32 = 150_000;

/// Participants without a browser, who stay in a meeting until the input ends.
#[derive(Debug, Parser)]
struct Arguments {
    /// The participants, as NAME=URL of a node. With --hall, only the URLs.
    #[arg(required = true)]
    participants: Vec<String>,
    /// The id of the meeting.
    #[arg(long)]
    meeting: String,
    /// Send recorded media from this folder and receive nothing: NAME.ivf is the video of NAME.
    #[arg(long)]
    clips: Option<PathBuf>,
    /// The local address for media, if it is not the one that routes to the URL of the node.
    #[arg(long)]
    local_ip: Option<IpAddr>,
    #[command(flatten)]
    audience: hall::HallArguments,
}

type Crowd = BTreeMap<String, Participant>;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let arguments = Arguments::parse();
    if let Some(size) = arguments.audience.hall {
        return hall::run(&arguments.audience, size, &arguments.meeting, &arguments.participants).await;
    }
    let joining = arguments.participants.iter().map(|participant| join(&arguments, participant));
    let crowd: Crowd = try_join_all(joining).await?.into_iter().collect();
    let ids: BTreeMap<_, _> = crowd.iter().map(|(name, participant)| (name, participant.id())).collect();
    say(json!({ "ids": ids }));
    let mut lines = BufReader::new(stdin()).lines();
    while let Some(line) = lines.next_line().await? {
        let mut words = line.split_whitespace();
        match words.next() {
            Some("talk") => talk(&crowd, &words.collect::<Vec<_>>()).await?,
            Some("stalls") => say(json!({ "stalls": stalls(&crowd).await? })),
            Some("report") => say(json!({ "people": reports(&crowd).await })),
            Some("measure") => drop(join_all(crowd.values().map(Participant::measure)).await),
            _ => bail!("{line:?}: expected 'talk NAME…', 'stalls', 'report' or 'measure'"),
        }
    }
    join_all(crowd.into_values().map(Participant::leave)).await;
    Ok(())
}

/// Connects a participant.
async fn join(arguments: &Arguments, participant: &str) -> Result<(String, Participant)> {
    let (name, url) = participant.split_once('=').with_context(|| format!("{participant:?}: expected NAME=URL"))?;
    let options = Options { local_ip: arguments.local_ip, ..Options::new(url, &arguments.meeting, name).resuming() };
    let options = match &arguments.clips {
        Some(clips) => publishing(options, clips)?,
        None => Options { video: Video { bitrate: BITRATE, ..Video::default() }, ..options },
    };
    let participant = Participant::join(options).await.with_context(|| format!("{name} can't join"))?;
    let connected = participant.wait_for(|report| report.connected, DEADLINE).await;
    connected.with_context(|| format!("{name} is not connected"))?;
    Ok((name.to_owned(), participant))
}

/// Sends the clip with the participant's name, and subscribes to nothing.
fn publishing(options: Options, clips: &Path) -> Result<Options> {
    let clip = clip(&clips.join(format!("{}.ivf", options.name)), &clips.join("tone.opus"))?;
    Ok(Options {
        clip: Some(Arc::new(clip)),
        speech: Speech::Silent,
        pool: PoolSize { audio: 0, video: 0 },
        interest: Some(Interest { video: VideoInterest::Tracks { tracks: Vec::new() }, audio: false }),
        ..options
    })
}

async fn talk(crowd: &Crowd, speaking: &[&str]) -> Result<()> {
    if let Some(unknown) = speaking.iter().find(|name| !crowd.contains_key(**name)) {
        bail!("{unknown} is not a participant");
    }
    for (name, participant) in crowd {
        let speaks = speaking.contains(&name.as_str());
        participant.set_speech(if speaks { Speech::Talking } else { Speech::Silent }).await;
    }
    Ok(())
}

async fn stalls(crowd: &Crowd) -> Result<Vec<Value>> {
    let milliseconds = |time: Duration| time.as_secs_f64() * 1_000.0;
    let mut stalls = Vec::new();
    for (name, participant) in crowd {
        let report = participant.report().await;
        ensure!(report.connected && report.ended.is_none(), "{name} has left: {:?}", report.ended);
        let plain = |Stall { from, to }| json!({ "from": milliseconds(from), "to": milliseconds(to) });
        stalls.extend(report.stalls.into_iter().map(plain));
    }
    Ok(stalls)
}

/// The media that each participant has received.
async fn reports(crowd: &Crowd) -> BTreeMap<&str, Value> {
    let mut people = BTreeMap::new();
    for (name, participant) in crowd {
        let report = participant.report().await;
        let from = |kind| -> BTreeMap<&str, u64> {
            let others = crowd.iter().filter(|(other, _)| *other != name);
            others.map(|(other, who)| (other.as_str(), report.frames_from(who.publisher(), kind))).collect()
        };
        let figures = json!({
            "node": report.joined.as_ref().map(|joined| joined.node),
            "ended": report.ended,
            "moves": report.moves.len(),
            "left": report.roster_leaves,
            "audio_frames": from(SlotKind::Audio),
            "video_frames": from(SlotKind::Video),
            "audio_gap": longest_gap(&report, SlotKind::Audio).as_secs_f64(),
            "video_gap": longest_gap(&report, SlotKind::Video).as_secs_f64(),
        });
        people.insert(name.as_str(), figures);
    }
    people
}

/// The longest time without a frame in a slot that shows a track.
fn longest_gap(report: &Report, kind: SlotKind) -> Duration {
    let used = report.slots_of(kind).filter(|slot| slot.shows().is_some());
    used.map(|slot| slot.stats.longest_gap).max().unwrap_or_default()
}
