//! Entering and leaving with each kind of client.

use std::collections::BTreeSet;

use livekit_protocol::{LeaveRequest, SignalRequest, signal_request};
use prost::Message as _;
use serde_json::{Value, json};
use tokio_tungstenite::connect_async;
use tokio_tungstenite::tungstenite::Message;

use crate::model::Outcome;
use crate::model::clients::{Client, Socket};
use crate::model::facts::{Credential, Person, Secret, Via};
use crate::model::node::{join_request, text};
use crate::model::rules::Entry;
use crate::model::school::School;
use crate::socket_io;
use crate::support::campus::livekit_token;
use crate::support::offer;

impl School {
    pub(super) async fn attend(&mut self, who: Person, via: Via) -> Outcome {
        self.knock(who, via).await?;
        if via.is_direct() && self.facts.meeting().call.waiting.contains(&who) {
            self.check_sessions().await?;
            self.admit(who).await?;
        }
        Ok(())
    }

    pub(super) async fn knock(&mut self, who: Person, via: Via) -> Outcome {
        let expected = self.facts.entry(who, self.facts.meeting(), via);
        let outcome = match via {
            Via::Page | Via::Viewer => self.open_page(who, via).await,
            Via::SocketIo => self.open_socket_io(who).await,
            Via::LiveKit => self.open_livekit(who).await,
            Via::Whip | Via::Whep => self.open_device(who, via).await,
        };
        if outcome.is_err() != (expected == Entry::Refused) {
            return Err(format!("{who:?} by {via:?} gets {outcome:?}, but the rules say {expected:?}"));
        }
        // `check_sessions` finds out whether they wait.
        let (now, meeting) = (self.facts.now, self.facts.meeting_mut());
        meeting.call.pages.extend((via == Via::Page && expected != Entry::Refused).then_some(who));
        meeting.revealed.extend((via == Via::Whip && expected == Entry::Enters).then_some(who));
        match expected {
            Entry::Enters if via.is_direct() => meeting.let_in(who, now),
            Entry::Enters => meeting.call.viewers.extend((via == Via::Viewer).then_some(who)),
            Entry::Waits => _ = meeting.call.waiting.insert(who),
            Entry::Refused => {}
        }
        Ok(())
    }

    fn credential_for_join(&self, who: Person) -> &Credential {
        let (facts, current) = (&self.facts, self.facts.current());
        let own = [Secret::UserToken, Secret::MailLink(current), Secret::JoinLink(current)];
        let own = own.into_iter().find_map(|secret| facts.newest(who, secret));
        let rejoin = facts.newest(who, Secret::RejoinToken(current)).filter(|_| facts.meeting().has_seen(who));
        own.or(rejoin).or_else(|| facts.newest(Person::Stranger, Secret::None)).unwrap()
    }

    /// Joins over REST, and returns the room token.
    async fn join(&mut self, who: Person, via: Via) -> Outcome<String> {
        if who.is_linked() {
            self.follow_link(who).await?;
        }
        let joined = self.node.join(who, self.facts.meeting(), self.credential_for_join(who), via).await?;
        let (current, token) = (self.facts.current(), text(&joined["access_token"]));
        if via == Via::Viewer {
            self.facts.issue(who, Secret::ViewerToken(current), token);
        } else {
            self.facts.issue(who, Secret::RoomToken(current), token);
            if !who.is_linked() {
                self.facts.issue(who, Secret::RejoinToken(current), text(&joined["rejoin_token"]));
            }
            self.facts.meeting_mut().participant_ids.insert(who, text(&joined["participant_id"]).to_owned());
        }
        Ok(token.to_owned())
    }

    fn keep(&mut self, who: Person, via: Via, socket: Socket) {
        let (meeting, allowed) = (self.facts.current(), BTreeSet::new());
        self.clients.push(Client { who, via, meeting, socket, is_current: true, allowed, searched: 0 });
    }

    async fn open_page(&mut self, who: Person, via: Via) -> Outcome {
        let token = self.join(who, via).await?;
        self.connect(who, via, &token).await
    }

    pub(super) async fn add_device(&mut self, who: Person) -> Outcome {
        let joined = self.by(who, "POST", "/join", json!({"second_device": true})).await?;
        self.facts.meeting_mut().call.second_devices.insert(who, text(&joined["participant_id"]).to_owned());
        self.facts.issue(who, Secret::DeviceToken(self.facts.current()), text(&joined["access_token"]));
        self.connect(who, Via::Page, text(&joined["access_token"])).await
    }

    async fn connect(&mut self, who: Person, via: Via, token: &str) -> Outcome {
        let (entry, socket) =
            Socket::join(&self.node.server, json!({"token": token, "meeting": self.facts.meeting().id})).await?;
        if entry == Entry::Refused {
            return Err(socket.frames.borrow().concat());
        }
        if via == Via::Viewer {
            // The token that a viewer gets once connected outlasts the lock.
            let renewal = socket.find(&[r#""type":"token""#]).await?.ok_or("a viewer gets no new token")?;
            let renewal: Value = serde_json::from_str(&renewal).unwrap();
            self.facts.issue(who, Secret::ViewerToken(self.facts.current()), text(&renewal["access_token"]));
        }
        self.keep(who, via, socket);
        Ok(())
    }

    async fn open_socket_io(&mut self, who: Person) -> Outcome {
        // Guests need the tokens of a join over REST for later steps.
        let (token, mut fields) = if who.has_token() {
            let (token, fields) = join_request(who, self.facts.meeting(), self.credential_for_join(who), Via::SocketIo);
            (token.to_owned(), fields)
        } else {
            (self.join(who, Via::SocketIo).await?, json!({}))
        };
        fields["meeting"] = json!(self.facts.meeting().id);
        let socket = Socket::new(socket_io::Client::connect(&self.node.server, json!({"token": token})).await?.socket);
        socket.send(Message::text(format!("421{}", json!(["join-meeting", fields])))).await;
        let reply = socket.find(&["431["]).await?.unwrap_or_default();
        if !reply.contains(r#""success":true"#) {
            return Err(reply);
        }
        if let Some(user) = self.facts.user_ids.get(&who).cloned() {
            self.note_participant_id(who, &user).await;
        }
        self.keep(who, Via::SocketIo, socket);
        Ok(())
    }

    async fn open_livekit(&mut self, who: Person) -> Outcome {
        let token =
            livekit_token(&self.livekit_key, &who.name(), &json!({"room": self.facts.meeting().id, "roomJoin": true}));
        let url = format!("{}?access_token={token}", self.node.server.url.replace("/ws", "/rtc"));
        let (socket, _) = connect_async(url).await.map_err(|error| error.to_string())?;
        self.keep(who, Via::LiveKit, Socket::new(socket));
        self.note_participant_id(who, &format!("livekit:{}", who.name())).await;
        Ok(())
    }

    async fn note_participant_id(&mut self, who: Person, user: &str) {
        let (meeting, user) = (self.facts.meeting().id.parse().unwrap(), user.parse().unwrap());
        self.node.server.until(|state| state.participant_of(meeting, &user).is_some()).await;
        let id = self.node.state().participant_of(meeting, &user).unwrap().id;
        if self.facts.meeting_mut().participant_ids.insert(who, id.to_string()) != Some(id.to_string()) {
            // An earlier join was undone, since they left without having been let in.
            let current = self.facts.current();
            self.facts.revoke(who, |secret| secret == Secret::RoomToken(current));
        }
    }

    async fn open_device(&mut self, who: Person, via: Via) -> Outcome {
        let path = format!("/{}/{}?name=Camera", format!("{via:?}").to_lowercase(), self.facts.meeting().id);
        let token = who.has_token().then(|| self.token(who));
        let answer = self.node.world().ask_as("POST", &path, token, "application/sdp", offer(&path)).await;
        let url = answer.headers.get("location").ok_or(answer.text)?.to_str().unwrap();
        self.facts.meeting_mut().call.devices.insert((who, via), url.to_owned());
        Ok(())
    }

    pub(super) async fn hesitate(&mut self, who: Person) -> Outcome {
        self.join(who, Via::Page).await?;
        self.wait(16).await
    }

    pub(super) async fn resume(&mut self, who: Person) -> Outcome {
        let old = self.clients.iter_mut().rfind(|one| one.who == who && one.via == Via::Page).unwrap();
        old.is_current = false;
        let joined: Value = serde_json::from_str(&old.socket.find(&[r#""re":1"#]).await?.unwrap()).unwrap();
        let (meeting, resume) = (&self.facts.meeting().id, json!({"session": joined["session"], "tracks": []}));
        let fields = json!({"token": joined["resume"]["ticket"], "meeting": meeting, "resume": resume});
        let (entry, socket) = Socket::join(&self.node.server, fields).await?;
        if entry != Entry::Enters {
            return Err(socket.frames.borrow().concat());
        }
        self.node
            .server
            .until(|state| {
                let mut sessions = state.connected(meeting.parse().unwrap()).filter_map(|one| one.session.as_ref());
                sessions.all(|one| joined["session"] != one.id.to_string())
            })
            .await;
        self.keep(who, Via::Page, socket);
        Ok(())
    }

    /// Leaves with all clients.
    pub(super) async fn leave(&mut self, who: Person) -> Outcome {
        let call = &self.facts.meeting().call;
        for (_, url) in call.devices.iter().filter(|((owner, _), _)| *owner == who) {
            self.node.fetch("DELETE", url, "", Value::Null).await;
        }
        for client in self.clients.iter().filter(|one| one.who == who && one.is_current) {
            if client.via == Via::LiveKit {
                let leave = SignalRequest { message: Some(signal_request::Message::Leave(LeaveRequest::default())) };
                client.socket.send(Message::binary(leave.encode_to_vec())).await;
            } else if client.via == Via::Viewer {
                client.socket.close().await?;
            }
        }
        let has_place = [&call.present, &call.waiting, &call.held].iter().any(|people| people.contains(&who));
        if has_place && who != Person::AppUser && !self.facts.is_out(who) {
            self.by(who, "POST", "/leave", json!({})).await?;
        }
        self.facts.meeting_mut().call.disconnect(who);
        Ok(())
    }
}
