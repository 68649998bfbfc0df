//! A deck of slides, whose pages become readable one by one.

use serde_json::json;

use crate::model::Outcome;
use crate::model::facts::Deck;
use crate::model::node::text;
use crate::model::school::School;

/// A node checks only an image's signature.
const IMAGE: &str = "RIFF0000WEBPVP8 ";

impl School {
    pub(super) async fn add_slides(&mut self) -> Outcome {
        let deck = self.by_host("POST", "/whiteboards", json!({"name": "Talk", "slides": true})).await?;
        let (id, token, pages) = (text(&deck["id"]), self.token(self.facts.creator()), Deck::PAGES.len());
        for page in Deck::PAGES {
            let path = self.path(&format!("/whiteboards/{id}/slides/{page}?pages={pages}&width=1600&height=900"));
            let parts = [("small", IMAGE), ("large", IMAGE), ("text", &Deck::marker(page))].map(|(name, value)| {
                format!("--part\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n{value}\r\n")
            });
            let (kind, form) = ("multipart/form-data; boundary=part", format!("{}--part--\r\n", parts.concat()));
            let answer = self.node.world().ask_as("PUT", &format!("/api/{path}"), Some(token), kind, form).await;
            if !answer.status.is_success() {
                return Err(answer.text);
            }
        }
        self.facts.meeting_mut().deck = Some(Deck { id: id.to_owned(), shown: [].into() });
        Ok(())
    }

    pub(super) async fn show_slide(&mut self, page: u16) -> Outcome {
        let deck = self.facts.meeting_mut().deck.as_mut().unwrap();
        deck.shown.insert(page);
        let path = format!("/whiteboards/{}", deck.id);
        self.by_host("PATCH", &path, json!({"shown": true, "page": page})).await?;
        self.expect_in_main_room(&Deck::marker(page)).await
    }
}
