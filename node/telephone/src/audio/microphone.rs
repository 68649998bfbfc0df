//! Turns a caller's packets into the Opus track that their meeting gets.

use std::time::{Duration, Instant};

use opus_pure::{Application, OpusEncoder};
use plenary_media::plain_rtp::RtpPacket;

use super::codec::{CLOCK_RATE, Codec, Decoder};
use super::concealment::{Concealment, LONGEST_MS};
use super::{frame_length, power};

/// The RTP clock of Opus, as a multiple of [`CLOCK_RATE`].
const OPUS_TICKS: u64 = 6;
/// Higher settings take twice the CPU time, and gain little for speech from a telephone.
const COMPLEXITY: i32 = 1;
/// Frames below this level in dBov are silence.
const SILENCE: i8 = -60;
/// The silent frames that are still sent after speech. From then on, only one in this many is, like Opus's own DTX.
const HANGOVER: u32 = 20;
/// A timestamp that is further from the time of arrival comes from another clock, as after a transfer at the trunk.
const MAX_JITTER: Duration = Duration::from_millis(500);
/// Sound that arrives faster than it is spoken is dropped once it is this far ahead, since encoding it is costly.
const MAX_AHEAD: Duration = Duration::from_secs(2);

/// 20 ms of Opus.
#[derive(Debug)]
pub(crate) struct Frame {
    pub(crate) timestamp: u32,
    /// In dBov, from -127 to 0 (RFC 6464).
    pub(crate) level: i8,
    pub(crate) payload: Vec<u8>,
}

impl Frame {
    pub(crate) const fn has_voice(&self) -> bool {
        self.level >= SILENCE
    }
}

/// The state that depends on the sample rate.
struct Encoding {
    rate: usize,
    encoder: OpusEncoder,
    concealment: Concealment,
    /// Less than a frame, which ends at `Microphone::position`.
    unsent: Vec<f32>,
}

#[derive(Default)]
pub(crate) struct Microphone {
    decoder: Decoder,
    encoding: Option<Encoding>,
    /// The end of the sound so far, in ticks of [`CLOCK_RATE`].
    position: u64,
    /// When the last packet was handled, and the timestamp at its end.
    last: Option<(Instant, u32)>,
    silent_frames: u32,
    /// When the sound so far would end, if it were played on arrival.
    ends_at: Option<Instant>,
}

impl Microphone {
    /// Takes the packets in order. Those that come while the caller is muted are simply left out.
    pub(crate) fn handle_packet(
        &mut self,
        now: Instant,
        codec: Codec,
        packet: &RtpPacket,
        follows_loss: bool,
    ) -> Vec<Frame> {
        let (rate, ticks) = (codec.rate(), u32::try_from(packet.payload.len()).expect("a datagram is short"));
        let starts_at = self.ends_at.map_or(now, |at| at.max(now));
        if starts_at > now + MAX_AHEAD {
            return Vec::new();
        }
        let (per_tick, gap) = (rate / CLOCK_RATE, self.gap_before(now, packet.timestamp));
        let is_concealed = follows_loss && gap > 0 && gap as usize <= LONGEST_MS * CLOCK_RATE / 1_000;
        // A tick has 125 µs. The rest allows for a fast clock.
        self.ends_at =
            Some(starts_at + Duration::from_micros(120) * (ticks + if is_concealed { gap.max(80) } else { 0 }));
        self.last = Some((now, packet.timestamp.wrapping_add(ticks)));
        self.position += u64::from(gap) + u64::from(ticks);
        self.encoding.take_if(|encoding| encoding.rate != rate);
        let Encoding { encoder, concealment, unsent, .. } = self.encoding.get_or_insert_with(|| Encoding::new(rate));
        if is_concealed {
            unsent.extend(concealment.conceal(gap as usize * per_tick));
        } else if gap > 0 {
            unsent.clear();
        }
        let mut samples = self.decoder.decode(codec, &packet.payload);
        concealment.pass(&mut samples);
        unsent.extend(samples);
        let (length, mut frames) = (frame_length(rate), Vec::new());
        while unsent.len() >= length {
            let start = (self.position - (unsent.len() / per_tick) as u64) * OPUS_TICKS;
            let timestamp = u32::try_from(start & u64::from(u32::MAX)).expect("masked");
            let mut frame = Frame { timestamp, level: level(&unsent[..length]), payload: vec![0; 320] };
            self.silent_frames = if frame.has_voice() { 0 } else { self.silent_frames.wrapping_add(1) };
            let is_sent = self.silent_frames < HANGOVER || self.silent_frames.is_multiple_of(HANGOVER);
            if is_sent && let Ok(bytes) = encoder.encode(&unsent[..length], length, &mut frame.payload) {
                frame.payload.truncate(bytes);
                frames.push(frame);
            }
            unsent.drain(..length);
        }
        frames
    }

    /// The ticks without sound before a packet.
    fn gap_before(&self, now: Instant, timestamp: u32) -> u32 {
        let Some((handled, end)) = self.last else { return 0 };
        let ticks = |time: Duration| u32::try_from(time.as_millis() * CLOCK_RATE as u128 / 1_000).unwrap_or(u32::MAX);
        let (claimed, elapsed) = (timestamp.wrapping_sub(end), ticks(now - handled));
        if claimed == 0 || claimed.abs_diff(elapsed) <= ticks(MAX_JITTER) {
            claimed
        } else {
            elapsed.saturating_sub(ticks(super::FRAME))
        }
    }
}

impl Encoding {
    fn new(rate: usize) -> Self {
        let hertz = i32::try_from(rate).expect("a rate of Opus");
        let mut encoder = OpusEncoder::new(hertz, 1, Application::Voip).expect("a rate of Opus");
        (encoder.bitrate_bps, encoder.complexity) = (8_000 + hertz, COMPLEXITY);
        Self { rate, encoder, concealment: Concealment::new(rate), unsent: Vec::new() }
    }
}

#[expect(clippy::cast_possible_truncation, reason = "it is clamped")]
fn level(samples: &[f32]) -> i8 {
    (10.0 * power(samples).log10()).clamp(-127.0, 0.0) as i8
}

#[cfg(test)]
mod tests {
    use super::super::codec::Encoder;
    use super::super::reordering::Reordering;
    use super::super::testing::{share_of, start, through_network, tone};
    use super::super::{FRAME, decode_opus, opus_decoder};
    use super::*;

    /// The frames of ten seconds of a tone, which is sent in packets of `ms` over a network with loss and jitter.
    fn heard(codec: Codec, ms: u16, loss_percent: u32, jitter_ms: u32) -> Vec<(Duration, Frame)> {
        let (start, mut encoder) = (start(), Encoder::default());
        let samples = tone(440.0, codec.rate(), 10 * codec.rate());
        let packets = samples.chunks(codec.rate() * usize::from(ms) / 1_000).zip(0_u16..).map(|(samples, number)| {
            let (payload_type, payload) = (codec.payload_type(), encoder.encode(codec, samples).into());
            let timestamp = (u32::from(number) * u32::from(ms) * 8).wrapping_sub(8_000);
            RtpPacket { payload_type, ssrc: 1, sequence: number.wrapping_sub(50), timestamp, payload }
        });
        let (mut reordering, mut microphone, mut frames) = (Reordering::default(), Microphone::default(), Vec::new());
        for (after, packet) in through_network(packets, Duration::from_millis(ms.into()), loss_percent, jitter_ms) {
            reordering.push(start + after, packet);
            while let Some((packet, follows_loss)) = reordering.pop(start + after) {
                frames.extend(
                    microphone
                        .handle_packet(start + after, codec, &packet, follows_loss)
                        .into_iter()
                        .map(|one| (after, one)),
                );
            }
        }
        frames
    }

    fn purity(frames: &[(Duration, Frame)]) -> f32 {
        let mut decoder = opus_decoder(16_000);
        let samples: Vec<f32> =
            frames.iter().flat_map(|(_, one)| decode_opus(&mut decoder, 16_000, &one.payload)).collect();
        share_of(440.0, 16_000, &samples)
    }

    #[test]
    fn on_a_clean_line_each_packet_is_passed_on_when_it_arrives() {
        for codec in Codec::ALL {
            let frames = heard(codec, 20, 0, 0);
            let times: Vec<_> = frames.iter().map(|(after, frame)| (*after, frame.timestamp)).collect();
            assert_eq!(times, Vec::from_iter((0..500).map(|number| (FRAME * number, 960 * number))));
            assert!(
                purity(&frames) > 0.95 && (-14..=-12).contains(&frames[9].1.level),
                "{codec:?}: {}",
                purity(&frames)
            );
        }
    }

    #[test]
    fn loss_and_jitter_leave_no_gap_with_any_packet_length() {
        for (codec, ms) in [(Codec::Pcmu, 20), (Codec::G722, 20), (Codec::Pcma, 30), (Codec::Pcma, 10)] {
            let frames = heard(codec, ms, 5, 60);
            let gaps = frames.windows(2).filter(|pair| pair[1].1.timestamp != pair[0].1.timestamp + 960).count();
            assert!(frames.len() > 485 && gaps <= 1, "{codec:?} {ms}: {} frames, {gaps} gaps", frames.len());
            assert!(purity(&frames) > 0.85, "{codec:?} {ms}: {}", purity(&frames));
        }
    }

    #[test]
    fn silence_is_rarely_sent_and_another_clock_does_not_make_time_jump() {
        let (start, mut microphone) = (start(), Microphone::default());
        let mut frames = Vec::new();
        for number in 0..100 {
            let timestamp = 160 * number + if number < 50 { 0 } else { 1_000_000 };
            let packet = RtpPacket { payload_type: 0, ssrc: 1, sequence: 0, timestamp, payload: [0xff; 160].into() };
            frames.extend(microphone.handle_packet(start + FRAME * number, Codec::Pcmu, &packet, false));
        }
        assert_eq!((frames.len(), frames.last().map(|frame| frame.timestamp)), (24, Some(99 * 960)));
    }

    #[test]
    fn any_packets_at_any_rate_give_no_more_sound_than_time_passes() {
        let (start, mut random) = (start(), crate::random::Random::new([2; 32]));
        let (mut reordering, mut microphone, mut frames) = (Reordering::default(), Microphone::default(), 0);
        for number in 0..3_000_u16 {
            let ([kind, jump, byte], now) = (random.bytes(), start + Duration::from_millis(number.into()));
            let timestamp = if kind < 128 { random.number() } else { u32::from(number) * 8 };
            let payload = vec![byte; usize::from(jump) * usize::from(kind % 6)].into();
            let sequence = number.wrapping_add(u16::from(jump % 4) << (kind % 16));
            reordering
                .push(now, RtpPacket { payload_type: 0, ssrc: u32::from(kind / 250), sequence, timestamp, payload });
            while let Some((packet, follows_loss)) = reordering.pop(now) {
                frames += microphone.handle_packet(now, Codec::ALL[usize::from(byte % 3)], &packet, follows_loss).len();
            }
        }
        assert!((100..300).contains(&frames), "{frames} frames in three seconds");
    }
}
