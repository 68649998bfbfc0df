use plenary_protocol::{
    PoolSize, Push, PushFrame, Reply, ReplyFrame, Request, ServerFrame, SourceName, VERSION, WaitingFor,
};

use super::*;
use crate::clock;
use crate::echo::{joined, member};
use crate::peer::{Input, Output};
use crate::report::Report;
use crate::source::{Speech, Video};

fn options(resume: Option<ResumedSession>) -> PeerOptions {
    PeerOptions {
        publisher: 42,
        epoch: clock::epoch(),
        local: "192.0.2.1:5000".parse().unwrap(),
        meeting: "meeting_1".to_owned(),
        token: "token".to_owned(),
        sources: vec![SourceName::Microphone],
        publish: vec![SourceName::Microphone],
        video: Video::default(),
        clip: None,
        speech: Speech::Talking,
        pool: PoolSize { audio: 3, video: 4 },
        interest: None,
        resume,
        redirect: false,
    }
}

/// The requests that the peer has sent since the last call.
fn requests(peer: &mut Peer) -> Vec<Request> {
    let outputs = std::iter::from_fn(|| peer.poll_output());
    outputs
        .filter_map(|output| match output {
            Output::Request(frame) => Some(frame.request),
            Output::Transmit { .. } => None,
        })
        .collect()
}

#[test]
fn tracks_are_published_again_if_the_participant_has_to_be_admitted_again() {
    let now = clock::now();
    let track = TrackInfo { source: SourceName::Microphone, muted: false };
    let publish = Request::Publish { tracks: vec![track] };
    for waits in [false, true] {
        let resume = ResumedSession { session: "session_1".to_owned(), tracks: vec![track] };
        let mut peer = Peer::new(now, options(Some(resume))).unwrap();
        assert!(!requests(&mut peer).contains(&publish), "its join has the tracks");
        if waits {
            let push = Push::Waiting(WaitingFor::Host.into());
            peer.handle_input(now, Input::Frame(ServerFrame::Push(PushFrame { v: VERSION, seq: 1, push })));
        }
        let reply = ReplyFrame { v: VERSION, re: 1, reply: Reply::Joined(Box::new(joined())) };
        peer.handle_input(now, Input::Frame(ServerFrame::Reply(reply)));
        assert_eq!(requests(&mut peer).contains(&publish), waits);
    }
}

fn reply(peer: &mut Peer, to: u64, reply: Reply) {
    peer.handle_input(peer.now, Input::Frame(ServerFrame::Reply(ReplyFrame { v: VERSION, re: to, reply })));
}

/// A peer that has joined and may continue elsewhere, and its standby peer.
fn with_standby(now: Instant) -> (Peer, Peer) {
    let mut peer = Peer::new(now, options(None)).unwrap();
    let standbys = vec![StandbyNode { node: 2, url: None }];
    let resume = Some(Resumption { ticket: "ticket".to_owned(), standbys, ..Resumption::default() });
    reply(&mut peer, 1, Reply::Joined(Box::new(plenary_protocol::Joined { resume, ..joined() })));
    let standby = peer.standby(now, "192.0.2.1:5001".parse().unwrap()).unwrap().unwrap();
    (peer, standby)
}

#[test]
fn a_peer_that_stands_by_negotiates_before_it_joins_and_not_again() {
    let now = clock::now();
    let (peer, mut standby) = with_standby(now);
    let sent = requests(&mut standby);
    assert!(
        matches!(&sent[..], [Request::StandBy { ticket }, Request::Offer { .. }] if ticket == "ticket"),
        "{sent:?}"
    );

    standby.take_over(now, &peer);
    let sent = requests(&mut standby);
    let [Request::Join { token, resume: Some(resume), .. }] = &sent[..] else { panic!("{sent:?}") };
    let track = TrackInfo { source: SourceName::Microphone, muted: false };
    assert_eq!((&**token, &resume.tracks), ("ticket", &vec![track]));
}

#[test]
fn a_session_replaces_another_once_its_node_has_accepted_it() {
    let now = clock::now();
    let (peer, mut standby) = with_standby(now);
    // The standby's media connection was established before the move.
    standby.connected_at = Some(now);
    standby.take_over(now, &peer);
    let later = now + QUIET_TIMEOUT;
    assert!(!standby.can_replace(&peer, later), "the node may still refuse it");
    reply(&mut standby, 3, Reply::Joined(Box::new(joined())));
    assert!(!standby.can_replace(&peer, now), "it has no media yet");
    assert!(standby.can_replace(&peer, later));
}

#[test]
fn a_move_counts_only_real_joins_and_leaves() {
    let now = clock::now();
    let counts = |roster: Option<Vec<plenary_protocol::Member>>| {
        let (peer, mut standby) = with_standby(now);
        standby.take_over(now, &peer);
        if let Some(roster) = roster {
            reply(&mut standby, 3, Reply::Joined(Box::new(plenary_protocol::Joined { roster, ..joined() })));
        }
        standby.continue_report(&peer, now);
        let Report { roster_joins, roster_leaves, .. } = standby.report(now);
        (roster_joins, roster_leaves)
    };
    assert_eq!(counts(Some(joined().roster)), (0, 0));
    assert_eq!(counts(Some(vec![member("participant_2")])), (1, 1));
    assert_eq!(counts(None), (0, 0), "a refused session knows nobody");
}
