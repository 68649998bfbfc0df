//! Checks, addresses and paces the data packets of a client. Text streams and RPC consist of such packets.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use livekit_protocol::data_packet::Value;
use livekit_protocol::participant_info::Kind;
use livekit_protocol::{DataPacket, DisconnectReason, ParticipantInfo};
use plenary_directory::model::{ControlRequest, Packet, ParticipantId};
use prost::Message;
use tokio::time::Instant;

use super::{Client, End};
use crate::ports::media::MediaCommand;
use crate::transports::livekit::{protobuf, view};

/// The cost of a packet. A client can send 500 kB or 500 short packets a second, and a fifth of that at once.
const BYTE: Duration = Duration::from_micros(2);
const MIN_BYTES: usize = 1_000;
/// A packet for more receivers than this costs more in proportion.
const RECEIVERS: usize = 10;
const BURST: Duration = Duration::from_millis(200);

/// The maximum size of the reliable packets that wait for their turn. The SDKs send a file as fast as they can.
const MAX_WAITING_BYTES: usize = 8 << 20;

/// A client's packets on their way to the media worker.
#[derive(Debug, Default)]
pub(super) struct Queue {
    waiting: VecDeque<(Vec<ParticipantId>, Packet)>,
    bytes: usize,
    /// When the packets so far would have been sent at the allowed rate.
    paid_at: Option<Instant>,
}

impl Queue {
    /// When the next waiting packet is due.
    pub(super) fn next_at(&self) -> Option<Instant> {
        self.paid_at.filter(|_| !self.waiting.is_empty()).map(|at| at.checked_sub(BURST).unwrap_or(at))
    }

    /// Returns false if the queue is full. A lossy packet is dropped instead of waiting.
    fn push(&mut self, to: Vec<ParticipantId>, packet: Packet, now: Instant) -> bool {
        if packet.is_reliable || self.is_due(now) {
            self.bytes += size(&packet);
            self.waiting.push_back((to, packet));
        }
        self.bytes <= MAX_WAITING_BYTES
    }

    fn pop(&mut self, now: Instant, others: usize) -> Option<(Vec<ParticipantId>, Packet)> {
        let is_due = self.is_due(now);
        let (to, packet) = self.waiting.pop_front_if(|_| is_due)?;
        self.bytes -= size(&packet);
        let receivers = if to.is_empty() { others } else { to.len() };
        let cost = BYTE * u32::try_from(size(&packet) * receivers.max(RECEIVERS) / RECEIVERS).unwrap_or(u32::MAX);
        self.paid_at = Some(self.paid_at.map_or(now, |at| at.max(now)) + cost);
        Some((to, packet))
    }

    fn is_due(&self, now: Instant) -> bool {
        self.paid_at.is_none_or(|at| at <= now + BURST)
    }
}

fn size(packet: &Packet) -> usize {
    packet.bytes.len().max(MIN_BYTES)
}

/// Writes the sender into a packet, whatever the client has claimed. `None` for a packet that is not for other clients.
#[expect(deprecated, reason = "older SDKs use only these fields")]
fn stamp(mut packet: DataPacket, sender: &ParticipantInfo) -> Option<DataPacket> {
    let is_hidden = sender.permission.as_ref().is_some_and(|permissions| permissions.hidden);
    // Agents send transcriptions in the name of the participant who spoke.
    if sender.kind() != Kind::Agent || packet.participant_identity.is_empty() {
        packet.participant_identity = if is_hidden { String::new() } else { sender.identity.clone() };
    }
    let is_own = packet.participant_identity == sender.identity;
    packet.participant_sid = if is_own { sender.sid.clone() } else { String::new() };
    // The node has dropped the duplicates, so receivers need no numbers.
    packet.sequence = 0;
    match packet.value.as_mut()? {
        Value::Speaker(_) | Value::Metrics(_) => return None,
        // It names its speaker inside, so it could put words into anyone's mouth.
        Value::Transcription(_) if sender.kind() != Kind::Agent => return None,
        Value::User(user) => {
            user.participant_identity.clone_from(&packet.participant_identity);
            user.participant_sid.clone_from(&packet.participant_sid);
        }
        Value::SipDtmf(_) | Value::Transcription(_) | Value::ChatMessage(_) | Value::EncryptedPacket(_) => {}
        Value::RpcRequest(_) | Value::RpcAck(_) | Value::RpcResponse(_) => {}
        Value::StreamHeader(_) | Value::StreamChunk(_) | Value::StreamTrailer(_) => {}
    }
    Some(packet)
}

pub(crate) fn fuzz_packet(bytes: &[u8]) {
    let _ = protobuf::decode(bytes).map(|packet| stamp(packet, &ParticipantInfo::default()));
}

impl Client {
    pub(super) async fn handle_packet(&mut self, Packet { is_reliable, bytes }: Packet) -> Result<(), End> {
        let Ok(packet) = protobuf::decode::<DataPacket>(&bytes) else { return Ok(()) };
        // After a resume, the SDKs repeat packets that the data channel may have delivered meanwhile.
        if is_reliable && packet.sequence > 0 {
            if packet.sequence <= self.last_sequence {
                return Ok(());
            }
            self.last_sequence = packet.sequence;
        }
        self.pass_reply(&packet);
        let packet = stamp(packet, &self.roster.own).filter(|_| self.roster.permissions().can_publish_data);
        let Some(packet) = packet else { return Ok(()) };
        let Some(to) = self.recipients(&packet) else { return Ok(()) };
        // The chat comes first, since a message is stored even if its packets are not passed on.
        if !self.read_chat(&packet, &to).await || !self.may_notify(&to) {
            return Ok(());
        }
        let packet = Packet { is_reliable, bytes: packet.encode_to_vec() };
        let mut groups: Vec<&[ParticipantId]> = to.chunks(Packet::RECIPIENTS_MAX).collect();
        groups.extend(to.is_empty().then_some(&[][..]));
        for to in groups {
            if !self.packets.push(to.to_vec(), packet.clone(), Instant::now()) {
                return Err(End::reconnect(DisconnectReason::StateMismatch));
            }
        }
        Ok(())
    }

    /// Packets name their sender, whom a webinar may hide from the recipients.
    fn may_notify(&self, to: &[ParticipantId]) -> bool {
        let state = self.app.directory().read_local();
        let may_notify = |to| state.may_notify(self.entry.meeting, self.entry.participant, to);
        if to.is_empty() { may_notify(None) } else { to.iter().copied().map(Some).all(may_notify) }
    }

    /// The participants whom a packet names; empty if it is for everyone. `None` if none of them is in the call.
    #[expect(deprecated, reason = "older SDKs name recipients by their sids")]
    fn recipients(&self, packet: &DataPacket) -> Option<Vec<ParticipantId>> {
        let user = if let Some(Value::User(user)) = &packet.value { Some(user) } else { None };
        let sids: BTreeSet<_> = user.iter().flat_map(|user| &user.destination_sids).collect();
        let identities = user.iter().flat_map(|user| &user.destination_identities);
        let identities: BTreeSet<_> = identities.chain(&packet.destination_identities).collect();
        if sids.is_empty() && identities.is_empty() {
            return Some(Vec::new());
        }
        let state = self.app.directory().read_local();
        let named = identities.into_iter().filter_map(|one| view::find(&state, self.entry.meeting, one));
        let by_sid = self.roster.peers.iter().filter(|(_, peer)| sids.contains(&peer.info.sid)).map(|(id, _)| *id);
        let to: BTreeSet<_> = named.map(|one| one.id).chain(by_sid).collect();
        (!to.is_empty()).then(|| to.into_iter().collect())
    }

    pub(super) fn send_packets(&mut self) -> Result<(), End> {
        while let Some((to, packet)) = self.packets.pop(Instant::now(), self.roster.peers.len()) {
            self.command(self.session, MediaCommand::Control(ControlRequest::Send { to, packet }))?;
        }
        Ok(())
    }

    /// Sends a packet from the node to this client.
    pub(super) fn send_to_self(&self, packet: Packet) -> Result<(), End> {
        let to = vec![self.entry.participant];
        self.command(self.session, MediaCommand::Control(ControlRequest::Send { to, packet }))
    }
}

#[cfg(test)]
mod tests {
    use livekit_protocol::UserPacket;

    use super::*;

    #[test]
    fn only_an_agent_can_send_in_the_name_of_someone_else() {
        let value = Some(Value::User(UserPacket::default()));
        let forged = DataPacket { participant_identity: "bob".to_owned(), value, ..Default::default() };
        let sender =
            |kind: Kind| ParticipantInfo { identity: "ada".to_owned(), kind: kind.into(), ..Default::default() };
        let claimed = |kind| stamp(forged.clone(), &sender(kind)).map(|packet| packet.participant_identity);
        assert_eq!(claimed(Kind::Standard).as_deref(), Some("ada"));
        assert_eq!(claimed(Kind::Agent).as_deref(), Some("bob"));
    }

    #[test]
    fn above_the_rate_reliable_packets_wait_and_lossy_ones_are_dropped() {
        let (mut queue, now) = (Queue::default(), Instant::now());
        let packet = |is_reliable| Packet { is_reliable, bytes: vec![0; 50_000] };
        assert!((0..10).all(|_| queue.push(Vec::new(), packet(true), now)));
        assert_eq!(std::iter::from_fn(|| queue.pop(now, 1)).count(), 3);
        assert!(queue.push(Vec::new(), packet(false), now));
        assert_eq!((queue.waiting.len(), queue.next_at()), (7, Some(now + Duration::from_millis(100))));
        assert!(!(0..200).all(|_| queue.push(Vec::new(), packet(true), now)), "the queue is bounded");
    }
}
