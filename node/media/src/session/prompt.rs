//! Prompts a client to nominate a path without delay.
//!
//! Pion nominates a valid path at its next timer, after 200 ms, or as soon as its peer checks that path. An ICE-lite
//! agent sends no checks (RFC 8445 §2.5), so this one follows each of its first responses. The result is not used.
//!
//! **Invariant:** a prompt goes only to the source of an authentic check, and only before the session has connected.

use aws_lc_rs::hmac::{self, HMAC_SHA1_FOR_LEGACY_USE_ONLY};
use str0m::ice::StunMessage;

/// The maximum number of prompts. A client checks one path for each pair of addresses, and nominates only the best.
const MAX_PROMPTS: u8 = 16;
/// RFC 8839 §5.4: the maximum length of a username fragment and of a password.
const MAX_CREDENTIAL_BYTES: usize = 256;
/// Enough for a check with the longest username.
const MAX_CHECK_BYTES: usize = 512;
/// The lowest priority. It would count only if the client did not know the node's address.
const PRIORITY: u32 = 1;

pub(super) struct Prompt {
    username: String,
    /// The client's password.
    password: String,
    left: u8,
}

impl Prompt {
    /// Reads the credentials from the client's description, since str0m does not reveal them.
    pub(super) fn new(sdp: &str, own_ufrag: &str) -> Option<Self> {
        let value = |name: &str| {
            let value = sdp.lines().find_map(|line| line.strip_prefix(name))?.trim();
            (value.len() <= MAX_CREDENTIAL_BYTES).then_some(value)
        };
        let username = format!("{}:{own_ufrag}", value("a=ice-ufrag:")?);
        Some(Self { username, password: value("a=ice-pwd:")?.to_owned(), left: MAX_PROMPTS })
    }

    /// The check to send after a datagram, if that is the response to one of the client's checks.
    pub(super) fn after(&mut self, sent: &[u8]) -> Option<Vec<u8>> {
        let response = StunMessage::parse(sent).ok().filter(StunMessage::is_successful_binding_response)?;
        self.left = self.left.checked_sub(1)?;
        // Each agent matches only responses against its transaction ids, so the client's id is as good as a new one.
        let id = response.trans_id();
        let (is_controlling, tie_breaker, nominates) = (false, 0, false);
        let check = StunMessage::binding_request(&self.username, id, is_controlling, tie_breaker, PRIORITY, nominates);
        let mut bytes = vec![0; MAX_CHECK_BYTES];
        let length = check.to_bytes(Some(self.password.as_bytes()), &mut bytes, sign).ok()?;
        bytes.truncate(length);
        Some(bytes)
    }
}

/// RFC 8489 §14.5: the value of MESSAGE-INTEGRITY.
fn sign(password: &[u8], parts: &[&[u8]]) -> [u8; 20] {
    let key = hmac::Key::new(HMAC_SHA1_FOR_LEGACY_USE_ONLY, password);
    hmac::sign(&key, &parts.concat()).as_ref().try_into().expect("SHA-1 has 20 bytes")
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use str0m::ice::TransId;

    use super::*;

    fn response() -> Vec<u8> {
        let mut bytes = vec![0; MAX_CHECK_BYTES];
        let response = StunMessage::binding_reply(TransId::new(), SocketAddr::from(([192, 0, 2, 1], 1)));
        let length = response.to_bytes(Some(b"own"), &mut bytes, sign).unwrap();
        bytes[..length].to_vec()
    }

    fn prompt(ufrag: &str) -> Option<Prompt> {
        Prompt::new(&format!("v=0\r\na=ice-ufrag:{ufrag}\r\na=ice-pwd:secret\r\n"), "ours")
    }

    #[test]
    fn a_prompt_is_a_check_of_the_controlled_agent_with_the_clients_credentials() {
        let check = prompt("theirs").unwrap().after(&response()).unwrap();
        let check = StunMessage::parse(&check).unwrap();
        assert!(check.is_binding_request() && check.verify(b"secret", sign));
        assert_eq!(check.split_username(), Some(("theirs", "ours")));
        assert!(check.ice_controlled().is_some() && !check.use_candidate());
    }

    #[test]
    fn only_the_first_responses_are_followed_by_a_prompt() {
        let mut prompt = prompt("theirs").unwrap();
        assert_eq!(prompt.after(&[22; 100]), None, "a DTLS record");
        assert_eq!((0..100).filter_map(|_| prompt.after(&response())).count(), usize::from(MAX_PROMPTS));
    }

    #[test]
    fn a_username_that_is_too_long_gets_no_prompt() {
        assert!(prompt(&"u".repeat(MAX_CREDENTIAL_BYTES + 1)).is_none());
    }
}
