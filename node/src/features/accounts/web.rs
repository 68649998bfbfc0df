//! The HTTP client for single sign-on.

use std::io;
use std::time::Duration;

use anyhow::Result;
use futures_util::future::BoxFuture;
use hyper::{Request, Response};
use plenary_api::ports::web::WebClient;
use reqwest::redirect::Policy;

use super::read_body;
use crate::features::USER_AGENT;
use crate::tls_client;

/// The timeout of one request. The web client waits for ten seconds, and must learn why a sign-in has failed.
const TIMEOUT: Duration = Duration::from_secs(6);

/// Sends requests to identity providers.
pub(super) struct ProviderClient(reqwest::Client);

impl ProviderClient {
    pub(super) fn new() -> Result<Self> {
        // A redirect could send the client secret or an access token to another server.
        Ok(Self(tls_client::http().user_agent(USER_AGENT).timeout(TIMEOUT).redirect(Policy::none()).build()?))
    }
}

impl WebClient for ProviderClient {
    fn send(&self, request: Request<Vec<u8>>) -> BoxFuture<'static, io::Result<Response<Vec<u8>>>> {
        let client = self.0.clone();
        Box::pin(async move {
            exchange(&client, request).await.map_err(|error| io::Error::other(error.root_cause().to_string()))
        })
    }
}

async fn exchange(client: &reqwest::Client, request: Request<Vec<u8>>) -> Result<Response<Vec<u8>>> {
    let received = client.execute(request.try_into()?).await?;
    let (status, headers) = (received.status(), received.headers().clone());
    let mut response = Response::new(read_body(received).await?);
    (*response.status_mut(), *response.headers_mut()) = (status, headers);
    Ok(response)
}
