//! Reads and rewrites the few SDP attributes in which LiveKit's clients differ from Plenary's.

use plenary_directory::model::MediaKind;

const DIRECTIONS: [&str; 4] = ["a=sendrecv", "a=sendonly", "a=recvonly", "a=inactive"];
const SIMULCAST: &str = "a=simulcast:send ";

/// The RIDs of LiveKit's simulcast layers, smallest first.
pub(super) const RIDS: [&str; 3] = ["q", "h", "f"];

/// A session description: its session part, then one section for each m-line.
#[derive(Debug)]
pub(super) struct Description(Vec<Section>);

#[derive(Debug, Default)]
pub(super) struct Section(Vec<String>);

impl Description {
    pub(super) fn parse(sdp: &str) -> Self {
        let mut sections = Vec::new();
        let mut section = Section::default();
        for line in sdp.lines() {
            if line.starts_with("m=") {
                sections.push(std::mem::take(&mut section));
            }
            section.0.push(line.to_owned());
        }
        sections.push(section);
        Self(sections)
    }

    /// The sections of the m-lines.
    pub(super) fn sections(&self) -> impl Iterator<Item = &Section> {
        self.0.iter().skip(1)
    }

    /// The text after `change` has been applied to each audio and video section.
    pub(super) fn rewrite(mut self, change: impl FnMut(&mut Section)) -> String {
        self.0.iter_mut().filter(|section| section.kind().is_some()).for_each(change);
        self.0.iter().flat_map(|section| &section.0).flat_map(|line| [line.as_str(), "\r\n"]).collect()
    }
}

impl Section {
    pub(super) fn kind(&self) -> Option<MediaKind> {
        match self.0.first()?.split(' ').next()? {
            "m=audio" => Some(MediaKind::Audio),
            "m=video" => Some(MediaKind::Video),
            _ => None,
        }
    }

    fn value(&self, prefix: &str) -> Option<&str> {
        self.0.iter().find_map(|line| line.strip_prefix(prefix))
    }

    pub(super) fn mid(&self) -> &str {
        self.value("a=mid:").unwrap_or_default()
    }

    /// The id of the track that the section sends.
    pub(super) fn track_id(&self) -> Option<&str> {
        self.value("a=msid:")?.split(' ').nth(1)
    }

    /// The first SSRC that the section sends.
    pub(super) fn ssrc(&self) -> Option<u32> {
        self.value("a=ssrc:")?.split(' ').next()?.parse().ok()
    }

    /// The names of the section's codecs.
    pub(super) fn codecs(&self) -> impl Iterator<Item = &str> {
        self.0.iter().filter_map(|line| line.strip_prefix("a=rtpmap:")?.split([' ', '/']).nth(1))
    }

    pub(super) fn sends(&self) -> bool {
        self.0.iter().any(|line| DIRECTIONS[..2].contains(&line.as_str()))
    }

    pub(super) fn only_receives(&self) -> bool {
        self.0.iter().any(|line| line == "a=recvonly")
    }

    /// Replaces the line with the direction.
    pub(super) fn set_direction(&mut self, direction: &str) {
        let directions = self.0.iter_mut().filter(|line| DIRECTIONS.contains(&line.as_str()));
        directions.for_each(|line| direction.clone_into(line));
    }

    pub(super) fn sends_layers(&self) -> bool {
        self.value(SIMULCAST).is_some()
    }

    /// Removes the simulcast layers that an offer asks to receive. Pion copies them from the previous answer.
    pub(super) fn remove_received_layers(&mut self) {
        self.0.retain(|line| {
            !(line.starts_with("a=simulcast:recv ") || line.starts_with("a=rid:") && line.ends_with(" recv"))
        });
    }

    /// Lists the simulcast layers smallest first, as the media workers expect. The native SDKs start with the largest.
    pub(super) fn order_layers(&mut self) {
        for line in &mut self.0 {
            let Some(layers) = line.strip_prefix(SIMULCAST) else { continue };
            let mut layers: Vec<&str> = layers.split(';').collect();
            layers.sort_by_key(|layer| RIDS.iter().position(|rid| *rid == layer.trim_start_matches('~')));
            *line = format!("{SIMULCAST}{}", layers.join(";"));
        }
    }

    /// Moves a codec to the front of an answer, which makes the client send it.
    pub(super) fn prefer(&mut self, codec: &str) {
        let is_preferred = |format: &str| {
            let name = self.value(&format!("a=rtpmap:{format} ")).and_then(|map| map.split('/').next());
            name.is_some_and(|name| name.eq_ignore_ascii_case(codec))
        };
        let Some(first) = self.0.first() else { return };
        let mut words: Vec<&str> = first.split(' ').collect();
        if let Some(formats) = words.get_mut(3..) {
            formats.sort_by_cached_key(|format| !is_preferred(format));
        }
        self.0[0] = words.join(" ");
    }

    /// Removes the codecs with certain names, and their RTX formats.
    pub(super) fn remove_codecs(&mut self, is_removed: impl Fn(&str) -> bool) {
        let attributes =
            |name: &'static str| self.0.iter().filter_map(move |line| line.strip_prefix(name)?.split_once(' '));
        let codecs = attributes("a=rtpmap:").filter(|(_, map)| map.split('/').next().is_some_and(&is_removed));
        let codecs: Vec<&str> = codecs.map(|(format, _)| format).collect();
        let repairs = attributes("a=fmtp:")
            .filter(|(_, parameters)| parameters.strip_prefix("apt=").is_some_and(|format| codecs.contains(&format)));
        let removed: Vec<String> =
            repairs.map(|(format, _)| format).chain(codecs.iter().copied()).map(str::to_owned).collect();
        let is_kept = |format: &str| removed.iter().all(|one| one != format);
        self.0.retain(|line| {
            let rest = ["a=rtpmap:", "a=fmtp:", "a=rtcp-fb:"].into_iter().find_map(|name| line.strip_prefix(name));
            rest.and_then(|rest| rest.split(' ').next()).is_none_or(is_kept)
        });
        let Some(first) = self.0.first_mut() else { return };
        // The formats follow the kind, the port and the protocol.
        let words = first.split(' ').enumerate().filter(|(at, word)| *at < 3 || is_kept(word));
        *first = words.map(|(_, word)| word).collect::<Vec<_>>().join(" ");
    }

    /// Turns one of Opus's parameters on or off (RFC 7587 §6.1). They are all off by default.
    pub(super) fn set_opus_flag(&mut self, name: &str, is_on: bool) {
        let mut maps = self.0.iter().filter_map(|line| line.strip_prefix("a=rtpmap:")?.split_once(' '));
        let Some((format, _)) = maps.find(|(_, codec)| codec.starts_with("opus/")) else { return };
        let (prefix, flag) = (format!("a=fmtp:{format} "), format!("{name}=1"));
        for line in &mut self.0 {
            let Some(parameters) = line.strip_prefix(&prefix) else { continue };
            let others = parameters.split(';').filter(|one| one.split('=').next() != Some(name));
            let parameters: Vec<&str> = others.chain(is_on.then_some(flag.as_str())).collect();
            *line = format!("{prefix}{}", parameters.join(";"));
        }
    }

    /// Names the participant and the track that a section carries, by their sids. Clients read both from the `msid`.
    pub(super) fn set_track(&mut self, sids: Option<(String, String)>) {
        self.0.retain(|line| !(line.starts_with("a=msid:") || line.starts_with("a=ssrc:") && line.contains(" msid:")));
        let Some((participant, track)) = sids else { return };
        // Pion gives an SSRC the name that precedes it.
        let at = self.0.iter().position(|line| line.starts_with("a=ssrc")).unwrap_or(self.0.len());
        self.0.insert(at, format!("a=msid:{participant}|{track} {track}"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rewritten(lines: &[&str], change: impl FnMut(&mut Section)) -> Vec<String> {
        Description::parse(&lines.join("\r\n")).rewrite(change).lines().map(str::to_owned).collect()
    }

    #[test]
    fn layers_are_listed_smallest_first() {
        let lines = rewritten(&["v=0", "m=video 9 RTP 96", "a=simulcast:send f;~h;q"], Section::order_layers);
        assert_eq!(lines[2], "a=simulcast:send q;~h;f");
    }

    #[test]
    fn the_requested_codec_comes_first() {
        let answer = ["v=0", "m=video 9 RTP 96 97 108", "a=rtpmap:96 VP8/90000", "a=rtpmap:108 H264/90000"];
        assert_eq!(rewritten(&answer, |section| section.prefer("h264"))[1], "m=video 9 RTP 108 96 97");
        assert_eq!(rewritten(&answer, |section| section.prefer("av1")), answer);
    }

    #[test]
    fn an_offer_keeps_only_the_layers_that_it_sends() {
        let offer = ["m=video 9 RTP 96", "a=rid:q recv", "a=simulcast:recv q", "a=rid:q send", "a=simulcast:send q"];
        assert_eq!(rewritten(&offer, Section::remove_received_layers)[1..], offer[3..]);
    }

    #[test]
    fn a_codec_is_removed_with_its_retransmissions() {
        let vp8 = ["a=rtpmap:96 VP8/90000", "a=rtcp-fb:96 nack", "a=rtpmap:97 rtx/90000", "a=fmtp:97 apt=96"];
        let h264 = ["a=rtpmap:9 H264/90000", "a=rtcp-fb:9 nack", "a=rtpmap:10 rtx/90000", "a=fmtp:10 apt=9"];
        let answer = [&["m=video 9 RTP 9 10 96 97"][..], &h264, &vp8].concat();
        let lines = rewritten(&answer, |section| section.remove_codecs(|codec| codec == "H264"));
        assert_eq!(lines[0], "m=video 9 RTP 96 97");
        assert_eq!(lines[1..], vp8);
    }

    #[test]
    fn only_the_named_parameter_of_opus_changes() {
        let answer = [
            "m=audio 9 RTP 111 63",
            "a=rtpmap:111 opus/48000/2",
            "a=fmtp:111 usedtx=1;sprop-stereo=1;stereo=0",
            "a=fmtp:63 111/111",
        ];
        let lines = rewritten(&answer, |section| {
            section.set_opus_flag("usedtx", false);
            section.set_opus_flag("stereo", true);
        });
        assert_eq!(lines[2..], ["a=fmtp:111 sprop-stereo=1;stereo=1", "a=fmtp:63 111/111"]);
    }

    #[test]
    fn a_section_names_only_its_own_track_before_its_ssrcs() {
        let answer = ["v=0", "m=audio 9 RTP 111", "a=msid:slot0 1", "a=ssrc:7 cname:c", "a=ssrc:7 msid:slot0 1"];
        let named = rewritten(&answer, |section| section.set_track(Some(("PA_1".to_owned(), "TR_2".to_owned()))));
        assert_eq!(named[2..], ["a=msid:PA_1|TR_2 TR_2", "a=ssrc:7 cname:c"]);
        assert_eq!(rewritten(&answer, |section| section.set_track(None))[2..], ["a=ssrc:7 cname:c"]);
    }
}
