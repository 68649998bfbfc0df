//! A user's part in a meeting that is resident or archived: their role, and what they attended.
//!
//! An archive's participant records are not in memory. Sealing therefore keeps a bitmap for each recording and each
//! occurrence of a series, with one bit for each of the archive's [`people`](super::people). Hosts need no bits, and
//! empty bitmaps are not stored.

use std::collections::BTreeMap;

use super::Archive;
use super::people::{Found, entry_of_address, entry_of_user};
use crate::model::{Meeting, MeetingType, Participant, ParticipantStatus, Recording, RecordingStatus, UserId};
use crate::state::index::is_live;
use crate::state::records::presence::NOT_YET;
use crate::state::{HeldOccurrence, Periods, State, Stay};

/// The maximum size of a bitmap in bytes, so that it fits into one row.
const BITMAP_MAX: usize = 30_000;

/// A user's part in a meeting to which they have access.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Participation<'s> {
    /// Whether the user is the creator, or an assigned host or co-host.
    pub is_host: bool,
    /// The occurrences that have ended, oldest first. Those that a user missed in a series to which they are not
    /// invited are left out.
    pub occurrences: Vec<HeldOccurrence>,
    /// All recordings for a host. For others, the playable ones that were made while they were in the room, unless
    /// they are withheld.
    pub recordings: Vec<&'s Recording>,
    /// Whether the user is neither a host nor invited, and has missed the latest occurrence of a series.
    pub is_outsider: bool,
}

/// Whether a host has not removed the participant, and they don't wait for admission.
fn is_member(one: &Participant) -> bool {
    !one.was_removed && !matches!(one.status, ParticipantStatus::Removed | ParticipantStatus::Waiting)
}

pub(super) fn is_host(one: &Participant) -> bool {
    is_member(one) && one.assigned_role().can_moderate()
}

fn witnessed(stays: &[Stay], periods: Option<&Periods>, recording: &Recording) -> bool {
    recording.status == RecordingStatus::Ready
        && periods.is_none_or(|periods| periods.cover(recording.started_at, recording.ended_at))
        && stays.iter().any(|stay| stay.overlaps(recording.room, recording.started_at, recording.ended_at))
}

fn attended(stays: &[Stay], held: &HeldOccurrence) -> bool {
    stays.iter().any(|stay| stay.overlaps(stay.room, held.started_at, Some(held.ended_at)))
}

fn set_bit(bitmap: &mut Vec<u8>, position: usize) {
    bitmap.resize(bitmap.len().max(position / 8 + 1), 0);
    bitmap[position / 8] |= 1 << (position % 8);
}

fn has_bit(bitmap: &[u8], Found { position, .. }: Found) -> bool {
    position.is_some_and(|position| bitmap.get(position / 8).is_some_and(|byte| byte & (1 << (position % 8)) != 0))
}

impl State {
    /// The part of a user in a meeting to which they have access. This never needs the content of an archive.
    #[must_use]
    pub fn participation(
        &self,
        meeting: &Meeting,
        user: &UserId,
        email: Option<&str>,
        is_invited: bool,
    ) -> Participation<'_> {
        let follows_all = is_invited || !meeting.has_several_occurrences();
        match self.archive(meeting.id) {
            Some(archive) => self.archived_participation(meeting, archive, user, email, follows_all),
            None => self.resident_participation(meeting, user, email, follows_all),
        }
    }

    fn resident_participation(
        &self,
        meeting: &Meeting,
        user: &UserId,
        email: Option<&str>,
        follows_all: bool,
    ) -> Participation<'_> {
        let own = self.participant_of(meeting.id, user);
        let by_address = email.and_then(|email| self.participant_at(meeting.id, email));
        let by_address = by_address.filter(|one| one.account().is_none());
        let sees_all = own.map_or(meeting.creator == *user, is_host);
        let is_host = sees_all || by_address.is_some_and(is_host);
        let [own_stays, other_stays] = [own, by_address]
            .map(|one| one.filter(|one| is_member(one)).map_or_else(Vec::new, |one| self.stays_of(one)));
        let follows_all = follows_all || is_host;
        let mut occurrences = self.held_occurrences(meeting.id);
        occurrences.retain(|held| follows_all || attended(&own_stays, held) || attended(&other_stays, held));
        let is_current =
            |stay: &Stay| meeting.started_at.is_some_and(|at| stay.overlaps(stay.room, at, meeting.ended_at));
        let periods = own.filter(|_| !sees_all).map(|one| self.periods_of(one));
        Participation {
            is_host,
            occurrences,
            recordings: self
                .recordings(meeting.id)
                .filter(|one| {
                    sees_all || !self.is_withheld(one, meeting) && witnessed(&own_stays, periods.as_ref(), one)
                })
                .collect(),
            is_outsider: !follows_all && !own_stays.iter().chain(&other_stays).any(is_current),
        }
    }

    fn archived_participation(
        &self,
        meeting: &Meeting,
        archive: &Archive,
        user: &UserId,
        email: Option<&str>,
        follows_all: bool,
    ) -> Participation<'_> {
        let (id, [own, by_address]) = (meeting.id, self.find_archived(meeting, archive, user, email));
        let sees_all = own.is_host || own.position.is_none() && meeting.creator == *user;
        let is_host = sees_all || by_address.is_host;
        let follows_all = follows_all || is_host;
        let visited = |number: u32| {
            self.archived_visitors
                .get(&(id, number))
                .is_some_and(|bits| has_bit(bits, own) || has_bit(bits, by_address))
        };
        let held = self.held_occurrences(id);
        let is_current = is_live(meeting) && visited(u32::try_from(held.len()).unwrap_or(u32::MAX));
        let all = (0..).zip(held).filter(|(number, _)| follows_all || visited(*number));
        let occurrences: Vec<HeldOccurrence> = all.map(|(_, held)| held).collect();
        let witnessed =
            |one: &Recording| self.archived_witnesses.get(&(id, one.id)).is_some_and(|bits| has_bit(bits, own));
        Participation {
            is_host,
            recordings: self
                .recordings(id)
                .filter(|one| sees_all || !self.is_withheld(one, meeting) && witnessed(one))
                .collect(),
            is_outsider: !follows_all
                && !is_current
                && occurrences.last().is_none_or(|last| Some(last.ended_at) != meeting.ended_at),
            occurrences,
        }
    }

    /// Stores the bitmaps of a resident meeting that is being sealed. `people` are its sorted entries.
    pub(super) fn keep_participation(&mut self, meeting: &Meeting, people: &[u64]) {
        // Cluster version 3 goes by the type alone.
        let was_reopened = self.cluster_version() >= 4 && meeting.has_several_occurrences();
        let (id, is_series) = (meeting.id, was_reopened || meeting.meeting_type == MeetingType::Recurring);
        let mut occurrences = if is_series { self.held_occurrences(id) } else { Vec::new() };
        // A dormant meeting's last occurrence has not ended.
        if let Some(started_at) = meeting.started_at.filter(|_| is_series && is_live(meeting)) {
            occurrences.push(HeldOccurrence {
                started_at,
                ended_at: NOT_YET,
                people: 0,
                attended_ms: 0,
                is_preparation: false,
            });
        }
        let recordings: Vec<&Recording> = self.recordings(id).collect();
        if occurrences.is_empty() && recordings.is_empty() {
            return;
        }
        let position = |entry: Option<u64>| people.binary_search(&entry?).ok().filter(|place| place / 8 < BITMAP_MAX);
        let (mut witnesses, mut visitors) = (BTreeMap::new(), BTreeMap::new());
        for one in self.participants(id).filter(|one| is_member(one) && !is_host(one)) {
            let stays = self.stays_of(one);
            let [own, by_address] = [entry_of_user(meeting, one), entry_of_address(meeting, one)].map(position);
            if let Some(position) = own {
                // Cluster version 3 knows no periods.
                let periods = (self.cluster_version() >= 4).then(|| self.periods_of(one));
                for recording in recordings.iter().filter(|recording| witnessed(&stays, periods.as_ref(), recording)) {
                    set_bit(witnesses.entry(recording.id).or_default(), position);
                }
            }
            // An invitation by address stops counting when its user changes their address, so only ids are skipped.
            if !meeting.invites(one.user.as_ref(), None) {
                for (number, _) in (0..).zip(&occurrences).filter(|(_, held)| attended(&stays, held)) {
                    for position in own.into_iter().chain(by_address) {
                        set_bit(visitors.entry(number).or_default(), position);
                    }
                }
            }
        }
        for (recording, bitmap) in witnesses {
            self.archived_witnesses.insert((id, recording), bitmap.into());
        }
        for (number, bitmap) in visitors {
            self.archived_visitors.insert((id, number), bitmap.into());
        }
    }
}
