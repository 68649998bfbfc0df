//! Maps the names of rooms to meetings, and decides when those meetings end.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{PlatformCommand, PlatformMeeting, RoomKey, RoomSettings, merged};
use crate::model::{MeetingId, Participant, Recording, RecordingStatus, TenantId, Timestamp, UserId};
use crate::state::records::participants::is_present;
use crate::state::{Command, NewMeeting, Rejection, State};

/// A meeting ends when it has been empty for at least this many milliseconds. Its recording is available only then.
const EMPTY_MS: u64 = 5 * 60_000;

/// A person who has got a link keeps an empty meeting open for this many milliseconds, to set up their devices.
const ARRIVAL_MS: u64 = 15 * 60_000;

/// The first cluster version in which a room belongs to a context.
const CONTEXTS_SINCE: u8 = 6;

fn room_key(tenant: &TenantId, application: &UserId, room: &str) -> RoomKey {
    ((tenant.clone(), application.clone()), room.to_owned())
}

/// Ends the meetings whose time is up.
pub(super) fn overrun(state: &State, now: Timestamp) -> Vec<Command> {
    let due = state.room_deadlines.keys().take_while(|(at, _)| *at <= now && state.trusts_time(now));
    due.map(|&(_, meeting)| Command::Platform(PlatformCommand::EndDue { meeting })).collect()
}

impl State {
    /// The room of a meeting, resident or archived.
    #[must_use]
    pub fn platform_meeting(&self, meeting: MeetingId) -> Option<&PlatformMeeting> {
        self.platform_meetings.get(&meeting).map(|row| &**row)
    }

    /// `None` unless this is the running meeting of a platform's room.
    #[must_use]
    pub fn room_settings(&self, meeting: MeetingId) -> Option<&RoomSettings> {
        self.room_settings.get(&meeting).map(|settings| &**settings)
    }

    /// The running meeting of a room.
    #[must_use]
    pub fn open_room(&self, tenant: &TenantId, application: &UserId, room: &str) -> Option<MeetingId> {
        self.open_rooms.get(&room_key(tenant, application, room)).copied()
    }

    /// The running meetings of all rooms of an application.
    #[must_use]
    pub fn open_rooms(&self, tenant: &TenantId, application: &UserId) -> Vec<MeetingId> {
        self.open_rooms.prefixed(&(tenant.clone(), application.clone()), None).map(|(_, id)| *id).collect()
    }

    /// The meetings of one room or of all rooms of an application, including ended and archived ones. Those of each room
    /// come oldest first.
    #[must_use]
    pub fn room_meetings(&self, tenant: &TenantId, application: &UserId, room: Option<&str>) -> Vec<MeetingId> {
        let (owner, name) = room_key(tenant, application, room.unwrap_or_default());
        let first = ((owner.clone(), name), MeetingId::from_uuid(uuid::Uuid::nil()));
        let keys = self.room_meetings.range(first..).map(|(key, ())| key);
        let own = keys.take_while(|((of, name), _)| *of == owner && room.is_none_or(|room| room == name));
        own.map(|(_, meeting)| *meeting).collect()
    }

    /// The oldest meeting of a room.
    #[must_use]
    pub fn first_room_meeting(
        &self,
        tenant: &TenantId,
        application: &UserId,
        room: &str,
    ) -> Option<(MeetingId, &PlatformMeeting)> {
        let key = room_key(tenant, application, room);
        let meeting = self.room_meetings.prefixed(&key, None).map(|((_, meeting), ())| *meeting).next()?;
        Some((meeting, self.platform_meeting(meeting)?))
    }

    /// Whether [`PlatformCommand::ClaimRoom`] can be proposed.
    #[must_use]
    pub fn stores_room_contexts(&self) -> bool {
        self.cluster_version() >= CONTEXTS_SINCE
    }

    /// Each meeting keeps the context, so that it lasts exactly as long as the room has something to show.
    pub(super) fn claim_room(&mut self, meeting: MeetingId, context: &str) {
        let Some(row) = self.platform_meeting(meeting).filter(|row| row.context.is_none()) else { return };
        for id in self.room_meetings(&row.tenant, &row.application, Some(&row.room)) {
            let Some(row) = self.platform_meeting(id).cloned() else { continue };
            self.platform_meetings.insert(id, Arc::new(PlatformMeeting { context: Some(context.to_owned()), ..row }));
        }
    }

    pub(super) fn open_platform_room(
        &mut self,
        room: &str,
        new: &NewMeeting,
        settings: &Arc<RoomSettings>,
        metadata: &BTreeMap<String, String>,
    ) -> Result<(), Rejection> {
        let key = room_key(&new.tenant, &new.creator, room);
        if self.open_rooms.contains_key(&key) || self.has_meeting(new.id) {
            return Err(Rejection::AlreadyExists);
        }
        let metadata = merged(Vec::new(), metadata)?;
        self.create_meeting(new)?;
        let ((tenant, application), room) = key.clone();
        let context = self.first_room_meeting(&tenant, &application, &room).and_then(|(_, one)| one.context.clone());
        let row = PlatformMeeting { tenant, application, room, metadata, is_protected: false, context };
        self.platform_meetings.insert(new.id, Arc::new(row));
        self.room_meetings.insert((key.clone(), new.id), ());
        self.open_rooms.insert(key, new.id);
        self.room_settings.insert(new.id, Arc::clone(settings));
        if let Some(at) = settings.ends_at {
            self.room_deadlines.insert((at, new.id), ());
        }
        self.start_meeting(new.id).map(drop)
    }

    pub(crate) fn is_room_due(&self, meeting: MeetingId, now: Timestamp) -> bool {
        let Some(settings) = self.room_settings(meeting) else { return false };
        let is_arriving = |one: &Participant| one.joined_at.is_none() && now.millis_since(one.added_at) < ARRIVAL_MS;
        let minutes = if self.is_unused_room(meeting) { settings.unused_minutes } else { settings.empty_minutes };
        let empty_ms = EMPTY_MS.max(u64::from(minutes) * 60_000);
        settings.ends_at.is_some_and(|at| at <= now)
            || self.empty_since(meeting).is_some_and(|since| now.millis_since(since) >= empty_ms)
                && !self.participants(meeting).any(|one| is_present(one) || one.wait.is_some() || is_arriving(one))
    }

    /// Whether this is a platform's meeting that nobody has entered. Platforms open rooms that are never used.
    pub(crate) fn is_unused_room(&self, meeting: MeetingId) -> bool {
        self.room_settings(meeting).is_some() && self.meeting(meeting).is_some_and(|one| one.peak_participants == 0)
    }

    /// The recordings of the main room that have not failed, oldest first. There are several if one had to be stopped,
    /// such as by a policy. A platform knows them all by the meeting's id.
    pub fn platform_recordings(&self, meeting: MeetingId) -> impl Iterator<Item = &Recording> {
        let all = self.platform_meeting(meeting).into_iter().flat_map(move |_| self.recordings(meeting));
        all.filter(|one| one.room.is_none() && one.status != RecordingStatus::Failed)
    }

    /// The longest of those.
    #[must_use]
    pub fn platform_recording(&self, meeting: MeetingId) -> Option<&Recording> {
        self.platform_recordings(meeting).max_by_key(|one| one.recorded_ms())
    }

    /// Follows a recording that was deleted, or whose status has changed.
    pub(crate) fn review_platform_recording(&mut self, meeting: MeetingId) {
        let Some(row) = self.platform_meeting(meeting) else { return };
        if self.room_settings(meeting).is_none() && self.platform_recording(meeting).is_none() {
            let row = PlatformMeeting { metadata: Vec::new(), ..row.clone() };
            self.platform_meetings.insert(meeting, Arc::new(row));
        }
        self.review_recording_callback(meeting);
    }

    /// Frees the room of a meeting that has ended.
    pub(crate) fn close_platform_room(&mut self, meeting: MeetingId) {
        let Some(row) = self.platform_meeting(meeting) else { return };
        let key = room_key(&row.tenant, &row.application, &row.room);
        let Some(settings) = self.room_settings.remove(&meeting) else { return };
        self.open_rooms.remove(&key);
        if let Some(at) = settings.ends_at {
            self.room_deadlines.remove(&(at, meeting));
        }
        for document in self.documents(meeting).map(|(id, _)| id).collect::<Vec<_>>() {
            self.delete_document(meeting, document);
        }
        self.queue_callbacks(meeting, &settings.callbacks);
        self.review_platform_recording(meeting);
    }

    pub(crate) fn delete_platform_meeting(&mut self, meeting: MeetingId) {
        if let Some(row) = self.platform_meetings.remove(&meeting) {
            self.room_meetings.remove(&(room_key(&row.tenant, &row.application, &row.room), meeting));
        }
    }
}
