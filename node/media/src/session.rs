//! One participant's PeerConnection. A str0m `Rtc` does ICE, DTLS, SCTP and SDP. A [`Receiver`] takes the RTP that
//! the participant publishes, and an [`Egress`] sends RTP to its receive slots.
//!
//! str0m requires that its outputs are drained after each mutation. Where a method only marks work for the `Rtc`, the
//! next [`Session::flush`] drives it. `flush` also sends the packets that were written to slots.
//!
//! **Invariant:** a rejected offer changes nothing.

use std::collections::VecDeque;
use std::time::Instant;

use plenary_codec::packet::{Codec, Packet};
use plenary_codec::size::Size;
use plenary_model::{MediaKind, ParticipantId, RoomId, Savings, SessionId, Source, TrackId};
use str0m::Rtc;
use str0m::media::Mid;

use crate::forwarder::Forwarded;
use crate::io::{Interest, OfferError, Path, SessionEvent, SlotChange, VideoInterest};
use crate::layer::{LayerId, PublishedLayer};
use crate::limits::PublishLimit;
use crate::random::Random;
use crate::rtcp::wallclock::WallClock;
use crate::srtp::Opener;
use crate::stats::{DirectionStats, PathStats, QualityStats, SessionStats};
use slot_table::SlotTable;

mod bandwidth;
mod channels;
mod config;
mod control;
mod drive;
mod egress;
mod fault;
mod handover;
pub(crate) mod hold;
pub(crate) mod ingress;
mod key;
mod liveness;
mod opaque_data;
mod output;
mod pacer;
mod paths;
mod prompt;
mod receiver;
mod sdp;
mod slot;
pub(crate) mod slot_table;

pub(crate) use channels::ChannelEvent;
use channels::Channels;
pub(crate) use config::RtcTemplate;
pub use config::generate_certificate;
use control::Control;
pub(crate) use drive::Dirty;
use drive::{Queued, receive};
use egress::Egress;
use egress::stream::Stream;
use hold::{HeldFrame, Hold, MAX_HELD_PACKETS};
use ingress::Ingress;
pub(crate) use key::{SessionKey, Sessions};
use liveness::Liveness;
use opaque_data::OpaqueChannels;
pub(crate) use output::{Delivery, SessionOutput};
use pacer::Pacer;
use paths::Checks;
pub(crate) use receiver::Cap;
use receiver::Receiver;
pub(crate) use slot::Slot;

#[derive(Debug)]
pub(crate) struct Session {
    pub(crate) id: SessionId,
    pub(crate) participant: ParticipantId,
    pub(crate) room: RoomId,
    /// The participant may only subscribe. Their data channel messages are rejected.
    pub(crate) view_only: bool,
    /// Whether the session was connected in advance, for a join or a move, and is not yet part of its room.
    pub(crate) is_prepared: bool,
    pub(crate) interest: Interest,
    pub(crate) savings: Savings,
    pub(crate) slots: Vec<Slot>,
    pub(crate) table: SlotTable,
    /// Tracks whose codec the client does not support, with their publishers. They are not forwarded.
    pub(crate) unsupported: Vec<(ParticipantId, TrackId, Codec)>,
    /// The video tracks that the client wants, by priority, and the size at which each is displayed.
    pub(crate) wanted_video: Vec<(TrackId, Size)>,
    /// For each wanted video track: the layer that matches the displayed size, and the bitrate available for it in
    /// bit/s.
    pub(crate) budgets: Vec<(TrackId, u8, u32)>,
    /// Wanted video tracks that are not sent, for lack of bandwidth.
    pub(crate) paused: Vec<TrackId>,
    /// The video tracks that are paused because the worker is overloaded.
    pub(crate) shed: Vec<TrackId>,
    /// Whether the client was told that it gets less video for that reason.
    pub(crate) is_busy: bool,
    /// When a track last stopped being paused.
    resumed_at: Option<Instant>,
    /// Published sources whose layer limits the client has to get again, because its room or their layers have changed.
    pub(crate) stale_limits: Vec<Source>,
    /// The size of the video slot pool that the client was last asked to negotiate.
    pub(crate) requested_pool: usize,
    pub(crate) paths: VecDeque<Path>,
    checks: Checks,
    pub(crate) ufrag: Option<String>,
    /// Set by [`Effects`](crate::shard::effects::Effects).
    pub(crate) dirty: Dirty,
    /// How long video waits for more packets. See [`Session::choose_hold`].
    video_hold: Option<Hold>,
    /// When held video has to be sent.
    pub(crate) held_until: Option<Instant>,
    /// The audio frames that wait for their successors, at most one per slot.
    held_frames: Vec<HeldFrame>,
    /// When the worker's timer for this session fires.
    pub(crate) timer: Option<Instant>,
    pub(crate) publishing: PublishLimit,
    /// Set after a panic in this session, when its state can no longer be trusted.
    pub(crate) broken: bool,
    /// How often the client's camera has frozen.
    pub(crate) uplink_freezes: u64,
    /// How often a camera that the client was shown has frozen.
    pub(crate) downlink_freezes: u64,
    /// See [`QualityStats::relayed_audio`].
    pub(crate) relayed_audio: DirectionStats,
    /// Layers are selected again when the available bandwidth falls below this value, in bit/s.
    min_bandwidth: f64,
    rtc: Box<Rtc>,
    /// Set once DTLS has provided the keys.
    opener: Option<Opener>,
    receiver: Receiver,
    ingress: Ingress,
    queued: Vec<Queued>,
    pacer: Pacer,
    egress: Egress,
    channels: Channels,
    /// Set if the client's data channels carry opaque packets. `channels` then only queues them.
    opaque: Option<Box<OpaqueChannels>>,
    /// Set if the transport has configured the session.
    control: Option<Box<Control>>,
    mids: Vec<String>,
    changes: Vec<SlotChange>,
    /// The mids of the slots that are switching tracks, as last reported to the client.
    switching: Vec<String>,
    /// Whether [`Self::switching`] has to be computed again.
    switching_changed: bool,
    liveness: Liveness,
    /// When the `Rtc` has to be driven next.
    due: Instant,
    random: Random,
}

/// A session, its participant and its room.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Identity {
    pub(crate) id: SessionId,
    pub(crate) participant: ParticipantId,
    pub(crate) room: RoomId,
}

impl Session {
    pub(crate) fn new(
        now: Instant,
        epoch: Instant,
        wallclock: WallClock,
        template: &RtcTemplate,
        seed: u64,
        Identity { id, participant, room }: Identity,
    ) -> Self {
        Self {
            id,
            participant,
            room,
            view_only: false,
            is_prepared: false,
            interest: Interest { video: VideoInterest::Speakers { max: 25 }, audio: true },
            savings: Savings::default(),
            slots: Vec::new(),
            table: SlotTable::default(),
            unsupported: Vec::new(),
            wanted_video: Vec::new(),
            budgets: Vec::new(),
            paused: Vec::new(),
            shed: Vec::new(),
            is_busy: false,
            resumed_at: None,
            stale_limits: Vec::new(),
            requested_pool: 0,
            paths: VecDeque::new(),
            checks: Checks::default(),
            ufrag: None,
            dirty: Dirty::No,
            video_hold: None,
            held_until: None,
            held_frames: Vec::new(),
            timer: None,
            publishing: PublishLimit::default(),
            broken: false,
            uplink_freezes: 0,
            downlink_freezes: 0,
            relayed_audio: DirectionStats::default(),
            min_bandwidth: 0.0,
            rtc: Box::new(template.build(now)),
            opener: None,
            receiver: Receiver::new(now, crate::rtp::low_32(seed)),
            ingress: Ingress::new(now, epoch),
            queued: Vec::new(),
            pacer: Pacer::default(),
            egress: Egress::new(now, wallclock),
            channels: Channels::default(),
            opaque: None,
            control: None,
            mids: Vec::new(),
            changes: Vec::new(),
            switching: Vec::new(),
            switching_changed: false,
            liveness: Liveness::new(now),
            due: now,
            random: Random::seeded(seed),
        }
    }

    /// Answers an offer. Afterwards, [`Session::ufrag`] is the ICE username fragment that the client uses for this
    /// session.
    pub(crate) fn accept_offer(
        &mut self,
        now: Instant,
        template: &RtcTemplate,
        sdp: &str,
        tracks: &[(String, Source)],
        slots: &[String],
    ) -> Result<String, OfferError> {
        let checked = {
            let known: Vec<&str> = self.slots.iter().map(|slot| slot.name.as_str()).collect();
            let limits = if self.options().bound_slots { sdp::offer::BOUND_LIMITS } else { sdp::offer::LIMITS };
            let negotiated = sdp::offer::Negotiated { rtc: &self.rtc, mids: &self.mids, slots: &known, limits };
            sdp::offer::check(now, template, negotiated, sdp, tracks, slots)?
        };
        self.declare_streams();
        let answer = self.rtc.sdp_api().accept_offer(checked.offer);
        self.due = now;
        if answer.is_ok() {
            self.liveness.start_connecting(now);
            self.mids = checked.mids;
            self.receiver.negotiate(&mut self.rtc, &checked.tracks, &self.mids);
            for source in self.ingress.publish(checked.tracks, |mid| sdp::formats::preferred(&self.rtc, mid)) {
                self.mark_stale_limits(source);
            }
            self.unsupported.clear();
            self.renew_slots(now, checked.slots);
            self.ufrag = Some(self.rtc.direct_api().local_ice_credentials().ufrag);
            self.prepare_prompt(sdp);
        }
        self.take_over_streams();
        // An m-line may become a slot later. Until then, str0m needs no stream for it.
        for line in &self.mids {
            egress::stream::remove_str0m_stream(&mut self.rtc, line.as_str().into());
        }
        self.egress.report_soon(now);
        answer
            .map(|answer| checked.form.answer(&sdp::answer::complete(&answer.to_sdp_string(), sdp)))
            .map_err(|error| OfferError::Unsupported(error.to_string()))
    }

    /// Declares the streams of the slots to str0m for a negotiation. [`Self::take_over_streams`] must follow.
    fn declare_streams(&mut self) {
        self.slots.iter().filter_map(|slot| slot.stream.as_ref()).for_each(|stream| stream.declare(&mut self.rtc));
    }

    fn take_over_streams(&mut self) {
        let without_red = self.options().without_red;
        for slot in &mut self.slots {
            slot.stream = Stream::take_over(&mut self.rtc, slot.mid, slot.kind, slot.stream.take());
            if let Some(stream) = slot.stream.as_mut().filter(|_| without_red) {
                stream.disable_red();
            }
        }
    }

    /// The ICE password, with which the client signs its connectivity checks.
    pub(crate) fn password(&mut self) -> String {
        self.rtc.direct_api().local_ice_credentials().pass
    }

    /// Replaces the slots with those of the accepted offer. Slots that stay keep their state.
    fn renew_slots(&mut self, now: Instant, wanted: Vec<(Mid, String, MediaKind)>) {
        let mut before = std::mem::replace(&mut self.slots, Vec::with_capacity(wanted.len()));
        for (mid, name, kind) in wanted {
            let known = before.iter().position(|slot| slot.mid == mid);
            let slot = match known {
                Some(at) => before.remove(at),
                None => Slot::new(now, mid, name, kind, &mut self.random),
            };
            self.slots.push(slot);
        }
        let count = |kind| self.slots.iter().filter(|slot| slot.kind == kind).count();
        let (audio, video) = (count(MediaKind::Audio), count(MediaKind::Video));
        self.table.grow(audio, video);
    }

    /// Activates a prepared session.
    pub(crate) fn start(&mut self, now: Instant) {
        self.is_prepared = false;
        self.egress.report_soon(now);
    }

    /// Whether sender reports and probes are sent.
    const fn sends(&self) -> bool {
        self.is_connected() && !self.is_prepared
    }

    /// Whether ICE and DTLS have completed. Packets that are sent before that are lost.
    pub(crate) const fn is_connected(&self) -> bool {
        self.liveness.is_connected()
    }

    pub(crate) fn path_stats(&self) -> PathStats {
        self.egress.path_stats()
    }

    pub(crate) fn stats(&self) -> SessionStats {
        SessionStats {
            session: self.id,
            participant: self.participant,
            room: self.room,
            path: self.path_stats(),
            sources: self.ingress.publications().iter().flat_map(ingress::Publication::stats).collect(),
            slots: self.slots.iter().map(Slot::stats).collect(),
        }
    }

    /// The measurements for the quality history, except for those that depend on the room's tracks.
    pub(crate) fn quality_stats(&self) -> QualityStats {
        let (packets, lost) = self.egress.reported_packets();
        let bytes = self.slots.iter().filter_map(|slot| slot.stream.as_ref()).map(|stream| stream.counts.bytes).sum();
        QualityStats {
            session: self.id,
            participant: self.participant,
            view_only: self.view_only,
            path: self.path_stats(),
            uplink: DirectionStats { freezes: self.uplink_freezes, ..self.ingress.totals() },
            downlink: DirectionStats { packets, lost, bytes, freezes: self.downlink_freezes, layer: None },
            relayed_audio: self.relayed_audio,
            lacks_bandwidth: false,
        }
    }

    /// The index in [`Session::slots`] of the n-th slot of a kind.
    pub(crate) fn slot_index(&self, kind: MediaKind, number: usize) -> Option<usize> {
        let of_kind = self.slots.iter().enumerate().filter(|(_, slot)| slot.kind == kind);
        of_kind.map(|(index, _)| index).nth(number)
    }

    /// The slot with this mid.
    pub(crate) fn slot_named(&self, mid: &str) -> Option<usize> {
        self.slots.iter().position(|slot| slot.name == mid)
    }

    /// Switches a slot to another layer, or empties it.
    pub(crate) fn switch(&mut self, now: Instant, index: usize, to: Option<LayerId>) {
        let Some(slot) = self.slots.get_mut(index) else { return };
        slot.forwarder.switch(now, to);
        self.switching_changed = true;
        if to.is_none() {
            self.changes.extend(slot.announce(None));
            self.pacer.clear(index);
            if let Some(stream) = &mut slot.stream {
                stream.forget();
            }
        }
    }

    /// Forwards a packet of a layer to a slot.
    fn write(
        &mut self,
        now: Instant,
        index: usize,
        PublishedLayer { participant, layer }: PublishedLayer,
        packet: &Packet,
    ) -> Delivery {
        tracing::trace!(session = %self.id, index, ?layer, sequence = packet.sequence, "packet for a slot");
        let is_paced = self.is_paced(layer.track);
        let Some(slot) = self.slots.get_mut(index) else { return Delivery::Dropped };
        let Some(stream) = slot.stream.as_mut() else { return Delivery::Dropped };
        if !stream.active {
            return if stream.unsupported { Delivery::Unsupported } else { Delivery::Dropped };
        }
        // Check the codec first, because a packet that the forwarder accepts uses up a sequence number.
        let Some(format) = stream.format(packet.codec) else { return Delivery::Unsupported };
        let rewritten = match slot.forwarder.forward(now, layer, packet) {
            Forwarded::Send(rewritten) => rewritten,
            Forwarded::Drop(_) if slot.awaits_keyframe() == Some(layer) => return Delivery::NeedsKeyframe,
            Forwarded::Drop(_) => return Delivery::Dropped,
        };
        let csrc = slot::csrc(participant);
        let is_video = slot.kind == MediaKind::Video;
        if rewritten.first_of_source {
            self.pacer.clear(index);
        }
        let queued = || Queued { slot: index, header: rewritten, format, csrc, packet: packet.clone() };
        if is_paced {
            self.pacer.push(now, queued(), self.egress.sent_bytes());
        } else if (is_video || self.held_until.is_some()) && self.opener.is_some() {
            // Audio takes held video along, and can then be the short last datagram of its train.
            self.queued.push(queued());
            let can_wait = is_video && self.queued.len() < MAX_HELD_PACKETS && !rewritten.first_of_layer;
            if let Some(hold) = self.video_hold.filter(|_| can_wait) {
                return Delivery::Held(hold);
            }
        } else if !self.egress.send(now, stream, rewritten, format, csrc, packet) {
            return Delivery::Dropped;
        }
        if rewritten.first_of_source {
            self.changes.extend(slot.announce(Some((participant, layer.track, rewritten.timestamp))));
        }
        if rewritten.first_of_layer { Delivery::Switched } else { Delivery::Sent }
    }

    /// The event that names the tracks whose codec the client does not support.
    pub(crate) fn unsupported_tracks(&self) -> SessionEvent {
        let tracks = self.unsupported.iter();
        SessionEvent::Unsupported(tracks.map(|(whose, track, codec)| (*whose, track.source, *codec)).collect())
    }

    /// The slot changes that have not been reported to the client yet.
    pub(crate) fn take_changes(&mut self) -> Vec<SlotChange> {
        self.switching_changed |= !self.changes.is_empty();
        std::mem::take(&mut self.changes)
    }

    /// The mids of the slots that are switching to another track, if that set has changed since it was last reported.
    /// `changes` are the slot changes reported in the same turn.
    pub(crate) fn take_switching(&mut self, changes: &[SlotChange]) -> Option<Vec<String>> {
        if !std::mem::take(&mut self.switching_changed) {
            return None;
        }
        self.switching.retain(|mid| changes.iter().all(|change| change.mid != *mid));
        let waiting: Vec<String> =
            self.slots.iter().filter(|slot| slot.is_switching()).map(|slot| slot.name.clone()).collect();
        (waiting != self.switching).then(|| {
            self.switching.clone_from(&waiting);
            waiting
        })
    }

    /// Requests a keyframe of one layer from the publishing client. The PLI leaves with the next [`Session::flush`].
    pub(crate) fn request_keyframe(&mut self, now: Instant, source: Source, layer: u8) -> bool {
        let Some(line) = self.ingress.line(source) else { return false };
        let mid = line.mid(layer.into());
        let Some(layer) = line.layer_mut(layer) else { return false };
        let is_sent = self.receiver.request_keyframe(now, mid, layer.rid);
        layer.keyframes_asked += u64::from(is_sent);
        is_sent
    }

    /// Limits what the client sends for the next second, or ends that limit.
    pub(crate) fn set_cap(&mut self, now: Instant, cap: Option<Cap>) {
        self.receiver.set_cap(now, cap);
    }

    /// Whether a track may be sent in an alternative with this codec.
    pub(crate) fn accepts_alternative(&self, codec: Codec) -> bool {
        let mut video = self.slots.iter().filter(|slot| slot.kind == MediaKind::Video);
        self.savings.alternatives && video.all(|slot| slot.stream.as_ref().and_then(|one| one.format(codec)).is_some())
    }

    /// See [`ingress::Publication::layers`].
    pub(crate) fn layers(&mut self, source: Source) -> Vec<(Size, Option<Codec>)> {
        self.ingress.line(source).map_or_else(Vec::new, |line| line.layers())
    }

    /// Whether the client publishes a source in several streams, so that single layers can be turned off.
    pub(crate) fn is_simulcast(&mut self, source: Source) -> bool {
        self.ingress.line(source).is_some_and(|line| line.is_simulcast())
    }

    /// Makes the client get the layer limits of a source again.
    pub(crate) fn mark_stale_limits(&mut self, source: Source) {
        if !self.stale_limits.contains(&source) {
            self.stale_limits.push(source);
        }
    }

    /// Whether the layer limits of a source must be sent to the client again. Clears the flag.
    pub(crate) fn take_stale_limits(&mut self, source: Source) -> bool {
        let before = self.stale_limits.len();
        self.stale_limits.retain(|stale| *stale != source);
        self.stale_limits.len() < before
    }

    /// The RIDs of these layers of a source, and their mids if it has an alternative.
    pub(crate) fn layer_names(&mut self, source: Source, layers: &[u8]) -> (Vec<String>, Vec<String>) {
        let Some(line) = self.ingress.line(source) else { return Default::default() };
        let rids = layers.iter().filter_map(|layer| line.layer_mut(*layer)?.rid).map(|rid| rid.to_string()).collect();
        let with_mids = if line.alternative.is_some() { layers } else { &[] };
        (rids, with_mids.iter().map(|layer| line.mid((*layer).into()).to_string()).collect())
    }
}
