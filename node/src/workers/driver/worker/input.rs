//! How a worker waits for its inputs, and how many of them it reads in one turn.

use std::sync::Arc;
use std::time::Duration;

use plenary_media::io::{HostCandidate, Input, Path, Transport};
use rustix::event::{PollFd, PollFlags, Timespec, poll};

use super::{MAX_WAIT, Worker, clock};
use crate::workers::driver::fence::MAX_WAIT_WITH_CLIENTS;
use crate::workers::driver::governor::Governor;
use crate::workers::driver::socket::BoundSocket;
use crate::workers::driver::steering::Traffic;

/// The maximum number of messages per turn. The rest wait, so that sockets and timers are served in between.
const MAX_MESSAGES_PER_TURN: usize = 512;

/// The time budget per turn for messages; sockets get the same budget. Remaining input waits for the next turn, because
/// packets are only sent afterwards, and forwarding one packet to 1000 clients takes milliseconds.
const INPUT_BUDGET: Duration = Duration::from_millis(8);

/// The maximum number of batches received from one socket in one turn.
const MAX_BATCHES_PER_TURN: usize = 8;

/// How often a worker checks whether the fence is open again.
const FENCE_INTERVAL: Duration = Duration::from_millis(5);

/// How late a timer may run. Timers send feedback, retries and batched data messages, but no new media. With this
/// slack they mostly run in a turn that a packet starts, which saves a tenth of the CPU time in small rooms.
const TIMER_SLACK: Duration = Duration::from_millis(4);

/// Transport-wide feedback collects for this long after a read. It carries its own times, and covers 50 ms or more.
const FEEDBACK_PAUSE: Duration = Duration::from_millis(10);

/// Reading also stops once this many packets wait for subscribers, since most of their cost is still to come.
const MAX_BACKLOG: usize = 4_096;

/// A worker waits this long for the next packet of a frame with at least `MIN_AUDIENCE` subscribers. Sending the frame
/// in two parts would take about as long, with a further system call for each subscriber.
const FRAME_WAIT: Duration = Duration::from_micros(200);
const MIN_AUDIENCE: usize = 24;

impl Worker {
    /// Waits for a datagram, a message or the next timeout. Returns whether there are messages.
    pub(super) fn wait(&mut self) -> bool {
        let now = clock();
        let most = if self.sessions.is_empty() { MAX_WAIT } else { MAX_WAIT_WITH_CLIENTS };
        let timer = self.parts.sfu.poll_timeout().map_or(most, |(at, reason)| {
            tracing::trace!(?reason, "next timeout");
            (at + TIMER_SLACK).saturating_duration_since(now).min(most)
        });
        let mut until = if self.deferred.is_empty() && self.video_delay.is_none() { timer } else { Duration::ZERO };
        let mut fds: Vec<PollFd<'_>> = Vec::with_capacity(self.parts.sockets.len() + 1);
        if self.parts.fence.is_closed() {
            until = until.min(FENCE_INTERVAL);
        } else {
            let is_paused = now < self.feedback_at;
            if is_paused {
                until = until.min(self.feedback_at + TIMER_SLACK - now);
            }
            // The sockets for feedback are the last ones.
            let sockets = self.parts.sockets.iter().filter(|socket| !is_paused || socket.traffic != Traffic::Feedback);
            fds.extend(sockets.map(|socket| PollFd::from_borrowed_fd(socket.fd(), PollFlags::IN)));
        }
        let inbox = fds.len();
        fds.push(PollFd::from_borrowed_fd(self.parts.inbox.fd(), PollFlags::IN));
        let timeout = Timespec::try_from(until).expect("a second fits");
        // An interrupted wait does no harm: it is just shorter.
        let _ = poll(&mut fds, Some(&timeout));
        self.readable.clear();
        self.readable.extend(fds[..inbox].iter().map(|fd| !fd.revents().is_empty()));
        let has_messages = !fds[inbox].revents().is_empty();
        self.now = clock();
        self.parts.fence.check(now + until, self.now);
        has_messages
    }

    /// Returns whether any are left.
    pub(super) fn messages(&mut self) -> bool {
        self.parts.inbox.acknowledge();
        let has_more = !self.take_messages();
        if has_more {
            self.parts.inbox.rearm();
        }
        self.drain();
        self.now = clock();
        has_more
    }

    /// Handles as many messages as a turn may. Returns whether those were all.
    fn take_messages(&mut self) -> bool {
        let deadline = self.now + INPUT_BUDGET;
        for _ in 0..MAX_MESSAGES_PER_TURN {
            let Some(message) = self.parts.inbox.take() else { return true };
            let before = self.parts.sfu.backlog().packets;
            self.message(message);
            let backlog = self.parts.sfu.backlog().packets;
            // The backlog limits forwarded packets, so they need not read the clock.
            if backlog <= before {
                self.now = clock();
            }
            if self.now >= deadline || backlog >= MAX_BACKLOG {
                break;
            }
        }
        false
    }

    /// Returns whether datagrams may be left.
    pub(super) fn sockets(&mut self) -> bool {
        let mut is_behind = false;
        let sockets = Arc::clone(&self.parts.sockets);
        let deadline = self.now + INPUT_BUDGET;
        for (number, socket) in sockets.iter().enumerate() {
            if self.readable.get(number) != Some(&true) {
                continue;
            }
            let mut has_more = false;
            let governor = self.parts.governor.as_ref().filter(|_| socket.traffic != Traffic::Speech);
            let batches = governor.map_or(usize::MAX, Governor::batches).min(MAX_BATCHES_PER_TURN);
            for batch in 1..=batches {
                let before = self.parts.sfu.backlog().packets;
                has_more = self.receive(socket);
                let backlog = self.parts.sfu.backlog();
                let expects_more = backlog.unfinished_frames >= MIN_AUDIENCE && backlog.packets > before;
                if !has_more && !expects_more {
                    break;
                }
                self.now = clock();
                if self.now >= deadline || backlog.packets >= MAX_BACKLOG {
                    break;
                }
                if !has_more && batch < batches {
                    self.wait_for_frame();
                }
            }
            if socket.traffic == Traffic::Feedback {
                self.feedback_at = if has_more { self.now } else { self.now + FEEDBACK_PAUSE };
            }
            is_behind |= has_more;
        }
        is_behind
    }

    #[expect(clippy::disallowed_methods, reason = "polling would wake the worker for each of the frame's packets")]
    fn wait_for_frame(&mut self) {
        std::thread::sleep(FRAME_WAIT);
        let start = std::mem::replace(&mut self.now, clock());
        self.paused += self.now.duration_since(start);
    }

    /// Passes one batch of datagrams to the `Sfu`. Returns whether more may be waiting.
    fn receive(&mut self, socket: &BoundSocket) -> bool {
        let mut buffers = std::mem::take(&mut self.buffers);
        let host_candidate = HostCandidate::Udp(socket.advertised());
        let has_more = socket.receive(&mut buffers, |client, contents| {
            let path = Path { client, host_candidate };
            // No socket has a relayed address of the TURN server, so such a source is forged.
            if path.transport() == Transport::Udp && !self.defer_handshake(path, contents, None) {
                self.handle_input(Input::Datagram { path, contents });
            }
        });
        self.buffers = buffers;
        has_more
    }
}
