//! The spoken prompts, and the queue in which they wait for a caller.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use opus_pure::{Application, OggOpusReader, OpusDecoder, OpusEncoder};
use sipx_audio::pcm::resample_i16;
use sipx_audio::wav::read_wav;

use crate::audio::{decode_opus, frame_length, from_pcm, opus_decoder};

/// The language of a prompt that another language lacks.
const FALLBACK: &str = "en";
/// Events that follow each other faster than they can be spoken must not talk over the meeting for long.
const MAX_QUEUED: usize = 4;
/// The volume of the meeting during a prompt.
const DUCKING: f32 = 0.5;

macro_rules! prompts {
    ($($variant:ident $name:literal,)+) => {
        /// `prompts/` has the text of each.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Prompt { $($variant,)+ }

        impl Prompt {
            /// Each prompt with the name of its file.
            pub const ALL: &[(Self, &str)] = &[$((Self::$variant, $name),)+];
        }
    };
}

prompts! {
    Welcome "welcome",
    WrongCode "wrong_code",
    PleaseWait "please_wait",
    Goodbye "goodbye",
    NotStarted "not_started",
    WaitingRoom "waiting_room",
    Joined "joined",
    Help "help",
    Muted "muted",
    Unmuted "unmuted",
    CannotUnmute "cannot_unmute",
    AskedToUnmute "asked_to_unmute",
    HandRaised "hand_raised",
    HandLowered "hand_lowered",
    NotAllowed "not_allowed",
    RecordingQuestion "recording_question",
    RecordingAgreed "recording_agreed",
    RecordingDeclined "recording_declined",
    StreamQuestion "stream_question",
    StreamAgreed "stream_agreed",
    StreamDeclined "stream_declined",
    BreakoutRoom "breakout_room",
    MainRoom "main_room",
    Removed "removed",
    Ended "ended",
    Locked "locked",
    Full "full",
    Encrypted "encrypted",
    NotOpen "not_open",
    Unavailable "unavailable",
}

/// Why a file is no prompt.
#[derive(Debug, thiserror::Error)]
pub enum PromptError {
    #[error("no prompt has this name; the names are {}", Vec::from_iter(Prompt::ALL.iter().map(|one| one.1)).join(", "))]
    Name,
    #[error("{0}: convert it with `ffmpeg -i FILE -ac 1 -ar 16000 -c:a pcm_s16le NAME.wav`")]
    Format(String),
}

/// Opus packets, which can be decoded at the rate of any call.
type Clip = Arc<[Vec<u8>]>;

/// The prompts of all languages.
#[derive(Debug, Default)]
pub struct Prompts(BTreeMap<String, BTreeMap<Prompt, Clip>>);

impl Prompts {
    /// Adds or replaces a prompt. The file is Ogg Opus, or mono WAV with 16 bits.
    ///
    /// # Errors
    /// If the name or the format is unknown.
    pub fn add(&mut self, language: &str, name: &str, file: &[u8]) -> Result<(), PromptError> {
        let (prompt, _) =
            Prompt::ALL.iter().find(|(_, known)| known.eq_ignore_ascii_case(name)).ok_or(PromptError::Name)?;
        let clip = if file.starts_with(b"OggS") { from_ogg(file) } else { from_wav(file) };
        self.0.entry(language.to_lowercase()).or_default().insert(*prompt, clip.map_err(PromptError::Format)?);
        Ok(())
    }

    /// The languages, each with the number of its prompts.
    pub fn languages(&self) -> impl Iterator<Item = (&str, usize)> {
        self.0.iter().map(|(language, clips)| (language.as_str(), clips.len()))
    }

    fn clip(&self, language: &str, prompt: Prompt) -> Option<&Clip> {
        [language, FALLBACK].into_iter().find_map(|language| self.0.get(language)?.get(&prompt))
    }
}

fn from_ogg(file: &[u8]) -> Result<Clip, String> {
    let read =
        || OggOpusReader::new(file)?.packets().map(|packet| Ok(packet?.data)).collect::<opus_pure::Result<Clip>>();
    read().map_err(|error| error.to_string())
}

/// Interpolation is only good for a higher rate. The decoder then filters properly for the rate of a call.
fn from_wav(file: &[u8]) -> Result<Clip, String> {
    let wav = read_wav(file).map_err(|error| error.to_string())?;
    let samples = resample_i16(&wav.samples, wav.sample_rate, 48_000).map_err(|error| error.to_string())?;
    let mut encoder = OpusEncoder::new(48_000, 1, Application::Audio).expect("a rate of Opus");
    (encoder.bitrate_bps, encoder.complexity) = (64_000, 0);
    let length = frame_length(48_000);
    let encode = |pcm: &[i16]| {
        let (mut frame, mut packet) = (Vec::from_iter(pcm.iter().copied().map(from_pcm)), [0; 1_275]);
        frame.resize(length, 0.0);
        encoder
            .encode(&frame, length, &mut packet)
            .map(|bytes| packet[..bytes].to_vec())
            .map_err(|error| error.to_string())
    };
    samples.chunks(length).map(encode).collect()
}

/// Plays prompts to one caller, one after the other.
pub(crate) struct Player {
    prompts: Arc<Prompts>,
    language: String,
    /// The first one is being played.
    queue: VecDeque<Prompt>,
    /// The rate, the decoder and the next packet of that prompt.
    playing: Option<(usize, OpusDecoder, usize)>,
    samples: VecDeque<f32>,
}

impl Player {
    pub(crate) const fn new(prompts: Arc<Prompts>, language: String) -> Self {
        Self { prompts, language, queue: VecDeque::new(), playing: None, samples: VecDeque::new() }
    }

    /// Queues a prompt. If it is waiting already, it moves to the end, since the last one tells the current state.
    pub(crate) fn say(&mut self, prompt: Prompt) {
        let waiting = self.queue.iter().skip(1).position(|one| *one == prompt).map(|at| at + 1);
        if let Some(at) = waiting.or_else(|| (self.queue.len() > MAX_QUEUED).then_some(1)) {
            self.queue.remove(at);
        }
        self.queue.push_back(prompt);
    }

    /// Plays a prompt now. The one that it interrupts starts again afterwards.
    pub(crate) fn interrupt(&mut self, prompt: Prompt) {
        self.queue.retain(|one| *one != prompt);
        self.queue.push_front(prompt);
        self.playing = None;
    }

    /// Stops the current prompt.
    pub(crate) fn skip(&mut self) {
        self.queue.pop_front();
        self.playing = None;
    }

    pub(crate) fn clear(&mut self) {
        self.queue.clear();
        self.playing = None;
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.queue.is_empty()
    }

    #[cfg(test)]
    pub(crate) fn take_queue(&mut self) -> Vec<Prompt> {
        self.queue.drain(..).collect()
    }

    /// Adds the next frame to `mix`.
    pub(crate) fn add_to(&mut self, rate: usize, mix: &mut [f32]) {
        self.playing.take_if(|(playing, ..)| *playing != rate);
        while let Some(prompt) = self.queue.front().filter(|_| self.samples.len() < mix.len()) {
            let (_, decoder, next) = self.playing.get_or_insert_with(|| (rate, opus_decoder(rate), 0));
            match self.prompts.clip(&self.language, *prompt).and_then(|clip| clip.get(*next)) {
                Some(packet) => {
                    self.samples.extend(decode_opus(decoder, rate, packet));
                    *next += 1;
                }
                None => self.skip(),
            }
        }
        let length = mix.len().min(self.samples.len());
        mix.iter_mut().zip(self.samples.drain(..length)).for_each(|(sum, sample)| *sum = *sum * DUCKING + sample);
    }
}

#[cfg(test)]
mod tests {
    use sipx_audio::wav::{Wav, write_wav};

    use super::*;
    use crate::audio::testing::{share_of, tone};

    #[test]
    #[expect(clippy::cast_possible_truncation, reason = "the tone is within the range")]
    fn a_recording_at_any_rate_is_played_at_the_rate_of_the_call() {
        for rate in [8_000_u32, 44_100] {
            let samples = tone(500.0, rate as usize, rate as usize).iter().map(|one| (one * 32_767.0) as i16).collect();
            let (mut file, mut prompts) = (Vec::new(), Prompts::default());
            write_wav(&mut file, &Wav { sample_rate: rate, samples }).unwrap();
            prompts.add("EN", "Welcome", &file).unwrap();
            assert!(prompts.add("en", "hello", &file).unwrap_err().to_string().contains("welcome, wrong_code"));
            assert!(prompts.add("en", "help", b"ID3").unwrap_err().to_string().contains("ffmpeg"));
            let (mut player, mut heard) = (Player::new(Arc::new(prompts), "nl".to_owned()), vec![0.0; 8_000 + 160]);
            player.say(Prompt::Welcome);
            heard.chunks_mut(160).for_each(|frame| player.add_to(8_000, frame));
            assert!(share_of(500.0, 8_000, &heard) > 0.95 && player.is_idle(), "{rate}");
        }
    }
}
