use std::net::Ipv4Addr;

use bytes::Bytes;
use plenary_directory::model::{NodeId, ParticipantId, RoomId};
use plenary_media::generate_certificate;
use plenary_media::io::{CloseReason, HostCandidate, Settings};
use uuid::Uuid;

use super::super::mailbox::mailbox;
use super::super::relay_outbox::NodeLinks;
use super::*;

struct NoLinks;

impl NodeLinks for NoLinks {
    fn send_datagrams(&self, _: NodeId, _: Vec<Bytes>) {}

    fn send_reliable(&self, _: NodeId, _: Bytes) {}
}

/// A worker without sockets or a thread.
fn worker() -> Worker {
    crate::install_crypto();
    let settings = Settings {
        node: NodeId::new(1),
        worker: 0,
        workers: 1,
        host_candidates: vec![HostCandidate::Udp(SocketAddr::from((Ipv4Addr::LOCALHOST, 5000)))],
        loudest: 3,
        max_video_height: 720,
        linger: Duration::ZERO,
        seed: 1,
        time: wall_clock(),
    };
    let (own, inbox) = mailbox().expect("a mailbox");
    Worker::new(Parts {
        sfu: Sfu::new(clock(), settings, generate_certificate()),
        sockets: Vec::<BoundSocket>::new().into(),
        inbox,
        governor: None,
        siblings: vec![own],
        index: 0,
        relay: RelayOutbox::new(Arc::new(NoLinks)),
        all_relayed: Arc::default(),
        reachability: Arc::default(),
        gauges: Arc::default(),
        fence: Arc::default(),
    })
}

/// The failures that count against the node after a prepared session has failed to connect.
fn failures(prepared_for: ParticipantId, started_for: Option<ParticipantId>) -> u32 {
    let mut worker = worker();
    let [prepared, started] = [1, 2].map(|n| SessionId::from_uuid(Uuid::from_u128(n)));
    let room = RoomId::from_uuid(Uuid::from_u128(1));
    let (events, _receiver) = mpsc::channel(64);
    let command = Command::PrepareSession { session: prepared, participant: prepared_for, room, view_only: true };
    worker.message(Message::Open { command, events });
    if let Some(participant) = started_for {
        let start = Command::StartSession { prepared, session: started, participant, room, view_only: false };
        worker.message(Message::Command(start));
    }
    let session = if started_for.is_some() { started } else { prepared };
    worker.send_event(session, SessionEvent::Closed(CloseReason::NeverConnected));
    assert!(worker.previews.is_empty());
    worker.parts.reachability.recent_sessions(clock()).failures
}

#[test]
fn a_preview_that_never_connects_says_nothing_about_reachability() {
    let ada = ParticipantId::from_uuid(Uuid::from_u128(1));
    assert_eq!(failures(NOBODY, None), 0);
    assert_eq!(failures(NOBODY, Some(ada)), 1, "it has joined");
    assert_eq!(failures(ada, None), 1, "it is a standby");
}
