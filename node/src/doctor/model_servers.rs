//! Checks that the servers for transcripts and summaries answer. The check of the jobs reports wrong and slow answers.

use std::time::Duration;

use hyper::{Method, StatusCode};
use tokio::time::timeout;

use super::finding::Finding;
use crate::config::Config;
use crate::features::model_server::ModelServer;

const CHECK: &str = "model-servers";

const PATIENCE: Duration = Duration::from_secs(3);

pub(super) async fn check(config: &Config) -> Vec<Finding> {
    let (speech, summaries) = tokio::join!(
        probe(ModelServer::for_speech(config).ok().flatten(), "recordings get no transcripts"),
        probe(ModelServer::for_summaries(config).ok().flatten(), "recordings get no summaries"),
    );
    speech.into_iter().chain(summaries).collect()
}

async fn probe(server: Option<ModelServer>, affected: &'static str) -> Option<Finding> {
    let server = server?;
    let ModelServer { name, setting, url, .. } = &server;
    let place = url.origin().ascii_serialization();
    // whisper.cpp has no list of models, but its 404 shows that it runs.
    let problem = match timeout(PATIENCE, server.send(Method::GET, "models", None)).await {
        Ok(Ok(response)) => match response.status() {
            status @ (StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN) => format!("{name} refuses the key: {status}"),
            status if status.is_server_error() || status.is_redirection() => format!("{name} answers {status}"),
            _ => return Some(Finding::ok(CHECK, format!("{name} at {place} answers"))),
        },
        Ok(Err(error)) => error.to_string(),
        Err(_) => format!("{name} has not answered in {} seconds", PATIENCE.as_secs()),
    };
    let fix = format!("check that it runs, and check `{setting}` and its `key`; the jobs wait meanwhile");
    Some(Finding::warning(CHECK, format!("{place}: {problem}"), affected, fix))
}
