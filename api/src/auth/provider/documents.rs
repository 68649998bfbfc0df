//! Fetches a provider's documents.

use axum::http::header::{ACCEPT, AUTHORIZATION, LOCATION};
use axum::http::{Request, Response};
use url::Url;

use super::SignInError;
use crate::ports::web::WebClient;

const MAX_REDIRECTS: usize = 5;

/// Returns a JSON document.
pub(super) async fn read(web: &dyn WebClient, url: &Url, access_token: Option<&str>) -> Result<Vec<u8>, SignInError> {
    read_as(web, url, "application/json", access_token).await
}

/// Returns the body of a successful GET request.
///
/// It follows redirects within the URL's origin: Nextcloud serves its discovery document that way. Another origin could
/// supply its own keys, or collect the access token.
pub(in crate::auth) async fn read_as(
    web: &dyn WebClient,
    url: &Url,
    accept: &str,
    access_token: Option<&str>,
) -> Result<Vec<u8>, SignInError> {
    let mut current = url.clone();
    for _ in 0..=MAX_REDIRECTS {
        let response = get(web, &current, accept, access_token).await?;
        let status = response.status();
        if status.is_success() {
            return Ok(response.into_body());
        }
        let location = response.headers().get(LOCATION).filter(|_| status.is_redirection());
        let Some(target) = location.and_then(|location| current.join(location.to_str().ok()?).ok()) else {
            return Err(SignInError::Status(format!("{current} responded with {status}")));
        };
        if target.origin() != url.origin() {
            return Err(SignInError::Redirect { from: url.to_string(), to: target.origin().ascii_serialization() });
        }
        current = target;
    }
    Err(SignInError::Unusable(format!("{url} redirects more than {MAX_REDIRECTS} times")))
}

async fn get(
    web: &dyn WebClient,
    url: &Url,
    accept: &str,
    access_token: Option<&str>,
) -> Result<Response<Vec<u8>>, SignInError> {
    let mut request = Request::get(url.as_str()).header(ACCEPT, accept);
    if let Some(token) = access_token {
        request = request.header(AUTHORIZATION, format!("Bearer {token}"));
    }
    let request = request.body(Vec::new()).map_err(|error| SignInError::Unusable(error.to_string()))?;
    web.send(request).await.map_err(|error| SignInError::Unreachable(error.to_string()))
}
