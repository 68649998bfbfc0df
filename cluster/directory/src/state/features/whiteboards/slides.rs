//! Slides: whiteboards with pages under their drawings. `api/adr/0030-slides.md` gives the reasons.
//!
//! Pages are added in order and never change. Those who may present can read all of them; everyone else can read only
//! those that have been shown to them in the occurrence that last used the deck, or in an earlier one of a series that
//! they may read: see [`Viewer::sees_page`].

mod cuts;
#[cfg(test)]
pub(crate) mod tests;

use std::sync::Arc;

use uuid::Uuid;

use super::shown_in;
use crate::format::struct_layout;
use crate::model::{
    File, FileInfo, MeetingId, MeetingType, Participant, ParticipantId, ParticipantStatus, Permission, Role,
    SLIDE_SIDE, SLIDE_TEXT_MAX, SLIDES_MAX, Slide, SlideSize, Slides, StorageQuota, StoredObject, Timestamp,
    Whiteboard, WhiteboardId, slide_file,
};
use crate::state::index::is_live;
use crate::state::invariant::ensure;
use crate::state::objects::ContentOf;
use crate::state::records::participants::is_visible;
use crate::state::{
    Applied, EventKind, MEDIA_TYPE_MAX, MeetingList, Rejection, SegmentKind, State, Viewer, WhiteboardRejection,
};

/// An upload announces only every this many pages, since each announcement wakes all sessions of the meeting.
const ANNOUNCED_PAGES: u16 = 10;

/// The first cluster version in which a page that is shown in a breakout room stays private for the other rooms.
const PAGES_PER_ROOM_SINCE: u8 = 6;

/// A page with its two uploaded images.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewSlide {
    pub page: u16,
    /// The number of pages in the document.
    pub pages: u16,
    pub slide: Slide,
    /// The media type of both images.
    pub media_type: String,
    pub small: Arc<StoredObject>,
    pub large: Arc<StoredObject>,
}

struct_layout!(Slides { pages, ready, page, shown, presenter, owner, is_erased } since 6 { rooms, earlier, source } since 7 {
    turned_at,
    cut,
});
struct_layout!(Slide { width, height, text });
struct_layout!(NewSlide { page, pages, slide, media_type, small, large });

impl NewSlide {
    fn images(&self) -> [(SlideSize, &Arc<StoredObject>); 2] {
        [(SlideSize::Small, &self.small), (SlideSize::Large, &self.large)]
    }

    fn is_within_limits(&self) -> bool {
        self.slide.text.len() <= SLIDE_TEXT_MAX
            && [self.slide.width, self.slide.height].iter().all(|side| (1..=SLIDE_SIDE).contains(side))
            && self.media_type.len() <= MEDIA_TYPE_MAX
            && self.images().iter().all(|(size, object)| object.size <= size.bytes_max())
    }
}

impl Viewer {
    /// Whether the viewer may read a page of a deck that they see.
    #[must_use]
    pub fn sees_page(&self, state: &State, deck: &Whiteboard, page: u16) -> bool {
        let earlier = deck.slides.as_ref().and_then(|slides| slides.earlier.get(&page));
        state.is_page_visible_to(deck, page, self.participant, self.is_host)
            || earlier.is_some_and(|at| self.periods.contain(*at)) && !cuts::is_cut(deck, page)
    }
}

impl State {
    /// Whether a participant may read all pages of a deck, add pages, show it and turn it. Being acting host is not enough.
    #[must_use]
    pub fn may_present(&self, deck: &Whiteboard, who: ParticipantId) -> bool {
        self.participant(deck.meeting, who).is_some_and(|one| {
            let has_role = match one.assigned_role() {
                Role::Host | Role::CoHost => true,
                Role::Presenter => is_visible(one),
                Role::Attendee => false,
            };
            let is_of_group = || {
                let may_read = || self.is_page_shown_to(deck, 1, Some(who));
                deck.source().is_some() && one.room.is_some() && one.room == deck.room && may_read()
            };
            check_admitted(one).is_ok()
                && (has_role
                    || is_of_group()
                    || deck.creator == Some(who) && self.check_presenting(deck.meeting, who).is_ok())
        })
    }

    /// The audience of a page and of all that is on it, among those whose periods include the deck. It consists of those
    /// who may present, and of those to whom the page was shown: everyone if that was in the main room, and otherwise
    /// those who have been in that breakout room since. `reader` is `None` for users who have never joined.
    #[must_use]
    pub fn is_page_visible_to(
        &self,
        deck: &Whiteboard,
        page: u16,
        reader: Option<ParticipantId>,
        is_host: bool,
    ) -> bool {
        is_host || self.is_page_shown_to(deck, page, reader) || reader.is_some_and(|one| self.may_present(deck, one))
    }

    fn is_page_shown_to(&self, deck: &Whiteboard, page: u16, reader: Option<ParticipantId>) -> bool {
        // A series keeps its rooms, so a visit can be from an earlier occurrence.
        let has_been_in = |room, since| {
            let mut visits = reader.into_iter().flat_map(|reader| self.room_visits_of(deck.meeting, reader));
            visits.any(|visit| visit.room == room && visit.left_at.is_none_or(|left| left >= since))
        };
        deck.slides.as_ref().is_some_and(|slides| slides.was_shown(page, has_been_in)) && !cuts::is_cut(deck, page)
    }

    /// One image of a page, with the object that holds it.
    #[must_use]
    pub fn slide(&self, deck: &Whiteboard, page: u16, size: SlideSize) -> Option<(&File, &Slide, &StoredObject)> {
        let (owner, page) = deck.source().filter(|_| page == 1).unwrap_or((deck.id, page));
        let file =
            self.file(deck.meeting, slide_file(owner, page, size)).filter(|file| file.whiteboard == Some(owner))?;
        Some((file, file.slide.as_deref()?, self.object_of(file)?))
    }

    /// Checks that a page can be added to a deck, before its images are uploaded. `uploader` is `None` for a host who has
    /// never joined.
    ///
    /// # Errors
    /// The reason why it can't.
    pub fn check_new_slide(
        &self,
        meeting: MeetingId,
        whiteboard: WhiteboardId,
        uploader: Option<ParticipantId>,
        page: u16,
        pages: u16,
    ) -> Result<(), Rejection> {
        let (deck, slides) = self.deck_for(meeting, whiteboard, uploader)?;
        self.check_not_frozen(meeting, deck)?;
        if pages > SLIDES_MAX || !(1..=pages).contains(&page) {
            return Err(Rejection::TooLarge);
        }
        let is_in_order = (slides.pages == 0 || slides.pages == pages) && page <= slides.ready + 1;
        if is_in_order { Ok(()) } else { Err(WhiteboardRejection::OutOfOrder.into()) }
    }

    /// Checks that a participant may bring slides of their own, which is like sharing a screen.
    pub fn check_presenting(&self, meeting: MeetingId, who: ParticipantId) -> Result<(), Rejection> {
        check_admitted(self.participant(meeting, who).ok_or(Rejection::ParticipantNotFound)?)?;
        self.check_permission(meeting, Some(who), Permission::ShareScreen)
    }

    /// A deck that someone wants to add to or to present.
    fn deck_for(
        &self,
        meeting: MeetingId,
        id: WhiteboardId,
        who: Option<ParticipantId>,
    ) -> Result<(&Whiteboard, &Slides), Rejection> {
        self.check_whiteboards_enabled(meeting)?;
        let deck = self.whiteboard(meeting, id).ok_or(WhiteboardRejection::NotFound)?;
        let slides = deck.slides.as_deref().ok_or(WhiteboardRejection::NotSlides)?;
        let may_present = who.is_none_or(|who| self.may_present(deck, who));
        if may_present { Ok((deck, slides)) } else { Err(WhiteboardRejection::NotPresenter.into()) }
    }

    pub(super) fn add_slide(
        &mut self,
        meeting: MeetingId,
        id: WhiteboardId,
        uploader: Option<ParticipantId>,
        new: &NewSlide,
        quota: StorageQuota,
    ) -> Result<Applied, Rejection> {
        let NewSlide { page, pages, .. } = *new;
        self.check_new_slide(meeting, id, uploader, page, pages)?;
        let (deck, slides) = self.deck_for(meeting, id, uploader)?;
        if page <= slides.ready {
            // A repeated upload. Nothing refers to its objects, so the nodes delete them.
            return Ok(Applied::Done);
        }
        if !new.is_within_limits() {
            return Err(Rejection::TooLarge);
        }
        if new.images().iter().any(|(size, _)| self.file(meeting, slide_file(id, page, *size)).is_some()) {
            return Err(Rejection::AlreadyExists);
        }
        self.check_storage(meeting, new.small.size + new.large.size, quota)?;
        let deck = with_slides(deck, Slides { pages, ready: page, ..slides.clone() });
        self.whiteboards.insert((meeting, id), Arc::new(deck));
        let participant = uploader.unwrap_or_else(|| ParticipantId::from_uuid(Uuid::nil()));
        for (size, object) in new.images() {
            let (file, media_type) = (slide_file(id, page, size), new.media_type.clone());
            let info = FileInfo { id: file, name: page.to_string(), media_type, size: object.size };
            let text = if size == SlideSize::Small { new.slide.text.clone() } else { String::new() };
            let (whiteboard, slide) = (Some(id), Some(Arc::new(Slide { text, ..new.slide })));
            self.put_object(meeting, file, Arc::clone(object), ContentOf::File);
            let (uploaded_at, packed) = (self.now, None);
            self.put_file(File { info, meeting, participant, uploaded_at, message: None, whiteboard, slide, packed });
        }
        if page == 1 || page == pages || page.is_multiple_of(ANNOUNCED_PAGES) {
            self.emit(EventKind::ListChanged { meeting, list: MeetingList::Whiteboards });
        }
        Ok(Applied::Done)
    }

    pub(super) fn show_slide(
        &mut self,
        meeting: MeetingId,
        id: WhiteboardId,
        page: Option<u16>,
        presenter: Option<ParticipantId>,
        opens: bool,
    ) -> Result<Applied, Rejection> {
        let (old, slides) = self.deck_for(meeting, id, presenter)?;
        let continues = self.has_same_audience(old);
        // A turn from a phone must not take the slides out of a recording to which only the laptop has consented.
        let presenter = presenter.and_then(|id| self.participant(meeting, id)).map(|one| self.leading_device(one));
        let room = presenter.and_then(|one| one.room);
        // The page at which another group stopped would give away the end.
        let resumes = (continues || old.is_shown) && slides.was_shown(slides.page, |other, _| Some(other) == room);
        let page = page.unwrap_or(if resumes { slides.page } else { 1 });
        if !(1..=slides.ready).contains(&page) {
            return Err(WhiteboardRejection::NoSuchPage.into());
        }
        if !(opens || old.is_shown && old.room == room) {
            return Err(WhiteboardRejection::NotShown.into());
        }
        let mut slides = Slides { page, presenter: presenter.map(|one| one.id), ..slides.clone() };
        if !continues {
            if let Some(end) = self.end_in_earlier_occurrence(old) {
                slides.keep_shown(end);
            }
            slides.clear_audience();
        }
        self.note_turn(old, &mut slides);
        let audience = room.filter(|_| self.cluster_version() >= PAGES_PER_ROOM_SINCE);
        // A new page is content of this occurrence, which those who attended only earlier ones don't get.
        let changed_at =
            if slides.show(page, audience, self.now) { self.time_of_change(meeting) } else { old.changed_at };
        let new = shown_in(Whiteboard { changed_at, ..with_slides(old, slides) }, room);
        self.check_change_of_room(old, &new)?;
        if new != *old {
            self.put_whiteboard(new);
        }
        Ok(Applied::Done)
    }

    /// Whether a deck would be shown to the people who saw its earlier pages. Nobody watches before the start, and in a
    /// personal room the visitor may have changed while the deck was hidden.
    fn has_same_audience(&self, deck: &Whiteboard) -> bool {
        self.meeting(deck.meeting).filter(|record| is_live(record)).is_some_and(|record| {
            deck.is_shown || deck.hidden_at > record.started_at && !self.keeps_visitors_apart(record.id)
        })
    }

    /// When a deck was hidden, if that was in an earlier occurrence of a series.
    fn end_in_earlier_occurrence(&self, deck: &Whiteboard) -> Option<Timestamp> {
        let is_series = self.meeting(deck.meeting)?.meeting_type == MeetingType::Recurring;
        let since = self.date_start(deck.meeting).filter(|_| is_series && !deck.is_shown)?;
        deck.hidden_at.filter(|at| *at <= since)
    }

    /// Makes the pages that were shown backstage private again, except the one that is on the stage.
    pub(crate) fn keep_only_current_pages(&mut self, meeting: MeetingId) {
        let shown = self.whiteboards(meeting).filter(|deck| deck.is_shown).filter_map(|deck| {
            let mut slides = Slides::clone(deck.slides.as_deref()?);
            slides.clear_audience();
            slides.show(slides.page, deck.room, self.now);
            Some(with_slides(deck, slides))
        });
        shown.collect::<Vec<Whiteboard>>().into_iter().for_each(|deck| self.put_whiteboard(deck));
    }

    /// Treats the decks that were hidden after `since` as never shown, because that was only a trial.
    pub(crate) fn reset_rehearsed_decks(&mut self, meeting: MeetingId, since: Option<Timestamp>) {
        // The room got its home at the start or the end that `since` is the time of.
        let start = self.meeting(meeting).and_then(|record| self.room(record.room)).map_or(0, |room| room.home_epoch);
        let rehearsed = self.whiteboards(meeting).filter(|deck| !deck.is_shown && deck.hidden_at > since);
        let reset = rehearsed.filter_map(|deck| {
            let slides = deck.slides.as_deref().filter(|slides| slides.page > 0)?;
            let mut slides = Slides { page: 0, presenter: None, ..slides.clone() };
            slides.clear_audience();
            // A deck with a later change is hidden from those who only know it from an earlier date.
            let is_drawn = self.elements_since(deck.id, start).next().is_some();
            let used_at = slides.earlier.values().max().copied().filter(|_| !is_drawn);
            let (changed_at, hidden_at) = (used_at.or(deck.changed_at), used_at.or(deck.hidden_at));
            Some(Whiteboard { changed_at, hidden_at, ..with_slides(deck, slides) })
        });
        reset.collect::<Vec<Whiteboard>>().into_iter().for_each(|deck| self.put_whiteboard(deck));
    }

    /// Deletes the decks of an erased person. A held one only loses the references to them.
    pub(super) fn erase_decks(&mut self, meeting: MeetingId, is_theirs: impl Fn(&Whiteboard, &Slides) -> bool) {
        let decks = self.whiteboards(meeting).filter_map(|deck| Some((deck, deck.slides.as_deref()?)));
        let erased = decks.filter(|(deck, slides)| is_theirs(deck, slides)).map(|(deck, slides)| Whiteboard {
            creator: None,
            ..with_slides(deck, Slides { owner: None, is_erased: true, ..slides.clone() })
        });
        for deck in erased.collect::<Vec<Whiteboard>>() {
            if self.is_held(meeting, &deck) {
                self.put_whiteboard(deck);
            } else {
                self.remove_whiteboard(meeting, deck.id);
                self.emit(EventKind::ListChanged { meeting, list: MeetingList::Whiteboards });
            }
        }
    }

    /// Deletes the decks of erased people that no hold keeps any more. Returns whether there were any.
    pub(crate) fn erase_released_decks(&mut self, meeting: MeetingId) -> bool {
        let before = self.whiteboards(meeting).count();
        self.erase_decks(meeting, |_, slides| slides.is_erased);
        self.whiteboards(meeting).count() < before
    }

    /// Deletes a participant's own decks, and the references to them in those that they have presented.
    pub(super) fn erase_slides_of(&mut self, meeting: MeetingId, who: ParticipantId) {
        self.erase_decks(meeting, |deck, _| deck.creator == Some(who));
        let presented = self.whiteboards(meeting).filter_map(|deck| {
            let slides = deck.slides.as_deref().filter(|slides| slides.presenter == Some(who))?;
            Some(with_slides(deck, Slides { presenter: None, ..slides.clone() }))
        });
        presented.collect::<Vec<Whiteboard>>().into_iter().for_each(|deck| self.put_whiteboard(deck));
    }

    pub(super) fn check_deck(&self, deck: &Whiteboard) -> Result<(), String> {
        let Some(Slides { pages, ready, page, shown, rooms, .. }) = deck.slides.as_deref() else { return Ok(()) };
        let id = deck.id;
        let has_pages = (1..=*ready).all(|page| self.slide(deck, page, SlideSize::Small).is_some())
            || !deck.is_shown && self.has_archived(deck.meeting, SegmentKind::Files);
        ensure(ready <= pages && has_pages, || format!("{id} has the pages that are ready"))?;
        ensure(rooms.keys().all(|page| shown.contains(page)), || format!("{id} has rooms only for shown pages"))?;
        let has_current = if *page == 0 { !deck.is_shown && shown.is_empty() } else { shown.contains(page) };
        ensure(has_current && shown.iter().all(|page| (1..=*ready).contains(page)), || {
            format!("{id} has shown its current page, and only pages that are ready")
        })
    }
}

fn with_slides(deck: &Whiteboard, slides: Slides) -> Whiteboard {
    Whiteboard { slides: Some(Arc::new(slides)), ..deck.clone() }
}

const fn check_admitted(one: &Participant) -> Result<(), Rejection> {
    match one.status {
        ParticipantStatus::Removed => Err(Rejection::ParticipantRemoved),
        ParticipantStatus::Waiting => Err(Rejection::NotAdmitted),
        ParticipantStatus::Invited
        | ParticipantStatus::Joining
        | ParticipantStatus::Connected
        | ParticipantStatus::Reconnecting
        | ParticipantStatus::Left => Ok(()),
    }
}
