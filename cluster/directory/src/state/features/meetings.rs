//! Commands that create, change, start, pause, end and delete meetings.

mod backstage;
pub(crate) mod deserted;
pub(crate) mod dormancy;
pub(crate) mod invitations;
mod layouts;
pub(crate) mod schedule;
pub(crate) mod settings;
pub(crate) mod vacancies;

#[cfg(test)]
pub(crate) mod tests;

use std::collections::BTreeSet;
use std::sync::Arc;

use dormancy::changes_schedule;
use settings::patched;

use crate::model::{Meeting, MeetingId, MeetingStatus, MeetingType, Room, Timestamp};
use crate::state::content::declarations;
use crate::state::features::HOOKS;
use crate::state::features::encryption::check_settings;
use crate::state::index::is_live;
use crate::state::invariant::ensure;
use crate::state::records::meetings::needs_home;
use crate::state::{
    Applied, EventContent, EventKind, MeetingPatch, NewMeeting, RecordingRejection, Rejection, State, WebhookEvent,
};

impl State {
    /// The resident meetings from `first` on, oldest first.
    pub fn meetings_from(&self, first: MeetingId) -> impl Iterator<Item = &Meeting> {
        self.meetings.range(first..).map(|(_, meeting)| &**meeting)
    }

    /// The meetings whose record or archive has changed since an older state.
    #[must_use]
    pub fn meetings_changed_since(&self, old: &Self) -> BTreeSet<MeetingId> {
        let archived = self.archives.changes(&old.archives).map(|(id, ..)| *id);
        self.meetings.changes(&old.meetings).map(|(id, ..)| *id).chain(archived).collect()
    }

    /// The number of live meetings, without the dormant ones.
    #[must_use]
    pub fn live_meetings(&self) -> usize {
        self.index.homes.len()
    }

    pub(crate) fn create_meeting(&mut self, new: &NewMeeting) -> Result<Applied, Rejection> {
        if self.meetings.contains_key(&new.id) || self.rooms.contains_key(&new.room) {
            return Err(Rejection::AlreadyExists);
        }
        let meeting = self.with_checked_size(self.new_meeting(new.clone()))?;
        check_settings(&meeting)?;
        self.put_room(Room { id: new.room, meeting: new.id, home: None, home_epoch: 0 }, false);
        self.totals.meetings += 1;
        self.put_meeting(meeting);
        Ok(Applied::Done)
    }

    fn new_meeting(&self, new: NewMeeting) -> Meeting {
        Meeting {
            breakout_permissions: self.unlocked(&new.tenant, new.breakout_permissions),
            id: new.id,
            tenant: new.tenant,
            creator: new.creator,
            name: new.name,
            description: new.description,
            start_time: new.start_time,
            end_time: new.end_time,
            location: new.location,
            invited: new.invited,
            meta_data: new.meta_data,
            meeting_type: new.meeting_type,
            max_participants: new.max_participants,
            password_hash: new.password_hash,
            waiting_room_enabled: new.waiting_room_enabled,
            require_host_approval: new.require_host_approval,
            guests_allowed: new.guests_allowed,
            locked: false,
            e2ee: new.e2ee,
            last_removal_at: None,
            features: new.features,
            denied: new.denied,
            recording: new.recording,
            recurrence: new.recurrence,
            status: MeetingStatus::Scheduled,
            room: new.room,
            created_at: self.now,
            updated_at: self.now,
            started_at: None,
            ended_at: None,
            occurrence: 0,
            peak_participants: 0,
            revision: self.revision,
            long: false,
            is_personal: false,
            private_chat: new.private_chat,
            chat_history: new.chat_history,
            recording_access: new.recording_access,
            offers_tracks: self.offers_tracks(new.recording_access),
            revoked_links: 0,
            idle: None,
            webinar: new.webinar,
            is_preparation: false,
            telephone_enabled: new.telephone_enabled,
            replaced_telephone_codes: 0,
        }
    }

    pub(crate) fn update_meeting(
        &mut self,
        id: MeetingId,
        patch: &MeetingPatch,
        expected: Option<u64>,
    ) -> Result<Applied, Rejection> {
        let old = self.meetings.get(&id).ok_or(Rejection::MeetingNotFound)?;
        if expected.is_some_and(|expected| expected != old.revision) {
            return Err(Rejection::RecordChanged);
        }
        if patch.is_by_acting_host {
            self.check_change_by_acting_host(old, patch)?;
        }
        let mut meeting = self.with_checked_size(patched(Meeting::clone(old), patch.clone()))?;
        meeting.breakout_permissions = self.unlocked(&meeting.tenant, meeting.breakout_permissions);
        meeting.offers_tracks = patch.recording_access.map_or(old.offers_tracks, |access| self.offers_tracks(access));
        // A rule turns a single meeting into a series. Earlier cluster versions never change the type this way.
        if patch.recurrence.is_some() && old.can_become_series() && self.cluster_version() >= 3 {
            meeting.meeting_type = MeetingType::Recurring;
        }
        if meeting == **old {
            return Ok(Applied::Done);
        }
        if meeting.features.recording_enabled && self.room_settings(id).is_some_and(|room| room.forbids_recording) {
            return Err(RecordingRejection::ForbiddenByPlatform.into());
        }
        // Connected clients can't switch between clear and encrypted media.
        if meeting.e2ee != old.e2ee && is_live(old) {
            return Err(Rejection::MeetingLive);
        }
        check_settings(&meeting)?;
        let before = Arc::clone(old);
        let narrowed = meeting.features != old.features;
        let is_permission_changed =
            meeting.denied != old.denied || meeting.breakout_permissions != old.breakout_permissions;
        self.note_host_settings(&before, patch);
        self.put_meeting(meeting);
        // Cluster version 1 keeps the participant records of people who were dropped from the invitation list.
        if self.cluster_version() >= 2 {
            self.withdraw_invitations(&before);
        }
        self.announce_change(&before);
        if narrowed {
            self.unpublish_disallowed(id);
        }
        if is_permission_changed {
            self.apply_permissions(&before);
        }
        if narrowed || is_permission_changed {
            self.end_annotations(id);
        }
        if self.meeting(id).is_some_and(|record| !record.features.breakout_rooms_enabled) {
            self.close_breakouts(id);
        }
        if self.meeting(id).is_some_and(|record| !record.features.recording_enabled) {
            self.turn_off_recordings(id);
        }
        if self.is_encrypted(id) {
            self.end_live_captions(id);
        }
        self.review_admissions(&before);
        Ok(Applied::Done)
    }

    pub(crate) fn delete_meeting(&mut self, id: MeetingId) -> Result<Applied, Rejection> {
        if self.listed_meeting(id).is_some_and(|meeting| is_live(&meeting)) {
            return Err(Rejection::MeetingLive);
        }
        if self.archives.contains_key(&id) {
            return self.delete_archived_meeting(id);
        }
        let meeting = self.meetings.get(&id).ok_or(Rejection::MeetingNotFound)?;
        if self.recordings(id).any(|recording| recording.is_held) {
            return Err(RecordingRejection::Held.into());
        }
        let meeting = Arc::clone(meeting);
        self.index.shares.clear_meeting(id);
        self.end_streaming(id);
        self.revoke_watch_link(id);
        self.delete_rows_of(id);
        self.notify(WebhookEvent::MeetingDeleted, id, &EventContent::Meeting(Arc::clone(&meeting)));
        self.meetings.remove(&id);
        self.index.references.change_meeting(Some(&meeting), None);
        let tenant = meeting.tenant.clone();
        self.emit(EventKind::MeetingChanged { meeting: id, tenant, status: None });
        Ok(Applied::Done)
    }

    pub(crate) fn delete_room(&mut self, meeting: MeetingId) {
        if let Some(room) = self.meetings.get(&meeting).and_then(|record| self.rooms.remove(&record.room)) {
            self.index.homes.remove(&(room.home, room.id));
        }
    }

    pub(crate) fn start_meeting(&mut self, id: MeetingId) -> Result<Applied, Rejection> {
        let meeting = self.meetings.get(&id).ok_or(Rejection::MeetingNotFound)?;
        match meeting.status {
            MeetingStatus::Live => return Ok(Applied::Done),
            MeetingStatus::Paused => return self.pause_meeting(id, false),
            MeetingStatus::Ended => return Err(Rejection::MeetingEnded),
            MeetingStatus::Scheduled => {}
        }
        let (room, meeting) = (meeting.room, Meeting::clone(meeting));
        // The previous occurrence is not stored yet if it ended before cluster version 3.
        self.record_occurrence(&meeting);
        self.reset_rehearsed_decks(id, meeting.ended_at);
        if meeting.webinar.backstage {
            self.open_backstage(id);
        }
        let (started_at, is_preparation) = (Some(self.now), self.cluster_version() >= 6);
        let meeting = Meeting { status: MeetingStatus::Live, started_at, ended_at: None, is_preparation, ..meeting };
        self.put_meeting(meeting);
        let home = self.home_for(room);
        self.put_room(Room { id: room, meeting: id, home, home_epoch: self.revision }, true);
        self.conform_meeting(id);
        if !self.is_unused_room(id) {
            self.start_automatic_recording(id);
        }
        self.note_if_empty(id);
        Ok(Applied::Done)
    }

    pub(crate) fn end_meeting(&mut self, id: MeetingId) -> Result<Applied, Rejection> {
        let is_series = self.meeting(id).is_some_and(|meeting| meeting.meeting_type == MeetingType::Recurring);
        self.end_occurrence(id, if is_series { MeetingStatus::Scheduled } else { MeetingStatus::Ended })
    }

    /// Ends a live meeting, and gives it this status.
    fn end_occurrence(&mut self, id: MeetingId, status: MeetingStatus) -> Result<Applied, Rejection> {
        let meeting = self.meetings.get(&id).ok_or(Rejection::MeetingNotFound)?;
        match meeting.status {
            MeetingStatus::Ended => return Ok(Applied::Done),
            // The latest occurrence has already ended: nothing to do.
            MeetingStatus::Scheduled if meeting.ended_at.is_some() => return Ok(Applied::Done),
            MeetingStatus::Scheduled => return Err(Rejection::MeetingNotLive),
            MeetingStatus::Live | MeetingStatus::Paused => {}
        }
        let room = meeting.room;
        // Version 1 does not store the occurrence number.
        let occurrence = meeting.occurrence + u32::from(self.cluster_version() >= 2);
        let ended_at = Some(self.now);
        // Only a meeting that can start again has anything to prepare for.
        let is_preparation = meeting.is_preparation && status == MeetingStatus::Scheduled;
        let meeting =
            Meeting { status, locked: false, ended_at, occurrence, is_preparation, ..Meeting::clone(meeting) };
        self.stop_recordings(id, |_| true);
        self.end_live_captions(id);
        self.end_streaming(id);
        self.disconnect_all(id);
        self.remove_waiting_room_message(id);
        declarations().filter_map(|kind| kind.close).for_each(|close| close(self, id));
        if is_preparation || self.is_backstage(id) {
            self.reset_rehearsed_decks(id, meeting.started_at);
            self.reset_rehearsed_polls(id);
        }
        if is_preparation && !self.is_backstage(id) {
            self.keep_prepared_notes(id);
        }
        self.set_aside_backstage_drawings(id);
        self.close_backstage(id);
        self.close_breakouts(id);
        self.close_livekit_room(id, &meeting.tenant);
        self.close_platform_room(id);
        self.rehearsals.remove(&id);
        self.vacancies.remove(&id);
        self.delete_node_choices(id);
        self.put_meeting(meeting.clone());
        self.put_room(Room { id: room, meeting: id, home: None, home_epoch: self.revision }, false);
        self.record_occurrence(&meeting);
        HOOKS.iter().for_each(|hooks| (hooks.ended)(self, id));
        Ok(Applied::Done)
    }

    pub(crate) fn pause_meeting(&mut self, id: MeetingId, paused: bool) -> Result<Applied, Rejection> {
        let meeting = self.meetings.get(&id).ok_or(Rejection::MeetingNotFound)?;
        let status = match (meeting.status, paused) {
            (MeetingStatus::Live, true) => MeetingStatus::Paused,
            (MeetingStatus::Paused, false) => MeetingStatus::Live,
            (MeetingStatus::Live, false) | (MeetingStatus::Paused, true) => return Ok(Applied::Done),
            (MeetingStatus::Scheduled, _) => return Err(Rejection::MeetingNotLive),
            (MeetingStatus::Ended, _) => return Err(Rejection::MeetingEnded),
        };
        self.put_meeting(Meeting { status, ..Meeting::clone(meeting) });
        self.pause_recordings(id, paused);
        Ok(Applied::Done)
    }

    /// Stores a changed meeting record, and emits an event.
    pub(crate) fn put_meeting(&mut self, mut meeting: Meeting) {
        meeting.updated_at = self.now;
        meeting.revision = self.revision;
        self.record_invitations(&meeting);
        let (id, tenant, status) = (meeting.id, meeting.tenant.clone(), meeting.status);
        let old = self.meetings.get(&id).map(|old| &**old);
        let event = WebhookEvent::of_meeting(old.map(|old| old.status), status);
        // Only `set_idle` changes this, because the room's home depends on it.
        meeting.idle = old.and_then(|old| old.idle);
        let is_used_again = old.is_some_and(|old| old.idle.is_some() && changes_schedule(old, &meeting));
        self.index.references.change_meeting(old, Some(&meeting));
        let meeting = Arc::new(meeting);
        self.meetings.insert(id, Arc::clone(&meeting));
        if is_used_again {
            self.restart_idle_time(id);
        }
        self.emit(EventKind::MeetingChanged { meeting: id, tenant, status: Some(status) });
        self.notify(event, id, &EventContent::Meeting(meeting));
    }

    /// Updates the peak number of connected participants. The revision and `updated_at` stay unchanged, so that a join
    /// never makes a conditional update fail.
    pub(crate) fn raise_peak(&mut self, id: MeetingId) {
        let connected = self.connected_count(id);
        if let Some(meeting) = self.meetings.get(&id).filter(|meeting| meeting.peak_participants < connected) {
            let meeting = Meeting { peak_participants: connected, ..Meeting::clone(meeting) };
            self.meetings.insert(id, Arc::new(meeting));
        }
    }

    pub(crate) fn check_meeting(&self, meeting: &Meeting) -> Result<(), String> {
        let id = meeting.id;
        let connected = u32::try_from(self.connected(id).count()).unwrap_or(u32::MAX);
        ensure(self.rooms.get(&meeting.room).is_some_and(|room| room.meeting == id), || format!("{id} has a room"))?;
        ensure(connected <= meeting.peak_participants, || format!("{id} has at most its peak number of participants"))?;
        ensure(is_live(meeting) || connected == 0, || {
            format!("{id} has connected participants only while it is live")
        })?;
        ensure(is_live(meeting) || !self.rehearsals.contains_key(&id), || format!("{id} is live during a rehearsal"))?;
        self.check_vacancy(meeting)?;
        ensure(meeting.updated_at <= self.now, || format!("{id} has a modification time in the past"))?;
        ensure(meeting.revision <= self.revision, || format!("{id} has the revision of an applied entry"))
    }

    pub(crate) fn check_rooms(&self) -> Result<(), String> {
        for room in self.rooms.values() {
            let id = room.id;
            let meeting = self.meetings.get(&room.meeting).ok_or_else(|| format!("{id} belongs to a meeting"))?;
            let home = if needs_home(meeting) { self.is_valid_home(room.home) } else { room.home.is_none() };
            ensure(home, || format!("{id} has a home if and only if its meeting needs one and a node is up"))?;
        }
        Ok(())
    }

    fn is_valid_home(&self, home: Option<crate::model::NodeId>) -> bool {
        let up = |id| self.nodes.get(&id).is_some_and(|node| self.is_current(id, node.epoch));
        match home {
            Some(home) => up(home),
            None => !self.nodes.keys().any(|id| up(*id)),
        }
    }

    pub(crate) fn correct_meetings(&mut self, to: Timestamp) {
        let is_late = |meeting: &&Arc<Meeting>| {
            [Some(meeting.created_at), Some(meeting.updated_at), meeting.started_at].into_iter().max().flatten()
                > Some(to)
        };
        let late: Vec<Arc<Meeting>> = self.meetings.values().filter(is_late).cloned().collect();
        for meeting in late {
            let corrected = Meeting {
                created_at: meeting.created_at.min(to),
                updated_at: meeting.updated_at.min(to),
                started_at: meeting.started_at.map(|at| at.min(to)),
                last_removal_at: meeting.last_removal_at.map(|at| at.min(to)),
                revision: self.revision,
                ..Meeting::clone(&meeting)
            };
            self.index.references.change_meeting(Some(&meeting), Some(&corrected));
            self.meetings.insert(meeting.id, Arc::new(corrected));
        }
    }
}
