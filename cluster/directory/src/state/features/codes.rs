//! Stores personal rooms: at most one for each user. Codes are not stored, because the nodes derive them with a secret.

use std::sync::Arc;

use uuid::Uuid;

use crate::format::{enum_layout, struct_layout};
use crate::model::{
    Author, Meeting, MeetingId, MeetingStatus, Participant, ParticipantStatus, PersonalRoom, TenantId, Timestamp,
    UserId,
};
use crate::state::index::is_live;
use crate::state::records::participants::is_present;
use crate::state::{Applied, FeatureCommand, Growth, Hooks, NewMeeting, Properties, Rejection, State};

/// A visit is over when its meeting has been empty for this many milliseconds. A shorter gap may be a page reload.
const VISIT_GAP_MS: u64 = 120_000;

/// A command about a user's personal room.
#[derive(Debug, Clone, PartialEq)]
pub enum PersonalRoomCommand {
    /// Creates the room, unless the user has one.
    Create { tenant: TenantId, user: UserId, seed: Uuid },
    /// Creates the meeting for the next visit to its creator's room. Rejected unless the room's meeting is still
    /// `previous`, so that concurrent requests end up in the same meeting.
    Open { previous: Option<MeetingId>, meeting: Arc<NewMeeting> },
    /// Deletes the room. Its meetings stay.
    Delete { tenant: TenantId, user: UserId },
    /// Ends the meeting of a visit. Has no effect unless the visit is over.
    EndVisit { meeting: MeetingId },
}

enum_layout!(PersonalRoomCommand {
    0 since 3: Create { tenant, user, seed },
    1 since 3: Open { previous, meeting },
    2 since 3: Delete { tenant, user },
    3 since 4: EndVisit { meeting },
});
struct_layout!(PersonalRoom { seed, meeting });

impl FeatureCommand for PersonalRoomCommand {
    fn meeting(&self) -> Option<MeetingId> {
        None
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::Create { .. } | Self::EndVisit { .. } => Properties::default(),
            Self::Open { meeting, .. } => Properties::audited_in("meeting.create", meeting.id),
            Self::Delete { .. } => Properties::audited("personal_room.delete").by_anyone().frees_space(),
        }
    }

    fn growth(&self) -> Option<Growth<'_>> {
        let Self::Open { meeting, .. } = self else { return None };
        Some(Growth::Meeting(meeting))
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::Create { tenant, user, seed } => {
                if state.personal_room(tenant, user).is_none() {
                    let room = PersonalRoom { seed: *seed, meeting: None };
                    state.personal_rooms.insert((tenant.clone(), user.clone()), room);
                }
            }
            Self::Open { previous, meeting } => {
                let owner = (meeting.tenant.clone(), meeting.creator.clone());
                let room = state.personal_rooms.get(&owner).filter(|room| room.meeting == *previous);
                let room = PersonalRoom { meeting: Some(meeting.id), ..*room.ok_or(Rejection::RecordChanged)? };
                state.create_meeting(meeting)?;
                state.personal_rooms.insert(owner, room);
                if let Some(created) = state.meeting(meeting.id).filter(|_| state.cluster_version() >= 4) {
                    let visit = Meeting { is_personal: true, ..created.clone() };
                    state.meetings.insert(visit.id, Arc::new(visit));
                }
            }
            Self::EndVisit { meeting } => {
                if state.is_finished_visit(*meeting, state.now) {
                    state.end_meeting(*meeting)?;
                }
            }
            Self::Delete { tenant, user } => state.delete_personal_room(tenant, user),
        }
        Ok(Applied::Done)
    }
}

pub(crate) const HOOKS: Hooks = Hooks { erase_user: State::delete_personal_room, ..Hooks::NONE };

impl State {
    /// The owners whose rooms have changed since an older state, each with the old and the new room.
    pub fn personal_rooms_changed_since<'s>(
        &'s self,
        old: &'s Self,
    ) -> impl Iterator<Item = (&'s (TenantId, UserId), Option<&'s PersonalRoom>, Option<&'s PersonalRoom>)> {
        self.personal_rooms.changes(&old.personal_rooms)
    }

    /// The meeting to which a room leads at `now`. `None` between visits.
    #[must_use]
    pub fn current_visit(&self, room: &PersonalRoom, now: Timestamp) -> Option<MeetingId> {
        let meeting = self.listed_meeting(room.meeting?)?;
        (meeting.status != MeetingStatus::Ended && !self.is_deserted(&meeting, now)).then_some(meeting.id)
    }

    /// Whether a visitor has left a personal room, and therefore needs a new admission.
    pub(crate) fn has_left_visit(&self, meeting: &Meeting, who: &Participant) -> bool {
        who.left_at.is_some() && is_visitor(meeting, who) && self.keeps_visitors_apart(meeting.id)
    }

    /// Hides the whiteboards of a personal room without visitors, so that the next one does not walk in on them.
    pub(crate) fn clear_stage_after_visitors(&mut self, meeting: MeetingId) {
        let has_visitors = |record| self.visible(meeting).any(|one| is_visitor(record, one));
        if self.keeps_visitors_apart(meeting) && !self.meeting(meeting).is_some_and(has_visitors) {
            self.end_whiteboards(meeting);
        }
    }

    /// Whether a visit is over, but its meeting is still live.
    pub(crate) fn is_finished_visit(&self, meeting: MeetingId, now: Timestamp) -> bool {
        self.connected_count(meeting) == 0
            && self.keeps_visitors_apart(meeting)
            && self.meeting(meeting).is_some_and(|record| self.is_deserted(record, now))
    }

    /// Whether a live meeting has been empty for [`VISIT_GAP_MS`].
    fn is_deserted(&self, meeting: &Meeting, now: Timestamp) -> bool {
        let is_recent = |at: Option<Timestamp>| at.is_some_and(|at| now.millis_since(at) < VISIT_GAP_MS);
        // People in the waiting room don't prolong a visit, because they belong to the next one.
        let is_inside = |one: &Participant| is_present(one) && one.status != ParticipantStatus::Waiting;
        let was_inside = |one: &Participant| one.joined_at.is_some() && is_recent(one.left_at);
        is_live(meeting)
            && !is_recent(meeting.started_at)
            && !self.participants(meeting.id).any(|one| is_inside(one) || was_inside(one))
    }

    fn delete_personal_room(&mut self, tenant: &TenantId, user: &UserId) {
        self.personal_rooms.remove(&(tenant.clone(), user.clone()));
    }
}

fn is_visitor(meeting: &Meeting, who: &Participant) -> bool {
    !who.role.can_moderate() && who.user.as_ref() != Some(&meeting.creator)
}
