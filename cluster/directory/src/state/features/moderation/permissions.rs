//! Permissions that hosts can deny to attendees; see [`Permission`].
//!
//! Revoking the permission to unmute doesn't mute anyone: attendees who are unmuted stay so until a host mutes them. A
//! host can also let an individual attendee speak by asking them to unmute.

use std::collections::BTreeSet;

use crate::model::{Meeting, MeetingId, Participant, ParticipantId, Permission, Role, Source, SourceType};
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
        let role = participant.map_or(Role::Attendee, |one| one.role);
        let is_permitted = permission == Permission::Caption && participant.is_some_and(|one| one.may_caption)
            || self.meeting(meeting).is_none_or(|record| record.permits(role, permission));
        if is_permitted { Ok(()) } else { Err(Rejection::PermissionDenied { permission }) }
    }

    /// Stops the tracks that a participant may not publish. Returns the sources that were unmuted until now.
    pub(crate) fn withhold_tracks(&self, participant: &mut Participant) -> BTreeSet<Source> {
        let mut withheld = BTreeSet::new();
        let Some(meeting) = self.meetings.get(&participant.meeting).filter(|meeting| !meeting.denied.is_empty()) else {
            return withheld;
        };
        let permits = |permission| meeting.permits(participant.role, permission);
        let (shares, speaks) =
            (permits(Permission::ShareScreen), permits(Permission::Unmute) || participant.may_unmute);
        let Some(session) = &mut participant.session else { return withheld };
        session.tracks.retain_mut(|track| {
            let is_screen = matches!(track.source.source_type(), SourceType::Screen | SourceType::ScreenAudio);
            if is_screen && !shares {
                withheld.extend((!track.muted).then_some(Source::Screen));
                return false;
            }
            if !speaks && self.needs_unmute_permission(track.source) && !std::mem::replace(&mut track.muted, true) {
                withheld.insert(track.source.first());
            }
            true
        });
        withheld
    }

    /// Whether [`Permission::Unmute`] covers a source. Before cluster version 4, it does not cover screen audio.
    fn needs_unmute_permission(&self, source: Source) -> bool {
        match source.source_type() {
            SourceType::Microphone => true,
            SourceType::ScreenAudio => self.cluster_version() >= 4,
            SourceType::Camera | SourceType::Screen => false,
        }
    }

    /// Mutes the audio that a new cluster version no longer permits.
    pub(crate) fn withhold_audio(&mut self) {
        let audible = self.index.audible.iter().filter_map(|(meeting, id)| self.participant(*meeting, *id));
        for participant in audible.cloned().collect::<Vec<_>>() {
            if !self.withhold_tracks(&mut participant.clone()).is_empty() {
                self.put_and_notify(participant);
            }
        }
    }

    /// Applies a meeting's changed permissions to its current participants. `before` is the previous meeting record.
    pub(crate) fn apply_permissions(&mut self, before: &Meeting) {
        let Some(denied) = self.meetings.get(&before.id).map(|meeting| meeting.denied.clone()) else { return };
        let is_silent = denied.contains(&Permission::Unmute);
        let is_muting_changed = is_silent != before.denied.contains(&Permission::Unmute);
        // Check only participants who send audio, share a screen or may unmute; no one else is affected.
        let concerned = [&self.index.audible, &self.index.sharing, &self.index.may_unmute];
        let concerned: BTreeSet<ParticipantId> =
            concerned.iter().flat_map(|people| people.prefixed(&before.id)).map(|(_, id)| *id).collect();
        let people = concerned.iter().filter_map(|id| self.participant(before.id, *id));
        let attendees: Vec<Participant> = people.filter(|one| one.role == Role::Attendee).cloned().collect();
        for attendee in attendees {
            let mut tracks = attendee.session.iter().flat_map(|session| &session.tracks);
            let speaks = tracks.any(|track| !track.muted && self.needs_unmute_permission(track.source));
            let may_unmute = if is_muting_changed { is_silent && speaks } else { attendee.may_unmute };
            let is_changed = may_unmute != attendee.may_unmute;
            let attendee = Participant { may_unmute, ..attendee };
            if is_changed || !self.withhold_tracks(&mut attendee.clone()).is_empty() {
                self.put_and_notify(attendee);
            }
        }
    }
}
