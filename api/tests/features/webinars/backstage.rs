//! The backstage: attendees wait, and never get anything of it.

use plenary_directory::directory::Directory as _;
use plenary_directory::model::{ParticipantStatus, Role};
use serde_json::{Value, json};
use tokio_tungstenite::connect_async;

use crate::model::clients::Socket;
use crate::socket_io;
use crate::support::campus::{as_admin, livekit_token, text};
use crate::support::lesson::Lesson;
use crate::support::offer;

const LISTS: [&str; 9] = [
    "/chat",
    "/chat/export",
    "/polls",
    "/questions",
    "/captions",
    "/whiteboards",
    "/files",
    "/participants",
    "/recordings",
];

/// A webinar with an invited attendee, in which the host and a panellist have rehearsed. Also returns its deck.
async fn rehearsed() -> (Lesson, String) {
    let lesson = Lesson::new(json!({
        "webinar": {"backstage": true}, "presenters": ["pat"], "recording_config": {"auto_record": true},
        "attendee_permissions": {"see_attendees": false, "unmute": false},
    }))
    .await;
    lesson.host("POST", "/participants", json!({"participants": ["kim"]})).await;
    lesson.enter("host").await;
    lesson.enter("pat").await;
    lesson.succeed("pat", "POST", "/chat", json!({"message": "SECRET"})).await;
    lesson.succeed("pat", "POST", "/questions", json!({"text": "SECRET"})).await;
    lesson.host("POST", "/captions", json!({"captions": ["SECRET"]})).await;
    let poll = lesson.host("POST", "/polls", json!({"question": "SECRET", "options": ["a", "b"]})).await;
    lesson.host("PATCH", &format!("/polls/{}", text(&poll["id"])), json!({"status": "closed"})).await;
    lesson.host("POST", "/whiteboards", json!({"name": "SECRET", "shown": true})).await;
    let deck = lesson.add_deck(json!({"name": "Talk"}), 2).await;
    for page in [2, 1] {
        lesson.host("PATCH", &deck, json!({"shown": true, "page": page})).await;
    }
    (lesson, deck)
}

async fn everything(lesson: &Lesson, token: &str) -> String {
    let mut all = String::new();
    for list in LISTS.into_iter().flat_map(|list| [list.to_owned(), format!("{list}?from=2000-01-01")]) {
        all +=
            &lesson.server.world.ask("GET", &format!("/api/meeting/{}{list}", lesson.id), Some(token), None).await.text;
    }
    all
}

#[tokio::test]
async fn attendees_and_viewers_wait_until_the_host_goes_live_and_get_nothing_of_the_backstage() {
    let (lesson, deck) = rehearsed().await;
    let world = &lesson.server.world;
    let (mut tokens, mut clients) = (vec![world.token("kim")], Vec::new());
    for (user, audience) in [("kim", false), ("", false), ("", true)] {
        let joined =
            lesson.succeed(user, "POST", "/join", json!({"participant_name": "A", "audience": audience})).await;
        assert_eq!(joined["status"], "waiting");
        let mut client = lesson.server.connect().await;
        let id = client.send(json!({"type": "join", "token": joined["access_token"], "meeting": lesson.id})).await;
        assert_eq!(client.push("waiting").await["for"], "start");
        tokens.push(text(&joined["access_token"]));
        clients.push((client, id));
    }
    for protocol in ["whep", "whip"] {
        let path = format!("/{protocol}/{}", lesson.id);
        let answer = world.ask_as("POST", &path, Some(&world.token("kim")), "application/sdp", offer(&path)).await;
        assert_eq!(answer.code(), "MEETING_NOT_LIVE");
    }
    for token in &tokens {
        let all = everything(&lesson, token).await;
        assert!(!all.contains("SECRET") && !all.contains("Talk"), "{all}");
    }
    assert_eq!(lesson.pages("kim", &deck).await, [""; 0]);
    assert_eq!(lesson.succeed("kim", "GET", "/preview", Value::Null).await["is_live"], false);

    lesson.host("POST", "/go-live", json!({})).await;
    lesson.host("POST", "/chat", json!({"message": "Welcome"})).await;
    for (client, id) in &mut clients {
        assert_eq!(client.reply(*id).await["type"], "joined");
        let is_last = |frame: &Value| {
            assert!(!frame.to_string().contains("SECRET"), "{frame}");
            frame["type"] == "settings"
        };
        client.until("the settings", is_last).await;
    }
    for token in &tokens {
        let all = everything(&lesson, token).await;
        assert!(!all.contains("SECRET") && all.contains("Talk 1"), "{all}");
    }
    assert_eq!(lesson.pages("kim", &deck).await, ["Talk 1"]);
    assert!(lesson.reads("kim", "Welcome").await && lesson.reads("pat", "SECRET").await);

    lesson.host("POST", "/end", json!({})).await;
    world.archive().await;
    assert!(lesson.reads("kim", "Welcome").await && !everything(&lesson, &tokens[0]).await.contains("SECRET"));
}

#[tokio::test]
async fn nothing_is_recorded_backstage_and_going_live_starts_the_automatic_recording() {
    let (lesson, _) = rehearsed().await;
    let recordings = || lesson.server.world.directory.read_local().recordings(lesson.id.parse().unwrap()).count();
    assert_eq!(lesson.ask("host", "POST", "/recordings/start", json!({})).await.code(), "MEETING_NOT_LIVE");
    let streamable = || lesson.server.world.directory.read_local().streamable(lesson.id.parse().unwrap(), 1).is_ok();
    assert_eq!((recordings(), streamable()), (0, false));
    assert_eq!(lesson.ask("pat", "POST", "/go-live", json!({})).await.status, 403);
    for _ in 0..2 {
        lesson.host("POST", "/go-live", json!({})).await;
        assert_eq!((recordings(), streamable()), (1, true));
    }
    let kim = lesson.record(&lesson.enter("kim").await);
    let state = lesson.server.world.directory.read_local();
    let recording = state.recordings(kim.meeting).next().expect("a recording");
    assert!(state.periods_of(&kim).cover(recording.started_at, None), "attendees get the recording");
}

#[tokio::test]
async fn going_live_closes_the_polls_and_hides_the_whiteboard_of_the_rehearsal() {
    let (lesson, _) = rehearsed().await;
    lesson.host("POST", "/polls", json!({"question": "SECRET", "options": ["a", "b"]})).await;
    lesson.host("POST", "/whiteboards", json!({"name": "SECRET", "shown": true})).await;
    lesson.host("POST", "/go-live", json!({})).await;
    lesson.enter("kim").await;
    let all = everything(&lesson, &lesson.server.world.token("kim")).await;
    assert!(all.contains(r#""polls":[]"#) && !all.contains("SECRET"), "{all}");
}

#[tokio::test]
async fn drawings_on_slides_move_to_a_whiteboard_of_the_backstage_unless_the_host_keeps_them() {
    for (path, are_kept) in [("/go-live", false), ("/go-live?keep_drawings=true", true)] {
        let (lesson, deck) = rehearsed().await;
        lesson.host("PATCH", &deck, json!({"page": 2, "shown": true})).await;
        let (mut pat, _) = lesson.signal(&lesson.join("pat").await).await;
        let id = deck.trim_start_matches("/whiteboards/");
        let note =
            json!({"id": "a", "type": "text", "text": "SCRIBBLE", "x": 9, "y": 4_009, "version": 1, "versionNonce": 1});
        pat.ask(json!({"type": "open_whiteboard", "whiteboard": id})).await;
        assert_eq!(pat.ask(json!({"type": "draw", "whiteboard": id, "elements": [note]})).await["type"], "ok");
        // The node has not stored the stroke yet.
        lesson.host("POST", path, json!({})).await;
        lesson.enter("kim").await;
        let boards_with_it = async |user: &str| {
            let mut names = Vec::new();
            for one in lesson.succeed(user, "GET", "/whiteboards", Value::Null).await["whiteboards"].as_array().unwrap()
            {
                let export = format!("/whiteboards/{}/export?format=excalidraw", text(&one["id"]));
                let has_it = lesson.ask(user, "GET", &export, Value::Null).await.text.contains("SCRIBBLE");
                names.extend(has_it.then(|| text(&one["name"])));
            }
            names
        };
        let (of_host, of_kim) = (boards_with_it("host").await, boards_with_it("kim").await);
        assert_eq!((of_host.len(), of_kim.len()), (1, usize::from(are_kept)), "{of_host:?} {of_kim:?}");
        assert_eq!(of_host[0].starts_with("Backstage: "), !are_kept);
    }
}

#[tokio::test]
async fn a_new_role_takes_a_person_backstage_or_out_of_it() {
    let (lesson, _) = rehearsed().await;
    let joined = lesson.join("kim").await;
    let (mut kim, id) = (lesson.server.connect().await, text(&joined["participant_id"]));
    let join = kim.send(json!({"type": "join", "token": joined["access_token"], "meeting": lesson.id})).await;
    kim.push("waiting").await;
    lesson.host("PATCH", &format!("/participants/{id}/role"), json!({"new_role": "presenter"})).await;
    assert_eq!(kim.reply(join).await["type"], "joined");
    assert_eq!(kim.push("settings").await["backstage"], true);
    lesson.host("PATCH", &format!("/participants/{id}/role"), json!({"new_role": "attendee"})).await;
    assert_eq!(lesson.record(&id).status, ParticipantStatus::Waiting);
}

#[tokio::test]
async fn the_worksheets_of_a_rehearsal_are_deleted() {
    let (lesson, deck) = rehearsed().await;
    lesson.host("PATCH", "", json!({"features": {"breakout_rooms_enabled": true}})).await;
    lesson.host("PATCH", &deck, json!({"page": 2})).await;
    lesson.host("POST", "/breakout-rooms", json!({"rooms": ["One"]})).await;
    for open in [true, false] {
        lesson.host("PATCH", "/breakout-rooms", json!({"open": open})).await;
    }
    let has_worksheet =
        async || lesson.host("GET", "/whiteboards", Value::Null).await.to_string().contains("worksheet");
    assert!(has_worksheet().await);
    lesson.host("POST", "/go-live", json!({})).await;
    assert!(!has_worksheet().await);
}

#[tokio::test]
async fn a_panellist_who_is_no_longer_invited_loses_the_role() {
    let (lesson, _) = rehearsed().await;
    let pat = text(&lesson.join("pat").await["participant_id"]);
    lesson.host("PATCH", "", json!({"participants": ["kim"], "presenters": []})).await;
    assert_eq!(lesson.record(&pat).role, Role::Attendee);
}

#[tokio::test]
async fn clients_of_socket_io_and_livekit_wait_too() {
    let (lesson, _) = rehearsed().await;
    let (server, world) = (&lesson.server, &lesson.server.world);
    let mut kim = socket_io::Client::connect(server, json!({"token": world.token("kim")})).await.expect("connected");
    assert_eq!(kim.emit("join-meeting", json!(lesson.id)).await["data"], json!({"status": "waiting", "for": "start"}));
    let key = as_admin(world, "POST", "livekit/keys", json!({"name": "App"})).await;
    let token = livekit_token(&key, "lee", &json!({"room": lesson.id, "roomJoin": true}));
    let url = format!("{}?access_token={token}", server.url.replace("/ws", "/rtc"));
    let lee = Socket::new(connect_async(url).await.expect("connected").0);
    let meeting = lesson.id.parse().unwrap();
    server.until(|state| state.participants(meeting).filter(|one| one.wait.is_some()).count() == 2).await;
    assert_eq!(*lee.frames.borrow(), [""; 0]);

    lesson.host("POST", "/go-live", json!({})).await;
    assert!(!kim.on("joined").await.to_string().contains("SECRET"));
    server.until(|state| state.participants(meeting).filter(|one| one.session.is_some()).count() == 4).await;
}
