//! The loop of one call: its RTP port, its signalling connection, and its way to a media worker.

use std::collections::HashMap;
use std::net::{SocketAddr, UdpSocket};
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use metrics::counter;
use plenary_api::telephone::{self, Line, Seat};
use plenary_directory::state::CallId;
use plenary_media::io::{HostCandidate, Path, Train};
use plenary_telephone::{
    Call, CallInput, CallKey, CallOptions, CallOutput, Dialog, FRAME, Farewell, Reception, Refusal, Trunk,
};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until, timeout};

use super::Services;
use super::capacity::Load;
use super::guesses::Guesses;
use super::record::{self, Record};
use super::status::Outcome;
use super::transport::canonical;
use crate::workers::driver::client_queue::{ClientQueue, QueuedTrains, client_queue};
use crate::workers::driver::tcp::TcpConnection;

/// How long the session of a released call stays open, so that its successor resumes it without a gap in the roster.
const HANDOVER: Duration = Duration::from_secs(1);

/// After a longer stall, another node may have the call. It is then silent for a moment, in which the workers notice
/// the stall too, and close the fence.
const MAX_LATENESS: Duration = Duration::from_millis(500);
const DOUBT: Duration = Duration::from_millis(100);

/// The datagrams that are read for one frame. A flood of one call's port must not delay the other calls.
const MAX_DATAGRAMS: usize = 256;

/// A message from the exchange. The channel closes when the call has ended.
pub(super) enum Order {
    Key(char),
    Dialog(Box<Dialog>),
    /// Another node continues the call.
    Release,
}

pub(super) struct Start {
    pub(super) services: Arc<Services>,
    pub(super) guesses: Arc<Guesses>,
    pub(super) load: Arc<Load>,
    pub(super) trunk: Arc<Trunk>,
    pub(super) probes: mpsc::Sender<CallKey>,
    pub(super) frames_since: Instant,
    pub(super) key: CallKey,
    pub(super) id: CallId,
    pub(super) generation: u32,
    pub(super) record: Record,
    pub(super) age: Duration,
}

/// The result of work that waits for the cluster.
enum Step {
    Seated(Result<Seat, telephone::Refusal>),
    Connected(Result<Line, telephone::Refusal>),
    Done,
}

enum End {
    HangUp(Farewell),
    Ended,
    Released,
}

struct Driver {
    start: Start,
    call: Call,
    socket: UdpSocket,
    record: watch::Sender<Record>,
    line: Option<Line>,
    steps: JoinSet<Step>,
    /// The worker is reached like a client of the TURN server, so that its announced address need not lead back here.
    links: HashMap<Path, TcpConnection>,
    queue: ClientQueue,
    reception: Reception,
    /// After a takeover, the trunk's port may belong to another call, unless it confirms that this one exists.
    is_confirmed: bool,
    in_doubt_until: Instant,
    /// Whether the stored record has the caller muted.
    stored_mute: watch::Receiver<bool>,
}

/// Returns why this node hangs up, unless the call has ended otherwise.
pub(super) async fn run(start: Start, socket: UdpSocket, orders: mpsc::Receiver<Order>) -> Option<Farewell> {
    let (now, (queue, trains), Record { dialog, is_muted, .. }) = (Instant::now(), client_queue(), &start.record);
    let phase = u64::try_from((now - start.frames_since).as_nanos() % FRAME.as_nanos()).expect("less than a frame");
    let options = CallOptions {
        trunk: Arc::clone(&start.trunk),
        media: dialog.media.clone().expect("a confirmed dialog has media"),
        language: dialog.language.clone(),
        prompts: Arc::clone(&start.services.prompts),
        packets: Arc::clone(&start.services.packets),
        rtc: plenary_participant::audio_config(),
        age: start.age,
        seated: start.record.seat().map(|_| *is_muted),
        first_frame: (now + FRAME - Duration::from_nanos(phase)).into_std(),
        seed: rand::random(),
    };
    let ((record, records), (stored, stored_mute)) = (watch::channel(start.record.clone()), watch::channel(*is_muted));
    let mut steps = JoinSet::new();
    let store = record::store(Arc::clone(&start.services), (start.id, start.generation), records, stored);
    steps.spawn_on(store.map(|()| Step::Done), &start.services.main);
    let mut driver = Driver {
        call: Call::new(now.into_std(), options),
        socket,
        record,
        line: None,
        steps,
        links: HashMap::new(),
        queue,
        reception: Reception::Unknown,
        is_confirmed: start.generation == 0,
        in_doubt_until: now,
        stored_mute,
        start,
    };
    let end = driver.run(orders, trains).await;
    driver.finish(end).await
}

impl Driver {
    async fn run(&mut self, mut orders: mpsc::Receiver<Order>, mut trains: QueuedTrains) -> End {
        let mut frame = std::pin::pin!(sleep_until(self.call.poll_timeout().into()));
        loop {
            if let Some(farewell) = self.carry_out().await {
                return End::HangUp(farewell);
            }
            let line = self.line.as_mut();
            tokio::select! {
                order = orders.recv() => match order {
                    Some(Order::Key(key)) => self.input(CallInput::Key(key)),
                    Some(Order::Dialog(dialog)) => {
                        dialog.media.iter().for_each(|media| self.input(CallInput::Media(media)));
                        self.is_confirmed = true;
                        self.record.send_if_modified(|record| std::mem::replace(&mut record.dialog, *dialog) != record.dialog);
                    }
                    Some(Order::Release) => return End::Released,
                    None => return End::Ended,
                },
                Some((source, train)) = trains.next(), if !self.call.is_steady() => self.handle_train(source, &train),
                Some(frame) = async { Some(line?.next().await) } => match frame {
                    Some(frame) => self.input(CallInput::Frame(frame)),
                    None => {
                        self.line = None;
                        self.input(CallInput::Disconnected);
                    }
                },
                Ok(()) = self.stored_mute.changed() => if *self.stored_mute.borrow() {
                    self.input(CallInput::MuteStored);
                },
                Some(Ok(step)) = self.steps.join_next() => self.handle_step(step),
                () = &mut frame => {
                    self.read_rtp();
                    while let Some((source, train)) = trains.try_next() {
                        self.handle_train(source, &train);
                    }
                    frame.as_mut().reset(self.handle_timeout());
                }
            }
        }
    }

    fn input(&mut self, input: CallInput<'_>) {
        self.call.handle_input(Instant::now().into_std(), input);
    }

    /// RTP is read once for each frame. That adds 10 ms on average, and saves waking a thread for each packet.
    fn read_rtp(&mut self) {
        let mut buffer = [0; 1_500];
        for _ in 0..MAX_DATAGRAMS {
            let Ok((length, source)) = self.socket.recv_from(&mut buffer) else { return };
            self.input(CallInput::Rtp { source: canonical(source), contents: &buffer[..length] });
        }
    }

    fn handle_train(&mut self, source: SocketAddr, train: &Train) {
        train.datagrams().for_each(|contents| self.input(CallInput::Datagram { source, contents }));
    }

    /// Returns when to call this again.
    fn handle_timeout(&mut self) -> Instant {
        let (now, services) = (Instant::now(), &self.start.services);
        // A node that was suspended or is cut off must not talk over its successor, or hang up.
        if now.into_std() > self.call.poll_timeout() + MAX_LATENESS {
            self.in_doubt_until = now + DOUBT;
        }
        let is_cut_off = self.call.is_deserted(now.into_std()) && !services.directory.status().quorum;
        if !self.is_confirmed || now < self.in_doubt_until || services.fence.is_closed() || is_cut_off {
            self.input(CallInput::Skip);
        } else {
            self.input(CallInput::Timeout);
        }
        self.start.load.count_thread();
        let reception = self.call.reception(now.into_std());
        if self.is_confirmed
            && reception != Reception::Unknown
            && std::mem::replace(&mut self.reception, reception) != reception
        {
            self.start.services.status.note_call(&self.start.trunk.name, Outcome::Sound(reception));
        }
        self.call.poll_timeout().into()
    }

    fn handle_step(&mut self, step: Step) {
        match step {
            Step::Seated(result) => {
                if let Ok(seat) = result {
                    self.record.send_modify(|record| record.set_seat(Some(seat)));
                }
                self.input(CallInput::Seated(result.map(drop).map_err(refusal)));
            }
            Step::Connected(result) => {
                let outcome = result.as_ref().map(Line::is_resumed).map_err(|fault| refusal(*fault));
                self.line = result.ok();
                self.input(CallInput::Connected(outcome));
            }
            Step::Done => {}
        }
    }

    async fn carry_out(&mut self) -> Option<Farewell> {
        while let Some(output) = self.call.poll_output() {
            match output {
                CallOutput::Rtp { destination, contents } => drop(self.socket.send_to(&contents, destination)),
                CallOutput::Datagram { source, destination, contents } => {
                    let path = Path { client: source, host_candidate: HostCandidate::Udp(destination) };
                    let link =
                        self.links.entry(path).or_insert_with(|| TcpConnection::new(path, self.queue.clone(), None));
                    link.deliver(contents.into(), &self.start.services.mailboxes).await;
                }
                CallOutput::Request(frame) => {
                    if let Some(line) = &mut self.line {
                        line.send(frame).await;
                    }
                }
                CallOutput::Join(code) => self.join(code),
                CallOutput::Connect { muted } => self.connect(muted),
                CallOutput::Muted(is_muted) => self.record.send_modify(|record| record.is_muted = is_muted),
                CallOutput::Leave => {
                    self.record.send_if_modified(|record| record.seat().inspect(|_| record.set_seat(None)).is_some());
                    self.line.take().into_iter().for_each(|line| self.spawn(line.leave().map(|()| Step::Done)));
                }
                CallOutput::Probe => drop(self.start.probes.try_send(self.start.key)),
                CallOutput::HangUp(farewell) => return Some(farewell),
            }
        }
        None
    }

    fn join(&mut self, code: String) {
        let (callers, name) = (self.start.services.callers.clone(), self.record.borrow().dialog.name.clone());
        let number = self.record.borrow().dialog.number.clone();
        let (guesses, load) = (Arc::clone(&self.start.guesses), Arc::clone(&self.start.load));
        self.spawn(async move {
            guesses.take().await;
            // A caller costs little until they are in a meeting, so the node may have filled up since it answered.
            let is_full = load.is_too_high();
            let seat = if is_full {
                Err(telephone::Refusal::Unavailable)
            } else {
                callers.join(&code, name, number.as_deref()).await
            };
            if matches!(seat, Err(telephone::Refusal::UnknownCode)) {
                counter!("plenary_telephone_wrong_codes_total").increment(1);
            } else {
                guesses.give_back();
            }
            Step::Seated(seat)
        });
    }

    fn connect(&mut self, muted: bool) {
        let (callers, seat, earlier) =
            (self.start.services.callers.clone(), self.record.borrow().seat(), self.line.take());
        self.spawn(async move {
            if let Some(line) = earlier {
                line.lose().await;
            }
            Step::Connected(callers.connect(seat.expect("only a seated caller connects"), muted).await)
        });
    }

    fn spawn(&mut self, step: impl Future<Output = Step> + Send + 'static) {
        self.steps.spawn_on(step, &self.start.services.main);
    }

    async fn finish(self, end: End) -> Option<Farewell> {
        let Self { start, socket, line, links, steps, .. } = self;
        drop((socket, steps));
        match (line, &end) {
            (Some(mut line), End::Released) => {
                drop(timeout(HANDOVER, async { while line.next().await.is_some() {} }).await);
                line.lose().await;
            }
            (Some(line), End::Ended | End::HangUp(_)) => line.leave().await,
            (None, _) => {}
        }
        for link in links.into_values() {
            link.close(&start.services.mailboxes).await;
        }
        if let End::HangUp(farewell) = end { Some(farewell) } else { None }
    }
}

const fn refusal(refusal: telephone::Refusal) -> Refusal {
    match refusal {
        telephone::Refusal::UnknownCode => Refusal::UnknownCode,
        telephone::Refusal::Encrypted => Refusal::Encrypted,
        telephone::Refusal::Locked => Refusal::Locked,
        telephone::Refusal::Full => Refusal::Full,
        telephone::Refusal::Ended => Refusal::Ended,
        telephone::Refusal::NotOpen => Refusal::NotOpen,
        telephone::Refusal::Removed => Refusal::Removed,
        telephone::Refusal::Unavailable => Refusal::Unavailable,
    }
}
