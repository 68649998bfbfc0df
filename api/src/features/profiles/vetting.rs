//! Compares a sign-in with what is known about its user, because people can edit their address at many providers, and
//! a username can pass to another person (`api/adr/0040-confirmations.md`).

use plenary_directory::model::{folded, is_same_address};
use plenary_directory::state::State;

use crate::app::App;
use crate::auth::User;

/// Takes the addresses that need a confirmation from a user, and returns them.
pub(super) fn withhold_addresses(app: &App, state: &State, user: &mut User) -> Vec<String> {
    let User { tenant, id, .. } = &*user;
    let is_first = !state.signs_in_here(tenant, id) && !state.has_erased_themselves(app.pseudonyms.of_user(tenant, id));
    let counts = |address: &String| {
        let is_own = state.lists_address(tenant, id, address) && !state.is_unconfirmed_address(tenant, id, address);
        is_own || is_first && !state.is_address_taken(tenant, id, address)
    };
    let (kept, withheld): (Vec<String>, Vec<String>) = user.addresses().map(str::to_owned).partition(counts);
    let mut kept = kept.into_iter();
    user.email = kept.next();
    user.other_emails = kept.collect();
    withheld
}

/// Whether a known user's id comes with neither their name nor one of their addresses. An address that is the id
/// passes on with it, so it proves nothing.
pub(super) fn may_be_somebody_else(state: &State, user: &User) -> bool {
    let User { tenant, id, name, .. } = user;
    let is_known =
        |address| state.lists_address(tenant, id, address) || state.is_unconfirmed_address(tenant, id, address);
    let is_renamed = |known: &str| folded(known) != folded(name.as_deref().unwrap_or_default());
    let mut addresses = user.addresses().filter(|address| !is_same_address(address, id.as_str()));
    state.person(tenant, id).is_some_and(|known| is_renamed(&known.name)) && !addresses.any(is_known)
}
