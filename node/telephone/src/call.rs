//! One call: its RTP stream, its menu, and its session in a meeting.

mod consent;
mod menu;
mod rtp_stream;
mod session;

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use plenary_media::io::RelayedAddresses;
use plenary_protocol::{RequestFrame, ServerFrame};
use str0m::RtcConfig;

use self::menu::{Action, Menu};
pub use self::menu::{Farewell, Refusal};
pub use self::rtp_stream::Reception;
use self::rtp_stream::RtpStream;
use self::session::Session;
use crate::audio::decoding::SharedPackets;
use crate::audio::microphone::Microphone;
use crate::audio::{FRAME, frame_length};
use crate::prompts::{Player, Prompts};
use crate::random::Random;
use crate::sip::sdp::MediaPlan;
use crate::trunk::Trunk;

/// Without RTP for this long, the trunk is asked whether the call exists. Silence alone ends no call, because muted and
/// held phones may send nothing.
const PROBE_AFTER: Duration = Duration::from_mins(1);

/// After a longer stall of this node, the frames that were due are skipped.
const MAX_CATCH_UP: Duration = Duration::from_millis(200);

pub struct CallOptions {
    pub trunk: Arc<Trunk>,
    pub media: MediaPlan,
    pub language: String,
    pub prompts: Arc<Prompts>,
    pub packets: Arc<SharedPackets>,
    /// The settings of a PeerConnection with Opus, in RTP mode.
    pub rtc: RtcConfig,
    /// How long the call has run on other nodes.
    pub age: Duration,
    /// Set if the caller is in a meeting already: whether they are muted.
    pub seated: Option<bool>,
    /// When the first frame is sent. Calls whose frames coincide wake their thread less often.
    pub first_frame: Instant,
    pub seed: [u8; 32],
}

#[derive(Debug)]
#[expect(clippy::large_enum_variant, reason = "an input is never stored")]
pub enum CallInput<'a> {
    Timeout,
    /// In place of a timeout, while another node may have the call: the frames that are due are not sent.
    Skip,
    /// A datagram at the call's RTP port.
    Rtp {
        source: SocketAddr,
        contents: &'a [u8],
    },
    Key(char),
    /// Another node would now continue the call muted.
    MuteStored,
    /// The trunk has renegotiated.
    Media(&'a MediaPlan),
    /// The result of [`CallOutput::Join`].
    Seated(Result<(), Refusal>),
    /// The result of [`CallOutput::Connect`]: whether the connection resumes a session.
    Connected(Result<bool, Refusal>),
    Frame(ServerFrame),
    /// The signalling connection has ended.
    Disconnected,
    /// A datagram from a media worker.
    Datagram {
        source: SocketAddr,
        contents: &'a [u8],
    },
}

#[derive(Debug)]
pub enum CallOutput {
    Rtp {
        destination: SocketAddr,
        contents: Vec<u8>,
    },
    /// Pass a datagram to the media worker with this address.
    Datagram {
        source: SocketAddr,
        destination: SocketAddr,
        contents: Vec<u8>,
    },
    /// Join the meeting that has this code.
    Join(String),
    /// Open a signalling connection that sends `join` as request 1, in place of any earlier one.
    Connect {
        muted: bool,
    },
    Request(RequestFrame),
    /// Store this for a takeover.
    Muted(bool),
    /// Leave the meeting.
    Leave,
    /// Ask the trunk whether the call exists.
    Probe,
    HangUp(Farewell),
}

/// After each input, call [`Self::poll_output`] until it returns `None`, and then [`Self::poll_timeout`].
pub struct Call {
    rtp: RtpStream,
    menu: Menu,
    microphone: Microphone,
    session: Option<Session>,
    rtc: RtcConfig,
    packets: Arc<SharedPackets>,
    addresses: RelayedAddresses,
    next_frame: Instant,
    probe_at: Instant,
    outputs: VecDeque<CallOutput>,
}

impl Call {
    #[must_use]
    pub fn new(now: Instant, options: CallOptions) -> Self {
        let CallOptions { trunk, media, language, prompts, packets, rtc, age, seated, first_frame, seed } = options;
        let mut random = Random::new(seed);
        let mut call = Self {
            addresses: RelayedAddresses::new(u64::from_be_bytes(random.bytes())),
            rtp: RtpStream::new(now, trunk, media, age, random),
            menu: Menu::new(now, Player::new(prompts, language), age, seated),
            microphone: Microphone::default(),
            session: None,
            rtc,
            packets,
            next_frame: first_frame,
            probe_at: now + PROBE_AFTER,
            outputs: VecDeque::new(),
        };
        call.follow_menu(now);
        call
    }

    pub fn handle_input(&mut self, now: Instant, input: CallInput<'_>) {
        match input {
            CallInput::Timeout => self.handle_timeout(now),
            CallInput::Skip => self.skip_frames(now),
            CallInput::Rtp { source, contents } => {
                if let Some(key) = self.rtp.handle_datagram(now, source, contents) {
                    self.menu.handle_key(now, key);
                }
                self.forward_speech(now);
            }
            CallInput::Key(key) => self.menu.handle_key(now, key),
            CallInput::MuteStored => self.menu.handle_mute_stored(),
            CallInput::Media(media) => self.rtp.renegotiate(now, media.clone()),
            CallInput::Seated(result) => self.menu.handle_seated(now, result),
            CallInput::Connected(result) => {
                self.session = result
                    .is_ok()
                    .then(|| Session::new(now, self.rtc.clone(), self.addresses, Arc::clone(&self.packets)));
                self.menu.handle_connected(now, result);
            }
            CallInput::Frame(frame) => {
                if self.session.as_mut().is_some_and(|session| session.handle_frame(now, &frame)) {
                    self.menu.handle_frame(now, frame);
                }
            }
            CallInput::Disconnected => self.menu.handle_disconnected(now),
            CallInput::Datagram { source, contents } => {
                self.session.iter_mut().for_each(|session| session.handle_datagram(now, source, contents));
            }
        }
        if let Some(session) = &mut self.session {
            session.drive(self.rtp.rate(), &mut self.outputs);
            if session.has_failed() {
                self.menu.handle_disconnected(now);
            }
        }
        self.follow_menu(now);
    }

    pub fn poll_output(&mut self) -> Option<CallOutput> {
        self.outputs.pop_front()
    }

    /// When the next frame is due. Other timers are checked then too, since 20 ms matter to none of them.
    #[must_use]
    pub const fn poll_timeout(&self) -> Instant {
        self.next_frame
    }

    /// Whether the workers' datagrams can wait until just before the next [`CallInput::Timeout`].
    #[must_use]
    pub fn is_steady(&self) -> bool {
        self.session.as_ref().is_none_or(Session::is_connected)
    }

    #[must_use]
    pub fn reception(&self, now: Instant) -> Reception {
        self.rtp.reception(now)
    }

    /// Whether RTP has stopped for longer than is usual in this call. The trunk may now send to another node.
    #[must_use]
    pub fn is_deserted(&self, now: Instant) -> bool {
        self.rtp.has_stopped(now)
    }

    fn skip_frames(&mut self, until: Instant) {
        while self.next_frame <= until {
            self.next_frame += FRAME;
            self.rtp.skip_frame();
        }
    }

    fn handle_timeout(&mut self, now: Instant) {
        if self.next_frame + MAX_CATCH_UP < now {
            self.skip_frames(now - FRAME);
        }
        while self.next_frame <= now {
            self.next_frame += FRAME;
            let rate = self.rtp.rate();
            let mut mix = vec![0.0; frame_length(rate)];
            self.session.iter_mut().for_each(|session| session.mixer.add_to(&mut mix));
            self.menu.player.add_to(rate, &mut mix);
            self.outputs.extend(self.rtp.send(&mix));
        }
        self.menu.handle_timeout(now);
        self.forward_speech(now);
        self.session.iter_mut().for_each(|session| session.handle_timeout(now));
        self.probe_at = self.rtp.heard_at().map_or(self.probe_at, |at| self.probe_at.max(at + PROBE_AFTER));
        if self.probe_at <= now {
            self.probe_at = now + PROBE_AFTER;
            self.outputs.push_back(CallOutput::Probe);
        }
    }

    fn forward_speech(&mut self, now: Instant) {
        while let Some((codec, packet, follows_loss)) = self.rtp.poll_speech(now) {
            let Some(session) = self.session.as_mut().filter(|one| one.is_connected() && !self.menu.is_muted()) else {
                continue;
            };
            for frame in self.microphone.handle_packet(now, codec, &packet, follows_loss) {
                session.send(now, frame);
            }
        }
    }

    fn follow_menu(&mut self, now: Instant) {
        while let Some(action) = self.menu.poll_action() {
            match action {
                Action::Request(request) => {
                    self.outputs.extend(self.session.as_mut().map(|session| session.request(request)));
                }
                Action::Disconnect => self.session = None,
                Action::Output(output) => self.outputs.push_back(output),
            }
        }
        self.session.iter_mut().for_each(|session| self.outputs.extend(session.keep_alive(now)));
    }
}
