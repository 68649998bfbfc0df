//! The ffmpeg that encodes both sizes, writes the HLS files, and passes the larger size back as FLV.

use std::fmt::Write;
use std::io;
use std::sync::OnceLock;

use bytes::Bytes;
use plenary_recording::live;
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{ChildStdin, ChildStdout};
use tokio::sync::broadcast;

use super::workspace::{MATROSKA_INPUT, Process, Workspace, widen};
use super::{AUDIO_KBPS, CANVAS, SIZES, playlist};
use crate::ffmpeg::{Ffmpeg, FfmpegError};

/// WebRTC uses the colour matrix of BT.601, and players would assume BT.709. The sound is timed by its samples, because
/// Matroska rounds to milliseconds.
const FILTERS: &str = "[0:v]setparams=colorspace=smpte170m:color_primaries=bt709:color_trc=bt709:range=tv,\
                       split[large][copy];\
                       [copy]scale=iw/2:ih/2:flags=area[small];[0:a]asetpts=N/SR/TB,alimiter=level=0[sound]";

/// The fastest preset, with the three tools that gain the most quality for their CPU time.
const VIDEO: &str = "-fps_mode passthrough -c:v libx264 -preset ultrafast -tune zerolatency -threads 1 -crf 23 -level:v 3.1 \
                     -x264-params cabac=1:deblock=0,0:8x8dct=1 -force_key_frames expr:gte(t,n_forced)";

/// Segments of a second keep the delay short. They outlast their playlist, as RFC 8216 §6.2.2 requires. Without the
/// mark of a discontinuity, players that check the counters of MPEG-TS would report corrupt packets after a takeover.
const HLS: &str = "f=hls:hls_time=1:hls_list_size=12:hls_delete_threshold=13:\
                   hls_flags=delete_segments+program_date_time+temp_file+independent_segments+omit_endlist:\
                   hls_segment_options=mpegts_flags=+initial_discontinuity";

/// RFC 8216 §6.3.3: players begin this many segments before the end.
const FIRST_SEGMENTS: usize = 3;

/// FLV 10.1, annex E: the sizes of the file's header, of a tag's header, and of the length that follows both.
const FLV_HEADER: usize = 9;
const TAG_HEADER: usize = 11;
const TRAILER: usize = 4;
const VIDEO_TAG: u8 = 9;

/// The metadata, and the configuration of each codec.
const SETUP_TAGS: usize = 3;

/// How far a target may fall behind: about 13 seconds.
const QUEUED_TAGS: usize = 1_024;

pub(super) struct Encoder {
    ffmpeg: Ffmpeg,
    input: ChildStdin,
}

/// The stream for the RTMP targets. It never waits for any of them.
pub(super) struct Flv {
    /// What precedes the first frame.
    setup: OnceLock<Vec<u8>>,
    tags: broadcast::Sender<Bytes>,
}

impl Encoder {
    /// Timestamps and segment numbers begin at the stream's age, so that they never go back in a takeover.
    pub(super) async fn start(workspace: &Workspace, prefix: &str, age_ms: u64) -> io::Result<(Self, ChildStdout)> {
        // The added second keeps the timestamp of AAC's priming frame positive. Tenths are the smallest unit that is exact
        // in frames, samples and milliseconds.
        let (first, tenths) = (age_ms / 1_000 + 1, age_ms % 1_000 / 100);
        let (mut rates, mut outputs) = (String::new(), String::new());
        for (number, (height, kbps)) in SIZES.into_iter().enumerate() {
            // Writing to a string never fails.
            let _ = write!(rates, "-maxrate:v:{number} {kbps}k -bufsize:v:{number} {kbps}k ");
            let _ = write!(
                outputs,
                "[select={number},2:{HLS}:start_number={first}:hls_segment_filename={prefix}-{height}p-%d.ts]{height}p.m3u8|"
            );
        }
        // Before cluster version 5, viewers get the files of this folder.
        tokio::fs::write(workspace.folder.join("index.m3u8"), playlist::index(None)).await?;
        let Process { ffmpeg, mut input, output } = workspace.start(&format!(
            "{MATROSKA_INPUT} -filter_complex {FILTERS} -map [large] -map [small] -map [sound] {VIDEO} {rates}\
             -c:a aac -aac_coder fast -b:a {AUDIO_KBPS}k -flags +global_header -output_ts_offset {first}.{tenths} -f tee \
             {outputs}[select=0,2:f=flv:flvflags=no_duration_filesize:flush_packets=1]pipe:1"
        ))?;
        widen(&input);
        input.write_all(&live::raw_header(CANVAS.width, CANVAS.height)).await?;
        Ok((Self { ffmpeg, input }, output))
    }

    pub(super) async fn write(&mut self, time_ms: u64, picture: Option<&[u8]>, sound: &[f32]) -> io::Result<()> {
        let sound: Vec<[u8; 4]> = sound.iter().map(|sample| sample.to_le_bytes()).collect();
        for (track, data) in [(live::VIDEO, picture), (live::AUDIO, Some(sound.as_flattened()))] {
            let Some(data) = data else { continue };
            self.input.write_all(&live::begin_block(track, time_ms, data.len(), true)).await?;
            self.input.write_all(data).await?;
        }
        Ok(())
    }

    pub(super) async fn finish(self) -> Result<(), FfmpegError> {
        drop(self.input);
        self.ffmpeg.finish().await
    }
}

/// The lowest age at which an encoder's first segment has this number.
pub(super) const fn age_ms_of(number: u64) -> u64 {
    number.saturating_sub(1) * 1_000
}

pub(super) async fn is_playable(workspace: &Workspace) -> bool {
    let playlist = tokio::fs::read_to_string(workspace.folder.join(format!("{}p.m3u8", CANVAS.height))).await;
    playlist.is_ok_and(|playlist| playlist.matches("#EXTINF").count() >= FIRST_SEGMENTS)
}

impl Default for Flv {
    fn default() -> Self {
        Self { setup: OnceLock::new(), tags: broadcast::Sender::new(QUEUED_TAGS) }
    }
}

impl Flv {
    /// Reads the encoder's output until it ends.
    pub(super) async fn forward(&self, output: ChildStdout) -> io::Result<()> {
        let (mut output, mut setup) = (BufReader::new(output), vec![0; FLV_HEADER + TRAILER]);
        output.read_exact(&mut setup).await?;
        for _ in 0..SETUP_TAGS {
            setup.extend(read_tag(&mut output).await?);
        }
        self.setup.get_or_init(|| setup);
        loop {
            // This fails while there is no target.
            let _ = self.tags.send(read_tag(&mut output).await?.into());
        }
    }

    /// Waits for a keyframe. Returns the beginning of a file up to that frame, and the tags that follow.
    pub(super) async fn subscribe(&self) -> (Bytes, broadcast::Receiver<Bytes>) {
        let mut tags = self.tags.subscribe();
        loop {
            if let (Ok(tag), Some(setup)) = (tags.recv().await, self.setup.get())
                && tag[0] == VIDEO_TAG
                && tag[TAG_HEADER] >> 4 == 1
            {
                return ([setup, &tag[..]].concat().into(), tags);
            }
        }
    }
}

async fn read_tag(output: &mut BufReader<ChildStdout>) -> io::Result<Vec<u8>> {
    let start = output.read_u32().await?;
    let mut tag = vec![0; TAG_HEADER + (start & 0xff_ffff) as usize + TRAILER];
    tag[..4].copy_from_slice(&start.to_be_bytes());
    output.read_exact(&mut tag[4..]).await?;
    Ok(tag)
}
