//! `plenary load --samples`: the participants stay until the input ends, and each line of input is answered with a JSON
//! line of what they have received so far. The line `measure` first resets gaps, freezes and delays.

use std::future::pending;
use std::time::Duration;

use anyhow::bail;
use futures_util::FutureExt;
use futures_util::future::join_all;
use plenary_participant::load::Plan;
use plenary_participant::{Participant, Report, SlotReport};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, BufReader, stdin};

use crate::cli::say;

pub(super) async fn serve(plan: &Plan) -> anyhow::Result<()> {
    let mut crowd = plan.gather(&mut pending().fuse()).await?;
    if crowd.present() < plan.people() {
        let failures: Vec<String> = crowd.leave().await.0.each.into_iter().filter_map(|one| one.failure).collect();
        bail!("not everyone could join: {}", failures.join("; "));
    }
    let mut lines = BufReader::new(stdin()).lines();
    while let Some(line) = lines.next_line().await? {
        if line == "measure" {
            crowd.measure().await;
        }
        let reports = join_all(crowd.participants().map(Participant::report)).await;
        say(&reports.iter().map(person).collect::<Value>().to_string())?;
    }
    crowd.leave().await;
    Ok(())
}

fn person(report: &Report) -> Value {
    json!({
        "node": report.joined.as_ref().map(|joined| joined.node),
        "moves": report.moves.len(),
        "has_ended": report.ended.is_some() || report.media_lost.is_some(),
        "slots": report.slots.iter().map(slot).collect::<Value>(),
    })
}

fn slot(slot: &SlotReport) -> Value {
    let ms = |time: Duration| time.as_secs_f64() * 1000.0;
    let stats = &slot.stats;
    json!({
        "kind": slot.kind,
        "timestamp": slot.segments.last().map(|segment| segment.last_timestamp),
        "layer": stats.layer,
        "frames": stats.usable_frames,
        "bytes": stats.usable_bytes,
        "keyframes": stats.keyframes,
        "gap_ms": stats.current_gap.map(ms),
        "longest_gap_ms": ms(stats.longest_gap),
        "frozen_ms": ms(stats.frozen),
        "paused_ms": ms(stats.paused),
        "delay_p95_ms": ms(stats.delays.per_mille(950)),
        "delay_p99_ms": ms(stats.delays.per_mille(990)),
    })
}
