//! The directory of a tenant's users.

use super::{TenantId, Timestamp, UserId, words};

/// The user type of administrators. Tenants define all other types.
pub const ADMIN: &str = "admin";

/// A user with an account, as described by their latest token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Person {
    /// The tenant. Users of other tenants can't find this person.
    pub tenant: TenantId,
    pub id: UserId,
    /// The name; empty if no token contained one.
    pub name: String,
    pub email: Option<String>,
    /// The user's type, such as `teacher`. Each tenant defines its own.
    pub user_type: Option<String>,
    /// The URL of a profile picture.
    pub image: Option<String>,
    /// When this record was last updated.
    pub seen_at: Timestamp,
}

impl Person {
    /// The words by which this person is found, as [`words`] returns them. May contain duplicates.
    pub fn words(&self) -> impl Iterator<Item = String> {
        let texts = [Some(&self.name), self.email.as_ref()];
        let words: Vec<String> = texts.into_iter().flatten().flat_map(|text| words(text)).collect();
        words.into_iter()
    }
}
