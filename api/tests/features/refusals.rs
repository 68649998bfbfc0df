//! What clients are told when a quota is used up or memory is low.

use axum::http::StatusCode;
use plenary_directory::directory::Directory as _;
use plenary_directory::model::NodeId;
use plenary_directory::state::{Command, MemoryPressure, Quota, QuotaCommand, QuotaSetting};
use serde_json::json;

use crate::socket_io::Client;
use crate::support::socket::LiveServer;

#[tokio::test]
async fn every_transport_names_the_limit_and_who_can_raise_it() {
    for is_quota in [true, false] {
        let server = LiveServer::new().await;
        let world = &server.world;
        let (meeting, host) = world.live().await;
        let (command, status, code, fix) = if is_quota {
            let setting = QuotaSetting { limit: 1, is_default: false };
            let command = QuotaCommand::SetQuotas(vec![(Quota::UserBytes, setting)]);
            (command, StatusCode::CONFLICT, "QUOTA_REACHED", "operator to raise `quotas.user_mb`")
        } else {
            let (node, node_epoch, level) = (NodeId::new(1), world.directory.epoch(), MemoryPressure::Critical);
            let command = QuotaCommand::SetMemoryPressure { node, node_epoch, level };
            (command, StatusCode::INSUFFICIENT_STORAGE, "MEMORY_LOW", "operator to add memory")
        };
        world.directory.propose(None, Command::Quota(command)).await.expect("accepted");

        let (mut ada, _) = server.joined(&meeting, "host").await;
        let auth = json!({"token": world.token("bob"), "meeting": meeting});
        let mut bob = Client::connect(&server, auth).await.expect("a connection");
        bob.on("joined").await;

        let path = format!("/api/meeting/{meeting}");
        let created = world.ask("POST", "/api/meeting", Some(&host), Some(&json!({"meeting_name": "More"}))).await;
        let said = world.ask("POST", &format!("{path}/chat"), Some(&host), Some(&json!({"message": "Hi"}))).await;
        assert_eq!([created.status, said.status], [status; 2]);
        let signalled = ada.ask(json!({"type": "attributes", "attributes": {"seat": "4"}})).await;
        for error in [created.json(), said.json(), signalled, bob.emit("send-message", json!("Hi")).await] {
            assert_eq!(error["code"], code, "{error}");
            assert!(error["message"].as_str().is_some_and(|message| message.ends_with(fix)), "{error}");
        }

        for (method, path) in [("POST", format!("{path}/end")), ("DELETE", path)] {
            let answer = world.ask(method, &path, Some(&host), None).await;
            assert!(answer.status.is_success(), "{method}: {}", answer.text);
        }
    }
}
