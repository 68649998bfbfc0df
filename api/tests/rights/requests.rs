//! The results of all signalling requests.

use std::sync::Arc;

use plenary_directory::directory::Directory as _;
use plenary_protocol::Request;
use serde_json::{Value, json};

use super::CALLERS;
use super::scene::{Scene, room_token, user_of};
use super::table::{Cells, Table};
use crate::support::World;
use crate::support::notes::Editor;
use crate::support::socket::LiveServer;

/// All request types, from the error message of the deserializer.
fn kinds() -> Vec<String> {
    let fault = serde_json::from_value::<Request>(json!({"type": "?"})).unwrap_err().to_string();
    let (_, known) = fault.split_once("expected one of ").unwrap();
    known.split(", ").map(|kind| kind.trim_matches('`').to_owned()).collect()
}

/// Builds a valid request of the given kind. `id` is that of its whiteboard or notes.
fn request(kind: &str, id: &str) -> Value {
    let mut request = match kind {
        "prepare" => json!({"meeting": "?"}),
        "stand_by" => json!({"ticket": "?"}),
        "offer" => json!({"sdp": "v=0", "tracks": [], "slots": ["0"]}),
        "publish" => json!({"tracks": [{"source": "camera"}, {"source": "screen"}]}),
        "interest" => json!({"audio": true, "video": {"mode": "speakers", "max": 4}}),
        "keyframe" => json!({"mid": "0"}),
        "hand" => json!({"raised": true}),
        "attributes" => json!({"attributes": {"seat": "12"}}),
        "react" => json!({"reaction": "👏"}),
        "real_time_text" => json!({"line": 1, "text": "Hi"}),
        "rest" => json!({"path": "hands"}),
        "data" => json!({"topic": "pointer"}),
        "e2ee" => json!({"messages": [{"data": "AQID"}]}),
        "open_whiteboard" | "close_whiteboard" => json!({"whiteboard": id}),
        "draw" => json!({"whiteboard": id, "elements": [{"id": "a", "version": 1, "versionNonce": 1}]}),
        "turn_slide" => json!({"whiteboard": id, "page": 2}),
        "edit_notes" => json!({"notes": id, "sequence": 1, "update": "AAA="}),
        _ => json!({}),
    };
    request["type"] = kind.into();
    request
}

pub(crate) async fn actual() -> Table {
    let (world, mut actual) = (World::new(), Table::new());
    let (usual, start) = (Scene::new(&world).await, world.directory.read_local());
    for callers in CALLERS.chunk_by(|(_, one), (_, other)| one == other) {
        let (_, setting) = callers[0];
        world.directory.restore(Arc::clone(&start));
        let scene = usual.clone().with_people_of(&world, setting).await;
        let whiteboard = scene.create(&world, "attendee", "whiteboards", json!({})).await;
        let slides = scene.present_slides(&world).await;
        let phases = scene.play(&world, setting).await;
        for kind in kinds() {
            // After the meeting has ended, test only `join`: other requests need a session, which can't be opened.
            let phases = if kind == "join" { &phases[..] } else { &phases[..1] };
            let whiteboard = if kind == "turn_slide" { &slides } else { &whiteboard };
            let row = actual.entry(("ws".to_owned(), kind.clone())).or_insert_with(|| vec![Cells::new(); phases.len()]);
            for (state, cells) in phases.iter().zip(row) {
                // Use a new server each time, because a server that follows the directory can't return to an earlier
                // state.
                let world = World::new();
                world.directory.restore(Arc::clone(state));
                let open = LiveServer::with(world).await;
                for (who, _) in callers {
                    cells.push(outcome(&open, &scene, &kind, whiteboard, who).await);
                }
            }
        }
    }
    actual
}

/// Sends `join`, and then the request, whether or not the join succeeded.
async fn outcome(open: &LiveServer, scene: &Scene, kind: &str, whiteboard: &str, who: &str) -> String {
    let token = room_token(&open.world, scene, who).await;
    let mut client = open.connect().await;
    let join = client.send(json!({"type": "join", "token": token, "meeting": scene.meeting})).await;
    let decided = client.until("a decision", |frame| frame["re"] == join || frame["type"] == "waiting").await;
    let waits = decided["type"] == "waiting";
    if kind == "join" {
        return if waits { "waits".to_owned() } else { cell(&decided) };
    }
    let mut id = whiteboard.to_owned();
    if kind == "edit_notes" && decided["type"] == "joined" {
        let editor = Editor::open(client).await;
        (client, id) = (editor.client, editor.notes);
    }
    let asked = client.send(request(kind, &id)).await;
    if waits {
        // Requests that were sent during the wait get their replies after the join is decided.
        let whom = json!({"participant_ids": [scene.participant(user_of(who))]});
        scene.ask(&open.world, "host", "POST", "waiting-room/deny", whom).await;
    }
    cell(&client.reply(asked).await)
}

fn cell(reply: &Value) -> String {
    match reply["code"].as_str().or_else(|| reply["body"]["code"].as_str()) {
        None => "+",
        Some("INVALID_TOKEN") => "invalid",
        Some("TOKEN_EXPIRED") => "expired",
        Some("TOKEN_MEETING_MISMATCH") => "another",
        Some("NOT_JOINED") => "outside",
        Some("ALREADY_JOINED") => "joined",
        Some(code) => code,
    }
    .to_owned()
}
