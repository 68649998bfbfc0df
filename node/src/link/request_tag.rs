//! The first byte of a request over the control link, which selects its handler. Requests for the directory begin with
//! their schema version instead, which is far below these values.

/// Media statistics.
pub(crate) const STATS: u8 = 0x80;
/// A node without a keyring asks a member for it.
pub(crate) const KEYRING: u8 = 0x81;
/// An exchange of node addresses.
pub(crate) const ADDRESSES: u8 = 0x82;
/// A node reports its load.
pub(crate) const LOAD: u8 = 0x83;
/// Notices of the room bus.
pub(crate) const NOTICES: u8 = 0x84;
/// Whiteboard changes that a node has missed.
pub(crate) const WHITEBOARD: u8 = 0x85;
/// A node asks for the shared settings.
pub(crate) const SETTINGS: u8 = 0x86;
/// Waits until a node can answer a challenge of the certificate authority.
pub(crate) const CHALLENGE: u8 = 0x87;
/// A request of `plenary doctor`.
pub(crate) const DOCTOR: u8 = 0x8b;
/// The leader asks whether a node's speech model works.
pub(crate) const SPEECH_MODEL: u8 = 0x8d;
/// The addresses of a node's media workers, to which other nodes relay TURN clients.
pub(crate) const WORKER_ADDRESSES: u8 = 0x8c;
/// A node's latest measurements of call quality.
pub(crate) const QUALITY: u8 = 0x88;
/// A node reports which of its participants have a weak connection.
pub(crate) const WEAK_CONNECTIONS: u8 = 0x90;
/// A step in the replacement of the cluster's keys.
pub(crate) const KEYS: u8 = 0xaf;

/// Whether a request belongs to Raft or to the failure detector.
pub(crate) fn is_for_directory(request: &[u8]) -> bool {
    request.first().is_some_and(|first| *first < STATS)
}
