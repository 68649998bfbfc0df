//! A participant as a state machine: its PeerConnection, synthetic sources, receive slots and signalling session.
//!
//! It has no sockets, clock, tasks or locks. One thread can drive hundreds of peers, and tests drive them on a virtual
//! clock.
//!
//! ```text
//!            datagram, frame, command, timeout
//!                          │ handle_input
//!   signal.rs  ◄───────────┼──────────►  media.rs
//!   requests, replies,     │             str0m events, sources out, slots in
//!   pushes, offers         ▼
//!              poll_output: datagram, request      poll_timeout
//! ```
//!
//! **Invariant:** str0m is drained after every change. It requires that `poll_output` is called until it returns a
//! timeout after each mutation; the packets of one frame count as a single mutation.

mod codecs;
mod media;
mod resume;
mod signal;
mod streams;

use std::collections::{HashMap, VecDeque};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use plenary_protocol::{
    Interest, MoveReason, PoolSize, Request, RequestFrame, ResumedSession, Resumption, ServerFrame, SourceName,
    StandbyNode,
};
use str0m::change::SdpPendingOffer;
use str0m::net::{Protocol, Receive};
use str0m::rtp::Ssrc;
use str0m::{Candidate, Rtc, RtcConfig};

use self::media::Publication;
pub(crate) use self::resume::QUIET_TIMEOUT;
use self::signal::RequestKind;
use crate::receiver::Receiver;
use crate::report::{Ended, Report};
use crate::source::{Clip, Codec, Epoch, Speech, Video};

/// The interval of pings that keep the signalling connection alive, as in the web client.
const PING_EVERY: Duration = Duration::from_secs(10);

/// The highest request id that a standby connection may have used.
pub(crate) const STANDBY_REQUESTS: u64 = 1_000;

/// The options of a [`Peer`].
#[derive(Debug, Clone)]
pub struct PeerOptions {
    /// The seed of all synthetic media, which is part of every packet. It has to differ between the participants of a
    /// test.
    pub publisher: u64,
    /// Relates instants to the Unix epoch, for capture times.
    pub epoch: Epoch,
    /// The address that datagrams are sent from, and the only ICE candidate.
    pub local: SocketAddr,
    /// The meeting id.
    pub meeting: String,
    /// The room token.
    pub token: String,
    /// The sources with an m-line in the first offer.
    pub sources: Vec<SourceName>,
    /// The sources that are published from the start. Those without an m-line are ignored.
    pub publish: Vec<SourceName>,
    /// The video of camera and screen.
    pub video: Video,
    /// Recorded media to send instead of synthetic media and of `video`.
    pub clip: Option<Arc<Clip>>,
    /// The schedule on which the participant talks.
    pub speech: Speech,
    /// The number of receive slots in the first offer.
    pub pool: PoolSize,
    /// The tracks to subscribe to; `None` for the node's default.
    pub interest: Option<Interest>,
    /// The session to continue; in that case, `token` is its ticket.
    pub resume: Option<ResumedSession>,
    /// Whether a busy node may send the participant to another one.
    pub redirect: bool,
}

/// An input of a [`Peer`].
#[derive(Debug)]
pub enum Input<'a> {
    /// The time that [`Peer::poll_timeout`] requested has been reached.
    Timeout,
    /// A datagram arrived at [`PeerOptions::local`].
    Datagram {
        /// The sender's address.
        source: SocketAddr,
        /// Its payload.
        contents: &'a [u8],
    },
    /// A signalling frame from the node.
    Frame(ServerFrame),
    /// A signalling message from the node that is not a known frame.
    UnknownFrame,
    /// The signalling connection was lost.
    SignallingLost(String),
    /// The socket did not accept a datagram.
    Dropped,
    /// A command from the participant's owner.
    Command(Command),
}

/// A command for a [`Peer`].
#[derive(Debug, Clone)]
pub enum Command {
    /// Mutes or unmutes a source. Nothing is sent while it is muted.
    SetMuted {
        /// The source.
        source: SourceName,
        /// Whether to mute it.
        muted: bool,
    },
    /// Publishes exactly these sources.
    Publish(Vec<SourceName>),
    /// Sets the tracks to subscribe to.
    SetInterest(Interest),
    /// Sets when the participant talks.
    SetSpeech(Speech),
    /// Sends any request. An error reply is added to the report.
    Request(Request),
    /// Resets the measurements of gaps, freezes and delays.
    Measure,
    /// Leaves the meeting. The peer ends when the node has replied.
    Leave,
}

/// An output of a [`Peer`].
#[derive(Debug)]
pub enum Output {
    /// Send a datagram.
    Transmit {
        /// The destination address.
        destination: SocketAddr,
        /// Its payload.
        contents: Vec<u8>,
    },
    /// Send a request to the node.
    Request(RequestFrame),
}

/// One participant. After each input, call [`Peer::poll_output`] until it returns `None`, then check
/// [`Peer::poll_timeout`].
pub struct Peer {
    options: PeerOptions,
    rtc: Rtc,
    rtc_timeout: Option<Instant>,
    start: Instant,
    now: Instant,
    next_ping: Instant,
    requests: VecDeque<RequestFrame>,
    last_request: u64,
    pending_requests: VecDeque<(u64, RequestKind)>,
    pending_offer: Option<SdpPendingOffer>,
    pool: PoolSize,
    offered: PoolSize,
    publications: Vec<Publication>,
    receivers: Vec<Receiver>,
    /// The index of each stream's receiver; `None` if the stream belongs to no slot.
    streams: HashMap<Ssrc, Option<usize>>,
    report: Report,
    /// When anything last arrived from the node.
    heard_at: Instant,
    /// When the media connection was established.
    connected_at: Option<Instant>,
    /// The latest room token.
    room_token: String,
    resumption: Option<Resumption>,
    /// Whether the cluster knows the session, so that other participants receive its media.
    is_registered: bool,
    /// Set once the node has asked for a move, with the target node if it named one.
    requested_move: Option<(MoveReason, Option<StandbyNode>)>,
}

impl Peer {
    /// Creates a peer whose first outputs are the requests to join.
    ///
    /// # Errors
    ///
    /// [`PeerError`] when `local` can't be used as an ICE candidate.
    pub fn new(now: Instant, options: PeerOptions) -> Result<Self, PeerError> {
        Self::starting(now, now, options)
    }

    /// Seeds the SSRCs, mids and ICE credentials that str0m chooses on this thread, so that a simulation can be replayed.
    pub fn seed_identifiers(seed: u64) {
        fastrand::seed(seed);
    }

    /// Like [`Self::new`]; the times in the report count from `start`.
    fn starting(start: Instant, now: Instant, options: PeerOptions) -> Result<Self, PeerError> {
        let mut peer = Self::silent(start, now, options)?;
        peer.join();
        Ok(peer)
    }

    /// Like [`Self::starting`], but sends no requests.
    fn silent(start: Instant, now: Instant, mut options: PeerOptions) -> Result<Self, PeerError> {
        options.video = options.clip.as_ref().map_or(options.video, |clip| clip.video(options.video));
        let mut rtc = config(&[options.video.codec]).build(now);
        let candidate = Candidate::host(options.local, "udp");
        let candidate =
            candidate.map_err(|problem| PeerError { address: options.local, problem: problem.to_string() })?;
        rtc.add_local_candidate(candidate);
        let report = Report { publisher: options.publisher, ..Report::default() };
        Ok(Self {
            rtc,
            rtc_timeout: None,
            start,
            now,
            next_ping: now + PING_EVERY,
            requests: VecDeque::new(),
            last_request: if options.resume.is_some() { STANDBY_REQUESTS } else { 0 },
            pending_requests: VecDeque::new(),
            pending_offer: None,
            pool: options.pool,
            offered: PoolSize { audio: 0, video: 0 },
            publications: Vec::new(),
            receivers: Vec::new(),
            streams: HashMap::new(),
            report,
            heard_at: now,
            connected_at: None,
            room_token: options.token.clone(),
            resumption: None,
            requested_move: None,
            is_registered: false,
            options,
        })
    }

    /// Handles an input that occurred at `now`. Time must not go backwards.
    pub fn handle_input(&mut self, now: Instant, input: Input<'_>) {
        self.now = now;
        match input {
            Input::Timeout => self.handle_timeout(),
            Input::Datagram { source, contents } => self.handle_datagram(source, contents),
            Input::Frame(frame) => {
                self.heard_at = now;
                self.handle_frame(frame);
            }
            Input::UnknownFrame => self.report.unknown_frames += 1,
            Input::SignallingLost(detail) => self.end(Ended::SignallingLost { detail }),
            Input::Dropped => self.report.network.dropped += 1,
            Input::Command(command) => self.handle_command(command),
        }
    }

    /// Returns the next output. Call it until it returns `None` after every input, also after the peer has ended.
    pub fn poll_output(&mut self) -> Option<Output> {
        loop {
            if let Some(request) = self.requests.pop_front() {
                return Some(Output::Request(request));
            }
            match self.rtc.poll_output() {
                Ok(str0m::Output::Timeout(at)) => {
                    self.rtc_timeout = Some(at);
                    return None;
                }
                Ok(str0m::Output::Transmit(transmit)) => {
                    let contents = Vec::from(transmit.contents);
                    self.count_transmit(&contents);
                    return Some(Output::Transmit { destination: transmit.destination, contents });
                }
                Ok(str0m::Output::Event(event)) => self.handle_event(event),
                Err(problem) => self.lose_media(&problem.to_string()),
            }
        }
    }

    /// Says when to pass in [`Input::Timeout`].
    #[must_use]
    pub fn poll_timeout(&self) -> Option<Instant> {
        if self.report.ended.is_some() {
            return self.rtc_timeout;
        }
        let sources = self.publications.iter().filter_map(Publication::due);
        sources.chain(self.rtc_timeout).chain([self.next_ping]).min()
    }

    /// Why the peer has ended; `None` while it is active.
    #[must_use]
    pub const fn ended(&self) -> Option<&Ended> {
        self.report.ended.as_ref()
    }

    /// Whether the node has accepted the join and the first offer.
    #[must_use]
    pub const fn is_joined(&self) -> bool {
        self.report.times.joined.is_some() && self.report.times.answered.is_some()
    }

    /// The report up to `now`.
    #[must_use]
    pub fn report(&self, now: Instant) -> Report {
        let mut report = self.report.clone();
        report.times.reported = now.saturating_duration_since(self.start);
        report.published =
            self.publications.iter().map(|publication| (publication.name, publication.published)).collect();
        if let Some(moved) = report.moves.last_mut() {
            self.complete_move(moved);
        }
        report.slots = self.receivers.iter().map(|receiver| receiver.report(now)).collect();
        report
    }

    fn handle_command(&mut self, command: Command) {
        match command {
            Command::SetMuted { source, muted } => self.set_muted(source, muted),
            Command::Publish(sources) => self.publish(&sources),
            Command::SetInterest(interest) => {
                self.options.interest = Some(interest.clone());
                self.request(RequestKind::Other, Request::Interest(interest));
            }
            Command::SetSpeech(speech) => self.set_speech(speech),
            Command::Request(request) => self.request(RequestKind::Other, request),
            Command::Measure => {
                let now = self.now;
                self.receivers.iter_mut().for_each(|receiver| receiver.measure(now));
            }
            Command::Leave => self.request(RequestKind::Leave, Request::Leave),
        }
    }

    fn handle_datagram(&mut self, source: SocketAddr, contents: &[u8]) {
        self.heard_at = self.now;
        self.report.network.received += 1;
        self.report.network.received_bytes += contents.len() as u64;
        let Ok(receive) = Receive::new(Protocol::Udp, source, self.options.local, contents) else {
            self.report.network.unreadable += 1;
            return;
        };
        if let Err(problem) = self.rtc.handle_input(str0m::Input::Receive(self.now, receive)) {
            self.lose_media(&problem.to_string());
        }
    }

    fn handle_timeout(&mut self) {
        self.send_frames();
        if self.next_ping <= self.now && self.report.ended.is_none() {
            self.next_ping = self.now + PING_EVERY;
            self.request(RequestKind::Other, Request::Ping);
        }
        if let Err(problem) = self.rtc.handle_input(str0m::Input::Timeout(self.now)) {
            self.lose_media(&problem.to_string());
        }
    }

    fn elapsed(&self) -> Duration {
        self.now.saturating_duration_since(self.start)
    }

    /// Ends the peer. Only the first reason is kept. The media connection is closed properly if it still works.
    fn end(&mut self, why: Ended) {
        if self.report.ended.is_some() {
            return;
        }
        tracing::debug!(?why, "participant ended");
        self.report.ended = Some(why);
        self.publications.iter_mut().for_each(Publication::stop);
        if let Err(problem) = self.rtc.close() {
            self.lose_media(&problem.to_string());
        }
    }

    fn lose_media(&mut self, detail: &str) {
        self.report.connected = false;
        self.report.media_lost.get_or_insert_with(|| detail.to_owned());
        self.publications.iter_mut().for_each(Publication::stop);
        self.rtc.disconnect();
    }
}

/// The local address can't be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("local address {address} can't be used as an ICE candidate: {problem}")]
pub struct PeerError {
    pub address: SocketAddr,
    /// The reason.
    pub problem: String,
}

/// The configuration of a PeerConnection that has only audio. Such connections are cheap to create, since they share
/// their DTLS settings.
#[must_use]
pub fn audio_config() -> RtcConfig {
    config(&[])
}

/// The configuration of every peer's PeerConnection.
pub(crate) fn config(codecs: &[Codec]) -> RtcConfig {
    let mut config = Rtc::builder()
        .set_crypto_provider(crate::srtp::provider())
        .set_rtp_mode(true)
        .clear_codecs()
        .enable_opus(true, false)
        // Send RTCP reports as often as browsers do, so that synchronisation tests need not wait.
        .set_rtcp_report_interval_audio(Duration::from_secs(1));
    for codec in codecs {
        codecs::enable(config.codec_config(), *codec);
    }
    config
}

#[cfg(test)]
mod tests;
