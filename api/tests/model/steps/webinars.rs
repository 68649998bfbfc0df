//! The backstage and registration. Each step ends what it begins, and so checks its own rules.

use plenary_api::auth::CodeKey;
use plenary_api::features::mail::Writer;
use serde_json::{Value, json};

use crate::model::Outcome;
use crate::model::school::School;

const ADDRESS: &str = "registrant@example.net";

impl School {
    pub(super) async fn start_backstage(&mut self) -> Outcome {
        self.by_host("PATCH", "", json!({"webinar": {"backstage": true}})).await?;
        self.start(false).await?;
        let joined = self.as_stranger("/join", json!({"participant_name": "Early", "audience": true})).await;
        if joined["data"]["status"] != "waiting" {
            return Err(format!("a viewer does not wait for the backstage: {joined}"));
        }
        self.by_host("POST", "/go-live", json!({})).await?;
        self.by_host("PATCH", "", json!({"webinar": {"backstage": false}})).await.map(drop)
    }

    pub(super) async fn register(&self) -> Outcome {
        self.by_host("PATCH", "", json!({"webinar": {"registration": "approval"}})).await?;
        self.as_stranger("/registrations", json!({"email": ADDRESS, "name": "Reg"})).await;
        let confirmation = json!({"token": self.link_to_registrant()});
        self.as_stranger("/registrations/confirm", confirmation.clone()).await;
        let mut link = String::new();
        for (status, is_let_in) in [("approved", true), ("declined", false)] {
            self.by_host("PATCH", "/registrations", json!({"emails": [ADDRESS], "status": status})).await?;
            if is_let_in {
                link = self.link_to_registrant();
            }
            let joined = self.as_stranger("/join", json!({"participant_name": "Reg", "invitation": link})).await;
            if joined["data"]["access_token"].is_string() != is_let_in {
                return Err(format!("a registration that is {status} gives {joined}"));
            }
        }
        self.by_host("PATCH", "", json!({"webinar": {"registration": "off"}})).await?;
        let late = self.as_stranger("/registrations/confirm", confirmation).await;
        if late["data"].is_object() { Err(format!("a confirmation outlasts the registration: {late}")) } else { Ok(()) }
    }

    async fn as_stranger(&self, path: &str, body: Value) -> Value {
        let path = format!("/api/meeting/{}{path}", self.facts.meeting().id);
        self.node.world().ask("POST", &path, None, Some(&body)).await.json()
    }

    fn link_to_registrant(&self) -> String {
        let (state, codes) = (self.node.state(), CodeKey::new(b"codes"));
        let writer = Writer {
            address: "https://example.org",
            sender: ADDRESS,
            tokens: &self.node.world().tokens,
            codes: &codes,
            telephone_numbers: &[],
        };
        let tenant = &state.meeting(self.facts.meeting().id.parse().unwrap()).unwrap().tenant;
        let mail = state.mails(tenant).rfind(|mail| mail.address == ADDRESS).unwrap();
        let text = writer.letter_to_send(&state, mail).unwrap().text;
        text.split_whitespace().find(|word| word.starts_with("https://")).unwrap().to_owned()
    }
}
