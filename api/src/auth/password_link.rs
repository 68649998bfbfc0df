//! The secret of the invitation link that bypasses a meeting's password. It is in the URL fragment, which browsers don't
//! send, and is never stored: it is an HMAC of the meeting's id, its password hash and the number of revoked links. The
//! hash is salted, so setting any password revokes the link.

use aws_lc_rs::constant_time::verify_slices_are_equal;
use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use plenary_directory::model::Meeting;

use super::credential::Kind;
use super::token::Tokens;

/// Domain separation from the invitations to create an account, which have the same keys.
const PURPOSE: &[u8] = b"meeting password";

/// The length of a secret. Nobody can guess 144 bits, so attempts need no limit of their own.
const BYTES: usize = 18;

/// Whether an `invitation` has the form of such a secret. The personal tokens in emails are much longer.
pub(crate) const fn is_password_link(invitation: &str) -> bool {
    invitation.len() == BYTES / 3 * 4
}

impl Tokens {
    /// The secret of a meeting's current link. `None` if it has no password.
    pub(crate) fn password_link(&self, meeting: &Meeting) -> Option<String> {
        secret(&self.keys.borrow().of(Kind::PasswordLink)[0], meeting)
    }

    /// Whether `invitation` is the secret of the meeting's current link.
    pub(super) fn is_password_link_of(&self, meeting: &Meeting, invitation: &str) -> bool {
        let keys = self.keys.borrow();
        let mut secrets = keys.of(Kind::PasswordLink).iter().filter_map(|key| secret(key, meeting));
        secrets.any(|secret| verify_slices_are_equal(secret.as_bytes(), invitation.as_bytes()).is_ok())
    }
}

fn secret(key: &hmac::Key, meeting: &Meeting) -> Option<String> {
    let (id, revoked) = (meeting.id.uuid().into_bytes(), meeting.revoked_links.to_be_bytes());
    let parts: [&[u8]; 4] = [PURPOSE, &id, &revoked, meeting.password_hash.as_ref()?.as_bytes()];
    Some(URL_SAFE_NO_PAD.encode(&hmac::sign(key, &parts.concat()).as_ref()[..BYTES]))
}
