//! The parts of a session that differ for LiveKit's clients ([decision](../../../../api/adr/0009-livekit.md)): the API
//! binds each slot to a track, the node may make the offers, and data packets pass through the API.

use std::time::Instant;

use plenary_model::{Binding, LiveKitEvent, MediaKind, Packet};
use str0m::change::{SdpAnswer, SdpPendingOffer};
use str0m::channel::ChannelId;
use str0m::media::{Direction, Mid};
use str0m::{Event, Rtc};

use super::channels::{MAX_BUFFERED, MAX_BUFFERED_FOR_LOSSY};
use super::slot_table::SlotIndex;
use super::{ChannelEvent, RtcTemplate, Session, SessionOutput, Slot};
use crate::io::CloseReason;
use crate::limits::bucket::{Bucket, Rate};
use crate::message::{Lane, Message, cost};

/// The byte rate limit for a client's packets. The API paces them further, so this only protects the worker.
const CLIENT_RATE: Rate = Rate::new(8_000_000, 8_000_000);

/// A client for which more bytes than this are waiting is disconnected. These clients can't reopen a channel.
const MAX_WAITING: u64 = 8 << 20;

/// An offer that awaits its answer, and the slots that it adds.
type Pending = (SdpPendingOffer, Vec<(Mid, MediaKind)>);

#[derive(Default)]
pub(crate) struct LiveKit {
    bindings: Vec<Binding>,
    offered: Option<Pending>,
    /// The data channel of each lane.
    channels: [Option<ChannelId>; 2],
    allowance: Bucket,
    /// Whether a reliable packet for the client was dropped. Only the end of its session can tell it that.
    pub(super) has_lost_packet: bool,
}

impl std::fmt::Debug for LiveKit {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("LiveKit").field("bindings", &self.bindings).finish_non_exhaustive()
    }
}

impl Session {
    /// Turns a session that has not been negotiated yet into that of a LiveKit client.
    pub(crate) fn start_livekit(&mut self, now: Instant, template: &RtcTemplate) {
        *self.rtc = template.with_message_size(Packet::BYTES_MAX).build(now);
        self.livekit = Some(Box::default());
    }

    pub(crate) fn bind(&mut self, bindings: Vec<Binding>) {
        if let Some(livekit) = &mut self.livekit {
            livekit.bindings = bindings;
        }
    }

    /// The slots that are bound to a track. `None` unless the client is LiveKit's.
    pub(crate) fn bound_slots(&self) -> Option<impl Iterator<Item = (SlotIndex, &Binding)>> {
        Some(self.livekit.as_ref()?.bindings.iter().filter_map(|binding| {
            let kind = binding.source.kind();
            let index = self.slots.iter().filter(|slot| slot.kind == kind).position(|slot| slot.name == binding.mid)?;
            Some((SlotIndex { kind, index }, binding))
        }))
    }

    /// Makes an offer. Returns `None` if it would change nothing.
    pub(crate) fn make_offer(
        &mut self,
        now: Instant,
        add: &[MediaKind],
        retire: &[String],
        restarts_ice: bool,
    ) -> Option<LiveKitEvent> {
        self.declare_streams();
        let offer = offer(&mut self.rtc, add, retire, restarts_ice);
        self.take_over_streams();
        let (sdp, (pending, added)) = offer?;
        let mids = added.iter().map(|(mid, _)| mid.to_string()).collect();
        self.livekit.as_mut()?.offered = Some((pending, added));
        self.ufrag = Some(self.rtc.direct_api().local_ice_credentials().ufrag);
        self.liveness.start_connecting(now);
        self.due = now;
        Some(LiveKitEvent::Offer { sdp, mids })
    }

    /// Applies the answer to the node's offer. Returns `None` if it is invalid or unexpected.
    pub(crate) fn accept_answer(&mut self, now: Instant, sdp: &str) -> Option<()> {
        let (pending, added) = self.livekit.as_mut()?.offered.take()?;
        let answer = SdpAnswer::from_sdp_string(sdp).ok()?;
        self.declare_streams();
        self.rtc.sdp_api().accept_answer(pending, answer).ok()?;
        // After an ICE restart, str0m uses the new credentials from now on.
        self.ufrag = Some(self.rtc.direct_api().local_ice_credentials().ufrag);
        let known = self.slots.iter().map(|slot: &Slot| (slot.mid, slot.kind));
        let slots = known.chain(added).map(|(mid, kind)| (mid, mid.to_string(), kind)).collect();
        self.renew_slots(now, slots);
        self.take_over_streams();
        self.egress.report_soon(now);
        self.due = now;
        Some(())
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "str0m's events grow; the others are not used in RTP mode")]
    pub(super) fn handle_livekit_channel(&mut self, now: Instant, event: Event) -> Option<SessionOutput> {
        let livekit = self.livekit.as_mut()?;
        match event {
            // Other channels stay open but unused, because the SDKs report a closed one as an error.
            Event::ChannelOpen(id, label) => {
                let lane = Lane::ALL.into_iter().find(|lane| label.strip_prefix('_') == Some(lane.label()))?;
                livekit.channels[lane as usize] = Some(id);
                None
            }
            Event::ChannelData(data) => {
                let lane = Lane::ALL.into_iter().find(|lane| livekit.channels[*lane as usize] == Some(data.id))?;
                let (is_reliable, length) = (lane == Lane::Reliable, data.data.len());
                if length <= Packet::BYTES_MAX && livekit.allowance.take(now, &CLIENT_RATE, cost(length)) {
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
        let channels = self.livekit.as_ref().map(|livekit| livekit.channels).unwrap_or_default();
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

fn offer(rtc: &mut Rtc, add: &[MediaKind], retire: &[String], restarts_ice: bool) -> Option<(String, Pending)> {
    let mut changes = rtc.sdp_api();
    if restarts_ice {
        let keeps_candidates = true;
        changes.ice_restart(keeps_candidates);
    }
    for mid in retire {
        changes.set_direction(mid.as_str().into(), Direction::Inactive);
    }
    let added = add.iter().map(|kind| {
        let media = match kind {
            MediaKind::Audio => str0m::media::MediaKind::Audio,
            MediaKind::Video => str0m::media::MediaKind::Video,
        };
        (changes.add_media(media, Direction::SendOnly, None, None, None), *kind)
    });
    let added = added.collect();
    let (offer, pending) = changes.apply()?;
    Some((offer.to_sdp_string(), (pending, added)))
}
