//! Whiteboards and data messages.

use axum::http::StatusCode;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use plenary_api::features::whiteboards::Whiteboards;
use plenary_api::room_bus::RoomBus;
use plenary_directory::model::{ElementId, WhiteboardId};
use serde_json::{Value, json};

use crate::support::World;
use crate::support::socket::{Client, LiveServer};

/// A meeting with whiteboards, which begins when its host joins.
async fn meeting(open: &LiveServer) -> String {
    let features = json!({"whiteboard_enabled": true, "breakout_rooms_enabled": true});
    let new =
        json!({"meeting_name": "Workshop", "meeting_type": "instant", "guests_allowed": true, "features": features});
    open.world.meeting(&open.world.token("host"), &new).await
}

/// Sends a request of a user that has to succeed, and returns its data.
async fn ask(world: &World, user: &str, method: &str, path: &str, body: &Value) -> Value {
    let answer = world.ask(method, path, Some(&world.token(user)), Some(body).filter(|body| !body.is_null())).await;
    assert!(answer.status.is_success(), "{method} {path}: {}", answer.text);
    answer.json()["data"].clone()
}

/// Creates a whiteboard that is shown to everyone in the room, and returns its id.
async fn create(world: &World, meeting: &str, user: &str) -> String {
    let shown = json!({"shown": true});
    let made = ask(world, user, "POST", &format!("/api/meeting/{meeting}/whiteboards"), &shown).await;
    made["id"].as_str().expect("an id").to_owned()
}

async fn open_board(client: &mut Client, whiteboard: &str) -> Value {
    assert_eq!(client.ask(json!({"type": "open_whiteboard", "whiteboard": whiteboard})).await["type"], "ok");
    client.until("everything on it", |frame| frame["type"] == "drawing" && frame["reset"] == true).await
}

async fn draw(client: &mut Client, whiteboard: &str, elements: Value) -> Value {
    client.ask(json!({"type": "draw", "whiteboard": whiteboard, "elements": elements})).await
}

fn rectangle(id: &str, version: u64) -> Value {
    json!({"id": id, "version": version, "versionNonce": 7, "type": "rectangle", "x": 0.5, "index": "a0"})
}

/// Waits until the client has been told of an element.
async fn sees(client: &mut Client, element: &Value) -> Value {
    let has = |frame: &Value| frame["elements"].as_array().is_some_and(|elements| elements.contains(element));
    client.until("the element", |frame| frame["type"] == "drawing" && has(frame)).await
}

async fn is_stored(open: &LiveServer, whiteboard: &str, element: &str, version: u64) {
    let whiteboard: WhiteboardId = whiteboard.parse().expect("an id");
    let element: ElementId = element.parse().expect("an id");
    open.until(|state| state.element(whiteboard, &element).is_some_and(|one| one.version.number == version)).await;
}

#[tokio::test]
async fn drawings_reach_current_and_later_viewers() {
    let open = LiveServer::new().await;
    let meeting = meeting(&open).await;
    let (mut host, _) = open.joined(&meeting, "host").await;
    let (mut ada, me) = open.joined(&meeting, "ada").await;
    let board = create(&open.world, &meeting, "ada").await;
    let listed = host.push("whiteboards").await["whiteboards"][0].clone();
    assert_eq!(
        (&listed["id"], &listed["shown"], &listed["created_by"]),
        (&json!(board), &json!(true), &me["participant"])
    );

    assert_eq!(open_board(&mut host, &board).await["elements"], json!([]));
    open_board(&mut ada, &board).await;
    assert_eq!(draw(&mut ada, &board, json!([rectangle("a", 1), rectangle("b", 1)])).await["type"], "ok");
    let seen = sees(&mut host, &rectangle("b", 1)).await;
    assert_eq!(seen["elements"], json!([rectangle("a", 1), rectangle("b", 1)]));

    // An older version is ignored, and a deleted element is reduced to a few fields.
    let deleted = json!({"id": "b", "version": 2, "versionNonce": 1, "isDeleted": true});
    let more = json!([{"id": "b", "version": 2, "versionNonce": 1, "isDeleted": true, "text": "secret"}]);
    draw(&mut host, &board, json!([rectangle("a", 0)])).await;
    draw(&mut host, &board, more).await;
    let last = sees(&mut ada, &deleted).await;
    let (mut late, _) = open.joined(&meeting, "late").await;
    let all = open_board(&mut late, &board).await;
    assert_eq!((&all["elements"], &all["checksum"]), (&json!([rectangle("a", 1), deleted]), &last["checksum"]));

    is_stored(&open, &board, "b", 2).await;
    let path = format!("/api/meeting/{meeting}/whiteboards/{board}");
    assert_eq!(ask(&open.world, "host", "GET", &path, &Value::Null).await["elements"], 1);
    let export = open.world.ask("GET", &format!("{path}/export"), Some(&open.world.token("late")), None).await;
    assert_eq!(
        (&export.json()["type"], &export.json()["elements"]),
        (&json!("excalidraw"), &json!([rectangle("a", 1)]))
    );
}

/// The hash of a [`rectangle`], as clients compute it: 32-bit FNV-1a.
fn hash(id: &str, version: u64) -> u32 {
    let text = format!("{id} {version} 7");
    text.bytes().fold(0x811c_9dc5, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193))
}

#[tokio::test]
async fn a_returning_client_gets_only_changed_elements() {
    let open = LiveServer::new().await;
    let meeting = meeting(&open).await;
    let (mut host, _) = open.joined(&meeting, "host").await;
    let board = create(&open.world, &meeting, "host").await;
    draw(&mut host, &board, json!([rectangle("same", 1), rectangle("old", 1), rectangle("new", 2)])).await;
    let (mut ada, _) = open.joined(&meeting, "ada").await;
    let known = [hash("same", 1), hash("old", 2), hash("new", 1), hash("mine", 1)];
    let request = json!({"type": "open_whiteboard", "whiteboard": board, "known": known});
    assert_eq!(ada.ask(request).await["type"], "ok");
    let drawing = ada.until("what is different", |frame| frame["type"] == "drawing").await;
    let mut unknown = known[1..].to_vec();
    unknown.sort_unstable();
    assert_eq!((&drawing["unknown"], drawing.get("reset")), (&json!(unknown), None));
    assert_eq!(
        drawing["elements"],
        json!([rectangle("old", 1), rectangle("new", 2)]),
        "in the order in which they were drawn"
    );
    let everything = open_board(&mut host, &board).await;
    assert_eq!(
        (&drawing["checksum"], everything["elements"].as_array().map(Vec::len)),
        (&everything["checksum"], Some(3))
    );
    // From now on, Ada receives all changes.
    draw(&mut host, &board, json!([rectangle("same", 2)])).await;
    sees(&mut ada, &rectangle("same", 2)).await;
}

#[tokio::test]
async fn drawings_lost_on_the_room_bus_arrive_through_the_directory() {
    let one = LiveServer::new().await;
    let mut other = one.world.second_node().await;
    // Give the other node its own room bus, so that no notices pass between the nodes.
    other.services.room_bus = RoomBus::default();
    other.whiteboards = Whiteboards::new(other.services.room_bus.clone());
    let other = LiveServer::with(other).await;
    let meeting = meeting(&one).await;
    let (mut host, _) = one.joined(&meeting, "host").await;
    let (mut ada, _) = other.joined(&meeting, "ada").await;
    let board = create(&one.world, &meeting, "host").await;
    open_board(&mut ada, &board).await;
    open_board(&mut host, &board).await;
    for (client, id) in [(&mut host, "a"), (&mut ada, "b")] {
        client.send(json!({"type": "draw", "whiteboard": board, "elements": [rectangle(id, 1)]})).await;
    }
    sees(&mut ada, &rectangle("a", 1)).await;
    sees(&mut host, &rectangle("b", 1)).await;
    let copies = [open_board(&mut ada, &board).await, open_board(&mut host, &board).await];
    assert_eq!(copies[0]["checksum"], copies[1]["checksum"], "{copies:?}");
    assert_eq!(copies.map(|copy| copy["elements"].as_array().map(Vec::len)), [Some(2); 2]);
}

#[tokio::test]
async fn drawings_are_stored_when_their_node_stops() {
    let mut open = LiveServer::new().await;
    let meeting = meeting(&open).await;
    let (mut host, _) = open.joined(&meeting, "host").await;
    let board = create(&open.world, &meeting, "host").await;
    for version in 1..=3 {
        assert_eq!(draw(&mut host, &board, json!([rectangle("a", version)])).await["type"], "ok");
    }
    drop(host);
    open.stop.cancel();
    while let Some(ended) = open.tasks.join_next().await {
        ended.expect("the server stops");
    }
    is_stored(&open, &board, "a", 3).await;
}

#[tokio::test]
async fn whiteboards_of_a_breakout_room_are_for_the_people_there() {
    let open = LiveServer::new().await;
    let meeting = meeting(&open).await;
    let path = |below: &str| format!("/api/meeting/{meeting}/{below}");
    let (mut host, _) = open.joined(&meeting, "host").await;
    let (mut ada, ada_joined) = open.joined(&meeting, "ada").await;
    let (mut bob, bob_joined) = open.joined(&meeting, "bob").await;
    let rooms = ask(&open.world, "host", "POST", &path("breakout-rooms"), &json!({"rooms": ["Ideas", "Risks"]})).await;
    for (room, joined) in [(0, &ada_joined), (1, &bob_joined)] {
        let assignment = json!({"participant_ids": [joined["participant"]], "room_id": rooms["rooms"][room]["id"]});
        ask(&open.world, "host", "POST", &path("breakout-rooms/assign"), &assignment).await;
    }
    ask(&open.world, "host", "PATCH", &path("breakout-rooms"), &json!({"open": true})).await;
    let board = create(&open.world, &meeting, "ada").await;
    let lists_it = |frame: &Value| frame["type"] == "whiteboards" && frame["whiteboards"][0]["id"] == board;
    for client in [&mut host, &mut ada] {
        client.until("the whiteboard", lists_it).await;
        open_board(client, &board).await;
    }

    assert_eq!(ask(&open.world, "bob", "GET", &path("whiteboards"), &Value::Null).await["whiteboards"], json!([]));
    let (token, one) = (open.world.token("bob"), path(&format!("whiteboards/{board}")));
    for (method, target, body) in [
        ("GET", one.clone(), None),
        ("GET", format!("{one}/export"), None),
        ("PATCH", one.clone(), Some(json!({"shown": true}))),
    ] {
        let answer = open.world.ask(method, &target, Some(&token), body.as_ref()).await;
        assert_eq!(answer.code(), "WHITEBOARD_NOT_FOUND", "{method} {target}: {}", answer.text);
    }
    let opened = bob.ask(json!({"type": "open_whiteboard", "whiteboard": board})).await;
    let drawn = draw(&mut bob, &board, json!([rectangle("a", 1)])).await;
    assert_eq!([&opened["code"], &drawn["code"]], [&json!("WHITEBOARD_NOT_FOUND"); 2]);

    // Ada returns to the main room, and shows the whiteboard to everyone.
    ask(&open.world, "host", "PATCH", &path("breakout-rooms"), &json!({"open": false})).await;
    ask(&open.world, "ada", "PATCH", &one, &json!({"shown": true})).await;
    bob.until("the whiteboard", lists_it).await;
    open_board(&mut bob, &board).await;
}

#[tokio::test]
async fn hosts_decide_who_draws() {
    let open = LiveServer::new().await;
    let meeting = meeting(&open).await;
    let (_host, _) = open.joined(&meeting, "host").await;
    let (mut ada, _) = open.joined(&meeting, "ada").await;
    let board = create(&open.world, &meeting, "host").await;
    let path = format!("/api/meeting/{meeting}");
    ask(&open.world, "host", "PATCH", &path, &json!({"attendee_permissions": {"draw": false}})).await;
    open_board(&mut ada, &board).await;
    let refused = draw(&mut ada, &board, json!([rectangle("a", 1)])).await;
    assert_eq!(refused["code"], "ACCESS_DENIED", "{refused}");
    let token = open.world.token("ada");
    for (method, below) in [("POST", String::new()), ("PATCH", format!("/{board}")), ("DELETE", format!("/{board}"))] {
        let body = json!({"shown": false});
        let path = format!("{path}/whiteboards{below}");
        let answer = open.world.ask(method, &path, Some(&token), (method != "DELETE").then_some(&body)).await;
        assert_eq!(answer.status, StatusCode::FORBIDDEN, "{method}: {}", answer.text);
    }
}

#[tokio::test]
async fn images_belong_to_their_whiteboard() {
    let open = LiveServer::new().await;
    let meeting = meeting(&open).await;
    let (_host, _) = open.joined(&meeting, "host").await;
    let (_ada, _) = open.joined(&meeting, "ada").await;
    let board = create(&open.world, &meeting, "host").await;
    let (host, ada) = (open.world.token("host"), open.world.token("ada"));
    let files = format!("/api/meeting/{meeting}/files");
    let upload = format!("{files}?whiteboard_id={board}");
    let uploaded = open.world.ask_as("POST", &upload, Some(&host), "image/png", "picture".to_owned()).await;
    assert_eq!(uploaded.status, StatusCode::CREATED, "{}", uploaded.text);
    let image = format!("{files}/{}", uploaded.json()["data"]["files"][0]["id"].as_str().expect("an id"));
    assert_eq!(open.world.ask("GET", &image, Some(&ada), None).await.text, "picture");
    assert_eq!(ask(&open.world, "ada", "GET", &files, &Value::Null).await["files"], json!([]), "it is not in the chat");
    ask(&open.world, "host", "DELETE", &format!("/api/meeting/{meeting}/whiteboards/{board}"), &Value::Null).await;
    assert_eq!(open.world.ask("GET", &image, Some(&ada), None).await.status, StatusCode::NOT_FOUND);
    let late = open.world.ask_as("POST", &upload, Some(&host), "image/png", "picture".to_owned()).await;
    assert_eq!(late.code(), "WHITEBOARD_NOT_FOUND");
}

#[tokio::test]
async fn a_whiteboard_can_be_saved_as_a_picture() {
    let open = LiveServer::new().await;
    let meeting = meeting(&open).await;
    let (mut host, _) = open.joined(&meeting, "host").await;
    let board = create(&open.world, &meeting, "host").await;
    let token = open.world.token("host");
    let image = "an image of several parts".repeat(9);
    let mut files = Vec::new();
    for kind in ["image/png", "image/svg+xml"] {
        let path = format!("/api/meeting/{meeting}/files?whiteboard_id={board}");
        let uploaded = open.world.ask_as("POST", &path, Some(&token), kind, image.clone()).await;
        files.push(uploaded.json()["data"]["files"][0]["id"].clone());
    }
    let with = |mut element: Value, fields: Value| {
        element.as_object_mut().expect("an object").extend(fields.as_object().cloned().unwrap_or_default());
        element
    };
    let size = json!({"width": 100, "height": 50});
    let drawn = json!([
        with(rectangle("a", 1), json!({"type": "text", "text": "<script>alert(1)</script>", "index": "a2"})),
        with(with(rectangle("b", 1), size.clone()), json!({"type": "image", "fileId": files[0], "index": "a1"})),
        with(with(rectangle("c", 1), size), json!({"type": "image", "fileId": files[1], "index": "a3"})),
    ]);
    assert_eq!(draw(&mut host, &board, drawn).await["type"], "ok");
    is_stored(&open, &board, "c", 1).await;

    let export = format!("/api/meeting/{meeting}/whiteboards/{board}/export");
    let picture = open.world.ask("GET", &format!("{export}?format=SVG"), Some(&token), None).await;
    let header = |name: &str| picture.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
    assert_eq!(
        (picture.status, header("content-type"), header("content-disposition")),
        (StatusCode::OK, "image/svg+xml", "attachment; filename=\"whiteboard.svg\"")
    );
    assert!(header("content-security-policy").starts_with("default-src 'none'"));
    let svg = &picture.text;
    assert!(svg.starts_with("<svg ") && svg.ends_with("</svg>"), "{svg}");
    let saved = open.world.ask("GET", &export, Some(&token), None).await.json();
    for (file, kind) in files.iter().zip(["image/png", "image/svg+xml"]) {
        let url = format!("data:{kind};base64,{}", BASE64_STANDARD.encode(&image));
        assert!(svg.contains(&format!("href=\"{url}\"")), "{svg}");
        let embedded = &saved["files"][file.as_str().expect("an id")];
        assert_eq!([&embedded["id"], &embedded["mimeType"], &embedded["dataURL"]], [file, &json!(kind), &json!(url)]);
    }
    let places = ["href=\"#image-1\"", "&lt;script&gt;alert(1)&lt;/script&gt;"].map(|text| svg.find(text));
    assert!(places.is_sorted() && places[0].is_some(), "{svg}");

    let wrong = open.world.ask("GET", &format!("{export}?format=png"), Some(&token), None).await;
    assert_eq!((wrong.status, wrong.paths()), (StatusCode::BAD_REQUEST, vec!["format".to_owned()]), "{}", wrong.text);
}

#[tokio::test]
async fn exports_have_the_order_of_the_editor() {
    let open = LiveServer::new().await;
    let meeting = meeting(&open).await;
    let (mut host, _) = open.joined(&meeting, "host").await;
    let board = create(&open.world, &meeting, "host").await;
    // The editor gives the index `Zz` to an element that is sent to the back.
    let drawn = [("a", Some("a1")), ("c", None), ("b", Some("a0")), ("d", Some("Zz"))].map(|(id, index)| {
        let mut element = rectangle(id, 1);
        element["index"] = json!(index);
        element
    });
    assert_eq!(draw(&mut host, &board, json!(drawn)).await["type"], "ok");
    is_stored(&open, &board, "d", 1).await;
    let export = format!("/api/meeting/{meeting}/whiteboards/{board}/export");
    let saved = open.world.ask("GET", &export, Some(&open.world.token("host")), None).await.json();
    let ids: Vec<&Value> = saved["elements"].as_array().expect("a list").iter().map(|one| &one["id"]).collect();
    assert_eq!(ids, ["d", "b", "a", "c"]);
}

#[tokio::test]
async fn viewers_and_exports_get_elements_without_an_index_in_the_order_of_drawing() {
    let open = LiveServer::new().await;
    let meeting = meeting(&open).await;
    let (mut host, _) = open.joined(&meeting, "host").await;
    let board = create(&open.world, &meeting, "host").await;
    let plain = |id: &str, version: u64| json!({"id": id, "version": version, "versionNonce": 7, "type": "rectangle"});
    draw(&mut host, &board, json!([plain("q", 1), plain("c", 1)])).await;
    draw(&mut host, &board, json!([plain("a", 1), plain("q", 2)])).await;
    let places = |list: &Value| -> Vec<Value> {
        list["elements"].as_array().expect("a list").iter().map(|one| json!([one["id"], one["index"]])).collect()
    };
    let [q, c, a] = [json!(["q", "a0"]), json!(["c", "a1"]), json!(["a", "a2"])];
    assert_eq!(places(&open_board(&mut host, &board).await), [c.clone(), a.clone(), q.clone()]);
    is_stored(&open, &board, "q", 2).await;
    let export = format!("/api/meeting/{meeting}/whiteboards/{board}/export");
    assert_eq!(places(&open.world.ask("GET", &export, Some(&open.world.token("host")), None).await.json()), [q, c, a]);
}

#[tokio::test]
async fn refusals_name_the_cause() {
    let open = LiveServer::new().await;
    let meeting = meeting(&open).await;
    let (mut host, _) = open.joined(&meeting, "host").await;
    let mut boards = Vec::new();
    for _ in 0..5 {
        boards.push(create(&open.world, &meeting, "host").await);
    }
    let wrong = draw(&mut host, &boards[0], json!([rectangle("a", 1), {"id": "b", "version": 1}])).await;
    assert_eq!(
        (&wrong["code"], &wrong["errors"][0]["path"]),
        (&json!("INVALID_FIELD"), &json!("elements.1.versionNonce"))
    );
    let wrong = draw(&mut host, &boards[0], json!([rectangle("a", 1 << 50)])).await;
    assert_eq!((&wrong["code"], &wrong["errors"][0]["path"]), (&json!("INVALID_FIELD"), &json!("elements.0.version")));
    for board in &boards[..4] {
        assert_eq!(open_board(&mut host, board).await["elements"], json!([]));
    }
    let open_whiteboard = |board: &str| json!({"type": "open_whiteboard", "whiteboard": board});
    assert_eq!(host.ask(open_whiteboard(&boards[4])).await["code"], "RATE_LIMIT_EXCEEDED");
    host.ask(json!({"type": "close_whiteboard", "whiteboard": boards[0]})).await;
    open_board(&mut host, &boards[4]).await;
    host.ask(json!({"type": "close_whiteboard", "whiteboard": boards[4]})).await;
    ask(&open.world, "host", "DELETE", &format!("/api/meeting/{meeting}/whiteboards/{}", boards[4]), &Value::Null)
        .await;
    assert_eq!(host.ask(open_whiteboard(&boards[4])).await["code"], "WHITEBOARD_NOT_FOUND");
    assert_eq!(draw(&mut host, &boards[4], json!([rectangle("a", 1)])).await["code"], "WHITEBOARD_NOT_FOUND");
}

#[tokio::test]
async fn applications_send_each_other_messages() {
    let open = LiveServer::new().await;
    let meeting = meeting(&open).await;
    let (mut host, _) = open.joined(&meeting, "host").await;
    let (mut ada, ada_joined) = open.joined(&meeting, "ada").await;
    let (mut bob, bob_joined) = open.joined(&meeting, "bob").await;
    let data = |payload: Value| json!({"type": "data", "topic": "game", "payload": payload});
    assert_eq!(ada.ask(data(json!({"x": 1}))).await["type"], "ok");
    for client in [&mut host, &mut bob] {
        let message = client.push("data").await;
        let expected = json!([ada_joined["participant"], "game", {"x": 1}, 1]);
        assert_eq!(json!([message["participant"], message["topic"], message["payload"], message["number"]]), expected);
    }
    let mut private = data(json!("for you"));
    private["to"] = bob_joined["participant"].clone();
    ada.ask(private).await;
    ada.ask(data(json!("for all"))).await;
    let message = bob.push("data").await;
    assert_eq!((&message["payload"], message.get("number")), (&json!("for you"), None));
    let message = host.push("data").await;
    assert_eq!((&message["payload"], &message["number"]), (&json!("for all"), &json!(2)));

    let too_long = ada.ask(data(json!("x".repeat(4_000)))).await;
    assert_eq!((&too_long["code"], &too_long["errors"][0]["path"]), (&json!("INVALID_FIELD"), &json!("payload")));
    let mut ids = Vec::new();
    for _ in 0..200 {
        ids.push(bob.send(data(Value::Null)).await);
    }
    let refused = bob.until("a refusal", |frame| frame["code"] == "RATE_LIMIT_EXCEEDED").await;
    let accepted = ids.iter().position(|id| refused["re"] == *id).expect("one of them");
    assert!(accepted >= 40 && refused["retry_after_ms"].as_u64().is_some(), "{accepted}: {refused}");
}

#[tokio::test]
async fn one_users_open_whiteboards_leave_memory_for_those_of_others() {
    let open = LiveServer::new().await;
    open.world.whiteboards.limit_memory(300_000);
    let large = |id: &str| json!([{"id": id, "version": 1, "versionNonce": 7, "text": "x".repeat(100_000)}]);
    let meeting = meeting(&open).await;
    let (mut host, _) = open.joined(&meeting, "host").await;
    let (first, second) = (create(&open.world, &meeting, "host").await, create(&open.world, &meeting, "host").await);
    open_board(&mut host, &first).await;
    for id in ["a", "b"] {
        assert_eq!(draw(&mut host, &first, large(id)).await["type"], "ok");
    }
    assert_eq!(draw(&mut host, &first, large("c")).await["code"], "WHITEBOARD_FULL");
    let opening = json!({"type": "open_whiteboard", "whiteboard": second});
    assert_eq!(host.ask(opening).await["code"], "WHITEBOARD_FULL");

    let new = json!({"meeting_name": "Other", "meeting_type": "instant", "features": {"whiteboard_enabled": true}});
    let other = open.world.meeting(&open.world.token("ada"), &new).await;
    let (mut ada, _) = open.joined(&other, "ada").await;
    let board = create(&open.world, &other, "ada").await;
    assert_eq!(draw(&mut ada, &board, json!([rectangle("a", 1)])).await["type"], "ok");

    let deleted = json!([{"id": "a", "version": 2, "versionNonce": 1, "isDeleted": true}]);
    assert_eq!(draw(&mut host, &first, deleted).await["type"], "ok", "erasing is always possible");
}
