//! The gaps in a recording, and their causes.

use plenary_directory::model::Recording;
use plenary_directory::state::State;
use plenary_recording::{RecordingIndex, Span};
use schemars::JsonSchema;
use serde::Serialize;

/// Why a recorded part cannot be played. `lost`: it could not be stored, or the nodes that stored it have left the
/// cluster. `unavailable`: those nodes are offline, and the part is added when they return.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum MissingReason {
    Lost,
    Unavailable,
}

/// A time range with nothing to play.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Gap {
    pub(super) span: Span,
    /// Why the time range can't be played; `None` if nothing was recorded.
    pub(super) missing: Option<MissingReason>,
}

/// Why parts of a recording are missing, if any are. `Unavailable` takes precedence over `Lost`.
pub(crate) fn missing(state: &State, recording: &Recording) -> Option<MissingReason> {
    missing_spans(state, recording).map(|(_, reason)| reason).max()
}

fn missing_spans(state: &State, recording: &Recording) -> impl Iterator<Item = (Span, MissingReason)> {
    let unreadable = state.missing_parts(recording).map(move |(_, part)| {
        let reason = if state.is_lost(recording, part) { MissingReason::Lost } else { MissingReason::Unavailable };
        (part.start_ms..part.end_ms, reason)
    });
    let unstored = state.lost_times(recording).map(|time| (time, MissingReason::Lost));
    unreadable.chain(unstored).map(|(time, reason)| (Span { start_ms: time.start, end_ms: time.end }, reason))
}

/// The recording's full time range, including missing parts, and its gaps.
pub(crate) fn timeline(state: &State, recording: &Recording, index: &RecordingIndex) -> (Span, Vec<Gap>) {
    let mut missing: Vec<(Span, MissingReason)> = missing_spans(state, recording).collect();
    if !index.cuts().is_empty() {
        missing = missing
            .into_iter()
            .flat_map(|(span, reason)| span.outside(index.cuts()).map(move |span| (span, reason)))
            .collect();
    }
    missing.sort_by_key(|(span, _)| span.start_ms);
    add_missing(index.span(), index.gaps(), &missing)
}

/// Splits the gaps in the playable media according to their cause, in chronological order.
fn add_missing(played: Span, gaps: Vec<Span>, missing: &[(Span, MissingReason)]) -> (Span, Vec<Gap>) {
    let spans = || missing.iter().map(|(span, _)| span);
    let start_ms = spans().map(|span| span.start_ms).chain([played.start_ms]).min().unwrap_or_default();
    let end_ms = spans().map(|span| span.end_ms).chain([played.end_ms]).max().unwrap_or_default();
    let before = Span { start_ms, end_ms: played.start_ms };
    let after = Span { start_ms: played.end_ms, end_ms };
    let mut split = Vec::new();
    for gap in [before].into_iter().chain(gaps).chain([after]) {
        let mut at_ms = gap.start_ms;
        let first = missing.partition_point(|(span, _)| span.end_ms <= gap.start_ms);
        for (span, reason) in missing[first..].iter().take_while(|(span, _)| span.start_ms < gap.end_ms) {
            let begins_ms = span.start_ms.max(at_ms);
            push(&mut split, Span { start_ms: at_ms, end_ms: begins_ms }, None);
            at_ms = span.end_ms.clamp(at_ms, gap.end_ms);
            push(&mut split, Span { start_ms: begins_ms, end_ms: at_ms }, Some(*reason));
        }
        push(&mut split, Span { start_ms: at_ms, end_ms: gap.end_ms }, None);
    }
    (Span { start_ms, end_ms }, split)
}

/// Adds a gap, or extends the previous one if it is adjacent and has the same cause. Empty gaps are ignored.
fn push(gaps: &mut Vec<Gap>, span: Span, missing: Option<MissingReason>) {
    if span.duration_ms() == 0 {
        return;
    }
    match gaps.last_mut().filter(|last| last.missing == missing && last.span.end_ms == span.start_ms) {
        Some(last) => last.span.end_ms = span.end_ms,
        None => gaps.push(Gap { span, missing }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOST: MissingReason = MissingReason::Lost;
    const AWAY: MissingReason = MissingReason::Unavailable;

    const fn span(start_ms: u64, end_ms: u64) -> Span {
        Span { start_ms, end_ms }
    }

    type Timeline = ((u64, u64), Vec<(u64, u64, Option<MissingReason>)>);

    fn timeline_of(played: (u64, u64), gaps: &[(u64, u64)], missing: &[(u64, u64, MissingReason)]) -> Timeline {
        let missing: Vec<_> = missing.iter().map(|(start, end, reason)| (span(*start, *end), *reason)).collect();
        let gaps = gaps.iter().map(|(start, end)| span(*start, *end)).collect();
        let (whole, gaps) = add_missing(span(played.0, played.1), gaps, &missing);
        let gaps = gaps.into_iter().map(|Gap { span, missing }| (span.start_ms, span.end_ms, missing)).collect();
        ((whole.start_ms, whole.end_ms), gaps)
    }

    #[test]
    fn pauses_are_distinguished_from_missing_parts() {
        assert_eq!(timeline_of((0, 60), &[(10, 20)], &[]), ((0, 60), vec![(10, 20, None)]));
        let missing = [(12, 14, AWAY), (14, 16, AWAY), (16, 18, LOST), (30, 40, AWAY)];
        let expected =
            vec![(10, 12, None), (12, 16, Some(AWAY)), (16, 18, Some(LOST)), (18, 20, None), (30, 40, Some(AWAY))];
        assert_eq!(timeline_of((0, 60), &[(10, 20), (30, 40)], &missing), ((0, 60), expected));
    }

    #[test]
    fn the_beginning_and_the_end_can_be_missing() {
        let missing = [(0, 6, AWAY), (50, 61, LOST)];
        let expected = vec![(0, 6, Some(AWAY)), (6, 10, None), (50, 61, Some(LOST))];
        assert_eq!(timeline_of((10, 50), &[], &missing), ((0, 61), expected));
    }

    #[test]
    fn parts_also_recorded_by_another_node_are_not_missing() {
        assert_eq!(timeline_of((0, 60), &[(10, 15)], &[(8, 20, AWAY)]), ((0, 60), vec![(10, 15, Some(AWAY))]));
    }
}
