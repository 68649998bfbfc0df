//! A model-based test of access. It plays [`steps`] against the API, at random and in fixed [`tours`]. After each step, it
//! tries every credential that was ever issued and reads every notification ([`probes`]), and compares the results with
//! the [`rules`]. The kinds of [`credentials`] and [`content`] come from the product's lists. LiveKit's [`grants`] have
//! steps and rules of their own.
//!
//! A failure prints its seed and its steps. `MODEL_SEEDS=7..8` replays seed 7, and a wider range searches for more.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod choice;
pub(crate) mod clients;
mod commands;
mod content;
mod coverage;
mod credentials;
mod facts;
mod grants;
mod node;
mod probes;
mod rules;
mod school;
mod steps;
mod tours;

use std::ops::Range;
use std::sync::Arc;

use fastrand::Rng;

use self::facts::{Kind, Limit, Person, Via};
use self::school::School;
use self::steps::Step;
use crate::support::campus::{Campus, Transport};

const STEPS: usize = 40;

/// How often a run with policies changes the policy or a role.
const ROUNDS: usize = 8;

/// The error says how the API differs from the model.
type Outcome<T = ()> = Result<T, String>;

fn seeds() -> Range<u64> {
    let Some(range) = std::env::var_os("MODEL_SEEDS") else {
        return 0..if std::env::var_os("FULL_TESTS").is_some() { 12 } else { 4 };
    };
    let (from, to) = range.to_str().unwrap().split_once("..").expect("MODEL_SEEDS is a range such as 0..100");
    from.parse().unwrap()..to.parse().unwrap()
}

async fn play(kind: Kind, seed: u64) -> Outcome {
    let (mut random, mut school) = (Rng::with_seed(seed * 3 + kind as u64), School::new(kind).await?);
    if kind.is_application() {
        school.play(Step::Start).await?;
    }
    if kind != Kind::PersonalRoom && seed % 2 == 1 {
        school.play(Step::Set(Limit::WaitingRoom)).await?;
    }
    // Chance would seldom make a webinar.
    if kind != Kind::PersonalRoom && seed % 3 == 2 {
        for limit in [Limit::HiddenAttendees, Limit::NoMicrophone, Limit::NoCamera] {
            school.take(Step::Set(limit)).await?;
        }
    }
    for _ in 0..STEPS {
        school.play(choice::any_step(&school.facts, &mut random)).await?;
        // A call leaves nothing that later steps could use, so it takes no place among them.
        if school.facts.meeting().call.present.contains(&school.facts.creator()) {
            school.take(Step::Dial).await?;
        }
    }
    school.play(choice::search(&school.facts, &mut random)).await?;
    school.search_last_notifications().await
}

/// Changes policies and roles during a call. Each change is followed by every attempt that a policy can forbid.
async fn play_policies(transport: Transport, seed: u64) -> Outcome {
    let (mut random, mut school) = (Rng::with_seed(seed * 3 + transport as u64), School::new(Kind::Single).await?);
    let owner = school.token(Person::Member).to_owned();
    school.campus = Some(Campus::new(Arc::clone(&school.node.server), owner, transport, ROUNDS).await);
    for step in [Step::Start, Step::Join(Person::Member, Via::Page), Step::Promote(Person::Member), Step::Record] {
        school.take(step).await?;
    }
    for _ in 0..ROUNDS {
        school.take(choice::step_under_policy(&school.facts, &mut random)).await?;
        school.play(choice::change_of_rights(&mut random)).await?;
    }
    Ok(())
}

async fn check(play: impl AsyncFn(u64) -> Outcome) {
    let mut failures = Vec::new();
    for seed in seeds() {
        failures.extend(Box::pin(play(seed)).await.err().map(|difference| format!("seed {seed}: {difference}")));
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[tokio::test]
async fn access_to_a_single_meeting_follows_the_rules() {
    check(async |seed| play(Kind::Single, seed).await).await;
}

#[tokio::test]
async fn access_to_a_series_follows_the_rules() {
    check(async |seed| play(Kind::Series, seed).await).await;
}

#[tokio::test]
async fn access_to_a_personal_room_follows_the_rules() {
    check(async |seed| play(Kind::PersonalRoom, seed).await).await;
}

#[tokio::test]
async fn access_through_join_links_follows_the_rules() {
    check(async |seed| play(Kind::JoinLinks, seed).await).await;
}

#[tokio::test]
async fn access_through_bigbluebuttons_api_follows_the_rules() {
    check(async |seed| play(Kind::BigBlueButton, seed).await).await;
}

#[tokio::test]
async fn access_through_lti_follows_the_rules() {
    check(async |seed| play(Kind::Lti, seed).await).await;
}

#[tokio::test]
async fn livekits_grants_follow_the_rules() {
    check(async |seed| grants::play(seed).await).await;
}

#[tokio::test]
async fn policies_hold_over_rest() {
    check(async |seed| play_policies(Transport::Rest, seed).await).await;
}

#[tokio::test]
async fn policies_hold_over_websocket() {
    check(async |seed| play_policies(Transport::WebSocket, seed).await).await;
}

#[tokio::test]
async fn policies_hold_over_socket_io() {
    check(async |seed| play_policies(Transport::SocketIo, seed).await).await;
}
