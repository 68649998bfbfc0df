//! The commands that were rejected because `apply` panicked on them (`cluster/adr/0029-panics.md`).
//!
//! Such a command never enters the log. The leader appends [`Command::RecordPanic`] under its proposal id instead.

use super::{Applied, Command, Proposal, Rejection, State};
use crate::format::struct_layout;
use crate::model::{NodeId, Timestamp};

/// The panics of one kind of command, in the latest release that had any.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Panics {
    pub release: String,
    pub count: u64,
    /// The node of the latest panic. Its log has the panic's message.
    pub node: NodeId,
    pub latest_at: Timestamp,
}

struct_layout!(Panics { release, count, node, latest_at });

impl Command {
    /// The name of the variant, such as `EndMeeting` or `Poll.Vote`. It has none of the command's data.
    #[must_use]
    pub fn kind(&self) -> String {
        let text = format!("{self:?}");
        let names = text.split(|letter: char| !letter.is_ascii_alphanumeric());
        names.take(if self.of_feature().is_some() { 2 } else { 1 }).collect::<Vec<_>>().join(".")
    }

    /// Whether the command is of this [kind](Self::kind), or is a batch with such a command.
    #[must_use]
    pub fn has_kind(&self, kind: &str) -> bool {
        self.kind() == kind
            || matches!(self, Self::Batch(commands) if commands.iter().any(|(command, _)| command.kind() == kind))
    }
}

impl State {
    /// The recorded panics, by [`Command::kind`].
    pub fn panics(&self) -> impl Iterator<Item = (&str, &Panics)> {
        self.panics.iter().map(|(kind, panics)| (kind.as_str(), panics))
    }

    /// Rejects the proposal that `record` stands for. This skips the steps that all other entries share, including the
    /// advance of the time, because the bug may be in one of them.
    pub(super) fn record_panic(&mut self, record: &Proposal, kind: &str, node: NodeId) -> Applied {
        if let Some(applied) = self.result_of_retry(record) {
            return applied;
        }
        let (kind, release) = (kind.to_owned(), self.node(node).map_or("", |node| node.release()).to_owned());
        let count = self.panics.get(&kind).filter(|known| known.release == release).map_or(0, |known| known.count) + 1;
        self.panics.insert(kind, Panics { release, count, node, latest_at: record.time });
        let applied = Applied::Rejected(Rejection::Panicked);
        self.store_outcome(record.id, &applied);
        applied
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::MeetingId;
    use crate::state::PollCommand;

    #[test]
    fn a_kind_names_the_variant_and_none_of_its_data() {
        let end = Command::EndMeeting { meeting: MeetingId::from_uuid(uuid::Uuid::nil()) };
        let kinds = [&end, &Command::RecordKeyReplacement, &Command::Poll(PollCommand::UnlinkVotes)].map(Command::kind);
        assert_eq!(kinds, ["EndMeeting", "RecordKeyReplacement", "Poll.UnlinkVotes"]);
        let batch = Command::Batch([(end, None)].into_iter().collect());
        assert_eq!(["Batch", "EndMeeting", "End"].map(|kind| batch.has_kind(kind)), [true, true, false]);
    }
}
