//! Decides when the active speaker changes, for the chapters of a recording and for the keyframes that they need.

use std::collections::BTreeMap;

use plenary_model::{ParticipantId, Source};

use crate::frame::Frame;
use crate::index::{Span, TrackInfo};
use crate::speech::PAUSE_MS;

/// Speech shorter than this counts as a remark, and does not change the active speaker.
const REMARK_MS: u64 = 2_000;

/// Speech of this length is expected to go on. A cough is shorter.
const ONSET_MS: u64 = 400;

/// An interval in which one participant was the active speaker or shared a screen.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Chapter {
    pub participant: ParticipantId,
    pub span: Span,
}

/// An active speaker.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Turn {
    pub(crate) participant: ParticipantId,
    pub(crate) start_ms: u64,
    /// When they stop speaking.
    until_ms: u64,
}

impl Turn {
    /// The turn after an interval of speech. The intervals must come in the order of their start.
    pub(crate) fn after(turn: Option<Self>, Chapter { participant, span }: Chapter) -> Self {
        let start_ms = turn.map_or(span.start_ms, |turn| span.start_ms.max(turn.until_ms));
        match turn {
            Some(turn) if turn.participant == participant => Self { until_ms: turn.until_ms.max(span.end_ms), ..turn },
            Some(turn) if span.end_ms.saturating_sub(start_ms) < REMARK_MS => turn,
            Some(_) | None => Self { participant, start_ms, until_ms: span.end_ms },
        }
    }
}

/// Foresees the changes of the active speaker while a recording is made. A camera can be played only from a keyframe
/// after the change, and waiting until the change is certain would hide it for two more seconds.
#[derive(Debug, Default)]
pub struct SpeakerChanges {
    /// The turn before `recent`.
    settled: Option<Turn>,
    /// The speech since the oldest interval that may still go on.
    recent: Vec<Chapter>,
    /// When each participant was last returned.
    returned_ms: BTreeMap<ParticipantId, u64>,
}

impl SpeakerChanges {
    /// Takes the next frame of a track.
    pub fn push(&mut self, TrackInfo { participant, source }: TrackInfo, frame: &Frame) {
        if !frame.speech || source.first() != Source::Microphone {
            return;
        }
        let span = Span { start_ms: frame.time_ms, end_ms: frame.time_ms + frame.audio_ms() };
        match self.recent.iter_mut().rfind(|one| one.participant == participant) {
            Some(last) if span.start_ms <= last.span.end_ms + PAUSE_MS => last.span.end_ms = span.end_ms,
            Some(_) | None => self.recent.push(Chapter { participant, span }),
        }
    }

    /// The participant who has probably become the active speaker since they were last returned.
    pub fn poll(&mut self, now_ms: u64) -> Option<ParticipantId> {
        let is_open = |one: &Chapter| now_ms <= one.span.end_ms + PAUSE_MS;
        self.recent.sort_by_key(|one| one.span.start_ms);
        let closed = self.recent.iter().take_while(|one| !is_open(one)).count();
        self.settled = self.recent.drain(..closed).fold(self.settled, |turn, one| Some(Turn::after(turn, one)));
        let expected = self.recent.iter().map(|one| {
            let goes_on = is_open(one) && one.span.duration_ms() >= ONSET_MS;
            let end_ms = if goes_on { now_ms + REMARK_MS } else { one.span.end_ms };
            Chapter { span: Span { end_ms, ..one.span }, ..*one }
        });
        let turn = expected.fold(self.settled, |turn, one| Some(Turn::after(turn, one)))?;
        if self.returned_ms.get(&turn.participant).is_some_and(|at_ms| *at_ms >= turn.start_ms) {
            return None;
        }
        self.returned_ms.insert(turn.participant, now_ms);
        Some(turn.participant)
    }
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use super::*;
    use crate::testing::{Recorded, speech, track};

    /// Who gets a keyframe request, and when, while people speak at these times.
    fn requests(spoken: &[(u128, Range<u64>)], end_ms: u64) -> Vec<(u128, u64)> {
        let (mut changes, mut requests) = (SpeakerChanges::default(), Vec::new());
        for now_ms in (0..end_ms).step_by(20) {
            for (who, _) in spoken.iter().filter(|(_, time)| time.contains(&now_ms)) {
                changes.push(track(*who, Source::Microphone), &speech(now_ms, true));
            }
            if now_ms % 200 == 0 {
                requests.extend(changes.poll(now_ms).map(|who| (who.uuid().as_u128(), now_ms)));
            }
        }
        requests
    }

    #[test]
    fn a_cough_or_a_remark_during_a_lecture_costs_no_keyframe() {
        let spoken = [(1, 0..9_000), (2, 3_000..4_500), (2, 11_000..11_200), (1, 13_000..20_000)];
        assert_eq!(requests(&spoken, 22_000), [(1, 0)]);
    }

    #[test]
    fn every_change_of_speaker_is_soon_followed_by_a_keyframe() {
        for seed in 0..50 {
            let mut random = fastrand::Rng::with_seed(seed);
            let mut spoken = Vec::new();
            for who in 1..=3 {
                let mut end_ms = 0;
                while end_ms < 50_000 {
                    let start_ms = end_ms + 20 * random.u64(10..500);
                    end_ms = start_ms + 20 * random.u64(5..300);
                    spoken.push((who, start_ms..end_ms));
                }
            }
            let sent = Vec::from_iter(spoken.iter().map(|(who, time)| (*who, Source::Microphone, time.clone())));
            let (speakers, requests) =
                (Recorded::of(&[0..35_000, 35_000..70_000], &sent).index.speakers(), requests(&spoken, 70_000));
            for Chapter { participant, span } in &speakers {
                // At worst, somebody else's remark is taken for a turn until the pause after it is over.
                let soon = span.start_ms..=span.start_ms + REMARK_MS + PAUSE_MS;
                let is_it = |(who, at_ms): &(u128, u64)| *who == participant.uuid().as_u128() && soon.contains(at_ms);
                assert!(requests.iter().any(is_it), "seed {seed}: {participant} at {span:?} in {requests:?}");
            }
        }
    }
}
