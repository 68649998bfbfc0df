//! What the drafts of an unfinished phrase agree on, so that the next draft recognises only the rest.
//!
//! ```text
//! previous draft:  |Any questions?| |If not, let us move.|
//! latest draft:    |Any questions?| |If not, let us move on to the next.|
//!                  └── settled ───┘ └───── agreed ─────┘
//! ```
//!
//! The audio of settled segments is not encoded again. The agreed tokens are fed to the decoder in one batch, which
//! costs about as much as decoding a few tokens. Final texts use neither, so a mistake in a draft never reaches them.

/// How far two timestamps may differ and still agree: 200 ms, in steps of 20 ms.
const TOLERANCE: u32 = 10;

/// The audio that must follow a segment before it is settled: 1 s, in steps of 20 ms. The model also ends a segment
/// wherever the audio is cut off.
const FOLLOWING: u32 = 50;

/// The tokens of the latest draft after its settled segments. Timestamps count from the end of those segments.
#[derive(Debug, Clone, Default)]
pub(crate) struct Agreement {
    latest: Vec<u32>,
    /// How many tokens of `latest` the draft before it also had.
    agreed: usize,
}

impl Agreement {
    /// The tokens that the next draft begins with.
    pub(crate) fn agreed(&self) -> &[u32] {
        &self.latest[..self.agreed]
    }

    /// Takes in a draft of audio that ends at the timestamp `end`. Returns the tokens of newly settled segments, the
    /// last of which is the timestamp at which the audio of the next draft starts.
    pub(crate) fn handle_draft(&mut self, draft: &[u32], first_time: u32, end: u32) -> Vec<u32> {
        let is_time = |token: u32| token >= first_time;
        let agree = |a: u32, b: u32| a == b || (is_time(a) && is_time(b) && a.abs_diff(b) <= TOLERANCE);
        // The first token is a timestamp whose value says little, since phrases begin with speech.
        let common = self.latest.iter().zip(draft).enumerate().take_while(|(at, (a, b))| *at == 0 || agree(**a, **b));
        let common = &draft[..common.count()];
        let is_settled = |pair: &[u32]| !is_time(pair[0]) && is_time(pair[1]) && pair[1] + FOLLOWING <= end;
        let (settled, rest) = draft.split_at(common.windows(2).rposition(is_settled).map_or(0, |at| at + 2));
        let shift = settled.last().map_or(0, |time| time - first_time);
        self.latest = rest.iter().map(|token| if is_time(*token) { token - shift } else { *token }).collect();
        // Agreement stops before the end of a segment, because the sentence may go on.
        let common = &common[settled.len()..];
        self.agreed = common.iter().skip(1).position(|token| is_time(*token)).map_or(common.len(), |at| at + 1);
        settled.to_vec()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first timestamp. Smaller tokens are text.
    const T: u32 = 1_000;

    #[test]
    fn the_beginning_that_two_drafts_share_is_kept() {
        let mut agreement = Agreement::default();
        agreement.handle_draft(&[T, 1, 2, 9, T + 70], T, T + 70);
        assert!(agreement.agreed().is_empty());
        assert!(agreement.handle_draft(&[T + 20, 1, 2, 3, 4, T + 140], T, T + 140).is_empty());
        assert_eq!(agreement.agreed(), [T + 20, 1, 2]);
    }

    #[test]
    fn a_segment_is_settled_and_later_times_count_from_its_end() {
        let mut agreement = Agreement::default();
        agreement.handle_draft(&[T, 1, T + 100, T + 100, 2, 9, T + 140], T, T + 140);
        let settled = agreement.handle_draft(&[T, 1, T + 104, T + 106, 2, 3, T + 210], T, T + 210);
        assert_eq!(settled, [T, 1, T + 104]);
        assert_eq!(agreement.agreed(), [T + 2, 2]);
    }

    #[test]
    fn a_segment_stays_open_if_its_end_moves_or_is_near_the_end_of_the_audio() {
        for (time, end) in [(T + 130, T + 210), (T + 100, T + 120)] {
            let mut agreement = Agreement::default();
            agreement.handle_draft(&[T, 1, T + 100], T, T + 100);
            assert!(agreement.handle_draft(&[T, 1, time], T, end).is_empty());
            assert_eq!(agreement.agreed(), [T, 1]);
        }
    }

    #[test]
    fn a_rejected_draft_ends_the_agreement() {
        let mut agreement = Agreement::default();
        for draft in [&[T, 1][..], &[T, 1, 2], &[]] {
            agreement.handle_draft(draft, T, T + 100);
        }
        assert!(agreement.agreed().is_empty());
    }
}
