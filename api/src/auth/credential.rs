//! What a kind of token, link or key declares, and the one function that checks it (`api/adr/0034-credentials.md`).
//!
//! [`Kind`] lists them all. A token's audience and a link's HMAC key exist only in its declaration, so nothing is
//! signed or verified without one. A valid credential only says who is calling: their standing decides the rest.

mod list;

use plenary_directory::model::{SubjectId, TenantId, Timestamp};
use plenary_directory::state::State;

pub(crate) use list::Credential;
pub use list::Kind;

/// Whose rights a credential gives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Holder {
    /// One person's, if it names a user.
    Person,
    Application,
    /// Nobody's: it gives the same to anyone who has it.
    Bearer,
}

/// On whose authority a credential exists.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Issuer {
    /// The cluster, on its holder's or an operator's request.
    Cluster,
    IdentityProvider,
    Administrator,
    Host,
    /// An application or a learning platform, with its key.
    Application,
}

/// How a credential proves that it is genuine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Form {
    /// A JSON Web Token of this cluster with this audience. It ends at its `exp`.
    Signed(&'static str),
    /// Likewise, but `exp` is optional.
    Lasting(&'static str),
    /// An HMAC, whose key is derived from the cluster's secret for this purpose.
    Derived(&'static str),
    /// A secret that the directory stores, usually as a digest.
    Stored,
    /// A JSON Web Token that a configured issuer has signed.
    Foreign,
}

/// What can end a credential, apart from its `exp` and the replacement of the cluster's keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum End {
    /// Its stored end has passed.
    Expiry,
    /// Its record was deleted or replaced. The directory also does that when the access of its maker or owner ends.
    Revocation,
    /// Its holder was disabled.
    Disabling,
    /// Its holder was erased, or their account was removed.
    Erasure,
    /// Its holder's id was linked to another, which closes it.
    Linking,
    PasswordChange,
    SignOut,
    Inactivity,
    /// A host has removed its holder from the meeting.
    Removal,
    /// Its holder has lost the invitation or the access for which they got it.
    Withdrawal,
    /// The next occurrence of its meeting has begun.
    NextOccurrence,
    /// Its issuer no longer has the right to make it.
    Demotion,
    /// The key with which it was obtained no longer works.
    KeyRevocation,
    /// A learning platform shows its recording as unpublished.
    Unpublishing,
    /// A learning platform allows no public link to its recording.
    Protection,
}

/// What a [`Kind`] declares.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Declaration {
    pub holder: Holder,
    pub issuer: Issuer,
    pub form: Form,
    /// In the order in which they are checked.
    pub ends: &'static [End],
}

impl Declaration {
    const fn has(&self, end: End) -> bool {
        let mut ends = self.ends;
        while let [first, rest @ ..] = ends {
            if *first as u8 == end as u8 {
                return true;
            }
            ends = rest;
        }
        false
    }

    /// Whether the credential ends with the access of its holder, and with the authority of its issuer.
    const fn is_complete(&self) -> bool {
        let ends_with_holder = match self.holder {
            Holder::Person => self.has(End::Disabling) || self.has(End::Revocation),
            Holder::Application => self.has(End::Revocation),
            Holder::Bearer => true,
        };
        let ends_with_issuer = match self.issuer {
            Issuer::Administrator => self.has(End::Demotion),
            Issuer::Host => self.has(End::Revocation) || self.has(End::Withdrawal),
            Issuer::Application => self.has(End::KeyRevocation),
            Issuer::Cluster | Issuer::IdentityProvider => true,
        };
        ends_with_holder && ends_with_issuer
    }
}

impl Credential<'_> {
    /// Checks a genuine credential against the directory. Every use of one does this.
    pub(crate) fn check(self, state: &State, now: Timestamp) -> Result<(), End> {
        self.ends(state, now).next().map_or(Ok(()), Err)
    }

    /// The declared ends that have come about.
    pub(super) fn ends(self, state: &State, now: Timestamp) -> impl Iterator<Item = End> {
        self.kind().declaration().ends.iter().copied().filter(move |end| self.has_ended(*end, state, now))
    }
}

/// A person in a link that must hold no personal data: their audit subject, and the log index at which it was made.
pub(crate) type Subject = (SubjectId, u64);

/// Whether the person was disabled after the link was made. Enabling them does not undo that.
fn was_disabled(state: &State, tenant: &TenantId, (subject, since): Subject) -> bool {
    state.owner(subject).is_some_and(|user| state.disabled_at(tenant, user) > Some(since))
}

fn was_erased(state: &State, (subject, _): Subject) -> bool {
    state.owner(subject).is_none()
}
