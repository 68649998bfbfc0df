//! The clients for a bucket of S3 or an S3-compatible service, and the reporting of their errors.

#[cfg(test)]
mod tests;

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, ensure};
use object_store::ClientOptions;
use object_store::aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey};
use plenary_api::ports::storage::StorageError;

use super::backend::Fault;
use crate::config::{Bucket, Role, RoleSource};

/// The timeout while a bucket sends no data.
const READ_TIMEOUT: Duration = Duration::from_secs(30);

/// The timeout for uploading one part. The client's timer runs until the response begins, even while data is being
/// sent. Uploading two parts concurrently within this time needs 280 kbit/s.
const UPLOAD_TIMEOUT: Duration = Duration::from_mins(5);

/// The elements of an error response in which S3 repeats the session token.
const CONFIDENTIAL: [&str; 3] = ["Token-0", "CanonicalRequest", "CanonicalRequestBytes"];

/// The clients for one bucket. They differ in their timeouts, and share their credentials.
pub(crate) struct Clients {
    pub(crate) uploads: AmazonS3,
    /// For all requests except uploads.
    pub(crate) requests: AmazonS3,
}

impl Clients {
    /// Creates the clients, without sending any request.
    pub(crate) fn new(config: &Bucket) -> anyhow::Result<Self> {
        Self::with_options(config, ClientOptions::new().with_read_timeout(READ_TIMEOUT))
    }

    fn with_options(config: &Bucket, options: ClientOptions) -> anyhow::Result<Self> {
        let endpoint = config.request_endpoint();
        let is_plain = endpoint.as_ref().is_some_and(|url| url.starts_with("http://"));
        // No overall timeout, since a large object takes long.
        let options = options.with_allow_http(is_plain).with_timeout_disabled();
        let mut builder = AmazonS3Builder::new()
            .with_bucket_name(&config.name)
            .with_virtual_hosted_style_request(config.virtual_hosted)
            // Disable bulk deletion: some services lack `POST ?delete`, and objects are deleted singly anyway.
            .with_disable_bulk_delete(true);
        if let Some(endpoint) = endpoint {
            builder = builder.with_endpoint(endpoint);
        }
        if !config.region.is_empty() {
            builder = builder.with_region(&config.region);
        }
        let requests = with_credentials(builder.clone(), config)?.with_client_options(options.clone()).build();
        let requests = requests.context("no HTTP client can be created; is `ca-certificates` installed?")?;
        let uploads = builder.with_credentials(Arc::clone(requests.credentials()));
        let uploads = uploads.with_client_options(options.with_read_timeout(UPLOAD_TIMEOUT)).build()?;
        Ok(Self { uploads, requests })
    }
}

/// Sets the source of the credentials. Without one, the builder would contact the metadata service of EC2.
fn with_credentials(builder: AmazonS3Builder, config: &Bucket) -> anyhow::Result<AmazonS3Builder> {
    let Role { source, url, token_file, arn } = &config.role;
    let Some(source) = source else {
        ensure!(!config.access_key.is_empty(), "neither access keys nor a role are configured");
        let builder = builder.with_access_key_id(&config.access_key).with_secret_access_key(&config.secret.0);
        let token = &config.session_token.0;
        return Ok(if token.is_empty() { builder } else { builder.with_token(token) });
    };
    // Set this for every source, so that the library never contacts its default metadata address.
    let builder = builder.with_metadata_endpoint(url.trim_end_matches('/'));
    Ok(match source {
        RoleSource::Instance => builder,
        RoleSource::Container => {
            // Pass an empty file: ECS has no token, but the library needs a token file to accept a full URL.
            let token_file = if token_file.is_empty() { "/dev/null" } else { token_file };
            builder
                .with_config(AmazonS3ConfigKey::ContainerCredentialsFullUri, url)
                .with_config(AmazonS3ConfigKey::ContainerAuthorizationTokenFile, token_file)
        }
        RoleSource::WebIdentity => builder
            .with_config(AmazonS3ConfigKey::StsEndpoint, url)
            .with_config(AmazonS3ConfigKey::WebIdentityTokenFile, token_file)
            .with_config(AmazonS3ConfigKey::RoleArn, arn)
            .with_config(AmazonS3ConfigKey::RoleSessionName, "plenary"),
    })
}

/// An error with all its causes, for the operator: in one line, and without secrets.
pub(crate) fn describe(error: &dyn Error) -> String {
    let (mut text, mut cause) = (error.to_string(), error.source());
    while let Some(error) = cause {
        let more = error.to_string();
        // Skip causes that are already in the text, since most of the library's errors repeat their cause.
        if !text.contains(&more) {
            text = format!("{text}: {more}");
        }
        cause = error.source();
    }
    for name in CONFIDENTIAL {
        let (open, close) = (format!("<{name}>"), format!("</{name}>"));
        while let Some((before, rest)) = text.split_once(&open) {
            text = format!("{before}{}", rest.split_once(&close).map_or("", |(_, after)| after));
        }
    }
    text.replace(['\r', '\n'], " ")
}

/// Logs a bucket error, and returns a generic one for users, since the original names hosts, object keys and accounts.
pub(super) fn unavailable(fault: Fault) -> StorageError {
    tracing::warn!(%fault, "a request to `storage.bucket` has failed");
    StorageError::Unavailable("the storage service has failed (the log of the node says why)".to_owned())
}
