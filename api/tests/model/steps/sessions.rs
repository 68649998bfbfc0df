//! Signing in and out, and passwords.

use serde_json::{Value, json};

use crate::model::Outcome;
use crate::model::facts::{Credential, Person, Secret, Via};
use crate::model::node::{PASSWORD, text};
use crate::model::school::{School, TENANT, external_token};
use crate::support::{Answer, request};

/// A person's id at their issuer or provider.
fn subject(who: Person) -> String {
    let borrowed = [(Person::Namesake, Person::Host), (Person::Impostor, Person::Addressee)];
    borrowed.into_iter().find(|(one, _)| *one == who).map_or_else(|| who.name(), |(_, other)| other.address())
}

fn cookie(answer: &Answer, name: &str) -> Outcome<String> {
    let mut cookies =
        answer.headers.get_all("set-cookie").iter().filter_map(|one| one.to_str().ok()?.split(';').next());
    cookies.find(|one| one.contains(name)).map(str::to_owned).ok_or_else(|| answer.text.clone())
}

impl School {
    /// Creates the user if they are new.
    pub(crate) async fn sign_in(&mut self, who: Person) -> Outcome {
        if let Some(&erased_at) = self.facts.erased_at.get(&who) {
            // The viewers of an erased user who returns act as the new user.
            let is_theirs = |one: &Credential| one.owner == who && one.issued_at < erased_at;
            self.facts.credentials.retain(|one| !(is_theirs(one) && matches!(one.secret, Secret::ViewerToken(_))));
            self.clients.retain(|one| one.who != who || one.via != Via::Viewer || one.is_current);
        }
        let token = if who.has_account() {
            text(&self.sign_in_with_password(who).await?["token"]).to_owned()
        } else if who.has_provider() {
            self.sign_in_at_provider(who).await?
        } else {
            // The issuer's earlier tokens may have another role, and nothing can revoke them.
            self.facts.credentials.retain(|one| one.owner != who || one.secret != Secret::UserToken);
            external_token(&subject(who), &who.address(), self.facts.user_type(who))
        };
        if who.has_issuer() && who.is_user() {
            // The cluster learns of such a user, and of their role, when they store something.
            self.node.post("me/room", &token, json!({})).await?;
        }
        let me = self.node.ask("GET", "me", &token, Value::Null).await?;
        self.facts.user_ids.insert(who, text(&me["user_id"]).to_owned());
        self.facts.issue(who, Secret::UserToken, &token);
        Ok(())
    }

    async fn sign_in_with_password(&self, who: Person) -> Outcome<Value> {
        if self.facts.user_ids.contains_key(&who) {
            return self.node.post("auth/login", "", json!({"email": who.address(), "password": PASSWORD})).await;
        }
        let invitation = json!({"email": who.address(), "user_type": self.facts.user_type(who), "send_email": false});
        let invitation = self.by_operator("POST", "auth/invitations", invitation).await?;
        self.node
            .post(
                "auth/accept",
                "",
                json!({"invitation": invitation["link"], "name": who.name(), "password": PASSWORD}),
            )
            .await
    }

    async fn sign_in_at_provider(&self, who: Person) -> Outcome<String> {
        let role = if self.facts.is_admin(who) { "head" } else { self.facts.user_type(who) };
        self.provider.behaviour().user_info = json!({"sub": subject(who)});
        self.provider.behaviour().claims = json!({
            "sub": subject(who), "name": who.name(), "campus_id": TENANT, "roles": [role],
            "email": who.address(), "email_verified": true,
        });
        let from_page = async |path: &str, cookie: &str, body: Value| {
            let mut request = request("POST", path, None, Some(body.to_string()));
            for (name, value) in [("sec-fetch-site", "same-origin"), ("cookie", cookie)] {
                request.headers_mut().insert(name, value.parse().unwrap());
            }
            self.node.send(request).await
        };
        let methods = self.node.ask("GET", "auth/methods", "", Value::Null).await?;
        let started = from_page("/api/auth/sso/start", "", json!({"provider": methods["providers"][0]["id"]})).await;
        let flow = cookie(&started, "plenary_sign_in=")?;
        let finished =
            from_page("/api/auth/sso/finish", &flow, self.provider.authorize(&started.json()["data"]["url"])).await;
        Ok(cookie(&finished, "plenary_user=")?.split_once('=').unwrap().1.to_owned())
    }

    /// Ends the newest session, and begins another.
    pub(super) async fn sign_out(&mut self, who: Person) -> Outcome {
        let token = self.token(who).to_owned();
        self.node.post("auth/logout", &token, Value::Null).await?;
        self.facts.issue(who, Secret::UserToken, &token).is_revoked = true;
        self.sign_in(who).await
    }

    pub(super) async fn sign_out_at_provider(&mut self, who: Person) -> Outcome {
        let now = self.node.world().services.clock.now().millis() / 1_000;
        let token = self.provider.sign(&json!({
            "iss": self.provider.issuer, "aud": "plenary", "sub": subject(who), "iat": now, "exp": now + 120,
            "jti": now.to_string(), "events": {"http://schemas.openid.net/event/backchannel-logout": {}},
        }));
        let (kind, form) = ("application/x-www-form-urlencoded", format!("logout_token={token}"));
        self.node.world().ask_as("POST", "/api/auth/sso/logout", None, kind, form).await;
        self.facts.revoke(who, |secret| secret == Secret::UserToken);
        self.sign_in(who).await
    }

    pub(super) async fn forget_password(&self, who: Person) -> Outcome {
        self.node.post("auth/reset/request", "", json!({"email": who.address()})).await.map(drop)
    }

    pub(super) async fn change_password(&mut self, who: Person) -> Outcome {
        self.node
            .post("auth/password", self.token(who), json!({"old_password": PASSWORD, "new_password": PASSWORD}))
            .await?;
        self.facts.revoke(who, |secret| {
            matches!(secret, Secret::UserToken | Secret::CalendarFeed | Secret::MailedResetLink)
                || matches!(secret, Secret::RoomToken(_) | Secret::ViewerToken(_) | Secret::RejoinToken(_))
        });
        self.sign_in(who).await
    }
}
