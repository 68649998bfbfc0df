//! The queue of webhook deliveries: their order and their limits.
//!
//! When space runs out, deliveries are evicted from the webhook that uses the most: accepted ones first (oldest first),
//! then failed ones, and only then pending ones. Among failed or pending deliveries, eviction picks the meeting with
//! the most, then its most frequent kind of event, then the oldest ([`crate::state::eviction`]).

use std::ops::Bound;

use sha2::{Digest, Sha256};
use uuid::{Builder, Uuid};

use super::{Delivery, DeliveryStatus, EventContent, ReplaySelection, Webhook, WebhookEvent};
use crate::model::{DeliveryId, MeetingId, TenantId, Timestamp, WebhookId};
use crate::record::measure;
use crate::state::content::ANONYMOUS;
use crate::state::eviction::{Group, Size, Writer};
use crate::state::index::Index;
use crate::state::{Applied, Rejection, State, WebhookRejection};

/// The scale factor for the limits, which are a thousand times lower in tests.
const KILOBYTE: u64 = if cfg!(test) { 1 } else { 1_000 };

/// The maximum total size of a tenant's deliveries, in bytes. A typical delivery takes half a kilobyte.
const TENANT_BYTES_MAX: u64 = 20_000 * KILOBYTE;

/// The maximum total size of the deliveries of all tenants, in bytes.
const TOTAL_BYTES_MAX: u64 = 100_000 * KILOBYTE;

/// How many accepted deliveries per webhook are retained for administrators to inspect.
const ACCEPTED_MAX: u32 = if cfg!(test) { 10 } else { 1_000 };

/// The maximum number of old deliveries that one command deletes.
const DELETE_BATCH: usize = 1_000;

/// The number of bits in a [`DeliveryId`] that distinguish events of the same log entry. The UUID's variant field
/// splits them into two halves.
const ORDINAL_BITS: u32 = 24;

/// The number and size of a webhook's stored deliveries.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct StoredDeliveries {
    pub waiting: u32,
    pub accepted: u32,
    /// The number of abandoned deliveries.
    pub failed: u32,
    /// The total size of all deliveries.
    pub bytes: u64,
}

impl StoredDeliveries {
    const fn number(&mut self, status: DeliveryStatus) -> &mut u32 {
        match status {
            DeliveryStatus::Waiting { .. } => &mut self.waiting,
            DeliveryStatus::Accepted => &mut self.accepted,
            DeliveryStatus::Failed => &mut self.failed,
        }
    }
}

/// The eviction priority; lower values are evicted first.
const fn value(status: DeliveryStatus) -> u32 {
    match status {
        DeliveryStatus::Accepted => 0,
        DeliveryStatus::Failed => 1,
        DeliveryStatus::Waiting { .. } => 2,
    }
}

impl State {
    #[must_use]
    pub fn delivery(&self, webhook: WebhookId, id: DeliveryId) -> Option<&Delivery> {
        self.deliveries.get(&(webhook, id)).map(|delivery| &**delivery)
    }

    /// A webhook's deliveries that are older than `before`, newest first.
    pub fn deliveries_before(&self, webhook: WebhookId, before: Option<DeliveryId>) -> impl Iterator<Item = &Delivery> {
        let first = (webhook, DeliveryId::from_uuid(Uuid::nil()));
        let end = before.map_or(Bound::Included((webhook, DeliveryId::from_uuid(Uuid::max()))), |before| {
            Bound::Excluded((webhook, before))
        });
        self.deliveries.range((Bound::Included(first), end)).rev().map(|(_, delivery)| &**delivery)
    }

    #[must_use]
    pub fn stored_deliveries(&self, webhook: WebhookId) -> StoredDeliveries {
        self.index.delivery_sizes.get(&webhook).copied().unwrap_or_default()
    }

    /// The webhooks with pending deliveries.
    pub fn awaited_webhooks(&self) -> impl Iterator<Item = &Webhook> {
        let first = |after: Option<WebhookId>| {
            let last = |id| (id, Timestamp::from_millis(i64::MAX), DeliveryId::from_uuid(Uuid::max()));
            let start = after.map_or(Bound::Unbounded, |id| Bound::Excluded(last(id)));
            self.index.next_deliveries.range((start, Bound::Unbounded)).next()
        };
        let next = std::iter::successors(first(None), move |(webhook, _, _)| first(Some(*webhook)));
        next.filter_map(|(webhook, _, id)| self.webhook(&self.delivery(*webhook, *id)?.tenant, *webhook))
    }

    /// The first pending delivery of each meeting for a webhook, in the order in which they can be sent.
    pub fn next_deliveries(&self, webhook: WebhookId) -> impl Iterator<Item = (Timestamp, &Delivery)> {
        let next = self.index.next_deliveries.prefixed(&webhook);
        next.filter_map(|(webhook, until, id)| Some((*until, self.delivery(*webhook, *id)?)))
    }

    /// Whether any stored delivery is older than `before`.
    #[must_use]
    pub fn has_old_deliveries(&self, before: Timestamp) -> bool {
        self.old_deliveries(before).next().is_some()
    }

    fn old_deliveries(&self, before: Timestamp) -> impl Iterator<Item = (WebhookId, DeliveryId)> {
        let of = |webhook: &Webhook| self.deliveries.prefixed(&webhook.id, None);
        let old = self.all_webhooks().flat_map(move |webhook| of(webhook).take_while(move |(_, one)| one.at < before));
        old.map(|(key, _)| *key)
    }

    pub(super) fn delete_old_deliveries(&mut self, before: Timestamp) {
        let old: Vec<(WebhookId, DeliveryId)> = self.old_deliveries(before).take(DELETE_BATCH).collect();
        for (webhook, id) in old {
            self.remove_delivery(webhook, id);
        }
    }

    pub(super) fn delete_deliveries(&mut self, webhook: WebhookId) {
        let all: Vec<DeliveryId> = self.deliveries.prefixed(&webhook, None).map(|((_, id), _)| *id).collect();
        for id in all {
            self.remove_delivery(webhook, id);
        }
    }

    /// Queues an event for an immediate attempt.
    pub(super) fn queue_event(
        &mut self,
        tenant: &TenantId,
        webhook: WebhookId,
        event: WebhookEvent,
        meeting: Option<MeetingId>,
        content: EventContent,
    ) {
        self.put_delivery(Delivery {
            id: self.new_delivery_id(webhook),
            tenant: tenant.clone(),
            webhook,
            event,
            meeting,
            content,
            at: self.now,
            queued_at: self.now,
            status: DeliveryStatus::Waiting { until: self.now },
            attempts: 0,
            refusals: 0,
            attempted_at: None,
            response_status: None,
            response_text: String::new(),
        });
        self.trim_deliveries(tenant);
    }

    pub(super) fn replay(
        &mut self,
        tenant: &TenantId,
        webhook: WebhookId,
        selection: ReplaySelection,
    ) -> Result<Applied, Rejection> {
        self.resume_webhook(tenant, webhook)?;
        let selected: Vec<Delivery> = match selection {
            ReplaySelection::One(id) => {
                vec![self.delivery(webhook, id).ok_or(WebhookRejection::DeliveryNotFound)?.clone()]
            }
            ReplaySelection::FailedSince(time) => {
                let is_selected = |one: &&Delivery| one.status == DeliveryStatus::Failed && one.at >= time;
                self.deliveries_before(webhook, None).filter(is_selected).cloned().collect()
            }
        };
        let deliveries = u32::try_from(selected.len()).unwrap_or(u32::MAX);
        for delivery in selected {
            let status = DeliveryStatus::Waiting { until: self.now };
            self.put_delivery(Delivery { status, queued_at: self.now, refusals: 0, ..delivery });
        }
        self.trim_deliveries(tenant);
        Ok(Applied::Replayed { deliveries })
    }

    /// Creates an id that sorts after all earlier ones regardless of the clock, because it starts with the log index.
    /// The hashed suffix keeps it unique if log indices are reused after recovery from a lost majority.
    fn new_delivery_id(&self, webhook: WebhookId) -> DeliveryId {
        let last = self.deliveries.prefixed(&webhook, None).next_back().map(|((_, id), _)| position(*id));
        let place = last.filter(|(revision, _)| *revision == self.revision).map_or(0, |(_, place)| place + 1);
        let seed = Sha256::new().chain_update(self.now.millis().to_be_bytes()).chain_update(webhook.uuid().as_bytes());
        let random = u64::from_be_bytes(*seed.finalize().first_chunk().expect("a digest has 32 bytes"));
        let half = ORDINAL_BITS / 2;
        let high = (self.revision << 16) | (place >> half);
        let low = ((place & ((1 << half) - 1)) << (62 - half)) | (random >> (2 + half));
        let bytes = Uuid::from_u64_pair(high, low).into_bytes();
        DeliveryId::from_uuid(Builder::from_custom_bytes(bytes).into_uuid())
    }

    /// Evicts deliveries until they are within the limits.
    pub(crate) fn trim_deliveries(&mut self, tenant: &TenantId) {
        while let Some(webhook) = self.overfull_webhook(tenant) {
            let Some((_, class, oldest)) = self.index.evictable_deliveries.prefixed(&webhook).next().copied() else {
                return;
            };
            let victim = self.index.delivery_shares.victim(&(webhook, class)).filter(|_| self.evicts_fairly());
            let id = victim.map_or(oldest, |victim| DeliveryId::from_uuid(Uuid::from_u128(victim.entry)));
            let Some(dropped) = self.remove_delivery(webhook, id) else { return };
            if dropped.status == DeliveryStatus::Accepted {
                continue;
            }
            if let Some(webhook) = self.webhook(&dropped.tenant, webhook).cloned() {
                self.put_webhook(Webhook { lost: webhook.lost + 1, ..webhook });
            }
        }
    }

    fn overfull_webhook(&self, tenant: &TenantId) -> Option<WebhookId> {
        let own = || self.webhooks(tenant).map(|one| (self.stored_deliveries(one.id), one.id));
        let has_many = |(stored, _): &(StoredDeliveries, WebhookId)| stored.accepted > ACCEPTED_MAX;
        if let Some((_, webhook)) = own().find(has_many) {
            return Some(webhook);
        }
        let largest = |all: &mut dyn Iterator<Item = (StoredDeliveries, WebhookId)>| {
            all.max_by_key(|(stored, id)| (stored.bytes, *id)).map(|(_, id)| id)
        };
        if own().map(|(stored, _)| stored.bytes).sum::<u64>() > TENANT_BYTES_MAX {
            largest(&mut own())
        } else if self.index.delivery_bytes > TOTAL_BYTES_MAX {
            largest(&mut self.index.delivery_sizes.iter().map(|(id, stored)| (*stored, *id)))
        } else {
            None
        }
    }

    pub(crate) fn put_delivery(&mut self, delivery: Delivery) {
        let key = (delivery.webhook, delivery.id);
        let old = self.deliveries.get(&key).cloned();
        self.index.change_delivery(old.as_deref(), Some(&delivery));
        self.deliveries.insert(key, delivery.into());
    }

    fn remove_delivery(&mut self, webhook: WebhookId, id: DeliveryId) -> Option<Delivery> {
        let delivery = self.deliveries.remove(&(webhook, id))?;
        self.index.change_delivery(Some(&delivery), None);
        Some(Delivery::clone(&delivery))
    }

    pub(super) fn correct_deliveries(&mut self, to: Timestamp) {
        let corrected = |one: &Delivery| Delivery {
            at: one.at.min(to),
            queued_at: one.queued_at.min(to),
            attempted_at: one.attempted_at.map(|at| at.min(to)),
            status: match one.status {
                DeliveryStatus::Waiting { until } => DeliveryStatus::Waiting { until: until.min(to) },
                done @ (DeliveryStatus::Accepted | DeliveryStatus::Failed) => done,
            },
            ..one.clone()
        };
        let late = self.deliveries.values().map(|one| (one, corrected(one))).filter(|(one, new)| ***one != *new);
        for delivery in late.map(|(_, new)| new).collect::<Vec<Delivery>>() {
            self.put_delivery(delivery);
        }
    }

    /// Checks that the deliveries are within their limits and belong to existing webhooks.
    pub(crate) fn check_deliveries(&self) -> Result<(), String> {
        let is_bounded = |webhook: &Webhook| self.overfull_webhook(&webhook.tenant).is_none();
        if !self.all_webhooks().all(is_bounded) {
            return Err("broken invariant: the events of webhooks are within their limits".to_owned());
        }
        let orphan = self.deliveries.values().find(|one| self.webhook(&one.tenant, one.webhook).is_none());
        orphan.map_or(Ok(()), |one| Err(format!("broken invariant: {} belongs to a webhook", one.id)))
    }

    /// Whether an event reports content from an erased person, or deleted content that may have been theirs.
    pub(crate) fn reports_erased(&self, delivery: &Delivery) -> bool {
        // Cluster version 2 does not erase the stored responses.
        let Some(meeting) = delivery.meeting.filter(|_| self.cluster_version() >= 3) else { return false };
        if self.archive(meeting).is_some() {
            // The content is not at hand, so any erasure since the event counts.
            return self.forgot_at > position(delivery.id).0;
        }
        if let EventContent::Participant(one) = &delivery.content {
            return one.name == ANONYMOUS && self.is_erased(meeting, one.id);
        }
        delivery.content.kind().is_some_and(|kind| (kind.declaration().erasure.is_reported)(self, meeting, delivery))
    }
}

/// The log index of the entry that caused an event, and the event's position within that entry.
pub(super) fn position(id: DeliveryId) -> (u64, u64) {
    let ((high, low), half) = (id.uuid().as_u64_pair(), ORDINAL_BITS / 2);
    let mask = (1 << half) - 1;
    // The UUID's version and variant lie between these fields (RFC 9562 §5.8).
    (high >> 16, ((high & mask) << half) | ((low >> (62 - half)) & mask))
}

impl Index {
    /// Updates the index entries of a delivery.
    pub(crate) fn change_delivery(&mut self, old: Option<&Delivery>, new: Option<&Delivery>) {
        let Some((webhook, meeting)) = old.or(new).map(|one| (one.webhook, one.meeting)) else { return };
        let first = |index: &Self| {
            let mut waiting = index.waiting_deliveries.prefixed(&(webhook, meeting), None);
            waiting.next().map(|((_, _, id), until)| (webhook, *until, *id))
        };
        let first_before = first(self);
        if let Some(old) = old {
            self.waiting_deliveries.remove(&(webhook, meeting, old.id));
            self.evictable_deliveries.remove(&(webhook, value(old.status), old.id));
            self.count_delivery(old, false);
        }
        if let Some(new) = new {
            if let DeliveryStatus::Waiting { until } = new.status {
                self.waiting_deliveries.insert((webhook, meeting, new.id), until);
            }
            self.evictable_deliveries.insert((webhook, value(new.status), new.id));
            self.count_delivery(new, true);
        }
        let first_now = first(self);
        if first_before != first_now {
            first_before.iter().for_each(|first| self.next_deliveries.remove(first));
            first_now.into_iter().for_each(|first| self.next_deliveries.insert(first));
        }
    }

    fn count_delivery(&mut self, delivery: &Delivery, is_stored: bool) {
        if delivery.status != DeliveryStatus::Accepted {
            let meeting = delivery.meeting.map_or(0, |meeting| meeting.uuid().as_u128());
            let writer = Writer { id: meeting ^ ((delivery.event as u128) << 120), group: Group::Meeting(meeting) };
            let (list, entry) = ((delivery.webhook, value(delivery.status)), delivery.id.uuid().as_u128());
            self.delivery_shares.set(&list, writer, entry, is_stored.then_some(Size::ONE));
        }
        let bytes = measure(delivery).0 as u64;
        let mut stored = self.delivery_sizes.get(&delivery.webhook).copied().unwrap_or_default();
        let number = stored.number(delivery.status);
        if is_stored {
            *number += 1;
            stored.bytes += bytes;
            self.delivery_bytes += bytes;
        } else {
            *number -= 1;
            stored.bytes -= bytes;
            self.delivery_bytes -= bytes;
        }
        if stored == StoredDeliveries::default() {
            self.delivery_sizes.remove(&delivery.webhook);
        } else {
            self.delivery_sizes.insert(delivery.webhook, stored);
        }
    }
}
