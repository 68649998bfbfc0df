//! Nobody presses End.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use plenary_api::auth::User;
use plenary_directory::clock::Clock;
use plenary_participant::Participant;
use plenary_tests::{Cluster, FaultControl, Meeting, Rest, until, until_within};
use serde_json::json;

const DAY: Duration = Duration::from_hours(24);

/// The number of people who return at once.
const RUSH: usize = 200;

/// A token that lasts for the whole test.
fn token(cluster: &Cluster, name: &str) -> Result<String> {
    let user = User { name: Some(name.to_owned()), ..User::new(name.parse()?, "default".parse()?) };
    Ok(cluster.tokens()?.issue_user(&user, Clock::system().now(), DAY * 60)?)
}

fn client(cluster: &Cluster, number: usize, name: &str) -> Result<Rest> {
    Ok(cluster.node(number).rest()?.with_token(token(cluster, name)?))
}

/// Holds a class in which the teacher writes a message and leaves.
async fn hold_class(cluster: &Cluster, teacher: &Rest) -> Result<Meeting> {
    let new =
        json!({"meeting_name": "Algebra", "meeting_type": "instant", "guests_allowed": true, "max_participants": 500});
    let created = teacher.post("/api/meeting", new).await?.success()?;
    let meeting = Meeting { id: created["data"]["id"].as_str().context("an id")?.to_owned() };
    let path = format!("/api/meeting/{}", meeting.id);
    let mut options = cluster.participant_options(1, &meeting, "Teacher").watching();
    options.user_token = Some(token(cluster, "teacher")?);
    let in_call = Participant::join(options).await?;
    teacher.post(&format!("{path}/chat"), json!({"message": "Read chapter 3"})).await?.success()?;
    in_call.leave().await;
    let is_empty = async || {
        let people = teacher.get(&format!("{path}/participants")).await?.success()?;
        Ok((people["data"]["connected_count"] == 0).then_some(()))
    };
    until("the teacher has left", is_empty).await?;
    Ok(meeting)
}

/// Sets the clocks to a day of the term. A write makes the cluster follow, so a step of under a week is no jump.
async fn go_to(day: i64, controls: &[FaultControl], teacher: &Rest) -> Result<()> {
    controls.iter().try_for_each(|control| control.set_clock_offset_ms(day * 86_400_000))?;
    let time = Clock::system().now().after(DAY * u32::try_from(day)?).to_string();
    let has_followed = async || {
        let later = json!({"meeting_name": "Exam", "meeting_start_time": "2100-01-01T09:00:00Z"});
        let created = teacher.post("/api/meeting", later).await?.success()?;
        Ok((created["data"]["created_at"].as_str() >= Some(time.as_str())).then_some(()))
    };
    until("the cluster has the new time", has_followed).await
}

#[tokio::test(flavor = "multi_thread")]
async fn deserted_classes_are_archived_and_expire_and_their_links_work_until_then() -> Result<()> {
    let (mut cluster, controls) = Cluster::start_disturbable(3, "[retention]\nmeeting_days = 30\n", None).await?;
    cluster.until_all_are_voters().await?;
    let teacher = client(&cluster, 1, "teacher")?;
    let (reused, forgotten) = (hold_class(&cluster, &teacher).await?, hold_class(&cluster, &teacher).await?);
    for day in [5, 10] {
        go_to(day, &controls, &teacher).await?;
    }
    for node in cluster.nodes() {
        let are_archived = async || Ok((node.metric("plenary_meetings_archived").await? == 2).then_some(()));
        until_within(Duration::from_mins(2), "both classes are archived", are_archived).await?;
    }

    // A class returns after its cluster has lost the leader.
    let leader = cluster.leader_seen_by(1).await?;
    let others: Vec<usize> = (1..=3).filter(|number| *number != leader).collect();
    let teacher = client(&cluster, others[0], "teacher")?;
    let students = (0..RUSH).map(|number| client(&cluster, others[number % 2], &format!("student-{number}")));
    let students = students.collect::<Result<Vec<Rest>>>()?;
    cluster.kill(leader);
    go_to(10, &controls, &teacher).await?;
    let path = format!("/api/meeting/{}", reused.id);
    let join = async |student: &Rest| {
        let joined = student.post(&format!("{path}/join"), json!({})).await?.success()?;
        ensure!(joined["data"]["status"] == "live", "{joined}");
        Ok(())
    };
    try_join_all(students.iter().map(join)).await?;
    for number in &others {
        let restores = cluster.node(*number).metric("plenary_history_restores_total").await?;
        ensure!(restores <= 1, "node {number} sent the archive through the log {restores} times");
    }
    Participant::join(cluster.participant_options(others[1], &reused, "Student").watching()).await?.leave().await;
    let chat = teacher.get(&format!("{path}/chat")).await?.success()?;
    ensure!(chat["data"]["messages"][0]["message"] == "Read chapter 3", "{chat}");

    let forgotten = format!("/api/meeting/{}", forgotten.id);
    for day in [16, 22, 28] {
        go_to(day, &controls, &teacher).await?;
    }
    ensure!(teacher.get(&forgotten).await?.success()?["data"]["status"] == "live");
    go_to(31, &controls, &teacher).await?;
    let is_deleted = async || Ok((teacher.get(&forgotten).await?.status == 404).then_some(()));
    until("the forgotten class has expired", is_deleted).await?;
    teacher.get(&path).await?.success().map(drop).context("retention counts from the class's return")
}
