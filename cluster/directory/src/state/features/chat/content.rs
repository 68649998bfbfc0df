//! The life cycle of messages and their reactions.

use uuid::Uuid;

use crate::model::{ChatReader, MeetingId, Message, MessageId, Permission, Timestamp};
use crate::state::content::expiry::{Ends, Inventory};
use crate::state::content::{
    Archiving, Audience, Coverage, Declaration, Details, Erasure, Expiry, Hold, Limit, Readable, Recorded, SegmentKind,
    Segments, Split, Viewer, tables,
};
use crate::state::index::Index;
use crate::state::tables::Merge;
use crate::state::{Action, EventContent, Need, Periods, State};

tables!(Chat {
    chat => (|_, one| [&[one.participant], one.to.as_slice(), &one.mentions.participants].concat()),
    chat_reactions => nobody,
    chat_reactors => (|(_, who), _| vec![*who]),
} indexes: messages, message_ids, chat_changes, private_messages, room_messages);

pub(crate) const CONTENT: Declaration = Declaration {
    tables: TABLES,
    audience: Audience::of::<Message>(),
    permission: Some(Permission::Chat),
    close: None,
    expiry: Expiry::WithOccurrence(list),
    limit: Limit::Evicts {
        entries: |state, index, id| {
            state.messages(id).map(|(at, one)| state.share_of_message(index, id, at, one)).collect()
        },
        trim: State::trim_chat,
    },
    hold: Hold::Covered,
    archiving: Archiving {
        summarise: |state, meeting, archive| {
            let size = state.chat_size(meeting);
            archive.messages = u32::try_from(size.count - size.private).unwrap_or(u32::MAX);
        },
        ..Archiving::with(Segments {
            split: Split::ByTime(SegmentKind::Chat),
            is_due: |state, past| state.messages_before(past.series.id, past.end).next().is_some(),
            copy: |state, past, rows| {
                let messages = state.chat.range((past.series.id, 0)..(past.series.id, past.end));
                for (key, message) in messages.take_while(|_| past.has_room()) {
                    past.copy(&mut rows.chat, [(key, message)]);
                    for file in &message.files {
                        let record = state.files.prefixed(&(key.0, file.id), None);
                        past.copy(&mut rows.files, record.filter(|(_, file)| file.packed.is_some()));
                    }
                    past.copy(&mut rows.chat_reactions, state.chat_reactions.prefixed(key, None));
                    past.copy(&mut rows.chat_reactors, state.chat_reactors.prefixed(key, None));
                }
            },
            count: |rows| rows.chat.len(),
            names: |_| Vec::new(),
            erase: |state, missed| {
                missed.participant.iter().for_each(|one| state.erase_messages_of(one.meeting, one.id, missed.was_live));
            },
            details: Details {
                add: Some(add_segment),
                after_removal: State::delete_files_of_lost_messages,
                ..Details::NONE
            },
        })
    },
    erasure: Erasure {
        participant: |state, one| {
            if state.may_have_written(one) || state.chat_size(one.meeting).reactions > 0 {
                state.forget_messages_of(one.meeting, one.id);
            }
        },
        is_reported: |state, meeting, delivery| {
            let EventContent::Message(at) = delivery.content else { return false };
            state.message_at(meeting, at).is_none_or(|one| state.is_erased(meeting, one.participant))
        },
        ..Erasure::NOTHING
    },
    index: rebuild_index,
    check: State::check_chat_reactions,
};

/// A message must have been sent, and last edited, in the viewer's periods.
impl Readable for Message {
    const READERS: Action = Action::UseChat;

    fn filter<'a>(state: &'a State, viewer: &'a Viewer) -> impl Fn(&Self) -> bool + 'a {
        let was_sent_to = state.was_sent_to(viewer);
        move |one| was_sent_to(one) && viewer.sees_change(one.edited_at)
    }
}

impl State {
    /// The test of whether a viewer could read a message when it was sent. A private message is meant for its recipient
    /// whenever they come.
    pub(crate) fn was_sent_to<'a>(&'a self, viewer: &'a Viewer) -> impl Fn(&Message) -> bool + 'a {
        let public = self.public_chat_periods(viewer);
        move |one| {
            let is_public = one.to.is_none();
            viewer.periods.contain(one.sent_at)
                && (!is_public || public.contain(one.sent_at))
                && (is_public && viewer.is_host || self.may_read_message(viewer.meeting, viewer.participant, one))
        }
    }

    /// Whether no message from `time` on lies outside a viewer's periods.
    #[must_use]
    pub fn sees_chat_since(&self, viewer: &Viewer, time: Timestamp) -> bool {
        viewer.periods.cover(time, None) && self.public_chat_periods(viewer).cover(time, None)
    }

    fn public_chat_periods(&self, viewer: &Viewer) -> Periods {
        if viewer.is_host { Periods::all() } else { self.chat_periods_of(viewer.meeting, viewer.participant) }
    }
}

impl Recorded for Message {
    fn is_in(&self, coverage: Coverage) -> bool {
        let is_public = self.is_visible_to(ChatReader { participant: None, room: coverage.room });
        coverage.has_chat && is_public && coverage.overlaps(self.sent_at, Some(self.sent_at))
    }
}

impl Need {
    #[must_use]
    pub fn message(id: MessageId) -> Self {
        let segment_of = |state: &State, meeting, id| {
            state.message(meeting, MessageId::from_uuid(Uuid::from_u128(id))).is_none().then_some(SegmentKind::Chat)
        };
        Self::Entry(segment_of, id.uuid().as_u128())
    }

    /// The message with this sequence number.
    #[must_use]
    pub fn message_at(sequence: u64) -> Self {
        Self::Entry(|state, meeting, at| segment_at(state, meeting, at.try_into().ok()?), sequence.into())
    }
}

/// The segments to read for the message with this sequence number, unless it is resident.
pub(crate) fn segment_at(state: &State, meeting: MeetingId, sequence: u64) -> Option<SegmentKind> {
    state.message_at(meeting, sequence).is_none().then_some(SegmentKind::Chat)
}

fn list(state: &State, ends: &Ends, inventory: &mut Inventory) {
    for (sequence, one) in state.messages(ends.meeting) {
        let people = state.reactors(ends.meeting, sequence).map(|(id, _)| id).chain([one.participant]).chain(one.to);
        let end = ends.unless_held(state, one, Some(one.sent_at));
        inventory.add(end, people, move |state, ends| state.remove_message(ends.meeting, sequence));
    }
}

fn add_segment(state: &mut State, rows: &State) {
    let Some(((series, _), _)) = rows.chat.get_min() else { return };
    let (index, added) = (&mut state.index, &rows.index);
    if index.whole.is_some() {
        // Everyone who joins reads the chat. Adding the resident messages to the archived ones, and not the other way
        // round, takes no longer for an older series.
        let resident = std::mem::replace(&mut state.chat, rows.chat.clone());
        state.chat.copy_prefixed(&resident, series);
        let resident = std::mem::replace(&mut index.message_ids, added.message_ids.clone());
        resident.prefixed(series).for_each(|key| index.message_ids.insert(*key));
    } else {
        state.chat.merge(&rows.chat, Merge::Add);
        index.message_ids.merge(&added.message_ids, Merge::Add);
    }
    state.chat_reactions.merge(&rows.chat_reactions, Merge::Add);
    state.chat_reactors.merge(&rows.chat_reactors, Merge::Add);
    index.chat_changes.merge(&added.chat_changes, Merge::Add);
    added.messages.iter().for_each(|(key, size)| index.messages.change(*key, |sum| sum.add_all(*size)));
    added.private_messages.iter().for_each(|(key, count)| index.private_messages.change(*key, |sum| *sum += count));
    added.room_messages.iter().for_each(|(key, count)| index.room_messages.change(*key, |sum| *sum += count));
}

fn rebuild_index(state: &State, index: &mut Index) {
    for ((meeting, sequence), message) in state.chat.iter() {
        index.messages.change(*meeting, |kept| kept.add(message));
        index.message_ids.insert((*meeting, message.id, *sequence));
        index.count_message(*meeting, message, true);
        let changed = state.last_change(*meeting, *sequence);
        if changed > 0 {
            index.chat_changes.insert((*meeting, changed, *sequence));
        }
    }
    for (((meeting, _), _), emojis) in state.chat_reactors.iter() {
        index.messages.change(*meeting, |kept| kept.reactions += emojis.len());
    }
}
