//! Offer and answer (RFC 3264) for one audio stream, with optional SRTP keys in the description (SDES, RFC 4568).

use std::fmt::{self, Write as _};
use std::net::{IpAddr, SocketAddr};

use plenary_media::plain_rtp::MasterKey;
use serde::{Deserialize, Serialize};
use sipx_sdp::crypto::{Crypto, Suite};
use sipx_sdp::{Direction, MediaDescription};

use crate::audio::codec::Codec;

const SECURE: [&str; 2] = ["RTP/SAVP", "RTP/SAVPF"];
const CLEAR: [&str; 2] = ["RTP/AVP", "RTP/AVPF"];

/// The usual payload type of telephone events.
const EVENTS: u8 = 101;

/// What both sides have agreed on.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MediaPlan {
    /// Where the trunk wants its RTP, as it claims.
    pub(crate) remote: SocketAddr,
    pub(crate) codec: Codec,
    /// Either is false while the call is on hold.
    pub(crate) trunk_sends: bool,
    pub(crate) trunk_receives: bool,
    pub(crate) srtp: Option<Srtp>,
    events: Option<u8>,
    protocol: String,
    /// The refused m-lines before and after ours, which each later description has to repeat.
    refused: [String; 2],
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Srtp {
    tag: u32,
    pub(crate) own_key: MasterKey,
    pub(crate) trunk_key: MasterKey,
}

impl fmt::Debug for MediaPlan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("MediaPlan").field("codec", &self.codec).finish_non_exhaustive()
    }
}

/// Why a description can't be used, for the operator.
pub(super) type Mismatch = &'static str;

impl MediaPlan {
    /// Reads an offer or an answer, and takes its first usable audio stream with that stream's first known codec.
    pub(crate) fn read(sdp: &str, own_key: MasterKey, requires_srtp: bool) -> Result<Self, Mismatch> {
        let description = sipx_sdp::parse(sdp).map_err(|_| "its session description is malformed")?;
        let mut mismatch = "it has no audio stream";
        let audio = description.media.iter().enumerate().filter(|(_, one)| one.media == "audio" && !one.is_rejected());
        for (at, media) in audio {
            let srtp = srtp_of(media, own_key);
            let protocol = media.protocol.as_str();
            let Some(codec) = media.formats.iter().find_map(|format| Codec::of(format.parse().ok()?)) else {
                mismatch = "it has none of the codecs G.722, PCMA and PCMU";
                continue;
            };
            if !(CLEAR.contains(&protocol) && !requires_srtp
                || srtp.is_some() && [SECURE, CLEAR].concat().contains(&protocol))
            {
                mismatch = "it needs SRTP by SDES with AES_CM_128_HMAC_SHA1_80, or plain RTP where `srtp` is optional";
                continue;
            }
            let ip = description.address_for(media).ok_or("it has no IP address for its audio")?;
            let direction = media.declared_direction().unwrap_or_else(|| description.direction());
            let is_events = |format: &&String| {
                media.rtpmap(format).is_some_and(|map| map.to_lowercase().starts_with("telephone-event/8000"))
            };
            return Ok(Self {
                remote: SocketAddr::new(ip, media.port),
                codec,
                trunk_sends: direction.sends(),
                // RFC 3264 §8.4: the old way to put a call on hold.
                trunk_receives: direction.receives() && !ip.is_unspecified(),
                srtp,
                events: media.formats.iter().find(is_events).and_then(|format| format.parse().ok()),
                protocol: media.protocol.clone(),
                refused: [&description.media[..at], &description.media[at + 1..]].map(refusals),
            });
        }
        Err(mismatch)
    }

    /// False while the call is on hold.
    pub(crate) const fn is_two_way(&self) -> bool {
        self.trunk_sends && self.trunk_receives
    }

    /// This node's m-lines in an answer.
    pub(super) fn answer(&self, port: u16) -> String {
        let direction = match (self.trunk_receives, self.trunk_sends) {
            (true, true) => Direction::SendRecv,
            (true, false) => Direction::SendOnly,
            (false, true) => Direction::RecvOnly,
            (false, false) => Direction::Inactive,
        };
        self.lines(port, &[self.codec], direction)
    }

    /// This node's m-lines in an offer that changes nothing but perhaps the port.
    pub(super) fn offer(&self, port: u16) -> String {
        self.lines(port, &[self.codec], Direction::SendRecv)
    }

    /// RFC 3261 §14.2: a trunk that asks for an offer may need another codec, as after a transfer.
    pub(super) fn open_offer(&self, port: u16) -> String {
        let mut codecs = Codec::ALL;
        codecs.sort_by_key(|codec| *codec != self.codec);
        self.lines(port, &codecs, Direction::SendRecv)
    }

    fn lines(&self, port: u16, codecs: &[Codec], direction: Direction) -> String {
        let crypto = self.srtp.map(|srtp| (srtp.tag, srtp.own_key));
        let audio = audio_lines(port, &self.protocol, codecs, self.events, crypto, direction);
        format!("{}{audio}{}", self.refused[0], self.refused[1])
    }
}

/// The m-line of an offer to a trunk whose INVITE had none.
pub(super) fn first_offer(port: u16, key: Option<MasterKey>) -> String {
    let protocol = if key.is_some() { SECURE[0] } else { CLEAR[0] };
    audio_lines(port, protocol, &Codec::ALL, Some(EVENTS), key.map(|key| (1, key)), Direction::SendRecv)
}

/// A whole description. RFC 3264 §8 lets only the version of the origin change, so `origin` stays after a takeover.
pub(super) fn description(origin: IpAddr, id: u32, version: u64, address: IpAddr, lines: &str) -> String {
    let typed = |ip: IpAddr| format!("IN IP{} {ip}", if ip.is_ipv4() { 4 } else { 6 });
    format!("v=0\r\no=- {id} {version} {}\r\ns=Plenary\r\nc={}\r\nt=0 0\r\n{lines}", typed(origin), typed(address))
}

fn audio_lines(
    port: u16,
    protocol: &str,
    codecs: &[Codec],
    events: Option<u8>,
    crypto: Option<(u32, MasterKey)>,
    direction: Direction,
) -> String {
    let formats = codecs.iter().map(|codec| (codec.payload_type(), codec.name()));
    let formats: Vec<_> = formats.chain(events.map(|number| (number, "telephone-event"))).collect();
    let numbers: Vec<String> = formats.iter().map(|(number, _)| number.to_string()).collect();
    let mut attributes: Vec<String> =
        formats.iter().map(|(number, name)| format!("rtpmap:{number} {name}/8000")).collect();
    attributes.extend(events.map(|number| format!("fmtp:{number} 0-15")));
    attributes.extend(crypto.map(|(tag, key)| {
        format!("crypto:{}", Crypto { tag, suite: Suite::AesCm128HmacSha1_80, key_and_salt: key.to_vec() }.to_value())
    }));
    attributes.extend(["ptime:20", direction.as_str()].map(String::from));
    format!("m=audio {port} {protocol} {}\r\na={}\r\n", numbers.join(" "), attributes.join("\r\na="))
}

fn refusals(all: &[MediaDescription]) -> String {
    all.iter().fold(String::new(), |mut lines, one| {
        let _ =
            write!(lines, "m={} 0 {} {}\r\n", one.media, one.protocol, one.formats.first().map_or("0", String::as_str));
        lines
    })
}

/// Skips keys with an identifier (MKI) or with parameters that change the packets.
fn srtp_of(media: &MediaDescription, own_key: MasterKey) -> Option<Srtp> {
    let mut lines = media.attributes.iter().filter(|one| one.name == "crypto").filter_map(|one| one.value.as_deref());
    lines.find_map(|line| {
        let is_plain =
            line.matches(':').count() == 1 && line.split_whitespace().skip(3).all(|one| one.starts_with("WSH="));
        let crypto = Crypto::parse(line).filter(|one| is_plain && one.suite == Suite::AesCm128HmacSha1_80)?;
        Some(Srtp { tag: crypto.tag, own_key, trunk_key: crypto.key_and_salt.try_into().ok()? })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: &str = "inline:AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB";

    fn read(lines: &str, requires_srtp: bool) -> Result<MediaPlan, Mismatch> {
        MediaPlan::read(&format!("v=0\no=- 1 1 IN IP4 192.0.2.1\nc=IN IP4 192.0.2.1\n{lines}"), [0; 30], requires_srtp)
    }

    #[test]
    fn the_answer_has_the_first_known_codec_and_refuses_video_in_its_place() {
        let offer = "m=video 4002 RTP/AVP 96\nm=audio 4000 RTP/AVP 18 8 9 97 98\na=sendonly\n\
                     a=rtpmap:97 telephone-event/48000\na=rtpmap:98 telephone-event/8000\n";
        let expected = "m=video 0 RTP/AVP 96\nm=audio 20000 RTP/AVP 8 98\na=rtpmap:8 PCMA/8000\n\
                        a=rtpmap:98 telephone-event/8000\na=fmtp:98 0-15\na=ptime:20\na=recvonly\n";
        assert_eq!(read(offer, false).unwrap().answer(20_000), expected.replace('\n', "\r\n"));
        assert!(read("m=audio 4000 RTP/AVP 18\n", false).unwrap_err().contains("codecs"));
    }

    #[test]
    fn srtp_uses_the_first_key_that_needs_no_special_packets() {
        let suite = "AES_CM_128_HMAC_SHA1_80";
        let keys = format!(
            "a=crypto:1 AES_CM_128_HMAC_SHA1_32 {KEY}\na=crypto:2 {suite} {KEY}|2^31|1:1\n\
             a=crypto:3 {suite} {KEY} UNENCRYPTED_SRTP\na=crypto:4 {suite} {KEY}|2^31\n"
        );
        for protocol in ["RTP/SAVP", "RTP/AVP"] {
            let plan = read(&format!("m=audio 4000 {protocol} 0\n{keys}"), true).unwrap();
            assert_eq!(plan.srtp.map(|srtp| (srtp.tag, srtp.trunk_key)), Some((4, [1; 30])));
            assert!(
                plan.answer(1)
                    .contains(&format!("{protocol} 0\r\na=rtpmap:0 PCMU/8000\r\na=crypto:4 {suite} inline:AAAA"))
            );
        }
        for (protocol, requires_srtp) in [("RTP/AVP", true), ("RTP/SAVP", false), ("UDP/TLS/RTP/SAVP", false)] {
            assert!(read(&format!("m=audio 4000 {protocol} 0\n"), requires_srtp).unwrap_err().contains("SRTP"));
        }
    }
}
