//! Searches return the same results as a full scan.

use std::sync::Arc;

use proptest::prelude::*;
use uuid::Uuid;

use super::words::{Numbers, Part, Words};
use super::*;
use crate::model::{Invitation, InvitationId, MeetingId, RoomId, Timestamp, UserId};
use crate::state::{AccountCommand, Command, MeetingPatch, NewMeeting, Proposal, ProposalId};

fn campus() -> TenantId {
    "campus".parse().expect("a tenant")
}

fn id(number: u128) -> MeetingId {
    MeetingId::from_uuid(Uuid::from_u128(number))
}

/// A test state to which commands are applied.
#[derive(Default)]
struct Log(Arc<State>);

impl Log {
    fn run(&mut self, command: Command) {
        let (index, mut state) = (self.0.revision() + 1, State::clone(&self.0));
        let id = ProposalId { proposer: crate::model::NodeId::new(1), epoch: 0, sequence: index };
        state.apply(index, &Proposal { id, time: Timestamp::from_millis(1), command, author: None });
        self.0 = Arc::new(state);
    }

    fn create(&mut self, number: u128, name: &str, start: i64) {
        let room = RoomId::from_uuid(Uuid::from_u128(number));
        let mut meeting = NewMeeting::new(id(number), room, campus(), "ada".parse().expect("a user"), name);
        meeting.start_time = Some(Timestamp::from_millis(start));
        self.run(Command::CreateMeeting(Arc::new(meeting)));
    }

    fn rename(&mut self, number: u128, name: &str) {
        let patch = Arc::new(MeetingPatch { name: Some(name.to_owned()), ..MeetingPatch::default() });
        self.run(Command::UpdateMeeting { meeting: id(number), patch, expected: None });
    }

    fn add_person(&mut self, user: &str, name: &str, email: Option<&str>) {
        let person = Person {
            tenant: campus(),
            id: user.parse().expect("a user"),
            name: name.to_owned(),
            email: email.map(ToOwned::to_owned),
            user_type: Some("teacher".to_owned()),
            other_emails: Vec::new(),
            image: None,
            seen_at: Timestamp::default(),
        };
        self.run(Command::UpdatePerson(Arc::new(person)));
    }
}

fn numbers(found: &FoundMeetings, before: Option<u128>) -> Vec<u128> {
    found.newest(before.map(id)).map(|id| id.uuid().as_u128()).collect()
}

#[test]
fn meetings_are_found_by_parts_of_words_and_by_time() {
    let (mut log, search) = (Log::default(), Search::new(str::to_lowercase));
    for (number, name) in [(10, "Weekly Standup"), (30, "Weekly planning"), (40, "🎉 party")] {
        log.create(number, name, i64::try_from(number).expect("small"));
    }
    let text = |log: &Log, text: &str| {
        let filter = MeetingFilter { text: Some(text), ..MeetingFilter::default() };
        numbers(&search.meetings(&log.0, &campus(), &filter), None)
    };
    assert_eq!(text(&log, "eek"), [30, 10]);
    assert_eq!((text(&log, "ly stand"), text(&log, "🎉"), text(&log, "none")), (vec![10], vec![40], vec![]));
    assert_eq!(
        (text(&log, "week stand"), text(&log, "ly tand")),
        (vec![], vec![]),
        "only the ends can be in longer words"
    );
    // Ids are ordered by the clocks of the nodes that create them.
    log.create(20, "Standup", 20);
    log.create(35, "Stand", 35);
    assert_eq!(text(&log, "stand"), [35, 20, 10]);
    log.rename(35, "Lunch");
    assert_eq!(text(&log, "lunch"), [35]);
    let from = |from, to| MeetingFilter {
        from: Some(Timestamp::from_millis(from)),
        to: Some(Timestamp::from_millis(to)),
        ..MeetingFilter::default()
    };
    let found = search.meetings(&log.0, &campus(), &from(20, 40));
    assert_eq!((numbers(&found, None), numbers(&found, Some(30))), (vec![35, 30, 20], vec![20]));
    assert!(found.contains(id(30)) && !found.contains(id(40)) && !found.contains(id(1)));
    assert!(search.meetings(&log.0, &campus(), &from(40, 20)).is_empty());
    assert!(search.meetings(&log.0, &"elsewhere".parse().expect("a tenant"), &from(0, 99)).is_empty());
}

#[test]
fn people_are_found_by_the_beginnings_of_words() {
    let (mut log, search) = (Log::default(), Search::new(str::to_lowercase));
    for (user, name) in [("u1", "Jörg Śmith"), ("u2", "Jorge Luis"), ("u3", "Ada")] {
        log.add_person(user, name, Some(&format!("{user}@example.org")));
    }
    let find = |log: &Log, texts: &[&str], filter: PeopleFilter<'_>| {
        let texts: Vec<String> = texts.iter().map(ToString::to_string).collect();
        let found = search.people(&log.0, &campus(), &PeopleFilter { texts: &texts, limit: 10, ..filter });
        assert_eq!(found.total, found.people.len());
        found.people.iter().map(|person| person.id.to_string()).collect::<Vec<_>>()
    };
    let found = |log: &Log, text: &str| find(log, &[text], PeopleFilter::default());
    assert_eq!(found(&log, "JORG"), ["u2", "u1"], "in the order of their names");
    assert_eq!((found(&log, "smi jo"), found(&log, "u3@example")), (vec!["u1".to_owned()], vec!["u3".to_owned()]));
    assert_eq!((found(&log, "org").len(), found(&log, "mith").len(), found(&log, " - ").len()), (3, 0, 0));
    assert_eq!(find(&log, &["ada", "luis"], PeopleFilter::default()), ["u3", "u2"]);
    let few = search.people(
        &log.0,
        &campus(),
        &PeopleFilter { texts: &["org".to_owned()], limit: 2, ..PeopleFilter::default() },
    );
    let names: Vec<&str> = few.people.iter().map(|person| person.name.as_str()).collect();
    assert_eq!((names, few.total), (vec!["Ada", "Jorge Luis"], 3));
    let types = ["student".to_owned()];
    assert!(find(&log, &["ada"], PeopleFilter { types: &types, ..PeopleFilter::default() }).is_empty());
    log.add_person("u3", "Grace", Some("u3@example.org"));
    assert_eq!((found(&log, "ada").len(), found(&log, "grace")), (0, vec!["u3".to_owned()]));

    let room = RoomId::from_uuid(Uuid::from_u128(1));
    let mut meeting = NewMeeting::new(id(1), room, campus(), "u2".parse().expect("a user"), "M");
    meeting.invited = vec!["U3@EXAMPLE.ORG".to_owned()];
    log.run(Command::CreateMeeting(Arc::new(meeting)));
    assert_eq!(find(&log, &["org"], PeopleFilter { except: Some(id(1)), ..PeopleFilter::default() }), ["u1"]);
    let forgotten: UserId = "u1".parse().expect("a user");
    log.run(Command::ForgetPerson {
        tenant: campus(),
        user: forgotten,
        alias: "gone".parse().expect("a user"),
        pseudonyms: Vec::new(),
    });
    assert!(found(&log, "smith").is_empty());
}

#[test]
fn invited_people_are_found_until_their_invitation_expires() {
    let (mut log, search) = (Log::default(), Search::new(str::to_lowercase));
    log.run(Command::Account(AccountCommand::Invite(Arc::new(Invitation {
        id: InvitationId::from_uuid(Uuid::from_u128(1)),
        tenant: campus(),
        email: Some("ada@example.org".to_owned()),
        user_type: None,
        digest: [0; 32],
        created_at: Timestamp::default(),
        expires_at: Timestamp::from_millis(100),
        created_by: None,
        name: None,
    }))));
    let texts = ["ada".to_owned()];
    for (now, total) in [(99, 1), (100, 0)] {
        let now = Timestamp::from_millis(now);
        let filter = PeopleFilter { texts: &texts, limit: 10, now, ..PeopleFilter::default() };
        assert_eq!(search.people(&log.0, &campus(), &filter).total, total);
    }
}

#[test]
fn an_index_with_many_outdated_entries_is_built_anew() {
    let mut log = Log::default();
    log.create(1, "Standup", 1);
    let mut indexes = Indexes::default();
    indexes.follow(&log.0, str::to_lowercase);
    indexes.outdated = OUTDATED_MIN + 1;
    log.rename(1, "Lunch");
    indexes.follow(&log.0, str::to_lowercase);
    assert_eq!((indexes.outdated, indexes.tenants[&campus()].meetings.find(&MeetingFilter::default()).len()), (0, 1));
}

proptest! {
    #[test]
    fn words_and_numbers_agree_with_a_plain_search(
        texts in prop::collection::vec(prop::collection::vec("[ab]{1,4}", 1..4), 1..150), part in "[ab]{1,3}", end in 0_u32..200,
    ) {
        let mut words = Words::default();
        for (number, text) in (0..).zip(&texts) {
            text.iter().for_each(|word| words.add(number, word));
        }
        let expected = |has: &dyn Fn(&String) -> bool| -> Vec<u32> {
            (0..).zip(&texts).filter(|(_, text)| text.iter().any(has)).map(|(number, _)| number).collect()
        };
        let text = Part { text: &part, ..Part::default() };
        let containing = words.find(text);
        let expected_containing = expected(&|word| word.contains(&part));
        prop_assert_eq!(containing.iter().collect::<Vec<_>>(), expected_containing.clone());
        prop_assert_eq!(containing.len(), expected_containing.len());
        prop_assert_eq!(containing.last_before(end), expected_containing.iter().copied().rfind(|number| *number < end));
        let ending = words.find(Part { is_end: true, ..text });
        prop_assert_eq!(ending.iter().collect::<Vec<_>>(), expected(&|word| word.ends_with(&part)));
        let whole = words.find(Part { is_start: true, is_end: true, ..text });
        prop_assert_eq!(whole.iter().collect::<Vec<_>>(), expected(&|word| *word == part));
        let starting = words.find(Part { is_start: true, ..text });
        prop_assert_eq!(starting.iter().collect::<Vec<_>>(), expected(&|word| word.starts_with(&part)));
        let mut both = containing.clone();
        both.keep_common(&starting);
        prop_assert_eq!(both.iter().collect::<Vec<_>>(), starting.iter().collect::<Vec<_>>());
        let mut all = Numbers::default();
        all.add_all(&containing);
        prop_assert_eq!(all.iter().collect::<Vec<_>>(), expected_containing);
    }
}
