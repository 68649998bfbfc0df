//! This node's index from short codes to meetings and personal rooms, and from the ids of shares to their meetings.
//!
//! The index follows the directory by comparing states, so it never opens an archive. It stores 20 bytes for each
//! meeting: the first letters of the code, and the id, from which the whole code is computed again. A telephone code takes
//! 24 more, but only while its meeting is open to callers and has not ended.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Deref;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use plenary_directory::directory::Directory;
use plenary_directory::model::{Meeting, MeetingId, TenantId, UserId};
use plenary_directory::state::State;
use uuid::{Uuid, Version};

use crate::auth::{CodeKey, MeetingCode, TelephoneCode};
use crate::settings::Settings;

/// What a code leads to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Target {
    Meeting(MeetingId),
    /// The personal room of a user.
    Room(TenantId, UserId),
}

/// Computes codes, and finds what they lead to.
pub(crate) struct Codes {
    key: CodeKey,
    directory: Arc<dyn Directory>,
    index: Mutex<Index>,
    /// Without a number, no telephone code leads anywhere.
    has_telephone: bool,
}

#[derive(Default)]
struct Index {
    /// The state that the entries describe.
    state: Arc<State>,
    meetings: BTreeSet<([u8; 4], MeetingId)>,
    rooms: BTreeMap<MeetingCode, (TenantId, UserId)>,
    shares: BTreeMap<MeetingId, MeetingId>,
    telephone: BTreeSet<(TelephoneCode, MeetingId)>,
}

impl fmt::Debug for Codes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Codes").finish_non_exhaustive()
    }
}

impl Deref for Codes {
    type Target = CodeKey;

    fn deref(&self) -> &CodeKey {
        &self.key
    }
}

impl Codes {
    pub(crate) fn new(settings: &Settings, directory: Arc<dyn Directory>) -> Self {
        let has_telephone = !settings.telephone_numbers.is_empty();
        Self { key: CodeKey::new(&settings.secret), directory, index: Mutex::default(), has_telephone }
    }

    /// Finds the target of a code in the local state, and returns that state. A code that two meetings of an older
    /// version share by chance leads to neither, rather than to the wrong one.
    pub(crate) fn find(&self, code: MeetingCode) -> Option<(Target, Arc<State>)> {
        let index = self.current();
        let mut targets = self.targets(&index, code);
        let target = targets.next().filter(|_| targets.next().is_none())?;
        Some((target, Arc::clone(&index.state)))
    }

    /// Like [`Self::find`], for a telephone code. If two meetings share it by chance, a host has to replace one.
    pub(crate) fn find_for_caller(&self, code: TelephoneCode) -> Option<(MeetingId, Arc<State>)> {
        let index = self.current();
        let [first, last] = [Uuid::nil(), Uuid::max()].map(|id| (code, MeetingId::from_uuid(id)));
        let mut meetings = index.telephone.range(first..=last);
        let (_, meeting) = meetings.next().filter(|_| meetings.next().is_none())?;
        Some((*meeting, Arc::clone(&index.state)))
    }

    /// The meeting behind [the id of a share](CodeKey::of_share). Any other id is returned as it is.
    pub(crate) async fn behind_share(&self, id: MeetingId) -> MeetingId {
        if id.uuid().get_version() != Some(Version::Custom) {
            return id;
        }
        let find = || self.current().shares.get(&id).copied();
        if find().is_none() {
            // The share may just have been made on another node. Without a quorum, it counts as unknown.
            drop(self.directory.read_linearizable().await);
        }
        find().unwrap_or(id)
    }

    /// A new id for a meeting or seed for a personal room, whose code is not in use.
    pub(crate) fn unused_id(&self) -> Uuid {
        let index = self.current();
        loop {
            let id = Uuid::now_v7();
            if self.targets(&index, self.of_meeting(MeetingId::from_uuid(id))).next().is_none() {
                return id;
            }
        }
    }

    /// The code to pass on to others: that of the personal room while the meeting is its latest visit.
    pub(crate) fn for_sharing(&self, state: &State, meeting: &Meeting) -> MeetingCode {
        let room = state.personal_room(&meeting.tenant, &meeting.creator);
        let room = room.filter(|room| room.meeting == Some(meeting.id));
        room.map_or_else(|| self.of_meeting(meeting.id), |room| self.of_room(room))
    }

    /// Catches up with the directory, so that requests have little to do and no old state stays in memory.
    pub(crate) fn refresh(&self) {
        drop(self.current());
    }

    fn targets(&self, index: &Index, code: MeetingCode) -> impl Iterator<Item = Target> {
        let [first, last] = [Uuid::nil(), Uuid::max()].map(|id| (code.prefix(), MeetingId::from_uuid(id)));
        let meetings = index.meetings.range(first..=last).map(|(_, id)| *id);
        let meetings = meetings.filter(move |id| self.of_meeting(*id) == code).map(Target::Meeting);
        meetings.chain(index.rooms.get(&code).cloned().map(|(tenant, user)| Target::Room(tenant, user)))
    }

    fn follow_telephone_code(&self, index: &mut Index, old: &State, id: MeetingId) {
        let (before, after) = (old.telephone_code_version(id), index.state.telephone_code_version(id));
        if before != after {
            let entry = |replacements| (self.for_callers_after(id, replacements), id);
            if let Some(before) = before {
                index.telephone.remove(&entry(before));
            }
            index.telephone.extend(after.map(entry));
        }
    }

    fn current(&self) -> MutexGuard<'_, Index> {
        let mut index = self.index.lock();
        let state = self.directory.read_local();
        let old = std::mem::replace(&mut index.state, Arc::clone(&state));
        for id in state.meetings_changed_since(&old) {
            if self.has_telephone {
                self.follow_telephone_code(&mut index, &old, id);
            }
            match (old.has_meeting(id), state.has_meeting(id)) {
                (false, true) => index.meetings.insert((self.of_meeting(id).prefix(), id)),
                (true, false) => index.meetings.remove(&(self.of_meeting(id).prefix(), id)),
                (true, true) | (false, false) => continue,
            };
        }
        for (owner, before, after) in state.personal_rooms_changed_since(&old) {
            // A room can pass to another user, whose change may come first.
            if let Some(room) = before.filter(|room| index.rooms.get(&self.of_room(room)) == Some(owner)) {
                index.rooms.remove(&self.of_room(room));
            }
            index.rooms.extend(after.map(|room| (self.of_room(room), owner.clone())));
        }
        for (meeting, before, after) in state.shares_changed_since(&old) {
            if let Some(share) = before {
                index.shares.remove(&self.of_share(share));
            }
            index.shares.extend(after.map(|share| (self.of_share(share), meeting)));
        }
        index
    }
}
