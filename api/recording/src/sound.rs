//! The mixed sound of a recording: a WebM file that is made while it is read.
//!
//! Each block of six seconds is padded to a fixed size, so the file's length and seek index are known without reading any
//! audio. While only one track is audible, as in most of a lecture, its packets are copied. The other blocks are decoded,
//! mixed and encoded. Browsers play packets back to back and ignore their times, so each block has an exact duration.

use std::cmp::Reverse;
use std::ops::Range;

use opus_pure::{Application, MAX_PACKET_SAMPLES, OpusDecoder, OpusEncoder, SoftClip, packet};
use plenary_model::Source;

use crate::codec::Codec;
use crate::container::{Container, PADDED_CLUSTER_HEADER, Sample, pad_cluster};
use crate::file::Piece;
use crate::index::{Format, Fragment, Span};
use crate::recording::{FragmentLocation, RecordingIndex, Track};
use crate::silence;

/// The file consists of packets of this duration, in milliseconds and in samples for each channel.
const SLOT_MS: u64 = 20;
const SLOT: usize = 960;
const CHANNELS: usize = 2;

/// The duration of a part, so that a block needs two fragments of a track.
const BLOCK_MS: u64 = 6_000;

/// The room for each packet, and the bytes of it that its framing takes. The file thus has 80 kbit/s.
const SLOT_BYTES: usize = 200;
const FRAMING_BYTES: usize = 7;
const BITS_PER_SECOND: i32 = 72_000;

/// Half of the encoder's scale. More costs twice the CPU time, and gains little at this bit rate.
const COMPLEXITY: i32 = 5;

/// How much earlier decoding and encoding begin, so that their states have converged when a block starts.
const LEAD_MS: u64 = 200;

/// The soft beginning and end of a phrase don't count as speech, but must be heard.
pub(crate) const MARGIN_MS: u64 = 500;

/// The maximum number of tracks in a mix. Those with the least speech are left out.
const MIXED_MAX: usize = 8;

/// A track whose sender suppresses silence has less than this while nobody speaks.
const SILENT_BYTES_PER_MS: u64 = 1;

/// The layout of the file. Its methods take the index that it was made from.
#[derive(Debug, Clone)]
pub struct Sound {
    spans: Vec<Span>,
    header: Vec<u8>,
    places: Vec<Place>,
}

/// The place of a block in the recording and in the file.
#[derive(Debug, Clone, Copy)]
struct Place {
    span: Span,
    /// The recorded interval around it. No audio from outside may be used, since that may have been cut.
    recorded: Span,
    time_ms: u64,
    offset: u64,
}

/// What is needed to make a block.
#[derive(Debug, Clone)]
pub struct SoundBlock {
    place: Place,
    /// The fragments of each audible track.
    tracks: Vec<Vec<FragmentLocation>>,
}

/// An Opus packet with its position and duration in samples.
struct Placed<'d> {
    at: usize,
    samples: usize,
    data: &'d [u8],
}

impl Sound {
    #[must_use]
    pub fn new(index: &RecordingIndex) -> Self {
        let whole_slots = |span: Span| Span { end_ms: span.end_ms - span.duration_ms() % SLOT_MS, ..span };
        let spans: Vec<Span> =
            index.recorded().into_iter().map(whole_slots).filter(|one| one.duration_ms() > 0).collect();
        let (mut places, mut time_ms, mut offset) = (Vec::new(), 0, 0);
        for recorded in spans.iter().copied() {
            for block in 0..recorded.duration_ms().div_ceil(BLOCK_MS) {
                let start_ms = recorded.start_ms + block * BLOCK_MS;
                let span = Span { start_ms, end_ms: recorded.end_ms.min(start_ms + BLOCK_MS) };
                let place = Place { span, recorded, time_ms, offset };
                (time_ms, offset) = (time_ms + span.duration_ms(), offset + u64::from(place.length()));
                places.push(place);
            }
        }
        let stereo = Format { setups: vec![vec![2]], ..Format::new(Codec::Opus) };
        let fragments: Vec<(u64, Fragment)> = places.iter().map(|place| (place.time_ms, place.fragment())).collect();
        Self { spans, header: Container::WebM.header(&stereo, &fragments).unwrap_or_default(), places }
    }

    /// The intervals of the recording that the file has, back to back.
    #[must_use]
    pub fn spans(&self) -> &[Span] {
        &self.spans
    }

    /// The bytes before the first block.
    #[must_use]
    pub fn header(&self) -> &[u8] {
        &self.header
    }

    /// The size of the file in bytes.
    #[must_use]
    pub fn size(&self) -> u64 {
        self.header.len() as u64 + self.places.last().map_or(0, |last| last.offset + u64::from(last.length()))
    }

    /// The block that has the byte at this position, and the position of its first byte. `None` within the header.
    #[must_use]
    pub fn block_at(&self, index: &RecordingIndex, position: u64) -> Option<(u64, SoundBlock)> {
        let offset = position.checked_sub(self.header.len() as u64)?;
        let place = *self.places[..self.places.partition_point(|place| place.offset <= offset)].last()?;
        let needed = Span { start_ms: place.span.start_ms - place.lead_ms(), ..place.span };
        let audio = index.tracks().iter().filter(|track| track.codec().is_audio());
        let mut present: Vec<(&Track, Track)> =
            audio.filter_map(|track| Some((track, track.during(needed)?))).collect();
        present.sort_by_cached_key(|(track, excerpt)| Reverse(audibility(track, excerpt, place.span)));
        let audible =
            present.iter().take_while(|(track, excerpt)| audibility(track, excerpt, place.span).0 > 0).count();
        // In a pause, the last speaker's microphone goes on.
        let tracks = present.into_iter().take(audible.clamp(1, MIXED_MAX)).map(|(_, excerpt)| excerpt.locations);
        Some((self.header.len() as u64 + place.offset, SoundBlock { place, tracks: tracks.collect() }))
    }
}

/// For how long a track is audible in a block, and when its speech was last heard.
fn audibility(track: &Track, excerpt: &Track, block: Span) -> (u64, u64) {
    // Screens have no speech, and nor do microphones whose sender reports no audio levels.
    if track.speech.is_empty() {
        let fragments = excerpt.locations.iter().map(|one| one.fragment);
        let bytes = fragments.filter(|one| may_be_audible(*one)).map(|one| u64::from(one.length)).sum();
        // Such a microphone may only be open, so it must not displace a speaker.
        let rank = if track.info.source.first() == Source::Microphone { 1 } else { u64::MAX };
        return if bytes > 0 { (rank, bytes) } else { (0, 0) };
    }
    let (from, to) = (block.start_ms.saturating_sub(MARGIN_MS), block.end_ms + MARGIN_MS);
    let begun = &track.speech[..track.speech.partition_point(|one| one.start_ms < to)];
    let within = begun.iter().rev().take_while(|one| one.end_ms > from);
    (within.map(|one| one.end_ms.min(to) - one.start_ms.max(from)).sum(), begun.last().map_or(0, |one| one.end_ms))
}

/// Judges a fragment by its size alone.
pub(crate) fn may_be_audible(fragment: Fragment) -> bool {
    u64::from(fragment.length) > u64::from(fragment.duration_ms) * SILENT_BYTES_PER_MS
}

fn slots(ms: u64) -> usize {
    usize::try_from(ms / SLOT_MS).unwrap_or(usize::MAX)
}

impl Place {
    fn length(self) -> u32 {
        u32::try_from(PADDED_CLUSTER_HEADER + slots(self.span.duration_ms()) * SLOT_BYTES).unwrap_or(u32::MAX)
    }

    fn lead_ms(self) -> u64 {
        LEAD_MS.min(self.span.start_ms - self.recorded.start_ms)
    }

    /// The block as the file's header lists it.
    fn fragment(self) -> Fragment {
        let duration_ms = u32::try_from(self.span.duration_ms()).unwrap_or(u32::MAX);
        Fragment { length: self.length(), start_ms: self.time_ms, last_ms: 0, duration_ms, frames: 0, keyframe: true }
    }

    /// The block with a packet for each slot. `None` if they don't fit.
    fn write(self, packets: &[impl AsRef<[u8]>]) -> Option<Vec<u8>> {
        let (mut samples, mut data, mut cluster) = (Vec::new(), Vec::new(), Vec::new());
        for (slot, packet) in (0..).zip(packets.iter().map(AsRef::as_ref)) {
            let length = u32::try_from(packet.len()).ok()?;
            samples.push(Sample { time_ms: slot * SLOT_MS, duration_ms: 0, length, keyframe: true });
            data.extend_from_slice(packet);
        }
        Container::WebM.write_fragment(&samples, &data, &mut cluster);
        pad_cluster(cluster, self.length(), self.time_ms)
    }
}

impl SoundBlock {
    /// The stored fragments, whose content the other methods take in this order.
    pub fn pieces(&self) -> impl Iterator<Item = Piece> {
        self.tracks.iter().flatten().map(FragmentLocation::piece)
    }

    /// The block without decoding. `None` if it has to be [mixed](Self::mix).
    #[must_use]
    pub fn copy(&self, fragments: &[impl AsRef<[u8]>]) -> Option<Vec<u8>> {
        if self.tracks.len() > 1 {
            return None;
        }
        let mut packets = vec![&silence::PACKET[..]; slots(self.place.span.duration_ms())];
        for Placed { at, samples, data } in self.place_packets(0..fragments.len(), fragments, self.place.span.start_ms)
        {
            packets[at / SLOT] = (samples == SLOT).then_some(data)?;
        }
        self.place.write(&packets)
    }

    /// Decodes, mixes and encodes the block. A packet that can't be decoded is silent.
    #[must_use]
    pub fn mix(&self, fragments: &[impl AsRef<[u8]>]) -> Option<Vec<u8>> {
        let (span, lead_ms) = (self.place.span, self.place.lead_ms());
        let mut mixed = vec![0.0_f32; slots(lead_ms + span.duration_ms()) * SLOT * CHANNELS];
        let (mut decoded, mut first) = (vec![0.0; MAX_PACKET_SAMPLES * CHANNELS], 0);
        for track in &self.tracks {
            let mut decoder = OpusDecoder::new(48_000, CHANNELS).ok()?;
            for packet in self.place_packets(first..first + track.len(), fragments, span.start_ms - lead_ms) {
                let samples = decoder.decode(packet.data, MAX_PACKET_SAMPLES, &mut decoded).unwrap_or(0);
                let sums = mixed[packet.at * CHANNELS..].iter_mut();
                sums.zip(&decoded[..samples * CHANNELS]).for_each(|(sum, sample)| *sum += sample);
            }
            first += track.len();
        }
        SoftClip::new(CHANNELS).apply(&mut mixed);
        // This mode is the fastest, and delays mixed blocks by only 2.5 ms against copied ones.
        let mut encoder = OpusEncoder::new(48_000, CHANNELS, Application::RestrictedLowDelay).ok()?;
        (encoder.bitrate_bps, encoder.complexity) = (BITS_PER_SECOND, COMPLEXITY);
        let encode = |slot: &[f32]| {
            let mut packet = vec![0; SLOT_BYTES - FRAMING_BYTES];
            let length = encoder.encode(slot, SLOT, &mut packet).ok()?;
            packet.truncate(length);
            Some(packet)
        };
        let packets: Vec<Vec<u8>> = mixed.chunks(SLOT * CHANNELS).map(encode).collect::<Option<_>>()?;
        self.place.write(&packets[slots(lead_ms)..])
    }

    /// The packets of a track's fragments from `from_ms` to the end of the block. They follow each other without a gap,
    /// unless that would put one more than a slot away from its time.
    fn place_packets<'d>(
        &self,
        track: Range<usize>,
        fragments: &'d [impl AsRef<[u8]>],
        from_ms: u64,
    ) -> Vec<Placed<'d>> {
        let Place { span, recorded, .. } = self.place;
        let (mut placed, end): (Vec<Placed<'d>>, _) = (Vec::new(), slots(span.end_ms - from_ms) * SLOT);
        for (location, bytes) in self.tracks.iter().flatten().zip(fragments).take(track.end).skip(track.start) {
            for (sample, data) in Container::WebM.read_fragment(location.fragment.start_ms, bytes.as_ref()) {
                let data = &bytes.as_ref()[data];
                let Some(since_ms) = (sample.time_ms + SLOT_MS / 2).checked_sub(from_ms) else { continue };
                let Ok(samples) = packet::samples_48k(data) else { continue };
                let end_ms = sample.time_ms + (samples / SLOT) as u64 * SLOT_MS;
                let due = slots(since_ms) * SLOT;
                let at = match placed.last().map(|last| last.at + last.samples) {
                    Some(next) if next > due + SLOT => continue,
                    Some(next) if next + SLOT >= due => next,
                    Some(_) | None => due,
                };
                if at < end && sample.time_ms >= recorded.start_ms && end_ms <= recorded.end_ms {
                    placed.push(Placed { at, samples, data });
                }
            }
        }
        placed
    }
}

#[cfg(test)]
mod tests;
