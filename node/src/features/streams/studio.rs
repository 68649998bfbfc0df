//! Turns the packets of a room into one picture and one sound for each frame of the stream. Times are milliseconds on
//! the stream's timeline.

use std::collections::BTreeSet;
use std::io;

use bytes::Bytes;
use plenary_directory::model::{MediaKind, ParticipantId, Source};
use plenary_recorder::Mixer;
use tokio::time::Instant;

use super::CANVAS;
use super::scene::{Person, Scene, View};
use super::slides::SlidePicture;
use super::tile::Tile;
use super::workspace::Workspace;
use crate::ffmpeg::layout::{Area, FRAME_RATE};
use crate::workers::tap::{TapPacket, TapTrack};

/// The background of the layout, in each plane.
const BACKGROUND: [u8; 3] = [44, 129, 127];

/// Each keyframe costs everyone in the call some bandwidth.
const KEYFRAME_INTERVAL_MS: u64 = 1_000;

pub(super) struct Studio {
    workspace: Workspace,
    start: std::time::Instant,
    mixer: Mixer<(ParticipantId, Source)>,
    scene: Scene,
    /// The shown views stay until all wanted ones have a picture, so that a change is a clean cut.
    shown: Vec<View>,
    wanted: Vec<View>,
    tiles: Vec<Tile>,
    slide: Option<SlidePicture>,
    keyframes_at_ms: u64,
}

impl Studio {
    /// The timeline begins at `start`, on the clock of the packets.
    pub(super) fn new(workspace: Workspace, start: std::time::Instant) -> Self {
        let (mixer, scene) = (Mixer::new(start), Scene::default());
        Self {
            workspace,
            start,
            mixer,
            scene,
            shown: Vec::new(),
            wanted: Vec::new(),
            tiles: Vec::new(),
            slide: None,
            keyframes_at_ms: 0,
        }
    }

    /// Sets the current slide. Call [`Self::follow`] next, which decides whether it is shown.
    pub(super) fn set_slide(&mut self, slide: Option<SlidePicture>) {
        self.scene.set_slides(slide.as_ref().map(|slide| slide.presenter));
        self.slide = slide;
    }

    /// Drops everything of other people, and chooses the views. Returns the tracks that are needed.
    pub(super) fn follow(&mut self, people: &[Person], time_ms: u64) -> Vec<TapTrack> {
        let present: BTreeSet<ParticipantId> = people.iter().map(|one| one.id).collect();
        self.mixer.retain(|(participant, _)| present.contains(participant));
        self.shown.retain(|view| present.contains(&view.participant));
        let power =
            |one: &Person| one.source(Source::Microphone).map_or(0.0, |source| self.mixer.power(&(one.id, source)));
        self.wanted = self.scene.update(people, power, time_ms);
        self.tiles.retain(|tile| self.wanted.contains(&tile.view) || self.shown.contains(&tile.view));
        for view in &self.wanted {
            if self.tile(view).is_none() {
                self.tiles.push(Tile::new(view.clone(), self.workspace.clone(), self.start, time_ms));
            }
        }
        let mut tracks: Vec<TapTrack> = Vec::new();
        for View { participant, source, area, .. } in self.wanted.iter().chain(&self.shown) {
            let is_new =
                |source: &Source| tracks.iter().all(|one| (one.participant, one.source) != (*participant, *source));
            let Some(source) = source.filter(is_new) else { continue };
            // The smaller layers of a screen would blur its text.
            let height = u16::try_from(area.height).ok().filter(|_| source.first() != Source::Screen);
            tracks.push(TapTrack::new(*participant, source, height.unwrap_or(u16::MAX)));
        }
        for person in people {
            let sounds = person.sources.iter().filter(|source| source.kind() == MediaKind::Audio);
            tracks.extend(sounds.map(|source| TapTrack::new(person.id, *source, 0)));
        }
        tracks
    }

    pub(super) fn poll_keyframe_request(&mut self, time_ms: u64) -> bool {
        // One request serves all tiles, so each of them is polled.
        let is_due = time_ms >= self.keyframes_at_ms
            && self.tiles.iter_mut().fold(false, |is_due, tile| is_due | tile.poll_keyframe_request(time_ms));
        if is_due {
            self.keyframes_at_ms = time_ms + KEYFRAME_INTERVAL_MS;
        }
        is_due
    }

    pub(super) fn handle_packet(&mut self, packet: TapPacket, time_ms: u64) -> io::Result<()> {
        let TapPacket { participant, source, packet, .. } = packet;
        if packet.codec.is_audio() {
            self.mixer.push((participant, source), packet);
            return Ok(());
        }
        let shows = |tile: &&mut Tile| (tile.view.participant, tile.view.source) == (participant, Some(source));
        self.tiles.iter_mut().filter(shows).try_for_each(|tile| tile.handle_packet(&packet, time_ms))
    }

    /// Moves on to the next frame, and returns its sound.
    pub(super) fn advance(&mut self, time_ms: u64) -> io::Result<Vec<f32>> {
        self.tiles.iter_mut().try_for_each(|tile| tile.advance(time_ms))?;
        Ok(self.mixer.mix(usize::try_from(48_000 / FRAME_RATE).expect("it is small")))
    }

    /// The I420 picture of the current frame. A tile that misses the deadline repeats its last picture.
    pub(super) async fn picture(&mut self, deadline: Instant) -> Bytes {
        for tile in &mut self.tiles {
            tile.decode(deadline).await;
        }
        let picture = |view: &View| Some((view.area, self.tile(view)?.picture.clone()?));
        let ready: Option<Vec<_>> = self.wanted.iter().map(picture).collect();
        let is_ready = ready.is_some();
        let mut pictures = ready.unwrap_or_else(|| self.shown.iter().filter_map(picture).collect());
        if is_ready {
            self.shown.clone_from(&self.wanted);
        }
        let (large, small) = CANVAS.beside();
        if self.scene.shows_slides() && pictures.iter().all(|(area, _)| *area == small) {
            pictures.extend(self.slide.iter().map(|slide| (large, slide.picture.clone())));
        }
        compose(&pictures)
    }

    fn tile(&self, view: &View) -> Option<&Tile> {
        self.tiles.iter().find(|tile| tile.view == *view)
    }
}

fn compose(pictures: &[(Area, Bytes)]) -> Bytes {
    if let [(area, picture)] = pictures
        && *area == CANVAS.whole()
    {
        return picture.clone();
    }
    // Each plane's subsampling, and its start in quarters of the number of pixels.
    let planes = [(1, 0), (2, 4), (2, 5)].into_iter().zip(BACKGROUND).map(|((divisor, quarters), background)| {
        let scaled = |length: u32| (length / divisor) as usize;
        let mut plane = vec![background; scaled(CANVAS.width) * scaled(CANVAS.height)];
        for (Area { x, y, width, height }, picture) in pictures {
            let rows = picture[(width * height * quarters / 4) as usize..].chunks(scaled(*width)).take(scaled(*height));
            for (line, row) in plane.chunks_mut(scaled(CANVAS.width)).skip(scaled(*y)).zip(rows) {
                line[scaled(*x)..][..row.len()].copy_from_slice(row);
            }
        }
        plane
    });
    planes.collect::<Vec<_>>().concat().into()
}
