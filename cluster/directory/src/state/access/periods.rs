//! The periods of a meeting whose content and people a reader may see. Knowing a meeting's id gives none.
//!
//! | reader | periods |
//! |---|---|
//! | the creator, assigned hosts and co-hosts | all |
//! | everyone else in a personal room | from each arrival to the next departure |
//! | invited people | all |
//! | other users | each occurrence that they entered |
//! | other guests | each occurrence that they entered, until they last left it |
//!
//! An attendee's periods never include the backstage. A meeting can also hide the chat from when a reader was not there: see [`State::chat_periods_of`].

use crate::model::{
    ChatHistory, Meeting, MeetingId, MeetingStatus, MeetingType, Participant, ParticipantId, ParticipantStatus, Role,
    Timestamp,
};
use crate::state::State;
use crate::state::index::is_live;
use crate::state::records::participants::is_present;
use crate::state::records::presence::{NOT_YET, Stay};

/// Earlier than any real time.
const EVER: Timestamp = Timestamp::from_millis(i64::MIN);

/// How many milliseconds after an occurrence its last strokes can arrive. Nodes store them about once a second.
const LATE_MS: u64 = 5_000;

/// An absence of at most this many milliseconds hides no chat, since it may be a reload of the page.
const RELOAD_MS: i64 = 60_000;

/// Disjoint periods, oldest first, each with its first and last millisecond. In the methods, an end of `None` means that
/// something still goes on.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Periods(Vec<(Timestamp, Timestamp)>);

impl Periods {
    #[must_use]
    pub fn all() -> Self {
        Self(vec![(EVER, NOT_YET)])
    }

    /// Without anything after `end`.
    pub(crate) fn until(mut self, end: Option<Timestamp>) -> Self {
        let Some(end) = end else { return self };
        self.0.retain(|(from, _)| *from <= end);
        self.0.iter_mut().for_each(|(_, to)| *to = end.min(*to));
        self
    }

    /// Without the time from `from` to `to`.
    fn without(self, from: Timestamp, to: Option<Timestamp>) -> Self {
        let before = Timestamp::from_millis(from.millis().saturating_sub(1));
        let parts = |(start, end): (Timestamp, Timestamp)| {
            std::iter::once((start, end.min(before))).chain(to.map(|to| (start.max(after(to)), end)))
        };
        Self(self.0.into_iter().flat_map(parts).filter(|(start, end)| start <= end).collect())
    }

    fn merged(periods: Vec<(Timestamp, Timestamp)>) -> Self {
        Self::bridged(periods, 0)
    }

    /// Merges the periods that overlap, or are at most `gap_ms` apart.
    fn bridged(mut periods: Vec<(Timestamp, Timestamp)>, gap_ms: i64) -> Self {
        periods.sort_unstable();
        periods.dedup_by(|next, one| {
            let is_one = next.0.millis() <= one.1.millis().saturating_add(gap_ms);
            if is_one {
                one.1 = one.1.max(next.1);
            }
            is_one
        });
        Self(periods)
    }

    #[must_use]
    pub fn contain(&self, at: Timestamp) -> bool {
        self.cover(at, Some(at))
    }

    /// Whether they include what happens now.
    #[must_use]
    pub fn are_ongoing(&self) -> bool {
        self.contain(NOT_YET)
    }

    /// Whether they include all of the time between `from` and `to`.
    #[must_use]
    pub fn cover(&self, from: Timestamp, to: Option<Timestamp>) -> bool {
        self.first_reaching(from).is_some_and(|(start, end)| start <= from && to.unwrap_or(NOT_YET) <= end)
    }

    /// Whether they include any of the time between `from` and `to`.
    #[must_use]
    pub fn overlap(&self, from: Timestamp, to: Option<Timestamp>) -> bool {
        self.first_reaching(from).is_some_and(|(start, _)| start <= to.unwrap_or(NOT_YET))
    }

    fn first_reaching(&self, at: Timestamp) -> Option<(Timestamp, Timestamp)> {
        self.0.get(self.0.partition_point(|(_, end)| *end < at)).copied()
    }
}

impl State {
    /// The periods that a participant may see.
    #[must_use]
    pub fn periods_of(&self, who: &Participant) -> Periods {
        self.meeting(who.meeting).map(|meeting| self.standing_of(meeting, who).periods()).unwrap_or_default()
    }

    /// The periods that a participant has because they took part.
    pub(crate) fn attended_periods(&self, meeting: &Meeting, who: &Participant) -> Periods {
        let stays = self.stays_of(who);
        let mut periods: Vec<_> = stays.iter().map(bounds).collect();
        if self.is_personal(meeting) {
            return Periods::merged(periods);
        }
        // The user directory has everyone who has joined, except guests and the users of applications.
        let person = who.account().and_then(|user| self.person(&meeting.tenant, user));
        let is_user = person.is_some() || who.link.is_some_and(|link| !link.is_guest);
        for (start, end) in self.occurrences_since_arrival(meeting, who) {
            let left = stays_between(&stays, start, end).map(|(_, to)| to).max();
            periods.extend(left.map(|left| (start, if is_user { end } else { left })));
        }
        // Clients load the chat while they connect. A participant who has left must reconnect to read more.
        if who.status == ParticipantStatus::Joining && !(is_live(meeting) && self.attended_latest(who)) {
            periods.extend(self.current_period(meeting).0);
        }
        Periods::merged(periods)
    }

    /// The periods to which a hidden chat history limits a reader, in addition to their own: their stays, and the
    /// short absences between them. Someone who reloads the page or reconnects therefore misses nothing.
    #[must_use]
    pub fn chat_periods_of(&self, meeting: MeetingId, reader: Option<ParticipantId>) -> Periods {
        let Some(record) = self.meeting(meeting).filter(|record| record.chat_history == ChatHistory::Hidden) else {
            return Periods::all();
        };
        let Some(who) = reader.and_then(|id| self.participant(meeting, id)) else { return Periods::default() };
        if sees_everything(record, who) {
            return Periods::all();
        }
        let mut stays = self.stays_of(who);
        // Clients load the chat while they connect, before their absence has ended.
        if who.status == ParticipantStatus::Joining {
            stays.push(Stay { room: None, from: after(self.now), to: Some(after(self.now)) });
        }
        let within = |(start, end)| Periods::bridged(stays_between(&stays, start, end).collect(), RELOAD_MS).0;
        Periods::merged(self.occurrences_since_arrival(record, who).into_iter().flat_map(within).collect())
    }

    /// What everyone may see who is let in now: the live occurrence, or else the time since the last one. In a personal
    /// room, it includes nothing of the past.
    #[must_use]
    pub fn current_period(&self, meeting: &Meeting) -> Periods {
        let hidden_until = if self.is_personal(meeting) { Some(self.now) } else { meeting.ended_at };
        Periods(vec![(hidden_until.map_or_else(|| latest_start(meeting), after), NOT_YET)])
    }

    /// Takes the backstage out of a reader's periods, except where they were there themselves, or may go there now.
    pub(crate) fn without_backstage(
        &self,
        periods: Periods,
        meeting: &Meeting,
        reader: Option<&Participant>,
    ) -> Periods {
        let was_there = |from: Timestamp, to: Option<Timestamp>, one: &Participant| match to {
            None => self.check_live_for(meeting, one).is_ok(),
            Some(to) => {
                let is_within = |stay: &Stay| stay.from < to && stay.to.is_none_or(|left| left > from);
                one.role.can_moderate() && !one.is_stand_in()
                    || one.role != Role::Attendee && self.stays_of(one).iter().any(is_within)
            }
        };
        let hidden =
            self.backstages_of(meeting.id).filter(|time| !reader.is_some_and(|one| was_there(time.from, time.to, one)));
        hidden.fold(periods, |periods, time| periods.without(time.from, time.to))
    }

    /// The time to store for a change of content. A change after the end belongs to the last occurrence, unless it may
    /// be a preparation for the next. Cluster version 3 stores no such times.
    pub(crate) fn time_of_change(&self, meeting: MeetingId) -> Option<Timestamp> {
        let record = self.meeting(meeting).filter(|_| self.cluster_version() >= 4)?;
        let is_late = |end: &Timestamp| record.status == MeetingStatus::Ended || self.now.millis_since(*end) < LATE_MS;
        Some(record.ended_at.filter(is_late).unwrap_or(self.now))
    }

    /// The bounds of the occurrences that a participant may have entered.
    fn occurrences_since_arrival(&self, meeting: &Meeting, who: &Participant) -> Vec<(Timestamp, Timestamp)> {
        let is_returning = who.joined_at.is_some() && who.joined_at < meeting.started_at;
        let held = if is_returning { self.held_occurrences(meeting.id) } else { Vec::new() };
        let latest = (latest_start(meeting), meeting.ended_at.unwrap_or(NOT_YET));
        held.iter().map(|one| (one.started_at, one.ended_at)).chain([latest]).collect()
    }
}

pub(crate) fn sees_everything(meeting: &Meeting, who: &Participant) -> bool {
    let is_host = who.assigned_role().can_moderate() && (who.user.is_some() || is_present(who));
    is_host || who.user.as_ref() == Some(&meeting.creator)
}

/// The bounds of the stays in an occurrence.
fn stays_between(stays: &[Stay], start: Timestamp, end: Timestamp) -> impl Iterator<Item = (Timestamp, Timestamp)> {
    // One occurrence can end in the millisecond in which the next begins.
    stays.iter().map(bounds).filter(move |(from, to)| (*from >= start || *to > start) && (*to <= end || *from < end))
}

const fn after(at: Timestamp) -> Timestamp {
    Timestamp::from_millis(at.millis().saturating_add(1))
}

fn bounds(stay: &Stay) -> (Timestamp, Timestamp) {
    (stay.from, stay.to.unwrap_or(NOT_YET))
}

/// The start of the latest occurrence. If a meeting is held only once, what its hosts have prepared belongs to it.
fn latest_start(meeting: &Meeting) -> Timestamp {
    let is_only = meeting.meeting_type != MeetingType::Recurring && meeting.occurrence <= u32::from(!is_live(meeting));
    meeting.started_at.filter(|_| !is_only).unwrap_or(EVER)
}
