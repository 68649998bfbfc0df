//! Another tenant, and a guest with a token. The rules give both no more than the stranger gets.

use std::time::Duration;

use plenary_api::auth::User;
use serde_json::{Value, json};

use crate::model::Outcome;
use crate::model::facts::{Person, Secret};
use crate::model::node::text;
use crate::model::school::School;

impl School {
    fn administrators_token(&self, id: &str, tenant: &str) -> String {
        let user = User { user_type: Some("admin".into()), ..User::new(id.parse().unwrap(), tenant.parse().unwrap()) };
        let world = self.node.world();
        world.tokens.issue_user(&user, world.services.clock.now(), Duration::from_hours(1)).unwrap()
    }

    /// The other tenant's administrator has the user id of one of ours.
    pub(super) async fn add_outsiders(&mut self, namesake: Person) -> Outcome {
        let token = self.administrators_token(&self.facts.user_ids[&namesake], "campus_456");
        self.facts.issue(Person::Stranger, Secret::OtherTenantsToken, &token);
        let guest = self.node.post("auth/guest", "", json!({"name": "Someone"})).await?;
        // Only someone who has stored something can be disabled.
        self.node.post("meeting", text(&guest["token"]), json!({"meeting_name": "Elsewhere"})).await?;
        self.facts.issue(Person::Stranger, Secret::GuestToken, text(&guest["token"]));
        self.add_webhooks(Person::Stranger, &token).await
    }

    pub(super) async fn disable_outsiders(&mut self) -> Outcome {
        for secret in [Secret::OtherTenantsToken, Secret::GuestToken] {
            let token = &self.facts.newest(Person::Stranger, secret).unwrap().text;
            let me = self.node.ask("GET", "me", token, Value::Null).await?;
            let admin = self.administrators_token("root", text(&me["campus_id"]));
            self.node.post(&format!("users/{}/disable", text(&me["user_id"])), &admin, Value::Null).await?;
            self.facts.revoke(Person::Stranger, |one| one == secret);
        }
        Ok(())
    }
}
