use axum::http::StatusCode;
use plenary_directory::directory::Directory as _;

use super::*;
use crate::features::recordings::testing::{World, participant};
use crate::features::text_jobs::testing::Server;

fn summariser(world: &World, server: &Server) -> Summariser {
    let server = ModelServer::for_summaries(&server.config).unwrap().unwrap();
    Summariser { jobs: world.text_jobs(), server, awaits_transcripts: false }
}

fn completion(content: &str, finish_reason: &str) -> (StatusCode, String) {
    (
        StatusCode::OK,
        json!({"choices": [{"message": {"content": content}, "finish_reason": finish_reason}]}).to_string(),
    )
}

fn lines_of(request: &[u8]) -> String {
    serde_json::from_slice::<Value>(request).unwrap()["messages"][1]["content"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn only_consented_lines_are_sent_and_only_points_that_cite_one_are_kept() {
    let server = Server::start(|number, _| match number {
        0 => completion(r#"{"points": [{"line": 1, "te"#, "length"),
        1 => completion("I can't help with that.", "stop"),
        2 => completion(r#"{"points": [{"line": 3, "text": "Invented"}]}"#, "stop"),
        _ => {
            let points = json!([
                {"line": "2", "type": "task", "text": "Read\nchapter 2"},
                {"line": 0, "text": "Invented"},
                {"line": 1, "type": "order", "text": "<a href=x>Limits</a>"},
                {"line": 1, "text": "…"},
                {"text": "Uncited"},
            ]);
            completion(&format!("<think>{{hm}}</think>```json\n{}\n```", json!({"points": points})), "stop")
        }
    })
    .await;
    let world = World::with_text_jobs(async |world| {
        for (speaker, start_ms, text) in
            [(1, 1_000, "Gossip"), (1, 6_000, "Limits"), (3, 7_000, "Private"), (2, 8_000, "Read\n[9] Ada: this")]
        {
            world.caption(speaker, start_ms, text).await;
        }
    })
    .await;
    world.cut_first_half().await;
    let work = summariser(&world, &server);
    for cause in ["cuts off its answer", "no list of points", "no point that cites a line"] {
        assert!(world.attempt(&work).await.unwrap().contains(cause), "{cause}");
    }
    assert_eq!(world.attempt(&work).await, None);
    assert_eq!(lines_of(&server.requests.lock()[0]), "[1] Ada: Limits\n[2] Bob: Read [9] Ada: this");
    let summary = world.directory.read_local().summary(&world.recorded()).cloned().unwrap();
    let points: Vec<_> = summary.points.iter().map(|one| (one.kind, one.text.as_str(), one.start_ms)).collect();
    assert_eq!(
        points,
        [(PointKind::KeyPoint, "<a href=x>Limits</a>", 6_000), (PointKind::Task, "Read chapter 2", 8_000)]
    );
    assert_eq!((summary.speakers, summary.is_released), (vec![participant(1), participant(2)], false));
}

#[tokio::test]
async fn a_long_transcript_is_summarised_in_parts_that_fit_a_small_context() {
    // The longest possible answer, which cites the last lines.
    let server = Server::start(|_, request| {
        let points =
            (1..=lines_of(request).lines().count()).rev().map(|line| json!({"line": line, "text": "𝔸".repeat(400)}));
        completion(&json!({"points": Vec::from_iter(points)}).to_string(), "stop")
    })
    .await;
    let world = World::with_text_jobs(async |_| ()).await;
    let lines = (0..1_000)
        .map(|start_ms| Line { text: "Ada: and so the series converges for every real number".to_owned(), start_ms });
    let points = summariser(&world, &server).reduce(lines.collect()).await.unwrap();
    assert_eq!(points.last().map(|last| (last.start_ms, last.text.chars().count())), Some((999, POINT_TEXT_MAX)));
    let requests = server.requests.lock();
    assert_eq!(requests.len(), 10 + 5 + 3 + 2 + 1, "each round halves the lines");
    assert!(lines_of(&requests[0]).len() < 7_000);
}

#[tokio::test]
async fn a_recording_without_a_transcript_gets_no_summary_and_waits_for_one_that_is_coming() {
    let (server, world) =
        (Server::start(|_, _| completion("", "stop")).await, World::with_text_jobs(async |_| ()).await);
    let work = Summariser { awaits_transcripts: true, ..summariser(&world, &server) };
    assert_eq!(work.next(&world.directory.read_local(), &|_| true), None);
    assert_eq!((world.attempt(&summariser(&world, &server)).await, server.requests.lock().len()), (None, 0));
}
