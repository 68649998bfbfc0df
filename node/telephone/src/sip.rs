//! The SIP user agent (RFC 3261). `sipx-sip` parses messages and runs transactions; dialogs are plain data here, so that
//! another node can continue them.

pub(crate) mod agent;
mod caller_id;
pub(crate) mod dialog;
pub(crate) mod framing;
mod message;
pub(crate) mod registration;
pub(crate) mod sdp;
#[cfg(test)]
mod tests;
mod transactions;
