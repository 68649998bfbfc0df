//! Phrases to lines of text.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, io};

use candle_core::{DType, Device};
use candle_nn::VarBuilder;
use rayon::{ThreadPool, ThreadPoolBuilder};
use serde::de::DeserializeOwned;

use crate::phrases::Phrase;
use crate::plausible::{Verdict, has_repetition, is_endless, judge};
use crate::search::{Found, probabilities, search};
use crate::sound::{self, RATE};
use crate::vocabulary::{Marks, Vocabulary};
use crate::whisper::{Decoding, Dimensions, FEATURE, Whisper};

/// The files of a model.
pub(crate) const FILES: [&str; 4] = ["config.json", "generation_config.json", "vocab.json", "model.safetensors"];

/// The silence that the model is given behind a phrase. Without it, the last words are missing. With as much as in its training, it
/// takes twice the time, so that comes second: if the model repeats itself.
const SILENCE: usize = RATE;

/// The time between two features, or two tokens for times.
const STEP: Duration = Duration::from_millis(20);
const _: () = assert!(FEATURE * 50 == RATE);

/// A shorter rest of a phrase is no sentence.
const SHORTEST: usize = RATE;

/// How often the rest of a phrase is recognised. Nobody says more sentences without a pause.
const ROUNDS: usize = 4;

/// For how long a person's last text helps to understand the next one.
const RELATED: Duration = Duration::from_secs(30);

/// How many tokens of it are used. More take time without adding much.
const EARLIER_TOKENS: usize = 60;

/// How much the language of a phrase counts beside those before.
const NEWEST: f32 = 0.4;

/// The least probability of a language that is considered.
const UNLIKELY: f32 = 1e-4;

/// Why a model can't be loaded.
#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    /// A file is missing or can't be read.
    #[error("the speech model's file {} can't be read", path.display())]
    Read {
        /// The file.
        path: PathBuf,
        /// Why.
        source: io::Error,
    },
    /// A file has other content than expected.
    #[error("{} is not that of a Whisper model", path.display())]
    Format {
        /// The file.
        path: PathBuf,
        /// Why.
        source: serde_json::Error,
    },
    /// The weights do not fit.
    #[error("the weights of the speech model in {} can't be used", path.display())]
    Weights {
        /// The file.
        path: PathBuf,
        /// Why.
        source: candle_core::Error,
    },
    /// Threads can't be started.
    #[error("the threads for speech recognition can't be started")]
    Threads(#[from] rayon::ThreadPoolBuildError),
}

/// The model has failed. It is a fault of this program, or memory is short.
#[derive(Debug, thiserror::Error)]
#[error("a phrase could not be recognised")]
pub struct RecognitionError(#[from] candle_core::Error);

/// A line of text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Line {
    /// The text.
    pub text: String,
    /// When it was said, on the clock of the packets' capture times.
    pub start: Instant,
    /// When its last word ended.
    pub end: Instant,
    /// The language, as a tag such as `en`.
    pub language: String,
}

/// What helps to understand the next phrase of a person: the language and the last text. Clone it to recognise a phrase that is not
/// complete.
#[derive(Debug, Clone, Default)]
pub struct Context {
    language: Option<String>,
    /// The average logarithm of each language's probability, by token.
    heard: HashMap<u32, f32>,
    earlier: Option<(Instant, Vec<u32>)>,
}

impl Context {
    /// For a person who speaks this language, a tag such as `en` or `pt-BR`. `None` to recognise it.
    #[must_use]
    pub fn new(language: Option<&str>) -> Self {
        let language = language.map(|tag| tag.split(['-', '_']).next().unwrap_or(tag).trim().to_lowercase());
        Self { language: language.filter(|language| !language.is_empty()), ..Self::default() }
    }

    /// For a phrase that is cut off. With the earlier text, the model often guesses how it goes on.
    pub(crate) fn without_text(&self) -> Self {
        Self { earlier: None, ..self.clone() }
    }
}

/// What came of decoding a phrase.
struct Attempt {
    found: Found,
    /// The probability that nobody speaks.
    silence: f32,
    language: String,
    heard: HashMap<u32, f32>,
}

/// Recognises speech with a Whisper model, on threads of its own.
pub struct Recognizer {
    whisper: Whisper,
    marks: Marks,
    vocabulary: Vocabulary,
    threads: ThreadPool,
}

impl std::fmt::Debug for Recognizer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Recognizer").field("threads", &self.threads).finish_non_exhaustive()
    }
}

impl Recognizer {
    /// Loads the model in a folder, which has the files of a Whisper model on Hugging Face. It uses at most so many threads. Each
    /// calls `start` first, for example to lower its priority.
    ///
    /// # Errors
    /// When a file is missing, or is not of such a model.
    pub fn load(folder: &Path, threads: usize, start: impl Fn() + Send + Sync + 'static) -> Result<Self, LoadError> {
        let [config, generation, vocabulary, weights] = FILES.map(|name| folder.join(name));
        let dimensions: Dimensions = parse(&config)?;
        let marks: Marks = parse(&generation)?;
        let vocabulary = Vocabulary::new(&parse(&vocabulary)?);
        let content = read(&weights)?;
        let whisper = VarBuilder::from_buffered_safetensors(content, DType::F32, &Device::Cpu)
            .and_then(|builder| Whisper::load(&dimensions, &builder))
            .map_err(|source| LoadError::Weights { path: weights, source })?;
        let threads = ThreadPoolBuilder::new()
            .num_threads(threads.max(1))
            .thread_name(|number| format!("speech-{number}"))
            .start_handler(move |_| start())
            .build()?;
        Ok(Self { whisper, marks, vocabulary, threads })
    }

    /// Recognises what was said in a phrase. It blocks for a while. Returns nothing if it was no speech.
    ///
    /// # Errors
    /// When the model fails.
    pub fn recognize(&self, phrase: &Phrase, context: &mut Context) -> Result<Vec<Line>, RecognitionError> {
        self.threads.install(|| self.hear(phrase, context)).map_err(RecognitionError)
    }

    fn hear(&self, phrase: &Phrase, context: &mut Context) -> candle_core::Result<Vec<Line>> {
        let samples = sound::decode(phrase.packets(), self.whisper.longest());
        let (mut rest, mut start, mut lines) = (samples.as_slice(), phrase.start(), Vec::new());
        // The model sometimes stops after a sentence although there is another.
        for _ in 0..ROUNDS {
            let Some((found, language)) = self.understand(rest, start, context)? else { break };
            lines.extend(self.lines(&found, start, phrase.end(), &language));
            let Some(steps) = found.tokens.last().and_then(|token| token.checked_sub(self.marks.first_time())) else {
                break;
            };
            start += STEP * steps;
            rest = rest.get(usize::try_from(steps).unwrap_or(usize::MAX).saturating_mul(FEATURE)..).unwrap_or_default();
            if rest.len() < SHORTEST {
                break;
            }
        }
        Ok(lines)
    }

    /// Returns the text of a sound with its language; `None` if there is no speech.
    fn understand(
        &self,
        samples: &[f32],
        start: Instant,
        context: &mut Context,
    ) -> candle_core::Result<Option<(Found, String)>> {
        let mut decoding = self.whisper.listen(samples, samples.len() + SILENCE)?;
        let related = |(end, _): &(Instant, Vec<u32>)| start.saturating_duration_since(*end) < RELATED;
        let earlier = context.earlier.take().filter(related).map(|(_, tokens)| tokens).unwrap_or_default();
        // The earlier text can mislead, so there is a second attempt without it.
        let mut attempts = if earlier.is_empty() { vec![Vec::new()] } else { vec![Vec::new(), earlier] };
        let (mut is_first, mut uncertain) = (true, None::<(Found, String)>);
        while let Some(earlier) = attempts.pop() {
            let Attempt { found, silence, language, heard } =
                self.attempt(&mut decoding, &earlier, context, samples.len())?;
            let text = self.vocabulary.text(&found.tokens);
            if std::mem::take(&mut is_first) && has_repetition(&text) {
                decoding = self.whisper.listen(samples, self.whisper.longest())?;
                attempts.push(earlier);
                continue;
            }
            match judge(&text, found.certainty, silence) {
                Verdict::Plausible => {
                    let text = found.tokens.iter().copied().filter(|token| *token < self.marks.end);
                    let text: Vec<u32> = earlier.into_iter().chain(text).collect();
                    let recent = text.len().saturating_sub(EARLIER_TOKENS);
                    let end = start + STEP * u32::try_from(samples.len() / FEATURE).unwrap_or(0);
                    context.earlier = Some((end, text[recent..].to_vec()));
                    context.heard = heard;
                    return Ok(Some((found, language)));
                }
                Verdict::Silence => return Ok(None),
                // It does not become the earlier text of the next phrase, which it would mislead.
                Verdict::Uncertain if uncertain.as_ref().is_none_or(|(best, _)| best.certainty < found.certainty) => {
                    uncertain = Some((found, language));
                }
                Verdict::Uncertain | Verdict::Wrong => {}
            }
            decoding.restart();
        }
        Ok(uncertain)
    }

    /// Decodes a text that follows `earlier`, for a sound of so many samples.
    fn attempt(
        &self,
        decoding: &mut Decoding<'_>,
        earlier: &[u32],
        context: &Context,
        samples: usize,
    ) -> candle_core::Result<Attempt> {
        let before = (!earlier.is_empty()).then(|| self.marks.before());
        let start: Vec<u32> = before.into_iter().chain(earlier.iter().copied()).chain([self.marks.start]).collect();
        let chances = decoding.push(&start)?;
        let silence = probabilities(&chances, std::iter::once(self.marks.no_speech()))[0];
        let mut heard = context.heard.clone();
        let (language, token) = self.language(&chances, context.language.as_deref(), &mut heard);
        let task: Vec<u32> = token.into_iter().chain(self.marks.transcribe()).collect();
        let chances = if task.is_empty() { chances } else { decoding.push(&task)? };
        let end = self.marks.first_time() + u32::try_from(samples / FEATURE).unwrap_or(0);
        let is_too_long = |tokens: &[u32]| is_endless(&self.vocabulary.text(tokens), tokens.len(), samples);
        Ok(Attempt { found: search(decoding, chances, &self.marks, end, is_too_long)?, silence, language, heard })
    }

    /// The language of a phrase with its token: the one that the person speaks, or the most likely one. Short phrases are easily
    /// mistaken, so those before count, too.
    fn language(&self, chances: &[f32], spoken: Option<&str>, heard: &mut HashMap<u32, f32>) -> (String, Option<u32>) {
        let languages: Vec<(&str, u32)> = self.marks.languages().collect();
        if let Some((tag, token)) = languages.iter().find(|(tag, _)| spoken == Some(*tag)) {
            return ((*tag).to_owned(), Some(*token));
        }
        let now = probabilities(chances, languages.iter().map(|(_, token)| *token));
        for ((_, token), probability) in languages.iter().zip(now) {
            let probability = probability.max(UNLIKELY).ln();
            let average = heard.entry(*token).or_insert(probability);
            *average += NEWEST * (probability - *average);
        }
        let likelihood = |token: &u32| heard.get(token).copied().unwrap_or(f32::NEG_INFINITY);
        let likeliest = languages.iter().max_by(|(_, a), (_, b)| likelihood(a).total_cmp(&likelihood(b)));
        likeliest.map_or_else(|| ("en".to_owned(), None), |(tag, token)| ((*tag).to_owned(), Some(*token)))
    }

    /// Splits a text at its times.
    fn lines(&self, found: &Found, start: Instant, end: Instant, language: &str) -> Vec<Line> {
        let mut lines = Vec::new();
        let (mut from, mut text) = (start, Vec::new());
        for token in found.tokens.iter().copied().chain([u32::MAX]) {
            if token < self.marks.first_time() {
                text.push(token);
                continue;
            }
            // A text that was too long has no last time.
            let to = if token == u32::MAX { end } else { end.min(start + STEP * (token - self.marks.first_time())) };
            let line = self.vocabulary.text(&std::mem::take(&mut text)).trim().to_owned();
            if line.contains(char::is_alphanumeric) {
                lines.push(Line { text: line, start: from, end: to, language: language.to_owned() });
            }
            from = to;
        }
        lines
    }
}

fn read(path: &Path) -> Result<Vec<u8>, LoadError> {
    fs::read(path).map_err(|source| LoadError::Read { path: path.to_owned(), source })
}

fn parse<T: DeserializeOwned>(path: &Path) -> Result<T, LoadError> {
    serde_json::from_slice(&read(path)?).map_err(|source| LoadError::Format { path: path.to_owned(), source })
}
