//! Pseudonyms: keyed hashes that let the cluster recognise IP addresses and people without storing who they are.

use aws_lc_rs::hmac;
use plenary_directory::model::{MeetingId, Pseudonym, TenantId, UserId};

use super::User;
use crate::client_address::ClientAddress;

/// Domain separation from other uses of the secret.
const PURPOSE: &[u8] = b"plenary pseudonyms";

/// The first cluster version that stores pseudonyms, the owners of WHIP and WHEP clients, and the editors of whiteboard elements.
pub(crate) const SINCE_CLUSTER_VERSION: u8 = 3;

/// The key of the hashes, derived from the secret of the cluster.
#[derive(Debug, Clone)]
pub(crate) struct Pseudonyms(hmac::Key);

impl Pseudonyms {
    pub(crate) fn new(secret: &[u8]) -> Self {
        let derived = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), PURPOSE);
        Self(hmac::Key::new(hmac::HMAC_SHA256, derived.as_ref()))
    }

    /// The pseudonym of a guest's network address within one meeting.
    pub(crate) fn of_address_in(&self, meeting: MeetingId, address: ClientAddress) -> Pseudonym {
        self.hash(&format!("meeting\0{meeting}\0{address}"))
    }

    /// The pseudonym of a caller's number within one meeting.
    pub(crate) fn of_number_in(&self, meeting: MeetingId, number: &str) -> Pseudonym {
        self.hash(&format!("number\0{meeting}\0{number}"))
    }

    /// The pseudonym of a guest's network address in a tenant's audit trail.
    pub(crate) fn of_address_for(&self, tenant: &TenantId, address: ClientAddress) -> Pseudonym {
        self.hash(&format!("audit\0{tenant}\0{address}"))
    }

    /// The pseudonym of a user, or of an email address as in [`UserId::of_address`].
    pub(crate) fn of_user(&self, tenant: &TenantId, user: &UserId) -> Pseudonym {
        self.hash(&format!("user\0{tenant}\0{user}"))
    }

    /// The pseudonym of a label by which the identity provider with this id can end sessions.
    pub(crate) fn of_session_label(&self, provider: &str, label: &str) -> Pseudonym {
        self.hash(&format!("session\0{provider}\0{label}"))
    }

    /// The pseudonyms under which a user may have been blocked before their data was erased.
    pub(crate) fn of_person(&self, user: &User) -> Vec<Pseudonym> {
        let by_mail = user.addresses().filter_map(|email| UserId::of_address(&email.to_lowercase()));
        by_mail.chain([user.id.clone()]).map(|id| self.of_user(&user.tenant, &id)).collect()
    }

    fn hash(&self, text: &str) -> Pseudonym {
        let tag = hmac::sign(&self.0, text.as_bytes());
        Pseudonym::new(tag.as_ref().iter().take(8).fold(0, |hash, byte| hash << 8 | u64::from(*byte)))
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn an_address_is_recognised_only_within_a_meeting_and_with_the_secret() {
        let of = |secret: &[u8], meeting: u128, address: &str| {
            let meeting = MeetingId::from_uuid(Uuid::from_u128(meeting));
            Pseudonyms::new(secret).of_address_in(meeting, ClientAddress(address.parse().ok()))
        };
        let first = of(b"one", 1, "2001:db8::1");
        assert_eq!(first, of(b"one", 1, "2001:db8::2"), "a client has a whole prefix");
        for other in [of(b"one", 1, "2001:db9::1"), of(b"one", 2, "2001:db8::1"), of(b"two", 1, "2001:db8::1")] {
            assert_ne!(first, other);
        }
    }
}
