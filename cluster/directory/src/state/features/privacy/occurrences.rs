//! Lets the old occurrences of a series expire. The series itself, its settings and its drafts stay.
//!
//! Each piece of content gets the end time of its occurrence ([`ends`]), and is deleted once that time is old enough.
//! A participant gets the latest time of anything that refers to them, so that nothing that stays loses its author.

mod attendance;
mod ends;

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use crate::model::{
    Meeting, MeetingId, MeetingType, Participant, ParticipantId, ParticipantStatus, PollId, QuestionId, RecordingId,
    Timestamp, WhiteboardId,
};
use crate::state::index::is_live;
use crate::state::{Applied, ContentKind, EventKind, Rejection, State};
use ends::{Ends, NEVER};

/// Something that expires with an occurrence.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Item {
    Recording(RecordingId),
    /// A message, with its reactions and files.
    Message(u64),
    Poll(PollId),
    Question(QuestionId),
    Whiteboard(WhiteboardId),
    Caption,
    /// The attendees of the occurrence that ended with this log entry.
    Attendees(u64),
    /// The oldest stays of a participant.
    Attendance(ParticipantId),
    /// The oldest entries in the quality history of a participant.
    Quality(ParticipantId),
    Participant(ParticipantId),
}

/// The items of a series, each with the end of its occurrence.
#[derive(Default)]
struct Inventory {
    items: Vec<(Timestamp, Item)>,
    /// For each participant, the latest end of anything that refers to them.
    needed: BTreeMap<ParticipantId, Timestamp>,
}

impl Inventory {
    fn add(&mut self, end: Timestamp, item: Item, people: impl IntoIterator<Item = ParticipantId>) {
        if end != NEVER {
            self.items.push((end, item));
        }
        self.need(end, people);
    }

    fn need(&mut self, end: Timestamp, people: impl IntoIterator<Item = ParticipantId>) {
        for id in people {
            self.needed.entry(id).and_modify(|latest| *latest = end.max(*latest)).or_insert(end);
        }
    }
}

impl State {
    /// The series that are not live and have content of an occurrence that ended before `before`, each with the end of
    /// the oldest such occurrence. This includes archived series.
    pub fn expired_occurrences(&self, before: Timestamp) -> impl Iterator<Item = (MeetingId, Timestamp)> {
        let resident = self.meetings().filter_map(|one| Some((one.id, self.oldest_expirable(one)?)));
        let archived = self.archives.iter().filter_map(|(id, archive)| Some((*id, archive.oldest_expirable?)));
        resident.chain(archived).filter(move |(_, end)| *end < before)
    }

    /// The end of the oldest occurrence that has content which can expire. `None` unless the meeting is a series that
    /// is not live.
    pub(crate) fn oldest_expirable(&self, meeting: &Meeting) -> Option<Timestamp> {
        if meeting.meeting_type != MeetingType::Recurring || is_live(meeting) {
            return None;
        }
        self.oldest_to_expire(meeting)
    }

    /// Like [`Self::oldest_expirable`], also while the series is live. With segments, the result can be too early once,
    /// until the expiry has restored them.
    pub(crate) fn oldest_to_expire(&self, series: &Meeting) -> Option<Timestamp> {
        let latest = self.segments(series.id).next_back();
        // The ends of these items depend on archived rows, so they were counted when those rows were sealed.
        let is_counted = |(end, item): &(Timestamp, Item)| {
            if let Item::Whiteboard(id) = item {
                return self.has_archived(series.id, ContentKind::Drawing(*id));
            }
            matches!(item, Item::Participant(_))
                && latest.is_some_and(|(sealed, segment)| *end <= segment.until && series.revision < sealed)
        };
        let resident = self.inventory(series, &Ends::of(self, series)).into_iter().filter(|one| !is_counted(one));
        let archived = self.segments(series.id).filter_map(|(_, segment)| segment.oldest_expirable);
        resident.map(|(end, _)| end).chain(archived).min()
    }

    pub(crate) fn expire_occurrences(&mut self, meeting: MeetingId, before: Timestamp) -> Result<Applied, Rejection> {
        let series = self.meeting(meeting).ok_or(Rejection::MeetingNotFound)?;
        if is_live(series) {
            return Err(Rejection::MeetingLive);
        }
        if series.meeting_type != MeetingType::Recurring || !self.agrees_on_retention() {
            return Err(Rejection::RecordChanged);
        }
        let ends = Ends::of(self, series);
        let items = self.inventory(series, &ends);
        self.remove_captions(meeting, |state, caption| ends.of_caption(state, caption) < before);
        for (_, item) in items.into_iter().filter(|(end, _)| *end < before) {
            match item {
                Item::Recording(id) => {
                    self.recording(meeting, id).cloned().iter().for_each(|one| self.delete_recording(one));
                }
                Item::Message(sequence) => self.remove_message(meeting, sequence),
                Item::Poll(id) => self.remove_poll(meeting, id),
                Item::Question(id) => self.remove_question(meeting, id),
                Item::Whiteboard(id) => self.remove_whiteboard(meeting, id),
                Item::Caption => {}
                Item::Attendees(revision) => self.remove_attendees((meeting, revision)),
                Item::Attendance(id) => self.trim_attendance(meeting, id, |stay| ends.of_stay(stay) >= before),
                Item::Quality(id) => self.trim_quality(meeting, id, |at| ends.at(at) >= before),
                Item::Participant(id) => {
                    self.trim_attendance(meeting, id, |_| false);
                    self.remove_participant(meeting, id);
                }
            }
        }
        self.remove_expired_events(meeting);
        Ok(Applied::Done)
    }

    /// The items of a series that can expire, with the end of their occurrence. Participants come last.
    fn inventory(&self, series: &Meeting, ends: &Ends) -> Vec<(Timestamp, Item)> {
        let mut inventory = Inventory::default();
        self.list_content(series.id, ends, &mut inventory);
        for (revision, end) in self.attended_occurrences(series.id) {
            inventory.add(end, Item::Attendees(revision), None);
        }
        for one in self.participants(series.id) {
            let stays = self.stays_of(one);
            let stays = || stays.iter().map(|stay| ends.of_stay(stay));
            if let Some(oldest) = stays().min().filter(|_| self.has_attendance(one)) {
                inventory.add(oldest, Item::Attendance(one.id), None);
            }
            if let Some(oldest) = self.oldest_quality(series.id, one.id) {
                inventory.add(ends.at(oldest), Item::Quality(one.id), None);
            }
            if self.is_former(series, one) {
                // Erasure finds recorded people by their participant records.
                let recordings = ends.recordings().filter(|(recording, _)| self.may_be_recorded(recording, one));
                let others =
                    [Some(ends.at(one.left_at.unwrap_or(one.added_at))), inventory.needed.get(&one.id).copied()];
                let last = stays().chain(recordings.map(|(_, end)| end)).chain(others.into_iter().flatten()).max();
                inventory.add(last.unwrap_or(NEVER), Item::Participant(one.id), None);
            }
        }
        inventory.items
    }

    fn list_content(&self, meeting: MeetingId, ends: &Ends, inventory: &mut Inventory) {
        for (recording, end) in ends.recordings() {
            let answered = self.proofs_of_consent.prefixed(&(meeting, recording.id), None).map(|((_, id), _)| *id);
            let people = answered.chain(self.erasures(recording)).chain(recording.started_by);
            inventory.add(end, Item::Recording(recording.id), people);
        }
        for (sequence, message) in self.messages(meeting) {
            let people = self.reactors(meeting, sequence).map(|(id, _)| id).chain([message.participant]);
            let end = ends.unless_held(self, message, Some(message.sent_at));
            inventory.add(end, Item::Message(sequence), people.chain(message.to));
        }
        for poll in self.polls(meeting) {
            let voters = self.votes.prefixed(&poll.id, None).map(|((_, id), _)| *id);
            let authors = poll.authors.iter().filter_map(|user| Some(self.participant_of(meeting, user)?.id));
            inventory.add(ends.unless_held(self, poll, poll.closed_at), Item::Poll(poll.id), voters.chain(authors));
        }
        for question in self.questions(meeting) {
            let voters = self.question_votes.prefixed(&question.id, None).map(|((_, id), ())| *id);
            let people = voters.chain(question.participant).chain(question.answered_by);
            inventory.add(
                ends.unless_held(self, question, Some(question.asked_at)),
                Item::Question(question.id),
                people,
            );
        }
        for (_, caption) in self.captions(meeting) {
            let people = caption.participant.into_iter().chain(caption.writer);
            inventory.add(ends.of_caption(self, caption), Item::Caption, people);
        }
        for whiteboard in self.whiteboards(meeting) {
            let elements = self.elements(whiteboard.id).map(|(_, element)| element);
            let drawers = elements.flat_map(|element| element.editors.iter().copied().chain(element.author));
            let uploaders = self.images_of(whiteboard).map(|file| file.participant);
            let namer = whiteboard.named_by.as_ref().and_then(|user| Some(self.participant_of(meeting, user)?.id));
            let people = drawers.chain(uploaders).chain(whiteboard.creator).chain(namer).chain(whiteboard.presenter());
            inventory.add(ends.of_whiteboard(self, whiteboard), Item::Whiteboard(whiteboard.id), people);
        }
        inventory.need(NEVER, self.files(meeting).filter(|file| file.is_unsent()).map(|file| file.participant));
    }

    /// Whether a participant has left and has no standing in the series: they are neither invited, blocked nor a host.
    fn is_former(&self, series: &Meeting, one: &Participant) -> bool {
        matches!(one.status, ParticipantStatus::Left | ParticipantStatus::Removed)
            && one.wait.is_none()
            && !one.assigned_role().can_moderate()
            && one.user.as_ref() != Some(&series.creator)
            && !series.invites(one.user.as_ref(), one.email.as_deref())
            && !self.index.blocked.contains(&(series.id, one.id))
    }

    /// Removes the events that contain expired messages and captions, since clients can ask for past events.
    fn remove_expired_events(&mut self, id: MeetingId) {
        let expired = self.outbox.iter().filter(|((revision, _), event)| {
            if let EventKind::MessageSent { meeting, message } | EventKind::MessageChanged { meeting, message, .. } =
                &event.kind
            {
                return *meeting == id && self.message(id, message.id).is_none();
            }
            matches!(&event.kind, EventKind::CaptionsAdded { meeting, captions }
                if *meeting == id && self.captions.get(&(id, *revision)).is_none_or(|left| left.len() < captions.len()))
        });
        for key in expired.map(|(key, _)| *key).collect::<Vec<_>>() {
            self.outbox.remove(&key);
        }
    }
}
