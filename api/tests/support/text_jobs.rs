//! Stores transcripts and summaries as a node does.

use std::time::Duration;

use plenary_directory::directory::Directory as _;
use plenary_directory::model::{Caption, CaptionSource, NodeId, PointKind, Recording, SummaryPoint};
use plenary_directory::state::{Command, Job, JobCommand, Queue, RecordingCommand, SummaryCommand};

use super::World;

/// The jobs of a finished recording in which one person speaks.
pub(crate) struct TextJobs<'a> {
    pub(crate) world: &'a World,
    pub(crate) meeting: &'a str,
    pub(crate) recording: &'a str,
    pub(crate) speaker: &'a str,
}

impl TextJobs<'_> {
    /// Adds a line at the recording's start plus `after_ms`, and returns its id. The speaker must have consented.
    pub(crate) async fn transcribe(&self, text: &str, after_ms: u64) -> String {
        let Recording { meeting, id: recording, started_at, .. } = self.record();
        self.propose(Command::Recording(RecordingCommand::RequestTranscript { meeting, recording })).await;
        let ((job, epoch), start) =
            (self.claim(Queue::Transcripts).await, started_at.after(Duration::from_millis(after_ms)));
        let lines = vec![Caption {
            participant: self.speaker.parse().ok(),
            name: String::new(),
            text: text.to_owned(),
            start,
            end: start.after(Duration::from_millis(500)),
            language: None,
            source: CaptionSource::Speech,
            room: None,
            number: 0,
            writer: None,
            is_untimed: false,
        }];
        let entry =
            self.propose(Command::Recording(RecordingCommand::AddLines { meeting, recording, epoch, lines })).await;
        self.propose(Command::Job(JobCommand::Complete { job, epoch })).await;
        format!("{entry}-0")
    }

    /// Stores a summary with these texts and times.
    pub(crate) async fn summarise(&self, points: &[(&str, u64)]) {
        let Recording { meeting, id: recording, .. } = self.record();
        self.propose(Command::Summary(SummaryCommand::Request { meeting, recording })).await;
        let ((_, epoch), speakers) = (self.claim(Queue::Summaries).await, vec![self.speaker.parse().expect("an id")]);
        let point = |&(text, start_ms): &(&str, u64)| SummaryPoint {
            kind: PointKind::KeyPoint,
            text: text.to_owned(),
            start_ms,
        };
        let points = points.iter().map(point).collect();
        self.propose(Command::Summary(SummaryCommand::Store { meeting, recording, epoch, points, speakers })).await;
    }

    fn record(&self) -> Recording {
        let (meeting, recording) = (self.meeting.parse().expect("an id"), self.recording.parse().expect("an id"));
        self.world.directory.read_local().recording(meeting, recording).expect("it exists").clone()
    }

    async fn claim(&self, queue: Queue) -> (Job, u64) {
        let job = Job::of_recording(queue, &self.record());
        (job, self.propose(Command::Job(JobCommand::Claim { job, expected: None, node: NodeId::new(1) })).await)
    }

    async fn propose(&self, command: Command) -> u64 {
        self.world.directory.propose(None, command).await.expect("possible").revision
    }
}
