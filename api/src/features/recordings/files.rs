//! A recording's files other than its tracks. Text files are generated on request, so they omit content that has been
//! deleted from the meeting.

use std::fmt::{self, Write};
use std::sync::Arc;

use plenary_calendar::zone::Zone;
use plenary_directory::model::{
    Caption, Cut, DuplicateNames, Poll, PollId, Question, QuestionId, Recording, RecordingAccess, Timestamp,
    Whiteboard, WhiteboardId,
};
use plenary_directory::state::{Recorded as _, State, Viewer};
use plenary_protocol::{PollInfo, PollKindName, QuestionInfo};
use plenary_recording::webvtt::{self, Cue};
use plenary_recording::{RecordingIndex, Span};

use super::gaps::timeline;
use super::summary::composed_file;
use super::view::{Transcript, TranscriptLine};
use crate::auth::recordings::Watcher;
use crate::features::captions::view::{Line, Words, recorded_captions, transcript};
use crate::features::chat::export::Chat;
use crate::features::polls::view::{MeetingPolls, past_poll_info};
use crate::features::questions::view::{QuestionExport, past_question_info};
use crate::features::whiteboards::routes::{self as whiteboards, Export};
use crate::http::streamed::{JsonParts, Parts, json_list, parts, sorted_json_list};

/// The file name of the composite video.
pub(crate) const COMPOSED: &str = "recording.mp4";

/// The name for an unknown speaker, as on the player page.
const UNKNOWN_SPEAKER: &str = "Someone";

/// The content of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Subject {
    /// The composite video.
    Composed,
    Transcript,
    /// The active speakers and screen shares.
    Chapters,
    Chat,
    Polls,
    Questions,
    Whiteboard(WhiteboardId),
}

impl Subject {
    /// Whether the audience of a share gets this file. The other files have contributions of people who did not agree
    /// to be recorded.
    const fn is_shared(self) -> bool {
        match self {
            Self::Composed | Self::Transcript | Self::Chapters => true,
            Self::Chat | Self::Polls | Self::Questions | Self::Whiteboard(_) => false,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Format {
    Mp4,
    WebVtt,
    Text,
    Json,
    Excalidraw,
    Svg,
}

/// A file that belongs to a recording.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RecordingFile {
    pub(crate) subject: Subject,
    format: Format,
}

impl fmt::Display for RecordingFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.subject {
            Subject::Composed => return f.write_str(COMPOSED),
            Subject::Transcript => f.write_str("transcript"),
            Subject::Chapters => f.write_str("chapters"),
            Subject::Chat => f.write_str("chat"),
            Subject::Polls => f.write_str("polls"),
            Subject::Questions => f.write_str("questions"),
            Subject::Whiteboard(id) => id.fmt(f),
        }?;
        f.write_str(match self.format {
            Format::Mp4 => ".mp4",
            Format::WebVtt => ".vtt",
            Format::Text => ".txt",
            Format::Json => ".json",
            Format::Excalidraw => ".excalidraw",
            Format::Svg => ".svg",
        })
    }
}

impl RecordingFile {
    pub(crate) const fn media_type(self) -> &'static str {
        match self.format {
            Format::Mp4 => "video/mp4",
            Format::WebVtt => "text/vtt; charset=utf-8",
            Format::Text => "text/plain; charset=utf-8",
            Format::Json => "application/json",
            Format::Excalidraw => whiteboards::MEDIA_TYPE,
            Format::Svg => whiteboards::PICTURE_TYPE,
        }
    }

    /// Whether the file's timestamps refer to the composite video.
    pub(crate) fn has_times_of_video(self) -> bool {
        self.format == Format::WebVtt
    }

    /// The whiteboard that the file shows.
    pub(crate) const fn whiteboard(self) -> Option<WhiteboardId> {
        match self.subject {
            Subject::Whiteboard(id) => Some(id),
            Subject::Composed
            | Subject::Transcript
            | Subject::Chapters
            | Subject::Chat
            | Subject::Polls
            | Subject::Questions => None,
        }
    }
}

/// The data from which a recording's files are generated for one reader.
pub(crate) struct FileSources<'a> {
    pub(crate) state: &'a Arc<State>,
    pub(crate) recording: &'a Recording,
    /// The index with the reader's timeline; see [`super::cuts::timeline_for`].
    pub(crate) index: &'a RecordingIndex,
    /// The index of the composite video, needed only for subtitles and chapters. `None` if its nodes are offline.
    pub(crate) composed: Option<&'a RecordingIndex>,
    pub(crate) watcher: Watcher,
}

impl FileSources<'_> {
    /// The files listed for this reader. An empty chat is not listed, but can still be requested by name.
    pub(crate) fn files(&self) -> Vec<RecordingFile> {
        let (mut files, has_messages) = (self.readable_files(), self.recording.chat && !self.chat().is_empty());
        files.retain(|file| file.subject != Subject::Chat || has_messages);
        files
    }

    /// The file with this name, if this person can read it.
    pub(crate) fn file(&self, name: &str) -> Option<RecordingFile> {
        self.readable_files().into_iter().find(|file| file.to_string() == name)
    }

    fn readable_files(&self) -> Vec<RecordingFile> {
        const TEXTS: &[Format] = &[Format::Text, Format::Json];
        let is_composed = composed_file(self.recording).is_some();
        let has_words = recorded_captions(self.state, self.recording, self.index).next().is_some();
        let kinds: [(bool, Subject, &[Format]); 6] = [
            (is_composed, Subject::Composed, &[Format::Mp4]),
            (has_words, Subject::Transcript, &[Format::WebVtt, Format::Text, Format::Json]),
            (!self.index.is_empty(), Subject::Chapters, &[Format::WebVtt]),
            (self.recording.chat, Subject::Chat, TEXTS),
            (self.polls().next().is_some(), Subject::Polls, TEXTS),
            (self.questions().next().is_some(), Subject::Questions, TEXTS),
        ];
        let kinds = kinds.into_iter().filter(|(exists, ..)| *exists);
        let files = kinds.flat_map(|(_, subject, formats)| formats.iter().map(move |format| (subject, *format)));
        let whiteboards = self
            .whiteboards()
            .flat_map(|one| [Format::Svg, Format::Excalidraw].map(|format| (Subject::Whiteboard(one.id), format)));
        let may_download = self.watcher.may(RecordingAccess::Download, self.state, self.recording);
        let readable = files.chain(whiteboards).filter(|(subject, _)| {
            *subject == Subject::Composed || may_download && (subject.is_shared() || !self.watcher.is_by_share())
        });
        readable.map(|(subject, format)| RecordingFile { subject, format }).collect()
    }

    /// Generates a file. Yields nothing for the composite video, which is read from storage instead.
    pub(crate) fn write(&self, file: RecordingFile) -> Parts {
        let is_json = file.format == Format::Json;
        match file.subject {
            Subject::Composed => Box::new(std::iter::empty()),
            Subject::Whiteboard(id) => {
                let export = Export::new(Arc::clone(self.state), &self.viewer(), id);
                if file.format == Format::Svg { export.into_picture() } else { export.into_file() }
            }
            Subject::Transcript if is_json => self.transcript_json(&Words::default()).into_parts(),
            Subject::Transcript if file.format == Format::WebVtt => self.subtitles(),
            Subject::Transcript => self.transcript_text(),
            Subject::Chapters => self.chapters(),
            Subject::Chat if is_json => self.chat().json(),
            Subject::Chat => self.chat().text(Zone::UTC, self.index.participants()),
            Subject::Polls if is_json => json_list(|polls| MeetingPolls { polls }, self.polls()).into_parts(),
            Subject::Polls => parts(self.polls().map(|poll| poll_text(&poll))),
            Subject::Questions if is_json => {
                json_list(|questions| QuestionExport { questions }, self.questions()).into_parts()
            }
            Subject::Questions => parts(self.questions().map(|question| question_text(&question))),
        }
    }

    fn chat(&self) -> Chat {
        Chat::during(Arc::clone(self.state), self.recording, self.viewer()).without(self.recording, &self.left_out())
    }

    /// Lazily maps the transcript's lines that match the search terms.
    fn lines<T, F>(&self, words: &Words, write: F) -> impl Iterator<Item = T> + use<T, F>
    where
        F: Fn(Line, &Caption) -> Option<T>,
    {
        let (state, meeting) = (Arc::clone(self.state), self.recording.meeting);
        let lines = transcript(self.state, self.recording, self.index, words);
        lines.into_iter().filter_map(move |line| write(line, line.id.find(&state, meeting)?))
    }

    /// The transcript's lines that match the search terms.
    pub(crate) fn transcript_json(&self, words: &Words) -> JsonParts<Transcript> {
        let (state, meeting) = (Arc::clone(self.state), self.recording.meeting);
        let marks_guests = self.recording.marks_guests;
        let lines = self.lines(words, move |line, caption| {
            Some(TranscriptLine {
                id: line.id.to_string(),
                participant_id: caption.participant,
                participant_name: caption.name.clone(),
                unverified: marks_guests && caption.participant.is_some_and(|id| state.is_unverified(meeting, id)),
                text: caption.text.clone(),
                language: caption.language.clone(),
                start_ms: line.said.start_ms,
                end_ms: line.said.end_ms + line.reading_ms,
            })
        });
        sorted_json_list(|lines| Transcript { lines }, lines)
    }

    /// The time ranges that the composite video contains.
    fn shown(&self) -> Vec<Span> {
        self.composed.unwrap_or(self.index).recorded()
    }

    fn duplicates(&self) -> DuplicateNames {
        let names = self.state.duplicate_names(self.recording.meeting, self.index.participants());
        names.marking_guests_if(self.recording.marks_guests)
    }

    /// Subtitles for the composite video.
    pub(super) fn subtitles(&self) -> Parts {
        let (shown, duplicates) = (self.shown(), self.duplicates());
        let cuts = self.composed.unwrap_or(self.index).cuts().to_vec();
        let cues = self.lines(&Words::default(), move |line, caption| {
            // Hosts have the lines of the cuts too, but their video is cut like everyone's.
            let Span { start_ms, end_ms } = time_in_video(&shown, line.said).filter(|_| !line.said.is_cut(&cuts))?;
            let speaker = Some(duplicates.display_name(caption.participant, &caption.name));
            Some(Cue { start_ms, end_ms: end_ms + line.reading_ms, speaker, text: caption.text.clone() })
        });
        parts(webvtt::write(cues))
    }

    /// The transcript as text, with times relative to the first recorded media.
    fn transcript_text(&self) -> Parts {
        let (whole, _) = timeline(self.state, self.recording, self.index);
        let duplicates = self.duplicates();
        parts(self.lines(&Words::default(), move |line, caption| {
            let name = duplicates.display_name(caption.participant, &caption.name);
            let name = if name.is_empty() { UNKNOWN_SPEAKER } else { &name };
            let at = time(line.said.start_ms.saturating_sub(whole.start_ms));
            Some(format!("[{at}] {name}: {}\n", indented(&caption.text)))
        }))
    }

    /// The active speakers, screen shares and whiteboards, which players show as chapters of the composite video.
    fn chapters(&self) -> Parts {
        let (shown, duplicates) = (self.shown(), self.duplicates());
        let name = |id| {
            let name = self.state.participant(self.recording.meeting, id).map_or("", |one| one.name.as_str());
            duplicates.display_name(Some(id), name)
        };
        let cue = |span: Span, text: String| {
            let Span { start_ms, end_ms } = time_in_video(&shown, span)?;
            Some(Cue { start_ms, end_ms, speaker: None, text })
        };
        let speakers = self.index.speakers().into_iter().filter_map(|one| cue(one.span, name(one.participant)));
        let screens = self.index.screens();
        let screens = screens.into_iter().filter_map(|one| cue(one.span, format!("Screen: {}", name(one.participant))));
        let whiteboards = self.index.whiteboards().iter().flat_map(|one| &one.shown);
        let whiteboards = whiteboards.filter_map(|span| cue(*span, "Whiteboard".to_owned()));
        let mut cues: Vec<Cue> = speakers.chain(screens).chain(whiteboards).collect();
        cues.sort_by_key(|cue| cue.start_ms);
        parts(webvtt::write(cues))
    }

    fn viewer(&self) -> Viewer {
        let (meeting, participant) = (self.recording.meeting, self.watcher.participant());
        if self.watcher.sees_all(self.state, meeting) {
            Viewer::host(meeting, participant)
        } else {
            Viewer::attendee(self.state, meeting, participant)
        }
    }

    /// The cuts whose messages, polls, questions and whiteboards the reader does not get with the recording.
    fn hidden_cuts(&self) -> Vec<Cut> {
        if self.watcher.sees_all(self.state, self.recording.meeting) { Vec::new() } else { self.recording.all_cuts() }
    }

    /// The hidden cuts, and the pauses, of which nobody gets anything.
    fn left_out(&self) -> Vec<Cut> {
        self.hidden_cuts().into_iter().chain(self.recording.paused()).collect()
    }

    /// The polls that were open during the recording, except those that were opened during a cut or a pause.
    fn polls(&self) -> impl Iterator<Item = PollInfo> + use<> {
        let cuts = self.left_out();
        let is_cut = |at: Timestamp| self.recording.is_cut(&cuts, at, at);
        let is_during = |poll: &&Poll| poll.belongs_to(self.recording) && !poll.opened_at.is_some_and(is_cut);
        let (state, viewer) = (Arc::clone(self.state), self.viewer());
        let ids: Vec<PollId> = state.polls(viewer.meeting).filter(is_during).map(|poll| poll.id).collect();
        ids.into_iter().filter_map(move |id| past_poll_info(&state, state.poll(viewer.meeting, id)?, &viewer))
    }

    /// The questions that were asked during the recording.
    fn questions(&self) -> impl Iterator<Item = QuestionInfo> + use<> {
        let cuts = self.left_out();
        let is_during = |one: &&Question| {
            one.belongs_to(self.recording) && !self.recording.is_cut(&cuts, one.asked_at, one.asked_at)
        };
        let (state, viewer) = (Arc::clone(self.state), self.viewer());
        let ids: Vec<QuestionId> = state.questions(viewer.meeting).filter(is_during).map(|one| one.id).collect();
        let marks_guests = self.recording.marks_guests;
        ids.into_iter().filter_map(move |id| {
            let question = past_question_info(&state, state.question(viewer.meeting, id)?, &viewer)?;
            Some(QuestionInfo { unverified: marks_guests && question.unverified, ..question })
        })
    }

    /// The whiteboards that existed in the recording's room during the recording. It is not known when their elements were
    /// drawn, so those that existed during a cut are left out, and those that may have been changed in a pause.
    fn whiteboards(&self) -> impl Iterator<Item = &Whiteboard> {
        let (viewer, last_cut) = (self.viewer(), self.hidden_cuts().pop());
        let is_uncut = move |one: &&Whiteboard| {
            last_cut.is_none_or(|cut| one.created_at.millis_since(self.recording.started_at) >= cut.end_ms)
        };
        let is_unpaused = move |one: &&Whiteboard| {
            let [from, to] = [one.created_at, one.changed_at.unwrap_or(one.created_at)];
            !self.recording.is_cut(&Vec::from_iter(self.recording.paused()), from, to)
        };
        self.state
            .whiteboards(self.recording.meeting)
            .filter(is_uncut)
            .filter(is_unpaused)
            .filter(move |one| one.belongs_to(self.recording) && viewer.sees(self.state, *one))
    }
}

/// Maps a span of the recording to its time in the composite video, which concatenates the `shown` ranges. `None` if
/// the span is not in the video.
fn time_in_video(shown: &[Span], span: Span) -> Option<Span> {
    let is_shown = |one: &Span| span.start_ms < one.end_ms && span.end_ms.max(span.start_ms + 1) > one.start_ms;
    let at = |ms: u64| shown.iter().map(|one| ms.clamp(one.start_ms, one.end_ms) - one.start_ms).sum();
    shown.iter().any(is_shown).then(|| Span { start_ms: at(span.start_ms), end_ms: at(span.end_ms) })
}

/// A time since the start, such as `01:02:03`.
fn time(ms: u64) -> String {
    let seconds = ms / 1000;
    format!("{:02}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60)
}

/// Indents a text's continuation lines, so that none of them looks like the start of another entry.
fn indented(text: &str) -> String {
    text.lines().map(str::trim).filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n    ")
}

fn poll_text(poll: &PollInfo) -> String {
    let mut text = format!("{}\n", indented(&poll.question));
    for (index, option) in poll.options.iter().enumerate() {
        let votes = poll.results.as_ref().and_then(|results| results.votes.get(index));
        let votes = votes.map(|votes| match poll.kind {
            PollKindName::Ranking => format!(": {votes} points"),
            PollKindName::Single | PollKindName::Multiple => format!(": {votes}"),
        });
        let mark = if option.correct { " (right)" } else { "" };
        // Writing to a `String` never fails.
        let _ = writeln!(text, "  - {}{mark}{}", indented(&option.text), votes.unwrap_or_default());
    }
    if let Some(results) = &poll.results {
        let _ = writeln!(text, "  Voters: {}", results.voters);
    }
    text.push('\n');
    text
}

fn question_text(question: &QuestionInfo) -> String {
    let name = question.name.as_deref().unwrap_or("Anonymous");
    let mark = if question.unverified { DuplicateNames::GUEST_MARK } else { "" };
    let mut text = format!("{mark}{name}: {}\n  Votes: {}\n", indented(&question.text), question.votes);
    if let Some(answer) = &question.answer {
        let _ = writeln!(text, "  Answer: {}", indented(answer));
    }
    text.push('\n');
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn subtitles_fit_a_video_without_gaps() {
        let span = |(start_ms, end_ms)| Span { start_ms, end_ms };
        let shown = [(1_000, 3_000), (5_000, 6_000)].map(span);
        for (said, subtitle) in [
            ((500, 1_500), Some((0, 500))),
            ((1_500, 2_500), Some((500, 1_500))),
            ((2_500, 5_500), Some((1_500, 2_500))),
            ((5_500, 5_500), Some((2_500, 2_500))),
            ((5_500, 9_000), Some((2_500, 3_000))),
            ((3_000, 5_000), None),
            ((3_500, 3_500), None),
            ((6_000, 7_000), None),
        ] {
            assert_eq!(time_in_video(&shown, span(said)), subtitle.map(span), "{said:?}");
        }
    }
}
