//! Captions: a text transcript that can be read during and after a meeting.
//!
//! Only final lines are stored here; interim results travel on the room bus. Captions come from a node's speech
//! recognition, from participants with permission, and from applications. Recognised speech is stored only for speakers
//! who have consented to being recorded. So are the finished lines of [real-time text](real_time_text).

pub(crate) mod content;
mod deletion;
mod real_time_text;

#[cfg(test)]
pub(crate) mod tests;

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::format::{enum_layout, struct_layout};
use crate::model::{
    Author, Breakouts, Caption, CaptionSource, LiveCaptions, MeetingId, NodeId, Participant, ParticipantId,
    RecordingId, RoomId, Timestamp,
};
use crate::state::content::{ContentKind, HELD_FACTOR, Recorded};
use crate::state::eviction::{Evictable, List, Size};
use crate::state::index::{Index, is_live};
use crate::state::invariant::ensure;
use crate::state::{
    Applied, EventKind, FeatureCommand, Growth, Job, Need, Properties, Queue, RecordingRejection, Rejection, State,
};

/// The capacity for captions in a meeting, about fifty hours of speech.
pub const CAPTIONS_MAX: usize = if cfg!(test) { 12 } else { 50_000 };

/// The capacity from cluster version 6, which holds the transcripts of about 200 classes of a series.
const TRANSCRIBED_MAX: usize = if cfg!(test) { CAPTIONS_MAX } else { 4 * CAPTIONS_MAX };

/// The maximum number of captions per command.
pub const CAPTIONS_AT_ONCE: usize = 10;

/// The maximum size of a caption's text in bytes: 500 characters in any script, which is longer than any utterance.
pub const CAPTION_TEXT_MAX: usize = 2_000;

/// The maximum size of the name of a speaker in bytes: 100 characters in any script.
const NAME_MAX: usize = 400;

/// The maximum size of a language tag in bytes (RFC 5646 §4.4.1).
const LANGUAGE_MAX: usize = 35;

const _: () = assert!(
    CAPTIONS_AT_ONCE * (CAPTION_TEXT_MAX + NAME_MAX + LANGUAGE_MAX + 100) < 28 * 1024,
    "the captions of an entry fit into one value of the store"
);

const LIST: List = List(ContentKind::Captions, 0);

/// A command about captions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CaptionCommand {
    /// Appends captions.
    Add {
        meeting: MeetingId,
        writer: CaptionWriter,
        /// The captions to add. `apply` overwrites their numbers and the fields that depend on the writer: the source,
        /// the participants' names, and the room of a human captioner.
        captions: Vec<Caption>,
    },
    /// Turns the speech recognition on or off, or changes its language.
    SetLive {
        meeting: MeetingId,
        enabled: bool,
        /// See [`LiveCaptions::language`].
        language: Option<String>,
    },
    /// Assigns speech recognition for all rooms of a meeting to a node.
    AssignRecognizer {
        meeting: MeetingId,
        /// The epoch of the current assignment, if any. The command is rejected if the assignment has changed since.
        expected: Option<u64>,
        node: NodeId,
    },
    /// Grants or revokes the permission to write captions for a participant who is not a host.
    Permit { meeting: MeetingId, participant: ParticipantId, is_permitted: bool },
    /// Deletes all captions of a meeting, or those of one speaker.
    Delete { meeting: MeetingId, participant: Option<ParticipantId> },
    /// Replaces the text of a line in a recording's transcript, or deletes the line.
    Correct {
        meeting: MeetingId,
        recording: RecordingId,
        /// The log index of the entry that added the line.
        entry: u64,
        /// See [`Caption::number`].
        number: u32,
        text: Option<String>,
    },
}

/// The author of captions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CaptionWriter {
    /// Speech recognition, identified by the epoch of its assignment in [`LiveCaptions::recognizer`].
    Recognizer {
        epoch: u64,
    },
    Person(ParticipantId),
    Program,
    /// A participant who types instead of speaking.
    Typist(ParticipantId),
}

enum_layout!(CaptionSource { 0 since 2: Speech, 1 since 2: Person, 2 since 2: Program, 3 since 6: RealTimeText });
struct_layout!(Caption { participant, name, text, start, end, language, source, room, number } since 3 {
    writer,
    is_untimed,
});
struct_layout!(LiveCaptions { language, recognizer });
enum_layout!(CaptionWriter {
    0 since 2: Recognizer { epoch },
    1 since 2: Person(participant),
    2 since 2: Program,
    3 since 6: Typist(participant),
});
enum_layout!(CaptionCommand {
    0 since 2: Add { meeting, writer, captions },
    1 since 2: SetLive { meeting, enabled, language },
    2 since 2: AssignRecognizer { meeting, expected, node },
    3 since 2: Permit { meeting, participant, is_permitted },
    4 since 2: Delete { meeting, participant },
    5 since 6: Correct { meeting, recording, entry, number, text },
});

impl FeatureCommand for CaptionCommand {
    fn meeting(&self) -> Option<MeetingId> {
        let (Self::Add { meeting, .. }
        | Self::SetLive { meeting, .. }
        | Self::AssignRecognizer { meeting, .. }
        | Self::Permit { meeting, .. }
        | Self::Correct { meeting, .. }
        | Self::Delete { meeting, .. }) = self;
        Some(*meeting)
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::SetLive { meeting, enabled: true, .. } => Properties::audited_in("captions.start", *meeting),
            Self::SetLive { meeting, .. } => Properties::audited_in("captions.stop", *meeting).frees_space(),
            Self::Permit { meeting, participant, is_permitted } => {
                let name = if *is_permitted { "captions.permit" } else { "captions.forbid" };
                Properties::audited_of(name, *meeting, std::slice::from_ref(participant))
            }
            Self::Delete { meeting, participant } => {
                Properties::audited_of("captions.delete", *meeting, participant.as_slice()).frees_space()
            }
            Self::Correct { meeting, .. } => Properties::audited_in("captions.correct", *meeting),
            Self::Add { .. } | Self::AssignRecognizer { .. } => Properties::default(),
        }
    }

    fn growth(&self) -> Option<Growth<'_>> {
        let (Self::Add { meeting, .. } | Self::Correct { meeting, text: Some(_), .. }) = self else { return None };
        Some(Growth::Content(*meeting))
    }

    fn need(&self) -> Need {
        match self {
            Self::Delete { participant, .. } => participant.map_or(Need::CAPTIONS_TO_DELETE, Need::texts_of),
            Self::Correct { recording, .. } => Need::texts(*recording),
            Self::Add { .. } | Self::SetLive { .. } | Self::AssignRecognizer { .. } | Self::Permit { .. } => {
                Need::Nothing
            }
        }
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::Add { meeting, writer, captions } => state.add_captions(*meeting, *writer, captions),
            Self::SetLive { meeting, enabled, language } => {
                state.set_live_captions(*meeting, *enabled, language.as_ref())
            }
            Self::AssignRecognizer { meeting, expected, node } => {
                let live = state.live_captions(*meeting).cloned().ok_or(Rejection::AssignmentNotCurrent)?;
                let recognizer = Some(state.assign(live.recognizer, *expected, *node)?);
                state.put_live_captions(*meeting, Some(LiveCaptions { recognizer, ..live }));
                Ok(Applied::Done)
            }
            Self::Permit { meeting, participant, is_permitted } => {
                state.unless_ended(*meeting)?;
                let who = state.participant(*meeting, *participant).cloned().ok_or(Rejection::ParticipantNotFound)?;
                if who.may_caption != *is_permitted {
                    state.put_and_notify(Participant { may_caption: *is_permitted, ..who });
                }
                Ok(Applied::Done)
            }
            Self::Delete { meeting, participant } => state.delete_unheld_captions(*meeting, *participant),
            Self::Correct { meeting, recording, entry, number, text } => {
                state.correct_caption((*meeting, *entry), *number, *recording, text.as_deref())
            }
        }
    }
}

/// Typed captions count towards the share of the captioner, and recognised speech towards that of the speaker.
fn charged_for(caption: &Caption) -> Option<ParticipantId> {
    if caption.source == CaptionSource::Speech { caption.participant } else { caption.writer }
}

fn check_sizes(captions: &[Caption]) -> Result<(), Rejection> {
    let is_short = |one: &Caption| {
        one.text.len() <= CAPTION_TEXT_MAX
            && one.name.len() <= NAME_MAX
            && one.language.as_ref().is_none_or(|language| language.len() <= LANGUAGE_MAX)
    };
    if captions.len() <= CAPTIONS_AT_ONCE && captions.iter().all(is_short) { Ok(()) } else { Err(Rejection::TooLarge) }
}

impl State {
    /// The captions of a meeting, oldest first, each with the log index of the entry that added it.
    pub fn captions(&self, meeting: MeetingId) -> impl DoubleEndedIterator<Item = (u64, &Caption)> {
        self.captions_after(meeting, 0)
    }

    /// The captions that were added after the entry `revision`.
    pub fn captions_after(
        &self,
        meeting: MeetingId,
        revision: u64,
    ) -> impl DoubleEndedIterator<Item = (u64, &Caption)> {
        let entries = self.captions.prefixed(&meeting, Some(&(meeting, revision)));
        entries.flat_map(|((_, revision), captions)| captions.iter().map(move |caption| (*revision, caption)))
    }

    /// The number of captions of a meeting.
    #[must_use]
    pub fn caption_count(&self, meeting: MeetingId) -> usize {
        self.index.captions.get(&meeting).copied().unwrap_or(0)
    }

    /// The speech recognition settings of a meeting, if enabled. A node is only needed while the meeting is live.
    #[must_use]
    pub fn live_captions(&self, meeting: MeetingId) -> Option<&LiveCaptions> {
        self.live_captions.get(&meeting)
    }

    /// The live meetings in which speech is recognised.
    pub fn recognized_meetings(&self) -> impl Iterator<Item = (MeetingId, &LiveCaptions)> {
        let is_running = |meeting: MeetingId| self.meeting(meeting).is_some_and(is_live);
        self.live_captions
            .iter()
            .map(|(meeting, live)| (*meeting, live))
            .filter(move |(meeting, _)| is_running(*meeting))
    }

    /// The rooms in which a node recognises speech: the main room, and the open breakout rooms.
    pub fn recognized_rooms(&self, meeting: MeetingId) -> impl Iterator<Item = (RoomId, NodeId)> {
        let recognizer = self.live_captions(meeting).and_then(|live| live.recognizer);
        let record = self.meeting(meeting).filter(|record| is_live(record));
        record.zip(recognizer).into_iter().flat_map(move |(record, recognizer)| {
            let open = self.breakouts(meeting).filter(|breakouts| breakouts.are_open());
            let breakouts = open.into_iter().flat_map(|open: &Breakouts| open.rooms.iter().map(|room| room.id));
            std::iter::once(record.room).chain(breakouts).map(move |room| (room, recognizer.node))
        })
    }

    fn add_captions(
        &mut self,
        meeting: MeetingId,
        writer: CaptionWriter,
        captions: &[Caption],
    ) -> Result<Applied, Rejection> {
        if !is_live(self.unless_ended(meeting)?) {
            return Err(Rejection::MeetingNotLive);
        }
        let (source, room, typist) = match writer {
            CaptionWriter::Recognizer { epoch } => {
                let recognizer = self.live_captions(meeting).and_then(|live| live.recognizer);
                recognizer.filter(|node| node.epoch == epoch).ok_or(Rejection::AssignmentNotCurrent)?;
                (CaptionSource::Speech, None, None)
            }
            CaptionWriter::Person(person) => {
                let participant = self.participant(meeting, person).ok_or(Rejection::ParticipantNotFound)?;
                self.check_may_add(ContentKind::Captions, meeting, person)?;
                // Cluster version 2 does not store who wrote a caption.
                (CaptionSource::Person, Some(participant.room), (self.cluster_version() >= 3).then_some(person))
            }
            CaptionWriter::Program => (CaptionSource::Program, None, None),
            CaptionWriter::Typist(person) => {
                self.typist(meeting, person)?;
                (CaptionSource::RealTimeText, None, Some(person))
            }
        };
        check_sizes(captions)?;
        // Recognition lags, so a caption may contain speech from before the speaker consented. Check its start time.
        let has_agreed = |speaker: ParticipantId, start: Timestamp| {
            self.may_record(meeting, speaker)
                && self.consent(meeting, speaker).is_some_and(|consent| consent.at <= start)
        };
        let may_store = |one: &&Caption| match source {
            CaptionSource::Speech => one.participant.is_some_and(|speaker| has_agreed(speaker, one.start)),
            CaptionSource::RealTimeText => {
                typist.is_some_and(|who| one.participant == Some(who) && self.stores_speech(meeting, who, one.room))
            }
            CaptionSource::Person | CaptionSource::Program => true,
        };
        let complete = |(number, one): (u32, &Caption)| {
            let speaker = one.participant.and_then(|speaker| self.participant(meeting, speaker));
            let name = speaker.map_or_else(|| one.name.clone(), |speaker| speaker.name.clone());
            let end = one.end.min(self.now);
            Caption {
                name,
                start: one.start.min(end),
                end,
                source,
                room: room.unwrap_or(one.room),
                number,
                writer: typist,
                is_untimed: one.start >= end && self.cluster_version() >= 3,
                ..one.clone()
            }
        };
        let mut captions: Vec<Caption> = (0..).zip(captions.iter().filter(may_store)).map(complete).collect();
        let held = self.caption_count(meeting) - self.index.shares.total(&(meeting, LIST)).count;
        let is_refused = |one: &Caption| {
            self.is_frozen(meeting, one) || held >= HELD_FACTOR * self.captions_max() && self.is_held(meeting, one)
        };
        if source != CaptionSource::Speech && captions.iter().any(is_refused) {
            return Err(RecordingRejection::Held.into());
        }
        captions.retain(|one| !is_refused(one));
        self.check_room_for_lines(meeting, &captions)?;
        let captions: Arc<[Caption]> = captions.into();
        if !captions.is_empty() {
            self.put_captions((meeting, self.revision), Some(Arc::clone(&captions)));
            self.emit(EventKind::CaptionsAdded { meeting, captions });
            self.trim_captions(meeting);
        }
        Ok(Applied::Done)
    }

    /// Stores lines of a past recording. Nobody in a call is told of them.
    pub(crate) fn append_captions(&mut self, meeting: MeetingId, lines: Vec<Caption>) -> Result<Applied, Rejection> {
        check_sizes(&lines)?;
        let unfrozen = lines.into_iter().filter(|one| !self.is_frozen(meeting, one));
        let lines: Arc<[Caption]> = (0..).zip(unfrozen).map(|(number, one)| Caption { number, ..one }).collect();
        self.check_room_for_lines(meeting, &lines)?;
        self.put_captions((meeting, self.revision), Some(lines));
        self.trim_captions(meeting);
        Ok(Applied::Done)
    }

    fn correct_caption(
        &mut self,
        key @ (meeting, _): (MeetingId, u64),
        number: u32,
        recording: RecordingId,
        text: Option<&str>,
    ) -> Result<Applied, Rejection> {
        let recording = &self.recording(meeting, recording).ok_or(RecordingRejection::NotFound)?.clone();
        let mut lines = self.captions.get(&key).map(|lines| lines.to_vec()).unwrap_or_default();
        let place = lines.iter().position(|one| one.number == number && one.belongs_to(recording));
        let place = place.ok_or(RecordingRejection::LineNotFound)?;
        self.check_not_held(meeting, &lines[place])?;
        let deleted = text.is_none().then(|| lines.remove(place));
        if let Some(text) = text {
            text.clone_into(&mut lines[place].text);
        }
        check_sizes(&lines)?;
        self.put_captions(key, Some(lines.into()));
        if let Some(line) = deleted {
            self.note_deleted_line(recording, &line);
            self.withdraw_summary(recording);
        }
        self.revoke_claim(Job::of_recording(Queue::Summaries, recording));
        self.emit_once(EventKind::CaptionsChanged { meeting });
        Ok(Applied::Done)
    }

    fn captions_max(&self) -> usize {
        if self.cluster_version() >= 6 { TRANSCRIBED_MAX } else { CAPTIONS_MAX }
    }

    /// Checks that a meeting stores more captions of a speaker or a captioner. `None` stands for all applications.
    ///
    /// # Errors
    /// [`Rejection::ListFull`] or [`Rejection::ShareOfListUsed`]
    pub fn check_room_for_captions(&self, meeting: MeetingId, writer: Option<ParticipantId>) -> Result<(), Rejection> {
        let capacity = Size { count: self.captions_max(), bytes: 0 };
        self.check_capacity(meeting, &[LIST], self.writer(meeting, writer), capacity)
    }

    /// Held captions have a limit of their own.
    fn check_room_for_lines(&self, meeting: MeetingId, lines: &[Caption]) -> Result<(), Rejection> {
        let first = lines.iter().find(|one| !self.is_held(meeting, *one));
        first.map_or(Ok(()), |one| self.check_room_for_captions(meeting, charged_for(one)))
    }

    pub(crate) fn trim_captions(&mut self, meeting: MeetingId) {
        while self.evicts_content()
            && let Some(entry) = self.surplus_captions(meeting)
        {
            self.put_captions((meeting, entry), None);
        }
    }

    /// The log index of the captions to evict next, if the meeting has too many.
    fn surplus_captions(&self, meeting: MeetingId) -> Option<u64> {
        if !self.evicts_fairly() {
            let (oldest, _) = self.captions(meeting).next()?;
            return (self.caption_count(meeting) > CAPTIONS_MAX).then_some(oldest);
        }
        let (shares, list) = (&self.index.shares, (meeting, LIST));
        let victim = shares.victim(&list).filter(|_| shares.total(&list).count > self.captions_max())?;
        u64::try_from(victim.entry).ok()
    }

    pub(crate) fn share_of_captions(
        &self,
        index: &Index,
        meeting: MeetingId,
        entry: u64,
        captions: &[Caption],
    ) -> Evictable {
        Evictable {
            list: (meeting, LIST),
            writer: self.writer(meeting, captions.first().and_then(charged_for)),
            entry: entry.into(),
            size: Size { count: captions.len(), bytes: 0 },
            is_held: captions.iter().any(|one| index.is_held(meeting, one)),
        }
    }

    /// Inserts, replaces or removes the captions of an entry.
    fn put_captions(&mut self, key: (MeetingId, u64), captions: Option<Arc<[Caption]>>) {
        let added = captions.as_ref().map_or(0, |captions| captions.len());
        let captions = captions.filter(|captions| !captions.is_empty());
        let share = |captions: &Arc<[Caption]>| self.share_of_captions(&self.index, key.0, key.1, captions);
        let (before, now) = (self.captions.get(&key).map(share), captions.as_ref().map(share));
        before.into_iter().for_each(|share| self.index.shares.remove(share));
        now.into_iter().for_each(|share| self.index.shares.add(share));
        let removed = match captions {
            Some(captions) => self.captions.insert(key, captions),
            None => self.captions.remove(&key),
        };
        let count = self.caption_count(key.0) + added - removed.map_or(0, |captions| captions.len());
        if count == 0 {
            self.index.captions.remove(&key.0);
        } else {
            self.index.captions.insert(key.0, count);
        }
    }

    fn set_live_captions(
        &mut self,
        meeting: MeetingId,
        enabled: bool,
        language: Option<&String>,
    ) -> Result<Applied, Rejection> {
        self.unless_ended(meeting)?;
        if enabled {
            self.check_not_encrypted(meeting)?;
        }
        if language.is_some_and(|language| language.len() > LANGUAGE_MAX) {
            return Err(Rejection::TooLarge);
        }
        let before = self.live_captions(meeting);
        let recognizer = before.and_then(|live| live.recognizer);
        let live = enabled.then(|| LiveCaptions { language: language.cloned(), recognizer });
        if before != live.as_ref() {
            self.put_live_captions(meeting, live);
        }
        Ok(Applied::Done)
    }

    fn put_live_captions(&mut self, meeting: MeetingId, live: Option<LiveCaptions>) {
        match live {
            Some(live) => self.live_captions.insert(meeting, live),
            None => self.live_captions.remove(&meeting),
        };
        self.emit(EventKind::LiveCaptionsChanged { meeting });
    }

    /// Discards the speech that is being recognised. The leader then assigns a node again.
    pub(crate) fn restart_recognition(&mut self, meeting: MeetingId) {
        if let Some(live) = self.live_captions(meeting).cloned() {
            self.put_live_captions(meeting, Some(LiveCaptions { recognizer: None, ..live }));
        }
    }

    /// Turns the speech recognition of a meeting off.
    pub(crate) fn end_live_captions(&mut self, meeting: MeetingId) {
        if self.live_captions(meeting).is_some() {
            self.put_live_captions(meeting, None);
        }
    }

    /// Clamps the times of captions to `to`.
    pub(crate) fn correct_captions(&mut self, to: Timestamp) {
        let is_late = |captions: &Arc<[Caption]>| captions.iter().any(|caption| caption.end > to);
        let late = self.captions.iter().filter(|(_, captions)| is_late(captions)).map(|((meeting, _), _)| *meeting);
        for meeting in late.collect::<BTreeSet<MeetingId>>() {
            self.rewrite_captions(
                meeting,
                |_, one| one.end > to || one.start > to,
                |one| Some(Caption { start: one.start.min(to), end: one.end.min(to), ..one.clone() }),
            );
        }
    }

    pub(crate) fn check_captions(&self) -> Result<(), String> {
        // Skip the limit with fair eviction: after a hold ends, surplus captions stay until new ones are added.
        let is_bounded = self.evicts_fairly() || self.index.captions.iter().all(|(_, count)| *count <= CAPTIONS_MAX);
        ensure(is_bounded && self.captions.values().all(|captions| !captions.is_empty()), || {
            "no entry of captions is empty, and their number is within its limit".to_owned()
        })
    }
}
