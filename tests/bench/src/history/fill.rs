//! Runs a node in this process and holds meetings on it. The commands go through the log, and the node archives the
//! meetings as usual. Only HTTP and signalling are skipped, which would take hours.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::Args;
use futures_util::{StreamExt, TryStreamExt, stream};
use plenary::config::Config;
use plenary::runtime::{Node, Origin};
use plenary_directory::directory::Directory;
use plenary_directory::model::{Device, MeetingId, Mentions, MessageId, ParticipantId, Role, RoomId, SessionId};
use plenary_directory::state::{Command, NewMeeting};
use plenary_tests::until_within;
use uuid::{Builder, Uuid};

const PARTICIPANTS: u32 = 10;
pub(super) const MESSAGES: usize = 20;

/// The number of people in the organisation.
const USERS: u32 = 2_000;

/// The number of meetings that are held simultaneously.
const CONCURRENCY: usize = 256;

/// How long the node may take to archive the remaining meetings.
const ARCHIVE_DEADLINE: Duration = Duration::from_mins(20);

/// Holds meetings on a stopped node, and exits once all are archived.
#[derive(Debug, Args)]
pub(crate) struct Fill {
    config: PathBuf,
    /// The number of the first meeting.
    first: u32,
    /// The number after the last meeting.
    end: u32,
    message_bytes: usize,
}

pub(super) fn meeting(number: u32) -> MeetingId {
    let created_ms = 1_700_000_000_000 + u64::from(number) * 86_400;
    MeetingId::from_uuid(Builder::from_unix_timestamp_millis(created_ms, &[1; 10]).into_uuid())
}

/// The user id of a participant. Participant 0 is the host.
pub(super) fn user(meeting: u32, participant: u32) -> String {
    format!("user-{}", (meeting * 7 + participant * 199) % USERS)
}

impl Fill {
    pub(crate) async fn run(&self) -> Result<()> {
        plenary::prepare_process();
        let mut config = Config::load(Some(&self.config), plenary::features::check_config)?;
        config.storage.archive_seconds = 0;
        let node = Node::start(config, Origin::Resume).await?;
        let directory = node.directory();
        let meetings = stream::iter(self.first..self.end).map(Ok);
        meetings.try_for_each_concurrent(CONCURRENCY, |number| self.hold(&*directory, number)).await?;
        let is_archived = async || Ok((directory.read_local().meeting_counts().0 == 0).then_some(()));
        until_within(ARCHIVE_DEADLINE, "all meetings are archived", is_archived).await
    }

    async fn hold(&self, directory: &dyn Directory, number: u32) -> Result<()> {
        let (meeting, node) = (meeting(number), directory.status().node);
        let node_epoch = directory.read_local().node(node).context("the node is not registered")?.epoch;
        let (room, name) = (RoomId::from_uuid(Uuid::now_v7()), format!("Weekly planning of team {number}"));
        let new = NewMeeting::new(meeting, room, "default".parse()?, user(number, 0).parse()?, name);
        let mut commands = vec![Command::CreateMeeting(Arc::new(new)), Command::StartMeeting { meeting }];
        let people: Vec<ParticipantId> = (0..PARTICIPANTS).map(|_| ParticipantId::from_uuid(Uuid::now_v7())).collect();
        for (place, &participant) in (0..).zip(&people) {
            let (name, session) = (user(number, place), SessionId::from_uuid(Uuid::now_v7()));
            let (user, email) = (Some(name.parse()?), Some(format!("{name}@example.org")));
            let (role, device) = (Role::Attendee, Device::default());
            commands.push(Command::JoinMeeting { meeting, participant, user, email, name, role, device, waits: false });
            commands.push(Command::OpenSession { meeting, participant, session, node, node_epoch, worker: 0 });
        }
        let text: Arc<str> = "x".repeat(self.message_bytes).into();
        commands.extend(people.iter().cycle().take(MESSAGES).map(|&participant| Command::SendMessage {
            meeting,
            message: MessageId::from_uuid(Uuid::now_v7()),
            participant,
            to: None,
            text: Arc::clone(&text),
            reply_to: None,
            mentions: Mentions::default(),
            files: Vec::new(),
            scope: None,
        }));
        for command in commands.into_iter().chain([Command::EndMeeting { meeting }]) {
            directory.propose(Some(meeting), command).await?;
        }
        Ok(())
    }
}
