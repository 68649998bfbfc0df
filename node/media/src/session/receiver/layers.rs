//! The layers that a client has offered to publish, and the layer that a packet belongs to (RFC 9143 §9.2).

use plenary_model::MediaKind;
use str0m::Rtc;
use str0m::media::{Mid, Rid};
use str0m::rtp::Extension;

use super::nack::Repair;
use super::stream::Stream;
use crate::rtp::Header;
use crate::session::sdp::offer::PublishLine;

/// The number of SSRCs that are remembered for a layer. It uses two at a time, with RTX.
const MAX_SSRCS: usize = 8;

/// RFC 8285: the ids of the header extensions, which all m-lines share. An id is 0 if it was not negotiated.
#[derive(Debug, Default)]
pub(super) struct ExtensionIds {
    pub(super) transport_sequence: u8,
    pub(super) audio_level: u8,
    pub(super) descriptor: u8,
    pub(super) mid: u8,
    pub(super) rid: u8,
    pub(super) repaired_rid: u8,
}

/// An m-line, or one of its simulcast layers.
#[derive(Debug)]
pub(super) struct Layer {
    pub(super) mid: Mid,
    pub(super) rid: Option<Rid>,
    /// The SSRC of the media: as last received, or else as offered.
    pub(super) ssrc: Option<u32>,
    pub(super) previous_ssrc: Option<u32>,
    pub(super) stream: Option<Stream>,
    pub(super) needs_keyframe: bool,
    /// The SSRCs of media and retransmissions, the newest first.
    ssrcs: Vec<u32>,
}

#[derive(Debug, Default)]
pub(super) struct Layers {
    /// A layer is kept while its m-line is not published, because browsers name the mid only in the first packets.
    pub(super) all: Vec<Layer>,
    pub(super) ids: ExtensionIds,
    /// The m-lines that a payload type identifies: each is the only one of its kind, and has no mid extension.
    unnamed: Vec<(MediaKind, Mid)>,
}

impl Layers {
    /// Adds the layers of an accepted offer.
    pub(super) fn negotiate(&mut self, rtc: &Rtc, lines: &[PublishLine]) {
        self.unnamed.clear();
        for PublishLine { mid, source, rids } in lines {
            self.insert(*mid, rids);
            let Some(extensions) = rtc.media(*mid).map(|media| media.remote_extmap()) else { continue };
            extensions.iter().for_each(|(id, extension)| self.ids.set(id, extension));
            let is_alone = lines.iter().filter(|line| line.source.kind() == source.kind()).count() == 1;
            if is_alone && extensions.id_of(Extension::RtpMid).is_none() {
                self.unnamed.push((source.kind(), *mid));
            }
        }
    }

    /// Sets the layers of an m-line. Those that stay keep their state.
    pub(super) fn insert(&mut self, mid: Mid, rids: &[Rid]) {
        let rids = if rids.is_empty() { vec![None] } else { rids.iter().copied().map(Some).collect() };
        self.all.retain(|layer| layer.mid != mid || rids.contains(&layer.rid));
        for rid in rids {
            if self.position(mid, rid).is_none() {
                self.all.push(Layer {
                    mid,
                    rid,
                    ssrc: None,
                    previous_ssrc: None,
                    stream: None,
                    needs_keyframe: false,
                    ssrcs: Vec::new(),
                });
            }
        }
    }

    /// Takes over the SSRCs that the offer has declared for an m-line, since str0m would otherwise keep timers for them.
    pub(super) fn take_over(&mut self, rtc: &mut Rtc, mid: Mid) {
        let mut api = rtc.direct_api();
        while let Some((ssrc, rtx)) = api.stream_rx_by_mid(mid, None).map(|stream| (stream.ssrc(), stream.rtx())) {
            api.remove_stream_rx(ssrc);
            let Some(index) = self.position(mid, None) else { continue };
            self.all[index].ssrc.get_or_insert(*ssrc);
            rtx.into_iter().chain([ssrc]).for_each(|ssrc| self.assign(index, *ssrc));
        }
    }

    pub(super) fn position(&self, mid: Mid, rid: Option<Rid>) -> Option<usize> {
        self.all.iter().position(|layer| layer.mid == mid && layer.rid == rid)
    }

    /// The SSRC of any video that has been received.
    pub(super) fn video_ssrc(&self) -> Option<u32> {
        self.all.iter().find(|layer| layer.stream.as_ref().is_some_and(|stream| stream.repair != Repair::Audio))?.ssrc
    }

    /// The layer of an authentic packet.
    pub(super) fn find(&mut self, header: &Header<'_>, kind: MediaKind) -> Option<usize> {
        let known = self.all.iter().position(|layer| layer.ssrcs.contains(&header.ssrc));
        known.or_else(|| self.learn(header, kind))
    }

    #[cold]
    fn learn(&mut self, header: &Header<'_>, kind: MediaKind) -> Option<usize> {
        let text = |wanted| str::from_utf8(header.extensions().find(|(id, _)| *id == wanted)?.1).ok();
        let by_kind = || self.unnamed.iter().find(|(of, _)| *of == kind).map(|(_, mid)| *mid);
        let mid = text(self.ids.mid).map(Mid::from).or_else(by_kind)?;
        let rid = text(self.ids.rid).or_else(|| text(self.ids.repaired_rid)).map(Rid::from);
        let index = self.position(mid, rid)?;
        self.assign(index, header.ssrc);
        Some(index)
    }

    fn assign(&mut self, index: usize, ssrc: u32) {
        self.all.iter_mut().for_each(|layer| layer.ssrcs.retain(|known| *known != ssrc));
        let ssrcs = &mut self.all[index].ssrcs;
        ssrcs.insert(0, ssrc);
        ssrcs.truncate(MAX_SSRCS);
    }
}

impl ExtensionIds {
    #[expect(clippy::wildcard_enum_match_arm, reason = "the others are not read")]
    fn set(&mut self, id: u8, extension: &Extension) {
        match extension {
            Extension::TransportSequenceNumber => self.transport_sequence = id,
            Extension::AudioLevel => self.audio_level = id,
            Extension::RtpMid => self.mid = id,
            Extension::RtpStreamId => self.rid = id,
            Extension::RepairedRtpStreamId => self.repaired_rid = id,
            other if other.as_uri() == plenary_codec::av1::dependency::URI => self.descriptor = id,
            _ => {}
        }
    }
}
