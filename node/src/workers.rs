//! The media workers, and the adapters that connect them to the API, the directory, the media link and recorders.

mod conversion;
mod costs;
pub mod driver;
mod load_meter;
pub mod media_adapter;
pub(crate) mod media_guard;
mod placement;
pub mod reconciler;
pub mod relay_adapter;
pub(crate) mod stats;
pub mod tap;
