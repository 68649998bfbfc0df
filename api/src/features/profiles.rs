//! What users do with their own identity: preferences, single sign-on, confirmations and password resets.

mod confirmations;
mod ldap;
mod me;
mod password_sign_in;
mod provider_users;
mod redirect_provider;
mod reset;
pub(crate) mod routes;
pub(crate) mod saml;
mod saml_key;
mod sign_out;
mod single_sign_on;
pub(crate) mod single_use;
mod test_sign_in;
mod token_hint;
mod vetting;
pub(crate) mod view;
