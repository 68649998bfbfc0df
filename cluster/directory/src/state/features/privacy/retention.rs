//! Finds the meetings that have exceeded their retention time, and audits what retention deletes.

use std::borrow::Cow;
use std::time::Duration;

use crate::model::{Meeting, MeetingId, Timestamp};
use crate::state::State;

impl State {
    /// The meetings that have been over for longer than `kept` at `now`, oldest first. A scheduled meeting that never
    /// started counts as over at its planned end. Excludes recurring meetings, and meetings with a recording that is on
    /// hold or has a longer retention time.
    pub fn expired_meetings(&self, now: Timestamp, kept: Duration) -> impl Iterator<Item = Cow<'_, Meeting>> {
        self.over_before(now.before(kept)).filter(move |meeting| !self.keeps_meeting(meeting.id, now))
    }

    /// Whether [`Self::expired_meetings`] returns this meeting.
    #[must_use]
    pub fn is_meeting_expired(&self, meeting: MeetingId, now: Timestamp, kept: Duration) -> bool {
        let kept = u64::try_from(kept.as_millis()).unwrap_or(u64::MAX);
        let over_since = self.listed_meeting(meeting).and_then(|record| record.over_since());
        over_since.is_some_and(|since| now.millis_since(since) > kept) && !self.keeps_meeting(meeting, now)
    }
}
