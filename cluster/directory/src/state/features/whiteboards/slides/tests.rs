//! Decks of slides.

use super::NewSlide;
use crate::model::{
    Permission, RoomId, SLIDE_TEXT_MAX, SLIDES_MAX, Slide, SlideSize, Slides, StorageQuota, Whiteboard, WhiteboardId,
};
use crate::state::features::moderation::tests::permissions::permit;
use crate::state::tests::*;
use crate::state::{RecordingRejection, ScheduleCommand, WhiteboardCommand, WhiteboardRejection};

/// The id of the deck in a meeting. The ids of its files are derived from it, and differ from those in other tests.
const fn deck_in(m: u128) -> WhiteboardId {
    WhiteboardId::from_uuid(Uuid::from_u128((m + 1) << 32))
}

fn create(m: u128, creator: Option<u128>) -> Command {
    let (meeting, name, creator) = (meeting(m), "Lecture".into(), creator.map(person));
    Command::Whiteboard(WhiteboardCommand::CreateSlides {
        meeting,
        whiteboard: deck_in(m),
        name,
        creator,
        room: None,
        planned_for: None,
    })
}

fn page(page: u16, pages: u16) -> NewSlide {
    let slide = Slide { width: 1_600, height: 900, text: format!("Secret {page}") };
    let [small, large] = [(100, 10), (200, 20)].map(|(id, size)| files::object(id + u128::from(page), size, &[1]));
    NewSlide { page, pages, slide, media_type: "image/webp".to_owned(), small, large }
}

fn add_within(m: u128, uploader: Option<u128>, slide: NewSlide, quota: StorageQuota) -> Command {
    let (meeting, uploader, slide) = (meeting(m), uploader.map(person), Arc::new(slide));
    Command::Whiteboard(WhiteboardCommand::AddSlide { meeting, whiteboard: deck_in(m), uploader, slide, quota })
}

fn add(slide: NewSlide) -> Command {
    add_within(1, None, slide, files::NO_LIMIT)
}

fn show(m: u128, presenter: Option<u128>, page: Option<u16>, opens: bool) -> Command {
    let (meeting, presenter) = (meeting(m), presenter.map(person));
    Command::Whiteboard(WhiteboardCommand::ShowSlide { meeting, whiteboard: deck_in(m), page, presenter, opens })
}

fn set_shown(m: u128, is_shown: bool) -> Command {
    let (meeting, is_shown) = (meeting(m), Some(is_shown));
    Command::Whiteboard(WhiteboardCommand::Update { meeting, whiteboard: deck_in(m), name: None, is_shown, room: None })
}

fn delete(m: u128) -> Command {
    Command::Whiteboard(WhiteboardCommand::Delete { meeting: meeting(m), whiteboard: deck_in(m) })
}

/// A command for random tests.
pub(crate) fn any_command(m: u128, p: Option<u128>, what: u8, number: u16) -> Command {
    match what {
        0 => create(m, p),
        1 | 2 => add_within(m, p, page(number, 2), files::NO_LIMIT),
        3 | 4 => show(m, p, Some(number), what == 3),
        _ if number == 1 => set_shown(m, false),
        _ => delete(m),
    }
}

/// A meeting in which Bob has added a deck of three pages, as this participant.
fn with_deck(creator: Option<u128>) -> Log {
    let mut log = Log::denying(&[Permission::Draw, Permission::ShareFiles]);
    assert_eq!(log.run_for(webhooks::author("bob", 1), create(1, creator)), Applied::Done);
    for n in 1..=3 {
        assert_eq!(log.run(add_within(1, creator, page(n, 3), files::NO_LIMIT)), Applied::Done);
    }
    log
}

fn deck(log: &Log) -> &Whiteboard {
    log.state.whiteboard(meeting(1), deck_in(1)).expect("it exists")
}

fn is_gone(log: &Log) -> bool {
    let files = log.state.files(meeting(1)).count();
    log.state.whiteboard(meeting(1), deck_in(1)).is_none() && files == 0 && log.state.storage_use(meeting(1)).bytes == 0
}

#[test]
fn pages_are_added_in_order_and_a_repeated_one_changes_nothing() {
    let mut log = Log::denying(&[]);
    log.run(create(1, None));
    let out_of_order = refused(WhiteboardRejection::OutOfOrder.into());
    assert_eq!(log.run(add(page(2, 3))), out_of_order);
    assert_eq!(log.run(add(page(1, 3))), Applied::Done);
    assert_eq!(log.run(add(page(2, 4))), out_of_order, "it is from another document");
    assert_eq!(log.run(add(NewSlide { page: 1, ..page(2, 3) })), Applied::Done);
    let stored = [SlideSize::Small, SlideSize::Large]
        .map(|size| log.state.slide(deck(&log), 1, size).map(|(_, slide, object)| (slide.text.as_str(), object.size)));
    assert_eq!(stored, [Some(("Secret 1", 10)), Some(("", 20))]);
    assert_eq!(log.state.storage_use(meeting(1)).bytes, 30);
}

#[test]
fn pages_beyond_a_limit_or_the_quota_are_refused() {
    let mut log = Log::denying(&[]);
    log.run(create(1, None));
    let first = || page(1, 3);
    for slide in [
        page(0, 3),
        page(4, 3),
        page(1, SLIDES_MAX + 1),
        NewSlide { slide: Slide { text: "a".repeat(SLIDE_TEXT_MAX + 1), ..first().slide }, ..first() },
        NewSlide { slide: Slide { height: 0, ..first().slide }, ..first() },
        NewSlide { small: files::object(1, SlideSize::Small.bytes_max() + 1, &[1]), ..first() },
    ] {
        assert_eq!(log.run(add(slide)), refused(Rejection::TooLarge));
    }
    let quota = StorageQuota { per_meeting: 29, per_tenant: 0 };
    assert_eq!(log.run(add_within(1, None, first(), quota)), refused(Rejection::MeetingStorageFull { limit: 29 }));
}

#[test]
fn hosts_presenters_and_a_creator_who_may_share_can_present() {
    let mut log = with_deck(Some(2));
    let allowed = |log: &Log| [1, 2, 3].map(|n| log.state.may_present(deck(log), person(n)));
    assert_eq!(allowed(&log), [true, true, false]);
    let refusal = refused(WhiteboardRejection::NotPresenter.into());
    for command in
        [show(1, Some(3), None, true), add_within(1, Some(3), page(1, 3), files::NO_LIMIT), set_shown(1, true)]
    {
        assert_eq!(log.run(command), refusal);
    }
    permit(&mut log, Permission::ShareScreen, false);
    log.assign_role(3, Role::Presenter);
    assert_eq!(allowed(&log), [true, false, true]);
    log.close(3, true);
    assert_eq!(allowed(&log), [true, false, false], "a presenter has to be in the call");
    log.run(delete(1));
    assert_eq!(
        log.run(create(1, Some(2))),
        refused(Rejection::PermissionDenied { permission: Permission::ShareScreen })
    );
}

#[test]
fn an_acting_host_cannot_present_the_hosts_deck() {
    let mut log = with_deck(None);
    log.close(1, true);
    assert_eq!(log.member(2).role, Role::CoHost);
    assert_eq!(log.run(show(1, Some(2), None, true)), refused(WhiteboardRejection::NotPresenter.into()));
}

#[test]
fn attendees_get_only_the_pages_that_were_shown_and_none_as_a_file() {
    let mut log = with_deck(Some(2));
    let readers = |log: &Log| [2, 3].map(|n| log.state.is_whiteboard_visible_to(deck(log), Some(person(n)), false));
    assert_eq!(readers(&log), [true, false]);
    log.run(show(1, Some(2), None, true));
    log.run(show(1, Some(2), Some(3), false));
    assert_eq!(log.run(show(1, Some(2), Some(4), false)), refused(WhiteboardRejection::NoSuchPage.into()));
    assert_eq!(readers(&log), [true; 2]);
    assert_eq!(deck(&log).slides.as_ref().map(|slides| (slides.page, slides.shown.clone())), Some((3, [1, 3].into())));
    assert!(!log.state.files(meeting(1)).any(|file| log.state.is_file_visible_to(file, Some(person(2)), true)));
}

/// A meeting that has not started, with a deck of three pages.
fn planned(meeting_type: MeetingType) -> Log {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 5 });
    let start_time = Some(Timestamp::from_millis(1_000_000));
    let new = NewMeeting { meeting_type, start_time, ..new_meeting(1) };
    for command in
        [Command::CreateMeeting(Arc::new(new)), create(1, None)].into_iter().chain((1..=3).map(|n| add(page(n, 3))))
    {
        assert_eq!(log.run(command), Applied::Done);
    }
    log
}

fn start(log: &mut Log) {
    assert_eq!(log.run(Command::Schedule(ScheduleCommand::Start { meeting: meeting(1) })), Applied::Done);
}

/// Ends an occurrence of a series, or the rehearsal of a single meeting.
fn end(log: &mut Log) {
    assert_eq!(log.run(Command::Schedule(ScheduleCommand::End { meeting: meeting(1) })), Applied::Done);
}

fn show_all(log: &mut Log) {
    for n in 1..=3 {
        assert_eq!(log.run(show(1, None, Some(n), true)), Applied::Done);
    }
}

fn shown_pages(log: &Log) -> Vec<u16> {
    deck(log).slides.iter().flat_map(|slides| slides.shown.iter().copied()).collect()
}

#[test]
fn shown_pages_stay_readable_until_a_later_occurrence_opens_the_deck() {
    for is_hidden_before_the_end in [false, true] {
        let mut log = planned(MeetingType::Recurring);
        start(&mut log);
        show_all(&mut log);
        if is_hidden_before_the_end {
            log.run(set_shown(1, false));
        }
        end(&mut log);
        start(&mut log);
        assert_eq!(shown_pages(&log), [1, 2, 3], "the first group keeps its recap");
        log.run(show(1, None, None, true));
        assert_eq!(shown_pages(&log), [1]);
        log.run(set_shown(1, false));
        log.run(show(1, None, Some(2), true));
        assert_eq!(shown_pages(&log), [1, 2], "a break in the same occurrence loses nothing");
    }
}

#[test]
fn a_rehearsal_leaves_no_page_readable() {
    let mut log = planned(MeetingType::Scheduled);
    start(&mut log);
    show_all(&mut log);
    end(&mut log);
    assert!(shown_pages(&log).is_empty() && !log.state.is_whiteboard_visible_to(deck(&log), None, false));
}

#[test]
fn of_the_pages_shown_before_the_start_only_one_that_is_still_shown_is_readable() {
    for (is_hidden, readable) in [(false, vec![3]), (true, vec![])] {
        let mut log = planned(MeetingType::Scheduled);
        show_all(&mut log);
        if is_hidden {
            log.run(set_shown(1, false));
        }
        start(&mut log);
        assert_eq!(shown_pages(&log), readable);
    }
}

#[test]
fn a_turn_neither_shows_a_hidden_deck_nor_reaches_another_room() {
    let mut log = with_deck(Some(2));
    let not_shown = refused(WhiteboardRejection::NotShown.into());
    log.run(show(1, Some(1), Some(2), true));
    breakouts::visit_room(&mut log, 1, 2, "Group");
    assert_eq!(log.run(show(1, Some(2), Some(3), false)), not_shown);
    log.run(set_shown(1, false));
    assert_eq!(log.run(show(1, Some(1), Some(3), false)), not_shown);
    log.run(show(1, Some(1), None, true));
    assert_eq!(deck(&log).slides.as_ref().map(|slides| slides.page), Some(2), "it opens where it was");
}

/// The pages that a participant may read.
fn pages_of(log: &Log, n: u128) -> Vec<u16> {
    (1..=3).filter(|page| log.state.is_page_visible_to(deck(log), *page, Some(person(n)), false)).collect()
}

/// The host shows the second page in a breakout room to Bob, while Cyd is in another.
fn shown_to_one_room(version: u8) -> Log {
    let mut log = with_deck(None);
    log.run(Command::SetClusterVersion { version });
    for (room, n) in [(1, 1), (1, 2), (2, 3)] {
        breakouts::visit_room(&mut log, room, n, "Group");
    }
    assert_eq!(log.run(show(1, Some(1), Some(2), true)), Applied::Done);
    log
}

#[test]
fn a_page_is_for_the_rooms_in_which_it_was_shown() {
    let mut log = shown_to_one_room(6);
    assert_eq!([1, 2, 3].map(|n| pages_of(&log, n)), [vec![1, 2, 3], vec![2], vec![]]);
    assert!(!log.state.is_whiteboard_visible_to(deck(&log), Some(person(3)), false));
    breakouts::visit_room(&mut log, 2, 1, "Group");
    log.run(show(1, Some(1), None, true));
    assert_eq!([2, 3].map(|n| pages_of(&log, n)), [[2], [1]], "it does not open at the other group's page");
    log.run(breakouts::set_open(1, false));
    assert_eq!([2, 3].map(|n| pages_of(&log, n)), [[2], [1]], "each group keeps its page");
    log.run(show(1, Some(1), Some(2), true));
    assert_eq!([2, 3].map(|n| pages_of(&log, n)), [vec![2], vec![1, 2]]);
}

#[test]
fn an_earlier_visit_to_a_room_gives_none_of_its_later_pages() {
    let mut log = shown_to_one_room(6);
    breakouts::visit_room(&mut log, 2, 2, "Group");
    log.run(show(1, Some(1), Some(3), false));
    breakouts::visit_room(&mut log, 1, 3, "Group");
    assert_eq!([2, 3].map(|n| pages_of(&log, n)), [vec![2], vec![2, 3]]);
}

#[test]
fn pages_that_were_shown_before_version_6_stay_readable() {
    let mut log = shown_to_one_room(5);
    assert_eq!(crate::format::Encoder::append(&mut Vec::new(), deck(&log)), 5);
    log.run(Command::SetClusterVersion { version: 6 });
    log.run(show(1, Some(1), Some(3), false));
    assert_eq!([2, 3].map(|n| pages_of(&log, n)), [vec![2, 3], vec![2]]);
}

#[test]
fn a_deck_that_is_shown_in_many_rooms_fits_into_the_store_and_stays_private() {
    let (mut slides, now) = (Slides::default(), Timestamp::from_millis(1 << 42));
    for (room, page) in (0..20).flat_map(|room| (1..=SLIDES_MAX).map(move |page| (room, page))) {
        assert!(slides.show(page, Some(RoomId::from_uuid(Uuid::from_u128(u128::MAX - room))), now));
    }
    let mut bytes = Vec::new();
    crate::format::Encoder::append(&mut bytes, &slides);
    assert!(bytes.len() < 28 * 1024, "{}", bytes.len());
    assert!(!(1..=SLIDES_MAX).any(|page| slides.was_shown(page, |_, _| false)));
}

#[test]
fn a_turn_from_a_second_device_counts_as_its_users_own() {
    let mut log = with_deck(None);
    second_device::connect_device(&mut log, 4, "ada", Device::SECOND);
    assert_eq!(log.run(show(1, Some(4), None, true)), Applied::Done);
    assert_eq!(deck(&log).presenter(), Some(person(1)));
}

#[test]
fn deleting_a_deck_or_erasing_its_creator_frees_its_storage() {
    let forget = || privacy::identity::forget("bob");
    for (creator, command) in [(Some(2), delete(1)), (Some(2), forget()), (None, forget())] {
        let mut log = with_deck(creator);
        assert_eq!(log.run(command), Applied::Done);
        assert!(is_gone(&log), "{creator:?}");
    }
}

#[test]
fn erasing_someone_who_helped_with_a_deck_leaves_it_whole() {
    let mut log = Log::denying(&[]);
    log.assign_role(2, Role::CoHost);
    log.run(create(1, Some(1)));
    log.run(add_within(1, Some(2), page(1, 1), files::NO_LIMIT));
    log.run(show(1, Some(2), None, true));
    log.run(privacy::identity::forget("bob"));
    assert_eq!((deck(&log).presenter(), log.state.files(meeting(1)).count()), (None, 2));
}

#[test]
fn a_held_deck_outlasts_its_owners_erasure_until_the_release() {
    for creator in [Some(2), None] {
        let mut log = with_deck(creator);
        log.run(recordings::start(1, 1, None));
        log.stop_recording(1);
        log.run(recordings::hold(1, true));
        assert_eq!(log.run(add(page(1, 3))), refused(RecordingRejection::Held.into()));
        log.run(privacy::identity::forget("bob"));
        let left = format!("{:?}", log.state);
        assert!(left.contains("Secret 3") && !left.contains("bob") && !left.contains("Lecture"), "{left}");
        log.run(recordings::hold(1, false));
        assert!(is_gone(&log) && log.state.forgot_at() == log.index);
    }
}

#[test]
fn only_what_was_drawn_backstage_leaves_the_slides_when_it_ends_in_either_way() {
    use crate::state::features::whiteboards::tests::{draw, drawn};
    let (id, on_deck) = (meeting(1), |n| draw(1, deck_in(1).uuid().as_u128(), vec![drawn(n, 1, 1, 1, "{}")]));
    let go_live = Command::Schedule(ScheduleCommand::GoLive { meeting: id, keeps_drawings: false });
    for end in [go_live, Command::EndMeeting { meeting: id }] {
        let mut log = Log::with_node();
        log.run(Command::SetClusterVersion { version: 7 });
        let mut new = new_meeting(1);
        (new.webinar.backstage, new.features.whiteboard_enabled) = (true, true);
        let start = Command::StartMeeting { meeting: id };
        for command in [Command::CreateMeeting(Arc::new(new)), create(1, None), on_deck(1), start, on_deck(2), end] {
            assert!(!matches!(log.run(command), Applied::Rejected(_)));
        }
        let drawings = |one: &Whiteboard| {
            let kept = log.state.elements(one.id).filter(|(_, element)| !element.is_deleted());
            format!("{}: {}", one.name, kept.map(|(id, _)| id.as_str()).collect::<String>())
        };
        let mut all: Vec<String> = log.state.whiteboards(id).map(drawings).collect();
        all.sort();
        assert_eq!(all, ["Backstage: Lecture: element-2", "Lecture: element-1"]);
    }
}
