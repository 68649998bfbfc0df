//! Indexes meetings and participant records by the people that they refer to, by tenant and by status.
//!
//! Names are hashed, so every entry takes 40 bytes. Hashes can collide, so callers must check the names in the records
//! that they find.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::iter::Peekable;
use std::mem::discriminant;

use imbl::OrdSet;
use uuid::Uuid;

use crate::model::{Meeting, MeetingId, MeetingStatus, Participant, ParticipantId, TenantId, UserId, is_same_address};
use crate::state::State;
use crate::state::archives::lists::list_of_status;
use crate::state::archives::people::list_of_name;
use crate::state::tables::Merge;

/// The hash of a [`Term`] and the ids of a matching record, in big-endian order.
type Entry = [u64; 5];

/// A search key. Names and addresses are compared in lower case.
#[derive(Clone, Copy)]
enum Term<'a> {
    /// Meetings whose creator or invitation list matches a user id or an email address.
    Named(&'a str),
    /// Participant records with the given user id or email address.
    Member(&'a str),
    /// Participant records that have only a name.
    Guest(&'a str),
    /// The WHIP and WHEP clients of a user.
    Owner(&'a str),
    /// Meetings with the given status.
    Status(MeetingStatus),
}

/// The secondary index. The same records always produce the same index.
#[derive(Debug, Clone, PartialEq, Default)]
pub(crate) struct References(OrdSet<Entry>);

impl Term<'_> {
    fn hash(self, tenant: &TenantId) -> u64 {
        // This hasher has fixed keys, so the same records give the same index.
        let mut hasher = DefaultHasher::new();
        tenant.hash(&mut hasher);
        discriminant(&self).hash(&mut hasher);
        match self {
            Self::Named(name) | Self::Member(name) | Self::Guest(name) | Self::Owner(name) => {
                folded(name).hash(&mut hasher)
            }
            Self::Status(status) => discriminant(&status).hash(&mut hasher),
        }
        hasher.finish()
    }
}

fn folded(name: &str) -> Cow<'_, str> {
    let is_folded = name.bytes().all(|byte| byte.is_ascii() && !byte.is_ascii_uppercase());
    if is_folded { name.into() } else { name.to_lowercase().into() }
}

const fn halves(id: Uuid) -> [u64; 2] {
    let (high, low) = id.as_u64_pair();
    [high, low]
}

fn entry(hash: u64, meeting: MeetingId, participant: Uuid) -> Entry {
    let ([a, b], [c, d]) = (halves(meeting.uuid()), halves(participant));
    [hash, a, b, c, d]
}

fn entry_of_status(meeting: &Meeting) -> Entry {
    entry(Term::Status(meeting.status).hash(&meeting.tenant), meeting.id, Uuid::nil())
}

/// The entries for a meeting's creator and invitees.
fn entries_of_people(meeting: &Meeting) -> impl Iterator<Item = Entry> {
    let names = std::iter::once(meeting.creator.as_str()).chain(meeting.invited.iter().map(String::as_str));
    names.map(|name| entry(Term::Named(name).hash(&meeting.tenant), meeting.id, Uuid::nil()))
}

fn entries_of_participant<'a>(tenant: &'a TenantId, one: &'a Participant) -> impl Iterator<Item = Entry> + 'a {
    let names = [one.user.as_ref().map(UserId::as_str), one.email.as_deref()];
    let owner = one.device.owner.as_ref().map(|owner| Term::Owner(owner.as_str()));
    let guest = names.iter().all(Option::is_none).then_some(Term::Guest(&one.name));
    let terms = names.into_iter().flatten().map(Term::Member).chain(guest).chain(owner);
    terms.map(|term| entry(term.hash(tenant), one.meeting, one.id.uuid()))
}

impl References {
    pub(crate) fn merge(&mut self, other: &Self, merge: Merge) {
        match merge {
            Merge::Add => self.0.extend(other.0.iter().copied()),
            Merge::Remove => other.0.iter().for_each(|entry| _ = self.0.remove(entry)),
            Merge::Replace => self.0 = other.0.clone(),
        }
    }

    /// Updates the index entries of a meeting.
    pub(crate) fn change_meeting(&mut self, old: Option<&Meeting>, new: Option<&Meeting>) {
        self.change(old.into_iter().map(entry_of_status), new.into_iter().map(entry_of_status));
        let is_same = old.zip(new).is_some_and(|(old, new)| old.creator == new.creator && old.invited == new.invited);
        if !is_same {
            self.change(old.into_iter().flat_map(entries_of_people), new.into_iter().flat_map(entries_of_people));
        }
    }

    /// Updates the index entries of a participant.
    pub(crate) fn change_participant<'a>(
        &mut self,
        tenant: &TenantId,
        old: Option<&'a Participant>,
        new: Option<&'a Participant>,
    ) {
        let names = |one: &'a Participant| (&one.user, &one.email, &one.name, &one.device.owner);
        if old.zip(new).is_some_and(|(old, new)| names(old) == names(new)) {
            return;
        }
        let entries = |one| entries_of_participant(tenant, one);
        self.change(old.into_iter().flat_map(entries), new.into_iter().flat_map(entries));
    }

    fn change(&mut self, old: impl Iterator<Item = Entry>, new: impl Iterator<Item = Entry>) {
        let old: BTreeSet<Entry> = old.collect();
        if old.is_empty() {
            return self.0.extend(new);
        }
        let new: BTreeSet<Entry> = new.collect();
        for entry in old.difference(&new) {
            self.0.remove(entry);
        }
        for entry in new.difference(&old) {
            self.0.insert(*entry);
        }
    }

    /// The meetings with this hash that are older than `before`, oldest first.
    fn meetings(&self, hash: u64, before: Option<MeetingId>) -> impl DoubleEndedIterator<Item = MeetingId> {
        let end = before.map_or([hash, u64::MAX, u64::MAX, u64::MAX, u64::MAX], |id| entry(hash, id, Uuid::nil()));
        // An exclusive upper bound is safe, because no meeting has the largest possible id.
        self.0.range([hash, 0, 0, 0, 0]..end).map(|[_, high, low, ..]| meeting_id(*high, *low))
    }

    /// The participants with this hash, in one meeting or in all. Ordered by meeting, then oldest first.
    fn participants(
        &self,
        hash: u64,
        meeting: Option<MeetingId>,
    ) -> impl DoubleEndedIterator<Item = (MeetingId, ParticipantId)> {
        let of = |meeting: Option<MeetingId>, other: Uuid| meeting.map_or(other, |meeting| meeting.uuid());
        let first = entry(hash, MeetingId::from_uuid(of(meeting, Uuid::nil())), Uuid::nil());
        let last = entry(hash, MeetingId::from_uuid(of(meeting, Uuid::max())), Uuid::max());
        let found = self.0.range(first..=last);
        found.map(|[_, a, b, c, d]| (meeting_id(*a, *b), ParticipantId::from_uuid(Uuid::from_u64_pair(*c, *d))))
    }
}

const fn meeting_id(high: u64, low: u64) -> MeetingId {
    MeetingId::from_uuid(Uuid::from_u64_pair(high, low))
}

/// Merges lists of meetings, each newest first, and removes duplicates.
struct NewestFirst<I: Iterator<Item = MeetingId>>(Vec<Peekable<I>>);

impl<I: Iterator<Item = MeetingId>> Iterator for NewestFirst<I> {
    type Item = MeetingId;

    fn next(&mut self) -> Option<MeetingId> {
        let newest = self.0.iter_mut().filter_map(|list| list.peek().copied()).max()?;
        for list in &mut self.0 {
            while list.next_if_eq(&newest).is_some() {}
        }
        Some(newest)
    }
}

impl State {
    /// Builds the index from the records.
    pub(crate) fn rebuilt_references(&self) -> References {
        // Insert the entries in sorted order, which is several times faster.
        References(self.reference_entries().into_iter().collect())
    }

    /// Whether the index matches the records. This is faster than rebuilding it.
    pub(crate) fn has_current_references(&self) -> bool {
        self.reference_entries().iter().eq(self.index.references.0.iter())
    }

    /// All entries in order.
    fn reference_entries(&self) -> Vec<Entry> {
        let meetings = self.meetings.values().flat_map(|one| entries_of_people(one).chain([entry_of_status(one)]));
        let mut entries: Vec<Entry> = meetings.collect();
        for one in self.participants.values() {
            if let Some(meeting) = self.meetings.get(&one.meeting) {
                entries.extend(entries_of_participant(&meeting.tenant, one));
            }
        }
        entries.sort_unstable();
        entries.dedup();
        entries
    }

    /// The records of a user's encoders and players in a meeting.
    pub(crate) fn devices_of(&self, meeting: &Meeting, user: &UserId) -> impl Iterator<Item = &Participant> {
        let found =
            self.index.references.participants(Term::Owner(user.as_str()).hash(&meeting.tenant), Some(meeting.id));
        found
            .filter_map(|(meeting, id)| self.participant(meeting, id))
            .filter(move |one| one.device.owner.as_ref() == Some(user))
    }

    /// The meetings older than `before` that may involve a person, newest first. A meeting matches if its creator, an
    /// invitee or a participant has one of `names` (user id and email address).
    pub fn meetings_of<'s>(
        &'s self,
        tenant: &TenantId,
        names: &[&str],
        before: Option<MeetingId>,
    ) -> impl Iterator<Item = Cow<'s, Meeting>> + use<'s> {
        let terms = names.iter().flat_map(|name| [Term::Named(name), Term::Member(name)]);
        self.newest(tenant, terms.collect(), names.iter().map(|name| list_of_name(tenant, name)).collect(), before)
    }

    /// A tenant's meetings that are older than `before`, newest first, optionally filtered by status.
    pub fn meetings_in<'s>(
        &'s self,
        tenant: &TenantId,
        status: Option<MeetingStatus>,
        before: Option<MeetingId>,
    ) -> impl Iterator<Item = Cow<'s, Meeting>> + use<'s> {
        let all = [MeetingStatus::Scheduled, MeetingStatus::Live, MeetingStatus::Paused, MeetingStatus::Ended];
        let wanted = all.into_iter().filter(|one| status.is_none_or(|status| status == *one));
        let lists = wanted.clone().map(|status| list_of_status(tenant, status)).collect();
        self.newest(tenant, wanted.map(Term::Status).collect(), lists, before)
    }

    /// The tenant's resident meetings with one of the terms, and its archived meetings in one of the lists.
    fn newest<'s>(
        &'s self,
        tenant: &TenantId,
        terms: Vec<Term<'_>>,
        lists: Vec<u32>,
        before: Option<MeetingId>,
    ) -> impl Iterator<Item = Cow<'s, Meeting>> + use<'s> {
        let mut found: Vec<Box<dyn Iterator<Item = MeetingId> + Send + 's>> = Vec::new();
        for term in terms {
            found.push(Box::new(self.index.references.meetings(term.hash(tenant), before).rev()));
        }
        for list in lists {
            found.push(Box::new(self.index.archived.newest(list, before)));
        }
        let (ids, tenant) = (NewestFirst(found.into_iter().map(Iterator::peekable).collect()), tenant.clone());
        ids.filter_map(|id| self.listed_meeting(id)).filter(move |meeting| meeting.tenant == tenant)
    }

    /// The participant record of a user in a meeting.
    #[must_use]
    pub fn participant_of(&self, meeting: MeetingId, user: &UserId) -> Option<&Participant> {
        self.members(meeting, user.as_str()).find(|one| one.user.as_ref() == Some(user))
    }

    /// The participant record that was created by an invitation to this email address.
    #[must_use]
    pub fn participant_at(&self, meeting: MeetingId, email: &str) -> Option<&Participant> {
        self.members(meeting, email).find(|one| one.email.as_ref().is_some_and(|own| is_same_address(own, email)))
    }

    fn members(&self, meeting: MeetingId, name: &str) -> impl Iterator<Item = &Participant> {
        let hash = self.meeting(meeting).map(|record| Term::Member(name).hash(&record.tenant));
        let found = hash.into_iter().flat_map(move |hash| self.index.references.participants(hash, Some(meeting)));
        found.filter_map(|(meeting, id)| self.participant(meeting, id))
    }

    /// A tenant's participant records that may have one of these user ids or addresses, by meeting, then oldest first.
    pub(crate) fn records_of(
        &self,
        tenant: &TenantId,
        names: impl IntoIterator<Item = impl AsRef<str>>,
    ) -> impl Iterator<Item = &Participant> {
        let hashes = |name: &str| [Term::Member(name).hash(tenant), Term::Owner(name).hash(tenant)];
        self.find_records(names.into_iter().flat_map(move |name| hashes(name.as_ref())))
    }

    /// A tenant's name-only participant records that may match one of these names, by meeting, then oldest first.
    pub(crate) fn records_of_guests<'n>(
        &self,
        tenant: &TenantId,
        names: impl IntoIterator<Item = &'n String>,
    ) -> impl Iterator<Item = &Participant> {
        self.find_records(names.into_iter().map(|name| Term::Guest(name).hash(tenant)))
    }

    fn find_records(&self, hashes: impl Iterator<Item = u64>) -> impl Iterator<Item = &Participant> {
        let found = hashes.flat_map(|hash| self.index.references.participants(hash, None));
        let found: BTreeSet<(MeetingId, ParticipantId)> = found.collect();
        found.into_iter().filter_map(|(meeting, id)| self.participant(meeting, id))
    }

    /// The tenant's meetings that may list one of these user ids or email addresses as creator or invitee.
    pub(crate) fn meetings_naming(
        &self,
        tenant: &TenantId,
        names: impl IntoIterator<Item = impl AsRef<str>>,
    ) -> BTreeSet<MeetingId> {
        let hashes = names.into_iter().map(|name| Term::Named(name.as_ref()).hash(tenant));
        hashes.flat_map(|hash| self.index.references.meetings(hash, None)).collect()
    }
}
