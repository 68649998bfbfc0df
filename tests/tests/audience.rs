//! View-only participants are counted but not listed in any roster. A node that only has view-only participants still
//! takes part in the meeting.

use anyhow::{Context, Result};
use plenary_participant::{Ended, Participant, Report, SlotKind};
use plenary_tests::{Cluster, DEADLINE, Meeting, say, until};

/// The numbers of view-only and of other participants according to a node.
async fn counts(cluster: &Cluster, node: usize, meeting: &Meeting) -> Result<(u64, u64)> {
    let answer = cluster.host(node)?.get(&format!("/api/meeting/{}/participants", meeting.id)).await?.success()?;
    let count = |name: &str| answer["data"][name].as_u64().with_context(|| format!("{name}: {answer}"));
    Ok((count("audience_count")?, count("connected_count")?))
}

async fn until_counted(cluster: &Cluster, node: usize, meeting: &Meeting, expected: u64) -> Result<()> {
    until("the audience is counted", async || {
        let (audience, connected) = counts(cluster, node, meeting).await?;
        assert_eq!(connected, 1, "view-only participants must not count as connected");
        Ok((audience == expected).then_some(()))
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn view_only_participants_receive_media_and_are_only_counted() -> Result<()> {
    let mut cluster = Cluster::start(3).await?;
    let meeting = cluster.create_live_meeting().await?;
    let ada = Participant::join(cluster.participant_options(1, &meeting, "Ada")).await?;
    let mut audience = Vec::new();
    for number in 0..6 {
        // The audience joins on nodes 2 and 3, which have no other participants.
        let options = cluster.participant_options(2 + number % 2, &meeting, "Somebody").in_audience();
        audience.push(Participant::join(options).await?);
    }
    for participant in &audience {
        let receives = |report: &Report| {
            [SlotKind::Video, SlotKind::Audio].iter().all(|kind| report.frames_from(ada.publisher(), *kind) > 30)
        };
        let report = participant.wait_for(receives, DEADLINE).await?;
        assert_eq!(
            report.roster.keys().map(String::as_str).collect::<Vec<_>>(),
            [ada.id()],
            "the roster must only have the other participants"
        );
    }
    cluster.assert_relayed(1, 2).await?;
    cluster.assert_relayed(1, 3).await?;
    until_counted(&cluster, 1, &meeting, 6).await?;
    let report = ada.wait_for(|report| report.audience == 6, DEADLINE).await?;
    assert_eq!(report.roster.len(), 1);

    audience.remove(0).leave().await;
    until_counted(&cluster, 1, &meeting, 5).await?;
    cluster.kill(3);
    until_counted(&cluster, 1, &meeting, 2).await?;
    say("view-only participants of a dead node are no longer counted");

    cluster.host(1)?.post(&format!("/api/meeting/{}/end", meeting.id), serde_json::json!({})).await?.success()?;
    let ended = |report: &Report| matches!(&report.ended, Some(Ended::Closed(close)) if close.code == "meeting_ended");
    // Check an audience member on node 2, which is still running.
    audience[1].wait_for(ended, DEADLINE).await?;
    Ok(())
}
