//! Just enough of an RTMP server for ffmpeg to publish to it, for the [trial](super::super::trial). The sections are
//! those of Adobe's RTMP specification 1.0.
//!
//! `ffmpeg -listen` would need a port that was chosen in advance, and that another program could have taken meanwhile.

use std::convert::Infallible;
use std::io;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;

use anyhow::ensure;
use plenary_api::features::streams::RtmpAddress;
use plenary_api::settings::ReceiverRules;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use uuid::Uuid;

use super::super::encoder::Flv;
use super::super::workspace::Workspace;
use super::chunks::{AUDIO, COMMAND, Chunks, FIRST_CHUNK_BYTES, VIDEO, amf_string, chunked};
use super::{Target, loopback};

const HOST: Ipv4Addr = Ipv4Addr::LOCALHOST;

/// §5.2: the version in C0 and S0, and the size of C1, C2, S1 and S2.
const VERSION: u8 = 3;
const HANDSHAKE_BYTES: usize = 1_536;

/// Far above the size of a keyframe.
const MESSAGE_BYTES_MAX: usize = 1 << 20;

/// How many messages of video, and of audio, show that the stream arrives. That is about a second.
const MEDIA_MESSAGES: u32 = 30;

/// AMF 0 §2.1: type markers.
const NUMBER: u8 = 0;
const OBJECT: u8 = 3;
const NULL: u8 = 5;
const OBJECT_END: u8 = 9;

pub(in super::super) struct Listener {
    socket: TcpListener,
    address: RtmpAddress,
}

/// A client that has asked to publish.
pub(in super::super) struct Publisher<S> {
    stream: BufReader<S>,
    chunks: Chunks,
}

impl Listener {
    pub(in super::super) async fn bind() -> io::Result<Self> {
        let socket = TcpListener::bind((HOST, 0)).await?;
        let (port, app, key) = (socket.local_addr()?.port(), "trial".to_owned(), Uuid::new_v4().to_string());
        Ok(Self { socket, address: RtmpAddress { is_secure: false, host: HOST.to_string(), port, app, key } })
    }

    /// A target that publishes here.
    pub(in super::super) fn target(&self, workspace: Workspace, flv: Arc<Flv>) -> Target {
        let rules = ReceiverRules { private_networks: vec![IpAddr::from(HOST).into()], allow_http: false };
        Target { address: self.address.clone(), rules, workspace, flv }
    }

    pub(in super::super) async fn accept(self) -> anyhow::Result<Publisher<TcpStream>> {
        Publisher::greet(loopback::accept_own(self.socket).await?, &self.address).await
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> Publisher<S> {
    /// Answers the client up to its `publish` command, and checks that it asks for this address.
    async fn greet(stream: S, address: &RtmpAddress) -> anyhow::Result<Self> {
        let mut client = Self { stream: BufReader::new(stream), chunks: Chunks::new(MESSAGE_BYTES_MAX) };
        let mut handshake = vec![0; 1 + HANDSHAKE_BYTES];
        client.stream.read_exact(&mut handshake).await?;
        client.stream.write_all(&[&[VERSION][..], &[0; HANDSHAKE_BYTES], &handshake[1..]].concat()).await?;
        client.stream.read_exact(&mut handshake[1..]).await?;
        loop {
            let message = client.chunks.read(&mut client.stream).await?;
            let payload = message.payload();
            let arguments = |name| payload.strip_prefix(&amf_string(name)[..]).filter(|_| message.kind == COMMAND);
            let has = |text: &str| payload.windows(amf_string(text).len()).any(|bytes| bytes == amf_string(text));
            if arguments("publish").is_some() {
                ensure!(has(&address.key), "ffmpeg sends a wrong stream key");
                return Ok(client);
            }
            ensure!(arguments("connect").is_none() || has(&address.app), "ffmpeg sends a wrong application");
            // §7.1.1: the first argument is the number of the transaction.
            let request = arguments("connect").or_else(|| arguments("createStream"));
            if let Some(transaction) = request.and_then(|arguments| arguments.get(..amf_number(0.0).len())) {
                client.send(&[&amf_string("_result")[..], transaction, &[NULL], &amf_number(1.0)].concat()).await?;
            }
        }
    }

    /// Accepts the stream, and reads it for as long as it lasts. Calls `on_media` once video and audio arrive.
    pub(in super::super) async fn receive(mut self, on_media: impl Fn()) -> anyhow::Result<Infallible> {
        self.send_status(&[("level", "status"), ("code", "NetStream.Publish.Start")]).await?;
        let (mut video, mut audio) = (0, 0);
        loop {
            let kind = self.chunks.read(&mut self.stream).await?.kind;
            video += u32::from(kind == VIDEO);
            audio += u32::from(kind == AUDIO);
            if video.min(audio) >= MEDIA_MESSAGES {
                on_media();
            }
        }
    }

    /// §7.2.2: answers `publish`.
    pub(super) async fn send_status(&mut self, properties: &[(&str, &str)]) -> io::Result<()> {
        let mut command = [amf_string("onStatus"), amf_number(0.0), vec![NULL, OBJECT]].concat();
        for (name, value) in properties {
            // AMF 0 §2.5: a name has no type marker, and an empty one ends the object.
            command.extend([&amf_string(name)[1..], &amf_string(value)[..]].concat());
        }
        command.extend([0, 0, OBJECT_END]);
        self.send(&command).await
    }

    async fn send(&mut self, command: &[u8]) -> io::Result<()> {
        self.stream.write_all(&chunked(COMMAND, command, FIRST_CHUNK_BYTES)).await
    }
}

fn amf_number(number: f64) -> Vec<u8> {
    [&[NUMBER][..], &number.to_be_bytes()].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn an_empty_application_or_key_is_a_failure() {
        let address = Listener::bind().await.unwrap().address;
        let problem = async |app: &str, key: &str| {
            let command = |name, text| {
                chunked(COMMAND, &[amf_string(name), amf_number(1.0), amf_string(text)].concat(), FIRST_CHUNK_BYTES)
            };
            let sent =
                [vec![VERSION; 1 + 2 * HANDSHAKE_BYTES], command("connect", app), command("publish", key)].concat();
            let greeted = Publisher::greet(tokio::io::join(&sent[..], tokio::io::sink()), &address).await;
            greeted.err().map(|error| error.to_string())
        };
        assert_eq!(problem(&address.app, &address.key).await, None);
        assert_eq!(problem("", &address.key).await.unwrap(), "ffmpeg sends a wrong application");
        assert_eq!(problem(&address.app, "").await.unwrap(), "ffmpeg sends a wrong stream key");
    }
}
