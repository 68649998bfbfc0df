//! A person: all their user ids, email addresses and names (`cluster/adr/0023-people.md`).
//!
//! Access belongs to one id, so disabling, removal and roles use [`State::identity_of`]. Data belongs to the person, so
//! search, export and erasure use [`State::whole_identity_of`].

mod links;

use std::collections::{BTreeMap, BTreeSet};
use std::iter::once;

pub use links::LINKED_IDS_MAX;

use crate::format::struct_layout;
use crate::model::{Mail, MeetingId, Participant, SubjectId, TenantId, UserId, is_same_address};
use crate::state::State;

/// How many bytes the addresses and names of former ids can add to an identity, which must fit into one row.
const FORMER_TEXTS_MAX: usize = 10 * 1024;

/// What a text costs in such a row besides its own bytes: a length, and for an address a pseudonym.
const TEXT_OVERHEAD: usize = 16;

/// The ids, names and addresses that identify a person's data in a tenant's records.
#[derive(Debug, Clone, PartialEq)]
pub struct PersonIdentity {
    pub(crate) tenant: TenantId,
    pub(crate) user: UserId,
    /// The names from their tokens and their account, including former ones.
    pub(crate) names: BTreeSet<String>,
    /// Their email addresses, in lower case.
    pub(crate) addresses: BTreeSet<String>,
    /// Addresses that a host entered for them in one meeting. Such an address may be wrong, so it identifies the person
    /// only in that meeting.
    pub(crate) entered_addresses: BTreeSet<(MeetingId, String)>,
    /// The user id is also the address of another user, to whom the invitations with that text belong.
    pub(crate) is_id_shared: bool,
    /// The ids that were linked to `user`, each with its own `is_id_shared`.
    pub(crate) former_ids: BTreeMap<UserId, bool>,
}

struct_layout!(PersonIdentity { tenant, user, names, addresses, entered_addresses } since 5 { is_id_shared } since 6 {
    former_ids
});

impl PersonIdentity {
    /// An identity that consists of a user id.
    pub(crate) fn of_user(tenant: &TenantId, user: &UserId) -> Self {
        let (names, addresses, entered_addresses, former_ids) = Default::default();
        let (tenant, user) = (tenant.clone(), user.clone());
        Self { tenant, user, names, addresses, entered_addresses, is_id_shared: false, former_ids }
    }

    /// The ids and the person's own addresses.
    pub(crate) fn without_names(&self) -> Self {
        Self { names: BTreeSet::new(), entered_addresses: BTreeSet::new(), ..self.clone() }
    }

    /// The texts by which the person's participant records can be found.
    pub(crate) fn search_names(&self) -> impl Iterator<Item = String> {
        let users = self.users().map(|user| user.to_string());
        users.chain(self.addresses.iter().chain(&self.names).cloned())
    }

    /// The user id, or the email address if there is no account.
    #[must_use]
    pub const fn user(&self) -> &UserId {
        &self.user
    }

    /// [`Self::user`], followed by the former ids.
    pub fn ids(&self) -> impl Iterator<Item = &UserId> {
        once(&self.user).chain(self.former_ids.keys())
    }

    pub(crate) fn has_id(&self, user: &UserId) -> bool {
        *user == self.user || self.former_ids.contains_key(user)
    }

    #[must_use]
    pub const fn tenant(&self) -> &TenantId {
        &self.tenant
    }

    /// The person's email addresses, in lower case.
    pub fn addresses(&self) -> impl Iterator<Item = &str> {
        self.addresses.iter().map(String::as_str)
    }

    /// Whether an email address belongs to the person.
    #[must_use]
    pub fn has_address(&self, address: &str) -> bool {
        self.addresses.contains(&address.to_lowercase())
    }

    /// Whether the person is the sender or the recipient of an email.
    #[must_use]
    pub fn concerns(&self, mail: &Mail) -> bool {
        let wrote = || mail.sender().is_some_and(|sender| self.has_id(sender));
        mail.tenant == self.tenant && (wrote() || self.is_recipient(mail.meeting, &mail.address))
    }

    fn is_recipient(&self, meeting: MeetingId, address: &str) -> bool {
        self.has_address(address) || self.entered_addresses.contains(&(meeting, address.to_lowercase()))
    }

    /// Whether an entry in a meeting's list of invitations refers to the person.
    pub(crate) fn invites(&self, meeting: MeetingId, named: &str) -> bool {
        let mut ids = once((&self.user, &self.is_id_shared)).chain(&self.former_ids);
        ids.any(|(id, is_shared)| named == id.as_str() && !is_shared) || self.is_recipient(meeting, named)
    }

    /// Whether a participant record belongs to the person. Records without an account are matched by email address.
    pub(crate) fn owns(&self, record: &Participant) -> bool {
        if let Some(owner) = &record.device.owner {
            return self.is_user(owner);
        }
        let addresses = [record.email.as_deref(), record.user.as_ref().and_then(UserId::address)];
        let by_address = || addresses.into_iter().flatten().any(|address| self.has_address(address));
        record.account().map_or_else(by_address, |user| self.has_id(user))
    }

    /// All user ids that the person has used. Before they had an account, their user id was the URI of their address.
    pub fn users(&self) -> impl Iterator<Item = UserId> {
        self.ids().cloned().chain(self.addresses.iter().filter_map(|address| UserId::of_address(address)))
    }

    /// Whether an id is one of [`Self::users`].
    #[must_use]
    pub fn is_user(&self, user: &UserId) -> bool {
        self.has_id(user) || user.address().is_some_and(|address| self.has_address(address))
    }
}

impl State {
    /// Collects the data that identifies one user id. If `user` is the URI of an email address (see
    /// [`UserId::of_address`]), it refers to the user with that address.
    #[must_use]
    pub fn identity_of(&self, tenant: &TenantId, user: &UserId) -> PersonIdentity {
        self.identity_with(tenant, &self.user_behind(tenant, user), &[], user.address())
    }

    /// Like [`Self::identity_of`], with the user's former ids. An address names the whole person, whichever of their ids
    /// has it. A former id names only itself, so that its next owner gets nothing of the later one.
    #[must_use]
    pub fn whole_identity_of(&self, tenant: &TenantId, user: &UserId) -> PersonIdentity {
        let named = self.user_behind(tenant, user);
        let current = if user.address().is_some() { self.current_id(tenant, &named) } else { &named };
        self.identity_with(tenant, current, self.former_ids(tenant, current), user.address())
    }

    fn user_behind(&self, tenant: &TenantId, user: &UserId) -> UserId {
        let owner = user.address().and_then(|address| {
            // Some user ids are email addresses. Such a user may be known only from an invitation.
            let mut invited = self.records_of(tenant, [address]).filter_map(Participant::account);
            let by_name = || invited.find(|user| is_same_address(user.as_str(), address));
            self.user_at(tenant, address).or_else(by_name).cloned().or_else(|| address.parse().ok())
        });
        owner.unwrap_or_else(|| user.clone())
    }

    /// `asked_at` is the address by which the person was named. It is theirs even if others have it too.
    fn identity_with(
        &self,
        tenant: &TenantId,
        user: &UserId,
        former: &[UserId],
        asked_at: Option<&str>,
    ) -> PersonIdentity {
        let mut identity = PersonIdentity::of_user(tenant, user);
        identity.addresses.extend(self.addresses_of_id(tenant, user));
        identity.names.extend(self.names_of_id(tenant, user));
        let mut room = FORMER_TEXTS_MAX;
        let mut fits = |text: &String| room.checked_sub(text.len() + TEXT_OVERHEAD).map(|left| room = left).is_some();
        identity.addresses.extend(former.iter().flat_map(|id| self.addresses_of_id(tenant, id)).filter(&mut fits));
        identity.names.extend(former.iter().flat_map(|id| self.names_of_id(tenant, id)).filter(&mut fits));

        let is_shared =
            |address: &str| self.is_address_of_others(tenant, address, |id| id == user || former.contains(id));
        let is_id_shared =
            |id: &UserId| self.cluster_version() >= 5 && id.as_str().contains('@') && is_shared(id.as_str());
        identity.addresses.retain(|address| !is_shared(address));
        identity.addresses.extend(asked_at.map(str::to_lowercase));
        identity.is_id_shared = is_id_shared(user);
        identity.former_ids = former.iter().map(|id| (id.clone(), is_id_shared(id))).collect();
        let records: Vec<Participant> = self.participants_of(&identity).cloned().collect();
        self.with_entered_addresses(identity, &records)
    }

    fn addresses_of_id(&self, tenant: &TenantId, user: &UserId) -> impl Iterator<Item = String> {
        let of_person = self.person(tenant, user).into_iter().flat_map(|person| person.addresses());
        of_person.chain(self.account(tenant, user).map(|account| account.email.as_str())).map(str::to_lowercase)
    }

    fn names_of_id(&self, tenant: &TenantId, user: &UserId) -> impl Iterator<Item = String> {
        let current = [self.person(tenant, user).map(|one| &one.name), self.account(tenant, user).map(|one| &one.name)];
        current.into_iter().flatten().chain(self.former_names(tenant, user)).filter(|name| !name.is_empty()).cloned()
    }

    /// Adds the addresses that hosts have entered in the person's participant records, except those of other users.
    #[must_use]
    pub fn with_entered_addresses(&self, mut identity: PersonIdentity, records: &[Participant]) -> PersonIdentity {
        let written = |record: &Participant| Some((record.meeting, record.email.as_ref()?.to_lowercase()));
        let mut entered = std::mem::take(&mut identity.entered_addresses);
        entered.extend(records.iter().filter_map(written));
        entered.retain(|(_, at)| !self.is_address_of_others(&identity.tenant, at, |id| identity.has_id(id)));
        PersonIdentity { entered_addresses: entered, ..identity }
    }

    /// The audit subjects of a person.
    pub fn subjects_of<'s>(&'s self, identity: &'s PersonIdentity) -> impl Iterator<Item = SubjectId> + 's {
        identity.users().flat_map(|user| {
            let unlinked = self.unlinked_subject(&identity.tenant, &user);
            self.subjects(&identity.tenant, &user).chain(unlinked).collect::<Vec<_>>()
        })
    }

    /// The participant records of a person in all resident meetings of the tenant.
    pub fn participants_of<'s>(&'s self, identity: &'s PersonIdentity) -> impl Iterator<Item = &'s Participant> {
        let names = identity.addresses.iter().flat_map(|address| [address.clone(), format!("mailto:{address}")]);
        let names = names.chain(identity.ids().map(UserId::to_string));
        self.records_of(&identity.tenant, names).filter(|record| identity.owns(record))
    }

    /// The meetings that may list a person as creator or invitee. Meetings that they only joined are not included.
    #[must_use]
    pub fn meetings_naming_person(&self, identity: &PersonIdentity) -> BTreeSet<MeetingId> {
        self.meetings_naming(&identity.tenant, identity.addresses().chain(identity.ids().map(UserId::as_str)))
    }
}
