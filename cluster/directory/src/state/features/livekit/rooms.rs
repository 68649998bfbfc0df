//! Maps room names to meetings, and ends those meetings when they are empty.

use std::sync::Arc;

use super::LIVEKIT_METADATA_BYTES_MAX;
use crate::model::{LiveKitRoom, MeetingId, Participant, TenantId, Timestamp};
use crate::state::index::is_live;
use crate::state::records::participants::is_present;
use crate::state::{EventKind, NewMeeting, Rejection, State};

impl State {
    /// The room of a running meeting that a LiveKit client or the server API has used.
    #[must_use]
    pub fn livekit_room(&self, meeting: MeetingId) -> Option<&LiveKitRoom> {
        self.livekit_rooms.get(&meeting).map(|room| &**room)
    }

    /// The rooms of all tenants.
    pub fn livekit_rooms(&self) -> impl Iterator<Item = (MeetingId, &LiveKitRoom)> {
        self.livekit_rooms.iter().map(|(meeting, room)| (*meeting, &**room))
    }

    /// The meetings whose rooms have changed since an older state.
    pub fn livekit_rooms_changed_since<'s>(&'s self, old: &'s Self) -> impl Iterator<Item = MeetingId> {
        self.livekit_rooms.changes(&old.livekit_rooms).map(|(meeting, ..)| *meeting)
    }

    /// The meeting that a room name stands for in a tenant. A meeting's id is a name, too.
    #[must_use]
    pub fn meeting_of_room(&self, tenant: &TenantId, name: &str) -> Option<MeetingId> {
        let is_own = |id: &MeetingId| self.listed_meeting(*id).is_some_and(|meeting| meeting.tenant == *tenant);
        let named = self.livekit_room_names.get(&(tenant.clone(), name.to_owned())).copied();
        named.or_else(|| name.parse().ok().filter(is_own))
    }

    /// Whether a key has created this meeting, and it has been empty for its room's timeout at `now`.
    pub(crate) fn is_idle_room(&self, meeting: MeetingId, now: Timestamp) -> bool {
        let Some(room) = self.livekit_room(meeting) else { return false };
        let is_agent = |one: &Participant| one.livekit().is_some_and(|client| client.is_agent);
        // The participants in the call come first, because there are fewer of them than records.
        if room.key.is_none() || !self.connected(meeting).all(is_agent) {
            return false;
        }
        let people = || self.participants(meeting).filter(|one| !is_agent(one));
        let started = self.meeting(meeting).and_then(|record| record.started_at).unwrap_or(now);
        let (since, timeout) = match people().filter_map(|one| one.left_at).max() {
            Some(left) => (left, room.departure_timeout),
            None => (started, room.empty_timeout),
        };
        now.millis_since(since) >= u64::from(timeout) * 1_000 && !people().any(is_present)
    }

    pub(super) fn open_livekit_room(&mut self, room: &LiveKitRoom, meeting: &NewMeeting) -> Result<(), Rejection> {
        if self.meeting_of_room(&meeting.tenant, &room.name).is_some() {
            return Err(Rejection::AlreadyExists);
        }
        check_size(room)?;
        self.create_meeting(meeting)?;
        self.livekit_room_names.insert((meeting.tenant.clone(), room.name.clone()), meeting.id);
        self.livekit_rooms.insert(meeting.id, Arc::new(room.clone()));
        self.start_meeting(meeting.id).map(drop)
    }

    /// Changes the room of a running meeting. A meeting that no key has created gets its room on first use.
    pub(super) fn change_livekit_room(
        &mut self,
        meeting: MeetingId,
        change: impl FnOnce(&mut LiveKitRoom) -> Result<(), Rejection>,
    ) -> Result<(), Rejection> {
        if !is_live(self.unless_ended(meeting)?) {
            return Err(Rejection::MeetingNotLive);
        }
        let unnamed = || LiveKitRoom { name: meeting.to_string(), ..LiveKitRoom::default() };
        let mut room = self.livekit_room(meeting).cloned().unwrap_or_else(unnamed);
        change(&mut room)?;
        check_size(&room)?;
        if self.livekit_room(meeting) != Some(&room) {
            self.livekit_rooms.insert(meeting, Arc::new(room));
        }
        Ok(())
    }

    pub(super) fn set_room_metadata(&mut self, meeting: MeetingId, metadata: &str) -> Result<(), Rejection> {
        self.change_livekit_room(meeting, |room| {
            metadata.clone_into(&mut room.metadata);
            Ok(())
        })?;
        self.notify_of_room(meeting)
    }

    pub(super) fn set_room_timeouts(
        &mut self,
        meeting: MeetingId,
        empty: Option<u32>,
        departure: Option<u32>,
    ) -> Result<(), Rejection> {
        self.change_livekit_room(meeting, |room| {
            room.empty_timeout = empty.unwrap_or(room.empty_timeout);
            room.departure_timeout = departure.unwrap_or(room.departure_timeout);
            Ok(())
        })?;
        self.notify_of_room(meeting)
    }

    fn notify_of_room(&mut self, meeting: MeetingId) -> Result<(), Rejection> {
        let record = self.unless_ended(meeting)?;
        let (tenant, status) = (record.tenant.clone(), Some(record.status));
        self.emit(EventKind::MeetingChanged { meeting, tenant, status });
        Ok(())
    }

    pub(super) fn end_idle_room(&mut self, meeting: MeetingId) -> Result<(), Rejection> {
        if self.is_idle_room(meeting, self.now) {
            self.end_meeting(meeting)?;
        }
        Ok(())
    }

    /// Deletes the room of a meeting that has ended, which frees its name.
    pub(crate) fn close_livekit_room(&mut self, meeting: MeetingId, tenant: &TenantId) {
        if let Some(room) = self.livekit_rooms.remove(&meeting) {
            self.livekit_room_names.remove(&(tenant.clone(), room.name.clone()));
        }
    }
}

fn check_size(room: &LiveKitRoom) -> Result<(), Rejection> {
    /// The size of a dispatch without its texts.
    const DISPATCH_BYTES: usize = 64;
    let dispatches = room.dispatches.iter().map(|one| DISPATCH_BYTES + one.agent_name.len() + one.metadata.len());
    let bytes = room.metadata.len() + dispatches.sum::<usize>();
    if bytes > LIVEKIT_METADATA_BYTES_MAX { Err(Rejection::TooLarge) } else { Ok(()) }
}
