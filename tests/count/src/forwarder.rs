//! The scenario `forwarder`: only the forwarders of a video and an audio slot.

use std::time::Instant;

use anyhow::{Context, ensure};
use plenary_codec::packet::{Codec, Lag, Packet};
use plenary_codec::temporal::Temporal;
use plenary_media::forwarder::timeline::{SlotKind, SlotTimeline};
use plenary_media::forwarder::{Forwarded, Forwarder};
use plenary_media::layer::LayerId;
use plenary_model::{SessionId, Source, TrackId};
use uuid::Uuid;

use crate::clock::start;
use crate::counted;
use crate::feed::{Feed, MediaPacket};

/// The number of packets before counting starts.
const WARM_UP: u64 = 500;

/// Forwards at least `packets` packets after the warm-up; returns how many were counted.
pub(crate) fn run(packets: u64) -> anyhow::Result<u64> {
    let now = start();
    let mut slots = [slot(now, SlotKind::Video, Source::Camera), slot(now, SlotKind::Audio, Source::Microphone)];
    let mut feed = Feed::new(now, true);
    let mut forwarded = 0;
    while forwarded < WARM_UP + packets {
        let at = feed.next_at();
        for media_packet in feed.take_due(at) {
            let (forwarder, layer) = &mut slots[usize::from(!media_packet.video)];
            let packet = packet(at, media_packet);
            let outcome = counted::counted_if(forwarded >= WARM_UP, || forwarder.forward(at, *layer, &packet));
            ensure!(matches!(outcome, Forwarded::Send(_)), "packet {forwarded} was not forwarded: {outcome:?}");
            forwarded += 1;
        }
    }
    forwarded.checked_sub(WARM_UP).context("fewer packets than in the warm-up")
}

fn slot(now: Instant, kind: SlotKind, source: Source) -> (Forwarder, LayerId) {
    let mut forwarder = Forwarder::new(SlotTimeline::new(kind, now, 7), 7);
    let layer = LayerId::lowest(TrackId { session: SessionId::from_uuid(Uuid::from_u128(1)), source });
    forwarder.switch(now, Some(layer));
    (forwarder, layer)
}

fn packet(capture: Instant, media_packet: MediaPacket) -> Packet {
    Packet {
        sequence: media_packet.sequence,
        rtp_time: media_packet.timestamp,
        capture,
        origin_capture: 0,
        lag: Lag::NONE,
        marker: media_packet.marker,
        codec: if media_packet.video { Codec::Vp8 } else { Codec::Opus },
        keyframe: media_packet.keyframe,
        temporal: Temporal::default(),
        down_switch: false,
        audio_level: (!media_packet.video).then_some(40),
        voice: (!media_packet.video).then_some(true),
        payload: media_packet.payload.into(),
    }
}
