//! Bounds the records of former guests. A person with an account or an invitation has one record per meeting, but a
//! guest gets a new record with every join.
//!
//! A **brief visit** is the record of a guest who stayed for less than a minute and to whom nothing refers. A meeting
//! keeps only its latest brief visits. All other records stay, so a network address that leaves too many of them in
//! one occurrence can't add more guests.

use std::collections::BTreeMap;

use super::ledger::{Ledger, set};
use crate::model::{Device, MeetingId, Participant, ParticipantId, ParticipantStatus, Timestamp};
use crate::state::content::declarations;
use crate::state::tables::{Set, Table};
use crate::state::{Command, Rejection, State};

/// A visit is brief if the guest was connected for fewer milliseconds than this in total.
const BRIEF_MS: u64 = 60_000;

/// The number of brief visits that a meeting keeps, unless its peak number of participants is higher.
pub(super) const BRIEF_VISITS_MAX: u32 = if cfg!(test) { 6 } else { 200 };

/// How many times the number of kept brief visits one network address can leave as former guests in one occurrence. A
/// whole audience behind one address can therefore join five times.
pub(super) const GUESTS_FACTOR: u32 = 5;

type Who = (MeetingId, ParticipantId);

/// The pseudonym of a guest's network address in a meeting; `None` if the address is not known.
type Network = (MeetingId, Option<u64>);

/// An index of the guests who have left or were removed. The times are those of their departure.
#[derive(Debug, Clone, PartialEq, Default)]
pub(super) struct FormerGuests {
    /// How often rows refer to each participant.
    references: Table<Who, u64>,
    brief: Set<(MeetingId, Timestamp, ParticipantId)>,
    by_network: Set<(Network, Timestamp, ParticipantId)>,
}

impl FormerGuests {
    fn add(&mut self, guest: &Participant) {
        self.by_network.insert((network(guest.meeting, &guest.device), departure(guest), guest.id));
        if is_brief(guest) && !self.references.contains_key(&(guest.meeting, guest.id)) {
            self.brief.insert((guest.meeting, departure(guest), guest.id));
        }
    }

    fn remove(&mut self, guest: &Participant) {
        self.by_network.remove(&(network(guest.meeting, &guest.device), departure(guest), guest.id));
        self.brief.remove(&(guest.meeting, departure(guest), guest.id));
    }
}

fn is_former_guest(one: &Participant) -> bool {
    one.user.is_none()
        && one.email.is_none()
        && matches!(one.status, ParticipantStatus::Left | ParticipantStatus::Removed)
}

/// Whether the record of a former guest contains nothing that has to be kept.
fn is_brief(guest: &Participant) -> bool {
    let is_gone = guest.status == ParticipantStatus::Left && guest.wait.is_none();
    let is_marked = guest.was_removed || guest.is_erased || guest.role.can_moderate();
    let activity = guest.activity;
    is_gone && !is_marked && activity.connected < BRIEF_MS && activity.messages == 0 && activity.contributions == 0
}

fn network(meeting: MeetingId, device: &Device) -> Network {
    (meeting, device.network.map(|network| network.number()))
}

fn departure(guest: &Participant) -> Timestamp {
    guest.left_at.unwrap_or(guest.added_at)
}

impl Ledger {
    /// Updates the index of former guests with the uncounted rows.
    pub(super) fn update_guests(&mut self, state: &State) {
        let (mut changes, guests) = (self.changed_references(state), &mut self.guests);
        for (who, before, now) in state.participants.uncounted() {
            before.into_iter().filter(|one| is_former_guest(one)).for_each(|one| guests.remove(one));
            if now.is_some_and(|one| is_former_guest(one)) {
                changes.entry(*who).or_default();
            }
        }
        for (who, change) in changes {
            if change != 0 {
                let count = guests.references.get(&who).copied().unwrap_or(0).saturating_add_signed(change);
                set(&mut guests.references, who, count);
            }
            if let Some(guest) = state.participants.get(&who).filter(|one| is_former_guest(one)) {
                guests.remove(guest);
                guests.add(guest);
            }
        }
    }

    /// How the number of references to each participant has changed.
    fn changed_references(&self, state: &State) -> BTreeMap<Who, i64> {
        let mut changes = BTreeMap::new();
        let mut count = |(owner, who, change)| {
            if let Some(meeting) = self.meeting_of(owner) {
                *changes.entry((meeting, who)).or_default() += change;
            }
        };
        declarations().for_each(|kind| (kind.tables.references)(state, &mut count));
        if !changes.is_empty() {
            changes.retain(|_, change| *change != 0);
        }
        changes
    }
}

impl State {
    /// The number of brief visits that a meeting keeps; `None` if there is no bound.
    fn brief_visits_max(&self, meeting: MeetingId) -> Option<u32> {
        // Cluster version 2 keeps all records.
        let record = self.meeting(meeting).filter(|_| self.cluster_version() >= 3)?;
        Some(BRIEF_VISITS_MAX.max(record.peak_participants))
    }

    /// Checks that another guest can join from this device's network address.
    pub(crate) fn check_new_guest(&self, meeting: MeetingId, device: &Device) -> Result<(), Rejection> {
        let Some(limit) = self.brief_visits_max(meeting).map(|kept| kept * GUESTS_FACTOR) else { return Ok(()) };
        let Some(since) = self.meeting(meeting).map(|one| one.ended_at.or(one.started_at)) else { return Ok(()) };
        let latest = self.ledger.guests.by_network.prefixed(&network(meeting, device)).rev().nth(limit as usize - 1);
        let is_full = latest.is_some_and(|(_, left_at, _)| Some(*left_at) > since);
        if is_full { Err(Rejection::TooManyGuests { limit }) } else { Ok(()) }
    }

    /// Deletes the oldest brief visit if the command has ended one too many. It deletes only one, so a meeting that had
    /// more before an upgrade keeps their number. Returns whether it deleted a record.
    pub(super) fn evict_brief_visit(&mut self, command: &Command) -> bool {
        let (Command::CloseSession { meeting, participant, .. } | Command::LeaveMeeting { meeting, participant }) =
            command
        else {
            return false;
        };
        let brief = &self.ledger.guests.brief;
        let has_just_left = self.participant(*meeting, *participant).is_some_and(|one| {
            one.revision == self.revision && brief.contains(&(*meeting, departure(one), *participant))
        });
        let kept = self.brief_visits_max(*meeting).filter(|_| has_just_left);
        // Rows in segments can refer to the guests of their occurrences.
        let archived = self.segments(*meeting).next_back().map(|(_, segment)| segment.until);
        let visits = || brief.prefixed(meeting).rev().take_while(|(_, left_at, _)| Some(*left_at) > archived);
        let is_full = kept.is_some_and(|kept| visits().nth(kept as usize).is_some());
        let oldest = is_full.then(|| visits().last()).flatten().map(|(_, _, id)| *id);
        oldest.inspect(|id| self.remove_participant(*meeting, *id)).is_some()
    }
}
