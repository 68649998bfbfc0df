//! Permissions that hosts can deny to attendees; see [`Permission`].
//!
//! Revoking the permission to unmute doesn't mute anyone: attendees who are unmuted stay so until a host mutes them. A
//! host can also let an individual attendee speak by asking them to unmute. Revoking the camera turns cameras off, and a
//! host can ask an individual attendee to turn theirs on again.

use std::collections::BTreeSet;

use crate::model::{
    Meeting, MeetingId, Participant, ParticipantId, Permission, PublishedTrack, Role, Session, Source, SourceType,
    StageStatus,
};
use crate::state::{Rejection, State};

/// For how many milliseconds after an arrival a new track is muted on entry. Later, it is deliberate.
const ENTRY_MS: u64 = 15_000;

/// The first cluster version in which a webinar's attendees always enter with microphone and camera off.
const HIDDEN_ENTRY_SINCE: u8 = 6;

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

    /// Whether a participant has a permission through their role or their place. A breakout room frees only the
    /// microphone, since the other permissions may be a policy's locks.
    #[must_use]
    pub fn permits(&self, meeting: &Meeting, one: &Participant, permission: Permission) -> bool {
        let has_accepted = one.stage == Some(StageStatus::Accepted);
        meeting.permits(one.role, permission)
            || match permission {
                Permission::Unmute => has_accepted || one.room.is_some() && self.cluster_version() >= 5,
                Permission::Camera | Permission::JoinUnmuted => has_accepted,
                Permission::Caption => one.may_caption,
                Permission::ShareScreen
                | Permission::Chat
                | Permission::Rename
                | Permission::React
                | Permission::ShareFiles
                | Permission::Draw
                | Permission::SeeAttendees
                | Permission::Ask
                | Permission::AskAnonymously => false,
            }
    }

    /// The sources that are muted when a participant comes into the main room. In a webinar, any unmuted track would put
    /// an attendee on stage. An encoder is exempt from that, since it joins only to send and can't unmute itself.
    pub(crate) fn muted_on_entry(&self, meeting: &Meeting, one: &Participant) -> &'static [Source] {
        let is_hidden = !meeting.permits(one.role, Permission::SeeAttendees)
            && one.stage != Some(StageStatus::Accepted)
            && one.device.platform != "WHIP";
        if is_hidden && self.cluster_version() >= HIDDEN_ENTRY_SINCE {
            &[Source::Microphone, Source::Camera]
        } else if self.permits(meeting, one, Permission::JoinUnmuted) || one.may_unmute {
            &[]
        } else {
            &[Source::Microphone]
        }
    }

    /// Mutes the tracks that start muted, among those published since `before`. Returns their sources.
    pub(crate) fn mute_on_entry(
        &self,
        meeting: &Meeting,
        one: &mut Participant,
        before: &[PublishedTrack],
    ) -> BTreeSet<Source> {
        let sources = self.muted_on_entry(meeting, one);
        if sources.is_empty() || !self.is_entering(one) {
            return BTreeSet::new();
        }
        // A camera that is off has no track, so one that follows other tracks was turned on deliberately. Only LiveKit's
        // clients always publish their tracks one by one.
        let is_first = before.is_empty() || one.session.as_ref().is_some_and(|open| open.livekit.is_some());
        let is_new = |source: &Source| {
            before.iter().all(|track| track.source.first() != *source) && (is_first || *source != Source::Camera)
        };
        sources.iter().copied().filter(is_new).filter(|source| self.mute_tracks(one, *source, true)).collect()
    }

    /// Whether a participant has just arrived in the main room. A reload or a resume is no entry.
    fn is_entering(&self, one: &Participant) -> bool {
        let is_arrival = |at| {
            one.joined_at == Some(at) || self.absences_of(one.meeting, one.id).last().is_some_and(|away| away.to == at)
        };
        let is_entering =
            |open: &Session| self.now.millis_since(open.opened_at) < ENTRY_MS && is_arrival(open.opened_at);
        one.room.is_none() && one.session.as_ref().is_some_and(is_entering)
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
        let Some(meeting) = self.meetings.get(&before.id).cloned() else { return };
        let is_changed = |permission| meeting.denied.contains(&permission) != before.denied.contains(&permission);
        let (is_muting_changed, is_camera_changed) = (is_changed(Permission::Unmute), is_changed(Permission::Camera));
        self.promote_devices(&meeting, before);
        // Check only participants who send audio, share a screen or may unmute; no one else is affected.
        let concerned = [&self.index.audible, &self.index.sharing, &self.index.may_unmute];
        let concerned: BTreeSet<ParticipantId> =
            concerned.iter().flat_map(|people| people.prefixed(&before.id)).map(|(_, id)| *id).collect();
        let people = concerned.iter().filter_map(|id| self.participant(before.id, *id));
        let attendees: Vec<Participant> = people.filter(|one| one.role == Role::Attendee).cloned().collect();
        for attendee in attendees {
            let mut tracks = attendee.session.iter().flat_map(|session| &session.tracks);
            let speaks = tracks.any(|track| !track.muted && self.needs_unmute_permission(track.source));
            let is_silenced = !self.permits(&meeting, &attendee, Permission::Unmute);
            let may_unmute = if is_muting_changed { is_silenced && speaks } else { attendee.may_unmute };
            let is_changed = may_unmute != attendee.may_unmute;
            let attendee = Participant { may_unmute, ..attendee };
            if is_changed || !self.withhold_tracks(&mut attendee.clone()).is_empty() {
                self.put_and_notify(attendee);
            }
        }
        if is_camera_changed {
            self.apply_camera_permission(before.id);
        }
    }

    /// Ends all exceptions, and turns off the cameras that are no longer permitted.
    fn apply_camera_permission(&mut self, meeting: MeetingId) {
        let is_affected = |one: &&Participant| {
            let has_camera = one.session.as_ref().is_some_and(|open| open.sends(Source::Camera));
            one.may_use_camera
                || has_camera && self.check_permission(meeting, Some(one.id), Permission::Camera).is_err()
        };
        for one in self.visible(meeting).filter(is_affected).cloned().collect::<Vec<_>>() {
            self.put_and_notify(Participant { may_use_camera: false, ..one });
        }
    }
}
