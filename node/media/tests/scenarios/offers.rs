//! SDP offers from real clients, reduced to their quirks. Every m-line in use must be accepted, with a format that the
//! client offered and the matching direction.

use std::net::SocketAddr;
use std::time::{Instant, SystemTime};

use plenary_media::io::{Command, HostCandidate, Input, OfferError, Output, SessionEvent, Settings};
use plenary_media::{Sfu, generate_certificate};
use plenary_model::{ControlRequest, NodeId, ParticipantId, RoomId, SessionId, SessionOptions, Source};
use uuid::Uuid;

use crate::common::secs;

const TRANSPORT: &str = "a=ice-ufrag:4ZcD\na=ice-pwd:2/1muCWoOi3uLifh0NuRHlkA\n\
    a=fingerprint:sha-256 4A:AD:B9:B1:3F:82:18:3B:54:02:12:DF:3E:5D:49:6B:19:E5:7C:AB:3E:5D:49:6B:19:E5:7C:AB:4A:AD:B9:B1\n\
    a=setup:actpass\n";

/// Builds a session description with these m-lines; `group` is the content of its BUNDLE group, if there is one.
fn describe(group: Option<&str>, session: &str, lines: &[&str]) -> String {
    let group = group.map_or_else(String::new, |mids| format!("a=group:BUNDLE {mids}\n"));
    let lines = lines.iter().map(|line| line.trim_start().replace("TRANSPORT\n", TRANSPORT));
    format!(
        "v=0\no=- 4858251974351650128 2 IN IP4 127.0.0.1\ns=-\nt=0 0\n{group}{session}{}",
        lines.collect::<String>()
    )
}

/// Returns a node's answer to an offer with these `tracks` and `slots`.
fn answer(sdp: &str, tracks: &[&str], slots: &[&str]) -> Result<String, OfferError> {
    answer_in(&mut open_session(), sdp, tracks, slots)
}

const SESSION: SessionId = SessionId::from_uuid(Uuid::nil());

/// A worker with one session, and its time.
fn open_session() -> (Sfu, Instant) {
    let settings = Settings {
        node: NodeId::new(1),
        worker: 0,
        workers: 1,
        host_candidates: vec![HostCandidate::Udp(SocketAddr::from(([127, 0, 0, 1], 4520)))],
        loudest: 3,
        max_video_height: 2_160,
        linger: secs(1),
        seed: 1,
        time: SystemTime::UNIX_EPOCH,
    };
    #[expect(clippy::disallowed_methods, reason = "an Instant can't be made otherwise")]
    let now = Instant::now();
    let mut sfu = Sfu::new(now, settings, generate_certificate());
    let session = SESSION;
    let (participant, room) = (ParticipantId::from_uuid(Uuid::nil()), RoomId::from_uuid(Uuid::nil()));
    sfu.handle_input(now, Input::Command(Command::OpenSession { session, participant, room, view_only: false }))
        .unwrap();
    (sfu, now)
}

fn answer_in(worker: &mut (Sfu, Instant), sdp: &str, tracks: &[&str], slots: &[&str]) -> Result<String, OfferError> {
    let (sfu, now, session) = (&mut worker.0, worker.1, SESSION);
    let mut unused = vec![Source::Screen, Source::Camera, Source::ScreenAudio, Source::Microphone];
    let kind = |mid: &str| {
        let at = sdp.find(&format!("a=mid:{mid}\n")).or_else(|| sdp.find(&format!("a=mid:{mid}\r"))).unwrap();
        sdp[..at].rfind("m=video").unwrap_or(0) > sdp[..at].rfind("m=audio").unwrap_or(0)
    };
    let tracks = tracks.iter().map(|mid| {
        let at =
            unused.iter().rposition(|source| matches!(*source, Source::Screen | Source::Camera) == kind(mid)).unwrap();
        ((*mid).to_owned(), unused.remove(at))
    });
    let (tracks, slots) = (tracks.collect(), slots.iter().map(|mid| (*mid).to_owned()).collect());
    let sdp = sdp.to_owned();
    sfu.handle_input(now, Input::Command(Command::Offer { session, request: 1, sdp, tracks, slots })).unwrap();
    loop {
        match sfu.poll_output().expect("offers are answered") {
            Output::Session { event: SessionEvent::Answer { result, .. }, .. } => return result,
            Output::Session { .. } | Output::Transmit { .. } | Output::Relay { .. } | Output::Tap { .. } => {}
        }
    }
}

/// The media kind, port, protocol, first format and direction of each m-line.
fn lines(sdp: &str) -> Vec<(String, String, String, String, String)> {
    let sections = sdp.split("\r\nm=").skip(1).map(|section| {
        let mut words = section.lines().next().unwrap().split(' ').map(str::to_owned);
        let mut next = || words.next().unwrap_or_default();
        let directions = ["sendrecv", "sendonly", "recvonly", "inactive"];
        let direction = directions.iter().find(|one| section.contains(&format!("\r\na={one}")));
        (next(), next(), next(), next(), direction.copied().unwrap_or_default().to_owned())
    });
    sections.collect()
}

fn line(kind: &str, format: &str, direction: &str) -> (String, String, String, String, String) {
    let [kind, format, direction] = [kind, format, direction].map(str::to_owned);
    (kind, "9".to_owned(), "UDP/TLS/RTP/SAVPF".to_owned(), format, direction)
}

#[test]
fn firefox_bundles_all_but_the_first_on_port_0() {
    let microphone = "m=audio 9 UDP/TLS/RTP/SAVPF 109 9 0 8 101\nc=IN IP4 0.0.0.0\na=sendonly\n\
        a=extmap:1 urn:ietf:params:rtp-hdrext:ssrc-audio-level\n\
        a=extmap:2/recvonly urn:ietf:params:rtp-hdrext:csrc-audio-level\n\
        a=extmap:3 urn:ietf:params:rtp-hdrext:sdes:mid\na=fmtp:109 maxplaybackrate=48000;stereo=1;useinbandfec=1\n\
        a=fmtp:101 0-15\nTRANSPORT\na=mid:0\na=msid:{1} {2}\na=rtcp-mux\na=rtpmap:109 opus/48000/2\na=rtpmap:9 G722/8000/1\n\
        a=rtpmap:0 PCMU/8000\na=rtpmap:8 PCMA/8000\na=rtpmap:101 telephone-event/8000/1\na=ssrc:2910 cname:{3}\n";
    let video = |mid: u8, direction: &str| {
        format!(
            "m=video 0 UDP/TLS/RTP/SAVPF 120 124 126 127 97 98\nc=IN IP4 0.0.0.0\na=bundle-only\na={direction}\n\
            a=fmtp:126 profile-level-id=42e01f;level-asymmetry-allowed=1;packetization-mode=1\n\
            a=fmtp:97 profile-level-id=42e01f;level-asymmetry-allowed=1\na=fmtp:120 max-fs=12288;max-fr=60\n\
            a=fmtp:124 apt=120\na=fmtp:127 apt=126\na=fmtp:98 apt=97\nTRANSPORT\na=mid:{mid}\na=rtcp-fb:120 nack\n\
            a=rtcp-fb:120 nack pli\na=rtcp-fb:120 ccm fir\na=rtcp-fb:120 goog-remb\na=rtcp-fb:120 transport-cc\na=rtcp-mux\n\
            a=rtcp-rsize\na=rtpmap:120 VP8/90000\na=rtpmap:124 rtx/90000\na=rtpmap:126 H264/90000\na=rtpmap:127 rtx/90000\n\
            a=rtpmap:97 H264/90000\na=rtpmap:98 rtx/90000\n"
        )
    };
    let session = "a=sendrecv\na=ice-options:trickle\na=msid-semantic:WMS *\n";
    let sdp = describe(Some("0 1 2"), session, &[microphone, &video(1, "sendonly"), &video(2, "recvonly")]);
    let answered = answer(&sdp, &["0", "1"], &["2"]).unwrap();
    let expected =
        [line("audio", "109", "recvonly"), line("video", "120", "recvonly"), line("video", "120", "sendonly")];
    assert_eq!(lines(&answered), expected, "{answered}");
    assert!(answered.contains("a=group:BUNDLE 0 1 2\r\n") && !answered.contains("bundle-only"), "{answered}");
}

/// The offer of a publisher with an audio and a video m-line, with these H.264 attributes.
fn encoder(group: &str, video: &str) -> String {
    let audio = "m=audio 9 UDP/TLS/RTP/SAVPF 111\nc=IN IP4 0.0.0.0\nTRANSPORT\na=mid:0\na=sendonly\na=rtcp-mux\n\
        a=rtpmap:111 opus/48000/2\na=ssrc:5 cname:x\n";
    let video = format!(
        "m=video 9 UDP/TLS/RTP/SAVPF 106\nc=IN IP4 0.0.0.0\nTRANSPORT\na=mid:1\na=sendonly\na=rtcp-mux\n\
        a=rtpmap:106 H264/90000\n{video}a=ssrc:6 cname:x\n"
    );
    describe(Some(group), "", &[audio, &video])
}

#[test]
fn every_h264_profile_of_browsers_is_accepted_as_offered() {
    for parameters in [
        "level-asymmetry-allowed=1;packetization-mode=1;profile-level-id=42e01f",
        "level-asymmetry-allowed=1;packetization-mode=1;profile-level-id=42001f",
        "packetization-mode=1;profile-level-id=4d001f",
        "level-asymmetry-allowed=1;packetization-mode=1;profile-level-id=64001f",
        "packetization-mode=1;profile-level-id=640c1f",
        "packetization-mode=1",
        "level-asymmetry-allowed=1;packetization-mode=0;profile-level-id=42e01f",
        "profile-level-id=420016",
    ] {
        let answered = answer(&encoder("0 1", &format!("a=fmtp:106 {parameters}\n")), &["0", "1"], &[]).unwrap();
        assert_eq!(lines(&answered)[1], line("video", "106", "recvonly"), "{parameters}: {answered}");
        assert!(answered.contains(&format!("a=fmtp:106 {parameters}\r\n")), "{parameters}: {answered}");
    }
    let answered = answer(&encoder("0 1", ""), &["0", "1"], &[]).unwrap();
    assert_eq!(lines(&answered)[1], line("video", "106", "recvonly"), "without parameters: {answered}");
    assert!(!answered.contains("a=fmtp:106"), "{answered}");
}

#[test]
fn unsupported_codecs_reject_only_their_m_line() {
    for video in ["a=fmtp:106 packetization-mode=1;profile-level-id=f4001f\n", "a=fmtp:106 packetization-mode=2\n"] {
        let answered = answer(&encoder("0 1", video), &["0", "1"], &[]).unwrap();
        let [audio, video] = &lines(&answered)[..] else { panic!("{answered}") };
        assert_eq!((audio.1.as_str(), video.1.as_str()), ("9", "0"), "{answered}");
    }
}

#[test]
fn a_bundle_group_may_be_missing_or_name_unknown_mids() {
    let video = "m=video 9 UDP/TLS/RTP/SAVPF 106\nc=IN IP4 0.0.0.0\nTRANSPORT\na=mid:1\na=sendonly\na=rtcp-mux\n\
        a=rtpmap:106 VP8/90000\n";
    for (group, expected) in [(Some("0 1"), true), (Some("1"), true), (None, false)] {
        let answered = answer(&describe(group, "", &[video]), &["1"], &[]).unwrap();
        assert_eq!(lines(&answered), [line("video", "106", "recvonly")], "{answered}");
        // RFC 9143 §7.3.1: the answer must not use BUNDLE if the offer does not.
        assert_eq!(answered.contains("a=group:BUNDLE 1\r\n"), expected, "{answered}");
    }
    let other = video.replace("mid:1", "mid:2").replace("TRANSPORT\n", &TRANSPORT.replace("4ZcD", "Other"));
    let refused = answer(&describe(None, "", &[video, &other]), &["1"], &["2"]);
    assert!(matches!(refused, Err(OfferError::Unsupported(_))), "all m-lines share one transport: {refused:?}");
}

#[test]
fn sendrecv_of_a_player_is_answered_with_sendonly() {
    let line_of = |kind: &str, mid: u8, codec: &str| {
        format!(
            "m={kind} 9 UDP/TLS/RTP/SAVPF 96\nc=IN IP4 0.0.0.0\nTRANSPORT\na=mid:{mid}\na=sendrecv\na=rtcp-mux\na=rtpmap:96 {codec}\n"
        )
    };
    let sdp = describe(
        Some("0 1"),
        "",
        &[&line_of("audio", 0, "OPUS/48000"), &line_of("video", 1, "vp8/90000").replace("96", "97")],
    );
    let answered = answer(&sdp, &[], &["0", "1"]).unwrap();
    assert_eq!(lines(&answered), [line("audio", "96", "sendonly"), line("video", "97", "sendonly")], "{answered}");
}

#[test]
fn default_directions_and_older_protocols_are_accepted() {
    let audio =
        "m=audio 9 RTP/SAVPF 111\nc=IN IP4 0.0.0.0\nTRANSPORT\na=mid:a\na=rtcp-mux\na=rtpmap:111 opus/48000/2\n";
    let mut expected = line("audio", "111", "recvonly");
    "RTP/SAVPF".clone_into(&mut expected.2);
    for session in ["", "a=sendonly\n"] {
        let answered = answer(&describe(Some("a"), session, &[audio]), &["a"], &[]).unwrap();
        assert_eq!(lines(&answered), [expected.clone()], "{answered}");
    }
}

#[test]
fn streams_that_are_resent_without_rtx_get_no_transport_wide_numbers() {
    const EXTENSION: &str = "a=extmap:3 http://www.ietf.org/id/draft-holmer-rmcat-transport-wide-cc-extensions-01";
    let media = |kind: &str, formats: &str, mid: u8, direction: &str, codecs: &str| {
        format!(
            "m={kind} 9 UDP/TLS/RTP/SAVPF {formats}\nc=IN IP4 0.0.0.0\nTRANSPORT\na=mid:{mid}\na={direction}\n\
            a=rtcp-mux\n{EXTENSION}\n{codecs}"
        )
    };
    let opus = "a=rtpmap:111 opus/48000/2\na=rtcp-fb:111 transport-cc\n";
    let vp8 = "a=rtpmap:96 VP8/90000\na=rtcp-fb:96 nack\na=rtcp-fb:96 transport-cc\n";
    let with_rtx = format!("{vp8}a=rtpmap:97 rtx/90000\na=fmtp:97 apt=96\n");
    for (formats, codecs, is_numbered) in [("96 97", with_rtx.as_str(), true), ("96", vp8, false)] {
        let offered = [
            media("audio", "111", 0, "sendonly", opus),
            media("video", formats, 1, "sendonly", codecs),
            media("audio", "111", 2, "recvonly", opus),
            media("video", formats, 3, "recvonly", codecs),
        ];
        let sdp = describe(Some("0 1 2 3"), "", &offered.each_ref().map(String::as_str));
        let answered = answer(&sdp, &["0", "1"], &["2", "3"]).unwrap();
        let sections: Vec<&str> = answered.split("\r\nm=").skip(1).collect();
        let numbered: Vec<bool> = sections.iter().map(|section| section.contains(EXTENSION)).collect();
        assert_eq!(numbered, [false, is_numbered, true, true], "{answered}");
        for feedback in ["a=rtcp-fb:111 nack", "a=rtcp-fb:111 transport-cc"] {
            assert!(sections[0].contains(feedback), "{answered}");
        }
    }
}

#[test]
fn a_rejected_m_line_stays_rejected() {
    let audio =
        "m=audio 9 UDP/TLS/RTP/SAVPF 111\nTRANSPORT\na=mid:0\na=sendonly\na=rtcp-mux\na=rtpmap:111 opus/48000/2\n";
    let video = "m=video 0 UDP/TLS/RTP/SAVPF 96\nTRANSPORT\na=mid:1\na=inactive\na=rtcp-mux\na=rtpmap:96 VP8/90000\n";
    let sdp = describe(Some("0"), "", &[audio, video]);
    assert_eq!(lines(&answer(&sdp, &["0"], &[]).unwrap())[1].1, "0");
    let refused = answer(&sdp, &["0"], &["1"]);
    assert!(matches!(refused, Err(OfferError::Mid { field: "slots", .. })), "{refused:?}");
}

#[test]
fn a_bound_slot_can_share_its_m_line_with_a_publication() {
    let offer = |attributes: &str| {
        let audio = format!(
            "m=audio 9 UDP/TLS/RTP/SAVPF 111\nc=IN IP4 0.0.0.0\nTRANSPORT\na=mid:0\na=rtcp-mux\n\
            a=rtpmap:111 opus/48000/2\n{attributes}"
        );
        describe(Some("0"), "", &[&audio])
    };
    let ssrc = |sdp: &str| sdp.lines().find(|line| line.starts_with("a=ssrc:")).unwrap().to_owned();
    let both = offer("a=ssrc:5 cname:x\na=msid:go voice\na=sendrecv\n");
    assert!(matches!(answer(&both, &["0"], &["0"]), Err(OfferError::Mid { field: "slots", .. })));

    let mut worker = open_session();
    let request = ControlRequest::Configure(SessionOptions { bound_slots: true, ..Default::default() });
    worker.0.handle_input(worker.1, Input::Command(Command::Control { session: SESSION, request })).unwrap();
    let receiving = answer_in(&mut worker, &offer("a=recvonly\n"), &[], &["0"]).unwrap();
    let shared = answer_in(&mut worker, &both, &["0"], &["0"]).unwrap();
    assert_eq!(lines(&shared), [line("audio", "111", "sendrecv")], "{shared}");
    assert_eq!(ssrc(&shared), ssrc(&receiving));
    let publishing = answer_in(&mut worker, &both.replace("sendrecv", "sendonly"), &["0"], &["0"]).unwrap();
    assert_eq!(lines(&publishing), [line("audio", "111", "recvonly")], "{publishing}");
}
