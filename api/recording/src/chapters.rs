//! Chapters: the active speakers and screen shares of a recording.

use plenary_model::Source;

use crate::cuts::outside;
use crate::index::{Span, TrackInfo};
use crate::recording::{RecordingIndex, Track};
use crate::turns::{Chapter, Turn};

/// A gap shorter than this does not end a screen share: some browsers send nothing while a screen is static.
const STILL_SCREEN_MS: u64 = 15_000;

/// A screen share. Each of its codecs has a track, and the sender can change between them at any time.
pub(crate) struct Share {
    pub(crate) chapter: Chapter,
    /// The numbers of its tracks, and the consecutive intervals in which they have the picture.
    pub(crate) sections: Vec<(usize, Span)>,
}

impl RecordingIndex {
    /// The chapters of the active speakers, starting at the first speech. A speaker stays active until another
    /// participant says more than a short remark. The chapters do not overlap.
    #[must_use]
    pub fn speakers(&self) -> Vec<Chapter> {
        let spoken = |track: &Track| {
            let participant = track.info.participant;
            track.speech.iter().map(move |span| Chapter { participant, span: *span }).collect::<Vec<_>>()
        };
        let mut spoken: Vec<Chapter> = self.tracks().iter().flat_map(spoken).collect();
        spoken.sort_by_key(|chapter| (chapter.span.start_ms, chapter.participant));
        in_turn(&spoken, self.span().end_ms)
    }

    /// The screen shares. They overlap when several participants shared simultaneously.
    #[must_use]
    pub fn screens(&self) -> Vec<Chapter> {
        let shared = |Share { chapter, .. }: Share| {
            outside(&[chapter.span], &self.cuts).into_iter().map(move |span| Chapter { span, ..chapter })
        };
        let mut screens: Vec<Chapter> = self.shares().into_iter().flat_map(shared).collect();
        screens.sort_by_key(|chapter| (chapter.span.start_ms, chapter.participant));
        screens
    }

    pub(crate) fn shares(&self) -> Vec<Share> {
        let screens = self.tracks().iter().enumerate().filter(|(_, track)| track.info.source.first() == Source::Screen);
        let mut sent: Vec<(TrackInfo, usize, Span)> = screens
            .flat_map(|(number, track)| track.sent(0).into_iter().map(move |span| (track.info, number, span)))
            .collect();
        sent.sort_by_key(|(info, _, span)| (*info, span.start_ms));
        // Another codec can be sent so briefly that it leaves no gap.
        sent.dedup_by(|next, one| one.0 == next.0 && next.2.end_ms <= one.2.end_ms);
        let shares = sent.chunk_by(|one, next| one.0 == next.0 && next.2.start_ms <= one.2.end_ms + STILL_SCREEN_MS);
        let share = |sent: &[(TrackInfo, usize, Span)]| {
            let span = Span { start_ms: sent[0].2.start_ms, end_ms: sent[sent.len() - 1].2.end_ms };
            let mut starts: Vec<(usize, u64)> = sent.iter().map(|(_, number, span)| (*number, span.start_ms)).collect();
            starts.dedup_by_key(|(number, _)| *number);
            let ends = starts.iter().skip(1).map(|(_, start_ms)| *start_ms).chain([span.end_ms]);
            let sections =
                starts.iter().zip(ends).map(|(&(number, start_ms), end_ms)| (number, Span { start_ms, end_ms }));
            Share { chapter: Chapter { participant: sent[0].0.participant, span }, sections: sections.collect() }
        };
        shares.map(share).collect()
    }
}

impl Track {
    /// The intervals in which the participant sent this track.
    #[must_use]
    pub fn active(&self) -> Vec<Span> {
        self.sent(if self.info.source.first() == Source::Screen { STILL_SCREEN_MS } else { 0 })
    }

    fn sent(&self, longest_pause: u64) -> Vec<Span> {
        let mut start_ms = self.span.start_ms;
        let gaps = self.gaps().into_iter().filter(|gap| gap.duration_ms() > longest_pause);
        let ends = gaps.chain([Span { start_ms: self.span.end_ms, end_ms: self.span.end_ms }]);
        ends.map(|gap| Span { start_ms: std::mem::replace(&mut start_ms, gap.end_ms), end_ms: gap.start_ms }).collect()
    }
}

/// Turns speech intervals, ordered by their start, into contiguous chapters that end at `end_ms`.
fn in_turn(spoken: &[Chapter], end_ms: u64) -> Vec<Chapter> {
    let mut chapters: Vec<Chapter> = Vec::new();
    let mut turn = None;
    for speech in spoken {
        let Turn { participant, start_ms, .. } = *turn.insert(Turn::after(turn, *speech));
        match chapters.last_mut() {
            Some(last) if last.participant == participant => continue,
            Some(last) => last.span.end_ms = start_ms,
            None => {}
        }
        chapters.push(Chapter { participant, span: Span { start_ms, end_ms } });
    }
    chapters
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::camera;

    fn turns(spoken: &[(u128, u64, u64)]) -> Vec<(u128, u64, u64)> {
        let chapter = |(person, start_ms, end_ms): &(u128, u64, u64)| Chapter {
            participant: camera(*person).participant,
            span: Span { start_ms: *start_ms, end_ms: *end_ms },
        };
        let spoken: Vec<Chapter> = spoken.iter().map(chapter).collect();
        let turn = |turn: Chapter| (turn.participant.uuid().as_u128(), turn.span.start_ms, turn.span.end_ms);
        in_turn(&spoken, 60_000).into_iter().map(turn).collect()
    }

    #[test]
    fn a_speaker_stays_until_somebody_else_speaks() {
        assert_eq!(turns(&[]), []);
        assert_eq!(turns(&[(1, 500, 9_000), (2, 12_000, 20_000)]), [(1, 500, 12_000), (2, 12_000, 60_000)]);
        assert_eq!(turns(&[(1, 500, 9_000), (1, 12_000, 20_000)]), [(1, 500, 60_000)]);
    }

    #[test]
    fn remarks_do_not_change_the_speaker() {
        assert_eq!(turns(&[(1, 0, 30_000), (2, 10_000, 15_000), (2, 31_000, 32_000)]), [(1, 0, 60_000)]);
        assert_eq!(turns(&[(1, 0, 10_000), (2, 9_000, 15_000)]), [(1, 0, 10_000), (2, 10_000, 60_000)]);
    }
}
