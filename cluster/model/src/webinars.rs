//! Webinars: meetings whose attendees are not shown to each other unless they are on stage.

use schemars::JsonSchema;
use serde::Serialize;

use super::{Participant, Role, StageStatus};

/// The settings for a public audience. They work in any meeting, and are off by default.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, JsonSchema)]
pub struct WebinarSettings {
    /// Attendees see a question only after a host or co-host has approved it.
    pub review_questions: bool,
    /// Presenters can answer questions, as panellists.
    pub presenters_answer: bool,
    /// The meeting starts backstage, and attendees wait until a host or co-host goes live.
    pub backstage: bool,
    pub registration: RegistrationMode,
}

/// Whether people who are not invited must register.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum RegistrationMode {
    #[default]
    Off,
    /// Everyone who confirms their email address is approved.
    Automatic,
    /// A host or co-host approves each registration.
    Approval,
}

impl Participant {
    /// Whether a webinar's attendees see them.
    #[must_use]
    pub fn is_on_stage(&self) -> bool {
        self.role != Role::Attendee
            || self.stage == Some(StageStatus::Accepted)
            || self.spotlighted_at.is_some()
            || self.session.as_ref().is_some_and(|open| open.tracks.iter().any(|track| !track.muted))
    }

    /// Whether a webinar shows them to `reader`; `None` is someone without a record. People in the same breakout room
    /// see each other, since a host has put them there to talk.
    #[must_use]
    pub fn is_shown_to(&self, reader: Option<&Self>) -> bool {
        self.role != Role::Attendee
            || reader.is_some_and(|one| one.role != Role::Attendee || one.id == self.id)
            || self.room == reader.and_then(|one| one.room) && (self.room.is_some() || self.is_on_stage())
    }
}
