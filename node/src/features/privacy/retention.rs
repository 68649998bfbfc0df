//! Deletes meetings whose retention period is over. Only the leader does this, in small batches.

use std::sync::Arc;
use std::time::Duration;

use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::model::MeetingId;
use plenary_directory::state::Command;
use tokio_util::sync::CancellationToken;

use super::time_jump::next_pass;

/// How often meetings are checked. The retention period is in days, so a delay of minutes does not matter.
const CHECK_INTERVAL: Duration = Duration::from_mins(10);

/// The maximum number of meetings deleted per pass, so that a large backlog does not delay users' commands. Backlogs
/// arise on the first pass, and after the retention period is shortened.
const BATCH_SIZE: usize = 200;

/// Runs until cancelled.
pub(crate) async fn run(
    directory: Arc<dyn Directory>,
    clock: Clock,
    retention: Duration,
    cancelled: CancellationToken,
) {
    let mut checks = tokio::time::interval(CHECK_INTERVAL);
    while cancelled.run_until_cancelled(next_pass(&mut checks, &*directory, &clock)).await.is_some() {
        let status = directory.status();
        if status.leader == Some(status.node) {
            delete_expired(&*directory, &clock, retention).await;
        }
    }
}

async fn delete_expired(directory: &dyn Directory, clock: &Clock, retention: Duration) {
    let state = directory.read_local();
    let due: Vec<MeetingId> =
        state.expired_meetings(clock.now(), retention).map(|meeting| meeting.id).take(BATCH_SIZE).collect();
    for meeting in due {
        let (state, now) = (directory.read_local(), clock.now());
        if !state.agrees_on_retention() {
            return tracing::warn!("retention deletes nothing until all nodes report the same retention settings");
        }
        // The clock or the meeting may have been changed in the meantime.
        if !state.trusts_time(now) || !state.is_meeting_expired(meeting, now, retention) {
            continue;
        }
        let author = state.retention_author(meeting).map(Arc::new);
        match directory.propose_for(author, Some(meeting), Command::DeleteMeeting { meeting }).await {
            Ok(_) => tracing::info!(%meeting, "retention has deleted a meeting"),
            Err(error) => tracing::debug!(%meeting, %error, "could not delete an expired meeting; trying again later"),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicI64, Ordering};

    use plenary_directory::local::Local;
    use plenary_directory::model::{MeetingType, RoomId, Timestamp};
    use plenary_directory::state::NewMeeting;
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
            delete_expired(&directory, &clock, Duration::from_hours(24 * 30)).await;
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
}
