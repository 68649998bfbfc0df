//! A camera with three layers, which follows its node's limits as a browser does.

use std::time::Instant;

use str0m::media::{Rid, Simulcast, SimulcastLayer};
use str0m::rtp::RtpWrite;

use super::Client;

/// The RID, the width and the bitrate of each layer.
const LAYERS: [(&str, u16, u32); 3] = [("l", 320, 150_000), ("m", 640, 500_000), ("h", 1_280, 1_500_000)];
/// A keyframe has the size of this many frames.
const KEYFRAME: usize = 5;
const MAX_PAYLOAD: usize = 1_100;

#[derive(Debug, Default)]
pub(super) struct Camera([Layer; 3]);

#[derive(Debug, Default)]
struct Layer {
    is_dormant: bool,
    has_keyframe: bool,
    limit: Option<u32>,
    sequence: u64,
    picture: u16,
}

impl Camera {
    pub(super) fn description() -> Simulcast {
        Simulcast { send: LAYERS.iter().map(|(rid, ..)| SimulcastLayer::new(rid)).collect(), recv: Vec::new() }
    }

    pub(super) fn handle_layers(&mut self, rids: &[String], bitrates: &[u32]) {
        for (layer, (rid, ..)) in self.0.iter_mut().zip(LAYERS) {
            let at = rids.iter().position(|one| one == rid);
            (layer.is_dormant, layer.limit) = (at.is_none(), at.map(|at| bitrates[at]).filter(|limit| *limit > 0));
            layer.has_keyframe &= at.is_some();
        }
    }

    pub(super) fn request_keyframe(&mut self, rid: Option<Rid>) {
        let asked = self.0.iter_mut().zip(LAYERS).filter(|(_, (one, ..))| rid == Some(Rid::from(*one)));
        asked.for_each(|(layer, _)| layer.has_keyframe = false);
    }
}

impl Client {
    /// Sends one frame of each layer. Returns false if the client has no such camera.
    pub(super) fn write_simulcast(&mut self, now: Instant, time: u32, number: &mut u32) -> bool {
        let pt = self.pt(self.camera);
        let Some(camera) = &mut self.simulcast else { return false };
        for (layer, (rid, width, bitrate)) in camera.0.iter_mut().zip(LAYERS).filter(|(layer, _)| !layer.is_dormant) {
            let is_keyframe = !std::mem::replace(&mut layer.has_keyframe, true);
            let usual = layer.limit.unwrap_or(bitrate).min(bitrate) as usize / 8 / 30;
            let bytes = if is_keyframe { usual * KEYFRAME } else { usual * fastrand::usize(70..=130) / 100 };
            layer.picture = (layer.picture + 1) % 0x8000;
            let ([high, low], packets) = (layer.picture.to_be_bytes(), bytes.div_ceil(MAX_PAYLOAD));
            for packet in 0..packets {
                let start = if packet == 0 { 0x90 } else { 0x80 };
                // RFC 7741 §4.2, and RFC 6386 §9.1.
                let header = [start, 0xe0, 0x80 | high, low, low, 0x20, u8::from(!is_keyframe), 0, 0, 0x9d, 0x01, 0x2a];
                let size = [width, width * 9 / 16].map(u16::to_le_bytes).concat();
                let mut payload = [&header[..], &size, &[self.tag], &number.to_be_bytes()].concat();
                payload.resize(bytes / packets, 0);
                let write = RtpWrite::new(pt, layer.sequence.into(), time, now, payload);
                let mut api = self.rtc.direct_api();
                let stream = api.stream_tx_by_mid(self.camera, Some(rid.into())).unwrap();
                stream.write_rtp(write.marker(packet + 1 == packets).nackable(true));
                (layer.sequence, *number) = (layer.sequence + 1, *number + 1);
            }
        }
        true
    }
}
