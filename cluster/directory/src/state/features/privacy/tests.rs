//! Erasure, and the audit trail.

mod holds;
pub(crate) mod identity;

use crate::model::{
    ApiKey, AuditEntry, Author, ChainHash, KeyId, MailQuota, MeetingStatus, PollKind, QuestionStatus, SubjectId,
};
use crate::state::AccountCommand;
use crate::state::tests::*;

/// A name that can't occur elsewhere in the state.
const NAME: &str = "Zyxomma";

fn author(subject: u64) -> Author {
    Author {
        tenant: campus(),
        user: Some(user(NAME)),
        subject: SubjectId::new(subject),
        sealed: format!("sealed {subject}"),
        request: None,
        network: None,
        key: None,
    }
}

fn forget() -> Command {
    let tenant = campus();
    Command::ForgetPerson { tenant, user: user(NAME), alias: user("somebody_1"), pseudonyms: Vec::new() }
}

impl Log {
    pub(crate) fn run_for(&mut self, author: Author, command: Command) -> Applied {
        self.index += 1;
        let id = ProposalId { proposer: NodeId::new(1), epoch: 0, sequence: self.index };
        let proposal = Proposal { id, time: Timestamp::from_millis(0), command, author: Some(Arc::new(author)) };
        let applied = self.state.apply(self.index, &proposal);
        assert_eq!(self.state.check(), Ok(()));
        applied
    }

    /// Adds a person who created a meeting, joined it with others and sent a chat message.
    fn add_person_with_data(&mut self) {
        self.run(chat::update_person(NAME, NAME));
        let theirs =
            NewMeeting { creator: user(NAME), invited: vec![NAME.to_owned(), "bob".to_owned()], ..new_meeting(1) };
        self.run_for(author(7), Command::CreateMeeting(Arc::new(theirs)));
        self.run_for(author(8), Command::StartMeeting { meeting: meeting(1) });
        for (number, who) in [(1, NAME), (2, "bob")] {
            assert!(matches!(self.run(join(1, number, Some(who), Role::Attendee)), Applied::Joined { .. }));
            assert_eq!(self.open(number, number), Applied::Done);
        }
        let said = chat::say(1, 1, None, &format!("{NAME} was here"));
        assert_eq!(self.run(said), Applied::Done);
        let changes = [("greeting".to_owned(), Some(format!("{NAME} is here")))].into();
        let command = Command::SetAttributes { meeting: meeting(1), participant: person(1), changes };
        assert_eq!(self.run(command), Applied::Done);
    }
}

#[test]
fn messages_to_waiting_rooms_are_deleted_with_their_meeting_or_their_author() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    for n in [1, 2] {
        log.run(Command::CreateMeeting(Arc::new(new_meeting(n))));
        let message = Command::WriteToWaitingRoom { meeting: meeting(n), name: NAME.to_owned(), text: "Soon".into() };
        assert_eq!(log.run_for(author(7), message), Applied::Done);
    }
    assert_eq!(log.run(Command::DeleteMeeting { meeting: meeting(1) }), Applied::Done);
    assert_eq!(log.run(forget()), Applied::Done);
    assert_eq!(log.state.waiting_room_message(meeting(2)), None);
}

#[test]
fn forgetting_a_person_removes_their_data_from_the_state() {
    let mut log = Log::with_node();
    // This webhook receives events about the person.
    log.run(webhooks::create(1));
    log.add_person_with_data();
    let key = ApiKey {
        id: KeyId::from_uuid(Uuid::nil()),
        tenant: campus(),
        name: "a script".to_owned(),
        user: user(NAME),
        user_type: None,
        digest: [0; 32],
        created_at: Timestamp::default(),
        expires_at: None,
        created_by: None,
        platform: None,
    };
    log.run(Command::CreateKey(Arc::new(key)));
    for what in [0, 2] {
        assert_eq!(log.run(accounts::account_command(1, NAME, false, what)), Applied::Done, "they have an account");
    }
    let from_them = |p, email| {
        let people = Arc::new([invitations::invitee(p, None, email, Role::Attendee)]);
        Command::InviteByMail {
            meeting: meeting(1),
            people,
            notify: false,
            from: user(NAME),
            message: "Do come".into(),
            quota: MailQuota::default(),
        }
    };
    for (number, to) in [(8, "eve"), (9, NAME)] {
        assert!(matches!(log.run(from_them(number, to)), Applied::Mailed { .. }));
    }
    assert!(matches!(log.run(mail::invite_by_mail(1, 10, None, "cyd")), Applied::Mailed { .. }));
    assert!(format!("{:?}", log.state).to_lowercase().contains(&NAME.to_lowercase()));

    assert_eq!(log.run_for(author(7), forget()), Applied::Done);
    let left = format!("{:?}", log.state).to_lowercase();
    assert!(!left.contains(&NAME.to_lowercase()), "{left}");
    assert_eq!(log.state.forgotten().collect::<Vec<_>>(), [SubjectId::new(7), SubjectId::new(8)]);
    assert_eq!(log.state.forgot_at(), log.index);

    let gone = log.state.participant(meeting(1), person(1)).expect("the record stays");
    assert_eq!((gone.session.is_some(), gone.name.as_str()), (false, "Somebody"));
    let bob = log.state.participant(meeting(1), person(2)).expect("not affected");
    assert_eq!((bob.session.is_some(), bob.role), (true, Role::Host), "a new host is appointed");
    assert_eq!(log.state.mails(&campus()).count(), 1, "the one between two other people");
    assert_eq!(log.run(forget()), refused(Rejection::PersonNotFound));
}

#[test]
fn breakout_rooms_are_not_called_after_the_forgotten_creator_of_their_meeting() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    log.add_person_with_data();
    breakouts::visit_room(&mut log, 1, 2, &format!("With {NAME}"));
    breakouts::visit_room(&mut log, 2, 2, &format!("{NAME} ").repeat(30));
    assert_eq!(log.run(forget()), Applied::Done);
    assert!(!format!("{:?}", log.state).contains(NAME));
    let rooms = log.state.breakouts(meeting(1)).expect("they stay").rooms.iter();
    assert_eq!(rooms.map(|room| room.name.len()).collect::<Vec<_>>(), ["With Somebody".len(), 240]);
    let visits = log.state.room_visits_of(meeting(1), person(2));
    assert_eq!(visits.map(|visit| visit.name.len()).collect::<Vec<_>>(), ["With Somebody".len(), 240]);
}

#[test]
fn forgotten_people_are_erased_from_recordings_and_captions() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    log.add_person_with_data();
    log.run(recordings::start(1, 1, None));
    log.run(recordings::answer(1, 1, true));
    assert_eq!(log.run(captions::write(1, 1, &format!("{NAME} speaks"))), Applied::Done);
    assert_eq!(log.run(forget()), Applied::Done);
    let left = format!("{:?}", log.state);
    assert!(!left.contains(NAME), "{left}");
    assert_eq!(log.state.erasures(log.the_recording(1)).collect::<Vec<_>>(), [person(1)]);
    assert_eq!(log.state.consent(meeting(1), person(1)), None);
}

#[test]
fn captions_of_erased_people_are_anonymised_while_their_recording_is_held() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    log.add_person_with_data();
    log.run(recordings::start(1, 1, None));
    log.run(captions::write(1, 1, "Evidence"));
    log.run(recordings::hold(1, true));
    assert_eq!(log.run(forget()), Applied::Done);
    assert!(!format!("{:?}", log.state).contains(NAME));
    let left: Vec<_> = log.state.captions(meeting(1)).map(|(_, one)| (&*one.name, &*one.text)).collect();
    assert_eq!(left, [("Somebody", "Evidence")]);
    log.run(recordings::hold(1, false));
    assert_eq!(log.state.caption_count(meeting(1)), 0);
    assert_eq!(log.state.forgot_at(), log.index, "no disk keeps it");
}

#[test]
fn votes_of_erased_people_still_count_but_are_unlinked() {
    let mut log = Log::with_node();
    log.add_person_with_data();
    log.run(polls::create(1, 1, polls::content(PollKind::Single, false)));
    log.run(questions::ask(1, 1, 1, false, &format!("{NAME} asks")));
    log.run(questions::ask(1, 2, 2, false, "Why?"));
    log.run(questions::answer(1, 2, 1, QuestionStatus::Answered, Some(&format!("{NAME} knows"))));
    for who in [1, 2] {
        log.run(polls::vote(1, 1, who, &[0]));
        log.run(questions::vote(1, 2, who, true));
    }
    assert_eq!(log.run(forget()), Applied::Done);
    assert!(!format!("{:?}", log.state).contains(NAME));
    assert_eq!(log.results(), (2, vec![2, 0, 0]));
    assert_eq!(log.state.votes(&log.first_poll()).map(|(who, _)| who).collect::<Vec<_>>(), [person(2)]);
    let left: Vec<_> = log.state.questions(meeting(1)).map(|one| (one.text.as_str(), one.answer.as_str())).collect();
    assert_eq!(left, [("Why?", "")]);
    assert_eq!(log.state.question_votes.len(), 1);
}

#[test]
fn person_without_audit_entries_can_forget_themselves() {
    let mut log = Log::with_node();
    log.run(chat::update_person("ada", "Ada"));
    let ada = Author { user: Some(user("ada")), ..author(9) };
    let forget = Command::ForgetPerson {
        tenant: campus(),
        user: user("ada"),
        alias: user("somebody_1"),
        pseudonyms: Vec::new(),
    };
    assert_eq!(log.run_for(ada, forget), Applied::Done);
    assert_eq!(log.state.forgotten().collect::<Vec<_>>(), [SubjectId::new(9)]);
    assert_eq!(log.state.subject(&campus(), &user("ada")), None);
}

#[test]
fn forgetting_an_email_address_forgets_its_owner() {
    let forget = |who: &str| Command::ForgetPerson {
        tenant: campus(),
        user: UserId::of_address(who).expect("an address"),
        alias: user("somebody_1"),
        pseudonyms: Vec::new(),
    };
    let mut log = Log::with_node();
    log.run(add_by_mail(3));
    assert_eq!(
        log.run(forget(&format!("{NAME}@example.org"))),
        Applied::Done,
        "an invited address without any other data"
    );

    log.add_person_with_data();
    log.run(add_by_mail(2));
    let by_mail = Author { user: UserId::of_address(&format!("{NAME}@example.org")), ..author(11) };
    log.run_for(by_mail, join(2, 4, Some(&format!("mailto:{}@example.org", NAME.to_lowercase())), Role::Attendee));
    assert_eq!(log.run(forget(&format!("{NAME}@Example.org"))), Applied::Done);
    let left = format!("{:?}", log.state).to_lowercase();
    assert!(!left.contains(&NAME.to_lowercase()), "{left}");
    assert!(log.state.forgotten().any(|subject| subject == SubjectId::new(11)), "including actions without an account");
    assert_eq!(log.run(forget(&format!("{NAME}@example.org"))), refused(Rejection::PersonNotFound));
}

#[test]
fn address_entered_by_a_host_does_not_identify_a_user() {
    let mut log = Log::with_node();
    log.run(add_by_mail(1));
    log.run(add_by_mail(2));
    log.run(invitations::add(1, 5, Some("eve"), NAME, Role::Attendee));
    let forget = Command::ForgetPerson {
        tenant: campus(),
        user: user("eve"),
        alias: user("somebody_1"),
        pseudonyms: Vec::new(),
    };
    assert_eq!(log.run(forget), Applied::Done);
    let invited = |n| log.state.meeting(meeting(n)).expect("it is to come").invited.clone();
    assert_eq!((invited(1), invited(2)), (vec![], vec![format!("{NAME}@example.org")]));
}

#[test]
fn user_ids_that_are_addresses_match_in_any_case() {
    let mut log = Log::with_node();
    log.run(add_by_mail(1));
    let id = format!("{NAME}@Example.org");
    log.run(invitations::add(1, 5, Some(&id), "office", Role::Attendee));
    let forget = Command::ForgetPerson {
        tenant: campus(),
        user: UserId::of_address(&id).expect("an address"),
        alias: user("one"),
        pseudonyms: Vec::new(),
    };
    assert_eq!(log.run(forget), Applied::Done);
    assert_eq!(log.state.participants(meeting(1)).count(), 0);
}

#[test]
fn invited_addresses_match_in_any_case() {
    let invited = vec!["Ägnes@example.org".to_owned()];
    let mut log = Log::with_node();
    log.run(Command::CreateMeeting(Arc::new(NewMeeting { invited, ..new_meeting(1) })));
    log.run(Command::StartMeeting { meeting: meeting(1) });
    let joined = log.run(join(1, 5, Some("mailto:ägnes@example.org"), Role::Attendee));
    assert_eq!(joined, Applied::Joined { participant: person(5), role: Role::Attendee });
    let forget = |who: &str| Command::ForgetPerson {
        tenant: campus(),
        user: UserId::of_address(who).expect("an address"),
        alias: user("somebody_1"),
        pseudonyms: Vec::new(),
    };
    assert_eq!(log.run(forget("ÄGNES@example.org")), Applied::Done);
    assert_eq!(log.state.meeting(meeting(1)).expect("known").invited, Vec::<String>::new());
}

#[test]
fn texts_of_others_stay_when_a_person_is_forgotten() {
    let forget_in = |version: u8| {
        let mut log = Log::with_node();
        if version > 1 {
            log.run(Command::SetClusterVersion { version });
        }
        log.run(chat::update_person("null", "null"));
        let meta_data = r#"{"null":null,"teacher":"null"}"#.to_owned();
        for (number, creator) in [(1, "ada"), (2, "null")] {
            let new = new_meeting(number);
            let (invited, meta_data) = (vec!["null".to_owned()], meta_data.clone());
            let name = "Handle null".to_owned();
            log.run(Command::CreateMeeting(Arc::new(NewMeeting {
                creator: user(creator),
                name,
                invited,
                meta_data,
                ..new
            })));
            log.run(join(number, number, Some("ada"), Role::Host));
        }
        for number in [1, 2] {
            log.run(Command::StartMeeting { meeting: meeting(number) });
        }
        // A guest with the same name, in a meeting that the person does not belong to.
        log.run(Command::CreateMeeting(Arc::new(new_meeting(3))));
        log.run(join(3, 9, None, Role::Attendee));
        log.run(Command::RenameParticipant {
            meeting: meeting(3),
            participant: person(9),
            name: "null".to_owned(),
            by_themselves: false,
        });
        let forget = Command::ForgetPerson {
            tenant: campus(),
            user: user("null"),
            alias: user("somebody_1"),
            pseudonyms: Vec::new(),
        };
        assert_eq!(log.run(forget), Applied::Done);
        let texts = |number| {
            let meeting = log.state.meeting(meeting(number)).expect("it is live").clone();
            (meeting.name, meeting.meta_data, meeting.invited)
        };
        let guest = log.state.participant(meeting(3), person(9)).expect("not affected").name.clone();
        (texts(1), texts(2), guest)
    };
    let texts = |name: &str, meta_data: &str| (name.to_owned(), meta_data.to_owned(), Vec::<String>::new());
    let of_ada = texts("Handle null", r#"{"null":null,"teacher":"null"}"#);
    let own = texts("Handle Somebody", r#"{"null":null,"teacher":"Somebody"}"#);
    assert_eq!(forget_in(2), (of_ada, own, "null".to_owned()));
    // Version 1 must keep replacing the words everywhere, as old nodes do, so that all nodes produce the same state.
    let replaced = texts("Handle Somebody", r#"{"Somebody":Somebody,"teacher":"Somebody"}"#);
    assert_eq!(forget_in(1), (replaced.clone(), replaced, "Somebody".to_owned()));
}

#[test]
fn removing_an_administrator_revokes_what_they_created() {
    let key = |number: u128, who: Option<&str>| {
        let id = KeyId::from_uuid(Uuid::from_u128(number));
        Command::CreateKey(Arc::new(ApiKey {
            id,
            tenant: campus(),
            name: format!("key {number}"),
            user: who.map_or_else(|| user(&id.to_string()), user),
            user_type: Some("admin".to_owned()),
            digest: [0; 32],
            created_at: Timestamp::default(),
            expires_at: None,
            created_by: None,
            platform: None,
        }))
    };
    let by = |who: &str, subject| Author { user: Some(user(who)), ..author(subject) };
    let mut log = Log::with_node();
    for what in [0, 2] {
        log.run(accounts::account_command(1, "ada", false, what));
    }
    // Keys of version 1 do not name their creator, but the audit trail does.
    log.run_for(by("ada", 1), key(1, None));
    log.run(Command::SetClusterVersion { version: 2 });
    log.run_for(by("ada", 1), key(2, Some("timetable")));
    log.run_for(by("ada", 1), key(3, Some("timetable")));
    log.run_for(by("bob", 2), key(4, None));
    let first = KeyId::from_uuid(Uuid::from_u128(1)).to_string();
    log.run_for(by(&first, 3), key(5, None));
    log.run_for(by("timetable", 4), key(6, None));
    log.run_for(by("ada", 1), accounts::account_command(2, "eve", false, 0));
    log.run_for(by("bob", 2), accounts::account_command(3, "eve", false, 0));
    let keep = vec![KeyId::from_uuid(Uuid::from_u128(3)), KeyId::from_uuid(Uuid::from_u128(4))];
    let remove = AccountCommand::Remove { tenant: campus(), user: user("ada"), keep };
    assert_eq!(log.run_for(by("eve", 5), Command::Account(remove)), Applied::Done);
    let left: Vec<_> = log.state.keys(&campus()).map(|key| (key.id.uuid().as_u128(), key.created_by.clone())).collect();
    assert_eq!(left, [(3, Some(user("eve"))), (4, Some(user("bob"))), (6, Some(user("timetable")))]);
    let open: Vec<_> = log.state.invitations(&campus()).map(|one| one.created_by.clone()).collect();
    assert_eq!(open, [Some(user("bob"))]);
}

fn add_by_mail(number: u128) -> Command {
    let invited = vec![format!("{NAME}@example.org")];
    Command::CreateMeeting(Arc::new(NewMeeting { invited, ..new_meeting(number) }))
}

#[test]
fn recurring_meeting_ends_when_its_only_host_is_forgotten() {
    let mut log = Log::with_node();
    let weekly = NewMeeting { creator: user(NAME), meeting_type: MeetingType::Recurring, ..new_meeting(1) };
    log.run_for(author(7), Command::CreateMeeting(Arc::new(weekly)));
    log.run(Command::StartMeeting { meeting: meeting(1) });
    log.run(Command::EndMeeting { meeting: meeting(1) });
    let status = |log: &Log| log.state.meeting(meeting(1)).map(|meeting| meeting.status);
    assert_eq!(status(&log), Some(MeetingStatus::Scheduled));
    assert_eq!(log.run(forget()), Applied::Done);
    assert_eq!(status(&log), Some(MeetingStatus::Ended));
}

#[test]
fn unstarted_meeting_of_forgotten_creator_is_deleted() {
    let mut log = Log::with_node();
    for (number, creator) in [(1, NAME), (2, "bob")] {
        let new = NewMeeting { creator: user(creator), ..new_meeting(number) };
        log.run_for(author(7), Command::CreateMeeting(Arc::new(new)));
    }
    assert_eq!(log.run(forget()), Applied::Done);
    assert!(log.state.meeting(meeting(1)).is_none());
    assert!(log.state.meeting(meeting(2)).is_some());
}

#[test]
fn audit_trail_is_a_hash_chain_of_successful_commands() {
    let mut log = Log::with_node();
    log.add_person_with_data();
    assert_eq!(
        log.run_for(author(7), Command::StartMeeting { meeting: meeting(9) }),
        refused(Rejection::MeetingNotFound)
    );
    log.run_for(author(7), Command::EndMeeting { meeting: meeting(1) });
    let trail: Vec<_> = log.state.audit(0).cloned().collect();
    let actions: Vec<&str> = trail.iter().map(|entry| entry.action.as_str()).collect();
    assert_eq!(actions, ["meeting.create", "meeting.start", "meeting.end"]);
    let mut before = ChainHash::default();
    for entry in &trail {
        assert_eq!(entry.previous, before);
        before = entry.hash();
        assert_eq!(serde_json::from_str::<AuditEntry>(&entry.line()).expect("its line is read"), *entry);
    }
}
