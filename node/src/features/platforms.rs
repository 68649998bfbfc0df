//! The HTTP client for learning platforms. Tenants choose its URLs, so it obeys the rules for webhook receivers.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use futures_util::future::BoxFuture;
use hyper::{Request, Response};
use plenary_api::ports::web::{ResponseLimits, WebClient};
use plenary_api::settings::ReceiverRules;

use super::webhooks::receiver::Receivers;

const DEFAULT_LIMITS: ResponseLimits = ResponseLimits { bytes: 1_000_000, time: Duration::from_secs(15) };

pub(crate) struct PlatformClient(Arc<Receivers>);

impl PlatformClient {
    pub(crate) fn new(rules: ReceiverRules) -> Self {
        Self(Arc::new(Receivers::new(rules)))
    }
}

impl WebClient for PlatformClient {
    fn send(&self, request: Request<Vec<u8>>) -> BoxFuture<'static, io::Result<Response<Vec<u8>>>> {
        let receivers = Arc::clone(&self.0);
        // Only the root cause is reported, since the others contain the URL, which can be a secret.
        Box::pin(async move {
            exchange(&receivers, request).await.map_err(|error| io::Error::other(error.root_cause().to_string()))
        })
    }
}

async fn exchange(receivers: &Receivers, request: Request<Vec<u8>>) -> Result<Response<Vec<u8>>> {
    let limits = request.extensions().get().copied().unwrap_or(DEFAULT_LIMITS);
    let mut request = reqwest::Request::try_from(request)?;
    *request.timeout_mut() = Some(limits.time);
    let mut received = receivers.client_for(request.url())?.execute(request).await?;
    let mut response = Response::new(Vec::new());
    (*response.status_mut(), *response.headers_mut()) = (received.status(), received.headers().clone());
    while let Some(part) = received.chunk().await? {
        let fits = response.body().len() + part.len() <= limits.bytes;
        ensure!(fits, "the response is larger than {} MB", limits.bytes / 1_000_000);
        response.body_mut().extend_from_slice(&part);
    }
    Ok(response)
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn a_private_address_needs_permission_and_a_response_has_a_limit() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let get = |host: &str, private_networks, bytes| {
            let request =
                Request::get(format!("http://{host}:{port}/")).extension(ResponseLimits { bytes, ..DEFAULT_LIMITS });
            PlatformClient::new(ReceiverRules { allow_http: true, private_networks })
                .send(request.body(vec![]).unwrap())
        };
        for host in ["127.0.0.1", "localhost"] {
            assert!(get(host, vec![], 4).await.unwrap_err().to_string().contains("webhooks.private_networks"));
        }
        for (limit, expected) in [(4, Some(b"deck".to_vec())), (3, None)] {
            let serve = async {
                let (mut stream, _) = listener.accept().await.unwrap();
                assert!(stream.read(&mut [0; 1_024]).await.unwrap() > 0);
                stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 4\r\n\r\ndeck").await.unwrap();
            };
            let (response, ()) = tokio::join!(get("127.0.0.1", vec!["127.0.0.1/32".parse().unwrap()], limit), serve);
            assert_eq!(response.ok().map(Response::into_body), expected);
        }
    }
}
