//! Forward error correction for video on a long path, where a retransmission would come too late.
//!
//! The video of all rooms forms blocks, each followed by Reed-Solomon parity. Any n datagrams of a block restore its n
//! sources. Sharing blocks keeps them short in time, and makes a given protection cheaper.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use bytes::Bytes;

use crate::relay::wire::link::{Datagram, Place};

/// On a shorter round trip, a retransmission arrives before a picture counts as frozen.
const MIN_ROUND_TRIP: Duration = Duration::from_millis(70);
/// Rarer loss is left to retransmissions.
const MIN_LOSS: f64 = 0.002;
/// How long a block stays open, and so how late a restored packet can be.
const MAX_SPAN: Duration = Duration::from_millis(100);
const MAX_SOURCES: u8 = 200;
/// The share of blocks that may lose more than their parity restores.
const FAILURES: f64 = 0.001;
/// The most parity, as a share of the protected bytes.
const MAX_OVERHEAD: f64 = 0.2;
/// How many blocks wait for their parity.
const OPEN_BLOCKS: usize = 16;

/// The sending side.
#[derive(Debug, Default)]
pub(super) struct Encoder {
    /// The loss to protect against, and how long a block stays open; `None` without protection.
    plan: Option<(f64, Duration)>,
    block: u16,
    sources: Vec<Bytes>,
    closes_at: Option<Instant>,
    /// The bytes of parity that [`MAX_OVERHEAD`] still allows.
    allowance: f64,
}

impl Encoder {
    pub(super) fn set_path(&mut self, loss: f64, round_trip: Duration) {
        self.plan = (loss >= MIN_LOSS && round_trip >= MIN_ROUND_TRIP).then(|| (loss, MAX_SPAN.min(round_trip / 2)));
    }

    /// About how much parity is added, as a share of the video.
    pub(super) fn overhead(&self) -> f64 {
        self.plan.map_or(0.0, |(loss, _)| loss.sqrt().min(MAX_OVERHEAD))
    }

    /// Returns the datagram for a frame. Call [`Self::poll_parity`] afterwards.
    pub(super) fn protect(&mut self, now: Instant, frame: Bytes) -> Bytes {
        let Some((_, span)) = self.plan else { return frame };
        let index = u8::try_from(self.sources.len()).unwrap_or(MAX_SOURCES);
        let datagram = Datagram::Protected { place: Place { block: self.block, index }, frame: &frame }.encode();
        self.closes_at = Some(if index + 1 >= MAX_SOURCES { now } else { self.closes_at.unwrap_or(now + span) });
        self.allowance += super::to_f64(frame.len()) * MAX_OVERHEAD;
        self.sources.push(frame);
        datagram.into()
    }

    pub(super) const fn poll_timeout(&self) -> Option<Instant> {
        self.closes_at
    }

    /// The parity of the block, once that is full or old enough.
    pub(super) fn poll_parity(&mut self, now: Instant) -> Vec<Bytes> {
        if self.closes_at.take_if(|at| *at <= now).is_none() {
            return Vec::new();
        }
        let (block, frames) = (self.block, std::mem::take(&mut self.sources));
        self.block = block.wrapping_add(1);
        let size = (frames.iter().map(Bytes::len).max().unwrap_or(0) + 2).next_multiple_of(2);
        let (sources, cost) = (u8::try_from(frames.len()).unwrap_or(MAX_SOURCES), super::to_f64(size));
        let loss = self.plan.map_or(0.0, |(loss, _)| loss);
        let is_worthwhile =
            |more: &u8| f64::from(*more) * cost <= self.allowance && failure(sources, more - 1, loss) > FAILURES;
        let parities = (1..MAX_SOURCES).take_while(is_worthwhile).last().unwrap_or(0);
        self.allowance = (self.allowance - f64::from(parities) * cost).min(2.0 * cost);
        let shards = frames.iter().map(|frame| shard(frame, size));
        // It fails only if no parity is asked for.
        let shards = reed_solomon_simd::encode(sources.into(), parities.into(), shards).unwrap_or_default();
        let parity = |(index, shard): (u8, &Vec<u8>)| {
            Datagram::Parity { place: Place { block, index }, sources, parities, shard }.encode().into()
        };
        (0..).zip(&shards).map(parity).collect()
    }
}

/// The probability that a block loses more datagrams than it has parity, if losses are independent.
fn failure(sources: u8, parities: u8, loss: f64) -> f64 {
    let all = f64::from(sources) + f64::from(parities);
    let binomial = (0..=parities).scan((1.0 - loss).powf(all), |term, lost| {
        let next = *term * (all - f64::from(lost)) / (f64::from(lost) + 1.0) * loss / (1.0 - loss);
        Some(std::mem::replace(term, next))
    });
    1.0 - binomial.sum::<f64>()
}

/// A frame with its length, padded to the size that all shards of a block have.
fn shard(frame: &[u8], size: usize) -> Vec<u8> {
    let mut shard = [&u16::try_from(frame.len()).unwrap_or(0).to_be_bytes(), frame].concat();
    shard.resize(size, 0);
    shard
}

/// The receiving side.
#[derive(Debug, Default)]
pub(super) struct Decoder(VecDeque<Block>);

#[derive(Debug, Default)]
struct Block {
    number: u16,
    sources: BTreeMap<usize, Bytes>,
    parities: BTreeMap<usize, Vec<u8>>,
    is_complete: bool,
}

impl Decoder {
    pub(super) fn handle_source(&mut self, place: Place, frame: Bytes) {
        self.block(place.block).sources.insert(place.index.into(), frame);
    }

    /// Returns the frames that this parity restores.
    pub(super) fn handle_parity(&mut self, place: Place, sources: u8, parities: u8, parity: &[u8]) -> Vec<Bytes> {
        let (block, sources) = (self.block(place.block), usize::from(sources));
        if block.is_complete || block.sources.len() >= sources {
            return Vec::new();
        }
        block.parities.insert(place.index.into(), parity.to_vec());
        if block.sources.len() + block.parities.len() < sources {
            return Vec::new();
        }
        block.is_complete = true;
        let known = block.sources.iter().map(|(index, frame)| (*index, shard(frame, parity.len())));
        let restored = reed_solomon_simd::decode(sources, parities.into(), known, std::mem::take(&mut block.parities));
        let frame_of = |shard: Vec<u8>| {
            let (length, frame) = shard.split_first_chunk()?;
            frame.get(..usize::from(u16::from_be_bytes(*length))).map(Bytes::copy_from_slice)
        };
        restored.unwrap_or_default().into_values().filter_map(frame_of).collect()
    }

    fn block(&mut self, number: u16) -> &mut Block {
        let at = self.0.iter().position(|block| block.number == number).unwrap_or_else(|| {
            self.0.truncate(OPEN_BLOCKS - 1);
            self.0.push_front(Block { number, ..Block::default() });
            0
        });
        &mut self.0[at]
    }
}
