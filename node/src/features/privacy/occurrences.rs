//! Deletes the content of old occurrences of series. Only the leader does this, in small batches.

use std::sync::Arc;
use std::time::Duration;

use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::model::{MeetingId, Timestamp};
use plenary_directory::state::Command;
use tokio::task::spawn_blocking;
use tokio_util::sync::CancellationToken;

use super::time_jump::next_pass;

/// The maximum number of series per pass. Each returns to memory for a short time, so a backlog must not be done at
/// once.
const BATCH_SIZE: usize = 100;

/// Runs until cancelled. `kept` is the operator's period. `directory` must restore archived meetings for their commands.
pub(crate) async fn run(
    directory: Arc<dyn Directory>,
    clock: Clock,
    kept: Option<Duration>,
    cancelled: CancellationToken,
) {
    let mut last = None;
    while cancelled.run_until_cancelled(next_pass(&mut last, &*directory, &clock)).await.is_some() {
        let (status, now) = (directory.status(), clock.now());
        if status.leader == Some(status.node) && directory.read_local().trusts_time(now) {
            cancelled.run_until_cancelled(expire(&*directory, now, kept)).await;
        }
    }
}

async fn expire(directory: &dyn Directory, now: Timestamp, kept: Option<Duration>) {
    let state = directory.read_local();
    // Nodes of an older release can't decode the command.
    if state.cluster_version() < 3 {
        return;
    }
    let Some(shortest) = state.shortest_retention(|days| days.occurrence_days, kept) else { return };
    let find = move || state.expired_occurrences(now.before(shortest)).collect();
    // The search fails only when the process is about to end.
    let due: Vec<(MeetingId, Timestamp)> = spawn_blocking(find).await.unwrap_or_default();
    // Failures don't count, so that series with unreadable archives don't hold up the others.
    let mut done = 0;
    for (meeting, oldest) in due {
        if done == BATCH_SIZE {
            return;
        }
        let own = directory.read_local().retention_in(meeting, |days| days.occurrence_days, kept);
        let Some(before) = own.map(|kept| now.before(kept)).filter(|before| oldest < *before) else { continue };
        if !directory.read_local().agrees_on_retention() {
            return tracing::warn!("old occurrences don't expire until all nodes report the same retention settings");
        }
        let author = directory.read_local().retention_author(meeting).map(Arc::new);
        match directory.propose_for(author, Some(meeting), Command::ExpireOccurrences { meeting, before }).await {
            Ok(_) => {
                done += 1;
                tracing::info!(%meeting, %before, "retention has deleted old occurrences of a series");
            }
            Err(error) => tracing::debug!(%meeting, %error, "could not delete old occurrences; trying again later"),
        }
    }
}

#[cfg(test)]
mod tests {
    use plenary_directory::local::Local;
    use plenary_directory::model::{MeetingType, Policy, Preset, RetentionDays, RoomId, WhiteboardId};
    use plenary_directory::state::{NewMeeting, PolicyCommand, WhiteboardCommand};
    use uuid::Uuid;

    use super::*;

    /// Holds one occurrence of a new series, with a whiteboard.
    async fn held_series(directory: &Local, number: u128, tenant: &str) -> MeetingId {
        let id = Uuid::from_u128(number);
        let (meeting, whiteboard) = (MeetingId::from_uuid(id), WhiteboardId::from_uuid(id));
        let (tenant, creator) = (tenant.parse().expect("a tenant"), "ada".parse().expect("a user"));
        let plain = NewMeeting::new(meeting, RoomId::from_uuid(id), tenant, creator, "Standup");
        let (name, creator, annotates, room) = ("Plan".into(), None, None, None);
        let create = WhiteboardCommand::Create { meeting, whiteboard, name, creator, annotates, is_shown: false, room };
        for command in [
            Command::CreateMeeting(Arc::new(NewMeeting { meeting_type: MeetingType::Recurring, ..plain })),
            Command::StartMeeting { meeting },
            Command::Whiteboard(create),
            Command::EndMeeting { meeting },
        ] {
            directory.propose(None, command).await.expect("possible");
        }
        meeting
    }

    #[tokio::test]
    async fn a_policy_shortens_the_period_of_its_own_tenant_only() {
        let now = Clock::system().now();
        let directory = Local::single(Clock::from_fn(move || now), 1);
        let series = [held_series(&directory, 1, "campus").await, held_series(&directory, 2, "other").await];
        let retention = RetentionDays { occurrence_days: Some(2), ..RetentionDays::default() };
        let (tenant, policy) = ("campus".parse().expect("a tenant"), Policy { retention, ..Preset::Open.policy() });
        let set = PolicyCommand::Set { tenant, policy: Arc::new(policy), expected: None };
        directory.propose(None, Command::Policy(set)).await.expect("possible");

        let days = |count: u64| Duration::from_hours(24 * count);
        for (day, of_operator, left) in
            [(1, None, [1, 1]), (3, None, [0, 1]), (3, Some(4), [0, 1]), (5, Some(4), [0, 0])]
        {
            expire(&directory, now.after(days(day)), of_operator.map(days)).await;
            let state = directory.read_local();
            assert_eq!(series.map(|id| state.whiteboards(id).count()), left, "day {day}");
        }
    }

    #[tokio::test]
    async fn content_of_a_series_is_deleted_after_the_retention_period() {
        let directory = Local::single(Clock::system(), 1);
        let meeting = held_series(&directory, 1, "campus").await;
        let ended = directory.read_local();
        let end = ended.meeting(meeting).and_then(|series| series.ended_at).expect("it has ended");

        expire(&directory, end, Some(Duration::ZERO)).await;
        assert_eq!(directory.read_local().revision(), ended.revision(), "nothing is proposed before it is due");
        expire(&directory, Timestamp::from_millis(end.millis() + 1), Some(Duration::ZERO)).await;
        let state = directory.read_local();
        assert_eq!((state.whiteboards(meeting).count(), state.meeting(meeting)), (0, ended.meeting(meeting)));
        let audited: Vec<_> = state.audit(0).map(|entry| (entry.action.as_str(), entry.meeting)).collect();
        assert_eq!(audited, [("meeting.expire_occurrences", Some(meeting))]);
    }
}
