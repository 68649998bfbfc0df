//! Finds the invitees who missed an occurrence.
//!
//! A meeting has only its current list of invitees. The time of each invitation that was added after an occurrence is
//! therefore stored, so that a new member of a series does not count as absent from the earlier occurrences.

use std::collections::BTreeSet;

use super::{Attendee, HeldOccurrence};
use crate::model::{Meeting, Participant, ParticipantId, UserId};
use crate::state::State;

/// An invitee who missed an occurrence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Absentee<'s> {
    /// The user id or email address in the list of invitees.
    pub invited_as: &'s str,
    /// The user id, unless they were invited by an address that belongs to no known user.
    pub user: Option<UserId>,
    pub record: Option<&'s Participant>,
}

impl State {
    /// The invitees who are not among the `attendees` of an occurrence, although they were invited before its end.
    /// The list is empty for a preparation, and if the attendees are no longer stored.
    #[must_use]
    pub fn absentees<'s>(
        &'s self,
        meeting: &'s Meeting,
        held: &HeldOccurrence,
        attendees: &[Attendee],
    ) -> Vec<Absentee<'s>> {
        if held.is_preparation || attendees.is_empty() && held.people > 0 {
            return Vec::new();
        }
        let attended: BTreeSet<ParticipantId> = attendees.iter().map(|one| one.participant).collect();
        let mut listed = BTreeSet::new();
        let was_invited = |name: &&String| {
            self.later_invitations.get(&(meeting.id, (*name).clone())).is_none_or(|at| *at <= held.ended_at)
        };
        let absentee = |name: &'s String| {
            let by_id =
                name.parse().ok().filter(|user| !name.contains('@') || self.participant_of(meeting.id, user).is_some());
            let user = by_id.or_else(|| self.user_at(&meeting.tenant, name).cloned());
            let own = user.as_ref().and_then(|user| self.participant_of(meeting.id, user));
            // A person can have used the link in their invitation as well as their account.
            let records = [own, self.participant_at(meeting.id, name)];
            let was_there = records.iter().flatten().any(|one| attended.contains(&one.id));
            // A user can be invited both by id and by address.
            let is_new = user.clone().is_none_or(|user| listed.insert(user));
            (is_new && !was_there).then(|| Absentee { invited_as: name, user, record: own.or(records[1]) })
        };
        meeting.invited.iter().filter(was_invited).filter_map(absentee).collect()
    }

    /// Stores the times of the invitations that `new` adds, and deletes those of the invitations that it removes.
    pub(crate) fn record_invitations(&mut self, new: &Meeting) {
        // Older cluster versions don't store these times.
        let has_been_held = self.cluster_version() >= 3 && (new.occurrence > 0 || new.ended_at.is_some());
        let Some(old) = self.meetings.get(&new.id).filter(|old| has_been_held && old.invited != new.invited).cloned()
        else {
            return;
        };
        let [before, after] = [&*old, new].map(|meeting| meeting.invited.iter().collect::<BTreeSet<_>>());
        for name in before.difference(&after) {
            self.later_invitations.remove(&(new.id, (*name).clone()));
        }
        for name in after.difference(&before) {
            self.later_invitations.insert((new.id, (*name).clone()), self.now);
        }
    }
}
