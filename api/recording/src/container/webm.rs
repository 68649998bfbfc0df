//! WebM: EBML (RFC 8794) with the elements of Matroska (RFC 9559).
//!
//! ```text
//! EBML | Segment ( SeekHead | Info | Tracks | Cues | Cluster … )
//! ```
//!
//! Libraries write whole files or whole clusters. This module writes a header for clusters that already exist, and the
//! header must contain their positions. All numbers in `SeekHead` and `Cues` therefore have eight bytes, so that the
//! header's length does not depend on their values.

pub mod live;

use super::{Sample, StoredSample, duration_ms};
use crate::av1;
use crate::codec::Codec;
use crate::index::{Format, Fragment};

/// The ids of elements (RFC 9559 §5).
mod id {
    pub(crate) const EBML: u32 = 0x1a45_dfa3;
    pub(crate) const DOC_TYPE: u32 = 0x4282;
    pub(crate) const DOC_TYPE_VERSION: u32 = 0x4287;
    pub(crate) const DOC_TYPE_READ_VERSION: u32 = 0x4285;
    pub(crate) const SEGMENT: u32 = 0x1853_8067;
    pub(crate) const SEEK_HEAD: u32 = 0x114d_9b74;
    pub(crate) const SEEK: u32 = 0x4dbb;
    pub(crate) const SEEK_ID: u32 = 0x53ab;
    pub(crate) const SEEK_POSITION: u32 = 0x53ac;
    pub(crate) const INFO: u32 = 0x1549_a966;
    pub(crate) const TIMESTAMP_SCALE: u32 = 0x2a_d7b1;
    pub(crate) const DURATION: u32 = 0x4489;
    pub(crate) const MUXING_APP: u32 = 0x4d80;
    pub(crate) const WRITING_APP: u32 = 0x5741;
    pub(crate) const TRACKS: u32 = 0x1654_ae6b;
    pub(crate) const TRACK_ENTRY: u32 = 0xae;
    pub(crate) const TRACK_NUMBER: u32 = 0xd7;
    pub(crate) const TRACK_UID: u32 = 0x73c5;
    pub(crate) const TRACK_TYPE: u32 = 0x83;
    pub(crate) const FLAG_LACING: u32 = 0x9c;
    pub(crate) const CODEC_ID: u32 = 0x86;
    pub(crate) const CODEC_PRIVATE: u32 = 0x63a2;
    pub(crate) const CODEC_DELAY: u32 = 0x56aa;
    pub(crate) const SEEK_PRE_ROLL: u32 = 0x56bb;
    pub(crate) const DEFAULT_DURATION: u32 = 0x23_e383;
    pub(crate) const AUDIO: u32 = 0xe1;
    pub(crate) const SAMPLING_FREQUENCY: u32 = 0xb5;
    pub(crate) const CHANNELS: u32 = 0x9f;
    pub(crate) const BIT_DEPTH: u32 = 0x6264;
    pub(crate) const VIDEO: u32 = 0xe0;
    pub(crate) const PIXEL_WIDTH: u32 = 0xb0;
    pub(crate) const PIXEL_HEIGHT: u32 = 0xba;
    pub(crate) const UNCOMPRESSED_FOUR_CC: u32 = 0x2e_b524;
    pub(crate) const CUES: u32 = 0x1c53_bb6b;
    pub(crate) const CUE_POINT: u32 = 0xbb;
    pub(crate) const CUE_TIME: u32 = 0xb3;
    pub(crate) const CUE_TRACK_POSITIONS: u32 = 0xb7;
    pub(crate) const CUE_TRACK: u32 = 0xf7;
    pub(crate) const CUE_CLUSTER_POSITION: u32 = 0xf1;
    pub(crate) const CLUSTER: u32 = 0x1f43_b675;
    pub(crate) const TIMESTAMP: u32 = 0xe7;
    pub(crate) const SIMPLE_BLOCK: u32 = 0xa3;
    pub(crate) const VOID: u32 = 0xec;
}

/// The number of the only track.
const TRACK: u8 = 1;

/// The size in bytes of a cluster's header: its id, size and timestamp.
pub(super) const CLUSTER_HEADER: usize = 4 + SIZE + 1 + 1 + 8;

/// The bytes of a padded cluster that can't hold frames: its header, and that of the padding.
pub(crate) const PADDED_CLUSTER_HEADER: usize = CLUSTER_HEADER + 1 + SIZE;

/// The length of a fixed-width size field.
const SIZE: usize = 8;

/// The look-ahead of libopus, in samples at 48 kHz and in nanoseconds. It delays the decoder's output.
const PRE_SKIP: u16 = 312;
const CODEC_DELAY: u64 = 6_500_000;

/// RFC 9559 §12.2: the time that an Opus decoder needs to converge after a seek, in nanoseconds.
const OPUS_PRE_ROLL: u64 = 80_000_000;

/// Appends a cluster with these frames.
pub(crate) fn write_cluster(samples: &[Sample], mut data: &[u8], out: &mut Vec<u8>) {
    let begins = out.len();
    let start_ms = samples.first().map_or(0, |sample| sample.time_ms);
    out.resize(begins + CLUSTER_HEADER, 0);
    for sample in samples {
        let Some((frame, rest)) = data.split_at_checked(sample.length as usize) else { break };
        data = rest;
        // RFC 9559 §10.2: the track number, the time in the cluster, and flags. The first flag marks a keyframe.
        let time = i16::try_from(sample.time_ms - start_ms).unwrap_or(i16::MAX).to_be_bytes();
        write_id(id::SIMPLE_BLOCK, out);
        write_size(frame.len() as u64 + 4, out);
        out.extend([0x80 | TRACK, time[0], time[1], if sample.keyframe { 0x80 } else { 0 }]);
        out.extend_from_slice(frame);
    }
    let length = u32::try_from(out.len() - begins).unwrap_or(u32::MAX);
    out[begins..begins + CLUSTER_HEADER].copy_from_slice(&begin_cluster(length, start_ms));
}

/// Reads what [`write_cluster`] has written. A cluster stores no durations.
pub(crate) fn read_cluster(start_ms: u64, cluster: &[u8]) -> Vec<StoredSample> {
    let mut at = CLUSTER_HEADER;
    let next = || {
        let (_, rest) = cluster.get(at..)?.split_first().filter(|(id, _)| u32::from(**id) == id::SIMPLE_BLOCK)?;
        let width = rest.first()?.checked_ilog2().map(|marker| SIZE - marker as usize)?;
        let size = rest.get(..width)?.iter().fold(0, |size, byte| size << 8 | u64::from(*byte)) ^ 1 << (7 * width);
        let block = rest[width..].get(..usize::try_from(size).ok()?)?;
        let (&[_, high, low, flags], data) = block.split_first_chunk()?;
        at += 1 + width + block.len();
        let (time_ms, length) =
            (start_ms + u64::from(u16::from_be_bytes([high, low])), u32::try_from(data.len()).ok()?);
        Some((Sample { time_ms, duration_ms: 0, length, keyframe: flags & 0x80 != 0 }, at - data.len()..at))
    };
    std::iter::from_fn(next).collect()
}

/// Pads a cluster to `length` bytes, and sets its time. `None` if it is too long.
pub(crate) fn pad_cluster(mut cluster: Vec<u8>, length: u32, time_ms: u64) -> Option<Vec<u8>> {
    let padding = (length as usize).checked_sub(cluster.len() + 1 + SIZE)?;
    cluster[..CLUSTER_HEADER].copy_from_slice(&begin_cluster(length, time_ms));
    write_id(id::VOID, &mut cluster);
    write_long_size(padding as u64, &mut cluster);
    cluster.resize(length as usize, 0);
    Some(cluster)
}

/// Builds the header of a cluster with the given length and start time.
pub(crate) fn begin_cluster(length: u32, time_ms: u64) -> Vec<u8> {
    let mut begins = Vec::with_capacity(CLUSTER_HEADER);
    write_id(id::CLUSTER, &mut begins);
    write_long_size(u64::from(length).saturating_sub(4 + SIZE as u64), &mut begins);
    write_long_number(id::TIMESTAMP, time_ms, &mut begins);
    begins
}

/// The header of a file with these clusters, each given with its time in the file.
pub(crate) fn header(format: &Format, clusters: &[(u64, Fragment)]) -> Option<Vec<u8>> {
    let ebml = master(id::EBML, |out| {
        write(id::DOC_TYPE, b"webm", out);
        write_number(id::DOC_TYPE_VERSION, 4, out);
        write_number(id::DOC_TYPE_READ_VERSION, 2, out);
    });
    let info = master(id::INFO, |out| {
        write_number(id::TIMESTAMP_SCALE, 1_000_000, out);
        write_float(id::DURATION, duration_ms(clusters), out);
        write(id::MUXING_APP, b"Plenary", out);
        write(id::WRITING_APP, b"Plenary", out);
    });
    let tracks = tracks(format)?;

    // All positions are relative to the end of the segment's size field.
    let info_at = seek_head([0; 3]).len() as u64;
    let tracks_at = info_at + info.len() as u64;
    let cues_at = tracks_at + tracks.len() as u64;
    let clusters_at = cues_at + cues(clusters, 0).len() as u64;
    let length = clusters_at + clusters.iter().map(|(_, cluster)| u64::from(cluster.length)).sum::<u64>();

    let mut header = ebml;
    write_id(id::SEGMENT, &mut header);
    write_long_size(length, &mut header);
    header.extend(seek_head([info_at, tracks_at, cues_at]));
    header.extend(info);
    header.extend(tracks);
    header.extend(cues(clusters, clusters_at));
    Some(header)
}

fn seek_head(positions: [u64; 3]) -> Vec<u8> {
    master(id::SEEK_HEAD, |out| {
        for (wanted, position) in [id::INFO, id::TRACKS, id::CUES].into_iter().zip(positions) {
            out.extend(master(id::SEEK, |out| {
                write(id::SEEK_ID, &wanted.to_be_bytes(), out);
                write_long_number(id::SEEK_POSITION, position, out);
            }));
        }
    })
}

/// Builds the `Cues` element, which lists the clusters that players can seek to.
fn cues(clusters: &[(u64, Fragment)], mut position: u64) -> Vec<u8> {
    master(id::CUES, |out| {
        for (time_ms, cluster) in clusters {
            if cluster.keyframe {
                out.extend(master(id::CUE_POINT, |out| {
                    write_long_number(id::CUE_TIME, *time_ms, out);
                    out.extend(master(id::CUE_TRACK_POSITIONS, |out| {
                        write_number(id::CUE_TRACK, TRACK.into(), out);
                        write_long_number(id::CUE_CLUSTER_POSITION, position, out);
                    }));
                }));
            }
            position += u64::from(cluster.length);
        }
    })
}

fn tracks(format: &Format) -> Option<Vec<u8>> {
    let (codec, private) = match format.codec {
        Codec::Opus => ("A_OPUS", Some(opus_head(channels(format)))),
        Codec::Vp8 => ("V_VP8", None),
        Codec::Vp9 => ("V_VP9", None),
        Codec::Av1 => ("V_AV1", Some(av1::configuration(format.setups.first()?)?)),
        Codec::H264 | Codec::H265 => return None,
    };
    let entry = master(id::TRACK_ENTRY, |out| {
        write_number(id::TRACK_NUMBER, TRACK.into(), out);
        write_number(id::TRACK_UID, TRACK.into(), out);
        write_number(id::TRACK_TYPE, if format.codec.is_audio() { 2 } else { 1 }, out);
        write_number(id::FLAG_LACING, 0, out);
        write(id::CODEC_ID, codec.as_bytes(), out);
        if let Some(private) = private {
            write(id::CODEC_PRIVATE, &private, out);
        }
        if format.codec.is_audio() {
            write_number(id::CODEC_DELAY, CODEC_DELAY, out);
            write_number(id::SEEK_PRE_ROLL, OPUS_PRE_ROLL, out);
            out.extend(master(id::AUDIO, |out| {
                write_float(id::SAMPLING_FREQUENCY, 48_000, out);
                write_number(id::CHANNELS, channels(format).into(), out);
            }));
        } else {
            out.extend(master(id::VIDEO, |out| {
                write_number(id::PIXEL_WIDTH, format.width.into(), out);
                write_number(id::PIXEL_HEIGHT, format.height.into(), out);
            }));
        }
    });
    Some(master(id::TRACKS, |out| out.extend(entry)))
}

/// The channel count: stereo if any part of the track is stereo, since decoders upmix mono but don't downmix.
fn channels(format: &Format) -> u8 {
    format.setups.iter().flatten().copied().max().unwrap_or(1).clamp(1, 2)
}

/// The identification header (RFC 7845 §5.1): version 1, no gain, and one stream of one or two channels.
fn opus_head(channels: u8) -> Vec<u8> {
    let [low, high] = PRE_SKIP.to_le_bytes();
    [&b"OpusHead"[..], &[1, channels, low, high], &48_000_u32.to_le_bytes(), &[0, 0, 0]].concat()
}

fn master(id: u32, content: impl FnOnce(&mut Vec<u8>)) -> Vec<u8> {
    let (mut inner, mut element) = (Vec::new(), Vec::new());
    content(&mut inner);
    write(id, &inner, &mut element);
    element
}

fn write(id: u32, content: &[u8], out: &mut Vec<u8>) {
    write_id(id, out);
    write_size(content.len() as u64, out);
    out.extend_from_slice(content);
}

/// Writes an unsigned integer element in as few bytes as possible.
fn write_number(id: u32, value: u64, out: &mut Vec<u8>) {
    let bytes = value.to_be_bytes();
    let zeros = (value.leading_zeros() as usize / 8).min(bytes.len() - 1);
    write(id, &bytes[zeros..], out);
}

/// Writes an unsigned integer element with an eight-byte value.
fn write_long_number(id: u32, value: u64, out: &mut Vec<u8>) {
    write(id, &value.to_be_bytes(), out);
}

fn write_float(id: u32, value: u64, out: &mut Vec<u8>) {
    write(id, &(value as f64).to_be_bytes(), out);
}

fn write_id(id: u32, out: &mut Vec<u8>) {
    let bytes = id.to_be_bytes();
    out.extend_from_slice(&bytes[id.leading_zeros() as usize / 8..]);
}

/// Writes a variable-length size (RFC 8794 §4). Leading zero bits count the extra bytes; all ones is reserved.
fn write_size(size: u64, out: &mut Vec<u8>) {
    let bytes = (1..SIZE).find(|bytes| size < (1 << (7 * bytes)) - 1).unwrap_or(SIZE);
    let marked = size | 1 << (7 * bytes);
    out.extend_from_slice(&marked.to_be_bytes()[SIZE - bytes..]);
}

/// Writes a size in a fixed width of eight bytes.
fn write_long_size(size: u64, out: &mut Vec<u8>) {
    out.extend((size | 1 << 56).to_be_bytes());
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The offset of these bytes in the file.
    fn find(file: &[u8], bytes: &[u8]) -> usize {
        file.windows(bytes.len()).position(|window| window == bytes).unwrap()
    }

    #[test]
    fn cues_lead_to_their_clusters() {
        let mut file = Vec::new();
        let clusters = [0, 5_000].map(|time_ms| {
            let sample = Sample { time_ms, duration_ms: 20, length: 3, keyframe: true };
            let begins = file.len();
            write_cluster(&[sample, Sample { time_ms: time_ms + 20, ..sample }], b"onetwo", &mut file);
            let length = u32::try_from(file.len() - begins).unwrap();
            assert!(file[begins..].starts_with(&begin_cluster(length, time_ms)));
            (time_ms, Fragment { length, start_ms: time_ms, last_ms: 20, duration_ms: 40, frames: 2, keyframe: true })
        });
        let format = Format { setups: vec![vec![1], vec![2]], ..Format::new(Codec::Opus) };
        let header = header(&format, &clusters).unwrap();
        let file = [header, file].concat();
        let segment = find(&file, &id::SEGMENT.to_be_bytes()) + 4 + SIZE;
        let cue = find(&file, &[&[0xb3, 0x88][..], &5_000_u64.to_be_bytes()].concat());
        let position = find(&file[cue..], &[0xf1, 0x88]) + cue + 2;
        let position = u64::from_be_bytes(*file[position..].first_chunk().unwrap());
        let cluster = &file[segment + usize::try_from(position).unwrap()..];
        assert!(cluster.starts_with(&begin_cluster(clusters[1].1.length, 5_000)));
        assert_eq!(cluster.len(), clusters[1].1.length as usize);
        assert_eq!(file[find(&file, b"OpusHead") + 9], 2, "some of it is stereo");
    }

    #[test]
    fn numbers_take_as_many_bytes_as_they_need() {
        let mut out = Vec::new();
        [0, 126, 127, 16_382, 16_383].into_iter().for_each(|size| write_size(size, &mut out));
        assert_eq!(out, [0x80, 0xfe, 0x40, 0x7f, 0x7f, 0xfe, 0x20, 0x3f, 0xff]);
        out.clear();
        [0, 255, 256].into_iter().for_each(|value| write_number(id::CHANNELS, value, &mut out));
        assert_eq!(out, [0x9f, 0x81, 0, 0x9f, 0x81, 255, 0x9f, 0x82, 1, 0]);
    }
}
