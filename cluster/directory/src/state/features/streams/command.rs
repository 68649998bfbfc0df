//! Commands about streams.

use std::sync::Arc;

use super::links::WatchSecret;
use super::records::{Destination, EncoderStatus, NewStream, Stream, StreamId, TargetStatus};
use super::rejection::StreamRejection;
use crate::format::enum_layout;
use crate::model::{Author, ConsentSource, MeetingId, NodeId, ParticipantId};
use crate::state::{Applied, FeatureCommand, Properties, Rejection, State};

/// A command about streams.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StreamCommand {
    Start(Arc<NewStream>),
    /// Stops a stream. Has no effect if it has already ended.
    Stop {
        meeting: MeetingId,
        stream: StreamId,
    },
    AddTarget {
        meeting: MeetingId,
        stream: StreamId,
        destination: Arc<Destination>,
        /// The participant who adds it.
        participant: Option<ParticipantId>,
    },
    RemoveTarget {
        meeting: MeetingId,
        stream: StreamId,
        target: u32,
    },
    /// Replaces the assignment whose epoch is `expected`. The node may stay the same.
    Assign {
        meeting: MeetingId,
        stream: StreamId,
        expected: u64,
        node: NodeId,
    },
    Report {
        meeting: MeetingId,
        stream: StreamId,
        epoch: u64,
        status: EncoderStatus,
    },
    ReportTarget {
        meeting: MeetingId,
        stream: StreamId,
        epoch: u64,
        target: u32,
        status: TargetStatus,
    },
    /// Sets whether a participant is in the stream from now on.
    Consent {
        meeting: MeetingId,
        participant: ParticipantId,
        agrees: bool,
        given_by: ConsentSource,
    },
    /// Creates the meeting's watch link, unless it has one.
    CreateLink {
        meeting: MeetingId,
        secret: WatchSecret,
    },
    RevokeLink {
        meeting: MeetingId,
    },
}

enum_layout!(StreamCommand {
    0 since 4: Start(new),
    1 since 4: Stop { meeting, stream },
    2 since 4: AddTarget { meeting, stream, destination, participant },
    3 since 4: RemoveTarget { meeting, stream, target },
    4 since 4: Assign { meeting, stream, expected, node },
    5 since 4: Report { meeting, stream, epoch, status },
    6 since 4: ReportTarget { meeting, stream, epoch, target, status },
    7 since 4: Consent { meeting, participant, agrees, given_by },
    8 since 4: CreateLink { meeting, secret },
    9 since 4: RevokeLink { meeting },
});

#[expect(clippy::wildcard_enum_match_arm, reason = "few commands widen the audience")]
impl StreamCommand {
    /// The servers to which the command sends the stream, for the audit trail.
    pub(crate) fn servers(&self) -> Option<String> {
        match self {
            Self::Start(new) if !new.targets.is_empty() => {
                Some(new.targets.iter().map(|one| one.server.as_str()).collect::<Vec<_>>().join(" "))
            }
            Self::AddTarget { destination, .. } => Some(destination.server.clone()),
            _ => None,
        }
    }

    /// The meeting for which the command asks for a watch link.
    pub(crate) fn linked_meeting(&self) -> Option<MeetingId> {
        match self {
            Self::Start(new) if new.link.is_some() => Some(new.meeting),
            Self::CreateLink { meeting, .. } => Some(*meeting),
            _ => None,
        }
    }
}

impl FeatureCommand for StreamCommand {
    fn meeting(&self) -> Option<MeetingId> {
        match self {
            Self::Start(new) => Some(new.meeting),
            Self::Stop { meeting, .. }
            | Self::AddTarget { meeting, .. }
            | Self::RemoveTarget { meeting, .. }
            | Self::Assign { meeting, .. }
            | Self::Report { meeting, .. }
            | Self::ReportTarget { meeting, .. }
            | Self::Consent { meeting, .. }
            | Self::CreateLink { meeting, .. }
            | Self::RevokeLink { meeting } => Some(*meeting),
        }
    }

    fn properties(&self) -> Properties<'_> {
        let one = std::slice::from_ref;
        match self {
            Self::Start(new) => Properties::audited_of("stream.start", new.meeting, new.participant.as_slice()),
            Self::Stop { meeting, .. } => Properties::audited_in("stream.stop", *meeting).frees_space(),
            Self::AddTarget { meeting, .. } => Properties::audited_in("stream.add_target", *meeting),
            Self::RemoveTarget { meeting, .. } => {
                Properties::audited_in("stream.remove_target", *meeting).frees_space()
            }
            Self::Assign { .. } | Self::Report { .. } | Self::ReportTarget { .. } => {
                Properties::default().frees_space()
            }
            Self::Consent { meeting, participant, agrees: true, .. } => {
                Properties::audited_of("stream.agree", *meeting, one(participant)).by_anyone()
            }
            Self::Consent { meeting, participant, .. } => {
                Properties::audited_of("stream.decline", *meeting, one(participant)).by_anyone().frees_space()
            }
            Self::CreateLink { meeting, .. } => Properties::audited_in("stream.create_link", *meeting),
            Self::RevokeLink { meeting } => Properties::audited_in("stream.revoke_link", *meeting).frees_space(),
        }
    }

    fn execute(&self, state: &mut State, author: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::Start(new) => state.start_stream(new, author)?,
            Self::Stop { meeting, stream } => state.stop_streams(|one| one.meeting == *meeting && one.id == *stream),
            Self::AddTarget { meeting, stream, destination, participant } => {
                let mut stream = state.running_stream(*meeting, *stream)?;
                stream.add_target(destination, author, *participant)?;
                state.put_stream(stream);
            }
            Self::RemoveTarget { meeting, stream, target } => {
                let mut stream = state.running_stream(*meeting, *stream)?;
                let position = stream.targets.iter().position(|one| one.id == *target);
                stream.targets.remove(position.ok_or(StreamRejection::TargetNotFound)?);
                state.put_stream(stream);
            }
            Self::Assign { meeting, stream, expected, node } => {
                state.reassign_stream(state.running_stream(*meeting, *stream)?, *expected, *node)?;
            }
            Self::Report { meeting, stream, epoch, status } => {
                let stream = state.assigned_stream(*meeting, *stream, *epoch)?;
                state.put_stream(Stream { status: status.clone(), ..stream });
            }
            Self::ReportTarget { meeting, stream, epoch, target, status } => {
                state.report_target(state.assigned_stream(*meeting, *stream, *epoch)?, *target, status)?;
            }
            Self::Consent { meeting, participant, agrees, given_by } => {
                state.answer_stream_consent(*meeting, *participant, *agrees, *given_by)?;
            }
            Self::CreateLink { meeting, secret } => state.create_watch_link(*meeting, secret)?,
            Self::RevokeLink { meeting } => state.revoke_watch_link(*meeting),
        }
        Ok(Applied::Done)
    }
}
