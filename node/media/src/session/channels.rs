//! A client's data channels. Messages from the client become a [`Message`] for the room, and messages from other
//! participants are written to the client.
//!
//! str0m buffers written messages until the client acknowledges them. While that buffer exceeds a low threshold, lossy
//! messages are dropped. When a client is far behind, its reliable channel is closed, and the client may open it again.
//!
//! **Invariant:** when a reliable message is rejected or dropped, its channel is closed before the next message is
//! handled.

use std::time::{Duration, Instant};

use plenary_model::Packet;
use str0m::channel::{ChannelData, ChannelId};
use str0m::{Event, Rtc};

use super::{Session, SessionOutput};
use crate::io::Train;
use crate::limits::bucket::{Bucket, Rate};
use crate::message::{Lane, Message, cost};

/// The byte rate limit for a client, across both lanes: 100 small messages per second, with bursts of 100.
const CLIENT_RATE: Rate = Rate::new(100_000, 100_000);

/// The reliable channel is closed when more bytes than this are buffered. A slow path takes seconds to send that.
pub(super) const MAX_BUFFERED: usize = 256 * 1024;
/// If more bytes than this are buffered, lossy messages are dropped, since buffering would only delay them.
pub(super) const MAX_BUFFERED_FOR_LOSSY: usize = 32 * 1024;

/// Minimum time between two writes to a client. Messages that arrive in between are written together, because a write
/// costs a worker as much as several media packets, however short the message is.
const WRITE_INTERVAL: Duration = Duration::from_millis(20);

/// The number of channels that a session may open in its lifetime. str0m keeps a closed channel's buffer until the
/// client acknowledges it, so this limit bounds memory use for clients that never acknowledge.
pub(super) const MAX_OPENED: u8 = 32;

/// The packet loss from which SCTP packets are sent twice.
const MIN_LOSS_FOR_COPIES: f64 = 0.005;
/// The byte rate limit for those copies, so that they take little from media. It covers sparse messages; in a stream
/// of messages, the following ones trigger a fast retransmission (RFC 9260 §7.2.4).
const COPY_RATE: Rate = Rate::new(8_000, 32_000);
/// The content type of the DTLS records that carry SCTP (RFC 5246 §6.2.1).
const APPLICATION_DATA: u8 = 23;

/// An event of a client's data channels.
#[derive(Debug)]
pub(crate) enum ChannelEvent {
    /// The client sent a message.
    Message(Message),
    /// The client sent an opaque packet, which the transport has to check.
    Packet(Packet),
    /// A message from the client was rejected: it was too long, or the rate limit was exceeded.
    Rejected(Lane),
    /// A message was written to the client.
    Written,
    /// A message was dropped because too much data is buffered.
    Dropped(Lane),
}

#[derive(Debug, Default)]
pub(super) struct Channels {
    open: [Option<ChannelId>; 2],
    opened: u8,
    /// The number of messages accepted from the client, by lane.
    numbers: [u32; 2],
    allowance: Bucket,
    copies: Bucket,
    /// The messages to write, and the earliest time to do so.
    outgoing: Vec<Message>,
    write_at: Option<Instant>,
}

impl Channels {
    /// Accepts a new channel. It is closed when its label is unknown, when the lane already has a channel, or when the
    /// client has opened too many.
    fn handle_open(&mut self, rtc: &mut Rtc, id: ChannelId, label: &str) {
        let lane = Lane::ALL.into_iter().find(|lane| lane.label() == label);
        match lane.map(|lane| &mut self.open[lane as usize]) {
            Some(open @ None) if self.opened < MAX_OPENED => {
                self.opened += 1;
                *open = Some(id);
            }
            Some(_) | None => rtc.direct_api().close_data_channel(id),
        }
    }

    fn lane(&self, id: ChannelId) -> Option<Lane> {
        Lane::ALL.into_iter().find(|lane| self.open[*lane as usize] == Some(id))
    }

    /// Removes a closed channel. Pending messages are dropped, since they must not go to the next channel of the lane.
    fn close(&mut self, lane: Lane) -> Option<ChannelId> {
        self.outgoing.retain(|message| message.lane != lane);
        self.open[lane as usize].take()
    }

    /// When pending messages can be written.
    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.write_at.filter(|_| !self.outgoing.is_empty())
    }

    /// The bytes that str0m has buffered for the client.
    fn buffered(&self, rtc: &mut Rtc) -> usize {
        let waits = |id: &ChannelId| rtc.channel(*id).map_or(0, |mut channel| channel.buffered_amount());
        self.open.iter().flatten().map(waits).sum()
    }
}

impl Session {
    /// Whether a message is for this client, and the client has a channel for it.
    pub(crate) fn receives(&self, message: &Message) -> bool {
        match (message.addressed(), &self.opaque) {
            (None, None) => self.channels.open[message.lane as usize].is_some(),
            // A client's second connection is view-only, and has no channels.
            (Some((to, _)), Some(_)) => !self.view_only && to.includes(self.participant),
            (None, Some(_)) | (Some(_), None) => false,
        }
    }

    /// Queues a message for the client. It is written by the next [`Session::flush`] that is due.
    pub(crate) fn send_message(&mut self, message: &Message) {
        self.channels.outgoing.push(message.clone());
    }

    /// Signals the loss of a message to the client. A reliable channel is closed; for a lossy one, nothing happens.
    pub(crate) fn signal_message_loss(&mut self, now: Instant, lane: Lane) {
        if let Some(opaque) = &mut self.opaque {
            opaque.has_lost_packet |= lane == Lane::Reliable;
        } else if lane == Lane::Reliable
            && let Some(id) = self.channels.close(lane)
        {
            self.rtc.direct_api().close_data_channel(id);
            self.due = now;
        }
    }

    /// Makes a train of a datagram from str0m, with a copy if it carries SCTP over a lossy path. The client's DTLS
    /// discards the second one to arrive. A lost packet would otherwise wait for SCTP's retransmission timeout of at
    /// least a second, for which str0m has no setting.
    pub(super) fn protect_messages(&mut self, now: Instant, datagram: Vec<u8>) -> Train {
        let mut train = Train::single(datagram);
        if train.contents.first() == Some(&APPLICATION_DATA)
            && self.egress.repairable_loss(now) >= MIN_LOSS_FOR_COPIES
            && self.channels.copies.take(now, &COPY_RATE, train.each as u64)
        {
            train.contents.extend_from_within(..);
        }
        train
    }

    /// Writes the queued messages.
    pub(super) fn write_messages(&mut self, now: Instant, outputs: &mut Vec<SessionOutput>) {
        if self.opaque.as_ref().is_some_and(|opaque| opaque.has_lost_packet) {
            return outputs.push(SessionOutput::Closed(crate::io::CloseReason::MediaLost));
        }
        if self.channels.outgoing.is_empty() || self.channels.write_at.is_some_and(|at| now < at) {
            return;
        }
        self.channels.write_at = Some(now + WRITE_INTERVAL);
        self.due = now;
        if self.opaque.is_some() {
            let messages = std::mem::take(&mut self.channels.outgoing);
            self.channels.outgoing = self.write_packets(messages, outputs);
            return;
        }
        let mut buffered = self.channels.buffered(&mut self.rtc);
        for Message { lane, contents } in std::mem::take(&mut self.channels.outgoing) {
            let Some(id) = self.channels.open[lane as usize] else { continue };
            let most = match lane {
                Lane::Reliable => MAX_BUFFERED,
                Lane::Lossy => MAX_BUFFERED_FOR_LOSSY,
            };
            let binary = true;
            let written = buffered + contents.len() <= most
                && self.rtc.channel(id).is_some_and(|mut channel| matches!(channel.write(binary, &contents), Ok(true)));
            if written {
                buffered += contents.len();
                outputs.push(SessionOutput::Channel(ChannelEvent::Written));
            } else {
                self.signal_message_loss(now, lane);
                outputs.push(SessionOutput::Channel(ChannelEvent::Dropped(lane)));
            }
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "str0m's events grow; the others are not used in RTP mode")]
    pub(super) fn handle_channel_event(&mut self, now: Instant, event: Event, outputs: &mut Vec<SessionOutput>) {
        match event {
            Event::ChannelOpen(id, label) => self.channels.handle_open(&mut self.rtc, id, &label),
            Event::ChannelData(data) => {
                outputs.extend(self.handle_message(now, &data).map(SessionOutput::Channel));
            }
            Event::ChannelClose(id) => {
                if let Some(lane) = self.channels.lane(id) {
                    self.channels.close(lane);
                }
            }
            _ => {}
        }
    }

    /// Handles a message from the client. Data on a channel that is already closed is ignored.
    fn handle_message(&mut self, now: Instant, data: &ChannelData) -> Option<ChannelEvent> {
        let lane = self.channels.lane(data.id)?;
        let length = data.data.len();
        if length > lane.longest() || !self.channels.allowance.take(now, &CLIENT_RATE, cost(length)) {
            self.signal_message_loss(now, lane);
            return Some(ChannelEvent::Rejected(lane));
        }
        let number = &mut self.channels.numbers[lane as usize];
        let message = Message::new(lane, self.participant, *number, &data.data);
        *number = number.wrapping_add(1);
        Some(ChannelEvent::Message(message))
    }
}
