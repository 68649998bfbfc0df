//! Decides which frames are decodable after packet loss.
//!
//! VP8 and VP9 number the frames of the base temporal layer (TL0PICIDX). If that counter has no gap, only frames of
//! higher layers were lost: the base layer continues, and each higher layer resumes at its next switching point. Other
//! codecs have no such counter, so they need a keyframe.

use plenary_codec::packet::{Codec, Packet};
use plenary_codec::temporal::{ALL, SwitchUp, Temporal};
use plenary_codec::{picture, vp8, vp9};

/// If more packets than this are lost, TL0PICIDX is unreliable: it has eight bits and may have wrapped.
const MAX_COUNTABLE_LOSS: u64 = 255;

#[derive(Debug)]
pub(crate) struct References {
    /// The highest temporal layer that can be decoded; `None` until the next keyframe.
    layer: Option<u8>,
    /// The TL0PICIDX of the newest base layer frame.
    lowest: Option<u8>,
    /// The number of packets lost since the last frame.
    lost: u64,
}

impl References {
    pub(crate) const fn new() -> Self {
        Self { layer: None, lowest: None, lost: 0 }
    }

    pub(crate) const fn lose(&mut self, packets: u64) {
        self.lost = self.lost.saturating_add(packets);
    }

    /// Whether this packet may start a decodable frame. After a loss, the frame's first packets may be missing.
    pub(crate) fn may_begin(&mut self, packet: &Packet) -> bool {
        if packet.keyframe {
            return true;
        }
        if self.lost > 0 && tl0_pic_idx(packet).is_none() {
            self.layer = None;
        }
        self.layer.is_some() && (self.lost == 0 || starts_picture(packet))
    }

    /// Whether the frame that begins with this packet can be decoded. Frames must be passed in order.
    pub(crate) fn accept(&mut self, first: &Packet, keyframe: bool) -> bool {
        let lowest = tl0_pic_idx(first);
        if keyframe {
            *self = Self { layer: Some(ALL), lowest, lost: 0 };
            return true;
        }
        let Some(mut decodable) = self.layer else { return false };
        let Temporal { layer, switch_up } = first.temporal;
        if self.lost > 0 {
            let expected = self.lowest.map(|before| before.wrapping_add(u8::from(layer == 0)));
            if self.lost > MAX_COUNTABLE_LOSS || lowest.is_none() || lowest != expected {
                self.layer = None;
                return false;
            }
            (decodable, self.lost) = (0, 0);
        }
        if switch_up == SwitchUp::Here && layer == decodable + 1 {
            decodable = layer;
        }
        let accepted = layer <= decodable;
        if accepted && switch_up == SwitchUp::After {
            decodable = ALL;
        }
        if layer == 0 {
            self.lowest = lowest;
        }
        self.layer = Some(decodable);
        accepted
    }
}

fn tl0_pic_idx(packet: &Packet) -> Option<u8> {
    picture::counters(packet.codec, &packet.payload).and_then(|(_, lowest)| lowest)
}

fn starts_picture(packet: &Packet) -> bool {
    match packet.codec {
        Codec::Vp8 => vp8::Description::parse(&packet.payload).is_some_and(|found| found.starts_picture),
        Codec::Vp9 => vp9::starts_picture(&packet.payload),
        Codec::Opus | Codec::H264 | Codec::H265 | Codec::Av1 => false,
    }
}
