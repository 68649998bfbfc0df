//! The links between nodes: a real [`Link`] at each end, and a simulated path in place of QUIC.

use std::time::{Duration, Instant};

use bytes::Bytes;
use plenary_media::io::{Input, Peer};
use plenary_media::relay::wire::link::Datagram;
use plenary_media::relay::{Frame, Link, LinkOutput, OVERHEAD, Reliability, wire};
use plenary_model::NodeId;

use super::World;
use super::transport::InFlight;
use crate::common::bottleneck::{Bottleneck, Download};
use crate::common::network::Quality;

/// A node and its peer.
pub(crate) type Ends = (NodeId, NodeId);

/// One end of a link, and the path that leads away from it.
#[derive(Debug)]
pub(crate) struct LinkEnd {
    pub(crate) link: Link,
    pub(crate) bottleneck: Bottleneck,
    /// Whether the other direction's bottleneck is this one's too, as if both carried the same meetings.
    pub(crate) is_mirrored: bool,
    pub(crate) download: Option<Download>,
    /// The bytes of all datagrams that it has sent.
    pub(crate) bytes: usize,
    /// Whether it is of a release without [`Link`], and so ignores the link's own datagrams.
    pub(crate) is_old: bool,
    /// When the last reliable frame arrives.
    stream_at: Instant,
    round_trip: Duration,
}

impl World {
    /// The end at the first node, by the nodes' numbers.
    pub(crate) fn link(&mut self, node: u64, peer: u64) -> &mut LinkEnd {
        self.link_end((NodeId::new(node), NodeId::new(peer)))
    }

    pub(crate) fn start_download(&mut self, node: u64, peer: u64) {
        self.link(node, peer).download = Some(Download::new());
        self.run_download((NodeId::new(node), NodeId::new(peer)));
    }

    /// Notifies all workers of two nodes that the other node is unreachable, or reachable again.
    pub(crate) fn cut(&mut self, up: bool) {
        self.link_ends.clear();
        for at in 0..self.workers.len() {
            let other = NodeId::new(3 - self.workers[at].node.number());
            let input = if up { Input::PeerUp(Peer::Node(other)) } else { Input::PeerDown(Peer::Node(other)) };
            self.workers[at].sfu.handle_input(self.now, input).unwrap();
            self.drain(at);
        }
    }

    fn link_end(&mut self, ends: Ends) -> &mut LinkEnd {
        let now = self.now;
        self.link_ends.entry(ends).or_insert_with(|| LinkEnd {
            link: Link::new(now),
            bottleneck: Bottleneck::default(),
            is_mirrored: false,
            download: None,
            bytes: 0,
            is_old: false,
            stream_at: now,
            round_trip: Duration::ZERO,
        })
    }

    pub(super) fn send_to_node(&mut self, ends: Ends, frame: &Frame) {
        let (now, mut bytes) = (self.now, Vec::new());
        wire::encode(frame, &mut bytes);
        if matches!(frame, Frame::Media { .. }) {
            self.link_media_bytes += bytes.len();
            self.link_media_frames += 1;
        }
        if self.link_end(ends).is_old {
            return self.transmit(ends, frame.reliability(), bytes.into());
        }
        self.link_end(ends).link.handle_outgoing(now, frame.reliability(), bytes.into());
        self.run_link(ends);
    }

    pub(super) fn receive_from_node(&mut self, ends: Ends, reliability: Reliability, bytes: Bytes) {
        let now = self.now;
        let queues = [ends, (ends.1, ends.0)].map(|ends| self.link_end(ends).bottleneck.wait(now));
        let round_trip = 2 * self.links.delay + queues[0] + queues[1];
        let end = self.link_end(ends);
        if end.is_old {
            self.frame(ends.0, ends.1, &bytes);
            return;
        }
        end.link.set_round_trip(round_trip);
        end.link.handle_incoming(now, reliability, bytes);
        if std::mem::replace(&mut end.round_trip, round_trip) != round_trip {
            for worker in self.workers.iter_mut().filter(|worker| worker.node == ends.0) {
                worker.sfu.handle_input(now, Input::RoundTrip(ends.1, round_trip)).unwrap();
            }
        }
        self.run_link(ends);
    }

    pub(super) fn run_link(&mut self, ends: Ends) {
        let now = self.now;
        while let Some(output) = self.link_end(ends).link.poll_output(now) {
            match output {
                LinkOutput::Send(reliability, bytes) => self.transmit(ends, reliability, bytes),
                LinkOutput::Deliver(_, bytes) => {
                    assert!(self.frame(ends.0, ends.1, &bytes));
                    self.captured.frames.extend(self.capturing.then(|| (ends.1, bytes.into())));
                }
            }
        }
    }

    fn transmit(&mut self, (from, to): Ends, reliability: Reliability, bytes: Bytes) {
        let (now, links) = (self.now, self.links);
        let parcel = InFlight::Link { ends: (to, from), reliability, bytes: bytes.clone() };
        let path = if self.link_end((from, to)).is_mirrored { (to, from) } else { (from, to) };
        let has_room = self.link_end(path).bottleneck.admit(now, bytes.len() + OVERHEAD);
        let quality = Quality { delay: links.delay + self.link_end(path).bottleneck.wait(now), ..links };
        if reliability == Reliability::Reliable {
            let is_repeated = !has_room || self.network.random() % 100 < links.loss;
            let end = self.link_end((from, to));
            end.stream_at = end.stream_at.max(now + quality.delay * if is_repeated { 3 } else { 1 });
            let in_order = Quality { delay: end.stream_at - now, jitter: Duration::ZERO, loss: 0 };
            return self.network.send_surely(now, in_order, parcel);
        }
        self.link_end((from, to)).bytes += bytes.len() + OVERHEAD;
        if !has_room || !self.network.send(now, quality, parcel) {
            let frame =
                if let Ok(Datagram::Protected { frame, .. }) = Datagram::decode(&bytes) { frame } else { &bytes };
            if let Ok(Frame::Media { packet, .. }) = wire::decode(frame, now) {
                self.link_losses.push((to, packet));
            }
        }
    }

    pub(super) fn handle_download(&mut self, ends: Ends, sent_at: Instant, has_arrived: bool) {
        let now = self.now;
        self.link_end(ends).download.iter_mut().for_each(|one| one.handle_outcome(now, sent_at, has_arrived));
        self.run_download(ends);
    }

    fn run_download(&mut self, ends: Ends) {
        let now = self.now;
        while self.link_end(ends).download.as_mut().is_some_and(Download::may_send) {
            let bottleneck = &mut self.link_end(ends).bottleneck;
            let (has_arrived, wait) = (bottleneck.admit(now, Download::PACKET), bottleneck.wait(now));
            let quality = Quality { delay: wait + 2 * self.links.delay, loss: 0, ..self.links };
            self.network.send_surely(now, quality, InFlight::Download { ends, sent_at: now, has_arrived });
        }
    }
}
