//! The RTP stream between a call and its trunk.

use std::collections::VecDeque;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use plenary_media::plain_rtp::{RtpPacket, RtpReader, RtpWriter};

use super::CallOutput;
use crate::audio::codec::{Codec, Encoder};
use crate::audio::key;
use crate::audio::reordering::Reordering;
use crate::random::Random;
use crate::sip::sdp::MediaPlan;
use crate::trunk::Trunk;

/// The RTP ticks of a frame.
const FRAME_TICKS: u32 = 160;
/// The shortest time between two wraps of a sequence number, with packets of 10 ms.
const WRAP: Duration = Duration::from_millis(65_536 * 10);
/// A source that was not announced can be replaced after this much silence, as when a NAT changes its port.
const RELATCH_AFTER: Duration = Duration::from_secs(1);
/// A longer time without RTP is no packet loss.
const PAUSE: Duration = Duration::from_millis(500);
/// A trunk that has paused this recently may well pause for as long.
const LONG_PAUSE: Duration = Duration::from_mins(1);
/// A call that has had no RTP for this long has one-way audio.
const ONE_WAY_AFTER: Duration = Duration::from_secs(3);
/// The key presses that are remembered. The packets of one can arrive after those of the next.
const RECENT_KEYS: usize = 4;

/// Whether a caller's sound arrives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reception {
    /// It is too early to tell, or the call is on hold.
    Unknown,
    Works,
    Nothing,
    /// The trunk has announced or used an address that is not among its configured ones.
    Foreign(IpAddr),
}

pub(super) struct RtpStream {
    trunk: Arc<Trunk>,
    media: MediaPlan,
    started: Instant,
    age: Duration,
    random: Random,
    reader: RtpReader,
    writer: RtpWriter,
    encoder: Encoder,
    timestamp: u32,
    is_first: bool,
    /// Where RTP comes from, and therefore goes to (RFC 4961).
    source: Option<SocketAddr>,
    heard_at: Option<Instant>,
    /// When the trunk has last continued after a pause, as it does if it suppresses silence.
    paused_at: Option<Instant>,
    foreign: Option<IpAddr>,
    reordering: Reordering,
    /// Whether packets were lost since the last one with sound.
    has_loss: bool,
    /// RFC 4733 §2.5.2: a press is known by its timestamp, because its marked packet can be lost.
    presses: VecDeque<(u32, u32)>,
}

impl RtpStream {
    pub(super) fn new(now: Instant, trunk: Arc<Trunk>, media: MediaPlan, age: Duration, mut random: Random) -> Self {
        Self {
            trunk,
            reader: reader(&media, age),
            writer: writer(&media, &mut random),
            encoder: Encoder::default(),
            timestamp: random.number(),
            is_first: true,
            media,
            started: now,
            age,
            random,
            source: None,
            heard_at: None,
            paused_at: None,
            foreign: None,
            reordering: Reordering::default(),
            has_loss: false,
            presses: VecDeque::new(),
        }
    }

    pub(super) const fn rate(&self) -> usize {
        self.media.codec.rate()
    }

    pub(super) const fn heard_at(&self) -> Option<Instant> {
        self.heard_at
    }

    pub(super) fn has_stopped(&self, now: Instant) -> bool {
        let heard_at = self.heard_at.unwrap_or(self.started);
        let may_pause = !self.media.trunk_sends || self.paused_at.is_some_and(|at| heard_at < at + LONG_PAUSE);
        now > heard_at + if may_pause { LONG_PAUSE } else { PAUSE }
    }

    pub(super) fn reception(&self, now: Instant) -> Reception {
        let announced = Some(self.media.remote.ip()).filter(|ip| !self.trunk.has_media_at(*ip));
        match (self.heard_at, self.foreign.or(announced)) {
            (Some(_), _) => Reception::Works,
            _ if now < self.started + ONE_WAY_AFTER || !self.media.trunk_sends => Reception::Unknown,
            (None, Some(ip)) => Reception::Foreign(ip),
            (None, None) => Reception::Nothing,
        }
    }

    pub(super) fn renegotiate(&mut self, now: Instant, media: MediaPlan) {
        if media.srtp.map(|srtp| srtp.trunk_key) != self.media.srtp.map(|srtp| srtp.trunk_key) {
            self.reader = reader(&media, self.age + (now - self.started));
        }
        if media.srtp.is_some() != self.media.srtp.is_some() {
            self.writer = writer(&media, &mut self.random);
        }
        if media.remote != self.media.remote {
            self.source = None;
        }
        self.media = media;
    }

    /// Returns the key that the caller has begun to press, if any.
    pub(super) fn handle_datagram(&mut self, now: Instant, source: SocketAddr, contents: &[u8]) -> Option<char> {
        if !self.trunk.has_media_at(source.ip()) {
            self.foreign = Some(source.ip());
            return None;
        }
        if !self.may_be_source(now, source) {
            return None;
        }
        let packet = self.reader.read(now, contents)?;
        if self.heard_at.is_some_and(|at| now > at + PAUSE) {
            self.paused_at = Some(now);
        }
        (self.source, self.heard_at) = (Some(source), Some(now));
        // Events are the only dynamic format, and trunks disagree on whose number for it counts.
        let event = packet.payload.first_chunk::<4>().filter(|_| packet.payload_type >= 96).map(|event| event[0]);
        let press = (packet.ssrc, packet.timestamp);
        self.reordering.push(now, packet);
        let event = event.filter(|_| !self.presses.contains(&press))?;
        self.presses.truncate(RECENT_KEYS - 1);
        self.presses.push_front(press);
        key(event)
    }

    /// Sound goes to the source, so no other device of the trunk's networks may become it. Only the port may differ from
    /// the announced address, unless that is a private one behind NAT, or SRTP proves the sender.
    fn may_be_source(&self, now: Instant, source: SocketAddr) -> bool {
        let announced = Some(self.media.remote).filter(|remote| self.trunk.has_media_at(remote.ip()));
        let is_same_host = announced.or(self.source).is_none_or(|known| known.ip() == source.ip());
        let is_silent = self.heard_at.is_none_or(|at| now >= at + RELATCH_AFTER);
        let is_free = self.source.is_none() || self.source != announced && is_silent;
        [self.source, announced].contains(&Some(source))
            || is_free && self.media.trunk_sends && (is_same_host || self.media.srtp.is_some())
    }

    /// The next packet with sound, and whether any before it were lost. What a trunk sends while it holds the call is its
    /// music, which is dropped.
    pub(super) fn poll_speech(&mut self, now: Instant) -> Option<(Codec, RtpPacket, bool)> {
        loop {
            let (packet, follows_loss) = self.reordering.pop(now)?;
            self.has_loss |= follows_loss;
            if let Some(codec) = Codec::of(packet.payload_type).filter(|_| self.media.is_two_way()) {
                return Some((codec, packet, std::mem::take(&mut self.has_loss)));
            }
        }
    }

    pub(super) const fn skip_frame(&mut self) {
        self.timestamp = self.timestamp.wrapping_add(FRAME_TICKS);
    }

    /// Silence is sent too, since trunks end calls without RTP.
    pub(super) fn send(&mut self, samples: &[f32]) -> Option<CallOutput> {
        self.skip_frame();
        let destination = self.source.unwrap_or(self.media.remote);
        if !self.media.trunk_receives || !self.trunk.has_media_at(destination.ip()) {
            self.is_first = true;
            return None;
        }
        let (codec, marker) = (self.media.codec, std::mem::take(&mut self.is_first));
        let contents =
            self.writer.write(codec.payload_type(), marker, self.timestamp, &self.encoder.encode(codec, samples));
        Some(CallOutput::Rtp { destination, contents })
    }
}

fn reader(media: &MediaPlan, age: Duration) -> RtpReader {
    // The first wrap can come at any time, because sequence numbers start at random.
    let rollovers = u32::try_from(age.as_secs() / WRAP.as_secs()).unwrap_or(u32::MAX - 1) + 1;
    RtpReader::new(media.srtp.as_ref().map(|srtp| &srtp.trunk_key), rollovers)
}

/// The key stays after a takeover, because some phones accept no new one. The new SSRC gives a new key stream.
fn writer(media: &MediaPlan, random: &mut Random) -> RtpWriter {
    // RFC 3711 §3.3.1: a low start keeps the trunk from missing a wrap if the first packets are lost.
    RtpWriter::new(
        media.srtp.as_ref().map(|srtp| &srtp.own_key),
        random.number(),
        u16::from_be_bytes(random.bytes()) >> 1,
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::audio::testing::start;

    fn stream(announced: &str) -> RtpStream {
        let sdp = format!("v=0\no=- 1 1 IN IP4 {announced}\nc=IN IP4 {announced}\nm=audio 4000 RTP/AVP 0\n");
        let trunk = Trunk { networks: vec!["192.0.2.0/24".parse().unwrap()], ..Trunk::default() };
        RtpStream::new(
            start(),
            Arc::new(trunk),
            MediaPlan::read(&sdp, [0; 30], false).unwrap(),
            Duration::ZERO,
            Random::new([0; 32]),
        )
    }

    /// Where the stream sends after a packet from `source`.
    fn destination_after(stream: &mut RtpStream, source: &str) -> Option<String> {
        stream.handle_datagram(
            stream.started,
            source.parse().unwrap(),
            &RtpWriter::new(None, 1, 0).write(0, false, 0, &[0]),
        );
        let CallOutput::Rtp { destination, .. } = stream.send(&[0.0; 160])? else { return None };
        Some(destination.to_string())
    }

    #[test]
    fn sound_follows_the_source_but_never_leaves_the_trunk() {
        let mut stream = stream("198.51.100.1");
        assert_eq!(destination_after(&mut stream, "198.51.100.2:4000"), None);
        assert_eq!(stream.reception(stream.started + ONE_WAY_AFTER), Reception::Foreign([198, 51, 100, 2].into()));
        assert_eq!(destination_after(&mut stream, "192.0.2.1:5000").as_deref(), Some("192.0.2.1:5000"));
        assert_eq!(destination_after(&mut stream, "192.0.2.9:5000").as_deref(), Some("192.0.2.1:5000"));
        assert_eq!(stream.reception(stream.started), Reception::Works);
    }

    #[test]
    fn the_announced_address_wins_against_another_device() {
        let mut stream = stream("192.0.2.1");
        let sources = ["192.0.2.9:1", "192.0.2.1:1", "192.0.2.1:4000", "192.0.2.1:1"];
        let destinations = sources.map(|source| destination_after(&mut stream, source).unwrap());
        assert_eq!(destinations, ["192.0.2.1:4000", "192.0.2.1:1", "192.0.2.1:4000", "192.0.2.1:4000"]);
    }

    #[test]
    fn nothing_counts_as_speech_during_any_kind_of_hold() {
        let (mut stream, mut writer) = (stream("192.0.2.1"), RtpWriter::new(None, 1, 0));
        let (now, source) = (stream.started, stream.media.remote);
        let mut is_heard = |address: &str, direction: &str| {
            let sdp =
                format!("v=0\no=- 1 1 IN IP4 192.0.2.1\nc=IN IP4 {address}\nm=audio 4000 RTP/AVP 0\na={direction}\n");
            stream.renegotiate(now, MediaPlan::read(&sdp, [0; 30], false).unwrap());
            stream.handle_datagram(now, source, &writer.write(0, false, 0, &[0]));
            stream.poll_speech(now + PAUSE).is_some()
        };
        let direct = ["sendonly", "inactive", "recvonly"].map(|direction| ("192.0.2.1", direction));
        for (address, direction) in direct.into_iter().chain([("0.0.0.0", "sendrecv")]) {
            assert_eq!([is_heard(address, direction), is_heard("192.0.2.1", "sendrecv")], [false, true], "{direction}");
        }
    }

    #[test]
    fn each_press_counts_once_despite_loss_and_reordering() {
        let (mut stream, mut writer) = (stream("192.0.2.1"), RtpWriter::new(None, 1, 0));
        let packets = [(1, 0), (1, 0), (1, 800), (1, 0), (1, 800), (11, 1_600), (16, 2_400)];
        let keys = packets.into_iter().filter_map(|(event, timestamp)| {
            let packet = writer.write(101, false, timestamp, &[event, 10, 0, 160]);
            stream.handle_datagram(stream.started, stream.media.remote, &packet)
        });
        assert_eq!(String::from_iter(keys), "11#");
    }

    #[test]
    fn rtp_counts_as_stopped_soon_unless_the_trunk_has_just_paused() {
        let mut stream = stream("192.0.2.1");
        let mut stops_after_packets = |times: std::ops::Range<u32>| {
            let at = |step| stream.started + PAUSE * step;
            let (times, later) = (Vec::from_iter(times.clone().map(at)), at(times.end + 2));
            for now in times {
                stream.handle_datagram(now, stream.media.remote, &RtpWriter::new(None, 1, 0).write(0, false, 0, &[0]));
            }
            (stream.has_stopped(later), stream.has_stopped(later + LONG_PAUSE))
        };
        assert_eq!([0..5, 10..15, 15..200].map(&mut stops_after_packets), [(true, true), (false, true), (true, true)]);
    }
}
