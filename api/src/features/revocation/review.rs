//! Lists the secrets whose maker is unknown, so that an administrator can review them.

use plenary_directory::model::{ShareAudience, TenantId, Timestamp};
use plenary_directory::state::{Secret, State};
use schemars::JsonSchema;
use serde::Serialize;

use crate::app::App;
use crate::http::caller::Admin;
use crate::http::problem::Problem;
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;

/// A valid secret that can't be traced to a person with access.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct UnattributedSecret {
    kind: SecretKind,
    /// The name of a key, the invited address, the URL of a webhook, or the name of a recorded meeting. May be empty.
    name: String,
    /// For a share, the start of the recording.
    created_at: Timestamp,
    /// `DELETE` this path to revoke the secret.
    path: String,
}

#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum SecretKind {
    ApiKey,
    LivekitKey,
    Invitation,
    Webhook,
    RecordingShare,
}

/// `GET /api/secrets/unattributed`.
pub(super) async fn list(
    app: App,
    Admin(admin): Admin,
    consistency: Consistency,
) -> Result<ApiResponse<Vec<UnattributedSecret>>, Problem> {
    let (state, tenant, now) = (consistency.state(&app).await?, admin.tenant.clone(), app.services.clock.now());
    Ok(app.background.run(move || ApiResponse::new(state.revision(), unattributed(&state, &tenant, now))).await?)
}

fn unattributed(state: &State, tenant: &TenantId, now: Timestamp) -> Vec<UnattributedSecret> {
    let mut found = Vec::new();
    let mut check = |secret, kind, name: &str, created_at, path| {
        if state.person_behind(tenant, secret).is_none() {
            found.push(UnattributedSecret { kind, name: name.to_owned(), created_at, path });
        }
    };
    // Only `plenary dev` makes an application's key without a creator.
    let keys = state.keys(tenant).filter(|key| key.created_by.is_some() || key.user.integration_name().is_none());
    for key in keys.filter(|key| key.expires_at.is_none_or(|end| end > now)) {
        check(Secret::ApiKey(key.id), SecretKind::ApiKey, &key.name, key.created_at, format!("/api/keys/{}", key.id));
    }
    for key in state.livekit_keys().filter(|key| key.tenant == *tenant) {
        let path = format!("/api/livekit/keys/{}", key.id);
        check(Secret::LiveKitKey(key.id), SecretKind::LivekitKey, &key.name, key.created_at, path);
    }
    for one in state.webhooks(tenant).filter(|one| one.disabled.is_none()) {
        let path = format!("/api/webhooks/{}", one.id);
        check(Secret::Webhook(one.id), SecretKind::Webhook, &one.url, one.created_at, path);
    }
    for (one, _) in state.recordings_shared_with(tenant, now).filter(|(_, one)| one.audience == ShareAudience::Anyone) {
        let (meeting, recording) = (one.meeting, one.id);
        let name = state.listed_meeting(meeting).map(|meeting| meeting.name.clone()).unwrap_or_default();
        let path = format!("/api/meeting/{meeting}/recordings/{recording}/share");
        check(Secret::Share { meeting, recording }, SecretKind::RecordingShare, &name, one.started_at, path);
    }
    for one in state.invitations(tenant).filter(|one| one.expires_at > now) {
        let (name, path) = (one.email.as_deref().unwrap_or_default(), format!("/api/auth/invitations/{}", one.id));
        check(Secret::Invitation(one.id), SecretKind::Invitation, name, one.created_at, path);
    }
    found
}
