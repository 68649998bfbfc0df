//! Invitations to create an account. The URL fragment of an invitation link holds the invitation's id and a secret.
//! Browsers don't send fragments, so the secret never appears in server or proxy logs. The cluster stores only its
//! digest.
//!
//! Every invitation also has a signed link of the same form, whose secret is an HMAC of the id. Emails and imports use
//! it, because any node can create it later.

use aws_lc_rs::constant_time::verify_slices_are_equal;
use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use plenary_directory::model::{Invitation, InvitationId, TenantId, Timestamp};
use uuid::Uuid;

use super::credential::Kind;
use super::key::hash;
use super::token::Tokens;

/// The number of random bytes in an invitation's secret. They follow the invitation id.
const BYTES: usize = 32;
const ID_BYTES: usize = 16;

/// The default lifetime of an invitation: one week.
const WEEK_MS: i64 = 7 * 24 * 3600 * 1000;

/// The default expiry time of an invitation that is created at `now`.
#[must_use]
pub const fn invited_until(now: Timestamp) -> Timestamp {
    Timestamp::from_millis(now.millis().saturating_add(WEEK_MS))
}

/// The part of an invitation link that precedes the secret. Version 0.1 put the secret in the path instead.
const PATH: &str = "/invite/#";

/// Creates an invitation for a tenant, and the path of its link. The path can't be derived from the stored invitation.
/// `None` if the system's random number generator fails.
#[must_use]
pub fn invite(
    tenant: TenantId,
    email: Option<String>,
    user_type: Option<String>,
    expires_at: Timestamp,
) -> Option<(Invitation, String)> {
    let id = Uuid::now_v7();
    let mut bytes = [0; ID_BYTES + BYTES];
    let (of_id, of_secret) = bytes.split_at_mut(ID_BYTES);
    of_id.copy_from_slice(id.as_bytes());
    aws_lc_rs::rand::fill(of_secret).ok()?;
    let secret = URL_SAFE_NO_PAD.encode(bytes);
    let invitation = Invitation {
        id: InvitationId::from_uuid(id),
        tenant,
        email,
        user_type,
        digest: hash(&secret),
        created_at: Timestamp::default(),
        expires_at,
        created_by: None,
        name: None,
    };
    Some((invitation, format!("{PATH}{secret}")))
}

/// The length of a secret in a link.
const LENGTH: usize = (ID_BYTES + BYTES).div_ceil(3) * 4;

/// Whether a character can be part of a secret or of a token.
const fn is_part(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || matches!(letter, '-' | '_')
}

/// Extracts the secret from pasted text, which can be the secret itself or the whole link with surrounding text. Some
/// email clients wrap it across lines.
pub(crate) fn secret_in(text: &str) -> String {
    let unbroken: String = text.chars().filter(|letter| !letter.is_whitespace()).collect();
    let whole =
        |text: &str| text.rsplit(|letter: char| !is_part(letter)).find(|part| part.len() == LENGTH).map(str::to_owned);
    whole(text).or_else(|| whole(&unbroken)).unwrap_or(unbroken)
}

/// Extracts the token from the link in a meeting invitation, or from a pasted part of that link.
pub(crate) fn token_in(text: &str) -> &str {
    let token = text.rsplit(['#', '=']).next().unwrap_or_default();
    token.trim_matches(|letter: char| !is_part(letter))
}

/// Extracts the invitation id from a secret. `None` if the secret is malformed.
pub(crate) fn parse(secret: &str) -> Option<InvitationId> {
    let bytes: [u8; ID_BYTES + BYTES] = URL_SAFE_NO_PAD.decode(secret).ok()?.try_into().ok()?;
    Some(InvitationId::from_uuid(Uuid::from_slice(&bytes[..ID_BYTES]).ok()?))
}

impl Tokens {
    /// The path of an invitation's signed link.
    pub(crate) fn invitation_path(&self, invitation: InvitationId) -> String {
        format!("{PATH}{}", signed_secret(&self.keys.borrow().of(Kind::AccountInvitation)[0], invitation))
    }

    /// Whether the secret belongs to the invitation.
    pub(crate) fn accepts(&self, invitation: &Invitation, secret: &str) -> bool {
        let keys = self.keys.borrow();
        let signed = keys.of(Kind::AccountInvitation).iter().map(|key| hash(&signed_secret(key, invitation.id)));
        let mut digests = std::iter::once(invitation.digest).chain(signed);
        digests.any(|digest| verify_slices_are_equal(&hash(secret), &digest).is_ok())
    }
}

fn signed_secret(key: &hmac::Key, invitation: InvitationId) -> String {
    let id = invitation.uuid().into_bytes();
    URL_SAFE_NO_PAD.encode([&id, hmac::sign(key, &id).as_ref()].concat())
}

#[cfg(test)]
mod tests {
    use plenary_directory::state::State;

    use super::*;
    use crate::auth::credential::{Credential, End};

    #[test]
    fn an_invitation_accepts_only_its_secret_until_it_expires() {
        let now = Timestamp::from_millis(5_000);
        let new = || invite("campus".parse().unwrap(), None, None, invited_until(now)).unwrap();
        let ((invitation, path), (_, other)) = (new(), new());
        let secret = path.strip_prefix(PATH).unwrap();
        let link = format!("https://meet.example.org{path}");
        for text in [
            secret.to_owned(),
            format!(" {link}\n"),
            format!("/invite/{secret}"),
            format!("<{link}>."),
            format!("{link}&utm_source=mail"),
            format!("Your invitation: {link} (one week)"),
            format!("{} {}", &link[..60], &link[60..]),
        ] {
            assert_eq!(secret_in(&text), secret, "{text}");
        }
        assert_eq!(parse(secret), Some(invitation.id));
        let (tokens, foreign) = (Tokens::new(b"this cluster"), Tokens::new(b"another cluster"));
        let accepts = |path: &str| tokens.accepts(&invitation, &secret_in(path));
        for own in [&path, &tokens.invitation_path(invitation.id)] {
            assert!(accepts(own));
        }
        assert!(!accepts(&other) && !accepts(&foreign.invitation_path(invitation.id)));
        assert_eq!(parse("nonsense"), None);
        let state = State::default();
        let has_expired =
            |now| Credential::AccountInvitation(&invitation).ends(&state, now).any(|end| end == End::Expiry);
        assert_eq!([now, invitation.expires_at].map(has_expired), [false, true]);
    }

    #[test]
    fn a_token_is_found_in_what_people_copy() {
        for text in
            ["a.b-1.c_2", "https://meet.example.org/m/meeting_1#invitation=a.b-1.c_2", "<#invitation=a.b-1.c_2>."]
        {
            assert_eq!(token_in(text), "a.b-1.c_2", "{text}");
        }
    }
}
