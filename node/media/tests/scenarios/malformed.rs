//! Malformed packets during a call: no participant loses a frame, and no session is closed.

use std::net::SocketAddr;
use std::time::Duration;

use plenary_media::io::SessionEvent;
use plenary_model::NodeId;

use crate::common::{Tag, World, ms, secs, test_size};

/// The packets sent per millisecond.
const AT_ONCE: usize = 20;
/// One in this many malformed packets is sent as a relay frame on a link between nodes.
const FRAMES: usize = 8;
/// A node that does not exist.
const OUTSIDER: u64 = 3;

/// A `xorshift` generator (Marsaglia 2003).
struct Random(u64);

impl Random {
    fn below(&mut self, end: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        usize::try_from(self.0 >> 11).unwrap() % end
    }

    fn byte(&mut self) -> u8 {
        u8::try_from(self.below(256)).unwrap()
    }

    fn pick<'a, T>(&mut self, from: &'a [T]) -> &'a T {
        &from[self.below(from.len())]
    }

    /// Changes a captured packet, or returns random bytes.
    fn malformed(&mut self, real: &[u8]) -> Vec<u8> {
        let mut packet = real.to_vec();
        match self.below(5) {
            0 => packet = (0..self.below(1_300)).map(|_| self.byte()).collect(),
            1 => {
                for _ in 0..=self.below(8) {
                    let at = self.below(packet.len());
                    packet[at] = self.byte();
                }
            }
            2 => packet.truncate(self.below(packet.len())),
            // Corrupt the SSRC of an RTP or RTCP packet. Other protocols have other fields at that offset.
            3 => {
                let at = if self.below(2) == 0 { 8 } else { 4 };
                packet.iter_mut().skip(at).take(4).for_each(|byte| *byte = self.byte());
            }
            _ => {}
        }
        packet
    }

    fn unknown_address(&mut self) -> SocketAddr {
        SocketAddr::from(([203, 0, 113, self.byte()], 1_024 + u16::from(self.byte())))
    }
}

/// Sends malformed packets: from unknown addresses, from the participants' addresses, and over a link.
fn disturb(world: &mut World, random: &mut Random) {
    let participants: Vec<SocketAddr> = world.clients.iter().map(|client| client.address).collect();
    for _ in 0..test_size(20_000, 100_000) / AT_ONCE {
        for _ in 0..AT_ONCE {
            let worker = random.below(2);
            if random.below(FRAMES) == 0 {
                let (_, real) = random.pick(&world.captured.frames);
                let frame = random.malformed(real);
                world.frame(NodeId::new(worker as u64 + 1), NodeId::new(OUTSIDER), &frame);
                continue;
            }
            let (sender, real) = random.pick(&world.captured.datagrams).clone();
            let packet = random.malformed(&real);
            let source = match random.below(4) {
                0 => random.unknown_address(),
                1 => *random.pick(&participants),
                _ => sender,
            };
            world.datagram(worker, source, &packet);
        }
        world.run(ms(1));
    }
}

#[test]
fn malformed_packets_cause_no_frame_loss() {
    let mut world = World::new(41, &[1, 1, 1]);
    world.capturing = true;
    for (tag, worker) in [(1, 0), (2, 0), (3, 1)] {
        world.join(tag, worker);
    }
    world.run(secs(2));
    let sent = |world: &World| -> Vec<u32> { world.clients.iter().map(|client| client.packets_sent).collect() };
    let from = sent(&world);
    let events: Vec<usize> = world.clients.iter().map(|client| client.events.len()).collect();
    disturb(&mut world, &mut Random(0x9e37_79b9_7f4a_7c15));
    let to = sent(&world);
    world.run(secs(1));
    for (viewer, events) in world.clients.iter().zip(events) {
        let others: Vec<_> = viewer.events[events..].iter().map(|(_, event)| event).collect();
        assert!(others.iter().all(|event| matches!(event, SessionEvent::Speakers(_))), "{}: {others:?}", viewer.tag);
        for (publisher, (from, to)) in (1 as Tag..).zip(from.iter().zip(&to)).filter(|(tag, _)| *tag != viewer.tag) {
            assert_eq!(viewer.missing(publisher, *from..*to), [0; 0], "{publisher} to {}", viewer.tag);
            let mut packets = [viewer.from(publisher, true), viewer.from(publisher, false)].concat();
            packets.retain(|packet| (*from..*to).contains(&packet.number));
            assert_eq!(packets.len(), (to - from) as usize, "no duplicates: {publisher} to {}", viewer.tag);
            packets.sort_by_key(|packet| packet.at);
            let gap = packets.windows(2).map(|two| two[1].at - two[0].at).max();
            assert!(gap < Some(Duration::from_millis(40)), "{publisher} to {}: {gap:?}", viewer.tag);
        }
    }
    assert_eq!((0..3).map(|worker| world.sfu(worker).stats().faults).sum::<u64>(), 0);
}

/// The first byte of a STUN message is below 4 (RFC 7983 §7).
fn is_check(datagram: &[u8]) -> bool {
    datagram[0] < 4
}

#[test]
fn a_replayed_stun_check_from_another_address_gets_no_media() {
    let mut world = World::new(42, &[1]);
    world.capturing = true;
    world.join(1, 0);
    world.join(2, 0);
    world.run(secs(10));
    let checks: Vec<_> = world.captured.datagrams.iter().filter(|(_, datagram)| is_check(datagram)).cloned().collect();
    let (address, latest) = checks.last().unwrap();
    let mut forged = latest.clone();
    let own = u16::from_be_bytes([latest[18], latest[19]]);
    for other in 1..=2_000 {
        forged[18..20].copy_from_slice(&own.wrapping_add(other).to_be_bytes());
        assert_eq!(world.datagram(0, *address, &forged), 0, "the message integrity is wrong");
    }
    let mut random = Random(1);
    for (_, check) in &checks {
        assert_eq!(world.datagram(0, random.unknown_address(), check), 0, "the check is a replay");
    }
    let before = world.client(2).from(1, false).len();
    world.run(secs(1));
    assert!(world.client(2).from(1, false).len() > before + 50);
}

#[test]
fn replayed_datagrams_do_not_keep_a_session_open() {
    let mut world = World::new(43, &[1]);
    world.capturing = true;
    world.join(1, 0);
    world.run(secs(5));
    world.access.loss = 100;
    let captured = std::mem::take(&mut world.captured.datagrams);
    for (address, datagram) in captured.iter().cycle().take(8_000) {
        world.datagram(0, *address, datagram);
        world.run(ms(1));
    }
    assert_eq!(world.sfu(0).stats().sessions, 0);
}
