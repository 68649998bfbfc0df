//! Sends a client to another room.

use livekit_protocol::signal_response::Message as Response;
use livekit_protocol::{DisconnectReason, Room, RoomMovedResponse};
use plenary_directory::state::ClientChange;
use prost::Message;

use super::{Client, End};

impl Client {
    /// Ends the session, unless the client can't be told at the moment. It would then return to this room.
    pub(super) async fn move_to(&mut self, token: &str, room: &[u8]) -> Result<(), End> {
        if self.resume_by.is_some() {
            return Ok(());
        }
        // Most SDKs ignore the token in `RoomMoved`, and Android's ignores the whole message.
        self.outbox.push(Response::RefreshToken(token.to_owned()));
        // Swift's SDK would unpublish its tracks to publish them again, which the reconnect interrupts.
        if !self.entry.sdk.is_swift {
            self.outbox.push(Response::RoomMoved(RoomMovedResponse {
                room: Room::decode(room).ok(),
                token: token.to_owned(),
                participant: Some(self.roster.own.clone()),
                other_participants: Vec::new(),
            }));
        }
        self.flush().await;
        // If this fails, the session still ends, as a lost one.
        let _ = self.change(ClientChange::MoveOut).await;
        Err(End::reconnect(DisconnectReason::Migration))
    }
}
