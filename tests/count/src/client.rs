//! A participant: a str0m `Rtc` that publishes a [`Feed`], receives media and sends RTCP.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context;
use plenary_media::io::SessionEvent;
use plenary_model::{ParticipantId, SessionId, Source};
use str0m::change::{SdpAnswer, SdpPendingOffer};
use str0m::media::{Direction, MediaKind, Mid, Pt};
use str0m::net::{DatagramRecv, Protocol, Receive, Transmit};
use str0m::rtp::{ExtensionValues, RtpWrite};
use str0m::{Candidate, Event, Input, Output, Rtc, RtcConfig};

use crate::feed::{Feed, MediaPacket};

/// The slots that the web client requests when it joins.
const SLOTS: [(MediaKind, usize); 2] = [(MediaKind::Audio, 3), (MediaKind::Video, 4)];
/// The slots of a participant who sees eleven others.
const SEMINAR_SLOTS: [(MediaKind, usize); 2] = [(MediaKind::Audio, 3), (MediaKind::Video, 11)];
/// One in this many datagrams to a subscriber is lost, deterministically, so that the cost of a packet includes NACKs
/// and retransmissions.
const LOST: u64 = 100;
/// The minimum step after a timeout, because str0m may request the current time again.
const MIN_STEP: Duration = Duration::from_micros(100);
/// RTP packets shorter than this many bytes contain no media, and only initialise a slot.
const MIN_MEDIA_PACKET: usize = 80;
/// The audio level of a speaking participant (RFC 6464).
const AUDIO_LEVEL: i8 = -40;

/// The tracks that a participant publishes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Publishes {
    Nothing,
    Sound,
    SoundAndPicture,
    /// Audio and 500 kbit/s of video, by a participant who also subscribes.
    InCall,
    /// Audio and a small video of one packet per frame, by a participant who sees eleven others.
    InSeminar,
    /// The same without audio.
    MutedInSeminar,
}

impl Publishes {
    /// The sources of the tracks, audio first.
    pub(crate) const fn sources(self) -> &'static [Source] {
        match self {
            Self::Nothing => &[],
            Self::Sound => &[Source::Microphone],
            Self::SoundAndPicture | Self::InCall | Self::InSeminar => &[Source::Microphone, Source::Camera],
            Self::MutedInSeminar => &[Source::Camera],
        }
    }

    /// The number of slots of each kind; none for a participant who does not subscribe.
    const fn slots(self) -> &'static [(MediaKind, usize)] {
        match self {
            Self::Sound | Self::SoundAndPicture => &[],
            Self::Nothing | Self::InCall => &SLOTS,
            Self::InSeminar | Self::MutedInSeminar => &SEMINAR_SLOTS,
        }
    }
}

/// A participant.
#[derive(Debug)]
pub(crate) struct Client {
    pub(crate) server: usize,
    pub(crate) session: SessionId,
    pub(crate) participant: ParticipantId,
    pub(crate) address: SocketAddr,
    pub(crate) publishes: Publishes,
    pub(crate) connected: bool,
    /// Whether to only count media packets, without decrypting them. Otherwise, hundreds of clients would take minutes.
    pub(crate) only_counts: bool,
    /// The number of media packets that arrived.
    pub(crate) received: u64,
    datagrams: u64,
    rtc: Rtc,
    due: Instant,
    pending: Option<SdpPendingOffer>,
    /// The m-lines of the published tracks, in the order of [`Publishes::sources`].
    lines: Vec<Mid>,
    feed: Option<Feed>,
}

/// An offer as it is signalled.
#[derive(Debug)]
pub(crate) struct Offer {
    pub(crate) sdp: String,
    pub(crate) tracks: Vec<(String, Source)>,
    pub(crate) slots: Vec<String>,
}

impl Client {
    pub(crate) fn new(
        now: Instant,
        server: usize,
        address: SocketAddr,
        session: SessionId,
        participant: ParticipantId,
        publishes: Publishes,
    ) -> anyhow::Result<Self> {
        let mut rtc = RtcConfig::new()
            .set_crypto_provider(Arc::new(str0m::crypto::from_feature_flags()))
            .clear_codecs()
            .enable_opus(true, false)
            .enable_vp8(true)
            .set_rtp_mode(true)
            .build(now);
        rtc.add_local_candidate(Candidate::host(address, "udp")?);
        Ok(Self {
            server,
            session,
            participant,
            address,
            publishes,
            connected: false,
            only_counts: false,
            received: 0,
            datagrams: 0,
            rtc,
            due: now,
            pending: None,
            lines: Vec::new(),
            feed: None,
        })
    }

    /// Creates the first offer: the m-lines for publishing, then the slots of a subscriber.
    pub(crate) fn offer(&mut self) -> anyhow::Result<Offer> {
        let mut api = self.rtc.sdp_api();
        for source in self.publishes.sources() {
            let kind = if *source == Source::Microphone { MediaKind::Audio } else { MediaKind::Video };
            self.lines.push(api.add_media(kind, Direction::SendOnly, None, None, None));
        }
        let mut slots = Vec::new();
        for &(kind, count) in self.publishes.slots() {
            slots.extend((0..count).map(|_| api.add_media(kind, Direction::RecvOnly, None, None, None).to_string()));
        }
        let (offer, pending) = api.apply().context("nothing to offer")?;
        self.pending = Some(pending);
        let lines = self.lines.iter().map(ToString::to_string);
        let tracks = lines.zip(self.publishes.sources().iter().copied()).collect();
        Ok(Offer { sdp: offer.to_sdp_string(), tracks, slots })
    }

    pub(crate) fn handle_event(&mut self, event: &SessionEvent) -> anyhow::Result<()> {
        let SessionEvent::Answer { result, .. } = event else { return Ok(()) };
        let sdp = result.as_ref().map_err(|problem| anyhow::anyhow!("the offer was rejected: {problem}"))?;
        let pending = self.pending.take().context("an answer without an offer")?;
        self.rtc.sdp_api().accept_answer(pending, SdpAnswer::from_sdp_string(sdp)?)?;
        Ok(())
    }

    /// Starts camera and microphone.
    pub(crate) fn publish(&mut self, now: Instant) {
        let feed = self.feed.insert(Feed::new(now, self.publishes.sources().contains(&Source::Camera)));
        match self.publishes {
            Publishes::InCall => feed.packets_per_frame = 2,
            Publishes::InSeminar | Publishes::MutedInSeminar => feed.packets_per_frame = 1,
            Publishes::Nothing | Publishes::Sound | Publishes::SoundAndPicture => {}
        }
    }

    pub(crate) fn next_at(&self) -> Instant {
        self.feed.as_ref().map_or(self.due, |feed| feed.next_at().min(self.due))
    }

    pub(crate) fn handle_datagram(&mut self, now: Instant, source: SocketAddr, contents: &[u8]) -> anyhow::Result<()> {
        self.datagrams += 1;
        if self.connected && self.publishes == Publishes::Nothing && self.datagrams.is_multiple_of(LOST) {
            return Ok(());
        }
        if self.only_counts && is_media(contents) {
            self.received += u64::from(contents.len() >= MIN_MEDIA_PACKET);
            return Ok(());
        }
        let contents = DatagramRecv::try_from(contents)?;
        let receive = Receive { proto: Protocol::Udp, source, destination: self.address, contents };
        self.rtc.handle_input(Input::Receive(now, receive))?;
        Ok(())
    }

    /// Advances the clock and returns the datagrams to send.
    pub(crate) fn run(&mut self, now: Instant) -> anyhow::Result<Vec<Transmit>> {
        for media_packet in self.feed.as_mut().map(|feed| feed.take_due(now)).unwrap_or_default() {
            self.write(now, media_packet)?;
        }
        self.rtc.handle_input(Input::Timeout(now))?;
        let mut out = Vec::new();
        loop {
            match self.rtc.poll_output()? {
                Output::Timeout(at) => {
                    self.due = at.max(now + MIN_STEP);
                    return Ok(out);
                }
                Output::Transmit(transmit) => out.push(transmit),
                Output::Event(event) => self.handle_rtc_event(&event),
            }
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "str0m may add events; only these matter here")]
    fn handle_rtc_event(&mut self, event: &Event) {
        match event {
            Event::Connected => self.connected = true,
            // An empty payload only prepares a slot.
            Event::RtpPacket(packet) if !packet.payload.is_empty() => self.received += 1,
            Event::KeyframeRequest(_) => {
                if let Some(feed) = &mut self.feed {
                    feed.request_keyframe();
                }
            }
            _ => {}
        }
    }

    fn write(&mut self, now: Instant, media_packet: MediaPacket) -> anyhow::Result<()> {
        if !media_packet.video && self.publishes == Publishes::MutedInSeminar {
            return Ok(());
        }
        let line = if media_packet.video { self.lines.last() } else { self.lines.first() };
        let mid = *line.context("no m-line for the track")?;
        let pt = self.payload_type(mid).context("no codec for the m-line")?;
        let time = u32::try_from(media_packet.timestamp).context("the scenario is too long")?;
        let mut write = RtpWrite::new(pt, media_packet.sequence.into(), time, now, media_packet.payload)
            .marker(media_packet.marker)
            .nackable(media_packet.video);
        if !media_packet.video {
            let extensions = ExtensionValues {
                audio_level: Some(AUDIO_LEVEL),
                voice_activity: Some(true),
                ..ExtensionValues::default()
            };
            write = write.ext_vals(extensions);
        }
        let mut api = self.rtc.direct_api();
        api.stream_tx_by_mid(mid, None).context("the m-line does not send")?.write_rtp(write);
        Ok(())
    }

    fn payload_type(&self, mid: Mid) -> Option<Pt> {
        let remote = self.rtc.media(mid)?.remote_pts();
        self.rtc.codec_config().find(|params| remote.contains(&params.pt())).map(|params| params.pt())
    }
}

/// Whether a datagram is an RTP packet (RFC 7983 §7, RFC 5761 §4).
fn is_media(contents: &[u8]) -> bool {
    matches!(contents, [128..=191, kind, ..] if !(192..=223).contains(kind))
}
