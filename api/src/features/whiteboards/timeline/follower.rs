//! Writes the timeline of the whiteboard that is shown in a recorded room, by comparing the directory with what has
//! been recorded so far. Every node has the directory, so it does not matter on which nodes people draw.

use std::collections::BTreeMap;
use std::iter::once;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use plenary_directory::model::{
    ElementId, FileContent, FileId, ParticipantId, ParticipantStatus, Recording, WhiteboardElement, WhiteboardId,
};
use plenary_directory::state::State;
use plenary_recording::WhiteboardWriter;
use serde_json::Value;

use super::{Change, Line, View};
use crate::features::whiteboards::export::IMAGE_TYPES;
use crate::features::whiteboards::picture::{Bounds, bounds_of};
use crate::features::whiteboards::slides::{Page, page_of};
use crate::room_bus::Element;

/// How many bytes can be recorded at once: a full whiteboard. Beyond this, changes wait, and an element that changes
/// again meanwhile is recorded only once.
const BURST_BYTES: u64 = 16 << 20;

/// The long-term limit, which is that of a small video. One person's handwriting takes about a tenth of it.
const BYTES_PER_MS: u64 = 32;

/// The maximum size of a recorded image in bytes. The web client scales photos down to less than a quarter of this.
const IMAGE_BYTES_MAX: u64 = 8 << 20;

/// How long to wait before reading an image again that could not be read.
const IMAGE_RETRY_MS: u64 = 10_000;

/// Follows the whiteboards of one recording on one node.
#[derive(Debug, Default)]
pub struct Follower {
    whiteboards: BTreeMap<WhiteboardId, Recorded>,
    budget: Budget,
}

/// What has happened since the previous look at the directory.
#[derive(Debug, Default)]
pub struct Changes {
    at_ms: u64,
    shown: Option<WhiteboardId>,
    /// The lines for the shown whiteboard, each with the people whose content it has.
    lines: Vec<(Vec<ParticipantId>, Vec<u8>)>,
}

/// An image that the caller has to read from storage, for [`Follower::add_image`].
#[derive(Debug)]
pub struct WantedImage {
    pub content: FileContent,
    whiteboard: WhiteboardId,
    file: FileId,
    media_type: String,
    /// Whose content the image is: the person who uploaded it, or who presents it if it is a slide.
    owner: ParticipantId,
    is_slide: bool,
}

/// A whiteboard as the timeline has it.
#[derive(Debug, Default)]
struct Recorded {
    elements: BTreeMap<ElementId, RecordedElement>,
    /// For each image that has been requested, the time of the next attempt; `u64::MAX` once it is recorded. A slide is
    /// recorded for each of its presenters, because any of them may be erased.
    images: BTreeMap<(FileId, ParticipantId), u64>,
    /// The page of a deck, and its presenter.
    slide: Option<(u16, ParticipantId)>,
    /// `None` until the first element is recorded.
    view: Option<View>,
}

#[derive(Debug)]
struct RecordedElement {
    revision: u64,
    /// The author, followed by the editors.
    people: Vec<ParticipantId>,
    /// `None` if the element can't be drawn or waits for its page, in which case it is not in the timeline.
    bounds: Option<Bounds>,
    /// Its page, if that was not the current one. The recording's audience gets a drawing only together with its page.
    waits_for: Option<u16>,
    image: Option<FileId>,
}

/// A leaky bucket for the bytes of a recording's timelines.
#[derive(Debug, Default)]
struct Budget {
    used: u64,
    at_ms: u64,
}

impl Follower {
    /// The whiteboard that is shown to everyone in the recorded room, if the recording can include it.
    #[must_use]
    pub fn shown(state: &State, recording: &Recording) -> Option<WhiteboardId> {
        // Nodes of an older release can't read parts with whiteboards.
        let is_recorded = recording.video && state.cluster_version() >= 3;
        let mut all = state.whiteboards(recording.meeting).filter(|one| one.is_shown && one.annotates.is_none());
        all.find(|one| is_recorded && one.room == recording.room).map(|one| one.id)
    }

    /// Returns what has changed, and at most one image to read. This takes long for a large whiteboard.
    pub fn look(&mut self, state: &State, recording: &Recording, at_ms: u64) -> (Changes, Option<WantedImage>) {
        let mut changes = Changes::without_whiteboard(at_ms);
        let Some(id) = Self::shown(state, recording) else { return (changes, None) };
        let deck = state.whiteboard(recording.meeting, id).filter(|one| one.slides.is_some());
        let slide = deck.and_then(|deck| {
            let presenter = deck.slides.as_ref()?.presenter.filter(|one| is_recorded(state, recording, *one))?;
            Some((Page::current(state, deck)?, presenter))
        });
        // Like a shared screen, slides are recorded only while their presenter agrees.
        if deck.is_some() && slide.is_none() {
            return (changes, None);
        }
        self.whiteboards.retain(|id, _| state.whiteboard(recording.meeting, *id).is_some());
        self.budget.drain(at_ms);
        let recorded = self.whiteboards.entry(id).or_default();
        let is_allowed = |people: &[ParticipantId]| people.iter().all(|one| is_recorded(state, recording, *one));
        if recorded.view.is_none() {
            changes.push(Vec::new(), Change::Clear);
        }
        // An element that somebody edits without having agreed stays as it was last recorded.
        recorded.elements.retain(|element, known| {
            let stays = state.element(id, element).is_some_and(|one| !one.is_deleted()) && is_allowed(&known.people);
            if !stays {
                changes.remove(element, known);
            }
            stays
        });
        let page = slide.map(|(page, _)| page.number);
        let is_new = |(element, stored): &(&ElementId, &WhiteboardElement)| {
            let is_due =
                |one: &RecordedElement| one.revision != stored.revision || page.is_some() && one.waits_for == page;
            !stored.is_deleted() && recorded.elements.get(*element).is_none_or(is_due)
        };
        let mut new: Vec<_> = state.elements(id).filter(is_new).collect();
        new.sort_by_key(|(_, stored)| stored.revision);
        let mut changed = None;
        for (element, stored) in new {
            let Some(people) = people_of(stored).filter(|people| is_allowed(people)) else { continue };
            if !self.budget.has_room() {
                break;
            }
            let before = changes.lines.len();
            let drawn = recorded.draw(element, stored, people, page, &mut changes);
            changed = drawn.into_iter().chain(changed).reduce(Bounds::with);
            self.budget.used += changes.lines[before..].iter().map(|(_, line)| line.len() as u64).sum::<u64>();
        }
        match slide {
            Some((page, presenter)) => recorded.turn_to(page, presenter, &mut changes),
            None => recorded.move_view(changed, &mut changes),
        }
        // The whiteboard takes the stage with its first recorded element. Until then, the speaker is more informative.
        changes.shown = recorded.view.map(|_| id);
        // Slides neither wait for the budget nor use it up. The size of their deck limits them.
        let of_slide = slide.and_then(|(page, presenter)| recorded.image_of(page, presenter, id, at_ms));
        let image =
            of_slide.or_else(|| self.budget.has_room().then(|| recorded.next_image(state, recording, id, at_ms))?);
        if let Some(image) = &image {
            recorded.images.insert((image.file, image.owner), at_ms + IMAGE_RETRY_MS);
        }
        (changes, image)
    }

    /// Adds the content of an image to the changes that it was returned with.
    pub fn add_image(&mut self, changes: &mut Changes, image: WantedImage, content: &[u8]) {
        let WantedImage { whiteboard, file, media_type, owner, is_slide, .. } = image;
        self.whiteboards.entry(whiteboard).or_default().images.insert((file, owner), u64::MAX);
        let data = BASE64_STANDARD.encode(content);
        if !is_slide {
            self.budget.used += data.len() as u64;
        }
        changes.push(vec![owner], Change::Image { id: file.to_string(), media_type, data });
    }
}

impl Recorded {
    /// Records a version of an element, and returns its bounds. `page` is the current page of a deck.
    fn draw(
        &mut self,
        id: &ElementId,
        stored: &WhiteboardElement,
        people: Vec<ParticipantId>,
        page: Option<u16>,
        changes: &mut Changes,
    ) -> Option<Bounds> {
        let json = Element::from_stored(id, stored).and_then(|element| element.json);
        let waits_for = page.and_then(|current| json.as_deref().map(page_of).filter(|own| *own != current));
        let json = json.filter(|_| waits_for.is_none());
        let drawable = json.and_then(|json| Some((bounds_of(&json)?, serde_json::from_str::<Value>(&json).ok()?)));
        let bounds = drawable.as_ref().map(|(bounds, _)| *bounds);
        let image = drawable.as_ref().and_then(|(_, element)| element["fileId"].as_str()?.parse().ok());
        let new = RecordedElement { revision: stored.revision, people: people.clone(), bounds, waits_for, image };
        match (drawable, self.elements.insert(id.clone(), new)) {
            (Some((_, element)), _) => changes.push(people, Change::Draw { element }),
            (None, Some(before)) => changes.remove(id, &before),
            (None, None) => {}
        }
        bounds
    }

    fn move_view(&mut self, changed: Option<Bounds>, changes: &mut Changes) {
        let Some(changed) = changed else { return };
        let all = self.elements.values().filter_map(|one| one.bounds).fold(changed, Bounds::with);
        let view = View::after(self.view, changed, all);
        if self.view.replace(view) != Some(view) {
            changes.push(Vec::new(), Change::View(view));
        }
    }

    fn turn_to(&mut self, page: Page<'_>, presenter: ParticipantId, changes: &mut Changes) {
        if self.slide.replace((page.number, presenter)) != Some((page.number, presenter)) {
            let view = *self.view.insert(View::of(page.bounds()));
            changes.push(vec![presenter], Change::Draw { element: page.element() });
            changes.push(Vec::new(), Change::View(view));
        }
    }

    fn is_due(&self, file: FileId, owner: ParticipantId, now_ms: u64) -> bool {
        self.images.get(&(file, owner)).is_none_or(|at_ms| *at_ms <= now_ms)
    }

    /// The image of a slide, unless it is recorded already.
    fn image_of(&self, page: Page<'_>, owner: ParticipantId, deck: WhiteboardId, now_ms: u64) -> Option<WantedImage> {
        self.is_due(page.file.id, owner, now_ms).then(|| WantedImage {
            content: page.content(),
            whiteboard: deck,
            file: page.file.id,
            media_type: page.file.media_type.clone(),
            owner,
            is_slide: true,
        })
    }

    /// An image that a recorded element shows, and whose content is not recorded yet.
    fn next_image(
        &self,
        state: &State,
        recording: &Recording,
        whiteboard: WhiteboardId,
        now_ms: u64,
    ) -> Option<WantedImage> {
        self.elements.values().filter_map(|one| one.image).find_map(|id| {
            // An element can name any file of the meeting: one from a private message, or a slide that was not shown.
            let file = state.file(recording.meeting, id);
            let file = file.filter(|file| file.whiteboard == Some(whiteboard) && file.slide.is_none())?;
            let content = state.file_content(file).filter(|content| content.size <= IMAGE_BYTES_MAX)?;
            let (media_type, owner) = (&file.info.media_type, file.participant);
            let is_wanted = self.is_due(id, owner, now_ms)
                && IMAGE_TYPES.contains(&media_type.as_str())
                && is_recorded(state, recording, owner);
            is_wanted.then(|| {
                let media_type = media_type.clone();
                WantedImage { content, whiteboard, file: id, media_type, owner, is_slide: false }
            })
        })
    }
}

impl Changes {
    /// No whiteboard is shown at this time.
    #[must_use]
    pub const fn without_whiteboard(at_ms: u64) -> Self {
        Self { at_ms, shown: None, lines: Vec::new() }
    }

    /// Adds the changes to the next part of the recording.
    pub fn write(self, writer: &mut WhiteboardWriter) {
        writer.show(self.shown, self.at_ms);
        if let Some(whiteboard) = self.shown {
            self.lines.iter().for_each(|(people, line)| writer.push(whiteboard, people, line));
        }
    }

    fn push(&mut self, people: Vec<ParticipantId>, change: Change) {
        let mut line = serde_json::to_vec(&Line { at_ms: self.at_ms, change }).expect("lines are plain data");
        line.push(b'\n');
        self.lines.push((people, line));
    }

    fn remove(&mut self, id: &ElementId, element: &RecordedElement) {
        if element.bounds.is_some() {
            // The line belongs to the author alone. Otherwise erasing an editor would bring back an earlier version.
            self.push(element.people[..1].to_vec(), Change::Remove { id: id.to_string() });
        }
    }
}

impl Budget {
    fn drain(&mut self, now_ms: u64) {
        self.used = self.used.saturating_sub(now_ms.saturating_sub(self.at_ms) * BYTES_PER_MS);
        self.at_ms = now_ms;
    }

    const fn has_room(&self) -> bool {
        self.used < BURST_BYTES
    }
}

/// The author and the editors of an element. `None` if some of them are unknown.
pub(super) fn people_of(element: &WhiteboardElement) -> Option<Vec<ParticipantId>> {
    let author = element.author.filter(|_| element.editors.len() < WhiteboardElement::EDITORS_MAX)?;
    Some(once(author).chain(element.editors.iter().copied()).collect())
}

/// Whether a participant's drawings may be recorded now. Besides agreeing, they must have been in the meeting during
/// the recording, because erasing a person does not rewrite the recordings that they were absent from.
fn is_recorded(state: &State, recording: &Recording, participant: ParticipantId) -> bool {
    let was_there = state.participant(recording.meeting, participant).is_some_and(|one| {
        let is_there = matches!(one.status, ParticipantStatus::Connected | ParticipantStatus::Reconnecting);
        one.joined_at.is_some() && (is_there || one.left_at.is_none_or(|left| left >= recording.started_at))
    });
    was_there && state.may_record(recording.meeting, participant)
}
