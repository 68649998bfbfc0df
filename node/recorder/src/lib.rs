//! Turns the RTP packets of a track into frames for a recording, and places them on its timeline. `plenary-recording`
//! stores the frames. For live streams, it also mixes audio. The crate has no clock, socket, file or task.

mod depacketizer;
mod mixer;
mod payload;
mod references;
#[cfg(test)]
mod testing;
mod timeline;

pub use depacketizer::Depacketizer;
pub use mixer::Mixer;
