//! What a meeting's attendee permissions allow one participant.

use std::collections::BTreeSet;

use crate::model::{Meeting, MeetingId, Participant, ParticipantId, Permission, Role, Source, SourceType, StageStatus};
use crate::state::{Rejection, State};

impl State {
    /// Checks that a participant has a permission.
    ///
    /// # Errors
    /// [`Rejection::PermissionDenied`] if they don't have it.
    pub fn check_permission(
        &self,
        meeting: MeetingId,
        participant: Option<ParticipantId>,
        permission: Permission,
    ) -> Result<(), Rejection> {
        // Viewers have no participant record, and are treated like attendees.
        let participant = participant.and_then(|id| self.participant(meeting, id));
        let is_permitted = self.meeting(meeting).is_none_or(|record| match participant {
            Some(one) => self.permits(record, one, permission),
            None => record.permits(Role::Attendee, permission),
        });
        if is_permitted { Ok(()) } else { Err(Rejection::PermissionDenied { permission }) }
    }

    /// Whether a participant has a permission through their role or their place. A breakout room always frees the
    /// microphone.
    #[must_use]
    pub fn permits(&self, meeting: &Meeting, one: &Participant, permission: Permission) -> bool {
        let has_accepted = one.stage == Some(StageStatus::Accepted);
        meeting.permits(one.role, permission)
            || match permission {
                Permission::Unmute => has_accepted || one.room.is_some() && self.cluster_version() >= 5,
                Permission::Camera | Permission::JoinUnmuted => has_accepted,
                Permission::Caption => one.may_caption,
                Permission::ShareScreen => one.room.is_some() && meeting.breakout_permissions.share_screen,
                Permission::Draw => one.room.is_some() && meeting.breakout_permissions.draw,
                Permission::Chat
                | Permission::Rename
                | Permission::React
                | Permission::ShareFiles
                | Permission::SeeAttendees
                | Permission::Ask
                | Permission::AskAnonymously
                | Permission::EditNotes => false,
            }
    }

    /// Stops the tracks that a participant may not publish. Returns the sources that were unmuted until now.
    pub(crate) fn withhold_tracks(&self, participant: &mut Participant) -> BTreeSet<Source> {
        let mut withheld = BTreeSet::new();
        // This spares every join the lookup of the meeting.
        if participant.session.as_ref().is_none_or(|open| open.tracks.is_empty()) {
            return withheld;
        }
        let Some(meeting) = self.meetings.get(&participant.meeting).filter(|meeting| !meeting.denied.is_empty()) else {
            return withheld;
        };
        let permits = |permission| self.permits(meeting, participant, permission);
        let shares = permits(Permission::ShareScreen);
        let speaks = permits(Permission::Unmute) || participant.may_unmute;
        let shows = permits(Permission::Camera) || participant.may_use_camera;
        let Some(session) = &mut participant.session else { return withheld };
        session.tracks.retain_mut(|track| {
            let is_screen = matches!(track.source.source_type(), SourceType::Screen | SourceType::ScreenAudio);
            if is_screen && !shares {
                withheld.extend((!track.muted).then_some(Source::Screen));
                return false;
            }
            let is_denied = !speaks && self.needs_unmute_permission(track.source)
                || !shows && track.source.source_type() == SourceType::Camera;
            if is_denied && !std::mem::replace(&mut track.muted, true) {
                withheld.insert(track.source.first());
            }
            true
        });
        withheld
    }

    /// Whether [`Permission::Unmute`] covers a source. Before cluster version 4, it does not cover screen audio.
    pub(crate) fn needs_unmute_permission(&self, source: Source) -> bool {
        match source.source_type() {
            SourceType::Microphone => true,
            SourceType::ScreenAudio => self.cluster_version() >= 4,
            SourceType::Camera | SourceType::Screen => false,
        }
    }
}
