//! Identifies the author of a change for the audit trail. Personal data is encrypted with a separate key for each
//! person, so that deleting the key erases it.

use plenary_directory::model::{Author, IdempotencyKey, KeyId, SubjectId, TenantId, UserKind};
use plenary_directory::state::State;
use serde::{Deserialize, Serialize};

use super::pseudonyms::{self, Pseudonyms};
use super::{DEFAULT_TENANT, Keyring, User};
use crate::client_address::ClientAddress;

/// The person who made a request, and their IP address.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Actor {
    /// The user id. Guests have only a name.
    pub(crate) user_id: Option<String>,
    pub(crate) name: Option<String>,
    /// The IP address of the client.
    pub(crate) address: Option<String>,
    /// The API key with which the request was made.
    #[serde(skip)]
    pub(crate) key: Option<KeyId>,
}

impl Actor {
    /// An actor who is identified only by IP address.
    pub(crate) fn anonymous(ClientAddress(address): ClientAddress) -> Self {
        Self { address: address.map(|address| address.to_canonical().to_string()), ..Self::default() }
    }

    /// An actor for an authenticated user.
    pub(crate) fn user(user: &User, address: ClientAddress) -> Self {
        Self { user_id: Some(user.id.to_string()), name: user.name.clone(), ..Self::anonymous(address) }
    }
}

/// The data that the audit trail stores about a request.
#[derive(Debug, Clone, Copy)]
pub(crate) struct AuditContext<'a> {
    pub(crate) tenant: &'a TenantId,
    pub(crate) actor: &'a Actor,
    /// The hash of the request's `Idempotency-Key`, if it has one.
    pub(crate) request: Option<IdempotencyKey>,
}

impl AuditContext<'_> {
    /// Builds the encrypted author record for a command. `None` if the system's random number generator fails.
    pub(crate) fn author(self, state: &State, keyring: &Keyring, pseudonyms: &Pseudonyms) -> Option<Author> {
        let Self { tenant, actor, request } = self;
        let user = actor.user_id.as_ref().and_then(|id| id.parse().ok());
        let text = serde_json::to_string(actor).ok()?;
        let seal = |subject| keyring.seal(subject, &text).map(|sealed| (subject, sealed));
        let known = user.as_ref().and_then(|user| state.subject_for_entries(tenant, user)).and_then(seal);
        let (subject, sealed) = known.or_else(|| seal(new_subject()?))?;
        let is_guest = user.as_ref().is_none_or(|user| user.kind() == UserKind::Guest);
        let network = (is_guest && state.cluster_version() >= pseudonyms::SINCE_CLUSTER_VERSION).then(|| {
            let address = ClientAddress(actor.address.as_ref().and_then(|address| address.parse().ok()));
            pseudonyms.of_address_for(tenant, address)
        });
        let key = actor.key.filter(|_| state.cluster_version() >= 4);
        Some(Author { tenant: tenant.clone(), user, subject, sealed, request, network, key })
    }
}

/// The author of an operator's command that affects all tenants. `None` if the system's random number generator fails.
#[must_use]
pub fn operator(keyring: &Keyring) -> Option<Author> {
    let actor = Actor { name: Some("Operator".to_owned()), ..Actor::default() };
    let (tenant, subject) = (DEFAULT_TENANT.parse().ok()?, new_subject()?);
    let sealed = keyring.seal(subject, &serde_json::to_string(&actor).ok()?)?;
    Some(Author { tenant, user: None, subject, sealed, request: None, network: None, key: None })
}

fn new_subject() -> Option<SubjectId> {
    let mut number = [0; 8];
    aws_lc_rs::rand::fill(&mut number).ok()?;
    Some(SubjectId::new(u64::from_be_bytes(number)))
}
