//! Who can add each kind of content, who reads what the server gathers, and what webhooks report.

use serde_json::{Value, json};

use super::{Claim, compare};
use crate::model::Outcome;
use crate::model::content::{Content, Source, describe};
use crate::model::facts::{Credential, Meeting, Person, Secret};
use crate::model::node::text;
use crate::model::school::School;

impl School {
    /// Whether a token can add an entry. Nobody sends what the server gathers.
    pub(super) async fn adds(&self, kind: Content, token: &str) -> bool {
        match describe(kind).source {
            Source::Posted(post) => self.copy.post(&self.path(post.path), token, (post.body)("Hello")).await.is_ok(),
            Source::Upload => self.copy.upload(&self.facts.meeting().id, token, "Hello").await.is_ok(),
            Source::Recorder => self.copy.post(&self.path("/recordings/start"), token, json!({})).await.is_ok(),
            Source::Gathered { .. } => false,
        }
    }

    /// Takes an attendee who has all permissions, and denies that of each kind in turn.
    pub(super) async fn deny_each_kind(&self, who: Person) -> Outcome {
        for &kind in Content::ALL {
            self.reset_copy().await;
            let is_for_attendees = describe(kind).source.is_for_attendees();
            compare(&format!("add {kind:?}"), self.adds(kind, self.token(who)).await, is_for_attendees)?;
            if let Some(permission) = kind.permission().filter(|_| is_for_attendees) {
                let denial = json!({"attendee_permissions": {permission.name(): false}});
                self.copy.ask("PATCH", &self.path(""), self.token(self.facts.creator()), denial).await?;
                compare(
                    &format!("add {kind:?} without {permission:?}"),
                    self.adds(kind, self.token(who)).await,
                    false,
                )?;
            }
        }
        Ok(())
    }

    pub(super) async fn try_gathered(&self, claim: Claim, credential: &Credential, meeting: &Meeting) -> Outcome {
        let is_host = credential.secret == Secret::UserToken && self.facts.is_host(credential.owner, meeting);
        for &kind in Content::ALL {
            let Source::Gathered { path: Some(path), .. } = describe(kind).source else { continue };
            let reads = self.copy.read(&self.path(path), &credential.text).await.is_some();
            let rule = |who| self.facts.may_see_all(who, meeting, kind);
            claim.owed_if(is_host && self.has_content(kind)).check(&format!("read {kind:?}"), reads, rule)?;
        }
        Ok(())
    }

    /// Searches all that a webhook would be sent now.
    pub(super) async fn search_webhook(&self, webhook: &Credential) -> Outcome {
        let foreign = self.facts.newest(webhook.owner, Secret::OtherTenantsToken);
        let (path, mut payloads) = (format!("{}/deliveries", webhook.text), String::new());
        let token = foreign.map_or(&self.operator, |one| &one.text);
        for delivery in self.copy.ask("GET", &path, token, Value::Null).await?.as_array().unwrap() {
            payloads += &self.copy.read(&format!("{path}/{}", text(&delivery["id"])), token).await.unwrap();
        }
        let meeting = self.facts.meeting();
        compare("learn of another tenant's meeting", foreign.is_some() && payloads.contains(&meeting.id), false)?;
        for item in &meeting.items {
            let is_sent = payloads.contains(&item.marker);
            let is_owed = item.content == Content::Chat && webhook.secret == Secret::Webhook { has_chat: true };
            if is_sent || is_owed {
                compare(&format!("report {}", item.marker), is_sent, self.facts.may_report(webhook, item))?;
            }
        }
        Ok(())
    }
}
