//! Deletes meetings and recordings whose retention period is over. Only the leader does this, in small batches.

use std::sync::Arc;
use std::time::Duration;

use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::model::{MeetingId, Recording, RecordingId, Timestamp};
use plenary_directory::state::{Command, RecordingCommand, State};
use tokio::task::spawn_blocking;
use tokio_util::sync::CancellationToken;

use super::time_jump::next_pass;

/// The maximum number of meetings deleted per pass, so that a large backlog does not delay users' commands. Backlogs
/// arise on the first pass, and after the retention period is shortened.
const BATCH_SIZE: usize = 200;

/// Runs until cancelled. `retention` is the operator's period for meetings. `directory` must restore archived meetings
/// for their commands.
pub(crate) async fn run(
    directory: Arc<dyn Directory>,
    clock: Clock,
    retention: Option<Duration>,
    cancelled: CancellationToken,
) {
    let mut last = None;
    while cancelled.run_until_cancelled(next_pass(&mut last, &*directory, &clock)).await.is_some() {
        let status = directory.status();
        if status.leader == Some(status.node) {
            cancelled.run_until_cancelled(delete_old_recordings(&*directory, &clock)).await;
            delete_expired(&*directory, &clock, retention).await;
        }
    }
}

async fn delete_expired(directory: &dyn Directory, clock: &Clock, retention: Option<Duration>) {
    let is_expired = move |state: &State, meeting: MeetingId, now: Timestamp| {
        let kept = state.retention_in(meeting, |days| days.meeting_days, retention);
        kept.is_some_and(|kept| state.is_meeting_expired(meeting, now, kept))
    };
    let (state, now) = (directory.read_local(), clock.now());
    let Some(shortest) = state.shortest_retention(|days| days.meeting_days, retention) else { return };
    let find = move || {
        let old = state.expired_meetings(now, shortest).map(|meeting| meeting.id);
        // Somebody who waits in a deserted meeting keeps it, and must not hold up the others.
        old.filter(|id| is_expired(&state, *id, now) && can_delete(&state, *id)).take(BATCH_SIZE).collect()
    };
    // The search fails only when the process is about to end.
    let due: Vec<MeetingId> = spawn_blocking(find).await.unwrap_or_default();
    for meeting in due {
        let (state, now) = (directory.read_local(), clock.now());
        if !state.agrees_on_retention() {
            return tracing::warn!("retention deletes nothing until all nodes report the same retention settings");
        }
        // The clock, the policy or the meeting may have been changed in the meantime.
        if !state.trusts_time(now) || !is_expired(&state, meeting, now) {
            continue;
        }
        let author = state.retention_author(meeting).map(Arc::new);
        match directory.propose_for(author, Some(meeting), state.deletion_of(meeting)).await {
            Ok(_) => tracing::info!(%meeting, "retention has deleted a meeting"),
            Err(error) => tracing::debug!(%meeting, %error, "could not delete an expired meeting; trying again later"),
        }
    }
}

fn can_delete(state: &State, meeting: MeetingId) -> bool {
    state.meeting(meeting).is_none_or(|one| one.idle.is_none()) || state.is_unattended(meeting)
}

/// Deletes the recordings that are older than their tenant's policy allows.
async fn delete_old_recordings(directory: &dyn Directory, clock: &Clock) {
    let is_due = |state: &State, one: &Recording, now: Timestamp| state.deletion_time(one).is_some_and(|at| at <= now);
    let (state, now) = (directory.read_local(), clock.now());
    let Some(shortest) = state.shortest_retention(|days| days.recording_days, None) else { return };
    let find = move || {
        let old = state.recordings_older_than(shortest, now).filter(|(_, one)| is_due(&state, one, now));
        old.map(|(_, one)| (one.meeting, one.id)).collect()
    };
    let due: Vec<(MeetingId, RecordingId)> = spawn_blocking(find).await.unwrap_or_default();
    // Failures don't count, so that meetings with unreadable archives don't hold up the others.
    let mut done = 0;
    for (meeting, recording) in due {
        let (state, now) = (directory.read_local(), clock.now());
        if done == BATCH_SIZE || !state.agrees_on_retention() || !state.trusts_time(now) {
            return;
        }
        if !state.recording(meeting, recording).is_some_and(|one| is_due(&state, one, now)) {
            continue;
        }
        let author = state.retention_author(meeting).map(Arc::new);
        let command = Command::Recording(RecordingCommand::Delete { meeting, recording });
        match directory.propose_for(author, Some(meeting), command).await {
            Ok(_) => {
                done += 1;
                tracing::info!(%meeting, %recording, "retention has deleted a recording");
            }
            Err(error) => tracing::debug!(%meeting, %error, "could not delete an old recording; trying again later"),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicI64, Ordering};

    use plenary_directory::local::Local;
    use plenary_directory::model::{MeetingType, Policy, Preset, RetentionDays, RoomId};
    use plenary_directory::state::{NewMeeting, PolicyCommand};
    use uuid::Uuid;

    use super::*;

    const DAY: i64 = 24 * 3_600_000;

    fn meeting(number: u128, start_time: Option<Timestamp>) -> Command {
        let (id, room) = (Uuid::from_u128(number), RoomId::from_uuid(Uuid::from_u128(number)));
        let (tenant, creator) = ("campus".parse().expect("a tenant"), "ada".parse().expect("a user"));
        let plain = NewMeeting::new(MeetingId::from_uuid(id), room, tenant, creator, "Standup");
        Command::CreateMeeting(Arc::new(NewMeeting { start_time, meeting_type: MeetingType::Scheduled, ..plain }))
    }

    #[tokio::test]
    async fn meetings_are_deleted_after_the_retention_period() {
        let now = Clock::system().now();
        let days = Arc::new(AtomicI64::new(0));
        let passed = Arc::clone(&days);
        let clock = Clock::from_fn(move || Timestamp::from_millis(now.millis() + passed.load(Ordering::Relaxed) * DAY));
        let directory = Local::single(clock.clone(), 1);
        let later = Timestamp::from_millis(now.millis() + 100 * DAY);
        for (number, start) in [(1, None), (2, None), (3, Some(now)), (4, Some(later))] {
            directory.propose(None, meeting(number, start)).await.expect("created");
        }
        let id = |number| MeetingId::from_uuid(Uuid::from_u128(number));
        for number in [1, 2] {
            directory.propose(None, Command::StartMeeting { meeting: id(number) }).await.expect("started");
        }
        directory.propose(None, Command::EndMeeting { meeting: id(1) }).await.expect("ended");
        let left = || [1, 2, 3, 4].map(|number| directory.read_local().meeting(id(number)).is_some());
        let pass = async |day| {
            days.store(day, Ordering::Relaxed);
            delete_expired(&directory, &clock, Some(Duration::from_hours(24 * 30))).await;
            left()
        };

        assert_eq!(pass(400).await, [true; 4], "nothing confirms this time");
        days.store(29, Ordering::Relaxed);
        directory.propose(None, Command::ConfirmTime { time: clock.now() }).await.expect("confirmed");
        assert_eq!(pass(29).await, [true; 4]);
        assert_eq!(
            pass(31).await,
            [false, true, false, true],
            "neither one that is live nor one that is still to come"
        );
        let state = directory.read_local();
        let audited: Vec<_> = state.audit(0).map(|entry| (entry.action.as_str(), entry.meeting)).collect();
        assert_eq!(audited, [1, 3].map(|number| ("meeting.delete", Some(id(number)))));
    }

    #[tokio::test]
    async fn a_policy_shortens_the_periods_of_its_own_tenant_only() {
        let now = Clock::system().now();
        let directory = Local::single(Clock::from_fn(move || now), 1);
        let run = async |command| directory.propose(None, command).await.map(drop).expect("possible");
        let id = |number| MeetingId::from_uuid(Uuid::from_u128(number));
        for (number, tenant) in [(1, "campus"), (2, "other")] {
            let (meeting, room) = (id(number), RoomId::from_uuid(Uuid::from_u128(number)));
            let (tenant, creator) = (tenant.parse().expect("a tenant"), "ada".parse().expect("a user"));
            let recording = RecordingId::from_uuid(Uuid::from_u128(number));
            run(Command::CreateMeeting(Arc::new(NewMeeting::new(meeting, room, tenant, creator, "Standup")))).await;
            run(Command::StartMeeting { meeting }).await;
            run(Command::Recording(RecordingCommand::Start { meeting, recording, room: None, participant: None }))
                .await;
            run(Command::EndMeeting { meeting }).await;
        }
        let retention = RetentionDays { meeting_days: Some(4), occurrence_days: None, recording_days: Some(2) };
        let (tenant, policy) = ("campus".parse().expect("a tenant"), Policy { retention, ..Preset::Open.policy() });
        run(Command::Policy(PolicyCommand::Set { tenant, policy: Arc::new(policy), expected: None })).await;
        let left_on = async |day: i64| {
            let clock = Clock::from_fn(move || Timestamp::from_millis(now.millis() + day * DAY));
            delete_old_recordings(&directory, &clock).await;
            delete_expired(&directory, &clock, Some(Duration::from_hours(24 * 30))).await;
            let state = directory.read_local();
            [1, 2].map(|number| (state.has_meeting(id(number)), state.recordings(id(number)).count()))
        };

        assert_eq!(left_on(1).await, [(true, 1), (true, 1)]);
        assert_eq!(left_on(3).await, [(true, 0), (true, 1)]);
        assert_eq!(left_on(5).await, [(false, 0), (true, 1)]);
    }
}
