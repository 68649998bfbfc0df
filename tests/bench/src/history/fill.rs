//! Runs a node in this process and holds meetings on it. The commands go through the log, and the node archives the
//! meetings as usual. Only HTTP and signalling are skipped, which would take hours.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use bytes::Bytes;
use clap::Args;
use futures_util::{StreamExt, TryStreamExt, stream};
use plenary::config::Config;
use plenary::runtime::{Node, Origin};
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::model::{
    Device, FileId, MeetingId, MeetingType, Mentions, MessageId, ParticipantId, RecordingId, Recurrence, Role, RoomId,
    SessionId, Timestamp,
};
use plenary_directory::state::{Command, NewMeeting, RecordingCommand};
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

/// With `--mixed`, this user takes part in one of [`BUSY_SHARE`] meetings: alternately as its host and as an attendee.
pub(super) const BUSY_USER: &str = "busy";
pub(super) const BUSY_SHARE: u32 = 20;

/// With `--mixed`, one of this many meetings is a weekly series.
const SERIES_SHARE: u32 = 10;

/// The number of occurrences of a series that are held.
const OCCURRENCES: usize = 4;

/// With `--mixed`, one of this many meetings is recorded. That includes every occurrence of each series.
const RECORDED_SHARE: u32 = 5;

/// Holds meetings on a stopped node, and exits once all are archived.
#[derive(Debug, Args)]
pub(crate) struct Fill {
    config: PathBuf,
    /// The number of the first meeting.
    first: u32,
    /// The number after the last meeting.
    end: u32,
    message_bytes: usize,
    /// Also holds series and records meetings, and gives one user a part in many of them.
    #[arg(long)]
    mixed: bool,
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
        // A series must not be archived in the moment between two of its occurrences.
        config.storage.archive_seconds = if self.mixed { 10 } else { 0 };
        let node = Node::start(config, Origin::Resume).await?;
        let directory = node.directory();
        let meetings = stream::iter(self.first..self.end).map(Ok);
        meetings.try_for_each_concurrent(CONCURRENCY, |number| self.hold(&node, number)).await?;
        let is_archived = async || Ok((directory.read_local().meeting_counts().0 == 0).then_some(()));
        until_within(ARCHIVE_DEADLINE, "all meetings are archived", is_archived).await
    }

    fn user(&self, number: u32, place: u32) -> String {
        let is_busy = self.mixed && number.is_multiple_of(BUSY_SHARE) && place == number / BUSY_SHARE % 2;
        if is_busy { BUSY_USER.to_owned() } else { user(number, place) }
    }

    /// Whether a meeting is one of every `share`. The busy user gets the same share in both of their roles.
    const fn is_among(&self, number: u32, share: u32) -> bool {
        self.mixed && (number / (2 * BUSY_SHARE)).is_multiple_of(share)
    }

    async fn hold(&self, node: &Node, number: u32) -> Result<()> {
        let (directory, meeting) = (node.directory(), meeting(number));
        let (room, name) = (RoomId::from_uuid(Uuid::now_v7()), format!("Weekly planning of team {number}"));
        let mut new = NewMeeting::new(meeting, room, "default".parse()?, self.user(number, 0).parse()?, name);
        let is_series = self.is_among(number, SERIES_SHARE);
        if is_series {
            // The series began in the past, at different times of the week.
            let start = directory.read_local().now().millis() / 60_000 * 60_000 - i64::from(number) * 60_000;
            let rule = Recurrence {
                rule: "FREQ=WEEKLY".to_owned(),
                timezone: "Europe/Berlin".to_owned(),
                ..Recurrence::default()
            };
            (new.meeting_type, new.recurrence) = (MeetingType::Recurring, Some(rule));
            new.start_time = Some(Timestamp::from_millis(start));
        }
        directory.propose(Some(meeting), Command::CreateMeeting(Arc::new(new))).await?;
        let people: Vec<ParticipantId> = (0..PARTICIPANTS).map(|_| ParticipantId::from_uuid(Uuid::now_v7())).collect();
        for _ in 0..if is_series { OCCURRENCES } else { 1 } {
            for command in self.occurrence(&*directory, number, &people)? {
                directory.propose(Some(meeting), command).await?;
            }
            if self.is_among(number, RECORDED_SHARE) {
                record(node, meeting).await?;
            }
            directory.propose(Some(meeting), Command::EndMeeting { meeting }).await?;
        }
        Ok(())
    }

    /// The commands with which a meeting starts, and its people join and chat.
    fn occurrence(&self, directory: &dyn Directory, number: u32, people: &[ParticipantId]) -> Result<Vec<Command>> {
        let (meeting, node) = (meeting(number), directory.status().node);
        let node_epoch = directory.read_local().node(node).context("the node is not registered")?.epoch;
        let mut commands = vec![Command::StartMeeting { meeting }];
        for (place, &participant) in (0..).zip(people) {
            let (name, session) = (self.user(number, place), SessionId::from_uuid(Uuid::now_v7()));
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
        Ok(commands)
    }
}

/// Makes a playable recording without media. If the node's own recorder takes it first, it fails instead.
async fn record(node: &Node, meeting: MeetingId) -> Result<()> {
    let (directory, recording) = (node.directory(), RecordingId::from_uuid(Uuid::now_v7()));
    let propose = |command| directory.propose(Some(meeting), Command::Recording(command));
    let content = stream::iter([Ok(Bytes::from_static(b"index"))]).boxed();
    let object = Arc::new(node.storage().write(content, None).await?);
    propose(RecordingCommand::Start { meeting, recording, room: None, participant: None }).await?;
    propose(RecordingCommand::Stop { meeting, recording }).await?;
    let finish = async {
        let assign = RecordingCommand::Assign { meeting, recording, expected: None, node: directory.status().node };
        let epoch = propose(assign).await?.revision;
        propose(RecordingCommand::Finish {
            meeting,
            recording,
            epoch,
            index: FileId::from_uuid(Uuid::now_v7()),
            object,
            duration_ms: 3_600_000,
            erased: Vec::new(),
            composes: false,
            kept_days: None,
            missing: Vec::new(),
            on_demand: false,
            transcribes: false,
            summarises: false,
        })
        .await
    };
    match finish.await {
        Ok(_) | Err(ProposeError::Rejected(_)) => Ok(()),
        Err(error) => Err(error.into()),
    }
}
