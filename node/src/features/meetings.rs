//! Clears the meetings that everybody has left, and later marks them as dormant. Only the leader does this.

use std::sync::Arc;
use std::time::Duration;

use futures_util::{TryStreamExt, stream};
use plenary_api::features::meetings::deserted::Desertions;
use plenary_directory::clock::Clock;
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::model::Author;
use plenary_directory::state::Command;
use tokio_util::sync::CancellationToken;

use crate::ticks;

const CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// The number of commands that are proposed concurrently. Classes end together.
const CONCURRENCY: usize = 16;

/// Runs until cancelled.
pub(crate) async fn run(directory: Arc<dyn Directory>, clock: Clock, cancelled: CancellationToken) {
    let (mut checks, mut desertions) = (ticks::interval(CHECK_INTERVAL), Desertions::default());
    let work = async {
        loop {
            checks.tick().await;
            let status = directory.status();
            let leads = status.leader == Some(status.node);
            desertions = if leads { clear_due(&*directory, &clock, desertions).await } else { Desertions::default() };
        }
    };
    cancelled.run_until_cancelled(work).await;
}

async fn clear_due(directory: &dyn Directory, clock: &Clock, mut desertions: Desertions) -> Desertions {
    let (state, now) = (directory.read_local(), clock.now());
    // Recurrence rules can be slow to evaluate.
    let found = tokio::task::spawn_blocking(move || (desertions.due(&state, now), desertions));
    let (commands, desertions) = found.await.unwrap_or_default();
    let commands = stream::iter(commands.into_iter().map(Ok));
    if let Err(error) = commands.try_for_each_concurrent(CONCURRENCY, |command| propose(directory, command)).await {
        tracing::debug!(%error, "could not clear a deserted meeting; trying again");
    }
    desertions
}

async fn propose(directory: &dyn Directory, command: Command) -> Result<(), ProposeError> {
    let meeting = command.meeting();
    let tenant = meeting.and_then(|id| Some(directory.read_local().meeting(id)?.tenant.clone()));
    let author = tenant.map(|tenant| Arc::new(Author::automatic(tenant)));
    match directory.propose_for(author, meeting, command).await {
        // Somebody has come back, which does not concern the other meetings.
        Ok(_) | Err(ProposeError::Rejected(_)) => Ok(()),
        Err(error) => Err(error),
    }
}
