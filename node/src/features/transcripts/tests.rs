use axum::http::StatusCode;
use plenary_directory::directory::Directory as _;
use plenary_directory::state::CaptionCommand;
use serde_json::json;

use super::*;
use crate::features::recordings::testing::{MEETING, RECORDING, World};
use crate::features::text_jobs::testing::Server;

fn transcriber(world: &World, server: &Server) -> Transcriber {
    let server = ModelServer::for_speech(&server.config).unwrap();
    Transcriber { jobs: world.text_jobs(), server, model: None, language: Some("en".to_owned()) }
}

/// The speaker, text and rounded second of each line.
fn lines(world: &World) -> Vec<String> {
    let (state, start) = (world.directory.read_local(), world.recorded().started_at);
    let line = |(_, one): (u64, &Caption)| {
        format!("{}: {} at {}", one.name, one.text, (one.start.millis_since(start) + 500) / 1_000)
    };
    state.captions(MEETING).map(line).collect()
}

fn says(text: &str) -> (StatusCode, String) {
    (StatusCode::OK, json!({"text": text}).to_string())
}

#[tokio::test]
async fn a_faulty_server_only_delays_the_job_and_gets_only_the_speech_that_it_may() {
    let server = Server::start(|number, _| match number {
        0 => says(" Good\nmorning. "),
        1 => (StatusCode::OK, json!({"error": "failed to read audio of Ada"}).to_string()),
        2 => (StatusCode::SERVICE_UNAVAILABLE, String::new()),
        _ => says("Goodbye."),
    })
    .await;
    let world = World::with_text_jobs(async |_| ()).await;
    let work = transcriber(&world, &server);
    assert_eq!(world.attempt(&work).await.unwrap(), "the speech server gives an answer that is not in OpenAI's format");
    assert_eq!(world.attempt(&work).await.unwrap(), "the speech server answers 503 Service Unavailable");
    assert_eq!(world.attempt(&work).await, None);
    assert_eq!(lines(&world), ["Ada: Good morning. at 1", "Ada: Goodbye. at 6"]);
    let requests = server.requests.lock();
    assert_eq!(requests.len(), 4);
    assert!(String::from_utf8_lossy(&requests[0]).contains("name=\"language\"\r\n\r\nen\r\n"));
    let seconds = requests[0].len() as f64 / 32_000.0;
    assert!((2.0..3.0).contains(&seconds), "a phrase of {seconds} s");
}

#[tokio::test]
async fn speech_that_is_cut_or_has_a_caption_is_not_sent() {
    let server = Server::start(|_, _| says("Again.")).await;
    let world = World::with_text_jobs(async |world| world.caption(1, 6_500, "Live.").await).await;
    world.cut_first_half().await;
    assert_eq!(world.attempt(&transcriber(&world, &server)).await, None);
    assert_eq!((lines(&world), server.requests.lock().len()), (vec!["Ada: Live. at 7".to_owned()], 0));
}

#[tokio::test]
async fn the_speech_of_a_deleted_line_is_neither_sent_nor_transcribed_again() {
    let server = Server::start(|_, _| says("Said.")).await;
    let world = World::with_text_jobs(async |_| ()).await;
    let (work, meeting, recording) = (transcriber(&world, &server), MEETING, RECORDING);
    assert_eq!(world.attempt(&work).await, None);
    let (entry, number) =
        world.directory.read_local().captions(meeting).next().map(|(at, one)| (at, one.number)).unwrap();
    world.run(Command::Caption(CaptionCommand::Correct { meeting, recording, entry, number, text: None })).await;
    world.run(Command::Recording(RecordingCommand::RequestTranscript { meeting, recording })).await;
    assert_eq!(world.attempt(&work).await, None);
    assert_eq!((lines(&world), server.requests.lock().len()), (vec!["Ada: Said. at 6".to_owned()], 2));
}

#[tokio::test]
async fn stored_speech_from_a_pause_is_not_sent_and_a_line_ends_before_it() {
    let server = Server::start(|_, _| says("Said.")).await;
    // The pause takes the last half second of the first phrase.
    let world = World::with_pause(Some(2_500..3_050), async |world| world.caption(1, 2_000, "Live.").await).await;
    assert_eq!(world.attempt(&transcriber(&world, &server)).await, None);
    let (state, recording, requests) = (world.directory.read_local(), world.recorded(), server.requests.lock());
    let is_shown = |line: &&Caption| state.is_recorded_throughout(&recording, line.participant, line.start, line.end);
    let shown: Vec<&str> =
        state.captions(MEETING).map(|(_, line)| line).filter(is_shown).map(|line| &*line.text).collect();
    assert_eq!((shown, requests.len()), (vec!["Said."; 2], 2));
    let loud_samples = |request: &[u8]| {
        let wav = &request[request.windows(4).position(|tag| tag == b"RIFF").unwrap()..];
        wav.as_chunks::<2>().0.iter().filter(|sample| i16::from_le_bytes(**sample).unsigned_abs() > 4_000).count()
    };
    let [first, second] = [0, 1].map(|number| loud_samples(&requests[number]));
    assert!(first < second * 9 / 10, "{first} loud samples in 1.5 s, and {second} in 2 s");
}

#[tokio::test]
async fn a_description_of_noise_or_an_endless_text_is_no_line() {
    let server =
        Server::start(|number, _| if number == 0 { says("[BLANK_AUDIO]") } else { says(&"Thank you. ".repeat(20)) })
            .await;
    let world = World::with_text_jobs(async |_| ()).await;
    assert_eq!(world.attempt(&transcriber(&world, &server)).await, None);
    assert_eq!((lines(&world), server.requests.lock().len()), (vec![], 2));
}

#[tokio::test]
async fn a_phrase_that_the_server_refuses_does_not_hold_up_the_others() {
    let server = Server::start(
        |number, _| if number == 0 { (StatusCode::BAD_REQUEST, String::new()) } else { says("Goodbye.") },
    )
    .await;
    let world = World::with_text_jobs(async |_| ()).await;
    assert_eq!(
        (world.attempt(&transcriber(&world, &server)).await, lines(&world)),
        (None, vec!["Ada: Goodbye. at 6".to_owned()])
    );
}

#[tokio::test]
async fn a_server_in_a_private_network_needs_no_permission_that_tenants_would_share() {
    for host in ["127.0.0.1", "localhost"] {
        let mut server = Server::start(|_, _| says("Hello.")).await;
        assert!(!server.config.webhooks.receiver_rules().allow([127, 0, 0, 1].into()));
        server.config.transcription.url = server.config.transcription.url.replace("127.0.0.1", host);
        let world = World::with_text_jobs(async |_| ()).await;
        assert_eq!(world.attempt(&transcriber(&world, &server)).await, None);
        assert!(!server.requests.lock().is_empty());
    }
}
