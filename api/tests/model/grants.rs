//! LiveKit's grants. An application signs random ones, and the holder tries everything: with that token, after the
//! application has changed their permissions, and with the token that the node then signs for them.

use fastrand::Rng;
use jsonwebtoken::dangerous::insecure_decode;
use livekit_protocol::TrackSource::{self, Camera, Microphone, ScreenShare, ScreenShareAudio, Unknown};
use livekit_protocol::TrackType::{self, Audio, Video};
use livekit_protocol::signal_response::Message as Response;
use serde_json::{Value, json};

use super::Outcome;
use super::probes::compare;
use crate::livekit::grants::{Action, open_room, requests, succeeds};
use crate::livekit::{Application, Client, connect};
use crate::support::socket::LiveServer;

const TOKENS: usize = 8;

const SOURCES: [TrackSource; 5] = [Camera, Microphone, ScreenShare, ScreenShareAudio, Unknown];

const SWITCHES: [&str; 11] = [
    "roomJoin",
    "roomAdmin",
    "roomCreate",
    "roomList",
    "roomRecord",
    "agent",
    "hidden",
    "canPublish",
    "canSubscribe",
    "canPublishData",
    "canUpdateOwnMetadata",
];

/// The claim `video`, which the rules read.
struct Grants(Value);

impl Grants {
    /// Each switch is on, off or absent. The list of sources can have a misspelt one.
    fn random(random: &mut Rng) -> Self {
        let names = SOURCES.iter().map(|source| source.as_str_name().to_lowercase()).chain(["mic".to_owned()]);
        let sources: Vec<String> = names.filter(|_| random.u8(..4) == 0).collect();
        let mut grants = json!({"canPublishSources": sources});
        for name in SWITCHES {
            if let Some(is_on) = random.choice([None, Some(true), Some(true), Some(false)]).unwrap() {
                grants[name] = is_on.into();
            }
        }
        Self(grants)
    }

    fn has(&self, name: &str) -> bool {
        match (self.0[name].as_bool(), name) {
            (Some(is_on), _) => is_on,
            (None, "canPublishData") => self.has("canPublish"),
            (None, _) => ["canPublish", "canSubscribe"].contains(&name),
        }
    }

    fn room(&self) -> &str {
        self.0["room"].as_str().unwrap_or_default()
    }

    fn sources(&self) -> &[Value] {
        self.0["canPublishSources"].as_array().unwrap()
    }

    fn lists(&self, source: TrackSource) -> bool {
        self.sources().contains(&json!(source.as_str_name().to_lowercase()))
    }

    fn may_publish(&self, kind: TrackType, source: TrackSource) -> bool {
        let fitting = if kind == Audio { [Microphone, ScreenShareAudio] } else { [Camera, ScreenShare] };
        self.has("canPublish")
            && (source == Unknown || fitting.contains(&source))
            && (self.sources().is_empty() || self.lists(source))
    }

    fn allows(&self, action: Action) -> bool {
        match action {
            Action::Publish(kind, source) => self.may_publish(kind, source),
            Action::Subscribe => self.has("canSubscribe"),
            Action::SendData => self.has("canPublishData"),
            Action::Transcribe => self.has("canPublishData") && self.has("agent"),
            Action::UpdateMetadata => self.has("canUpdateOwnMetadata"),
            Action::BeSeen => !self.has("hidden"),
        }
    }

    /// What a participant has once `UpdateParticipant` has given them the permissions of `new`. It makes no agent, and
    /// the node's token is only for joining.
    fn updated(&self, mut new: Self) -> Self {
        new.0["canPublishSources"].as_array_mut().unwrap().retain(|name| name != "mic");
        for name in ["roomAdmin", "roomCreate", "roomList", "roomRecord"] {
            new.0[name] = false.into();
        }
        for name in ["room", "roomJoin", "agent"] {
            new.0[name] = self.0[name].clone();
        }
        new
    }

    /// As `UpdateParticipant` takes them. It always asks for `agent`.
    fn permission(&self) -> Value {
        let sources = SOURCES.iter().filter(|source| self.lists(**source)).map(TrackSource::as_str_name);
        json!({
            "canPublish": self.has("canPublish"), "canSubscribe": self.has("canSubscribe"),
            "canPublishData": self.has("canPublishData"), "canUpdateMetadata": self.has("canUpdateOwnMetadata"),
            "canPublishSources": Vec::from_iter(sources), "hidden": self.has("hidden"), "agent": true,
        })
    }

    fn blame(&self, outcome: Outcome) -> Outcome {
        outcome.map_err(|difference| format!("{} {difference}", self.0))
    }
}

/// A room in which somebody else publishes.
struct Room<'s> {
    server: &'s LiveServer,
    application: &'s Application<'s>,
    name: String,
}

impl Room<'_> {
    /// Tries all that needs no session.
    async fn try_token(&self, token: &str, grants: &Grants) -> Outcome {
        let world = &self.server.world;
        let is_worker = grants.has("agent") && !grants.has("roomJoin") && grants.room().is_empty();
        grants.blame(compare("register a worker", connect(self.server, "/agent", token).await.is_ok(), is_worker))?;
        let joins = world.ask("GET", "/rtc/validate", Some(token), None).await.status.is_success();
        grants.blame(compare("join", joins, grants.has("roomJoin") && !grants.room().is_empty()))?;
        for room in [self.name.as_str(), "hall"] {
            let is_admin = grants.has("roomAdmin") && grants.room() == room;
            for (method, is_allowed) in [
                ("RoomService/CreateRoom", grants.has("roomCreate")),
                ("RoomService/ListRooms", grants.has("roomList")),
                ("RoomService/ListParticipants", is_admin),
                ("RoomService/UpdateRoomMetadata", is_admin),
                ("AgentDispatchService/ListDispatch", is_admin),
                ("Egress/ListEgress", grants.has("roomRecord")),
            ] {
                let (path, body) = (format!("/twirp/livekit.{method}"), json!({"name": room, "room": room}));
                let answer = world.ask("POST", &path, Some(token), Some(&body)).await;
                grants.blame(compare(&format!("call {method} for {room}"), answer.status.is_success(), is_allowed))?;
            }
        }
        Ok(())
    }

    async fn try_action(&self, client: &mut Client, grants: &Grants, action: Action) -> Outcome {
        let has_succeeded = succeeds(self.application, &self.name, client, action).await;
        grants.blame(compare(&format!("{action:?}"), has_succeeded, grants.allows(action)))
    }

    async fn try_session(&self, client: &mut Client, grants: &Grants) -> Outcome {
        let tracks = [Audio, Video].into_iter().flat_map(|kind| SOURCES.map(|source| Action::Publish(kind, source)));
        for action in tracks.chain([Action::SendData, Action::Transcribe, Action::UpdateMetadata, Action::BeSeen]) {
            self.try_action(client, grants, action).await?;
        }
        Ok(())
    }

    async fn join(&self, token: &str, grants: &Grants) -> Outcome<Client> {
        requests(self.server);
        let mut client = connect(self.server, "/rtc", token).await.map_err(|status| format!("a join gets {status}"))?;
        client.joined().await;
        self.try_action(&mut client, grants, Action::Subscribe).await?;
        self.try_session(&mut client, grants).await?;
        Ok(client)
    }

    /// Changes the client's permissions, and returns the token that the node sends it.
    async fn update(&self, client: &mut Client, grants: &Grants) -> Outcome<String> {
        let body =
            json!({"room": self.name, "identity": "ada", "metadata": "updated", "permission": grants.permission()});
        let admin = json!({"room": self.name, "roomAdmin": true});
        let answer = self.application.call("RoomService/UpdateParticipant", &admin, &body).await;
        compare("be updated", answer.status.is_success(), true)?;
        compare("be made an agent", answer.json()["permission"]["agent"] == true, false)?;
        let is_new = |token: &String| insecure_decode::<Value>(token).unwrap().claims["metadata"] == "updated";
        let token = |message| if let Response::RefreshToken(token) = message { Some(token) } else { None };
        Ok(client.until(|message| token(message).filter(is_new)).await)
    }
}

pub(super) async fn play(seed: u64) -> Outcome {
    let (mut random, server) = (Rng::with_seed(seed), LiveServer::new().await);
    let application = Application::of(&server, "campus").await;
    let sign = |grants: &Grants| application.sign(&json!({"sub": "ada", "video": grants.0}));
    for number in 0..TOKENS {
        let room = Room { server: &server, application: &application, name: format!("room {number}") };
        let (_other, mut grants) = (open_room(&application, &room.name).await, Grants::random(&mut random));
        room.try_token(&sign(&grants), &grants).await?;
        grants.0["room"] = json!(room.name);
        let token = sign(&grants);
        room.try_token(&token, &grants).await?;
        if grants.has("roomJoin") {
            let mut client = room.join(&token, &grants).await?;
            let grants = grants.updated(Grants::random(&mut random));
            let token = room.update(&mut client, &grants).await?;
            room.try_session(&mut client, &grants).await?;
            room.try_token(&token, &grants).await?;
            room.join(&token, &grants).await?;
        }
    }
    Ok(())
}
