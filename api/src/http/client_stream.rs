//! The connection of a client, with or without TLS.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use socket2::SockRef;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, DuplexStream, ReadBuf};
use tokio::net::TcpStream;
use tokio::runtime::Handle;
use tokio::time::timeout;

use super::flow;
use super::listener::AddressPermit;
use crate::ports::peers::ByteStream;

/// The idle timeout and the total timeout for draining a connection that the node has closed.
const SILENCE: Duration = Duration::from_secs(2);
const REMAINDER: Duration = Duration::from_secs(10);

/// The stream of a client.
pub trait ClientSocket: ByteStream {
    /// Lets each layer below buffer at most about this many bytes that it can't send yet.
    fn limit_unsent(&mut self, bytes: u32);
}

impl ClientSocket for TcpStream {
    fn limit_unsent(&mut self, bytes: u32) {
        // This fails only if the connection is lost, which the next write reports.
        let _ = SockRef::from(&*self).set_tcp_notsent_lowat(bytes);
    }
}

impl ClientSocket for DuplexStream {
    /// Its buffer has a fixed size.
    fn limit_unsent(&mut self, _: u32) {}
}

/// A connection with a lingering close, so that the client receives everything that was sent to it.
///
/// Closing a socket while data is still arriving resets the connection, and the client could lose the error response.
/// Remaining data is therefore read and discarded for a while (RFC 9112 §9.6).
pub(crate) struct ClientStream {
    /// `None` only during `drop`.
    open: Option<(Box<dyn ClientSocket>, Option<AddressPermit>)>,
    /// The client has closed its side.
    ended: bool,
    max_unsent: Option<u32>,
}

impl ClientStream {
    pub(crate) const fn new(stream: Box<dyn ClientSocket>, permit: Option<AddressPermit>) -> Self {
        Self { open: Some((stream, permit)), ended: false, max_unsent: None }
    }

    pub(super) fn limit_unsent(&mut self, bytes: u32) {
        if let Some((stream, _)) = &mut self.open {
            stream.limit_unsent(bytes);
        }
        self.max_unsent = Some(bytes);
    }

    fn stream(&mut self) -> io::Result<Pin<&mut Box<dyn ClientSocket>>> {
        let open = self.open.as_mut().ok_or(io::ErrorKind::NotConnected)?;
        Ok(Pin::new(&mut open.0))
    }
}

impl Drop for ClientStream {
    fn drop(&mut self) {
        let Some((stream, permit)) = self.open.take().filter(|_| !self.ended) else { return };
        // If there is no runtime, the process is exiting, so skip the lingering close.
        if let Ok(runtime) = Handle::try_current() {
            runtime.spawn(async move {
                discard_remainder(stream).await;
                drop(permit);
            });
        }
    }
}

async fn discard_remainder(mut stream: Box<dyn ClientSocket>) {
    let discarded = async {
        let mut bytes = [0; 4096];
        stream.shutdown().await?;
        while let Ok(received) = timeout(SILENCE, stream.read(&mut bytes)).await {
            if received? == 0 {
                break;
            }
        }
        io::Result::Ok(())
    };
    // Ignore errors: the connection may already be lost.
    let _ = timeout(REMAINDER, discarded).await;
}

impl AsyncRead for ClientStream {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let (before, room) = (buffer.filled().len(), buffer.remaining());
        let read = self.stream()?.poll_read(cx, buffer);
        let nothing = buffer.filled().len() == before && room > 0;
        self.ended |= matches!(read, Poll::Ready(Err(_))) || matches!(read, Poll::Ready(Ok(()))) && nothing;
        read
    }
}

impl AsyncWrite for ClientStream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.stream()?.poll_write(cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.stream()?.poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.stream()?.poll_shutdown(cx)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        parts: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        // Only from the first long response on, so that the socket still absorbs the bursts of a WebSocket.
        if let Some(bytes) = flow::queue_bytes().filter(|bytes| Some(*bytes) != self.max_unsent) {
            self.limit_unsent(bytes);
        }
        self.stream()?.poll_write_vectored(cx, parts)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }
}
