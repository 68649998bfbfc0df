//! Returns a single meeting to the status `Scheduled`: after a rehearsal, or when a host reopens it.
//!
//! What took place until then becomes an earlier occurrence, as in a series.

use crate::format::enum_layout;
use crate::model::{Author, Meeting, MeetingId, MeetingStatus, MeetingType, Participant, Timestamp};
use crate::state::index::is_live;
use crate::state::records::participants::is_present;
use crate::state::{Applied, FeatureCommand, Properties, Rejection, State};

/// A rehearsal ends when it has been empty for this many milliseconds. A host may need that long to set up devices.
const ABANDONED_MS: u64 = 120_000;

/// A command that keeps a meeting's link working.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ScheduleCommand {
    /// Starts a meeting. Until its start time, it is a rehearsal, which ends when everyone has left.
    Start { meeting: MeetingId },
    /// Ends a meeting. Before its start time, it stays scheduled.
    End { meeting: MeetingId },
    /// Ends a rehearsal, if everyone has left it and stayed away.
    EndAbandoned { meeting: MeetingId },
    /// Lets an ended meeting start again. Succeeds without effect if it has not ended.
    Reopen { meeting: MeetingId },
    /// Stops what runs in a deserted meeting. The leader decides whether the occurrence `ends`, because that takes time
    /// zone rules.
    ClearDeserted { meeting: MeetingId, ends: bool },
    /// Lets an unused meeting be archived. The leader decides whether a series has run out.
    MarkDormant { meeting: MeetingId },
    /// Deletes a deserted meeting for retention, unless it was used after `since`. This also works while it is archived.
    DeleteDeserted { meeting: MeetingId, since: Timestamp },
    /// Ends the backstage, which lets the attendees in. Succeeds without effect if the meeting is live already.
    /// With `keeps_drawings`, what was drawn backstage stays on the slides and the shared screens.
    GoLive { meeting: MeetingId, keeps_drawings: bool },
}

enum_layout!(ScheduleCommand {
    0 since 4: Start { meeting },
    1 since 4: End { meeting },
    2 since 4: EndAbandoned { meeting },
    3 since 4: Reopen { meeting },
    4 since 5: ClearDeserted { meeting, ends },
    5 since 6: MarkDormant { meeting },
    6 since 6: DeleteDeserted { meeting, since },
    7 since 6: GoLive { meeting; since 7 keeps_drawings },
});

impl ScheduleCommand {
    const fn meeting_id(&self) -> MeetingId {
        let (Self::Start { meeting }
        | Self::End { meeting }
        | Self::EndAbandoned { meeting }
        | Self::ClearDeserted { meeting, .. }
        | Self::MarkDormant { meeting }
        | Self::DeleteDeserted { meeting, .. }
        | Self::GoLive { meeting, .. }
        | Self::Reopen { meeting }) = self;
        *meeting
    }
}

impl FeatureCommand for ScheduleCommand {
    fn meeting(&self) -> Option<MeetingId> {
        (!matches!(self, Self::DeleteDeserted { .. })).then(|| self.meeting_id())
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::Start { meeting } => Properties::audited_in("meeting.start", *meeting),
            Self::End { meeting } => Properties::audited_in("meeting.end", *meeting).frees_space(),
            Self::EndAbandoned { .. } | Self::MarkDormant { .. } => Properties::default().frees_space(),
            Self::DeleteDeserted { meeting, .. } => Properties::audited_in("meeting.delete", *meeting).frees_space(),
            Self::ClearDeserted { meeting, .. } => {
                Properties::audited_in("meeting.end_deserted", *meeting).frees_space()
            }
            Self::Reopen { meeting } => Properties::audited_in("meeting.reopen", *meeting),
            Self::GoLive { meeting, .. } => Properties::audited_in("meeting.go_live", *meeting),
        }
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        let id = self.meeting_id();
        let meeting = state.listed_meeting(id).ok_or(Rejection::MeetingNotFound)?;
        let (is_early, was_live) = (is_early(&meeting, state.now), is_live(&meeting));
        let started_at = meeting.started_at;
        match self {
            Self::Start { .. } => {
                state.start_meeting(id)?;
                if is_early && !was_live {
                    state.rehearsals.insert(id, state.now);
                }
                Ok(Applied::Done)
            }
            Self::End { .. } if !is_early => state.end_meeting(id),
            Self::EndAbandoned { .. } if !state.is_abandoned_rehearsal(id, state.now) => Ok(Applied::Done),
            Self::End { .. } | Self::EndAbandoned { .. } => {
                state.end_occurrence(id, MeetingStatus::Scheduled)?;
                if was_live {
                    state.demote_guest_co_hosts(id);
                    state.reset_rehearsed_decks(id, started_at);
                }
                Ok(Applied::Done)
            }
            Self::ClearDeserted { ends, .. } => state.clear_deserted(id, *ends),
            Self::GoLive { keeps_drawings, .. } => state.go_live(id, *keeps_drawings),
            Self::MarkDormant { .. } => state.mark_dormant(id),
            Self::DeleteDeserted { since, .. } => state.delete_deserted(id, *since),
            Self::Reopen { .. } => {
                let meeting = meeting.into_owned();
                state.reopen(meeting)
            }
        }
    }
}

/// Whether this is a single meeting whose start time is still to come.
fn is_early(meeting: &Meeting, now: Timestamp) -> bool {
    meeting.meeting_type != MeetingType::Recurring && meeting.start_time.is_some_and(|start| now < start)
}

impl State {
    pub(super) fn is_abandoned_rehearsal(&self, id: MeetingId, now: Timestamp) -> bool {
        let is_long_ago = |at: Timestamp| now.millis_since(at) >= ABANDONED_MS;
        let is_gone = |one: &Participant| !is_present(one) && one.left_at.is_none_or(is_long_ago);
        self.rehearsals.get(&id).copied().is_some_and(is_long_ago)
            && self.meeting(id).is_some_and(|meeting| is_early(meeting, now))
            && self.audience(id) == 0
            && self.participants(id).all(is_gone)
    }

    fn reopen(&mut self, mut meeting: Meeting) -> Result<Applied, Rejection> {
        if meeting.status != MeetingStatus::Ended {
            return Ok(Applied::Done);
        }
        // The room's link leads to a new meeting for each visit.
        if self.is_personal(&meeting) || self.platform_meeting(meeting.id).is_some() {
            return Err(Rejection::MeetingEnded);
        }
        meeting.status = MeetingStatus::Scheduled;
        // Before cluster version 6, retention never reaches a meeting without a time. Responses already show this one.
        meeting.start_time = meeting.start_time.or_else(|| meeting.end_time.is_none().then_some(meeting.created_at));
        self.demote_guest_co_hosts(meeting.id);
        self.put_meeting(meeting.clone());
        self.record_occurrence(&meeting);
        // People can join before the start, and would otherwise pass a waiting room that is locked on.
        self.conform_meeting(meeting.id);
        Ok(Applied::Done)
    }
}
