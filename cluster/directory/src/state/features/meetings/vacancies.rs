//! Live meetings without people or without a host. Hosts rarely press End, so these must stop automatically.
//!
//! A participant who is reconnecting has not left, and only a leader can time them out. A failover or a lost quorum
//! therefore never empties a meeting. Viewers don't count, since there is nothing to watch.

use std::collections::BTreeSet;

use crate::format::struct_layout;
use crate::model::{
    Features, Meeting, MeetingId, Participant, ParticipantStatus, Permission, RecordingId, RecordingStatus, Right,
    Timestamp,
};
use crate::state::index::is_live;
use crate::state::invariant::ensure;
use crate::state::{Applied, Command, FeatureCommand, RecordingCommand, Rejection, State};

/// A meeting is deserted when it has been empty for this many milliseconds. This outlasts the break in a lecture.
pub const DESERTED_MS: i64 = 15 * 60_000;

/// For this many milliseconds longer, a meeting that nobody has entered still expects its people. Later, they would not
/// expect a recording that was started for them.
pub const EXPECTED_MS: i64 = 12 * 3_600_000;

/// From this cluster version, the first arrival restarts a recording that has stopped before anybody came.
const RESTARTS_SINCE: u8 = 6;

/// What a live meeting lacks. Most have no such row.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct Vacancy {
    /// When the last person left, or a recording or stream was started in the empty meeting.
    pub(crate) empty_since: Option<Timestamp>,
    /// Whether the meeting was cleared since then.
    pub(crate) is_cleared: bool,
    /// Whether the last host has left, and nobody could take over.
    pub(crate) needs_host: bool,
    /// The regular hosts' features and denied permissions, once an acting host has changed them.
    pub(crate) host_settings: Option<(Features, BTreeSet<Permission>)>,
    /// The recording that was stopped before anybody had come.
    unused_recording: Option<RecordingId>,
}

struct_layout!(Vacancy { empty_since, is_cleared, needs_host, host_settings } since 6 { unused_recording });

impl State {
    /// When an empty meeting counts as deserted, and whether it has been cleared.
    #[must_use]
    pub fn deserted_at(&self, meeting: MeetingId) -> Option<(Timestamp, bool)> {
        let vacancy = self.vacancies.get(&meeting)?;
        Some((Timestamp::from_millis(vacancy.empty_since?.millis().saturating_add(DESERTED_MS)), vacancy.is_cleared))
    }

    /// Whether anybody has entered the live occurrence of a meeting.
    #[must_use]
    pub fn was_entered(&self, meeting: MeetingId) -> bool {
        self.participants(meeting).any(|one| self.attended_latest(one))
    }

    pub(crate) fn empty_since(&self, meeting: MeetingId) -> Option<Timestamp> {
        self.vacancies.get(&meeting)?.empty_since
    }

    /// Starts that time for the meetings that an earlier cluster version has left empty.
    pub(crate) fn note_empty_meetings(&mut self) {
        for meeting in self.meetings().filter(|one| is_live(one)).map(|one| one.id).collect::<Vec<_>>() {
            self.note_if_empty(meeting);
        }
    }

    /// Returns whether the meeting needs a host.
    pub(crate) fn note_arrival(&mut self, meeting: MeetingId) -> bool {
        // Every join asks, and this saves it the encoding of the key.
        if self.vacancies.is_empty() {
            return false;
        }
        let Some(&Vacancy { is_cleared, needs_host, unused_recording, .. }) = self.vacancies.get(&meeting) else {
            return false;
        };
        self.change_vacancy(meeting, |one| {
            (one.empty_since, one.is_cleared, one.unused_recording) = (None, false, None)
        });
        if is_cleared {
            self.set_idle(meeting, None);
        }
        if let Some(recording) = unused_recording {
            self.restart_recording(meeting, recording);
        }
        if is_cleared || self.is_unused_room(meeting) {
            self.start_automatic_recording(meeting);
        }
        needs_host
    }

    /// Starts a recording for the host who started the `stopped` one, unless a later one has replaced that.
    fn restart_recording(&mut self, meeting: MeetingId, stopped: RecordingId) {
        let Some((old, record)) = self.recording(meeting, stopped).zip(self.meeting(meeting)) else { return };
        let is_expected =
            old.ended_at.is_some_and(|end| self.now <= Timestamp::from_millis(end.millis() + EXPECTED_MS))
                && self.recordings(meeting).all(|one| one.started_at <= old.started_at || one.room.is_some());
        let starter = old.started_by.and_then(|by| self.participant(meeting, by));
        let is_allowed = match starter {
            Some(starter) => self.has_right(&record.tenant, starter.user.as_ref(), Right::Record),
            None => self.creator_has_right(&record.tenant, &record.creator, Right::Record),
        };
        if is_expected && is_allowed {
            let recording = RecordingId::from_uuid(self.derived_id(meeting.uuid().as_bytes()));
            let start =
                RecordingCommand::Start { meeting, recording, room: None, participant: starter.map(|one| one.id) };
            if start.execute(self, None).is_ok() {
                self.audit_automatic(&Command::Recording(start));
            }
        }
    }

    /// Ends a deserted occurrence, or else stops what runs in it and lets its admissions and consents lapse.
    pub(super) fn clear_deserted(&mut self, meeting: MeetingId, ends: bool) -> Result<Applied, Rejection> {
        // Somebody may have come back since the leader looked.
        let due = self.deserted_at(meeting).filter(|(at, is_cleared)| *at <= self.now && (ends || !is_cleared));
        let (deserted_at, _) = due.ok_or(Rejection::RecordChanged)?;
        // A platform would not find a second recording of the same meeting.
        if ends || self.platform_recording(meeting).is_some() {
            return self.end_meeting(meeting);
        }
        let active =
            self.running_recordings_of(meeting).find(|one| one.room.is_none() && one.status == RecordingStatus::Active);
        if let Some(unused) =
            active.map(|one| one.id).filter(|_| self.cluster_version() >= RESTARTS_SINCE && !self.was_entered(meeting))
        {
            self.change_vacancy(meeting, |one| one.unused_recording = Some(unused));
        }
        self.stop_recordings(meeting, |_| true);
        self.end_live_captions(meeting);
        self.end_streaming(meeting);
        self.close_breakouts(meeting);
        self.end_temporary_roles(meeting);
        let gone = self.participants(meeting).filter(|one| one.status != ParticipantStatus::Removed);
        let gone = gone.filter(|one| one.lapsed_at.is_none() && self.attended_latest(one));
        for participant in gone.cloned().collect::<Vec<_>>() {
            self.put_participant(Participant { lapsed_at: Some(self.now), ..participant });
        }
        self.apply_admission_rules(meeting);
        self.lapse_consents(meeting);
        self.change_vacancy(meeting, |one| (one.is_cleared, one.needs_host) = (true, false));
        self.note_idle(meeting, deserted_at);
        Ok(Applied::Done)
    }

    /// Gives people the full time to return to a cluster that was restored `at` this time.
    pub(crate) fn postpone_desertions(&mut self, at: Timestamp) {
        for meeting in self.vacancies.keys().copied().collect::<Vec<_>>() {
            self.change_vacancy(meeting, |one| {
                one.empty_since = one.empty_since.map(|since| if one.is_cleared { since } else { at })
            });
        }
    }

    pub(crate) fn correct_vacancies(&mut self, to: Timestamp) {
        for meeting in self.vacancies.keys().copied().collect::<Vec<_>>() {
            self.change_vacancy(meeting, |one| one.empty_since = one.empty_since.min(Some(to)));
        }
    }

    pub(super) fn check_vacancy(&self, meeting: &Meeting) -> Result<(), String> {
        let id = meeting.id;
        ensure(is_live(meeting) || !self.vacancies.contains_key(&id), || format!("{id} is vacant only while live"))?;
        let is_cleared = self.deserted_at(id).is_some_and(|(_, is_cleared)| is_cleared);
        ensure(meeting.idle.is_none() || is_cleared || !is_live(meeting), || format!("{id} is idle only if cleared"))?;
        let is_empty = self.cluster_version() >= 5 && is_live(meeting) && self.visible(id).next().is_none();
        ensure(is_empty == self.deserted_at(id).is_some(), || format!("{id} has a deadline if and only if it is empty"))
    }
}

#[cfg(test)]
mod tests {
    use super::DESERTED_MS;
    use crate::state::ScheduleCommand;
    use crate::state::tests::*;

    #[test]
    fn a_meeting_that_was_left_before_the_upgrade_gets_the_full_time() {
        let mut log = Log::with_node();
        log.run(Command::SetClusterVersion { version: 4 });
        log.live(1);
        log.close(1, true);
        log.index += 86_400;
        log.run(Command::SetClusterVersion { version: 5 });
        let clear = Command::Schedule(ScheduleCommand::ClearDeserted { meeting: meeting(1), ends: true });
        log.index += DESERTED_MS.unsigned_abs() / 1_000 - 2;
        assert_eq!(log.run(clear.clone()), refused(Rejection::RecordChanged));
        assert_eq!(log.run(clear), Applied::Done);
        assert_eq!(log.state.live_meetings(), 0);
    }
}
