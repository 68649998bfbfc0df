//! What a transport can control in a session: its options, the track of each slot, and offers from the server.

use std::time::Instant;

use plenary_model::{Binding, ControlEvent, MediaKind, Packet, SessionOptions};
use str0m::change::{SdpAnswer, SdpApi, SdpPendingOffer};
use str0m::channel::ChannelConfig;
use str0m::media::{Direction, Mid};

use super::prompt::Prompt;
use super::slot_table::SlotIndex;
use super::{RtcTemplate, Session, Slot};

/// An offer that awaits its answer, and the slots that it adds.
type Pending = (SdpPendingOffer, Vec<(Mid, MediaKind)>);

pub(crate) struct Control {
    options: SessionOptions,
    bindings: Vec<Binding>,
    offered: Option<Pending>,
    prompt: Option<Prompt>,
}

impl std::fmt::Debug for Control {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Control").field("bindings", &self.bindings).finish_non_exhaustive()
    }
}

impl Session {
    /// Sets the options of a session that has not been negotiated yet.
    pub(crate) fn configure(&mut self, now: Instant, template: &RtcTemplate, options: SessionOptions) {
        if options.opaque_data {
            *self.rtc = template.with_message_size(Packet::BYTES_MAX).build(now);
            self.opaque = Some(Box::default());
        }
        self.liveness.tolerate(options.outage);
        self.control = Some(Box::new(Control { options, bindings: Vec::new(), offered: None, prompt: None }));
    }

    pub(super) fn options(&self) -> SessionOptions {
        self.control.as_ref().map(|control| control.options).unwrap_or_default()
    }

    /// Prepares the prompts for a client that needs them, once its first description has been accepted.
    pub(super) fn prepare_prompt(&mut self, sdp: &str) {
        let Some((control, ufrag)) = self.control.as_mut().zip(self.ufrag.as_ref()) else { return };
        if control.options.prompts_nomination && control.prompt.is_none() {
            control.prompt = Prompt::new(sdp, ufrag);
        }
    }

    /// The prompt that has to follow a datagram, if any.
    pub(super) fn prompt_after(&mut self, sent: &[u8]) -> Option<Vec<u8>> {
        if self.is_connected() { None } else { self.control.as_mut()?.prompt.as_mut()?.after(sent) }
    }

    pub(crate) fn bind(&mut self, bindings: Vec<Binding>) {
        if let Some(control) = &mut self.control {
            control.bindings = bindings;
        }
    }

    /// The slots that are bound to a track. `None` if the SFU chooses the tracks.
    pub(crate) fn bound_slots(&self) -> Option<impl Iterator<Item = (SlotIndex, &Binding)>> {
        let control = self.control.as_ref().filter(|control| control.options.bound_slots)?;
        Some(control.bindings.iter().filter_map(|binding| {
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
    ) -> Option<ControlEvent> {
        self.declare_streams();
        let mut changes = self.rtc.sdp_api();
        if self.ufrag.is_none() && add.is_empty() {
            // A connection needs an m-line. The client is not told about a negotiated channel, so it stays unused.
            changes.add_channel_with_config(ChannelConfig { negotiated: Some(0), ..ChannelConfig::default() });
        }
        let offer = offer(changes, add, retire, restarts_ice);
        self.take_over_streams();
        let (sdp, (pending, added)) = offer?;
        let mids = added.iter().map(|(mid, _)| mid.to_string()).collect();
        self.control.as_mut()?.offered = Some((pending, added));
        self.ufrag = Some(self.rtc.direct_api().local_ice_credentials().ufrag);
        self.liveness.start_connecting(now);
        self.due = now;
        Some(ControlEvent::Offer { sdp, mids })
    }

    /// Applies the answer to the node's offer. Returns `None` if it is invalid or unexpected.
    pub(crate) fn accept_answer(&mut self, now: Instant, sdp: &str) -> Option<()> {
        let (pending, added) = self.control.as_mut()?.offered.take()?;
        let answer = SdpAnswer::from_sdp_string(sdp).ok()?;
        self.declare_streams();
        self.rtc.sdp_api().accept_answer(pending, answer).ok()?;
        // After an ICE restart, str0m uses the new credentials from now on.
        self.ufrag = Some(self.rtc.direct_api().local_ice_credentials().ufrag);
        self.prepare_prompt(sdp);
        let known = self.slots.iter().map(|slot: &Slot| (slot.mid, slot.kind));
        let slots = known.chain(added).map(|(mid, kind)| (mid, mid.to_string(), kind)).collect();
        self.renew_slots(now, slots);
        self.take_over_streams();
        self.egress.report_soon(now);
        self.due = now;
        Some(())
    }
}

fn offer(
    mut changes: SdpApi<'_>,
    add: &[MediaKind],
    retire: &[String],
    restarts_ice: bool,
) -> Option<(String, Pending)> {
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
