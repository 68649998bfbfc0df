//! Encoders that run on one node, and whose files contain their own names.

use axum::body::Bytes;
use futures_util::future::{BoxFuture, ready};
use plenary_api::ports::encoders::Encoders;
use plenary_directory::model::{MeetingId, NodeId};

/// The node, or why there is none.
pub(crate) struct FakeEncoders(pub(crate) Result<NodeId, String>);

impl Encoders for FakeEncoders {
    fn choose(&self) -> BoxFuture<'_, Result<NodeId, String>> {
        Box::pin(ready(self.0.clone()))
    }

    fn read(&self, _: u128, _: MeetingId, file: String) -> BoxFuture<'_, Option<Bytes>> {
        Box::pin(ready(Some(file.into())))
    }
}
