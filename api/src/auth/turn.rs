//! Credentials for TURN servers (RFC 8656), which relay media for clients that can't reach a node directly.
//!
//! Nodes that serve TLS have a built-in TURN server. Plenary also works with every outside server that accepts
//! credentials signed with a shared secret, such as coturn with `use-auth-secret`. Each participant gets separate
//! credentials, which expire (draft-uberti-behave-turn-rest-00 §2.2).

use std::fmt::{self, Display};
use std::time::Duration;

use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use plenary_directory::model::Timestamp;
use plenary_protocol::IceServer;

use super::TokenKeys;
use super::credential::Kind;

/// The lifetime of the credentials. An outside server keeps checking them for the whole connection (RFC 8656 §7.1).
const LIFETIME: Duration = Duration::from_hours(24);

/// The age at which connected clients get new credentials. It leaves a margin for devices that sleep for hours.
pub(crate) const RENEW_AFTER: Duration = Duration::from_hours(12);
const _: () = assert!(RENEW_AFTER.as_secs() * 2 <= LIFETIME.as_secs());

/// The built-in TURN server of this node. Its credentials are valid on every node.
#[derive(Debug, Clone)]
pub struct BuiltInTurn {
    /// The URL, such as `turns:meet.example.org:443?transport=tcp`.
    pub url: String,
}

impl BuiltInTurn {
    /// The server, with credentials for `user`.
    #[must_use]
    pub fn server(&self, keys: &TokenKeys, user: &impl Display, now: Timestamp) -> IceServer {
        let username = username(user, now);
        let credential = keys.of(Kind::TurnPassword).first().map(|key| password(key, &username));
        IceServer { urls: vec![self.url.clone()], username: Some(username), credential }
    }

    /// The passwords that are valid for a user name: none if it has expired, and several while the cluster replaces its
    /// keys.
    #[must_use]
    pub fn passwords(keys: &TokenKeys, username: &str, now: Timestamp) -> Vec<String> {
        let expiry = username.split_once(':').and_then(|(expiry, _)| expiry.parse::<i64>().ok());
        let is_valid = expiry.is_some_and(|expiry| expiry > now.millis() / 1_000);
        keys.of(Kind::TurnPassword).iter().filter(|_| is_valid).map(|key| password(key, username)).collect()
    }

    /// The participant or user for whom a user name was issued.
    #[must_use]
    pub fn user(username: &str) -> &str {
        username.split_once(':').map_or(username, |(_, user)| user)
    }
}

fn username(user: &impl Display, now: Timestamp) -> String {
    let expiry = now.millis() / 1_000 + i64::try_from(LIFETIME.as_secs()).unwrap_or(i64::MAX);
    format!("{expiry}:{user}")
}

fn password(key: &hmac::Key, username: &str) -> String {
    STANDARD.encode(hmac::sign(key, username.as_bytes()))
}

/// Outside TURN servers that share a secret with this cluster.
#[derive(Clone)]
pub struct Turn {
    /// The URLs, such as `turn:turn.example.org:3478?transport=udp`.
    pub urls: Vec<String>,
    /// The servers' `static-auth-secret`.
    pub secret: String,
}

impl Turn {
    /// The servers, with credentials for `user`.
    #[must_use]
    pub fn server(&self, user: &impl Display, now: Timestamp) -> IceServer {
        let username = username(user, now);
        let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, self.secret.as_bytes());
        let credential = password(&key, &username);
        IceServer { urls: self.urls.clone(), username: Some(username), credential: Some(credential) }
    }
}

impl fmt::Debug for Turn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The secret must not appear in logs.
        f.debug_struct("Turn").field("urls", &self.urls).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_match_those_of_a_turn_server() {
        let turn = Turn { urls: vec!["turn:a".to_owned()], secret: "north".to_owned() };
        let server = turn.server(&"participant_1", Timestamp::from_millis(1_000_000_000_500));
        assert_eq!(server.urls, ["turn:a"]);
        assert_eq!(server.username.as_deref(), Some("1000086400:participant_1"));
        // printf 1000086400:participant_1 | openssl dgst -sha1 -hmac north -binary | base64
        assert_eq!(server.credential.as_deref(), Some("6/duLsjXcsCKDhhsvC+BX04HV6k="));
        assert!(!format!("{turn:?}").contains("north"));
    }

    #[test]
    fn built_in_credentials_are_valid_until_they_expire_or_their_key_is_revoked() {
        let (old, new) = (b"old".as_slice(), b"new".as_slice());
        let hour = |hour: i64| Timestamp::from_millis(hour * 3_600_000);
        let server = BuiltInTurn { url: "turns:a".to_owned() }.server(&TokenKeys::new(old, []), &"ada:1", hour(0));
        let (username, password) = (server.username.unwrap(), server.credential.unwrap());
        let is_valid =
            |keys: TokenKeys, username: &str, now| BuiltInTurn::passwords(&keys, username, now).contains(&password);
        assert_eq!(BuiltInTurn::user(&username), "ada:1");
        assert!(is_valid(TokenKeys::new(old, []), &username, hour(23)));
        assert!(is_valid(TokenKeys::new(new, [old]), &username, hour(23)));
        assert!(!is_valid(TokenKeys::new(new, []), &username, hour(23)));
        assert!(!is_valid(TokenKeys::new(old, []), &username, hour(24)));
        assert!(!is_valid(TokenKeys::new(old, []), &format!("9{username}"), hour(24)));
    }
}
