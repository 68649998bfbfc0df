//! A directory that notes which kinds of commands it has applied.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use plenary_directory::changes::Changes;
use plenary_directory::directory::{Directory, ProposeError, RaftStatus, ReadError, Written};
use plenary_directory::local::Local;
use plenary_directory::model::{Author, MeetingId};
use plenary_directory::state::{Applied, Command, State};
use tokio::sync::watch;

pub(crate) struct CommandLog {
    pub(crate) directory: Arc<Local>,
    pub(crate) applied: Mutex<BTreeSet<String>>,
}

/// The first two levels of a command's variants, such as `EndMeeting` or `Account::Disable`.
pub(crate) fn name_of(command: &Command) -> String {
    let text = format!("{command:?}");
    text.split([' ', ')']).next().unwrap().split('(').take(2).collect::<Vec<_>>().join("::")
}

impl CommandLog {
    fn note(&self, command: &Command, result: &Applied) {
        if let (Command::Batch(commands), Applied::Batch(results)) = (command, result) {
            commands.iter().zip(results.iter()).for_each(|((command, _), result)| self.note(command, result));
        } else if !matches!(result, Applied::Rejected(_)) {
            self.applied.lock().insert(name_of(command));
        }
    }
}

impl Directory for CommandLog {
    fn propose_for(
        &self,
        author: Option<Arc<Author>>,
        meeting: Option<MeetingId>,
        command: Command,
    ) -> BoxFuture<'_, Result<Written, ProposeError>> {
        Box::pin(async move {
            let written = self.directory.propose_for(author, meeting, command.clone()).await?;
            self.note(&command, &written.applied);
            Ok(written)
        })
    }

    fn read_local(&self) -> Arc<State> {
        self.directory.read_local()
    }

    fn read_at_least(&self, revision: u64) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        self.directory.read_at_least(revision)
    }

    fn read_linearizable(&self) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        self.directory.read_linearizable()
    }

    fn changes(&self) -> &Changes {
        self.directory.changes()
    }

    fn revisions(&self) -> watch::Receiver<u64> {
        self.directory.revisions()
    }

    fn status(&self) -> RaftStatus {
        self.directory.status()
    }
}
