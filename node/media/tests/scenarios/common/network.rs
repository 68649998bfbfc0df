//! A simulated network with delay, jitter (and therefore reordering) and loss, driven by a seed.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

/// The quality of a link.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Quality {
    pub(crate) delay: Duration,
    /// The maximum additional delay.
    pub(crate) jitter: Duration,
    /// The packet loss in percent.
    pub(crate) loss: u64,
}

impl Quality {
    pub(crate) const GOOD: Self = Self { delay: Duration::from_millis(5), jitter: Duration::from_millis(1), loss: 0 };
}

/// One direction of one client's access link.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Link {
    pub(crate) quality: Quality,
    /// The link loses everything for the first duration, once in every second duration.
    pub(crate) bursts: Option<(Duration, Duration)>,
    /// The capacity in bit/s, behind a drop-tail queue of [`LONGEST_QUEUE`].
    pub(crate) bitrate: Option<u64>,
}

const LONGEST_QUEUE: Duration = Duration::from_millis(300);

impl Link {
    /// A link with this one-way delay that keeps the order of packets, and loses `loss` percent of them at random.
    pub(crate) const fn lossy(delay: Duration, loss: u64) -> Self {
        Self { quality: Quality { delay, jitter: Duration::ZERO, loss }, bursts: None, bitrate: None }
    }
}

/// A [`Link`] in use.
#[derive(Debug)]
pub(crate) struct LinkState {
    link: Link,
    since: Instant,
    busy_until: Instant,
    /// The bytes that were sent into the link, including lost ones.
    pub(crate) bytes: u64,
}

impl LinkState {
    pub(crate) const fn new(now: Instant, link: Link) -> Self {
        Self { link, since: now, busy_until: now, bytes: 0 }
    }

    /// Returns the quality that a datagram meets, including its time in the queue.
    pub(crate) fn enter(&mut self, now: Instant, datagram: &[u8]) -> Quality {
        let (Link { quality, bursts, bitrate }, bytes) = (self.link, datagram.len() as u64);
        self.bytes += bytes;
        let age = (now - self.since).as_micros();
        let is_in_burst = bursts.is_some_and(|(length, period)| age % period.as_micros() < length.as_micros());
        if is_in_burst || self.busy_until > now + LONGEST_QUEUE {
            return Quality { loss: 100, ..quality };
        }
        let transmission = bitrate.map_or(0, |bitrate| bytes * 8_000_000 / bitrate);
        self.busy_until = self.busy_until.max(now) + Duration::from_micros(transmission);
        Quality { delay: quality.delay + (self.busy_until - now), ..quality }
    }
}

/// The datagrams of one RTP stream, or of one other protocol, between two addresses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Flow(u64);

impl Flow {
    pub(crate) fn of(source: SocketAddr, destination: SocketAddr, datagram: &[u8]) -> Self {
        // RFC 7983 §7 and RFC 5761 §4: RTCP, the SSRC of RTP, or the type of a STUN message or DTLS record.
        let stream: &[u8] = match datagram {
            [128..=191, 192..=223, ..] => &[128],
            [128..=191, ..] => &datagram[8..12],
            _ => &datagram[..1],
        };
        let [source, destination] = [source, destination].map(|address| match address {
            SocketAddr::V4(address) => address.ip().octets(),
            SocketAddr::V6(_) => unreachable!("the scenarios use IPv4"),
        });
        // The algorithm of the standard library's hasher may change, which would change every scenario.
        let bytes = source.iter().chain(&destination).chain(stream);
        Self(bytes.fold(0, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(MULTIPLIER)))
    }
}

const MULTIPLIER: u64 = 6_364_136_223_846_793_005;

/// Knuth's MMIX generator.
#[derive(Debug)]
struct Random(u64);

impl Random {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_mul(MULTIPLIER).wrapping_add(1_442_695_040_888_963_407);
        self.0 >> 33
    }

    fn is_lost(&mut self, quality: Quality) -> bool {
        self.next() % 100 < quality.loss
    }

    fn delay(&mut self, quality: Quality) -> Duration {
        let jitter = u64::try_from(quality.jitter.as_micros()).unwrap();
        quality.delay + Duration::from_micros(self.next() % (jitter + 1))
    }
}

/// The items in transit.
#[derive(Debug)]
pub(crate) struct Network<T> {
    queue: BTreeMap<(Instant, u64), T>,
    number: u64,
    seed: u64,
    random: Random,
    flows: BTreeMap<Flow, Random>,
}

impl<T> Network<T> {
    pub(crate) fn seeded(seed: u64) -> Self {
        Self { queue: BTreeMap::new(), number: 0, seed, random: Random(seed), flows: BTreeMap::new() }
    }

    pub(crate) fn random(&mut self) -> u64 {
        self.random.next()
    }

    /// Sends an item that may be lost. Returns whether it will arrive.
    pub(crate) fn send(&mut self, now: Instant, quality: Quality, what: T) -> bool {
        let arrives = !self.random.is_lost(quality);
        if arrives {
            self.send_surely(now, quality, what);
        }
        arrives
    }

    /// Sends an item whose loss and delay depend only on the seed and on its position in its flow.
    pub(crate) fn send_in_flow(&mut self, now: Instant, quality: Quality, flow: Flow, what: T) {
        let random = self.flows.entry(flow).or_insert(Random(self.seed ^ flow.0));
        if !random.is_lost(quality) {
            let delay = random.delay(quality);
            self.enqueue(now + delay, what);
        }
    }

    /// Sends an item that can't be lost.
    pub(crate) fn send_surely(&mut self, now: Instant, quality: Quality, what: T) {
        let delay = self.random.delay(quality);
        self.enqueue(now + delay, what);
    }

    fn enqueue(&mut self, arrival: Instant, what: T) {
        self.number += 1;
        self.queue.insert((arrival, self.number), what);
    }

    pub(crate) fn next_at(&self) -> Option<Instant> {
        self.queue.first_key_value().map(|((at, _), _)| *at)
    }

    pub(crate) fn pop_due(&mut self, now: Instant) -> Option<T> {
        if self.next_at()? > now {
            return None;
        }
        self.queue.pop_first().map(|(_, what)| what)
    }
}
