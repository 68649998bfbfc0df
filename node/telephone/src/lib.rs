//! Telephone dial-in as state machines, without sockets, clock, tasks or randomness of their own.
//!
//! ```text
//!          SIP   ┌───────┐  Dialog, keys
//! trunk ◄──────► │ Agent │ ─────────────┐       one for each node
//!                └───────┘              ▼
//!          RTP   ┌─────────────────────────┐  signalling, WebRTC
//! trunk ◄──────► │ Call: menu, mixer, Opus │ ◄──────────────────► this node      one for each call
//!                └─────────────────────────┘
//! ```
//!
//! To its meeting, a [`Call`] is a client like any other. So it gets only the sound that a guest would get.
//!
//! **Invariant:** SIP and RTP go only to the addresses of a [`Trunk`], and no request starts a dialog.
//!
//! **Invariant:** a caller's number is only in their [`Dialog`], whose `Debug` form leaves it out.

mod audio;
mod call;
mod prompts;
mod random;
mod sip;
mod trunk;

pub use audio::FRAME;
pub use audio::decoding::SharedPackets;
pub use call::{Call, CallInput, CallOptions, CallOutput, Farewell, Reception, Refusal};
pub use prompts::{Prompt, PromptError, Prompts};
pub use sip::agent::{Agent, AgentInput, AgentOutput, CallKey, Ending, Local, Ports, Role};
pub use sip::dialog::Dialog;
pub use sip::framing::{SipMessage, SipStream};
pub use sip::registration::RegistrationStatus;
pub use sip::sdp::MediaPlan;
pub use trunk::{Account, Flow, Number, Server, Transport, Trunk};
