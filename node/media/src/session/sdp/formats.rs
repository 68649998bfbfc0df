//! The supported codecs, and the payload types that were negotiated for them.
//!
//! Each codec has one profile, which all browsers with that codec support. Nothing is transcoded: a track is forwarded
//! in its published codec, if the client supports that codec.

use plenary_codec::packet::Codec;
use str0m::Rtc;
use str0m::format::{Codec as Format, CodecConfig, FormatParams, PayloadParams};
use str0m::media::{Frequency, Mid};

/// The H.264 profile and level: constrained baseline, level 3.1 (RFC 7742 §6.2).
const H264_PROFILE: u32 = 0x42_e01f;

/// A codec with the payload types that the client uses for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct PayloadFormat {
    pub(crate) codec: Codec,
    pub(crate) pt: u8,
    /// RFC 4588: the payload type of retransmissions.
    pub(crate) rtx: Option<u8>,
    /// RFC 2198: the payload type of redundant audio.
    pub(crate) red: Option<u8>,
}

/// Enables all supported codecs. The payload types are defaults, which an offer replaces.
pub(crate) fn enable(config: &mut CodecConfig) {
    config.clear();
    config.enable_opus(true, true);
    // Chromium does not offer NACK for audio, but uses it if the answer has it.
    config.iter_mut().for_each(|opus| opus.set_fb_nack(true));
    config.enable_vp8(true);
    let main = FormatParams { profile_id: Some(0), ..FormatParams::default() };
    config.add_config(98.into(), Some(99.into()), Format::Vp9, Frequency::NINETY_KHZ, None, main);
    config.add_h264(108.into(), Some(109.into()), true, H264_PROFILE);
    config.enable_av1(true);
    // H.265 comes last, because browsers prefer codecs in this order and few browsers can encode or decode H.265.
    config.enable_h265(true);
}

/// The codecs that were negotiated with the client.
pub(crate) fn negotiated(rtc: &Rtc) -> Vec<PayloadFormat> {
    let known = |params: &PayloadParams| {
        let [rtx, red] = [params.resend(), params.red()].map(|pt| pt.map(|pt| *pt));
        codec(params).map(|codec| PayloadFormat { codec, pt: *params.pt(), rtx, red })
    };
    rtc.codec_config().iter().filter_map(known).collect()
}

/// The codec that the client prefers on an m-line.
pub(crate) fn preferred(rtc: &Rtc, mid: Mid) -> Option<Codec> {
    let mut offered = rtc.media(mid)?.remote_pts().iter();
    offered.find_map(|pt| codec(rtc.codec_config().find(|params| params.pt() == *pt)?))
}

#[expect(clippy::wildcard_enum_match_arm, reason = "str0m may add codecs; those not listed are not enabled")]
fn codec(params: &PayloadParams) -> Option<Codec> {
    match params.spec().codec {
        Format::Opus => Some(Codec::Opus),
        Format::Vp8 => Some(Codec::Vp8),
        Format::Vp9 => Some(Codec::Vp9),
        Format::H264 => Some(Codec::H264),
        Format::Av1 => Some(Codec::Av1),
        Format::H265 => Some(Codec::H265),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use str0m::RtcConfig;
    use str0m::media::{Direction, MediaKind};

    use super::*;
    use crate::session::config::RtcTemplate;
    use crate::session::generate_certificate;
    use crate::testing::start;

    #[test]
    fn h265_uses_the_payload_types_of_the_offer() {
        let mut config = RtcConfig::new().clear_codecs();
        // H.265 as Chromium offers it: the Main profile at level 5.2, and Main 10, which is not supported here.
        config.codec_config().add_h265(49.into(), Some(50.into()), 1, 0, 156);
        config.codec_config().add_h265(51.into(), Some(52.into()), 2, 0, 156);
        let mut client = config.build(start());
        let mut changes = client.sdp_api();
        changes.add_media(MediaKind::Video, Direction::SendRecv, None, None, None);
        let (offer, _) = changes.apply().unwrap();
        let mut ours = RtcTemplate::new(generate_certificate(), Vec::new()).build(start());
        let answer = ours.sdp_api().accept_offer(offer).unwrap().to_sdp_string();
        assert!(answer.contains("a=fmtp:49 profile-id=1;tier-flag=0;level-id=156"), "{answer}");
        assert!(!answer.contains("profile-id=2"), "{answer}");
        assert!(negotiated(&ours).contains(&PayloadFormat { codec: Codec::H265, pt: 49, rtx: Some(50), red: None }));
    }
}
