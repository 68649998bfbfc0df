//! Indexes: data derived from the records, so that no command has to search the whole state.
//!
//! They are never stored or sent. Loading the records rebuilds them, and [`super::invariant`] compares them with the
//! records.

pub(crate) mod lookup;
pub(crate) mod nodes;
mod participants;
mod references;

use std::sync::Arc;

use lookup::{Lookup, terms_of_mail};
use nodes::NodeIndex;
use references::References;
use sha2::{Digest as _, Sha256};

use super::State;
use super::archives::lists::Lists;
use super::archives::packs::is_pack;
use super::archives::segments::is_archive_file;
use super::content::{Coverage, declarations};
use super::eviction::{EvictionIndex, List};
use super::features::analytics::engagement::DepartedTotals;
use super::features::audit::AuditChain;
use super::features::chat::ChatSize;
use super::features::placement::Reservations;
use super::features::webhooks::{StoredDeliveries, WebhookEvent};
use super::features::whiteboards::WhiteboardSize;
use super::objects::{ContentOf, StorageUse};
use super::records::meetings::needs_home;
use super::records::participants::is_visible;
use super::tables::{Merge, Set, Table};
use crate::model::{
    Account, DeliveryId, ElementId, FileId, InvitationId, Mail, MailId, MailKind, MailStatus, Meeting, MeetingId,
    MeetingStatus, MessageId, NodeId, Participant, ParticipantId, ParticipantStatus, Person, PollId, RecordingId, Room,
    RoomId, SubjectId, Tally, TenantId, Timestamp, UserId, WebhookId, WhiteboardId,
};
use crate::state::features::accounts::maker_rights::is_assigned_host;

/// The derived tables. Empty values are omitted, so that equal records produce equal indexes.
#[derive(Debug, Clone, PartialEq, Default)]
pub(crate) struct Index {
    /// Meetings and participants by the people that they refer to.
    pub(crate) references: References,
    /// Archived meetings by person, tenant and status.
    pub(crate) archived: Lists,
    /// Set in a view of one archived meeting: the state that it was made from.
    pub(crate) whole: Option<Arc<State>>,
    /// Accounts by lower-case email address. Stored keys always have a tenant; `None` is only used as a range bound.
    pub(crate) accounts: Table<(String, Option<TenantId>), UserId>,
    /// Users by email address, which may also be their user id.
    pub(crate) addresses: Set<(AddressDigest, UserId)>,
    /// The number and total size of stored chat messages by meeting.
    pub(crate) messages: Table<MeetingId, ChatSize>,
    /// Chat messages by their id, with the log index of their entry.
    pub(crate) message_ids: Set<(MeetingId, MessageId, u64)>,
    /// Messages that were changed or reacted to, as (meeting, log index of the last change, log index of the message).
    pub(crate) chat_changes: Set<(MeetingId, u64, u64)>,
    /// The number of private messages that each participant can read.
    pub(crate) private_messages: Table<(MeetingId, ParticipantId), u32>,
    /// The number of public messages in each breakout room.
    pub(crate) room_messages: Table<(MeetingId, RoomId), u32>,
    /// Meetings with open breakout rooms, by closing time.
    pub(crate) closing_breakouts: Set<(Timestamp, MeetingId)>,
    /// The totals of the stored votes for a poll.
    pub(crate) tallies: Table<PollId, Tally>,
    /// The number of votes for a question.
    pub(crate) question_votes: super::features::questions::VoteCounts,
    /// The storage used by a meeting's chat files and whiteboard images.
    pub(crate) storage: Table<MeetingId, StorageUse>,
    /// The storage used by a meeting's recordings.
    pub(crate) recorded_storage: Table<MeetingId, StorageUse>,
    /// The total size of each tenant's objects in bytes; never 0.
    pub(crate) tenant_storage: Table<TenantId, u64>,
    /// Files that were not sent yet, by the time of their upload.
    pub(crate) unsent_files: Set<(Timestamp, MeetingId, FileId)>,
    pub(crate) whiteboard_sizes: Table<WhiteboardId, WhiteboardSize>,
    /// The elements of whiteboards, by the log index of their latest change.
    pub(crate) drawn: Set<(WhiteboardId, u64, ElementId)>,
    /// Recordings that have not ended.
    pub(crate) running_recordings: Set<(MeetingId, RecordingId)>,
    /// Ended recordings that need processing for playback.
    pub(crate) recordings_to_process: Set<(RecordingId, MeetingId)>,
    /// Playable recordings that need a composite.
    pub(crate) recordings_to_compose: Set<(RecordingId, MeetingId)>,
    /// Those of them that somebody has asked for.
    pub(crate) requested_composites: Set<(RecordingId, MeetingId)>,
    /// Those of them that are assigned to a node.
    pub(crate) assigned_composites: Set<(RecordingId, MeetingId)>,
    /// Playable recordings whose composite was given up.
    pub(crate) failed_composites: Set<(RecordingId, MeetingId)>,
    /// Finished recordings whose parts are not joined yet.
    pub(crate) recordings_to_join: Set<(RecordingId, MeetingId)>,
    /// Playable recordings with missing parts.
    pub(crate) incomplete_recordings: Set<(RecordingId, MeetingId)>,
    /// Recordings by deletion time.
    pub(crate) expiring_recordings: Set<(Timestamp, MeetingId, RecordingId)>,
    /// Recordings under a legal hold.
    pub(crate) holds: Table<(MeetingId, RecordingId), Coverage>,
    /// The evictable entries in each meeting's lists, grouped by writer.
    pub(crate) shares: EvictionIndex<(MeetingId, List)>,
    /// The number of captions by meeting.
    pub(crate) captions: Table<MeetingId, usize>,
    /// Participants who share a screen.
    pub(crate) sharing: Set<(MeetingId, ParticipantId)>,
    /// Participants who send audio from a microphone or a screen.
    pub(crate) audible: Set<(MeetingId, ParticipantId)>,
    /// Attendees whom a host has individually allowed to unmute.
    pub(crate) may_unmute: Set<(MeetingId, ParticipantId)>,
    /// Sessions by the node that serves them.
    pub(crate) sessions: Set<(NodeId, MeetingId, ParticipantId)>,
    /// The number of sessions by node.
    pub(crate) nodes: NodeIndex,
    /// Waiting clients by the node that they are connected to.
    pub(crate) waiting_clients: Set<(NodeId, MeetingId, ParticipantId)>,
    /// The waiting clients that need a host to admit them.
    pub(crate) waiting_room: Set<(MeetingId, ParticipantId)>,
    /// Participants without a user id who wait until a host admits them, whether or not their client is connected.
    pub(crate) waiting_guests: Set<(MeetingId, ParticipantId)>,
    /// Removed participants who are blocked from rejoining.
    pub(crate) blocked: Set<(MeetingId, ParticipantId)>,
    /// The number of sessions by meeting and node.
    pub(crate) connected: Table<MeetingId, participants::SessionCounts>,
    /// The participants who are visible in their meeting. This avoids scanning the records of everyone who ever
    /// attended a recurring meeting.
    pub(crate) visible: Table<(MeetingId, ParticipantId), Arc<Participant>>,
    /// The activity totals of participants who are no longer connected.
    pub(crate) departed: Table<MeetingId, DepartedTotals>,
    /// Participants with a raised hand, by the time when they raised it.
    pub(crate) hands: Set<(MeetingId, Timestamp, ParticipantId)>,
    /// Participants who have lost their session, by the time of the loss.
    pub(crate) disconnected: Set<(Timestamp, MeetingId, ParticipantId)>,
    /// Participants who have joined but not connected, by the time of their join.
    pub(crate) awaited: Set<(Timestamp, MeetingId, ParticipantId)>,
    /// The sequence numbers of the entries in each audit chain. Entries from cluster version 1 are not included.
    pub(crate) audit: Set<(AuditChain, u64)>,
    /// The audit entries of each chain, grouped by writer for eviction.
    pub(crate) audit_shares: EvictionIndex<AuditChain>,
    /// Acting hosts, by the time of their appointment.
    pub(crate) successions: Set<(Timestamp, MeetingId, ParticipantId)>,
    /// Spotlighted participants, by the start of their spotlight.
    pub(crate) spotlights: Set<(MeetingId, Timestamp, ParticipantId)>,
    /// The user that each audit subject belongs to.
    pub(crate) subjects: Table<SubjectId, (TenantId, UserId)>,
    /// Requests with an `Idempotency-Key`, by the log index of their entry.
    pub(crate) requests: Set<(u64, u128)>,
    /// Rooms of live meetings by their home node; `None` if no node is up.
    pub(crate) homes: Set<(Option<NodeId>, RoomId)>,
    /// The people who are expected on each node.
    pub(crate) reservations: Reservations,
    /// Queued emails, by the time of the next attempt.
    pub(crate) mails: Set<(Timestamp, MailId)>,
    /// The queued emails that are reminders or password resets.
    pub(crate) reminders: Set<(Timestamp, MailId)>,
    /// A secondary index of emails, API keys, invitations and waiting room messages.
    pub(crate) lookup: Lookup,
    /// The pending deliveries of each webhook and meeting, with the earliest time for the next attempt.
    pub(crate) waiting_deliveries: Table<(WebhookId, Option<MeetingId>, DeliveryId), Timestamp>,
    /// The first pending delivery of each webhook and meeting. Later deliveries of that meeting wait for it.
    pub(crate) next_deliveries: Set<(WebhookId, Timestamp, DeliveryId)>,
    /// Deliveries in eviction order.
    pub(crate) evictable_deliveries: Set<(WebhookId, u32, DeliveryId)>,
    /// The pending and failed deliveries, by meeting and kind.
    pub(crate) delivery_shares: EvictionIndex<(WebhookId, u32)>,
    pub(crate) delivery_sizes: Table<WebhookId, StoredDeliveries>,
    /// The total size of all deliveries.
    pub(crate) delivery_bytes: u64,
    /// Invitations to create an account, by expiry time.
    pub(crate) expiring_invitations: Set<(Timestamp, InvitationId)>,
    /// The audit subjects of erased people, by the log index of the erasure.
    pub(crate) forgotten: Set<(u64, SubjectId)>,
}

impl Index {
    /// Combines the entries that are derived from a meeting's own records, which move into its archive.
    pub(crate) fn merge_records(&mut self, other: &Self, merge: Merge) {
        macro_rules! merge {
            ($($index:ident),+) => { $(self.$index.merge(&other.$index, merge);)+ };
        }
        merge!(references, closing_breakouts, storage, recorded_storage, shares);
        merge!(may_unmute, blocked, departed, hands, successions, spotlights);
    }

    pub(crate) fn add_person(&mut self, person: &Person) {
        addresses(person).for_each(|address| self.addresses.insert(address));
    }

    pub(crate) fn remove_person(&mut self, person: &Person) {
        addresses(person).for_each(|address| self.addresses.remove(&address));
    }

    pub(crate) fn add_account(&mut self, account: &Account) {
        let key = (account.email.to_lowercase(), Some(account.tenant.clone()));
        self.accounts.insert(key, account.id.clone());
    }

    pub(crate) fn remove_account(&mut self, account: &Account) {
        self.accounts.remove(&(account.email.to_lowercase(), Some(account.tenant.clone())));
    }

    /// Updates the index entries of an email.
    pub(crate) fn change_mail(&mut self, old: Option<&Mail>, new: Option<&Mail>) {
        let Some(id) = old.or(new).map(|mail| mail.id) else { return };
        self.lookup.change(id.uuid(), old.into_iter().flat_map(terms_of_mail), new.into_iter().flat_map(terms_of_mail));
        if let Some(Mail { status: MailStatus::Waiting { until }, .. }) = old {
            self.mails.remove(&(*until, id));
            self.reminders.remove(&(*until, id));
        }
        if let Some(Mail { status: MailStatus::Waiting { until }, kind, .. }) = new {
            self.mails.insert((*until, id));
            if let MailKind::Reminder { .. }
            | MailKind::PasswordReset { .. }
            | MailKind::Confirmation { .. }
            | MailKind::AddressConfirmation { .. } = kind
            {
                self.reminders.insert((*until, id));
            }
        }
    }

    fn add_room(&mut self, room: &Room, live: bool) {
        if live {
            self.homes.insert((room.home, room.id));
        }
    }
}

impl State {
    /// Inserts or replaces a participant record.
    pub(crate) fn put_participant(&mut self, mut participant: Participant) {
        participant.revision = self.revision;
        if participant.status != ParticipantStatus::Removed {
            participant.revoked.clear();
        }
        if !is_visible(&participant) {
            (participant.room, participant.asked_for_help_at) = (None, None);
        }
        // Cluster version 1 does not record which sources a host has muted.
        let is_awaited = self.cluster_version() >= 2 && is_awaited(&participant);
        participant.awaited_since = is_awaited.then(|| participant.awaited_since.unwrap_or(self.now));
        let key = (participant.meeting, participant.id);
        let old = self.participants.get(&key).map(|old| &**old);
        self.totals.participants += u64::from(old.is_none());
        let (room_before, room) = (old.and_then(|old| old.room), participant.room);
        let session = old.and_then(|old| old.session.as_ref());
        participant.activity = participant.activity.until(self.now, session);
        let shared = self.is_screen_shared(participant.meeting);
        let waited = self.index.waiting_room.contains(&key);
        let (was_blocked, is_blocked) = (old.is_some_and(|old| self.is_blocked(old)), self.is_blocked(&participant));
        if let Some(meeting) = self.meetings.get(&key.0) {
            self.index.references.change_participant(&meeting.tenant, old, Some(&participant));
        }
        let former_host =
            old.filter(|old| is_assigned_host(old) && !is_assigned_host(&participant)).cloned().map(Box::new);
        let participant = Arc::new(participant);
        self.index.change_participant(old, Some(&participant));
        if let Some(old) = self.participants.insert(key, participant).filter(|_| self.may_announce()) {
            self.announce(&old);
        }
        if let Some(old) = former_host {
            self.review_secrets_of_host(&old);
        }
        self.record_visit(key, room_before, room);
        self.update_sharing_time(key.0, shared);
        // Version 1 has no list of blocked people.
        let is_blocking_changed = was_blocked != is_blocked && self.cluster_version() >= 2;
        let waits = self.index.waiting_room.contains(&key);
        if waited != waits || is_blocking_changed {
            self.waiting_changed(key.0);
        }
        if waits && !waited {
            self.notify_of_participant(WebhookEvent::ParticipantWaiting, key.0, key.1);
        }
    }

    pub(crate) fn remove_participant(&mut self, meeting: MeetingId, id: ParticipantId) {
        if let Some(participant) = self.participants.remove(&(meeting, id)) {
            declarations().rev().for_each(|kind| (kind.erasure.record)(self, &participant));
            let waited = self.index.waiting_room.contains(&(meeting, id));
            let was_blocked = self.is_blocked(&participant) && self.cluster_version() >= 2;
            self.index.change_participant(Some(&participant), None);
            if let Some(meeting) = self.meetings.get(&meeting) {
                self.index.references.change_participant(&meeting.tenant, Some(&participant), None);
            }
            if is_assigned_host(&participant) {
                self.review_secrets_of_host(&participant);
            }
            if waited || was_blocked {
                self.waiting_changed(meeting);
            }
        }
    }

    /// Inserts or replaces a room. `live` is whether its meeting is live and not dormant.
    pub(crate) fn put_room(&mut self, room: Room, live: bool) {
        if let Some(old) = self.rooms.get(&room.id) {
            self.index.homes.remove(&(old.home, old.id));
        }
        self.index.add_room(&room, live);
        self.rooms.insert(room.id, room);
    }

    /// Adds the eviction indexes of the audit trail and of meetings to a rebuilt index.
    pub(crate) fn with_rebuilt_shares(&self, mut index: Index) -> Index {
        let mut shares = EvictionIndex::default();
        self.meetings.keys().flat_map(|meeting| self.shares_of(&index, *meeting)).for_each(|share| shares.add(share));
        self.audit.values().for_each(|entry| index.share_audit_entry(entry, true));
        Index { shares, ..index }
    }

    /// Computes the indexes from the records, except for the references and the eviction indexes.
    pub(crate) fn rebuilt_index(&self, references: References) -> Index {
        let nodes = NodeIndex::without_participants(self);
        let mut index = Index { references, nodes, archived: self.rebuilt_archive_lists(), ..Index::default() };
        for participant in self.participants.values() {
            index.change_participant(None, Some(participant));
        }
        for person in self.people.values() {
            index.add_person(person);
        }
        for account in self.accounts.values() {
            index.add_account(account);
        }
        declarations().for_each(|kind| (kind.index)(self, &mut index));
        for ((meeting, file), object) in self.objects.iter().filter(|((_, file), _)| !is_archive_file(*file)) {
            if let Some(record) = self.meetings.get(meeting) {
                let is_file =
                    is_pack(*file) || self.file(*meeting, *file).is_some() || self.document(*meeting, *file).is_some();
                let of = if is_file { ContentOf::File } else { ContentOf::Recording };
                index.count_object(*meeting, &record.tenant, object, of, true);
            } else if let Some(archive) = self.archive(*meeting) {
                index.count_for_tenant(&archive.owner().0, object, true);
            }
        }
        for (meeting, breakouts) in self.breakouts.iter() {
            index.change_breakouts(*meeting, None, Some(breakouts));
        }
        for entry in self.audit.values() {
            index.add_audit_entry(entry);
        }
        index.subjects = self.subjects.keys().map(|(owner, subject)| (*subject, owner.clone())).collect();
        index.requests = self.requests.iter().map(|(name, request)| (request.revision(), *name)).collect();
        for mail in self.mails.values() {
            index.change_mail(None, Some(mail));
        }
        for delivery in self.deliveries.values() {
            index.change_delivery(None, Some(delivery));
        }
        for key in self.keys.values() {
            index.change_key(None, Some(key));
        }
        for invitation in self.invitations.values() {
            index.change_invitation(None, Some(invitation));
        }
        for (meeting, message) in self.waiting_room_messages.iter() {
            index.change_waiting_room_message(*meeting, None, Some(message));
        }
        index.reservations = self.rebuilt_reservations();
        index.forgotten = self.forgotten.iter().map(|(subject, at)| (*at, *subject)).collect();
        for room in self.rooms.values() {
            let live = self.meetings.get(&room.meeting).is_some_and(|meeting| needs_home(meeting));
            index.add_room(room, live);
        }
        index
    }
}

/// Whether the participant has joined but has no connected client.
fn is_awaited(participant: &Participant) -> bool {
    let has_joined = matches!(participant.status, ParticipantStatus::Joining | ParticipantStatus::Waiting);
    has_joined && participant.wait.is_none()
}

/// 128 bits of SHA-256 over a tenant and an email address in lower case. Unlike the texts, it is cheap to copy.
type AddressDigest = (u64, u64);

pub(crate) fn address_digest(tenant: &TenantId, address: &str) -> AddressDigest {
    let digest = Sha256::new().chain_update(tenant.as_str()).chain_update([0]).chain_update(address.to_lowercase());
    let bytes: [u8; 32] = digest.finalize().into();
    let word = |at: usize| u64::from_be_bytes(bytes.as_chunks().0[at]);
    (word(0), word(1))
}

/// The entries of a user in [`Index::addresses`].
fn addresses(person: &Person) -> impl Iterator<Item = (AddressDigest, UserId)> {
    let id = Some(person.id.as_str()).filter(|id| id.contains('@'));
    let texts = id.into_iter().chain(person.addresses());
    texts.map(|text| (address_digest(&person.tenant, text), person.id.clone()))
}

/// Whether a meeting is in progress, paused or not.
pub(crate) fn is_live(meeting: &Meeting) -> bool {
    match meeting.status {
        MeetingStatus::Live | MeetingStatus::Paused => true,
        MeetingStatus::Scheduled | MeetingStatus::Ended => false,
    }
}
