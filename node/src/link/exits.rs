//! Notices within a round trip that another node's process has ended.
//!
//! Silence proves a failure only after the failure detector's timeout, because a busy node is silent too. But when a
//! process ends, its kernel closes its TCP connections and refuses new ones. So this holds an idle connection to the
//! node's HTTP port. ICMP errors for QUIC would need no connection, but kernels send only about one per second.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::time::Duration;

use futures_util::future::{BoxFuture, FutureExt, WeakShared};
use parking_lot::Mutex;
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep};

/// The shortest and longest delay between two connections. It doubles while they end early, as behind a port forwarder.
const DELAYS: (Duration, Duration) = (Duration::from_millis(2), Duration::from_secs(5));

/// The watched ports. Each has one connection, for as long as anyone waits.
#[derive(Default)]
pub(crate) struct Exits(Mutex<BTreeMap<SocketAddr, WeakShared<BoxFuture<'static, ()>>>>);

impl Exits {
    /// Completes when a port that has accepted a connection refuses the next one.
    pub(crate) fn of(&self, address: SocketAddr) -> BoxFuture<'static, ()> {
        let mut watched = self.0.lock();
        let running = watched.get(&address).and_then(WeakShared::upgrade).filter(|exit| exit.peek().is_none());
        let exit = running.unwrap_or_else(|| watch(address).boxed().shared());
        watched.extend(exit.downgrade().map(|weak| (address, weak)));
        exit.boxed()
    }
}

async fn watch(address: SocketAddr) {
    let (mut was_open, mut delay) = (false, DELAYS.0);
    loop {
        let began = Instant::now();
        match TcpStream::connect(address).await {
            Ok(stream) => {
                was_open = true;
                let _ = stream.peek(&mut [0]).await;
            }
            // A firewall may refuse all connections between nodes, which says nothing.
            Err(error) if was_open && error.kind() == ErrorKind::ConnectionRefused => return,
            Err(_) => {}
        }
        delay = if began.elapsed() > DELAYS.1 { DELAYS.0 } else { DELAYS.1.min(2 * delay) };
        sleep(delay).await;
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;
    use tokio::time::timeout;

    use super::*;

    #[tokio::test]
    async fn a_closed_port_is_an_exit_but_a_closed_connection_is_not() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut exit = Exits::default().of(listener.local_addr().unwrap());
        for _ in 0..3 {
            tokio::select! {
                () = &mut exit => panic!("it still listens"),
                accepted = listener.accept() => drop(accepted),
            }
        }
        drop(listener);
        timeout(Duration::from_secs(30), exit).await.expect("noticed");
    }
}
