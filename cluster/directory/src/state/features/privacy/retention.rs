//! Finds the meetings that have exceeded their retention time.

use std::borrow::Cow;
use std::time::Duration;

use crate::model::{Meeting, MeetingId, Timestamp};
use crate::state::index::is_live;
use crate::state::{Command, ScheduleCommand, State};

impl State {
    /// The meetings of all tenants that were over before `time`, earliest first. This scans all meetings, which takes
    /// milliseconds. An index would take 80 bytes of memory for each of them.
    pub fn over_before(&self, time: Timestamp) -> impl Iterator<Item = Cow<'_, Meeting>> {
        let resident = self.meetings().filter_map(|one| Some((self.over_since(one)?, one.id)));
        let mut over: Vec<(Timestamp, MeetingId)> =
            resident.filter(|(since, _)| *since < time).chain(self.archives_over_before(time)).collect();
        over.sort_unstable();
        over.into_iter().filter_map(|(_, id)| self.listed_meeting(id))
    }

    /// The meetings that have been over for longer than `kept` at `now`, oldest first. Excludes those with a recording
    /// that is on hold or has a longer retention time.
    pub fn expired_meetings(&self, now: Timestamp, kept: Duration) -> impl Iterator<Item = Cow<'_, Meeting>> {
        self.over_before(now.before(kept)).filter(move |meeting| !self.keeps_meeting(meeting.id, now))
    }

    /// Whether [`Self::expired_meetings`] returns this meeting.
    #[must_use]
    pub fn is_meeting_expired(&self, meeting: MeetingId, now: Timestamp, kept: Duration) -> bool {
        let over_since = self.listed_meeting(meeting).and_then(|record| self.over_since(&record));
        over_since.is_some_and(|since| since < now.before(kept)) && !self.keeps_meeting(meeting, now)
    }

    /// The command that deletes an expired meeting.
    #[must_use]
    pub fn deletion_of(&self, meeting: MeetingId) -> Command {
        match self.listed_meeting(meeting).filter(|one| is_live(one)).and_then(|one| self.over_since(&one)) {
            Some(since) => Command::Schedule(ScheduleCommand::DeleteDeserted { meeting, since }),
            None => Command::DeleteMeeting { meeting },
        }
    }
}
