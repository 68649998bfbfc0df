//! The interfaces for clients: the REST API, signalling, Socket.IO, WHIP and WHEP, and the web client.

mod app;
mod archives;
pub mod auth;
pub mod balance;
mod batching;
mod cache;
mod client_address;
mod codes;
pub mod features;
#[doc(hidden)]
pub mod fuzzing;
mod http;
mod hub;
mod input;
mod limits;
mod openapi;
pub mod ports;
pub mod room_bus;
mod rounding;
mod routes;
mod server;
pub mod settings;
mod signalling;
pub mod transfers;
mod transports;
pub mod weak_connections;
pub mod web_client;

pub use app::Services;
pub use archives::{Archives, SealError};
pub use http::client_stream::ClientSocket;
pub use http::listener::{AddressLimit, AddressPermit, ClientListener, HttpVersion, HttpsConnection, HttpsListener};
pub use http::policy::with_new_role;
pub use http::redirect::HttpsRedirect;
pub use http::starting::{Reason, answer_https_while_starting, answer_while_starting};
pub use server::Server;
pub use transports::forward::ForwardedRequests;
pub use transports::livekit::webhook::LiveKitEvent;
pub use transports::telephone;
