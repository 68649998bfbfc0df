//! Keys, links and emails.

use std::collections::BTreeSet;

use plenary_api::auth::CodeKey;
use plenary_api::features::mail::Writer;
use serde_json::{Value, json};

use crate::model::Outcome;
use crate::model::facts::{Person, Secret};
use crate::model::node::text;
use crate::model::school::{SITE, School, TENANT};
use crate::support::campus::livekit_token;

impl School {
    /// Makes secrets with the user token, and then again with the new key, which acts as another user.
    pub(super) async fn make_secrets(&mut self, who: Person) -> Outcome {
        let (mut token, mut key_path) = (self.token(who).to_owned(), None);
        let key = self.node.post("livekit/keys", &token, json!({"name": "App"})).await?;
        let signed = livekit_token(&key, "server", &json!({"roomList": true}));
        self.facts.issue(who, Secret::LiveKitKey, &signed).resource =
            Some(format!("livekit/keys/{}", text(&key["id"])));
        let (path, file) =
            ("/api/auth/invitations/import", format!("Email\nimported-{}@example.org\n", self.facts.now));
        let imported = self.node.world().ask_as("POST", path, Some(&token), "text/csv", file).await.json();
        self.facts.issue(who, Secret::AccountInvitation, text(&imported["data"]["people"][0]["link"]));
        for depth in 0..2 {
            let name = format!("app-{}-{depth}", self.facts.now);
            let path = format!("{}/reset-link", self.user_path("accounts", Person::Host));
            let reset = self.node.post(&path, &token, json!({})).await?;
            self.facts.issue(who, Secret::ResetLink, text(&reset["link"])).resource.clone_from(&key_path);
            let invitation = json!({"email": format!("{name}@example.org"), "send_email": depth == 0});
            let invited = self.node.post("auth/invitations", &token, invitation).await?;
            let resource = Some(format!("auth/invitations/{}", text(&invited["id"])));
            self.facts.issue(who, Secret::AccountInvitation, text(&invited["link"])).resource = resource;
            let key =
                self.node.post("keys", &token, json!({"name": name, "user_id": name, "user_type": "admin"})).await?;
            (token, key_path) = (text(&key["key"]).to_owned(), Some(format!("keys/{}", text(&key["id"]))));
            self.facts.issue(who, Secret::ApiKey, &token).resource.clone_from(&key_path);
        }
        Ok(())
    }

    pub(super) async fn make_feed(&mut self, who: Person) -> Outcome {
        let feed = self.node.post("me/calendar", self.token(who), json!({})).await?;
        self.facts.revoke(who, |secret| secret == Secret::CalendarFeed);
        self.facts.issue(who, Secret::CalendarFeed, &text(&feed["url"]).replace(SITE, "")).resource =
            Some("me/calendar".to_owned());
        Ok(())
    }

    pub(super) async fn make_password_link(&mut self) -> Outcome {
        let link = self.by_host("GET", "/invitation-link", Value::Null).await?;
        self.facts.issue(Person::Stranger, Secret::PasswordLink(self.facts.current()), text(&link["invitation"]));
        Ok(())
    }

    pub(super) async fn make_webhooks(&mut self, who: Person) -> Outcome {
        let token = self.token(who).to_owned();
        self.add_webhooks(who, &token).await
    }

    /// One gets the chat, and the other all other events. Only a leader delivers them, so nothing is sent.
    pub(super) async fn add_webhooks(&mut self, owner: Person, token: &str) -> Outcome {
        for has_chat in [true, false] {
            let body = json!({"url": "https://hooks.example/", "events": has_chat.then_some(["message.sent"])});
            let webhook = self.node.post("webhooks", token, body).await?;
            self.facts.issue(owner, Secret::Webhook { has_chat }, &format!("webhooks/{}", text(&webhook["id"])));
        }
        Ok(())
    }

    pub(super) async fn revoke(&mut self, who: Person) -> Outcome {
        let mut deleted = BTreeSet::new();
        // What was made with a key goes before that key.
        for place in (0..self.facts.credentials.len()).rev() {
            let one = &self.facts.credentials[place];
            let Some(path) = one.resource.clone().filter(|_| one.owner == who && self.facts.is_valid(one)) else {
                continue;
            };
            self.facts.credentials[place].is_revoked = true;
            if deleted.insert(path.clone()) {
                self.node.ask("DELETE", &path, self.token(who), Value::Null).await?;
            }
        }
        Ok(())
    }

    /// Every personal link in an email becomes a credential of its recipient.
    pub(super) fn read_mail(&mut self) {
        let (state, tenant, codes) = (self.node.state(), TENANT.parse().unwrap(), CodeKey::new(b"codes"));
        let writer = Writer {
            address: SITE,
            sender: "plenary@example.org",
            tokens: &self.node.world().tokens,
            codes: &codes,
            telephone_numbers: &[],
        };
        for mail in state.mails(&tenant) {
            let Some(owner) = Person::ALL.into_iter().find(|who| mail.address == who.address()) else { continue };
            let letter = writer.letter_to_send(&state, mail).map(|letter| letter.text).unwrap_or_default();
            for link in letter.split_whitespace().filter(|word| word.starts_with(SITE)) {
                if let Some((_, secret)) = link.split_once("#invitation=") {
                    self.facts.issue(owner, Secret::MailLink(self.facts.current()), secret);
                } else if link.contains("/reset") {
                    self.facts.issue(owner, Secret::MailedResetLink, link);
                }
            }
        }
    }
}
