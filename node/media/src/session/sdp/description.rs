//! Parses and changes the parts of an SDP offer that str0m does not handle.
//!
//! str0m does not expose its parsed description. This module therefore reads the mid, kind and direction of each
//! m-line, to check them against the client's declarations. It also adds stream ids; see [`with_stream_ids`].

use plenary_model::MediaKind;

/// The maximum length of a mid. str0m stores 16 bytes, and replaces everything but letters and digits.
const MAX_MID: usize = 16;

/// The maximum length of a RID, which str0m stores in 8 bytes.
const MAX_RID: usize = 8;

/// The direction of an m-line (RFC 3264 §5.1), from the client's point of view.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Direction {
    Send,
    Receive,
    Both,
    Inactive,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct MediaLine {
    pub(crate) mid: String,
    /// The media kind; `None` for a data channel.
    pub(crate) kind: Option<MediaKind>,
    pub(crate) direction: Direction,
    /// Whether the m-line is rejected, which port 0 indicates (RFC 8829 §5.2.2).
    pub(crate) rejected: bool,
    /// The RIDs of the simulcast layers that the client offers to send, in its order; empty without simulcast.
    pub(crate) rids: Vec<String>,
    /// The range of text lines that belong to the m-line.
    lines: std::ops::Range<usize>,
}

/// Whether str0m can represent this mid.
pub(crate) fn is_plain(mid: &str) -> bool {
    !mid.is_empty() && mid.len() <= MAX_MID && mid.bytes().all(|byte| byte.is_ascii_alphanumeric())
}

/// Whether str0m can represent these RIDs, and they are unique.
pub(crate) fn are_rids(rids: &[String]) -> bool {
    let plain = |rid: &String| rid.len() <= MAX_RID && is_plain(rid);
    rids.iter().all(plain) && (1..rids.len()).all(|at| !rids[..at].contains(&rids[at]))
}

/// Parses all m-lines, in order.
///
/// # Errors
///
/// When an m-line can't be used. The text describes the first problem.
pub(crate) fn media_lines(sdp: &str) -> Result<Vec<MediaLine>, String> {
    let mut found: Vec<MediaLine> = Vec::new();
    for (number, line) in sdp.lines().enumerate() {
        if let Some(rest) = line.strip_prefix("m=") {
            found.push(open(rest, number));
        } else if let Some(current) = found.last_mut() {
            current.lines.end = number + 1;
            read_attribute(current, line);
        }
    }
    for (number, line) in found.iter().enumerate() {
        if !is_plain(&line.mid) {
            return Err(format!("m-line {number} needs a mid of 1 to {MAX_MID} letters and digits"));
        }
        if found.iter().take(number).any(|other| other.mid == line.mid) {
            return Err(format!("mid {} names two m-lines", line.mid));
        }
    }
    if found.is_empty() { Err("it has no m-line".to_owned()) } else { Ok(found) }
}

fn open(rest: &str, number: usize) -> MediaLine {
    let mut words = rest.split_ascii_whitespace();
    let kind = match words.next() {
        Some("audio") => Some(MediaKind::Audio),
        Some("video") => Some(MediaKind::Video),
        Some(_) | None => None,
    };
    MediaLine {
        mid: String::new(),
        kind,
        direction: Direction::Both,
        rejected: words.next() == Some("0"),
        rids: Vec::new(),
        lines: number..number + 1,
    }
}

fn read_attribute(current: &mut MediaLine, line: &str) {
    let Some(attribute) = line.trim_end().strip_prefix("a=") else { return };
    if let Some(mid) = attribute.strip_prefix("mid:") {
        mid.clone_into(&mut current.mid);
        return;
    }
    if let Some(simulcast) = attribute.strip_prefix("simulcast:") {
        current.rids = sent_layers(simulcast);
        return;
    }
    current.direction = match attribute {
        "sendonly" => Direction::Send,
        "recvonly" => Direction::Receive,
        "sendrecv" => Direction::Both,
        "inactive" => Direction::Inactive,
        _ => return,
    };
}

/// Gives audio slot i and video slot i the same stream id, so that the receiver plays them in sync. For this, an
/// `a=msid` line is added to each slot's m-line in the offer, and str0m repeats it in its answer.
pub(crate) fn with_stream_ids(sdp: &str, lines: &[MediaLine], slots: &[String]) -> String {
    let mut insertions = Vec::new();
    let mut numbers = [0_usize; 2];
    for slot in slots {
        let Some(line) = lines.iter().find(|line| line.mid == *slot) else { continue };
        let number = match line.kind {
            Some(MediaKind::Audio) => &mut numbers[0],
            Some(MediaKind::Video) => &mut numbers[1],
            None => continue,
        };
        insertions.push((line.lines.clone(), format!("a=msid:slot{number} {slot}")));
        *number += 1;
    }
    let mut text = String::with_capacity(sdp.len() + insertions.len() * 32);
    for (number, line) in sdp.lines().enumerate() {
        let slot = insertions.iter().find(|(lines, _)| lines.contains(&number));
        if slot.is_none() || !line.starts_with("a=msid:") {
            text.push_str(line.trim_end());
            text.push_str("\r\n");
        }
        if let Some((lines, msid)) = slot
            && number + 1 == lines.end
        {
            text.push_str(msid);
            text.push_str("\r\n");
        }
    }
    text
}

/// RFC 8853 §5.1: `send`, then layers separated by semicolons. A layer may have alternatives separated by commas, the
/// preferred one first. A leading tilde marks a paused layer.
fn sent_layers(simulcast: &str) -> Vec<String> {
    let mut words = simulcast.split_ascii_whitespace();
    let layers = words.find(|word| *word == "send").and_then(|_| words.next()).unwrap_or_default();
    let first = |layer: &str| layer.split(',').next().unwrap_or_default().trim_start_matches('~').to_owned();
    layers.split(';').map(first).filter(|rid| !rid.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const SDP: &str = "v=0\r\no=- 1 1 IN IP4 0.0.0.0\r\ns=-\r\nt=0 0\r\n\
        m=audio 9 UDP/TLS/RTP/SAVPF 111\r\na=mid:0\r\na=sendonly\r\n\
        m=audio 9 UDP/TLS/RTP/SAVPF 111\r\na=mid:1\r\na=recvonly\r\n\
        m=video 9 UDP/TLS/RTP/SAVPF 96\r\na=mid:v1\r\na=recvonly\r\na=rtcp-mux\r\n\
        m=video 0 UDP/TLS/RTP/SAVPF 96\r\na=mid:2\r\na=inactive\r\n";

    #[test]
    fn m_lines_are_parsed() {
        let lines = media_lines(SDP).unwrap();
        let seen: Vec<_> = lines.iter().map(|line| (line.mid.as_str(), line.kind, line.direction)).collect();
        assert_eq!(
            seen,
            [
                ("0", Some(MediaKind::Audio), Direction::Send),
                ("1", Some(MediaKind::Audio), Direction::Receive),
                ("v1", Some(MediaKind::Video), Direction::Receive),
                ("2", Some(MediaKind::Video), Direction::Inactive),
            ]
        );
        assert!(lines[3].rejected && !lines[2].rejected);
    }

    #[test]
    fn an_audio_and_a_video_slot_share_a_stream() {
        let lines = media_lines(SDP).unwrap();
        let text = with_stream_ids(SDP, &lines, &["1".to_owned(), "v1".to_owned(), "2".to_owned()]);
        assert!(text.contains("a=recvonly\r\na=msid:slot0 1\r\nm=video"), "{text}");
        assert!(text.contains("a=rtcp-mux\r\na=msid:slot0 v1\r\nm=video"), "{text}");
        assert!(text.ends_with("a=inactive\r\na=msid:slot1 2\r\n"), "{text}");
        let again = with_stream_ids(&text, &media_lines(&text).unwrap(), &["1".to_owned()]);
        assert_eq!(again.matches("a=msid:slot0 1").count(), 1);
    }

    #[test]
    fn simulcast_layers_keep_their_order() {
        let rids = |attribute: &str| {
            let offered = SDP.replace("a=mid:v1\r\n", &format!("a=mid:v1\r\na=simulcast:{attribute}\r\n"));
            media_lines(&offered).unwrap().swap_remove(2).rids
        };
        assert_eq!(rids("send l;m;h"), ["l", "m", "h"]);
        assert_eq!(rids("recv x send 1,2;~3 "), ["1", "3"]);
        assert!(rids("recv a;b").is_empty());
        assert!(rids("send").is_empty());
    }

    #[test]
    fn rids_are_alphanumeric_and_unique() {
        let fit = |rids: &[&str]| are_rids(&rids.iter().map(|rid| (*rid).to_owned()).collect::<Vec<_>>());
        assert!(fit(&[]) && fit(&["l", "m", "h"]));
        assert!(!fit(&["a", "b", "a"]) && !fit(&["high-res"]) && !fit(&["resolution"]));
    }

    #[test]
    fn mids_are_required_unique_and_alphanumeric() {
        assert!(media_lines("v=0\r\n").is_err());
        assert!(media_lines("m=audio 9 X 1\r\n").is_err());
        assert!(media_lines("m=audio 9 X 1\r\na=mid:a b\r\n").is_err());
        assert!(media_lines("m=audio 9 X 1\r\na=mid:1\r\nm=audio 9 X 1\r\na=mid:1\r\n").is_err());
    }
}
