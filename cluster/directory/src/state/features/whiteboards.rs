//! Whiteboards and their elements.
//!
//! While participants draw, their nodes forward each change immediately, and store the changes here about once a
//! second. An element can arrive several times, from several nodes and in any order; the highest version wins.
//! `api/adr/0003-whiteboards.md` gives the reasons.

mod backstage;
pub(crate) mod content;
mod elements;
pub(crate) mod rejection;
pub(crate) mod slides;
#[cfg(test)]
pub(crate) mod tests;
mod worksheets;

use std::collections::BTreeSet;
use std::sync::Arc;

use self::slides::NewSlide;
use crate::format::{enum_layout, struct_layout};
use crate::model::{
    Author, ElementId, ElementVersion, MeetingId, ParticipantId, RoomId, Slides, Source, StorageQuota, Timestamp,
    UserId, Whiteboard, WhiteboardElement, WhiteboardId,
};
use crate::state::invariant::ensure;
use crate::state::{
    Applied, ContentKind, EventKind, FeatureCommand, Growth, MeetingList, Need, Properties, Rejection, SegmentKind,
    State, WhiteboardRejection,
};

/// The maximum number of whiteboards and decks for one date in one room. Before cluster version 6, it counts all.
pub const WHITEBOARDS_MAX: usize = 20;

/// The maximum number of whiteboards and decks in a meeting: enough for 60 dates with 30 groups each.
pub const SERIES_WHITEBOARDS_MAX: usize = 2_000;

/// The maximum number of elements on a whiteboard.
pub const WHITEBOARD_ELEMENTS_MAX: usize = if cfg!(test) { 10 } else { 5_000 };

/// The maximum compressed size of the whiteboards that are drawn on at one date, in bytes.
pub const DRAWN_BYTES_MAX: usize = 16 * 1024 * 1024;

/// The maximum size of a compressed element, in bytes. The record has to fit into one value of the store (32 KiB).
pub const ELEMENT_BYTES_MAX: usize = 28 * 1024;

/// The maximum number of tombstones, which store the version of a deleted element. Beyond this limit, the oldest
/// [`PURGE_BATCH`] are purged.
pub const DELETED_ELEMENTS_MAX: usize = if cfg!(test) { 6 } else { 5_000 };
const PURGE_BATCH: usize = if cfg!(test) { 2 } else { 500 };

/// The name that replaces a whiteboard name chosen by an erased person.
const ANONYMOUS_NAME: &str = "Whiteboard";

/// A command about whiteboards.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum WhiteboardCommand {
    Create {
        meeting: MeetingId,
        whiteboard: WhiteboardId,
        name: Arc<str>,
        /// The creator, if they are a participant.
        creator: Option<ParticipantId>,
        /// See [`Whiteboard::annotates`]. The command has no effect if that screen is already being annotated.
        annotates: Option<ParticipantId>,
        /// Whether the whiteboard is immediately shown to everyone in the room.
        is_shown: bool,
        /// The breakout room in which the whiteboard is created.
        room: Option<RoomId>,
    },
    Update {
        meeting: MeetingId,
        whiteboard: WhiteboardId,
        /// The new status; `None` keeps the current status.
        name: Option<Arc<str>>,
        /// Whether to show the whiteboard; `None` leaves this unchanged. Each room shows only one whiteboard at a time.
        is_shown: Option<bool>,
        /// The breakout room in which the whiteboard is shown from now on.
        room: Option<RoomId>,
    },
    /// Deletes a whiteboard with everything on it. Has no effect if there is none.
    Delete { meeting: MeetingId, whiteboard: WhiteboardId },
    /// Stores elements, skipping those that are not newer than the stored version.
    Draw { meeting: MeetingId, whiteboard: WhiteboardId, elements: Vec<DrawnElement> },
    /// Creates a deck without pages. It is not shown yet.
    CreateSlides {
        meeting: MeetingId,
        whiteboard: WhiteboardId,
        name: Arc<str>,
        /// The creator, if they are a participant.
        creator: Option<ParticipantId>,
        /// The breakout room in which the deck is created.
        room: Option<RoomId>,
        planned_for: Option<Timestamp>,
    },
    /// Adds the next page to a deck. Has no effect if the deck has that page.
    AddSlide {
        meeting: MeetingId,
        whiteboard: WhiteboardId,
        /// `None` for a host who has never joined.
        uploader: Option<ParticipantId>,
        slide: Arc<NewSlide>,
        quota: StorageQuota,
    },
    /// Shows a page of a deck in the presenter's room, which lets attendees read it from then on.
    ShowSlide {
        meeting: MeetingId,
        whiteboard: WhiteboardId,
        /// `None` for the current page, or the first.
        page: Option<u16>,
        /// `None` for a host who has never joined.
        presenter: Option<ParticipantId>,
        /// Whether the deck may be hidden until now. A mere turn is refused then, so that a late key press does not
        /// show the deck again.
        opens: bool,
    },
}

/// A version of an element.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DrawnElement {
    pub id: ElementId,
    pub version: ElementVersion,
    /// The author of this version. It is stored only for an element's first version.
    pub author: Option<ParticipantId>,
    /// See [`WhiteboardElement::content`].
    pub content: Arc<[u8]>,
    /// See [`WhiteboardElement::editors`]. These editors are added to the stored list.
    pub editors: Vec<ParticipantId>,
}

struct_layout!(Whiteboard { id, meeting, name, creator, created_at, annotates, is_shown, room, is_private } since 3 {
    named_by,
} since 4 { changed_at, hidden_at } since 5 { slides } since 6 { planned_for });
struct_layout!(ElementVersion { number, nonce });
struct_layout!(WhiteboardElement { version, author, content, revision } since 3 { editors });
struct_layout!(DrawnElement { id, version, author, content } since 3 { editors });
enum_layout!(WhiteboardCommand {
    0 since 2: Create { meeting, whiteboard, name, creator, annotates, is_shown, room },
    1 since 2: Update { meeting, whiteboard, name, is_shown, room },
    2 since 2: Delete { meeting, whiteboard },
    3 since 2: Draw { meeting, whiteboard, elements },
    4 since 5: CreateSlides { meeting, whiteboard, name, creator, room; since 6 planned_for },
    5 since 5: AddSlide { meeting, whiteboard, uploader, slide, quota },
    6 since 5: ShowSlide { meeting, whiteboard, page, presenter, opens },
});

impl FeatureCommand for WhiteboardCommand {
    fn meeting(&self) -> Option<MeetingId> {
        let (Self::Create { meeting, .. }
        | Self::Update { meeting, .. }
        | Self::Delete { meeting, .. }
        | Self::Draw { meeting, .. }
        | Self::CreateSlides { meeting, .. }
        | Self::AddSlide { meeting, .. }
        | Self::ShowSlide { meeting, .. }) = self;
        Some(*meeting)
    }

    /// Audited commands count as ordinary user actions: anyone who draws may use them.
    fn properties(&self) -> Properties<'_> {
        match self {
            Self::Create { meeting, whiteboard, .. } | Self::CreateSlides { meeting, whiteboard, .. } => {
                Properties::audited_in("whiteboard.create", *meeting).by_anyone().creates(whiteboard.uuid())
            }
            Self::Update { meeting, .. } | Self::ShowSlide { meeting, opens: true, .. } => {
                Properties::audited_in("whiteboard.update", *meeting).by_anyone()
            }
            Self::Delete { meeting, .. } => {
                Properties::audited_in("whiteboard.delete", *meeting).by_anyone().frees_space()
            }
            Self::Draw { .. } | Self::AddSlide { .. } | Self::ShowSlide { .. } => Properties::default(),
        }
    }

    /// [`Self::Draw`] stores what a node has already accepted and shown to others. That node calls
    /// [`State::check_new_content`] first.
    fn growth(&self) -> Option<Growth<'_>> {
        match self {
            Self::Create { meeting, .. } | Self::CreateSlides { meeting, .. } | Self::AddSlide { meeting, .. } => {
                Some(Growth::Content(*meeting))
            }
            Self::Update { .. } | Self::Delete { .. } | Self::Draw { .. } | Self::ShowSlide { .. } => None,
        }
    }

    fn need(&self) -> Need {
        match self {
            Self::Draw { whiteboard, .. } => Need::All(SegmentKind::Drawing(*whiteboard)),
            Self::Delete { whiteboard, .. }
            | Self::Update { whiteboard, is_shown: Some(true), .. }
            | Self::ShowSlide { whiteboard, opens: true, .. } => Need::Whiteboard(*whiteboard),
            Self::Create { .. }
            | Self::CreateSlides { .. }
            | Self::AddSlide { .. }
            | Self::Update { .. }
            | Self::ShowSlide { .. } => Need::Nothing,
        }
    }

    fn execute(&self, state: &mut State, author: Option<&Author>) -> Result<Applied, Rejection> {
        let by = author.and_then(|author| author.user.as_ref());
        // Version 2 does not store who has chosen a name.
        let by = by.filter(|_| state.cluster_version() >= 3);
        match self {
            Self::Create { meeting, whiteboard, name, creator, annotates, is_shown, room } => {
                state.create_whiteboard(Whiteboard {
                    id: *whiteboard,
                    meeting: *meeting,
                    name: name.to_string(),
                    creator: *creator,
                    created_at: state.now,
                    annotates: *annotates,
                    is_shown: *is_shown || annotates.is_some(),
                    room: *room,
                    is_private: room.is_some(),
                    named_by: by.filter(|_| annotates.is_none()).cloned(),
                    changed_at: None,
                    hidden_at: None,
                    slides: None,
                    planned_for: None,
                })
            }
            Self::CreateSlides { meeting, whiteboard, name, creator, room, planned_for } => {
                state.create_whiteboard(Whiteboard {
                    id: *whiteboard,
                    meeting: *meeting,
                    name: name.to_string(),
                    creator: *creator,
                    created_at: state.now,
                    annotates: None,
                    is_shown: false,
                    room: *room,
                    is_private: room.is_some(),
                    named_by: by.cloned(),
                    changed_at: None,
                    hidden_at: None,
                    slides: Some(Arc::new(Slides { owner: by.cloned(), ..Slides::default() })),
                    planned_for: *planned_for,
                })
            }
            Self::AddSlide { meeting, whiteboard, uploader, slide, quota } => {
                state.add_slide(*meeting, *whiteboard, *uploader, slide, *quota)
            }
            Self::ShowSlide { meeting, whiteboard, page, presenter, opens } => {
                state.show_slide(*meeting, *whiteboard, *page, *presenter, *opens)
            }
            Self::Update { meeting, whiteboard, name, is_shown, room } => {
                state.update_whiteboard(*meeting, *whiteboard, name.as_deref(), by, *is_shown, *room)
            }
            Self::Delete { meeting, whiteboard } => {
                if let Some(found) = state.whiteboard(*meeting, *whiteboard) {
                    state.check_not_held(*meeting, found)?;
                    state.remove_whiteboard(*meeting, *whiteboard);
                    state.emit(EventKind::ListChanged { meeting: *meeting, list: MeetingList::Whiteboards });
                }
                Ok(Applied::Done)
            }
            Self::Draw { meeting, whiteboard, elements } => {
                let found = state.whiteboard(*meeting, *whiteboard).ok_or(WhiteboardRejection::NotFound)?;
                if state.is_frozen(*meeting, found) {
                    // Succeed without effect, because nodes would keep retrying after a rejection.
                    return Ok(Applied::Done);
                }
                // No further checks: hosts may have ended the meeting or revoked the permission after these elements
                // were drawn.
                elements.iter().for_each(|element| state.merge_element(*meeting, *whiteboard, element));
                state.purge_tombstones(*whiteboard);
                state.record_drawing(*meeting, *whiteboard);
                Ok(Applied::Done)
            }
        }
    }
}

/// The size of a whiteboard's content.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct WhiteboardSize {
    /// The number of elements, without deleted ones.
    pub elements: usize,
    /// The compressed size of the elements, in bytes.
    pub bytes: usize,
    /// The number of tombstones.
    pub deleted: usize,
}

impl WhiteboardSize {
    pub(crate) fn add(&mut self, element: &WhiteboardElement) {
        self.elements += usize::from(!element.is_deleted());
        self.deleted += usize::from(element.is_deleted());
        self.bytes += element.content.len();
    }

    fn remove(&mut self, element: &WhiteboardElement) {
        self.elements -= usize::from(!element.is_deleted());
        self.deleted -= usize::from(element.is_deleted());
        self.bytes -= element.content.len();
    }
}

/// A whiteboard after it is shown in a room.
fn shown_in(whiteboard: Whiteboard, room: Option<RoomId>) -> Whiteboard {
    Whiteboard { is_shown: true, room, is_private: whiteboard.is_private && whiteboard.room == room, ..whiteboard }
}

impl State {
    #[must_use]
    pub fn whiteboard(&self, meeting: MeetingId, id: WhiteboardId) -> Option<&Whiteboard> {
        self.whiteboards.get(&(meeting, id)).map(|whiteboard| &**whiteboard)
    }

    /// The whiteboards of a meeting, oldest first.
    pub fn whiteboards(&self, meeting: MeetingId) -> impl Iterator<Item = &Whiteboard> {
        self.whiteboards.prefixed(&meeting, None).map(|(_, whiteboard)| &**whiteboard)
    }

    /// Whether a reader may see a whiteboard. `reader` is `None` for users who have never joined. A deck is only for
    /// those who may read one of its pages.
    #[must_use]
    pub fn is_whiteboard_visible_to(
        &self,
        whiteboard: &Whiteboard,
        reader: Option<ParticipantId>,
        is_host: bool,
    ) -> bool {
        let has_been_in = |room| reader.is_some_and(|reader| self.may_read_room(whiteboard.meeting, reader, room));
        let is_visible = |page| self.is_page_visible_to(whiteboard, page, reader, is_host);
        // Those who may present read the first page even before it exists.
        let is_released =
            whiteboard.slides.as_ref().is_none_or(|slides| slides.shown.iter().copied().chain([1]).any(is_visible));
        is_host || is_released && whiteboard.room.filter(|_| whiteboard.is_private).is_none_or(has_been_in)
    }

    /// Checks that a participant may draw in a meeting.
    ///
    /// # Errors
    /// The reason why they may not.
    pub fn check_drawing(&self, meeting: MeetingId, participant: ParticipantId) -> Result<(), Rejection> {
        self.check_whiteboards_enabled(meeting)?;
        self.check_may_add(ContentKind::Whiteboards, meeting, participant)
    }

    fn check_whiteboards_enabled(&self, meeting: MeetingId) -> Result<(), Rejection> {
        let is_enabled = self.unless_ended(meeting)?.features.whiteboard_enabled;
        if is_enabled { Ok(()) } else { Err(WhiteboardRejection::Disabled.into()) }
    }

    fn create_whiteboard(&mut self, mut new: Whiteboard) -> Result<Applied, Rejection> {
        let meeting = new.meeting;
        // Only check the drawing permission if there is a creator. A host who never joined needs no permission.
        self.check_whiteboards_enabled(meeting)?;
        let check = if new.slides.is_some() { Self::check_presenting } else { Self::check_drawing };
        new.creator.map_or(Ok(()), |creator| check(self, meeting, creator))?;
        if self.whiteboards.contains_key(&(meeting, new.id)) {
            return Err(Rejection::AlreadyExists);
        }
        if let Some(sharer) = new.annotates {
            let room_of = |id| self.participant(meeting, id).and_then(|one| one.room);
            let room = room_of(sharer);
            // A screen can only be annotated from the sharer's room, since people in other rooms don't see it.
            let is_elsewhere = new.creator.is_some_and(|creator| room_of(creator) != room);
            if is_elsewhere || !self.index.sharing.contains(&(meeting, sharer)) {
                return Err(WhiteboardRejection::ScreenNotShared.into());
            }
            if self.annotation_of(meeting, sharer).is_some() {
                return Ok(Applied::Done);
            }
            (new.room, new.is_private) = (room, room.is_some());
        }
        self.check_whiteboard_limits(&new)?;
        self.put_whiteboard(new);
        Ok(Applied::Done)
    }

    fn check_whiteboard_limits(&self, new: &Whiteboard) -> Result<(), WhiteboardRejection> {
        let since = self.date_start(new.meeting).filter(|_| new.planned_for.is_none());
        let is_counted = |one: &&Whiteboard| {
            self.cluster_version() < 6
                || (one.planned_for, one.room, one.source()) == (new.planned_for, new.room, None)
                    && Some(one.created_at) >= since
        };
        if self.whiteboards(new.meeting).filter(is_counted).count() >= WHITEBOARDS_MAX {
            Err(WhiteboardRejection::TooMany)
        } else if self.whiteboards(new.meeting).count() >= SERIES_WHITEBOARDS_MAX {
            Err(WhiteboardRejection::TooManyInSeries)
        } else {
            Ok(())
        }
    }

    fn update_whiteboard(
        &mut self,
        meeting: MeetingId,
        id: WhiteboardId,
        name: Option<&str>,
        by: Option<&UserId>,
        is_shown: Option<bool>,
        room: Option<RoomId>,
    ) -> Result<Applied, Rejection> {
        let old = self.whiteboards.get(&(meeting, id)).cloned().ok_or(WhiteboardRejection::NotFound)?;
        let name = name.filter(|_| old.annotates.is_none()).map_or_else(|| old.name.clone(), str::to_owned);
        let mut new = Whiteboard { name, ..Whiteboard::clone(&old) };
        match is_shown.filter(|_| old.annotates.is_none()) {
            Some(true) if old.slides.is_some() => return Err(WhiteboardRejection::NotPresenter.into()),
            Some(true) => {
                self.check_whiteboards_enabled(meeting)?;
                new = shown_in(new, room);
            }
            Some(false) if old.is_shown => (new.is_shown, new.hidden_at) = (false, self.time_of_change(meeting)),
            Some(false) | None => {}
        }
        if new.name != old.name {
            self.check_not_held(meeting, &*old)?;
            new.named_by = by.cloned();
            new.changed_at = self.time_of_change(meeting);
        }
        self.check_change_of_room(&old, &new)?;
        if new != *old {
            self.put_whiteboard(new);
        }
        Ok(Applied::Done)
    }

    /// Checks that a whiteboard neither leaves the room of a held recording, nor enters that of one that has ended.
    fn check_change_of_room(&self, old: &Whiteboard, new: &Whiteboard) -> Result<(), Rejection> {
        if (new.room, new.is_private) == (old.room, old.is_private) {
            return Ok(());
        }
        self.check_not_held(old.meeting, old)?;
        self.check_not_frozen(new.meeting, new)
    }

    /// The whiteboard that annotates a participant's shared screen.
    #[must_use]
    pub fn annotation_of(&self, meeting: MeetingId, sharer: ParticipantId) -> Option<&Whiteboard> {
        self.whiteboards(meeting).find(|one| one.annotates == Some(sharer))
    }

    /// Stores a new or changed whiteboard, and emits an event. Showing it hides any other whiteboard in its room.
    fn put_whiteboard(&mut self, new: Whiteboard) {
        let meeting = new.meeting;
        if new.is_shown && new.annotates.is_none() {
            self.hide_whiteboards(meeting, |one| one.room == new.room);
        }
        self.whiteboards.insert((meeting, new.id), Arc::new(new));
        self.emit(EventKind::ListChanged { meeting, list: MeetingList::Whiteboards });
    }

    fn hide_whiteboards(&mut self, meeting: MeetingId, is_selected: impl Fn(&Whiteboard) -> bool) {
        let shown = self.whiteboards(meeting).filter(|one| one.is_shown && one.annotates.is_none() && is_selected(one));
        let hidden_at = self.time_of_change(meeting);
        for one in shown.cloned().collect::<Vec<Whiteboard>>() {
            self.whiteboards.insert((meeting, one.id), Arc::new(Whiteboard { is_shown: false, hidden_at, ..one }));
        }
    }

    pub(crate) fn remove_whiteboard(&mut self, meeting: MeetingId, id: WhiteboardId) {
        let elements: Vec<ElementId> = self.elements(id).map(|(element, _)| element.clone()).collect();
        for element in elements {
            self.put_element(id, &element, None);
        }
        self.delete_images(meeting, id);
        self.detach_worksheets(meeting, id);
        self.whiteboards.remove(&(meeting, id));
        if self.has_packs() {
            // An erasure deletes a deck without restoring its drawings.
            self.delete_segments_of(meeting, SegmentKind::Drawing(id));
        }
    }

    pub(crate) fn delete_whiteboards(&mut self, meeting: MeetingId) {
        let ids: Vec<WhiteboardId> = self.whiteboards(meeting).map(|one| one.id).collect();
        for id in ids {
            self.remove_whiteboard(meeting, id);
        }
    }

    /// Hides all whiteboards of a meeting. They can still be read.
    pub(crate) fn end_whiteboards(&mut self, meeting: MeetingId) {
        self.delete_blank_worksheets(meeting, |_| false);
        if self.whiteboards(meeting).any(|one| one.is_shown) {
            self.hide_whiteboards(meeting, |_| true);
            self.emit(EventKind::ListChanged { meeting, list: MeetingList::Whiteboards });
        }
    }

    /// Deletes the annotations on screens that are no longer shared.
    pub(crate) fn end_annotations(&mut self, meeting: MeetingId) {
        let sharers: Vec<ParticipantId> = self.whiteboards(meeting).filter_map(|one| one.annotates).collect();
        for sharer in sharers {
            self.end_annotation(meeting, sharer);
        }
    }

    /// Deletes the annotations on a participant's screen if it is no longer shared. A reconnecting participant keeps
    /// them, because the share resumes.
    pub(crate) fn end_annotation(&mut self, meeting: MeetingId, sharer: ParticipantId) {
        let participant = self.participant(meeting, sharer);
        let may_return = participant.is_some_and(|one| one.lost.is_some());
        let shares = participant.and_then(|one| one.session.as_ref()).is_some_and(|one| one.sends(Source::Screen));
        if !shares && !may_return {
            self.delete_annotation(meeting, sharer);
        }
    }

    /// Deletes the annotations on a participant's screen, even if it is still shared.
    pub(crate) fn delete_annotation(&mut self, meeting: MeetingId, sharer: ParticipantId) {
        if let Some(id) = self.annotation_of(meeting, sharer).map(|one| one.id) {
            self.remove_whiteboard(meeting, id);
            self.emit(EventKind::ListChanged { meeting, list: MeetingList::Whiteboards });
        }
    }

    /// Deletes a participant's drawings and texts from whiteboards, except in held recordings. Connected clients see
    /// the deletion.
    pub(crate) fn delete_drawings_of(&mut self, meeting: MeetingId, participant: ParticipantId) {
        let all: Vec<Whiteboard> = self.whiteboards(meeting).cloned().collect();
        for whiteboard in all {
            let id = whiteboard.id;
            let is_held = self.is_held(meeting, &whiteboard);
            let theirs = self.elements(id).filter(|(_, element)| !is_held && element.is_by(participant));
            for element in theirs.map(|(element, _)| element.clone()).collect::<Vec<ElementId>>() {
                self.erase_element(id, &element);
            }
            if whiteboard.creator == Some(participant) && whiteboard.slides.is_none() {
                let name = match (whiteboard.annotates, &whiteboard.named_by) {
                    (Some(_), _) => String::new(),
                    (None, Some(_)) => whiteboard.name.clone(),
                    (None, None) => ANONYMOUS_NAME.to_owned(),
                };
                self.put_whiteboard(Whiteboard { name, creator: None, ..whiteboard });
            }
        }
    }

    /// Replaces the names that a person has given to whiteboards.
    fn erase_whiteboard_names_of(&mut self, meeting: MeetingId, is_theirs: impl Fn(&UserId) -> bool) {
        let theirs = self.whiteboards(meeting).filter(|one| one.named_by.as_ref().is_some_and(&is_theirs));
        for whiteboard in theirs.cloned().collect::<Vec<Whiteboard>>() {
            self.put_whiteboard(Whiteboard { name: ANONYMOUS_NAME.to_owned(), named_by: None, ..whiteboard });
        }
    }

    pub(crate) fn check_whiteboards(&self) -> Result<(), String> {
        self.whiteboards.values().try_for_each(|one| self.check_deck(one))?;
        let shown = self.whiteboards.values().filter(|one| one.is_shown && one.annotates.is_none());
        let rooms: Vec<(MeetingId, Option<RoomId>)> = shown.map(|one| (one.meeting, one.room)).collect();
        ensure(rooms.iter().collect::<BTreeSet<_>>().len() == rooms.len(), || {
            "at most one whiteboard is shown in a room".to_owned()
        })
    }
}
