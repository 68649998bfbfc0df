//! The stored secrets that each user or API key has made. They end with the access of their maker.

use crate::format::enum_layout;
use crate::model::{InvitationId, KeyId, MeetingId, RecordingId, TenantId, UserId, WebhookId};
use crate::state::State;

/// A stored bearer secret.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Secret {
    ApiKey(KeyId),
    LiveKitKey(KeyId),
    /// An invitation to create an account.
    Invitation(InvitationId),
    Webhook(WebhookId),
    /// The link of a recording that is shared with anyone.
    Share {
        meeting: MeetingId,
        recording: RecordingId,
    },
    /// A calendar feed, by its digest.
    CalendarFeed(u128),
    /// The link to the streams of a meeting.
    WatchLink(MeetingId),
}

enum_layout!(Secret {
    0 since 4: ApiKey(id),
    1 since 4: LiveKitKey(id),
    2 since 4: Invitation(id),
    3 since 4: Webhook(id),
    4 since 4: Share { meeting, recording },
    5 since 4: CalendarFeed(digest),
    6 since 4: WatchLink(meeting),
});

/// The kind and the id of a [`Secret`], as the key of a row.
pub(crate) type SecretKey = (u32, u128);

impl Secret {
    pub(crate) fn key(self) -> SecretKey {
        match self {
            Self::ApiKey(id) => (0, id.uuid().as_u128()),
            Self::LiveKitKey(id) => (1, id.uuid().as_u128()),
            Self::Invitation(id) => (2, id.uuid().as_u128()),
            Self::Webhook(id) => (3, id.uuid().as_u128()),
            Self::Share { recording, .. } => (4, recording.uuid().as_u128()),
            Self::CalendarFeed(digest) => (5, digest),
            Self::WatchLink(meeting) => (6, meeting.uuid().as_u128()),
        }
    }
}

impl State {
    pub(crate) fn set_maker(&mut self, secret: Secret, tenant: &TenantId, maker: &UserId) {
        if self.cluster_version() < 4 {
            return;
        }
        self.remove_maker(secret);
        self.makers.insert(secret.key(), (tenant.clone(), maker.clone()));
        self.made_secrets.insert(((tenant.clone(), maker.clone()), secret.key()), secret);
    }

    /// Must be called when a secret is deleted.
    pub(crate) fn remove_maker(&mut self, secret: Secret) {
        if let Some(maker) = self.makers.remove(&secret.key()) {
            self.made_secrets.remove(&(maker, secret.key()));
        }
    }

    /// The secrets whose recorded maker is this user or key.
    pub(crate) fn recorded_secrets(&self, tenant: &TenantId, maker: &UserId) -> impl Iterator<Item = Secret> + use<'_> {
        self.made_secrets.prefixed(&(tenant.clone(), maker.clone()), None).map(|(_, secret)| *secret)
    }
}
