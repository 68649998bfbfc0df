//! Puts a target's URL and key into the RTMP commands that ffmpeg sends.
//!
//! ffmpeg gets placeholders, so a host's text can't become an option, and no key is in a process list. Each is as long
//! as its value, so all headers stay valid. Only ffmpeg's messages are parsed, and only up to `publish`. The sections
//! are those of Adobe's RTMP specification 1.0.

use plenary_api::features::streams::RtmpAddress;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, copy};

use super::chunks::{COMMAND, Chunks, amf_string};

/// §5.2: C0, C1 and C2.
const HANDSHAKE_BYTES: u64 = 1 + 2 * 1536;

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
        let mut chunks = Chunks::new(MESSAGE_BYTES_MAX);
        loop {
            let mut message = chunks.read(ffmpeg).await?;
            let payload = message.payload();
            if message.kind == COMMAND {
                message.set_payload(self.filled(&payload));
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

#[cfg(test)]
mod tests {
    use super::super::chunks::{SET_CHUNK_SIZE, chunked};
    use super::*;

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
