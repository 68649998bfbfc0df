//! The picture of one view, across packet loss, changes of codec and failures of its decoder.

use std::io;

use bytes::Bytes;
use plenary_codec::packet::Packet;
use plenary_recorder::Depacketizer;
use tokio::time::Instant;

use super::decoder::Decoder;
use super::scene::View;
use super::workspace::Workspace;

/// A view whose video has not begun after this time shows the name instead.
const VIDEO_TIMEOUT_MS: u64 = 2_000;

/// When packets have given no frame for this long, retransmissions won't repair the video in time.
const REPAIR_TIMEOUT_MS: u64 = 500;

/// The least time between two decoders, so that video which ffmpeg rejects can't keep the node busy with starting it.
const RESTART_MS: u64 = 1_000;

pub(super) struct Tile {
    pub(super) view: View,
    pub(super) picture: Option<Bytes>,
    workspace: Workspace,
    depacketizer: Depacketizer,
    decoder: Option<Decoder>,
    /// The earliest times for the next decoder of video, and for drawing the name.
    video_at_ms: u64,
    name_at_ms: u64,
    /// When a keyframe will be needed, unless a frame is accepted before.
    keyframe_at_ms: Option<u64>,
    /// The RTP timestamp of the first frame since the last accepted one, or of a keyframe that is on its way.
    awaited: Option<u64>,
}

impl Tile {
    pub(super) fn new(view: View, workspace: Workspace, start: std::time::Instant, time_ms: u64) -> Self {
        Self {
            picture: None,
            workspace,
            depacketizer: Depacketizer::new(start),
            decoder: None,
            video_at_ms: time_ms,
            name_at_ms: time_ms + view.source.map_or(0, |_| VIDEO_TIMEOUT_MS),
            keyframe_at_ms: view.source.map(|_| time_ms),
            awaited: None,
            view,
        }
    }

    /// Returns each need only once, so that a camera that sends nothing does not cause endless requests.
    pub(super) fn poll_keyframe_request(&mut self, time_ms: u64) -> bool {
        self.keyframe_at_ms.take_if(|at_ms| *at_ms <= time_ms).is_some()
    }

    pub(super) fn handle_packet(&mut self, packet: &Packet, time_ms: u64) -> io::Result<()> {
        // A large frame takes long on a slow uplink, and another keyframe would make that worse. So only the packets of
        // a later frame indicate a loss.
        if packet.keyframe {
            (self.awaited, self.keyframe_at_ms) = (Some(packet.rtp_time), None);
        } else if !packet.payload.is_empty() && *self.awaited.get_or_insert(packet.rtp_time) != packet.rtp_time {
            self.keyframe_at_ms.get_or_insert(time_ms + REPAIR_TIMEOUT_MS);
        }
        for frame in self.depacketizer.push(packet) {
            let fits = |decoder: &Decoder| decoder.codec == Some(frame.codec);
            if frame.keyframe && time_ms >= self.video_at_ms && !self.decoder.as_ref().is_some_and(fits) {
                self.decoder = Some(Decoder::for_video(&self.workspace, &self.view, &frame)?);
                self.video_at_ms = time_ms + RESTART_MS;
            }
            if let Some(decoder) = self.decoder.as_mut().filter(|decoder| fits(decoder)) {
                decoder.push(&frame);
                (self.awaited, self.keyframe_at_ms) = (None, None);
            }
        }
        Ok(())
    }

    pub(super) fn advance(&mut self, time_ms: u64) -> io::Result<()> {
        if let Some(ended) = self.decoder.take_if(|decoder| !decoder.advance(time_ms)) {
            self.picture = ended.picture().or_else(|| self.picture.take());
        }
        if self.decoder.is_none() && self.picture.is_none() && time_ms >= self.name_at_ms {
            self.decoder = Some(Decoder::for_name(&self.workspace, &self.view)?);
            self.name_at_ms = time_ms + VIDEO_TIMEOUT_MS;
        }
        Ok(())
    }

    pub(super) async fn decode(&mut self, deadline: Instant) {
        let Some(decoder) = &mut self.decoder else { return };
        decoder.catch_up(deadline).await;
        self.picture = decoder.picture().or_else(|| self.picture.take());
    }
}
