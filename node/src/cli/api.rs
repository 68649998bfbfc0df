//! `plenary api`: sends requests to the REST API from a shell. The operations and their options come from the node's
//! OpenAPI document.

mod operation;

use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::path::Path;
use std::time::Duration;

use anyhow::Context;
use clap::Args;
use reqwest::header::{CONTENT_LENGTH, CONTENT_TYPE, HeaderMap, RETRY_AFTER};
use reqwest::{Client, Request, Response, StatusCode, Url};
use serde_json::Value;

use super::folder::Folder;
use super::{runtime, say, token};
use crate::admin;
use crate::config::DEFAULT_HTTP_PORT;
use operation::{Operation, RequestParts};

/// The request timeout, except for file transfers. Nodes respond within 10 s, even to a write without a quorum.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Send a request to the REST API of a node and print the response.
///
/// `plenary api` lists the operations, `plenary api post meeting --help` shows the options of one, and `plenary api
/// post meeting --meeting-name Standup` sends it.
///
/// With --data-dir or --config, the request is sent as an administrator, with a short-lived token made from the secret
/// in the data folder.
#[derive(Debug, Args)]
pub(super) struct Api {
    /// URL of the node. Default: the node of --data-dir, else http://127.0.0.1:4500.
    #[arg(long, env = "PLENARY_URL")]
    url: Option<String>,
    /// User token or API key.
    #[arg(long, env = "PLENARY_TOKEN", hide_env_values = true)]
    token: Option<String>,
    #[command(flatten)]
    folder: Folder,
    /// Print the request as a curl command, with the token in it, instead of sending it.
    #[arg(long)]
    curl: bool,
    /// Method and path, such as `post meeting/MEETING_ID/start`, followed by the options of the operation. A single
    /// word instead lists the operations that contain that word.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    request: Vec<String>,
}

impl Api {
    pub(super) fn run(self) -> anyhow::Result<()> {
        crate::install_crypto();
        runtime()?.block_on(self.execute())
    }

    async fn execute(self) -> anyhow::Result<()> {
        // Ignore proxy settings, like `plenary load`: the node is on this machine or in this network.
        let client = crate::tls_client::http().connect_timeout(TIMEOUT).no_proxy().build()?;
        let node = self.node()?;
        let document = fetch_openapi(&client, &node).await?;
        let all = operation::all(&document);
        let [method, path, options @ ..] = &self.request[..] else {
            let word = self.request.first().map_or("", String::as_str);
            return say(&operation::list(&all, word)?);
        };
        let operation = operation::find(&all, method, path)?;
        let parts = operation.parse(path, options)?;
        let file = parts.file.clone();
        let request = self.request(&client, &node, operation, parts)?;
        if self.curl {
            return say(&curl(&request, file.as_deref())?);
        }
        let response = client.execute(request).await.context("the node does not respond")?;
        let (status, headers) = (response.status(), response.headers().clone());
        if status.is_success() && operation.returns_file() {
            return print_file(response).await;
        }
        let text = response.text().await?;
        if !status.is_success() {
            return Err(response_error(status, &headers, &serde_json::from_str(&text).unwrap_or_default()));
        }
        match serde_json::from_str::<Value>(&text) {
            Ok(json) => say(&serde_json::to_string_pretty(&json)?),
            Err(_) => say(text.trim_end()),
        }
    }

    /// The URL of the node.
    fn node(&self) -> anyhow::Result<Url> {
        let named = self.url.as_deref().map(str::trim).filter(|url| !url.is_empty());
        Ok(match (named, self.folder.named()?) {
            (Some(url), _) => {
                let with_scheme = if url.contains("://") { url.to_owned() } else { format!("http://{url}") };
                with_scheme.parse().with_context(|| format!("--url (or PLENARY_URL): \"{url}\" is not a URL"))?
            }
            (None, Some(folder)) => format!("http://{}", admin::http_address(&folder)?).parse()?,
            (None, None) => format!("http://127.0.0.1:{DEFAULT_HTTP_PORT}").parse()?,
        })
    }

    fn request(
        &self,
        client: &Client,
        node: &Url,
        operation: Operation<'_>,
        parts: RequestParts,
    ) -> anyhow::Result<Request> {
        let RequestParts { path, query, body, file } = parts;
        let mut url: Url = join_url(node, &path).parse()?;
        if !query.is_empty() {
            url.query_pairs_mut().extend_pairs(query);
        }
        let mut request = client.request(operation.method()?, url);
        let token = self.folder.named()?.as_deref().map(token::administrator).transpose()?;
        // Trim the token, since copied tokens often end in a line break.
        let given = self.token.as_deref().map(str::trim).filter(|token| !token.is_empty());
        if let Some(token) = token.as_deref().or(given) {
            request = request.bearer_auth(token);
        }
        if file.is_none() && !operation.returns_file() {
            request = request.timeout(TIMEOUT);
        }
        if let Some(path) = file {
            let open = || File::open(&path).and_then(|file| Ok((file.metadata()?.len(), file)));
            let (size, file) = open().with_context(|| path.display().to_string())?;
            request = request.header(CONTENT_LENGTH, size).body(tokio::fs::File::from_std(file));
        }
        request = match body {
            Some(Value::String(text)) => request.header(CONTENT_TYPE, "application/json").body(text),
            Some(body) => request.json(&body),
            None => request,
        };
        Ok(request.build()?)
    }
}

/// Fetches the node's OpenAPI document.
async fn fetch_openapi(client: &Client, node: &Url) -> anyhow::Result<Value> {
    let response =
        client.get(join_url(node, "/openapi.json")).timeout(TIMEOUT).send().await.and_then(Response::error_for_status);
    let document = match response {
        Ok(response) => response.json().await,
        Err(error) => Err(error),
    };
    document.with_context(|| {
        format!("no node responds at {node}: start one, or set the URL of another with --url or PLENARY_URL")
    })
}

fn join_url(node: &Url, path: &str) -> String {
    format!("{}{path}", node.as_str().trim_end_matches('/'))
}

/// Streams a downloaded file to standard output.
async fn print_file(mut response: Response) -> anyhow::Result<()> {
    while let Some(part) = response.chunk().await.context("the download was interrupted")? {
        match io::stdout().write_all(&part) {
            // The reader, such as `head`, has closed the pipe.
            Err(error) if error.kind() == ErrorKind::BrokenPipe => return Ok(()),
            written => written?,
        }
    }
    Ok(io::stdout().flush()?)
}

/// The request as a curl command. `file` is its body.
fn curl(request: &Request, file: Option<&Path>) -> anyhow::Result<String> {
    let mut words = ["curl", "--request", request.method().as_str()].map(str::to_owned).to_vec();
    if let Some(file) = file {
        words.extend(["--upload-file".to_owned(), file.display().to_string()]);
    }
    for (name, value) in request.headers().iter().filter(|(name, _)| **name != CONTENT_LENGTH) {
        words.extend(["--header".to_owned(), format!("{name}: {}", value.to_str()?)]);
    }
    if let Some(body) = request.body().and_then(reqwest::Body::as_bytes) {
        words.extend(["--data-raw".to_owned(), std::str::from_utf8(body)?.to_owned()]);
    }
    words.push(request.url().to_string());
    Ok(shlex::try_join(words.iter().map(String::as_str))?)
}

/// Turns an error response into an error with all its messages and a hint for the user.
fn response_error(status: StatusCode, headers: &HeaderMap, problem: &Value) -> anyhow::Error {
    let said = |of: &Value| of["message"].as_str().map(str::to_owned);
    let faults: Vec<String> = problem["errors"].as_array().into_iter().flatten().filter_map(said).collect();
    let message = if faults.len() > 1 { faults.join("\n") } else { said(problem).unwrap_or_default() };
    let code = problem["code"].as_str().unwrap_or(status.as_str());
    let hint = match headers.get(RETRY_AFTER).and_then(|seconds| seconds.to_str().ok()) {
        Some(seconds) => format!("; Retry-After: {seconds} s"),
        None if code == "AUTHENTICATION_REQUIRED" => {
            "; set a token with --token or PLENARY_TOKEN, or use --data-dir".to_owned()
        }
        None => String::new(),
    };
    anyhow::anyhow!("{message} ({code}){hint}")
}
