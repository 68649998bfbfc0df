//! Resolves host names and caches the last answer. If the name server is slow or down, callers are not delayed and the
//! cached answer stays in use.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use tokio_util::task::TaskTracker;

/// How long a caller waits for an answer. The lookup continues in the background.
const WAIT: Duration = Duration::from_millis(500);

/// The maximum number of addresses used per name. The service name of a large cluster resolves to more.
const MAX_ADDRESSES: usize = 16;

type Lookup = dyn Fn(String) -> BoxFuture<'static, io::Result<Vec<SocketAddr>>> + Send + Sync;

/// The known addresses of host names. A name includes a port: `node1.example.org:4510`.
pub(crate) struct Resolver {
    lookup: Box<Lookup>,
    names: Arc<Mutex<BTreeMap<String, Answer>>>,
    tasks: TaskTracker,
}

#[derive(Debug, Default)]
struct Answer {
    addresses: Vec<SocketAddr>,
    is_pending: bool,
}

impl Default for Resolver {
    /// Uses the system's resolver.
    fn default() -> Self {
        Self::new(|name| Box::pin(async move { Ok(tokio::net::lookup_host(name).await?.collect()) }))
    }
}

impl std::fmt::Debug for Resolver {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Resolver").field(&self.names).finish()
    }
}

impl Resolver {
    fn new(lookup: impl Fn(String) -> BoxFuture<'static, io::Result<Vec<SocketAddr>>> + Send + Sync + 'static) -> Self {
        Self { lookup: Box::new(lookup), names: Arc::default(), tasks: TaskTracker::new() }
    }

    /// The cached addresses of a name, in an order that does not depend on the name server.
    pub(crate) fn known(&self, name: &str) -> Vec<SocketAddr> {
        self.names.lock().get(name).map(|answer| answer.addresses.clone()).unwrap_or_default()
    }

    /// Whether a name has never been looked up.
    pub(crate) fn is_new(&self, name: &str) -> bool {
        !name.is_empty() && !self.names.lock().contains_key(name)
    }

    /// Starts a new lookup unless one is in progress, waits briefly for it, and returns the cached addresses.
    pub(crate) async fn refresh(&self, name: &str) -> Vec<SocketAddr> {
        if name.is_empty() {
            return Vec::new();
        }
        let was_pending =
            std::mem::replace(&mut self.names.lock().entry(name.to_owned()).or_default().is_pending, true);
        if !was_pending {
            let (looking, names, name) = ((self.lookup)(name.to_owned()), Arc::clone(&self.names), name.to_owned());
            let task = self.tasks.spawn(async move {
                let found = looking.await;
                let mut names = names.lock();
                let answer = names.entry(name.clone()).or_default();
                answer.is_pending = false;
                match found {
                    Ok(mut addresses) if !addresses.is_empty() => {
                        // Put IPv4 addresses first, since nodes listen only on IPv4 by default.
                        addresses.sort_by_key(|address| (address.is_ipv6(), *address));
                        addresses.dedup();
                        addresses.truncate(MAX_ADDRESSES);
                        answer.addresses = addresses;
                    }
                    Ok(_) => {}
                    Err(error) => tracing::debug!(name, %error, "could not resolve a host name"),
                }
            });
            // A late answer is cached for the next caller.
            let _ = tokio::time::timeout(WAIT, task).await;
        }
        self.known(name)
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::watch;

    use super::*;

    fn address(last: u8) -> SocketAddr {
        SocketAddr::from(([192, 0, 2, last], 4510))
    }

    #[tokio::test]
    async fn a_late_or_failed_answer_delays_nobody_and_loses_no_address() {
        let answers = watch::Sender::new(Some(vec![address(2), address(1)]));
        let source = answers.clone();
        let resolver = Resolver::new(move |_| {
            let mut answers = source.subscribe();
            Box::pin(async move {
                let answer = answers.wait_for(Option::is_some).await.expect("the test goes on").clone();
                answer.filter(|addresses| !addresses.is_empty()).ok_or_else(|| io::Error::other("no such name"))
            })
        });
        assert_eq!(resolver.refresh("node1:4510").await, [address(1), address(2)], "whatever the order of the answer");
        answers.send_replace(Some(Vec::new()));
        assert_eq!(resolver.refresh("node1:4510").await, [address(1), address(2)], "the name server is down");
        answers.send_replace(None);
        assert_eq!(resolver.refresh("node1:4510").await, [address(1), address(2)], "the name server is slow");
        answers.send_replace(Some(vec![address(3)]));
        let arrived = async {
            while resolver.known("node1:4510") != [address(3)] {
                tokio::task::yield_now().await;
            }
        };
        tokio::time::timeout(Duration::from_secs(10), arrived).await.expect("the late answer is used");
    }
}
