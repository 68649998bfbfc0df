//! A deck of slides, whose pages become readable one by one.

use serde_json::{Value, json};

use crate::model::Outcome;
use crate::model::facts::{Deck, Limit, Person, Via};
use crate::model::node::text;
use crate::model::school::School;

/// A node checks only an image's signature.
const IMAGE: &str = "RIFF0000WEBPVP8 ";

fn stroke(id: &str, page: u16) -> Value {
    let y = (page - 1) * 4_000 + 100;
    json!({"id": id, "version": 1, "versionNonce": 1, "type": "rectangle", "y": y, "width": 9, "height": 9})
}

impl School {
    pub(super) async fn add_slides(&mut self) -> Outcome {
        let deck = self.by_host("POST", "/whiteboards", json!({"name": "Talk", "slides": true})).await?;
        let (id, token, pages) = (text(&deck["id"]), self.token(self.facts.creator()), Deck::PAGES.len());
        for page in Deck::PAGES {
            let path = self.path(&format!("/whiteboards/{id}/slides/{page}?pages={pages}&width=1600&height=900"));
            let parts = [("small", IMAGE), ("large", IMAGE), ("text", &Deck::markers(page)[0])].map(|(name, value)| {
                format!("--part\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n{value}\r\n")
            });
            let (kind, form) = ("multipart/form-data; boundary=part", format!("{}--part--\r\n", parts.concat()));
            let answer = self.node.world().ask_as("PUT", &format!("/api/{path}"), Some(token), kind, form).await;
            if !answer.status.is_success() {
                return Err(answer.text);
            }
        }
        let strokes = Deck::PAGES.map(|page| stroke(&Deck::markers(page)[1], page));
        self.signal(self.facts.creator(), 0, json!({"type": "draw", "whiteboard": id, "elements": strokes})).await?;
        self.node.server.until(|state| state.elements(id.parse().unwrap()).count() == pages).await;
        self.facts.meeting_mut().deck = Some(Deck { id: id.to_owned(), shown: [].into() });
        Ok(())
    }

    pub(super) async fn show_slide(&mut self, page: u16) -> Outcome {
        let (host, meeting, [text, stroke]) = (self.facts.creator(), self.facts.meeting_mut(), Deck::markers(page));
        let (deck, group) = (meeting.deck.as_mut().unwrap(), meeting.call.in_breakout.clone());
        let is_in_breakout = group.contains(&host);
        if is_in_breakout {
            deck.shown.extend(group.iter().map(|who| (page, Some(*who))));
        } else {
            deck.shown.insert((page, None));
        }
        let id = deck.id.clone();
        self.by_host("PATCH", &format!("/whiteboards/{id}"), json!({"shown": true, "page": page})).await?;
        let pages = self.clients.iter().filter(|one| one.via == Via::Page && one.is_current);
        for client in pages.filter(|one| group.contains(&one.who) == is_in_breakout) {
            self.signal(client.who, 0, json!({"type": "open_whiteboard", "whiteboard": id})).await?;
            client.socket.find(&[&stroke]).await?.ok_or("a client ends before it has the drawings")?;
        }
        if is_in_breakout { Ok(()) } else { self.expect_in_main_room(&text).await }
    }

    pub(super) async fn try_drawing(&self, who: Person) -> Outcome {
        let meeting = self.facts.meeting();
        let request =
            json!({"type": "draw", "whiteboard": meeting.deck.as_ref().unwrap().id, "elements": [stroke("own", 1)]});
        let reply = self.signal(who, 0, request).await?;
        let is_allowed = self.facts.may_read_slide(who, meeting, 1)
            && self.facts.is_free_of(who, meeting, Limit::NoDrawing) == Some(true);
        if reply.contains(r#""type":"ok""#) == is_allowed { Ok(()) } else { Err(format!("drawing gets {reply}")) }
    }
}
