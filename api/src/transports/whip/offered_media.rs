//! Maps the m-lines of a standard SDP offer to sources and slots, since WHIP and WHEP clients know nothing of these.

use std::collections::BTreeSet;

use plenary_protocol::{OfferedTrack, SourceName};

use super::Protocol;
use crate::ports::media::Codecs;

/// The usable media of an offer.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct OfferedMedia {
    /// The tracks that the client sends. The first audio and video m-lines are the microphone and the camera. The
    /// second audio and video m-lines are screen audio and screen.
    pub(super) tracks: Vec<OfferedTrack>,
    /// The mids of the m-lines that the client receives on.
    pub(super) slots: Vec<String>,
    /// How many of the slots are for video.
    pub(super) video_slots: u16,
    /// The positions of the usable m-lines among all m-lines of the offer.
    indices: Vec<usize>,
}

/// Why an offer is rejected. It is rejected whole, since a client would not notice a missing part (RFC 9725 §4.4.3).
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum UnsupportedOffer {
    /// An m-line has no supported codec.
    #[error("m-line {0} of the offer (counted from 0) has no supported codec")]
    Codec(usize),
    /// An m-line has a supported codec, but not with these parameters.
    #[error("m-line {0} of the offer (counted from 0) has a supported codec, but in no supported profile")]
    Profile(usize),
    /// The client sends more audio or video tracks than a participant can have.
    #[error("m-line {0} of the offer (counted from 0) is one too many: send at most two audio and two video m-lines")]
    TooMany(usize),
}

/// A media section of a session description (RFC 8866 §5.14).
struct MediaSection<'a> {
    /// The text after `m=`.
    text: &'a str,
    is_audio: bool,
}

impl<'a> MediaSection<'a> {
    /// Parses a media section. Returns `None` for media other than audio and video.
    fn read(text: &'a str) -> Option<Self> {
        let is_audio = text.starts_with("audio ");
        (is_audio || text.starts_with("video ")).then_some(Self { text, is_audio })
    }

    fn attributes(&self, name: &str) -> impl Iterator<Item = &'a str> {
        attributes(self.text, name)
    }

    fn has(&self, name: &str) -> bool {
        self.attributes(name).next().is_some()
    }

    /// Whether the client has disabled the m-line. Port 0 alone does not mean that: with a `max-bundle` policy, all
    /// m-lines except the first have port 0 (RFC 8843 §6, RFC 9429 §4.1.1). `bundled` has the mids of the BUNDLE
    /// group.
    fn is_disabled(&self, bundled: &BTreeSet<&str>) -> bool {
        let is_bundled = || self.attributes("mid:").any(|mid| bundled.contains(mid)) || self.has("bundle-only");
        self.text.split(' ').nth(1) == Some("0") && !is_bundled()
    }

    fn has_codec_of(&self, codecs: &Codecs) -> bool {
        let known = if self.is_audio { &codecs.audio } else { &codecs.video };
        let name = |map: &'a str| map.split_once(' ')?.1.split('/').next();
        let mut offered = self.attributes("rtpmap:").filter_map(name);
        offered.any(|name| known.iter().any(|known| known.eq_ignore_ascii_case(name)))
    }
}

fn attributes<'a>(section: &'a str, name: &str) -> impl Iterator<Item = &'a str> {
    section.lines().filter_map(move |line| line.trim_end().strip_prefix("a=")?.strip_prefix(name))
}

/// Reads an SDP offer (RFC 8866, RFC 8843 §7). M-lines that this function does not understand are skipped. The media
/// plane validates the whole offer later.
pub(super) fn read(sdp: &str, protocol: Protocol, codecs: &Codecs) -> Result<OfferedMedia, UnsupportedOffer> {
    let mut found = OfferedMedia::default();
    let (mut audio_sources, mut video_sources) = (
        [SourceName::Microphone, SourceName::ScreenAudio].into_iter(),
        [SourceName::Camera, SourceName::Screen].into_iter(),
    );
    let mut sections = sdp.split("\nm=");
    let session = sections.next().unwrap_or_default();
    let bundled: BTreeSet<&str> = attributes(session, "group:BUNDLE").flat_map(str::split_ascii_whitespace).collect();
    let names = ["sendonly", "recvonly", "inactive", "sendrecv"];
    let of = |section| names.into_iter().find(|name| attributes(section, name).next().is_some());
    let of_session = of(session);
    for (index, line) in sections.enumerate().filter_map(|(index, text)| Some((index, MediaSection::read(text)?))) {
        // Session-level attributes apply to m-lines without their own (RFC 8866 §6.7).
        let direction = of(line.text).or(of_session).unwrap_or("sendrecv");
        let (Some(mid), false) =
            (line.attributes("mid:").next(), line.is_disabled(&bundled) || direction == "inactive")
        else {
            continue;
        };
        if !line.has_codec_of(codecs) {
            return Err(UnsupportedOffer::Codec(index));
        }
        found.indices.push(index);
        // Many clients leave the default direction `sendrecv` even though they only send or only receive.
        if direction == "recvonly" || direction == "sendrecv" && protocol == Protocol::Whep {
            found.slots.push(mid.to_owned());
            found.video_slots += u16::from(!line.is_audio);
            continue;
        }
        let source = if line.is_audio { audio_sources.next() } else { video_sources.next() };
        let source = source.ok_or(UnsupportedOffer::TooMany(index))?;
        found.tracks.push(OfferedTrack { mid: mid.to_owned(), source });
    }
    Ok(found)
}

impl OfferedMedia {
    /// Checks that the answer accepts all of these m-lines. Port 0 marks an m-line as rejected (RFC 3264 §6).
    pub(super) fn check(&self, answer: &str) -> Result<(), UnsupportedOffer> {
        let ports: Vec<Option<&str>> = answer.split("\nm=").skip(1).map(|line| line.split(' ').nth(1)).collect();
        let taken = |index: usize| ports.get(index).copied().flatten().is_some_and(|port| port != "0");
        self.indices.iter().find(|index| !taken(**index)).map_or(Ok(()), |index| Err(UnsupportedOffer::Profile(*index)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn codecs() -> Codecs {
        Codecs { audio: vec!["opus".to_owned()], video: vec!["VP8".to_owned(), "H264".to_owned()] }
    }

    fn sdp(lines: &[(&str, &str)]) -> String {
        let line = |(index, (kind, rest)): (usize, &(&str, &str))| {
            let codec = if *kind == "audio" { "OPUS/48000/2" } else { "VP8/90000" };
            let (port, rest) = rest.split_once(' ').unwrap_or(("9", rest));
            format!("m={kind} {port} UDP/TLS/RTP/SAVPF 96\r\na=mid:{index}\r\na=rtpmap:96 {codec}\r\na={rest}\r\n")
        };
        format!("v=0\r\na=group:BUNDLE 0 1 2 3\r\n{}", lines.iter().enumerate().map(line).collect::<String>())
    }

    fn track(mid: &str, source: SourceName) -> OfferedTrack {
        OfferedTrack { mid: mid.to_owned(), source }
    }

    #[test]
    fn sources_and_slots_follow_from_kinds_and_directions() {
        let offer = sdp(&[("audio", "sendonly"), ("video", "sendrecv"), ("video", "recvonly"), ("audio", "inactive")])
            + "m=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\na=mid:4\r\n";
        let tracks = vec![track("0", SourceName::Microphone), track("1", SourceName::Camera)];
        let media = read(&offer, Protocol::Whip, &codecs()).unwrap();
        assert_eq!(media, OfferedMedia { tracks, slots: vec!["2".to_owned()], video_slots: 1, indices: vec![0, 1, 2] });
        assert_eq!(read("junk", Protocol::Whip, &codecs()), Ok(OfferedMedia::default()));
    }

    #[test]
    fn a_sendrecv_offer_to_whep_only_receives() {
        let media = read(&sdp(&[("audio", "sendrecv"), ("video", "sendrecv")]), Protocol::Whep, &codecs()).unwrap();
        assert_eq!((media.tracks.len(), media.slots.len(), media.video_slots), (0, 2, 1));
    }

    #[test]
    fn the_session_level_direction_is_the_default() {
        let offer = sdp(&[("video", "rtcp-mux")]).replace("v=0\r\n", "v=0\r\na=recvonly\r\n");
        assert_eq!(read(&offer, Protocol::Whip, &codecs()).unwrap().slots, ["0"]);
    }

    #[test]
    fn port_0_disables_an_m_line_unless_it_is_bundled() {
        let grouped = sdp(&[("audio", "sendonly"), ("video", "0 sendonly\r\na=bundle-only"), ("video", "0 sendonly")]);
        let offer = grouped.replace("BUNDLE 0 1 2 3", "BUNDLE 0");
        let media = read(&offer, Protocol::Whip, &codecs()).unwrap();
        assert_eq!(media.tracks, [track("0", SourceName::Microphone), track("1", SourceName::Camera)]);
        assert_eq!(read(&grouped, Protocol::Whip, &codecs()).unwrap().tracks.len(), 3, "the BUNDLE group has the mid");
    }

    #[test]
    fn one_unsupported_m_line_makes_the_offer_unsupported() {
        let offer = sdp(&[("audio", "sendonly"), ("video", "sendonly")]);
        let foreign = offer.replace("VP8", "VP6");
        assert_eq!(read(&foreign, Protocol::Whip, &codecs()), Err(UnsupportedOffer::Codec(1)));
        let many = sdp(&[("video", "sendonly"); 3]);
        assert_eq!(read(&many, Protocol::Whip, &codecs()), Err(UnsupportedOffer::TooMany(2)));

        let media = read(&offer, Protocol::Whip, &codecs()).unwrap();
        assert_eq!(media.check(&offer), Ok(()));
        assert_eq!(media.check(&offer.replace("m=audio 9", "m=audio 0")), Err(UnsupportedOffer::Profile(0)));
        assert_eq!(media.check("v=0\r\n"), Err(UnsupportedOffer::Profile(0)));
    }
}
