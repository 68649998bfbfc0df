//! Recognises real speech with the smallest model, openai/whisper-tiny, which `scripts/test --full` downloads.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use opus_pure::{Application, OggOpusReader, OpusDecoder, OpusEncoder};
use plenary_codec::opus;
use plenary_codec::packet::{Codec, Lag, Packet};
use plenary_codec::temporal::Temporal;
use plenary_speech::{Context, Conversation, Line, Phrases, Recognized, Recognizer};

/// The text of the recording, read by one of Piper's synthetic voices (en_US-ljspeech-medium).
const TEXT: &str = "The search is much faster now, and the page no longer jumps when the pictures arrive. \
    Who is going to write the announcement?";

const FRAME: usize = 960;

fn model() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../.run/models/openai/whisper-tiny")
}

fn recognizer() -> Recognizer {
    Recognizer::load(&model(), 1, || {}).expect("`scripts/test --full` downloads the model")
}

fn packets(payloads: Vec<Vec<u8>>) -> Vec<Packet> {
    #[expect(clippy::disallowed_methods, reason = "an instant can only be had from the clock")]
    let start = Instant::now();
    let (mut packets, mut rtp_time) = (Vec::new(), 0);
    for (sequence, payload) in (0..).zip(payloads) {
        let length = opus::duration(&payload);
        packets.push(Packet {
            sequence,
            rtp_time,
            capture: start + Duration::from_millis(rtp_time / 48),
            origin_capture: 0,
            lag: Lag::NONE,
            marker: false,
            codec: Codec::Opus,
            keyframe: true,
            temporal: Temporal::default(),
            down_switch: false,
            audio_level: None,
            voice: None,
            payload: payload.into(),
        });
        rtp_time += length;
    }
    packets
}

fn listen(recognizer: &Recognizer, payloads: Vec<Vec<u8>>, language: Option<&str>) -> (Instant, Vec<Line>) {
    let (packets, mut phrases, mut context) = (packets(payloads), Phrases::new(), Context::new(language));
    let start = packets[0].capture;
    packets.iter().for_each(|packet| phrases.handle_packet(packet));
    phrases.handle_timeout(start + Duration::from_secs(60));
    let phrases = std::iter::from_fn(|| phrases.poll_phrase());
    let lines =
        phrases.flat_map(|phrase| recognizer.recognize(&phrase, &mut context).expect("valid test data")).collect();
    (start, lines)
}

/// The lines of each draft, with a recogniser that takes no time.
fn drafts(recognizer: &Recognizer, payloads: Vec<Vec<u8>>) -> Vec<Vec<Line>> {
    let (mut conversation, mut drafts) = (Conversation::default(), Vec::new());
    for packet in packets(payloads) {
        conversation.handle_packet((), &packet);
        let Some(job) = conversation.poll_job(packet.capture) else { continue };
        let mut context = job.context.clone();
        let lines = recognizer.recognize(&job.phrase, &mut context).expect("valid test data");
        drafts.extend((!job.is_complete).then(|| lines.clone()));
        conversation.handle_result(&job, Some(Recognized { lines, context, took: Duration::ZERO }), packet.capture);
    }
    drafts
}

fn words(text: &str) -> Vec<String> {
    let words = text.split_whitespace().map(|word| word.trim_matches(|c: char| !c.is_alphanumeric()).to_lowercase());
    words.collect()
}

#[test]
fn speech_becomes_lines_with_times() {
    let mut recording = OggOpusReader::new(include_bytes!("speech.opus").as_slice()).expect("valid test data");
    let payloads: Vec<Vec<u8>> = recording.packets().map(|packet| packet.expect("valid test data").data).collect();
    let length = Duration::from_millis(20) * u32::try_from(payloads.len()).expect("valid test data");
    let recognizer = recognizer();
    for language in [None, Some("en-GB")] {
        let (start, lines) = listen(&recognizer, payloads.clone(), language);
        let text = lines.iter().map(|line| line.text.as_str()).collect::<Vec<_>>().join(" ");
        let (read, heard) = (words(TEXT), words(&text));
        // Allow some wrong words, since the smallest model makes mistakes.
        let right = read.iter().filter(|word| heard.contains(word)).count();
        assert!(right * 10 >= read.len() * 8 && heard.len().abs_diff(read.len()) <= 3, "{text}");
        assert!(lines.iter().all(|line| line.language == "en" && line.start < line.end), "{lines:?}");
        assert!(lines.is_sorted_by(|a, b| a.end <= b.start), "{lines:?}");
        assert!(lines[0].start - start < Duration::from_millis(500), "{lines:?}");
        assert!(start + length - lines[lines.len() - 1].end < Duration::from_secs(1), "{lines:?}");
    }
}

#[test]
fn drafts_grow_with_the_speech() {
    let mut recording = OggOpusReader::new(include_bytes!("speech.opus").as_slice()).expect("valid test data");
    let payloads = recording.packets().map(|packet| packet.expect("valid test data").data).collect();
    let drafts = drafts(&recognizer(), payloads);
    let texts: Vec<Vec<String>> =
        drafts.iter().map(|lines| lines.iter().flat_map(|line| words(&line.text)).collect()).collect();
    assert!(texts.len() >= 3 && texts[..3].is_sorted_by(|a, b| a.len() < b.len()), "{texts:?}");
    assert!(texts[1..3].iter().all(|text| text.join(" ").contains("much faster now")), "{texts:?}");
    assert!(drafts.iter().all(|lines| lines.is_sorted_by(|a, b| a.end <= b.start)), "{drafts:?}");
}

#[test]
fn unclear_speech_gets_its_most_likely_text() {
    let mut recording = OggOpusReader::new(include_bytes!("speech.opus").as_slice()).expect("valid test data");
    let (mut decoder, mut speech) = (OpusDecoder::new(48_000, 1).expect("valid test data"), Vec::new());
    for packet in recording.packets() {
        let (packet, mut samples) = (packet.expect("valid test data"), [0.0; FRAME]);
        let length = decoder.decode(&packet.data, FRAME, &mut samples).expect("valid test data");
        speech.extend_from_slice(&samples[..length]);
    }
    let mut random = 1_u32;
    // The first four seconds of the recording, with so much noise added that the model is uncertain.
    let sound = |at: usize| {
        random = random.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        let noise = ((random >> 16) as f32 / 65_536.0 - 0.5) * 0.6;
        if (24_000..216_000).contains(&at) { speech[at - 24_000] + noise } else { 0.0 }
    };
    let (_, lines) = listen(&recognizer(), encode(sound), Some("en"));
    assert!(lines.iter().any(|line| line.text.contains("no longer")), "{lines:?}");
}

#[test]
fn the_check_finds_missing_and_incomplete_files() -> anyhow::Result<()> {
    Recognizer::check(&model())?;
    let copy = tempfile::tempdir()?;
    let problem = || format!("{:#}", anyhow::Error::from(Recognizer::check(copy.path()).expect_err("it is unusable")));
    for name in ["config.json", "generation_config.json", "vocab.json"] {
        assert!(problem().contains(name), "{}", problem());
        fs::copy(model().join(name), copy.path().join(name))?;
    }
    let mut start = File::open(model().join("model.safetensors"))?.take(1 << 20);
    io::copy(&mut start, &mut File::create(copy.path().join("model.safetensors"))?)?;
    assert!(problem().ends_with("the file is incomplete"), "{}", problem());
    Ok(())
}

#[test]
fn noise_is_no_speech() {
    let recognizer = recognizer();
    let mut random = 1_u32;
    let mut noise = |at: usize| {
        random = random.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        // Two seconds of noise, then two of silence.
        if (at / 96_000).is_multiple_of(2) { (random >> 16) as f32 / 65_536.0 * 0.2 - 0.1 } else { 0.0 }
    };
    let hum = |at: usize| {
        if (at / 96_000).is_multiple_of(2) {
            0.2 * (at as f32 * 100.0 * std::f32::consts::TAU / 48_000.0).sin()
        } else {
            0.0
        }
    };
    for payloads in [encode(&mut noise), encode(hum)] {
        assert_eq!(drafts(&recognizer, payloads.clone()).concat(), []);
        let (_, lines) = listen(&recognizer, payloads, None);
        assert_eq!(lines, []);
    }
}

/// Encodes eight seconds of audio.
fn encode(mut sound: impl FnMut(usize) -> f32) -> Vec<Vec<u8>> {
    let mut encoder = OpusEncoder::new(48_000, 1, Application::Voip).expect("valid test data");
    let packet = |packet: usize| {
        let samples: Vec<f32> = (packet * FRAME..(packet + 1) * FRAME).map(&mut sound).collect();
        let mut payload = vec![0; 1_500];
        let length = encoder.encode(&samples, FRAME, &mut payload).expect("valid test data");
        payload.truncate(length);
        payload
    };
    (0..400).map(packet).collect()
}
