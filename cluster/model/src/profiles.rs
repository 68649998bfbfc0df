//! What the cluster stores about a user besides their account.

/// A user's preferences, and the identity provider through which they sign in.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Profile {
    /// A language tag (BCP 47); `None` follows the browser.
    pub language: Option<String>,
    /// An IANA time zone; `None` follows the browser.
    pub timezone: Option<String>,
    /// The issuer URL of the provider of the user's latest single sign-on.
    pub issuer: Option<String>,
    /// Log index of the entry that created the record, or last disabled the user or changed their role. Single sign-on
    /// sessions from before that entry are invalid, so they stay ended when the user comes back.
    pub created_revision: u64,
    /// The language in which the web client last appeared without a chosen `language`.
    pub browser_language: Option<String>,
    /// Whether `issuer` was asked for a persistent id. Asking for another kind would give its users other ids.
    pub has_persistent_id: bool,
    /// The addresses from `issuer` that count only once the user or an administrator has confirmed them.
    pub unconfirmed_emails: Vec<String>,
    /// The name in a sign-in that was refused, because the id may have passed to another person.
    pub unconfirmed_name: Option<String>,
}

impl Profile {
    /// The first cluster version that can store [`Self::has_persistent_id`].
    pub const PERSISTENT_IDS_SINCE_VERSION: u8 = 6;

    /// The first cluster version that stores what is unconfirmed.
    pub const CONFIRMATIONS_SINCE_VERSION: u8 = 7;
}
