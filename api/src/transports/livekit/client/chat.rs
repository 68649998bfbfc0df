//! Connects LiveKit's chat, which consists of text streams, with the chat of the meeting.
//!
//! LiveKit's clients get each other's streams directly, with their attachments. Only the text is stored.

use std::io::Read;

use flate2::read::DeflateDecoder;
use livekit_protocol::DataPacket;
use livekit_protocol::data_packet::Value;
use livekit_protocol::data_stream::header::ContentHeader;
use livekit_protocol::data_stream::{Chunk, CompressionType, Header, TextHeader, Trailer};
use plenary_directory::model::{Packet, Participant, ParticipantId, Permission};
use plenary_protocol::{ChatMessage, Request};
use prost::Message;
use serde_json::json;

use super::{Client, End};
use crate::features::chat::fields::MAX_TEXT;

const TOPIC: &str = "lk.chat";
const OLD_TOPIC: &str = "lk-chat-topic";

/// The maximum number of messages that a client can be sending at a time.
const MAX_STREAMS: usize = 8;

/// The maximum size of a message's text. A character has up to 4 bytes.
const MAX_BYTES: usize = 4 * MAX_TEXT;

/// A chat message as it arrives.
#[derive(Debug)]
pub(super) struct ChatStream {
    is_compressed: bool,
    bytes: Vec<u8>,
}

impl ChatStream {
    fn text(&self) -> String {
        let mut inflated = Vec::new();
        if self.is_compressed {
            // A stream that was cut off at the limit ends with an error, after the text that counts.
            let _ = DeflateDecoder::new(&*self.bytes).take(MAX_BYTES as u64).read_to_end(&mut inflated);
        }
        String::from_utf8_lossy(if self.is_compressed { &inflated } else { &self.bytes })
            .chars()
            .take(MAX_TEXT)
            .collect()
    }
}

impl Client {
    /// Collects a chat message from its packets, and stores it once it is complete. Returns false if the packet starts
    /// a message that the participant may not send. `to` is empty if the packet is for everyone.
    pub(super) async fn read_chat(&mut self, packet: &DataPacket, to: &[ParticipantId]) -> bool {
        match &packet.value {
            Some(Value::StreamHeader(header)) if header.topic == TOPIC => {
                if !self.may_chat(to) {
                    return false;
                }
                let is_text = matches!(header.content_header, Some(ContentHeader::TextHeader(_)));
                if !is_text || !to.is_empty() {
                    return true;
                }
                // The SDKs use both shortcuts when nobody is there who lacks them, so also in an empty room.
                let is_compressed = header.compression() == CompressionType::DeflateRaw;
                if let Some(bytes) = header.inline_content.clone() {
                    self.store_chat_message(&ChatStream { is_compressed, bytes }).await;
                    return true;
                }
                if self.chat_streams.len() == MAX_STREAMS {
                    self.chat_streams.pop_first();
                }
                self.chat_streams.insert(header.stream_id.clone(), ChatStream { is_compressed, bytes: Vec::new() });
            }
            Some(Value::StreamChunk(chunk)) => {
                let stream = self.chat_streams.get_mut(&chunk.stream_id);
                if let Some(stream) = stream.filter(|stream| stream.bytes.len() < MAX_BYTES) {
                    stream.bytes.extend(&chunk.content);
                }
            }
            Some(Value::StreamTrailer(trailer)) => {
                if let Some(stream) = self.chat_streams.remove(&trailer.stream_id) {
                    self.store_chat_message(&stream).await;
                }
            }
            // Older SDKs send a copy of each message in these forms.
            Some(Value::ChatMessage(_)) => return self.may_chat(to),
            Some(Value::User(user)) if user.topic() == OLD_TOPIC => return self.may_chat(to),
            _ => {}
        }
        true
    }

    async fn store_chat_message(&mut self, stream: &ChatStream) {
        let (method, path, body) = ("POST".to_owned(), "chat".to_owned(), json!({"message": stream.text()}));
        self.signalling.send(Request::Rest { method, path, body, idempotency_key: None }).await;
    }

    fn may_chat(&self, to: &[ParticipantId]) -> bool {
        let (state, meeting) = (self.app.directory().read_local(), self.entry.meeting);
        state.meeting(meeting).is_some_and(|record| record.features.chat_enabled)
            && state.check_permission(meeting, Some(self.entry.participant), Permission::Chat).is_ok()
            && to.iter().all(|other| state.allows_private_chat(meeting, self.entry.participant, *other))
    }

    /// Sends a message of the meeting's chat to the client, unless it came from a LiveKit client.
    pub(super) fn tell_chat_message(&self, message: &ChatMessage) -> Result<(), End> {
        let state = self.app.directory().read_local();
        let sender = message.participant_id.parse().ok().and_then(|id| state.participant(self.entry.meeting, id));
        // A LiveKit client's own packets carry its messages, except from a webinar's audience.
        let has_packets = |sender: &Participant| {
            sender.application_identity().is_some()
                && (sender.id == self.entry.participant || !state.is_off_stage(sender))
        };
        if sender.is_some_and(has_packets) || message.message.is_empty() {
            return Ok(());
        }
        // LiveKit's chat has no private messages, and a reply goes to everyone.
        let mark = if message.to.is_some() { "[private] " } else { "" };
        let (stream_id, content) = (message.id.clone(), format!("{mark}{}", message.message).into_bytes());
        let header = Header {
            stream_id: stream_id.clone(),
            timestamp: self.app.services.clock.now().millis(),
            topic: TOPIC.to_owned(),
            mime_type: "text/plain".to_owned(),
            total_length: u64::try_from(content.len()).ok(),
            content_header: Some(ContentHeader::TextHeader(TextHeader::default())),
            ..Header::default()
        };
        let chunk = Chunk { stream_id: stream_id.clone(), content, ..Chunk::default() };
        let trailer = Trailer { stream_id, ..Trailer::default() };
        for value in [Value::StreamHeader(header), Value::StreamChunk(chunk), Value::StreamTrailer(trailer)] {
            let participant_identity = message.participant_id.clone();
            let packet = DataPacket { participant_identity, value: Some(value), ..DataPacket::default() };
            self.send_to_self(Packet { is_reliable: true, bytes: packet.encode_to_vec() })?;
        }
        Ok(())
    }
}
