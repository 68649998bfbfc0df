//! The state of a track and its layers in one shard.

use std::collections::BTreeMap;
use std::time::Instant;

use plenary_model::{NodeId, ParticipantId, Source};

use super::audio_copies::AudioCopies;
use super::keyframe::KeyframeArbiter;
use super::lag::LagMeter;
use super::meter::LayerMeter;
use super::quality::{AudioLoss, FreezeDetector};
use crate::io::Peer;
use crate::layer::{Budgets, LayerId, LayerShape, MAX_LAYERS};
use crate::relay::{Gaps, Ring, Uplinks, WorkerLocation};
use crate::session::SessionKey;

/// A peer that pulls a layer from this shard.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Downstream {
    pub(crate) peer: Peer,
    pub(crate) handle: u32,
}

/// A pull of a track that is not in the room any more.
#[derive(Debug, Clone, Copy)]
pub(crate) struct EndedPull {
    pub(crate) layer: LayerId,
    pub(crate) by: Downstream,
    /// The budgets that the peer reported.
    pub(crate) budgets: Option<Budgets>,
}

/// A peer that this shard pulls a layer from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Upstream {
    pub(super) peer: Peer,
    pub(super) handle: u32,
}

/// A published track, local or remote.
#[derive(Debug)]
pub(super) struct Track {
    pub(super) participant: ParticipantId,
    pub(super) origin: WorkerLocation,
    /// Whether the track is published and not muted.
    pub(super) live: bool,
    /// See [`crate::io::MemberView::is_restricted`].
    pub(super) is_restricted: bool,
    /// The peers to pull the layers from: normally one, and more during a failover.
    pub(super) sources: Vec<Peer>,
    /// The failover state that selects `sources` when the shard pulls from other nodes.
    pub(super) uplinks: Uplinks,
    pub(super) choose_at: Option<Instant>,
    /// This node's parent in the cascade.
    pub(super) parent: NodeId,
    /// The route of the track, from its origin to this node; empty while it is unknown.
    pub(super) via: Vec<NodeId>,
    /// The track's layers, smallest first; never empty.
    layers: Vec<Layer>,
    /// Size and bitrate of the layers, as far as the origin has reported them.
    pub(super) shapes: Vec<LayerShape>,
    /// The shapes before the publisher got a cap, and until when they stand for its full bitrate.
    pub(super) before_cap: Option<(Vec<LayerShape>, Instant)>,
    /// The budgets that each downstream peer reported.
    pub(super) downstream_budgets: BTreeMap<Peer, Budgets>,
    /// The sum of all budgets, and the sum last reported to each upstream peer.
    pub(super) budgets: Budgets,
    pub(super) reported: BTreeMap<Peer, Budgets>,
    pub(super) freezes: FreezeDetector,
    pub(super) audio_loss: AudioLoss,
}

#[derive(Debug, Default)]
pub(super) struct Layer {
    /// The slots that show this layer or are switching to it.
    pub(super) subscribers: Vec<(SessionKey, usize)>,
    pub(super) downstream: Vec<Downstream>,
    /// Whether a tap of this shard receives this layer or is waiting for it.
    pub(super) tapped: bool,
    /// Whether only taps receive the layer, here or further downstream.
    pub(super) only_tapped: bool,
    /// The peers that the layer is pulled from. They all send the same packets.
    pub(super) upstream: Vec<Upstream>,
    pub(super) gaps: Gaps,
    /// When the pulled layer became unused.
    pub(super) idle_since: Option<Instant>,
    pub(super) arbiter: KeyframeArbiter,
    /// Recent packets, kept while a peer may send NACKs or a slot is waiting for a keyframe.
    pub(super) ring: Ring,
    pub(super) audio_copies: AudioCopies,
    /// The highest sequence number so far.
    pub(super) highest: u64,
    /// Measures the layer if its publisher is local.
    pub(super) meter: LayerMeter,
    /// Measures the path from the local publisher, or from the origin's node.
    pub(super) lag: LagMeter,
    /// The bitrate limit sent to the local publisher, in bit/s; 0 means no limit.
    pub(super) limit: u32,
    /// The number of consecutive measurements in which the publisher exceeded `limit`.
    pub(super) over_limit: u32,
}

impl Track {
    pub(super) fn new(source: Source, participant: ParticipantId, origin: WorkerLocation, parent: NodeId) -> Self {
        Self {
            participant,
            origin,
            live: false,
            is_restricted: false,
            sources: Vec::new(),
            uplinks: Uplinks::new(source),
            choose_at: None,
            parent,
            via: Vec::new(),
            layers: vec![Layer::default()],
            shapes: Vec::new(),
            before_cap: None,
            downstream_budgets: BTreeMap::new(),
            budgets: Budgets::default(),
            reported: BTreeMap::new(),
            freezes: FreezeDetector::default(),
            audio_loss: AudioLoss::default(),
        }
    }

    pub(super) fn numbers(&self) -> impl Iterator<Item = u8> + use<> {
        (0..).take(self.layers.len())
    }

    /// The peers that layers are pulled from.
    pub(super) fn upstream_peers(&self) -> Vec<Peer> {
        let mut peers: Vec<Peer> = self.layers.iter().flat_map(|layer| &layer.upstream).map(|pull| pull.peer).collect();
        peers.sort_unstable();
        peers.dedup();
        peers
    }

    /// Whether a layer is pulled from a peer.
    pub(super) fn is_relayed(&self) -> bool {
        self.layers.iter().any(|layer| !layer.upstream.is_empty())
    }

    /// The layers with their numbers.
    pub(super) fn layers_mut(&mut self) -> impl Iterator<Item = (u8, &mut Layer)> {
        (0..).zip(&mut self.layers)
    }

    pub(super) fn layer(&self, layer: u8) -> Option<&Layer> {
        self.layers.get(usize::from(layer))
    }

    /// Sets the number of layers. New ones are dormant until a packet arrives. A layer stays while it is in use, so that
    /// the peers that pull it get the shapes without it. Returns whether the number has changed.
    pub(super) fn set_layer_count(&mut self, layers: usize) -> bool {
        let in_use = self.layers.iter().rposition(Layer::is_wanted).map_or(1, |last| last + 1);
        let layers = layers.clamp(in_use, MAX_LAYERS);
        let differ = layers != self.layers.len();
        self.layers.resize_with(layers, || Layer { meter: LayerMeter::dormant(), ..Layer::default() });
        differ
    }

    /// Whether an alternative is in use and arrives, so that a new subscriber can start with it.
    pub(super) fn sends_alternative(&self) -> bool {
        let mut layers = self.shapes.iter().zip(&self.layers);
        layers.any(|(shape, layer)| shape.alternative.is_some() && layer.is_wanted() && layer.meter.is_active())
    }

    /// Determines which layers only taps receive.
    pub(super) fn update_only_tapped(&mut self) {
        for (at, (layer, budget)) in self.layers.iter_mut().zip(&mut self.budgets).enumerate() {
            let report = |pull: &Downstream| self.downstream_budgets.get(&pull.peer);
            let is_tap = |pull: &Downstream| report(pull).is_some_and(|budgets| budgets[at].only_tapped);
            let only_tapped = layer.is_wanted() && layer.subscribers.is_empty() && layer.downstream.iter().all(is_tap);
            if std::mem::replace(&mut layer.only_tapped, only_tapped) && layer.is_wanted() && !only_tapped {
                layer.meter.begin_use();
            }
            budget.only_tapped = only_tapped;
        }
    }

    /// Returns a layer, and creates it if its number is valid.
    pub(super) fn layer_mut(&mut self, layer: u8) -> Option<&mut Layer> {
        let at = usize::from(layer);
        if at >= self.layers.len() && at < MAX_LAYERS {
            self.layers.resize_with(at + 1, Layer::default);
        }
        self.layers.get_mut(at)
    }
}

impl Layer {
    /// Whether a local subscriber, a tap or a peer uses the layer.
    pub(super) const fn is_wanted(&self) -> bool {
        self.is_pulled() || !self.subscribers.is_empty() || self.tapped
    }

    /// Whether a peer pulls the layer.
    pub(super) const fn is_pulled(&self) -> bool {
        !self.downstream.is_empty()
    }
}
