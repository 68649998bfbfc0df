//! The events that webhooks receive, and how they are queued.

use std::sync::Arc;

use super::EventContent;
use super::records::Webhook;
use crate::format::enum_layout;
use crate::model::{MeetingId, MeetingStatus, ParticipantId, Recording, RecordingStatus, WebhookId};
use crate::state::State;

/// Declares the webhook events. Each has a stored number that must never be reused, the cluster version that adds it,
/// and the name that applications see.
macro_rules! webhook_events {
    ($($number:literal since $since:literal: $event:ident = $name:literal,)+) => {
        /// A kind of event that webhooks can get.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum WebhookEvent { $($event,)+ }

        impl WebhookEvent {
            /// All events with their names.
            pub const ALL: &'static [(&'static str, Self)] = &[$(($name, Self::$event),)+];

            /// The name for applications, such as `meeting.started`.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self { $(Self::$event => $name,)+ }
            }
        }

        enum_layout!(WebhookEvent { $($number since $since: $event),+ });
    };
}

// To add an event, add a line here and call `State::notify` where the event happens.
webhook_events! {
    0 since 2: MeetingCreated = "meeting.created",
    1 since 2: MeetingUpdated = "meeting.updated",
    2 since 2: MeetingStarted = "meeting.started",
    3 since 2: MeetingPaused = "meeting.paused",
    4 since 2: MeetingResumed = "meeting.resumed",
    5 since 2: MeetingEnded = "meeting.ended",
    6 since 2: MeetingDeleted = "meeting.deleted",
    7 since 2: ParticipantWaiting = "participant.waiting",
    8 since 2: ParticipantJoined = "participant.joined",
    9 since 2: ParticipantLeft = "participant.left",
    10 since 2: ParticipantRemoved = "participant.removed",
    11 since 2: MessageSent = "message.sent",
    12 since 2: FileShared = "file.shared",
    13 since 2: PollClosed = "poll.closed",
    14 since 2: QuestionAsked = "question.asked",
    15 since 2: QuestionAnswered = "question.answered",
    16 since 2: WebhookTest = "webhook.test",
    17 since 3: RecordingStarted = "recording.started",
    18 since 3: RecordingReady = "recording.ready",
    19 since 3: RecordingFailed = "recording.failed",
    20 since 3: RecordingDeleted = "recording.deleted",
    21 since 4: TrackPublished = "track.published",
    22 since 4: TrackUnpublished = "track.unpublished",
    23 since 4: StreamStarted = "stream.started",
    24 since 4: StreamStopped = "stream.stopped",
    25 since 4: StreamTargetFailed = "stream.target_failed",
}

impl WebhookEvent {
    /// Whether a webhook must subscribe to this event explicitly. This keeps chat messages from being sent by default.
    #[must_use]
    pub const fn must_be_named(self) -> bool {
        matches!(self, Self::MessageSent)
    }

    /// The name of the corresponding event of LiveKit, if there is one.
    #[must_use]
    #[expect(clippy::wildcard_enum_match_arm, reason = "LiveKit has few of Plenary's events")]
    pub const fn livekit_name(self) -> Option<&'static str> {
        match self {
            Self::MeetingStarted => Some("room_started"),
            Self::MeetingEnded => Some("room_finished"),
            Self::ParticipantJoined => Some("participant_joined"),
            Self::ParticipantLeft | Self::ParticipantRemoved => Some("participant_left"),
            Self::TrackPublished => Some("track_published"),
            Self::TrackUnpublished => Some("track_unpublished"),
            _ => None,
        }
    }

    /// The event for a change of a meeting's status. `before` is `None` for a new meeting.
    pub(crate) const fn of_meeting(before: Option<MeetingStatus>, now: MeetingStatus) -> Self {
        use MeetingStatus::{Ended, Live, Paused, Scheduled};
        match (before, now) {
            (None, _) => Self::MeetingCreated,
            (Some(Scheduled | Ended), Live | Paused) => Self::MeetingStarted,
            (Some(Live), Paused) => Self::MeetingPaused,
            (Some(Paused), Live) => Self::MeetingResumed,
            // When an occurrence of a recurring meeting ends, the status returns to `Scheduled`.
            (Some(Live | Paused), Ended | Scheduled) | (Some(Scheduled), Ended) => Self::MeetingEnded,
            (Some(Scheduled | Ended), Scheduled)
            | (Some(Live), Live)
            | (Some(Paused), Paused)
            | (Some(Ended), Ended) => Self::MeetingUpdated,
        }
    }

    /// The event for a change of a recording's status. A status of `None` means not started yet, or deleted.
    fn of_recording(before: Option<RecordingStatus>, now: Option<RecordingStatus>) -> Option<Self> {
        use RecordingStatus::{Active, Failed, Paused, Processing, Ready};
        match now {
            _ if now == before => None,
            None => Some(Self::RecordingDeleted),
            Some(Ready) => Some(Self::RecordingReady),
            Some(Failed) => Some(Self::RecordingFailed),
            Some(Active | Paused | Processing) => before.is_none().then_some(Self::RecordingStarted),
        }
    }
}

impl State {
    /// Queues a meeting's event for the webhooks of its tenant.
    pub(crate) fn notify(&mut self, event: WebhookEvent, meeting: MeetingId, content: &EventContent) {
        self.notify_some(event, meeting, content, |_| true);
    }

    pub(crate) fn notify_some(
        &mut self,
        event: WebhookEvent,
        meeting: MeetingId,
        content: &EventContent,
        is_receiver: impl Fn(&Webhook) -> bool,
    ) {
        if self.webhooks.is_empty() {
            return;
        }
        let Some(tenant) = self.meeting(meeting).map(|record| record.tenant.clone()) else { return };
        let receivers: Vec<WebhookId> =
            self.webhooks(&tenant).filter(|one| one.wants(event) && is_receiver(one)).map(|one| one.id).collect();
        for webhook in receivers {
            self.queue_event(&tenant, webhook, event, Some(meeting), content.clone());
        }
    }

    /// Queues an event about a participant.
    pub(crate) fn notify_of_participant(&mut self, event: WebhookEvent, meeting: MeetingId, id: ParticipantId) {
        let Some(participant) = self.participants.get(&(meeting, id)).map(Arc::clone) else { return };
        // In LiveKit's format, a join includes the client's metadata, which follows the session.
        let is_early = event == WebhookEvent::ParticipantJoined && participant.application_identity().is_some();
        // From cluster version 4 on, `State::announce` serves the webhooks in that format.
        let is_announced = self.cluster_version() >= 4;
        let is_receiver = |webhook: &Webhook| !is_early && !is_announced || webhook.livekit_key.is_none();
        self.notify_some(event, meeting, &EventContent::Participant(participant), is_receiver);
    }

    /// In cluster version 3, queues the join of a LiveKit client for the webhooks in LiveKit's format.
    pub(crate) fn notify_of_livekit_client(&mut self, meeting: MeetingId, id: ParticipantId) {
        if self.cluster_version() >= 4 {
            return;
        }
        let Some(participant) = self.participants.get(&(meeting, id)).map(Arc::clone) else { return };
        let content = EventContent::Participant(participant);
        self.notify_some(WebhookEvent::ParticipantJoined, meeting, &content, |webhook| webhook.livekit_key.is_some());
    }

    /// Queues the event that corresponds to a change of a recording, if there is such an event.
    pub(crate) fn notify_of_recording(&mut self, before: Option<&Recording>, now: Option<&Recording>) {
        let event = WebhookEvent::of_recording(before.map(|one| one.status), now.map(|one| one.status));
        // Version 2 queues no recording events, even for webhooks that subscribe to all events.
        if let (Some(event), Some(recording), 3..) = (event, now.or(before), self.cluster_version()) {
            self.notify(event, recording.meeting, &EventContent::Recording(recording.id));
        }
    }
}
