//! Taps give recorders, encoders and speech recognisers on this node the media of a room, without joining it.
//!
//! A node that the directory lists as a room's listener gets its tracks over the relay, like a node with
//! participants. So taps work on any node.
//!
//! ```text
//! let mut tap = taps.open(room);
//! tap.select(vec![TapTrack::new(participant, Source::Camera, 720)]);
//! while let Some(TapPacket { participant, source, packet, .. }) = tap.next().await { … }
//! ```

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use plenary_directory::model::{ParticipantId, RoomId, Source};
use plenary_media::io::Command;
use plenary_media::relay::ingress_worker;
use plenary_media::tap::TapId;
pub use plenary_media::tap::{TapPacket, TapTrack};

use super::driver::{Mailbox, Message, TapReceiver, TapSender, tap_channel};

/// The delay before a selection is sent again after the worker's queue was full.
const RETRY: Duration = Duration::from_millis(100);

/// The number of taps that this process has opened.
static OPENED: AtomicU32 = AtomicU32::new(0);

/// Opens taps.
#[derive(Debug, Clone)]
pub struct Taps {
    mailboxes: Arc<[Mailbox]>,
}

/// Delivers the packets of selected tracks of a room, until it is dropped.
#[derive(Debug)]
pub struct Tap {
    id: TapId,
    room: RoomId,
    mailbox: Mailbox,
    selected: BTreeSet<(ParticipantId, Source)>,
    /// A selection that has not reached the worker yet.
    unsent: Option<Vec<TapTrack>>,
    /// Passed to the worker with the first selection.
    sender: Option<TapSender>,
    packets: TapReceiver,
}

impl Taps {
    /// `mailboxes` holds the mailboxes of all workers of this node.
    #[must_use]
    pub fn new(mailboxes: &[Mailbox]) -> Self {
        Self { mailboxes: mailboxes.into() }
    }

    /// Opens a tap on a room. It delivers nothing until tracks are selected.
    #[must_use]
    pub fn open(&self, room: RoomId) -> Tap {
        let workers = u16::try_from(self.mailboxes.len()).expect("a node has at most 128 workers");
        // Use the room's ingress worker, where tracks from other nodes arrive.
        let mailbox = self.mailboxes[usize::from(ingress_worker(room, workers))].clone();
        let id = TapId::new(OPENED.fetch_add(1, Ordering::Relaxed));
        let (sender, packets) = tap_channel();
        Tap { id, room, mailbox, selected: BTreeSet::new(), unsent: None, sender: Some(sender), packets }
    }
}

impl Tap {
    /// Replaces the selection of tracks. From now on, [`Self::next`] skips packets of other tracks, even ones that are
    /// already queued. Tracks that are not published yet are delivered as soon as they are.
    pub fn select(&mut self, tracks: Vec<TapTrack>) {
        self.selected = tracks.iter().map(|track| (track.participant, track.source)).collect();
        self.unsent = Some(tracks);
        self.send_selection();
    }

    /// Requests a keyframe of each selected video track. Publishers send keyframes only on request, and each keyframe
    /// costs all viewers some bandwidth.
    pub fn request_keyframes(&self) {
        self.refresh(None);
    }

    /// Like [`Self::request_keyframes`], for the cameras of one participant.
    pub fn request_camera_keyframes(&self, participant: ParticipantId) {
        self.refresh(Some(participant));
    }

    fn refresh(&self, cameras_of: Option<ParticipantId>) {
        // A worker whose queue is full is too busy for extra keyframes anyway.
        let _ =
            self.mailbox.control(Message::Command(Command::RefreshTap { tap: self.id, room: self.room, cameras_of }));
    }

    /// The next packet, in order of arrival; `None` when the media worker has stopped. Cancel safe.
    ///
    /// Packets that are not read in time are dropped, so media never waits for the owner of a tap. The owner then sees
    /// a gap in the sequence numbers, followed by a new keyframe.
    pub async fn next(&mut self) -> Option<TapPacket> {
        loop {
            self.send_selection();
            let Self { selected, packets, unsent, .. } = self;
            let packet = packets.next(|packet| selected.contains(&(packet.participant, packet.source)));
            if unsent.is_none() {
                return packet.await;
            }
            tokio::select! {
                packet = packet => return packet,
                () = tokio::time::sleep(RETRY) => {}
            }
        }
    }

    /// The number of packets that were dropped because they were not read in time.
    #[must_use]
    pub fn dropped(&self) -> u64 {
        self.packets.dropped()
    }

    fn send_selection(&mut self) {
        let Some(tracks) = self.unsent.clone() else { return };
        let command = Command::Tap { tap: self.id, room: self.room, tracks };
        if self.mailbox.control(Message::Tap { command, packets: self.sender.clone() }).is_ok() {
            (self.unsent, self.sender) = (None, None);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, SocketAddr};

    use bytes::Bytes;
    use plenary_codec::packet::{Codec, Lag, Packet};
    use plenary_codec::temporal::Temporal;
    use plenary_directory::model::{NodeId, PublishedTrack, SessionId};
    use plenary_media::io::{MemberView, Peer, RoomView};
    use plenary_media::relay::{Cascade, Frame, wire};
    use tokio::sync::mpsc;
    use tokio::time::{Instant, timeout};
    use uuid::Uuid;

    use super::*;
    use crate::config;
    use crate::workers::driver::{NodeLinks, Workers};

    /// The test deadline, longer than a worker needs even on a busy machine.
    const DEADLINE: Duration = Duration::from_secs(60);
    const PUBLISHER: NodeId = NodeId::new(2);

    /// Captures the frames that the worker sends to the publisher's node.
    struct Links(mpsc::Sender<Bytes>);

    impl NodeLinks for Links {
        fn send_datagrams(&self, _: NodeId, _: Vec<Bytes>) {}

        fn send_reliable(&self, _: NodeId, frame: Bytes) {
            self.0.try_send(frame).expect("few frames are sent");
        }
    }

    fn sound(sequence: u64) -> Packet {
        Packet {
            sequence,
            rtp_time: sequence * 960,
            capture: Instant::now().into_std(),
            origin_capture: sequence * 20_000,
            lag: Lag::NONE,
            marker: false,
            codec: Codec::Opus,
            keyframe: true,
            temporal: Temporal::default(),
            down_switch: false,
            audio_level: None,
            voice: None,
            payload: [0xf8, 1].into(),
        }
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_node_without_participants_pulls_what_its_tap_wants() {
        crate::install_crypto();
        let (frames, mut sent) = mpsc::channel(64);
        let links: Arc<dyn NodeLinks> = Arc::new(Links(frames));
        let listen = vec![SocketAddr::from((Ipv4Addr::LOCALHOST, 0))];
        let config = config::Media { listen, workers: 1, ..config::Media::default() };
        let mut workers = Workers::start(NodeId::new(1), &config, None, &[], &links).expect("a worker");
        let mailbox = workers.mailbox(0).expect("a worker").clone();

        let (id, source) = (Uuid::from_u128(1), Source::Microphone);
        let (room, participant) = (RoomId::from_uuid(id), ParticipantId::from_uuid(id));
        let member = MemberView {
            participant,
            session: SessionId::from_uuid(id),
            node: PUBLISHER,
            worker: 0,
            tracks: vec![PublishedTrack { source, muted: false }],
            is_restricted: false,
        };
        let locations = [(PUBLISHER, 0)].into();
        let view = RoomView { room, members: vec![member], locations, cascade: Cascade::default() };
        mailbox.control(Message::PeerUp(Peer::Node(PUBLISHER))).expect("room for a message");
        mailbox.control(Message::Command(Command::Room(view))).expect("room for a message");
        let mut tap = Taps::new(workers.mailboxes()).open(room);
        tap.select(vec![TapTrack::new(participant, source, 0)]);

        let bytes = timeout(DEADLINE, sent.recv()).await.expect("it is pulled").expect("the worker runs");
        let frame = wire::decode(&bytes, Instant::now().into_std()).expect("a frame");
        let Frame::Pull { handle, .. } = frame else { panic!("{frame:?}") };
        for (number, sequence) in [(0, 70), (1, 71)] {
            let frame = Frame::Media { handle, packet: sound(sequence) };
            mailbox.media(Message::Frame { from: Peer::Node(PUBLISHER), frame }).expect("room for a packet");
            let packet = timeout(DEADLINE, tap.next()).await.expect("it is delivered").expect("the worker runs");
            assert_eq!((packet.participant, packet.source, packet.packet.sequence), (participant, source, number));
        }
        workers.stop();
        assert_eq!(timeout(DEADLINE, tap.next()).await.expect("the worker has stopped"), None);
    }
}
