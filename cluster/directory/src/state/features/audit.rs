//! The audit trail of successful commands.
//!
//! Each tenant has one hash chain per [`AuditCategory`]. The oldest entries move into [`archives`]. If they can't, a
//! full trail evicts from the largest writer of its longest chain ([`crate::state::eviction`]), so that one user can't
//! displace the entries of others.

pub(crate) mod archives;
pub(crate) mod command;
pub(crate) mod filter;
pub(crate) mod jobs;
mod layouts;
mod retention;

#[cfg(test)]
mod tests;

use std::sync::Arc;

use crate::format::struct_layout;
use crate::model::{AuditCategory, AuditEntry, AuditWriter, Author, ChainHash, SubjectId, TenantId, UserId};
use crate::state::command::metadata::AuditAction;
use crate::state::eviction::{Group, Size, Writer};
use crate::state::features::handover::HandoverCommand;
use crate::state::index::Index;
use crate::state::invariant::ensure;
use crate::state::records::digest_of;
use crate::state::{AccountCommand, Applied, AuditCommand, Command, ProfileCommand, State};

/// The scale factor for the limits, which are a thousand times lower in tests.
const THOUSAND: u32 = if cfg!(test) { 1 } else { 1_000 };

/// The maximum number of entries from cluster version 1, which used a single chain for all tenants.
const VERSION_1_CAP: u32 = 50 * THOUSAND;

/// The maximum number of entries per tenant and category, in the cluster versions without archives.
const fn cap(category: AuditCategory) -> u32 {
    match category {
        AuditCategory::Own | AuditCategory::Meetings => 20 * THOUSAND,
        AuditCategory::Administration => 10 * THOUSAND,
    }
}

/// The maximum number of resident entries across all tenants, about 80 MB. Above this limit, the longest chain evicts.
const AUDIT_ENTRIES_MAX: usize = 200 * THOUSAND as usize;

/// The number of entries that a full trail evicts at once, if it has archives. An eviction invalidates the archive that
/// is being written, so evicting for each new entry would keep the trail from ever recovering.
const EVICTED_AT_ONCE: u32 = 2 * THOUSAND;

/// Identifies a hash chain: the tenant, and the number of the [`AuditCategory`].
pub(crate) type AuditChain = (TenantId, u32);

fn chain_of(tenant: &TenantId, category: AuditCategory) -> AuditChain {
    (tenant.clone(), category as u32)
}

/// Links an audit subject to a user with an account.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct SubjectLink {
    /// The number of resident entries with this subject and of their copies, plus one if it has archived entries. The
    /// link is removed when the count reaches zero.
    entries: u32,
}

struct_layout!(SubjectLink { entries });

impl State {
    /// The number of resident audit entries.
    #[must_use]
    pub fn audit_len(&self) -> usize {
        self.audit.len()
    }

    /// The resident audit entries, starting at a sequence number.
    pub fn audit(&self, from: u64) -> impl DoubleEndedIterator<Item = &AuditEntry> {
        self.audit.range(from..).map(|(_, entry)| &**entry)
    }

    /// The audit subject that is linked to a user. A user whose first two requests were concurrent may have several;
    /// any one will do.
    #[must_use]
    pub fn subject(&self, tenant: &TenantId, user: &UserId) -> Option<SubjectId> {
        self.subjects(tenant, user).next()
    }

    /// The audit subject to use for a user's new entries; `None` if it must be a random one.
    #[must_use]
    pub fn subject_for_entries(&self, tenant: &TenantId, user: &UserId) -> Option<SubjectId> {
        self.subject(tenant, user).or_else(|| self.derived_subject(tenant, user))
    }

    /// The subject of a throwaway id follows from that id, so its archived entries can be found and erased without a
    /// link in memory. Such ids are random, so the subject reveals nothing. `None` once it is erased.
    pub(crate) fn derived_subject(&self, tenant: &TenantId, user: &UserId) -> Option<SubjectId> {
        let derived = user.is_throwaway().then(|| SubjectId::new((digest_of(tenant, user) >> 64) as u64));
        derived.filter(|subject| !self.is_forgotten(*subject))
    }

    /// The audit subjects that are linked to a user.
    pub fn subjects(&self, tenant: &TenantId, user: &UserId) -> impl Iterator<Item = SubjectId> {
        let key = |subject| ((tenant.clone(), user.clone()), SubjectId::new(subject));
        self.subjects.range(key(0)..=key(u64::MAX)).map(|((_, subject), _)| *subject)
    }

    /// The user of an audit subject, unless the user was erased or has no entries left.
    #[must_use]
    pub fn owner(&self, subject: SubjectId) -> Option<&UserId> {
        self.index.subjects.get(&subject).map(|(_, user)| user)
    }

    /// Appends an entry for a successful command.
    pub(crate) fn append_audit_entry(&mut self, author: &Author, command: &Command, applied: &Applied) {
        let Some(action) = command.properties().audit else { return };
        let AuditAction { name, meeting, participants: to, category } = action;
        let participants = match applied {
            Applied::Participants(whom) | Applied::Mailed { participants: whom, .. } => whom.clone(),
            Applied::Joined { participant, .. } => vec![*participant],
            Applied::Done
            | Applied::Admitted { .. }
            | Applied::Registered { .. }
            | Applied::Rejected(_)
            | Applied::RoleSet { .. }
            | Applied::Recording { .. } => to.to_vec(),
            Applied::Replayed { .. } | Applied::Batch(_) => to.to_vec(),
        };
        let about = self.about(command);
        let forgets = |(of, whom): (&TenantId, &UserId)| *of == author.tenant && author.user.as_ref() == Some(whom);
        let forgets_author = forgotten_by(command).is_some_and(forgets);
        let category = if forgets_author { AuditCategory::Own } else { category };
        let category = (self.cluster_version() >= 2).then_some(category);
        let entry = AuditEntry {
            sequence: self.audit.get_max().map_or(0, |(sequence, _)| *sequence) + 1,
            previous: self.end_of_chain(&author.tenant, category).unwrap_or_default(),
            at: self.now,
            revision: self.revision,
            tenant: author.tenant.clone(),
            action: name.to_owned(),
            meeting,
            participants,
            about,
            subject: author.subject,
            sealed: author.sealed.clone(),
            category,
            follows: None,
            writer: self.evicts_fairly().then(|| author.network.map_or(AuditWriter::User, AuditWriter::Guest)),
        };
        self.index.add_audit_entry(&entry);
        self.index.share_audit_entry(&entry, true);
        self.audit.insert(entry.sequence, Arc::new(entry));
        if let Some(user) = &author.user {
            if forgets_author {
                // If the author is erasing their own data, also revoke this entry's subject, which may be new.
                self.revoke_subject_key(author.subject);
            }
            self.count_entry(&author.tenant, user, author.subject);
        }
        if !self.archives_audit_trail() {
            while let Some(surplus) = self.surplus_audit_entry(&author.tenant, category) {
                self.evict_audit_entry(surplus);
            }
        } else if self.index.audit.len() > AUDIT_ENTRIES_MAX {
            for _ in 0..EVICTED_AT_ONCE {
                let Some(victim) = self.longest_chain().and_then(|chain| self.victim_in(chain)) else { break };
                self.evict_audit_entry(victim);
            }
        }
    }

    fn remove_audit_entry(&mut self, sequence: u64) -> Option<Arc<AuditEntry>> {
        let entry = self.audit.remove(&sequence)?;
        self.index.remove_audit_entry(&entry);
        self.index.share_audit_entry(&entry, false);
        self.release_subject(entry.subject);
        Some(entry)
    }

    /// Records what the cluster has done in a meeting without being asked, as the command that has the same effect.
    pub(crate) fn audit_automatic(&mut self, command: &Command) {
        let tenant = command.meeting().and_then(|id| self.tenant_of_meeting(id));
        if let Some(tenant) = tenant.filter(|_| self.cluster_version() >= 5) {
            self.append_audit_entry(&Author::automatic(tenant), command, &Applied::Done);
        }
    }

    /// Removes an entry, and relinks its hash chain unless it was the first.
    fn evict_audit_entry(&mut self, sequence: u64) {
        let Some(evicted) = self.remove_audit_entry(sequence) else { return };
        let Some(chain) = evicted.category.map(|category| chain_of(&evicted.tenant, category)) else { return };
        let gap = (chain, evicted.sequence);
        let is_oldest_resident = self.index.audit.last_up_to(&gap).is_none_or(|(chain, _)| *chain != gap.0);
        if is_oldest_resident && !self.audit_ends.contains_key(&gap.0) {
            return;
        }
        let next = self.index.audit.first_from(&gap).filter(|(chain, _)| *chain == gap.0);
        if let Some(next) = next.and_then(|(_, next)| self.audit.get(next)).map(|next| AuditEntry::clone(next)) {
            let follows = Some(evicted.follows.unwrap_or(evicted.previous));
            self.audit.insert(next.sequence, Arc::new(AuditEntry { follows, ..next }));
        }
    }

    /// The hash of the newest entry of a chain.
    fn end_of_chain(&self, tenant: &TenantId, category: Option<AuditCategory>) -> Option<ChainHash> {
        let Some(category) = category else { return self.audit.get_max().map(|(_, entry)| entry.hash()) };
        let end = (chain_of(tenant, category), u64::MAX);
        match self.index.audit.last_up_to(&end).filter(|(chain, _)| *chain == end.0) {
            Some((_, last)) => self.audit.get(last).map(|entry| entry.hash()),
            None => self.audit_ends.get(&end.0).copied(),
        }
    }

    /// Returns the entry to evict if a chain exceeds its limit. Entries from cluster version 1 are never evicted once
    /// the cluster has been upgraded.
    fn surplus_audit_entry(&self, tenant: &TenantId, category: Option<AuditCategory>) -> Option<u64> {
        let Some(category) = category else {
            return self
                .audit
                .get_min()
                .filter(|_| self.audit.len() > VERSION_1_CAP as usize)
                .map(|(oldest, _)| *oldest);
        };
        let own = chain_of(tenant, category);
        if self.index.audit_shares.total(&own).count > cap(category) as usize {
            self.victim_in(own)
        } else if self.index.audit.len() > AUDIT_ENTRIES_MAX {
            self.victim_in(self.longest_chain()?)
        } else {
            None
        }
    }

    fn longest_chain(&self) -> Option<AuditChain> {
        Some(self.index.audit_shares.totals().max_by_key(|(_, size)| size.count)?.0.clone())
    }

    /// The entry that a chain evicts next.
    fn victim_in(&self, chain: AuditChain) -> Option<u64> {
        if self.evicts_fairly() {
            return self.index.audit_shares.victim(&chain).and_then(|victim| u64::try_from(victim.entry).ok());
        }
        self.index.audit.range((chain.clone(), 0)..=(chain, u64::MAX)).next().map(|(_, oldest)| *oldest)
    }

    /// Whether every chain is within its limit.
    pub(crate) fn is_audit_bounded(&self) -> bool {
        let is_bounded = |((_, number), size): (&AuditChain, &Size)| {
            AuditCategory::ALL
                .into_iter()
                .any(|category| category as u32 == *number && size.count <= cap(category) as usize)
        };
        let undivided = self.audit.len() - self.index.audit.len();
        let is_total_bounded = self.index.audit.len() <= AUDIT_ENTRIES_MAX;
        let are_chains_bounded = self.archives_audit_trail() || self.index.audit_shares.totals().all(is_bounded);
        undivided <= VERSION_1_CAP as usize && is_total_bounded && are_chains_bounded
    }

    fn count_entry(&mut self, tenant: &TenantId, user: &UserId, subject: SubjectId) {
        if self.is_forgotten(subject) {
            return;
        }
        let owner = (tenant.clone(), user.clone());
        if self.index.subjects.get(&subject) != Some(&owner) {
            self.index.subjects.insert(subject, owner.clone());
        }
        self.subjects.change((owner, subject), |known| known.entries += 1);
    }

    /// Keeps the link between a subject and its user until [`State::release_subject`] is called.
    pub(crate) fn hold_subject(&mut self, subject: SubjectId) {
        if let Some(owner) = self.index.subjects.get(&subject).cloned() {
            self.subjects.change((owner, subject), |known| known.entries += 1);
        }
    }

    pub(crate) fn release_subject(&mut self, subject: SubjectId) {
        let Some(owner) = self.index.subjects.get(&subject).cloned() else { return };
        let key = (owner, subject);
        match self.subjects.get(&key) {
            Some(known) if known.entries > 1 => self.subjects.change(key, |known| known.entries -= 1),
            _ => self.unlink_subject(subject),
        }
    }

    /// Removes the link between a subject and its user. The audit entries remain.
    pub(crate) fn unlink_subject(&mut self, subject: SubjectId) {
        if let Some(owner) = self.index.subjects.remove(&subject) {
            self.subjects.remove(&(owner, subject));
            self.archived_subjects.remove(&subject);
        }
    }

    /// The target of a command, if it is not a meeting or a participant: the id of a key, an invitation, a shared
    /// recording or a webhook, a stream's servers, the entries of a lost archive, or a person's subject number.
    fn about(&self, command: &Command) -> Option<String> {
        if let Command::CreateKey(key) = command {
            return Some(key.id.to_string());
        }
        if let Command::RevokeKey { key, .. } = command {
            return Some(key.to_string());
        }
        if let Command::Webhook(command) = command {
            return command.webhook().map(|id| id.to_string());
        }
        if let Command::Stream(command) = command {
            return command.servers();
        }
        if let Command::Handover(command) = command {
            return Some(self.about_handover(command));
        }
        if let Command::Audit(AuditCommand::GiveUp { file }) = command {
            return self.audit_archive_in(*file).map(|archive| format!("{}-{}", archive.first, archive.last));
        }
        if let Command::Share(command) = command {
            return Some(command.recording().to_string());
        }
        if let Command::Profile(
            ProfileCommand::RecordResetLink { tenant, user }
            | ProfileCommand::Confirm { tenant, user, .. }
            | ProfileCommand::SignOut { user: Some((tenant, user)), .. },
        ) = command
        {
            return self.subject(tenant, user).map(|subject| subject.number().to_string());
        }
        if forgotten_by(command).is_some() {
            let now = (self.revision, SubjectId::new(0))..=(self.revision, SubjectId::new(u64::MAX));
            return self.index.forgotten.range(now).next().map(|(_, subject)| subject.number().to_string());
        }
        let Command::Account(command) = command else { return None };
        match command {
            AccountCommand::Invite(invitation) | AccountCommand::InviteByMail { invitation, .. } => {
                Some(invitation.id.to_string())
            }
            AccountCommand::AddImportPart { .. } | AccountCommand::Import(_) | AccountCommand::ReportRole(_) => None,
            AccountCommand::RevokeInvitation { invitation, .. } | AccountCommand::Accept { invitation, .. } => {
                Some(invitation.to_string())
            }
            AccountCommand::SetPassword { tenant, user, .. }
            | AccountCommand::SetUserType { tenant, user, .. }
            | AccountCommand::Disable { tenant, user, .. }
            | AccountCommand::Enable { tenant, user }
            | AccountCommand::DisableByProvider { tenant, user }
            | AccountCommand::EnableByProvider { tenant, user }
            | AccountCommand::SetUserTypeByProvider { tenant, user, .. }
            | AccountCommand::Remove { tenant, user, .. } => {
                self.subject(tenant, user).map(|subject| subject.number().to_string())
            }
        }
    }

    /// Checks the audit trail's consistency. Verifying the hash chains is slow, so that is left to the trail's readers.
    pub(crate) fn check_audit(&self) -> Result<(), String> {
        ensure(self.is_audit_bounded(), || "the audit trail is within its limits".to_owned())?;
        let known = self.subjects.keys().any(|(_, subject)| self.is_forgotten(*subject));
        ensure(!known, || "forgotten subjects are not linked to users".to_owned())?;
        let are_linked = self.archived_subjects.keys().all(|subject| self.owner(*subject).is_some());
        ensure(are_linked, || "archived subjects belong to users".to_owned())?;
        let archived = self.audit_archives.get_max().map(|(last, _)| *last);
        let is_ordered = archived.is_none_or(|last| self.audit.get_min().is_some_and(|(first, _)| *first > last));
        ensure(is_ordered, || "the resident audit entries follow the archived ones".to_owned())?;
        ensure(self.forgot_at <= self.revision, || "the last entry that forgot somebody was applied".to_owned())
    }

    /// The audit subjects of the user whom a command is about and of the recipient; 0 for a user who has none.
    pub(crate) fn about_handover(&self, command: &HandoverCommand) -> String {
        let (tenant, users) = match command {
            HandoverCommand::Transfer { tenant, to, .. } => (tenant, [to, to]),
            HandoverCommand::TransferAll { tenant, from, to } | HandoverCommand::Link { tenant, from, to } => {
                (tenant, [from, to])
            }
        };
        users.map(|user| self.subject(tenant, user).map_or(0, |subject| subject.number()).to_string()).join(">")
    }

    pub(crate) fn is_forgotten(&self, subject: SubjectId) -> bool {
        self.forgotten.contains_key(&subject)
    }

    /// Makes every node delete the key of a subject.
    pub(crate) fn revoke_subject_key(&mut self, subject: SubjectId) {
        if let Some(before) = self.forgotten.insert(subject, self.revision) {
            self.index.forgotten.remove(&(before, subject));
        }
        self.index.forgotten.insert((self.revision, subject));
    }
}

impl Index {
    pub(crate) fn add_audit_entry(&mut self, entry: &AuditEntry) {
        let Some(category) = entry.category else { return };
        self.audit.insert((chain_of(&entry.tenant, category), entry.sequence));
    }

    /// Adds an entry to the eviction index or removes it, depending on `is_stored`.
    pub(crate) fn share_audit_entry(&mut self, entry: &AuditEntry, is_stored: bool) {
        let Some(category) = entry.category else { return };
        let (chain, size) = (chain_of(&entry.tenant, category), is_stored.then_some(Size::ONE));
        self.audit_shares.set(&chain, writer_of(entry), entry.sequence.into(), size);
    }

    fn remove_audit_entry(&mut self, entry: &AuditEntry) {
        let Some(category) = entry.category else { return };
        self.audit.remove(&(chain_of(&entry.tenant, category), entry.sequence));
    }
}

fn writer_of(entry: &AuditEntry) -> Writer {
    let subject = entry.subject.number().into();
    match entry.writer {
        None => Writer::UNNAMED,
        Some(AuditWriter::User) => Writer::single(subject),
        Some(AuditWriter::Guest(network)) => {
            // A guest without a user token gets a new subject for every request. Identify the guest by participant id
            // instead, which most requests include. The same guest at another address counts as a different writer.
            let guest = entry.participants.first().map_or(subject, |guest| guest.uuid().as_u128());
            Writer { id: guest ^ (u128::from(network.number()) << 64), group: Group::Network(network) }
        }
    }
}

/// The user that a command erases.
const fn forgotten_by(command: &Command) -> Option<(&TenantId, &UserId)> {
    if let Command::ForgetPerson { tenant, user, .. } = command { Some((tenant, user)) } else { None }
}
