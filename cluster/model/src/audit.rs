//! The audit trail: hash chains, in which each entry contains the hash of the previous one. Each tenant has one chain
//! per [`AuditCategory`], so that old entries can be dropped from one chain without breaking the others.
//!
//! When an entry is evicted from the middle of a chain, the next entry records its new predecessor.
//!
//! Personal data in an entry is encrypted with a per-person key that is not in any state, log or snapshot. Deleting
//! that key makes the data unreadable without breaking the chain.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sha2::{Digest as _, Sha256};

use super::{KeyId, MeetingId, ParticipantId, Pseudonym, TenantId, Timestamp, UserId};

/// Enough for most results of [`AuditEntry::line`].
const LINE_BYTES: usize = 640;

/// Identifies the key that encrypts a person's data in the audit trail. A random number, which reveals nothing about
/// the person.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct SubjectId(u64);

impl SubjectId {
    /// The subject of the deletions by retention. It has no key, since these entries name no person.
    pub const RETENTION: Self = Self(0);

    /// The subject of the changes that follow an identity provider. It has no key either.
    pub const PROVIDER: Self = Self(u64::MAX);

    /// The subject of what the cluster does as a consequence of another change. It has no key either.
    pub const AUTOMATIC: Self = Self(u64::MAX - 1);

    #[must_use]
    pub const fn new(number: u64) -> Self {
        Self(number)
    }

    #[must_use]
    pub const fn number(self) -> u64 {
        self.0
    }
}

/// The user on whose behalf a command is proposed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Author {
    /// The tenant whose audit trail records the command.
    pub tenant: TenantId,
    /// The user id, if they have an account. It is used to find their audit entries, for example for erasure.
    pub user: Option<UserId>,
    /// The subject whose key encrypts `sealed`.
    pub subject: SubjectId,
    /// The user's identity and network address, encrypted and encoded as text.
    pub sealed: String,
    /// The request's `Idempotency-Key`, if the client sent one.
    pub request: Option<IdempotencyKey>,
    /// The pseudonym of the author's network address, if the author is a guest.
    pub network: Option<Pseudonym>,
    /// The API key with which the request was made.
    pub key: Option<KeyId>,
}

impl Author {
    /// The author of the changes to users that follow their identity provider.
    #[must_use]
    pub fn provider(tenant: TenantId) -> Self {
        Self { subject: SubjectId::PROVIDER, ..Self::retention(tenant) }
    }

    /// The author of what the cluster does as a consequence of another change.
    #[must_use]
    pub fn automatic(tenant: TenantId) -> Self {
        Self { subject: SubjectId::AUTOMATIC, ..Self::retention(tenant) }
    }

    /// The author of the deletions by retention. They all count as one writer, so they can't evict people's entries.
    #[must_use]
    pub const fn retention(tenant: TenantId) -> Self {
        Self {
            tenant,
            user: None,
            subject: SubjectId::RETENTION,
            sealed: String::new(),
            request: None,
            network: None,
            key: None,
        }
    }
}

/// The writer that an audit entry is charged to for fair eviction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AuditWriter {
    /// The user that the entry's subject belongs to.
    User,
    /// A guest with this network address.
    Guest(Pseudonym),
}

/// Identifies a request that a client may repeat. `name` is a hash of the `Idempotency-Key` and its sender, `content` a
/// hash of the whole request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct IdempotencyKey {
    pub name: u128,
    pub content: u128,
}

/// The SHA-256 hash of an audit entry, which covers all previous entries.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub struct ChainHash([u8; 32]);

/// The privilege level of an action. A full trail evicts from its longest chain, so that ordinary users can't evict
/// the entries about hosts or administrators.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AuditCategory {
    /// Actions that users perform on their own behalf, such as joining and leaving.
    Own,
    /// Actions of hosts in their meetings.
    Meetings,
    /// Actions of administrators on accounts, API keys and personal data.
    Administration,
}

impl AuditCategory {
    /// All categories.
    pub const ALL: [Self; 3] = [Self::Own, Self::Meetings, Self::Administration];
}

/// An entry of the audit trail. [`AuditEntry::line`] is the form that is hashed and exported.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AuditEntry {
    /// The cluster-wide sequence number, starting at 1.
    pub sequence: u64,
    /// The hash of the previous entry in the same chain; zeros in the first one.
    pub previous: ChainHash,
    pub at: Timestamp,
    /// Log index of the command.
    pub revision: u64,
    pub tenant: TenantId,
    /// The audit action, such as `meeting.end`.
    pub action: String,
    /// The meeting that the action applies to.
    pub meeting: Option<MeetingId>,
    /// The participants that the action applies to.
    pub participants: Vec<ParticipantId>,
    /// Any other object of the action: the id of a key or an invitation, or the subject number of a person.
    pub about: Option<String>,
    /// The subject whose key encrypts `sealed`.
    pub subject: SubjectId,
    /// The encrypted identity and network address of the acting user.
    pub sealed: String,
    /// The tenant's chain that the entry belongs to. `None` in entries from cluster version 1, which used one chain for
    /// all tenants.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub category: Option<AuditCategory>,
    /// The hash of this entry's new predecessor, set if the original predecessor was evicted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub follows: Option<ChainHash>,
    /// The writer, used for eviction; `None` before cluster version 3. Not exported, since exports can't be erased.
    #[serde(skip)]
    pub writer: Option<AuditWriter>,
}

impl AuditEntry {
    /// The entry as JSON, with its fields in the order of declaration.
    #[must_use]
    pub fn line(&self) -> String {
        let mut line = Vec::with_capacity(LINE_BYTES);
        serde_json::to_writer(&mut line, self).expect("ids, numbers and texts are JSON");
        String::from_utf8(line).expect("JSON is UTF-8")
    }

    /// SHA-256 of [`AuditEntry::line`] as originally written, without `follows`. The next entry contains this hash.
    #[must_use]
    pub fn hash(&self) -> ChainHash {
        let line = if self.follows.is_some() { Self { follows: None, ..self.clone() }.line() } else { self.line() };
        ChainHash(Sha256::digest(line).into())
    }
}

impl fmt::Display for ChainHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.as_chunks().0.iter().try_for_each(|half| write!(f, "{:032x}", u128::from_be_bytes(*half)))
    }
}

impl fmt::Debug for ChainHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl std::str::FromStr for ChainHash {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        const EXPECTED: &str = "expected 64 hexadecimal digits in lower case";
        let digit = |byte: &u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
        if text.len() != 64 || !text.as_bytes().iter().all(digit) {
            return Err(EXPECTED);
        }
        let mut hash = [0; 32];
        for (byte, at) in hash.iter_mut().zip((0..).step_by(2)) {
            *byte = u8::from_str_radix(&text[at..at + 2], 16).map_err(|_| EXPECTED)?;
        }
        Ok(Self(hash))
    }
}

impl Serialize for ChainHash {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() { serializer.collect_str(self) } else { self.0.serialize(serializer) }
    }
}

impl<'de> Deserialize<'de> for ChainHash {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if deserializer.is_human_readable() {
            String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
        } else {
            <[u8; 32]>::deserialize(deserializer).map(Self)
        }
    }
}
