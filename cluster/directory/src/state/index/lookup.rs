//! A secondary index of emails, API keys, invitations and waiting room messages.
//!
//! Names are hashed, so every entry takes 24 bytes. Hashes can collide, so callers must check the records that they
//! find.

use std::borrow::Cow;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::mem::Discriminant;
use std::ops::Bound;

use imbl::OrdSet;
use uuid::Uuid;

use crate::model::{ApiKey, Invitation, Mail, MailKind, MailStatus, MeetingId, TenantId, UserId};

/// A search key.
#[derive(Debug, Clone, Hash)]
pub(crate) enum Term<'a> {
    /// The emails about a meeting.
    MailsAbout(MeetingId),
    /// A tenant's emails to an address (lower case).
    MailsTo(&'a TenantId, Cow<'a, str>),
    /// A tenant's emails that ask to confirm a registration, by their [`mailbox`].
    ConfirmationsTo(&'a TenantId, String),
    /// The emails that a user has triggered; see [`Mail::sender`].
    MailsBy(&'a TenantId, &'a UserId),
    /// The emails of a tenant.
    Mails(&'a TenantId),
    /// A tenant's emails with the given status.
    MailsWith(&'a TenantId, Discriminant<MailStatus>),
    /// The API keys of a tenant.
    Keys(&'a TenantId),
    /// The API keys that act as a user.
    KeysOf(&'a TenantId, &'a UserId),
    /// The API keys that a user has created; `None` for keys with an unknown creator.
    KeysBy(&'a TenantId, Option<&'a UserId>),
    /// The keys of learning platforms, in any tenant.
    PlatformKeys,
    Invitations(&'a TenantId),
    /// The invitations to an email address (lower case).
    InvitationsTo(&'a TenantId, Cow<'a, str>),
    /// The invitations that a user has created; `None` for invitations with an unknown creator.
    InvitationsBy(&'a TenantId, Option<&'a UserId>),
    /// The meetings, in any tenant, whose waiting room message was written by a user.
    WaitingRoomsBy(&'a UserId),
}

/// The hash of a [`Term`] and the id of a record, in big-endian order.
type Entry = [u64; 3];

/// The secondary index. The same records always produce the same index.
#[derive(Debug, Clone, PartialEq, Default)]
pub(crate) struct Lookup(OrdSet<Entry>);

fn hash(term: &Term<'_>) -> u64 {
    // This hasher has fixed keys, so the same records give the same index.
    let mut hasher = DefaultHasher::new();
    term.hash(&mut hasher);
    hasher.finish()
}

fn entry(hash: u64, id: Uuid) -> Entry {
    let (high, low) = id.as_u64_pair();
    [hash, high, low]
}

impl Lookup {
    /// Replaces the search terms of a record.
    pub(crate) fn change<'a>(
        &mut self,
        id: Uuid,
        old: impl IntoIterator<Item = Term<'a>>,
        new: impl IntoIterator<Item = Term<'a>>,
    ) {
        let (old, new): (Vec<u64>, Vec<u64>) =
            (old.into_iter().map(|term| hash(&term)).collect(), new.into_iter().map(|term| hash(&term)).collect());
        for gone in old.iter().filter(|hash| !new.contains(hash)) {
            self.0.remove(&entry(*gone, id));
        }
        for added in new.iter().filter(|hash| !old.contains(hash)) {
            self.0.insert(entry(*added, id));
        }
    }

    /// The ids of the records that may match a term, oldest first.
    pub(crate) fn find(&self, term: &Term<'_>) -> impl DoubleEndedIterator<Item = Uuid> + use<'_> {
        self.range(hash(term), Bound::Unbounded, Bound::Unbounded)
    }

    /// Like `find`, for records newer than `after`.
    pub(crate) fn find_after(
        &self,
        term: &Term<'_>,
        after: Option<Uuid>,
    ) -> impl DoubleEndedIterator<Item = Uuid> + use<'_> {
        self.range(hash(term), after.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded)
    }

    /// Like `find`, for records older than `before`.
    pub(crate) fn find_before(
        &self,
        term: &Term<'_>,
        before: Option<Uuid>,
    ) -> impl DoubleEndedIterator<Item = Uuid> + use<'_> {
        self.range(hash(term), Bound::Unbounded, before.map_or(Bound::Unbounded, Bound::Excluded))
    }

    fn range(
        &self,
        hash: u64,
        start: Bound<Uuid>,
        end: Bound<Uuid>,
    ) -> impl DoubleEndedIterator<Item = Uuid> + use<'_> {
        let bound = |bound: Bound<Uuid>, all: Uuid| match bound {
            Bound::Unbounded => Bound::Included(entry(hash, all)),
            limit @ (Bound::Included(_) | Bound::Excluded(_)) => limit.map(|id| entry(hash, id)),
        };
        let found = self.0.range((bound(start, Uuid::nil()), bound(end, Uuid::max())));
        found.map(|[_, high, low]| Uuid::from_u64_pair(*high, *low))
    }
}

fn lower_case(address: &str) -> Cow<'_, str> {
    Cow::Owned(address.to_lowercase())
}

/// An address in lower case and without its `+tag` (RFC 5233), since all tags reach the same person.
pub(crate) fn mailbox(address: &str) -> String {
    let (local, domain) = address.rsplit_once('@').unwrap_or((address, ""));
    format!("{}@{domain}", local.split_once('+').map_or(local, |(user, _)| user)).to_lowercase()
}

pub(crate) fn terms_of_mail(mail: &Mail) -> impl Iterator<Item = Term<'_>> {
    let terms = [
        Term::MailsAbout(mail.meeting),
        Term::MailsTo(&mail.tenant, lower_case(&mail.address)),
        Term::Mails(&mail.tenant),
        Term::MailsWith(&mail.tenant, std::mem::discriminant(&mail.status)),
    ];
    let is_confirmation = matches!(mail.kind, MailKind::Confirmation { .. });
    let confirmation = is_confirmation.then(|| Term::ConfirmationsTo(&mail.tenant, mailbox(&mail.address)));
    terms.into_iter().chain(mail.sender().map(|sender| Term::MailsBy(&mail.tenant, sender))).chain(confirmation)
}

pub(crate) fn terms_of_key(key: &ApiKey) -> impl Iterator<Item = Term<'_>> {
    let by = Term::KeysBy(&key.tenant, key.created_by.as_ref());
    let of_platform = key.platform.as_ref().map(|_| Term::PlatformKeys);
    [Term::Keys(&key.tenant), Term::KeysOf(&key.tenant, &key.user), by].into_iter().chain(of_platform)
}

pub(crate) fn terms_of_invitation(invitation: &Invitation) -> impl Iterator<Item = Term<'_>> {
    let Invitation { tenant, email, created_by, .. } = invitation;
    let to = email.as_ref().map(|email| Term::InvitationsTo(tenant, lower_case(email)));
    [Term::Invitations(tenant), Term::InvitationsBy(tenant, created_by.as_ref())].into_iter().chain(to)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_are_found_by_their_present_terms() {
        let id = |number: u128| Uuid::from_u128(number << 40);
        let tenant = |name: &str| name.parse::<TenantId>().unwrap();
        let (one, other) = (tenant("one"), tenant("other"));
        let mut lookup = Lookup::default();
        for number in 1..=5 {
            lookup.change(id(number), [], [Term::Keys(&one)]);
        }
        lookup.change(id(3), [Term::Keys(&one)], [Term::Keys(&other), Term::Invitations(&one)]);
        let all = |found: &mut dyn Iterator<Item = Uuid>| found.collect::<Vec<Uuid>>();
        assert_eq!(all(&mut lookup.find(&Term::Keys(&one))), [1, 2, 4, 5].map(id));
        assert_eq!(all(&mut lookup.find(&Term::Keys(&other))), [id(3)]);
        assert_eq!(all(&mut lookup.find_after(&Term::Keys(&one), Some(id(2)))), [4, 5].map(id));
        assert_eq!(all(&mut lookup.find_before(&Term::Keys(&one), Some(id(4))).rev()), [2, 1].map(id));
        for number in 1..=5 {
            lookup.change(id(number), [Term::Keys(&one), Term::Keys(&other), Term::Invitations(&one)], []);
        }
        assert_eq!(lookup, Lookup::default());
    }
}
