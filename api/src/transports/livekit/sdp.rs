//! Reads and rewrites the few SDP attributes in which LiveKit's clients differ from Plenary's.

use plenary_directory::model::MediaKind;

const DIRECTIONS: [&str; 4] = ["a=sendrecv", "a=sendonly", "a=recvonly", "a=inactive"];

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

    pub(super) fn mids(&self) -> impl Iterator<Item = &str> {
        self.0.iter().skip(1).map(Section::mid)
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

    pub(super) fn deactivate(&mut self) {
        let directions = self.0.iter_mut().filter(|line| DIRECTIONS.contains(&line.as_str()));
        directions.for_each(|line| "a=inactive".clone_into(line));
    }

    /// Lists the simulcast layers smallest first, as the media workers expect. The native SDKs start with the largest.
    pub(super) fn order_layers(&mut self) {
        const SIMULCAST: &str = "a=simulcast:send ";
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
        self.0.extend(sids.map(|(participant, track)| format!("a=msid:{participant}|{track} {track}")));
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
    fn a_section_names_only_its_own_track() {
        let answer = ["v=0", "m=audio 9 RTP 111", "a=msid:slot0 1", "a=ssrc:7 cname:c", "a=ssrc:7 msid:slot0 1"];
        let named = rewritten(&answer, |section| section.set_track(Some(("PA_1".to_owned(), "TR_2".to_owned()))));
        assert_eq!(named[2..], ["a=ssrc:7 cname:c", "a=msid:PA_1|TR_2 TR_2"]);
        assert_eq!(rewritten(&answer, |section| section.set_track(None))[2..], ["a=ssrc:7 cname:c"]);
    }
}
