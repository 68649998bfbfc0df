//! Fills every table that has rows of meetings, and checks that each is emptied when its declaration says so. A new
//! table fails this test until a scenario fills it.

use std::collections::{BTreeMap, BTreeSet};

use super::kinds::OTHER_TABLES;
use super::tables::Lifetime;
use super::{ContentKind, Expiry};
use crate::model::{
    ConsentSource, FileId, LiveKitClient, LiveKitRoom, PollKind, PublishedTrack, RegistrationMode, ShareAudience,
    Source, WebinarSettings,
};
use crate::state::archives::packs::tests::pack_command;
use crate::state::archives::tests::{Objects, forget};
use crate::state::tests::*;
use crate::state::{
    ArchiveCommand, BreakoutCommand, CallbackKind, CaptionCommand, ClientChange, JoinedParts, LiveKitCommand,
    MeetingPatch, Need, NewStream, PlannedGroup, PlatformCommand, RecordingCommand, RegistrationCommand, RoomSettings,
    ScheduleCommand, ShareCommand, StreamCommand, StreamId, WatchSecret, Webhook, WebhookCommand, for_each_table,
};

const MEETING: MeetingId = MeetingId::from_uuid(Uuid::from_u128(1));
const MUCH_LATER: Timestamp = Timestamp::from_millis(1 << 40);

/// Participants 1 to 8. Ada has created the meeting, and the others just came.
const USERS: [&str; 8] = ["ada", "bob", "cyd", "dan", "eve", "fay", "gus", "hal"];

macro_rules! filled_tables {
    ($($(#[$doc:meta])* $number:literal $(since $since:literal)?: $table:ident: $type:ty
        => $fate:ident $(($($argument:ident),+))?,)+) => {
        fn filled(state: &State) -> BTreeSet<&'static str> {
            let all = [$((stringify!($table), state.$table.len())),+];
            all.into_iter().filter(|(_, rows)| *rows > 0).map(|(name, _)| name).collect()
        }
    };
}
for_each_table!(filled_tables);

fn tables_of(is_selected: impl Fn(Expiry) -> bool) -> BTreeSet<&'static str> {
    let kinds = super::declarations().filter(|kind| is_selected(kind.expiry));
    kinds.flat_map(|kind| kind.tables.names).copied().collect()
}

fn other_tables(lifetime: Lifetime) -> BTreeSet<&'static str> {
    OTHER_TABLES.iter().filter(|(_, own)| *own == lifetime).map(|(name, _)| *name).collect()
}

/// The life of one meeting.
struct Scenario {
    log: Log,
    objects: Objects,
    /// The tables that had rows before the meeting existed.
    before: BTreeSet<&'static str>,
    /// The tables that have had rows at any time.
    used: BTreeSet<&'static str>,
}

impl Scenario {
    fn new() -> Self {
        let mut log = Log::with_node();
        log.run(Command::SetClusterVersion { version: crate::model::versions::FORMAT });
        let livekit_key = Some(crate::model::KeyId::from_uuid(Uuid::nil()));
        for webhook in [webhooks::new_webhook(1), Webhook { livekit_key, ..webhooks::new_webhook(2) }] {
            log.run(Command::Webhook(WebhookCommand::Create(Arc::new(webhook))));
        }
        Self { before: filled(&log.state), used: BTreeSet::new(), log, objects: Objects::default() }
    }

    #[track_caller]
    fn run(&mut self, mut command: Command) {
        if let Command::Recording(command) = &mut command {
            recordings::with_epoch(command, &self.log.state);
        }
        let applied = self.log.run(command.clone());
        assert!(!matches!(applied, Applied::Rejected(_)), "{command:?}: {applied:?}");
        self.used.extend(filled(&self.log.state));
    }

    fn new_meeting(meeting_type: MeetingType) -> Arc<NewMeeting> {
        Arc::new(NewMeeting { meeting_type, max_participants: 100, ..new_meeting(1) })
    }

    fn everyone_joins(&mut self) {
        for (n, who) in (1..).zip(USERS) {
            self.run(join(1, n, Some(who), Role::Attendee));
            assert_eq!(self.log.open(n, self.log.index.into()), Applied::Done);
        }
    }

    fn session_of(&self, n: u128) -> SessionId {
        self.log.member(n).session.as_ref().expect("connected").id
    }

    /// Fills the tables of a kind in the live occurrence. Bob is the author of most of it.
    fn contribute(&mut self, kind: ContentKind) {
        match kind {
            ContentKind::Stays => {
                breakouts::visit_room(&mut self.log, 1, 4, "Corner");
                self.run(Command::LeaveMeeting { meeting: MEETING, participant: person(5) });
                self.run(join(1, 5, Some("eve"), Role::Attendee));
                assert_eq!(self.log.open(5, self.log.index.into()), Applied::Done);
            }
            ContentKind::Polls => {
                // More anonymous votes than the end of the occurrence deletes at once.
                for (n, is_anonymous) in [(1, false), (2, true)] {
                    self.run(polls::create(1, n, polls::content(PollKind::Single, is_anonymous)));
                    (1..=8).for_each(|voter| self.run(polls::vote(1, n, voter, &[0])));
                }
            }
            ContentKind::Chat => {
                self.run(chat::say_as(1, 1, 2, None, "Hello"));
                self.run(chat::react(3, 1, "👍", true));
            }
            ContentKind::Files => {
                self.run(files::upload(1, 9, 2, 10, files::NO_LIMIT));
                self.run(files::send(1, 7, 2, None, "A file", &[9]));
            }
            ContentKind::Whiteboards => {
                self.run(whiteboards::create(1, 1, 2, None, true));
                self.run(whiteboards::draw(1, 1, vec![whiteboards::drawn(1, 1, 1, 2, "Line")]));
                (0..2).for_each(|step| self.run(slides::any_command(1, Some(1), step, 1)));
            }
            ContentKind::Recordings => {
                self.record(&[1]);
                let (recording, audience, secret) = (recordings::recording(1), ShareAudience::Anyone, [1; 16]);
                let (meeting, expires_at, access) = (MEETING, None, None);
                self.run(Command::Share(ShareCommand::Share {
                    meeting,
                    recording,
                    audience,
                    expires_at,
                    secret,
                    access,
                }));
                self.run(Command::Caption(CaptionCommand::Delete { meeting, participant: Some(person(2)) }));
                self.run(recordings::erase(1, 2));
            }
            ContentKind::Captions => {
                self.run(Command::Caption(CaptionCommand::SetLive { meeting: MEETING, enabled: true, language: None }));
                self.run(captions::write(1, 3, "Said"));
            }
            ContentKind::Consents => {
                self.run(recordings::answer(1, 1, true));
                let (meeting, participant, given_by) = (MEETING, person(3), ConsentSource::Program);
                self.run(Command::Stream(StreamCommand::Consent { meeting, participant, agrees: true, given_by }));
            }
            // Joining a second occurrence, and its end, fill these tables.
            ContentKind::Attendance => {}
            ContentKind::Quality => {
                self.run(quality::report_at(2, self.log.state.now()));
                let (meeting, participant, session) = (MEETING, person(8), self.session_of(8));
                self.run(Command::CloseSession { meeting, participant, session, left: false });
            }
            ContentKind::Questions => {
                self.run(questions::ask(1, 1, 2, false, "Why?"));
                self.run(questions::vote(1, 1, 3, true));
            }
            ContentKind::Summaries => recordings::texts::summarise(&mut self.log, &[3]),
            ContentKind::PlannedGroups => {
                let groups =
                    vec![Arc::new(PlannedGroup { name: "Pair".to_owned(), members: vec![person(2), person(3)] })];
                self.run(Command::Breakout(BreakoutCommand::Plan {
                    meeting: MEETING,
                    date: self.log.state.now(),
                    groups,
                }));
            }
            ContentKind::Notes => {
                self.run(notes::start(1, 1, None));
                (2..=3).for_each(|author| self.run(notes::write(1, 1, author, "Text")));
            }
            ContentKind::Registrations => {
                let set = |registration| MeetingPatch {
                    guests_allowed: Some(true),
                    webinar: Some(WebinarSettings { registration, ..WebinarSettings::default() }),
                    ..MeetingPatch::default()
                };
                self.log.update(set(RegistrationMode::Approval));
                let (address, name) = ("zoe@example.org".to_owned(), "Zoe".to_owned());
                self.run(Command::Registration(RegistrationCommand::Confirm { meeting: MEETING, address, name }));
                self.log.update(set(RegistrationMode::Off));
            }
        }
    }

    /// Makes a playable recording of two parts, to which Bob has agreed.
    fn record(&mut self, missing: &[u32]) {
        self.run(recordings::start(1, 1, None));
        self.run(recordings::answer(1, 2, true));
        self.log.assign_recorder(1);
        (0..2).for_each(|part| self.run(recordings::any_command(1, 1, part, 9, true)));
        self.log.assign_recorder(1);
        self.run(recordings::any_command(1, 1, 3, 27, true));
        self.log.stop_recording(1);
        let mut finish = recordings::any_command(1, 1, 2, 13, false);
        if let Command::Recording(RecordingCommand::Finish { missing: parts, .. }) = &mut finish {
            missing.clone_into(parts);
        }
        self.run(finish);
    }

    #[track_caller]
    fn end(&mut self) {
        self.run(Command::EndMeeting { meeting: MEETING });
        self.assert_empty(&other_tables(Lifetime::Occurrence));
    }

    fn restore(&mut self) {
        for archive in self.log.state.archives_for(MEETING, Need::Everything) {
            let chunks: Vec<_> = ArchiveCommand::restore(&archive, self.objects.get(&archive.object)).collect();
            chunks.into_iter().for_each(|chunk| self.run(Command::Archive(chunk)));
        }
    }

    #[track_caller]
    fn assert_empty(&self, tables: &BTreeSet<&str>) {
        let left: Vec<&str> = filled(&self.log.state).into_iter().filter(|name| tables.contains(name)).collect();
        assert_eq!(left, [""; 0], "these tables are declared to be empty by now");
    }

    /// Deletes the meeting as retention does, and returns the tables that it has used.
    #[track_caller]
    fn delete(mut self) -> BTreeSet<&'static str> {
        self.run(Command::DeleteMeeting { meeting: MEETING });
        // The reports to webhooks belong to the tenant, and the count of emails to their sender.
        self.before.extend(["deliveries", "mail_counts"]);
        // No node works off the deletions here, and they have only the ids of objects.
        self.before.extend(["bucket_deletions", "disk_deletions", "upload_marks"]);
        let left: Vec<&str> = filled(&self.log.state).difference(&self.before).copied().collect();
        assert_eq!(left, [""; 0], "these tables outlast the meeting");
        self.used
    }
}

/// A series with all kinds of content, which move into segments before they expire.
fn series() -> BTreeSet<&'static str> {
    let mut one = Scenario::new();
    one.run(Command::CreateMeeting(Scenario::new_meeting(MeetingType::Recurring)));
    one.run(Command::StartMeeting { meeting: MEETING });
    one.everyone_joins();
    one.end();
    one.run(mail::invite_by_mail(1, 20, None, "ivy"));
    one.run(mail::send_reminders(1, 1));
    one.run(Command::StartMeeting { meeting: MEETING });
    one.everyone_joins();
    ContentKind::ALL.iter().for_each(|kind| one.contribute(*kind));
    let (meeting, node, tracks) =
        (MEETING, NodeId::new(1), vec![PublishedTrack { source: Source::Screen, muted: false }]);
    one.run(Command::PublishTracks { meeting, participant: person(1), session: one.session_of(1), tracks });
    one.run(Command::SetAudience { meeting, node, node_epoch: one.log.epoch(1), size: 3 });
    one.run(Command::PlaceMeeting { meeting, nodes: vec![node], expected: 5, seen: 0 });
    one.run(Command::WriteToWaitingRoom { meeting, name: "Ada".to_owned(), text: "Soon".into() });
    let (id, link) = (StreamId::from_uuid(Uuid::nil()), Some(WatchSecret { digest: 1, sealed: [2].into() }));
    let stream = NewStream { id, meeting, node, participant: None, targets: Vec::new(), link, quota: 1 };
    one.run(Command::Stream(StreamCommand::Start(Arc::new(stream))));
    one.end();
    one.run(Command::Poll(crate::state::PollCommand::UnlinkVotes));

    let plan = one.log.state.next_pack(one.log.state.meeting(MEETING).unwrap(), &BTreeSet::new());
    one.run(pack_command(&one.log.state, MEETING, &plan));
    one.run(files::delete(1, 9, 2, false));
    let state = one.log.state.clone();
    for kind in state.kinds_to_seal(state.meeting(MEETING).unwrap(), state.now()) {
        let object = one.objects.put(state.segment_bytes(MEETING, kind).unwrap());
        one.run(Command::Archive(ArchiveCommand::SealSegment { meeting, kind, object }));
    }
    one.run(forget("cyd"));
    assert_eq!(one.log.state.expired_occurrences(MUCH_LATER).count(), 1);
    one.restore();
    one.run(Command::ExpireOccurrences { meeting, before: MUCH_LATER });
    one.assert_empty(&tables_of(|expiry| matches!(expiry, Expiry::WithOccurrence(_))));
    let people: Vec<_> = one.log.state.participants(MEETING).map(|who| who.id).collect();
    assert_eq!(people, [person(1), person(20)], "the creator and the invited stay");
    assert_eq!(one.log.state.objects().count(), 0);
    one.delete()
}

/// A rehearsed meeting that is held twice, and expires in its archive.
fn archived_meeting() -> BTreeSet<&'static str> {
    let mut one = Scenario::new();
    one.run(Command::CreateMeeting(Scenario::new_meeting(MeetingType::Scheduled)));
    one.log.update(MeetingPatch { start_time: Some(Timestamp::from_millis(20_000)), ..MeetingPatch::default() });
    let backstage = |backstage| MeetingPatch {
        webinar: Some(WebinarSettings { backstage, ..WebinarSettings::default() }),
        ..MeetingPatch::default()
    };
    one.log.update(backstage(true));
    one.run(Command::Schedule(ScheduleCommand::Start { meeting: MEETING }));
    one.run(Command::Schedule(ScheduleCommand::GoLive { meeting: MEETING, keeps_drawings: false }));
    one.log.update(backstage(false));
    one.everyone_joins();
    one.end();
    one.run(Command::Schedule(ScheduleCommand::Reopen { meeting: MEETING }));
    one.run(Command::StartMeeting { meeting: MEETING });
    one.everyone_joins();
    one.record(&[]);
    let joined = Some(JoinedParts { first: 0, last: 1, file: files::file(300), object: files::object(300, 20, &[1]) });
    one.run(Command::Recording(RecordingCommand::JoinParts {
        meeting: MEETING,
        recording: recordings::recording(1),
        joined,
    }));
    one.end();
    for is_last in [false, true] {
        let seal = one.objects.write(&one.log.state, MEETING);
        one.run(Command::Archive(seal));
        assert!(one.log.state.archive(MEETING).is_some());
        if !is_last {
            one.restore();
        }
    }
    assert!(one.log.state.is_meeting_expired(MEETING, MUCH_LATER, std::time::Duration::from_secs(86_400)));
    one.delete()
}

fn platforms_room() -> BTreeSet<&'static str> {
    let mut one = Scenario::new();
    let callbacks = vec![(CallbackKind::Ended, "https://lms.example/ended".to_owned())];
    one.run(Command::Platform(PlatformCommand::Open {
        room: "algebra".to_owned(),
        meeting: Scenario::new_meeting(MeetingType::Instant),
        settings: Arc::new(RoomSettings { callbacks, ends_at: Some(MUCH_LATER), ..RoomSettings::default() }),
        metadata: BTreeMap::new(),
        documents: vec![(FileId::from_uuid(Uuid::nil()), "slides.pdf".to_owned())],
        downloadable: Vec::new(),
    }));
    one.end();
    one.delete()
}

fn livekit_room() -> BTreeSet<&'static str> {
    let mut one = Scenario::new();
    let room = Arc::new(LiveKitRoom { name: "lab".to_owned(), ..LiveKitRoom::default() });
    one.run(Command::LiveKit(LiveKitCommand::OpenRoom { room, meeting: Scenario::new_meeting(MeetingType::Instant) }));
    one.run(join(1, 1, Some("livekit:1"), Role::Attendee));
    let (meeting, participant) = (MEETING, person(1));
    let change = |n, change| {
        Command::LiveKit(LiveKitCommand::ChangeClient { meeting, participant, session: session(n), change })
    };
    let introduction = ClientChange::Introduce(Arc::new(LiveKitClient::default()));
    let tracks = vec![(PublishedTrack { source: Source::Camera, muted: false }, b"face".as_slice().into())];
    // The second session has not published the track of the first again.
    one.log.open(1, 1);
    one.run(change(1, introduction.clone()));
    one.run(change(1, ClientChange::Publish { tracks, is_encrypted: false }));
    one.log.close(1, false);
    one.log.open(1, 2);
    one.run(change(2, introduction));
    one.end();
    one.delete()
}

#[test]
fn only_rows_that_are_declared_to_stay_outlast_their_occurrence_and_their_meeting() {
    let used: BTreeSet<&str> =
        [series(), archived_meeting(), platforms_room(), livekit_room()].into_iter().flatten().collect();
    let all = tables_of(|_| true).into_iter().chain(OTHER_TABLES.iter().map(|(name, _)| *name));
    assert_eq!(all.filter(|name| !used.contains(name)).collect::<Vec<_>>(), [""; 0], "no scenario fills these tables");
}

/// Events are replicated state, so a mixed cluster stops if two releases order them differently.
#[test]
fn expiry_deletes_the_files_of_the_chat_before_those_of_whiteboards() {
    let mut one = Scenario::new();
    one.run(Command::CreateMeeting(Scenario::new_meeting(MeetingType::Recurring)));
    one.run(Command::StartMeeting { meeting: MEETING });
    one.everyone_joins();
    [ContentKind::Whiteboards, ContentKind::Files].into_iter().for_each(|kind| one.contribute(kind));
    one.end();
    // Later versions queue the deletions instead.
    one.log.state.cluster_version = 6;
    one.run(Command::ExpireOccurrences { meeting: MEETING, before: MUCH_LATER });
    let are_of_chat = one.log.state.outbox.values().filter_map(|event| {
        if let EventKind::NewObjectDeleted { file, .. } = event.kind { Some(file == files::file(9)) } else { None }
    });
    assert_eq!(are_of_chat.collect::<Vec<_>>(), [true, false, false]);
}
