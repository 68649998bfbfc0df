//! Sends one event to its receiver. The receiver's address is checked on every connection, since a host name can
//! resolve differently each time.

use std::net::{IpAddr, SocketAddr};
use std::sync::OnceLock;
use std::time::Duration;

use aws_lc_rs::hmac::{HMAC_SHA256, Key, sign};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use chrono::DateTime;
use plenary_api::LiveKitEvent;
use plenary_api::auth::SigningSecrets;
use plenary_api::settings::ReceiverRules;
use plenary_directory::model::{DeliveryId, Timestamp};
use plenary_directory::state::{RESPONSE_TEXT_MAX, Webhook};
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use reqwest::header::{AUTHORIZATION, CONTENT_TYPE, RETRY_AFTER};
use reqwest::redirect::Policy;
use reqwest::{Client, Response, Url};

/// The timeout of a request, including its response.
const TIMEOUT: Duration = Duration::from_secs(15);

/// The names of the headers (Standard Webhooks, "Webhook headers").
pub(super) const ID: &str = "webhook-id";
pub(super) const TIMESTAMP: &str = "webhook-timestamp";
pub(super) const SIGNATURE: &str = "webhook-signature";

/// An event that is ready to be sent.
#[derive(Debug)]
pub(super) struct Request {
    url: String,
    id: DeliveryId,
    signature: String,
    sent_at: Timestamp,
    body: String,
    /// The token of an event in LiveKit's format.
    authorization: Option<String>,
}

impl Request {
    pub(super) fn new(
        webhook: &Webhook,
        secrets: &SigningSecrets,
        id: DeliveryId,
        body: String,
        sent_at: Timestamp,
    ) -> Self {
        let valid = webhook.secrets.iter().filter(|secret| secret.is_valid(sent_at));
        let keys = valid.filter_map(|secret| secrets.of_webhook(webhook.id, secret));
        let signatures: Vec<String> = keys.map(|key| signature(&key, id, sent_at, &body)).collect();
        Self { url: webhook.url.clone(), id, signature: signatures.join(" "), sent_at, body, authorization: None }
    }

    pub(super) fn for_livekit(
        webhook: &Webhook,
        secrets: &SigningSecrets,
        id: DeliveryId,
        event: LiveKitEvent,
        sent_at: Timestamp,
    ) -> Self {
        Self { authorization: Some(event.authorization), ..Self::new(webhook, secrets, id, event.body, sent_at) }
    }
}

/// Signs an event (Standard Webhooks, "Signature scheme").
fn signature(key: &[u8], id: DeliveryId, sent_at: Timestamp, body: &str) -> String {
    let content = format!("{id}.{}.{body}", seconds(sent_at));
    let tag = sign(&Key::new(HMAC_SHA256, key), content.as_bytes());
    format!("v1,{}", STANDARD.encode(tag))
}

fn seconds(time: Timestamp) -> i64 {
    time.millis().div_euclid(1000)
}

/// The result of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Outcome {
    Response {
        status: u16,
        /// The delay that the receiver asks for.
        retry_after: Option<Duration>,
        /// The beginning of the body.
        text: String,
    },
    /// There was no response, for this reason.
    Unreachable(String),
}

/// Sends requests to receivers.
pub(crate) struct Receivers {
    rules: ReceiverRules,
    /// Created on first use: most clusters send no events, and creation fails on a machine without root certificates.
    client: OnceLock<Client>,
}

impl Receivers {
    pub(crate) const fn new(rules: ReceiverRules) -> Self {
        Self { rules, client: OnceLock::new() }
    }

    pub(super) async fn send(&self, request: Request) -> Outcome {
        self.try_send(request).await.unwrap_or_else(|fault| Outcome::Unreachable(format!("{fault:#}")))
    }

    async fn try_send(&self, request: Request) -> anyhow::Result<Outcome> {
        let url: Url = request.url.parse()?;
        let sent = self.client_for(&url)?.post(url).header(ID, request.id.to_string());
        let sent = match request.authorization {
            Some(token) => sent.header(CONTENT_TYPE, LiveKitEvent::CONTENT_TYPE).header(AUTHORIZATION, token),
            None => sent.header(CONTENT_TYPE, "application/json"),
        };
        let sent = sent.header(TIMESTAMP, seconds(request.sent_at)).header(SIGNATURE, request.signature);
        // Remove the URL from errors, since it can contain a password.
        let response = sent.body(request.body).send().await.map_err(reqwest::Error::without_url)?;
        let status = response.status().as_u16();
        let retry_after = retry_after(&response, request.sent_at);
        Ok(Outcome::Response { status, retry_after, text: beginning(response).await })
    }

    pub(crate) fn client_for(&self, url: &Url) -> anyhow::Result<&Client> {
        // An IP address in the URL bypasses the resolver, so check it here.
        self.rules.check(url).map_err(|problem| anyhow::anyhow!("the URL {problem}"))?;
        if let Some(client) = self.client.get() {
            return Ok(client);
        }
        let client = crate::tls_client::http()
            .dns_resolver(AllowedAddresses(self.rules.clone()))
            // Never use a proxy, since it would bypass the address check.
            .no_proxy()
            .redirect(Policy::none())
            .timeout(TIMEOUT)
            .user_agent(concat!("Plenary/", env!("CARGO_PKG_VERSION")))
            .build()?;
        Ok(self.client.get_or_init(|| client))
    }
}

/// Reads `Retry-After` (RFC 9110 §10.2.3).
fn retry_after(response: &Response, now: Timestamp) -> Option<Duration> {
    let text = response.headers().get(RETRY_AFTER)?.to_str().ok()?.trim();
    let from_date = || {
        let date = DateTime::parse_from_rfc2822(text).ok()?;
        Some(Duration::from_millis(Timestamp::from_millis(date.timestamp_millis()).millis_since(now)))
    };
    text.parse().ok().map(Duration::from_secs).or_else(from_date)
}

/// Reads the beginning of a response body. Errors while reading are ignored.
async fn beginning(mut response: Response) -> String {
    // A UTF-8 character takes up to four bytes.
    let (mut bytes, most) = (Vec::new(), 4 * RESPONSE_TEXT_MAX);
    while bytes.len() < most
        && let Ok(Some(part)) = response.chunk().await
    {
        bytes.extend_from_slice(&part[..part.len().min(most)]);
    }
    String::from_utf8_lossy(&bytes).chars().take(RESPONSE_TEXT_MAX).collect()
}

/// Resolves host names, and returns only the addresses that events may be sent to.
struct AllowedAddresses(ReceiverRules);

impl Resolve for AllowedAddresses {
    fn resolve(&self, name: Name) -> Resolving {
        let rules = self.0.clone();
        Box::pin(async move {
            let found: Vec<SocketAddr> = tokio::net::lookup_host((name.as_str(), 0)).await?.collect();
            let (allowed, refused): (Vec<SocketAddr>, Vec<SocketAddr>) =
                found.into_iter().partition(|address| rules.allow(address.ip()));
            match refused.first() {
                Some(refused) if allowed.is_empty() => Err(not_allowed(refused.ip()).into()),
                Some(_) | None => Ok(Box::new(allowed.into_iter()) as Addrs),
            }
        })
    }
}

fn not_allowed(address: IpAddr) -> String {
    format!("{address} is in a network that is not public, and `webhooks.private_networks` does not allow it")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn signatures_are_those_of_the_specification() {
        // From the tests of the Standard Webhooks libraries, with a key of Plenary's length.
        let key = [7; 32];
        let id = DeliveryId::from_uuid(uuid::Uuid::from_u128(1));
        let (sent_at, body) = (Timestamp::from_millis(1_649_367_553_999), r#"{"type":"webhook.test"}"#);
        let webhook = standardwebhooks::Webhook::from_bytes(key.to_vec()).expect("a key");
        let expected = webhook.sign(&id.to_string(), 1_649_367_553, body.as_bytes()).expect("a signature");
        assert_eq!(signature(&key, id, sent_at, body), expected);
    }
}
