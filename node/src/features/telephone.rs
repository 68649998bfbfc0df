//! Telephone dial-in: the sockets, tasks and stored state around the state machines of `plenary-telephone`.
//!
//! ```text
//! transport ◄──► exchange ──► one task for each call ◄──► signalling and a media worker of this node
//!  (SIP)          │  ▲              │  (RTP)
//!                 ▼  │              ▼
//!              succession ◄──── directory: each call's node, and its sealed record
//! ```
//!
//! **Invariant:** neither a caller's number nor a code is logged.

mod call;
mod capacity;
mod exchange;
mod guesses;
mod ports;
mod record;
mod servers;
pub(crate) mod settings;
pub(crate) mod status;
mod succession;
mod transport;

use std::sync::Arc;

use plenary_api::ports::media::Media;
use plenary_api::ports::peers::Peers;
use plenary_api::telephone::Callers;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::model::NodeId;
use plenary_telephone::{Prompts, SharedPackets};
use tokio::runtime::Handle;

pub(crate) use self::exchange::Exchange;
pub(crate) use self::ports::RtpPorts;
pub(crate) use self::transport::SipPorts;
use crate::workers::driver::{Fence, Mailbox};

/// What the exchange and its calls use of their node.
pub(crate) struct Services {
    pub(crate) node: NodeId,
    pub(crate) directory: Arc<dyn Directory>,
    pub(crate) clock: Clock,
    pub(crate) peers: Arc<dyn Peers>,
    pub(crate) callers: Callers,
    pub(crate) media: Arc<dyn Media>,
    pub(crate) mailboxes: Vec<Mailbox>,
    pub(crate) fence: Arc<Fence>,
    /// The cluster's secret, which seals the records.
    pub(crate) secret: Vec<u8>,
    pub(crate) prompts: Arc<Prompts>,
    pub(crate) packets: Arc<SharedPackets>,
    pub(crate) status: Arc<status::Status>,
    /// The threads for everything but sound, which must not wait for joins.
    pub(crate) main: Handle,
}
