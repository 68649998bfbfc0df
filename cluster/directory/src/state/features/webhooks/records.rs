//! The records of webhooks and their deliveries.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use sha2::{Digest, Sha256};

use super::WebhookEvent;
use crate::format::{enum_layout, struct_layout};
use crate::model::{
    DeliveryId, FileId, Meeting, MeetingId, Participant, PollId, QuestionId, RecordingId, TenantId, Timestamp, UserId,
    WebhookId, WebhookProblem,
};
use crate::state::ContentKind;

/// After this many consecutive failures, a receiver counts as failing: deliveries pause for a while, and then resume
/// with a single event.
const CONSECUTIVE_FAILURES: u32 = 5;

/// An application's endpoint that receives events.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Webhook {
    pub id: WebhookId,
    pub tenant: TenantId,
    pub url: String,
    pub description: String,
    /// The subscribed events; `None` means all except those that need an explicit subscription
    /// ([`WebhookEvent::must_be_named`]).
    pub events: Option<BTreeSet<WebhookEvent>>,
    /// The signing secrets, newest first.
    pub secrets: Vec<WebhookSecret>,
    pub created_at: Timestamp,
    /// The administrator who created it, if known.
    pub created_by: Option<UserId>,
    /// Set while the webhook is disabled. Pending deliveries are retained.
    pub disabled: Option<DisabledBy>,
    /// The number of failed attempts since the last successful one.
    pub failures: u32,
    /// The time of the first failure since the last success.
    pub failing_since: Option<Timestamp>,
    /// Whether an alert about the current run of failures has been sent.
    pub is_reported: bool,
    /// The earliest time for the next attempt of any delivery.
    pub paused_until: Timestamp,
    /// The number of deliveries that were evicted before they were accepted.
    pub lost: u64,
    /// If set, events have LiveKit's format, and this key signs them.
    pub livekit_key: Option<crate::model::KeyId>,
}

impl Webhook {
    /// Whether several consecutive attempts have failed.
    #[must_use]
    pub const fn is_failing(&self) -> bool {
        self.failures >= CONSECUTIVE_FAILURES
    }

    /// Whether one more failure would mark the webhook as failing.
    #[must_use]
    pub const fn is_nearly_failing(&self) -> bool {
        self.failures + 1 >= CONSECUTIVE_FAILURES
    }

    /// Whether the webhook still has the given problem.
    #[must_use]
    pub const fn has(&self, problem: WebhookProblem) -> bool {
        match problem {
            // A later run of failures is a different problem, since the webhook worked in between.
            WebhookProblem::Failing { since } => {
                self.disabled.is_none() && matches!(self.failing_since, Some(begun) if begun.millis() <= since.millis())
            }
            WebhookProblem::ReceiverGone | WebhookProblem::CreatorRemoved => self.disabled.is_some(),
        }
    }

    pub(super) fn wants(&self, event: WebhookEvent) -> bool {
        let is_chosen = self.events.as_ref().map_or_else(|| !event.must_be_named(), |events| events.contains(&event));
        self.disabled.is_none() && is_chosen && (self.livekit_key.is_none() || event.livekit_name().is_some())
    }

    pub(super) fn forget_failures(&mut self) {
        (self.failures, self.failing_since, self.is_reported) = (0, None, false);
        self.paused_until = Timestamp::default();
    }
}

/// Why a webhook is disabled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DisabledBy {
    Administrator,
    /// The receiver responded that it is permanently gone.
    Receiver,
    /// The account of its creator was removed.
    AccountRemoval,
}

/// A key that signs events. It is shared with the receiver.
#[derive(Clone, PartialEq, Eq)]
pub struct WebhookSecret {
    /// The key before cluster version 4. All zeros once it is encrypted.
    pub plain_key: [u8; 32],
    /// The encrypted key.
    pub sealed_key: Option<Vec<u8>>,
    /// The end of the key's grace period after a rotation.
    pub expires_at: Option<Timestamp>,
}

impl WebhookSecret {
    #[must_use]
    pub fn is_valid(&self, now: Timestamp) -> bool {
        self.expires_at.is_none_or(|end| end > now)
    }

    /// Names an unencrypted secret in a command without revealing it.
    #[must_use]
    pub fn plain_digest(&self) -> [u8; 32] {
        Sha256::digest(self.plain_key).into()
    }
}

impl fmt::Debug for WebhookSecret {
    /// Formats the secret without its key, which must not appear in logs.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WebhookSecret").field("expires_at", &self.expires_at).finish_non_exhaustive()
    }
}

/// One event that is sent to one webhook.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Delivery {
    pub id: DeliveryId,
    pub tenant: TenantId,
    pub webhook: WebhookId,
    pub event: WebhookEvent,
    /// The meeting that the event belongs to. Later events of that meeting wait for this delivery.
    pub meeting: Option<MeetingId>,
    pub content: EventContent,
    /// When the event happened.
    pub at: Timestamp,
    /// When it was queued or last replayed.
    pub queued_at: Timestamp,
    pub status: DeliveryStatus,
    /// The number of attempts.
    pub attempts: u32,
    /// How many times since `queued_at` the receiver has rejected this event while accepting other events.
    pub refusals: u32,
    /// The time of the last attempt.
    pub attempted_at: Option<Timestamp>,
    /// The status code of the last response, if there was one.
    pub response_status: Option<u16>,
    /// The beginning of the last response, or the reason why there was none.
    pub response_text: String,
}

/// Whether a webhook has accepted an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DeliveryStatus {
    Waiting {
        /// The earliest time for the next attempt.
        until: Timestamp,
    },
    Accepted,
    /// The delivery was abandoned, but can be replayed.
    Failed,
}

/// The payload of an event.
///
/// Meetings and participants are stored as snapshots, because later events report their further changes. Everything
/// else is looked up at sending time, so that deleted content is never sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EventContent {
    /// No payload other than the webhook itself.
    Webhook,
    Meeting(Arc<Meeting>),
    Participant(Arc<Participant>),
    /// The sequence number of a chat message.
    Message(u64),
    File(FileId),
    Poll(PollId),
    Question(QuestionId),
    Recording(RecordingId),
    Stream {
        stream: crate::state::StreamId,
        failure: Option<Arc<crate::state::TargetFailure>>,
    },
}

impl EventContent {
    /// The kind of content whose text the payload repeats.
    pub(super) const fn kind(&self) -> Option<ContentKind> {
        match self {
            Self::Message(_) => Some(ContentKind::Chat),
            Self::File(_) => Some(ContentKind::Files),
            Self::Poll(_) => Some(ContentKind::Polls),
            Self::Question(_) => Some(ContentKind::Questions),
            Self::Webhook | Self::Meeting(_) | Self::Participant(_) | Self::Recording(_) | Self::Stream { .. } => None,
        }
    }
}

struct_layout!(Webhook {
    id,
    tenant,
    url,
    description,
    events,
    secrets,
    created_at,
    created_by,
    disabled,
    failures,
    failing_since,
    paused_until,
    lost,
    is_reported,
} since 3 {
    livekit_key,
});
enum_layout!(DisabledBy { 0 since 2: Administrator, 1 since 2: Receiver, 2 since 2: AccountRemoval });
struct_layout!(WebhookSecret { plain_key, expires_at } since 4 { sealed_key });
struct_layout!(Delivery {
    id,
    tenant,
    webhook,
    event,
    meeting,
    content,
    at,
    queued_at,
    status,
    attempts,
    refusals,
    attempted_at,
    response_status,
    response_text,
});
enum_layout!(DeliveryStatus { 0 since 2: Waiting { until }, 1 since 2: Accepted, 2 since 2: Failed });
enum_layout!(EventContent {
    0 since 2: Webhook,
    1 since 2: Meeting(meeting),
    2 since 2: Participant(participant),
    3 since 2: Message(sequence),
    4 since 2: File(file),
    5 since 2: Poll(poll),
    6 since 2: Question(question),
    7 since 3: Recording(recording),
    8 since 4: Stream { stream, failure },
});
