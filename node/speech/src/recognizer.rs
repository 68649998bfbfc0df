//! Transcribes phrases into lines of text.

use std::collections::HashMap;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, io};

use candle_core::{DType, Device};
use candle_nn::VarBuilder;
use rayon::{ThreadPool, ThreadPoolBuilder};
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::agreement::Agreement;
use crate::audio::{self, RATE};
use crate::hallucination::{REPEATED, Verdict, has_repetition, is_endless, judge, letters, repetition};
use crate::phrases::Phrase;
use crate::search::{Hypothesis, drop_incomplete, probabilities, search};
use crate::vocabulary::{SpecialTokens, Vocabulary};
use crate::whisper::{Decoding, Dimensions, FEATURE, Whisper};

/// The files of a model.
pub(crate) const FILES: [&str; 4] = ["config.json", "generation_config.json", "vocab.json", "model.safetensors"];

/// The silence appended to a phrase, in samples; without it, the model omits the last words. Padding to the full length
/// used in training takes twice as long, so that is only done when the model repeats itself.
const SILENCE: usize = RATE;

/// The duration of one encoder feature, and the resolution of timestamp tokens.
const STEP: Duration = Duration::from_millis(20);
const _: () = assert!(FEATURE * 50 == RATE);

/// The minimum remaining audio, in samples, for another pass over a phrase. Less audio can't hold a sentence.
const SHORTEST: usize = RATE;

/// The maximum number of passes over one phrase. Speakers don't say this many sentences without a pause.
const ROUNDS: usize = 4;

/// How long a speaker's last text is used as the prompt for the next phrase.
const RELATED: Duration = Duration::from_secs(30);

/// The maximum length of that prompt in tokens. Longer prompts cost time and add little.
const EARLIER_TOKENS: usize = 60;

/// The weight of the latest phrase in the moving average of language probabilities.
const LATEST_WEIGHT: f32 = 0.4;

/// The lower bound for the probability of a language.
const UNLIKELY: f32 = 1e-4;

/// Why a model can't be loaded.
#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    /// A file is missing or can't be read.
    #[error("the speech model's file {} can't be read", path.display())]
    Read { path: PathBuf, source: io::Error },
    /// A file has unexpected content.
    #[error("{} does not belong to a Whisper model", path.display())]
    Format { path: PathBuf, source: serde_json::Error },
    /// The weights do not match the model's configuration.
    #[error("the weights of the speech model in {} can't be used", path.display())]
    Weights { path: PathBuf, source: candle_core::Error },
    /// Threads can't be started.
    #[error("the threads for speech recognition can't be started")]
    Threads(#[from] rayon::ThreadPoolBuildError),
}

/// Inference failed, because of a bug or a lack of memory.
#[derive(Debug, thiserror::Error)]
#[error("a phrase could not be recognised")]
pub struct RecognitionError(#[from] candle_core::Error);

/// A line of text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Line {
    pub text: String,
    /// When the line's first word began, on the clock of the packets' capture times.
    pub start: Instant,
    /// When the line's last word ended.
    pub end: Instant,
    /// The language, as a tag such as `en`.
    pub language: String,
}

/// A speaker's language and last text, which help to recognise their next phrase. The context of a draft also holds
/// what earlier drafts of its phrase have found.
#[derive(Debug, Clone, Default)]
pub struct Context {
    language: Option<String>,
    /// The average log probability of each language, by token.
    heard: HashMap<u32, f32>,
    earlier: Option<(Instant, Vec<u32>)>,
    /// Set if the phrase is cut off in the middle of speech.
    drafts: Option<Drafts>,
}

/// What the drafts of a phrase have found so far.
#[derive(Debug, Clone, Default)]
struct Drafts {
    /// The lines that are not recognised again.
    settled: Vec<Line>,
    /// The audio that those lines cover, in steps of 20 ms.
    steps: u32,
    agreement: Agreement,
}

impl Context {
    /// Creates a context for the speaker's language, a tag such as `en` or `pt-BR`. With `None`, it is detected.
    #[must_use]
    pub fn new(language: Option<&str>) -> Self {
        let language = language.map(|tag| tag.split(['-', '_']).next().unwrap_or(tag).trim().to_lowercase());
        Self { language: language.filter(|language| !language.is_empty()), ..Self::default() }
    }

    /// A copy for a draft of a truncated phrase. `previous` is the context that the phrase's previous draft returned.
    pub(crate) fn for_draft(&self, previous: Option<&Self>) -> Self {
        let previous = previous.filter(|previous| previous.language == self.language);
        let drafts = previous.and_then(|previous| previous.drafts.clone()).unwrap_or_default();
        Self { drafts: Some(drafts), ..self.clone() }
    }
}

/// The result of decoding a phrase.
struct Attempt {
    found: Hypothesis,
    /// The no-speech probability.
    silence: f32,
    language: String,
    heard: HashMap<u32, f32>,
}

/// Recognises speech with a Whisper model, on threads of its own.
pub struct Recognizer {
    whisper: Whisper,
    special: SpecialTokens,
    vocabulary: Vocabulary,
    threads: ThreadPool,
}

impl std::fmt::Debug for Recognizer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Recognizer").field("threads", &self.threads).finish_non_exhaustive()
    }
}

impl Recognizer {
    /// Loads a Whisper model from a folder with the file layout of Hugging Face. It uses at most `threads` threads.
    /// Each calls `start` first, for example to lower its priority.
    ///
    /// # Errors
    /// When a file is missing, or does not belong to such a model.
    pub fn load(folder: &Path, threads: usize, start: impl Fn() + Send + Sync + 'static) -> Result<Self, LoadError> {
        let [config, generation, vocabulary, weights] = FILES.map(|name| folder.join(name));
        let dimensions: Dimensions = parse(&config)?;
        let special: SpecialTokens = parse(&generation)?;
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
        Ok(Self { whisper, special, vocabulary, threads })
    }

    /// Checks that a folder has the complete files of a model. Unlike [`Recognizer::load`], this takes hardly any time
    /// or memory.
    ///
    /// # Errors
    /// When a file is missing, is cut off, or does not belong to a Whisper model.
    pub fn check(folder: &Path) -> Result<(), LoadError> {
        let [config, generation, vocabulary, weights] = FILES.map(|name| folder.join(name));
        parse::<Dimensions>(&config)?;
        parse::<SpecialTokens>(&generation)?;
        parse::<HashMap<String, usize>>(&vocabulary)?;
        check_weights(&weights).map_err(|source| LoadError::Read { path: weights, source })
    }

    /// Transcribes a phrase, blocking until it is done. Returns no lines if the audio was not speech.
    ///
    /// # Errors
    /// When the model fails.
    pub fn recognize(&self, phrase: &Phrase, context: &mut Context) -> Result<Vec<Line>, RecognitionError> {
        self.threads.install(|| self.hear(phrase, context)).map_err(RecognitionError)
    }

    fn hear(&self, phrase: &Phrase, context: &mut Context) -> candle_core::Result<Vec<Line>> {
        let samples = audio::decode(phrase.packets(), self.whisper.longest());
        if let Some(mut drafts) = context.drafts.take() {
            let lines = self.draft(phrase, &samples, context, &mut drafts);
            context.drafts = Some(drafts);
            return lines;
        }
        let (mut rest, mut start, mut lines) = (samples.as_slice(), phrase.start(), Vec::new());
        // Repeat on the remaining audio: the model sometimes stops after one sentence although more follow.
        for _ in 0..ROUNDS {
            let Some((found, language)) = self.transcribe_audio(rest, start, context)? else { break };
            lines.extend(self.lines(&found.tokens, start, phrase.end(), &language));
            let Some(steps) = found.tokens.last().and_then(|token| token.checked_sub(self.special.first_time())) else {
                break;
            };
            start += STEP * steps;
            rest = skip(rest, steps);
            if rest.len() < SHORTEST {
                break;
            }
        }
        Ok(lines)
    }

    /// Recognises what earlier drafts have not agreed on. It makes a single attempt, because the next draft follows
    /// soon, and has no prompt, which would make the model invent an ending.
    fn draft(
        &self,
        phrase: &Phrase,
        samples: &[f32],
        context: &Context,
        drafts: &mut Drafts,
    ) -> candle_core::Result<Vec<Line>> {
        let (samples, start) = (skip(samples, drafts.steps), phrase.start() + STEP * drafts.steps);
        let mut decoding = self.whisper.start_decoding(samples, samples.len() + SILENCE)?;
        let is_over = |text: &str, tokens| is_endless(text, tokens, samples.len()) || has_repetition(text);
        let Attempt { mut found, silence, language, .. } =
            self.attempt(&mut decoding, &[], drafts.agreement.agreed(), context, samples.len(), is_over)?;
        if let Some(length) = repetition(&self.vocabulary.text(&found.tokens)) {
            // Noise makes the model repeat a syllable from the start, and nothing of such a text is kept.
            let length = if length < REPEATED { 0 } else { length };
            let fits = |count: &usize| letters(&self.vocabulary.text(&found.tokens[..*count])).count() <= length;
            found.truncate((0..=found.tokens.len()).rfind(fits).unwrap_or(0));
        } else if found.is_cut_off {
            // An endless text repeats punctuation, or too few letters to be found above. The model is very sure of
            // those tokens, so the text would count as plausible.
            found.truncate(0);
        }
        match judge(&self.vocabulary.text(&found.tokens), found.log_probability, silence) {
            Verdict::Plausible | Verdict::Uncertain => {}
            Verdict::Wrong | Verdict::Silence => found.tokens.truncate(drafts.agreement.agreed().len()),
        }
        let lines = [drafts.settled.clone(), self.lines(&found.tokens, start, phrase.end(), &language)].concat();
        let settled = drafts.agreement.handle_draft(&found.tokens, self.special.first_time(), self.time(samples.len()));
        drafts.settled.extend(self.lines(&settled, start, phrase.end(), &language));
        drafts.steps += settled.last().map_or(0, |time| time - self.special.first_time());
        Ok(lines)
    }

    /// Returns the text of the audio and its language; `None` if there is no speech.
    fn transcribe_audio(
        &self,
        samples: &[f32],
        start: Instant,
        context: &mut Context,
    ) -> candle_core::Result<Option<(Hypothesis, String)>> {
        let mut decoding = self.whisper.start_decoding(samples, samples.len() + SILENCE)?;
        let related = |(end, _): &(Instant, Vec<u32>)| start.saturating_duration_since(*end) < RELATED;
        let earlier = context.earlier.take().filter(related).map(|(_, tokens)| tokens).unwrap_or_default();
        // The earlier text can mislead the model, so a second attempt is made without that prompt.
        let mut attempts = if earlier.is_empty() { vec![Vec::new()] } else { vec![Vec::new(), earlier] };
        let (mut is_first, mut uncertain) = (true, None::<(Hypothesis, String)>);
        while let Some(earlier) = attempts.pop() {
            let is_over = |text: &str, tokens| is_endless(text, tokens, samples.len());
            let Attempt { mut found, silence, language, heard } =
                self.attempt(&mut decoding, &earlier, &[], context, samples.len(), is_over)?;
            if found.is_cut_off {
                drop_incomplete(&mut found.tokens, &self.special);
            }
            let text = self.vocabulary.text(&found.tokens);
            if std::mem::take(&mut is_first) && has_repetition(&text) {
                decoding = self.whisper.start_decoding(samples, self.whisper.longest())?;
                attempts.push(earlier);
                continue;
            }
            match judge(&text, found.log_probability, silence) {
                Verdict::Plausible => {
                    let text = found.tokens.iter().copied().filter(|token| *token < self.special.end);
                    let text: Vec<u32> = earlier.into_iter().chain(text).collect();
                    let recent = text.len().saturating_sub(EARLIER_TOKENS);
                    let end = start + STEP * u32::try_from(samples.len() / FEATURE).unwrap_or(0);
                    context.earlier = Some((end, text[recent..].to_vec()));
                    context.heard = heard;
                    return Ok(Some((found, language)));
                }
                Verdict::Silence => return Ok(None),
                // An uncertain text is not used as the prompt for the next phrase, because it would mislead the model.
                Verdict::Uncertain
                    if uncertain.as_ref().is_none_or(|(best, _)| best.log_probability < found.log_probability) =>
                {
                    uncertain = Some((found, language));
                }
                Verdict::Uncertain | Verdict::Wrong => {}
            }
            decoding.restart();
        }
        Ok(uncertain)
    }

    /// Decodes audio of the given number of samples, with `earlier` as the prompt. The text begins with `prefix`, and
    /// is cut off once `is_over` holds for it and its number of tokens.
    fn attempt(
        &self,
        decoding: &mut Decoding<'_>,
        earlier: &[u32],
        prefix: &[u32],
        context: &Context,
        samples: usize,
        is_over: impl Fn(&str, usize) -> bool,
    ) -> candle_core::Result<Attempt> {
        let before = (!earlier.is_empty()).then(|| self.special.before());
        let start: Vec<u32> = before.into_iter().chain(earlier.iter().copied()).chain([self.special.start]).collect();
        let logits = decoding.push(&start)?;
        let silence = probabilities(&logits, std::iter::once(self.special.no_speech()))[0];
        let mut heard = context.heard.clone();
        let (language, token) = self.language(&logits, context.language.as_deref(), &mut heard);
        let task: Vec<u32> = token.into_iter().chain(self.special.transcribe()).chain(prefix.iter().copied()).collect();
        let logits = if task.is_empty() { logits } else { decoding.push(&task)? };
        let is_over = |tokens: &[u32]| is_over(&self.vocabulary.text(tokens), tokens.len());
        let found = search(decoding, logits, prefix, &self.special, self.time(samples), is_over)?;
        Ok(Attempt { found, silence, language, heard })
    }

    /// The timestamp token after this many samples.
    fn time(&self, samples: usize) -> u32 {
        self.special.first_time() + u32::try_from(samples / FEATURE).unwrap_or(0)
    }

    /// The language of a phrase and its token: the configured language, or else the most likely one. Short phrases are
    /// easily misjudged, so earlier phrases also count.
    fn language(&self, logits: &[f32], spoken: Option<&str>, heard: &mut HashMap<u32, f32>) -> (String, Option<u32>) {
        let languages: Vec<(&str, u32)> = self.special.languages().collect();
        if let Some((tag, token)) = languages.iter().find(|(tag, _)| spoken == Some(*tag)) {
            return ((*tag).to_owned(), Some(*token));
        }
        let now = probabilities(logits, languages.iter().map(|(_, token)| *token));
        for ((_, token), probability) in languages.iter().zip(now) {
            let probability = probability.max(UNLIKELY).ln();
            let average = heard.entry(*token).or_insert(probability);
            *average += LATEST_WEIGHT * (probability - *average);
        }
        let likelihood = |token: &u32| heard.get(token).copied().unwrap_or(f32::NEG_INFINITY);
        let likeliest = languages.iter().max_by(|(_, a), (_, b)| likelihood(a).total_cmp(&likelihood(b)));
        likeliest.map_or_else(|| ("en".to_owned(), None), |(tag, token)| ((*tag).to_owned(), Some(*token)))
    }

    /// Splits a text at its timestamp tokens.
    fn lines(&self, tokens: &[u32], start: Instant, end: Instant, language: &str) -> Vec<Line> {
        let mut lines = Vec::new();
        let (mut from, mut text) = (start, Vec::new());
        for token in tokens.iter().copied().chain([u32::MAX]) {
            if token < self.special.first_time() {
                text.push(token);
                continue;
            }
            // A text that was cut off has no final timestamp.
            let to = if token == u32::MAX { end } else { end.min(start + STEP * (token - self.special.first_time())) };
            let line = self.vocabulary.text(&std::mem::take(&mut text)).trim().to_owned();
            if line.contains(char::is_alphanumeric) {
                lines.push(Line { text: line, start: from, end: to, language: language.to_owned() });
            }
            from = to;
        }
        lines
    }
}

/// The audio after its first `steps` of 20 ms.
fn skip(samples: &[f32], steps: u32) -> &[f32] {
    samples.get(usize::try_from(steps).unwrap_or(usize::MAX).saturating_mul(FEATURE)..).unwrap_or_default()
}

fn read(path: &Path) -> Result<Vec<u8>, LoadError> {
    fs::read(path).map_err(|source| LoadError::Read { path: path.to_owned(), source })
}

/// Checks that a safetensors file is as long as its header says. The header is JSON, and follows its own length.
fn check_weights(path: &Path) -> io::Result<()> {
    #[derive(Deserialize)]
    struct Tensor {
        /// The entry with the metadata has no offsets.
        #[serde(default)]
        data_offsets: (u64, u64),
    }
    let (mut file, mut length) = (fs::File::open(path)?, [0; 8]);
    file.read_exact(&mut length)?;
    let (size, length) = (file.metadata()?.len(), u64::from_le_bytes(length));
    let tensors: HashMap<String, Tensor> = serde_json::from_reader(io::BufReader::new(file.take(length)))?;
    let data = tensors.values().map(|tensor| tensor.data_offsets.1).max().unwrap_or(0);
    if size < length.saturating_add(data).saturating_add(8) {
        return Err(io::Error::other("the file is incomplete"));
    }
    Ok(())
}

fn parse<T: DeserializeOwned>(path: &Path) -> Result<T, LoadError> {
    serde_json::from_slice(&read(path)?).map_err(|source| LoadError::Format { path: path.to_owned(), source })
}
