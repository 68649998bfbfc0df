//! Several commands of one node in one log entry (`api/adr/0011-batches.md`).
//!
//! A batch is not a transaction. Its commands are checked, executed and audited in order, and each has its own result.
//! They share only their revision and their time.

#[cfg(test)]
mod tests;

use std::ops::Deref;
use std::sync::Arc;

use super::{Applied, ClientChange, Command, LiveKitCommand, Proposal, State};
use crate::format::examples::Examples;
use crate::format::{Decoder, Encoder, FormatError, Layout};
use crate::model::Author;

/// The maximum number of commands in a batch. It bounds the time and the events of one entry.
pub const BATCH_MAX: usize = 64;

/// The number of [`Command::Batch`] and of [`Applied::Batch`] in their layouts.
const VARIANT: u32 = 270;

/// A command, and the user on whose behalf it is proposed.
pub type BatchedCommand = (Command, Option<Arc<Author>>);

/// The commands of a batch, or their results. None of them is a batch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Batch<T>(Arc<[T]>);

impl<T> Deref for Batch<T> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        &self.0
    }
}

impl<T> FromIterator<T> for Batch<T> {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Self {
        Self(items.into_iter().collect())
    }
}

impl<T: Layout> Layout for Batch<T> {
    fn encode(&self, to: &mut Encoder) {
        self.0.encode(to);
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        let count = u64::decode(from)?;
        // With nesting, a few kilobytes of input would overflow the stack.
        let item = |_| match from.clone().variant()? {
            VARIANT => Err(FormatError::Variant(VARIANT)),
            _ => T::decode(from),
        };
        (0..count).map(item).collect()
    }

    fn example(examples: &mut Examples) -> Self {
        Self::from_iter([T::example(examples)])
    }
}

impl Command {
    /// Whether the command may share a log entry. That excludes all commands whose revision identifies a record, such as
    /// a chat message, and all that the consensus layer inspects.
    #[must_use]
    pub fn is_batchable(&self) -> bool {
        self.batchable_since().is_some()
    }

    /// The cluster version from which the command is [batchable](Self::is_batchable).
    #[must_use]
    pub fn batchable_since(&self) -> Option<u8> {
        if self.changes_presence() { Some(4) } else { self.of_feature()?.batchable_since() }
    }

    /// The commands with which people join, publish and leave.
    const fn changes_presence(&self) -> bool {
        self.ignores_usage()
            || matches!(
                self,
                Self::JoinMeeting { .. }
                    | Self::RejoinAsGuest { .. }
                    | Self::StartWaiting { .. }
                    | Self::CloseSession { .. }
                    | Self::LiveKit(LiveKitCommand::ChangeClient {
                        change: ClientChange::Introduce(_) | ClientChange::Publish { .. },
                        ..
                    })
            )
    }

    /// The batchable commands to which no quota and no bound on guests applies.
    const fn ignores_usage(&self) -> bool {
        matches!(
            self,
            Self::UpdatePerson(_)
                | Self::OpenSession { .. }
                | Self::ResumeSession { .. }
                | Self::PublishTracks { .. }
                | Self::MuteTrack { .. }
                | Self::ForgetMove { .. }
        )
    }
}

impl State {
    pub(super) fn execute_batch(&mut self, entry: &Proposal, commands: &[BatchedCommand]) -> Applied {
        let results = commands.iter().enumerate().map(|(place, (command, author))| {
            debug_assert!(command.is_batchable(), "{command:?} needs an entry of its own");
            let proposal =
                Proposal { id: entry.id, time: entry.time, command: command.clone(), author: author.clone() };
            let applied = self.execute_once(&proposal);
            // Counting is expensive, so it waits until a command needs the counters, or until the end of the entry.
            if !commands[place..].iter().take(2).all(|(command, _)| command.ignores_usage()) {
                self.settle_usage(command);
            }
            applied
        });
        Applied::Batch(results.collect())
    }
}
