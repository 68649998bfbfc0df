//! A caller of the REST API or BigBlueButton's API. It repeats a request on the next node until one can answer it.

use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use aws_lc_rs::digest::{SHA256, digest};
use bytes::Bytes;
use hyper::{Method, StatusCode};
use plenary_tests::{RETRY_AFTER, Rest};
use serde_json::Value;
use tokio::time::sleep;
use uuid::Uuid;

use crate::clock::now;

/// How long a request is repeated. This outlasts every fault.
const PATIENCE: Duration = Duration::from_mins(2);

#[derive(Clone)]
pub(super) struct Client {
    /// In the order in which they are tried.
    nodes: Vec<Rest>,
}

impl Client {
    pub(super) const fn new(nodes: Vec<Rest>) -> Self {
        Self { nodes }
    }

    pub(super) fn with_token(&self, token: &str) -> Self {
        Self { nodes: self.nodes.iter().map(|node| node.with_token(token)).collect() }
    }

    /// Returns the `data` of the response.
    pub(super) async fn get(&self, path: &str) -> Result<Value> {
        data(&self.download(path).await?)
    }

    /// Returns the `data` of the response.
    pub(super) async fn post(&self, path: &str, body: Value) -> Result<Value> {
        self.change(Method::POST, path, body).await
    }

    /// Returns the `data` of the response.
    pub(super) async fn change(&self, method: Method, path: &str, body: Value) -> Result<Value> {
        data(&self.send(method, path, "application/json", body.to_string().into()).await?)
    }

    pub(super) async fn download(&self, path: &str) -> Result<Bytes> {
        self.send(Method::GET, path, "", Bytes::new()).await
    }

    /// Makes a call of BigBlueButton's API, and returns the text of one element of the response.
    pub(super) async fn call(&self, secret: &str, name: &str, query: &str, body: &str, wanted: &str) -> Result<String> {
        let checksum = digest(&SHA256, format!("{name}{query}{secret}").as_bytes());
        let checksum: String = checksum.as_ref().iter().map(|byte| format!("{byte:02x}")).collect();
        let path = format!("/bigbluebutton/api/{name}?{query}&checksum={checksum}");
        let method = if body.is_empty() { Method::GET } else { Method::POST };
        let response = self.send(method, &path, "text/xml", body.to_owned().into()).await?;
        let xml = String::from_utf8_lossy(&response);
        let text = xml.split_once(&format!("<{wanted}>")).and_then(|(_, rest)| rest.split('<').next());
        Ok(text.with_context(|| format!("{name}: {xml}"))?.to_owned())
    }

    pub(super) async fn send(&self, method: Method, path: &str, media_type: &str, body: Bytes) -> Result<Bytes> {
        let (key, began) = (Uuid::now_v7().to_string(), now());
        loop {
            let mut failure = anyhow!("there is no node");
            for node in &self.nodes {
                let mut request = node.request(method.clone(), path);
                if !body.is_empty() {
                    request = request.header("content-type", media_type).body(body.clone());
                }
                if method == Method::POST {
                    request = request.header("idempotency-key", &key);
                }
                let exchange = async {
                    let response = request.send().await?;
                    anyhow::Ok((response.status(), response.bytes().await?))
                };
                failure = match exchange.await {
                    Ok((status, content)) if status.is_success() => return Ok(content),
                    Ok((status, content)) => {
                        let refusal = anyhow!("{status}: {}", String::from_utf8_lossy(&content));
                        if ![StatusCode::TOO_MANY_REQUESTS, StatusCode::SERVICE_UNAVAILABLE].contains(&status) {
                            bail!("{method} {path}: {refusal}");
                        }
                        refusal
                    }
                    Err(error) => error,
                };
            }
            if began.elapsed() > PATIENCE {
                bail!("{method} {path}: {failure:#}");
            }
            sleep(RETRY_AFTER).await;
        }
    }
}

fn data(response: &[u8]) -> Result<Value> {
    Ok(serde_json::from_slice::<Value>(response)?["data"].take())
}

/// A string in a response.
pub(super) fn text(of: &Value, field: &str) -> Result<String> {
    Ok(of[field].as_str().with_context(|| format!("no {field} in {of}"))?.to_owned())
}

/// The items of a list in a response.
pub(super) fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
