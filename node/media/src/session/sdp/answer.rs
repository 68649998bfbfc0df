//! Edits the SDP answer that str0m writes, where m-lines must differ. str0m has one set of header extensions for all
//! m-lines, and supports Opus parameters (RFC 7587 §6.1) neither together with RFC 2198 nor per m-line.

use str0m::rtp::Extension;

/// The last of the Opus parameters that str0m writes.
const OWN: &str = "useinbandfec=1";

/// Completes the answer to an offer. Both have the same m-lines in the same order.
///
/// `usedtx` asks the publisher to send almost nothing during silence: in a large meeting, most open microphones are
/// silent. `stereo` is a preference for receiving, and `sprop-stereo` describes the sent audio. Packets are forwarded
/// unchanged, so the answer mirrors the offer: its `stereo` follows the client's `sprop-stereo`, and vice versa.
pub(crate) fn complete(answer: &str, offer: &str) -> String {
    let mut completed = String::with_capacity(answer.len() + 256);
    let mut offered = sections(offer);
    for section in sections(answer) {
        let offered = offered.next().unwrap_or_default();
        let mut parameters = format!("{OWN};usedtx=1");
        for (theirs, ours) in [("sprop-stereo=1", ";stereo=1"), ("stereo=1", ";sprop-stereo=1")] {
            if has(offered, theirs) {
                parameters.push_str(ours);
            }
        }
        // RFC 7714 §8.4: the SSRC and the sequence number make up the AES-GCM nonce, so a packet that is resent with
        // both must not change. libwebrtc would give it a new transport-wide sequence number. `a=rtcp-fb` stays, since
        // libwebrtc expects the same type of feedback on all m-lines.
        let resends_in_place = is_published(section) && !(has_rtx(section) && has_rtx(offered));
        let section = section.replace(OWN, &parameters);
        let lines = section.split_inclusive('\n');
        completed.extend(lines.filter(|line| !(resends_in_place && enables_transport_sequence(line))));
    }
    completed
}

/// Whether the client sends on this m-line of an answer.
fn is_published(section: &str) -> bool {
    section.lines().any(|line| matches!(line, "a=recvonly" | "a=sendrecv"))
}

fn has_rtx(section: &str) -> bool {
    section.lines().any(|line| line.starts_with("a=rtpmap:") && line.to_ascii_lowercase().contains(" rtx/"))
}

fn enables_transport_sequence(line: &str) -> bool {
    line.starts_with("a=extmap:") && line.contains(Extension::TransportSequenceNumber.as_uri())
}

/// Splits a description into its session part and one part per m-line.
fn sections(sdp: &str) -> impl Iterator<Item = &str> {
    let mut rest = Some(sdp);
    std::iter::from_fn(move || {
        let section = rest?;
        let end = section.find("\nm=").map(|at| at + 1);
        rest = end.map(|end| &section[end..]);
        Some(end.map_or(section, |end| &section[..end]))
    })
}

fn has(section: &str, parameter: &str) -> bool {
    let formats = section.lines().filter_map(|line| line.strip_prefix("a=fmtp:")?.split_once(' '));
    formats.flat_map(|(_, parameters)| parameters.split(';')).any(|one| one.trim() == parameter)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_m_line_is_answered_separately() {
        let lines = |parameters: [&str; 4]| {
            let line = |parameters| format!("m=audio 9 UDP/TLS/RTP/SAVPF 111\r\na=fmtp:111 {parameters}\r\n");
            format!("v=0\r\n{}", parameters.map(line).concat())
        };
        let offer =
            lines(["minptime=10", "minptime=10;sprop-stereo=1", "stereo=1; minptime=10", "stereo=1;sprop-stereo=1"]);
        let answer = lines(["minptime=10;useinbandfec=1"; 4]);
        let [mono, sends, receives, both] = ["", ";stereo=1", ";sprop-stereo=1", ";stereo=1;sprop-stereo=1"]
            .map(|stereo| format!("minptime=10;useinbandfec=1;usedtx=1{stereo}"));
        assert_eq!(complete(&answer, &offer), lines([&mono, &sends, &receives, &both]));
    }
}
