//! Keeps a forwarded client's session open when its entry node fails, because its media does not depend on that node.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures_util::future::{BoxFuture, Fuse, FusedFuture, FutureExt};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_util::sync::CancellationToken;

/// How long a client has to connect again. Clients need up to 15 s to notice a silent connection.
const LINGER_TIME: Duration = Duration::from_secs(20);

/// QUIC's error if the whole link is lost. When a client disconnects, its entry node ends only the stream.
const LINK_LOST: io::ErrorKind = io::ErrorKind::NotConnected;

/// A stream from an entry node that, once the link is lost, is silent and discards writes for a while before it fails.
/// The session thus still follows the directory, and ends if its participant is removed or resumes it.
pub(super) struct Linger<S> {
    stream: S,
    shutdown: CancellationToken,
    timer: Option<Fuse<BoxFuture<'static, Option<()>>>>,
}

impl<S> Linger<S> {
    pub(super) const fn new(stream: S, shutdown: CancellationToken) -> Self {
        Self { stream, shutdown, timer: None }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Linger<S> {
    fn poll_read(self: Pin<&mut Self>, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let Self { stream, shutdown, timer } = self.get_mut();
        if timer.is_none() {
            match ready!(Pin::new(stream).poll_read(context, buffer)) {
                Err(error) if error.kind() == LINK_LOST => {}
                result => return Poll::Ready(result),
            }
        }
        let start = || shutdown.clone().run_until_cancelled_owned(tokio::time::sleep(LINGER_TIME)).boxed().fuse();
        let timer = timer.get_or_insert_with(start);
        if !timer.is_terminated() {
            ready!(timer.poll_unpin(context));
        }
        Poll::Ready(Err(LINK_LOST.into()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Linger<S> {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        match ready!(Pin::new(&mut self.stream).poll_write(context, bytes)) {
            Err(error) if error.kind() == LINK_LOST => Poll::Ready(Ok(bytes.len())),
            result => Poll::Ready(result),
        }
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncReadExt;

    use super::*;

    struct Broken(io::ErrorKind);

    impl AsyncRead for Broken {
        fn poll_read(self: Pin<&mut Self>, _: &mut Context<'_>, _: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
            Poll::Ready(Err(self.0.into()))
        }
    }

    #[tokio::test]
    async fn only_the_loss_of_the_link_is_delayed_and_not_beyond_a_shutdown() {
        let shutdown = CancellationToken::new();
        let [mut lost, mut reset] =
            [LINK_LOST, io::ErrorKind::ConnectionReset].map(|kind| Linger::new(Broken(kind), shutdown.clone()));
        let fails = |stream: &mut Linger<Broken>| stream.read_u8().now_or_never().is_some_and(|read| read.is_err());
        assert_eq!([fails(&mut lost), fails(&mut reset)], [false, true]);
        shutdown.cancel();
        assert_eq!([fails(&mut lost), fails(&mut lost)], [true; 2]);
    }
}
