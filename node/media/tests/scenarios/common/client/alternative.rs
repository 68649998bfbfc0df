//! A second m-line with the client's video in AV1. Like the client library, it sends each m-line only on request.

use std::time::Instant;

use str0m::change::SdpApi;
use str0m::media::{Direction, MediaKind, Mid};
use str0m::rtp::RtpWrite;

use super::Client;

/// str0m's payload type for AV1. That of its retransmissions follows.
pub(super) const AV1: u8 = 45;
const PAYLOAD: usize = 300;

#[derive(Debug, Default)]
pub(crate) struct Alternative {
    mid: Option<Mid>,
    pub(crate) is_withdrawn: bool,
    /// The encoder produces nothing.
    pub(crate) is_broken: bool,
    /// Whether the first m-line and this one are sent, once the worker has said so.
    requested: Option<[bool; 2]>,
    pub(super) needs_keyframe: bool,
    sequence: u64,
}

impl Alternative {
    /// Whether VP8 and AV1 are sent.
    pub(crate) fn sent(&self) -> [bool; 2] {
        self.requested.unwrap_or([true, false])
    }

    pub(super) fn offered(&self) -> Option<Mid> {
        self.mid.filter(|_| !self.is_withdrawn)
    }

    pub(super) fn add_line(&mut self, api: &mut SdpApi<'_>) {
        self.mid.get_or_insert_with(|| api.add_media(MediaKind::Video, Direction::SendOnly, None, None, None));
    }

    /// Removes the other codecs from the m-line.
    pub(super) fn restrict(&self, offer: &str) -> String {
        let name = format!("a=mid:{}\r\n", self.mid.unwrap());
        let restricted = |section: &str| {
            let (_, attributes) = section.split_once("\r\n").unwrap();
            let is_other =
                |line: &&str| ["a=rtpmap:9", "a=fmtp:9", "a=rtcp-fb:9"].iter().any(|start| line.starts_with(start));
            let kept: String = attributes.split_inclusive('\n').filter(|line| !is_other(line)).collect();
            format!("video 9 UDP/TLS/RTP/SAVPF {AV1} {}\r\n{kept}", AV1 + 1)
        };
        let sections =
            offer.split("\nm=").map(|one| if one.contains(&name) { restricted(one) } else { one.to_owned() });
        sections.collect::<Vec<_>>().join("\nm=")
    }

    pub(super) fn handle_layers(&mut self, first: Mid, mids: &[String]) {
        let is_named = |mid: Mid| mids.contains(&mid.to_string());
        self.requested = Some([mids.is_empty() || is_named(first), self.mid.is_some_and(is_named)]);
    }
}

impl Client {
    /// Makes the next offer have an alternative.
    pub(crate) fn add_alternative(&mut self) {
        self.alternative = Some(Alternative::default());
    }

    /// Sends a frame in AV1, if that is requested. Returns whether it has to be sent in VP8.
    pub(super) fn write_alternative(&mut self, now: Instant, time: u32, number: &mut u32) -> bool {
        let Some(alternative) = &mut self.alternative else { return true };
        let [sends_vp8, sends_av1] = alternative.sent();
        if let Some(mid) = alternative.mid.filter(|_| sends_av1 && !alternative.is_broken) {
            // One OBU. A keyframe starts a coded video sequence with a sequence header.
            let start = if std::mem::take(&mut alternative.needs_keyframe) { [0x18, 0x08] } else { [0x10, 0x30] };
            let mut payload = [&start[..], &[0; 14], &[self.tag], &number.to_be_bytes()].concat();
            payload.resize(PAYLOAD, 0);
            let write = RtpWrite::new(AV1.into(), alternative.sequence.into(), time, now, payload);
            (*number, alternative.sequence) = (*number + 1, alternative.sequence + 1);
            self.write(mid, write.marker(true).nackable(true), PAYLOAD + 12 + 8);
        }
        sends_vp8
    }
}
