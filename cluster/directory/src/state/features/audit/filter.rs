//! Searches the trail: the resident entries one by one, and the archives by a Bloom filter of what each has.

use std::collections::BTreeSet;
use std::sync::Arc;

use sha2::{Digest as _, Sha256};

use super::archives::{AuditArchive, day_of};
use crate::format::struct_layout;
use crate::model::{AuditEntry, MeetingId, SubjectId, TenantId, Timestamp};
use crate::state::State;

/// With these two, a search reads under 1 % of the archives that lack its term.
const BITS_PER_TERM: usize = 10;
const PROBES: usize = 7;

/// Keeps the row of an archive within the size of a stored value. More terms only cause more needless reads.
const TERMS_BYTES_MAX: usize = 16 * 1024;

/// The criteria for searching a tenant's audit trail.
#[derive(Debug, Clone)]
pub struct AuditFilter {
    pub tenant: TenantId,
    /// Only entries with a lower sequence number.
    pub before: Option<u64>,
    /// A prefix of the action's name.
    pub action: String,
    pub meeting: Option<MeetingId>,
    /// Only entries whose author has one of these subjects, which must belong to users.
    pub subjects: Option<Vec<SubjectId>>,
    /// Only entries from this time on.
    pub from: Option<Timestamp>,
    /// Only entries before this time.
    pub to: Option<Timestamp>,
}

impl AuditFilter {
    /// Selects all entries of a tenant.
    #[must_use]
    pub const fn new(tenant: TenantId) -> Self {
        Self { tenant, before: None, action: String::new(), meeting: None, subjects: None, from: None, to: None }
    }

    #[must_use]
    pub fn selects(&self, entry: &AuditEntry) -> bool {
        self.before.is_none_or(|before| entry.sequence < before)
            && self.subjects.as_ref().is_none_or(|subjects| subjects.contains(&entry.subject))
            && self.meeting.is_none_or(|meeting| entry.meeting == Some(meeting))
            && self.from.is_none_or(|from| entry.at >= from)
            && self.to.is_none_or(|to| entry.at < to)
            && entry.tenant == self.tenant
            && entry.action.starts_with(&self.action)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Term<'t> {
    /// A prefix of an action's name, which may be empty.
    Action(&'t TenantId, &'t [u8]),
    Meeting(MeetingId),
    Subject(SubjectId),
}

/// The positions of a term in a filter, before they are reduced to its size.
#[derive(Debug, Clone, Copy)]
struct Probes([u32; PROBES]);

impl Term<'_> {
    /// Filters are stored, so this must never change.
    fn probes(self) -> Probes {
        let hash = Sha256::new();
        let hash = match self {
            Self::Action(tenant, prefix) => {
                hash.chain_update([0]).chain_update(tenant.as_str()).chain_update([0]).chain_update(prefix)
            }
            Self::Meeting(meeting) => hash.chain_update([1]).chain_update(meeting.uuid().as_bytes()),
            Self::Subject(subject) => hash.chain_update([2]).chain_update(subject.number().to_be_bytes()),
        };
        let bytes: [u8; 32] = hash.finalize().into();
        Probes(std::array::from_fn(|at| u32::from_be_bytes(bytes.as_chunks().0[at])))
    }
}

impl Probes {
    /// The bytes and the bits in them, in a filter of `len` bytes.
    fn places(self, len: usize) -> [(usize, u8); PROBES] {
        self.0.map(|probe| (probe as usize / 8 % len, 1 << (probe % 8)))
    }
}

/// A Bloom filter of the terms in an archive; never empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Terms {
    bits: Arc<[u8]>,
}

struct_layout!(Terms { bits });

impl Terms {
    /// Leaves out the subjects that nobody can search for. A guest gets a new one for each request.
    pub(super) fn of(entries: &[AuditEntry], is_of_user: impl Fn(SubjectId) -> bool) -> Self {
        let actions: BTreeSet<(&TenantId, &[u8])> =
            entries.iter().map(|entry| (&entry.tenant, entry.action.as_bytes())).collect();
        let mut terms: BTreeSet<Term<'_>> = actions
            .into_iter()
            .flat_map(|(tenant, name)| (0..=name.len()).map(move |end| Term::Action(tenant, &name[..end])))
            .collect();
        terms.extend(entries.iter().filter_map(|entry| entry.meeting).map(Term::Meeting));
        terms.extend(entries.iter().map(|entry| entry.subject).filter(|one| is_of_user(*one)).map(Term::Subject));
        let mut bits = vec![0_u8; (terms.len() * BITS_PER_TERM).div_ceil(8).min(TERMS_BYTES_MAX)];
        for term in terms {
            for (byte, bit) in term.probes().places(bits.len()) {
                bits[byte] |= bit;
            }
        }
        Self { bits: bits.into() }
    }

    fn may_have(&self, term: Probes) -> bool {
        term.places(self.bits.len()).into_iter().all(|(byte, bit)| self.bits[byte] & bit != 0)
    }
}

impl State {
    /// The resident entries that match, oldest first.
    pub fn find_audit_entries(&self, filter: &AuditFilter) -> impl DoubleEndedIterator<Item = &Arc<AuditEntry>> {
        let earlier = self.audit.range(..filter.before.unwrap_or(u64::MAX));
        earlier.map(|(_, entry)| entry).filter(|entry| filter.selects(entry))
    }

    /// The archives that may have entries that match, oldest first.
    #[must_use]
    pub fn find_audit_archives(&self, filter: &AuditFilter) -> Vec<Arc<AuditArchive>> {
        let action = Term::Action(&filter.tenant, filter.action.as_bytes()).probes();
        let meeting = filter.meeting.map(|meeting| Term::Meeting(meeting).probes());
        let subjects: Option<Vec<Probes>> =
            filter.subjects.as_ref().map(|all| all.iter().map(|one| Term::Subject(*one).probes()).collect());
        let may_match = |archive: &&Arc<AuditArchive>| {
            filter.before.is_none_or(|before| archive.first < before)
                && filter.from.is_none_or(|from| archive.day >= day_of(from))
                && filter.to.is_none_or(|to| archive.day < to)
                && archive.terms.may_have(action)
                && meeting.is_none_or(|meeting| archive.terms.may_have(meeting))
                && subjects.as_ref().is_none_or(|all| all.iter().any(|one| archive.terms.may_have(*one)))
        };
        self.audit_archives(0).filter(may_match).cloned().collect()
    }
}
