//! Keeps a trunk's account registered (RFC 3261 §10).
//!
//! All nodes name the same instance (RFC 5626 §4.1), so a registrar that knows instances replaces the contact of the
//! previous node. That is also why a node never unregisters: it would remove its successor.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use sipx_sip::{HeaderName, Method, Response};

use super::agent::{Context, Local};
use super::message::{self, ALLOWED, Draft};
use super::transactions::{Outcome, Owner};
use crate::trunk::{Account, Flow, Transport, Trunk};

/// The lifetime to ask for, in seconds. A dead node's contact stays this long at a registrar that knows no instances.
const EXPIRES: u64 = 120;
const LONGEST_EXPIRES: u64 = 7_200;

/// The first and the longest delay after a failure. Providers block addresses that repeat a wrong password quickly.
const RETRY: (Duration, Duration) = (Duration::from_secs(2), Duration::from_mins(5));
/// The longest delay while the server does not answer at all.
const RETRY_UNREACHABLE: Duration = Duration::from_secs(30);

/// What a URI's user may not contain (RFC 3261 §25.1).
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'+').remove(b'-').remove(b'_').remove(b'.').remove(b'*');

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RegistrationStatus {
    /// Another node has the registration.
    Elsewhere,
    Pending,
    Registered,
    /// The server has sent this status code.
    Refused(u16),
    /// The server does not respond, or accepts no connection.
    Unreachable,
}

pub(super) struct Registration {
    trunk: usize,
    call_id: String,
    tag: String,
    sequence: u32,
    expires: u64,
    /// `None` while a request is pending.
    due: Option<Instant>,
    /// The challenges answered since the last result. A server may ask again because its nonce is stale.
    challenges: u8,
    failures: u32,
    /// Counts the server's addresses that did not respond.
    skipped: usize,
    flow: Option<Flow>,
}

impl Registration {
    pub(super) fn new(trunk: usize, context: &mut Context) -> Self {
        let (call_id, tag, due) = (context.random.token(), context.random.token(), Some(context.now));
        Self {
            trunk,
            call_id,
            tag,
            sequence: 0,
            expires: EXPIRES,
            due,
            challenges: 0,
            failures: 0,
            skipped: 0,
            flow: None,
        }
    }

    pub(super) fn handle_timeout(&mut self, context: &mut Context, trunk: &Trunk) {
        if self.due.is_some_and(|due| due <= context.now) {
            self.send(context, trunk, None);
        }
    }

    /// The server may have restarted and forgotten the registration.
    pub(super) fn handle_closed(&mut self, now: Instant, flow: Flow) {
        if self.flow == Some(flow) && self.failures == 0 {
            self.due = self.due.map(|due| due.min(now + RETRY.0));
        }
    }

    /// Returns the new status, unless the request is sent again.
    pub(super) fn handle_outcome(
        &mut self,
        context: &mut Context,
        trunk: &Trunk,
        outcome: Outcome,
    ) -> Option<RegistrationStatus> {
        let Outcome::Response(response) = outcome else {
            self.skipped += 1;
            self.fail(context.now, RETRY_UNREACHABLE);
            return Some(RegistrationStatus::Unreachable);
        };
        let number = |name| message::value(&response.headers, name)?.trim().parse::<u64>().ok();
        let least =
            number(&HeaderName::MinExpires).filter(|least| (self.expires + 1..=LONGEST_EXPIRES).contains(least));
        if response.status.is_success() {
            let own = self.flow.map(|flow| context.local.host_and_port(flow.transport)).unwrap_or_default();
            let contacts = message::addresses(&response.headers, &HeaderName::Contact);
            let contact = contacts.iter().find(|one| one.uri.to_string().contains(&own));
            let granted = contact.and_then(|one| message::text(one.param("expires")?).parse().ok());
            let granted = granted.or_else(|| number(&HeaderName::Expires)).unwrap_or(self.expires);
            self.due = Some(context.now + Duration::from_secs(granted.clamp(10, self.expires) / 2));
            (self.failures, self.challenges) = (0, 0);
            return Some(RegistrationStatus::Registered);
        } else if let Some(least) = least {
            (self.expires, self.challenges) = (least, 0);
            self.send(context, trunk, None);
            return None;
        } else if message::is_challenge(&response) && self.challenges < 2 {
            self.challenges += 1;
            if self.send(context, trunk, Some(&response)).is_some() {
                return None;
            }
        }
        self.fail(context.now, if response.status.code() >= 500 { RETRY_UNREACHABLE } else { RETRY.1 });
        Some(RegistrationStatus::Refused(response.status.code()))
    }

    fn fail(&mut self, now: Instant, longest: Duration) {
        self.due = Some(now + longest.min(RETRY.0 * (1 << self.failures.min(10))));
        (self.failures, self.challenges) = (self.failures.saturating_add(1), 0);
    }

    /// Returns `None` if nothing was sent, because the server has no address yet, or the challenge is unknown.
    fn send(&mut self, context: &mut Context, trunk: &Trunk, challenge: Option<&Response>) -> Option<()> {
        let (server, account) = trunk.server.as_ref().zip(trunk.account.as_ref())?;
        let ip = trunk.server_addresses.get(self.skipped.checked_rem(trunk.server_addresses.len())?)?;
        let flow = Flow { transport: server.transport, peer: SocketAddr::new(*ip, server.port) };
        self.sequence += 1;
        let mut draft = self.draft(&context.local, account, server.transport);
        if let Some(challenge) = challenge {
            draft = draft.authorised(challenge, account, &mut context.random)?;
        }
        context.request(Owner::Registration(self.trunk), flow, &server.host, draft)?;
        (self.due, self.flow) = (None, Some(flow));
        Some(())
    }

    fn draft(&self, local: &Local, account: &Account, transport: Transport) -> Draft {
        let user = utf8_percent_encode(&account.username, ESCAPED).to_string();
        let domain =
            if account.domain.contains(':') { format!("[{}]", account.domain) } else { account.domain.clone() };
        let contact = format!("{};+sip.instance=\"<urn:uuid:{}>\"", local.contact(&user, transport), local.instance);
        let fields = vec![
            (HeaderName::From, format!("<sip:{user}@{domain}>;tag={}", self.tag)),
            (HeaderName::To, format!("<sip:{user}@{domain}>")),
            (HeaderName::CallId, self.call_id.clone()),
            (HeaderName::Contact, contact),
            (HeaderName::Expires, self.expires.to_string()),
            (HeaderName::Allow, ALLOWED.to_owned()),
            (HeaderName::UserAgent, "Plenary".to_owned()),
        ];
        Draft { method: Method::Register, uri: format!("sip:{domain}"), sequence: self.sequence, fields, sdp: None }
    }
}
