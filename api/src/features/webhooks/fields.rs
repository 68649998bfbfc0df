//! Parses webhook requests.

use std::collections::BTreeSet;
use std::time::Duration;

use plenary_directory::model::KeyId;
use plenary_directory::state::{WebhookEvent, WebhookPatch};
use url::Url;

use crate::http::fields::Fields;
use crate::settings::webhooks::ReceiverRules;

/// The default time for which events are signed with both the old and the new secret.
const DEFAULT_OVERLAP_HOURS: u64 = 24;

/// The request body of a new webhook.
pub(crate) struct NewWebhook {
    pub(crate) url: String,
    pub(crate) description: String,
    /// See [`plenary_directory::state::Webhook::events`].
    pub(crate) events: Option<BTreeSet<WebhookEvent>>,
    pub(crate) livekit_key: Option<KeyId>,
}

pub(crate) fn read_new(fields: &mut Fields<'_>, rules: &ReceiverRules) -> Option<NewWebhook> {
    fields.about("description", "A note for administrators.");
    let url = read_url(fields, rules);
    let description = fields.text("description", 0..=500).unwrap_or_default();
    let events = read_events(fields);
    fields.about("livekit_key", "The `id` of a LiveKit key. If set, events have LiveKit's format, and it signs them.");
    let livekit_key = fields.id("livekit_key", "key");
    Some(NewWebhook { url: fields.require("url", url)?, description, events, livekit_key })
}

pub(crate) fn read_patch(fields: &mut Fields<'_>, rules: &ReceiverRules) -> Option<WebhookPatch> {
    fields.about("description", "A note for administrators.");
    fields.about("is_enabled", "Whether events are sent.");
    let description = fields.removable("description", |fields| fields.text("description", 0..=500));
    Some(WebhookPatch {
        url: read_url(fields, rules),
        description: description.map(Option::unwrap_or_default),
        events: fields.removable("events", read_events),
        is_enabled: fields.boolean("is_enabled"),
    })
}

/// Reads how long the previous secret stays valid.
pub(crate) fn read_overlap(fields: &mut Fields<'_>) -> Option<Duration> {
    fields.about("overlap_hours", "Hours during which the old secret also signs events. Default: 24.");
    Some(Duration::from_hours(fields.integer("overlap_hours", 0..=24 * 30).unwrap_or(DEFAULT_OVERLAP_HOURS)))
}

/// Reads the receiver's URL, and returns its normalised form.
fn read_url(fields: &mut Fields<'_>, rules: &ReceiverRules) -> Option<String> {
    fields.about(
        "url",
        "The URL that receives the events. It must be public and use HTTPS, unless the cluster's operator allows \
         others.",
    );
    let written = fields.text("url", 1..=2000)?;
    let checked = match written.parse::<Url>() {
        Ok(url) => rules.check(&url).map(|()| url.to_string()),
        Err(_) => Err("must be an absolute URL, such as https://app.example/plenary".to_owned()),
    };
    checked.map_err(|problem| fields.add_error("url", "invalid", format!("`url` {problem}"))).ok()
}

fn read_events(fields: &mut Fields<'_>) -> Option<BTreeSet<WebhookEvent>> {
    fields.about(
        "events",
        "The events to send. Default, and `null`: all except `message.sent`. Those about tracks need `livekit_key`.",
    );
    let events = fields.choices("events", WebhookEvent::ALL)?;
    if events.is_empty() {
        fields.add_error("events", "invalid", "`events` is empty: list at least one event, or omit it for the default");
    }
    Some(events.into_iter().collect())
}
