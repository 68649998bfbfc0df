//! Builds a callback's request from the current state, so that it omits people who were erased since the meeting.

use std::error::Error;
use std::time::Duration;

use axum::http::Request;
use axum::http::header::{AUTHORIZATION, CONTENT_TYPE};
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use plenary_directory::model::{MeetingId, Participant};
use plenary_directory::state::{Callback, CallbackKind, Need, PlatformMeeting, State};
use serde_json::{Value, json};
use url::Url;

use crate::app::App;
use crate::client_address::ClientAddress;
use crate::features::integrations::Integration;
use crate::transports::bigbluebutton::join::ANONYMOUS;

/// The lifetime of the token of the analytics callback. It allows for a platform's wrong clock.
const TOKEN_LIFETIME: Duration = Duration::from_hours(1);

pub(super) async fn request(
    app: &App,
    id: MeetingId,
    callback: &Callback,
) -> Result<Request<Vec<u8>>, Box<dyn Error + Send + Sync>> {
    let state = app.directory().read_local();
    let origin = state.platform_meeting(id).ok_or("the meeting was deleted")?.clone();
    let key = signing_key(app, &state, &origin, callback.attempts).ok_or("the application has no valid secret")?;
    let sign = |algorithm, claims: Value| jsonwebtoken::encode(&Header::new(algorithm), &claims, &key);
    let mut url = Url::parse(&callback.url)?;
    app.settings.receivers.check(&url).map_err(|problem| format!("the URL {problem}"))?;
    Ok(match callback.kind {
        CallbackKind::Ended => {
            let is_recorded = state.platform_recording(id).is_some();
            url.query_pairs_mut()
                .extend_pairs([("meetingID", origin.room), ("recordingmarks", is_recorded.to_string())]);
            Request::get(url.as_str()).body(Vec::new())?
        }
        CallbackKind::RecordingReady => {
            let token = sign(Algorithm::HS256, json!({"meeting_id": origin.room, "record_id": id}))?;
            let request = Request::post(url.as_str()).header(CONTENT_TYPE, "application/x-www-form-urlencoded");
            request.body(format!("signed_parameters={token}").into())?
        }
        CallbackKind::Analytics => {
            let state = app.directory().with_meeting(state, id, Need::Everything).await?;
            let body = analytics(&state, id, &origin).ok_or("the meeting was deleted")?;
            let expiry = app.services.clock.now().after(TOKEN_LIFETIME).millis() / 1_000;
            let token = sign(Algorithm::HS512, json!({"exp": expiry}))?;
            let request = Request::post(url.as_str()).header(CONTENT_TYPE, "application/json");
            request.header(AUTHORIZATION, format!("Bearer {token}")).body(body.to_string().into())?
        }
    })
}

/// While a secret is being replaced, the platform may have either one. So the attempts take turns, newest first.
fn signing_key(app: &App, state: &State, origin: &PlatformMeeting, attempts: u32) -> Option<EncodingKey> {
    let own = state.platform_keys().filter(|key| key.tenant == origin.tenant && key.user == origin.application);
    let valid = own.filter(|key| Integration::new(app, key, ClientAddress::default()).is_ok());
    let secrets: Vec<Vec<u8>> = valid.filter_map(|key| app.signing_secrets.of_platform(key)).collect();
    secrets.iter().rev().cycle().nth(attempts as usize).and_then(|secret| EncodingKey::from_secret(secret).ok())
}

fn analytics(state: &State, id: MeetingId, origin: &PlatformMeeting) -> Option<Value> {
    let meeting = state.meeting(id)?;
    let attendees: Vec<Value> = state.participants(id).filter_map(|one| attendee(state, origin, one)).collect();
    let (start, finish) = (meeting.created_at, meeting.ended_at?);
    let data = json!({"start": start, "finish": finish, "duration": finish.millis_since(start) / 1_000, "attendees": attendees});
    Some(json!({"version": "1.0", "meeting_id": origin.room, "internal_meeting_id": id, "data": data}))
}

/// `None` unless they have attended, and the platform knows their id.
fn attendee(state: &State, origin: &PlatformMeeting, one: &Participant) -> Option<Value> {
    let user = one.user.as_ref().filter(|_| one.joined_at.is_some() && !one.is_erased)?;
    let mut attendee = json!({
        "ext_user_id": user.integration_identity().filter(|id| !id.starts_with(ANONYMOUS))?,
        "name": one.name,
        "moderator": one.assigned_role().can_moderate(),
        "duration": one.activity.connected / 1_000,
    });
    if state.shows_engagement(&origin.tenant) {
        let votes = state.polls(one.meeting).filter(|poll| !poll.content.is_anonymous && state.has_voted(poll, one.id));
        // Plenary does not store turns of speech.
        attendee["engagement"] = json!({
            "chats": one.activity.messages,
            "poll_votes": votes.count(),
            "talks": u8::from(one.activity.microphone > 0),
            "raisehand": one.activity.hands,
            "emojis": one.activity.reactions,
        });
    }
    Some(attendee)
}
