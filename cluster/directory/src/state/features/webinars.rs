//! Webinars: who is shown to whom, and the stage. `api/adr/0028-webinars.md` gives the reasons.
//!
//! The stage is a field of the participant record, and works in any meeting. So a change of the meeting's kind leaves
//! it alone.

#[cfg(test)]
pub(crate) mod tests;

use crate::format::{enum_layout, struct_layout};
use crate::model::{
    Meeting, MeetingId, Participant, ParticipantId, RegistrationMode, Role, Source, StageStatus, WebinarSettings,
};
use crate::state::records::participants::is_visible;
use crate::state::{Applied, Rejection, State};

struct_layout!(WebinarSettings { review_questions, presenters_answer, backstage, registration });
enum_layout!(RegistrationMode { 0 since 6: Off, 1 since 6: Automatic, 2 since 6: Approval });
enum_layout!(StageStatus { 0 since 5: Invited, 1 since 5: Accepted });

impl State {
    /// Whether a resident meeting is a webinar.
    #[must_use]
    pub fn is_webinar(&self, meeting: MeetingId) -> bool {
        self.meeting(meeting).is_some_and(Meeting::is_webinar)
    }

    /// Whether a reader may learn that `other` takes part. `None` is someone without a participant record.
    #[must_use]
    pub fn shows(&self, reader: Option<ParticipantId>, other: &Participant) -> bool {
        let may_be_hidden = other.stays_hidden || self.is_webinar(other.meeting);
        !may_be_hidden || other.is_shown_to(reader.and_then(|id| self.participant(other.meeting, id)))
    }

    /// Whether someone only watches a webinar, unseen by the other attendees.
    #[must_use]
    pub fn is_off_stage(&self, one: &Participant) -> bool {
        one.room.is_none() && !one.is_on_stage() && self.is_webinar(one.meeting)
    }

    /// Whether a typing notice or a data message may be passed on. It names its sender, so it must not reach attendees
    /// from off stage. `to` is `None` for a broadcast.
    #[must_use]
    pub fn may_notify(&self, meeting: MeetingId, from: ParticipantId, to: Option<ParticipantId>) -> bool {
        let find = |id| self.participant(meeting, id);
        !self.is_webinar(meeting)
            || find(from).is_some_and(|one| !self.is_off_stage(one))
            || to.and_then(find).is_some_and(|one| one.role != Role::Attendee)
    }

    pub(crate) fn set_stage(
        &mut self,
        meeting: MeetingId,
        id: ParticipantId,
        stage: Option<StageStatus>,
    ) -> Result<Applied, Rejection> {
        use StageStatus::{Accepted, Invited};
        self.unless_ended(meeting)?;
        let one = self.participant(meeting, id).cloned().ok_or(Rejection::ParticipantNotFound)?;
        match (one.stage, stage) {
            (_, Some(Invited)) if !is_visible(&one) => return Err(Rejection::NotConnected),
            (None, Some(Accepted)) => return Err(Rejection::NotInvitedToStage),
            (None, Some(Invited)) if one.role != Role::Attendee => {}
            (None, Some(Invited)) | (Some(Invited), None) => self.put_and_notify(Participant { stage, ..one }),
            (Some(Invited), Some(Accepted)) => self.put_and_notify(Participant { stage, hand_raised_at: None, ..one }),
            (Some(Accepted), None) => {
                let sources = [Source::Microphone, Source::Camera, Source::Screen];
                self.mute_and_notify(Participant { stage, spotlighted_at: None, ..one }, &sources);
                self.end_annotation(meeting, id);
            }
            (Some(_), Some(Invited)) | (Some(Accepted), Some(Accepted)) | (None, None) => {}
        }
        Ok(Applied::Done)
    }
}
