//! Data channels whose packets the SFU doesn't read. They pass through the transport, which chooses their recipients.

use std::time::Instant;

use plenary_model::Packet;
use str0m::Event;
use str0m::channel::ChannelId;

use super::channels::{MAX_BUFFERED, MAX_BUFFERED_FOR_LOSSY, MAX_OPENED};
use super::{ChannelEvent, Session, SessionOutput};
use crate::io::CloseReason;
use crate::limits::bucket::{Bucket, Rate};
use crate::message::{Lane, Message, cost};

/// The byte rate limit for a client's packets. The transport paces them further, so this only protects the worker.
const CLIENT_RATE: Rate = Rate::new(8_000_000, 8_000_000);

/// A client for which more bytes than this are waiting is disconnected. These clients can't reopen a channel.
const MAX_WAITING: u64 = 8 << 20;

#[derive(Debug, Default)]
pub(crate) struct OpaqueChannels {
    /// The data channel of each lane.
    channels: [Option<ChannelId>; 2],
    opened: u8,
    allowance: Bucket,
    /// Whether a reliable packet for the client was dropped. Only the end of its session can tell it that.
    pub(super) has_lost_packet: bool,
}

impl Session {
    #[expect(clippy::wildcard_enum_match_arm, reason = "str0m's events grow; the others are not used in RTP mode")]
    pub(super) fn handle_opaque_channel(&mut self, now: Instant, event: Event) -> Option<SessionOutput> {
        let opaque = self.opaque.as_mut()?;
        match event {
            Event::ChannelOpen(..) if opaque.opened == MAX_OPENED => {
                Some(SessionOutput::Closed(CloseReason::MediaLost))
            }
            // Other channels stay open but unused, because the SDKs report a closed one as an error.
            Event::ChannelOpen(id, label) => {
                opaque.opened += 1;
                let lane = Lane::ALL.into_iter().find(|lane| label.strip_prefix('_') == Some(lane.label()))?;
                opaque.channels[lane as usize] = Some(id);
                None
            }
            Event::ChannelData(data) => {
                let lane = Lane::ALL.into_iter().find(|lane| opaque.channels[*lane as usize] == Some(data.id))?;
                let (is_reliable, length) = (lane == Lane::Reliable, data.data.len());
                if length <= Packet::BYTES_MAX && opaque.allowance.take(now, &CLIENT_RATE, cost(length)) {
                    return Some(SessionOutput::Channel(ChannelEvent::Packet(Packet {
                        is_reliable,
                        bytes: data.data,
                    })));
                }
                is_reliable.then_some(SessionOutput::Closed(CloseReason::MediaLost))
            }
            _ => None,
        }
    }

    /// Writes as many messages as str0m's buffer takes, and returns the others. Reliable messages wait, also for their
    /// channel to open, because other clients send to a participant as soon as it is listed.
    pub(super) fn write_packets(&mut self, messages: Vec<Message>, outputs: &mut Vec<SessionOutput>) -> Vec<Message> {
        let channels = self.opaque.as_ref().map(|opaque| opaque.channels).unwrap_or_default();
        let buffered = |id: &ChannelId| self.rtc.channel(*id).map_or(0, |mut channel| channel.buffered_amount());
        let mut buffered: usize = channels.iter().flatten().map(buffered).sum();
        let mut waiting = Vec::new();
        for message in messages {
            let Some((_, packet)) = message.addressed() else { continue };
            let has_room = match message.lane {
                Lane::Reliable => waiting.is_empty() && buffered + packet.len() <= MAX_BUFFERED,
                Lane::Lossy => buffered <= MAX_BUFFERED_FOR_LOSSY,
            };
            let channel = channels[message.lane as usize].filter(|_| has_room).and_then(|id| self.rtc.channel(id));
            let binary = true;
            if channel.is_some_and(|mut channel| matches!(channel.write(binary, packet), Ok(true))) {
                buffered += packet.len();
                outputs.push(SessionOutput::Channel(ChannelEvent::Written));
            } else if message.lane == Lane::Reliable {
                waiting.push(message);
            } else {
                outputs.push(SessionOutput::Channel(ChannelEvent::Dropped(Lane::Lossy)));
            }
        }
        if waiting.iter().map(|message| cost(message.contents.len())).sum::<u64>() > MAX_WAITING {
            outputs.push(SessionOutput::Closed(CloseReason::MediaLost));
        }
        waiting
    }
}
