//! Searches everything that attendees can receive for one who does all but speak and write.

use std::sync::Arc;

use plenary_directory::directory::Directory as _;
use plenary_directory::state::{Event, EventKind};
use serde_json::{Value, json};
use tokio_tungstenite::connect_async;
use tokio_tungstenite::tungstenite::Message;

use super::scene::{Page, SIZES, Webinar};
use crate::model::clients::Socket;
use crate::socket_io;
use crate::support::campus::{as_admin, livekit_token, text};
use crate::support::conformance;

/// The silent attendee's user id. It is also in their name, address, picture and attributes.
const SILENT: &str = "zebra";

#[tokio::test]
async fn no_attendee_learns_a_silent_attendees_name() {
    for size in SIZES {
        let webinar = Webinar::new().await;
        let world = &webinar.server.world;
        webinar.fill(size).await;
        let pages = open_pages(&webinar).await;
        let others = [open_socket_io(&webinar).await, open_livekit(&webinar).await];
        let clients: Vec<&Socket> = pages.iter().map(|page| &page.socket).chain(&others).collect();
        let values = take_part_silently(&webinar, &clients).await;

        let markers = [SILENT, values["participant_id"].as_str().unwrap()];
        assert!(markers.iter().all(|marker| webinar.host.has_received(marker)));
        for client in clients {
            let frames = client.frames.borrow();
            assert_eq!(frames.iter().find(|frame| markers.iter().any(|marker| frame.contains(marker))), None);
        }

        let mut tokens: Vec<String> = pages.iter().map(|page| page.token.clone()).collect();
        tokens.extend(["amy", "sol", "ivy"].map(|user| world.token(user)));
        let search = async |when: &str| {
            assert!(!revealing(&webinar, &values, &world.token("host"), markers).await.is_empty(), "{when}");
            for token in &tokens {
                assert_eq!(revealing(&webinar, &values, token, markers).await, [""; 0], "{when}, with {size}");
            }
        };
        search("during the meeting").await;
        webinar.by("host", "POST", "/end", json!({})).await;
        search("after it").await;
        assert_eq!(world.archive().await, 1);
        search("in the archive").await;
    }
}

#[tokio::test]
async fn the_roster_after_missed_events_has_no_other_attendee() {
    let webinar = Webinar::new().await;
    let (pages, silent) = (open_pages(&webinar).await, webinar.enter(SILENT).await);
    let clients: Vec<&Socket> = pages.iter().map(|page| &page.socket).collect();
    webinar.settle(&clients).await;
    let resets =
        |page: &Page| page.frames().iter().filter(|one| one["type"] == "roster" && one["reset"] == true).count();
    let before = pages.each_ref().map(resets);

    // More events than the hub can queue for a meeting make it reset every session.
    let directory = &webinar.server.world.directory;
    let (state, meeting) = (directory.read_local(), webinar.id.parse().unwrap());
    let event = Event { revision: state.revision(), ordinal: 0, kind: EventKind::AudienceChanged { meeting, size: 1 } };
    let event = Arc::new(event);
    directory.changes().publish(&state, Some(&vec![event; 100_000]));
    // The first change may be part of the reset; the second follows it.
    webinar.settle(&clients).await;
    webinar.settle(&clients).await;
    for (page, before) in pages.iter().zip(before) {
        assert!(resets(page) > before, "{:#?}", page.frames());
        assert!(!page.has_received(SILENT) && !page.has_received(&silent.id), "{:#?}", page.frames());
    }
}

/// A guest, a viewer, a signed-in attendee, and one on stage.
async fn open_pages(webinar: &Webinar) -> [Page; 4] {
    let guest = async |is_viewer: bool| {
        Page::open(&webinar.server, &webinar.id, None, json!({"participant_name": "Kim", "audience": is_viewer})).await
    };
    let sol = webinar.enter("sol").await;
    webinar.by("host", "PUT", &format!("/participants/{}/stage-invitation", sol.id), Value::Null).await;
    webinar.with(&sol.token, "PUT", &format!("/participants/{}/stage", sol.id), Value::Null).await;
    [guest(false).await, guest(true).await, webinar.enter("amy").await, sol]
}

async fn open_socket_io(webinar: &Webinar) -> Socket {
    let auth = json!({"token": webinar.server.world.token("ivy")});
    let socket = Socket::new(socket_io::Client::connect(&webinar.server, auth).await.unwrap().socket);
    socket.send(Message::text(format!("421{}", json!(["join-meeting", {"meeting": webinar.id}])))).await;
    assert!(socket.find(&["431["]).await.unwrap().unwrap().contains(r#""success":true"#));
    socket
}

async fn open_livekit(webinar: &Webinar) -> Socket {
    let key = as_admin(&webinar.server.world, "POST", "livekit/keys", json!({"name": "App"})).await;
    let token = livekit_token(&key, "lee", &json!({"room": webinar.id, "roomJoin": true}));
    let url = format!("{}?access_token={token}", webinar.server.url.replace("/ws", "/rtc"));
    Socket::new(connect_async(url).await.unwrap().0)
}

/// Returns the ids of what the silent attendee has touched, by the name of their path parameter.
async fn take_part_silently(webinar: &Webinar, clients: &[&Socket]) -> Value {
    let create = async |path: &str, body: Value| text(&webinar.by("host", "POST", path, body).await["id"]);
    let poll = create("/polls", json!({"question": "Which?", "options": ["a", "b"]})).await;
    let question = create("/questions", json!({"text": "Why?"})).await;
    let message = create("/chat", json!({"message": "Welcome"})).await;
    let invitee = json!({"user_id": SILENT, "name": SILENT, "email": format!("{SILENT}@example.org")});
    let invitation = json!({"participants": [invitee], "notify_existing_participants": true});
    webinar.by("host", "POST", "/participants", invitation).await;
    webinar.settle(clients).await;

    let (mut silent, joined) = webinar.server.joined(&webinar.id, SILENT).await;
    let own = format!("/participants/{}", text(&joined["participant"]));
    for (user, method, path, body) in [
        (SILENT, "PUT", format!("/polls/{poll}/vote"), json!({"choices": [0]})),
        ("host", "PATCH", format!("/polls/{poll}"), json!({"status": "closed"})),
        (SILENT, "PUT", format!("/questions/{question}/vote"), Value::Null),
        (SILENT, "PUT", format!("/chat/{message}/reactions/%F0%9F%91%8D"), Value::Null),
        (SILENT, "PUT", format!("{own}/hand"), Value::Null),
        ("host", "PUT", format!("{own}/stage-invitation"), Value::Null),
        (SILENT, "DELETE", format!("{own}/stage"), Value::Null),
    ] {
        webinar.by(user, method, &path, body).await;
        webinar.settle(clients).await;
    }
    for (request, reply) in [
        (json!({"type": "attributes", "attributes": {"animal": SILENT}}), "ok"),
        (json!({"type": "react", "reaction": "🎉"}), "ok"),
        (json!({"type": "typing"}), "ok"),
        (json!({"type": "data", "topic": "animal", "payload": SILENT}), "error"),
    ] {
        assert_eq!(silent.ask(request.clone()).await["type"], reply, "{request}");
    }
    // Reactions and notices don't take the roster's way.
    webinar.host.send(json!({"type": "data", "topic": "last notice"})).await;
    for marker in ["🎉", "last notice"] {
        clients[0].find(&[marker]).await.unwrap().unwrap();
    }
    let hands = webinar.by("amy", "GET", "/hands", Value::Null).await.to_string();
    assert!(
        !hands.contains(SILENT) && webinar.by("host", "GET", "/hands", Value::Null).await.to_string().contains(SILENT)
    );

    let (mut resumed, resume) = (webinar.server.connect().await, json!({"session": joined["session"], "tracks": []}));
    let request = json!({"type": "join", "token": joined["resume"]["ticket"], "meeting": webinar.id, "resume": resume});
    assert_eq!(resumed.ask(request).await["type"], "joined");
    webinar.settle(clients).await;
    webinar.settle(&[&webinar.host.socket]).await;
    webinar.by(SILENT, "POST", "/leave", json!({})).await;
    webinar.settle(clients).await;
    json!({
        "meeting_id": webinar.id, "participant_id": joined["participant"], "poll_id": poll, "question_id": question,
        "message_id": message,
    })
}

/// The `GET` routes whose response has a marker. Routes with other parameters than `values` have nothing to show.
async fn revealing(webinar: &Webinar, values: &Value, token: &str, markers: [&str; 2]) -> Vec<String> {
    let (routes, mut found) = (conformance::document().await["paths"].as_object().unwrap(), Vec::new());
    for (route, _) in routes.iter().filter(|(_, methods)| methods.get("get").is_some()) {
        let fill = |path: String, (name, value): (&String, &Value)| path.replace(&format!("{{{name}}}"), &text(value));
        let path = values.as_object().unwrap().iter().fold(route.clone(), fill);
        if !path.contains('{') {
            let answer = webinar.server.world.ask("GET", &path, Some(token), None).await;
            let reveals = markers.iter().any(|marker| answer.text.contains(marker) && !path.contains(marker));
            found.extend(reveals.then(|| format!("{route}: {}", answer.text)));
        }
    }
    found
}
