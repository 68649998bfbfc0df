//! One function for each parser of network input. It accepts any bytes and panics if an invariant does not hold.
//!
//! `scripts/fuzz` searches for such bytes, guided by code coverage. `corpus` has a folder for each function with the
//! inputs that increased the coverage; `tests/corpus.rs` replays them with the other tests. Most input comes from
//! clients, and some from other nodes ([`relay()`], [`neighbour()`], [`member()`]).
//!
//! Not included: the framing of the links between nodes, and RFC 4571 over TCP.

mod body;
mod clock;
mod datagrams;
mod member;
mod neighbour;
mod node;
mod notes;
mod offer;
mod payload;
mod pieces;
mod proxy;
mod recording;
mod recurrence;
mod relay;
mod rtcp;
mod signalling;
mod sip;
mod srtp;
mod time;
mod turn;
mod upload;
mod whiteboard;

pub use body::body;
pub use datagrams::datagrams;
pub use member::member;
pub use neighbour::neighbour;
pub use notes::notes;
pub use offer::offer;
pub use payload::payload;
pub use plenary_api::fuzzing::read_livekit as livekit;
pub use proxy::proxy;
pub use recording::recording;
pub use recurrence::recurrence;
pub use relay::relay;
pub use rtcp::rtcp;
pub use signalling::signalling;
pub use sip::sip;
pub use srtp::srtp;
pub use time::time;
pub use turn::turn;
pub use upload::upload;
pub use whiteboard::whiteboard;

/// A fuzz target: a function that accepts any bytes.
pub type Target = fn(&[u8]);

/// All fuzz targets by name.
pub const TARGETS: [(&str, Target); 20] = [
    ("body", body),
    ("datagrams", datagrams),
    ("livekit", livekit),
    ("member", member),
    ("neighbour", neighbour),
    ("notes", notes),
    ("offer", offer),
    ("payload", payload),
    ("proxy", proxy),
    ("recording", recording),
    ("recurrence", recurrence),
    ("relay", relay),
    ("rtcp", rtcp),
    ("signalling", signalling),
    ("sip", sip),
    ("srtp", srtp),
    ("time", time),
    ("turn", turn),
    ("upload", upload),
    ("whiteboard", whiteboard),
];
