//! A client for the servers with OpenAI's API that the operator names for transcripts and summaries.

use std::time::Duration;

use anyhow::{Result, anyhow, ensure};
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HeaderValue};
use hyper::{Method, Request, Response, StatusCode};
use ipnet::{Ipv4Net, Ipv6Net};
use plenary_api::ports::web::{ResponseLimits, WebClient};
use plenary_api::settings::ReceiverRules;
use reqwest::Url;
use serde::de::DeserializeOwned;

use super::platforms::PlatformClient;
use crate::config::{Config, ConfigError, Secret, invalid};

/// A server without a GPU can take minutes, and may have the requests of other nodes to answer first.
const LIMITS: ResponseLimits = ResponseLimits { bytes: 1_000_000, time: Duration::from_mins(10) };

/// The paths that people paste with the base URL.
const ROUTES: [&str; 2] = ["/audio/transcriptions", "/chat/completions"];

/// An answer with an error status.
#[derive(Debug, thiserror::Error)]
#[error("{0} answers {1}")]
pub(crate) struct Refusal(&'static str, StatusCode);

#[cfg(feature = "speech")]
impl Refusal {
    /// Whether another request may succeed where this one never will.
    pub(crate) const fn is_of_input(&self) -> bool {
        matches!(self.1.as_u16(), 400 | 413 | 422)
    }
}

pub(crate) struct ModelServer {
    /// What messages call it.
    pub(crate) name: &'static str,
    /// The key of its URL in the configuration.
    pub(crate) setting: &'static str,
    pub(crate) url: Url,
    pub(crate) model: String,
    authorization: Option<HeaderValue>,
    client: PlatformClient,
}

impl ModelServer {
    pub(crate) fn for_speech(config: &Config) -> Result<Option<Self>, ConfigError> {
        let section = &config.transcription;
        let url = if section.enabled { section.url.as_str() } else { "" };
        Self::new("the speech server", ["transcription.url", "transcription.key"], url, &section.model, &section.key)
    }

    pub(crate) fn for_summaries(config: &Config) -> Result<Option<Self>, ConfigError> {
        let section = &config.summary;
        Self::new(
            "the language model's server",
            ["summary.url", "summary.key"],
            &section.url,
            &section.model,
            &section.key,
        )
    }

    fn new(
        name: &'static str,
        [setting, key_setting]: [&'static str; 2],
        url: &str,
        model: &str,
        key: &Secret,
    ) -> Result<Option<Self>, ConfigError> {
        if url.is_empty() {
            return Ok(None);
        }
        let url =
            Url::parse(url).ok().filter(|url| matches!(url.scheme(), "http" | "https") && url.username().is_empty());
        let mut url = url.ok_or_else(|| {
            invalid(setting, "write a URL such as \"http://10.0.0.5:8080/v1\", with its scheme and without a user name")
        })?;
        let path = url.path().trim_end_matches('/');
        let path = ROUTES.iter().find_map(|route| path.strip_suffix(route)).unwrap_or(path).to_owned();
        url.set_path(if path.is_empty() { "/v1" } else { &path });
        // Only the operator writes this URL, so it may have any address. Such servers rarely have TLS.
        let everywhere = vec![Ipv4Net::default().into(), Ipv6Net::default().into()];
        let rules = ReceiverRules { allow_http: true, private_networks: everywhere };
        let bearer = (!key.0.is_empty()).then(|| HeaderValue::try_from(format!("Bearer {}", key.0.trim())));
        let authorization =
            bearer.transpose().map_err(|_| invalid(key_setting, "it has a character that no API key has"))?;
        Ok(Some(Self {
            name,
            setting,
            url,
            model: model.to_owned(),
            authorization,
            client: PlatformClient::new(rules),
        }))
    }

    /// Sends a request to a path below the base URL. Hosts see the errors, so those name no address.
    pub(crate) async fn send(
        &self,
        method: Method,
        path: &str,
        content: Option<(&str, Vec<u8>)>,
    ) -> Result<Response<Vec<u8>>> {
        let mut url = self.url.clone();
        url.set_path(&format!("{}/{path}", self.url.path()));
        let (content_type, body) = content.unzip();
        let mut request =
            Request::builder().method(method).uri(url.as_str()).extension(LIMITS).body(body.unwrap_or_default())?;
        request
            .headers_mut()
            .extend(content_type.map(HeaderValue::try_from).transpose()?.map(|value| (CONTENT_TYPE, value)));
        request.headers_mut().extend(self.authorization.clone().map(|value| (AUTHORIZATION, value)));
        self.client.send(request).await.map_err(|error| match error.to_string() {
            cause if cause.contains("timed out") => {
                anyhow!("{} is too slow: it has not answered in 10 minutes", self.name)
            }
            cause => anyhow!("{} can't be reached: {cause}", self.name),
        })
    }

    /// Posts to a path, and reads the JSON of the answer. An error does not repeat that answer, which may quote a person.
    pub(crate) async fn post<T: DeserializeOwned>(&self, path: &str, content_type: &str, body: Vec<u8>) -> Result<T> {
        let response = self.send(Method::POST, path, Some((content_type, body))).await?;
        ensure!(response.status().is_success(), Refusal(self.name, response.status()));
        // whisper.cpp reports its errors with status 200.
        serde_json::from_slice(response.body())
            .map_err(|_| anyhow!("{} gives an answer that is not in OpenAI's format", self.name))
    }
}
