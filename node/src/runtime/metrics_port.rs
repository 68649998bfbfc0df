//! The port of `http.metrics_listen`, which lets monitoring reach a node without exposing its API over plain HTTP.

use plenary_api::Server;
use tokio::net::TcpListener;

use super::listeners::bind_error;
use super::starting::Starting;
use super::tasks::Tasks;
use crate::config::Config;

pub(super) struct MetricsPort {
    listener: std::net::TcpListener,
    starting: Starting,
}

impl MetricsPort {
    /// Binds the port, if there is one. It answers liveness checks from now on.
    pub(super) async fn bind(config: &Config) -> anyhow::Result<Option<Self>> {
        let Some(wanted) = config.http.metrics_listen else { return Ok(None) };
        let listener = TcpListener::bind(wanted).await;
        let listener = listener.map_err(|error| bind_error("http.metrics_listen", wanted, &error))?.into_std()?;
        Ok(Some(Self { starting: Starting::begin(&listener, config)?, listener }))
    }

    /// Serves the metrics and health checks of `server`.
    pub(super) fn serve(self, tasks: &mut Tasks, server: &Server) -> anyhow::Result<()> {
        tracing::info!(address = %self.listener.local_addr()?, "serving metrics and health checks");
        let (serving, starting) = (server.serve_probes(TcpListener::from_std(self.listener)?), self.starting);
        tasks.spawn("metrics port", |_| async move {
            starting.end().await;
            serving.await;
        });
        Ok(())
    }
}
