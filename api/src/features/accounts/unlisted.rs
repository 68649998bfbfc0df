//! The people about whom data is stored although they are not in the user directory: guests, and the users of
//! applications. Only administrators find them, in order to export or erase that data.

use std::collections::{BTreeMap, BTreeSet};

use plenary_directory::model::{KeyId, TenantId, UserId, UserKind};
use plenary_directory::state::{ArchivedPerson, State};

use super::people::data_subject;
use crate::app::App;
use crate::auth::audit::Actor;

/// All such people of a tenant, each with the name from the best source. People of whom the state has no name are
/// included only if `text` is exactly their id or address.
pub(super) fn unlisted_people(
    app: &App,
    state: &State,
    tenant: &TenantId,
    text: &str,
) -> BTreeMap<UserId, ArchivedPerson> {
    let is_unlisted = |id: &UserId| !state.is_in_directory(tenant, id) && is_person(state, tenant, id);
    let unverified = |name| ArchivedPerson { name, is_unverified: true };
    let mut people: BTreeMap<UserId, ArchivedPerson> =
        state.archived_names(tenant).map(|(id, person)| (id.clone(), person.clone())).collect();
    for one in state.meetings().filter(|one| one.tenant == *tenant).flat_map(|one| state.participants(one.id)) {
        // An encoder or an invitation may have any name.
        if let Some(id) = one.person().filter(|id| one.user.is_some() || !people.contains_key(id)) {
            people.insert(id, ArchivedPerson { name: one.name.clone(), is_unverified: one.is_unverified() });
        }
    }
    people.retain(|id, _| is_unlisted(id));

    // The audit trail outlasts meetings. It does not say who vouched for a name.
    let mut seen = BTreeSet::new();
    let resident = state.audit(0).rev().filter(|entry| entry.tenant == *tenant);
    let authors = resident.map(|entry| (entry.subject, entry.sealed.as_str())).chain(state.archived_subjects(tenant));
    for (subject, sealed) in authors.filter(|(subject, _)| seen.insert(*subject)) {
        if let Some(id) = state.owner(subject).filter(|id| !people.contains_key(id) && is_unlisted(id)) {
            let sealed = app.settings.keyring.open(subject, sealed);
            let actor = sealed.and_then(|text| serde_json::from_str::<Actor>(&text).ok());
            people.insert(id.clone(), unverified(actor.and_then(|actor| actor.name).unwrap_or_default()));
        }
    }

    let named = data_subject(state, tenant, text).filter(|id| !people.contains_key(id) && is_unlisted(id));
    let named = named.filter(|id| state.has_data_of(&state.whole_identity_of(tenant, id)));
    people.extend(named.map(|id| (id, unverified(String::new()))));
    people
}

/// Whether an id is that of a person, and not of a program.
fn is_person(state: &State, tenant: &TenantId, id: &UserId) -> bool {
    match id.kind() {
        UserKind::Application | UserKind::Integration => false,
        UserKind::External => id.as_str().parse::<KeyId>().is_err() && state.keys_of(tenant, id).next().is_none(),
        UserKind::Account
        | UserKind::Guest
        | UserKind::Address(_)
        | UserKind::ApplicationUser(_)
        | UserKind::IntegrationUser => true,
    }
}
