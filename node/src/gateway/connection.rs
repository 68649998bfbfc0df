//! A client's TLS connection.

use std::io::{self, IoSlice};
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll};

use plenary_api::{AddressPermit, ClientSocket};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio_rustls::server::TlsStream;

/// The default of rustls for the encrypted bytes that the socket has not taken yet.
const MAX_TLS_BYTES: usize = 64 << 10;

/// The decrypted stream of a client. It counts towards the limit of its address until it is dropped. Written bytes may
/// stay in a buffer until the stream is flushed.
#[derive(Debug)]
pub struct Connection {
    /// The client's address. An IPv4 address is never mapped to IPv6.
    pub client: SocketAddr,
    pub(super) stream: TlsStream<TcpStream>,
    pub(super) _permit: AddressPermit,
}

impl Connection {
    /// The socket, for its options. Nagle's algorithm is already off.
    #[must_use]
    pub fn socket(&self) -> &TcpStream {
        self.stream.get_ref().0
    }
}

impl ClientSocket for Connection {
    fn limit_unsent(&mut self, bytes: u32) {
        let (socket, tls) = self.stream.get_mut();
        socket.limit_unsent(bytes);
        tls.set_buffer_limit(Some(MAX_TLS_BYTES.min(bytes as usize)));
    }
}

impl AsyncRead for Connection {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(cx, buffer)
    }
}

impl AsyncWrite for Connection {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        parts: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(cx, parts)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }
}
