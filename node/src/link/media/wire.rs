//! The format of the streams of a media link.
//!
//! The first byte of a unidirectional stream says what it carries:
//! - 1, reliable frames: `kind u8 · length u32 · payload`, big-endian. Each side opens exactly one such stream. Its
//!   first frame says whether that side needs the link. The connecting side considers the link up when it has read that
//!   frame.
//! - 2, a datagram that was too large for a packet: its bytes until the end of the stream.
//! - 3, nothing: as the first stream, it says that the connection is another [flow](super::flows) of an open link.

use bytes::Bytes;
use quinn::{RecvStream, SendStream};

/// The largest payload of a frame or of a datagram on a stream, in bytes.
pub(crate) const MAX_PAYLOAD: usize = 64 << 10;

const STREAM_RELIABLE: u8 = 1;
const STREAM_DATAGRAM: u8 = 2;
const STREAM_FLOW: u8 = 3;
const FRAME_DATA: u8 = 0;
const FRAME_WANTED: u8 = 1;
const FRAME_UNWANTED: u8 = 2;

/// Why a stream can't be read any further.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StreamError {
    #[error("protocol violation: {0}")]
    Malformed(&'static str),
    #[error("the stream ended: {0}")]
    Ended(String),
}

/// A frame on the reliable stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Frame {
    /// Data of the relay.
    Data(Bytes),
    /// Whether the sender needs the link.
    Wanted(bool),
}

/// A received stream, after its first byte.
pub(crate) enum Incoming {
    Reliable(RecvStream),
    Datagram(RecvStream),
    Flow,
}

/// Tells the peer that this connection is another flow of their link.
pub(crate) async fn announce_flow(connection: &quinn::Connection) -> Result<(), StreamError> {
    let mut send = connection.open_uni().await.map_err(|error| StreamError::Ended(error.to_string()))?;
    send.write_all(&[STREAM_FLOW]).await.map_err(|error| StreamError::Ended(error.to_string()))
}

/// Opens the reliable stream and tells the peer whether this side needs the link.
pub(crate) async fn open_reliable(connection: &quinn::Connection, wanted: bool) -> Result<SendStream, StreamError> {
    let mut send = connection.open_uni().await.map_err(|error| StreamError::Ended(error.to_string()))?;
    send.write_all(&[STREAM_RELIABLE]).await.map_err(|error| StreamError::Ended(error.to_string()))?;
    write_frame(&mut send, Frame::Wanted(wanted)).await?;
    Ok(send)
}

pub(crate) async fn write_frame(send: &mut SendStream, frame: Frame) -> Result<(), StreamError> {
    let (kind, payload) = match frame {
        Frame::Data(payload) => (FRAME_DATA, payload),
        Frame::Wanted(true) => (FRAME_WANTED, Bytes::new()),
        Frame::Wanted(false) => (FRAME_UNWANTED, Bytes::new()),
    };
    let length = u32::try_from(payload.len()).map_err(|_| StreamError::Malformed("frame too long"))?;
    let [a, b, c, d] = length.to_be_bytes();
    let written = async {
        send.write_all(&[kind, a, b, c, d]).await?;
        send.write_chunk(payload).await
    };
    written.await.map_err(|error| StreamError::Ended(error.to_string()))
}

pub(crate) async fn read_frame(recv: &mut RecvStream) -> Result<Frame, StreamError> {
    let mut header = [0; 5];
    read_exact(recv, &mut header).await?;
    let [kind, a, b, c, d] = header;
    // Check the length first, so that no memory is used for a frame that is too long.
    let length = usize::try_from(u32::from_be_bytes([a, b, c, d])).unwrap_or(usize::MAX);
    if length > MAX_PAYLOAD {
        return Err(StreamError::Malformed("frame too long"));
    }
    let mut payload = vec![0; length];
    read_exact(recv, &mut payload).await?;
    match (kind, length) {
        (FRAME_DATA, _) => Ok(Frame::Data(payload.into())),
        (FRAME_WANTED, 0) => Ok(Frame::Wanted(true)),
        (FRAME_UNWANTED, 0) => Ok(Frame::Wanted(false)),
        _ => Err(StreamError::Malformed("unknown frame")),
    }
}

/// Reads the first byte of a new stream.
pub(crate) async fn read_kind(mut recv: RecvStream) -> Result<Incoming, StreamError> {
    let mut kind = [0];
    read_exact(&mut recv, &mut kind).await?;
    match kind[0] {
        STREAM_RELIABLE => Ok(Incoming::Reliable(recv)),
        STREAM_DATAGRAM => Ok(Incoming::Datagram(recv)),
        STREAM_FLOW => Ok(Incoming::Flow),
        _ => Err(StreamError::Malformed("unknown stream")),
    }
}

/// Waits for the peer's reliable stream and reads whether the peer needs the link. `None` for another flow.
pub(crate) async fn accept_reliable(connection: &quinn::Connection) -> Result<Option<(RecvStream, bool)>, StreamError> {
    let recv = connection.accept_uni().await.map_err(|error| StreamError::Ended(error.to_string()))?;
    let mut recv = match read_kind(recv).await? {
        Incoming::Reliable(recv) => recv,
        Incoming::Flow => return Ok(None),
        Incoming::Datagram(_) => {
            return Err(StreamError::Malformed("the peer's first stream must be the reliable stream"));
        }
    };
    let Frame::Wanted(wanted) = read_frame(&mut recv).await? else {
        return Err(StreamError::Malformed("the peer's first frame must state whether it needs this link"));
    };
    Ok(Some((recv, wanted)))
}

/// Sends a datagram on its own stream.
pub(crate) async fn write_datagram(connection: &quinn::Connection, payload: Bytes) -> Result<(), StreamError> {
    let written = async {
        let mut send = connection.open_uni().await?;
        send.write_all(&[STREAM_DATAGRAM]).await?;
        send.write_chunk(payload).await?;
        // This fails only on a stream that was finished or reset before.
        let _ = send.finish();
        Ok::<_, quinn::WriteError>(())
    };
    written.await.map_err(|error| StreamError::Ended(error.to_string()))
}

/// Reads a datagram that was sent on its own stream.
pub(crate) async fn read_datagram(mut recv: RecvStream) -> Result<Bytes, StreamError> {
    match recv.read_to_end(MAX_PAYLOAD).await {
        Ok(bytes) => Ok(bytes.into()),
        Err(quinn::ReadToEndError::TooLong) => Err(StreamError::Malformed("datagram too long")),
        Err(quinn::ReadToEndError::Read(error)) => Err(StreamError::Ended(error.to_string())),
    }
}

async fn read_exact(recv: &mut RecvStream, bytes: &mut [u8]) -> Result<(), StreamError> {
    recv.read_exact(bytes).await.map_err(|error| StreamError::Ended(error.to_string()))
}
