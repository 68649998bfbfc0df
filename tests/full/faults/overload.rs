//! A node whose CPU load has reached its limit refuses newcomers, and keeps serving the people it has admitted. The test
//! `cluster::balance` covers the limit on sessions, and several nodes.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use plenary_participant::{JoinError, Options, Participant, Report, RestError};
use plenary_protocol::{ErrorCode, Interest, PoolSize, SourceName, VideoInterest};
use plenary_tests::{Cluster, DEADLINE, Meeting};
use tokio::time::{MissedTickBehavior, interval};

/// A low limit of the load in percent, so that few people reach it. They never reach the limit on sessions.
const LIMITS: &str = "hard_limit = 10\nsessions_per_worker = 10000\n";

/// More people than even a fast machine serves within that limit.
const MAX_PEOPLE: usize = 500;

/// The people in each meeting. All of them talk.
const MEETING_SIZE: usize = 4;

const JOIN_INTERVAL: Duration = Duration::from_millis(100);

/// Audio counts as flowing once this many more packets have arrived.
const PACKETS: u64 = 50;

#[tokio::test(flavor = "multi_thread")]
async fn admitted_people_keep_their_audio_when_three_times_as_many_try_to_join() -> Result<()> {
    let cluster = Cluster::start_with(1, 1, LIMITS).await?;
    let mut meeting = cluster.create_live_meeting().await?;
    let (mut people, mut refused, mut ticks) = (Vec::new(), 0, interval(JOIN_INTERVAL));
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    while refused <= 2 * people.len() {
        ticks.tick().await;
        match Participant::join(talking(&cluster, &meeting)).await {
            Ok(person) => {
                people.push(person);
                ensure!(people.len() < MAX_PEOPLE, "the node never became full");
                if people.len().is_multiple_of(MEETING_SIZE) {
                    meeting = cluster.create_live_meeting().await?;
                }
            }
            Err(JoinError::Rest(RestError::Refused { code, .. })) if code == "NODE_FULL" => refused += 1,
            Err(JoinError::Rejected(error)) if error.code == ErrorCode::NodeFull => refused += 1,
            Err(error) => return Err(error).context("a join was neither admitted nor refused"),
        }
    }
    ensure!(people.len() >= MEETING_SIZE, "only {} people could join", people.len());

    // The last meeting may have a single person, who hears nobody.
    let reports = try_join_all(people.as_chunks::<MEETING_SIZE>().0.iter().flatten().map(until_more_audio)).await?;
    let received: u64 = reports.iter().map(packets).sum();
    let missing: u64 = reports.iter().flat_map(|report| &report.slots).map(|slot| slot.stats.missing_packets).sum();
    ensure!(100 * missing <= received, "{missing} audio packets were lost, and {received} arrived");
    Ok(())
}

fn talking(cluster: &Cluster, meeting: &Meeting) -> Options {
    Options {
        sources: vec![SourceName::Microphone],
        publish: vec![SourceName::Microphone],
        pool: PoolSize { audio: 3, video: 0 },
        interest: Some(Interest { video: VideoInterest::Speakers { max: 0 }, audio: true }),
        ..cluster.participant_options(1, meeting, "Guest")
    }
}

async fn until_more_audio(person: &Participant) -> Result<Report> {
    let before = packets(&person.report().await);
    let report = person.wait_for(|report| packets(report) > before + PACKETS, DEADLINE).await?;
    ensure!(report.ended.is_none(), "a session ended: {:?}", report.ended);
    Ok(report)
}

fn packets(report: &Report) -> u64 {
    report.slots.iter().map(|slot| slot.stats.packets).sum()
}
