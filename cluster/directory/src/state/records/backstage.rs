//! The backstage: the first part of an occurrence, for which attendees wait and of which they never get anything.

use crate::format::struct_layout;
use crate::model::{MeetingId, Timestamp};
use crate::state::{Rejection, State};

/// The time that one occurrence spent backstage.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Backstage {
    pub(crate) from: Timestamp,
    /// `None` until the meeting goes live or ends.
    pub(crate) to: Option<Timestamp>,
}

struct_layout!(Backstage { from, to });

impl State {
    /// Whether a meeting has started, and not gone live yet.
    #[must_use]
    pub fn is_backstage(&self, meeting: MeetingId) -> bool {
        !self.backstages.is_empty() && self.backstages_of(meeting).next_back().is_some_and(|one| one.to.is_none())
    }

    /// The log index and the time at which the open backstage began.
    pub(crate) fn backstage_start(&self, meeting: MeetingId) -> Option<(u64, Timestamp)> {
        let ((_, revision), latest) = self.backstages.prefixed(&meeting, None).next_back()?;
        latest.to.is_none().then_some((*revision, latest.from))
    }

    /// Oldest first.
    pub(crate) fn backstages_of(&self, meeting: MeetingId) -> impl DoubleEndedIterator<Item = Backstage> {
        self.backstages.prefixed(&meeting, None).map(|(_, one)| *one)
    }

    pub(crate) fn check_not_backstage(&self, meeting: MeetingId) -> Result<(), Rejection> {
        if self.is_backstage(meeting) { Err(Rejection::Backstage) } else { Ok(()) }
    }

    /// The start of a recording that begins now. The millisecond of going live is still backstage, and attendees get a
    /// recording only if they may see all of its time.
    pub(crate) fn public_time(&self, meeting: MeetingId) -> Timestamp {
        let goes_live = self.backstages_of(meeting).next_back().is_some_and(|one| one.to == Some(self.now));
        Timestamp::from_millis(self.now.millis() + i64::from(goes_live))
    }

    pub(crate) fn open_backstage(&mut self, meeting: MeetingId) {
        self.backstages.insert((meeting, self.revision), Backstage { from: self.now, to: None });
    }

    pub(crate) fn close_backstage(&mut self, meeting: MeetingId) {
        let latest = self.backstages.prefixed(&meeting, None).next_back().map(|(key, one)| (*key, *one));
        if let Some((key, open)) = latest.filter(|(_, one)| one.to.is_none()) {
            self.backstages.insert(key, Backstage { to: Some(self.now), ..open });
        }
    }

    /// Clamps the times to `to`, like those of the content that they hide.
    pub(crate) fn correct_backstages(&mut self, to: Timestamp) {
        let late = self.backstages.iter().filter(|(_, one)| one.to.unwrap_or(one.from) > to);
        for (key, one) in late.map(|(key, one)| (*key, *one)).collect::<Vec<_>>() {
            self.backstages.insert(key, Backstage { from: one.from.min(to), to: one.to.map(|_| to) });
        }
    }
}
