//! Who is connected, what their clients receive, and what is streamed.

use std::collections::BTreeSet;

use plenary_directory::directory::Directory as _;
use serde_json::Value;
use tokio::time::timeout;

use super::compare;
use crate::model::Outcome;
use crate::model::clients::Client;
use crate::model::facts::{Content, Deck, Facts, Person, Secret, Via, device_id};
use crate::model::school::School;
use crate::support::socket::DEADLINE;

impl School {
    /// Waits until exactly those are connected whom the rules have let in, and the others are in the waiting room.
    pub(crate) async fn check_sessions(&mut self) -> Outcome {
        let (meeting, mut revisions) = (self.facts.meeting(), self.node.log.revisions());
        let (id, call) = (meeting.id.parse().unwrap(), &meeting.call);
        let devices = call.devices.values().map(|url| device_id(url)).chain(call.second_devices.values().cloned());
        let expected: BTreeSet<String> =
            call.present.iter().map(|who| meeting.participant_ids[who].clone()).chain(devices).collect();
        loop {
            let state = self.node.state();
            let connected: BTreeSet<String> = state.connected(id).map(|one| one.id.to_string()).collect();
            let waits = |who: &Person| state.waiting(id).any(|one| one.id.to_string() == meeting.participant_ids[who]);
            if connected == expected && call.waiting.iter().all(waits) {
                break;
            }
            let changed = timeout(DEADLINE, revisions.changed()).await;
            changed
                .map_err(|_| format!("{connected:?} are connected in {call:?} with {:?}", meeting.participant_ids))?
                .unwrap();
        }
        for client in &mut self.clients {
            let waits = client.via.is_direct() && call.waiting.contains(&client.who);
            client.is_current &= waits || client.is_inside(&self.facts);
        }
        Ok(())
    }

    pub(crate) async fn check_notifications(&mut self) -> Outcome {
        for client in &mut self.clients {
            let outcome = client.check(&self.facts).await;
            outcome.map_err(|difference| format!("the {:?} client of {:?} {difference}", client.via, client.who))?;
        }
        Ok(())
    }

    /// Waits until all pages and viewers in the main room have received a marker.
    pub(crate) async fn expect_in_main_room(&self, marker: &str) -> Outcome {
        for client in self.clients.iter().filter(|one| matches!(one.via, Via::Page | Via::Viewer) && one.is_current) {
            if client.is_inside(&self.facts) && !self.facts.meeting().call.in_breakout.contains(&client.who) {
                let frame = client.socket.find(&[marker]).await?;
                frame.ok_or_else(|| format!("the {:?} client of {:?} ends before {marker}", client.via, client.who))?;
            }
        }
        Ok(())
    }

    /// A frame for someone who is out can be on its way until the server has closed the connection.
    pub(crate) async fn search_last_notifications(mut self) -> Outcome {
        for client in self.clients.iter_mut().filter(|client| !client.is_inside(&self.facts)) {
            client.socket.close().await?;
            client.search_frames(&self.facts).map_err(|difference| format!("{:?} {difference}", client.who))?;
        }
        Ok(())
    }

    pub(super) async fn check_stream(&self) -> Outcome {
        let (streams, expected) =
            (self.by_operator("GET", "streams", Value::Null).await?, &self.facts.meeting().call.stream);
        let makers = streams.get(0).map(|stream| {
            let targets = stream["targets"].to_string();
            Person::ALL
                .into_iter()
                .filter(|who| targets.contains(&format!("//{}.", who.name())))
                .collect::<BTreeSet<_>>()
        });
        if makers == *expected { Ok(()) } else { Err(format!("the stream goes to {makers:?} instead of {expected:?}")) }
    }

    /// Only administrators enter an application's room without its token.
    pub(super) async fn check_livekit_room(&self) -> Outcome {
        let Some((id, is_open)) = &self.facts.livekit_room else { return Ok(()) };
        self.reset_copy().await;
        for (token, is_allowed) in [("", false), (self.token(Person::Host), false), (self.operator.as_str(), *is_open)]
        {
            compare("join the LiveKit room", self.join_by_id(id, token).await.is_ok(), is_allowed)?;
        }
        Ok(())
    }
}

impl Client {
    fn is_inside(&self, facts: &Facts) -> bool {
        let call = &facts.meetings[self.meeting].call;
        if self.via == Via::Viewer { &call.viewers } else { &call.present }.contains(&self.who)
    }

    async fn check(&mut self, facts: &Facts) -> Outcome {
        let (who, mut meeting) = (self.who, facts.meetings[self.meeting].clone());
        for of in Person::ALL.into_iter().filter(|of| facts.may_know(who, *of, &meeting)) {
            self.allowed.extend(meeting.traces_of(of));
        }
        if self.is_inside(facts) {
            meeting.let_in(who, facts.now);
            let pages = Deck::PAGES.into_iter().filter(|page| facts.may_read_slide(who, &meeting, *page));
            self.allowed.extend(pages.flat_map(Deck::markers));
            for item in &meeting.items {
                let is_witness =
                    item.at == facts.now && (item.witnesses.contains(&who) || item.onlookers.contains(&who));
                // An acting host is told of this occurrence's recordings, but can't play them.
                let is_announced = item.content == Content::Recordings
                    && item.occurrence == meeting.occurrence
                    && facts.may_moderate(who, &meeting);
                if is_witness || is_announced || facts.may_see(who, &meeting, item) {
                    self.allowed.insert(item.marker.clone());
                }
            }
        }
        if let Some((_, message)) = meeting.all(Content::Chat).find(|(_, one)| one.at == facts.now) {
            let recipients = if self.via == Via::Viewer { &message.onlookers } else { &message.witnesses };
            // LiveKit's chat needs a media connection.
            let is_owed = self.is_current && self.via != Via::LiveKit && recipients.contains(&who);
            // The directory doesn't list viewers, so only the end of their connection shows that they are out.
            if is_owed || self.via == Via::Viewer && !self.is_current {
                let receives = self.socket.find(&[&message.marker]).await?.is_some();
                compare(&format!("receive {}", message.marker), receives, is_owed)?;
            }
        }
        self.search_frames(facts)
    }

    fn search_frames(&mut self, facts: &Facts) -> Outcome {
        let frames = self.socket.frames.borrow();
        let new = frames[std::mem::replace(&mut self.searched, frames.len())..].join("\n");
        let items = facts.meetings.iter().flat_map(|meeting| &meeting.items).map(|item| item.marker.clone());
        let people = Person::ALL.into_iter().flat_map(|of| facts.meetings[self.meeting].traces_of(of));
        let items = items.chain(people).chain(Deck::PAGES.into_iter().flat_map(Deck::markers));
        let secret = if self.via == Via::SocketIo { Secret::UserToken } else { Secret::RoomToken(self.meeting) };
        let addresses =
            Person::ALL.into_iter().filter(|of| !facts.may_see_address(self.who, secret, *of)).map(Person::address);
        match items.filter(|marker| !self.allowed.contains(marker)).chain(addresses).find(|marker| new.contains(marker))
        {
            Some(marker) => {
                Err(format!("receives {marker} in {}", new.lines().find(|one| one.contains(&marker)).unwrap()))
            }
            None => Ok(()),
        }
    }
}
