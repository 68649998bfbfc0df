//! Answers HTTP requests while the node starts, telling clients what it is waiting for.

use std::sync::{Arc, OnceLock};

use plenary_api::{ClientListener, HttpsListener, Reason};
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use crate::config::Config;
use crate::membership::connectivity::Connectivity;

/// The HTTP server that stands in for the API.
pub(super) struct Starting {
    connectivity: Arc<OnceLock<Arc<Connectivity>>>,
    reason: Reason,
    ready: CancellationToken,
    stopped: CancellationToken,
    /// Aborted on drop.
    tasks: JoinSet<()>,
}

impl Starting {
    pub(super) fn begin(listener: &std::net::TcpListener, config: &Config) -> anyhow::Result<Self> {
        let connectivity: Arc<OnceLock<Arc<Connectivity>>> = Arc::default();
        let (known, ready, stopped) = (Arc::clone(&connectivity), CancellationToken::new(), CancellationToken::new());
        let reason: Reason = Arc::new(move || {
            let problem = known.get().and_then(|connectivity| connectivity.problem());
            problem.unwrap_or_else(|| "this node is starting".to_owned())
        });
        let mut tasks = JoinSet::new();
        let listener = ClientListener::new(TcpListener::from_std(listener.try_clone()?)?, &config.http.proxy_protocol);
        tasks.spawn(plenary_api::answer_while_starting(listener, Arc::clone(&reason), ready.clone(), stopped.clone()));
        Ok(Self { connectivity, reason, ready, stopped, tasks })
    }

    /// Answers on the TLS port, too.
    pub(super) fn answer_https(&mut self, listener: HttpsListener) {
        let reason = Arc::clone(&self.reason);
        self.tasks.spawn(plenary_api::answer_https_while_starting(listener, reason, self.ready.clone()));
    }

    /// From now on, responses name the nodes that this one is waiting for.
    pub(super) fn explain(&self, connectivity: Arc<Connectivity>) {
        self.connectivity.get_or_init(|| connectivity);
    }

    /// Returns once all new connections go to the API. Open connections still get their responses.
    pub(super) async fn end(&self) {
        self.ready.cancel();
        self.stopped.cancelled().await;
    }
}
