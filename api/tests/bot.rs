//! Runs the chat bot from the API documentation without changes.

use crate::support::socket::{DEADLINE, LiveServer};
use plenary_directory::model::MeetingId;
use serde_json::json;
use tokio::process::Command;
use tokio::time::timeout;

#[tokio::test]
async fn the_documented_chat_bot_replies_until_the_meeting_ends() {
    let open = LiveServer::new().await;
    let world = &open.world;
    let host = world.token("host");
    let meeting = world.meeting(&host, &json!({"meeting_name": "M", "guests_allowed": true})).await;
    let path = format!("/api/meeting/{meeting}");
    world.ask("POST", &format!("{path}/start"), Some(&host), None).await;
    let joined =
        world.ask("POST", &format!("{path}/join"), None, Some(&json!({"participant_name": "Eve"}))).await.json();
    let token = joined["data"]["access_token"].as_str().expect("a room token");
    let mut eve = open.connect().await;
    assert_eq!(eve.ask(json!({"type": "join", "token": token, "meeting": meeting})).await["type"], "joined");

    let text = include_str!("../src/openapi/FIRST_STEPS.md");
    let code = text.split("```js\n").nth(1).and_then(|rest| rest.split("```").next()).expect("the program");
    assert!(code.lines().count() <= 30, "{code}");
    let file = concat!(env!("CARGO_TARGET_TMPDIR"), "/bot.mjs");
    std::fs::write(file, code).expect("a file");
    let url = open.url.replace("ws://", "http://").replace("/ws", "");
    let node = [file, &url, &meeting];
    let mut bot = Command::new("node")
        .args(node)
        .kill_on_drop(true)
        .spawn()
        .expect("Node.js, which is required to build the web client");

    eve.until("the bot", |frame| frame["changes"][0]["member"]["name"] == "Echo").await;
    for said in ["hello", "are you still there?"] {
        let sent = world.ask("POST", &format!("{path}/chat"), Some(token), Some(&json!({"message": said}))).await;
        assert!(sent.status.is_success(), "{}", sent.text);
        let answer = eve.until("an answer", |frame| frame["participant_name"] == "Echo").await;
        assert_eq!(answer["message"], format!("Eve says: {said}"));
    }
    world.ask("POST", &format!("{path}/end"), Some(&host), None).await;
    let ended = timeout(DEADLINE, bot.wait()).await.expect("the bot should stop").expect("its status");
    assert!(ended.success(), "{ended}");
    let id: MeetingId = meeting.parse().expect("an id");
    open.until(|state| state.connected_count(id) == 0).await;
}
