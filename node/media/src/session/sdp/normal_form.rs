//! Normalises SDP offers of different clients to the form that str0m accepts, and adapts the answers accordingly.
//!
//! Clients describe the same thing in different ways: an m-line that shares the transport of another one has port 0
//! (`bundle-only`) or port 9, a BUNDLE group contains mids that do not exist, directions are omitted, and H.264 has the
//! profile that the encoder uses. str0m accepts one variant of each, and one profile. The differences are rewritten
//! before str0m parses the offer. Where the answer has to repeat values of the offer (protocol and format parameters),
//! the original ones are restored.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt::Write as _;

use super::h264;

/// A normalised offer.
#[derive(Debug)]
pub(crate) struct Offer {
    pub(crate) text: String,
    lines: Vec<Line>,
    /// Whether the client uses BUNDLE. If it does not, the answer must not either (RFC 9143 §7.3.1).
    bundles: bool,
}

/// The parts of an m-line that its answer has to repeat from the original offer.
#[derive(Debug, Default)]
struct Line {
    protocol: String,
    /// The payload types whose parameters were rewritten, with the parameters that the answer repeats.
    parameters: Vec<(String, String)>,
}

/// What an m-line is used for, as the client declares it alongside the offer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    Publish,
    Receive,
    Other,
}

/// The maximum number of payload types, since a payload type has seven bits (RFC 3550 §5.1).
const MAX_FORMATS: usize = 128;
const PROTOCOL: &str = "UDP/TLS/RTP/SAVPF";
const DIRECTIONS: [&str; 4] = ["sendrecv", "sendonly", "recvonly", "inactive"];

/// The session part of a description, or the part of one m-line.
struct Section<'a>(Vec<&'a str>);

impl<'a> Section<'a> {
    fn attributes(&self) -> impl Iterator<Item = &'a str> + '_ {
        self.0.iter().filter_map(|line| line.strip_prefix("a="))
    }

    fn value(&self, name: &str) -> Option<&'a str> {
        self.attributes().find_map(|attribute| attribute.strip_prefix(name)?.strip_prefix(':')).map(str::trim)
    }

    fn direction(&self) -> Option<&'a str> {
        self.attributes().filter(|attribute| DIRECTIONS.contains(attribute)).last()
    }
}

fn sections(sdp: &str) -> Vec<Section<'_>> {
    let mut found = vec![Section(Vec::new())];
    for line in sdp.lines().map(str::trim_end).filter(|line| !line.is_empty()) {
        if line.starts_with("m=") {
            found.push(Section(Vec::new()));
        }
        found.last_mut().expect("there is a first").0.push(line);
    }
    found
}

/// Normalises an offer. `purpose` is called with each mid.
///
/// # Errors
///
/// When the offer has too many m-lines, or needs several transports.
pub(crate) fn offer(sdp: &str, max_lines: usize, purpose: impl Fn(&str) -> Purpose) -> Result<Offer, String> {
    let mut sections = sections(sdp.trim_start_matches('\u{feff}')).into_iter();
    let session = sections.next().expect("there is a first");
    let media: Vec<Section<'_>> = sections.collect();
    if media.len() > max_lines {
        return Err(format!("at most {max_lines} m-lines are supported"));
    }
    let groups = session.attributes().filter_map(|attribute| attribute.strip_prefix("group:BUNDLE"));
    let grouped: Vec<&str> = groups.flat_map(str::split_ascii_whitespace).collect();
    let bundles = session.attributes().any(|attribute| attribute.starts_with("group:BUNDLE"));

    let (mut body, mut mids, mut lines) = (String::with_capacity(sdp.len() + 64), String::new(), Vec::new());
    let mut transports: Vec<&str> = Vec::new();
    for section in &media {
        let mid = section.value("mid").unwrap_or_default();
        let (line, used) = write_line(&mut body, section, &session, grouped.contains(&mid), purpose(mid));
        if used {
            let _ = write!(mids, " {mid}");
            transports.extend(section.value("ice-ufrag"));
        }
        lines.push(line);
    }
    if !bundles && transports.iter().any(|ufrag| *ufrag != transports[0]) {
        return Err("its m-lines use separate transports; offer them in one BUNDLE group (RFC 9143)".to_owned());
    }

    let mut text = String::with_capacity(body.len() + 512);
    let kept =
        |line: &&str| line.strip_prefix("a=").is_none_or(|it| !it.starts_with("group:") && !DIRECTIONS.contains(&it));
    session.0.iter().copied().filter(kept).for_each(|line| push(&mut text, line));
    push(&mut text, &format!("a=group:BUNDLE{mids}"));
    text.push_str(&body);
    Ok(Offer { text, lines, bundles })
}

fn push(text: &mut String, line: &str) {
    text.push_str(line);
    text.push_str("\r\n");
}

/// Rewrites an m-line with its attributes. Also returns whether the m-line is in use.
fn write_line(
    body: &mut String,
    section: &Section<'_>,
    session: &Section<'_>,
    grouped: bool,
    purpose: Purpose,
) -> (Line, bool) {
    let mut words = section.0[0]["m=".len()..].split_ascii_whitespace();
    let [kind, port, protocol] = [(); 3].map(|()| words.next().unwrap_or_default());
    let is_media = matches!(kind, "audio" | "video");
    // RFC 9143 §6: port 0 means that an m-line is not used, unless it is bundled with another one.
    let used = port != "0" || grouped || section.attributes().any(|attribute| attribute == "bundle-only");
    let formats: Vec<&str> = words.take(MAX_FORMATS).collect();
    let choice = if kind == "video" { choose(section, &formats) } else { Choice::default() };

    // RFC 8829 §5.1.2: all of these protocol names mean DTLS-SRTP when there is a fingerprint.
    let spoken = if is_media { PROTOCOL } else { protocol };
    let port = if used { "9" } else { "0" };
    push(body, &format!("m={kind} {port} {spoken} {}", formats.join(" ")));
    let direction = section.direction().or_else(|| session.direction()).unwrap_or(DIRECTIONS[0]);
    let direction = match (direction, purpose) {
        ("sendrecv", Purpose::Publish) => "sendonly",
        ("sendrecv", Purpose::Receive) => "recvonly",
        (other, _) => other,
    };
    // The direction goes among the first attributes, because str0m ignores everything after a line that it can't parse.
    let mut direction = is_media.then(|| format!("a={direction}"));
    for line in &section.0[1..] {
        let attribute = line.strip_prefix("a=").unwrap_or_default();
        if !attribute.is_empty()
            && let Some(direction) = direction.take()
        {
            push(body, &direction);
        }
        let dropped = attribute == "bundle-only" || is_media && DIRECTIONS.contains(&attribute);
        if !dropped && let Some(line) = choice.rewrite(line) {
            push(body, &line);
        }
    }
    choice.added.iter().for_each(|line| push(body, line));
    direction.iter().for_each(|direction| push(body, direction));
    (Line { protocol: protocol.to_owned(), parameters: choice.repeated }, used)
}

/// How the format parameters of an m-line are rewritten.
#[derive(Debug, Default)]
struct Choice {
    /// The payload types whose parameters are removed.
    removed: Vec<String>,
    added: Vec<String>,
    repeated: Vec<(String, String)>,
}

impl Choice {
    fn rewrite<'a>(&self, line: &'a str) -> Option<Cow<'a, str>> {
        // RFC 7587 §7: Opus always has two channels in SDP, which some clients omit.
        if line.starts_with("a=rtpmap:") && line.to_ascii_lowercase().ends_with(" opus/48000") {
            return Some(Cow::Owned(format!("{line}/2")));
        }
        let format = line.strip_prefix("a=fmtp:").and_then(|rest| rest.split_ascii_whitespace().next());
        let left_out = format.is_some_and(|format| self.removed.iter().any(|removed| removed == format));
        (!left_out).then_some(Cow::Borrowed(line))
    }
}

/// Selects the H.264 format to use, and removes AV1 and VP8 parameters that do not limit what can be decoded.
fn choose(section: &Section<'_>, formats: &[&str]) -> Choice {
    let split = |name: &str| {
        let attributes = section.attributes().filter_map(|attribute| attribute.strip_prefix(name)?.split_once(' '));
        attributes.filter(|(format, _)| formats.contains(format)).collect::<Vec<_>>()
    };
    let mut parameters: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (format, given) in split("fmtp:") {
        parameters.entry(format).or_default().push(given.trim());
    }
    let codecs: BTreeMap<&str, &str> = split("rtpmap:").into_iter().rev().collect();
    let mut choice = Choice::default();
    let mut h264: Option<(h264::Fitness, &str, String)> = None;
    for (format, codec) in formats.iter().filter_map(|format| codecs.get_key_value(format)) {
        let given = parameters.remove(format).unwrap_or_default().join(";");
        let codec = codec.trim().split('/').next().unwrap_or_default();
        match codec.to_ascii_uppercase().as_str() {
            "H264" => {
                choice.removed.push((*format).to_owned());
                let fitness = h264::fitness(&given);
                if let Some(fitness) = fitness.filter(|new| h264.as_ref().is_none_or(|(best, ..)| new < best)) {
                    h264 = Some((fitness, format, h264::repeated(&given)));
                }
            }
            "AV1" if is_main(&given) => {
                choice.removed.push((*format).to_owned());
                choice.repeated.push(((*format).to_owned(), given));
            }
            "VP8" => choice.removed.push((*format).to_owned()),
            _ => {}
        }
    }
    if let Some((_, format, repeated)) = h264 {
        choice.added.push(format!("a=fmtp:{format} {}", h264::NEGOTIATED));
        choice.repeated.push((format.to_owned(), repeated));
    }
    choice
}

/// AV1 RTP payload format, §7.2: the main profile is 0, which is also the default.
fn is_main(parameters: &str) -> bool {
    parameters.split(';').filter_map(|one| one.trim().strip_prefix("profile=")).all(|profile| profile.trim() == "0")
}

impl Offer {
    /// Restores the values of the original offer in an answer.
    pub(crate) fn answer(&self, answer: &str) -> String {
        let mut sections = sections(answer).into_iter();
        let mut text = String::with_capacity(answer.len() + 256);
        let session = sections.next().expect("there is a first");
        let kept = |line: &&&str| self.bundles || !line.starts_with("a=group:BUNDLE");
        session.0.iter().filter(kept).for_each(|line| push(&mut text, line));
        for (section, line) in sections.zip(&self.lines) {
            let mut words = section.0[0].splitn(4, ' ');
            let [kind, port, _, formats] = [(); 4].map(|()| words.next().unwrap_or_default());
            push(&mut text, &format!("{kind} {port} {} {formats}", line.protocol));
            let mine = |(format, _): &&(String, String)| formats.split(' ').any(|one| one == format);
            let repeated: Vec<&(String, String)> = line.parameters.iter().filter(mine).collect();
            for attribute in &section.0[1..] {
                let format = attribute.strip_prefix("a=fmtp:").and_then(|rest| rest.split(' ').next());
                if format.is_none_or(|format| repeated.iter().all(|(other, _)| other != format)) {
                    push(&mut text, attribute);
                }
            }
            for (format, parameters) in repeated.iter().filter(|(_, parameters)| !parameters.is_empty()) {
                push(&mut text, &format!("a=fmtp:{format} {parameters}"));
            }
        }
        text
    }
}
