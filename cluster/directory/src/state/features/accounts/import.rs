//! Invites many people at once.
//!
//! A log entry holds a few hundred people. A larger import first stores parts, which have no effect until its last
//! command invites the people of all parts. The parts of an import that never finishes are discarded by the tenant's
//! next import, erasure or removal of an account.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{ACCOUNT_TEXT_MAX, AccountCommand, INVITATIONS_CAP, text_size};
use crate::format::struct_layout;
use crate::model::{Invitation, InvitationId, MailQuota, TenantId, Timestamp, UserId};
use crate::record::measure;
use crate::state::{AccountRejection, Applied, Rejection, State};

/// The maximum number of people in one import.
pub const IMPORT_MAX: usize = 5_000;

/// The maximum size of the people in one part, in bytes. A part must fit into one log entry and one row.
const PART_BYTES: usize = if cfg!(test) { 64 } else { 24 * 1024 };

/// A person to invite.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InvitedPerson {
    pub email: String,
    pub name: Option<String>,
    pub user_type: Option<String>,
}

/// The last command of an import. It replaces open invitations to the same addresses, and is rejected if one of the
/// addresses has an account.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Import {
    pub tenant: TenantId,
    /// A random number that distinguishes the parts of concurrent imports.
    pub number: u64,
    /// The number of parts that were stored before.
    pub parts: u32,
    /// The people who are in no part.
    pub people: Vec<InvitedPerson>,
    pub expires_at: Timestamp,
    /// The quota for the emails; `None` sends no emails.
    pub mail: Option<MailQuota>,
}

struct_layout!(InvitedPerson { email, name, user_type });
struct_layout!(Import { tenant, number, parts, people, expires_at, mail });

impl Import {
    /// Moves the people who don't fit into one log entry into parts. The commands must be proposed in this order.
    #[must_use]
    pub fn into_commands(mut self) -> Vec<AccountCommand> {
        let (mut commands, mut size) = (Vec::new(), 0);
        for person in std::mem::take(&mut self.people) {
            let bytes = measure(&person).0;
            if size + bytes > PART_BYTES {
                let (tenant, people) = (self.tenant.clone(), std::mem::take(&mut self.people).into());
                commands.push(AccountCommand::AddImportPart { tenant, import: self.number, part: self.parts, people });
                (self.parts, size) = (self.parts + 1, 0);
            }
            size += bytes;
            self.people.push(person);
        }
        commands.push(AccountCommand::Import(Arc::new(self)));
        commands
    }
}

impl State {
    pub(super) fn add_import_part(
        &mut self,
        tenant: &TenantId,
        import: u64,
        part: u32,
        people: &Arc<[InvitedPerson]>,
    ) -> Result<Applied, Rejection> {
        if part == 0 {
            self.discard_import_parts(tenant);
        } else if self.parts_of_import(tenant, import).count() != part as usize {
            return Err(AccountRejection::ImportInterrupted.into());
        }
        self.import_parts.insert((tenant.clone(), part), (import, Arc::clone(people)));
        Ok(Applied::Done)
    }

    pub(super) fn import_users(&mut self, import: &Import, by: Option<&UserId>) -> Result<Applied, Rejection> {
        let Import { tenant, number, parts, .. } = import;
        if self.parts_of_import(tenant, *number).count() != *parts as usize {
            return Err(AccountRejection::ImportInterrupted.into());
        }
        let people: Vec<&InvitedPerson> =
            self.parts_of_import(tenant, *number).flatten().chain(&import.people).collect();
        let replaced = people.iter().flat_map(|one| self.invitations_to(tenant, &one.email));
        let replaced: BTreeSet<InvitationId> = replaced.map(|one| one.id).collect();
        self.check_import(tenant, &people, &replaced)?;
        if let Some((quota, by)) = import.mail.zip(by) {
            self.check_mail_quota(tenant, by, people.len(), quota)?;
        }
        let invitation = |(id, person): (InvitationId, &InvitedPerson)| Invitation {
            id,
            tenant: tenant.clone(),
            email: Some(person.email.clone()),
            user_type: person.user_type.clone(),
            digest: [0; 32],
            created_at: self.now,
            expires_at: import.expires_at,
            created_by: by.cloned(),
            name: person.name.clone(),
        };
        let invitations: Vec<Invitation> = self.ids_for_import(import).zip(people).map(invitation).collect();
        self.discard_import_parts(tenant);
        self.delete_expired_invitations();
        for id in replaced {
            self.remove_invitation(id);
        }
        if import.mail.is_some() {
            self.queue_invitation_mails(tenant, &invitations, by);
        }
        for invitation in invitations {
            self.add_invitation(invitation);
        }
        Ok(Applied::Done)
    }

    /// The ids of the invitations that an import creates in the current log entry.
    pub(super) fn ids_for_import(&self, import: &Import) -> impl Iterator<Item = InvitationId> {
        let people = self.parts_of_import(&import.tenant, import.number).flatten().count() + import.people.len();
        (0_u32..).take(people).map(|place| InvitationId::from_uuid(self.derived_id(&place.to_be_bytes())))
    }

    fn check_import(
        &self,
        tenant: &TenantId,
        people: &[&InvitedPerson],
        replaced: &BTreeSet<InvitationId>,
    ) -> Result<(), Rejection> {
        let size = |one: &&InvitedPerson| text_size([Some(&one.email), one.name.as_ref(), one.user_type.as_ref()]);
        if people.len() > IMPORT_MAX || people.iter().any(|one| size(one) > ACCOUNT_TEXT_MAX) {
            return Err(Rejection::TooLarge);
        }
        if people.iter().any(|one| self.account_at(&one.email, tenant).is_some()) {
            return Err(AccountRejection::EmailTaken.into());
        }
        let kept = self.invitations(tenant).filter(|one| one.expires_at > self.now && !replaced.contains(&one.id));
        if kept.count() + people.len() > INVITATIONS_CAP {
            Err(AccountRejection::TooManyInvitations.into())
        } else {
            Ok(())
        }
    }

    fn parts_of_import(&self, tenant: &TenantId, import: u64) -> impl Iterator<Item = &[InvitedPerson]> {
        let parts = self.import_parts.prefixed(tenant, None).map(|(_, part)| part);
        parts.filter(move |(of, _)| *of == import).map(|(_, people)| &**people)
    }

    pub(super) fn discard_import_parts(&mut self, tenant: &TenantId) {
        for key in self.import_parts.prefixed(tenant, None).map(|(key, _)| key.clone()).collect::<Vec<_>>() {
            self.import_parts.remove(&key);
        }
    }

    /// Whether an invitation or an unfinished import has this address (lower case).
    pub(crate) fn is_being_invited(&self, tenant: &TenantId, address: &str) -> bool {
        let mut unfinished = self.import_parts.prefixed(tenant, None).flat_map(|(_, (_, people))| people.iter());
        self.invitations_to(tenant, address).next().is_some()
            || unfinished.any(|one| one.email.to_lowercase() == address)
    }
}
