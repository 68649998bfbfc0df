//! Deletes meetings whose retention period is over. Only the leader does this, in small batches.

use std::sync::Arc;
use std::time::Duration;

use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::model::MeetingId;
use plenary_directory::state::Command;
use tokio_util::sync::CancellationToken;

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
    while cancelled.run_until_cancelled(checks.tick()).await.is_some() {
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
        if !directory.read_local().agrees_on_retention() {
            return tracing::warn!("retention deletes nothing until all nodes report the same retention settings");
        }
        // The meeting may have been changed or postponed in the meantime.
        if !directory.read_local().is_meeting_expired(meeting, clock.now(), retention) {
            continue;
        }
        if let Err(error) = directory.propose(Some(meeting), Command::DeleteMeeting { meeting }).await {
            tracing::debug!(%meeting, %error, "could not delete an expired meeting; trying again later");
        }
    }
}

#[cfg(test)]
mod tests {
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
        let directory = Local::single(Clock::system(), 1);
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
        let after = |days: i64| Clock::from_fn(move || Timestamp::from_millis(now.millis() + days * DAY));

        delete_expired(&directory, &after(29), Duration::from_hours(24 * 30)).await;
        assert_eq!(left(), [true; 4]);
        delete_expired(&directory, &after(31), Duration::from_hours(24 * 30)).await;
        assert_eq!(left(), [false, true, false, true], "neither one that is live nor one that is still to come");
    }
}
