//! Whiteboards.

use std::collections::BTreeMap;

use proptest::prelude::*;

use crate::model::{ElementId, ElementVersion, Permission, PublishedTrack, Source, WhiteboardElement, WhiteboardId};
use crate::state::tests::*;
use crate::state::{
    DrawnElement, MeetingList, MeetingPatch, WHITEBOARD_ELEMENTS_MAX, WHITEBOARDS_MAX, WhiteboardCommand,
    WhiteboardRejection,
};

pub(crate) fn board(n: u128) -> WhiteboardId {
    WhiteboardId::from_uuid(Uuid::from_u128(n))
}

fn element(n: u64) -> ElementId {
    format!("element-{n}").parse().expect("a printable name")
}

pub(crate) fn create(m: u128, n: u128, p: u128, annotates: Option<u128>, is_shown: bool) -> Command {
    let (name, creator) = ("Ideas".into(), Some(person(p)));
    let (meeting, whiteboard, annotates, room) = (meeting(m), board(n), annotates.map(person), None);
    Command::Whiteboard(WhiteboardCommand::Create { meeting, whiteboard, name, creator, annotates, is_shown, room })
}

pub(crate) fn drawn(n: u64, number: u64, nonce: u64, p: u128, content: &str) -> DrawnElement {
    let (version, content) = (ElementVersion { number, nonce }, content.as_bytes().into());
    DrawnElement { id: element(n), version, author: Some(person(p)), content, editors: Vec::new() }
}

pub(crate) fn draw(m: u128, n: u128, elements: Vec<DrawnElement>) -> Command {
    Command::Whiteboard(WhiteboardCommand::Draw { meeting: meeting(m), whiteboard: board(n), elements })
}

fn show(n: u128, is_shown: bool, breakout: Option<u128>) -> Command {
    let (meeting, whiteboard, name, is_shown) = (meeting(1), board(n), None, Some(is_shown));
    let room = breakout.map(room);
    Command::Whiteboard(WhiteboardCommand::Update { meeting, whiteboard, name, is_shown, room })
}

/// A command for random tests.
pub(crate) fn any_command(m: u128, n: u128, p: u128, what: u8, number: u8) -> Command {
    let (whiteboard, meeting, number) = (board(n), meeting(m), u64::from(number));
    match what {
        0 => create(m, n, p, None, number > 1),
        1 => create(m, n, p, Some(p), true),
        2 => show(n, number > 1, (number > 2).then_some(p)),
        3 => Command::Whiteboard(WhiteboardCommand::Delete { meeting, whiteboard }),
        _ => draw(m, n, (0..8).map(|id| drawn(id, number, id, p, if number > 2 { "" } else { "{}" })).collect()),
    }
}

impl Log {
    pub(crate) fn content(&self, n: u64) -> &str {
        let element = self.state.element(board(1), &element(n)).expect("it was drawn");
        std::str::from_utf8(&element.content).expect("text")
    }

    fn shown(&self) -> Vec<WhiteboardId> {
        self.state.whiteboards(meeting(1)).filter(|one| one.is_shown).map(|one| one.id).collect()
    }

    fn share_screen(&mut self, n: u128, shares: bool) {
        let tracks = if shares { vec![PublishedTrack { source: Source::Screen, muted: false }] } else { Vec::new() };
        let (meeting, participant, session) = (meeting(1), person(n), session(n));
        assert_eq!(self.run(Command::PublishTracks { meeting, participant, session, tracks }), Applied::Done);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 100, ..ProptestConfig::default() })]

    /// Checks that the result is the same for any order, repetition and batching of element versions.
    #[test]
    fn the_greatest_version_of_each_element_wins(
        versions in prop::collection::vec((0..3_u64, 0..4_u64, 0..3_u64), 1..20),
        order in any::<prop::sample::Index>(),
        at_once in 1..5_usize,
    ) {
        let all: Vec<DrawnElement> = versions
            .iter()
            .map(|(id, number, nonce)| drawn(*id, *number, *nonce, 1, &format!("{number} {nonce}")))
            .collect();
        let mut log = Log::with_node();
        log.live(1);
        log.run(create(1, 1, 1, None, true));
        let (first, second) = all.split_at(order.index(all.len()));
        for part in [second, first, &all[..1]].concat().chunks(at_once) {
            prop_assert_eq!(log.run(draw(1, 1, part.to_vec())), Applied::Done);
        }
        let mut greatest: BTreeMap<ElementId, &DrawnElement> = BTreeMap::new();
        for one in &all {
            let known = greatest.entry(one.id.clone()).or_insert(one);
            let wins = one.version.number > known.version.number
                || one.version.number == known.version.number && one.version.nonce < known.version.nonce;
            if wins {
                *known = one;
            }
        }
        let stored: Vec<_> = log.state.elements(board(1)).map(|(id, one)| (id.clone(), one.content.clone())).collect();
        let expected: Vec<_> = greatest.into_iter().map(|(id, one)| (id, one.content.clone())).collect();
        prop_assert_eq!(stored, expected);
    }
}

#[test]
fn one_whiteboard_is_shown_at_a_time_in_each_room() {
    let mut log = Log::with_node();
    log.live(1);
    assert_eq!(log.run(create(1, 1, 1, None, true)), Applied::Done);
    assert_eq!(log.last_events(), [EventKind::ListChanged { meeting: meeting(1), list: MeetingList::Whiteboards }]);
    log.run(create(1, 2, 1, None, false));
    assert_eq!(log.shown(), [board(1)]);
    log.run(show(2, true, Some(7)));
    assert_eq!(log.shown(), [board(1), board(2)], "the second one in a breakout room");
    log.run(show(2, true, None));
    assert_eq!(log.shown(), [board(2)]);
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert_eq!(log.shown(), []);
    assert_eq!(log.run(show(1, true, None)), refused(Rejection::MeetingEnded));
    let late = vec![drawn(1, 1, 1, 1, "the last second")];
    assert_eq!(log.run(draw(1, 1, late)), Applied::Done, "people have drawn it before the meeting ended");
    log.run(Command::DeleteMeeting { meeting: meeting(1) });
    assert!(log.state.whiteboards.is_empty() && log.state.whiteboard_elements.is_empty());
}

#[test]
fn hosts_decide_who_draws() {
    let mut log = Log::with_node();
    log.live(2);
    log.run(Command::SetRole { meeting: meeting(1), participant: person(2), role: Role::Presenter });
    let patch = MeetingPatch { permissions: [(Permission::Draw, false)].into(), ..MeetingPatch::default() };
    log.run(Command::UpdateMeeting { meeting: meeting(1), patch: Arc::new(patch), expected: None });
    let denied = Rejection::PermissionDenied { permission: Permission::Draw };
    assert_eq!(log.run(create(1, 1, 1, None, true)), refused(denied));
    assert_eq!(log.run(create(1, 1, 2, None, true)), Applied::Done);
    assert_eq!(log.state.check_drawing(meeting(1), person(1)), Err(denied));

    let features = Some(Features { whiteboard_enabled: false, ..Features::default() });
    let patch = MeetingPatch { features, ..MeetingPatch::default() };
    log.run(Command::UpdateMeeting { meeting: meeting(1), patch: Arc::new(patch), expected: None });
    assert_eq!(log.state.check_drawing(meeting(1), person(2)), Err(WhiteboardRejection::Disabled.into()));
}

#[test]
fn annotations_last_as_long_as_the_screen_is_shared() {
    let mut log = Log::with_node();
    log.live(2);
    assert_eq!(log.run(create(1, 1, 2, Some(1), false)), refused(WhiteboardRejection::ScreenNotShared.into()));
    log.share_screen(1, true);
    assert_eq!(log.run(create(1, 1, 2, Some(1), false)), Applied::Done);
    assert_eq!(log.run(create(1, 2, 1, Some(1), false)), Applied::Done, "somebody else was a moment faster");
    assert_eq!(log.shown(), [board(1)]);
    log.close(1, false);
    assert_eq!(log.shown(), [board(1)], "the sharer has only lost the connection");
    log.open(1, 1);
    log.share_screen(1, false);
    assert_eq!(log.shown(), []);

    log.share_screen(1, true);
    log.run(create(1, 3, 2, Some(1), false));
    log.close(1, true);
    assert_eq!(log.shown(), []);
}

#[test]
fn whiteboards_and_their_elements_are_limited() {
    let mut log = Log::with_node();
    log.live(1);
    for number in 1..=WHITEBOARDS_MAX {
        assert_eq!(log.run(create(1, number as u128, 1, None, false)), Applied::Done);
    }
    assert_eq!(log.run(create(1, 99, 1, None, false)), refused(WhiteboardRejection::TooMany.into()));

    let many = |number, content: &str| (0..50).map(|id| drawn(id, number, 1, 1, content)).collect::<Vec<_>>();
    log.run(draw(1, 1, many(1, "{}")));
    let size = log.state.whiteboard_size(board(1));
    assert_eq!((size.elements, size.bytes), (2 * WHITEBOARD_ELEMENTS_MAX, 4 * WHITEBOARD_ELEMENTS_MAX));
    let before = log.state.revision();
    log.run(draw(1, 1, many(2, "")));
    assert_eq!(log.state.whiteboard_size(board(1)).elements, 0);
    let changed = log.state.elements_since(board(1), before);
    assert!(changed.map(|(_, one)| one).all(WhiteboardElement::is_deleted));
    for number in 3..40 {
        log.run(draw(1, 1, vec![drawn(0, number, 1, 1, "")]));
    }
    let size = log.state.whiteboard_size(board(1));
    assert!(size.deleted <= 7, "the oldest deletions are forgotten: {size:?}");
}

#[test]
fn drawings_of_forgotten_people_are_deleted_everywhere() {
    let mut log = Log::with_node();
    log.live(1);
    let ada = join(1, 7, Some("ada"), Role::Attendee);
    log.run(ada);
    log.open(7, 7);
    log.run(create(1, 1, 7, None, true));
    log.run(draw(1, 1, vec![drawn(1, 5, 5, 7, "from Ada"), drawn(2, 5, 5, 1, "from somebody else")]));
    log.run(draw(1, 1, vec![drawn(1, 6, 6, 1, "from Ada, moved by somebody else")]));
    let before = log.state.revision();
    log.run(Command::ForgetPerson {
        tenant: campus(),
        user: user("ada"),
        alias: user("somebody_1"),
        pseudonyms: Vec::new(),
    });
    assert_eq!([log.content(1), log.content(2)], ["", "from somebody else"]);
    let changed: Vec<_> = log.state.elements_since(board(1), before).map(|(id, one)| (id, one.version)).collect();
    assert_eq!(changed, [(&element(1), ElementVersion::ERASED)], "open pages delete it, whatever their version");
    let whiteboard = log.state.whiteboard(meeting(1), board(1)).expect("others have drawn on it");
    assert_eq!((whiteboard.name.as_str(), whiteboard.creator), ("Whiteboard", None));

    // Elements that were drawn just before the erasure arrive late from the nodes.
    log.run(draw(1, 1, vec![drawn(1, 9, 9, 1, "moved once more"), drawn(3, 1, 1, 7, "new from Ada")]));
    assert_eq!([log.content(1), log.content(3)], ["", ""]);
    let late = log.state.element(board(1), &element(3)).expect("a trace");
    assert_eq!((late.version, late.author), (ElementVersion::ERASED, None));
}

#[test]
fn erasure_anonymises_whiteboard_creators_who_never_connected() {
    let mut log = Log::with_node();
    log.live(1);
    log.run(join(1, 7, Some("ada"), Role::Attendee));
    assert_eq!(log.run(create(1, 1, 7, None, true)), Applied::Done);
    log.run(Command::ForgetPerson {
        tenant: campus(),
        user: user("ada"),
        alias: user("somebody_1"),
        pseudonyms: Vec::new(),
    });
    assert_eq!(log.state.participant(meeting(1), person(7)), None);
    let whiteboard = log.state.whiteboard(meeting(1), board(1)).expect("it remains");
    assert_eq!((whiteboard.name.as_str(), whiteboard.creator), ("Whiteboard", None));
}
