//! Fragmented MP4 (ISO/IEC 14496-12 §8.8) for H.264 and H.265 (ISO/IEC 14496-15).
//!
//! ```text
//! ftyp | moov: the track | sidx: where the fragments are | moof, mdat | moof, mdat …
//! ```

use std::num::NonZeroU32;

use shiguredo_mp4::boxes::{
    Avc1Box, Brand, DinfBox, FtypBox, HdlrBox, Hev1Box, MdhdBox, MdiaBox, MediaHeader, MehdBox, MfhdBox, MinfBox,
    MoofBox, MoovBox, MvexBox, MvhdBox, SampleEntry, SidxBox, SidxReference, StblBox, StcoBox, StscBox, StsdBox,
    StszBox, SttsBox, TfdtBox, TfhdBox, TkhdBox, TrafBox, TrakBox, TrexBox, TrunBox, TrunSample, UnknownBox,
    VisualSampleEntryFields, VmhdBox,
};
use shiguredo_mp4::{
    BoxSize, BoxType, Decode, Either, Encode, FixedPointNumber, LanguageCode, Mp4FileTime, SampleFlags,
};

use super::{Sample, StoredSample, duration_ms};
use crate::codec::Codec;
use crate::index::{Format, Fragment};
use crate::nal;

/// The id of the only track.
const TRACK: u32 = 1;

/// The number of time units per second: times are in milliseconds, as everywhere in a recording.
const TIMESCALE: NonZeroU32 = NonZeroU32::new(1_000).expect("it is 1,000");

/// Offsets in a fragment: the size fields of `moof` and `traf`, and the end of `tfdt`, which holds the time.
const MOOF_SIZE: usize = 0;
const TRAF_SIZE: usize = 24;
const FRAGMENT_BEGINS: usize = 68;

/// The size in bytes of a box header, which holds the box's size and name.
const BOX_HEADER: usize = 8;

/// The size in bytes of each frame's entry in `trun`: duration, size and flags.
const SAMPLE: u32 = 12;

/// ISO/IEC 14496-12 §8.8.3.1: the flags of a sync sample, and those of a sample that depends on others.
const KEYFRAME: SampleFlags = SampleFlags::new(0x0200_0000);
const OTHER_FRAME: SampleFlags = SampleFlags::new(0x0101_0000);

/// The maximum number of references in `sidx`.
const MAX_REFERENCES: usize = u16::MAX as usize;

/// The largest size that a `sidx` reference can hold. Its size field has 31 bits.
const LARGEST_REFERENCE: u32 = u32::MAX >> 1;

/// Appends a fragment with these frames.
pub(crate) fn write_fragment(samples: &[Sample], data: &[u8], out: &mut Vec<u8>) {
    let start_ms = samples.first().map_or(0, |sample| sample.time_ms);
    out.extend(fragment_header(1, start_ms, samples, data.len()));
    out.extend_from_slice(data);
}

/// Everything that precedes the data of these frames, which has `length` bytes.
pub(crate) fn fragment_header(number: u32, time_ms: u64, samples: &[Sample], length: usize) -> Vec<u8> {
    let mut header = encode(&moof(number, time_ms, samples));
    header.extend(u32::try_from(BOX_HEADER + length).unwrap_or(u32::MAX).to_be_bytes());
    header.extend(b"mdat");
    header
}

/// Reads what [`write_fragment`] has written.
pub(crate) fn read_fragment(mut time_ms: u64, bytes: &[u8]) -> Option<Vec<StoredSample>> {
    let (moof, length) = MoofBox::decode(bytes).ok()?;
    let mut at = length + BOX_HEADER;
    let stored = |sample: &TrunSample| {
        let (duration_ms, length) = (sample.duration?, sample.size?);
        let found = Sample { time_ms, duration_ms, length, keyframe: sample.flags == Some(KEYFRAME) };
        let data = at..at + length as usize;
        (time_ms, at) = (time_ms + u64::from(duration_ms), data.end);
        (at <= bytes.len()).then_some((found, data))
    };
    Some(moof.traf_boxes.first()?.trun_boxes.first()?.samples.iter().map_while(stored).collect())
}

/// The first bytes of a fragment with this many frames.
pub(crate) fn begin_fragment(frames: u32, number: u32, time_ms: u64) -> Vec<u8> {
    let mut begins = encode(&moof(number, time_ms, &[]));
    let more = frames.saturating_mul(SAMPLE);
    for at in [MOOF_SIZE, TRAF_SIZE] {
        if let Some(size) = begins.get_mut(at..).and_then(|rest| rest.first_chunk_mut()) {
            *size = u32::from_be_bytes(*size).saturating_add(more).to_be_bytes();
        }
    }
    begins.truncate(FRAGMENT_BEGINS);
    begins
}

fn encode(moof: &MoofBox) -> Vec<u8> {
    moof.encode_to_vec().expect("a fragment with one track, whose frames all have the same fields, can be written")
}

fn moof(number: u32, time_ms: u64, samples: &[Sample]) -> MoofBox {
    let tfhd_box = TfhdBox {
        track_id: TRACK,
        base_data_offset: None,
        sample_description_index: None,
        default_sample_duration: None,
        default_sample_size: None,
        default_sample_flags: None,
        duration_is_empty: false,
        default_base_is_moof: true,
    };
    let sample = |sample: &Sample| TrunSample {
        duration: Some(sample.duration_ms),
        size: Some(sample.length),
        flags: Some(if sample.keyframe { KEYFRAME } else { OTHER_FRAME }),
        composition_time_offset: None,
    };
    let trun_box = TrunBox {
        data_offset: Some(data_offset(samples.len())),
        first_sample_flags: None,
        samples: samples.iter().map(sample).collect(),
    };
    // Version 1 of the box stores the time in eight bytes.
    let tfdt_box = TfdtBox { version: 1, base_media_decode_time: time_ms };
    let traf = TrafBox { tfhd_box, tfdt_box: Some(tfdt_box), trun_boxes: vec![trun_box], unknown_boxes: Vec::new() };
    MoofBox { mfhd_box: MfhdBox { sequence_number: number }, traf_boxes: vec![traf], unknown_boxes: Vec::new() }
}

/// The offset of the first frame in a fragment. It is the size of `moof` (whose `trun` has 20 bytes besides the
/// samples) plus the header of `mdat`.
fn data_offset(samples: usize) -> i32 {
    i32::try_from(FRAGMENT_BEGINS + 20 + samples * SAMPLE as usize + BOX_HEADER).unwrap_or(i32::MAX)
}

/// The header of a file with these fragments, each given with its time in the file.
pub(crate) fn header(format: &Format, fragments: &[(u64, Fragment)]) -> Option<Vec<u8>> {
    let brands = vec![Brand::ISOM, Brand::ISO5, Brand::ISO6, Brand::MP41];
    let ftyp = FtypBox { major_brand: Brand::ISO5, minor_version: 0, compatible_brands: brands };
    let moov = moov(format, duration_ms(fragments))?;
    let [ftyp, moov, sidx] = [ftyp.encode_to_vec(), moov.encode_to_vec(), sidx(fragments).encode_to_vec()];
    Some([ftyp.ok()?, moov.ok()?, sidx.ok()?].concat())
}

fn moov(format: &Format, duration: u64) -> Option<MoovBox> {
    let time = Mp4FileTime::default();
    let mvhd_box = MvhdBox {
        creation_time: time,
        modification_time: time,
        timescale: TIMESCALE,
        duration,
        rate: MvhdBox::DEFAULT_RATE,
        volume: MvhdBox::DEFAULT_VOLUME,
        matrix: MvhdBox::DEFAULT_MATRIX,
        next_track_id: TRACK + 1,
    };
    let trex = TrexBox {
        track_id: TRACK,
        default_sample_description_index: 1,
        default_sample_duration: 0,
        default_sample_size: 0,
        default_sample_flags: SampleFlags::empty(),
    };
    let mvex_box = MvexBox {
        mehd_box: Some(MehdBox { fragment_duration: duration }),
        trex_boxes: vec![trex],
        unknown_boxes: Vec::new(),
    };
    let side = |side| FixedPointNumber::new(i16::try_from(side).unwrap_or(i16::MAX), 0);
    let tkhd_box = TkhdBox {
        flag_track_enabled: true,
        flag_track_in_movie: true,
        flag_track_in_preview: false,
        flag_track_size_is_aspect_ratio: false,
        creation_time: time,
        modification_time: time,
        track_id: TRACK,
        duration,
        layer: TkhdBox::DEFAULT_LAYER,
        alternate_group: TkhdBox::DEFAULT_ALTERNATE_GROUP,
        volume: TkhdBox::DEFAULT_VIDEO_VOLUME,
        matrix: TkhdBox::DEFAULT_MATRIX,
        width: side(format.width),
        height: side(format.height),
    };
    let mdhd_box = MdhdBox {
        creation_time: time,
        modification_time: time,
        timescale: TIMESCALE,
        duration,
        language: LanguageCode::UNDEFINED,
    };
    let stbl_box = StblBox {
        stsd_box: StsdBox { entries: vec![sample_entry(format)?] },
        stts_box: SttsBox { entries: Vec::new() },
        ctts_box: None,
        cslg_box: None,
        stsc_box: StscBox { entries: Vec::new() },
        stsz_box: StszBox::Variable { entry_sizes: Vec::new() },
        stco_or_co64_box: Either::A(StcoBox { chunk_offsets: Vec::new() }),
        stss_box: None,
        sdtp_box: None,
        unknown_boxes: Vec::new(),
    };
    let media_header = VmhdBox { graphicsmode: VmhdBox::DEFAULT_GRAPHICSMODE, opcolor: VmhdBox::DEFAULT_OPCOLOR };
    let minf_box = MinfBox {
        media_header: Some(MediaHeader::Vmhd(media_header)),
        dinf_box: DinfBox::LOCAL_FILE,
        stbl_box,
        unknown_boxes: Vec::new(),
    };
    let hdlr_box = HdlrBox { handler_type: HdlrBox::HANDLER_TYPE_VIDE, name: vec![0] };
    let mdia_box = MdiaBox { mdhd_box, hdlr_box, minf_box, unknown_boxes: Vec::new() };
    let trak = TrakBox { tkhd_box, edts_box: None, mdia_box, unknown_boxes: Vec::new() };
    Some(MoovBox { mvhd_box, trak_boxes: vec![trak], mvex_box: Some(mvex_box), unknown_boxes: Vec::new() })
}

/// The track's sample entry. All keyframes carry their parameter sets in band. `avc3` and `hev1` entries declare this
/// and let the sets change, but Apple's players don't support them, so they are only used when the sets do change.
fn sample_entry(format: &Format) -> Option<SampleEntry> {
    let sets = format.setups.first()?;
    let changes = format.setups.len() > 1;
    let Format { width, height, .. } = *format;
    match format.codec {
        Codec::H264 => {
            let entry = nal::avc1(sets)?;
            let entry = Avc1Box { visual: VisualSampleEntryFields { width, height, ..entry.visual }, ..entry };
            if changes { renamed(*b"avc3", &entry) } else { Some(SampleEntry::Avc1(entry)) }
        }
        Codec::H265 if changes => {
            let entry = nal::hev1(sets)?;
            let visual = VisualSampleEntryFields { width, height, ..entry.visual };
            Some(SampleEntry::Hev1(Hev1Box { visual, ..entry }))
        }
        Codec::H265 => nal::hvc1(sets).map(SampleEntry::Hvc1),
        Codec::Opus | Codec::Vp8 | Codec::Vp9 | Codec::Av1 => None,
    }
}

/// Copies a sample entry under another box name.
fn renamed(name: [u8; 4], entry: &impl Encode) -> Option<SampleEntry> {
    let bytes = entry.encode_to_vec().ok()?;
    let payload = bytes.get(BOX_HEADER..)?.to_vec();
    let box_size = BoxSize::U32(u32::try_from(bytes.len()).ok()?);
    Some(SampleEntry::Unknown(UnknownBox { box_type: BoxType::Normal(name), box_size, payload }))
}

/// The sizes and durations of the seekable segments. Each is a fragment that begins with a keyframe, plus the fragments
/// up to the next keyframe.
fn sidx(fragments: &[(u64, Fragment)]) -> SidxBox {
    let locations = fragments.chunk_by(|_, (_, next)| !next.keyframe);
    let size = |place: &[(u64, Fragment)]| place.iter().map(|(_, fragment)| u64::from(fragment.length)).sum::<u64>();
    let locations: Vec<(u64, u64)> = locations.filter_map(|place| Some((place.first()?.0, size(place)))).collect();
    let groups = locations.chunks(locations.len().div_ceil(MAX_REFERENCES).max(1));
    let ends = groups.clone().skip(1).filter_map(|group| group.first()).map(|(time_ms, _)| *time_ms);
    let reference = |(group, end): (&[(u64, u64)], u64)| {
        let size = group.iter().map(|(_, size)| size).sum::<u64>();
        Some(SidxReference {
            reference_type: false,
            referenced_size: u32::try_from(size).unwrap_or(u32::MAX).min(LARGEST_REFERENCE),
            subsegment_duration: u32::try_from(end.saturating_sub(group.first()?.0)).unwrap_or(u32::MAX),
            starts_with_sap: true,
            sap_type: 1,
            sap_delta_time: 0,
        })
    };
    SidxBox {
        reference_id: TRACK,
        timescale: TIMESCALE.get(),
        earliest_presentation_time: 0,
        first_offset: 0,
        references: groups.zip(ends.chain([duration_ms(fragments)])).filter_map(reference).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_beginning_of_a_fragment_can_be_written_without_its_frames() {
        let sample = |time_ms, keyframe| Sample { time_ms, duration_ms: 33, length: 2, keyframe };
        for frames in [1, 2, 200] {
            let samples: Vec<Sample> = (0..frames).map(|frame| sample(7_000 + frame * 33, frame == 0)).collect();
            let (data, mut fragment) = (vec![9; samples.len() * 2], b"before".to_vec());
            write_fragment(&samples, &data, &mut fragment);
            let begins = begin_fragment(u32::try_from(frames).unwrap(), 1, 7_000);
            assert_eq!(begins.len(), FRAGMENT_BEGINS);
            assert!(fragment[6..].starts_with(&begins));
            let (moof, size) = MoofBox::decode(&fragment[6..]).unwrap();
            assert_eq!(moof.traf_boxes[0].trun_boxes[0].data_offset, i32::try_from(size + 8).ok());
            assert_eq!(fragment.len(), 6 + size + 8 + data.len());
        }
        assert_eq!(begin_fragment(u32::MAX, 1, 0).len(), FRAGMENT_BEGINS, "an index may claim anything");
    }

    #[test]
    fn players_seek_to_keyframes() {
        let fragment = |start_ms, keyframe| {
            let fragment = Fragment { length: 5, start_ms, last_ms: 900, duration_ms: 1_000, frames: 2, keyframe };
            (start_ms, fragment)
        };
        let sidx = sidx(&[fragment(0, true), fragment(1_000, false), fragment(2_000, true), fragment(9_000, true)]);
        let references = sidx.references.iter().map(|one| (one.referenced_size, one.subsegment_duration));
        assert_eq!(references.collect::<Vec<_>>(), [(10, 2_000), (5, 7_000), (5, 1_000)]);
    }

    #[test]
    fn very_long_recordings_have_as_many_references_as_are_allowed() {
        let fragment = Fragment { length: 5, start_ms: 0, last_ms: 900, duration_ms: 1_000, frames: 1, keyframe: true };
        let fragments: Vec<(u64, Fragment)> = (0..70_000).map(|at| (at * 1_000, fragment)).collect();
        let sidx = sidx(&fragments);
        assert_eq!(sidx.references.len(), 35_000);
        assert_eq!(
            sidx.references.iter().map(|reference| u64::from(reference.subsegment_duration)).sum::<u64>(),
            70_000_000
        );
        assert!(sidx.encode_to_vec().is_ok());
    }
}
