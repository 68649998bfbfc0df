//! Reactions to chat messages.
//!
//! Each participant's reactions are stored separately from the counts per message. A reaction therefore writes two
//! small records, regardless of how many people have already reacted.

use std::sync::Arc;

use crate::model::{MeetingId, MessageId, MessageReactions, ParticipantId, Permission};
use crate::state::invariant::ensure;
use crate::state::records::participants::is_visible;
use crate::state::{Applied, ChatRejection, EventKind, REACTION_BYTES_MAX, Rejection, State};

/// The maximum number of different emojis on a message.
pub const MESSAGE_EMOJIS_MAX: usize = 20;

/// The maximum number of reactions in a meeting's chat: enough for 1,000 people with 100 each, about 20 MB.
pub const CHAT_REACTIONS_MAX: usize = 100_000;

impl State {
    /// The reactions to a message. `None` if there have never been any.
    #[must_use]
    pub fn reactions_to(&self, meeting: MeetingId, sequence: u64) -> Option<&MessageReactions> {
        self.chat_reactions.get(&(meeting, sequence)).map(|reactions| &**reactions)
    }

    /// The emojis that a participant has chosen for a message.
    #[must_use]
    pub fn reactions_by(&self, meeting: MeetingId, sequence: u64, participant: ParticipantId) -> &[String] {
        self.chat_reactors.get(&((meeting, sequence), participant)).map_or(&[], Vec::as_slice)
    }

    /// The participants who have reacted to a message, with their emojis.
    pub fn reactors(&self, meeting: MeetingId, sequence: u64) -> impl Iterator<Item = (ParticipantId, &[String])> {
        let all = self.chat_reactors.prefixed(&(meeting, sequence), None);
        all.map(|((_, participant), emojis)| (*participant, emojis.as_slice()))
    }

    /// The messages that a participant has reacted to, by sequence number.
    pub fn reacted_to(&self, meeting: MeetingId, participant: ParticipantId) -> impl Iterator<Item = u64> {
        // Skip the search if the meeting has no reactions.
        let all = (self.chat_size(meeting).reactions > 0).then(|| self.chat_reactors.prefixed(&meeting, None));
        let theirs = all.into_iter().flatten().filter(move |((_, who), _)| *who == participant);
        theirs.map(|(((_, sequence), _), _)| *sequence)
    }

    pub(crate) fn react_to_message(
        &mut self,
        meeting: MeetingId,
        id: MessageId,
        participant: ParticipantId,
        emoji: &str,
        is_added: bool,
    ) -> Result<Applied, Rejection> {
        if !self.unless_ended(meeting)?.features.chat_enabled {
            return Err(ChatRejection::Disabled.into());
        }
        if emoji.len() > REACTION_BYTES_MAX {
            return Err(Rejection::TooLarge);
        }
        let me = self.participant(meeting, participant).ok_or(Rejection::ParticipantNotFound)?;
        if !is_visible(me) {
            return Err(Rejection::NotConnected);
        }
        let (sequence, message) = self.message_for(meeting, id, participant)?;
        let (readers, scope) = (message.readers(), message.scope);
        let own = self.reactions_by(meeting, sequence, participant);
        if own.iter().any(|one| one == emoji) == is_added {
            return Ok(Applied::Done);
        }
        self.check_not_frozen(meeting, message)?;
        if is_added {
            self.check_permission(meeting, Some(participant), Permission::React)?;
            self.check_private_chat(meeting, readers)?;
            self.check_room_for_reaction(meeting, sequence, emoji)?;
        }
        let mut own = own.to_vec();
        if is_added {
            own.push(emoji.to_owned());
        } else {
            own.retain(|one| one != emoji);
        }
        let reactions = self.put_reactions(meeting, sequence, participant, own);
        self.take_recent_event(
            |kind| matches!(kind, EventKind::MessageReactionsChanged { message, .. } if *message == id),
        );
        self.emit(EventKind::MessageReactionsChanged { meeting, message: id, readers, scope, reactions });
        Ok(Applied::Done)
    }

    fn check_room_for_reaction(&self, meeting: MeetingId, sequence: u64, emoji: &str) -> Result<(), Rejection> {
        let limit = |limit: usize| u32::try_from(limit).unwrap_or(u32::MAX);
        let counts = self.reactions_to(meeting, sequence).map_or(&[][..], |reactions| &reactions.counts);
        if counts.len() >= MESSAGE_EMOJIS_MAX && counts.iter().all(|(one, _)| one != emoji) {
            return Err(ChatRejection::TooManyEmojis { limit: limit(MESSAGE_EMOJIS_MAX) }.into());
        }
        if self.chat_size(meeting).reactions >= CHAT_REACTIONS_MAX {
            return Err(ChatRejection::TooManyReactions { limit: limit(CHAT_REACTIONS_MAX) }.into());
        }
        Ok(())
    }

    /// Replaces a participant's reactions to a message, and returns the new totals.
    fn put_reactions(
        &mut self,
        meeting: MeetingId,
        sequence: u64,
        participant: ParticipantId,
        emojis: Vec<String>,
    ) -> Arc<MessageReactions> {
        let (key, reactor) = ((meeting, sequence), ((meeting, sequence), participant));
        let changed_before = self.last_change(meeting, sequence);
        let before = self.chat_reactors.remove(&reactor).unwrap_or_default();
        let mut reactions = self.reactions_to(meeting, sequence).cloned().unwrap_or_default();
        before.iter().filter(|one| !emojis.contains(one)).for_each(|one| reactions.count(one, false));
        emojis.iter().filter(|one| !before.contains(one)).for_each(|one| reactions.count(one, true));
        reactions.revision = self.revision;
        let reactions = Arc::new(reactions);
        // The record remains after the last reaction is removed, so that reconnecting clients learn of the removal.
        self.chat_reactions.insert(key, Arc::clone(&reactions));
        self.index_change(meeting, sequence, changed_before);
        self.change_chat_size(meeting, |size| size.reactions = size.reactions + emojis.len() - before.len());
        if !emojis.is_empty() {
            self.chat_reactors.insert(reactor, emojis);
        }
        reactions
    }

    /// Deletes all reactions to a message.
    pub(super) fn remove_reactions_to(&mut self, meeting: MeetingId, sequence: u64) {
        let changed_before = self.last_change(meeting, sequence);
        if self.chat_reactions.remove(&(meeting, sequence)).is_none() {
            return;
        }
        self.index_change(meeting, sequence, changed_before);
        let all = self.chat_reactors.prefixed(&(meeting, sequence), None);
        let all: Vec<_> = all.map(|(key, emojis)| (*key, emojis.len())).collect();
        let count: usize = all.iter().map(|(_, count)| count).sum();
        for (key, _) in all {
            self.chat_reactors.remove(&key);
        }
        self.change_chat_size(meeting, |size| size.reactions -= count);
    }

    /// Deletes a participant's reactions, except in held recordings. Emits events if `is_shown` is set.
    pub(super) fn forget_reactions_of(&mut self, meeting: MeetingId, participant: ParticipantId, is_shown: bool) {
        let is_free =
            |sequence: &u64| !self.message_at(meeting, *sequence).is_some_and(|one| self.is_held(meeting, one));
        for sequence in self.reacted_to(meeting, participant).filter(is_free).collect::<Vec<_>>() {
            let reactions = self.put_reactions(meeting, sequence, participant, Vec::new());
            let message =
                self.message_at(meeting, sequence).map(|message| (message.id, message.readers(), message.scope));
            if let Some((message, readers, scope)) = message.filter(|_| is_shown) {
                self.emit(EventKind::MessageReactionsChanged { meeting, message, readers, scope, reactions });
            }
        }
    }

    pub(crate) fn check_chat_reactions(&self) -> Result<(), String> {
        for ((meeting, sequence), reactions) in self.chat_reactions.iter() {
            let counted: usize = reactions.counts.iter().map(|(_, count)| *count as usize).sum();
            let given: usize = self.reactors(*meeting, *sequence).map(|(_, emojis)| emojis.len()).sum();
            ensure(counted == given && self.chat.contains_key(&(*meeting, *sequence)), || {
                format!("the reactions to message {sequence} of {meeting} are counted")
            })?;
        }
        Ok(())
    }
}
