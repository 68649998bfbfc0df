//! The JSON representation of what was revoked.

use std::collections::BTreeSet;

use plenary_directory::model::{MeetingId, RecordingId, TenantId, UserId};
use plenary_directory::state::{DisabledBy, Secret, State};
use schemars::JsonSchema;
use serde::Serialize;

use crate::features::accounts::view::{ApiKeyView, InvitationView};
use crate::features::livekit;
use crate::features::webhooks::view::WebhookView;

/// The credentials and webhooks that were revoked or disabled together with a user.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub(crate) struct Revocations {
    /// Webhooks that the user created.
    disabled_webhooks: Vec<WebhookView>,
    /// API keys that the user created, or that acted as the user.
    revoked_keys: Vec<ApiKeyView>,
    /// LiveKit keys that the user created. Absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    revoked_livekit_keys: Vec<livekit::KeyView>,
    /// Invitations that the user created.
    revoked_invitations: Vec<InvitationView>,
    /// Recordings that the user had shared with anyone who has the link. Absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    withdrawn_shares: Vec<WithdrawnShare>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct WithdrawnShare {
    meeting_id: MeetingId,
    recording_id: RecordingId,
}

impl Revocations {
    /// Compares the states before and after a user's access has ended.
    pub(crate) fn between(before: &State, after: &State, tenant: &TenantId, user: &UserId) -> Self {
        Self::of_all(before, after, tenant, [user])
    }

    /// Like [`Self::between`], for all ids of one person.
    pub(crate) fn of_all<'u>(
        before: &State,
        after: &State,
        tenant: &TenantId,
        ids: impl IntoIterator<Item = &'u UserId>,
    ) -> Self {
        let (mut all, mut secrets) = (Self::default(), BTreeSet::new());
        for user in ids {
            secrets.extend(before.issued_by(tenant, user, &[]));
            secrets.extend(before.keys_of(tenant, user).map(|key| Secret::ApiKey(key.id)));
        }
        for secret in secrets {
            match secret {
                Secret::ApiKey(id) => all.revoked_keys.extend(before.key(id).xor(after.key(id)).map(ApiKeyView::new)),
                Secret::LiveKitKey(id) => {
                    let revoked = before.livekit_key(id).xor(after.livekit_key(id));
                    all.revoked_livekit_keys.extend(revoked.map(livekit::KeyView::new));
                }
                Secret::Invitation(id) => {
                    let revoked = before.invitation(id).xor(after.invitation(id));
                    all.revoked_invitations.extend(revoked.map(InvitationView::new));
                }
                Secret::Webhook(id) => {
                    let was_enabled = before.webhook(tenant, id).is_some_and(|one| one.disabled.is_none());
                    let disabled = after
                        .webhook(tenant, id)
                        .filter(|one| was_enabled && one.disabled == Some(DisabledBy::AccountRemoval));
                    all.disabled_webhooks.extend(disabled.map(|one| WebhookView::new(after, one)));
                }
                Secret::Share { meeting, recording } if after.recording_share(meeting, recording).is_none() => {
                    all.withdrawn_shares.push(WithdrawnShare { meeting_id: meeting, recording_id: recording });
                }
                Secret::Share { .. } | Secret::CalendarFeed(_) | Secret::WatchLink(_) => {}
            }
        }
        all
    }
}
