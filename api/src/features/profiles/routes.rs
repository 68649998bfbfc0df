//! The endpoints for a user's own identity.

use super::{
    confirmations, ldap, me, password_sign_in, redirect_provider, reset, sign_out, single_sign_on, test_sign_in,
};
use crate::features::accounts::sign_in::read_credentials;
use crate::http::endpoint::{Access, Endpoint};

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::post("/api/auth/login", "Sign in", Access::Anyone, password_sign_in::sign_in)
            .body(read_credentials)
            .description(
                "If the email address and the password match accounts in several tenants, the error `TENANT_REQUIRED` \
             lists them in `choices`: repeat the request with the `campus_id` of one of them. If they match no \
             account, the LDAP server is asked, if there is one.",
            ),
        Endpoint::post("/api/auth/ldap/test", "Test an LDAP sign-in", Access::Admin, ldap::test)
            .body(ldap::read_test)
            .description("Describes the sign-in, also if it would fail. No user or session is created or changed."),
        Endpoint::get("/api/me", "Get the current user", Access::User, me::read),
        Endpoint::patch("/api/me", "Change my name and preferences", Access::User, me::update)
            .body(me::read_patch)
            .description("Absent fields keep their values. `null` removes a preference."),
        Endpoint::post(
            "/api/me/emails/request",
            "Request a link that confirms my address",
            Access::User,
            confirmations::request_link,
        )
        .body(confirmations::read_address)
        .description("For users of SAML and LDAP. The link expires after an hour. A user gets three an hour."),
        Endpoint::post("/api/me/emails/confirm", "Confirm my address", Access::User, confirmations::by_link)
            .body(confirmations::read_token)
            .description("Only the user who requested the link can use it. Their sessions end."),
        Endpoint::post(
            "/api/users/{user_id}/confirm",
            "Confirm a user's address or name",
            Access::Admin,
            confirmations::by_administrator,
        )
        .body(confirmations::read_confirmation)
        .description(
            "An address then opens its invitations to the user. A name lets the person whose sign-in was held \
                 continue as this user. The user's sessions end.",
        ),
        Endpoint::get("/api/auth/methods", "List the ways to sign in", Access::Anyone, single_sign_on::methods),
        Endpoint::post("/api/auth/sso/start", "Start a single sign-on", Access::Anyone, single_sign_on::start)
            .body(single_sign_on::read_start)
            .description(
                "For pages of this server's origin. Send the browser to `url`. The provider sends it back to \
                 `redirect_uri`, and that page finishes the sign-in.",
            ),
        Endpoint::post("/api/auth/sso/finish", "Finish a single sign-on", Access::Anyone, single_sign_on::finish)
            .body(redirect_provider::read_response)
            .description(
                "Send the query parameters of the provider's redirect. The response sets the cookie of the web \
                 client. In the errors `SIGN_IN_FAILED` and `ISSUER_UNAVAILABLE`, `errors[0].code` is the cause.",
            ),
        Endpoint::post("/api/auth/sso/test/start", "Start a test sign-in", Access::Admin, test_sign_in::start)
            .body(single_sign_on::read_provider)
            .description("Open `url` in a browser, and sign in. The provider redirects to `redirect_uri`."),
        Endpoint::post("/api/auth/sso/test/finish", "Finish a test sign-in", Access::Admin, test_sign_in::finish)
            .body(test_sign_in::read_finish)
            .description(
                "Send `test` and the query parameters of the provider's redirect. The response describes the sign-in, \
                 also if it would fail. No user or session is created or changed.",
            ),
        Endpoint::post("/api/auth/sso/logout", "End sessions for a provider", Access::Anyone, sign_out::by_provider)
            .body(sign_out::read_logout)
            .description(
                "The URL for OpenID Connect Back-Channel Logout 1.0. Providers send the field as a form. Each token \
                 works once.",
            ),
        Endpoint::post("/api/auth/logout", "Sign out", Access::Anyone, sign_out::by_user).description(
            "Ends the session of the request's token or cookie, and deletes the cookie. Other devices stay signed in.",
        ),
        Endpoint::post("/api/auth/reset/request", "Request a password reset by email", Access::Anyone, reset::request)
            .body(reset::read_address)
            .description("The response is the same whether or not the address has an account."),
        Endpoint::post("/api/auth/reset/check", "Check a password reset link", Access::Anyone, reset::check)
            .body(reset::read_token),
        Endpoint::post("/api/auth/reset", "Set a new password with a reset link", Access::Anyone, reset::reset)
            .body(reset::read_reset)
            .description("Revokes all tokens and reset links of the account, and signs in."),
        Endpoint::post(
            "/api/accounts/{user_id}/reset-link",
            "Create a password reset link",
            Access::Admin,
            reset::create_link,
        )
        .description("The link works once, and expires after a day. No email is sent."),
    ]
}
