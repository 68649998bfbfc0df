//! Permissions that hosts can deny to attendees; see [`Permission`].
//!
//! Revoking the permission to unmute doesn't mute anyone: attendees who are unmuted stay so until a host mutes them. A
//! host can also let an individual attendee speak by asking them to unmute. Revoking the camera turns cameras off, and a
//! host can ask an individual attendee to turn theirs on again.

use std::collections::BTreeSet;

use crate::model::{
    Meeting, MeetingId, Participant, ParticipantId, Permission, PublishedTrack, Role, Session, Source, StageStatus,
};
use crate::state::State;
use crate::state::records::participants::is_visible;

/// For how many milliseconds after an arrival a new track is muted on entry. Later, it is deliberate.
const ENTRY_MS: u64 = 15_000;

/// The first cluster version in which a webinar's attendees always enter with microphone and camera off.
const HIDDEN_ENTRY_SINCE: u8 = 6;

impl State {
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
        // Before cluster version 7, a camera that follows other tracks is muted only for LiveKit's clients.
        let mutes_camera = self.cluster_version() >= 7
            || before.is_empty()
            || one.session.as_ref().is_some_and(|open| open.livekit.is_some());
        let is_new = |source: &Source| {
            before.iter().all(|track| track.source.first() != *source) && (mutes_camera || *source != Source::Camera)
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
        let shows_attendees = is_changed(Permission::SeeAttendees) && before.denied.contains(&Permission::SeeAttendees);
        if shows_attendees && self.cluster_version() >= 7 {
            self.keep_absent_attendees_hidden(before.id);
        }
    }

    /// Those who have left can't decide whether to stay now that attendees see each other.
    fn keep_absent_attendees_hidden(&mut self, meeting: MeetingId) {
        let has_left = |one: &&Participant| one.role == Role::Attendee && one.joined_at.is_some() && !is_visible(one);
        let absent = self.participants(meeting).filter(has_left).filter(|one| !one.stays_hidden);
        for one in absent.cloned().collect::<Vec<_>>() {
            self.put_participant(Participant { stays_hidden: true, ..one });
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
