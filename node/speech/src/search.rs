//! Greedy decoding: picks the most likely token at each step.
//!
//! Rules keep the timestamps in order (OpenAI's `ApplyTimestampRules`): each segment lies between two timestamps, and
//! does not begin before the previous one ends.

use candle_core::Result;

use crate::vocabulary::SpecialTokens;
use crate::whisper::Decoding;

/// The latest allowed start of the first segment, in steps of 20 ms. It is early, since phrases begin with speech.
const LATEST_START: u32 = 50;

/// The margin at the end of a phrase that contains no speech: 300 ms, in steps of 20 ms.
const NEAR_END: u32 = 15;

/// The result of decoding.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Hypothesis {
    /// The text and timestamp tokens, without the special tokens around them.
    pub(crate) tokens: Vec<u32>,
    /// The average log probability of the decoded tokens. A prefix would hide that they are invented.
    pub(crate) log_probability: f32,
    /// Whether decoding was stopped before the model ended the text.
    pub(crate) is_cut_off: bool,
    /// The log probability of each token after the prefix.
    chances: Vec<f32>,
}

impl Hypothesis {
    /// Keeps the first tokens, and rates only those: the model is very sure of a repetition, even in noise.
    pub(crate) fn truncate(&mut self, count: usize) {
        let removed = self.tokens.len().saturating_sub(count);
        self.tokens.truncate(count);
        self.chances.truncate(self.chances.len().saturating_sub(removed));
        self.log_probability = self.chances.iter().sum::<f32>() / self.chances.len().max(1) as f32;
    }
}

/// Decodes, starting from the logits of the token after `prefix`, until the text is complete, `is_endless`, or at the
/// model's limit. `end` is the time at which the audio ends.
pub(crate) fn search(
    decoding: &mut Decoding<'_>,
    mut logits: Vec<f32>,
    prefix: &[u32],
    special: &SpecialTokens,
    end: u32,
    is_endless: impl Fn(&[u32]) -> bool,
) -> Result<Hypothesis> {
    let mut found = Hypothesis { tokens: prefix.to_vec(), ..Hypothesis::default() };
    let mut log_probability = 0.0;
    loop {
        restrict(&mut logits, &found.tokens, special, end);
        let (token, chance) = most_likely(&logits);
        log_probability += chance;
        found.log_probability = log_probability / (found.chances.len() + 1) as f32;
        if token == special.end {
            return Ok(found);
        }
        if decoding.is_full() || is_endless(&found.tokens) {
            return Ok(Hypothesis { is_cut_off: true, ..found });
        }
        let is_first = found.tokens.is_empty();
        found.tokens.push(token);
        found.chances.push(chance);
        // Stop near the end of the audio, since the model would repeat itself beyond it.
        if !is_first && token + NEAR_END >= end {
            return Ok(found);
        }
        logits = decoding.push(&[token])?;
    }
}

/// Keeps only the segments that have an end timestamp.
pub(crate) fn drop_incomplete(tokens: &mut Vec<u32>, special: &SpecialTokens) {
    let is_time = |token: u32| token >= special.first_time();
    let end = tokens.windows(2).rposition(|pair| !is_time(pair[0]) && is_time(pair[1]));
    tokens.truncate(end.map_or(0, |before| before + 2));
}

/// Suppresses the tokens that are not allowed next.
fn restrict(logits: &mut [f32], text: &[u32], special: &SpecialTokens, end_of_sound: u32) {
    const NEVER: f32 = f32::NEG_INFINITY;
    let size = logits.len();
    let at = |token: u32| usize::try_from(token).unwrap_or(usize::MAX).min(size);
    let is_time = |token: &&u32| **token >= special.first_time();
    let (times, end) = (at(special.first_time()), at(special.end));
    let never_first = if text.is_empty() { special.never_first.as_slice() } else { &[] };
    for token in special.never.iter().chain(never_first).chain([&special.no_times]) {
        if let Some(chance) = logits.get_mut(at(*token)) {
            *chance = NEVER;
        }
    }
    logits[at(end_of_sound + 1)..].fill(NEVER);
    let after_time = text.last().filter(is_time).is_some();
    let after_text = text.iter().rev().nth(1).is_some_and(|token| *token < special.first_time());
    match text.iter().rfind(is_time).map(|time| at(*time)) {
        None => {
            logits[..times].fill(NEVER);
            logits[at(special.first_time() + LATEST_START + 1)..].fill(NEVER);
        }
        // A segment has ended. Only the end of the text or the next start timestamp can follow.
        Some(last) if after_time && after_text => {
            logits[..end].fill(NEVER);
            logits[times..last].fill(NEVER);
        }
        // A segment has just begun, so another timestamp can't follow yet.
        Some(_) if after_time => logits[times..].fill(NEVER),
        // The end timestamp must be later than the start, because segments can't be empty.
        Some(last) => logits[times..=last].fill(NEVER),
    }
    // Force a timestamp if all timestamps together are more likely than any single text token.
    let any_time = sum(&logits[times..]);
    if logits[..times].iter().all(|chance| *chance < any_time) {
        logits[..times].fill(NEVER);
    }
}

/// The most likely token, and its log probability.
fn most_likely(logits: &[f32]) -> (u32, f32) {
    let best = (0_u32..).zip(logits).max_by(|(_, a), (_, b)| a.total_cmp(b));
    best.map_or((0, f32::NEG_INFINITY), |(token, chance)| (token, chance - sum(logits)))
}

/// The softmax probabilities of `tokens`, given the logits of the whole vocabulary.
pub(crate) fn probabilities(logits: &[f32], tokens: impl Iterator<Item = u32>) -> Vec<f32> {
    let all = sum(logits);
    let chance = |token| usize::try_from(token).ok().and_then(|at: usize| logits.get(at));
    tokens.map(|token| chance(token).map_or(0.0, |chance| (chance - all).exp())).collect()
}

/// Sums log probabilities (log-sum-exp).
fn sum(logits: &[f32]) -> f32 {
    let largest = logits.iter().copied().fold(f32::NEG_INFINITY, f32::max);
    if largest.is_finite() {
        largest + logits.iter().map(|chance| (chance - largest).exp()).sum::<f32>().ln()
    } else {
        largest
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::vocabulary::tests::special;

    /// The tokens that are allowed next.
    fn possible(text: &[u32], likely: &[u32]) -> Vec<u32> {
        possible_until(29, text, likely)
    }

    fn possible_until(end: u32, text: &[u32], likely: &[u32]) -> Vec<u32> {
        let mut logits: Vec<f32> = (0..30).map(|token| if likely.contains(&token) { 5.0 } else { 0.0 }).collect();
        restrict(&mut logits, text, &special(), end);
        (0_u32..).zip(logits).filter(|(_, chance)| chance.is_finite()).map(|(token, _)| token).collect()
    }

    #[test]
    fn a_text_begins_with_a_time() {
        assert_eq!(possible(&[], &[1]), (20..30).collect::<Vec<_>>());
    }

    #[test]
    fn a_text_follows_its_beginning() {
        let text = possible(&[20], &[1]);
        assert!(text.contains(&1) && text.contains(&10) && !text.contains(&7) && text.iter().all(|token| *token < 19));
    }

    #[test]
    fn a_text_ends_later_than_it_began() {
        assert_eq!(possible(&[22, 1, 2], &[3]).last(), Some(&29));
        assert!(!possible(&[22, 1, 2], &[3]).contains(&22));
        assert_eq!(
            possible(&[22, 1, 2], &[21, 25]),
            (23..30).collect::<Vec<_>>(),
            "a time is more likely than any text"
        );
    }

    #[test]
    fn no_time_is_behind_the_end_of_the_sound() {
        assert_eq!(possible_until(24, &[], &[28]), (20..=24).collect::<Vec<_>>());
        assert_eq!(possible_until(24, &[22, 1], &[28]).last(), Some(&24));
    }

    #[test]
    fn after_a_text_there_is_another_or_nothing() {
        let next = possible(&[20, 1, 25], &[10]);
        assert!(next.contains(&10) && next.contains(&25) && !next.contains(&24) && !next.contains(&1));
    }

    #[test]
    fn of_an_endless_text_the_complete_parts_are_kept() {
        let complete = |tokens: &[u32]| {
            let mut tokens = tokens.to_vec();
            drop_incomplete(&mut tokens, &special());
            tokens
        };
        assert_eq!(complete(&[20, 1, 2, 23, 23, 3, 3, 3]), [20, 1, 2, 23]);
        assert!(complete(&[20, 3, 3, 3]).is_empty());
    }

    #[test]
    fn a_truncated_text_is_rated_by_what_remains() {
        let mut found =
            Hypothesis { tokens: vec![20, 1, 1, 1], chances: vec![-1.0, -3.0, 0.0, 0.0], ..Hypothesis::default() };
        found.truncate(2);
        assert_eq!((found.tokens, found.log_probability), (vec![20, 1], -2.0));
    }

    #[test]
    fn probabilities_add_up() {
        let logits = [1.0, 2.0, 3.0, f32::NEG_INFINITY];
        let probabilities = probabilities(&logits, 0..5);
        assert!((probabilities.iter().sum::<f32>() - 1.0).abs() < 1e-6);
        assert_eq!((probabilities[3], probabilities[4]), (0.0, 0.0));
        let (token, chance) = most_likely(&logits);
        assert_eq!(token, 2);
        assert!((chance.exp() - probabilities[2]).abs() < 1e-6);
    }
}
