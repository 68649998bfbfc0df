//! Lets an administrator try a single sign-on. It writes nothing to the directory and sets no cookie.

use super::redirect_provider::{ProviderResponse, RedirectProvider, read_response};
use super::single_sign_on::{TEST_PREFIX, begin, problem, read_provider, session_of};
use super::view::{SignInTest, StartedSignInTest};
use crate::app::App;
use crate::auth::{Challenge, Report, SignInError, SignInFlow, User};
use crate::client_address::ClientAddress;
use crate::http::body::JsonObject;
use crate::http::caller::Admin;
use crate::http::fields::Fields;
use crate::http::origin::Site;
use crate::http::problem::{Code, Problem};
use crate::http::response::ApiResponse;

/// `POST /api/auth/sso/test/start`.
pub(super) async fn start(
    app: App,
    Admin(_): Admin,
    site: Site,
    body: JsonObject,
) -> Result<ApiResponse<StartedSignInTest>, Problem> {
    let provider = RedirectProvider::find(&app, &body.read(read_provider)?)?;
    let (sign_in, flow) = begin(&app, &site, provider, TEST_PREFIX, String::new()).await?;
    let data = StartedSignInTest { url: sign_in.url, redirect_uri: sign_in.redirect_uri, test: flow };
    Ok(ApiResponse::without_revision(data))
}

/// `POST /api/auth/sso/test/finish`.
pub(super) async fn finish(app: App, Admin(_): Admin, body: JsonObject) -> Result<ApiResponse<SignInTest>, Problem> {
    let (test, response) = body.read(read_finish)?;
    let SignInFlow { provider, challenge, .. } = app.tokens.verify_sign_in_flow(&test).map_err(|error| {
        Problem::of_field(Code::SignInFailed, "test", "not_started", format!("the test's {error}: start a new test"))
    })?;
    if response.state.as_ref() != Some(&challenge.state) {
        return Err(problem(&SignInError::State));
    }
    let (provider, mut report) = (RedirectProvider::find(&app, &provider)?, Report::default());
    let outcome = try_sign_in(&app, provider, &challenge, response, &mut report).await?;
    Ok(ApiResponse::without_revision(SignInTest::new(provider.label().to_owned(), outcome, report)))
}

/// Takes all the steps of a sign-in that change nothing. The inner result is the outcome of the test.
async fn try_sign_in(
    app: &App,
    provider: RedirectProvider<'_>,
    challenge: &Challenge,
    response: ProviderResponse,
    report: &mut Report,
) -> Result<Result<User, SignInError>, Problem> {
    let finished = async {
        provider
            .finish(
                app,
                challenge,
                provider.proof_in(&response)?,
                ClientAddress::default(),
                response.iss.as_deref(),
                report,
            )
            .await
    };
    let signed_in = match finished.await {
        Ok(signed_in) => signed_in,
        Err(error) => return Ok(Err(error)),
    };
    let state = app.directory().read_linearizable().await?;
    let user = match provider.admit(app, &state, signed_in.user.clone(), report) {
        Ok(admitted) => admitted.user,
        Err(error) => return Ok(Err(error)),
    };
    // The cookies are discarded. Only their size can add to the report.
    session_of(app, provider, &user, &signed_in, state.revision(), report)?;
    Ok(Ok(user))
}

pub(super) fn read_finish(fields: &mut Fields<'_>) -> Option<(String, ProviderResponse)> {
    fields.about("test", "The `test` of the response that started the test.");
    let (test, response) = (fields.text("test", 1..=8_000), read_response(fields));
    Some((fields.require("test", test)?, response))
}
