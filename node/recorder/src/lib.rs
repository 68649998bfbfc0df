//! Turns the RTP packets of a track into frames for a recording, and places them on its timeline. `plenary-recording`
//! stores the frames. The crate has no clock, socket, file or task.

mod depacketizer;
mod payload;
mod references;
#[cfg(test)]
mod testing;
mod timeline;

pub use depacketizer::Depacketizer;
