//! Schedules speech recognition for the speakers in a room.
//!
//! Complete phrases have priority, and are recognised in order. While none is waiting, unfinished phrases are
//! periodically recognised as drafts, so that others can read along before the sentence ends. Drafts take at most half
//! of the time, and are only made if the model is fast enough. Each draft builds on the previous one, but a complete
//! phrase is recognised from scratch.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use plenary_codec::packet::Packet;

use crate::phrases::{Phrase, Phrases};
use crate::recognizer::{Context, Line};

/// The interval between two drafts for the same speaker.
const DRAFT_INTERVAL: Duration = Duration::from_millis(800);

/// The maximum processing time of a draft. A slower draft would be late, and would delay complete phrases.
const LONGEST_DRAFT: Duration = Duration::from_millis(1_500);

/// The fixed cost of a job, expressed as the length of audio that takes as long to process.
const OVERHEAD: Duration = Duration::from_secs(2);

/// The weight of the latest job in the moving average of the real-time factor. Some jobs take several times as long as
/// others.
const LATEST_WEIGHT: f32 = 0.3;

/// The capacity of the queue of complete phrases.
const MAX_QUEUED: usize = 16;

/// The maximum delay of a caption. Captions that come later are useless in a live meeting.
const MAX_DELAY: Duration = Duration::from_secs(20);

/// The longest pause after which a speaker's previous phrase is still shown together with the next one.
const RELATED: Duration = Duration::from_secs(6);

/// A phrase to recognise.
#[derive(Debug, Clone)]
pub struct Job<S> {
    pub speaker: S,
    pub phrase: Phrase,
    /// The speaker's language and earlier text, which are passed to the recogniser.
    pub context: Context,
    /// Whether the phrase has ended. Otherwise the text is a draft.
    pub is_complete: bool,
    /// Whether a draft of this phrase has been shown.
    pub has_draft: bool,
    /// The speaker's preceding lines.
    pub before: Vec<Line>,
    /// The result, if the job needs no recognition because it only withdraws a draft.
    pub known: Option<Recognized>,
}

/// The result of a job.
#[derive(Debug, Clone)]
pub struct Recognized {
    /// The text; empty if the audio was not speech.
    pub lines: Vec<Line>,
    /// The context for the speaker's next phrase.
    pub context: Context,
    /// The processing time.
    pub took: Duration,
}

/// The recognition state of one room. It runs one job at a time.
#[derive(Debug)]
pub struct Conversation<S> {
    speakers: BTreeMap<S, Speaker>,
    waiting: VecDeque<(S, Phrase)>,
    skipped: usize,
    language: Option<String>,
    /// Seconds of processing per second of speech. `None` before the first job.
    real_time_factor: Option<f32>,
    /// The earliest time for the next draft, which limits the share of time that drafts take.
    next_draft: Option<Instant>,
}

#[derive(Debug, Default)]
struct Speaker {
    phrases: Phrases,
    context: Context,
    before: Vec<Line>,
    draft: Option<Draft>,
}

/// The latest draft of the current phrase.
#[derive(Debug)]
struct Draft {
    begun: Instant,
    is_shown: bool,
    /// The context that the latest result returned, which the next draft builds on.
    context: Option<Context>,
}

impl<S> Default for Conversation<S> {
    fn default() -> Self {
        Self {
            speakers: BTreeMap::new(),
            waiting: VecDeque::new(),
            skipped: 0,
            language: None,
            real_time_factor: None,
            next_draft: None,
        }
    }
}

impl<S: Copy + Ord> Conversation<S> {
    /// Sets the spoken language, a tag such as `en` or `pt-BR`. With `None`, it is detected.
    pub fn set_language(&mut self, language: Option<&str>) {
        if self.language.as_deref() != language {
            self.language = language.map(str::to_owned);
            self.speakers.values_mut().for_each(|speaker| speaker.context = Context::new(language));
        }
    }

    /// Handles a packet from a speaker's microphone.
    pub fn handle_packet(&mut self, from: S, packet: &Packet) {
        let language = self.language.as_deref();
        let speaker = self
            .speakers
            .entry(from)
            .or_insert_with(|| Speaker { context: Context::new(language), ..Speaker::default() });
        speaker.phrases.handle_packet(packet);
        self.collect(from);
    }

    /// Completes phrases whose packets have stopped arriving. Call it a few times per second.
    pub fn handle_timeout(&mut self, now: Instant) {
        for speaker in self.speakers.keys().copied().collect::<Vec<_>>() {
            if let Some(one) = self.speakers.get_mut(&speaker) {
                one.phrases.handle_timeout(now);
            }
            self.collect(speaker);
        }
    }

    /// The next job, once the previous one is done. Pass its result to [`Self::handle_result`].
    pub fn poll_job(&mut self, now: Instant) -> Option<Job<S>> {
        while let Some((speaker, phrase)) = self.waiting.pop_front() {
            let is_late = now.saturating_duration_since(phrase.end()) > MAX_DELAY;
            let job = self.complete(speaker, phrase);
            if !is_late {
                return job;
            }
            self.skipped += 1;
            // If a draft of this skipped phrase has been shown, withdraw it with an empty result.
            if let Some(job) = job.filter(|job| job.has_draft) {
                let nothing = Recognized { lines: Vec::new(), context: job.context.clone(), took: Duration::ZERO };
                return Some(Job { known: Some(nothing), ..job });
            }
        }
        self.draft(now)
    }

    /// Handles the result of a job. The result is `None` if the job failed or was skipped for lack of time.
    pub fn handle_result(&mut self, job: &Job<S>, recognized: Option<Recognized>, now: Instant) {
        let took = recognized.as_ref().map_or(Duration::ZERO, |recognized| recognized.took);
        if !took.is_zero() {
            let latest = took.as_secs_f32() / (length(&job.phrase) + OVERHEAD).as_secs_f32();
            let average = self.real_time_factor.unwrap_or(latest);
            self.real_time_factor = Some(average + LATEST_WEIGHT * (latest - average));
        }
        let Some(speaker) = self.speakers.get_mut(&job.speaker) else { return };
        if !job.is_complete {
            self.next_draft = Some(now + took);
            if let Some((draft, Recognized { lines, context, .. })) = speaker.draft.as_mut().zip(recognized) {
                draft.is_shown |= !lines.is_empty();
                draft.context = Some(context);
            }
        } else if let Some(Recognized { lines, context, .. }) = recognized {
            speaker.context = context;
            if !lines.is_empty() {
                speaker.before = lines;
            }
        }
    }

    /// The number of phrases skipped for lack of time since the last call.
    pub fn take_skipped(&mut self) -> usize {
        std::mem::take(&mut self.skipped)
    }

    fn collect(&mut self, from: S) {
        let Some(speaker) = self.speakers.get_mut(&from) else { return };
        while let Some(phrase) = speaker.phrases.poll_phrase() {
            let has_draft = speaker.draft.is_some() && self.waiting.iter().all(|(waiting, _)| *waiting != from);
            if has_draft || self.waiting.len() < MAX_QUEUED {
                self.waiting.push_back((from, phrase));
            } else {
                self.skipped += 1;
            }
        }
    }

    /// The job for a complete phrase.
    fn complete(&mut self, from: S, phrase: Phrase) -> Option<Job<S>> {
        let speaker = self.speakers.get_mut(&from)?;
        let has_draft = speaker.draft.take().is_some_and(|draft| draft.is_shown);
        let (before, context) = (speaker.before(&phrase), speaker.context.clone());
        Some(Job { speaker: from, phrase, context, is_complete: true, has_draft, before, known: None })
    }

    /// A draft job for the speaker who has waited longest, if there is time for one.
    fn draft(&mut self, now: Instant) -> Option<Job<S>> {
        if self.next_draft.is_some_and(|next| now < next) {
            return None;
        }
        let real_time_factor = self.real_time_factor.unwrap_or(0.0);
        let due = self.speakers.iter().filter_map(|(from, speaker)| {
            let since = speaker.due(now, real_time_factor)?;
            Some((since, *from, speaker.phrases.unfinished()?))
        });
        let (_, from, phrase) = due.min_by_key(|(since, ..)| *since)?;
        let speaker = self.speakers.get_mut(&from)?;
        let before = speaker.before(&phrase);
        let draft = speaker.draft.get_or_insert(Draft { begun: now, is_shown: false, context: None });
        draft.begun = now;
        let (context, has_draft) = (speaker.context.for_draft(draft.context.as_ref()), draft.is_shown);
        Some(Job { speaker: from, phrase, context, is_complete: false, has_draft, before, known: None })
    }
}

impl Speaker {
    /// If a draft is due, returns the time at which the speaker began waiting for it. None is due during a
    /// pause, where it would delay the complete phrase.
    fn due(&self, now: Instant, real_time_factor: f32) -> Option<Instant> {
        let begun = self.phrases.since()?;
        if (now.saturating_duration_since(begun) + OVERHEAD).mul_f32(real_time_factor) > LONGEST_DRAFT {
            return None;
        }
        let since = self.draft.as_ref().map_or(begun, |draft| draft.begun);
        (!self.phrases.is_pausing() && now.saturating_duration_since(since) >= DRAFT_INTERVAL).then_some(since)
    }

    /// Returns the speaker's previous lines, if they ended shortly before `phrase` began.
    fn before(&self, phrase: &Phrase) -> Vec<Line> {
        let is_related = |line: &Line| phrase.start().saturating_duration_since(line.end) < RELATED;
        if self.before.last().is_some_and(is_related) { self.before.clone() } else { Vec::new() }
    }
}

fn length(phrase: &Phrase) -> Duration {
    phrase.end().saturating_duration_since(phrase.start())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{self, start};

    const LOUD: Option<u8> = Some(25);
    const QUIET: Option<u8> = Some(90);

    /// A room with a simulated recogniser that has a given real-time factor, and a list of its finished jobs.
    struct Scene {
        conversation: Conversation<u8>,
        real_time_factor: Duration,
        busy: Option<(Instant, Job<u8>, Recognized)>,
        done: Vec<Job<u8>>,
        computed: Duration,
    }

    impl Scene {
        fn new(pace_ms: u64) -> Self {
            let real_time_factor = Duration::from_millis(pace_ms);
            Self {
                conversation: Conversation::default(),
                real_time_factor,
                busy: None,
                done: Vec::new(),
                computed: Duration::ZERO,
            }
        }

        fn hear(&mut self, from: u8, speaker: &mut testing::Speaker, milliseconds: u64, level: Option<u8>) {
            for packet in speaker.say(milliseconds, level) {
                self.conversation.handle_packet(from, &packet);
                self.work(packet.capture + Duration::from_millis(20));
            }
        }

        fn work(&mut self, now: Instant) {
            if let Some((_, job, recognized)) = self.busy.take_if(|(end, ..)| *end <= now) {
                self.conversation.handle_result(&job, Some(recognized), now);
                self.done.push(job);
            }
            if self.busy.is_some() {
                return;
            }
            let Some(job) = self.conversation.poll_job(now) else { return };
            let recognized = job.known.clone().unwrap_or_else(|| {
                let text = format!("{} ms", length(&job.phrase).as_millis());
                let line = Line { text, start: job.phrase.start(), end: job.phrase.end(), language: "en".to_owned() };
                let took = (length(&job.phrase) + OVERHEAD).mul_f32(self.real_time_factor.as_secs_f32());
                Recognized { lines: vec![line], context: job.context.clone(), took }
            });
            self.computed += recognized.took;
            self.busy = Some((now + recognized.took, job, recognized));
        }

        fn complete(&self) -> Vec<&Job<u8>> {
            self.done.iter().filter(|job| job.is_complete).collect()
        }
    }

    #[test]
    fn drafts_keep_up_with_speech_and_use_at_most_half_of_the_time() {
        let (mut scene, mut ada) = (Scene::new(50), testing::Speaker::new());
        scene.hear(1, &mut ada, 6_000, LOUD);
        let drafts =
            scene.done.iter().map(|job| job.phrase.end().duration_since(start()).as_millis()).collect::<Vec<_>>();
        assert!(drafts.len() >= 5 && drafts[0] <= 900, "{drafts:?}");
        assert!(drafts.windows(2).all(|pair| pair[1] - pair[0] <= 1_100), "{drafts:?}");
        assert!(!scene.done[0].has_draft && scene.done[1].has_draft);
        let (mut slower, mut bob) = (Scene::new(200), testing::Speaker::new());
        slower.hear(1, &mut bob, 6_000, LOUD);
        assert!(slower.done.len() >= 2 && slower.computed <= Duration::from_secs(3), "{:?}", slower.computed);
    }

    #[test]
    fn a_pause_gets_no_draft_but_the_final_text() {
        let (mut scene, mut ada) = (Scene::new(100), testing::Speaker::new());
        // The third draft would be due after 2.4 s.
        scene.hear(1, &mut ada, 2_000, LOUD);
        scene.hear(1, &mut ada, 1_200, QUIET);
        assert_eq!(scene.done.iter().map(|job| job.is_complete).collect::<Vec<_>>(), [false, false, true]);
        scene.hear(1, &mut ada, 2_000, LOUD);
        assert_eq!(scene.done.last().unwrap().before[0].text, "2260 ms");
    }

    #[test]
    fn drafts_continue_after_a_short_pause() {
        let (mut scene, mut ada) = (Scene::new(50), testing::Speaker::new());
        scene.hear(1, &mut ada, 2_000, LOUD);
        scene.hear(1, &mut ada, 400, QUIET);
        let before = scene.done.len();
        scene.hear(1, &mut ada, 2_000, LOUD);
        scene.hear(1, &mut ada, 1_000, QUIET);
        assert!(scene.done.len() > before + 2);
        assert_eq!(scene.complete().len(), 1);
    }

    #[test]
    fn a_slow_model_makes_no_drafts_of_long_phrases() {
        let (mut scene, mut ada) = (Scene::new(400), testing::Speaker::new());
        for _ in 0..3 {
            scene.hear(1, &mut ada, 6_000, LOUD);
            scene.hear(1, &mut ada, 6_000, QUIET);
        }
        assert_eq!(scene.complete().len(), 3);
        let drafts = scene.done.iter().filter(|job| !job.is_complete).skip(1);
        assert!(drafts.clone().count() > 0);
        // 1.5 s of processing is enough for 3.75 s of audio, less 2 s of overhead. Phrases also have a lead-in.
        assert!(drafts.map(|job| length(&job.phrase)).max().unwrap() < Duration::from_millis(2_300));
    }

    #[test]
    fn no_draft_remains_of_a_phrase_that_is_skipped() {
        let (mut scene, mut ada) = (Scene::new(100), testing::Speaker::new());
        scene.hear(1, &mut ada, 2_000, LOUD);
        assert!(!scene.done.is_empty(), "people have seen a draft");
        ada.say(1_000, QUIET).iter().for_each(|packet| scene.conversation.handle_packet(1, packet));
        let late = start() + Duration::from_secs(60);
        let job = scene.conversation.poll_job(late).expect("the draft is taken away");
        assert!(job.is_complete && job.has_draft && job.known.is_some_and(|known| known.lines.is_empty()));
        assert!(scene.conversation.poll_job(late).is_none());
        assert_eq!(scene.conversation.take_skipped(), 1);
    }

    #[test]
    fn complete_phrases_come_first_and_late_ones_are_skipped() {
        let (mut conversation, mut ada, mut bob) =
            (Conversation::default(), testing::Speaker::new(), testing::Speaker::new());
        for (from, speaker, speech) in [(1, &mut ada, 2_000), (2, &mut bob, 1_000)] {
            let packets = [speaker.say(speech, LOUD), speaker.say(1_000, QUIET), speaker.say(1_000, LOUD)].concat();
            packets.iter().for_each(|packet| conversation.handle_packet(from, packet));
        }
        let at = |seconds| start() + Duration::from_secs(seconds);
        assert_eq!(conversation.poll_job(at(4)).map(|job| (job.speaker, job.is_complete)), Some((1, true)));
        assert_eq!(conversation.poll_job(at(4)).map(|job| (job.speaker, job.is_complete)), Some((2, true)));
        assert_eq!(conversation.poll_job(at(4)).map(|job| job.is_complete), Some(false));
        conversation.handle_timeout(at(60));
        assert!(conversation.poll_job(at(60)).is_none());
        assert_eq!((conversation.take_skipped(), conversation.take_skipped()), (2, 0));
    }
}
