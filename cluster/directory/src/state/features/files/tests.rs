//! Files in the chat, and stored objects.

use crate::model::{
    DeletedBy, FileId, FileInfo, Mentions, MessageId, ObjectId, ObjectPlace, Permission, StorageQuota, StoredObject,
};
use crate::state::tests::*;
use crate::state::{
    ChatRejection, FileCommand, FileRejection, MeetingPatch, OBJECTS_MAX, ObjectCommand, StorageUse, WhiteboardCommand,
    WhiteboardRejection,
};

pub(crate) const NO_LIMIT: StorageQuota = StorageQuota { per_meeting: 0, per_tenant: 0 };

pub(crate) fn file(n: u128) -> FileId {
    FileId::from_uuid(Uuid::from_u128(n))
}

pub(crate) fn object(n: u128, size: u64, nodes: &[u64]) -> Arc<StoredObject> {
    let place = ObjectPlace::Nodes(nodes.iter().copied().map(NodeId::new).collect());
    Arc::new(StoredObject { id: ObjectId::from_uuid(Uuid::from_u128(n)), size, sha256: [1; 32], place })
}

pub(crate) fn upload(m: u128, n: u128, who: u128, size: u64, quota: StorageQuota) -> Command {
    let info = FileInfo { id: file(n), name: format!("{n}.png"), media_type: "image/png".to_owned(), size: 0 };
    let (file, object) = (Arc::new(info), object(n, size, &[1]));
    Command::File(FileCommand::Add {
        meeting: meeting(m),
        participant: person(who),
        file,
        object,
        quota,
        whiteboard: None,
    })
}

pub(crate) fn send(m: u128, n: u128, who: u128, to: Option<u128>, text: &str, files: &[u128]) -> Command {
    Command::SendMessage {
        meeting: meeting(m),
        message: MessageId::from_uuid(Uuid::from_u128(n)),
        participant: person(who),
        to: to.map(person),
        text: text.into(),
        reply_to: None,
        mentions: Mentions::default(),
        files: files.iter().copied().map(file).collect(),
        scope: None,
    }
}

pub(crate) fn delete(m: u128, n: u128, who: u128, is_host: bool) -> Command {
    let (meeting, participant) = (meeting(m), Some(person(who)));
    Command::File(FileCommand::Delete { meeting, file: file(n), participant, is_host })
}

/// A command for random tests.
pub(crate) fn any_command(m: u128, n: u128, who: u128, what: u8, yes: bool) -> Command {
    let (meeting, file, object) = (meeting(m), file(n), ObjectId::from_uuid(Uuid::from_u128(n)));
    let node = NodeId::new(2);
    match what {
        0 | 1 => upload(m, n, who, 10, NO_LIMIT),
        2 | 3 => send(m, n, who, yes.then_some(1), "", &[n]),
        4 => delete(m, n, who, yes),
        5 => Command::Object(ObjectCommand::AddCopy { meeting, file, object, node }),
        6 => Command::Object(ObjectCommand::RemoveCopy { meeting, file, object, node, is_lost: yes }),
        _ => Command::File(FileCommand::DeleteUnsent { before: Timestamp::from_millis(50_000) }),
    }
}

impl Log {
    /// A live meeting in which participant 1 has uploaded file 1, and participant 2 has uploaded file 2.
    fn with_files() -> Self {
        let mut log = Self::with_node();
        log.run(Command::SetClusterVersion { version: 2 });
        log.live(3);
        for n in [1, 2] {
            assert_eq!(log.run(upload(1, n, n, 10, NO_LIMIT)), Applied::Done);
        }
        log
    }

    /// The numbers of the files that exist.
    fn files(&self) -> Vec<u128> {
        self.state.files(meeting(1)).map(|file| file.info.id.uuid().as_u128()).collect()
    }

    fn can_see(&self, n: u128, who: Option<u128>) -> bool {
        let file = self.state.file(meeting(1), file(n)).expect("a file");
        self.state.is_file_visible_to(file, who.map(person), false)
    }
}

#[test]
fn a_file_is_seen_by_those_who_can_read_its_message_and_deleted_with_it() {
    let mut log = Log::with_files();
    assert!(log.can_see(1, Some(1)) && !log.can_see(1, Some(2)) && !log.can_see(1, None), "not sent yet");
    assert_eq!(log.run(send(1, 1, 1, None, "Look", &[2])), refused(FileRejection::NotFound.into()), "of somebody else");
    assert_eq!(log.run(send(1, 1, 1, None, "", &[1, 1])), refused(FileRejection::NotFound.into()));
    assert_eq!(log.run(send(1, 1, 1, None, "Look", &[1])), Applied::Done);
    assert_eq!(log.run(send(1, 2, 1, None, "Again", &[1])), refused(FileRejection::NotFound.into()), "sent before");
    assert_eq!(log.run(send(1, 3, 2, Some(1), "", &[2])), Applied::Done);
    assert!(log.can_see(1, None) && log.can_see(2, Some(1)) && !log.can_see(2, Some(3)) && !log.can_see(2, None));
    let (meeting, message) = (meeting(1), MessageId::from_uuid(Uuid::from_u128(1)));
    let (_, sent) = log.state.message(meeting, message).expect("it was sent");
    assert_eq!((&*sent.files[0].name, sent.files[0].size), ("1.png", 10));

    log.run(Command::DeleteMessage { meeting, message, participant: Some(person(1)), is_host: false });
    assert_eq!((log.files(), log.state.storage_use(meeting)), (vec![2], StorageUse { objects: 1, bytes: 10 }));
    log.run(Command::EndMeeting { meeting });
    log.run(Command::DeleteMeeting { meeting });
    assert_eq!((log.files(), log.state.objects().count(), log.state.stored_bytes_of(&campus())), (vec![], 0, 0));
}

#[test]
fn owners_and_hosts_delete_files_and_nobody_else() {
    let mut log = Log::with_files();
    log.run(send(1, 1, 1, None, "Look", &[1]));
    log.run(send(1, 2, 2, Some(1), "", &[2]));
    assert_eq!(log.run(delete(1, 1, 2, false)), refused(FileRejection::NotOwner.into()));
    assert_eq!(
        log.run(delete(1, 2, 3, true)),
        refused(FileRejection::NotFound.into()),
        "hosts can't see private messages"
    );
    assert_eq!(log.run(delete(1, 1, 3, true)), Applied::Done);
    assert_eq!(log.run(delete(1, 2, 2, false)), Applied::Done);
    let left: Vec<_> = log.state.messages(meeting(1)).map(|(_, one)| (&*one.text, one.deleted_by)).collect();
    assert_eq!(left, [("Look", None), ("", Some(DeletedBy::Sender))], "a message of files alone goes with the last");
    assert_eq!(log.files(), [] as [u128; 0]);
}

#[test]
fn files_that_nobody_sends_are_deleted() {
    let mut log = Log::with_files();
    log.run(send(1, 1, 1, None, "", &[1]));
    let now = log.state.now();
    assert!(!log.state.has_unsent_files(Timestamp::default()) && log.state.has_unsent_files(now));
    log.run(Command::File(FileCommand::DeleteUnsent { before: now }));
    assert_eq!((log.files(), log.state.has_unsent_files(now)), (vec![1], false));
}

#[test]
fn files_need_nodes_that_know_them() {
    let mut log = Log::with_node();
    log.live(1);
    let may_share = |log: &Log| log.state.check_sharing(meeting(1), person(1), None);
    assert_eq!(may_share(&log), Err(Rejection::NotSupportedYet));
    log.run(Command::SetClusterVersion { version: 2 });
    assert_eq!(may_share(&log), Ok(()));
}

#[test]
fn removed_people_keep_no_space_for_files() {
    let mut log = Log::with_files();
    log.run(send(1, 1, 2, None, "", &[2]));
    log.run(upload(1, 3, 2, 10, NO_LIMIT));
    let (participants, reason) = (vec![person(2)], "too much".to_owned());
    let remove =
        Command::RemoveParticipants { meeting: meeting(1), participants, invited: vec![], reason, may_return: false };
    assert!(matches!(log.run(remove), Applied::Participants(_)));
    assert_eq!(log.files(), [1, 2], "what was sent stays");
}

#[test]
fn images_on_a_whiteboard_are_for_everybody_and_deleted_with_it() {
    let mut log = Log::with_files();
    let (meeting, on) = (meeting(1), whiteboards::board(1));
    let mut image = upload(1, 3, 1, 10, NO_LIMIT);
    if let Command::File(FileCommand::Add { whiteboard, .. }) = &mut image {
        *whiteboard = Some(on);
    }
    assert_eq!(log.run(image.clone()), refused(WhiteboardRejection::NotFound.into()));
    log.run(whiteboards::create(1, 1, 1, None, true));
    let features = log.state.meeting(meeting).expect("a meeting").features;
    let patch =
        MeetingPatch { features: Some(Features { chat_enabled: false, ..features }), ..MeetingPatch::default() };
    log.run(Command::UpdateMeeting { meeting, patch: Arc::new(patch), expected: None });
    assert_eq!(log.run(upload(1, 4, 1, 10, NO_LIMIT)), refused(ChatRejection::Disabled.into()));
    assert_eq!(log.run(image), Applied::Done, "a whiteboard needs no chat");
    assert!(log.can_see(3, Some(2)) && log.can_see(3, None));
    let patch = MeetingPatch { features: Some(features), ..MeetingPatch::default() };
    log.run(Command::UpdateMeeting { meeting, patch: Arc::new(patch), expected: None });
    assert_eq!(log.run(send(1, 1, 1, None, "", &[3])), refused(FileRejection::NotFound.into()));
    log.run(Command::File(FileCommand::DeleteUnsent { before: log.state.now() }));
    assert_eq!(log.files(), [3]);
    log.run(Command::Whiteboard(WhiteboardCommand::Delete { meeting, whiteboard: on }));
    assert_eq!((log.files(), log.state.storage_use(meeting).objects), (vec![], 0));
}

#[test]
fn forgotten_people_leave_no_files_even_if_they_have_never_joined() {
    let mut log = Log::with_files();
    log.run(invitations::add(1, 5, Some("eve"), "eve@example.org", Role::Attendee));
    assert_eq!(log.run(upload(1, 5, 5, 10, NO_LIMIT)), Applied::Done);
    let forget = Command::ForgetPerson {
        tenant: campus(),
        user: user("eve"),
        alias: user("somebody_1"),
        pseudonyms: Vec::new(),
    };
    assert_eq!(log.run(forget), Applied::Done);
    assert_eq!(log.files(), [1, 2]);
}

#[test]
fn hosts_decide_who_shares_files() {
    let mut log = Log::with_files();
    let patch = MeetingPatch { permissions: [(Permission::ShareFiles, false)].into(), ..MeetingPatch::default() };
    log.run(Command::UpdateMeeting { meeting: meeting(1), patch: Arc::new(patch), expected: None });
    let denied = refused(Rejection::PermissionDenied { permission: Permission::ShareFiles });
    assert_eq!(log.run(upload(1, 3, 1, 1, NO_LIMIT)), denied);
    assert_eq!(log.run(send(1, 1, 1, None, "", &[1])), denied);
    assert_eq!(log.run(send(1, 1, 1, None, "Without", &[])), Applied::Done);
    log.run(Command::SetRole { meeting: meeting(1), participant: person(1), role: Role::Presenter });
    assert_eq!(log.run(upload(1, 3, 1, 1, NO_LIMIT)), Applied::Done);
}

#[test]
fn storage_is_limited_for_meetings_and_tenants() {
    let mut log = Log::with_files();
    let quota = |per_meeting, per_tenant| StorageQuota { per_meeting, per_tenant };
    assert_eq!(log.run(upload(1, 3, 1, 11, quota(30, 0))), refused(Rejection::MeetingStorageFull { limit: 30 }));
    assert_eq!(log.run(upload(1, 3, 1, 11, quota(0, 30))), refused(Rejection::TenantStorageFull { limit: 30 }));
    assert_eq!(log.run(upload(1, 3, 1, 10, quota(30, 30))), Applied::Done);
    for n in 4..=u128::from(OBJECTS_MAX) {
        assert_eq!(log.run(upload(1, n, 1, 0, NO_LIMIT)), Applied::Done);
    }
    assert_eq!(log.run(upload(1, 99, 1, 0, NO_LIMIT)), refused(Rejection::TooManyObjects { limit: OBJECTS_MAX }));
    assert_eq!(log.run(delete(1, 1, 1, false)), Applied::Done);
    assert_eq!(log.run(upload(1, 99, 1, 0, NO_LIMIT)), Applied::Done, "it takes the place of another");
}

#[test]
fn copies_are_removed_only_while_there_are_enough_others() {
    let mut log = Log::with_files();
    for node in 2..=3 {
        let control = address(9);
        log.run(Command::AdmitNode { token: node, expires: Timestamp::from_millis(1 << 40), control });
        log.run(register(log.index));
    }
    let nodes: Vec<u64> = log.state.nodes().map(|node| node.id.number()).collect();
    let [one, two, three] = nodes[..] else { panic!("three nodes, not {nodes:?}") };
    let (meeting, file, stored) = (meeting(1), file(7), object(7, 1, &[one, two]));
    let id = stored.id;
    let mut command = upload(1, 7, 1, 1, NO_LIMIT);
    if let Command::File(FileCommand::Add { object, .. }) = &mut command {
        *object = stored;
    }
    assert_eq!(log.run(command), Applied::Done);
    let add = |object, node| Command::Object(ObjectCommand::AddCopy { meeting, file, object, node: NodeId::new(node) });
    let remove = |node, is_lost| {
        let node = NodeId::new(node);
        Command::Object(ObjectCommand::RemoveCopy { meeting, file, object: id, node, is_lost })
    };
    let copies = |log: &Log| -> Vec<u64> {
        let object = log.state.object(meeting, file).expect("stored");
        object.place.nodes().iter().map(|node| node.number()).collect()
    };
    assert_eq!(log.run(remove(one, false)), refused(Rejection::CopyNeeded));
    assert_eq!(log.run(add(id, three)), Applied::Done);
    assert_eq!(log.run(remove(one, false)), Applied::Done);
    assert_eq!(copies(&log), [two, three]);
    let epoch = log.epoch(two);
    log.run(Command::NodeDown { node: NodeId::new(two), epoch });
    log.run(Command::RemoveNode { node: NodeId::new(two), while_up: false });
    log.run(add(id, one));
    assert_eq!(copies(&log), [one, three], "a removed node is forgotten");
    assert_eq!(log.run(remove(three, true)), Applied::Done);
    assert_eq!(copies(&log), [one]);
    assert_eq!(log.run(add(object(8, 1, &[]).id, three)), refused(Rejection::ObjectNotFound), "it is another object");

    let moved = |object| Command::Object(ObjectCommand::MoveToBucket { meeting, file, object });
    log.run(Command::SetClusterVersion { version: 3 });
    assert_eq!(log.run(moved(object(8, 1, &[]).id)), refused(Rejection::ObjectNotFound));
    assert_eq!([log.run(moved(id)), log.run(moved(id))], [Applied::Done, Applied::Done], "two nodes can both move it");
    assert_eq!(log.state.object(meeting, file).map(|object| &object.place), Some(&ObjectPlace::Bucket));
    assert_eq!(log.run(add(id, two)), refused(Rejection::ObjectNotFound), "a late copy is not recorded");
}

#[test]
fn uploads_are_deleted_when_a_participant_leaves_without_connecting() {
    for (version, kept) in [(2, 4), (3, 2)] {
        let mut log = Log::with_files();
        log.run(Command::SetClusterVersion { version });
        log.run(invitations::add(1, 5, Some("bob"), "bob", Role::Attendee));
        for (n, who) in [(4, None), (5, Some("bob"))] {
            log.run(join(1, n, who, Role::Attendee));
            assert_eq!(log.run(upload(1, n, n, 10, NO_LIMIT)), Applied::Done);
        }
        for n in [1, 4, 5] {
            log.run(Command::LeaveMeeting { meeting: meeting(1), participant: person(n) });
        }
        assert_eq!(log.state.files(meeting(1)).count(), kept, "who was connected may come back and send theirs");
    }
}
