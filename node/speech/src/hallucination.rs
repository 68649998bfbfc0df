//! Detects hallucinations: Whisper transcribes the noise of a fan as "Thank you.", or repeats the same words endlessly.

use crate::audio::RATE;

/// The token limit of a text: a fixed allowance, plus an allowance per second of audio. Real speech stays below the
/// limit, which stops a model that repeats itself.
const TOKENS: usize = 20;
const TOKENS_PER_SECOND: usize = 12;

/// The text length limit in characters, for scripts that need a token or more per character. For example, Bengali needs
/// nine times as many tokens as English.
const CHARACTERS: usize = 20;
const CHARACTERS_PER_SECOND: usize = 25;

/// Above this no-speech probability, an uncertain text is a hallucination (OpenAI's `no_speech_threshold`).
const SILENT: f32 = 0.6;

/// The average log probability below which a text is uncertain (`logprob_threshold`).
const UNCERTAIN: f32 = -1.0;

/// Below this average log probability, a text is a hallucination. The no-speech probability is ignored, since it is too
/// low for short audio. whisper-tiny gave -1.0 to -1.2 for speech in loud noise, and -1.6 to -2.0 for noise alone.
const HALLUCINATED: f32 = -1.4;

/// A text with a higher compression ratio is repetitive (`compression_ratio_threshold`).
const REPETITIVE: f32 = 2.4;

/// The default compression level of Python's `zlib.compress`, which was used to determine the threshold.
const COMPRESSION: u8 = 6;

/// The minimum length in letters of a passage that counts as repeated. Real speech rarely repeats longer passages.
pub(crate) const REPEATED: usize = 10;

/// What to do with a text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    Plausible,
    /// The speech was unclear. The text is used unless another attempt is better.
    Uncertain,
    /// The audio may be speech, but the text is wrong.
    Wrong,
    /// The audio is not speech.
    Silence,
}

/// Judges a text by its repetitiveness, the average log probability of its tokens, and the no-speech probability.
pub(crate) fn judge(text: &str, log_probability: f32, silence: f32) -> Verdict {
    let (is_uncertain, is_empty) = (log_probability < UNCERTAIN, !text.contains(char::is_alphanumeric));
    if (is_uncertain || is_empty) && silence > SILENT {
        Verdict::Silence
    } else if is_empty || log_probability < HALLUCINATED || compression(text) > REPETITIVE {
        Verdict::Wrong
    } else if is_uncertain {
        Verdict::Uncertain
    } else {
        Verdict::Plausible
    }
}

/// Whether a text of this many tokens is too long to be spoken in this many samples.
pub(crate) fn is_endless(text: &str, tokens: usize, samples: usize) -> bool {
    tokens >= TOKENS + TOKENS_PER_SECOND * samples / RATE
        && text.chars().count() >= CHARACTERS + CHARACTERS_PER_SECOND * samples / RATE
}

/// Whether a text contains the same passage twice in a row.
pub(crate) fn has_repetition(text: &str) -> bool {
    repetition(text).is_some()
}

/// The number of [`letters`] before a passage is repeated.
pub(crate) fn repetition(text: &str) -> Option<usize> {
    let letters: Vec<char> = letters(text).collect();
    (REPEATED..=letters.len() / 2).find_map(|length| {
        let at = letters.windows(2 * length).position(|both| both[..length] == both[length..])?;
        // The passage may itself consist of repetitions of a shorter one.
        let both = &letters[at..][..2 * length];
        (1..=length).find(|period| both.starts_with(&both[*period..])).map(|period| at + period)
    })
}

/// The letters and digits of a text, in lower case.
pub(crate) fn letters(text: &str) -> impl Iterator<Item = char> {
    text.chars().filter(|one| one.is_alphanumeric()).flat_map(char::to_lowercase)
}

/// The compression ratio of the text, with one byte per character. In UTF-8, all letters of a script such as Tamil
/// begin with the same two bytes, which would count as repetition.
fn compression(text: &str) -> f32 {
    let bytes: Vec<u8> = text.chars().map(|one| u32::from(one).to_le_bytes()[0]).collect();
    bytes.len() as f32 / miniz_oxide::deflate::compress_to_vec_zlib(&bytes, COMPRESSION).len() as f32
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certain_speech_is_plausible_even_if_it_may_be_silence() {
        assert_eq!(judge("Good morning, everyone.", -0.2, 0.1), Verdict::Plausible);
        assert_eq!(judge("Good morning, everyone.", -0.2, 0.9), Verdict::Plausible);
        assert_eq!(judge("お願いします", -0.2, 0.1), Verdict::Plausible);
    }

    #[test]
    fn uncertain_text_is_kept_unless_it_is_likely_made_up() {
        assert_eq!(judge("Thank you.", -1.2, 0.8), Verdict::Silence);
        assert_eq!(judge("Thank you.", -1.2, 0.1), Verdict::Uncertain);
        assert_eq!(judge("The End.", -1.8, 0.4), Verdict::Wrong);
        assert_eq!(judge(" ... ♪", -0.1, 0.8), Verdict::Silence);
        assert_eq!(judge(" ... ♪", -0.1, 0.1), Verdict::Wrong);
    }

    #[test]
    fn sentences_are_repeated_words_are_not() {
        assert!(has_repetition(
            "Yet it sounds as it did before. And yet it sounds as it did before, yet it sounds as it did before."
        ));
        assert!(has_repetition("Nobody interrupted him. But nobody interrupted him. But nobody interrupted him."));
        assert!(has_repetition("今日はいい天気ですね。今日はいい天気ですね。"));
        assert!(!has_repetition("No, no, no. That is very, very good, and very, very late."));
        assert!(!has_repetition("Nobody interrupted him, but nobody interrupted her."));
        assert!(!has_repetition(""));
    }

    /// About twelve seconds of speech each, in Hindi, Tamil and Bengali, translated by a model.
    const INDIC: [&str; 3] = [
        "खोज अब बहुत तेज़ हो गई है, और तस्वीरें आने पर पन्ना अब नहीं उछलता। घोषणा कौन लिखेगा? हमें उसे अगले सप्ताह सभी ग्राहकों को भेजना है।",
        "தேடல் இப்போது மிகவும் வேகமாக இருக்கிறது, படங்கள் வரும்போது பக்கம் இனி குதிப்பதில்லை. அறிவிப்பை யார் எழுதப் போகிறார்கள்? அதை அடுத்த \
         வாரம் எல்லா வாடிக்கையாளர்களுக்கும் அனுப்ப வேண்டும்.",
        "অনুসন্ধান এখন অনেক দ্রুত, এবং ছবি এলে পাতাটি আর লাফায় না। ঘোষণাটি কে লিখবে? আগামী সপ্তাহে এটি সব গ্রাহকের কাছে পাঠাতে হবে।",
    ];

    #[test]
    fn speech_in_indic_scripts_is_neither_endless_nor_repetitive() {
        for text in INDIC {
            // The byte count is an upper bound for the number of tokens.
            assert!(!is_endless(text, text.len(), 12 * RATE), "{text}");
            assert_eq!(judge(text, -0.3, 0.1), Verdict::Plausible, "{text}");
            let repeated = text.repeat(4);
            assert!(is_endless(&repeated, repeated.len(), 12 * RATE), "{text}");
            assert_eq!(judge(&repeated, -0.3, 0.1), Verdict::Wrong, "{text}");
        }
    }

    #[test]
    fn a_text_too_long_for_its_audio_is_endless() {
        assert!(!is_endless(&" and so on".repeat(10), 30, 2 * RATE));
        assert!(is_endless(&" and so on".repeat(15), 45, 2 * RATE));
    }

    #[test]
    fn endless_repetition_is_wrong() {
        assert_eq!(judge(&"I'm sorry. ".repeat(20), -1.2, 0.0), Verdict::Wrong);
        assert_eq!(judge(&"I'm sorry. ".repeat(20), -0.1, 0.0), Verdict::Wrong);
        assert_eq!(judge("No, no, no. That is not what I meant.", -0.1, 0.0), Verdict::Plausible);
    }

    #[test]
    fn the_text_before_a_repetition_is_measured_in_letters() {
        assert_eq!(repetition("So, let us move on. Let us move on."), Some("soletusmoveon".len()));
        assert_eq!(repetition("So, let us move on. Let us"), None);
        assert_eq!(repetition(&"No, ".repeat(10)), Some("no".len()));
    }
}
