//! Takes the meetings that nobody ends out of memory, and lets them expire (`cluster/adr/0026-dormant-meetings.md`).
//!
//! ```text
//! in use ── deserted ──► idle ── 8 days ──► dormant ── Seal ──► archived
//!    ▲                    │                    │
//!    └──── an arrival ────┴────────────────────┘
//! ```
//!
//! The status never changes. A series becomes dormant without being idle first, when its rule has run out.

#[cfg(test)]
mod tests;

use std::time::Duration;

use super::vacancies::DESERTED_MS;
use crate::model::{Idle, Meeting, MeetingId, MeetingStatus, MeetingType, Timestamp};
use crate::state::content::declarations;
use crate::state::features::HOOKS;
use crate::state::index::is_live;
use crate::state::records::participants::is_present;
use crate::state::{Applied, Archive, Command, Growth, RecordingRejection, Rejection, State};

/// A meeting becomes dormant when it was not used for this long. A weekly class therefore never needs the storage to
/// begin, even if it always uses the link of one single meeting.
pub const DORMANT_AFTER: Duration = Duration::from_hours(8 * 24);

impl State {
    /// The earliest time at which a resident meeting can become dormant. A series must also have no occurrence left,
    /// which only the leader can tell.
    #[must_use]
    pub fn dormant_at(&self, meeting: &Meeting) -> Option<Timestamp> {
        let id = meeting.id;
        let unused_since = if is_live(meeting) {
            // These end by timeouts of their own.
            let is_room =
                self.livekit_room(id).is_some_and(|room| room.key.is_some()) || self.room_settings(id).is_some();
            let since = self.empty_since(id).filter(|_| meeting.idle.is_some() && !is_room)?;
            meeting.planned_end().map_or(since, |end| end.max(since))
        } else {
            let is_series = meeting.meeting_type == MeetingType::Recurring && meeting.recurrence.is_some();
            (is_series && meeting.status == MeetingStatus::Scheduled).then_some(meeting.updated_at)?
        };
        (self.tracks_idle_meetings() && !meeting.is_dormant()).then(|| unused_since.after(DORMANT_AFTER))
    }

    /// Whether nobody is in a meeting, on the way in, waiting for it or watching it.
    #[must_use]
    pub fn is_unattended(&self, id: MeetingId) -> bool {
        !self.participants(id).any(|one| is_present(one) || one.wait.is_some())
            && self.audience_nodes(id).next().is_none()
    }

    pub(super) fn mark_dormant(&mut self, id: MeetingId) -> Result<Applied, Rejection> {
        let meeting = self.meeting(id).ok_or(Rejection::MeetingNotFound)?;
        let is_due = self.dormant_at(meeting).is_some_and(|at| at <= self.now) && self.trusts_time(self.now);
        if !is_due || !self.is_unattended(id) {
            return Err(Rejection::RecordChanged);
        }
        let since = meeting.idle.map_or(meeting.updated_at, |idle| idle.since);
        // Above all, the archive must not say who cast an anonymous vote or asked an anonymous question.
        declarations().filter_map(|kind| kind.close).for_each(|close| close(self, id));
        self.end_live_captions(id);
        self.close_breakouts(id);
        self.remove_waiting_room_message(id);
        self.rehearsals.remove(&id);
        self.delete_node_choices(id);
        self.set_idle(id, Some(Idle { since, is_dormant: true }));
        HOOKS.iter().for_each(|hooks| (hooks.ended)(self, id));
        Ok(Applied::Done)
    }

    /// Deletes a live meeting that is still over `since` that time. It ends first, because receivers of webhooks expect an
    /// end for each start.
    pub(super) fn delete_deserted(&mut self, id: MeetingId, since: Timestamp) -> Result<Applied, Rejection> {
        let meeting = self.listed_meeting(id).ok_or(Rejection::MeetingNotFound)?;
        if !is_live(&meeting) || self.over_since(&meeting) != Some(since) || !self.is_unattended(id) {
            return Err(Rejection::RecordChanged);
        }
        if self.recordings(id).any(|recording| recording.is_held) {
            return Err(RecordingRejection::Held.into());
        }
        if self.archive(id).is_some() {
            self.drop_archive(id)?;
        }
        self.end_meeting(id)?;
        self.delete_meeting(id)
    }

    /// Marks a single meeting as idle, when it has been cleared.
    pub(super) fn note_idle(&mut self, id: MeetingId, since: Timestamp) {
        if self.tracks_idle_meetings() && self.meeting(id).is_some_and(is_live_single) {
            self.set_idle(id, Some(Idle { since, is_dormant: false }));
        }
    }

    /// Counts new content as use of an idle meeting, since people can chat and vote without connecting.
    pub(crate) fn note_use(&mut self, command: &Command) {
        // Every command asks, and all idle meetings that can take content have a vacancy.
        if !self.vacancies.is_empty()
            && let Some(Growth::Content(id)) = self.growth_by(command)
        {
            self.restart_idle_time(id);
        }
    }

    /// Makes an idle meeting count as deserted from now on, or as not idle at all unless it is live and single.
    pub(super) fn restart_idle_time(&mut self, id: MeetingId) {
        let (Some(meeting), now) = (self.meeting(id).filter(|one| one.idle.is_some()), self.now) else { return };
        if is_live_single(meeting) {
            self.change_vacancy(id, |one| (one.empty_since, one.is_cleared) = (Some(now), true));
            self.note_idle(id, now);
        } else {
            self.set_idle(id, None);
        }
    }

    /// Whether people could enter an archived meeting under settings that a later policy forbids.
    pub(crate) fn misses_policy(&self, archive: &Archive, sealed: u64) -> bool {
        self.policy_revision(&archive.owner().0) > sealed && archive.meeting().is_dormant()
    }

    /// Catches up with what a dormant meeting has missed in its archive. Others do that when they start.
    pub(crate) fn review_restored(&mut self, id: MeetingId) {
        let Some(idle) = self.meeting(id).and_then(|one| one.idle) else { return };
        // The row is missing if the archive was given up.
        let since = self.empty_since(id).unwrap_or(idle.since).min(self.now);
        self.change_vacancy(id, |one| (one.empty_since, one.is_cleared) = (Some(since), true));
        self.conform_meeting(id);
    }

    /// Starts retention `at` the upgrade for the meetings that earlier cluster versions would have kept for ever.
    pub(crate) fn start_idle_times(&mut self, at: Timestamp) {
        if self.meeting_counts() == (0, 0) {
            return;
        }
        self.retention_starts.insert(self.revision, at);
        let singles = self.meetings().filter(|one| is_live_single(one));
        let empty: Vec<_> = singles.filter_map(|one| Some((one.id, self.deserted_at(one.id)?.1))).collect();
        for (id, is_cleared) in empty {
            if is_cleared {
                self.note_idle(id, at);
            } else {
                let earliest = Timestamp::from_millis(at.millis() - DESERTED_MS);
                self.change_vacancy(id, |one| one.empty_since = one.empty_since.max(Some(earliest)));
            }
        }
    }
}

fn is_live_single(meeting: &Meeting) -> bool {
    is_live(meeting) && meeting.meeting_type != MeetingType::Recurring
}

/// Whether a change starts, ends or reschedules a meeting.
pub(super) fn changes_schedule(old: &Meeting, new: &Meeting) -> bool {
    let schedule = |one: &Meeting| {
        (is_live(one), one.status == MeetingStatus::Ended, one.meeting_type, one.start_time, one.end_time)
    };
    schedule(old) != schedule(new) || old.recurrence != new.recurrence
}
