//! A client that follows the steps of LiveKit's SDKs for iOS, Android and Flutter, with two connections.
//!
//! The media plane is a fake, so the client also plays the worker's part. `node/media/tests/scenarios` has the real one.

use std::time::Duration;

use futures_util::StreamExt;
use livekit_protocol::data_packet::Value as Content;
use livekit_protocol::leave_request::Action;
use livekit_protocol::{AddTrackRequest, DataPacket, SessionDescription, TrackSource, TrackType, UserPacket};
use plenary_api::ports::media::{MediaClose, MediaCommand, MediaEvent};
use plenary_directory::model::{ControlEvent, ControlRequest, Packet, SessionId};
use prost::Message as _;
use serde_json::json;
use tokio::time::timeout;

use super::connection::{inject, take_commands};
use super::grants::session_of;
use super::{Application, Client, Request, Response, connect};
use crate::support::socket::LiveServer;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Sdk {
    Swift,
    Android,
    Flutter,
}

const SDKS: [Sdk; 3] = [Sdk::Swift, Sdk::Android, Sdk::Flutter];

/// The video m-lines of the first connection, each with its mid.
#[derive(Debug, Clone, Copy)]
enum Line {
    Sending(u32),
    Inactive(u32),
    Stopped(u32),
}

struct Phone<'s> {
    sdk: Sdk,
    server: &'s LiveServer,
    path: String,
    token: String,
    client: Client,
    sid: String,
    session: SessionId,
    lines: Vec<Line>,
    last_mid: u32,
    /// Whether the second connection is up in the present network.
    has_second: bool,
    is_online: bool,
    /// All reliable packets so far, and those that wait in the data channel for the network.
    sent: Vec<DataPacket>,
    in_flight: Vec<DataPacket>,
}

impl<'s> Phone<'s> {
    /// Joins a room of its own.
    async fn join(application: &Application<'s>, sdk: Sdk) -> Self {
        let (server, name) = (application.server, format!("{sdk:?}").to_lowercase());
        let path = format!("/rtc?protocol=16&client_protocol=1&auto_subscribe=1&sdk={name}");
        let token = application.token("ada", &name, &json!({}));
        let mut client = connect(server, &path, &token).await.unwrap();
        let sid = client.joined().await.participant.unwrap().sid;
        let mut phone = Self {
            sdk,
            server,
            path,
            token,
            client,
            sid,
            session: session_of(server, &name, "ada"),
            lines: Vec::new(),
            last_mid: 0,
            has_second: false,
            is_online: true,
            sent: Vec::new(),
            in_flight: Vec::new(),
        };
        phone.answer_offer().await;
        phone.negotiate().await;
        inject(server, phone.session, MediaEvent::Connected);
        phone
    }

    /// Answers the node's offer for the second connection, if it makes one.
    async fn answer_offer(&mut self) {
        self.client.pending().await;
        let offer = take_commands(self.server, |session, command| {
            matches!(command, MediaCommand::Control(ControlRequest::Offer { .. })).then_some(session)
        });
        let Some(second) = offer.last() else { return };
        let (sdp, mids) = ("v=0\r\nm=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\n".to_owned(), Vec::new());
        inject(self.server, *second, MediaEvent::Control(ControlEvent::Offer { sdp, mids }));
        let offer = self.client.until(|one| if let Response::Offer(offer) = one { Some(offer) } else { None }).await;
        let id = if self.sdk == Sdk::Flutter { 0 } else { offer.id };
        self.client.send(Request::Answer(SessionDescription { r#type: "answer".to_owned(), id, ..offer })).await;
        self.has_second = true;
    }

    /// Makes an offer on the first connection. Returns the mids on which the media worker expects tracks.
    async fn negotiate(&mut self) -> Vec<String> {
        let lines = self.lines.iter().map(|line| {
            let (port, mid, attributes) = match line {
                Line::Sending(mid) => (9, mid, format!("sendonly\r\na=msid:- screen{mid}")),
                Line::Inactive(mid) => (9, mid, "inactive".to_owned()),
                Line::Stopped(mid) => (0, mid, "inactive".to_owned()),
            };
            format!("m=video {port} UDP/TLS/RTP/SAVPF 96\r\na=mid:{mid}\r\na={attributes}\r\n")
        });
        let data = "m=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\na=mid:0\r\n";
        let sdp = format!("v=0\r\n{data}{}", lines.collect::<String>());
        let offer = SessionDescription { r#type: "offer".to_owned(), sdp, ..Default::default() };
        self.client.send(Request::Offer(offer)).await;
        self.client.until(|message| matches!(message, Response::Answer(_)).then_some(())).await;
        let mut offers = take_commands(self.server, |_, command| {
            if let MediaCommand::Offer { tracks, .. } = command { Some(tracks.clone()) } else { None }
        });
        offers.pop().unwrap().into_iter().map(|(mid, _)| mid).collect()
    }

    async fn share_screen(&mut self) -> Vec<String> {
        self.last_mid += 1;
        let (r#type, source) = (TrackType::Video.into(), TrackSource::ScreenShare.into());
        let request = AddTrackRequest { cid: format!("screen{}", self.last_mid), r#type, source, ..Default::default() };
        self.client.send(Request::AddTrack(request)).await;
        self.client.until(|message| matches!(message, Response::TrackPublished(_)).then_some(())).await;
        // libwebrtc recycles a rejected m-line.
        self.lines.pop_if(|line| matches!(line, Line::Stopped(_)));
        self.lines.push(Line::Sending(self.last_mid));
        self.negotiate().await
    }

    async fn stop_sharing(&mut self) -> Vec<String> {
        self.lines.pop();
        let mid = self.last_mid;
        self.lines.push(if self.sdk == Sdk::Flutter { Line::Inactive(mid) } else { Line::Stopped(mid) });
        self.negotiate().await
    }

    fn say(&mut self, text: &str) {
        let value = Some(Content::User(UserPacket { payload: text.into(), ..Default::default() }));
        let sequence = u32::try_from(self.sent.len() + 1).unwrap();
        let packet = DataPacket { sequence, value, ..Default::default() };
        self.sent.push(packet.clone());
        if self.is_online {
            self.transmit(&packet);
        } else if self.sdk != Sdk::Flutter {
            self.in_flight.push(packet);
        }
    }

    fn transmit(&self, packet: &DataPacket) {
        let packet = Packet { is_reliable: true, bytes: packet.encode_to_vec() };
        inject(self.server, self.session, MediaEvent::Control(ControlEvent::Received(packet)));
    }

    /// The texts that the node has passed on since the last call.
    async fn delivered(&mut self) -> Vec<String> {
        // The client is told about this event, so it shows that the packets have been handled.
        inject(self.server, self.session, MediaEvent::Paused(Vec::new()));
        self.client.until(|message| matches!(message, Response::StreamStateUpdate(_)).then_some(())).await;
        take_commands(self.server, |_, command| {
            let MediaCommand::Control(ControlRequest::Send { packet, .. }) = command else { return None };
            let Content::User(user) = DataPacket::decode(&*packet.bytes).unwrap().value? else { return None };
            String::from_utf8(user.payload).ok()
        })
    }

    const fn lose_network(&mut self) {
        (self.is_online, self.has_second) = (false, false);
    }

    /// Resumes in another network. Returns whether the SDK counts that as a success.
    async fn resume(&mut self) -> bool {
        let path = format!("{}&reconnect=1&sid={}", self.path, self.sid);
        self.client = connect(self.server, &path, &self.token).await.unwrap();
        let Response::Reconnect(response) = self.client.until(Some).await else { return false };
        self.answer_offer().await;
        self.negotiate().await;
        if self.sdk == Sdk::Android && !self.has_second {
            return false;
        }
        self.is_online = true;
        std::mem::take(&mut self.in_flight).iter().for_each(|packet| self.transmit(packet));
        // For Flutter, 0 means that the server does not count.
        if self.sdk != Sdk::Flutter || response.last_message_seq > 0 {
            let missed = self.sent.iter().filter(|packet| packet.sequence > response.last_message_seq);
            missed.for_each(|packet| self.transmit(packet));
        }
        true
    }
}

#[tokio::test]
async fn a_phone_that_is_alone_resumes_in_another_network() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    for sdk in SDKS {
        let mut phone = Phone::join(&application, sdk).await;
        assert!(phone.has_second, "{sdk:?} connects completely at the join, which a full reconnect needs");
        for _ in 0..2 {
            phone.lose_network();
            assert!(phone.resume().await, "{sdk:?}");
        }
    }
}

#[tokio::test]
async fn each_reliable_packet_is_delivered_once_across_a_resume() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    for sdk in SDKS {
        let mut phone = Phone::join(&application, sdk).await;
        phone.say("first");
        phone.say("second");
        assert_eq!(phone.delivered().await, ["first", "second"], "{sdk:?}");
        phone.lose_network();
        phone.say("offline");
        assert!(phone.resume().await, "{sdk:?}");
        phone.say("back");
        assert_eq!(phone.delivered().await, ["offline", "back"], "{sdk:?}");
    }
}

#[tokio::test]
async fn a_phone_shares_its_screen_several_times() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    for sdk in SDKS {
        let mut phone = Phone::join(&application, sdk).await;
        for mid in ["1", "2", "3"] {
            assert_eq!(phone.share_screen().await, [mid], "{sdk:?}");
            assert!(phone.stop_sharing().await.is_empty(), "{sdk:?}");
        }
    }
}

#[tokio::test]
async fn the_connection_ends_soon_after_android_is_told_to_reconnect() {
    let server = LiveServer::new().await;
    let mut phone = Phone::join(&Application::of(&server, "campus").await, Sdk::Android).await;
    inject(&server, phone.session, MediaEvent::Closed(MediaClose::Lost));
    let leave = phone.client.until(|one| if let Response::Leave(leave) = one { Some(leave) } else { None }).await;
    assert_eq!(leave.action(), Action::Reconnect);
    // The SDK waits for the end of the connection, and ignores a Close frame.
    let next = timeout(Duration::from_secs(4), phone.client.0.next()).await;
    assert!(matches!(next, Ok(None | Some(Err(_)))), "{next:?}");
}
