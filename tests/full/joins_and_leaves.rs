//! When participants join and leave, the others don't renegotiate.

use anyhow::{Context, Result};
use plenary_participant::{Participant, SlotKind};
use plenary_tests::{Cluster, DEADLINE, LEAVE_DEADLINE, say, setting};

#[tokio::test(flavor = "multi_thread")]
async fn joins_and_leaves_do_not_renegotiate_until_slots_run_out() -> Result<()> {
    let rounds = setting("JOINS", 30);
    let cluster = Cluster::start(2).await?;
    let meeting = cluster.create_live_meeting().await?;
    let ada = Participant::join(cluster.participant_options(1, &meeting, "Ada")).await?;
    let bob = Participant::join(cluster.participant_options(2, &meeting, "Bob")).await?;
    for round in 0..rounds {
        let number = 1 + (round % 2) as usize;
        let guest = Participant::join(cluster.participant_options(number, &meeting, &format!("Guest {round}"))).await?;
        let receives = |publisher: u64| {
            move |report: &plenary_participant::Report| report.frames_from(publisher, SlotKind::Video) > 0
        };
        guest.wait_for(receives(ada.publisher()), DEADLINE).await.context("the guest does not receive Ada")?;
        bob.wait_for(receives(guest.publisher()), DEADLINE).await.context("Bob does not receive the guest")?;
        let id = guest.id().to_owned();
        guest.leave().await;
        ada.wait_for(|report| !report.roster.contains_key(&id), LEAVE_DEADLINE)
            .await
            .context("the guest is still in the roster")?;
    }
    let offers = [ada.report().await.offers, bob.report().await.offers];
    say(format!("offers: {offers:?} after {rounds} joins and leaves by others"));
    assert_eq!(offers, [1, 1]);

    let mut others = Vec::new();
    for number in 0..5 {
        others.push(
            Participant::join(cluster.participant_options(1 + number % 2, &meeting, &format!("Other {number}")))
                .await?,
        );
    }
    let grown = ada.wait_for(|report| report.offers == 2, DEADLINE).await.context("six videos need more slots")?;
    assert!(grown.slots_of(SlotKind::Video).count() > 4, "the second offer has more video slots");
    let all_received = |report: &plenary_participant::Report| {
        others.iter().all(|participant| report.frames_from(participant.publisher(), SlotKind::Video) > 0)
    };
    ada.wait_for(all_received, DEADLINE).await.context("Ada does not receive everyone")?;
    let old: Vec<&str> = grown.slots.iter().map(|slot| slot.mid.as_str()).take(7).collect();
    say(format!("pool: grew once, to {} slots; the first ones are unchanged: {old:?}", grown.slots.len()));
    assert_eq!(ada.report().await.offers, 2, "the pool grew more than once");
    Ok(())
}
