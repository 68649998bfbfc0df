//! The list of the kinds of content, and of the tables that have rows of meetings but no content.

use super::Declaration;
use super::tables::other_tables;
use crate::format::enum_layout;
use crate::model::WhiteboardId;
use crate::state::features::{
    attendance, breakouts, captions, chat, files, notes, polls, quality, questions, recordings, registrations, stays,
    whiteboards,
};

macro_rules! content_kinds {
    ($($(#[$doc:meta])* $kind:ident: $declaration:path,)+) => {
        /// A kind of content. Matches on it have no wildcard, so a new kind does not compile until each has it.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum ContentKind { $($(#[$doc])* $kind,)+ }

        impl ContentKind {
            pub const ALL: &'static [Self] = &[$(Self::$kind,)+];
        }

        pub(super) const DECLARATIONS: &[Declaration] = &[$($declaration,)+];
    };
}

// Add new kinds at the end: the order of their events is part of the replicated state, so it must be the same in all
// releases. Rules that delete go backwards, so that a kind still finds the ones that it refers to.
content_kinds! {
    /// When each participant was in which room.
    Stays: stays::CONTENT,
    Polls: polls::content::CONTENT,
    Chat: chat::content::CONTENT,
    /// Files in the chat, images on whiteboards, and the pages of decks.
    Files: files::content::CONTENT,
    /// Whiteboards and decks, with their drawings.
    Whiteboards: whiteboards::content::CONTENT,
    Recordings: recordings::content::CONTENT,
    Captions: captions::content::CONTENT,
    /// The answers to being recorded and streamed.
    Consents: recordings::consents::CONTENT,
    Attendance: attendance::content::CONTENT,
    Quality: quality::content::CONTENT,
    Questions: questions::content::CONTENT,
    /// The summaries of recordings.
    Summaries: recordings::summaries::CONTENT,
    /// The groups that are prepared for a date.
    PlannedGroups: breakouts::plans::CONTENT,
    /// The registrations that wait for approval or were declined. An approved one is part of a participant's record.
    Registrations: registrations::content::CONTENT,
    /// The shared notes of each room.
    Notes: notes::content::CONTENT,
}

/// What a segment holds. Kinds are kept apart, so that reading the chat doesn't load years of captions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SegmentKind {
    /// Messages and their reactions. The records of their files come along if those are packed.
    Chat,
    Captions,
    /// Closed polls and their votes.
    Polls,
    Questions,
    Attendance,
    Quality,
    /// All elements of one whiteboard.
    Drawing(WhiteboardId),
    /// The records of the packed slides and images of whiteboards.
    Files,
    Summaries,
    /// Closed notes and their edits.
    Notes,
}

enum_layout!(SegmentKind {
    0 since 4: Chat,
    1 since 4: Captions,
    2 since 4: Polls,
    3 since 4: Questions,
    4 since 4: Attendance,
    5 since 4: Quality,
    6 since 4: Drawing(whiteboard),
    7 since 6: Files,
    8 since 6: Summaries,
    9 since 6: Notes,
});

impl SegmentKind {
    pub(crate) const fn content(self) -> ContentKind {
        match self {
            Self::Chat => ContentKind::Chat,
            Self::Captions => ContentKind::Captions,
            Self::Polls => ContentKind::Polls,
            Self::Questions => ContentKind::Questions,
            Self::Attendance => ContentKind::Attendance,
            Self::Quality => ContentKind::Quality,
            Self::Drawing(_) => ContentKind::Whiteboards,
            Self::Files => ContentKind::Files,
            Self::Summaries => ContentKind::Summaries,
            Self::Notes => ContentKind::Notes,
        }
    }
}

// No occurrence's expiry deletes these rows, and no erasure finds them unless a feature asks for it.
other_tables! {
    // The meeting itself, its people and its settings. They move into its archive, and go when it is deleted.
    archived: meetings, participants, shared, breakouts, occurrences, later_invitations, vacancies, backstages;
    // These go when it is deleted too, but stay in memory while it is archived.
    resident: rooms, mails, reminded, waiting_room_messages, objects, recording_shares, watch_links, platform_meetings,
        callbacks, archives, archived_people, archived_witnesses, archived_visitors, archived_occurrences,
        restored_chunks, segments, segment_chunks, segment_erasures, pack_gaps;
    // These go when the occurrence ends.
    live: audiences, streams, livekit_rooms, announced_sessions, awaited_tracks, rehearsals, room_settings,
        documents, node_choices;
}
