//! Puts a target's URL and key into the RTMP commands that ffmpeg sends.
//!
//! ffmpeg gets placeholders, so a host's text can't become an option, and no key is in a process list. Each is as long
//! as its value, so all headers stay valid. Only ffmpeg's messages are parsed, and only up to `publish`. The sections
//! are those of Adobe's RTMP specification 1.0.

use std::ops::Range;

use anyhow::{Context, ensure};
use plenary_api::features::streams::RtmpAddress;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, copy};

/// §5.2: C0, C1 and C2.
const HANDSHAKE_BYTES: u64 = 1 + 2 * 1536;

/// §5.3.1.2: the size of a message header in each of its four formats.
const HEADER_BYTES: [usize; 4] = [11, 7, 3, 0];

/// §5.4.1.
const FIRST_CHUNK_BYTES: usize = 128;

/// §5.4.1 and §7.1.1: message types.
const SET_CHUNK_SIZE: u8 = 1;
const COMMAND: u8 = 20;

/// The longest command, `connect`, has less than 3 KiB.
const MESSAGE_BYTES_MAX: usize = 8 * 1024;

pub(super) struct Placeholders([Placeholder; 3]);

struct Placeholder {
    option: &'static str,
    text: String,
    value: String,
}

impl Placeholders {
    pub(super) fn new(address: &RtmpAddress) -> Self {
        let new = |option, letter: &str, value: String| Placeholder { option, text: letter.repeat(value.len()), value };
        Self([
            new("rtmp_app", "A", address.app.clone()),
            new("rtmp_playpath", "K", address.key.clone()),
            new("rtmp_tcurl", "U", format!("{}/{}", address.origin(), address.app)),
        ])
    }

    /// The options for ffmpeg's output, separated by spaces.
    pub(super) fn options(&self) -> String {
        self.0.each_ref().map(|one| format!("-{} {}", one.option, one.text)).join(" ")
    }

    /// Copies all that ffmpeg sends, with the values in place of the placeholders.
    pub(super) async fn copy(
        &self,
        ffmpeg: &mut (impl AsyncRead + Unpin),
        server: &mut (impl AsyncWrite + Unpin),
    ) -> anyhow::Result<u64> {
        copy(&mut (&mut *ffmpeg).take(HANDSHAKE_BYTES), server).await?;
        let mut chunks = Chunks { size: FIRST_CHUNK_BYTES, latest: [Header::default(); 64] };
        loop {
            let mut message = chunks.read(ffmpeg).await?;
            let payload = message.payload();
            match message.kind {
                SET_CHUNK_SIZE => chunks.size = number(payload.get(..4).context("no chunk size")?).max(1),
                COMMAND => message.set_payload(self.filled(&payload)),
                _ => {}
            }
            server.write_all(&message.bytes).await?;
            server.flush().await?;
            if message.kind == COMMAND && payload.starts_with(&amf_string("publish")) {
                return Ok(copy(ffmpeg, server).await?);
            }
        }
    }

    fn filled(&self, command: &[u8]) -> Vec<u8> {
        let mut filled = command.to_vec();
        for one in &self.0 {
            let text = amf_string(&one.text);
            // The original is searched, because a value may look like another placeholder.
            if let Some(at) = command.windows(text.len()).position(|bytes| bytes == text) {
                filled[at..at + text.len()].copy_from_slice(&amf_string(&one.value));
            }
        }
        filled
    }
}

/// AMF 0 §2.4.
fn amf_string(text: &str) -> Vec<u8> {
    let length = u16::try_from(text.len()).expect("the parts of an address are short");
    [&[2][..], &length.to_be_bytes(), text.as_bytes()].concat()
}

fn number(big_endian: &[u8]) -> usize {
    big_endian.iter().fold(0, |number, byte| number << 8 | usize::from(*byte))
}

struct Chunks {
    size: usize,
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
struct Message {
    kind: u8,
    bytes: Vec<u8>,
    payload: Vec<Range<usize>>,
}

impl Chunks {
    /// ffmpeg does not interleave messages, and uses only chunk stream ids that fit into the first byte (§5.3.1.1).
    async fn read(&mut self, from: &mut (impl AsyncRead + Unpin)) -> anyhow::Result<Message> {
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
            ensure!(first & 0x3f > 1 && (length..=MESSAGE_BYTES_MAX).contains(&header.length), "an unexpected chunk");
            if header.has_extended_time {
                message.read(from, 4).await?;
            }
            let start = message.bytes.len();
            length += message.read(from, self.size.min(header.length - length)).await?.len();
            message.payload.push(start..message.bytes.len());
            if length == header.length {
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

    fn payload(&self) -> Vec<u8> {
        self.payload.iter().cloned().flatten().map(|at| self.bytes[at]).collect()
    }

    fn set_payload(&mut self, payload: Vec<u8>) {
        self.payload.iter().cloned().flatten().zip(payload).for_each(|(at, byte)| self.bytes[at] = byte);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chunked(kind: u8, payload: &[u8], size: usize) -> Vec<u8> {
        let [.., high, low] = payload.len().to_be_bytes();
        let header = vec![3, 0, 0, 0, 0, high, low, kind, 0, 0, 0, 0];
        [header, payload.chunks(size).collect::<Vec<_>>().join(&0xc3)].concat()
    }

    /// What a client sends that publishes with these values.
    fn session(app: &str, key: &str, url: &str) -> Vec<u8> {
        let release = ["releaseStream", key].map(amf_string).concat();
        [
            vec![3; 3_073],
            chunked(COMMAND, &["connect", app, url].map(amf_string).concat(), 128),
            // An acknowledgement with an extended timestamp.
            vec![2, 0xff, 0xff, 0xff, 0, 0, 4, 3, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 9],
            chunked(SET_CHUNK_SIZE, &4_096_u32.to_be_bytes(), 128),
            chunked(COMMAND, &release, 4_096),
            [vec![0xc3], release].concat(),
            chunked(COMMAND, &["publish", key, "live"].map(amf_string).concat(), 4_096),
            // Media is never changed.
            amf_string("K"),
        ]
        .concat()
    }

    #[tokio::test]
    async fn the_server_gets_the_address_and_ffmpeg_does_not() {
        for (app, key) in [("K".to_owned(), "A".to_owned()), ("x=é".repeat(225), "-x".repeat(450))] {
            let expected = session(&app, &key, &format!("rtmps://x.example:443/{app}"));
            let address = RtmpAddress { is_secure: true, host: "x.example".to_owned(), port: 443, app, key };
            let (placeholders, mut received) = (Placeholders::new(&address), Vec::new());
            let options = placeholders.options();
            assert!(!options.contains('x'), "{options}");
            let words: Vec<&str> = options.split(' ').collect();
            placeholders.copy(&mut &session(words[1], words[3], words[5])[..], &mut received).await.unwrap();
            assert_eq!(received, expected);
        }
    }
}
