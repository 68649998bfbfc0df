//! Lets the old occurrences of a series expire. The series itself, its settings and its drafts stay.
//!
//! Each kind of content says when its entries [end](crate::state::content::expiry). A participant gets the latest end
//! of anything that refers to them, so that nothing that stays loses its author.

#[cfg(test)]
mod tests;

use crate::model::{Meeting, MeetingId, MeetingType, Participant, ParticipantId, ParticipantStatus, Timestamp};
use crate::state::content::expiry::{Ends, Inventory, NEVER};
use crate::state::index::is_live;
use crate::state::{Applied, Rejection, State};

impl State {
    /// The series that are not live and have content of an occurrence that ended before `before`, each with the end of
    /// the oldest such occurrence. This includes archived series.
    pub fn expired_occurrences(&self, before: Timestamp) -> impl Iterator<Item = (MeetingId, Timestamp)> {
        let resident = self.meetings().filter_map(|one| Some((one.id, self.oldest_expirable(one)?)));
        let archived = self.archives.iter().filter_map(|(id, archive)| Some((*id, archive.oldest_expirable?)));
        resident.chain(archived).filter(move |(_, end)| *end < before)
    }

    /// The end of the oldest occurrence that has content which can expire. `None` unless the meeting is a series that
    /// is not live.
    pub(crate) fn oldest_expirable(&self, meeting: &Meeting) -> Option<Timestamp> {
        if meeting.meeting_type != MeetingType::Recurring || is_live(meeting) {
            return None;
        }
        self.oldest_to_expire(meeting)
    }

    /// Like [`Self::oldest_expirable`], also while the series is live. With segments, the result can be too early once,
    /// until the expiry has restored them.
    pub(crate) fn oldest_to_expire(&self, series: &Meeting) -> Option<Timestamp> {
        let latest = self.segments(series.id).next_back();
        // The end of such a participant depends on archived rows, so it was counted when those rows were sealed.
        let is_counted =
            |end: &Timestamp| latest.is_some_and(|(sealed, segment)| *end <= segment.until && series.revision < sealed);
        let ends = Ends::of(self, series, Timestamp::from_millis(i64::MIN));
        let inventory = Inventory::of(self, &ends);
        let people = self.former_participants(series, &ends, &inventory).into_iter().map(|(end, _)| end);
        let resident = people.filter(|end| !is_counted(end)).chain([inventory.oldest]).filter(|end| *end != NEVER);
        resident.chain(self.segments(series.id).filter_map(|(_, segment)| segment.oldest_expirable)).min()
    }

    pub(crate) fn expire_occurrences(&mut self, meeting: MeetingId, before: Timestamp) -> Result<Applied, Rejection> {
        let series = self.meeting(meeting).ok_or(Rejection::MeetingNotFound)?;
        if is_live(series) {
            return Err(Rejection::MeetingLive);
        }
        if series.meeting_type != MeetingType::Recurring || !self.agrees_on_retention() {
            return Err(Rejection::RecordChanged);
        }
        let ends = Ends::of(self, series, before);
        let inventory = Inventory::of(self, &ends);
        let former = self.former_participants(series, &ends, &inventory);
        inventory.removals.into_iter().for_each(|remove| remove(self, &ends));
        for (_, id) in former.into_iter().filter(|(end, _)| *end < before) {
            self.remove_participant(meeting, id);
        }
        self.remove_expired_events(meeting);
        Ok(Applied::Done)
    }

    /// The participants whose records can expire, each with their end.
    fn former_participants(
        &self,
        series: &Meeting,
        ends: &Ends,
        content: &Inventory,
    ) -> Vec<(Timestamp, ParticipantId)> {
        let with_end = |one: &Participant| {
            let left = ends.at(one.left_at.unwrap_or(one.added_at));
            (content.needed.get(&one.id).map_or(left, |needed| left.max(*needed)), one.id)
        };
        self.participants(series.id).filter(|one| self.is_former(series, one)).map(with_end).collect()
    }

    /// Whether a participant has left and has no standing in the series: they are not invited, registered, blocked or a host.
    fn is_former(&self, series: &Meeting, one: &Participant) -> bool {
        matches!(one.status, ParticipantStatus::Left | ParticipantStatus::Removed)
            && one.wait.is_none()
            && !one.assigned_role().can_moderate()
            && one.user.as_ref() != Some(&series.creator)
            && one.registered_at.is_none()
            && !series.invites(one.user.as_ref(), one.email.as_deref())
            && !self.is_blocked(one)
    }
}
