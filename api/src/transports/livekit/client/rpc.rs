//! Passes the RPC requests of the server API to a client, and its replies back.

use std::collections::BTreeMap;
use std::time::Duration;

use livekit_protocol::DataPacket;
use livekit_protocol::data_packet::Value;
use plenary_directory::model::{NodeId, Packet, ParticipantId};
use prost::Message;
use tokio::time::Instant;

use super::{Client, End};
use crate::room_bus::LiveKitNotice;

/// The calls that wait for the client, by their callers. A caller's id is also that of its request.
#[derive(Debug, Default)]
pub(super) struct Calls(BTreeMap<ParticipantId, Call>);

#[derive(Debug)]
struct Call {
    node: NodeId,
    until: Instant,
    /// Replies are not paced, so only one of each kind is passed on.
    is_acknowledged: bool,
}

impl Client {
    pub(super) fn call(
        &mut self,
        caller: ParticipantId,
        node: NodeId,
        timeout_ms: u32,
        request: &[u8],
    ) -> Result<(), End> {
        let now = Instant::now();
        self.calls.0.retain(|_, call| call.until > now);
        let until = now + Duration::from_millis(timeout_ms.into());
        self.calls.0.insert(caller, Call { node, until, is_acknowledged: false });
        self.send_to_self(Packet { is_reliable: true, bytes: request.to_vec() })
    }

    /// Passes a packet on if it replies to a call. No participant has the identity to which it is addressed.
    pub(super) fn pass_reply(&mut self, packet: &DataPacket) {
        let (id, response) = match &packet.value {
            Some(Value::RpcAck(acknowledgement)) => (&acknowledgement.request_id, None),
            Some(Value::RpcResponse(response)) => (&response.request_id, Some(response)),
            _ => return,
        };
        let Ok(caller) = id.parse::<ParticipantId>() else { return };
        let Some(call) = self.calls.0.get_mut(&caller) else { return };
        let (node, was_acknowledged) = (call.node, std::mem::replace(&mut call.is_acknowledged, true));
        if response.is_some() {
            self.calls.0.remove(&caller);
        } else if was_acknowledged {
            return;
        }
        let response = response.map(|response| response.encode_to_vec().into());
        self.notify(caller, LiveKitNotice::Reply { node, response });
    }
}
