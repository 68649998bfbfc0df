//! Finds the session that a datagram belongs to.
//!
//! A network path is used only after the session's `Rtc` has accepted a STUN check on it, so nobody can inject packets
//! into a session by guessing addresses. STUN messages are always assigned by the local ufrag in their username: a
//! client that starts a new session from the same port must not reach the old one. All other datagrams are assigned by
//! path.
//!
//! **Invariant:** unknown datagrams are not answered.

use std::collections::HashMap;
use str0m::ice::StunMessage;

use crate::io::Path;
use crate::session::SessionKey;

/// RFC 8489 §5: the length of a STUN header. RFC 7983 §7: the first byte of a STUN message is below 4.
const STUN_HEADER: usize = 20;
const STUN_FIRST_BYTE: u8 = 3;

/// The session of a datagram.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Target {
    /// The datagram arrived on a verified path of this session.
    Known(SessionKey),
    /// The datagram contains the ufrag of this session, which still has to authenticate it.
    Claimed(SessionKey),
}

/// The verified paths and the ufrags of a worker's sessions.
#[derive(Debug, Default)]
pub(crate) struct Demux {
    paths: HashMap<Path, SessionKey>,
    ufrags: HashMap<String, SessionKey>,
}

impl Demux {
    /// Finds the session of a datagram.
    pub(crate) fn find(&self, path: Path, contents: &[u8]) -> Option<Target> {
        let first = *contents.first()?;
        if first > STUN_FIRST_BYTE {
            return self.paths.get(&path).copied().map(Target::Known);
        }
        if contents.len() < STUN_HEADER {
            return None;
        }
        let message = StunMessage::parse(contents).ok()?;
        let (local, _) = message.split_username()?;
        self.named(local).map(Target::Claimed)
    }

    /// Whether a datagram is a STUN response on a verified path. Clients answer prompts, but no session needs that.
    pub(crate) fn is_response(&self, path: Path, contents: &[u8]) -> bool {
        self.paths.contains_key(&path)
            && StunMessage::parse(contents).is_ok_and(|message| message.is_successful_binding_response())
    }

    /// The session with this ufrag.
    pub(crate) fn named(&self, ufrag: &str) -> Option<SessionKey> {
        self.ufrags.get(ufrag).copied()
    }

    /// Whether a path is verified for a session.
    pub(crate) fn has(&self, path: Path, session: SessionKey) -> bool {
        self.paths.get(&path) == Some(&session)
    }

    /// Adds a verified path of a session. Returns whether it is new.
    pub(crate) fn learn(&mut self, path: Path, session: SessionKey) -> bool {
        self.paths.insert(path, session) != Some(session)
    }

    /// Removes a path, unless it belongs to another session by now.
    pub(crate) fn forget(&mut self, path: Path, session: SessionKey) {
        if self.has(path, session) {
            self.paths.remove(&path);
        }
    }

    /// Adds the ufrag of a session.
    pub(crate) fn register(&mut self, ufrag: &str, session: SessionKey) {
        self.ufrags.insert(ufrag.to_owned(), session);
    }

    pub(crate) fn deregister(&mut self, ufrag: &str) {
        self.ufrags.remove(ufrag);
    }
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use str0m::ice::TransId;

    use super::*;
    use crate::io::HostCandidate;

    fn path(port: u16) -> Path {
        let host_candidate = HostCandidate::Udp(SocketAddr::from(([192, 0, 2, 2], 1)));
        Path { client: SocketAddr::from(([192, 0, 2, 1], port)), host_candidate }
    }

    #[test]
    fn media_is_accepted_only_on_a_validated_path() {
        let mut demux = Demux::default();
        let session = SessionKey::new(3);
        assert_eq!(demux.find(path(1), &[0x80; 40]), None);
        assert!(demux.learn(path(1), session));
        assert!(!demux.learn(path(1), session));
        assert_eq!(demux.find(path(1), &[0x80; 40]), Some(Target::Known(session)));
        demux.learn(path(1), SessionKey::new(4));
        demux.forget(path(1), session);
        assert_eq!(demux.find(path(1), &[0x80; 40]), Some(Target::Known(SessionKey::new(4))));
    }

    #[test]
    fn a_response_is_expected_only_on_a_verified_path() {
        let mut demux = Demux::default();
        demux.learn(path(1), SessionKey::new(3));
        let mut bytes = [0; 100];
        let response = StunMessage::binding_reply(TransId::new(), path(1).client);
        let length = response.to_bytes(Some(b"secret"), &mut bytes, |_, _| [0; 20]).unwrap();
        assert_eq!([1, 2].map(|port| demux.is_response(path(port), &bytes[..length])), [true, false]);
        assert!(!demux.is_response(path(1), &[1; 100]));
    }

    #[test]
    fn garbage_belongs_to_no_session() {
        let mut demux = Demux::default();
        demux.learn(path(1), SessionKey::new(3));
        for garbage in [&[][..], &[0], &[0; 19], &[0; 200], &[1; 1200]] {
            assert_eq!(demux.find(path(1), garbage), None);
        }
    }
}
