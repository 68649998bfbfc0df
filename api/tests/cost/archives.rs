//! The heap that an archived class takes in the state of a restarted node. `--nocapture` prints the figures.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::body::Bytes;
use futures_util::{StreamExt, stream};
use plenary_api::ports::storage::Storage as _;
use plenary_directory::directory::Directory;
use plenary_directory::model::{
    Device, MeetingId, MeetingType, ParticipantId, Role, RoomId, Slide, StorageQuota, UserId, WhiteboardId,
};
use plenary_directory::state::{
    Command, NewMeeting, NewSlide, ObjectCommand, PlatformCommand, RowError, State, WhiteboardCommand,
};
use uuid::Uuid;

use super::propose;
use crate::ALLOCATOR;
use crate::support::World;

/// The numbers of the tables of events and of the results of proposals, which keep only their latest rows.
const BOUNDED_TABLES: [u8; 2] = [6, 10];

/// The number of groups of students. Each takes its turn, so that the measured classes bring no new people.
const GROUPS: usize = 4;

fn heap(world: &World) -> usize {
    let (state, empty) = (world.directory.read_local(), State::default());
    let rows = state.changes_since(&empty).map(Result::unwrap).filter(|row| !BOUNDED_TABLES.contains(&row.key[0]));
    let before = ALLOCATOR.allocated();
    let restarted = State::from_rows::<RowError>(rows.map(|row| Ok((row.key, row.after.unwrap())))).unwrap();
    let bytes = ALLOCATOR.allocated() - before;
    drop(restarted);
    bytes
}

fn new_meeting(group: usize, meeting_type: MeetingType) -> Arc<NewMeeting> {
    let (id, room) = (MeetingId::from_uuid(Uuid::now_v7()), RoomId::from_uuid(Uuid::now_v7()));
    let (tenant, teacher) = ("campus_123".parse().unwrap(), format!("teacher-{group}").parse().unwrap());
    let mut new = NewMeeting::new(id, room, tenant, teacher, "Linear Algebra II, lecture");
    (new.meeting_type, new.max_participants, new.features.whiteboard_enabled) = (meeting_type, 100, true);
    Arc::new(new)
}

/// Lets people join a live meeting, adds a deck if it has pages, ends the meeting and archives it.
async fn hold(world: &World, meeting: MeetingId, group: usize, people: usize, pages: u16) {
    for number in 0..people {
        let (participant, name) = (ParticipantId::from_uuid(Uuid::now_v7()), format!("student-{group}-{number}"));
        let id: UserId = name.parse().unwrap();
        let (user, role, device) = (Some(id.clone()), Role::Attendee, Device::default());
        let join = Command::JoinMeeting { meeting, participant, user, email: None, name, role, device, waits: false };
        propose(world, join).await;
        // A series knows those who return.
        let participant = world.directory.read_local().participant_of(meeting, &id).unwrap().id;
        world.connect(&meeting.to_string(), &participant.to_string()).await;
    }
    let whiteboard = WhiteboardId::from_uuid(Uuid::now_v7());
    if pages > 0 {
        let create = WhiteboardCommand::CreateSlides {
            meeting,
            whiteboard,
            name: "Deck".into(),
            creator: None,
            room: None,
            planned_for: None,
        };
        propose(world, Command::Whiteboard(create)).await;
    }
    let image = async || {
        let content = stream::iter([Ok(Bytes::from_static(b"image"))]).boxed();
        Arc::new(world.storage.write(content, None).await.unwrap())
    };
    for page in 1..=pages {
        let (slide, media_type) = (Slide { width: 1_600, height: 900, text: "x".repeat(300) }, "image/webp".to_owned());
        let slide = Arc::new(NewSlide { page, pages, slide, media_type, small: image().await, large: image().await });
        let add =
            WhiteboardCommand::AddSlide { meeting, whiteboard, uploader: None, slide, quota: StorageQuota::default() };
        propose(world, Command::Whiteboard(add)).await;
    }
    propose(world, Command::EndMeeting { meeting }).await;
    world.archive().await;
    finish_deletions(world).await;
}

/// Works off the queue of deletions, as a node does within seconds.
async fn finish_deletions(world: &World) {
    let state = world.directory.read_local();
    let (node, revision) = (world.directory.status().node, state.revision());
    propose(world, Command::Object(ObjectCommand::FinishDiskDeletions { node, revision })).await;
    propose(world, Command::Object(ObjectCommand::FinishBucketDeletions(state.bucket_deletions().collect()))).await;
}

/// The bytes for each further class, when `hold` is called with the number of a group.
async fn bytes_per_class(name: &str, world: &World, classes: usize, hold: impl AsyncFn(usize)) -> usize {
    let mut sizes = Vec::new();
    for count in [GROUPS, classes] {
        for number in 0..count {
            hold(number % GROUPS).await;
        }
        sizes.push(heap(world));
    }
    let bytes = (sizes[1] - sizes[0]) / classes;
    eprintln!("{name}: {bytes} bytes for each class");
    bytes
}

async fn single(people: usize, pages: u16) -> usize {
    let world = World::new();
    let class = async |group: usize| {
        let new = new_meeting(group, MeetingType::Scheduled);
        let meeting = new.id;
        propose(&world, Command::CreateMeeting(new)).await;
        propose(&world, Command::StartMeeting { meeting }).await;
        hold(&world, meeting, group, people, pages).await;
    };
    bytes_per_class(&format!("{people} people, {pages} slides"), &world, 100, class).await
}

#[tokio::test]
async fn an_archived_meeting_takes_no_memory_for_its_slides_and_little_for_its_people() {
    let (plain, short, long, large) =
        (single(10, 0).await, single(10, 1).await, single(10, 40).await, single(40, 1).await);
    assert!(plain < short && long < short + 20 && long <= 1_000, "{plain}, {short} and {long} bytes");
    assert!(large - short < 30 * 14, "{short} bytes with 10 people, {large} with 40");
}

#[tokio::test]
async fn a_class_in_a_platforms_room_takes_little_more() {
    let world = World::new();
    let class = async |group: usize| {
        let (room, meeting) = (format!("{group:040}-2-7[0]"), new_meeting(group, MeetingType::Instant));
        let (id, settings, metadata, documents) = (meeting.id, Arc::default(), BTreeMap::new(), Vec::new());
        let open = PlatformCommand::Open { room, meeting, settings, metadata, documents, downloadable: Vec::new() };
        propose(&world, Command::Platform(open)).await;
        hold(&world, id, group, 10, 10).await;
    };
    let bytes = bytes_per_class("a platform's room, 10 people, 10 slides", &world, 100, class).await;
    assert!(bytes <= 1_500, "{bytes} bytes");
}

#[tokio::test]
async fn an_occurrence_takes_no_memory_for_its_slides() {
    let (world, mut all) = (World::new(), Vec::new());
    for group in 0..GROUPS {
        let new = new_meeting(group, MeetingType::Recurring);
        all.push(new.id);
        propose(&world, Command::CreateMeeting(new)).await;
    }
    let class = async |group: usize| {
        propose(&world, Command::StartMeeting { meeting: all[group] }).await;
        hold(&world, all[group], group, 10, 40).await;
    };
    let bytes = bytes_per_class("an occurrence, 10 people, 40 slides", &world, 14 * GROUPS, class).await;
    assert!(bytes <= 1_100, "{bytes} bytes");
}
