//! Captions and transcripts as clients receive them, over REST and signalling.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use plenary_directory::model::{
    Caption, CaptionSource, MeetingId, ParticipantId, Recording, RoomId, Timestamp, folded,
};
use plenary_directory::state::{Recorded as _, State};
use plenary_protocol::{CaptionInfo, CaptionSourceName, Push};
use plenary_recording::{RecordingIndex, Span};
use schemars::JsonSchema;
use serde::Serialize;

use crate::room_bus::{NoticeContent, RoomNotice};

/// A subtitle's display time per character, in milliseconds. 17 characters per second is the usual reading speed.
const READING_MS_PER_CHARACTER: u64 = 60;

/// The minimum display time of a subtitle, in milliseconds. Viewers need time to notice it.
const READING_MS_MIN: u64 = 2_000;

/// Without the signs that belong to a term, as in `C++` or `C#`.
const PUNCTUATION: &str = "\"'“”„‘’‚«»「」『』()?!¿¡.,;:。、؟،";

/// The search terms that a caption must contain.
#[derive(Debug, Clone, Default)]
pub(crate) struct Words(Vec<String>);

impl Words {
    /// Splits a search query into words, which can match in any order.
    pub(crate) fn new(text: &str) -> Self {
        Self(folded(text).split_whitespace().map(str::to_owned).collect())
    }

    /// Removes the quotation marks and the punctuation around each word, which speech recognition sets differently.
    pub(crate) fn without_punctuation(mut self) -> Self {
        for word in &mut self.0 {
            let bare = word.trim_matches(|one| PUNCTUATION.contains(one));
            if !bare.is_empty() {
                *word = bare.to_owned();
            }
        }
        self
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether every search term occurs in the caption's text or speaker name.
    pub(crate) fn are_in(&self, caption: &Caption) -> bool {
        self.is_empty() || self.are_all_in(&format!("{} {}", caption.name, caption.text))
    }

    pub(crate) fn are_all_in(&self, text: &str) -> bool {
        let text = folded(text);
        self.0.iter().all(|word| text.contains(word.as_str()))
    }

    pub(crate) fn is_any_in(&self, text: &str) -> bool {
        let text = folded(text);
        self.0.iter().any(|word| text.contains(word.as_str()))
    }
}

/// Identifies a caption within its meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct CaptionId {
    /// The index of the log entry that added the caption.
    pub(crate) entry: u64,
    /// [`Caption::number`].
    pub(crate) number: u32,
}

impl CaptionId {
    /// The caption with this id.
    pub(crate) fn find(self, state: &State, meeting: MeetingId) -> Option<&Caption> {
        let later = with_ids(state.captions_after(meeting, self.entry.saturating_sub(1)));
        later.take_while(|(id, _)| id.entry <= self.entry).find(|(id, _)| *id == self).map(|(_, caption)| caption)
    }
}

impl fmt::Display for CaptionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.entry, self.number)
    }
}

impl FromStr for CaptionId {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (entry, number) = text.split_once('-').ok_or(())?;
        Ok(Self { entry: entry.parse().map_err(drop)?, number: number.parse().map_err(drop)? })
    }
}

/// Pairs captions with their ids. The input pairs each caption with the index of its log entry.
pub(crate) fn with_ids<'s>(
    captions: impl Iterator<Item = (u64, &'s Caption)>,
) -> impl Iterator<Item = (CaptionId, &'s Caption)> {
    captions.map(|(entry, caption)| (CaptionId { entry, number: caption.number }, caption))
}

/// Sorts captions by the time they were spoken. Storage order differs, because a long sentence takes longer to
/// recognise than a short reply, and applications can send captions at any time.
pub(crate) fn in_spoken_order<'s>(
    captions: impl Iterator<Item = (CaptionId, &'s Caption)>,
) -> Vec<(CaptionId, &'s Caption)> {
    let mut captions: Vec<(CaptionId, &Caption)> = captions.collect();
    captions.sort_by_key(|(id, caption)| (caption.start, *id));
    captions
}

/// A line in a recording's transcript.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Line {
    pub(crate) id: CaptionId,
    /// When the line was spoken, relative to the start of the recording.
    pub(crate) said: Span,
    /// How long to display a line that was written without start and end times, in milliseconds. 0 for other lines.
    pub(crate) reading_ms: u64,
}

/// The captions from a recording's room whose speakers were being recorded all the time, in storage order. Those that
/// reach into a pause, a time without consent or a cut of the index are left out.
pub(crate) fn recorded_captions<'s>(
    state: &'s State,
    recording: &'s Recording,
    index: &RecordingIndex,
) -> impl Iterator<Item = (CaptionId, &'s Caption)> + use<'s> {
    let mut tracks: BTreeMap<ParticipantId, Vec<Span>> = BTreeMap::new();
    for track in index.tracks() {
        tracks.entry(track.info.participant).or_default().push(track.span);
    }
    let is_within = move |caption: &Caption| {
        caption.belongs_to(recording)
            && state.is_recorded_throughout(recording, caption.participant, caption.start, caption.end)
    };
    let cuts = index.cuts().to_vec();
    let is_recorded = move |caption: &Caption| {
        let said = span_in(recording, caption);
        let overlaps = |track: &Span| track.start_ms <= said.end_ms && said.start_ms <= track.end_ms;
        // A typist may have no track. Their lines are stored only with their consent.
        let is_heard = if caption.source == CaptionSource::RealTimeText {
            recording.audio
        } else {
            caption.participant.is_none_or(|speaker| tracks.get(&speaker).is_some_and(|own| own.iter().any(overlaps)))
        };
        is_heard && !said.is_cut(&cuts)
    };
    with_ids(state.captions(recording.meeting)).filter(move |(_, caption)| is_within(caption) && is_recorded(caption))
}

/// The lines of a recording's transcript that match the search terms.
pub(crate) fn transcript(state: &State, recording: &Recording, index: &RecordingIndex, words: &Words) -> Vec<Line> {
    let (mut lines, mut before) = (Vec::new(), None);
    for (id, caption) in in_spoken_order(recorded_captions(state, recording, index)) {
        // Lines with the same start time are displayed together, so their reading times add up.
        let waiting_ms = before.filter(|(start, _)| *start == caption.start).map_or(0, |(_, reading_ms)| reading_ms);
        let reading_ms = if caption.is_untimed { reading_ms(&caption.text, waiting_ms) } else { 0 };
        before = Some((caption.start, reading_ms));
        if words.are_in(caption) {
            lines.push(Line { id, said: span_in(recording, caption), reading_ms });
        }
    }
    lines
}

/// How long to display a text, in milliseconds: its reading time, plus `waiting_ms` for the lines before it.
fn reading_ms(text: &str, waiting_ms: u64) -> u64 {
    waiting_ms + (text.chars().count() as u64 * READING_MS_PER_CHARACTER).max(READING_MS_MIN)
}

fn span_in(recording: &Recording, caption: &Caption) -> Span {
    let since = |time: Timestamp| time.millis_since(recording.started_at);
    Span { start_ms: since(caption.start), end_ms: since(caption.end) }
}

/// The room notice for an interim caption, which can still change and is never stored. It goes to everyone in one room
/// except `from`, who is the speaker or the writer.
#[must_use]
pub fn interim_notice(
    meeting: MeetingId,
    room: Option<RoomId>,
    from: ParticipantId,
    caption: CaptionInfo,
) -> RoomNotice {
    let push = Push::Captions { captions: vec![CaptionInfo { id: None, interim: true, ..caption }] };
    let push = serde_json::to_string(&push).expect("notifications are plain data").into();
    RoomNotice { meeting, from, to: None, room, content: NoticeContent::Data { push } }
}

/// Builds the push with the new captions for one room. `None` if no caption belongs to that room.
pub(crate) fn captions_push(
    entry: u64,
    captions: &[Caption],
    room: Option<RoomId>,
    is_unverified: impl Fn(ParticipantId) -> bool,
) -> Option<Push> {
    let here = with_ids(captions.iter().map(|one| (entry, one))).filter(|(_, one)| one.room == room);
    let captions: Vec<CaptionInfo> = here.map(|(id, one)| caption_info(id, one, &is_unverified)).collect();
    (!captions.is_empty()).then_some(Push::Captions { captions })
}

/// A stored caption as clients receive it.
pub(crate) fn caption_info(
    id: CaptionId,
    caption: &Caption,
    is_unverified: impl Fn(ParticipantId) -> bool,
) -> CaptionInfo {
    CaptionInfo {
        id: Some(id.to_string()),
        participant: caption.participant.map(|speaker| speaker.to_string()),
        name: caption.name.clone(),
        unverified: caption.participant.is_some_and(is_unverified),
        text: caption.text.clone(),
        start: caption.start.to_string(),
        end: caption.end.to_string(),
        language: caption.language.clone(),
        source: source_name(caption.source),
        interim: false,
        real_time_text: caption.source == CaptionSource::RealTimeText,
    }
}

const fn source_name(source: CaptionSource) -> CaptionSourceName {
    match source {
        CaptionSource::Speech => CaptionSourceName::Speech,
        CaptionSource::Person | CaptionSource::RealTimeText => CaptionSourceName::Person,
        CaptionSource::Program => CaptionSourceName::Program,
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct CaptionList {
    pub(crate) captions: Vec<CaptionInfo>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct SpeechRecognition {
    pub(crate) enabled: bool,
    /// The spoken language, such as `en` (RFC 5646); `null` to detect it automatically.
    pub(crate) language: Option<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct CaptionPermission {
    pub(crate) participant_id: ParticipantId,
    pub(crate) may_caption: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn caption(name: &str, text: &str) -> Caption {
        let at = Timestamp::from_millis(0);
        Caption {
            participant: None,
            name: name.to_owned(),
            text: text.to_owned(),
            start: at,
            end: at,
            language: None,
            source: CaptionSource::Speech,
            room: None,
            number: 1,
            writer: None,
            is_untimed: false,
        }
    }

    #[test]
    fn an_id_can_be_read_again() {
        let caption = caption("", "");
        let (id, _) = with_ids([(7, &caption)].into_iter()).next().expect("one");
        assert_eq!((id.to_string().as_str(), id.to_string().parse()), ("7-1", Ok(id)));
        assert_eq!("7".parse::<CaptionId>(), Err(()));
    }

    #[test]
    fn a_search_ignores_case_accents_and_order() {
        let line = caption("Zoë", "The budget for Düsseldorf");
        let is_found = |words: &str| Words::new(words).are_in(&line);
        assert!(["", "dusseldorf BUDGET", "zoe budg"].into_iter().all(is_found));
        assert!(!is_found("budget Köln"));
    }

    #[test]
    fn texts_are_folded_as_in_the_web_client() {
        let table: Vec<[String; 2]> =
            serde_json::from_str(&std::fs::read_to_string("web/src/search/folding.json").unwrap()).unwrap();
        for [text, plain] in table {
            assert_eq!([folded(&text), folded(&plain)], [plain.as_str(); 2], "{text}");
        }
    }
}
