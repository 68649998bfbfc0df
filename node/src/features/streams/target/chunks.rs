//! Reads and writes RTMP messages. The sections are those of Adobe's RTMP specification 1.0.

use std::ops::Range;

use anyhow::{Context, ensure};
use tokio::io::{AsyncRead, AsyncReadExt};

/// §5.3.1.2: the size of a message header in each of its four formats.
const HEADER_BYTES: [usize; 4] = [11, 7, 3, 0];

/// §5.4.1.
pub(super) const FIRST_CHUNK_BYTES: usize = 128;

/// §5.4.1 and §7.1: message types.
pub(super) const SET_CHUNK_SIZE: u8 = 1;
pub(super) const AUDIO: u8 = 8;
pub(super) const VIDEO: u8 = 9;
pub(super) const COMMAND: u8 = 20;

/// AMF 0 §2.4.
pub(super) fn amf_string(text: &str) -> Vec<u8> {
    let length = u16::try_from(text.len()).expect("the parts of an address are short");
    [&[2][..], &length.to_be_bytes(), text.as_bytes()].concat()
}

/// A message in chunks of this size, on chunk stream 3.
pub(super) fn chunked(kind: u8, payload: &[u8], size: usize) -> Vec<u8> {
    let [.., high, middle, low] = payload.len().to_be_bytes();
    let header = vec![3, 0, 0, 0, high, middle, low, kind, 0, 0, 0, 0];
    [header, payload.chunks(size).collect::<Vec<_>>().join(&0xc3)].concat()
}

fn number(big_endian: &[u8]) -> usize {
    big_endian.iter().fold(0, |number, byte| number << 8 | usize::from(*byte))
}

pub(super) struct Chunks {
    size: usize,
    message_bytes_max: usize,
    /// By chunk stream. A header leaves out what is the same as in the one before.
    latest: [Header; 64],
}

#[derive(Clone, Copy, Default)]
struct Header {
    length: usize,
    kind: u8,
    has_extended_time: bool,
}

/// A message as it was sent, with the headers of its chunks.
#[derive(Default)]
pub(super) struct Message {
    pub(super) kind: u8,
    pub(super) bytes: Vec<u8>,
    payload: Vec<Range<usize>>,
}

impl Chunks {
    pub(super) fn new(message_bytes_max: usize) -> Self {
        Self { size: FIRST_CHUNK_BYTES, message_bytes_max, latest: [Header::default(); 64] }
    }

    /// ffmpeg does not interleave messages, and uses only chunk stream ids that fit into the first byte (§5.3.1.1).
    pub(super) async fn read(&mut self, from: &mut (impl AsyncRead + Unpin)) -> anyhow::Result<Message> {
        let (mut message, mut length) = (Message::default(), 0);
        loop {
            let first = usize::from(message.read(from, 1).await?[0]);
            let header = &mut self.latest[first & 0x3f];
            let fields = message.read(from, HEADER_BYTES[first >> 6]).await?;
            if let Some(time) = fields.get(..3) {
                header.has_extended_time = time == [0xff; 3];
            }
            if let Some(kind) = fields.get(6) {
                (header.length, header.kind) = (number(&fields[3..6]), *kind);
            }
            ensure!(
                first & 0x3f > 1 && (length..=self.message_bytes_max).contains(&header.length),
                "an unexpected chunk"
            );
            if header.has_extended_time {
                message.read(from, 4).await?;
            }
            let start = message.bytes.len();
            length += message.read(from, self.size.min(header.length - length)).await?.len();
            message.payload.push(start..message.bytes.len());
            if length == header.length {
                if header.kind == SET_CHUNK_SIZE {
                    self.size = number(message.payload().get(..4).context("no chunk size")?).max(1);
                }
                return Ok(Message { kind: header.kind, ..message });
            }
        }
    }
}

impl Message {
    async fn read(&mut self, from: &mut (impl AsyncRead + Unpin), count: usize) -> std::io::Result<&[u8]> {
        let start = self.bytes.len();
        self.bytes.resize(start + count, 0);
        from.read_exact(&mut self.bytes[start..]).await?;
        Ok(&self.bytes[start..])
    }

    pub(super) fn payload(&self) -> Vec<u8> {
        self.payload.iter().cloned().flatten().map(|at| self.bytes[at]).collect()
    }

    pub(super) fn set_payload(&mut self, payload: Vec<u8>) {
        self.payload.iter().cloned().flatten().zip(payload).for_each(|(at, byte)| self.bytes[at] = byte);
    }
}
