//! Collects the recent captions of a stream on its encoder's node, for `captions.json`.

use std::collections::{BTreeMap, VecDeque};

use plenary_directory::model::{
    Caption, CaptionSource, DuplicateNames, MediaKind, MeetingId, MeetingStatus, Participant, ParticipantId, Timestamp,
};
use plenary_directory::state::State;
use plenary_protocol::Push;
use serde::Serialize;
use serde_json::json;
use uuid::Uuid;

use crate::room_bus::{Listener, NoticeContent, RoomBus};

/// How long a line is listed. Viewers are at most a playlist behind.
const KEPT_MS: i64 = 20_000;

/// The maximum number of lines, since every viewer fetches all of them each second.
const LINES_MAX: usize = 100;

/// How far a captioner may be behind the speech.
const TYPING_MS: i64 = 30_000;

/// The stored and interim captions of a meeting's main room, and its finished lines of real-time text.
#[derive(Debug)]
pub struct CaptionFeed {
    meeting: MeetingId,
    listener: Listener,
    /// The log index up to which stored captions have been read.
    revision: u64,
    /// Since when each person consents. Recognition lags, so a new line can have words from before that.
    consents: BTreeMap<ParticipantId, Timestamp>,
    /// Until then, a line without a speaker may have the words of someone who does not consent. `None` before the first
    /// poll.
    speaker_needed_until: Option<i64>,
    lines: VecDeque<Line>,
    is_changed: bool,
}

#[derive(Debug, Serialize)]
struct Line {
    /// When the line arrived, in Unix milliseconds.
    at: i64,
    name: String,
    text: String,
    #[serde(skip)]
    speaker: Option<ParticipantId>,
}

impl CaptionFeed {
    /// Begins with the captions that follow `state`.
    #[must_use]
    pub fn new(bus: &RoomBus, state: &State, meeting: MeetingId) -> Self {
        let listener = bus.listen(meeting, ParticipantId::from_uuid(Uuid::now_v7()), None);
        let consents = state.consenting_to_stream(meeting).map(|id| (id, state.now())).collect();
        Self {
            meeting,
            listener,
            revision: state.revision(),
            consents,
            speaker_needed_until: None,
            lines: VecDeque::new(),
            is_changed: true,
        }
    }

    /// Returns `captions.json` at the first call, and whenever it has changed.
    pub fn poll(&mut self, state: &State, now: Timestamp) -> Option<Vec<u8>> {
        let (meeting, at) = (self.meeting, now.millis());
        let since = |id| (id, self.consents.get(&id).copied().unwrap_or_else(|| state.now()));
        self.consents = state.consenting_to_stream(meeting).map(since).collect();
        // Anyone may have spoken just before the start or a takeover.
        let may_have_spoken = |one: &Participant| self.speaker_needed_until.is_none() || is_audible(one);
        if state.connected(meeting).any(|one| may_have_spoken(one) && !self.consents.contains_key(&one.id)) {
            self.speaker_needed_until = Some(at + TYPING_MS);
        }
        self.speaker_needed_until.get_or_insert(at);
        while let Ok(notice) = self.listener.notices.try_recv() {
            if let NoticeContent::TypedLine { push } = &notice.content
                && let Ok(Push::RealTimeText(one)) = serde_json::from_str(push)
                && !one.text.trim().is_empty()
            {
                self.add(state, state.now(), Line { at, name: one.name, text: one.text, speaker: Some(notice.from) });
            }
            let NoticeContent::Data { push } = &notice.content else { continue };
            let Ok(Push::Captions { captions }) = serde_json::from_str(push) else { continue };
            for one in captions {
                let speaker = one.participant.and_then(|id| id.parse().ok());
                let Ok(start) = serde_json::from_value(one.start.into()) else { continue };
                self.add(state, start, Line { at, name: one.name, text: one.text, speaker });
            }
        }
        let is_news = |one: &Caption| one.room.is_none() && one.source != CaptionSource::RealTimeText;
        for (_, one) in state.captions_after(meeting, self.revision).filter(|(_, one)| is_news(one)) {
            self.add(
                state,
                one.start,
                Line { at, name: one.name.clone(), text: one.text.clone(), speaker: one.participant },
            );
        }
        self.revision = state.revision();
        let before = self.lines.len();
        if state.meeting(meeting).is_none_or(|one| one.status == MeetingStatus::Paused) {
            self.lines.clear();
        }
        self.lines.retain(|one| at - one.at < KEPT_MS && one.speaker.is_none_or(|id| state.may_stream(meeting, id)));
        let is_changed = std::mem::take(&mut self.is_changed) || self.lines.len() != before;
        is_changed.then(|| json!({"lines": self.lines}).to_string().into_bytes())
    }

    fn add(&mut self, state: &State, start: Timestamp, mut line: Line) {
        let had_agreed = |id| self.consents.get(&id).is_some_and(|since| *since <= start);
        let all_had_agreed = self.speaker_needed_until.is_some_and(|until| until <= line.at);
        if line.speaker.map_or(all_had_agreed, had_agreed) {
            if self.lines.len() == LINES_MAX {
                self.lines.pop_front();
            }
            if line.speaker.is_some_and(|id| state.is_unverified(self.meeting, id)) {
                line.name.insert_str(0, DuplicateNames::GUEST_MARK);
            }
            self.lines.push_back(line);
            self.is_changed = true;
        }
    }
}

fn is_audible(one: &Participant) -> bool {
    let mut tracks = one.session.iter().flat_map(|session| &session.tracks);
    one.room.is_none() && tracks.any(|track| track.source.kind() == MediaKind::Audio && !track.muted)
}
